//! Reads and parses one file of a dump. Reading has a size limit and can be cancelled.

use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::path::Path;

use agencysh_store::allocation::{OutOfMemory, check_available};
use agencysh_store::{CancelCheck, LenientParseError, Value, json};

use crate::{DumpError, Result};

/// The first bytes of a gzip file.
pub(super) const GZIP_MAGIC: &[u8] = b"\x1f\x8b";

/// Maximum size of a dump, and of a file in it.
const MAX_FILE_BYTES: u64 = u32::MAX as u64;

/// Maximum number of values in a file of a dump. Real ones have a value for every 15 to 23 bytes, so this allows for
/// 1.5 GB at least, whereas 200 kB of gzip can have as many.
const MAX_VALUES: usize = 100_000_000;

/// Bytes that are read or decompressed between two checks for cancellation.
const CHUNK_BYTES: u64 = 1 << 14;

/// Reads a file, which may be a pipe.
pub(super) fn read_file(path: &Path, cancel: CancelCheck<'_>) -> Result<Vec<u8>> {
    let file = File::open(path).map_err(unreadable(path))?;
    check_size(path, file.metadata().map_or(0, |metadata| metadata.len()))?;
    read_all(path, file, cancel)
}

/// Reads an input of unknown size.
pub(super) fn read_all(path: &Path, mut from: impl Read, cancel: CancelCheck<'_>) -> Result<Vec<u8>> {
    let mut text = Vec::new();
    loop {
        // If the buffer is exactly full, `read_to_end` grows it in a way that aborts for lack of memory.
        let room = text.try_reserve(CHUNK_BYTES as usize + 1);
        room.map_err(|_| too_large(path, OutOfMemory))?;

        let length = from.by_ref().take(CHUNK_BYTES).read_to_end(&mut text);
        let length = length.map_err(|source| read_error(path, source))?;
        check_size(path, text.len() as u64)?;

        if (length as u64) < CHUNK_BYTES {
            // An archive is copied next, and a text may have to be converted.
            check_available(text.len().saturating_mul(2)).map_err(|error| too_large(path, error))?;
            return Ok(text);
        }
        if cancel().is_break() {
            return Err(cancelled(path));
        }
    }
}

fn check_size(path: &Path, bytes: u64) -> Result<()> {
    if bytes > MAX_FILE_BYTES {
        return Err(too_large(path, format!("a file has more than {MAX_FILE_BYTES} bytes")));
    }
    Ok(())
}

fn too_large(path: &Path, reason: impl ToString) -> DumpError {
    DumpError::TooLarge {
        path: path.to_owned(),
        reason: reason.to_string(),
    }
}

fn read_error(path: &Path, source: io::Error) -> DumpError {
    match source.kind() {
        // Decompressors use these kinds to report corrupt input.
        ErrorKind::InvalidInput | ErrorKind::InvalidData | ErrorKind::UnexpectedEof => not_a_dump(path)(source),
        ErrorKind::OutOfMemory => too_large(path, OutOfMemory),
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
    if json::has_more_values_than(MAX_VALUES, &text) {
        return Err(too_large(path, format!("a file has more than {MAX_VALUES} values")));
    }

    json::parse_lenient(&text, cancel).map_err(|source| match source {
        LenientParseError::OutOfMemory(error) => too_large(path, error),
        source => DumpError::Malformed {
            path: path.to_owned(),
            part: part.to_owned(),
            source,
        },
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
