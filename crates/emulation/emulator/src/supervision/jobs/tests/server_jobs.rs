//! `cleanOutServer` and `resignLeadership`.

use serde_json::{Value as Json, json};

use crate::supervision::tests::SimulatedCluster;

fn cluster() -> SimulatedCluster {
    let mut cluster = SimulatedCluster::with_servers(4, 1);
    for (id, leader) in [(7, "PRMR-a"), (8, "PRMR-b"), (9, "PRMR-a")] {
        cluster.create_log(id, leader, &["PRMR-a", "PRMR-b", "PRMR-c"]);
    }
    cluster.create_log(10, "PRMR-d", &["PRMR-b", "PRMR-d"]);
    cluster.run(2.0);
    cluster
}

fn create_job(cluster: &mut SimulatedCluster, id: &str, kind: &str, server: &str) {
    let job = json!({"type": kind, "jobId": id, "creator": "CRDN-a", "server": server,
        "timeCreated": "2027-01-15T08:00:00Z"});
    cluster.agency.set(&format!("/arango/Target/ToDo/{id}"), job);
}

fn participants(cluster: &SimulatedCluster, id: u64) -> Vec<String> {
    let target = cluster.target(id);
    target["participants"].as_object().unwrap().keys().cloned().collect()
}

fn list(cluster: &SimulatedCluster, name: &str) -> Json {
    cluster.agency.get(&format!("/arango/Target/{name}")).unwrap()
}

/// Spec: S45
#[test]
fn without_undo_nothing_returns_and_leaders_by_plan_resign_too() {
    let mut cluster = cluster();
    cluster.agency.delete("/arango/Target/ReplicatedLogs/d/7/leader");
    cluster.agency.set(
        "/arango/Plan/ReplicatedLogs/d/7/currentTerm/leader/serverId",
        json!("PRMR-a"),
    );
    cluster.run(1.0);

    create_job(&mut cluster, "1", "resignLeadership", "PRMR-a");
    cluster.agency.set("/arango/Target/ToDo/1/undoMoves", json!(false));
    cluster.until(|cluster| cluster.job("1").0 == "Finished");
    assert!(cluster.target(7)["leader"].is_string() && cluster.target(7)["leader"] != "PRMR-a");
    assert!(cluster.agency.get("/arango/Target/ReturnLeadership").is_none());
    assert_eq!(cluster.jobs("reconfigureReplicatedLog").len(), 2);
}

/// Spec: S45
#[test]
fn resigning_takes_a_day_at_most() {
    let mut cluster = cluster();
    cluster.logs_converge = false;
    create_job(&mut cluster, "1", "resignLeadership", "PRMR-a");
    cluster.run(2.0);
    cluster.step(600.0, 85_800.0);
    assert_eq!((cluster.job("1").0, cluster.job("1-0").0), ("Pending", "Pending"));

    cluster.step(600.0, 1200.0);
    assert_eq!((cluster.job("1").0, cluster.job("1-0").0), ("Failed", "Failed"));
    assert_eq!(list(&cluster, "ToBeCleanedServers"), json!([]));
    assert_eq!(cluster.agency.get("/arango/Supervision/DBServers"), Some(json!({})));
}

/// Spec: cluster-model.md §7.4
#[test]
fn logs_without_another_healthy_participant_are_left_alone() {
    let mut cluster = cluster();
    cluster.create_log(11, "PRMR-d", &["PRMR-d"]);
    cluster.suspend("PRMR-b");
    cluster.until(|cluster| cluster.status("PRMR-b") == "BAD");

    create_job(&mut cluster, "1", "cleanOutServer", "PRMR-d");
    cluster.until(|cluster| cluster.job("1").0 == "Finished");
    assert_eq!(participants(&cluster, 10), ["PRMR-b", "PRMR-d"]);
    assert_eq!(participants(&cluster, 11), ["PRMR-d"]);
    assert_eq!(list(&cluster, "CleanedServers"), json!(["PRMR-d"]));
}

/// Spec: cluster-model.md §7.4
#[test]
fn only_logs_of_databases_with_collections_are_touched() {
    let mut cluster = cluster();
    cluster.agency.delete("/arango/Plan/Collections/d");
    create_job(&mut cluster, "1", "cleanOutServer", "PRMR-a");
    cluster.until(|cluster| cluster.job("1").0 == "Finished");
    assert!(participants(&cluster, 7).contains(&"PRMR-a".to_owned()));
}

/// Spec: cluster-model.md §7.4
#[test]
fn the_last_server_stays_and_so_does_one_that_a_replication_factor_needs() {
    let mut cluster = SimulatedCluster::with_servers(1, 1);
    cluster.run(2.0);
    create_job(&mut cluster, "1", "cleanOutServer", "PRMR-a");
    create_job(&mut cluster, "2", "resignLeadership", "PRMR-a");
    cluster.run(0.5);
    assert_eq!((cluster.job("1").0, cluster.job("2").0), ("Failed", "Failed"));

    let mut cluster = SimulatedCluster::with_servers(3, 1);
    cluster.agency.set(
        "/arango/Plan/Collections/_system/5",
        json!({"id": "5", "replicationFactor": 3, "shards": {}}),
    );
    cluster.run(2.0);
    create_job(&mut cluster, "1", "cleanOutServer", "PRMR-a");
    create_job(&mut cluster, "2", "resignLeadership", "PRMR-a");
    cluster.run(1.0);
    assert_eq!((cluster.job("1").0, cluster.job("2").0), ("Failed", "Finished"));
}

/// Spec: cluster-model.md §7.1
#[test]
fn a_clean_out_is_given_up_on_request_with_all_its_parts() {
    let mut cluster = cluster();
    cluster.logs_converge = false;
    create_job(&mut cluster, "1", "cleanOutServer", "PRMR-a");
    cluster.run(1.0);
    assert_eq!(cluster.job("1-0").0, "Pending");

    cluster.agency.set("/arango/Target/Pending/1/abort", json!(true));
    cluster.run(0.5);
    for id in ["1", "1-0", "1-1", "1-2"] {
        assert_eq!(cluster.job(id).0, "Failed", "{id}");
    }

    assert_eq!(
        (list(&cluster, "ToBeCleanedServers"), list(&cluster, "CleanedServers")),
        (json!([]), json!([]))
    );
    assert_eq!(cluster.agency.get("/arango/Supervision/DBServers"), Some(json!({})));
}

/// Spec: cluster-model.md §7.4
#[test]
fn a_clean_out_fails_when_a_part_of_it_does() {
    let mut cluster = cluster();
    cluster.logs_converge = false;
    create_job(&mut cluster, "1", "cleanOutServer", "PRMR-a");
    cluster.run(1.0);

    cluster.agency.delete("/arango/Target/ReplicatedLogs/d/7");
    cluster.logs_converge = true;
    cluster.until(|cluster| cluster.job("1").0 == "Failed");
    assert_eq!(
        (list(&cluster, "ToBeCleanedServers"), list(&cluster, "CleanedServers")),
        (json!([]), json!([]))
    );
    assert_eq!(cluster.agency.get("/arango/Supervision/DBServers"), Some(json!({})));
}

/// Spec: cluster-model.md §7.4
#[test]
fn a_server_that_fails_while_it_is_cleaned_out_is_failed_over() {
    let mut cluster = cluster();
    cluster.logs_converge = false;
    create_job(&mut cluster, "1", "cleanOutServer", "PRMR-a");
    cluster.run(1.0);

    cluster.suspend("PRMR-a");
    cluster.until(|cluster| cluster.status("PRMR-a") == "FAILED");
    cluster.run(1.0);
    for id in ["1", "1-0", "1-1", "1-2"] {
        assert_eq!(cluster.job(id).0, "Failed", "{id}");
    }

    assert_eq!(cluster.jobs("failedServer")[0].0, "Finished");
    assert_eq!(cluster.reboot_id("PRMR-a"), 2);
    assert_eq!(list(&cluster, "ToBeCleanedServers"), json!([]));
    assert_eq!(cluster.agency.get("/arango/Supervision/DBServers"), Some(json!({})));
}
