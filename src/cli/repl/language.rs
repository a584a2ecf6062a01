//! Decides whether an entry is Rhai or JavaScript, and whether it is complete.
//!
//! Rhai has priority: `7 / 2` is 3. An entry is JavaScript only if it cannot be meant as Rhai.

use agencysh_port::Entry;
use rhai::ParseErrorType;

use super::tokens::{KEYWORDS, TokenKind, tokenize};
use crate::host::{HostError, Session, TranslatedEntry};

/// Why an entry cannot be meant as Rhai.
enum Objection {
    Syntax,
    UnknownName(String),
}

/// Returns whether an entry is to be translated. If neither language accepts it, it is Rhai, whose errors say more.
pub(super) fn is_javascript(session: &Session, text: &str) -> bool {
    let Some(objection) = objection(session, text) else {
        return false;
    };
    translate(session, text).is_ok_and(|translated| match objection {
        Objection::Syntax => true,
        // A name that JavaScript does not know either is a typo.
        Objection::UnknownName(name) => !translated.undeclared_names.contains(&name),
    })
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
    // Rhai gives up at the first word of JavaScript, before it sees that something is open.
    session.is_incomplete(text)
        || has_open_end(text) && session.parse_error(text).is_some() && translate(session, text).is_err()
}

/// Returns whether a text ends inside of brackets or a template string.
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
        // In `orders.insert({})` it would read an empty block, whose value is `()`.
        [(_, "(" | "[" | "," | "="), (_, "{"), (_, "}")] => Some(Objection::Syntax),
        // It looks for a function such as `require` only when the call is run.
        [(_, before), (TokenKind::Word, name), (_, "(")]
            if ![".", "?.", "::"].contains(&before) && !KEYWORDS.contains(&name) && !session.has_function(name) =>
        {
            Some(Objection::UnknownName(name.to_owned()))
        }
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::host::Host;

    fn session() -> Session {
        let mut session = Session::new(Host::builder().build().unwrap());
        session
            .eval("let count = 1; let twice = |x| x * 2; fn half(x) { x / 2 }")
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
            "cuont + 1",
            "hlaf(1)",
            "let x = ;",
            "if true {}",
        ] {
            assert!(!is_javascript(&session, rhai), "{rhai}");
        }
        for javascript in [
            "var x = 1",
            "count++",
            "x = half(4)",
            "twice(2)",
            "JSON.stringify(count)",
            "require(\"no such module\")",
            "db.orders.insert({})",
            "db._create('orders', { numberOfShards: 3 })",
        ] {
            assert!(is_javascript(&session, javascript), "{javascript}");
        }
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
