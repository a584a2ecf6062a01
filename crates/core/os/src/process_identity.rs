//! Identifies a process, so that others can tell when it has ended.

use std::fs;

use crate::proc_stat::ProcessStat;

/// Process id, PID namespace and start time of this process, joined by `-`; `None` on systems without `/proc`.
pub fn own_identity() -> Option<String> {
    identity(std::process::id().try_into().ok()?)
}

fn identity(pid: i32) -> Option<String> {
    let stat = ProcessStat::of(pid).filter(|stat| !stat.has_ended())?;
    Some(format!("{pid}-{}-{}", pid_namespace()?, stat.start_time))
}

/// The number in a link such as `pid:[4026531836]`.
fn pid_namespace() -> Option<String> {
    let link = fs::read_link("/proc/self/ns/pid").ok()?;
    Some(link.to_string_lossy().matches(char::is_numeric).collect())
}

/// Returns whether the process with this identity has ended. Processes of other PID namespaces are unknown, and count
/// as running.
pub fn has_ended(process: &str) -> bool {
    let mut parts = process.split('-');
    let Some(pid) = parts.next().and_then(|pid| pid.parse().ok()) else {
        return false;
    };
    let is_in_our_namespace = parts.next().map(str::to_owned) == pid_namespace();
    // If the pid has been reused, its new process has another start time, and thus another identity.
    is_in_our_namespace && identity(pid).as_deref() != Some(process)
}
