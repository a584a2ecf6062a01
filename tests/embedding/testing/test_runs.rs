//! Script tests run by a host.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, mpsc};
use std::time::Duration;

use agencysh::{Cluster, Host, LaunchOptions, RunningServers, Target, TestOptions, TestRun, Verdict};
use agencysh_test_support::server::{MockServer, respond};

use crate::{TIMEOUT, endpoints_of};

/// Has one test that passes, one that fails and one that is skipped.
const SCRIPT: &str = "
    import \"assert\" as assert;
    fn cluster() { #{ agents: 1 } }
    fn test_passes() { print(\"hello\"); agency::current().set(\"Test/X\", 1); }
    fn test_fails() {
        assert::equal(agency::current().get(\"Test/X\"), 2);
    }
    fn test_is_skipped() { test::skip(\"not today\"); }
    fn tear_down_all() { agency::current().remove(\"Test\"); }
";

fn folder(files: &[(&str, &str)]) -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in files {
        std::fs::write(folder.path().join(name), text).unwrap();
    }
    folder
}

fn run(host: &Host, path: &Path) -> TestRun {
    let paths = [path.to_owned()];
    results(host.tests(&paths, TestOptions::default()))
}

/// The results of a test run, whether or not it has succeeded.
pub(crate) fn results(run: Result<TestRun, agencysh::HostError>) -> TestRun {
    run.unwrap_or_else(|error| error.test_run().unwrap().clone())
}

fn verdicts(run: &TestRun) -> Vec<(String, Verdict)> {
    run.results()
        .into_iter()
        .map(|test| (test.name, test.verdict))
        .collect()
}

fn expect_all_three(run: &TestRun) {
    let expected = [
        ("test_passes".to_owned(), Verdict::Passed),
        ("test_fails".to_owned(), Verdict::Failed),
        ("test_is_skipped".to_owned(), Verdict::Skipped),
    ];
    assert_eq!(verdicts(run), expected, "{}", run.to_json());
    assert!(!run.succeeded());
}

#[test]
fn tests_run_on_new_servers_and_on_existing_ones() {
    let folder = folder(&[("a_test.rhai", SCRIPT)]);
    for target in [Target::default(), LaunchOptions::embedded(1, 0, 0).into()] {
        expect_all_three(&run(&Host::builder().target(target).build().unwrap(), folder.path()));
    }

    let cluster = Cluster::launch(LaunchOptions::embedded(1, 0, 0)).unwrap();
    let shared = Host::builder().target(cluster.clone()).build().unwrap();
    expect_all_three(&run(&shared, folder.path()));

    let existing = RunningServers::new(endpoints_of(&shared)).unwrap();
    let existing = Host::builder().target(existing).build().unwrap();
    expect_all_three(&run(&existing, folder.path()));
}

#[test]
fn tests_run_on_the_cluster_that_the_host_was_given() {
    let cluster = Cluster::launch(LaunchOptions::embedded(1, 0, 0)).unwrap();
    cluster.agency().unwrap().set("Test/Number", 7.into()).unwrap();
    let script = r#"fn test_number() { assert::equal(agency::current().get("Test/Number"), 7); }"#;
    let folder = folder(&[("a_test.rhai", script)]);

    let run = run(&Host::builder().target(cluster).build().unwrap(), folder.path());
    assert_eq!(run.count(Verdict::Passed), 1, "{}", run.to_json());
}

#[test]
fn several_hosts_run_tests_in_parallel() {
    let folder = folder(&[("a_test.rhai", SCRIPT)]);
    std::thread::scope(|scope| {
        for _ in 0..2 {
            scope.spawn(|| expect_all_three(&run(&Host::builder().build().unwrap(), folder.path())));
        }
    });
}

#[test]
fn an_interrupted_run_undoes_its_faults_on_shared_servers() {
    let script = r#"
        fn set_up_all() { cluster::current().find("dbserver1").fail_at("point"); }
        fn test_outage() { cluster::current().find("dbserver1").suspend(); harness::interrupt(); sleep(600); }
    "#;
    let folder = folder(&[("a_test.rhai", script)]);
    let handle = std::sync::Arc::new(std::sync::OnceLock::<agencysh::InterruptHandle>::new());
    let mut harness = agencysh::rhai::Module::new();
    let in_script = handle.clone();
    harness.set_native_fn("interrupt", move || {
        in_script.wait().interrupt();
        Ok(())
    });

    let cluster = Cluster::launch(LaunchOptions::embedded(1, 1, 0)).unwrap();
    let builder = Host::builder().permissions(agencysh::Permissions::all());
    let host = builder.target(cluster).module("harness", harness).build().unwrap();
    handle.set(host.interrupt_handle()).unwrap();
    let report = run(&host, folder.path()).to_json().to_string();
    assert!(report.contains("the runner resumed dbserver1"), "{report}");

    let state = r#"let server = cluster::current().find("dbserver1"); [server.state(), server.fail_points()]"#;
    assert_eq!(
        host.eval(state).unwrap().to_json().unwrap(),
        serde_json::json!(["running", []])
    );
}

#[test]
fn a_server_that_a_file_leaves_down_is_good_again_after_the_run() {
    let script = r#"
        fn test_outage() {
            let server = cluster::current().find("dbserver1");
            server.kill();
            server.wait_until_failed();
        }
    "#;
    let folder = folder(&[("a_test.rhai", script)]);
    let cluster = Cluster::launch(LaunchOptions::embedded(1, 1, 0)).unwrap();
    let host = Host::builder().target(cluster).build().unwrap();

    let report = run(&host, folder.path()).to_json().to_string();
    assert!(
        report.contains("during cleanup, the runner restarted dbserver1"),
        "{report}"
    );
    let health = host.eval(r#"cluster::current().find("dbserver1").health()"#).unwrap();
    assert_eq!(health.to_json().unwrap(), "GOOD");
}

#[test]
fn a_server_that_hangs_does_not_keep_the_others_from_being_checked() {
    let own = Cluster::launch(LaunchOptions::embedded(1, 2, 0)).unwrap();
    let endpoints = endpoints_of(&Host::builder().target(own.clone()).build().unwrap());
    own.act("dbserver1", &agencysh::Action::Suspend).unwrap();

    let folder = folder(&[("a_test.rhai", "fn test_nothing() {}")]);
    let builder = Host::builder().permissions(agencysh::Permissions::all());
    let host = builder.target(RunningServers::new(endpoints).unwrap()).build().unwrap();
    let report = run(&host, folder.path()).to_json().to_string();
    assert!(report.contains("failure points of dbserver1 are unknown"), "{report}");
    assert!(!report.contains("failure points of dbserver2"), "{report}");
}

#[test]
fn the_cleanup_does_not_wait_for_a_server_that_was_dead_before() {
    let own = Cluster::launch(LaunchOptions::embedded(1, 2, 0)).unwrap();
    let owner = Host::builder().target(own).build().unwrap();
    let kill = r#"let server = cluster::current().find("dbserver1"); server.kill(); server.wait_until_failed();"#;
    owner.eval(kill).unwrap();

    let script = r#"fn test_a() { cluster::current().find("dbserver2").fail_at("point"); }"#;
    let folder = folder(&[("a_test.rhai", script)]);
    let builder = Host::builder().permissions(agencysh::Permissions::all());
    let builder = builder.target(RunningServers::new(endpoints_of(&owner)).unwrap());
    let report = run(&builder.build().unwrap(), folder.path()).to_json().to_string();
    assert!(report.contains("cleared the failure point point"), "{report}");
    assert!(!report.contains("not healthy"), "{report}");
}

#[test]
fn a_crash_behind_an_endpoint_fails_the_test_although_no_dbserver_is_in_reach() {
    let own = Cluster::launch(LaunchOptions::embedded(3, 0, 0)).unwrap();
    let endpoints = endpoints_of(&Host::builder().target(own.clone()).build().unwrap());
    let mut harness = agencysh::rhai::Module::new();
    harness.set_native_fn("crash", move || {
        own.act("agent2", &agencysh::Action::KILL).unwrap();
        Ok(())
    });

    let folder = folder(&[("a_test.rhai", "fn test_crash() { harness::crash(); }")]);
    let builder = Host::builder().target(RunningServers::new(endpoints).unwrap());
    let run = run(&builder.module("harness", harness).build().unwrap(), folder.path());
    let report = run.to_json().to_string();
    assert_eq!(run.count(Verdict::Failed), 1, "{report}");
    assert!(report.contains("was running and then"), "{report}");
}

#[test]
fn a_dbserver_that_is_out_of_reach_is_not_asked_for_each_test() {
    let stranger = MockServer::start(|_| respond(401, &[], ""));
    let agents = Cluster::launch(LaunchOptions::embedded(1, 0, 0)).unwrap();
    let agency = agents.agency().unwrap();
    agency.set("Plan/DBServers/PRMR-x", "none".into()).unwrap();
    agency
        .set("Current/ServersRegistered/PRMR-x/endpoint", stranger.url.clone().into())
        .unwrap();
    let owner = Host::builder().target(agents.clone()).build().unwrap();
    let heartbeat = r#"agency::current().transient([[#{ "Sync/ServerStates/PRMR-x/status": "SERVING" }]])"#;
    owner.eval(heartbeat).unwrap();

    // Another cluster of this process has a server of the same name.
    let other = Cluster::launch(LaunchOptions::embedded(1, 1, 0)).unwrap();
    let other_endpoints = endpoints_of(&Host::builder().target(other.clone()).build().unwrap());
    let mut harness = agencysh::rhai::Module::new();
    harness.set_native_fn("requests", move || {
        let builder = Host::builder().target(RunningServers::new(other_endpoints.clone()).unwrap());
        let observer = builder.permissions(agencysh::Permissions::all()).build().unwrap();
        observer
            .eval(r#"cluster::current().find("dbserver1").state()"#)
            .unwrap();
        Ok(stranger.requests().len().to_string())
    });
    let script = "
        const before = cell::create(());
        fn test_first() { global::before.set(harness::requests()); }
        fn test_second() { assert::equal(harness::requests(), global::before.get()); }
    ";
    let folder = folder(&[("a_test.rhai", script)]);
    let endpoints = endpoints_of(&owner);
    let builder = Host::builder().target(RunningServers::new(endpoints).unwrap());
    let run = run(&builder.module("harness", harness).build().unwrap(), folder.path());
    assert_eq!(run.count(Verdict::Passed), 2, "{}", run.to_json());
}

#[test]
fn a_run_on_a_served_dump_neither_cleans_up_nor_watches_the_original_servers() {
    let original = Cluster::launch(LaunchOptions::embedded(1, 2, 0)).unwrap();
    let copy = Cluster::launch(LaunchOptions::embedded(1, 0, 0)).unwrap();
    let tree = original.agency().unwrap().get("/arango").unwrap().unwrap();
    copy.agency().unwrap().set("/arango", tree).unwrap();

    let on_original = move |code: &str| {
        let builder = Host::builder().permissions(agencysh::Permissions::all());
        let host = builder.target(original.clone()).build().unwrap();
        host.eval(code).unwrap().to_json().unwrap()
    };
    let during_test = on_original.clone();
    let mut harness = agencysh::rhai::Module::new();
    harness.set_native_fn("use_original", move || {
        during_test(r#"cluster::current().find("dbserver1").fail_at("ofTheOwner")"#);
        during_test(r#"cluster::current().find("dbserver2").kill()"#);
        Ok(())
    });
    let script = r#"
        fn test_a() {
            assert::throws(|| cluster::find("dbserver2").request("GET", "/_api/version"), "http.copied_server");
            harness::use_original();
        }
    "#;
    let folder = folder(&[("a_test.rhai", script)]);
    let endpoints = endpoints_of(&Host::builder().target(copy.clone()).build().unwrap());
    let builder = Host::builder().permissions(agencysh::Permissions::all());
    let builder = builder.target(RunningServers::new(endpoints).unwrap());
    let run = run(&builder.module("harness", harness).build().unwrap(), folder.path());

    let points = on_original(r#"cluster::current().find("dbserver1").fail_points()"#);
    assert_eq!(points, serde_json::json!(["ofTheOwner"]));
    assert!(run.succeeded(), "{}", run.to_json());
}

#[test]
fn servers_are_watched_from_their_first_heartbeat_on() {
    let has_crashed = Arc::new(AtomicBool::new(false));
    let is_replaced = Arc::clone(&has_crashed);
    let server = MockServer::start(move |_| {
        let id = if is_replaced.load(Ordering::SeqCst) {
            "PRMR-y"
        } else {
            "PRMR-x"
        };
        respond(
            200,
            &[],
            &serde_json::json!({"serverInfo": {"persistedId": id}}).to_string(),
        )
    });

    let silent = Cluster::launch(LaunchOptions::embedded(1, 0, 0)).unwrap();
    let agency = silent.agency().unwrap();
    agency.set("Plan/DBServers/PRMR-x", serde_json::json!("none")).unwrap();
    agency
        .set(
            "Current/ServersRegistered/PRMR-x/endpoint",
            serde_json::json!(server.url),
        )
        .unwrap();

    let mut harness = agencysh::rhai::Module::new();
    harness.set_native_fn("crash", move || {
        has_crashed.store(true, Ordering::SeqCst);
        Ok(())
    });
    let script = r#"
        fn test_a() { agency::current().transient([[#{ "Sync/ServerStates/PRMR-x/status": "SERVING" }]]); }
        fn test_b() { harness::crash(); }
    "#;
    let folder = folder(&[("a_test.rhai", script)]);
    let endpoints = endpoints_of(&Host::builder().target(silent.clone()).build().unwrap());
    let builder = Host::builder().target(RunningServers::new(endpoints).unwrap());
    let run = run(&builder.module("harness", harness).build().unwrap(), folder.path());

    let report = run.to_json().to_string();
    assert!(report.contains("dbserver1 was running and then"), "{report}");
}

#[test]
fn results_have_failures_with_location_and_output() {
    let folder = folder(&[("a_test.rhai", SCRIPT)]);
    let run = run(&Host::builder().build().unwrap(), folder.path());
    let json = run.to_json();
    assert_eq!(
        (&json["passed"], &json["failed"], &json["skipped"]),
        (&1.into(), &1.into(), &1.into())
    );

    let tests = &json["files"][0]["tests"];
    assert_eq!(tests[0]["output"], "hello\n");
    assert_eq!(tests[1]["failures"][0]["line"], 6);
    assert_eq!(tests[1]["failures"][0]["phase"], "test");
    assert_eq!(tests[2]["skip_reason"], "not today");
    assert_eq!(json["success"], false);
}

#[test]
fn a_selection_filters_tests() {
    let folder = folder(&[("a_test.rhai", SCRIPT)]);
    let host = Host::builder().build().unwrap();
    let paths = [folder.path().to_owned()];
    let run = host.tests(&paths, TestOptions::default().filter("*_passes")).unwrap();
    assert_eq!(verdicts(&run), [("test_passes".to_owned(), Verdict::Passed)]);
    assert!(run.succeeded());
}

#[test]
fn a_missing_folder_is_an_error_and_an_empty_one_is_not() {
    let host = Host::builder().build().unwrap();
    let none = [PathBuf::from("/no/such")];
    let error = host.tests(&none, TestOptions::default()).unwrap_err();
    assert_eq!(error.kind(), "test.not_found");
    let empty = run(&host, folder(&[]).path());
    assert_eq!((empty.results().len(), empty.succeeded()), (0, false));
}

#[test]
fn options_repeat_and_limit_the_tests() {
    let folder = folder(&[
        ("a_test.rhai", "fn test_a() { throw 1 } fn test_b() { sleep(10) }"),
        ("b_test.rhai", "let"),
    ]);
    let dumps = folder.path().join("dumps");
    let options = TestOptions::default().jobs(1).seeds(2).retries(1).dumps(&dumps);
    let host = Host::builder().seed(5).build().unwrap();
    let run = results(host.tests(&[folder.path().to_owned()], options.timeout(Duration::from_secs(5))));

    let results = run.results();
    assert_eq!(Vec::from_iter(results.iter().map(|test| test.seed)), [5, 5, 6, 6]);
    assert!(results.iter().all(|test| test.verdict == Verdict::Failed));
    assert_eq!(run.to_json()["files"][0]["tests"][0]["attempts"], 2);
    assert_eq!(run.failures_outside_tests()[0].kind(), "script.syntax");
    assert!(dumps.exists());
}

#[test]
fn an_interrupt_from_another_thread_ends_all_tests() {
    let script = "fn test_a() { own::begin(); sleep(600) }\nfn test_b() {}";
    let folder = folder(&[("a_test.rhai", script), ("b_test.rhai", script)]);

    let (sender, begun) = mpsc::channel();
    let mut module = rhai::Module::new();
    module.set_native_fn("begin", move || Ok(sender.send(()).is_ok()));

    // This runs in real time, because a simulated test would reach its timeout at once.
    let host = Host::builder()
        .module("own", module)
        .target(LaunchOptions::embedded(1, 0, 0))
        .build()
        .unwrap();
    let handle = host.interrupt_handle();
    let run = std::thread::scope(|scope| {
        let run = scope.spawn(|| run(&host, folder.path()));
        begun.recv_timeout(TIMEOUT).unwrap();
        handle.interrupt();
        run.join().unwrap()
    });

    assert!(!run.succeeded());
    assert!(run.count(Verdict::Failed) >= 1, "{}", run.to_json());
    assert_eq!(run.count(Verdict::Passed), 0, "{}", run.to_json());

    // The host is still usable.
    assert_eq!(host.eval("1").unwrap().value.as_int(), Ok(1));
    let passing = self::folder(&[("a_test.rhai", "fn test_a() {}")]);
    assert!(self::run(&host, passing.path()).succeeded());
}

#[test]
fn tests_can_use_functions_and_modules_of_the_host() {
    let mut module = rhai::Module::new();
    module.set_native_fn("number", || Ok(7_i64));
    let script = "import \"mine\" as mine; fn test_a() { if mine::twice(own::number()) != 14 { throw \"no\" } }";
    let folder = folder(&[("a_test.rhai", script)]);
    let host = Host::builder()
        .module("own", module)
        .module_source("mine", "fn twice(x) { x * 2 }")
        .build()
        .unwrap();
    let run = run(&host, folder.path());
    assert!(run.succeeded(), "{}", run.to_json());
}

#[test]
fn a_server_that_goes_between_two_runs_fails_the_first_test_of_the_second() {
    let folder = folder(&[("a_test.rhai", "fn test_first() {} fn test_second() {}")]);
    let options = serde_json::json!({
        "agents": 1, "dbservers": 2, "root": folder.path().join("cluster"), "program": env!("CARGO_BIN_EXE_agencysh"),
    });
    let servers = Cluster::launch(LaunchOptions::from_json(&options).unwrap()).unwrap();
    let owner = Host::builder().permissions(agencysh::Permissions::all());
    let owner = owner.target(servers.clone()).build().unwrap();

    let targets = [
        ("dbserver1", RunningServers::new(endpoints_of(&owner))),
        (
            "dbserver2",
            RunningServers::from_topology(folder.path().join("cluster/topology.json")),
        ),
    ];
    for (server, target) in targets {
        let host = Host::builder().target(target.unwrap()).build().unwrap();
        let test = folder.path().join("a_test.rhai");
        assert!(run(&host, &test).succeeded(), "{server}");

        let crash = format!(
            "let server = cluster::current().find(`{server}`);
            process::run(`sh`, [`-c`, `kill -9 ` + server.status().pid]);
            wait::poll(|| server.state() == `crashed`)"
        );
        owner.eval(&crash).unwrap();
        let found = verdicts(&run(&host, &test)).into_iter().map(|(_, verdict)| verdict);
        assert_eq!(Vec::from_iter(found), [Verdict::Failed, Verdict::Passed], "{server}");
    }

    // This host has never seen the two running.
    let late = RunningServers::from_topology(folder.path().join("cluster/topology.json")).unwrap();
    let late = Host::builder().target(late).build().unwrap();
    assert!(run(&late, &folder.path().join("a_test.rhai")).succeeded());
}
