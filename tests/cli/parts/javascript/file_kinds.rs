//! All commands agree on what a file is.

use crate::support::{Folder, agencysh_in, assert_contains, assert_exit};

const SUITE: &str = "const jsunity = require('jsunity');
    jsunity.run(function suite() { return { testIt() { fs.write('mark', ''); } }; });
    return jsunity.done();";
const INDIRECT_SUITE: &str = "const { run } = require('jsunity');
    function start() { run(function suite() { return { testIt() { fs.write('mark', ''); } }; }); }
    function main() { start(); }
    [1].forEach(main);
    if (true) module.exports = start;";
const SPEC: &str = "describe('a', () => it('b', () => fs.write('mark', '')));";
const TASK: &str = "const before = 1; fs.write('mark', before.toString());";
const TASK_WITH_SELF_TEST: &str = "function selfTest() { jsunity.run(() => ({})); }
    if (ARGUMENTS[0]) selfTest(); else fs.write('mark', '');";
const MODULE: &str = "fs.write('mark', ''); exports.a = 1;";
const HELPER: &str = "const jsunity = require('jsunity'); fs.write('mark', '');
    function runOne(suite) { jsunity.run(suite); }
    function runAll(suites) { for (const suite of suites) runOne(suite); }
    exports.runner = { all: (suites) => runAll(suites) };";
const RHAI_TASK: &str = "fs::write(`mark`, ``);";
const RHAI_TEST: &str = "fn test_it() { fs::write(`mark`, ``); }";

/// The stages of porting a JavaScript file.
#[derive(Debug, Clone, Copy)]
enum Stage {
    Original,
    Ported,
    /// It has been ported, and replaced by a forwarder.
    Forwarded,
    /// It has been ported and removed.
    Removed,
}

fn project() -> Folder {
    let folder = Folder::new();
    folder.file(
        "agencysh.toml",
        "[cluster]\nagents = 1\ndbservers = 0\ncoordinators = 0",
    );
    folder
}

fn forward(folder: &Folder, name: &str) {
    let port = name.replace(".js", ".rhai");
    folder.file(name, format!("module.exports = require('./{port}');"));
}

/// Says in a word what a command does with the file, which leaves a mark when its test or its task runs.
fn outcome(folder: &Folder, args: &[&str]) -> &'static str {
    let output = agencysh_in(folder, args);
    let shown = output.stdout + output.stderr.as_str();
    if std::fs::remove_file(folder.path_of("mark")).is_ok() {
        return "runs";
    }
    match output.code {
        Some(1) if shown.contains("test.uncertain_file") => "uncertain",
        Some(1) if shown.contains("'a.js' forwards to its port 'a.rhai', which does not exist") => "no port",
        Some(2) if shown.contains("is a test file") => "refuses",
        Some(7) => "no tests",
        Some(0) => "passes",
        _ => panic!("{args:?}: {shown}"),
    }
}

/// The outcomes of a search, of `test FILE`, `run FILE` and `check FILE`.
fn outcomes(folder: &Folder, name: &str) -> [&'static str; 4] {
    [&["test"][..], &["test", name], &["run", name], &["check", name]].map(|args| outcome(folder, args))
}

#[test]
fn javascript_keeps_its_kind_through_every_stage_of_its_port() {
    let fs = "const fs = require('fs');";
    for (name, text, search) in [
        ("a.js", SUITE, "runs"),
        ("a.js", INDIRECT_SUITE, "runs"),
        ("a-spec.js", SUITE, "runs"),
        ("a-spec.js", SPEC, "runs"),
        ("a.js", TASK, "no tests"),
        ("a.js", TASK_WITH_SELF_TEST, "uncertain"),
        ("update-specs.js", TASK, "uncertain"),
        ("test_all-specs.js", TASK, "uncertain"),
        ("data.spec.js", MODULE, "no tests"),
        ("a.js", HELPER, "no tests"),
    ] {
        let folder = project();
        folder.file(name, format!("{fs}\n{text}"));
        let port = name.replace(".js", ".rhai");

        for stage in [Stage::Original, Stage::Ported, Stage::Forwarded, Stage::Removed] {
            match stage {
                Stage::Original => {}
                Stage::Ported => assert_eq!(outcome(&folder, &["port", "--strict", name]), "passes"),
                Stage::Forwarded => forward(&folder, name),
                Stage::Removed => std::fs::remove_file(folder.path_of(name)).unwrap(),
            }
            let named = if let Stage::Removed = stage { &port } else { name };
            let expected = [search, "runs", "runs", "passes"];
            assert_eq!(outcomes(&folder, named), expected, "{name}, {stage:?}: {text}");
        }
    }
}

#[test]
fn a_rhai_file_has_the_same_kind_through_its_forwarder() {
    let task_with_test = format!("fn test_connection() {{}} {RHAI_TASK}");
    for (stem, text, [search, run]) in [
        ("a", RHAI_TASK, ["no tests", "runs"]),
        ("a_test", RHAI_TEST, ["runs", "refuses"]),
        ("a", RHAI_TEST, ["uncertain", "refuses"]),
        ("a", &task_with_test, ["uncertain", "runs"]),
    ] {
        let folder = project();
        let names = [format!("{stem}.rhai"), format!("{stem}.js")];
        folder.file(&names[0], text);
        forward(&folder, &names[1]);

        for name in &names {
            assert_eq!(
                outcomes(&folder, name),
                [search, "runs", run, "passes"],
                "{name}: {text}"
            );
        }
    }
}

#[test]
fn a_missing_port_is_an_error_wherever_it_is_met() {
    let folder = project();
    forward(&folder, "a.js");
    assert_eq!(outcomes(&folder, "a.js"), ["no port"; 4]);

    folder.file("optional.js", "try { require('./a'); } catch (error) {}");
    folder.file("importer.rhai", "import \"./a\" as a;");
    for args in [
        &["check", "."][..],
        &["port", "--force", "a.js"],
        &["run", "optional.js"],
        &["run", "importer.rhai"],
        &["--embedded=1", "--javascript.unit-tests", "a.js"],
    ] {
        assert_eq!(outcome(&folder, args), "no port", "{args:?}");
    }
}

#[test]
fn a_spec_with_a_syntax_error_is_found() {
    let folder = project();
    folder.file("a-spec.js", "describe('a', function () { it('b', () => { let = ; ");
    assert_contains(&agencysh_in(&folder, &["test"]).stdout, "cannot translate 'a-spec.js'");
}

#[test]
fn a_stub_never_replaces_its_port() {
    for stub in [
        "return require('jsunity').runRhai(__filename.replace(/\\.js$/, '.rhai'));",
        "module.exports = require('./other.rhai');",
    ] {
        let folder = project();
        folder.file("other.rhai", "");
        folder.file("a.js", format!("const fs = require('fs'); {SUITE}"));
        assert_eq!(outcome(&folder, &["port", "a.js"]), "passes");
        let port = folder.read("a.rhai");

        folder.file("a.js", stub);
        let report = agencysh_in(&folder, &["test"]).stdout;
        assert_contains(&report, "test.outdated_translation");
        assert!(!report.contains("agencysh port"), "{report}");
        let refusal = agencysh_in(&folder, &["port", "--force", "."]);
        assert_eq!((refusal.code, folder.read("a.rhai")), (Some(1), port), "{stub}");

        // Without a script, there is nothing to lose, and `port` can be repeated.
        std::fs::remove_file(folder.path_of("a.rhai")).unwrap();
        for _ in 0..2 {
            assert_exit(&agencysh_in(&folder, &["port", "a.js"]), 0, "");
        }
    }
}

#[test]
fn only_force_replaces_a_suite_by_something_else() {
    let folder = project();
    folder.file("a.js", format!("const fs = require('fs'); {SUITE}"));
    assert_eq!(outcome(&folder, &["port", "a.js"]), "passes");

    folder.file("a.js", "// See the port.");
    assert_contains(&agencysh_in(&folder, &["port", "a.js"]).stdout, "no longer a suite");
    assert_contains(&folder.read("a.rhai"), "mark");
    assert_eq!(outcome(&folder, &["port", "--force", "a.js"]), "passes");
}
