//! `Set` and `Map`: keys and values in insertion order, and methods.

use std::hash::{Hash, Hasher};

use rhai::{Dynamic, FnPtr, ImmutableString};

use crate::collections::list_iterators::{self, View};
use crate::collections::{array_like, collection};
use crate::functions::function::call as call_function;
use crate::objects::object::{JsObject, ObjectKind};
use crate::objects::ordered_map::OrderedMap;
use crate::objects::properties;
use crate::values::coercion::as_number;
use crate::values::convert::to_js;
use crate::values::equality::same_value_zero;
use crate::values::null::is_nil;
use crate::{Call, MethodResult, Result, arg, error};

/// A key, compared by SameValueZero.
#[derive(Clone, Default)]
struct EntryKey(Dynamic);

impl PartialEq for EntryKey {
    fn eq(&self, other: &Self) -> bool {
        same_value_zero(&self.0, &other.0)
    }
}

impl Eq for EntryKey {}

/// Equal keys must have equal hashes, so integers and floats are both hashed as floats. The remaining values, such as
/// NaN, booleans and `null`, all share one hash.
impl Hash for EntryKey {
    fn hash<H: Hasher>(&self, state: &mut H) {
        if let Some(text) = self.0.read_lock::<ImmutableString>() {
            text.as_str().hash(state);
        } else if let Some(object) = JsObject::of(&self.0) {
            object.id().hash(state);
        } else if let Some(number) = as_number(&self.0).filter(|number| !number.is_nan()) {
            // -0 becomes 0
            (number + 0.0).to_bits().hash(state);
        } else if let Some(function) = self.0.read_lock::<FnPtr>() {
            crate::values::equality::function_key(&function).hash(state);
        }
    }
}

/// The entries of a `Map` or `Set`. In a `Set`, each element is both key and value.
#[derive(Clone, Default)]
pub(crate) struct Entries {
    /// Each value has a serial number, which lets an iterator resume at the right entry after a modification.
    map: OrderedMap<EntryKey, (u64, Dynamic)>,
    last_serial: u64,
}

impl Entries {
    pub(crate) fn len(&self) -> usize {
        self.map.len()
    }

    /// Adds or replaces an entry. An existing key keeps its position and its serial number.
    pub(crate) fn insert(&mut self, key: Dynamic, value: Dynamic) {
        let key = EntryKey(key);
        self.last_serial += 1;
        let serial = self.map.get(&key).map_or(self.last_serial, |(serial, _)| *serial);
        self.map.insert(key, (serial, value));
    }

    pub(crate) fn get(&self, key: &Dynamic) -> Option<Dynamic> {
        self.map.get(&EntryKey(key.clone())).map(|(_, value)| value.clone())
    }

    pub(crate) fn contains(&self, key: &Dynamic) -> bool {
        self.get(key).is_some()
    }

    pub(crate) fn remove(&mut self, key: &Dynamic) -> bool {
        self.map.remove(&EntryKey(key.clone())).is_some()
    }

    pub(crate) fn keys(&self) -> Vec<Dynamic> {
        self.iter().map(|(key, _)| key.clone()).collect()
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&Dynamic, &Dynamic)> {
        self.map.iter().map(|(key, (_, value))| (&key.0, value))
    }
}

impl FromIterator<(Dynamic, Dynamic)> for Entries {
    fn from_iter<I: IntoIterator<Item = (Dynamic, Dynamic)>>(entries: I) -> Self {
        let mut all = Self::default();
        for (key, value) in entries {
            all.insert(key, value);
        }
        all
    }
}

/// Creates a `Set` of elements, or a `Map` of `[key, value]` pairs.
pub(crate) fn create(ctx: &Call, kind: fn(Entries) -> ObjectKind, source: &Dynamic) -> Result<JsObject> {
    let is_map = matches!(kind(Entries::default()), ObjectKind::Map(_));
    let elements = if is_nil(source) {
        Vec::new()
    } else {
        collection::iterate(ctx, source)?
    };

    let mut entries = Entries::default();
    for element in elements {
        if is_map {
            let pair = JsObject::of(&to_js(element));
            let pair = pair.ok_or_else(|| error::type_error(ctx, "new Map() expects [key, value] pairs"))?;
            let part = |index| properties::get(ctx, &pair, &Dynamic::from_int(index));
            entries.insert(part(0)?, part(1)?);
        } else {
            entries.insert(element.clone(), element);
        }
    }
    Ok(JsObject::new(kind(entries)))
}

/// Runs `action` while the `Set` or `Map` is locked. For other objects, returns the default without calling it.
pub(crate) fn with_entries<T: Default>(object: &JsObject, action: impl FnOnce(&mut Entries) -> T) -> T {
    object.with(|content| match &mut content.kind {
        ObjectKind::Set(entries) | ObjectKind::Map(entries) => action(entries),
        _ => T::default(),
    })
}

/// A copy of the keys and values, which can be used while the object is not locked.
fn pairs(object: &JsObject) -> Vec<[Dynamic; 2]> {
    with_entries(object, |entries| {
        entries
            .iter()
            .map(|(key, value)| [key.clone(), value.clone()])
            .collect()
    })
}

/// Iterates over the live entries: those added during the iteration are visited, and deleted ones are skipped.
pub(crate) fn live_pairs(object: JsObject) -> impl Iterator<Item = [Dynamic; 2]> {
    LivePairs {
        object,
        visited: 0,
        pending: Vec::new(),
    }
}

/// Iterates without holding the lock between two steps.
///
/// It works through a copy of the keys, and looks each one up when its turn comes. When the copy is used up, the serial
/// numbers, which rise in insertion order, tell which keys have been added since.
struct LivePairs {
    object: JsObject,
    /// The serial number of the last key taken from `pending`. Serial numbers start at 1.
    visited: u64,
    /// In reverse order, so that `pop` returns the next key.
    pending: Vec<(u64, EntryKey)>,
}

impl LivePairs {
    /// The keys after `visited` with their serial numbers, the newest first.
    fn unvisited_keys(&self) -> Vec<(u64, EntryKey)> {
        with_entries(&self.object, |entries| {
            let keys = entries
                .map
                .iter()
                .rev()
                .map(|(key, (serial, _))| (*serial, key.clone()));
            keys.take_while(|(serial, _)| *serial > self.visited).collect()
        })
    }
}

impl Iterator for LivePairs {
    type Item = [Dynamic; 2];

    fn next(&mut self) -> Option<Self::Item> {
        loop {
            if self.pending.is_empty() {
                self.pending = self.unvisited_keys();
            }
            let (serial, key) = self.pending.pop()?;
            self.visited = serial;

            // A key that was deleted and added again is visited at its new position.
            let entry = with_entries(&self.object, |entries| entries.map.get(&key).cloned());
            if let Some((_, value)) = entry.filter(|(current, _)| *current == serial) {
                return Some([key.0, value]);
            }
        }
    }
}

/// Calls a method of `Set` or `Map`; `None` if there is none of this name.
pub(crate) fn call(ctx: &Call, object: &JsObject, name: &str, args: &[Dynamic]) -> MethodResult {
    let key = to_js(arg(args, 0).clone());
    let value = to_js(arg(args, 1).clone());
    let this = || -> Dynamic { object.clone().into() };
    let is_map = object.with(|content| matches!(content.kind, ObjectKind::Map(_)));

    Ok(Some(match name {
        "contains" | "has" => with_entries(object, |entries| entries.contains(&key)).into(),
        "delete" | "remove" => with_entries(object, |entries| entries.remove(&key)).into(),
        "get" if is_map => with_entries(object, |entries| entries.get(&key)).unwrap_or_default(),
        "add" if !is_map => {
            with_entries(object, |entries| entries.insert(key.clone(), key));
            this()
        }
        "set" if is_map => {
            with_entries(object, |entries| entries.insert(key, value));
            this()
        }
        "clear" => {
            // Drop the entries only after the lock on the object is released.
            drop(with_entries(object, |entries| std::mem::take(&mut entries.map)));
            Dynamic::UNIT
        }
        _ if let Some(view) = View::of_method(name) => {
            list_iterators::create(view, pairs(object), live_pairs(object.clone()))
        }
        "forEach" => {
            let callback = array_like::callback(ctx, name, args)?;
            // The second argument is the `this` of the callback, whose results are ignored.
            let receiver = value;
            for [key, value] in live_pairs(object.clone()) {
                drop(call_function(ctx, callback, Some(&receiver), vec![value, key, this()])?);
            }
            Dynamic::UNIT
        }
        _ => return Ok(None),
    }))
}
