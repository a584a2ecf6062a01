//! Completion candidates at the cursor, found without running code.
//!
//! The *receiver* is the expression before a dot or a bracket. If it is a variable of the session or a part of one,
//! its value supplies the keys. Its methods come from its *namespace*, the type or module under which the reference
//! documents them. Where there is no value, as after a call, the language server's inference finds the namespace.
//!
//! The same lookups give the signature hint for an unfinished call, and the topics of `help`.

use agencysh_natives::handle;
use agencysh_natives::{escape_control_characters, open_tree};
use agencysh_runtime::reference::methods_by_type;
use agencysh_runtime::reference::{NativeDoc, Signature};
use agencysh_syntax::cursor::{CursorContext, Receiver, unfinished_call};
use agencysh_syntax::index::ScriptIndex;
use rhai::{Dynamic, Map};
use rustyline::completion::Pair;

use super::lookup::{ClusterNames, NameKind};
use super::tokens::KEYWORDS;
use crate::host::ReplSession;
use crate::parts::CATALOGUE;
use crate::parts::doc;
use crate::parts::editor::Inference;
use crate::parts::javascript::{inspection, member_name};

/// The module of arangosh's `db`, whose members include the collections.
const DB: &str = "arangosh/db";

/// The objects that the JavaScript prompt has without a declaration, each with its module.
const JAVASCRIPT_OBJECTS: [(&str, &str); 3] = [
    ("agencyMgr", "arangosh/agency_mgr"),
    ("arango", "arangosh/arango"),
    ("db", DB),
];

/// The other words with which JavaScript usually begins.
const JAVASCRIPT_WORDS: &[&str] = &[
    "Array",
    "Date",
    "Error",
    "JSON",
    "Map",
    "Math",
    "Number",
    "Object",
    "Set",
    "String",
    "break",
    "case",
    "catch",
    "class",
    "console",
    "const",
    "continue",
    "delete",
    "else",
    "false",
    "finally",
    "for",
    "function",
    "if",
    "instanceManager",
    "instanceof",
    "let",
    "new",
    "null",
    "print(",
    "require(",
    "return",
    "switch",
    "this",
    "throw",
    "true",
    "try",
    "typeof",
    "undefined",
    "var",
    "while",
];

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
    pub(super) session: &'a ReplSession,
    pub(super) names: &'a ClusterNames,
}

impl CompletionSources<'_> {
    /// The candidates for the word or string that follows `before`. `typed` is the part that has been typed so far.
    pub(super) fn candidates(&self, context: &CursorContext<'_>, before: &str, typed: &str) -> Vec<Pair> {
        let is_javascript = self.session.uses_javascript;
        match context {
            CursorContext::Name if is_javascript => self.names(before.trim().is_empty()),
            CursorContext::Import
            | CursorContext::ModuleItem { .. }
            | CursorContext::StringArgument { module: Some(_), .. }
                if is_javascript =>
            {
                Vec::new()
            }
            CursorContext::ModuleItem { module } => self.module_items(module),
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
            CursorContext::Import => CATALOGUE.public_module_names().into_iter().map(candidate).collect(),
            CursorContext::Name => {
                // Within the options map of a call, only its keys are offered.
                let option_keys = infer(self.session, before, |types| types.option_keys(types.index.text.len()));
                match option_keys {
                    Some(keys) => keys.into_iter().map(|key| candidate(format!("{key}: "))).collect(),
                    None => self.names(before.trim().is_empty()),
                }
            }
        }
    }

    /// What may follow `module::`. A module that the session has imported hides a namespace of the same name.
    fn module_items(&self, module: &str) -> Vec<Pair> {
        let functions = self.session.functions();
        let imported = functions
            .iter()
            .filter(|function| function.module.as_deref() == Some(module));
        let mut items: Vec<Pair> = imported.map(|function| call(&function.name)).collect();
        if items.is_empty() {
            let listed = CATALOGUE.function_docs(module).filter(|doc| !doc.is_internal);
            items.extend(listed.map(|doc| call(&doc.name)));
            items.extend(CATALOGUE.constants(module).into_iter().flatten().map(candidate));
        }
        items
    }

    /// The keys of a value, as they are written in a string.
    fn keys(&self, receiver: &Receiver<'_>) -> Vec<Pair> {
        if session_namespace(self.session, receiver).as_deref() == Some(DB) {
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
            if !self.session.uses_javascript {
                members.extend(rhai_methods(&namespace).into_iter().map(call));
            }
            for name in inspection::built_in_methods(&value) {
                members.push(call(name));
            }
        } else {
            // The other members of a handle are private if they start with an underscore.
            properties.retain(|(name, value)| !name.starts_with('_') && !value.is_fnptr());
        }
        members.extend(properties.iter().map(|(name, _)| candidate(name)));
        if let Some(handle) = handle::type_named(&namespace) {
            members.extend(handle.properties.iter().copied().map(candidate));
        }

        if namespace == DB {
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

        if self.session.uses_javascript {
            names.extend(JAVASCRIPT_OBJECTS.map(|(name, _)| candidate(name)));
            names.extend(JAVASCRIPT_WORDS.iter().copied().map(candidate));
        } else {
            names.extend(self.rhai_names());
        }
        names
    }

    /// Functions, modules and keywords.
    fn rhai_names(&self) -> Vec<Pair> {
        let mut names = Vec::new();
        for function in self.session.functions() {
            if function.module.is_none() {
                names.push(call(&function.name));
            }
        }

        for namespace in CATALOGUE.namespaces() {
            names.push(candidate(format!("{namespace}::")));
        }
        for (alias, _) in self.session.modules() {
            names.push(candidate(format!("{alias}::")));
        }

        names.extend(KEYWORDS.iter().copied().map(candidate));
        names.extend(["print", "sleep", "exit", "type_of", "breakpoint"].map(call));
        names
    }
}

/// Asks the language server's inference about code that follows the imports and variables of the session.
fn infer<T>(session: &ReplSession, code: &str, query: impl Fn(&Inference<'_>) -> T) -> T {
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
pub(super) fn value_of(session: &ReplSession, receiver: &Receiver<'_>) -> Option<Dynamic> {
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

/// The members of a map, a tree, or an object of JavaScript.
fn properties(value: &Dynamic) -> Vec<(String, Dynamic)> {
    match open_tree(value.clone()).try_cast::<Map>() {
        Some(map) => map.into_iter().map(|(key, value)| (key.into(), value)).collect(),
        None => crate::parts::CATALOGUE.objects().properties(value),
    }
}

/// The name under which the reference documents the methods of an expression: a type, or a module.
pub(super) fn namespace_of(session: &ReplSession, receiver: &Receiver<'_>) -> Option<String> {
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
fn session_namespace(session: &ReplSession, receiver: &Receiver<'_>) -> Option<String> {
    if let Some(value) = value_of(session, receiver) {
        let value = crate::parts::CATALOGUE.objects().handle(&value).unwrap_or(value);
        // Some types have another name in signatures.
        let type_name = match session.type_name(&value) {
            "()" => return None,
            "i64" => "integer",
            "f64" => "float",
            "timestamp" => "Instant",
            other => other,
        };
        return crate::parts::CATALOGUE
            .objects()
            .module(&value)
            .or_else(|| Some(type_name.to_lowercase()));
    }

    match receiver {
        Receiver::Variable { name, keys } if keys.is_empty() && session.uses_javascript => {
            let (_, module) = JAVASCRIPT_OBJECTS.into_iter().find(|(object, _)| object == name)?;
            Some(module.to_owned())
        }
        Receiver::Variable { name, keys } if keys.len() == 1 => {
            // Any member of `db`, such as `db.orders`, is taken for a collection.
            let owner = session_namespace(session, &Receiver::Variable { name, keys: Vec::new() })?;
            if owner != DB {
                return None;
            }
            Some("arangosh/collection".to_owned())
        }
        _ => None,
    }
}

/// The methods in a namespace of the reference. In an arangosh module, every function is a method of the module object.
pub(super) fn documented_methods(namespace: &str) -> Vec<&'static NativeDoc> {
    if let Some(handle) = handle::type_named(namespace) {
        return CATALOGUE.method_docs(handle).collect();
    }

    let is_object = namespace.starts_with(doc::ARANGOSH_PREFIX);
    let docs = doc::functions().iter();
    docs.filter(|doc| doc.namespace == namespace && (doc.is_method || is_object))
        .collect()
}

/// The names of the methods that Rhai itself has for a type.
pub(super) fn rhai_methods(type_name: &str) -> Vec<&'static str> {
    let of_type = methods_by_type()
        .iter()
        .filter(|(name, _)| name.eq_ignore_ascii_case(type_name));
    of_type.flat_map(|(_, names)| names).map(String::as_str).collect()
}

/// The candidate for a method, by the conventions of `crates/javascript/js/arangosh/README.md` where they apply.
fn documented_member(doc: &NativeDoc) -> Option<Pair> {
    if !doc.namespace.starts_with(doc::ARANGOSH_PREFIX) {
        return Some(call(&doc.name));
    }
    match doc.name.strip_prefix("get_") {
        Some(property) => Some(candidate(property)),
        None if ["member", "assigned"].contains(&doc.name.as_str()) => None,
        None => Some(call(member_name(&doc.name))),
    }
}

/// The reference of a method of `receiver`, or else of a function of `module`.
fn documented_function(
    session: &ReplSession,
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
    let is_of_agency = ["agency", "arangosh/agency_mgr"].contains(&callee.namespace.as_str());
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

/// Returns the topic that a call such as `help()`, `help("fs")` or arangosh's `db._help()` asks for.
pub(super) fn topic_of_help_call(session: &ReplSession, entry: &str) -> Option<String> {
    let call = entry.trim().trim_end_matches(';').strip_suffix(')')?;
    let (context, name, _) = unfinished_call(call)?;
    let (callee, argument) = call.split_once('(')?;
    let is_only_call = !callee.contains([' ', '\n', ';', '=']) && !argument.contains('(');
    if !is_only_call || !["help", "_help"].contains(&name) || session.has_function(name) {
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
pub(super) fn signature_hint(line: &str, session: &ReplSession) -> Option<String> {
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
fn signature(context: &CursorContext<'_>, function: &str, session: &ReplSession) -> Option<Signature> {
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
