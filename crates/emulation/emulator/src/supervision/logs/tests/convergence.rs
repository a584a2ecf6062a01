//! Convergence.
//!
//! Check 11 in docs/spec/cluster-model.md, section 4.5.

use agencysh_model::{LogTerm, ParticipantState};

use super::case::Case;
use crate::supervision::logs::action::{LogAction, LogDecision, StatusReport};

/// A description and a change of a converged log.
type Change = (&'static str, fn(&mut Case));

fn versioned() -> Case {
    let mut case = Case::settled(&["a", "b", "c"]);
    case.target.version = Some(4);
    case
}

fn converged(version: u64) -> Option<LogAction> {
    Some(LogAction::ConvergedToTarget { version })
}

/// Spec: S6
#[test]
fn a_converged_log_reports_the_version_of_its_target() {
    let mut case = versioned();
    assert_eq!(case.action(), converged(4));
    assert_eq!(case.supervision_after().target_version, Some(4));

    case.supervision().target_version = Some(4);
    case.assert_reports(&[]);

    // The version may also decrease.
    case.supervision().target_version = Some(9);
    assert_eq!(case.action(), converged(4));

    case.target.version = None;
    case.assert_reports(&[]);
}

/// Spec: cluster-model.md §4.10
#[test]
fn a_log_that_is_not_settled_does_not_converge() {
    let cases: [Change; 5] = [
        ("no leader has reported", |case| case.current().leader = None),
        ("nothing is committed", Case::begin_generation),
        ("a leader of another term has not established itself", |case| {
            let leader = case.current().leader.as_mut().unwrap();
            (leader.term, leader.leadership_established) = (2, false);
        }),
        ("a participant is in another term", |case| case.status("c").term = 2),
        ("a participant is not at work", |case| {
            case.status("c").state = ParticipantState::Connecting;
        }),
    ];

    for (description, change) in cases {
        let mut case = versioned();
        change(&mut case);
        assert_eq!(case.decide(), LogDecision::default(), "{description}");
    }
}

/// Spec: cluster-model.md §4.10
#[test]
fn irrelevant_or_missing_reports_do_not_prevent_convergence() {
    let cases: [Change; 4] = [
        ("a leader of another term that has established itself", |case| {
            case.current().leader.as_mut().unwrap().term = 2;
        }),
        ("a leader of this term that has not established itself", |case| {
            case.current().leader.as_mut().unwrap().leadership_established = false;
        }),
        ("a participant that never reported", |case| {
            case.current().local_status.remove("c");
        }),
        ("servers that are no participants", |case| {
            let mut status = case.status("c").clone();
            (status.term, status.state) = (1, ParticipantState::Connecting);
            case.current().local_status.insert("gone".into(), status);
        }),
    ];

    for (description, change) in cases {
        let mut case = versioned();
        change(&mut case);
        assert_eq!(case.action(), converged(4), "{description}");
    }
}

/// Spec: cluster-model.md §4.10
#[test]
fn a_log_without_a_planned_leader_does_not_converge() {
    let mut case = versioned();
    case.plan().current_term = Some(LogTerm { term: 3, leader: None });
    case.config().config.effective_write_concern = 1;
    case.commit();
    case.current().supervision = None;
    assert_eq!(case.decide(), LogDecision::default());

    case.plan().current_term = None;
    assert_eq!(case.decide(), LogDecision::default());
}

/// Spec: cluster-model.md §4.10
#[test]
fn earlier_reports_stay_when_the_log_converges() {
    let mut case = versioned();
    case.target.leader = Some("x".into());
    let decision = case.decide();
    assert_eq!(decision.action, converged(4));
    assert_eq!(decision.reports, [StatusReport::TargetLeaderInvalid]);
}

/// Spec: cluster-model.md §4.10
#[test]
fn a_log_has_not_converged_while_it_waits() {
    let mut case = versioned();
    case.target.participants.remove("c");
    case.begin_generation();
    case.assert_reports(&[StatusReport::WaitingForConfigCommitted]);
}

/// Spec: S42
#[test]
fn a_log_waits_for_the_status_of_its_target_leader() {
    let mut case = versioned();
    case.target.leader = Some("b".into());
    let status = case.status("b").clone();
    case.current().local_status.remove("b");
    case.assert_reports(&[StatusReport::TargetLeaderSnapshotMissing]);

    case.current().local_status.insert("b".into(), status);
    assert!(matches!(case.action(), Some(LogAction::UpdateParticipantFlags { .. })));

    // A failed server is not waited for.
    case.current().local_status.remove("b");
    case.fail("b");
    assert_eq!(case.action(), converged(4));
}
