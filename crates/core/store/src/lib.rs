//! Values, JSON, VelocyPack and the key-value store of the agency; no I/O.
//!
//! Start with [`Store`], which applies transactions to a tree of [`Value`]s.
//!
//! * [`value`], `object`: values whose copies share their parts; [`de`] turns them into typed structures
//! * [`json`], [`vpack`]: their encodings; [`allocation`]: keeps their parsers from running out of memory
//! * [`store`], [`entry`], [`path`]: the tree, the entries of the log that change it, and paths in it
//! * `difference`, [`recorded`]: compares two trees; finds the tree in a recorded response
//! * [`ErrorCode`], [`timestamp`]: ArangoDB's errors and times

pub mod allocation;
mod cancel;
pub mod de;
mod difference;
pub mod entry;
mod error_code;
pub mod json;
pub mod kinds;
mod object;
pub mod path;
pub mod recorded;
pub mod store;
pub mod timestamp;
pub mod value;
pub mod vpack;

pub use cancel::CancelCheck;
pub use de::{DeserializeError, from_value};
pub use difference::{TreeChange, diff_trees};
pub use entry::LogEntry;
pub use error_code::ErrorCode;
pub use json::LenientParseError;
pub use path::{absolute_path, overlap, segments};
use path::{includes_hidden_keys, with_single_slashes};
pub use store::{OperationError, Store, equal};
use value::ValueVisitor;
pub use value::{Object, Value};

#[cfg(test)]
use agencysh_test_setup as _;
