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
use crate::{INTERRUPT_REASON, Stop, TIMEOUT_REASON};

/// How long requests may go on after the timeout of their operation. This allows for a last attempt, or an inquiry.
const REQUEST_OVERRUN: Duration = Duration::from_millis(200);

/// How long after its timeout an operation is stopped. Its requests have ended by then, with errors that name a cause.
const OPERATION_OVERRUN: Duration = REQUEST_OVERRUN.saturating_mul(2);

/// The time that cleanups get after a deadline or an interrupt.
const GRACE_PERIOD: Duration = Duration::from_secs(5);

/// The period that all cleanups of a stopped run share.
#[derive(Debug, Default, Clone, Copy)]
pub(super) enum Grace {
    #[default]
    NotBegun,
    /// It ends on the clock of the environment or on that of the system, whichever is first.
    Until {
        end: Instant,
        real_end: Instant,
    },
    Over,
}

/// A deadline, and how far it has been put off for cleanups.
#[derive(Debug, Clone, Copy)]
struct Postponement {
    original: Instant,
    end: Instant,
    /// Whether the cleanup began after the deadline. Later cleanups then share its grace period.
    is_shared: bool,
}

impl Postponement {
    /// Postpones a deadline for a cleanup that begins at `start`, unless the `previous` postponement still applies.
    ///
    /// It applies to a nested cleanup, which finds the deadline moved already, and to a series of cleanups after the
    /// same expired deadline. Otherwise each of them would gain another grace period. Returns `None` without a
    /// deadline.
    fn of(deadline: Option<Instant>, start: Instant, previous: Option<Self>) -> Option<Self> {
        let original = deadline?;
        let end = original.max(start).checked_add(GRACE_PERIOD)?;
        if let Some(previous) = previous {
            let is_already_postponed = previous.end == original;
            let shares_grace_period = previous.is_shared && previous.original == original;
            if is_already_postponed || shares_grace_period {
                return Some(previous);
            }
        }

        Some(Self {
            original,
            end,
            is_shared: start >= original,
        })
    }
}

/// The script's deadline while a shorter one takes its place.
struct SavedScriptDeadline {
    end: Option<Instant>,
    /// Why the deadline was expired early, if it was.
    reason: Option<String>,
}

/// The deadlines of the current run, and its reason to stop.
#[derive(Debug, Default, Clone)]
pub(super) struct RunState {
    /// The run's deadline, on the clock of the environment.
    run_end: Option<Instant>,
    /// End of a simulated run on the system's clock.
    real_end: Option<Instant>,
    /// The deadline that the script has set for itself.
    script_end: Option<Instant>,
    /// The earliest timeout of the operations that are under way.
    operation_end: Option<Instant>,
    /// Reason to end the run; it stays until it is cleared.
    pub(super) stopped: Option<Stop>,
    /// When the outermost cleanup that is under way began.
    cleanup_start: Option<Instant>,
    grace: Grace,
    /// How the latest cleanup has postponed `script_end`.
    script_postponement: Option<Postponement>,
    /// How the latest cleanup has postponed `operation_end`.
    operation_postponement: Option<Postponement>,
    interrupt_expires_script: bool,
    /// Reason for expiring the script's deadline early.
    reason: Option<String>,
    /// The `reason` of a deadline that has since been cleared.
    former_reason: Option<String>,
}

impl RunState {
    fn reason(&self) -> String {
        self.reason.clone().unwrap_or_else(|| TIMEOUT_REASON.to_owned())
    }

    /// Moves the deadlines by a pause, as measured on the clock of the environment and on that of the system.
    fn delay(&mut self, pause: Duration, real_pause: Duration) {
        for end in [&mut self.run_end, &mut self.script_end, &mut self.operation_end] {
            *end = end.and_then(|end| end.checked_add(pause));
        }
        self.real_end = self.real_end.and_then(|end| end.checked_add(real_pause));
        if let Grace::Until { end, real_end } = &mut self.grace {
            *end += pause;
            *real_end += real_pause;
        }
    }

    /// Makes the script's deadline pass now. A cleanup that is under way gets a grace period first, unless the deadline
    /// has been expired before, as with a second interrupt.
    fn expire_script(&mut self, now: Instant, reason: String) {
        let has_grace = self.cleanup_start.is_some() && self.reason.is_none();
        self.script_end = Some(if has_grace { now + GRACE_PERIOD } else { now });
        self.reason = Some(reason);
    }

    /// Returns the reason to end the run, unless a cleanup may still go on. The first such cleanup starts the grace
    /// period.
    pub(super) fn due_stop(&mut self, now: Instant) -> Option<&Stop> {
        let stop = self.stopped.as_ref()?;
        let Some(start) = self.cleanup_start else {
            return Some(stop);
        };
        let allows_grace_period = matches!(stop, Stop::Deadline | Stop::Interrupted);
        if !allows_grace_period {
            return Some(stop);
        }

        if let Grace::NotBegun = self.grace {
            // A cleanup may have slept through the deadline. So the period counts from the deadline or from the start
            // of the cleanup, whichever is later, but from now if the run was stopped before its deadline.
            let stopped_at = self.run_end.map_or(now, |end| end.max(start).min(now));
            self.grace = Grace::Until {
                end: stopped_at + GRACE_PERIOD,
                real_end: Instant::now() + GRACE_PERIOD,
            };
        }
        match self.grace {
            Grace::Until { end, real_end } if now < end && Instant::now() < real_end => None,
            _ => Some(stop),
        }
    }

    /// Records that the run's deadline has passed, and returns the most severe reason to stop: that of the run, then
    /// the script's deadline, then the timeout of the operation.
    pub(super) fn check(&mut self, now: Instant) -> Result<(), Stop> {
        let is_overdue = self.real_end.is_some_and(|end| end <= Instant::now());
        if is_overdue || self.run_end.is_some_and(|end| end <= now) {
            self.stopped.get_or_insert(Stop::Deadline);
        }

        if let Some(stop) = self.due_stop(now) {
            return Err(stop.clone());
        }
        if self.script_end.is_some_and(|end| end <= now) {
            return Err(Stop::ScriptDeadline { reason: self.reason() });
        }
        if self.timeout_plus(OPERATION_OVERRUN).is_some_and(|end| end <= now) {
            return Err(Stop::Timeout);
        }
        Ok(())
    }

    /// The instant that lies `overrun` after the timeout of the current operation; `None` outside operations.
    fn timeout_plus(&self, overrun: Duration) -> Option<Instant> {
        self.operation_end?.checked_add(overrun)
    }

    /// Time until [`Self::check`] fails.
    pub(super) fn remaining(&self, now: Instant) -> Option<Duration> {
        let catchable = earlier(self.script_end, self.timeout_plus(OPERATION_OVERRUN));
        let run_end = match (self.cleanup_start, self.grace) {
            (Some(start), Grace::NotBegun) => Postponement::of(self.run_end, start, None).map(|late| late.end),
            (Some(_), Grace::Until { end, .. }) => Some(end),
            _ => self.run_end,
        };
        earlier(run_end, catchable).map(|end| end.saturating_duration_since(now))
    }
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
        self.update(|state| {
            let passed = state.script_end.is_some_and(|end| end <= self.now());
            state.script_end = self.deadline_after(timeout);
            // Clearing the deadline keeps its reason for `Self::reason`, whereas a new deadline forgets it.
            let reason = state.reason.take().or(state.former_reason.take());
            if timeout.is_none() {
                state.former_reason = reason;
            }
            passed
        })
    }

    /// Runs `work` under a script deadline at most `timeout` away, then restores the previous one. An earlier
    /// deadline is never extended.
    pub fn with_script_timeout<T>(&self, timeout: Duration, work: impl FnOnce() -> T) -> T {
        let outer = self.update(|state| {
            let outer = SavedScriptDeadline {
                end: state.script_end,
                reason: state.reason.clone(),
            };
            state.script_end = earlier(state.script_end, self.deadline_after(Some(timeout)));
            outer
        });

        let result = work();

        self.update(|state| {
            let was_expired_during_work = state.reason.is_some() && state.reason != outer.reason;
            if !was_expired_during_work {
                state.script_end = outer.end;
                state.reason = outer.reason;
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
        let outer = lock(&self.inner.state).operation_end;
        self.update(|state| state.operation_end = earlier(outer, self.deadline_after(Some(timeout))));

        let result = work();

        self.update(|state| state.operation_end = outer);
        result
    }

    /// Time until the [timeout](Self::with_timeout) of the current operation; `None` outside operations.
    pub fn operation_remaining(&self) -> Option<Duration> {
        let end = lock(&self.inner.state).operation_end?;
        Some(end.saturating_duration_since(self.now()))
    }

    /// Shortens the timeout of a request so that it ends with the current [operation](Self::with_timeout).
    pub fn request_timeout(&self, timeout: Duration) -> Duration {
        let end = lock(&self.inner.state).timeout_plus(REQUEST_OVERRUN);
        end.map_or(timeout, |end| end.saturating_duration_since(self.now()).min(timeout))
    }

    /// Runs `cleanup`, which may outlast every deadline, timeout and interrupt by a grace period of 5 s. All cleanups
    /// after the same deadline share one such period. The limits of operations, output and memory allow none.
    pub fn clean_up<T>(&self, cleanup: impl FnOnce() -> T) -> T {
        let start = self.now();
        let outer = lock(&self.inner.state).clone();
        let script_postponement = Postponement::of(outer.script_end, start, outer.script_postponement);
        let operation_postponement = Postponement::of(outer.operation_end, start, outer.operation_postponement);
        let script_end = script_postponement.map(|postponed| postponed.end);
        self.update(|state| {
            state.cleanup_start.get_or_insert(start);
            state.script_postponement = script_postponement;
            state.operation_postponement = operation_postponement;
            state.script_end = script_end;
            state.operation_end = operation_postponement.map(|postponed| postponed.end);
        });

        let result = cleanup();

        self.update(|state| {
            state.cleanup_start = outer.cleanup_start;
            state.script_postponement = script_postponement;
            state.operation_postponement = operation_postponement;
            state.operation_end = outer.operation_end;
            // If the script's deadline was expired in the meantime, that takes effect when the outermost cleanup ends.
            // If it was replaced, the new one stays.
            let is_script_deadline_untouched = state.script_end == script_end && state.reason == outer.reason;
            let is_outermost_cleanup = outer.cleanup_start.is_none();
            if is_script_deadline_untouched {
                state.script_end = outer.script_end;
            } else if state.reason.is_some() && is_outermost_cleanup {
                state.script_end = Some(self.now());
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
                state.expire_script(self.now(), INTERRUPT_REASON.to_owned());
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
            }
            state.stopped.get_or_insert(reason);
        });
    }

    /// Expires the script's own deadline: the waiting call returns, the next one fails with `reason`.
    pub fn expire_script(&self, reason: String) {
        self.update(|state| state.expire_script(self.now(), reason));
    }

    /// Makes interrupts expire the script's deadline instead of ending the run.
    pub fn set_interrupt_expires_script(&self, enabled: bool) {
        lock(&self.inner.state).interrupt_expires_script = enabled;
    }

    /// The reason that is reported for the expiry of the script's deadline, whether or not it has expired yet. It
    /// outlasts the clearing of that deadline, because test runners ask only afterwards.
    pub fn reason(&self) -> String {
        let state = lock(&self.inner.state);
        match &state.former_reason {
            Some(former) if state.script_end.is_none() => former.clone(),
            _ => state.reason(),
        }
    }

    /// Clears an interrupt, so that a shell can run the next line.
    pub fn clear_interrupt(&self) {
        self.update(|state| state.stopped = None);
    }

    /// Time since the script's own deadline passed.
    pub fn script_overdue(&self) -> Option<Duration> {
        let end = lock(&self.inner.state).script_end?;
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
    fn update<T>(&self, change: impl FnOnce(&mut RunState) -> T) -> T {
        let mut state = lock(&self.inner.state);
        let result = change(&mut state);
        if state.stopped.is_none() {
            state.grace = Grace::NotBegun;
        }

        let is_stopped = state.stopped.is_some() && state.due_stop(self.now()).is_some();
        self.inner.stopped.store(is_stopped, Ordering::Relaxed);
        self.inner.changed.notify_all();
        result
    }

    fn deadline_after(&self, timeout: Option<Duration>) -> Option<Instant> {
        self.now().checked_add(timeout?)
    }
}

/// The earlier of two deadlines, where `None` means never.
fn earlier(a: Option<Instant>, b: Option<Instant>) -> Option<Instant> {
    match (a, b) {
        (Some(a), Some(b)) => Some(a.min(b)),
        _ => a.or(b),
    }
}
