//! Processes that are no children of this one.

use nix::unistd::Pid;

/// A process identified by pid and start time, so that a reused pid is not taken for it.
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

    /// `RUNNING` or `STOPPED`; `None` when the process has ended.
    pub fn status(&self) -> Option<&'static str> {
        let (_, is_stopped) = proc_stat(self.pid).filter(|(time, _)| *time == self.start_time)?;
        Some(if is_stopped { "STOPPED" } else { "RUNNING" })
    }
}

/// Start time of a process, and whether it is stopped.
#[cfg(target_os = "linux")]
fn proc_stat(pid: Pid) -> Option<(u64, bool)> {
    let stat = crate::proc_stat::ProcessStat::of(pid.as_raw());
    // zombies have ended
    let stat = stat.filter(|stat| !matches!(stat.state, 'Z' | 'X'))?;
    Some((stat.start_time, matches!(stat.state, 'T' | 't')))
}

#[cfg(not(target_os = "linux"))]
fn proc_stat(pid: Pid) -> Option<(u64, bool)> {
    use nix::errno::Errno;
    let exists = !matches!(nix::sys::signal::kill(pid, None), Err(Errno::ESRCH));
    exists.then_some((0, false))
}
