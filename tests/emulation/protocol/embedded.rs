//! The embedded agency in Rust.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::{Duration, Instant};

use agencysh::unstable::launch_cluster;
use agencysh_cluster::{ClusterError, LaunchError, LaunchOptions};
use serde_json::{Value, json};

use crate::protocol::support::Agency;
use crate::wait::wait_closed;

#[test]
fn the_agency_starts_with_the_initial_tree() {
    let cluster = launch_cluster(LaunchOptions::embedded(1, 0, 0)).unwrap();
    let agency = cluster.agency().unwrap();
    let tree = agency.get("/arango").unwrap().unwrap();
    assert_eq!(tree["Plan"]["Version"], json!(1));
    assert_eq!(tree["Current"]["ServersRegistered"], json!({ "Version": 1 }));
    assert_eq!(tree["Sync"]["HeartbeatIntervalMs"], json!(1000));
    assert_eq!(tree["Target"]["NumberOfDBServers"], Value::Null);
    assert_eq!(tree["Target"]["Lock"], json!("UNLOCKED"));
    assert_eq!(tree["Supervision"]["Health"], json!({}));

    let mut keys: Vec<&String> = tree.as_object().unwrap().keys().collect();
    keys.sort();
    let expected = [
        "Agency",
        "Cluster",
        "Current",
        "InitDone",
        "Plan",
        "Supervision",
        "Sync",
        "Target",
    ];
    assert_eq!(keys, expected);
    assert_eq!(agency.increment("Plan/Version", 1).unwrap(), 2);
}

#[test]
fn the_number_of_agents_must_be_odd() {
    for agents in [0, 2, 4] {
        let rejected = launch_cluster(LaunchOptions::embedded(agents, 0, 0));
        assert!(
            matches!(rejected, Err(ClusterError::Options(LaunchError::AgencySize { .. }))),
            "{rejected:?}"
        );
    }
}

#[test]
fn it_can_be_used_within_another_runtime() {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(async {
        let agency = launch_cluster(LaunchOptions::embedded(3, 0, 0)).unwrap();
        agency.stop("agent2").unwrap();
        let again = agency.stop("agent2");
        assert!(matches!(again, Err(ClusterError::WrongState { .. })));
        drop(agency);
        launch_cluster(LaunchOptions::embedded(1, 0, 0))
            .unwrap()
            .shutdown()
            .unwrap();
    });
}

#[test]
fn dropping_it_aborts_pending_requests() {
    let agency = Agency::start(3);
    let connect = |url: &String| TcpStream::connect(url.trim_start_matches("http://")).unwrap();
    let mut poll = connect(&agency.leader());
    let idle: Vec<TcpStream> = agency.cluster.agent_urls().unwrap().iter().map(connect).collect();
    poll.write_all(b"GET /_api/agency/poll?index=99999 HTTP/1.1\r\nHost: x\r\n\r\n")
        .unwrap();

    // After another round trip, the poll has most likely arrived.
    agency.commit_index();
    let begin = Instant::now();
    drop(agency);
    assert!(begin.elapsed() < Duration::from_secs(10), "{:?}", begin.elapsed());

    let mut response = String::new();
    let _ = poll.read_to_string(&mut response);
    assert!(
        response.is_empty() || response.starts_with("HTTP/1.1 503"),
        "{response}"
    );
    idle.into_iter().for_each(wait_closed);
}
