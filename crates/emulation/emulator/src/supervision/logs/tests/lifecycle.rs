//! Scenarios: the soft write concern in a new term, and the trace of actions.

use serde_json::{Value as Json, json};

use super::cluster::{Cluster, target};

const SERVERS: [&str; 3] = ["a", "b", "c"];

fn with_soft_write_concern(soft_write_concern: u64) -> Json {
    let mut requested = target(&SERVERS);
    requested["config"]["softWriteConcern"] = json!(soft_write_concern);
    requested
}

/// Spec: S7
#[test]
fn a_soft_write_concern_dips_until_the_servers_have_acknowledged() {
    let mut cluster = Cluster::new(&SERVERS);
    cluster.set_target(with_soft_write_concern(3));
    cluster.round();
    let planned = "participantsConfig/config/effectiveWriteConcern";
    assert_eq!(cluster.number("Plan", planned), 3);

    cluster.round();
    assert_eq!((cluster.number("Plan", planned), cluster.generation()), (2, 2));

    cluster.settle();
    assert_eq!((cluster.number("Plan", planned), cluster.generation()), (3, 3));
    assert_eq!(cluster.number("Current", "supervision/assumedWriteConcern"), 3);

    let update = "UpdateEffectiveAndAssumedWriteConcern";
    assert_eq!(
        cluster.trace(),
        ["AddLogToPlan", update, update, "SetAssumedWriteConcern"]
    );
    cluster.assert_established(&SERVERS);
}

/// Spec: S7
#[test]
fn the_write_concern_dips_after_a_change_of_the_term_as_well() {
    let mut cluster = Cluster::with_log(&SERVERS, with_soft_write_concern(3));
    let generation = cluster.generation();
    let term = cluster.term() + 1;
    cluster.set(
        "Plan",
        "currentTerm",
        json!({"term": term, "leader": {"serverId": "b", "rebootId": 1}}),
    );
    cluster.settle();
    let update = "UpdateEffectiveAndAssumedWriteConcern";
    assert_eq!(cluster.trace(), [update, update, "SetAssumedWriteConcern"]);
    assert_eq!(cluster.generation(), generation + 2);
}

/// Spec: cluster-model.md §4.3
#[test]
fn the_trace_drops_its_oldest_entries() {
    let mut cluster = Cluster::with_log(&SERVERS, target(&SERVERS));
    cluster.set("Target", "supervision/maxActionsTraceLength", json!(2));
    for version in 1..=4 {
        cluster.set("Target", "version", json!(version));
        cluster.settle();
    }

    let actions = cluster.get("Current", "actions");
    let versions: Vec<_> = actions
        .as_array()
        .unwrap()
        .iter()
        .map(|action| action["desc"]["version"].clone())
        .collect();
    assert_eq!(versions, [json!(3), json!(4)]);
    assert!(actions[0]["time"].as_str().unwrap().ends_with('Z'));
}
