//! Registration of servers, unique ids, and the system collections of `_system` (cluster-model.md, documents.md).

use std::collections::BTreeSet;

use agencysh::unstable::launch_cluster;
use agencysh_cluster::LaunchOptions;
use serde_json::{Value, json};

use crate::cluster::support::{TestCluster, wait_until};

/// Spec: S1
#[test]
fn every_server_is_registered_and_good() {
    let cluster = TestCluster::with_members(3, 1);
    let tree = cluster.tree();
    assert_eq!(tree["Supervision"]["State"]["Mode"], "Normal");

    let roles = [
        ("DBServers", cluster.dbservers()),
        ("Coordinators", cluster.coordinators()),
    ];

    for (list, servers) in roles {
        for id in servers {
            assert_eq!(tree["Plan"][list][&id], "none", "{id}");
            assert_eq!(tree["Current"][list][&id], "none", "{id}");
            assert_eq!(tree["Current"]["ServersKnown"][&id], json!({ "rebootId": 1 }), "{id}");
            assert_eq!(tree["Supervision"]["Health"][&id]["Status"], "GOOD", "{id}");

            let registered = &tree["Current"]["ServersRegistered"][&id];
            assert!(
                registered["endpoint"].as_str().unwrap().starts_with("tcp://"),
                "{registered}"
            );
            assert!(registered["timestamp"].as_str().unwrap().ends_with('Z'), "{registered}");
            assert_eq!(registered["engine"], "rocksdb");

            let short = &tree["Target"]["MapUniqueToShortID"][&id];
            let name = if list == "DBServers" { "DBServer" } else { "Coordinator" };
            let number = short["TransactionID"].as_u64().unwrap();
            assert_eq!(short["ShortName"], format!("{name}{number:04}"));
            assert_eq!(tree["Supervision"]["Health"][&id]["ShortName"], short["ShortName"]);
        }
    }
}

/// Spec: S2
#[test]
fn no_id_is_returned_twice() {
    let cluster = TestCluster::with_members(3, 1);

    // Coordinators take the ids of new logs from the same counter.
    let mut ids = Vec::new();
    let mut creations = Vec::new();
    for _ in 0..3 {
        creations.push(cluster.spawn_request("POST", "/_db/d/_api/log", json!({ "waitForReady": false }), None));
        for _ in 0..20 {
            let first = cluster.client.unique_id(3).unwrap();
            ids.extend(first..first + 3);
        }
    }
    ids.extend(
        creations
            .into_iter()
            .map(|creation| creation.join().unwrap().result()["id"].as_u64().unwrap()),
    );

    assert_eq!(BTreeSet::from_iter(&ids).len(), ids.len());
}

/// Spec: S3
#[test]
fn a_restarted_server_has_the_next_reboot_id_and_the_same_short_name() {
    let cluster = TestCluster::with_members(1, 1);
    for id in [cluster.dbservers()[0].clone(), cluster.coordinator()] {
        let short = format!("Target/MapUniqueToShortID/{id}");
        let before = cluster.client.get(&short).unwrap().unwrap();

        cluster.control.restart(&id).unwrap();
        wait_until("the next reboot id", || cluster.reboot_id(&id) == 2);
        cluster.wait_status(&id, "GOOD");

        let after = cluster.client.get(&short).unwrap().unwrap();
        assert_eq!(before == after, id.starts_with("PRMR-"), "{before} {after}");
    }
}

/// Checks that `_system` has its system collections, each once and with all replicas in sync.
#[track_caller]
fn assert_system_collections(tree: &Value, replication_factor: usize) {
    assert_eq!(tree["SystemCollectionsCreated"], true);
    let planned = tree["Plan"]["Collections"]["_system"].as_object().unwrap();
    let mut names: Vec<_> = planned.values().map(|entry| entry["name"].as_str().unwrap()).collect();
    names.sort_unstable();
    let expected = "_analyzers _appbundles _apps _aqlfunctions _frontend _graphs _jobs _queues \
                    _statistics _statistics15 _statisticsRaw _users";
    assert_eq!(names.join(" "), expected);

    let users = planned.values().find(|entry| entry["name"] == "_users").unwrap();
    let servers = users["shards"].as_object().unwrap().values().next().unwrap();
    assert_eq!(servers.as_array().unwrap().len(), replication_factor);

    for (id, entry) in planned {
        let prototype = if entry == users { &Value::Null } else { &users["id"] };
        assert_eq!(entry["distributeShardsLike"], *prototype, "{entry}");
        assert_eq!(entry["replicationFactor"], replication_factor, "{entry}");

        let shard = entry["shards"].as_object().unwrap().keys().next().unwrap();
        assert_eq!(entry["shards"], json!({ shard: servers }));
        assert_eq!(
            tree["Current"]["Collections"]["_system"][id][shard]["servers"],
            *servers
        );
    }
}

/// Spec: DS1
#[test]
fn the_system_collections_exist_when_the_cluster_has_started() {
    for (dbservers, coordinators, replication_factor) in [(1, 1, 1), (2, 3, 2), (3, 1, 2)] {
        let cluster = launch_cluster(LaunchOptions::simulated(1, dbservers, coordinators).with_seed(1)).unwrap();

        let tree = cluster.agency().unwrap().get("/arango").unwrap().unwrap();
        assert_system_collections(&tree, replication_factor);
    }
}

/// Spec: DS1
#[test]
fn a_cluster_without_db_servers_gets_the_system_collections_with_its_first_one() {
    let cluster = TestCluster::with_members(0, 2);
    assert_eq!(cluster.tree()["SystemCollectionsCreated"], Value::Null);
    cluster.control.kill("coordinator1").unwrap();
    cluster.control.restart("coordinator2").unwrap();

    cluster.control.add_dbserver().unwrap();

    let tree = cluster.wait("the system collections", |tree| {
        if tree["SystemCollectionsCreated"] == true {
            Some(tree.clone())
        } else {
            None
        }
    });
    assert_system_collections(&tree, 1);
}
