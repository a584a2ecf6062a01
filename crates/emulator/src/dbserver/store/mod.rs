//! Stores the persistent state of all logs of a server, in memory, on an emulated disk or in a journal.

mod emulated_disk;
mod journal;

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex};

use crate::tasks::run_blocking;
use agencysh_model::LogName;
pub(crate) use emulated_disk::LogDisk;
use journal::Journal;
pub(crate) use journal::{JournalRecord, StoreError};

use super::log::persistent_state::PersistentState;
use crate::{environment, lock};

/// Result of this module's functions, by default with [`StoreError`].
type Result<T, E = StoreError> = std::result::Result<T, E>;

type Logs = BTreeMap<LogName, PersistentState>;

/// Clones share the logs.
#[derive(Clone, Debug, Default)]
pub(crate) struct LogStore {
    state: Arc<Mutex<LogStoreState>>,
    emulated_disk: Option<LogDisk>,
}

#[derive(Debug, Default)]
struct LogStoreState {
    logs: Logs,
    journal: Option<Journal>,
}

impl LogStore {
    /// Opens the journal in a directory, or creates it.
    pub(crate) fn on_disk(directory: &Path) -> Result<Self> {
        let (journal, logs) = Journal::open(directory)?;
        let state = LogStoreState { logs, journal: Some(journal) };
        Ok(Self { state: Arc::new(Mutex::new(state)), emulated_disk: None })
    }

    /// Continues with the logs on an emulated disk.
    pub(crate) fn emulated(disk: LogDisk) -> Self {
        let state = LogStoreState { logs: disk.open(), journal: None };
        Self { state: Arc::new(Mutex::new(state)), emulated_disk: Some(disk) }
    }

    /// The names of all stored logs.
    pub(crate) fn names(&self) -> Vec<LogName> {
        lock(&self.state).logs.keys().cloned().collect()
    }

    pub(crate) fn get(&self, log: &LogName) -> Option<PersistentState> {
        lock(&self.state).logs.get(log).cloned()
    }

    /// Stores records. They survive a crash of the process; with `sync`, also one of the machine.
    pub(crate) async fn write(&self, records: Vec<JournalRecord>, sync: bool) -> Result<()> {
        if records.is_empty() {
            return Ok(());
        }
        if let Some(disk) = &self.emulated_disk {
            if sync {
                environment::latency().await;
            }
            disk.write(&records, sync);
        }
        if lock(&self.state).journal.is_none() {
            return lock(&self.state).write(records, sync);
        }
        let store = self.clone();
        let writing = run_blocking(move || lock(&store.state).write(records, sync));
        writing.await.unwrap_or(Err(StoreError::WriterStopped))
    }
}

impl LogStoreState {
    fn write(&mut self, records: Vec<JournalRecord>, sync: bool) -> Result<()> {
        if let Some(journal) = &mut self.journal {
            journal.write(&records, sync)?;
        }
        for record in records {
            record.apply(&mut self.logs);
        }
        if let Some(journal) = self.journal.as_mut().filter(|journal| journal.needs_rewrite()) {
            let records = self.logs.iter().map(|(log, state)| JournalRecord {
                log: log.clone(),
                changes: Some(state.changes()),
            });
            journal.rewrite(&records.collect::<Vec<_>>())?;
        }
        Ok(())
    }
}
