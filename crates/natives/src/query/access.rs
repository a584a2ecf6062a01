//! Construction, indexing, iteration and update of values. Updates change a value in place unless it has other owners.

use std::ops::Range;
use std::sync::Arc;

use agencysh_agency::{Object, Value as Json};
use jaq_core::box_iter::{BoxIter, box_once};
use jaq_core::path::Opt;
use jaq_core::val::ValX;

use super::arithmetic::{Error, Value};
use super::value::JqValue;
use super::{budget, filters};

/// Maximum gap between the end of an array and an assigned index.
const MAX_GAP: usize = 1 << 20;

impl From<bool> for JqValue {
    fn from(flag: bool) -> Self {
        Self::Bool(flag)
    }
}

impl From<isize> for JqValue {
    fn from(number: isize) -> Self {
        Self::Integer(number as i64)
    }
}

impl From<usize> for JqValue {
    fn from(number: usize) -> Self {
        i64::try_from(number).map_or(Self::Null, Self::Integer)
    }
}

impl From<f64> for JqValue {
    fn from(number: f64) -> Self {
        Self::Float(number)
    }
}

impl From<String> for JqValue {
    fn from(text: String) -> Self {
        Self::text(&text)
    }
}

/// A slice as an element of a path.
impl From<Range<Option<JqValue>>> for JqValue {
    fn from(range: Range<Option<JqValue>>) -> Self {
        let ends = [("start", range.start), ("end", range.end)].into_iter();
        let members = ends.filter_map(|(key, end)| Some((key.into(), end?.into_json())));
        Self::object(members.collect(), 0)
    }
}

impl FromIterator<JqValue> for JqValue {
    fn from_iter<T: IntoIterator<Item = JqValue>>(values: T) -> Self {
        let mut depth = 0;
        // one element above the limit is enough to fail
        let values = values.into_iter().take(budget::max_array().saturating_add(1));
        let values = values.inspect(|value| depth = depth.max(value.depth()));
        let items = values.map(Self::into_json).collect();
        Self::array(items, depth)
    }
}

impl JqValue {
    /// Converts to an index into `length` elements; negative numbers count from the end.
    pub(super) fn as_index(&self, length: usize) -> Option<usize> {
        let index = self.as_float()?.floor();
        #[allow(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            clippy::cast_precision_loss,
            reason = "saturates to indexes that are out of range"
        )]
        if index < 0.0 {
            length.checked_sub((-index) as usize)
        } else {
            Some(index as usize)
        }
    }
}

/// Resolves the bounds of a slice of `length` elements or characters.
fn slice_range(range: &Range<Option<&JqValue>>, length: usize) -> Result<Range<usize>, Error> {
    let start = slice_bound(range.start, length, 0)?;
    let end = slice_bound(range.end, length, length)?;
    Ok(start..end.max(start))
}

fn slice_bound(bound: Option<&JqValue>, length: usize, default: usize) -> Result<usize, Error> {
    match bound {
        None | Some(JqValue::Null) => Ok(default),
        Some(value) if value.as_float().is_none() => Err(Error::typ(value.clone(), "number")),
        Some(value) => Ok(value.as_index(length).unwrap_or(0).min(length)),
    }
}

/// Takes the old value out of its container, so that it has one owner and is changed in place.
fn take_part(old: Option<&mut Json>, depth: usize) -> JqValue {
    old.map_or(JqValue::Null, |old| JqValue::new(std::mem::take(old), depth))
}

fn not_iterable(value: JqValue) -> Error {
    Error::typ(value, "iterable (array or object)")
}

impl jaq_core::ValT for JqValue {
    fn from_num(text: &str) -> Value {
        if let Ok(number) = text.parse() {
            return Ok(Self::Integer(number));
        }
        if let Ok(number) = text.parse() {
            return Ok(Self::LargeInteger(number));
        }
        text.parse()
            .map(Self::Float)
            .map_err(|_| Error::str(format!("{text} is not a number")))
    }

    fn from_map<I: IntoIterator<Item = (Self, Self)>>(members: I) -> Value {
        let mut depth = 0;
        let members = members.into_iter().map(|(key, value)| match key {
            Self::Text(key) => {
                depth = depth.max(value.depth());
                Ok((key.as_str().into(), value.into_json()))
            }
            key => Err(Error::typ(key, "key of an object")),
        });
        let members = members.collect::<Result<Object, Error>>()?;
        Ok(Self::object(members, depth))
    }

    fn key_values(self) -> BoxIter<'static, Result<(Self, Self), Error>> {
        match self {
            Self::Array(..) | Self::Object(..) => Box::new(self.parts().map(Ok)),
            scalar => box_once(Err(not_iterable(scalar))),
        }
    }

    fn values(self) -> BoxIter<'static, Value> {
        Box::new(self.key_values().map(|part| part.map(|(_, value)| value)))
    }

    fn index(self, index: &Self) -> Value {
        let part = match (&self, index) {
            (Self::Null, Self::Null | Self::Integer(_) | Self::LargeInteger(_) | Self::Float(_) | Self::Text(_)) => {
                None
            }
            (Self::Object(..), Self::Text(key)) => self.member(key),
            (Self::Array(..), Self::Integer(_) | Self::LargeInteger(_) | Self::Float(_)) => {
                let index = index.as_index(self.len().unwrap_or_default());
                index.and_then(|index| self.element(index))
            }
            (Self::Array(..), Self::Array(..)) => return filters::indices(&self, index),
            _ => return Err(Error::index(self, index.clone())),
        };
        Ok(part.unwrap_or(Self::Null))
    }

    fn range(self, range: Range<Option<&Self>>) -> Value {
        match self {
            Self::Null => Ok(Self::Null),
            Self::Text(text) => {
                let range = slice_range(&range, text.chars().count())?;
                let slice: String = text.chars().skip(range.start).take(range.len()).collect();
                Ok(slice.into())
            }
            Self::Array(items, depth) => {
                let range = slice_range(&range, items.len())?;
                Ok(Self::array(items[range].to_vec(), depth.saturating_sub(1)))
            }
            other => Err(Error::typ(other, "array or string")),
        }
    }

    fn map_values<'a, I: Iterator<Item = ValX<'a, Self>>>(self, opt: Opt, f: impl Fn(Self) -> I) -> ValX<'a, Self> {
        match self {
            Self::Array(..) => self.parts().flat_map(|(_, old)| f(old)).collect(),
            Self::Object(..) => {
                let members = self
                    .parts()
                    .filter_map(|(key, old)| Some(f(old).next()?.map(|new| (key, new))));
                Ok(Self::from_map(members.collect::<Result<Vec<_>, _>>()?)?)
            }
            scalar => opt.fail(scalar, |scalar| not_iterable(scalar).into()),
        }
    }

    fn map_index<'a, I: Iterator<Item = ValX<'a, Self>>>(
        self,
        index: &Self,
        opt: Opt,
        f: impl Fn(Self) -> I,
    ) -> ValX<'a, Self> {
        // null becomes an object or an array, depending on the index
        let container = match (self, index) {
            (Self::Null, Self::Text(_)) => Self::object(Object::new(), 0),
            (Self::Null, Self::Integer(_) | Self::LargeInteger(_) | Self::Float(_)) => Self::array(Vec::new(), 0),
            (container, _) => container,
        };
        let depth = container.depth().saturating_sub(1);

        match (container, index) {
            (Self::Object(mut members, _), Self::Text(key)) => {
                let new = f(take_part(members.get_mut(key.as_str()), depth)).next().transpose()?;
                let depth = depth.max(new.as_ref().map_or(0, Self::depth));
                // an update without a result removes the member
                match new {
                    Some(new) => members.insert(key.as_str().into(), new.into_json()),
                    None => members.remove(key.as_str()),
                };
                Ok(Self::object(members, depth))
            }
            (Self::Array(items, _), Self::Integer(_) | Self::LargeInteger(_) | Self::Float(_)) => {
                let mut items = Arc::unwrap_or_clone(items);
                let length = items.len();
                let position = index.as_index(length).filter(|at| *at < length + MAX_GAP);
                let Some(position) = position else {
                    let message = format!("index {index} is out of bounds");
                    return opt.fail(Self::array(items, depth), |_| Error::str(message).into());
                };

                let new = f(take_part(items.get_mut(position), depth)).next().transpose()?;
                let depth = depth.max(new.as_ref().map_or(0, Self::depth));
                match new {
                    Some(new) => {
                        items.resize(length.max(position + 1), Json::Null);
                        items[position] = new.into_json();
                    }
                    None if position < length => drop(items.remove(position)),
                    None => {}
                }

                Ok(Self::array(items, depth))
            }
            (list @ Self::Array(..), Self::Object(..)) => {
                // a slice as an element of a path
                let (start, end) = (index.member("start"), index.member("end"));
                list.map_range(start.as_ref()..end.as_ref(), opt, f)
            }
            (container, _) => opt.fail(container, |container| Error::index(container, index.clone()).into()),
        }
    }

    fn map_range<'a, I: Iterator<Item = ValX<'a, Self>>>(
        self,
        range: Range<Option<&Self>>,
        opt: Opt,
        f: impl Fn(Self) -> I,
    ) -> ValX<'a, Self> {
        let (mut items, depth) = match self {
            Self::Null => (Vec::new(), 0),
            Self::Array(items, depth) => (Arc::unwrap_or_clone(items), depth),
            other => return opt.fail(other, |other| Error::typ(other, "array").into()),
        };

        let range = slice_range(&range, items.len())?;
        let old = Self::array(items[range.clone()].to_vec(), depth.saturating_sub(1));
        let new = f(old).next().transpose()?.unwrap_or_else(|| Self::array(Vec::new(), 0));
        let (new, new_depth) = match new {
            Self::Array(new, depth) => (Arc::unwrap_or_clone(new), depth),
            other => return Err(Error::typ(other, "array").into()),
        };

        items.splice(range, new);
        Ok(Self::array(items, depth.max(new_depth).saturating_sub(1)))
    }

    fn as_bool(&self) -> bool {
        !matches!(self, Self::Null | Self::Bool(false))
    }

    fn into_string(self) -> Self {
        match self {
            Self::Text(_) => self,
            other => other.to_json().into(),
        }
    }
}

impl jaq_std::ValT for JqValue {
    fn into_seq<S: FromIterator<Self>>(self) -> Result<S, Self> {
        match self {
            Self::Array(..) => Ok(self.parts().map(|(_, value)| value).collect()),
            other => Err(other),
        }
    }

    fn is_int(&self) -> bool {
        matches!(self, Self::Integer(_))
    }

    fn as_isize(&self) -> Option<isize> {
        match self {
            Self::Integer(number) => isize::try_from(*number).ok(),
            _ => None,
        }
    }

    fn as_f64(&self) -> Option<f64> {
        self.as_float()
    }

    fn is_utf8_str(&self) -> bool {
        matches!(self, Self::Text(_))
    }

    fn as_bytes(&self) -> Option<&[u8]> {
        match self {
            Self::Text(text) => Some(text.as_bytes()),
            _ => None,
        }
    }

    fn as_sub_str(&self, sub: &[u8]) -> Self {
        Self::text(&String::from_utf8_lossy(sub))
    }

    fn from_utf8_bytes(bytes: impl AsRef<[u8]> + Send + 'static) -> Self {
        Self::text(&String::from_utf8_lossy(bytes.as_ref()))
    }
}
