//! Changes of logs: D61, D71 (agency-manager.md).

import "agency_manager" as am;
import "assert" as assert;
import "log_edits" as log_edits;
import "log_parts" as parts;

/// One agent, so that there are no elections.
fn cluster() {
    #{ agents: 1 }
}

fn test_d71_invalid_configurations_are_not_written() {
    let m = am::current();
    let plan = #{ id: 71, currentTerm: #{ term: 2 } };
    m.agency.set("Plan/ReplicatedLogs/shop/71", plan);

    for action in [
        || log_edits::set_plan_term(m, "shop", 71, "3"),
        || log_edits::set_plan_term(m, "shop", 71, 3.5),
        || log_edits::set_plan_term_spec(m, "shop", 71, 3),
        || log_edits::set_plan_term_spec(m, "shop", 71, #{ leader: () }),
        || log_edits::set_plan_participants_config(m, "shop", 71, [1]),
        || log_edits::set_plan_participants_config(m, "shop", 71, #{ participants: #{} }),
    ] {
        let error = assert::throws(action, "log.bad_spec");
        assert::equal(error.context.log_id, 71);
    }

    assert::equal(m.agency.get("Plan/ReplicatedLogs/shop/71"), plan);
}

fn test_unknown_flags_are_rejected() {
    let m = am::current();
    let before = #{ id: 72, participants: #{ A: #{ forced: true } } };
    m.agency.set("Target/ReplicatedLogs/shop/72", before);

    for changes in [#{ A: #{ force: true } }, #{ A: #{ forced: 1 } }, #{ A: 5 }, ["A"], "A"] {
        for action in [
            || log_edits::update_target_participants(m, "shop", 72, changes),
            || log_edits::set_target_participants(m, "shop", 72, changes),
        ] {
            assert::throws(action, "argument.invalid");
        }
    }

    assert::equal(m.agency.get("Target/ReplicatedLogs/shop/72"), before);
    m.agency.remove("Target/ReplicatedLogs/shop");
}

fn test_invalid_database_names_are_rejected() {
    for name in ["", "a/b", (), 5] {
        assert::throws(|| parts::keys(name, 1), "argument.invalid");
    }
}
