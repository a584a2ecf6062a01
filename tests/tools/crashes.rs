//! `agencysh test` with a server that crashes, hangs and leaks: `faulty_server.c`.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use crate::machine::{CC, CORE_FILES, GDB, LLDB, PTRACE, SANITIZERS};
use crate::program::{AGENT, Folder, assert_in_order, output_of, program};
use crate::requirements::{Test, find_program, tests};

pub(crate) const TESTS: &[Test] = tests! {
    a_crash_has_the_stacks_from_gdb: [CC, GDB, CORE_FILES];
    a_crash_has_the_stacks_from_lldb: [CC, LLDB, CORE_FILES];
    a_crash_without_a_debugger_names_the_remedy: [CC, CORE_FILES];
    a_crash_during_the_shutdown_fails_the_file: [CC];
    a_server_that_hangs_has_the_stacks_from_gdb: [CC, GDB, PTRACE];
    a_server_with_one_deadlocked_thread_has_the_stacks_from_lldb: [CC, LLDB, PTRACE];
    a_suspended_server_is_not_analysed: [CC, GDB];
    a_leak_fails_the_file: [SANITIZERS];
    a_leak_fails_the_test_that_stops_the_server: [SANITIZERS];
    a_memory_error_is_part_of_the_crash_and_given_options_apply: [SANITIZERS];
    undefined_behaviour_fails_its_test_while_the_server_runs: [SANITIZERS];
};

/// A folder with the compiled server.
struct Project(Folder);

impl Project {
    fn new(flags: &[&str]) -> Self {
        let folder = Folder::new();
        let source = folder.file("server.c", include_str!("faulty_server.c"));
        let server = folder.path().join("server");
        let mut compile = Command::new("cc");
        let compiled = compile
            .args(["-g", "-pthread", &source, "-o"])
            .arg(&server)
            .args(flags)
            .output()
            .unwrap();

        assert!(
            compiled.status.success(),
            "{}",
            String::from_utf8_lossy(&compiled.stderr)
        );
        Self(folder)
    }

    /// Runs tests, of which one must fail, with only this debugger in the `PATH`. Returns the report.
    fn fail(&self, tests: &str, debugger: Option<&Path>, arguments: &[&str]) -> String {
        let tools = Folder::new();
        if let Some(debugger) = debugger {
            std::os::unix::fs::symlink(debugger, tools.path().join(debugger.file_name().unwrap())).unwrap();
        }
        let get = r#"fn get(path) { http::get(cluster::current().find("agent1").url + path) }"#;
        self.0.file("a_test.rhai", format!("{AGENT}{get}\n{tests}"));

        let mut command = program();
        // The folders of crashed servers are kept.
        command
            .current_dir(self.0.path())
            .env("PATH", tools.path())
            .env("TMPDIR", tools.path());
        // The runner waits in vain for an agent that hangs, several times.
        command
            .env("ASAN_OPTIONS", "exitcode=77")
            .timeout(Duration::from_secs(240));
        let result = output_of(
            command
                .args(["test", "--arangod", "./server", "--no-dump"])
                .args(arguments),
        );
        assert_eq!(result.code, Some(1), "{result:?}");
        result.stdout
    }

    /// The text of the file in the output directory whose name has this end.
    fn output(&self, end: &str) -> Option<String> {
        let mut files = std::fs::read_dir(self.0.path().join("out"))
            .ok()?
            .map(|file| file.unwrap().path());
        let file = files.find(|file| file.to_string_lossy().ends_with(end))?;
        Some(std::fs::read_to_string(file).unwrap())
    }
}

const CRASH: &str = r#"
    fn test_before() {}
    fn test_crash() { get("/crash"); }
    fn test_after() {}
"#;

fn crash_has_stacks(debugger: &str) {
    let project = Project::new(&[]);
    let program = find_program(debugger).unwrap();
    let report = project.fail(CRASH, Some(&program), &[]);
    let stacks = [
        "crashed:",
        "#0 write_to_null (server.c:",
        "#1 serve",
        "5 idle threads in wait_for_work",
    ];
    assert_in_order(
        &report,
        &[&["test_crash", "SIGSEGV"][..], &stacks, &[debugger, "test_after"]].concat(),
    );
    assert!(report.contains("2 passed, 1 failed"), "{report}");
    assert!(project.output("_stacks.txt").unwrap().matches("wait_for_work").count() >= 5);
}

fn a_crash_has_the_stacks_from_gdb() {
    crash_has_stacks("gdb");
}

fn a_crash_has_the_stacks_from_lldb() {
    crash_has_stacks("lldb");
}

fn a_crash_without_a_debugger_names_the_remedy() {
    let project = Project::new(&[]);
    let report = project.fail(CRASH, None, &[]);
    assert_in_order(
        &report,
        &[
            "test_crash",
            "neither gdb nor lldb",
            "install",
            "core file",
            "test_after",
        ],
    );
}

fn a_crash_during_the_shutdown_fails_the_file() {
    let project = Project::new(&[]);
    let report = project.fail(r#"fn test_a() { get("/crash-at-stop"); }"#, None, &[]);
    assert_in_order(&report, &["ok ", "test_a", "cluster.crashed", "SIGSEGV"]);
}

fn hang_has_stacks(debugger: &str, path: &str, state: &str) {
    let project = Project::new(&[]);
    let program = find_program(debugger).unwrap();
    let tests = format!(r#"fn test_hang() {{ get("{path}"); }}"#);
    let report = project.fail(&tests, Some(&program), &["--test-timeout", "4"]);
    let stacks = ["mutex_lock", "lock_twice (server.c:", "5 idle threads in wait_for_work"];
    assert_in_order(
        &report,
        &[&["test_hang", state][..], &stacks, &["paused: up to"]].concat(),
    );
}

fn a_server_that_hangs_has_the_stacks_from_gdb() {
    hang_has_stacks("gdb", "/hang", "does not respond");
}

fn a_server_with_one_deadlocked_thread_has_the_stacks_from_lldb() {
    hang_has_stacks("lldb", "/deadlock", "responds, but has busy or blocked threads");
}

fn a_suspended_server_is_not_analysed() {
    let project = Project::new(&[]);
    let gdb = find_program("gdb").unwrap();
    let tests = r#"fn test_wait() { cluster::current().find("agent1").suspend(); get("/"); }"#;
    let report = project.fail(tests, Some(&gdb), &["--test-timeout", "4"]);
    assert!(report.contains("test_wait") && !report.contains("stacks"), "{report}");
    assert_eq!(project.output("_stacks.txt"), None);
}

fn a_leak_fails_the_file() {
    let project = Project::new(&["-fsanitize=address"]);
    let report = project.fail(r#"fn test_leak() { get("/leak"); }"#, None, &[]);
    assert_in_order(
        &report,
        &["ok ", "test_leak", "cluster.sanitizer", "leaked in", "in lose_memory"],
    );
    assert!(project.output("_sanitizer.txt").unwrap().contains("LeakSanitizer"));
}

fn a_leak_fails_the_test_that_stops_the_server() {
    let project = Project::new(&["-fsanitize=address"]);
    let tests = r#"
        fn test_leak() { get("/leak"); cluster::current().find("agent1").restart(); }
        fn test_after() {}
    "#;
    let report = project.fail(tests, None, &[]);
    assert_in_order(&report, &["FAILED", "test_leak", "in lose_memory", "ok ", "test_after"]);
    assert_eq!(report.matches("in lose_memory").count(), 1, "{report}");
}

fn a_memory_error_is_part_of_the_crash_and_given_options_apply() {
    let project = Project::new(&["-fsanitize=address"]);
    let report = project.fail(r#"fn test_free() { get("/use-after-free"); }"#, None, &[]);
    assert_in_order(
        &report,
        &[
            "test_free",
            "exit status 77",
            "heap-use-after-free",
            "in use_after_free",
        ],
    );
    assert!(!report.contains("Shadow bytes"), "{report}");
}

fn undefined_behaviour_fails_its_test_while_the_server_runs() {
    let tests = r#"
        fn test_add() { get("/overflow"); }
        fn test_after() {}
    "#;

    for flag in ["-fsanitize=undefined", "-fsanitize=address,undefined"] {
        let project = Project::new(&[flag]);
        let report = project.fail(tests, None, &[]);
        assert_in_order(
            &report,
            &[
                "FAILED",
                "test_add",
                "integer overflow",
                "in overflow",
                "ok ",
                "test_after",
            ],
        );
        assert!(report.contains("1 passed, 1 failed"), "{report}");
    }
}
