//! Recovery after crashes, and detection of damage.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::sync::Arc;

use agencysh_store::{LogEntry, Value};
use openraft::storage::{RaftLogStorage, RaftLogStorageExt, RaftStateMachine};
use openraft::{CommittedLeaderId, EntryPayload, RaftSnapshotBuilder};
use rand::{RngExt, SeedableRng};
use serde_json::json;
use tempfile::TempDir;

use super::super::committed_state::CompactionRule;
use super::super::storage::{OpenedStorage, Storage};
use super::super::types::{Entry, LogId, RaftCommand, Vote, node_id};
use super::record::RaftLogRecord;
use super::segments::{SegmentFiles, segment_path};
use super::*;
use crate::agent::raft::proposer::Batch;
use crate::wal::WalFrame;
use crate::wal::frame::align;

const SEGMENT_BYTES: u64 = 4096;
const ID: &str = "AGNT-test";

fn log_id(index: u64) -> LogId {
    LogId::new(CommittedLeaderId::new(1, 7), index)
}

fn entry(index: u64) -> Entry {
    let request = Value::from(json!({ "key": index, "text": "x".repeat(50) }));
    let entry = LogEntry {
        request,
        client_id: Some("id".into()),
        epoch_millis: 1,
    };
    let command = RaftCommand::Write(Batch {
        term: 1,
        first_index: index,
        entries: vec![Arc::new(entry)],
    });
    Entry {
        log_id: log_id(index),
        payload: EntryPayload::Normal(command),
    }
}

/// A raft log with small segments.
struct Log {
    _directory: TempDir,
    path: PathBuf,
    segments: SegmentFiles,
}

impl Log {
    fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("raft-log");
        SegmentFiles::create(&path, SEGMENT_BYTES).unwrap();
        let (segments, _) = recovery::open(&path, SEGMENT_BYTES, false).unwrap();
        Self {
            _directory: directory,
            path,
            segments,
        }
    }

    /// Writes records as one frame; returns its position and length.
    fn put(&mut self, records: Vec<RaftLogRecord>) -> (u64, u64) {
        let mut frame = WalFrame::new(&records).unwrap();
        let mut highest_index = None;
        let mut purge = None;
        for record in records {
            match record {
                RaftLogRecord::Entry(entry) => highest_index = highest_index.max(Some(entry.log_id.index)),
                RaftLogRecord::Purge(upto) => purge = Some(upto),
                _ => {}
            }
        }

        self.segments.write(&mut frame, highest_index).unwrap();
        if let Some(upto) = purge {
            self.segments.remove_purged(upto).unwrap();
        }

        let length = frame.length();
        (self.segments.active.file.end() - align(length), length)
    }

    fn reopen(&mut self) -> Result<LogContents, DataDirectoryError> {
        let (segments, recovered) = recovery::open(&self.path, SEGMENT_BYTES, false)?;
        self.segments = segments;
        Ok(recovered)
    }

    fn segment(&self, number: u64) -> PathBuf {
        segment_path(&self.path, number)
    }

    /// The error of opening the log while the file at `path` contains `bytes`. Checks that it names the file.
    fn open_error(&mut self, path: &Path, bytes: &[u8]) -> DataDirectoryError {
        let good = fs::read(path).unwrap();
        fs::write(path, bytes).unwrap();
        let error = self.reopen().unwrap_err();
        assert_names_file(&error, path);
        fs::write(path, good).unwrap();
        error
    }
}

fn assert_names_file(error: &DataDirectoryError, path: &Path) {
    assert!(error.to_string().starts_with(&*path.to_string_lossy()), "{error}");
}

/// The length of a file without the zeros at its end.
fn written_length(bytes: &[u8]) -> usize {
    bytes.iter().rposition(|byte| *byte != 0).unwrap() + 1
}

fn indices(recovered: &LogContents) -> Vec<u64> {
    recovered.entries.keys().copied().collect()
}

/// Spec: RF4
#[test]
fn a_tail_torn_at_any_byte_is_removed_and_the_log_continues() {
    let mut log = Log::new();
    log.put(vec![RaftLogRecord::Entry(entry(0))]);
    let entries = [1, 2].map(|index| RaftLogRecord::Entry(entry(index)));
    let (begin, length) = log.put(entries.into());
    let path = log.segment(1);
    let good = fs::read(&path).unwrap();

    for offset in begin..begin + length {
        let mut torn = good.clone();
        torn[offset as usize..].fill(0);
        fs::write(&path, &torn).unwrap();
        assert_eq!(indices(&log.reopen().unwrap()), [0], "torn at {offset}");
        log.put(vec![RaftLogRecord::Entry(entry(1))]);
        assert_eq!(indices(&log.reopen().unwrap()), [0, 1], "after {offset}");
    }
}

/// Spec: RF4
#[test]
fn any_flipped_bit_is_rejected() {
    let mut log = Log::new();
    log.put(vec![RaftLogRecord::Entry(entry(0))]);
    log.put(vec![RaftLogRecord::Entry(entry(1))]);
    let path = log.segment(1);
    let good = fs::read(&path).unwrap();
    let end = written_length(&good);

    for bit in 0..end * 8 {
        let mut bad = good.clone();
        bad[bit / 8] ^= 1 << (bit % 8);
        fs::write(&path, &bad).unwrap();
        match log.reopen() {
            Err(error) => assert_eq!(error.kind(), "disk.damaged", "bit {bit}: {error}"),
            // Damage goes unnoticed only in the padding between frames.
            Ok(log) => assert_eq!((indices(&log), good[bit / 8]), (vec![0, 1], 0), "bit {bit}"),
        }
    }
}

/// Spec: RF4
#[test]
fn a_truncated_file_is_rejected() {
    let mut log = Log::new();
    log.put(vec![RaftLogRecord::Entry(entry(0))]);
    let path = log.segment(1);
    let good = fs::read(&path).unwrap();

    for end in 0..good.len() {
        assert_eq!(
            log.open_error(&path, &good[..end]).kind(),
            "disk.damaged",
            "{end} bytes"
        );
    }
}

/// Spec: RF4
#[test]
fn an_unknown_format_is_rejected() {
    let mut log = Log::new();
    let path = log.segment(1);
    let mut later = fs::read(&path).unwrap();

    // This changes the format number in the header, and then the header's checksum.
    later[8] = 2;
    let checksum = crc32fast::hash(&later[..20]);
    later[20..24].copy_from_slice(&checksum.to_le_bytes());

    assert_eq!(log.open_error(&path, &later).kind(), "disk.format");
}

/// A log of several segments.
fn long_log() -> Log {
    let mut log = Log::new();
    for index in 0..100 {
        log.put(vec![RaftLogRecord::Entry(entry(index))]);
    }
    assert!(log.segments.closed.len() >= 3);
    log
}

/// Spec: RF4
#[test]
fn a_missing_segment_is_rejected() {
    let mut log = long_log();
    for number in 1..=log.segments.active.number {
        let path = log.segment(number);
        let good = fs::read(&path).unwrap();
        fs::remove_file(&path).unwrap();
        let error = log.reopen().unwrap_err();
        assert_eq!(error.kind(), "disk.missing", "segment {number}: {error}");
        assert_names_file(&error, &path);
        fs::write(&path, good).unwrap();
    }

    assert_eq!(log.reopen().unwrap().entries.len(), 100);
}

/// Spec: RF4
#[test]
fn an_end_is_torn_only_in_the_last_segment() {
    let mut log = long_log();
    let path = log.segment(2);
    let mut bad = fs::read(&path).unwrap();
    let end = written_length(&bad) - 1;
    bad[end - 5..].fill(0);
    assert_eq!(log.open_error(&path, &bad).kind(), "disk.damaged");
}

/// Spec: RF4
#[test]
fn a_frame_bigger_than_a_segment_gets_its_own() {
    let mut log = Log::new();
    log.put((0..100).map(|index| RaftLogRecord::Entry(entry(index))).collect());
    log.put(vec![RaftLogRecord::Entry(entry(100))]);
    assert_eq!(log.reopen().unwrap().entries.len(), 101);
}

/// After each operation, the log on disk has exactly the written entries.
///
/// Spec: RF4
#[test]
fn truncating_and_purging_survive_a_crash_at_any_time() {
    let mut log = Log::new();
    let mut model: BTreeMap<u64, Entry> = BTreeMap::new();
    let mut next = 0_u64;
    let mut purged = None::<u64>;
    let seed: u64 = crate::environment::random();
    let mut random = rand::rngs::StdRng::seed_from_u64(seed);

    for step in 0..400 {
        let first = purged.map_or(0, |index| index + 1);
        match random.random_range(0..10) {
            0 if next > first => {
                let from = random.random_range(first..next);
                log.put(vec![RaftLogRecord::Truncate(from)]);
                model.split_off(&from);
                next = from;
            }
            1 if next > first + 30 => {
                let upto = random.random_range(first..next - 20);
                log.put(vec![RaftLogRecord::Purge(log_id(upto))]);
                model = model.split_off(&(upto + 1));
                purged = Some(upto);
            }
            2 => {
                // Like an installed snapshot, this purges everything before it.
                if random.random_range(0..10) == 0 {
                    next += 50;
                    log.put(vec![RaftLogRecord::Purge(log_id(next - 1))]);
                    model.clear();
                    purged = Some(next - 1);
                }
            }
            _ => {
                let count = random.random_range(1..6);
                log.put(
                    (next..next + count)
                        .map(|index| RaftLogRecord::Entry(entry(index)))
                        .collect(),
                );
                model.extend((next..next + count).map(|index| (index, entry(index))));
                next += count;
            }
        }

        let recovered = log
            .reopen()
            .unwrap_or_else(|error| panic!("seed {seed}, step {step}: {error}"));
        assert_eq!(
            indices(&recovered),
            model.keys().copied().collect::<Vec<_>>(),
            "seed {seed}, step {step}"
        );
        assert_eq!(recovered.purged.map(|id| id.index), purged, "seed {seed}, step {step}");
    }

    assert!(log.segments.closed.front().is_none_or(|oldest| oldest.number > 1));
}

fn block_on<T>(future: impl Future<Output = T>) -> T {
    // Without the box, the runtime would be compiled again for each caller.
    let future: Pin<Box<dyn Future<Output = T> + '_>> = Box::pin(future);
    tokio::runtime::Runtime::new().unwrap().block_on(future)
}

fn start(directory: &Path) -> Result<OpenedStorage, DataDirectoryError> {
    let storage = Storage::Disk(directory.to_owned());
    storage.open(ID, CompactionRule { step: 5, keep: 10 }, true)
}

async fn stop(stored: OpenedStorage) {
    stored.machine.finish_snapshots();
    stored.log.close().await;
}

/// A data directory with log, vote and snapshot.
fn used_directory() -> TempDir {
    let directory = tempfile::tempdir().unwrap();
    block_on(async {
        let mut stored = start(directory.path()).unwrap();
        assert!(!stored.restarted);
        stored.log.save_vote(&Vote::new_committed(1, 7)).await.unwrap();
        stored.log.blocking_append((0..5).map(entry)).await.unwrap();
        stored.log.save_committed(Some(log_id(3))).await.unwrap();
        stored.machine.apply((0..5).map(entry)).await.unwrap();
        stored.machine.build_snapshot().await.unwrap();
        stop(stored).await;
    });
    directory
}

/// Spec: RF4
#[test]
fn log_vote_and_snapshot_are_there_again() {
    let directory = used_directory();
    block_on(async {
        let mut stored = start(directory.path()).unwrap();
        assert!(stored.restarted);
        // The lease of another leader continues.
        assert_eq!(stored.log.read_vote().await.unwrap(), Some(Vote::new_committed(1, 7)));
        assert_eq!(stored.log.read_committed().await.unwrap(), Some(log_id(3)));
        let state = stored.log.get_log_state().await.unwrap();
        assert_eq!(state.last_log_id, Some(log_id(4)));
        let snapshot = stored.machine.get_current_snapshot().await;
        assert_eq!(snapshot.unwrap().unwrap().meta.last_log_id, Some(log_id(4)));
        stop(stored).await;
    });
}

#[test]
fn an_agent_that_led_has_to_be_elected_again() {
    let directory = tempfile::tempdir().unwrap();
    block_on(async {
        let own = node_id(ID);
        let mut stored = start(directory.path()).unwrap();
        stored.log.save_vote(&Vote::new_committed(3, own)).await.unwrap();
        stop(stored).await;

        let mut stored = start(directory.path()).unwrap();
        assert_eq!(stored.log.read_vote().await.unwrap(), Some(Vote::new(3, own)));
        stop(stored).await;
    });
}

/// Spec: RF4
#[test]
fn nothing_is_purged_before_a_snapshot_has_it() {
    let directory = tempfile::tempdir().unwrap();
    block_on(async {
        let mut stored = start(directory.path()).unwrap();
        stored.log.save_vote(&Vote::new_committed(1, 7)).await.unwrap();
        stored.log.blocking_append((0..5).map(entry)).await.unwrap();
        stored.log.purge(log_id(4)).await.unwrap();
        stop(stored).await;

        let mut stored = start(directory.path()).unwrap();
        let state = stored.log.get_log_state().await.unwrap();
        assert_eq!((state.last_purged_log_id, state.last_log_id), (None, Some(log_id(4))));
        stored.log.purge(log_id(3)).await.unwrap();
        stored.log.record_durable_snapshot(4);
        stop(stored).await;

        // There is no snapshot with the purged entries.
        assert_eq!(start(directory.path()).unwrap_err().kind(), "disk.missing");
    });
}

/// Entries after a snapshot that is being installed are stored after it, or not at all.
///
/// Spec: RF4
#[test]
fn entries_behind_a_snapshot_wait_for_it() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("raft-log");
    block_on(async {
        let mut stored = start(directory.path()).unwrap();
        stored.log.save_vote(&Vote::new_committed(1, 7)).await.unwrap();
        stored.log.blocking_append((0..5).map(entry)).await.unwrap();
        stored.log.purge(log_id(10)).await.unwrap();
        let mut log = stored.log.clone();
        let (appended, ()) = tokio::join!(log.blocking_append([entry(11)]), stored.log.close());
        assert!(appended.is_err());
        stop(stored).await;

        let (_, recovered) = recovery::open(&path, SEGMENT_BYTES, true).unwrap();
        assert_eq!(indices(&recovered), [0, 1, 2, 3, 4]);

        let mut stored = start(directory.path()).unwrap();
        stored.log.purge(log_id(10)).await.unwrap();
        let mut log = stored.log.clone();
        let installed = async { stored.log.record_durable_snapshot(10) };
        let (appended, ()) = tokio::join!(log.blocking_append([entry(11)]), installed);
        appended.unwrap();
        stop(stored).await;

        let (_, recovered) = recovery::open(&path, SEGMENT_BYTES, true).unwrap();
        assert_eq!((indices(&recovered), recovered.purged), (vec![11], Some(log_id(10))));
    });
}

/// Spec: RF4
#[test]
fn a_directory_is_used_by_one_agent_at_a_time() {
    let directory = tempfile::tempdir().unwrap();
    let stored = start(directory.path()).unwrap();
    let error = start(directory.path()).unwrap_err();
    assert_eq!(error.kind(), "disk.locked");
    assert!(error.to_string().contains("in use by another server"), "{error}");
    block_on(stop(stored));
    block_on(stop(start(directory.path()).unwrap()));
}

/// Spec: RF4
#[test]
fn a_directory_keeps_its_agent() {
    let directory = tempfile::tempdir().unwrap();
    let id = agent_id(&directory.path().join("new")).unwrap();
    assert!(id.starts_with("AGNT-"));
    assert_eq!(agent_id(&directory.path().join("new")).unwrap(), id);

    let error = start(&directory.path().join("new")).unwrap_err();
    assert_eq!(error.kind(), "disk.other_agent");
    assert!(error.to_string().contains(&id), "{error}");
}

/// If any file other than a snapshot is damaged, the agent does not start, and the error names the file.
///
/// Spec: RF4
#[test]
fn damage_to_any_file_is_rejected() {
    let directory = used_directory();
    let files = [
        (directory.path().join("agent.json"), "disk.missing"),
        (directory.path().join("vote.json"), "disk.missing"),
        (directory.path().join("raft-log/newest"), "disk.missing"),
        (directory.path().join("raft-log/0000000001.segment"), "disk.missing"),
    ];

    for (path, kind) in &files {
        let good = fs::read(path).unwrap();
        fs::remove_file(path).unwrap();
        let error = start(directory.path()).unwrap_err();
        assert_eq!(error.kind(), *kind, "{error}");
        assert_names_file(&error, path);
        fs::write(path, good).unwrap();
    }

    for (path, _) in &files {
        let good = fs::read(path).unwrap();
        let written = written_length(&good);
        let length = written.min(1000);

        for at in (0..length).step_by(length.div_ceil(40)) {
            let mut bad = good.clone();
            bad[at] ^= 0x10;
            fs::write(path, &bad).unwrap();
            match start(directory.path()) {
                Ok(stored) => {
                    assert_eq!(good[at], 0, "{} at {at}", path.display());
                    block_on(stop(stored));
                }
                Err(error) => {
                    assert_eq!(error.kind(), "disk.damaged", "{error}");
                    assert_names_file(&error, path);
                }
            }
        }

        fs::write(path, &good[..written / 2]).unwrap();
        assert_eq!(start(directory.path()).unwrap_err().kind(), "disk.damaged");
        fs::write(path, good).unwrap();
    }

    block_on(stop(start(directory.path()).unwrap()));
}

/// The snapshots of a directory, oldest first.
fn snapshots(directory: &TempDir) -> Vec<PathBuf> {
    let listed = fs::read_dir(directory.path().join("snapshots")).unwrap();
    let mut paths: Vec<PathBuf> = listed.map(|file| file.unwrap().path()).collect();
    paths.sort();
    paths
}

/// Damages a file in many ways and calls the closure for each.
fn damage(path: &Path, mut check: impl FnMut()) {
    let good = fs::read(path).unwrap();
    let mut damaged = vec![Vec::new(), good[..good.len() / 2].to_vec(), vec![0; good.len()]];
    damaged.extend((0..good.len()).step_by(good.len().div_ceil(40)).map(|at| {
        let mut bad = good.clone();
        bad[at] ^= 0x10;
        bad
    }));

    for bad in damaged {
        fs::write(path, bad).unwrap();
        check();
    }

    fs::write(path, good).unwrap();
}

/// Applies entries beyond those of [`used_directory`], takes snapshots after some, and purges the log.
async fn apply_more_entries(directory: &TempDir, snapshots: &[u64], purge: Option<u64>) {
    let mut stored = start(directory.path()).unwrap();
    for index in 5..20 {
        stored.log.blocking_append([entry(index)]).await.unwrap();
        stored.machine.apply([entry(index)]).await.unwrap();
        if snapshots.contains(&index) {
            stored.machine.build_snapshot().await.unwrap();
        }
    }

    if let Some(upto) = purge {
        stored.log.purge(log_id(upto)).await.unwrap();
    }
    stop(stored).await;
}

/// The last applied index after a start.
fn applied_index(directory: &TempDir) -> u64 {
    block_on(async {
        let mut stored = start(directory.path()).unwrap();
        let (last_applied, _) = stored.machine.applied_state().await.unwrap();
        stop(stored).await;
        last_applied.map_or(0, |id| id.index)
    })
}

/// Spec: RF4
#[test]
fn a_damaged_snapshot_is_recovered_from_the_log() {
    let directory = used_directory();
    let [snapshot] = snapshots(&directory).try_into().unwrap();
    assert_eq!(applied_index(&directory), 4);

    damage(&snapshot, || {
        assert_eq!(applied_index(&directory), 0, "all from the log")
    });
}

/// Spec: RF4
#[test]
fn a_damaged_snapshot_is_recovered_from_the_one_before_it() {
    let directory = used_directory();
    block_on(apply_more_entries(&directory, &[9, 14], Some(7)));
    let [before, newest] = snapshots(&directory).try_into().unwrap();
    assert!(newest > before, "the oldest is gone");

    assert_eq!(applied_index(&directory), 14);
    damage(&newest, || assert_eq!(applied_index(&directory), 9));

    // If both are damaged, the error names the newest.
    fs::write(&before, b"").unwrap();
    damage(&newest, || {
        let error = start(directory.path()).unwrap_err();
        assert_eq!(error.kind(), "disk.damaged");
        assert_names_file(&error, &newest);
        assert!(error.to_string().contains("restore"), "{error}");
    });
}

/// Spec: RF4
#[test]
fn an_old_snapshot_does_not_replace_a_damaged_one_without_the_log_between() {
    let directory = used_directory();
    block_on(apply_more_entries(&directory, &[9, 14], Some(12)));
    let [_, newest] = snapshots(&directory).try_into().unwrap();
    damage(&newest, || {
        assert_eq!(start(directory.path()).unwrap_err().kind(), "disk.damaged");
    });
    assert_eq!(applied_index(&directory), 14);
}

/// Spec: RF4
#[test]
fn later_formats_are_rejected() {
    let directory = used_directory();
    let path = directory.path().join("agent.json");
    files::write_checksummed(&path, &json!({ "format": 2, "whatever": true })).unwrap();
    assert_eq!(start(directory.path()).unwrap_err().kind(), "disk.format");
}

/// Spec: RF4
#[test]
fn a_vote_older_than_the_log_is_rejected() {
    let directory = used_directory();
    files::write_checksummed(&directory.path().join("vote.json"), &None::<Vote>).unwrap();
    assert_eq!(start(directory.path()).unwrap_err().kind(), "disk.damaged");
}
