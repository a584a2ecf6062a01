//! Processes that are not children of this one.

use std::path::Path;

use nix::unistd::Pid;

/// The state of a process that has not ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ForeignStatus {
    /// Running or sleeping.
    Running,
    /// Stopped by a signal or a debugger.
    Stopped,
}

/// A process identified by pid and start time, so that another process with the same pid is not mistaken for it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ForeignProcess {
    /// Its process id.
    pub pid: Pid,
    /// In clock ticks since boot.
    start_time: u64,
}

impl ForeignProcess {
    /// Finds a running process.
    pub fn find(pid: Pid) -> Option<Self> {
        proc_stat(pid).map(|(start_time, _)| Self { pid, start_time })
    }

    /// Returns whether one of its arguments ends with this path; `None` on systems without `/proc`.
    pub fn has_argument(&self, path: &Path) -> Option<bool> {
        let line = std::fs::read(format!("/proc/{}/cmdline", self.pid)).ok()?;
        let path = path.as_os_str().as_encoded_bytes();
        Some(line.split(|byte| *byte == 0).any(|argument| argument.ends_with(path)))
    }

    /// Returns `None` once the last thread of the process has ended, even if its parent has not reaped it yet.
    pub fn status(&self) -> Option<ForeignStatus> {
        let (_, status) = proc_stat(self.pid).filter(|(time, _)| *time == self.start_time)?;
        Some(status)
    }
}

/// Returns the start time and the status of a process; `None` if it has ended.
#[cfg(target_os = "linux")]
fn proc_stat(pid: Pid) -> Option<(u64, ForeignStatus)> {
    let stat = crate::proc_stat::ProcessStat::of(pid.as_raw()).filter(|stat| !stat.has_ended())?;
    let status = match stat.state {
        'T' | 't' => ForeignStatus::Stopped,
        _ => ForeignStatus::Running,
    };
    Some((stat.start_time, status))
}

/// Without `/proc`, only the existence of a process is known.
#[cfg(not(target_os = "linux"))]
fn proc_stat(pid: Pid) -> Option<(u64, ForeignStatus)> {
    use nix::errno::Errno;
    match nix::sys::signal::kill(pid, None) {
        Err(Errno::ESRCH) => None,
        _ => Some((0, ForeignStatus::Running)),
    }
}
