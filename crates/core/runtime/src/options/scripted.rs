//! The options of a function in Rhai, which declares them in a map.

use super::{check_keys, check_type, convert_handles, match_type};
use crate::argument::{as_float, as_integer, type_with_article};
use crate::prelude::*;

/// Checks the options of a call, and returns every `declared` one: as given, or else its default or `()`.
///
/// This is `errors::check_options`, which describes the declarations. `hint` ends the message about an unknown key.
///
/// # Errors
/// See [`check_keys`]; `argument.type`; `argument.invalid` for a malformed declaration.
pub fn check_options(given: Dynamic, mut declared: Map, hint: Option<&str>) -> Result<Map> {
    let mut given = given.try_cast_result::<Map>().map_err(|other| not_a_map(&other))?;
    let known: Vec<&str> = declared.keys().map(|key| key.as_str()).collect();
    if let Err(mut error) = check_keys(&given, &known) {
        if let Some(hint) = hint {
            let message = format!("{}; {hint}", error.message());
            error = error.with_message(message);
        }
        return Err(error);
    }

    // The result has the same keys, so each value replaces its declaration. That saves a map in every call of `db`.
    for (key, entry) in &mut declared {
        let Some((types, default)) = types_and_default(entry.take()) else {
            let forms = r#""boolean" or #{ type: "boolean", "default": true }"#;
            bail!("option '{key}' must be declared in a form such as {forms}");
        };
        if let Some(value) = given.get_mut(key) {
            // Its default is the target, which the caller has meant to leave.
            if value.is_unit() && types == "Cluster" {
                let message = format!("the option '{key}' is (); give it a value, or leave it out");
                return Err(NativeError::wrong_type(message).with_context("option", key.to_string()));
            }
            convert_handles(types.split('|').map(str::trim), value);
        }
        let value = given.remove(key).filter(|value| !value.is_unit()).unwrap_or(default);
        *entry = checked_value(key, &types, value)?;
    }
    Ok(declared)
}

fn not_a_map(value: &Dynamic) -> NativeError {
    let example = match as_float(value) {
        Some(seconds) => format!(", such as #{{ timeout: {seconds} }}"),
        None => String::new(),
    };
    NativeError::wrong_type(format!(
        "options must be a map{example}, not {}",
        type_with_article(value)
    ))
}

/// Reads the declaration of one option; `None` if it is malformed.
fn types_and_default(declaration: Dynamic) -> Option<(ImmutableString, Dynamic)> {
    if declaration.is_string() {
        return Some((declaration.into_immutable_string().ok()?, Dynamic::UNIT));
    }

    let mut fields = declaration.try_cast::<Map>()?;
    let types = fields.remove("type")?.into_immutable_string().ok()?;
    // Unlike the member of a constant, its clone can be changed.
    let default = fields.remove("default").unwrap_or_default().flatten_clone();
    if fields.is_empty() {
        Some((types, default))
    } else {
        None
    }
}

/// Checks the type of a value. A float without fraction becomes an integer if the option allows nothing else.
fn checked_value(key: &str, types: &str, value: Dynamic) -> Result<Dynamic> {
    let names = types.split('|').map(str::trim);
    if let Some(unknown) = names.clone().find(|name| match_type(name, &value).is_none()) {
        bail!("option '{key}' is declared with the unknown type '{unknown}'; see `agencysh doc errors::check_options`");
    }
    check_type(key, names, &value)?;

    if types == "integer"
        && let Some(integer) = as_integer(&value)
    {
        return Ok(integer.into());
    }
    Ok(value)
}
