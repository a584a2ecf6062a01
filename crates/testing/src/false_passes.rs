//! Tests that end without an error, but have not checked what they seem to check.

use agencysh_runtime::script::ScriptError;
use rhai::Dynamic;

/// The error for a test that has returned `value`, if returning such a value is a mistake.
pub(crate) fn error_of(test: &str, value: &Dynamic) -> Option<ScriptError> {
    if value.as_bool() == Ok(false) {
        let error = ScriptError::new("test.returned_false", format!("{test} returned false"));
        return Some(error.with_hint(
            "a test has the value of its last statement; check it with `assert(…)`, \
             or discard it with `let _result = …;`",
        ));
    }

    if value.is_fnptr() {
        let message = format!("{test} returned a function, which nothing has called");
        let error = ScriptError::new("test.unused_predicate", message);
        return Some(error.with_hint("a predicate checks nothing by itself; pass it to `wait::poll`"));
    }
    None
}
