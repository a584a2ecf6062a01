//! Version of the library.

use std::ffi::{CStr, c_char};

/// Incremented when programs have to be recompiled; compare it with agencysh_abi_version().
pub const AGENCYSH_ABI_VERSION: u32 = 1;

const VERSION: &CStr = match CStr::from_bytes_with_nul(concat!(env!("CARGO_PKG_VERSION"), "\0").as_bytes()) {
    Ok(version) => version,
    Err(_) => panic!("a version holds no NUL byte"),
};

/// Returns the version of the loaded library, such as "0.1.0". Never free it.
#[unsafe(no_mangle)]
pub extern "C" fn agencysh_version() -> *const c_char {
    VERSION.as_ptr()
}

/// Returns the AGENCYSH_ABI_VERSION of the loaded library.
#[unsafe(no_mangle)]
pub extern "C" fn agencysh_abi_version() -> u32 {
    AGENCYSH_ABI_VERSION
}
