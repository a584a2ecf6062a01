//! Runs in simulated time: `--simulated`, `--seed`, and `test` with its default backend.

use crate::support::{AGENT, Folder, ProgramOutput, agencysh, agencysh_in, assert_contains, output_of, program, test};

/// Prints the log of the agency after the failure of a DB-server and the loss of the leader.
const FAILOVER: &str = r#"
    let servers = cluster::current();
    let agency = agency::current();

    let lost = servers.find("dbserver1");
    lost.kill();
    agency.wait_until(`Supervision/Health/${lost.id}/Status`, |status| status == "FAILED", #{ timeout: 15 });

    servers.find(agency.leader()).kill();
    print(agency.leader(), time::now(), json::stringify(agency.state().log));
"#;

/// Runs code that must succeed, and returns its output.
#[track_caller]
fn eval(options: &[&str], code: &str) -> String {
    let result = agencysh(&[options, &["eval", code]].concat());
    assert_eq!((result.code, &*result.stderr), (Some(0), ""), "{options:?}");
    result.stdout
}

/// The only command after "to repeat with the same seed:".
#[track_caller]
fn command_to_repeat(result: &ProgramOutput) -> Vec<String> {
    let commands = result.stdout.split_once("\nto repeat with the same seed:\n");
    let (_, commands) = commands.unwrap_or_else(|| panic!("{result:?}"));
    let commands: Vec<&str> = commands.lines().take_while(|line| !line.is_empty()).collect();
    assert_eq!(commands.len(), 1, "{result:?}");
    shlex::split(commands[0]).unwrap()
}

fn errors(result: &ProgramOutput) -> Vec<&str> {
    result.stdout.lines().filter(|line| line.contains("error[")).collect()
}

#[test]
fn the_option_takes_the_numbers_of_servers() {
    let code = r#"let servers = cluster::current();
        print(servers.backend);
        for server in servers.servers() { print(server.name); }"#;

    for (option, expected) in [
        ("--simulated", "simulated agent1 agent2 agent3 "),
        (
            "--simulated=1,2,1",
            "simulated agent1 dbserver1 dbserver2 coordinator1 ",
        ),
    ] {
        assert_eq!(eval(&[option], code).replace('\n', " "), expected);
    }
}

#[test]
fn invalid_options_are_usage_errors() {
    for (args, part) in [
        (&["--simulated=2", "eval", "1"][..], "must be odd"),
        (&["--simulated", "--embedded", "eval", "1"], "cannot be used with"),
        (&["--simulated", "--seed", "x", "eval", "1"], "invalid value 'x'"),
        (&["test", "--seeds", "0"], "invalid value '0'"),
        (
            &["test", "--backend", "simulated", "--arangod", "x"],
            "cannot be used with --arangod",
        ),
    ] {
        let result = agencysh(args);
        assert_eq!(result.code, Some(2), "{args:?}: {result:?}");
        assert!(
            result.stderr.contains(part) && !result.stderr.contains("repeats"),
            "{result:?}"
        );
    }
}

#[test]
fn the_same_seed_gives_the_same_output_and_agency_log() {
    let run = |seed: &str| eval(&["--simulated=3,2,1", "--seed", seed], FAILOVER);
    let first = run("7");
    assert!(first.contains("FAILED"), "the log lacks the failure");

    assert!(run("7") == first, "two runs with one seed differ");
    assert!(run("8") != first, "two seeds give the same run");
}

/// Checks that the command in the note of a failed `run` fails with the same error.
#[track_caller]
fn assert_run_is_repeated(first: &ProgramOutput) {
    let (error, command) = first
        .stderr
        .split_once("note: to repeat with the same seed: agencysh ")
        .unwrap();
    let words = shlex::split(command).unwrap();
    let again = with_random_seed(&Folder::new(), &words.iter().map(String::as_str).collect::<Vec<_>>());
    let note = format!(
        "note: the same command with `--seed {}` generates the same random numbers\n",
        words[1]
    );
    assert_eq!(again.stderr, format!("{error}{note}"));
}

#[test]
fn a_failed_run_that_has_drawn_numbers_names_its_seed_without_a_simulation() {
    let folder = Folder::new();
    let script = folder.file("a.rhai", "throw random::digits(20);");
    assert_run_is_repeated(&agencysh(&["run", "--embedded=1", &script]));
    assert_run_is_repeated(&agencysh(&[&script]));
}

#[test]
fn the_note_on_the_seed_leaves_out_the_arguments_of_the_script() {
    let folder = Folder::new();
    let script = folder.file("a.rhai", "throw random::digits(20);");
    for args in [
        &["run", "--embedded=1", &script, "walnut"][..],
        &[&script, "--", "--key=walnut"],
        &["run", "--", &script, "walnut", "--", "walnut"],
    ] {
        let stderr = agencysh(args).stderr;
        assert!(!stderr.contains("walnut"), "{stderr}");
        assert!(stderr.contains("a.rhai\nnote: add the script's arguments"), "{stderr}");
    }
}

#[test]
fn a_seed_gives_a_test_the_same_numbers_on_every_backend_and_alone() {
    let folder = Folder::new();
    let script = "fn test_a() { random::seed(1); random::float(); }\nfn test_b() { throw random::digits(20); }";
    folder.file("a_test.rhai", format!("{AGENT}{script}"));

    let first = test(&folder, &["--no-dump", "--backend=embedded"]);
    let command = command_to_repeat(&first);
    let words: Vec<&str> = command.iter().map(String::as_str).collect();
    assert_eq!(words[3..6], ["--backend=embedded", "a_test.rhai::test_b", "--seed"]);
    assert_eq!(errors(&with_random_seed(&folder, &words[1..])), errors(&first));

    let simulated = test(&folder, &["--no-dump", "--jobs=1", "--seeds=2", "--seed", words[6]]);
    assert_eq!(errors(&simulated)[0], errors(&first)[0]);
    assert_ne!(errors(&simulated)[1], errors(&first)[0]);
}

#[test]
fn every_report_names_the_seed() {
    let folder = Folder::new();
    folder.file("a_test.rhai", format!("{AGENT}fn test_a() {{ throw 1; }}"));
    for (format, part) in [
        ("junit", r#"<property name="seed" value="71"/>"#),
        ("github", "%0Aseed: 71\n"),
        ("jsonl", r#""failed_seeds":[71]"#),
    ] {
        assert_contains(
            &test(&folder, &["--no-dump", "--seed=71", "--report", format]).stdout,
            part,
        );
    }
}

#[test]
fn an_error_in_the_source_gets_no_note_about_seeds() {
    let folder = Folder::new();
    for (name, text) in [
        ("syntax.rhai", "let x = ;"),
        ("variable.rhai", "print(none);"),
        ("function.rhai", "none(1);"),
        ("import.rhai", r#"import "none" as none;"#),
        ("syntax.js", "let x = ;"),
        ("require.js", "require('none');"),
    ] {
        let script = folder.file(name, text);
        for result in [agencysh(&["run", "--simulated", &script]), test(&folder, &[name])] {
            assert_eq!(result.code, Some(1), "{result:?}");
            assert!(
                !result.stdout.contains("--seed") && !result.stderr.contains("--seed"),
                "{result:?}"
            );
        }
    }
}

#[test]
fn an_error_in_generated_code_names_the_seed() {
    let folder = Folder::new();
    let script = folder.file("a.rhai", "eval(`let ${random::digits(5)}`);");
    assert_run_is_repeated(&agencysh(&["run", "--simulated", &script]));
}

#[test]
fn a_failed_run_names_the_seed_that_repeats_it() {
    let folder = Folder::new();
    let script = folder.file("a.rhai", "throw agency::current().leader().id;");
    let first = agencysh(&["run", "--simulated", &script]);
    assert_eq!(first.code, Some(1), "{first:?}");

    assert_run_is_repeated(&first);

    assert!(!agencysh(&["run", "--embedded=1", &script]).stderr.contains("--seed"));
}

#[test]
fn tests_are_simulated_unless_file_or_option_choose_another_backend() {
    let folder = Folder::new();
    let script = "fn test_a() { throw `on ${cluster::current().backend}`; }";
    folder.file("a_test.rhai", format!("{AGENT}{script}"));
    let embedded = r#"fn cluster() { #{ agents: 1, backend: "embedded" } }"#;
    folder.file("b_test.rhai", format!("{embedded}{script}"));

    for (args, backend) in [
        (&["a_test.rhai"][..], "simulated"),
        (&["a_test.rhai", "--backend", "embedded"], "embedded"),
        (&["b_test.rhai"], "embedded"),
        (&["b_test.rhai", "--backend", "simulated"], "simulated"),
    ] {
        let result = test(&folder, &[args, &["--no-dump"]].concat());
        assert_eq!(errors(&result), [format!("    error[script.thrown]: on {backend}")]);
    }
}

#[test]
fn the_command_after_a_failed_test_fails_in_the_same_way() {
    let folder = Folder::new();
    let script = "fn test_before() { time::sleep(1); }
        fn test_a() { throw `${agency::current().leader().id} leads at ${time::now()}`; }";
    folder.file("my tests/a_test.rhai", script);
    folder.file("my tests/b_test.rhai", format!("{AGENT}fn test_b() {{}}"));
    let first = test(&folder, &["my tests", "--no-dump"]);
    assert_eq!((first.code, errors(&first).len()), (Some(1), 1), "{first:?}");

    let command = command_to_repeat(&first);
    let words: Vec<&str> = command.iter().map(String::as_str).collect();
    assert_eq!(
        words[..5],
        ["agencysh", "test", "--no-dump", "my tests/a_test.rhai", "--seed"]
    );

    let again = agencysh_in(&folder, &words[1..]);
    assert_eq!((again.code, errors(&again)), (Some(1), errors(&first)));
    assert_eq!(command_to_repeat(&again), command);
}

#[test]
fn fail_fast_stops_at_the_first_seed_that_fails() {
    let folder = Folder::new();
    let script = "fn test_a() { assert(cluster::current().seed != 3); }";
    folder.file("a_test.rhai", format!("{AGENT}{script}"));

    let result = test(
        &folder,
        &["--no-dump", "--fail-fast", "--jobs=1", "--seed=1", "--seeds=50"],
    );
    assert_eq!(result.code, Some(1), "{result:?}");
    assert_contains(&result.stdout, "1 of 50 seeds failed, 2 passed, 47 skipped");
    assert_contains(&result.stdout, "stopped at the first failure");

    let args = ["--no-dump", "--fail-fast", "--jobs=1", "a_test.rhai", "--seed", "3"];
    assert_eq!(command_to_repeat(&result)[2..], args);
}

#[test]
fn all_seeds_run_after_one_has_failed() {
    let folder = Folder::new();
    let script =
        r#"fn test_a() { fs::write(`seed${cluster::current().seed}`, ""); assert(cluster::current().seed != 5); }"#;
    folder.file("a_test.rhai", format!("{AGENT}{script}"));

    let result = test(&folder, &["--seed", "5", "--seeds", "3"]);
    assert_eq!(result.code, Some(1), "{result:?}");
    assert_contains(&result.stdout, "FAILED  a_test.rhai::test_a (seed 5)");
    assert_contains(
        &result.stdout,
        "1 of 3 seeds failed, 2 passed\n3 tests: 2 passed, 1 failed",
    );

    let has_run = |seed: &u32| folder.path().join(format!("seed{seed}")).exists();
    assert_eq!(Vec::from_iter((0..10).filter(has_run)), [5, 6, 7]);
}

#[test]
fn the_timeout_of_a_test_is_virtual_time() {
    let folder = Folder::new();
    let script = "fn test_a() { time::sleep(59); }\nfn test_b() { time::sleep(61); }";
    folder.file("a_test.rhai", format!("{AGENT}{script}"));

    let result = test(&folder, &["--no-dump", "--test-timeout", "60"]);
    assert_eq!(result.code, Some(1), "{result:?}");
    for part in ["ok      a_test.rhai::test_a", "error[test.timeout]: test_b took longer"] {
        assert!(result.stdout.contains(part), "{part}: {}", result.stdout);
    }
}

#[test]
fn the_deadline_of_all_tests_is_real_time() {
    let folder = Folder::new();
    folder.file("a_test.rhai", format!("{AGENT}fn test_a() {{ time::sleep(100); }}"));
    let result = test(&folder, &["--deadline", "50"]);
    assert_eq!(result.code, Some(0), "{result:?}");

    folder.file(
        "a_test.rhai",
        format!("{AGENT}fn test_a() {{ time::sleep(100000000); }}"),
    );
    let result = test(
        &folder,
        &["--no-dump", "--deadline", "1", "--test-timeout", "200000000"],
    );
    assert_eq!(result.code, Some(124), "{result:?}");
    assert_contains(&result.stdout, "stopped by the deadline");
}

#[test]
fn a_test_that_starts_a_process_is_told_the_other_backends() {
    let folder = Folder::new();
    folder.file(
        "a_test.rhai",
        format!(r#"{AGENT}fn test_a() {{ process::run("true", []); }}"#),
    );

    let result = test(&folder, &["--no-dump"]);
    assert_eq!(result.code, Some(1), "{result:?}");
    let error = "error[simulation.unsupported]: a simulated run cannot use other processes: \
        choose the backend embedded or processes";
    assert_contains(&result.stdout, error);

    assert_eq!(test(&folder, &["--backend", "embedded"]).code, Some(0));
}

#[test]
fn a_retry_does_not_hide_the_seed_that_fails() {
    let folder = Folder::new();
    let script = r#"fn test_a() {
        if cluster::current().seed == 2 && !fs::exists("failed") { fs::write("failed", ""); throw "once"; }
    }"#;
    folder.file("a_test.rhai", format!("{AGENT}{script}"));

    let result = test(&folder, &["--no-dump", "--seed", "1", "--seeds", "5", "--retries", "1"]);
    assert_contains(&result.stdout, "0 of 5 seeds failed, 4 passed, 1 flaky");
}

#[test]
fn the_command_names_the_tests_that_failed_before() {
    let folder = Folder::new();
    folder.file(
        "a_test.rhai",
        format!("{AGENT}fn test_a() {{}}\nfn test_b() {{ throw 1; }}"),
    );
    test(&folder, &["--no-dump"]);

    let result = test(&folder, &["--no-dump", "--failed", "--filter", "test_*", "--seed", "3"]);
    let expected = ["--no-dump", "a_test.rhai::test_b", "--seed", "3"];
    assert_eq!(command_to_repeat(&result)[2..], expected);
}

#[test]
fn a_suite_for_arangosh_gets_agents_alone_with_an_empty_agency() {
    let folder = Folder::new();
    let suite = r#"const jsunity = require("jsunity");
        jsunity.run(function suite() {
            return { testEmpty: () => assertEqual(instanceManager.agencyMgr.call("read", [["/arango"]]), [{}]) };
        });
        return jsunity.done();"#;
    folder.file("empty.js", suite);

    for backend in ["--simulated=1", "--embedded=1"] {
        let result = agencysh_in(&folder, &["run", backend, "empty.js"]);
        assert!(result.stdout.contains("PASSED testEmpty"), "{result:?}");
    }
    folder.file("agencysh.toml", "[cluster]\nagents = 1\n");
    let result = test(&folder, &["--no-dump", "empty.js"]);
    assert_eq!(result.code, Some(0), "{result:?}");
}

#[test]
fn a_seed_repeats_the_outcomes_of_a_writer() {
    let code = r#"
        import "db" as db;
        let writer = db::create("orders").start_writer(#{ timeout: 0.2 });
        cluster::current().lose_responses("dbserver1", 0.5);
        time::sleep(3);
        let writes = writer.stop();
        assert(writes.acknowledged.len() > 0 && writes.unknown.len() > 0);
        writes
    "#;
    let options = ["--simulated=1,1,1", "--seed", "1"];

    assert_eq!(eval(&options, code), eval(&options, code));
}

#[test]
fn the_printed_schedule_for_a_named_cluster_asks_for_that_cluster() {
    let code = "nemesis::run([], (), #{ cluster: cluster::current() }); assert(false);";
    let failed = agencysh(&["--simulated=1,1,1", "eval", code]);

    assert!(failed.stderr.contains("], (), #{ cluster: CLUSTER });"), "{failed:?}");
}

#[test]
fn a_failure_prints_a_schedule_of_faults_that_can_be_pasted() {
    let run = |code: &str| agencysh(&["--simulated=3,2,1", "eval", code]);
    let failed = run("nemesis::run(nemesis::schedule(#{ count: 2, max_seconds: 1 })); assert(false);");
    let (progress, rest) = failed
        .stderr
        .split_once("note: to repeat these faults, or some of them:\n")
        .unwrap();

    let repeated = run(rest.split_inclusive("]);").next().unwrap());

    let steps = |text: &str| {
        text.lines()
            .filter_map(|line| Some(line.split_once("nemesis: step")?.1))
            .collect::<String>()
    };
    assert_eq!(repeated.code, Some(0), "{repeated:?}");
    assert!(progress.contains("step 2 of 2"), "{failed:?}");
    assert_eq!(steps(&repeated.stderr), steps(progress));
    assert!(!repeated.stderr.contains("to repeat"), "{repeated:?}");
}

#[test]
fn a_file_behind_two_dashes_can_be_repeated() {
    let folder = Folder::new();
    folder.file(
        "-a_test.rhai",
        format!("{AGENT}fn test_a() {{ throw random::digits(20); }}"),
    );

    let first = test(&folder, &["--no-dump", "--", "-a_test.rhai"]);
    let command = command_to_repeat(&first);
    let words: Vec<&str> = command.iter().map(String::as_str).collect();
    assert_eq!(errors(&with_random_seed(&folder, &words[1..])), errors(&first));
}

#[test]
fn the_seed_of_a_simulation_is_fixed_only_for_our_tests() {
    let arguments = ["--simulated=1,0,0", "eval", "cluster::current().seed"];
    assert_eq!(
        agencysh(&arguments).stdout,
        format!("{}\n", agencysh_test_setup::seed())
    );

    let [first, second, third] = [(); 3].map(|()| with_random_seed(&Folder::new(), &arguments).stdout);
    assert!(first != second || second != third, "{first}");
}

/// Runs agencysh as for a user, where two runs agree only if they are given the same seed.
fn with_random_seed(folder: &Folder, arguments: &[&str]) -> ProgramOutput {
    let mut command = program();
    command.current_dir(folder.path()).env_remove("AGENCYSH_TEST_SEED");
    output_of(command.args(arguments))
}
