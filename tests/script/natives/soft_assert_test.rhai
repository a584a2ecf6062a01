//! Soft assertions, and the name of the running test. Failures are covered by the tests of `agencysh test`.

import "assert" as assert;

fn cluster() {
    #{ agents: 1 }
}

fn set_up(name) {
    agency::current().set("Seen/set_up", [name, test::name()]);
}

fn tear_down(name) {
    assert::equal(test::name(), name);
}

fn set_up_all() {
    assert::equal(test::name(), ());
}

fn test_a_test_knows_its_name_and_so_does_set_up() {
    assert::equal(test::name(), "test_a_test_knows_its_name_and_so_does_set_up");
    assert::equal(agency::current().get("Seen/set_up"), [test::name(), test::name()]);
}

fn test_a_soft_assertion_that_holds_is_true() {
    assert(assert::soft(|| assert::equal(1, 1)));
}

fn test_a_skip_is_an_error_of_its_kind() {
    assert::throws(|| test::skip("never mind"), "test.skipped");
}
