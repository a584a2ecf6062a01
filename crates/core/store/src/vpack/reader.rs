//! Decodes VelocyPack.
//!
//! The reader descends recursively and takes members in the order in which they are stored. It checks the size of an
//! index table but never follows its offsets, so hostile input cannot make it decode the same bytes twice.
//!
//! While it is inside an array or object, it cuts off the input at the end of that container. An ordinary bounds check
//! then catches a member that overruns its parent. The start is never cut off, so errors have absolute offsets.

use std::borrow::Cow;
use std::sync::Arc;

use super::error::{VpackError, VpackProblem};
use super::head::{self, MAX_HEADER_BYTES};
use crate::allocation::MemoryGuard;
use crate::json::{MAX_DEPTH, MAX_LENIENT_DEPTH, MAX_VALUES};
use crate::value::intern;
use crate::{Object, Value};

/// Decodes one value.
///
/// An attribute may be repeated with the same value, as happens in the preconditions that real DB-servers send.
///
/// # Errors
/// Truncated or inconsistent input, trailing bytes, conflicting attributes, more than 200 levels of nesting, types
/// without a JSON equivalent, more than [`MAX_VALUES`] values.
pub fn decode(bytes: &[u8]) -> Result<Value> {
    decode_with_max_values(MAX_VALUES, bytes)
}

/// Decodes a value that a server has written, and keeps the order of attributes.
///
/// If an attribute is repeated, the last value wins. Nesting may be up to 500 levels deep. Attributes of the type
/// "none", which can occur in query results, are left out.
///
/// # Errors
/// Otherwise as [`decode`].
pub fn decode_lenient(bytes: &[u8]) -> Result<serde_json::Value> {
    VpackReader::lenient(bytes).read_to_end()
}

/// A value that may contain binary data, which drivers can store in a document.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Document {
    /// Null, a boolean, a number or a string.
    Scalar(serde_json::Value),
    /// Binary data.
    Binary(Vec<u8>),
    /// An array.
    Array(Vec<Document>),
    /// The attributes in their stored order. If one is repeated, the last value counts.
    Object(Vec<(Arc<str>, Document)>),
}

/// Like [`decode_lenient`], and accepts binary data.
///
/// # Errors
/// Otherwise as [`decode_lenient`].
pub fn decode_document(bytes: &[u8]) -> Result<Document> {
    VpackReader::lenient(bytes).read_to_end()
}

/// [`decode`] with another maximum number of values.
pub(super) fn decode_with_max_values(max_values: usize, bytes: &[u8]) -> Result<Value> {
    VpackReader::new(bytes, max_values).read_to_end()
}

type Result<T> = std::result::Result<T, VpackError>;

/// A type that the reader can produce.
trait Decoded: From<Value> + From<Vec<Self>> {
    /// Builds binary data, if the type can hold it.
    const BINARY: Option<fn(Vec<u8>) -> Self> = None;

    /// Builds an object; the error is the name of a duplicate attribute.
    fn object(attributes: Vec<(Arc<str>, Self)>) -> std::result::Result<Self, Arc<str>>;
}

impl Decoded for Value {
    fn object(mut attributes: Vec<(Arc<str>, Self)>) -> std::result::Result<Self, Arc<str>> {
        // Drop repetitions with the same value, so that only conflicting ones are reported.
        attributes.sort_by(|(a, _), (b, _)| a.cmp(b));
        attributes.dedup();
        Object::from_unique(attributes).map(Self::Object)
    }
}

impl Decoded for serde_json::Value {
    fn object(attributes: Vec<(Arc<str>, Self)>) -> std::result::Result<Self, Arc<str>> {
        let attributes = attributes.into_iter().map(|(name, value)| (name.to_string(), value));
        Ok(Self::Object(attributes.collect()))
    }
}

impl From<Value> for Document {
    fn from(value: Value) -> Self {
        Self::Scalar(value.into())
    }
}

impl From<Vec<Self>> for Document {
    fn from(elements: Vec<Self>) -> Self {
        Self::Array(elements)
    }
}

impl Decoded for Document {
    const BINARY: Option<fn(Vec<u8>) -> Self> = Some(Self::Binary);

    fn object(attributes: Vec<(Arc<str>, Self)>) -> std::result::Result<Self, Arc<str>> {
        Ok(Self::Object(attributes))
    }
}

/// Position and first byte of a value.
#[derive(Clone, Copy)]
struct ValueHead {
    offset: usize,
    head: u8,
}

impl ValueHead {
    fn error(self, problem: VpackProblem) -> VpackError {
        VpackError::Invalid {
            offset: self.offset,
            head: Some(self.head),
            problem,
        }
    }
}

/// Layout of an array or object.
struct ContainerLayout {
    /// Number of members; `None` if determined by the length.
    count: Option<usize>,
    /// Size of an entry of the index table; 0 without one.
    entry: usize,
    /// End of the value.
    end: usize,
}

struct VpackReader<'a> {
    /// The input up to the end of the members of the current array or object.
    bytes: &'a [u8],
    /// Position of the next byte.
    at: usize,
    /// Number of open arrays and objects.
    depth: usize,
    max_depth: usize,
    /// True if an attribute without a value is left out, instead of being an error.
    skips_none: bool,
    /// The number of further values allowed.
    values_left: usize,
    memory: MemoryGuard,
}

impl<'a> VpackReader<'a> {
    fn new(bytes: &'a [u8], max_values: usize) -> Self {
        Self {
            bytes,
            at: 0,
            depth: 0,
            max_depth: MAX_DEPTH,
            skips_none: false,
            values_left: max_values,
            memory: MemoryGuard::default(),
        }
    }

    /// A reader for what a server has written.
    fn lenient(bytes: &'a [u8]) -> Self {
        Self {
            max_depth: MAX_LENIENT_DEPTH,
            skips_none: true,
            ..Self::new(bytes, MAX_VALUES)
        }
    }

    /// Decodes the one value that the input consists of.
    fn read_to_end<T: Decoded>(mut self) -> Result<T> {
        let value = self.value()?;
        if self.at < self.bytes.len() {
            return Err(VpackError::Trailing { offset: self.at });
        }
        Ok(value)
    }

    /// Decodes the value at the current position, and advances past it.
    fn value<T: Decoded>(&mut self) -> Result<T> {
        self.values_left = self.values_left.checked_sub(1).ok_or(VpackError::TooManyValues)?;
        let header = self.read_head()?;

        match header.head {
            head::EMPTY_ARRAY..=head::LAST_ARRAY | head::COMPACT_ARRAY => self.array(header),
            head::EMPTY_OBJECT..=head::LAST_OBJECT | head::COMPACT_OBJECT => self.object(header),
            head::BINARY..=head::LAST_BINARY => self.binary(header),
            _ => self.scalar(header).map(T::from),
        }
    }

    fn binary<T: Decoded>(&mut self, header: ValueHead) -> Result<T> {
        let Some(build) = T::BINARY else {
            return Err(header.error(VpackProblem::NoJsonForm));
        };
        let length = self.uint(header, header.head - head::BINARY + 1)?;
        Ok(build(self.take(header, to_size(length))?.to_vec()))
    }

    fn array<T: Decoded>(&mut self, header: ValueHead) -> Result<T> {
        let mut elements = Vec::<T>::new();
        self.members(header, |reader| {
            let element = reader.value()?;
            reader.memory.push(&mut elements, element)?;
            Ok(())
        })?;
        Ok(elements.into())
    }

    fn object<T: Decoded>(&mut self, header: ValueHead) -> Result<T> {
        let mut attributes = Vec::new();
        self.members(header, |reader| {
            let name = reader.name()?;
            if reader.skips_none && reader.bytes.get(reader.at) == Some(&head::NONE) {
                reader.at += 1;
            } else {
                let attribute = (name, reader.value::<T>()?);
                reader.memory.push(&mut attributes, attribute)?;
            }
            Ok(())
        })?;
        self.memory.check_copies(&attributes)?;
        T::object(attributes).map_err(|name| VpackError::DuplicateName {
            offset: header.offset,
            name,
        })
    }

    /// Decodes a value that is neither an array nor an object.
    fn scalar(&mut self, header: ValueHead) -> Result<Value> {
        let code = header.head;
        match code {
            head::NULL => Ok(Value::Null),
            head::FALSE | head::TRUE => Ok(Value::Bool(code == head::TRUE)),
            head::DOUBLE => {
                let double = f64::from_bits(self.uint(header, 8)?);
                Ok(if double.is_finite() {
                    Value::Double(double)
                } else {
                    Value::Null
                })
            }
            head::DATE => self.int(header, 8),
            head::INT..=head::LAST_INT => self.int(header, code - head::INT + 1),
            head::UINT..=head::LAST_UINT => self.uint(header, code - head::UINT + 1).map(Value::from),
            head::SMALL_INT..=head::LAST_SMALL_INT => Ok(Value::Int(i64::from(code - head::SMALL_INT))),
            head::SMALL_NEGATIVE_INT..=head::LAST_SMALL_NEGATIVE_INT => {
                Ok(Value::Int(-6 + i64::from(code - head::SMALL_NEGATIVE_INT)))
            }
            head::STRING..=head::LONG_STRING => self.string(header).map(|text| Value::from(&*text)),
            _ => Err(header.error(VpackProblem::NoJsonForm)),
        }
    }

    /// Reads the first byte of a value.
    fn read_head(&mut self) -> Result<ValueHead> {
        let offset = self.at;
        let head = self.bytes.get(offset).copied().ok_or(VpackError::Invalid {
            offset,
            head: None,
            problem: VpackProblem::Truncated,
        })?;
        self.at += 1;
        Ok(ValueHead { offset, head })
    }

    /// The next `length` bytes of the value that begins with `header`.
    fn take(&mut self, header: ValueHead, length: usize) -> Result<&'a [u8]> {
        let bytes = self.bytes[self.at..].get(..length);
        let bytes = bytes.ok_or_else(|| header.error(VpackProblem::Truncated))?;
        self.at += length;
        Ok(bytes)
    }

    /// Little-endian unsigned integer of up to eight bytes.
    fn uint(&mut self, header: ValueHead, size: u8) -> Result<u64> {
        self.take(header, size.into()).map(little_endian)
    }

    /// Little-endian signed integer of up to eight bytes.
    fn int(&mut self, header: ValueHead, size: u8) -> Result<Value> {
        let unused = 64 - 8 * size;
        // The shifts extend the sign.
        Ok(Value::Int((self.uint(header, size)? << unused) as i64 >> unused))
    }

    /// Bytes that are not UTF-8 are replaced. Servers send such strings, for example as the tokens of an analyzer.
    fn string(&mut self, header: ValueHead) -> Result<Cow<'a, str>> {
        let length = match header.head {
            head::LONG_STRING => to_size(self.uint(header, 8)?),
            short => usize::from(short - head::STRING),
        };
        let bytes = self.take(header, length)?;
        Ok(String::from_utf8_lossy(bytes))
    }

    /// Reads an attribute name, which is a string or one of the numbers 1 to 5 that stand for `_key` and the like.
    fn name(&mut self) -> Result<Arc<str>> {
        let header = self.read_head()?;
        let number = match header.head {
            head::STRING..=head::LONG_STRING => return Ok(intern(&self.string(header)?)),
            head::SMALL_INT..=head::LAST_SMALL_INT => u64::from(header.head - head::SMALL_INT),
            head::UINT..=head::LAST_UINT => self.uint(header, header.head - head::UINT + 1)?,
            _ => return Err(header.error(VpackProblem::WrongName)),
        };

        let name = (1..).zip(head::ATTRIBUTE_NAMES).find(|(known, _)| *known == number);
        name.map(|(_, name)| name.into())
            .ok_or_else(|| header.error(VpackProblem::WrongName))
    }

    /// Calls `member` at the start of each member of an array or object, and advances past the container. The callback
    /// must consume exactly one member. After an error the input stays restricted, so the reader cannot be used again.
    fn members(&mut self, header: ValueHead, mut member: impl FnMut(&mut Self) -> Result<()>) -> Result<()> {
        if self.depth == self.max_depth {
            return Err(header.error(VpackProblem::TooDeep));
        }
        if matches!(header.head, head::EMPTY_ARRAY | head::EMPTY_OBJECT) {
            return Ok(());
        }

        let outer = self.bytes;
        let layout = self.layout(header)?;
        self.depth += 1;
        let mut decoded = 0;
        while self.at < self.bytes.len() && layout.count.is_none_or(|count| decoded < count) {
            member(self)?;
            decoded += 1;
        }
        self.depth -= 1;

        // The index table is only for random access; a single member needs none.
        let table_bytes = self.bytes.len() - self.at;
        let is_table_omitted = table_bytes == 0 && decoded == 1;
        let is_table_valid = table_bytes == decoded * layout.entry || is_table_omitted;
        if !is_table_valid || layout.count.is_some_and(|count| count != decoded) {
            return Err(header.error(VpackProblem::WrongCount));
        }

        self.bytes = outer;
        self.at = layout.end;
        Ok(())
    }

    /// Reads the layout of an array or object, and restricts the input to its members and index table.
    fn layout(&mut self, header: ValueHead) -> Result<ContainerLayout> {
        if matches!(header.head, head::COMPACT_ARRAY | head::COMPACT_OBJECT) {
            return self.compact_layout(header);
        }

        // The layout is: length, number of members, padding, members and index table.
        // Four consecutive codes have widths of 1, 2, 4 and 8 bytes.
        let is_array = header.head < head::SORTED_OBJECT;
        let first = if is_array { head::ARRAY } else { head::SORTED_OBJECT };
        let width = 1 << ((header.head - first) % 4);
        let length = self.uint(header, width)?;
        let end = self.restrict_input(header, length)?;

        let entry = if header.head < head::INDEXED_ARRAY { 0 } else { width };
        let count = match entry {
            // An array without an index table does not store the number of its members.
            0 => None,
            8 => Some(self.take_trailing_count(header)?),
            _ => Some(self.uint(header, width)?),
        };

        // Zeros are padding, because no value begins with one.
        while self.at < header.offset + MAX_HEADER_BYTES && self.bytes.get(self.at) == Some(&0) {
            self.at += 1;
        }

        Ok(ContainerLayout {
            count: count.map(to_size),
            entry: entry.into(),
            end,
        })
    }

    /// Cuts the number of members off the end of the input, where containers with 8-byte index entries store it.
    fn take_trailing_count(&mut self, header: ValueHead) -> Result<u64> {
        match self.bytes.split_last_chunk::<8>() {
            // The number must not overlap the bytes that have already been read.
            Some((members, count)) if members.len() >= self.at => {
                self.bytes = members;
                Ok(u64::from_le_bytes(*count))
            }
            _ => Err(header.error(VpackProblem::WrongLength)),
        }
    }

    /// A compact array or object consists of length, members, and the number of members in reverse byte order.
    fn compact_layout(&mut self, header: ValueHead) -> Result<ContainerLayout> {
        let length = varint(self.bytes[self.at..].iter());
        let (length, size) = length.ok_or_else(|| header.error(VpackProblem::Truncated))?;
        self.at += size;
        let end = self.restrict_input(header, length)?;

        let count = varint(self.bytes[self.at..].iter().rev());
        let (count, size) = count.ok_or_else(|| header.error(VpackProblem::WrongLength))?;
        self.bytes = &self.bytes[..end - size];

        Ok(ContainerLayout {
            count: Some(to_size(count)),
            entry: 0,
            end,
        })
    }

    /// Restricts the input to the value with this length, and returns the position of its end.
    fn restrict_input(&mut self, header: ValueHead, length: u64) -> Result<usize> {
        let end = header.offset.saturating_add(to_size(length));
        match self.bytes.get(..end) {
            Some(_) if end <= self.at => Err(header.error(VpackProblem::WrongLength)),
            Some(value) => {
                self.bytes = value;
                Ok(end)
            }
            None => Err(header.error(VpackProblem::Truncated)),
        }
    }
}

/// A variable-length integer and its size: seven bits per byte, the lowest first; the eighth bit means that another
/// byte follows.
fn varint<'b>(bytes: impl Iterator<Item = &'b u8>) -> Option<(u64, usize)> {
    let mut number = 0;
    // Nine bytes hold 63 bits; a tenth could overflow.
    for (index, byte) in bytes.take(9).enumerate() {
        number |= u64::from(byte & 0x7f) << (7 * index);
        if byte & 0x80 == 0 {
            return Some((number, index + 1));
        }
    }
    None
}

fn little_endian(bytes: &[u8]) -> u64 {
    bytes
        .iter()
        .rev()
        .fold(0, |number, byte| number << 8 | u64::from(*byte))
}

/// Converts a size to `usize`. One that does not fit is larger than any input.
fn to_size(number: u64) -> usize {
    usize::try_from(number).unwrap_or(usize::MAX)
}
