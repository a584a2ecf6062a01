//! Lets the actions on one cluster take turns, among threads and among the tasks of a thread.

use std::collections::VecDeque;
use std::sync::Mutex;
use std::thread::{self, ThreadId};
use std::time::Duration;

use agencysh_control::{RunControl, RunGuard, RunLock, Shield, Task};
use agencysh_os::{POLL_INTERVAL, fiber, lock};

use crate::{ClusterError, Result};

/// Who changes the servers of a cluster, and who is waiting to.
#[derive(Default)]
pub(super) struct Turns {
    threads: RunLock,
    /// The tasks in the order in which they have asked. The first one of each thread may take `threads`.
    tasks: Mutex<VecDeque<(ThreadId, Task)>>,
}

/// Ends the turn when it is dropped. Until then its task cannot be cancelled, or a cleanup could overtake the action.
pub(super) struct Turn<'a> {
    _lock: Option<RunGuard<'a>>,
    _place: Option<PlaceInQueue<'a>>,
    _shield: Option<Shield>,
}

struct PlaceInQueue<'a> {
    turns: &'a Turns,
    task: Task,
}

impl Drop for PlaceInQueue<'_> {
    fn drop(&mut self) {
        let mut tasks = lock(&self.turns.tasks);
        if let Some(position) = tasks.iter().rposition(|(_, task)| *task == self.task) {
            tasks.remove(position);
        }
    }
}

impl Turns {
    /// Waits until nobody else changes the servers. An action of a harness may call its cluster again.
    pub(super) fn take(&self, control: &RunControl) -> Result<Turn<'_>> {
        let can_switch = fiber::can_switch(control.environment().clock());
        let place = Task::current().map(|task| {
            lock(&self.tasks).push_back((thread::current().id(), task.clone()));
            PlaceInQueue { turns: self, task }
        });
        while place.as_ref().is_some_and(|place| self.is_behind_other(&place.task)) {
            if !can_switch {
                return Err(ClusterError::Busy);
            }
            control.sleep(POLL_INTERVAL)?;
        }

        let mut guard = None;
        while !self.threads.is_held_by_this_thread() {
            let timeout = if can_switch { Duration::ZERO } else { POLL_INTERVAL };
            guard = self.threads.try_lock_for(timeout);
            if guard.is_none() {
                control.sleep(POLL_INTERVAL - timeout)?;
            }
        }
        Ok(Turn {
            _lock: guard,
            _place: place,
            _shield: control.shield(),
        })
    }

    fn is_behind_other(&self, task: &Task) -> bool {
        let own_thread = thread::current().id();
        let tasks = lock(&self.tasks);
        let first = tasks.iter().find(|(thread, _)| *thread == own_thread);
        first.is_some_and(|(_, first)| !task.is_within(first))
    }
}
