//! Inspects objects without running script code, for printing and for completion in the REPL.

use std::collections::BTreeMap;

use agencysh_runtime::NativeContext;
use agencysh_runtime::link::File;
use agencysh_runtime::objects::{ObjectHeap, Objects};
use agencysh_runtime::printing::escape_control_characters;
use rhai::Dynamic;

use crate::loader::arangosh_module::ArangoshModule;
use crate::loader::globals;
use crate::loader::modules::FileObjects;
use crate::objects::handles::handle_in;
use crate::objects::object::{Accessor, JsObject};
use crate::objects::object_registry::Heap;
use crate::objects::parts;
use crate::objects::prototypes::BuiltinMethod;

/// The members in which the handles of arangosh keep their names.
const NAME_MEMBERS: [&str; 3] = ["_name", "name", "_id"];

/// JavaScript's side of [`Objects`].
pub(crate) struct Inspector;

impl Objects for Inspector {
    fn new_heap(&self) -> Option<Box<dyn ObjectHeap>> {
        Some(Box::new(Heap::default()))
    }

    fn globals(&self, run: &NativeContext) -> BTreeMap<String, Dynamic> {
        globals::assigned(run)
    }

    fn all_globals(&self, run: &NativeContext) -> Vec<(String, Dynamic)> {
        globals::all(run)
    }

    fn move_globals(&self, from: &NativeContext, to: &NativeContext, dropped: &[&str]) {
        globals::move_to(from, to, dropped);
    }

    fn kept_by_file(&self, file: &File) -> Vec<Dynamic> {
        file.extension::<FileObjects>()
            .map(FileObjects::all)
            .unwrap_or_default()
    }

    fn identity(&self, value: &Dynamic) -> Option<usize> {
        Some(JsObject::of(value)?.id())
    }

    fn parts(&self, value: &Dynamic) -> Option<Vec<Dynamic>> {
        parts::of(value)
    }

    fn properties(&self, value: &Dynamic) -> Vec<(String, Dynamic)> {
        let objects = std::iter::successors(JsObject::of(value), JsObject::prototype);
        let entries = objects.flat_map(|object| object.content().properties.into_entries());
        let stored = entries.filter(|(_, value)| !value.is::<Accessor>());
        stored.map(|(name, value)| (name.into(), value)).collect()
    }

    fn elements(&self, value: &Dynamic) -> Option<Vec<Dynamic>> {
        JsObject::of(value)?.elements()
    }

    fn handle(&self, value: &Dynamic) -> Option<Dynamic> {
        handle_in(value)
    }

    fn module(&self, value: &Dynamic) -> Option<String> {
        Some(ArangoshModule::of(&JsObject::of(value)?)?.path.to_string())
    }
}

/// Returns the names of the methods that JavaScript gives to an object, such as `map` to a list.
pub fn built_in_methods(value: &Dynamic) -> impl Iterator<Item = &'static str> {
    let methods = JsObject::of(value)
        .into_iter()
        .flat_map(|object| BuiltinMethod::all(object.class_name()));
    methods.map(|method| method.name)
}

/// Returns the label that is printed for an arangosh module or handle instead of its internal members.
pub(crate) fn label(object: &JsObject) -> Option<String> {
    let module = ArangoshModule::of(object)?;
    if object.prototype().is_none() {
        return Some(format!("[module {}]", module.path));
    }
    // A handle with arbitrary members, such as the environment, holds data and is printed in full.
    if module.has_lookup_function() {
        return None;
    }

    let mut names = NAME_MEMBERS.iter().filter_map(|member| object.own_property(member));
    Some(match names.find(|name| name.is_string() || name.is_int()) {
        Some(name) => format!("[{} {}]", module.name, escape_control_characters(&name.to_string())),
        None => format!("[{}]", module.name),
    })
}
