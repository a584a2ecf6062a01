//! Files for other programs: completions for shells, the manual page, and definitions for editors.

use std::path::Path;

use agencysh_os::output_file::OutputKind;
use clap_complete::{Shell, generate};
use rhai::Engine;

use crate::cli::full_command;
use crate::console::args::shared_options;
use crate::console::{ExitCode, GlobalOptions, output};
use crate::parts::CATALOGUE;

/// Prints completions for a shell, or else the manual page.
pub(crate) fn print(shell: Option<Shell>) -> ExitCode {
    let mut program = shared_options::add_to_all(full_command());
    let mut text = Vec::new();
    match shell {
        Some(shell) => generate(shell, &mut program, "agencysh", &mut text),
        // Writing to a vector does not fail.
        None => drop(clap_mangen::Man::new(program).render(&mut text)),
    }
    output::write(&String::from_utf8_lossy(&text));
    ExitCode::OK
}

const DEFINITIONS: OutputKind = OutputKind {
    noun: "a file of Rhai definitions",
    matches: |start| start.starts_with("module "),
};

/// Writes a `.d.rhai` file for Rhai's own functions, and one for each namespace.
pub(crate) fn write_definitions(options: &GlobalOptions, folder: &Path) -> ExitCode {
    match write_files(folder) {
        Ok(count) => {
            output::eprintln(&format!("wrote {count} files to '{}'", folder.display()));
            ExitCode::OK
        }
        Err(error) => {
            let message = format!("cannot write definitions to '{}': {error}", folder.display());
            options.fail(&message, ExitCode::FAILED)
        }
    }
}

/// Returns the number of files.
fn write_files(folder: &Path) -> std::io::Result<usize> {
    let mut engine = Engine::new();
    CATALOGUE.register_metadata(&mut engine);
    std::fs::create_dir_all(folder)?;

    let mut count = 0;
    for (name, text) in engine.definitions().iter_files() {
        let mut text = with_script_types(&text);
        if let Some(namespace) = name.strip_suffix(".d.rhai")
            && CATALOGUE.has_short_forms(namespace)
        {
            text = with_short_forms(&text, namespace);
        }
        let written = DEFINITIONS.write(&folder.join(&name), text);
        written.map_err(|error| std::io::Error::new(error.kind(), format!("{name}: {error}")))?;
        count += 1;
    }
    Ok(count)
}

/// Adds the short form after each method, whose first parameter has the name of its namespace.
fn with_short_forms(text: &str, namespace: &str) -> String {
    let mut result = String::new();
    for line in text.lines() {
        result += &format!("{line}\n");
        if line.starts_with("fn ")
            && let Some((start, receiver_type_and_rest)) = line.split_once(&format!("({namespace}: "))
        {
            let rest = receiver_type_and_rest.trim_start_matches(char::is_alphanumeric);
            result += &format!("\n{start}({}\n", rest.trim_start_matches(", "));
        }
    }
    result
}

/// Replaces the Rust types in signatures by those that scripts see.
fn with_script_types(text: &str) -> String {
    let mut result = String::new();
    for line in text.lines() {
        if line.starts_with("fn ") {
            result.push_str(&signatures(line));
        } else {
            result.push_str(line);
        }
        result.push('\n');
    }
    result
}

/// Returns a signature for each number of arguments. Optional parameters have the type `Option<T>`, and results have
/// the type `EngineResult<T>`.
///
/// For example, `fn f(n: Option<INT>) -> EngineResult<Map>;` becomes `fn f() -> map;` and `fn f(n: int) -> map;`. This
/// relies on the optional parameters being the last ones.
fn signatures(line: &str) -> String {
    let (start, rest) = line.split_once('(').unwrap_or((line, ""));
    let (parameters, result) = rest.rsplit_once(") -> ").unwrap_or((rest, ""));
    let result = result.trim_start();
    let result = result.strip_prefix("EngineResult<").map_or(result, script_type);
    let result = result.trim_end_matches(';');

    let parameters: Vec<&str> = parameters
        .split(", ")
        .filter(|parameter| !parameter.is_empty())
        .collect();
    let required = parameters
        .iter()
        .filter(|parameter| !parameter.contains(": Option<"))
        .count();
    let typed: Vec<String> = parameters.into_iter().map(without_option).collect();

    let signatures: Vec<String> = (required..=typed.len())
        .map(|count| format!("{start}({}) -> {result};", typed[..count].join(", ")))
        .collect();
    signatures.join("\n\n")
}

/// Turns `name: Option<T>` into `name: T`, with the script name of the type.
fn without_option(parameter: &str) -> String {
    match parameter.split_once(": Option<") {
        Some((name, inner)) => format!("{name}: {}", script_type(inner)),
        None => parameter.to_owned(),
    }
}

/// Returns the script name of a Rust type. `inner` still ends with the `>` of the enclosing generic type.
fn script_type(inner: &str) -> &str {
    match inner.trim_end_matches([' ', '>', ';']) {
        "Dynamic" => "?",
        "INT" => "int",
        "FLOAT" => "float",
        "String" | "ImmutableString" => "string",
        "Array" => "array",
        "Map" => "map",
        "Blob" => "blob",
        other => other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_method_is_also_defined_in_its_short_form() {
        let text = "fn get(agency: Agency, path: string) -> ?;\nfn leader(agency: Agency) -> Server;\nfn current();";
        let expected = "fn get(agency: Agency, path: string) -> ?;\n\nfn get(path: string) -> ?;\n\
                        fn leader(agency: Agency) -> Server;\n\nfn leader() -> Server;\nfn current();\n";
        assert_eq!(with_short_forms(text, "agency"), expected);
    }

    #[test]
    fn results_are_those_that_a_script_gets() {
        let text = "/// EngineResult<x>\nfn read(path: string) -> EngineResult<String >;\n\
                    fn a() -> EngineResult<Agency >;\nfn b() -> bool;\n";
        let expected = "/// EngineResult<x>\nfn read(path: string) -> string;\nfn a() -> Agency;\nfn b() -> bool;\n";
        assert_eq!(with_script_types(text), expected);

        let text = "fn get(url: string, options: Option<Map >) -> EngineResult<Map >;";
        let expected = "fn get(url: string) -> map;\n\nfn get(url: string, options: map) -> map;\n";
        assert_eq!(with_script_types(text), expected);
    }
}
