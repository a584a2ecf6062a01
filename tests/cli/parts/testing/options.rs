//! `test`: the selection of tests, `--list`, `--fail-fast`, `--keep`, the progress, and the commands that repeat tests.

use crate::support::{AGENT, Folder, ProgramOutput, agencysh, agencysh_in, assert_exit, assert_prints, test};
use crate::terminal::Terminal;

fn two_files() -> Folder {
    let folder = Folder::new();
    folder.file(
        "a_test.rhai",
        format!("{AGENT}fn test_one() {{}}\nfn test_one_more() {{ throw 1; }}\nfn test_two() {{}}"),
    );
    folder.file("sub/leader_test.rhai", format!("{AGENT}fn test_one() {{}}"));
    folder
}

/// The names of the tests that have run, sorted.
fn tested(result: &ProgramOutput) -> Vec<&str> {
    let lines = result
        .stdout
        .lines()
        .filter(|line| line.starts_with("ok ") || line.starts_with("FAILED "));
    let mut names: Vec<&str> = lines.map(|line| line.split_whitespace().nth(1).unwrap()).collect();
    names.sort_unstable();
    names
}

#[test]
fn tests_are_selected_by_their_names_and_by_words() {
    let folder = two_files();

    for (args, expected) in [
        ("a_test.rhai::test_one", "a_test.rhai::test_one"),
        (
            "a_test.rhai::test_one ./a_test.rhai::test_two",
            "a_test.rhai::test_one a_test.rhai::test_two",
        ),
        (
            "a_test.rhai::test_two sub",
            "a_test.rhai::test_two sub/leader_test.rhai::test_one",
        ),
        ("--filter tw", "a_test.rhai::test_two"),
        ("--filter leader", "sub/leader_test.rhai::test_one"),
    ] {
        let result = test(&folder, &args.split(' ').collect::<Vec<_>>());
        assert_eq!(
            (result.code, tested(&result).join(" ").as_str()),
            (Some(0), expected),
            "{result:?}"
        );
    }

    test(&folder, &["--no-dump", "a_test.rhai"]);
    let result = test(
        &folder,
        &[
            "--no-dump",
            "--failed",
            "a_test.rhai::test_one",
            "a_test.rhai::test_one_more",
        ],
    );
    assert_eq!(tested(&result), ["a_test.rhai::test_one_more"]);
}

#[test]
fn a_wrong_name_is_an_error_that_says_what_to_type() {
    let folder = two_files();

    for (args, code, part) in [
        (
            &["a_test.rhai::test_tow", "sub"][..],
            7,
            "no test 'test_tow' in 'a_test.rhai'; did you mean 'test_two'?",
        ),
        (&["b_test.rhai::test_one"], 2, "there is no file 'b_test.rhai'"),
        (&["leader"], 2, "`--filter leader`"),
    ] {
        let result = test(&folder, args);
        assert_exit(&result, code, part);
    }
}

#[test]
fn the_list_has_added_tests_too_and_runs_none() {
    let folder = two_files();
    let script = r#"fn set_up_all() { fs::write("ran", ""); }
        fn test_own() { fs::write("ran", ""); }
        test::add_suite("sizes", [["test_added", || fs::write("ran", "")]], #{});"#;
    folder.file("b_test.rhai", format!("{AGENT}{script}"));

    let result = test(&folder, &["--list", "b_test.rhai", "sub"]);
    let expected = "b_test.rhai::test_own\nb_test.rhai::test_added\nsub/leader_test.rhai::test_one\n";
    assert_prints(&result, expected);
    assert!(!folder.path().join("ran").exists() && !folder.path().join("out").exists());

    assert_eq!(test(&folder, &["--list", "--filter", "nothing"]).code, Some(7));
    folder.file("c_test.rhai", "fn test_c() { let }");
    let broken = test(&folder, &["--list"]);
    assert_exit(&broken, 1, "c_test.rhai:1");
}

#[test]
fn fail_fast_stops_at_the_first_failure() {
    let result = test(&two_files(), &["--no-dump", "--jobs", "1", "--fail-fast"]);

    assert_eq!(
        (result.code, tested(&result)),
        (Some(1), vec!["a_test.rhai::test_one", "a_test.rhai::test_one_more"])
    );
    assert!(result.stdout.ends_with("stopped at the first failure\n"), "{result:?}");
}

#[test]
fn the_report_ends_with_the_command_for_the_failed_test_without_secrets() {
    let folder = two_files();
    let result = test(
        &folder,
        &[
            "--no-dump",
            "--backend",
            "embedded",
            "--server.password=hunter2",
            "--seed=7",
            "a_test.rhai",
        ],
    );

    let command = "agencysh test --no-dump --backend embedded --server.password SECRET a_test.rhai::test_one_more";
    assert!(
        result.stdout.contains(&format!(
            "\nto repeat with the same seed:\n    {command} --seed 7\n\n3 tests:"
        )),
        "{result:?}"
    );
}

#[test]
fn a_kept_cluster_has_the_state_of_the_failure_until_ctrl_c() {
    let folder = Folder::new();
    let script = r#"fn test_a() { agency::current().set("Shop/open", 17); throw 1; }
        fn tear_down() { agency::current().remove("Shop"); }"#;
    folder.file("a_test.rhai", format!("{AGENT}{script}"));
    let mut command = Terminal::program();
    command.current_dir(folder.path()).args(["test", "--no-dump", "--keep"]);
    let mut terminal = Terminal::spawn(command);

    terminal.expect("export AGENCYSH_ENDPOINT=");
    let endpoint = terminal.expect("\r\n");
    terminal.expect("Ctrl-C stops the servers");
    assert_eq!(agencysh(&["get", "Shop/open", "--endpoint", &endpoint]).stdout, "17\n");

    terminal.send_control('c');
    assert_eq!(terminal.wait().1, Some(1));
}

#[test]
fn progress_is_shown_on_a_terminal_only() {
    let folder = Folder::new();
    let script = r#"fn test_waits() { while !fs::exists("go") { time::sleep(0.05); } time::sleep(0.6); }"#;
    folder.file("a_test.rhai", format!("{AGENT}{script}"));
    let mut command = Terminal::program();
    command
        .current_dir(folder.path())
        .args(["test", "--backend", "embedded", "--color", "never"]);
    let mut terminal = Terminal::spawn(command);

    terminal.expect("[0 of 1 done] running for ");
    terminal.expect(" s: a_test.rhai::test_waits");
    folder.file("go", "");
    terminal.expect("\r\x1b[Kok      a_test.rhai::test_waits");
    assert_eq!(terminal.wait().1, Some(0));

    let piped = test(&folder, &["--backend", "embedded"]);
    assert!(
        piped.stderr.is_empty() && !piped.stdout.contains(['\r', '\x1b']),
        "{piped:?}"
    );
}

#[test]
fn run_rejects_a_test_file_but_no_script() {
    let folder = Folder::new();

    for (name, text, code) in [
        ("a_test.rhai", "print(1); fn test_a() {}", 2),
        ("checks.rhai", "const SIZE = 3; fn test_a() { print(1); }", 2),
        ("deploy.rhai", "print(1); fn test_connection() {}", 0),
        ("load_test.rhai", "fn test_a() { print(1); } test_a();", 0),
    ] {
        folder.file(name, text);
        let result = agencysh_in(&folder, &["run", name]);

        assert_eq!(
            (result.code, result.stdout.is_empty()),
            (Some(code), code == 2),
            "{name}: {result:?}"
        );
        assert_eq!(
            result.stderr.contains(&format!("`agencysh test {name}`")),
            code == 2,
            "{result:?}"
        );
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs /dev/full")]
fn a_report_that_is_not_written_fails_the_run() {
    let folder = Folder::new();
    let occupy = r#"for name in fs::list("r") { fs::remove_file("r/" + name); fs::create_dir("r/" + name); }"#;
    folder.file(
        "a_test.rhai",
        format!(r#"fn test_a() {{ if fs::exists("r") {{ {occupy} }} }}"#),
    );

    for report in [
        "--report=jsonl=/dev/full",
        "--report=junit=/dev/full",
        "--legacy-reports=r",
    ] {
        let result = test(&folder, &["--endpoint", "none", report]);
        assert_eq!(result.code, Some(1), "{result:?}");
        assert!(result.stdout.contains("1 passed"), "{result:?}");
        assert!(result.stderr.contains("error: cannot write a report"), "{result:?}");
    }
}
