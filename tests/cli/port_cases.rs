//! The cases in `tests/port`; the README there describes them.

use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use crate::running_cluster::RunningCluster;
use crate::snapshot;
use crate::support::{Folder, ProgramOutput, assert_contains, output_of, program};

const CASES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/port/cases");
const RUN_CASES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/port/run");

/// Returns the paths of all files below a folder, relative to it.
fn files_below(root: &Path) -> BTreeSet<PathBuf> {
    let mut files = BTreeSet::new();
    let mut paths = vec![root.to_owned()];
    while let Some(path) = paths.pop() {
        if path.is_dir() {
            paths.extend(path.read_dir().unwrap().map(|entry| entry.unwrap().path()));
        } else {
            files.insert(path.strip_prefix(root).unwrap().to_owned());
        }
    }
    files
}

fn has_extension(file: &Path, extension: &str) -> bool {
    file.extension().is_some_and(|actual| actual == extension)
}

/// Runs the program in a copy of the cases.
fn agencysh_in(copy: &Folder, args: &[&str]) -> ProgramOutput {
    let module_path = copy.path().join("lib");
    output_of(
        program()
            .current_dir(copy.path())
            .env("AGENCYSH_MODULE_PATH", module_path)
            .args(args),
    )
}

fn copy_without_scripts(cases: &Path) -> Folder {
    let copy = Folder::new();
    for file in files_below(cases).iter().filter(|file| !has_extension(file, "rhai")) {
        copy.file(file.to_str().unwrap(), fs::read(cases.join(file)).unwrap());
    }
    copy
}

/// Translates a copy of the cases. Returns it, and the report as a failure unless all is translated.
fn translated_copy() -> (Folder, Vec<String>) {
    let copy = copy_without_scripts(Path::new(CASES));
    let report = agencysh_in(&copy, &["port", "--strict", "."]);
    let mut failures = Vec::new();
    if report.code != Some(0) {
        failures.push(format!("port --strict failed:\n{}{}", report.stdout, report.stderr));
    }
    (copy, failures)
}

/// Describes the first line in which two texts differ.
fn first_difference(expected: &str, actual: &str) -> Option<String> {
    let (mut expected, mut actual) = (expected.split_inclusive('\n'), actual.split_inclusive('\n'));
    let (number, expected, actual) = (1_usize..)
        .map(|number| (number, expected.next(), actual.next()))
        .take_while(|(_, expected, actual)| expected.is_some() || actual.is_some())
        .find(|(_, expected, actual)| expected != actual)?;

    let shown = |line: Option<&str>| line.map_or("the end".to_owned(), |line| format!("{line:?}"));
    Some(format!(
        "line {number}\n  expected {}\n  actual   {}",
        shown(expected),
        shown(actual)
    ))
}

/// Describes the translations in the copy that differ from their snapshots.
fn snapshot_mismatches(copy: &Folder) -> Vec<String> {
    let mut failures = Vec::new();

    let files = files_below(Path::new(CASES));
    for script in files.iter().filter(|file| has_extension(file, "rhai")) {
        let problem = match fs::read_to_string(copy.path().join(script)) {
            Ok(actual) => snapshot::mismatch(&actual, &Path::new(CASES).join(script)),
            Err(_) => Some("there is no translation for this snapshot".to_owned()),
        };
        failures.extend(problem.map(|problem| format!("{}: {problem}", script.display())));
    }

    failures
}

#[test]
#[ignore = "run by .ci/run: replays a corpus"]
fn translations_equal_their_snapshots_and_print_what_the_originals_print() {
    let (copy, mut failures) = translated_copy();
    failures.extend(snapshot_mismatches(&copy));

    // The files in subfolders are modules and data.
    let mut cases = files_below(copy.path());
    cases.retain(|file| has_extension(file, "js") && file.components().count() == 1);
    assert!(cases.len() > 80, "{cases:?}");

    // The cases that need the cluster come last, so that it does not run in vain during the others.
    let needs_cluster = |case: &PathBuf| copy.read(case.to_str().unwrap()).contains("// needs: ");
    let mut cases = Vec::from_iter(cases);
    cases.sort_by_cached_key(needs_cluster);
    let cluster =
        LazyCell::new(|| RunningCluster::start(&["--agents", "3", "--dbservers", "3", "--coordinators", "1"]));

    for case in cases {
        let read = |extension| fs::read_to_string(copy.path().join(case.with_extension(extension)));
        let script = case.with_extension("rhai");
        let mut args = vec!["run"];
        if needs_cluster(&case) {
            args.extend(["--topology", cluster.file()]);
        }
        args.push(script.to_str().unwrap());

        // The exit code does not count: some suites have tests that are meant to fail.
        let output = agencysh_in(&copy, &args);
        let problem = match read("out") {
            Ok(expected) => first_difference(&expected, &output.stdout),
            Err(error) => Some(format!("no .out file: {error}")),
        };
        failures.extend(problem.map(|problem| format!("{}: {problem}\n{}", case.display(), output.stderr)));
    }

    assert!(
        failures.is_empty(),
        "{} failures:\n{}",
        failures.len(),
        failures.join("\n")
    );
}

#[test]
fn javascript_that_is_run_prints_what_the_originals_print() {
    let mut failures = Vec::new();
    for folder in [CASES, RUN_CASES].map(Path::new) {
        let mut cases = files_below(folder);
        let copy = copy_without_scripts(folder);
        cases.retain(|file| has_extension(file, "js") && file.components().count() == 1);
        assert!(!cases.is_empty());

        for case in cases {
            let read = |extension| fs::read_to_string(folder.join(case.with_extension(extension))).unwrap();
            if read("js").contains("// needs: ") {
                continue;
            }
            let output = agencysh_in(&copy, &["run", case.to_str().unwrap()]);
            let problem = first_difference(&read("out"), &output.stdout);
            failures.extend(problem.map(|problem| format!("{}: {problem}\n{}", case.display(), output.stderr)));
        }
    }

    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn a_function_without_javascript_source_has_no_text() {
    let folder = Folder::new();
    folder.file("main.rhai", "fn job() { 1 } try { print(js::text(job)); } catch {}");

    let output = output_of(program().current_dir(folder.path()).args(["run", "main.rhai"]));
    assert_eq!(output.code, Some(1));
    assert_contains(&output.stderr, "source of job is not known");
}
