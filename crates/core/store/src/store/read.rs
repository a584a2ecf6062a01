//! Read queries, which select parts of the tree by their paths.
//!
//! A key that begins with a dot, such as `.agency`, is *hidden*: results omit it unless the query asks for such a key.

use std::sync::Arc;

use crate::{Object, Value, includes_hidden_keys, segments};

/// Merges the nodes at `paths` into one tree, each at its full path. The path `""` selects nothing, unlike `/`.
pub(super) fn read(root: &Value, paths: &[&str]) -> Value {
    let mut ordered: Vec<&str> = paths.iter().copied().filter(|path| !path.is_empty()).collect();
    ordered.sort_unstable();
    ordered.dedup();

    let mut result = Value::Object(Object::new());
    for path in &ordered {
        copy(root, path, &mut result);
    }

    // One path to a hidden key reveals the hidden keys of the whole query.
    if !ordered.iter().any(|path| includes_hidden_keys(path))
        && let Some(visible) = without_hidden(&result)
    {
        result = visible;
    }
    result
}

/// Copies the node at a path into `result`. If it is missing, only its existing ancestors are created, as objects:
/// reading `/a/x` from `{"a": {"b": 1}}` gives `{"a": {}}`.
fn copy(root: &Value, path: &str, result: &mut Value) {
    let mut node = root;
    let mut copied = result;
    for key in segments(path) {
        let Some(child) = node.as_object().and_then(|children| children.get(key)) else {
            return;
        };
        node = child;
        copied = copied.ensure_object().child_mut(key);
    }
    *copied = node.clone();
}

/// The node without hidden keys at any depth; `None` if it has none. Keys in arrays stay.
pub fn without_hidden(node: &Value) -> Option<Value> {
    let children = node.as_object()?;
    // The object is copied on the first change, so that subtrees without hidden keys stay shared.
    let mut visible: Option<Object> = None;
    for (key, child) in children.iter() {
        if key.starts_with('.') {
            visible.get_or_insert_with(|| children.clone()).remove(key);
        } else if let Some(child) = without_hidden(child) {
            visible
                .get_or_insert_with(|| children.clone())
                .insert(Arc::clone(key), child);
        }
    }

    visible.map(Value::Object)
}
