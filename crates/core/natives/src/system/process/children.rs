//! The child processes of one run: their states, their pipes, and the thread that waits for them.
//!
//! Only children that were started here are waited for, since a program that embeds the host may have others. Signals
//! are sent while the table is locked, and only to children that have not been reaped, so they never hit a reused pid.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{PipeReader, PipeWriter};
use std::sync::{Arc, Condvar, Mutex};
use std::thread::JoinHandle;
use std::time::Duration;

use agencysh_control::RunControl;
use agencysh_os::termination::Termination;
use agencysh_os::{LockGuard, fiber, poll};
use agencysh_runtime::prelude::*;
use nix::sys::signal::Signal;
use nix::unistd::Pid;
use rustix::io::Errno;
use rustix::process::{WaitOptions, WaitStatus, waitpid};

use super::pipes::{MAX_PIPE_CAPACITY, OutputPipe, read_available};
use super::script::StartedScript;
use super::{child_status_map, send_signal};
use crate::kinds;
use crate::system::env::EnvironmentVariables;

/// The reason given when a monitored child's exit expires the script's deadline. ` - ` and the pid are appended.
const MONITOR_REASON: &str = "a monitored process has ended";

/// The time between SIGTERM and SIGKILL when a run is stopped. The command line waits 3 s for a built-in function.
const TERMINATION_GRACE: Duration = Duration::from_secs(2);

/// The turns that other tasks get to ask for the end of their children, too. A stop reaches one more level of nested
/// tasks in each turn.
const TURNS_BEFORE_TERMINATION: usize = 8;

/// The signals by which a script means to end a child.
const KILLING_SIGNALS: [Signal; 7] = [
    Signal::SIGABRT,
    Signal::SIGHUP,
    Signal::SIGINT,
    Signal::SIGKILL,
    Signal::SIGQUIT,
    Signal::SIGSEGV,
    Signal::SIGTERM,
];

/// Interval at which the thread checks whether children have ended.
const REAP_INTERVAL: Duration = Duration::from_millis(50);

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum ChildState {
    #[default]
    Running,
    Stopped,
    /// Exited with this code.
    Exited(i32),
    /// Ended by this signal.
    Signaled(i32),
    /// Another part of this process has reaped the child, so its status is lost.
    Unknown,
}

impl ChildState {
    fn from_status(status: WaitStatus) -> Self {
        if let Some(code) = status.exit_status() {
            Self::Exited(code)
        } else if let Some(signal) = status.terminating_signal() {
            Self::Signaled(signal)
        } else if status.stopped() {
            Self::Stopped
        } else {
            Self::Running
        }
    }

    pub(super) fn has_ended(self) -> bool {
        !matches!(self, Self::Running | Self::Stopped)
    }
}

/// A child process and our ends of its pipes.
#[derive(Debug, Default)]
pub(super) struct Child {
    pub(super) pid: i32,
    /// The program as the script named it, and its arguments.
    pub(super) argv: Vec<String>,
    pub(super) state: ChildState,
    /// Set for a child of `process::start_script`.
    pub(super) script: Option<StartedScript>,
    /// Set when the script has received the final status.
    pub(super) is_reported: bool,
    /// The script's deadline, which expires when the child ends.
    pub(super) monitor: Option<RunControl>,
    pub(super) stdin: Option<Arc<PipeWriter>>,
    pub(super) output: Option<Arc<Mutex<OutputPipe>>>,
    /// Pipes without a reader in the script, kept open so that the child and its own children can go on writing.
    pub(super) unread_pipes: Vec<PipeReader>,
}

impl Child {
    /// Returns the status for the script, and marks it as reported if it is final.
    pub(super) fn report_status(&mut self) -> Map {
        self.is_reported |= self.state.has_ended();
        child_status_map(self.pid, self.state)
    }

    /// Notes that a failure of this child, if it is a script, is intended or has been reported.
    pub(super) fn accept_failure(&mut self) {
        if let Some(script) = &mut self.script {
            script.is_failure_accepted = true;
        }
    }

    /// Closes the pipes of a child that has ended, except those that its own children still write to.
    pub(super) fn close_pipes(&mut self) {
        self.stdin = None;
        if let Some(script) = &mut self.script {
            script.close();
        }

        // If a reader holds the lock, it will drain the pipe itself.
        if let Some(Ok(mut output)) = self.output.as_ref().map(|output| output.try_lock()) {
            output.drain();
        }
        // Discard what is in the other pipes, and keep those that have not reached their end.
        self.unread_pipes
            .retain(|pipe| !read_available(pipe, &mut Vec::new(), MAX_PIPE_CAPACITY));
    }

    /// Polls the child's state without blocking. Once the child has ended, closes the pipes and triggers the monitor.
    fn update_state(&mut self) {
        let had_ended = self.state.has_ended();
        let options = WaitOptions::NOHANG | WaitOptions::UNTRACED | WaitOptions::CONTINUED;
        while !self.state.has_ended() {
            match waitpid(rustix::process::Pid::from_raw(self.pid), options) {
                Ok(None) => return,
                Ok(Some((_, status))) => self.state = ChildState::from_status(status),
                Err(Errno::INTR) => {}
                Err(_) => self.state = ChildState::Unknown,
            }
        }

        if !had_ended {
            self.close_pipes();
        }
        if let Some(control) = self.monitor.take() {
            control.expire_script(format!("{MONITOR_REASON} - {}", self.pid));
        }
    }
}

/// The children by pid.
#[derive(Debug, Default)]
pub(super) struct ChildTable {
    children: BTreeMap<INT, Child>,
    /// The children that are to be terminated, and have not got their signal yet.
    unsignaled: Vec<INT>,
    /// Those of them whose programs may still be running, with or without a signal.
    terminating: BTreeSet<INT>,
    /// Ends the thread that waits for children.
    is_closed: bool,
}

impl ChildTable {
    /// Updates the states of all children, and then iterates over them.
    pub(super) fn iter(&mut self) -> impl Iterator<Item = &mut Child> {
        self.children.values_mut().for_each(Child::update_state);
        self.children.values_mut()
    }

    /// Updates the state of a child, which may reap it and trigger its monitor, and then returns the child.
    pub(super) fn get(&mut self, pid: INT) -> Option<&mut Child> {
        let child = self.children.get_mut(&pid)?;
        child.update_state();
        Some(child)
    }

    /// Updates all children; returns whether any is still alive.
    fn update_states(&mut self) -> bool {
        self.iter().any(|child| !child.state.has_ended())
    }

    /// Sends SIGTERM to those of these children that are still running, and to the programs that they have started.
    fn begin_termination(&mut self, pids: &[INT]) -> Termination {
        let mut running = Vec::new();
        for pid in pids {
            if let Some(child) = self.get(*pid).filter(|child| !child.state.has_ended()) {
                child.accept_failure();
                running.push(Pid::from_raw(child.pid));
            }
        }
        Termination::begin(&running)
    }

    /// Sends a signal; `None` only probes. Returns false when there is no such child, or it has ended.
    pub(super) fn send(&mut self, pid: INT, signal: Option<Signal>) -> Result<bool> {
        match self.get(pid) {
            Some(child) if !child.state.has_ended() => {
                if signal.is_some_and(|signal| KILLING_SIGNALS.contains(&signal)) {
                    child.accept_failure();
                }
                send_signal(Pid::from_raw(child.pid), signal)
            }
            _ => Ok(false),
        }
    }
}

/// The table, and what wakes the watcher thread when a child or a monitor is added or the table is closed.
#[derive(Debug, Default)]
struct SharedTable {
    table: Mutex<ChildTable>,
    changed: Condvar,
}

impl SharedTable {
    /// Waits for children until the table is closed. The lock is held while states are updated, so that
    /// no monitor is triggered after [`Children::set_monitor`] has returned.
    fn watch(&self) {
        let mut table = lock(&self.table);
        while !table.is_closed {
            let timeout = if table.update_states() {
                REAP_INTERVAL
            } else {
                // Without living children there is nothing to poll.
                Duration::MAX
            };
            table = table.wait_timeout(&self.changed, timeout);
        }
    }
}

/// The child processes of one run. They keep running when this is dropped.
#[derive(Debug, Default)]
pub(super) struct Children {
    shared: Arc<SharedTable>,
    /// Started with the first child.
    watcher: Mutex<Option<JoinHandle<()>>>,
}

impl Children {
    pub(super) fn lock(&self) -> LockGuard<'_, ChildTable> {
        lock(&self.shared.table)
    }

    /// Updates a child's state and calls `read` with the table locked. Returns `None` when there is no such child.
    pub(super) fn with_child<T>(&self, pid: INT, read: impl FnOnce(&mut Child) -> T) -> Option<T> {
        self.lock().get(pid).map(read)
    }

    /// Ends children and the programs that they have started, and waits for that.
    ///
    /// Tasks that are stopped together each call this. The first to go on ends the children of all of them, so that
    /// many take no longer than one.
    pub(super) fn terminate(&self, pids: &[INT]) {
        let mut table = self.lock();
        table.unsignaled.extend(pids);
        table.terminating.extend(pids);
        drop(table);
        (0..TURNS_BEFORE_TERMINATION).for_each(|_| fiber::yield_now());

        let mut table = self.lock();
        let batch = std::mem::take(&mut table.unsignaled);
        let termination = table.begin_termination(&batch);
        drop(table);
        termination.finish(TERMINATION_GRACE);
        for pid in batch {
            let mut table = self.lock();
            table.terminating.remove(&pid);
            table.get(pid);
        }

        // The task that has taken ours cannot go on if this one is pinned.
        poll::until(TERMINATION_GRACE * 2, || {
            !pids.iter().any(|pid| self.lock().terminating.contains(pid))
        });
    }

    /// Checks a run that is waiting for a child, and ends the child if the run has to end.
    pub(super) fn check_wait(
        &self,
        control: &agencysh_control::RunControl,
        pid: INT,
    ) -> std::result::Result<(), agencysh_control::Stop> {
        control.check().inspect_err(|stop| {
            if stop.ends_run() {
                self.terminate(&[pid]);
            }
        })
    }

    /// Starts the thread that waits for children, unless it is running.
    ///
    /// # Errors
    /// `process.no_thread`
    pub(super) fn start_watcher(&self) -> Result<()> {
        let mut watcher = lock(&self.watcher);
        if watcher.is_none() {
            let shared = Arc::clone(&self.shared);
            let thread = std::thread::Builder::new().name("agencysh-children".to_owned());
            *watcher = Some(thread.spawn(move || shared.watch()).map_err(|error| {
                let message = format!("cannot start a thread that waits for processes: {error}");
                NativeError::internal(kinds::PROCESS_NO_THREAD, message)
            })?);
        }
        Ok(())
    }

    /// Sets the deadline that expires when the child ends, or now if it has ended. Returns false when there is no such
    /// child.
    pub(super) fn set_monitor(&self, pid: INT, monitor: Option<RunControl>) -> bool {
        // Do not update the state first, because that could trigger the previous monitor.
        let mut is_known = false;
        if let Some(child) = self.lock().children.get_mut(&pid) {
            child.monitor = monitor;
            is_known = true;
        }
        self.shared.changed.notify_all();
        is_known
    }

    /// Adds a child that has just been started. It replaces one with the same pid, which must have ended.
    pub(super) fn insert(&self, child: Child) {
        self.lock().children.insert(child.pid.into(), child);
        self.shared.changed.notify_all();
    }
}

impl Drop for Children {
    fn drop(&mut self) {
        self.lock().is_closed = true;
        self.shared.changed.notify_all();
        if let Some(watcher) = lock(&self.watcher).take() {
            // A panic of the thread has been reported already.
            let _ = watcher.join();
        }

        // Reap the children that have ended since the watcher last looked.
        self.lock().update_states();
    }
}

/// Gives a run the children of an earlier one, with its environment variables and its temporary directory. `unused` are
/// the variables that have not chosen the new target.
pub fn inherit_processes(run: &Run, earlier: &Run, unused: &[&'static str]) {
    run.share_extension::<Children>(earlier);
    run.share_extension::<agencysh_runtime::TempDirectory>(earlier);
    run.share_extension::<EnvironmentVariables>(earlier);
    run.extension::<EnvironmentVariables>().mark_unused(unused);
}

/// Ends all running children, with the programs that they have started, and waits for that. Returns their command lines
/// and pids.
pub(crate) fn end_children(run: &Run) -> Vec<String> {
    let children = run.extension::<Children>();
    let mut table = children.lock();

    let mut killed = Vec::new();
    let mut pids = Vec::new();
    for child in table.iter().filter(|child| !child.state.has_ended()) {
        pids.push(Pid::from_raw(child.pid));
        killed.push(format!("{} (process {})", child.argv.join(" "), child.pid));
    }
    Termination::begin(&pids).finish(TERMINATION_GRACE);

    poll::until(poll::FOREVER, || !table.update_states());
    killed
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_thread_that_watches_ends_with_the_children() {
        let children = Children::default();
        children.start_watcher().unwrap();
        children.start_watcher().unwrap();
        let shared = Arc::downgrade(&children.shared);
        assert_eq!(shared.strong_count(), 2, "the table's owner and one thread");
        drop(children);
        assert_eq!(shared.strong_count(), 0);
    }

    #[test]
    fn a_child_that_another_part_has_waited_for_has_an_unknown_end() {
        let mut process = std::process::Command::new("true").spawn().unwrap();
        let pid = i32::try_from(process.id()).unwrap();
        process.wait().unwrap();

        let children = Children::default();
        children.insert(Child {
            pid,
            ..Child::default()
        });

        let state = children.with_child(pid.into(), |child| child.state);
        assert_eq!(state, Some(ChildState::Unknown));
        assert!(
            !children.lock().send(pid.into(), None).unwrap(),
            "its pid is not used any more"
        );
    }
}
