//! Masks secrets.

use agencysh_client::{ClientAuth, ClientError};
use aho_corasick::{AhoCorasick, Input, MatchKind};
use base64::prelude::{BASE64_STANDARD, Engine as _};

pub(super) const MASK: &[u8] = b"***";

/// Shorter secrets are not masked, because they would also occur by chance.
const MIN_SECRET_BYTES: usize = 4;

/// Masks secrets in a dump, in all their JSON encodings.
#[derive(derive_more::Debug)]
#[debug("SecretMasker(…)")]
pub struct SecretMasker {
    /// Finds JSON encodings, without quotes.
    json: AhoCorasick,
    /// Finds all encodings.
    text: AhoCorasick,
    /// Length of the longest encoding.
    pub(super) max_len: usize,
}

impl SecretMasker {
    /// Secrets with less than four bytes are ignored.
    pub fn new(secrets: impl IntoIterator<Item = Vec<u8>>) -> Self {
        let secrets = secrets.into_iter().filter(|secret| secret.len() >= MIN_SECRET_BYTES);
        let secrets: Vec<Vec<u8>> = secrets.collect();

        let texts = secrets.iter().filter_map(|secret| std::str::from_utf8(secret).ok());
        let json: Vec<Vec<u8>> = texts.flat_map(json_encodings).collect();
        let all = [json.clone(), secrets].concat();
        let max_len = all.iter().map(Vec::len).max().unwrap_or_default();

        Self {
            json: finder(&json),
            text: finder(&all),
            max_len,
        }
    }

    /// Creates a masker for a client's credentials and the secrets in `more`.
    ///
    /// # Errors
    /// A token cannot be signed.
    pub fn for_client(auth: &ClientAuth, more: Vec<Vec<u8>>) -> Result<Self, ClientError> {
        let mut secrets = more;
        match auth {
            ClientAuth::None => {}
            ClientAuth::Signed(source) => {
                secrets.push(source.secret().identity().to_vec());
                secrets.push(source.token()?.into_bytes());
            }
            ClientAuth::Token(token) => secrets.push(token.clone().into_bytes()),
            ClientAuth::Basic { username, password } => {
                let pair = format!("{username}:{password}");
                secrets.push(BASE64_STANDARD.encode(pair).into_bytes());
                secrets.push(password.clone().into_bytes());
            }
        }

        Ok(Self::new(secrets))
    }

    /// Returns whether a part of a JSON text may contain a secret.
    pub(super) fn may_occur(&self, json: &[u8]) -> bool {
        self.json.is_match(json)
    }

    /// Masks the secrets that begin before `end` in `text`, which is either plain text or the content of a JSON string.
    /// Returns the masked text (`None` if no secret was found) and the number of bytes processed, at least `end`.
    pub(super) fn mask(&self, text: &[u8], end: usize, is_json: bool) -> (Option<Vec<u8>>, usize) {
        let finder = if is_json { &self.json } else { &self.text };
        let mut masked = Vec::new();
        // input before `done` has been copied or masked; the search continues at `from`
        let mut done = 0;
        let mut from = 0;
        while let Some(secret) = finder
            .find(Input::new(text).range(from..))
            .filter(|secret| secret.start() < end)
        {
            // a match may begin within an escape sequence
            if is_json && is_in_escape(text, done, secret.start()) {
                from = secret.start() + 1;
                continue;
            }
            masked.extend_from_slice(&text[done..secret.start()]);
            masked.extend_from_slice(MASK);
            done = secret.end();
            from = done;
        }

        if done == 0 {
            return (None, end);
        }

        let used = done.max(end);
        masked.extend_from_slice(&text[done..used]);
        (Some(masked), used)
    }
}

/// Builds a searcher that prefers the longest of the forms that match at a position.
fn finder(forms: &[Vec<u8>]) -> AhoCorasick {
    let builder = AhoCorasick::builder()
        .match_kind(MatchKind::LeftmostLongest)
        .build(forms);
    builder.expect("secrets are short")
}

/// All usual JSON encodings of a string, without quotes.
fn json_encodings(text: &str) -> Vec<Vec<u8>> {
    let quoted = serde_json::Value::from(text).to_string();
    let plain = quoted.get(1..quoted.len() - 1).unwrap_or_default().to_owned();
    let forms = [escape_non_ascii(&plain, false), escape_non_ascii(&plain, true), plain];
    let slashes = forms.iter().map(|form| form.replace('/', "\\/"));
    forms.iter().cloned().chain(slashes).map(String::into_bytes).collect()
}

/// Writes all characters beyond ASCII as `\uXXXX`.
fn escape_non_ascii(text: &str, is_upper_case: bool) -> String {
    let encoded = text.encode_utf16().map(|unit| match unit {
        ..0x80 => char::from(unit as u8).to_string(),
        _ if is_upper_case => format!("\\u{unit:04X}"),
        _ => format!("\\u{unit:04x}"),
    });
    encoded.collect()
}

/// Returns whether `at` is within an escape sequence. `from` must be the start of a character.
fn is_in_escape(text: &[u8], from: usize, at: usize) -> bool {
    let mut position = from;
    while position < at
        && let Some(before) = memchr::memchr(b'\\', &text[position..at])
    {
        position += before + escape_length(&text[position + before..]);
    }
    position > at
}

/// Length of the escape sequence at the start of `rest`.
pub(super) fn escape_length(rest: &[u8]) -> usize {
    if rest.get(1) == Some(&b'u') { 6 } else { 2 }
}
