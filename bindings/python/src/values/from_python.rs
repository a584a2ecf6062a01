//! Conversion of Python objects.

use std::sync::Arc;

use agencysh::unstable::{LargeInteger, handle, null, to_json};
use pyo3::exceptions::PyTypeError;
use pyo3::prelude::*;
use pyo3::types::{PyBool, PyByteArray, PyBytes, PyDict, PyFloat, PyInt, PyList, PyString, PyTuple};
use rhai::Dynamic;
use serde_json::{Map, Number, Value};

use super::MAX_DEPTH;
use crate::callbacks::Callbacks;
use crate::functions;
use crate::handles::ScriptValue;

/// Converts an object that is not plain data, such as a handle; returns `None` if it has no equivalent.
type Fallback<'a, T> = &'a dyn Fn(&Bound<'_, PyAny>) -> PyResult<Option<T>>;

/// Reason why a value cannot be converted, in either direction.
pub(crate) enum ConversionError {
    /// The object or a part of it has no equivalent.
    Unsupported {
        problem: String,
        /// Path to the part, such as `["shards"][0]`.
        path: String,
    },
    Python(PyErr),
}

impl From<PyErr> for ConversionError {
    fn from(error: PyErr) -> Self {
        Self::Python(error)
    }
}

impl ConversionError {
    pub(super) fn unsupported(problem: impl Into<String>) -> Self {
        Self::Unsupported {
            problem: problem.into(),
            path: String::new(),
        }
    }

    /// Adds the index or key that leads to the unsupported part, on the way out of the recursion.
    pub(super) fn at(mut self, step: impl std::fmt::Debug) -> Self {
        if let Self::Unsupported { path, .. } = &mut self {
            path.insert_str(0, &format!("[{step:?}]"));
        }
        self
    }

    /// Creates a TypeError with the path to the part, beginning with `name`.
    pub(crate) fn into_error(self, name: &str) -> PyErr {
        match self {
            Self::Python(error) => error,
            Self::Unsupported { problem, path } => PyTypeError::new_err(format!("{name}{path}: {problem}")),
        }
    }
}

/// Type of converted values.
trait FromPython: Sized + From<bool> + for<'a> From<&'a str> + From<Vec<Self>> {
    fn null() -> Self;
    fn integer(number: &Bound<'_, PyInt>) -> Result<Self, ConversionError>;
    fn float(number: f64) -> Result<Self, ConversionError>;
    fn bytes(bytes: &[u8]) -> Result<Self, ConversionError>;
    fn object(members: Vec<(String, Self)>) -> Self;
}

/// Converts an object to a value for scripts.
///
/// # Errors
/// An unsupported type.
pub(crate) fn dynamic(object: &Bound<'_, PyAny>, callbacks: &Arc<Callbacks>) -> Result<Dynamic, ConversionError> {
    convert::<Dynamic>(object, MAX_DEPTH, &|object| {
        if object.is_callable() {
            return Ok(Some(functions::pointer(object.clone().unbind(), callbacks)?.into()));
        }
        callbacks.handles.accept(object)
    })
}

/// Converts an object to JSON. As in scripts, a handle becomes its id or its name.
///
/// # Errors
/// An unsupported type.
pub(crate) fn json(object: &Bound<'_, PyAny>) -> Result<Value, ConversionError> {
    convert::<Value>(object, MAX_DEPTH, &|object| {
        let Some(handle) = ScriptValue::handle_of(object)? else {
            return Ok(None);
        };
        Ok(object.py().detach(|| to_json(&handle::key(&handle)?).ok()))
    })
}

/// Converts a string or an iterable of strings.
pub(crate) fn strings(given: &Bound<'_, PyAny>) -> PyResult<Vec<String>> {
    match given.cast::<PyString>() {
        Ok(string) => Ok(vec![string.extract()?]),
        Err(_) => given.try_iter()?.map(|text| text?.extract()).collect(),
    }
}

/// `levels` is the nesting that is still allowed; it also ends the conversion of an object that contains itself.
fn convert<T: FromPython>(
    object: &Bound<'_, PyAny>,
    levels: usize,
    fallback: Fallback<'_, T>,
) -> Result<T, ConversionError> {
    if let Ok(text) = object.cast::<PyString>() {
        return Ok(T::from(&*text.to_cow()?));
    }
    if object.is_none() {
        return Ok(T::null());
    }
    // This is checked before `int`, of which `bool` is a subclass.
    if let Ok(flag) = object.cast::<PyBool>() {
        return Ok(T::from(flag.is_true()));
    }
    if let Ok(number) = object.cast::<PyInt>() {
        return T::integer(number);
    }
    if let Ok(number) = object.cast::<PyFloat>() {
        return T::float(number.value());
    }

    let Some(inner_levels) = levels.checked_sub(1) else {
        return Err(ConversionError::unsupported(format!(
            "values nest at most {MAX_DEPTH} levels deep"
        )));
    };

    if let Ok(members) = object.cast::<PyDict>() {
        return convert_dict(members, inner_levels, fallback);
    }
    if let Ok(items) = object.cast::<PyList>() {
        return convert_sequence(items.iter(), inner_levels, fallback);
    }
    if let Ok(items) = object.cast::<PyTuple>() {
        return convert_sequence(items.iter(), inner_levels, fallback);
    }
    if let Ok(bytes) = object.cast::<PyBytes>() {
        return T::bytes(bytes.as_bytes());
    }
    if let Ok(bytes) = object.cast::<PyByteArray>() {
        return T::bytes(&bytes.to_vec());
    }
    if let Some(value) = fallback(object)? {
        return Ok(value);
    }

    let _guard = crate::exit::ExitGuard::new()?;
    let plain = object
        .py()
        .import("agencysh._values")?
        .call_method1("plain", (object,))?;
    if !plain.is(object) {
        return convert(&plain, inner_levels, fallback);
    }

    Err(ConversionError::unsupported(format!(
        "{} is not None, bool, int, float, str, bytes, list, tuple or dict, nor a path, an enum or a dataclass",
        type_name(object)
    )))
}

fn convert_dict<T: FromPython>(
    dict: &Bound<'_, PyDict>,
    inner_levels: usize,
    fallback: Fallback<'_, T>,
) -> Result<T, ConversionError> {
    let mut members = Vec::with_capacity(dict.len());
    for (key, value) in dict {
        let Ok(key) = key.cast::<PyString>() else {
            let problem = format!("keys must be of type str, not {}: {key}", type_name(&key));
            return Err(ConversionError::unsupported(problem));
        };

        let key = key.to_cow()?.into_owned();
        let value = convert(&value, inner_levels, fallback).map_err(|error| error.at(&key))?;
        members.push((key, value));
    }
    Ok(T::object(members))
}

fn convert_sequence<'py, T: FromPython>(
    items: impl Iterator<Item = Bound<'py, PyAny>>,
    inner_levels: usize,
    fallback: Fallback<'_, T>,
) -> Result<T, ConversionError> {
    let mut elements: Vec<T> = Vec::new();
    for (index, item) in items.enumerate() {
        elements.push(convert(&item, inner_levels, fallback).map_err(|error| error.at(index))?);
    }
    Ok(T::from(elements))
}

fn type_name(object: &Bound<'_, PyAny>) -> String {
    object
        .get_type()
        .name()
        .map_or_else(|_| "this".to_owned(), |name| name.to_string())
}

fn too_large(number: &Bound<'_, PyInt>) -> ConversionError {
    // Python refuses to convert very large ones
    let number = number
        .str()
        .map_or_else(|_| "the integer".to_owned(), |text| text.to_string());
    ConversionError::unsupported(format!("{number} exceeds 64 bits"))
}

impl FromPython for Dynamic {
    fn null() -> Self {
        null()
    }

    fn integer(number: &Bound<'_, PyInt>) -> Result<Self, ConversionError> {
        if let Ok(signed) = number.extract::<i64>() {
            return Ok(signed.into());
        }
        let unsigned = number.extract::<u64>().map_err(|_| too_large(number))?;
        Ok(Self::from(LargeInteger(unsigned)))
    }

    fn float(number: f64) -> Result<Self, ConversionError> {
        Ok(number.into())
    }

    fn bytes(bytes: &[u8]) -> Result<Self, ConversionError> {
        Ok(Self::from_blob(bytes.to_vec()))
    }

    fn object(members: Vec<(String, Self)>) -> Self {
        let members = members.into_iter().map(|(key, value)| (key.into(), value));
        Self::from_map(members.collect())
    }
}

impl FromPython for Value {
    fn null() -> Self {
        Self::Null
    }

    fn integer(number: &Bound<'_, PyInt>) -> Result<Self, ConversionError> {
        if let Ok(signed) = number.extract::<i64>() {
            return Ok(signed.into());
        }
        // JSON in the agency may contain unsigned 64-bit integers
        number.extract::<u64>().map(Self::from).map_err(|_| too_large(number))
    }

    fn float(number: f64) -> Result<Self, ConversionError> {
        Number::from_f64(number)
            .map(Self::Number)
            .ok_or_else(|| ConversionError::unsupported(format!("{number} has no JSON representation")))
    }

    fn bytes(_: &[u8]) -> Result<Self, ConversionError> {
        Err(ConversionError::unsupported("bytes have no JSON representation"))
    }

    fn object(members: Vec<(String, Self)>) -> Self {
        Self::Object(members.into_iter().collect::<Map<_, _>>())
    }
}
