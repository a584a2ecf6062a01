//! The rule that an update turns no array or map into a value of another type.
//!
//! Such a change is almost always a slip: in Rhai, `list + "c"` is a string, and a method that changes a list in place
//! returns `()`.

use std::collections::HashSet;

use serde_json::Value;

use super::{ClientError, Result};

/// Fails if an array or a map in `old` has another type at its place in `new`. `path` is that of both.
pub(super) fn check_kept_types(path: &str, old: &Value, new: &Value) -> Result<()> {
    match (old, new) {
        (Value::Object(old), Value::Object(new)) => {
            for (key, member) in old {
                if let Some(changed) = new.get(key).filter(|changed| *changed != member) {
                    check_kept_types(&format!("{path}/{key}"), member, changed)?;
                }
            }
            Ok(())
        }
        (Value::Array(old), Value::Array(new)) => edited_positions(old, new)
            .into_iter()
            .try_for_each(|index| check_kept_types(&format!("{path}/{index}"), &old[index], &new[index])),
        (Value::Array(_) | Value::Object(_), _) => Err(ClientError::TypeChanged {
            path: path.to_owned(),
            old: type_noun(old),
            new: type_noun(new),
        }),
        _ => Ok(()),
    }
}

/// The positions at which an array or a map was changed in place. Elements have no names, so that is only known if the
/// length is the same, and neither the former nor the present element has moved.
fn edited_positions(old: &[Value], new: &[Value]) -> Vec<usize> {
    if old.len() != new.len() {
        return Vec::new();
    }
    let mut changed = Vec::from_iter((0..old.len()).filter(|index| old[*index] != new[*index]));
    let gone: HashSet<&Value> = changed.iter().map(|index| &old[*index]).collect();
    let come: HashSet<&Value> = changed.iter().map(|index| &new[*index]).collect();
    changed.retain(|index| !come.contains(&old[*index]) && !gone.contains(&new[*index]));
    changed
}

fn type_noun(value: &Value) -> &'static str {
    match value {
        Value::Null => "null",
        Value::Bool(_) => "a boolean",
        Value::Number(_) => "a number",
        Value::String(_) => "a string",
        Value::Array(_) => "an array",
        Value::Object(_) => "a map",
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn an_array_or_a_map_keeps_its_type_at_any_depth() {
        for (old, new, place) in [
            (json!(["a"]), json!("ab"), "/T"),
            (json!({"a": {"b": [1]}}), json!({"a": {"b": null}}), "/T/a/b"),
            (json!([["a"], ["a"]]), json!([["a"], "ac"]), "/T/1"),
            (json!([{"tags": ["a"]}, 1]), json!([{"tags": "ac"}, 2]), "/T/0/tags"),
        ] {
            let error = check_kept_types("/T", &old, &new).unwrap_err();
            assert!(
                matches!(&error, ClientError::TypeChanged { path, .. } if path == place),
                "{error}"
            );
        }
    }

    #[test]
    fn other_values_may_change_and_elements_may_move_come_and_go() {
        for (old, new) in [
            (json!({"a": 1, "b": [1]}), json!({"a": [1]})),
            (json!([["a"], "b"]), json!(["b", ["a"]])),
            (
                json!([{"result": [1]}, {"result": null}]),
                json!([{"result": null}, {"result": 2}]),
            ),
            (json!([["a"], "b"]), json!(["c"])),
        ] {
            assert!(check_kept_types("/T", &old, &new).is_ok(), "{old} to {new}");
        }
    }
}
