//! Inspects objects without running script code, for printing and for completion in the REPL.

use agencysh_runtime::printing::escape_control_characters;
use rhai::Dynamic;

use crate::collections::collection::iterable_elements;
use crate::functions::function::Function;
use crate::loader::arangosh_module::ArangoshModule;
use crate::objects::handles::handle_in;
use crate::objects::object::{Accessor, JsObject};
use crate::objects::prototypes::BuiltinMethod;

/// The members in which the handles of arangosh keep their names.
const NAME_MEMBERS: [&str; 3] = ["_name", "name", "_id"];

/// Returns the arangosh module that a value is or belongs to, such as `arangosh/collection` for a collection.
pub fn arangosh_module(value: &Dynamic) -> Option<String> {
    Some(ArangoshModule::of(&JsObject::of(value)?)?.path.to_string())
}

/// Returns the host's handle, such as a server, for which an object stands; `None` for other values.
pub fn handle(value: &Dynamic) -> Option<Dynamic> {
    handle_in(value)
}

/// Returns the URL of a server of `instanceManager`; `None` for other values.
pub fn server_url(value: &Dynamic) -> Option<String> {
    if arangosh_module(value)? != "arangosh/server" {
        return None;
    }
    JsObject::of(value)?.property("url")?.into_string().ok()
}

/// Returns a number that no other living object has; `None` for other values.
pub fn identity(value: &Dynamic) -> Option<usize> {
    Some(JsObject::of(value)?.id())
}

/// Returns the values that an object holds: its elements, properties and prototype, or the handle that it stands for.
pub fn parts(value: &Dynamic) -> Vec<Dynamic> {
    let Some(object) = JsObject::of(value) else {
        return Vec::new();
    };
    match object.function().as_deref() {
        Some(Function::OfHandle { handle, .. }) => return vec![handle.clone()],
        Some(Function::Variadic { function, .. }) => return vec![function.clone()],
        Some(Function::Bound {
            function,
            this,
            arguments,
        }) => {
            return [function, this].into_iter().chain(arguments).cloned().collect();
        }
        _ => {}
    }

    let mut parts = iterable_elements(&object).unwrap_or_default();
    parts.extend(handle_in(value));
    parts.extend(object.prototype().map(Into::into));
    for (_, member) in object.content().properties.into_entries() {
        match member.try_cast_result::<Accessor>() {
            Ok(accessor) => parts.extend(accessor.getter.into_iter().chain(accessor.setter)),
            Err(member) => parts.push(member),
        }
    }
    parts
}

/// Returns the own and inherited properties of an object, except getters. Other values have no properties.
pub fn properties(value: &Dynamic) -> Vec<(String, Dynamic)> {
    let objects = std::iter::successors(JsObject::of(value), JsObject::prototype);
    let entries = objects.flat_map(|object| object.content().properties.into_entries());
    let stored = entries.filter(|(_, value)| !value.is::<Accessor>());
    stored.map(|(name, value)| (name.into(), value)).collect()
}

/// Returns the elements of a list; `None` for other values.
pub fn elements(value: &Dynamic) -> Option<Vec<Dynamic>> {
    JsObject::of(value)?.elements()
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
