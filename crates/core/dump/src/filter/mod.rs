//! Masks secrets in response bodies on their way into an archive.
//!
//! [`Filter`] parses JSON while it streams, and masks each value as its `zone` demands. It never changes a key, and it
//! buffers at most one token. A body that is not JSON is searched for secrets like any other text.
//!
//! `Filter` holds back the bytes of an incomplete token, and `Masker` is the state machine that parses the rest. Most
//! input passes unchanged, so it is not written token by token: `Chunk::written` lags behind the parser, and the run in
//! between is copied when a value is replaced or the chunk ends. At the first syntax error, the masker switches to
//! plain text for the rest of the body.

#[cfg(test)]
mod tests;
pub(crate) mod zone;

use std::borrow::Cow;
use std::io::{self, Write};

use agencysh_logging::secrets::{DATA_MASK, mask_with};
use zone::Zone;

/// Text that is not JSON is masked in pieces of about this size.
const TEXT_PIECE_BYTES: usize = 1 << 20;

/// Maximum length of a number or literal.
const MAX_SCALAR_BYTES: usize = 1024;

/// Maximum nesting; agents never send more.
const MAX_DEPTH: usize = 10_000;

/// Operators of the agency, which are not masked in the log.
const OPERATORS: &[&str] = &[
    "set",
    "delete",
    "increment",
    "decrement",
    "push",
    "pop",
    "prepend",
    "shift",
    "erase",
    "replace",
    "observe",
    "unobserve",
    "push-queue",
];

/// Properties of a filtered body.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct BodySummary {
    /// Exactly one JSON value.
    pub(super) is_json: bool,
    /// The selected member exists.
    pub(super) has_member: bool,
    /// Size of the unfiltered body.
    pub(super) bytes: u64,
}

/// Tokens that may follow.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
enum ExpectedToken {
    #[default]
    Value,
    ValueOrEnd,
    Key,
    KeyOrEnd,
    Colon,
    CommaOrEnd,
    End,
}

/// Writes a body to `out` without secrets; ends with [`Filter::finish`].
pub(super) struct Filter<W: Write> {
    out: W,
    masker: Masker,
    /// Input that ends within a token.
    rest: Vec<u8>,
    /// The length that `rest` must reach before it is parsed again. This avoids parsing a long string for every chunk.
    min_input_bytes: usize,
    bytes: u64,
}

impl<W: Write> Filter<W> {
    /// Writes only the value of `member` of the outermost object; `None` writes everything.
    pub(super) fn new(out: W, member: Option<&'static str>) -> Self {
        let masker = Masker {
            member,
            ..Masker::default()
        };
        Self {
            out,
            masker,
            rest: Vec::new(),
            min_input_bytes: 0,
            bytes: 0,
        }
    }

    pub(super) fn finish(mut self) -> io::Result<(W, BodySummary)> {
        let is_end = true;
        self.masker.process(&self.rest, is_end);
        self.out.write_all(&self.masker.output)?;

        let summary = BodySummary {
            is_json: self.masker.expected == ExpectedToken::End
                && !self.masker.is_text
                && !self.masker.has_invalid_utf8,
            has_member: self.masker.has_member,
            bytes: self.bytes,
        };
        Ok((self.out, summary))
    }
}

impl<W: Write> Write for Filter<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.bytes += bytes.len() as u64;
        self.rest.extend_from_slice(bytes);
        if self.rest.len() >= self.min_input_bytes {
            let mut data = std::mem::take(&mut self.rest);
            let is_end = false;
            let used = self.masker.process(&data, is_end);
            data.drain(..used);
            self.min_input_bytes = 2 * data.len();
            self.rest = data;

            self.out.write_all(&self.masker.output)?;
            self.masker.output.clear();
        }

        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

/// Parser of a body, which masks its secrets.
#[derive(Default)]
struct Masker {
    /// Masked text that is not written yet.
    output: Vec<u8>,
    /// The only member of the outermost object that is written; `None` for all.
    member: Option<&'static str>,
    /// The parser is between the key of the selected member and the end of its value.
    in_member: bool,
    /// The value of the selected member has begun. This stays true after its end.
    has_member: bool,
    /// The body is not JSON.
    is_text: bool,
    /// A string is not UTF-8. Such a body is not valid JSON either, but can still be parsed and masked.
    has_invalid_utf8: bool,
    expected: ExpectedToken,
    /// The objects and arrays that the parser is in, the outermost first.
    open: Vec<Container>,
    /// The zone of the next value.
    zone: Zone,
    /// The next value belongs to a member `op`.
    is_operator_next: bool,
}

/// An object or array that has not been closed yet.
struct Container {
    opening_bracket: u8,
    zone: Zone,
}

/// Input that is processed at once.
struct Chunk<'d> {
    data: &'d [u8],
    /// Position of the parser.
    at: usize,
    /// The input before this position has been written.
    written: usize,
    /// If this is false, no string needs to be searched for a control character.
    has_control: bool,
}

/// The body is not JSON.
struct NotJson;

/// The outcome of an attempt to process a token.
enum TokenProgress {
    Consumed,
    /// The input ends before the token does.
    Incomplete,
}

type TokenResult = Result<TokenProgress, NotJson>;

impl Masker {
    /// Processes all complete tokens; returns their length.
    ///
    /// The caller has to pass the remaining bytes again with the next input. `is_end` says that there will be none, so
    /// a token cannot continue beyond `data`.
    fn process(&mut self, data: &[u8], is_end: bool) -> usize {
        if self.is_text {
            return self.process_text(data, is_end);
        }

        let mut chunk = Chunk {
            data,
            at: 0,
            written: 0,
            has_control: data.iter().any(|byte| *byte < b' '),
        };

        let is_json = loop {
            match self.token(&mut chunk, is_end) {
                Ok(TokenProgress::Consumed) => {}
                Ok(TokenProgress::Incomplete) => break true,
                Err(NotJson) => break false,
            }
        };

        let used = chunk.at;
        self.copy_until(&mut chunk, used);
        self.is_text = !is_json;
        self.has_invalid_utf8 |= std::str::from_utf8(&data[..used]).is_err();
        if is_json {
            used
        } else {
            used + self.process_text(&data[used..], is_end)
        }
    }

    /// Copies the unchanged input before `end`.
    fn copy_until(&mut self, chunk: &mut Chunk<'_>, end: usize) {
        let unchanged = &chunk.data[chunk.written..end];
        chunk.written = end;
        self.put(unchanged);
    }

    /// Appends to the output, unless the parser is outside the selected member.
    fn put(&mut self, bytes: &[u8]) {
        let is_in_selected_value = self.in_member && self.has_member;
        if self.member.is_none() || is_in_selected_value {
            self.output.extend_from_slice(bytes);
        }
    }

    /// Replaces the input between the parser's position and `end`.
    fn replace(&mut self, chunk: &mut Chunk<'_>, end: usize, by: &[u8]) {
        self.copy_until(chunk, chunk.at);
        chunk.written = end;
        self.put(by);
    }

    /// Skips whitespace, and processes the next token if it is complete.
    fn token(&mut self, chunk: &mut Chunk<'_>, is_end: bool) -> TokenResult {
        while matches!(chunk.data.get(chunk.at), Some(b' ' | b'\n' | b'\r' | b'\t')) {
            chunk.at += 1;
        }

        let Some(byte) = chunk.data.get(chunk.at).copied() else {
            return Ok(TokenProgress::Incomplete);
        };

        let container = self.open.last().map(|container| container.opening_bracket);
        match (byte, self.expected) {
            (b'"', ExpectedToken::Key | ExpectedToken::KeyOrEnd) => self.string(chunk, is_end),
            (b':', ExpectedToken::Colon) | (b',', ExpectedToken::CommaOrEnd) => {
                chunk.at += 1;
                let is_key_next = byte == b',' && container == Some(b'{');
                self.expected = if is_key_next {
                    ExpectedToken::Key
                } else {
                    ExpectedToken::Value
                };
                Ok(TokenProgress::Consumed)
            }
            (b'}' | b']', ExpectedToken::CommaOrEnd | ExpectedToken::KeyOrEnd | ExpectedToken::ValueOrEnd)
                if matches!((container, byte), (Some(b'{'), b'}') | (Some(b'['), b']')) =>
            {
                self.close(chunk)
            }
            (_, ExpectedToken::Value | ExpectedToken::ValueOrEnd) => {
                if self.in_member && self.open.len() == 1 && !self.has_member {
                    // The selected value begins here; the input before it is dropped.
                    chunk.written = chunk.at;
                    self.has_member = true;
                }
                match byte {
                    b'"' => self.string(chunk, is_end),
                    b'{' | b'[' => self.open(chunk, byte),
                    _ => self.scalar(chunk, is_end),
                }
            }
            _ => Err(NotJson),
        }
    }

    fn open(&mut self, chunk: &mut Chunk<'_>, byte: u8) -> TokenResult {
        if self.open.len() == MAX_DEPTH {
            return Err(NotJson);
        }

        self.is_operator_next = false;
        self.open.push(Container {
            opening_bracket: byte,
            zone: self.zone,
        });
        chunk.at += 1;
        self.expected = if byte == b'{' {
            ExpectedToken::KeyOrEnd
        } else {
            ExpectedToken::ValueOrEnd
        };
        Ok(TokenProgress::Consumed)
    }

    fn close(&mut self, chunk: &mut Chunk<'_>) -> TokenResult {
        self.open.pop();
        chunk.at += 1;
        self.end_value(chunk)
    }

    /// Resets the state that applies to only one value.
    fn end_value(&mut self, chunk: &mut Chunk<'_>) -> TokenResult {
        if self.in_member && self.open.len() == 1 {
            self.copy_until(chunk, chunk.at);
            self.in_member = false;
        }
        self.zone = self.open.last().map_or(Zone::Response, |container| container.zone);

        self.expected = if self.open.is_empty() {
            ExpectedToken::End
        } else {
            ExpectedToken::CommaOrEnd
        };
        Ok(TokenProgress::Consumed)
    }

    /// Processes a number, `true`, `false` or `null`. Only a number can be a secret, and its mask is a string.
    fn scalar(&mut self, chunk: &mut Chunk<'_>, is_end: bool) -> TokenResult {
        let rest = &chunk.data[chunk.at..];
        let length = rest
            .iter()
            .take_while(|byte| byte.is_ascii_alphanumeric() || b"+-.".contains(byte))
            .count();
        // The scalar may continue in the next chunk.
        if length == rest.len() && length <= MAX_SCALAR_BYTES && !is_end {
            return Ok(TokenProgress::Incomplete);
        }

        let scalar = &rest[..length];
        let is_literal = matches!(scalar, b"true" | b"false" | b"null");
        if length > MAX_SCALAR_BYTES {
            return Err(NotJson);
        }
        if !is_literal && !is_number(scalar) {
            return Err(NotJson);
        }

        let end = chunk.at + length;
        if self.zone.is_secret() && !is_literal {
            self.replace(chunk, end, &quoted(DATA_MASK));
        }

        self.is_operator_next = false;
        chunk.at = end;
        self.end_value(chunk)
    }

    /// Processes the key or string value whose opening quote is at the parser's position.
    fn string(&mut self, chunk: &mut Chunk<'_>, is_end: bool) -> TokenResult {
        let start = chunk.at + 1;
        let Some(length) = string_length(&chunk.data[start..])? else {
            return if is_end {
                Err(NotJson)
            } else {
                Ok(TokenProgress::Incomplete)
            };
        };

        let content = &chunk.data[start..start + length];
        let end = start + length + 1;
        if chunk.has_control && content.iter().any(|byte| *byte < b' ') {
            return Err(NotJson);
        }

        if matches!(self.expected, ExpectedToken::Key | ExpectedToken::KeyOrEnd) {
            self.key(content);
            chunk.at = end;
            self.expected = ExpectedToken::Colon;
            return Ok(TokenProgress::Consumed);
        }

        let is_operator = std::mem::take(&mut self.is_operator_next)
            && OPERATORS.iter().any(|operator| operator.as_bytes() == content);
        if !is_operator && let Some(masked) = masked_string(content, self.zone) {
            self.replace(chunk, end, &quoted(&masked));
        }
        chunk.at = end;
        self.end_value(chunk)
    }

    /// Determines how to treat the value of a member.
    fn key(&mut self, content: &[u8]) {
        self.is_operator_next = content == b"op";
        if self.open.len() == 1 && self.member.is_some_and(|member| member.as_bytes() == content) {
            // If a member occurs twice, only the first occurrence is written.
            self.in_member = !self.has_member;
        }

        // Most of a dump describes the cluster, so its keys are not even decoded.
        if self.zone != Zone::Cluster {
            self.zone = self.zone.of_member(&decoded(content));
        }
    }

    /// Processes text that is not JSON, and returns the number of bytes processed.
    fn process_text(&mut self, data: &[u8], is_end: bool) -> usize {
        // Malformed JSON outside of the selected member is discarded; any other text is written.
        if self.member.is_some() && !self.in_member && !self.open.is_empty() {
            return data.len();
        }
        self.member = None;

        let used = if is_end {
            data.len()
        } else if data.len() < TEXT_PIECE_BYTES {
            // Wait for more input.
            0
        } else {
            // A piece ends between two words, so that a secret is not cut in two.
            let last_break = data.iter().rposition(|byte| b"\n\"".contains(byte));
            last_break.map_or(data.len(), |at| at + 1)
        };
        for piece in data[..used].utf8_chunks() {
            self.put(mask_with(piece.valid(), DATA_MASK).as_bytes());
            self.put(piece.invalid());
        }
        used
    }
}

/// Returns the replacement for the contents of a JSON string, or `None` if it has no secret.
fn masked_string(content: &[u8], zone: Zone) -> Option<String> {
    if zone.is_secret() {
        return Some(DATA_MASK.to_owned());
    }

    if !zone.is_searched() {
        return None;
    }

    let text = decoded(content);
    let masked = mask_with(&text, DATA_MASK);
    if masked == text { None } else { Some(masked) }
}

/// Resolves the escape sequences in the contents of a JSON string, as far as they are valid.
fn decoded(content: &[u8]) -> Cow<'_, str> {
    let text = String::from_utf8_lossy(content);
    if !text.contains('\\') {
        return text;
    }
    serde_json::from_str::<String>(&format!("\"{text}\"")).map_or(text, Cow::Owned)
}

fn quoted(text: &str) -> Vec<u8> {
    serde_json::Value::from(text).to_string().into_bytes()
}

/// Number of bytes before the closing quote; `None` if there is no closing quote.
fn string_length(content: &[u8]) -> Result<Option<usize>, NotJson> {
    let mut at = 0;
    loop {
        let Some(offset) = memchr::memchr2(b'"', b'\\', &content[at..]) else {
            return Ok(None);
        };
        at += offset;
        if content[at] == b'"' {
            return Ok(Some(at));
        }

        // An escape sequence is either `\uXXXX` or two bytes long. The input may end in the middle of it.
        let escape_length = if content.get(at + 1) == Some(&b'u') { 6 } else { 2 };
        let end = at + escape_length;
        let is_valid = match &content[at..end.min(content.len())] {
            [_] | [_, b'"' | b'\\' | b'/' | b'b' | b'f' | b'n' | b'r' | b't'] => true,
            [_, b'u', digits @ ..] => digits.iter().all(u8::is_ascii_hexdigit),
            _ => false,
        };
        if !is_valid {
            return Err(NotJson);
        }
        if end > content.len() {
            return Ok(None);
        }
        at = end;
    }
}

/// Returns whether a scalar is a JSON number.
fn is_number(scalar: &[u8]) -> bool {
    scalar
        .first()
        .is_some_and(|byte| *byte == b'-' || byte.is_ascii_digit())
        && serde_json::from_slice::<serde_json::Number>(scalar).is_ok()
}
