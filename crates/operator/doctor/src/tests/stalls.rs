//! Logs that lag on the same servers get one command, and terms that have just begun get no finding.

use agencysh_model::{LivenessReport, Snapshot, TermAnswers};
use serde_json::{Value as Json, json};

use super::{NOW, PAST, TestCluster, ids};
use crate::{Impact, diagnose, overview};

const ALL: &str = r#"logs::bump_terms(["r/53","r/54","r/55"])"#;

/// The logs 53 to 55 on A, B and C are in term 3, and the supervision has not touched them for hours.
fn three_logs() -> TestCluster {
    let mut cluster = TestCluster::new();
    cluster.replication2();
    cluster.set("Current/ReplicatedLogs/r/53/supervision/lastTimeModified", json!(PAST));
    for part in ["Target", "Plan", "Current"] {
        let entry = cluster.get(&format!("{part}/ReplicatedLogs/r/53")).clone();
        for id in [54, 55] {
            cluster.set(&format!("{part}/ReplicatedLogs/r/{id}"), entry.clone());
        }
    }
    cluster
}

fn set_in_each(cluster: &mut TestCluster, part: &str, key: &str, value: &Json) {
    for id in 53..=55 {
        cluster.set(&format!("{part}/ReplicatedLogs/r/{id}/{key}"), value.clone());
    }
}

/// No participant has confirmed term 5, for which the supervision has chosen a leader.
fn stalled() -> TestCluster {
    let mut cluster = three_logs();
    set_in_each(&mut cluster, "Plan", "currentTerm/term", &json!(5));
    cluster
}

/// All participants of each log have answered with the given term.
fn asked(cluster: &TestCluster, terms: [u64; 3]) -> Snapshot {
    let mut report = LivenessReport::default();
    for (log, term) in (53..).zip(terms) {
        let own = ids("ABC").into_iter().map(|id| (id, term)).collect();
        report.terms.insert(format!("r/{log}"), TermAnswers { own, planned: 5 });
    }
    let mut snapshot = cluster.snapshot();
    snapshot.add_liveness(report);
    snapshot
}

fn next_steps(snapshot: &Snapshot, id: &str) -> Vec<String> {
    let findings = diagnose(snapshot, &[id]).into_iter();
    Vec::from_iter(findings.map(|finding| finding.next_step.without_target().to_owned()))
}

#[track_caller]
fn assert_advised(snapshot: &Snapshot, id: &str, code: &str) {
    let steps = next_steps(snapshot, id);
    let has_code = steps.iter().all(|step| step.contains(code));
    assert!(!steps.is_empty() && has_code, "{id}: {steps:?}");
}

#[test]
fn without_answers_all_logs_that_lag_get_a_new_term() {
    let snapshot = stalled().snapshot();
    for id in ["logs-stalled", "log-term-not-established", "log-participant-not-ready"] {
        assert_advised(&snapshot, id, ALL);
    }

    let mut cluster = stalled();
    cluster.set("Supervision/Maintenance", json!("on"));
    assert_advised(&cluster.snapshot(), "logs-stalled", "agencysh maintenance off; ");
}

#[test]
fn an_answer_beyond_the_plan_names_the_cause_for_all_logs() {
    let snapshot = asked(&stalled(), [5, 6, 5]);
    for id in ["log-term-overwritten", "log-term-not-established"] {
        assert_advised(&snapshot, id, r#"logs::get("54", #{ database: "r" }).bump_term()"#);
    }
    assert!(next_steps(&snapshot, "logs-stalled").is_empty());

    let only_slow = asked(&stalled(), [3, 5, 5]);
    assert!(diagnose(&only_slow, &["log-term-overwritten", "logs-stalled"]).is_empty());
}

#[test]
fn the_shard_of_an_overwritten_term_is_unavailable_although_its_leader_seems_established() {
    let mut cluster = three_logs();
    cluster.set("Current/ReplicatedLogs/r/53/localStatus/PRMR-B/term", json!(4));

    let status = overview(&cluster.snapshot(), &[]);
    let collection = &status.collections[0];
    assert_eq!(
        (&*collection.name, collection.harm),
        ("r/c51", Some(Impact::Unavailable))
    );
}

#[test]
fn terms_that_have_just_begun_are_no_stall() {
    let mut by_supervision = stalled();
    set_in_each(
        &mut by_supervision,
        "Current",
        "supervision/lastTimeModified",
        &json!(NOW),
    );

    // A client leaves the time of the supervision's last step as it is.
    let mut by_client = three_logs();
    set_in_each(&mut by_client, "Plan", "currentTerm", &json!({"term": 4}));

    for cluster in [&by_supervision, &by_client] {
        assert!(next_steps(&cluster.snapshot(), "logs-stalled").is_empty());
    }

    // B has also missed the term before, in which the leader has reported.
    by_client.set("Current/ReplicatedLogs/r/54/localStatus/PRMR-B/term", json!(2));
    assert_advised(&by_client.snapshot(), "logs-stalled", ALL);
}

#[test]
fn a_server_that_has_just_returned_gets_time_for_the_terms_that_it_has_missed() {
    let mut cluster = three_logs();
    let outdated = json!({"term": 1, "rebootId": 1});
    set_in_each(&mut cluster, "Current", "localStatus/PRMR-B", &outdated);
    cluster.set("Current/ServersKnown/PRMR-B/rebootId", json!(2));
    assert_advised(&cluster.snapshot(), "logs-stalled", ALL);

    cluster.set("Supervision/Health/PRMR-B/Timestamp", json!(NOW));
    assert!(next_steps(&cluster.snapshot(), "logs-stalled").is_empty());
}

#[test]
fn logs_that_lag_on_different_servers_or_have_a_bad_one_are_no_stall() {
    let mut apart = three_logs();
    for (log, id) in (53..).zip(ids("ABC")) {
        apart.set(
            &format!("Current/ReplicatedLogs/r/{log}/localStatus/{id}/term"),
            json!(2),
        );
    }
    assert!(next_steps(&apart.snapshot(), "logs-stalled").is_empty());
    assert!(next_steps(&stalled().health("C", "BAD").snapshot(), "logs-stalled").is_empty());
}
