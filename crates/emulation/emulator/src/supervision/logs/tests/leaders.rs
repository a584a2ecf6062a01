//! Leaders that have failed, are no longer in the Target, or are requested.
//!
//! Checks 3, 8 and 9 in docs/spec/cluster-model.md, section 4.5.

use std::collections::BTreeSet;

use agencysh_model::{LogTerm, ParticipantFlags, TermIndex};

use super::case::{Case, leader};
use crate::supervision::logs::action::{LogAction, StatusReport};

fn forced(case: &Case) -> Option<String> {
    match case.action() {
        Some(LogAction::UpdateParticipantFlags { participant, flags }) if flags.forced => Some(participant.to_string()),
        _ => None,
    }
}

/// Spec: S25
#[test]
fn a_leader_that_failed_gets_an_empty_term() {
    let mut case = Case::settled(&["a", "b", "c"]);
    case.fail("a");
    assert_eq!(case.action(), Some(LogAction::WriteEmptyTerm { min_term: 3 }));
    let plan = case.plan_after();
    assert_eq!(plan.current_term, Some(LogTerm { term: 4, leader: None }));
    assert_eq!(plan.participants_config, *case.config());
}

/// Spec: S21
#[test]
fn a_rebooted_or_unknown_leader_gets_an_empty_term() {
    let mut case = Case::settled(&["a", "b", "c"]);
    case.server("a").reboot_id = 2;
    assert_eq!(case.action(), Some(LogAction::WriteEmptyTerm { min_term: 3 }));

    let mut case = Case::settled(&["a", "b", "c"]);
    case.health.retain(|(id, _)| *id != "a");
    assert_eq!(case.action(), Some(LogAction::WriteEmptyTerm { min_term: 3 }));

    // Followers do not matter.
    let mut case = Case::settled(&["a", "b", "c"]);
    case.server("b").reboot_id = 2;
    case.fail("c");
    case.assert_reports(&[]);
}

/// Spec: cluster-model.md §4.6
#[test]
fn an_elected_incarnation_that_is_outdated_wastes_its_term() {
    let mut case = Case::leaderless(&["a"]);
    case.supervision().assumed_write_concern = 1;
    case.server("a").reboot_id = 2;
    case.plan = Some(case.plan_after());
    assert_eq!(case.plan().leader(), Some(&leader("a", 1)));
    assert_eq!(case.action(), Some(LogAction::WriteEmptyTerm { min_term: 4 }));
}

/// Spec: cluster-model.md §4.5
#[test]
fn an_empty_term_is_newer_than_all_entries() {
    let mut case = Case::settled(&["a", "b", "c"]);
    case.fail("a");
    case.status("b").spearhead = TermIndex { term: 9, index: 1 };
    let status = case.status("b").clone();
    case.current().local_status.insert("gone".into(), status);
    case.status("gone").spearhead.term = 11;
    assert_eq!(case.action(), Some(LogAction::WriteEmptyTerm { min_term: 11 }));
    assert_eq!(case.plan_after().term(), Some(12));

    case.status("gone").spearhead.term = u64::MAX;
    assert_eq!(case.plan_after().term(), Some(u64::MAX));
}

/// Spec: cluster-model.md §4.5
#[test]
fn a_failed_leader_stays_while_the_state_of_the_log_is_unknown() {
    let mut case = Case::settled(&["a", "b", "c"]);
    case.fail("a");
    case.current = None;
    case.assert_reports(&[]);
}

/// A log whose Target requests `b` as its leader, after a change.
fn requesting_b(change: fn(&mut Case)) -> Case {
    let mut case = Case::settled(&["a", "b", "c"]);
    case.target.leader = Some("b".into());
    change(&mut case);
    case
}

/// Spec: S15
#[test]
fn the_reason_why_a_target_leader_is_ineligible_is_reported() {
    requesting_b(|case| case.target.leader = Some("x".into())).assert_reports(&[StatusReport::TargetLeaderInvalid]);
    requesting_b(|case| case.fail("b")).assert_reports(&[StatusReport::TargetLeaderFailed]);

    let missing = [StatusReport::TargetLeaderSnapshotMissing];
    requesting_b(|case| case.status("b").snapshot_available = false).assert_reports(&missing);
    requesting_b(|case| case.status("b").term = 2).assert_reports(&missing);
    requesting_b(|case| {
        case.current().local_status.remove("b");
    })
    .assert_reports(&missing);

    requesting_b(|case| {
        case.planned_flags("b").allowed_as_leader = false;
        case.target_flags("b").allowed_as_leader = false;
    })
    .assert_reports(&[StatusReport::TargetLeaderExcluded]);
    requesting_b(|case| case.target.leader = Some("a".into())).assert_reports(&[]);

    // The planned leader may be excluded.
    let mut excluded = requesting_b(|case| case.target.leader = Some("a".into()));
    excluded.planned_flags("a").allowed_as_leader = false;
    excluded.target_flags("a").allowed_as_leader = false;
    excluded.assert_reports(&[]);
}

/// Spec: S14
#[test]
fn a_target_leader_is_forced_only_until_it_is_leader() {
    let mut case = Case::settled(&["a", "b", "c"]);
    case.target.leader = Some("b".into());
    assert_eq!(forced(&case).as_deref(), Some("b"));

    case.plan = Some(case.plan_after());
    assert_eq!(case.config().generation, 6);
    case.assert_reports(&[StatusReport::WaitingForConfigCommitted]);

    case.commit();
    assert_eq!(case.action(), Some(LogAction::SwitchLeader { leader: leader("b", 1) }));

    let plan = case.plan_after();
    assert_eq!((plan.term(), plan.participants_config.generation), (Some(4), 6));

    case.plan = Some(plan);
    let flags = ParticipantFlags::default();
    assert_eq!(
        case.action(),
        Some(LogAction::UpdateParticipantFlags {
            participant: "b".into(),
            flags
        })
    );
}

/// Spec: cluster-model.md §4.9
#[test]
fn the_switch_is_to_the_present_incarnation() {
    let mut case = Case::settled(&["a", "b", "c"]);
    case.target.leader = Some("b".into());
    case.planned_flags("b").forced = true;
    case.commit();
    case.server("b").reboot_id = 5;
    // The server may have lost entries until the leader has committed its reboot id.
    case.assert_reports(&[StatusReport::WaitingForConfigCommitted]);

    case.current().safe_reboot_ids.as_mut().unwrap().insert("b".into(), 5);
    assert_eq!(case.action(), Some(LogAction::SwitchLeader { leader: leader("b", 5) }));
}

/// Spec: S20
#[test]
fn a_leader_that_is_excluded_stays() {
    let mut case = Case::settled(&["a", "b", "c"]);
    case.target_flags("a").allowed_as_leader = false;
    let plan = case.plan_after();
    assert_eq!(plan.leader(), Some(&leader("a", 1)));
    case.plan = Some(plan);
    case.commit();
    case.assert_reports(&[]);
}

/// A log whose leader `a` is no longer in the Target.
fn dropped() -> Case {
    let mut case = Case::settled(&["a", "b", "c"]);
    case.target.participants.remove("a");
    case
}

/// Sets all write concerns to 1: requested, soft, effective and assumed.
fn lower_write_concerns(case: &mut Case) {
    case.config().config.effective_write_concern = 1;
    case.target.config.write_concern = 1;
    case.target.config.soft_write_concern = Some(1);
    case.supervision().assumed_write_concern = 1;
}

/// Returns the servers that are forced with different random numbers.
fn candidates(case: &Case) -> Vec<String> {
    let forced: BTreeSet<String> = (0..60)
        .filter_map(|seed| forced(&Case { seed, ..case.clone() }))
        .collect();
    forced.into_iter().collect()
}

/// Spec: S34
#[test]
fn another_participant_is_forced_to_replace_a_removed_leader() {
    let mut case = dropped();
    assert_eq!(candidates(&case), ["b", "c"]);

    case.planned_flags("b").forced = true;
    case.commit();
    assert_eq!(case.action(), Some(LogAction::SwitchLeader { leader: leader("b", 1) }));

    case.begin_generation();
    case.assert_reports(&[StatusReport::WaitingForConfigCommitted]);
}

/// Spec: cluster-model.md §4.8
#[test]
fn candidates_are_eligible_and_in_sync() {
    let mut case = dropped();
    case.planned_flags("b").allowed_as_leader = false;
    case.commit();
    assert_eq!(candidates(&case), ["c"]);

    let mut case = dropped();
    case.status("c").snapshot_available = false;
    lower_write_concerns(&mut case);
    assert_eq!(candidates(&case), ["b"]);

    // Healthy candidates are preferred.
    let mut case = dropped();
    lower_write_concerns(&mut case);
    case.fail("b");
    assert_eq!(candidates(&case), ["c"]);
}

/// Spec: cluster-model.md §4.8
#[test]
fn without_candidate_the_leader_stays_and_this_is_reported() {
    let mut case = dropped();
    for id in ["b", "c"] {
        case.planned_flags(id).allowed_as_leader = false;
        case.target_flags(id).allowed_as_leader = false;
    }
    case.commit();
    case.assert_reports(&[StatusReport::SwitchLeaderFailed]);
}

/// Spec: cluster-model.md §4.8
#[test]
fn a_participant_that_is_not_in_target_is_no_candidate() {
    let mut case = Case::settled(&["b", "a", "c"]);
    for id in ["a", "b"] {
        case.target.participants.remove(id);
    }
    // `a` stays because of the write concern
    assert_eq!(candidates(&case), ["c"]);
}

/// Spec: cluster-model.md §4.8
#[test]
fn an_eligible_target_leader_becomes_leader() {
    let mut case = dropped();
    case.target.leader = Some("c".into());
    assert_eq!(candidates(&case), ["c"]);

    case.fail("c");
    lower_write_concerns(&mut case);
    assert_eq!(candidates(&case), ["b"]);
}

/// Spec: cluster-model.md §4.8
#[test]
fn a_dropped_leader_stays_while_no_leader_has_reported() {
    let mut case = dropped();
    case.current().leader = None;
    case.assert_reports(&[]);
}
