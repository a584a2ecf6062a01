//! Frames: each is one write to a log file.
//!
//! A frame has a header of 24 bytes and a payload without zero bytes (lines of JSON). After the last frame
//! the file ends, or contains zeros. So an incomplete write can be distinguished from later damage.
//!
//! That difference decides whether a server can start. A *torn* frame is a last write that a crash interrupted, and is
//! dropped. A *damaged* frame may have been complete once, so dropping it could lose acknowledged records. `WalFrame`
//! builds a frame, and `read` tells these cases apart.

use std::io;
use std::ops::Range;

use serde::Serialize;

use super::{read_u32, read_u64};

// The layout of a header; numbers are little-endian.
const MAGIC_FIELD: Range<usize> = 0..4;
const PAYLOAD_LENGTH: Range<usize> = 4..8;
const FRAME_NUMBER: Range<usize> = 8..16;
const PAYLOAD_CHECKSUM: Range<usize> = 16..20;
/// Covers the bytes before it.
const HEADER_CHECKSUM: Range<usize> = 20..24;

pub(super) const HEADER_BYTES: usize = HEADER_CHECKSUM.end;
pub(super) const MAGIC: [u8; 4] = *b"\xA6frm";

/// Frames begin at multiples of this.
const ALIGNMENT: u64 = 8;

/// Devices write sectors of this size, or multiples of it, atomically.
const SECTOR_BYTES: usize = 512;

/// Unwritten space is written and compared in blocks of this size.
pub(super) static ZEROS: [u8; 8192] = [0; 8192];

const MAX_PAYLOAD_BYTES: usize = u32::MAX as usize;

/// The next position at which a frame can begin.
pub(crate) fn align(position: u64) -> u64 {
    position.next_multiple_of(ALIGNMENT)
}

/// Records that are written together: after a crash, a log has all of them or none.
#[derive(Debug)]
pub(crate) struct WalFrame {
    /// Room for the header, and the payload.
    bytes: Vec<u8>,
}

impl Default for WalFrame {
    fn default() -> Self {
        Self {
            bytes: vec![0; HEADER_BYTES],
        }
    }
}

impl WalFrame {
    /// A frame with these records.
    pub(crate) fn new(records: impl IntoIterator<Item: Serialize>) -> io::Result<Self> {
        let mut frame = Self::default();
        frame.add(records)?;
        Ok(frame)
    }

    /// Adds all records, or none of them if there is an error.
    pub(crate) fn add(&mut self, records: impl IntoIterator<Item: Serialize>) -> io::Result<()> {
        let before = self.bytes.len();
        let added = records.into_iter().try_for_each(|record| self.encode(&record));
        if added.is_err() {
            self.bytes.truncate(before);
        }
        added
    }

    fn encode(&mut self, record: &impl Serialize) -> io::Result<()> {
        serde_json::to_writer(&mut self.bytes, record)?;
        self.bytes.push(b'\n');
        if self.bytes.len() - HEADER_BYTES > MAX_PAYLOAD_BYTES {
            return Err(io::ErrorKind::FileTooLarge.into());
        }
        Ok(())
    }

    /// Length in a file, including the header.
    pub(crate) fn length(&self) -> u64 {
        self.bytes.len() as u64
    }

    pub(crate) fn has_records(&self) -> bool {
        self.bytes.len() > HEADER_BYTES
    }

    /// Removes the records, and keeps at most `max_capacity` bytes of memory for the next ones.
    pub(crate) fn clear(&mut self, max_capacity: usize) {
        self.bytes.truncate(HEADER_BYTES);
        self.bytes.shrink_to(max_capacity);
    }

    /// The bytes to write, for the frame with this sequence number.
    pub(super) fn seal(&mut self, number: u64) -> &[u8] {
        write_header(&mut self.bytes, number);
        &self.bytes
    }
}

/// Writes the header of a frame whose payload begins at [`HEADER_BYTES`].
fn write_header(frame: &mut [u8], number: u64) {
    let (header, payload) = frame.split_at_mut(HEADER_BYTES);
    // `WalFrame::add` rejects a payload whose length does not fit.
    let length = u32::try_from(payload.len()).unwrap_or(u32::MAX);
    header[MAGIC_FIELD].copy_from_slice(&MAGIC);
    header[PAYLOAD_LENGTH].copy_from_slice(&length.to_le_bytes());
    header[FRAME_NUMBER].copy_from_slice(&number.to_le_bytes());
    header[PAYLOAD_CHECKSUM].copy_from_slice(&crc32fast::hash(payload).to_le_bytes());

    let checksum = crc32fast::hash(&header[..HEADER_CHECKSUM.start]);
    header[HEADER_CHECKSUM].copy_from_slice(&checksum.to_le_bytes());
}

#[derive(Clone, Copy, Debug)]
struct FrameHeader {
    length: usize,
    number: u64,
    checksum: u32,
}

impl FrameHeader {
    /// The header at the start of `bytes`, if it is complete and valid.
    fn read(bytes: &[u8]) -> Option<Self> {
        let bytes = bytes.get(..HEADER_BYTES)?;
        let covered = &bytes[..HEADER_CHECKSUM.start];
        if bytes[MAGIC_FIELD] != MAGIC || read_u32(&bytes[HEADER_CHECKSUM]) != crc32fast::hash(covered) {
            return None;
        }
        Some(Self {
            length: read_u32(&bytes[PAYLOAD_LENGTH]) as usize,
            number: read_u64(&bytes[FRAME_NUMBER]),
            checksum: read_u32(&bytes[PAYLOAD_CHECKSUM]),
        })
    }

    /// The payload, if it is complete and has the right checksum.
    fn payload(self, bytes: &[u8]) -> Option<&[u8]> {
        let payload = bytes.get(HEADER_BYTES..)?.get(..self.length)?;
        if crc32fast::hash(payload) != self.checksum {
            return None;
        }
        Some(payload)
    }
}

/// Result of reading a frame.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum FrameRead<'a> {
    /// A complete frame.
    Frame { number: u64, payload: &'a [u8] },
    /// There is no further frame.
    End,
    /// An incomplete write, with nothing after it.
    Torn,
    /// Anything else.
    Damaged,
}

/// Reads a frame at the start of `bytes`, which extend to the end of the file.
pub(super) fn read(bytes: &[u8]) -> FrameRead<'_> {
    let header = FrameHeader::read(bytes);
    if let Some(header) = header
        && let Some(payload) = header.payload(bytes)
    {
        return FrameRead::Frame {
            number: header.number,
            payload,
        };
    }

    if bytes.chunks(ZEROS.len()).all(|block| ZEROS.starts_with(block)) {
        return FrameRead::End;
    }

    // A frame is written only after the previous one is on disk, so a torn frame has no valid one after it.
    if contains_valid_frame(bytes) || !is_torn(bytes, header) {
        return FrameRead::Damaged;
    }
    FrameRead::Torn
}

/// Returns whether an invalid last frame is an incomplete write. `header` is `None` if it is invalid itself.
///
/// The sectors of a write may reach the device in any order, and those that did not read as zeros. So a frame is torn
/// if it has zeros where a complete one would not, rather than just wrong bytes.
fn is_torn(bytes: &[u8], header: Option<FrameHeader>) -> bool {
    let written = bytes.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
    let length = match header {
        Some(header) => HEADER_BYTES + header.length,
        None if written < HEADER_BYTES => HEADER_BYTES,
        // A sector boundary may fall within the header, so that only one part of it was written.
        None => return bytes[MAGIC_FIELD] == [0; 4] || bytes[HEADER_CHECKSUM] == [0; 4],
    };

    // An interrupted write cannot have left data behind its own frame.
    if written > length {
        return false;
    }
    // A payload has no zero bytes, so zeros at its end or in a whole sector mark a part that was never written.
    written < length || has_unwritten_sector(&bytes[..length])
}

/// Returns whether there are as many zeros in a row as in an unwritten sector.
fn has_unwritten_sector(frame: &[u8]) -> bool {
    let mut zeros = 0;
    for byte in frame {
        zeros = if *byte == 0 { zeros + 1 } else { 0 };
        if zeros >= SECTOR_BYTES {
            return true;
        }
    }
    false
}

/// Returns whether a complete frame begins anywhere in `bytes`.
fn contains_valid_frame(bytes: &[u8]) -> bool {
    (0..bytes.len().saturating_sub(HEADER_BYTES))
        .filter(|start| bytes[*start] == MAGIC[0])
        .map(|start| &bytes[start..])
        .any(|frame| {
            FrameHeader::read(frame)
                .and_then(|header| header.payload(frame))
                .is_some()
        })
}

/// The records of a payload, as JSON.
pub(super) fn records(payload: &[u8]) -> impl Iterator<Item = &[u8]> {
    payload.split(|byte| *byte == b'\n').filter(|line| !line.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn frame(number: u64, payload: &[u8]) -> Vec<u8> {
        let mut frame = vec![0; HEADER_BYTES];
        frame.extend_from_slice(payload);
        write_header(&mut frame, number);
        frame
    }

    fn zeros(mut bytes: Vec<u8>) -> Vec<u8> {
        bytes.resize(bytes.len() + 2000, 0);
        bytes
    }

    #[test]
    fn records_are_added_together_or_not_at_all() {
        use std::collections::BTreeMap;

        let mut frame = WalFrame::new([1, 2]).unwrap();
        // JSON has no keys that are arrays
        let unencodable = BTreeMap::from([([1], 1)]);
        frame.add([BTreeMap::new(), unencodable]).unwrap_err();

        let payload = b"1\n2\n";
        assert_eq!(read(frame.seal(7)), FrameRead::Frame { number: 7, payload });
    }

    #[test]
    fn frames_come_back_and_zeros_end_them() {
        let bytes = zeros(frame(7, b"payload"));
        assert_eq!(
            read(&bytes),
            FrameRead::Frame {
                number: 7,
                payload: b"payload"
            }
        );
        assert_eq!(read(&bytes[HEADER_BYTES + 7..]), FrameRead::End);
        assert_eq!(read(&[]), FrameRead::End);
    }

    #[test]
    fn a_frame_cut_short_anywhere_is_torn() {
        let whole = frame(7, &[b'x'; 1200]);
        for end in 1..whole.len() {
            assert_eq!(read(&whole[..end]), FrameRead::Torn, "file ends after {end}");
            assert_eq!(
                read(&zeros(whole[..end].to_vec())),
                FrameRead::Torn,
                "zeros after {end}"
            );
        }
    }

    #[test]
    fn a_frame_without_one_of_its_sectors_is_torn() {
        let whole = zeros(frame(7, &[b'x'; 1800]));
        for sector in 0..3 {
            let mut torn = whole.clone();
            torn[sector * SECTOR_BYTES..][..SECTOR_BYTES].fill(0);
            assert_eq!(read(&torn), FrameRead::Torn, "{sector}");
        }
    }

    #[test]
    fn a_header_that_was_half_written_is_torn() {
        let whole = zeros(frame(7, &[b'x'; 1200]));
        for end in (ALIGNMENT as usize..HEADER_BYTES).step_by(ALIGNMENT as usize) {
            for missing in [0..end, end..end + SECTOR_BYTES] {
                let mut torn = whole.clone();
                torn[missing.clone()].fill(0);
                assert_eq!(read(&torn), FrameRead::Torn, "{missing:?}");
            }
        }
    }

    #[test]
    fn any_flipped_bit_is_damage() {
        let whole = zeros(frame(7, b"{\"a\":1}"));
        for bit in 0..(HEADER_BYTES + 7) * 8 {
            let mut damaged = whole.clone();
            damaged[bit / 8] ^= 1 << (bit % 8);
            assert_eq!(read(&damaged), FrameRead::Damaged, "bit {bit}");
        }
    }

    #[test]
    fn a_bad_frame_before_a_good_one_is_damage() {
        let mut bytes = frame(7, b"first");
        let length = bytes.len();
        bytes.extend(frame(8, b"second"));
        for at in 0..length {
            let mut damaged = bytes.clone();
            damaged[at..length].fill(0);
            assert_eq!(read(&damaged), FrameRead::Damaged, "from {at}");
        }
    }
}
