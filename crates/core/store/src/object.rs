//! Persistent JSON objects: copies share unchanged members.
//!
//! A small object is a sorted vector, which is compact, but has to be copied as a whole when one of its clones is
//! changed. An object that outgrows `MAX_VECTOR_KEYS` therefore becomes a persistent B-tree, in which a change copies
//! only the nodes on the way to the key. A tree stays a tree when keys are removed, so equal objects may be stored
//! differently.

use std::cmp::Ordering;
use std::fmt;
use std::sync::Arc;

use imbl::OrdMap;
use imbl::ordmap::DiffItem;
use serde::{Serialize, Serializer};

use super::Value;
use super::value::intern;

/// Objects with more keys are trees instead of sorted vectors.
const MAX_VECTOR_KEYS: usize = 64;

/// Up to this number of keys, a linear search is faster than a binary one. It skips most keys by their length, without
/// loading their text from memory.
const MAX_SCANNED_KEYS: usize = 32;

/// A JSON object with keys in byte order. A clone is O(1); changing one copies at most a few dozen members.
#[derive(Clone)]
pub struct Object(ObjectStorage);

#[derive(Clone)]
enum ObjectStorage {
    Vector(Arc<Vec<(Arc<str>, Value)>>),
    Tree(Arc<OrdMap<Arc<str>, Value>>),
}

impl Object {
    /// An empty object.
    pub fn new() -> Self {
        Self(ObjectStorage::Vector(Arc::default()))
    }

    /// Returns whether both objects share the same memory, in O(1). This may be false for equal objects.
    pub fn ptr_eq(&self, other: &Self) -> bool {
        self.address() == other.address()
    }

    /// Address of the memory, which is the same for all clones until one is changed.
    pub(crate) fn address(&self) -> usize {
        match &self.0 {
            ObjectStorage::Vector(children) => Arc::as_ptr(children) as usize,
            ObjectStorage::Tree(children) => Arc::as_ptr(children) as usize,
        }
    }

    /// Number of keys.
    pub fn len(&self) -> usize {
        match &self.0 {
            ObjectStorage::Vector(children) => children.len(),
            ObjectStorage::Tree(children) => children.len(),
        }
    }

    /// Returns whether the object has no keys.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Value of a key.
    pub fn get(&self, key: &str) -> Option<&Value> {
        match &self.0 {
            ObjectStorage::Vector(children) => Some(&children[position(children, key)?].1),
            ObjectStorage::Tree(children) => children.get(key),
        }
    }

    /// The object's own copy of a key, which lives as long as the object.
    pub fn get_key(&self, key: &str) -> Option<&Arc<str>> {
        match &self.0 {
            ObjectStorage::Vector(children) => Some(&children[position(children, key)?].0),
            ObjectStorage::Tree(children) => Some(children.get_key_value(key)?.0),
        }
    }

    /// Mutable value of a key; clones of the object do not change.
    pub fn get_mut(&mut self, key: &str) -> Option<&mut Value> {
        match &mut self.0 {
            ObjectStorage::Vector(children) => {
                let position = position(children, key)?;
                Some(&mut Arc::make_mut(children)[position].1)
            }
            ObjectStorage::Tree(children) => {
                // Check first, so that a missing key does not cause a copy of the object.
                if !children.contains_key(key) {
                    return None;
                }
                Arc::make_mut(children).get_mut(key)
            }
        }
    }

    /// Mutable value of a key, which is inserted as `{}` if missing.
    pub fn child_mut(&mut self, key: &str) -> &mut Value {
        if self.get(key).is_none() {
            self.insert(intern(key), Value::Object(Self::new()));
        }
        let child = match &mut self.0 {
            ObjectStorage::Vector(children) => position(children, key).map(|at| &mut Arc::make_mut(children)[at].1),
            ObjectStorage::Tree(children) => Arc::make_mut(children).get_mut(key),
        };
        child.expect("the key was inserted if it was missing")
    }

    /// Sets the value of a key; returns the old one.
    pub fn insert(&mut self, key: Arc<str>, value: Value) -> Option<Value> {
        if let ObjectStorage::Vector(children) = &self.0
            && children.len() >= MAX_VECTOR_KEYS
            && find(children, &key).is_err()
        {
            self.0 = ObjectStorage::Tree(Arc::new(children.iter().cloned().collect()));
        }

        match &mut self.0 {
            ObjectStorage::Vector(children) => match find(children, &key) {
                Ok(position) => Some(std::mem::replace(&mut Arc::make_mut(children)[position].1, value)),
                Err(position) => {
                    Arc::make_mut(children).insert(position, (key, value));
                    None
                }
            },
            ObjectStorage::Tree(children) => Arc::make_mut(children).insert(key, value),
        }
    }

    /// Removes a key; returns its value.
    pub fn remove(&mut self, key: &str) -> Option<Value> {
        match &mut self.0 {
            ObjectStorage::Vector(children) => {
                let position = position(children, key)?;
                Some(Arc::make_mut(children).remove(position).1)
            }
            ObjectStorage::Tree(children) => {
                // Check first, so that a missing key does not cause a copy of the object.
                if !children.contains_key(key) {
                    return None;
                }
                Arc::make_mut(children).remove(key)
            }
        }
    }

    /// Keys and values in byte order of the keys.
    pub fn iter(&self) -> impl Iterator<Item = (&Arc<str>, &Value)> {
        // The two iterators have different types; chaining two options avoids a box.
        let (vector, tree) = match &self.0 {
            ObjectStorage::Vector(children) => (Some(children.iter().map(|(k, v)| (k, v))), None),
            ObjectStorage::Tree(children) => (None, Some(children.iter())),
        };
        vector.into_iter().flatten().chain(tree.into_iter().flatten())
    }

    /// Keys in byte order.
    pub fn keys(&self) -> impl Iterator<Item = &Arc<str>> {
        self.iter().map(|(key, _)| key)
    }

    /// Keys whose values differ from those in `newer`, in byte order, with both values. Skips shared memory, so that
    /// the cost depends on the changes since one was copied from the other. Equal values that are not shared may be
    /// included.
    pub fn diff<'a>(&'a self, newer: &'a Self) -> impl Iterator<Item = Difference<'a>> {
        // As in `iter`, at most one of the two iterators exists, and chaining them avoids a box.
        let (tree, merged) = match (&self.0, &newer.0) {
            (ObjectStorage::Tree(a), ObjectStorage::Tree(b)) => (Some(a.diff(b).map(tree_difference)), None),
            _ if self.ptr_eq(newer) => (None, None),
            _ => (None, Some(merge(self.iter(), newer.iter()))),
        };
        tree.into_iter().flatten().chain(merged.into_iter().flatten())
    }

    /// Builds an object; the error is a duplicate key.
    pub(crate) fn from_unique(mut children: Vec<(Arc<str>, Value)>) -> Result<Self, Arc<str>> {
        children.sort_unstable_by(|(a, _), (b, _)| a.cmp(b));
        for neighbors in children.windows(2) {
            if let [(key, _), (next_key, _)] = neighbors
                && key == next_key
            {
                return Err(Arc::clone(key));
            }
        }
        Ok(Self::from_sorted(children))
    }

    /// Builds an object from members whose keys are sorted and unique.
    fn from_sorted(mut children: Vec<(Arc<str>, Value)>) -> Self {
        children.shrink_to_fit();
        Self(if children.len() <= MAX_VECTOR_KEYS {
            ObjectStorage::Vector(Arc::new(children))
        } else {
            ObjectStorage::Tree(Arc::new(children.into_iter().collect()))
        })
    }
}

/// A key with its old and its new value.
type Difference<'a> = (&'a Arc<str>, Option<&'a Value>, Option<&'a Value>);

fn tree_difference<'a>(item: DiffItem<'a, 'a, Arc<str>, Value>) -> Difference<'a> {
    match item {
        DiffItem::Add(key, new) => (key, None, Some(new)),
        DiffItem::Update {
            old: (key, old),
            new: (_, new),
        } => (key, Some(old), Some(new)),
        DiffItem::Remove(key, old) => (key, Some(old), None),
    }
}

/// Merges sorted members by key; skips identical values.
fn merge<'a>(
    old: impl Iterator<Item = (&'a Arc<str>, &'a Value)>,
    new: impl Iterator<Item = (&'a Arc<str>, &'a Value)>,
) -> impl Iterator<Item = Difference<'a>> {
    let mut old = old.peekable();
    let mut new = new.peekable();
    std::iter::from_fn(move || {
        // The side with the smaller key advances alone, as the other side lacks that key. Equal keys advance both.
        let order = match (old.peek(), new.peek()) {
            (Some((a, _)), Some((b, _))) if Arc::ptr_eq(a, b) => Ordering::Equal,
            (Some((a, _)), Some((b, _))) => a.cmp(b),
            (Some(_), None) => Ordering::Less,
            (None, Some(_)) => Ordering::Greater,
            (None, None) => return None,
        };

        let old = if order.is_le() { old.next() } else { None };
        let new = if order.is_ge() { new.next() } else { None };
        let (key, _) = old.or(new)?;
        Some((key, old.map(|(_, value)| value), new.map(|(_, value)| value)))
    })
    .filter(|(_, old, new)| !matches!((old, new), (Some(old), Some(new)) if old.ptr_eq(new)))
}

/// Position of a key in sorted members.
fn position(children: &[(Arc<str>, Value)], key: &str) -> Option<usize> {
    if children.len() > MAX_SCANNED_KEYS {
        return find(children, key).ok();
    }
    children.iter().position(|(candidate, _)| **candidate == *key)
}

/// As [`position`]; the error is the position at which to insert the key.
fn find(children: &[(Arc<str>, Value)], key: &str) -> Result<usize, usize> {
    children.binary_search_by(|(candidate, _)| (**candidate).cmp(key))
}

impl Default for Object {
    fn default() -> Self {
        Self::new()
    }
}

impl PartialEq for Object {
    fn eq(&self, other: &Self) -> bool {
        match (&self.0, &other.0) {
            _ if self.ptr_eq(other) => true,
            (ObjectStorage::Vector(a), ObjectStorage::Vector(b)) => a == b,
            // This comparison skips shared subtrees.
            (ObjectStorage::Tree(a), ObjectStorage::Tree(b)) => a == b,
            _ => self.len() == other.len() && self.iter().eq(other.iter()),
        }
    }
}

impl Serialize for Object {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.iter())
    }
}

impl fmt::Debug for Object {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

/// If a key is repeated, the last value wins.
impl FromIterator<(Arc<str>, Value)> for Object {
    fn from_iter<T: IntoIterator<Item = (Arc<str>, Value)>>(children: T) -> Self {
        let mut children: Vec<_> = children.into_iter().collect();
        // The agency writes its keys in order, so most parsed objects need no sorting.
        if !children.is_sorted_by(|(a, _), (b, _)| a < b) {
            // The sort is stable, and `dedup_by` keeps the first of equal keys.
            children.reverse();
            children.sort_by(|(a, _), (b, _)| a.cmp(b));
            children.dedup_by(|(a, _), (b, _)| a == b);
        }
        Self::from_sorted(children)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn wide(keys: usize) -> Object {
        (0..keys)
            .map(|i| (Arc::from(format!("k{i:04}")), Value::Int(i as i64)))
            .collect()
    }

    #[test]
    fn vectors_and_trees_behave_the_same() {
        for size in [0, 1, MAX_VECTOR_KEYS - 1, MAX_VECTOR_KEYS, MAX_VECTOR_KEYS + 1, 1000] {
            let mut object = wide(size);
            let before = object.clone();
            assert_eq!(object.len(), size);

            assert_eq!(object.insert("a".into(), Value::Null), None);
            assert_eq!(object.insert("a".into(), Value::Bool(true)), Some(Value::Null));
            assert_eq!(object.get("a"), Some(&Value::Bool(true)));
            *object.get_mut("a").unwrap() = Value::Int(7);
            assert!(object.get_mut("b").is_none());
            assert_eq!(object.keys().next().map(|k| &**k), Some("a"));

            assert_eq!(object.remove("a"), Some(Value::Int(7)));
            assert_eq!(object.remove("a"), None);
            assert_eq!(object, before);
            assert_eq!(before, wide(size));
        }
    }

    #[test]
    fn keys_are_in_byte_order_and_the_last_duplicate_counts() {
        let pairs = [("b", 1), ("a/", 2), ("a-", 3), ("b", 4), ("é", 5)];
        let object: Object = pairs.into_iter().map(|(k, v)| (Arc::from(k), Value::Int(v))).collect();
        let keys: Vec<&str> = object.keys().map(|k| &**k).collect();
        assert_eq!(keys, ["a-", "a/", "b", "é"]);
        assert_eq!(object.get("b"), Some(&Value::Int(4)));
    }

    /// Differences found by comparing all keys.
    fn differing(old: &Object, new: &Object) -> Vec<(Arc<str>, Option<Value>, Option<Value>)> {
        let keys: std::collections::BTreeSet<_> = old.keys().chain(new.keys()).collect();
        let rows = keys
            .into_iter()
            .map(|key| (key.clone(), old.get(key).cloned(), new.get(key).cloned()));
        rows.filter(|(_, old, new)| old != new).collect()
    }

    #[test]
    fn diff_finds_all_differences_of_vectors_and_trees() {
        for size in [0, 1, MAX_VECTOR_KEYS - 1, MAX_VECTOR_KEYS, MAX_VECTOR_KEYS + 1, 1000] {
            let old = wide(size);
            assert_eq!(old.diff(&old.clone()).count(), 0);
            for step in [1, 7, 100] {
                let mut new = old.clone();
                for i in (0..size).step_by(step) {
                    match i % 3 {
                        0 => drop(new.remove(&format!("k{i:04}"))),
                        1 => drop(new.insert(format!("k{i:04}").into(), Value::Null)),
                        _ => drop(new.insert(format!("k{i:04}x").into(), Value::Null)),
                    }
                }

                for (old, new) in [(&old, &new), (&new, &old)] {
                    let owned = old.diff(new).map(|(k, a, b)| (k.clone(), a.cloned(), b.cloned()));
                    assert_eq!(owned.collect::<Vec<_>>(), differing(old, new), "{size} {step}");
                    assert_eq!(old == new, differing(old, new).is_empty());
                }
            }
        }
    }

    #[test]
    fn diff_finds_random_changes() {
        use proptest::prelude::*;
        proptest!(|(changes in proptest::collection::vec((0..400_usize, any::<bool>()), 0..40))| {
            let old = wide(300);
            let mut new = old.clone();
            for (i, remove) in changes {
                let key = format!("k{i:04}");
                if remove { new.remove(&key); } else { new.insert(key.into(), Value::Bool(true)); }
            }
            let found: Vec<_> =
                old.diff(&new).map(|(k, a, b)| (k.clone(), a.cloned(), b.cloned())).collect();
            prop_assert_eq!(found, differing(&old, &new));
        });
    }

    #[test]
    fn from_unique_returns_the_duplicate_key() {
        let pairs = vec![(Arc::from("x"), Value::Null), (Arc::from("x"), Value::Null)];
        assert_eq!(Object::from_unique(pairs).unwrap_err().as_ref(), "x");
    }
}
