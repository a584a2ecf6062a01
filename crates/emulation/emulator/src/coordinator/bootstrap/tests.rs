//! The bootstrap, one step at a time.

use agencysh_model::paths::{BOOTSTRAP, SYSTEM_COLLECTIONS_CREATED, UPGRADE_VERSION};
use serde_json::{Value as Json, json};

use super::*;
use crate::coordinator::collections::find_collection;
use crate::coordinator::tests::TestCluster;
use crate::coordinator::tests::simulated_servers::db_servers;

const VERSION: &str = "3.12.7";
const PLANNED: &str = "/arango/Plan/Collections/_system";

/// A cluster in which only the DB-servers in `serving` send heartbeats.
fn cluster(registered: &[&str], serving: &[&str]) -> TestCluster {
    let cluster = TestCluster::with_servers(registered, &["CRDN-1", "CRDN-2"]);
    for id in serving {
        cluster.set(&format!("/arango/Sync/ServerStates/{id}"), json!({"status": "SERVING"}));
    }
    cluster
}

/// Lets a coordinator that has just started take one step, for a replication factor of 2.
async fn step(cluster: &TestCluster, id: &str, tree: &Tree) {
    let mut placement = SystemPlacement {
        replication_factor: Some(2),
        first_server_seen: None,
    };
    cluster
        .coordinator(id)
        .advance_bootstrap(tree, &mut placement, VERSION)
        .await
        .unwrap();
}

fn report_shards(cluster: &TestCluster) {
    while let Some(report) = db_servers(&cluster.tree()) {
        cluster.apply(report);
    }
}

/// Spec: DS1
#[tokio::test(start_paused = true)]
async fn of_two_coordinators_one_plans_the_collections() {
    let cluster = cluster(&["PRMR-a", "PRMR-b"], &["PRMR-a", "PRMR-b"]);
    let tree = cluster.tree();

    step(&cluster, "CRDN-1", &tree).await;
    step(&cluster, "CRDN-2", &tree).await;

    assert_eq!(all_collections(&cluster.tree(), SYSTEM_DATABASE).len(), 12);
    assert_eq!(cluster.json(BOOTSTRAP), "CRDN-1");
}

/// Spec: DS1
#[tokio::test(start_paused = true)]
async fn any_coordinator_finishes_the_bootstrap_once_the_shards_are_reported() {
    let cluster = cluster(&["PRMR-a", "PRMR-b"], &["PRMR-a", "PRMR-b"]);
    step(&cluster, "CRDN-1", &cluster.tree()).await;
    let planned = cluster.json(PLANNED);

    step(&cluster, "CRDN-2", &cluster.tree()).await;
    assert!(!is_bootstrapped(&cluster.tree()) && !cluster.has(SYSTEM_COLLECTIONS_CREATED));

    report_shards(&cluster);
    let tree = cluster.tree();
    let shard = tree.shards().next().unwrap();
    let in_sync = shard.current().at("servers").path();
    cluster.set(&in_sync, json!([shard.leader()]));
    step(&cluster, "CRDN-2", &cluster.tree()).await;
    assert!(!is_bootstrapped(&cluster.tree()), "a follower is not in sync");

    cluster.set(&in_sync, json!(shard.servers));
    step(&cluster, "CRDN-2", &cluster.tree()).await;
    assert_eq!(cluster.json(BOOTSTRAP), "CRDN-2: done");
    assert_eq!(cluster.json(SYSTEM_COLLECTIONS_CREATED), true);
    assert_eq!(cluster.json(UPGRADE_VERSION), 31200);
    assert_eq!(cluster.json(PLANNED), planned);
}

/// Spec: DS1
#[tokio::test(start_paused = true)]
async fn db_servers_without_heartbeats_get_no_replica() {
    let cluster = cluster(&["PRMR-a", "PRMR-b", "PRMR-dumped"], &["PRMR-a"]);
    step(&cluster, "CRDN-1", &cluster.tree()).await;
    assert_eq!(
        (cluster.json(PLANNED), cluster.json(BOOTSTRAP)),
        (json!({}), Json::Null)
    );

    cluster.set("/arango/Sync/ServerStates/PRMR-b", json!({"status": "SERVING"}));
    step(&cluster, "CRDN-1", &cluster.tree()).await;
    let graphs = find_collection(&cluster.tree(), SYSTEM_DATABASE, "_graphs").unwrap();
    let mut servers = graphs.shards().remove(0).servers;
    servers.sort();
    assert_eq!(servers, ["PRMR-a", "PRMR-b"].map(ServerId::from));
}

/// Spec: DS1
#[test]
fn a_single_db_server_suffices_after_a_timeout_unless_the_factor_is_configured() {
    let start = Instant::now();
    let late = start + SECOND_DB_SERVER_TIMEOUT;
    for (replication_factor, servers, at_first, at_last) in [
        (None, 0, None, None),
        (None, 1, None, Some(1)),
        (None, 3, Some(2), Some(2)),
        (Some(1), 1, Some(1), Some(1)),
        (Some(2), 1, None, None),
        (Some(3), 3, Some(3), Some(3)),
    ] {
        let mut placement = SystemPlacement {
            replication_factor,
            first_server_seen: None,
        };
        let serving = ["a", "b", "c"].map(ServerId::from)[..servers].to_vec();

        let replicas = [start, late].map(|now| Some(placement.choose(serving.clone(), now)?.len()));
        assert_eq!(
            replicas,
            [at_first, at_last],
            "{replication_factor:?} with {servers} servers"
        );
    }
}

/// Spec: cluster-model.md §1.1
#[tokio::test(start_paused = true)]
async fn the_bootstrap_continues_from_any_value_and_keeps_a_newer_version() {
    for leftover in [json!("CRDN-gone"), json!(7), json!({}), json!(null)] {
        let cluster = cluster(&["PRMR-a"], &["PRMR-a"]);
        cluster.set(BOOTSTRAP, leftover.clone());
        cluster.set(UPGRADE_VERSION, json!(40000));

        let coordinator = cluster.coordinator("CRDN-1");
        cluster
            .simulating(db_servers, coordinator.bootstrap(Some(1), VERSION))
            .await;

        assert_eq!(cluster.json(BOOTSTRAP), "CRDN-1: done", "{leftover}");
        assert_eq!(cluster.json(UPGRADE_VERSION), 40000, "{leftover}");
    }
}

/// Spec: cluster-model.md §1.1
#[tokio::test(start_paused = true)]
async fn an_incomplete_tree_is_bootstrapped_without_system_collections() {
    for missing in ["/arango/Plan/Databases", paths::LATEST_ID, paths::PLAN_VERSION] {
        let cluster = cluster(&["PRMR-a"], &["PRMR-a"]);
        cluster.delete(missing);

        cluster.coordinator("CRDN-1").bootstrap(Some(1), VERSION).await;

        assert_eq!(cluster.json(PLANNED), json!({}), "{missing}");
        assert!(!cluster.has(SYSTEM_COLLECTIONS_CREATED), "{missing}");
    }
}
