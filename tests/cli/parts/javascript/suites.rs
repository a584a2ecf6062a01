//! `agencysh test` runs suites as arangosh and its runners do.

use crate::support::{Folder, agencysh_in, assert_contains};

/// A project whose files get one agent, and have `jsunity`.
fn project(files: &[(&str, &str)]) -> Folder {
    let folder = Folder::new();
    folder.file("agencysh.toml", "[cluster]\nagents = 1\n");
    for (name, text) in files {
        folder.file(name, format!("const jsunity = require('jsunity');\n{text}"));
    }
    folder
}

fn assert_report(folder: &Folder, options: &[&str], code: i32, parts: &[&str]) {
    let result = agencysh_in(folder, &[&["test", "--no-dump"], options].concat());
    assert_eq!(result.code, Some(code), "{}{}", result.stdout, result.stderr);
    for part in parts {
        assert_contains(&result.stdout, part);
    }
}

#[test]
fn a_suite_runs_where_it_stands_with_its_inherited_tests() {
    let twice = "let step = 1; const seen = [];
        function Suite() { return Object.create({ testStep() { seen.push(step); } }); }
        jsunity.run(Suite);
        step = 2;
        assertEqual(1, jsunity.run(Suite).passed);
        assertEqual([1, 2], seen);";
    let once = "let isOpen = true;
        jsunity.run(function () { return { testOpen() { assertTrue(isOpen); } }; });
        isOpen = false;";
    let outer = "require('./once');\nreturn jsunity.done();";
    let folder = project(&[("twice.js", twice), ("once.js", once), ("outer.js", outer)]);
    assert_report(&folder, &[], 0, &["4 tests: 4 passed"]);
}

#[test]
fn a_suite_that_is_not_reached_is_skipped() {
    let suite = "jsunity.run(function () { return { testDrop() { fail(); } }; });";
    let spec = "describe('a', () => { it('runs', () => {}); });\nif (Date.now()) return;\nit('not', () => fail());";
    let folder = project(&[
        ("guard.js", &format!("if (Date.now()) return jsunity.done();\n{suite}")),
        ("none.js", &format!("if (!Date.now()) {{ {suite} }}")),
        ("guard-spec.js", spec),
    ]);
    assert_report(
        &folder,
        &[],
        0,
        &["1 passed", "without running their suite", "runs no suite"],
    );

    let folder = project(&[("server.js", &format!("function main(argv) {{ {suite} }}"))]);
    assert_report(&folder, &[], 1, &["test.protocol", "--javascript.script"]);
}

#[test]
fn after_a_timeout_the_other_tests_run_once() {
    let text = "jsunity.run(() => ({ testA() {}, testB() { require('internal').sleep(1e6); }, testC() {} }));
        jsunity.run(() => ({ testD() {} }));";
    assert_report(
        &project(&[("a.js", text)]),
        &["--test-timeout", "10"],
        1,
        &["4 tests: 3 passed, 1 failed"],
    );
}

#[test]
fn a_before_without_translation_fails_its_tests_and_a_method_has_its_line() {
    let spec = "describe('a', () => { before(() => { with (Math) {} }); it('b', () => {}); it('c', () => {}); });
        it('d', () => {
          require('chai').expect(1).to.equal(1);
          require('chai').expect(1).to.equal(2);
        });";
    assert_report(
        &project(&[("a-spec.js", spec)]),
        &[],
        1,
        &["0 passed, 3 failed", "--> a-spec.js:5:", "--> a-spec.js:2:"],
    );
}

#[test]
fn the_tests_follow_the_setup_and_a_restart() {
    let text = "const db = require('@arangodb').db;
        if (runSetup === true) {
          db._create('orders');
          db._createDatabase('other');
          db._useDatabase('other');
          global.instanceManager.debugTerminate();
          return 0;
        }
        jsunity.run(() => ({ testKept() { assertEqual(0, db.orders.count()); } }));";
    assert_report(&project(&[("a.js", text)]), &["--simulated=1,1,1"], 0, &["1 passed"]);

    let text = "if (runSetup) return 1;\njsunity.run(() => ({ testNever() {} }));";
    assert_report(&project(&[("a.js", text)]), &[], 1, &["returned 1 for runSetup"]);
}

#[test]
fn the_options_of_a_file_are_applied_or_named() {
    let text = "if (getOptions === true) return { 'agency.compaction-keep-size': 4321 };
        jsunity.run(() => ({
          testOption() { assertEqual(4321, arango.GET('/_api/agency/config').configuration['compaction keep size']); }
        }));";
    let folder = project(&[("a.js", text)]);
    assert_report(&folder, &[], 0, &["1 passed"]);

    let result = agencysh_in(&folder, &["test", "--simulated=1"]);
    assert_contains(&result.stdout, "UNSUPPORTED");
    assert_contains(&result.stdout, "getOptions sets agency.compaction-keep-size");
}

#[test]
fn an_outdated_translation_does_not_hide_its_original() {
    let suite = "jsunity.run(() => ({ testOld() { require('./helper').f(); } }));";
    let folder = project(&[("a.js", suite)]);
    folder.file("helper.js", "exports.f = () => 1;");
    assert_eq!(agencysh_in(&folder, &["port", "."]).code, Some(0));

    let source = folder.read("a.js");
    folder.file("a.js", source.replace('\n', "\r\n"));
    assert_report(&folder, &[], 0, &["1 test: 1 passed"]);

    // The translation is the newer file, as it may be after a checkout.
    folder.file("a.js", source.replace("testOld", "testNew"));
    folder.file("a.rhai", folder.read("a.rhai"));
    assert_report(
        &folder,
        &[],
        1,
        &["2 passed", "'a.js' has changed since it was ported to 'a.rhai'"],
    );

    for (old, new) in [("a.js", "b.js"), ("a.rhai", "b.rhai")] {
        std::fs::rename(folder.path().join(old), folder.path().join(new)).unwrap();
    }
    assert_report(&folder, &[], 1, &["'b.js' has changed"]);

    std::fs::remove_file(folder.path().join("b.js")).unwrap();
    assert_report(&folder, &[], 0, &["1 test: 1 passed"]);

    folder.file("helper.js", "exports.f = () => 2;");
    assert_report(
        &folder,
        &[],
        1,
        &["'helper.js' has changed since it was ported to 'helper.rhai'"],
    );
}

#[test]
fn what_a_timed_out_test_leaves_behind_does_not_fail_later_suites() {
    let text = "let isBroken = false;
        jsunity.run(function first() {
            return { testHangs() { isBroken = true; require('internal').sleep(100); }, testNext() {} };
        });
        jsunity.run(function second() { assertFalse(isBroken); return { testLast() {} }; });";
    let folder = project(&[("broken.js", text)]);
    assert_report(&folder, &["--test-timeout", "5"], 1, &["3 tests: 2 passed, 1 failed"]);
}

#[test]
fn a_wrapper_of_a_rhai_file_is_skipped() {
    let folder = project(&[("wrapper.js", "return jsunity.runRhai('a_test.rhai');")]);
    folder.file("a_test.rhai", "fn test_a() {}");
    assert_report(
        &folder,
        &["wrapper.js", "a_test.rhai"],
        0,
        &["for another harness", "1 passed"],
    );
}
