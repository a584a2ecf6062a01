//! Ends a program together with the programs that it has started.

use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill};
use nix::unistd::{Pid, getsid};

use crate::POLL_INTERVAL;
use crate::foreign_process::ForeignProcess;
use crate::proc_stat::ProcessStat;

/// Sends SIGTERM to children and to their descendants, and SIGKILL to those that are left after `grace`.
///
/// A shell does not pass a signal on to the command for which it waits, and a child's process group is usually our
/// own. So the descendants are looked up one by one, which needs Linux. Those with a session of their own are spared.
/// The caller must not reap the children meanwhile, so that their ids cannot be reused.
pub fn terminate_trees(children: &[Pid], grace: Duration) {
    let mut running: Vec<_> = children
        .iter()
        .flat_map(|child| tree_of(*child))
        .filter_map(|pid| Some((pid, ForeignProcess::find(pid)?)))
        .collect();

    for signal in [Signal::SIGTERM, Signal::SIGKILL] {
        for (pid, _) in &running {
            // The process may have ended by itself. One that is stopped has to continue in order to end.
            let _ = kill(*pid, signal).and_then(|()| kill(*pid, Signal::SIGCONT));
        }

        let start = Instant::now();
        while !running.is_empty() && start.elapsed() < grace {
            std::thread::sleep(POLL_INTERVAL);
            running.retain(|(_, process)| process.status().is_some());
        }
    }
}

/// A process, and its descendants in the same session.
fn tree_of(root: Pid) -> Vec<Pid> {
    let session = getsid(Some(root));
    let Ok(entries) = std::fs::read_dir("/proc") else {
        return vec![root];
    };

    // The processes of the session, each with its parent.
    let mut members = Vec::new();
    for entry in entries.flatten() {
        if let Ok(pid) = entry.file_name().to_string_lossy().parse().map(Pid::from_raw)
            && getsid(Some(pid)) == session
            && let Some(stat) = ProcessStat::of(pid.as_raw())
        {
            members.push((pid, Pid::from_raw(stat.parent)));
        }
    }

    // Move each process whose parent is in the tree into the tree, until there is none.
    let mut tree = vec![root];
    while let Some(index) = members.iter().position(|(_, parent)| tree.contains(parent)) {
        tree.push(members.swap_remove(index).0);
    }
    tree
}
