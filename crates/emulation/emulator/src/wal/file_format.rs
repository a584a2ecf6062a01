//! The header at the start of binary files.

use std::ops::Range;
use std::path::Path;

use super::{DataDirectoryError, Result};

/// Format version of all files.
pub(crate) const FORMAT_VERSION: u64 = 1;

// The layout of a header. The fields that are specific to the file type lie between version and checksum.
const MAGIC: Range<usize> = 0..8;
const VERSION: Range<usize> = 8..12;
const CHECKSUM_BYTES: usize = 4;

/// A type of file.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FileFormat {
    /// First bytes of the file.
    pub(crate) magic: [u8; 8],
    /// Advice to the operator for a damaged file; the end of the error message.
    pub(crate) remedy: &'static str,
}

impl FileFormat {
    /// Length of a header whose fields have this length.
    pub(crate) const fn header_bytes(fields_bytes: usize) -> usize {
        VERSION.end + fields_bytes + CHECKSUM_BYTES
    }

    /// Builds a file header: magic, format version, `fields` and the checksum of all these. Numbers are
    /// little-endian.
    pub(crate) fn header(self, fields: &[u8]) -> Vec<u8> {
        let mut header = vec![0; VERSION.end];
        header[MAGIC].copy_from_slice(&self.magic);
        header[VERSION].copy_from_slice(&(FORMAT_VERSION as u32).to_le_bytes());
        header.extend_from_slice(fields);
        header.extend(crc32fast::hash(&header).to_le_bytes());
        header
    }

    /// Checks a [`header`](Self::header) of `length` bytes, and returns its fields.
    pub(crate) fn check_header<'a>(self, path: &Path, bytes: &'a [u8], length: usize) -> Result<&'a [u8]> {
        let header = bytes.get(..length).ok_or_else(|| self.damaged(path, 0, "too short"))?;
        let (content, checksum) = header.split_at(length - CHECKSUM_BYTES);
        if content[MAGIC] != self.magic || *checksum != crc32fast::hash(content).to_le_bytes() {
            return Err(self.damaged(path, 0, "invalid file header"));
        }

        let version = u64::from(read_u32(&content[VERSION]));
        if version != FORMAT_VERSION {
            return Err(DataDirectoryError::Format {
                path: path.to_owned(),
                found: version,
                known: FORMAT_VERSION,
            });
        }
        Ok(&content[VERSION.end..])
    }

    /// The error for invalid contents of such a file.
    pub(crate) fn damaged(self, path: &Path, offset: usize, reason: impl Into<String>) -> DataDirectoryError {
        DataDirectoryError::damaged(path, offset, reason, self.remedy)
    }
}

/// Reads four little-endian bytes. Callers pass a field of exactly that length; any other length gives 0.
pub(crate) fn read_u32(bytes: &[u8]) -> u32 {
    bytes.try_into().map(u32::from_le_bytes).unwrap_or_default()
}

/// Reads eight little-endian bytes. Callers pass a field of exactly that length; any other length gives 0.
pub(crate) fn read_u64(bytes: &[u8]) -> u64 {
    bytes.try_into().map(u64::from_le_bytes).unwrap_or_default()
}
