//! Tasks in simulated time.

fn cluster() { #{ agents: 3, dbservers: 1, coordinators: 2 } }

fn tear_down() { cluster::heal(); agency::remove("T"); }

private fn seconds_of(work) {
    let start = time::monotonic();
    work.call();
    time::monotonic() - start
}

private fn kind_of(work) {
    try { work.call(); } catch (error) { return error.kind; }
    "none"
}

private fn fail_after(seconds) {
    time::sleep(seconds);
    throw errors::of_kind("shop.closed", "closed", #{ day: "Sunday" });
}

fn test_results_are_in_order_and_waits_overlap() {
    let slow = |value| || { time::sleep(5 - value); value };
    let inner = || task::all([2, 3].map(slow));
    assert(seconds_of(|| assert::equal(task::all([slow.call(1), inner]), [1, [2, 3]])) < 4.5);
    assert::equal(task::all([]), []);
}

fn test_bad_arguments_start_no_task() {
    assert::throws(|| task::all([|| agency::set("T/x", 1), 2]), "argument.type");
    let many = [];
    many.pad(5001, || agency::set("T/x", 1));
    assert::throws(|| task::all(many), "limit.tasks");
    assert(!agency::exists("T/x"));
}

fn test_the_first_error_keeps_its_kind_and_names_its_task() {
    let error = assert::throws(|| task::all([|| fail_after(2), || fail_after(1)]), "shop.closed");
    assert::equal([error.message, error.context], ["closed", #{ day: "Sunday", task: 2 }]);

    let others = [
        [|| throw "text", "script.thrown"],
        [|| throw #{ kind: "own", size: 3 }, "own"],
        [|| [][1], "script.failed"],
        [|| json::parse("{}").size, "script.unknown_key"],
        [|| assert(false), "assert.is_true"],
        [|| task::all([|| 1, || 2, || fail_after(0)]), "shop.closed"],
    ];
    for other in others {
        assert::equal(assert::throws(|| task::all([|| 1, other[0]]), other[1]).context.task, 2);
    }
}

fn test_an_error_stays_the_first_while_its_task_cleans_up() {
    for early in [|| throw "early", || assert(false, "early"), || task::all([|| throw "early"])] {
        let slow = || errors::finally(early, || time::sleep(5));
        for later in [|| fail_after(1), || { time::sleep(1); test::skip("later"); }] {
            try { task::all([later, slow]); } catch (error) {
                assert(error.message.starts_with("early") && error.context.task == 2);
                continue;
            }
            assert(false);
        }
    }
    let both = || task::all([|| errors::finally(|| throw "early", || time::sleep(5)), || fail_after(1)]);
    assert::equal(assert::throws(both, "script.thrown").message, "early; in task 2: closed");
}

fn test_a_skip_does_not_hide_a_failed_cleanup() {
    let stuck = || errors::finally(|| time::sleep(9), || throw "stuck");
    assert::throws(|| task::all([stuck, || { time::sleep(1); test::skip("no"); }]), "cleanup.failed");
}

fn test_cancellation_cannot_be_caught_and_cleanups_run_together_to_their_end() {
    let seen = cell::create([]);
    let note = |text| seen.modify(|| this.push(text));
    let guarded = |wait| || errors::finally(wait, || { time::sleep(10); note.call("clean"); });
    let tasks = [
        guarded.call(|| time::sleep(1000)),
        guarded.call(|| agency::watch("T/never", |value| false)),
        || task::all([guarded.call(|| wait::poll(|| false))]),
        || loop { try { [1].map(|n| time::sleep(1000)); } catch { note.call("caught"); } },
        || fail_after(1),
    ];

    let seconds = seconds_of(|| assert::throws(|| task::all(tasks), "shop.closed"));
    assert::equal(seen.get(), ["clean", "clean", "clean"]);
    assert(seconds > 11 && seconds < 11.5);
}

fn test_the_failed_cleanup_of_a_cancelled_task_is_reported() {
    let stuck = || errors::finally(|| time::sleep(9), || throw "stuck", #{ left_behind: "the door is open" });
    for beside in [stuck, || task::all([stuck])] {
        let error = assert::throws(|| task::all([beside, || fail_after(1)]), "shop.closed");
        assert("the cleanup failed (stuck), so the door is open" in error.context.cleanup);
        assert(error.context.cleanup in error.message);
    }
}

fn test_a_cancelled_task_awaits_its_write_but_not_its_read() {
    agency::set("T/lock", "free");
    cluster::servers("coordinator").for_each(|| cluster::delay(this, 2));
    let write = || errors::finally(|| db::create_database("late"), || db::drop_database("late"));
    assert::throws(|| task::all([write, || fail_after(0.5)]), "shop.closed");
    assert(seconds_of(|| kind_of(|| task::all([|| arango::version(), || fail_after(0.5)]))) < 1);

    cluster::heal();
    assert::equal(db::databases(), ["_system"]);
}

fn test_an_unknown_outcome_is_reported_although_the_task_catches_errors() {
    agency::set("T/x", 0);
    let agents = cluster::servers("agent");
    agents.for_each(|| this.suspend());
    let write = || { try { agency::set("T/x", 1, #{ timeout: 3 }); } catch {} };
    let error = assert::throws(|| task::all([write, || fail_after(0.5)]), "shop.closed");
    agents.for_each(|| this.resume());
    assert("in task 1: unknown outcome of a write; its client ids" in error.message);
}

fn test_captured_variables_are_constant_copies() {
    agency::set("T/x", 1);
    let keys = ["T/x", "T/x"];
    let read = || keys.map(|key| agency::get(key));
    assert::equal(task::all([read, || read.call()]), [[1, 1], [1, 1]]);

    let count = 0;
    let shop = #{ orders: [1] };
    let changes = [
        || count += 1,
        || { count = 2; },
        || keys.push("y"),
        || { keys += ["y"]; },
        || { keys[0] = "y"; },
        || keys.sort(),
        || { shop.open = true; },
        || shop.orders.push(2),
        || shop.orders.for_each(|| this += 1),
        || shop.remove("orders"),
    ];
    for change in changes {
        assert("cell::create" in assert::throws(|| task::all([change]), "script.failed").message);
    }
}

fn test_a_request_inside_modify_is_atomic() {
    agency::set("T/step", 1);
    let total = cell::create(0);
    let add = || total.modify(|| { let before = this; this = before + agency::get("T/step"); });
    task::all([add, add, add]);
    assert::equal(total.get(), 3);
}

fn test_deadlines_timeouts_and_backoff_belong_to_one_task() {
    let before = wait::set_backoff(#{});
    let kinds = task::all([
        || kind_of(|| wait::poll(|| false, #{ timeout: 1 })),
        || kind_of(|| { time::set_deadline(0.5); time::sleep(5); time::sleep(5); }),
        || kind_of(|| { wait::set_backoff(#{ max: 77 }); time::sleep(3); agency::get("T") }),
    ]);
    assert::equal(kinds, ["wait.timeout", "deadline.script", "none"]);
    assert::equal(wait::set_backoff(#{}), before);
    assert::throws(|| time::with_deadline(1, || task::all([|| wait::poll(|| false)])), "deadline.script");
}

fn test_each_task_has_its_own_server_and_database() {
    let own = arango::endpoint();
    let servers = cluster::servers("coordinator");
    let seen = task::all([0, 1, 0].map(|server, index| || {
        arango::reconnect(servers[server].endpoint);
        arango::set_database(`db${index}`);
        time::sleep(1);
        [arango::endpoint() == servers[server].endpoint, arango::database()]
    }));
    assert::equal(seen, [[true, "db0"], [true, "db1"], [true, "db2"]]);
    assert::equal([arango::endpoint(), arango::database()], [own, "_system"]);
}

fn test_the_collections_of_tasks_belong_to_one_cluster() {
    let made = task::all(["left", "right"].map(|name| || db::create(name)));
    db::query("FOR a IN @@a FOR b IN @@b RETURN 1", #{ "@a": made[0], "@b": made[1] });
    made.for_each(|| this.drop());
}

fn test_the_random_numbers_of_a_task_do_not_depend_on_the_others() {
    let draw = |pause| {
        random::seed(1);
        task::all([|| { time::sleep(1); random::float() }, || { time::sleep(pause); random::float() }])
    };
    let numbers = draw.call(0);
    assert::equal(draw.call(2), numbers);
    assert(numbers[0] != numbers[1] && task::all([|| random::float()])[0] !in numbers);
}

fn test_output_and_the_comparisons_of_waits_belong_to_one_task() {
    let say = |word| || term::capture(|| for round in 0..2 { print(word); time::sleep(1); });
    assert::equal(task::all(["a", "b"].map(say)), ["a\na\n", "b\nb\n"]);

    let wait_for = |number| || {
        let never = || wait::poll(|| number == 0 || { time::sleep(0.1); false }, #{ timeout: 1 });
        assert::throws(never, "wait.timeout").message
    };
    let messages = task::all([111, 222].map(wait_for));
    assert("111" in messages[0] && "222" !in messages[0] && "222" in messages[1] && "111" !in messages[1]);
}

fn test_actions_take_turns_while_other_tasks_go_on() {
    let server = cluster::find("dbserver1");
    let is_done = cell::create(false);
    let results = task::all([
        || { let rounds = 0; while !is_done.get() { server.restart(); rounds += 1; } rounds },
        || { time::sleep(0.2); server.restart(); is_done.set(true); },
        || { let reads = 0; while !is_done.get() { agency::get("T"); reads += 1; } reads },
    ]);
    assert(results[0] > 0 && results[2] > 1);
    server.wait_until_healthy();
}

fn test_a_sleep_of_zero_lets_others_run() {
    let is_set = cell::create(false);
    task::all([|| while !is_set.get() { time::sleep(0); }, || is_set.set(true)]);
}

fn test_a_task_that_only_returns_its_work_fails() {
    let client = |name| || agency::push("T/owners", name);
    let error = assert::throws(|| task::all([|| 1, || client.call("Ada")]), "test.unused_predicate");
    assert::equal(error.context.task, 2);
    assert::equal(task::all([|| [client]])[0].len(), 1);
}

fn test_other_work_whose_result_is_dropped_fails_in_the_same_way() {
    let work = || || agency::remove("T");
    assert::throws(|| errors::finally(|| 1, work), "test.unused_predicate");
    assert::throws(|| assert::soft(work), "test.unused_predicate");
    let pause = #{ fault: "suspend", server: "coordinator1", seconds: 1 };
    assert::throws(|| nemesis::run([pause], work), "test.unused_predicate");
}
