//! Entries of a recorded Raft log.

use std::sync::Arc;

use agencysh_agency::{Object, Value, absolute_path, overlap};
use serde::Serialize;

use crate::replay::{MAX_WRAPPERS, RecordedEntry, find_state, is_entry};

/// A Raft log entry.
#[derive(Debug, Clone)]
pub struct DumpLogEntry {
    /// Raft log index.
    pub index: u64,
    /// Raft term.
    pub term: Option<u64>,
    /// Time of the entry, in milliseconds since 1970.
    pub millis: Option<i64>,
    /// Client id; empty for the agency itself and for clients without one.
    pub client_id: String,
    /// Operations on the requested path.
    pub operations: Vec<LoggedOperation>,
}

/// One operation of a log entry.
#[derive(Debug, Clone, Serialize)]
pub struct LoggedOperation {
    /// Absolute path.
    pub path: String,
    /// Operator; `set` for plain values.
    #[serde(rename = "op")]
    pub name: String,
    /// Argument of the operator.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub value: Option<Value>,
}

/// Log entries with operations at, below or above a path, sorted by index.
pub fn dump_log_entries(log: &Value, path: &str) -> Vec<DumpLogEntry> {
    let parse = |entry: &Value| {
        let entry = RecordedEntry::from_element(entry).ok()?;
        let concerned = entry.operations.iter().filter(|(changed, _)| overlap(changed, path));
        let operations: Vec<_> = concerned.map(parse_operation).collect();
        (!operations.is_empty()).then(|| DumpLogEntry {
            index: entry.index,
            term: entry.term,
            millis: entry.millis,
            client_id: entry.client_id.as_deref().unwrap_or_default().to_owned(),
            operations,
        })
    };
    let mut entries: Vec<_> = log.as_array().unwrap_or_default().iter().filter_map(parse).collect();
    entries.sort_by_key(|entry| entry.index);
    entries
}

fn parse_operation((path, operation): (&Arc<str>, &Value)) -> LoggedOperation {
    let (name, value) = match operation.get("op").and_then(Value::as_str) {
        Some(name) => (
            name,
            ["new", "val", "url", "step"].iter().find_map(|key| operation.get(key)),
        ),
        None => ("set", Some(operation)),
    };
    let path = absolute_path(&format!("/{path}"));
    LoggedOperation {
        path,
        name: name.to_owned(),
        value: value.cloned(),
    }
}

/// The tree in an agent's state, in a response of `read` or `stores`, or the recorded value itself.
pub(crate) fn extract_tree(recorded: &Value) -> Option<Value> {
    let mut value = recorded;
    // the first element is the tree, others are stores
    while let Some([first, ..]) = value.as_array() {
        if first.as_object().is_some_and(is_entry) {
            return None;
        }
        value = first;
    }
    let tree = find_tree(value, MAX_WRAPPERS)?;
    let has = |key: &str| tree.get(key).is_some();
    if !has("arango") && ["Plan", "Current", "Target", "Supervision"].into_iter().any(has) {
        let root: Object = [(Arc::from("arango"), tree.clone())].into_iter().collect();
        return Some(Value::Object(root));
    }
    Some(tree.clone())
}

fn find_tree(value: &Value, wrappers: usize) -> Option<&Value> {
    let object = value.as_object()?;
    if object.get("arango").is_some() {
        return Some(value);
    }
    for name in ["agency", "readDB", "read_db"] {
        let Some(found) = object.get(name) else { continue };
        let tree = found.as_array().and_then(<[Value]>::first).unwrap_or(found);
        if tree.as_object().is_some() {
            return Some(tree);
        }
    }
    match object.get("result").filter(|result| result.as_object().is_some()) {
        Some(result) if wrappers > 0 => find_tree(result, wrappers - 1),
        _ => object.get("log").is_none().then_some(value),
    }
}

/// The log in an agent's state, or an array of log entries.
pub(super) fn extract_log(recorded: &Value) -> Option<&Value> {
    match recorded.as_array() {
        Some([Value::Object(first), ..]) if is_entry(first) => Some(recorded),
        Some([only]) => find_log(only),
        Some(_) => None,
        None => find_log(recorded),
    }
}

fn find_log(value: &Value) -> Option<&Value> {
    find_state(value.as_object()?, MAX_WRAPPERS)?.get("log")
}
