//! Errors thrown by scripts and built-in functions.

use agencysh_logging::secrets::{MASK, mask_json};
use agencysh_runtime::script::interpreter::Interpreter;
use agencysh_runtime::script::{ScriptError, split_causes};
use agencysh_runtime::{DataHandle, masked};
use rhai::{Dynamic, Map as RhaiMap};
use serde_json::{Map, Value};

use crate::kinds;
use crate::{ErrorName, to_json};

/// Converts a thrown value to a script error.
pub(super) fn explain(interpreter: &Interpreter, value: &Dynamic) -> ScriptError {
    let language = interpreter.context.catalogue.language();
    let thrown = language
        .and_then(|language| language.error_map(value))
        .map(Dynamic::from);
    let value = thrown.as_ref().unwrap_or(value);
    let Some(map) = value.read_lock::<RhaiMap>().map(|map| map.clone()) else {
        return ScriptError::new(kinds::SCRIPT_THROWN, thrown_text(value));
    };

    let text = |key: &str| map.get(key).and_then(|text| text.clone().into_string().ok());
    let number = |key: &str| map.get(key).and_then(|number| number.as_int().ok());
    let json = masked_json(value).unwrap_or_default();
    let kind = text("kind").unwrap_or_else(|| kinds::SCRIPT_THROWN.to_owned());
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
        kinds::AGENCY_UNREACHABLE => "is an agent running there?",
        kinds::AGENCY_NO_LEADER => "is a majority of the agents running? agency::health() shows each of them",
        kinds::AGENCY_UNAUTHORIZED => "connect with the agents' JWT secret",
        kinds::AGENCY_UNKNOWN_OUTCOME => "agency::inquire(ids) returns the outcome once the agency is available again",
        kinds::ARANGO_UNKNOWN_OUTCOME => "read the data to see whether it was changed, before you repeat the call",
        kinds::AGENCY_OPERATION_FAILED => {
            "does the operation match the type of the value at the path? keys must not contain '/'"
        }
        kinds::AGENCY_CAS_EXHAUSTED | kinds::AGENCY_CONFLICT => {
            "other clients write the same path; retry, or write less often"
        }
        kinds::FS_OUTSIDE_TEMP => "remove it anyway with a second argument: remove_dir_all(path, true)",
        kinds::AGENCY_OTHER_AGENCY => "check where the endpoint leads, and that a topology file is the current one",
        kinds::HTTP_WRONG_SERVER => "the cluster or its topology has named this address, but it leads elsewhere",
        kinds::HTTP_TLS => "name the certificates to trust (ca_file), or turn verification off (insecure)",
        kinds::HTTP_TLS_CLIENT => "connect with a client certificate that the server trusts",
        kinds::HTTP_NO_TLS => "the endpoint of a server without TLS begins with http:// or tcp://",
        kinds::HTTP_TLS_ONLY => "the endpoint of a server with TLS begins with https:// or ssl://",
        kinds::HTTP_PLAINTEXT_AUTH => {
            "the server must redirect to https:// and announce ssl:// endpoints; \
             to trust an agent without TLS, name it among the endpoints, too"
        }
        kinds::HTTP_TOO_LARGE => {
            "read a smaller part: agency.get of a path further down; agencysh dump takes up to 1 GiB"
        }
        kinds::LIMIT_MEMORY => "the run's limits can be raised",
        kinds::SCRIPT_STACK_OVERFLOW => "is there an infinite recursion?",
        kinds::DEADLINE_SCRIPT => "the script's own deadline: time::clear_deadline() removes it",
        _ => return None,
    })
}
