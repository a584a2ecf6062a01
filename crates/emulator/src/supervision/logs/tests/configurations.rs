//! Scenarios: participants, flags, write concerns.

use serde_json::{Value as Json, json};

use super::cluster::{Cluster, target};

const SERVERS: [&str; 3] = ["a", "b", "c"];

fn cluster() -> Cluster {
    Cluster::with_log(&["a", "b", "c", "d", "e", "f"], target(&SERVERS))
}

#[test]
fn s33_a_follower_that_is_needed_stays() {
    let mut cluster = cluster();
    cluster.set("Target", "participants", json!({"a": {}}));
    cluster.settle();
    assert_eq!(cluster.participants().len(), 2);
    assert!(cluster.reports().is_empty());

    let follower = cluster.participants().into_iter().find(|id| id != "a").unwrap();
    cluster.fail(&follower);
    cluster.settle();
    assert_eq!(cluster.reports(), ["TargetNotEnoughParticipants"]);
    assert_eq!(cluster.participants().len(), 2);
}

/// The effective and the assumed write concern.
fn concerns(cluster: &Cluster) -> (u64, u64) {
    (
        cluster.number("Plan", "participantsConfig/config/effectiveWriteConcern"),
        cluster.number("Current", "supervision/assumedWriteConcern"),
    )
}

/// The planned and the assumed `waitForSync`.
fn wait_for_sync(cluster: &Cluster) -> [Json; 2] {
    [
        cluster.get("Plan", "participantsConfig/config/waitForSync"),
        cluster.get("Current", "supervision/assumedWaitForSync"),
    ]
}

#[test]
fn s38_a_higher_write_concern_is_assumed_once_it_is_committed() {
    let mut cluster = cluster();
    let generation = cluster.generation();
    cluster.set("Target", "config", json!({"writeConcern": 3, "waitForSync": false}));
    cluster.round();
    assert_eq!(concerns(&cluster), (3, 2));
    cluster.round();
    assert_eq!(concerns(&cluster), (3, 2));

    cluster.settle();
    assert_eq!(concerns(&cluster), (3, 3));
    assert_eq!(cluster.generation(), generation + 1);

    let update = "UpdateEffectiveAndAssumedWriteConcern";
    assert_eq!(cluster.trace(), [update, "SetAssumedWriteConcern"]);

    cluster.set("Target", "config", json!({"writeConcern": 1, "waitForSync": false}));
    cluster.round();
    assert_eq!(concerns(&cluster), (1, 1));

    cluster.settle();
    assert_eq!(cluster.trace(), [update, "SetAssumedWriteConcern", update]);
    cluster.assert_established(&SERVERS);
}

#[test]
fn s39_wait_for_sync_is_assumed_once_it_is_committed() {
    let mut cluster = cluster();
    let generation = cluster.generation();

    cluster.set("Target", "config/waitForSync", json!(true));
    cluster.round();
    assert_eq!(wait_for_sync(&cluster), [json!(true), json!(false)]);

    cluster.settle();
    assert_eq!(wait_for_sync(&cluster), [json!(true), json!(true)]);
    assert_eq!(cluster.trace(), ["UpdateWaitForSync", "SetAssumedWaitForSync"]);
    assert_eq!(cluster.generation(), generation + 1);

    cluster.set("Target", "config/waitForSync", json!(false));
    cluster.round();
    assert_eq!(wait_for_sync(&cluster), [json!(false), json!(false)]);
}

#[test]
fn c4_7_a_soft_write_concern_keeps_a_participant_until_it_is_lowered() {
    let mut cluster = cluster();
    cluster.set("Target", "config/softWriteConcern", json!(3));
    cluster.settle();
    cluster.delete("Target", "participants/c");
    cluster.set("Target", "version", json!(5));
    cluster.settle();
    assert_eq!(cluster.participants(), SERVERS);
    assert_eq!(cluster.number("Current", "supervision/targetVersion"), 5);

    cluster.set("Target", "config/softWriteConcern", json!(2));
    cluster.settle();
    assert_eq!(cluster.participants(), ["a", "b"]);
    cluster.assert_established(&["a", "b"]);
}
