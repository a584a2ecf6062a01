//! Differences between two trees.

use serde::Serialize;

use crate::{CancelCheck, LenientParseError, Value, equal};

/// A path with different values in two trees.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct TreeChange {
    /// The path, such as `/arango/Plan/Version`.
    pub path: String,
    /// Value in the first tree.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub before: Option<Value>,
    /// Value in the second tree.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub after: Option<Value>,
}

/// All differences between two trees, sorted by path. Arrays are compared as a whole, because paths do not enter them;
/// `1` equals `1.0`.
///
/// # Errors
/// [`LenientParseError::Cancelled`] when `cancel` breaks.
pub fn diff_trees(
    before: &Value,
    after: &Value,
    cancel: CancelCheck<'_>,
) -> Result<Vec<TreeChange>, LenientParseError> {
    let mut changes = Vec::new();
    compare(String::new(), Some(before), Some(after), cancel, &mut changes)?;
    Ok(changes)
}

/// Appends the differences at and below `path`; `None` is a missing node.
fn compare(
    path: String,
    before: Option<&Value>,
    after: Option<&Value>,
    cancel: CancelCheck<'_>,
    changes: &mut Vec<TreeChange>,
) -> Result<(), LenientParseError> {
    match (before, after) {
        (Some(Value::Object(before)), Some(Value::Object(after))) => {
            if cancel().is_break() {
                return Err(LenientParseError::Cancelled);
            }
            for (key, before, after) in before.diff(after) {
                compare(format!("{path}/{key}"), before, after, cancel, changes)?;
            }
        }
        (Some(before), Some(after)) if equal(before, after) => {}
        _ => changes.push(TreeChange {
            path: if path.is_empty() { "/".to_owned() } else { path },
            before: before.cloned(),
            after: after.cloned(),
        }),
    }

    Ok(())
}
