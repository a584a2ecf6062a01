//! Turns the bytes of files and of the standard input into text.
//!
//! A byte order mark selects UTF-8 or UTF-16, and is dropped. Without one, the text is UTF-8. Invalid bytes are an
//! error unless the caller asks to have them replaced. Callers add the name of the file to the error.

use std::borrow::Cow;
use std::io::{self, BufRead, Read};
use std::sync::{LazyLock, Mutex};

use encoding_rs::{Decoder, DecoderResult, Encoding, UTF_8};

/// The byte order mark in UTF-8.
pub const BYTE_ORDER_MARK: &str = "\u{feff}";

/// Bytes that are read or decoded at a time.
const BLOCK_BYTES: usize = 64 << 10;

/// Bytes that are not text. The message can follow "the file is".
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum TextError {
    /// Lines count from 1, and the offset counts bytes from 0.
    #[error("not {encoding}: invalid byte in line {line}, at offset {offset}")]
    Invalid {
        encoding: &'static str,
        line: usize,
        offset: usize,
    },
    #[error("in UTF-16 without a byte order mark; save it as UTF-8")]
    UnmarkedUtf16,
    #[error("in UTF-32; save it as UTF-8")]
    Utf32,
}

impl From<TextError> for io::Error {
    fn from(error: TextError) -> Self {
        Self::new(io::ErrorKind::InvalidData, error)
    }
}

/// Decodes any text, including one with NULs.
///
/// # Errors
/// [`TextError::Invalid`], [`TextError::Utf32`].
pub fn decode(bytes: Vec<u8>) -> Result<String, TextError> {
    // UTF-8 is not copied, since a dump can have gigabytes.
    let error = match String::from_utf8(bytes) {
        Ok(mut text) => {
            let mark_bytes = text.len() - without_mark(&text).len();
            text.drain(..mark_bytes);
            return Ok(text);
        }
        Err(error) => error,
    };

    let bytes = error.as_bytes();
    if !is_utf16(bytes) {
        let offset = error.utf8_error().valid_up_to();
        return Err(TextError::Invalid {
            encoding: UTF_8.name(),
            line: 1 + count_line_feeds(&bytes[..offset]),
            offset,
        });
    }

    // The mark of UTF-32 begins with that of UTF-16.
    check_encoding(bytes)?;

    let mut text = String::new();
    TextDecoder::default().push(bytes, true, &mut text)?;
    Ok(text)
}

/// Decodes a text whose format has no NULs, such as a script, JSON or a password.
///
/// # Errors
/// [`TextError`].
pub fn decode_document(bytes: Vec<u8>) -> Result<String, TextError> {
    check_encoding(&bytes)?;
    decode(bytes)
}

/// Decodes a text, and replaces invalid bytes with U+FFFD.
pub fn decode_lossy(bytes: &[u8]) -> Cow<'_, str> {
    UTF_8.decode(bytes).0
}

/// Appends bytes that have been read from the standard input to `text`. No bytes mean the end of the input.
///
/// # Errors
/// As [`TextDecoder::push`].
pub fn decode_stdin(bytes: &[u8], text: &mut String) -> Result<(), TextError> {
    // The input belongs to the process, and the byte order mark before its first line applies to all lines.
    static DECODER: LazyLock<Mutex<TextDecoder>> = LazyLock::new(Mutex::default);

    crate::lock(&DECODER).push(bytes, bytes.is_empty(), text)
}

/// Refuses the encodings that would be decoded without an error, but with NULs between the characters.
///
/// # Errors
/// [`TextError::UnmarkedUtf16`], [`TextError::Utf32`].
pub fn check_encoding(start: &[u8]) -> Result<(), TextError> {
    match start {
        [1..=127, 0, 1..=127, 0, ..] | [0, 1..=127, 0, 1..=127, ..] => Err(TextError::UnmarkedUtf16),
        [0xff, 0xfe, 0, 0, ..] | [0, 0, 0xfe, 0xff, ..] => Err(TextError::Utf32),
        _ => Ok(()),
    }
}

/// Returns whether bytes begin with a byte order mark of UTF-16.
pub fn is_utf16(bytes: &[u8]) -> bool {
    Encoding::for_bom(bytes).is_some_and(|(encoding, _)| encoding != UTF_8)
}

/// Drops the byte order mark of a text that another program has decoded.
pub fn without_mark(text: &str) -> &str {
    text.strip_prefix(BYTE_ORDER_MARK).unwrap_or(text)
}

fn count_line_feeds(bytes: &[u8]) -> usize {
    bytes.iter().filter(|byte| **byte == b'\n').count()
}

/// Decodes a text that arrives in pieces of any size.
pub struct TextDecoder {
    decoder: Decoder,
    /// The output of one call of `decoder`, which never grows a string.
    block: String,
    /// The position in the input, for errors.
    line: usize,
    offset: usize,
}

impl Default for TextDecoder {
    fn default() -> Self {
        Self {
            decoder: UTF_8.new_decoder(),
            block: String::with_capacity(BLOCK_BYTES),
            line: 1,
            offset: 0,
        }
    }
}

impl TextDecoder {
    /// Appends the next piece to `text`. After the last piece, a new text begins.
    ///
    /// # Errors
    /// [`TextError::Invalid`] for the first invalid byte. The piece is appended even so, with U+FFFD for such bytes.
    pub fn push(&mut self, bytes: &[u8], is_last: bool, text: &mut String) -> Result<(), TextError> {
        match self.push_replacing(bytes, is_last, text) {
            Some((_, error)) => Err(error),
            None => Ok(()),
        }
    }

    /// Returns the index in `text` of the first replacement, and its error.
    fn push_replacing(&mut self, mut bytes: &[u8], is_last: bool, text: &mut String) -> Option<(usize, TextError)> {
        let mut first_invalid = None;
        loop {
            self.block.clear();
            let (result, read) = self
                .decoder
                .decode_to_string_without_replacement(bytes, &mut self.block, is_last);
            bytes = &bytes[read..];
            text.push_str(&self.block);
            self.line += count_line_feeds(self.block.as_bytes());
            self.offset += read;

            match result {
                DecoderResult::InputEmpty => break,
                DecoderResult::OutputFull => {}
                DecoderResult::Malformed(invalid_bytes, bytes_after) => {
                    let error = TextError::Invalid {
                        encoding: self.decoder.encoding().name(),
                        line: self.line,
                        offset: self.offset.saturating_sub(usize::from(invalid_bytes + bytes_after)),
                    };
                    first_invalid = first_invalid.or(Some((text.len(), error)));
                    text.push(char::REPLACEMENT_CHARACTER);
                }
            }
        }

        // A finished decoder must not be used again, but a terminal can send more after the end of its input.
        if is_last {
            *self = Self::default();
        }
        first_invalid
    }
}

/// Reads a stream in blocks, and yields it as UTF-8. It never waits for more input while it has text.
pub struct TextReader<R> {
    source: R,
    decoder: TextDecoder,
    is_lossy: bool,
    block: Vec<u8>,
    /// The decoded block, and how many of its bytes have been consumed.
    text: String,
    consumed: usize,
    state: StreamState,
}

/// What follows the text that a [`TextReader`] holds.
#[derive(Clone, Copy, PartialEq, Eq)]
enum StreamState {
    Start,
    Open,
    End,
    Invalid(TextError),
}

impl<R: Read> TextReader<R> {
    /// Reads what [`decode_document`] accepts. After the valid text, reading fails with a wrapped [`TextError`].
    pub fn new(source: R) -> Self {
        Self {
            source,
            decoder: TextDecoder::default(),
            is_lossy: false,
            block: vec![0; BLOCK_BYTES],
            text: String::new(),
            consumed: 0,
            state: StreamState::Start,
        }
    }

    /// Replaces invalid bytes with U+FFFD.
    pub fn lossy(source: R) -> Self {
        Self {
            is_lossy: true,
            ..Self::new(source)
        }
    }

    fn read_block(&mut self) -> io::Result<()> {
        let length = self.source.read(&mut self.block)?;
        let bytes = &self.block[..length];
        if self.state == StreamState::Start
            && !self.is_lossy
            && let Err(error) = check_encoding(bytes)
        {
            self.state = StreamState::Invalid(error);
            return Ok(());
        }

        self.text.clear();
        self.consumed = 0;
        self.state = match self.decoder.push_replacing(bytes, length == 0, &mut self.text) {
            Some((index, error)) if !self.is_lossy => {
                self.text.truncate(index);
                StreamState::Invalid(error)
            }
            _ if length == 0 => StreamState::End,
            _ => StreamState::Open,
        };
        Ok(())
    }
}

impl<R: Read> BufRead for TextReader<R> {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        while self.consumed == self.text.len() {
            match self.state {
                StreamState::Start | StreamState::Open => self.read_block()?,
                StreamState::End => break,
                StreamState::Invalid(error) => return Err(error.into()),
            }
        }
        Ok(&self.text.as_bytes()[self.consumed..])
    }

    fn consume(&mut self, amount: usize) {
        self.consumed += amount;
    }
}

impl<R: Read> Read for TextReader<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.fill_buf()?.read(buffer)?;
        self.consume(length);
        Ok(length)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A text in UTF-8 without and with a byte order mark, and in both kinds of UTF-16.
    fn saved_forms(text: &str) -> [Vec<u8>; 4] {
        let marked = format!("{BYTE_ORDER_MARK}{text}");
        [
            text.as_bytes().to_vec(),
            marked.as_bytes().to_vec(),
            marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            marked.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        ]
    }

    fn decode_bytewise(bytes: &[u8]) -> Result<String, TextError> {
        let mut decoder = TextDecoder::default();
        let mut text = String::new();
        for byte in bytes.chunks(1) {
            decoder.push(byte, false, &mut text)?;
        }
        decoder.push(&[], true, &mut text)?;
        Ok(text)
    }

    #[test]
    fn the_mark_decides_and_is_dropped() {
        let longer_than_a_block = "a字😀".repeat(BLOCK_BYTES / 4);
        for text in ["", "Köln\r\n😀 \u{feff}", &longer_than_a_block] {
            for bytes in saved_forms(text) {
                assert_eq!(decode_document(bytes.clone()).unwrap(), text);
                assert_eq!(decode_lossy(&bytes), text);
                assert_eq!(io::read_to_string(TextReader::new(&bytes[..])).unwrap(), text);
            }
        }
        for bytes in saved_forms("Köln\r\n😀") {
            assert_eq!(decode_bytewise(&bytes).unwrap(), "Köln\r\n😀");
        }
    }

    #[test]
    fn invalid_bytes_are_an_error_with_their_position_or_are_replaced() {
        for (bytes, encoding, offset, replaced) in [
            (&b"a\nK\xf6ln"[..], "UTF-8", 3, "a\nK\u{fffd}ln"),
            (b"\xef\xbb\xbfa\nK\xc3", "UTF-8", 6, "a\nK\u{fffd}"),
            (b"\xff\xfea\0\n\0K\0\0\xd8l\0", "UTF-16LE", 8, "a\nK\u{fffd}l"),
            (b"\xfe\xff\0a\0\n\0K\0", "UTF-16BE", 8, "a\nK\u{fffd}"),
        ] {
            let expected = TextError::Invalid {
                encoding,
                line: 2,
                offset,
            };
            assert_eq!(decode(bytes.to_vec()), Err(expected));
            assert_eq!(decode_bytewise(bytes), Err(expected));

            let mut valid = Vec::new();
            let error = TextReader::new(bytes).read_to_end(&mut valid).unwrap_err();
            assert_eq!(error.downcast::<TextError>().unwrap(), expected);
            assert_eq!(valid, b"a\nK");

            assert_eq!(decode_lossy(bytes), replaced);
            assert_eq!(io::read_to_string(TextReader::lossy(bytes)).unwrap(), replaced);
        }
    }

    #[test]
    fn a_document_in_another_wide_encoding_is_refused() {
        for (bytes, expected) in [
            (&b"[\0]\0"[..], TextError::UnmarkedUtf16),
            (b"\0[\0]", TextError::UnmarkedUtf16),
            (b"\xff\xfe\0\0[\0\0\0", TextError::Utf32),
        ] {
            assert_eq!(decode_document(bytes.to_vec()), Err(expected));
            let error = io::read_to_string(TextReader::new(bytes)).unwrap_err();
            assert_eq!(error.downcast::<TextError>().unwrap(), expected);
        }
        assert_eq!(decode(b"\xff\xfe\0\0a\0\0\0".to_vec()), Err(TextError::Utf32));
        assert_eq!(decode(b"a\0b\0".to_vec()).unwrap(), "a\0b\0");
    }
}
