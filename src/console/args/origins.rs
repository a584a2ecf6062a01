//! Lets an error name an option as the user has written it.
//!
//! The code that uses an option knows it by one name, such as `--timeout`. The user may have typed
//! `--server.request-timeout`, or have it in a configuration file.

use std::collections::BTreeMap;

use clap::error::{ContextKind, ContextValue};

/// Maps our name of an option, with its dashes, to the ways in which it was given.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct OptionOrigins(BTreeMap<String, Vec<String>>);

impl OptionOrigins {
    /// Records an `origin` such as `--server.endpoint` or `server.endpoint (arangosh.conf:3)`.
    pub(crate) fn add(&mut self, option: String, origin: String) {
        let origins = self.0.entry(option).or_default();
        if !origins.contains(&origin) {
            origins.push(origin);
        }
    }

    /// Replaces the name of each given option in a message by its origins.
    pub(crate) fn rename_in(&self, message: &str) -> String {
        let is_separator = |letter: char| !letter.is_ascii_alphanumeric() && !matches!(letter, '-' | '.');

        let mut renamed = String::new();
        for piece in message.split_inclusive(is_separator) {
            let word = piece.trim_end_matches(is_separator);
            match self.0.get(word) {
                Some(origins) => renamed.push_str(&origins.join(" or ")),
                None => renamed.push_str(word),
            }
            renamed.push_str(&piece[word.len()..]);
        }
        renamed
    }

    /// As [`Self::rename_in`], for the options that an error of clap is about.
    pub(crate) fn rename_in_error(&self, mut error: clap::Error) -> clap::Error {
        for kind in [ContextKind::InvalidArg, ContextKind::PriorArg] {
            if let Some(ContextValue::String(usage)) = error.get(kind) {
                let renamed = self.rename_in(usage);
                error.insert(kind, ContextValue::String(renamed));
            }
        }
        error
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_names_are_replaced() {
        let mut origins = OptionOrigins::default();
        for origin in ["a.b (x.conf:1)", "--a.b", "--a.b"] {
            origins.add("--b".to_owned(), origin.to_owned());
        }
        assert_eq!(
            origins.rename_in("--b: „ä“ needs --b-c"),
            "a.b (x.conf:1) or --a.b: „ä“ needs --b-c"
        );
    }
}
