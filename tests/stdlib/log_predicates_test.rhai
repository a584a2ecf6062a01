//! Predicates about logs with missing parts: D64, D65; M43 to M46 are in `incomplete_plan_test.rhai`
//! (agency-manager.md).

import "agency_manager" as am;
import "assert" as assert;
import "log_predicates" as log_predicates;

/// One agent, so that there are no elections.
fn cluster() {
    #{ agents: 1 }
}

fn assert_check(predicate, expected) {
    assert::equal(predicate.check.call(), expected);
}

/// Writes Plan and Current of log 1 in the database `shop`.
fn set_log(m, plan, current) {
    m.agency.set("Plan/ReplicatedLogs/shop/1", plan);
    m.agency.set("Current/ReplicatedLogs/shop/1", current);
}

fn test_d65_a_generation_that_is_missing_is_not_committed() {
    let m = am::current();
    let reached = log_predicates::generation_pred(m, "shop", 1, 5);
    for committed in [#{}, #{ generation: "6" }, #{ generation: 4 }] {
        set_log(m, #{ id: 1 }, #{ leader: #{ committedParticipantsConfig: committed } });
        assert::matches(reached.check.call(), "^log shop/1: the committed generation is .*, expected 5$");
    }

    set_log(m, #{ id: 1 }, #{ leader: #{ committedParticipantsConfig: #{ generation: 5 } } });
    assert_check(reached, true);
    let flags = log_predicates::participants_flags_pred(m, "shop", 1, #{ A: #{ forced: true } });
    assert_check(flags, "log shop/1: A is not a participant");
    assert_check(log_predicates::participants_flags_pred(m, "shop", 1, #{ A: () }), true);
}

fn test_d65_a_term_that_is_no_number_is_not_acknowledged() {
    let m = am::current();
    let leader = #{ serverId: "A", term: "1", leadershipEstablished: true };
    set_log(m, #{ id: 1, currentTerm: #{ term: 1, leader: #{ serverId: "A" } } }, #{ leader: leader });
    let established = log_predicates::established_pred(m, "shop", 1, 1, []);
    assert_check(established, "log shop/1: the term of leader A is 1, expected 1");

    let never = log_predicates::target_version_pred(m, "shop", 1, 1);
    set_log(m, #{ id: 1 }, #{ supervision: #{ targetVersion: () } });
    assert_check(never, "log shop/1: the reached version of Target is none, expected 1");
}

fn test_d64_a_plan_without_participants_is_not_operational() {
    let m = am::current();
    for config in [(), #{}, #{ generation: 1, participants: #{} }] {
        set_log(m, #{ id: 1, currentTerm: #{ term: 1 }, participantsConfig: config }, #{});
        assert_check(log_predicates::operational_pred(m, "shop", 1), "log shop/1: no participants in Plan");
        assert_check(log_predicates::replicated_pred(m, "shop", 1), "log shop/1: no participants in Plan");
    }
}

fn test_unknown_flags_are_rejected_before_the_wait() {
    let m = am::current();
    let flags = #{ A: #{ force: true } };
    assert::throws(|| log_predicates::participants_flags_pred(m, "shop", 1, flags), "argument.invalid");
}

fn test_predicates_return_the_difference() {
    let m = am::current();
    let term = #{ term: 1, leader: #{ serverId: "A", rebootId: 1 } };
    let local = #{ term: 1, state: "ServiceOperational" };
    let plan = #{ id: 1, currentTerm: term, participantsConfig: #{ generation: 2, participants: #{ A: #{} } } };
    let current = #{
        leader: #{ serverId: "A", term: 1, commitStatus: #{ reason: "QuorumSizeNotReached" } },
        localStatus: #{ A: local },
    };
    set_log(m, plan, current);

    assert_check(log_predicates::leader_plan_is_pred(m, "shop", 1, "A"), true);
    assert_check(
        log_predicates::leader_plan_is_pred(m, "shop", 1, "B"),
        "log shop/1: the leader in Plan is A, expected B",
    );
    assert_check(
        log_predicates::leader_plan_changed_pred(m, "shop", 1, "A"),
        "log shop/1: the leader in Plan is still A",
    );
    assert_check(log_predicates::leader_plan_changed_pred(m, "shop", 1, "B"), true);
    assert_check(log_predicates::leader_target_is_pred(m, "shop", 1, "A"), "log shop/1: not in Target");

    assert_check(log_predicates::commit_fail_pred(m, "shop", 1, "QuorumSizeNotReached"), true);
    assert_check(
        log_predicates::commit_fail_pred(m, "shop", 1, "other"),
        "log shop/1: the commit failure is QuorumSizeNotReached, expected other",
    );
    assert_check(log_predicates::operational_pred(m, "shop", 1), true);
    assert_check(
        log_predicates::replicated_pred(m, "shop", 1),
        "log shop/1: the committed generation is none, expected 2",
    );

    current.leader.committedParticipantsConfig = #{ generation: 2 };
    set_log(m, plan, current);
    assert_check(log_predicates::replicated_pred(m, "shop", 1), "log shop/1: A has no snapshot");
    assert_check(log_predicates::gone_pred(m, "shop", 1), "log shop/1: still in Plan");
}
