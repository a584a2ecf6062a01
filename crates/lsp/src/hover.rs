//! Documentation on hover, and signatures while a call is typed.

use agencysh_natives::reference::{NativeDoc, constants};
use agencysh_syntax::index::{Declaration, DeclarationKind, NameUse, Target};
use serde_json::{Value, json};

use crate::protocol::{Positions, markdown};
use crate::reference::{REFERENCE, function_doc, parameters};
use crate::types::{declared_type, type_before};
use crate::workspace::{Document, Workspace};

impl Workspace {
    pub(crate) fn hover(&self, document: &Document, offset: usize) -> Option<Value> {
        let index = &document.index;
        let name = index.name_at(offset)?;
        let docs = self.documentation(document, name);
        let documented = docs.iter().find(|doc| !doc.summary.is_empty()).or(docs.first());
        let text = match &name.target {
            _ if let Some(doc) = documented => doc.to_markdown(),
            Target::Local(declaration) => self.variable(document, &index.declarations[*declaration]),
            Target::ModuleItem { module, name } if index.import_path(module).is_none() => constants(module)?
                .contains(name)
                .then(|| format!("`{module}::{name}`"))?,
            Target::Namespace(namespace) => {
                let names: Vec<String> = REFERENCE
                    .namespace(namespace)
                    .map(|doc| format!("`{}`", doc.name))
                    .collect();
                (!names.is_empty()).then(|| format!("`{namespace}`: {}", names.join(" ")))?
            }
            Target::ModulePath(path) => self.module_header(document, path)?,
            _ => return None,
        };
        Some(json!({ "contents": markdown(&text), "range": index.lsp_range(&name.range) }))
    }

    /// The functions that a name may refer to.
    fn documentation(&self, document: &Document, name: &NameUse) -> Vec<NativeDoc> {
        let index = &document.index;
        match &name.target {
            Target::Function(function) => index
                .functions_named(function)
                .map(|one| function_doc(one, ""))
                .collect(),
            Target::ModuleItem { module, name } => match self.imported(document, module) {
                Some(imported) => {
                    let same = imported.index.functions_named(name);
                    same.map(|one| function_doc(one, module)).collect()
                }
                None => REFERENCE
                    .namespace(module)
                    .filter(|doc| doc.name == *name)
                    .cloned()
                    .collect(),
            },
            Target::Unknown(function) => {
                let at = index.code.partition_point(|token| token.end <= name.range.start);
                match at.checked_sub(1) {
                    Some(dot) if [".", "?."].contains(&index.token(dot)) => {
                        let methods = REFERENCE.methods(type_before(index, dot).as_deref());
                        methods
                            .into_iter()
                            .filter(|doc| doc.name == *function)
                            .cloned()
                            .collect()
                    }
                    _ => REFERENCE.language_functions(function).cloned().collect(),
                }
            }
            _ => Vec::new(),
        }
    }

    fn variable(&self, document: &Document, declaration: &Declaration) -> String {
        let name = &declaration.name;
        let keyword = match &declaration.kind {
            DeclarationKind::Import { path } => {
                let header = self.module_header(document, path).unwrap_or_default();
                return format!("`import \"{path}\" as {name}`\n\n{header}");
            }
            DeclarationKind::Constant => "const ",
            DeclarationKind::Variable => "let ",
            DeclarationKind::Parameter | DeclarationKind::Function { .. } => "",
        };

        match declared_type(&document.index, declaration) {
            Some(of) => format!("`{keyword}{name}: {of}`"),
            None => format!("`{keyword}{name}`"),
        }
    }

    /// The comment at the beginning of a module.
    fn module_header(&self, document: &Document, path: &str) -> Option<String> {
        let module = self.module(&document.path, path)?;
        let lines = module.index.text.lines().map_while(|line| line.strip_prefix("//!"));
        let lines: Vec<&str> = lines.map(|line| line.strip_prefix(' ').unwrap_or(line)).collect();
        Some(lines.join("\n"))
    }

    /// Signatures of the call around an offset.
    pub(crate) fn signature_help(&self, document: &Document, at: usize) -> Option<Value> {
        let (function, given) = document.index.unfinished_call(at)?;
        let docs = self.documentation(document, function);
        let count = |doc: &NativeDoc| parameters(&doc.signature).len();
        let active = docs.iter().position(|doc| count(doc) > given).unwrap_or_default();
        let signatures: Value = docs.iter().map(signature).collect();
        (!docs.is_empty())
            .then(|| json!({ "signatures": signatures, "activeSignature": active, "activeParameter": given }))
    }
}

fn signature(doc: &NativeDoc) -> Value {
    let parameters = parameters(&doc.signature)
        .into_iter()
        .map(|text| json!({ "label": text }));
    let mut signature = json!({ "label": doc.signature, "parameters": parameters.collect::<Value>() });
    if !doc.summary.is_empty() {
        signature["documentation"] = markdown(&doc.summary);
    }
    signature
}
