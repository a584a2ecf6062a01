//! Snapshot files: a file header, a line with the description, and the committed state.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::{fs, io};

use serde::{Deserialize, Serialize};

use super::super::{CommittedState, CompactionPosition, LogId, SnapshotMeta, decode_state, encode_state};
use super::Result;
use super::files::{
    DataDirectoryError, check_file_header, create_directory, file_header, io_error, numbered_files, read_u32, read_u64,
};
use crate::directory_lock::DirectoryLock;
use crate::{atomic_file, lock};

/// A file header with the checksum and length of the rest of the file.
const FILE_HEADER_BYTES: usize = 28;
const MAGIC: [u8; 8] = *b"AGSHSNAP";

/// Description of a snapshot, stored with it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct SnapshotDescription {
    /// openraft's metadata.
    pub(crate) meta: SnapshotMeta,
    /// Positions in openraft's and the agency's log.
    pub(crate) checkpoints: Vec<CompactionPosition>,
}

/// The directory with the snapshots. Clones share it.
#[derive(Clone, Debug)]
pub(crate) struct SnapshotFiles {
    directory: PathBuf,
    /// Absent after the directory was released.
    lock: Arc<Mutex<Option<Arc<DirectoryLock>>>>,
}

/// Last index of openraft's log in a snapshot.
fn last_index(meta: &SnapshotMeta) -> u64 {
    meta.last_log_id.map_or(0, |l| l.index)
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
        let directory_lock = lock(&self.lock);
        let index = last_index(&description.meta);
        let path = self.directory.join(format!("{index:020}.snapshot"));
        if directory_lock.is_none() {
            return Err(io_error("write", &path)(io::ErrorKind::NotConnected.into()));
        }

        let written = encode(description, state).and_then(|bytes| atomic_file::write(&path, &bytes, 0o644));
        written.map_err(io_error("write", &path))?;
        let mut older = numbered_files(&self.directory, "snapshot")?;
        older.retain(|(other, _)| *other < index);
        // the newest of them replaces this one if it gets damaged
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

    /// Reads the newest snapshot. A damaged one is replaced by an older one, or by none, if the log has the
    /// entries after that; it has been purged up to `purged`.
    pub(super) fn read(&self, purged: Option<LogId>) -> Result<Option<(SnapshotDescription, CommittedState)>> {
        let mut damage = None;
        for (index, path) in numbered_files(&self.directory, "snapshot")?.into_iter().rev() {
            match read_file(&path, index) {
                Ok(found) if damage.is_none() || purged <= found.0.meta.last_log_id => {
                    return Ok(Some(found));
                }
                Ok(_) => break,
                Err(error @ DataDirectoryError::Damaged { .. }) => {
                    tracing::error!(%error, "ignoring a damaged snapshot");
                    damage.get_or_insert(error);
                }
                Err(error) => return Err(error),
            }
        }

        match damage {
            Some(error) if purged.is_some() => Err(error),
            _ => Ok(None),
        }
    }
}

fn encode(description: &SnapshotDescription, state: &CommittedState) -> io::Result<Vec<u8>> {
    let mut bytes = encode_state(vec![0; FILE_HEADER_BYTES], description, state)?;
    let body = &bytes[FILE_HEADER_BYTES..];
    let checksum = crc32fast::hash(body).to_le_bytes();
    let fields = [&checksum[..], &(body.len() as u64).to_le_bytes()].concat();
    bytes[..FILE_HEADER_BYTES].copy_from_slice(&file_header(MAGIC, &fields));
    Ok(bytes)
}

fn read_file(path: &Path, index: u64) -> Result<(SnapshotDescription, CommittedState)> {
    let bytes = fs::read(path).map_err(io_error("read", path))?;
    let fields = check_file_header(path, &bytes, MAGIC, FILE_HEADER_BYTES)?;
    let body = &bytes[FILE_HEADER_BYTES..];
    let damaged = |reason: &str| Err(DataDirectoryError::damaged(path, FILE_HEADER_BYTES, reason));
    if body.len() as u64 != read_u64(&fields[4..12]) {
        return damaged("wrong length");
    }
    if crc32fast::hash(body) != read_u32(&fields[..4]) {
        return damaged("wrong checksum");
    }

    match decode_state::<SnapshotDescription>(body) {
        Ok(snapshot) if last_index(&snapshot.0.meta) == index => Ok(snapshot),
        Ok(_) => damaged("the file name is that of another snapshot"),
        Err(error) => damaged(&error.to_string()),
    }
}
