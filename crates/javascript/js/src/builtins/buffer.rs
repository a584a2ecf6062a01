//! `Buffer`: bytes, and their conversion to and from strings. Built-in functions accept a buffer in place of a blob.

use agencysh_macros::natives;
use base64::Engine;
use base64::engine::general_purpose::{GeneralPurpose, NO_PAD, STANDARD};
use rhai::{Dynamic, INT};

use crate::collections::array_like;
use crate::collections::collection::member;
use crate::objects::constructors::checked_length;
use crate::objects::object::{JsObject, ObjectKind, new_array, new_object};
use crate::objects::prototypes::BuiltinMethod;
use crate::values::coercion::{as_number, clamped_index, to_int32, to_string};
use crate::values::convert::from_len;
use crate::values::null::is_nil;
use crate::{Call, MethodResult, Optional, Result, arg, error};

#[derive(Clone, Copy)]
enum Encoding {
    Ascii,
    Base64,
    Hex,
    Latin1,
    Utf8,
}

impl Encoding {
    /// Looks up an encoding by name. The default is UTF-8.
    fn named(ctx: &Call, name: &Dynamic) -> Result<Self> {
        if is_nil(name) {
            return Ok(Self::Utf8);
        }
        match to_string(ctx, name)?.to_lowercase().as_str() {
            "ascii" => Ok(Self::Ascii),
            "base64" => Ok(Self::Base64),
            "hex" => Ok(Self::Hex),
            "binary" | "latin1" => Ok(Self::Latin1),
            "utf8" | "utf-8" => Ok(Self::Utf8),
            name => {
                let message =
                    format!("the encoding '{name}' has no translation: use utf8, ascii, binary, base64 or hex");
                Err(error::unsupported(ctx, &message))
            }
        }
    }

    fn text(self, bytes: &[u8]) -> String {
        match self {
            Self::Ascii => bytes.iter().map(|byte| char::from(byte & 0x7f)).collect(),
            Self::Base64 => STANDARD.encode(bytes),
            Self::Hex => hex::encode(bytes),
            Self::Latin1 => bytes.iter().copied().map(char::from).collect(),
            Self::Utf8 => String::from_utf8_lossy(bytes).into_owned(),
        }
    }

    fn bytes(self, ctx: &Call, text: &str) -> Result<Vec<u8>> {
        match self {
            // Both keep the low byte of each UTF-16 code unit.
            Self::Ascii | Self::Latin1 => Ok(text.encode_utf16().map(|unit| unit.to_le_bytes()[0]).collect()),
            Self::Base64 => Ok(decode_base64(text)),
            Self::Hex => {
                hex::decode(text).map_err(|problem| error::type_error(ctx, &format!("invalid hex string: {problem}")))
            }
            Self::Utf8 => Ok(text.into()),
        }
    }
}

/// Decodes Base64, including the URL-safe alphabet that tokens use. Skips characters that are in neither alphabet.
fn decode_base64(text: &str) -> Vec<u8> {
    const LENIENT: GeneralPurpose = GeneralPurpose::new(
        &base64::alphabet::STANDARD,
        NO_PAD.with_decode_allow_trailing_bits(true),
    );

    let mut digits = text
        .split('=')
        .next()
        .unwrap_or_default()
        .replace('-', "+")
        .replace('_', "/");
    digits.retain(|digit| digit.is_ascii_alphanumeric() || matches!(digit, '+' | '/'));
    // A single digit after the last group holds only six bits, which is not enough for a byte.
    if digits.len() % 4 == 1 {
        digits.pop();
    }
    // Everything that the decoder would reject has been removed.
    LENIENT.decode(digits).unwrap_or_default()
}

pub(crate) fn from_byte(byte: u8) -> Dynamic {
    INT::from(byte).into()
}

/// Converts a value to a number modulo 256.
pub(crate) fn to_byte(ctx: &Call, value: &Dynamic) -> Result<u8> {
    Ok(to_int32(ctx, value)?.to_le_bytes()[0])
}

/// Reads or changes the bytes of a buffer; `None` for other objects.
pub(crate) fn with_bytes<T>(object: &JsObject, action: impl FnOnce(&mut [u8]) -> T) -> Option<T> {
    object.with(|content| match &mut content.kind {
        ObjectKind::Buffer(bytes) => Some(action(bytes)),
        _ => None,
    })
}

/// The bytes of `Buffer.from(source, encoding)`.
fn bytes_of(ctx: &Call, source: &Dynamic, encoding: &Dynamic) -> Result<Vec<u8>> {
    let encoding = Encoding::named(ctx, encoding)?;
    if source.is_string() {
        return encoding.bytes(ctx, &to_string(ctx, source)?);
    }

    // The JSON of a buffer has the bytes in `data`.
    let data = member(ctx, source, &"data".into())?;
    let source = if data.is_unit() { source } else { &data };
    if member(ctx, source, &"length".into())?.is_unit() {
        return Err(error::type_error(
            ctx,
            "a buffer is created from a string, a list or another buffer",
        ));
    }
    array_like::collect(ctx, source)?
        .iter()
        .map(|element| to_byte(ctx, element))
        .collect()
}

/// The bytes of `new Buffer(source, encoding)`, which also takes a length.
pub(crate) fn construct(ctx: &Call, source: &Dynamic, encoding: &Dynamic) -> Result<Vec<u8>> {
    if as_number(source).is_none() {
        return bytes_of(ctx, source, encoding);
    }
    Ok(vec![0; checked_length(ctx, source)?])
}

/// The JSON representation of a buffer; `None` for other objects.
pub(crate) fn to_json(buffer: &JsObject) -> Option<Dynamic> {
    let data = with_bytes(buffer, |bytes| bytes.iter().copied().map(from_byte).collect())?;
    let members = [("type".into(), "Buffer".into()), ("data".into(), new_array(data))];
    Some(new_object(members.into_iter().collect()))
}

/// Calls a buffer method. Returns `None` for the methods inherited from `Object`.
pub(crate) fn call(ctx: &Call, buffer: &JsObject, name: &str, args: &[Dynamic]) -> MethodResult {
    let (encoding, start, end) = match name {
        "toString" => (Encoding::named(ctx, arg(args, 0))?, arg(args, 1), arg(args, 2)),
        "utf8Slice" => (Encoding::Utf8, arg(args, 0), arg(args, 1)),
        "toJSON" => return Ok(to_json(buffer)),
        _ if BuiltinMethod::find("Object", name).is_some() => return Ok(None),
        _ => {
            let message = format!("the method {name} of Buffer has no translation: use toString, length and indexes");
            return Err(error::unsupported(ctx, &message));
        }
    };

    let length = buffer.indexed_len().unwrap_or_default();
    let range = clamped_index(ctx, start, length, 0)?..clamped_index(ctx, end, length, length)?;
    Ok(with_bytes(buffer, |bytes| {
        encoding.text(bytes.get(range).unwrap_or_default()).into()
    }))
}

/// The text that `print` shows for a buffer.
pub(crate) fn printed(bytes: &[u8]) -> String {
    const SHOWN_BYTES: usize = 50;

    let digits: String = bytes
        .iter()
        .take(SHOWN_BYTES)
        .map(|byte| format!(" {byte:02x}"))
        .collect();
    format!(
        "<Buffer{digits}{}>",
        if bytes.len() > SHOWN_BYTES { "... " } else { "" }
    )
}

#[natives("js")]
pub mod natives {
    /// Creates a buffer from a string, from a list of bytes, or as a copy of another buffer.
    ///
    /// `js::buffer(source: any, encoding?: string) -> Buffer`
    ///
    /// The encodings are "utf8" (the default), "ascii", "binary", "base64" and "hex". A buffer has `length`, indexes,
    /// `toString(encoding, start, end)` and `utf8Slice(start, end)`. `js::plain` converts it to a blob.
    /// Errors: `TypeError` for another source; `port.unsupported` for another encoding.
    /// arangosh equivalent: `Buffer.from(source, encoding)`.
    ///
    /// ```rhai
    /// assert::equal(js::buffer("root:").toString("base64"), "cm9vdDo=");
    /// ```
    fn buffer(ctx: &Call, source: Dynamic, encoding: Optional) -> Result {
        let bytes = bytes_of(ctx, &source, &encoding.unwrap_or_default())?;
        Ok(JsObject::new(ObjectKind::Buffer(bytes)).into())
    }

    /// Returns the number of bytes that `js::buffer` creates from the same arguments.
    ///
    /// `js::byte_length(source: any, encoding?: string) -> integer`
    ///
    /// Errors: those of `js::buffer`.
    /// arangosh equivalent: `Buffer.byteLength(source, encoding)`.
    ///
    /// ```rhai
    /// assert::equal(js::byte_length("Köln"), 5);
    /// ```
    fn byte_length(ctx: &Call, source: Dynamic, encoding: Optional) -> Result {
        Ok(from_len(bytes_of(ctx, &source, &encoding.unwrap_or_default())?.len()))
    }

    /// Returns whether a value is a buffer.
    ///
    /// `js::is_buffer(value: any) -> boolean`
    ///
    /// arangosh equivalent: `Buffer.isBuffer(value)`.
    ///
    /// ```rhai
    /// assert(js::is_buffer(js::buffer("a")) && !js::is_buffer("a"));
    /// ```
    fn is_buffer(value: Dynamic) -> bool {
        crate::objects::class::class_name(&value) == "Buffer"
    }
}
