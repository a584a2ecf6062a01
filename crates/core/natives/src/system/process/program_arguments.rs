//! Converts values of scripts to command-line arguments, for `process` and for the client tools of `cluster`.

use agencysh_runtime::prelude::*;

/// The arguments of a program: an array, or a single string.
pub(crate) fn argument_strings(arguments: &Dynamic) -> Result<Vec<String>> {
    match arguments.read_lock::<Array>() {
        Some(arguments) => arguments
            .iter()
            .map(|argument| scalar_to_string(argument, "each argument"))
            .collect(),
        None if arguments.is_string() => Ok(vec![arguments.to_string()]),
        None => Err(wrong_type("args", "an array", arguments)),
    }
}

/// Converts a string, a number or a boolean to a string.
///
/// # Errors
/// `argument.type` naming `subject` for any other type.
pub(crate) fn scalar_to_string(value: &Dynamic, subject: &str) -> Result<String> {
    if value.is_string() || value.is_int() || value.is_float() || value.is_bool() || value.is_char() {
        return Ok(value.to_string());
    }
    Err(wrong_type(subject, "a string, a number or a boolean", value))
}
