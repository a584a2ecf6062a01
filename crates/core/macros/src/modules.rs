//! Reads the Rhai modules of a library, for `rhai_modules!`.

use std::path::{Path, PathBuf};
use std::{fs, io};

use crate::option_notation;

/// Returns the Rust code of a slice with a `RhaiModule` for each script below `directory`, sorted by name.
pub(crate) fn embed(directory: &Path) -> Result<String, String> {
    let mut files = Vec::new();
    collect(directory, "", &mut files).map_err(|error| format!("cannot read '{}': {error}", directory.display()))?;
    if files.is_empty() {
        return Err(format!("there is no Rhai module in '{}'", directory.display()));
    }
    files.sort();

    let mut modules = Vec::new();
    for (name, file) in files {
        let source = fs::read_to_string(&file).map_err(|error| format!("cannot read '{}': {error}", file.display()))?;
        let functions = public_functions(&source);
        let options = documented_options(&name, &source)?.join(", ");
        // With `include_str!`, the compiler tells Cargo that the crate depends on the file.
        modules.push(format!(
            "::agencysh_runtime::library::RhaiModule {{ \
             name: {name:?}, text: include_str!({file:?}), functions: &{functions:?}, options: &[{options}] }}"
        ));
    }
    Ok(format!("&[{}]", modules.join(", ")))
}

/// Appends the name and the file of each script in a directory, at any depth. The names begin with `prefix`.
fn collect(directory: &Path, prefix: &str, files: &mut Vec<(String, PathBuf)>) -> io::Result<()> {
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        let name = format!("{prefix}{}", entry.file_name().to_string_lossy());
        if entry.file_type()?.is_dir() {
            collect(&entry.path(), &format!("{name}/"), files)?;
        } else if let Some(module) = name.strip_suffix(".rhai") {
            files.push((module.to_owned(), entry.path()));
        }
    }
    Ok(())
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
