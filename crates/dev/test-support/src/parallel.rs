//! Spreads the cases of a long test over threads, so that it does not end up running alone on one core.

use std::sync::atomic::{AtomicUsize, Ordering};

/// Checks all cases on this many threads, and fails with the messages of those that have failed.
#[track_caller]
pub fn check_all<T: Sync>(threads: usize, cases: &[T], check: impl Fn(&T) -> Result<(), String> + Sync) {
    let next = AtomicUsize::new(0);
    let check_remaining = || -> Vec<String> {
        let mut failures = Vec::new();
        while let Some(case) = cases.get(next.fetch_add(1, Ordering::Relaxed)) {
            if let Err(message) = check(case) {
                failures.push(message);
            }
        }
        failures
    };

    let failures: Vec<String> = std::thread::scope(|scope| {
        let workers: Vec<_> = (0..threads).map(|_| scope.spawn(check_remaining)).collect();
        workers.into_iter().flat_map(|worker| worker.join().unwrap()).collect()
    });
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}
