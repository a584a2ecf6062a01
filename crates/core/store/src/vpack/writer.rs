//! Encodes VelocyPack.
//!
//! An array or object begins with its length, and the width of that number depends on the size of the members. They
//! are therefore encoded into a buffer first (`EncodedMembers`), and then framed in one of these layouts:
//!
//! ```text
//! array with members of equal size   head, length, members
//! object with one attribute          head, length, member, count
//! any other                          head, length, count, members, index table
//! ```

use super::head::{self, SHORT_STRING_MAX};
use crate::Value;

/// Encodes a value.
///
/// Arrays with members of equal size and objects with one attribute have no index table. Doubles that are not finite
/// become null. The recursion depth equals the value's nesting depth.
pub fn encode(value: &Value) -> Vec<u8> {
    let mut bytes = Vec::new();
    write(value, &mut bytes);
    bytes
}

/// Like [`encode`], but stores the attributes of each object in their given order.
pub fn encode_ordered(value: &serde_json::Value) -> Vec<u8> {
    let mut bytes = Vec::new();
    write_ordered(value, &mut bytes);
    bytes
}

fn write_ordered(value: &serde_json::Value, bytes: &mut Vec<u8>) {
    match value {
        serde_json::Value::Array(elements) if !elements.is_empty() => write_array(elements, write_ordered, bytes),
        serde_json::Value::Object(object) if !object.is_empty() => write_object(object.iter(), write_ordered, bytes),
        other => write(&other.clone().into(), bytes),
    }
}

fn write(value: &Value, bytes: &mut Vec<u8>) {
    match value {
        Value::Null => bytes.push(head::NULL),
        Value::Bool(false) => bytes.push(head::FALSE),
        Value::Bool(true) => bytes.push(head::TRUE),
        Value::Int(number) => write_int(*number, bytes),
        Value::UInt(number) => write_uint(*number, bytes),
        Value::Double(number) if number.is_finite() => {
            bytes.push(head::DOUBLE);
            bytes.extend_from_slice(&number.to_le_bytes());
        }
        Value::Double(_) => bytes.push(head::NULL),
        Value::String(text) => write_string(text, bytes),
        Value::Array(elements) if elements.is_empty() => bytes.push(head::EMPTY_ARRAY),
        Value::Array(elements) => write_array(elements, write, bytes),
        Value::Object(object) if object.is_empty() => bytes.push(head::EMPTY_OBJECT),
        Value::Object(object) => write_object(object.iter(), write, bytes),
    }
}

fn write_array<T>(elements: &[T], write: fn(&T, &mut Vec<u8>), bytes: &mut Vec<u8>) {
    let mut members = EncodedMembers::default();
    for element in elements {
        members.offsets.push(members.bytes.len());
        write(element, &mut members.bytes);
    }

    if members.have_equal_sizes() {
        members.write(head::ARRAY, bytes);
    } else {
        members.write(head::INDEXED_ARRAY, bytes);
    }
}

fn write_object<'a, T: 'a>(
    attributes: impl Iterator<Item = (impl AsRef<str> + Ord, &'a T)>,
    write: fn(&T, &mut Vec<u8>),
    bytes: &mut Vec<u8>,
) {
    let mut members = EncodedMembers::default();
    let mut index = Vec::new();
    for (name, value) in attributes {
        let offset = members.bytes.len();
        write_string(name.as_ref(), &mut members.bytes);
        write(value, &mut members.bytes);
        index.push((name, offset));
    }

    // The members stay in their given order. Only the index table is sorted by name.
    index.sort_unstable();
    members.offsets = index.into_iter().map(|(_, offset)| offset).collect();

    if members.offsets.len() == 1 {
        members.write_compact(bytes);
    } else {
        members.write(head::SORTED_OBJECT, bytes);
    }
}

fn write_int(number: i64, bytes: &mut Vec<u8>) {
    match u64::try_from(number) {
        Ok(number) => write_uint(number, bytes),
        Err(_) if number >= -6 => bytes.push(head::SMALL_NEGATIVE_INT + (number + 6) as u8),
        Err(_) => {
            // Keep one of the leading 1 bits as the sign.
            let unused = (number.leading_ones() as usize - 1) / 8;
            write_sized(head::INT, &number.to_le_bytes()[..8 - unused], bytes);
        }
    }
}

fn write_uint(number: u64, bytes: &mut Vec<u8>) {
    if number <= 9 {
        bytes.push(head::SMALL_INT + number as u8);
    } else {
        let unused = number.leading_zeros() as usize / 8;
        write_sized(head::UINT, &number.to_le_bytes()[..8 - unused], bytes);
    }
}

/// Writes a type whose head encodes the size: `first` stands for one byte of content, `first + 1` for two, and so on.
fn write_sized(first: u8, content: &[u8], bytes: &mut Vec<u8>) {
    bytes.push(first + content.len() as u8 - 1);
    bytes.extend_from_slice(content);
}

fn write_string(text: &str, bytes: &mut Vec<u8>) {
    if text.len() <= SHORT_STRING_MAX {
        bytes.push(head::STRING + text.len() as u8);
    } else {
        bytes.push(head::LONG_STRING);
        write_size(text.len(), 8, bytes);
    }
    bytes.extend_from_slice(text.as_bytes());
}

/// Writes a length, count or offset.
fn write_size(size: usize, width: usize, bytes: &mut Vec<u8>) {
    bytes.extend_from_slice(&(size as u64).to_le_bytes()[..width]);
}

/// The encoded members of an array or object. There is at least one, since empty containers have heads of their own.
#[derive(Default)]
struct EncodedMembers {
    bytes: Vec<u8>,
    /// Position of each member.
    offsets: Vec<usize>,
}

impl EncodedMembers {
    fn have_equal_sizes(&self) -> bool {
        let size = self.bytes.len() / self.offsets.len();
        size * self.offsets.len() == self.bytes.len()
            && self
                .offsets
                .iter()
                .enumerate()
                .all(|(index, offset)| *offset == index * size)
    }

    /// Writes the length and the members. If there is an index table, also writes the member count and offsets.
    ///
    /// `first` is the first of the four consecutive heads of the type, which select numbers of 1, 2, 4 and 8 bytes.
    fn write(&self, first: u8, bytes: &mut Vec<u8>) {
        // The members of a plain array have equal sizes, so their offsets can be computed.
        let is_indexed = first != head::ARRAY;
        let count = self.offsets.len();
        // The numbers to write are the length and, with an index table, the count and one offset per member.
        let numbers = if is_indexed { 2 + count } else { 1 };
        let length = |width: usize| 1 + numbers * width + self.bytes.len();

        // Find the smallest width that can hold the length, which itself depends on the width.
        let (width, head_offset) = [(1, 0), (2, 1), (4, 2)]
            .into_iter()
            .find(|&(width, _)| (length(width) as u64) >> (8 * width) == 0)
            .unwrap_or((8, 3));

        let start = bytes.len();
        bytes.push(first + head_offset);
        write_size(length(width), width, bytes);
        if is_indexed && width < 8 {
            write_size(count, width, bytes);
        }

        let header = bytes.len() - start;
        bytes.extend_from_slice(&self.bytes);
        if is_indexed {
            for offset in &self.offsets {
                write_size(header + offset, width, bytes);
            }
        }

        // With eight bytes the number of members is at the end.
        if is_indexed && width == 8 {
            write_size(count, width, bytes);
        }
    }

    /// Writes an object with one member. Its length has a variable size: seven bits per byte, the lowest first.
    fn write_compact(&self, bytes: &mut Vec<u8>) {
        // The length covers the head, its own groups of seven bits, the member and the count.
        let length = |groups: usize| (1 + groups + self.bytes.len() + 1) as u64;
        let groups = (1..8).find(|groups| length(*groups) >> (7 * groups) == 0).unwrap_or(8);

        bytes.push(head::COMPACT_OBJECT);
        for group in 0..groups {
            let more = if group + 1 < groups { 0x80 } else { 0 };
            bytes.push((length(groups) >> (7 * group)) as u8 & 0x7f | more);
        }
        bytes.extend_from_slice(&self.bytes);
        // This is the number of members.
        bytes.push(1);
    }
}
