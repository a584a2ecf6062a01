//! Recognizes JavaScript at the Rhai prompt.
//!
//! An entry runs only in the language of the session. One that cannot be meant as Rhai is refused with advice.

use agencysh_syntax::tokens::{KEYWORDS, TokenKind, tokenize};
use rhai::ParseErrorType;

use super::{AGENCY_MANAGER, port};
use crate::console::language::Refusal;
use crate::host::{HostError, ReplSession};
use crate::parts::javascript::translator::PortedEntry;

/// The language of an entry.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum EntryLanguage {
    /// Also used for most entries that neither language accepts, since Rhai's error messages are more helpful.
    Rhai,
    JavaScript,
    /// Rhai, but with JavaScript's `{}` or `{name}` as a value.
    Mixed,
}

/// Why an entry cannot be meant as Rhai.
enum Objection {
    Syntax,
    UnknownName(String),
    JavaScriptKeyword,
    ObjectLiteral,
}

/// Returns the language in which an entry at the Rhai prompt seems to be written.
pub(super) fn language_of(session: &ReplSession, text: &str) -> EntryLanguage {
    let Some(objection) = objection(session, text) else {
        return EntryLanguage::Rhai;
    };
    if let Objection::UnknownName(name) = &objection
        && calls_with_dot(session, text, name)
    {
        return EntryLanguage::Rhai;
    }

    match (port(session, text), objection) {
        // A name that JavaScript does not know either is a typo.
        (Ok(translated), Objection::UnknownName(name)) if translated.undeclared_names.contains(&name) => {
            EntryLanguage::Rhai
        }
        (Ok(_), _) | (_, Objection::JavaScriptKeyword) => EntryLanguage::JavaScript,
        (Err(_), Objection::ObjectLiteral) => EntryLanguage::Mixed,
        (Err(_), _) => EntryLanguage::Rhai,
    }
}

/// Says why an entry at the Rhai prompt must not run, and suggests its translation, or says why there is none.
pub(super) fn refusal(session: &ReplSession, code: &str) -> Option<Refusal> {
    const SWITCH: &str = "switch with `:language javascript`";

    let mut refusal = Refusal::default();
    match language_of(session, code) {
        EntryLanguage::Rhai => return None,
        EntryLanguage::Mixed => {
            refusal.message = "in Rhai, `{}` and `{name}` are blocks";
            refusal.hint = "write `#{}` or `#{ name: name }` for a map".to_owned();
            return Some(refusal);
        }
        EntryLanguage::JavaScript => {
            refusal.message = "this is JavaScript, and the session is in Rhai, so nothing has run";
            refusal.hint = SWITCH.to_owned();
        }
    }

    match port(session, code) {
        Ok(entry) if would_run(session, &entry) => {
            refusal.hint += ", or enter this translation:";
            refusal.note = note_on_copies(session, &entry.script.text);
            refusal.translation = Some(entry.script.text);
        }
        // After the switch, this name exists.
        Ok(entry) if entry.undeclared_names == [AGENCY_MANAGER] => {}
        Ok(entry) => refusal
            .errors
            .extend(entry.script.findings.into_iter().map(HostError::from)),
        Err(error) => refusal.errors.push(error),
    }
    Some(refusal)
}

/// Warns that a translation may not change Rhai's arrays and maps as the JavaScript would change its own.
fn note_on_copies(session: &ReplSession, translation: &str) -> Option<String> {
    let words = words_of(translation);
    let mut names = Vec::new();
    for (name, value) in session.rhai_variables() {
        if (value.is_array() || value.is_map()) && words.contains(&name.as_str()) {
            names.push(name);
        }
    }
    if names.is_empty() {
        return None;
    }

    let names = names.join(", ");
    Some(format!(
        "note: unlike in JavaScript, a function or another variable gets only a copy of: {names}"
    ))
}

/// Returns whether an entry calls a function of a namespace with a dot. `db.create(…)` means `db::create(…)`, and not
/// arangosh's `db`.
fn calls_with_dot(session: &ReplSession, text: &str, namespace: &str) -> bool {
    words_of(text).windows(4).any(|words| match *words {
        [first, ".", name, "("] if first == namespace => session.has_function(&format!("{namespace}::{name}")),
        _ => false,
    })
}

/// Returns whether the translation of an entry is complete, and has only names and members that the Rhai prompt knows.
fn would_run(session: &ReplSession, entry: &PortedEntry) -> bool {
    let script = &entry.script;
    if !script.findings.is_empty() || !entry.undeclared_names.is_empty() {
        return false;
    }

    // The translator takes each variable for a value of JavaScript, but Rhai's arrays have no `length`, for example.
    let is_container = |name: &str| {
        session
            .rhai_variable(name)
            .is_some_and(|value| value.is_array() || value.is_map())
    };
    let words = words_of(&script.text);
    let uses_member = words
        .windows(2)
        .any(|pair| [".", "?."].contains(&pair[1]) && is_container(pair[0]));
    !uses_member && session.parse_error(&script.text).is_none()
}

/// Returns the tokens of Rhai code, without whitespace and comments.
fn words_of(text: &str) -> Vec<&str> {
    let tokens = tokenize(text).into_iter().filter(|token| !token.is_trivia());
    tokens.map(|token| token.text(text)).collect()
}

/// Returns the first reason not to read an entry as Rhai, or `None` if there is none.
fn objection(session: &ReplSession, text: &str) -> Option<Objection> {
    if let Some(error) = session.parse_error(text) {
        return Some(match error.err_type() {
            ParseErrorType::Reserved(word) | ParseErrorType::VariableUndefined(word)
                if ["class", "function", "var"].contains(&word.as_str()) =>
            {
                Objection::JavaScriptKeyword
            }
            ParseErrorType::VariableUndefined(name) => Objection::UnknownName(name.to_string()),
            _ => Objection::Syntax,
        });
    }

    // Rhai's parser also accepts two things that nobody means as Rhai.
    let tokens = tokenize(text).into_iter().filter(|token| !token.is_trivia());
    let words = tokens.map(|token| (token.kind, token.text(text)));
    // The patterns below look at the preceding token, so a `;` is put in front of the first one.
    let words: Vec<_> = [(TokenKind::Operator, ";")].into_iter().chain(words).collect();
    (0..words.len()).find_map(|start| match words[start..] {
        // In `orders.insert({})`, Rhai would read a block whose value is `()`, and in `{doc}` one that is `doc`.
        [(_, before), (_, "{"), (_, "}"), ..] | [(_, before), (_, "{"), (TokenKind::Word, _), (_, "}"), ..]
            if ["(", "[", ",", "=", ":"].contains(&before) =>
        {
            Some(Objection::ObjectLiteral)
        }
        // Rhai looks up a function such as `require` only when the call runs.
        [(_, before), (TokenKind::Word, name), (_, "("), ..]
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

    fn session() -> ReplSession {
        let mut session = ReplSession::new(Host::builder().build().unwrap());
        session
            .eval("let count = 1; let max = |x| x * 2; let twice = max; fn half(x) { x / 2 }")
            .unwrap();
        session
    }

    #[test]
    fn an_entry_is_javascript_only_if_it_cannot_be_rhai() {
        let session = session();
        for rhai in [
            "7 / 2",
            "half(count)",
            "max(1, 2)",
            "db.databases()",
            "agency.get(\"Plan\")",
            "agencyMgr.getAt(\"Plan\")",
            "cuont += 1",
            "hlaf(1)",
            "let x = ;",
            "if true {}",
            "switch 1 { 1 => { count } }",
        ] {
            assert_eq!(language_of(&session, rhai), EntryLanguage::Rhai, "{rhai}");
        }
        for javascript in [
            "var x = 1",
            "count++",
            "db._databases()",
            "x = half(4)",
            "twice(2)",
            "JSON.stringify(count)",
            "require(\"no such module\")",
            "db.orders.insert({})",
            "db.orders.insert({count})",
            "var x = {a 1}",
            "db._create('orders', { numberOfShards: 3 })",
        ] {
            assert_eq!(
                language_of(&session, javascript),
                EntryLanguage::JavaScript,
                "{javascript}"
            );
        }
        assert_eq!(language_of(&session, "#{ a: {} }"), EntryLanguage::Mixed);
    }
}
