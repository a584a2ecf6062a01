//! Script tests as a test target of Cargo.

use agencysh::TestOptions;
use agencysh::{Harness, Host, Permissions};

const SCRIPT: &str = "
    fn test_one() { print(\"hello\"); }
    fn test_two() {
        throw \"broken\";
    }
    fn test_three() { test::skip(\"not today\"); }
";

struct Scripts(tempfile::TempDir);

impl Scripts {
    fn new(files: &[(&str, &str)]) -> Self {
        let folder = tempfile::tempdir().unwrap();
        for (name, text) in files {
            let path = folder.path().join(name);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
        }
        Self(folder)
    }

    /// Runs a command of the program in the directory, and returns its exit code and all its output.
    fn command(&self, command: &str) -> (i32, String) {
        let mut program = std::process::Command::new(env!("CARGO_BIN_EXE_agencysh"));
        let output = program.arg(command).current_dir(self.0.path()).output().unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        (output.status.code().unwrap(), text)
    }

    /// Returns the exit code and the output.
    fn run(&self, args: &[&str]) -> (u8, String) {
        let mut output = Vec::new();
        let args = args.iter().map(ToString::to_string);
        let code = Harness::new(self.0.path()).host(Host::builder()).run(args, &mut output);
        (code, String::from_utf8(output).unwrap())
    }
}

#[test]
fn each_function_is_a_test_with_a_result() {
    let scripts = Scripts::new(&[("a_test.rhai", SCRIPT)]);
    let (code, output) = scripts.run(&[]);
    assert_eq!(code, 101, "{output}");
    assert!(output.starts_with("\nrunning 3 tests\n"), "{output}");

    for line in [
        "test a_test.rhai::test_one ... ok\n",
        "test a_test.rhai::test_two ... FAILED\n",
        "test a_test.rhai::test_three ... ignored, not today\n",
        "a_test.rhai:4:9\n",
        "to repeat a_test.rhai with the same seed, set AGENCYSH_SEED=",
        "test result: FAILED. 1 passed; 1 failed; 1 ignored; 0 measured; 0 filtered out",
    ] {
        assert!(output.contains(line), "{line}: {output}");
    }

    assert!(!output.contains("hello"), "passed tests have no output: {output}");
    assert!(scripts.run(&["--nocapture"]).1.contains("    hello\n"));
}

#[test]
fn an_unsupported_test_counts_as_failed_unless_it_is_allowed() {
    let script = r#"fn cluster() { #{ agents: 1 } }
        fn test_a() { cluster::current().leader().request("PUT", "/_admin/debug/failat/x"); }"#;
    let scripts = Scripts::new(&[("a_test.rhai", script)]);

    // Either run fails, because nothing passes.
    for (options, verdict, totals) in [
        (
            TestOptions::default(),
            "... UNSUPPORTED",
            "0 passed; 1 failed; 0 ignored",
        ),
        (
            TestOptions::default().allow_unsupported(),
            "... ignored, unsupported",
            "0 passed; 0 failed; 1 ignored",
        ),
    ] {
        let harness = Harness::new(scripts.0.path())
            .host(Host::builder().permissions(Permissions::all()))
            .options(options);
        let mut output = Vec::new();
        assert_eq!(harness.run(Vec::new(), &mut output), 101);

        let output = String::from_utf8(output).unwrap();
        for part in [verdict, totals, "the failure point \"x\""] {
            assert!(output.contains(part), "{part}: {output}");
        }
    }
}

#[test]
fn tests_can_be_listed_and_filtered() {
    let scripts = Scripts::new(&[("a_test.rhai", SCRIPT), ("sub/b_test.rhai", "fn test_one() {}")]);
    let (code, listed) = scripts.run(&["--list", "--format", "terse"]);
    let expected = "a_test.rhai::test_one: test\na_test.rhai::test_two: test\n\
                    a_test.rhai::test_three: test\nsub/b_test.rhai::test_one: test\n";
    assert_eq!((code, listed.as_str()), (0, expected));

    let (code, output) = scripts.run(&["test_one"]);
    assert_eq!(code, 0, "{output}");
    assert!(
        output.contains("2 passed; 0 failed; 0 ignored; 0 measured; 2 filtered out"),
        "{output}"
    );

    let (code, output) = scripts.run(&["--exact", "sub/b_test.rhai::test_one"]);
    assert_eq!(code, 0);
    assert!(
        output.contains("1 passed;") && output.contains("1 filtered out"),
        "{output}"
    );
    assert_eq!(scripts.run(&["--exact", "a_test.rhai::test_none"]).0, 101);
    assert!(scripts.run(&["--ignored"]).1.contains("running 0 tests"));
}

#[test]
fn a_file_with_a_syntax_error_is_a_failed_test() {
    let scripts = Scripts::new(&[("a_test.rhai", "fn test_one() {}"), ("b_test.rhai", "fn test_(")]);
    assert_eq!(
        scripts.run(&["--list", "--format=terse"]).1,
        "a_test.rhai::test_one: test\nb_test.rhai: test\n"
    );

    let (code, output) = scripts.run(&[]);
    assert_eq!(code, 101, "{output}");
    assert!(output.contains("test b_test.rhai ... FAILED\n"), "{output}");
    assert!(output.contains("1 passed; 1 failed;"), "{output}");

    let (code, output) = scripts.run(&["b_test.rhai", "--exact"]);
    assert_eq!(code, 101, "{output}");
    assert!(output.contains("0 passed; 1 failed;"), "{output}");
    assert_eq!(scripts.run(&["test_one"]).0, 101, "the file may have such a test");
    assert_eq!(scripts.run(&["--skip", "b_test"]).0, 0);
}

#[test]
fn invalid_paths_and_options_are_reported() {
    let missing = Harness::new("/no/such/folder");
    let mut output = Vec::new();
    assert_eq!(missing.run([], &mut output), 101);
    assert!(String::from_utf8(output).unwrap().contains("/no/such/folder"));
    let (code, output) = Scripts::new(&[]).run(&["--fast"]);
    assert_eq!((code, output.as_str()), (101, "error: unknown option '--fast'\n"));
    assert_eq!(Scripts::new(&[]).run(&[]).0, 101, "nothing has passed");
}

/// The tests of the Python package give the same directory to pytest.
#[test]
fn the_command_line_and_cargo_give_the_same_names_and_verdicts() {
    let table: serde_json::Value = serde_json::from_str(include_str!("three_runners.json")).unwrap();
    let files = table["files"].as_object().unwrap().iter();
    let files: Vec<_> = files
        .map(|(name, text)| (name.as_str(), text.as_str().unwrap()))
        .collect();
    let scripts = Scripts::new(&files);

    for output in [scripts.run(&[]).1, scripts.command("test").1] {
        assert!(output.contains(table["note"].as_str().unwrap()), "{output}");
        for (verdict, word) in [("passed", "ok"), ("failed", "FAILED")] {
            let mut names = Vec::new();
            for line in output.lines() {
                if let ["test", name, "...", label] | [label, name, ..] =
                    line.split_whitespace().collect::<Vec<_>>()[..]
                    && label == word
                {
                    names.push(name);
                }
            }
            names.sort_unstable();
            assert_eq!(serde_json::json!(names), table[verdict], "{output}");
        }
    }

    // This is how nextest runs them.
    let listed = scripts.run(&["--list", "--format=terse"]).1;
    let names = listed.lines().map(|line| line.trim_end_matches(": test"));
    let mut failed: Vec<_> = names.filter(|name| scripts.run(&["--exact", name]).0 != 0).collect();
    failed.sort_unstable();
    assert_eq!(serde_json::json!(failed), table["failed"]);
}

#[test]
fn the_project_of_init_passes() {
    let scripts = Scripts::new(&[]);
    assert_eq!(scripts.command("init").0, 0);
    let (code, output) = scripts.run(&[]);
    assert_eq!(code, 0, "{output}");
}

#[test]
fn a_second_client_cannot_fail_unnoticed() {
    let tests = r#"
        fn cluster() { #{ backend: "embedded", agents: 1 } }
        fn start(seconds, code) { process::start_script("client.rhai", #{ args: [seconds, code] }).pid }
        fn set_up_all() {
            agency::current().set("Long", start(600, 0));
            process::status(start(0, 4), #{ wait: true });
        }
        fn test_missing() { assert::throws(|| process::start_script("no.rhai"), "process.not_found"); }
        fn test_ignored() { process::status(start(0, 3), #{ wait: true }); }
        fn test_caught() { assert::throws(|| process::wait_for_script(start(0, 3)), "process.script_failed"); }
        fn test_killed() { process::kill(start(600, 0), 9); }
        fn test_left_running() {
            let pid = start(600, 0);
            agency::current().set("Short", pid);
            assert::throws(|| process::wait_for_script(pid, #{ timeout: 0.01 }), "process.timeout");
        }
        fn test_only_that_of_the_file_still_runs() {
            let states = ["Short", "Long"].map(|key| process::status(agency::current().get(key)).status == "RUNNING");
            assert::equal(states, [false, true]);
        }"#;
    let client = "time::sleep(parse_int(env::args()[0])); exit(parse_int(env::args()[1]));";
    let (_, output) = Scripts::new(&[("a_test.rhai", tests), ("client.rhai", client)]).command("test");
    for part in [
        "FAILED  a_test.rhai::test_ignored",
        "exit code 3",
        "exit code 4",
        "5 passed, 1 failed",
    ] {
        assert!(output.contains(part), "{part}: {output}");
    }
    assert!(!output.contains("left_behind"), "{output}");
}

#[test]
fn a_listing_does_not_reach_running_servers() {
    let owner = Host::builder()
        .target(agencysh::LaunchOptions::embedded(1, 0, 0))
        .build()
        .unwrap();
    let endpoint = owner.eval("agency::current().agents()[0].endpoint").unwrap().value;
    let with_tests = |statement: &str| {
        format!("{statement}; fn test_own() {{}} test::add_suite(`s`, [[`test_added`, || ()]], #{{}});")
    };
    let scripts = Scripts::new(&[
        (
            "a-noncluster_test.rhai",
            &with_tests("agency::current().set(`Seen`, 1)"),
        ),
        (
            "b_test.rhai",
            &with_tests(&format!("agency::connect(`{endpoint}`).set(`Seen`, 1)")),
        ),
    ]);

    let mut output = Vec::new();
    let harness = Harness::new(scripts.0.path()).cluster(owner.cluster().unwrap());
    assert_eq!(harness.run(["--list".to_owned()], &mut output), 0);

    let output = String::from_utf8(output).unwrap();
    let expected = "a-noncluster_test.rhai::test_own: test\na-noncluster_test.rhai::test_added: test\n\
                    b_test.rhai::test_own: test\nb_test.rhai: test\nnote: only the test functions of ";
    assert!(output.starts_with(expected), "{output}");
    owner.eval("assert(!agency::current().exists(`Seen`))").unwrap();
}
