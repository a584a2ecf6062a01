//! Finds the tree in a recorded response of an agent or a coordinator, whichever tool has recorded it.
//!
//! Recordings do not name their format, so it is inferred from their keys. These all yield the same tree:
//!
//! ```text
//! [{"arango": {"Plan": {}}}]
//! {"read_db": [{"arango": {"Plan": {}}}]}
//! {"result": {"agency": {"arango": {"Plan": {}}}}}
//! {"Plan": {}}
//! ```

use std::sync::Arc;

use crate::{Object, Value};

/// Maximum number of wrappers such as `{"result": …}`.
pub const MAX_WRAPPERS: usize = 3;

/// Whether an object is an entry of the log, as `state` or `poll` returns it.
pub fn is_entry(object: &Object) -> bool {
    let has = |name| object.get(name).is_some();
    (has("_key") || has("index")) && (has("request") || has("query"))
}

/// The tree in an agent's state, in a response of `read` or `stores`, or the recorded value itself.
pub fn extract_tree(recorded: &Value) -> Option<Value> {
    let mut value = recorded;
    // The first element is the tree, and the others are stores.
    while let Some([first, ..]) = value.as_array() {
        if first.as_object().is_some_and(is_entry) {
            return None;
        }
        value = first;
    }

    let tree = find_tree(value, MAX_WRAPPERS)?;
    // If only the contents of `/arango` were recorded, add the root back.
    let is_below_arango = ["Plan", "Current", "Target", "Supervision"]
        .iter()
        .any(|key| tree.get(key).is_some());
    if tree.get("arango").is_none() && is_below_arango {
        let root: Object = [(Arc::from("arango"), tree.clone())].into_iter().collect();
        return Some(Value::Object(root));
    }
    Some(tree.clone())
}

/// Finds the tree inside at most `wrappers` levels of `{"result": …}`. Returns `None` for a log without a tree.
fn find_tree(value: &Value, wrappers: usize) -> Option<&Value> {
    let object = value.as_object()?;
    if object.get("arango").is_some() {
        return Some(value);
    }

    for name in ["agency", "readDB", "read_db"] {
        let Some(store) = object.get(name) else { continue };
        let tree = store.as_array().and_then(<[Value]>::first).unwrap_or(store);
        if tree.as_object().is_some() {
            return Some(tree);
        }
    }

    if wrappers > 0
        && let Some(result @ Value::Object(_)) = object.get("result")
    {
        return find_tree(result, wrappers - 1);
    }
    if object.get("log").is_some() {
        return None;
    }
    Some(value)
}
