//! The values that an object keeps alive, for a host that wants to know whether another run can use it.

use std::sync::Arc;

use rhai::Dynamic;

use crate::builtins::replacement::ObjectOwner;
use crate::collections::collection::iterable_elements;
use crate::functions::function::Function;
use crate::functions::function_object::ClosureIdentity;
use crate::objects::object::{Accessor, JsObject, ObjectKind};
use crate::values::null::is_null;

/// Returns the parts of one of our values; `None` for other values, and for those that depend on their run.
pub(crate) fn of(value: &Dynamic) -> Option<Vec<Dynamic>> {
    if is_null(value) {
        return Some(Vec::new());
    }
    if let Some(accessor) = value.read_lock::<Accessor>() {
        return Some(accessor.getter.iter().chain(&accessor.setter).cloned().collect());
    }
    if let Some(identity) = value.read_lock::<Arc<ClosureIdentity>>() {
        return Some(Vec::from_iter(identity.object.get().cloned().map(Into::into)));
    }

    let object = JsObject::of(value)?;
    let content = object.content();
    // Each of its members is examined by itself.
    if matches!(content.owner, Some(ObjectOwner::Global)) {
        return Some(Vec::new());
    }
    if content.module.is_some() || content.owner.is_some() {
        return None;
    }

    let mut parts = match &content.kind {
        ObjectKind::Handle(_) | ObjectKind::Generator(_) => return None,
        ObjectKind::Function(function) => of_function(function)?,
        ObjectKind::Array(_) | ObjectKind::Set(_) | ObjectKind::Map(_) => iterable_elements(&object)?,
        _ => Vec::new(),
    };
    parts.extend(content.prototype.into_iter().chain(content.class).map(Into::into));
    let private = content.private.into_iter().flat_map(|members| members.into_entries());
    parts.extend(
        content
            .properties
            .into_entries()
            .chain(private)
            .map(|(_, member)| member),
    );
    Some(parts)
}

fn of_function(function: &Function) -> Option<Vec<Dynamic>> {
    Some(match function {
        Function::OfHandle { .. } | Function::OfHost(_) => return None,
        Function::BuiltInClass(_) | Function::Native(_) | Function::Method(_) | Function::Missing(_) => Vec::new(),
        Function::Class(class) => class.parts(),
        Function::Variadic { function, class, .. } => {
            let of_class = class.get().map(|class| class.parts()).unwrap_or_default();
            [vec![function.clone()], of_class].concat()
        }
        Function::Bound {
            function,
            this,
            arguments,
        } => [function, this].into_iter().chain(arguments).cloned().collect(),
    })
}
