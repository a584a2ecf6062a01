//! Finds the crashes, hangs and sanitizer reports of clusters, and describes them.
//!
//! Crashes come from the backend, and get their stacks from the core file. Sanitizer reports are read from the files of
//! each server as they grow. Hangs are found by sending a request, and by attaching a debugger to the live process. The
//! analysis itself never fails: if there are no stacks, the incident says why.

use std::collections::BTreeMap;
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use agencysh_os::poll;
use nix::sys::signal::Signal;

use super::core_file;
use super::debugger::{self, Debuggee};
use super::error::AnalysisError;
use super::sanitizer::{self, ReportReader};
use super::stacks::{self, Origin, Thread};
use super::tool::{self, AnalysisDeadline};
use crate::{BackendKind, Cluster, Crash, Server, State};

/// Time for all debuggers of one call; loading the symbols of arangod can take half a minute.
const ANALYSIS_TIMEOUT: Duration = Duration::from_secs(180);
const DEBUGGER_TIMEOUT: Duration = Duration::from_secs(90);
/// Time for a process to write its core file.
const EXIT_TIMEOUT: Duration = Duration::from_secs(60);
/// A server counts as hung if it does not respond in this time.
const PROBE_TIMEOUT: Duration = Duration::from_secs(3);

/// The kind of a [`ServerIncident`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum IncidentKind {
    /// The server has crashed.
    Crash,
    /// The server does not respond, or has threads that are busy or blocked.
    Hang,
    /// The server responds, and no thread is known to be busy or blocked. This is not a failure.
    Idle,
    /// A sanitizer has reported an error.
    Sanitizer,
}

/// Something that has happened to a server, described for a report.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServerIncident {
    /// A crash, a hang or a sanitizer error.
    pub kind: IncidentKind,
    /// One line, which begins with the name of the server.
    pub message: String,
    /// Sections of limited size, each with its title (`stacks`, `sanitizer`, `core file`, `log`, …). If the stacks are
    /// missing, the section `no stacks` says why, and how to fix it.
    pub details: Vec<(&'static str, String)>,
}

/// A running server that may be hung.
struct HangSuspect {
    name: String,
    pid: u32,
    responds: bool,
}

/// Reports each crash and each sanitizer error once, and analyses servers that hang.
///
/// Debuggers get three minutes for each call, and end when `interrupted` returns true. Their whole output goes to
/// `SERVER_PID_stacks.txt` in the output directory, and the sanitizers' output goes to `SERVER_PID_sanitizer.txt`.
///
/// ```
/// # use agencysh_cluster::{IncidentMonitor, LaunchOptions};
/// let options = LaunchOptions::simulated(3, 0, 0).with_seed(42);
/// let clusters = [agencysh_in_process::launch(options, Default::default())?];
/// let mut monitor = IncidentMonitor::new("out".into());
///
/// clusters[0].kill("agent1")?;
/// assert_eq!(monitor.new_incidents(&clusters, &|| false), [], "an intended kill is no crash");
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug)]
pub struct IncidentMonitor {
    output: PathBuf,
    /// The report readers, by cluster number and server name.
    readers: BTreeMap<(i64, String), ReportReader>,
}

impl IncidentMonitor {
    /// A monitor that writes to the directory `output`, which is created when it is needed.
    pub fn new(output: PathBuf) -> Self {
        Self {
            output,
            readers: BTreeMap::new(),
        }
    }

    /// Ignores the sanitizer errors so far. This is for clusters that earlier runs have used. A cluster knows itself
    /// which of its crashes have been reported.
    pub fn ignore_past_reports(&mut self, clusters: &[Cluster]) {
        for cluster in clusters {
            self.take_new_reports(cluster, &processes(cluster));
        }
    }

    /// The crashes and sanitizer errors since the last call. Leaks appear when a server has stopped.
    pub fn new_incidents(&mut self, clusters: &[Cluster], interrupted: &dyn Fn() -> bool) -> Vec<ServerIncident> {
        let limit = AnalysisDeadline::new(ANALYSIS_TIMEOUT, interrupted);
        let mut incidents = Vec::new();
        for cluster in clusters {
            let servers = settled_processes(cluster, limit);
            let crashes = cluster.take_new_crashes();
            let mut reports = self.take_new_reports(cluster, &servers);

            for crash in crashes {
                let server = servers.iter().find(|server| server.name == crash.server);
                // The sanitizer report of a crashed server is part of the crash, not a separate incident.
                let report = reports.remove(&crash.server);
                incidents.push(self.analyse_crash(&crash, server, report.as_deref(), limit));
            }

            for server in &servers {
                let Some(report) = reports.remove(&server.name) else {
                    continue;
                };
                let reader = self.readers.get(&(cluster.number(), server.name.clone()));
                // The pid only names the output file, so 0 will do if it is unknown.
                let pid = reader.and_then(|reader| reader.pid).or(server.pid).unwrap_or_default();
                incidents.push(ServerIncident {
                    kind: IncidentKind::Sanitizer,
                    message: format!("{}: {}", server.name, sanitizer::headline(&report)),
                    details: self.save_report(&server.name, pid, &report),
                });
            }
        }

        incidents
    }

    /// The stacks of running server processes, after a timeout. Suspended servers are left alone.
    ///
    /// A deadlocked arangod may still respond to simple requests, so all real servers that this process has started are
    /// analysed. Other servers are analysed only if they do not respond, as the debugger pauses them.
    pub fn hangs(&self, clusters: &[Cluster], interrupted: &dyn Fn() -> bool) -> Vec<ServerIncident> {
        let limit = AnalysisDeadline::new(ANALYSIS_TIMEOUT, interrupted);
        let mut suspects = Vec::new();
        for cluster in clusters {
            suspects.extend(hang_suspects(cluster, limit, interrupted));
        }

        // Servers that do not respond come first, in case the time runs out.
        suspects.sort_by_key(|suspect| suspect.responds);
        suspects
            .iter()
            .map(|suspect| self.analyse_hang(&suspect.name, suspect.pid, suspect.responds, limit))
            .collect()
    }

    /// New sanitizer errors, keyed by server name.
    fn take_new_reports(&mut self, cluster: &Cluster, servers: &[Server]) -> BTreeMap<String, String> {
        let mut reports = BTreeMap::new();
        for server in servers {
            let reader = self.readers.entry((cluster.number(), server.name.clone())).or_default();
            if let Some(report) = reader.read_new(server) {
                reports.insert(server.name.clone(), report);
            }
        }
        reports
    }

    /// Describes a crash with its sanitizer report, the stacks in its core file and the end of its log, as far as these
    /// exist. `server` is `None` unless it was a process on this machine.
    fn analyse_crash(
        &self,
        crash: &Crash,
        server: Option<&Server>,
        report: Option<&str>,
        limit: AnalysisDeadline<'_>,
    ) -> ServerIncident {
        let mut details = Vec::new();
        if let Some(report) = report {
            details.extend(self.save_report(&crash.server, crash.pid, report));
        }

        let home = server.and_then(|server| server.log_file.as_deref()?.parent());
        match (crash.exit.signal, home, &crash.program) {
            (Some(signal), Some(home), Some(program)) if core_file::dumps_core(signal) => {
                details.extend(self.core_details(crash, home, program, limit));
            }
            (Some(signal), Some(_), _) if signal == Signal::SIGKILL as i32 => {
                let reason = "SIGKILL leaves no core file; `dmesg` shows whether the system was out of memory";
                details.push(("no stacks", reason.to_owned()));
            }
            _ => {}
        }

        if !crash.log.is_empty() {
            details.push(("log", crash.log.clone()));
        }
        ServerIncident {
            kind: IncidentKind::Crash,
            message: crash.to_string(),
            details,
        }
    }

    /// Finds the core file of a server that ran in the directory `home`, and runs a debugger on it.
    fn core_details(
        &self,
        crash: &Crash,
        home: &Path,
        program: &Path,
        limit: AnalysisDeadline<'_>,
    ) -> Vec<(&'static str, String)> {
        let core = match core_file::find(crash, home, &self.output, limit) {
            Ok(core) => core,
            Err(error) => return no_stacks(&error),
        };

        let file = self.output_path(&crash.server, crash.pid, "stacks");
        let debuggee = Debuggee::Core { program, core: &core };
        let mut details = match debugger::threads(debuggee, &file, limit.at_most(DEBUGGER_TIMEOUT)) {
            Ok((threads, _)) if is_other_process(&threads, crash.pid) => {
                return no_stacks(&AnalysisError::OtherProcess { core });
            }
            Ok((threads, debugger)) => stack_details(stacks::summary(&threads, Origin::CoreDump), debugger, &file),
            Err(error) => no_stacks(&error),
        };
        details.push(("core file", format!("{}, of {}", core.display(), program.display())));
        details
    }

    /// Attaches a debugger to a live server, which pauses it, and decides whether it hangs or is merely idle.
    fn analyse_hang(&self, server: &str, pid: u32, responds: bool, limit: AnalysisDeadline<'_>) -> ServerIncident {
        let file = self.output_path(server, pid.into(), "stacks");
        let begin = Instant::now();
        let threads = debugger::threads(Debuggee::Process(pid), &file, limit.at_most(DEBUGGER_TIMEOUT));
        let was_paused = matches!(threads, Ok(_) | Err(AnalysisError::DebuggerTimeout { .. }));

        let (mut details, is_busy) = match threads {
            Ok((threads, debugger)) => {
                let is_busy = !threads.iter().all(Thread::is_idle);
                let summary = stacks::summary(&threads, Origin::LiveProcess);
                (stack_details(summary, debugger, &file), is_busy)
            }
            Err(error) => (no_stacks(&error), false),
        };
        if was_paused {
            details.push(pause_detail(begin.elapsed()));
        }

        let (kind, state) = match (responds, is_busy) {
            (false, _) => (IncidentKind::Hang, "does not respond"),
            (true, true) => (IncidentKind::Hang, "responds, but has busy or blocked threads"),
            (true, false) => (IncidentKind::Idle, "responds"),
        };
        ServerIncident {
            kind,
            message: format!("{server} (process {pid}) {state}"),
            details,
        }
    }

    /// Appends a report to the server's file in the output directory, as the server's own directory may be removed.
    ///
    /// Returns the sections for the incident: an excerpt, and the path of that file.
    fn save_report(&self, server: &str, pid: i64, report: &str) -> Vec<(&'static str, String)> {
        let path = self.output_path(server, pid, "sanitizer");
        let written = std::fs::create_dir_all(&self.output)
            .and_then(|()| std::fs::File::options().create(true).append(true).open(&path))
            .and_then(|mut file| writeln!(file, "{report}"));
        let place = match written {
            Ok(()) => path.display().to_string(),
            Err(error) => format!("cannot write '{}': {error}", path.display()),
        };
        vec![("sanitizer", sanitizer::excerpt(report)), ("whole report", place)]
    }

    fn output_path(&self, server: &str, pid: i64, content: &str) -> PathBuf {
        self.output.join(format!("{server}_{pid}_{content}.txt"))
    }
}

/// Probes the running servers of a cluster, and returns those to which a debugger should be attached.
fn hang_suspects(cluster: &Cluster, limit: AnalysisDeadline<'_>, interrupted: &dyn Fn() -> bool) -> Vec<HangSuspect> {
    // A debugger pauses the server.
    if !cluster.may_control() {
        return Vec::new();
    }
    let backend = cluster.backend();
    let has_started_real_servers =
        backend.kind() == BackendKind::Processes && backend.capabilities().real_servers == Some(true);

    let mut suspects = Vec::new();
    for server in settled_processes(cluster, limit) {
        let Some(pid) = server.process_id() else { continue };
        if server.state != State::Running || is_suspended(pid) || interrupted() {
            continue;
        }
        let responds = responds(cluster, &server);
        if has_started_real_servers || !responds {
            suspects.push(HangSuspect {
                name: server.name,
                pid,
                responds,
            });
        }
    }
    suspects
}

fn no_stacks(error: &AnalysisError) -> Vec<(&'static str, String)> {
    vec![("no stacks", error.to_string())]
}

/// The cluster mistakes a long pause for a failure, which then appears in the test's events and dump. Maintenance mode
/// would not prevent an election among the agents, and cannot be turned on if it is the agency that hangs.
fn pause_detail(duration: Duration) -> (&'static str, String) {
    // This rounds up, as the text gives an upper bound.
    let seconds = duration.as_secs() + 1;
    let text =
        format!("up to {seconds} s, by the debugger; this can cause failed servers and new leaders after the timeout");
    ("paused", text)
}

fn stack_details(summary: String, debugger: &str, file: &Path) -> Vec<(&'static str, String)> {
    let source = format!("{}, by {debugger}", file.display());
    vec![("stacks", summary), ("all stacks", source)]
}

/// Returns whether the threads of a core file certainly do not belong to `pid`. This can be told only on Linux, where
/// the main thread has the id of the process.
fn is_other_process(threads: &[Thread], pid: i64) -> bool {
    cfg!(target_os = "linux") && threads.iter().all(|thread| thread.id.is_some_and(|id| id != pid))
}

/// The servers of a cluster, if they are processes on this machine. Does not start any.
fn processes(cluster: &Cluster) -> Vec<Server> {
    let backend = cluster.backend();
    let has_run = backend.is_started() || backend.is_shut_down();
    if !has_run || backend.kind().is_in_process() || !backend.capabilities().signals {
        return Vec::new();
    }
    with_own_control(cluster).servers().unwrap_or_default()
}

/// Like [`processes`], but waits for those that are about to end: their crash belongs to the test that has just run.
fn settled_processes(cluster: &Cluster, limit: AnalysisDeadline<'_>) -> Vec<Server> {
    let limit = limit.at_most(EXIT_TIMEOUT);
    let mut servers = Vec::new();
    poll::until(poll::FOREVER, || {
        servers = processes(cluster);
        let mut running = servers.iter().filter(|server| server.state == State::Running);
        limit.has_ended() || !running.any(|server| server.process_id().is_some_and(is_ending))
    });
    servers
}

/// The cluster with a new `RunControl`, because the deadline of the test may have passed.
fn with_own_control(cluster: &Cluster) -> Cluster {
    cluster.with_control(cluster.control().independent_after(PROBE_TIMEOUT * 2))
}

fn responds(cluster: &Cluster, server: &Server) -> bool {
    with_own_control(cluster)
        .request(&server.name, "GET", "/_api/version", None, PROBE_TIMEOUT)
        .is_ok()
}

/// A field of `/proc/PID/status`; `None` on systems other than Linux.
fn process_status(pid: u32, field: &str) -> Option<String> {
    let status = tool::read_output(Path::new(&format!("/proc/{pid}/status")));
    status
        .lines()
        .find_map(|line| Some(line.strip_prefix(field)?.trim().to_owned()))
}

/// Also true if a process other than the cluster's owner has sent SIGSTOP.
fn is_suspended(pid: u32) -> bool {
    process_status(pid, "State:").is_some_and(|state| state.starts_with('T'))
}

/// Returns whether a process is writing its core file or has released its memory. Both happen before its sockets close.
fn is_ending(pid: u32) -> bool {
    // A process is a zombie (`Z`) once its main thread has ended. If no other thread is left, it only waits for its
    // parent, which may be another process, so we must not wait for it.
    let is_alive = process_status(pid, "State:").is_some_and(|state| !state.starts_with('Z'));
    let has_threads = process_status(pid, "Threads:").is_some_and(|threads| threads != "1");
    let is_dumping = process_status(pid, "CoreDumping:").is_some_and(|flag| flag == "1");
    if is_dumping {
        return true;
    }
    (is_alive || has_threads) && has_released_memory(pid)
}

/// The link to the program disappears with the memory of a process.
fn has_released_memory(pid: u32) -> bool {
    std::fs::read_link(format!("/proc/{pid}/exe")).is_err_and(|error| error.kind() == ErrorKind::NotFound)
}
