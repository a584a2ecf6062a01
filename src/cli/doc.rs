//! `doc`: the reference of built-in functions and standard library.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use agencysh_doctor::{explain, finding_ids};
use agencysh_runtime::nearest;

use super::{ExitCode, output};
use crate::host::stdlib;
use crate::natives::arangosh_names::{self, UnmappedName};
use crate::natives::language_reference::{LANGUAGE_NAMESPACE, language_reference};
use crate::natives::reference::{self, NativeDoc};
use crate::natives::{NAMESPACES, Permission, required_permissions};

/// Prints the reference of a function, of a namespace, or the list of all, which `list_command` prints, too.
pub(super) fn print(name: Option<&str>, list_command: &str) -> ExitCode {
    if let Some(text) = text(name) {
        output::write(&text);
        return ExitCode::OK;
    }

    let name = name.unwrap_or_default();
    let all = format!("`{list_command}` lists all");
    unknown(&format!("unknown name '{name}'"), nearest_name(name).as_deref(), all)
}

/// Reports an unknown name: with the nearest one, or else how to find all.
fn unknown(problem: &str, near: Option<&str>, all: String) -> ExitCode {
    let hint = near.map_or(all, |near| format!("did you mean '{near}'?"));
    output::eprintln(&format!("{problem}; {hint}"));
    ExitCode::FAILED
}

/// Prints the source of a command or module of the standard library.
pub(super) fn print_source(name: &str) -> ExitCode {
    if let Some(text) = stdlib::command_source(name).or_else(|| stdlib::module_source(name)) {
        output::write(text);
        return ExitCode::OK;
    }

    let known: Vec<String> = stdlib::command_names()
        .into_iter()
        .map(str::to_owned)
        .chain(stdlib::public_module_names())
        .collect();
    let problem = format!("the standard library has no script '{name}'");
    unknown(
        &problem,
        nearest(name, &known),
        format!("expected one of {}", known.join(", ")),
    )
}

/// The most similar function, namespace or arangosh name.
fn nearest_name(name: &str) -> Option<String> {
    let docs = functions();
    let mut known: Vec<String> = namespaces().iter().map(|&name| name.to_owned()).collect();
    for doc in docs {
        let full = doc.full_name();
        known.push(if doc.is_method {
            full.replacen("::", ".", 1)
        } else {
            full
        });
        known.extend(arangosh_names::replaced_names(doc).into_iter().map(str::to_owned));
    }

    known.extend(language_reference().iter().map(|doc| doc.name.clone()));
    known.extend(
        arangosh_names::UNMAPPED_NAMES
            .iter()
            .map(|(name, _)| (*name).to_owned()),
    );
    known.extend(finding_ids().into_iter().map(str::to_owned));
    nearest(name.trim(), &known).map(str::to_owned)
}

/// Documentation of all built-in functions and of the public modules of the standard library.
pub(super) fn functions() -> &'static [NativeDoc] {
    static DOCS: LazyLock<Vec<NativeDoc>> = LazyLock::new(|| {
        let mut library = reference::stdlib_reference();
        library.retain(|doc| !stdlib::is_internal(&doc.namespace));
        [reference::reference(), &library].concat()
    });
    &DOCS
}

/// The namespaces of the built-in functions.
pub(super) fn namespaces() -> &'static [&'static str] {
    static NAMES: LazyLock<Vec<&str>> = LazyLock::new(|| {
        let mut names: Vec<&str> = NAMESPACES.iter().map(|(name, _)| *name).collect();
        names.dedup();
        names
    });
    &NAMES
}

/// The reference of a name; `None` if it is unknown.
fn text(name: Option<&str>) -> Option<String> {
    let docs = functions();
    let Some(name) = name.map(str::trim).filter(|name| !name.is_empty()) else {
        return Some(overview(docs));
    };
    if let Some(text) = finding_text(name) {
        return Some(text);
    }
    let all = || docs.iter().chain(language_reference());
    let members: Vec<&NativeDoc> = all().filter(|doc| doc.namespace == name).collect();
    if !members.is_empty() {
        return Some(summaries(&members));
    }
    let called = name.trim_end_matches("()");
    let same: Vec<&NativeDoc> = if language_reference().iter().any(|doc| doc.name == called) {
        all().filter(|doc| doc.name == called).collect()
    } else {
        language_reference()
            .iter()
            .filter(|doc| doc.full_name() == called)
            .collect()
    };
    if !same.is_empty() {
        return Some(if let [doc] = same[..] {
            details(doc)
        } else {
            summaries(&same)
        });
    }

    match reference::find(docs, name).as_slice() {
        [] => arangosh_names::find_unmapped_name(name).map(|replacement| match replacement {
            UnmappedName::Alternative(way) => format!("{name} in arangosh: {way}\n"),
            UnmappedName::NotProvided(reason) => {
                format!("{name} in arangosh is not provided: {reason}\n")
            }
        }),
        [doc] => Some(details(doc)),
        several => Some(summaries(several)),
    }
}

/// The explanation of a finding of `doctor`; for `findings`, the first paragraph of each.
fn finding_text(name: &str) -> Option<String> {
    if name != "findings" {
        return explain(name).map(|text| format!("{name}\n\n{text}\n"));
    }
    let summary = |id: &str| {
        Some(format!(
            "{id}\n    {}\n",
            explain(id)?.split("\n\n").next()?.replace('\n', "\n    ")
        ))
    };
    Some(finding_ids().into_iter().filter_map(summary).collect())
}

fn overview(docs: &[NativeDoc]) -> String {
    let mut namespaces: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for doc in docs {
        namespaces.entry(&doc.namespace).or_default().push(&doc.name);
    }
    let mut text = String::new();
    let mut own: Vec<&str> = language_reference().iter().map(|doc| doc.name.as_str()).collect();
    own.dedup();
    namespaces.insert(LANGUAGE_NAMESPACE, own);
    for (namespace, names) in namespaces {
        text.push_str(&format!("{namespace}\n    {}\n", names.join(" ")));
    }

    text.push_str("\n`agencysh doc NAMESPACE` and `agencysh doc NAMESPACE::NAME` show details.\n");
    text
}

fn summaries(docs: &[&NativeDoc]) -> String {
    docs.iter()
        .map(|doc| format!("{}\n    {}\n", doc.signature, doc.summary))
        .collect()
}

fn details(doc: &NativeDoc) -> String {
    let mut facts = String::new();
    let mut add = |label: &str, text: &str| {
        if !text.is_empty() {
            facts.push_str(&format!("{label}: {text}\n"));
        }
    };
    add("Option names", &doc.option_names());
    add("Errors", &doc.errors);
    add("arangosh equivalent", &doc.arangosh_equivalent);
    if let Some(needs) = required_permissions(&doc.full_name()) {
        let options = |permissions: &[Permission]| {
            permissions
                .iter()
                .map(|needed| needed.option())
                .collect::<Vec<_>>()
                .join(", ")
        };
        add("Restricted by", &options(needs.always));
        add("Restricted for some arguments by", &options(needs.sometimes));
        add("Limited by", &doc.limit_options().join(", "));
    }
    let example: String = doc.example.lines().map(|line| format!("\n    {line}")).collect();
    let example = if example.is_empty() {
        example
    } else {
        format!("Example:{example}")
    };

    let mut paragraphs = vec![
        &*doc.signature,
        &doc.summary,
        &doc.description,
        facts.trim_end(),
        &example,
    ];
    paragraphs.retain(|text| !text.is_empty());
    paragraphs.join("\n\n") + "\n"
}
