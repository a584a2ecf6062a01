//! Runs openraft's test suite for storage implementations.

use openraft::StorageError;
use openraft::testing::{StoreBuilder, Suite};
use tempfile::TempDir;

use super::committed_state::CompactionRule;
use super::log_store::RaftLog;
use super::state_machine::StateMachine;
use super::storage::Storage;
use super::types::{NodeId, TypeConfig};

/// One type builds both kinds of storage, because the generic suite is compiled again for each type.
enum TestStorage {
    InMemory,
    OnDisk,
}

impl StoreBuilder<TypeConfig, RaftLog, StateMachine, Option<TempDir>> for TestStorage {
    async fn build(&self) -> Result<(Option<TempDir>, RaftLog, StateMachine), StorageError<NodeId>> {
        match self {
            Self::InMemory => Ok((None, RaftLog::default(), StateMachine::new(CompactionRule::default()))),
            Self::OnDisk => {
                let directory = tempfile::tempdir().unwrap();
                let storage = Storage::Disk(directory.path().to_owned());
                let stored = storage.open("AGNT-suite", CompactionRule::default(), true).unwrap();
                Ok((Some(directory), stored.log, stored.machine))
            }
        }
    }
}

#[test]
fn storage_passes_the_suite_of_openraft() {
    Suite::test_all(TestStorage::InMemory).unwrap();
}

#[test]
fn storage_on_disk_passes_the_suite_of_openraft() {
    Suite::test_all(TestStorage::OnDisk).unwrap();
}
