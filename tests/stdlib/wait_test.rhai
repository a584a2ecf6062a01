//! Waits: M3, M4, M6, M7; retry delays are tested with a manual clock in `tests/script/waits.rs` (agency-manager.md).

import "assert" as assert;
import "wait" as wait;

/// One agent, so that there are no elections.
fn cluster() {
    #{ agents: 1 }
}

/// The error of a wait that fails.
private fn failure(predicate, options) {
    assert::throws(|| wait::wait_for(predicate, options))
}

/// Checks a duration, which is exact only in simulated time: on a busy machine anything can be late.
private fn assert_seconds(actual, expected, tolerance) {
    let delay = if cluster::current().backend == "simulated" { 0.0 } else { 5.0 };
    let is_close = actual > expected - tolerance && actual < expected + tolerance + delay;
    assert::is_true(is_close, `${actual} s, expected ${expected} s`);
}

fn test_m3_a_predicate_without_result_fails_the_first_try() {
    for invalid in [(), 1, 0.5, [true], "x".to_chars()] {
        let tries = 0;
        let error = failure(|| { tries += 1; invalid }, #{});
        assert::equal(error.kind, "wait.bad_predicate");
        assert::equal(tries, 1);
    }
    assert::equal(failure(7, #{}).kind, "wait.bad_predicate");
}

fn test_m4_false_a_string_and_a_map_mean_not_yet_and_the_last_one_is_the_reason() {
    for reason in ["no leader", #{ missing: "leader" }] {
        let tries = 0;
        let predicate = || {
            tries += 1;
            if tries < 3 { false } else { reason }
        };

        let error = failure(predicate, #{ max_tries: 4, label: "a leader" });
        assert::equal(error.kind, "wait.timeout");
        assert::equal(error.context.reason, reason);
        assert::equal(error.context.tries, 4);
        assert::equal(error.context.label, "a leader");
        assert_seconds(error.context.elapsed, 0.4, 0.005);
        assert::matches(error.message, "^a leader: ");
    }
}

fn test_m4_every_reason_is_listed_with_its_times() {
    let tries = 0;
    let error = failure(|| { tries += 1; if tries <= 2 { "first" } else { "second" } }, #{ max_tries: 5 });
    let reasons = error.context.reasons;
    assert::equal(reasons.map(|reason| reason.reason), ["first", "second"]);
    assert::equal(reasons.map(|reason| reason.times), [2, 3]);

    assert_seconds(reasons[0].first_after, 0.0, 0.0005);
    assert_seconds(reasons[0].last_after, 0.1, 0.0005);
    assert_seconds(reasons[1].first_after, 0.2, 0.0005);
    assert_seconds(reasons[1].last_after, 0.6, 0.0005);
    assert::matches(error.message, "last reason: second; before that: first \\(from .* s on, 2 times\\)$");

    assert::equal(failure(|| false, #{ max_tries: 1 }).context.reason, "predicate is false");
}

fn test_m6_an_agency_without_a_leader_is_waited_for_and_bad_credentials_are_not() {
    let tries = 0;
    let throws_twice = || {
        tries += 1;
        if tries <= 2 {
            throw errors::of_kind("agency.no_leader", "no leader");
        }
        true
    };
    assert::equal(wait::wait_for(throws_twice), true);
    assert::equal(tries, 3);

    tries = 0;
    let unauthorized = || {
        tries += 1;
        throw errors::of_kind("agency.unauthorized", "no");
    };
    assert::equal(failure(unauthorized, #{}).kind, "agency.unauthorized");
    assert::equal(tries, 1);

    for temporary in [
        ["agency.unreachable", ()], ["agency.reset", ()], ["agency.unauthorized", 500], ["arango.failed", 503],
    ] {
        tries = 0;
        let once = || {
            tries += 1;
            if tries == 1 {
                let error = errors::of_kind(temporary[0], "not now");
                error.code = temporary[1];
                throw error;
            }
            true
        };
        assert::is_true(wait::wait_for(once));
        assert::equal(tries, 2, temporary[0]);
    }

    let timeouts = || { throw errors::of_kind("agency.timeout", "no response") };
    let error = failure(timeouts, #{ max_tries: 2 });
    assert::equal(error.kind, "wait.timeout");
    assert::equal(error.context.cause.kind, "agency.timeout");
}

fn test_m7_the_handler_is_called_once_and_its_value_is_the_result_unless_it_is_unit() {
    let calls = [];
    let error = failure(|| "why", #{ max_tries: 2, on_timeout: |reason| { calls.push(reason); () } });
    assert::equal(error.kind, "wait.timeout");
    assert::equal(calls, ["why"]);

    let value = wait::wait_for(|| "why", #{ max_tries: 2, on_timeout: |reason| `never: ${reason}` });
    assert::equal(value, "never: why");

    assert::equal(wait::wait_for(|| true, #{ on_timeout: |reason| calls.push(reason) }), true);
    assert::equal(calls.len(), 1);
}

fn test_predicates_get_their_arguments() {
    assert::equal(wait::wait_for(|a, b| a + b == 3, #{ args: [1, 2] }), true);
}

fn test_a_misspelled_option_gets_a_suggestion() {
    assert::matches(failure(|| true, #{ tmeout: 3 }).message, "did you mean 'timeout'");
    for bad in [
        #{ timeout: 0 }, #{ timeout: "1" }, #{ max_tries: 0 }, #{ policy: "hasty" },
        #{ on_timeout: 5 }, #{ log_every: "10" }, #{ args: "ab" }, #{ label: 5 },
    ] {
        assert::equal(failure(|| true, bad).kind, "argument.invalid");
    }

    for bad in [
        #{ timeout: 0 }, #{ max_tries: 0 }, #{ max_tries: "1" }, #{ kinds: "shop.busy" }, #{ policy: "hasty" },
    ] {
        assert::throws(|| wait::retry(|| 1, bad), "argument.invalid");
    }
}

fn test_m8_a_script_deadline_ends_a_wait_and_the_last_reason_is_reported() {
    let begin = time::monotonic();
    let error = assert::throws(|| wait::with_deadline(0.3, || wait::wait_for(|| "not yet", #{ timeout: 60 })));
    assert_seconds(time::monotonic() - begin, 0.3, 0.005);
    assert::equal(error.kind, "deadline.reached");
    assert::equal(error.context.reason, "not yet");
    assert::is_true((wait::remaining() ?? 100.0) > 5.0);
}

fn test_m8_a_deadline_that_passes_before_a_pause_is_reported_as_reached() {
    let pass_deadline = || {
        while !time::deadline_reached() {
            time::sleep(0.01);
        }
    };

    let waiting = || wait::wait_for(|| { pass_deadline.call(); "not yet" });
    let retrying = || wait::retry(|| { pass_deadline.call(); throw errors::of_kind("agency.unreachable", "down"); });
    for work in [waiting, retrying] {
        assert::throws(|| wait::with_deadline(0.05, work), "deadline.reached");
    }
}

fn test_m9_a_deadline_is_given_back_after_an_error_and_never_extended() {
    wait::with_deadline(50, || {
        assert::throws(|| wait::with_deadline(10, || { throw "oops" }));
        assert_seconds(50.0 - wait::remaining(), 0.0, 0.01);
        assert::is_true(wait::with_deadline(60, || wait::remaining()) <= 50.0);
        assert::is_true(wait::clamp(60) <= 50.0 && wait::clamp(1) == 1.0);
    });
    assert::throws(|| wait::with_deadline(0, || 1), "argument.invalid");
}

fn test_retries_end_with_the_first_success_or_a_permanent_error() {
    let tries = 0;
    let value = wait::retry(|| {
        tries += 1;
        if tries < 3 {
            throw errors::of_kind("agency.unreachable", "unauthorized");
        }
        tries * 10
    });
    assert::equal(value, 30);

    let error = assert::throws(|| wait::retry(|| { throw errors::of_kind("agency.type_error", "no integer") }));
    assert::equal(error.kind, "agency.type_error");
    assert::equal(error.context.tries, 1);

    tries = 0;
    let busy = || {
        tries += 1;
        throw errors::of_kind("shop.busy", "later")
    };
    let error = assert::throws(|| wait::retry(busy, #{ kinds: ["shop.busy"], max_tries: 4 }));
    assert::equal(error.context.tries, 4);
    assert::equal(tries, 4);
}

fn test_a_change_in_the_agency_wakes_a_wait_long_before_its_pause_ends() {
    let a = agency::current();
    a.set("Test/woken", 0);
    let changes = a.changes("Test/woken");
    assert::is_true(changes.wait(30), "the agency has responded");
    assert::is_false(changes.wait(0.05));

    a.set("Test/other", 1);
    assert::is_false(changes.wait(0.05));

    let begin = time::monotonic();
    a.set("Test/woken", 1);
    assert::is_true(changes.wait(30));
    assert_seconds(time::monotonic() - begin, 0.0, 0.05);
}
