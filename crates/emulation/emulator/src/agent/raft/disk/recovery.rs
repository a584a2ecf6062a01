//! Reads openraft's log from its segments.
//!
//! Segments are numbered from 1. Each is a sequence of frames, and a frame holds the records of one write. Replaying
//! all records in order rebuilds the log.
//!
//! The oldest segments may have been removed after a purge whose record comes much later. So a gap before the first
//! entry is only noted during the replay, and is an error if no purge has covered it by the end.

use std::collections::{BTreeMap, VecDeque};
use std::path::{Path, PathBuf};

use super::files;
use super::record::{RaftLogRecord, SegmentBase};
use super::segments::{ActiveSegment, ClosedSegment, FORMAT, SegmentFiles, newest_segment_path, segment_path};
use crate::agent::raft::{Entry, LogId, decode_any_depth};
use crate::wal::{self, DataDirectoryError, ReplayedFile, Result};

/// openraft's log in memory, with the entries by index.
#[derive(Clone, Debug, Default)]
pub(crate) struct LogContents {
    pub(crate) entries: BTreeMap<u64, Entry>,
    /// Last purged entry.
    pub(crate) purged: Option<LogId>,
    /// Last entry known to be committed.
    pub(crate) committed: Option<LogId>,
}

impl LogContents {
    /// The last entry, purged or not.
    pub(crate) fn last(&self) -> Option<LogId> {
        self.entries
            .values()
            .next_back()
            .map(|entry| entry.log_id)
            .or(self.purged)
    }

    /// Removes the entries up to this one.
    pub(crate) fn purge(&mut self, upto: LogId) {
        self.purged = self.purged.max(Some(upto));
        self.entries = self.entries.split_off(&(upto.index + 1));
    }
}

/// Reads all segments. An incomplete frame at the very end was never acknowledged and is removed; any other
/// irregularity is an error. New segments will have `size` bytes.
pub(super) fn open(directory: &Path, size: u64, sync: bool) -> Result<(SegmentFiles, LogContents)> {
    let files = list_segments(directory)?;
    let first = files.first().map_or(1, |(number, _)| *number);

    let mut replay = LogReplay::default();
    let mut closed = VecDeque::new();
    let mut active = None;
    for (position, (number, path)) in files.iter().enumerate() {
        let is_last = position + 1 == files.len();
        let (file, highest) = replay.read_segment(path, is_last)?;
        let number = *number;
        if is_last {
            let file = file.reopen()?;
            active = Some(ActiveSegment { number, file, highest });
        } else {
            closed.push_back(ClosedSegment { number, highest });
        }
    }
    let active = active.ok_or_else(|| missing_segment(directory, 1))?;

    let LogReplay { mut log, gap, .. } = replay;
    if let Some(purged) = log.purged {
        log.purge(purged);
    }
    // Entries before the first segment may be missing only if they were purged.
    if gap.is_some_and(|gap| log.purged.is_none_or(|purged| purged.index < gap)) {
        return Err(missing_segment(directory, first.saturating_sub(1)));
    }
    if log.committed > log.last() {
        return Err(files::damaged(active.file.path(), "committed entries are missing"));
    }

    let segments = SegmentFiles {
        directory: directory.to_owned(),
        size,
        sync,
        closed,
        active,
        base: SegmentBase {
            purged: log.purged,
            committed: log.committed,
        },
    };
    Ok((segments, log))
}

fn missing_segment(directory: &Path, number: u64) -> DataDirectoryError {
    DataDirectoryError::Missing {
        path: segment_path(directory, number),
    }
}

/// Number and path of all segments in ascending order, without a gap.
fn list_segments(directory: &Path) -> Result<Vec<(u64, PathBuf)>> {
    let newest: u64 = files::read_required(&newest_segment_path(directory))?;
    let files = files::clean_and_list_files(directory, "segment")?;
    for ((number, _), (next_number, _)) in files.iter().zip(files.iter().skip(1)) {
        if *next_number != number + 1 {
            return Err(missing_segment(directory, number + 1));
        }
    }

    match files.last() {
        // A new segment is created before `newest` names it.
        Some((last, _)) if *last == newest || *last == newest + 1 => Ok(files),
        _ => Err(missing_segment(directory, newest)),
    }
}

/// State while the records are read.
#[derive(Default)]
struct LogReplay {
    log: LogContents,
    /// The frame number that the next segment has to start with; unknown for the first segment.
    next_frame: Option<u64>,
    /// Last missing index before an entry; a later record has to purge it.
    gap: Option<u64>,
}

impl LogReplay {
    /// Replays the records of a segment. Returns the file and the highest index of its entries.
    fn read_segment(&mut self, path: &Path, is_last: bool) -> Result<(ReplayedFile, Option<u64>)> {
        let mut highest = None;
        let file = wal::replay(path, FORMAT, self.next_frame, |json, is_first| {
            let record = decode_any_depth(json)?;
            if let RaftLogRecord::Entry(entry) = &record {
                highest = highest.max(Some(entry.log_id.index));
            }
            Ok(self.apply(record, is_first)?)
        })?;
        self.next_frame = Some(file.next_frame());

        // A segment is created with its first frame, and synced before the next one is created.
        match file.torn_at() {
            Some(offset) if is_last && file.has_frames() => log_warn!(
                "removing an incomplete write at the end of the raft log, which was never acknowledged \
                 path={} offset={offset:?}",
                path.display()
            ),
            Some(_) => return Err(file.damaged("incomplete frame")),
            None if !file.has_frames() => return Err(file.damaged("the first frame is missing")),
            None => {}
        }
        Ok((file, highest))
    }

    /// Applies a record to the log, or says why it cannot be at this place. `is_first` is true for the first record of
    /// a segment, which has to be its only `Base`.
    fn apply(&mut self, record: RaftLogRecord, is_first: bool) -> Result<(), &'static str> {
        let log = &mut self.log;
        match record {
            RaftLogRecord::Base(base) if is_first => {
                // The summary matters only if the earlier segments have been removed.
                if log.entries.is_empty() && log.purged.is_none() {
                    log.purged = base.purged;
                    log.committed = base.committed;
                }
            }
            _ if is_first => return Err("the first record of a segment is missing"),
            RaftLogRecord::Base(_) => return Err("unexpected first record of a segment"),
            RaftLogRecord::Entry(entry) => {
                let index = entry.log_id.index;
                let next = log.last().map_or(0, |last| last.index + 1);
                if index > next && log.entries.is_empty() {
                    // The entries before this one may have been in a segment that was removed.
                    self.gap = self.gap.max(Some(index - 1));
                } else if index > next {
                    return Err("entries are missing");
                } else if index < next && !log.entries.is_empty() {
                    return Err("duplicate entry");
                }
                log.entries.insert(index, entry);
            }
            RaftLogRecord::Truncate(from) => drop(log.entries.split_off(&from)),
            RaftLogRecord::Purge(upto) => log.purge(upto),
            RaftLogRecord::Committed(committed) => log.committed = Some(committed),
        }

        Ok(())
    }
}
