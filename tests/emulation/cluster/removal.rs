//! Removal of servers (cluster-model.md, S48 to S51).

use serde_json::{Value, json};

use crate::cluster::support::{DATABASE, TestCluster, wait_until};
use crate::simulated::timed;

fn remove(cluster: &TestCluster, server: &str) -> u16 {
    let body = json!({ "server": server });
    cluster
        .send_to_coordinator("POST", "/_admin/cluster/removeServer", Some(body))
        .status
}

/// Stops a server and waits until it has failed.
fn stop(cluster: &TestCluster, server: &str) {
    cluster.control.stop(server).unwrap();
    cluster.wait_status(server, "FAILED");
}

/// Spec: S48
#[test]
fn a_running_server_is_not_removed_and_an_unknown_one_is_404() {
    let cluster = TestCluster::with_members(3, 1);
    assert_eq!(remove(&cluster, "PRMR-unknown"), 404);

    // 59 attempts, with a second between them
    let (status, elapsed) = timed(|| remove(&cluster, &cluster.dbservers()[0]));
    assert_eq!((status, elapsed.as_secs()), (412, 58));
    assert_eq!(cluster.status(&cluster.dbservers()[0]), "GOOD");
}

/// Spec: S49
#[test]
fn a_failed_server_is_removed_with_all_its_keys() {
    let cluster = TestCluster::with_members(4, 1);
    let servers = cluster.dbservers();
    let log = cluster.create_log(&servers[..3], |target| target["leader"] = json!(servers[1]));
    log.wait_established();

    stop(&cluster, &servers[0]);
    let plan = log.state().plan;
    assert_eq!(remove(&cluster, &servers[0]), 200);

    let tree = cluster.tree();
    for path in [
        "Plan/DBServers",
        "Current/DBServers",
        "Current/ServersRegistered",
        "Current/ServersKnown",
        "Supervision/Health",
        "Target/MapUniqueToShortID",
    ] {
        let keys = path.split('/').fold(&tree, |node, key| &node[key]);
        assert!(keys.get(&servers[0]).is_none(), "{path}: {keys}");
    }

    assert!(tree["Target"]["RemovedServers"][&servers[0]].is_string());
    assert_eq!(remove(&cluster, &servers[0]), 404);

    let state = log.state();
    assert!(state.target_participants().contains(&servers[0]));
    assert_eq!(
        state.plan["participantsConfig"]["participants"],
        plan["participantsConfig"]["participants"]
    );
}

/// Spec: S50
#[test]
fn a_removal_waits_for_failover() {
    let cluster = TestCluster::with_members(3, 1);
    let log = cluster.create_log(&cluster.dbservers(), |_| {});
    log.wait_established();
    let leader = log.leader();

    // A term without a leader keeps all participants until a server may be elected.
    log.forbid_leaders();
    stop(&cluster, &leader);
    log.wait("no leader", |state| state.leader().is_none());
    let removal = cluster.spawn_request(
        "POST",
        "/_admin/cluster/removeServer",
        json!({ "server": leader }),
        None,
    );

    // The supervision and other requests are not blocked.
    let others: Vec<String> = cluster.dbservers().into_iter().filter(|id| *id != leader).collect();
    cluster.create_log(&others, |_| {}).wait_established();
    removal.assert_pending();

    log.allow_leaders(&cluster.dbservers());
    assert_eq!(removal.join().unwrap().status, 200);
    assert!(log.state().leader().is_some_and(|id| id != leader));
}

/// Spec: S51
#[test]
fn a_removed_coordinator_is_not_an_endpoint() {
    let cluster = TestCluster::with_members(1, 2);
    let coordinators = cluster.coordinators();
    let endpoints = || {
        let response = cluster.send_to(&coordinators[0], "GET", "/_api/cluster/endpoints", None);
        response.body["endpoints"].as_array().unwrap().len()
    };
    assert_eq!(endpoints(), 2);

    let health = cluster.send_to_coordinator("GET", "/_admin/cluster/health", None);
    assert_eq!(health.body["Health"][&coordinators[1]]["CanBeDeleted"], false);

    cluster.control.kill(&coordinators[1]).unwrap();
    cluster.wait_status(&coordinators[1], "FAILED");
    let health = cluster.send_to_coordinator("GET", "/_admin/cluster/health", None);
    assert_eq!(health.body["Health"][&coordinators[1]]["CanBeDeleted"], true);
    assert_eq!(remove(&cluster, &coordinators[1]), 200);
    wait_until("one remaining endpoint", || endpoints() == 1);
}

/// The target of the only log in [`DATABASE`].
fn log_target(tree: &Value) -> Option<&Value> {
    tree["Target"]["ReplicatedLogs"][DATABASE].as_object()?.values().next()
}

/// Spec: S49
#[test]
fn logs_of_a_group_replace_a_removed_server() {
    let cluster = TestCluster::with_members(4, 1);
    let body = json!({ "name": "c", "numberOfShards": 1, "replicationFactor": 3, "writeConcern": 2 });
    let created = cluster.send_to_coordinator("POST", &format!("/_db/{DATABASE}/_api/collection"), Some(body));
    assert_eq!(created.status, 200, "{created:?}");

    let tree = cluster.tree();
    let log = log_target(&tree).unwrap();
    let members = log["participants"].as_object().unwrap();
    let follower = members.keys().find(|id| log["leader"] != **id).unwrap();
    stop(&cluster, follower);
    assert_eq!(remove(&cluster, follower), 200);

    cluster.wait_until("replacement of the server", |tree| {
        let Some(participants) = log_target(tree).and_then(|target| target["participants"].as_object()) else {
            return false;
        };
        participants.len() == 3 && !participants.contains_key(follower)
    });
}
