//! Write-ahead logs: the files in which agents keep their raft log, and DB-servers their journals.
//!
//! Start with [`LogFile`], which appends records in checksummed [`WalFrame`]s, and [`replay`], which reads them after a
//! restart and distinguishes an incomplete last write from damage. The owner of a log defines its records, and decides
//! when a file is replaced: see `agent::raft::disk` and `dbserver::store`.

mod error;
mod file_format;
pub(crate) mod frame;
mod log_file;

use std::fs::{self, File};
use std::io;
use std::path::Path;

pub use error::DataDirectoryError;
pub(crate) use error::io_error;
pub(crate) use file_format::{FORMAT_VERSION, FileFormat, read_u32, read_u64};
pub(crate) use frame::WalFrame;
pub(crate) use log_file::{FileSize, LogFile, RecordError, ReplayedFile, replay};

/// Result of this module's functions, by default with [`DataDirectoryError`].
pub(crate) type Result<T, E = DataDirectoryError> = std::result::Result<T, E>;

/// Makes created, renamed and removed files durable.
pub(crate) fn sync_directory(directory: &Path) -> Result<()> {
    File::open(directory)
        .and_then(|file| file.sync_all())
        .map_err(io_error("sync", directory))
}

/// Creates a directory and its parents durably, unless it exists.
pub(crate) fn create_directory(directory: &Path) -> Result<()> {
    if directory.is_dir() {
        return Ok(());
    }

    let parent = directory.parent().filter(|parent| !parent.as_os_str().is_empty());
    if let Some(parent) = parent {
        create_directory(parent)?;
    }

    match fs::create_dir(directory) {
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists => Err(io_error("create", directory)(error)),
        _ => sync_directory(parent.unwrap_or(Path::new("."))),
    }
}
