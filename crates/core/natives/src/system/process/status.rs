//! Status maps of processes, and waiting for their end.

use std::io::PipeReader;
use std::os::fd::AsFd;
use std::time::{Duration, Instant};

use agencysh_os::{POLL_INTERVAL, fiber, poll};
use agencysh_runtime::prelude::*;
use nix::poll::{PollFd, PollFlags};

use super::pipes::{MAX_PIPE_CAPACITY, read_available};
use super::start::StdioPipes;
use super::{ChildState, Children, write_available};
use crate::kinds;

/// A status as scripts see it, with one more member if `detail` is given.
pub(super) fn status_map(pid: INT, status: &str, detail: Option<(&str, Dynamic)>) -> Map {
    let mut map = Map::new();
    map.insert("pid".into(), pid.into());
    map.insert("status".into(), status.into());
    if let Some((key, value)) = detail {
        map.insert(key.into(), value);
    }
    map
}

pub(super) fn child_status_map(pid: i32, state: ChildState) -> Map {
    let (status, detail) = match state {
        ChildState::Running => ("RUNNING", None),
        ChildState::Stopped => ("STOPPED", None),
        ChildState::Exited(code) => ("TERMINATED", Some(("exit", INT::from(code).into()))),
        ChildState::Signaled(signal) => ("ABORTED", Some(("signal", INT::from(signal).into()))),
        ChildState::Unknown => {
            let message = "another part of this program has already waited for the process";
            ("UNKNOWN", Some(("error_message", message.into())))
        }
    };
    status_map(pid.into(), status, detail)
}

pub(super) fn unknown_process_status(pid: INT) -> Map {
    let message = format!("there is no process {pid}");
    status_map(pid, "NOT-FOUND", Some(("error_message", message.into())))
}

pub(super) fn unknown_child_status(pid: INT) -> Map {
    let message = format!("this run has not started a process {pid}");
    status_map(pid, "NOT-FOUND", Some(("error_message", message.into())))
}

/// Maximum size of the captured stdout, and of stderr.
const MAX_OUTPUT_BYTES: usize = 64 << 20;

/// Feeds a child's stdin and collects its output while waiting for its end.
///
/// All pipes are non-blocking and are served in turn. Otherwise we could block on a full stdin while the child blocks
/// on a full stdout. The default value has no pipes, and only waits.
#[derive(Debug, Default)]
pub(super) struct Communication {
    pub(super) pipes: StdioPipes,
    /// Data for stdin. Without it the pipe stays open, and the script may write to it later.
    input: Option<Vec<u8>>,
    /// Number of bytes of `input` that have been written to the child.
    written: usize,
    /// The output so far; `None` for a stream that is not captured.
    pub(super) captured_stdout: Option<Vec<u8>>,
    pub(super) captured_stderr: Option<Vec<u8>>,
}

impl Communication {
    pub(super) fn new(pipes: StdioPipes, input: Option<Vec<u8>>, capture: bool) -> Self {
        let mut communication = Self {
            pipes,
            input,
            ..Self::default()
        };
        if capture && communication.pipes.stdout.is_some() {
            communication.captured_stdout = Some(Vec::new());
        }
        if capture && communication.pipes.stderr.is_some() {
            communication.captured_stderr = Some(Vec::new());
        }
        communication
    }

    /// Returns the child's final status, or `TIMEOUT`.
    pub(super) fn wait_for_end(&mut self, run: &Run, pid: INT, timeout: Option<Duration>) -> Result<Map> {
        let started = Instant::now();
        let children = run.extension::<Children>();
        loop {
            let status = final_status(&children, pid);
            // Transfer after checking the state, so that no output written before the exit is missed.
            self.transfer()?;
            if let Some(status) = status {
                return Ok(status);
            }

            let remaining = timeout.map(|timeout| timeout.saturating_sub(started.elapsed()));
            let has_timed_out = match children.check_wait(&run.control, pid) {
                Ok(()) => remaining == Some(Duration::ZERO),
                Err(stop) if stop.ends_run() || timeout.is_none() => return Err(stop.into()),
                // With a timeout, the script's own deadline is reported as `TIMEOUT`, and the next call raises it.
                Err(_) => true,
            };
            if has_timed_out {
                return Ok(status_map(pid, "TIMEOUT", None));
            }

            let wait = run.control.clamp(remaining.unwrap_or(POLL_INTERVAL).min(POLL_INTERVAL));
            if !self.poll_pipes(wait) {
                // An expired deadline is noticed by the next check.
                let _ = run.control.sleep(wait.min(poll::interval(started.elapsed())));
            }
        }
    }

    /// Writes input and captures output as far as that is possible without waiting.
    fn transfer(&mut self) -> Result<()> {
        if let (Some(pipe), Some(input)) = (&self.pipes.stdin, &self.input) {
            match write_available(pipe, &input[self.written..]) {
                Some(count) => self.written += count,
                // The child may close its stdin early.
                None => self.written = input.len(),
            }
            if self.written == input.len() {
                self.pipes.stdin = None;
            }
        }

        capture(&mut self.pipes.stdout, &mut self.captured_stdout)?;
        capture(&mut self.pipes.stderr, &mut self.captured_stderr)
    }

    /// Waits until a pipe is ready; returns false when there is none to wait for.
    fn poll_pipes(&self, timeout: Duration) -> bool {
        let mut pipes = Vec::new();
        if self.input.is_some()
            && let Some(stdin) = &self.pipes.stdin
        {
            pipes.push(PollFd::new(stdin.as_fd(), PollFlags::POLLOUT));
        }
        if self.captured_stdout.is_some()
            && let Some(stdout) = &self.pipes.stdout
        {
            pipes.push(PollFd::new(stdout.as_fd(), PollFlags::POLLIN));
        }
        if self.captured_stderr.is_some()
            && let Some(stderr) = &self.pipes.stderr
        {
            pipes.push(PollFd::new(stderr.as_fd(), PollFlags::POLLIN));
        }
        !pipes.is_empty() && fiber::poll(&mut pipes, timeout).is_ok()
    }
}

/// Returns the status of a child that has ended or is unknown, and `None` while it is alive.
fn final_status(children: &Children, pid: INT) -> Option<Map> {
    match children.lock().get(pid) {
        Some(child) if child.state.has_ended() => Some(child.report_status()),
        Some(_) => None,
        None => Some(unknown_child_status(pid)),
    }
}

/// Collects the available output, at most one full pipe at once, so that the deadline is checked in time.
fn capture(pipe: &mut Option<PipeReader>, captured: &mut Option<Vec<u8>>) -> Result<()> {
    let Some(captured) = captured else { return Ok(()) };
    if let Some(reader) = pipe {
        let has_ended = read_available(reader, captured, MAX_PIPE_CAPACITY);
        if has_ended {
            *pipe = None;
        }
    }
    if captured.len() > MAX_OUTPUT_BYTES {
        let max = MAX_OUTPUT_BYTES >> 20;
        let message = format!("the process writes more than {max} MiB; redirect its output to a file");
        return Err(NativeError::arango(
            kinds::PROCESS_TOO_MUCH_OUTPUT,
            ErrorCode::OutOfMemory,
            message,
        ));
    }

    Ok(())
}
