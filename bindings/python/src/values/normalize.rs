//! Settings accept more types than values do: paths, and any mapping.

use pyo3::prelude::*;
use pyo3::types::{PyDict, PyList, PyString, PyTuple};

/// Converts `os.PathLike` objects to strings and other mappings to dicts, recursively.
pub(crate) fn normalize<'py>(value: &Bound<'py, PyAny>) -> PyResult<Bound<'py, PyAny>> {
    let py = value.py();
    if value.is_instance_of::<PyString>() {
        return Ok(value.clone());
    }
    if value.is_instance_of::<PyList>() || value.is_instance_of::<PyTuple>() {
        let items = value.try_iter()?.map(|item| normalize(&item?));
        return Ok(PyList::new(py, items.collect::<PyResult<Vec<_>>>()?)?.into_any());
    }
    if value.hasattr("__fspath__")? {
        return value.call_method0("__fspath__");
    }

    if value.hasattr("keys")? {
        let members = PyDict::new(py);
        for key in value.call_method0("keys")?.try_iter()? {
            let key = key?;
            members.set_item(&key, normalize(&value.get_item(&key)?)?)?;
        }
        return Ok(members.into_any());
    }

    Ok(value.clone())
}
