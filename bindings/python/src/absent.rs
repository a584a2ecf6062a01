//! `ABSENT`, the value of a missing key.

use pyo3::prelude::*;
use pyo3::sync::PyOnceLock;

/// Class of `ABSENT`, the value of a missing key, to distinguish it from null (None). It is false.
#[pyclass(frozen, module = "agencysh")]
pub(crate) struct Absent;

#[pymethods]
impl Absent {
    fn __bool__(&self) -> bool {
        false
    }

    fn __repr__(&self) -> &'static str {
        "ABSENT"
    }

    /// Names the global variable, so that `copy` and `pickle` preserve the singleton.
    fn __reduce__(&self) -> &'static str {
        "ABSENT"
    }
}

/// Returns the singleton.
pub(crate) fn absent(py: Python<'_>) -> PyResult<Py<Absent>> {
    static ABSENT: PyOnceLock<Py<Absent>> = PyOnceLock::new();
    Ok(ABSENT.get_or_try_init(py, || Py::new(py, Absent))?.clone_ref(py))
}
