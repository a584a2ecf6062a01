//! `test`: unsupported tests, and other runs that must not look like a success.

use crate::support::{AGENT, Folder, assert_contains, assert_in_order, test};

/// Sets a failure point that the emulator does not have, and clears it.
const INERT: &str = r#"fn inert(name) {
    cluster::current().leader().request("PUT", `/_admin/debug/failat/${name}`);
    cluster::current().leader().request("DELETE", "/_admin/debug/failat");
}"#;

fn folder_with(script: &str) -> Folder {
    let folder = Folder::new();
    folder.file("a_test.rhai", format!("{AGENT}{INERT}\n{script}"));
    folder
}

#[test]
fn an_unsupported_test_is_no_success_in_any_report_unless_it_is_allowed() {
    let folder = folder_with(
        r#"fn test_a() { inert("x"); }
        fn test_b() { cluster::current().leader().request("PUT", "/_admin/debug/failat/y"); throw "a consequence"; }
        fn test_c() {}"#,
    );
    let args = "--no-dump --fail-fast --retries=1 --legacy-reports=. \
                --report=junit=junit --report=jsonl=jsonl --report=github=github";
    let args: Vec<&str> = args.split(' ').collect();
    let reports = [
        (
            "junit",
            "<error message=\"unsupported: ",
            "<skipped message=\"unsupported: ",
        ),
        ("jsonl", "\"success\":false", "\"verdict\":\"unsupported\""),
        ("github", "::error ", "test_a::unsupported: "),
        ("UNITTEST_RESULT.json", "\"unsupported\": [", "\"skipped\": true"),
        ("UNITTEST_RESULT_EXECUTIVE_SUMMARY.json", "false", "true"),
    ];

    let result = test(&folder, &args);
    assert_eq!(result.code, Some(8), "{result:?}");
    assert_in_order(
        &result.stdout,
        &[
            "UNSUPPORTED a_test.rhai::test_a",
            "\"x\"",
            "a consequence",
            "--arangod",
            "3 tests: 1 passed, 2 unsupported",
        ],
    );
    for (name, rejected, _) in reports {
        assert_contains(&folder.read(name), rejected);
    }

    folder.file("agencysh.toml", "allow-unsupported = true");
    assert_eq!(test(&folder, &args).code, Some(0));
    for (name, _, allowed) in reports {
        assert_contains(&folder.read(name), allowed);
    }
}

#[test]
fn what_is_unsupported_outside_of_tests_counts_for_those_that_depend_on_it() {
    let tests = r#"fn test_a() {} fn test_b() {} test::add_suite("other", [["test_c", || ()]], #{});"#;
    for (script, totals) in [
        (format!("inert(1); {tests}"), "0 passed, 3 unsupported in"),
        (
            format!("fn set_up_all() {{ inert(1); }} {tests}"),
            "1 passed, 2 unsupported in",
        ),
        (
            format!("fn set_up_all() {{ inert(1); throw 1; }} {tests}"),
            "1 passed, 2 unsupported in",
        ),
        (
            format!("fn tear_down_all() {{ inert(1); throw 1; }} {tests}"),
            "3 passed, 1 unsupported outside of tests in",
        ),
        (
            "inert(1); throw 1;".to_owned(),
            "0 passed, 1 unsupported outside of tests in",
        ),
    ] {
        let result = test(&folder_with(&script), &["--no-dump", "--allow-unsupported"]);
        let code = if totals.starts_with("0 passed") { 8 } else { 0 };
        assert!(
            result.code == Some(code) && result.stdout.contains(totals),
            "{script}: {result:?}"
        );
    }
}

#[test]
fn a_retry_without_a_verdict_leaves_the_test_failed() {
    let folder = folder_with(
        r#"fn set_up(name) {
            if !agency::current().exists(name) { agency::current().set(name, 1); throw "once"; }
        }
        fn test_a() { test::skip("done already"); }
        fn test_b() { inert(1); }"#,
    );

    let result = test(&folder, &["--no-dump", "--retries=1", "--allow-unsupported"]);
    assert_eq!(result.code, Some(1));
    assert_in_order(&result.stdout, &["once", "done already", "0 passed, 2 failed"]);
}

#[test]
fn reports_say_success_only_with_exit_code_0() {
    let folder = folder_with("fn test_a() {}");
    let verdict = "UNITTEST_RESULT_EXECUTIVE_SUMMARY.json";
    for selection in [["--filter", "nothing"], ["a_test.rhai::test_a", "a_test.rhai::test_b"]] {
        let result = test(&folder, &[selection, ["--legacy-reports=.", "--report=jsonl"]].concat());
        assert_eq!((result.code, folder.read(verdict).as_str()), (Some(7), "false"));
        assert_contains(result.stdout.lines().last().unwrap(), "\"success\":false");
    }

    assert_eq!(test(&folder, &["--legacy-reports=.", "missing"]).code, Some(2));
    assert!(!folder.path().join(verdict).exists());
}

#[test]
fn each_seed_also_decides_its_cluster() {
    let folder = Folder::new();
    folder.file(
        "a_test.rhai",
        "fn period() { random::range(10, 100000) }
        fn cluster() { #{ agents: 1, supervision_grace_period: period() } }
        const FIRST = period();
        fn test_a() {
            assert::equal(agency::current().config().configuration[\"supervision grace period\"], global::FIRST);
        }",
    );

    let result = test(&folder, &["--no-dump", "--seeds=2"]);
    assert_eq!(result.code, Some(0), "{result:?}");
}

#[test]
fn what_a_before_of_mocha_lacks_counts_for_its_whole_group_and_no_other() {
    let folder = Folder::new();
    folder.file(
        "a-spec.js",
        "describe('views', () => {
  before(() => arango.POST('/_api/view', {}));
  it('one', () => {});
  it('two', () => {});
});
describe('others', () => it('three', () => {}));",
    );
    let result = test(&folder, &["--simulated=1,1,1"]);
    assert_contains(&result.stdout, "3 tests: 1 passed, 2 unsupported");
}

#[test]
fn only_what_came_before_a_failure_makes_a_test_unsupported() {
    const FAILED: i32 = 1;
    const UNSUPPORTED: i32 = 8;

    let cleanup = "errors::finally(|| assert(false), || inert(1));";
    for (script, code) in [
        ("fn test_a() { assert(false); } fn tear_down() { inert(1); }", FAILED),
        (
            "fn test_a() {} fn set_up() { throw 1; } fn tear_down() { inert(1); throw 2; }",
            FAILED,
        ),
        ("fn test_a() { assert::soft(|| assert(false)); inert(1); }", FAILED),
        ("fn test_a() { CLEANUP }", FAILED),
        (
            "fn test_a() { errors::finally(|| assert(false, `password=x`), || inert(1)); }",
            FAILED,
        ),
        (
            "fn test_a() { try { assert::equal(1, 2); } catch (e) { try { CLEANUP } catch {} throw e; } }",
            FAILED,
        ),
        (
            "fn test_a() { try { assert(false, `a`); } catch {} inert(1); assert(false, `ab`); }",
            UNSUPPORTED,
        ),
        (
            "fn test_a() { try { assert::equal(1, 2); } catch (e) { inert(1); throw e; } }",
            FAILED,
        ),
        (
            "fn test_a() { try { js::assert_equal(1, 2); } catch (e) { e = js::caught(e); inert(1); throw e; } }",
            FAILED,
        ),
        (
            "fn test_a() { js::finally(|| { throw js::object(#{ a: 1 }); }, || inert(1)); }",
            FAILED,
        ),
        (
            "fn test_a() { try { assert(false); } catch {} inert(1); assert(false); }",
            UNSUPPORTED,
        ),
        ("fn test_a() { errors::finally(|| [][1], || inert(1)); }", FAILED),
        ("fn test_a() {} fn set_up_all() { CLEANUP }", FAILED),
        ("fn test_a() {} fn tear_down_all() { CLEANUP }", FAILED),
        ("fn test_a() {} CLEANUP", FAILED),
        (
            "fn test_a() { js::finally(|| js::assert_equal(1, 2), || inert(1)); }",
            FAILED,
        ),
        (
            "fn test_a() { js::finally(|| assert(false), || { inert(1); throw `second`; }); }",
            FAILED,
        ),
        (
            "fn test_a() { try { CLEANUP } catch {} throw `a consequence`; }",
            UNSUPPORTED,
        ),
        ("fn test_a() { inert(1); assert::soft(|| assert(false)); }", UNSUPPORTED),
        ("fn test_a() { assert(false); } fn set_up() { inert(1); }", UNSUPPORTED),
        (
            "fn test_a() { assert(false); } fn set_up_all() { inert(1); }",
            UNSUPPORTED,
        ),
    ] {
        let result = test(&folder_with(&script.replace("CLEANUP", cleanup)), &["--no-dump"]);
        assert_eq!(result.code, Some(code), "{script}: {result:?}");
        assert_contains(&result.stdout, "does not support the failure point");
    }
}

#[test]
fn every_seed_counts_in_the_report() {
    let folder = folder_with(
        r#"fn set_up() { if cluster::current().seed == 4 { test::skip("not now"); } }
        fn test_a() { if cluster::current().seed < 3 { inert(cluster::current().seed); } }
        fn test_b() {}"#,
    );

    let result = test(&folder, &["--allow-unsupported", "--seed=1", "--seeds=4", "--jobs=1"]);
    assert_eq!(result.code, Some(0), "{result:?}");
    assert_in_order(
        &result.stdout,
        &[
            "\"1\"",
            "(seed 2)",
            "\"2\"",
            "0 of 4 seeds failed, 1 passed, 2 unsupported, 1 skipped",
        ],
    );
}

#[test]
fn a_misspelt_option_does_not_excuse_a_failure() {
    let folder = Folder::new();
    folder.file(
        "a_test.rhai",
        r#"fn create(query, options) {
            let json = options + #{ name: test::name() };
            cluster::current().find("coordinator1").request("POST", "/_api/collection" + query, #{ json: json });
            assert(false);
        }
        fn test_snake_case() { create("", #{ replication_factor: 1 }); }
        fn test_typo() { create("", #{ numberOfShard: 2 }); }
        fn test_query() { create("?waitforsync=true", #{}); }
        fn test_real() { create("", #{ internalValidatorType: 2 }); }"#,
    );

    let result = test(&folder, &["--no-dump", "--simulated=1,1,1"]);
    assert_in_order(
        &result.stdout,
        &["UNSUPPORTED a_test.rhai::test_real", "3 failed, 1 unsupported"],
    );
}

#[test]
fn a_function_of_mocha_that_takes_done_has_to_call_it() {
    let folder = Folder::new();
    folder.file(
        "a-spec.js",
        "function named(done) {}
it('calls', (done) => done());
it('bound', named.bind(null, 1));
it('never', named);
it('error', (done) => done(new Error('refused')));
it('twice', (done) => { done(); done(); });
describe('hook', () => { before((done) => {}); it('waits', () => {}); });",
    );

    let result = test(&folder, &["--no-dump", "--simulated=1,1,1"]);
    assert_in_order(
        &result.stdout,
        &[
            "was not called",
            "refused",
            "more than once",
            "was not called",
            "2 passed, 4 failed",
        ],
    );
}

/// The order of the groups and the names of the tests are those of the real arangosh.
#[test]
fn groups_that_a_running_spec_declares_run_at_its_end() {
    let folder = Folder::new();
    folder.file(
        "a-spec.js",
        "const seen = [];
const note = (word) => () => { seen.push(word); };
before(() => { seen.push('before'); it('from a hook', () => {}); });
after(() => assertEqual('before second late later', seen.join(' ')));
describe('first', () => it('declares', () => {
  it('is ignored', note('ignored'));
  describe('late', () => {
    it('runs', note('late'));
    it('runs', () => fail('on purpose'));
    after(() => describe('later', () => it('runs', note('later'))));
  });
}));
describe('second', () => it('runs', note('second')));",
    );

    let result = test(&folder, &["--no-dump", "--simulated=1,1,1"]);
    assert_in_order(&result.stdout, &["late runs 1", "on purpose", "5 passed, 1 failed"]);
}

#[test]
fn late_groups_survive_a_stop_and_a_retry_of_their_hook_adds_none() {
    let stop = "it('stops', () => describe('late', () => { it('runs', () => {}); with ({}) {} }));";
    let hook = "before(() => describe('late', () => it('fails', () => fail()))); it('runs', () => {});";
    for (spec, retries) in [(stop, "--retries=0"), (hook, "--retries=1")] {
        let folder = Folder::new();
        folder.file("a-spec.js", spec);
        let result = test(&folder, &["--no-dump", "--simulated=1,1,1", retries, "a-spec.js"]);
        assert_contains(&result.stdout, "2 tests: 1 passed, 1 failed");
    }
}

#[test]
fn reports_are_valid_for_any_text() {
    let folder = folder_with(
        r#"fn text() { "a\uffff\x01\x7f\r\n" }
        test::add_suite("", [["test_" + text(), || { print(text()); throw text(); }]], #{});
        fn test_skip() { test::skip(text()); }"#,
    );
    let result = test(&folder, &["--no-dump", "--report=junit=junit"]);
    assert_contains(&result.stdout, "1 failed, 1 skipped");

    let junit = folder.read("junit");
    assert!(!junit.contains(['\u{ffff}', '\x01']), "{junit}");
}

#[test]
fn a_given_size_is_never_taken_for_the_default() {
    let folder = Folder::new();
    folder.file("agencysh.toml", "[cluster]\nagents = 1\ndbservers = 1\n");
    let script = "fn test_a() { fs::write(`roles`, `${cluster::current().servers().map(|server| server.role)}`); }";
    folder.file("a_test.rhai", script);

    for (option, roles) in [
        ("--simulated", r#"["agent", "dbserver"]"#),
        ("--simulated=3,0,0", r#"["agent", "agent", "agent"]"#),
        ("--simulated=3", r#"["agent", "agent", "agent"]"#),
        ("--embedded=agents=3", r#"["agent", "agent", "agent"]"#),
    ] {
        let result = test(&folder, &[option]);
        assert_eq!(result.code, Some(0), "{}", result.stdout);
        assert_eq!(folder.read("roles"), roles, "{option}");
    }
}
