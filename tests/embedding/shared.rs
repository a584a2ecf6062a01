//! One cluster shared by several hosts.

use std::time::Duration;

use agencysh::{Action, Cluster, Fault, Host, LaunchOptions, Permission, Permissions, RunningServers, State};
use serde_json::json;

use crate::eval_json;
use crate::wait::{wait_closed, wait_for};

fn host(cluster: &Cluster) -> Host {
    Host::builder().target(cluster.clone()).build().unwrap()
}

#[test]
fn the_program_isolates_the_leader_and_takes_a_dump() {
    let cluster = Cluster::launch(LaunchOptions::simulated(3, 0, 0).with_seed(1)).unwrap();
    let agency = cluster.agency().unwrap();
    let leader = agency.leader().unwrap().id;

    cluster.inject(Fault::Partition(vec![vec![leader.clone()]])).unwrap();
    assert!(agency.write(&json!([{ "Test": 1 }])).unwrap().is_some());
    assert_ne!(agency.leader().unwrap().id, leader);
    agency.remove("Test").unwrap();

    let limited = agency.with_deadline(Duration::from_secs(5));
    let error = limited.wait_until("Test", Duration::MAX, |value| value.is_some());
    assert!(error.unwrap_err().is_deadline());

    let folder = tempfile::tempdir().unwrap();
    let archive = cluster.dump(folder.path()).unwrap();
    assert!(archive.starts_with(folder.path()), "{}", archive.display());
    assert!(std::fs::read(&archive).unwrap().starts_with(b"PK"));
}

#[test]
fn running_servers_get_their_secret_and_their_authority() {
    let folder = tempfile::tempdir().unwrap();
    let root = folder.path().join("root");
    let secret = folder.path().join("secret");
    std::fs::write(&secret, "sesame").unwrap();
    let options = json!({
        "agents": 1, "tls": true, "jwt_secret_file": secret, "root": root, "output_directory": folder.path(),
        "program": env!("CARGO_BIN_EXE_agencysh"), "dump_agency_on_shutdown": false,
    });
    let cluster = Cluster::launch(LaunchOptions::from_json(&options).unwrap()).unwrap();

    let topology = std::fs::read(root.join("topology.json")).unwrap();
    let topology: serde_json::Value = serde_json::from_slice(&topology).unwrap();
    let servers = RunningServers::new([&cluster.servers().unwrap()[0].endpoint]).unwrap();
    let servers = servers.ca_file(topology["ca_file"].as_str().unwrap());
    let read = |servers: RunningServers| Host::builder().target(servers).build()?.agency()?.get("x");
    assert_eq!(read(servers.clone().jwt_secret_file(&secret).unwrap()).unwrap(), None);
    let error = read(servers.user("root", "wrong")).unwrap_err();
    assert!(error.message().contains("agents have no users"), "{error}");
}

#[test]
fn a_deadline_of_one_host_does_not_affect_the_others() {
    let cluster = Cluster::launch(LaunchOptions::embedded(1, 0, 0)).unwrap();
    let limited = Host::builder()
        .target(cluster.clone())
        .deadline(Duration::from_millis(200))
        .build()
        .unwrap();
    let patient = host(&cluster);

    std::thread::scope(|scope| {
        let waiting = scope.spawn(|| {
            let code = "let a = agency::current(); a.wait_until(\"Test/Ready\", |v| v == true); a.get(\"Test/Ready\")";
            eval_json(&patient, code)
        });
        let wait = "agency::current().wait_until(\"Test/Never\", |v| v == true)";
        assert!(limited.eval(wait).unwrap_err().is_deadline());
        limited.interrupt_handle().interrupt();
        cluster.agency().unwrap().set("Test/Ready", json!(true)).unwrap();
        assert_eq!(waiting.join().unwrap(), true);
    });

    // On a busy machine even this run can reach its own deadline.
    let read = "agency::current().get(\"Test/Ready\")";
    let outcome = wait_for("a run within its deadline", || limited.eval(read).ok());
    assert_eq!(outcome.to_json().unwrap(), true);
}

#[test]
fn a_shared_cluster_ends_with_its_last_user() {
    let cluster = Cluster::launch(LaunchOptions::embedded(1, 0, 0)).unwrap();
    let host = host(&cluster);
    let endpoint = cluster.servers().unwrap()[0].endpoint.clone();
    let connection = std::net::TcpStream::connect(endpoint.trim_start_matches("tcp://")).unwrap();

    drop(cluster);
    assert_eq!(eval_json(&host, "agency::current().agents().len()"), 1);
    drop(host);
    wait_closed(connection);
}

#[test]
fn scripts_and_the_program_control_the_same_servers() {
    let cluster = Cluster::launch(LaunchOptions::simulated(3, 0, 0).with_seed(1)).unwrap();
    let host = Host::builder()
        .target(cluster.clone())
        .permissions(Permissions::none().allow(Permission::Processes))
        .build()
        .unwrap();

    let leader = cluster.agency().unwrap().leader().unwrap().id;
    cluster.act(&leader, &Action::KILL).unwrap();
    let states = "cluster::current().servers().map(|server| server.state())";
    let states = eval_json(&host, states);
    let stopped = states
        .as_array()
        .unwrap()
        .iter()
        .filter(|state| *state == "stopped")
        .count();
    assert_eq!(stopped, 1, "{states}");

    host.eval(&format!("cluster::current().find(\"{leader}\").restart()"))
        .unwrap();
    let servers = host.cluster().unwrap().servers().unwrap();
    assert!(
        servers.iter().all(|server| server.state == State::Running),
        "{servers:?}"
    );
}
