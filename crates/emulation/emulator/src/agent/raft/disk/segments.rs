//! The segment files of openraft's log. New ones are added at the end, and old ones are removed from the front.
//!
//! A new segment is filled with zeros, so that a write changes neither the size of the file nor its block allocation.
//! The alternatives were slower with entries of 200 bytes. Appending to a growing file took 1.3 times as long for
//! single entries, and 2.2 times for batches of 64. For redb, the factors were 1.9 and 3.8. Preallocated space is as
//! fast as zeros, but not every system offers it.

use std::collections::VecDeque;
use std::fs;
use std::path::{Path, PathBuf};

use super::files;
use super::record::{RaftLogRecord, SegmentBase};
use crate::agent::raft::LogId;
use crate::wal::frame::align;
use crate::wal::{FileFormat, FileSize, LogFile, Result, WalFrame, create_directory, io_error, sync_directory};

/// Size of a segment, unless one frame needs more.
pub(super) const SEGMENT_BYTES: u64 = 4 << 20;
/// Room for the first frame of a segment, which is small.
const FIRST_FRAME_BYTES: u64 = 4096;

pub(super) const FORMAT: FileFormat = FileFormat {
    magic: *b"AGSHRLOG",
    remedy: files::REMEDY,
};

/// The segments of an open log. They are written in frames, each of which holds the records of one write.
#[derive(Debug)]
pub(super) struct SegmentFiles {
    pub(super) directory: PathBuf,
    /// Size of new segments.
    pub(super) size: u64,
    /// True if each frame is synced to the device.
    pub(super) sync: bool,
    /// Complete segments, oldest first.
    pub(super) closed: VecDeque<ClosedSegment>,
    pub(super) active: ActiveSegment,
    /// First record of the next segment.
    pub(super) base: SegmentBase,
}

/// A complete segment.
#[derive(Clone, Copy, Debug)]
pub(super) struct ClosedSegment {
    pub(super) number: u64,
    /// Highest index of its entries.
    pub(super) highest: Option<u64>,
}

/// The segment being written.
#[derive(Debug)]
pub(super) struct ActiveSegment {
    pub(super) number: u64,
    pub(super) file: LogFile,
    /// Highest index of its entries.
    pub(super) highest: Option<u64>,
}

pub(super) fn segment_path(directory: &Path, number: u64) -> PathBuf {
    directory.join(format!("{number:010}.segment"))
}

/// Path of the file with the number of the newest segment.
pub(super) fn newest_segment_path(directory: &Path) -> PathBuf {
    directory.join("newest")
}

impl SegmentFiles {
    /// Creates the first segment of a new agent.
    pub(super) fn create(directory: &Path, size: u64) -> Result<()> {
        create_directory(directory)?;
        let number: u64 = 1;
        let first_frame = 1;
        new_segment(directory, number, first_frame, &SegmentBase::default(), size)?;
        files::write_checksummed(&newest_segment_path(directory), &number)
    }

    /// Writes a frame; `highest` is the highest index of its entries.
    pub(super) fn write(&mut self, frame: &mut WalFrame, highest: Option<u64>) -> Result<()> {
        if !self.active.file.has_room_for(frame) {
            self.rotate(frame.length())?;
        }

        self.active.file.append(frame, self.sync)?;
        self.active.highest = self.active.highest.max(highest);
        Ok(())
    }

    /// Closes the active segment and starts one with room for a frame of this length.
    fn rotate(&mut self, frame_length: u64) -> Result<()> {
        // The new segment begins with a summary of the old ones, so these have to be durable.
        self.active.file.sync()?;

        let number = self.active.number + 1;
        let size = self.size.max(align(frame_length) + FIRST_FRAME_BYTES);
        let next = new_segment(&self.directory, number, self.active.file.next_frame(), &self.base, size)?;
        files::write_checksummed(&newest_segment_path(&self.directory), &number)?;

        let old = std::mem::replace(&mut self.active, next);
        self.closed.push_back(ClosedSegment {
            number: old.number,
            highest: old.highest,
        });
        Ok(())
    }

    /// Called after a durable purge. Removes the segments that contain only purged entries.
    pub(super) fn remove_purged(&mut self, upto: LogId) -> Result<()> {
        self.base.purged = self.base.purged.max(Some(upto));
        while let Some(oldest) = self.closed.front()
            && oldest.highest.is_none_or(|highest| highest <= upto.index)
        {
            let path = segment_path(&self.directory, oldest.number);
            fs::remove_file(&path).map_err(io_error("remove", &path))?;
            // The removals are synced one by one, so that a crash leaves no gap between segments.
            sync_directory(&self.directory)?;
            self.closed.pop_front();
        }

        Ok(())
    }
}

/// Creates a durable segment with its first frame and zeros.
fn new_segment(
    directory: &Path,
    number: u64,
    first_frame: u64,
    base: &SegmentBase,
    size: u64,
) -> Result<ActiveSegment> {
    let path = segment_path(directory, number);
    let frame = WalFrame::new([RaftLogRecord::Base(*base)]);
    Ok(ActiveSegment {
        number,
        file: LogFile::create(&path, FORMAT, FileSize::Fixed(size), first_frame, [frame])?,
        highest: None,
    })
}
