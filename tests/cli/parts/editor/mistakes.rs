//! Common mistakes in scripts, and the complete error messages.
//!
//! Each script in `tests/cli/parts/editor/mistakes` has a text file with the output of `run` and `check`.
//! `SNAPSHOTS=overwrite` updates them; review the changes before you commit them.

use std::path::{Path, PathBuf};

use crate::snapshot;
use crate::support::{output_of, program};

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/cli/parts/editor/mistakes")
}

fn scripts() -> Vec<String> {
    let files = std::fs::read_dir(folder())
        .unwrap()
        .map(|entry| entry.unwrap().file_name());
    let mut scripts: Vec<String> = files
        .filter_map(|name| name.to_string_lossy().strip_suffix(".rhai").map(str::to_owned))
        .collect();
    scripts.sort();
    scripts
}

/// The output of `run` and `check` for a script.
fn errors(script: &str) -> String {
    let file = format!("{script}.rhai");
    let run = output_of(program().current_dir(folder()).args(["--embedded=1", "run", &file]));
    assert_eq!(run.code, Some(1), "{script} has no error: {}", run.stdout);

    let check = output_of(program().current_dir(folder()).args(["check", &file]));
    let expected = i32::from(!check.stderr.is_empty());
    assert_eq!(check.code, Some(expected), "{script}: {}", check.stderr);

    let checked = if check.stderr == run.stderr {
        "the same\n"
    } else if check.stderr.is_empty() {
        "no errors\n"
    } else {
        check.stderr.as_str()
    };
    format!("== run\n{}== check\n{checked}", run.stderr)
}

#[test]
fn errors_for_common_mistakes_have_the_expected_text() {
    let mut wrong = Vec::new();
    for script in scripts() {
        let file = folder().join(format!("{script}.txt"));
        wrong.extend(snapshot::mismatch(&errors(&script), &file));
    }

    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(scripts().len() >= 40);
}
