//! Each finding is reported for its fault, its fix removes it, and healthy clusters have none.

use std::collections::BTreeSet;

use agencysh_model::{Agents, SECTIONS, Snapshot};
use serde_json::{Value as Json, json};

use super::{FUTURE, NOW, PAST, TestCluster, ids};
use crate::{Finding, Impact, diagnose, explain, finding_ids, fix};

const FIXED: bool = true;
const STAYS: bool = false;

/// Collection 20 is distributed like 10; 30 stands alone.
fn healthy() -> TestCluster {
    let mut cluster = TestCluster::new();
    cluster
        .collection(10, "AB")
        .clone_of_10(20, "AB")
        .collection(30, "BC")
        .replication2();
    cluster
}

fn findings_with(changes: Json) -> Vec<Finding> {
    diagnose(&healthy().with(changes).snapshot(), &[])
}

fn job(kind: &str, attributes: Json) -> Json {
    let mut job = json!({"type": kind, "jobId": "7", "creator": "me", "timeCreated": NOW});
    job.as_object_mut()
        .unwrap()
        .extend(attributes.as_object().unwrap().clone());
    job
}

fn move_of_s11() -> Json {
    job(
        "moveShard",
        json!({"database": "d", "collection": "10", "shard": "s11", "fromServer": "PRMR-B", "toServer": "PRMR-C"}),
    )
}

/// A fault for each finding, and whether it has a fix.
#[rustfmt::skip]
fn faults() -> Vec<(&'static str, bool, Json)> {
    let primary = json!({"id": "0", "type": "primary", "fields": ["_key"]});
    let index = json!({"id": "9", "type": "persistent", "name": "i", "fields": ["a"]});
    let clean_out = job("cleanOutServer", json!({"server": "PRMR-D"}));
    let log = "Plan/ReplicatedLogs/r/53";
    let target = "Target/ReplicatedLogs/r/53";
    let current = "Current/ReplicatedLogs/r/53";
    let plan = "Plan/Collections/d/30";
    let report = "Current/Collections/d/30/s31";
    let at = |parent: &str, key: &str, value: Json| json!({format!("{parent}/{key}"): value});

    vec![
        ("deployment-unsupported", STAYS, json!({"Plan/Singles/SNGL-1": "none"})),
        ("active-failover-leader-failed", STAYS,
            json!({"Plan/AsyncReplication/Leader": "SNGL-1", "Supervision/Health/SNGL-1/Status": "FAILED"})),
        ("version-unsupported", STAYS, json!({"Current/ServersRegistered/PRMR-A/versionString": "4.0.1"})),
        ("agency-without-leader", STAYS, json!({"AGNT-1": "refused", "AGNT-2": "refused"})),
        ("agent-unreachable", STAYS, json!({"AGNT-2": "refused"})),
        ("agent-astray", STAYS, json!({"AGNT-2/leaderId": ""})),
        ("agent-lagging", STAYS, json!({"AGNT-2/commitIndex": 1})),
        ("agent-term-mismatch", STAYS, json!({"AGNT-2/term": 9})),
        ("agent-log-not-compacted", STAYS, json!({"AGNT-2/nextCompactionAfter": 100})),
        ("agent-settings-mismatch", STAYS, json!({"AGNT-2/configuration/max ping": 9})),
        ("agent-pool-mismatch", STAYS, json!({"AGNT-2/configuration/pool/AGNT-3": "tcp://old:1"})),
        ("agent-timeouts-invalid", STAYS, json!({"AGNT-1/configuration/min ping": 5.5})),
        ("supervision-disabled", STAYS, json!({"AGNT-1/configuration/supervision": false})),
        ("shard-on-failed-server", STAYS, json!({"Supervision/Health/PRMR-C/Status": "FAILED"})),
        ("shard-on-unknown-server", FIXED, at(plan, "shards/s31", json!(ids("BX")))),
        ("shard-on-cleaned-server", STAYS, json!({"Target/CleanedServers": ids("C")})),
        ("shard-without-servers", STAYS, at(plan, "shards/s31", json!([]))),
        ("shard-leader-resigned", FIXED, at(plan, "shards/s31", json!(["_PRMR-B", "PRMR-C"]))),
        ("shard-leader-resigned", FIXED, json!({"Plan/Collections/d/30/shards/s31": ["_PRMR-B", "PRMR-C"],
            "Current/Collections/d/30/s31/servers": ["_PRMR-B", "PRMR-C"]})),
        ("shard-server-repeated", FIXED, at(plan, "shards/s31", json!(ids("BCB")))),
        ("shard-missing-in-current", STAYS, json!({report: null})),
        ("shard-error", STAYS, at(report, "error", json!(true))),
        ("shard-leader-mismatch", STAYS, at(report, "servers", json!(ids("CB")))),
        ("write-concern-unmet", STAYS, at(plan, "writeConcern", json!(3))),
        ("shard-follower-not-in-sync", STAYS, at(report, "servers", json!(ids("B")))),
        ("replication-factor-unmet", STAYS, at(plan, "replicationFactor", json!(3))),
        ("replication-factor-unmet", STAYS, json!({"Plan/Databases/d/replicationFactor": 5})),
        ("shard-failover-candidate-missing", STAYS, at(report, "failoverCandidates", json!(ids("B")))),
        ("shard-unplanned-server", FIXED, at(report, "failoverCandidates", json!(ids("BCD")))),
        ("log-term-overwritten", STAYS, at(current, "localStatus/PRMR-B/term", json!(4))),
        ("logs-stalled", STAYS, json!({format!("{current}/localStatus/PRMR-B/term"): 2,
            format!("{current}/supervision/lastTimeModified"): PAST, "Plan/ReplicatedLogs/r/54": healthy().get(log)})),
        ("log-without-leader", STAYS, at(log, "currentTerm/leader", Json::Null)),
        ("log-leader-gone", STAYS, json!({"Current/ServersKnown/PRMR-A/rebootId": 2})),
        ("log-term-not-established", STAYS, at(current, "leader/leadershipEstablished", json!(false))),
        ("log-cannot-commit", STAYS, at(current, "leader/commitStatus/reason", json!("QuorumSizeNotReached"))),
        ("log-write-concern-unmet", STAYS, at(log, "participantsConfig/config/effectiveWriteConcern", json!(4))),
        ("log-leader-invalid", FIXED, at(target, "leader", json!("PRMR-D"))),
        ("log-leader-mismatch", STAYS, at(current, "leader/serverId", json!("PRMR-B"))),
        ("log-participant-unknown", STAYS, at(log, "participantsConfig/participants/PRMR-X", json!({}))),
        ("log-participant-not-ready", STAYS, at(current, "localStatus/PRMR-B/snapshotAvailable", json!(false))),
        ("log-participants-mismatch", STAYS, at(target, "participants/PRMR-D", json!({}))),
        ("log-not-converged", STAYS, at(target, "version", json!(2))),
        ("log-not-planned", STAYS, json!({log: null})),
        ("log-leftover", FIXED, json!({"Current/ReplicatedLogs/r/54": {}})),
        ("log-leftover", STAYS, json!({target: null})),
        ("log-unreadable", STAYS, at(log, "properties", Json::Null)),
        ("log-unreadable", STAYS, at(target, "config/replicationFactor", json!(3))),
        ("server-failed", STAYS, json!({"Supervision/Health/PRMR-D/Status": "FAILED"})),
        ("failover-not-started", FIXED, json!({"Supervision/Health/PRMR-C/Status": "FAILED"})),
        ("server-endpoint-unusable", STAYS, json!({"Current/ServersRegistered/PRMR-D/endpoint": "tcp://:8530"})),
        ("server-endpoint-unusable", STAYS, json!({"Current/ServersRegistered/PRMR-D/endpoint": "ssl://[::]:8530"})),
        ("licence-expired", STAYS, json!({".license/features/expires": 1_600_000_000})),
        ("server-silent", STAYS, json!({"Supervision/Health/PRMR-D/Status": "BAD"})),
        ("server-without-health", STAYS, json!({"Supervision/Health/PRMR-D": null})),
        ("coordinators-down", STAYS, json!({"Supervision/Health/CRDN-1/Status": "FAILED"})),
        ("coordinator-zombie", FIXED, json!({"Supervision/Health/CRDN-1/Status": "FAILED"})),
        ("server-not-planned", STAYS, json!({"Plan/DBServers/PRMR-D": null})),
        ("server-not-registered", STAYS, json!({"Current/DBServers/PRMR-D": null})),
        ("server-not-serving", STAYS, json!({"Supervision/Health/PRMR-D/SyncStatus": "STARTUP"})),
        ("server-without-short-name", STAYS, json!({"Target/MapUniqueToShortID/PRMR-D": null})),
        ("server-record-mismatch", STAYS, json!({"Supervision/Health/PRMR-D/Endpoint": "tcp://old:1"})),
        ("server-endpoint-not-unique", STAYS, json!({"Current/ServersRegistered/PRMR-D/endpoint": "tcp://PRMR-A:1"})),
        ("server-short-name-not-unique", STAYS, json!({"Target/MapUniqueToShortID/PRMR-D/ShortName": "DBServer0001"})),
        ("server-not-failed", FIXED, json!({"Target/FailedServers/PRMR-D": []})),
        ("server-cleanout-abandoned", FIXED, json!({"Target/ToBeCleanedServers": ids("CD")})),
        ("server-number-too-low", STAYS, json!({"Target/NumberOfDBServers": 2})),
        ("server-version-mismatch", STAYS, json!({"Current/ServersRegistered/PRMR-A/versionString": "3.11.1"})),
        ("cluster-upgrade-missing", STAYS, json!({"ClusterUpgradeVersion": 31100})),
        ("cluster-downgraded", STAYS, json!({"ClusterUpgradeVersion": 31300})),
        ("coordinator-role-vacant", STAYS, json!({"Current/Foxxmaster": "CRDN-9"})),
        ("clock-skew", STAYS, json!({"Current/ServersRegistered/PRMR-A/timestamp": FUTURE})),
        ("server-leftover", FIXED, json!({"Current/Databases/d/PRMR-X": {}, "Target/CleanedServers": ids("XY")})),
        ("cluster-read-only", FIXED, json!({"Readonly": true})),
        ("cluster-shutdown", STAYS, json!({"Shutdown": true})),
        ("supervision-maintenance", FIXED, json!({"Supervision/Maintenance": "on"})),
        ("supervision-stopped", STAYS, json!({"Supervision/State/Mode": "Maintenance"})),
        ("server-maintenance", FIXED, json!({"Target/MaintenanceDBServers/PRMR-D/Until": FUTURE})),
        ("lock-stale", FIXED, json!({"Supervision/Shards/s11": "7", "Supervision/DBServers/PRMR-A": ["7", "8"]})),
        ("lock-stale", FIXED, json!({"Supervision/Shards/s31": "7", "Target/Pending/7": move_of_s11()})),
        ("lock-held", FIXED, json!({"Plan/Lock": "LOCKED"})),
        ("hot-backup-lock", FIXED, json!({"Target/HotBackup/Create": PAST})),
        ("hot-backup-lock", FIXED, json!({"Target/HotBackup/Create": FUTURE})),
        ("hot-backup-lock", STAYS, json!({"Target/HotBackup/Create": FUTURE, "Supervision/Maintenance": FUTURE})),
        ("hot-backup-transfer-stale", STAYS, json!({"Target/HotBackup": {"Transfers": {"Upload": {"s3": {"b": "1"}}},
            "TransferJobs": {"1": {"DBServers": {"PRMR-A": {"Status": "STARTED", "rebootId": 0}}}}}})),
        ("database-missing", FIXED, json!({"Plan/Databases/d": null})),
        ("database-creation-stuck", STAYS, json!({"Plan/Databases/e": {"name": "e", "isBuilding": true}})),
        ("database-creation-stuck", STAYS, json!({"Plan/Databases/d/isBuilding": true})),
        ("database-without-collections", FIXED, json!({"Plan/Databases/e": {"name": "e"}})),
        ("system-collection-missing", STAYS, json!({"SystemCollectionsCreated": true})),
        ("database-missing-on-server", STAYS, json!({"Current/Databases/d/PRMR-A": null})),
        ("database-error", STAYS, json!({"Current/Databases/d/PRMR-A/error": true})),
        ("database-leftover", FIXED, json!({"Plan/Analyzers/e": {}})),
        ("database-leftover", STAYS, json!({"Plan/Databases/d": null, "Current/Databases/d": null})),
        ("analyzer-revision-missing", STAYS, json!({"Plan/Analyzers/d": null})),
        ("analyzer-revision-stuck", STAYS, json!({"Plan/Analyzers/d/buildingRevision": 1})),
        ("view-without-name", STAYS, json!({"Plan/Views/d/40/id": "40"})),
        ("view-index-missing", STAYS, json!({"Plan/Views/d/40/indexes": [{"collection": "c10", "index": "i"}]})),
        ("view-missing", STAYS,
            at(plan, "indexes", json!([primary, {"id": "8", "type": "arangosearch", "view": "h/4"}]))),
        ("collection-creation-stuck", STAYS, at(plan, "isBuilding", json!(true))),
        ("collection-member-missing", STAYS, at(plan, "name", Json::Null)),
        ("collection-without-shards", FIXED, at(plan, "shards", json!({}))),
        ("collection-part-missing", STAYS,
            json!({"Plan/Collections/d/40": {"isSmart": true, "shadowCollections": [41]}})),
        ("collection-deleted", STAYS, at(plan, "deleted", json!(true))),
        ("collection-leftover", STAYS, json!({plan: null})),
        ("shard-leftover", STAYS, json!({"Current/Collections/d/30/s32": {}})),
        ("number-of-shards-mismatch", STAYS, at(plan, "numberOfShards", json!(2))),
        ("satellite-replication-factor", FIXED, at(plan, "replicationFactor", json!(0))),
        ("write-concern-too-high", FIXED, at(plan, "writeConcern", json!(3))),
        ("write-concern-too-high", FIXED, json!({"Plan/Databases/d/writeConcern": 4})),
        ("write-concern-mismatch", STAYS, at(plan, "minReplicationFactor", json!(2))),
        ("distribute-shards-like-mismatch", FIXED, at(plan, "distributeShardsLike", json!("99"))),
        ("distribute-shards-like-mismatch", STAYS, at(plan, "distributeShardsLike", json!("10"))),
        ("distribute-shards-like-mismatch", STAYS, at(plan, "distributeShardsLike", json!("20"))),
        ("primary-index-missing", STAYS, at(plan, "indexes", json!([]))),
        ("edge-index-broken", FIXED, at(plan, "type", json!(3))),
        ("collection-type-mismatch", STAYS, at(plan, "indexes", json!([primary, {"id": "1", "type": "edge"}]))),
        ("index-creation-stuck", STAYS,
            at(plan, "indexes", json!([primary, {"id": "9", "isBuilding": true, "coordinator": "CRDN-9"}]))),
        ("index-creation-failed", STAYS, at(report, "indexes", json!([{"id": "0", "error": true}]))),
        ("index-missing", STAYS, at(plan, "indexes", json!([primary, index]))),
        ("index-mismatch", STAYS, at(report, "indexes", json!([{"id": "0", "fields": ["other"]}]))),
        ("index-leftover", STAYS, at(report, "indexes", json!([primary, index]))),
        ("group-log-missing", STAYS, json!({log: null})),
        ("group-member-missing", STAYS, json!({"Plan/Collections/r/51/groupId": 49})),
        ("group-mismatch", STAYS, json!({"Plan/Collections/r/51/shards/s52": ids("BAC")})),
        ("group-mismatch", STAYS, json!({"Target/CollectionGroups/r/50/version": 2})),
        ("group-not-planned", STAYS, json!({"Plan/CollectionGroups/r/50": null})),
        ("collection-not-planned", STAYS, json!({"Target/Collections/r/51/name": "other"})),
        ("collection-name-mismatch", FIXED, json!({"Target/CollectionNames/r": {"other": {}}})),
        ("job-malformed", FIXED, json!({"Target/ToDo/7": 17})),
        ("job-of-unknown-server", STAYS, json!({"Target/ToDo/7": clean_out, "Target/ToDo/7/server": "PRMR-X"})),
        ("job-of-unknown-server", STAYS,
            json!({"Target/Pending/7": move_of_s11(), "Target/Pending/7/toServer": "PRMR-X"})),
        ("job-subject-missing", STAYS, json!({"Target/ToDo/7": move_of_s11(), "Target/ToDo/7/shard": "s9"})),
        ("job-subject-missing", STAYS, json!({"Target/ReturnLeadership/s9/moveShard/database": "d"})),
        ("job-in-several-states", STAYS, json!({"Target/ToDo/7": clean_out, "Target/Finished/7": clean_out})),
        ("job-without-parent", STAYS, json!({"Target/ToDo/6-0": move_of_s11()})),
        ("job-without-lock", STAYS, json!({"Target/Pending/7": move_of_s11()})),
        ("job-part-failed", STAYS, json!({"Target/Pending/7": clean_out, "Target/Failed/7-0": move_of_s11()})),
        ("job-deadlock", STAYS, waiting_jobs(&[("cleanOutServer", 'A', "B"), ("cleanOutServer", 'B', "A")])),
        ("job-slow", STAYS, json!({"Target/ToDo/7": clean_out, "Target/ToDo/7/timeCreated": PAST})),
        ("server-cleanout-failed", STAYS, json!({"Target/Failed/7": clean_out, "Target/Failed/7/timeFinished": PAST})),
        ("shard-leader-change-stuck", STAYS, json!({"Target/Pending/7": move_of_s11(),
            "Target/Pending/7/timeStarted": PAST, "Plan/Collections/d/10/shards/s11": ["_PRMR-A", "PRMR-B"]})),
        ("jobs-failed", FIXED, json!({"Target/Failed/7": clean_out})),
        ("database-missing", FIXED, json!({"Plan/Databases/d": null, "Current/Collections/d": null})),
        ("shard-on-unknown-server", STAYS, json!({"Plan/DBServers/PRMR-C": null, "Current/DBServers/PRMR-C": null})),
        ("version-missing", STAYS, json!({"Plan/Version": null})),
        ("key-missing", STAYS, json!({"Target/ToDo": null, "InitDone": false})),
        ("key-missing", STAYS, json!({"Plan/Collections": null})),
        ("key-ill-typed", STAYS, at(plan, "shards/s31", json!("PRMR-B"))),
        ("id-mismatch", STAYS, at(plan, "id", json!("31"))),
        ("id-not-unique", STAYS, at(plan, "shards/s11", json!(ids("BC")))),
        ("name-not-unique", STAYS, at(plan, "name", json!("c10"))),
        ("id-above-latest", FIXED, json!({"Sync/LatestID": 20})),
        ("short-id-above-latest", FIXED, json!({"Target/LatestDBServerId": 2})),
    ]
}

#[test]
fn each_fault_is_found_and_its_fix_removes_the_finding() {
    for (id, is_fixed, fault) in faults() {
        let mut cluster = healthy();
        let snapshot = cluster.with(fault.clone()).snapshot();
        assert!(!diagnose(&snapshot, &[id]).is_empty(), "{id} is not found: {fault}");

        let transaction = fix(&snapshot, &[id]).transaction();
        assert_eq!(transaction.is_some(), is_fixed, "{id}: {fault}");
        if let Some(transaction) = transaction {
            assert!(
                cluster.apply(&transaction) && !cluster.clone().apply(&transaction),
                "{id}"
            );
            let left = diagnose(&cluster.snapshot(), &[id]);
            assert!(left.is_empty(), "{left:?}");
        }
    }
}

#[test]
fn each_finding_has_a_fault_and_an_explanation() {
    // These need more than a tree, so the tests of incidents have them.
    let others = ["tree-incomplete", "server-restarting", "server-unreachable"];
    let tested: BTreeSet<&str> = faults().iter().map(|(id, ..)| *id).chain(others).collect();
    assert_eq!(Vec::from_iter(tested), finding_ids());
    assert_eq!(
        include_str!("../../findings.md").matches("\n### ").count(),
        finding_ids().len()
    );

    for id in finding_ids() {
        let text = explain(id).unwrap_or_else(|| panic!("{id} is not explained"));
        assert!(
            ["\nUsual causes: ", "\nWhat to do: ", "\nFix: "]
                .iter()
                .all(|part| text.contains(part)),
            "{id}"
        );
    }
}

#[test]
fn each_explanation_ends_with_evidence_for_its_severity_and_its_fix() {
    for (id, is_fixed, fault) in faults() {
        let (text, last_paragraph) = explain(id).unwrap().rsplit_once("\n\n").unwrap();
        let evidence = last_paragraph.replace('\n', " ");
        assert!(evidence.starts_with("Evidence: "), "{id}");

        let has_fix = !text.contains("\nFix: None");
        assert!(has_fix || !is_fixed, "{id}");
        assert_eq!(evidence.contains("applied on a real cluster"), has_fix, "{id}");

        if evidence.starts_with("Evidence: No harm is confirmed") {
            let findings = diagnose(&healthy().with(fault).snapshot(), &[id]);
            assert!(findings.iter().all(|finding| finding.impact >= Impact::Note), "{id}");
        }
    }
}

#[test]
fn what_the_cluster_completes_by_itself_is_a_notice_without_a_fix() {
    let primary = json!({"id": "0", "type": "primary", "fields": ["_key"]});
    let with_index = |planned: Json, reported: Json| {
        json!({"Plan/Collections/d/30/indexes": [primary, planned],
            "Current/Collections/d/30/s31/indexes": [primary, reported]})
    };
    let orphan = json!({"id": "9", "isBuilding": true, "coordinator": "CRDN-1", "coordinatorRebootId": 0});
    let untrained = json!({"id": "9", "error": true, "trainingState": "unusable"});

    for (changes, cause) in [
        (with_index(orphan, json!({"id": "9"})), "has failed or restarted"),
        (with_index(json!({"id": "9"}), untrained), "waits for documents"),
        (json!({"Plan/DBServers/PRMR-E": "none"}), "no health record"),
        (
            json!({"Current/Databases/e/PRMR-A": {}, "Plan/Views/e": {}}),
            "does not exist",
        ),
        (
            json!({"Current/MaintenanceDBServers/PRMR-D/Until": FUTURE}),
            "has ended",
        ),
    ] {
        let findings = findings_with(changes);
        assert!(findings[0].cause.contains(cause), "{findings:?}");
        for finding in findings {
            assert!(
                finding.impact >= Impact::Note && finding.transaction.is_none(),
                "{finding:?}"
            );
        }
    }
}

#[test]
fn a_server_that_was_shut_down_has_no_other_version() {
    let findings = findings_with(json!({"Current/ServersRegistered/PRMR-D": null,
        "Supervision/Health/PRMR-D/Version": "", "Supervision/Health/PRMR-D/Endpoint": ""}));
    let ids: Vec<_> = findings.iter().map(|finding| finding.id).collect();
    assert_eq!(ids, ["server-not-registered"]);
}

#[test]
fn version_4_needs_no_system_collections_for_foxx() {
    // Collection 106 is `_apps`, and 100 is `_graphs`.
    for (version, dropped, is_reported) in [(31206, 106, true), (40000, 106, false), (40000, 100, true)] {
        let mut cluster = TestCluster::new();
        cluster
            .system_collections()
            .set("SystemCollectionsCreated", json!(true))
            .set("Current/ServersRegistered/CRDN-1/version", json!(version))
            .set(&format!("Plan/Collections/d/{dropped}"), Json::Null);

        let findings = diagnose(&cluster.snapshot(), &["system-collection-missing"]);
        assert_eq!(!findings.is_empty(), is_reported, "{version} {dropped}");
    }
}

#[test]
fn both_edge_indexes_are_named_edge() {
    let mut cluster = healthy();
    cluster.set("Plan/Collections/d/30/type", json!(3));
    cluster.apply(&fix(&cluster.snapshot(), &["edge-index-broken"]).transaction().unwrap());

    let indexes = cluster.get("Plan/Collections/d/30/indexes");
    assert_eq!([0, 1, 2].map(|at| &indexes[at]["name"]), ["primary", "edge", "edge"]);
    assert!(diagnose(&cluster.snapshot(), &["id-not-unique"]).is_empty());
}

#[test]
fn states_that_are_intended_or_transient_are_not_problems() {
    let link = json!({"id": "8", "type": "arangosearch", "view": "h5F4E/77"});
    let indexes = json!([{"id": "0", "type": "primary", "fields": ["_key"]}, link]);
    for changes in [
        json!({}),
        json!({"Target/Pending/7": move_of_s11(), "Supervision/Shards": {"s11": "7", "s21": "7"},
            "Supervision/DBServers/PRMR-C": ["7"], "Plan/Collections/d/10/shards/s11": ["_PRMR-A", "PRMR-B", "PRMR-C"],
            "Plan/Collections/d/20/shards/s21": ["_PRMR-A", "PRMR-B", "PRMR-C"]}),
        json!({"Plan/Collections/d/40": {"isBuilding": true, "coordinator": "CRDN-1", "coordinatorRebootId": 1}}),
        json!({"Plan/Collections/d/20/replicationFactor": 1}),
        json!({"Plan/Collections/d/30/indexes": [indexes[0], {"id": "9", "isBuilding": true}]}),
        json!({"Supervision/Health/CRDN-1/ShortName": "Coordinator0001"}),
        json!({".license/features/expires": 1_800_000_000}),
        json!({"Plan/Views/d/40": {"id": "40", "name": "v", "globallyUniqueId": "h5F4E/77"},
            "Plan/Collections/d/30/indexes": indexes, "Current/Collections/d/30/s31/indexes": indexes}),
        json!({"Target/HotBackup": {"Transfers": {"Upload": {"s3": {"b": "1"}}},
            "TransferJobs": {"1": {"DBServers": {"PRMR-A": {"Status": "STARTED", "rebootId": 1}}}}}}),
    ] {
        let findings = findings_with(changes.clone());
        assert!(findings.is_empty(), "{changes}: {findings:#?}");
    }
}

#[test]
fn an_empty_follower_of_a_shard_with_one_replica_is_no_copy() {
    for (in_sync, candidates, is_only_copy) in [("C", "C", true), ("C", "CA", false), ("CA", "C", false)] {
        let mut cluster = TestCluster::new();
        cluster.collection(10, "CA").report(10, in_sync, candidates);
        cluster.set("Plan/Collections/d/10/replicationFactor", json!(1));

        let findings = diagnose(&cluster.health("C", "FAILED").snapshot(), &["shard-on-failed-server"]);
        let Finding { cause, next_step, .. } = &findings[0];
        assert_eq!(cause.starts_with("the only copy is on"), is_only_copy, "{cause}");
        assert_eq!(
            next_step.without_target().contains("shard failover"),
            !is_only_copy,
            "{next_step:?}"
        );
    }
}

#[test]
fn a_missing_attribute_of_a_job_is_distinguished_from_one_of_another_type() {
    for (job, expected) in [
        (json!({"type": "moveShard"}), "the jobId of a job is missing"),
        (json!({"type": 1, "jobId": "7"}), "the type of a job is not a string"),
    ] {
        let mut cluster = TestCluster::new();
        let findings = diagnose(&cluster.set("Target/ToDo/7", job).snapshot(), &["job-malformed"]);
        assert!(findings[0].cause.starts_with(expected), "{}", findings[0].cause);
    }
}

#[test]
fn the_consequence_comes_first_and_distinguishes_unavailable_from_degraded() {
    let mut cluster = TestCluster::new();
    cluster
        .system_collections()
        .collection(10, "C")
        .collection(20, "AC")
        .collection(30, "CA")
        .report(30, "C", "C");
    cluster.health("C", "FAILED").set("Current/Collections/d/40", json!({}));

    let findings = diagnose(&cluster.snapshot(), &["shard-on-failed-server", "collection-leftover"]);
    let summary: Vec<_> = findings
        .iter()
        .map(|finding| (finding.impact, &*finding.consequence, &*finding.cause))
        .collect();
    let no_follower = "the leader is DBServer0003 (FAILED for 4 min), \
        and no running follower is known to have all writes";
    let follower = "a follower is planned on DBServer0003 (FAILED for 4 min)";
    assert_eq!(
        summary,
        [
            (
                Impact::Unavailable,
                "d/c10 cannot be read or written",
                "the only copy is on DBServer0003 (FAILED for 4 min)"
            ),
            (Impact::Unavailable, "d/c30 cannot be read or written", no_follower),
            (
                Impact::Degraded,
                "d/c20 can tolerate fewer server failures than intended",
                follower
            ),
            (
                Impact::Leftover,
                "d/40 may still use disk space",
                "the collection was dropped, but is still reported"
            ),
        ]
    );
    assert!(
        findings[1]
            .next_step
            .without_target()
            .ends_with("agencysh shard failover s31")
    );
    assert!(
        findings[0]
            .explanation
            .ends_with("(DBServer0003 is PRMR-C; 1 shard: s11)")
    );

    let findings = diagnose(
        &cluster.health("A", "FAILED").health("C", "GOOD").snapshot(),
        &["shard-on-failed-server"],
    );
    assert_eq!(
        findings[0].consequence,
        "d/c20 and 8 system collections cannot be read or written"
    );
}

#[test]
fn a_lock_keeps_its_running_holders() {
    let mut cluster = healthy();
    cluster.with(json!({"Target/Pending/7": move_of_s11(), "Supervision/DBServers/PRMR-C": ["6", "7"]}));
    cluster.apply(&fix(&cluster.snapshot(), &["lock-stale"]).transaction().unwrap());
    assert_eq!(*cluster.get("Supervision/DBServers/PRMR-C"), json!(["7"]));
}

#[test]
fn a_running_hot_backup_and_a_replication_target_are_left_alone() {
    let soon = "2025-01-01T12:02:00Z";
    let backup = findings_with(json!({"Target/HotBackup/Create": soon, "Supervision/Maintenance": soon}));

    let mut root = json!({"arango": healthy().set("Readonly", json!(true)).tree});
    root["arangodb"] = json!({"arangosync": {"synchronizationState": {"incoming": {"state": "running"}}}});
    let target = diagnose(
        &Snapshot {
            tree: root.into(),
            ..healthy().snapshot()
        },
        &[],
    );

    for findings in [backup, target] {
        assert!(
            matches!(
                &findings[..],
                [Finding {
                    impact: Impact::Note,
                    transaction: None,
                    ..
                }]
            ),
            "{findings:?}"
        );
    }
}

#[test]
fn any_part_of_a_healthy_tree_has_no_finding_but_that_it_is_a_part() {
    let whole = healthy().system_collections().tree.clone();
    let sections = SECTIONS.map(|(section, _)| section.to_owned());
    let keys = sections.iter().flat_map(|section| {
        whole[section]
            .as_object()
            .unwrap()
            .keys()
            .map(move |key| format!("{section}/{key}"))
    });
    let parts: Vec<String> = sections
        .iter()
        .cloned()
        .chain(keys)
        .chain(["Plan/Collections/d/10".to_owned()])
        .collect();

    // Both orders of a pair give the same tree.
    let pairs = parts
        .iter()
        .enumerate()
        .flat_map(|(at, first)| parts[at..].iter().map(move |second| vec![first, second]));
    let all_but_one = sections
        .iter()
        .map(|missing| sections.iter().filter(|other| *other != missing).collect());
    for read in pairs.chain(all_but_one) {
        let mut part = TestCluster {
            tree: json!({}),
            agents: json!({}),
        };
        for path in &read {
            part.set(path, whole.pointer(&format!("/{path}")).unwrap().clone());
        }
        let snapshot = Snapshot::of_dump(json!({"arango": part.tree}).into(), None, Agents::default());
        let reported: Vec<_> = diagnose(&snapshot, &[]).iter().map(|finding| finding.id).collect();
        assert_eq!(reported, ["tree-incomplete"], "{read:?}");
    }
}

#[test]
fn a_fault_is_found_in_a_part_of_the_tree_but_gets_no_fix() {
    let mut cluster = healthy();
    cluster.with(json!({"Plan/Collections/d/30/writeConcern": 3}));
    let root = json!({"arango": {"Plan": cluster.tree["Plan"]}});
    let findings = diagnose(
        &Snapshot::of_dump(root.into(), None, Agents::default()),
        &["write-concern-too-high"],
    );
    assert!(
        matches!(&findings[..], [Finding { transaction: None, .. }]),
        "{findings:?}"
    );
}

#[test]
fn no_value_at_any_path_causes_a_panic() {
    let mut cluster = healthy();
    cluster.with(json!({"Target/Pending/7": move_of_s11(), "Supervision/Shards/s11": "7"}));
    let all = cluster.paths();

    let rubbish = [
        Json::Null,
        json!(u64::MAX),
        json!(["", "_", 1]),
        json!({"": {"a/b": []}}),
        json!([]),
        json!(""),
    ];
    for (path, value) in all.iter().zip(rubbish.iter().cycle()) {
        let snapshot = cluster.clone().set(path, value.clone()).snapshot();
        crate::overview(&snapshot, &[]);
        crate::can_restart(&snapshot, &["PRMR-A"]);
        agencysh_model::repair::rebalance::plan(&snapshot, 10);
    }
}

#[test]
fn an_id_that_equals_the_next_free_one_is_reported() {
    let is_reported = |cluster: &TestCluster| !diagnose(&cluster.snapshot(), &["id-above-latest"]).is_empty();

    // The highest id is that of log 53.
    assert!(is_reported(healthy().set("Sync/LatestID", json!(53))));
    assert!(!is_reported(healthy().set("Sync/LatestID", json!(54))));

    let mut new_agency = TestCluster::new();
    new_agency
        .set("Plan/Databases", json!({"_system": {"id": "1", "name": "_system"}}))
        .set("Sync/LatestID", json!(1));
    assert!(!is_reported(&new_agency));
}

/// Returns old, running jobs from 1 on. Each is given as its type, its server, and the destinations of its queued
/// moves.
fn waiting_jobs(jobs: &[(&str, char, &str)]) -> Json {
    let mut changes = json!({});
    for (id, (kind, server, destinations)) in (1..).zip(jobs) {
        let server = format!("PRMR-{server}");
        let attributes = json!({"jobId": id.to_string(), "server": server, "timeCreated": PAST});
        changes[format!("Target/Pending/{id}")] = job(kind, attributes);
        changes[format!("Supervision/DBServers/{server}")] = json!(id.to_string());
        for (number, destination) in ids(destinations).into_iter().enumerate() {
            let mut part = move_of_s11();
            part["jobId"] = json!(format!("{id}-{number}"));
            part["toServer"] = json!(destination);
            part["timeCreated"] = json!(PAST);
            changes[format!("Target/ToDo/{id}-{number}")] = part;
        }
    }
    changes
}

#[test]
fn jobs_in_a_deadlock_are_one_finding_with_the_aborts_that_end_it() {
    const CLEAN: &str = "cleanOutServer";
    const RESIGN: &str = "resignLeadership";
    let next_steps = |changes: Json, id: &str| {
        let findings = diagnose(&healthy().with(changes).snapshot(), &[id]).into_iter();
        Vec::from_iter(findings.map(|finding| finding.next_step.without_target().replace("agencysh ", "")))
    };

    #[rustfmt::skip]
    let cases: [(&[_], &[&str]); 7] = [
        (&[(CLEAN, 'A', "BB"), (CLEAN, 'B', "AA")], &["server clean-out --abort 2"]),
        (&[(CLEAN, 'A', "B"), (RESIGN, 'B', "A")], &["server clean-out --abort 1"]),
        (&[(RESIGN, 'A', "BB"), (RESIGN, 'B', "AAA")], &["shard move --abort 1-0; shard move --abort 1-1"]),
        (&[(CLEAN, 'A', "B"), (CLEAN, 'B', "C"), (CLEAN, 'C', "A")], &["server clean-out --abort 3"]),
        (&[(CLEAN, 'A', "BC"), (CLEAN, 'B', "AC"), (CLEAN, 'C', "AB")],
            &["server clean-out --abort 3; server clean-out --abort 2"]),
        (&[(CLEAN, 'A', "B"), (CLEAN, 'B', "A"), (CLEAN, 'C', "D"), (CLEAN, 'D', "C")],
            &["server clean-out --abort 2", "server clean-out --abort 4"]),
        (&[(CLEAN, 'A', "B"), (CLEAN, 'B', "C")], &[]),
    ];
    for (jobs, expected) in cases {
        assert_eq!(next_steps(waiting_jobs(jobs), "job-deadlock"), expected, "{jobs:?}");
        assert_eq!(
            next_steps(waiting_jobs(jobs), "job-slow").is_empty(),
            !expected.is_empty()
        );
    }

    // A job with a failed part gives way, even if it is the earlier one, or a resignation.
    for (jobs, part, expected) in [
        (cases[0].0, "1-9", "server clean-out --abort 1"),
        (cases[0].0, "11-9", "server clean-out --abort 2"),
        (cases[1].0, "2-9", "shard move --abort 2-0"),
    ] {
        let mut changes = waiting_jobs(jobs);
        changes[format!("Target/Failed/{part}")] = move_of_s11();
        assert_eq!(next_steps(changes, "job-deadlock"), [expected], "{part}");
    }

    let mut aborted = waiting_jobs(cases[0].0);
    aborted["Target/Pending/2"]["abort"] = json!(true);
    assert!(next_steps(aborted, "job-deadlock").is_empty());
}

#[test]
fn a_term_that_is_stuck_on_healthy_servers_needs_another_one() {
    let next_step = |cluster: &mut TestCluster| {
        let planned = cluster.get("Plan/ReplicatedLogs/r").as_object().unwrap();
        let id = planned.keys().next().unwrap().clone();
        cluster.set(&format!("Plan/ReplicatedLogs/r/{id}/currentTerm/term"), json!(9));
        cluster.set(
            &format!("Current/ReplicatedLogs/r/{id}/supervision/lastTimeModified"),
            json!(PAST),
        );
        let findings = diagnose(&cluster.snapshot(), &["log-term-not-established"]);
        findings[0].next_step.without_target().to_owned()
    };
    assert!(next_step(&mut healthy()).ends_with(r#"#{ database: "r" }).bump_term()'"#));
    assert!(!next_step(healthy().health("C", "FAILED")).contains("bump_term"));
}
