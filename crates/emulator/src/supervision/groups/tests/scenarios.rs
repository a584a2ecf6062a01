//! Scenarios with several rounds.

use serde_json::{Value as Json, json};

use super::cluster::{Cluster, members, mutable};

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

#[test]
fn c1_7_making_and_removing_a_group_bumps_no_version() {
    let mut cluster = Cluster::new(&["a", "b"]);
    cluster.request_collection(10, "20", json!({}));
    cluster.request_group(10, 1, &["20"], mutable(2));

    let before = versions(&cluster);
    cluster.settle();
    assert_eq!((versions(&cluster), cluster.target_version(10)), (before, json!(1)));
}

#[test]
fn c6_4_a_round_takes_one_step_of_a_changing_group_and_none_of_a_converged_one() {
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
fn c6_4_a_group_waits_for_each_of_its_logs() {
    let mut cluster = shop(&["a", "b", "c"], 2);
    let log = cluster.logs(10)[2];
    let reached = format!("/arango/Current/ReplicatedLogs/shop/{log}/supervision/targetVersion");
    cluster.agency.set(&reached, json!(0));
    cluster.request_group(10, 2, &["20"], mutable(2));
    assert_eq!((cluster.round(), cluster.round()), (0, 0));

    cluster.agency.set(&reached, json!(1));
    assert_eq!((cluster.round(), cluster.target_version(10)), (1, json!(2)));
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

#[test]
fn c6_4_a_change_of_the_health_of_servers_is_seen() {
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

#[test]
fn c6_4_a_log_with_too_few_participants_waits_for_a_server_that_is_well() {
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

#[test]
fn s54_the_version_of_a_log_moves_with_its_participants_and_not_with_its_configuration() {
    let mut cluster = shop(&["a", "b", "c"], 2);
    let log = cluster.logs(10)[0];
    let mut safer = mutable(2);
    safer["waitForSync"] = json!(true);
    cluster.request_group(10, 2, &["20"], safer);
    cluster.settle();
    let target = cluster.log(log);
    assert_eq!(
        (&target["version"], &target["config"]["waitForSync"]),
        (&json!(1), &json!(true))
    );

    cluster.request_group(10, 3, &["20"], mutable(3));
    cluster.settle();
    assert_eq!(
        (cluster.log(log)["version"].clone(), cluster.target_version(10)),
        (json!(2), json!(3))
    );
}

#[test]
fn s46_a_log_that_a_server_was_taken_out_of_is_refilled() {
    let mut cluster = shop(&["a", "b", "c", "d"], 3);
    // As `cleanOutServer` does: the participant is removed and not replaced.
    cluster.agency.set("/arango/Target/ToBeCleanedServers", json!(["a"]));
    let with_a: Vec<u64> = cluster
        .logs(10)
        .into_iter()
        .filter(|log| cluster.participants(*log).contains(&"a".to_owned()))
        .collect();
    assert!(!with_a.is_empty());

    for log in &with_a {
        let path = format!("/arango/Target/ReplicatedLogs/shop/{log}");
        cluster.agency.delete(&format!("{path}/participants/a"));
        if cluster.log(*log)["leader"] == json!("a") {
            let other = cluster.participants(*log)[0].clone();
            cluster.agency.set(&format!("{path}/leader"), json!(other));
        }
        cluster.agency.set(&format!("{path}/version"), json!(2));
    }

    cluster.settle();
    for log in with_a {
        assert_eq!(cluster.participants(log), ["b", "c", "d"]);
        assert_eq!(cluster.log(log)["version"], json!(3));
    }

    let shards = cluster.get("/arango/Plan/Collections/shop/20/shards");
    for (_, servers) in members(&shards) {
        assert!(!servers.as_array().unwrap().contains(&json!("a")));
    }
}

#[test]
fn s49_the_version_of_a_log_moves_when_it_drops_a_server() {
    let mut cluster = shop(&["a", "b"], 2);
    cluster.remove_server("b");
    assert_eq!(cluster.round(), 1);
    for log in cluster.logs(10) {
        assert_eq!(cluster.log(log)["version"], json!(2));
        assert_eq!(cluster.participants(log), ["a"]);
    }
}

#[test]
fn c6_4_an_index_is_being_built_until_all_shards_have_it() {
    let mut cluster = shop(&["a", "b", "c"], 2);
    let index = json!({"id": "7", "type": "persistent", "fields": ["x"]});
    let primary = cluster.get("/arango/Target/Collections/shop/20/indexes/")[0].clone();
    cluster
        .agency
        .set("/arango/Target/Collections/shop/20/indexes", json!([primary, index]));
    assert_eq!(cluster.round(), 1);

    let planned = "/arango/Plan/Collections/shop/20/indexes";
    let building = json!({"id": "7", "type": "persistent", "fields": ["x"], "isBuilding": true});
    assert_eq!(cluster.get(planned), json!([primary, building]));

    cluster.settle();
    assert_eq!(cluster.get(planned), json!([primary, index]));
}
