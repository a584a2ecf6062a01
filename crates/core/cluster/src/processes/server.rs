//! One server process.
//!
//! A `SpawnCommand` says how to start it, and is kept for restarts. The status of a `ServerProcess` does not follow the
//! process by itself: the cluster has to poll it. Once an exit is noticed, core files and sanitizer reports are moved
//! to the output directory, since the server's own directory may be temporary.

use std::ffi::OsString;
use std::fs::{File, OpenOptions};
use std::io::{self, Read, Seek, SeekFrom};
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus};
use std::time::Duration;

use agencysh_os::poll;
use agencysh_os::port_reservation::PortReservation;
use nix::sys::signal::{Signal, kill};
#[cfg(target_os = "linux")]
use nix::sys::wait::{Id, WaitPidFlag, WaitStatus, waitid};
use nix::unistd::Pid;

use super::{Exit, ProcessClusterError, Result, Role, ServerStatus, State, file_error};
use crate::TopologyServer;
use crate::arguments::replace_options;
use crate::crash_analysis::{core_file, sanitizer};
use crate::process_guard::ProcessGuard;

/// Length of the excerpt from the log of a crashed server.
const LOG_TAIL_BYTES: u64 = 4096;

/// Maximum wait for a process to stop after SIGSTOP. A thread that is blocked on disk I/O stops only once the I/O ends.
const SUSPEND_TIMEOUT: Duration = Duration::from_secs(5);

/// Shorter reports of sanitizers are empty apart from a header.
const MIN_REPORT_BYTES: u64 = 10;

/// A server that has crashed, or that another process has stopped.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnexpectedExit {
    /// Its status; crashed or stopped.
    pub status: ServerStatus,
    /// Last lines of its log.
    pub log: String,
}

#[derive(Debug)]
pub(super) struct SpawnCommand {
    /// Entry in the topology file, without id and pid.
    pub(super) server: TopologyServer,
    pub(super) program: OsString,
    pub(super) arguments: Vec<OsString>,
    /// Directory of all files of the server, which is also its working directory.
    pub(super) home: PathBuf,
    /// Additional environment variables.
    pub(super) environment: Vec<(&'static str, OsString)>,
    /// Variables of this process that the server does not get.
    pub(super) hidden_variables: Vec<OsString>,
    /// Destination of core files and sanitizer reports.
    pub(super) output: Option<PathBuf>,
}

impl SpawnCommand {
    /// Starts the process with core files enabled. Its stdout and stderr are appended to its log.
    fn spawn(&self) -> Result<(Child, ProcessGuard)> {
        let log = &self.server.log;
        let file = OpenOptions::new().create(true).append(true).open(log);
        let file = file.map_err(file_error(log))?;

        // With `Stdio::null`, a missing `/dev/null` in a container would be reported as a missing binary.
        let null_device = Path::new("/dev/null");
        let no_input = File::open(null_device).map_err(file_error(null_device))?;

        let mut command = Command::new(&self.program);
        for name in &self.hidden_variables {
            command.env_remove(name);
        }

        command
            .args(&self.arguments)
            .current_dir(&self.home)
            .envs(self.environment.iter().map(|(name, value)| (name, value)))
            .stdin(no_input)
            .stdout(file.try_clone().map_err(file_error(log))?)
            .stderr(file);

        core_file::with_core_files(|| ProcessGuard::spawn(&mut command)).map_err(|source| {
            let program = self.program.to_string_lossy().into_owned();
            ProcessClusterError::Start { program, source }
        })
    }
}

/// A server process started by this process.
#[derive(Debug)]
pub(super) struct ServerProcess {
    pub(super) status: ServerStatus,
    pub(super) command: SpawnCommand,
    /// Crashes that happened during a graceful shutdown. They stay here until the cluster collects them.
    pub(super) crashes_at_stop: Vec<UnexpectedExit>,
    child: Child,
    /// Kills the server if this process ends without stopping it.
    guard: ProcessGuard,
    /// Keeps the port while the process starts, and for a restart.
    _port: PortReservation,
}

impl ServerProcess {
    pub(super) fn start(command: SpawnCommand, port: PortReservation) -> Result<Self> {
        let home = &command.home;
        for folder in [command.server.data.clone(), home.join("tmp"), home.join("apps")] {
            std::fs::create_dir_all(&folder).map_err(file_error(&folder))?;
        }

        let (child, guard) = command.spawn()?;
        let server = TopologyServer {
            pid: child.id(),
            ..command.server.clone()
        };
        let program = Some(PathBuf::from(&command.program));
        let status = ServerStatus {
            program,
            ..ServerStatus::running(server)
        };
        Ok(Self {
            status,
            command,
            crashes_at_stop: Vec::new(),
            child,
            guard,
            _port: port,
        })
    }

    pub(super) fn name(&self) -> &str {
        &self.status.server.name
    }

    pub(super) fn is_agent(&self) -> bool {
        self.status.server.role == Role::Agent
    }

    /// Returns whether the process exists, suspended or not.
    pub(super) fn is_alive(&self) -> bool {
        self.status.state.is_alive()
    }

    /// Starts the server again; `arguments` replace options with the same names. The old process must have ended.
    pub(super) fn restart(&mut self, arguments: &[String]) -> Result<()> {
        let arguments: Vec<OsString> = arguments.iter().map(Into::into).collect();
        self.command.arguments = replace_options(&self.command.arguments, &arguments);
        (self.child, self.guard) = self.command.spawn()?;
        self.status.server.pid = self.child.id();
        self.status.state = State::Running;
        self.status.exit = None;
        self.status.was_killed = false;
        Ok(())
    }

    /// Sends a signal, unless the process has ended: its pid may have been reused.
    pub(super) fn signal(&mut self, signal: Signal) {
        if matches!(self.child.try_wait(), Ok(None)) {
            // This fails if the process ends at this moment.
            let _ = kill(Pid::from_raw(self.child.id().cast_signed()), signal);
        }
    }

    /// Sends SIGSTOP, and waits until all threads have stopped. Until then the server can respond.
    pub(super) fn suspend(&mut self) {
        self.signal(Signal::SIGSTOP);
        if cfg!(target_os = "linux") {
            poll::until(SUSPEND_TIMEOUT, || {
                self.detect_suspension();
                self.status.state != State::Running || !matches!(self.child.try_wait(), Ok(None))
            });
        }

        self.status.state = State::Suspended;
    }

    /// Updates the state if another process has suspended or resumed the server.
    #[cfg(target_os = "linux")]
    pub(super) fn detect_suspension(&mut self) {
        let pid = self.child.id().cast_signed();

        // WEXITED is omitted, so that the exit status is left for `try_wait`.
        let changes = WaitPidFlag::WSTOPPED | WaitPidFlag::WCONTINUED | WaitPidFlag::WNOHANG;
        while self.is_alive() {
            self.status.state = match waitid(Id::Pid(Pid::from_raw(pid)), changes) {
                Ok(WaitStatus::Stopped(..)) => State::Suspended,
                Ok(WaitStatus::Continued(_)) => State::Running,
                _ => return,
            };
        }
    }

    /// Not available on other systems.
    #[cfg(not(target_os = "linux"))]
    pub(super) fn detect_suspension(&mut self) {}

    /// Reports that the process has ended without being asked to. Each such exit is reported only once.
    pub(super) fn poll_unexpected_exit(&mut self) -> Option<UnexpectedExit> {
        if !self.is_alive() {
            return None;
        }

        let Some(status) = self.child.try_wait().ok()? else {
            // The program that was started may be a script that executes the server.
            if let Ok(program) = std::fs::read_link(format!("/proc/{}/exe", self.child.id())) {
                self.status.program = Some(program);
            }
            return None;
        };

        // A server exits with status 0 only after a request or signal to stop.
        let state = if status.success() {
            State::Stopped
        } else {
            State::Crashed
        };
        self.record_exit(status, state);
        Some(self.exit_report())
    }

    /// Waits for the end of a process after a signal.
    pub(super) fn wait_stopped(&mut self) {
        match self.child.wait() {
            Ok(status) => self.record_exit(status, State::Stopped),
            Err(_) => self.status.state = State::Stopped,
        }
    }

    /// Checks whether the process has ended after SIGTERM, and records its exit if so. If a signal such as SIGSEGV has
    /// ended it, that counts as a crash.
    pub(super) fn poll_stopped(&mut self) -> bool {
        let Ok(Some(status)) = self.child.try_wait() else {
            return false;
        };

        if status.signal().is_some_and(core_file::dumps_core) {
            self.record_exit(status, State::Crashed);
            self.crashes_at_stop.push(self.exit_report());
        } else {
            self.record_exit(status, State::Stopped);
        }

        true
    }

    fn exit_report(&self) -> UnexpectedExit {
        UnexpectedExit {
            status: self.status.clone(),
            log: log_tail(&self.status.server.log),
        }
    }

    /// Stores the exit status, and moves the crash files to the output directory if there is one.
    fn record_exit(&mut self, status: ExitStatus, state: State) {
        self.status.state = state;
        self.status.exit = Some(Exit {
            code: status.code(),
            signal: status.signal(),
        });
        if let Some(output) = &self.command.output {
            let TopologyServer { name, pid, .. } = &self.status.server;
            let files = collect_crash_files(&self.command.home, name, *pid, output);
            self.status.crash_files.extend(files);
        }
    }
}

/// Last lines of a log file; empty if it cannot be read.
pub fn log_tail(log: &Path) -> String {
    read_tail(log).unwrap_or_default()
}

fn read_tail(log: &Path) -> io::Result<String> {
    let mut file = File::open(log)?;
    let length = file.metadata()?.len();
    let start = file.seek(SeekFrom::Start(length.saturating_sub(LOG_TAIL_BYTES)))?;

    let mut bytes = Vec::new();
    file.read_to_end(&mut bytes)?;
    let text = String::from_utf8_lossy(&bytes);
    let text = text.trim_end();
    if start == 0 {
        return Ok(text.to_owned());
    }

    // The first line is cut off at its start, so it is shown only if there is no other.
    Ok(match text.split_once('\n') {
        Some((_, whole_lines)) => whole_lines.to_owned(),
        None => format!("…{text}"),
    })
}

fn is_crash_file(name: &str, size: u64) -> bool {
    if name == "core" || name.starts_with("core.") || name.starts_with("core-") {
        return size > 0;
    }
    sanitizer::report_name(name).is_some() && size > MIN_REPORT_BYTES
}

/// Moves crash files from the directory of a server to `into`, which is created if needed. Returns their new paths.
fn collect_crash_files(home: &Path, server: &str, pid: u32, into: &Path) -> Vec<PathBuf> {
    let Ok(files) = std::fs::read_dir(home) else {
        return Vec::new();
    };

    let mut moved_files = Vec::new();
    // An entry that cannot be read must not keep the other crash files from being saved.
    for file in files.filter_map(Result::ok) {
        let name = file.file_name().to_string_lossy().into_owned();
        let Ok(metadata) = file.metadata() else { continue };
        if !metadata.is_file() || !is_crash_file(&name, metadata.len()) {
            continue;
        }

        let destination = into.join(format!("{server}_{pid}_{name}"));
        // A file that cannot be moved is reported where it is.
        let moved = std::fs::create_dir_all(into).and_then(|()| move_file(&file.path(), &destination));
        moved_files.push(if moved.is_ok() { destination } else { file.path() });
    }

    moved_files.sort();
    moved_files
}

/// Moves a file, if necessary to another file system.
fn move_file(from: &Path, to: &Path) -> std::io::Result<()> {
    if std::fs::rename(from, to).is_ok() {
        return Ok(());
    }
    std::fs::copy(from, to)?;
    std::fs::remove_file(from)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_tail_of_a_log_begins_with_a_whole_line() {
        let log = tempfile::NamedTempFile::new().unwrap();
        let long = "x".repeat(5000);
        for (text, expected) in [
            ("a\nb\n".to_owned(), "a\nb".to_owned()),
            (format!("{long}\na\nb\n"), "a\nb".to_owned()),
            (format!("a\n{long}\n"), format!("…{}", &long[..4095])),
        ] {
            std::fs::write(&log, text).unwrap();
            assert_eq!(log_tail(log.path()), expected);
        }
    }

    #[test]
    fn reports_and_core_files_are_moved_once() {
        let folder = tempfile::tempdir().unwrap();
        let home = folder.path().join("home");
        let out = folder.path().join("out");
        std::fs::create_dir(&home).unwrap();

        for (name, text) in [
            ("alubsan.log.arangod.17", "a heap is no stack"),
            ("tsan.log.arangod.17", "short"),
            ("core.17", "x"),
            ("log", "nothing of interest is here"),
        ] {
            std::fs::write(home.join(name), text).unwrap();
        }

        let moved_files = collect_crash_files(&home, "dbserver1", 17, &out);
        let names = ["dbserver1_17_alubsan.log.arangod.17", "dbserver1_17_core.17"];
        assert_eq!(moved_files, names.map(|name| out.join(name)));
        assert!(moved_files.iter().all(|file| file.exists()));
        assert_eq!(collect_crash_files(&home, "dbserver1", 17, &out), Vec::<PathBuf>::new());
        assert!(home.join("log").exists());
    }
}
