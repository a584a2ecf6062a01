//! Refuses to convert more of a dump than fits into memory.
//!
//! The values of a dump share their equal parts. As `serde_json::Value`s they take many times the memory, and that
//! conversion can neither be cancelled nor fail.

use agencysh_control::RunControl;
use agencysh_store::Value;
use agencysh_store::allocation::check_available;
use agencysh_store::json::ordered_bytes;

use crate::{DumpError, Result};

/// Memory for what accompanies a value in a row of the output, such as its path and time.
const ROW_BYTES: usize = 1024;

/// Printing the result, or writing it to an agency, holds up to this many copies at once.
const MAX_COPIES: usize = 4;

/// Checks that values of a dump can be converted to `serde_json::Value`s.
///
/// # Errors
/// The result would exceed the memory limit of `control`, or what the system grants.
pub fn check_room_to_convert<'a>(values: impl IntoIterator<Item = &'a Value>, control: &RunControl) -> Result<()> {
    let bytes: usize = values.into_iter().map(|value| ROW_BYTES + ordered_bytes(value)).sum();
    control.check_room(bytes as u64)?;
    check_available(bytes.saturating_mul(MAX_COPIES)).map_err(DumpError::TooLargeToConvert)
}
