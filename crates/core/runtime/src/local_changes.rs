//! Counts what the scripts of this process change without a request: files, the environment, programs and servers.
//!
//! A session compares the count before and after an entry that has failed, to learn whether it has done anything.

use std::sync::atomic::{AtomicUsize, Ordering};

static COUNT: AtomicUsize = AtomicUsize::new(0);

/// Returns the number of changes so far.
pub fn count() -> usize {
    COUNT.load(Ordering::Relaxed)
}

/// Passes on the result of a change, and counts it if it has succeeded.
///
/// # Errors
/// The error in `result`.
pub fn counted<T, E>(result: Result<T, E>) -> Result<T, E> {
    if result.is_ok() {
        COUNT.fetch_add(1, Ordering::Relaxed);
    }
    result
}
