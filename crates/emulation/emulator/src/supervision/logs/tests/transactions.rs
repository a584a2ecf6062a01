//! Transactions for a decision.

use agencysh_model::log::TargetSupervision;
use agencysh_model::{CurrentSupervision, ParticipantFlags, Transaction};
use serde_json::{Value as Json, json};

use super::case::{Case, leader};
use crate::supervision::logs::action::{LogAction, LogDecision, StatusReport, removal_transaction, transactions};
use crate::supervision::logs::election::Election;

const STAMP: &str = "2025-01-02T03:04:05Z";
const TARGET: &str = "/arango/Target/ReplicatedLogs/shop/7";
const PLAN: &str = "/arango/Plan/ReplicatedLogs/shop/7";
const CURRENT: &str = "/arango/Current/ReplicatedLogs/shop/7";

fn written(case: &Case, action: Option<LogAction>, reports: Vec<StatusReport>) -> Vec<Transaction> {
    transactions(&case.log(), &LogDecision { action, reports }, STAMP)
}

/// The transaction for a decision that needs exactly one.
#[track_caller]
fn only_transaction(case: &Case, action: Option<LogAction>, reports: Vec<StatusReport>) -> Transaction {
    let mut transactions = written(case, action, reports);
    assert_eq!(transactions.len(), 1, "{transactions:?}");
    transactions.remove(0)
}

/// Returns the operations with shortened paths.
fn operations(transaction: &Transaction) -> Vec<String> {
    let paths = transaction.operations().iter().map(|(path, operation)| {
        let path = path
            .replace(TARGET, "T")
            .replace(PLAN, "P")
            .replace(CURRENT, "C")
            .replace("/arango/", "");
        format!("{} {path}", operation["op"].as_str().unwrap())
    });

    let mut paths: Vec<_> = paths.collect();
    paths.sort();
    paths
}

fn some_action() -> LogAction {
    LogAction::UpdateParticipantFlags {
        participant: "b".into(),
        flags: ParticipantFlags::default(),
    }
}

/// Spec: cluster-model.md §4.5
#[test]
fn each_action_writes_what_it_changes_and_bumps_those_versions() {
    let term = ["set P/currentTerm"].as_slice();
    let config = ["set P/participantsConfig"].as_slice();
    let assumed = "set C/supervision/assumedWriteConcern";
    let sync = "set C/supervision/assumedWaitForSync";
    let none: &[&str] = &[];
    let rows: Vec<(LogAction, &[&str], Vec<&str>)> = vec![
        (
            LogAction::LeaderElection {
                election: Election::default(),
                elected_leader: leader("b", 1),
                effective_write_concern: 1,
                assumed_write_concern: 1,
            },
            &["set P/currentTerm", "set P/participantsConfig"],
            vec![assumed],
        ),
        (LogAction::WriteEmptyTerm { min_term: 3 }, term, vec![]),
        (LogAction::SwitchLeader { leader: leader("b", 1) }, term, vec![]),
        (some_action(), config, vec![]),
        (
            LogAction::AddParticipantToPlan {
                participant: "d".into(),
                flags: ParticipantFlags::default(),
            },
            config,
            vec![],
        ),
        (
            LogAction::RemoveParticipantFromPlan {
                participant: "b".into(),
            },
            config,
            vec![],
        ),
        (
            LogAction::UpdateEffectiveAndAssumedWriteConcern {
                new_effective_write_concern: 1,
                new_assumed_write_concern: 1,
            },
            config,
            vec![assumed],
        ),
        (
            LogAction::UpdateWaitForSync {
                new_wait_for_sync: true,
                new_assumed_wait_for_sync: true,
            },
            config,
            vec![sync],
        ),
        (
            LogAction::SetAssumedWriteConcern {
                new_assumed_write_concern: 3,
            },
            none,
            vec![assumed],
        ),
        (
            LogAction::SetAssumedWaitForSync {
                new_assumed_wait_for_sync: true,
            },
            none,
            vec![sync],
        ),
        (
            LogAction::ConvergedToTarget { version: 3 },
            none,
            vec!["set C/supervision/targetVersion"],
        ),
    ];

    for (action, plan, current) in rows {
        let case = Case::settled(&["a", "b", "c"]);
        let transaction = only_transaction(&case, Some(action.clone()), vec![]);

        let mut expected: Vec<String> = plan.iter().map(ToString::to_string).collect();
        if !plan.is_empty() {
            expected.push("increment Plan/Version".to_owned());
        }

        expected.extend(current.iter().map(ToString::to_string));
        expected.push("set C/supervision/lastTimeModified".to_owned());
        expected.push("increment Current/Version".to_owned());
        expected.sort();
        assert_eq!(operations(&transaction), expected, "{action:?}");

        let conditions = transaction.preconditions();
        assert_eq!(conditions[TARGET], json!({"oldEmpty": false}), "{action:?}");
        let planned = serde_json::to_value(case.plan.unwrap()).unwrap();
        for part in ["currentTerm", "participantsConfig"] {
            assert_eq!(conditions[&format!("{PLAN}/{part}")], json!({"old": planned[part]}));
        }
    }
}

/// Spec: cluster-model.md §4.5
#[test]
fn a_new_log_is_written_in_one_transaction_if_there_is_none() {
    let mut case = Case::unplanned(&["a", "b", "c"]);
    case.target.leader = Some("b".into());
    let transaction = only_transaction(&case, case.action(), vec![]);

    let expected = [
        "increment Current/Version",
        "increment Plan/Version",
        "set C/supervision/assumedWaitForSync",
        "set C/supervision/assumedWriteConcern",
        "set C/supervision/lastTimeModified",
        "set P",
    ];
    assert_eq!(operations(&transaction), expected);

    let conditions = transaction.preconditions();
    assert_eq!(conditions[TARGET], json!({"oldEmpty": false}));
    assert_eq!(conditions[PLAN], json!({"oldEmpty": true}));

    let plan = &transaction.operations()[PLAN]["new"];
    assert_eq!(
        plan["currentTerm"],
        json!({"term": 1, "leader": {"serverId": "b", "rebootId": 1}})
    );
    assert_eq!(plan["owner"], json!("target"));
}

/// Spec: cluster-model.md §4.2
#[test]
fn an_empty_term_has_no_leader_at_all() {
    let case = Case::settled(&["a", "b", "c"]);
    let writes = written(&case, Some(LogAction::WriteEmptyTerm { min_term: 3 }), vec![]);
    let term = &writes[0].operations()[&format!("{PLAN}/currentTerm")]["new"];
    assert_eq!(*term, json!({"term": 4}));
}

/// Spec: cluster-model.md §4.5
#[test]
fn the_trace_is_written_before_under_the_same_conditions() {
    let mut case = Case::settled(&["a", "b", "c"]);
    for (length, traced) in [(None, false), (Some(0), false), (Some(3), true)] {
        case.target.supervision = length.map(|max_actions_trace_length| TargetSupervision {
            max_actions_trace_length,
        });
        let writes = written(&case, Some(some_action()), vec![]);
        assert_eq!(writes.len(), 1 + usize::from(traced));

        if let [trace, change] = &writes[..] {
            let flags = json!({"forced": false, "allowedInQuorum": true, "allowedAsLeader": true});
            let desc = json!({"type": "UpdateParticipantFlagsAction", "participant": "b", "flags": flags});
            assert_eq!(
                trace.operations()[&format!("{CURRENT}/actions")],
                json!({"op": "push-queue", "len": 3, "new": {"time": STAMP, "desc": desc}})
            );
            assert_eq!(trace.operations().len(), 1);
            assert_eq!(trace.preconditions(), change.preconditions());
        }

        // A report has no trace.
        assert_eq!(written(&case, None, vec![StatusReport::TargetLeaderFailed]).len(), 1);
    }
}

/// Spec: cluster-model.md §4.5
#[test]
fn descriptions_have_the_fields_of_the_protocol() {
    let flags = ParticipantFlags {
        forced: true,
        ..ParticipantFlags::default()
    };
    let flags_json = json!({"forced": true, "allowedInQuorum": true, "allowedAsLeader": true});

    let mut case = Case::unplanned(&["a"]);
    case.target.leader = Some("a".into());
    *case.target_flags("a") = flags;

    for (action, expected) in [
        (
            case.action().unwrap(),
            json!({"type": "AddLogToPlanAction", "id": 7, "participants": {"a": flags_json},
                "leader": {"serverId": "a", "rebootId": 1},
                "config": {"effectiveWriteConcern": 2, "waitForSync": false}}),
        ),
        (
            LogAction::WriteEmptyTerm { min_term: 4 },
            json!({"type": "WriteEmptyTermAction", "minTerm": 4}),
        ),
        (
            LogAction::SwitchLeader { leader: leader("b", 2) },
            json!({"type": "SwitchLeaderAction", "leader": {"serverId": "b", "rebootId": 2}}),
        ),
        (
            LogAction::AddParticipantToPlan {
                participant: "b".into(),
                flags,
            },
            json!({"type": "AddParticipantToPlanAction", "participant": "b", "flags": flags_json}),
        ),
        (
            LogAction::RemoveParticipantFromPlan {
                participant: "b".into(),
            },
            json!({"type": "RemoveParticipantFromPlanAction", "participant": "b"}),
        ),
        (
            LogAction::UpdateEffectiveAndAssumedWriteConcern {
                new_effective_write_concern: 3,
                new_assumed_write_concern: 2,
            },
            json!({"type": "UpdateEffectiveAndAssumedWriteConcernAction",
                "newEffectiveWriteConcern": 3, "newAssumedWriteConcern": 2}),
        ),
        (
            LogAction::UpdateWaitForSync {
                new_wait_for_sync: true,
                new_assumed_wait_for_sync: false,
            },
            json!({"type": "UpdateWaitForSyncAction",
                "newWaitForSync": true, "newAssumedWaitForSync": false}),
        ),
        (
            LogAction::SetAssumedWriteConcern {
                new_assumed_write_concern: 3,
            },
            json!({"type": "SetAssumedWriteConcernAction", "newAssumedWriteConcern": 3}),
        ),
        (
            LogAction::SetAssumedWaitForSync {
                new_assumed_wait_for_sync: true,
            },
            json!({"type": "SetAssumedWaitForSyncAction", "newAssumedWriteConcern": true}),
        ),
        (
            LogAction::ConvergedToTarget { version: 3 },
            json!({"type": "ConvergedToTargetAction", "version": 3}),
        ),
    ] {
        assert_eq!(action.description(), expected);
    }

    let mut case = Case::unplanned(&["a"]);
    case.target.leader = Some("x".into());
    assert!(case.action().unwrap().description().get("leader").is_none());

    let election = Case::leaderless(&["a", "b"]).action().unwrap().description();
    let mut keys: Vec<_> = election.as_object().unwrap().keys().map(String::as_str).collect();
    keys.sort_unstable();
    assert_eq!(keys, ["electedLeader", "election", "type"]);
    assert_eq!(election["type"], json!("LeaderElectionAction"));
}

/// Spec: cluster-model.md §4.10
#[test]
fn reports_are_written_when_they_differ_and_removed_when_there_are_none() {
    let mut case = Case::settled(&["a", "b", "c"]);
    let report = format!("{CURRENT}/supervision/StatusReport");
    let transaction = only_transaction(&case, None, vec![StatusReport::TargetLeaderFailed]);
    assert_eq!(
        operations(&transaction),
        ["increment Current/Version", "set C/supervision/StatusReport"]
    );

    let reported = json!([{"type": "TargetLeaderFailed", "detail": {}}]);
    assert_eq!(transaction.operations()[&report]["new"], reported);
    assert_eq!(
        Json::from(transaction.preconditions().clone()),
        json!({TARGET: {"oldEmpty": false}})
    );

    case.supervision().status_report = Some(vec![StatusReport::TargetLeaderFailed.entry()]);
    assert!(written(&case, None, vec![StatusReport::TargetLeaderFailed]).is_empty());
    let both = vec![
        StatusReport::TargetLeaderFailed,
        StatusReport::WaitingForConfigCommitted,
    ];
    assert_eq!(written(&case, None, both).len(), 1);

    let transaction = only_transaction(&case, None, vec![]);
    assert_eq!(transaction.operations()[&report], json!({"op": "delete"}));

    // An action removes old reports.
    let transaction = only_transaction(&case, Some(some_action()), vec![]);
    assert_eq!(transaction.operations()[&report], json!({"op": "delete"}));

    case.supervision().status_report = None;
    assert!(written(&case, None, vec![]).is_empty());
}

/// Spec: cluster-model.md §4.10
#[test]
fn the_first_report_on_a_log_has_the_weakest_assumptions() {
    let mut case = Case::settled(&["a", "b", "c"]);
    case.current = None;
    assert!(written(&case, None, vec![]).is_empty());

    let transaction = only_transaction(&case, None, vec![StatusReport::TargetNotEnoughParticipants]);
    let new = |attribute: &str| transaction.operations()[&format!("{CURRENT}/supervision/{attribute}")]["new"].clone();
    assert_eq!(new("assumedWriteConcern"), json!(1));
    assert_eq!(new("assumedWaitForSync"), json!(false));
    assert_eq!(transaction.operations().len(), 4);
}

#[test]
fn the_assumed_write_concern_must_not_have_changed() {
    let mut case = Case::settled(&["a", "b", "c"]);
    let writes = written(&case, Some(some_action()), vec![]);
    let path = format!("{CURRENT}/supervision/assumedWriteConcern");
    assert_eq!(writes[0].preconditions()[&path], json!({"old": 2}));

    case.current().supervision = Some(CurrentSupervision {
        assumed_write_concern: 1,
        ..CurrentSupervision::default()
    });
    let writes = written(&case, Some(some_action()), vec![]);
    assert!(
        writes[0].preconditions().get(&path).is_none(),
        "it need not be written down"
    );
}

/// Spec: S11
#[test]
fn a_removal_takes_the_log_out_of_all_three_trees() {
    let transaction = removal_transaction(&Case::settled(&["a"]).log().name);
    assert_eq!(
        operations(&transaction),
        [
            "delete C",
            "delete P",
            "delete T",
            "increment Current/Version",
            "increment Plan/Version",
            "increment Target/Version",
        ]
    );

    let owner = format!("{PLAN}/owner");
    assert_eq!(
        Json::from(transaction.preconditions().clone()),
        json!({TARGET: {"oldEmpty": true}, owner: {"old": "target"}})
    );
}
