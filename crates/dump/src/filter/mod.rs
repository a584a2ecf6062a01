//! Masks secrets in response bodies on their way into an archive.
//!
//! [`Filter`] parses JSON while it streams and masks the values of members with secret names, private keys in PEM, and
//! all secrets of the run. It buffers at most one token. In a body that is not JSON, only the secrets of the run are
//! masked.
//!
//! * `names`: names of secret members
//! * `secrets`: secrets of the run

mod names;
mod secrets;
#[cfg(test)]
mod tests;

use std::io::{self, Write};
use std::sync::Arc;

use agencysh_logging::secrets::is_secret_name;
pub use secrets::SecretMasker;
use secrets::{MASK, escape_length};

/// Maximum length of a number or literal.
const MAX_SCALAR_BYTES: usize = 1024;

/// Maximum nesting; agents never send more.
const MAX_DEPTH: usize = 10_000;

/// Part of every PEM header of a private key.
const PRIVATE_KEY: &[u8] = b"PRIVATE KEY-----";

/// Operators of the agency, which are not masked in the log.
const OPERATORS: &str = "set delete increment decrement push pop prepend shift erase replace observe unobserve \
     push-queue";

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
enum Expected {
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
    secrets: Arc<SecretMasker>,
    masker: Masker,
    /// Input that ends within a token.
    rest: Vec<u8>,
    /// The length that `rest` must reach before it is parsed again. This avoids parsing a long string for every chunk.
    min_input_bytes: usize,
    bytes: u64,
}

/// Parser of a body, which masks its secrets.
#[derive(Default)]
struct Masker {
    /// Masked text that is not written yet.
    output: Vec<u8>,
    /// The only member of the outermost object that is written; `None` for all.
    member: Option<&'static str>,
    in_member: bool,
    has_member: bool,
    /// The body is not JSON.
    is_text: bool,
    /// A string is not UTF-8. Such a body is not valid JSON either, but can still be parsed and masked.
    has_invalid_utf8: bool,
    expected: Expected,
    /// Opening brackets of the current containers.
    open: Vec<u8>,
    /// Depth of the outermost secret container.
    secret_depth: Option<usize>,
    /// Depth of the object whose current member holds the licence or users.
    credentials_depth: Option<usize>,
    /// The next value belongs to a member with a secret name.
    is_secret_next: bool,
    /// The next value belongs to a member `op`.
    is_operator_next: bool,
}

/// Input that is processed at once.
struct Chunk<'d> {
    data: &'d [u8],
    secrets: &'d SecretMasker,
    /// Position of the parser.
    at: usize,
    /// The input before this position has been written.
    written: usize,
    // set by one fast scan of the chunk; if false, the individual tokens need not be searched
    may_have_secrets: bool,
    may_have_keys: bool,
    has_control: bool,
}

/// The body is not JSON.
struct NotJson;

/// True if a complete token was processed.
type TokenResult = Result<bool, NotJson>;

impl<W: Write> Filter<W> {
    /// Writes only the value of `member` of the outermost object; `None` writes everything.
    pub(super) fn new(out: W, secrets: Arc<SecretMasker>, member: Option<&'static str>) -> Self {
        let masker = Masker {
            member,
            ..Masker::default()
        };
        Self {
            out,
            secrets,
            masker,
            rest: Vec::new(),
            min_input_bytes: 0,
            bytes: 0,
        }
    }

    pub(super) fn finish(mut self) -> io::Result<(W, BodySummary)> {
        self.masker.process(&self.rest, &self.secrets, true);
        self.out.write_all(&self.masker.output)?;

        let summary = BodySummary {
            is_json: self.masker.expected == Expected::End && !self.masker.is_text && !self.masker.has_invalid_utf8,
            has_member: self.masker.has_member,
            bytes: self.bytes,
        };
        Ok((self.out, summary))
    }
}

impl Masker {
    /// Processes all complete tokens; returns their length.
    fn process(&mut self, data: &[u8], secrets: &SecretMasker, is_end: bool) -> usize {
        if self.is_text {
            return self.process_text(data, secrets, is_end);
        }

        let mut chunk = Chunk {
            data,
            secrets,
            at: 0,
            written: 0,
            may_have_secrets: secrets.may_occur(data),
            may_have_keys: has_private_key(data),
            has_control: data.iter().any(|byte| *byte < b' '),
        };

        let is_json = loop {
            match self.token(&mut chunk, is_end) {
                Ok(true) => {}
                Ok(false) => break true,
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
            used + self.process_text(&data[used..], secrets, is_end)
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
        if self.member.is_none() || self.in_member && self.has_member {
            self.output.extend_from_slice(bytes);
        }
    }

    /// Replaces the input between the parser's position and `end`.
    fn replace(&mut self, chunk: &mut Chunk<'_>, end: usize, by: &[u8]) {
        self.copy_until(chunk, chunk.at);
        chunk.written = end;
        self.put(by);
    }

    /// Processes one token; returns false if it is incomplete.
    fn token(&mut self, chunk: &mut Chunk<'_>, is_end: bool) -> TokenResult {
        while matches!(chunk.data.get(chunk.at), Some(b' ' | b'\n' | b'\r' | b'\t')) {
            chunk.at += 1;
        }

        let Some(byte) = chunk.data.get(chunk.at).copied() else {
            return Ok(false);
        };

        let container = self.open.last().copied();
        match (byte, self.expected) {
            (b'"', Expected::Key | Expected::KeyOrEnd) => self.string(chunk, true, is_end),
            (b':', Expected::Colon) | (b',', Expected::CommaOrEnd) => {
                chunk.at += 1;
                let is_key_next = byte == b',' && container == Some(b'{');
                self.expected = if is_key_next { Expected::Key } else { Expected::Value };
                Ok(true)
            }
            // in ASCII, the code of an opening bracket is 2 less than that of the closing one
            (b'}' | b']', Expected::CommaOrEnd | Expected::KeyOrEnd | Expected::ValueOrEnd)
                if container == Some(byte - 2) =>
            {
                self.close(chunk)
            }
            (_, Expected::Value | Expected::ValueOrEnd) => {
                if self.in_member && self.open.len() == 1 && !self.has_member {
                    // the selected value begins here; the input before it is dropped
                    chunk.written = chunk.at;
                    self.has_member = true;
                }
                match byte {
                    b'"' => self.string(chunk, false, is_end),
                    b'{' | b'[' => self.open(chunk, byte),
                    _ => self.scalar(chunk, is_end),
                }
            }
            _ => Err(NotJson),
        }
    }

    /// Returns whether the value that begins now is secret.
    fn take_is_secret(&mut self) -> bool {
        std::mem::take(&mut self.is_secret_next) | self.secret_depth.is_some()
    }

    fn open(&mut self, chunk: &mut Chunk<'_>, byte: u8) -> TokenResult {
        if self.open.len() == MAX_DEPTH {
            return Err(NotJson);
        }
        if self.take_is_secret() {
            self.secret_depth.get_or_insert(self.open.len());
        }

        self.is_operator_next = false;
        self.open.push(byte);
        chunk.at += 1;
        self.expected = if byte == b'{' {
            Expected::KeyOrEnd
        } else {
            Expected::ValueOrEnd
        };
        Ok(true)
    }

    fn close(&mut self, chunk: &mut Chunk<'_>) -> TokenResult {
        self.open.pop();
        chunk.at += 1;
        if self.secret_depth == Some(self.open.len()) {
            self.secret_depth = None;
        }
        self.end_value(chunk)
    }

    /// Resets the state that applies to only one value.
    fn end_value(&mut self, chunk: &mut Chunk<'_>) -> TokenResult {
        if self.in_member && self.open.len() == 1 {
            self.copy_until(chunk, chunk.at);
            self.in_member = false;
        }
        if self.credentials_depth == Some(self.open.len()) {
            self.credentials_depth = None;
        }

        self.expected = if self.open.is_empty() {
            Expected::End
        } else {
            Expected::CommaOrEnd
        };
        Ok(true)
    }

    fn scalar(&mut self, chunk: &mut Chunk<'_>, is_end: bool) -> TokenResult {
        let rest = &chunk.data[chunk.at..];
        let length = rest
            .iter()
            .take_while(|byte| byte.is_ascii_alphanumeric() || b"+-.".contains(byte))
            .count();
        // the scalar may continue in the next chunk
        if length == rest.len() && length <= MAX_SCALAR_BYTES && !is_end {
            return Ok(false);
        }

        let scalar = &rest[..length];
        let is_literal = matches!(scalar, b"true" | b"false" | b"null");
        if length > MAX_SCALAR_BYTES || !is_literal && !is_number(scalar) {
            return Err(NotJson);
        }

        let end = chunk.at + length;
        let is_secret = self.take_is_secret() || chunk.may_have_secrets && chunk.secrets.may_occur(scalar);
        if is_secret && !is_literal {
            self.replace(chunk, end, &quoted(MASK));
        }

        self.is_operator_next = false;
        chunk.at = end;
        self.end_value(chunk)
    }

    fn string(&mut self, chunk: &mut Chunk<'_>, is_key: bool, is_end: bool) -> TokenResult {
        let start = chunk.at + 1;
        let Some(length) = string_length(&chunk.data[start..])? else {
            return if is_end { Err(NotJson) } else { Ok(false) };
        };

        let content = &chunk.data[start..start + length];
        let end = start + length + 1;
        if chunk.has_control && content.iter().any(|byte| *byte < b' ') {
            return Err(NotJson);
        }

        let is_secret = if is_key {
            self.key(content);
            false
        } else {
            let is_operator = std::mem::take(&mut self.is_operator_next)
                && OPERATORS.split(' ').any(|operator| operator.as_bytes() == content);
            self.take_is_secret() && !is_operator || chunk.may_have_keys && has_private_key(content)
        };

        if is_secret {
            self.replace(chunk, end, &quoted(MASK));
        } else if chunk.may_have_secrets
            && let (Some(masked), _) = chunk.secrets.mask(content, content.len(), true)
        {
            self.replace(chunk, end, &quoted(&masked));
        }

        chunk.at = end;
        if is_key {
            self.expected = Expected::Colon;
            return Ok(true);
        }
        self.end_value(chunk)
    }

    /// Determines how to treat the value of a member.
    fn key(&mut self, content: &[u8]) {
        self.is_operator_next = self.secret_depth.is_some() && content == b"op";
        if self.open.len() == 1 && self.member.is_some_and(|member| member.as_bytes() == content) {
            // if a member occurs twice, only the first occurrence is written
            self.in_member = !self.has_member;
        }
        if self.secret_depth.is_some() {
            return;
        }

        let unescaped: String;
        let name = if content.contains(&b'\\') {
            unescaped = serde_json::from_slice(&quoted(content)).unwrap_or_default();
            unescaped.as_bytes()
        } else {
            content
        };

        if names::holds_credentials(name) {
            self.credentials_depth.get_or_insert(self.open.len());
        }
        self.is_secret_next = is_secret_name(name) || self.credentials_depth.is_some() && names::is_credential(name);
    }

    /// Processes non-JSON text, stopping where an incomplete secret may begin. Returns the number of bytes processed.
    fn process_text(&mut self, data: &[u8], secrets: &SecretMasker, is_end: bool) -> usize {
        // malformed JSON outside of the selected member is discarded, any other text is written
        if self.member.is_some() && !self.in_member && !self.open.is_empty() {
            return data.len();
        }

        self.member = None;
        // the end of the input may be the beginning of a secret
        let retained = if is_end { 0 } else { secrets.max_len.saturating_sub(1) };
        let (masked, used) = secrets.mask(data, data.len().saturating_sub(retained), false);
        self.put(masked.as_deref().unwrap_or(&data[..used]));
        used
    }
}

impl<W: Write> Write for Filter<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.bytes += bytes.len() as u64;
        self.rest.extend_from_slice(bytes);
        if self.rest.len() >= self.min_input_bytes {
            let mut data = std::mem::take(&mut self.rest);
            let used = self.masker.process(&data, &self.secrets, false);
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

fn has_private_key(text: &[u8]) -> bool {
    memchr::memmem::find(text, PRIVATE_KEY).is_some()
}

fn quoted(content: &[u8]) -> Vec<u8> {
    [b"\"", content, b"\""].concat()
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

        let end = at + escape_length(&content[at..]);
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
