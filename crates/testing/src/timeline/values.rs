//! Short descriptions of the agency's values and their changes, without secrets.

use std::ops::ControlFlow;

use agencysh_agency::{TreeChange, Value, diff_trees, json};
use agencysh_logging::secrets::{MASK, is_secret_name, mask};

use super::names::ServerNames;

/// Longer values are cut off.
const MAX_VALUE_CHARS: usize = 80;

/// The items of a list beyond this number are only counted.
const MAX_LISTED: usize = 3;

/// The differences between two values, with paths that are relative to them.
pub(super) fn differences(before: &Value, after: &Value) -> Vec<TreeChange> {
    diff_trees(before, after, &|| ControlFlow::Continue(())).unwrap_or_default()
}

/// The value at `path` as JSON, or `missing`.
pub(super) fn value_text(path: &str, value: Option<&Value>, names: &ServerNames) -> String {
    let Some(value) = value else {
        return "missing".to_owned();
    };
    let text = names.in_text(&mask(&json::to_string(&masked(path, value))));
    match text.char_indices().nth(MAX_VALUE_CHARS) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text,
    }
}

fn masked(name: &str, value: &Value) -> Value {
    if is_secret_name(name) {
        Value::from(MASK)
    } else if let Some(members) = value.as_object() {
        Value::Object(
            members
                .iter()
                .map(|(key, member)| (key.clone(), masked(key, member)))
                .collect(),
        )
    } else if let Some(elements) = value.as_array() {
        Value::from(elements.iter().map(|element| masked("", element)).collect::<Vec<_>>())
    } else {
        value.clone()
    }
}

/// Such as `changes /arango/a from 1 to 2, removes /arango/b`.
pub(super) fn changes_text(changes: &[TreeChange], names: &ServerNames) -> String {
    let texts = changes.iter().map(|TreeChange { path, before, after }| {
        let [old, new] = [before, after].map(|value| value_text(path, value.as_ref(), names));
        match (before, after) {
            (_, None) => format!("removes {path}"),
            (None, _) => format!("sets {path} to {new}"),
            _ => format!("changes {path} from {old} to {new}"),
        }
    });
    listed(texts, ", ")
}

/// Joins the first few items, and counts the others.
pub(super) fn listed(items: impl ExactSizeIterator<Item = String>, separator: &str) -> String {
    let omitted = items.len().saturating_sub(MAX_LISTED);
    let rest = (omitted > 0).then(|| format!("and {omitted} more"));
    items.take(MAX_LISTED).chain(rest).collect::<Vec<_>>().join(separator)
}
