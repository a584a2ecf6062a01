//! JavaScript as a language of the prompt. Its variables are the members of the global object.

mod recognition;

use std::borrow::Cow;
use std::io;
use std::path::Path;

use agencysh_js::member_name;
use agencysh_js::output::inspection::built_in_methods;
use agencysh_port::{
    SessionNames, global_entry, has_open_end, is_simple_statement, is_valid, is_valid_script, join_entries,
    split_entries, with_printed_value,
};
use agencysh_runtime::library::{Library, rhai_modules};
use agencysh_runtime::reference::NativeDoc;
use agencysh_runtime::script::engine::LAST_VALUE_VARIABLE;
use agencysh_runtime::script::paths::is_javascript;
use agencysh_syntax::cursor::CursorContext;
use agencysh_syntax::tokens::{TokenKind, tokenize};
use rhai::Dynamic;

use self::recognition::EntryLanguage;
use super::translator::PortedEntry;
use crate::console::language::{
    Declaration, ObjectKind, PromptLanguage, PromptSession, Refusal, SavedEntry, TranslatedEntry, Vocabulary,
};
use crate::console::output;
use crate::host::{Host, HostError, ReplSession};
use crate::parts::doc::ARANGOSH_PREFIX;

const DISPLAY_MODULE: &str = "javascript_display";

/// The module that shows arangosh's objects.
pub(crate) static LIBRARY: Library = Library {
    modules: rhai_modules!("src/parts/javascript/prompt"),
    internal: &[DISPLAY_MODULE],
    ..Library::EMPTY
};

/// The classes that say more about an error than its kind does.
const NAMED_CLASSES: [&str; 4] = ["RangeError", "ReferenceError", "SyntaxError", "TypeError"];

const AGENCY_MANAGER: &str = "agencyMgr";
const AGENCY_MANAGER_MODULE: &str = "arangosh/agency_mgr";
const DB_MODULE: &str = "arangosh/db";

static VOCABULARY: Vocabulary = Vocabulary {
    title: "JavaScript",
    name: "javascript",
    short_name: "js",
    help: "JavaScript has arangosh's `db`, `arango` and `agencyMgr`: \
           db._collections(), agencyMgr.getAt(\"Plan/Version\")",
    help_function: "_help",
    print_function: "js::print_line",
    list_collections: "db._collections",
    list_databases: "db._databases",
    use_database: "db._useDatabase",
    objects: &[
        (AGENCY_MANAGER, AGENCY_MANAGER_MODULE),
        ("arango", "arangosh/arango"),
        ("db", DB_MODULE),
    ],
};

/// The other words with which JavaScript usually begins.
const WORDS: &[&str] = &[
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

pub(crate) struct JavaScript;

impl PromptLanguage for JavaScript {
    fn vocabulary(&self) -> &'static Vocabulary {
        &VOCABULARY
    }

    fn is_incomplete(&self, _: &PromptSession, text: &str) -> bool {
        let is_valid_with = |next_line: &str| is_valid(&format!("{text}\n{next_line}"));
        if is_valid_with("") {
            return false;
        }

        // A mistake such as a missing quote hides the structure from both parsers. If the entry ended there, the rest
        // of its block would run without the condition.
        let has_open_brace = |code: &str| code.matches('{').count() > code.matches('}').count();
        let has_open_block = has_open_brace(text) || has_open_brace(&brackets_of(text));
        has_open_block || has_open_end(text) || ENDINGS.into_iter().any(is_valid_with)
    }

    fn has_open_end(&self, lines: &str) -> bool {
        has_open_end(lines)
    }

    fn is_self_contained(&self, line: &str) -> bool {
        is_valid(line)
    }

    /// arangosh shows the value of each pasted line.
    fn split<'a>(&self, code: &'a str) -> Vec<Cow<'a, str>> {
        split_entries(code).into_iter().map(Cow::from).collect()
    }

    fn is_source_file(&self, file: &Path) -> bool {
        is_javascript(file)
    }

    fn recognizes(&self, session: &PromptSession, code: &str) -> bool {
        recognition::language_of(session, code) == EntryLanguage::JavaScript
    }

    fn refusal(&self, session: &PromptSession, code: &str) -> Option<Refusal> {
        recognition::refusal(session, code)
    }

    fn translate(
        &self,
        session: &PromptSession,
        entry: &str,
        file: Option<&Path>,
    ) -> Result<Option<TranslatedEntry>, HostError> {
        let file_name = file.map(|file| file.to_string_lossy().into_owned());
        // The translator reports a syntax error without the Rhai that wraps the entry.
        if !is_valid_script(entry) {
            let name = file_name.clone().unwrap_or_else(|| session.next_input_name());
            session.host().translate_input(&name, entry, &SessionNames::default())?;
        }

        let mut declaration = None;
        if entry.contains(AGENCY_MANAGER) && self.variable(session, AGENCY_MANAGER).is_none() {
            declaration = Some(Declaration {
                source: "globalThis.agencyMgr = instanceManager.agencyMgr;",
                code: r#"js::set_member(js::globals(), "agencyMgr", js::globals().instanceManager.agencyMgr);"#,
            });
        }

        let name = file_name.unwrap_or_else(|| session.next_input_name().replace("input", "JavaScript"));
        let code = global_entry(&name, entry);
        Ok(Some(TranslatedEntry { declaration, code }))
    }

    fn adapt_error(&self, failure: &mut HostError, name: &str) {
        let error = &mut failure.error;
        error.location.take_if(|location| location.source == name);
        error.hint.take_if(|hint| hint.contains("::"));
        if let Some(class) = error.class.as_deref().filter(|class| NAMED_CLASSES.contains(class)) {
            error.message = format!("{class}: {}", error.message);
        }
    }

    fn is_simple_statement(&self, entry: &str) -> bool {
        is_simple_statement(entry)
    }

    fn throw_statement(&self, message: &str) -> String {
        format!("throw new Error({});", serde_json::Value::from(message))
    }

    /// A file `*.js` gets the entries as they were typed, and any other their port.
    fn script(
        &self,
        host: &Host,
        file: &Path,
        entries: &[SavedEntry],
        other: Option<&str>,
    ) -> io::Result<Option<String>> {
        let program = match other {
            Some(label) if is_javascript(file) => {
                let problem = format!("{label} is not JavaScript; save the session under a name with .rhai");
                return Err(io::Error::other(problem));
            }
            Some(label) => Err(label),
            None => program_of(entries),
        };
        if is_javascript(file) {
            return Ok(Some(program.unwrap_or_else(|label| {
                output::note(&format!(
                    "{label} would mean something else in a file, so each entry runs on its own"
                ));
                entries.iter().map(separate_execution).collect()
            })));
        }

        let port = program.ok().and_then(|text| host.ported(&text));
        if port.is_none() && !entries.is_empty() {
            output::note("the entries cannot be ported as one program, so each stays JavaScript in js::execute_script");
        }
        Ok(port)
    }

    fn variables(&self, session: &ReplSession) -> Vec<(String, Dynamic)> {
        session.objects().globals(&session.host().context).into_iter().collect()
    }

    fn variable(&self, session: &ReplSession, name: &str) -> Option<Dynamic> {
        if name == LAST_VALUE_VARIABLE {
            return session.rhai_variable(name);
        }
        session.objects().globals(&session.host().context).remove(name)
    }

    fn is_predefined(&self, session: &ReplSession, name: &str, value: &Dynamic) -> bool {
        name == AGENCY_MANAGER && session.objects().module(value).as_deref() == Some(AGENCY_MANAGER_MODULE)
    }

    fn expression(&self, session: &ReplSession, name: &str, value: &Dynamic) -> String {
        let global = format!("js::property(js::globals(), \"{name}\")");
        match session.objects().handle(value) {
            Some(_) => format!("js::plain({global})"),
            None => global,
        }
    }

    fn assignment(&self, _: &ReplSession, name: &str, expression: &str) -> String {
        format!("js::set_member(js::globals(), \"{name}\", js::to_javascript({expression}));")
    }

    fn names(&self, _: &PromptSession) -> Vec<String> {
        let objects = VOCABULARY.objects.iter().map(|(name, _)| name);
        objects.chain(WORDS).map(|&word| word.to_owned()).collect()
    }

    fn words_at(&self, _: &PromptSession, context: &CursorContext<'_>, _: &str) -> Option<Vec<String>> {
        // A function of a namespace is Rhai.
        match context {
            CursorContext::StringArgument { module: Some(_), .. } => Some(Vec::new()),
            _ => None,
        }
    }

    fn methods_of_object(&self, value: &Dynamic) -> Vec<&'static str> {
        built_in_methods(value).collect()
    }

    fn object_kind(&self, namespace: &str) -> Option<ObjectKind> {
        match namespace {
            DB_MODULE => Some(ObjectKind::Database("arangosh/collection")),
            AGENCY_MANAGER_MODULE => Some(ObjectKind::Agency),
            _ if namespace.starts_with(ARANGOSH_PREFIX) => Some(ObjectKind::Other),
            _ => None,
        }
    }

    /// This follows the conventions of `crates/javascript/js/arangosh/README.md`.
    fn member(&self, doc: &NativeDoc) -> Option<String> {
        match doc.name.strip_prefix("get_") {
            Some(property) => Some(property.to_owned()),
            None if ["member", "assigned"].contains(&doc.name.as_str()) => None,
            None => Some(format!("{}(", member_name(&doc.name))),
        }
    }

    fn display_module(&self, session: &ReplSession, value: &Dynamic) -> Option<&'static str> {
        let is_object = |value: &Dynamic| session.objects().identity(value).is_some();
        let has_object = is_object(value) || value.as_array_ref().is_ok_and(|list| list.iter().any(is_object));
        if has_object { Some(DISPLAY_MODULE) } else { None }
    }
}

/// Joins entries to a program that prints their values. Fails with the label of the first that does not fit in.
fn program_of(entries: &[SavedEntry]) -> Result<String, &str> {
    let uses_last = |entry: &SavedEntry| entry.source.contains(LAST_VALUE_VARIABLE);
    // A function may use the last value at any later time.
    let has_function = |entry: &SavedEntry| entry.source.contains("function") || entry.source.contains("=>");
    let keeps_all = entries.iter().any(|entry| uses_last(entry) && has_function(entry));

    let mut sources = Vec::new();
    for entry in entries {
        sources.push(if entry.has_value {
            with_printed_value(&entry.source, entry.is_value_used || keeps_all)
        } else {
            entry.source.clone()
        });
    }

    let program = join_entries(&sources).map_err(|index| entries[index].label.as_str())?;
    if entries.iter().any(uses_last) {
        return Ok(format!("var {LAST_VALUE_VARIABLE};\n{program}"));
    }
    Ok(program)
}

/// Returns a statement that runs an entry as the prompt does.
fn separate_execution(entry: &SavedEntry) -> String {
    let source = serde_json::Value::from(entry.source.as_str());
    let call = format!("require(\"internal\").executeScript({source})");
    if entry.has_value {
        format!("print(globalThis.{LAST_VALUE_VARIABLE} = {call});\n")
    } else {
        format!("{call};\n")
    }
}

/// Translates the next input of a session as `port` would write it.
///
/// # Errors
/// It is not valid JavaScript.
fn port(session: &ReplSession, text: &str) -> Result<PortedEntry, HostError> {
    let run = &session.host().context;

    // A translation may import one of arangosh's modules again, under the same alias.
    let imported = session.modules().filter(|(_, path)| !path.starts_with(ARANGOSH_PREFIX));
    let mut modules: Vec<String> = imported.map(|(alias, _)| alias.to_owned()).collect();
    modules.extend(run.catalogue.namespaces().map(str::to_owned));

    // A visit to the JavaScript prompt does not add a name to Rhai's.
    let mut globals = session.objects().globals(run);
    globals.remove(AGENCY_MANAGER);

    let names = SessionNames {
        variables: session.variable_names(),
        globals: globals.into_keys().collect(),
        functions: session.function_names(),
        modules,
    };
    session.host().translate_input(&session.next_input_name(), text, &names)
}

/// Returns the brackets that are outside of strings and comments.
fn brackets_of(text: &str) -> String {
    let tokens = tokenize(text).into_iter();
    let brackets = tokens.filter(|token| matches!(token.kind, TokenKind::Open | TokenKind::Close));
    brackets.map(|token| token.text(text)).collect()
}
