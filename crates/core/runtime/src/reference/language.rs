//! The reference of Rhai's own functions, read from the metadata of the engine.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use rhai::packages::{Package, StandardPackage};
use rhai::{Engine, FnNamespace, FuncInfo};

use super::native_doc::NativeDoc;
use super::signature::Signature;
use crate::overrides::standard_functions;

/// Namespace of these functions in the reference; scripts call them without a namespace.
pub const LANGUAGE_NAMESPACE: &str = "language";

/// Rhai has overloads for these types, but the numbers of scripts are `i64` and `f64`.
const UNUSED_NUMBER_TYPES: &[&str] = &["f32", "i8", "i16", "i32", "i128", "u8", "u16", "u32", "u64", "u128"];

/// Signature and summary of the functions that the engine treats specially and omits from its metadata.
const FUNCTIONS_WITHOUT_METADATA: &[(&str, &str)] = &[
    (
        "breakpoint() -> ()",
        "Pauses the script and opens the REPL with its variables. Does nothing without a terminal.",
    ),
    ("f.call(arguments…) -> any", "Calls a function or a closure."),
    (
        "f.curry(arguments…) -> function",
        "Returns a function with its first arguments set.",
    ),
    (
        "debug(value: any) -> ()",
        "Prints a value with the file and line of the call.",
    ),
    ("eval(script: string) -> any", "Runs a string as a script."),
    (
        "exit(code?: integer) -> ()",
        "Ends the script with an exit code, by default 0.",
    ),
    (
        "string.extract(range) -> string",
        "Returns a part of a string: `1..3`, or a start and optionally a length. A negative start counts from the end.",
    ),
    (
        "Fn(name: string) -> function",
        "Returns the function with a name, for call().",
    ),
    (
        "is_def_fn(name: string, parameters: integer) -> boolean",
        "Returns whether the script defines a function.",
    ),
    (
        "is_def_var(name: string) -> boolean",
        "Returns whether a variable exists.",
    ),
    (
        "is_shared(variable) -> boolean",
        "Returns whether closures share a variable.",
    ),
    ("print(values…) -> ()", "Prints up to 8 values, separated by blanks."),
    (
        "range.filter(test: function) -> array",
        "Returns the numbers of a range such as `(0..9)` for which a function returns true.",
    ),
    (
        "range.map(mapper: function) -> array",
        "Returns the results of a function for the numbers of a range such as `(0..9)`.",
    ),
    ("sleep(seconds: integer | float) -> ()", "Waits."),
    (
        "type_of(value: any) -> string",
        "Returns the type: \"i64\", \"f64\", \"bool\", \"string\", \"char\", \"array\", \"map\", \"Fn\", \"()\" \
         and others.",
    ),
];

/// Returns the documentation of Rhai's own functions, sorted by name; overloads with equal summaries share one entry.
pub fn language_reference() -> &'static [NativeDoc] {
    static DOCS: LazyLock<Vec<NativeDoc>> = LazyLock::new(read_language_reference);
    &DOCS
}

/// An engine with Rhai's own functions, and none of the namespaces.
fn standard_engine() -> Engine {
    let mut engine = Engine::new_raw();
    engine.register_global_module(StandardPackage::new().as_shared_module());
    engine.register_global_module(standard_functions::module().into());
    engine
}

/// Returns false for operators, and for properties and indexers, which Rhai registers as `get$len` and the like.
fn is_function_name(name: &str) -> bool {
    name.starts_with(char::is_alphabetic) && !name.contains('$')
}

/// The documentation of a function; `None` if it has none, or is of no use to scripts.
fn function_doc(info: FuncInfo) -> Option<NativeDoc> {
    let metadata = &info.metadata;
    let is_undocumented_global = metadata.namespace != FnNamespace::Internal && metadata.comments.is_empty();
    if !is_function_name(&metadata.name) || is_undocumented_global {
        return None;
    }

    let mut doc = NativeDoc::parse(LANGUAGE_NAMESPACE, &metadata.name, &metadata.comments.join("\n"));
    let parameters: Vec<String> = metadata.params_info.iter().map(|text| parameter(text)).collect();
    let text = signature(&metadata.name, &parameters, &script_type(&metadata.return_type));
    doc.signature = Signature::parse(&text);
    doc.is_method = false;

    let mut words = text.split(|c: char| !c.is_alphanumeric());
    let has_unused_type = words.any(|word| UNUSED_NUMBER_TYPES.contains(&word));
    if has_unused_type || doc.description.contains("Deprecated API") || doc.summary.is_empty() {
        return None;
    }
    Some(doc)
}

/// Formats a function as a method of its first parameter, if it has one.
fn signature(name: &str, parameters: &[String], result: &str) -> String {
    let Some((first, others)) = parameters.split_first() else {
        return format!("{name}() -> {result}");
    };

    let receiver = match first.split_once(": ") {
        Some(("_" | "", type_name)) => type_name,
        Some((parameter_name, _)) => parameter_name,
        None => first,
    };
    format!("{receiver}.{name}({}) -> {result}", others.join(", "))
}

/// Joins the engine's metadata with `FUNCTIONS_WITHOUT_METADATA`, and merges the overloads.
fn read_language_reference() -> Vec<NativeDoc> {
    let include_standard_packages = true;
    let mut docs = standard_engine().collect_fn_metadata(None, function_doc, include_standard_packages);
    docs.extend(FUNCTIONS_WITHOUT_METADATA.iter().map(|(signature, summary)| {
        let signature = Signature::parse(signature);
        let name = signature.callee.rsplit('.').next().unwrap_or_default();
        let doc = NativeDoc::parse(LANGUAGE_NAMESPACE, name, summary);
        NativeDoc {
            signature,
            is_method: false,
            ..doc
        }
    }));

    docs.sort_by(|a, b| (&a.name, &a.summary, a.signature.as_str()).cmp(&(&b.name, &b.summary, b.signature.as_str())));
    docs.dedup_by(|later, kept| later.name == kept.name && later.summary == kept.summary);
    docs
}

/// Returns the names of the methods of each type, keyed by the type's name in signatures.
pub fn methods_by_type() -> &'static BTreeMap<String, BTreeSet<String>> {
    static METHODS: LazyLock<BTreeMap<String, BTreeSet<String>>> = LazyLock::new(|| {
        let include_standard_packages = true;
        let functions = standard_engine().collect_fn_metadata(None, receiver_and_name, include_standard_packages);

        let mut methods: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for (receiver, name) in functions {
            methods.entry(receiver).or_default().insert(name);
        }
        methods
    });
    &METHODS
}

/// The type of the first parameter, and the function's name; `None` if the function cannot be called as a method.
fn receiver_and_name(info: FuncInfo) -> Option<(String, String)> {
    let first = info.metadata.params_info.first()?;
    let rust_type = first.rsplit(": ").next().unwrap_or(first);
    let name = &info.metadata.name;
    if !is_function_name(name) {
        return None;
    }
    Some((script_type(rust_type), name.to_string()))
}

/// Converts a parameter such as `array: &mut Array`.
fn parameter(text: &str) -> String {
    match text.split_once(": ") {
        Some((name, rust_type)) => format!("{name}: {}", script_type(rust_type)),
        None => script_type(text),
    }
}

/// Returns the name of a Rust type in signatures of the reference.
fn script_type(rust_type: &str) -> String {
    let rust_type = rust_type.trim().trim_start_matches("&mut ").trim_end_matches('>');
    // For a result type such as `EngineResult<String>`, only the inner type matters.
    let rust_type = rust_type
        .rsplit("Result<")
        .next()
        .unwrap_or(rust_type)
        .trim_start_matches("RhaiResultOf<");
    let name = rust_type.rsplit("::").next().unwrap_or(rust_type).trim();

    match name {
        "" | "()" => "()",
        "ImmutableString" | "&str" | "String" | "string" => "string",
        "Array" => "array",
        "Map" => "map",
        "Blob" => "blob",
        "FnPtr" | "Fn" => "function",
        "bool" => "boolean",
        "INT" | "i64" => "integer",
        "FLOAT" | "f64" => "float",
        "Dynamic" | "RhaiResult" | "?" | "T" => "any",
        other => other,
    }
    .to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn functions_of_rhai_have_signature_and_summary() {
        let docs = language_reference();
        for name in [
            "split",
            "replace",
            "sort",
            "trim",
            "filter",
            "keys",
            "parse_int",
            "type_of",
            "call",
        ] {
            let doc = docs
                .iter()
                .find(|doc| doc.name == name)
                .unwrap_or_else(|| panic!("{name}"));
            assert!(doc.signature.as_str().contains(&format!("{name}(")), "{doc:?}");
            assert!(!doc.summary.is_empty() && !doc.summary.contains("```"), "{doc:?}");
        }

        // Signatures must not contain Rust types.
        let unusual = docs.iter().find(|doc| doc.signature.as_str().contains("Result"));
        assert!(unusual.is_none(), "{unusual:?}");
    }
}
