//! Scenarios: health of servers.

use std::time::Duration;

use agencysh_model::paths;
use agencysh_model::timestamp::{EPOCH, parse_timestamp, timestamp};
use serde_json::json;

use super::{SimulatedCluster, TestAgency};

/// Spec: cluster-model.md §3.1
#[test]
fn the_transient_copy_is_rewritten_each_round() {
    let mut cluster = SimulatedCluster::with_servers(1, 1);
    cluster.run(10.5);
    let record = cluster.agency.get_transient(&paths::health("PRMR-a")).unwrap();
    let age = |key: &str| {
        let time = parse_timestamp(record[key].as_str().unwrap()).unwrap();
        cluster.agency.now.duration_since(time).unwrap().as_secs()
    };
    assert!(age("Timestamp") <= 1 && age("SyncTime") <= 1 && age("LastAckedTime") <= 1);

    let persisted = cluster.agency.get(&paths::health("PRMR-a")).unwrap();
    assert_ne!(persisted["LastAckedTime"], record["LastAckedTime"]);
}

/// Spec: cluster-model.md §3.2
#[test]
fn a_server_without_a_short_name_is_not_looked_at() {
    let mut cluster = SimulatedCluster::with_servers(2, 1);
    cluster.agency.delete("/arango/Target/MapUniqueToShortID/PRMR-b");
    cluster.run(20.0);
    assert_eq!((&*cluster.status("PRMR-a"), &*cluster.status("PRMR-b")), ("GOOD", ""));
    assert!(cluster.agency.get_transient(&paths::health("PRMR-b")).is_none());
}

/// Spec: cluster-model.md §3.2
#[test]
fn a_server_that_never_sends_a_heartbeat_is_failed_at_once_and_without_a_job() {
    let mut cluster = SimulatedCluster::with_servers(2, 1);
    cluster.run(2.0);
    cluster.register("PRMR-x");
    cluster.register("CRDN-x");
    cluster.suspend("PRMR-x");
    cluster.suspend("CRDN-x");
    cluster.run(0.5);
    assert_eq!(cluster.status("PRMR-x"), "");

    cluster.run(0.5);
    for id in ["PRMR-x", "CRDN-x"] {
        let record = cluster.agency.get(&paths::health(id)).unwrap();
        assert_eq!(record["Status"], "FAILED");
        assert_eq!(record["SyncStatus"], "UNKNOWN");
        assert_eq!(
            (&record["SyncTime"], &record["LastAckedTime"]),
            (&json!(EPOCH), &json!(EPOCH))
        );
    }

    cluster.run(20.0);
    assert!(cluster.jobs("failedServer").is_empty());
    assert_eq!((cluster.reboot_id("PRMR-x"), cluster.reboot_id("CRDN-x")), (1, 1));

    cluster.resume("PRMR-x");
    cluster.run(1.0);
    assert_eq!(cluster.status("PRMR-x"), "GOOD");
}

/// Spec: S24
#[test]
fn a_server_is_bad_before_it_is_failed_even_if_it_has_been_silent_for_long() {
    let mut cluster = SimulatedCluster::with_servers(2, 1);
    cluster.run(3.0);
    cluster.suspend("PRMR-b");
    cluster.agency.pass(100.0);
    cluster.send_heartbeats();
    cluster.agency.round();
    assert_eq!(cluster.status("PRMR-b"), "BAD");
    assert!(cluster.jobs("failedServer").is_empty());

    cluster.agency.round();
    assert_eq!(cluster.status("PRMR-b"), "FAILED");
}

/// Spec: S25
#[test]
fn a_leader_loses_its_term_in_the_round_that_detects_its_failure() {
    let servers = ["PRMR-a", "PRMR-b", "PRMR-c"];
    let mut cluster = SimulatedCluster::with_servers(servers.len(), 1);
    let mut db_servers = super::DbServers::register(&mut cluster.agency, &servers);
    cluster.logs_converge = false;
    cluster.create_log(7, "PRMR-a", &servers);
    for _ in 0..10 {
        cluster.run(0.5);
        db_servers.maintain(&mut cluster.agency);
    }

    cluster.suspend("PRMR-a");
    cluster.until(|cluster| cluster.status("PRMR-a") == "FAILED");
    let term = cluster.agency.get("/arango/Plan/ReplicatedLogs/d/7/currentTerm");
    assert_eq!(term, Some(json!({"term": 2})));
}

/// Spec: cluster-model.md §3.2
#[test]
fn thresholds_below_a_second_work_with_timestamps_in_whole_seconds() {
    let mut cluster = SimulatedCluster::with_servers(2, 1);
    cluster.agency.settings.ok_threshold = 0.2;
    cluster.agency.settings.grace_period = 0.4;
    cluster.step(0.05, 3.0);
    assert_eq!(cluster.status("PRMR-b"), "GOOD");
    assert!(cluster.jobs("failedServer").is_empty());

    cluster.suspend("PRMR-b");
    cluster.step(0.05, 0.3);
    assert_eq!(cluster.status("PRMR-b"), "BAD");

    cluster.step(0.05, 0.3);
    assert_eq!(
        (&*cluster.status("PRMR-b"), &*cluster.status("PRMR-a")),
        ("FAILED", "GOOD")
    );
}

/// Spec: cluster-model.md §3.3
#[test]
fn a_failed_coordinator_loses_its_incarnation_and_the_foxxmaster() {
    let mut cluster = SimulatedCluster::with_servers(1, 2);
    cluster.agency.set("/arango/Current/Foxxmaster", json!("CRDN-a"));
    cluster.run(3.0);
    let versions = cluster.agency.tree().number(paths::CURRENT_VERSION).unwrap();
    cluster.suspend("CRDN-a");
    cluster.until(|cluster| cluster.status("CRDN-a") == "FAILED");
    assert_eq!((cluster.reboot_id("CRDN-a"), cluster.reboot_id("CRDN-b")), (2, 1));
    assert_eq!(cluster.agency.string("/arango/Current/Foxxmaster").as_deref(), Some(""));
    assert_eq!(cluster.agency.tree().number(paths::CURRENT_VERSION), Some(versions + 1));
    assert_eq!(cluster.agency.get("/arango/Target/FailedServers"), Some(json!({})));
    assert!(cluster.jobs("failedServer").is_empty());

    cluster.suspend("CRDN-b");
    cluster.agency.set("/arango/Current/Foxxmaster", json!("CRDN-a"));
    cluster.until(|cluster| cluster.status("CRDN-b") == "FAILED");
    assert_eq!(
        cluster.agency.string("/arango/Current/Foxxmaster").as_deref(),
        Some("CRDN-a")
    );
}

/// Spec: cluster-model.md §3.5
#[test]
fn a_server_in_maintenance_fails_without_a_job() {
    let mut cluster = SimulatedCluster::with_servers(2, 1);
    cluster.run(3.0);
    let until = timestamp(cluster.agency.now + Duration::from_secs(60));
    let entry = json!({"Mode": "maintenance", "Until": until});
    cluster
        .agency
        .set("/arango/Target/MaintenanceDBServers/PRMR-b", entry.clone());
    cluster.run(0.5);
    let current = "/arango/Current/MaintenanceDBServers/PRMR-b";
    assert_eq!(cluster.agency.get(current), Some(entry));

    cluster.suspend("PRMR-b");
    cluster.until(|cluster| cluster.status("PRMR-b") == "FAILED");
    cluster.run(5.0);
    assert!(cluster.jobs("failedServer").is_empty());
    assert_eq!(cluster.agency.get("/arango/Target/FailedServers"), Some(json!({})));
    assert_eq!(cluster.reboot_id("PRMR-b"), 1);

    cluster.until(|cluster| cluster.agency.get(current).is_none());
    assert!(cluster.agency.tree().has("/arango/Target/MaintenanceDBServers/PRMR-b"));
}

/// Spec: cluster-model.md §3.2
#[test]
fn records_of_servers_that_are_no_more_in_plan_are_deleted() {
    let mut cluster = SimulatedCluster::with_servers(2, 1);
    cluster.run(3.0);
    cluster.agency.delete("/arango/Plan/DBServers/PRMR-b");
    cluster.run(0.5);
    assert!(cluster.agency.get(&paths::health("PRMR-b")).is_none());
    assert!(cluster.agency.get_transient(&paths::health("PRMR-b")).is_none());
    assert_eq!(cluster.status("PRMR-a"), "GOOD");

    cluster.run(10.0);
    assert!(cluster.agency.get(&paths::health("PRMR-b")).is_none());
}

/// Spec: cluster-model.md §9
#[test]
fn a_new_leader_waits_for_heartbeats_for_55_seconds() {
    let mut cluster = SimulatedCluster::with_servers(2, 1);
    cluster.run(3.0);
    cluster.suspend("PRMR-b");
    cluster.agency.new_leader();
    cluster.run(55.0);
    assert_eq!(cluster.status("PRMR-b"), "GOOD");
    assert!(cluster.agency.get_transient(&paths::health("PRMR-a")).is_none());

    cluster.run(5.0);
    assert_eq!(
        (&*cluster.status("PRMR-a"), &*cluster.status("PRMR-b")),
        ("GOOD", "FAILED")
    );
    assert_eq!(cluster.jobs("failedServer").len(), 1);
}

/// Spec: cluster-model.md §9
#[test]
fn a_new_leader_stops_waiting_after_heartbeats_of_all_servers() {
    let mut cluster = SimulatedCluster::with_servers(2, 1);
    cluster.run(3.0);
    cluster.agency.new_leader();
    cluster.run(1.0);
    assert!(cluster.agency.get_transient(&paths::health("PRMR-a")).is_some());

    cluster.suspend("PRMR-b");
    cluster.run(15.0);
    assert_eq!(cluster.status("PRMR-b"), "FAILED");

    // The heartbeats are lost with the leader, but the persisted status is not.
    cluster.agency.new_leader();
    cluster.resume("PRMR-b");
    cluster.run(0.5);
    assert_eq!(cluster.status("PRMR-b"), "FAILED");

    cluster.run(0.5);
    assert_eq!(cluster.status("PRMR-b"), "GOOD");
}

/// Spec: cluster-model.md §9
#[test]
fn jobs_do_not_wait_for_heartbeats() {
    let mut cluster = SimulatedCluster::with_servers(2, 1);
    cluster.run(3.0);
    cluster.create_log(7, "PRMR-a", &["PRMR-a", "PRMR-b"]);
    cluster.suspend("PRMR-b");
    cluster.agency.new_leader();
    let job = json!({"type": "reconfigureReplicatedLog", "jobId": "1", "database": "d",
        "logId": 7, "operations": [{"operation": "set-leader", "participant": "PRMR-b"}]});
    cluster.agency.set("/arango/Target/ToDo/1", job);
    cluster.run(1.0);
    assert_eq!(cluster.job("1").0, "Finished");
}

#[test]
fn invalid_entries_are_ignored() {
    let invalid = [
        json!(null),
        json!(-1),
        json!("x"),
        json!([1]),
        json!({"": {"": 1}, "x": 5}),
    ];

    for path in [
        "Plan/DBServers",
        "Plan/Coordinators",
        "Plan/DBServers/PRMR-b",
        "Supervision/Health",
        "Supervision/Health/PRMR-b",
        "Supervision/Health/PRMR-b/Status",
        "Target/FailedServers",
        "Target/MapUniqueToShortID",
        "Target/MapUniqueToShortID/PRMR-b",
        "Current/ServersRegistered",
        "Current/ServersRegistered/PRMR-b",
        "Current/ServersKnown",
        "Current/ServersKnown/PRMR-b/rebootId",
        "Current/Foxxmaster",
        "Current/Databases",
        "Target/MaintenanceDBServers",
        "Current/MaintenanceDBServers",
        "Supervision/DBServers",
        "Target/ToDo",
        "Target/Pending",
        "Target/Finished",
        "Target/ReturnLeadership",
        "Plan/Collections",
        "Target/NumberOfDBServers",
        "Supervision/State",
        "Sync/LatestID",
        "Plan/Databases",
        "Target/CleanedServers",
        "Supervision/Shards",
        "Target/ReplicatedLogs",
    ] {
        for value in &invalid {
            let mut cluster = SimulatedCluster::with_servers(2, 1);
            cluster.logs_converge = false;
            cluster.agency.settings.expired_servers_grace_period = 30.0;
            cluster.run(1.0);
            cluster.agency.set(&format!("/arango/{path}"), value.clone());
            for id in ["PRMR-a", "PRMR-b", "CRDN-a"] {
                cluster.suspend(id);
            }
            cluster.step(4.0, 40.0);
            cluster.resume("PRMR-a");
            cluster.step(2.0, 4.0);
        }
    }

    for value in invalid {
        let mut agency = TestAgency::bootstrapped();
        agency.set_transient("/arango/Sync/ServerStates", json!({"PRMR-a": value.clone()}));
        agency.set("/arango/Plan/DBServers", json!({"PRMR-a": value, "odd": 1}));
        agency.set(
            "/arango/Target/MapUniqueToShortID",
            json!({"PRMR-a": {"ShortName": "x"}, "odd": {"ShortName": "y"}}),
        );
        agency.pass(60.0);
        for _ in 0..3 {
            agency.round();
        }

        for id in ["PRMR-a", "odd"] {
            assert_eq!(agency.get(&paths::health(id)).unwrap()["Status"], "FAILED", "{id}");
        }
    }
}
