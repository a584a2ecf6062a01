//! The end of a run: its deadline, the script's own deadline, the timeout of an operation, interrupts and limits.
//!
//! All waits of a run share one [`RunControl`]. They shorten their timeouts with [`RunControl::clamp`]
//! and end as soon as [`RunControl::check`] returns an error.
//!
//! * `deadlines`: the time limits, and the grace periods of cleanups
//! * `limits`: the limits of operations and memory
//! * `state`: all that a check compares with the clock
//! * `tasks`: the tasks of a run, and their cancellation

mod deadlines;
mod limits;
mod state;
mod tasks;

use std::cell::Cell;
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Condvar, Mutex, OnceLock};
use std::time::{Duration, Instant};

use agencysh_os::detached::run_detached;
use agencysh_os::fiber::{self, Waiter};
use agencysh_os::memory::MemoryMeter;
use agencysh_os::{LockGuard, POLL_INTERVAL, lock, poll};

use self::state::RunState;
pub use self::tasks::Shield;
use crate::cancel::{OnCancel, is_work_cancellable, is_work_cancelled};
use crate::{Environment, RunServices, Stop, Task};

/// Maximum time between two calls to the hook set with [`RunControl::set_wait_hook`].
pub const WAIT_HOOK_INTERVAL: Duration = Duration::from_millis(50);

/// Longer sleeps consist of several waits, because timers have a limited range.
const MAX_WAIT: Duration = Duration::from_secs(24 * 3600);

/// A [`RunControl::cancel_check`] reads the clock once in this many calls.
const CALLS_PER_CHECK: u64 = 64;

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
    /// Whether the state has a reason to end the run or one of its tasks; read without a lock.
    may_be_stopped: AtomicBool,
    /// Operations of the script in this run.
    operations: AtomicU64,
    max_operations: OnceLock<u64>,
    real_limit: OnceLock<Instant>,
    memory: OnceLock<MemoryMeter>,
    on_cancel: OnceLock<OnCancel>,
    wait_hook: OnceLock<Arc<dyn Fn() + Send + Sync>>,
    services: RunServices,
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
                environment,
                wait_hook,
                services: self.services().inherited(),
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

    /// Calls the hook set with [`RunControl::set_wait_hook`], if there is one.
    pub fn run_wait_hook(&self) {
        if let Some(hook) = self.inner.wait_hook.get() {
            let _pinned = fiber::pin();
            hook();
        }
    }

    /// The log, the credentials and the rest of what the work of this run shares.
    pub fn services(&self) -> &RunServices {
        &self.inner.services
    }

    /// The environment in which the waits and requests of this run take place.
    pub fn environment(&self) -> &Environment {
        &self.inner.environment
    }

    /// Fails when the run or the script's current call must end.
    pub fn check(&self) -> Result<(), Stop> {
        self.run_wait_hook();
        self.measure_memory(MemoryMeter::measure_if_due);
        self.check_state(&mut lock(&self.inner.state), self.now())
    }

    /// Returns whether an earlier check has found that the run or the task must end; cheap enough for each operation of
    /// a script.
    #[inline]
    pub fn is_stopped(&self) -> bool {
        self.inner.may_be_stopped.load(Ordering::Relaxed) && self.has_due_stop()
    }

    #[cold]
    fn has_due_stop(&self) -> bool {
        lock(&self.inner.state).due_stop(self.now()).is_some()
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

    /// Sleeps for `duration`, or until a deadline or an interrupt.
    ///
    /// When the script's own deadline ends the sleep, the result is `Ok`: the next check reports it.
    ///
    /// # Errors
    /// Returns any [`Stop`], but [`Stop::ScriptDeadline`] only if that deadline passed before the call.
    pub fn sleep(&self, duration: Duration) -> Result<(), Stop> {
        self.check()?;
        let wake = self.now().checked_add(duration);

        let waiter = Waiter::on(self.environment().clock());
        if duration.is_zero()
            && let Some(waiter) = &waiter
        {
            waiter.yield_now();
        }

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
            state = self.wait_unlocked(state, wait, waiter.as_ref());
        }
    }

    /// Releases the lock, waits for at most `wait`, runs the wait hook, and takes the lock again.
    fn wait_unlocked<'a>(
        &'a self,
        state: LockGuard<'a, RunState>,
        wait: Duration,
        waiter: Option<&Waiter>,
    ) -> LockGuard<'a, RunState> {
        if let Some(simulation) = self.environment().simulation() {
            // The simulation checks this control, which takes the lock.
            drop(state);
            simulation.sleep(wait.min(MAX_WAIT), self);
            self.run_wait_hook();
            return lock(&self.inner.state);
        }

        // The scheduler of the tasks runs the hook, and wakes them after each alarm.
        if let Some(waiter) = waiter {
            drop(state);
            // It does not look at an independent control, which another thread may stop.
            let max_wait = if self.task().is_some() {
                MAX_WAIT
            } else {
                WAIT_HOOK_INTERVAL
            };
            waiter.park_timeout(wait.min(max_wait));
            return lock(&self.inner.state);
        }

        // Neither a hook nor a cancel token can wake this thread, so they have to be polled.
        let has_hook = self.inner.wait_hook.get().is_some();
        let must_poll = has_hook || is_work_cancellable();
        let max_wait = if must_poll { WAIT_HOOK_INTERVAL } else { MAX_WAIT };
        let state = state.wait_timeout(&self.inner.changed, wait.min(max_wait));
        if !has_hook {
            return state;
        }

        // The hook may interrupt, which takes the lock.
        drop(state);
        self.run_wait_hook();
        lock(&self.inner.state)
    }

    /// Calls `check` after each `interval` until it has a value. Returns `None` if the timeout has passed first.
    ///
    /// # Errors
    /// The first error of `check`, or the reason why a pause was cut short.
    pub fn poll<T, E: From<Stop>>(
        &self,
        interval: Duration,
        timeout: Duration,
        check: impl FnMut() -> Result<Option<T>, E>,
    ) -> Result<Option<T>, E> {
        let clock = self.environment();
        let start = clock.now();
        poll::with_pauses(timeout, || clock.since(start), |_| Ok(self.sleep(interval)?), check)
    }

    /// As [`Self::poll`], for a condition. Returns whether it holds.
    ///
    /// # Errors
    /// The reason why a pause was cut short.
    pub fn poll_until(
        &self,
        interval: Duration,
        timeout: Duration,
        mut is_done: impl FnMut() -> bool,
    ) -> Result<bool, Stop> {
        let result = self.poll(interval, timeout, || Ok::<_, Stop>(is_done().then_some(())))?;
        Ok(result.is_some())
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
        let task = Task::current();
        let work = move || {
            Task::replace_current(task);
            let result = work();
            control.count_memory();
            result
        };

        run_detached("agencysh-detached", work, remaining, |problem| panic!("{problem}"))
    }

    fn now(&self) -> Instant {
        self.environment().now()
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
        self.inner.may_be_stopped.store(state.has_stop(), Ordering::Relaxed);
        result
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::sync_channel;

    use super::*;
    use crate::{INTERRUPT_REASON, TIMEOUT_REASON};

    #[test]
    fn no_deadline_never_stops() {
        let control = RunControl::default();
        assert_eq!(control.check(), Ok(()));
        assert_eq!(control.remaining(), None);
        assert_eq!(control.clamp(Duration::from_secs(7)), Duration::from_secs(7));
    }

    #[test]
    fn threads_that_share_a_call_have_timeouts_of_their_own() {
        let control = RunControl::default();
        let hour = Duration::from_secs(3600);
        let all_inside = std::sync::Barrier::new(3);
        let hours_left = || {
            control
                .operation_remaining()
                .map(|left| left.div_duration_f64(hour).round() as u32)
        };

        let seen = control.with_timeout(hour * 3, || {
            let seen = control.environment().map_concurrently([1, 2, 4], |hours| {
                control.with_timeout(hour * hours, || {
                    all_inside.wait();
                    let inner = control.environment().map_concurrently([(); 2], |()| hours_left());
                    all_inside.wait();
                    inner[0]
                })
            });
            assert_eq!(hours_left(), Some(3));
            seen
        });
        assert_eq!(seen, [Some(1), Some(2), Some(3)]);
        assert_eq!(hours_left(), None);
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
