//! Builds maps that have the same keys, such as those of all collections in the Plan.
//!
//! A `Map` is a B-tree. Copying one and replacing its values needs no sorting, and is faster than building it anew.

use std::collections::BTreeMap;
use std::mem::{swap, take};

use foldhash::HashMap;
use rhai::Identifier;

use crate::prelude::*;

/// Follows each key in a list of keys. UTF-8 never has this byte.
pub(crate) const KEY_END: u8 = 0xff;

/// A smaller map is built as quickly as its shape is found.
const MIN_MEMBERS: usize = 3;

/// The cache is cleared when it reaches this size. Keys such as the names of shards occur only once.
const MAX_SHAPES: usize = 1024;

/// Returns the keys of a list in which each ends with [`KEY_END`].
pub(crate) fn split_keys(keys: &[u8]) -> impl Iterator<Item = Identifier> {
    let keys = keys.split_inclusive(|byte| *byte == KEY_END);
    keys.map(|key| String::from_utf8_lossy(&key[..key.len() - 1]).as_ref().into())
}

/// A list of keys.
struct Shape {
    /// A map with these keys.
    template: Map,
    /// For each key of `template`, its last position in the list.
    positions: Vec<usize>,
}

impl Shape {
    fn of(keys: &[u8]) -> Self {
        let sorted: BTreeMap<Identifier, usize> = split_keys(keys).zip(0..).collect();
        Self {
            positions: sorted.values().copied().collect(),
            template: sorted.into_keys().map(|key| (key, Dynamic::UNIT)).collect(),
        }
    }

    fn fill(&self, values: &mut [Dynamic]) -> Map {
        let mut map = self.template.clone();
        for (value, &position) in map.values_mut().zip(&self.positions) {
            swap(value, &mut values[position]);
        }
        map
    }
}

/// Recent lists of keys. One gets its shape when it occurs for the second time.
#[derive(Default)]
pub(crate) struct MapShapes(HashMap<Box<[u8]>, Option<Shape>>);

impl MapShapes {
    /// Returns a map with these keys, and takes its values. The last of several duplicate keys wins.
    pub(crate) fn build(&mut self, keys: &[u8], values: &mut [Dynamic]) -> Map {
        if values.len() >= MIN_MEMBERS {
            if let Some(shape) = self.0.get_mut(keys) {
                return shape.get_or_insert_with(|| Shape::of(keys)).fill(values);
            }
            if self.0.len() == MAX_SHAPES {
                self.0.clear();
            }
            self.0.insert(keys.into(), None);
        }

        let mut map = Map::new();
        map.extend(split_keys(keys).zip(values.iter_mut().map(take)));
        map
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_map_is_the_same_with_and_without_a_shape() {
        let lists: [&[&str]; 6] = [
            &[],
            &["a", ""],
            &["a", "b", "c"],
            &["c", "b", "a"],
            &["ab", "", "c"],
            &["b", "a", "b", "ÿ"],
        ];

        let mut shapes = MapShapes::default();
        let mut number: INT = 0;
        for list in lists.iter().cycle().take(3 * lists.len()) {
            let mut keys = Vec::new();
            let mut values = Vec::new();
            let mut expected = Map::new();
            for &key in *list {
                number += 1;
                keys.extend(key.bytes().chain([KEY_END]));
                values.push(Dynamic::from_int(number));
                expected.insert(key.into(), Dynamic::from_int(number));
            }
            assert_eq!(
                format!("{:?}", shapes.build(&keys, &mut values)),
                format!("{expected:?}")
            );
        }
    }
}
