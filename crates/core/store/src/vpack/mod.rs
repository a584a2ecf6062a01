//! VelocyPack, ArangoDB's binary encoding of JSON.
//!
//! [`decode`] supports all layouts of the format: with and without padding, index tables of every width, sorted and
//! unsorted, and the compact ones. Input is not trusted: inconsistent lengths, counts, table sizes and names are
//! errors, and time and memory are limited to a small multiple of the input size.
//!
//! Types without a JSON equivalent are errors: binary data, packed decimals, tagged values, custom and external types,
//! min and max key. Exceptions: a date becomes milliseconds since 1970, a double that is not finite becomes null.
//! [`decode_document`] also reads binary data.
//!
//! [`encode`] writes the shortest integers, keeps whole doubles as doubles, does not translate attribute names, and
//! gives objects a sorted index table.
//!
//! ```
//! use agencysh_store::value::Value;
//! use agencysh_store::vpack;
//!
//! let value = Value::from(vec![Value::Int(1), Value::Double(1.0)]);
//! let bytes = vpack::encode(&value);
//! assert_eq!(vpack::decode(&bytes), Ok(value));
//! ```

mod error;
mod head;
mod reader;
mod writer;

#[cfg(test)]
mod memory_tests;
#[cfg(test)]
mod tests;

pub use error::{VpackError, VpackProblem};
pub use reader::{Document, decode, decode_document, decode_lenient};
pub use writer::{encode, encode_ordered};
