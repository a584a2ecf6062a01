//! Conversion and validation of arguments.

use std::any::TypeId;
use std::time::Duration;

use crate::DataHandle;
use crate::handle::HandleType;
use crate::prelude::*;

/// Longer durations are clamped to this value, over 2000 years, so that they cannot overflow `Instant`.
const MAX_DURATION: Duration = Duration::from_secs(1 << 36);

/// Converts an integer or a float to a float.
///
/// # Errors
/// `argument.type` for any other type. The message refers to the argument as `subject`.
pub fn number(value: &Dynamic, subject: &str) -> Result<FLOAT> {
    as_float(value).ok_or_else(|| wrong_type(subject, "a number", value))
}

/// Returns an integer, or a float without fraction, as an integer.
pub fn as_integer(value: &Dynamic) -> Option<INT> {
    /// 2^63, the first float that is too large.
    const INTEGER_LIMIT: FLOAT = 9_223_372_036_854_775_808.0;

    if let Ok(number) = value.as_int() {
        return Some(number);
    }

    let number = value.as_float().ok()?;
    let is_whole = number.fract() == 0.0 && (-INTEGER_LIMIT..INTEGER_LIMIT).contains(&number);
    if !is_whole {
        return None;
    }
    #[allow(clippy::cast_possible_truncation, reason = "whole and within the bounds")]
    Some(number as INT)
}

/// Converts seconds to a duration. Negative numbers and NaN become zero.
///
/// # Errors
/// `argument.type` for anything but a number.
pub fn seconds(value: &Dynamic, subject: &str) -> Result<Duration> {
    Ok(duration(number(value, subject)?))
}

/// Converts seconds to a duration. Negative numbers and NaN become zero, and infinity becomes about 2000 years.
pub fn duration(seconds: FLOAT) -> Duration {
    if seconds.is_nan() || seconds <= 0.0 {
        return Duration::ZERO;
    }
    Duration::try_from_secs_f64(seconds).map_or(MAX_DURATION, |duration| duration.min(MAX_DURATION))
}

/// Returns a string argument.
///
/// # Errors
/// `argument.type` for any other type.
pub fn string(value: &Dynamic, subject: &str) -> Result<ImmutableString> {
    value
        .clone()
        .into_immutable_string()
        .map_err(|_| wrong_type(subject, "a string", value))
}

/// Returns an integer between `min` and `max`, both included.
///
/// # Errors
/// `argument.invalid` outside the range.
pub fn integer_in_range<T: TryFrom<INT>>(value: INT, min: INT, max: INT, subject: &str) -> Result<T> {
    match T::try_from(value) {
        Ok(converted) if (min..=max).contains(&value) => Ok(converted),
        _ => bail!("{subject} must be between {min} and {max}, not {value}"),
    }
}

/// Returns the `argument.type` error for an argument.
pub fn wrong_type(subject: &str, expected: &str, value: &Dynamic) -> NativeError {
    NativeError::wrong_type(format!(
        "{subject} must be {expected}, not {}",
        type_with_article(value)
    ))
}

/// Converts an integer or a float to a float.
pub fn as_float(value: &Dynamic) -> Option<FLOAT> {
    #[allow(clippy::cast_precision_loss, reason = "seconds and sizes far below 2^53")]
    value
        .as_float()
        .ok()
        .or_else(|| value.as_int().ok().map(|int| int as FLOAT))
}

/// Returns the bytes of a string or blob argument.
///
/// # Errors
/// `argument.type` for any other type.
pub fn bytes(value: &Dynamic, subject: &str) -> Result<Vec<u8>> {
    if let Some(text) = value.read_lock::<ImmutableString>() {
        Ok(text.as_bytes().to_vec())
    } else if let Some(blob) = value.read_lock::<Blob>() {
        Ok(blob.clone())
    } else {
        Err(wrong_type(subject, "a string or a blob", value))
    }
}

/// Returns the type of a script value for use in a message, such as "an array".
pub fn type_with_article(value: &Dynamic) -> &'static str {
    let noun = DataHandle::of(value).and_then(|handle| handle.noun());
    noun.unwrap_or_else(|| type_id_with_article(value.type_id()))
}

pub(crate) fn type_id_with_article(id: TypeId) -> &'static str {
    match id {
        id if id == TypeId::of::<i64>() => "an integer",
        id if id == TypeId::of::<f64>() => "a float",
        id if id == TypeId::of::<bool>() => "a boolean",
        id if id == TypeId::of::<&str>() => "a string",
        id if id == TypeId::of::<String>() => "a string",
        id if id == TypeId::of::<ImmutableString>() => "a string",
        id if id == TypeId::of::<char>() => "a character",
        id if id == TypeId::of::<()>() => "()",
        id if id == TypeId::of::<rhai::Array>() => "an array",
        id if id == TypeId::of::<rhai::Map>() => "a map",
        id if id == TypeId::of::<rhai::Blob>() => "a blob",
        id if id == TypeId::of::<rhai::FnPtr>() => "a function",
        _ => HandleType::with_id(id).map_or("a value of another type", |handle| handle.noun),
    }
}
