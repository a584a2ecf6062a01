//! Scenarios with several rounds.

use serde_json::{Value as Json, json};

use super::cluster::{Cluster, mutable};

/// A cluster with a converged group of one collection.
fn shop(servers: &[&str], replication_factor: u64) -> Cluster {
    let mut cluster = Cluster::new(servers);
    cluster.request_collection(10, "20", json!({}));
    cluster.request_group(10, 1, &["20"], mutable(replication_factor));
    cluster.settle();
    assert_eq!(cluster.target_version(10), json!(1));
    cluster
}

fn version(cluster: &Cluster, name: &str) -> u64 {
    cluster.get(&format!("/arango/{name}/Version")).as_u64().unwrap()
}

fn versions(cluster: &Cluster) -> [u64; 3] {
    ["Plan", "Current", "Target"].map(|name| version(cluster, name))
}

/// Spec: cluster-model.md §1.7
#[test]
fn making_and_removing_a_group_bumps_no_version() {
    let mut cluster = Cluster::new(&["a", "b"]);
    cluster.request_collection(10, "20", json!({}));
    cluster.request_group(10, 1, &["20"], mutable(2));

    let before = versions(&cluster);
    cluster.settle();
    assert_eq!((versions(&cluster), cluster.target_version(10)), (before, json!(1)));
}

/// Spec: cluster-model.md §6.4
#[test]
fn a_round_takes_one_step_of_a_changing_group_and_none_of_a_converged_one() {
    let mut cluster = shop(&["a", "b", "c"], 2);
    assert_eq!(cluster.round(), 0);

    cluster.request_group(10, 2, &["20"], mutable(3));
    let mut steps = 0;
    while cluster.round() > 0 {
        steps += 1;
    }
    assert_eq!(steps, 3, "attributes, configuration, participants");
    assert_eq!(cluster.target_version(10), json!(1), "the logs have not converged");

    cluster.converge_logs();
    assert_eq!((cluster.round(), cluster.round()), (1, 1), "shards, version");
    assert_eq!((cluster.round(), cluster.target_version(10)), (0, json!(2)));
}

#[test]
fn a_group_is_created_once_there_are_ids_for_it() {
    let mut cluster = Cluster::new(&["a"]);
    cluster.agency.set("/arango/Sync/LatestID", json!(-100_000));
    cluster.request_collection(10, "20", json!({}));
    cluster.request_group(10, 1, &["20"], mutable(1));
    cluster.round();
    assert!(cluster.logs(10).is_empty());

    cluster.agency.set("/arango/Sync/LatestID", json!(7));
    cluster.round();
    assert!(cluster.logs(10).iter().all(|log| *log > 7));
    assert_eq!(cluster.logs(10).len(), 3);
}

/// Spec: cluster-model.md §6.4
#[test]
fn a_change_of_the_health_of_servers_is_seen() {
    let mut cluster = Cluster::new(&["a"]);
    cluster
        .agency
        .set("/arango/Supervision/Health/a/Status", json!("FAILED"));
    cluster.request_collection(10, "20", json!({}));
    cluster.request_group(10, 1, &["20"], mutable(1));
    cluster.settle();
    assert_eq!(cluster.get("/arango/Plan/CollectionGroups/shop/10"), Json::Null);

    cluster.agency.set("/arango/Supervision/Health/a/Status", json!("BAD"));
    cluster.settle();
    assert_eq!(cluster.target_version(10), json!(1));
}

/// Spec: cluster-model.md §6.4
#[test]
fn a_log_with_too_few_participants_waits_for_a_server_that_is_well() {
    let mut cluster = Cluster::new(&["a", "b", "c"]);
    cluster
        .agency
        .set("/arango/Supervision/Health/c/Status", json!("FAILED"));
    cluster.request_collection(10, "20", json!({}));
    cluster.request_group(10, 1, &["20"], mutable(3));
    cluster.settle();
    assert_eq!(cluster.target_version(10), json!(1), "what is possible is done");

    let log = cluster.logs(10)[0];
    assert_eq!(cluster.participants(log), ["a", "b"]);
    cluster.agency.set("/arango/Supervision/Health/c/Status", json!("GOOD"));
    cluster.settle();
    assert_eq!(cluster.participants(log), ["a", "b", "c"]);
}
