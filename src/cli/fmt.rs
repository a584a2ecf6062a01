//! `fmt`: the formatter.

use std::io::{self, stdin};
use std::path::{Path, PathBuf};

use agencysh_runtime::script::read_script_bytes;
use clap::Args;

use super::{ExitCode, GlobalOptions, output};
use crate::natives::with_causes;

#[derive(Debug, Args)]
pub(super) struct FmtArgs {
    /// Write nothing; the exit code is 1 if a file is not formatted
    #[arg(long)]
    check: bool,
    /// Scripts, and folders with scripts
    files: Vec<PathBuf>,
}

pub(super) fn run(options: &GlobalOptions, args: &FmtArgs) -> ExitCode {
    let mut is_failed = false;
    let mut fail = |message: String| {
        options.reporter().message(&message, None);
        is_failed = true;
    };
    let stdin_only = [PathBuf::from("-")];
    let mut files = Vec::new();
    for path in if args.files.is_empty() { &stdin_only } else { args.files.as_slice() } {
        match files_below(path, "rhai") {
            _ if path == Path::new("-") => files.push(path.clone()),
            Ok(found) => files.extend(found),
            Err(error) => fail(format!("cannot read '{}': {error}", path.display())),
        }
    }
    for file in &files {
        match format_file(file, args.check) {
            Ok(true) if args.check => fail(format!("'{}' is not formatted", file.display())),
            Ok(_) => {}
            Err(problem) => fail(problem),
        }
    }
    if is_failed { ExitCode::FAILED } else { ExitCode::OK }
}

/// A file, or the regular files with this extension in a folder and below, sorted: a device or a pipe may never end.
pub(super) fn files_below(path: &Path, extension: &str) -> io::Result<Vec<PathBuf>> {
    if !path.is_dir() {
        std::fs::metadata(path)?;
        return Ok(vec![path.to_owned()]);
    }
    let entries = std::fs::read_dir(path)?.map(|entry| Ok(entry?.path()));
    let mut entries: Vec<PathBuf> = entries.collect::<io::Result<_>>()?;
    entries.sort();
    let mut files = Vec::new();
    for entry in entries {
        // links to folders may form a cycle
        if entry.is_dir() && !entry.is_symlink() {
            files.extend(files_below(&entry, extension)?);
        } else if entry.is_file() && entry.extension().is_some_and(|found| found == extension) {
            files.push(entry);
        }
    }
    Ok(files)
}

/// Formats a file, or stdin for `-`. Returns whether it was not formatted.
fn format_file(file: &Path, is_check: bool) -> Result<bool, String> {
    let is_stdin = file == Path::new("-");
    let name = if is_stdin { "<stdin>".into() } else { file.to_string_lossy() };
    let text = if is_stdin {
        io::read_to_string(stdin())
    } else {
        let bytes = read_script_bytes(file).map_err(|error| with_causes(&error))?;
        String::from_utf8(bytes).map_err(io::Error::other)
    };
    let text = text.map_err(|error| format!("cannot read '{name}': {error}"))?;
    let formatted = agencysh_syntax::format(&text).map_err(|error| format!("{name}: {error}"))?;
    let is_changed = formatted != text;
    match (is_check, is_stdin) {
        (true, _) => {}
        (false, true) => output::write(&formatted),
        (false, false) if is_changed => std::fs::write(file, &formatted)
            .map_err(|error| format!("cannot write '{name}': {error}"))?,
        _ => {}
    }
    Ok(is_changed)
}
