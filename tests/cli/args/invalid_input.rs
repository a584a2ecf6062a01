//! Invalid input and unusual environments.

use std::io::Write;
use std::process::Stdio;
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill};

use crate::support::{Folder, agencysh, assert_contains, assert_exit, assert_prints, pid_of, program};
use crate::wait::wait_for;

#[test]
fn the_deadline_limits_compilation() {
    let folder = Folder::new();
    let text: String = (0..250_000).map(|at| format!("let v{at} = {at};\n")).collect();
    let script = folder.file("long.rhai", text);

    // Compiling all of the script takes minutes. The limit is on CPU time, which a busy machine does not stretch.
    let line = "ulimit -t 30 && exec \"$0\" --deadline 1 \"$1\"";
    let output = std::process::Command::new("sh")
        .args(["-c", line, env!("CARGO_BIN_EXE_agencysh"), &script])
        .output()
        .unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(124), "{stderr}");
    assert_contains(&stderr, "deadline.reached");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs /dev/full")]
fn output_that_cannot_be_written_is_an_error() {
    let full = std::fs::OpenOptions::new().write(true).open("/dev/full").unwrap();
    let output = std::process::Command::new(env!("CARGO_BIN_EXE_agencysh"))
        .args(["--endpoint", "none", "eval", "print(1); exit(0)"])
        .stdout(full)
        .output()
        .unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(1), "{stderr}");
    assert!(stderr.contains("the output cannot be written"), "{stderr}");
}

#[test]
fn closed_streams_are_not_errors() {
    let folder = Folder::new();
    let script = folder.file("a.rhai", "print(1); log::warn(\"x\");");
    for closing in [">&-", "2>&-", "<&-", ">&- 2>&- <&-"] {
        let line = format!("\"$0\" --endpoint none '{script}' {closing}");
        let status = std::process::Command::new("sh")
            .args(["-c", &line, env!("CARGO_BIN_EXE_agencysh")])
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .status()
            .unwrap();
        assert_eq!(status.code(), Some(0), "{closing}");
    }
}

#[test]
fn an_interrupt_exits_while_the_script_is_read_from_stdin() {
    let mut child = std::process::Command::new(env!("CARGO_BIN_EXE_agencysh"))
        .arg("-")
        .stdin(Stdio::piped())
        .spawn()
        .unwrap();

    // This is more than a pipe holds, so it returns only when the program is reading. The pipe stays open.
    child.stdin.as_mut().unwrap().write_all(&vec![b' '; 2 << 20]).unwrap();
    kill(pid_of(&child), Signal::SIGINT).unwrap();

    let status = wait_for("exit of the program", || child.try_wait().unwrap());
    assert_eq!(status.code(), Some(130), "{status}");
}

#[test]
fn an_interrupt_exits_while_the_script_is_read_from_a_pipe() {
    let folder = Folder::new();
    let pipe = folder.path().join("pipe");
    nix::unistd::mkfifo(&pipe, nix::sys::stat::Mode::S_IRWXU).unwrap();
    let mut child = std::process::Command::new(env!("CARGO_BIN_EXE_agencysh"))
        .args(["--endpoint", "none"])
        .arg(&pipe)
        .stderr(Stdio::null())
        .spawn()
        .unwrap();

    // This returns when the program opens the pipe for reading.
    let writer = std::fs::OpenOptions::new().write(true).open(&pipe).unwrap();
    kill(pid_of(&child), Signal::SIGINT).unwrap();

    let status = wait_for("exit of the program", || child.try_wait().unwrap());
    assert_eq!(status.code(), Some(130), "{status}");
    drop(writer);
}

#[test]
fn thrown_values_are_printed_readably() {
    for (thrown, expected) in [
        ("()", "() was thrown"),
        ("\"\"", "an empty string was thrown"),
        ("|x| x", "a function was thrown"),
        ("1.5", ": 1.5"),
        ("#{}", "{}"),
        ("[1, ()]", "[1, ()]"),
        ("'c'", ": c"),
    ] {
        let result = agencysh(&["eval", &format!("throw {thrown}")]);
        assert_exit(&result, 1, expected);
    }
}

#[test]
fn hints_match_the_error() {
    for (code, expected) in [
        (
            "throw agency::current",
            "a function is called with parentheses: agency::current(…)",
        ),
        ("fn print(x) { 7 }", "use another name"),
        ("\"x\".nope()", "nope (string)"),
        ("exit(\"x\")", "the exit code must be an integer"),
        ("exit(1.5)", "the exit code must be an integer"),
        ("let a = [1];\na.retain(|x| a.len() > 0)", "<eval>:2:3"),
    ] {
        let result = agencysh(&["eval", code]);
        assert_exit(&result, 1, expected);
    }
}

#[test]
fn numbers_on_the_command_line_are_explained() {
    for (args, expected) in [
        (&["--deadline", "-1", "eval", "1"][..], "a number of seconds above 0"),
        (&["--deadline", "soon", "eval", "1"], "a number of seconds above 0"),
        (&["--timeout", "nan", "eval", "1"], "a number of seconds above 0"),
        (&["--timeout", "1e30", "--endpoint", "tcp://h", "eval", "1"], "too many"),
        (&["--embedded=101", "eval", "1"], "at most 99"),
        (&["--embedded=0", "eval", "1"], "must be odd"),
    ] {
        let result = agencysh(args);
        assert_exit(&result, 2, expected);
    }
}

#[test]
fn invalid_script_files_are_reported_once() {
    let folder = Folder::new();
    let directory = folder.path().to_string_lossy().into_owned();
    let result = agencysh(&[&directory]);
    assert_eq!(
        (result.code, result.stderr.matches("Is a directory").count()),
        (Some(1), 1)
    );

    assert_eq!(agencysh(&[&folder.file("empty.rhai", "")]).code, Some(0));

    let output = program()
        .args(["-"])
        .write_stdin(b"print(\"\xff\")".to_vec())
        .output()
        .unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.code() == Some(1) && stderr.contains("UTF-8"), "{stderr}");
}

#[test]
fn a_watch_rejects_a_callback_result_that_is_no_boolean() {
    let result = agencysh(&["--embedded=1", "eval", "agency::current().watch(\"x\", |v| 1)"]);
    assert!(result.stderr.contains("must return a boolean or ()"), "{result:?}");
}

#[test]
fn exit_ends_the_run_wherever_it_is_called() {
    let folder = Folder::new();
    folder.file("leaves.rhai", "exit(9);");
    for code in [
        "eval(\"exit(9)\"); 1",
        "import \"leaves\" as leaves; 1",
        "agency::current().watch(\"x\", |v| exit(9)); 1",
        "agency::current().update(\"x\", |v| exit(9)); 1",
    ] {
        let folder = folder.path().to_string_lossy().into_owned();
        let result = agencysh(&["--embedded=1", "--module-path", &folder, "eval", code]);
        assert_eq!(
            (result.code, result.stdout.as_str()),
            (Some(9), ""),
            "{code}: {}",
            result.stderr
        );
    }
}

#[test]
fn empty_environment_variables_are_ignored() {
    let mut command = program();
    for name in [
        "DEADLINE",
        "TIMEOUT",
        "INSECURE",
        "JWT_SECRET_FILE",
        "COLOR",
        "ENDPOINT",
        "LOG_LEVEL",
    ] {
        command.env(format!("AGENCYSH_{name}"), "");
    }

    let output = command.args(["eval", "()"]).output().unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();
    assert_eq!((output.status.code(), stderr.as_str()), (Some(0), ""));
}

#[test]
fn the_timeout_limits_operations_on_the_embedded_agency_too() {
    let begin = Instant::now();
    let code = "let a = agency::current(); cluster::current().find(\"agent1\").suspend(); a.get(\"x\")";
    let result = agencysh(&["--embedded=1", "--timeout", "1", "eval", code]);
    assert_eq!(result.code, Some(3), "{}", result.stderr);
    // The default timeout is 30 s.
    assert!(begin.elapsed() < Duration::from_secs(25), "{:?}", begin.elapsed());
}

#[test]
fn endless_files_are_rejected() {
    let folder = Folder::new();
    let importing = folder.file("a.rhai", "import \"endless.rhai\" as e;");
    let long = std::fs::File::create(folder.path().join("endless.rhai")).unwrap();

    // A sparse file uses no disk space.
    long.set_len(1 << 40).unwrap();
    for script in ["/dev/zero", &importing] {
        for command in ["run", "check"] {
            let result = agencysh(&["--endpoint", "none", command, script]);
            assert_exit(&result, 1, "error[script.too_long]");
        }
    }

    let result = std::process::Command::new(env!("CARGO_BIN_EXE_agencysh"))
        .args(["--endpoint", "none", "-"])
        .stdin(std::fs::File::open("/dev/zero").unwrap())
        .output()
        .unwrap();
    let stderr = String::from_utf8_lossy(&result.stderr);
    assert_eq!(result.status.code(), Some(1), "{stderr}");
    assert!(stderr.contains("error[script.too_long]"), "{stderr}");
}

#[test]
fn misspelt_commands_have_a_suggestion() {
    for (word, code, part) in [
        ("chekc", 2, "did you mean the command `check`?"),
        ("some.rhai", 1, "a script or a command is needed"),
    ] {
        let result = agencysh(&[word, "x"]);
        assert_exit(&result, code, part);
    }

    // `check` has files only
    let result = agencysh(&["check", "some.rhai"]);
    assert!(!result.stderr.contains("help"), "{}", result.stderr);
}

#[cfg(target_os = "linux")] // for /dev/full
#[test]
fn lost_output_on_a_full_disk_is_reported() {
    let logged = ["--endpoint", "none", "--log-output", "file:///dev/full", "-e"];
    let result = agencysh(&[&logged[..], &["log::error(1); log::error(2); print(3)"]].concat());
    assert_prints(&result, "3\n");
    assert_eq!(
        result.stderr.matches("cannot write log lines").count(),
        1,
        "{}",
        result.stderr
    );

    let full = std::fs::File::options().write(true).open("/dev/full").unwrap();
    let help = std::process::Command::new(env!("CARGO_BIN_EXE_agencysh"))
        .arg("--help")
        .stdout(full)
        .status()
        .unwrap();
    assert_eq!(help.code(), Some(1));
}
