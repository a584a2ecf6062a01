//! Documentation on hover, and signatures while a call is typed.

use agencysh_runtime::reference::NativeDoc;
use agencysh_syntax::index::{Declaration, DeclarationKind, NameTarget, NameUse};
use lsp_types::{ActiveParameter, Hover, ParameterInformation, SignatureHelp, SignatureInformation};

use crate::protocol::{Positions, markdown};
use crate::reference::{NO_MODULE, function_doc, language_functions, methods};
use crate::types::Inference;
use crate::workspace::{Document, Workspace};

impl Workspace {
    pub(crate) fn hover(&self, document: &Document, offset: usize) -> Option<Hover> {
        let index = &document.index;
        let name = index.name_at(offset)?;
        let docs = self.documentation(document, name);
        // Of several overloads, prefer one that has a comment.
        let documented = docs.iter().find(|doc| !doc.summary.is_empty()).or(docs.first());
        let text = match documented {
            Some(doc) => doc.to_markdown(),
            None => self.describe(document, &name.target)?,
        };

        Some(Hover {
            contents: markdown(text).into(),
            range: Some(index.lsp_range(&name.range)),
        })
    }

    /// Describes a name other than a function.
    fn describe(&self, document: &Document, target: &NameTarget) -> Option<String> {
        let index = &document.index;
        match target {
            NameTarget::Local(declaration) => Some(self.describe_variable(document, &index.declarations[*declaration])),
            NameTarget::ModuleItem { module, name } if index.import_path(module).is_none() => {
                if self.host.catalogue().constants(module)?.contains(name) {
                    Some(format!("`{module}::{name}`"))
                } else {
                    None
                }
            }
            NameTarget::Namespace(namespace) => {
                let functions = self.host.catalogue().function_docs(namespace);
                let names: Vec<String> = functions.map(|doc| format!("`{}`", doc.name)).collect();
                if names.is_empty() {
                    None
                } else {
                    Some(format!("`{namespace}`: {}", names.join(" ")))
                }
            }
            NameTarget::ModulePath(path) => self.module_header(document, path),
            _ => None,
        }
    }

    /// The functions that a name may refer to.
    fn documentation(&self, document: &Document, name: &NameUse) -> Vec<NativeDoc> {
        let catalogue = self.host.catalogue();
        let index = &document.index;
        match &name.target {
            NameTarget::Function(function) => index
                .functions_named(function)
                .map(|overload| function_doc(overload, NO_MODULE))
                .collect(),
            NameTarget::ModuleItem { module, name } => match self.imported(document, module) {
                Some(imported) => {
                    let overloads = imported.index.functions_named(name);
                    overloads.map(|overload| function_doc(overload, module)).collect()
                }
                None => catalogue
                    .function_docs(module)
                    .filter(|doc| doc.name == *name)
                    .cloned()
                    .collect(),
            },
            // The script does not declare the name, so it is built in: a method after a dot, and otherwise a function.
            NameTarget::Unknown(function) => {
                let at = index.code.partition_point(|token| token.end <= name.range.start);
                match at.checked_sub(1) {
                    Some(dot) if [".", "?."].contains(&index.token(dot)) => {
                        let methods = methods(catalogue, Inference::new(catalogue, index).type_before(dot).as_deref());
                        methods
                            .into_iter()
                            .filter(|doc| doc.name == *function)
                            .cloned()
                            .collect()
                    }
                    _ => language_functions(function).cloned().collect(),
                }
            }
            _ => Vec::new(),
        }
    }

    /// Returns a declaration as Markdown, with its type if that is evident. An import comes with its module's header.
    fn describe_variable(&self, document: &Document, declaration: &Declaration) -> String {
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

        match Inference::new(self.host.catalogue(), &document.index).declared_type(declaration) {
            Some(type_name) => format!("`{keyword}{name}: {type_name}`"),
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
    pub(crate) fn signature_help(&self, document: &Document, offset: usize) -> Option<SignatureHelp> {
        let (function, given) = document.index.unfinished_call(offset)?;
        let docs = self.documentation(document, function);
        if docs.is_empty() {
            return None;
        }

        // Highlight the first overload that has room for the argument being typed, or else the very first.
        let active = docs.iter().position(|doc| doc.signature.parameters.len() > given);
        Some(SignatureHelp {
            signatures: docs.iter().map(signature).collect(),
            active_signature: Some(active.unwrap_or_default() as u32),
            active_parameter: Some(ActiveParameter::Int(given as u32)),
        })
    }
}

fn signature(doc: &NativeDoc) -> SignatureInformation {
    let parameters = doc.signature.parameters.iter().map(|parameter| ParameterInformation {
        label: parameter.label.as_str().into(),
        documentation: None,
    });

    let documentation = if doc.summary.is_empty() {
        None
    } else {
        Some(markdown(doc.summary.clone()).into())
    };

    SignatureInformation {
        label: doc.signature.to_string(),
        documentation,
        parameters: Some(parameters.collect()),
        active_parameter: None,
    }
}
