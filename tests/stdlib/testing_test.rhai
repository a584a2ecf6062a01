//! Start and end times of tests, suites, checks for leftovers, reports.

import "agency_manager" as am;
import "assert" as assert;
import "testing" as testing;

fn cluster() {
    #{ agents: 1, dbservers: 2, coordinators: 1 }
}

/// A copy of a suite whose functions add their names to the array at `key`.
fn traced(key, suite) {
    let all = #{};
    for name in suite.keys() {
        all[name] = traced_function(key, name, suite[name]);
    }
    agency::current().set(key, []);
    all
}

/// A separate function, because closures in a loop share its variables.
fn traced_function(key, name, action) {
    if name == "set_up" || name == "tear_down" {
        return |test| { agency::current().push(key, `${name} ${test}`); action.call() };
    }
    || { agency::current().push(key, name); action.call() }
}

fn trace(key) {
    agency::current().get(key)
}

fn fail() {
    throw "no";
}

fn test_m75_marks_are_iso8601_in_utc_with_milliseconds() {
    let m = am::current();
    assert::is_true(testing::mark_begin(m, "test_x"));
    let begin = m.agency.get("Testing/test_x/Begin");
    assert::matches(begin, "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\\.[0-9]{3}Z$");
    assert::is_true(testing::mark_end(m, "test_x"));
    assert::is_true(m.agency.get("Testing/test_x/End") >= begin);
}

fn test_m75_a_slash_makes_no_levels_and_begin_removes_an_old_end() {
    let a = agency::current();
    testing::mark_begin(a, "a/b/c");
    testing::mark_end(a, "a/b/c");
    assert::equal(a.get("Testing/a~b~c").keys(), ["Begin", "End"]);

    testing::mark_begin(a, "a/b/c");
    assert::equal(a.get("Testing/a~b~c").keys(), ["Begin"]);
    assert::is_false(a.exists("Testing/a"));
}

fn test_m75_a_mark_that_fails_is_a_warning_unless_strict() {
    let ended = cluster::launch(#{ agents: 1 });
    let nobody = agency::connect(#{ endpoints: [ended.find("agent1").url] });
    ended.shutdown(#{ dump: false });

    assert::is_false(testing::mark_begin(nobody, "test_x"));
    assert::throws(|| testing::mark_begin(nobody, "test_x", #{ strict: true }));
}

fn test_functions_run_in_their_order() {
    let suite = traced("Trace/order", #{
        set_up_all: || 0, set_up: || 0, test_b: || 0, test_a: || 0, tear_down: || 0, tear_down_all: || 0,
    });

    let result = testing::run_suite("x", suite, #{ order: ["test_b"], suffix: "_V2" });
    assert::equal(result.status, true);
    assert::equal(trace("Trace/order"), [
        "set_up_all",
        "set_up test_b_V2", "test_b", "tear_down test_b_V2",
        "set_up test_a_V2", "test_a", "tear_down test_a_V2",
        "tear_down_all",
    ]);
    assert::equal(result.tests.keys(), ["test_a_V2", "test_b_V2"]);
}

fn test_m86_set_up_all_that_fails_fails_all_tests_and_tears_down() {
    let suite = traced("Trace/all", #{ set_up_all: || fail(), test_a: || 0, test_b: || 0, tear_down_all: || 0 });
    let result = testing::run_suite("x", suite, #{ note: false });
    assert::equal(trace("Trace/all"), ["set_up_all", "tear_down_all"]);
    assert::equal([result.status, result.failed, result.total], [false, 2, 2]);
    assert::equal(result.tests.test_a.messages, ["set_up_all: no"]);
}

fn test_m86_set_up_that_fails_skips_the_test_and_tears_down() {
    let suite = traced("Trace/one", #{ set_up: || fail(), test_a: || 0, tear_down: || fail() });
    let result = testing::run_suite("x", suite, #{ note: false });
    assert::equal(trace("Trace/one"), ["set_up test_a", "tear_down test_a"]);
    assert::equal(result.tests.test_a.messages, ["set_up: no", "tear_down: no"]);
    assert::equal(result.failed, 1);
}

fn test_f10_other_thrown_values_are_reported_as_json() {
    let result = testing::run_suite("x", #{ test_a: || { throw [1, #{ a: () }]; } }, #{ note: false });
    assert::equal(result.tests.test_a.messages, ["test: [1,{\"a\":null}]"]);
}

fn test_unknown_members_of_a_suite_are_rejected() {
    assert::throws(|| testing::run_suite("x", #{ tear_dwn: || 0 }), "argument.invalid");
    assert::throws(|| testing::run_suite("x", #{ test_a: || 0 }, #{ order: ["test_b"] }), "argument.invalid");
    assert::throws(|| testing::run_suite("x", #{}, #{ sufix: "" }), "argument.invalid");
}

fn test_m88_a_suspended_server_is_left_behind_until_it_is_good_again() {
    let c = cluster::current();
    let m = am::of_cluster(c);
    let check = testing::isolation_checks().find(|check| check.name == "servers");
    let server = c.find("dbserver1");

    let before = c.configure_agents(#{ okThreshold: 1.5 });
    server.suspend();
    agency::current().wait_until("Supervision/Health", |health| health[server.id].Status != "GOOD", 60);
    assert::not_equal(check.look.call(m), []);

    c.configure_agents(before);
    assert::equal(testing::resume_all(c), 1);
    assert::equal(check.look.call(m), []);
}

fn test_m87_results_have_the_shape_of_the_test_framework() {
    let folder = fs::temp_file() + "-reports";
    let read = |name| json::parse(fs::read(fs::join(folder, name)));

    testing::report([], #{ directory: folder });
    assert::equal(read.call("UNITTEST_RESULT_EXECUTIVE_SUMMARY.json"), false);
    assert::equal(read.call("UNITTEST_RESULT_CRASHED.json"), true);

    let result = testing::run_suite("shop", #{ test_a: || 0, test_b: || fail() }, #{ note: false });
    testing::report([result], #{ directory: folder, suite: "agency" });

    let tree = read.call("UNITTEST_RESULT.json");
    assert::equal([tree.status, tree.crashed], [false, false]);
    assert::equal([tree.agency.failed, tree.agency.shop.total, tree.agency.shop.failed], [1, 2, 1]);
    assert::equal(tree.agency.shop.test_b.message, "test: no");
    assert::equal(tree.agency.shop.test_a.keys(), ["duration", "setUpDuration", "status", "tearDownDuration"]);
    assert::equal(read.call("UNITTEST_RESULT_CRASHED.json"), false);
    assert::matches(fs::read(fs::join(folder, "testfailures.txt")), "\"test_b\" failed: test: no");

    fs::remove_dir_all(folder);
}

fn test_the_fixture_creates_and_drops_a_database_and_records_tests() {
    testing::skip_without("replication2");
    let m = am::current();
    let seen = "Seen/fixture";
    let hooks = testing::log_fixture(cluster::current(), "fixture_db", #{
        set_up: |name| agency::current().set(seen, name),
    });

    hooks.set_up_all.call();
    assert::is_true(m.agency.exists("Plan/Databases/fixture_db"));
    assert::equal(arango::database(), "fixture_db");

    hooks.set_up.call("test_y");
    assert::equal(m.agency.get(seen), "test_y");
    assert::is_true(m.agency.exists("Testing/test_y/Begin"));

    cluster::current().find("dbserver2").suspend();
    hooks.tear_down.call("test_y");
    assert::equal(cluster::current().find("dbserver2").state, "running");
    assert::is_true(m.agency.exists("Testing/test_y/End"));

    hooks.tear_down_all.call();
    assert::is_false(m.agency.exists("Plan/Databases/fixture_db"));
    assert::equal(arango::database(), "_system");
}

fn test_only_missing_features_skip_a_test() {
    assert::throws(|| testing::skip_without("fault"), "argument.invalid");
    if cluster::current().backend != "simulated" {
        return;
    }

    for feature in ["faults", "failure_points", "replication2"] {
        try {
            testing::skip_without(feature);
        } catch (error) {
            assert::fail(error.message);
        }
    }
}
