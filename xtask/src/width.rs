//! `cargo xtask width`: lists the lines that are longer than 120 columns.
//!
//! rustfmt and ruff leave long comments and strings alone, and most other kinds of files have no formatter.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, ensure};

use crate::workspace;

const MAX_COLUMNS: usize = 120;

/// The files that people write. Lock files, data and recorded outputs have other extensions.
const EXTENSIONS: [&str; 12] = [
    "c", "css", "h", "in", "js", "md", "mjs", "py", "pyi", "rhai", "rs", "toml",
];

/// The Rhai files in this directory are snapshots of the translator's output.
const SNAPSHOT_FOLDER: &str = "tests/javascript/port/cases";

/// Generated pages begin with this. The generator wraps paragraphs, but cannot wrap signatures.
const GENERATED_MARK: &[u8] = b"<!-- Generated";

pub(crate) fn run() -> Result<()> {
    let mut count = 0;
    for path in &workspace::files(&workspace::shell()?)? {
        let bytes = fs::read(path).with_context(|| format!("cannot read {}", path.display()))?;
        if !is_checked(path, &bytes) {
            continue;
        }

        for (index, line) in String::from_utf8_lossy(&bytes).lines().enumerate() {
            let columns = line.chars().count();
            if columns > MAX_COLUMNS && !(has_extension(path, "md") && cannot_be_wrapped(line)) {
                println!("{}:{}: {columns} columns", path.display(), index + 1);
                count += 1;
            }
        }
    }

    ensure!(count == 0, "{count} lines are longer than {MAX_COLUMNS} columns");
    Ok(())
}

fn is_checked(path: &Path, contents: &[u8]) -> bool {
    let is_source = EXTENSIONS.iter().any(|extension| has_extension(path, extension));
    let is_script = has_extension(path, "sh") || contents.starts_with(b"#!/");
    let is_snapshot = path.starts_with(SNAPSHOT_FOLDER) && has_extension(path, "rhai");
    (is_source || is_script) && !is_snapshot && !contents.starts_with(GENERATED_MARK)
}

fn has_extension(path: &Path, extension: &str) -> bool {
    path.extension().is_some_and(|actual| actual == extension)
}

/// Whether a line of Markdown is a row of a table, or one link.
fn cannot_be_wrapped(line: &str) -> bool {
    let is_table_row = line.trim_start().starts_with('|') && line.ends_with('|');
    is_table_row || is_single_link(line)
}

/// Whether a line of Markdown is one link or URL, apart from a list marker and punctuation.
fn is_single_link(line: &str) -> bool {
    let line = line.trim_start_matches([' ', '*', '-', '>', '(']).trim_end();

    let target = match line.strip_prefix('[').and_then(|link| link.split_once(']')) {
        // `[text](target)` or `[label]: target`
        Some((_, rest)) => rest.strip_prefix('(').or_else(|| rest.strip_prefix(": ")),
        None if line.contains("://") => Some(line),
        None => None,
    };
    target.is_some_and(|target| !target.contains(' '))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_table_rows_and_links_without_other_words_are_exempt() {
        for line in [
            "https://a.org/b",
            "  * <https://a.org/b>,",
            "[two words](b.md#c).",
            "[label]: https://a.org",
            "| two words | b |",
        ] {
            assert!(cannot_be_wrapped(line), "{line}");
        }
        for line in [
            "see https://a.org",
            "[a](b.md) and more",
            "a | b |",
            "[a](b.md), [c](d.md)",
            "word",
        ] {
            assert!(!cannot_be_wrapped(line), "{line}");
        }
    }

    #[test]
    fn sources_and_scripts_are_checked_but_not_snapshots() {
        assert!(is_checked(
            Path::new("tests/javascript/port/cases/01-variables.js"),
            b""
        ));
        assert!(is_checked(Path::new(".ci/run"), b"#!/usr/bin/env bash"));
        assert!(!is_checked(
            Path::new("tests/javascript/port/cases/01-variables.rhai"),
            b""
        ));
        assert!(!is_checked(Path::new("Cargo.lock"), b""));
    }
}
