//! Signals: numbers and names, sending them, and waiting for their effect, including for processes that are not
//! children.

use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};

use agencysh_os::fiber;
use agencysh_os::foreign_process::{ForeignProcess, ForeignStatus};
use agencysh_os::poll;
use agencysh_runtime::prelude::*;
use nix::errno::Errno;
use nix::sys::signal::Signal;
use nix::unistd::Pid;

use super::{Child, ChildState, Children, status_map, unknown_process_status, with_pid};
use crate::activity::{Activity, ClusterChange};
use crate::kinds;
use crate::with_errno;

const SIGNAL_NUMBERS: std::ops::RangeInclusive<INT> = 1..=64;
/// The first real-time signal; these have no names of their own.
const FIRST_REAL_TIME: INT = 34;

/// The process to signal; `None` for a number that no pid can have.
///
/// # Errors
/// `process.group` for 0 and less, which stand for process groups.
pub(super) fn parse_pid(pid: INT) -> Result<Option<Pid>> {
    if pid <= 0 {
        let message = format!("{pid} refers to a process group, not a single process");
        return Err(NativeError::arango(kinds::PROCESS_GROUP, ErrorCode::Forbidden, message).with_context("pid", pid));
    }
    Ok(i32::try_from(pid).ok().map(Pid::from_raw))
}

pub(crate) fn by_number(number: INT) -> Option<Signal> {
    i32::try_from(number)
        .ok()
        .and_then(|number| Signal::try_from(number).ok())
}

/// The signal with this number; `None` for 0, which only checks that the process exists.
///
/// # Errors
/// `argument.invalid` for numbers without a named signal.
fn parse_signal(number: INT) -> Result<Option<Signal>> {
    match by_number(number) {
        None if number != 0 => bail!("{number} is not a signal that can be sent"),
        signal => Ok(signal),
    }
}

/// Returns whether a signal usually ends a process.
///
/// SIGHUP does not count, because many servers only reload their configuration.
fn is_fatal(signal: Signal) -> bool {
    use Signal::{SIGCHLD, SIGCONT, SIGHUP, SIGSTOP, SIGTSTP, SIGTTIN, SIGTTOU, SIGURG, SIGWINCH};
    !matches!(
        signal,
        SIGHUP | SIGCHLD | SIGCONT | SIGSTOP | SIGTSTP | SIGTTIN | SIGTTOU | SIGURG | SIGWINCH
    )
}

/// Sends a signal; returns false when there is no such process.
///
/// # Errors
/// `process.forbidden` if permission is denied, and `argument.invalid` if the system rejects the signal.
pub(super) fn send_signal(pid: Pid, signal: Option<Signal>) -> Result<bool> {
    match nix::sys::signal::kill(pid, signal) {
        Ok(()) => Ok(true),
        Err(Errno::EPERM) => {
            let action = format!("process {pid} cannot be sent signals");
            Err(forbidden_error(pid.as_raw().into(), &action, Errno::EPERM.into()))
        }
        Err(Errno::ESRCH) => Ok(false),
        Err(errno) => {
            let message = format!("cannot send a signal to process {pid}: {errno}");
            let error = NativeError::bad_parameter(message);
            Err(with_errno(error, &errno.into()))
        }
    }
}

pub(super) fn forbidden_error(pid: INT, message: &str, error: io::Error) -> NativeError {
    let native = NativeError::arango(
        kinds::PROCESS_FORBIDDEN,
        ErrorCode::Forbidden,
        format!("{message}: {error}"),
    );
    with_errno(native.with_context("pid", pid), &error)
}

/// Timeout for the system to stop or continue a process.
const STATE_CHANGE_TIMEOUT: Duration = Duration::from_millis(30);

/// A process that signals are sent to.
enum SignalTarget {
    Child(Arc<Children>, INT),
    Foreign(ForeignProcess),
}

impl SignalTarget {
    /// Returns `None` for a process that does not exist, and for a child whose end has been reported.
    fn find(run: &Run, pid: INT) -> Result<Option<Self>> {
        let Some(target) = parse_pid(pid)? else { return Ok(None) };
        let children = run.extension::<Children>();
        Ok(match children.with_child(pid, |child| child.is_reported) {
            Some(true) => None,
            Some(false) => Some(Self::Child(children, pid)),
            None => ForeignProcess::find(target).map(Self::Foreign),
        })
    }

    /// Returns false when the process has ended.
    fn send(&self, signal: Option<Signal>) -> Result<bool> {
        match self {
            Self::Child(children, pid) => children.lock().send(*pid, signal),
            Self::Foreign(process) => Ok(process.status().is_some() && send_signal(process.pid, signal)?),
        }
    }

    /// Sends a signal that the script has asked for, and records it for the timeline of a test.
    fn send_recorded(&self, run: &Run, pid: INT, signal: Option<Signal>) -> Result<bool> {
        let Some(signal) = signal else { return self.send(None) };
        // A process that the script has not started may be a server.
        if matches!(self, Self::Foreign(_)) {
            run.require(Permission::AgencyWrites)?;
        }
        for cluster in run.target.clusters.all() {
            cluster.observe_signal(pid, signal, is_fatal(signal));
        }

        let change = ClusterChange::Signal(pid.to_string(), signal.as_str());
        Activity::change(run, change, || self.send(Some(signal)))
    }

    /// Returns the status for the script, and marks it as reported if it is final.
    fn report_status(&self) -> Map {
        match self {
            Self::Child(children, pid) => {
                let status = children.with_child(*pid, Child::report_status);
                status.unwrap_or_else(|| unknown_process_status(*pid))
            }
            Self::Foreign(process) => {
                let status = match process.status() {
                    Some(ForeignStatus::Running) => "RUNNING",
                    Some(ForeignStatus::Stopped) => "STOPPED",
                    None => "TERMINATED",
                };
                status_map(process.pid.as_raw().into(), status, None)
            }
        }
    }

    fn has_ended(&self) -> bool {
        match self {
            Self::Child(children, pid) => children
                .with_child(*pid, |child| child.state.has_ended())
                .unwrap_or(true),
            Self::Foreign(process) => process.status().is_none(),
        }
    }

    /// Waits until the process has ended, and kills it after the grace period. The script's own deadline does not
    /// apply, so that scripts can clean up after it.
    fn wait_for_end(&self, run: &Run, mut grace: Option<Duration>, timeout: Duration) -> Result<()> {
        let started = Instant::now();
        while !self.has_ended() {
            run.control.check_run()?;
            let elapsed = started.elapsed();
            if grace.is_some_and(|grace| elapsed >= grace) {
                // SIGKILL is sent only once.
                grace = None;
                self.send(Some(Signal::SIGKILL))?;
            }

            if elapsed >= timeout {
                break;
            }
            let next_action = grace.unwrap_or(timeout).min(timeout);
            fiber::sleep(next_action.saturating_sub(elapsed).min(poll::interval(elapsed)));
        }

        Ok(())
    }

    /// Waits until a stopped or continued child shows its new state.
    fn wait_for_state_change(&self, signal: Option<Signal>) {
        let expected = match signal {
            Some(Signal::SIGSTOP) => ChildState::Stopped,
            Some(Signal::SIGCONT) => ChildState::Running,
            _ => return,
        };
        let Self::Child(children, pid) = self else { return };

        poll::until(STATE_CHANGE_TIMEOUT, || {
            let state = children.with_child(*pid, |child| child.state);
            state.is_none_or(|state| state == expected || state.has_ended())
        });
    }
}

/// Sends SIGSTOP or SIGCONT; returns false when the process does not exist.
fn send_job_control(run: &Run, pid: INT, signal: Signal) -> Result<bool> {
    run.require(Permission::Processes)?;
    let Some(target) = SignalTarget::find(run, pid)? else {
        return Ok(false);
    };

    let is_sent = target.send_recorded(run, pid, Some(signal))?;
    target.wait_for_state_change(Some(signal));
    Ok(is_sent)
}

#[natives("process")]
pub(crate) mod natives {
    /// Sends a signal to a process and, if the signal usually ends it, waits until it has exited.
    ///
    /// `process::kill(pid: integer, signal?: integer, options?: map) -> map`
    ///
    /// `pid` may be any process, not only a child; `signal` defaults to 15, and 0 only checks that the process exists.
    /// Returns a status as `process::status` does. A process that is not a child ends as `TERMINATED`; one that does
    /// not exist, or whose exit was already reported, is `NOT-FOUND`. The script's own deadline does not apply, so that
    /// scripts can clean up after it.
    /// Option `wait: boolean`: by default true for all signals but SIGHUP, SIGCHLD, SIGCONT, SIGURG, SIGWINCH and those
    ///   that stop a process.
    /// Option `grace: seconds = 13`: until SIGKILL is sent.
    /// Option `timeout: seconds = 27`: until the call returns.
    /// Errors: `process.group` (11) for a pid of 0 or less; `process.forbidden` (11) when the system denies it;
    /// `argument.invalid` (10) for signals without a name, including real-time ones; `permission.processes` (11).
    /// arangosh equivalent: `SYS_KILL_EXTERNAL`, `internal.killExternal(pid, signal)`.
    ///
    /// ```rhai
    /// let child = process::start("sleep", [60]);
    /// assert::equal(process::kill(child.pid, process::SIGKILL).signal, 9);
    /// assert::equal(process::kill(child.pid).status, "NOT-FOUND");
    /// ```
    fn kill(run: &Run, pid: INT, signal: Option<INT>, options: CallOptions) -> Result<Map> {
        run.require(Permission::Processes)?;
        let target = SignalTarget::find(run, pid)?;
        let signal = parse_signal(signal.unwrap_or(Signal::SIGTERM as INT))?;
        let waits = options.bool("wait")?.unwrap_or(signal.is_some_and(is_fatal));
        // Both options always have a value, because their declarations above give defaults.
        let grace = options.duration("grace")?.unwrap_or_default();
        let timeout = options.duration("timeout")?.unwrap_or_default();
        let Some(target) = target else {
            return Ok(unknown_process_status(pid));
        };

        target.send_recorded(run, pid, signal)?;
        if waits {
            // Signal 0 only asks whether the process exists.
            let grace = if signal.is_some() { Some(grace) } else { None };
            target.wait_for_end(run, grace, timeout).map_err(with_pid(pid))?;
        } else {
            target.wait_for_state_change(signal);
        }

        Ok(target.report_status())
    }

    /// Suspends a process with SIGSTOP.
    ///
    /// `process::suspend(pid: integer) -> boolean`
    ///
    /// `pid` may be any process, not only a child. Returns false when it does not exist.
    /// Errors: `process.group` and `process.forbidden` as for `process::kill`; `permission.processes` (all 11).
    /// arangosh equivalent: `SYS_SUSPEND_EXTERNAL`, `internal.suspendExternal(pid)`.
    ///
    /// ```rhai
    /// let child = process::start("sleep", [60]);
    /// assert(process::suspend(child.pid));
    /// process::kill(child.pid, process::SIGKILL);
    /// assert::equal(process::suspend(child.pid), false);
    /// ```
    fn suspend(run: &Run, pid: INT) -> Result<bool> {
        send_job_control(run, pid, Signal::SIGSTOP)
    }

    /// Resumes a suspended process with SIGCONT.
    ///
    /// `process::resume(pid: integer) -> boolean`
    ///
    /// `pid` may be any process, not only a child. Returns false when it does not exist.
    /// Errors: as for `process::suspend`.
    /// arangosh equivalent: `SYS_CONTINUE_EXTERNAL`, `internal.continueExternal(pid)`.
    ///
    /// ```rhai
    /// let child = process::start("sleep", [60]);
    /// process::suspend(child.pid);
    /// assert(process::resume(child.pid));
    /// process::kill(child.pid);
    /// ```
    fn resume(run: &Run, pid: INT) -> Result<bool> {
        send_job_control(run, pid, Signal::SIGCONT)
    }

    /// Returns the name of a signal number.
    ///
    /// `process::signal_name(number: integer) -> string`
    ///
    /// `number` ranges from 1 to 64.
    /// Errors: `argument.invalid` (10) for another number; `permission.processes` (11).
    ///
    /// ```rhai
    /// assert::equal(process::signal_name(9), "SIGKILL");
    /// ```
    fn signal_name(run: &Run, number: INT) -> Result<String> {
        run.require(Permission::Processes)?;
        ensure!(SIGNAL_NUMBERS.contains(&number), "{number} is not a signal");
        Ok(match by_number(number) {
            Some(signal) => signal.as_str().to_owned(),
            None if number < FIRST_REAL_TIME => format!("SIG{number}"),
            None => format!("SIGRTMIN+{}", number - FIRST_REAL_TIME),
        })
    }
}
