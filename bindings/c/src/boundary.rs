//! The boundary between C and Rust, where NULL handles and panics are turned into errors.

use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind};

use agencysh_rs::HostError;
use agencysh_rs::unstable::kinds;

/// An error for an invalid argument.
pub(crate) fn invalid(message: String) -> HostError {
    HostError::new(kinds::ARGUMENT_INVALID, message)
}

/// Runs the body of an exported function without an error parameter; returns `default` after a panic.
pub(crate) fn catch_panic<T>(default: T, body: impl FnOnce() -> T) -> T {
    catch_unwind(AssertUnwindSafe(body)).unwrap_or(default)
}

/// Frees a handle; NULL is ignored.
///
/// # Safety
/// `handle` is NULL, or comes from `Box::into_raw` and has not been freed.
pub(crate) unsafe fn free<T>(handle: *mut T) {
    if !handle.is_null() {
        // SAFETY: guaranteed by the caller
        let handle = unsafe { Box::from_raw(handle) };
        catch_panic((), || drop(handle));
    }
}

/// Dereferences a handle; `name` is for the error message about NULL.
///
/// # Safety
/// `handle` is NULL, or points to a `T` that is valid during `'a` and only has shared references.
pub(crate) unsafe fn deref<'a, T>(handle: *const T, name: &str) -> Result<&'a T, HostError> {
    // SAFETY: guaranteed by the caller
    unsafe { handle.as_ref() }.ok_or_else(|| invalid(format!("{name} is NULL")))
}

/// Converts a panic, whose payload is a `&str` for a literal message and a `String` for a formatted one.
pub(crate) fn panic_error(payload: &(dyn Any + Send)) -> HostError {
    let message: &str = if let Some(&literal) = payload.downcast_ref::<&str>() {
        literal
    } else if let Some(formatted) = payload.downcast_ref::<String>() {
        formatted.as_str()
    } else {
        "a panic"
    };
    HostError::new(kinds::HOST_PANIC, format!("bug in agencysh: {message}"))
}
