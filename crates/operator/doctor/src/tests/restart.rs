//! States in which a restart is an outage.

use agencysh_model::{Agents, LivenessReport, Snapshot};
use serde_json::{Value as Json, json};

use super::{FUTURE, TestCluster, ids};
use crate::{RestartVerdict, can_restart};

/// The collections 10 and 20 on A and B, and a log on A, B and C.
fn cluster(changes: Json) -> Snapshot {
    TestCluster::new()
        .collection(10, "AB")
        .clone_of_10(20, "AB")
        .replication2()
        .with(changes)
        .snapshot()
}

fn with_silent(snapshot: &Snapshot, id: &str) -> Snapshot {
    let silent = [(id.to_owned(), "does not respond".to_owned())];
    Snapshot {
        tree: snapshot.tree.with_liveness(LivenessReport {
            silent: silent.into(),
            ..LivenessReport::default()
        }),
        ..snapshot.clone()
    }
}

#[track_caller]
fn assert_no(verdict: RestartVerdict, reason: &str) {
    let RestartVerdict::No(blockers) = &verdict else {
        panic!("expected '{reason}': {verdict:?}")
    };
    let has_reason = blockers
        .iter()
        .any(|blocker| blocker.explanation.without_target().contains(reason));
    assert!(has_reason, "expected '{reason}': {verdict:?}");
}

#[test]
fn a_server_can_restart_if_others_take_over() {
    for server in ["PRMR-A", "PRMR-B", "PRMR-D", "AGNT-1"] {
        assert_eq!(
            can_restart(&cluster(json!({})), &[server]),
            RestartVerdict::Yes,
            "{server}"
        );
    }

    let candidate = json!({"Current/Collections/d/10/s11/servers": ids("A")});
    assert_eq!(
        can_restart(&with_silent(&cluster(candidate), "PRMR-D"), &["PRMR-A", "AGNT-1"]),
        RestartVerdict::Yes
    );

    let maintenance = json!({"Supervision/Maintenance": FUTURE});
    assert_eq!(can_restart(&cluster(maintenance), &["PRMR-B"]), RestartVerdict::Yes);
}

#[test]
fn a_leader_cannot_restart_unless_the_failover_is_certain() {
    let no_copy = "no running copy with all writes";
    let no_failover = "there would be no failover";
    let log = "Current/ReplicatedLogs/r/53";

    for (changes, reason) in [
        (json!({"Current/Collections/d/20/s21": {"servers": ids("AC")}}), no_copy),
        (json!({"Current/Collections/d/20": null}), "Current does not say"),
        (json!({"Supervision/Health/PRMR-B/Status": "BAD"}), no_copy),
        (json!({"Target/MaintenanceDBServers/PRMR-B/Until": FUTURE}), no_copy),
        (json!({"Supervision/DBServers/PRMR-B": "7"}), no_copy),
        (json!({"Supervision/Shards/s21": "7"}), "locking s21"),
        (
            json!({"Plan/Collections/d/10/shards/s11": ["_PRMR-A", "PRMR-B"]}),
            "no working leader",
        ),
        (
            json!({"Plan/Collections/d/20/writeConcern": 2}),
            "d/c20 has writeConcern 2",
        ),
        (json!({"Plan/Collections/d/10/replicationFactor": 1}), no_failover),
        (json!({"Supervision/Maintenance": FUTURE}), no_failover),
        (json!({"AGNT-1/configuration/supervision": false}), no_failover),
        (json!({"Current/MaintenanceDBServers/PRMR-A": {}}), no_failover),
        (json!({"Target/FailedServers/PRMR-A": []}), no_failover),
        (json!({"Supervision/DBServers/PRMR-A": "7"}), no_failover),
        (json!({"Target/ToDo/7": 17}), no_failover),
        (json!({"Supervision/State/Mode": "Maintenance"}), no_failover),
        (json!({"Supervision/Health/PRMR-B/SyncStatus": "SHUTDOWN"}), no_copy),
        (
            json!({"Target/ToDo/7": {"type": "resignLeadership", "jobId": "7", "server": "PRMR-B"}}),
            no_copy,
        ),
        (
            json!({"Target/ToDo/7": {"type": "moveShard", "jobId": "7", "shard": "s11"}}),
            "about to change s11",
        ),
        (json!({"Current/Collections/d/20/s21/error": true}), "no working leader"),
        (
            json!({"Plan/Collections/d/10/shards/s11": ids("B"), "Plan/Collections/d/20": null}),
            "no working leader",
        ),
        (
            json!({format!("{log}/localStatus/PRMR-C/snapshotAvailable"): false}),
            "writeConcern is 2, with 1 participant",
        ),
        (
            json!({format!("{log}/safeRebootIds/PRMR-C"): 0}),
            "needs 2 votes, and would get 1",
        ),
        (
            json!({"Plan/ReplicatedLogs/r/53/participantsConfig/participants/PRMR-C/allowedAsLeader": false}),
            "needs 2 votes",
        ),
    ] {
        assert_no(can_restart(&cluster(changes), &["PRMR-A"]), reason);
    }
}

#[test]
fn the_servers_of_a_machine_and_those_that_do_not_respond_are_down_together() {
    let healthy = cluster(json!({}));
    assert_no(can_restart(&healthy, &["PRMR-A", "PRMR-B"]), "no running copy");
    assert_no(
        can_restart(&with_silent(&healthy, "PRMR-B"), &["PRMR-A"]),
        "no running copy",
    );
    assert_no(
        can_restart(&with_silent(&healthy, "PRMR-A"), &["PRMR-B"]),
        "no running copy",
    );
    assert_no(
        can_restart(&healthy, &["AGNT-1", "AGNT-2"]),
        "1 of 3 agents would be left",
    );
    assert_no(can_restart(&healthy, &["CRDN-1"]), "no working coordinator");
}

#[test]
fn a_coordinator_that_cannot_reach_a_leader_replaces_no_other() {
    let second = json!({"Plan/Coordinators/CRDN-2": "none", "Supervision/Health/CRDN-2": {"Status": "GOOD"}});
    let mut snapshot = cluster(second);
    assert_eq!(can_restart(&snapshot, &["CRDN-1"]), RestartVerdict::Yes);

    snapshot.tree = snapshot.tree.with_liveness(LivenessReport {
        unreachable: [("PRMR-A".to_owned(), ["CRDN-2".to_owned()].into())].into(),
        ..LivenessReport::default()
    });
    assert_no(can_restart(&snapshot, &["CRDN-1"]), "no working coordinator");
}

#[test]
fn a_dead_follower_that_blocks_writes_has_to_restart_first() {
    let mut cluster = TestCluster::new();
    cluster
        .collection(10, "ABC")
        .set("Supervision/Health/PRMR-C/Status", json!("FAILED"));
    assert_no(
        can_restart(&cluster.snapshot(), &["PRMR-B"]),
        "writes wait for DBServer0003",
    );
    assert_eq!(can_restart(&cluster.snapshot(), &["PRMR-C"]), RestartVerdict::Yes);
}

#[test]
fn there_is_no_verdict_on_too_little_data() {
    let root = json!({"arango": TestCluster::new().set("Current", Json::Null).tree});
    let part = Snapshot::of_dump(root.into(), None, Agents::default());
    let invalid = cluster(json!({"Plan/Collections/d/10/shards/s11": "PRMR-A"}));
    for snapshot in [part, invalid, cluster(json!({"Plan/Collections/d": []}))] {
        assert!(matches!(
            can_restart(&snapshot, &["PRMR-A"]),
            RestartVerdict::Unknown(_)
        ));
    }
}
