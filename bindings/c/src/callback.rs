//! Tracks which hosts are inside a callback of the program, so that a callback cannot wait for its own host.

use std::cell::RefCell;
use std::ffi::c_void;
use std::sync::atomic::{AtomicU64, Ordering};

use agencysh_rs::HostError;
use agencysh_rs::unstable::kinds;

thread_local! {
    /// Hosts whose callbacks run on this thread, innermost last.
    static ACTIVE: RefCell<Vec<HostId>> = const { RefCell::new(Vec::new()) };
}

/// The `user` pointer of a callback.
#[derive(Debug, Clone, Copy)]
pub(crate) struct UserPointer(pub(crate) *mut c_void);

// SAFETY: the pointer is only passed back to the program, which has to expect calls from any thread
unsafe impl Send for UserPointer {}
// SAFETY: as above
unsafe impl Sync for UserPointer {}

impl UserPointer {
    /// A method, so that closures capture the whole struct, which is `Send`.
    pub(crate) fn pointer(self) -> *mut c_void {
        self.0
    }
}

/// Identifies a host in its callbacks, which are created before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct HostId(u64);

impl HostId {
    pub(crate) fn next() -> Self {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        Self(NEXT.fetch_add(1, Ordering::Relaxed))
    }

    /// Runs a callback of this host.
    pub(crate) fn run_callback(self, callback: impl FnOnce() + Send) {
        ACTIVE.with_borrow_mut(|active| active.push(self));
        agencysh_rs::unstable::on_caller_stack(callback);
        ACTIVE.with_borrow_mut(Vec::pop);
    }

    /// Returns whether this thread is inside a callback of the host.
    pub(crate) fn is_in_callback(self) -> bool {
        ACTIVE.with_borrow(|active| active.contains(&self))
    }

    /// # Errors
    /// `host.busy` inside a callback of the host: the call would wait for itself.
    pub(crate) fn check(self) -> Result<(), HostError> {
        if self.is_in_callback() {
            let message = "a callback cannot call its own host, which waits for the callback";
            return Err(HostError::new(kinds::HOST_BUSY, message));
        }
        Ok(())
    }
}
