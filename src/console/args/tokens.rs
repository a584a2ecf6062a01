//! Splits a command line into options and other words. Whatever looks at it before clap does uses these tokens.
//!
//! Only the shared options and those of the front end are known here. The value of any other option is a token of its
//! own, unless `=` joins them. A token keeps its words as they were typed, since they may turn out to belong to a
//! script.

use std::collections::VecDeque;
use std::ffi::OsString;

use clap::{Arg, Command};

use super::front_end::FrontEnd;

/// An option with its value, or another word.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ArgToken {
    /// The name with its dashes; empty if this is no option.
    pub(crate) option: String,
    pub(crate) value: Option<String>,
    /// One word, or two if the value follows the option.
    pub(crate) words: Vec<OsString>,
    /// How a message names the option if it was translated, or comes from a configuration file.
    pub(crate) origin: Option<String>,
}

impl ArgToken {
    /// Reads one word, such as `run`, `--json` or `--seed=1`.
    pub(crate) fn new(word: impl Into<OsString>) -> Self {
        let word = word.into();
        let text = word.to_string_lossy().into_owned();
        if !text.starts_with('-') || text == "-" || text == "--" {
            return Self::literal(word);
        }

        let (option, value) = match text.split_once('=') {
            Some((option, value)) => (option, Some(value)),
            // This is the only shared option with a short name.
            None if text.starts_with("-o") && text.len() > 2 => ("-o", Some(&text[2..])),
            None => (text.as_str(), None),
        };
        // arangosh accepts `----NAME`, which `internal.toArgv` makes of a key that has its dashes already.
        let option = if option.starts_with("----") {
            &option[2..]
        } else {
            option
        };
        Self {
            option: option.to_owned(),
            value: value.map(str::to_owned),
            words: vec![word],
            origin: None,
        }
    }

    fn literal(word: OsString) -> Self {
        Self {
            option: String::new(),
            value: None,
            words: vec![word],
            origin: None,
        }
    }

    /// Returns whether this is a word such as `run` or `--`.
    pub(crate) fn is(&self, word: &str) -> bool {
        self.words == [word]
    }

    pub(crate) fn is_option(&self) -> bool {
        !self.option.is_empty()
    }

    /// Returns whether this is an option of clap, under any of its names.
    pub(crate) fn names(&self, option: &Arg) -> bool {
        match self.option.strip_prefix("--") {
            Some(name) => long_names(option).any(|long| long == name),
            None => option
                .get_short()
                .is_some_and(|short| self.option == format!("-{short}")),
        }
    }

    /// Returns the declaration of this option in a command.
    pub(crate) fn declared_in<'a>(&self, command: &'a Command) -> Option<&'a Arg> {
        command.get_arguments().find(|option| self.names(option))
    }

    /// Returns whether this is `--help` or `-h`, which can be combined with other short options, as in `-wh`.
    pub(crate) fn is_help_option(&self) -> bool {
        let letters = self.option.strip_prefix('-').unwrap_or_default();
        let has_short_form = letters.contains('h') && letters.chars().all(char::is_alphabetic);
        self.option == "--help" || has_short_form
    }

    /// Returns a token of the same form with another name and value.
    pub(crate) fn replaced(&self, option: &str, value: Option<&str>) -> Self {
        let mut token = match value {
            Some(value) if self.words.len() == 1 => Self::new(format!("{option}={value}")),
            Some(value) => Self::new(option).followed_by(value.into()),
            None => Self::new(option),
        };
        token.origin.clone_from(&self.origin);
        token
    }

    fn followed_by(mut self, value: OsString) -> Self {
        self.value = Some(value.to_string_lossy().into_owned());
        self.words.push(value);
        self
    }

    /// Returns whether the next word is the value of this option.
    fn takes(&self, next: &OsString, program: &Command, front_end: &dyn FrontEnd) -> bool {
        if self.value.is_some() || next == "--" {
            return false;
        }
        front_end.takes_word(&self.option, next) || self.declared_in(program).is_some_and(takes_next_word)
    }
}

/// Splits a command line that begins with the program's name. After `--`, no word is an option.
pub(crate) fn tokenize(
    argv: impl IntoIterator<Item = OsString>,
    program: &Command,
    front_end: &dyn FrontEnd,
) -> Vec<ArgToken> {
    let mut rest = VecDeque::from_iter(argv);
    let mut tokens = Vec::from_iter(rest.pop_front().map(ArgToken::literal));
    while let Some(word) = rest.pop_front_if(|word| word != "--") {
        let token = ArgToken::new(word);
        tokens.push(match rest.pop_front_if(|next| token.takes(next, program, front_end)) {
            Some(value) => token.followed_by(value),
            None => token,
        });
    }
    tokens.extend(rest.into_iter().map(ArgToken::literal));
    tokens
}

/// Turns tokens back into a command line.
pub(crate) fn words<'a>(tokens: impl IntoIterator<Item = &'a ArgToken>) -> Vec<OsString> {
    tokens.into_iter().flat_map(|token| token.words.clone()).collect()
}

/// Returns whether the value of an option may be a word of its own. That of `--embedded=3`, for example, may not.
pub(crate) fn takes_next_word(option: &Arg) -> bool {
    option.get_action().takes_values() && !option.is_require_equals_set()
}

pub(crate) fn long_names(option: &Arg) -> impl Iterator<Item = &str> {
    let aliases = option.get_all_aliases().unwrap_or_default();
    aliases.into_iter().chain(option.get_long())
}

#[cfg(test)]
pub(crate) fn of_line(line: &str) -> Vec<ArgToken> {
    tokenize(
        line.split_whitespace().map(OsString::from),
        &crate::cli::base_command(),
        crate::parts::commands::FRONT_END,
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_option_has_its_value_and_no_word_is_lost() {
        for (line, option, value) in [
            ("a --seed 1", "--seed", Some("1")),
            ("a ----server.password=a=b", "--server.password", Some("a=b")),
            ("a -ojson", "-o", Some("json")),
            ("a --embedded 1", "--embedded", None),
            ("a --quiet no", "--quiet", Some("no")),
            ("a -c -- x", "-c", None),
            ("a -- --seed 1", "", None),
        ] {
            let tokens = of_line(line);
            assert_eq!((tokens[1].option.as_str(), tokens[1].value.as_deref()), (option, value));
            assert_eq!(words(&tokens).join(" ".as_ref()), line);
        }
    }
}
