//! One run at a time.

use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::thread::ThreadId;
use std::time::{Duration, Instant};

use agencysh::deadline::Stop;
use pyo3::prelude::*;

use crate::async_call::is_cancelled;
use crate::errors;
use crate::signals::poll_until;

/// A run that has ignored its deadline for this long is blocked in a Python function.
const OVERDUE_TIMEOUT: Duration = Duration::from_secs(1);

/// Lock for running scripts, which Ctrl-C interrupts and which detects recursion.
pub(crate) struct RunLock {
    /// The thread that holds the lock, and since when.
    owner: Mutex<Option<(ThreadId, Instant)>>,
    released: Condvar,
    /// Time limit of each run.
    deadline: Option<Duration>,
}

impl RunLock {
    pub(crate) fn new(deadline: Option<Duration>) -> Self {
        Self {
            owner: Mutex::default(),
            released: Condvar::new(),
            deadline,
        }
    }

    /// Waits for the lock; dropping the guard releases it.
    ///
    /// # Errors
    /// This thread holds the lock already, or a run that is past its deadline and may be waiting for this thread; its asyncio call has been
    /// cancelled; the exception of a signal handler.
    pub(crate) fn acquire(&self, py: Python<'_>) -> PyResult<RunGuard<'_>> {
        let thread = std::thread::current().id();
        let mut owner = self.owner();
        if owner.is_some_and(|(owner, _)| owner == thread) {
            return Err(errors::busy());
        }
        if owner.is_none() && !is_cancelled() {
            *owner = Some((thread, Instant::now()));
            return Ok(RunGuard(self));
        }
        drop(owner);
        let acquired = poll_until(py, |pause| {
            if is_cancelled() {
                return Some(Err(None));
            }
            let owner = self.owner();
            let waited = self.released.wait_timeout_while(owner, pause, |owner| owner.is_some());
            let mut owner = waited.unwrap_or_else(PoisonError::into_inner).0;
            match *owner {
                Some((_, since)) => self.is_overdue(since).then(|| Err(Some(errors::blocked()))),
                None => {
                    *owner = Some((thread, Instant::now()));
                    Some(Ok(RunGuard(self)))
                }
            }
        })?;
        let interrupted = || errors::of_native(py, Stop::Interrupted.into());
        acquired
            .unwrap_or(Err(None))
            .map_err(|error| error.unwrap_or_else(interrupted))
    }

    fn is_overdue(&self, since: Instant) -> bool {
        self.deadline
            .is_some_and(|deadline| since.elapsed() > deadline.saturating_add(OVERDUE_TIMEOUT))
    }

    /// Returns whether a thread holds the lock.
    pub(crate) fn is_held_by(&self, thread: ThreadId) -> bool {
        self.owner().is_some_and(|(owner, _)| owner == thread)
    }

    fn owner(&self) -> MutexGuard<'_, Option<(ThreadId, Instant)>> {
        self.owner.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

pub(crate) struct RunGuard<'a>(&'a RunLock);

impl Drop for RunGuard<'_> {
    fn drop(&mut self) {
        *self.0.owner() = None;
        self.0.released.notify_one();
    }
}
