//! Calls of asyncio, each of which can be cancelled alone.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::{self, ThreadId};

use agencysh::unstable::lock;
use pyo3::prelude::*;

use crate::cancellation;
use crate::shell::Shell;

/// A call of a shell that asyncio runs on another thread.
#[pyclass(frozen, module = "agencysh")]
#[derive(Default)]
pub(crate) struct AsyncCall {
    cancelled: Arc<AtomicBool>,
    /// The thread that runs the call at this moment.
    thread: Mutex<Option<ThreadId>>,
}

#[pymethods]
impl AsyncCall {
    #[new]
    fn new(shell: &Bound<'_, Shell>) -> PyResult<Self> {
        shell.get().check_idle(shell.py())?;
        Ok(Self::default())
    }

    /// Calls the function on this thread.
    fn run<'py>(&self, function: &Bound<'py, PyAny>) -> PyResult<Bound<'py, PyAny>> {
        *lock(&self.thread) = Some(thread::current().id());
        cancellation::set_flag(Some(Arc::clone(&self.cancelled)));

        let result = function.call0();

        cancellation::set_flag(None);
        // The next call on this thread is a different one.
        *lock(&self.thread) = None;
        result
    }

    /// Ends the call, but no other run of the shell.
    fn cancel(&self, shell: &Bound<'_, Shell>) {
        // A run that begins later sees the mark.
        self.cancelled.store(true, Ordering::SeqCst);

        // The lock is held until the interrupt is sent, so that the call cannot end before that.
        let thread = lock(&self.thread);
        if let Some(thread) = *thread {
            shell.get().interrupt_run_of(thread);
        }
    }
}
