//! Preconditions of transactions.
//!
//! The condition for a path is an object of operators that must all hold, such as `{"isArray": true, "notin": 1}`.
//! Any other value is compared with the node.
//!
//! Locks are ordinary nodes: a write lock is the name of its holder, a read lock is an array of such names, and a free
//! lock is `{}` or missing.

use super::equality::{equal, equal_node, same_element};
use crate::{Object, Value};

/// The argument of `isArray` or `oldEmpty` is not a boolean.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("Expecting type Bool")]
pub struct PreconditionError;

/// Returns whether a node fulfils a condition.
///
/// # Errors
/// The argument of `isArray` or `oldEmpty` is not a boolean.
pub(super) fn holds(node: Option<&Value>, condition: &Value) -> Result<bool, PreconditionError> {
    let Value::Object(operators) = condition else {
        return Ok(node.is_some_and(|node| equal_node(node, condition)));
    };

    // There is no short circuit, because an invalid argument is an error even after a failed operator.
    let mut all_hold = true;
    for (operator, argument) in operators.iter() {
        all_hold &= operator_holds(operator, argument, node)?;
    }
    Ok(all_hold)
}

/// Evaluates one operator of a condition. `node` is `None` if the path does not exist.
fn operator_holds(operator: &str, argument: &Value, node: Option<&Value>) -> Result<bool, PreconditionError> {
    let elements = node.and_then(Value::as_array);

    Ok(match operator {
        "old" => is_old(node, argument),
        "oldNot" => !is_old(node, argument),
        "oldEmpty" => node.is_none() == boolean(argument)?,
        "isArray" => elements.is_some() == boolean(argument)?,
        "in" => elements.is_some_and(|elements| contains(elements, argument)),
        "notin" => node.is_none() || elements.is_some_and(|elements| !contains(elements, argument)),
        "intersectionEmpty" => argument.as_array().is_some_and(|arguments| {
            let elements = elements.unwrap_or_default();
            !elements.iter().any(|e| arguments.iter().any(|a| equal(e, a)))
        }),
        "is-write-locked" => {
            let holder = argument.as_str();
            holder.is_some() && node.and_then(Value::as_str) == holder
        }
        "is-read-locked" => match (elements, argument.as_str()) {
            (Some(readers), Some(reader)) => readers.iter().any(|holder| holder.as_str() == Some(reader)),
            _ => false,
        },
        "can-write-lock" => node.is_none_or(|node| argument.as_str().is_some() && is_unlocked(node)),
        "can-read-lock" => match (node, argument.as_str()) {
            (None, _) => true,
            (Some(_), None) => false,
            (Some(Value::Array(readers)), Some(reader)) => can_read_lock(readers, reader),
            (Some(node), Some(_)) => is_unlocked(node),
        },
        // An unknown operator is a failed precondition, not an error.
        _ => false,
    })
}

fn contains(elements: &[Value], value: &Value) -> bool {
    elements.iter().any(|element| same_element(element, value))
}

/// Checks the precondition `old`. A missing node counts as `{}`.
fn is_old(node: Option<&Value>, argument: &Value) -> bool {
    match node {
        Some(node) => equal_node(node, argument),
        None => argument.as_object().is_some_and(Object::is_empty),
    }
}

/// Returns whether a node is a lock without a holder. A node with only hidden keys (starting with `.`) is not unlocked,
/// although `equal_node` ignores such keys.
pub(super) fn is_unlocked(node: &Value) -> bool {
    node.as_object().is_some_and(Object::is_empty)
}

/// Returns whether another reader can join the holders of a read lock.
pub(super) fn can_read_lock(readers: &[Value], reader: &str) -> bool {
    readers
        .iter()
        .all(|holder| holder.as_str().is_some_and(|holder| holder != reader))
}

fn boolean(argument: &Value) -> Result<bool, PreconditionError> {
    match argument {
        Value::Bool(bool) => Ok(*bool),
        _ => Err(PreconditionError),
    }
}
