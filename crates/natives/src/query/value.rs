//! The value type of jq programs, with its order and its serialization.

use std::cmp::Ordering;
use std::fmt;
use std::sync::Arc;

use agencysh_agency::{Object, Value as Json};
use agencysh_runtime::to_json;
use agencysh_runtime::tree::of_tree;
use jaq_core::box_iter::BoxIter;
use rhai::{Array, Dynamic, ImmutableString, Map};
use serde::ser::{Serialize, Serializer};

use super::{budget, failed};

/// Maximum nesting depth of values that a program creates.
const MAX_DEPTH: usize = 400;

/// A jq value. Arrays and objects use the agency's types, which are copied on write; their second field is an upper
/// bound of the nesting depth, without the levels of the input.
#[derive(Debug, Clone)]
pub(super) enum JqValue {
    Null,
    Bool(bool),
    Integer(i64),
    /// Above `i64::MAX`. As in jq, it is exact until a program calculates with it.
    LargeInteger(u64),
    Float(f64),
    Text(ImmutableString),
    Array(Arc<Vec<Json>>, usize),
    Object(Object, usize),
}

/// Converts the input of a query. Stops the query at a function or any other value that JSON cannot represent.
pub(super) fn input_json(value: &Dynamic) -> Json {
    if let Some(json) = of_tree(value) {
        return json;
    }
    if let Some(items) = value.read_lock::<Array>() {
        return items.iter().map(input_json).collect::<Vec<_>>().into();
    }
    if let Some(members) = value.read_lock::<Map>() {
        let members = members
            .iter()
            .map(|(key, value)| (key.as_str().into(), input_json(value)));
        return Json::Object(members.collect());
    }

    // Unlike JSON, jq has NaN and infinities.
    if let Ok(number) = value.as_float() {
        return Json::Double(number);
    }

    to_json(value).map(Json::from).unwrap_or_else(|error| {
        budget::fail(failed(error.message()));
        Json::Null
    })
}

impl JqValue {
    /// Wraps a value that nests at most `depth` levels deep.
    pub(super) fn new(value: Json, depth: usize) -> Self {
        match value {
            Json::Null => Self::Null,
            Json::Bool(flag) => Self::Bool(flag),
            Json::Int(number) => Self::Integer(number),
            Json::UInt(number) => Self::LargeInteger(number),
            Json::Double(number) => Self::Float(number),
            Json::String(text) => Self::Text((&*text).into()),
            Json::Array(items) => Self::Array(items, depth),
            Json::Object(members) => Self::Object(members, depth),
        }
    }

    pub(super) fn text(text: &str) -> Self {
        budget::check_size("a string", text.len(), |limits| limits.string_size);
        Self::Text(text.into())
    }

    /// Creates an array whose elements nest at most `depth` levels deep.
    pub(super) fn array(items: Vec<Json>, depth: usize) -> Self {
        budget::check_size("an array", items.len(), |limits| limits.array_size);
        Self::container(Json::Array(Arc::new(items)), depth)
    }

    /// Creates an object whose members nest at most `depth` levels deep.
    pub(super) fn object(members: Object, depth: usize) -> Self {
        budget::check_size("an object", members.len(), |limits| limits.map_size);
        Self::container(Json::Object(members), depth)
    }

    fn container(value: Json, depth: usize) -> Self {
        let depth = nesting_depth(&value, depth);
        Self::new(value, depth)
    }

    pub(super) fn depth(&self) -> usize {
        match self {
            Self::Array(_, depth) | Self::Object(_, depth) => *depth,
            _ => 0,
        }
    }

    #[allow(clippy::cast_precision_loss, reason = "jq converts integers to floats")]
    pub(super) fn as_float(&self) -> Option<f64> {
        match self {
            Self::Integer(number) => Some(*number as f64),
            Self::LargeInteger(number) => Some(*number as f64),
            Self::Float(number) => Some(*number),
            _ => None,
        }
    }

    /// Returns the number of elements or members; `None` for scalars.
    pub(super) fn len(&self) -> Option<usize> {
        match self {
            Self::Array(items, _) => Some(items.len()),
            Self::Object(members, _) => Some(members.len()),
            _ => None,
        }
    }

    pub(super) fn element(&self, index: usize) -> Option<Self> {
        let Self::Array(items, depth) = self else { return None };
        items
            .get(index)
            .map(|item| Self::new(item.clone(), depth.saturating_sub(1)))
    }

    pub(super) fn member(&self, key: &str) -> Option<Self> {
        let Self::Object(members, depth) = self else {
            return None;
        };
        members
            .get(key)
            .map(|value| Self::new(value.clone(), depth.saturating_sub(1)))
    }

    /// Returns indexes or keys with their values until the query has to stop; nothing for scalars.
    pub(super) fn parts(self) -> impl Iterator<Item = (Self, Self)> + 'static {
        let (length, depth) = (self.len().unwrap_or_default(), self.depth().saturating_sub(1));
        let parts: BoxIter<'static, (Self, Self)> = match self {
            Self::Object(members, _) => {
                let members = members
                    .iter()
                    .map(|(key, value)| (Self::Text((&**key).into()), Self::new(value.clone(), depth)));
                Box::new(members.collect::<Vec<_>>().into_iter())
            }
            list => Box::new((0..length).filter_map(move |index| Some((index.into(), list.element(index)?)))),
        };
        parts.take_while(|_| budget::count_step())
    }

    /// The position of the type in jq's order of values.
    fn rank(&self) -> u8 {
        match self {
            Self::Null => 0,
            Self::Bool(false) => 1,
            Self::Bool(true) => 2,
            Self::Integer(_) | Self::LargeInteger(_) | Self::Float(_) => 3,
            Self::Text(_) => 4,
            Self::Array(..) => 5,
            Self::Object(..) => 6,
        }
    }

    fn is_nan(&self) -> bool {
        matches!(self, Self::Float(number) if number.is_nan())
    }

    pub(super) fn into_json(self) -> Json {
        match self {
            Self::Null => Json::Null,
            Self::Bool(flag) => Json::Bool(flag),
            Self::Integer(number) => Json::Int(number),
            Self::LargeInteger(number) => Json::UInt(number),
            Self::Float(number) => Json::Double(number),
            Self::Text(text) => Json::String(text.as_str().into()),
            Self::Array(items, _) => Json::Array(items),
            Self::Object(members, _) => Json::Object(members),
        }
    }

    /// Serializes the value as JSON.
    pub(super) fn to_json(&self) -> String {
        // fails only when the query has been stopped, which discards its results
        serde_json::to_string(self).unwrap_or_default()
    }
}

/// Returns the depth of a container whose values nest at most `depth` levels deep; stops the query above the maximum.
fn nesting_depth(container: &Json, depth: usize) -> usize {
    if depth < MAX_DEPTH || !budget::count_step() {
        return depth + 1;
    }
    // the upper bound may be too high
    let depth = exact_depth(container);
    if depth > MAX_DEPTH {
        let reason = format!("the program nests values deeper than {MAX_DEPTH} levels");
        budget::fail(failed(reason));
    }
    depth
}

fn exact_depth(value: &Json) -> usize {
    // Count the steps: a value with shared parts can be far larger than the memory that it takes.
    if !budget::count_step() {
        return 0;
    }
    let deepest = match value {
        Json::Array(items) => items.iter().map(exact_depth).max(),
        Json::Object(members) => members.iter().map(|(_, value)| exact_depth(value)).max(),
        _ => return 0,
    };
    deepest.unwrap_or_default() + 1
}

/// NaN is less than all numbers.
fn compare_floats(a: f64, b: f64) -> Ordering {
    a.partial_cmp(&b).unwrap_or_else(|| b.is_nan().cmp(&a.is_nan()))
}

/// Compares exactly, for a consistent order: large integers have no exact float.
#[allow(
    clippy::cast_precision_loss,
    clippy::cast_possible_truncation,
    reason = "equal floats are exact"
)]
fn compare_with_float(a: impl Into<i128>, b: f64) -> Ordering {
    let a = a.into();
    compare_floats(a as f64, b).then_with(|| a.cmp(&(b as i128)))
}

impl Ord for JqValue {
    fn cmp(&self, other: &Self) -> Ordering {
        match (self, other) {
            (Self::Integer(a), Self::Integer(b)) => a.cmp(b),
            (Self::Float(a), Self::Float(b)) => compare_floats(*a, *b),
            (Self::Integer(a), Self::Float(b)) => compare_with_float(*a, *b),
            (Self::Float(a), Self::Integer(b)) => compare_with_float(*b, *a).reverse(),
            (Self::LargeInteger(a), Self::LargeInteger(b)) => a.cmp(b),
            (Self::LargeInteger(_), Self::Integer(_)) => Ordering::Greater,
            (Self::LargeInteger(a), Self::Float(b)) => compare_with_float(*a, *b),
            (Self::Integer(_) | Self::Float(_), Self::LargeInteger(_)) => other.cmp(self).reverse(),
            (Self::Text(a), Self::Text(b)) => a.as_str().cmp(b.as_str()),
            (Self::Array(..), Self::Array(..)) => {
                let values = |list: &Self| list.clone().parts().map(|(_, value)| value);
                values(self).cmp(values(other))
            }
            (Self::Object(a, _), Self::Object(b, _)) => {
                // jq compares all keys before any value
                let value = |(_, value): (_, &Json)| Self::new(value.clone(), 0);
                // the result is irrelevant when the query stops
                let values = a.iter().take_while(|_| budget::count_step()).map(value);
                a.keys().cmp(b.keys()).then_with(|| values.cmp(b.iter().map(value)))
            }
            _ => self.rank().cmp(&other.rank()),
        }
    }
}

#[allow(
    clippy::non_canonical_partial_ord_impl,
    reason = "for jq, nan < nan; sorting needs equal"
)]
impl PartialOrd for JqValue {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        if self.is_nan() && other.is_nan() {
            Some(Ordering::Less)
        } else {
            Some(self.cmp(other))
        }
    }
}

impl PartialEq for JqValue {
    fn eq(&self, other: &Self) -> bool {
        !self.is_nan() && self.cmp(other).is_eq()
    }
}

impl Eq for JqValue {}

impl Serialize for JqValue {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if !budget::count_step() {
            return Err(serde::ser::Error::custom("stopped"));
        }
        match self {
            Self::Null => serializer.serialize_unit(),
            Self::Bool(flag) => serializer.serialize_bool(*flag),
            Self::Integer(number) => serializer.serialize_i64(*number),
            Self::LargeInteger(number) => serializer.serialize_u64(*number),
            Self::Float(number) => serializer.serialize_f64(*number),
            Self::Text(text) => serializer.serialize_str(text),
            Self::Array(..) => serializer.collect_seq(self.clone().parts().map(|(_, value)| value)),
            Self::Object(..) => serializer.collect_map(self.clone().parts()),
        }
    }
}

/// Longer values are truncated in messages.
const MAX_MESSAGE_CHARS: usize = 100;

/// Formats the value as JSON, truncated for messages.
impl fmt::Display for JqValue {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        // a character takes up to four bytes
        let mut buffer = [0_u8; MAX_MESSAGE_CHARS * 4 + 4];
        // a fixed buffer ends the serialization early, however large the value is
        let mut rest = &mut buffer[..];
        let is_complete = serde_json::to_writer(&mut rest, self).is_ok();
        let unused = rest.len();
        let text = String::from_utf8_lossy(&buffer[..buffer.len() - unused]);

        match text.char_indices().nth(MAX_MESSAGE_CHARS) {
            Some((end, _)) => write!(out, "{}...", &text[..end]),
            None if is_complete => out.write_str(&text),
            None => write!(out, "{text}..."),
        }
    }
}
