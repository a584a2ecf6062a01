//! Remembers the output of `arangod --version` for this process, since a large build takes seconds to print it.

use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use agencysh_os::lock;

static OUTPUTS: Mutex<BTreeMap<ProgramId, String>> = Mutex::new(BTreeMap::new());

/// Identifies a binary, so that the cache notices when it is replaced, as in an upgrade.
///
/// Hashing gigabytes would take longer than running the program again, so this uses its metadata. Unlike mtime, ctime
/// cannot be set by a program. If it changes without new content, the only cost is another run.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct ProgramId {
    path: PathBuf,
    inode: u64,
    size: u64,
    /// The ctime, in seconds and nanoseconds.
    status_change: (i64, i64),
}

impl ProgramId {
    fn of(program: &Path) -> Option<Self> {
        let metadata = program.metadata().ok()?;
        Some(Self {
            path: program.to_owned(),
            inode: metadata.ino(),
            size: metadata.size(),
            status_change: (metadata.ctime(), metadata.ctime_nsec()),
        })
    }
}

/// Returns the cached output of a program, unless the program has been replaced since.
pub fn get(program: &Path) -> Option<String> {
    let id = ProgramId::of(program)?;
    lock(&OUTPUTS).get(&id).cloned()
}

/// Records the output of a program that has exited with 0.
pub fn insert(program: &Path, output: String) {
    if let Some(id) = ProgramId::of(program) {
        lock(&OUTPUTS).insert(id, output);
    }
}
