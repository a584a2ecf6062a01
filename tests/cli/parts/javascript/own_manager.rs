//! A team's own modules and suites under its own framework, before and after they are ported.

use crate::support::{Folder, agencysh_in, assert_contains, assert_exit, assert_prints};

const FRAMEWORK: &str = "const servers = instanceManager;
    global.instanceManager = {
        getStructure: () => servers.getStructure(),
        agencyMgr: { owner: () => 'team', get: () => 'team', uniqId: () => 'team' },
        arangods: [{ instanceRole: 'dbserver', id: 'team' }],
        debugCanUseFailAt: () => 'team',
    };
    for (const file of ARGUMENTS.slice(1)) {
        const result = require('jsunity').runTest(file, true, ARGUMENTS[0]);
        print(`${file}: ${result.total} run, ${result.failed} failed`);
    }";

const SUITE: &str = "const jsunity = require('jsunity');
    const helper = require('@arangodb/test-helper');
    const { agencyMgr } = global.instanceManager;
    function suite() { return {
        testOwn() { assertEqual(['team', 'team'], [agencyMgr.owner(), instanceManager.agencyMgr.get()]); },
        testHelpers() {
            const answers = [helper.agency.get('a'), helper.uniqid(), helper.getDBServers()[0].id];
            assertEqual(['team'], _.uniq([...answers, internal.debugCanUseFailAt()]));
        },
        testWrong() { fail(); },
    }; }
    jsunity.run(suite);
    return jsunity.done();";

fn port(folder: &Folder, files: &[&str]) {
    let output = agencysh_in(folder, &[&["port", "--strict"], files].concat());
    assert_eq!(output.code, Some(0), "{}{}", output.stdout, output.stderr);
}

fn forward(folder: &Folder, name: &str) {
    folder.file(
        &format!("{name}.js"),
        format!("module.exports = require('./{name}.rhai');"),
    );
}

/// Returns all that the framework prints. The filter "undefined" selects every test.
fn framework(folder: &Folder, filter: &str, files: &[&str]) -> String {
    folder.file("framework.js", FRAMEWORK);
    let output = agencysh_in(
        folder,
        &[&["--embedded=1", "run", "framework.js", filter], files].concat(),
    );
    output.stdout + output.stderr.as_str()
}

#[test]
fn a_suite_and_the_bundled_helpers_use_the_manager_of_the_framework() {
    let folder = Folder::new();
    folder.file("suite.js", SUITE);
    folder.file("wrapper.js", "return jsunity.runRhai('suite.rhai');");
    port(&folder, &["suite.js"]);

    let files = ["suite.js", "suite.rhai", "wrapper.js"];
    let output = framework(&folder, "undefined", &files);
    for file in files {
        assert_contains(&output, &format!("{file}: 3 run, 1 failed"));
    }

    forward(&folder, "suite");
    assert_contains(
        &framework(&folder, "testOwn", &["suite.js"]),
        "suite.js: 1 run, 0 failed",
    );
}

#[test]
fn a_file_that_runs_apart_does_not_get_our_manager_instead() {
    let folder = Folder::new();
    folder.file(
        "a_test.rhai",
        "fn test_a() { js::globals().instanceManager.agencyMgr.get(`a`); }",
    );
    let output = framework(&folder, "undefined", &["a_test.rhai"]);
    assert_contains(&output, "1 run, 1 failed");
    assert_contains(&output, "jsunity::run_tests()");
}

#[test]
fn a_member_that_our_manager_lacks_stops_a_ported_file() {
    let folder = Folder::new();
    folder.file("a.js", "try { instanceManager.agencyMgr.owner(); } catch (error) {}");
    port(&folder, &["a.js"]);
    assert_exit(&agencysh_in(&folder, &["--endpoint=none", "run", "a.rhai"]), 1, "owner");
}

#[test]
fn a_forwarding_file_is_its_port_even_in_a_cycle() {
    let folder = Folder::new();
    folder.file("a.js", "exports.list = []; exports.b = require('./b');");
    folder.file(
        "b.js",
        "const a = require('./a.js'); exports.add = () => a.list.push(1);",
    );
    folder.file(
        "main.js",
        "require('./a').b.add(); print(require('./a.rhai').list.length);",
    );
    folder.file(
        "a_test.rhai",
        "fn test_a() { assert::equal(js::require(`./a`).b.add(), 1); }",
    );
    port(&folder, &["a.js"]);
    forward(&folder, "a");

    assert_exit(&agencysh_in(&folder, &["port", "--force", "a.js"]), 0, "a.js: skipped");
    assert_prints(&agencysh_in(&folder, &["--endpoint=none", "run", "main.js"]), "1\n");
    assert_eq!(agencysh_in(&folder, &["test", "a_test.rhai"]).code, Some(0));
}

#[test]
fn a_forwarded_suite_runs_once_and_is_never_overwritten() {
    let folder = Folder::new();
    folder.file("suite.js", SUITE);
    port(&folder, &["suite.js"]);

    folder.file("suite.js", "return jsunity.runRhai('suite.rhai');");
    assert_contains(
        &agencysh_in(&folder, &["port", "--force", "."]).stdout,
        "it uses 'suite.rhai'",
    );

    forward(&folder, "suite");
    for path in [".", "suite.js"] {
        let list = agencysh_in(&folder, &["test", "--list", path]).stdout;
        assert_eq!(list.matches("suite.rhai::").count(), 3, "{list}");
    }
}

#[test]
fn a_spec_and_its_modules_have_the_names_of_mocha_under_each_runner() {
    let folder = Folder::new();
    folder.file(
        "agencysh.toml",
        "[cluster]\nagents = 1\ndbservers = 0\ncoordinators = 0",
    );
    folder.file(
        "shared.js",
        "const declare = it; exports.add = () => declare('shared', () => {});",
    );
    folder.file(
        "a.spec.js",
        "const { add } = require('./shared'); describe('a', add); after(() => print('AFTER'));",
    );
    folder.file("b-spec.js", "require('./shared').add();");
    let specs = ["a.spec.js", "b-spec.js"];
    let check = || {
        // Only its module declares a test, so the second file has to be named.
        assert_contains(&agencysh_in(&folder, &["test", "."]).stdout, "test.uncertain_file");
        let named = agencysh_in(&folder, &["test", ".", specs[1]]);
        assert_contains(&named.stdout, "2 tests: 2 passed");
        assert_contains(&agencysh_in(&folder, &["run", specs[0]]).stdout, "1 passed, 0 failed");

        let output = framework(&folder, "a shared", &specs);
        assert_contains(&output, "a.spec.js: 1 run, 0 failed");
        assert_contains(&output, "b-spec.js: 0 run, 0 failed");
        assert_eq!(framework(&folder, "undefined", &specs).matches("AFTER").count(), 1);
    };

    check();
    port(&folder, &[specs[0], specs[1], "shared.js"]);
    forward(&folder, "a.spec");
    forward(&folder, "b-spec");
    check();

    folder.file("other.js", "require('./shared');");
    assert_exit(&agencysh_in(&folder, &["run", "other.js"]), 1, "NAME.spec.js");
}

#[test]
fn wrong_uses_of_a_ported_class_lead_to_the_right_one() {
    let folder = Folder::new();
    folder.file("a.js", "class A { call(x) { return x; } } exports.A = A;");
    folder.file("b.js", "module.exports = Object.freeze({ B: class {} });");
    port(&folder, &["."]);

    for (attempt, advice) in [
        ("a::A()", "js::construct(a::A"),
        ("new a::A()", "js::construct("),
        ("js::require(`./a`).A()", "js::construct("),
        ("b::B", "js::require(\"./b\").B"),
        ("b::B()", "js::require(\"./b\").B"),
        ("js::construct(a::A).call(1)", "js::apply_method("),
        ("js::construct(a::A).call_(1)", "js::apply_method("),
        ("instanceManager.agencyMgr", "js::globals().instanceManager"),
    ] {
        let code = format!("import \"./a\" as a; import \"./b\" as b; {attempt}");
        assert_contains(&agencysh_in(&folder, &["eval", &code]).stderr, advice);
    }
}

#[test]
fn port_does_not_replace_a_script_by_a_file_that_leads_to_it() {
    for (options, path) in [
        (&["--output=out"][..], "./out/a.rhai"),
        (&["--output=out"], "./out/a"),
        (&[], "./a"),
    ] {
        let folder = Folder::new();
        folder.file("a.js", "exports.a = 1;");
        port(&folder, &[options, &["a.js"]].concat());
        folder.file("a.js", format!("module.exports = require('{path}');"));
        assert_contains(
            &agencysh_in(&folder, &[&["port", "a.js"], options].concat()).stdout,
            "would overwrite",
        );
    }
}

#[test]
fn the_name_of_a_spec_does_not_change_a_helper_or_a_suite_of_jsunity() {
    let folder = Folder::new();
    folder.file(
        "shared-spec-helper.js",
        "exports.add = () => { it('shared', () => {}); };",
    );
    folder.file(
        "a-specs.js",
        "describe('a', () => { require('./shared-spec-helper').add(); it('own', fail); });",
    );
    folder.file("b-spec.js", "describe('b', () => require('./a-specs')); exports.b = 1;");
    folder.file("suite.spec.js", SUITE);

    let output = framework(&folder, "undefined", &["a-specs.js", "b-spec.js"]);
    assert_contains(&output, "a-specs.js: 2 run, 1 failed");
    assert_contains(&output, "b-spec.js: 2 run, 1 failed");
    assert_contains(&framework(&folder, "testOwn", &["suite.spec.js"]), "1 run, 0 failed");
}

#[test]
fn a_ported_suite_may_run_through_a_helper_and_return_its_own_result() {
    let folder = Folder::new();
    folder.file(
        "helper.js",
        "exports.go = (test) => { jsunity.run(() => ({ test })); return jsunity.done(); };",
    );
    folder.file(
        "a.js",
        "return { ...require('./helper').go(() => instanceManager.agencyMgr.owner()), total: 7 };",
    );
    port(&folder, &["a.js"]);
    assert_contains(&framework(&folder, "undefined", &["a.rhai"]), "7 run, 0 failed");
}

#[test]
fn a_file_without_a_good_result_fails_before_and_after_port() {
    let folder = Folder::new();
    folder.file("none.js", "function suite() { return { testA() {} }; }");
    folder.file(
        "false.js",
        "jsunity.run(() => ({ testA() {} })); jsunity.done(); return false;",
    );
    folder.file("own.spec.js", "jsunity.done(); return { status: false };");
    port(&folder, &["."]);

    let code = "print(fs.list('.').sort().map((file) => jsunity.runTest(file)).join());";
    let output = agencysh_in(
        &folder,
        &["--server.endpoint=none", "--javascript.execute-string", code],
    );
    assert_contains(&output.stdout, &["false"; 6].join(","));
}
