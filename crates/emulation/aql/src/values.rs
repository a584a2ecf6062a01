//! The order of values, and conversions between their types.
//!
//! `as_double` accepts only numbers. The `to_` functions follow AQL's implicit conversions, which never fail.

use std::cmp::Ordering;

use agencysh_store::{Object, Value, json};

use crate::ast::UnaryOperator;

/// 2^53: doubles represent all integers up to here.
const MAX_EXACT_INTEGER: f64 = 9_007_199_254_740_992.0;

/// AQL's total order of values. Operands are never converted: values of different types are ordered by `type_rank`, so
/// that `2 < "1"`. Strings are compared by code points.
pub(crate) fn compare(left: &Value, right: &Value) -> Ordering {
    match (left, right) {
        (Value::Int(left), Value::Int(right)) => left.cmp(right),
        (Value::Bool(left), Value::Bool(right)) => left.cmp(right),
        (Value::String(left), Value::String(right)) => left.cmp(right),
        (Value::Array(left), Value::Array(right)) => {
            let positions = 0..left.len().max(right.len());
            first_difference(positions.map(|position| (left.get(position), right.get(position))))
        }
        (Value::Object(left), Value::Object(right)) => compare_objects(left, right),
        _ => match (as_double(left), as_double(right)) {
            (Some(left_double), Some(right_double)) => {
                // Adding zero turns -0 into 0. Large integers may differ although their doubles are equal.
                let rounded = (left_double + 0.0).total_cmp(&(right_double + 0.0));
                rounded.then_with(|| to_integer(left).cmp(&to_integer(right)))
            }
            _ => type_rank(left).cmp(&type_rank(right)),
        },
    }
}

/// Compares the attributes of both objects in the order of their names. `{}` equals `{a: null}`.
fn compare_objects(left: &Object, right: &Object) -> Ordering {
    let mut names: Vec<_> = left.keys().chain(right.keys()).collect();
    names.sort();
    names.dedup();
    first_difference(names.into_iter().map(|name| (left.get(name), right.get(name))))
}

/// Compares pairs until one differs; what is missing counts as null.
fn first_difference<'a>(pairs: impl Iterator<Item = (Option<&'a Value>, Option<&'a Value>)>) -> Ordering {
    pairs
        .map(|(left, right)| compare(left.unwrap_or(&Value::Null), right.unwrap_or(&Value::Null)))
        .find(|ordering| ordering.is_ne())
        .unwrap_or(Ordering::Equal)
}

fn type_rank(value: &Value) -> u8 {
    match value {
        Value::Null => 0,
        Value::Bool(_) => 1,
        Value::Int(_) | Value::UInt(_) | Value::Double(_) => 2,
        Value::String(_) => 3,
        Value::Array(_) => 4,
        Value::Object(_) => 5,
    }
}

/// Converts a condition. Only null, false, 0 and `""` are false; an empty array or object is true.
pub(crate) fn is_true(value: &Value) -> bool {
    match value {
        Value::String(text) => !text.is_empty(),
        Value::Array(_) | Value::Object(_) => true,
        _ => to_double(value) != 0.0,
    }
}

/// The number, if this is one.
pub(crate) fn as_double(value: &Value) -> Option<f64> {
    match *value {
        Value::Int(number) => Some(number as f64),
        Value::UInt(number) => Some(number as f64),
        Value::Double(number) => Some(number),
        _ => None,
    }
}

/// Converts an operand of arithmetic: `true`, `" 1"` and `[1]` are all 1. Whatever has no numeric meaning is 0.
pub(crate) fn to_double(value: &Value) -> f64 {
    let number = match value {
        Value::Bool(true) => Some(1.0),
        Value::String(text) => text.trim_ascii().parse().ok(),
        Value::Array(elements) if elements.len() == 1 => elements.first().map(to_double),
        _ => as_double(value),
    };
    number.filter(|number| number.is_finite()).unwrap_or(0.0)
}

/// As [`to_double`], but exact for integers, and without a fraction.
pub(crate) fn to_integer(value: &Value) -> i128 {
    match *value {
        Value::Int(number) => number.into(),
        Value::UInt(number) => number.into(),
        _ => to_double(value) as i128,
    }
}

/// The result of arithmetic: an integer if it is exact, null after an overflow.
pub(crate) fn from_double(number: f64) -> Value {
    if !number.is_finite() {
        Value::Null
    } else if number.fract() == 0.0 && number.abs() <= MAX_EXACT_INTEGER {
        Value::Int(number as i64)
    } else {
        Value::Double(number)
    }
}

pub(crate) fn from_count(count: usize) -> Value {
    (count as u64).into()
}

pub(crate) fn apply_unary(operator: UnaryOperator, operand: &Value) -> Value {
    let is_integer = matches!(operand, Value::Int(_) | Value::UInt(_));
    match operator {
        UnaryOperator::Not => Value::Bool(!is_true(operand)),
        UnaryOperator::Plus if is_integer => operand.clone(),
        UnaryOperator::Plus => from_double(to_double(operand)),
        // Negative literals keep all their 64 bits.
        UnaryOperator::Minus if is_integer => {
            i64::try_from(-to_integer(operand)).map_or_else(|_| from_double(-to_double(operand)), Value::Int)
        }
        UnaryOperator::Minus => from_double(-to_double(operand)),
    }
}

/// Evaluates `base[index]`. An object also accepts a number as its key, and an array a string of digits as its index.
pub(crate) fn element<'a>(base: &'a Value, index: &Value) -> Option<&'a Value> {
    match (base, index) {
        (Value::Object(object), Value::String(name)) => object.get(name),
        (Value::Object(object), _) if as_double(index).is_some() => object.get(&to_integer(index).to_string()),
        (Value::Array(elements), _) => {
            let index: i64 = match index {
                Value::String(digits) => digits.parse().ok()?,
                _ => as_double(index)? as i64,
            };
            // A negative index counts from the end.
            let position = if index < 0 {
                index + elements.len() as i64
            } else {
                index
            };
            elements.get(usize::try_from(position).ok()?)
        }
        _ => None,
    }
}

/// The result of `LENGTH`.
pub(crate) fn length(value: &Value) -> usize {
    match value {
        Value::Null => 0,
        Value::Bool(value) => usize::from(*value),
        Value::Int(_) | Value::UInt(_) | Value::Double(_) => json::to_string(value).len(),
        Value::String(text) => text.chars().count(),
        Value::Array(elements) => elements.len(),
        Value::Object(object) => object.len(),
    }
}

/// Appends an argument of `CONCAT`.
pub(crate) fn append_text(value: &Value, text: &mut String) {
    match value {
        Value::Null => {}
        Value::String(string) => text.push_str(string),
        _ => append_json(value, text),
    }
}

/// Numbers are written as by [`json::to_string`], but that would escape all characters beyond ASCII.
fn append_json(value: &Value, text: &mut String) {
    match value {
        Value::String(string) => append_quoted(string, text),
        Value::Array(elements) => {
            text.push('[');
            for (position, element) in elements.iter().enumerate() {
                if position > 0 {
                    text.push(',');
                }
                append_json(element, text);
            }
            text.push(']');
        }
        Value::Object(object) => {
            text.push('{');
            for (position, (name, member)) in object.iter().enumerate() {
                if position > 0 {
                    text.push(',');
                }
                append_quoted(name, text);
                text.push(':');
                append_json(member, text);
            }
            text.push('}');
        }
        _ => text.push_str(&json::to_string(value)),
    }
}

fn append_quoted(string: &str, text: &mut String) {
    text.push_str(&serde_json::Value::from(string).to_string());
}
