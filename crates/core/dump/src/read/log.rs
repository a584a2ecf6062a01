//! Entries of a recorded Raft log.

use std::sync::Arc;

use agencysh_store::recorded::{MAX_WRAPPERS, is_entry};
use agencysh_store::{Value, absolute_path, overlap};
use serde::Serialize;

use crate::entry::{RecordedEntry, find_state};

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
    let elements = log.as_array().unwrap_or_default();
    let mut entries: Vec<_> = elements
        .iter()
        .filter_map(|element| parse_entry(element, path))
        .collect();
    entries.sort_by_key(|entry| entry.index);
    entries
}

/// An entry with its operations on `path`; `None` if it has none, or is invalid.
fn parse_entry(element: &Value, path: &str) -> Option<DumpLogEntry> {
    let entry = RecordedEntry::from_element(element).ok()?;
    let concerned = entry.operations.iter().filter(|(changed, _)| overlap(changed, path));
    let operations: Vec<_> = concerned.map(parse_operation).collect();
    if operations.is_empty() {
        return None;
    }

    Some(DumpLogEntry {
        index: entry.index,
        term: entry.term,
        millis: entry.millis,
        client_id: entry.client_id.as_deref().unwrap_or_default().to_owned(),
        operations,
    })
}

fn parse_operation((path, operation): (&Arc<str>, &Value)) -> LoggedOperation {
    let (name, value) = match operation.get("op").and_then(Value::as_str) {
        Some(name) => (
            name,
            ["new", "val", "url", "step"].iter().find_map(|key| operation.get(key)),
        ),
        None => ("set", Some(operation)),
    };

    // Paths in the log start at the root, not at `/arango`, even without a slash.
    let path = absolute_path(&format!("/{path}"));
    LoggedOperation {
        path,
        name: name.to_owned(),
        value: value.cloned(),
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
