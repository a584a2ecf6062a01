//! Python functions that scripts call, and their exceptions.

use std::cell::RefCell;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock};

use agencysh::unstable::kinds;
use agencysh::unstable::{NativeError, RecorderSlot, RunControl, lock};
use agencysh::{HostError, InterruptHandle, Stop};
use pyo3::prelude::*;
use pyo3::pyclass::{PyTraverseError, PyVisit};
use rhai::NativeCallContext;

use crate::errors;
use crate::exit::attach_unless_exiting;
use crate::handles::Handles;

/// Maximum number of stored exceptions that scripts may have caught.
const MAX_EXCEPTIONS: usize = 64;

/// Key in an error's context with the number of the exception.
const EXCEPTION_KEY: &str = "python_exception";

thread_local! {
    /// Shells whose callbacks run on this thread, innermost last.
    static ACTIVE: RefCell<Vec<u64>> = const { RefCell::new(Vec::new()) };
}

/// Runs the callbacks of one shell and stores their exceptions.
pub(crate) struct Callbacks {
    /// Identifies the shell in `ACTIVE`.
    shell: u64,
    interrupts: OnceLock<InterruptHandle>,
    exceptions: Mutex<Exceptions>,
    /// All functions, for the garbage collector.
    functions: Mutex<Vec<Arc<Py<PyAny>>>>,
    /// The handles among the arguments of the functions and the results of runs.
    pub(crate) handles: Handles,
}

#[derive(Default)]
struct Exceptions {
    next_number: i64,
    /// Exceptions of called functions, by number; scripts may catch them.
    catchable: Vec<(i64, PyErr)>,
    /// An exception that scripts cannot catch. It comes from a callback such as `output`, or has a class that aborts
    /// the run.
    uncaught: Option<PyErr>,
}

impl Callbacks {
    pub(crate) fn new(recorder: Arc<RecorderSlot>) -> Self {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        Self {
            shell: NEXT.fetch_add(1, Ordering::Relaxed),
            interrupts: OnceLock::new(),
            exceptions: Mutex::default(),
            functions: Mutex::default(),
            handles: Handles::new(recorder),
        }
    }

    /// Shares a function with the host.
    pub(crate) fn share(&self, function: Py<PyAny>) -> Arc<Py<PyAny>> {
        let function = Arc::new(function);
        let mut functions = lock(&self.functions);
        functions.push(Arc::clone(&function));
        function
    }

    /// Shows the functions to the garbage collector.
    pub(crate) fn traverse(&self, visit: &PyVisit<'_>) -> Result<(), PyTraverseError> {
        // The functions are locked only while the shell is created.
        let Ok(functions) = self.functions.try_lock() else {
            return Ok(());
        };
        functions.iter().try_for_each(|function| visit.call(&**function))
    }

    /// Sets the handle that aborts a run after an exception.
    pub(crate) fn interrupt_with(&self, handle: InterruptHandle) {
        self.interrupts.get_or_init(|| handle);
    }

    /// Returns whether this thread is inside a callback of this shell.
    pub(crate) fn is_in_callback(&self) -> bool {
        ACTIVE.with_borrow(|active| active.contains(&self.shell))
    }

    /// Runs a Python function; `None` if the interpreter has shut down.
    fn call<T>(&self, function: impl FnOnce(Python<'_>) -> PyResult<T> + Send) -> Option<PyResult<T>> {
        ACTIVE.with_borrow_mut(|active| active.push(self.shell));
        let guard = ActiveGuard;
        let result = agencysh::unstable::on_caller_stack(|| attach_unless_exiting(function).ok());
        drop(guard);
        result
    }

    /// Runs a Python function outside of the script's control flow: an exception aborts the run.
    pub(crate) fn notify(&self, function: impl FnOnce(Python<'_>) -> PyResult<()> + Send) {
        if let Some(Err(error)) = self.call(function) {
            self.abort(error);
        }
    }

    /// Stores an exception and aborts the run, or all tests.
    fn abort(&self, error: PyErr) {
        lock(&self.exceptions).uncaught.get_or_insert(error);
        if let Some(handle) = self.interrupts.get() {
            handle.interrupt();
        }
    }

    /// Runs a Python function that a script called. An exception becomes an error that the script can catch.
    ///
    /// The run is aborted instead if the exception comes from a test framework, or does not derive from `Exception`,
    /// like `KeyboardInterrupt`.
    pub(crate) fn call_function<T>(
        &self,
        run: &RunControl,
        call: Option<&NativeCallContext<'_>>,
        function: impl FnOnce(Python<'_>) -> PyResult<T> + Send,
    ) -> Result<T, NativeError> {
        // The script may have caught the error that ended the run.
        run.check_run()?;

        let error = match self.call(function).ok_or_else(python_has_ended)? {
            Ok(value) => return Ok(value),
            Err(error) => error,
        };

        let inspected = agencysh::unstable::on_caller_stack(|| {
            attach_unless_exiting(|py| {
                (
                    errors::describe(py, &error),
                    errors::ends_run(py, &error),
                    errors::ends_test(py, &error),
                )
            })
            .ok()
        });
        let (described, ends_run, ends_test) = inspected.ok_or_else(python_has_ended)?;

        if ends_test && let Some(call) = call {
            return Err(agencysh::unstable::abort(call, described.kind(), described.message()).into());
        }
        if ends_run {
            // Scripts can catch an interrupt, but not this stop.
            run.stop_run(Stop::Interrupted);
            self.abort(error);
            return Err(described);
        }

        let number = self.store_exception(error);
        Err(described.with_context(EXCEPTION_KEY, number))
    }

    /// Keeps the exception of a function in case the script does not catch its error, and returns its number.
    fn store_exception(&self, error: PyErr) -> i64 {
        let mut exceptions = lock(&self.exceptions);
        let number = exceptions.next_number;
        exceptions.next_number += 1;

        if exceptions.catchable.len() == MAX_EXCEPTIONS {
            exceptions.catchable.remove(0);
        }
        exceptions.catchable.push((number, error));
        number
    }

    /// Returns the exception for a failed run. If a Python callback caused the error, this is the original exception.
    pub(crate) fn exception_of_run(&self, py: Python<'_>, error: &HostError) -> PyErr {
        if let Some(exception) = self.take_uncaught() {
            return exception;
        }

        let exception = errors::from_host(py, error);
        match agencysh::unstable::script_error(error).and_then(|script| self.take_exception(&script.context)) {
            Some(original) => errors::with_script_error(py, original, &exception),
            None => exception,
        }
    }

    /// Takes the exception behind an error that the script did not catch.
    fn take_exception(&self, context: &serde_json::Map<String, serde_json::Value>) -> Option<PyErr> {
        let number = context.get(EXCEPTION_KEY)?.as_i64()?;
        let mut exceptions = lock(&self.exceptions);
        let index = exceptions.catchable.iter().position(|(known, _)| *known == number)?;
        Some(exceptions.catchable.remove(index).1)
    }

    /// Takes the exception that aborted the run.
    pub(crate) fn take_uncaught(&self) -> Option<PyErr> {
        lock(&self.exceptions).uncaught.take()
    }

    /// Drops the exceptions that a finished run has caught.
    pub(crate) fn clear(&self) {
        let exceptions = std::mem::take(&mut lock(&self.exceptions).catchable);
        // They are dropped after unlocking, as this may run Python code.
        drop(exceptions);
    }
}

fn python_has_ended() -> NativeError {
    NativeError::internal(kinds::PYTHON_ENDED, "Python has shut down")
}

/// Removes the innermost callback, even after a panic.
struct ActiveGuard;

impl Drop for ActiveGuard {
    fn drop(&mut self) {
        ACTIVE.with_borrow_mut(Vec::pop);
    }
}
