//! D8-D10, P19: deadlines, interrupts and monitored children (host-natives.md).

use std::net::TcpListener;
use std::time::{Duration, Instant};

use agencysh_control::RunControl;
use rhai::EvalAltResult;

use crate::engine::TestEngine;
use crate::stop_cause::StopCause;
use crate::wait::wait_until;

/// A child that neither reads nor writes, and runs for 60 s.
const IDLE_CHILD: &str =
    r#"let child = process::start("sh", ["-c", "exec sleep 60"], #{ stdin: "pipe", stdout: "pipe" });"#;

/// Longer than any of these waits should take, and shorter than the 30 s or more that they take if not stopped.
const MAX_DURATION: Duration = Duration::from_secs(20);

/// More than the capacity of a pipe.
const LONG_TEXT: &str = r#"let text = ""; text.pad(200000, 'x');"#;

/// All calls that can block on a child; its pid is `pid`.
const BLOCKING_CALLS: &[&str] = &[
    "process::status(pid, #{ wait: true })",
    "process::read_pipe(pid)",
    "process::read_pipe(pid, 1)",
    "process::write_pipe(pid, text)",
    r#"process::run("sleep", [30])"#,
    r#"process::run("sleep", [30], #{ capture: true })"#,
    r#"process::run("yes", [], #{ stdout: "pipe" })"#,
    r#"process::run("sleep", [30], #{ input: text })"#,
];

/// Kills all remaining children.
fn kill_all(engine: &TestEngine) {
    engine.exec("for child in process::children() { process::kill(child.pid, 9); }");
}

/// Checks that `call` ends with the error of the script's deadline after `limit`. Returns whether the error has a pid.
fn run_until_deadline(engine: &TestEngine, pid: &rhai::Dynamic, call: &str, limit: Duration) -> bool {
    let seconds = limit.as_secs_f64();
    let begin = Instant::now();
    let error = engine.error(&format!(
        "let pid = {pid}; {LONG_TEXT} time::set_deadline({seconds}); {call}"
    ));
    let lasted = begin.elapsed();
    engine.exec("time::clear_deadline()");

    assert_eq!(error["error_num"].as_int(), Ok(36), "{call}");
    assert_eq!(error["kind"].to_string(), "deadline.script", "{call}");
    assert!(lasted >= limit && lasted < MAX_DURATION, "{call}: {lasted:?}");

    let context = error
        .get("context")
        .and_then(|context| context.clone().try_cast::<rhai::Map>());
    context.is_some_and(|context| context.contains_key("pid"))
}

/// Spec: D8
#[test]
fn a_wait_without_timeout_raises_36_at_the_scripts_deadline() {
    let engine = TestEngine::new();
    let pid = engine.eval(&format!("{IDLE_CHILD} child.pid"));
    for hanging in BLOCKING_CALLS {
        // The error has no pid if the deadline passes before the wait begins.
        let has_pid = [100, 400, 1600, 6400]
            .into_iter()
            .map(Duration::from_millis)
            .any(|limit| run_until_deadline(&engine, &pid, hanging, limit));
        assert!(has_pid, "{hanging}");
    }

    kill_all(&engine);
}

#[test]
fn a_wait_with_a_timeout_returns_normally_at_the_scripts_deadline() {
    let engine = TestEngine::new();
    // The call raises an error if the deadline passes before it begins.
    engine.assert_true(&format!(
        r#"
            {IDLE_CHILD}
            let status = ();
            for seconds in [0.1, 0.4, 1.6, 6.4] {{
                time::set_deadline(seconds);
                try {{ status = process::status(child.pid, #{{ timeout: 60 }}).status; }} catch {{ }}
                if status != () {{ break; }}
            }}
            let raised = try_sleep();
            fn try_sleep() {{ try {{ sleep(0); return false; }} catch (e) {{ return e.error_num == 36; }} }}
            time::clear_deadline();
            process::kill(child.pid, 9);
            status == "TIMEOUT" && raised
        "#
    ));
}

/// Checks that `cause` ends the run in every wait for a child, even inside `try`.
fn assert_ends_every_wait(cause: StopCause) {
    for hanging in BLOCKING_CALLS.iter().chain(&[
        "process::status(pid, #{ timeout: 60 })",
        r#"process::run("sleep", [30], #{ timeout: 60 })"#,
        "process::kill(pid, process::SIGCONT, #{ wait: true, grace: 60, timeout: 60 })",
        "process::kill(process::id(), 0, #{ wait: true, grace: 60, timeout: 60 })",
    ]) {
        let control = RunControl::default();
        let engine = TestEngine::with(|builder| builder.control(control.clone()));
        let pid = engine.eval(&format!("{IDLE_CHILD} child.pid"));

        let script = format!("let pid = {pid}; {LONG_TEXT} try {{ {hanging} }} catch {{ }}");
        cause.assert_stops(hanging, &control, || {
            let error = engine.try_eval(&script).unwrap_err();
            assert!(
                matches!(*error, EvalAltResult::ErrorTerminated(..)),
                "{hanging}: {error}"
            );
        });
        kill_all(&engine);
    }
}

#[test]
fn the_deadline_of_the_run_ends_every_wait() {
    assert_ends_every_wait(StopCause::RunDeadline);
}

#[test]
fn an_interrupt_ends_every_wait() {
    assert_ends_every_wait(StopCause::Interrupt);
}

/// Spec: D4
#[test]
fn process_functions_check_the_deadline_except_for_cleanup() {
    let engine = TestEngine::new();
    let pid = engine.eval(&format!("{IDLE_CHILD} child.pid"));
    engine.exec("time::set_deadline(0.01); try { sleep(60); } catch { }");

    for checked in [
        r#"process::start("true", [])"#,
        r#"process::run("true", [])"#,
        "process::status(2147483647)",
        "process::set_priority(2147483647, 1)",
        "process::monitor(2147483647)",
        "process::unmonitor(2147483647)",
        "process::read_pipe(2147483647)",
        r#"process::write_pipe(2147483647, "")"#,
    ] {
        assert_eq!(engine.error_num(checked), 36, "{checked}");
    }

    engine.assert_true(&format!(
        r#"
            process::suspend({pid});
            process::resume({pid});
            process::statistics({pid});
            process::children();
            process::close_pipe({pid}, "read");
            process::kill({pid}).signal == 15
        "#
    ));
}

#[test]
fn a_fifo_without_a_reader_is_an_error() {
    let engine = TestEngine::new();
    let fifo = engine.directory.path().join("fifo");
    nix::unistd::mkfifo(&fifo, nix::sys::stat::Mode::S_IRWXU).unwrap();
    let begin = Instant::now();
    let error = engine.error(r#"process::run("true", [], #{ stdout: #{ file: dir + "/fifo" } })"#);
    assert_eq!(error["kind"].to_string(), "fs.failed");
    engine.assert_true(r#"process::run("true", [], #{ stdin: #{ file: dir + "/fifo" } }).exit == 0"#);
    assert!(begin.elapsed() < MAX_DURATION);
}

#[test]
fn a_deadline_does_not_lose_output() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"
            let child = process::start("sh", ["-c", "echo a; read x; echo b"], #{ stdin: "pipe", stdout: "pipe" });
            time::set_deadline(0.3);
            let raised = 0;
            try { process::read_pipe(child.pid); } catch (e) { raised = e.error_num; }
            time::clear_deadline();
            process::write_pipe(child.pid, "\n");
            raised == 36 && process::read_pipe(child.pid) == "a\nb\n"
        "#,
    );
}

/// Spec: D9
#[test]
fn the_exit_of_a_monitored_child_ends_a_sleep_with_its_pid() {
    let engine = TestEngine::new();
    let begin = Instant::now();
    engine.assert_true(
        r#"
            let child = process::start("cat", [], #{ stdin: "pipe" });
            process::monitor(child.pid);
            process::close_pipe(child.pid, "write");
            try { sleep(60); } catch { }
            let caught = ();
            try { sleep(0); } catch (e) { caught = e; }
            let reason = time::deadline_reason();
            caught.error_num == 36
                && caught.message == reason
                && reason.ends_with(` - ${child.pid}`)
                && time::clear_deadline()
                && time::deadline_reason() == reason
        "#,
    );
    assert!(begin.elapsed() < MAX_DURATION, "{:?}", begin.elapsed());
}

/// Spec: D9
#[test]
fn the_exit_of_a_monitored_child_ends_a_request() {
    let engine = TestEngine::new();
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}/", silent.local_addr().unwrap());
    let begin = Instant::now();
    engine.exec(&format!(
        r#"
            let child = process::start("sleep", [0.2]);
            process::monitor(child.pid);
            try {{
                http::get("{url}", #{{ timeout: 60 }});
                sleep(0);
            }} catch (e) {{
                if e.error_num != 36 {{ throw e; }}
            }}
        "#
    ));
    assert!(begin.elapsed() < MAX_DURATION, "{:?}", begin.elapsed());
}

/// Spec: D9
#[test]
fn monitoring_an_exited_child_triggers_immediately_and_an_unknown_one_raises() {
    let engine = TestEngine::new();
    engine.exec(
        r#"
            let child = process::start("true", []);
            process::status(child.pid, #{ wait: true });
            process::monitor(child.pid)
        "#,
    );
    wait_until("the expired deadline", || engine.try_eval("sleep(0)").is_err());
    engine.exec("time::clear_deadline()");
    assert_eq!(engine.error_num("process::monitor(process::id())"), 1203);
    engine.exec("process::unmonitor(1)");
}

/// Spec: D10
#[test]
fn after_unmonitor_the_exit_of_the_child_has_no_effect() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"
            let child = process::start("cat", [], #{ stdin: "pipe" });
            process::monitor(child.pid);
            process::unmonitor(child.pid);
            process::kill(child.pid);
            process::run("sleep", [0.2]);
            sleep(0);
            !time::deadline_reached()
        "#,
    );
}

/// Spec: P19
#[test]
fn two_monitored_children_trigger_once_each() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"
            let a = process::start("cat", [], #{ stdin: "pipe" }).pid;
            let b = process::start("cat", [], #{ stdin: "pipe" }).pid;
            process::monitor(a);
            process::monitor(b);
            process::kill(a, 9);
            let first = time::deadline_reason();
            time::clear_deadline();
            process::kill(b, 9);
            let second = time::deadline_reason();
            let passed = time::clear_deadline();
            sleep(0.2);
            sleep(0);
            first.ends_with(` - ${a}`) && second.ends_with(` - ${b}`) && passed && !time::deadline_reached()
        "#,
    );

    // Both exit in any order relative to these calls.
    for _ in 0..20 {
        engine.exec(
            r#"
                let pids = [];
                for i in 0..2 { pids.push(process::start("cat", [], #{ stdin: "pipe" }).pid); }
                for pid in pids { process::monitor(pid); }
                for pid in pids { process::close_pipe(pid, "write"); }
                try { sleep(60); } catch { }
                time::clear_deadline();
                for pid in pids {
                    loop { try { if process::status(pid).exit == 0 { break; } } catch { time::clear_deadline(); } }
                }
                time::clear_deadline();
                sleep(0)
            "#,
        );
    }
}
