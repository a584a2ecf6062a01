//! States of participants and their reports.

use std::time::Duration;

use agencysh_model::log::ParticipantState::*;
use agencysh_model::{LogName, Transaction, Tree, paths};
use agencysh_store::store::transaction;
use agencysh_store::{Store, Value};
use serde_json::{Value as Json, json};

use super::{Group, term};
use crate::dbserver::log::message::EntryContent;

const COMMIT_TIMEOUT: Duration = Duration::from_secs(20);

fn states(group: &Group) -> Vec<agencysh_model::log::ParticipantState> {
    group.servers.values().map(|participant| participant.state()).collect()
}

/// The last synced index and the spearhead's index in the status of a participant.
fn indices(group: &mut Group, id: &str) -> (Json, Json) {
    let local = &group.at(id).status()["local"];
    (local["syncIndex"].clone(), local["spearhead"]["index"].clone())
}

/// An agency that receives reports.
struct Agency(Store);

impl Agency {
    fn new(term: u64) -> Self {
        let planned = json!({"currentTerm": {"term": term}});
        let tree = json!({"arango": {
            "Plan": {"ReplicatedLogs": {"db": {"1": planned}}}, "Current": {"Version": 1},
        }});
        Self(Store::from_value(tree.into()))
    }

    fn set_term(&mut self, term: u64) {
        let path = format!("{}/currentTerm/term", paths::plan_log("db", "1"));
        assert!(self.run(Transaction::new().set(path, term)));
    }

    fn run(&mut self, transaction: Transaction) -> bool {
        let outcome = transaction::apply(&mut self.0, &transaction.to_value());
        matches!(outcome, transaction::TransactionOutcome::Applied { .. })
    }

    fn current(&self) -> Option<Value> {
        Tree::new(self.0.root().clone())
            .get(&paths::current_log("db", "1"))
            .cloned()
    }

    fn at(&self, pointer: &str) -> Json {
        let current = self.current().map(Json::from).unwrap_or_default();
        current.pointer(pointer).cloned().unwrap_or_default()
    }

    fn version(&self) -> u64 {
        Tree::new(self.0.root().clone()).number(paths::CURRENT_VERSION).unwrap()
    }

    /// Applies the report of a server. Returns false if there is none or a precondition fails.
    fn report(&mut self, group: &Group, id: &str) -> bool {
        let participant = &group.servers[id];
        let current = self.current();
        let log = LogName {
            database: "db".into(),
            log: 1,
        };
        let report = participant.report(&log, current.as_ref(), COMMIT_TIMEOUT, group.now);
        report.is_some_and(|report| self.run(report))
    }
}

/// Spec: cluster-model.md §5.3
#[test]
fn leader_and_followers_become_operational() {
    let mut group = Group::new(2, &["a", "b", "c"]);
    assert_eq!(states(&group), [Unconfigured, Connecting, Connecting]);

    // A follower is connecting until the leader reports a commit.
    let now = group.now;
    let first = group.at("a").next_append_entries("b", now).unwrap();
    let response = group.at("b").append(&first);
    assert_eq!(states(&group), [Unconfigured, Connecting, Connecting]);

    group.at("a").handle_response("b", response, now);
    assert_eq!(states(&group), [RecoveryInProgress, Connecting, Connecting]);
    group.exchange_messages();
    assert_eq!(states(&group), [ServiceOperational; 3]);
}

/// Spec: S10
#[test]
fn without_a_leader_all_stay_connecting_for_good() {
    let mut group = Group::new(2, &["a", "b", "c"]);
    group.term = term(2, None);
    group.converge();
    group.advance_seconds(60);
    group.converge();
    assert_eq!(states(&group), [Connecting; 3]);

    let mut agency = Agency::new(2);
    for id in ["a", "b", "c"] {
        assert!(agency.report(&group, id));
        assert_eq!(agency.at(&format!("/localStatus/{id}/state")), "Connecting");
        assert!(!agency.report(&group, id), "nothing is reported twice");
    }

    assert_eq!(agency.at("/leader"), Json::Null);
    let now = group.now;
    let content = vec![EntryContent::Payload(Value::Null)];
    assert_eq!(group.at("a").insert(content, false, now), None);
}

/// Spec: cluster-model.md §5.1
#[test]
fn only_the_planned_incarnation_becomes_leader() {
    let mut group = Group::new(2, &["a", "b", "c"]);
    group.term = term(2, Some(("a", 2)));
    group.converge();
    assert!(!group.at("a").is_leader(), "the Plan names reboot id 2");

    group.reboot_ids.insert("a".into(), 2);
    group.converge();
    assert!(group.at("a").is_leader(), "it restarts within the term");
    assert_eq!(states(&group), [ServiceOperational; 3]);
}

/// Spec: cluster-model.md §5.2
#[test]
fn a_leader_reports_its_state_to_current() {
    let mut group = Group::new(2, &["a", "b", "c"]);
    let mut agency = Agency::new(1);
    assert!(agency.report(&group, "a"));
    assert_eq!(
        agency.at("/leader"),
        json!({"serverId": "a", "term": 1, "leadershipEstablished": false})
    );
    assert_eq!(
        agency.at("/localStatus/a"),
        json!({"term": 1, "spearhead": {"term": 1, "index": 1}, "state": "Unconfigured",
            "snapshotAvailable": true, "rebootId": 1})
    );
    assert_eq!((agency.at("/safeRebootIds"), agency.version()), (Json::Null, 2));

    group.converge();
    assert!(agency.report(&group, "a"));
    assert_eq!(
        agency.at("/leader"),
        json!({"serverId": "a", "term": 1, "leadershipEstablished": true,
            "committedParticipantsConfig": group.config})
    );
    assert_eq!(agency.at("/safeRebootIds"), json!({"a": 1, "b": 1, "c": 1}));
    assert_eq!(
        (agency.at("/localStatus/a/state"), agency.version()),
        (json!("ServiceOperational"), 3)
    );

    // A new spearhead alone is not reported.
    group.insert_entry("a");
    group.exchange_messages();
    assert!(!agency.report(&group, "a") && agency.report(&group, "b"));

    // A missing or invalid entry in the agency is written again.
    let garbage = Transaction::new()
        .set(
            format!("{}/localStatus", paths::current_log("db", "1")),
            json!({"a": 7}),
        )
        .set(format!("{}/safeRebootIds", paths::current_log("db", "1")), "x");
    assert!(agency.run(garbage) && agency.report(&group, "a") && agency.report(&group, "b"));
    assert_eq!(agency.at("/localStatus/a/spearhead"), json!({"term": 1, "index": 2}));
    assert_eq!(agency.at("/safeRebootIds"), json!({"a": 1, "b": 1, "c": 1}));
}

/// Spec: cluster-model.md §4.10
#[test]
fn a_late_report_does_not_resurrect_a_log() {
    let group = Group::new(2, &["a", "b", "c"]);
    let mut agency = Agency::new(1);
    agency.set_term(2);
    assert!(!agency.report(&group, "a"), "the term is over");

    assert!(agency.run(Transaction::new().delete(paths::plan_log("db", "1"))));
    assert!(!agency.report(&group, "a") && agency.current().is_none());
}

/// Spec: cluster-model.md §5.3
#[test]
fn a_server_that_failed_becomes_safe_though_it_is_not_back() {
    let mut group = Group::new(2, &["a", "b", "c"]);
    group.converge();

    group.suspended = vec!["c"];
    group.reboot_ids.insert("c".into(), 2);
    group.converge();
    assert_eq!(group.at("a").status()["safeRebootIds"], json!({"a": 1, "b": 1, "c": 2}));

    // A server that was removed from the cluster.
    group.reboot_ids.remove("c");
    group.converge();
    assert_eq!(group.at("a").status()["safeRebootIds"], json!({"a": 1, "b": 1, "c": 0}));
}

/// Spec: cluster-model.md §5.3
#[test]
fn acknowledgements_of_a_failed_follower_keep_counting() {
    let mut group = Group::new(3, &["a", "b", "c"]);
    group.converge();

    group.suspended = vec!["b"];
    group.reboot_ids.insert("b".into(), 2);
    group.converge();
    let index = group.insert_entry("a");
    group.exchange_messages();
    assert_eq!(
        group.at("a").status()["lastCommitStatus"]["reason"],
        "QuorumSizeNotReached"
    );
    assert_eq!(group.at("a").in_sync().unwrap().len(), 3);
    assert_eq!(group.at("a").lowest_index_to_keep(), 1, "b may have lost everything");

    group.suspended = vec!["c"];
    group.reboot_ids.insert("c".into(), 2);
    group.advance_seconds(1);
    group.converge();
    assert_eq!(group.at("a").commit_index, index);

    // The new reboot id of c becomes safe only with the commit of the entry that contains it.
    assert_eq!(group.at("a").status()["safeRebootIds"], json!({"a": 1, "b": 2, "c": 1}));
}

/// Spec: cluster-model.md §5.3
#[test]
fn a_restarted_follower_does_not_count_for_entries_that_it_lost() {
    let mut group = Group::new(3, &["a", "b", "c"]);
    group.converge();
    let now = group.now;
    group.suspended = vec!["c"];
    group.insert_entry("a");
    group.exchange_messages();
    assert_eq!(group.at("a").status()["follower"]["b"]["spearhead"]["index"], 2);

    group.servers.remove("b");
    group.reboot_ids.insert("b".into(), 2);
    group.follow_plan();
    let message = group.at("a").next_append_entries("b", now).unwrap();
    let response = group.at("b").append(&message);
    group.at("a").handle_response("b", response, now);
    assert_eq!(group.at("a").status()["follower"]["b"]["spearhead"]["index"], 0);
}

/// Spec: S29, S30
#[test]
fn the_commit_status_comes_when_an_entry_gets_old_and_goes_when_it_is_committed() {
    let mut group = Group::new(3, &["a", "b", "c"]);
    group.converge();
    let mut agency = Agency::new(1);
    agency.report(&group, "a");

    group.suspended = vec!["c"];
    let now = group.now;
    group.insert_entry("a");
    group.exchange_messages();
    assert_eq!(
        group.at("a").status()["lastCommitStatus"]["reason"],
        "QuorumSizeNotReached"
    );
    assert_eq!(
        group.at("a").next_deadline(COMMIT_TIMEOUT, now + COMMIT_TIMEOUT / 2),
        Some(now + COMMIT_TIMEOUT)
    );

    group.advance_seconds(19);
    assert!(!agency.report(&group, "a"));
    group.advance_seconds(1);
    assert!(agency.report(&group, "a"));
    assert_eq!(agency.at("/leader/commitStatus/reason"), "QuorumSizeNotReached");
    assert_eq!(agency.at("/leader/commitStatus/who/c/lastAcknowledged/index"), 1);

    group.suspended.clear();
    group.converge();
    assert!(agency.report(&group, "a"));
    assert_eq!(agency.at("/leader/commitStatus"), Json::Null);
    assert_eq!(group.at("a").status()["lastCommitStatus"]["reason"], "NothingToCommit");
}

/// Spec: cluster-model.md §5.2
#[test]
fn the_reported_status_is_already_on_disk() {
    let mut group = Group::new(2, &["a", "b", "c"]);
    group.config.generation = 2;
    group.config.config.wait_for_sync = true;
    group.converge();

    for id in ["a", "b", "c"] {
        let (synced, last) = indices(&mut group, id);
        assert_eq!((&synced, &last), (&json!(2), &json!(2)), "{id}");
        // The status is sent only after the changes are stored.
        group.at(id).take_changes();
        assert_eq!(indices(&mut group, id), (synced, last), "{id}");
    }
}
