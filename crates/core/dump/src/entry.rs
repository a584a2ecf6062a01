//! The entries of a recorded log, and how to find them in a recording. Both reading and replaying a dump need this.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use agencysh_store::{Object, Value, json, segments, timestamp};

/// A recorded Raft log entry.
#[derive(Clone, Debug, PartialEq)]
pub struct RecordedEntry {
    /// Raft log index.
    pub index: u64,
    /// Raft term.
    pub term: Option<u64>,
    /// Time of the entry, in milliseconds since 1970.
    pub millis: Option<i64>,
    /// Client id; `None` if empty.
    pub client_id: Option<Arc<str>>,
    /// The operations as submitted.
    pub operations: Object,
}

/// Maximum depth of the replayed tree, which protects the stack: agents limit the depth of values, but not of paths.
const MAX_DEPTH: usize = 500;

impl RecordedEntry {
    /// The time of the entry. A log's first entry has no time.
    pub fn time(&self) -> Option<SystemTime> {
        let millis = u64::try_from(self.millis?).ok()?;
        if millis == 0 {
            return None;
        }
        SystemTime::UNIX_EPOCH.checked_add(Duration::from_millis(millis))
    }

    /// Parses a log entry with the attribute names of ArangoDB 3.6 and later, or of earlier versions.
    pub(crate) fn from_element(element: &Value) -> Result<Self, EntryProblem> {
        let Value::Object(members) = element else {
            let found = type_name(element);
            return Err(EntryProblem::NotAnObject { found });
        };

        let key = members.get("_key").or_else(|| members.get("index"));
        let key = key.ok_or(EntryProblem::NoIndex)?;
        let index = number(key).ok_or_else(|| EntryProblem::BadIndex {
            found: json::to_string(key),
        })?;

        let operations = match members.get("request").or_else(|| members.get("query")) {
            Some(Value::Object(operations)) => operations.clone(),
            Some(other) => {
                let found = type_name(other);
                return Err(EntryProblem::BadOperations { found });
            }
            None => return Err(EntryProblem::NoOperations),
        };
        if operations.iter().any(|(path, value)| is_too_deep(value, levels(path))) {
            return Err(EntryProblem::TooDeep { max: MAX_DEPTH });
        }

        let client_id = members.get("clientId").and_then(|id| match id {
            Value::String(id) if !id.is_empty() => Some(Arc::clone(id)),
            _ => None,
        });
        Ok(Self {
            index,
            term: members.get("term").and_then(number),
            millis: millis(members),
            client_id,
            operations,
        })
    }
}

/// Why an element of a recorded log is not a valid log entry.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum EntryProblem {
    /// The element has the wrong type.
    #[error("it must be an object, but is {found}")]
    NotAnObject { found: &'static str },
    /// The index is missing.
    #[error("it has neither `_key` nor `index`")]
    NoIndex,
    /// The index is invalid; `found` is its JSON.
    #[error("its index must be a non-negative integer, but is {found}")]
    BadIndex { found: String },
    /// The operations are missing.
    #[error("it has neither `request` nor `query`")]
    NoOperations,
    /// The operations have the wrong type.
    #[error("its operations must be an object, but are {found}")]
    BadOperations { found: &'static str },
    /// The tree would be nested too deeply.
    #[error("its values have more than {max} levels")]
    TooDeep { max: usize },
}

/// The object with the log. Skips the tree, which may have a key `log`, too.
///
/// The state of an agent may be wrapped in other objects. `wrappers` is the number of levels to descend at most.
pub(crate) fn find_state(object: &Object, wrappers: usize) -> Option<&Object> {
    if object.get("log").is_some_and(|log| log.as_array().is_some()) {
        return Some(object);
    }
    if wrappers == 0 {
        return None;
    }

    nested_objects(object)
        .filter(|(name, _)| *name != "agency")
        .find_map(|(_, inner)| find_state(inner, wrappers - 1))
}

/// Returns whether there is a tree within at most `wrappers` levels of objects.
pub(crate) fn has_tree(object: &Object, wrappers: usize) -> bool {
    let tree_keys = ["agency", "readDB", "arango"];
    if tree_keys.iter().any(|key| object.get(key).is_some()) {
        return true;
    }
    wrappers > 0 && nested_objects(object).any(|(_, inner)| has_tree(inner, wrappers - 1))
}

fn nested_objects(object: &Object) -> impl Iterator<Item = (&str, &Object)> {
    object
        .iter()
        .filter_map(|(name, value)| Some((&**name, value.as_object()?)))
}

/// JSON type of a value, with article.
pub(crate) fn type_name(value: &Value) -> &'static str {
    match value {
        Value::Null => "null",
        Value::Bool(_) => "a bool",
        Value::Int(_) | Value::UInt(_) | Value::Double(_) => "a number",
        Value::String(_) => "a string",
        Value::Array(_) => "an array",
        Value::Object(_) => "an object",
    }
}

/// The time of an entry, from `epoch_millis` or `timestamp`.
fn millis(members: &Object) -> Option<i64> {
    match members.get("epoch_millis") {
        Some(Value::Int(millis)) if *millis != 0 => Some(*millis),
        _ => timestamp::parse_millis(members.get("timestamp")?.as_str()?),
    }
}

/// A non-negative integer, or a string with one.
pub(crate) fn number(value: &Value) -> Option<u64> {
    match value {
        Value::Int(int) => u64::try_from(*int).ok(),
        Value::UInt(uint) => Some(*uint),
        Value::String(digits) if digits.bytes().all(|byte| byte.is_ascii_digit()) => digits.parse().ok(),
        _ => None,
    }
}

fn levels(path: &str) -> usize {
    segments(path).count()
}

/// Returns whether a value at this depth exceeds the limit; slashes in its keys are paths.
fn is_too_deep(value: &Value, depth: usize) -> bool {
    if depth > MAX_DEPTH {
        return true;
    }

    let Some(children) = value.as_object() else {
        return false;
    };
    children
        .iter()
        .any(|(key, child)| is_too_deep(child, depth + levels(key).max(1)))
}
