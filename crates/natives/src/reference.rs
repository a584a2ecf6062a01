//! The reference of all built-in functions, read from their doc comments.

use std::sync::LazyLock;

use agencysh_runtime::script::resolver::CLOSURE_PREFIX;
use agencysh_runtime::script::stdlib;
use rhai::Engine;

use super::{DECLARED_OPTIONS, DeclaredOptions, NAMESPACES, arangosh_names, assertions, errors};

/// The documentation of one built-in or library function, read from its doc comment.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct NativeDoc {
    /// Namespace, such as `fs`.
    pub namespace: String,
    /// Name inside the namespace, such as `read`.
    pub name: String,
    /// Signature as a script author types it, such as `fs::read(path: string) -> string`.
    pub signature: String,
    /// First line: one sentence.
    pub summary: String,
    /// Arguments, options, units and result; may be empty.
    pub description: String,
    /// The option map of a built-in function, from its declaration instead of the comment.
    pub options: Option<DeclaredOptions>,
    /// Error kinds and when they occur; empty when the function cannot fail.
    pub errors: String,
    /// The arangosh functions that it replaces; may be empty.
    pub arangosh_equivalent: String,
    /// A script that a test runs.
    pub example: String,
    /// True for methods of a value, false for functions of the namespace.
    pub is_method: bool,
}

impl NativeDoc {
    /// Returns the full name, such as `fs::read`.
    pub fn full_name(&self) -> String {
        format!("{}::{}", self.namespace, self.name)
    }

    /// Returns the declared keys of the option map, separated by commas; empty if there is none.
    pub fn option_names(&self) -> String {
        self.options
            .map(|options| options.keys().join(", "))
            .unwrap_or_default()
    }

    /// Returns signature, description and example as Markdown.
    pub fn to_markdown(&self) -> String {
        let mut text = format!("`{}`\n\n{}\n", self.signature, self.summary);
        for (label, part) in [
            ("", &self.description),
            ("Option names: ", &self.option_names()),
            ("Errors: ", &self.errors),
            ("arangosh equivalent: ", &self.arangosh_equivalent),
        ] {
            if !part.is_empty() {
                text.push_str(&format!("\n{label}{part}\n"));
            }
        }
        if !self.example.is_empty() {
            text.push_str(&format!("\n```rhai\n{}\n```\n", self.example.trim_end()));
        }
        text
    }

    /// Returns the command-line options whose limits apply to its calls, besides the deadline.
    pub fn limit_options(&self) -> Vec<&'static str> {
        let (parameters, result) = self.signature.rsplit_once("->").unwrap_or_default();
        let returns = |types: &[&str]| types.iter().any(|one| result.contains(one));
        let prints = self.namespace == "log" || matches!(&*self.name, "write" | "note");
        let limits = [
            ("--max-string", returns(&["string", "any"])),
            ("--max-array", returns(&["array", "blob", "any"])),
            ("--max-map", returns(&["map", "any"])),
            (
                "--max-operations",
                parameters.contains(": function") || self.name == "query",
            ),
            ("--max-output", prints && result.contains("()")),
        ];
        limits
            .into_iter()
            .filter_map(|(option, applies)| applies.then_some(option))
            .collect()
    }

    /// Parses a doc comment: summary, signature, description, `Errors:`, `arangosh equivalent:`, example.
    pub fn parse(namespace: &str, name: &str, comment: &str) -> Self {
        let mut doc = Self {
            namespace: namespace.to_owned(),
            name: name.to_owned(),
            ..Self::default()
        };
        let mut in_example = false;
        let mut part = &mut doc.summary;
        for line in comment.lines() {
            let line = line.trim_start().trim_start_matches("///");
            let line = line.strip_prefix(' ').unwrap_or(line);
            if line.starts_with("```") {
                in_example = !in_example;
                continue;
            }
            if in_example {
                doc.example.push_str(line);
                doc.example.push('\n');
                continue;
            }
            let mut text = line.trim();
            if text.is_empty() && doc.signature.is_empty() {
                part = &mut doc.description;
            }
            let is_code = text.starts_with('`') && text.ends_with('`') && text.contains('(');
            if doc.signature.is_empty() && is_code {
                // functions with several names have a signature for each
                let start = format!("{namespace}::{name}(");
                let mut signatures = text.trim_matches('`').split("`, `");
                let first = signatures.clone().next().unwrap_or_default();
                let own = signatures.find(|one| one.starts_with(&start));
                own.unwrap_or(first).clone_into(&mut doc.signature);
                continue;
            }
            if text.starts_with('#') {
                continue;
            }
            if let Some(rest) = text.strip_prefix("Errors:") {
                (part, text) = (&mut doc.errors, rest.trim_start());
            } else if let Some(rest) = text.strip_prefix("arangosh equivalent:") {
                (part, text) = (&mut doc.arangosh_equivalent, rest.trim_start());
            }
            if !part.is_empty() && !text.is_empty() {
                part.push(if text.starts_with("* ") { '\n' } else { ' ' });
            }
            part.push_str(text);
        }
        doc.is_method = !doc.signature.starts_with(&format!("{namespace}::"));
        doc.example = with_assertions(doc.example);
        doc
    }
}

/// Returns an example that calls the assertions by their full names.
fn with_assertions(example: String) -> String {
    let mut changed = example;
    for (short, whole) in [("assert_eq(", "assert::equal("), ("assert(", "assert::is_true(")] {
        let mut parts = changed.split(short);
        let mut text = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let is_whole = !text.ends_with(|c: char| c.is_alphanumeric() || matches!(c, '_' | ':' | '.'));
            text.extend([if is_whole { whole } else { short }, part]);
        }
        changed = text;
    }
    changed
}

/// Returns the documentation of all built-in functions, sorted by namespace and name.
///
/// Overloads share one entry: the one with a doc comment.
pub fn reference() -> &'static [NativeDoc] {
    static DOCS: LazyLock<Vec<NativeDoc>> = LazyLock::new(|| {
        let mut engine = Engine::new_raw();
        register_metadata(&mut engine);
        let read = |info: rhai::FuncInfo| {
            let mut comment = info.metadata.comments.join("\n");
            if info.namespace == assertions::CHECK {
                comment = assertions::comment_for_check(&comment);
            }
            Some(NativeDoc::parse(&info.namespace, &info.metadata.name, &comment))
        };
        let mut docs = engine.collect_fn_metadata(None, read, false);
        merge_overloads(&mut docs);

        for doc in &mut docs {
            let name = doc.full_name();
            let mut declarations = DECLARED_OPTIONS.iter().copied().flatten();
            doc.options = declarations.find(|options| options.function == name).copied();
        }
        docs
    });
    &DOCS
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
    for parts in NAMESPACES.chunk_by(|(one, _), (other, _)| one == other) {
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
    docs.sort_by(|a, b| {
        let key = |doc: &NativeDoc| (doc.namespace.clone(), doc.name.clone(), doc.summary.is_empty());
        key(a).cmp(&key(b))
    });
    docs.dedup_by(|later, kept| later.namespace == kept.namespace && later.name == kept.name);
}

/// Finds functions by name; else those that replace this name of arangosh; else those that contain or mention it.
pub fn find<'a>(docs: &'a [NativeDoc], text: &str) -> Vec<&'a NativeDoc> {
    let query = text.trim().to_lowercase();
    let named: Vec<&NativeDoc> = docs
        .iter()
        .filter(|doc| doc.full_name() == query || doc.name == query)
        .collect();
    if !named.is_empty() {
        return named;
    }
    let owners = arangosh_names::replacements(docs, text);
    if !owners.is_empty() || arangosh_names::find_unmapped_name(text).is_some() {
        return owners;
    }

    // a method written as a call
    let called = query.replacen('.', "::", 1);
    if let Some(method) = docs.iter().find(|doc| doc.is_method && doc.full_name() == called) {
        return vec![method];
    }
    let near =
        |doc: &&NativeDoc| doc.full_name().contains(&query) || doc.arangosh_equivalent.to_lowercase().contains(&query);
    docs.iter().filter(near).collect()
}

/// Returns the documentation of the standard library, sorted by module and name.
pub fn stdlib_reference() -> Vec<NativeDoc> {
    let mut engine = Engine::new_raw();
    // a raw engine has a lower expression depth than the host's
    engine.set_max_expr_depths(0, 0);

    let mut docs = Vec::new();
    for name in stdlib::module_names() {
        let Some(ast) = stdlib::module_source(&name).and_then(|text| engine.compile(text).ok()) else {
            continue;
        };
        // the engine lists closures as public functions
        let public = ast
            .iter_functions()
            .filter(|one| one.access.is_public() && !one.name.starts_with(CLOSURE_PREFIX));
        docs.extend(public.map(|one| NativeDoc::parse(&name, one.name, &one.comments.join("\n"))));
    }
    // old names that scripts may still call
    docs.retain(|doc| !doc.summary.starts_with("Deprecated"));
    merge_overloads(&mut docs);
    docs
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_module_of_the_standard_library_is_documented() {
        let documented = stdlib_reference();
        for name in stdlib::module_names() {
            // a module of constants has only its head
            let has_functions = stdlib::module_source(&name).unwrap().contains("\nfn ");
            assert_eq!(
                documented.iter().any(|doc| doc.namespace == name),
                has_functions,
                "{name}"
            );
        }
    }
}
