//! Built-in functions for zip archives.

use std::io;
use std::path::Path;

use agencysh_runtime::prelude::*;
use zip::result::ZipError;

use crate::kinds;
use crate::system::fs::{fs_error, io_error, is_stop};

pub(crate) mod pack;
pub(crate) mod unpack;

fn zip_error(action: &str, path: &Path, error: ZipError) -> NativeError {
    match error {
        ZipError::Io(error) => bad_content(action, path, error),
        ZipError::InvalidPassword => wrong_password(action, path, "the password is wrong"),
        other => bad_archive(action, path, &other.to_string()),
    }
}

fn bad_archive(action: &str, path: &Path, message: &str) -> NativeError {
    fs_error(kinds::FS_BAD_ARCHIVE, ErrorCode::Internal, action, path, message)
}

fn wrong_password(action: &str, path: &Path, message: &str) -> NativeError {
    fs_error(kinds::FS_WRONG_PASSWORD, ErrorCode::Internal, action, path, message)
}

/// Converts an error from reading an archive. An error without an OS error number comes from the decoder.
fn bad_content(action: &str, path: &Path, error: io::Error) -> NativeError {
    if is_stop(&error) || error.raw_os_error().is_some() {
        io_error(action, path)(error)
    } else {
        bad_archive(action, path, &error.to_string())
    }
}
