//! Completion.

use std::collections::BTreeSet;
use std::path::Path;

use agencysh_natives::reference::{NativeDoc, constants};
use agencysh_runtime::script::stdlib;
use agencysh_syntax::cursor::{self, CursorContext, Receiver};
use agencysh_syntax::index::{Declaration, DeclarationKind, ScriptIndex, Target};
use agencysh_syntax::tokens::KEYWORDS;
use serde_json::{Value, json};

use crate::protocol::{Positions, TextEdit, markdown};
use crate::reference::{REFERENCE, function_doc, parameters};
use crate::types::{declared_keys, type_before};
use crate::workspace::{Document, Workspace};

/// Values of the protocol's `CompletionItemKind`.
#[derive(Clone, Copy)]
enum CompletionItemKind {
    Method = 2,
    Function = 3,
    Field = 5,
    Variable = 6,
    Module = 9,
    Keyword = 14,
    Constant = 21,
}

/// The protocol's `InsertTextFormat` for text with tab stops.
const SNIPPET_FORMAT: u8 = 2;

struct CompletionItem {
    label: String,
    kind: CompletionItemKind,
    /// Signature and documentation of a function.
    function: Option<(String, String)>,
    sort_text: Option<String>,
}

impl Workspace {
    /// Candidates at an offset. `has_snippets` is set if the editor can put the cursor between parentheses.
    pub(crate) fn completion(&self, document: &Document, offset: usize, has_snippets: bool) -> Vec<Value> {
        let index = &document.index;
        let Some((context, start)) = cursor::context(&index.text[..offset]) else {
            return Vec::new();
        };

        let mut items = match &context {
            CursorContext::ModuleItem { module } => self.module_items(document, module),
            CursorContext::Member { receiver } => members(index, receiver, start),
            CursorContext::Import => modules(&document.path),
            CursorContext::StringArgument { .. } => Vec::new(),
            CursorContext::Name => names(index, start),
        };

        let mut seen = BTreeSet::new();
        items.retain(|item| seen.insert(item.label.clone()));

        let range = index.lsp_range(&(start..offset));
        let has_parenthesis = index.text[offset..].starts_with('(');
        let to_json = |CompletionItem {
                           label,
                           kind,
                           function,
                           sort_text,
                       }| {
            let mut item = json!({ "label": label, "kind": kind as u8 });
            let mut new_text = label;
            if let Some((signature, documentation)) = function {
                if !has_parenthesis && has_snippets && !parameters(&signature).is_empty() {
                    item["insertTextFormat"] = SNIPPET_FORMAT.into();
                    new_text += "($0)";
                } else if !has_parenthesis {
                    new_text += "()";
                }
                item["detail"] = signature.into();
                item["documentation"] = markdown(&documentation);
            }
            if let Some(sort_text) = sort_text {
                item["sortText"] = sort_text.into();
            }
            item["textEdit"] = json!(TextEdit { range, new_text });
            item
        };
        items.into_iter().map(to_json).collect()
    }

    /// Functions and constants of a module or namespace.
    fn module_items(&self, document: &Document, module: &str) -> Vec<CompletionItem> {
        if let Some(imported) = self.imported(document, module) {
            let exports = imported.index.exports();
            return exports.map(|one| declared(one, module)).collect();
        }
        if module == "global" {
            let is_constant = |one: &&Declaration| one.is_global && one.kind == DeclarationKind::Constant;
            let constants = document.index.declarations.iter().filter(is_constant);
            return constants.map(|one| declared(one, "")).collect();
        }

        let functions = REFERENCE
            .namespace(module)
            .map(|doc| native(doc, CompletionItemKind::Function));
        let constants = constants(module).into_iter().flatten();
        functions
            .chain(constants.map(|name| plain(name, CompletionItemKind::Constant)))
            .collect()
    }
}

fn plain(label: impl Into<String>, kind: CompletionItemKind) -> CompletionItem {
    CompletionItem {
        label: label.into(),
        kind,
        function: None,
        sort_text: None,
    }
}

fn native(doc: &NativeDoc, kind: CompletionItemKind) -> CompletionItem {
    CompletionItem {
        function: Some((doc.signature.clone(), doc.to_markdown())),
        ..plain(&doc.name, kind)
    }
}

/// A declaration of a script or of a module.
fn declared(declaration: &Declaration, module: &str) -> CompletionItem {
    let kind = match &declaration.kind {
        DeclarationKind::Function { .. } => {
            return native(&function_doc(declaration, module), CompletionItemKind::Function);
        }
        DeclarationKind::Constant => CompletionItemKind::Constant,
        DeclarationKind::Import { .. } => CompletionItemKind::Module,
        DeclarationKind::Parameter | DeclarationKind::Variable => CompletionItemKind::Variable,
    };
    plain(&declaration.name, kind)
}

/// Methods and keys of the value before the dot.
fn members(index: &ScriptIndex, receiver: &Receiver<'_>, start: usize) -> Vec<CompletionItem> {
    // the tokens before the dot
    let end = index.code.partition_point(|token| token.end <= start).saturating_sub(1);
    let of = type_before(index, end);
    let variable = match receiver {
        Receiver::Variable { name, keys } if keys.is_empty() => index.visible_at(start).find(|one| one.name == *name),
        _ => None,
    };

    let mut keys: BTreeSet<&str> = BTreeSet::new();
    if of.as_deref().is_none_or(|of| of == "map") {
        let own = variable.map(|one| declared_keys(index, one)).unwrap_or_default();
        // other maps may have the keys that the script uses
        let used = index.names.iter().filter_map(|name| match &name.target {
            Target::Key(key) if name.range.end != start && !name.range.contains(&start) => Some(key.as_str()),
            _ => None,
        });
        keys.extend(own.iter().copied());
        if own.is_empty() {
            keys.extend(used);
        }
    }
    let keys = keys.into_iter().map(|key| CompletionItem {
        sort_text: Some(format!("0{key}")),
        ..plain(key, CompletionItemKind::Field)
    });
    let methods = REFERENCE.methods(of.as_deref()).into_iter();
    let methods = methods.map(|doc| native(doc, CompletionItemKind::Method));
    let own = index.functions().map(|one| CompletionItem {
        sort_text: Some(format!("~{}", one.name)),
        ..declared(one, "")
    });
    keys.chain(methods).chain(own).collect()
}

/// Modules of the standard library, and scripts beside the document.
fn modules(document: &Path) -> Vec<CompletionItem> {
    let folder = document.parent().and_then(|folder| std::fs::read_dir(folder).ok());
    let files = folder.into_iter().flatten().flatten().map(|entry| entry.path());
    let files = files.filter(|path| path != document);
    let names = files.filter_map(|path| Some(path.to_str()?.strip_suffix(".rhai")?.rsplit('/').next()?.to_owned()));
    let names = stdlib::public_module_names().into_iter().chain(names);
    names.map(|name| plain(name, CompletionItemKind::Module)).collect()
}

/// Variables, functions, modules and keywords.
fn names(index: &ScriptIndex, offset: usize) -> Vec<CompletionItem> {
    let variables = index.visible_at(offset).map(|one| declared(one, ""));
    let functions = index.functions().map(|one| declared(one, ""));
    let native_functions = REFERENCE
        .global_functions()
        .map(|doc| native(doc, CompletionItemKind::Function));
    let namespaces = REFERENCE.namespaces().into_iter();
    let keywords = KEYWORDS.iter().map(|word| plain(*word, CompletionItemKind::Keyword));
    variables
        .chain(functions)
        .chain(native_functions)
        .chain(namespaces.map(|name| plain(name, CompletionItemKind::Module)))
        .chain(keywords)
        .collect()
}
