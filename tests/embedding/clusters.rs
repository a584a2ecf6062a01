//! Clusters without scripts: simulated, embedded, in processes, and attached.

use std::path::Path;
use std::time::SystemTime;

use agencysh::unstable::launch_cluster;
use agencysh::{Host, HostError, State};
use agencysh_client::http::Request;
use agencysh_cluster::{BackendKind, Cluster, LaunchOptions};
use serde_json::json;

use crate::{eval_json, wait_until};

/// Options for agents in processes of the program under test.
fn processes(folder: &Path, agents: usize) -> LaunchOptions {
    LaunchOptions {
        agents,
        program: Some(env!("CARGO_BIN_EXE_agencysh").into()),
        root: Some(folder.join("cluster")),
        output_directory: folder.join("out"),
        dump_agency_on_shutdown: false,
        ..LaunchOptions::default()
    }
}

fn state_of(cluster: &Cluster, name: &str) -> State {
    cluster.find(name).unwrap().state
}

#[test]
fn an_embedded_cluster_has_no_files_and_no_seed() {
    let cluster = launch_cluster(LaunchOptions::embedded(1, 0, 0)).unwrap();
    let backend = cluster.backend();
    assert_eq!(
        (backend.kind(), backend.root(), cluster.seed()),
        (BackendKind::Embedded, None, None)
    );
}

#[test]
fn the_record_and_the_responses_name_what_is_unsupported() {
    let cluster = launch_cluster(LaunchOptions::simulated(1, 1, 1).with_seed(1)).unwrap();
    let dbserver = cluster.find("dbserver1").unwrap().id.unwrap();
    let forwarded = format!("/_admin/debug/failat/%C3%A4%25?serverId={dbserver}");
    let query = Request::new("POST", "/_api/cursor").body(r#"{"query": "RETURN SUM([])"}"#);
    let point = Some("the failure point \"ä%\"");

    for (request, expected) in [
        (
            Request::new("POST", "/_db/_system/_api/view?a=1"),
            Some("POST /_api/view"),
        ),
        (
            Request::new("POST", "/nothing").header("x-arango-async", "store"),
            Some("POST /nothing"),
        ),
        (Request::new("GET", "/_api/agency/config"), None),
        (query, Some("the function SUM() in AQL")),
        (
            Request::new("PUT", "/_admin/debug/failat/LogicalCollection::read"),
            None,
        ),
        (Request::new("PUT", &forwarded), point),
    ] {
        let start = SystemTime::now();
        cluster.send("coordinator1", request).unwrap();
        assert_eq!(Vec::from_iter(cluster.unsupported_since(start)), expected.as_slice());
        assert_eq!(
            Vec::from_iter(agencysh_client::unsupported::take(cluster.control())),
            expected.as_slice()
        );
    }

    let active = || Vec::from_iter(cluster.unsupported_since(SystemTime::now()));
    assert_eq!(active(), point.as_slice());
    cluster
        .send("dbserver1", Request::new("DELETE", "/_admin/debug/failat"))
        .unwrap();
    assert!(active().is_empty());

    cluster.send("coordinator1", Request::new("PUT", &forwarded)).unwrap();
    cluster.restart("dbserver1").unwrap();
    assert!(active().is_empty());
}

#[test]
fn what_is_unsupported_outlasts_a_server_process() {
    let folder = tempfile::tempdir().unwrap();
    let start = SystemTime::now();
    let mut options = processes(folder.path(), 1);
    options
        .arguments
        .insert("agent".into(), vec!["--query.tracking=false".into()]);
    let cluster = launch_cluster(options).unwrap();
    let option = "the server option --query.tracking";

    cluster
        .send("agent1", Request::new("PUT", "/_admin/debug/failat/x"))
        .unwrap();
    cluster.kill("agent1").unwrap();
    cluster.restart("agent1").unwrap();
    assert_eq!(
        Vec::from_iter(cluster.unsupported_since(start)),
        ["the failure point \"x\"", option]
    );
    assert_eq!(Vec::from_iter(cluster.unsupported_since(SystemTime::now())), [option]);
}

#[test]
fn servers_that_are_stopped_on_purpose_have_not_crashed() {
    let cluster = launch_cluster(LaunchOptions::simulated(3, 0, 0).with_seed(1)).unwrap();
    cluster.stop("agent2").unwrap();
    assert_eq!(state_of(&cluster, "agent2"), State::Stopped);
    cluster.restart("agent2").unwrap();
    cluster.kill("agent3").unwrap();
    assert!(cluster.crashes().unwrap().is_empty());

    let unknown = cluster.kill("agent9").unwrap_err();
    assert!(unknown.to_string().contains("agent1"), "{unknown}");

    cluster.shutdown().unwrap();
    let servers = cluster.servers().unwrap();
    assert!(servers.iter().all(|server| server.state == State::Stopped));
    cluster.shutdown().unwrap();
    assert_eq!(cluster.kill("agent1").unwrap_err().kind(), "cluster.wrong_state");
}

#[test]
fn agents_in_processes_are_killed_restarted_and_stopped() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = launch_cluster(processes(folder.path(), 3)).unwrap();
    assert_eq!(cluster.backend().kind(), BackendKind::Processes);
    assert_eq!(cluster.backend().root(), Some(folder.path().join("cluster")));

    let agency = cluster.agency().unwrap();
    agency.set("Test/Number", json!(1)).unwrap();
    let leader = agency.leader().unwrap().id;
    cluster.kill(&leader).unwrap();
    agency.increment("Test/Number", 1).unwrap();
    assert_ne!(agency.leader().unwrap().id, leader);

    cluster.restart(&leader).unwrap();
    wait_until("healthy agents", || agency.health().is_ok_and(|health| health.healthy));
    let host = Host::builder().target(cluster.clone()).build().unwrap();
    assert_eq!(eval_json(&host, "agency::current().get(\"Test/Number\")"), 2);

    let pids: Vec<i64> = cluster
        .servers()
        .unwrap()
        .iter()
        .filter_map(|server| server.pid)
        .collect();
    assert_eq!(pids.len(), 3);
    assert!(pids.iter().all(|pid| *pid != i64::from(std::process::id())));

    cluster.shutdown().unwrap();
    assert!(
        cluster
            .servers()
            .unwrap()
            .iter()
            .all(|server| server.state == State::Stopped)
    );
}

#[test]
fn an_attached_cluster_outlives_its_handle() {
    let folder = tempfile::tempdir().unwrap();
    let owner = launch_cluster(processes(folder.path(), 1)).unwrap();
    let topology = folder.path().join("cluster/topology.json");
    let adopted = Cluster::adopt(&topology).unwrap();
    assert_eq!(adopted.backend().kind(), BackendKind::Attached);

    adopted.agency().unwrap().set("Test/By", json!("guest")).unwrap();
    assert_eq!(owner.agency().unwrap().get("Test/By").unwrap(), Some(json!("guest")));

    // An attached handle controls the processes as well.
    adopted.suspend("agent1").unwrap();
    assert_eq!(state_of(&owner, "agent1"), State::Suspended);

    adopted.resume("agent1").unwrap();
    drop(adopted);
    assert_eq!(state_of(&owner, "agent1"), State::Running);
    owner.shutdown().unwrap();
}

#[test]
fn a_restart_through_a_topology_file_hides_no_crash() {
    let folder = tempfile::tempdir().unwrap();
    let owner = launch_cluster(processes(folder.path(), 1)).unwrap();
    let adopted = Cluster::adopt(folder.path().join("cluster/topology.json")).unwrap();

    let pid = owner.find("agent1").unwrap().pid.unwrap();
    nix::sys::signal::kill(
        nix::unistd::Pid::from_raw(pid.try_into().unwrap()),
        nix::sys::signal::SIGKILL,
    )
    .unwrap();
    wait_until("the crash", || state_of(&owner, "agent1") == State::Crashed);

    adopted.restart("agent1").unwrap();
    assert_eq!(adopted.crashes().unwrap().len(), 1);
}

#[test]
fn invalid_clusters_are_rejected() {
    let missing = HostError::from(Cluster::adopt("/no/such/topology.json").unwrap_err());
    assert!(
        missing.report().contains("/no/such/topology.json"),
        "{}",
        missing.report()
    );

    let folder = tempfile::tempdir().unwrap();
    let program = Some("/no/such/program".into());
    let options = LaunchOptions {
        program,
        ..processes(folder.path(), 1)
    };
    let error = HostError::from(launch_cluster(options).unwrap_err());
    assert!(error.report().contains("/no/such/program"), "{}", error.report());
}

#[test]
fn an_embedding_program_is_never_started_in_place_of_agencysh() {
    let options = agencysh::LaunchOptions::from_json(&serde_json::json!({})).unwrap();
    let builder = Host::builder().permissions(agencysh::Permissions::all());
    let host = builder.target(options.clone()).build().unwrap();

    for error in [
        agencysh::Cluster::launch(options).unwrap_err(),
        host.eval("agency::current()").unwrap_err(),
        host.eval("cluster::launch(#{})").unwrap_err(),
        host.eval(r#"process::start_script("worker.rhai")"#).unwrap_err(),
    ] {
        assert!(error.report().contains("AGENCYSH_PROGRAM"), "{}", error.report());
    }
}

#[test]
fn changes_from_several_threads_take_turns() {
    let cluster = launch_cluster(LaunchOptions::embedded(1, 1, 0)).unwrap();
    std::thread::scope(|scope| {
        for _ in 0..3 {
            scope.spawn(|| cluster.add_dbserver().unwrap());
            scope.spawn(|| cluster.restart("dbserver1").unwrap());
        }
    });
    assert_eq!(cluster.servers_with(agencysh::Role::DbServer).unwrap().len(), 4);
}
