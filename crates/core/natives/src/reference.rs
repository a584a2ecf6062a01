//! The reference of all built-in functions, read from their doc comments.

use std::collections::{BTreeSet, HashMap};
use std::sync::{LazyLock, OnceLock};

use agencysh_runtime::handle::HandleType;
use agencysh_runtime::options;
use agencysh_runtime::rewrite::CLOSURE_PREFIX;
use agencysh_runtime::source::stdlib;
use rhai::Engine;
use rhai::plugin::ModuleManifest;

use super::{NAMESPACES, arangosh_names, declared_options, errors};

pub use crate::native_doc::NativeDoc;
pub use crate::signature::{Parameter, Signature};

/// The functions that return an array of handles, with the type of its elements.
const ELEMENT_TYPES: &[(&str, &str)] = &[
    ("agency.agents", "Server"),
    ("cluster.servers", "Server"),
    ("cluster.shards", "Shard"),
    ("collection.shards", "Shard"),
    ("jobs::all", "Job"),
    ("log.followers", "Server"),
    ("log.participants", "Server"),
    ("logs::all", "Log"),
    ("recovery::logs_of", "Log"),
    ("servers::revive_all", "Server"),
    ("servers::rolling_restart", "Server"),
    ("shard.followers", "Server"),
];

/// Returns the documentation of all built-in functions, sorted by namespace and name.
///
/// Overloads share one entry: the one with a doc comment.
pub fn reference() -> &'static [NativeDoc] {
    static DOCS: LazyLock<Vec<NativeDoc>> = LazyLock::new(|| read_reference(NAMESPACES));
    &DOCS
}

/// Returns the part of the [`reference()`] for one built-in namespace. It is read on first use.
///
/// The checks before a run need only a few namespaces, and reading all takes longer than a short script.
fn namespace_reference(namespace: &str) -> &'static [NativeDoc] {
    static DOCS: LazyLock<HashMap<&str, OnceLock<Vec<NativeDoc>>>> =
        LazyLock::new(|| NAMESPACES.iter().map(|(name, _)| (*name, OnceLock::new())).collect());

    let Some(docs) = DOCS.get(namespace) else {
        return &[];
    };
    docs.get_or_init(|| {
        let mut manifests = NAMESPACES.to_vec();
        manifests.retain(|(name, _)| *name == namespace);
        read_reference(&manifests)
    })
}

fn read_reference(manifests: &[(&'static str, &'static ModuleManifest)]) -> Vec<NativeDoc> {
    let mut engine = Engine::new_raw();
    register_manifests(&mut engine, manifests);
    let include_standard_packages = false;
    let mut docs = engine.collect_fn_metadata(None, |info| Some(function_doc(&info)), include_standard_packages);
    merge_overloads(&mut docs);
    docs
}

fn function_doc(info: &rhai::FuncInfo) -> NativeDoc {
    parse_with_options(&info.namespace, &info.metadata.name, &info.metadata.comments.join("\n"))
}

/// Reads the comment of one of our functions, whose lines about options are their declaration.
fn parse_with_options(namespace: &str, name: &str, comment: &str) -> NativeDoc {
    let mut doc = NativeDoc::parse(namespace, name, &options::without_declarations(comment));
    doc.options = declared_options(&doc.full_name()).to_vec();
    doc
}

/// Returns the constants of a namespace, sorted; `None` for an unknown namespace.
pub fn constants(namespace: &str) -> Option<Vec<String>> {
    let (_, module) = super::modules().iter().find(|(name, _)| *name == namespace)?;
    let mut names: Vec<String> = module.iter_var().map(|(name, _)| name.to_string()).collect();
    names.sort();
    Some(names)
}

/// Registers the built-in functions with doc comments, for an engine that only provides metadata.
pub fn register_metadata(engine: &mut Engine) {
    register_manifests(engine, NAMESPACES);
}

fn register_manifests(engine: &mut Engine, manifests: &[(&'static str, &'static ModuleManifest)]) {
    for parts in manifests.chunk_by(|(left, _), (right, _)| left == right) {
        let mut module = rhai::Module::new();
        for (_, manifest) in parts {
            module.combine_manifest(manifest);
        }

        if let Some((name, _)) = parts.first() {
            if *name == "errors" {
                errors::define_constants(&mut module);
            }
            module.build_index();
            engine.register_static_module(*name, module.into());
        }
    }
}

/// Sorts by namespace and name, and merges overloads.
fn merge_overloads(docs: &mut Vec<NativeDoc>) {
    // Of several overloads, the documented one comes first and is kept.
    docs.sort_by_key(|doc| (doc.namespace.clone(), doc.name.clone(), doc.summary.is_empty()));
    docs.dedup_by(|later, kept| later.namespace == kept.namespace && later.name == kept.name);
}

/// Finds functions by name. Falls back to the replacements of an arangosh name, then to any that mention the text.
pub fn find<'a>(docs: &'a [NativeDoc], text: &str) -> Vec<&'a NativeDoc> {
    let text = text.trim().trim_end_matches("()");
    let query = text.to_lowercase();
    // A function of `stdlib/arangosh` has an arangosh name, for which the replacement is the better answer.
    let is_own = |doc: &&NativeDoc| !doc.namespace.starts_with("arangosh/");
    let named: Vec<&NativeDoc> = docs
        .iter()
        .filter(|doc| doc.full_name() == query || (doc.name == text && is_own(doc)))
        .collect();
    if !named.is_empty() {
        return named;
    }

    // Look for the name in a signature, such as `log.term` or `logs::create`.
    if let Some(doc) = docs.iter().filter(is_own).find(|doc| doc.signature.callee == query) {
        return vec![doc];
    }

    let replacements = arangosh_names::replacements(docs, text);
    if !replacements.is_empty() || arangosh_names::find_unmapped_name(text).is_some() {
        return replacements;
    }

    docs.iter()
        .filter(|doc| {
            doc.signature.callee.eq_ignore_ascii_case(&query)
                || doc.full_name().contains(&query)
                || doc.arangosh_equivalent.to_lowercase().contains(&query)
        })
        .collect()
}

/// Returns the documentation of the standard library, sorted by module and name.
pub fn stdlib_reference() -> Vec<NativeDoc> {
    let modules = stdlib::module_names();
    modules
        .iter()
        .flat_map(|name| module_reference(name))
        .cloned()
        .collect()
}

/// Returns the documentation of one module of the standard library, sorted by name. It is read on first use.
pub fn module_reference(module: &str) -> &'static [NativeDoc] {
    static MODULES: LazyLock<HashMap<String, OnceLock<Vec<NativeDoc>>>> = LazyLock::new(|| {
        let names = stdlib::module_names().into_iter();
        names.map(|name| (name, OnceLock::new())).collect()
    });
    MODULES
        .get(module)
        .map_or(&[], |docs| docs.get_or_init(|| read_module(module)))
}

/// Compiles a module of the standard library to read the comments of its public functions. A module that is unknown or
/// does not compile has none.
fn read_module(module: &str) -> Vec<NativeDoc> {
    let mut engine = Engine::new_raw();
    // A raw engine has a lower expression depth than the host's. A depth of 0 means no limit.
    engine.set_max_expr_depths(0, 0);
    engine.set_optimization_level(rhai::OptimizationLevel::None);
    let Some(ast) = stdlib::module_source(module).and_then(|text| engine.compile(text).ok()) else {
        return Vec::new();
    };

    // The engine lists closures as public functions.
    let mut docs = ast
        .iter_functions()
        .filter(|function| function.access.is_public() && !function.name.starts_with(CLOSURE_PREFIX))
        .map(|function| parse_with_options(module, function.name, &function.comments.join("\n")))
        .collect();
    merge_overloads(&mut docs);
    docs
}

/// Returns the namespaces that need no import, sorted. They may be written in Rust or in Rhai.
pub fn namespaces() -> &'static [&'static str] {
    static NAMES: LazyLock<Vec<&str>> = LazyLock::new(|| {
        let built_in = NAMESPACES.iter().map(|(name, _)| *name);
        let names: BTreeSet<&str> = built_in.chain(stdlib::PRELUDE.map(|(name, _)| name)).collect();
        names.into_iter().collect()
    });
    &NAMES
}

/// Returns the functions of one of the [`namespaces`], without methods.
pub fn functions_of(namespace: &str) -> impl Iterator<Item = &'static NativeDoc> {
    let docs = match stdlib::prelude_module(namespace) {
        Some(path) => module_reference(path),
        None => namespace_reference(namespace),
    };
    docs.iter().filter(|doc| doc.signature.receiver().is_none())
}

/// Returns the methods of a type of handles: first those that are written in Rust, then those in Rhai.
pub fn methods_of(handle: &HandleType) -> impl Iterator<Item = &'static NativeDoc> {
    let docs = namespace_reference(&handle.name.to_ascii_lowercase())
        .iter()
        .chain(handle.module.into_iter().flat_map(module_reference));
    docs.filter(|doc| {
        doc.signature
            .receiver()
            .is_some_and(|receiver| receiver.eq_ignore_ascii_case(handle.name))
    })
}

/// Returns the type of the elements, such as `Server`, if a function returns an array of handles.
pub fn element_type(function: &NativeDoc) -> Option<&'static str> {
    let listed = ELEMENT_TYPES
        .iter()
        .find(|(callee, _)| *callee == function.signature.callee);
    listed.map(|(_, element)| *element)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_module_of_the_standard_library_is_documented() {
        let documented = stdlib_reference();
        for name in stdlib::module_names() {
            // A module of constants has only a module comment.
            let has_functions = stdlib::module_source(&name).unwrap().contains("\nfn ");
            assert_eq!(
                documented.iter().any(|doc| doc.namespace == name),
                has_functions,
                "{name}"
            );
        }
    }

    #[test]
    fn a_built_in_method_is_in_the_namespace_of_its_type() {
        for doc in reference() {
            if let Some(handle) = doc.signature.receiver().and_then(crate::handle::type_named) {
                assert!(methods_of(handle).any(|method| method == doc), "{}", doc.signature);
            }
        }
    }

    #[test]
    fn the_listed_functions_return_arrays() {
        let mut functions = [reference(), &stdlib_reference()].concat();
        functions.retain(|function| !function.namespace.starts_with("arangosh/"));
        for (callee, _) in ELEMENT_TYPES {
            let function = functions.iter().find(|function| function.signature.callee == *callee);
            assert_eq!(function.expect(callee).signature.result.as_deref(), Some("array"));
        }
    }
}
