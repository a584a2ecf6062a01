//! `help leader` and `help leader.suspend`: the reference of a value or of its method, found without running code.

use agencysh_runtime::reference::{NativeDoc, language_reference};
use agencysh_syntax::cursor::{self, CursorContext};

use super::completion::{documented_methods, namespace_of, value_of};
use super::languages::{self, LANGUAGES};
use super::rhai_language::Rhai;
use crate::console::language::{PromptLanguage, PromptSession};
use crate::parts::doc;

/// Returns the help for an expression; `None` if `topic` is a name in the reference, or has no known type.
pub(super) fn text(session: &PromptSession, topic: &str) -> Option<String> {
    // The reference also matches parts of names, so it would have an answer for nearly every short variable.
    if !starts_with_own_variable(session, topic) && doc::text(Some(topic)).is_some() {
        return None;
    }
    of_method(session, topic.trim_end_matches("()")).or_else(|| of_value(session, topic))
}

fn starts_with_own_variable(session: &PromptSession, topic: &str) -> bool {
    let name = topic.split(['.', '[', '?']).next().unwrap_or(topic);
    session
        .variable(name)
        .is_some_and(|value| !languages::is_predefined(session, name, &value))
}

/// Returns the help for code such as `leader.suspend`. The method is looked up in agencysh's reference first, then
/// among the built-in methods of its object, and then among those of Rhai.
fn of_method(session: &PromptSession, code: &str) -> Option<String> {
    let (CursorContext::Member { receiver }, start) = cursor::context(code)? else {
        return None;
    };
    let namespace = namespace_of(session, &receiver)?;
    let name = &code[start..];

    if let Some(method) = documented_methods(&namespace).into_iter().find(|doc| doc.name == name) {
        return Some(doc::details(method));
    }
    let value = value_of(session, &receiver).unwrap_or_default();
    for language in LANGUAGES {
        if language.methods_of_object(&value).contains(&name) {
            let title = language.vocabulary().title;
            return Some(format!("`{name}` is {title}'s built-in method of that name.\n"));
        }
    }
    if !Rhai.methods_of_type(&namespace).contains(&name) {
        return None;
    }

    // Rhai's signatures name the receiver after its type for arrays, maps and strings, but not for numbers.
    let mut overloads: Vec<&NativeDoc> = language_reference().iter().filter(|doc| doc.name == name).collect();
    let is_of_type = |doc: &&NativeDoc| doc.signature.receiver() == Some(namespace.as_str());
    if overloads.iter().any(is_of_type) {
        overloads.retain(is_of_type);
    }
    overloads
        .into_iter()
        .map(doc::details)
        .reduce(|text, next| format!("{text}\n{next}"))
}

/// Returns the reference page for the type of an expression, or else the names of the type and its methods.
fn of_value(session: &PromptSession, code: &str) -> Option<String> {
    // Completion knows the type of what precedes a dot, so ask it as if the user had typed one.
    let with_dot = format!("{code}.");
    let (CursorContext::Member { receiver }, _) = cursor::context(&with_dot)? else {
        return None;
    };
    let namespace = namespace_of(session, &receiver)?;

    if !documented_methods(&namespace).is_empty() {
        return doc::text(Some(&namespace));
    }
    let heading = format!("`{code}` has the type {namespace}.\n");
    if let Some(page) = doc::common_functions(&namespace) {
        return Some(format!("{heading}{page}"));
    }

    let value = value_of(session, &receiver).unwrap_or_default();
    let mut methods = Rhai.methods_of_type(&namespace);
    methods.extend(languages::methods_of_object(&value));
    if methods.is_empty() {
        return Some(heading);
    }
    Some(format!("{heading}Its methods: {}\n", methods.join(", ")))
}
