//! Participants that are added, removed or changed.
//!
//! Checks 6, 7 and 10 in docs/spec/cluster-model.md, section 4.5.

use agencysh_model::ParticipantFlags;

use super::case::{Case, plain};
use crate::supervision::logs::action::{LogAction, StatusReport};

fn flags(participant: &str, flags: ParticipantFlags) -> Option<LogAction> {
    Some(LogAction::UpdateParticipantFlags {
        participant: participant.into(),
        flags,
    })
}

fn uncounted(participant: &str) -> Option<LogAction> {
    flags(
        participant,
        ParticipantFlags {
            allowed_in_quorum: false,
            ..ParticipantFlags::default()
        },
    )
}

fn removed(participant: &str) -> Option<LogAction> {
    Some(LogAction::RemoveParticipantFromPlan {
        participant: participant.into(),
    })
}

/// Spec: S32
#[test]
fn a_participant_is_added_with_its_flags_whether_or_not_anything_is_committed() {
    let mut case = Case::settled(&["a", "b", "c"]);
    case.begin_generation();
    let requested = ParticipantFlags {
        allowed_as_leader: false,
        ..ParticipantFlags::default()
    };
    case.target.participants.insert("d".into(), requested);
    let action = LogAction::AddParticipantToPlan {
        participant: "d".into(),
        flags: requested,
    };
    assert_eq!(case.action(), Some(action));

    let plan = case.plan_after();
    assert_eq!(plan.participants_config.generation, 7);
    assert_eq!(plan.participants_config.participants, case.target.participants);
}

/// Spec: S33
#[test]
fn a_participant_that_is_wanted_again_returns_to_the_quorum_before_another_leaves_it() {
    let mut case = Case::settled(&["a", "b", "c"]);
    case.planned_flags("b").allowed_in_quorum = false;
    case.target.participants.remove("c");
    assert_eq!(case.action(), flags("b", ParticipantFlags::default()));

    case.planned_flags("b").allowed_as_leader = false;
    assert_eq!(case.action(), flags("b", ParticipantFlags::default()));
}

/// Spec: S33
#[test]
fn a_follower_leaves_the_quorum_before_it_leaves() {
    let mut case = Case::settled(&["a", "b", "c"]);
    case.target.participants.remove("c");
    assert_eq!(case.action(), uncounted("c"));

    case.plan = Some(case.plan_after());
    case.assert_reports(&[StatusReport::WaitingForConfigCommitted]);
    case.commit();
    assert_eq!(case.action(), removed("c"));

    case.plan = Some(case.plan_after());
    assert_eq!(case.config().generation, 7);

    // The number of participants is as requested.
    case.assert_reports(&[]);
}

/// Spec: cluster-model.md §4.7
#[test]
fn nothing_is_removed_before_a_leader_has_committed_something() {
    let mut case = Case::settled(&["a", "b", "c"]);
    case.target.participants.remove("c");
    case.current().leader.as_mut().unwrap().committed_participants_config = None;
    case.assert_reports(&[]);
    case.current().leader = None;
    case.assert_reports(&[]);
}

/// Spec: S33
#[test]
fn a_participant_that_the_write_concern_needs_stays() {
    let mut case = Case::settled(&["a", "b", "c"]);
    case.target.participants = plain(&["a"]);
    // `a` and `b` are enough
    assert_eq!(case.action(), uncounted("c"));

    let mut case = Case::settled(&["a", "b"]);
    case.target.participants.remove("b");
    case.assert_reports(&[]);

    // `b` is not usable
    case.fail("b");
    case.assert_reports(&[StatusReport::TargetNotEnoughParticipants]);
}

/// Spec: cluster-model.md §4.7
#[test]
fn a_participant_rejoins_the_quorum_when_too_few_remain() {
    let mut case = Case::settled(&["a", "b", "c"]);
    case.target.participants.remove("c");
    let without = ParticipantFlags {
        allowed_in_quorum: false,
        ..ParticipantFlags::default()
    };
    *case.planned_flags("c") = without;
    case.commit();
    case.fail("b");
    assert_eq!(case.action(), flags("c", ParticipantFlags::default()));
    assert_eq!(case.reports(), Vec::<String>::new());

    // Then `c` stays.
    case.plan = Some(case.plan_after());
    case.commit();
    case.assert_reports(&[]);

    // It does not stay if the Target excludes it; unusable servers do not count.
    let mut case = Case::settled(&["a", "b", "c", "d"]);
    case.target.participants.remove("d");
    *case.planned_flags("c") = without;
    *case.target_flags("c") = without;
    case.commit();
    for id in ["b", "c", "d"] {
        case.fail(id);
    }
    case.assert_reports(&[StatusReport::TargetNotEnoughParticipants]);
}

/// Spec: cluster-model.md §4.7
#[test]
fn a_soft_write_concern_keeps_a_leaving_participant_although_the_log_converges() {
    let mut case = Case::settled(&["a", "b", "c"]);
    case.target.config.soft_write_concern = Some(3);
    case.config().config.effective_write_concern = 3;
    case.supervision().assumed_write_concern = 3;
    case.commit();
    case.target.participants.remove("c");
    case.target.version = Some(4);
    assert_eq!(case.action(), Some(LogAction::ConvergedToTarget { version: 4 }));

    case.supervision().target_version = Some(4);
    case.assert_reports(&[]);

    // Lowering the soft write concern removes the participant.
    case.target.config.soft_write_concern = Some(2);
    case.plan = Some(case.plan_after());
    case.supervision().assumed_write_concern = 2;
    case.commit();
    assert_eq!(case.action(), uncounted("c"));
}

/// Spec: S35
#[test]
fn participants_leave_one_after_another() {
    let mut case = Case::settled(&["a", "b", "c", "d", "e"]);
    case.target.participants = plain(&["a", "b"]);
    let mut trace = Vec::new();
    while let Some(action) = case.action() {
        trace.push(action);
        case.plan = Some(case.plan_after());
        case.commit();
    }

    let expected = ["c", "d", "e"]
        .iter()
        .flat_map(|id| [uncounted(id), removed(id)])
        .flatten();
    assert_eq!(trace, expected.collect::<Vec<_>>());
}

/// Spec: S35
#[test]
fn the_leader_goes_when_another_one_has_reported() {
    let mut case = Case::settled(&["a", "b", "c", "d"]);
    case.target.participants = plain(&["b", "c"]);
    assert_eq!(case.action(), uncounted("d"));

    case.plan().participants_config.participants.remove("d");
    case.commit();

    // The leader is replaced before it is removed.
    assert!(matches!(case.action(), Some(LogAction::UpdateParticipantFlags { flags, .. }) if flags.forced));

    case.plan().current_term.as_mut().unwrap().leader = Some(super::case::leader("b", 1));
    case.assert_reports(&[]);
    case.current().leader.as_mut().unwrap().server_id = "b".into();
    assert_eq!(case.action(), uncounted("a"));
}

/// Spec: S36
#[test]
fn flags_that_differ_are_planned() {
    for requested in [
        ParticipantFlags {
            forced: true,
            ..ParticipantFlags::default()
        },
        ParticipantFlags {
            allowed_in_quorum: false,
            ..ParticipantFlags::default()
        },
        ParticipantFlags {
            allowed_as_leader: false,
            ..ParticipantFlags::default()
        },
        ParticipantFlags {
            forced: true,
            allowed_in_quorum: false,
            allowed_as_leader: false,
        },
    ] {
        let mut case = Case::settled(&["a", "b", "c"]);
        *case.target_flags("b") = requested;
        assert_eq!(case.action(), flags("b", requested));
        assert_eq!(case.plan_after().participants_config.generation, 6);
    }
}

/// Spec: S37
#[test]
fn flags_that_a_script_planned_are_taken_back() {
    let mut case = Case::settled(&["a", "b", "c"]);
    case.planned_flags("b").allowed_as_leader = false;
    case.begin_generation();
    assert_eq!(case.action(), flags("b", ParticipantFlags::default()));
}
