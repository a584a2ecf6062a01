//! The diagnosis finds a log whose Plan has gone back behind the term of its participants.

use std::time::Duration;

use agencysh_client::Transaction;
use agencysh_doctor::{Impact, diagnose, overview};
use agencysh_dump::source::Source;
use agencysh_model::Snapshot;
use serde_json::json;

use crate::cluster::support::{ReplicatedLog, TestCluster};
use crate::simulated::try_wait_for;

const OVERWRITTEN: &str = "log-term-overwritten";
const STALLED: &str = "logs-stalled";

fn create_logs(cluster: &TestCluster, count: usize) -> Vec<ReplicatedLog<'_>> {
    let servers = cluster.dbservers();
    let logs = Vec::from_iter((0..count).map(|_| cluster.request_log(&servers, |_| {})));
    for log in &logs {
        log.wait_established();
    }
    logs
}

/// Lets the participants confirm a new term, and writes the former Plan back.
fn overwrite_term(log: &ReplicatedLog<'_>) {
    let former = log.state().plan;
    log.empty_term();
    log.wait_established();

    let back = Transaction::new().set(log.path("Plan"), former);
    log.cluster.write(back.increment("/arango/Plan/Version"));
}

/// As on a real cluster whose servers have stopped reporting, Current then has only terms before the planned one.
fn overwrite_term_without_a_trace(log: &ReplicatedLog<'_>) {
    overwrite_term(log);

    // Until a participant has seen that Plan, it may try to correct its report, but the agency rejects that.
    let state = log.state();
    for id in state.participants() {
        let path = format!("{}/localStatus/{id}/term", log.path("Current"));
        log.cluster.client.set(&path, json!(state.term() - 1)).unwrap();
    }
}

/// Returns a snapshot in which this many logs lag, and for which no server has been asked.
fn wait_for_lag(cluster: &TestCluster, count: usize) -> Snapshot {
    let source = Source::Live(cluster.client.clone());
    let lagging = try_wait_for(Duration::from_secs(5), || {
        let snapshot = source.snapshot().unwrap();
        let is_lagging = snapshot.lagging_logs().len() == count;
        if is_lagging { Some(snapshot) } else { None }
    });
    lagging.expect("the logs do not lag")
}

fn found_ids(snapshot: &Snapshot) -> Vec<&'static str> {
    let findings = diagnose(snapshot, &[OVERWRITTEN, STALLED]);
    findings.iter().map(|finding| finding.id).collect()
}

#[test]
fn status_names_the_log_whose_former_plan_was_written_back() {
    let cluster = TestCluster::with_members(3, 1);
    let logs = create_logs(&cluster, 2);
    overwrite_term(&logs[1]);

    let snapshot = Source::Live(cluster.client.clone()).checked_snapshot().unwrap();
    let status = overview(&snapshot, &[]);
    let mut findings = status.problems.iter().map(|problem| &problem.finding);
    let finding = findings.find(|finding| finding.id == OVERWRITTEN).unwrap();

    let [healthy, overwritten] = [0, 1].map(|at| logs[at].id.to_string());
    assert_eq!(finding.impact, Impact::Unavailable);
    for text in [&*status.headline, &*finding.cause, finding.next_step.without_target()] {
        assert!(text.contains(&overwritten) && !text.contains(&healthy), "{text}");
    }
}

#[test]
fn only_the_participants_know_which_of_the_lagging_logs_are_ahead() {
    let cluster = TestCluster::with_members(3, 1);
    let logs = create_logs(&cluster, 2);
    logs.iter().for_each(overwrite_term_without_a_trace);

    let mut snapshot = wait_for_lag(&cluster, 2);
    assert_eq!(found_ids(&snapshot), [STALLED]);

    cluster.client.check_servers(&mut snapshot).unwrap();
    assert_eq!(found_ids(&snapshot), [OVERWRITTEN, OVERWRITTEN]);
}

#[test]
fn a_term_that_has_begun_since_the_snapshot_is_not_overwritten() {
    let cluster = TestCluster::with_members(3, 1);
    let log = create_logs(&cluster, 1).remove(0);
    overwrite_term_without_a_trace(&log);
    let mut snapshot = wait_for_lag(&cluster, 1);

    log.edit_plan(&[("currentTerm", json!({"op": "set", "new": {"term": 20}}))]);
    log.wait_established();

    cluster.client.check_servers(&mut snapshot).unwrap();
    let answers = snapshot.tree.liveness().terms.values().next().unwrap();
    assert!(answers.own.len() == 3 && answers.own.values().all(|term| *term > 20));
    assert!(found_ids(&snapshot).is_empty());
}

#[test]
fn the_number_of_requests_for_terms_is_limited() {
    let cluster = TestCluster::with_members(3, 1);
    let logs = create_logs(&cluster, 21);
    logs.iter().for_each(overwrite_term_without_a_trace);

    let mut snapshot = wait_for_lag(&cluster, 21);
    cluster.client.check_servers(&mut snapshot).unwrap();
    let answers = snapshot.tree.liveness().terms.values();
    assert_eq!(answers.map(|answers| answers.own.len()).sum::<usize>(), 60);
}
