//! A directory below `~/.cache/agencysh` for results that can be computed again.
//!
//! Entries may hold secrets or code, so they are only used if nobody else has access to them. A process has no cache
//! until it calls [`enable`], because a library must not write to the home directory.

use std::env;
use std::fs::{self, DirBuilder, DirEntry, File, Metadata};
use std::io::{self, ErrorKind, Read, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

use nix::libc::{O_NOFOLLOW, O_NONBLOCK};
use nix::sys::resource::{Resource, getrlimit, rlim_t};
use nix::unistd::geteuid;

use crate::atomic_file::{OWNER_ONLY, StagedFile};
use crate::lock;

/// The size to which pruning reduces the directory.
const KEPT_BYTES: u64 = 48 << 20;

/// How much a process may write before it prunes again. This is also the maximum size of an entry.
const ADDED_BYTES: u64 = 16 << 20;

/// A smaller entry counts as this size, which limits the number of files.
const MIN_ENTRY_BYTES: u64 = 16 << 10;

static IS_ENABLED: AtomicBool = AtomicBool::new(false);

/// Lets this process use the user's cache, unless `AGENCYSH_NO_CACHE` is set.
pub fn enable() {
    let is_wanted = env::var_os("AGENCYSH_NO_CACHE").is_none_or(|value| value.is_empty());
    IS_ENABLED.store(is_wanted, Ordering::Relaxed);
}

/// A directory of entries whose keys are hashes in hexadecimal. The oldest entries make room for new ones.
#[derive(Debug)]
pub struct UserCache {
    folder: PathBuf,
    /// The bytes that may be written before the next pruning.
    room: Mutex<u64>,
}

impl UserCache {
    /// Opens or creates the cache called `name`. `None` if caches are not enabled, or there is no safe place for it.
    pub fn open(name: &str) -> Option<Self> {
        if !IS_ENABLED.load(Ordering::Relaxed) {
            return None;
        }

        let path_in = |variable: &str| {
            env::var_os(variable)
                .map(PathBuf::from)
                .filter(|path| path.is_absolute())
        };
        let base = path_in("XDG_CACHE_HOME").or_else(|| Some(path_in("HOME")?.join(".cache")))?;
        Self::open_below(&base, name)
    }

    fn open_below(base: &Path, name: &str) -> Option<Self> {
        let shared = base.join("agencysh");
        let folder = shared.join(name);
        for directory in [base, shared.as_path(), folder.as_path()] {
            // Under `sudo`, the home directory may be that of another user, who could not remove what we create.
            let owner = fs::metadata(directory.parent()?).ok()?.uid();
            if owner != geteuid().as_raw() && owner != 0 {
                return None;
            }
            // Usually it exists. After any other failure, the next check fails too.
            let _ = DirBuilder::new().mode(0o700).create(directory);
        }

        let metadata = fs::symlink_metadata(&folder).ok()?;
        if !metadata.is_dir() || !is_private(&metadata) {
            return None;
        }
        Some(Self {
            folder,
            room: Mutex::new(0),
        })
    }

    /// Returns the content of an entry. The caller has to check it, since a crash may have damaged it.
    pub fn read(&self, key: &str) -> Option<String> {
        let path = self.folder.join(key);
        let file = File::options()
            .read(true)
            .custom_flags(O_NOFOLLOW | O_NONBLOCK)
            .open(path);
        let mut file = file.ok()?;
        let metadata = file.metadata().ok()?;
        if !metadata.is_file() || !is_private(&metadata) || metadata.len() > ADDED_BYTES {
            return None;
        }

        let mut content = String::new();
        file.read_to_string(&mut content).ok()?;
        Some(content)
    }

    /// Creates or replaces an entry atomically, without waiting for the disk.
    ///
    /// # Errors
    /// The content is too large, or the directory cannot be written.
    pub fn write(&self, key: &str, content: &str) -> io::Result<()> {
        let size = MIN_ENTRY_BYTES.max(content.len() as u64);
        // A write beyond `ulimit -f` would end the process with a signal.
        let (max_file_bytes, _) = getrlimit(Resource::RLIMIT_FSIZE)?;
        if size > ADDED_BYTES || content.len() as rlim_t > max_file_bytes {
            return Err(ErrorKind::FileTooLarge.into());
        }

        let mut room = lock(&self.room);
        if size > *room {
            self.prune()?;
            *room = ADDED_BYTES;
        }
        *room -= size;

        let mut staged = StagedFile::new_in(&self.folder, OWNER_ONLY)?;
        staged.file().write_all(content.as_bytes())?;
        let overwrite = true;
        staged.rename(&self.folder.join(key), overwrite)
    }

    /// Removes all but the newest entries.
    fn prune(&self) -> io::Result<()> {
        let mut files = Vec::new();
        for entry in fs::read_dir(&self.folder)?.flatten().filter(has_own_name) {
            // Another process may have removed it meanwhile.
            if let Ok(metadata) = entry.metadata() {
                files.push((metadata.modified()?, metadata.len(), entry.path()));
            }
        }
        files.sort();

        let mut total = 0;
        for (_, size, path) in files.into_iter().rev() {
            total += size.max(MIN_ENTRY_BYTES);
            if total > KEPT_BYTES {
                let _ = fs::remove_file(path);
            }
        }
        Ok(())
    }
}

fn is_private(metadata: &Metadata) -> bool {
    metadata.uid() == geteuid().as_raw() && metadata.mode() & 0o077 == 0
}

/// Returns whether a file is an entry, or a [`StagedFile`] that a killed process has left.
fn has_own_name(file: &DirEntry) -> bool {
    let name = file.file_name();
    let name = name.as_encoded_bytes();
    name.iter().all(u8::is_ascii_hexdigit) || name.ends_with(b".tmp")
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{PermissionsExt, symlink};
    use std::time::{Duration, SystemTime};

    use super::*;

    #[test]
    fn nothing_is_used_that_others_can_reach() {
        let base = tempfile::tempdir().unwrap();
        let cache = UserCache::open_below(base.path(), "test").unwrap();
        cache.write("a", "text").unwrap();
        assert_eq!(cache.read("a").unwrap(), "text");

        symlink("a", cache.folder.join("b")).unwrap();
        assert_eq!(cache.read("b"), None);
        fs::set_permissions(cache.folder.join("a"), fs::Permissions::from_mode(0o620)).unwrap();
        assert_eq!(cache.read("a"), None);
        fs::set_permissions(&cache.folder, fs::Permissions::from_mode(0o707)).unwrap();
        assert!(UserCache::open_below(base.path(), "test").is_none());
    }

    #[test]
    fn a_missing_home_is_not_created() {
        let folder = tempfile::tempdir().unwrap();
        let home = folder.path().join("home");
        assert!(UserCache::open_below(&home.join(".cache"), "test").is_none());
        assert!(!home.exists());
    }

    #[test]
    fn the_oldest_entries_are_pruned() {
        let base = tempfile::tempdir().unwrap();
        let cache = UserCache::open_below(base.path(), "test").unwrap();
        let names = ["notes", "a.tmp", "c", "b", "a"];
        for (second, name) in (1..).zip(names) {
            let file = File::create(cache.folder.join(name)).unwrap();
            file.set_len(KEPT_BYTES / 2).unwrap();
            file.set_modified(SystemTime::UNIX_EPOCH + Duration::from_secs(second))
                .unwrap();
        }

        cache.write("d", "text").unwrap();
        let exists = names.map(|name| cache.folder.join(name).exists());
        assert_eq!(exists, [true, false, false, true, true]);
    }
}
