//! `fs`: files, directories and paths.
//!
//! Each error names the path, and each operation stops at the deadline. Bulk operations check the run's deadline after
//! each chunk. The script's own deadline stops only operations that wait for another process, such as the reader of a
//! pipe, because scripts must be able to clean up files after that deadline.
//!
//! The functions are in `reading`, `records`, `writing`, `copy_move`, `metadata`, `paths`, `temporary` and `archives`.
//! `files` has what they share.

pub(crate) mod archives;
pub(crate) mod copy_move;
mod files;
pub(crate) mod json_files;
pub(crate) mod metadata;
pub(crate) mod paths;
pub(crate) mod reading;
pub(crate) mod records;
pub(crate) mod temporary;
pub(crate) mod writing;

use std::io::{self, ErrorKind};
use std::path::Path;

use nix::errno::Errno;

use agencysh_control::Stop;
use agencysh_os::text::TextError;
use agencysh_runtime::prelude::*;

use crate::kinds;

pub use agencysh_runtime::TempDirectory;
pub(super) use agencysh_runtime::{resolve, resolve_no_follow};
pub(super) use files::{StagedFile, cannot_write, exists};
pub(crate) use reading::natives::read_blob;

/// Bytes that are read, written or copied between two checks of the deadline.
const CHUNK_BYTES: usize = 1 << 20;
/// Size of the buffers for files that are read or written piece by piece.
const BUFFER_BYTES: usize = 64 * 1024;
/// Memory for a short string in an array, such as a line or a field.
const ELEMENT_BYTES: usize = 48;

/// The error of an action on a path; `action` is a gerund such as "reading".
fn fs_error(kind: &str, code: ErrorCode, action: &str, path: &Path, message: &str) -> NativeError {
    let path = path.to_string_lossy();
    NativeError::arango(kind, code, format!("{message}: while {action} {path}")).with_context("path", path.into_owned())
}

/// The error of a function that has the option `lossy`.
fn invalid_text(path: &str, problem: TextError) -> NativeError {
    let message = format!(
        "'{path}' is {problem}; fs::read_blob returns its bytes, and the option `lossy: true` replaces the invalid ones"
    );
    NativeError::plain(kinds::FS_INVALID_TEXT, message).with_context("path", path.to_owned())
}

fn not_a_file(action: &str, path: &Path) -> NativeError {
    fs_error(
        kinds::FS_NOT_FILE,
        ErrorCode::BadParameter,
        action,
        path,
        "not a regular file",
    )
}

fn not_a_directory(action: &str, path: &Path) -> NativeError {
    fs_error(
        kinds::FS_NOT_DIRECTORY,
        ErrorCode::BadParameter,
        action,
        path,
        "not a directory",
    )
}

/// Converts the I/O errors of an action on `path`. An error that wraps a passed deadline becomes a deadline error.
pub(crate) fn io_error(action: &str, path: &Path) -> impl Fn(io::Error) -> NativeError {
    move |error| {
        if let Some(stop) = error.get_ref().and_then(|inner| inner.downcast_ref::<Stop>()) {
            return stop.clone().into();
        }

        let (kind, code) = match error.kind() {
            ErrorKind::NotFound => (kinds::FS_NOT_FOUND, ErrorCode::FileNotFound),
            ErrorKind::AlreadyExists => (kinds::FS_EXISTS, ErrorCode::FileExists),
            ErrorKind::PermissionDenied if error.raw_os_error() == Some(Errno::EPERM as i32) => {
                (kinds::FS_FORBIDDEN, ErrorCode::Forbidden)
            }
            _ => (kinds::FS_FAILED, ErrorCode::SysError),
        };
        with_errno(fs_error(kind, code, action, path, &error.to_string()), &error)
    }
}

/// Returns whether an I/O error only wraps a `Stop`, which is how a deadline passes through `Read` and `Write`.
fn is_stop(error: &io::Error) -> bool {
    error.get_ref().is_some_and(|inner| inner.is::<Stop>())
}

/// Adds the number of an OS error to the context.
pub(crate) fn with_errno(native: NativeError, error: &io::Error) -> NativeError {
    match error.raw_os_error() {
        Some(errno) => native.with_context("errno", INT::from(errno)),
        None => native,
    }
}

/// Checks access to a directory entry, without following it if it is a link.
fn entry(run: &Run, directory: &Path, name: impl AsRef<Path>) -> Result<PermittedPath> {
    run.permitted_path(&directory.join(name), FinalSymlink::Keep)
}

pub(crate) fn path_string(path: &Path) -> String {
    path.to_string_lossy().into_owned()
}
