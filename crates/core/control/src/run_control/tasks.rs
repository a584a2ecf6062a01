//! The tasks of a run: their limits, their cancellation, and the delays with which a simulation varies their order.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use agencysh_os::{fiber, lock};

use super::RunControl;
use super::state::TaskLimits;
use crate::{Stop, Task};

/// One in this many requests of a simulated task is delayed.
const DELAYED_REQUESTS: u64 = 4;

/// A delay is below 2 ms, doubled up to this many times. The longest one equals about 16 simulated round trips.
const MAX_DOUBLINGS: u64 = 5;

/// Puts off the cancellation of a task until it is dropped.
#[must_use = "the task can be cancelled again when this is dropped"]
pub struct Shield {
    control: RunControl,
    task: Task,
}

impl Drop for Shield {
    fn drop(&mut self) {
        if let Some(limits) = lock(&self.control.inner.state).tasks.get_mut(&self.task.id()) {
            limits.shields -= 1;
        }
    }
}

impl RunControl {
    /// Adds a task, which inherits the deadlines of the caller. `number` is its position among its siblings, from 1.
    pub fn begin_task(&self, number: usize) -> Task {
        let task = Task::new(number);
        let mut state = lock(&self.inner.state);
        let limits = TaskLimits {
            is_cancelled: false,
            is_in_own_cleanup: false,
            shields: 0,
            unknown_outcome: None,
            ..state.own().clone()
        };
        state.tasks.insert(task.id(), limits);
        task
    }

    /// Removes a task. Returns the description of a write whose outcome its cancellation has kept it from reporting.
    pub fn end_task(&self, task: &Task) -> Option<String> {
        self.update(|state| {
            let limits = state.tasks.remove(&task.id())?;
            state.cancelled_tasks -= usize::from(limits.is_cancelled);
            limits.unknown_outcome
        })
    }

    /// Makes the checks of a task fail with [`Stop::Cancelled`], except during its cleanups and under a [`Shield`].
    pub fn cancel_task(&self, task: &Task) {
        self.update(|state| {
            if let Some(limits) = state.tasks.get_mut(&task.id())
                && !limits.is_cancelled
            {
                limits.is_cancelled = true;
                state.cancelled_tasks += 1;
            }
        });
    }

    /// Returns whether the run has been stopped, but one of its tasks is using the grace period for a cleanup.
    pub fn is_task_cleaning_up(&self) -> bool {
        lock(&self.inner.state).has_task_in_grace_period(self.environment().now())
    }

    /// The number of tasks that have begun and not ended.
    pub fn task_count(&self) -> usize {
        lock(&self.inner.state).tasks.len()
    }

    /// The task of this run for which the thread works.
    pub fn task(&self) -> Option<Task> {
        Task::current().filter(|task| lock(&self.inner.state).tasks.contains_key(&task.id()))
    }

    /// Lets the current task finish something that its cleanups must not overtake, such as a write. Deadlines and
    /// interrupts still apply. Returns `None` outside of tasks.
    pub fn shield(&self) -> Option<Shield> {
        let task = Task::current()?;
        lock(&self.inner.state).tasks.get_mut(&task.id())?.shields += 1;
        let control = self.clone();
        Some(Shield { control, task })
    }

    /// Records whether the outcome of the current task's latest write is unknown. That is kept only if the task has
    /// been cancelled, and so will not see the error. A cleanup does see it.
    pub fn note_outcome(&self, unknown: impl FnOnce() -> Option<String>) {
        let mut state = lock(&self.inner.state);
        let limits = state.own_mut();
        if limits.is_cancelled && !limits.is_in_own_cleanup {
            limits.unknown_outcome = unknown();
        }
    }

    /// Returns a number that changes whenever sleeping tasks have to check this control again.
    pub fn alarm_count(&self) -> u64 {
        let state = lock(&self.inner.state);
        state.alarms + u64::from(state.stopped.is_some())
    }

    /// Runs `work`, and refuses the requests of the current task meanwhile. Returns `None` if there has been one, even
    /// if `work` has handled the error.
    pub fn without_requests<T>(&self, work: impl FnOnce() -> T) -> Option<T> {
        let has_refused = Arc::new(AtomicBool::new(false));
        let flag = Arc::clone(&has_refused);
        let outer = lock(&self.inner.state).own_mut().refused_request.replace(flag);
        let result = work();
        lock(&self.inner.state).own_mut().refused_request = outer;

        if has_refused.load(Ordering::Relaxed) {
            None
        } else {
            Some(result)
        }
    }

    /// Returns whether a request may be sent now. [`Self::without_requests`] learns of one that may not.
    pub fn admit_request(&self) -> bool {
        let state = lock(&self.inner.state);
        let Some(has_refused) = &state.own().refused_request else {
            return true;
        };
        has_refused.store(true, Ordering::Relaxed);
        false
    }

    /// In a simulated task, sometimes delays the request that is about to be sent, so that others overtake it.
    ///
    /// # Errors
    /// As for [`Self::sleep`].
    pub fn delay_request(&self) -> Result<(), Stop> {
        let environment = self.environment();
        let is_simulated_task = environment.simulation().is_some() && fiber::can_switch(environment.clock());
        if is_simulated_task && environment.random().is_multiple_of(DELAYED_REQUESTS) {
            self.sleep(self.random_delay())?;
        }
        Ok(())
    }

    /// In a simulation, returns the delays before the starts of some tasks. The seed decides whether they begin almost
    /// together, or so far apart that one may end before the next begins.
    pub fn start_delays(&self, count: usize) -> Vec<Duration> {
        let environment = self.environment();
        if environment.simulation().is_none() {
            return vec![Duration::ZERO; count];
        }

        let limit = self.random_delay_limit() * 2;
        let delay = |_| Duration::from_millis(environment.random() % limit);
        (0..count).map(delay).collect()
    }

    fn random_delay(&self) -> Duration {
        let limit = self.random_delay_limit();
        Duration::from_millis(self.environment().random() % limit)
    }

    /// Returns a number of milliseconds. Each order of magnitude is equally likely.
    fn random_delay_limit(&self) -> u64 {
        2 << (self.environment().random() % (MAX_DOUBLINGS + 1))
    }
}
