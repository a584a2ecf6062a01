//! Parses JSON straight into script values.

use std::cell::{Cell, RefCell};
use std::fmt;

use agencysh_control::RunControl;
use agencysh_logging::secrets::is_secret_name;
use agencysh_store::allocation::MemoryGuard;
use serde::de::{DeserializeSeed, Deserializer, Error, MapAccess, SeqAccess, Visitor};

use crate::large_integer::from_unsigned;
use crate::map_shapes::{KEY_END, MapShapes, split_keys};
use crate::prelude::*;
use crate::read_secrets::remember_strings;

/// Arrays and objects between two deadline checks.
const CONTAINERS_BETWEEN_CHECKS: u32 = 256;

/// Members of one array or object between two checks of deadline and memory.
const MEMBERS_BETWEEN_CHECKS: usize = 1024;

/// The cache has 2^10 strings.
const CACHE_BITS: u32 = 10;

/// An odd multiplier that spreads keys over the high bits: 2^64 divided by the golden ratio.
const FIBONACCI_HASH: u64 = 0x9e37_79b9_7f4a_7c15;

/// An object with this many members is keyed by data such as ids, so no other is likely to have its shape.
const MANY_MEMBERS: usize = 48;

/// Builds script values from JSON.
///
/// `null` becomes `()`, and the last of several duplicate keys wins.
pub struct JsonParser<'d> {
    control: &'d RunControl,
    max_depth: usize,
    /// Counts the arrays and objects, to space out the deadline checks.
    containers: Cell<u32>,
    /// A cache of recent strings, indexed by hash. A new string evicts the one in its slot.
    strings: RefCell<Vec<Option<ImmutableString>>>,
    shapes: RefCell<MapShapes>,
    /// The keys and the values of the objects that have begun, the innermost last.
    open_keys: RefCell<Vec<u8>>,
    open_values: RefCell<Vec<Dynamic>>,
    /// Tells whether parsing has failed for lack of memory.
    pub memory: MemoryGuard,
}

impl<'d> JsonParser<'d> {
    /// Creates a parser that stops at the deadline of the run. `max_depth` limits the nesting of arrays and objects.
    pub fn new(control: &'d RunControl, max_depth: usize) -> Self {
        let strings = RefCell::new(vec![None; 1 << CACHE_BITS]);
        Self {
            control,
            max_depth,
            containers: Cell::new(0),
            strings,
            shapes: RefCell::default(),
            open_keys: RefCell::default(),
            open_values: RefCell::default(),
            memory: MemoryGuard::default(),
        }
    }

    /// Returns a string, sharing memory with a recent equal one. Most values in an agency occur many times.
    pub fn string(&self, text: &str) -> ImmutableString {
        // Only the last eight bytes are hashed; a collision costs no more than an allocation.
        let end = match text.as_bytes().last_chunk::<8>() {
            Some(bytes) => u64::from_le_bytes(*bytes),
            None => text.bytes().fold(0_u64, |end, byte| (end << 8) | u64::from(byte)),
        };
        let slot = end.wrapping_mul(FIBONACCI_HASH) >> (u64::BITS - CACHE_BITS);

        let mut strings = self.strings.borrow_mut();
        let recent = &mut strings[slot as usize];
        if let Some(string) = recent.as_ref().filter(|recent| recent.as_str() == text) {
            return string.clone();
        }
        recent.insert(text.into()).clone()
    }

    /// Parses a whole text.
    pub fn parse(&self, text: &[u8]) -> serde_json::Result<Dynamic> {
        self.memory.check_copies(text).map_err(serde_json::Error::custom)?;

        let mut parser = serde_json::Deserializer::from_slice(text);
        // The visitor checks the depth, because the parser's own limit is lower.
        parser.disable_recursion_limit();
        let value = self.deserialize(&mut parser)?;
        parser.end().map(|()| value)
    }
}

impl<'de> DeserializeSeed<'de> for &JsonParser<'_> {
    type Value = Dynamic;

    fn deserialize<D: Deserializer<'de>>(self, from: D) -> Result<Dynamic, D::Error> {
        DynamicVisitor { parser: self, depth: 0 }.deserialize(from)
    }
}

/// Appends a key to a list of keys, and tells whether it is a secret's name.
struct KeyVisitor<'k>(&'k mut Vec<u8>);

impl<'de> DeserializeSeed<'de> for KeyVisitor<'_> {
    type Value = bool;

    fn deserialize<D: Deserializer<'de>>(self, from: D) -> Result<bool, D::Error> {
        from.deserialize_str(self)
    }
}

impl Visitor<'_> for KeyVisitor<'_> {
    type Value = bool;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a key")
    }

    fn visit_str<E: Error>(self, key: &str) -> Result<bool, E> {
        self.0.try_reserve(key.len() + 1).map_err(E::custom)?;
        self.0.extend_from_slice(key.as_bytes());
        self.0.push(KEY_END);
        Ok(is_secret_name(key))
    }
}

/// Builds one value, which lies inside `depth` arrays and objects.
#[derive(Clone, Copy)]
struct DynamicVisitor<'p> {
    parser: &'p JsonParser<'p>,
    depth: usize,
}

impl DynamicVisitor<'_> {
    /// The visitor for the parts of an array or object, within the limits of depth and time.
    fn nested<E: Error>(self) -> Result<Self, E> {
        let JsonParser {
            control,
            max_depth,
            containers,
            ..
        } = self.parser;
        if self.depth >= *max_depth {
            return Err(E::custom(format_args!("nested deeper than {max_depth} levels")));
        }

        containers.set(containers.get().wrapping_add(1));
        if containers.get().is_multiple_of(CONTAINERS_BETWEEN_CHECKS) {
            control.check_run().map_err(E::custom)?;
        }

        Ok(Self {
            depth: self.depth + 1,
            ..self
        })
    }

    /// Appends a member of an array or object, unless memory or time has run out.
    #[inline]
    fn push<T, E: Error>(self, members: &mut Vec<T>, member: T) -> Result<(), E> {
        self.parser.memory.push(members, member).map_err(E::custom)?;
        if members.len().is_multiple_of(MEMBERS_BETWEEN_CHECKS) {
            self.parser.control.check_run().map_err(E::custom)?;
        }
        Ok(())
    }

    fn build_map<E: Error>(self, keys: &[u8], values: &mut [Dynamic]) -> Result<Map, E> {
        if values.len() < MANY_MEMBERS {
            return Ok(self.parser.shapes.borrow_mut().build(keys, values));
        }

        let mut entries = Vec::new();
        for entry in split_keys(keys).zip(values.iter_mut().map(Dynamic::take)) {
            self.push::<_, E>(&mut entries, entry)?;
        }
        self.parser.memory.check_copies(&entries).map_err(E::custom)?;
        Ok(entries.into_iter().collect())
    }
}

impl<'de> DeserializeSeed<'de> for DynamicVisitor<'_> {
    type Value = Dynamic;

    fn deserialize<D: Deserializer<'de>>(self, from: D) -> Result<Dynamic, D::Error> {
        from.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for DynamicVisitor<'_> {
    type Value = Dynamic;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a JSON value")
    }

    fn visit_unit<E>(self) -> Result<Dynamic, E> {
        Ok(crate::convert::null())
    }

    fn visit_bool<E>(self, flag: bool) -> Result<Dynamic, E> {
        Ok(flag.into())
    }

    fn visit_i64<E>(self, number: i64) -> Result<Dynamic, E> {
        Ok(number.into())
    }

    fn visit_u64<E>(self, number: u64) -> Result<Dynamic, E> {
        Ok(from_unsigned(number))
    }

    fn visit_f64<E>(self, number: f64) -> Result<Dynamic, E> {
        Ok(number.into())
    }

    fn visit_str<E>(self, text: &str) -> Result<Dynamic, E> {
        Ok(self.parser.string(text).into())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut elements: A) -> Result<Dynamic, A::Error> {
        let nested = self.nested()?;
        // Most arrays are this short, and then need not move to a smaller block.
        let mut array = Array::with_capacity(2);
        while let Some(element) = elements.next_element_seed(nested)? {
            self.push::<_, A::Error>(&mut array, element)?;
        }
        array.shrink_to_fit();
        Ok(array.into())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<Dynamic, A::Error> {
        let nested = self.nested()?;

        let JsonParser {
            open_keys, open_values, ..
        } = self.parser;
        let first_key = open_keys.borrow().len();
        let first_value = open_values.borrow().len();
        loop {
            let key = members.next_key_seed(KeyVisitor(&mut open_keys.borrow_mut()))?;
            let Some(is_secret) = key else { break };

            let value = members.next_value_seed(nested)?;
            if is_secret {
                remember_strings(&value);
            }
            self.push::<_, A::Error>(&mut open_values.borrow_mut(), value)?;
        }

        let (mut keys, mut values) = (open_keys.borrow_mut(), open_values.borrow_mut());
        let map = self.build_map(&keys[first_key..], &mut values[first_value..]);
        keys.truncate(first_key);
        values.truncate(first_value);
        map.map(Dynamic::from_map)
    }
}
