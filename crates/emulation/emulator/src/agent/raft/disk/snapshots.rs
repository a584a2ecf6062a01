//! Snapshot files: a file header, a line with the description, and the committed state.

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::{fs, io};

use agencysh_os::atomic_file;
use agencysh_os::directory_lock::DirectoryLock;
use serde::{Deserialize, Serialize};

use super::files::{REMEDY, clean_and_list_files};
use crate::agent::raft::{CommittedState, CompactionPosition, LogId, SnapshotMeta, decode_state, encode_state};
use crate::lock;
use crate::wal::{DataDirectoryError, FileFormat, Result, create_directory, io_error, read_u32, read_u64};

// The fields of the file header, which describe the rest of the file.
const BODY_CHECKSUM: Range<usize> = 0..4;
const BODY_LENGTH: Range<usize> = 4..12;
const FIELDS_BYTES: usize = BODY_LENGTH.end;

const FILE_HEADER_BYTES: usize = FileFormat::header_bytes(FIELDS_BYTES);
const FORMAT: FileFormat = FileFormat {
    magic: *b"AGSHSNAP",
    remedy: REMEDY,
};

/// Description of a snapshot, stored with it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct SnapshotDescription {
    /// openraft's metadata.
    pub(crate) meta: SnapshotMeta,
    /// Positions in openraft's and the agency's log.
    pub(crate) checkpoints: Vec<CompactionPosition>,
}

/// The directory of an agent's snapshots. Each file is named after the last index of openraft's log that it covers.
#[derive(Clone, Debug)]
pub(crate) struct SnapshotFiles {
    directory: PathBuf,
    /// Absent after the directory was released.
    lock: Arc<Mutex<Option<Arc<DirectoryLock>>>>,
}

/// Last index of openraft's log in a snapshot.
fn last_index(meta: &SnapshotMeta) -> u64 {
    meta.last_log_id.map_or(0, |last| last.index)
}

impl SnapshotFiles {
    pub(super) fn new(directory: &Path, lock: Arc<DirectoryLock>) -> Result<Self> {
        create_directory(directory)?;
        Ok(Self {
            directory: directory.to_owned(),
            lock: Arc::new(Mutex::new(Some(lock))),
        })
    }

    /// Writes a durable snapshot and removes older ones except the last. Blocks.
    pub(crate) fn write(&self, description: &SnapshotDescription, state: &CommittedState) -> Result<()> {
        // The lock is held during the write, so that `close` waits for it.
        let directory_lock = lock(&self.lock);
        let index = last_index(&description.meta);
        let path = self.directory.join(format!("{index:020}.snapshot"));
        if directory_lock.is_none() {
            let released = io::Error::other("the data directory has been released");
            return Err(io_error("write", &path)(released));
        }

        let written = encode(description, state).and_then(|bytes| atomic_file::write(&path, &bytes, 0o644));
        written.map_err(io_error("write", &path))?;

        let mut older = clean_and_list_files(&self.directory, "snapshot")?;
        older.retain(|(number, _)| *number < index);
        // Keep the newest of the older snapshots as a fallback, in case this one gets damaged.
        older.pop();
        for (_, path) in older {
            fs::remove_file(&path).map_err(io_error("remove", &path))?;
        }
        Ok(())
    }

    /// Waits for a snapshot that is being written, and prevents further ones.
    pub(crate) fn close(&self) {
        *lock(&self.lock) = None;
    }

    /// Reads the newest snapshot. If it is damaged, falls back to an older one, or to none, provided that the log has
    /// all later entries. The log has been purged up to `purged`.
    pub(super) fn read(&self, purged: Option<LogId>) -> Result<Option<(SnapshotDescription, CommittedState)>> {
        let mut damage = None;
        for (index, path) in clean_and_list_files(&self.directory, "snapshot")?.into_iter().rev() {
            match read_file(&path, index) {
                Ok((description, state)) if damage.is_none() || purged <= description.meta.last_log_id => {
                    return Ok(Some((description, state)));
                }
                // Entries after this snapshot have been purged, so neither it nor an older one can be used.
                Ok(_) => break,
                Err(error @ DataDirectoryError::Damaged { .. }) => {
                    log_error!("ignoring a damaged snapshot error={error}");
                    damage.get_or_insert(error);
                }
                Err(error) => return Err(error),
            }
        }

        // Without a snapshot, only a log that was never purged can restore the state.
        match damage {
            Some(error) if purged.is_some() => Err(error),
            _ => Ok(None),
        }
    }
}

/// Returns the contents of a snapshot file. The header is filled in last, as it has the body's length and checksum.
fn encode(description: &SnapshotDescription, state: &CommittedState) -> io::Result<Vec<u8>> {
    let mut bytes = encode_state(vec![0; FILE_HEADER_BYTES], description, state)?;
    let body = &bytes[FILE_HEADER_BYTES..];

    let mut fields = [0; FIELDS_BYTES];
    fields[BODY_CHECKSUM].copy_from_slice(&crc32fast::hash(body).to_le_bytes());
    fields[BODY_LENGTH].copy_from_slice(&(body.len() as u64).to_le_bytes());

    bytes[..FILE_HEADER_BYTES].copy_from_slice(&FORMAT.header(&fields));
    Ok(bytes)
}

/// Reads and verifies a snapshot file; `index` is the number in its name.
fn read_file(path: &Path, index: u64) -> Result<(SnapshotDescription, CommittedState)> {
    let bytes = fs::read(path).map_err(io_error("read", path))?;
    let fields = FORMAT.check_header(path, &bytes, FILE_HEADER_BYTES)?;
    let body = &bytes[FILE_HEADER_BYTES..];

    let damaged = |reason: &str| Err(FORMAT.damaged(path, FILE_HEADER_BYTES, reason));
    if body.len() as u64 != read_u64(&fields[BODY_LENGTH]) {
        return damaged("wrong length");
    }
    if crc32fast::hash(body) != read_u32(&fields[BODY_CHECKSUM]) {
        return damaged("wrong checksum");
    }

    match decode_state::<SnapshotDescription>(body) {
        Ok((description, state)) if last_index(&description.meta) == index => Ok((description, state)),
        Ok(_) => damaged("the file name is that of another snapshot"),
        Err(error) => damaged(&error.to_string()),
    }
}
