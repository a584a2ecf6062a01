//! Creating and dropping collections, moving shards, metrics, and the routes with which tests inspect servers and
//! inject faults (documents.md).

use std::time::Duration;

use agencysh::Role;
use serde_json::{Value, json};

use crate::cluster::support::{DATABASE, TestCluster, wait_until};
use crate::simulated::{sleep, timed};

const INFO: &str = "/_api/cluster/cluster-info";
const FAIL_AT: &str = "/_admin/debug/failat";

/// Creates the collection `c`, and returns the planned servers of its shards.
fn create(cluster: &TestCluster, database: &str, mut body: Value) -> Vec<(String, Vec<String>)> {
    body["name"] = json!("c");
    let path = format!("/_db/{database}/_api/collection");
    let created = cluster.send_to_coordinator("POST", &path, Some(body));
    assert_eq!(created.status, 200, "{created:?}");

    let path = format!("{INFO}/get_collection_info/{database}/c");
    let planned = cluster.send_to_coordinator("GET", &path, None).body;
    let shards = planned["shards"].as_object().unwrap().iter();
    shards
        .map(|(shard, servers)| (shard.clone(), sorted(servers)))
        .collect()
}

fn sorted(servers: &Value) -> Vec<String> {
    let mut servers: Vec<String> = serde_json::from_value(servers.clone()).unwrap();
    servers.sort();
    servers
}

/// The ids of an agent, a DB-server and a coordinator.
fn one_of_each_role(cluster: &TestCluster) -> [String; 3] {
    [Role::Agent, Role::DbServer, Role::Coordinator].map(|role| cluster.ids(role).remove(0))
}

/// Spec: DS2, DS4
#[test]
fn new_shards_avoid_servers_and_are_in_sync() {
    let cluster = TestCluster::with_members(4, 1);
    let servers = sorted(&json!(cluster.dbservers()));
    let body = json!({"numberOfShards": 6, "replicationFactor": 2, "avoidServers": servers[2..]});

    for database in ["_system", DATABASE] {
        let shards = create(&cluster, database, body.clone());
        assert_eq!(shards.len(), 6);
        for (shard, planned) in shards {
            let path = format!("{INFO}/get_collection_info_current/{database}/c/{shard}");
            let current = cluster.send_to_coordinator("GET", &path, None).body;
            assert_eq!(planned, servers[..2], "{database}");
            assert_eq!(sorted(&current["servers"]), planned, "{database}");
        }
    }
}

/// Spec: DS4
#[test]
fn dropping_does_not_wait_for_a_suspended_server() {
    let cluster = TestCluster::with_members(2, 1);
    let created = cluster.send_to_coordinator("POST", "/_api/database", Some(json!({"name": "e"})));
    assert_eq!(created.status, 201, "{created:?}");
    let (_, servers) = create(&cluster, "e", json!({"replicationFactor": 1})).remove(0);

    cluster.control.suspend(&servers[0]).unwrap();
    for path in ["/_db/e/_api/collection/c", "/_api/database/e"] {
        let (dropped, elapsed) = timed(|| cluster.send_to_coordinator("DELETE", path, None));
        assert!(
            dropped.status == 200 && elapsed < Duration::from_secs(2),
            "{dropped:?} {elapsed:?}"
        );
    }

    cluster.control.resume(&servers[0]).unwrap();
    sleep(Duration::from_secs(10));
    assert_eq!(cluster.tree()["Current"]["Collections"].get("e"), None);
}

/// A cluster with a spare DB-server. Returns the only shard of `c`, and its leader, its follower and the spare server.
fn cluster_for_moves() -> (TestCluster, String, [String; 3]) {
    let cluster = TestCluster::with_members(3, 1);
    let (shard, servers) = create(&cluster, "_system", json!({"replicationFactor": 2})).remove(0);
    let spare = cluster
        .dbservers()
        .into_iter()
        .find(|id| !servers.contains(id))
        .unwrap();

    let planned: Vec<String> = serde_json::from_value(planned(&cluster, &shard)).unwrap();
    (cluster, shard, [planned[0].clone(), planned[1].clone(), spare])
}

fn planned(cluster: &TestCluster, shard: &str) -> Value {
    let path = format!("{INFO}/get_collection_info/_system/c");
    cluster.send_to_coordinator("GET", &path, None).body["shards"][shard].take()
}

fn post(cluster: &TestCluster, route: &str, body: Value) -> Value {
    let response = cluster.send_to_coordinator("POST", &format!("/_admin/cluster/{route}"), Some(body));
    assert!(response.status < 300, "{response:?}");
    response.body
}

/// Returns the id of the job.
fn move_shard(cluster: &TestCluster, shard: &str, from: &str, to: &str) -> Value {
    let body = json!({"collection": "c", "shard": shard, "fromServer": from, "toServer": to});
    post(cluster, "moveShard", body)["id"].take()
}

fn job(cluster: &TestCluster, id: &Value) -> Value {
    let path = format!("/_admin/cluster/queryAgencyJob?id={}", id.as_str().unwrap());
    cluster.send_to_coordinator("GET", &path, None).body
}

#[track_caller]
fn wait_job(cluster: &TestCluster, id: &Value, status: &str) {
    wait_until(&format!("job {id} is {status}"), || {
        job(cluster, id)["status"] == status
    });
}

/// Spec: DS53
#[test]
fn the_former_leader_is_the_surplus_replica() {
    let (cluster, shard, [leader, follower, spare]) = cluster_for_moves();
    wait_job(&cluster, &move_shard(&cluster, &shard, &leader, &spare), "Finished");
    wait_until("the former leader is gone", || {
        planned(&cluster, &shard) == json!([spare, follower])
    });
}

/// Spec: DS49, DS53
#[test]
fn a_move_waits_for_the_copy_and_is_cancelled_when_the_maintenance_ends() {
    let (cluster, shard, [leader, follower, spare]) = cluster_for_moves();
    cluster.send_to(&spare, "PUT", &format!("{FAIL_AT}/SynchronizeShard::disable"), None);
    let id = move_shard(&cluster, &shard, &leader, &spare);
    sleep(Duration::from_secs(20));
    assert_eq!(job(&cluster, &id)["status"], "Pending");

    let maintenance = |mode| cluster.send_to_coordinator("PUT", "/_admin/cluster/maintenance", Some(json!(mode)));
    maintenance("on");
    post(&cluster, "cancelAgencyJob", json!({"id": id}));
    maintenance("off");

    let job = job(&cluster, &id);
    assert_eq!((&job["status"], job.get("abort")), (&json!("Failed"), None));
    assert_eq!(planned(&cluster, &shard), json!([leader, follower]));
}

/// Spec: DS38, DS51, DS64
#[test]
fn a_shard_moves_back_only_after_its_leader_has_dropped_the_former_follower() {
    let (cluster, shard, [leader, follower, spare]) = cluster_for_moves();
    let point = format!("{FAIL_AT}/Maintenance::doNotRemoveUnPlannedFollowers");
    cluster.send_to(&leader, "PUT", &point, None);

    wait_job(&cluster, &move_shard(&cluster, &shard, &follower, &spare), "Finished");
    wait_job(&cluster, &move_shard(&cluster, &shard, &spare, &follower), "Failed");
    assert_eq!(planned(&cluster, &shard), json!([leader, spare]));

    cluster.send_to(&leader, "DELETE", &point, None);
    sleep(Duration::from_secs(6));
    wait_job(&cluster, &move_shard(&cluster, &shard, &spare, &follower), "Finished");
}

/// Spec: DS53
#[test]
fn a_resigned_leadership_returns_after_a_failure_with_delayed_failover() {
    let (cluster, shard, [leader, follower, _]) = cluster_for_moves();
    let delays = json!({"delayFailedFollower": 120, "delayAddFollower": 120});
    cluster.send_to(&cluster.agency_leader(), "PUT", "/_api/agency/config", Some(delays));

    let job = post(
        &cluster,
        "resignLeadership",
        json!({"server": leader, "undoMoves": true}),
    );
    wait_job(&cluster, &job["id"], "Finished");

    cluster.control.suspend(&leader).unwrap();
    cluster.wait_status(&leader, "FAILED");
    sleep(Duration::from_secs(5));
    assert_eq!(planned(&cluster, &shard), json!([follower, leader]));

    cluster.control.resume(&leader).unwrap();
    sleep(Duration::from_secs(20));
    assert_eq!(planned(&cluster, &shard), json!([leader, follower]));
    let target = &cluster.tree()["Target"];
    assert_eq!((&target["ToDo"], &target["Pending"]), (&json!({}), &json!({})));
}

/// Spec: DS3, DS53
#[test]
fn the_cluster_shrinks_from_the_greatest_id_and_grows_again() {
    let cluster = TestCluster::with_members(4, 1);
    create(
        &cluster,
        "_system",
        json!({"numberOfShards": 4, "replicationFactor": 2}),
    );
    let servers = sorted(&json!(cluster.dbservers()));
    let path = "/_admin/cluster/numberOfServers";

    cluster.send_to_coordinator("PUT", path, Some(json!({"numberOfDBServers": 2})));
    let cleaned = || cluster.send_to_coordinator("GET", path, None).body["cleanedServers"].take();
    wait_until("two servers are cleaned out", || {
        cleaned() == json!([servers[3], servers[2]])
    });

    let on_all = json!({"name": "all", "replicationFactor": 4});
    let create_on_all = || cluster.send_to_coordinator("POST", "/_api/collection", Some(on_all.clone()));
    create_on_all().assert_error(500, 1487);
    cluster.send_to_coordinator("PUT", path, Some(json!({"numberOfDBServers": 4, "cleanedServers": []})));
    assert_eq!(create_on_all().status, 200);
}

/// Spec: DS61
#[test]
fn each_server_has_its_own_failure_points() {
    let cluster = TestCluster::with_members(1, 1);
    for server in one_of_each_role(&cluster) {
        let send = |method, rest: &str| cluster.send_to(&server, method, &format!("{FAIL_AT}{rest}"), None).body;
        assert_eq!(
            (send("GET", ""), send("GET", "/all")),
            (json!(true), json!([])),
            "{server}"
        );

        for name in ["/A%3A%3Ab", "//c/", "/d"] {
            assert_eq!(send("PUT", name), true);
        }
        assert_eq!(
            (send("DELETE", "/d"), send("DELETE", "/unset")),
            (json!(true), json!(true))
        );
        assert_eq!(send("GET", "/all"), json!(["A::b", "c"]));

        assert_eq!((send("DELETE", "/"), send("GET", "/all")), (json!(true), json!([])));
        send("PUT", "/left");
    }
}

/// Spec: DS61
#[test]
fn a_crash_ends_one_server_and_its_failure_points() {
    let cluster = TestCluster::with_members(1, 1);
    for (earlier_crashes, server) in one_of_each_role(&cluster).iter().enumerate() {
        cluster.send_to(server, "PUT", &format!("{FAIL_AT}/point"), None);
        let timeout = Duration::from_secs(5);
        let response = cluster
            .control
            .request(server, "PUT", "/_admin/debug/crash", None, timeout);
        assert!(response.is_err(), "{response:?}");

        let crashes = cluster.control.crashes().unwrap();
        assert_eq!(
            (crashes.len(), crashes[earlier_crashes].exit.signal),
            (earlier_crashes + 1, Some(9))
        );

        cluster.control.restart(server).unwrap();
        assert_eq!(
            cluster.send_to(server, "GET", &format!("{FAIL_AT}/all"), None).body,
            json!([])
        );
    }
}

/// Spec: cluster-model.md §8
#[test]
fn only_coordinators_administer_the_cluster() {
    let cluster = TestCluster::with_members(1, 1);
    for server in &one_of_each_role(&cluster)[..2] {
        for path in ["/_admin/cluster/cleanOutServer", "/_api/cluster/cluster-info/flush"] {
            cluster
                .send_to(server, "POST", path, Some(json!({})))
                .assert_error(403, 403);
        }
    }
}

/// The value of the metric `arangodb_{name}` of a server.
fn read_metric(cluster: &TestCluster, server: &str, name: &str) -> u64 {
    let timeout = Duration::from_secs(5);
    let response = cluster
        .control
        .request(server, "GET", "/_admin/metrics/v2", None, timeout);
    let text = String::from_utf8(response.unwrap().body.to_vec()).unwrap();

    let prefix = format!("arangodb_{name}{{");
    let line = text.lines().find(|line| line.starts_with(&prefix)).unwrap();
    line.rsplit_once(' ').unwrap().1.parse().unwrap()
}

#[test]
fn servers_have_metrics_of_shards_writes_and_heartbeats() {
    let cluster = TestCluster::with_members(1, 1);
    let [agent, server, _] = one_of_each_role(&cluster);
    let metric = |name| read_metric(&cluster, &server, name);

    let writes = read_metric(&cluster, &agent, "agency_write_ok_total");
    let before = metric("shards_leader_number");
    create(&cluster, "_system", json!({"numberOfShards": 3}));
    assert_eq!(metric("shards_leader_number"), before + 3);
    assert_eq!(metric("dropped_followers_total"), 0);
    assert!(read_metric(&cluster, &agent, "agency_write_ok_total") > writes);
    assert!(read_metric(&cluster, &agent, "agency_log_size_bytes") > 0);

    assert_eq!(metric("heartbeat_failures_total"), 0);
    cluster.control.suspend(&agent).unwrap();
    wait_until("a heartbeat has failed", || metric("heartbeat_failures_total") > 0);
}
