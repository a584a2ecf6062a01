//! Error handles, and [`guarded`], through which exported functions return them.

use std::ffi::{CString, c_char};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::ptr::{null, null_mut};

use agencysh_rs::HostError;
use serde_json::Value;

use super::boundary::{free, panic_error};
use super::text::to_c;

/// An error. Free it with agencysh_error_free().
pub struct Error {
    kind: CString,
    message: CString,
    file: Option<CString>,
    line: u32,
    column: u32,
    json: CString,
}

impl Error {
    pub(crate) fn new(error: &HostError) -> Self {
        let json = error.to_json();
        Self {
            kind: to_c(json["kind"].as_str().unwrap_or_default()),
            message: to_c(json["message"].as_str().unwrap_or_default()),
            file: json["file"].as_str().map(to_c),
            line: position(&json["line"]),
            column: position(&json["column"]),
            json: to_c(&json.to_string()),
        }
    }

    pub(crate) fn into_handle(self) -> *mut Self {
        Box::into_raw(Box::new(self))
    }
}

/// Runs the body of an exported function. After an error or panic it returns `default` and stores the error in
/// `*error`, else NULL; `error` may be NULL.
///
/// # Safety
/// `error` is NULL or can be written to.
pub(crate) unsafe fn guarded<T>(error: *mut *mut Error, default: T, body: impl FnOnce() -> Result<T, HostError>) -> T {
    let (result, failure) = match catch_unwind(AssertUnwindSafe(body)) {
        Ok(Ok(result)) => (result, None),
        Ok(Err(failure)) => (default, Some(failure)),
        Err(payload) => (default, Some(panic_error(payload.as_ref()))),
    };

    if !error.is_null() {
        let handle = failure.map_or(null_mut(), |failure| Error::new(&failure).into_handle());
        // SAFETY: it is not NULL, and the caller guarantees that it can be written to
        unsafe { error.write(handle) };
    }
    result
}

/// A line or column; 0 if there is none.
fn position(value: &Value) -> u32 {
    value
        .as_u64()
        .and_then(|number| u32::try_from(number).ok())
        .unwrap_or_default()
}

/// Returns the stable error kind, such as "agency.no_leader" or "script.unknown_variable".
///
/// "argument.invalid": a NULL or malformed argument; "host.busy": a callback of the host calls the host;
/// "host.panic": a bug in agencysh. Strings are valid until the error is freed. Returns NULL for NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_error_kind(error: *const Error) -> *const c_char {
    // SAFETY: the caller passes NULL or an error that is not freed yet
    unsafe { error.as_ref() }.map_or(null(), |error| error.kind.as_ptr())
}

/// Returns the message, without location and causes.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_error_message(error: *const Error) -> *const c_char {
    // SAFETY: the caller passes NULL or an error that is not freed yet
    unsafe { error.as_ref() }.map_or(null(), |error| error.message.as_ptr())
}

/// Returns the script that raised the error; NULL if there is none.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_error_file(error: *const Error) -> *const c_char {
    // SAFETY: the caller passes NULL or an error that is not freed yet
    let error = unsafe { error.as_ref() };
    error
        .and_then(|error| error.file.as_ref())
        .map_or(null(), |file| file.as_ptr())
}

/// Returns the line in that script, counted from 1; 0 if there is none.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_error_line(error: *const Error) -> u32 {
    // SAFETY: the caller passes NULL or an error that is not freed yet
    unsafe { error.as_ref() }.map_or(0, |error| error.line)
}

/// Returns the column in that line, counted from 1; 0 if there is none.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_error_column(error: *const Error) -> u32 {
    // SAFETY: the caller passes NULL or an error that is not freed yet
    unsafe { error.as_ref() }.map_or(0, |error| error.column)
}

/// Returns the error as a JSON object: kind, message, name, error_num, code, context, causes, file, line, column,
/// source_line, trace (an array of function, file, line, column; the outermost call first), hint, and stop: "deadline",
/// "interrupted" or "limit" if that aborted the run. Members that do not apply are null.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_error_json(error: *const Error) -> *const c_char {
    // SAFETY: the caller passes NULL or an error that is not freed yet
    unsafe { error.as_ref() }.map_or(null(), |error| error.json.as_ptr())
}

/// Frees an error. NULL is ignored.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_error_free(error: *mut Error) {
    // SAFETY: `into_handle` made it, and the caller has not freed it yet
    unsafe { free(error) };
}
