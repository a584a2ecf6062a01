//! Dumps created by scripts.

use std::time::Duration;

use agencysh::unstable::launch_cluster;
use agencysh::{Host, HostBuilder, Permissions, Script};
use agencysh_cluster::LaunchOptions;

use crate::dump::support::mock_agent;
use crate::files::file_names;
use crate::mock_network::MockNetwork;
use crate::server::{MockResponse, MockServer};

fn host() -> HostBuilder {
    Host::builder().permissions(Permissions::all())
}

/// Runs a script with a folder `dir` and an agency `a` in scope.
fn run(host: &Host, folder: &tempfile::TempDir, url: &str, script: &str) -> Result<String, String> {
    let text = format!(
        "let dir = {:?}; let a = agency::connect(#{{ endpoints: [{url:?}] }});\n{script}",
        folder.path().to_string_lossy()
    );
    match host.run(Script::text("test", &text)) {
        Ok(outcome) => Ok(outcome.value.to_string()),
        Err(error) => Err(format!("{}: {error}", error.kind())),
    }
}

/// Spec: M72
#[test]
fn a_dump_is_created_after_the_scripts_deadline_which_stays_in_force() {
    let server = mock_agent("{}", "{}", "{}");
    let folder = tempfile::tempdir().unwrap();
    let result = run(
        &host().build().unwrap(),
        &folder,
        &server.url,
        r#"
        time::set_deadline(0.01);
        // This throws if the deadline has already passed.
        try { sleep(60); } catch {}
        let kind = "";
        try { dump::agency(a, #{ output: dir }); } catch (error) { kind = error.kind; }
        let taken = dump::if_not_yet(a, "test_failed", #{ output: dir, test: "late" });
        let passed = time::set_deadline(0);
        `${kind} ${taken.files.len()} ${passed}`
        "#,
    );
    assert_eq!(result.unwrap(), "deadline.script 4 true");
    assert_eq!(file_names(folder.path()), ["agencydump_0.zip"]);
}

/// Spec: M72
#[test]
fn a_dump_takes_at_most_a_tenth_of_the_test_timeout() {
    let network = MockNetwork::new();
    let silent = network.serve(|_| MockResponse::Hang);
    let folder = tempfile::tempdir().unwrap();
    let script = r#"
        let taken = dump::if_not_yet(a, "forced", #{ output: dir, one_test_timeout: 50 });
        `${taken.errors.len()} ${taken.errors[0].kind}`
    "#;

    let result = run(&network.host().build().unwrap(), &folder, &silent.url, script).unwrap();
    assert_eq!(network.elapsed(), Duration::from_secs(5));
    assert!(result.starts_with("3 "), "{result}");
    assert_eq!(file_names(folder.path()), ["agencydump_0.zip"]);
}

/// Spec: M72
#[test]
fn the_deadline_of_the_run_ends_a_dump() {
    let silent = MockServer::start(|_| MockResponse::Hang);
    let folder = tempfile::tempdir().unwrap();
    let host = host().deadline(Duration::from_millis(700)).build().unwrap();
    let script = r#"try { dump::if_not_yet(a, "forced", #{ output: dir }) } catch { "caught" }"#;
    let error = run(&host, &folder, &silent.url, script).unwrap_err();
    assert!(error.contains("deadline has passed"), "{error}");
    assert!(file_names(folder.path()).is_empty());
}

/// Spec: M73
#[test]
fn a_disabled_dump_sends_and_writes_nothing() {
    let server = mock_agent("{}", "{}", "{}");
    let folder = tempfile::tempdir().unwrap();
    let script = r#"
        let off = #{ output: dir, dump_agency_on_error: false };
        [dump::if_not_yet(a, "shutdown", off),
         dump::if_not_yet(a, "forced", off),
         dump::if_not_yet(a, "test_failed", off),
         dump::if_not_yet(a, "shutdown", #{ output: dir, dump_agency_on_shutdown: false })] == [(), (), (), ()]
    "#;
    assert_eq!(
        run(&host().build().unwrap(), &folder, &server.url, script).unwrap(),
        "true"
    );
    assert!(server.requests().is_empty());
    assert!(file_names(folder.path()).is_empty());
}

/// Spec: MD102
#[test]
fn there_is_one_dump_per_reason_and_failed_test() {
    let server = mock_agent("{}", "{}", "{}");
    let folder = tempfile::tempdir().unwrap();
    let script = r#"
        let made = 0;
        for round in 0..2 {
            for what in [["shutdown", ""], ["forced", ""], ["test_failed", "a"], ["test_failed", "b"]] {
                if dump::if_not_yet(a, what[0], #{ output: dir, test: what[1] }) != () { made += 1; }
            }
        }
        made
    "#;
    assert_eq!(
        run(&host().build().unwrap(), &folder, &server.url, script).unwrap(),
        "4"
    );
    assert_eq!(file_names(folder.path()).len(), 4);
}

/// Spec: M70
#[test]
fn dumps_of_two_clusters_have_different_names() {
    let folder = tempfile::tempdir().unwrap();
    let host = host().target(LaunchOptions::embedded(1, 0, 0)).build().unwrap();
    let script = r#"
        let other = cluster::launch(#{ agents: 1, backend: "embedded", output_directory: dir });
        let first = dump::agency(cluster::current(), #{ output: dir });
        let second = dump::agency(other);
        let third = dump::agency(other.agency(), #{ output: dir, number: other.number });
        [first.archive == `${dir}/agencydump_${cluster::current().number}.zip`,
         second.archive == `${dir}/agencydump_${other.number}.zip`,
         third.archive == `${dir}/agencydump_${other.number}_1.zip`]
    "#;

    let result = run(&host, &folder, "http://127.0.0.1:1", script).unwrap();
    assert_eq!(result, "[true, true, true]");
    assert_eq!(file_names(folder.path()).len(), 3);
}

/// Spec: M71
#[test]
fn crashed_agents_are_skipped_with_the_reason() {
    let folder = tempfile::tempdir().unwrap();
    let host = host()
        .target(LaunchOptions::simulated(3, 0, 0))
        .seed(1)
        .build()
        .unwrap();
    let script = r#"
        agency::current().leader();
        cluster::current().find("agent2").kill();
        let taken = dump::agency(agency::current(), #{ output: dir });
        let agents = dump::open(taken.archive).agents();
        `${taken.skipped[0].agent} ${agents[1].state} ${agents[1].exit} ${taken.errors.len()} ${taken.files.len()}`
    "#;

    let result = run(&host, &folder, "http://127.0.0.1:1", script).unwrap();
    assert_eq!(result, "agent2 dead signal 9 0 7");
}

#[test]
fn invalid_arguments_are_rejected_before_any_request() {
    let server = mock_agent("{}", "{}", "{}");
    let folder = tempfile::tempdir().unwrap();
    let host = host().build().unwrap();

    for (script, part) in [
        ("dump::agency(a, #{ outptu: dir })", "did you mean 'output'"),
        ("dump::agency(a, #{ format: \"tar\" })", "zip, gzip or json"),
        ("dump::agency(a, #{ number: -1 })", "negative"),
        ("dump::agency(7)", "Cluster or an Agency"),
        ("dump::if_not_yet(a, \"boredom\")", "shutdown, test_failed or forced"),
        (
            "dump::if_not_yet(a, \"forced\", #{ reason: 1 })",
            "unknown option 'reason'",
        ),
        ("dump::diff(1, 2)", "a path or the result of dump::agency"),
        ("dump::open(dir + \"/none\")", "cannot read the dump"),
    ] {
        let error = run(&host, &folder, &server.url, script).unwrap_err();
        assert!(error.contains(part), "{script}: {error}");
    }

    assert!(server.requests().is_empty());
}

#[test]
fn dumps_need_the_file_permission() {
    let server = mock_agent("{}", "{}", "{}");
    let folder = tempfile::tempdir().unwrap();
    let permissions = Permissions::none().allow(agencysh::Permission::Network);
    let host = Host::builder().permissions(permissions).build().unwrap();

    for script in ["dump::agency(a, #{ output: dir })", "dump::open(dir + \"/x\")"] {
        let error = run(&host, &folder, &server.url, script).unwrap_err();
        assert!(error.starts_with("permission.files"), "{error}");
    }
    assert!(file_names(folder.path()).is_empty());
}

#[test]
fn read_only_runs_may_create_dumps() {
    let agency = launch_cluster(LaunchOptions::embedded(1, 0, 0)).unwrap();
    let folder = tempfile::tempdir().unwrap();
    let host = host().permissions(Permissions::all().read_only()).build().unwrap();
    let script = "dump::agency(a, #{ output: dir }).errors.len()";
    assert_eq!(
        run(&host, &folder, &agency.agent_urls().unwrap()[0], script).unwrap(),
        "0"
    );
}
