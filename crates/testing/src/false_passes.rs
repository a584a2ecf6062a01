//! Tests that end without an error, but have not checked what they seem to check.

use agencysh_natives::errors::unused_function;
use agencysh_runtime::script::ScriptError;
use rhai::Dynamic;

use crate::kinds;

/// The error for a test that has returned `value`, if returning such a value is a mistake.
pub(crate) fn error_of(test: &str, value: &Dynamic) -> Option<ScriptError> {
    if value.as_bool() == Ok(false) {
        let error = ScriptError::new(kinds::TEST_RETURNED_FALSE, format!("{test} returned false"));
        return Some(error.with_hint(
            "a test has the value of its last statement; check it with `assert(…)`, \
             or discard it with `let _result = …;`",
        ));
    }

    let error = ScriptError::new(kinds::TEST_UNUSED_PREDICATE, unused_function::problem(test, value)?);
    Some(error.with_hint("a predicate checks nothing by itself; pass it to `wait::poll`"))
}

/// The error for a hook or a deferred function that has returned `value`. It may well end with a call that gives false.
pub(crate) fn error_of_step(function: &str, value: &Dynamic) -> Option<ScriptError> {
    let error = ScriptError::new(kinds::TEST_UNUSED_PREDICATE, unused_function::problem(function, value)?);
    Some(error.with_hint("call that function, or pass it to `test::defer` itself"))
}
