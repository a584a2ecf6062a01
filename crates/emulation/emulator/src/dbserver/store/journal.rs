//! The journal: a [log file](crate::wal) to which every change is appended as a record.
//!
//! Opening the journal replays its records. So that it does not grow without end, it is rewritten from time to time
//! with a single record for each log or shard.

use std::path::Path;

use agencysh_os::directory_lock::DirectoryLock;
use agencysh_store::{from_value, json};
use serde::Serialize;

use super::{StoreContents, Stored};
use crate::wal::{self, FileFormat, FileSize, LogFile, RecordError, Result, WalFrame, io_error};

const FORMAT: FileFormat = FileFormat {
    magic: *b"AGSHJRNL",
    remedy: "restore the server's directory from a copy, or wait until other servers lead all its logs and shards, \
             and remove the file: the server then gets the contents from them",
};

const FIRST_FRAME: u64 = 1;
/// The journal is rewritten when it has grown by this factor, but not below [`MIN_REWRITE_BYTES`].
const REWRITE_FACTOR: u64 = 4;
const MIN_REWRITE_BYTES: u64 = 4 << 20;

/// Holds the directory's lock until it is dropped: a blocking write may end after the server.
#[derive(Debug)]
pub(super) struct Journal {
    file: LogFile,
    /// The file length at which the journal is rewritten, because most records may be obsolete by then.
    rewrite_at: u64,
    _lock: DirectoryLock,
}

impl Journal {
    /// Opens or creates the journal in a directory, and reads its contents.
    pub(super) fn open<T: Stored>(directory: &Path) -> Result<(Self, StoreContents<T>)> {
        wal::create_directory(directory)?;
        let lock = DirectoryLock::acquire(directory, &format!("{}.lock", T::FILE_STEM))?;

        let path = directory.join(format!("{}.journal", T::FILE_STEM));
        let (file, contents) = if path.try_exists().map_err(io_error("read", &path))? {
            recover::<T>(&path)?
        } else {
            (create::<T::Record>(&path, &[])?, StoreContents::<T>::new())
        };

        let journal = Self {
            rewrite_at: rewrite_at(&file),
            file,
            _lock: lock,
        };
        Ok((journal, contents))
    }

    /// Appends records, and with `sync` waits until they are on disk.
    pub(super) fn write(&mut self, records: &[impl Serialize], sync: bool) -> Result<()> {
        let mut frame = WalFrame::new(records).map_err(io_error("write", self.file.path()))?;
        self.file.append(&mut frame, sync)
    }

    /// Returns whether most records may be obsolete.
    pub(super) fn needs_rewrite(&self) -> bool {
        self.file.end() > self.rewrite_at
    }

    /// Replaces all records.
    pub(super) fn rewrite(&mut self, records: &[impl Serialize]) -> Result<()> {
        self.file = create(self.file.path(), records)?;
        self.rewrite_at = rewrite_at(&self.file);
        Ok(())
    }
}

fn rewrite_at(file: &LogFile) -> u64 {
    file.end().saturating_mul(REWRITE_FACTOR).max(MIN_REWRITE_BYTES)
}

fn create<R: Serialize>(path: &Path, records: &[R]) -> Result<LogFile> {
    // Each record is a whole log or shard; together they might exceed the size of a frame.
    let frames = records.iter().map(|record| WalFrame::new([record]));
    LogFile::create(path, FORMAT, FileSize::Growing, FIRST_FRAME, frames)
}

/// Reads an existing journal and opens it for appending.
fn recover<T: Stored>(path: &Path) -> Result<(LogFile, StoreContents<T>)> {
    let mut contents = StoreContents::<T>::new();
    let replayed = wal::replay(path, FORMAT, Some(FIRST_FRAME), |text, _| {
        apply::<T>(&mut contents, text)
    })?;
    if let Some(offset) = replayed.torn_at() {
        log_warn!(
            "removed the last record of the journal, which was written incompletely path={} offset={offset:?}",
            path.display()
        );
    }

    // A killed process may have left unsynced records. With waitForSync, the leader sends these
    // entries again, and they are acknowledged without another write.
    let file = replayed.reopen()?;
    file.sync()?;
    Ok((file, contents))
}

fn apply<T: Stored>(contents: &mut StoreContents<T>, text: &[u8]) -> Result<(), RecordError> {
    let record = from_value(&json::parse(text)?)?;
    if !T::apply(contents, record) {
        return Err("a change does not fit".into());
    }
    Ok(())
}
