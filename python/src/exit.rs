//! The exit of the interpreter. It ends daemon threads when they need the GIL, which aborts the process if they are inside a callback.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread::{self, ThreadId};
use std::time::{Duration, Instant};

use pyo3::prelude::*;

/// Time that running callbacks get to return.
const EXIT_TIMEOUT: Duration = Duration::from_secs(1);

const POLL_INTERVAL: Duration = Duration::from_millis(1);

/// The thread that runs the handlers of `atexit`.
static EXITING_THREAD: OnceLock<ThreadId> = OnceLock::new();

static RUNNING_CALLBACKS: AtomicUsize = AtomicUsize::new(0);

/// Runs `function` with the GIL; `None` on other threads than the exiting one, once the exit has begun.
pub(crate) fn attach_unless_exiting<T>(function: impl FnOnce(Python<'_>) -> T) -> Option<T> {
    RUNNING_CALLBACKS.fetch_add(1, Ordering::SeqCst);
    let _running = CallbackGuard;
    let is_too_late = EXITING_THREAD.get().is_some_and(|id| *id != thread::current().id());
    if is_too_late { None } else { Python::try_attach(function) }
}

struct CallbackGuard;

impl Drop for CallbackGuard {
    fn drop(&mut self) {
        RUNNING_CALLBACKS.fetch_sub(1, Ordering::SeqCst);
    }
}

/// Handler for `atexit`.
#[pyfunction]
pub(crate) fn finish_callbacks(py: Python<'_>) {
    EXITING_THREAD.get_or_init(|| thread::current().id());
    let begin = Instant::now();
    py.detach(|| {
        while RUNNING_CALLBACKS.load(Ordering::SeqCst) > 0 && begin.elapsed() < EXIT_TIMEOUT {
            thread::sleep(POLL_INTERVAL);
        }
    });
}
