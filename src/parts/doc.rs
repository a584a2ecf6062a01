//! `doc`: the reference of built-in functions and standard library.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use agencysh_natives::handle::{self, HandleType};
use agencysh_natives::reference::arangosh_names::{self, UnmappedName};
use agencysh_natives::{Permission, required_permissions};
use agencysh_os::ErrorKind;
use agencysh_runtime::nearest;
use agencysh_runtime::reference::{LANGUAGE_NAMESPACE, NativeDoc, language_reference};

use crate::console::output::{self, option_hints};
use crate::console::{ExitCode, keys};
use crate::parts::CATALOGUE;
use crate::parts::operator::{finding_ids, finding_text};

/// The namespace for translated scripts.
pub(crate) const JS: &str = "js";

/// The name prefix of the modules that imitate arangosh's modules.
pub(crate) const ARANGOSH_PREFIX: &str = "arangosh/";

/// The namespaces that come first in the overview. Each is followed by the modules in the directory of the same name.
const CORE: [&str; 7] = ["agency", "cluster", "server", "shard", "db", "wait", "assert"];

const OVERVIEW_END: &str = "
`agencysh doc NAMESPACE` and `agencysh doc NAMESPACE::NAME` show details.
`agencysh doc array`, `doc map` and `doc string` show the common functions of those types.
The modules in `agency/` and `db` need no import: `agency/logs` is `logs::` in scripts.
Translated scripts also use `js` and `arangosh/*`: see `agencysh doc js` and `agencysh doc arangosh`.
";

/// Prints the reference of a function or namespace, or the overview. `list_command` is the command for the overview.
pub(crate) fn print(name: Option<&str>, list_command: &str) -> ExitCode {
    if let Some(text) = text(name) {
        output::write(&text);
        return ExitCode::OK;
    }

    let name = name.unwrap_or_default();
    let fallback_hint = format!("`{list_command}` lists all names");
    report_unknown(
        &format!("unknown name '{name}'"),
        nearest_name(name).as_deref(),
        fallback_hint,
    )
}

/// Reports an unknown name, and suggests the closest one or else how to list all names.
fn report_unknown(problem: &str, near: Option<&str>, fallback_hint: String) -> ExitCode {
    let hint = near.map_or(fallback_hint, |near| format!("did you mean '{near}'?"));
    output::eprintln(&format!("{problem}; {hint}"));
    ExitCode::FAILED
}

/// Prints the source of a command or module of the standard library.
pub(crate) fn print_source(name: &str) -> ExitCode {
    if let Some(text) = keys::source(name).or_else(|| CATALOGUE.module_source(name)) {
        output::write(text);
        return ExitCode::OK;
    }

    let known: Vec<&str> = keys::names().chain(CATALOGUE.public_module_names()).collect();
    let problem = format!("the standard library has no script '{name}'");
    report_unknown(
        &problem,
        nearest(name, &known),
        format!("expected one of {}", known.join(", ")),
    )
}

/// The most similar function, namespace or arangosh name.
fn nearest_name(name: &str) -> Option<String> {
    // A function can also be looked up without its namespace.
    let mut known = names();
    known.extend(own_functions().map(|doc| doc.name.clone()));
    nearest(name.trim(), &known).map(str::to_owned)
}

/// The names of the namespaces, functions and findings, and arangosh's names.
pub(crate) fn names() -> Vec<String> {
    let docs = functions();
    let mut known: Vec<String> = CATALOGUE.namespaces().map(str::to_owned).collect();
    for doc in docs {
        known.push(doc.signature.callee.clone());
        known.extend(arangosh_names::replaced_names(doc).into_iter().map(str::to_owned));
    }

    known.extend(language_reference().iter().map(|doc| doc.name.clone()));
    known.extend(
        arangosh_names::UNMAPPED_NAMES
            .iter()
            .map(|(name, _)| (*name).to_owned()),
    );
    known.extend(finding_ids().into_iter().map(str::to_owned));
    known
}

/// The documentation of the built-in functions and of the public modules of the standard library.
struct Reference {
    listed: Vec<NativeDoc>,
    internal: Vec<NativeDoc>,
}

static REFERENCE: LazyLock<Reference> = LazyLock::new(|| {
    let modules = CATALOGUE.public_module_names().into_iter();
    let scripted = modules.flat_map(|module| CATALOGUE.module_reference(module));
    let docs = CATALOGUE.built_in_reference().iter().chain(scripted);

    let docs = docs.map(|doc| CATALOGUE.short_form(doc).unwrap_or_else(|| doc.clone()));
    let (internal, listed) = docs.partition(|doc| doc.is_internal);
    Reference { listed, internal }
});

/// The functions that users call. A method that has a short form appears only in that form.
pub(crate) fn functions() -> &'static [NativeDoc] {
    &REFERENCE.listed
}

/// The functions for hand-written scripts: all but those that exist for the translations of `port`.
pub(crate) fn own_functions() -> impl Iterator<Item = &'static NativeDoc> {
    functions()
        .iter()
        .filter(|doc| doc.namespace != JS && !doc.namespace.starts_with(ARANGOSH_PREFIX))
}

/// The namespaces of the built-in functions.
pub(crate) fn namespaces() -> &'static [&'static str] {
    static NAMES: LazyLock<Vec<&str>> = LazyLock::new(|| {
        let mut names: Vec<&str> = CATALOGUE.built_in_namespaces().collect();
        names.sort_unstable();
        names
    });
    &NAMES
}

/// The reference of a name, or the overview without one; `None` if the name is unknown.
///
/// A name may have several meanings, of which the first wins: a page such as `array`, a finding of `doctor`, a group
/// of functions, one of Rhai's functions, one of ours, and finally a name of arangosh that has no counterpart.
pub(crate) fn text(name: Option<&str>) -> Option<String> {
    let docs = functions();
    let Some(name) = name.map(str::trim).filter(|name| !name.is_empty()) else {
        return Some(overview(own_functions().chain(language_reference())) + OVERVIEW_END);
    };
    if name == "arangosh" {
        return Some(overview(
            docs.iter().filter(|doc| doc.namespace.starts_with(ARANGOSH_PREFIX)),
        ));
    }
    if let Some(text) = common_functions(name).or_else(|| finding_text(name)) {
        return Some(text);
    }

    let all = docs.iter().chain(language_reference());
    let members: Vec<&NativeDoc> = all.filter(|doc| is_member(doc, name)).collect();
    if !members.is_empty() {
        return Some(summaries(&members) + short_forms_note(name).as_str() + properties(name).as_str());
    }

    describe_matches(&language_matches(name))
        .or_else(|| describe_matches(&function_matches(name)))
        .or_else(|| unmapped_name_text(name))
}

/// Finds our functions by any of their names, or by a part of one. An internal function needs its whole name.
fn function_matches(name: &str) -> Vec<&'static NativeDoc> {
    let name = name.trim_end_matches("()");
    let is_named = |doc: &&NativeDoc| doc.full_name() == name || doc.signature.callee == name;
    if let Some(doc) = REFERENCE.internal.iter().find(is_named) {
        return vec![doc];
    }

    // `agency.get` is listed as `agency::get`.
    let name = match name.split_once('.') {
        Some((namespace, method)) if CATALOGUE.has_short_forms(namespace) => format!("{namespace}::{method}"),
        _ => name.to_owned(),
    };
    let listed = arangosh_names::find(functions(), &name);
    if !listed.is_empty() {
        return listed;
    }

    let internal = REFERENCE.internal.iter();
    internal
        .filter(|doc| doc.name == name || arangosh_names::replaced_names(doc).contains(&name.as_str()))
        .collect()
}

/// Finds Rhai's own functions by name. A bare name also finds the built-in functions of the same name.
fn language_matches(name: &str) -> Vec<&'static NativeDoc> {
    let name = name.trim_end_matches("()");
    let language = language_reference();
    if language.iter().any(|doc| doc.name == name) {
        let all = functions().iter().chain(language);
        all.filter(|doc| doc.name == name).collect()
    } else {
        language.iter().filter(|doc| doc.full_name() == name).collect()
    }
}

/// Shows a single function in full, and several as a list to choose from.
fn describe_matches(docs: &[&NativeDoc]) -> Option<String> {
    match docs {
        [] => None,
        [doc] => Some(details(doc)),
        several => Some(summaries(several)),
    }
}

/// Explains a name of arangosh that no function replaces.
fn unmapped_name_text(name: &str) -> Option<String> {
    Some(match arangosh_names::find_unmapped_name(name)? {
        UnmappedName::Alternative(way) => format!("{name} in arangosh: {way}\n"),
        UnmappedName::NotProvided(reason) => format!("{name} in arangosh is not provided: {reason}\n"),
    })
}

/// Returns whether a function belongs to the namespace, the module or the type of handles that is called `name`.
fn is_member(doc: &NativeDoc, name: &str) -> bool {
    doc.namespace == name
        || CATALOGUE.prelude_module(name) == Some(&doc.namespace)
        || handle::type_named(name).is_some_and(|handle| handle_of(doc) == Some(handle))
}

/// The type of handles of which a function is a method.
fn handle_of(doc: &NativeDoc) -> Option<&'static HandleType> {
    if doc.namespace.starts_with(ARANGOSH_PREFIX) {
        return None;
    }
    handle::type_named(doc.signature.receiver()?)
}

/// The paragraph on how the functions of a namespace with short forms relate to methods; empty for other namespaces.
pub(crate) fn short_forms_note(namespace: &str) -> String {
    if !CATALOGUE.has_short_forms(namespace) {
        return String::new();
    }
    format!(
        "\nA function that acts on the run's {namespace} is also a method of any other:\n\
         `{namespace}::leader()` means `{namespace}::current().leader()`.\n"
    )
}

/// The paragraph about the properties of the type of handles that is called `name`; empty if there are none.
fn properties(name: &str) -> String {
    match handle::type_named(name) {
        Some(handle) if !handle.properties.is_empty() => {
            format!(
                "\nThe properties of {}: {}\n",
                handle.noun,
                handle.properties.join(", ")
            )
        }
        _ => String::new(),
    }
}

/// Shows the common functions of `array`, `map` or `string`, each as an example with its value.
pub(crate) fn common_functions(name: &str) -> Option<String> {
    // Blank lines separate the pages of this file, and each begins with `NAME: `.
    let mut pages = include_str!("common_functions.txt").trim_end().split("\n\n");
    let page = pages.find_map(|page| page.strip_prefix(name)?.strip_prefix(": "))?;
    Some(format!(
        "{page}\n\n`agencysh doc NAME()` shows details, and `agencysh doc language` all functions.\n"
    ))
}

/// The names by namespace: first the core, then the others in alphabetical order, and Rhai's own functions last.
fn overview<'a>(docs: impl Iterator<Item = &'a NativeDoc>) -> String {
    let mut namespaces: BTreeMap<(usize, &str), Vec<&str>> = BTreeMap::new();
    for doc in docs {
        let key = (rank(&doc.namespace), doc.namespace.as_str());
        namespaces.entry(key).or_default().push(&doc.name);
    }

    let mut text = String::new();
    for ((_, namespace), mut names) in namespaces {
        names.dedup();
        text.push_str(&format!("{namespace}\n    {}\n", names.join(" ")));
    }
    text
}

/// The sort key of a namespace in the overview. Those outside `CORE` share a rank, so that their names decide.
fn rank(namespace: &str) -> usize {
    if namespace == LANGUAGE_NAMESPACE {
        return usize::MAX;
    }
    let folder = namespace.split('/').next().unwrap_or(namespace);
    CORE.iter().position(|name| *name == folder).unwrap_or(CORE.len())
}

fn summaries(docs: &[&NativeDoc]) -> String {
    docs.iter()
        .map(|doc| format!("{}\n    {}\n", doc.signature, doc.summary))
        .collect()
}

/// The labelled lines in the reference of a function; empty ones are left out.
fn facts(doc: &NativeDoc) -> String {
    let mut facts = vec![
        ("Errors", doc.errors.clone()),
        ("arangosh equivalent", doc.arangosh_equivalent.clone()),
    ];
    if let Some(needs) = required_permissions(&CATALOGUE, &doc.full_name()) {
        facts.extend([
            ("Restricted by", restricting_options(needs.always)),
            ("Restricted for some arguments by", restricting_options(needs.sometimes)),
            ("Limited by", doc.limit_options().join(", ")),
        ]);
    }

    let mut lines = String::new();
    if !doc.options.is_empty() {
        lines += &format!("Options:{}\n", doc.option_list());
    }
    for (label, text) in facts {
        if !text.is_empty() {
            lines += &format!("{label}: {text}\n");
        }
    }
    lines
}

fn restricting_options(permissions: &[Permission]) -> String {
    let options: Vec<_> = permissions
        .iter()
        .copied()
        .map(option_hints::restricting_option)
        .collect();
    options.join(", ")
}

pub(crate) fn details(doc: &NativeDoc) -> String {
    let facts = facts(doc);
    let example: String = doc.example.lines().map(|line| format!("\n    {line}")).collect();
    let example = if example.is_empty() {
        example
    } else {
        format!("Example:{example}")
    };

    let mut paragraphs = vec![
        doc.signature.as_str(),
        &doc.summary,
        &doc.description,
        facts.trim_end(),
        &example,
    ];
    paragraphs.retain(|text| !text.is_empty());
    paragraphs.join("\n\n") + "\n"
}

/// The kinds of errors that the parts declare.
const KINDS_OF_PARTS: [&[ErrorKind]; 4] = [
    agencysh_doctor_library::kinds::TABLE,
    agencysh_js::kinds::TABLE,
    agencysh_lint::kinds::TABLE,
    agencysh_testing::kinds::TABLE,
];

/// Returns all kinds of errors, sorted by their names.
pub(crate) fn error_kinds() -> Vec<ErrorKind> {
    let mut all = [crate::host::kinds::TABLES.concat(), KINDS_OF_PARTS.concat()].concat();
    all.sort_by_key(|kind| kind.name);
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_of_error_is_declared_once() {
        let kinds = error_kinds();
        assert_eq!(kinds.windows(2).find(|pair| pair[0].name == pair[1].name), None);

        // The code that chooses the exit code is below the parts.
        let mut of_parts = KINDS_OF_PARTS.concat().into_iter();
        assert_eq!(
            of_parts.find(|kind| kind.exit_code != agencysh_os::ErrorExit::Failed),
            None
        );
    }

    #[test]
    fn our_modules_throw_and_catch_only_declared_kinds() {
        let kinds = error_kinds();
        let mut count = 0;
        for module in CATALOGUE.module_names() {
            let lines = CATALOGUE.module_source(module).unwrap().lines();
            for line in lines.filter(|line| !line.trim_start().starts_with("//")) {
                let mentions = ["errors::of_kind(\"", "error.kind == \"", ").kind == \"", ").kind != \""];
                for rest in mentions.iter().flat_map(|start| line.split(start).skip(1)) {
                    let name = rest.split('"').next().unwrap();
                    let is_declared = kinds.iter().any(|kind| kind.name == name);
                    assert!(is_declared || name.starts_with("assert."), "{module}: {name}");
                    count += 1;
                }
            }
        }
        assert!(count > 50, "{count}");
    }
}
