//! The reference of `agencysh doc`, by namespace and by type.

use agencysh_natives::handle;
use agencysh_runtime::library::Catalogue;
use agencysh_runtime::reference::{NativeDoc, Signature, language_reference, methods_by_type};
use agencysh_syntax::index::{Declaration, DeclarationKind};

/// The module name of a function that the script itself defines, and therefore calls without a prefix.
pub(crate) const NO_MODULE: &str = "";

/// Rhai's own functions that are called by their name.
pub(crate) fn global_functions() -> impl Iterator<Item = &'static NativeDoc> {
    let docs = language_reference().iter();
    docs.filter(|doc| doc.signature.receiver().is_none())
}

/// Rhai's own functions with this name.
pub(crate) fn language_functions(name: &str) -> impl Iterator<Item = &'static NativeDoc> {
    language_reference().iter().filter(move |doc| doc.name == name)
}

/// Methods of a value, one for each name; all methods if its type is unknown.
pub(crate) fn methods(catalogue: &'static Catalogue, value_type: Option<&str>) -> Vec<&'static NativeDoc> {
    let names = value_type.and_then(|value_type| methods_by_type().get(value_type));
    // A type that Rhai does not list is one of the host's, such as a handle. Rhai's methods are not offered for it.
    let is_native = value_type.is_some() && names.is_none();
    let of_language = language_reference()
        .iter()
        .filter(|doc| doc.signature.receiver().is_some())
        .filter(|doc| !is_native && names.is_none_or(|names| names.contains(&doc.name)));

    let handle_modules = handle::types().iter().filter_map(|handle| handle.module);
    let of_libraries = catalogue
        .built_in_reference()
        .iter()
        .chain(handle_modules.flat_map(|module| catalogue.module_reference(module)))
        .filter(|doc| doc.is_method && value_type.is_none_or(|value_type| has_receiver(doc, value_type)));

    // Among methods with the same name, the one for exactly this type sorts first and is kept.
    let mut methods: Vec<&NativeDoc> = of_language.chain(of_libraries).collect();
    methods.sort_by_key(|doc| (&doc.name, doc.signature.receiver() != value_type));
    methods.dedup_by(|later, kept| later.name == kept.name);
    methods
}

/// The documentation of a function of a script or module.
///
/// If its comment has no signature, one is derived from the parameters. `module` is its alias, or `NO_MODULE`.
pub(crate) fn function_doc(function: &Declaration, module: &str) -> NativeDoc {
    let mut doc = NativeDoc::parse(module, &function.name, &function.comment);
    if doc.signature.is_empty()
        && let DeclarationKind::Function { parameters, .. } = &function.kind
    {
        let prefix = if module.is_empty() {
            String::new()
        } else {
            format!("{module}::")
        };
        doc.signature = Signature::of_script_function(&format!("{prefix}{}", function.name), parameters);
    }

    doc
}

fn has_receiver(doc: &NativeDoc, value_type: &str) -> bool {
    let receiver = doc.signature.receiver();
    receiver.is_some_and(|receiver| receiver.eq_ignore_ascii_case(value_type))
}

/// Returns the result type of a signature: the first if it lists several, and `None` if it can be anything.
pub(crate) fn result_type(signature: &Signature) -> Option<&str> {
    let first = signature.result.as_ref()?.split(" | ").next()?;
    match first {
        "any" | "()" | "never" => None,
        _ => Some(first),
    }
}
