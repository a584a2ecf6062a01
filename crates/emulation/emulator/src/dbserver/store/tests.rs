//! The journal of replicated logs: restarts, damage and rewriting.

use std::fs;

use agencysh_model::LogName;

use super::*;
use crate::dbserver::log::persistent_state::LogChange;
use crate::dbserver::log::persistent_state::tests::entry;

fn name(log: u64) -> LogName {
    LogName {
        database: "shop".into(),
        log,
    }
}

fn append(log: u64, indices: std::ops::RangeInclusive<u64>) -> ReplicatedLogRecord {
    let changes = indices.map(|index| LogChange::Append(entry(1, index)));
    ReplicatedLogRecord {
        log: name(log),
        changes: Some(changes.collect()),
    }
}

fn removal(log: u64) -> ReplicatedLogRecord {
    ReplicatedLogRecord {
        log: name(log),
        changes: None,
    }
}

/// Opens the store, writes the records one by one, and closes it.
async fn write_records(directory: &Path, records: Vec<ReplicatedLogRecord>) {
    let store = LogStore::on_disk(directory).unwrap();
    for record in records {
        store.write(vec![record], false).await.unwrap();
    }
}

fn last(store: &LogStore, log: u64) -> Option<u64> {
    store.get(&name(log)).map(|persisted| persisted.last().index)
}

#[tokio::test]
async fn written_records_are_restored_after_a_restart() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    write_records(path, vec![append(1, 1..=3), append(2, 1..=9), append(1, 4..=4)]).await;
    assert_eq!(last(&LogStore::on_disk(path).unwrap(), 1), Some(4));

    let cut = vec![
        LogChange::Truncate(8),
        LogChange::Compact(5),
        LogChange::Snapshot(false),
    ];
    let cut = ReplicatedLogRecord {
        log: name(2),
        changes: Some(cut),
    };
    write_records(path, vec![removal(1), cut, append(3, 1..=1)]).await;
    let store = LogStore::on_disk(path).unwrap();
    assert_eq!(store.names(), [name(2), name(3)]);

    let persisted = store.get(&name(2)).unwrap();
    assert_eq!((persisted.last_compacted().index, persisted.last().index), (5, 7));
    assert!(!persisted.snapshot_available());
}

#[tokio::test]
async fn an_in_memory_store_survives_a_restart_of_the_server() {
    let store = LogStore::default();
    store.clone().write(vec![append(1, 1..=3)], true).await.unwrap();
    assert_eq!(last(&store, 1), Some(3));
}

#[tokio::test]
async fn a_directory_is_locked_by_one_store() {
    let directory = tempfile::tempdir().unwrap();
    let store = LogStore::on_disk(directory.path()).unwrap();
    let error = LogStore::on_disk(directory.path()).unwrap_err();
    assert!(
        matches!(error, StoreError::Disk(DataDirectoryError::Lock(_))),
        "{error}"
    );

    drop(store);
    LogStore::on_disk(directory.path()).unwrap();
}

#[tokio::test]
async fn a_torn_record_at_the_end_is_truncated() {
    let directory = tempfile::tempdir().unwrap();
    write_records(directory.path(), vec![append(1, 1..=2)]).await;
    let path = directory.path().join("replicated-logs.journal");
    let before = fs::read(&path).unwrap().len();
    write_records(directory.path(), vec![append(1, 3..=3)]).await;
    let whole = fs::read(&path).unwrap();

    for end in before..whole.len() {
        // Truncated, and extended by the file system without data.
        for zeros in [0, 1, 40] {
            let mut torn = whole[..end].to_vec();
            torn.resize(end + zeros.min(whole.len() - end), 0);
            fs::write(&path, &torn).unwrap();
            let store = LogStore::on_disk(directory.path()).unwrap();
            assert_eq!(last(&store, 1), Some(2), "{end} {zeros}");

            store.write(vec![append(1, 3..=5)], true).await.unwrap();
            drop(store);
            assert_eq!(last(&LogStore::on_disk(directory.path()).unwrap(), 1), Some(5));
        }
    }
}

#[tokio::test]
async fn a_damaged_journal_is_rejected_with_a_suggested_fix() {
    let directory = tempfile::tempdir().unwrap();
    write_records(directory.path(), vec![append(1, 1..=1), append(1, 2..=2)]).await;
    let path = directory.path().join("replicated-logs.journal");
    let whole = fs::read(&path).unwrap();

    for bit in 0..whole.len() * 8 {
        let mut bad = whole.clone();
        bad[bit / 8] ^= 1 << (bit % 8);
        fs::write(&path, &bad).unwrap();
        match LogStore::on_disk(directory.path()) {
            Err(error @ StoreError::Disk(DataDirectoryError::Damaged { .. })) => {
                let text = error.to_string();
                assert!(text.contains("replicated-logs.journal") && text.contains("restore"));
            }
            // Damage goes unnoticed only in the padding between frames, where nothing is lost.
            Ok(store) => {
                assert_eq!(whole[bit / 8], 0, "bit {bit}");
                assert_eq!(last(&store, 1), Some(2), "bit {bit}");
            }
            Err(other) => panic!("bit {bit}: {other}"),
        }
    }
}

#[tokio::test]
async fn a_journal_with_mostly_obsolete_records_is_rewritten() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("replicated-logs.journal");
    let store = LogStore::on_disk(directory.path()).unwrap();
    store.write(vec![append(7, 1..=2)], false).await.unwrap();

    let mut longest = 0;
    for round in 0..40 {
        store.write(vec![removal(1), append(1, 1..=3000)], false).await.unwrap();
        longest = longest.max(fs::metadata(&path).unwrap().len());
        assert!(longest < 6 << 20, "round {round}: {longest}");
    }

    assert!(longest > 3 << 20, "{longest}");

    drop(store);
    let store = LogStore::on_disk(directory.path()).unwrap();
    assert_eq!((last(&store, 7), last(&store, 1)), (Some(2), Some(3000)));
}
