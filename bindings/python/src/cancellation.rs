//! `CancelToken`: cancels one call.

use pyo3::prelude::*;
use pyo3::types::{PyDict, PyTuple};

/// Cancels one piece of work from any thread, even before it has begun::
///
///     token = agencysh.CancelToken()
///     threading.Timer(5, token.cancel).start()
///     token.run(shell.run, "soak.rhai")
#[pyclass(frozen, module = "agencysh")]
pub(crate) struct CancelToken(agencysh::CancelToken);

#[pymethods]
impl CancelToken {
    #[new]
    fn new() -> Self {
        Self(agencysh::CancelToken::default())
    }

    /// Calls a function on this thread, and returns its value.
    ///
    /// Once the token is cancelled, its scripts and its operations on agencies and clusters raise `Interrupted`, and
    /// its test runs `TestsFailed`. Other calls of the same shells are not affected.
    #[pyo3(signature = (function, /, *arguments, **keywords))]
    fn run<'py>(
        &self,
        function: &Bound<'py, PyAny>,
        arguments: &Bound<'py, PyTuple>,
        keywords: Option<&Bound<'py, PyDict>>,
    ) -> PyResult<Bound<'py, PyAny>> {
        self.0.run(|| function.call(arguments, keywords))
    }

    /// Cancels the work for good, and returns without waiting for its end.
    fn cancel(&self) {
        self.0.cancel();
    }
}
