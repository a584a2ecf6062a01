//! Completion candidates at the cursor, found without running code.
//!
//! The *receiver* is the expression before a dot or a bracket. If it is a variable of the session or a part of one,
//! its value supplies the keys. Its methods come from its *namespace*, the type or module under which the reference
//! documents them. Where there is no value, as after a call, the language server's inference finds the namespace.
//!
//! The same lookups give the signature hint for an unfinished call, and the topics of `help`.

use agencysh_natives::{escape_control_characters, handle, open_tree};
use agencysh_runtime::reference::{NativeDoc, Signature};
use agencysh_syntax::cursor::{CursorContext, Receiver, unfinished_call};
use agencysh_syntax::index::ScriptIndex;
use rhai::{Dynamic, Map};
use rustyline::completion::Pair;

use super::languages;
use super::lookup::{ClusterNames, NameKind};
use super::tokens::KEYWORDS;
use crate::console::language::{ObjectKind, PromptSession};
use crate::parts::editor::Inference;
use crate::parts::{CATALOGUE, doc};

/// A candidate that is inserted as it is shown.
pub(super) fn candidate(name: impl Into<String>) -> Pair {
    let name = name.into();
    Pair {
        display: name.clone(),
        replacement: name,
    }
}

/// A candidate that begins a call of a function.
fn call(name: &str) -> Pair {
    candidate(format!("{name}("))
}

/// The candidates for the names of one kind. `quote` writes a name as it has to be typed.
pub(super) fn name_candidates(names: &ClusterNames, kind: &NameKind, quote: fn(&str) -> String) -> Vec<Pair> {
    let candidates = names.get(kind).into_iter().map(|name| Pair {
        replacement: quote(&format!("{}{name}", kind.parent())),
        display: escape_control_characters(&name),
    });
    candidates.collect()
}

/// Keeps the candidates that start with `prefix`, and sorts them.
pub(super) fn matching(mut candidates: Vec<Pair>, prefix: &str) -> Vec<Pair> {
    candidates.retain(|candidate| candidate.replacement.starts_with(prefix));
    candidates.sort_by(|left, right| left.replacement.cmp(&right.replacement));
    candidates.dedup_by(|left, right| left.replacement == right.replacement);
    candidates
}

/// Sources of the completion candidates.
pub(super) struct CompletionSources<'a> {
    pub(super) session: &'a PromptSession,
    pub(super) names: &'a ClusterNames,
}

impl CompletionSources<'_> {
    /// The candidates for the word or string that follows `before`. `typed` is the part that has been typed so far.
    pub(super) fn candidates(&self, context: &CursorContext<'_>, before: &str, typed: &str) -> Vec<Pair> {
        if let Some(words) = self.session.language.words_at(self.session, context, before) {
            return words.into_iter().map(candidate).collect();
        }
        match context {
            CursorContext::Name => self.names(before.trim().is_empty()),
            CursorContext::Member { receiver } => self.members(receiver),
            CursorContext::Key { receiver } => self.keys(receiver),
            CursorContext::StringArgument {
                module,
                receiver,
                function,
            } => {
                let callee = documented_function(self.session, *module, receiver.as_ref(), function);
                let kind = callee.and_then(|callee| argument_kind(callee, before, typed));
                kind.map_or_else(Vec::new, |kind| name_candidates(self.names, &kind, escaped))
            }
            CursorContext::Import | CursorContext::ModuleItem { .. } => Vec::new(),
        }
    }

    /// The keys of a value, as they are written in a string.
    fn keys(&self, receiver: &Receiver<'_>) -> Vec<Pair> {
        if session_namespace(self.session, receiver).is_some_and(|namespace| is_database(&namespace)) {
            return name_candidates(self.names, &NameKind::Collections, escaped);
        }

        let value = value_of(self.session, receiver).unwrap_or_default();
        properties(&value)
            .iter()
            .map(|(key, _)| candidate(escaped(key)))
            .collect()
    }

    /// The methods and properties of a value.
    ///
    /// Either the value or the namespace may be unknown. It is then `()` or empty, and contributes nothing.
    fn members(&self, receiver: &Receiver<'_>) -> Vec<Pair> {
        let value = value_of(self.session, receiver).unwrap_or_default();
        let mut properties = properties(&value);
        properties.retain(|(name, _)| is_identifier(name));

        let namespace = namespace_of(self.session, receiver).unwrap_or_default();
        let documented = documented_methods(&namespace);
        let mut members: Vec<Pair> = documented.iter().filter_map(|doc| documented_member(doc)).collect();
        if documented.is_empty() {
            members.extend(self.session.language.methods_of_type(&namespace).into_iter().map(call));
            members.extend(languages::methods_of_object(&value).map(call));
        } else {
            // The other members of a handle are private if they start with an underscore.
            properties.retain(|(name, value)| !name.starts_with('_') && !value.is_fnptr());
        }
        members.extend(properties.iter().map(|(name, _)| candidate(name)));
        if let Some(handle) = handle::type_named(&namespace) {
            members.extend(handle.properties.iter().copied().map(candidate));
        }

        if is_database(&namespace) {
            let collections = self.names.get(&NameKind::Collections).into_iter();
            members.extend(collections.filter(|name| is_identifier(name)).map(candidate));
            if self.names.is_pending(&NameKind::Collections) {
                // A placeholder for the pending names keeps the editor from inserting the `_` that all methods share.
                members.push(Pair {
                    display: "…".to_owned(),
                    replacement: String::new(),
                });
            }
        }
        members
    }

    /// The names of the session's language. The first word of an entry may also be a command such as `help`.
    fn names(&self, is_first: bool) -> Vec<Pair> {
        let mut names = Vec::new();
        for (name, _) in self.session.variables() {
            names.push(candidate(name));
        }
        if is_first {
            names.extend(["clear", "exit", "help"].map(candidate));
        }

        names.extend(self.session.language.names(self.session).into_iter().map(candidate));
        names
    }
}

/// Asks the language server's inference about code that follows the imports and variables of the session.
pub(super) fn infer<T>(session: &PromptSession, code: &str, query: impl Fn(&Inference<'_>) -> T) -> T {
    let imports = session
        .modules()
        .map(|(alias, path)| format!("import {path:?} as {alias};"));
    query(&Inference {
        catalogue: &CATALOGUE,
        index: &ScriptIndex::new(imports.chain([code.to_owned()]).collect()),
        outer_type: &|variable| session_namespace(session, variable),
    })
}

/// The value of an expression, if it is known without running code.
pub(super) fn value_of(session: &PromptSession, receiver: &Receiver<'_>) -> Option<Dynamic> {
    match receiver {
        Receiver::String => Some("".into()),
        Receiver::Variable { name, keys } => keys.iter().try_fold(session.variable(name)?, |value, key| {
            if let Ok(array) = value.as_array_ref() {
                return array.get(key.parse::<usize>().ok()?).map(Dynamic::flatten_clone);
            }
            let (_, member) = properties(&value).into_iter().find(|(name, _)| name == key)?;
            Some(member.flatten())
        }),
        Receiver::Expression(_) => None,
    }
}

/// The members of a map, a tree, or an object.
fn properties(value: &Dynamic) -> Vec<(String, Dynamic)> {
    match open_tree(value.clone()).try_cast::<Map>() {
        Some(map) => map.into_iter().map(|(key, value)| (key.into(), value)).collect(),
        None => CATALOGUE.objects().properties(value),
    }
}

/// The name under which the reference documents the methods of an expression: a type, or a module.
pub(super) fn namespace_of(session: &PromptSession, receiver: &Receiver<'_>) -> Option<String> {
    session_namespace(session, receiver).or_else(|| {
        let code = match receiver {
            Receiver::Expression(code) => (*code).to_owned(),
            Receiver::Variable { name, keys } if keys.len() == 1 && is_identifier(keys[0]) => {
                format!("{name}.{}", keys[0])
            }
            _ => return None,
        };
        let inferred = infer(session, &code, |types| types.type_before(types.index.code.len()));
        inferred.map(|name| name.to_lowercase())
    })
}

/// The namespace of an expression, if it follows from the session's variables without inference.
fn session_namespace(session: &PromptSession, receiver: &Receiver<'_>) -> Option<String> {
    if let Some(value) = value_of(session, receiver) {
        let value = CATALOGUE.objects().handle(&value).unwrap_or(value);
        // Some types have another name in signatures.
        let type_name = match session.type_name(&value) {
            "()" => return None,
            "i64" => "integer",
            "f64" => "float",
            "timestamp" => "Instant",
            other => other,
        };
        return CATALOGUE
            .objects()
            .module(&value)
            .or_else(|| Some(type_name.to_lowercase()));
    }

    match receiver {
        Receiver::Variable { name, keys } if keys.is_empty() => {
            let mut objects = session.language.vocabulary().objects.iter();
            let (_, namespace) = objects.find(|(object, _)| object == name)?;
            Some((*namespace).to_owned())
        }
        Receiver::Variable { name, keys } if keys.len() == 1 => {
            // Any member of a database is taken for a collection.
            let owner = session_namespace(session, &Receiver::Variable { name, keys: Vec::new() })?;
            match languages::object_kind(&owner)? {
                ObjectKind::Database(of_collections) => Some(of_collections.to_owned()),
                _ => None,
            }
        }
        _ => None,
    }
}

/// Returns whether the members of a namespace's object include the collections.
fn is_database(namespace: &str) -> bool {
    matches!(languages::object_kind(namespace), Some(ObjectKind::Database(_)))
}

/// The methods in a namespace of the reference. If that documents an object, every function is a method of it.
pub(super) fn documented_methods(namespace: &str) -> Vec<&'static NativeDoc> {
    if let Some(handle) = handle::type_named(namespace) {
        return CATALOGUE.method_docs(handle).collect();
    }

    let is_object = languages::object_kind(namespace).is_some();
    let docs = doc::functions().iter();
    docs.filter(|doc| doc.namespace == namespace && (doc.is_method || is_object))
        .collect()
}

/// The candidate for a method, as the language writes it whose object has that method.
fn documented_member(doc: &NativeDoc) -> Option<Pair> {
    let mut languages = languages::LANGUAGES.iter();
    match languages.find(|language| language.object_kind(&doc.namespace).is_some()) {
        Some(language) => language.member(doc).map(candidate),
        None => Some(call(&doc.name)),
    }
}

/// The reference of a method of `receiver`, or else of a function of `module`.
fn documented_function(
    session: &PromptSession,
    module: Option<&str>,
    receiver: Option<&Receiver<'_>>,
    name: &str,
) -> Option<&'static NativeDoc> {
    let candidates = match receiver {
        Some(receiver) => documented_methods(&namespace_of(session, receiver)?),
        None => CATALOGUE.function_docs(module?).collect(),
    };
    candidates.into_iter().find(|doc| doc.name == name)
}

/// Returns what the string argument at the end of `before` must name, judging by the name of its parameter.
fn argument_kind(callee: &NativeDoc, before: &str, typed: &str) -> Option<NameKind> {
    // A string inside an array is assumed to belong to the first argument.
    let position = unfinished_call(before.strip_suffix(['"', '\''])?).map_or(0, |(.., position)| position);
    let parameter = callee.signature.parameters.get(position)?;

    // Unescape only the parent path, since the last key may end in an incomplete escape sequence.
    let parent = unescaped(typed.rfind('/').map_or("", |slash| &typed[..=slash]))?;
    let kind = NameKind::of_parameter(&parameter.name, &parent)?;

    // Other functions take the path of a file or of a request, or the key of a document.
    let is_of_agency =
        callee.namespace == "agency" || languages::object_kind(&callee.namespace) == Some(ObjectKind::Agency);
    match kind {
        NameKind::Keys(_) if !is_of_agency => None,
        kind => Some(kind),
    }
}

/// Candidates for the argument of `help`.
pub(super) fn help_topics(prefix: &str) -> Vec<Pair> {
    let mut topics = doc::names();
    topics.extend(
        doc::functions()
            .iter()
            .flat_map(|doc| [doc.full_name(), doc.namespace.clone()]),
    );
    topics.extend(handle::types().iter().map(|handle| handle.name.to_lowercase()));
    topics.extend(["arangosh", "findings", "functions"].map(str::to_owned));
    topics.retain(|topic| topic.starts_with(prefix));
    if prefix.is_empty() {
        topics.retain(|topic| CATALOGUE.namespaces().any(|name| name == topic));
    }

    // A namespace stands for its members until its separator has been typed.
    let is_member = |topic: &String| topic[prefix.len()..].contains([':', '.', '/']);
    if !topics.iter().all(is_member) {
        topics.retain(|topic| !is_member(topic));
    }
    matching(topics.into_iter().map(candidate).collect(), prefix)
}

/// Returns the topic that a call such as `help()` or `help("fs")`, or an object's method for help, asks for.
pub(super) fn topic_of_help_call(session: &PromptSession, entry: &str) -> Option<String> {
    let call = entry.trim().trim_end_matches(';').strip_suffix(')')?;
    let (context, name, _) = unfinished_call(call)?;
    let (callee, argument) = call.split_once('(')?;
    let is_only_call = !callee.contains([' ', '\n', ';', '=']) && !argument.contains('(');
    let is_help = languages::LANGUAGES
        .iter()
        .any(|language| language.vocabulary().help_function == name);
    if !is_only_call || !is_help || session.has_function(name) {
        return None;
    }

    match context {
        CursorContext::Member { receiver } => {
            namespace_of(session, &receiver).filter(|namespace| !documented_methods(namespace).is_empty())
        }
        _ if callee == "help" && session.variable(name).is_none() => {
            Some(argument.trim_matches(['"', '\'', ' ']).to_owned())
        }
        _ => None,
    }
}

/// Escapes a string for a literal in double quotes.
fn escaped(name: &str) -> String {
    escape_control_characters(&name.replace('\\', "\\\\").replace('"', "\\\""))
}

/// The inverse of [`escaped`], which uses JSON's escape sequences; `None` if `text` has a non-JSON escape sequence.
fn unescaped(text: &str) -> Option<String> {
    serde_json::from_str(&format!("\"{text}\"")).ok()
}

/// Returns whether a map key can be written after a dot.
fn is_identifier(key: &str) -> bool {
    let mut letters = key.chars();
    letters
        .next()
        .is_some_and(|first| first.is_alphabetic() || first == '_')
        && letters.all(|letter| letter.is_alphanumeric() || letter == '_')
        && !KEYWORDS.contains(&key)
}

/// The rest of the signature for the unfinished call at the end of `line`.
pub(super) fn signature_hint(line: &str, session: &PromptSession) -> Option<String> {
    let is_before_argument = line.trim_end().ends_with(['(', ',']);
    if !is_before_argument {
        return None;
    }
    let (context, function, given) = unfinished_call(line)?;
    let Signature { parameters, result, .. } = signature(&context, function, session)?;

    let missing: Vec<&str> = parameters.iter().skip(given).map(|next| &*next.label).collect();
    if missing.is_empty() && given > 0 {
        return None;
    }
    let space = if line.ends_with(',') { " " } else { "" };
    let result = result.map(|result| format!(" -> {result}")).unwrap_or_default();
    Some(format!("{space}{}){result}", missing.join(", ")))
}

/// The signature of a function of the session, or else of a documented one.
fn signature(context: &CursorContext<'_>, function: &str, session: &PromptSession) -> Option<Signature> {
    let module = match context {
        CursorContext::ModuleItem { module } => Some(*module),
        _ => None,
    };
    let mut functions = session.functions().into_iter();
    let own = functions.find(|own| own.name == function && own.module.as_deref() == module);
    if let Some(own) = own {
        return Some(Signature::of_script_function(&own.name, &own.parameters));
    }

    let receiver = match context {
        CursorContext::Member { receiver } => Some(receiver),
        _ => None,
    };
    Some(
        documented_function(session, module, receiver, function)?
            .signature
            .clone(),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escaping_is_reversible() {
        for key in ["Plan/", "a\"b", "a\\nb", "a\nb\t", "\u{1b}[0m\u{202e}"] {
            assert_eq!(unescaped(&escaped(key)).as_deref(), Some(key));
        }
    }
}
