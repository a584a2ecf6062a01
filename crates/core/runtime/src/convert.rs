//! Conversion between Rhai values and JSON or VelocyPack, as in the table of docs/reference/values.md.

use std::cell::RefCell;

use agencysh_store::vpack::Document;
use serde::ser::Error;
use serde::{Serialize, Serializer};
use serde_json::Value;

use super::handle::{self, HandleType};
use super::large_integer::LargeInteger;
use super::tree::{of_tree, to_tree};
use super::{DataHandle, HandleContent};
use crate::prelude::*;
use crate::read_secrets::remember_member;

/// Maximum nesting depth of converted values.
const MAX_DEPTH: usize = 256;

/// The tag of [`null`]. Positive tags are the numbers of errors.
const NULL_TAG: i32 = -1;

/// Returns the `()` that stands for null in data.
///
/// Rhai has the same `()` for null and for a missing value. JavaScript tells them apart, so this one has a tag.
pub fn null() -> Dynamic {
    let mut value = Dynamic::UNIT;
    value.set_tag(NULL_TAG);
    value
}

/// Returns whether a value is the result of [`null`], rather than any other `()`.
pub fn is_null(value: &Dynamic) -> bool {
    value.is_unit() && value.tag() == NULL_TAG
}

/// Creates a map with the given members.
pub fn map_of<const N: usize>(members: [(&str, Dynamic); N]) -> Map {
    let mut map = Map::new();
    map.extend(members.into_iter().map(|(key, value)| (key.into(), value)));
    map
}

/// Converts the headers of a response.
pub fn headers_map(headers: Vec<(String, String)>) -> Dynamic {
    headers
        .into_iter()
        .map(|(name, value)| (name.into(), value.into()))
        .inspect(|(name, value): &(rhai::Identifier, Dynamic)| remember_member(name, value))
        .collect::<Map>()
        .into()
}

/// Returns the member of a map if it is a string.
pub fn string_member(map: &Map, key: &str) -> Option<String> {
    map.get(key)?.clone().into_string().ok()
}

/// Returns the member of a map if it is an integer.
pub fn int_member(map: &Map, key: &str) -> Option<INT> {
    map.get(key)?.as_int().ok()
}

/// Parsed JSON on its way to `js`, whose objects keep the order of their members. Rhai's maps would sort them.
#[derive(Clone)]
pub struct OrderedJson(pub std::sync::Arc<Value>);

/// Converts JSON to a script value.
pub fn from_json(value: Value) -> Dynamic {
    match value {
        Value::Array(elements) => elements.into_iter().map(from_json).collect::<Array>().into(),
        Value::Object(members) => {
            let members = members.into_iter().map(|(key, value)| {
                let value = from_json(value);
                remember_member(&key, &value);
                (key.into(), value)
            });
            members.collect::<Map>().into()
        }
        Value::String(text) => text.into(),
        scalar => to_tree(&scalar.into()),
    }
}

/// Converts VelocyPack to a script value. Binary data becomes a blob, and `scalar` converts what JSON has too.
pub fn from_vpack(document: Document, scalar: fn(Value) -> Dynamic) -> Dynamic {
    match document {
        Document::Scalar(value) => scalar(value),
        Document::Binary(bytes) => Dynamic::from_blob(bytes),
        Document::Array(elements) => {
            let elements = elements.into_iter().map(|element| from_vpack(element, scalar));
            elements.collect::<Array>().into()
        }
        Document::Object(members) => {
            let mut map = Map::new();
            for (key, value) in members {
                let value = from_vpack(value, scalar);
                remember_member(&key, &value);
                map.insert((&*key).into(), value);
            }
            map.into()
        }
    }
}

/// Converts a script value to JSON. NaN and infinities become null, and blobs become arrays of numbers. A handle
/// with an id or a name, such as a server, becomes that.
///
/// # Errors
/// `argument.invalid` for functions and other custom types, with their path.
pub fn to_json(value: &Dynamic) -> Result<Value> {
    to_json_within(value, MAX_DEPTH).map_err(Refusal::into_error)
}

/// Why a value has no JSON form.
enum Refusal {
    TooDeep,
    Part {
        noun: String,
        /// Such as `["shards"][0]`.
        path: String,
    },
}

impl Refusal {
    fn of(noun: String) -> Self {
        Self::Part {
            noun,
            path: String::new(),
        }
    }

    /// Adds the index or key that leads to the part, on the way out of the recursion.
    fn at(mut self, step: impl std::fmt::Debug) -> Self {
        if let Self::Part { path, .. } = &mut self {
            path.insert_str(0, &format!("[{step:?}]"));
        }
        self
    }

    fn into_error(self) -> NativeError {
        let subject = match self {
            Self::TooDeep => format!("a value nested deeper than {MAX_DEPTH} levels"),
            Self::Part { noun, path } if path.is_empty() => noun,
            Self::Part { noun, path } => format!("{noun} at {path}"),
        };
        NativeError::bad_parameter(format!("{subject} cannot be represented in JSON"))
    }
}

/// Serializes a value to the same JSON as [`to_json`], but without copying the value.
pub struct AsJson<'a> {
    /// The whole value, of which `value` is a part.
    root: &'a Dynamic,
    value: &'a Dynamic,
    /// The levels of nesting that are still allowed, including this value.
    levels: usize,
    /// The error for a value that cannot be converted.
    error: &'a RefCell<Option<NativeError>>,
}

impl<'a> AsJson<'a> {
    /// Wraps a value. If it cannot be represented in JSON, `error` gets the reason.
    pub fn new(value: &'a Dynamic, error: &'a RefCell<Option<NativeError>>) -> Self {
        Self {
            root: value,
            value,
            levels: MAX_DEPTH,
            error,
        }
    }

    /// Wraps an element or member, which may be nested `levels` deep.
    fn part<'p>(&'p self, value: &'p Dynamic, levels: usize) -> AsJson<'p> {
        AsJson {
            root: self.root,
            value,
            levels,
            error: self.error,
        }
    }
}

impl Serialize for AsJson<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if let Some(below) = self.levels.checked_sub(1) {
            if let Some(text) = self.value.read_lock::<ImmutableString>() {
                return serializer.serialize_str(&text);
            }
            if let Some(json) = of_tree(self.value) {
                return json.serialize(serializer);
            }
            if let Some(items) = self.value.read_lock::<Array>() {
                return serializer.collect_seq(items.iter().map(|item| self.part(item, below)));
            }
            if let Some(map) = self.value.read_lock::<Map>() {
                let members = map.iter().map(|(key, value)| (key.as_str(), self.part(value, below)));
                return serializer.collect_map(members);
            }
        }

        // All other values are small or rare, and are converted first.
        match to_json_within(self.value, self.levels) {
            Ok(json) => json.serialize(serializer),
            Err(refusal) => {
                // The error of a serializer can only hold a message. Converting the whole value finds the path.
                let error = to_json(self.root).err().unwrap_or_else(|| refusal.into_error());
                self.error.replace(Some(error));
                Err(S::Error::custom("not JSON"))
            }
        }
    }
}

/// Converts a value that has at most `levels` levels of nesting, including itself. The limit also ends the recursion
/// into a handle that contains itself.
fn to_json_within(value: &Dynamic, levels: usize) -> Result<Value, Refusal> {
    let below = levels.checked_sub(1).ok_or(Refusal::TooDeep)?;

    Ok(if value.is_unit() {
        Value::Null
    } else if let Ok(flag) = value.as_bool() {
        flag.into()
    } else if let Ok(number) = value.as_int() {
        number.into()
    } else if let Ok(number) = value.as_float() {
        number.into()
    } else if let Some(text) = value.read_lock::<ImmutableString>() {
        text.as_str().into()
    } else if let Ok(letter) = value.as_char() {
        letter.to_string().into()
    } else if let Some(items) = value.read_lock::<Array>() {
        array_to_json(&items, below)?
    } else if let Some(map) = value.read_lock::<Map>() {
        object_to_json(map.iter().map(|(key, value)| (key.as_str(), value)), below)?
    } else if let Some(blob) = value.read_lock::<Blob>() {
        blob.iter().copied().collect()
    } else if let Some(json) = of_tree(value) {
        json.into()
    } else if let Some(number) = value.read_lock::<LargeInteger>() {
        number.0.into()
    } else if let Some(handle) = DataHandle::of(value) {
        match handle.data() {
            HandleContent::Null => Value::Null,
            HandleContent::Opaque(noun) => return Err(Refusal::of(noun.to_owned())),
            HandleContent::Text(text) => text.as_str().into(),
            HandleContent::Bytes(bytes) => bytes.into(),
            HandleContent::Wrapped(handle) => to_json_within(&handle, below)?,
            HandleContent::Elements(items) => array_to_json(&items, below)?,
            HandleContent::Members(members) => {
                object_to_json(members.iter().map(|(key, value)| (key.as_str(), value)), below)?
            }
        }
    } else if let Some(key) = handle::key(value) {
        to_json_within(&key, below)?
    } else {
        let type_name = HandleType::of(value).map_or(value.type_name(), |handle| handle.name);
        return Err(Refusal::of(format!("a value of type {type_name}")));
    })
}

fn array_to_json(items: &[Dynamic], levels: usize) -> Result<Value, Refusal> {
    let mut elements = Vec::with_capacity(items.len());
    for (index, item) in items.iter().enumerate() {
        elements.push(to_json_within(item, levels).map_err(|refusal| refusal.at(index))?);
    }
    Ok(Value::Array(elements))
}

fn object_to_json<'a>(members: impl Iterator<Item = (&'a str, &'a Dynamic)>, levels: usize) -> Result<Value, Refusal> {
    let mut object = serde_json::Map::new();
    for (key, value) in members {
        let json = to_json_within(value, levels).map_err(|refusal| refusal.at(key))?;
        object.insert(key.to_owned(), json);
    }
    Ok(Value::Object(object))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn json_values_round_trip() {
        let value = json!({"a": [1, -2.5, null, true], "new": {"op": "set"}, "big": [i64::MAX, u64::MAX]});
        assert_eq!(to_json(&from_json(value.clone())).unwrap(), value);
    }

    #[test]
    fn functions_cannot_be_converted_to_json() {
        let function = Dynamic::from(rhai::FnPtr::new("f").unwrap());
        assert_eq!(to_json(&function).unwrap_err().error_num(), Some(10));
    }
}
