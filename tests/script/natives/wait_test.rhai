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

private fn timeout_of(condition) {
    assert::throws(|| wait::poll(condition, #{ timeout: 0.1 }), "wait.timeout").message
}

private fn has_enough() { 2 + 1 >= 5 }

fn test_a_timeout_shows_the_operands_of_a_comparison() {
    let limit = #{ timeout: 0.1 };
    agency::set("Compared", ["a", "b"]);
    let in_variable = || "c" in agency::get("Compared");

    for expected in [
        [|| wait::poll(|| agency::get("Compared").len() == 3, limit), "last seen: 2 == 3 is false"],
        [|| wait::poll(|| 1 + 1 == 2 && !(3 + 1 < 5), limit), "last seen: 4 < 5 is true"],
        [|| wait::poll(in_variable, limit), `last seen: "c" in [ "a", "b" ] is false`],
        [|| wait::poll(has_enough, limit), "last seen: 3 >= 5 is false"],
        [|| agency::wait_until("Compared", |list| list.len() > 2, limit), `[ "a", "b" ], so 2 > 2 is false`],
        [|| agency::current().wait_until("Compared", |list| list[0] == "z", limit), `"a" == "z" is false`],
    ] {
        assert::contains(assert::throws(expected[0], "wait.timeout").message, expected[1]);
    }

    // The operands of an earlier call are not mistaken for those of a later wait.
    assert(!in_variable.call());
    assert::contains(timeout_of(|| "nothing yet"), "last seen: nothing yet");
    assert(!timeout_of(|| false).contains(`"c"`));
}

fn test_the_condition_of_a_wait_leaves_the_operands_of_an_assertion_alone() {
    let error = assert::throws(|| assert(1 + 1 == 3 || has_enough()), "assert.is_true");
    assert::equal(error.message, "2 == 3 is false");
}

fn test_noting_the_operands_does_not_change_a_condition() {
    agency::set("Id", "17");

    // An assertion would fail, since only the form of the id differs.
    wait::poll(|| agency::get("Id") != 17 && 17 !in [agency::get("Id")], #{ attempts: 1 });
    wait::poll(|| !(agency::get("Missing") > 5), #{ attempts: 1 });
}

fn test_the_operands_of_a_wait_do_not_reveal_a_secret() {
    let limit = #{ timeout: 0.1 };
    let path = "App/password";
    agency::set("App", #{ password: "hunter2" });

    for waiting in [
        || wait::poll(|| agency::get("App/password") == "other", limit),
        || wait::poll(|| agency::get("App") == #{}, limit),
        || wait::poll(|| { let found = agency::get("App").password; found == "other" }, limit),
        || wait::poll(|| { let found = (); found = agency::get(path); found == "other" }, limit),
        || agency::wait_until("App/password", |found| found == "other", limit),
        || agency::wait_until("App", |app| app.password == "other", limit),
    ] {
        assert(!assert::throws(waiting, "wait.timeout").message.contains("hunter2"));
    }
}

fn test_a_member_of_a_missing_value_means_not_yet() {
    let conditions = [
        |job| job.state == "done", |job| job["state"] == "done", |job| job.len() == 1, |job| "state" in job,
    ];
    for condition in conditions {
        agency::remove("Test/job");
        let finish = || { sleep(1); agency::set("Test/job", #{ state: "done" }); };
        let poll = || wait::poll(|| condition.call(agency::get("Test/job")));
        task::all([finish, poll, || agency::wait_until("Test/job", condition)]);
    }
    agency::remove("Test/job");
}

fn test_a_value_that_never_comes_fails_the_wait_with_the_error_of_its_member() {
    let start = time::monotonic();
    let wait = || wait::poll(|| agency::get("Test/nothing").state == "done", #{ timeout: 2 });
    assert::contains(assert::throws(wait, "script.failed").message, "state");
    assert(time::monotonic() - start >= 2);
}
