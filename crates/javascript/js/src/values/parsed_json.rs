//! Builds the values of JavaScript while JSON is parsed, without a tree in between.

use std::fmt;

use agencysh_runtime::read_secrets::remember_member;
use rhai::Dynamic;
use serde::de::{self, Deserialize, Deserializer, MapAccess, SeqAccess, Visitor};

use crate::objects::object::{Properties, new_array, new_object};
use crate::values::convert::from_json;
use crate::values::null::null;

/// A value that the parser builds directly. It equals what [`from_json`] makes of the same JSON.
pub(crate) struct ParsedJson(pub(crate) Dynamic);

impl<'de> Deserialize<'de> for ParsedJson {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(ValueVisitor).map(Self)
    }
}

struct ValueVisitor;

impl<'de> Visitor<'de> for ValueVisitor {
    type Value = Dynamic;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a JSON value")
    }

    fn visit_unit<E>(self) -> Result<Dynamic, E> {
        Ok(null())
    }

    fn visit_bool<E>(self, flag: bool) -> Result<Dynamic, E> {
        Ok(flag.into())
    }

    fn visit_i64<E>(self, number: i64) -> Result<Dynamic, E> {
        Ok(from_json(&number.into()))
    }

    fn visit_u64<E>(self, number: u64) -> Result<Dynamic, E> {
        Ok(from_json(&number.into()))
    }

    fn visit_f64<E>(self, number: f64) -> Result<Dynamic, E> {
        Ok(from_json(&number.into()))
    }

    fn visit_str<E>(self, text: &str) -> Result<Dynamic, E> {
        Ok(text.into())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut sequence: A) -> Result<Dynamic, A::Error> {
        let mut elements = Vec::new();
        while let Some(ParsedJson(element)) = sequence.next_element()? {
            elements.push(element);
        }
        Ok(new_array(elements))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<Dynamic, A::Error> {
        let mut properties = Properties::default();
        while let Some((ParsedJson(key), ParsedJson(value))) = members.next_entry()? {
            let key = key.into_immutable_string().map_err(<A::Error as de::Error>::custom)?;
            remember_member(&key, &value);
            properties.insert(key, value);
        }
        Ok(new_object(properties))
    }
}
