//! D4 for `fs`: all functions return soon after a deadline or an interrupt (host-natives.md).

use std::io::Write as _;

use agencysh_control::RunControl;

use crate::engine::TestEngine;
use crate::stop_cause::StopCause;

/// Calls that wait for the other side of a pipe.
const BLOCKING_CALLS: &[&str] = &[
    "fs::read(PIPE)",
    "fs::read_blob(PIPE)",
    "fs::read_lines(PIPE)",
    "fs::read_gzip(PIPE)",
    "fs::adler32(PIPE)",
    "fs::each_csv_row(PIPE, |row| ())",
    "fs::each_json_line(PIPE, |value| ())",
    r#"fs::write(PIPE, "x")"#,
    r#"fs::write_gzip(PIPE, "x")"#,
    r#"fs::append(PIPE, "x")"#,
];

/// Calls with much work; `BIG` and `LARGE` are sparse files, `GZIP` expands to gigabytes.
const LONG_CALLS: &[&str] = &[
    "fs::read(LARGE)",
    "fs::read_gzip(GZIP)",
    "fs::adler32(BIG)",
    "fs::each_csv_row(BIG, |row| ())",
    "fs::each_json_line(BIG, |value| ())",
    r#"fs::copy_file(BIG, dir + "/copy")"#,
    r#"fs::zip(dir + "/archive", dir, ["big"])"#,
];

fn engine_with(control: &RunControl) -> TestEngine {
    TestEngine::with(|builder| builder.control(control.clone()))
}

/// Checks that a call ends with the error of a deadline or interrupt.
fn assert_stopped(engine: &TestEngine, call: &str) {
    let mut call = call.to_owned();
    for placeholder in ["PIPE", "BIG", "LARGE", "GZIP"] {
        call = call.replace(placeholder, &format!(r#"dir + "/{}""#, placeholder.to_lowercase()));
    }

    let error = engine.try_eval(&call).expect_err(&call);
    let terminated = matches!(*error, rhai::EvalAltResult::ErrorTerminated(..));
    assert!(terminated || error.to_string().contains("36"), "{call}: {error}");
}

/// Spec: D4
#[test]
fn blocked_pipes_end_at_deadlines_and_interrupts() {
    let control = RunControl::default();
    let engine = engine_with(&control);
    let pipe = engine.directory.path().join("pipe");
    let create = || nix::unistd::mkfifo(&pipe, nix::sys::stat::Mode::S_IRWXU).unwrap();
    create();

    for call in BLOCKING_CALLS {
        for cause in StopCause::ALL {
            // Use a new pipe each time, as the previous call may still be closing its end.
            std::fs::remove_file(&pipe).unwrap();
            create();
            cause.assert_stops(call, &control, || assert_stopped(&engine, call));
        }
    }

    // This writer keeps the pipe open and writes nothing.
    let writer = std::fs::OpenOptions::new().read(true).write(true).open(&pipe).unwrap();
    for cause in StopCause::ALL {
        cause.assert_stops("a silent writer", &control, || {
            assert_stopped(&engine, "fs::read(PIPE)")
        });
    }
    drop(writer);
}

/// Spec: D4
#[test]
fn pipes_are_rejected_where_a_regular_file_is_needed() {
    let engine = TestEngine::new();
    let pipe = engine.directory.path().join("pipe");
    nix::unistd::mkfifo(&pipe, nix::sys::stat::Mode::S_IRWXU).unwrap();

    for call in [
        r#"fs::copy_file(dir + "/pipe", dir + "/x")"#,
        r#"fs::copy_dir(dir + "/pipe", dir + "/x")"#,
        r#"fs::zip(dir + "/x", dir, ["pipe"])"#,
        r#"fs::unzip(dir + "/pipe", dir + "/x")"#,
        r#"http::get("http://127.0.0.1:1", #{ ca_file: dir + "/pipe" })"#,
    ] {
        assert_eq!(engine.error_num(call), 10, "{call}");
    }

    engine.assert_true(r#"fs::list(dir) == ["pipe"]"#);
}

/// Spec: D4
#[test]
fn long_operations_end_with_the_run_and_leave_no_partial_file() {
    let control = RunControl::default();
    let engine = engine_with(&control);
    for (name, size) in [("big", 1 << 40), ("large", 1 << 30)] {
        let file = std::fs::File::create(engine.directory.path().join(name)).unwrap();
        file.set_len(size).unwrap();
    }

    let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    gzip.write_all(&[0; 1 << 20]).unwrap();
    let gzip = gzip.finish().unwrap().repeat(4096);
    std::fs::write(engine.directory.path().join("gzip"), gzip).unwrap();

    for call in LONG_CALLS {
        for cause in [StopCause::RunDeadline, StopCause::Interrupt] {
            cause.assert_stops(call, &control, || assert_stopped(&engine, call));
        }
        engine.assert_true(r#"fs::list(dir) == ["big", "gzip", "large"]"#);
    }
}

/// Spec: D4
#[test]
fn directory_operations_end_with_the_run() {
    let control = RunControl::default();
    let engine = engine_with(&control);
    engine.exec(
        r#"
            fs::create_dir_all(dir + "/t/a/b");
            fs::write(dir + "/t/a/b/x", "");
            fs::zip(dir + "/y", dir, ["t/a"])
        "#,
    );
    control.interrupt();

    for call in [
        r#"fs::list(dir + "/t")"#,
        r#"fs::list_tree(dir + "/t")"#,
        r#"fs::copy_dir(dir + "/t", dir + "/u")"#,
        r#"fs::remove_dir_all(dir + "/t", true)"#,
        r#"fs::zip(dir + "/z", dir + "/t", ["a"])"#,
        r#"fs::unzip(dir + "/y", dir + "/u")"#,
    ] {
        assert_stopped(&engine, call);
    }

    control.clear_interrupt();
    engine.assert_true(r#"fs::list_tree(dir) == ["t", "t/a", "t/a/b", "t/a/b/x", "y"]"#);
}

/// Spec: D4
#[test]
fn functions_that_do_not_block_work_after_the_scripts_deadline() {
    TestEngine::new().assert_true(
        r#"
            time::set_deadline(0.2);
            try { sleep(60); } catch { }
            fs::create_dir(dir + "/d");
            fs::write(dir + "/d/x", "a,b", #{ "sync": true, atomic: true });
            fs::copy_dir(dir + "/d", dir + "/e");
            fs::zip(dir + "/z", dir, ["d/x"]);
            fs::unzip(dir + "/z", dir + "/f");
            let seen = 0;
            fs::each_csv_row(dir + "/d/x", |row| seen += 1);
            fs::rename(dir + "/e", dir + "/g");
            fs::remove_dir_all(dir + "/d", true);
            seen == 1 && fs::read(dir + "/f/d/x") == "a,b" && fs::list(dir) == ["f", "g", "z"]
        "#,
    );
}
