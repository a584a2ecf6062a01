//! The cases in `tests/javascript/port`; the README there describes them.

use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use crate::running_cluster::RunningCluster;
use crate::snapshot;
use crate::support::{Folder, ProgramOutput, assert_contains, output_of, program};

const CASES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/javascript/port/cases");
const RUN_CASES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/javascript/port/run");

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
    // A run keeps the temporary files that its script has left.
    let temporary = Folder::new();
    let module_path = copy.path().join("lib");
    output_of(
        program()
            .current_dir(copy.path())
            .env("AGENCYSH_MODULE_PATH", module_path)
            .env("TMPDIR", temporary.path())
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
    let mut expected = expected.split_inclusive('\n');
    let mut actual = actual.split_inclusive('\n');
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
            Ok(actual) => {
                let (_header, code) = actual.split_once("\n\n").unwrap();
                snapshot::mismatch(code, &Path::new(CASES).join(script))
            }
            Err(_) => Some("there is no translation for this snapshot".to_owned()),
        };
        failures.extend(problem.map(|problem| format!("{}: {problem}", script.display())));
    }

    failures
}

#[test]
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

/// Runs `main.js` among `files`, and then its translation. Returns both outputs.
fn run_and_port(files: &[(&str, &str)]) -> [ProgramOutput; 2] {
    let folder = Folder::new();
    for (name, text) in files {
        folder.file(name, text);
    }

    let original = offline(&folder, "run", "main.js");
    offline(&folder, "port", ".");
    [original, offline(&folder, "run", "main.rhai")]
}

/// Translates a script, and runs only the translation.
fn run_translation(main: &str) -> ProgramOutput {
    let folder = Folder::new();
    folder.file("main.js", main);
    offline(&folder, "port", ".");
    offline(&folder, "run", "main.rhai")
}

fn offline(folder: &Folder, command: &str, file: &str) -> ProgramOutput {
    output_of(
        program()
            .current_dir(folder.path())
            .env("AGENCYSH_ENDPOINT", "none")
            .args([command, file]),
    )
}

#[test]
fn a_replaced_member_is_used_or_ends_the_run() {
    let swap = "function swap(owner, name) { owner[name] = () => 'stub'; }\n";
    let helper = "exports.remove = () => 'original'; exports.clean = () => exports.remove();
        function named() { return 'original'; } exports.drop = named; exports.dropAll = () => exports.drop();";
    for (change, use_of_it, is_used_when_run) in [
        ("swap(fs, 'exists')", "fs.exists('.')", true),
        ("require('./stubs' + ''.trim())", "require('internal').time()", true),
        (
            "swap(require('./helper'), 'remove')",
            "require('./helper').clean()",
            true,
        ),
        ("swap(Math, 'floor')", "Math.floor(1)", false),
        (
            "Object.defineProperty(JSON, 'parse', { value: () => 'stub' })",
            "JSON.parse('1')",
            false,
        ),
        ("swap(Object.getPrototypeOf([]), 'join')", "[1].join()", false),
        ("swap(global, 'parseInt')", "parseInt('1')", false),
        (
            "swap(require('internal'), 'db')",
            "typeof require('internal').db",
            false,
        ),
        ("Object.setPrototypeOf([Array.prototype][0], { a: 1 })", "[].a", false),
        (
            "swap(require('./helper'), 'drop')",
            "require('./helper').dropAll()",
            true,
        ),
        ("swap(arango, 'GET')", "db._version()", false),
    ] {
        let main = format!("{swap}try {{ {change}; print({use_of_it}); }} catch (e) {{ print('caught'); }}");
        let stubs = "require('internal').time = () => 'stub';";
        let [run, ported] = run_and_port(&[("main.js", &main), ("helper.js", helper), ("stubs.js", stubs)]);

        assert_eq!(run.stdout == "stub\n", is_used_when_run, "{change}: {}", run.stderr);
        for output in [run, ported] {
            let has_stopped = output.stdout.is_empty() && output.stderr.contains("port.unsupported");
            assert!(
                output.stdout == "stub\n" || has_stopped,
                "{change}: {}{}",
                output.stdout,
                output.stderr
            );
        }
    }
}

#[test]
fn nothing_hides_the_rare_case_of_a_short_form() {
    for hiding in [
        "require('jsunity').jsUnity.assertions.assertException(() => rows[0].missing);",
        "(function () { try { print(rows[0].missing); } finally { return 1; } })();",
    ] {
        let main = format!("const rows = JSON.parse('[\"a\"]'); {hiding} print('passed');");
        let ported = run_translation(&main);
        assert_contains(&ported.stderr, "js::property(value, \"missing\")");
        assert_eq!(ported.stdout, "");
    }
}

#[test]
fn a_stop_runs_the_finally_blocks_which_cannot_cancel_it() {
    for (action, message) in [
        ("print(rows[0].missing);", "js::property"),
        ("try { print(rows[0].missing); } catch (e) {}", "js::property"),
        ("new Proxy({}, {});", "Proxy has no translation"),
    ] {
        for ending in [
            "return 1;",
            "throw new Error('other');",
            "require('process').exit(0);",
            "try { require('internal').executeScript('Reflect', undefined, 'text'); } catch (e) {}",
        ] {
            let main = format!(
                "const rows = JSON.parse('[1]');
                function work() {{ try {{ {action} }} finally {{ print('inner'); {ending} }} }}
                try {{ work(); }} catch (e) {{ print('caught'); }} finally {{ print('outer'); }}
                print('passed');"
            );
            let ported = run_translation(&main);
            assert_eq!(ported.stdout, "inner\nouter\n", "{main}");
            assert_eq!(ported.code, Some(1), "{main}");
            assert_contains(&ported.stderr, message);
        }
    }
}

#[test]
fn a_constructor_can_be_chosen_at_run_time() {
    let main = "const kinds = { pool: function (size) { this.size = size; } };
        for (const name in kinds) { print(new kinds[name](3).size); }";
    for output in run_and_port(&[("main.js", main)]) {
        assert_eq!(output.stdout, "3\n", "{}", output.stderr);
    }
}

#[test]
fn an_import_fails_while_a_member_that_it_uses_is_replaced() {
    let folder = Folder::new();
    folder.file(
        "late.rhai",
        r#"import "arangosh/internal" as internal; fn now() { internal::time() }"#,
    );
    let stub = "const internal = require('internal'), time = internal.time; internal.time = () => 0;";
    let run = |restore: &str| {
        folder.file(
            "main.js",
            format!("{stub} {restore} print(require('./late').now() > 0);"),
        );
        offline(&folder, "run", "main.js")
    };

    assert_contains(&run("").stderr, "'late.rhai' would still use the original");
    assert_eq!(run("internal.time = time;").stdout, "true\n");
}

#[test]
fn mistakes_are_reported_in_the_words_of_javascript() {
    let main = "function drop(name, force) { try { name.drop(); } finally { print(); } }
        const all = { dropAll: () => [1].forEach(() => drop()) };
        all.dropAll();";
    let [run, _] = run_and_port(&[("main.js", main)]);

    assert_contains(&run.stderr, "Cannot read properties of undefined (reading 'drop')");
    let calls = run
        .stderr
        .lines()
        .filter_map(|line| line.split_once("note: in ")?.1.split(',').next());
    assert_eq!(calls.collect::<Vec<_>>(), ["drop", "an anonymous function", "dropAll"]);
}

#[test]
fn objects_keep_their_order_beyond_the_last_line_that_rhai_counts() {
    let filler = "// filler\n".repeat(usize::from(u16::MAX));
    let main = format!(
        "{filler}print(JSON.stringify([{{ b: 1, a: {{ d: null, c: 2 }} }}, {{ b: [{{ z: 1, y: 2 }}], a: 3 }}]));"
    );
    for output in run_and_port(&[("main.js", &main)]) {
        assert_eq!(
            output.stdout,
            "[{\"b\":1,\"a\":{\"d\":null,\"c\":2}},{\"b\":[{\"z\":1,\"y\":2}],\"a\":3}]\n"
        );
    }
}

#[test]
fn a_case_for_undefined_is_a_test_of_presence() {
    let main = "const doc = JSON.parse('\"key\"'); switch (doc._key) { case undefined: print('none'); }";
    for output in run_and_port(&[("main.js", main)]) {
        assert_eq!(output.stdout, "none\n", "{}", output.stderr);
    }
}
