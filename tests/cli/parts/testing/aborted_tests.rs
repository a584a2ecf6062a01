//! `agencysh test`: deadline, Ctrl-C and cleanup, skipped files, and another program for servers.

use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use crate::files::file_names;
use crate::support::{AGENT, Folder, assert_contains, is_running, pid_of, test, with_enough_time};
use crate::wait::{wait_for, wait_until};

#[test]
fn tests_stopped_by_the_deadline_are_reported_without_tear_down() {
    let folder = Folder::new();
    let script = "
        fn test_a() { loop {} }
        fn test_b() {}
        fn tear_down(name) { print(\"torn down\"); }
        fn tear_down_all() { print(\"all torn down\"); }
    ";
    folder.file("a_test.rhai", format!("{AGENT}{script}"));
    folder.file("b_test.rhai", format!("{AGENT}{script}"));

    let reports = ["--jobs=1", "--no-dump", "--legacy-reports", "r"];
    let result = with_enough_time(
        1.0,
        |limit| test(&folder, &[&["--deadline", limit][..], &reports[..]].concat()),
        |result| result.stdout.contains("before the end of test_a"),
    );
    assert_eq!(result.code, Some(124), "{}", result.stdout);

    let out = &result.stdout;
    let error = "error[test.deadline]: the deadline of all tests passed before the end of test_a";
    assert!(out.contains(error), "{out}");
    assert!(!out.contains("--test-timeout"), "the hint is for another limit: {out}");
    assert!(
        out.contains("note: tear_down did not run: all tests have been ended"),
        "{out}"
    );
    assert!(out.contains("tear_down_all did not run"), "{out}");
    assert_eq!(out.matches("error[").count(), 1, "{out}");
    assert_contains(out, "1 failed, 3 skipped");
    assert_eq!(out.matches("the deadline of all tests has passed").count(), 2, "{out}");

    let tree = std::fs::read(folder.path().join("r/UNITTEST_RESULT.json")).unwrap();
    let tree: serde_json::Value = serde_json::from_slice(&tree).unwrap();
    assert_eq!(tree["agencysh"]["a_test.rhai"]["test_a"]["timeout"], true, "{tree}");
}

#[test]
fn a_hanging_cluster_function_fails_its_file_only() {
    let folder = Folder::new();
    folder.file("a_test.rhai", "fn cluster() { sleep(60000); }\nfn test_a() {}");
    folder.file("b_test.rhai", format!("{AGENT}fn test_b() {{}}"));

    let result = test(&folder, &["--test-timeout", "5"]);
    assert_eq!(result.code, Some(1), "{}", result.stdout);
    assert_contains(&result.stdout, "error[test.timeout]: cluster took longer");
    assert_contains(&result.stdout, "ok      b_test.rhai::test_b");

    let began = Instant::now();
    let result = test(&folder, &["--deadline", "1"]);
    assert_eq!(result.code, Some(124), "{}", result.stdout);
    assert!(began.elapsed() < Duration::from_secs(20));
}

/// Starts tests that write the process ids of their servers into a file, and waits for it.
fn start_tests(folder: &Folder) -> (Child, Vec<Pid>) {
    let script = "
        fn cluster() { #{ agents: 1, dbservers: 1, coordinators: 1, backend: \"processes\" } }
        fn test_a() {
            let c = cluster::current();
            c.find(\"dbserver1\").suspend();
            let pids = c.servers().map(|server| server.status().pid);
            fs::write(\"pids\", json::stringify(pids), #{ atomic: true });
            loop { try { sleep(1000); } catch { } }
        }
    ";
    folder.file("a_test.rhai", script);

    let child = Command::new(env!("CARGO_BIN_EXE_agencysh"))
        .current_dir(folder.path())
        // A killed process cannot remove its folders.
        .env("TMPDIR", folder.path())
        .args(["test", "--no-dump"])
        .stdout(Stdio::null())
        .spawn()
        .unwrap();

    let file = folder.path().join("pids");
    wait_until("start of the test", || file.exists());
    let pids: Vec<i32> = serde_json::from_slice(&std::fs::read(file).unwrap()).unwrap();
    assert_eq!(pids.len(), 3);

    (child, pids.into_iter().map(Pid::from_raw).collect())
}

#[test]
fn servers_exit_when_the_runner_is_killed() {
    let folder = Folder::new();
    let (mut child, servers) = start_tests(&folder);
    child.kill().unwrap();
    child.wait().unwrap();
    wait_until("exit of all servers", || {
        servers.iter().all(|server| !is_running(*server))
    });
}

#[test]
fn servers_exit_after_the_second_ctrl_c() {
    let folder = Folder::new();
    let (mut child, servers) = start_tests(&folder);
    // Signals within a second count as one, so they are repeated. Some arrive during the shutdown of the servers.
    let status = wait_for("exit of the runner", || {
        kill(pid_of(&child), Signal::SIGINT).unwrap();
        child.try_wait().unwrap()
    });
    assert_eq!(status.code(), Some(130));
    wait_until("exit of all servers", || {
        servers.iter().all(|server| !is_running(*server))
    });
}

#[test]
fn nothing_remains_after_ctrl_c() {
    let folder = Folder::new();
    let (mut child, servers) = start_tests(&folder);
    kill(pid_of(&child), Signal::SIGINT).unwrap();
    assert_eq!(child.wait().unwrap().code(), Some(130));
    assert!(!servers.iter().any(|server| is_running(*server)));

    assert_eq!(file_names(folder.path()), ["a_test.rhai", "out", "pids"]);

    let out: Vec<_> = std::fs::read_dir(folder.path().join("out")).unwrap().collect();
    assert_eq!(out.len(), 1, "the list of failed tests is missing: {out:?}");
}

/// Spec: M75
#[test]
fn a_failed_mark_does_not_fail_the_test() {
    let folder = Folder::new();
    let script = "fn test_a() { cluster::current().find(\"agent1\").suspend(); }";
    folder.file("a_test.rhai", format!("{AGENT}{script}"));
    let result = test(&folder, &["--marks", "--no-dump"]);
    assert_eq!(result.code, Some(0), "{}", result.stdout);
    assert_contains(&result.stdout, "1 test: 1 passed");
    let note = "note: cannot write the test marker to the agency within 5 s";
    assert_contains(&result.stdout, note);
}

/// Spec: M88
#[test]
fn a_server_that_stays_suspended_is_a_leftover() {
    let folder = Folder::new();
    let script = "
        fn cluster() { #{ agents: 1, dbservers: 1 } }
        fn test_a() { cluster::current().find(\"dbserver1\").suspend(); }
        fn test_b() {}
    ";
    folder.file("a_test.rhai", script);
    let result = test(&folder, &["--strict", "--no-dump"]);
    assert_eq!(result.code, Some(1), "{}", result.stdout);

    let left = "left behind: the server dbserver1, which is suspended (since test_a)";
    assert_contains(&result.stdout, left);
    assert_contains(&result.stdout, "2 tests: 2 passed, 1 failed outside of tests");
}

/// Spec: M89
#[test]
fn files_are_skipped_by_markers_in_their_names() {
    let folder = Folder::new();
    for name in ["a-cluster", "b-noncluster", "c-nightly", "d-grey", "e"] {
        folder.file(&format!("{name}_test.rhai"), format!("{AGENT}fn test_x() {{}}"));
    }

    let ran = |args: &[&str]| {
        let result = test(&folder, args);
        assert_eq!(result.code, Some(0), "{}", result.stdout);
        let ran: Vec<char> = result
            .stdout
            .lines()
            .filter_map(|line| line.strip_prefix("ok      "))
            .filter_map(|line| line.chars().next())
            .collect();
        (ran, result.stdout)
    };

    let jobs = ["--jobs", "1"];
    let (all, out) = ran(&jobs);
    assert_eq!(all, ['a', 'd', 'e'], "{out}");
    assert!(
        out.contains("b-noncluster: it is for a server without") || out.contains("-noncluster: it is"),
        "{out}"
    );
    assert!(out.contains("-nightly is skipped by default"), "{out}");
    assert_eq!(ran(&["--skip", "grey", "--skip=-cluster"]).0, ['e']);
    assert_eq!(ran(&["--only", "nightly"]).0, ['c']);

    // Files named on the command line run, unless they need another deployment.
    assert_eq!(
        ran(&["b-noncluster_test.rhai", "c-nightly_test.rhai"]).0,
        ['c'],
        "there is no single server"
    );
}

#[test]
fn servers_of_another_program_get_cluster_options() {
    let folder = Folder::new();
    let wrapper = format!(
        "#!/bin/sh\n\
         [ \"$1\" = --version ] || printf %s \"$INSTANCEINFO\" > \"$ARANGODB_SERVER_DIR/info\"\n\
         exec {} arangod \"$@\"\n",
        env!("CARGO_BIN_EXE_agencysh")
    );
    folder.executable("arangod", &wrapper);

    let script = r#"
        import "assert" as assert;
        fn cluster() { #{ agents: 1, dbservers: 1, coordinators: 1 } }
        fn cluster_info(name) {
            let folder = cluster::current().find(name).data_dir.split("/data")[0];
            json::parse(fs::read(folder + "/info"))
        }
        fn test_a() {
            let c = cluster::current();
            assert::equal([c.backend, c.capabilities().real_servers], ["processes", true]);
            assert(c.servers().all(|server| "startup=debug" in server.status().arguments));
            let info = cluster_info("coordinator1");
            assert::equal(info.arangods.map(|server| server.name), ["agent1", "dbserver1", "coordinator1"]);
            assert::equal(info.arangods.map(|server| server.endpoint), c.servers().map(|server| server.endpoint));
            assert::equal(info.agencyConfig.agencySize, 1);
            assert::equal(cluster_info("agent1").arangods.len(), 1);
            let again = cluster::adopt(info);
            assert::equal(again.agency().leader(), c.agency().leader());
            assert::equal(
                again.servers().map(|server| server.log_file),
                c.servers().map(|server| server.log_file)
            );
        }
    "#;
    folder.file("a_test.rhai", script);

    let option = "--server-option=log.level=startup=debug";
    let result = test(&folder, &["--arangod", "./arangod", option, "--no-dump"]);
    assert_eq!(result.code, Some(0), "{}{}", result.stdout, result.stderr);

    let result = test(&folder, &["--arangod", "./none", "--no-dump"]);
    assert_eq!(result.code, Some(1), "{}", result.stdout);
    assert!(
        result.stdout.contains("none"),
        "the error has no program: {}",
        result.stdout
    );
}

#[test]
fn a_blocked_report_does_not_outlast_the_deadline() {
    let folder = Folder::new();
    let script = r#"fn test_a() { for line in 0..5000 { print("more than the buffer of a pipe holds"); } }"#;
    folder.file("a_test.rhai", format!("{AGENT}{script}"));
    nix::unistd::mkfifo(&folder.path().join("pipe"), nix::sys::stat::Mode::S_IRWXU).unwrap();

    let children = ["junit=pipe", "jsonl=pipe", "junit", "jsonl"].map(|report| {
        Command::new(env!("CARGO_BIN_EXE_agencysh"))
            .current_dir(folder.path())
            .args(["test", "--no-dump", "--deadline=2", "--report", report])
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .unwrap()
    });
    for mut child in children {
        wait_until("end of the run", || child.try_wait().unwrap().is_some());
        assert_eq!(child.wait().unwrap().code(), Some(124));
    }
}

#[test]
fn a_second_signal_ends_a_cleanup_and_says_what_is_left_behind() {
    let folder = Folder::new();
    let script = r#"fn hang(step) { fs::write(step, ""); loop {} }
        fn test_a() { errors::finally(|| hang("action"), || hang("cleanup"), #{ left_behind: "it " + "stays" }); }"#;
    folder.file("a_test.rhai", format!("{AGENT}{script}"));
    let child = Command::new(env!("CARGO_BIN_EXE_agencysh"))
        .current_dir(folder.path())
        .args(["test", "--no-dump"])
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();

    for step in ["action", "cleanup"] {
        wait_until(step, || folder.path().join(step).exists());
        // Only a signal after this time counts as another one.
        std::thread::sleep(Duration::from_secs(u64::from(step == "cleanup")));
        kill(pid_of(&child), Signal::SIGTERM).unwrap();
    }

    let output = child.wait_with_output().unwrap();
    assert_eq!(output.status.code(), Some(130));
    assert_contains(&String::from_utf8_lossy(&output.stdout), "it stays");
}

#[test]
fn neither_a_copy_of_a_signal_nor_a_closed_pipe_makes_it_the_second() {
    for has_closed_pipe in [false, true] {
        let folder = Folder::new();
        let code = r#"errors::finally(|| { print(1); fs::write("action", ""); sleep(600) }, || {
            fs::write("cleanup", ""); sleep(1); fs::write("cleaned", "");
        })"#;
        let (reader, writer) = std::io::pipe().unwrap();
        if has_closed_pipe {
            drop(reader);
        }
        let mut command = Command::new(env!("CARGO_BIN_EXE_agencysh"));
        let mut child = command
            .current_dir(folder.path())
            .args(["eval", code])
            .stdout(writer)
            .spawn()
            .unwrap();

        let (step, signals) = if has_closed_pipe {
            ("cleanup", &[Signal::SIGINT][..])
        } else {
            ("action", &[Signal::SIGINT, Signal::SIGTERM][..])
        };
        wait_until(step, || folder.path().join(step).exists());
        for signal in signals {
            kill(pid_of(&child), *signal).unwrap();
        }

        child.wait().unwrap();
        assert!(folder.path().join("cleaned").exists(), "{signals:?}");
    }
}
