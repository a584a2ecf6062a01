//! Waiting for conditions.

use std::io::{ErrorKind, Read};
use std::net::TcpStream;
use std::time::{Duration, Instant};

/// Timeout for every wait of a test; longer than anything takes on a busy machine.
pub const TIMEOUT: Duration = Duration::from_secs(60);

const MIN_PAUSE: Duration = Duration::from_millis(5);
const MAX_PAUSE: Duration = Duration::from_millis(250);

/// From this timeout on, [`with_doubled_timeout`] makes no further attempt.
const MAX_DOUBLED_TIMEOUT: Duration = Duration::from_secs(8);

/// Polls until the closure returns a value; panics with `condition` after the timeout.
#[track_caller]
pub fn wait_for<T>(condition: &str, mut poll: impl FnMut() -> Option<T>) -> T {
    let begin = Instant::now();
    loop {
        let attempt = Instant::now();
        if let Some(value) = poll() {
            return value;
        }
        assert!(begin.elapsed() < TIMEOUT, "timeout after {TIMEOUT:?}: {condition}");

        // An expensive attempt, such as one that starts a program, must not keep a processor busy.
        std::thread::sleep((attempt.elapsed() * 4).clamp(MIN_PAUSE, MAX_PAUSE));
    }
}

/// Polls until the condition is true; panics with its description after the timeout.
#[track_caller]
pub fn wait_until(condition: &str, mut is_met: impl FnMut() -> bool) {
    wait_for(condition, || is_met().then_some(()));
}

/// Waits until the server closes an idle connection. Unlike a refused connection, this shows the end of a server even
/// if another test gets its port.
#[track_caller]
pub fn wait_closed(mut connection: TcpStream) {
    // A running server closes the connection after 15 s.
    let timeout = connection.set_read_timeout(Some(Duration::from_secs(10)));
    let read = timeout
        .and_then(|()| connection.read(&mut [0]))
        .map_err(|error| error.kind());
    assert!(
        matches!(read, Ok(0) | Err(ErrorKind::ConnectionReset)),
        "the server runs: {read:?}"
    );
}

/// Runs an attempt that needs something to happen before a short timeout, which a busy machine may prevent. Repeats it
/// with a doubled timeout until `was_in_time` holds or the timeout has reached 8 s. The caller checks the last result.
pub fn with_doubled_timeout<T>(
    millis: u64,
    mut attempt: impl FnMut(Duration) -> T,
    was_in_time: impl Fn(&T) -> bool,
) -> T {
    let mut timeout = Duration::from_millis(millis);
    loop {
        let result = attempt(timeout);
        if was_in_time(&result) || timeout >= MAX_DOUBLED_TIMEOUT {
            return result;
        }
        timeout *= 2;
    }
}

/// Checks a result of `attempt` that depends on how far it gets before its timeout.
#[track_caller]
pub fn assert_eq_with_doubled_timeout<T: PartialEq + std::fmt::Debug>(
    millis: u64,
    attempt: impl FnMut(Duration) -> T,
    expected: T,
) {
    let actual = with_doubled_timeout(millis, attempt, |actual| *actual == expected);
    assert_eq!(actual, expected);
}
