//! Tells the code on a thread whether the asyncio call that it works for has been cancelled.

use std::cell::RefCell;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

thread_local! {
    /// Set if this thread works for asyncio: whether the call has been cancelled.
    static CANCELLED: RefCell<Option<Arc<AtomicBool>>> = const { RefCell::new(None) };
}

/// Sets the flag of the call that this thread works for; `None` when it has ended.
pub(crate) fn set_flag(flag: Option<Arc<AtomicBool>>) {
    CANCELLED.set(flag);
}

/// Returns whether this thread works for a call that has been cancelled.
pub(crate) fn is_cancelled() -> bool {
    CANCELLED.with_borrow(|flag| flag.as_ref().is_some_and(|flag| flag.load(Ordering::SeqCst)))
}
