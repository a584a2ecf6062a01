//! Built-in functions for zip archives.

use std::io;
use std::path::Path;

use agencysh_runtime::prelude::*;
use zip::result::ZipError;

use crate::fs::{fs_error, io_error, is_stop};

pub(crate) mod pack;
pub(crate) mod unpack;

fn zip_error(action: &str, path: &Path, error: ZipError) -> NativeError {
    match error {
        ZipError::Io(error) => bad_content(action, path, error),
        ZipError::InvalidPassword => fs_error("wrong_password", 4, action, path, "the password is wrong"),
        other => fs_error("bad_archive", 4, action, path, &other.to_string()),
    }
}

/// An error while an archive is read: errors without an OS error number come from the decoder.
fn bad_content(action: &str, path: &Path, error: io::Error) -> NativeError {
    if is_stop(&error) || error.raw_os_error().is_some() {
        io_error(action, path)(error)
    } else {
        fs_error("bad_archive", 4, action, path, &error.to_string())
    }
}
