//! Scenarios: participants, flags, write concerns.

use serde_json::json;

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
