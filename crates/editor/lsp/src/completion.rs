//! Completion.
//!
//! The text before the cursor decides what is offered: the items of a module after `::`, members after a dot, modules
//! in an import, the keys in a map of options, and otherwise all visible names. The editor filters the list by what has
//! been typed.

use std::collections::BTreeSet;
use std::path::Path;

use agencysh_natives::handle;
use agencysh_runtime::library::Catalogue;
use agencysh_runtime::reference::{NativeDoc, Signature};
use agencysh_syntax::cursor::{self, CursorContext, Receiver};
use agencysh_syntax::index::{Declaration, DeclarationKind, NameTarget, ScriptIndex};
use agencysh_syntax::tokens::KEYWORDS;
use lsp_types::{CompletionItem, CompletionItemKind, InsertTextFormat, Range, TextEdit};

use crate::protocol::{Positions, markdown};
use crate::reference::{NO_MODULE, function_doc, global_functions, methods};
use crate::types::{Inference, map_keys};
use crate::workspace::{Document, Workspace};

/// What the editor shows beside the name of a function.
struct FunctionDetails {
    signature: Signature,
    documentation: String,
}

/// A name that can be inserted.
struct CompletionCandidate {
    label: String,
    kind: CompletionItemKind,
    function: Option<FunctionDetails>,
    /// The text by which the editor orders the candidate, if that is not its label.
    sort_text: Option<String>,
}

impl CompletionCandidate {
    /// Returns the item that replaces `range`. A function is inserted as a call, unless a parenthesis follows.
    fn into_item(self, range: Range, has_parenthesis: bool, has_snippets: bool) -> CompletionItem {
        let mut new_text = self.label.clone();
        let mut item = CompletionItem {
            label: self.label,
            kind: Some(self.kind),
            sort_text: self.sort_text,
            ..CompletionItem::default()
        };

        if let Some(FunctionDetails {
            signature,
            documentation,
        }) = self.function
        {
            if !has_parenthesis && has_snippets && !signature.parameters.is_empty() {
                item.insert_text_format = Some(InsertTextFormat::Snippet);
                new_text += "($0)";
            } else if !has_parenthesis {
                new_text += "()";
            }
            item.detail = Some(signature.to_string());
            item.documentation = Some(markdown(documentation).into());
        }

        item.text_edit = Some(TextEdit { range, new_text }.into());
        item
    }
}

impl Workspace {
    /// Candidates at an offset. `has_snippets` is set if the editor can put the cursor between parentheses.
    pub(crate) fn completion(&self, document: &Document, offset: usize, has_snippets: bool) -> Vec<CompletionItem> {
        let catalogue = self.host.catalogue();
        let index = &document.index;
        let Some((context, start)) = cursor::context(&index.text[..offset]) else {
            return Vec::new();
        };

        let mut items = match &context {
            CursorContext::ModuleItem { module } => self.module_items(document, module),
            CursorContext::Member { receiver } => members(catalogue, index, receiver, start),
            CursorContext::Import => modules(catalogue, &document.path),
            CursorContext::Key { .. } | CursorContext::StringArgument { .. } => Vec::new(),
            CursorContext::Name => match Inference::new(catalogue, index).option_keys(start) {
                Some(keys) => keys
                    .into_iter()
                    .map(|key| plain_candidate(key, CompletionItemKind::Field))
                    .collect(),
                None => names(catalogue, index, start),
            },
        };

        // Overloads and shadowed names are offered once, as their first candidate.
        let mut seen = BTreeSet::new();
        items.retain(|item| seen.insert(item.label.clone()));

        let range = index.lsp_range(&(start..offset));
        let has_parenthesis = index.text[offset..].starts_with('(');
        items
            .into_iter()
            .map(|item| item.into_item(range, has_parenthesis, has_snippets))
            .collect()
    }

    /// Functions and constants of a module or namespace.
    fn module_items(&self, document: &Document, module: &str) -> Vec<CompletionCandidate> {
        if let Some(imported) = self.imported(document, module) {
            let exports = imported.index.exports();
            return exports.map(|export| declared_candidate(export, module)).collect();
        }
        if module == "global" {
            let declarations = document.index.declarations.iter();
            return declarations
                .filter(|declaration| declaration.is_global && declaration.kind == DeclarationKind::Constant)
                .map(|constant| declared_candidate(constant, NO_MODULE))
                .collect();
        }

        let catalogue = self.host.catalogue();
        let functions = catalogue
            .function_docs(module)
            .filter(|doc| !doc.is_internal)
            .map(|doc| native_candidate(doc, CompletionItemKind::Function));
        let constants = catalogue.constants(module).into_iter().flatten();
        functions
            .chain(constants.map(|name| plain_candidate(name, CompletionItemKind::Constant)))
            .collect()
    }
}

fn plain_candidate(label: impl Into<String>, kind: CompletionItemKind) -> CompletionCandidate {
    CompletionCandidate {
        label: label.into(),
        kind,
        function: None,
        sort_text: None,
    }
}

fn native_candidate(doc: &NativeDoc, kind: CompletionItemKind) -> CompletionCandidate {
    CompletionCandidate {
        function: Some(FunctionDetails {
            signature: doc.signature.clone(),
            documentation: doc.to_markdown(),
        }),
        ..plain_candidate(&doc.name, kind)
    }
}

/// A declaration of a script or of a module.
fn declared_candidate(declaration: &Declaration, module: &str) -> CompletionCandidate {
    let kind = match &declaration.kind {
        DeclarationKind::Function { .. } => {
            return native_candidate(&function_doc(declaration, module), CompletionItemKind::Function);
        }
        DeclarationKind::Constant => CompletionItemKind::Constant,
        DeclarationKind::Import { .. } => CompletionItemKind::Module,
        DeclarationKind::Parameter | DeclarationKind::Variable => CompletionItemKind::Variable,
    };
    plain_candidate(&declaration.name, kind)
}

/// Methods and keys of the value before the dot.
fn members(
    catalogue: &'static Catalogue,
    index: &ScriptIndex,
    receiver: &Receiver<'_>,
    start: usize,
) -> Vec<CompletionCandidate> {
    // The index just after the tokens that precede the dot.
    let end = index.code.partition_point(|token| token.end <= start).saturating_sub(1);
    let receiver_type = Inference::new(catalogue, index).type_before(end);
    let mut keys: BTreeSet<&str> = BTreeSet::new();
    if receiver_type.as_deref().is_none_or(|name| name == "map") {
        keys.extend(likely_keys(index, receiver, start));
    }

    if let Some(handle) = receiver_type.as_deref().and_then(handle::type_named) {
        keys.extend(handle.properties);
    }

    // Editors order by `sort_text`: keys come first, and the functions of the script come last.
    let keys = keys.into_iter().map(|key| CompletionCandidate {
        sort_text: Some(format!("0{key}")),
        ..plain_candidate(key, CompletionItemKind::Field)
    });
    let methods = methods(catalogue, receiver_type.as_deref())
        .into_iter()
        .filter(|doc| !doc.is_internal);
    let methods = methods.map(|doc| native_candidate(doc, CompletionItemKind::Method));
    let own = index.functions().map(|function| CompletionCandidate {
        sort_text: Some(format!("~{}", function.name)),
        ..declared_candidate(function, NO_MODULE)
    });
    keys.chain(methods).chain(own).collect()
}

/// Returns the keys to offer for a receiver that may be a map. `start` is the offset of the word being completed.
fn likely_keys<'a>(index: &'a ScriptIndex, receiver: &Receiver<'_>, start: usize) -> Vec<&'a str> {
    // A variable that is initialized with a map literal has the keys of that literal.
    if let Receiver::Variable { name, keys } = receiver
        && keys.is_empty()
        && let Some(variable) = index.visible_at(start).find(|variable| variable.name == *name)
        && !variable.value.is_empty()
    {
        let literal_keys = map_keys(index, variable.value.start);
        if !literal_keys.is_empty() {
            return literal_keys;
        }
    }

    // For other maps, offer every key that the script uses anywhere, except for the one being typed.
    let used = index.names.iter().filter_map(|name| match &name.target {
        NameTarget::Key(key) if name.range.end != start && !name.range.contains(&start) => Some(key.as_str()),
        _ => None,
    });
    used.collect()
}

/// Modules of the standard library, and scripts beside the document.
fn modules(catalogue: &Catalogue, document: &Path) -> Vec<CompletionCandidate> {
    let names = catalogue
        .public_module_names()
        .into_iter()
        .map(str::to_owned)
        .chain(sibling_scripts(document));
    names
        .map(|name| plain_candidate(name, CompletionItemKind::Module))
        .collect()
}

/// The names of the other scripts in a document's directory, without their extension.
fn sibling_scripts(document: &Path) -> Vec<String> {
    let Some(Ok(entries)) = document.parent().map(std::fs::read_dir) else {
        return Vec::new();
    };

    let mut names = Vec::new();
    for entry in entries.flatten() {
        let path = entry.path();
        if path != document
            && let Some(path) = path.to_str()
            && let Some(stem) = path.strip_suffix(".rhai")
            && let Some(name) = stem.rsplit('/').next()
        {
            names.push(name.to_owned());
        }
    }
    names
}

/// Variables, functions, modules and keywords.
fn names(catalogue: &Catalogue, index: &ScriptIndex, offset: usize) -> Vec<CompletionCandidate> {
    let variables = index
        .visible_at(offset)
        .map(|variable| declared_candidate(variable, NO_MODULE));
    let functions = index
        .functions()
        .map(|function| declared_candidate(function, NO_MODULE));
    let native_functions = global_functions().map(|doc| native_candidate(doc, CompletionItemKind::Function));
    let namespaces = BTreeSet::from_iter(catalogue.namespaces()).into_iter();
    let keywords = KEYWORDS
        .iter()
        .map(|word| plain_candidate(*word, CompletionItemKind::Keyword));
    variables
        .chain(functions)
        .chain(native_functions)
        .chain(namespaces.map(|name| plain_candidate(name, CompletionItemKind::Module)))
        .chain(keywords)
        .collect()
}
