//! Deadlines, interrupts and limits while a script computes.
//!
//! Rhai's callback for operations can only end the run. Exceeding the script's own deadline, the call depth or the
//! memory limit gives an error that `try` can catch, so that error is raised at the next use of a variable.
//!
//! The checks are staged by cost. Every operation tests a few flags, and every few operations read a coarse clock. Only
//! when that has advanced by some milliseconds, which is called a *tick*, are deadlines and memory checked. If that
//! calls for a catchable error, `is_check_pending` is set, and `on_variable` raises it.

use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use agencysh_control::{RunControl, Stop};
use agencysh_os::lock;
use nix::time::{ClockId, clock_gettime};
use rhai::{Dynamic, EvalAltResult, EvalContext, ImmutableString, Position};

use super::{ExitRequest, TimeoutTrace};
use crate::kinds;
use crate::{MAX_CALL_DEPTH, NativeContext, NativeError};

/// The CPU time that a script gets after its deadline to notice it and clean up. It starts again after each error. Time
/// spent waiting or not scheduled does not count.
const GRACE_PERIOD: Duration = Duration::from_millis(250);

/// Stands for the start of a grace period that has not begun. It is later than any real time.
const GRACE_NOT_STARTED: u64 = u64::MAX;

/// Processor time after which a script that has used no variable, and so cannot get the error, is terminated.
const MAX_OVERRUN: Duration = GRACE_PERIOD.saturating_mul(4);

/// Speed of a script in a simulation, which is about its real speed. It is a multiple of the constant below.
const OPERATIONS_PER_MILLISECOND: u32 = 1 << 14;

/// The clock is read once in this many operations. A reading takes about a third as long as a short operation.
const OPERATIONS_BETWEEN_READINGS: u32 = 8;

/// Milliseconds between two checks of deadline and memory.
const TICK_MS: u64 = 4;

/// The monotonic clock that is cheapest to read.
#[cfg(target_os = "linux")]
const TICK_CLOCK: ClockId = ClockId::CLOCK_MONOTONIC_COARSE;
#[cfg(not(target_os = "linux"))]
const TICK_CLOCK: ClockId = ClockId::CLOCK_MONOTONIC;

/// One string may use the memory limit divided by this. Strings are checked once the script uses twice that amount.
const STRING_MEMORY_DIVISOR: u64 = 8;

/// After a tick, this many operations each read the clock, since each may be slow or double the size of a value.
const WATCHED_OPERATIONS: u32 = 64;

/// The state that decides when computation next advances the clock of a simulation.
#[derive(Default)]
pub(super) struct ComputeProgress {
    operations: u32,
    virtual_time: Option<Instant>,
}

/// The checks of one engine. Only one thread of a run computes at a time, so the counters need no atomic increments.
pub(crate) struct RuntimeChecks {
    control: RunControl,
    exit: Arc<ExitRequest>,
    timeout_trace: Arc<TimeoutTrace>,
    counts_operations: bool,
    call_depth: usize,
    memory_limit: u64,
    /// How many of the next operations each read the clock.
    watched_operations: AtomicU32,
    /// All operations. This number does not depend on real time.
    total_operations: AtomicU32,
    /// Virtual time after the last call of `pass_virtual_time`.
    virtual_time: Mutex<Option<Instant>>,
    /// Time of the last tick, in milliseconds.
    tick: AtomicU64,
    /// Set when the next use of a variable has to check deadline and memory.
    is_check_pending: AtomicBool,
    /// Processor time of the thread at the start of the grace period, in milliseconds, or `GRACE_NOT_STARTED`.
    grace_start: AtomicU64,
}

impl RuntimeChecks {
    pub(crate) fn new(run: &NativeContext) -> Self {
        let limits = &run.limits;
        Self {
            control: run.control.clone(),
            exit: run.extension(),
            timeout_trace: run.extension(),
            counts_operations: limits.operations.is_some(),
            call_depth: limits.call_depth.min(MAX_CALL_DEPTH),
            memory_limit: limits.memory,
            watched_operations: AtomicU32::new(WATCHED_OPERATIONS),
            total_operations: AtomicU32::new(0),
            virtual_time: Mutex::new(None),
            tick: AtomicU64::new(0),
            is_check_pending: AtomicBool::new(false),
            grace_start: AtomicU64::new(GRACE_NOT_STARTED),
        }
    }

    /// For `Engine::on_progress`: ends the script after `exit`, at the deadline and on an interrupt. Every later
    /// operation is terminated too, since a script may catch the first error.
    #[inline]
    pub(crate) fn on_operation(&self) -> Option<Dynamic> {
        let total = self.total_operations.load(Ordering::Relaxed).wrapping_add(1);
        self.total_operations.store(total, Ordering::Relaxed);

        // Most operations only test these flags, which needs no call.
        let is_watched = self.counts_operations || self.watched_operations.load(Ordering::Relaxed) > 0;
        let is_ending = self.exit.is_set() || self.control.is_stopped();
        if is_watched || is_ending || total.is_multiple_of(OPERATIONS_BETWEEN_READINGS) {
            return self.check_operation(total);
        }
        None
    }

    /// The slow path of `on_operation`, for the operation with the number `total`. `Some` terminates the script.
    #[inline(never)]
    fn check_operation(&self, total: u32) -> Option<Dynamic> {
        if self.exit.is_set() {
            return Some(Dynamic::UNIT);
        }
        // Rhai's own counter is reset after each function that a built-in function calls back
        if self.counts_operations {
            self.control.count_operation();
        }

        if total.is_multiple_of(OPERATIONS_PER_MILLISECOND)
            && let Err(stop) = self.pass_virtual_time()
        {
            return self.terminate(stop);
        }

        let watched = self.watched_operations.load(Ordering::Relaxed);
        self.watched_operations
            .store(watched.saturating_sub(1), Ordering::Relaxed);
        if self.control.is_stopped() || self.advance_tick() {
            return self.check_run().err().and_then(|stop| self.terminate(stop));
        }
        None
    }

    /// Returns the value that terminates the script, or `None` to let the next use of a variable report the location.
    #[cold]
    fn terminate(&self, stop: Stop) -> Option<Dynamic> {
        if self.timeout_trace.allows_operation(&stop) {
            self.is_check_pending.store(true, Ordering::Relaxed);
            return None;
        }
        Some(Dynamic::from(stop))
    }

    /// Advances virtual time during computation, or else a loop that polls the clock would never end. Time only
    /// advances if it has stood still since the last call, so delays stay exact in a script that also waits.
    #[cold]
    fn pass_virtual_time(&self) -> Result<(), Stop> {
        let Some(simulation) = self.control.environment().simulation() else {
            return Ok(());
        };
        let has_stood_still = *lock(&self.virtual_time) == Some(simulation.now());
        if has_stood_still {
            // Tasks take turns only where the script waits.
            let _pinned = agencysh_os::fiber::pin();
            simulation.sleep(Duration::from_millis(1), &self.control);
        }
        *lock(&self.virtual_time) = Some(simulation.now());

        // Check here rather than on ticks of the real clock, which are not reproducible.
        self.control.check_run()?;
        self.check_deadline()
    }

    /// Sets the state of [`Self::pass_virtual_time`], and returns the previous one.
    pub(super) fn replace_progress(&self, new: ComputeProgress) -> ComputeProgress {
        ComputeProgress {
            operations: self.total_operations.swap(new.operations, Ordering::Relaxed),
            virtual_time: std::mem::replace(&mut *lock(&self.virtual_time), new.virtual_time),
        }
    }

    /// Raises the errors that a script can catch. `Engine::on_var` calls this at each use of a variable.
    #[inline]
    pub(crate) fn on_variable(&self, context: &EvalContext) -> Result<(), Box<EvalAltResult>> {
        if context.call_level() > self.call_depth {
            return Err(self.stack_overflow());
        }
        if self.is_check_pending.load(Ordering::Relaxed) {
            self.check_variables(context)
        } else {
            Ok(())
        }
    }

    #[cold]
    fn stack_overflow(&self) -> Box<EvalAltResult> {
        let message = format!("function calls are nested more than {} levels deep", self.call_depth);
        NativeError::plain(kinds::SCRIPT_STACK_OVERFLOW, message).into_engine_error(Position::NONE)
    }

    /// Reads the clock. If a tick has passed, starts the next one and returns true.
    fn advance_tick(&self) -> bool {
        let now = clock_gettime(TICK_CLOCK).map_or(0, |time| millis(time.into()));
        let has_ticked = now.abs_diff(self.tick.load(Ordering::Relaxed)) >= TICK_MS;
        if has_ticked {
            self.tick.store(now, Ordering::Relaxed);
            self.watched_operations.store(WATCHED_OPERATIONS, Ordering::Relaxed);
        }
        has_ticked
    }

    /// The checks of a tick. An error ends the run; those that a script can catch are left to `check_variables`.
    #[cold]
    fn check_run(&self) -> Result<(), Stop> {
        self.control.check_run()?;
        self.check_memory();
        // A simulation checks in `pass_virtual_time` instead, at points that the seed reproduces.
        if self.is_simulated() {
            Ok(())
        } else {
            self.check_deadline()
        }
    }

    fn is_simulated(&self) -> bool {
        self.control.environment().simulation().is_some()
    }

    /// Checks the script's own deadline. Fails if the script has ignored it without using a variable.
    fn check_deadline(&self) -> Result<(), Stop> {
        let Some(used) = self.used_grace() else { return Ok(()) };
        if used > MAX_OVERRUN && self.is_check_pending.load(Ordering::Relaxed) {
            return Err(Stop::ScriptDeadline {
                reason: self.control.reason(),
            });
        }
        if used >= GRACE_PERIOD {
            self.is_check_pending.store(true, Ordering::Relaxed);
        }
        Ok(())
    }

    /// Returns the processor time used in the grace period. The period starts at the first call after the deadline.
    ///
    /// `None` before the deadline.
    fn used_grace(&self) -> Option<Duration> {
        if self.control.script_overdue().is_none() {
            self.grace_start.store(GRACE_NOT_STARTED, Ordering::Relaxed);
            return None;
        }

        // A simulation has to be reproducible, so it measures processor time in operations.
        let now = if self.is_simulated() {
            u64::from(self.total_operations.load(Ordering::Relaxed) / OPERATIONS_PER_MILLISECOND)
        } else {
            millis(clock_gettime(ClockId::CLOCK_THREAD_CPUTIME_ID).ok()?.into())
        };
        // The first call replaces `GRACE_NOT_STARTED` with `now`, and gives zero. Later calls keep that start.
        let start = self.grace_start.fetch_min(now, Ordering::Relaxed);
        Some(Duration::from_millis(now.saturating_sub(start)))
    }

    /// Asks for a check of the variables once the script holds a considerable part of its limit.
    fn check_memory(&self) {
        if self.control.memory_in_use() > self.memory_limit / STRING_MEMORY_DIVISOR * 2 {
            self.is_check_pending.store(true, Ordering::Relaxed);
        }
    }

    /// The checks that were put off until the use of a variable, where an error can be caught.
    #[cold]
    fn check_variables(&self, context: &EvalContext) -> Result<(), Box<EvalAltResult>> {
        self.is_check_pending.store(false, Ordering::Relaxed);

        if self.control.is_stopped()
            && self
                .control
                .check_run()
                .is_err_and(|stop| self.timeout_trace.traces(&stop))
        {
            return Err(TimeoutTrace::error(Position::NONE));
        }

        if self.used_grace().is_some_and(|used| used >= GRACE_PERIOD) {
            // A script that catches the error gets a new grace period.
            self.grace_start.store(GRACE_NOT_STARTED, Ordering::Relaxed);
            let stop = Stop::ScriptDeadline {
                reason: self.control.reason(),
            };
            return Err(NativeError::from(stop).into_engine_error(Position::NONE));
        }

        if self.control.take_memory_excess() {
            return Err(out_of_memory(format!(
                "the script takes more than {} bytes",
                self.memory_limit
            )));
        }

        self.check_string_sizes(context)
    }

    /// Fails if a variable holds a string that takes too large a share of the memory limit, so that a string that keeps
    /// doubling stops at the limit rather than beyond it.
    fn check_string_sizes(&self, context: &EvalContext) -> Result<(), Box<EvalAltResult>> {
        let is_unlimited = self.memory_limit == 0;
        if is_unlimited {
            return Ok(());
        }

        let string_limit = self.memory_limit / STRING_MEMORY_DIVISOR;
        for (name, _, value) in context.scope().iter_raw() {
            if is_long_string(value, string_limit) {
                let mebibytes = string_limit >> 20;
                return Err(out_of_memory(format!("'{name}' takes {mebibytes} MiB or more")));
            }
        }
        Ok(())
    }
}

fn is_long_string(value: &Dynamic, min_bytes: u64) -> bool {
    value
        .read_lock::<ImmutableString>()
        .is_some_and(|text| text.len() as u64 >= min_bytes)
}

fn out_of_memory(reason: String) -> Box<EvalAltResult> {
    let message = format!("out of memory: {reason}");
    NativeError::plain(kinds::LIMIT_MEMORY, message).into_engine_error(Position::NONE)
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}
