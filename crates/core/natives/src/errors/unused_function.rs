//! Work that was only described: a closure that returns a function has not run what is in that function.

use agencysh_runtime::prelude::*;

use crate::kinds;

/// Says what is wrong with the result of `subject`, such as `test_x` or `the task`, if that is a function.
pub fn problem(subject: &str, result: &Dynamic) -> Option<String> {
    if result.is::<FnPtr>() {
        Some(format!("{subject} returned a function, which nothing has called"))
    } else {
        None
    }
}

/// Returns the result of a closure that was to do some work, unless that is a function.
pub(crate) fn checked(subject: &str, result: Dynamic) -> Result<Dynamic> {
    let Some(problem) = problem(subject, &result) else {
        return Ok(result);
    };
    let message = format!("{problem}; pass that function itself, or put it in an array if it is the result");
    Err(NativeError::plain(kinds::TEST_UNUSED_PREDICATE, message).with_context("mistake", true))
}
