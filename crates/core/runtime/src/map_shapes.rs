//! Builds maps that have the same keys, such as those of all collections in the Plan.
//!
//! A `Map` is a B-tree. Copying one and replacing its values needs no sorting, and is faster than building it anew.

use std::borrow::Cow;
use std::collections::BTreeMap;

use crate::prelude::*;

/// The cache has 2^6 shapes.
const CACHE_BITS: u32 = 6;

/// An odd multiplier that spreads keys over the high bits: 2^64 divided by the golden ratio.
const FIBONACCI_HASH: u64 = 0x9e37_79b9_7f4a_7c15;

/// A key and its value.
pub(crate) type Member<'a> = (Cow<'a, str>, Dynamic);

/// Mixes the last eight bytes of a text into a hash. The high bits of the result are the best.
pub(crate) fn hash_end(hash: u64, text: &str) -> u64 {
    let end = match text.as_bytes().last_chunk::<8>() {
        Some(bytes) => u64::from_le_bytes(*bytes),
        None => text.bytes().fold(0_u64, |end, byte| (end << 8) | u64::from(byte)),
    };
    (hash ^ end).wrapping_mul(FIBONACCI_HASH)
}

/// A sequence of keys.
#[derive(Clone)]
struct Shape {
    keys: Vec<String>,
    /// A map with these keys.
    template: Map,
    /// For each key of `template`, its last position in `keys`.
    positions: Vec<usize>,
}

impl Shape {
    fn of(members: &[Member<'_>]) -> Self {
        let keys: Vec<String> = members.iter().map(|(key, _)| key.to_string()).collect();
        let sorted: BTreeMap<&str, usize> = keys.iter().map(String::as_str).zip(0..).collect();
        let template = sorted.keys().map(|key| ((*key).into(), Dynamic::UNIT)).collect();
        let positions = sorted.into_values().collect();
        Self {
            keys,
            template,
            positions,
        }
    }

    fn fits(&self, members: &[Member<'_>]) -> bool {
        let own = self.keys.iter().map(String::as_str);
        own.eq(members.iter().map(|(key, _)| &**key))
    }

    fn fill(&self, members: &mut [Member<'_>]) -> Map {
        let mut map = self.template.clone();
        for (value, &position) in map.values_mut().zip(&self.positions) {
            std::mem::swap(value, &mut members[position].1);
        }
        map
    }
}

#[derive(Clone, Default)]
struct Slot {
    shape: Option<Box<Shape>>,
    /// The hash of the last keys that `shape` did not fit.
    last_miss: u64,
}

/// A cache of recent shapes, indexed by hash.
pub(crate) struct MapShapes(Vec<Slot>);

impl Default for MapShapes {
    fn default() -> Self {
        Self(vec![Slot::default(); 1 << CACHE_BITS])
    }
}

impl MapShapes {
    /// Returns a map with these members. The last of several duplicate keys wins.
    pub(crate) fn build(&mut self, mut members: Vec<Member<'_>>) -> Map {
        let hash = members.iter().fold(1, |hash, (key, _)| hash_end(hash, key));
        let slot = &mut self.0[(hash >> (u64::BITS - CACHE_BITS)) as usize];
        if let Some(shape) = slot.shape.as_ref().filter(|shape| shape.fits(&members)) {
            return shape.fill(&mut members);
        }

        // Keys such as the names of shards occur only once, and must not evict a shape.
        let is_repeated = std::mem::replace(&mut slot.last_miss, hash) == hash;
        if is_repeated {
            return slot.shape.insert(Box::new(Shape::of(&members))).fill(&mut members);
        }
        members
            .into_iter()
            .map(|(key, value)| ((&*key).into(), value))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_map_is_the_same_with_and_without_a_shape() {
        // The last two have the same hash.
        let sequences: [&[&str]; 6] = [
            &[],
            &["a", "b"],
            &["b", "a"],
            &["b", "a", "b", "é"],
            &["x_same_end"],
            &["y_same_end"],
        ];

        let mut shapes = MapShapes::default();
        let mut number: INT = 0;
        for keys in sequences.iter().flat_map(|keys| [*keys; 3]).cycle().take(40) {
            let mut members = Vec::new();
            let mut expected = Map::new();
            for &key in keys {
                number += 1;
                members.push((Cow::Borrowed(key), Dynamic::from_int(number)));
                expected.insert(key.into(), Dynamic::from_int(number));
            }
            assert_eq!(format!("{:?}", shapes.build(members)), format!("{expected:?}"));
        }
    }
}
