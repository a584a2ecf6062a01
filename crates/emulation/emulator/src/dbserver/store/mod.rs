//! Stores the replicated logs or the shards of a server: in memory, on an emulated disk or in a journal.
//!
//! Start with `contents`, which says what is stored.

mod contents;
mod emulated_disk;
mod journal;

#[cfg(test)]
mod tests;

use std::path::Path;
use std::sync::{Arc, Mutex};

use self::contents::{StoreContents, Stored};
use self::emulated_disk::Disk;
use self::journal::Journal;
use super::log::persistent_state::PersistentState;
use crate::documents::Replica;
use crate::tasks::run_blocking;
use crate::wal::DataDirectoryError;
use crate::{environment, lock};

pub(crate) use contents::{ReplicaChange, ReplicatedLogRecord, ShardRecord};

/// Error of a store with a journal.
#[derive(Debug, thiserror::Error)]
pub(crate) enum StoreError {
    /// The message names the file and suggests a fix.
    #[error(transparent)]
    Disk(#[from] DataDirectoryError),
    /// The thread that writes has panicked.
    #[error("cannot write the journal: the writer has stopped")]
    WriterStopped,
}

/// Result of this module's functions, by default with [`StoreError`].
type Result<T, E = StoreError> = std::result::Result<T, E>;

pub(crate) type LogStore = LocalStore<PersistentState>;
pub(crate) type ShardStore = LocalStore<Replica>;
pub(crate) type LogDisk = Disk<PersistentState>;
pub(crate) type ShardDisk = Disk<Replica>;

/// A map of logs or shards. Reads are always served from memory; the medium only makes writes survive a restart. Clones
/// share the contents.
#[derive(Clone, Debug)]
pub(crate) struct LocalStore<T: Stored> {
    contents: Arc<Mutex<StoreContents<T>>>,
    medium: Medium<T>,
}

#[derive(Clone, Debug)]
enum Medium<T: Stored> {
    Memory,
    Emulated(Disk<T>),
    /// The journal has its own lock, so that readers do not wait for the disk.
    Journal(Arc<Mutex<Journal>>),
}

impl<T: Stored> Default for LocalStore<T> {
    fn default() -> Self {
        Self {
            contents: Arc::default(),
            medium: Medium::Memory,
        }
    }
}

impl<T: Stored> LocalStore<T> {
    /// Opens the journal in a directory, or creates it.
    pub(crate) fn on_disk(directory: &Path) -> Result<Self> {
        let (journal, contents) = Journal::open::<T>(directory)?;
        let medium = Medium::Journal(Arc::new(Mutex::new(journal)));
        Ok(Self {
            contents: Arc::new(Mutex::new(contents)),
            medium,
        })
    }

    /// Continues with the contents of an emulated disk.
    pub(crate) fn emulated(disk: Disk<T>) -> Self {
        Self {
            contents: Arc::new(Mutex::new(disk.open())),
            medium: Medium::Emulated(disk),
        }
    }

    pub(crate) fn names(&self) -> Vec<T::Name> {
        lock(&self.contents).keys().cloned().collect()
    }

    pub(crate) fn get(&self, name: &T::Name) -> Option<T> {
        lock(&self.contents).get(name).cloned()
    }

    /// Stores records. They survive a crash of the process; with `sync`, also a crash of the machine.
    pub(crate) async fn write(&self, records: Vec<T::Record>, sync: bool) -> Result<()> {
        if records.is_empty() {
            return Ok(());
        }

        match &self.medium {
            Medium::Memory => {}
            Medium::Emulated(disk) => {
                if sync {
                    environment::latency().await;
                }
                disk.write(&records, sync);
            }
            Medium::Journal(journal) => {
                let store = self.clone();
                let journal = Arc::clone(journal);
                let writing = run_blocking(move || store.write_journal(&mut lock(&journal), records, sync));
                return writing.await.unwrap_or(Err(StoreError::WriterStopped));
            }
        }

        self.apply(records);
        Ok(())
    }

    /// Appends records to the journal and applies them. Both happen under the journal's lock, so that a rewrite, which
    /// is made from the contents in memory, cannot miss a record.
    fn write_journal(&self, journal: &mut Journal, records: Vec<T::Record>, sync: bool) -> Result<()> {
        journal.write(&records, sync)?;
        self.apply(records);

        if journal.needs_rewrite() {
            let records: Vec<_> = lock(&self.contents)
                .iter()
                .map(|(name, stored)| stored.record(name.clone()))
                .collect();
            journal.rewrite(&records)?;
        }
        Ok(())
    }

    fn apply(&self, records: Vec<T::Record>) {
        let mut contents = lock(&self.contents);
        for record in records {
            T::apply(&mut contents, record);
        }
    }
}
