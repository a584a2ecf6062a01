//! A log file: a header, and frames with consecutive numbers.
//!
//! A new file comes from `LogFile::create`. An existing one has to go through `replay`, which finds the end of its
//! complete frames without changing it. `ReplayedFile::reopen` then removes a torn frame and allows appending.

use std::fs::{self, File, OpenOptions};
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use agencysh_os::atomic_file;

use super::frame::{self, FrameRead, ZEROS, align};
use super::{DataDirectoryError, FileFormat, Result, WalFrame, io_error, read_u64};

/// Bytes before the first frame: a file header with the [`FileSize`].
const FILE_HEADER_BYTES: usize = 24;

/// How a log file gets its space.
#[derive(Clone, Copy, Debug)]
pub(crate) enum FileSize {
    /// The file is created with this many zero bytes. That makes syncs faster, and truncation detectable.
    Fixed(u64),
    /// The file grows with each frame.
    Growing,
}

impl FileSize {
    /// The field in the file header, where 0 stands for a growing file.
    fn encode(self) -> [u8; 8] {
        match self {
            Self::Fixed(size) => size.to_le_bytes(),
            Self::Growing => [0; 8],
        }
    }

    fn decode(field: &[u8]) -> Self {
        match read_u64(field) {
            0 => Self::Growing,
            size => Self::Fixed(size),
        }
    }
}

/// A log file that is open for appending.
#[derive(Debug)]
pub(crate) struct LogFile {
    path: PathBuf,
    file: File,
    size: FileSize,
    /// Position of the next frame.
    end: u64,
    next_frame: u64,
}

impl LogFile {
    /// Creates or replaces a file, atomically and durably. Its `frames` are numbered from `first_frame`.
    pub(crate) fn create(
        path: &Path,
        format: FileFormat,
        size: FileSize,
        first_frame: u64,
        frames: impl IntoIterator<Item = io::Result<WalFrame>>,
    ) -> Result<Self> {
        let mut end = FILE_HEADER_BYTES as u64;
        let mut next_frame = first_frame;
        let file = atomic_file::write_with(path, 0o644, |file| {
            if let FileSize::Fixed(size) = size {
                fill_with_zeros(file, 0..size)?;
            }
            file.write_all_at(&format.header(&size.encode()), 0)?;

            for frame in frames {
                end = write_frame(file, end, &mut frame?, next_frame)?;
                next_frame += 1;
            }
            Ok(())
        });

        Ok(Self {
            path: path.to_owned(),
            file: file.map_err(io_error("write", path))?,
            size,
            end,
            next_frame,
        })
    }

    /// Appends a frame, which then survives a crash of the process; with `sync`, also a crash of the machine. A crash
    /// does not damage earlier frames.
    pub(crate) fn append(&mut self, frame: &mut WalFrame, sync: bool) -> Result<()> {
        let written = write_frame(&self.file, self.end, frame, self.next_frame);
        self.end = written.map_err(io_error("write", &self.path))?;
        self.next_frame += 1;

        if sync {
            self.sync()?;
        }
        Ok(())
    }

    /// Waits until all frames are on the device.
    pub(crate) fn sync(&self) -> Result<()> {
        self.file.sync_data().map_err(io_error("sync", &self.path))
    }

    pub(crate) fn has_room_for(&self, frame: &WalFrame) -> bool {
        match self.size {
            FileSize::Fixed(size) => self.end + frame.length() <= size,
            FileSize::Growing => true,
        }
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// Position of the next frame.
    pub(crate) fn end(&self) -> u64 {
        self.end
    }

    /// Sequence number of the next frame.
    pub(crate) fn next_frame(&self) -> u64 {
        self.next_frame
    }
}

fn fill_with_zeros(file: &File, range: Range<u64>) -> io::Result<()> {
    for offset in (range.start..range.end).step_by(ZEROS.len()) {
        let length = ZEROS.len().min((range.end - offset) as usize);
        file.write_all_at(&ZEROS[..length], offset)?;
    }
    Ok(())
}

/// Returns the position of the next frame.
fn write_frame(file: &File, position: u64, frame: &mut WalFrame, number: u64) -> io::Result<u64> {
    file.write_all_at(frame.seal(number), position)?;
    Ok(align(position + frame.length()))
}

/// Reason why the owner of a log rejects a record; it becomes part of [`DataDirectoryError::Damaged`].
pub(crate) type RecordError = Box<dyn std::error::Error>;

/// Passes the JSON of each record in a file to `apply`, and whether it is in the file's first frame. If the file
/// continues another, `first_frame` is the number that this frame must have.
///
/// An incomplete last frame is skipped; see [`ReplayedFile::torn_at`]. Any other irregularity is an error.
pub(crate) fn replay(
    path: &Path,
    format: FileFormat,
    first_frame: Option<u64>,
    mut apply: impl FnMut(&[u8], bool) -> Result<(), RecordError>,
) -> Result<ReplayedFile> {
    let bytes = fs::read(path).map_err(io_error("read", path))?;
    let size = read_header(path, format, &bytes)?;

    let mut replayed = ReplayedFile {
        path: path.to_owned(),
        format,
        size,
        end: FILE_HEADER_BYTES,
        next_frame: first_frame,
        is_torn: false,
    };
    loop {
        // A growing file ends before the padding of its last frame.
        let rest = bytes.get(replayed.end..).unwrap_or_default();
        let (number, payload) = match frame::read(rest) {
            FrameRead::Frame { number, payload } => (number, payload),
            FrameRead::End => return Ok(replayed),
            FrameRead::Torn => {
                replayed.is_torn = true;
                return Ok(replayed);
            }
            FrameRead::Damaged => return Err(replayed.damaged("wrong checksum")),
        };
        if replayed.next_frame.is_some_and(|expected| expected != number) {
            return Err(replayed.damaged("a frame is missing before this one"));
        }

        let is_first_frame = !replayed.has_frames();
        for record in frame::records(payload) {
            apply(record, is_first_frame).map_err(|reason| replayed.damaged(reason.to_string()))?;
        }
        replayed.next_frame = Some(number + 1);
        replayed.end = align((replayed.end + frame::HEADER_BYTES + payload.len()) as u64) as usize;
    }
}

/// Validates the header of a file and returns the size that it declares. A file of a fixed size must have that length.
fn read_header(path: &Path, format: FileFormat, bytes: &[u8]) -> Result<FileSize> {
    let size = FileSize::decode(format.check_header(path, bytes, FILE_HEADER_BYTES)?);
    if let FileSize::Fixed(size) = size
        && size != bytes.len() as u64
    {
        let reason = format!("expected {size} bytes, found {}", bytes.len());
        return Err(format.damaged(path, bytes.len(), reason));
    }
    Ok(size)
}

/// A log file that [`replay`] has read.
#[derive(Debug)]
pub(crate) struct ReplayedFile {
    path: PathBuf,
    format: FileFormat,
    size: FileSize,
    /// Position after the last complete frame.
    end: usize,
    /// `None` if the file has no frame and continues no other file. The numbers then start at 1.
    next_frame: Option<u64>,
    is_torn: bool,
}

impl ReplayedFile {
    /// Returns whether there is a complete frame.
    pub(crate) fn has_frames(&self) -> bool {
        self.end > FILE_HEADER_BYTES
    }

    /// Position of the incomplete frame at the end, if there is one.
    pub(crate) fn torn_at(&self) -> Option<usize> {
        if self.is_torn { Some(self.end) } else { None }
    }

    /// Sequence number of the next frame.
    pub(crate) fn next_frame(&self) -> u64 {
        self.next_frame.unwrap_or(1)
    }

    /// The error for what follows the last complete frame.
    pub(crate) fn damaged(&self, reason: impl Into<String>) -> DataDirectoryError {
        self.format.damaged(&self.path, self.end, reason)
    }

    /// Opens the file for appending, and removes an incomplete frame.
    pub(crate) fn reopen(self) -> Result<LogFile> {
        let file = OpenOptions::new().write(true).open(&self.path);
        let file = file.map_err(io_error("open", &self.path))?;
        if self.is_torn {
            self.remove_torn_frame(&file).map_err(io_error("repair", &self.path))?;
        }

        Ok(LogFile {
            file,
            size: self.size,
            end: self.end as u64,
            next_frame: self.next_frame(),
            path: self.path,
        })
    }

    fn remove_torn_frame(&self, file: &File) -> io::Result<()> {
        let FileSize::Fixed(size) = self.size else {
            file.set_len(self.end as u64)?;
            return file.sync_all();
        };

        for range in erase_steps(self.end as u64, size) {
            fill_with_zeros(file, range)?;
            file.sync_data()?;
        }
        Ok(())
    }
}

/// The ranges to fill with zeros, with a sync after each, to remove a torn frame from a file of a fixed size.
///
/// A crash may come at any time, so the file keeps its size. The magic is erased first, which is atomic because it lies
/// within a sector. Without it, the frame counts as torn, whichever of the other sectors reach the device.
fn erase_steps(frame_start: u64, size: u64) -> [Range<u64>; 2] {
    let magic_end = size.min(frame_start + frame::MAGIC.len() as u64);
    [frame_start..magic_end, magic_end..size]
}

#[cfg(test)]
mod tests {
    use super::*;

    const FORMAT: FileFormat = FileFormat {
        magic: *b"testfile",
        remedy: "",
    };
    const SECTOR_BYTES: u64 = 512;
    const SECTORS: u64 = 4;
    const SIZE: u64 = SECTORS * SECTOR_BYTES;

    #[test]
    fn a_crash_during_the_removal_of_a_torn_frame_is_recoverable() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("log");
        // The second frame begins 8 bytes before the end of a sector.
        let first = WalFrame::new(["x".repeat(453)]);
        let mut log = LogFile::create(&path, FORMAT, FileSize::Fixed(SIZE), 1, [first]).unwrap();
        let start = log.end();
        assert_eq!(start, SECTOR_BYTES - 8);
        let repaired = fs::read(&path).unwrap();

        let mut second = WalFrame::new(["y".repeat(1400)]).unwrap();
        log.append(&mut second, false).unwrap();
        fill_with_zeros(&log.file, SIZE - 300..SIZE).unwrap();
        let mut before_step = fs::read(&path).unwrap();

        for step in erase_steps(start, SIZE) {
            // Each bit stands for one sector that has reached the device.
            for written in 0..1_u32 << SECTORS {
                let mut crashed = before_step.clone();
                for at in step.clone().filter(|at| written & (1 << (at / SECTOR_BYTES)) != 0) {
                    crashed[at as usize] = 0;
                }
                log.file.write_all_at(&crashed, 0).unwrap();

                let replayed = replay(&path, FORMAT, None, |_, _| Ok(())).unwrap();
                assert_eq!(replayed.reopen().unwrap().end(), start);
                assert!(fs::read(&path).unwrap() == repaired, "{step:?}, sectors {written:b}");
            }
            before_step[step.start as usize..step.end as usize].fill(0);
        }
    }
}
