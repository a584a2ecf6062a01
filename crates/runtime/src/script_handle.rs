//! Handles that are written in Rhai, such as replicated logs: maps with methods, a `_label` and a `_kind`.
//!
//! Rhai would print all methods of such a map, and cannot compare two of them, as function pointers have no `==`.

use rhai::{EvalAltResult, Module};

use crate::prelude::*;

/// Returns the label of a map that is a handle. Data from JSON is never a handle, since it has no methods.
pub(crate) fn label(map: &Map) -> Option<ImmutableString> {
    let label = map.get("_label")?.read_lock::<ImmutableString>()?.clone();
    map.values().any(Dynamic::is_fnptr).then_some(label)
}

/// Returns the `_kind` of a map that is a handle: the module that has its methods, such as `agency/log`.
pub fn kind(value: &Dynamic) -> Option<String> {
    let map = value.read_lock::<Map>()?;
    label(&map)?;
    map.get("_kind")?.clone().into_string().ok()
}

/// Adds `to_string` for handles, and `==` for their methods.
pub(crate) fn register(module: &mut Module) {
    module.set_native_fn("to_string", |call: Call, map: Map| match label(&map) {
        Some(label) => Ok(label),
        // For an ordinary map, Rhai's `to_debug` gives the same text as the `to_string` that we replace.
        None => call.call_native_fn::<ImmutableString>("to_debug", (map,)),
    });

    for (operator, if_same) in [("==", true), ("!=", false)] {
        module.set_native_fn(operator, move |call: Call, left: FnPtr, right: FnPtr| {
            // A name does not identify a closure, or a pointer that carries arguments.
            if [&left, &right].iter().any(|f| f.is_anonymous() || f.is_curried()) {
                let signature = format!("{operator} (Fn, Fn)");
                return Err(EvalAltResult::ErrorFunctionNotFound(signature, call.call_position()).into());
            }
            Ok((left.fn_name() == right.fn_name()) == if_same)
        });
    }
}
