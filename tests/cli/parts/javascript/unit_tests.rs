//! Test files that another harness runs, in its own shell or with `--javascript.unit-tests`.

use serde_json::{Value, json};

use crate::running_cluster::RunningCluster;
use crate::support::{Folder, assert_contains, output_of, program};

const SUITE: &str = "const jsunity = require('jsunity');
    jsunity.run(function sums() { return {
        testWrong() { assertEqual(3, 1 + 1); },
        testGap() { try { new Proxy({}, {}); } catch (error) {} },
        testRight() {},
    }; });
    return jsunity.done();";

/// Runs a shell as the child of a harness, and returns the `testresult.json` that it writes.
fn result_of(folder: &Folder, mut servers: Value, arguments: &[&str], code: i32) -> Value {
    servers["rootDir"] = json!(folder.path());
    let mut shell = program();
    shell
        .current_dir(folder.path())
        .env("INSTANCEINFO", servers.to_string());
    shell.args(["--server.endpoint", servers["endpoint"].as_str().unwrap_or("none")]);

    let output = output_of(shell.args(arguments));
    assert_eq!(output.code, Some(code), "{}{}", output.stdout, output.stderr);
    serde_json::from_slice(&std::fs::read(folder.path_of("testresult.json")).unwrap()).unwrap()
}

fn assert_failed(result: &Value, part: &str) {
    assert_eq!(result["status"], false, "{result}");
    assert_contains(result["message"].as_str().unwrap(), part);
}

#[test]
fn a_harness_gets_each_result_and_keeps_its_exit_code() {
    let folder = Folder::new();
    folder.file("sums.js", SUITE);
    folder.file("gap.js", "\nnew Proxy({}, {});");
    let harness = "const { runTest } = require('jsunity');
        const results = [runTest('gap.js', true), runTest('sums.js', true, 'sums::testR*'), runTest('sums.js', true)];
        require('fs').write('testresult.json', JSON.stringify(results));";

    let results = result_of(&folder, json!({}), &["--javascript.execute-string", harness], 0);
    assert!(!results.to_string().contains("jsunity.rhai"), "{results}");
    assert_failed(&results[0], "gap.js:2");
    assert_eq!(json!([results[1]["status"], results[1]["total"]]), json!([true, 1]));
    assert_failed(&results[2]["testWrong"], "sums.js:3");
    assert_failed(&results[2]["testGap"], "sums.js:4");
    assert_eq!(results[2]["testRight"]["status"], true);
}

#[test]
fn specs_are_filtered_and_share_no_tests_or_hooks() {
    let folder = Folder::new();
    folder.file(
        "helper.js",
        "exports.declare = () => { it('moves', () => {}); it.skip('moves back'); };",
    );
    folder.file(
        "a-spec.js",
        "beforeEach(() => fail('closed')); it('moves not', () => {});",
    );
    folder.file(
        "b-spec.js",
        "describe('a shard', require('./helper').declare); it('stays', () => fail());",
    );
    let arguments = [
        "--javascript.unit-tests=a-spec.js",
        "--javascript.unit-tests=b-spec.js",
        "--javascript.unit-test-filter=moves",
    ];

    let result = result_of(&folder, json!({}), &arguments, 1);
    assert_failed(&result["a-spec.js"]["moves not"], "closed");
    assert_eq!(result["b-spec.js"]["a shard moves"]["status"], true);
    assert_eq!(result["b-spec.js"]["a shard moves back"]["skipped"], true);
    assert_eq!(result["failed"], 1);
}

#[test]
fn a_rhai_test_controls_the_servers_of_the_harness() {
    let cluster = RunningCluster::start(&["--agents", "1"]);
    let agent = &cluster.agents()[0];
    let servers = json!({"endpoint": agent["endpoint"], "arangods": [{
        "name": "agent - 1", "instanceRole": "agent", "upAndRunning": false, "args": {"agency.size": 1},
        "url": agent["url"], "endpoint": agent["endpoint"], "pid": agent["pid"],
    }]});

    let folder = Folder::new();
    folder.file(
        "suite/pause.js",
        "return require('jsunity').runRhai('pause_test.rhai');",
    );
    let tests = r#"fn test_wrong() { assert(false); }
        fn test_pause() {
            let agent = cluster::current().find("agent1");
            agent.suspend();
            wait::poll(|| agent.state() == "suspended");
            agent.resume();
            assert::equal(cluster::current().agency().leader().name, "agent1");
        }"#;
    folder.file("suite/pause_test.rhai", tests);
    let harness = format!(
        "global.instanceManager = {{ getStructure: () => ({servers}) }};
        require('fs').write('testresult.json', JSON.stringify(require('jsunity').runTest('suite/pause.js', true)));"
    );

    let in_process = result_of(&folder, json!({}), &["--javascript.execute-string", &harness], 0);
    let in_child = result_of(&folder, servers.clone(), &["--javascript.unit-tests=suite/pause.js"], 1);
    for result in [&in_process, &in_child["suite/pause.js"]] {
        assert_failed(&result["test_wrong"], "pause_test.rhai:1");
        assert_eq!(result["test_pause"]["status"], true, "{result}");
    }

    folder.file("signal.js", "instanceManager.arangods[0].suspend();");
    let refused = result_of(&folder, servers, &["--no-exec", "--javascript.unit-tests=signal.js"], 1);
    assert_failed(&refused["signal.js"], "control of processes and servers is not allowed");
}

#[test]
fn a_file_that_exits_fails_the_run_and_leaves_no_old_result() {
    let folder = Folder::new();
    folder.file("exit.js", "require('internal').exit(0);");
    folder.file("testresult.json", r#"{"status": true}"#);

    let result = result_of(&folder, json!({}), &["--javascript.unit-tests=exit.js"], 1);
    assert_failed(&result, "the shell ended before");
}

#[test]
fn a_configured_filter_applies_and_empty_instance_info_is_ignored() {
    let folder = Folder::new();
    folder.file("sums.js", SUITE);
    folder.file("shell.conf", "[javascript]\nunit-test-filter = testRight\n");
    let arguments = [
        "--server.endpoint=none",
        "--config=shell.conf",
        "--javascript.unit-tests=sums.js",
    ];

    let output = output_of(
        program()
            .current_dir(folder.path())
            .env("INSTANCEINFO", "")
            .args(arguments),
    );
    assert_contains(&output.stdout, "1 passed, 0 failed");
}

#[test]
fn a_single_server_of_the_harness_has_collections() {
    let code = r#"let server = #{ instanceRole: "single", url: "http://127.0.0.1:1", endpoint: "tcp://127.0.0.1:1" };
        let features = cluster::adopt(#{ arangods: [server] }).capabilities();
        assert(features.real_servers && features.collections);"#;
    let output = output_of(program().args(["eval", code]));
    assert_eq!(output.code, Some(0), "{}", output.stderr);
}

#[test]
fn filters_negate_classes_and_are_refused_where_they_cannot_apply() {
    let folder = Folder::new();
    folder.file("test-module-a/sums.js", SUITE);
    folder.file("a_test.rhai", "fn test_a() {}");
    let arguments = [
        "--javascript.unit-tests=test-module-a/sums.js",
        "--javascript.unit-tests=a_test.rhai",
        "--javascript.unit-test-filter=test[!WG]*",
    ];

    let result = result_of(&folder, json!({}), &arguments, 1);
    assert_eq!(result["test-module-a/sums.js"]["testRight"]["status"], true);
    assert_failed(&result["a_test.rhai"], "cannot select Rhai tests");
    assert_eq!(result["failed"], 1);
}

#[test]
fn done_keeps_its_result_until_the_next_suite() {
    let code = "const jsunity = require('jsunity');
        jsunity.run(() => ({ testWrong() { fail(); } }));
        const before = [jsunity.done().failed, jsunity.done().failed];
        jsunity.run(() => ({ testRight() {} }));
        require('fs').write('testresult.json', JSON.stringify([before, jsunity.done().failed]));";
    let result = result_of(&Folder::new(), json!({}), &["--javascript.execute-string", code], 1);
    assert_eq!(result, json!([[1, 1], 0]));
}

#[test]
fn invalid_instance_info_is_logged() {
    let arguments = [
        "--server.endpoint=tcp://127.0.0.1:1",
        "--deadline=5",
        "eval",
        "cluster::current()",
    ];
    let output = output_of(program().env("INSTANCEINFO", "{").args(arguments));
    assert_contains(&output.stderr, "INSTANCEINFO is ignored");
}

#[test]
fn a_child_shell_lets_the_helper_of_the_harness_create_its_manager() {
    let folder = Folder::new();
    folder.file(
        "a.js",
        "jsunity.run(() => ({ testId() { assertEqual('team', require('@arangodb/test-helper').uniqid()); } }));
        return jsunity.done();",
    );
    folder.file(
        "modules/@arangodb/test-helper.js",
        "const own = { agencyMgr: { uniqId: () => 'team' } };
        exports.getInstanceInfo = () => global.hasOwnProperty('instanceManager') ? global.instanceManager : own;",
    );
    result_of(
        &folder,
        json!({}),
        &["--module-path=modules", "--javascript.unit-tests=a.js"],
        0,
    );
}
