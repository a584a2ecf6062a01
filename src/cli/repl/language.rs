//! Decides whether an entry is Rhai or JavaScript, and whether it is complete.
//!
//! Rhai has priority: `7 / 2` is 3. An entry is JavaScript only if it cannot be meant as Rhai.

use agencysh_port::Entry;
use rhai::ParseErrorType;

use super::tokens::{KEYWORDS, TokenKind, tokenize};
use crate::host::{HostError, Session, TranslatedEntry};

/// The language of an entry.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Language {
    /// Also used if neither language accepts the entry, since Rhai's error messages are more helpful.
    Rhai,
    JavaScript,
    /// Rhai, but with JavaScript's `{}` as a value.
    Mixed,
}

/// Why an entry cannot be meant as Rhai.
enum Objection {
    Syntax,
    UnknownName(String),
    EmptyBlock,
}

/// Returns the language in which an entry is meant.
pub(super) fn language_of(session: &Session, text: &str) -> Language {
    let Some(objection) = objection(session, text) else {
        return Language::Rhai;
    };
    match (translate(session, text), objection) {
        // A name that JavaScript does not know either is a typo.
        (Ok(translated), Objection::UnknownName(name)) if translated.undeclared_names.contains(&name) => Language::Rhai,
        (Ok(_), _) => Language::JavaScript,
        (Err(_), Objection::EmptyBlock) => Language::Mixed,
        (Err(_), _) => Language::Rhai,
    }
}

/// Translates the next input of a session.
///
/// # Errors
/// It is not valid JavaScript.
pub(super) fn translate(session: &Session, text: &str) -> Result<TranslatedEntry, HostError> {
    session.host().translate_entry(Entry {
        name: &session.next_input_name(),
        text,
        session: Some(&session.names()),
    })
}

/// Returns whether an entry continues on the next line.
pub(super) fn is_incomplete(session: &Session, text: &str) -> bool {
    // Rhai stops at the first JavaScript keyword, before it can notice an unclosed bracket.
    session.is_incomplete(text)
        || has_open_end(text) && session.parse_error(text).is_some() && translate(session, text).is_err()
}

/// Returns whether a text ends inside brackets or a template string.
fn has_open_end(text: &str) -> bool {
    let tokens = tokenize(text);
    if let Some(string) = tokens.iter().find(|token| !token.is_closed) {
        return string.text(text).starts_with(['`', '}']);
    }

    let count = |kind| tokens.iter().filter(|token| token.kind == kind).count();
    count(TokenKind::Open) > count(TokenKind::Close)
}

fn objection(session: &Session, text: &str) -> Option<Objection> {
    if let Some(error) = session.parse_error(text) {
        return Some(match error.err_type() {
            ParseErrorType::VariableUndefined(name) => Objection::UnknownName(name.to_string()),
            _ => Objection::Syntax,
        });
    }

    // Rhai's parser also accepts two things that nobody means as Rhai.
    let tokens = tokenize(text).into_iter().filter(|token| !token.is_trivia());
    let words = tokens.map(|token| (token.kind, token.text(text)));
    let words: Vec<_> = [(TokenKind::Operator, ";")].into_iter().chain(words).collect();
    words.windows(3).find_map(|window| match *window {
        // In `orders.insert({})`, Rhai would read an empty block, whose value is `()`.
        [(_, "(" | "[" | "," | "=" | ":"), (_, "{"), (_, "}")] => Some(Objection::EmptyBlock),
        // Rhai looks up a function such as `require` only when the call runs.
        [(_, before), (TokenKind::Word, name), (_, "(")]
            if ![".", "?.", "::"].contains(&before)
                && !KEYWORDS.contains(&name)
                && !is_rhai_function(session, name) =>
        {
            Some(Objection::UnknownName(name.to_owned()))
        }
        _ => None,
    })
}

/// A JavaScript function is a closure in a variable, and shadows a Rhai function of the same name, such as `max`.
fn is_rhai_function(session: &Session, name: &str) -> bool {
    !session.variable(name).is_some_and(|value| value.is_fnptr()) && session.has_function(name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::host::Host;

    fn session() -> Session {
        let mut session = Session::new(Host::builder().build().unwrap());
        session
            .eval("let count = 1; let max = |x| x * 2; fn half(x) { x / 2 }")
            .unwrap();
        session
    }

    #[test]
    fn an_entry_is_javascript_only_if_it_cannot_be_rhai() {
        let session = session();
        for rhai in [
            "7 / 2",
            "half(count)",
            "db._databases()",
            "cuont += 1",
            "hlaf(1)",
            "let x = ;",
            "if true {}",
        ] {
            assert_eq!(language_of(&session, rhai), Language::Rhai, "{rhai}");
        }
        for javascript in [
            "var x = 1",
            "count++",
            "x = half(4)",
            "max(2)",
            "JSON.stringify(count)",
            "require(\"no such module\")",
            "db.orders.insert({})",
            "db._create('orders', { numberOfShards: 3 })",
        ] {
            assert_eq!(language_of(&session, javascript), Language::JavaScript, "{javascript}");
        }
        assert_eq!(language_of(&session, "#{ a: {} }"), Language::Mixed);
    }

    #[test]
    fn open_brackets_continue_an_entry_in_both_languages() {
        let session = session();
        for open in ["half(", "1 +", "function f() {", "f({\n a: '}',", "var text = `a"] {
            assert!(is_incomplete(&session, open), "{open}");
        }
        for complete in ["half(1)", "function f() {}", "var open = /\\(/", "half(\"a", "1 + )"] {
            assert!(!is_incomplete(&session, complete), "{complete}");
        }
    }
}
