//! The reference of Rhai's own functions, read from the metadata of the engine.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use agencysh_runtime::standard_functions;
use rhai::packages::{Package, StandardPackage};
use rhai::{Engine, FnNamespace};

use super::reference::NativeDoc;

/// Namespace of these functions in the reference; calls need none.
pub const LANGUAGE_NAMESPACE: &str = "language";

/// Functions with special treatment in the engine, which its metadata lacks: signature and summary.
const FUNCTIONS_WITHOUT_METADATA: &[(&str, &str)] = &[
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
    ("sleep(seconds: integer | float) -> ()", "Waits."),
    (
        "type_of(value: any) -> string",
        "Returns the type: \"i64\", \"f64\", \"bool\", \"string\", \"char\", \"array\", \"map\", \"Fn\", \"()\" and others.",
    ),
];

/// Returns the documentation of Rhai's own functions, sorted by name; overloads with equal summaries share one entry.
pub fn language_reference() -> &'static [NativeDoc] {
    static DOCS: LazyLock<Vec<NativeDoc>> = LazyLock::new(read_language_reference);
    &DOCS
}

fn read_language_reference() -> Vec<NativeDoc> {
    let mut engine = Engine::new_raw();
    engine.register_global_module(StandardPackage::new().as_shared_module());
    engine.register_global_module(standard_functions::module().into());
    let read = |info: rhai::FuncInfo| {
        let metadata = &info.metadata;
        let is_name = metadata.name.starts_with(|first: char| first.is_alphabetic());
        if !is_name
            || metadata.name.contains('$')
            || metadata.namespace != FnNamespace::Internal && metadata.comments.is_empty()
        {
            return None;
        }
        let parameters: Vec<String> = metadata.params_info.iter().map(|one| parameter(one)).collect();
        let comment = metadata.comments.join("\n");
        let mut doc = NativeDoc::parse(LANGUAGE_NAMESPACE, &metadata.name, &comment);
        doc.is_method = false;
        let receiver = parameters.first().map(|first| match first.split_once(": ") {
            Some(("_" | "", of)) => of.to_owned(),
            Some((name, _)) => name.to_owned(),
            None => first.clone(),
        });
        let others = parameters.get(1..).unwrap_or_default().join(", ");
        let result = script_type(&metadata.return_type);
        let dot = if receiver.is_some() { "." } else { "" };
        doc.signature = format!(
            "{}{dot}{}({others}) -> {result}",
            receiver.unwrap_or_default(),
            metadata.name
        );
        // the numbers of scripts are i64 and f64
        let is_usable = !doc.description.contains("Deprecated API")
            && !doc
                .signature
                .split(|c: char| !c.is_alphanumeric())
                .any(|word| ["f32", "i8", "i16", "i32", "i128", "u8", "u16", "u32", "u64", "u128"].contains(&word));
        (is_usable && !doc.summary.is_empty()).then_some(doc)
    };
    let mut docs = engine.collect_fn_metadata(None, read, true);
    docs.extend(FUNCTIONS_WITHOUT_METADATA.iter().map(|(signature, summary)| {
        let name = signature.split('(').next().unwrap_or_default();
        let name = name.rsplit('.').next().unwrap_or_default();
        let doc = NativeDoc::parse(LANGUAGE_NAMESPACE, name, summary);
        NativeDoc {
            signature: (*signature).to_owned(),
            is_method: false,
            ..doc
        }
    }));
    docs.sort_by(|a, b| (&a.name, &a.summary, &a.signature).cmp(&(&b.name, &b.summary, &b.signature)));
    docs.dedup_by(|later, kept| later.name == kept.name && later.summary == kept.summary);
    docs
}

/// Returns the names of the functions that can be called as methods of a value, by the type of the value in signatures.
pub fn methods_by_type() -> BTreeMap<String, BTreeSet<String>> {
    let mut engine = Engine::new_raw();
    engine.register_global_module(StandardPackage::new().as_shared_module());
    engine.register_global_module(standard_functions::module().into());
    let mut methods: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    let read = |info: rhai::FuncInfo| {
        let first = info.metadata.params_info.first()?;
        let name = info.metadata.name.to_string();
        let is_name = name.starts_with(char::is_alphabetic) && !name.contains('$');
        is_name.then(|| (script_type(first.rsplit(": ").next().unwrap_or(first)), name))
    };
    for (of, name) in engine.collect_fn_metadata(None, read, true) {
        methods.entry(of).or_default().insert(name);
    }
    methods
}

/// Converts a parameter such as `array: &mut Array`.
fn parameter(text: &str) -> String {
    match text.split_once(": ") {
        Some((name, of)) => format!("{name}: {}", script_type(of)),
        None => script_type(text),
    }
}

/// Returns the name of a Rust type in signatures of the reference.
fn script_type(of: &str) -> String {
    let of = of.trim().trim_start_matches("&mut ").trim_end_matches('>');
    // `EngineResult<String>`
    let of = of
        .rsplit("Result<")
        .next()
        .unwrap_or(of)
        .trim_start_matches("RhaiResultOf<");
    let name = of.rsplit("::").next().unwrap_or(of).trim();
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
            assert!(doc.signature.contains(&format!("{name}(")), "{doc:?}");
            assert!(!doc.summary.is_empty() && !doc.summary.contains("```"), "{doc:?}");
        }

        // signatures must not contain Rust types
        let unusual = docs.iter().find(|doc| doc.signature.contains("Result"));
        assert!(unusual.is_none(), "{unusual:?}");
    }
}
