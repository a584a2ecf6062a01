//! JSON text as the agency parses and writes it.

use std::io;

use serde::Serialize;
use serde::de::DeserializeSeed;
use serde_json::ser::Formatter;

use super::allocation::{MemoryGuard, OutOfMemory, check_available};
use super::value::RecentContainers;
use super::{CancelCheck, Value, ValueVisitor};

/// Maximum nesting of arrays and objects, in both JSON and VelocyPack.
pub(crate) const MAX_DEPTH: usize = 200;

/// Maximum number of values in a response that is parsed. A value can take up to 150 bytes in memory, but as few as two
/// in the text.
pub const MAX_VALUES: usize = 1 << 24;

/// The agency's protocol allows this before a body.
const UTF8_BYTE_ORDER_MARK: &[u8] = b"\xef\xbb\xbf";

/// 2^53. Above this limit, doubles cannot represent every integer.
pub const MAX_EXACT_INTEGER: f64 = 9_007_199_254_740_992.0;

/// Parses one JSON value with an optional byte order mark.
///
/// Integers beyond 64 bits become doubles.
///
/// # Errors
/// Invalid JSON or UTF-8, trailing characters, duplicate keys, more than 200 levels of nesting, a number beyond the
/// range of doubles, a lack of memory.
pub fn parse(text: &[u8]) -> serde_json::Result<Value> {
    let memory = MemoryGuard::default();
    let visitor = ValueVisitor {
        max_depth: MAX_DEPTH,
        unique_keys: true,
        cancel: None,
        recent: None,
        memory: &memory,
    };
    deserialize(text, visitor)
}

/// Deserializes one JSON value with an optional byte order mark. To protect the stack, `seed` or the caller must limit
/// the nesting depth.
///
/// # Errors
/// Invalid JSON, trailing characters, and errors of `seed`.
pub fn deserialize<'de, S: DeserializeSeed<'de>>(text: &'de [u8], seed: S) -> serde_json::Result<S::Value> {
    let text = text.strip_prefix(UTF8_BYTE_ORDER_MARK).unwrap_or(text);
    // One check of the whole text is much faster than one for each string. The parser locates an invalid byte.
    match std::str::from_utf8(text) {
        Ok(text) => deserialize_all(serde_json::Deserializer::from_str(text), seed),
        Err(_) => deserialize_all(serde_json::Deserializer::from_slice(text), seed),
    }
}

fn deserialize_all<'de, R: serde_json::de::Read<'de>, S: DeserializeSeed<'de>>(
    mut deserializer: serde_json::Deserializer<R>,
    seed: S,
) -> serde_json::Result<S::Value> {
    // serde_json's limit of 128 levels is below the agency's.
    deserializer.disable_recursion_limit();

    let value = seed.deserialize(&mut deserializer)?;
    deserializer.end()?;
    Ok(value)
}

/// An error from [`parse_lenient`], or from a cancellable operation on the values that it returns.
#[derive(Debug, thiserror::Error)]
pub enum LenientParseError {
    /// Invalid JSON.
    #[error(transparent)]
    Malformed(#[from] serde_json::Error),
    /// The operation was cancelled.
    #[error("cancelled")]
    Cancelled,
    /// The values do not fit into the process.
    #[error(transparent)]
    OutOfMemory(#[from] OutOfMemory),
}

/// Maximum nesting of responses and recorded texts. A value may have 200 levels, and its path adds more.
pub(crate) const MAX_LENIENT_DEPTH: usize = 500;

/// Parses a response or a file that any program may have written. If a key is repeated, the last value wins.
///
/// # Errors
/// [`LenientParseError`].
pub fn parse_lenient(text: &[u8], cancel: CancelCheck<'_>) -> Result<Value, LenientParseError> {
    parse_with(text, RepeatedKeys::KeepLast, cancel)
}

/// How the parser treats duplicate keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RepeatedKeys {
    /// The last value wins.
    KeepLast,
    /// The text is malformed, as it is to the agency.
    Refuse,
}

/// As [`parse_lenient`], with a choice for repeated keys.
///
/// # Errors
/// [`LenientParseError`].
pub fn parse_with(text: &[u8], repeated: RepeatedKeys, cancel: CancelCheck<'_>) -> Result<Value, LenientParseError> {
    let memory = MemoryGuard::default();
    memory.check_copies(text)?;

    let recent = RecentContainers::default();
    let visitor = ValueVisitor {
        max_depth: MAX_LENIENT_DEPTH,
        unique_keys: repeated == RepeatedKeys::Refuse,
        cancel: Some(cancel),
        recent: Some(&recent),
        memory: &memory,
    };

    let value = deserialize(text, visitor);
    // A cancelled visitor fails like malformed JSON, so cancellation is checked first.
    if cancel().is_break() {
        return Err(LenientParseError::Cancelled);
    }
    memory.result()?;
    Ok(value?)
}

/// Memory that each value takes as a `serde_json::Value`, with its key and its share of an object's table.
pub const ORDERED_VALUE_BYTES: usize = 128;

/// Estimates the memory of a value as a `serde_json::Value`, in which equal parts are not shared.
pub fn ordered_bytes(value: &Value) -> usize {
    let content_bytes = match value {
        Value::String(text) => text.len(),
        Value::Array(elements) => elements.iter().map(ordered_bytes).sum(),
        Value::Object(members) => members
            .iter()
            .map(|(key, member)| key.len() + ordered_bytes(member))
            .sum(),
        _ => 0,
    };
    ORDERED_VALUE_BYTES + content_bytes
}

/// Like [`parse_lenient`], but keeps the order of the members.
///
/// # Errors
/// Invalid JSON, more than 500 levels of nesting, a lack of memory.
pub fn parse_ordered(text: &[u8]) -> serde_json::Result<serde_json::Value> {
    if text.len() > MAX_LENIENT_DEPTH {
        let size = JsonComplexity::measure(text);
        if size.depth > MAX_LENIENT_DEPTH {
            let message = format!("the value is nested over {MAX_LENIENT_DEPTH} levels deep");
            return Err(serde::de::Error::custom(message));
        }

        // This parser cannot be stopped, so it needs room for arrays that double as they grow.
        let bytes = size.values.saturating_mul(2 * ORDERED_VALUE_BYTES);
        if let Err(error) = check_available(bytes.saturating_add(text.len())) {
            return Err(serde::de::Error::custom(error));
        }
    }
    deserialize(text, std::marker::PhantomData)
}

/// Size of a JSON text that has not been parsed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct JsonComplexity {
    /// Levels of nested arrays and objects.
    pub depth: usize,
    /// Number of values; off by at most one per array or object.
    pub values: usize,
}

impl JsonComplexity {
    /// Scans a text; for invalid JSON the result is an upper bound.
    pub fn measure(text: &[u8]) -> Self {
        let mut size = Self { depth: 0, values: 1 };
        let mut level = 0_usize;

        let mut bytes = text.iter();
        while let Some(byte) = bytes.next() {
            match byte {
                b'"' => {
                    // Skip the string. The byte after a backslash does not end it.
                    while bytes.find(|byte| matches!(byte, b'"' | b'\\')) == Some(&b'\\') {
                        bytes.next();
                    }
                }
                b'[' | b'{' => {
                    level += 1;
                    size.values += 1;
                    size.depth = size.depth.max(level);
                }
                b']' | b'}' => level = level.saturating_sub(1),
                b',' => size.values += 1,
                _ => {}
            }
        }

        size
    }
}

/// Returns whether a text has more than [`MAX_VALUES`] values.
pub fn has_too_many_values(text: &[u8]) -> bool {
    has_more_values_than(MAX_VALUES, text)
}

/// Returns whether a text has more than `max` values.
pub fn has_more_values_than(max: usize, text: &[u8]) -> bool {
    if text.len() <= max {
        return false;
    }

    // The fast count includes separators in strings, so it is only an upper bound.
    let separators = text.iter().filter(|byte| matches!(byte, b',' | b'[' | b'{')).count();
    separators >= max && JsonComplexity::measure(text).values > max
}

/// A value as JSON text; see [`write()`].
pub fn to_string(value: &Value) -> String {
    let mut text = Vec::new();
    write(value, &mut text);
    // The output is ASCII.
    String::from_utf8_lossy(&text).into_owned()
}

/// Appends compact JSON: keys in byte order, non-ASCII characters as `\uXXXX`, whole doubles below 2^53 without
/// fraction, other doubles with the shortest exact notation.
pub fn write(value: &Value, text: &mut Vec<u8>) {
    let mut serializer = serde_json::Serializer::with_formatter(text, AgencyFormatter);
    // This never fails, because the output is in memory and all keys are strings.
    let _ = value.serialize(&mut serializer);
}

/// Formats numbers and strings as the agency does.
struct AgencyFormatter;

impl Formatter for AgencyFormatter {
    fn write_f64<W: ?Sized + io::Write>(&mut self, writer: &mut W, value: f64) -> io::Result<()> {
        if value.fract() == 0.0 && value.abs() < MAX_EXACT_INTEGER {
            write!(writer, "{value:.0}")
        } else {
            serde_json::to_writer(writer, &value).map_err(io::Error::from)
        }
    }

    fn write_string_fragment<W: ?Sized + io::Write>(&mut self, writer: &mut W, fragment: &str) -> io::Result<()> {
        if fragment.is_ascii() {
            return writer.write_all(fragment.as_bytes());
        }
        fragment.encode_utf16().try_for_each(|unit| match unit {
            ..0x80 => writer.write_all(&[unit as u8]),
            _ => write!(writer, "\\u{unit:04X}"),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(text: &str) -> Value {
        parse(text.as_bytes()).unwrap()
    }

    /// Spec: W31
    #[test]
    fn numbers_keep_type_and_value() {
        for (text, value, written) in [
            ("1", Value::Int(1), "1"),
            ("1.0", Value::Double(1.0), "1"),
            ("-0.0", Value::Double(-0.0), "-0"),
            ("9223372036854775807", Value::Int(i64::MAX), "9223372036854775807"),
            ("18446744073709551615", Value::UInt(u64::MAX), "18446744073709551615"),
            ("-9223372036854775808", Value::Int(i64::MIN), "-9223372036854775808"),
            ("0.1", Value::Double(0.1), "0.1"),
            ("1e300", Value::Double(1e300), "1e+300"),
            (
                "9007199254740991.0",
                Value::Double(9_007_199_254_740_991.0),
                "9007199254740991",
            ),
        ] {
            assert_eq!(parsed(text), value, "{text}");
            let actual = to_string(&value);
            assert_eq!(actual, written, "{text}");
        }
    }

    /// Spec: W31
    #[test]
    fn integers_beyond_64_bits_become_doubles() {
        assert_eq!(
            parsed("18446744073709551616"),
            Value::Double(18_446_744_073_709_551_616.0)
        );
        assert_eq!(
            parsed("-9223372036854775809"),
            Value::Double(-9_223_372_036_854_775_808.0)
        );
    }

    #[test]
    fn doubles_read_back_identical() {
        for double in [0.1, 1.0 / 3.0, f64::MAX, f64::MIN_POSITIVE, 5e-324, 1e15, 1e16, -2.5e-7] {
            let expected = if double.fract() == 0.0 && double.abs() < 9_007_199_254_740_992.0 {
                Value::Int(double as i64)
            } else {
                Value::Double(double)
            };
            assert_eq!(parsed(&to_string(&Value::Double(double))), expected);
        }
    }

    #[test]
    fn strings_are_written_in_ascii() {
        assert_eq!(
            to_string(&"é😀\n\"\\/\u{1}".into()),
            r#""\u00E9\uD83D\uDE00\n\"\\/\u0001""#
        );
        assert_eq!(parsed(r#""\u00e9\ud83d\ude00""#), "é😀".into());
    }

    /// Spec: V4
    #[test]
    fn a_duplicate_key_is_rejected() {
        for text in [
            r#"{"a":1,"a":2}"#,
            r#"[{"x":{"a":1,"b":0,"a":2}}]"#,
            r#"{"a":1,"\u0061":2}"#,
        ] {
            let error = parse(text.as_bytes()).unwrap_err().to_string();
            assert!(error.contains("Duplicate attribute name"), "{error}");
        }
    }

    #[test]
    fn values_are_counted_before_they_are_parsed() {
        let numbers = |count: usize| format!("[{}0]", "0,".repeat(count - 1));
        assert!(!has_too_many_values(numbers(MAX_VALUES - 2).as_bytes()));
        assert!(has_too_many_values(numbers(MAX_VALUES).as_bytes()));

        let text = format!("\"{}\"", ",".repeat(MAX_VALUES + 1));
        assert!(!has_too_many_values(text.as_bytes()));

        let size = JsonComplexity::measure(br#"{"a":[1,"]\"[,"],"b":{}}"#);
        assert_eq!(size, JsonComplexity { depth: 2, values: 6 });
    }

    #[test]
    fn parsing_can_be_cancelled_within_one_long_array_or_object() {
        for text in [
            format!("[{}oops", "0,".repeat(1000)),
            format!("{{{}oops", "\"a\":0,".repeat(1000)),
        ] {
            let calls = std::cell::Cell::new(0);
            let cancel = || {
                calls.set(calls.get() + 1);
                if calls.get() > 5 {
                    std::ops::ControlFlow::Break(())
                } else {
                    std::ops::ControlFlow::Continue(())
                }
            };

            let result = parse_lenient(text.as_bytes(), &cancel);
            assert!(matches!(result, Err(LenientParseError::Cancelled)), "{result:?}");
        }
    }

    #[test]
    fn nesting_ends_at_200_levels() {
        let nested = |depth: usize| format!("{}{}", "[".repeat(depth), "]".repeat(depth));
        assert!(parse(nested(200).as_bytes()).is_ok());

        let error = parse(nested(201).as_bytes()).unwrap_err().to_string();
        assert!(error.contains("Too deep nesting in Array"), "{error}");
        assert!(parse("{\"a\":".repeat(100_000).as_bytes()).is_err());
    }

    #[test]
    fn a_byte_order_mark_is_skipped_and_invalid_json_is_rejected() {
        assert_eq!(parse(b"\xef\xbb\xbf[]").unwrap(), Value::from(vec![]));

        for text in [
            &b""[..],
            b" ",
            b"{",
            b"[1,]",
            b"[1] 2",
            b"\"\xff\"",
            b"nul",
            b"1e999",
            b"'a'",
        ] {
            assert!(parse(text).is_err(), "{text:?}");
        }
    }
}
