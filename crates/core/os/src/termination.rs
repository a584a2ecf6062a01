//! Ends a program together with the programs that it has started.

use std::collections::HashMap;
use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::{Pid, getsid};

use crate::foreign_process::ForeignProcess;
use crate::poll;
use crate::proc_stat::ProcessStat;

/// Children and their descendants, which have been asked to end.
#[must_use = "processes that ignore SIGTERM are only killed by `finish`"]
#[derive(Debug)]
pub struct Termination(Vec<ForeignProcess>);

impl Termination {
    /// Sends SIGTERM to children and to their descendants.
    ///
    /// A shell does not pass a signal on to the command for which it waits, and a child's process group is usually our
    /// own. So the descendants are looked up one by one, which needs Linux. Those with a session of their own are
    /// spared. The caller must not reap the children during this call, so that their ids cannot be reused.
    pub fn begin(children: &[Pid]) -> Self {
        let trees = with_descendants(children);
        let termination = Self(trees.into_iter().filter_map(ForeignProcess::find).collect());
        termination.send(Signal::SIGTERM);
        termination
    }

    /// Waits for their end, and sends SIGKILL to those that are left after `grace`. Other fibers run meanwhile.
    pub fn finish(mut self, grace: Duration) {
        self.wait(grace);
        self.send(Signal::SIGKILL);
        self.wait(grace);
    }

    fn send(&self, signal: Signal) {
        for ForeignProcess { pid, .. } in &self.0 {
            // The process may have ended by itself. One that is stopped has to continue in order to end.
            let _ = kill(*pid, signal).and_then(|()| kill(*pid, Signal::SIGCONT));
        }
    }

    fn wait(&mut self, timeout: Duration) {
        poll::until(timeout, || {
            self.0.retain(|process| process.status().is_some());
            self.0.is_empty()
        });
    }
}

/// Processes, and the descendants that each has in its own session.
fn with_descendants(roots: &[Pid]) -> Vec<Pid> {
    let mut found = roots.to_vec();
    if found.is_empty() {
        return found;
    }

    let mut children: HashMap<Pid, Vec<Pid>> = HashMap::new();
    for entry in std::fs::read_dir("/proc").into_iter().flatten().flatten() {
        if let Ok(pid) = entry.file_name().to_string_lossy().parse()
            && let Some(stat) = ProcessStat::of(pid)
        {
            children
                .entry(Pid::from_raw(stat.parent))
                .or_default()
                .push(Pid::from_raw(pid));
        }
    }

    // The search is breadth-first, and the processes from `next` on are its queue.
    let mut next = 0;
    while let Some(&parent) = found.get(next) {
        let session = getsid(Some(parent));
        let own = children.remove(&parent).unwrap_or_default();
        found.extend(own.into_iter().filter(|child| getsid(Some(*child)) == session));
        next += 1;
    }
    found
}
