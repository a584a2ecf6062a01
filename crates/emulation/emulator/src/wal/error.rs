//! Errors of the files in a data directory.

use std::io;
use std::path::{Path, PathBuf};

use agencysh_os::directory_lock::LockError;

/// Reason why a server cannot use its data directory. The messages name the file and a remedy.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum DataDirectoryError {
    /// Another server uses the directory, or it cannot be locked.
    #[error(transparent)]
    Lock(#[from] LockError),
    /// A system call failed.
    #[error("cannot {action} {path}")]
    Io {
        action: &'static str,
        path: PathBuf,
        source: io::Error,
    },
    /// A file has invalid contents.
    #[error("{path} is damaged at byte {offset} ({reason}); {remedy}")]
    Damaged {
        path: PathBuf,
        offset: u64,
        reason: String,
        remedy: &'static str,
    },
    /// A file of an agent is missing.
    #[error(
        "{path} is missing; restore the data directory from a backup, or empty it while a majority of \
         the other agents is running; a single agent then starts empty"
    )]
    Missing { path: PathBuf },
    /// A file has another format version.
    #[error("{path} has format {found}, this program knows {known}; use the program that wrote it")]
    Format { path: PathBuf, found: u64, known: u64 },
    /// The directory belongs to another agent.
    #[error("{path} belongs to agent {found}, not to {expected}; choose another directory")]
    OtherAgent {
        path: PathBuf,
        found: String,
        expected: String,
    },
}

impl DataDirectoryError {
    /// A stable name for scripts and tests.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::Lock(LockError::InUse { .. }) => "disk.locked",
            Self::Lock(LockError::Io { .. }) | Self::Io { .. } => "disk.io",
            Self::Damaged { .. } => "disk.damaged",
            Self::Missing { .. } => "disk.missing",
            Self::Format { .. } => "disk.format",
            Self::OtherAgent { .. } => "disk.other_agent",
        }
    }

    pub(crate) fn damaged(path: &Path, offset: usize, reason: impl Into<String>, remedy: &'static str) -> Self {
        Self::Damaged {
            path: path.to_owned(),
            offset: offset as u64,
            reason: reason.into(),
            remedy,
        }
    }
}

/// Converts an error of the operating system, for `map_err`.
pub(crate) fn io_error(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> DataDirectoryError {
    let path = path.to_owned();
    move |source| DataDirectoryError::Io { action, path, source }
}
