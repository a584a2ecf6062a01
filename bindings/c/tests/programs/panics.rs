//! No panic crosses from Rust to C. No exported function panics, so this tests their common wrapper.

#[allow(dead_code, reason = "only a part of the library is used here")]
#[path = "../../src/boundary.rs"]
mod boundary;
#[allow(dead_code, reason = "as above")]
#[allow(clippy::missing_safety_doc, reason = "as in the library")]
#[allow(unreachable_pub, reason = "public in the library")]
#[path = "../../src/error.rs"]
mod error;
#[allow(dead_code, reason = "as above")]
#[allow(clippy::missing_safety_doc, reason = "as in the library")]
#[allow(unreachable_pub, reason = "public in the library")]
#[path = "../../src/text.rs"]
mod text;

use std::ffi::CStr;
use std::ptr::null_mut;

use boundary::{catch_panic, invalid};
use error::guarded;

/// Kind and message of the error that a function with this body returns.
fn error_of(body: impl FnOnce()) -> (String, String) {
    let mut handle = null_mut();
    let result = || {
        body();
        Ok(1)
    };

    // SAFETY: the error pointer is valid
    assert_eq!(unsafe { guarded(&raw mut handle, 0, result) }, 0);
    assert!(!handle.is_null());

    // SAFETY: the handle is valid and has NUL-terminated strings
    let texts = unsafe {
        [
            error::agencysh_error_kind(handle),
            error::agencysh_error_message(handle),
        ]
        .map(|text| CStr::from_ptr(text).to_str().unwrap().to_owned())
    };
    // SAFETY: it has not been freed yet
    unsafe { error::agencysh_error_free(handle) };
    texts.into()
}

#[test]
fn panics_become_errors() {
    let texts = |message: &str| ("host.panic".to_owned(), format!("bug in agencysh: {message}"));
    let number = 7;
    assert_eq!(error_of(|| panic!("a text")), texts("a text"));
    assert_eq!(error_of(|| panic!("number {number}")), texts("number 7"));
    assert_eq!(error_of(|| std::panic::panic_any(number)), texts("a panic"));
    assert_eq!(catch_panic(3, || panic!("no error parameter")), 3);
}

#[test]
fn an_error_from_before_is_overwritten_by_success() {
    let mut handle = std::ptr::dangling_mut();
    // SAFETY: the error pointer is valid
    assert_eq!(unsafe { guarded(&raw mut handle, 0, || Ok(1)) }, 1);
    assert!(handle.is_null());

    // SAFETY: NULL is allowed
    let result = unsafe { guarded(null_mut(), 0, || Err(invalid("x".to_owned()))) };
    assert_eq!(result, 0);
}
