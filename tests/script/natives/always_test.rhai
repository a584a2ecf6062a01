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
