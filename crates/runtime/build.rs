//! Lists the public functions of the standard library, and rebuilds the crate when a file is added to it.
//!
//! Every start of a host needs that list, and parsing the modules would take longer than all the rest of it.

#![allow(
    clippy::disallowed_methods,
    reason = "permissions apply to scripts, not to the build"
)]

use std::path::Path;
use std::{env, fs, io};

/// The name and the number of parameters of each function.
type Functions = Vec<(String, usize)>;

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=stdlib");

    let mut modules = Vec::new();
    for folder in ["", "agency/", "db/"] {
        for entry in fs::read_dir(format!("stdlib/{folder}"))? {
            let entry = entry?;
            if let Some(name) = entry.file_name().to_string_lossy().strip_suffix(".rhai") {
                let functions = public_functions(&fs::read_to_string(entry.path())?);
                modules.push(format!("(\"{folder}{name}\", &{functions:?})"));
            }
        }
    }
    modules.sort();

    let output = env::var("OUT_DIR").map_err(io::Error::other)?;
    fs::write(
        Path::new(&output).join("public_functions.rs"),
        format!("&[{}]", modules.join(",\n")),
    )
}

/// Reads only the lines that begin with `fn`. A test compares the result with the parser's.
fn public_functions(source: &str) -> Functions {
    let functions = source.lines().filter_map(|line| {
        let (name, rest) = line.strip_prefix("fn ")?.split_once('(')?;
        let (parameters, _) = rest.split_once(')')?;
        Some((name.to_owned(), parameters.split_terminator(',').count()))
    });
    functions.collect()
}
