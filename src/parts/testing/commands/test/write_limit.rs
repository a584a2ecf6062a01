//! Keeps a report file that blocks, such as a named pipe that nobody reads, from outlasting the deadline or a signal.

use std::cell::OnceCell;
use std::io;
use std::time::{Duration, Instant};

use agencysh_os::detached::run_detached;

use crate::console::{interrupt, output};

/// Time that a write gets once the run has to end, so that a stopped run still has its reports.
const GRACE_PERIOD: Duration = Duration::from_secs(3);

/// Calls `write`. Abandons it, and fails with [`io::ErrorKind::TimedOut`], if it outlasts the grace period.
pub(super) fn with_write_limit<T: Send + 'static>(
    write: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    // There is no limit while the run goes on. The grace period starts when `remaining` first sees that it has to end.
    let stopped = OnceCell::new();
    let remaining = || {
        let has_to_end = interrupt::pending_exit().is_some() || output::failure().is_some();
        if has_to_end && stopped.get_or_init(Instant::now).elapsed() >= GRACE_PERIOD {
            let message = "it was still blocked when the run had to end; a pipe needs a reader";
            return Err(io::Error::new(io::ErrorKind::TimedOut, message));
        }
        Ok(GRACE_PERIOD)
    };
    run_detached("agencysh-report", write, remaining, |error| error)?
}
