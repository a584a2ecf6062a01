//! Planned and assumed write concern and waitForSync.
//!
//! Checks 4 and 5 in docs/spec/cluster-model.md, section 4.5.

use super::case::Case;
use crate::supervision::logs::action::LogAction;

fn planned(effective: u64, assumed: u64) -> Option<LogAction> {
    Some(LogAction::UpdateEffectiveAndAssumedWriteConcern {
        new_effective_write_concern: effective,
        new_assumed_write_concern: assumed,
    })
}

fn wait_for_sync_update(planned: bool, assumed: bool) -> Option<LogAction> {
    Some(LogAction::UpdateWaitForSync {
        new_wait_for_sync: planned,
        new_assumed_wait_for_sync: assumed,
    })
}

/// The action after a change of a converged log with an effective write concern of 3.
fn action_after(change: fn(&mut Case)) -> Option<LogAction> {
    let mut case = Case::settled(&["a", "b", "c"]);
    case.target.config.soft_write_concern = Some(3);
    case.config().config.effective_write_concern = 3;
    case.supervision().assumed_write_concern = 3;
    case.commit();

    change(&mut case);
    case.action()
}

/// Spec: S38
#[test]
fn the_effective_write_concern_depends_on_the_target_and_the_usable_servers() {
    // The columns are write concern, soft write concern, unusable servers and effective write concern.
    for (write_concern, soft, unusable, effective) in [
        (3, None, 0, 3),
        (5, None, 0, 5),
        (1, None, 0, 1),
        (1, Some(3), 0, 3),
        (1, Some(3), 2, 1),
        (2, Some(9), 0, 3),
        (3, Some(1), 3, 3),
    ] {
        let mut case = Case::settled(&["a", "b", "c"]);
        case.target.config.write_concern = write_concern;
        case.target.config.soft_write_concern = soft;
        for id in &["c", "b"][..usize::min(unusable, 2)] {
            case.status(id).snapshot_available = false;
        }

        assert_eq!(
            case.action(),
            planned(effective, effective.min(2)),
            "{write_concern} {soft:?}"
        );

        let plan = case.plan_after();
        assert_eq!(plan.participants_config.config.effective_write_concern, effective);
        assert_eq!(plan.participants_config.generation, 6);
        assert_eq!(case.supervision_after().assumed_write_concern, effective.min(2));
    }
}

/// Spec: cluster-model.md §4.4
#[test]
fn usable_servers_are_ok_with_a_snapshot_in_the_term() {
    assert_eq!(action_after(|_| {}), None);
    assert_eq!(action_after(|case| case.fail("b")), planned(2, 2));
    assert_eq!(action_after(|case| case.status("b").term = 2), planned(2, 2));
    assert_eq!(
        action_after(|case| case.status("b").snapshot_available = false),
        planned(2, 2)
    );
    assert_eq!(
        action_after(|case| {
            case.current().local_status.remove("b");
        }),
        planned(2, 2)
    );

    // Flags do not matter.
    assert_eq!(
        action_after(|case| {
            case.planned_flags("b").allowed_in_quorum = false;
            case.target_flags("b").allowed_in_quorum = false;
        }),
        None
    );

    // Without a term every snapshot counts.
    assert_eq!(
        action_after(|case| {
            case.plan().current_term = None;
            case.status("b").term = 2;
        }),
        None
    );
}

/// Spec: S38
#[test]
fn what_is_committed_is_assumed() {
    let mut case = Case::settled(&["a", "b", "c"]);
    case.target.config.write_concern = 3;
    case.plan = Some(case.plan_after());
    case.assert_reports(&[]);

    case.commit();
    let action = LogAction::SetAssumedWriteConcern {
        new_assumed_write_concern: 3,
    };
    assert_eq!(case.action(), Some(action.clone()));
    assert_eq!(action.apply_to_plan(case.plan.as_ref()), None);
    assert_eq!(case.supervision_after().assumed_write_concern, 3);
}

/// Spec: S38
#[test]
fn lowering_the_write_concern_takes_one_step() {
    let mut case = Case::settled(&["a", "b", "c"]);
    case.config().config.effective_write_concern = 3;
    case.supervision().assumed_write_concern = 3;
    case.commit();
    assert_eq!(case.action(), planned(2, 2));
}

/// Spec: S39
#[test]
fn wait_for_sync_is_assumed_when_committed_and_dropped_at_once() {
    let mut case = Case::settled(&["a", "b", "c"]);
    case.target.config.wait_for_sync = true;
    assert_eq!(case.action(), wait_for_sync_update(true, false));

    let plan = case.plan_after();
    assert!(plan.participants_config.config.wait_for_sync);
    assert_eq!(plan.participants_config.generation, 6);

    case.plan = Some(plan);
    case.assert_reports(&[]);

    case.commit();
    let assume = LogAction::SetAssumedWaitForSync {
        new_assumed_wait_for_sync: true,
    };
    assert_eq!(case.action(), Some(assume));
    assert!(case.supervision_after().assumed_wait_for_sync);

    case.supervision().assumed_wait_for_sync = true;
    case.assert_reports(&[]);

    case.target.config.wait_for_sync = false;
    assert_eq!(case.action(), wait_for_sync_update(false, false));
    assert!(!case.supervision_after().assumed_wait_for_sync);
}

/// Spec: cluster-model.md §4.5
#[test]
fn a_round_plans_one_change_of_a_log() {
    let mut case = Case::settled(&["a", "b", "c"]);
    case.target.config.write_concern = 3;
    case.target.config.wait_for_sync = true;
    case.target.participants.insert("d".into(), Default::default());
    assert_eq!(case.action(), planned(3, 2));
}
