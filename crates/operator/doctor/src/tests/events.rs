//! The events in a sequence of trees.

use std::time::{Duration, SystemTime};

use agencysh_model::Revision;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use serde_json::{Value as Json, json};

use super::{TestCluster, ids};
use crate::{Event, EventFilter, EventKind, EventRecorder, Impact, diagnose};

/// A cluster whose changes are entries of a log.
struct Story {
    cluster: TestCluster,
    revisions: Vec<Revision>,
    time: SystemTime,
}

impl Story {
    fn new(prepare: impl FnOnce(&mut TestCluster) -> &mut TestCluster) -> Self {
        let cluster = TestCluster::new();
        let mut story = Self {
            cluster,
            revisions: Vec::new(),
            time: SystemTime::UNIX_EPOCH,
        };
        story.after(0, prepare);
        story
    }

    /// Adds an entry the given number of seconds after the previous one.
    fn after(&mut self, seconds: u64, change: impl FnOnce(&mut TestCluster) -> &mut TestCluster) -> &mut Self {
        change(&mut self.cluster);
        self.time += Duration::from_secs(seconds);
        let tree = json!({ "arango": self.cluster.tree }).into();
        let index = self.revisions.len() as u64 + 1;
        self.revisions.push(Revision {
            index,
            term: Some(1),
            time: Some(self.time),
            tree,
            client_id: None,
        });
        self
    }

    fn set(&mut self, seconds: u64, values: Json) -> &mut Self {
        self.after(seconds, |cluster| cluster.with(values))
    }

    fn recorder(&self) -> EventRecorder {
        let mut recorder = EventRecorder::default();
        self.revisions.iter().for_each(|revision| recorder.observe(revision));
        recorder
    }

    fn texts(&self) -> Vec<String> {
        texts(self.recorder().events())
    }
}

fn texts(events: Vec<Event>) -> Vec<String> {
    events.into_iter().map(|event| event.text).collect()
}

/// A fails. It leads c10, follows in c20 and the system collections, and has the only copy of c30.
fn failover() -> Story {
    let mut story = Story::new(|cluster| cluster.collection(10, "AB").collection(20, "CA").collection(30, "A"));
    let server_job = json!({"type": "failedServer", "jobId": "7", "server": "PRMR-A"});
    let shard_job = json!({"type": "failedLeader", "jobId": "7-0", "database": "d",
        "collection": "10", "shard": "s11", "fromServer": "PRMR-A"});

    story
        .after(60, |cluster| cluster.health("A", "BAD"))
        .after(5, |cluster| {
            cluster.health("A", "FAILED").set("Target/ToDo/7", server_job.clone())
        })
        .set(0, json!({"Target/ToDo/7": null, "Target/Pending/7": server_job}))
        .set(
            0,
            json!({"Target/Pending/7-0": shard_job, "Plan/Collections/d/10/shards/s11": ids("BAC")}),
        )
        .after(1, |cluster| cluster.report(10, "B", "B"))
        .set(0, json!({"Plan/Collections/d/20/shards/s21": ids("CD")}))
        .after(10, |cluster| cluster.report(10, "BC", "BC").report(20, "CD", "CD"))
        .set(
            0,
            json!({"Target/Pending": {}, "Target/Finished": {"7": server_job, "7-0": shard_job}}),
        )
        .set(0, json!({"Current/ServersKnown/PRMR-A/rebootId": 2}))
        .set(
            60,
            json!({"Current/ServersKnown/PRMR-A/rebootId": 3, "Current/ServersRegistered/PRMR-A/timestamp": "x"}),
        )
        .after(1, |cluster| cluster.health("A", "GOOD"));
    story
}

#[test]
fn a_failover_is_reported_with_its_cause_its_harm_and_its_end() {
    assert_eq!(
        failover().texts(),
        [
            "DBServer0001 is BAD: it is missing heartbeats",
            "DBServer0001 FAILED",
            "d/c10 cannot be read or written: the leader DBServer0001 is gone",
            "d/c20 lost the follower on DBServer0001",
            "d/c30 cannot be read or written: the only copy is on DBServer0001",
            "job 7 started (fail over DBServer0001)",
            "job 7 made DBServer0002 the leader of d/c10, in place of DBServer0001",
            "d/c10 can be read and written again",
            "all replicas of d/c10 and d/c20 are in sync again",
            "job 7 finished (fail over DBServer0001)",
            "DBServer0001 restarted",
            "DBServer0001 is GOOD again",
            "d/c30 can be read and written again",
            "all replicas of d/c30 are in sync again",
        ]
    );
}

#[test]
fn a_filter_applies_before_the_grouping() {
    let recorder = failover().recorder();
    let filter = EventFilter {
        collections: vec!["d/c20".to_owned()],
        ..EventFilter::default()
    };
    assert_eq!(
        texts(recorder.selected_events(&filter)),
        [
            "d/c20 lost the follower on DBServer0001",
            "all replicas of d/c20 are in sync again"
        ]
    );

    let filter = EventFilter {
        servers: ids("B"),
        ..EventFilter::default()
    };
    let kinds: Vec<_> = recorder
        .selected_events(&filter)
        .iter()
        .map(|event| event.kind)
        .collect();
    assert_eq!(kinds, [EventKind::LeaderChanged]);
}

#[test]
fn many_collections_with_one_cause_are_one_line() {
    let mut story = Story::new(|cluster| cluster.system_collections().collection(10, "AB"));
    story.after(10, |cluster| cluster.health("B", "FAILED"));

    let events = story.recorder().events();
    let system = events[1].collections.len() - 1;
    assert!(system > 3 && events.len() == 2, "{events:?}");
    assert_eq!(
        events[1].text,
        format!("d/c10 and {system} system collections lost the follower on DBServer0002")
    );
}

#[test]
fn a_change_of_the_leader_is_an_outage_only_if_it_takes_long() {
    let handover = |seconds| {
        let mut story = Story::new(|cluster| cluster.collection(10, "AB"));
        story
            .set(10, json!({"Plan/Collections/d/10/shards/s11": ids("BA")}))
            .after(seconds, |cluster| cluster.report(10, "BA", "BA"));
        story
            .recorder()
            .events()
            .iter()
            .map(|event| event.kind)
            .collect::<Vec<_>>()
    };

    use EventKind::{Available, InSync, LeaderChanged, Unavailable};
    assert_eq!(handover(1), [LeaderChanged]);
    assert_eq!(handover(30), [LeaderChanged, Unavailable, Available, InSync]);
}

#[test]
fn a_job_that_lacks_its_shard_is_reported_in_a_whole_sentence() {
    let mut story = Story::new(|cluster| cluster);
    story.set(10, json!({"Target/Failed/9": {"type": "addFollower", "jobId": "9"}}));
    assert_eq!(
        story.texts(),
        ["job 9 failed (add a follower to an unknown shard): no reason is given"]
    );
}

#[test]
fn jobs_settings_maintenance_and_locks_are_reported() {
    let job = json!({"type": "moveShard", "jobId": "8", "database": "d", "collection": "10",
        "shard": "s11", "fromServer": "PRMR-B", "toServer": "PRMR-C"});
    let mut failed = job.clone();
    failed["reason"] = json!("PRMR-C is not\u{1b} GOOD");

    let mut story = Story::new(|cluster| cluster);
    story
        .after(10, |cluster| {
            cluster
                .collection(10, "AB")
                .set("Plan/Collections/d/10/isBuilding", json!(true))
        })
        .set(10, json!({"Plan/Collections/d/10/isBuilding": null}))
        .set(
            10,
            json!({"Plan/Collections/d/10/writeConcern": 2, "Target/ToDo/8": job}),
        )
        .set(
            10,
            json!({"Target/ToDo/8": null, "Target/Pending/8": job, "Supervision/Shards/s11": "8"}),
        )
        .set(10, json!({"Target/Pending/8": null, "Target/Failed/8": failed}))
        .set(10, json!({"Supervision/Shards/s11": null, "Target/Failed/8": null}))
        .set(
            10,
            json!({"Supervision/Maintenance": "on", "Target/HotBackup/Create": "2025-01-01T00:00:00Z"}),
        )
        .set(
            10,
            json!({"Supervision/Maintenance": null, "Target/HotBackup/Create": null}),
        )
        .set(
            10,
            json!({"Target/MaintenanceDBServers/PRMR-D": {}, "Target/CleanedServers": ids("D")}),
        )
        .set(
            10,
            json!({"Plan/DBServers/PRMR-D": null, "Target/MaintenanceDBServers/PRMR-D": null}),
        )
        .set(10, json!({"Plan/Databases/d": null, "Plan/Collections/d": null}));

    let task = "(move d/c10 from DBServer0002 to DBServer0003)";
    assert_eq!(
        story.texts(),
        [
            "created d/c10",
            "changed d/c10: writeConcern from 1 to 2",
            &format!("job 8 queued {task}"),
            &format!("job 8 started {task}"),
            &format!(r"job 8 failed {task}: DBServer0003 is not\u{{1b}} GOOD"),
            "shard s11 is locked by job 8, which is not running",
            "the stale lock of shard s11 is gone",
            "the supervision is in maintenance without a time limit: nothing fails over, and no job runs",
            "a hot backup holds its lock until 2025-01-01T00:00:00Z",
            "the maintenance of the supervision ended",
            "the lock of the hot backup is gone",
            "DBServer0004 is cleaned out",
            "DBServer0004 is in maintenance without a time limit: its shards do not fail over",
            "DBServer0004 was removed from the cluster",
            "the maintenance of DBServer0004 ended",
            "database d was dropped, with d/c10",
        ]
    );
    assert!(story.recorder().collection_names().contains("d/c10"));
}

#[test]
fn the_election_of_a_log_is_an_outage_and_a_change_of_its_leader() {
    let mut story = Story::new(TestCluster::replication2);
    let plan = "Plan/ReplicatedLogs/r/53/currentTerm";
    let current = "Current/ReplicatedLogs/r/53";
    story.set(10, json!({plan: {"term": 4}})).set(
        10,
        json!({plan: {"term": 3, "leader": {"serverId": "PRMR-B", "rebootId": 1}},
            format!("{current}/leader/serverId"): "PRMR-B"}),
    );
    assert_eq!(
        story.texts(),
        [
            "r/c51, and replicated log r/53 cannot be read or written: no leader is elected",
            "DBServer0002 became the leader of r/c51, and replicated log r/53, in place of DBServer0001",
            "r/c51, and replicated log r/53 can be read and written again",
            "all replicas of r/c51, and replicated log r/53 are in sync again",
        ]
    );
}

#[test]
fn a_log_without_a_collection_is_reported_from_its_creation_to_its_end() {
    let mut story = Story::new(TestCluster::replication2);
    let plan = "Plan/ReplicatedLogs/r/60";
    let term = format!("{plan}/currentTerm");
    let participants = format!("{plan}/participantsConfig/participants");
    let led_by = |term: u64, id: &str| json!({"term": term, "leader": {"serverId": id, "rebootId": 1}});
    story
        .set(10, json!({&participants: {"PRMR-A": {}, "PRMR-B": {}}}))
        .set(10, json!({&term: led_by(1, "PRMR-A")}))
        .set(10, json!({&term: led_by(2, "PRMR-A")}))
        .set(10, json!({"Target/ReplicatedLogs/r/60/leader": "PRMR-B"}))
        .set(10, json!({&term: led_by(3, "PRMR-B")}))
        .set(10, json!({&participants: {"PRMR-B": {"forced": true}, "PRMR-C": {}}}))
        .set(10, json!({plan: null}));

    let mut events = story.recorder().events();
    events.retain(|event| {
        use EventKind::{LeaderChanged, LogChanged, LogCreated, LogDropped};
        matches!(event.kind, LogCreated | LeaderChanged | LogChanged | LogDropped)
    });
    assert_eq!(
        texts(events),
        [
            "created replicated log r/60 on DBServer0001 and DBServer0002",
            "DBServer0001 became the leader of replicated log r/60 for term 1",
            "DBServer0001 became the leader of replicated log r/60 again, for term 2",
            "a client requested DBServer0002 as the leader of replicated log r/60",
            "DBServer0002 became the leader of replicated log r/60 for term 3, in place of DBServer0001",
            "changed replicated log r/60: DBServer0002 has forced true, added the participant DBServer0003, \
             removed the participant DBServer0001",
            "dropped replicated log r/60",
        ]
    );
}

/// Servers fail and return, and followers drop out, at random.
fn random_story(seed: u64) -> Story {
    let mut random = StdRng::seed_from_u64(seed);
    let plans = [(10, "AB"), (20, "BCA"), (30, "C"), (40, "AB")];
    let mut story = Story::new(|cluster| {
        for (id, planned) in plans {
            cluster.collection(id, planned);
        }
        cluster.set("Plan/Collections/d/20/writeConcern", json!(2))
    });

    for _ in 0..25 {
        let seconds = *[0, 0, 1, 2, 20].choose(&mut random).unwrap();
        let (id, planned) = *plans.choose(&mut random).unwrap();
        let server = *["A", "B", "C"].choose(&mut random).unwrap();
        let status = *["GOOD", "GOOD", "FAILED"].choose(&mut random).unwrap();
        let in_sync = &planned[..random.random_range(1..=planned.len())];
        if random.random() {
            story.after(seconds, |cluster| cluster.health(server, status));
        } else {
            story.after(seconds, |cluster| cluster.report(id, in_sync, planned));
        }
    }
    story
}

#[test]
fn the_last_event_of_a_collection_agrees_with_the_diagnosis() {
    for seed in agencysh_test_setup::seeds(40) {
        let story = random_story(seed);
        let events = story.recorder().events();
        let findings = diagnose(&story.cluster.snapshot(), &[]);
        for id in [10, 20, 30, 40] {
            let name = format!("d/c{id}");
            let path = format!("/Collections/d/{id}/");

            let last = events.iter().rfind(|event| event.collections.contains(&name));
            let reported = match last.map(|event| event.kind) {
                Some(EventKind::Unavailable) => Some(Impact::Unavailable),
                Some(EventKind::Degraded | EventKind::Available) => Some(Impact::Degraded),
                _ => None,
            };

            let diagnosed = findings
                .iter()
                .find(|finding| finding.paths.iter().any(|evidence| evidence.contains(&path)));
            assert_eq!(
                reported,
                diagnosed.map(|finding| finding.impact),
                "seed {seed}, {name}: {:#?}",
                story.texts()
            );
        }
    }
}

#[test]
fn following_a_log_gives_the_same_events_as_reading_it() {
    let all = EventFilter::default();
    for story in (0..20).map(random_story).chain([failover()]) {
        let mut recorder = EventRecorder::default();
        let mut followed = Vec::new();
        for revision in &story.revisions {
            recorder.observe(revision);
            recorder.observe(revision);
            followed.extend(recorder.take_settled(&all, Duration::ZERO));
        }
        assert!(!followed.is_empty());

        followed.extend(recorder.take_settled(&all, Duration::from_secs(3)));
        assert_eq!(followed, story.recorder().events());
        assert_eq!(recorder.events(), []);
    }
}

#[test]
fn any_value_at_any_path_gives_lines_without_control_characters() {
    let mut story = failover();
    story.after(1, TestCluster::replication2);
    let intact = story.cluster.clone();
    let all = intact.paths();

    let values = [
        Json::Null,
        json!("\n"),
        json!(-1),
        json!([[], ""]),
        json!({"": {}, "\n": u64::MAX}),
    ];

    for (path, value) in all.iter().zip(values.iter().cycle()) {
        story.after(1, |cluster| {
            *cluster = intact.clone();
            cluster.set(path, value.clone())
        });
    }

    let texts = story.texts();
    assert!(texts.len() > 50 && texts.iter().all(|text| !text.contains(char::is_control)));
}
