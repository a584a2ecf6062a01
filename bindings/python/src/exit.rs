//! Keeps the interpreter's shutdown from aborting the process.
//!
//! During shutdown, Python terminates a daemon thread as soon as it needs the GIL. If that thread is running Python
//! code that Rust has called, the whole process aborts. An `atexit` handler therefore waits for such calls to return,
//! and refuses new ones.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread::{self, ThreadId};
use std::time::{Duration, Instant};

use pyo3::exceptions::PySystemExit;
use pyo3::prelude::*;

/// How long the shutdown waits for running calls.
const EXIT_TIMEOUT: Duration = Duration::from_secs(1);

const POLL_INTERVAL: Duration = Duration::from_millis(1);

/// The thread that runs the handlers of `atexit`.
static EXITING_THREAD: OnceLock<ThreadId> = OnceLock::new();

/// Number of [`ExitGuard`]s in all threads.
static GUARDS: AtomicUsize = AtomicUsize::new(0);

/// Delays the exit of the interpreter. Rust code holds one while it runs Python code.
pub(crate) struct ExitGuard(());

impl ExitGuard {
    /// # Errors
    /// `SystemExit`, which ends a thread silently, if another thread has begun the exit.
    pub(crate) fn new() -> PyResult<Self> {
        // The guard is counted before the check, so that the exiting thread either waits for it or is noticed here.
        GUARDS.fetch_add(1, Ordering::SeqCst);
        let guard = Self(());

        match EXITING_THREAD.get() {
            Some(id) if *id != thread::current().id() => Err(exiting()),
            _ => Ok(guard),
        }
    }
}

impl Drop for ExitGuard {
    fn drop(&mut self) {
        GUARDS.fetch_sub(1, Ordering::SeqCst);
    }
}

fn exiting() -> PyErr {
    PySystemExit::new_err("Python is shutting down")
}

/// Runs `function` with the GIL. Replaces `Python::attach`, which crashes once the interpreter has shut down.
///
/// # Errors
/// See [`ExitGuard::new`].
pub(crate) fn attach_unless_exiting<T>(function: impl FnOnce(Python<'_>) -> T) -> PyResult<T> {
    let _guard = ExitGuard::new()?;
    Python::try_attach(function).ok_or_else(exiting)
}

/// Handler for `atexit`: refuses new guards of other threads, and waits for the existing ones.
#[pyfunction]
pub(crate) fn finish_callbacks(py: Python<'_>) {
    EXITING_THREAD.get_or_init(|| thread::current().id());

    let begin = Instant::now();
    py.detach(|| {
        while GUARDS.load(Ordering::SeqCst) > 0 && begin.elapsed() < EXIT_TIMEOUT {
            thread::sleep(POLL_INTERVAL);
        }
    });
}
