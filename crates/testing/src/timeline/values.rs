//! Short descriptions of the agency's values and their changes, without secrets.

use std::ops::ControlFlow;

use agencysh_logging::secrets::{MASK, mask_json};
use agencysh_store::{TreeChange, Value, diff_trees};

use super::names::ServerNames;

/// Longer values are cut off.
const MAX_VALUE_CHARS: usize = 80;

/// The number of characters before their first difference that remain when the start of two values is cut off.
const CONTEXT_CHARS: usize = 20;

/// Stands for the value of a key that does not exist.
pub(super) const NO_VALUE: &str = "no value";

/// The items of a list beyond this number are only counted.
const MAX_LISTED: usize = 3;

/// The differences between two values, with paths that are relative to them.
pub(super) fn differences(before: &Value, after: &Value) -> Vec<TreeChange> {
    // An error is impossible, as nothing cancels the comparison.
    diff_trees(before, after, &|| ControlFlow::Continue(())).unwrap_or_default()
}

/// The value at `path` as JSON, with the ids of servers as they are stored.
pub(super) fn value_text(path: &str, value: Option<&Value>) -> String {
    excerpt(&full_text(path, value), 0)
}

/// Two values of `path` as JSON. If the values differ, so do the texts.
///
/// Three steps could hide the difference, and each has a fallback. If it is in a masked secret, the second text says
/// so. If naming the servers removes it, their ids are kept. If it would be cut off, the texts start just before it.
pub(super) fn contrasted(path: &str, values: [Option<&Value>; 2], names: &ServerNames) -> [String; 2] {
    let stored = values.map(|value| full_text(path, value));
    if stored[0] == stored[1] && values[0] != values[1] {
        let text = excerpt(&names.in_text(&stored[0]), 0);
        return [text, "a value that differs in a masked part".to_owned()];
    }

    let named = stored.each_ref().map(|text| names.in_text(text));
    let texts = if named[0] == named[1] { stored } else { named };

    let pairs = texts[0].chars().zip(texts[1].chars());
    let common = pairs.take_while(|(left, right)| left == right).count();
    let start = if common < MAX_VALUE_CHARS {
        0
    } else {
        common - CONTEXT_CHARS
    };
    texts.map(|text| excerpt(&text, start))
}

/// The whole value as JSON, with its secrets masked.
fn full_text(path: &str, value: Option<&Value>) -> String {
    let Some(mut value) = value.map(serde_json::Value::from) else {
        return NO_VALUE.to_owned();
    };

    if agencysh_dump::is_secret_path(path) {
        value = MASK.into();
    }
    mask_json("", &mut value, MASK);
    value.to_string()
}

/// The part of `text` that begins at the character `start`, with an ellipsis wherever something is left out.
fn excerpt(text: &str, start: usize) -> String {
    let mut rest = text.chars().skip(start);
    let kept: String = rest.by_ref().take(MAX_VALUE_CHARS).collect();
    let before = if start > 0 { "…" } else { "" };
    let after = if rest.next().is_some() { "…" } else { "" };
    format!("{before}{kept}{after}")
}

/// Such as `changes /arango/a from 1 to 2, removes /arango/b`.
pub(super) fn changes_text(changes: &[TreeChange], names: &ServerNames) -> String {
    let texts = changes.iter().map(|TreeChange { path, before, after }| {
        let [old, new] = contrasted(path, [before.as_ref(), after.as_ref()], names);
        let path = names.in_text(path);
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
    let mut shown: Vec<String> = items.take(MAX_LISTED).collect();
    if omitted > 0 {
        shown.push(format!("and {omitted} more"));
    }
    shown.join(separator)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_below_a_secret_name_are_masked_unless_it_is_a_name_in_the_cluster() {
        let text = |path| full_text(path, Some(&Value::from("walnut")));
        assert_eq!(text("/app/token/value"), r#""SECRET""#);
        assert_eq!(text("/arango/Plan/Databases/token/name"), r#""walnut""#);
    }
}
