//! Network partitions between emulated servers.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use agencysh::AgencyClient;
use agencysh::client::ClientOptions;
use agencysh::deadline::Deadline;
use agencysh::emulator::{ClusterConfig, ClusterSize, EmbeddedCluster, EmulatorError};
use agencysh::http::Endpoint;
use serde_json::{Value, json};

use crate::cluster::recorder::Recorder;
use crate::cluster::support::{TestCluster, wait_for, wait_until};

fn groups(groups: &[&[&str]]) -> Vec<Vec<String>> {
    groups.iter().map(|group| group.iter().map(|&name| name.to_owned()).collect()).collect()
}

fn partition(cluster: &TestCluster, named: &[&[&str]]) {
    cluster.embedded.partition(&groups(named)).unwrap();
}

/// Returns the leader that an agent knows; empty without one.
fn leader_of(cluster: &TestCluster, agent: &str) -> String {
    let response = cluster.send_to(agent, "GET", "/_api/agency/config", None);
    response.body["leaderId"].as_str().unwrap_or_default().to_owned()
}

/// Returns the committed value of `/arango/Test` on one agent.
fn stored(cluster: &TestCluster, agent: &str) -> Value {
    let response = cluster.send_to(agent, "GET", "/_api/agency/stores", None);
    response.body["read_db"][0]["arango"]["Test"].clone()
}

/// Sends a write to one agent and returns the status.
fn write_to(cluster: &TestCluster, agent: &str, key: &str) -> u16 {
    let path = format!("/arango/Test/{key}");
    let body = json!([[{ path: { "op": "set", "new": 1 } }]]);
    cluster.send_to(agent, "POST", "/_api/agency/write", Some(body)).status
}

#[test]
fn a_leader_in_a_minority_partition_is_replaced_and_its_uncommitted_writes_are_lost() {
    let cluster = TestCluster::start(ClusterSize { agents: 5, dbservers: 1, coordinators: 0 });
    let agents = cluster.embedded.agency().agent_ids();
    let old = wait_for("a leader", || cluster.embedded.agency().leader_id());
    let companion = agents.iter().find(|id| **id != old).unwrap();
    let many: Vec<&String> = agents.iter().filter(|id| **id != old && *id != companion).collect();
    partition(&cluster, &[&[&old, companion]]);
    assert_ne!(write_to(&cluster, &old, "lost"), 200, "acknowledged without a majority");
    wait_until("another leader of the majority", || {
        let leader = leader_of(&cluster, many[0]);
        let agreed = many.iter().all(|agent| leader_of(&cluster, agent) == leader);
        agreed && many.contains(&&leader)
    });
    wait_until("resignation of the old leader", || leader_of(&cluster, &old).is_empty());
    // the leader of the majority may change again
    wait_until("a write", || many.iter().any(|agent| write_to(&cluster, agent, "kept") == 200));
    assert_eq!(stored(&cluster, &old), Value::Null);
    // servers in the majority partition find the new leader
    wait_for("a heartbeat", || {
        let path = format!("/arango/Sync/ServerStates/{}", cluster.dbservers()[0]);
        let body = json!([[path]]);
        let new = cluster.embedded.agency().leader_id()?;
        let response = cluster.send_to(&new, "POST", "/_api/agency/transient", Some(body));
        response.body[0].pointer(&path).map(drop)
    });
    cluster.embedded.heal();
    wait_until("all agents in sync", || {
        let leader = leader_of(&cluster, &old);
        let agreed = |agent: &String| {
            leader_of(&cluster, agent) == leader && stored(&cluster, agent) == json!({ "kept": 1 })
        };
        !leader.is_empty() && agents.iter().all(agreed)
    });
    assert_eq!(cluster.client.get("Test").unwrap(), Some(json!({ "kept": 1 })));
}

/// Increments a counter until `ends` is set. Returns the numbers of acknowledged and of failed increments.
fn count(client: &AgencyClient, path: &str, ends: &AtomicBool) -> (u64, u64) {
    let (mut sure, mut unsure) = (0, 0);
    while !ends.load(Ordering::SeqCst) {
        match client.increment(path, 1) {
            Ok(_) => sure += 1,
            Err(_) => unsure += 1,
        }
    }
    (sure, unsure)
}

#[test]
fn acknowledged_writes_survive_random_partitions() {
    const ROUNDS: usize = 12;
    let cluster = EmbeddedCluster::start(ClusterSize::agents(3)).unwrap();
    let agency = cluster.agency();
    let client = |timeout| {
        let endpoints = agency.endpoints();
        let endpoints = endpoints.iter().map(|url| Endpoint::parse(url).unwrap()).collect();
        let options = ClientOptions { endpoints, timeout, ..ClientOptions::default() };
        AgencyClient::new(options, Deadline::default()).unwrap()
    };
    let clients = [100, 1000, 3000].map(|millis| client(Duration::from_millis(millis)));
    let (ends, ids) = (AtomicBool::new(false), agency.agent_ids());
    let counts: Vec<(u64, u64)> = std::thread::scope(|scope| {
        let counting: Vec<_> = clients
            .iter()
            .enumerate()
            .map(|(number, client)| {
                let ends = &ends;
                scope.spawn(move || count(client, &format!("Test/{number}"), ends))
            })
            .collect();
        for round in 0..ROUNDS {
            let leader = agency.leader_id().unwrap_or_else(|| ids[0].clone());
            match round % 4 {
                0 => cluster.partition(&[vec![leader]]).unwrap(),
                1 => cluster.partition(&[vec![ids[round % 3].clone()]]).unwrap(),
                2 => cluster
                    .partition(&ids.chunks(1).map(<[_]>::to_vec).collect::<Vec<_>>())
                    .unwrap(),
                _ => cluster.heal(),
            }
            // some partitions are too short for an election
            std::thread::sleep(Duration::from_millis([50, 400, 1500][round % 3]));
        }
        ends.store(true, Ordering::SeqCst);
        counting.into_iter().map(|client| client.join().unwrap()).collect()
    });
    let test = client(Duration::from_secs(60)).get("Test").unwrap().unwrap();
    // on a busy machine the shortest timeout may never be sufficient
    assert!(counts.iter().any(|(sure, _)| *sure > 0), "{counts:?}");
    for (number, (sure, unsure)) in counts.into_iter().enumerate() {
        let counted = test[number.to_string()].as_u64().unwrap_or(0);
        let message = format!("{counted}: {sure} acknowledged, {unsure} not");
        assert!((sure..=sure + unsure).contains(&counted), "{message}");
    }
}

#[test]
fn a_dbserver_partitioned_from_the_agents_fails_and_recovers() {
    let cluster = TestCluster::with_members(2, 0);
    let server = cluster.dbservers()[0].clone();
    let known = || {
        let response = cluster.send_to(&server, "GET", "/_admin/status", None);
        response.body["serverInfo"]["rebootId"].clone()
    };
    let recorder = Recorder::start(&cluster.client);
    partition(&cluster, &[&["dbserver1"]]);
    cluster.client.set(&format!("Current/ServersKnown/{server}/rebootId"), json!(9)).unwrap();
    cluster.wait_status(&server, "FAILED");
    let values = recorder.values(&format!("/arango/Supervision/Health/{server}/Status"));
    assert!(values.ends_with(&[json!("BAD"), json!("FAILED")]), "{values:?}");
    cluster.wait_status(&cluster.dbservers()[1], "GOOD");
    // it still responds to clients, with an outdated state
    assert_eq!(known(), json!(1));
    cluster.embedded.heal();
    cluster.wait_status(&server, "GOOD");
    wait_until("the updated state", || known().as_u64() >= Some(9));
}

#[test]
fn a_second_partition_replaces_the_first() {
    let cluster = TestCluster::with_members(1, 1);
    let (server, coordinator) = (cluster.dbservers()[0].clone(), cluster.coordinator());
    partition(&cluster, &[&[&coordinator]]);
    cluster.wait_status(&coordinator, "FAILED");
    cluster.wait_status(&server, "GOOD");
    assert_eq!(cluster.send_to_coordinator("GET", "/_api/version", None).status, 200);
    // the request may be retried later, so it must be harmless
    let (off, soon) = (json!("off"), Duration::from_millis(300));
    let response =
        cluster.send_to_coordinator_within("PUT", "/_admin/cluster/maintenance", off, soon);
    assert!(
        response.is_none_or(|response| response.status != 200),
        "the agency received the request"
    );
    partition(&cluster, &[&["dbserver1"]]);
    cluster.wait_status(&coordinator, "GOOD");
    cluster.wait_status(&server, "FAILED");
    let response =
        cluster.send_to_coordinator("PUT", "/_admin/cluster/maintenance", Some(json!("off")));
    assert_eq!(response.status, 200, "{response:?}");
    cluster.embedded.heal();
    cluster.wait_status(&server, "GOOD");
}

#[test]
fn a_pending_commit_completes_when_the_partition_is_healed() {
    let cluster = TestCluster::healthy(3, 1);
    let log = cluster.create_log(&cluster.dbservers(), |_| {});
    let leader = log.leader();
    let state = log.wait_established();
    let followers = state.participants().into_iter().filter(|id| *id != leader);
    cluster.embedded.partition(&[followers.collect()]).unwrap();
    let path = format!("/_api/log/{}/insert", log.id);
    let url = format!("/_db/{}{path}", crate::cluster::support::DATABASE);
    let response =
        cluster.send_to_coordinator_within("POST", &url, json!("x"), Duration::from_millis(500));
    assert!(response.is_none_or(|response| response.status >= 300), "committed without a quorum");
    cluster.embedded.heal();
    let response = log.insert(json!("y"));
    assert!(response.status < 300, "{response:?}");
}

#[test]
fn a_restarted_server_keeps_its_partition_and_a_new_one_joins_the_rest() {
    let cluster = TestCluster::with_members(2, 0);
    let agent = cluster.embedded.agency().agent_ids()[0].clone();
    partition(&cluster, &[&["dbserver1", &agent]]);
    // otherwise it would not reach the agent
    cluster.embedded.restart("dbserver1").unwrap();
    cluster.wait_status(&cluster.dbservers()[0], "GOOD");
    cluster.wait_status(&cluster.dbservers()[1], "FAILED");
    partition(&cluster, &[&["dbserver2"]]);
    let added = cluster.embedded.add_dbserver().unwrap();
    cluster.wait_status(&added, "GOOD");
    assert_eq!(cluster.status(&cluster.dbservers()[1]), "FAILED");
}

#[test]
fn a_restarted_agent_is_still_partitioned() {
    let config = ClusterConfig { persistent_agents: true, ..ClusterConfig::default() };
    let cluster = EmbeddedCluster::start_configured(ClusterSize::agents(3), config).unwrap();
    let agency = cluster.agency();
    let old = wait_for("a leader", || agency.leader_id());
    cluster.partition(&[vec![old.clone()]]).unwrap();
    let led_by_another = || agency.leader_id().filter(|leader| *leader != old);
    wait_for("another leader", led_by_another);
    cluster.restart(&old).unwrap();
    // it cannot win an election, and the others still have a leader
    let index = agency.agent_ids().iter().position(|id| *id == old).unwrap();
    let url = agency.endpoints()[index].clone();
    let leader =
        || crate::cluster::support::get(&format!("{url}/_api/agency/config"))["leaderId"].clone();
    assert_eq!(leader(), json!(""));
    wait_for("a leader among the others", led_by_another);
    cluster.heal();
    wait_until("the follower with a leader", || leader() != json!("") && leader() != json!(old));
}

#[test]
fn invalid_partitions_are_rejected() {
    let cluster = TestCluster::with_members(2, 0);
    let server = cluster.dbservers()[0].clone();
    partition(&cluster, &[&["dbserver1"]]);
    let rejected = |named: &[&[&str]]| cluster.embedded.partition(&groups(named)).unwrap_err();
    let error = rejected(&[&["dbserver2"], &["dbserver7"]]);
    assert!(matches!(&error, EmulatorError::UnknownServer { id } if id == "dbserver7"), "{error}");
    let error = rejected(&[&["dbserver2", "agent1"], &[&cluster.dbservers()[1]]]);
    let twice =
        matches!(&error, EmulatorError::DuplicateServer { id } if *id == cluster.dbservers()[1]);
    assert!(twice, "{error}");
    cluster.wait_status(&server, "FAILED");
    cluster.wait_status(&cluster.dbservers()[1], "GOOD");
    // a single group changes nothing
    partition(&cluster, &[]);
    cluster.wait_status(&server, "GOOD");
    partition(&cluster, &[&[], &[]]);
    assert_eq!(cluster.send_to(&server, "GET", "/_api/version", None).status, 200);
}
