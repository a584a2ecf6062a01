//! The operators `+`, `-`, `*`, `/`, `%`.

use std::ops::{Add, Div, Mul, Neg, Rem, Sub};
use std::sync::Arc;

use agencysh_agency::{Object, Value as Json};
use jaq_core::ops::Math;
use jaq_std::ValT;

use super::budget;
use super::value::JqValue;

pub(super) type Error = jaq_core::Error<JqValue>;
pub(super) type Value = Result<JqValue, Error>;

/// Maximum size of strings created by `+` and `*`.
const MAX_STRING_BYTES: usize = 64 << 20;
/// Maximum length of arrays created by `+`.
const MAX_ELEMENTS: usize = 16 << 20;

/// Computes with two numbers: as integers, unless one is a float or the result overflows.
fn compute(
    (a, b): (JqValue, JqValue),
    operator: Math,
    integers: fn(i64, i64) -> Option<i64>,
    floats: fn(f64, f64) -> f64,
) -> Value {
    if let (JqValue::Integer(a), JqValue::Integer(b)) = (&a, &b)
        && let Some(result) = integers(*a, *b)
    {
        return Ok(JqValue::Integer(result));
    }
    match (a.as_float(), b.as_float()) {
        (Some(a), Some(b)) => Ok(JqValue::Float(floats(a, b))),
        _ => Err(Error::math(a, operator, b)),
    }
}

fn string_too_long() -> Error {
    Error::str(format!("a string would be longer than {MAX_STRING_BYTES} bytes"))
}

impl Add for JqValue {
    type Output = Value;

    fn add(self, other: Self) -> Value {
        match (self, other) {
            // in jq, adding null changes nothing
            (Self::Null, value) | (value, Self::Null) => Ok(value),
            (Self::Text(mut text), Self::Text(more)) => {
                if text.len() + more.len() > MAX_STRING_BYTES {
                    return Err(string_too_long());
                }

                text += &more;
                budget::check_size("a string", text.len(), |limits| limits.string_size);
                Ok(Self::Text(text))
            }
            (Self::Array(items, depth), Self::Array(more, more_depth)) => {
                let mut items = Arc::unwrap_or_clone(items);
                if items.len() + more.len() > MAX_ELEMENTS {
                    let message = format!("an array would have more than {MAX_ELEMENTS} elements");
                    return Err(Error::str(message));
                }

                items.extend_from_slice(&more);
                Ok(Self::array(items, depth.max(more_depth).saturating_sub(1)))
            }
            (Self::Object(mut members, depth), Self::Object(more, more_depth)) => {
                for (key, value) in more.iter() {
                    members.insert(Arc::clone(key), value.clone());
                }
                Ok(Self::object(members, depth.max(more_depth).saturating_sub(1)))
            }
            pair => compute(pair, Math::Add, i64::checked_add, |a, b| a + b),
        }
    }
}

impl Sub for JqValue {
    type Output = Value;

    fn sub(self, other: Self) -> Value {
        match (self, other) {
            (list @ Self::Array(..), removed @ Self::Array(..)) => {
                let mut removed: Vec<Self> = removed.into_seq().unwrap_or_default();
                // sorted for the binary search
                removed.sort();
                let values = list.parts().map(|(_, value)| value);
                Ok(values.filter(|value| removed.binary_search(value).is_err()).collect())
            }
            pair => compute(pair, Math::Sub, i64::checked_sub, |a, b| a - b),
        }
    }
}

/// Adds the members of `more` to `members`. If both have an object under the same key, the objects are merged.
fn merge(members: &mut Object, more: &Object) {
    for (key, new) in more.iter().take_while(|_| budget::count_step()) {
        match (members.get_mut(key), new) {
            (Some(Json::Object(old)), Json::Object(new)) => merge(old, new),
            _ => drop(members.insert(Arc::clone(key), new.clone())),
        }
    }
}

impl Mul for JqValue {
    type Output = Value;

    fn mul(self, other: Self) -> Value {
        if let (Self::Text(text), times) | (times, Self::Text(text)) = (&self, &other)
            && let Some(times) = times.as_float()
        {
            return repeat(text, times);
        }
        match (self, other) {
            (Self::Object(mut members, depth), Self::Object(more, more_depth)) => {
                merge(&mut members, &more);
                Ok(Self::object(members, depth.max(more_depth).saturating_sub(1)))
            }
            pair => compute(pair, Math::Mul, i64::checked_mul, |a, b| a * b),
        }
    }
}

fn repeat(text: &str, times: f64) -> Value {
    // as in jq
    if times.is_nan() || times <= 0.0 {
        return Ok(JqValue::Null);
    }

    #[allow(clippy::cast_precision_loss, reason = "an approximate size is enough")]
    if text.len() as f64 * times > MAX_STRING_BYTES as f64 {
        return Err(string_too_long());
    }

    #[allow(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "not negative, and saturating"
    )]
    Ok(JqValue::text(&text.repeat(times.ceil() as usize)))
}

/// Returns the quotient of two integers if the division has no remainder.
fn divide_exactly(a: i64, b: i64) -> Option<i64> {
    if a.checked_rem(b)? == 0 { a.checked_div(b) } else { None }
}

impl Div for JqValue {
    type Output = Value;

    fn div(self, other: Self) -> Value {
        match (self, other) {
            (Self::Text(text), Self::Text(separator)) => Ok(match (&*text, &*separator) {
                ("", _) => Self::array(Vec::new(), 0),
                (text, "") => text.chars().map(|letter| letter.to_string().into()).collect(),
                (text, separator) => text.split(separator).map(Self::text).collect(),
            }),
            pair => compute(pair, Math::Div, divide_exactly, |a, b| a / b),
        }
    }
}

impl Rem for JqValue {
    type Output = Value;

    fn rem(self, other: Self) -> Value {
        match (self, other) {
            (a @ Self::Integer(_), b @ Self::Integer(0)) => Err(Error::math(a, Math::Rem, b)),
            pair => compute(pair, Math::Rem, |a, b| Some(a.wrapping_rem(b)), |a, b| a % b),
        }
    }
}

impl Neg for JqValue {
    type Output = Value;

    fn neg(self) -> Value {
        match self {
            // Multiplying by -1 turns `i64::MIN`, whose negation would overflow, into a float.
            Self::Integer(_) | Self::LargeInteger(_) | Self::Float(_) => self * Self::Integer(-1),
            other => Err(Error::typ(other, "number")),
        }
    }
}
