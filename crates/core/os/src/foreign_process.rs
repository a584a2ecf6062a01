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

/// The TCP ports on which a process listens; none if that cannot be seen, as on systems without `/proc`.
pub fn listening_ports(pid: i64) -> Vec<u16> {
    const LISTENING: &str = "0A";

    let descriptors = std::fs::read_dir(format!("/proc/{pid}/fd"))
        .into_iter()
        .flatten()
        .flatten();
    let files: Vec<_> = descriptors
        .filter_map(|entry| std::fs::read_link(entry.path()).ok())
        .collect();

    let mut ports = Vec::new();
    for table in ["tcp", "tcp6"] {
        let sockets = std::fs::read_to_string(format!("/proc/{pid}/net/{table}")).unwrap_or_default();
        for line in sockets.lines() {
            let fields: Vec<&str> = line.split_whitespace().collect();
            if let [_, address, _, LISTENING, _, _, _, _, _, inode, ..] = fields[..]
                && files.contains(&format!("socket:[{inode}]").into())
                && let Some((_, port)) = address.split_once(':')
            {
                ports.extend(u16::from_str_radix(port, 16));
            }
        }
    }
    ports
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

#[cfg(all(test, target_os = "linux"))]
mod port_tests {
    use super::*;

    #[test]
    fn the_port_of_a_listener_is_found() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let port = listener.local_addr().unwrap().port();
        assert!(listening_ports(std::process::id().into()).contains(&port));
    }
}
