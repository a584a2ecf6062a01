//! State of a shell that has not been closed.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock, PoisonError, RwLock, TryLockError};
use std::time::{Duration, Instant};

use agencysh::unstable::{RunGuard, RunLock, is_work_cancelled};
use agencysh::{Host, HostError, InterruptHandle, Stop};
use pyo3::prelude::*;
use rhai::{Dynamic, Scope};

use crate::callbacks::Callbacks;
use crate::clients::ClientPool;
use crate::errors;
use crate::signals::{drop_detached, poll_until, run_detached, run_interruptible};
use crate::timeouts::seconds;
use crate::values::from_dynamic;

/// A run that has ignored its deadline for this long is blocked in a Python function.
const OVERDUE_TIMEOUT: Duration = Duration::from_secs(1);

/// The outcome of waiting for the run lock.
enum Acquisition<'a> {
    Locked(RunGuard<'a>),
    /// The run that holds the lock is past its deadline.
    Overdue,
    /// The deadline of the caller has passed.
    TimedOut,
    Cancelled,
}

/// State of a shell that has not been closed.
pub(crate) struct OpenShell {
    /// `None` after `close`; users hold a read lock.
    pub(crate) host: RwLock<Option<Host>>,
    /// Held longer than the lock of the host: until the exceptions of the callbacks have been collected.
    pub(crate) run_lock: RunLock,
    /// Time limit of each run.
    pub(crate) deadline: Option<Duration>,
    pub(crate) interrupts: InterruptHandle,
    pub(crate) callbacks: Arc<Callbacks>,
    pub(crate) clients: OnceLock<Arc<ClientPool>>,
}

impl Drop for OpenShell {
    fn drop(&mut self) {
        if let Some(host) = self.host.get_mut().unwrap_or_else(PoisonError::into_inner).take() {
            drop_detached(host);
        }
    }
}

impl OpenShell {
    pub(crate) fn new(host: Host, callbacks: Arc<Callbacks>, deadline: Option<Duration>) -> Self {
        agencysh::unstable::report_to_recorder(&host, &callbacks.handles.recorder);
        let interrupts = host.interrupt_handle();
        callbacks.interrupt_with(interrupts.clone());
        Self {
            host: RwLock::new(Some(host)),
            run_lock: RunLock::default(),
            deadline,
            interrupts,
            callbacks,
            clients: OnceLock::new(),
        }
    }

    /// Interrupts running scripts and agency operations.
    pub(crate) fn interrupt(&self) {
        self.interrupts.interrupt();
        for clients in self.callbacks.handles.pools() {
            clients.interrupt();
        }
    }

    /// Returns whether this thread runs a script of the shell, or is inside a callback of one.
    pub(crate) fn is_busy(&self) -> bool {
        self.callbacks.is_in_callback() || self.run_lock.is_held_by_this_thread()
    }

    /// Interrupts everything and drops the host.
    ///
    /// # Errors
    /// The exception of a signal handler; the host is detached then.
    pub(crate) fn close(&self, py: Python<'_>) -> PyResult<()> {
        for clients in self.callbacks.handles.pools() {
            clients.close();
        }

        let host = poll_until(py, |interval| {
            // The interrupt is sent in each round, as the beginning of a run clears interrupts.
            self.interrupts.interrupt();
            match self.host.try_write() {
                Ok(mut host) => Some(host.take()),
                Err(TryLockError::Poisoned(host)) => Some(host.into_inner().take()),
                Err(TryLockError::WouldBlock) => {
                    std::thread::sleep(interval / 10);
                    None
                }
            }
        })?;

        let handles = self.callbacks.handles.take_all();
        run_detached(py, move || drop((handles, host))).map(drop)
    }

    /// Runs `work` with the host and without the GIL; `None` if the shell is closed.
    ///
    /// # Errors
    /// The exception of a signal handler.
    pub(crate) fn with_host<T: Send>(
        &self,
        py: Python<'_>,
        work: impl FnOnce(&Host) -> T + Send,
    ) -> PyResult<Option<T>> {
        let interrupts = self.interrupts.clone();
        let was_interrupted = AtomicBool::new(false);
        // The first Ctrl-C interrupts the run, and a second one aborts it.
        let on_signal = move || {
            interrupts.interrupt();
            if was_interrupted.swap(true, Ordering::Relaxed) {
                interrupts.abort();
            }
        };

        run_interruptible(py, on_signal, || {
            let host = self.host.read().unwrap_or_else(PoisonError::into_inner);
            host.as_ref().map(work)
        })
    }

    /// Waits until no other thread runs a script; Ctrl-C interrupts the wait.
    ///
    /// # Errors
    /// This thread runs one; another run is past its deadline and may be waiting for this thread; the call has
    /// been cancelled; `deadline` has passed; the exception of a signal handler.
    pub(crate) fn lock_run(&self, py: Python<'_>, deadline: Option<Instant>) -> PyResult<RunGuard<'_>> {
        if self.run_lock.is_held_by_this_thread() {
            return Err(errors::busy());
        }

        // A free lock is taken without releasing the GIL.
        if !is_work_cancelled()
            && let Some(guard) = self.run_lock.try_lock_for(Duration::ZERO)
        {
            return Ok(guard);
        }

        let acquired = poll_until(py, |interval| {
            if is_work_cancelled() {
                return Some(Acquisition::Cancelled);
            }
            match self.run_lock.try_lock_for(interval) {
                Some(guard) => Some(Acquisition::Locked(guard)),
                None if deadline.is_some_and(|deadline| deadline <= self.now()) => Some(Acquisition::TimedOut),
                None if self.is_run_overdue() => Some(Acquisition::Overdue),
                None => None,
            }
        })?;

        match acquired {
            Some(Acquisition::Locked(guard)) => Ok(guard),
            Some(Acquisition::TimedOut) => Err(errors::from_native(py, Stop::Deadline.into())),
            Some(Acquisition::Overdue) => Err(errors::blocked()),
            Some(Acquisition::Cancelled) | None => Err(errors::from_native(py, Stop::Interrupted.into())),
        }
    }

    /// The time on the clock of the servers.
    fn now(&self) -> Instant {
        let host = self.host.read().unwrap_or_else(PoisonError::into_inner);
        let Some(Ok(cluster)) = host.as_ref().map(Host::cluster) else {
            return Instant::now();
        };
        let cluster = agencysh::unstable::Cluster::from(cluster);
        cluster.control().environment().now()
    }

    fn is_run_overdue(&self) -> bool {
        match (self.run_lock.held_for(), self.deadline) {
            (Some(held), Some(deadline)) => held > deadline.saturating_add(OVERDUE_TIMEOUT),
            _ => false,
        }
    }

    /// Runs a script, one at a time. `timeout` includes the wait for other threads, and `work` gets what is left of it.
    ///
    /// # Errors
    /// The exception of the run.
    pub(crate) fn run<'py>(
        &self,
        py: Python<'py>,
        timeout: Option<f64>,
        work: impl FnOnce(&Host, Option<Duration>) -> Result<Dynamic, HostError> + Send,
    ) -> PyResult<Bound<'py, PyAny>> {
        if self.callbacks.is_in_callback() {
            return Err(errors::busy());
        }

        let mut deadline = None;
        if let Some(timeout) = timeout {
            deadline = self.now().checked_add(seconds("timeout", timeout)?);
        }
        let guard = self.lock_run(py, deadline)?;
        let remaining = deadline.map(|deadline| deadline.saturating_duration_since(self.now()));
        self.run_locked(py, guard, None, |host| work(host, remaining))
    }

    /// Evaluates an expression for a handle or a module. Unlike a script, it may be part of the run of a callback.
    /// `guard` is the run lock, if the caller has taken it for this.
    ///
    /// # Errors
    /// The exception of the expression.
    pub(crate) fn evaluate<'py>(
        &self,
        py: Python<'py>,
        guard: Option<RunGuard<'_>>,
        expression: &str,
        variables: Scope<'static>,
        deadline: Option<Instant>,
    ) -> PyResult<Bound<'py, PyAny>> {
        let work = |host: &Host| Ok(agencysh::unstable::eval_with(host, expression, variables, deadline)?.value);
        let guard = match guard {
            Some(guard) => guard,
            None if self.run_lock.is_held_by_this_thread() => {
                return self.value(py, self.with_host(py, work)?, deadline);
            }
            None => self.lock_run(py, deadline)?,
        };
        self.run_locked(py, guard, deadline, work)
    }

    /// `deadline` is passed on to the handles in the result.
    fn run_locked<'py>(
        &self,
        py: Python<'py>,
        _guard: RunGuard<'_>,
        deadline: Option<Instant>,
        work: impl FnOnce(&Host) -> Result<Dynamic, HostError> + Send,
    ) -> PyResult<Bound<'py, PyAny>> {
        let outcome = self.with_host(py, work);
        let value = outcome.and_then(|outcome| self.value(py, outcome, deadline));
        self.callbacks.clear();
        value
    }

    /// The value of a run, or its exception.
    fn value<'py>(
        &self,
        py: Python<'py>,
        outcome: Option<Result<Dynamic, HostError>>,
        deadline: Option<Instant>,
    ) -> PyResult<Bound<'py, PyAny>> {
        let outcome = outcome.ok_or_else(|| errors::closed(py, "shell"))?;
        let outcome = outcome.map_err(|error| self.callbacks.exception_of_run(py, &error))?;

        // A script may reach its end before it notices the interrupt of a failed callback.
        if let Some(exception) = self.callbacks.take_uncaught() {
            return Err(exception);
        }

        from_dynamic(py, &outcome, &self.callbacks.handles, deadline)
    }
}
