//! The commit rule and the commit status.

use agencysh_model::{ParticipantFlags, TermIndex};
use serde_json::{Value as Json, json};

use super::super::commit::{CommitRule, Voter};

const TERM: u64 = 3;

fn at(index: u64) -> TermIndex {
    TermIndex { term: TERM, index }
}

/// Short form of a voter, with its last acknowledged index (or term and index).
#[derive(Clone, Copy)]
enum TestVoter {
    Good(u64),
    OfTerm(u64, u64),
    Excluded(u64),
    Forced(u64),
    ForcedOfTerm(u64, u64),
    ForcedExcluded(u64),
    WithoutSnapshot(u64),
}

impl TestVoter {
    fn to_voter(self) -> Voter {
        let (flags, acknowledged, snapshot_available) = match self {
            Self::Good(index) => (flags(false, true), at(index), true),
            Self::OfTerm(term, index) => (flags(false, true), TermIndex { term, index }, true),
            Self::Excluded(index) => (flags(false, false), at(index), true),
            Self::Forced(index) => (flags(true, true), at(index), true),
            Self::ForcedOfTerm(term, index) => (flags(true, true), TermIndex { term, index }, true),
            Self::ForcedExcluded(index) => (flags(true, false), at(index), true),
            Self::WithoutSnapshot(index) => (flags(false, true), at(index), false),
        };

        Voter {
            flags,
            acknowledged,
            snapshot_available,
        }
    }
}

fn flags(forced: bool, allowed_in_quorum: bool) -> ParticipantFlags {
    ParticipantFlags {
        forced,
        allowed_in_quorum,
        allowed_as_leader: true,
    }
}

fn commit_rule(write_concern: u64, voters: &[(&str, TestVoter)]) -> CommitRule {
    let voters = voters
        .iter()
        .map(|(id, voter)| ((*id).into(), voter.to_voter()))
        .collect();
    CommitRule {
        term: TERM,
        write_concern,
        voters,
    }
}

/// Spec: cluster-model.md §5.3
#[test]
fn an_index_is_committed_when_enough_eligible_participants_have_it() {
    use TestVoter::*;

    for (write_concern, voters, committable_index) in [
        (2, vec![("a", Good(9)), ("b", Good(7)), ("c", Good(5))], Some(7)),
        (3, vec![("a", Good(9)), ("b", Good(7)), ("c", Good(5))], Some(5)),
        (1, vec![("a", Good(9)), ("b", Good(7)), ("c", Good(5))], Some(9)),
        (4, vec![("a", Good(9)), ("b", Good(7)), ("c", Good(5))], None),
        // A write concern of 0 counts as 1.
        (0, vec![("a", Good(9)), ("b", Good(7))], Some(9)),
        (2, vec![], None),
        // Not allowed in the quorum, wrong term, or without a snapshot.
        (2, vec![("a", Good(9)), ("b", Excluded(8)), ("c", Good(5))], Some(5)),
        (2, vec![("a", Good(9)), ("b", OfTerm(2, 8)), ("c", Good(5))], Some(5)),
        (
            2,
            vec![("a", Good(9)), ("b", WithoutSnapshot(8)), ("c", Good(5))],
            Some(5),
        ),
        (
            2,
            vec![("a", Good(9)), ("b", OfTerm(2, 8)), ("c", WithoutSnapshot(9))],
            None,
        ),
        // The leader counts only if it is allowed in the quorum.
        (2, vec![("a", Excluded(9)), ("b", Good(7)), ("c", Good(5))], Some(5)),
        // Forced participants limit the commit index, even outside the quorum.
        (2, vec![("a", Good(9)), ("b", Good(7)), ("c", Forced(5))], Some(5)),
        (
            2,
            vec![("a", Good(9)), ("b", Good(7)), ("c", ForcedExcluded(4))],
            Some(4),
        ),
        (2, vec![("a", Good(9)), ("b", Good(7)), ("c", Forced(8))], Some(8)),
        (2, vec![("a", Good(9)), ("b", Good(7)), ("c", ForcedOfTerm(2, 7))], None),
    ] {
        assert_eq!(
            commit_rule(write_concern, &voters).committable_index(),
            committable_index
        );
    }
}

/// Spec: S58
#[test]
fn the_quorum_has_as_many_servers_as_the_write_concern_and_all_of_them_have_the_entry() {
    use TestVoter::*;

    let voters = [("a", Good(9)), ("b", Good(9)), ("c", Good(5)), ("d", Good(9))];
    let quorum = |write_concern, index| commit_rule(write_concern, &voters).quorum(index, &"d".into());
    assert_eq!(quorum(2, 9), ["a".into(), "d".into()]);
    assert_eq!(quorum(3, 9), ["a".into(), "b".into(), "d".into()]);

    let forced = commit_rule(2, &[("a", Good(9)), ("b", Good(9)), ("c", Forced(9))]);
    assert_eq!(forced.quorum(9, &"a".into()), ["a".into(), "c".into()]);
}

/// The details of `QuorumSizeNotReached` for an eligible voter.
fn lagging(last_acknowledged: TermIndex) -> Json {
    json!({"isAllowedInQuorum": true, "snapshotAvailable": true, "lastAcknowledged": last_acknowledged})
}

fn non_eligible(candidates: Json) -> Json {
    json!({"reason": "NonEligibleServerRequiredForQuorum", "candidates": candidates})
}

fn forced_not_in_quorum(who: &str) -> Json {
    json!({"reason": "ForcedParticipantNotInQuorum", "who": who})
}

fn quorum_not_reached(who: Json) -> Json {
    json!({"reason": "QuorumSizeNotReached", "who": who, "spearhead": at(9)})
}

/// Spec: cluster-model.md §5.3
#[test]
fn the_commit_status_explains_why_an_entry_is_not_committed() {
    use TestVoter::*;

    for (statement, write_concern, voters, status) in [
        (
            "S29: a suspended server that never acknowledged in this term",
            3,
            vec![("a", Good(9)), ("b", Good(9)), ("c", OfTerm(0, 0))],
            non_eligible(json!({"c": "wrongTerm"})),
        ),
        (
            "S29, S30: one that had acknowledged",
            3,
            vec![("a", Good(9)), ("b", Good(9)), ("c", Good(8))],
            quorum_not_reached(json!({"c": lagging(at(8))})),
        ),
        (
            "S30: both followers lag, one of them not even counted",
            2,
            vec![("a", Good(9)), ("b", Good(8)), ("c", OfTerm(0, 0))],
            quorum_not_reached(json!({"b": lagging(at(8)), "c": lagging(TermIndex::default())})),
        ),
        (
            "S38: more than there are",
            4,
            vec![("a", Good(9)), ("b", Good(9)), ("c", Good(9))],
            json!({"reason": "FewerParticipantsThanWriteConcern", "effectiveWriteConcern": 4,
                "numParticipants": 3}),
        ),
        (
            "S40: a forced server that lags behind what the others allow",
            2,
            vec![("a", Good(9)), ("b", Good(9)), ("c", Forced(7))],
            forced_not_in_quorum("c"),
        ),
        (
            "S40: a forced server without an entry of this term",
            2,
            vec![("a", Good(9)), ("b", Good(5)), ("c", ForcedOfTerm(2, 7))],
            forced_not_in_quorum("c"),
        ),
        (
            "a forced server that does not lag is not to blame",
            2,
            vec![("a", Good(9)), ("b", OfTerm(2, 7)), ("c", Forced(8))],
            quorum_not_reached(json!({"b": lagging(TermIndex { term: 2, index: 7 }), "c": lagging(at(8))})),
        ),
        (
            "all reasons not to be counted",
            2,
            vec![
                ("a", Good(9)),
                ("b", Excluded(9)),
                ("c", OfTerm(2, 9)),
                ("d", WithoutSnapshot(9)),
            ],
            non_eligible(json!({
                "b": "notAllowedInQuorum", "c": "wrongTerm", "d": "snapshotMissing",
            })),
        ),
    ] {
        let commit_status = commit_rule(write_concern, &voters).commit_status(at(9));
        assert_eq!(serde_json::to_value(commit_status).unwrap(), status, "{statement}");
    }
}
