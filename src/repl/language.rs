//! Recognizes JavaScript at the Rhai prompt, and decides whether an entry is complete.
//!
//! An entry runs only in the language of the session. One that cannot be meant as Rhai is refused with advice.

use rhai::{Dynamic, ParseErrorType};

use super::tokens::{KEYWORDS, TokenKind, tokenize};
use crate::host::{HostError, ReplSession};
use crate::parts::javascript;
use crate::parts::javascript::TranslatedEntry;

/// The lines that can complete a statement of JavaScript in which no bracket is open.
///
/// If appending one of them makes an invalid entry valid, the entry is unfinished rather than wrong. For example, `x`
/// completes `1 +`, and `catch {}` completes `try {}`.
const ENDINGS: [&str; 9] = [
    "x",
    "{}",
    "*/",
    "`",
    ": x",
    "x : x",
    "catch {}",
    "while (x)",
    "x; while (x)",
];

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

    match (translate(session, text), objection) {
        // A name that JavaScript does not know either is a typo.
        (Ok(translated), Objection::UnknownName(name)) if translated.undeclared_names.contains(&name) => {
            EntryLanguage::Rhai
        }
        (Ok(_), _) | (_, Objection::JavaScriptKeyword) => EntryLanguage::JavaScript,
        (Err(_), Objection::ObjectLiteral) => EntryLanguage::Mixed,
        (Err(_), _) => EntryLanguage::Rhai,
    }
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
pub(super) fn would_run(session: &ReplSession, entry: &TranslatedEntry) -> bool {
    let script = &entry.script;
    if !script.findings.is_empty() || !entry.undeclared_names.is_empty() {
        return false;
    }

    // The translator takes each variable for a value of JavaScript, but Rhai's arrays have no `length`, for example.
    let is_container = |name: &str| {
        session
            .variable(name)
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

/// Returns the brackets that are outside of strings and comments.
fn brackets_of(text: &str) -> String {
    let tokens = tokenize(text).into_iter();
    let brackets = tokens.filter(|token| matches!(token.kind, TokenKind::Open | TokenKind::Close));
    brackets.map(|token| token.text(text)).collect()
}

/// Returns whether a variable is the `agencyMgr` of the JavaScript prompt, and so not one of the user's.
pub(super) fn is_agency_manager(name: &str, value: &Dynamic) -> bool {
    name == "agencyMgr" && crate::parts::CATALOGUE.objects().module(value).as_deref() == Some("arangosh/agency_mgr")
}

/// Translates the next input of a session.
///
/// # Errors
/// It is not valid JavaScript.
pub(super) fn translate(session: &ReplSession, text: &str) -> Result<TranslatedEntry, HostError> {
    // A visit to the JavaScript prompt does not add a name to Rhai's.
    let mut names = session.names();
    names.globals.retain(|name| name != "agencyMgr");
    session.host().translate_input(&session.next_input_name(), text, &names)
}

/// Returns whether an entry continues on the next line.
pub(super) fn is_incomplete(session: &ReplSession, text: &str) -> bool {
    // If its `if` has run as an entry of its own, an `else` is an error. The lines of its branch are part of that.
    if words_of(text).first() == Some(&"else") {
        return is_incomplete(session, &format!("if (true) {{}} {text}"));
    }

    let may_be_rhai = !session.uses_javascript;
    if may_be_rhai && session.is_incomplete(text) {
        return true;
    }

    // Rhai stops at the first JavaScript keyword, before it can notice what is missing at the end. So an entry that
    // Rhai rejects may still be unfinished JavaScript.
    if may_be_rhai && session.parse_error(text).is_none() {
        // Rhai lets the end of the text close a comment. Only an open one hides a mistake on the next line.
        return text.contains("/*") && session.parse_error(&format!("{text}\n)")).is_none();
    }

    let is_valid_with = |next_line: &str| javascript::is_valid(&format!("{text}\n{next_line}"));
    if is_valid_with("") {
        return false;
    }

    // A mistake such as a missing quote hides the structure from both parsers. If the entry ended there, the rest of
    // its block would run without the condition.
    let has_open_brace = |code: &str| code.matches('{').count() > code.matches('}').count();
    let has_open_block = has_open_brace(text) || has_open_brace(&brackets_of(text));
    has_open_block || javascript::has_open_end(text) || ENDINGS.into_iter().any(is_valid_with)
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

    #[test]
    fn an_unfinished_entry_continues_in_both_languages() {
        let session = session();
        for open in [
            "half(",
            "1 +",
            "function f() {",
            "f({\n a: '}',",
            "var text = `a",
            "var y = 1 +",
            "for (var j = 0; j < 2; j++)",
            "function f()",
            "var a; /* x",
            "if (false) { var s = `a\nit's\n",
            "if (false) { var s = t.replace(/\"/g, '')",
            "if (false) { var r = /}/\n",
            "if (false) { var a; /* it's }\n",
            "if (false) { var s = 'a\\\n",
            "if (false) { var s = `it's ${1} }\n",
            "if count == 2 {\n\n\n",
            "if count == \"a {",
            "if (false) {\nprint('a);\nhalf(1);",
            "else",
            "else if (count)",
        ] {
            assert!(is_incomplete(&session, open), "{open}");
        }
        for complete in [
            "half(1)",
            "function f() {}",
            "var open = /\\(/",
            "half(\"a",
            "1 + )",
            "else\n{ 1 }",
        ] {
            assert!(!is_incomplete(&session, complete), "{complete}");
        }
    }
}
