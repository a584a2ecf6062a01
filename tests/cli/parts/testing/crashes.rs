//! A stop that a run has not asked for fails it, even if the server is back.

use serde_json::Value;

use crate::running_cluster::RunningCluster;
use crate::support::{Folder, ProgramOutput, assert_contains, assert_exit, output_of, program};

/// `kill` and `revive` act behind the back of the run, as the system and a starter do.
const FUNCTIONS: &str = r#"
    fn server() { cluster::find("dbserver1") }
    fn pid() { json::parse(server().request("GET", "/_admin/status").body).pid }
    fn kill(signal) { process::run("sh", ["-c", `kill -${signal} ${pid()}`]); wait_until_down(); }
    fn wait_until_down() { wait::poll(|| server().state() != "running"); }
    fn revive() {
        let arguments = ["cluster", "restart", "dbserver1", "--topology", env::get("FILE")];
        assert::equal(process::run(env::get("PROGRAM"), arguments).exit, 0);
        wait::poll(|| http::get(server().url + "/_api/version").code == 200);
    }
"#;

fn run(folder: &Folder, topology: &str, args: &[&str]) -> ProgramOutput {
    let mut command = program();
    command.current_dir(folder.path()).env("TMPDIR", folder.path());
    command
        .env("PROGRAM", env!("CARGO_BIN_EXE_agencysh"))
        .env("FILE", topology);
    output_of(command.args(args))
}

fn small_cluster() -> (RunningCluster, String, String) {
    let cluster = RunningCluster::start(&["--agents", "1", "--dbservers", "1", "--coordinators", "0"]);
    let file = std::path::Path::new(&cluster.file()).display().to_string();
    let topology: Value = serde_json::from_slice(&std::fs::read(&file).unwrap()).unwrap();
    let agent = topology["agents"][0]["url"].as_str().unwrap().to_owned();
    (cluster, file, agent)
}

#[test]
fn a_restart_is_a_crash_unless_the_test_has_asked_for_the_stop() {
    let (_cluster, file, agent) = small_cluster();
    let folder = Folder::new();
    let tests = r#"
        fn test_a_crash() { kill(9); revive(); }
        fn test_b_signal() { process::kill(pid(), 9); revive(); }
        fn test_c_announcement() { server().expect_down(); kill(9); revive(); }
        fn test_d_foreign_restart() { revive(); }
        fn test_e_request() { http::delete(server().url + "/_admin/shutdown"); wait_until_down(); revive(); }
        fn test_f_reboot_id() { agency::increment(`Current/ServersKnown/${server().id}/rebootId`); }
    "#;
    folder.file("a_test.rhai", [FUNCTIONS, tests].concat());

    for target in [["--endpoint", &agent], ["--topology", &file]] {
        let result = run(&folder, &file, &["test", "--no-dump", target[0], target[1]]);
        for part in [
            "FAILED  a_test.rhai::test_a_crash",
            "FAILED  a_test.rhai::test_d_foreign_restart",
            "dbserver1 has been restarted",
            "6 tests: 4 passed, 2 failed",
        ] {
            assert_contains(&result.stdout, part);
        }
    }
}

#[test]
fn a_suite_fails_if_a_server_dies_unasked() {
    let (_cluster, file, agent) = small_cluster();
    let folder = Folder::new();
    let suite =
        "const jsunity = require('jsunity'), internal = require('internal'), request = require('@arangodb/request');
        jsunity.run(function suite() {
          return { testIt() {
            const pid = request.get(instanceManager.getInstancesRole('dbserver')[0].url + '/_admin/status').json.pid;
            internal.executeExternalAndWait('sh', ['-c', `kill -9 ${pid}; while kill -0 ${pid}; do sleep 0.1; done`]);
          } };
        });
        return jsunity.done();";
    folder.file("suite.js", suite);

    let result = run(&folder, &file, &["test", "--no-dump", "--endpoint", &agent]);
    assert_contains(&result.stdout, "error[cluster.crashed]: dbserver1 was running");
    assert_eq!(result.code, Some(1));
}

#[test]
fn a_script_fails_if_one_of_its_servers_ends_unasked() {
    let folder = Folder::new();
    let eval = |backend: &str, code: &str| run(&folder, "", &[backend, "eval", &format!("{FUNCTIONS} {code}")]);

    for code in ["kill(9)", "kill(15)", "kill(9); server().restart(); exit(0)"] {
        assert_exit(
            &eval("--processes=1,1,0", code),
            1,
            "error[cluster.crashed]: dbserver1 (process",
        );
    }
    let by_another = r#"let code = "http::delete(`/_admin/shutdown`)";
        process::run(env::get("PROGRAM"), ["--endpoint", server().url, "eval", code]);"#;
    assert_exit(
        &eval("--embedded=1,1,0", &format!("{by_another} wait_until_down()")),
        1,
        "cluster.crashed",
    );

    let request = r#"try { http::put(server().url + "/_admin/debug/crash", "") } catch {} wait_until_down();"#;
    for (backend, code) in [
        ("--processes=1,1,0", "server().expect_down(); kill(9)"),
        ("--processes=1,1,0", "process::kill(pid(), 9); wait_until_down()"),
        ("--processes=1,1,0", request),
        ("--embedded=1,1,0", request),
        ("--simulated=1,1,0", request),
    ] {
        assert_exit(&eval(backend, code), 0, "");
    }
}

#[test]
fn an_announcement_ends_with_its_test_on_servers_of_the_runner() {
    let folder = Folder::new();
    let tests = "
        fn cluster() { #{ agents: 1, dbservers: 1, backend: `processes` } }
        fn test_a() { server().expect_down(); kill(9); server().restart(); }
        fn test_b() { server().expect_down(); }
        fn test_c() { kill(9); }";
    folder.file("a_test.rhai", [FUNCTIONS, tests].concat());

    let report = run(&folder, "", &["test", "--no-dump"]).stdout;
    assert_contains(&report, "FAILED  a_test.rhai::test_c");
    assert_contains(&report, "3 tests: 2 passed, 1 failed");
}
