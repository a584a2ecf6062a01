//! P1-P14, P17, P18: children, signals, statistics (host-natives.md).

use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::ExitStatusExt;
use std::path::Path;
use std::time::{Duration, Instant};

use agencysh_natives::{Permission, Permissions};
use nix::sys::signal::{SigSet, Signal};

use crate::engine::TestEngine;
use crate::wait::wait_until;

/// A child that exits when its stdin is closed, at the latest with the run.
const RUNNING_CHILD: &str = r#"let child = process::start("cat", [], #{ stdin: "pipe", stdout: "null" });"#;

/// A child that ignores SIGTERM and prints `ready` when it does.
const IGNORING_SIGTERM: &str = r#"
    let child = process::start(
        "sh",
        ["-c", "trap '' TERM; echo ready; read x"],
        #{ stdin: "pipe", stdout: "pipe" }
    );
    process::read_pipe(child.pid, 6);
"#;

/// Signals 32 and 33, which the C library uses.
const C_LIBRARY_SIGNALS: u64 = 0b11 << 31;

fn is_gone(pid: i64) -> bool {
    let pid = nix::unistd::Pid::from_raw(pid.try_into().unwrap());
    nix::sys::signal::kill(pid, None) == Err(nix::errno::Errno::ESRCH)
}

fn wait_for_status(engine: &TestEngine, pid: i64, status: &str) {
    let call = format!("process::status({pid}).status");
    wait_until(status, || engine.eval_string(&call) == status);
}

/// Spec: P1
#[test]
fn start_returns_a_pid_and_status_follows_the_child() {
    let engine = TestEngine::new();
    engine.assert_true(&format!(
        r#"
            {RUNNING_CHILD}
            child.pid > 0 && child.status == "RUNNING" && process::status(child.pid).status == "RUNNING"
        "#
    ));
    engine.assert_true(
        r#"
            let child = process::start("sh", ["-c", "exit 3"]);
            let end = process::status(child.pid, #{ wait: true });
            end == #{ pid: child.pid, status: "TERMINATED", exit: 3 }
        "#,
    );
}

/// Spec: P2
#[test]
fn a_killed_child_is_aborted_and_has_no_exit_code() {
    TestEngine::new().assert_true(&format!(
        r#"{RUNNING_CHILD} process::kill(child.pid, 9) == #{{ pid: child.pid, status: "ABORTED", signal: 9 }}"#
    ));
}

/// Spec: P3
#[test]
fn the_final_status_is_stored_and_an_unknown_pid_is_not_found() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"
            let child = process::start("false", []);
            process::status(child.pid, #{ wait: true });
            for i in 0..3 { if process::status(child.pid).exit != 1 { throw i; } }
            true
        "#,
    );
    for unknown in ["1", "2147483647", "9223372036854775807", "-1", "0"] {
        engine.assert_true(&format!(
            r#"
                let s = process::status({unknown});
                s.status == "NOT-FOUND" && s.error_message.len > 0 && s.pid == {unknown}
            "#
        ));
    }
}

/// Spec: P3
#[test]
fn a_child_is_reaped_without_a_call() {
    let engine = TestEngine::new();
    let pid = engine.eval(r#"process::start("true", []).pid"#).as_int().unwrap();
    wait_until("removal of the zombie", || is_gone(pid));
    engine.assert_true(&format!("process::status({pid}).exit == 0"));
}

/// Spec: P4
#[test]
fn a_timeout_leaves_the_child_running() {
    let engine = TestEngine::new();
    let begin = Instant::now();
    engine.assert_true(&format!(
        r#"
            {RUNNING_CHILD}
            let first = process::status(child.pid, #{{ timeout: 0.2 }});
            let second = process::status(child.pid);
            process::close_pipe(child.pid, "write");
            let third = process::status(child.pid, #{{ wait: true }});
            first.status == "TIMEOUT" && second.status == "RUNNING" && third.status == "TERMINATED"
        "#
    ));
    let lasted = begin.elapsed();
    assert!(
        lasted >= Duration::from_millis(200) && lasted < Duration::from_secs(30),
        "{lasted:?}"
    );
}

/// Spec: P5
#[test]
fn run_returns_exit_code_and_exact_output() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"
            let r = process::run("sh", ["-c", "printf 'a\\n b'; printf ü >&2; exit 4"], #{ capture: true });
            r == #{ pid: r.pid, status: "TERMINATED", exit: 4, stdout: "a\n b", stderr: "ü" }
        "#,
    );
    engine.assert_true(r#"let r = process::run("true", []); r.exit == 0 && "stdout" in r == false"#);
}

/// Spec: P5
#[test]
fn a_timeout_of_run_leaves_the_child_running() {
    let engine = TestEngine::new();
    // A longer timeout is tried if it expires before the child has written anything.
    engine.assert_true(
        r#"
            let r = ();
            for seconds in [0.3, 1.2, 4.8, 19.2] {
                r = process::run(
                    "sh",
                    ["-c", "echo a; read x; echo b"],
                    #{ capture: true, timeout: seconds, stdin: "pipe" }
                );
                if r.stdout != "" { break; }
                process::kill(r.pid, 9);
            }
            if r.status != "TIMEOUT" || r.stdout != "a\n" { throw r; }
            if process::status(r.pid).status != "RUNNING" { throw "dead"; }
            process::write_pipe(r.pid, "go\n");
            process::read_pipe(r.pid) == "b\n" && process::status(r.pid, #{ wait: true }).exit == 0
        "#,
    );
}

/// Spec: P5
#[test]
fn large_input_and_output_do_not_deadlock() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"
            let text = "";
            text.pad(4000000, "0123456789abcdef");
            let r = process::run("sh", ["-c", "tee /dev/stderr"], #{ capture: true, input: text, timeout: 60 });
            r.exit == 0 && r.stdout == text && r.stderr == text
        "#,
    );
}

/// Spec: P5
#[test]
fn run_does_not_wait_for_unread_input_or_grandchildren() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"
            let text = "";
            text.pad(1000000, 'x');
            process::run("true", [], #{ input: text }).exit == 0
        "#,
    );

    // The grandchild keeps the pipe open.
    let begin = Instant::now();
    engine.assert_true(
        r#"
            let r = process::run("sh", ["-c", "sleep 60 & echo $!"], #{ capture: true });
            process::kill(parse_int(r.stdout), 9);
            r.exit == 0
        "#,
    );
    assert!(begin.elapsed() < Duration::from_secs(40));
}

/// Spec: P5
#[test]
fn output_above_the_limit_is_an_error_with_the_pid() {
    let engine = TestEngine::new();
    let error = engine.error(r#"process::run("head", ["-c", 70000000, "/dev/zero"], #{ capture: true })"#);
    assert_eq!(error["kind"].to_string(), "process.too_much_output");
    let context = error["context"].clone().cast::<rhai::Map>();
    engine.exec(&format!("process::kill({}, 9)", context["pid"]));
}

/// Spec: P6
#[test]
fn a_failed_start_raises_an_error_and_leaves_no_child() {
    let engine = TestEngine::new();
    for missing in ["no-such-program-here", "/no/such/program", "./no-such"] {
        let error = engine.error(&format!(r#"process::start("{missing}", [])"#));
        assert_eq!(error["error_num"].as_int(), Ok(14), "{missing}");
        assert_eq!(error["kind"].to_string(), "process.not_found", "{missing}");
        assert!(error["message"].to_string().contains(missing), "{missing}");
        assert_eq!(engine.error_num(&format!(r#"process::run("{missing}", [])"#)), 14);
        assert_eq!(
            engine.error_num(&format!(r#"process::run("{missing}", [], #{{ cwd: dir }})"#)),
            14
        );
    }

    engine.exec(
        r#"
            fs::write(dir + "/plain", "x");
            fs::write(dir + "/invalid", "\x00\x01");
            fs::set_mode(dir + "/invalid", "0755")
        "#,
    );
    for unusable in ["/plain", "/invalid", ""] {
        let error = engine.error(&format!(r#"process::start(dir + "{unusable}", [])"#));
        assert_eq!(
            error["kind"].to_string(),
            "process.not_started",
            "{unusable}: {error:?}"
        );
        assert_eq!(error["name"].to_string(), "Error", "{unusable}");
    }

    let error = engine.error(r#"process::run("true", [], #{ cwd: dir + "/no" })"#);
    assert_eq!(error["error_num"].as_int(), Ok(14));
    assert!(error["message"].to_string().contains("/no'"), "{error:?}");
    engine.assert_true("process::children() == []");
}

/// Spec: P7
#[test]
fn arguments_are_passed_unchanged() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"
            let odd = ["a b", "", "'\"$x`\\*", "ü€😀", "-n", 7, 1.5, true];
            let r = process::run("printf", ["%s|"] + odd, #{ capture: true });
            r.stdout == "a b||'\"$x`\\*|ü€😀|-n|7|1.5|true|"
        "#,
    );
    engine.assert_true(r#"process::run("echo", "a b", #{ capture: true }).stdout == "a b\n""#);
    for bad in ["[()]", "[[]]", "[#{}]", "5", "()", r#"["a\x00b"]"#] {
        assert_eq!(
            engine.error_num(&format!(r#"process::run("true", {bad})"#)),
            10,
            "{bad}"
        );
    }
    assert_eq!(engine.error_num(r#"process::run("", [])"#), 10);
}

/// Spec: P8
#[test]
fn env_and_cwd_only_apply_to_the_child() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"
            env::set("AGENCYSH_P8", "host");
            let show = ["-c", "echo $AGENCYSH_P8,$AGENCYSH_P8B,${PATH:+path}"];
            let said = |env| process::run("sh", show, #{ capture: true, env: env }).stdout;
            said.call(#{}) == "host,,path\n"
                && said.call(#{ AGENCYSH_P8: "own", AGENCYSH_P8B: 5 }) == "own,5,path\n"
                && said.call(["AGENCYSH_P8=own=x", "AGENCYSH_P8B="]) == "own=x,,path\n"
                && said.call(#{ AGENCYSH_P8: () }) == ",,path\n"
                && env::get("AGENCYSH_P8") == "host"
        "#,
    );

    let here = std::env::current_dir().unwrap();
    engine.assert_true(
        r#"
            fs::create_dir(dir + "/there");
            process::run("pwd", [], #{ capture: true, cwd: dir + "/there" }).stdout.ends_with("/there\n")
        "#,
    );
    assert_eq!(std::env::current_dir().unwrap(), here);

    for bad in [
        r#"#{ "": 1 }"#,
        r#"#{ "a=b": 1 }"#,
        r#"["novalue"]"#,
        "[5]",
        "5",
        "#{ A: [] }",
        r#"#{ A: "\x00" }"#,
    ] {
        assert_eq!(
            engine.error_num(&format!(r#"process::run("true", [], #{{ env: {bad} }})"#)),
            10,
            "{bad}"
        );
    }
}

/// Spec: EN1
#[test]
fn a_set_variable_is_visible_to_children() {
    TestEngine::new().assert_true(
        r#"
            env::set("AGENCYSH_Z1", 42);
            env::remove("HOME");
            process::run("sh", ["-c", "echo $AGENCYSH_Z1,$HOME"], #{ capture: true }).stdout == "42,\n"
        "#,
    );
}

/// Spec: P8
#[test]
fn the_program_is_searched_in_the_path_of_the_child() {
    let engine = TestEngine::new();
    let program = engine.directory.path().join("agencysh-p8");

    // A child writes the file, or children of other tests would inherit our descriptor and keep the file busy.
    engine
        .exec(r##"process::run("sh", ["-c", "cat > agencysh-p8"], #{ cwd: dir, input: "#!/bin/sh\necho found\n" })"##);
    std::fs::set_permissions(&program, PermissionsExt::from_mode(0o755)).unwrap();
    engine.assert_true(
        r#"
            let path = `:${dir}/no:${dir}:${env::get("PATH")}`;
            process::run("agencysh-p8", [], #{ capture: true, env: #{ PATH: path } }).stdout == "found\n"
                && process::run("./agencysh-p8", [], #{ capture: true, cwd: dir }).stdout == "found\n"
        "#,
    );
}

/// Spec: P9
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs /proc")]
fn the_child_has_no_stdin_default_signal_handlers_and_an_empty_mask() {
    // This thread blocks some signals, and the test runtime ignores SIGPIPE.
    let mut blocked = SigSet::empty();
    for signal in [Signal::SIGUSR1, Signal::SIGTERM, Signal::SIGINT] {
        blocked.add(signal);
    }
    blocked.thread_block().unwrap();

    let engine = TestEngine::new();
    engine.assert_true(r#"process::run("cat", [], #{ capture: true, timeout: 20 }).stdout == """#);

    for options in ["#{ capture: true }", "#{ capture: true, cwd: dir }"] {
        let status = engine.eval_string(&format!(
            r#"process::run("cat", ["/proc/self/status"], {options}).stdout"#
        ));
        for set in ["SigBlk", "SigIgn", "SigCgt"] {
            let line = status.lines().find(|line| line.starts_with(set)).unwrap();
            let bits = u64::from_str_radix(line.split_whitespace().nth(1).unwrap(), 16).unwrap();
            assert_eq!(bits & !C_LIBRARY_SIGNALS, 0, "{options}: {line}");
        }
    }
}

/// Spec: P9
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs /proc")]
fn the_child_inherits_no_descriptors() {
    let _listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let engine = TestEngine::new();
    engine.exec(r#"process::start("cat", [], #{ stdin: "pipe", stdout: "pipe" })"#);
    let own = own_sockets_and_pipes();
    assert!(own.len() > 2, "{own:?}");

    for options in ["#{ capture: true }", "#{ capture: true, cwd: dir }"] {
        let open = engine.eval_string(&format!(
            r#"process::run("ls", ["-l", "/proc/self/fd"], {options}).stdout"#
        ));
        assert!(open.contains("pipe:"), "{open}");
        for link in &own {
            assert!(!open.contains(link), "{options}: {link} of {own:?}\n{open}");
        }
    }
}

/// Returns open sockets and pipes of this process that it did not inherit.
fn own_sockets_and_pipes() -> Vec<String> {
    let entries = std::fs::read_dir("/proc/self/fd").unwrap();
    entries
        .flatten()
        .filter_map(|entry| own_socket_or_pipe(&entry))
        .collect()
}

/// The target of an entry of `/proc/self/fd`, if it is a socket or pipe that this process has opened.
fn own_socket_or_pipe(entry: &std::fs::DirEntry) -> Option<String> {
    /// As shown in `/proc/self/fdinfo`. An inherited descriptor cannot have it.
    const O_CLOEXEC: u32 = 0o2_000_000;

    // Errors are expected, because other tests of this process open and close files.
    let link = std::fs::read_link(entry.path()).ok()?.to_string_lossy().into_owned();
    let fdinfo = std::fs::read_to_string(Path::new("/proc/self/fdinfo").join(entry.file_name())).ok()?;
    let flags = fdinfo.lines().find_map(|line| line.strip_prefix("flags:"))?;
    let flags = u32::from_str_radix(flags.trim(), 8).ok()?;

    let is_socket_or_pipe = link.starts_with("socket:") || link.starts_with("pipe:");
    if !is_socket_or_pipe || flags & O_CLOEXEC == 0 {
        return None;
    }
    Some(link)
}

/// Spec: P10
#[test]
fn a_child_that_ignores_sigterm_is_killed_after_the_grace_period() {
    let engine = TestEngine::new();
    let begin = Instant::now();
    engine.assert_true(&format!(
        r#"
            {IGNORING_SIGTERM}
            let end = process::kill(child.pid, process::SIGTERM, #{{ grace: 0.3 }});
            end.status == "ABORTED" && end.signal == 9
        "#
    ));
    let lasted = begin.elapsed();

    // The default grace period is 13 s.
    assert!(
        lasted >= Duration::from_millis(300) && lasted < Duration::from_secs(12),
        "{lasted:?}"
    );
}

/// Spec: P10
#[test]
fn the_timeout_can_end_before_the_grace_period() {
    TestEngine::new().assert_true(&format!(
        r#"
            {IGNORING_SIGTERM}
            let given_up = process::kill(child.pid, 15, #{{ timeout: 0.2 }});
            let at_once = process::kill(child.pid, 15, #{{ wait: false }});
            process::kill(child.pid, 9);
            given_up.status == "RUNNING" && at_once.status == "RUNNING"
        "#
    ));
}

/// Spec: P11
#[test]
fn status_never_kills_a_process() {
    TestEngine::new().assert_true(&format!(
        r#"
            {RUNNING_CHILD}
            process::kill(child.pid, 0, #{{ wait: true, grace: 0, timeout: 0.1 }}).status == "RUNNING"
                && process::kill(child.pid, 1, #{{ wait: true, grace: 0 }}).status == "ABORTED"
        "#
    ));
}

/// Spec: P11
#[test]
fn signals_that_do_not_terminate_return_immediately() {
    let engine = TestEngine::new();
    let begin = Instant::now();
    engine.assert_true(
        r#"
            let child = process::start(
                "sh",
                ["-c", "trap '' HUP; echo ready; read x"],
                #{ stdin: "pipe", stdout: "pipe" }
            );
            process::read_pipe(child.pid, 6);
            process::kill(child.pid, 1).status == "RUNNING"
        "#,
    );
    assert!(begin.elapsed() < Duration::from_secs(12));

    let engine = TestEngine::new();
    let pid = engine.eval(&format!("{RUNNING_CHILD} child.pid")).as_int().unwrap();

    engine.exec(&format!("process::kill({pid}, process::SIGSTOP)"));
    wait_for_status(&engine, pid, "STOPPED");
    engine.assert_true(&format!("process::resume({pid})"));
    wait_for_status(&engine, pid, "RUNNING");
    engine.assert_true(&format!("process::suspend({pid})"));
    wait_for_status(&engine, pid, "STOPPED");

    engine.assert_true(&format!(
        r#"process::status({pid}, #{{ timeout: 0.05 }}).status == "TIMEOUT""#
    ));
    engine.assert_true(&format!("process::kill({pid}, 9).signal == 9"));
}

/// Spec: P12
#[test]
fn process_groups_are_rejected_and_exited_processes_not_found() {
    let engine = TestEngine::new();
    for group in ["0", "-1", "-9223372036854775807"] {
        for call in ["kill", "suspend", "resume", "monitor", "unmonitor"] {
            assert_eq!(
                engine.error_num(&format!("process::{call}({group})")),
                11,
                "{call} {group}"
            );
        }
        assert_eq!(engine.error_num(&format!("process::set_priority({group}, 1)")), 11);
    }

    engine.assert_true(
        r#"
            let child = process::start("true", []);
            process::status(child.pid, #{ wait: true });
            let gone = process::kill(child.pid, 0);
            gone.status == "NOT-FOUND" && gone.error_message.len > 0
        "#,
    );

    for missing in ["2147483647", "9223372036854775807"] {
        engine.assert_true(&format!(
            r#"process::kill({missing}).status == "NOT-FOUND" && !process::suspend({missing})"#
        ));
        engine.assert_true(&format!("!process::resume({missing})"));
    }

    for bad in ["-1", "65", "9223372036854775807", r#""TERM""#, "40"] {
        assert_eq!(
            engine.error_num(&format!("process::kill(2147483647, {bad})")),
            10,
            "{bad}"
        );
    }
}

/// Spec: P12
#[test]
fn a_foreign_process_is_signalled_but_not_awaited() {
    let engine = TestEngine::new();
    let mut foreign = std::process::Command::new("sleep").arg("60").spawn().unwrap();
    let pid = foreign.id();
    engine.assert_true(&format!(r#"process::kill({pid}, 0).status == "RUNNING""#));
    engine.assert_true(&format!(r#"process::status({pid}).status == "NOT-FOUND""#));

    engine.assert_true(&format!("process::suspend({pid})"));
    wait_until("the stopped state", || {
        engine.eval_string(&format!("process::kill({pid}, 0).status")) == "STOPPED"
    });
    engine.assert_true(&format!(
        r#"process::resume({pid}) && process::kill({pid}).status == "TERMINATED""#
    ));

    assert_eq!(
        foreign.wait().unwrap().signal(),
        Some(15),
        "its exit status is still available"
    );
    engine.assert_true(&format!(r#"process::kill({pid}, 0).status == "NOT-FOUND""#));
}

/// Spec: P13
#[test]
fn children_returns_running_children() {
    let engine = TestEngine::new();
    engine.assert_true(&format!(
        r#"
            {RUNNING_CHILD}
            let list = process::children();
            list.len == 1
                && list[0].pid == child.pid
                && list[0].status == "RUNNING"
                && list[0].executable == "cat"
                && list[0].arguments == ["cat"]
        "#
    ));
    engine.assert_true("for child in process::children() { process::kill(child.pid); } process::children() == []");
    engine.assert_true(r#"process::run("true", []); process::children() == []"#);
}

/// Spec: P14
#[test]
fn statistics_belong_to_the_process() {
    let engine = TestEngine::new();
    engine.assert_true(&format!(
        "
            {RUNNING_CHILD}
            let s = ();
            loop {{
                s = process::statistics(child.pid);
                if s.resident_size > 0 {{ break; }}
                sleep(0.005);
            }}
            s.number_of_threads == 1
                && s.virtual_size >= s.resident_size
                && s.resident_size_percent > 0.0
                && s.resident_size_percent < 1.0
                && s.user_time >= 0.0
        "
    ));
    engine.assert_true("process::statistics().number_of_threads > 1");
    for unknown in ["2147483647", "0", "-5", "9223372036854775807"] {
        engine.assert_true(&format!(
            "
                let s = process::statistics({unknown});
                s.resident_size == 0 && s.number_of_threads == 0 && s.user_time == 0.0
            "
        ));
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs /proc")]
fn set_priority_changes_the_nice_value() {
    let engine = TestEngine::new();
    engine.assert_true(&format!(
        r#"
            {RUNNING_CHILD}
            process::set_priority(child.pid, 19);
            fs::read(`/proc/${{child.pid}}/stat`).split(" ")[18] == "19"
        "#
    ));

    for bad in ["20", "-21", "9223372036854775807", "1.5"] {
        assert_eq!(
            engine.error_num(&format!("process::set_priority(2147483647, {bad})")),
            10,
            "{bad}"
        );
    }

    assert_eq!(engine.error_num("process::set_priority(2147483647, 1)"), 1203);
}

/// Spec: P17
#[test]
fn written_data_is_echoed_and_closing_stdin_ends_the_child() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"
            let child = process::start("cat", [], #{ stdin: "pipe", stdout: "pipe" });
            let pid = child.pid;
            process::write_pipe(pid, "hellö\n");
            let a = process::read_pipe(pid, 7);
            process::write_pipe(pid, blob(3, 0x41));
            process::close_pipe(pid, "write");
            let b = process::read_pipe(pid);
            a == "hellö\n"
                && b == "AAA"
                && process::read_pipe(pid) == ""
                && process::status(pid, #{ wait: true }).exit == 0
                && !process::write_pipe(pid, "x")
        "#,
    );
    engine.assert_true(
        r#"
            let child = process::start("printf", ["a€b"], #{ stdout: "pipe" });
            let pid = child.pid;
            let parts = [];
            for i in 0..4 { parts.push(process::read_pipe(pid, 2)); }
            parts == ["a€", "b", "", ""]
        "#,
    );
    engine.assert_true(
        r#"
            let child = process::start(
                "sh",
                ["-c", "echo a; echo b >&2; echo c"],
                #{ stdout: "pipe", stderr: "pipe" }
            );
            process::read_pipe(child.pid) == "a\nb\nc\n"
        "#,
    );
    engine.assert_true(
        r#"
            let child = process::start("yes", [], #{ stdout: "pipe" });
            process::read_pipe(child.pid, 100000).len == 100000
                && process::close_pipe(child.pid, "read") == ()
                && process::status(child.pid, #{ wait: true }).signal == 13
        "#,
    );

    for (call, number) in [
        ("read_pipe(1)", 1203),
        (r#"write_pipe(1, "")"#, 1203),
        (r#"close_pipe(1, "read")"#, 1203),
        (r#"close_pipe(1, "both")"#, 10),
        ("read_pipe(1, 0)", 10),
        ("read_pipe(1, 9223372036854775807)", 10),
        ("write_pipe(1, 5)", 10),
    ] {
        assert_eq!(engine.error_num(&format!("process::{call}")), number, "{call}");
    }

    assert_eq!(
        engine.error_num(r#"let c = process::start("true", []); process::read_pipe(c.pid)"#),
        1203
    );
}

#[test]
fn output_of_a_child_can_be_read_after_its_exit() {
    TestEngine::new().assert_true(
        r#"
            let child = process::start("sh", ["-c", "head -c 5000 /dev/zero | tr '\\0' x"], #{ stdout: "pipe" });
            process::status(child.pid, #{ wait: true });
            let read = 0;
            loop {
                let text = process::read_pipe(child.pid);
                if text == "" { break; }
                read += text.len;
            }
            read == 5000
        "#,
    );
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs /proc")]
fn pipes_are_closed_when_the_child_exits_except_for_grandchildren() {
    let engine = TestEngine::new();
    // Other tests of this process open descriptors too.
    engine.assert_true(
        r#"
            let open = || fs::list("/proc/self/fd").len;
            let before = open.call();
            for i in 0..400 { process::run("true", [], #{ stdin: "pipe", stdout: "pipe" }); }
            open.call() < before + 700
        "#,
    );
    engine.assert_true(
        r#"
            let r = process::run(
                "sh",
                ["-c", "(until [ -e go ]; do sleep 0.01; done; echo late; echo late >&2) & echo early"],
                #{ capture: true, cwd: dir }
            );
            fs::write(dir + "/go", "");
            let late = process::read_pipe(r.pid);
            r.exit == 0 && r.stdout == "early\n" && late == "late\n"
        "#,
    );
}

#[test]
fn streams_can_be_redirected_to_files() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"
            let f = dir + "/out";
            let to = |append| #{ stdout: #{ file: f, append: append }, cwd: "/" };
            process::run("echo", [1], to.call(false));
            process::run("echo", [2], to.call(false));
            process::run("echo", [3], to.call(true));
            fs::read(f) == "2\n3\n"
                && process::run("cat", [], #{ stdin: #{ file: f }, capture: true }).stdout == "2\n3\n"
        "#,
    );
    engine.assert_true(
        r#"
            process::run("sh", ["-c", "echo a; echo b >&2"], #{ capture: true, stdout: "null" }).stderr == "b\n"
        "#,
    );

    for bad in [
        r#"#{ stdout: "nul" }"#,
        "#{ stdout: 5 }",
        "#{ stdout: #{} }",
        r#"#{ stdout: #{ fil: "x" } }"#,
        r#"#{ stdin: #{ file: "/dev/null", append: true } }"#,
        r#"#{ stdin: "null", input: "x" }"#,
        "#{ captur: true }",
        r#"#{ timeout: "1" }"#,
        "#{ input: 5 }",
    ] {
        assert_eq!(
            engine.error_num(&format!(r#"process::run("true", [], {bad})"#)),
            10,
            "{bad}"
        );
    }

    assert_eq!(engine.error_num(r#"process::start("true", [], #{ timeout: 1 })"#), 10);
    assert_eq!(
        engine.error_num(r#"process::run("true", [], #{ stdin: #{ file: dir + "/no" } })"#),
        14
    );
    assert_eq!(
        engine.error_num(r#"process::run("true", [], #{ stdout: #{ file: dir } })"#),
        2
    );

    let closed = TestEngine::with(|builder| builder.permissions(Permissions::all().deny(Permission::Files)));
    assert_eq!(
        closed.error_num(r#"process::run("true", [], #{ stdout: #{ file: dir + "/x" } })"#),
        11
    );
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs /proc")]
fn new_group_creates_a_process_group() {
    TestEngine::new().assert_true(
        r#"
            let group = |own| process::run(
                "sh",
                ["-c", "echo $$; cut -d ' ' -f 5 /proc/$$/stat"],
                #{ capture: true, new_group: own }
            ).stdout.split("\n");
            let its = group.call(true);
            let ours = group.call(false);
            its[0] == its[1] && ours[0] != ours[1]
        "#,
    );
}

/// Spec: P18
#[test]
fn without_the_process_permission_functions_for_other_processes_raise_11() {
    let engine = TestEngine::with(|builder| builder.permissions(Permissions::all().deny(Permission::Processes)));
    for call in [
        r#"start("true", [])"#,
        r#"start("true", [], #{})"#,
        r#"run("true", [])"#,
        r#"run("true", [], #{})"#,
        "status(1)",
        "status(1, #{ wait: true })",
        "kill(1)",
        "kill(1, 15)",
        "kill(1, 15, #{})",
        "suspend(1)",
        "resume(1)",
        "children()",
        "statistics(1)",
        "set_priority(1, 1)",
        "monitor(1)",
        "unmonitor(1)",
        "read_pipe(1)",
        "read_pipe(1, 1)",
        r#"write_pipe(1, "")"#,
        r#"close_pipe(1, "read")"#,
        "signal_name(1)",
    ] {
        let error = engine.error(&format!("process::{call}"));
        assert_eq!(error["error_num"].as_int(), Ok(11), "{call}");
        assert_eq!(error["kind"].to_string(), "permission.processes", "{call}");
    }

    engine.assert_true(
        "process::id() > 0 && process::to_argv(#{}) == [] && process::parse_argv([]) == #{} && process::SIGHUP == 1",
    );
}

/// Spec: SH8
#[test]
fn two_runs_have_separate_children() {
    let owner = TestEngine::new();
    let pid = owner.eval(&format!("{RUNNING_CHILD} child.pid")).as_int().unwrap();
    let stranger = TestEngine::new();
    stranger.assert_true(&format!(
        r#"process::children() == [] && process::status({pid}).status == "NOT-FOUND""#
    ));
    owner.assert_true(&format!("process::kill({pid}).signal == 15"));
}

#[test]
fn children_outlive_the_run() {
    let engine = TestEngine::new();
    let pid = engine.eval(r#"process::start("sleep", [60]).pid"#).as_int().unwrap();
    drop(engine);
    assert!(!is_gone(pid));
    nix::sys::signal::kill(nix::unistd::Pid::from_raw(pid.try_into().unwrap()), Signal::SIGKILL).unwrap();
}

#[test]
fn signals_have_names() {
    let engine = TestEngine::new();
    for (number, name) in [(1, "SIGHUP"), (9, "SIGKILL"), (34, "SIGRTMIN+0"), (64, "SIGRTMIN+30")] {
        assert_eq!(engine.eval_string(&format!("process::signal_name({number})")), name);
    }
    for bad in ["0", "65", "-1"] {
        assert_eq!(engine.error_num(&format!("process::signal_name({bad})")), 10);
    }
    engine.assert_true(
        "[process::SIGTERM, process::SIGKILL, process::SIGABRT, process::SIGINT, process::SIGHUP] == [15, 9, 6, 2, 1]",
    );
}
