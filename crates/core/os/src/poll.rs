//! Waits for something that gives no notice, by checking it again after a pause.
//!
//! [`until`] and [`until_some`] are for what this machine knows, such as the state of a process. A wait for servers
//! uses `RunControl::poll`, which follows the clock of the run. All of them run [`with_pauses`].

use std::convert::Infallible;
use std::time::{Duration, Instant};

use crate::{POLL_INTERVAL, fiber};

/// The timeout of a wait that has none.
pub const FOREVER: Duration = Duration::MAX;

const MIN_INTERVAL: Duration = Duration::from_millis(1);

/// Returns the pause of a wait that has lasted for `elapsed`: a quarter of that, within limits.
pub fn interval(elapsed: Duration) -> Duration {
    (elapsed / 4).clamp(MIN_INTERVAL, POLL_INTERVAL)
}

/// Waits in real time until `is_done`. Returns false if the timeout has passed first.
pub fn until(timeout: Duration, mut is_done: impl FnMut() -> bool) -> bool {
    let Ok(result) = until_some(timeout, || Ok::<_, Infallible>(is_done().then_some(())));
    result.is_some()
}

/// Waits in real time until `check` has a value. Returns `None` if the timeout has passed first.
///
/// # Errors
/// The first error of `check`.
pub fn until_some<T, E>(timeout: Duration, check: impl FnMut() -> Result<Option<T>, E>) -> Result<Option<T>, E> {
    let start = Instant::now();
    let pause = |elapsed| {
        fiber::sleep(interval(elapsed));
        Ok(())
    };
    with_pauses(timeout, || start.elapsed(), pause, check)
}

/// As [`until_some`], but with a fixed `interval`, during which no other task of the thread runs.
///
/// # Errors
/// The first error of `check`.
pub fn blocking<T, E>(
    interval: Duration,
    timeout: Duration,
    check: impl FnMut() -> Result<Option<T>, E>,
) -> Result<Option<T>, E> {
    let start = Instant::now();
    let pause = |_| {
        std::thread::sleep(interval);
        Ok(())
    };
    with_pauses(timeout, || start.elapsed(), pause, check)
}

/// Calls `check` until it has a value, at least once and also after the last pause. `pause` gets the time so far.
///
/// # Errors
/// The first error of `check` or `pause`.
pub fn with_pauses<T, E>(
    timeout: Duration,
    elapsed: impl Fn() -> Duration,
    mut pause: impl FnMut(Duration) -> Result<(), E>,
    mut check: impl FnMut() -> Result<Option<T>, E>,
) -> Result<Option<T>, E> {
    loop {
        if let Some(value) = check()? {
            return Ok(Some(value));
        }
        let elapsed = elapsed();
        if elapsed >= timeout {
            return Ok(None);
        }
        pause(elapsed)?;
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    #[test]
    fn the_last_check_follows_the_last_pause() {
        for (ready_at, expected) in [(0, Some(0)), (3, Some(3)), (4, None)] {
            let seconds = Cell::new(0);
            let pause = |_| {
                seconds.set(seconds.get() + 1);
                Ok::<_, Infallible>(())
            };
            let check = || Ok(Some(seconds.get()).filter(|now| *now >= ready_at));
            let result = with_pauses(
                Duration::from_secs(3),
                || Duration::from_secs(seconds.get()),
                pause,
                check,
            );
            assert_eq!(result, Ok(expected));
        }
    }
}
