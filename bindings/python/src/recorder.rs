//! For the pytest plugin: the timeline, the dump and the healing of a test in Python.
//!
//! All shells and agencies on the same servers report to one `RecorderSlot`, and a `TimelineRecorder` takes its place
//! there.

use std::cell::RefCell;
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use agencysh::unstable::{self, ScriptLine, lock};
use pyo3::prelude::*;
use rhai::Position;

use crate::exit::ExitGuard;
use crate::shell::Shell;
use crate::values::from_json;
use crate::{errors, signals};

/// The number of recorders. Without one, nobody asks for lines.
static RECORDERS: AtomicUsize = AtomicUsize::new(0);

thread_local! {
    /// The line of Python that has made this thread's latest blocking call.
    static CALLER: RefCell<Option<ScriptLine>> = const { RefCell::new(None) };
}

/// Notes the line of Python that is about to block.
pub(crate) fn note_caller(py: Python<'_>) {
    if RECORDERS.load(Ordering::Relaxed) > 0 {
        CALLER.set(caller(py).ok());
    }
}

/// The innermost line outside of this package.
fn caller(py: Python<'_>) -> PyResult<ScriptLine> {
    let _guard = ExitGuard::new()?;
    let mut frame = py.import("sys")?.call_method0("_getframe")?;
    loop {
        let module = frame.getattr("f_globals")?.call_method1("get", ("__name__", ""))?;
        if !module.extract::<String>()?.starts_with("agencysh.") {
            let file: String = frame.getattr("f_code")?.getattr("co_filename")?.extract()?;
            let line: u16 = frame.getattr("f_lineno")?.extract()?;
            return Ok(ScriptLine {
                source: file.into(),
                position: Position::new(line.max(1), 0),
            });
        }
        frame = frame.getattr("f_back")?;
    }
}

/// Watches one test on the servers of a shell, until it is closed.
#[pyclass(frozen, module = "agencysh._agencysh")]
pub(crate) struct TimelineRecorder(Mutex<Option<Arc<unstable::TimelineRecorder>>>);

impl TimelineRecorder {
    /// Runs `work` without the GIL. Ctrl-C ends its waits.
    fn with_recorder<T: Send>(
        &self,
        py: Python<'_>,
        work: impl FnOnce(&unstable::TimelineRecorder) -> T + Send,
    ) -> PyResult<T> {
        let recorder = lock(&self.0).clone().ok_or_else(|| errors::closed(py, "recorder"))?;
        signals::run_interruptible(py, recorder.canceller(), move || work(&recorder))
    }
}

#[pymethods]
impl TimelineRecorder {
    #[new]
    fn new(py: Python<'_>, shell: &Bound<'_, Shell>) -> PyResult<Self> {
        let open = shell.get().open(py)?;
        let slot = Arc::clone(&open.callbacks.handles.recorder);
        let line = || CALLER.with_borrow(Clone::clone);
        let begun = open.with_host(py, |host| unstable::TimelineRecorder::begin(host, slot, line))?;
        let begun = begun.ok_or_else(|| errors::closed(py, "shell"))?;
        let recorder = begun.map_err(|error| errors::from_host(py, &error))?;

        RECORDERS.fetch_add(1, Ordering::Relaxed);
        Ok(Self(Mutex::new(Some(Arc::new(recorder)))))
    }

    /// Takes the timeline and the dump of a test that has just failed, and returns them as a test of `TestRun`.
    fn explain_failure<'py>(
        &self,
        py: Python<'py>,
        name: &str,
        file: PathBuf,
        line: Option<usize>,
        folder: PathBuf,
    ) -> PyResult<Bound<'py, PyAny>> {
        let result = self.with_recorder(py, |recorder| recorder.explain_failure(name, &file, line, &folder))?;
        from_json(py, &result.to_json())
    }

    /// Whether somebody else has started the servers.
    #[getter]
    fn is_attached(&self) -> bool {
        lock(&self.0).as_ref().is_some_and(|recorder| recorder.is_attached())
    }

    /// Whether the test has changed anything on these servers, or has had a request to them fail.
    #[getter]
    fn has_steps(&self) -> bool {
        lock(&self.0).as_ref().is_some_and(|recorder| recorder.has_steps())
    }

    /// Restores the state before the test. Returns whether that has succeeded, and notes for the report.
    fn heal(&self, py: Python<'_>) -> PyResult<(bool, Vec<String>)> {
        self.with_recorder(py, unstable::TimelineRecorder::heal)
    }

    /// Returns whether somebody else has ended the faults that `heal` could not.
    fn has_recovered(&self, py: Python<'_>) -> PyResult<bool> {
        self.with_recorder(py, unstable::TimelineRecorder::has_recovered)
    }

    fn close(&self) {
        let recorder = lock(&self.0).take();
        if let Some(recorder) = recorder {
            RECORDERS.fetch_sub(1, Ordering::Relaxed);
            recorder.end();
            signals::drop_detached(recorder);
        }
    }
}
