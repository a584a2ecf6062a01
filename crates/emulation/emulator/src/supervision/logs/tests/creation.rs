//! Logs that are not in the Plan.
//!
//! Check 1 in docs/spec/cluster-model.md, section 4.5.

use agencysh_model::LogPlanConfig;

use super::case::{Case, leader, plain};
use crate::supervision::logs::action::StatusReport;

/// Spec: S8
#[test]
fn no_log_is_planned_with_fewer_participants_than_write_concern_minus_one() {
    for (ids, write_concern, planned) in [
        (&["a"][..], 3, false),
        (&["a", "b"], 4, false),
        (&["a"], 2, true),
        (&["a", "b"], 3, true),
        (&["a", "b", "c"], 2, true),
        (&["a"], u64::MAX, false),
    ] {
        let mut case = Case::unplanned(ids);
        case.target.config.write_concern = write_concern;
        assert_eq!(case.action().is_some(), planned, "{ids:?} {write_concern}");
        if !planned {
            case.assert_reports(&[StatusReport::TargetNotEnoughParticipants]);
        }
    }
}

/// Spec: cluster-model.md §4.5
#[test]
fn a_log_without_participants_is_planned_if_one_server_would_do() {
    let mut case = Case::unplanned(&["a"]);
    case.target.participants.clear();
    case.target.config.write_concern = 1;
    let plan = case.plan_after();
    assert_eq!((plan.term(), plan.leader()), (Some(1), None));
}

/// Spec: S4
#[test]
fn the_first_plan_has_term_1_generation_1_and_the_owner_target() {
    let mut case = Case::unplanned(&["a", "b", "c"]);
    case.target.owner = Some("script".to_owned());
    case.target_flags("b").allowed_in_quorum = false;
    case.target.config.wait_for_sync = true;

    let plan = case.plan_after();
    assert_eq!(plan.id, 7);
    assert_eq!(plan.owner.as_deref(), Some("target"));
    assert_eq!(plan.term(), Some(1));
    assert_eq!(plan.participants_config.generation, 1);
    assert_eq!(plan.participants_config.participants, case.target.participants);
    assert_eq!(plan.properties, case.target.properties);

    let supervision = case.supervision_after();
    assert_eq!(
        (supervision.assumed_write_concern, supervision.assumed_wait_for_sync),
        (2, true)
    );
}

/// Spec: cluster-model.md §4.4
#[test]
fn the_first_effective_write_concern_counts_healthy_participants() {
    // The columns are write concern, soft write concern, failed servers and effective write concern.
    for (write_concern, soft, failed, effective) in [
        (2, Some(3), 0, 3),
        (2, Some(3), 1, 2),
        (2, Some(3), 3, 2),
        (1, Some(5), 0, 3),
        (1, Some(5), 2, 1),
        (3, Some(1), 0, 3),
        (2, None, 0, 2),
        (1, None, 0, 1),
    ] {
        let mut case = Case::unplanned(&["a", "b", "c"]);
        case.target.config.write_concern = write_concern;
        case.target.config.soft_write_concern = soft;
        for id in &["a", "b", "c"][..failed] {
            case.fail(id);
        }

        let config = LogPlanConfig {
            effective_write_concern: effective,
            wait_for_sync: false,
        };
        assert_eq!(case.plan_after().participants_config.config, config);
        assert_eq!(case.supervision_after().assumed_write_concern, effective);
    }
}

/// Spec: S5
#[test]
fn the_target_leader_is_the_first_leader_whatever_its_flags_and_health() {
    let mut case = Case::unplanned(&["a", "b", "c"]);
    case.target.leader = Some("b".into());
    case.target_flags("b").allowed_as_leader = false;
    case.server("b").reboot_id = 9;
    case.fail("b");
    assert_eq!(case.plan_after().leader(), Some(&leader("b", 9)));

    case.target.participants = plain(&["a", "c"]);
    assert_eq!(case.plan_after().leader(), Some(&leader("b", 9)));
}

/// Spec: S9
#[test]
fn an_unknown_target_leader_means_no_leader() {
    let mut case = Case::unplanned(&["a", "b", "c"]);
    case.target.leader = Some("x".into());
    assert_eq!(case.plan_after().leader(), None);
}

/// Spec: cluster-model.md §4.5
#[test]
fn without_a_target_leader_the_log_id_decides_among_eligible_servers() {
    for (id, chosen) in [(0, "a"), (7, "b"), (8, "c"), (u64::MAX, "a")] {
        let mut case = Case::unplanned(&["a", "b", "c"]);
        case.target.id = id;
        assert_eq!(case.plan_after().leader(), Some(&leader(chosen, 1)), "{id}");
    }

    let mut case = Case::unplanned(&["a", "b", "c"]);
    case.target_flags("a").allowed_as_leader = false;
    assert_eq!(case.plan_after().leader(), Some(&leader("c", 1)));

    // A failed server is still known.
    case.fail("c");
    assert_eq!(case.plan_after().leader(), Some(&leader("c", 1)));

    case.health.retain(|(id, _)| *id != "c");
    assert_eq!(case.plan_after().leader(), Some(&leader("b", 1)));

    case.health.clear();
    assert_eq!(case.plan_after().leader(), None);
}
