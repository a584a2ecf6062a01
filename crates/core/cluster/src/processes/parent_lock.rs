//! Ends servers whose parent process has died: the parent holds a file lock, which the system releases when the parent
//! ends. The parent's forked children keep that lock, so servers also watch the process itself.
//!
//! Usually, the `ProcessGuard` of a server kills it first. But a forked child keeps the guard's pipe open, too.

use std::fs::{File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use agencysh_os::directory_lock::LOCK_FILE;
use agencysh_os::poll;
use agencysh_os::process_identity::has_ended;

/// Time between two checks of the parent process.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Environment variable that gives the servers the identity of the parent process.
pub(super) const PROCESS_VARIABLE: &str = "AGENCYSH_OWNER_PROCESS";

/// Environment variable that gives the servers the path of the lock file.
pub(super) const ENV_VARIABLE: &str = "AGENCYSH_OWNER_LOCK";

pub(super) fn lock_file(root: &Path) -> PathBuf {
    root.join(LOCK_FILE)
}

/// Lock file of the parent process, if this process was started by a cluster.
pub fn from_environment() -> Option<PathBuf> {
    std::env::var_os(ENV_VARIABLE)
        .filter(|path| !path.is_empty())
        .map(PathBuf::from)
}

/// Returns when the parent process has ended. Unless a forked child still holds the lock, the returned file holds a
/// shared lock, so that the directory is not reused before this process has ended.
///
/// # Errors
/// The lock file cannot be opened or locked.
pub fn lock_after_parent_exit(lock: &Path) -> io::Result<File> {
    let file = File::open(lock)?;
    let parent = std::env::var(PROCESS_VARIABLE).unwrap_or_default();
    poll::blocking(POLL_INTERVAL, poll::FOREVER, || match file.try_lock_shared() {
        Err(TryLockError::WouldBlock) if !has_ended(&parent) => Ok(None),
        // Either we have the lock, or the parent has ended and only a forked child still holds it.
        Ok(()) | Err(TryLockError::WouldBlock) => Ok(Some(())),
        Err(TryLockError::Error(error)) => Err(error),
    })?;
    Ok(file)
}

#[cfg(test)]
mod tests {
    use agencysh_os::directory_lock::DirectoryLock;

    use super::*;

    #[test]
    fn a_waiting_process_continues_when_the_lock_is_released() {
        let folder = tempfile::tempdir().unwrap();
        let lock = DirectoryLock::acquire(folder.path(), LOCK_FILE).unwrap();
        let file = lock_file(folder.path());
        let waiting = std::thread::spawn(move || lock_after_parent_exit(&file).map(drop));
        std::thread::sleep(Duration::from_millis(50));
        assert!(!waiting.is_finished());
        drop(lock);
        waiting.join().unwrap().unwrap();
    }
}
