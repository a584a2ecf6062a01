//! The agency's key-value tree: reads, operations, preconditions. No I/O, no clock.
//!
//! A *node* is an object with children, or an array or scalar, which paths cannot enter. A copy of a store is O(1);
//! later writes copy only the nodes on their paths.

mod equality;
mod operation;
mod precondition;
mod read;
pub mod transaction;

#[cfg(test)]
mod tests;

use std::borrow::Cow;
use std::sync::Arc;

use crate::{Object, Value, segments, with_single_slashes};

use operation::ProtocolVersion;

pub use equality::equal;
pub use precondition::PreconditionError;
pub use read::without_hidden;

/// The key-value tree of an agency.
#[derive(Clone, Debug, PartialEq)]
pub struct Store {
    root: Value,
}

/// A transaction whose operations were not applied.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum OperationError {
    /// An operator is unknown, lacks an argument or does not apply to the node.
    #[error("operation {op} failed at {path}")]
    Failed { path: String, op: String },
    /// The transaction is malformed.
    #[error("{message}")]
    Structural { message: String },
}

impl Default for Store {
    fn default() -> Self {
        Self {
            root: Value::Object(Object::new()),
        }
    }
}

impl Store {
    /// A store with this tree.
    pub fn from_value(root: Value) -> Self {
        Self { root }
    }

    /// The whole tree, including hidden keys.
    pub fn root(&self) -> &Value {
        &self.root
    }

    /// The node at a path, even if the path has hidden keys.
    pub fn get(&self, path: &str) -> Option<&Value> {
        segments(path).try_fold(&self.root, |node, key| node.as_object()?.get(key))
    }

    /// Result of a query: one tree with each node at its full path, and `{}` for each existing level of a missing path.
    pub fn read(&self, paths: &[&str]) -> Value {
        read::read(&self.root, paths)
    }

    /// Paths of the failed preconditions.
    ///
    /// # Errors
    /// The argument of `isArray` or `oldEmpty` is not a boolean.
    pub fn check(&self, preconditions: &Object) -> Result<Vec<String>, PreconditionError> {
        let mut failing = Vec::new();
        for (path, condition) in preconditions.iter() {
            if !precondition::holds(self.get(path), condition)? {
                failing.push(path.to_string());
            }
        }
        Ok(failing)
    }

    /// Applies the operations of a transaction in the order of their paths.
    ///
    /// # Errors
    /// Fails if any operation fails. In that case, none of them is applied.
    pub fn apply(&mut self, operations: &Object) -> Result<(), OperationError> {
        self.apply_as(operations, ProtocolVersion::Current)
    }

    /// Applies operations from the log of ArangoDB 3.6 to 3.11: `observe` and `unobserve` have no effect, slashes in
    /// nested keys are paths.
    ///
    /// # Errors
    /// As [`apply`](Self::apply).
    pub fn apply_legacy(&mut self, operations: &Object) -> Result<(), OperationError> {
        self.apply_as(operations, ProtocolVersion::Legacy)
    }

    /// Applies all operations or none. The tree is changed in place, and the node that each operation overwrites is
    /// saved so that it can be restored if a later operation fails.
    fn apply_as(&mut self, operations: &Object, protocol: ProtocolVersion) -> Result<(), OperationError> {
        let ordered = sort_by_path(operations);
        let mut undo = Vec::new();
        for (position, (path, operation)) in ordered.iter().enumerate() {
            // A failed operation changes nothing, so the last one needs no undo.
            let is_last = position + 1 == ordered.len();
            let old = if is_last {
                None
            } else {
                Some(old_node(&self.root, path))
            };
            if let Err(error) = self.apply_one(path, operation, protocol) {
                self.roll_back(undo);
                return Err(error);
            }
            undo.extend(old);
        }

        Ok(())
    }

    /// Undoes operations by restoring the nodes saved by [`old_node`], the latest first.
    fn roll_back(&mut self, undo: Vec<(Vec<&str>, Option<Value>)>) {
        for (keys, node) in undo.into_iter().rev() {
            match node {
                Some(node) => *self.node_mut(keys) = node,
                None => self.delete(&keys),
            }
        }
    }

    /// The node at a path. Creates missing objects; objects replace arrays and scalars on the path.
    fn node_mut<'a>(&mut self, keys: impl IntoIterator<Item = &'a str>) -> &mut Value {
        keys.into_iter()
            .fold(&mut self.root, |node, key| node.ensure_object().child_mut(key))
    }

    /// Removes a node, if it exists; the root becomes `{}`.
    fn delete(&mut self, keys: &[&str]) {
        let Some((last, parents)) = keys.split_last() else {
            self.root = Value::Object(Object::new());
            return;
        };

        let parent = parents.iter().try_fold(&mut self.root, |node, key| match node {
            Value::Object(children) => children.get_mut(key),
            _ => None,
        });
        if let Some(Value::Object(children)) = parent {
            children.remove(last);
        }
    }
}

/// Saves a node and its keys so that an operation can be undone. This is the first missing or scalar node on the
/// operation's path, or else the last node. Cloning the whole tree would make the operation copy all siblings along its
/// path.
fn old_node<'a>(root: &Value, path: &'a str) -> (Vec<&'a str>, Option<Value>) {
    let mut keys = Vec::new();
    let mut node = root;
    for key in segments(path) {
        let Some(children) = node.as_object() else { break };
        keys.push(key);
        match children.get(key) {
            Some(child) => node = child,
            None => return (keys, None),
        }
    }
    (keys, Some(node.clone()))
}

/// Sorts operations by path. The keys of an object have this order already, unless a path is not normalized.
fn sort_by_path(operations: &Object) -> Vec<(&Arc<str>, &Value)> {
    let mut ordered: Vec<_> = operations.iter().collect();
    let needs_sorting = operations
        .keys()
        .any(|path| matches!(with_single_slashes(path), Cow::Owned(_)));
    if needs_sorting {
        ordered.sort_by_cached_key(|(path, _)| with_single_slashes(path));
    }
    ordered
}
