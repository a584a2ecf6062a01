//! One run at a time.

use std::sync::{Arc, Mutex, MutexGuard};
use std::thread::{self, ThreadId};

use agencysh_client::lock;
use rhai::AST;

use super::HostError;

/// The last script, for [`Host::call`](super::Host::call); locked during a run.
#[derive(Default)]
pub(super) struct LastScript {
    script: Mutex<Option<Arc<AST>>>,
    /// The thread that holds the lock.
    runner: Mutex<Option<ThreadId>>,
}

impl LastScript {
    /// Waits until no other thread runs a script.
    ///
    /// # Errors
    /// [`HostError::Busy`] inside of a run of this thread, which would wait for itself.
    pub(super) fn lock(&self) -> Result<RunGuard<'_>, HostError> {
        self.check_idle()?;
        let script = lock(&self.script);
        *lock(&self.runner) = Some(thread::current().id());
        Ok(RunGuard {
            script,
            runner: &self.runner,
        })
    }

    /// # Errors
    /// As [`Self::lock`].
    pub(super) fn check_idle(&self) -> Result<(), HostError> {
        if self.is_run_by(thread::current().id()) {
            Err(HostError::Busy)
        } else {
            Ok(())
        }
    }

    pub(super) fn is_run_by(&self, thread: ThreadId) -> bool {
        *lock(&self.runner) == Some(thread)
    }
}

/// Ends the run when dropped.
pub(super) struct RunGuard<'a> {
    pub(super) script: MutexGuard<'a, Option<Arc<AST>>>,
    runner: &'a Mutex<Option<ThreadId>>,
}

impl Drop for RunGuard<'_> {
    fn drop(&mut self) {
        *lock(self.runner) = None;
    }
}
