//! The write operators of the agency.
//!
//! An operation is either a plain value, which replaces the node at its path, or an object that names an operator and
//! its arguments, such as `{"op": "push", "new": 1}`. Most operators accept a node of the wrong type and overwrite it:
//! `push` treats it as `[]`, and `increment` as 0.
//!
//! Every operator validates its arguments before it touches the tree. The rollback of a transaction relies on this,
//! because it undoes only the operations before the failed one.

use std::sync::Arc;

use super::equality::same_element;
use super::precondition::{can_read_lock, is_unlocked};
use super::{OperationError, Store};
use crate::{Object, Value, segments};

/// Version of ArangoDB whose rules apply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ProtocolVersion {
    /// 3.12.
    Current,
    /// 3.6 to 3.11.
    Legacy,
}

/// An operator with its arguments and the path of the node to which it applies.
struct OperatorCall<'a> {
    op: &'a str,
    path: &'a str,
    arguments: &'a Object,
}

impl OperatorCall<'_> {
    /// Returns a required argument.
    fn argument(&self, name: &str) -> Result<Value, OperationError> {
        self.arguments.get(name).cloned().ok_or_else(|| self.failure())
    }

    fn failure(&self) -> OperationError {
        OperationError::Failed {
            path: self.path.to_owned(),
            op: self.op.to_owned(),
        }
    }
}

impl Store {
    /// Applies an operation; changes nothing if it fails.
    pub(super) fn apply_one(
        &mut self,
        path: &str,
        operation: &Value,
        protocol: ProtocolVersion,
    ) -> Result<(), OperationError> {
        let Some((op, arguments)) = operator(operation) else {
            self.put(path, storable(operation, protocol)?);
            return Ok(());
        };
        let Value::String(op) = op else {
            return Err(structural("the operator's name is not a string"));
        };

        self.apply_operator(&OperatorCall { op, path, arguments }, protocol)
    }

    fn apply_operator(&mut self, call: &OperatorCall<'_>, protocol: ProtocolVersion) -> Result<(), OperationError> {
        let OperatorCall { op, path, arguments } = *call;
        match op {
            "set" => self.put(path, storable(&call.argument("new")?, protocol)?),
            // These succeed on a missing node, whatever their arguments.
            "delete" | "erase" | "replace" if self.get(path).is_none() => {}
            "delete" => self.delete_path(path),
            "erase" => self.erase_elements(call)?,
            "replace" => self.replace_elements(call)?,
            "increment" => self.put(path, sum(self.get(path), step(arguments)?)),
            "decrement" => self.put(path, sum(self.get(path), step(arguments)?.wrapping_neg())),
            "push" => {
                let new = call.argument("new")?;
                self.array_mut(path).push(new);
            }
            "prepend" => {
                let new = call.argument("new")?;
                self.array_mut(path).insert(0, new);
            }
            "pop" => {
                self.array_mut(path).pop();
            }
            "shift" => self.remove_element(path, 0),
            "push-queue" => self.push_to_queue(call)?,
            "read-lock" | "read-unlock" | "write-lock" | "write-unlock" => self.lock_or_unlock(call)?,
            "observe" | "unobserve" if protocol == ProtocolVersion::Legacy => {}
            _ => return Err(call.failure()),
        }
        Ok(())
    }

    /// Removes either all elements that equal the argument `val`, or the one at the index `pos`.
    fn erase_elements(&mut self, call: &OperatorCall<'_>) -> Result<(), OperationError> {
        match (call.arguments.get("val"), call.arguments.get("pos")) {
            (Some(value), None) => self
                .array_mut(call.path)
                .retain(|element| !same_element(element, value)),
            (None, Some(position)) => {
                let position = index(position).ok_or_else(|| call.failure())?;
                self.remove_element(call.path, position);
            }
            _ => return Err(call.failure()),
        }
        Ok(())
    }

    /// Removes an element from the array at a path. A position beyond its end is not an error.
    fn remove_element(&mut self, path: &str, position: usize) {
        let elements = self.array_mut(path);
        if position < elements.len() {
            elements.remove(position);
        }
    }

    /// Replaces all elements that equal the argument `val` by the argument `new`.
    fn replace_elements(&mut self, call: &OperatorCall<'_>) -> Result<(), OperationError> {
        let old = call.argument("val")?;
        let new = call.argument("new")?;
        for element in self.array_mut(call.path) {
            if same_element(element, &old) {
                *element = new.clone();
            }
        }
        Ok(())
    }

    /// Appends the argument `new`, and keeps only the last `len` elements.
    fn push_to_queue(&mut self, call: &OperatorCall<'_>) -> Result<(), OperationError> {
        let new = call.argument("new")?;
        let Some(len) = call.arguments.get("len").and_then(element_count) else {
            return Err(call.failure());
        };
        let elements = self.array_mut(call.path);
        elements.push(new);
        elements.drain(..elements.len().saturating_sub(len));
        Ok(())
    }

    /// Takes or releases a lock for the holder that the argument `by` names.
    fn lock_or_unlock(&mut self, call: &OperatorCall<'_>) -> Result<(), OperationError> {
        let by = call.argument("by")?;
        let holder = by.as_str().ok_or_else(|| call.failure())?;
        if call.op == "read-unlock" && holds_malformed_read_lock(self.get(call.path), holder) {
            return Err(structural("Expecting type String"));
        }
        self.apply_lock(call.op, holder, call.path)
            .ok_or_else(|| call.failure())
    }

    /// Applies a lock operator; `None` if it fails. Readers are an array, a writer is a string.
    fn apply_lock(&mut self, op: &str, holder: &str, path: &str) -> Option<()> {
        let node = self.get(path);
        let readers = node.and_then(Value::as_array);
        let is_free = node.is_none_or(is_unlocked);
        let is_holder = |element: &Value| element.as_str() == Some(holder);

        match op {
            "read-lock" if is_free || can_read_lock(readers?, holder) => {
                self.array_mut(path).push(holder.into());
            }
            "read-unlock" if readers?.iter().any(is_holder) => {
                let readers = self.array_mut(path);
                readers.retain(|reader| !is_holder(reader));
                if readers.is_empty() {
                    self.delete_path(path);
                }
            }
            "write-lock" if is_free => self.put(path, holder.into()),
            "write-unlock" if node.is_none_or(is_holder) => {
                // Unlike `delete`, this creates the parents of a missing node.
                self.node_mut(segments(path));
                self.delete_path(path);
            }
            _ => return None,
        }

        Some(())
    }

    fn put(&mut self, path: &str, value: Value) {
        *self.node_mut(segments(path)) = value;
    }

    fn delete_path(&mut self, path: &str) {
        self.delete(&segments(path).collect::<Vec<_>>());
    }

    /// Returns the array at a path. A missing node, or one of another type, is first replaced by an empty array.
    fn array_mut(&mut self, path: &str) -> &mut Vec<Value> {
        let node = self.node_mut(segments(path));
        if !matches!(node, Value::Array(_)) {
            *node = Value::Array(Arc::default());
        }
        match node {
            Value::Array(elements) => Arc::make_mut(elements),
            _ => unreachable!("other types have been replaced"),
        }
    }
}

/// Returns whether `holder` is in a list of readers that also contains something other than strings.
fn holds_malformed_read_lock(node: Option<&Value>, holder: &str) -> bool {
    let Some(readers) = node.and_then(Value::as_array) else {
        return false;
    };
    let is_reader = readers.iter().any(|reader| reader.as_str() == Some(holder));
    is_reader && readers.iter().any(|reader| reader.as_str().is_none())
}

fn structural(message: &str) -> OperationError {
    OperationError::Structural {
        message: message.to_owned(),
    }
}

/// Name and arguments of an operator; `None` for a plain value.
fn operator(operation: &Value) -> Option<(&Value, &Object)> {
    let arguments = operation.as_object()?;
    Some((arguments.get("op")?, arguments))
}

/// 2^63, the first double above the signed 64-bit range.
const INT_RANGE: f64 = 9_223_372_036_854_775_808.0;

/// Truncates a double towards zero; `None` if it is out of range.
fn truncated(double: f64) -> Option<i64> {
    if (-INT_RANGE..INT_RANGE).contains(&double) {
        Some(double as i64)
    } else {
        None
    }
}

/// The argument `step` of `increment` and `decrement`; 1 if it is missing or not a number.
fn step(arguments: &Object) -> Result<i64, OperationError> {
    let step = match arguments.get("step") {
        Some(Value::Int(step)) => Some(*step),
        Some(Value::Double(step)) => truncated(*step),
        Some(Value::UInt(_)) => None,
        _ => Some(1),
    };
    step.ok_or_else(|| structural("Number out of range"))
}

/// Adds a step to a node's value. A node that is not a number counts as 0.
fn sum(node: Option<&Value>, step: i64) -> Value {
    let number = match node {
        Some(Value::Int(int)) => *int,
        Some(Value::Double(double)) => truncated(*double).unwrap_or(0),
        _ => 0,
    };
    Value::Int(number.wrapping_add(step))
}

/// A number of elements; truncates doubles. `None` for negative numbers and other types.
fn element_count(value: &Value) -> Option<usize> {
    match value {
        Value::Double(double) if *double >= 0.0 => Some(*double as usize),
        _ => index(value),
    }
}

/// A non-negative integer.
fn index(value: &Value) -> Option<usize> {
    match value {
        Value::Int(int) => usize::try_from(*int).ok(),
        Value::UInt(uint) => Some(usize::try_from(*uint).unwrap_or(usize::MAX)),
        _ => None,
    }
}

/// The value to store: a key with a slash is an error, except that the legacy protocol treats it as a path.
fn storable(value: &Value, protocol: ProtocolVersion) -> Result<Value, OperationError> {
    match (key_with_slash(value), protocol) {
        (None, _) => Ok(value.clone()),
        (Some(_), ProtocolVersion::Legacy) => Ok(expand_paths(value)),
        (Some(key), ProtocolVersion::Current) => Err(structural(&format!("invalid object key detected: `{key}`"))),
    }
}

/// The first key with a slash in a value that would become a node.
fn key_with_slash(value: &Value) -> Option<&str> {
    value.as_object()?.iter().find_map(|(key, child)| {
        if key.contains('/') {
            Some(&**key)
        } else {
            key_with_slash(child)
        }
    })
}

/// Converts keys with slashes into nested objects.
fn expand_paths(value: &Value) -> Value {
    let Some(children) = value.as_object() else {
        return value.clone();
    };

    let mut node = Value::Object(Object::new());
    for (key, child) in children.iter() {
        let slot = if key.contains('/') {
            segments(key).fold(&mut node, |node, key| node.ensure_object().child_mut(key))
        } else {
            node.ensure_object().child_mut(key)
        };
        *slot = expand_paths(child);
    }

    node
}
