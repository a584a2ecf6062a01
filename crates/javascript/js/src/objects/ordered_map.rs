//! A hash map that keeps the insertion order, and adds and removes entries in constant time.
//!
//! The entries are stored in a vector of *slots*, in insertion order. A small map is searched linearly. A larger one
//! also has a hash table from each key to its slot.

use std::borrow::Borrow;
use std::hash::Hash;

use foldhash::HashMap;

/// Most objects are this small. Comparing their keys takes less time and memory than hashing them.
const MAX_UNINDEXED_SLOTS: usize = 8;

#[derive(Clone)]
pub(crate) struct OrderedMap<K, V> {
    /// A removed entry leaves a gap, because closing it would move all entries after it.
    slots: Vec<Option<(K, V)>>,
    /// The slot of each key; empty up to [`MAX_UNINDEXED_SLOTS`].
    indexes: HashMap<K, usize>,
}

impl<K, V> Default for OrderedMap<K, V> {
    fn default() -> Self {
        Self {
            slots: Vec::new(),
            indexes: HashMap::default(),
        }
    }
}

impl<K: Hash + Eq + Clone, V> OrderedMap<K, V> {
    fn is_indexed(&self) -> bool {
        self.slots.len() > MAX_UNINDEXED_SLOTS
    }

    fn slot_of<Q: Hash + Eq + ?Sized>(&self, key: &Q) -> Option<usize>
    where
        K: Borrow<Q>,
    {
        if self.is_indexed() {
            return self.indexes.get(key).copied();
        }
        let mut slots = self.slots.iter();
        slots.position(|slot| matches!(slot, Some((known, _)) if known.borrow() == key))
    }

    pub(crate) fn len(&self) -> usize {
        if self.is_indexed() {
            self.indexes.len()
        } else {
            self.iter().count()
        }
    }

    pub(crate) fn get<Q: Hash + Eq + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        self.slots[self.slot_of(key)?].as_ref().map(|(_, value)| value)
    }

    /// Adds an entry at the end, or replaces the value of an existing one.
    pub(crate) fn insert(&mut self, key: K, value: V) {
        if let Some(index) = self.slot_of::<K>(&key) {
            self.slots[index] = Some((key, value));
            return;
        }

        // Usually only the new slot has to be indexed. If it takes the map over the threshold, all slots have to be.
        let first_unindexed = if self.is_indexed() { self.slots.len() } else { 0 };
        self.slots.push(Some((key, value)));
        if self.is_indexed() {
            for (index, slot) in self.slots.iter().enumerate().skip(first_unindexed) {
                if let Some((key, _)) = slot {
                    self.indexes.insert(key.clone(), index);
                }
            }
        }
    }

    pub(crate) fn remove<Q: Hash + Eq + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        let index = self.slot_of(key)?;
        self.indexes.remove(key);
        let (_, removed) = self.slots[index].take()?;

        // The gaps are closed when they are the majority.
        if self.len() < self.slots.len() / 2 {
            *self = std::mem::take(self).into_entries().collect();
        }
        Some(removed)
    }

    pub(crate) fn iter(&self) -> impl DoubleEndedIterator<Item = (&K, &V)> {
        self.slots.iter().flatten().map(|(key, value)| (key, value))
    }

    pub(crate) fn values_mut(&mut self) -> impl Iterator<Item = &mut V> {
        self.slots.iter_mut().flatten().map(|(_, value)| value)
    }

    pub(crate) fn into_entries(self) -> impl Iterator<Item = (K, V)> {
        self.slots.into_iter().flatten()
    }
}

impl<K: Hash + Eq + Clone, V> FromIterator<(K, V)> for OrderedMap<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        let mut map = Self::default();
        for (key, value) in entries {
            map.insert(key, value);
        }
        map
    }
}
