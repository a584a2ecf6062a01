//! Masks secrets in the response bodies of agents on their way into an archive.
//!
//! A body can be too large for memory, so [`Filter`] parses it as JSON while it streams, and buffers only a little.
//! The keys that lead to a value determine its [`Zone`], which says whether the value is a secret as a whole, and what
//! it is searched for. Whitespace never changes. From the first syntax error on, the rest of the body is searched for
//! secrets as plain text, or dropped where the end of a secret is unknown. The filter can also select one member of the
//! outermost object, and drop everything else.
//!
//! Three types share the work:
//!
//! * [`Filter`] receives the input in arbitrary pieces, and holds back the bytes of an incomplete token.
//! * [`Chunk`] is the input that is available at one time. It finds the end of a token.
//! * [`Masker`] lasts from chunk to chunk. It follows the grammar of JSON, and produces the output.
//!
//! Most input passes unchanged, so it is not copied token by token. [`Chunk::copied`] lags behind [`Chunk::parsed`],
//! and the bytes in between are copied at once when a value is replaced or the chunk ends.

#[cfg(test)]
mod tests;
mod text;
pub(crate) mod zone;

use std::borrow::Cow;
use std::io::{self, Write};

use agencysh_logging::secrets::{DATA_MASK, is_secret_option, is_sign_of_form};
use zone::Zone;

/// Text that is not JSON is masked in pieces of about this size.
const TEXT_PIECE_BYTES: usize = 1 << 20;

/// Maximum length of a number or literal.
const MAX_SCALAR_BYTES: usize = 1024;

/// The opening and the closing quote of a string.
const QUOTES_BYTES: usize = 2;

/// Maximum nesting; agents never send more.
const MAX_DEPTH: usize = 10_000;

/// The operators of the agency. A write in its log looks like `{"op": "set", "new": …}`, and the operator stays
/// readable even if the value is a secret.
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
    /// The body is exactly one JSON value.
    pub(super) is_json: bool,
    /// The selected member exists.
    pub(super) has_member: bool,
    /// Size of the unfiltered body.
    pub(super) bytes: u64,
}

/// Returns a complete body without its secrets.
pub(super) fn mask(text: &[u8]) -> io::Result<Vec<u8>> {
    let mut filter = Filter::new(Vec::new(), None);
    filter.write_all(text)?;
    let (masked, _summary) = filter.finish()?;
    Ok(masked)
}

/// Writes a body to `out` without secrets. The output is complete only after [`Filter::finish`].
pub(super) struct Filter<W: Write> {
    out: W,
    masker: Masker,
    /// Input that the masker has not consumed yet.
    pending: Vec<u8>,
    /// The length that `pending` must reach before it is parsed again. It doubles with each attempt, so that a long
    /// string does not take quadratic time.
    min_pending_bytes: usize,
    received_bytes: u64,
}

impl<W: Write> Filter<W> {
    /// Writes only the value of `member` of the outermost object; `None` writes everything.
    pub(super) fn new(out: W, member: Option<&'static str>) -> Self {
        let masker = Masker {
            selection: member.map_or(MemberSelection::WholeBody, MemberSelection::SearchingKey),
            ..Masker::default()
        };
        Self {
            out,
            masker,
            pending: Vec::new(),
            min_pending_bytes: 0,
            received_bytes: 0,
        }
    }

    /// Writes the input that was held back, and returns the writer.
    pub(super) fn finish(mut self) -> io::Result<(W, BodySummary)> {
        self.process_pending(ChunkEnd::EndOfBody)?;

        let summary = BodySummary {
            is_json: self.masker.syntax == BodySyntax::Json && self.masker.expected == ExpectedToken::EndOfBody,
            has_member: matches!(
                self.masker.selection,
                MemberSelection::InValue | MemberSelection::AfterValue
            ),
            bytes: self.received_bytes,
        };
        Ok((self.out, summary))
    }

    fn process_pending(&mut self, end: ChunkEnd) -> io::Result<()> {
        let consumed = self.masker.process(&self.pending, end);
        self.pending.drain(..consumed);
        self.min_pending_bytes = 2 * self.pending.len();

        self.out.write_all(&self.masker.output)?;
        self.masker.output.clear();
        Ok(())
    }
}

impl<W: Write> Write for Filter<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.received_bytes += bytes.len() as u64;
        self.pending.extend_from_slice(bytes);
        if self.pending.len() >= self.min_pending_bytes {
            self.process_pending(ChunkEnd::MoreMayFollow)?;
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

/// Whether a token can continue beyond the end of a chunk.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ChunkEnd {
    MoreMayFollow,
    EndOfBody,
}

/// The reason why there is no next token.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ParseStop {
    /// The chunk ends before the token does.
    EndOfChunk,
    NotJson,
}

/// Input that is parsed at once. The `peek` methods return the token at `parsed` without consuming it.
struct Chunk<'d> {
    data: &'d [u8],
    end: ChunkEnd,
    /// The position of the parser in `data`.
    parsed: usize,
    /// The input before this position has been copied to the output, replaced or dropped.
    copied: usize,
    /// Strings must not contain control characters. One search of the whole chunk usually saves a search of each.
    has_control_characters: bool,
}

impl<'d> Chunk<'d> {
    fn new(data: &'d [u8], end: ChunkEnd) -> Self {
        Self {
            data,
            end,
            parsed: 0,
            copied: 0,
            has_control_characters: has_control_characters(data),
        }
    }

    fn skip_whitespace(&mut self) {
        while matches!(self.data.get(self.parsed), Some(b' ' | b'\n' | b'\r' | b'\t')) {
            self.parsed += 1;
        }
    }

    fn peek_byte(&self) -> Result<u8, ParseStop> {
        self.data.get(self.parsed).copied().ok_or(ParseStop::EndOfChunk)
    }

    /// Returns a number, `true`, `false` or `null`.
    fn peek_scalar(&self) -> Result<&'d [u8], ParseStop> {
        let rest = &self.data[self.parsed..];
        let length = rest
            .iter()
            .take_while(|byte| byte.is_ascii_alphanumeric() || b"+-.".contains(byte))
            .count();
        if length > MAX_SCALAR_BYTES {
            return Err(ParseStop::NotJson);
        }
        if length == rest.len() && self.end == ChunkEnd::MoreMayFollow {
            return Err(ParseStop::EndOfChunk);
        }

        let scalar = &rest[..length];
        if !is_literal(scalar) && !is_number(scalar) {
            return Err(ParseStop::NotJson);
        }
        Ok(scalar)
    }

    /// Returns the bytes between the quotes of a string. The token is longer by [`QUOTES_BYTES`].
    fn peek_string(&self) -> Result<&'d [u8], ParseStop> {
        let rest = &self.data[self.parsed + 1..];
        let length = match string_length(rest) {
            Ok(length) => length,
            Err(ParseStop::EndOfChunk) if self.end == ChunkEnd::EndOfBody => return Err(ParseStop::NotJson),
            Err(stop) => return Err(stop),
        };

        let content = &rest[..length];
        if self.has_control_characters && has_control_characters(content) {
            return Err(ParseStop::NotJson);
        }
        Ok(content)
    }
}

/// The syntax of the body, as far as it has been read.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum BodySyntax {
    #[default]
    Json,
    /// A string is not UTF-8. Such a body is not valid JSON, but can still be parsed and masked.
    JsonWithInvalidUtf8,
    /// There has been a syntax error, so the rest is not parsed.
    Text,
}

/// The part of the body that is written. With a selected member, this goes through the last four states in order, so
/// if the member occurs twice, only the first one is written.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum MemberSelection {
    #[default]
    WholeBody,
    /// The outermost object has not had this key yet.
    SearchingKey(&'static str),
    BeforeValue,
    InValue,
    AfterValue,
}

/// The tokens that the grammar allows next.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum ExpectedToken {
    #[default]
    Value,
    /// After `[`.
    ValueOrClose,
    Key,
    /// After `{`.
    KeyOrClose,
    Colon,
    CommaOrClose,
    EndOfBody,
}

/// An object or array that has not been closed yet.
struct Container {
    kind: ContainerKind,
    zone: Zone,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum ContainerKind {
    Object,
    Array,
}

/// A streaming parser that copies its input to `output`, and replaces the secrets.
#[derive(Default)]
struct Masker {
    /// Masked bytes that the filter has not written yet.
    output: Vec<u8>,
    syntax: BodySyntax,
    selection: MemberSelection,
    expected: ExpectedToken,
    /// The objects and arrays that the parser is in, the outermost first.
    containers: Vec<Container>,
    /// The zone of the next value.
    zone: Zone,
    /// The key of the next value is `op`, so the value may be one of the [`OPERATORS`].
    is_after_op_key: bool,
    /// The latest key is `reason`. That of a job is free text, although it is in the description of the cluster.
    is_after_reason_key: bool,
}

impl Masker {
    /// Masks as much of `data` as possible, and returns the number of bytes consumed. The caller has to pass the
    /// remaining bytes again with the next input.
    fn process(&mut self, data: &[u8], end: ChunkEnd) -> usize {
        if self.syntax == BodySyntax::Text {
            return self.process_text(data, end);
        }

        let mut chunk = Chunk::new(data, end);
        let stop = loop {
            if let Err(stop) = self.process_token(&mut chunk) {
                break stop;
            }
        };
        self.copy_parsed(&mut chunk);

        let (parsed, rest) = data.split_at(chunk.parsed);
        if stop == ParseStop::NotJson {
            self.syntax = BodySyntax::Text;
            return parsed.len() + self.process_text(rest, end);
        }
        if std::str::from_utf8(parsed).is_err() {
            self.syntax = BodySyntax::JsonWithInvalidUtf8;
        }
        parsed.len()
    }

    /// Consumes the next token. After an error, the parser is at the start of that token.
    fn process_token(&mut self, chunk: &mut Chunk<'_>) -> Result<(), ParseStop> {
        use ContainerKind::{Array, Object};
        use ExpectedToken::{Colon, CommaOrClose, Key, KeyOrClose, Value, ValueOrClose};

        chunk.skip_whitespace();
        let byte = chunk.peek_byte()?;
        let container = self.containers.last().map(|container| container.kind);

        match (byte, self.expected, container) {
            (b'"', Key | KeyOrClose, _) => self.process_key(chunk)?,
            (b':', Colon, _) | (b',', CommaOrClose, Some(Array)) => self.skip_punctuation(chunk, Value),
            (b',', CommaOrClose, Some(Object)) => self.skip_punctuation(chunk, Key),
            (b'}', CommaOrClose | KeyOrClose, Some(Object)) | (b']', CommaOrClose | ValueOrClose, Some(Array)) => {
                self.close_container(chunk);
            }
            (_, Value | ValueOrClose, _) => self.begin_value(chunk, byte)?,
            _ => return Err(ParseStop::NotJson),
        }
        Ok(())
    }

    fn skip_punctuation(&mut self, chunk: &mut Chunk<'_>, next: ExpectedToken) {
        chunk.parsed += 1;
        self.expected = next;
    }

    /// Consumes a key, which determines how its value is treated.
    fn process_key(&mut self, chunk: &mut Chunk<'_>) -> Result<(), ParseStop> {
        let key = chunk.peek_string()?;
        self.expected = ExpectedToken::Colon;
        self.is_after_op_key = key == b"op";
        self.is_after_reason_key = key == b"reason";

        if let MemberSelection::SearchingKey(selected) = self.selection
            && self.containers.len() == 1
            && selected.as_bytes() == key
        {
            self.selection = MemberSelection::BeforeValue;
        }

        // Most of a dump describes the cluster. No key leads out of that zone, so its keys are not even decoded.
        if self.zone != Zone::Cluster {
            self.zone = self.zone.of_member(&decoded(key));
        }

        let length = key.len() + QUOTES_BYTES;
        match masked_key(key, self.zone) {
            Some(masked) => self.replace_token(chunk, length, &masked),
            None => chunk.parsed += length,
        }
        Ok(())
    }

    /// Consumes the first token of a value, which is all of it unless it is an object or array.
    fn begin_value(&mut self, chunk: &mut Chunk<'_>, first_byte: u8) -> Result<(), ParseStop> {
        if self.selection == MemberSelection::BeforeValue {
            // The input before the selected value is dropped.
            chunk.copied = chunk.parsed;
            self.selection = MemberSelection::InValue;
        }

        match first_byte {
            b'{' => self.open_container(chunk, ContainerKind::Object),
            b'[' => self.open_container(chunk, ContainerKind::Array),
            b'"' => self.process_string(chunk),
            _ => self.process_scalar(chunk),
        }
    }

    fn open_container(&mut self, chunk: &mut Chunk<'_>, kind: ContainerKind) -> Result<(), ParseStop> {
        if self.containers.len() == MAX_DEPTH {
            return Err(ParseStop::NotJson);
        }

        chunk.parsed += 1;
        self.containers.push(Container { kind, zone: self.zone });
        self.is_after_op_key = false;
        self.expected = match kind {
            ContainerKind::Object => ExpectedToken::KeyOrClose,
            ContainerKind::Array => ExpectedToken::ValueOrClose,
        };
        Ok(())
    }

    fn close_container(&mut self, chunk: &mut Chunk<'_>) {
        chunk.parsed += 1;
        self.containers.pop();
        self.end_value(chunk);
    }

    fn process_string(&mut self, chunk: &mut Chunk<'_>) -> Result<(), ParseStop> {
        let content = chunk.peek_string()?;
        let length = content.len() + QUOTES_BYTES;

        let is_operator = self.is_after_op_key && OPERATORS.iter().any(|operator| operator.as_bytes() == content);
        let is_reason = self.is_after_reason_key && self.zone == Zone::Cluster;
        let zone = if is_reason { Zone::Foreign } else { self.zone };
        if !is_operator && let Some(masked) = masked_string(content, zone) {
            self.replace_token(chunk, length, &masked);
        } else {
            chunk.parsed += length;
        }
        self.end_value(chunk);

        // In a list of arguments, the next element is the value of an option.
        let is_in_list = self
            .containers
            .last()
            .is_some_and(|list| list.kind == ContainerKind::Array);
        if is_in_list && content.starts_with(b"--") && is_secret_option(&decoded(content)) {
            self.zone = Zone::Secret;
        }
        Ok(())
    }

    /// Consumes a number, `true`, `false` or `null`. Only a number can be a secret.
    fn process_scalar(&mut self, chunk: &mut Chunk<'_>) -> Result<(), ParseStop> {
        let scalar = chunk.peek_scalar()?;
        if self.zone.is_secret() && !is_literal(scalar) {
            self.replace_token(chunk, scalar.len(), DATA_MASK);
        } else {
            chunk.parsed += scalar.len();
        }
        self.end_value(chunk);
        Ok(())
    }

    /// Returns to the enclosing container after the last token of a value.
    fn end_value(&mut self, chunk: &mut Chunk<'_>) {
        if self.selection == MemberSelection::InValue && self.containers.len() == 1 {
            self.copy_parsed(chunk);
            self.selection = MemberSelection::AfterValue;
        }

        self.is_after_op_key = false;
        if let Some(container) = self.containers.last() {
            self.zone = container.zone;
            self.expected = ExpectedToken::CommaOrClose;
        } else {
            self.expected = ExpectedToken::EndOfBody;
        }
    }

    /// Consumes a token of `length` bytes, and writes `replacement` as a JSON string in its place.
    fn replace_token(&mut self, chunk: &mut Chunk<'_>, length: usize, replacement: &str) {
        self.copy_parsed(chunk);
        self.write_if_selected(&quoted(replacement));
        chunk.parsed += length;
        chunk.copied = chunk.parsed;
    }

    /// Lets the output catch up with the parser.
    fn copy_parsed(&mut self, chunk: &mut Chunk<'_>) {
        self.write_if_selected(&chunk.data[chunk.copied..chunk.parsed]);
        chunk.copied = chunk.parsed;
    }

    fn write_if_selected(&mut self, bytes: &[u8]) {
        if matches!(self.selection, MemberSelection::WholeBody | MemberSelection::InValue) {
            self.output.extend_from_slice(bytes);
        }
    }

    /// Masks the input after a syntax error, and returns the number of bytes consumed.
    fn process_text(&mut self, data: &[u8], end: ChunkEnd) -> usize {
        // The text is dropped if the error is in a part of the JSON that is not selected. Any other text, such as an
        // error page, is written even if a member is selected, since it shows what the agent has sent.
        let is_unselected = matches!(
            self.selection,
            MemberSelection::SearchingKey(_) | MemberSelection::AfterValue
        );
        if is_unselected && !self.containers.is_empty() {
            return data.len();
        }

        // After an error within a secret, nothing shows where the secret ends.
        if self.zone.is_secret() {
            return data.len();
        }

        let length = text_piece_length(data, end);
        let piece = String::from_utf8_lossy(&data[..length]);
        let masked = text::mask_unparsed(&piece);
        if masked == piece {
            self.output.extend_from_slice(&data[..length]);
            return length;
        }

        // A secret that reaches the end of this piece may go on in the next one.
        if masked.ends_with(DATA_MASK) {
            self.zone = Zone::Secret;
        }
        self.output.extend_from_slice(masked.as_bytes());
        length
    }
}

/// Returns how many bytes of plain text can be masked now; 0 means that more input is needed.
fn text_piece_length(text: &[u8], end: ChunkEnd) -> usize {
    if end == ChunkEnd::EndOfBody {
        return text.len();
    }
    if text.len() < TEXT_PIECE_BYTES {
        return 0;
    }

    // A piece ends after a line break or a comma if there is one, so that a secret stays with its name.
    let last_break = memchr::memrchr(b'\n', text).or_else(|| memchr::memrchr(b',', text));
    last_break.map_or(text.len(), |at| at + 1)
}

fn has_control_characters(bytes: &[u8]) -> bool {
    bytes.iter().any(|byte| *byte < b' ')
}

/// Returns the replacement for the contents of a JSON string, or `None` if it has no secret.
fn masked_string(content: &[u8], zone: Zone) -> Option<String> {
    if zone.is_secret() {
        return Some(DATA_MASK.to_owned());
    }

    if !zone.is_searched() && !may_have_secret(content) {
        return None;
    }

    let original = decoded(content);
    let masked = text::mask_string(&original, zone);
    if masked == original { None } else { Some(masked) }
}

/// Returns the replacement for a key whose value is in `zone`, or `None` if it has no secret.
fn masked_key(key: &[u8], zone: Zone) -> Option<String> {
    if zone == Zone::Cluster || !may_have_secret(key) {
        return None;
    }

    let original = decoded(key);
    let masked = text::mask_key(&original);
    if masked == original { None } else { Some(masked) }
}

/// The quick test that most strings of a dump fail: whether a JSON string may have the form of a secret, or an option
/// with its value. It has no early exit, so that the compiler can test many bytes at once.
fn may_have_secret(content: &[u8]) -> bool {
    let is_sign = |byte: u8| is_sign_of_form(byte) | matches!(byte, b'=' | b' ' | b'\\');
    content.iter().fold(false, |found, byte| found | is_sign(*byte))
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

/// Returns the number of bytes before the closing quote of a string. `content` starts after the opening quote.
fn string_length(content: &[u8]) -> Result<usize, ParseStop> {
    let mut at = 0;
    loop {
        let Some(offset) = memchr::memchr2(b'"', b'\\', &content[at..]) else {
            return Err(ParseStop::EndOfChunk);
        };
        at += offset;
        if content[at] == b'"' {
            return Ok(at);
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
            return Err(ParseStop::NotJson);
        }
        if end > content.len() {
            return Err(ParseStop::EndOfChunk);
        }
        at = end;
    }
}

fn is_literal(scalar: &[u8]) -> bool {
    matches!(scalar, b"true" | b"false" | b"null")
}

fn is_number(scalar: &[u8]) -> bool {
    scalar
        .first()
        .is_some_and(|byte| *byte == b'-' || byte.is_ascii_digit())
        && serde_json::from_slice::<serde_json::Number>(scalar).is_ok()
}
