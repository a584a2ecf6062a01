//! Threads that do parts of one call at the same time.
//!
//! They share the limits of the caller's task. But a timeout that one of them sets must neither shorten the work of
//! the others nor outlive its own, so it is kept under the id of that thread.

use std::cell::RefCell;
use std::sync::atomic::{AtomicU64, Ordering};

thread_local! {
    /// The ids of the helpers that have started this thread, the outermost first, and its own.
    static LINEAGE: RefCell<Vec<u64>> = const { RefCell::new(Vec::new()) };
}

/// Returns a function that makes a new thread work for this one. With `has_siblings`, it becomes a helper of its own.
pub(crate) fn inherit(has_siblings: bool) -> impl Fn() + Sync {
    static NEXT_ID: AtomicU64 = AtomicU64::new(0);
    let outer = with_lineage(<[u64]>::to_vec);
    move || {
        let mut lineage = outer.clone();
        if has_siblings {
            lineage.push(NEXT_ID.fetch_add(1, Ordering::Relaxed));
        }
        LINEAGE.set(lineage);
    }
}

/// Calls `read` with the ids of the helpers that this thread works for; the last is its own.
pub(crate) fn with_lineage<T: Default>(read: impl FnOnce(&[u64]) -> T) -> T {
    // A host may be dropped while the variables of its thread are being destroyed.
    LINEAGE.try_with(|lineage| read(&lineage.borrow())).unwrap_or_default()
}
