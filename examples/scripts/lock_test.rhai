// A lock in the agency: a key with the name of its owner.

import "assert" as assert;

fn cluster() { #{ agents: 1 } }

fn lock(owner) { agency::cas("Test/Lock", (), owner) }

fn set_up() { agency::remove("Test/Lock"); }

fn test_free_lock_is_acquired() {
    assert(lock("one"));
    assert::equal(agency::get("Test/Lock"), "one");
}

fn test_lock_is_exclusive() {
    assert(lock("one"));
    assert(!lock("two"));
}

fn tear_down_all() { agency::remove("Test"); }
