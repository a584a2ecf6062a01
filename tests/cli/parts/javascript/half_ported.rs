//! A project means the same whichever of its files have been ported.

use crate::support::{Folder, agencysh_in, assert_exit, assert_prints};

const FILES: [(&str, &str); 3] = [
    (
        "registry.js",
        "const open = [];
         exports.add = function (name) { open.push(name); };
         exports.count = function () { return open.length; };",
    ),
    (
        "leaks.js",
        "const registry = require('./registry');
         let checks = 0;
         exports.check = function () { checks += 1; return checks * 10 + registry.count(); };",
    ),
    (
        "suite.js",
        "const jsunity = require('jsunity');
         const registry = require('./registry');
         const leaks = require('./leaks');
         function suite() {
           return {
             testGreen() { registry.add('a'); assertEqual(11, leaks.check()); },
             testRed() { assertEqual(20, leaks.check()); },
           };
         }
         jsunity.run(suite);\nreturn jsunity.done();",
    ),
];

/// A project in which some files have been ported, and the JavaScript of some of those has been removed.
fn project(ported: &[&str], removed: &[&str]) -> Folder {
    let folder = Folder::new();
    folder.file(
        "agencysh.toml",
        "[cluster]\nagents = 1\ndbservers = 0\ncoordinators = 0",
    );
    for (name, text) in FILES {
        folder.file(name, text);
    }
    if !ported.is_empty() {
        assert_eq!(agencysh_in(&folder, &[&["port"], ported].concat()).code, Some(0));
    }
    for name in removed {
        std::fs::remove_file(folder.path().join(name)).unwrap();
    }
    folder
}

fn subsets<'a>(names: &[&'a str]) -> Vec<Vec<&'a str>> {
    let subset = |bits: usize| {
        (0..names.len())
            .filter(|at| bits >> at & 1 == 1)
            .map(|at| names[at])
            .collect()
    };
    (0..1 << names.len()).map(subset).collect()
}

#[test]
fn every_subset_gives_the_verdicts_of_the_original() {
    for ported in subsets(&FILES.map(|(name, _)| name)) {
        for removed in subsets(&ported) {
            let output = agencysh_in(&project(&ported, &removed), &["test", "--no-dump"]).stdout;
            let has = |label, test| {
                output
                    .lines()
                    .any(|line| line.starts_with(label) && line.contains(test))
            };
            assert!(
                has("ok", "test_green") && has("FAILED", "test_red"),
                "{ported:?} {removed:?}: {output}"
            );
        }
    }
}

#[test]
fn two_versions_that_differ_are_an_error() {
    let folder = project(&["registry.js", "leaks.js"], &["leaks.js"]);
    folder.file("registry.rhai", "fn count() { 0 }");
    assert_exit(
        &agencysh_in(&folder, &["run", "suite.js"]),
        1,
        "both 'registry.js' and 'registry.rhai'",
    );
}

#[test]
fn run_does_not_omit_a_test_that_was_added_to_a_suite() {
    let folder = Folder::new();
    let suite = r#"import "arangosh/jsunity" as jsunity; jsunity::run(|| #{ testOld: || () }); fn test_new() {}"#;
    folder.file("suite.rhai", suite);
    assert_exit(
        &agencysh_in(&folder, &["run", "suite.rhai"]),
        2,
        "agencysh test suite.rhai",
    );
}

#[test]
fn a_handle_becomes_its_id_in_a_string() {
    let folder = Folder::new();
    folder.file(
        "ids.js",
        "exports.of = (x) => [`${x}`, '' + x, String(x), [x].join(), Object.keys({ [x]: 1 })[0]];",
    );
    let code = r#"import "./ids" as ids; let server = cluster::current().leader();
        js::plain(ids::of(server)).all(|text| text == server.id)"#;
    assert_prints(&agencysh_in(&folder, &["--simulated=1,0,0", "eval", code]), "true\n");
}

#[test]
fn the_names_of_a_file_that_returns_are_not_global() {
    let folder = Folder::new();
    folder.file("helper.js", "exports.seen = () => typeof name;");
    folder.file(
        "main.js",
        "const name = 'x';\nfunction f() { return name; }\nprint(f(), require('./helper').seen());\nreturn;",
    );
    let ported = agencysh_in(&folder, &["port", "--stdout", "main.js"]).stdout;
    assert!(ported.contains("const name") && ported.contains("fn f()"), "{ported}");
    assert_prints(&agencysh_in(&folder, &["run", "main.js"]), "x undefined\n");
}

#[test]
fn a_change_that_is_lost_in_a_module_is_reported_at_the_call() {
    let folder = Folder::new();
    folder.file("checks.rhai", "fn inspect(report) { report.problems.push(1); }");
    for (wrapper, is_lost) in [("", true), ("js::object", false)] {
        let code =
            format!(r#"import "./checks" as checks; let r = {wrapper}(#{{ problems: [] }}); checks::inspect(r);"#);
        let result = agencysh_in(&folder, &["eval", &code]);
        assert_eq!(result.stderr.contains("warning.lost_change"), is_lost, "{result:?}");
    }
}

#[test]
fn a_change_of_what_a_module_has_read_from_its_cell_is_reported() {
    let folder = Folder::new();
    folder.file(
        "problems.rhai",
        "const list = cell::create([]); fn all() { global::list.get() }
         fn prune() { global::list.modify(|| this.filter(|x| x.open)) }",
    );
    for (statements, is_lost) in [
        ("problems::all().push(1);", true),
        ("problems::all().len();", false),
        ("for one in problems::all() { one.open = false; }", true),
        ("problems::prune(); 1", true),
        ("print(problems::prune());", false),
        ("let all = problems::all(); all.push(1);", true),
        ("let all = problems::all(); all.sort(); all", false),
    ] {
        let code = format!(r#"import "./problems" as problems; {statements}"#);
        let result = agencysh_in(&folder, &["eval", &code]);
        assert_eq!(result.stderr.contains("warning.lost_change"), is_lost, "{result:?}");
    }
}

#[test]
fn a_global_constant_for_a_literal_stays_a_constant() {
    let folder = Folder::new();
    folder.file("helper.js", "exports.seen = () => name;");
    folder.file("main.js", "const name = 'x';\nprint(name, require('./helper').seen());");
    agencysh_in(&folder, &["port", "main.js"]);
    let ported = std::fs::read_to_string(folder.path().join("main.rhai")).unwrap();
    assert!(ported.contains("const name"), "{ported}");
    assert_prints(&agencysh_in(&folder, &["run", "main.rhai"]), "x x\n");
}

#[test]
fn an_unknown_member_of_a_rhai_value_does_not_overflow_the_stack() {
    let folder = Folder::new();
    folder.file(
        "values.rhai",
        "fn state() { cell::create([]) } fn now() { timestamp() }",
    );
    folder.file(
        "main.js",
        "const values = require('./values'); print(values.now().size); values.state().size;",
    );

    let result = agencysh_in(&folder, &["run", "main.js"]);
    assert_eq!(result.stdout, "undefined\n");
    assert_exit(&result, 1, "a cell has no property 'size'");
}
