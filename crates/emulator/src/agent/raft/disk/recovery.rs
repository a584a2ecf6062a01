//! Reads openraft's log from its segments.

use std::collections::{BTreeMap, VecDeque};
use std::fs::{self, OpenOptions};
use std::path::{Path, PathBuf};

use super::files::{self, io_error};
use super::frame::{self, FrameRead, RaftLogRecord, SegmentBase};
use super::segments::{
    self, ActiveSegment, ClosedSegment, SEGMENT_HEADER_BYTES, align, newest_segment_path, segment_path,
};
use super::{DataDirectoryError, Result, Segments};
use crate::agent::raft::{Entry, LogId};

/// Contents of openraft's log.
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
        self.entries.values().next_back().map(|e| e.log_id).or(self.purged)
    }

    /// Removes the entries up to this one.
    pub(crate) fn purge(&mut self, upto: LogId) {
        self.purged = self.purged.max(Some(upto));
        self.entries = self.entries.split_off(&(upto.index + 1));
    }
}

/// Reads all segments. An incomplete frame at the very end was never acknowledged and is removed; any other
/// irregularity is an error. New segments will have `size` bytes.
pub(super) fn open(directory: &Path, size: u64, sync: bool) -> Result<(Segments, LogContents)> {
    let files = list_segments(directory)?;
    let missing = |number| DataDirectoryError::Missing {
        path: segment_path(directory, number),
    };
    let first = files.first().map_or(1, |(number, _)| *number);

    let mut replay = LogReplay::default();
    let mut closed = VecDeque::new();
    let mut active = None;
    for (position, (number, path)) in files.iter().enumerate() {
        let is_last = position + 1 == files.len();
        let segment = replay.read_segment(path, is_last)?;
        if is_last {
            active = Some(reopen(*number, path.clone(), &segment)?);
        } else {
            closed.push_back(ClosedSegment {
                number: *number,
                highest: segment.highest,
            });
        }
    }
    let active = active.ok_or_else(|| missing(1))?;
    let LogReplay {
        mut log,
        next_frame,
        gap,
    } = replay;
    if let Some(purged) = log.purged {
        log.purge(purged);
    }
    if gap.is_some_and(|gap| log.purged.is_none_or(|purged| purged.index < gap)) {
        return Err(missing(first.saturating_sub(1)));
    }
    if log.committed > log.last() {
        return Err(DataDirectoryError::damaged(
            &active.path,
            0,
            "committed entries are missing",
        ));
    }

    let segments = Segments {
        directory: directory.to_owned(),
        size,
        sync,
        closed,
        active,
        next_frame: next_frame.unwrap_or(1),
        base: SegmentBase {
            purged: log.purged,
            committed: log.committed,
        },
    };
    Ok((segments, log))
}

/// Number and path of all segments in ascending order, without a gap.
fn list_segments(directory: &Path) -> Result<Vec<(u64, PathBuf)>> {
    let newest: u64 = files::read_required(&newest_segment_path(directory))?;
    let files = files::numbered_files(directory, "segment")?;
    let missing = |number| DataDirectoryError::Missing {
        path: segment_path(directory, number),
    };
    if let Some(pair) = files.windows(2).find(|pair| pair[0].0 + 1 != pair[1].0) {
        return Err(missing(pair[0].0 + 1));
    }

    match files.last() {
        // a new segment is created before `newest` names it
        Some((last, _)) if *last == newest || *last == newest + 1 => Ok(files),
        _ => Err(missing(newest)),
    }
}

/// State while the records are read.
#[derive(Default)]
struct LogReplay {
    log: LogContents,
    next_frame: Option<u64>,
    /// Last missing index before an entry; a later record has to purge it.
    gap: Option<u64>,
}

struct SegmentScan {
    /// Highest index of its entries.
    highest: Option<u64>,
    /// End of the last complete frame.
    end: usize,
    size: u64,
    /// True if an incomplete frame follows.
    is_torn: bool,
}

impl LogReplay {
    fn read_segment(&mut self, path: &Path, is_last: bool) -> Result<SegmentScan> {
        let bytes = fs::read(path).map_err(io_error("read", path))?;
        segments::check_segment_header(path, &bytes)?;
        let size = bytes.len() as u64;
        let mut segment = SegmentScan {
            highest: None,
            end: SEGMENT_HEADER_BYTES,
            size,
            is_torn: false,
        };
        loop {
            let position = segment.end;
            let is_first = position == SEGMENT_HEADER_BYTES;
            let damaged = |reason: &str| Err(DataDirectoryError::damaged(path, position, reason));
            let (number, payload) = match frame::read(&bytes[position.min(bytes.len())..]) {
                FrameRead::Frame { number, payload } => (number, payload),
                FrameRead::End if is_first => return damaged("the first frame is missing"),
                FrameRead::End => return Ok(segment),
                FrameRead::Damaged => return damaged("wrong checksum"),
                FrameRead::Torn if is_last && !is_first => {
                    tracing::warn!(
                        path = %path.display(), offset = position,
                        "removing an incomplete write at the end of the raft log, which was never \
                         acknowledged"
                    );
                    segment.is_torn = true;
                    return Ok(segment);
                }
                FrameRead::Torn => return damaged("incomplete frame"),
            };
            if self.next_frame.is_some_and(|next| next != number) {
                return damaged("a frame is missing before this one");
            }
            self.next_frame = Some(number + 1);
            for record in frame::decode_records(payload) {
                let record = match record {
                    Ok(record) => record,
                    Err(e) => return damaged(&e.to_string()),
                };
                if let RaftLogRecord::Entry(entry) = &record {
                    segment.highest = segment.highest.max(Some(entry.log_id.index));
                }
                if let Err(reason) = self.apply(record, is_first) {
                    return damaged(reason);
                }
            }
            segment.end = align((position + frame::HEADER_BYTES + payload.len()) as u64) as usize;
        }
    }

    fn apply(&mut self, record: RaftLogRecord, is_first: bool) -> Result<(), &'static str> {
        let log = &mut self.log;
        match record {
            RaftLogRecord::Base(base) if is_first => {
                if log.entries.is_empty() && log.purged.is_none() {
                    log.purged = base.purged;
                    log.committed = base.committed;
                }
            }
            _ if is_first => return Err("the first record of a segment is missing"),
            RaftLogRecord::Base(_) => return Err("unexpected first record of a segment"),
            RaftLogRecord::Entry(entry) => {
                let index = entry.log_id.index;
                let next = log.last().map_or(0, |l| l.index + 1);
                if index > next && log.entries.is_empty() {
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

/// Opens the last segment for writing and fills it with zeros after its last frame.
fn reopen(number: u64, path: PathBuf, segment: &SegmentScan) -> Result<ActiveSegment> {
    let open = || {
        let file = OpenOptions::new().write(true).open(&path)?;
        if segment.is_torn {
            file.set_len(segment.end as u64)?;
            file.set_len(segment.size)?;
            file.sync_all()?;
        }
        Ok(file)
    };
    let file = open().map_err(io_error("open", &path))?;
    let (end, size) = (segment.end as u64, segment.size);
    Ok(ActiveSegment {
        number,
        path,
        file,
        end,
        size,
        highest: segment.highest,
    })
}
