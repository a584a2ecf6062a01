//! Frames: each is one write to a segment.
//!
//! A frame has a header of 24 bytes and a payload without zero bytes (lines of JSON). After the last frame
//! a segment contains zeros. So an incomplete write can be distinguished from later damage.

use serde::{Deserialize, Serialize};

use super::files::{read_u32, read_u64};
use crate::agent::raft::{Entry, LogId, decode_any_depth};

/// Magic, payload length, frame number, checksum of the payload, checksum of all these; numbers are
/// little-endian.
pub(super) const HEADER_BYTES: usize = 24;
const MAGIC: [u8; 4] = *b"\xA6frm";

/// Frames begin at multiples of this.
pub(super) const ALIGNMENT: u64 = 8;

/// Devices write sectors of this size, or multiples of it, atomically.
const SECTOR_BYTES: usize = 512;

/// Unwritten space is written and compared in blocks of this size.
pub(super) static ZEROS: [u8; 8192] = [0; 8192];

pub(super) const MAX_PAYLOAD_BYTES: usize = u32::MAX as usize;

/// Writes the header of a frame whose payload begins at [`HEADER_BYTES`].
pub(super) fn write_header(frame: &mut [u8], number: u64) {
    let (header, payload) = frame.split_at_mut(HEADER_BYTES);
    let length = u32::try_from(payload.len()).unwrap_or(u32::MAX);
    header[..4].copy_from_slice(&MAGIC);
    header[4..8].copy_from_slice(&length.to_le_bytes());
    header[8..16].copy_from_slice(&number.to_le_bytes());
    header[16..20].copy_from_slice(&crc32fast::hash(payload).to_le_bytes());
    let checksum = crc32fast::hash(&header[..20]);
    header[20..24].copy_from_slice(&checksum.to_le_bytes());
}

#[derive(Clone, Copy, Debug)]
struct FrameHeader {
    length: usize,
    number: u64,
    checksum: u32,
}

impl FrameHeader {
    fn read(bytes: &[u8]) -> Option<Self> {
        let bytes = bytes.get(..HEADER_BYTES)?;
        if bytes[..4] != MAGIC || read_u32(&bytes[20..]) != crc32fast::hash(&bytes[..20]) {
            return None;
        }
        Some(Self {
            length: read_u32(&bytes[4..8]) as usize,
            number: read_u64(&bytes[8..16]),
            checksum: read_u32(&bytes[16..20]),
        })
    }

    /// The payload, if it is complete and has the right checksum.
    fn payload(self, bytes: &[u8]) -> Option<&[u8]> {
        let payload = bytes.get(HEADER_BYTES..)?.get(..self.length)?;
        (crc32fast::hash(payload) == self.checksum).then_some(payload)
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

/// Reads a frame at the start of `bytes`, which extend to the end of the segment.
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

    // a frame is written only after the previous one is on disk
    if contains_valid_frame(bytes) || !is_torn(bytes, header) {
        return FrameRead::Damaged;
    }
    FrameRead::Torn
}

/// Returns whether an invalid last frame is an incomplete write.
fn is_torn(bytes: &[u8], header: Option<FrameHeader>) -> bool {
    let written = bytes.iter().rposition(|b| *b != 0).map_or(0, |last| last + 1);
    let length = match header {
        Some(header) => HEADER_BYTES + header.length,
        None if written < HEADER_BYTES => HEADER_BYTES,
        // a sector may end within the header, with one part of it not written
        None => return bytes[..4] == [0; 4] || bytes[20..HEADER_BYTES] == [0; 4],
    };
    // `None` if the segment ends within the frame
    written <= length
        && bytes
            .get(..length)
            .is_none_or(|frame| written < length || has_unwritten_sector(frame))
}

/// Returns whether there are as many zeros in a row as in an unwritten sector.
fn has_unwritten_sector(frame: &[u8]) -> bool {
    let mut zeros = 0;
    frame.iter().any(|byte| {
        zeros = if *byte == 0 { zeros + 1 } else { 0 };
        zeros >= SECTOR_BYTES
    })
}

fn contains_valid_frame(bytes: &[u8]) -> bool {
    let starts = (0..bytes.len().saturating_sub(HEADER_BYTES)).filter(|at| bytes[*at] == MAGIC[0]);
    let mut frames = starts.map(|at| &bytes[at..]);
    frames.any(|frame| FrameHeader::read(frame).and_then(|h| h.payload(frame)).is_some())
}

/// A change of the log.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum RaftLogRecord {
    /// First record of every segment: a summary of earlier segments.
    Base(SegmentBase),
    Entry(Entry),
    /// Removes the entries from this index on.
    Truncate(u64),
    /// Removes the entries up to this one.
    Purge(LogId),
    /// The entries up to this one are committed.
    Committed(LogId),
}

/// Summary of earlier segments, which may be removed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct SegmentBase {
    /// Last purged entry.
    pub(super) purged: Option<LogId>,
    /// Last entry known to be committed.
    pub(super) committed: Option<LogId>,
}

/// Appends a record to the payload of a frame.
pub(super) fn encode_record(frame: &mut Vec<u8>, record: &RaftLogRecord) -> serde_json::Result<()> {
    serde_json::to_writer(&mut *frame, record)?;
    frame.push(b'\n');
    Ok(())
}

/// The records of a payload.
pub(super) fn decode_records(payload: &[u8]) -> impl Iterator<Item = serde_json::Result<RaftLogRecord>> {
    payload
        .split(|b| *b == b'\n')
        .filter(|line| !line.is_empty())
        .map(decode_any_depth)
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
