//! Reads and parses one file of a dump. Reading has a size limit and can be cancelled.

use std::io::{self, ErrorKind, Read};
use std::path::Path;

use agencysh_store::{CancelCheck, LenientParseError, Value, json};

use crate::{DumpError, Result};

/// The first bytes of a gzip file.
pub(super) const GZIP_MAGIC: &[u8] = b"\x1f\x8b";

/// Maximum size of a dump, and of a file in it.
const MAX_FILE_BYTES: u64 = u32::MAX as u64;

/// Bytes that are read or decompressed between two checks for cancellation.
const CHUNK_BYTES: u64 = 1 << 14;

/// Reads an input of unknown size.
pub(super) fn read_all(path: &Path, mut from: impl Read, cancel: CancelCheck<'_>) -> Result<Vec<u8>> {
    let mut text = Vec::new();
    loop {
        let length = from.by_ref().take(CHUNK_BYTES).read_to_end(&mut text);
        let length = length.map_err(|source| read_error(path, source))?;
        if (length as u64) < CHUNK_BYTES {
            return Ok(text);
        }

        if text.len() as u64 > MAX_FILE_BYTES {
            return Err(not_a_dump(path)(format!(
                "a file is larger than {MAX_FILE_BYTES} bytes"
            )));
        }
        if cancel().is_break() {
            return Err(cancelled(path));
        }
    }
}

fn read_error(path: &Path, source: io::Error) -> DumpError {
    match source.kind() {
        // Decompressors use these kinds to report corrupt input.
        ErrorKind::InvalidInput | ErrorKind::InvalidData | ErrorKind::UnexpectedEof => not_a_dump(path)(source),
        _ => unreadable(path)(source),
    }
}

/// The error for cancelled reading, which is the same as for cancelled parsing.
pub(super) fn cancelled(path: &Path) -> DumpError {
    DumpError::Malformed {
        path: path.to_owned(),
        part: "content".to_owned(),
        source: LenientParseError::Cancelled,
    }
}

pub(super) fn parse(path: &Path, part: &str, text: Vec<u8>, cancel: CancelCheck<'_>) -> Result<Value> {
    json::parse_lenient(&text, cancel).map_err(|source| DumpError::Malformed {
        path: path.to_owned(),
        part: part.to_owned(),
        source,
    })
}

/// Returns a function for `map_err` that adds the path to an I/O error.
pub(super) fn unreadable(path: &Path) -> impl Fn(io::Error) -> DumpError {
    move |source| DumpError::Unreadable {
        path: path.to_owned(),
        source,
    }
}

/// Returns a function for `map_err` that makes its argument the reason why `path` is not a dump.
pub(super) fn not_a_dump<E: ToString>(path: &Path) -> impl Fn(E) -> DumpError {
    move |reason| DumpError::NotADump {
        path: path.to_owned(),
        reason: reason.to_string(),
    }
}
