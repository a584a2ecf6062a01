//! Lock files, so that only one server uses a directory.

use std::fs::{File, OpenOptions, TryLockError};
use std::io;
use std::path::{Path, PathBuf};

use crate::OwnerProcess;

/// Name of the lock file for a whole data directory.
pub const LOCK_FILE: &str = "LOCK";

/// An exclusive `flock`, released when dropped or when the process ends.
#[derive(Debug)]
pub struct DirectoryLock {
    file: File,
    owner: OwnerProcess,
}

impl Drop for DirectoryLock {
    fn drop(&mut self) {
        // Closing the file is not enough while a child process that is being started still has a copy of the
        // descriptor. A forked child must not release the lock of its parent.
        if self.owner.is_current() {
            let _ = self.file.unlock();
        }
    }
}

/// Error of [`DirectoryLock::acquire`].
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum LockError {
    /// Another server holds the lock.
    #[error("'{}' is in use by another server; stop that one or choose another directory", .directory.display())]
    InUse { directory: PathBuf },
    /// A system call failed.
    #[error("cannot {action} '{}'", .path.display())]
    Io {
        action: &'static str,
        path: PathBuf,
        source: io::Error,
    },
}

impl DirectoryLock {
    /// Locks the file `name` in an existing directory without waiting.
    pub fn acquire(directory: &Path, name: &str) -> Result<Self, LockError> {
        let path = directory.join(name);
        let file = OpenOptions::new().write(true).create(true).truncate(false).open(&path);
        let file = match file {
            Ok(file) => file,
            Err(source) => {
                return Err(LockError::Io {
                    action: "open",
                    path,
                    source,
                });
            }
        };

        match file.try_lock() {
            Ok(()) => Ok(Self {
                file,
                owner: OwnerProcess::default(),
            }),
            Err(TryLockError::WouldBlock) => Err(LockError::InUse {
                directory: directory.to_owned(),
            }),
            Err(TryLockError::Error(source)) => Err(LockError::Io {
                action: "lock",
                path,
                source,
            }),
        }
    }
}
