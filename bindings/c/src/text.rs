//! Conversion of strings and JSON.

use std::ffi::{CStr, CString, c_char};

use agencysh_rs::HostError;
use serde_json::Value;

use super::boundary::invalid;

/// Converts a string to C; NUL bytes in it become U+FFFD.
pub(crate) fn to_c(text: &str) -> CString {
    CString::new(text).unwrap_or_else(|_| CString::new(text.replace('\0', "\u{fffd}")).unwrap_or_default())
}

/// Returns a value as JSON; the caller frees it with [`agencysh_string_free`].
pub(crate) fn into_json(value: &Value) -> *mut c_char {
    // JSON escapes NUL bytes
    CString::new(value.to_string()).unwrap_or_default().into_raw()
}

/// The string at `pointer`, `None` for NULL; `name` is for error messages.
///
/// # Safety
/// `pointer` is NULL, or a NUL-terminated string that does not change during `'a`.
pub(crate) unsafe fn optional<'a>(pointer: *const c_char, name: &str) -> Result<Option<&'a str>, HostError> {
    if pointer.is_null() {
        return Ok(None);
    }

    // SAFETY: it is not NULL; the caller guarantees the rest
    let text = unsafe { CStr::from_ptr(pointer) };
    text.to_str()
        .map(Some)
        .map_err(|error| invalid(format!("{name} is not UTF-8 from byte {} on", error.valid_up_to())))
}

/// Like [`optional`], but NULL is an error.
///
/// # Safety
/// See [`optional`].
pub(crate) unsafe fn required<'a>(pointer: *const c_char, name: &str) -> Result<&'a str, HostError> {
    // SAFETY: guaranteed by the caller
    unsafe { optional(pointer, name) }?.ok_or_else(|| invalid(format!("{name} is NULL")))
}

/// Like [`optional`], but invalid UTF-8 is replaced.
///
/// # Safety
/// See [`optional`].
pub(crate) unsafe fn lossy(pointer: *const c_char) -> Option<String> {
    if pointer.is_null() {
        return None;
    }

    // SAFETY: it is not NULL; the caller guarantees the rest
    let text = unsafe { CStr::from_ptr(pointer) };
    Some(text.to_string_lossy().into_owned())
}

/// Parses the JSON at `pointer`; `None` for NULL.
///
/// # Safety
/// See [`optional`].
pub(crate) unsafe fn json(pointer: *const c_char, name: &str) -> Result<Option<Value>, HostError> {
    // SAFETY: guaranteed by the caller
    let text = unsafe { optional(pointer, name) }?;
    let Some(text) = text else {
        return Ok(None);
    };

    let value: Value = serde_json::from_str(text).map_err(|error| invalid(format!("{name} is not JSON: {error}")))?;
    Ok(Some(value))
}

/// Parses a JSON array of strings at `pointer`; empty for NULL.
///
/// # Safety
/// See [`optional`].
pub(crate) unsafe fn strings(pointer: *const c_char, name: &str) -> Result<Vec<String>, HostError> {
    // SAFETY: guaranteed by the caller
    match unsafe { json(pointer, name) }? {
        None => Ok(Vec::new()),
        Some(value) => serde_json::from_value(value)
            .map_err(|error| invalid(format!("{name} is not an array of strings: {error}"))),
    }
}

/// Frees a string that a function returned as `char *`. NULL is ignored.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_string_free(text: *mut c_char) {
    if !text.is_null() {
        // SAFETY: `into_json` made it, and the caller has not freed it yet
        drop(unsafe { CString::from_raw(text) });
    }
}
