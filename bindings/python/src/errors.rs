//! Conversion of errors to Python exceptions; the classes are in `_errors.py`.

use agencysh::HostError;
use agencysh::unstable::kinds;
use agencysh::unstable::{ClientError, ErrorName, NativeError, OwnerProcess, ScriptError};
use pyo3::exceptions::PyRuntimeError;
use pyo3::prelude::*;
use pyo3::sync::PyOnceLock;
use pyo3::types::{PyDict, PyType};

use crate::exit::ExitGuard;
use crate::harness::HarnessException;
use crate::values::{self, from_json};

const MODULE: &str = "agencysh._errors";

/// Error of an agency operation with a Python callback.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Failure {
    #[error(transparent)]
    Client(#[from] ClientError),
    #[error(transparent)]
    Python(#[from] PyErr),
}

/// Exception for an error outside of scripts.
pub(crate) fn from_native(py: Python<'_>, error: NativeError) -> PyErr {
    from_host(py, &HostError::from(error))
}

/// Exception for an error of an agency operation.
pub(crate) fn from_client(py: Python<'_>, error: ClientError) -> PyErr {
    from_native(py, error.into())
}

/// Exception for an error of a host.
pub(crate) fn from_host(py: Python<'_>, error: &HostError) -> PyErr {
    let exception = new_exception(py, error).unwrap_or_else(|error| error);
    let source = std::error::Error::source(error).and_then(|source| source.downcast_ref::<HarnessException>());
    if let Some(source) = source {
        let cause = source.exception.clone_ref(py);
        if ends_run(py, &cause) {
            return cause;
        }
        exception.set_cause(py, Some(cause));
    }
    exception
}

fn new_exception(py: Python<'_>, error: &HostError) -> PyResult<PyErr> {
    static FROM_MEMBERS: PyOnceLock<Py<PyAny>> = PyOnceLock::new();
    let _guard = ExitGuard::new()?;

    let from_members = FROM_MEMBERS.import(py, MODULE, "from_members")?;
    let members = from_json(py, &error.to_json())?;
    let exception = from_members.call1((members, agencysh::unstable::script_error(error).is_some()))?;
    Ok(PyErr::from_value(exception))
}

/// Adds the script's error, with its location, to the causes of the exception of a Python function.
pub(crate) fn with_script_error(py: Python<'_>, original: PyErr, script_error: &PyErr) -> PyErr {
    static ADD: PyOnceLock<Py<PyAny>> = PyOnceLock::new();
    let added = ExitGuard::new().and_then(|_guard| {
        let add = ADD.import(py, MODULE, "add_script_error")?;
        add.call1((original.value(py), script_error.value(py)))
    });
    match added {
        Ok(_) => original,
        Err(error) => error,
    }
}

/// The error that a script gets when a Python function raises.
pub(crate) fn describe(py: Python<'_>, error: &PyErr) -> NativeError {
    // Formatting an exception runs its code, which may fail in turn.
    to_native(py, error).unwrap_or_else(|_| {
        let name = error
            .get_type(py)
            .name()
            .map(|name| name.to_string())
            .unwrap_or_default();
        NativeError::plain(format!("python.{name}"), name)
    })
}

fn to_native(py: Python<'_>, error: &PyErr) -> PyResult<NativeError> {
    static TO_MEMBERS: PyOnceLock<Py<PyAny>> = PyOnceLock::new();
    let exception = error.clone_ref(py).into_value(py);
    let members = TO_MEMBERS.import(py, MODULE, "to_members")?.call1((exception,))?;
    let (kind, message, error_num, code, context): (String, String, _, _, Bound<'_, PyDict>) = members.extract()?;

    let mut described = ScriptError::new(kind, message);
    described.error_num = error_num;
    described.code = code;
    for (key, value) in context {
        let value = values::json(&value).unwrap_or_else(|_| value.to_string().into());
        described.context.insert(key.to_string(), value);
    }
    Ok(described.into())
}

/// Returns whether an exception must abort the run, so that the script cannot catch it.
pub(crate) fn ends_run(py: Python<'_>, error: &PyErr) -> bool {
    static ENDS_RUN: PyOnceLock<Py<PyAny>> = PyOnceLock::new();
    let ends_run = ENDS_RUN.import(py, MODULE, "ends_run");
    ends_run
        .and_then(|check| check.call1((error.value(py),))?.is_truthy())
        .unwrap_or(true)
}

/// Returns whether an exception ends the running test, so that the script cannot catch it.
pub(crate) fn ends_test(py: Python<'_>, error: &PyErr) -> bool {
    static CLASS: PyOnceLock<Py<PyType>> = PyOnceLock::new();
    let class = CLASS.import(py, MODULE, "TestEnded");
    class.is_ok_and(|class| error.is_instance(py, class.as_any()))
}

/// Creates an exception of this class in `_errors.py` and sets one attribute.
pub(crate) fn with_attribute<'py>(
    py: Python<'py>,
    class: &str,
    message: String,
    attribute: &str,
    value: impl IntoPyObject<'py>,
) -> PyErr {
    let created = ExitGuard::new().and_then(|_guard| {
        let exception = py.import(MODULE)?.getattr(class)?.call1((message,))?;
        exception.setattr(attribute, value)?;
        Ok(exception)
    });
    match created {
        Ok(exception) => PyErr::from_value(exception),
        Err(error) => error,
    }
}

/// Fails in a forked child, which must not use objects of its parent.
pub(crate) fn check_owner(py: Python<'_>, owner: OwnerProcess) -> PyResult<()> {
    owner.check().map_err(|forked| from_host(py, &forked.into()))
}

/// Exception for the use of a closed object.
pub(crate) fn closed(py: Python<'_>, object: &str) -> PyErr {
    let message = format!("the {object} has been closed");
    from_native(
        py,
        NativeError::without_number(kinds::HOST_CLOSED, ErrorName::Error, message),
    )
}

/// Exception for a shell that would wait for itself.
pub(crate) fn busy() -> PyErr {
    PyRuntimeError::new_err(
        "this shell is running the script that made this call: use another shell here, or its agency",
    )
}

/// The error for a call that waits for a run which does not end.
pub(crate) fn blocked() -> PyErr {
    PyRuntimeError::new_err(
        "this shell is past its deadline in a Python function, which may be waiting for this call: \
         use another shell here",
    )
}
