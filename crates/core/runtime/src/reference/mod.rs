//! The reference of a [`Catalogue`]: the documentation of its functions, read from their doc comments on first use.
//!
//! * `native_doc`, `signature`, `example`: the parts of one comment
//! * `language`: Rhai's own functions

mod example;
mod language;
mod native_doc;
mod signature;

use std::collections::HashMap;
use std::sync::OnceLock;

use rhai::{Engine, Module};

use crate::handle::HandleType;
use crate::library::Catalogue;
use crate::options::{self, Declaration};
use crate::rewrite::CLOSURE_PREFIX;

pub use language::{LANGUAGE_NAMESPACE, language_reference, methods_by_type};
pub use native_doc::NativeDoc;
pub use signature::{Parameter, Signature};

/// The documentation of each namespace or module, once it has been read.
type DocsByName = HashMap<&'static str, OnceLock<Vec<NativeDoc>>>;

/// The lazily parsed reference. The checks before a run need only a few namespaces, and reading all takes
/// longer than a short script.
pub(crate) struct ReferenceCache {
    built_in: OnceLock<Vec<NativeDoc>>,
    namespaces: OnceLock<DocsByName>,
    modules: OnceLock<DocsByName>,
}

impl ReferenceCache {
    pub(crate) const fn new() -> Self {
        Self {
            built_in: OnceLock::new(),
            namespaces: OnceLock::new(),
            modules: OnceLock::new(),
        }
    }
}

impl Catalogue {
    /// Returns the documentation of all built-in functions, sorted by namespace and name.
    ///
    /// Overloads share one entry: the one with a doc comment.
    pub fn built_in_reference(&self) -> &[NativeDoc] {
        let read = || self.read_namespaces(self.built_in_namespaces());
        self.reference.built_in.get_or_init(read)
    }

    /// Returns the documentation of all Rhai modules, sorted by module and name.
    pub fn modules_reference(&self) -> impl Iterator<Item = &NativeDoc> {
        let modules = self.module_names().into_iter();
        modules.flat_map(|name| self.module_reference(name))
    }

    /// Returns the documentation of one Rhai module, sorted by name; none if it is unknown.
    pub fn module_reference(&self, module: &str) -> &[NativeDoc] {
        let modules = self.reference.modules.get_or_init(|| unread(self.module_names()));
        match modules.get(module) {
            Some(docs) => docs.get_or_init(|| self.read_module(module)),
            None => &[],
        }
    }

    /// Returns the documentation of a method as that of its [short form](crate::library::Library::short_forms), if it
    /// has one.
    pub fn short_form(&self, method: &NativeDoc) -> Option<NativeDoc> {
        if !method.is_method || !self.has_short_forms(&method.namespace) {
            return None;
        }
        Some(NativeDoc {
            signature: Signature::parse(&method.signature.as_str().replacen('.', "::", 1)),
            is_method: false,
            ..method.clone()
        })
    }

    /// Returns the documentation of one built-in namespace, sorted by name; none if it is unknown. A method is followed
    /// by its short form.
    fn namespace_reference(&self, namespace: &str) -> &[NativeDoc] {
        let cache = &self.reference.namespaces;
        let namespaces = cache.get_or_init(|| unread(self.built_in_namespaces()));
        let Some((name, docs)) = namespaces.get_key_value(namespace) else {
            return &[];
        };

        docs.get_or_init(|| {
            let mut docs = Vec::new();
            for doc in self.read_namespaces([*name]) {
                let short_form = self.short_form(&doc);
                docs.push(doc);
                docs.extend(short_form);
            }
            docs
        })
    }

    /// Returns the functions of one of the [`Self::namespaces`]. Of a method, it has only the short form.
    pub fn function_docs(&self, namespace: &str) -> impl Iterator<Item = &NativeDoc> + use<'_> {
        let docs = match self.prelude_module(namespace) {
            Some(path) => self.module_reference(path),
            None => self.namespace_reference(namespace),
        };
        docs.iter().filter(|doc| doc.signature.receiver().is_none())
    }

    /// Returns the methods of a type of handles: first those that are written in Rust, then those in Rhai.
    pub fn method_docs(&self, handle: &HandleType) -> impl Iterator<Item = &NativeDoc> + use<'_> {
        let name = handle.name;
        let built_in = self.namespace_reference(&name.to_ascii_lowercase());
        let scripted = handle.module.map_or(&[][..], |module| self.module_reference(module));
        built_in.iter().chain(scripted).filter(move |doc| {
            doc.signature
                .receiver()
                .is_some_and(|receiver| receiver.eq_ignore_ascii_case(name))
        })
    }

    /// Returns the constants of a built-in namespace, sorted; `None` for an unknown namespace.
    pub fn constants(&self, namespace: &str) -> Option<Vec<String>> {
        let variables = self.namespace_module(namespace)?.iter_var();
        let mut names: Vec<String> = variables.map(|(name, _)| name.to_string()).collect();
        names.sort();
        Some(names)
    }

    /// Returns the keys that a map can have as the argument of a function at `position`, which counts from 0.
    ///
    /// Options may also take the place of an optional argument that is never a map.
    ///
    /// The keys of a parameter with another name, such as `config`, are declared on the module's function
    /// `checked_config`.
    pub fn options_at(&self, function: &NativeDoc, position: usize) -> Vec<Declaration> {
        let parameters = function.signature.parameters.get(position..).unwrap_or_default();
        let first = parameters.iter().find(|parameter| {
            let types = parameter.types.as_deref().unwrap_or("any");
            let is_required = !parameter.label.contains("?:");
            is_required || types.contains("map") || types.contains("any")
        });
        match first.map(|parameter| parameter.name.as_str()) {
            Some("options") => function.options.clone(),
            Some(other) => self
                .options(&format!("{}::checked_{other}", function.namespace))
                .to_vec(),
            None => Vec::new(),
        }
    }

    /// Registers the built-in functions with doc comments, for an engine that only provides metadata.
    pub fn register_metadata(&self, engine: &mut Engine) {
        for (name, running) in self.namespace_modules() {
            let mut module = self.documented_module(name);
            // Some constants are not in a manifest, such as the numbers in `errors`. Scripts have no name for the
            // type of one that is a Rust value.
            for (constant, value) in running.iter_var().filter(|(_, value)| !value.is_variant()) {
                module.set_var(constant, value.clone());
            }
            module.build_index();
            engine.register_static_module(*name, module.into());
        }
    }

    /// Returns a built-in namespace with its doc comments, which the module for running scripts lacks.
    fn documented_module(&self, namespace: &str) -> Module {
        let mut module = Module::new();
        for functions in self.functions().filter(|functions| functions.namespace == namespace) {
            module.combine_manifest(functions.manifest);
        }
        module
    }

    fn read_namespaces(&self, names: impl IntoIterator<Item = &'static str>) -> Vec<NativeDoc> {
        let mut engine = Engine::new_raw();
        for name in names {
            engine.register_static_module(name, self.documented_module(name).into());
        }

        let read = |info: rhai::FuncInfo| {
            let comment = info.metadata.comments.join("\n");
            Some(self.read_comment(&info.namespace, &info.metadata.name, &comment))
        };
        let include_standard_packages = false;
        merge_overloads(engine.collect_fn_metadata(None, read, include_standard_packages))
    }

    /// Compiles a module to read the comments of its public functions. One that does not compile has none.
    fn read_module(&self, module: &str) -> Vec<NativeDoc> {
        let mut engine = Engine::new_raw();
        // A raw engine has a lower expression depth than the host's. A depth of 0 means no limit.
        engine.set_max_expr_depths(0, 0);
        engine.set_optimization_level(rhai::OptimizationLevel::None);
        let Some(ast) = self.module_source(module).and_then(|text| engine.compile(text).ok()) else {
            return Vec::new();
        };

        // The engine lists closures as public functions.
        let docs = ast
            .iter_functions()
            .filter(|function| function.access.is_public() && !function.name.starts_with(CLOSURE_PREFIX))
            .map(|function| self.read_comment(module, function.name, &function.comments.join("\n")));
        merge_overloads(docs.collect())
    }

    /// Reads the comment of one of our functions, whose lines about options are their declaration.
    fn read_comment(&self, namespace: &str, name: &str, comment: &str) -> NativeDoc {
        let mut doc = NativeDoc::parse(namespace, name, &options::without_declarations(comment));
        doc.options = self.options(&doc.full_name()).to_vec();
        doc
    }
}

fn unread(names: impl IntoIterator<Item = &'static str>) -> DocsByName {
    names.into_iter().map(|name| (name, OnceLock::new())).collect()
}

/// Sorts by namespace and name, and merges overloads.
fn merge_overloads(mut docs: Vec<NativeDoc>) -> Vec<NativeDoc> {
    // Of several overloads, the documented one comes first and is kept.
    docs.sort_by_key(|doc| (doc.namespace.clone(), doc.name.clone(), doc.summary.is_empty()));
    docs.dedup_by(|later, kept| later.namespace == kept.namespace && later.name == kept.name);
    docs
}
