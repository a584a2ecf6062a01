//! `Shell.test`: runs the tests in scripts.

use std::path::PathBuf;
use std::sync::Arc;

use agencysh::unstable::kinds;
use agencysh::unstable::{Observer, TestEvent, TestRun as Run, TestSettings};
use agencysh::{Host, Permissions, Verdict};
use pyo3::exceptions::PyValueError;
use pyo3::prelude::*;
use pyo3::types::PyBool;
use serde_json::Value;

use crate::callbacks::Callbacks;
use crate::errors;
use crate::timeouts::seconds;
use crate::values::from_json;

/// Results of a test run.
///
/// ``passed``, ``flaky`` (passed after a retry), ``failed``, ``unsupported`` (by the emulator), ``skipped``: numbers
/// of tests. ``failures``: number of failed tests and of failures outside of tests. ``success``: whether nothing failed
/// or is unsupported, and a test has passed. ``duration``: in seconds.
/// ``stopped``: ``"interrupted"`` or ``"deadline"`` if that stopped the run, otherwise None.
///
/// ``files`` is a list of dicts:
///
/// * A file has ``file``, ``seed``, ``success``, ``duration``, ``failures`` (those outside of tests), ``skip_reason``,
///   ``output``, ``notes`` and ``tests``, a list of dicts. ``unsupported_phases`` has such dicts for what is
///   unsupported outside of tests.
/// * A test has ``test`` (the name of the function), ``verdict`` (``"passed"``, ``"flaky"``, ``"failed"``,
///   ``"unsupported"``, ``"skipped"``), ``attempts``, ``duration``, ``set_up``, ``tear_down``, ``failures``,
///   ``skip_reason``, ``expected_failure`` (true if it is skipped for that reason), ``output``, ``notes``,
///   ``timeline`` with its ``timeline_summary``, and ``unsupported`` (a list of what the emulator lacks).
/// * A failure has ``phase`` and the attributes of an `AgencyshError`.
///
/// The object is true for a success. Otherwise it is the ``run`` of `TestsFailed`::
///
///     try:
///         shell.test("tests/")
///     except agencysh.TestsFailed as error:
///         print(error.run.failed, "tests have failed")
#[pyclass(frozen, module = "agencysh")]
pub(crate) struct TestRun(pub(crate) Run);

#[pymethods]
impl TestRun {
    /// Number of tests that passed without a retry.
    #[getter]
    fn passed(&self) -> usize {
        self.0.count(Verdict::Passed)
    }

    /// Number of tests that passed after a retry.
    #[getter]
    fn flaky(&self) -> usize {
        self.0.count(Verdict::Flaky)
    }

    /// Number of failed tests.
    #[getter]
    fn failed(&self) -> usize {
        self.0.count(Verdict::Failed)
    }

    /// Number of tests, and of parts outside of tests, that need what the emulator does not support.
    #[getter]
    fn unsupported(&self) -> usize {
        self.0.unsupported()
    }

    /// Number of skipped tests.
    #[getter]
    fn skipped(&self) -> usize {
        self.0.count(Verdict::Skipped)
    }

    /// Number of failed tests and of failures outside of tests.
    #[getter]
    fn failures(&self) -> usize {
        self.0.failures()
    }

    /// Returns whether a test passed, nothing failed or is unsupported, and the deadline did not stop the run.
    #[getter]
    fn success(&self) -> bool {
        self.0.succeeded()
    }

    /// Duration in seconds.
    #[getter]
    fn duration(&self) -> f64 {
        self.0.duration.as_secs_f64()
    }

    /// Reason why the run was stopped: ``"interrupted"``, ``"deadline"``, or None.
    #[getter]
    fn stopped<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, PyAny>> {
        from_json(py, &self.0.to_json()["stopped"])
    }

    /// Results per file: a list of dicts.
    #[getter]
    fn files<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, PyAny>> {
        from_json(py, &self.0.to_json()["files"])
    }

    /// All results as a dict.
    fn to_dict<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, PyAny>> {
        from_json(py, &self.0.to_json())
    }

    fn __bool__(&self) -> bool {
        self.success()
    }

    fn __repr__(&self) -> String {
        let passed = self.passed();
        let flaky = self.flaky();
        let failed = self.failed();
        let unsupported = self.unsupported();
        let skipped = self.skipped();
        format!(
            "<TestRun: {passed} passed, {flaky} flaky, {failed} failed, {unsupported} unsupported, {skipped} skipped>"
        )
    }
}

/// Returns the test files in a directory, and the notes about those that are left out.
#[pyfunction]
pub(crate) fn find_tests(py: Python<'_>, folder: PathBuf) -> PyResult<(Vec<PathBuf>, Vec<String>)> {
    let builder = Host::builder().permissions(Permissions::all());
    let found = py.detach(|| agencysh::unstable::find_tests(&[folder], &builder));
    let found = found.map_err(|error| errors::from_host(py, &error))?;
    Ok((found.files, found.notes))
}

/// Returns the report of the failure of a file that `find_tests` has found, unless it may be executed.
#[pyfunction]
pub(crate) fn refusal_of_found_file(path: PathBuf) -> Option<String> {
    let refusal = agencysh::unstable::check_found_file(&path).err()?;
    Some(refusal.report())
}

/// Returns whether a file forwards to a port that does not exist.
#[pyfunction]
pub(crate) fn lacks_port(path: PathBuf) -> bool {
    let language = agencysh::unstable::CATALOGUE.language();
    agencysh::unstable::classify_file(language, &path).is_err_and(|error| error.kind() == kinds::SCRIPT_MISSING_PORT)
}

/// Returns the backend with which the emulator has all of these features, if there is one.
#[pyfunction]
pub(crate) fn sufficient_backend(features: Vec<String>) -> Option<String> {
    agencysh::unstable::sufficient_backend(features.iter().map(String::as_str)).map(str::to_owned)
}

/// Returns a seed for a run that has none.
#[pyfunction]
pub(crate) fn random_seed() -> u64 {
    agencysh::unstable::random_seed()
}

/// Converts the arguments `timeout` and `jobs` of `Shell.test`.
///
/// # Errors
/// An invalid value.
pub(crate) fn settings(timeout: Option<f64>, jobs: Option<usize>) -> PyResult<TestSettings> {
    let mut settings = TestSettings::default();
    if let Some(timeout) = timeout {
        settings.timeout = seconds("timeout", timeout)?;
    }

    match jobs {
        Some(0) => return Err(PyValueError::new_err("jobs: must be at least 1")),
        Some(jobs) => settings.jobs = jobs,
        None => {}
    }
    Ok(settings)
}

/// Passes test events to the `on_event` function.
pub(crate) struct EventCallback {
    pub(crate) function: Option<Py<PyAny>>,
    pub(crate) callbacks: Arc<Callbacks>,
}

impl EventCallback {
    /// Passes an event; returns false if the function returns False.
    fn send(&self, event: &Value) -> bool {
        let Some(function) = &self.function else { return true };

        let mut should_run = true;
        self.callbacks.notify(|py| {
            let result = function.bind(py).call1((from_json(py, event)?,))?;
            if let Ok(flag) = result.cast::<PyBool>() {
                should_run = flag.is_true();
            }
            Ok(())
        });
        should_run
    }
}

impl Observer for EventCallback {
    fn should_run(&self, file: &str, test: &str) -> bool {
        self.send(&TestEvent::TestBegan { file, test }.to_json())
    }

    fn on_event(&self, event: TestEvent<'_>) {
        // `should_run` has sent the start of a test
        if !matches!(event, TestEvent::TestBegan { .. }) {
            self.send(&event.to_json());
        }
    }
}
