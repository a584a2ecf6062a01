//! Blocking calls without the GIL that Ctrl-C can interrupt.
//!
//! Only Python's main thread handles signals. While it is blocked here, it calls [`check_signals`] every few
//! milliseconds, which runs the signal handlers, stores the exception of a handler, and interrupts the blocking call.

use std::cell::{Cell, RefCell};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use agencysh::unstable::{RunControl, lock};
use pyo3::prelude::*;
use pyo3::sync::PyOnceLock;

use crate::exit::ExitGuard;

/// Time between two checks for signals.
const SIGNAL_CHECK_INTERVAL: Duration = Duration::from_millis(20);

/// Interrupts a blocking call.
type Interrupt = Arc<dyn Fn() + Send + Sync>;

/// A blocking call of the main thread.
struct BlockingCall {
    interrupt: Interrupt,
    /// Exception of a signal handler.
    raised: Option<PyErr>,
}

thread_local! {
    /// True once this is known to be Python's main thread. Other threads may become it: in a forked child it is the
    /// thread that forked.
    static IS_MAIN: Cell<bool> = const { Cell::new(false) };
    /// Time of the last check for signals.
    static LAST_CHECK: Cell<Option<Instant>> = const { Cell::new(None) };
    /// Blocking calls of this thread, innermost last.
    static BLOCKING_CALLS: RefCell<Vec<BlockingCall>> = const { RefCell::new(Vec::new()) };
}

/// Lets Python handle signals on its main thread. Loops that block the thread call this often.
pub(crate) fn check_signals() {
    if !IS_MAIN.get() {
        return;
    }
    if LAST_CHECK
        .get()
        .is_some_and(|last| last.elapsed() < SIGNAL_CHECK_INTERVAL)
    {
        return;
    }

    LAST_CHECK.set(Some(Instant::now()));
    let handled = agencysh::unstable::on_caller_stack(|| Python::try_attach(|py| py.check_signals()));
    if let Some(Err(error)) = handled {
        interrupt_with(error);
    }
}

/// Interrupts the innermost blocking call of the main thread, which then raises `error`. Does nothing on other threads.
pub(crate) fn interrupt_with(error: PyErr) {
    let interrupt = BLOCKING_CALLS.with_borrow_mut(|calls| {
        let call = calls.last_mut()?;
        call.raised = Some(error);
        Some(Arc::clone(&call.interrupt))
    });
    if let Some(interrupt) = interrupt {
        interrupt();
    }
}

/// Returns whether this is Python's main thread, the only one that handles signals.
fn is_main(py: Python<'_>) -> PyResult<bool> {
    static MAIN_THREAD: PyOnceLock<Py<PyAny>> = PyOnceLock::new();
    static CURRENT_IDENT: PyOnceLock<Py<PyAny>> = PyOnceLock::new();

    if IS_MAIN.get() {
        return Ok(true);
    }

    let _guard = ExitGuard::new()?;
    let main = MAIN_THREAD
        .import(py, "threading", "main_thread")?
        .call0()?
        .getattr("ident")?;
    let own = CURRENT_IDENT.import(py, "threading", "get_ident")?.call0()?;

    IS_MAIN.set(own.eq(main)?);
    Ok(IS_MAIN.get())
}

/// Runs `work` without the GIL. When a signal handler raises, `interrupt` is called, which has to make the work return.
///
/// # Errors
/// The exception of the signal handler.
pub(crate) fn run_interruptible<T: Send>(
    py: Python<'_>,
    interrupt: impl Fn() + Send + Sync + 'static,
    work: impl FnOnce() -> T + Send,
) -> PyResult<T> {
    crate::recorder::note_caller(py);
    if !is_main(py)? {
        return Ok(py.detach(work));
    }

    let call = BlockingCall {
        interrupt: Arc::new(interrupt),
        raised: None,
    };
    BLOCKING_CALLS.with_borrow_mut(|calls| calls.push(call));
    let guard = CallGuard;

    let result = py.detach(work);
    match guard.finish() {
        Some(raised) => Err(raised),
        None => Ok(result),
    }
}

/// Removes the innermost blocking call, even after a panic.
struct CallGuard;

impl CallGuard {
    /// Removes the call, and returns the exception of a signal handler.
    fn finish(self) -> Option<PyErr> {
        std::mem::forget(self);
        BLOCKING_CALLS.with_borrow_mut(Vec::pop).and_then(|call| call.raised)
    }
}

impl Drop for CallGuard {
    fn drop(&mut self) {
        drop(BLOCKING_CALLS.with_borrow_mut(Vec::pop));
    }
}

/// Calls `poll` without the GIL until it returns a value; `None` after an interrupt.
///
/// `poll` may block for the given time.
///
/// # Errors
/// The exception of a signal handler.
pub(crate) fn poll_until<T: Send>(
    py: Python<'_>,
    mut poll: impl FnMut(Duration) -> Option<T> + Send,
) -> PyResult<Option<T>> {
    let stop = Arc::new(AtomicBool::new(false));
    let stopped = Arc::clone(&stop);
    run_interruptible(
        py,
        move || stop.store(true, Ordering::Relaxed),
        || {
            while !stopped.load(Ordering::Relaxed) {
                if let Some(result) = poll(SIGNAL_CHECK_INTERVAL) {
                    return Some(result);
                }
                check_signals();
            }
            None
        },
    )
}

/// Runs work that cannot be interrupted on its own thread; after Ctrl-C or a cancellation the thread is detached.
///
/// # Errors
/// The exception of a signal handler.
pub(crate) fn run_detached<T: Send + 'static>(
    py: Python<'_>,
    work: impl FnOnce() -> T + Send + 'static,
) -> PyResult<Option<T>> {
    let control = RunControl::default();
    control.set_wait_hook(Arc::new(check_signals));
    control.obey_cancellation(agencysh::unstable::OnCancel::FailCall);

    let handle = control.clone();
    let result = run_interruptible(py, move || handle.interrupt(), move || control.run_detached(work))?;
    Ok(result.ok())
}

/// Drops a value without the GIL: its destructor waits for threads that may need it.
pub(crate) fn drop_detached<T: Send>(value: T) {
    let value = Mutex::new(Some(value));
    let take = || drop(lock(&value).take());
    // After the shutdown of the interpreter there is no GIL to release.
    if Python::try_attach(|py| py.detach(take)).is_none() {
        take();
    }
}
