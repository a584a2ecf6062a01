//! `agencysh test` with a server that crashes, hangs and leaks: `faulty_server.c`.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use nix::sys::resource::{Resource, getrlimit};

use super::support::{AGENT, Folder, output_of, program, test};

/// Reports that a test, or a part of it, cannot run on this machine.
#[allow(clippy::print_stderr, reason = "a skipped test is reported")]
fn skip<T>(reason: &str) -> Option<T> {
    eprintln!("skipped: {reason}");
    None
}

fn installed(tool: &str) -> Option<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let found = std::env::split_paths(&path)
        .map(|folder| folder.join(tool))
        .find(|file| file.is_file());
    found.or_else(|| skip(&format!("{tool} is not installed")))
}

/// `Some` if core files are written to the working directory of a process.
fn core_files() -> Option<()> {
    let pattern = std::fs::read_to_string("/proc/sys/kernel/core_pattern").unwrap_or_default();
    if !pattern.starts_with("core") || getrlimit(Resource::RLIMIT_CORE).unwrap().1 == 0 {
        return skip("this system does not write core files to the working directory");
    }
    Some(())
}

/// A folder with the compiled server.
struct Project(Folder);

impl Project {
    fn new(flags: &[&str]) -> Option<Self> {
        let folder = Folder::new();
        let source = folder.file("server.c", include_str!("faulty_server.c"));
        let server = folder.path().join("server");
        let mut compile = Command::new(installed("cc")?);
        let compiled = compile
            .args(["-g", "-pthread", &source, "-o"])
            .arg(&server)
            .args(flags)
            .output()
            .unwrap();

        let runs = Command::new(&server)
            .arg("--version")
            .output()
            .is_ok_and(|run| run.status.success());
        assert!(
            runs || !flags.is_empty(),
            "{}",
            String::from_utf8_lossy(&compiled.stderr)
        );
        if runs {
            Some(Self(folder))
        } else {
            skip(&format!("cc {flags:?} does not work"))
        }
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
        // the folders of crashed servers are kept
        command
            .current_dir(self.0.path())
            .env("PATH", tools.path())
            .env("TMPDIR", tools.path());
        // the runner waits in vain for an agent that hangs, several times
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

#[track_caller]
fn assert_in_order(report: &str, parts: &[&str]) {
    let mut rest = report;
    for part in parts {
        rest = rest
            .split_once(part)
            .unwrap_or_else(|| panic!("no {part:?} at its place in:\n{report}"))
            .1;
    }
}

const CRASH: &str = r#"
    fn test_before() {}
    fn test_crash() { get("/crash"); }
    fn test_after() {}
"#;

fn crash_has_stacks(debugger: &str) -> Option<()> {
    core_files()?;
    let (project, program) = (Project::new(&[])?, installed(debugger)?);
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
    Some(())
}

#[test]
fn a_crash_has_the_stacks_from_gdb() {
    crash_has_stacks("gdb");
}

#[test]
fn a_crash_has_the_stacks_from_lldb() {
    crash_has_stacks("lldb");
}

#[test]
fn a_crash_without_a_debugger_names_the_remedy() {
    let (Some(project), Some(())) = (Project::new(&[]), core_files()) else {
        return;
    };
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

#[test]
fn a_crash_during_the_shutdown_fails_the_file() {
    let Some(project) = Project::new(&[]) else { return };
    let report = project.fail(r#"fn test_a() { get("/crash-at-stop"); }"#, None, &[]);
    assert_in_order(&report, &["ok ", "test_a", "cluster.crashed", "SIGSEGV"]);
}

fn hang_has_stacks(debugger: &str, path: &str, state: &str) -> Option<()> {
    let (project, program) = (Project::new(&[])?, installed(debugger)?);
    let tests = format!(r#"fn test_hang() {{ get("{path}"); }}"#);
    let report = project.fail(&tests, Some(&program), &["--test-timeout", "4"]);
    if report.contains("has no permission to attach") {
        return skip("ptrace is not permitted");
    }
    let stacks = ["mutex_lock", "lock_twice (server.c:", "5 idle threads in wait_for_work"];
    assert_in_order(&report, &[&["test_hang", state][..], &stacks].concat());
    Some(())
}

#[test]
fn a_server_that_hangs_has_the_stacks_from_gdb() {
    hang_has_stacks("gdb", "/hang", "does not respond");
}

#[test]
fn a_server_with_one_deadlocked_thread_has_the_stacks_from_lldb() {
    hang_has_stacks("lldb", "/deadlock", "responds, but has busy or blocked threads");
}

#[test]
fn a_suspended_server_is_not_analysed() {
    let (Some(project), Some(gdb)) = (Project::new(&[]), installed("gdb")) else {
        return;
    };
    let tests = r#"fn test_wait() { cluster::current().find("agent1").suspend(); get("/"); }"#;
    let report = project.fail(tests, Some(&gdb), &["--test-timeout", "4"]);
    assert!(report.contains("test_wait") && !report.contains("stacks"), "{report}");
    assert_eq!(project.output("_stacks.txt"), None);
}

#[test]
fn a_leak_fails_the_file() {
    let Some(project) = Project::new(&["-fsanitize=address"]) else {
        return;
    };
    let report = project.fail(r#"fn test_leak() { get("/leak"); }"#, None, &[]);
    assert_in_order(
        &report,
        &["ok ", "test_leak", "cluster.sanitizer", "leaked in", "in lose_memory"],
    );
    assert!(project.output("_sanitizer.txt").unwrap().contains("LeakSanitizer"));
}

#[test]
fn a_leak_fails_the_test_that_stops_the_server() {
    let Some(project) = Project::new(&["-fsanitize=address"]) else {
        return;
    };
    let tests = r#"
        fn test_leak() { get("/leak"); cluster::current().find("agent1").restart(); }
        fn test_after() {}
    "#;
    let report = project.fail(tests, None, &[]);
    assert_in_order(&report, &["FAILED", "test_leak", "in lose_memory", "ok ", "test_after"]);
    assert_eq!(report.matches("in lose_memory").count(), 1, "{report}");
}

#[test]
fn a_memory_error_is_part_of_the_crash_and_given_options_apply() {
    let Some(project) = Project::new(&["-fsanitize=address"]) else {
        return;
    };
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

#[test]
fn undefined_behaviour_fails_its_test_while_the_server_runs() {
    let tests = r#"
        fn test_add() { get("/overflow"); }
        fn test_after() {}
    "#;

    for flag in ["-fsanitize=undefined", "-fsanitize=address,undefined"] {
        let Some(project) = Project::new(&[flag]) else { return };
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

#[test]
fn a_report_of_a_child_process_fails_the_test() {
    let folder = Folder::new();
    // writes to the file of `log_path="FILE"`, as a sanitizer does
    let child = r#"file=${TSAN_OPTIONS#*\"}; echo 'SUMMARY: a data race' >"${file%\"}.$$""#;
    folder.file("child.sh", child);
    let tests = r#"
        import "arangosh/test_helper_common" as helper;
        fn test_race() { helper::executeExternalAndWaitWithSanitizer("/bin/sh", ["child.sh"]); }
        fn test_clean() { helper::executeExternalAndWaitWithSanitizer("/bin/sh", ["-c", ":"]); }
    "#;
    folder.file("a_test.rhai", format!("{AGENT}{tests}"));

    let report = test(&folder, &["--backend", "embedded", "--no-dump"]).stdout;
    assert_in_order(&report, &["FAILED", "test_race", "a data race", "ok ", "test_clean"]);
}
