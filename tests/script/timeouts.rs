//! For tests in which something must happen before a short timeout expires.

use std::time::Duration;

/// Longer than a busy machine leaves a thread waiting.
const LONG_ENOUGH: Duration = Duration::from_secs(4);

/// Calls `attempt` with a timeout of `millis`, and doubles it until the outcome `is_in_time` or
/// the timeout is long enough for a busy machine. Returns the last outcome for the caller to check.
pub(crate) fn with_doubled_timeout<T>(
    millis: u64,
    mut attempt: impl FnMut(Duration) -> T,
    is_in_time: impl Fn(&T) -> bool,
) -> T {
    let mut timeout = Duration::from_millis(millis);
    loop {
        let outcome = attempt(timeout);
        if is_in_time(&outcome) || timeout >= LONG_ENOUGH {
            return outcome;
        }
        timeout *= 2;
    }
}

/// Checks a result of `attempt` that depends on how far it gets before its timeout.
#[track_caller]
pub(crate) fn assert_eq_with_doubled_timeout<T: PartialEq + std::fmt::Debug>(
    millis: u64,
    attempt: impl FnMut(Duration) -> T,
    expected: T,
) {
    let found = with_doubled_timeout(millis, attempt, |found| *found == expected);
    assert_eq!(found, expected);
}
