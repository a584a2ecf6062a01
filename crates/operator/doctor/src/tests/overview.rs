//! The overview: its headline, harm by collection, beginnings, and why jobs wait.

use agencysh_model::timestamp::parse_timestamp;
use agencysh_model::{Agents, Gap, Snapshot, Tree};
use serde_json::{Value as Json, json};

use super::{FUTURE, NOW, PAST, TestCluster, ids};
use crate::{Event, EventKind, Impact, Overview, ReplicaState, Severity, job_summaries, overview, tree_size};

/// Collection 20 is distributed like 10; 30 has a single copy.
fn cluster() -> TestCluster {
    let mut cluster = TestCluster::new();
    cluster.collection(10, "AB").clone_of_10(20, "AB").collection(30, "C");
    cluster
}

fn overview_with(changes: Json) -> Overview {
    overview(&cluster().with(changes).snapshot(), &[])
}

fn job(id: &str, kind: &str, attributes: Json) -> Json {
    let mut job = json!({"type": kind, "jobId": id, "creator": "me", "timeCreated": NOW});
    job.as_object_mut()
        .unwrap()
        .extend(attributes.as_object().unwrap().clone());
    job
}

/// A job for the shard of collection 10.
fn shard_job(id: &str, kind: &str) -> Json {
    let shard = json!({"database": "d", "collection": "10", "shard": "s11", "fromServer": "PRMR-A",
        "toServer": "PRMR-D"});
    job(id, kind, shard)
}

#[test]
fn the_headline_says_whether_anything_is_unavailable_and_how_certain_that_is() {
    let status = |letter: &str, status: &str| json!({format!("Supervision/Health/PRMR-{letter}/Status"): status});
    let not_known = "Nothing is known to be unavailable, but";
    for (changes, headline) in [
        (json!({}), "Nothing is unavailable".to_owned()),
        (
            status("C", "FAILED"),
            "Unavailable: d/c30 cannot be read or written; DBServer0003 has FAILED".to_owned(),
        ),
        (
            json!({"Current/ServersRegistered/PRMR-C": null, "Current/DBServers/PRMR-C": null}),
            "Unavailable: d/c30 cannot be read or written; DBServer0003 has shut down".to_owned(),
        ),
        (
            json!({"Current/ServersRegistered/PRMR-B": null, "Current/DBServers/PRMR-B": null}),
            "Nothing is unavailable, but 2 collections are degraded".to_owned(),
        ),
        (
            json!({"Plan/Collections/d/10/writeConcern": 2, "Current/Collections/d/10/s11/servers": ids("A"),
                "Current/Collections/d/10/s11/failoverCandidates": ids("A")}),
            format!("{not_known} d/c10 may reject writes"),
        ),
        (
            json!({"Supervision/Health/PRMR-B/Status": "FAILED", "Target/FailedServers/PRMR-B": []}),
            "Nothing is unavailable, but 2 collections are degraded".to_owned(),
        ),
        (
            status("C", "BAD"),
            format!("{not_known} requests that need DBServer0003 may hang"),
        ),
        (
            json!({"Supervision/Maintenance": FUTURE}),
            format!("{not_known} the supervision is in maintenance: nothing fails over, and no job runs"),
        ),
        (
            json!({"AGNT-1": "refused", "AGNT-2": "refused"}),
            format!("{not_known} the agency has no leader"),
        ),
        (
            json!({"Readonly": true}),
            "Unavailable: no data can be written".to_owned(),
        ),
    ] {
        assert_eq!(overview_with(changes).headline, headline);
    }

    let part = json!({"arango": {"Plan": cluster().tree["Plan"]}});
    let part = overview(&Snapshot::of_dump(part.into(), None, Agents::default()), &[]);
    assert!(part.headline.starts_with("Cannot tell"), "{}", part.headline);
    assert_eq!(part.collections[0].shards[0].replicas[0].state, ReplicaState::Unknown);

    let gap = Gap {
        what: "the leader".into(),
        reason: String::new(),
        next_step: String::new(),
    };
    let copy = Snapshot {
        gaps: vec![gap],
        ..cluster().snapshot()
    };
    assert_eq!(overview(&copy, &[]).headline, "Nothing is known to be unavailable");
}

#[test]
fn collections_are_sorted_by_harm_and_name_their_problem() {
    let mut cluster = cluster();
    cluster.system_collections().collection(40, "DC").health("C", "FAILED");
    let report = overview(&cluster.snapshot(), &[]);

    let first: Vec<_> = report
        .collections
        .iter()
        .take(3)
        .map(|collection| (&*collection.name, collection.harm))
        .collect();
    let harms = [Some(Impact::Unavailable), Some(Impact::Degraded), None];
    assert_eq!(
        first,
        ["d/c30", "d/c40", "d/c10"].into_iter().zip(harms).collect::<Vec<_>>()
    );
    assert!(report.collections.last().unwrap().is_system);

    let shard = &report.collections[0].shards[0];
    let problem = &report.problems[shard.problem.unwrap()];
    assert!(problem.finding.cause.starts_with("the only copy is on DBServer0003"));
    assert_eq!(problem.since, parse_timestamp("2025-01-01T11:56:00Z"));
    assert_eq!(shard.replicas[0].state, ReplicaState::Lost);

    let server = &report.servers[2];
    assert_eq!(
        (&*server.status, server.shards.led, server.shards.followed),
        ("FAILED", 1, 1)
    );
}

#[test]
fn the_harm_of_a_log_is_that_of_its_shard() {
    let mut cluster = cluster();
    cluster
        .replication2()
        .set("Plan/ReplicatedLogs/r/53/currentTerm/leader", Json::Null);
    let worst = &overview(&cluster.snapshot(), &[]).collections[0];
    assert_eq!(
        (&*worst.name, worst.shards[0].harm),
        ("r/c51", Some(Impact::Unavailable))
    );
}

#[test]
fn the_read_only_mode_harms_every_collection() {
    let report = overview_with(json!({"Readonly": true}));
    assert!(
        report
            .collections
            .iter()
            .all(|collection| collection.harm == Some(Impact::Unavailable))
    );
}

#[test]
fn the_hidden_parts_of_smart_edges_count_as_their_collection() {
    let mut cluster = TestCluster::new();
    cluster
        .collection(10, "A")
        .collection(20, "A")
        .collection(30, "C")
        .with(json!({
            "Plan/Collections/d/10/shards": {}, "Plan/Collections/d/10/isSmart": true, "Current/Collections/d/10": null,
            "Plan/Collections/d/10/shadowCollections": [20, 30],
            "Plan/Collections/d/20/name": "_from_c10", "Plan/Collections/d/30/name": "_to_c10",
        }));

    let report = overview(&cluster.health("C", "FAILED").snapshot(), &[]);
    assert_eq!(
        report.problems[0].finding.consequence,
        "d/c10 (shard s31) cannot be read or written"
    );
    let [edges] = &report.collections[..] else {
        panic!("{report:?}")
    };
    assert_eq!((edges.harm, edges.shards.len()), (Some(Impact::Unavailable), 2));
}

#[test]
fn work_in_progress_is_a_problem_once_it_lasts() {
    for (time, is_problem) in [(NOW, false), (PAST, true)] {
        for changes in [
            json!({"Target/Finished/7": shard_job("7", "addFollower"), "Target/Finished/7/timeFinished": time,
                "Current/Collections/d/20/s21/servers": ids("A")}),
            json!({"Current/ReplicatedLogs/r/53/supervision/lastTimeModified": time,
                "Plan/ReplicatedLogs/r/53/currentTerm/term": 4}),
        ] {
            let report = overview(&cluster().replication2().with(changes).snapshot(), &[]);
            assert_eq!(report.problems[0].is_harmful(), is_problem, "{report:?}");
        }
    }
}

#[test]
fn a_shard_may_trail_its_log_after_a_clean_out() {
    let changes = json!({"Target/CleanedServers": ids("D"), "Plan/Collections/r/51/shards/s52": ids("ABCD")});
    let report = overview(&cluster().replication2().with(changes).snapshot(), &[]);
    assert_eq!(report.impact, Some(Impact::Note));
}

#[test]
fn a_replaced_follower_does_no_harm() {
    let mut cluster = cluster();
    cluster
        .collection(40, "BD")
        .set("Plan/Collections/d/40/shards/s41", json!(ids("BCD")));
    let report = overview(&cluster.health("C", "FAILED").snapshot(), &[]);
    assert_eq!(
        report
            .collections
            .iter()
            .find(|collection| collection.name == "d/c40")
            .unwrap()
            .harm,
        None
    );
}

#[test]
fn a_failover_is_an_outage_until_the_new_leader_has_taken_over() {
    let report = overview_with(json!({
        "Target/Pending/7": shard_job("7", "failedLeader"), "Target/Pending/7/toServer": "PRMR-B",
        "Supervision/Shards/s11": "7", "Supervision/Health/PRMR-A/Status": "FAILED",
        "Plan/Collections/d/10/shards/s11": ids("BA"), "Plan/Collections/d/20/shards/s21": ids("BA"),
    }));
    assert_eq!(
        report.headline,
        "Unavailable: d/c10 and d/c20 cannot be read or written; DBServer0001 has FAILED"
    );
}

#[test]
fn events_date_the_harm_that_has_not_ended() {
    let event = |kind, time| Event {
        index: 1,
        last_index: 1,
        time: parse_timestamp(time),
        kind,
        severity: Severity::Warning,
        text: String::new(),
        servers: Vec::new(),
        collections: vec!["d/c10".to_owned()],
        jobs: Vec::new(),
    };
    let snapshot = cluster().report(10, "A", "A").snapshot();
    assert!(overview(&snapshot, &[]).needs_events());

    let events = [
        event(EventKind::Degraded, PAST),
        event(EventKind::InSync, PAST),
        event(EventKind::Degraded, "2025-01-01T11:00:00Z"),
        event(EventKind::Degraded, NOW),
    ];
    let report = overview(&snapshot, &events);
    assert_eq!(report.problems[0].since, parse_timestamp("2025-01-01T11:00:00Z"));
    assert!(!report.needs_events());
}

#[test]
#[rustfmt::skip]
fn a_job_says_why_it_waits() {
    let clean_out = job("7", "cleanOutServer", json!({"server": "PRMR-A"}));
    let queued = "Target/ToDo/7";
    let running = "Target/Pending/7";
    let plan = "Plan/Collections/d/10/shards/s11";
    let shard_move = shard_job("7", "moveShard");
    for (changes, reason) in [
        (json!({queued: shard_move}), "the tree shows no obstacle"),
        (json!({queued: shard_move, "Supervision/Maintenance": FUTURE}), "the supervision is in maintenance"),
        (json!({queued: shard_move, "AGNT-1/configuration/supervision": false}), "the supervision is disabled"),
        (json!({queued: shard_move, "AGNT-1": "refused", "AGNT-2": "refused"}), "the agency has no leader"),
        (json!({queued: shard_move, "Supervision/Shards/s11": "6"}),
            "its shard is locked by job 6, which is not running"),
        (json!({queued: shard_move, "Supervision/DBServers/PRMR-D": "6"}), "DBServer0004 is locked by job 6"),
        (json!({queued: shard_move, "Supervision/DBServers/PRMR-D": ["6"]}), "the tree shows no obstacle"),
        (json!({queued: shard_move, "Supervision/Health/PRMR-D/Status": "BAD"}), "it needs DBServer0004 (BAD"),
        (json!({queued: shard_move, "Target/ToDo/7/toServer": "PRMR-A"}), "its source and its destination"),
        (json!({running: shard_move, plan: ids("ABD")}), "DBServer0004 is not in sync with the leader DBServer0001"),
        (json!({running: shard_move, plan: ["_PRMR-A", "PRMR-B"]}), "the leader DBServer0001 has not resigned"),
        (json!({running: shard_move, plan: ids("BA")}), "DBServer0002 has not taken over"),
        (json!({queued: shard_job("7", "failedLeader"), "Supervision/Health/PRMR-B/Status": "FAILED"}),
            "no follower that can take over has all writes"),
        (json!({queued: shard_job("7", "failedFollower"), "Target/CleanedServers": ids("CD")}), "no DB-server is free"),
        (json!({queued: shard_job("7", "addFollower"), "Target/ToDo/7/notBefore": FUTURE}), "it is delayed"),
        (json!({running: clean_out, "Target/ToDo/7-0": shard_job("7-0", "moveShard"), "Supervision/Shards/s11": "7"}),
            "it waits for its sub-job 7-0: its shard is locked by job 7"),
        (json!({queued: shard_move, "Target/ToDo/8": 17}), "the supervision stops at job 8"),
        (json!({queued: job("7", "newKind", json!({}))}), "unknown, as agencysh does not know newKind jobs"),
    ] {
        let jobs = job_summaries(&cluster().with(changes).snapshot());
        let waiting = jobs.iter().find(|job| job.id == "7").and_then(|job| job.waiting.clone()).unwrap();
        assert!(waiting.starts_with(reason), "{waiting}; expected: {reason}");
    }

    let tree = cluster().with(json!({running: shard_move})).tree.clone();
    let part = json!({"arango": {"Plan": tree["Plan"], "Target": tree["Target"]}});
    let jobs = job_summaries(&Snapshot::of_dump(part.into(), None, Agents::default()));
    assert_eq!(jobs[0].waiting.as_deref(), Some("unknown, as only a part of the tree was read"));
    assert_eq!(jobs[0].subject, "d/c10 s11 from DBServer0001 to DBServer0004");
}

#[test]
fn jobs_share_a_reason_and_its_uncertainty() {
    let mut cluster = cluster();
    cluster.with(json!({
        "Target/ToDo/7": shard_job("7", "moveShard"), "Target/ToDo/8": shard_job("8", "moveShard"),
        "Target/ToDo/9": shard_job("9", "failedLeader"),
    }));
    let reasons = |snapshot: &Snapshot| {
        let jobs = job_summaries(snapshot).into_iter().filter(|job| job.id != "9");
        jobs.map(|job| job.waiting.unwrap()).collect::<Vec<_>>()
    };
    assert_eq!(
        reasons(&cluster.snapshot()),
        ["the failover 9 (failedLeader) has to start first"; 2]
    );

    // Only the failover depends on Current.
    let part = json!({"arango": cluster.set("Current", Json::Null).tree});
    let part = Snapshot::of_dump(part.into(), None, Agents::default());
    assert_eq!(reasons(&part), ["unknown, as only a part of the tree was read"; 2]);
}

#[test]
fn each_job_knows_its_own_deadlock() {
    // 1, 2 and 3 wait in a ring, and 4 and 5 for each other. 3 also waits for 4, and 6 for 1.
    let mut cluster = cluster();
    for (id, awaited) in [(1, "2"), (2, "3"), (3, "14"), (4, "5"), (5, "4"), (6, "1")] {
        let parent = job(
            &id.to_string(),
            "cleanOutServer",
            json!({"server": format!("PRMR-{id}")}),
        );
        cluster.set(&format!("Target/Pending/{id}"), parent);
        cluster.set(&format!("Supervision/DBServers/PRMR-{id}"), json!(id.to_string()));
        for other in awaited.chars() {
            let part = format!("{id}-{other}");
            let destination = json!({"toServer": format!("PRMR-{other}")});
            cluster.set(&format!("Target/ToDo/{part}"), job(&part, "moveShard", destination));
        }
    }

    let jobs = job_summaries(&cluster.snapshot());
    let summary = |id: char| jobs.iter().find(|job| job.id == id.to_string()).unwrap();
    for (members, names, aborted) in [("123", "1, 2 and 3", 3), ("45", "4 and 5", 5)] {
        for job in members.chars().map(summary) {
            assert_eq!(job.waiting, Some(format!("jobs {names} wait for each other's locks")));
            let remedy = job.next_step.as_ref().unwrap().without_target();
            assert_eq!(remedy, format!("agencysh server clean-out --abort {aborted}"));
        }
    }
    assert_eq!(summary('6').waiting.as_deref(), Some("it waits for its sub-job 6-1"));
}

#[test]
fn a_failed_clean_out_counts_until_it_is_repeated_or_old() {
    let is_reported = |changes: Json| {
        let mut cluster = cluster();
        let failed = json!({"server": "PRMR-A", "timeCreated": PAST, "timeFinished": PAST, "reason": "no"});
        cluster
            .set("Target/Failed/7", job("7", "cleanOutServer", failed))
            .with(changes);
        !crate::diagnose(&cluster.snapshot(), &["server-cleanout-failed"]).is_empty()
    };
    assert!(is_reported(json!({})));
    assert!(!is_reported(
        json!({"Target/ToDo/8": job("8", "cleanOutServer", json!({"server": "PRMR-A"}))})
    ));
    assert!(!is_reported(
        json!({"Target/Failed/7/timeFinished": "2024-12-01T00:00:00Z"})
    ));
    assert!(!is_reported(json!({"Target/Failed/7/reason": "aborted on request"})));
}

#[test]
fn the_largest_subtrees_come_first_with_their_entries() {
    let root = json!({"arango": cluster().tree, "other": [1]});
    let tree = Tree::from(root.clone());
    let size = tree_size(&tree, None).unwrap();
    assert_eq!(size.bytes, root.to_string().len());

    let first = &size.subtrees[0];
    assert_eq!(
        (&*first.path, first.entries, first.noun),
        ("Plan/Collections", 3, "collection")
    );
    assert_eq!(first.bytes, root["arango"]["Plan"]["Collections"].to_string().len());
    assert!(size.subtrees.iter().any(|subtree| subtree.path == "/other"));

    assert_eq!(tree_size(&tree, Some("Plan/Collections/d")).unwrap().subtrees.len(), 3);
    assert!(tree_size(&tree, Some("Plan/None")).is_none());
}
