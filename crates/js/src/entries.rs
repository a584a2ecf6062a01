//! `Set` and `Map`: keys and values in insertion order, and methods.

use std::hash::{Hash, Hasher};

use rhai::{Dynamic, FnPtr, ImmutableString};

use crate::coercion::as_number;
use crate::convert::to_js;
use crate::equality::same_value_zero;
use crate::function::call as call_function;
use crate::null::is_nil;
use crate::object::{JsObject, Kind, new_array};
use crate::ordered_map::OrderedMap;
use crate::{Call, MethodResult, Result, arg, collection, error};

/// A key, compared by SameValueZero.
#[derive(Clone, Default)]
struct Key(Dynamic);

impl PartialEq for Key {
    fn eq(&self, other: &Self) -> bool {
        same_value_zero(&self.0, &other.0)
    }
}

impl Eq for Key {}

impl Hash for Key {
    fn hash<H: Hasher>(&self, state: &mut H) {
        if let Some(text) = self.0.read_lock::<ImmutableString>() {
            text.as_str().hash(state);
        } else if let Some(object) = JsObject::of(&self.0) {
            object.id().hash(state);
        } else if let Some(number) = as_number(&self.0).filter(|number| !number.is_nan()) {
            // -0 becomes 0
            (number + 0.0).to_bits().hash(state);
        } else if let Some(function) = self.0.read_lock::<FnPtr>() {
            function.fn_name().hash(state);
        }
    }
}

/// Keys and values of a `Map`, or the elements of a `Set`, which are keys and values.
#[derive(Clone, Default)]
pub(crate) struct Entries(OrderedMap<Key, Dynamic>);

impl Entries {
    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    pub(crate) fn insert(&mut self, key: Dynamic, value: Dynamic) {
        self.0.insert(Key(key), value);
    }

    pub(crate) fn get(&self, key: &Dynamic) -> Option<Dynamic> {
        self.0.get(&Key(key.clone())).cloned()
    }

    pub(crate) fn contains(&self, key: &Dynamic) -> bool {
        self.get(key).is_some()
    }

    pub(crate) fn remove(&mut self, key: &Dynamic) -> bool {
        self.0.remove(&Key(key.clone())).is_some()
    }

    pub(crate) fn keys(&self) -> Vec<Dynamic> {
        self.iter().map(|(key, _)| key.clone()).collect()
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&Dynamic, &Dynamic)> {
        self.0.iter().map(|(key, value)| (&key.0, value))
    }

    /// Removes and returns all entries.
    pub(crate) fn take(&mut self) -> impl Iterator<Item = (Dynamic, Dynamic)> + use<> {
        std::mem::take(&mut self.0)
            .into_entries()
            .map(|(key, value)| (key.0, value))
    }
}

impl FromIterator<(Dynamic, Dynamic)> for Entries {
    fn from_iter<I: IntoIterator<Item = (Dynamic, Dynamic)>>(entries: I) -> Self {
        Self(entries.into_iter().map(|(key, value)| (Key(key), value)).collect())
    }
}

/// Creates a `Set` of elements, or a `Map` of `[key, value]` pairs.
pub(crate) fn create(ctx: &Call, kind: fn(Entries) -> Kind, source: &Dynamic) -> Result<JsObject> {
    let is_map = matches!(kind(Entries::default()), Kind::Map(_));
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
            entries.insert(pair.element(0).unwrap_or_default(), pair.element(1).unwrap_or_default());
        } else {
            entries.insert(element.clone(), element);
        }
    }
    Ok(JsObject::new(kind(entries)))
}

/// Changes or reads the entries.
pub(crate) fn with_entries<T: Default>(object: &JsObject, action: impl FnOnce(&mut Entries) -> T) -> T {
    object.with(|content| match &mut content.kind {
        Kind::Set(entries) | Kind::Map(entries) => action(entries),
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

/// Calls a method of `Set` or `Map`; `None` if there is none of this name.
pub(crate) fn call(ctx: &Call, object: &JsObject, name: &str, args: &[Dynamic]) -> MethodResult {
    let (key, value) = (to_js(arg(args, 0).clone()), to_js(arg(args, 1).clone()));
    let this = || -> Dynamic { object.clone().into() };
    let is_map = object.with(|content| matches!(content.kind, Kind::Map(_)));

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
            // dropped when the object is no longer locked
            drop(with_entries(object, std::mem::take));
            Dynamic::UNIT
        }
        "keys" => new_array(pairs(object).into_iter().map(|[key, _]| key).collect()),
        "values" => new_array(pairs(object).into_iter().map(|[_, value]| value).collect()),
        "entries" => new_array(pairs(object).into_iter().map(|pair| new_array(pair.into())).collect()),
        "forEach" => {
            let callback = key;
            for [key, value] in pairs(object) {
                // entries that the callback deletes are not visited
                if with_entries(object, |entries| entries.contains(&key)) {
                    drop(call_function(ctx, &callback, None, vec![value, key, this()])?);
                }
            }
            Dynamic::UNIT
        }
        _ => return Ok(None),
    }))
}
