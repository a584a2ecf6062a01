//! Rhai as a language of the prompt.

use std::borrow::Cow;
use std::path::Path;

use agencysh_runtime::reference::methods_by_type;
use agencysh_syntax::cursor::CursorContext;
use agencysh_syntax::tokens::string_literal;
use rhai::Dynamic;

use super::completion::infer;
use super::rhai_entries;
use super::tokens::{KEYWORDS, TokenKind, tokenize};
use crate::console::language::{PromptLanguage, PromptSession, Vocabulary};
use crate::host::ReplSession;
use crate::parts::CATALOGUE;
use crate::parts::commands::TRANSLATED_LANGUAGE;

static VOCABULARY: Vocabulary = Vocabulary {
    title: "Rhai",
    name: "rhai",
    short_name: "rhai",
    help: "Rhai has the names of a script: agency::get(\"Plan/Version\"), cluster::servers(), db::collections()",
    help_function: "help",
    print_function: "print",
    list_collections: "db::collections",
    list_databases: "db::databases",
    use_database: "db::use_database",
    objects: &[],
};

pub(super) struct Rhai;

impl PromptLanguage for Rhai {
    fn vocabulary(&self) -> &'static Vocabulary {
        &VOCABULARY
    }

    fn is_simple_statement(&self, entry: &str) -> bool {
        let tokens = tokenize(entry).into_iter().filter(|token| !token.is_trivia());
        let mut texts = tokens
            .rev()
            .map(|token| token.text(entry))
            .skip_while(|text| *text == ";");
        !texts.any(|text| text == ";" || text == "{")
    }

    fn throw_statement(&self, message: &str) -> String {
        format!("throw {};\n", string_literal(message))
    }

    fn is_incomplete(&self, session: &PromptSession, text: &str) -> bool {
        if session.is_incomplete(text) {
            return true;
        }
        if session.parse_error(text).is_none() {
            // Rhai lets the end of the text close a comment. Only an open one hides a mistake on the next line.
            return text.contains("/*") && session.parse_error(&format!("{text}\n)")).is_none();
        }

        // Rhai stops at the first keyword of the other language, before it can notice what is missing at the end. So an
        // entry that Rhai rejects may still be unfinished.
        TRANSLATED_LANGUAGE.is_incomplete(session, text)
    }

    fn has_open_end(&self, lines: &str) -> bool {
        // A comment or a string that is still open swallows the next line.
        let last = tokenize(&format!("{lines}\nnext")).pop();
        last.is_some_and(|last| last.kind != TokenKind::Word)
    }

    fn split<'a>(&self, code: &'a str) -> Vec<Cow<'a, str>> {
        rhai_entries::split(code)
    }

    fn is_source_file(&self, file: &Path) -> bool {
        file.extension().is_some_and(|extension| extension == "rhai")
    }

    fn variables(&self, session: &ReplSession) -> Vec<(String, Dynamic)> {
        session.rhai_variables()
    }

    fn variable(&self, session: &ReplSession, name: &str) -> Option<Dynamic> {
        session.rhai_variable(name)
    }

    fn expression(&self, _: &ReplSession, name: &str, _: &Dynamic) -> String {
        name.to_owned()
    }

    fn assignment(&self, session: &ReplSession, name: &str, expression: &str) -> String {
        let assignment = format!("{name} = {expression};");
        if session.is_constant(name) {
            format!("const {assignment}")
        } else if session.rhai_variable(name).is_none() {
            format!("let {assignment}")
        } else {
            // Unlike a declaration, this also reaches the closures that have captured the variable.
            assignment
        }
    }

    /// Functions, modules and keywords.
    fn names(&self, session: &PromptSession) -> Vec<String> {
        let mut names = Vec::new();
        for function in session.functions() {
            if function.module.is_none() {
                names.push(call(&function.name));
            }
        }

        for namespace in CATALOGUE.namespaces() {
            names.push(format!("{namespace}::"));
        }
        for (alias, _) in session.modules() {
            names.push(format!("{alias}::"));
        }

        names.extend(KEYWORDS.iter().map(|&word| word.to_owned()));
        names.extend(["print", "sleep", "exit", "type_of", "breakpoint"].map(call));
        names
    }

    fn words_at(&self, session: &PromptSession, context: &CursorContext<'_>, before: &str) -> Option<Vec<String>> {
        match context {
            CursorContext::Import => Some(CATALOGUE.public_module_names().into_iter().map(str::to_owned).collect()),
            CursorContext::ModuleItem { module } => Some(module_items(session, module)),
            // Within the options map of a call, only its keys are offered.
            CursorContext::Name => {
                let keys = infer(session, before, |types| types.option_keys(types.index.text.len()))?;
                Some(keys.into_iter().map(|key| format!("{key}: ")).collect())
            }
            _ => None,
        }
    }

    fn methods_of_type(&self, type_name: &str) -> Vec<&'static str> {
        let of_type = methods_by_type()
            .iter()
            .filter(|(name, _)| name.eq_ignore_ascii_case(type_name));
        of_type.flat_map(|(_, names)| names).map(String::as_str).collect()
    }
}

/// The beginning of a call of a function.
fn call(name: &str) -> String {
    format!("{name}(")
}

/// What may follow `module::`. A module that the session has imported hides a namespace of the same name.
fn module_items(session: &ReplSession, module: &str) -> Vec<String> {
    let functions = session.functions();
    let imported = functions
        .iter()
        .filter(|function| function.module.as_deref() == Some(module));
    let mut items: Vec<String> = imported.map(|function| call(&function.name)).collect();
    if items.is_empty() {
        let listed = CATALOGUE.function_docs(module).filter(|doc| !doc.is_internal);
        items.extend(listed.map(|doc| call(&doc.name)));
        items.extend(CATALOGUE.constants(module).into_iter().flatten());
    }
    items
}
