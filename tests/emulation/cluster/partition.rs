//! Network partitions between simulated servers.

use std::time::Duration;

use agencysh::Role;
use agencysh_client::http::HttpError;
use agencysh_cluster::ClusterError;
use serde_json::{Value, json};

use crate::cluster::recorder::Recorder;
use crate::cluster::support::{TestCluster, wait_for, wait_until};
use crate::simulated::{self, sleep};

fn partition(cluster: &TestCluster, groups: &[&[&str]]) {
    cluster.control.partition(groups).unwrap();
}

/// Returns the leader that an agent knows; empty without one.
fn leader_of(cluster: &TestCluster, agent: &str) -> String {
    let response = cluster.send_to(agent, "GET", "/_api/agency/config", None);
    response.body["leaderId"].as_str().unwrap_or_default().to_owned()
}

/// Returns the committed value of `/arango/Test` on one agent.
fn stored(cluster: &TestCluster, agent: &str) -> Value {
    let response = cluster.send_to(agent, "POST", "/_api/agency/store", Some(json!([])));
    response.body["arango"]["Test"].clone()
}

/// Sends a write to one agent and returns the status.
fn write_to(cluster: &TestCluster, agent: &str, key: &str) -> u16 {
    let path = format!("/arango/Test/{key}");
    let body = json!([[{ path: { "op": "set", "new": 1 } }]]);
    cluster.send_to(agent, "POST", "/_api/agency/write", Some(body)).status
}

#[test]
fn a_leader_in_a_minority_partition_is_replaced_and_its_uncommitted_writes_are_lost() {
    let cluster = TestCluster::start(simulated::options(5, 1, 0));
    let agents = cluster.ids(Role::Agent);
    let old = cluster.agency_leader();
    let companion = agents.iter().find(|id| **id != old).unwrap();
    let majority: Vec<&String> = agents.iter().filter(|id| **id != old && *id != companion).collect();

    partition(&cluster, &[&[&old, companion]]);
    assert_eq!(write_to(&cluster, &old, "lost"), 503, "acknowledged without a majority");

    wait_until("another leader of the majority", || {
        let leader = leader_of(&cluster, majority[0]);
        let agreed = majority.iter().all(|agent| leader_of(&cluster, agent) == leader);
        agreed && majority.contains(&&leader)
    });
    assert_eq!(leader_of(&cluster, &old), "");

    let new = leader_of(&cluster, majority[0]);
    assert_eq!(write_to(&cluster, &new, "kept"), 200);
    assert_eq!(stored(&cluster, &old), Value::Null);

    // Servers in the majority partition find the new leader.
    wait_for("a heartbeat", || {
        let path = format!("/arango/Sync/ServerStates/{}", cluster.dbservers()[0]);
        let body = json!([[path]]);
        let response = cluster.send_to(&new, "POST", "/_api/agency/transient", Some(body));
        response.body[0].pointer(&path).map(drop)
    });

    cluster.control.heal().unwrap();
    wait_until("all agents in sync", || {
        let leader = leader_of(&cluster, &old);
        let is_in_sync =
            |agent: &String| leader_of(&cluster, agent) == leader && stored(&cluster, agent) == json!({ "kept": 1 });
        !leader.is_empty() && agents.iter().all(is_in_sync)
    });
    assert_eq!(cluster.client.get("Test").unwrap(), Some(json!({ "kept": 1 })));
}

#[test]
fn a_dbserver_partitioned_from_the_agents_fails_and_recovers() {
    let cluster = TestCluster::with_members(2, 0);
    let server = cluster.dbservers()[0].clone();
    let own_reboot_id = || {
        let response = cluster.send_to(&server, "GET", "/_admin/status", None);
        response.body["serverInfo"]["rebootId"].clone()
    };

    let recorder = Recorder::start(&cluster.client);
    partition(&cluster, &[&["dbserver1"]]);
    cluster
        .client
        .set(&format!("Current/ServersKnown/{server}/rebootId"), json!(9))
        .unwrap();
    cluster.wait_status(&server, "FAILED");
    let values = recorder.values(&format!("/arango/Supervision/Health/{server}/Status"));
    assert_eq!(values, ["GOOD", "BAD", "FAILED"]);
    assert_eq!(cluster.status(&cluster.dbservers()[1]), "GOOD");

    // It still responds to clients, with an outdated state.
    assert_eq!(own_reboot_id(), json!(1));
    cluster.control.heal().unwrap();
    cluster.wait_status(&server, "GOOD");
    wait_until("the updated state", || own_reboot_id().as_u64() >= Some(9));
}

#[test]
fn a_second_partition_replaces_the_first() {
    let cluster = TestCluster::with_members(1, 1);
    let server = cluster.dbservers()[0].clone();
    let coordinator = cluster.coordinator();
    partition(&cluster, &[&[&coordinator]]);
    cluster.wait_status(&coordinator, "FAILED");
    cluster.wait_status(&server, "GOOD");
    assert_eq!(cluster.send_to_coordinator("GET", "/_api/version", None).status, 200);

    // The request may be retried later, so it must be harmless.
    let request = cluster.spawn_request(
        "PUT",
        "/_admin/cluster/maintenance",
        json!("off"),
        Some(Duration::from_secs(10)),
    );
    assert!(
        matches!(request.join(), Err(HttpError::Timeout { .. })),
        "the agency received the request"
    );

    partition(&cluster, &[&["dbserver1"]]);
    cluster.wait_status(&coordinator, "GOOD");
    cluster.wait_status(&server, "FAILED");
    let response = cluster.send_to_coordinator("PUT", "/_admin/cluster/maintenance", Some(json!("off")));
    assert_eq!(response.status, 200, "{response:?}");

    cluster.control.heal().unwrap();
    cluster.wait_status(&server, "GOOD");
}

#[test]
fn a_pending_commit_completes_when_the_partition_is_healed() {
    let cluster = TestCluster::with_members(3, 1);
    let log = cluster.create_log(&cluster.dbservers(), |_| {});
    let leader = log.leader();
    let state = log.wait_established();
    let followers = state.participants().into_iter().filter(|id| *id != leader);
    cluster.control.partition(&[followers.collect::<Vec<_>>()]).unwrap();

    let pending = cluster.spawn_request("POST", &log.url("/insert"), json!("x"), None);
    sleep(Duration::from_secs(30));
    pending.assert_pending();

    cluster.control.heal().unwrap();
    assert_eq!(pending.join().unwrap().status, 201);
    assert_eq!(log.insert(json!("y")).status, 201);
}

#[test]
fn a_restarted_server_keeps_its_partition_and_a_new_one_joins_the_rest() {
    let cluster = TestCluster::with_members(2, 0);
    let agent = cluster.ids(Role::Agent)[0].clone();
    partition(&cluster, &[&["dbserver1", &agent]]);

    // The server keeps its partition, as it would not reach the agent otherwise.
    cluster.control.restart("dbserver1").unwrap();
    cluster.wait_status(&cluster.dbservers()[0], "GOOD");
    cluster.wait_status(&cluster.dbservers()[1], "FAILED");

    partition(&cluster, &[&["dbserver2"]]);
    let added = cluster.control.add_dbserver().unwrap().id.unwrap();
    cluster.wait_status(&added, "GOOD");
    assert_eq!(cluster.status(&cluster.dbservers()[1]), "FAILED");
}

#[test]
fn a_restarted_agent_is_still_partitioned() {
    let cluster = TestCluster::start(simulated::options(3, 0, 0));
    let old = cluster.agency_leader();
    partition(&cluster, &[&[&old]]);
    let new = wait_for("another leader", || {
        Some(cluster.agency_leader()).filter(|leader| *leader != old)
    });

    // It cannot win an election, and the others still have their leader.
    cluster.control.restart(&old).unwrap();
    sleep(Duration::from_secs(10));
    assert_eq!(
        (leader_of(&cluster, &old), leader_of(&cluster, &new)),
        (String::new(), new)
    );

    cluster.control.heal().unwrap();
    wait_until("the agent with a leader", || !leader_of(&cluster, &old).is_empty());
}

#[test]
fn invalid_partitions_are_rejected() {
    let cluster = TestCluster::with_members(2, 0);
    let server = cluster.dbservers()[0].clone();
    partition(&cluster, &[&["dbserver1"]]);
    let rejected = |groups: &[&[&str]]| cluster.control.partition(groups).unwrap_err();

    let error = rejected(&[&["dbserver2"], &["dbserver7"]]);
    assert!(
        matches!(&error, ClusterError::UnknownServer { name, .. } if name == "dbserver7"),
        "{error}"
    );

    let error = rejected(&[&["dbserver2", "agent1"], &[&cluster.dbservers()[1]]]);
    assert_eq!(error.to_string(), "'dbserver2' is named twice");
    cluster.wait_status(&server, "FAILED");
    assert_eq!(cluster.status(&cluster.dbservers()[1]), "GOOD");

    // A partition without groups replaces the earlier one, and empty groups separate nothing.
    partition(&cluster, &[]);
    cluster.wait_status(&server, "GOOD");
    partition(&cluster, &[&[], &[]]);
    assert_eq!(cluster.send_to(&server, "GET", "/_api/version", None).status, 200);
}
