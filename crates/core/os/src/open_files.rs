//! The limit of open files. Each connection is a file, and one to a server inside this process is two.

use std::sync::atomic::{AtomicBool, Ordering};

use nix::sys::resource::{Resource, getrlimit, setrlimit};

/// The limits to try if the hard one is higher. Children inherit ours, and some close every possible file when they
/// start. macOS refuses more than the second.
const LIMITS: [u64; 2] = [1 << 20, 10_240];

static MAY_RAISE: AtomicBool = AtomicBool::new(false);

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
