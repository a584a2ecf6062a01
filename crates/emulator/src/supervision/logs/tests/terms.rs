//! Scenarios: leaders and terms.

use agencysh_model::{Transaction, paths};
use serde_json::json;

use super::cluster::{Cluster, target};

const SERVERS: [&str; 3] = ["a", "b", "c"];

fn cluster() -> Cluster {
    Cluster::with_log(&SERVERS, target(&SERVERS))
}

/// Begins a term without a leader, like a script.
fn empty_term(cluster: &mut Cluster) {
    let term = format!("{}/currentTerm", paths::plan_log(super::cluster::DATABASE, "1"));
    cluster.agency.apply(
        Transaction::new()
            .increment(format!("{term}/term"))
            .delete(format!("{term}/leader"))
            .increment(paths::PLAN_VERSION),
    );
}

#[test]
fn s14_a_soft_write_concern_dips_during_a_change_of_leader() {
    let mut requested = target(&SERVERS);
    requested["config"]["softWriteConcern"] = json!(3);
    let mut cluster = Cluster::with_log(&SERVERS, requested);
    cluster.set("Target", "leader", json!("b"));
    cluster.settle();

    let update = "UpdateParticipantFlags";
    let dip = "UpdateEffectiveAndAssumedWriteConcern";
    let trace = cluster.trace();
    let without: Vec<_> = trace
        .iter()
        .filter(|action| *action != dip && *action != "SetAssumedWriteConcern")
        .collect();
    assert_eq!(without, [update, "SwitchLeader", update]);
    assert_eq!(cluster.number("Current", "supervision/assumedWriteConcern"), 3);
    cluster.assert_established(&SERVERS);
}

#[test]
fn s16_the_target_leader_takes_over_after_the_election() {
    for seed in 0..10 {
        let mut cluster = cluster();
        cluster.set("Target", "leader", json!("c"));
        cluster.settle();
        let term = cluster.term();
        for _ in 0..seed {
            // This changes the random choices.
            cluster.agency.stage(|round| rand::Rng::next_u64(round.random));
        }

        empty_term(&mut cluster);
        cluster.round();
        cluster.servers.maintain(&mut cluster.agency);
        cluster.round();
        let elected = cluster.leader().unwrap();
        cluster.settle();
        assert_eq!(cluster.leader().as_deref(), Some("c"));

        let new_terms = if elected == "c" { 2 } else { 3 };
        assert_eq!(cluster.term(), term + new_terms);
    }
}
