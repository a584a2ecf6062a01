//! The first byte of a value, which encodes type and layout.

pub(super) const NONE: u8 = 0x00;
pub(super) const EMPTY_ARRAY: u8 = 0x01;
/// Arrays with members of equal size. Here and below, four consecutive codes select the width of the length.
pub(super) const ARRAY: u8 = 0x02;
pub(super) const INDEXED_ARRAY: u8 = 0x06;
pub(super) const EMPTY_OBJECT: u8 = 0x0a;
/// Objects with a sorted index table. The next four codes are for objects with an unsorted table.
pub(super) const SORTED_OBJECT: u8 = 0x0b;
pub(super) const COMPACT_ARRAY: u8 = 0x13;
pub(super) const COMPACT_OBJECT: u8 = 0x14;
pub(super) const NULL: u8 = 0x18;
pub(super) const FALSE: u8 = 0x19;
pub(super) const TRUE: u8 = 0x1a;
pub(super) const DOUBLE: u8 = 0x1b;
pub(super) const DATE: u8 = 0x1c;
/// One-byte integers; the next codes have two to eight bytes.
pub(super) const INT: u8 = 0x20;
pub(super) const UINT: u8 = 0x28;
/// 0; the next codes are 1 to 9.
pub(super) const SMALL_INT: u8 = 0x30;
/// -6; the next codes are -5 to -1.
pub(super) const SMALL_NEGATIVE_INT: u8 = 0x3a;
/// The empty string; the next codes are strings of up to [`SHORT_STRING_MAX`] bytes.
pub(super) const STRING: u8 = 0x40;
pub(super) const LONG_STRING: u8 = 0xbf;
pub(super) const SHORT_STRING_MAX: usize = 126;
/// Binary data with a length of one byte; the next codes have lengths of two to eight bytes.
pub(super) const BINARY: u8 = 0xc0;

// The last code of each range that begins above.
pub(super) const LAST_ARRAY: u8 = 0x09;
pub(super) const LAST_OBJECT: u8 = 0x12;
pub(super) const LAST_INT: u8 = 0x27;
pub(super) const LAST_UINT: u8 = 0x2f;
pub(super) const LAST_SMALL_INT: u8 = 0x39;
pub(super) const LAST_SMALL_NEGATIVE_INT: u8 = 0x3f;
pub(super) const LAST_BINARY: u8 = 0xc7;

/// Maximum size of the header of an array or object, and offset of the members after padding.
pub(super) const MAX_HEADER_BYTES: usize = 9;

/// The attribute names that are encoded as the numbers 1 to 5.
pub(super) const ATTRIBUTE_NAMES: [&str; 5] = ["_key", "_rev", "_id", "_from", "_to"];

/// Description of a value for messages.
pub(super) fn describe(byte: Option<u8>) -> String {
    let Some(byte) = byte else { return "a value".to_owned() };

    let name = match byte {
        NONE => "no value",
        EMPTY_ARRAY..=LAST_ARRAY | COMPACT_ARRAY => "an array",
        EMPTY_OBJECT..=LAST_OBJECT | COMPACT_OBJECT => "an object",
        0x17 => "an illegal value",
        NULL => "a null",
        FALSE | TRUE => "a boolean",
        DOUBLE => "a double",
        DATE => "a date",
        0x1d => "an external value",
        0x1e => "the smallest key",
        0x1f => "the greatest key",
        INT..=LAST_SMALL_NEGATIVE_INT => "an integer",
        STRING..=LONG_STRING => "a string",
        BINARY..=LAST_BINARY => "binary data",
        0xc8..=0xd7 => "a packed decimal",
        0xee | 0xef => "a tagged value",
        0xf0..=0xff => "a custom type",
        _ => "a reserved type",
    };
    format!("{name} (type 0x{byte:02x})")
}
