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
fn s14_a_follower_that_is_the_target_leader_becomes_leader() {
    let mut cluster = cluster();
    let (term, generation) = (cluster.term(), cluster.generation());
    cluster.set("Target", "leader", json!("b"));
    cluster.set("Target", "version", json!(2));
    cluster.round();
    assert_eq!(cluster.generation(), generation + 1);
    assert_eq!(
        cluster.get("Plan", "participantsConfig/participants/b/forced"),
        json!(true)
    );

    cluster.round();
    assert_eq!(
        cluster.leader().as_deref(),
        Some("a"),
        "the leader has not committed it yet"
    );
    assert_eq!(cluster.reports(), ["WaitingForConfigCommitted"]);

    cluster.settle();
    let update = "UpdateParticipantFlags";
    assert_eq!(cluster.trace(), [update, "SwitchLeader", update, "ConvergedToTarget"]);
    assert_eq!((cluster.term(), cluster.generation()), (term + 1, generation + 2));
    assert_eq!(cluster.leader().as_deref(), Some("b"));
    assert_eq!(
        cluster.get("Plan", "participantsConfig/participants/b/forced"),
        json!(false)
    );
    assert!(cluster.reports().is_empty());
    cluster.assert_established(&SERVERS);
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
fn s16_a_term_that_a_script_empties_ends_with_an_election() {
    let mut cluster = cluster();
    let (term, generation) = (cluster.term(), cluster.generation());
    empty_term(&mut cluster);
    cluster.round();
    assert_eq!(cluster.reports(), ["LeaderElectionOutOfBounds"]);

    cluster.servers.maintain(&mut cluster.agency);
    for server in SERVERS {
        let status = cluster.get("Current", &format!("localStatus/{server}"));
        assert_eq!(
            (&status["term"], &status["state"]),
            (&json!(term + 1), &json!("Connecting"))
        );
    }

    cluster.round();
    assert_eq!(cluster.reports(), ["LeaderElectionSuccess"]);
    let election = cluster.get("Current", "supervision/StatusReport/");
    assert_eq!(
        election[0]["detail"]["election"]["allParticipantsAttending"],
        json!(true)
    );

    cluster.settle();
    assert_eq!(cluster.trace(), ["LeaderElection"]);
    assert_eq!((cluster.term(), cluster.generation()), (term + 2, generation + 1));
    assert!(cluster.reports().is_empty());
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
            // changes the random choices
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

#[test]
fn s18_excluded_and_failed_servers_are_never_elected() {
    let servers = ["a", "b", "c", "d", "e"];
    let mut requested = target(&servers);
    requested["config"]["writeConcern"] = json!(3);
    let mut cluster = Cluster::with_log(&servers, requested);
    cluster.set("Target", "participants/b/allowedAsLeader", json!(false));
    cluster.settle();
    cluster.servers.suspend("c");
    cluster.status("c", "FAILED");

    for _ in 0..20 {
        empty_term(&mut cluster);
        cluster.settle();
        let leader = cluster.leader().unwrap();
        assert!(["a", "d", "e"].contains(&leader.as_str()), "{leader}");
    }
}

#[test]
fn s19_changes_of_the_target_wait_for_a_leader() {
    let mut cluster = Cluster::with_log(&["a", "b", "c", "d"], target(&SERVERS));
    for server in ["b", "c"] {
        cluster.servers.suspend(server);
        cluster.status(server, "FAILED");
    }

    cluster.settle();
    empty_term(&mut cluster);
    cluster.settle();
    assert_eq!(cluster.reports(), ["LeaderElectionQuorumNotReached"]);

    let plan = cluster.get("Plan", "");
    cluster.set("Target", "participants/d", json!({}));
    cluster.set("Target", "participants/b", json!({"allowedInQuorum": false}));
    cluster.set("Target", "config/waitForSync", json!(true));
    cluster.settle();
    assert_eq!(cluster.get("Plan", ""), plan);

    for server in ["b", "c"] {
        cluster.recover(server);
    }

    cluster.settle();
    let config = cluster.get("Plan", "participantsConfig");
    assert_eq!(config["config"]["waitForSync"], json!(true));
    assert_eq!(config["participants"]["b"]["allowedInQuorum"], json!(false));
    assert_eq!(cluster.participants(), ["a", "b", "c", "d"]);
    assert_eq!(cluster.trace()[0], "LeaderElection");
    cluster.assert_established(&["a", "b", "c", "d"]);
}
