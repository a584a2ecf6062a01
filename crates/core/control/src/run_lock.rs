//! One run at a time.

use std::sync::{Condvar, Mutex};
use std::thread::{self, ThreadId};
use std::time::{Duration, Instant};

use agencysh_os::{LockGuard, lock};

/// A lock that knows its holder, so that a script that calls back into its host fails instead of waiting for itself.
///
/// Each host has one. A language binding that adds its own steps to a run needs a second one.
#[derive(Debug, Default)]
pub struct RunLock {
    holder: Mutex<Option<Holder>>,
    released: Condvar,
}

#[derive(Debug, Clone, Copy)]
struct Holder {
    thread: ThreadId,
    since: Instant,
}

impl RunLock {
    /// Waits at most `timeout` for the lock. Returns `None` if it is still held then, even by this thread.
    pub fn try_lock_for(&self, timeout: Duration) -> Option<RunGuard<'_>> {
        let start = Instant::now();
        let mut holder = lock(&self.holder);
        while holder.is_some() {
            holder = holder.wait_timeout(&self.released, timeout.checked_sub(start.elapsed())?);
        }
        Some(self.take(holder))
    }

    fn take(&self, mut holder: LockGuard<'_, Option<Holder>>) -> RunGuard<'_> {
        *holder = Some(Holder {
            thread: thread::current().id(),
            since: Instant::now(),
        });
        RunGuard(self)
    }

    /// Returns whether the caller is inside a run.
    pub fn is_held_by_this_thread(&self) -> bool {
        lock(&self.holder).is_some_and(|holder| holder.thread == thread::current().id())
    }

    /// For how long the present holder has had the lock; `None` if it is free.
    pub fn held_for(&self) -> Option<Duration> {
        lock(&self.holder).map(|holder| holder.since.elapsed())
    }
}

/// Releases a [`RunLock`] when dropped.
#[derive(Debug)]
#[must_use = "the lock is released at once otherwise"]
pub struct RunGuard<'a>(&'a RunLock);

impl Drop for RunGuard<'_> {
    fn drop(&mut self) {
        *lock(&self.0.holder) = None;
        self.0.released.notify_one();
    }
}
