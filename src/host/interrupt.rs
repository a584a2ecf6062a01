//! Lets other threads end a host's runs, or a whole test run.
//!
//! The two handles know each other: a host may run tests, and a test run has hosts of its own.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, Weak};

use agencysh_control::{RunControl, Stop};
use agencysh_os::lock;

/// Interrupts a host or an agency client from any thread. It does not keep the host alive.
#[derive(Debug, Clone)]
pub struct InterruptHandle {
    control: RunControl,
    test_runs: Arc<Mutex<Vec<TestRunCancelHandle>>>,
}

impl InterruptHandle {
    pub(crate) fn new(control: RunControl) -> Self {
        Self {
            control,
            test_runs: Arc::default(),
        }
    }

    /// Interrupts the current run or test run: waits end at once, computations after some steps. Scripts can catch
    /// the interrupt only after `time::interrupt_sets_deadline(true)`. It has no effect on runs that start later. Added
    /// functions end when they [check](crate::NativeContext::check) their run.
    ///
    /// Clients from [`Host::agency`](super::Host::agency) have their own handle, and continue.
    pub fn interrupt(&self) {
        lock(&self.test_runs).iter().for_each(TestRunCancelHandle::cancel);
        self.control.interrupt();
    }

    /// Like [`Self::interrupt`], but also ends a script that catches interrupts. After an interrupt, it ends the grace
    /// period that the cleanups of `errors::finally` get.
    pub fn abort(&self) {
        self.control.stop_run(Stop::Interrupted);
    }

    pub(crate) fn interrupt_running_tests(&self) {
        lock(&self.test_runs)
            .iter()
            .for_each(TestRunCancelHandle::interrupt_test);
    }

    /// Lets [`Self::interrupt`] cancel a test run, too.
    pub(crate) fn add_test_run(&self, run: &TestRunCancelHandle) {
        lock(&self.test_runs).push(run.clone());
    }

    pub(crate) fn remove_test_run(&self, run: &TestRunCancelHandle) {
        lock(&self.test_runs).retain(|known| !Arc::ptr_eq(&known.0, &run.0));
    }

    /// After [`Self::interrupt`], ends a cleanup that is still running. Returns whether there was one.
    #[cfg(feature = "cli")]
    pub(crate) fn abort_cleanup(&self) -> bool {
        // An interrupted run has a reason to stop, except during the grace period of a cleanup.
        let is_cleaning_up = self.stop_reason().is_none();
        if is_cleaning_up {
            self.abort();
        }
        is_cleaning_up
    }

    /// Why the current run has to end now, if it has to. A cleanup in any of its tasks puts that off.
    #[cfg(feature = "cli")]
    pub(crate) fn stop_reason(&self) -> Option<Stop> {
        if self.control.is_task_cleaning_up() {
            return None;
        }
        self.control.check_run().err()
    }
}

/// Interrupts all running tests and starts no others. Clones cancel the same run.
#[derive(Debug, Clone, Default)]
pub(crate) struct TestRunCancelHandle(Arc<CancelState>);

#[derive(Debug, Default)]
struct CancelState {
    is_set: AtomicBool,
    interrupts_test: AtomicBool,
    hosts: Mutex<Vec<Weak<InterruptHandle>>>,
}

impl TestRunCancelHandle {
    /// Cancels the run.
    pub(crate) fn cancel(&self) {
        self.0.is_set.store(true, Ordering::SeqCst);
        lock(&self.0.hosts)
            .iter()
            .filter_map(Weak::upgrade)
            .for_each(|host| host.interrupt());
    }

    /// Ends the call of a test or hook that is running, or else the next one.
    fn interrupt_test(&self) {
        self.0.interrupts_test.store(true, Ordering::SeqCst);
        lock(&self.0.hosts)
            .iter()
            .filter_map(Weak::upgrade)
            .for_each(|host| host.abort());
    }

    /// Returns whether a call that begins now has to be interrupted.
    pub(super) fn interrupts_call(&self) -> bool {
        self.is_set() || self.0.interrupts_test.load(Ordering::SeqCst)
    }

    /// Withdraws [`Self::interrupt_test`], because it has had its effect or the test is over.
    pub(crate) fn end_test_interrupt(&self) {
        self.0.interrupts_test.store(false, Ordering::SeqCst);
    }

    /// After [`Self::cancel`], ends the cleanups that are still running. Returns whether there was one.
    #[cfg(feature = "cli")]
    pub(crate) fn abort_cleanups(&self) -> bool {
        let mut has_aborted = false;
        for host in lock(&self.0.hosts).iter().filter_map(Weak::upgrade) {
            has_aborted |= host.abort_cleanup();
        }
        has_aborted
    }

    /// Returns whether the run has been cancelled.
    pub(crate) fn is_set(&self) -> bool {
        self.0.is_set.load(Ordering::SeqCst)
    }

    /// Interrupts this host as well, until the returned value is dropped.
    pub(super) fn register(&self, host: InterruptHandle) -> Arc<InterruptHandle> {
        let host = Arc::new(host);
        let mut hosts = lock(&self.0.hosts);
        hosts.retain(|host| host.strong_count() > 0);
        hosts.push(Arc::downgrade(&host));
        host
    }
}
