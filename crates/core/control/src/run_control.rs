//! The end of a run: its deadline, the script's own deadline, the timeout of an operation, interrupts and limits.
//!
//! All waits of a run share one [`RunControl`]. They shorten their timeouts with [`RunControl::clamp`]
//! and end as soon as [`RunControl::check`] returns an error.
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

use std::any::Any;
use std::cell::Cell;
use std::fmt::Display;
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::{Duration, Instant};

use agencysh_logging::credentials::Credentials;
use agencysh_logging::queue::LogQueue;
use agencysh_os::detached::run_detached;
use agencysh_os::memory::MemoryMeter;
use agencysh_os::{POLL_INTERVAL, lock};

use crate::cancel::{OnCancel, is_work_cancellable, is_work_cancelled};
use crate::{Backoff, Environment, WaitGuard, Waits};

/// Maximum time between two calls to the hook set with [`RunControl::set_wait_hook`].
pub const WAIT_HOOK_INTERVAL: Duration = Duration::from_millis(50);

/// Longer sleeps consist of several waits, because timers have a limited range.
const MAX_WAIT: Duration = Duration::from_secs(24 * 3600);

/// A [`RunControl::cancel_check`] reads the clock once in this many calls.
const CALLS_PER_CHECK: u64 = 64;

/// How long requests may go on after the timeout of their operation. This allows for a last attempt, or an inquiry.
const REQUEST_OVERRUN: Duration = Duration::from_millis(200);

/// How long after its timeout an operation is stopped. Its requests have ended by then, with errors that name a cause.
const OPERATION_OVERRUN: Duration = REQUEST_OVERRUN.saturating_mul(2);

/// The time that cleanups get after a deadline or an interrupt.
const GRACE_PERIOD: Duration = Duration::from_secs(5);

/// Reason to end a run, or the script's current call.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum Stop {
    /// The run's deadline has passed; scripts cannot catch this.
    #[error("the run's deadline has passed")]
    Deadline,
    /// The run was interrupted; scripts cannot catch this.
    #[error("interrupted")]
    Interrupted,
    /// The run has reached its maximum number of operations; scripts cannot catch this.
    #[error("the run has reached its limit of {max} operations")]
    TooManyOperations { max: u64 },
    /// The run has reached its maximum output; scripts cannot catch this.
    #[error("the run has reached its limit of {max} bytes of output")]
    TooMuchOutput { max: u64 },
    /// The run has kept growing after it reached its memory limit; scripts cannot catch this.
    #[error("out of memory: the run has exceeded its limit of {max} bytes")]
    TooMuchMemory { max: u64 },
    /// The deadline that the script set for itself has passed; scripts can catch this. `reason` is what
    /// `time::deadline_reason` returns.
    #[error("{reason}")]
    ScriptDeadline { reason: String },
    /// An operation has outlasted its [timeout](RunControl::with_timeout); scripts can catch this.
    #[error("the timeout of the operation has passed")]
    Timeout,
}

impl Stop {
    /// Stable dotted name.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::Deadline => "deadline.reached",
            Self::Interrupted => "run.interrupted",
            Self::TooManyOperations { .. } => "limit.operations",
            Self::TooMuchOutput { .. } => "limit.output",
            Self::TooMuchMemory { .. } => "limit.memory",
            Self::ScriptDeadline { .. } => "deadline.script",
            Self::Timeout => "wait.timeout",
        }
    }

    /// Returns whether this ends the run even inside `try`.
    pub fn ends_run(&self) -> bool {
        !matches!(self, Self::ScriptDeadline { .. } | Self::Timeout)
    }
}

/// The reason that is reported when the script's deadline has passed.
pub const TIMEOUT_REASON: &str = "execution deadline reached";

/// The reason that is reported when an interrupt has expired the script's deadline.
pub const INTERRUPT_REASON: &str = "interrupted by a signal";

/// The period that all cleanups of a stopped run share.
#[derive(Debug, Default, Clone, Copy)]
enum Grace {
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
struct RunState {
    /// The run's deadline, on the clock of the environment.
    run_end: Option<Instant>,
    /// End of a simulated run on the system's clock.
    real_end: Option<Instant>,
    /// The deadline that the script has set for itself.
    script_end: Option<Instant>,
    /// The earliest timeout of the operations that are under way.
    operation_end: Option<Instant>,
    /// Reason to end the run; it stays until it is cleared.
    stopped: Option<Stop>,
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
    fn due_stop(&mut self, now: Instant) -> Option<&Stop> {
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
    fn check(&mut self, now: Instant) -> Result<(), Stop> {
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
    fn remaining(&self, now: Instant) -> Option<Duration> {
        let catchable = earlier(self.script_end, self.timeout_plus(OPERATION_OVERRUN));
        let run_end = match (self.cleanup_start, self.grace) {
            (Some(start), Grace::NotBegun) => Postponement::of(self.run_end, start, None).map(|late| late.end),
            (Some(_), Grace::Until { end, .. }) => Some(end),
            _ => self.run_end,
        };
        earlier(run_end, catchable).map(|end| end.saturating_duration_since(now))
    }
}

/// Tells the work of a run when to stop: at its deadline, after an interrupt, or at its limits of operations and
/// memory. Clones share the state.
#[derive(Clone, Default, derive_more::Debug)]
#[debug("RunControl({:?})", self.remaining())]
pub struct RunControl {
    inner: Arc<ControlInner>,
}

#[derive(Default)]
struct ControlInner {
    state: Mutex<RunState>,
    /// Wakes sleeping threads when `state` has changed.
    changed: Condvar,
    environment: Environment,
    backoff: Mutex<Backoff>,
    /// Whether the state has a reason to end the run; read without a lock.
    stopped: AtomicBool,
    /// Operations of the script in this run.
    operations: AtomicU64,
    max_operations: OnceLock<u64>,
    real_limit: OnceLock<Instant>,
    log: OnceLock<Arc<LogQueue>>,
    credentials: OnceLock<Credentials>,
    memory: OnceLock<MemoryMeter>,
    on_cancel: OnceLock<OnCancel>,
    wait_hook: OnceLock<Arc<dyn Fn() + Send + Sync>>,
    waits: OnceLock<&'static Waits>,
    extensions: Mutex<Vec<Arc<dyn Any + Send + Sync>>>,
}

impl RunControl {
    /// Ends the run `timeout` from now; `None` means never.
    pub fn after(timeout: Option<Duration>) -> Self {
        let control = Self::default();
        control.set_run_timeout(timeout);
        control
    }

    /// No deadline yet; waits and requests take place in `environment`.
    pub fn in_environment(environment: Environment) -> Self {
        Self {
            inner: Arc::new(ControlInner {
                environment,
                ..ControlInner::default()
            }),
        }
    }

    /// Sets a hook that every waiting thread calls at least once per [`WAIT_HOOK_INTERVAL`], so that it can interrupt
    /// the wait; a second hook is ignored. It is called often and without locks, and must be quick.
    pub fn set_wait_hook(&self, hook: Arc<dyn Fn() + Send + Sync>) {
        self.inner.wait_hook.get_or_init(|| hook);
    }

    /// Makes [`Self::begin_wait`] report to a list; a second list is ignored. An [independent](Self::independent)
    /// control does not inherit this, because nobody waits for work in the background.
    pub fn report_waits(&self, waits: &'static Waits) {
        self.inner.waits.get_or_init(|| waits);
    }

    /// Reports a wait until the result is dropped, if there is a list for that. `goal` completes "waiting for …".
    #[must_use = "the wait ends when this is dropped"]
    pub fn begin_wait(&self, goal: impl Display) -> Option<WaitGuard> {
        let waits = self.inner.waits.get()?;
        Some(waits.begin(Arc::as_ptr(&self.inner).addr(), Some(goal.to_string())))
    }

    /// Keeps all waits from being shown until the result is dropped, since the user or another program may write to the
    /// terminal meanwhile.
    #[must_use = "the waits are shown again when this is dropped"]
    pub fn hide_waits(&self) -> Option<WaitGuard> {
        Some(self.inner.waits.get()?.begin(Arc::as_ptr(&self.inner).addr(), None))
    }

    /// Reports why the innermost wait is not over yet. `seen` is only called if there is a list for that.
    pub fn note_seen(&self, seen: impl FnOnce() -> String) {
        if let Some(waits) = self.inner.waits.get() {
            waits.note_seen(Arc::as_ptr(&self.inner).addr(), seen());
        }
    }

    /// Makes this control obey the [`CancelToken`](crate::CancelToken) of the thread that checks it; a second call is
    /// ignored. An [independent](Self::independent) control does not inherit this, because cleanups use those.
    pub fn obey_cancellation(&self, on_cancel: OnCancel) {
        self.inner.on_cancel.get_or_init(|| on_cancel);
    }

    /// An independent control without a deadline, but with the same environment, hook and backoff policy.
    #[must_use]
    pub fn independent(&self) -> Self {
        let environment = self.environment().clone();
        let wait_hook = self.inner.wait_hook.clone();
        Self {
            inner: Arc::new(ControlInner {
                log: self.inner.log.clone(),
                credentials: self.credentials().clone().into(),
                environment,
                wait_hook,
                backoff: self.backoff().into(),
                ..ControlInner::default()
            }),
        }
    }

    /// An [independent](Self::independent) control whose deadline is `timeout` from now.
    #[must_use]
    pub fn independent_after(&self, timeout: Duration) -> Self {
        let control = self.independent();
        control.set_run_timeout(Some(timeout));
        control
    }

    /// Sets the log of the clients that use this control or an independent one; a second log is ignored.
    pub fn set_log(&self, log: Arc<LogQueue>) {
        self.inner.log.get_or_init(|| log);
    }

    /// The log of the host that this control belongs to.
    pub fn log(&self) -> Option<&LogQueue> {
        self.inner.log.get().map(Arc::as_ref)
    }

    /// The credentials of the host that this control belongs to.
    pub fn credentials(&self) -> &Credentials {
        self.inner.credentials.get_or_init(Credentials::default)
    }

    /// Uses the credentials of another host. This has no effect once [`Self::credentials`] has been called.
    pub fn share_credentials(&self, credentials: Credentials) {
        self.inner.credentials.get_or_init(|| credentials);
    }

    /// The policy for the pauses of all retries and waits under this control.
    pub fn backoff(&self) -> Backoff {
        *lock(&self.inner.backoff)
    }

    /// Replaces the [backoff policy](Self::backoff), also for later runs.
    pub fn set_backoff(&self, backoff: Backoff) {
        *lock(&self.inner.backoff) = backoff;
    }

    /// Limits the operations of each run; a second limit is ignored.
    pub fn limit_operations(&self, max: u64) {
        self.inner.max_operations.get_or_init(|| max);
    }

    /// Sets the latest real time at which any future run must end. A second limit is ignored. This is meant
    /// for simulations, whose waits take no real time, so it does not shorten a wait.
    pub fn limit_real_time(&self, end: Instant) {
        self.inner.real_limit.get_or_init(|| end);
    }

    /// Limits the bytes that threads allocate while they check this control; a second limit is ignored.
    pub fn limit_memory(&self, max: u64) {
        self.inner.memory.get_or_init(|| MemoryMeter::new(max));
    }

    /// Counts the memory that this thread has allocated. A thread that works for the run calls this before it ends.
    pub fn count_memory(&self) {
        self.measure_memory(MemoryMeter::measure);
    }

    /// Bytes that count towards the memory limit. After the limit is exceeded, the result stays at or above the limit
    /// until the excess has been reported.
    pub fn memory_in_use(&self) -> u64 {
        self.inner.memory.get().map_or(0, MemoryMeter::in_use)
    }

    /// Fails if this many more bytes would exceed the memory limit. It is for work that cannot be cancelled.
    pub fn check_room(&self, bytes: u64) -> Result<(), Stop> {
        match self.inner.memory.get() {
            Some(memory) => memory.check_room(bytes).map_err(|max| Stop::TooMuchMemory { max }),
            None => Ok(()),
        }
    }

    /// Returns true once after the memory limit has been exceeded. If the run goes on growing, it is stopped.
    pub fn take_memory_excess(&self) -> bool {
        self.inner.memory.get().is_some_and(MemoryMeter::take_excess)
    }

    fn measure_memory(&self, measure: fn(&MemoryMeter) -> Result<(), u64>) {
        if let Some(Err(max)) = self.inner.memory.get().map(measure) {
            self.stop_run(Stop::TooMuchMemory { max });
        }
    }

    /// Counts one operation and returns the total. Stops the run if the total exceeds the limit.
    pub fn count_operation(&self) -> u64 {
        // Only one thread of a run computes at a time, so the addition need not be atomic.
        let operations = self.inner.operations.load(Ordering::Relaxed) + 1;
        self.inner.operations.store(operations, Ordering::Relaxed);
        if let Some(&max) = self.inner.max_operations.get()
            && operations > max
        {
            self.stop_run(Stop::TooManyOperations { max });
        }
        operations
    }

    /// Calls the hook set with [`RunControl::set_wait_hook`], if there is one.
    pub fn run_wait_hook(&self) {
        if let Some(hook) = self.inner.wait_hook.get() {
            hook();
        }
    }

    /// Returns the state of type `T` that a higher layer keeps for this run, and creates it on first use. An
    /// [independent](Self::independent) control has its own.
    pub fn extension<T: Any + Default + Send + Sync>(&self) -> Arc<T> {
        let mut extensions = lock(&self.inner.extensions);
        if let Some(known) = extensions.iter().find_map(|known| Arc::clone(known).downcast().ok()) {
            return known;
        }

        let new = Arc::new(T::default());
        extensions.push(Arc::clone(&new) as _);
        new
    }

    /// The environment in which the waits and requests of this run take place.
    pub fn environment(&self) -> &Environment {
        &self.inner.environment
    }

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

    /// Fails when the run or the script's current call must end.
    pub fn check(&self) -> Result<(), Stop> {
        self.run_wait_hook();
        self.measure_memory(MemoryMeter::measure_if_due);
        self.check_state(&mut lock(&self.inner.state), self.now())
    }

    /// Returns whether an earlier check has found that the run must end; cheap enough for each operation of a script.
    #[inline]
    pub fn is_stopped(&self) -> bool {
        self.inner.stopped.load(Ordering::Relaxed)
    }

    /// [`RunControl::check`] without the script's own deadline and the timeout of its operation.
    pub fn check_run(&self) -> Result<(), Stop> {
        match self.check() {
            Err(stop) if stop.ends_run() => Err(stop),
            _ => Ok(()),
        }
    }

    /// Returns a callback that cancels a long computation when the run must end. It is cheap enough for each value that
    /// a parser reads: it notices an interrupt at once, but checks the deadline and the memory only now and then.
    pub fn cancel_check(&self) -> impl Fn() -> ControlFlow<()> {
        let calls = Cell::new(0_u64);
        move || {
            let is_due = calls.get().is_multiple_of(CALLS_PER_CHECK);
            calls.set(calls.get() + 1);
            if self.is_stopped() || (is_due && self.check_run().is_err()) {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            }
        }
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

    /// Sleeps for `duration`, or until a deadline or an interrupt.
    ///
    /// When the script's own deadline ends the sleep, the result is `Ok`: the next check reports it.
    ///
    /// # Errors
    /// Returns any [`Stop`], but [`Stop::ScriptDeadline`] only if that deadline passed before the call.
    pub fn sleep(&self, duration: Duration) -> Result<(), Stop> {
        self.check()?;
        let wake = self.now().checked_add(duration);

        let mut state = lock(&self.inner.state);
        loop {
            let now = self.now();
            match self.check_state(&mut state, now) {
                Err(Stop::ScriptDeadline { .. }) => return Ok(()),
                checked => checked?,
            }

            let left = wake.map_or(Duration::MAX, |wake| wake.saturating_duration_since(now));
            if left.is_zero() {
                return Ok(());
            }

            let wait = state.remaining(now).map_or(left, |remaining| remaining.min(left));
            state = self.wait_unlocked(state, wait);
        }
    }

    /// Releases the lock, waits for at most `wait`, runs the wait hook, and takes the lock again.
    fn wait_unlocked<'a>(&'a self, state: MutexGuard<'a, RunState>, wait: Duration) -> MutexGuard<'a, RunState> {
        if let Some(simulation) = self.environment().simulation() {
            // The simulation checks this control, which takes the lock.
            drop(state);
            simulation.sleep(wait.min(MAX_WAIT), self);
            self.run_wait_hook();
            return lock(&self.inner.state);
        }

        // Neither a hook nor a cancel token can wake this thread, so they have to be polled.
        let has_hook = self.inner.wait_hook.get().is_some();
        let must_poll = has_hook || is_work_cancellable();
        let max_wait = if must_poll { WAIT_HOOK_INTERVAL } else { MAX_WAIT };
        let woken = self.inner.changed.wait_timeout(state, wait.min(max_wait));
        let (state, _timed_out) = woken.unwrap_or_else(PoisonError::into_inner);
        if !has_hook {
            return state;
        }

        // The hook may interrupt, which takes the lock.
        drop(state);
        self.run_wait_hook();
        lock(&self.inner.state)
    }

    /// Runs `work` on its own thread; meant for work that does not check this control. After the deadline or an
    /// interrupt, the thread is detached and its result is dropped.
    ///
    /// # Errors
    /// The reason why the thread was detached.
    ///
    /// # Panics
    /// If `work` panics.
    pub fn run_detached<T: Send + 'static>(&self, work: impl FnOnce() -> T + Send + 'static) -> Result<T, Stop> {
        self.check()?;
        let remaining = || self.check().map(|()| POLL_INTERVAL);
        let control = self.clone();
        let work = move || {
            let result = work();
            control.count_memory();
            result
        };

        run_detached("agencysh-detached", work, remaining, |problem| panic!("{problem}"))
    }

    fn now(&self) -> Instant {
        self.environment().now()
    }

    fn deadline_after(&self, timeout: Option<Duration>) -> Option<Instant> {
        self.now().checked_add(timeout?)
    }

    /// Checks the cancel tokens of this thread and then the locked state, and refreshes the flag behind `is_stopped`.
    fn check_state(&self, state: &mut RunState, now: Instant) -> Result<(), Stop> {
        if let Some(on_cancel) = self.inner.on_cancel.get()
            && is_work_cancelled()
        {
            match on_cancel {
                OnCancel::EndRun => state.stopped.get_or_insert(Stop::Interrupted),
                OnCancel::FailCall => return Err(Stop::Interrupted),
            };
        }

        let result = state.check(now);
        self.inner
            .stopped
            .store(result.as_ref().is_err_and(Stop::ends_run), Ordering::Relaxed);
        result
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
}

/// The earlier of two deadlines, where `None` means never.
fn earlier(a: Option<Instant>, b: Option<Instant>) -> Option<Instant> {
    match (a, b) {
        (Some(a), Some(b)) => Some(a.min(b)),
        _ => a.or(b),
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::sync_channel;

    use super::*;

    #[test]
    fn no_deadline_never_stops() {
        let control = RunControl::default();
        assert_eq!(control.check(), Ok(()));
        assert_eq!(control.remaining(), None);
        assert_eq!(control.clamp(Duration::from_secs(7)), Duration::from_secs(7));
    }

    /// Spec: M9
    #[test]
    fn a_deadline_within_another_never_extends_it_and_gives_it_back() {
        let control = RunControl::in_environment(Environment::virtual_time());
        control.set_script_timeout(Some(Duration::from_secs(10)));
        control.with_script_timeout(Duration::from_secs(60), || {
            assert_eq!(control.remaining(), Some(Duration::from_secs(10)));
        });
        control.with_script_timeout(Duration::from_secs(2), || {
            control.with_script_timeout(Duration::from_secs(5), || {
                assert_eq!(control.sleep(Duration::from_secs(3)), Ok(()));
                assert!(matches!(control.check(), Err(Stop::ScriptDeadline { .. })));
            });
            assert!(matches!(control.check(), Err(Stop::ScriptDeadline { .. })));
        });
        assert_eq!(control.remaining(), Some(Duration::from_secs(8)));
    }

    #[test]
    fn an_interrupt_under_an_inner_deadline_also_expires_the_outer_one() {
        let control = RunControl::default();
        control.set_interrupt_expires_script(true);
        control.with_script_timeout(Duration::from_secs(60), || control.interrupt());
        assert_eq!(
            control.check(),
            Err(Stop::ScriptDeadline {
                reason: INTERRUPT_REASON.to_owned()
            })
        );
    }

    /// Spec: M9
    #[test]
    fn a_deadline_that_was_ended_below_inner_ones_stays_passed_with_its_reason() {
        let passed = |reason: &str| {
            Err(Stop::ScriptDeadline {
                reason: reason.to_owned(),
            })
        };

        for outer in [None, Some(Duration::from_secs(600))] {
            let control = RunControl::in_environment(Environment::virtual_time());
            control.set_script_timeout(outer);
            control.with_script_timeout(Duration::from_secs(60), || {
                control.with_script_timeout(Duration::from_secs(5), || {
                    control.expire_script("agent1 ended".to_owned());
                    // Its own deadline has passed as well.
                    assert_eq!(control.sleep(Duration::from_secs(9)), passed("agent1 ended"));
                });
                assert_eq!(control.check(), passed("agent1 ended"));
                // A later timeout does not extend an expired deadline.
                control.with_script_timeout(Duration::from_secs(7), || {
                    assert_eq!(control.check(), passed("agent1 ended"));
                    control.expire_script("agent2 ended".to_owned());
                });
            });

            assert_eq!(control.check(), passed("agent2 ended"));
            assert!(control.set_script_timeout(None));
            assert_eq!(control.check(), Ok(()));
        }
    }

    #[test]
    fn a_cancel_check_notices_the_deadline_by_itself_and_stays_cancelled() {
        let control = RunControl::default();
        let cancel = control.cancel_check();
        assert!(cancel().is_continue());

        control.set_run_timeout(Some(Duration::ZERO));
        assert!((1..CALLS_PER_CHECK).all(|_| cancel().is_continue()));
        assert!((0..2).all(|_| cancel().is_break()));
    }

    #[test]
    fn run_deadline_ends_a_pause_with_an_error() {
        let control = RunControl::after(Some(Duration::from_millis(30)));
        assert_eq!(control.sleep(Duration::from_secs(60)), Err(Stop::Deadline));
        assert_eq!(control.check(), Err(Stop::Deadline));
    }

    /// Spec: D3
    #[test]
    fn script_deadline_lets_the_pause_end_normally_and_the_next_call_fail() {
        let control = RunControl::in_environment(Environment::virtual_time());
        control.set_script_timeout(Some(Duration::from_millis(30)));
        assert_eq!(control.sleep(Duration::from_secs(60)), Ok(()));
        assert!(matches!(
            control.sleep(Duration::ZERO),
            Err(Stop::ScriptDeadline { .. })
        ));
        assert!(control.set_script_timeout(None), "the previous deadline had passed");
        assert_eq!(control.check(), Ok(()));
    }

    #[test]
    fn detached_work_returns_its_result_or_is_abandoned() {
        let control = RunControl::default();
        assert_eq!(control.run_detached(|| 7), Ok(7));
        let (leave, left) = sync_channel::<()>(0);
        control.set_script_timeout(Some(Duration::from_millis(30)));
        let outcome = control.run_detached(move || left.recv());
        assert!(matches!(outcome, Err(Stop::ScriptDeadline { .. })), "{outcome:?}");
        drop(leave);
        control.interrupt();
        assert_eq!(control.run_detached(|| 7), Err(Stop::Interrupted));
    }

    #[test]
    #[should_panic(expected = "panicked")]
    fn a_panic_in_detached_work_is_not_taken_for_an_interrupt() {
        let _ = RunControl::default().run_detached(|| panic!("a bug"));
    }

    /// Spec: D12
    #[test]
    fn an_expired_script_deadline_keeps_its_reason_until_it_is_reset() {
        let control = RunControl::default();
        let shared = control.clone();
        let sleeper = std::thread::spawn(move || shared.sleep(Duration::from_secs(60)));
        control.expire_script("process crashed - 7".to_owned());

        // The sleep may begin after the deadline has expired, and ends in either case.
        drop(sleeper.join().expect("sleeper does not panic"));
        assert_eq!(
            control.check(),
            Err(Stop::ScriptDeadline {
                reason: "process crashed - 7".to_owned()
            })
        );

        control.set_script_timeout(None);
        assert_eq!(control.reason(), "process crashed - 7");
        control.set_script_timeout(Some(Duration::from_secs(60)));
        assert_eq!(control.reason(), TIMEOUT_REASON);
    }

    #[test]
    fn interrupt_ends_a_pause_of_another_thread() {
        let control = RunControl::default();
        let shared = control.clone();
        let sleeper = std::thread::spawn(move || shared.sleep(Duration::from_secs(60)));
        control.interrupt();
        assert_eq!(sleeper.join().expect("sleeper does not panic"), Err(Stop::Interrupted));
        control.clear_interrupt();
        assert_eq!(control.check(), Ok(()));
    }
}
