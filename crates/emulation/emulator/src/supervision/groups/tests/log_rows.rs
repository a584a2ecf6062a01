//! The rows of the decision table that change logs.

use std::collections::BTreeSet;

use agencysh_model::{LogTarget, LogTargetConfig, ServerId};
use serde_json::{Value as Json, json};

use super::cluster::mutable;
use super::sample::{ABC, GROUP, converged, edit, seeded};
use crate::supervision::groups::action::GroupAction;

/// The effect of an action on the Target of a log.
#[derive(Debug, PartialEq)]
enum LogChange {
    SetConfig(LogTargetConfig),
    AddParticipant(ServerId),
    RemoveParticipant { server: ServerId, is_leader: bool },
}

impl LogChange {
    fn between([before, after]: [LogTarget; 2]) -> Self {
        if before.config != after.config {
            assert_eq!(after.version, before.version);
            return Self::SetConfig(after.config);
        }

        assert_eq!(after.version, before.version.map(|version| version + 1));
        if let Some(added) = participant_only_in(&after, &before) {
            return Self::AddParticipant(added);
        }

        let server = participant_only_in(&before, &after).expect("something changes");
        let is_leader = before.leader.as_ref() == Some(&server);
        assert_eq!(after.leader, if is_leader { None } else { before.leader });
        Self::RemoveParticipant { server, is_leader }
    }
}

/// A participant of `log` that `other` does not have.
fn participant_only_in(log: &LogTarget, other: &LogTarget) -> Option<ServerId> {
    log.participants
        .keys()
        .find(|id| !other.participants.contains_key(*id))
        .cloned()
}

/// Decides about the first log after the attributes of the group were changed in Target and Plan, and after more edits.
fn change(mutable: &Json, edits: &[(&str, Json)], names: &[&str], seed: u64) -> Option<LogChange> {
    let mut tree = converged();
    for branch in ["Target", "Plan"] {
        edit(
            &mut tree,
            &format!("{branch}/{GROUP}/attributes/mutable"),
            mutable.clone(),
        );
    }

    for (path, value) in edits {
        edit(&mut tree, path, value.clone());
    }

    match seeded(&tree, names, seed) {
        Some(GroupAction::ChangeLogs(changes)) => changes
            .into_iter()
            .find(|[before, _]| before.id == 1)
            .map(LogChange::between),
        _ => None,
    }
}

const LOG: &str = "Target/ReplicatedLogs/shop/1";

fn config(write_concern: u64, soft_write_concern: u64, wait_for_sync: bool) -> Json {
    json!({
        "writeConcern": write_concern, "softWriteConcern": soft_write_concern,
        "waitForSync": wait_for_sync,
    })
}

/// Mutable attributes of a group.
fn attributes(write_concern: u64, replication_factor: u64, wait_for_sync: bool) -> Json {
    json!({"writeConcern": write_concern, "replicationFactor": replication_factor, "waitForSync": wait_for_sync})
}

fn addition(server: &str) -> LogChange {
    LogChange::AddParticipant(server.into())
}

fn removal(server: &str, is_leader: bool) -> LogChange {
    LogChange::RemoveParticipant {
        server: server.into(),
        is_leader,
    }
}

/// Row 4 of the decision table.
///
/// Spec: cluster-model.md §6.4
#[test]
fn logs_get_the_configuration_of_the_group() {
    for (mutable, names, expected) in [
        (attributes(2, 2, false), &ABC[..], Some(config(2, 2, false))),
        (attributes(1, 2, true), &ABC, Some(config(1, 2, true))),
        (attributes(1, 3, false), &ABC, Some(config(1, 3, false))),
        (attributes(1, 2, false), &ABC, None),
        (
            attributes(1, 0, false),
            &["a", "b", "c", "!d"],
            Some(config(3, 4, false)),
        ),
        (attributes(9, 0, false), &ABC, Some(config(2, 3, false))),
    ] {
        let change = change(&mutable, &[], names, 1);
        let config = match change {
            Some(LogChange::SetConfig(config)) => Some(serde_json::to_value(config).unwrap()),
            None => None,
            other => panic!("{other:?}"),
        };
        assert_eq!(config, expected, "{mutable}");
    }
}

/// Row 5 of the decision table.
///
/// Spec: cluster-model.md §6.4
#[test]
fn a_server_that_is_not_known_leaves_the_log() {
    let removed = |names: &[&str]| change(&mutable(2), &[], names, 1);
    assert_eq!(removed(&["a", "c", "d"]), Some(removal("b", false)));
    assert_eq!(removed(&["b", "c", "d"]), Some(removal("a", true)));
    assert_eq!(removed(&["a", "!b", "c", "d"]), None, "it failed, but is known");
}

/// Row 6 of the decision table.
///
/// Spec: cluster-model.md §6.4
#[test]
fn a_log_with_too_few_participants_gets_one_more() {
    let logs_want_3 = [(&*format!("{LOG}/config"), config(1, 3, false))];
    let added = |names: &[&str], seed| change(&mutable(3), &logs_want_3, names, seed);

    for (names, expected) in [
        (&["a", "b", "c"][..], Some("c")),
        (&["a", "b", "!c", "d"], Some("d")),
        (&["a", "b", "-c", "d"], Some("d")),
        (&["a", "b", "-c"], Some("c")),
        (&["a", "b", "!c"], None),
        (&["!a", "!b", "c"], Some("c")),
    ] {
        assert_eq!(added(names, 1), expected.map(addition), "{names:?}");
    }

    let chosen: BTreeSet<_> = (0..50)
        .map(|seed| format!("{:?}", added(&["a", "b", "c", "d"], seed)))
        .collect();
    assert_eq!(chosen.len(), 2, "one by chance");

    let satellite = [(&*format!("{LOG}/config"), config(2, 3, false))];
    assert_eq!(change(&mutable(0), &satellite, &ABC, 1), Some(addition("c")));
}

/// Row 7 of the decision table.
///
/// Spec: cluster-model.md §6.4
#[test]
fn a_log_with_too_many_participants_loses_the_one_that_is_missed_least() {
    let planned_leader = "Plan/ReplicatedLogs/shop/1/currentTerm/leader/serverId";
    for (names, planned, requested, expected) in [
        (&["!a", "b", "c"][..], "b", "b", &[("a", false)][..]),
        (&["!a", "b", "c"], "b", "a", &[("a", true)]),
        (&["a", "b", "c"], "b", "b", &[("a", false), ("c", false)]),
        (&["a", "b", "c"], "a", "b", &[("c", false)]),
        (&["a", "b", "c"], "a", "", &[("b", false), ("c", false)]),
        (&["a", "!b", "!c"], "a", "a", &[("b", false), ("c", false)]),
    ] {
        let leader = if requested.is_empty() {
            Json::Null
        } else {
            json!(requested)
        };
        let edits = [
            (&*format!("{LOG}/participants"), json!({"a": {}, "b": {}, "c": {}})),
            (&*format!("{LOG}/leader"), leader),
            (planned_leader, json!(planned)),
        ];

        let removed: BTreeSet<_> = (0..50)
            .map(|seed| match change(&mutable(2), &edits, names, seed) {
                Some(LogChange::RemoveParticipant { server, is_leader }) => (server.to_string(), is_leader),
                other => panic!("{names:?}: {other:?}"),
            })
            .collect();
        let expected = expected
            .iter()
            .map(|(server, is_leader)| ((*server).to_owned(), *is_leader));
        assert_eq!(
            removed,
            expected.collect(),
            "{names:?}, planned: {planned}, requested: {requested:?}"
        );
    }

    // Of the two participants, the Plan's leader is removed, not the leader that the Target requests.
    let logs_want_1 = [
        (&*format!("{LOG}/config"), config(1, 1, false)),
        (&*format!("{LOG}/leader"), json!("b")),
    ];
    assert_eq!(change(&mutable(1), &logs_want_1, &ABC, 1), Some(removal("a", false)));
}
