//! Lists the public functions of the standard library and their options.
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

    let (mut modules, mut signatures) = (Vec::new(), Vec::new());
    for folder in ["", "agency/", "agency/handles/", "agency/support/", "db/"] {
        for entry in fs::read_dir(format!("stdlib/{folder}"))? {
            let entry = entry?;
            if let Some(name) = entry.file_name().to_string_lossy().strip_suffix(".rhai") {
                let module = format!("{folder}{name}");
                let functions = read_module(&module, &fs::read_to_string(entry.path())?, &mut signatures)?;
                modules.push(format!("({module:?}, &{functions:?})"));
            }
        }
    }

    let output = env::var("OUT_DIR").map_err(io::Error::other)?;
    for (file, mut entries) in [("public_functions.rs", modules), ("options.rs", signatures)] {
        entries.sort();
        fs::write(Path::new(&output).join(file), format!("&[{}]", entries.join(",\n")))?;
    }
    Ok(())
}

/// Returns the name and the number of parameters of each public function, and adds to `signatures` if it has options.
///
/// It reads only comments and the lines that begin with `fn`. A test compares the result with the loader's.
fn read_module(module: &str, source: &str, signatures: &mut Vec<String>) -> io::Result<Vec<(String, usize)>> {
    let header = source.lines().filter_map(|line| line.strip_prefix("//!"));
    let module_comment: String = header
        .filter(|line| line.starts_with(" Option `"))
        .flat_map(|line| [line, "\n"])
        .collect();

    let mut functions = Vec::new();
    let mut comment = String::new();
    for line in source.lines() {
        // The overloads of a function share the comment of the first, and a blank line follows the last.
        if line.is_empty() {
            comment.clear();
        }
        comment.extend(line.strip_prefix("///").map(|text| format!("{text}\n")));
        let signature = line.trim_start_matches("private ").strip_prefix("fn ");
        let Some((name, parameters)) = signature.and_then(|rest| rest.split_once(')')?.0.split_once('(')) else {
            continue;
        };

        let count = parameters.split_terminator(',').count();
        let mut counts = count..=count;
        if parameters.ends_with("options")
            && [" Option", "options?: map", "options: map"]
                .iter()
                .any(|mark| comment.contains(mark))
        {
            let function = format!("{module}::{name}");
            signatures
                .push(option_notation::signature(&function, &comment, &module_comment).map_err(io::Error::other)?);
            counts = count - usize::from(option_notation::is_optional(&comment))..=count;
        }
        functions.extend(
            counts
                .filter(|_| line.starts_with("fn "))
                .map(|count| (name.to_owned(), count)),
        );
    }
    functions.sort();
    functions.dedup();
    Ok(functions)
}
