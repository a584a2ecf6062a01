//! Replication of entries from the leader to followers.

use agencysh_model::TermIndex;
use agencysh_model::log::ParticipantState::*;
use agencysh_store::Value;

use super::super::message::{AppendEntries, AppendResult, LogSnapshot};
use super::super::persistent_state::LogChange;
use super::{Group, term};
use crate::dbserver::log::message::EntryContent;

fn insert(group: &mut Group, leader: &str, count: u64) {
    let now = group.now;
    let contents = (0..count).map(|n| EntryContent::Payload(Value::from(n))).collect();
    group.at(leader).insert(contents, false, now).unwrap();
}

#[test]
fn a_snapshot_that_leaves_no_indices_is_rejected() {
    for index in [u64::MAX, u64::MAX - 1] {
        let mut group = Group::new(2, &["a", "b", "c"]);
        group.converge();
        let last = TermIndex { term: 1, index };
        let message = AppendEntries {
            leader: "a".into(),
            term: 1,
            incarnation: 1,
            sequence: 7,
            previous: TermIndex::default(),
            entries: Vec::new(),
            commit_index: u64::MAX,
            released: u64::MAX,
            sync: false,
            snapshot: Some(LogSnapshot { last, complete: true }),
        };

        for id in ["b", "c"] {
            assert_eq!(group.at(id).append(&message).result, AppendResult::NotFollowing);
        }

        group.term = term(2, Some(("b", 1)));
        group.converge();
        insert(&mut group, "b", 1);
        group.exchange_messages();
        assert_eq!(group.at("c").commit_index, 3);
    }
}

/// Spec: S59
#[test]
fn committed_entries_survive_an_election_and_others_are_overwritten() {
    let mut group = Group::new(2, &["a", "b", "c"]);
    group.converge();
    insert(&mut group, "a", 5);
    group.exchange_messages();
    let committed: Vec<_> = group.at("a").persisted.entries_from(0).cloned().collect();

    // These entries are never replicated.
    group.suspended = vec!["b", "c"];
    insert(&mut group, "a", 3);
    group.suspended = vec!["a"];
    group.term = term(2, Some(("b", 1)));
    group.converge();
    insert(&mut group, "b", 2);
    group.exchange_messages();

    group.suspended.clear();
    group.advance_seconds(1);
    group.converge();

    let logs: Vec<_> = group
        .servers
        .values()
        .map(|participant| participant.persisted.clone())
        .collect();
    assert!(logs.iter().all(|persisted| *persisted == logs[0]));
    assert_eq!(logs[0].entries_from(0).take(6).cloned().collect::<Vec<_>>(), committed);
    assert_eq!(logs[0].last(), TermIndex { term: 2, index: 9 });
}

/// Spec: cluster-model.md §5.3
#[test]
fn a_newcomer_gets_a_snapshot_only_if_entries_were_dropped_that_it_needs() {
    for drops in [false, true] {
        let mut group = Group::new(2, &["a", "b"]);
        group.converge();
        insert(&mut group, "a", 5);
        group.exchange_messages();
        if drops {
            group.at("a").release(5).unwrap();
            group.at("a").compact();
        }

        let flags = group.config.participants["b"];
        group.config.participants.insert("d".into(), flags);
        group.reboot_ids.insert("d".into(), 1);
        group.config.generation = 2;
        group.follow_plan();
        assert_eq!(group.at("d").persisted.last(), TermIndex::default());

        let mut states = Vec::new();
        for _ in 0..20 {
            let now = group.now;
            for to in group.at("a").followers_due(now) {
                let message = group.at("a").next_append_entries(&to, now).unwrap();
                let response = group.at(&to).append(&message);
                group.at("a").handle_response(&to, response, now);
                states.push((group.at("d").state(), group.at("d").persisted.snapshot_available()));
            }
            group.at("a").start_state_machine();
        }

        states.dedup();
        assert_eq!(states.contains(&(AcquiringSnapshot, false)), drops, "{states:?}");
        assert_eq!(states.last(), Some(&(ServiceOperational, true)));
        assert_eq!(group.at("d").persisted.last(), group.servers["a"].persisted.last());
        assert_eq!(
            group.at("d").persisted.last_compacted().index,
            if drops { 4 } else { 0 }
        );
    }
}

#[test]
fn a_follower_keeps_its_log_until_the_snapshot_replaces_it() {
    let mut group = Group::new(2, &["a", "b"]);
    group.converge();
    insert(&mut group, "a", 5);
    group.exchange_messages();
    group.at("a").release(5).unwrap();
    group.at("a").compact();

    // Server `b` restarts without its unsynced entries.
    assert!(group.at("b").apply(LogChange::Truncate(4)));
    group.reboot_ids.insert("b".into(), 2);
    group.follow_plan();
    let now = group.now;

    while let Some(message) = group.at("a").next_append_entries("b", now) {
        let response = group.at("b").append(&message);
        // If a crashes now, b must be electable with all its entries.
        let status = group.at("b").local_status();
        assert!(status.snapshot_available && status.spearhead.index >= 3, "{message:?}");
        group.at("a").handle_response("b", response, now);
    }

    assert_eq!(group.at("b").persisted.last_compacted().index, 4, "it got a snapshot");
    assert_eq!(group.at("b").persisted.last(), group.servers["a"].persisted.last());
}

/// Spec: cluster-model.md §4.12
#[test]
fn compaction_keeps_unreleased_and_unreplicated_entries() {
    let mut group = Group::new(2, &["a", "b", "c"]);
    group.converge();
    group.suspended = vec!["c"];
    insert(&mut group, "a", 5);
    group.exchange_messages();
    group.at("a").compact();
    assert_eq!(group.at("a").persisted.last_compacted().index, 0, "nothing is released");

    group.at("a").release(5).unwrap();
    group.at("a").compact();
    assert_eq!(group.at("a").persisted.last_compacted().index, 1, "c has nothing more");

    group.suspended.clear();
    group.advance_seconds(1);
    group.exchange_messages();
    for id in ["a", "b", "c"] {
        group.at(id).compact();
        assert_eq!(group.at(id).persisted.last_compacted().index, 4, "{id}");
    }
}

#[test]
fn delayed_messages_do_not_revert_a_log() {
    let mut group = Group::new(1, &["a", "b"]);
    group.converge();
    insert(&mut group, "a", 2);

    let now = group.now;
    let old = group.at("a").next_append_entries("b", now).unwrap();
    group.at("a").request_failed("b", old.term, old.sequence, now);
    group.advance_seconds(1);
    insert(&mut group, "a", 2);
    group.exchange_messages();

    let before = group.at("b").clone();
    assert_eq!(before.persisted.last().index, 5);
    assert_eq!(
        group.at("b").append(&old).result,
        AppendResult::Stored(TermIndex { term: 1, index: 3 })
    );

    for complete in [false, true] {
        let mut snapshot = old.clone();
        let last = TermIndex { term: 1, index: 2 };
        snapshot.snapshot = Some(LogSnapshot { last, complete });
        assert_eq!(group.at("b").append(&snapshot).result, AppendResult::Stored(last));
    }
    assert_eq!(group.at("b").persisted, before.persisted);

    // The response to a delayed message is ignored.
    let stale = group.at("b").append(&old);
    let state = format!("{:?}", group.at("a").status());
    let now = group.now;
    group.at("a").handle_response("b", stale, now);
    assert_eq!(format!("{:?}", group.at("a").status()), state);
}

#[test]
fn only_the_leader_of_the_term_is_followed_and_rejected_requests_are_retried() {
    let mut group = Group::new(2, &["a", "b", "c"]);
    let now = group.now;
    let message = group.at("a").next_append_entries("b", now).unwrap();

    // Server `b` does not know the term yet, or knows a later one.
    for wrong in [0, 2] {
        let other_term = AppendEntries {
            term: wrong,
            ..message.clone()
        };
        assert_eq!(group.at("b").append(&other_term).result, AppendResult::NotFollowing);
    }

    let other_leader = AppendEntries {
        leader: "c".into(),
        ..message.clone()
    };
    let rejection = group.at("b").append(&other_leader);
    assert_eq!(rejection.result, AppendResult::NotFollowing);
    assert_eq!(
        group.at("a").append(&message).result,
        AppendResult::NotFollowing,
        "a is the leader"
    );

    group.at("a").handle_response("b", rejection, now);
    assert!(
        group.at("a").next_append_entries("b", now).is_none(),
        "the retry is delayed"
    );

    let retry = group
        .at("a")
        .next_deadline(std::time::Duration::from_secs(20), now)
        .unwrap();
    assert!(group.at("a").next_append_entries("b", retry).is_some());
}

#[test]
fn a_manually_planned_leader_without_compacted_entries_is_followed() {
    let mut group = Group::new(1, &["a", "b"]);
    group.suspended = vec!["b"];
    insert(&mut group, "a", 5);
    group.suspended.clear();
    let persisted = group.at("a").persisted.clone();
    let participant = group.at("a");
    assert!(participant.apply(LogChange::Compact(persisted.last().index)));

    group.term = term(2, Some(("b", 1)));
    group.converge();
    group.advance_seconds(1);
    group.converge();
    assert_eq!(group.at("a").state(), ServiceOperational);
    assert_eq!(group.servers["a"].persisted, group.servers["b"].persisted);
}

/// Spec: S22
#[test]
fn a_follower_becomes_operational_also_if_the_leader_learns_of_its_incarnation_first() {
    let mut group = Group::new(2, &["a", "b", "c"]);
    group.converge();

    group.reboot_ids.insert("b".into(), 2);
    group.suspended = vec!["b"];
    group.follow_plan();
    group.suspended.clear();
    group.exchange_messages();
    assert_eq!(group.servers["b"].me.reboot_id, 1);

    group.advance_seconds(1);
    group.converge();
    assert_eq!(
        (group.at("b").me.reboot_id, group.at("b").state()),
        (2, ServiceOperational)
    );
}
