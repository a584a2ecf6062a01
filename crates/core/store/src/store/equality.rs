//! The two equality relations of the agency.
//!
//! The preconditions `old`, `oldNot` and `intersectionEmpty` are based on `equal`. Those that search an array (`in`,
//! `notin`) and the operators `erase` and `replace` use `same_element`. In both relations `1` equals `1.0`, but they
//! differ in two respects:
//!
//! | Values | `equal` | `same_element` |
//! |---|---|---|
//! | `{"a": null}` and `{}`, or `[null]` and `[]` | no | yes |
//! | the integer 2^53 + 1 and the double 2^53 | yes | no |

use crate::{Object, Value};

/// Equality in preconditions: a missing attribute differs from `null`, integers and doubles are compared as doubles.
pub fn equal(a: &Value, b: &Value) -> bool {
    match (a, b) {
        (Value::Array(a), Value::Array(b)) => a.len() == b.len() && a.iter().zip(b.iter()).all(|(a, b)| equal(a, b)),
        (Value::Object(a), Value::Object(b)) => equal_members(a.iter(), a.len(), b, equal),
        (Value::Double(double), other) | (other, Value::Double(double)) => match integer(other) {
            Some(int) => int as f64 == *double,
            None => a == b,
        },
        _ => a == b,
    }
}

/// [`equal`] without the hidden children of `node`.
pub(super) fn equal_node(node: &Value, b: &Value) -> bool {
    match (node, b) {
        (Value::Object(node), Value::Object(b)) => {
            let visible = node.keys().filter(|key| !is_hidden(key)).count();
            let children = node.iter().filter(|(key, _)| !is_hidden(key));
            equal_members(children, visible, b, equal_node)
        }
        _ => equal(node, b),
    }
}

/// Returns whether `b` consists of exactly the `len` members that `a` yields.
fn equal_members<'a, K: AsRef<str> + 'a>(
    mut a: impl Iterator<Item = (&'a K, &'a Value)>,
    len: usize,
    b: &Object,
    equal: fn(&Value, &Value) -> bool,
) -> bool {
    len == b.len() && a.all(|(key, a)| b.get(key.as_ref()).is_some_and(|b| equal(a, b)))
}

fn is_hidden(key: &str) -> bool {
    key.starts_with('.')
}

/// Equality of array elements: numbers by exact value; missing attributes and trailing elements equal `null`.
pub(super) fn same_element(a: &Value, b: &Value) -> bool {
    match (a, b) {
        (Value::Array(a), Value::Array(b)) => (0..a.len().max(b.len())).all(|position| {
            same_element(
                a.get(position).unwrap_or(&Value::Null),
                b.get(position).unwrap_or(&Value::Null),
            )
        }),
        (Value::Object(a), Value::Object(b)) => {
            a.iter()
                .all(|(key, value)| same_element(value, b.get(key).unwrap_or(&Value::Null)))
                && b.iter()
                    .all(|(key, value)| a.get(key).is_some() || *value == Value::Null)
        }
        (Value::Double(double), other) | (other, Value::Double(double)) => match integer(other) {
            // The cast is exact, or saturates beyond 64 bits.
            Some(int) => double.fract() == 0.0 && *double as i128 == int,
            None => a == b,
        },
        _ => a == b,
    }
}

fn integer(value: &Value) -> Option<i128> {
    match value {
        Value::Int(int) => Some((*int).into()),
        Value::UInt(uint) => Some((*uint).into()),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value as Json, json};

    use super::*;

    fn both(a: &Json, b: &Json) -> (bool, bool) {
        let a = Value::from(a.clone());
        let b = Value::from(b.clone());
        assert_eq!(equal(&a, &b), equal(&b, &a));
        assert_eq!(same_element(&a, &b), same_element(&b, &a));
        (equal(&a, &b), same_element(&a, &b))
    }

    #[test]
    fn numbers_are_compared_by_value() {
        assert_eq!(both(&json!(1), &json!(1.0)), (true, true));
        assert_eq!(both(&json!(-0.0), &json!(0)), (true, true));
        assert_eq!(both(&json!(0.1), &json!(0.100_000_000_01)), (false, false));

        // These are equal as doubles, but not as exact values.
        assert_eq!(
            both(&json!(9_007_199_254_740_993_i64), &json!(9_007_199_254_740_992.0)),
            (true, false)
        );
        assert_eq!(
            both(&json!(u64::MAX), &json!(18_446_744_073_709_551_616.0)),
            (true, false)
        );
        assert_eq!(both(&json!(i64::MAX), &json!(i64::MAX - 1)), (false, false));
    }

    #[test]
    fn types_never_convert() {
        let values = [
            json!("1"),
            json!(1),
            json!(true),
            json!(null),
            json!({}),
            json!([]),
            json!(""),
        ];
        for (i, a) in values.iter().enumerate() {
            for b in &values[i + 1..] {
                assert_eq!(both(a, b), (false, false), "{a} {b}");
            }
        }
    }

    #[test]
    fn only_elements_treat_missing_values_as_null() {
        for (a, b) in [
            (json!([1]), json!([1, null])),
            (json!({"a": 1}), json!({"a": 1, "b": null})),
            (json!([{"x": [null]}]), json!([{"x": []}])),
        ] {
            assert_eq!(both(&a, &b), (false, true), "{a} {b}");
        }
        assert_eq!(both(&json!([1, 2]), &json!([2, 1])), (false, false));
        assert_eq!(both(&json!({"a": 1}), &json!({"a": 1, "b": 2})), (false, false));
    }

    /// Spec: PC15
    #[test]
    fn hidden_children_of_nodes_do_not_count() {
        let node = Value::from(json!({"a": {".h": 1, "b": [{".k": 1}]}, ".x": 2}));
        assert!(equal_node(&node, &json!({"a": {"b": [{".k": 1}]}}).into()));
        assert!(!equal_node(&node, &json!({"a": {"b": [{}]}}).into()));
        assert!(!equal_node(&node, &node));
    }
}
