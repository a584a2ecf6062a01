//! `agency::always` sees each committed state.

fn cluster() { #{ agents: 3 } }

fn tear_down() { agency::remove("T"); }

private fn states_during(path, body) {
    let states = cell::create([]);
    agency::always(path, |value| { states.modify(|| this.push(value)); true }, body);
    states.get()
}

fn test_it_sees_the_start_and_each_change_at_above_and_below_the_path() {
    let states = states_during("T/shop", || {
        agency::set("T/shop/stock", 1);
        agency::set("T/shop/stock", 1);
        agency::set("T/other", 1);
        agency::increment("T/shop/stock");
        agency::set("T", #{ shop: [] });
        agency::push("T/shop", "a");
        agency::remove("T");
    });
    assert::equal(states, [(), #{ stock: 1 }, #{ stock: 2 }, [], ["a"], ()]);
}

fn test_a_violation_has_the_index_the_transaction_and_the_value() {
    agency::set("T/owners", 1);
    let index = cell::create(());
    let flicker = || { index.set(agency::set("T/owners", 2)); agency::set("T/owners", 1); };
    let context = assert::throws(|| agency::current().always("T/owners", |n| n < 2, flicker), "assert.always").context;
    assert::equal([context.key, context.index, context.value], ["/arango/T/owners", index.get(), 2]);
    assert::equal(context.transaction.keys(), ["/arango/T/owners"]);

    let at_start = assert::throws(|| agency::always("T/owners", |n| n < 1, || throw "called"), "assert.always");
    assert::equal([at_start.context.transaction, at_start.context.value], [(), 1]);
}

fn test_the_result_and_the_error_of_the_body_come_first() {
    assert::equal(agency::always("T/x", |x| x == (), || "done"), "done");
    assert::throws(|| agency::always("T/x", |x| x == (), || { agency::set("T/x", 1); throw "own"; }), "script.thrown");
    assert::throws(|| agency::always("T/x", |x| 1, || ()), "argument.invalid");
}

fn test_a_violation_shows_no_secret() {
    for path in ["T", "T/password"] {
        agency::remove("T");
        let write = || agency::set("T/password", "walnut");
        assert("walnut" !in assert::throws(|| agency::always(path, |x| x == (), write), "assert.always").to_json());
    }
}

fn test_an_assertion_in_the_predicate_shows_no_secret() {
    agency::set("T/ann/password", "walnut");
    let check = || agency::always("T/*/password", |given| { assert::equal(given, "pecan"); true }, || ());
    assert("walnut" !in assert::throws(check, "assert.equal").to_json());
}

fn test_it_sees_what_a_new_leader_has_committed_while_the_old_one_is_cut_off() {
    agency::set("T/n", 0);
    let old = cluster::leader();
    let other = cluster::servers("agent").find(|agent| agent != old);
    let states = states_during("T/n", || {
        cluster::partition([[old]]);
        wait::poll(|| agency::config(other).leaderId !in ["", old.id]);
        agency::connect(#{ endpoints: [other.endpoint] }).set("T/n", 1);
    });
    cluster::heal();
    assert::equal(states, [0, 1]);
}

fn test_a_pattern_is_checked_for_each_match_that_changes() {
    agency::set("T", #{ north: #{ state: "open" }, south: #{ state: "open" } });
    let states = states_during("T/*/state", || {
        agency::set("T/north/state", "closed");
        agency::set("T/west", #{ state: "new" });
        agency::set("T/west/owner", "Ada");
        agency::remove("T/south");
    });
    assert::equal(states, ["open", "open", "closed", "new"]);

    let reopen = || agency::set("T/west/state", "open");
    let error = assert::throws(|| agency::always("T/*/state", |state| state != "open", reopen), "assert.always");
    assert::equal(error.context.key, "/arango/T/west/state");
}

fn test_a_pattern_has_to_match_at_some_time() {
    assert::throws(|| states_during("T/*/state", || agency::set("T/north/status", 1)), "agency.no_match");
    assert::equal(states_during("T/*/state", || { agency::set("T/north/state", 1); agency::remove("T"); }), [1]);
}

fn test_it_follows_an_element_of_an_array() {
    let states = states_during("T/queue/0", || {
        agency::push("T/queue", "Ada");
        agency::push("T/queue", "Bob");
        agency::shift("T/queue");
        agency::write([[#{ "T/queue/owner": 1 }]]);
    });
    assert::equal(states, [(), "Ada", "Bob", ()]);
}

fn test_the_predicate_sees_no_hidden_keys_as_get_does() {
    let states = states_during("T", || {
        agency::set("T", #{ ".lock": 1, list: [#{ ".kept": 1 }] });
        agency::set("T/.lock", 2);
    });
    assert::equal(states, [(), agency::get("T")]);
    assert::equal(states_during("T/.lock", || agency::increment("T/.lock")), [2, 3]);
}

fn test_the_predicate_cannot_send_a_request_even_if_it_hides_the_error() {
    for request in [|| agency::set("T/x", 1), || agency::health(), || errors::attempt(|| agency::get("T"))] {
        let error = assert::throws(|| agency::always("T", |value| { request.call(); true }, || ()), "argument.invalid");
        assert::contains(error.message, "cannot send a request");
    }
    assert::equal(agency::get("T"), ());
}

fn test_a_body_that_only_returns_its_work_fails() {
    assert::throws(|| agency::always("T", |value| true, || || agency::set("T", 1)), "test.unused_predicate");
}

fn test_a_skip_in_the_body_hides_no_violation() {
    let skip_after = |value| || { agency::set("T/n", value); test::skip("enough"); };
    assert::throws(|| agency::always("T/n", |n| n != 2, skip_after.call(1)), "test.skipped");
    assert::throws(|| agency::always("T/n", |n| n != 2, skip_after.call(2)), "assert.always");
}
