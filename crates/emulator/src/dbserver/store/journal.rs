//! The journal: a file to which every change is appended as a record.
//!
//! A record is a header of 12 bytes (length of the payload, checksum of the payload, checksum of
//! both; little-endian) and a line of JSON, which has no zero byte in it. So an incomplete record at
//! the end of the file differs from one that was damaged later.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use agencysh_agency::{from_value, json};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{Contents, Result, Stored};
use crate::atomic_file;
use crate::directory_lock::{DirectoryLock, LockError};

/// First bytes of the file: its type and version.
const MAGIC: &[u8] = b"agencysh-log-1\n";
const MIN_REWRITE_BYTES: u64 = 4 << 20;

/// Holds the directory's lock until it is dropped: a blocking write may end after the server.
#[derive(Debug)]
pub(super) struct Journal {
    path: PathBuf,
    file: File,
    length: u64,
    /// Length at which most records may be obsolete.
    rewrite_at: u64,
    _lock: DirectoryLock,
}

fn rewrite_at(length: u64) -> u64 {
    length.saturating_mul(4).max(MIN_REWRITE_BYTES)
}

impl Journal {
    /// Opens or creates the journal in a directory, and reads its contents.
    pub(super) fn open<T: Stored>(directory: &Path) -> Result<(Self, Contents<T>)> {
        fs::create_dir_all(directory).map_err(io_error("create", directory))?;
        let lock = DirectoryLock::acquire(directory, &format!("{}.lock", T::FILE_STEM))?;

        let path = directory.join(format!("{}.journal", T::FILE_STEM));
        let bytes = match fs::read(&path) {
            Ok(bytes) => bytes,
            Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
            Err(error) => return Err(io_error("read", &path)(error)),
        };
        let (contents, end) = replay::<T>(&path, &bytes)?;
        let mut options = OpenOptions::new();
        let file = options
            .append(true)
            .create(true)
            .open(&path)
            .map_err(io_error("open", &path))?;
        let mut journal = Self {
            path,
            file,
            length: end,
            rewrite_at: rewrite_at(end),
            _lock: lock,
        };
        if (end as usize) < bytes.len() {
            tracing::warn!(
                path = %journal.path.display(), offset = end,
                "removed the last record of the journal, which was written incompletely"
            );
            journal.file.set_len(end).map_err(io_error("truncate", &journal.path))?;
        }
        if end == 0 {
            journal.append(MAGIC)?;
        }
        // A killed process may have left unsynced records. With waitForSync, the leader sends these
        // entries again, and they are acknowledged without another write.
        journal.file.sync_data().map_err(io_error("sync", &journal.path))?;
        Ok((journal, contents))
    }

    fn append(&mut self, bytes: &[u8]) -> Result<()> {
        self.file.write_all(bytes).map_err(io_error("write", &self.path))?;
        self.length += bytes.len() as u64;
        Ok(())
    }

    /// Appends records, and with `sync` waits until they are on disk.
    pub(super) fn write(&mut self, records: &[impl Serialize], sync: bool) -> Result<()> {
        let bytes = encode(records).map_err(io_error("write", &self.path))?;
        self.append(&bytes)?;
        if sync {
            self.file.sync_data().map_err(io_error("sync", &self.path))?;
        }
        Ok(())
    }

    /// Returns whether most records may be obsolete.
    pub(super) fn needs_rewrite(&self) -> bool {
        self.length > self.rewrite_at
    }

    /// Replaces all records.
    pub(super) fn rewrite(&mut self, records: &[impl Serialize]) -> Result<()> {
        let write = || -> io::Result<(File, u64)> {
            let mut bytes = MAGIC.to_vec();
            bytes.extend(encode(records)?);
            atomic_file::write(&self.path, &bytes, 0o644)?;
            Ok((OpenOptions::new().append(true).open(&self.path)?, bytes.len() as u64))
        };
        let (file, length) = write().map_err(io_error("rewrite", &self.path))?;
        (self.file, self.length, self.rewrite_at) = (file, length, rewrite_at(length));
        Ok(())
    }
}

fn encode(records: &[impl Serialize]) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    for record in records {
        write(record, &mut bytes)?;
    }
    Ok(bytes)
}

/// Returns the contents and the end of the last complete record.
fn replay<T: Stored>(path: &Path, bytes: &[u8]) -> Result<(Contents<T>, u64)> {
    let damaged = |offset: usize, reason: String| StoreError::Damaged {
        path: path.to_owned(),
        offset: offset as u64,
        reason,
    };
    let mut contents = Contents::<T>::new();
    if MAGIC.starts_with(bytes) && bytes.len() < MAGIC.len() {
        return Ok((contents, 0));
    }
    if !bytes.starts_with(MAGIC) {
        return Err(damaged(0, "not a journal of this version".to_owned()));
    }
    let mut offset = MAGIC.len();
    while offset < bytes.len() {
        let (record, length) = match read(&bytes[offset..]) {
            ReadRecord::Complete(record, length) => (record, length),
            ReadRecord::Torn => break,
            ReadRecord::Damaged(reason) => return Err(damaged(offset, reason)),
        };
        if !T::apply(&mut contents, record) {
            return Err(damaged(offset, "a change does not fit".to_owned()));
        }
        offset += length;
    }
    Ok((contents, offset as u64))
}

/// Error of a journal. Each message names the file and suggests a fix.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub(crate) enum StoreError {
    #[error(transparent)]
    Lock(#[from] LockError),
    #[error("cannot {action} {path}")]
    Io {
        action: &'static str,
        path: PathBuf,
        source: io::Error,
    },
    /// The journal has content that no server has written.
    #[error(
        "{path} is damaged at byte {offset} ({reason}); restore the server's directory from a copy, \
         or wait until other servers lead all its logs and shards, and remove the file: the server \
         then gets the contents from them"
    )]
    Damaged { path: PathBuf, offset: u64, reason: String },
    /// The thread that writes has panicked.
    #[error("cannot write the journal: the writer has stopped")]
    WriterStopped,
}

/// Converts an I/O error; for `map_err`.
fn io_error(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> StoreError {
    let path = path.to_owned();
    move |source| StoreError::Io { action, path, source }
}

const HEADER_BYTES: usize = 12;

/// Appends an encoded record to `bytes`.
pub(super) fn write(record: &impl Serialize, bytes: &mut Vec<u8>) -> Result<(), serde_json::Error> {
    let start = bytes.len();
    bytes.extend([0; HEADER_BYTES]);
    serde_json::to_writer(&mut *bytes, record)?;
    let (header, payload) = bytes[start..].split_at_mut(HEADER_BYTES);
    let length = u32::try_from(payload.len()).map_err(serde::ser::Error::custom)?;
    header[..4].copy_from_slice(&length.to_le_bytes());
    header[4..8].copy_from_slice(&crc32fast::hash(payload).to_le_bytes());
    let checksum = crc32fast::hash(&header[..8]);
    header[8..].copy_from_slice(&checksum.to_le_bytes());
    Ok(())
}

/// Result of [`read`].
#[derive(Debug, PartialEq)]
pub(super) enum ReadRecord<R> {
    /// A record and its length in bytes.
    Complete(R, usize),
    /// A record that was written incompletely.
    Torn,
    /// Invalid content, with the reason.
    Damaged(String),
}

fn read_u32(bytes: &[u8], offset: usize) -> u32 {
    let bytes = bytes.get(offset..offset + 4).and_then(|bytes| bytes.try_into().ok());
    bytes.map(u32::from_le_bytes).unwrap_or_default()
}

/// Reads the first record. `bytes` must reach to the end of the file.
pub(super) fn read<R: DeserializeOwned>(bytes: &[u8]) -> ReadRecord<R> {
    let damaged = |reason: &str| ReadRecord::Damaged(reason.to_owned());
    let Some((header, rest)) = bytes.split_at_checked(HEADER_BYTES) else {
        return ReadRecord::Torn;
    };
    if read_u32(header, 8) != crc32fast::hash(&header[..8]) {
        // The file system extended the file, but did not write the data.
        let is_unwritten = bytes.iter().skip(HEADER_BYTES - 1).all(|byte| *byte == 0);
        return if is_unwritten {
            ReadRecord::Torn
        } else {
            damaged("header checksum differs")
        };
    }
    let length = read_u32(header, 0) as usize;
    let Some(payload) = rest.get(..length) else {
        return ReadRecord::Torn;
    };
    if read_u32(header, 4) != crc32fast::hash(payload) {
        let is_unwritten = rest.len() == length && payload.contains(&0);
        return if is_unwritten {
            ReadRecord::Torn
        } else {
            damaged("checksum differs")
        };
    }
    let value = json::parse(payload).map_err(|error| error.to_string());
    match value.and_then(|value| from_value(&value).map_err(|error| error.to_string())) {
        Ok(record) => ReadRecord::Complete(record, HEADER_BYTES + length),
        Err(reason) => ReadRecord::Damaged(reason),
    }
}
