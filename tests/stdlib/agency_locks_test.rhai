//! The lock that expires. `tests/laws` runs its functions under faults, and beside another client.

fn cluster() { #{ agents: 1 } }

fn tear_down() { agency::current().remove("Test"); }

private fn set_owner(lock, name) {
    state::update(#{ "Test/owner": name }, #{ preconditions: locks::precondition(lock) })
}

fn test_a_waiter_takes_over_after_the_lease_of_the_holder() {
    locks::acquire("Test/lock", #{ lease: 3 });
    assert::throws(|| locks::acquire("Test/lock", #{ lease: 0.1, timeout: 2 }), "wait.timeout");

    let start = time::monotonic();
    locks::acquire("Test/lock");
    assert(time::monotonic() - start >= 3);
}

fn test_a_former_holder_gets_errors_and_changes_nothing() {
    let former = locks::acquire("Test/lock", #{ lease: 0.5 });
    let present = locks::acquire("Test/lock");
    set_owner(present, "Bob");

    assert::throws(|| set_owner(former, "Ada"), "agency.precondition_failed");
    assert::throws(|| locks::renew(former), "lock.lost");
    assert::throws(|| locks::release(former), "lock.lost");

    locks::release(present);
    assert::throws(|| locks::renew(present), "lock.lost");
    assert::equal(agency::current().get("Test"), #{ owner: "Bob" });
}

fn test_a_renewal_keeps_the_precondition_valid() {
    let lock = locks::acquire("Test/lock", #{ lease: 0.1 });
    time::sleep(0.2);
    locks::renew(lock);
    set_owner(lock, "Ada");
    assert::equal(agency::current().get("Test/owner"), "Ada");
}

fn test_hold_releases_the_lock_and_reports_its_loss() {
    assert::equal(locks::hold("Test/lock", |lock| 7), 7);
    assert::throws(|| locks::hold("Test/lock", |lock| { throw errors::of_kind("shop.closed", "no"); }), "shop.closed");
    assert(!agency::current().exists("Test/lock"));

    assert::throws(|| locks::hold("Test/lock", |lock| locks::acquire(lock.path), #{ lease: 0.5 }), "lock.lost");
    assert(agency::current().exists("Test/lock"));
}

fn test_other_data_is_never_taken_over() {
    for value in [#{ lease: 0 }, #{}, "Ada"] {
        agency::current().set("Test/data", value);
        assert::throws(|| locks::acquire("Test/data"), "argument.invalid");
        assert::equal(agency::current().get("Test/data"), value);
    }
}
