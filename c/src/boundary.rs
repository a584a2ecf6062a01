//! Boundary between C and Rust: panics and errors become error handles.

use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind};

use agencysh_rs::HostError;

use super::error::{Error, failure, invalid};

/// Runs the body of an exported function. After an error or panic it returns `default` and stores the error in `*error`,
/// else NULL; `error` may be NULL.
///
/// # Safety
/// `error` is NULL or can be written to.
pub(crate) unsafe fn guarded<T>(error: *mut *mut Error, default: T, body: impl FnOnce() -> Result<T, HostError>) -> T {
    let (result, failed) = match catch_unwind(AssertUnwindSafe(body)) {
        Ok(Ok(result)) => (result, None),
        Ok(Err(failed)) => (default, Some(failed)),
        Err(payload) => (default, Some(panic_error(payload.as_ref()))),
    };
    if !error.is_null() {
        let handle = failed.map_or(std::ptr::null_mut(), |failed| Error::new(&failed).into_handle());
        // SAFETY: it is not NULL, and the caller guarantees that it can be written to
        unsafe { error.write(handle) };
    }
    result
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

fn panic_error(payload: &(dyn Any + Send)) -> HostError {
    let text = payload.downcast_ref::<&str>().copied();
    let text = text.or_else(|| payload.downcast_ref::<String>().map(String::as_str));
    failure("host.panic", format!("bug in agencysh: {}", text.unwrap_or("a panic")))
}
