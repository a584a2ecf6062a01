//! A position in the tree that knows its path.

use std::borrow::Cow;
use std::rc::Rc;
use std::time::SystemTime;

use agencysh_store::path::begins_at_root;
use agencysh_store::{Object, Value, absolute_path, from_value, segments};

use crate::timestamp::parse_timestamp;
use crate::{Read, Tree, is_valid_key, paths};

/// A position in a [`Tree`]; it need not exist.
///
/// Accessors are lenient: a value of the wrong type counts as missing. Navigating to a child reads nothing, but every
/// method that looks at a value is recorded if the tree is [recording](Tree::recording).
#[derive(Clone, Debug)]
pub struct Node<'a> {
    tree: &'a Tree,
    value: Option<&'a Value>,
    trail: Rc<Trail<'a>>,
    is_recorded: bool,
}

/// The steps that lead to a node. They are joined into a path only on demand, because few nodes ever need one.
#[derive(Debug)]
struct Trail<'a> {
    parent: Option<Rc<Trail<'a>>>,
    step: Cow<'a, str>,
}

impl<'a> Node<'a> {
    /// The node at a path, which is relative to `/arango` unless it begins with a slash.
    pub(crate) fn new(tree: &'a Tree, path: Cow<'a, str>) -> Self {
        let start = if begins_at_root(&path) {
            Some(tree.root())
        } else {
            tree.root().get("arango")
        };
        let value = start.and_then(|start| segments(&path).try_fold(start, Value::get));

        Self {
            tree,
            value,
            trail: Rc::new(Trail {
                parent: None,
                step: path,
            }),
            is_recorded: true,
        }
    }

    fn step(&self, step: Cow<'a, str>, value: Option<&'a Value>) -> Self {
        let trail = Rc::new(Trail {
            parent: Some(Rc::clone(&self.trail)),
            step,
        });
        Self {
            tree: self.tree,
            value,
            trail,
            is_recorded: self.is_recorded,
        }
    }

    /// The tree of this node.
    pub fn tree(&self) -> &'a Tree {
        self.tree
    }

    /// The descendant at a relative path, such as `currentTerm/leader`.
    pub fn at(&self, path: &'static str) -> Self {
        let value = self.value.and_then(|value| segments(path).try_fold(value, Value::get));
        self.step(path.into(), value)
    }

    /// The child with a key taken from data. If the key cannot be part of a path, the child does not exist.
    pub fn child(&self, key: impl Into<Cow<'a, str>>) -> Self {
        let key = key.into();
        if !is_valid_key(&key) {
            // Otherwise a write to this node would go to its parent, or to a sibling's descendant.
            return self.step(format!("%{}", key.replace('/', "%2F")).into(), None);
        }

        let value = self.value.and_then(|value| value.get(&key));
        self.step(key, value)
    }

    /// The absolute path.
    pub fn path(&self) -> String {
        let trails = std::iter::successors(Some(&self.trail), |trail| trail.parent.as_ref());
        let mut steps: Vec<&str> = trails.map(|trail| &*trail.step).collect();
        steps.reverse();
        absolute_path(&steps.join("/"))
    }

    /// The path as users write it: without `/arango/`.
    pub fn short_path(&self) -> String {
        paths::short(&self.path()).to_owned()
    }

    /// Returns this node with recording off, for reads that no decision depends on, such as a name for a message.
    pub fn unrecorded(&self) -> Self {
        Self {
            is_recorded: self.tree.is_recording_all(),
            ..self.clone()
        }
    }

    /// Returns this node for a search through its subtree. Instead of each read, only the version of its section, such
    /// as `Plan/Version`, is recorded.
    pub fn searched(&self) -> Self {
        if self.is_recorded && self.tree.is_recording() && !self.tree.is_recording_all() {
            // These reads are made only to be recorded.
            self.exists();
            let path = self.short_path();
            self.tree
                .node(segments(&path).next().unwrap_or_default())
                .at("Version")
                .value();
        }
        self.unrecorded()
    }

    /// Returns the value, and records the read if recording is on.
    fn read(&self, read: Read) -> Option<&'a Value> {
        self.tree.check_scope(|| self.path(), read, self.value.is_some());
        if self.is_recorded && self.tree.is_recording() {
            self.tree.record(self.path(), read, self.value.is_some());
        }
        self.value
    }

    /// Returns whether the node exists, with any value.
    pub fn exists(&self) -> bool {
        self.read(Read::Presence).is_some()
    }

    /// Returns whether the node exists, and is not `null`.
    ///
    /// A `null` is recorded by value. Any other value may be a large subtree, so only its presence is recorded. As a
    /// result, a precondition does not notice if the value becomes `null`.
    pub fn is_set(&self) -> bool {
        self.satisfies(|value| *value != Value::Null)
    }

    /// Returns whether the node is an object.
    ///
    /// A value of another type is recorded by value. An object may be a large subtree, so only its presence is
    /// recorded. As a result, a precondition does not notice if a value of another type replaces the object.
    pub fn is_object(&self) -> bool {
        self.satisfies(|value| value.as_object().is_some())
    }

    /// Returns whether there is a value that passes `test`. If a value fails the test, it is recorded in full;
    /// otherwise only its presence or absence is recorded.
    fn satisfies(&self, test: impl FnOnce(&Value) -> bool) -> bool {
        let fails = self.value.is_some_and(|value| !test(value));
        let read = if fails { Read::Value } else { Read::Presence };
        self.read(read).is_some() && !fails
    }

    /// The value, including its whole subtree.
    pub fn value(&self) -> Option<&'a Value> {
        self.read(Read::Value)
    }

    /// The value, unless it is `null`.
    pub fn non_null(&self) -> Option<&'a Value> {
        self.value().filter(|value| **value != Value::Null)
    }

    /// The string.
    pub fn string(&self) -> Option<&'a str> {
        self.value()?.as_str()
    }

    /// The value as an unsigned integer; `2.0` is accepted too.
    pub fn number(&self) -> Option<u64> {
        let value = self
            .value()
            .filter(|value| matches!(value, Value::Int(_) | Value::UInt(_) | Value::Double(_)))?;
        from_value(value).ok()
    }

    /// The boolean.
    pub fn boolean(&self) -> Option<bool> {
        match self.value()? {
            Value::Bool(flag) => Some(*flag),
            _ => None,
        }
    }

    /// Returns whether the value is `true`.
    pub fn is_true(&self) -> bool {
        self.boolean() == Some(true)
    }

    /// The time in a timestamp such as `2025-01-02T03:04:05Z`.
    pub fn time(&self) -> Option<SystemTime> {
        parse_timestamp(self.string()?)
    }

    /// The elements of an array.
    pub fn elements(&self) -> &'a [Value] {
        self.value().and_then(Value::as_array).unwrap_or_default()
    }

    /// The strings in an array.
    pub fn strings(&self) -> Vec<&'a str> {
        self.elements().iter().filter_map(Value::as_str).collect()
    }

    /// The keys of an object in byte order, except those that cannot be part of a path.
    pub fn keys(&self) -> Vec<&'a str> {
        self.members().map(|(key, _)| key).collect()
    }

    /// The children of an object with their keys, as for [`Self::keys`].
    pub fn children(&self) -> impl Iterator<Item = (&'a str, Self)> + use<'a> {
        let parent = self.clone();
        self.members()
            .map(move |(key, value)| (key, parent.step(key.into(), Some(value))))
    }

    /// Returns whether the node has no children.
    pub fn is_empty(&self) -> bool {
        self.members().next().is_none()
    }

    pub(crate) fn members(&self) -> impl Iterator<Item = (&'a str, &'a Value)> + use<'a> {
        let members = self
            .value()
            .and_then(Value::as_object)
            .into_iter()
            .flat_map(Object::iter);
        members
            .map(|(key, value)| (&**key, value))
            .filter(|(key, _)| is_valid_key(key))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn tree() -> Tree {
        Tree::from(json!({"arango": {"Plan": {"Version": 3, "A": {"x": 1, "": 2, "y/z": 3}}}}))
    }

    #[test]
    fn a_key_that_no_path_can_name_leads_nowhere() {
        let tree = tree();
        let parent = tree.node("Plan/A");
        assert_eq!(parent.keys(), ["x"]);
        for key in ["", "y/z", "/"] {
            let child = parent.child(key);
            assert!(!child.exists() && !tree.has(&child.path()), "{key}");
        }
    }

    #[test]
    fn a_value_that_fails_a_type_test_is_recorded() {
        let tree = Tree::from(json!({"arango": {"A": null, "B": 1, "C": {"x": 1}}})).recording();
        assert!(!tree.node("A").is_set() && !tree.node("B").is_object());
        assert!(tree.node("C").is_set() && tree.node("C").is_object());

        let reads: Vec<_> = tree.take_reads().paths.into_values().collect();
        assert_eq!(reads, [Read::Value, Read::Value, Read::Presence]);
    }

    #[test]
    fn reads_are_recorded_and_a_search_by_the_version_of_its_section() {
        let tree = tree().recording();
        assert!(tree.node("Plan").at("A/x").number() == Some(1) && !tree.node("Readonly").exists());
        assert_eq!(tree.node("Plan/A").searched().children().count(), 1);
        assert!(!tree.node("Cluster").unrecorded().exists());

        let reads: Vec<_> = tree.take_reads().paths.into_iter().collect();
        let expected = [
            ("/arango/Plan/A", Read::Presence),
            ("/arango/Plan/A/x", Read::Value),
            ("/arango/Plan/Version", Read::Value),
            ("/arango/Readonly", Read::Presence),
        ];
        assert_eq!(reads, expected.map(|(path, read)| (path.to_owned(), read)));
    }
}
