//! Errors thrown by scripts and built-in functions.

use agencysh_logging::secrets::{MASK, mask_json};
use agencysh_runtime::script::interpreter::Interpreter;
use agencysh_runtime::script::{ScriptError, split_causes};
use agencysh_runtime::{DataHandle, masked};
use rhai::{Dynamic, Map as RhaiMap};
use serde_json::{Map, Value};

use crate::{ErrorName, to_json};

/// Converts a thrown value to a script error.
pub(super) fn explain(interpreter: &Interpreter, value: &Dynamic) -> ScriptError {
    let language = interpreter.context.catalogue.language();
    let thrown = language
        .and_then(|language| language.error_map(value))
        .map(Dynamic::from);
    let value = thrown.as_ref().unwrap_or(value);
    let Some(map) = value.read_lock::<RhaiMap>().map(|map| map.clone()) else {
        return ScriptError::new("script.thrown", thrown_text(value));
    };

    let text = |key: &str| map.get(key).and_then(|text| text.clone().into_string().ok());
    let number = |key: &str| map.get(key).and_then(|number| number.as_int().ok());
    let json = masked_json(value).unwrap_or_default();
    let kind = text("kind").unwrap_or_else(|| "script.thrown".to_owned());
    let message = text("message").unwrap_or_else(|| masked_text(value));

    // Our own errors have a `kind` and a `context` member. For any other map, the whole map is the context.
    let mut context = match json {
        Value::Object(mut fields) if fields.contains_key("kind") => match fields.remove("context") {
            Some(Value::Object(context)) => context,
            _ => Map::new(),
        },
        Value::Object(fields) => fields,
        _ => Map::new(),
    };
    let (message, cause) = split_causes(message, &mut context);
    let name = if map.contains_key("kind") { text("name") } else { None };

    let mut error = ScriptError::new(kind, message);
    error.name = name.as_deref().and_then(ErrorName::parse).unwrap_or_default();
    error.class = name;
    error.error_num = number("error_num");
    error.code = number("code");
    error.cause = cause;
    error.context = context;
    error.hint = text("hint").or_else(|| hint_for(&error.kind).map(str::to_owned));
    error
}

fn masked_json(value: &Dynamic) -> Option<Value> {
    let mut json = to_json(value).ok()?;
    mask_json("", &mut json, MASK);
    Some(json)
}

/// Formats a value as JSON, or as `print` does if it has no JSON form.
fn masked_text(value: &Dynamic) -> String {
    masked_json(value).map_or_else(|| masked(value), |json| json.to_string())
}

/// Message for a thrown value other than a map.
fn thrown_text(value: &Dynamic) -> String {
    if value.is_unit() {
        return "() was thrown".to_owned();
    }
    if value.is_fnptr() {
        return "a function was thrown".to_owned();
    }
    if value.is_array() || value.is::<DataHandle>() {
        return masked_text(value);
    }

    match value.to_string() {
        text if text.trim().is_empty() => "an empty string was thrown".to_owned(),
        text => text,
    }
}

/// Suggested fix for errors of a kind.
pub fn hint_for(kind: &str) -> Option<&'static str> {
    Some(match kind {
        "agency.unreachable" => "is an agent running there?",
        "agency.no_leader" => "is a majority of the agents running? agency::health() shows each of them",
        "agency.unauthorized" => "connect with the agents' JWT secret",
        "agency.unknown_outcome" => "agency::inquire(ids) returns the outcome once the agency is available again",
        "arango.unknown_outcome" => "read the data to see whether it was changed, before you repeat the call",
        "agency.operation_failed" => {
            "does the operation match the type of the value at the path? keys must not contain '/'"
        }
        "agency.cas_exhausted" | "agency.conflict" => "other clients write the same path; retry, or write less often",
        "fs.outside_temp" => "remove it anyway with a second argument: remove_dir_all(path, true)",
        "agency.other_agency" => "check where the endpoint leads, and that a topology file is the current one",
        "http.wrong_server" => "the cluster or its topology has named this address, but it leads elsewhere",
        "http.tls" => "name the certificates to trust (ca_file), or turn verification off (insecure)",
        "http.tls_client" => "connect with a client certificate that the server trusts",
        "http.no_tls" => "the endpoint of a server without TLS begins with http:// or tcp://",
        "http.tls_only" => "the endpoint of a server with TLS begins with https:// or ssl://",
        "http.plaintext_auth" => {
            "the server must redirect to https:// and announce ssl:// endpoints; \
             to trust an agent without TLS, name it among the endpoints, too"
        }
        "http.too_large" => "read a smaller part: agency.get of a path further down; agencysh dump takes up to 1 GiB",
        "limit.memory" => "the run's limits can be raised",
        "script.stack_overflow" => "is there an infinite recursion?",
        "deadline.script" => "the script's own deadline: time::clear_deadline() removes it",
        _ => return None,
    })
}
