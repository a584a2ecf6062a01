//! Work that was only described: a closure that returns a function has not run what is in that function.

use agencysh_runtime::prelude::*;

/// The kind of the error, for tests, tasks and all else that is called to do work.
pub const KIND: &str = "test.unused_predicate";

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
    Err(NativeError::plain(KIND, message).with_context("mistake", true))
}
