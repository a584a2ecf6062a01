//! Reads, writes and transactions (agency-manager.md).

import "arangosh/agency_mgr" as agencyMgr;

fn cluster() { #{ agents: 1 } }

/// The operations of the log entry at an index.
private fn logged(index) { agency::current().poll(index, #{ timeout: 1 }).log[0].operations }

/// Spec: M31
fn test_missing_keys_and_null_are_distinguished() {
    let agency = agency::current();
    agency.set("Test/m31", #{ nothing: (), number: 5, list: [1] });

    for key in ["Test/m31/none", "Test/m31/number/deeper", "Test/m31/list/1"] {
        assert::equal([agency.get(key), agency.exists(key)], [(), false], key);
    }
    assert(agency.exists("Test/m31/nothing"));
}

fn test_update_stores_null_and_keeps_the_key() {
    let agency = agency::current();
    agency.set("Test/null", 1);

    agency.update("Test/null", |old| js::NULL);

    assert::equal([agency.get("Test/null"), agency.exists("Test/null")], [(), true]);
}

/// Spec: M34
fn test_exactly_the_failed_preconditions_are_named() {
    state::update(#{ a: 1, b: [1], c: 2 });
    let options = #{ preconditions: #{ a: #{ old: 1 }, b: #{ "in": 7 }, c: #{ oldNot: 2 } } };
    let failed = ["/arango/b", "/arango/c"];

    let error = assert::throws(|| state::update(#{ a: 2 }, options), "agency.precondition_failed");
    assert::equal(error.context.failed, failed);
    assert::equal(agency::current().get("a"), 1);
}

/// Spec: M35
fn test_a_bump_is_part_of_the_transaction() {
    let entry = logged(state::update(#{ "Test/m35": 7 }, #{ bump: ["Plan/Version"] }));
    assert::equal(entry.keys(), ["/arango/Plan/Version", "/arango/Test/m35"]);
    assert::equal(entry["/arango/Plan/Version"], #{ op: "increment" });
}

/// Spec: M39
fn test_blocks_of_ids_do_not_overlap_and_numbers_keep_their_bits() {
    let agency = agency::current();
    let first = agency.unique_id(5);
    assert(first > 0);
    assert::equal(agency.unique_id(), first + 5);

    agency.set("Test/m39", 9007199254740993);
    assert::equal(agency.increment("Test/m39", 9214364837600034813), 9223372036854775806);
    assert::throws(|| agency.increment("Test/m39", 2), "agency.type_error");
}

/// Spec: MD40
fn test_errors_name_the_request() {
    let error = assert::throws(|| agencyMgr::write([[#{ "/.agency": 1 }]]), "agency.forbidden");
    assert::equal([error.code, error.context.op, error.context.key], [403, "write", "/.agency"]);
}

fn test_agency_mgr_turns_a_key_into_text_and_refuses_an_empty_one() {
    agencyMgr::set("/Test/kept", 1);
    agencyMgr::set((), 2);
    assert::equal(agency::current().get("undefined"), 2);
    agencyMgr::remove(());

    for key in ["", "/", "Test/", "Test//kept"] {
        assert::throws(|| agencyMgr::remove(key), "argument.invalid");
        assert::throws(|| agencyMgr::set(key, 0), "argument.invalid");
        assert::throws(|| agencyMgr::increaseVersion(key), "argument.invalid");
        assert::throws(|| agencyMgr::casValue(key, 1), "argument.invalid");
    }
    assert::equal(agencyMgr::getAt("Test/kept"), 1);
}

fn test_shift_and_pop_return_what_they_have_removed() {
    let agency = agency::current();
    agency.set("Test/work", #{ queue: [7001, 7002] });

    assert::equal([agency.pop("Test/work/queue"), agency.shift("Test/work/queue")], [7002, 7001]);
    assert::equal([agency.pop("Test/work/queue"), agency.shift("Test/work/missing")], [(), ()]);
    assert::throws(|| agency.shift("Test/work"), "argument.invalid");
    assert::equal(agency.get("Test/work"), #{ queue: [] });
}

fn test_update_keeps_the_hidden_keys_that_it_has_not_seen() {
    let agency = agency::current();
    agency.set("Test/shop", #{ ".key": 1, gone: 2, till: #{ ".code": 3, coins: 4 } });

    agency.update("Test/shop", |shop| #{ till: #{ notes: shop.till.coins } });

    assert::equal(agency.get("Test/shop"), #{ till: #{ notes: 4 } });
    assert::equal([agency.get("Test/shop/.key"), agency.get("Test/shop/till/.code")], [1, 3]);
}

fn test_update_keeps_hidden_keys_beside_an_empty_one() {
    agency::set("Test/odd", #{ "": 1, ".key": 2, coins: 3 });

    agency::update("Test/odd", |odd| odd + #{ coins: 4 });
    assert::throws(|| agency::update("Test/odd", |odd| odd + #{ "": 5 }), "argument.invalid");

    assert::equal([agency::get("Test/odd"), agency::get("Test/odd/.key")], [#{ "": 1, coins: 4 }, 2]);
}

fn test_a_map_without_operators_is_an_expected_value() {
    for value in [#{}, #{ owner: "Ada" }, #{ old: 1, owner: "Ada" }] {
        let replace = || state::update(#{ "Test/map": #{ other: 1 } }, #{ preconditions: #{ "Test/map": value } });
        agency::current().remove("Test/map");
        assert::throws(replace, "agency.precondition_failed");

        agency::current().set("Test/map", value);
        replace.call();
        assert::throws(replace, "agency.precondition_failed");
    }
}

fn test_a_path_that_is_given_twice_is_refused() {
    assert::throws(|| state::update(#{ "Test/twice": 7 }, #{ bump: ["/arango/Test/twice"] }), "argument.invalid");
}

/// Lists the ways to apply an array operator to a path.
private fn array_operations(path) {
    let attempts = [
        || agency::push(path, 1),
        || agency::prepend(path, 1),
        || agency::erase(path, 1),
        || agency::replace(path, 1, 2),
    ];
    attempts + ["push", "prepend", "erase", "replace", "pop", "shift", "push-queue"].map(|op| {
        let changes = [[path, #{ op: op, "new": 1, val: 1, len: 5 }]].to_map();
        || state::update(changes)
    })
}

/// Spec: M32
fn test_an_array_operation_needs_an_array_or_nothing() {
    for change in array_operations("Test/operand") {
        for stored in [#{ kept: 1 }, #{}, #{ ".hidden": 1 }, "text", 0, false] {
            agency::set("Test/operand", stored);
            assert::equal(assert::throws(change, "agency.type_error").context.path, "/arango/Test/operand");
        }
        assert::equal(agency::get("Test/operand"), false);

        for stored in [(), [], ["agencysh:no such element"]] {
            agency::set("Test/operand", stored);
            change.call();
            assert::equal(type_of(agency::get("Test/operand")), "array");
        }
        agency::remove("Test/operand");
        change.call();
    }
}

/// Spec: M32
fn test_no_write_passes_through_an_array() {
    agency::set("Test/servers", [#{ id: 1 }, "B"]);

    for path in ["Test/servers/0", "/arango/Test/servers/0/id", "Test/servers/.hidden"] {
        let attempts = array_operations(path) + [
            || agency::set(path, 1),
            || agency::remove(path),
            || agency::increment(path),
            || agency::cas(path, (), 1),
            || agency::update(path, |old| 1),
            || state::update([[path, 1], ["Test/beside", 1]].to_map()),
            || state::update(#{}, #{ bump: [path] }),
            || state::update([[path, 1]].to_map(), #{ preconditions: #{ "Test/servers": #{ isArray: true } } }),
            || state::update([[path, 1]].to_map(), #{ preconditions: #{ "Test/servers": [#{ id: 1 }, "B"] } }),
            || state::update([[path, 1], ["Test/servers", #{ op: "erase", val: 7 }]].to_map()),
            || state::update([[path, 1], ["Test/servers", [7]]].to_map()),
        ];
        for change in attempts {
            assert::contains(assert::throws(change, "agency.type_error").message, "the array '/arango/Test/servers'");
        }
    }
    assert::throws(|| agency::cas("Test/servers/1", "B", "C"), "agency.type_error");

    assert::equal([agency::get("Test/servers"), agency::get("Test/beside")], [[#{ id: 1 }, "B"], ()]);
}

/// Spec: M32
fn test_only_a_number_is_bumped() {
    for stored in [#{ kept: 1 }, [1], "7"] {
        agency::set("Test/bumped", stored);
        assert::throws(|| state::update(#{}, #{ bump: ["Test/bumped"] }), "agency.type_error");
        assert::throws(|| state::update(#{ "Test/bumped": #{ op: "decrement" } }), "agency.type_error");
        assert::equal(agency::get("Test/bumped"), stored);
    }

    agency::set("Test/bumped", ());
    state::update(#{}, #{ bump: ["Test/bumped"] });
    assert::equal(agency::get("Test/bumped"), 1);
}

/// Spec: M32
fn test_an_array_may_be_replaced_by_name_or_by_a_raw_write() {
    for replace in [
        || agency::set("Test/named", #{ a: 1 }),
        || state::update(#{ "Test/named": #{}, "Test/named/a": 1 }),
        || agency::write([[#{ "Test/named/a": 1 }]]),
        || agency::transact([[#{ "Test/named/a": 1 }]]),
        || agencyMgr::set("Test/named/a", 1),
    ] {
        agency::set("Test/named", [1, 2]);
        replace.call();
        assert::equal(agency::get("Test/named"), #{ a: 1 });
    }
}

fn test_an_operation_that_the_agency_rejects_is_not_applied() {
    assert::throws(|| state::update(#{ "Test/odd": #{ op: "unknown" } }), "agency.not_applied");
    assert::throws(|| state::update(#{ "/.agency/odd": 1 }), "agency.not_applied");
}
