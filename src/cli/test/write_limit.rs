//! Keeps a blocked report, such as a pipe that nobody reads, from outlasting the deadline or a signal.

use std::cell::OnceCell;
use std::io;
use std::time::{Duration, Instant};

use agencysh_os::detached::run_detached;

use crate::cli::{ExitCode, interrupt, output};

/// Time that a write gets once the run has to end, so that a stopped run still has its reports.
const GRACE_PERIOD: Duration = Duration::from_secs(3);

/// Limits the time of writes.
#[derive(Clone, Copy)]
pub(super) struct WriteLimit {
    /// The deadline of all tests.
    pub(super) ends_at: Option<Instant>,
}

impl WriteLimit {
    /// The exit code if a signal has come or the deadline has passed.
    pub(super) fn exit_code(self) -> Option<ExitCode> {
        if interrupt::is_pressed() {
            return Some(ExitCode::INTERRUPTED);
        }
        self.ends_at
            .is_some_and(|end| Instant::now() >= end)
            .then_some(ExitCode::DEADLINE)
    }

    /// Calls `write`. Abandons it, and fails with [`io::ErrorKind::TimedOut`], if it outlasts the grace period.
    pub(super) fn run<T: Send + 'static>(
        self,
        write: impl FnOnce() -> io::Result<T> + Send + 'static,
    ) -> io::Result<T> {
        let stopped = OnceCell::new();
        let remaining = || {
            if self.exit_code().is_some() && stopped.get_or_init(Instant::now).elapsed() >= GRACE_PERIOD {
                let message = "it was still blocked when the run had to end; a pipe needs a reader";
                return Err(io::Error::new(io::ErrorKind::TimedOut, message));
            }
            Ok(GRACE_PERIOD)
        };
        run_detached("agencysh-report", write, remaining, |error| error)?
    }

    /// Writes to stdout, or gives it up if it stays blocked.
    pub(super) fn print(self, text: &str) {
        self.write_stream(output::write, text.to_owned());
    }

    /// Writes a line to stderr, or gives it up if it stays blocked.
    pub(super) fn eprintln(self, line: &str) {
        self.write_stream(output::eprintln, line.to_owned());
    }

    fn write_stream(self, write: fn(&str), text: String) {
        let written = self.run(move || {
            write(&text);
            Ok(())
        });

        // There is no message, because both streams may lead to the same pipe.
        if written.is_err() {
            output::abandon(self.exit_code().unwrap_or(ExitCode::FAILED));
        }
    }
}
