//! The reference of scripts as data, from which `_manager.py` creates its classes.

use agencysh::unstable::{CATALOGUE, NativeDoc, handle};
use pyo3::prelude::*;
use serde_json::{Value, json};

use crate::values::from_json;

/// Returns the types of handles and the modules of a shell, each with its functions.
#[pyfunction]
pub(crate) fn reference(py: Python<'_>) -> PyResult<Bound<'_, PyAny>> {
    let handles = handle::types().iter().map(|handle| {
        json!({
            "name": handle.name,
            "noun": handle.noun,
            "properties": handle.properties,
            "key": handle.key_property,
            "functions": CATALOGUE.method_docs(handle).map(function_json).collect::<Value>(),
        })
    });
    let modules = CATALOGUE.prelude().map(|(name, _)| name).chain(["wait"]).map(
        |name| json!({"name": name, "functions": CATALOGUE.function_docs(name).map(function_json).collect::<Value>()}),
    );

    from_json(
        py,
        &json!({
            "handles": handles.collect::<Value>(),
            "modules": modules.collect::<Value>(),
            "launch": CATALOGUE.function_docs("cluster").find(|function| function.name == "launch").map(function_json),
        }),
    )
}

fn function_json(function: &NativeDoc) -> Value {
    let options = function
        .options
        .iter()
        .map(|option| json!({"name": option.name, "types": option.types}));
    let parameters = function.signature.parameters.iter().map(|parameter| {
        json!({"name": parameter.name, "types": parameter.types, "optional": parameter.label.contains('?')})
    });
    json!({
        "name": function.name,
        "callee": function.signature.callee,
        "parameters": parameters.collect::<Value>(),
        "options": options.collect::<Value>(),
        "result": function.signature.result,
        "element": handle::element_type(function),
        "summary": function.summary,
        "description": function.description,
        "errors": function.errors,
    })
}

/// Returns the member that was probably meant by a name which a type of handles does not have.
#[pyfunction]
pub(crate) fn intended_member(type_name: &str, name: &str) -> Option<String> {
    handle::intended_member(&CATALOGUE, handle::type_named(type_name)?, name)
}
