//! The error of reading a key that a map or a tree lacks.
//!
//! Rhai raises it itself, because the host sets `Engine::set_fail_on_invalid_map_property`. But Rhai's error has
//! nothing but the key. This module writes the error that scripts and users see in its place.

use crate::difference::brief;
use crate::kinds;
use crate::prelude::*;
use crate::{nearest, tree};

/// A similar key is only looked for among this many, since a script may catch the error in a loop.
const MAX_SEARCHED_KEYS: usize = 100;

/// Without a similar key, the message lists the keys of a map that has at most this many.
const MAX_LISTED_KEYS: usize = 12;

/// A key that could not be read, with whatever is known about the place.
#[derive(Default)]
pub(crate) struct MissingKey<'a> {
    pub(crate) key: &'a str,
    /// The [`first_keys`] of the map, if that has been found.
    pub(crate) known_keys: Option<Vec<String>>,
    pub(crate) expected: ExpectedValue,
}

/// The kind of value that the script needed from a key. The error suggests a remedy that gives such a value.
#[derive(Clone, Copy, Default)]
pub(crate) enum ExpectedValue {
    #[default]
    Any,
    /// A condition, or an operand of a logical operator.
    Boolean,
}

/// Returns the error for a key whose map is not known.
pub fn error(key: &str) -> NativeError {
    MissingKey {
        key,
        ..MissingKey::default()
    }
    .to_error()
}

/// Returns whether the message of one of Rhai's errors is about a member, an element or a method of `()`.
///
/// Rhai has the type only in its messages.
pub fn is_member_of_unit(message: &str) -> bool {
    let is_method = |signature: &str| {
        let (name, parameters) = signature.split_once(" (").unwrap_or_default();
        rhai::is_valid_identifier(name) && parameters.starts_with("()")
    };
    (message.starts_with("Unknown property '") && message.contains("for type '()'"))
        || message.starts_with("Indexer unavailable: () [")
        || message.strip_prefix("Function not found: ").is_some_and(is_method)
}

/// Returns the keys of a map or a tree among which a similar one is looked for.
pub(crate) fn first_keys(container: &Dynamic) -> Option<Vec<String>> {
    if let Ok(map) = container.as_map_ref() {
        return Some(map.keys().take(MAX_SEARCHED_KEYS).map(ToString::to_string).collect());
    }
    let json = tree::of_tree(container)?;
    Some(
        json.as_object()?
            .keys()
            .take(MAX_SEARCHED_KEYS)
            .map(|key| (**key).to_owned())
            .collect(),
    )
}

impl MissingKey<'_> {
    pub(crate) fn to_error(&self) -> NativeError {
        let message = format!(
            "the map has no key {}{}\n  {}",
            quoted(self.key),
            self.proposal(),
            self.advice()
        );
        NativeError::plain(kinds::SCRIPT_UNKNOWN_KEY, message).with_context("key", self.key.to_owned())
    }

    /// Returns the clause that helps to find the right key: a similar key, or else the keys of a small map. It is empty
    /// if there is nothing to suggest.
    fn proposal(&self) -> String {
        let known = self.known_keys.iter().flatten().map(String::as_str);
        let in_other_case = known.clone().find(|known| known.eq_ignore_ascii_case(self.key));
        if let Some(similar) = in_other_case.or_else(|| nearest(self.key, known.clone())) {
            return format!("; did you mean {}?", quoted(similar));
        }
        if matches!(self.key, "len" | "length" | "size") {
            return "; did you mean len()?".to_owned();
        }

        match &self.known_keys {
            Some(keys) if keys.is_empty() => "; it is empty".to_owned(),
            Some(keys) if keys.len() <= MAX_LISTED_KEYS => {
                let listed: Vec<String> = known.map(quoted).collect();
                format!("; it has {}", listed.join(", "))
            }
            _ => String::new(),
        }
    }

    fn advice(&self) -> String {
        // The keys of a call's result are not known.
        let may_be_process = self
            .known_keys
            .as_ref()
            .is_none_or(|keys| keys.iter().any(|key| key == "pid"));
        if matches!(self.key, "stdout" | "stderr") && may_be_process {
            let capture = "process::run returns the output only with the option `capture: true`";
            return format!("{capture}; in another map, write {}", self.remedy());
        }
        format!("if the key may be missing, write {}", self.remedy())
    }

    /// Returns the code that would read the key without failing if it is missing.
    fn remedy(&self) -> String {
        let step = if rhai::is_valid_identifier(self.key) {
            format!(".{}", self.key)
        } else {
            format!("[{}]", quoted(self.key))
        };

        match self.expected {
            ExpectedValue::Any => format!("`?{step}` or `{step} ?? default`"),
            // `?.` gives `()`, which Rhai does not accept as a condition.
            ExpectedValue::Boolean => format!("`(…{step} ?? false)`"),
        }
    }
}

fn quoted(key: &str) -> String {
    brief(&key.into())
}
