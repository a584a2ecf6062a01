//! `--debug` and `breakpoint()`, in a pseudo-terminal.

use crate::repl::{READY, Repl};
use crate::support::{AGENT, Folder, agencysh_in, assert_contains, assert_in_order, embedded};

fn start(command_line: &str, files: &[(&str, &str)]) -> Repl {
    let folder = Folder::new();
    for (name, text) in files {
        folder.file(name, text);
    }
    let directory = folder.path().to_owned();
    Repl::spawn(folder, |command| {
        command.current_dir(directory).args(command_line.split(' '));
    })
}

fn start_tests(options: &str, script: &str) -> Repl {
    start(
        &format!("test {options}"),
        &[("a_test.rhai", &format!("{script}\n{AGENT}"))],
    )
}

#[test]
fn a_failed_test_pauses_with_its_variables_before_tear_down() {
    let script = r#"
        const BASE = 1000;
        fn twice(n) { n * 2 }
        fn verify(found) { for step in 7..9 { assert::equal(found, step); } }
        fn test_caught() {
            try { verify(1); } catch {}
            assert::throws(|| verify(2), `assert.equal`);
        }
        fn test_fails() {
            let outer = 300;
            let add = |n| n + outer;
            agency::current().set("x", 4711);
            print("printed before");
            verify(20);
        }
        fn tear_down() { agency::current().set("x", 0); }
    "#;
    let mut repl = start_tests("--debug", script);
    assert_in_order(
        &repl.expect(READY),
        &["printed before", "20 is not the expected 7", "paused at this failure"],
    );

    assert_contains(&repl.run("print(global::BASE + outer + found + step)"), "1327");
    assert_contains(&repl.run("twice(add.call(11))"), "622");
    assert_contains(&repl.run(":get x"), "4711");
    assert_contains(&repl.run("twice(agency::get(\"x\"))"), "9422");

    repl.enter(":continue");
    let report = repl.expect("1 passed, 1 failed");
    assert!(
        report.contains("printed before") && !report.contains("1327"),
        "{report}"
    );
    assert_eq!(repl.ended().0, 1);
}

#[test]
fn a_simulation_pauses_at_the_moment_of_the_failure_and_its_timeline_ends_there() {
    let script = r#"fn test_a() {
        let agent = cluster::current().leader();
        agent.kill();
        let failed_at = time::now();
        assert(false);
    }"#;
    let mut repl = start_tests("--debug", script);
    repl.expect(READY);
    assert_contains(&repl.run("time::now() == failed_at"), "true");
    assert!(!repl.run("agent.restart(); time::sleep(20)").contains("error"));

    repl.enter(":continue");
    let report = repl.expect("1 failed");
    assert_in_order(&report, &["kills agent1", "+0.", "fails", "the state after the pause"]);
    assert!(!report.contains("restarts"), "{report}");
}

#[test]
fn hooks_timeouts_and_other_errors_pause_until_the_user_exits() {
    let script = r#"
        fn set_up(name) { let mark = 101; assert(name != "test_a"); }
        fn test_a() {}
        fn test_b() { let mark = 102; time::sleep(60); }
        fn test_c() { test::skip("no pause"); }
        fn test_d() { let mark = 103; [1][5]; }
        fn test_e() { throw "no pause"; }
    "#;
    let mut repl = start_tests("--debug --test-timeout 30", script);
    for (doubled, command) in [("202", ":continue"), ("204", ":continue"), ("206", "exit(0)")] {
        repl.expect(READY);
        assert_contains(&repl.run("mark * 2"), doubled);
        repl.enter(command);
    }
    assert_eq!(repl.ended().0, 1);
}

#[test]
fn a_script_pauses_in_the_module_that_has_failed() {
    let files = [
        (
            "a.rhai",
            r#"import "lib" as lib; for n in [500] { lib::verify(n + 1); }"#,
        ),
        (
            "lib.rhai",
            r#"import "other" as other; fn verify(found) { assert(found == 0); }"#,
        ),
        ("other.rhai", "fn ten() { 10 }"),
    ];
    let mut repl = start("run --debug a.rhai", &files);
    repl.expect(READY);
    assert_contains(&repl.run("n + found + other::ten()"), "1011");
    repl.press_control('d');
    assert_eq!(repl.ended().0, 1);

    assert_eq!(start("run a.rhai", &files).ended().0, 1);
    assert_eq!(start("run --debug a.rhai", &[("a.rhai", "let")]).ended().0, 1);
}

#[test]
fn a_javascript_suite_pauses_under_both_commands() {
    let suite = r#"
        const jsunity = require("jsunity");
        jsunity.run(function suite() {
            return { testA() { const doc = { coins: 321 }; assertEqual(4, doc.coins); } };
        });
        return jsunity.done();
    "#;
    for command in ["run", "test"] {
        let mut repl = start(&format!("{command} --debug --simulated=1,0,0 a.js"), &[("a.js", suite)]);
        repl.expect(READY);
        assert_contains(&repl.run("doc.coins * 2"), "642");
        repl.enter(":continue");
        assert_eq!(repl.ended().0, 1);
    }
}

#[test]
fn a_breakpoint_has_copies_and_survives_ctrl_c() {
    let script = "let breakpoint = 40; let add = |n| n + breakpoint;
        for n in 1..9 { breakpoint(); print(`sum ${add.call(n)}`); }";
    let mut repl = start("run a.rhai", &[("a.rhai", script)]);
    assert_contains(&repl.expect(READY), "paused at a breakpoint in a.rhai:2");
    assert_contains(&repl.run("n = 700; breakpoint(); add.call(n)"), "740");

    repl.enter("print(111 * 3); time::sleep(600)");
    repl.expect("333");
    repl.press_control('c');
    repl.expect(READY);
    assert_contains(&repl.run(":continue"), "sum 41");

    repl.enter("exit");
    assert!(!repl.expect("interrupted").contains("sum 42"));
    assert_eq!(repl.ended().0, 130);
}

#[test]
fn a_breakpoint_in_a_task_pauses_the_others_and_their_deadlines() {
    let script = "let other = || time::with_deadline(9, || { time::sleep(5); print(111 * 3); time::sleep(1); });
        task::all([other, || { let own = 111; time::sleep(1); breakpoint(); }]);";
    let mut repl = start("run --simulated=1,0,0 a.rhai", &[("a.rhai", script)]);
    repl.expect(READY);
    let output = repl.run("task::all([|| time::sleep(20)]); own * 2");
    assert!(output.contains("222") && !output.contains("333"), "{output}");

    repl.enter(":continue");
    repl.expect("333");
    assert_eq!(repl.ended().0, 0);
}

#[test]
fn ctrl_c_at_a_pause_discards_the_waiting_lines() {
    let mut repl = start(
        "run a.rhai",
        &[(
            "a.rhai",
            "let ran = cell::create(1000); breakpoint(); print(ran.get() + 1);",
        )],
    );
    repl.enter("print(`begin ${1}`); time::sleep(600)\rran.set(2000)");
    repl.expect("begin 1");
    repl.press_control('c');
    repl.expect(READY);

    repl.enter(":continue");
    repl.expect("1001");
    assert_eq!(repl.ended().0, 0);
}

#[test]
fn the_debugger_statement_is_a_breakpoint() {
    let script = "function triple(n) {
            const result = n * 3;
            debugger;
            return result;
        }
        print([111].map(triple)[0] + 1);";
    let mut repl = start("run --simulated=1,0,0 a.js", &[("a.js", script)]);
    assert_contains(&repl.expect(READY), "paused at a breakpoint in a.js:3");
    assert_contains(&repl.run("result + n"), "444");

    repl.enter(":continue");
    repl.expect("334");
    assert_eq!(repl.ended().0, 0);
}

#[test]
fn a_final_debugger_statement_pauses_and_keeps_the_value_of_eval() {
    let script = r#"print(eval("111; debugger") * 3);"#;
    let mut repl = start("run --simulated=1,0,0 a.js", &[("a.js", script)]);
    assert_contains(&repl.expect(READY), "paused at a breakpoint");

    repl.enter(":continue");
    repl.expect("333");
    assert_eq!(repl.ended().0, 0);
}

#[test]
fn timeouts_do_not_count_a_pause_but_apply_after_it() {
    let script = "fn test_a() { breakpoint(); time::sleep(20); print(111 * 3); time::sleep(20); }";
    let mut repl = start_tests("--test-timeout 30", script);
    repl.expect(READY);
    assert_contains(&repl.run("time::sleep(40); 111 * 2"), "222");
    repl.enter(":continue");
    let report = repl.expect("1 failed");
    assert_contains(&report, "longer than 30 s");
    assert_contains(&report, "333\r");

    let mut repl = start(
        "run --deadline 2 a.rhai",
        &[("a.rhai", "breakpoint(); time::sleep(0.01);")],
    );
    repl.expect(READY);
    repl.run("time::sleep(2.1)");
    repl.enter(":continue");
    assert_eq!(repl.ended().0, 0);
}

#[test]
fn reading_variables_leaves_the_run_of_a_seed_as_it_is_without_a_terminal() {
    let script = r#"
        fn cluster() { #{ agents: 3, dbservers: 0, coordinators: 0 } }
        fn test_a() {
            let leader = cluster::current().leader();
            let numbers = [random::float()];
            breakpoint();
            let start = time::now();
            let rounds = 0;
            while time::now() == start { rounds += 1; }
            leader.kill();
            agency::current().set("x", 1);
            print(`<<${rounds} ${time::now()} ${random::float()} ${cluster::current().leader().name}>>`);
        }
    "#;
    let mut repl = start("test --debug --seed 5 --show-output", &[("a_test.rhai", script)]);
    repl.expect(READY);
    for entry in ["leader", "numbers", ":vars"] {
        assert!(!repl.run(entry).contains("error"));
    }
    repl.enter(":continue");
    repl.expect("<<");
    let paused = repl.expect(">>");
    let (code, folder) = repl.ended();
    assert_eq!(code, 0);

    let plain = agencysh_in(&folder, &["test", "--seed", "5", "--show-output"]);
    assert_contains(&plain.stdout, &format!("<<{paused}>>"));
}

#[test]
fn nothing_pauses_without_a_terminal() {
    let folder = Folder::new();
    folder.file("a.rhai", "breakpoint(); assert::equal(1, 2);");
    let output = agencysh_in(&folder, &["run", "--debug", "a.rhai"]);
    assert_in_order(&output.stderr, &["--debug opens no REPL", "1 is not the expected 2"]);
    assert!(!output.stderr.contains("paused at"));
}

#[test]
fn every_spelling_of_a_breakpoint_has_the_variables() {
    let script = "let n = 111; breakpoint(); breakpoint( ); breakpoint(/* here */) ?? 1;
        breakpoint!(); breakpoint().type_of();";
    let mut repl = start("run a.rhai", &[("a.rhai", script)]);
    for _ in 0..5 {
        repl.expect(READY);
        assert_contains(&repl.run("n * 3"), "333");
        repl.enter(":continue");
    }
    assert_eq!(repl.ended().0, 0);
}

#[test]
fn entries_at_a_breakpoint_are_not_steps_of_the_test() {
    let script = "fn test_a() { let agent = cluster::current().leader(); breakpoint(); agent.restart(); throw 1; }";
    let mut repl = start_tests("--seed 5", script);
    repl.expect(READY);
    assert!(!repl.run("agent.kill()").contains("error"));
    repl.enter(":continue");
    let report = repl.expect("1 failed");
    assert!(
        report.contains("restarts agent1") && !report.contains("kills"),
        "{report}"
    );
}

#[test]
fn the_duration_of_a_test_leaves_out_a_pause() {
    let mut repl = start_tests("--embedded --report junit=out.xml", "fn test_a() { breakpoint(); }");
    repl.expect(READY);
    repl.run("time::sleep(1)");
    repl.enter(":continue");
    let report = std::fs::read_to_string(repl.ended().1.path_of("out.xml")).unwrap();
    let test = report.lines().find(|line| line.contains("<testcase")).unwrap();
    assert_contains(test, "time=\"0.");
}

#[test]
fn a_pause_names_its_test_its_seed_and_the_command_that_ends_it() {
    let mut repl = start_tests("--debug --seed 5", "fn test_a() { breakpoint(); assert(false); }");
    assert_contains(&repl.expect(READY), "a_test.rhai:1, in test_a, with seed 5");
    for entry in ["continue", "c", ":c"] {
        assert_contains(&repl.run(entry), "did you mean `:continue`?");
    }
    repl.run("let c = 111 * 3;");
    assert_contains(&repl.run("c"), "333");
    assert_contains(&repl.run(":continue"), "this failure, in test_a, with seed 5");
}

#[test]
fn a_pause_says_why_it_has_no_variables() {
    let mut repl = start(
        "run --debug a.rhai",
        &[("a.rhai", "for i in 0..3 { let y = [1]; y[i]; }")],
    );
    repl.expect(READY);
    assert_contains(&repl.run(":vars"), "the failed statement has no call");
}

#[test]
fn a_handle_prints_with_its_state_outside_of_a_simulation() {
    let mut repl = start_tests(
        "--embedded",
        "fn test_a() { let agent = cluster::current().leader(); breakpoint(); }",
    );
    repl.expect(READY);
    assert_contains(&repl.run("agent"), "running");
}

#[test]
fn a_look_at_another_cluster_does_not_take_the_paused_code_there() {
    let [first, second] = [embedded(1, 1, 1), embedded(1, 1, 1)];
    let [target, elsewhere] = [&first, &second].map(|cluster| cluster.find("coordinator1").unwrap().url);
    let test = "fn test_a() { assert(false); } fn tear_down() { db::create(`orders`); }";
    let script = "db::collections(); breakpoint(); db::create(`orders`);";

    for (command, name, code) in [("test", "a_test.rhai", test), ("run", "a.rhai", script)] {
        let mut repl = start(
            &format!("--endpoint {target} {command} --debug {name}"),
            &[(name, code)],
        );
        repl.expect(READY);
        repl.run(&format!("arango::reconnect(`{elsewhere}`);"));
        repl.enter(":continue");
        repl.expect("a pause has ended on another cluster");
        repl.expect(READY);
        repl.enter("exit");
        assert_ne!(repl.ended().0, 0);
    }
}
