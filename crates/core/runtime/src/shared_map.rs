//! `SharedMap`: a map whose copies are the same map, for the state of a module or a test file.
//!
//! Only the map itself is shared. Reading a member gives a copy of its value, and Rhai writes that copy back after an
//! assignment or a method such as `push`. So the values keep Rhai's rules, and no lock is held while a script runs.
//!
//! But Rhai also writes back after a method that only reads. In `state.open.keys().map(|key| state.open.remove(key))`,
//! that would undo the work of the callback. A write-back has the same place in the code as its read, so each place
//! remembers which value it has got, and the setter can tell that its copy is outdated.

use std::any::TypeId;
use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex};

use rhai::{EvalAltResult, Module, Position};

use crate::prelude::*;
use crate::printing::compact;
use crate::rewrite::is_empty_write_back;
use crate::tree::{add_by_reference, length};
use crate::{DataHandle, HandleContent, SharedData};

/// A map that all its copies refer to.
#[derive(Clone)]
pub struct SharedMap(Arc<Members>);

#[derive(Default)]
struct Members(Mutex<Contents>);

/// Each write stores a new `Arc`, so its address identifies a version of a member.
#[derive(Default)]
struct Contents {
    values: BTreeMap<ImmutableString, Arc<Dynamic>>,
    /// The last value that each place has read in the run `run_number`.
    reads: HashMap<Place, Arc<Dynamic>>,
    run_number: Option<u64>,
}

/// The source, the position and the call depth of an access.
type Place = (Option<String>, Position, usize);

impl Contents {
    /// Returns the place of a call. Another run may have other code there, so the reads of earlier ones are dropped.
    fn place_of(&mut self, call: &Call) -> Place {
        let run_number = Run::resolver_of(call).map(|resolver| resolver.run_number());
        if std::mem::replace(&mut self.run_number, run_number) != run_number {
            self.reads.clear();
        }
        (
            call.call_source().map(str::to_owned),
            call.call_position(),
            call.call_level(),
        )
    }
}

impl Members {
    fn take_values(&self) -> impl Iterator<Item = Dynamic> + use<> {
        let Contents { values, reads, .. } = std::mem::take(&mut *lock(&self.0));
        values
            .into_values()
            .chain(reads.into_values())
            .filter_map(Arc::into_inner)
    }
}

/// A script can link any number of shared maps, so they are dropped one after the other instead of recursively.
impl Drop for Members {
    fn drop(&mut self) {
        let mut pending: Vec<Dynamic> = self.take_values().collect();
        while let Some(mut value) = pending.pop() {
            // A captured variable still belongs to its script.
            if value.is_shared() {
                continue;
            }
            if let Some(mut map) = value.write_lock::<SharedMap>()
                && let Some(last) = Arc::get_mut(&mut map.0)
            {
                pending.extend(last.take_values());
            }
            if let Ok(mut elements) = value.as_array_mut() {
                pending.append(&mut elements);
            }
            if let Ok(mut members) = value.as_map_mut() {
                pending.extend(std::mem::take(&mut *members).into_values());
            }
        }
    }
}

impl SharedMap {
    /// Creates a map with these members.
    pub fn new(members: &Map) -> Self {
        let map = Self(Arc::default());
        for (key, value) in members {
            map.set(key, value);
        }
        map
    }

    /// Returns the shared map in a script value, or `None` for other values.
    pub(crate) fn of(value: &Dynamic) -> Option<Self> {
        value.read_lock::<Self>().map(|map| map.clone())
    }

    pub(crate) fn to_handle(&self) -> DataHandle {
        DataHandle::new(Arc::clone(&self.0) as _)
    }

    fn contents(&self) -> std::sync::MutexGuard<'_, Contents> {
        lock(&self.0.0)
    }

    pub(crate) fn keys(&self) -> Vec<ImmutableString> {
        self.contents().values.keys().cloned().collect()
    }

    pub(crate) fn contains(&self, key: &str) -> bool {
        self.contents().values.contains_key(key)
    }

    pub(crate) fn get(&self, key: &str) -> Option<Dynamic> {
        self.contents().values.get(key).map(|value| Dynamic::clone(value))
    }

    fn set(&self, key: &str, value: &Dynamic) {
        self.contents()
            .values
            .insert(key.into(), Arc::new(value.flatten_clone()));
    }

    fn to_map(&self) -> Map {
        let contents = self.contents();
        contents
            .values
            .iter()
            .map(|(key, value)| (key.as_str().into(), Dynamic::clone(value)))
            .collect()
    }

    /// Reads a member as Rhai reads that of a map.
    fn read(&self, call: &Call, key: &str) -> EngineResult<Dynamic> {
        let mut contents = self.contents();
        let place = contents.place_of(call);
        if let Some(value) = contents.values.get(key).cloned() {
            contents.reads.insert(place, Arc::clone(&value));
            return Ok(Dynamic::clone(&value));
        }

        contents.reads.remove(&place);
        if call.engine().fail_on_invalid_map_property() {
            return Err(EvalAltResult::ErrorPropertyNotFound(key.to_owned(), Position::NONE).into());
        }
        Ok(Dynamic::UNIT)
    }

    /// Assigns to a member, unless this is the write-back of a copy that has become outdated.
    fn write(&self, call: &Call, key: &str, value: &Dynamic) -> EngineResult<()> {
        let mut contents = self.contents();
        let place = contents.place_of(call);
        let read = contents.reads.remove(&place);
        let outdated = read.filter(|read| contents.values.get(key).is_none_or(|now| !Arc::ptr_eq(now, read)));
        drop(contents);

        let Some(read) = outdated else {
            self.set(key, value);
            return Ok(());
        };
        // Not all values have `==`, but all have this text.
        let text = |value: &Dynamic| format!("{value:?} {}", compact(value));
        if text(value) == text(&read) {
            return Ok(());
        }
        if self.get(key).is_some_and(|now| text(&now) == text(&read)) {
            self.set(key, value);
            return Ok(());
        }
        let message = format!("both a method and its callback have changed '{key}' of a shared map; use a `for` loop");
        Err(NativeError::plain("script.data_race", message).into_engine_error(call.call_position()))
    }
}

impl SharedData for Members {
    fn data(self: Arc<Self>) -> HandleContent {
        let members = SharedMap(self).to_map().into_iter();
        HandleContent::Members(members.map(|(key, value)| (key.into(), value)).collect())
    }

    fn printed(self: Arc<Self>) -> HandleContent {
        self.data()
    }

    fn noun(self: Arc<Self>) -> Option<&'static str> {
        Some("a shared map, which to_map() copies")
    }
}

pub(crate) fn register(module: &mut Module) {
    module.set_custom_type::<SharedMap>("SharedMap");
    register_members(module);

    module.set_native_fn("get", |map: SharedMap, key: &str| Ok(map.get(key).unwrap_or_default()));
    module.set_native_fn("contains", |map: SharedMap, key: &str| Ok(map.contains(key)));
    module.set_native_fn("remove", |map: SharedMap, key: &str| {
        Ok(map
            .contents()
            .values
            .remove(key)
            .map(Arc::unwrap_or_clone)
            .unwrap_or_default())
    });
    module.set_native_fn("clear", |map: SharedMap| {
        map.contents().values.clear();
        Ok(())
    });
    module.set_native_fn("len", |map: SharedMap| Ok(length(map.contents().values.len())));
    module.set_native_fn("is_empty", |map: SharedMap| Ok(map.contents().values.is_empty()));
    module.set_native_fn("keys", |map: SharedMap| {
        Ok(Array::from_iter(map.keys().into_iter().map(Dynamic::from)))
    });
    module.set_native_fn("values", |map: SharedMap| {
        Ok(Array::from_iter(map.to_map().into_values()))
    });
    module.set_native_fn("to_map", |map: SharedMap| Ok(map.to_map()));
    for name in ["to_string", "to_debug"] {
        module.set_native_fn(name, |map: SharedMap| Ok(compact(&Dynamic::from(map))));
    }

    // Rhai would call values of different types unequal, and a reader could mean either identity or content.
    let [shared, map] = [TypeId::of::<SharedMap>(), TypeId::of::<Map>()];
    for types in [[shared, shared], [shared, map], [map, shared]] {
        for operator in ["==", "!="] {
            add_by_reference(module, operator, &types, |call, _| {
                let error = NativeError::wrong_type("a shared map cannot be compared: compare its to_map()");
                Err(error.into_engine_error(call.call_position()))
            });
        }
    }
}

/// Rhai tries the indexer for a property. The setters take the map by reference, so that they work on a constant.
fn register_members(module: &mut Module) {
    let [shared, string, any] = [
        TypeId::of::<SharedMap>(),
        TypeId::of::<ImmutableString>(),
        TypeId::of::<Dynamic>(),
    ];
    module.set_native_fn("index$get$", |call: Call, map: &mut SharedMap, key: &str| {
        map.read(&call, key)
    });
    add_by_reference(module, "index$set$", &[shared, string, any], |call, arguments| {
        if let Some(map) = SharedMap::of(arguments[0])
            && !is_empty_write_back(arguments[1], arguments[2])
        {
            map.write(call, &arguments[1].to_string(), arguments[2])?;
        }
        Ok(Dynamic::UNIT)
    });

    // Rhai gives every value a `tag` property, which would hide such a member. This error makes it try the indexer.
    for (name, types) in [
        ("get$tag", &[shared][..]),
        ("set$tag", &[shared, any]),
        ("set$tag", &[shared, TypeId::of::<INT>()]),
    ] {
        add_by_reference(module, name, types, |_, _| {
            Err(EvalAltResult::ErrorDotExpr(String::new(), Position::NONE).into())
        });
    }
}
