//! Lists the public functions of the standard library and their documented options.
//!
//! Every start of a host needs those lists, and parsing the modules would take longer than all the rest of it.

#![allow(
    clippy::disallowed_methods,
    reason = "permissions apply to scripts, not to the build"
)]

mod option_notation;

use std::path::Path;
use std::{env, fs, io};

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=stdlib");

    let mut modules = Vec::new();
    let mut signatures = Vec::new();
    for folder in ["", "agency/", "agency/handles/", "agency/support/", "db/"] {
        for entry in fs::read_dir(format!("stdlib/{folder}"))? {
            let entry = entry?;
            if let Some(name) = entry.file_name().to_string_lossy().strip_suffix(".rhai") {
                let module = format!("{folder}{name}");
                let source = fs::read_to_string(entry.path())?;
                let functions = public_functions(&source);
                signatures.extend(documented_options(&module, &source).map_err(io::Error::other)?);
                modules.push(format!("({module:?}, &{functions:?})"));
            }
        }
    }

    let output = env::var("OUT_DIR").map_err(io::Error::other)?;
    write_sorted_slice(&Path::new(&output).join("public_functions.rs"), modules)?;
    write_sorted_slice(&Path::new(&output).join("options.rs"), signatures)
}

/// Writes Rust expressions as a slice literal, for `include!`.
fn write_sorted_slice(file: &Path, mut elements: Vec<String>) -> io::Result<()> {
    elements.sort();
    fs::write(file, format!("&[{}]", elements.join(",\n")))
}

/// Returns the name and the parameters of the function that a line begins, if it begins with `fn`.
fn function_head(line: &str) -> Option<(&str, &str)> {
    let (head, _) = line.strip_prefix("fn ")?.split_once(')')?;
    let (name, parameters) = head.split_once('(')?;
    // The name of a method follows its type, as in `fn Log.term()`.
    Some((name.rsplit('.').next()?, parameters))
}

/// Returns the name and the number of parameters of each public function. A test compares them with the parser's.
fn public_functions(source: &str) -> Vec<(&str, usize)> {
    let heads = source.lines().filter_map(function_head);
    let mut functions: Vec<_> = heads
        .map(|(name, parameters)| (name, parameters.split_terminator(',').count()))
        .collect();
    functions.sort_unstable();
    functions
}

/// Returns the Rust code of a `Signature` for each function whose comment mentions options.
fn documented_options(module: &str, source: &str) -> Result<Vec<String>, String> {
    let header = source.lines().filter_map(|line| line.strip_prefix("//!"));
    let module_comment: String = header
        .filter(|line| line.starts_with(" Option `"))
        .flat_map(|line| [line, "\n"])
        .collect();

    let mut signatures = Vec::new();
    let mut comment = String::new();
    for line in source.lines() {
        // The overloads of a function share the comment of the first, and a blank line follows the last.
        if line.is_empty() {
            comment.clear();
        }
        if let Some(text) = line.strip_prefix("///") {
            comment.push_str(text);
            comment.push('\n');
        }
        let Some((name, parameters)) = function_head(line.trim_start_matches("private ")) else {
            continue;
        };

        let marks = [" Option", "options?: map", "options: map"];
        if parameters.ends_with("options") && marks.iter().any(|mark| comment.contains(mark)) {
            let function = format!("{module}::{name}");
            signatures.push(option_notation::signature(&function, &comment, &module_comment)?);
        }
    }
    Ok(signatures)
}
