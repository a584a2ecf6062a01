//! The limit of open files. Each connection is a file, and one to a server inside this process is two.

use std::io;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use nix::errno::Errno;
use nix::sys::resource::{Resource, getrlimit, setrlimit};

use crate::lock;

/// The limits to try if the hard one is higher. Children inherit ours, and some close every possible file when they
/// start. macOS refuses more than the second.
const LIMITS: [u64; 2] = [1 << 20, 10_240];

/// How long a lack of files may explain an error. That is twice the usual timeout of the agency's client.
const SHORTAGE_MEMORY: Duration = Duration::from_secs(60);

static MAY_RAISE: AtomicBool = AtomicBool::new(false);
static LAST_SHORTAGE: Mutex<Option<Instant>> = Mutex::new(None);

/// Lets [`raise_limit`] take effect. Only a program may call this, since the limit belongs to the whole process.
pub fn allow_raising() {
    MAY_RAISE.store(true, Ordering::Relaxed);
}

/// Raises the limit as far as the system allows, for a process that is about to run servers.
pub fn raise_limit() {
    if MAY_RAISE.load(Ordering::Relaxed)
        && let Ok((soft, hard)) = getrlimit(Resource::RLIMIT_NOFILE)
    {
        for limit in LIMITS.map(|limit| limit.min(hard)) {
            if limit <= soft || setrlimit(Resource::RLIMIT_NOFILE, limit, hard).is_ok() {
                return;
            }
        }
    }
}

/// Records an error if it says that this process may open no further file.
pub fn note_error(error: &io::Error) {
    if error.raw_os_error() == Some(Errno::EMFILE as i32) {
        *lock(&LAST_SHORTAGE) = Some(Instant::now());
    }
}

/// Describes a recent lack of files. That also breaks connections, whose own errors then say nothing about the cause.
pub fn recent_shortage() -> Option<String> {
    lock(&LAST_SHORTAGE).filter(|time| time.elapsed() < SHORTAGE_MEMORY)?;
    let (limit, _) = getrlimit(Resource::RLIMIT_NOFILE).ok()?;
    Some(format!(
        "this process has run out of open files, of which `ulimit -n` allows {limit}"
    ))
}
