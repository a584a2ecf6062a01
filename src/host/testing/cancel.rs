//! Cancellation of a test run.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, Weak};

use agencysh_client::lock;

use crate::host::InterruptHandle;

/// Interrupts all running tests and starts no others. Clones cancel the same run.
#[derive(Debug, Clone, Default)]
pub struct TestRunCancelHandle(Arc<CancelState>);

#[derive(Debug, Default)]
struct CancelState {
    is_set: AtomicBool,
    hosts: Mutex<Vec<Weak<InterruptHandle>>>,
}

impl TestRunCancelHandle {
    /// Cancels the run.
    pub fn cancel(&self) {
        self.0.is_set.store(true, Ordering::SeqCst);
        lock(&self.0.hosts)
            .iter()
            .filter_map(Weak::upgrade)
            .for_each(|host| host.interrupt());
    }

    /// Returns whether the run has been cancelled.
    pub fn is_set(&self) -> bool {
        self.0.is_set.load(Ordering::SeqCst)
    }

    /// Returns whether both cancel the same run.
    pub(in crate::host) fn is_same(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }

    /// Interrupts this host as well, until the returned value is dropped.
    pub(in crate::host) fn register(&self, host: InterruptHandle) -> Arc<InterruptHandle> {
        let host = Arc::new(host);
        let mut hosts = lock(&self.0.hosts);
        hosts.retain(|host| host.strong_count() > 0);
        hosts.push(Arc::downgrade(&host));
        host
    }
}
