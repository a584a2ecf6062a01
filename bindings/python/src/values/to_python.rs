//! Conversion to Python objects.

use std::collections::HashMap;
use std::time::Instant;

use agencysh::unstable::handle::HandleType;
use agencysh::unstable::{DataHandle, LargeInteger, of_tree, to_plain};
use pyo3::prelude::*;
use pyo3::types::{PyBool, PyBytes, PyDict, PyFloat, PyInt, PyList, PyString};
use rhai::{Array, Blob, Dynamic, ImmutableString, Map};
use serde_json::Value;

use super::MAX_DEPTH;
use super::from_python::ConversionError;
use crate::handles::Handles;

/// Keys beyond this number are data, such as ids, and rarely occur again.
const MAX_SHARED_KEYS: usize = 1024;

/// The keys of the dicts of one conversion. Sharing them, as Python's `json` does, saves their memory and hashing.
struct Keys<'py> {
    py: Python<'py>,
    known: HashMap<Box<str>, Bound<'py, PyString>, foldhash::fast::RandomState>,
}

impl<'py> Keys<'py> {
    fn new(py: Python<'py>) -> Self {
        let known = HashMap::default();
        Self { py, known }
    }

    fn get(&mut self, key: &str) -> Bound<'py, PyString> {
        if let Some(known) = self.known.get(key) {
            return known.clone();
        }
        if self.known.len() >= MAX_SHARED_KEYS {
            self.known.clear();
        }
        let new = PyString::new(self.py, key);
        self.known.insert(key.into(), new.clone());
        new
    }
}

/// Converts JSON.
pub(crate) fn from_json<'py>(py: Python<'py>, value: &Value) -> PyResult<Bound<'py, PyAny>> {
    convert_json(&mut Keys::new(py), value)
}

fn convert_json<'py>(keys: &mut Keys<'py>, value: &Value) -> PyResult<Bound<'py, PyAny>> {
    let py = keys.py;
    Ok(match value {
        Value::Null => py.None().into_bound(py),
        Value::Bool(flag) => PyBool::new(py, *flag).to_owned().into_any(),
        Value::Number(number) => match (number.as_i64(), number.as_u64()) {
            (Some(integer), _) => PyInt::new(py, integer).into_any(),
            (None, Some(integer)) => PyInt::new(py, integer).into_any(),
            (None, None) => PyFloat::new(py, number.as_f64().unwrap_or(f64::NAN)).into_any(),
        },
        Value::String(text) => PyString::new(py, text).into_any(),
        Value::Array(items) => {
            let list = PyList::empty(py);
            for item in items {
                list.append(convert_json(keys, item)?)?;
            }
            list.into_any()
        }
        Value::Object(members) => {
            let dict = PyDict::new(py);
            for (key, value) in members {
                dict.set_item(keys.get(key), convert_json(keys, value)?)?;
            }
            dict.into_any()
        }
    })
}

/// Converts a value of a script. `deadline` applies to the methods of the handles in it.
///
/// # Errors
/// The value contains a function, or something else that Python cannot hold. The TypeError has its path.
pub(crate) fn from_dynamic<'py>(
    py: Python<'py>,
    value: &Dynamic,
    handles: &Handles,
    deadline: Option<Instant>,
) -> PyResult<Bound<'py, PyAny>> {
    convert(&mut Keys::new(py), value, handles, deadline, MAX_DEPTH)
        .map_err(|error| error.into_error("the script's value"))
}

/// `levels` is the nesting that is still allowed.
fn convert<'py>(
    keys: &mut Keys<'py>,
    value: &Dynamic,
    handles: &Handles,
    deadline: Option<Instant>,
    levels: usize,
) -> Result<Bound<'py, PyAny>, ConversionError> {
    let py = keys.py;
    if let Ok(number) = value.as_int() {
        return Ok(PyInt::new(py, number).into_any());
    }
    if let Some(number) = LargeInteger::of(value) {
        return Ok(PyInt::new(py, number.0).into_any());
    }
    if value.is_unit() {
        return Ok(py.None().into_bound(py));
    }
    if let Ok(flag) = value.as_bool() {
        return Ok(PyBool::new(py, flag).to_owned().into_any());
    }
    if let Ok(number) = value.as_float() {
        return Ok(PyFloat::new(py, number).into_any());
    }
    if let Some(text) = value.read_lock::<ImmutableString>() {
        return Ok(PyString::new(py, &text).into_any());
    }
    if let Ok(letter) = value.as_char() {
        return Ok(PyString::new(py, letter.encode_utf8(&mut [0; 4])).into_any());
    }

    let Some(inner_levels) = levels.checked_sub(1) else {
        let problem = format!("values nest at most {MAX_DEPTH} levels deep");
        return Err(ConversionError::unsupported(problem));
    };

    if let Some(items) = value.read_lock::<Array>() {
        let list = PyList::empty(py);
        for (index, item) in items.iter().enumerate() {
            let item = convert(keys, item, handles, deadline, inner_levels).map_err(|error| error.at(index))?;
            list.append(item)?;
        }
        return Ok(list.into_any());
    }

    if let Some(members) = value.read_lock::<Map>() {
        let dict = PyDict::new(py);
        for (key, value) in members.iter() {
            let key = key.as_str();
            let value = convert(keys, value, handles, deadline, inner_levels).map_err(|error| error.at(key))?;
            dict.set_item(keys.get(key), value)?;
        }
        return Ok(dict.into_any());
    }

    if let Some(bytes) = value.read_lock::<Blob>() {
        return Ok(PyBytes::new(py, &bytes).into_any());
    }
    if let Some(noun) = DataHandle::of(value).and_then(|handle| handle.opaque_noun()) {
        let problem = format!("{noun} cannot be converted to Python");
        return Err(ConversionError::unsupported(problem));
    }
    if value.is::<DataHandle>() || of_tree(value).is_some() {
        return convert(keys, &to_plain(value), handles, deadline, inner_levels);
    }
    if let Some(handle_type) = HandleType::of(value) {
        return Ok(handles.wrap(py, handle_type, value.flatten_clone(), deadline)?);
    }

    let problem = format!("a value of type {} cannot be converted to Python", value.type_name());
    Err(ConversionError::unsupported(problem))
}
