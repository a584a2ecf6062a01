//! JSON values of the agency, and how they are built from serde's input.
//!
//! An agency's tree repeats the same keys, server ids and small arrays many times. Two caches let such duplicates share
//! their memory: `intern` for strings, and `RecentContainers` for arrays and objects. Both are tables of a fixed size
//! in which a new entry evicts the old one, so equal values are usually shared, but no code may rely on it.

use std::borrow::Cow;
use std::cell::RefCell;
use std::fmt;
use std::hash::{BuildHasher, Hash, Hasher};
use std::sync::Arc;

use foldhash::fast::FixedState;
use serde::de::{DeserializeSeed, Error, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

use super::CancelCheck;
use super::allocation::MemoryGuard;

pub use super::object::Object;

/// A JSON value. Clones are O(1) and share their memory.
///
/// `==` is strict: `1` and `1.0` differ.
#[derive(Clone, Debug, PartialEq, Default, Serialize)]
#[serde(untagged)]
pub enum Value {
    /// `null`.
    #[default]
    Null,
    /// `true` or `false`.
    Bool(bool),
    /// A signed 64-bit integer.
    Int(i64),
    /// An integer above `i64::MAX`; smaller ones are [`Value::Int`].
    UInt(u64),
    /// A number with fraction or exponent, or with more than 64 bits.
    Double(f64),
    /// A string.
    String(Arc<str>),
    /// An array.
    Array(Arc<Vec<Value>>),
    /// An object.
    Object(Object),
}

impl Value {
    /// The elements of an array.
    pub fn as_array(&self) -> Option<&[Value]> {
        match self {
            Self::Array(elements) => Some(elements),
            _ => None,
        }
    }

    /// The object, if this is one.
    pub fn as_object(&self) -> Option<&Object> {
        match self {
            Self::Object(object) => Some(object),
            _ => None,
        }
    }

    /// Member of an object.
    pub fn get(&self, key: &str) -> Option<&Value> {
        self.as_object()?.get(key)
    }

    /// The descendant at a path from this value. Unlike the agency's reads, an index enters an array.
    pub fn at(&self, path: &str) -> Option<&Value> {
        crate::segments(path).try_fold(self, Self::child)
    }

    /// The member with this key, or the element whose index it is.
    pub fn child(&self, key: &str) -> Option<&Value> {
        match self.as_array() {
            Some(elements) => elements.get(crate::path::index_of(key)?),
            None => self.get(key),
        }
    }

    /// Replaces any other type by an empty object; returns the object.
    pub fn ensure_object(&mut self) -> &mut Object {
        if !matches!(self, Self::Object(_)) {
            *self = Self::Object(Object::new());
        }
        match self {
            Self::Object(object) => object,
            _ => unreachable!("other types have been replaced"),
        }
    }

    /// Returns whether both share the same array or object in memory, or are equal scalars; O(1).
    /// Equal arrays and objects need not share it.
    pub fn ptr_eq(&self, other: &Self) -> bool {
        match (self.address(), other.address()) {
            (None, None) => self == other,
            (a, b) => a == b,
        }
    }

    /// Address of an array or object, which is the same for all clones until one is changed.
    fn address(&self) -> Option<usize> {
        match self {
            Self::Array(elements) => Some(Arc::as_ptr(elements) as usize),
            Self::Object(object) => Some(object.address()),
            _ => None,
        }
    }

    /// Hashes arrays and objects by their address, and frequent scalars by value.
    fn hash_shallow(&self, hasher: &mut impl Hasher) {
        match self {
            Self::Bool(bool) => bool.hash(hasher),
            Self::Int(int) => int.hash(hasher),
            Self::String(text) => text.hash(hasher),
            Self::Double(double) => double.to_bits().hash(hasher),
            other => other.address().hash(hasher),
        }
    }

    /// The string, if this is one.
    pub fn as_str(&self) -> Option<&str> {
        match self {
            Self::String(text) => Some(text),
            _ => None,
        }
    }
}

impl From<Vec<Value>> for Value {
    fn from(mut elements: Vec<Value>) -> Self {
        elements.shrink_to_fit();
        Self::Array(Arc::new(elements))
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        Self::String(intern(text))
    }
}

impl From<u64> for Value {
    fn from(number: u64) -> Self {
        i64::try_from(number).map_or(Self::UInt(number), Self::Int)
    }
}

impl From<serde_json::Value> for Value {
    fn from(json: serde_json::Value) -> Self {
        // This never fails, because every JSON value is a `Value`.
        Self::deserialize(json).unwrap_or_default()
    }
}

impl From<&Value> for serde_json::Value {
    fn from(value: &Value) -> Self {
        // This never fails, because all keys are strings.
        serde_json::to_value(value).unwrap_or_default()
    }
}

impl From<Value> for serde_json::Value {
    fn from(value: Value) -> Self {
        Self::from(&value)
    }
}

impl<'de> Deserialize<'de> for Value {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        ValueVisitor {
            max_depth: usize::MAX,
            unique_keys: false,
            cancel: None,
            recent: None,
            memory: &MemoryGuard::default(),
        }
        .deserialize(deserializer)
    }
}

/// Builds a value within limits.
#[derive(Clone, Copy)]
pub(super) struct ValueVisitor<'c> {
    /// The number of further nesting levels allowed.
    pub(super) max_depth: usize,
    /// Rejects objects with duplicate keys; otherwise the last value counts.
    pub(super) unique_keys: bool,
    /// Called for each array and object, and regularly within a long one.
    pub(super) cancel: Option<CancelCheck<'c>>,
    /// Lets equal small arrays and objects share their memory.
    pub(super) recent: Option<&'c RecentContainers>,
    pub(super) memory: &'c MemoryGuard,
}

/// Members of an array or object between two checks for cancellation, which is how a memory limit takes effect.
const MEMBERS_PER_CANCEL_CHECK: usize = 64;

impl ValueVisitor<'_> {
    /// The visitor for the members of an array or object; `container` describes it in errors.
    fn nested<E: Error>(self, container: &str) -> Result<Self, E> {
        self.check_cancelled::<E>()?;
        match self.max_depth.checked_sub(1) {
            Some(max_depth) => Ok(Self { max_depth, ..self }),
            None => Err(E::custom(format_args!("Too deep nesting in {container}"))),
        }
    }

    fn check_cancelled<E: Error>(self) -> Result<(), E> {
        if self.cancel.is_some_and(|cancel| cancel().is_break()) {
            return Err(E::custom("cancelled"));
        }
        Ok(())
    }

    /// Appends a member of an array or object, unless memory or time has run out.
    fn push<T, E: Error>(self, members: &mut Vec<T>, member: T) -> Result<(), E> {
        self.memory.push(members, member).map_err(E::custom)?;
        if members.len().is_multiple_of(MEMBERS_PER_CANCEL_CHECK) {
            self.check_cancelled::<E>()?;
        }
        Ok(())
    }

    /// Replaces an array or object by an equal one that was parsed earlier, if this visitor has a cache.
    fn deduplicate(self, container: Value) -> Value {
        match self.recent {
            Some(recent) => recent.share(container),
            None => container,
        }
    }
}

impl<'de> DeserializeSeed<'de> for ValueVisitor<'_> {
    type Value = Value;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Value, D::Error> {
        deserializer.deserialize_any(self)
    }
}

/// A key that is borrowed from the input if it has no escapes.
#[derive(Deserialize)]
#[serde(transparent)]
struct BorrowedKey<'a>(#[serde(borrow)] Cow<'a, str>);

impl<'de> Visitor<'de> for ValueVisitor<'_> {
    type Value = Value;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a JSON value")
    }

    fn visit_unit<E>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_bool<E>(self, bool: bool) -> Result<Value, E> {
        Ok(Value::Bool(bool))
    }

    fn visit_i64<E>(self, int: i64) -> Result<Value, E> {
        Ok(Value::Int(int))
    }

    fn visit_u64<E>(self, uint: u64) -> Result<Value, E> {
        Ok(uint.into())
    }

    fn visit_f64<E>(self, double: f64) -> Result<Value, E> {
        Ok(Value::Double(double))
    }

    fn visit_str<E>(self, text: &str) -> Result<Value, E> {
        Ok(text.into())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut elements: A) -> Result<Value, A::Error> {
        let nested = self.nested("Array")?;
        let mut array = Vec::new();
        while let Some(element) = elements.next_element_seed(nested)? {
            self.push::<_, A::Error>(&mut array, element)?;
        }
        Ok(self.deduplicate(array.into()))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<Value, A::Error> {
        let nested = self.nested("Object")?;
        let mut children = Vec::new();
        while let Some(BorrowedKey(key)) = members.next_key()? {
            let child = (intern(&key), members.next_value_seed(nested)?);
            self.push::<_, A::Error>(&mut children, child)?;
        }
        self.memory.check_copies(&children).map_err(A::Error::custom)?;

        if !self.unique_keys {
            return Ok(self.deduplicate(Value::Object(children.into_iter().collect())));
        }

        Object::from_unique(children)
            .map(Value::Object)
            .map_err(|key| A::Error::custom(format_args!("Duplicate attribute name \"{key}\"")))
    }
}

/// Longer arrays and objects are not shared: they are rarely repeated.
const MAX_SHARED_MEMBERS: usize = 16;

/// Recent small arrays and objects. In dumps many are equal, such as the servers and indexes of shards.
pub(super) struct RecentContainers(RefCell<Vec<Value>>);

impl Default for RecentContainers {
    fn default() -> Self {
        Self(RefCell::new(vec![Value::Null; CACHE_SLOTS]))
    }
}

impl RecentContainers {
    /// Returns the cached container that equals this one. Otherwise returns this one, and caches it if it is small.
    fn share(&self, container: Value) -> Value {
        // Members are deduplicated before their container, so hashing their addresses is enough.
        let mut hasher = FixedState::default().build_hasher();
        match &container {
            Value::Array(elements) if elements.len() <= MAX_SHARED_MEMBERS => {
                elements.iter().for_each(|element| element.hash_shallow(&mut hasher));
            }
            Value::Object(object) if object.len() <= MAX_SHARED_MEMBERS => {
                for (key, value) in object.iter() {
                    key.hash(&mut hasher);
                    value.hash_shallow(&mut hasher);
                }
            }
            _ => return container,
        }

        let mut recent = self.0.borrow_mut();
        let slot = &mut recent[hasher.finish() as usize % CACHE_SLOTS];
        if *slot != container {
            *slot = container;
        }
        slot.clone()
    }
}

/// Longer strings are not shared: they are rarely repeated.
const MAX_INTERNED_BYTES: usize = 48;

/// Size of the caches of strings and of containers; a collision only replaces the older entry, so the hash function
/// need not resist attacks.
const CACHE_SLOTS: usize = 1024;

thread_local! {
    static CACHE: RefCell<Vec<Option<Arc<str>>>> = RefCell::new(vec![None; CACHE_SLOTS]);
}

/// Returns this thread's cached copy of a string. Otherwise allocates a copy, and caches it if it is short.
pub(crate) fn intern(text: &str) -> Arc<str> {
    if text.len() > MAX_INTERNED_BYTES {
        return text.into();
    }

    let hash = FixedState::default().hash_one(text);
    let shared = CACHE.try_with(|cache| {
        let mut cache = cache.borrow_mut();
        let slot = &mut cache[hash as usize % CACHE_SLOTS];
        match slot {
            Some(cached) if **cached == *text => Arc::clone(cached),
            _ => Arc::clone(slot.insert(text.into())),
        }
    });
    // Thread-local storage is not available while the thread exits.
    shared.unwrap_or_else(|_| text.into())
}

#[cfg(test)]
mod tests {
    use std::ops::ControlFlow;

    use super::*;
    use serde_json::json;

    #[test]
    fn values_round_trip_through_serde() {
        let json = json!({"a": [1, -2, 1.0, u64::MAX, null, true, "é"], "b": {"c": {}}});
        let value = Value::from(json.clone());
        assert_eq!(serde_json::Value::from(&value), json);
        let text = serde_json::to_string(&value).unwrap();
        assert_eq!(serde_json::from_str::<Value>(&text).unwrap(), value);
    }

    #[test]
    fn equal_containers_of_a_recorded_text_share_their_memory() {
        let text = r#"{"a": {"servers": ["x", "y"]}, "b": {"servers": ["x", "y"]}, "c": {"servers": ["y", "x"]}}"#;
        // The slot of an object depends on the address of its array, which it evicts in one of 1024 cases.
        let parse = |()| crate::json::parse_lenient(text.as_bytes(), &|| ControlFlow::Continue(())).unwrap();
        let values = [(); 4].map(parse);
        assert_eq!(
            serde_json::Value::from(&values[0]),
            serde_json::from_str::<serde_json::Value>(text).unwrap()
        );
        let shares = |value: &Value, key| value.get("a").unwrap().ptr_eq(value.get(key).unwrap());
        assert!(values.iter().any(|value| shares(value, "b")));
        assert!(!values.iter().any(|value| shares(value, "c")));
    }

    #[test]
    fn a_value_has_24_bytes() {
        assert_eq!(size_of::<Value>(), 24);
    }
}

#[cfg(test)]
mod intern_tests {
    use super::*;

    #[test]
    fn equal_short_strings_are_shared() {
        assert!(Arc::ptr_eq(&intern("theLeader"), &intern("theLeader")));
        let long = "x".repeat(MAX_INTERNED_BYTES + 1);
        assert!(!Arc::ptr_eq(&intern(&long), &intern(&long)));
        for number in 0..3 * CACHE_SLOTS {
            let text = number.to_string();
            assert_eq!(*intern(&text), *text);
        }
    }
}
