//! The segment files of openraft's log: written at the end, removed at the beginning.

use std::collections::VecDeque;
use std::fs::{self, File};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use super::files::{self, io_error, rename_into_place, sync_directory, temporary_path};
use super::frame::{self, ALIGNMENT, HEADER_BYTES, RaftLogRecord, SegmentBase, ZEROS};
use super::{DataDirectoryError, Result};
use crate::agent::raft::LogId;

/// Size of a segment, unless one frame needs more.
pub(super) const SEGMENT_BYTES: u64 = 4 << 20;

/// Bytes before the first frame: a file header with the size of the file.
pub(super) const SEGMENT_HEADER_BYTES: usize = 24;
const MAGIC: [u8; 8] = *b"AGSHRLOG";

/// The segments of a log.
#[derive(Debug)]
pub(super) struct Segments {
    pub(super) directory: PathBuf,
    /// Size of new segments.
    pub(super) size: u64,
    /// True if each frame is synced to the device.
    pub(super) sync: bool,
    /// Complete segments, oldest first.
    pub(super) closed: VecDeque<ClosedSegment>,
    pub(super) active: ActiveSegment,
    /// Number of the next frame, counted from the agent's first.
    pub(super) next_frame: u64,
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
    pub(super) path: PathBuf,
    pub(super) file: File,
    /// Position of the next frame.
    pub(super) end: u64,
    pub(super) size: u64,
    pub(super) highest: Option<u64>,
}

pub(super) fn segment_path(directory: &Path, number: u64) -> PathBuf {
    directory.join(format!("{number:010}.segment"))
}

/// Path of the file with the number of the newest segment.
pub(super) fn newest_segment_path(directory: &Path) -> PathBuf {
    directory.join("newest")
}

/// The next position at which a frame can begin.
pub(super) fn align(position: u64) -> u64 {
    position.next_multiple_of(ALIGNMENT)
}

/// Checks the header of a segment, and that it has its original size.
pub(super) fn check_segment_header(path: &Path, bytes: &[u8]) -> Result<()> {
    let size = files::check_file_header(path, bytes, MAGIC, SEGMENT_HEADER_BYTES)?;
    let size = files::read_u64(size);
    if bytes.len() as u64 != size {
        let reason = format!("expected {size} bytes, found {}", bytes.len());
        return Err(DataDirectoryError::damaged(path, bytes.len(), reason));
    }
    Ok(())
}

impl Segments {
    /// Creates the first segment of a new agent.
    pub(super) fn create(directory: &Path, size: u64) -> Result<()> {
        files::create_directory(directory)?;
        new_segment(directory, 1, 1, &SegmentBase::default(), size)?;
        files::write_checksummed(&newest_segment_path(directory), &1_u64)
    }

    /// Writes a frame whose payload begins at [`HEADER_BYTES`]; `highest` is the highest index of its
    /// entries. A crash does not damage earlier frames.
    pub(super) fn write(&mut self, frame: &mut [u8], highest: Option<u64>) -> Result<()> {
        let length = frame.len() as u64;
        if self.active.end + length > self.active.size {
            self.rotate(length)?;
        }
        frame::write_header(frame, self.next_frame);
        let active = &mut self.active;
        active
            .file
            .write_all_at(frame, active.end)
            .map_err(io_error("write", &active.path))?;
        if self.sync {
            active.file.sync_data().map_err(io_error("sync", &active.path))?;
        }
        active.end = align(active.end + length);
        active.highest = active.highest.max(highest);
        self.next_frame += 1;
        Ok(())
    }

    fn rotate(&mut self, frame_length: u64) -> Result<()> {
        let number = self.active.number + 1;
        // with room for the first frame, which is small
        let size = self.size.max(align(frame_length) + 4096);
        // the new segment begins with a summary of the old ones, so these have to be durable
        self.active
            .file
            .sync_data()
            .map_err(io_error("sync", &self.active.path))?;
        let next = new_segment(&self.directory, number, self.next_frame, &self.base, size)?;
        files::write_checksummed(&newest_segment_path(&self.directory), &number)?;

        let old = std::mem::replace(&mut self.active, next);
        self.closed.push_back(ClosedSegment {
            number: old.number,
            highest: old.highest,
        });
        self.next_frame += 1;
        Ok(())
    }

    /// Called after a durable purge; removes the segments without other entries.
    pub(super) fn remove_purged(&mut self, upto: LogId) -> Result<()> {
        self.base.purged = self.base.purged.max(Some(upto));
        while let Some(oldest) = self.closed.front()
            && oldest.highest.is_none_or(|highest| highest <= upto.index)
        {
            let path = segment_path(&self.directory, oldest.number);
            fs::remove_file(&path).map_err(io_error("remove", &path))?;
            // one by one, so that a crash leaves no gap between segments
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
    let incomplete = temporary_path(&path);
    let mut first = vec![0; HEADER_BYTES];
    frame::encode_record(&mut first, &RaftLogRecord::Base(*base)).map_err(|e| io_error("encode", &path)(e.into()))?;
    frame::write_header(&mut first, first_frame);
    let create = || {
        let file = File::create(&incomplete)?;
        for offset in (0..size).step_by(ZEROS.len()) {
            file.write_all_at(&ZEROS[..ZEROS.len().min((size - offset) as usize)], offset)?;
        }
        file.write_all_at(&files::file_header(MAGIC, &size.to_le_bytes()), 0)?;
        file.write_all_at(&first, SEGMENT_HEADER_BYTES as u64)?;
        file.sync_all()?;
        Ok(file)
    };
    let file = create().map_err(io_error("write", &incomplete))?;
    rename_into_place(&path)?;
    let end = align((SEGMENT_HEADER_BYTES + first.len()) as u64);
    Ok(ActiveSegment {
        number,
        path,
        file,
        end,
        size,
        highest: None,
    })
}
