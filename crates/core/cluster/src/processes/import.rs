//! Writes a tree into an empty agency.
//!
//! A dump can be too large for one transaction. So large objects are broken up into their members, and the resulting
//! paths are packed into several transactions.

use std::path::Path;

use agencysh_client::{AgencyClient, Transaction};
use serde_json::{Map, Value, json};

use super::{ProcessClusterError, Result};

/// Maximum size of a transaction: far below the limit of the agents, and quickly replicated.
const MAX_TRANSACTION_BYTES: usize = 1 << 20;

/// Reserved for the agents; writes are rejected.
const AGENTS_KEY: &str = ".agency";

pub(crate) fn has_files(folder: &Path) -> bool {
    std::fs::read_dir(folder).is_ok_and(|mut files| files.next().is_some())
}

pub(super) fn is_agency_empty(client: &AgencyClient) -> Result<bool> {
    Ok(client.read(&["/"])?.as_object().is_some_and(Map::is_empty))
}

/// Writes all of `tree` except the agents' own key. This is not atomic: after an error, a part may have been written.
pub(super) fn write_tree(client: &AgencyClient, tree: &Map<String, Value>) -> Result<()> {
    for operations in split(tree, MAX_TRANSACTION_BYTES) {
        let names: Vec<String> = operations.keys().cloned().collect();
        let written = client.write(&[Transaction::from_parts(operations, Map::new())])?;
        if !written.all_applied() {
            return Err(ProcessClusterError::ImportRejected {
                paths: names.join(", "),
            });
        }
    }
    Ok(())
}

/// Splits a tree into groups of `set` operations of at most about `max_bytes`.
fn split(tree: &Map<String, Value>, max_bytes: usize) -> Vec<Map<String, Value>> {
    let mut values = Vec::new();
    for (key, value) in tree.iter().filter(|(key, _)| *key != AGENTS_KEY) {
        collect_values(format!("/{key}"), value, max_bytes, &mut values);
    }

    let mut groups = Vec::new();
    let mut group = Map::new();
    let mut group_bytes = 0;
    for (path, value) in values {
        let bytes = path.len() + value.to_string().len();
        if group_bytes + bytes > max_bytes && !group.is_empty() {
            groups.push(std::mem::take(&mut group));
            group_bytes = 0;
        }
        group_bytes += bytes;
        group.insert(path, json!({ "op": "set", "new": value }));
    }

    if !group.is_empty() {
        groups.push(group);
    }
    groups
}

/// Lists a value with its path; a large object is replaced by its members.
fn collect_values<'a>(path: String, value: &'a Value, max_bytes: usize, values: &mut Vec<(String, &'a Value)>) {
    match value {
        Value::Object(members) if can_be_split(members) && value.to_string().len() > max_bytes => {
            for (key, member) in members {
                collect_values(format!("{path}/{key}"), member, max_bytes, values);
            }
        }
        _ => values.push((path, value)),
    }
}

/// Returns whether every key can be written as a path. Other keys are left for the agency to reject.
fn can_be_split(members: &Map<String, Value>) -> bool {
    members.keys().all(|key| !key.is_empty() && !key.contains('/'))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tree(value: Value) -> Map<String, Value> {
        value.as_object().unwrap().clone()
    }

    #[test]
    fn a_small_tree_is_written_at_once_without_the_keys_of_the_agents() {
        let parts = split(&tree(json!({".agency": {"term": 1}, "a": {"b": {}}, "c": 1})), 1000);
        let set = |new: Value| json!({ "op": "set", "new": new });
        assert_eq!(parts, [tree(json!({"/a": set(json!({"b": {}})), "/c": set(json!(1))}))]);
        assert!(split(&Map::new(), 10).is_empty());
    }

    #[test]
    fn a_big_tree_is_written_in_parts_of_limited_size() {
        let servers: Map<String, Value> = (0..100)
            .map(|n| (n.to_string(), json!({ "op": "x".repeat(20) })))
            .collect();
        let big = tree(json!({ "arango": { "Plan": servers, "long": "x".repeat(500) } }));
        let parts = split(&big, 200);
        assert!(parts.len() > 10);

        let mut rebuilt = Map::new();
        for (path, set) in parts.iter().flatten() {
            let mut node = &mut rebuilt;
            let mut segments: Vec<&str> = path.split('/').skip(1).collect();
            let last = segments.pop().unwrap();
            for segment in segments {
                let inner = node.entry(segment).or_insert_with(|| json!({}));
                node = inner.as_object_mut().unwrap();
            }
            node.insert(last.to_owned(), set["new"].clone());
        }

        assert_eq!(rebuilt, big);
        let sizes = parts.iter().map(|part| Value::Object(part.clone()).to_string().len());
        assert!(sizes.filter(|size| *size > 1000).count() == 0);
    }

    #[test]
    fn keys_that_are_no_part_of_a_path_are_not_taken_for_one() {
        let odd = tree(json!({ "a": { "b/c": "x".repeat(100), "d": "x".repeat(100) } }));
        assert_eq!(split(&odd, 50).len(), 1);
    }
}
