//! The languages of the prompt, and what the REPL asks all of them. An entry runs only in that of the session, but a
//! variable may hold an object of any.

use rhai::Dynamic;

use super::rhai_language::Rhai;
use super::tokens::tokenize;
use crate::console::language::{ObjectKind, PromptLanguage, PromptSession};
use crate::parts::commands::TRANSLATED_LANGUAGE;

pub(super) static LANGUAGES: [&dyn PromptLanguage; 2] = [&Rhai, TRANSLATED_LANGUAGE];

/// Returns the language that `:language` means with a word.
pub(super) fn named(word: &str) -> Option<&'static dyn PromptLanguage> {
    LANGUAGES.into_iter().find(|language| {
        let vocabulary = language.vocabulary();
        [vocabulary.name, vocabulary.short_name].contains(&word)
    })
}

/// Returns the languages that a session is not in.
pub(super) fn others(session: &PromptSession) -> impl Iterator<Item = &'static dyn PromptLanguage> {
    LANGUAGES.into_iter().filter(|language| !session.is_in(*language))
}

/// Returns whether an entry continues on the next line.
pub(super) fn is_incomplete(session: &PromptSession, text: &str) -> bool {
    // If its `if` has run as an entry of its own, an `else` is an error. The lines of its branch are part of that.
    let first = tokenize(text).into_iter().find(|token| !token.is_trivia());
    if first.is_some_and(|token| token.text(text) == "else") {
        return is_incomplete(session, &format!("if (true) {{}} {text}"));
    }
    session.language.is_incomplete(session, text)
}

/// Returns whether a language has declared a variable itself, which is therefore not one of the user's.
pub(super) fn is_predefined(session: &PromptSession, name: &str, value: &Dynamic) -> bool {
    LANGUAGES
        .iter()
        .any(|language| language.is_predefined(session, name, value))
}

/// If a namespace of the reference documents an object, says what kind that is.
pub(super) fn object_kind(namespace: &str) -> Option<ObjectKind> {
    LANGUAGES.iter().find_map(|language| language.object_kind(namespace))
}

/// The built-in methods of an object.
pub(super) fn methods_of_object(value: &Dynamic) -> impl Iterator<Item = &'static str> {
    LANGUAGES.iter().flat_map(|language| language.methods_of_object(value))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::host::{Host, ReplSession};

    #[test]
    fn an_unfinished_entry_continues_in_both_languages() {
        let mut session = PromptSession::new(ReplSession::new(Host::builder().build().unwrap()), &Rhai);
        session.eval("let count = 1; fn half(x) { x / 2 }").unwrap();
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
