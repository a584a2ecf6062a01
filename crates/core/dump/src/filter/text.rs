//! Masks secrets in text whose structure is unknown: a string, a key, or what follows a syntax error.

use std::borrow::Cow;
use std::hash::{BuildHasher, RandomState};
use std::sync::LazyLock;

use agencysh_logging::secrets::{DATA_MASK, is_secret_name, is_secret_option, mask_with, replace_forms};

use super::zone::{Zone, may_lead_to_secret};

/// Masks a string that is a value in this zone.
pub(super) fn mask_string(text: &str, zone: Zone) -> String {
    // It may be one word of a command line, or a whole one.
    if let Some((name, _)) = text.split_once('=')
        && !name.contains(char::is_whitespace)
        && (is_secret_option(name) || (zone.is_searched() && is_secret_name(name)))
    {
        return format!("{name}={DATA_MASK}");
    }
    let text = if text.contains("--") {
        Cow::Owned(mask_named_values(text, is_secret_option))
    } else {
        Cow::Borrowed(text)
    };

    if zone.is_searched() {
        mask_with(&text, DATA_MASK)
    } else {
        replace_forms(&text, &|_secret| DATA_MASK.to_owned())
    }
}

/// Masks what has the form of a secret in a key. Different keys must stay different, and one key must be the same in
/// the tree and in the log. So a hash follows the mask, with a random seed that keeps anybody from testing a guess.
pub(super) fn mask_key(key: &str) -> String {
    static SEED: LazyLock<RandomState> = LazyLock::new(RandomState::new);
    replace_forms(key, &|secret| format!("{DATA_MASK}{:016x}", SEED.hash_one(secret)))
}

/// Masks text that is not JSON, although it may be a part of some.
pub(super) fn mask_unparsed(text: &str) -> String {
    mask_with(&mask_named_values(text, may_lead_to_secret), DATA_MASK)
}

/// Replaces the value after each word that `is_secret` accepts.
fn mask_named_values(text: &str, is_secret: fn(&str) -> bool) -> String {
    let is_in_word = |letter: char| letter.is_alphanumeric() || "_-./\\".contains(letter);

    let mut masked = String::new();
    let mut rest = text;
    while let Some(start) = rest.find(is_in_word) {
        let length = rest[start..].find(|letter| !is_in_word(letter));
        let (head, tail) = rest.split_at(length.map_or(rest.len(), |length| start + length));
        masked += head;
        rest = tail;

        // JSON may escape a slash, and a quote if it is itself in a string.
        let word = head[start..].replace('\\', "");
        if is_secret(&word)
            && let Some(value) = value_after(&word, rest)
        {
            masked += &rest[..rest.len() - value.len()];
            masked += DATA_MASK;
            rest = &value[value_length(&word, value)..];
        }
    }
    masked + rest
}

/// Skips what separates a name from its value in `rest`. Returns `None` if the name has no value, as in a sentence.
fn value_after<'t>(name: &str, rest: &'t str) -> Option<&'t str> {
    let rest = rest.strip_prefix(['"', '\'']).unwrap_or(rest);
    let separator = rest.trim_start();
    if let Some(value) = separator.strip_prefix([':', '=']) {
        return Some(value.trim_start());
    }

    // An option is followed by its value, in a command line or in a list.
    if !is_secret_option(name) || rest.is_empty() {
        return None;
    }
    Some(separator.strip_prefix(',').unwrap_or(separator).trim_start())
}

/// Returns the length of the value with which `text` begins. Where its end is uncertain, this takes too much.
fn value_length(name: &str, text: &str) -> usize {
    let end = match text.chars().next() {
        // The syntax is broken, so no bracket shows the end.
        Some('{' | '[') => None,
        Some(quote @ ('"' | '\'')) => closing_quote(text, quote).map(|at| at + 1),
        _ if is_secret_option(name) => text.find(char::is_whitespace),
        _ => text.find('\n'),
    };
    end.unwrap_or(text.len())
}

/// Finds the end of a string that begins with `quote`. A quote in the middle of a word is part of the string.
fn closing_quote(text: &str, quote: char) -> Option<usize> {
    let ends_value = |letter: char| letter.is_whitespace() || ",]}".contains(letter);
    let mut quotes = text.match_indices(quote).skip(1).map(|(at, _)| at);
    quotes.find(|&at| !text[..at].ends_with('\\') && text[at + 1..].starts_with(ends_value))
}
