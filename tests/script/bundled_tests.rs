//! Runs the tests that are written in Rhai, the scenarios, and the incidents with recorded outcomes.

use std::fmt::Write;
use std::path::{Path, PathBuf};

use agencysh::unstable::Target;
use agencysh::{Host, Permissions, Verdict};
use agencysh_cluster::{BackendKind, LaunchOptions};
use agencysh_testing::{Failure, Glob, Selection, TestSettings, find_files};

/// Runs the tests in these files and folders; fails with the failures of all tests, or if one is skipped.
pub(crate) fn run(paths: &[&str], backend: Option<BackendKind>) {
    run_selected(paths, backend, &Selection::default());
}

fn run_selected(paths: &[&str], backend: Option<BackendKind>, selection: &Selection) {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let had_output = root.join("out").exists();
    let paths: Vec<PathBuf> = paths.iter().map(|path| root.join(path)).collect();
    let files = find_files(&paths, &|_| Default::default()).unwrap().files;

    // Each file chooses the size of its cluster, and without a target also the backend.
    let target = backend.map_or(Target::None, |backend| LaunchOptions::new(backend, 1, 0, 0).into());
    let settings = TestSettings {
        jobs: 6,
        ..TestSettings::default()
    };

    // Scripts that start scripts need the program, as this test has other arguments.
    let mut options = serde_json::Map::new();
    options.insert("program".to_owned(), env!("CARGO_BIN_EXE_agencysh").into());

    let temporary = tempfile::tempdir().unwrap();
    let host = Host::builder()
        .permissions(Permissions::all())
        .options(options)
        .temp_dir(temporary.path())
        .server_program(env!("CARGO_BIN_EXE_agencysh"))
        .target(target)
        .build()
        .unwrap();
    let outcome = agencysh::unstable::run_tests(&host, &files, settings, selection, &()).unwrap();

    let mut failures = String::new();
    for file in &outcome.files {
        for test in file.results().filter(|test| !file.accepts(test.verdict)) {
            let _ = writeln!(failures, "{}::{}", file.name(), test.name);
            failures.extend(test.unsupported_message().map(|message| format!("    {message}\n")));
            failures.extend(test.failures.iter().map(describe));
        }
        for failure in file.failures_outside_tests() {
            let _ = writeln!(failures, "{}", file.name());
            failures += &describe(failure);
        }
    }

    assert!(outcome.succeeded(), "{} failures:\n{failures}", outcome.failures());
    for file in &outcome.files {
        // The emulator has every feature that these tests ask for, so a skip means that it has lost one.
        assert_eq!(file.skip_reason, None, "{} was skipped", file.name());
        for test in &file.tests {
            assert_ne!(
                test.verdict,
                Verdict::Skipped,
                "{}::{}: {:?}",
                file.name(),
                test.name,
                test.skip_reason
            );
        }
    }

    assert_eq!(outcome.files.len(), files.len(), "a file without a test");
    assert!(
        had_output || !root.join("out").exists(),
        "a test has left a dump in the working directory"
    );
}

fn describe(failure: &Failure) -> String {
    let error = &failure.error;
    let mut text = format!("    in {}: {}: {error}\n", failure.phase, error.kind);
    for (key, value) in &error.context {
        let _ = writeln!(text, "        {key}: {value}");
    }
    text
}

#[test]
fn the_standard_library_passes_its_tests() {
    run(&["tests/stdlib"], None);
}

#[test]
#[cfg(feature = "cli")]
fn the_modules_of_the_commands_pass_their_tests() {
    run(&["tests/cli/keys"], None);
}

#[test]
fn the_built_in_functions_pass_their_tests() {
    run(&["tests/script/natives"], None);
}

#[test]
fn the_modules_of_arangosh_pass_their_tests() {
    run(&["tests/javascript/arangosh"], None);
}

#[test]
fn scenarios_pass() {
    run(&["scripts/scenarios"], None);
}

#[test]
fn incidents_end_as_on_arangodb() {
    let selection = Selection {
        filters: vec![Glob::parse("outcome")],
        ..Selection::default()
    };
    run_selected(&["xtask/real/incidents_test.rhai"], None, &selection);
}

/// Spec: M84
#[test]
#[ignore = "run by .ci/run: repeats `scenarios_pass` with processes"]
fn scenarios_on_processes_pass() {
    run(&["scripts/scenarios", "tests/scenarios"], Some(BackendKind::Processes));
}
