//! The deadlines of a run and of its tasks, and the decision whether one of them has to end. `deadlines` explains them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::{Duration, Instant};

use crate::{Stop, TIMEOUT_REASON, Task, helper_thread};

/// How long requests may go on after the timeout of their operation. This allows for a last attempt, or an inquiry.
pub(super) const REQUEST_OVERRUN: Duration = Duration::from_millis(200);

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
pub(super) struct Postponement {
    original: Instant,
    pub(super) end: Instant,
    /// Whether the cleanup began after the deadline. Later cleanups then share its grace period.
    is_shared: bool,
}

impl Postponement {
    /// Postpones a deadline for a cleanup that begins at `start`, unless the `previous` postponement still applies.
    ///
    /// It applies to a nested cleanup, which finds the deadline moved already, and to a series of cleanups after the
    /// same expired deadline. Otherwise each of them would gain another grace period. Returns `None` without a
    /// deadline.
    pub(super) fn of(deadline: Option<Instant>, start: Instant, previous: Option<Self>) -> Option<Self> {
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

/// The limits that each task has for itself, and the run outside of its tasks.
#[derive(Debug, Default, Clone)]
pub(super) struct TaskLimits {
    /// The deadline that the script has set for itself.
    pub(super) script_end: Option<Instant>,
    /// The earliest timeout of the operations that are under way.
    pub(super) operation_end: Option<Instant>,
    /// When the outermost cleanup that is under way began. That may be one around the task.
    pub(super) cleanup_start: Option<Instant>,
    /// How the latest cleanup has postponed `script_end`.
    pub(super) script_postponement: Option<Postponement>,
    /// How the latest cleanup has postponed `operation_end`.
    pub(super) operation_postponement: Option<Postponement>,
    /// Reason for expiring the script's deadline early.
    pub(super) reason: Option<String>,
    /// The `reason` of a deadline that has since been cleared.
    pub(super) former_reason: Option<String>,
    pub(super) is_cancelled: bool,
    pub(super) is_in_own_cleanup: bool,
    /// The number of its [shields](super::Shield).
    pub(super) shields: usize,
    /// See [`super::RunControl::note_outcome`].
    pub(super) unknown_outcome: Option<String>,
    /// While [requests are refused](super::RunControl::without_requests), whether there has been one.
    pub(super) refused_request: Option<Arc<AtomicBool>>,
}

impl TaskLimits {
    pub(super) fn reason(&self) -> String {
        self.reason.clone().unwrap_or_else(|| TIMEOUT_REASON.to_owned())
    }

    /// Makes the script's deadline pass now. A cleanup that is under way gets a grace period first, unless the deadline
    /// has been expired before, as with a second interrupt.
    fn expire_script(&mut self, now: Instant, reason: String) {
        let has_grace = self.cleanup_start.is_some() && self.reason.is_none();
        self.script_end = Some(if has_grace { now + GRACE_PERIOD } else { now });
        self.reason = Some(reason);
    }
}

/// The deadlines of the current run, and its reason to stop.
#[derive(Debug, Default)]
pub(super) struct RunState {
    /// The run's deadline, on the clock of the environment.
    pub(super) run_end: Option<Instant>,
    /// End of a simulated run on the system's clock.
    pub(super) real_end: Option<Instant>,
    /// Reason to end the run; it stays until it is cleared.
    pub(super) stopped: Option<Stop>,
    pub(super) grace: Grace,
    pub(super) interrupt_expires_script: bool,
    /// The limits outside of tasks.
    pub(super) main: TaskLimits,
    /// The limits of the unfinished tasks, by id.
    pub(super) tasks: BTreeMap<u64, TaskLimits>,
    /// How many of those have been cancelled.
    pub(super) cancelled_tasks: usize,
    /// The earliest timeout of the operations that each [helper thread](helper_thread) has under way.
    pub(super) helper_ends: BTreeMap<u64, Instant>,
    /// How often deadlines have been moved forward from outside.
    pub(super) alarms: u64,
}

impl RunState {
    /// The id of the task for which this thread works, if that is one of this run.
    fn own_id(&self) -> Option<u64> {
        if self.tasks.is_empty() {
            return None;
        }
        Some(Task::current()?.id())
    }

    /// The limits that apply to this thread.
    pub(super) fn own(&self) -> &TaskLimits {
        self.own_id().and_then(|id| self.tasks.get(&id)).unwrap_or(&self.main)
    }

    pub(super) fn own_mut(&mut self) -> &mut TaskLimits {
        let task = self.own_id().and_then(|id| self.tasks.get_mut(&id));
        task.unwrap_or(&mut self.main)
    }

    /// The earliest timeout of the operations that this thread is in.
    pub(super) fn operation_end(&self) -> Option<Instant> {
        let of_task = self.own().operation_end;
        if self.helper_ends.is_empty() {
            return of_task;
        }
        earlier(
            of_task,
            helper_thread::with_lineage(|ids| ids.iter().filter_map(|id| self.helper_ends.get(id)).min().copied()),
        )
    }

    /// The instant that lies `overrun` after the timeout of the current operation; `None` outside operations.
    pub(super) fn timeout_plus(&self, overrun: Duration) -> Option<Instant> {
        self.operation_end()?.checked_add(overrun)
    }

    /// Sets the timeout of this thread's operation, and returns the one that it has replaced.
    pub(super) fn replace_operation_end(&mut self, end: Option<Instant>) -> Option<Instant> {
        match (helper_thread::with_lineage(|ids| ids.last().copied()), end) {
            (None, _) => std::mem::replace(&mut self.own_mut().operation_end, end),
            (Some(id), Some(end)) => self.helper_ends.insert(id, end),
            (Some(id), None) => self.helper_ends.remove(&id),
        }
    }

    fn all_limits(&mut self) -> impl Iterator<Item = &mut TaskLimits> {
        self.tasks.values_mut().chain([&mut self.main])
    }

    /// Returns whether the run has been stopped, or one of its tasks.
    pub(super) fn has_stop(&self) -> bool {
        self.stopped.is_some() || self.cancelled_tasks > 0
    }

    /// Moves the deadlines by a pause, as measured on the clock of the environment and on that of the system.
    pub(super) fn delay(&mut self, pause: Duration, real_pause: Duration) {
        let later = |end: Option<Instant>| end?.checked_add(pause);
        self.run_end = later(self.run_end);
        for limits in self.all_limits() {
            limits.script_end = later(limits.script_end);
            limits.operation_end = later(limits.operation_end);
        }
        self.real_end = self.real_end.and_then(|end| end.checked_add(real_pause));
        if let Grace::Until { end, real_end } = &mut self.grace {
            *end += pause;
            *real_end += real_pause;
        }
    }

    /// Makes the script's deadline pass in all tasks.
    pub(super) fn expire_script(&mut self, now: Instant, reason: &str) {
        self.alarms += 1;
        for limits in self.all_limits() {
            limits.expire_script(now, reason.to_owned());
        }
    }

    /// Returns the reason to end the run, or else the task.
    pub(super) fn due_stop(&mut self, now: Instant) -> Option<Stop> {
        if self.stopped.is_some() && !self.is_in_grace_period(now) {
            return self.stopped.clone();
        }

        let limits = self.own();
        let is_cancelled = limits.is_cancelled && !limits.is_in_own_cleanup && limits.shields == 0;
        if is_cancelled { Some(Stop::Cancelled) } else { None }
    }

    /// Returns whether a cleanup may still go on in a run that has been stopped. The first one starts the period.
    pub(super) fn is_in_grace_period(&mut self, now: Instant) -> bool {
        let Some(start) = self.own().cleanup_start else {
            return false;
        };
        if !matches!(self.stopped, Some(Stop::Deadline | Stop::Interrupted)) {
            return false;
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
        matches!(self.grace, Grace::Until { end, real_end } if now < end && Instant::now() < real_end)
    }

    /// Returns whether some task is in a cleanup that may still go on.
    pub(super) fn has_task_in_grace_period(&self, now: Instant) -> bool {
        let is_open = matches!(self.grace, Grace::Until { end, real_end } if now < end && Instant::now() < real_end);
        is_open && self.tasks.values().any(|limits| limits.cleanup_start.is_some())
    }

    /// Records that the run's deadline has passed, and returns the most severe reason to stop: that of the run or the
    /// task, then the script's deadline, then the timeout of the operation.
    pub(super) fn check(&mut self, now: Instant) -> Result<(), Stop> {
        let is_overdue = self.real_end.is_some_and(|end| end <= Instant::now());
        if is_overdue || self.run_end.is_some_and(|end| end <= now) {
            self.stopped.get_or_insert(Stop::Deadline);
        }

        if self.has_stop()
            && let Some(stop) = self.due_stop(now)
        {
            return Err(stop);
        }
        let limits = self.own();
        if limits.script_end.is_some_and(|end| end <= now) {
            let reason = limits.reason();
            return Err(Stop::ScriptDeadline { reason });
        }
        if self.timeout_plus(OPERATION_OVERRUN).is_some_and(|end| end <= now) {
            return Err(Stop::Timeout);
        }
        Ok(())
    }

    /// Time until [`Self::check`] fails.
    pub(super) fn remaining(&self, now: Instant) -> Option<Duration> {
        let limits = self.own();
        let catchable = earlier(limits.script_end, self.timeout_plus(OPERATION_OVERRUN));
        let run_end = match (limits.cleanup_start, self.grace) {
            (Some(start), Grace::NotBegun) => Postponement::of(self.run_end, start, None).map(|late| late.end),
            (Some(_), Grace::Until { end, .. }) => Some(end),
            _ => self.run_end,
        };
        earlier(run_end, catchable).map(|end| end.saturating_duration_since(now))
    }
}

/// The earlier of two deadlines, where `None` means never.
pub(super) fn earlier(a: Option<Instant>, b: Option<Instant>) -> Option<Instant> {
    match (a, b) {
        (Some(a), Some(b)) => Some(a.min(b)),
        _ => a.or(b),
    }
}
