//! Completion candidates at the cursor, found without running code.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::LazyLock;
use std::time::{Duration, Instant};

use agencysh_client::AgencyClient;
use agencysh_natives::language_reference::methods_by_type;
use agencysh_natives::reference::{self, NativeDoc, Signature};
use agencysh_natives::{escape_control_characters, open_tree};
use rhai::{Dynamic, Map};
use rustyline::completion::Pair;
use serde_json::Value;

use super::cursor::{CursorContext, Receiver, unfinished_call};
use super::tokens::KEYWORDS;
use crate::cli::doc;
use crate::host::{AgencyProbe, Session, stdlib};

/// Names of the methods of each type, with the name of the type in signatures.
static METHODS: LazyLock<BTreeMap<String, BTreeSet<String>>> = LazyLock::new(methods_by_type);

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

/// A candidate for a key of the agency below `parent`, inside a string literal.
fn path_candidate(parent: &str, key: &ChildKey) -> Pair {
    let name = format!("{}{}", key.name, if key.has_children { "/" } else { "" });
    Pair {
        replacement: format!("{parent}{}", escaped(&name)),
        display: escape_control_characters(&name),
    }
}

/// Sources of the completion candidates.
pub(super) struct CompletionSources<'a> {
    pub(super) session: &'a Session,
    pub(super) probe: &'a AgencyProbe,
    pub(super) paths: &'a PathCache,
}

impl CompletionSources<'_> {
    /// Candidates that begin with `prefix`, sorted; `is_first` at the beginning of an entry, where commands are valid.
    pub(super) fn matching(&self, context: &CursorContext<'_>, prefix: &str, is_first: bool) -> Vec<Pair> {
        let mut candidates = match context {
            CursorContext::ModuleItem { module } => self.module_items(module),
            CursorContext::Member { receiver } => self.members(receiver),
            CursorContext::StringArgument {
                receiver: Some(receiver),
                function,
                ..
            } if takes_path(function) => self.agency_paths(receiver, prefix),
            CursorContext::StringArgument { .. } => Vec::new(),
            CursorContext::Import => stdlib::public_module_names().into_iter().map(candidate).collect(),
            CursorContext::Name => self.names(is_first),
        };

        candidates.retain(|candidate| candidate.replacement.starts_with(prefix));
        candidates.sort_by(|left, right| left.replacement.cmp(&right.replacement));
        candidates.dedup_by(|left, right| left.replacement == right.replacement);
        candidates
    }

    fn module_items(&self, module: &str) -> Vec<Pair> {
        let functions = self.session.functions();
        let imported = functions
            .iter()
            .filter(|function| function.module.as_deref() == Some(module));
        let mut items: Vec<Pair> = imported.map(|function| call(&function.name)).collect();
        if items.is_empty() {
            let functions = doc::functions().iter();
            let functions = functions.filter(|doc| doc.namespace == module && !doc.is_method);
            items.extend(functions.map(|doc| call(&doc.name)));
            items.extend(reference::constants(module).into_iter().flatten().map(candidate));
        }
        items
    }

    /// Methods and map keys of a value.
    fn members(&self, receiver: &Receiver<'_>) -> Vec<Pair> {
        let documented = documented_methods(self.session, receiver);
        if !documented.is_empty() {
            return documented.into_iter().map(|doc| call(&doc.name)).collect();
        }

        let Some(value) = value_of(self.session, receiver) else {
            return Vec::new();
        };
        // some types have another name in signatures
        let type_name = match self.session.type_name(&value) {
            "i64" => "integer",
            "f64" => "float",
            "timestamp" => "Instant",
            other => other,
        };
        let methods = METHODS.get(type_name).into_iter().flatten();
        let mut members: Vec<Pair> = methods.map(|name| call(name)).collect();

        if let Some(map) = open_tree(value.clone()).try_cast::<Map>() {
            let names = map.keys().filter(|key| is_identifier(key));
            members.extend(names.map(|key| candidate(key.to_string())));
        }
        members
    }

    fn agency_paths(&self, receiver: &Receiver<'_>, prefix: &str) -> Vec<Pair> {
        let client = match value_of(self.session, receiver) {
            Some(value) => value
                .try_cast::<AgencyClient>()
                .map(|client| client.probe(REQUEST_TIMEOUT)),
            None if predefined_name(receiver) == Some("agency") => self.probe.client(REQUEST_TIMEOUT),
            None => None,
        };
        let Some(client) = client else { return Vec::new() };

        let parent = prefix.rfind('/').map_or("", |slash| &prefix[..=slash]);
        let Some(path) = unescaped(parent) else {
            return Vec::new();
        };

        let children = self.paths.children(&client, &path);
        children.iter().map(|key| path_candidate(parent, key)).collect()
    }

    /// Variables, functions, modules and keywords.
    fn names(&self, is_first: bool) -> Vec<Pair> {
        let variables = self.session.variables().into_iter();
        let functions = self.session.functions();
        let own_functions = functions.iter().filter(|function| function.module.is_none());
        let modules = doc::namespaces().iter().copied().chain(self.session.modules());
        let global_functions = ["print", "sleep", "exit", "type_of"].into_iter();
        let commands = ["clear", "exit", "help"].into_iter().filter(|_| is_first);

        variables
            .map(|(name, _)| candidate(name))
            .chain(Session::predefined_variables().map(candidate))
            .chain(own_functions.map(|function| call(&function.name)))
            .chain(modules.map(|name| candidate(format!("{name}::"))))
            .chain(KEYWORDS.iter().copied().map(candidate))
            .chain(global_functions.map(call))
            .chain(commands.map(candidate))
            .collect()
    }
}

/// The value of an expression, if it is known without running code.
pub(super) fn value_of(session: &Session, receiver: &Receiver<'_>) -> Option<Dynamic> {
    match receiver {
        Receiver::String => Some("".into()),
        Receiver::Variable { name, keys } => {
            let root = session.variable(name)?;
            keys.iter().try_fold(root, |value, key| {
                open_tree(value).try_cast::<Map>()?.remove(*key).map(Dynamic::flatten)
            })
        }
        Receiver::CurrentAgency | Receiver::Unknown => None,
    }
}

/// The predefined variable that an expression stands for, unless the session has declared another of that name.
fn predefined_name(receiver: &Receiver<'_>) -> Option<&'static str> {
    match receiver {
        Receiver::CurrentAgency => Some("agency"),
        Receiver::Variable { name, keys } if keys.is_empty() => {
            Session::predefined_variables().find(|predefined| predefined == name)
        }
        _ => None,
    }
}

/// The methods of a value such as an `Agency` or a `Shard`, which the reference has under the name of its type.
fn documented_methods(session: &Session, receiver: &Receiver<'_>) -> Vec<&'static NativeDoc> {
    let value = value_of(session, receiver);
    let type_name = value.as_ref().map(|value| session.type_name(value));
    let docs = doc::functions().iter();

    match (type_name, predefined_name(receiver)) {
        (None | Some("Object"), Some(name @ ("arango" | "db"))) => docs
            .filter(|doc| doc.namespace.strip_prefix("arangosh/") == Some(name))
            .collect(),
        (Some(type_name), _) | (None, Some(type_name)) => docs
            .filter(|doc| doc.is_method && doc.namespace.eq_ignore_ascii_case(type_name))
            .collect(),
        (None, None) => Vec::new(),
    }
}

/// Candidates for the argument of `help`.
pub(super) fn help_topics(prefix: &str) -> Vec<Pair> {
    let topics: Vec<String> = if prefix.contains("::") {
        doc::functions().iter().map(NativeDoc::full_name).collect()
    } else {
        doc::namespaces().iter().map(|name| (*name).to_owned()).collect()
    };
    topics
        .into_iter()
        .filter(|topic| topic.starts_with(prefix))
        .map(candidate)
        .collect()
}

fn agency_methods() -> impl Iterator<Item = &'static NativeDoc> {
    doc::functions()
        .iter()
        .filter(|doc| doc.namespace == "agency" && doc.is_method)
}

/// Escapes a string for a literal in double quotes.
fn escaped(name: &str) -> String {
    escape_control_characters(&name.replace('\\', "\\\\").replace('"', "\\\""))
}

/// The inverse of [`escaped`], whose escape sequences are also those of JSON; `None` if `text` has another one.
fn unescaped(text: &str) -> Option<String> {
    serde_json::from_str(&format!("\"{text}\"")).ok()
}

/// Returns whether the first argument of an agency method is a path.
fn takes_path(method: &str) -> bool {
    agency_methods()
        .filter(|doc| doc.name == method)
        .filter_map(|doc| doc.signature.parameters.first())
        .any(|first| matches!(&*first.name, "path" | "paths"))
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

/// Timeout of requests for prompt and completion, which block the user.
pub(super) const REQUEST_TIMEOUT: Duration = Duration::from_millis(300);

/// Lifetime of a cached response, also of a failed one.
const CACHE_LIFETIME: Duration = Duration::from_secs(1);

/// A key below a path of the agency.
#[derive(Clone, Debug)]
struct ChildKey {
    name: String,
    has_children: bool,
}

#[derive(Debug)]
struct CacheEntry {
    fetched_at: Instant,
    children: Vec<ChildKey>,
}

#[derive(Debug, Default)]
pub(super) struct PathCache {
    entries: RefCell<HashMap<String, CacheEntry>>,
}

impl PathCache {
    /// The children of a path; empty if the agency does not respond in time.
    fn children(&self, client: &AgencyClient, path: &str) -> Vec<ChildKey> {
        let mut entries = self.entries.borrow_mut();
        entries.retain(|_, entry| entry.fetched_at.elapsed() < CACHE_LIFETIME);

        let mut endpoints = client.endpoints();
        endpoints.sort();
        let key = format!("{} {path}", endpoints.join(" "));

        let entry = entries.entry(key).or_insert_with(|| CacheEntry {
            fetched_at: Instant::now(),
            children: fetch_children(client, path),
        });
        entry.children.clone()
    }
}

fn fetch_children(client: &AgencyClient, path: &str) -> Vec<ChildKey> {
    // completion shows no errors
    let Ok(Some(Value::Object(members))) = client.get(path) else {
        return Vec::new();
    };
    members
        .into_iter()
        .map(|(name, value)| ChildKey {
            name,
            has_children: value.as_object().is_some_and(|members| !members.is_empty()),
        })
        .collect()
}

/// The rest of the signature for the unfinished call at the end of `line`.
pub(super) fn signature_hint(line: &str, session: &Session) -> Option<String> {
    let is_before_argument = line.trim_end().ends_with(['(', ',']);
    let (context, function, given) = unfinished_call(line).filter(|_| is_before_argument)?;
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
fn signature(context: &CursorContext<'_>, function: &str, session: &Session) -> Option<Signature> {
    let module = match context {
        CursorContext::ModuleItem { module } => Some(*module),
        _ => None,
    };
    let mut functions = session.functions().into_iter();
    let own = functions.find(|own| own.name == function && own.module.as_deref() == module);
    if let Some(own) = own {
        return Some(Signature::of_script_function(&own.name, &own.parameters));
    }

    let candidates = match context {
        CursorContext::Member { receiver } => documented_methods(session, receiver),
        _ => {
            let functions = doc::functions().iter().filter(|doc| !doc.is_method);
            functions.filter(|doc| Some(&*doc.namespace) == module).collect()
        }
    };

    let function = candidates.into_iter().find(|doc| doc.name == function)?;
    Some(function.signature.clone())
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
