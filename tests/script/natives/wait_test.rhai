//! The results and errors of waits (agency-manager.md). Their timing is tested in `tests/script/waits.rs`.

fn cluster() { #{ agents: 1 } }

/// Returns a function that throws `error` at its first call, and returns `result` from then on.
private fn failing_once(error, result) {
    let calls = 0;
    || {
        calls += 1;
        if calls == 1 { throw error; }
        result
    }
}

/// Spec: M4
fn test_only_true_ends_a_wait_and_a_timeout_tells_what_was_seen() {
    for seen in [false, (), 1, "true", [true], #{ term: 2 }, cluster::current().leader()] {
        let error = assert::throws(|| wait::poll(|| seen, #{ timeout: 0.1, label: "a leader" }), "wait.timeout");
        assert::equal([error.context.reason], [seen]);
        assert::contains(error.message, "waiting for a leader; last seen: ");
    }
}

/// Spec: M6
fn test_only_temporary_errors_are_waited_out() {
    let error = |kind, status| errors::of_kind(kind, "no") + #{ code: status };

    for temporary in [error.call("agency.no_leader", ()), error.call("arango.error", 503)] {
        assert::equal(wait::retry(failing_once(temporary, 7)), 7);
    }
    let after_a_change = errors::of_kind("agency.no_leader", "no", #{ outcome: "changed" });
    for permanent in [error.call("arango.error", 501), error.call("agency.unknown_outcome", 503), after_a_change] {
        assert::throws(|| wait::poll(failing_once(permanent, true)), permanent.kind);
        assert::equal(wait::retry(failing_once(permanent, 7), #{ kinds: [permanent.kind] }), 7);
    }
}

/// Spec: M8
fn test_a_deadline_that_passes_during_a_check_ends_the_wait() {
    let slow_check = || { time::sleep(1); "not yet" };
    assert::throws(|| time::with_deadline(0.05, || wait::poll(slow_check)), "deadline.script");
}

fn test_wrong_arguments_are_explained() {
    assert::contains(assert::throws(|| wait::poll(1 == 2), "argument.type").message, "write ||");
    for positional in [|| wait::poll(|| true, 3), || agency::current().poll(0, 3), || agents::wait_until_ready(3)] {
        assert::contains(assert::throws(positional, "argument.type").message, "#{ timeout: 3 }");
    }
    for options in [#{ timeout: 0 }, #{ attempts: 0 }, #{ backoff: #{ factor: 0.5 } }, #{ backoff: #{ initial: 0 } }] {
        assert::throws(|| wait::poll(|| true, options), "argument.invalid");
    }
}

fn test_a_watched_change_ends_the_pause() {
    let agency = agency::current();
    let count_up = || agency.update("Test/tries", |tries| (tries ?? 0) + 1) == 5;
    wait::poll(count_up, #{ watch: ["Test/tries"], backoff: #{ initial: 1000 } });
}

fn test_only_watched_paths_count_as_changes() {
    let calls = 0;
    let write_elsewhere = || {
        calls += 1;
        agency::current().set("Test/other", calls)
    };
    assert::throws(|| wait::poll(write_elsewhere, #{ watch: ["Test/watched"], backoff: #{ initial: 9 }, timeout: 1 }));

    // The second call follows the start of the subscription, and the third is at the timeout.
    assert(calls <= 3);
}
