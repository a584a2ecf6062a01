//! `process`: child processes, signals and command-line arguments.
//!
//! * `start`, `spawn`: starting a program
//! * `script`: the command line of another agencysh
//! * `children`: the children of a run, and the thread that waits for them
//! * `status`, `pipes`: waiting for children and exchanging data with them
//! * `signals`: signals, including to processes that are not children
//! * `argv`: maps to command-line arguments and back
//!
//! Read `start` first. The files refer to each other, because all of them work on the table in `children`.

pub(crate) mod argv;
mod children;
pub(crate) mod pipes;
pub(crate) mod program_arguments;
mod script;
pub(crate) mod signals;
mod spawn;
pub(crate) mod start;
mod status;

use children::{Child, ChildState, Children};
use pipes::{OutputPipe, write_available};
use signals::{parse_pid, send_signal};
use status::{Communication, child_status_map, status_map, unknown_child_status, unknown_process_status};

use agencysh_os::proc_stat::{ProcessStat, physical_memory};
use nix::sys::signal::Signal;
use rustix::io::Errno;
use rustix::process::{Pid, setpriority_process};
use serde::Serialize;

use agencysh_runtime::prelude::*;

use crate::kinds;

pub(crate) use children::end_children;
pub use children::inherit_processes;
pub use script::{ChildShell, EndedScripts, ParentTarget, ScriptOwner, end_scripts};

/// Error for a process that is not a child of this run.
fn unknown_process(pid: INT) -> NativeError {
    let message = format!("this run has not started a process {pid}");
    NativeError::arango(kinds::PROCESS_UNKNOWN, ErrorCode::ArangoDataSourceNotFound, message).with_context("pid", pid)
}

/// Returns a function for `map_err` that adds the pid to the context of an error.
fn with_pid<E: Into<NativeError>>(pid: INT) -> impl FnOnce(E) -> NativeError {
    move |error| error.into().with_context("pid", pid)
}

/// The resource usage of a process. All values are 0 for an unknown process, and on systems without `/proc`.
#[derive(Debug, Default, Serialize)]
struct ResourceUsage {
    minor_page_faults: u64,
    major_page_faults: u64,
    /// In seconds, like `system_time`.
    user_time: f64,
    system_time: f64,
    number_of_threads: u64,
    /// In bytes, like `virtual_size`.
    resident_size: u64,
    /// Fraction of the memory, 0 to 1.
    resident_size_percent: f64,
    virtual_size: u64,
}

fn read_statistics(pid: i32) -> Option<ResourceUsage> {
    let stat = ProcessStat::of(pid)?;
    // If the size of the memory is unknown, the fraction below becomes 0.
    let memory = physical_memory().map_or(f64::INFINITY, |bytes| bytes as f64);
    Some(ResourceUsage {
        minor_page_faults: stat.minor_page_faults,
        major_page_faults: stat.major_page_faults,
        user_time: stat.user_time,
        system_time: stat.system_time,
        number_of_threads: stat.threads,
        resident_size: stat.resident_size,
        resident_size_percent: stat.resident_size as f64 / memory,
        virtual_size: stat.virtual_size,
    })
}

/// An element of the result of `process::children`.
fn child_summary(child: &Child) -> Dynamic {
    let executable = child.argv.first().cloned().unwrap_or_default();
    let arguments: Array = child.argv.iter().cloned().map(Dynamic::from).collect();

    let mut map = child_status_map(child.pid, child.state);
    map.insert("executable".into(), executable.into());
    map.insert("arguments".into(), arguments.into());
    map.into()
}

#[natives("process")]
pub(crate) mod natives {
    /// Asks a process to end.
    pub const SIGTERM: INT = Signal::SIGTERM as INT;
    /// Ends a process at once; cannot be handled or ignored.
    pub const SIGKILL: INT = Signal::SIGKILL as INT;
    /// Ends a process with a core dump, if enabled.
    pub const SIGABRT: INT = Signal::SIGABRT as INT;
    /// Suspends a process.
    pub const SIGSTOP: INT = Signal::SIGSTOP as INT;
    /// Resumes a suspended process.
    pub const SIGCONT: INT = Signal::SIGCONT as INT;
    /// Sent by Ctrl-C.
    pub const SIGINT: INT = Signal::SIGINT as INT;
    /// Makes many servers reload their configuration.
    pub const SIGHUP: INT = Signal::SIGHUP as INT;

    /// Returns the state of a child process, or how it ended.
    ///
    /// `process::status(pid: integer, options?: map) -> map`
    ///
    /// Returns `pid`, `status`, and one of `exit`, `signal`, `error_message`. `status` is `RUNNING`, `STOPPED`,
    /// `TERMINATED` (with `exit`), `ABORTED` (with `signal`), `TIMEOUT`, `NOT-FOUND`, or `UNKNOWN` when another part of
    /// the program has already waited for the child. Exit states are kept as long as the host exists.
    /// Option `wait: boolean = false`: waits until the child exits.
    /// Option `timeout: seconds`: implies `wait`, and never exceeds the script's deadline; no limit by default.
    /// Errors: `deadline.script` (36), including when the deadline passes during a wait without timeout;
    /// `permission.processes` (11); `argument.invalid`, `argument.type` (10).
    /// arangosh equivalent: `SYS_STATUS_EXTERNAL`, `internal.statusExternal(pid, wait, timeout)`, with the timeout in
    /// milliseconds.
    ///
    /// ```rhai
    /// let child = process::start("sleep", [60]);
    /// assert::equal(process::status(child.pid, #{ timeout: 0.01 }).status, "TIMEOUT");
    /// assert::equal(process::status(child.pid).status, "RUNNING");
    /// process::kill(child.pid);
    /// assert::equal(process::status(child.pid).signal, process::SIGTERM);
    /// ```
    fn status(run: &Run, pid: INT, options: CallOptions) -> Result<Map> {
        run.require(Permission::Processes)?;
        let timeout = options.duration("timeout")?;
        let waits = timeout.is_some() || options.is_set("wait")?;
        run.control.check().map_err(with_pid(pid))?;

        if waits {
            let ended = Communication::default().wait_for_end(run, pid, timeout);
            return ended.map_err(with_pid(pid));
        }

        let status = run.extension::<Children>().with_child(pid, Child::report_status);
        Ok(status.unwrap_or_else(|| unknown_child_status(pid)))
    }

    /// Lists the child processes whose exit has not been reported yet.
    ///
    /// `process::children() -> array`
    ///
    /// Each element is a status as `process::status` returns it, with `executable` and `arguments`, which begin with
    /// the program's name.
    /// Errors: `permission.processes` (11).
    /// arangosh equivalent: `SYS_GET_EXTERNAL_SPAWNED`, `internal.getExternalSpawned()`.
    ///
    /// ```rhai
    /// let child = process::start("sleep", [60]);
    /// assert::equal(process::children()[0].arguments, ["sleep", "60"]);
    /// process::kill(child.pid);
    /// assert::equal(process::children(), []);
    /// ```
    fn children(run: &Run) -> Result<Array> {
        run.require(Permission::Processes)?;
        let children = run.extension::<Children>();
        let mut table = children.lock();
        let unreported = table.iter().filter(|child| !child.is_reported);
        Ok(unreported.map(|child| child_summary(child)).collect())
    }

    /// Returns resource usage of a process.
    ///
    /// `process::statistics(pid?: integer) -> map`
    ///
    /// `pid` defaults to this process. Returns `minor_page_faults`, `major_page_faults`, `user_time` and `system_time`
    /// (seconds), `number_of_threads`, `resident_size` and `virtual_size` (bytes), `resident_size_percent` (fraction of
    /// the memory, 0 to 1). All are 0 for an unknown process, and on systems without `/proc`.
    /// Errors: `permission.processes` (11) if `pid` is given.
    /// arangosh equivalent: `SYS_PROCESS_STATISTICS_EXTERNAL`, `SYS_PROCESS_STATISTICS`,
    /// `internal.statisticsExternal(pid)`, `internal.thisProcessStatistics()`.
    ///
    /// ```rhai
    /// print(`${process::statistics().resident_size} bytes of memory in use`);
    /// ```
    fn statistics(run: &Run, pid: Option<INT>) -> Result<Dynamic> {
        if pid.is_some() {
            run.require(Permission::Processes)?;
        }
        let pid = i32::try_from(pid.unwrap_or(std::process::id().into())).ok();
        let statistics = pid.filter(|pid| *pid > 0).and_then(read_statistics).unwrap_or_default();
        Ok(rhai::serde::to_dynamic(statistics)?)
    }

    /// Sets the nice value of a process.
    ///
    /// `process::set_priority(pid: integer, nice: integer) -> ()`
    ///
    /// `pid` may be any process, not only a child; `nice` ranges from -20 (highest priority) to 19 (lowest).
    /// Errors: `argument.invalid` (10) for another `nice`; `process.unknown` (1203); `process.group` and
    /// `process.forbidden` (11), the latter usually for lowering `nice`; `deadline.script` (36); `permission.processes`
    /// (11).
    /// arangosh equivalent: `SYS_SET_PRIORITY_EXTERNAL`, `internal.setPriorityExternal(pid, nice)`.
    ///
    /// ```rhai
    /// let child = process::start("sleep", [60]);
    /// process::set_priority(child.pid, 19);
    /// process::kill(child.pid);
    /// ```
    fn set_priority(run: &Run, pid: INT, nice: INT) -> Result<()> {
        run.require(Permission::Processes)?;
        run.control.check()?;
        let target = parse_pid(pid)?.and_then(|target| Pid::from_raw(target.as_raw()));
        let nice = integer_in_range(nice, -20, 19, "nice")?;
        let Some(target) = target else {
            return Err(unknown_process(pid));
        };
        // A process that the script has not started may be a server.
        let is_child = run.extension::<Children>().with_child(pid, |_| ()).is_some();
        if !is_child && pid != INT::from(std::process::id()) {
            run.require(Permission::AgencyWrites)?;
        }

        setpriority_process(Some(target), nice).map_err(|errno| match errno {
            Errno::SRCH => unknown_process(pid),
            errno => {
                let action = format!("the priority of process {pid} cannot be changed");
                signals::forbidden_error(pid, &action, errno.into())
            }
        })
    }

    /// Makes the script's deadline expire when a child exits.
    ///
    /// `process::monitor(pid: integer) -> ()`
    ///
    /// When the child exits, pending waits of the script end within 0.1 s, the next checked call raises
    /// `deadline.script`, and the deadline's reason ends with the child's pid. A child that has already exited counts,
    /// too. Call `process::unmonitor` before you kill the child yourself.
    /// Errors: `process.unknown` (1203); `process.group` (11); `deadline.script` (36); `permission.processes` (11).
    /// arangosh equivalent: `SYS_ADD_TO_PID_MONITORING`, `internal.addPidToMonitor(pid)`.
    ///
    /// ```rhai
    /// let child = process::start("sh", ["-c", "exit 1"]);
    /// process::monitor(child.pid);
    /// // the pause ends early; when the child was faster, it is not even begun
    /// try { time::sleep(20); } catch {}
    /// assert(time::deadline_reason().ends_with(` - ${child.pid}`));
    /// time::clear_deadline();
    /// ```
    fn monitor(run: &Run, pid: INT) -> Result<()> {
        run.require(Permission::Processes)?;
        run.control.check()?;
        // This rejects process groups.
        parse_pid(pid)?;
        let is_child = run.extension::<Children>().set_monitor(pid, Some(run.control.clone()));
        if is_child { Ok(()) } else { Err(unknown_process(pid)) }
    }

    /// Stops monitoring a child that `process::monitor` was called for.
    ///
    /// `process::unmonitor(pid: integer) -> ()`
    ///
    /// It is not an error if the process is not monitored.
    /// Errors: `process.group` (11); `deadline.script` (36); `permission.processes` (11).
    /// arangosh equivalent: `SYS_REMOVE_FROM_PID_MONITORING`, `internal.removePidFromMonitor(pid)`.
    ///
    /// ```rhai
    /// let child = process::start("sleep", [60]);
    /// process::monitor(child.pid);
    /// // its end is intended from here on
    /// process::unmonitor(child.pid);
    /// process::kill(child.pid);
    /// ```
    fn unmonitor(run: &Run, pid: INT) -> Result<()> {
        run.require(Permission::Processes)?;
        run.control.check()?;
        // This rejects process groups.
        parse_pid(pid)?;
        run.extension::<Children>().set_monitor(pid, None);
        Ok(())
    }

    /// Returns the process id of this process.
    ///
    /// `process::id() -> integer`
    ///
    /// arangosh equivalent: `SYS_GET_PID`, `internal.getPid()`.
    ///
    /// ```rhai
    /// fs::write(fs::temp_dir() + "/script.pid", `${process::id()}`);
    /// ```
    fn id() -> Result<INT> {
        Ok(INT::from(std::process::id()))
    }

    /// Exits the script like the global `exit`; `try` does not catch it.
    ///
    /// `process::exit(code?: integer) -> ()`
    ///
    /// `code` defaults to 0; the system keeps its low byte. Child processes keep running.
    /// Errors: `argument.type` (10) for anything but an integer.
    /// arangosh equivalent: `SYS_EXIT`, `process.exit(code)`, `internal.exit(code)`.
    ///
    /// ```rhai
    /// let failed_jobs = agency::get("Target/Failed") ?? #{};
    /// process::exit(if failed_jobs.is_empty() { 0 } else { 1 });
    /// ```
    fn exit(ctx: &Call, code: Option<INT>) -> EngineResult<Dynamic> {
        agencysh_runtime::script::exit(ctx, code.unwrap_or_default())
    }
}
