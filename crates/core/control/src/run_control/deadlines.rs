//! The time limits of a run.
//!
//! There are three time limits. The *run's deadline* is set by the host and, like an interrupt or an exceeded limit,
//! cannot be caught. The *script's deadline* is set by the script itself, and the *timeout of an operation* covers one
//! call with all its retries; scripts can catch both. No timer watches them: each check compares them with the clock.
//!
//! A *cleanup* has to work even when the time is up, so it gets a *grace period*. For the run's deadline and for
//! interrupts, the stop is recorded but held back during that period (`Grace`). The other two limits are moved for the
//! duration of the cleanup, and put back afterwards (`Postponement`).
//!
//! All instants are on the clock of the environment, which may be virtual, unless their names say `real`.

use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use agencysh_os::lock;

use super::RunControl;
use super::state::{Grace, Postponement, REQUEST_OVERRUN, RunState, TaskLimits, earlier};
use crate::{INTERRUPT_REASON, Stop};

/// The script's deadline while a shorter one takes its place.
struct SavedScriptDeadline {
    end: Option<Instant>,
    /// Why the deadline was expired early, if it was.
    reason: Option<String>,
}

impl RunControl {
    /// Starts a run that ends `timeout` from now; resets deadlines, interrupts and counters. In a simulation, the run
    /// also ends after that much real time, because virtual time stands still while the script hangs.
    pub fn start_run(&self, timeout: Option<Duration>) {
        let run_end = self.deadline_after(timeout);
        let is_simulated = self.environment().simulation().is_some();
        let real_end = match timeout {
            Some(timeout) if is_simulated => Instant::now().checked_add(timeout),
            _ => None,
        };
        let real_end = earlier(real_end, self.inner.real_limit.get().copied());

        self.inner.operations.store(0, Ordering::Relaxed);
        if let Some(memory) = self.inner.memory.get() {
            memory.start_run();
        }

        self.update(|state| {
            *state = RunState {
                run_end,
                real_end,
                // A task can pause its run for the tests of a suite.
                tasks: std::mem::take(&mut state.tasks),
                cancelled_tasks: state.cancelled_tasks,
                ..RunState::default()
            };
        });
    }

    /// Sets the run aside during `work`, which may start other runs. Afterwards the run has as much time and as many
    /// operations left as before. Only the [limit in real time](Self::limit_real_time) does not move.
    pub fn suspend_during<T>(&self, work: impl FnOnce() -> T) -> T {
        let start = self.now();
        let real_start = Instant::now();
        let operations = self.inner.operations.load(Ordering::Relaxed);
        let mut outer = self.update(std::mem::take);

        let result = work();

        outer.delay(self.environment().since(start), real_start.elapsed());
        outer.real_end = earlier(outer.real_end, self.inner.real_limit.get().copied());
        self.inner.operations.store(operations, Ordering::Relaxed);
        self.update(|state| *state = outer);
        result
    }

    /// Sets or clears the run's deadline, counted from now.
    pub fn set_run_timeout(&self, timeout: Option<Duration>) {
        self.update(|state| {
            state.run_end = self.deadline_after(timeout);
            state.real_end = None;
            // A new deadline clears every reason to stop except an interrupt.
            state.stopped.take_if(|stop| *stop != Stop::Interrupted);
        });
    }

    /// Sets or clears the script's own deadline; returns whether the previous one had passed.
    pub fn set_script_timeout(&self, timeout: Option<Duration>) -> bool {
        self.update_own(|limits| {
            let passed = limits.script_end.is_some_and(|end| end <= self.now());
            limits.script_end = self.deadline_after(timeout);
            // Clearing the deadline keeps its reason for `Self::reason`, whereas a new deadline forgets it.
            let reason = limits.reason.take().or(limits.former_reason.take());
            if timeout.is_none() {
                limits.former_reason = reason;
            }
            passed
        })
    }

    /// Runs `work` under a script deadline at most `timeout` away, then restores the previous one. An earlier
    /// deadline is never extended.
    pub fn with_script_timeout<T>(&self, timeout: Duration, work: impl FnOnce() -> T) -> T {
        let outer = self.update_own(|limits| {
            let outer = SavedScriptDeadline {
                end: limits.script_end,
                reason: limits.reason.clone(),
            };
            limits.script_end = earlier(limits.script_end, self.deadline_after(Some(timeout)));
            outer
        });

        let result = work();

        self.update_own(|limits| {
            let was_expired_during_work = limits.reason.is_some() && limits.reason != outer.reason;
            if !was_expired_during_work {
                limits.script_end = outer.end;
                limits.reason = outer.reason;
            }
        });
        result
    }

    /// Runs `work` as one operation, whose `timeout` covers all its requests and pauses. An operation inside another
    /// one ends no later than that one.
    ///
    /// Requests and waits give up by themselves, with an error that names the cause. Anything else that is still
    /// waiting 0.4 s after the timeout fails with [`Stop::Timeout`].
    pub fn with_timeout<T>(&self, timeout: Duration, work: impl FnOnce() -> T) -> T {
        let outer = self.update(|state| {
            let end = earlier(state.operation_end(), self.deadline_after(Some(timeout)));
            state.replace_operation_end(end)
        });

        let result = work();

        self.update(|state| state.replace_operation_end(outer));
        result
    }

    /// Time until the [timeout](Self::with_timeout) of the current operation; `None` outside operations.
    pub fn operation_remaining(&self) -> Option<Duration> {
        let end = lock(&self.inner.state).operation_end()?;
        Some(end.saturating_duration_since(self.now()))
    }

    /// Shortens the timeout of a request so that it ends with the current [operation](Self::with_timeout).
    pub fn request_timeout(&self, timeout: Duration) -> Duration {
        let end = lock(&self.inner.state).timeout_plus(REQUEST_OVERRUN);
        end.map_or(timeout, |end| end.saturating_duration_since(self.now()).min(timeout))
    }

    /// Runs `cleanup`, which may outlast every deadline, timeout and interrupt by a grace period of 5 s. All cleanups
    /// after the same deadline share one such period. The limits of operations, output and memory allow none. The
    /// cancellation of a task does not apply to it.
    pub fn clean_up<T>(&self, cleanup: impl FnOnce() -> T) -> T {
        let start = self.now();
        let outer = lock(&self.inner.state).own().clone();
        let script_postponement = Postponement::of(outer.script_end, start, outer.script_postponement);
        let operation_postponement = Postponement::of(outer.operation_end, start, outer.operation_postponement);
        let script_end = script_postponement.map(|postponed| postponed.end);
        self.update_own(|limits| {
            limits.cleanup_start.get_or_insert(start);
            limits.is_in_own_cleanup = true;
            limits.script_postponement = script_postponement;
            limits.operation_postponement = operation_postponement;
            limits.script_end = script_end;
            limits.operation_end = operation_postponement.map(|postponed| postponed.end);
        });

        let result = cleanup();

        self.update_own(|limits| {
            limits.cleanup_start = outer.cleanup_start;
            limits.is_in_own_cleanup = outer.is_in_own_cleanup;
            limits.script_postponement = script_postponement;
            limits.operation_postponement = operation_postponement;
            limits.operation_end = outer.operation_end;
            // If the script's deadline was expired in the meantime, that takes effect when the outermost cleanup ends.
            // If it was replaced, the new one stays.
            let is_script_deadline_untouched = limits.script_end == script_end && limits.reason == outer.reason;
            let is_outermost_cleanup = outer.cleanup_start.is_none();
            if is_script_deadline_untouched {
                limits.script_end = outer.script_end;
            } else if limits.reason.is_some() && is_outermost_cleanup {
                limits.script_end = Some(self.now());
            }
        });
        result
    }

    /// Interrupts the run: the waiting call and all later ones fail.
    ///
    /// After [`RunControl::set_interrupt_expires_script`] it expires the script's own deadline instead.
    pub fn interrupt(&self) {
        self.update(|state| {
            if state.interrupt_expires_script {
                state.expire_script(self.now(), INTERRUPT_REASON);
            } else {
                state.stopped = Some(Stop::Interrupted);
            }
        });
    }

    /// Stops the run, until the next [`RunControl::set_run_timeout`]. If it has been stopped before, this ends the
    /// grace period of its [cleanups](Self::clean_up).
    pub fn stop_run(&self, reason: Stop) {
        self.update(|state| {
            if state.stopped.is_some() {
                state.grace = Grace::Over;
                state.alarms += 1;
            }
            state.stopped.get_or_insert(reason);
        });
    }

    /// Expires the script's own deadline: the waiting call returns, the next one fails with `reason`.
    pub fn expire_script(&self, reason: String) {
        self.update(|state| state.expire_script(self.now(), &reason));
    }

    /// Makes interrupts expire the script's deadline instead of ending the run.
    pub fn set_interrupt_expires_script(&self, enabled: bool) {
        lock(&self.inner.state).interrupt_expires_script = enabled;
    }

    /// The reason that is reported for the expiry of the script's deadline, whether or not it has expired yet. It
    /// outlasts the clearing of that deadline, because test runners ask only afterwards.
    pub fn reason(&self) -> String {
        let state = lock(&self.inner.state);
        let limits = state.own();
        match &limits.former_reason {
            Some(former) if limits.script_end.is_none() => former.clone(),
            _ => limits.reason(),
        }
    }

    /// Clears an interrupt, so that a shell can run the next line.
    pub fn clear_interrupt(&self) {
        self.update(|state| state.stopped = None);
    }

    /// Time since the script's own deadline passed.
    pub fn script_overdue(&self) -> Option<Duration> {
        let end = lock(&self.inner.state).own().script_end?;
        self.now().checked_duration_since(end)
    }

    /// Time until the earliest deadline; `None` without one.
    pub fn remaining(&self) -> Option<Duration> {
        lock(&self.inner.state).remaining(self.now())
    }

    /// Time until the run's deadline, regardless of the script's own.
    pub fn run_remaining(&self) -> Option<Duration> {
        let now = self.now();
        lock(&self.inner.state)
            .run_end
            .map(|end| end.saturating_duration_since(now))
    }

    /// The shorter of `timeout` and the remaining time.
    pub fn clamp(&self, timeout: Duration) -> Duration {
        self.remaining().map_or(timeout, |left| left.min(timeout))
    }

    /// Changes the state under its lock, and brings up to date all that depends on it: the grace period, the flag
    /// behind `is_stopped`, and the sleeping threads, which have to compute their waits again.
    pub(super) fn update<T>(&self, change: impl FnOnce(&mut RunState) -> T) -> T {
        let mut state = lock(&self.inner.state);
        let result = change(&mut state);
        if state.stopped.is_none() {
            state.grace = Grace::NotBegun;
        } else {
            state.is_in_grace_period(self.now());
        }

        self.inner.may_be_stopped.store(state.has_stop(), Ordering::Relaxed);
        self.inner.changed.notify_all();
        result
    }

    /// As [`Self::update`], for the limits that apply to this thread.
    fn update_own<T>(&self, change: impl FnOnce(&mut TaskLimits) -> T) -> T {
        self.update(|state| change(state.own_mut()))
    }

    fn deadline_after(&self, timeout: Option<Duration>) -> Option<Instant> {
        self.now().checked_add(timeout?)
    }
}
