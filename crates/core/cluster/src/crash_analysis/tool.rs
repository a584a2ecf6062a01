//! Runs a debugger or `coredumpctl` with a time limit.

use std::fs::File;
use std::io::{self, Read};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use agencysh_os::atomic_file;
use agencysh_os::poll;
use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;

use super::error::AnalysisError;

/// A tool that writes more is killed.
const MAX_OUTPUT_BYTES: u64 = 32 << 20;

/// The time limit of an analysis, which an interrupt ends early. It is separate from the deadline of the run, because
/// hangs are analysed after that has passed.
#[derive(Clone, Copy)]
pub(super) struct AnalysisDeadline<'a> {
    end: Instant,
    interrupted: &'a dyn Fn() -> bool,
}

impl<'a> AnalysisDeadline<'a> {
    pub(super) fn new(timeout: Duration, interrupted: &'a dyn Fn() -> bool) -> Self {
        Self {
            end: Instant::now() + timeout,
            interrupted,
        }
    }

    /// A limit that expires after `timeout`, or when this limit does if that is earlier.
    pub(super) fn at_most(self, timeout: Duration) -> Self {
        Self {
            end: self.end.min(Instant::now() + timeout),
            ..self
        }
    }

    pub(super) fn has_ended(self) -> bool {
        Instant::now() >= self.end || (self.interrupted)()
    }
}

/// Runs a command with stdout and stderr in `output`. Returns `None` if it had to be killed.
pub(super) fn run(command: &mut Command, output: &File, limit: AnalysisDeadline<'_>) -> io::Result<Option<ExitStatus>> {
    let mut child = command
        .env("LC_ALL", "C")
        .stdin(Stdio::null())
        .stdout(output.try_clone()?)
        .stderr(output.try_clone()?)
        // lldb has a child process, which must end with it.
        .process_group(0)
        .spawn()?;

    let has_room = || output.metadata().is_ok_and(|file| file.len() < MAX_OUTPUT_BYTES);
    let mut status = Ok(None);
    poll::until(poll::FOREVER, || {
        if limit.has_ended() || !has_room() {
            return true;
        }
        status = child.try_wait();
        !matches!(status, Ok(None))
    });
    if let Some(status) = status? {
        return Ok(Some(status));
    }

    // This fails if the process has just ended.
    let _ = killpg(Pid::from_raw(child.id().cast_signed()), Signal::SIGKILL);
    child.wait()?;
    Ok(None)
}

/// The text that [`run`] has written; empty if it cannot be read.
pub(super) fn read_output(path: &Path) -> String {
    let mut bytes = Vec::new();
    let _ = File::open(path).and_then(|file| file.take(MAX_OUTPUT_BYTES).read_to_end(&mut bytes));
    String::from_utf8_lossy(&bytes).into_owned()
}

pub(super) fn create_output(path: &Path) -> Result<File, AnalysisError> {
    let output_error = |error| AnalysisError::Output {
        path: path.to_owned(),
        error,
    };
    if let Some(folder) = path.parent() {
        std::fs::create_dir_all(folder).map_err(output_error)?;
    }
    atomic_file::open_output(path).map_err(output_error)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tool_is_killed_at_the_limit() {
        let output = File::options().write(true).open("/dev/null").unwrap();
        let limit = AnalysisDeadline::new(Duration::from_millis(50), &|| false);
        assert_eq!(run(Command::new("sleep").arg("600"), &output, limit).unwrap(), None);
    }
}
