//! A hash map that keeps the insertion order, and adds and removes entries in constant time.

use std::borrow::Borrow;
use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::hash::Hash;

#[derive(Clone)]
pub(crate) struct OrderedMap<K, V> {
    /// A removed entry leaves a gap, because closing it would move all entries after it.
    slots: Vec<Option<(K, V)>>,
    /// The slot of each key.
    indexes: HashMap<K, usize>,
}

impl<K, V> Default for OrderedMap<K, V> {
    fn default() -> Self {
        Self {
            slots: Vec::new(),
            indexes: HashMap::new(),
        }
    }
}

impl<K: Hash + Eq + Clone, V> OrderedMap<K, V> {
    pub(crate) fn len(&self) -> usize {
        self.indexes.len()
    }

    pub(crate) fn get<Q: Hash + Eq + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        self.slots[*self.indexes.get(key)?].as_ref().map(|(_, value)| value)
    }

    /// Adds an entry at the end, or replaces the value of an existing one.
    pub(crate) fn insert(&mut self, key: K, value: V) {
        match self.indexes.entry(key.clone()) {
            Entry::Occupied(index) => self.slots[*index.get()] = Some((key, value)),
            Entry::Vacant(index) => {
                index.insert(self.slots.len());
                self.slots.push(Some((key, value)));
            }
        }
    }

    pub(crate) fn remove<Q: Hash + Eq + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        let (_, removed) = self.slots[self.indexes.remove(key)?].take()?;
        // close the gaps when they are the majority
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
