//! The reference of `agencysh doc`, by namespace and by type.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use agencysh_natives::handle;
use agencysh_natives::language_reference::{language_reference, methods_by_type};
use agencysh_natives::reference::{NativeDoc, Signature, module_reference, reference};
use agencysh_syntax::index::{Declaration, DeclarationKind};

/// The module name of a function that the script itself defines, and therefore calls without a prefix.
pub(crate) const NO_MODULE: &str = "";

pub(crate) static REFERENCE: LazyLock<FunctionReference> = LazyLock::new(|| FunctionReference {
    functions: reference()
        .iter()
        .chain(
            handle::types()
                .iter()
                .filter_map(|handle| handle.module)
                .flat_map(module_reference),
        )
        .collect(),
    language: language_reference(),
    methods: methods_by_type(),
});

pub(crate) struct FunctionReference {
    /// Built-in functions, and the methods of their values and of all handles.
    functions: Vec<&'static NativeDoc>,
    /// Rhai's own functions.
    language: &'static [NativeDoc],
    /// The names of Rhai's own functions that are methods, grouped by type.
    methods: BTreeMap<String, BTreeSet<String>>,
}

impl FunctionReference {
    /// Rhai's own functions that are called by their name.
    pub(crate) fn global_functions(&self) -> impl Iterator<Item = &NativeDoc> {
        self.language.iter().filter(|doc| doc.signature.receiver().is_none())
    }

    /// Rhai's own functions with this name.
    pub(crate) fn language_functions<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a NativeDoc> {
        self.language.iter().filter(move |doc| doc.name == name)
    }

    /// Methods of a value, one for each name; all methods if its type is unknown.
    pub(crate) fn methods(&self, value_type: Option<&str>) -> Vec<&NativeDoc> {
        let names = value_type.and_then(|value_type| self.methods.get(value_type));
        // A type that Rhai does not list is one of the host's, such as a handle. Rhai's methods are not offered for it.
        let is_native = value_type.is_some() && names.is_none();
        let of_language = self
            .language
            .iter()
            .filter(|doc| doc.signature.receiver().is_some())
            .filter(|doc| !is_native && names.is_none_or(|names| names.contains(&doc.name)));
        let of_natives = self
            .functions
            .iter()
            .copied()
            .filter(|doc| doc.is_method && value_type.is_none_or(|value_type| has_receiver(doc, value_type)));

        // Among methods with the same name, the one for exactly this type sorts first and is kept.
        let mut methods: Vec<&NativeDoc> = of_language.chain(of_natives).collect();
        methods.sort_by_key(|doc| (&doc.name, doc.signature.receiver() != value_type));
        methods.dedup_by(|later, kept| later.name == kept.name);
        methods
    }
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
