//! `run`, `eval`, stdin: arguments, values, exit codes.

use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use crate::support::{Folder, agencysh, assert_contains, assert_exit, assert_prints, output_of, program};
use crate::terminal::Terminal;

#[test]
fn the_command_run_is_optional() {
    let folder = Folder::new();
    let script = folder.file("a.rhai", "print(`in ${env::script_dir()}`);");
    let expected = format!("in {}\n", folder.path().display());
    assert_eq!(agencysh(&["run", &script]).stdout, expected);
    assert_eq!(agencysh(&[&script]).stdout, expected);
}

/// Spec: SH4
#[test]
fn the_arguments_after_the_script_belong_to_it() {
    let folder = Folder::new();
    let script = folder.file("a.rhai", "print(env::args());");
    let result = agencysh(&[&script, "-x", "--y", "3", "--timeout", "z"]);
    assert_eq!(result.stdout, "[ \"-x\", \"--y\", \"3\", \"--timeout\", \"z\" ]\n");

    let result = agencysh(&["run", "--color", "never", &script, "--", "--endpoint", "z"]);
    assert_eq!(result.stdout, "[ \"--endpoint\", \"z\" ]\n");
}

/// Spec: SH5
#[test]
fn a_shebang_line_and_a_byte_order_mark_are_skipped() {
    let folder = Folder::new();
    let text = "\u{feff}#!/usr/bin/env agencysh\nprint(2); throw 1;";
    let result = agencysh(&[&folder.file("a.rhai", text)]);
    assert_eq!(result.stdout, "2\n");
    assert_contains(&result.stderr, "a.rhai:2:11");
}

#[test]
fn stdin_is_the_script_without_a_terminal_and_for_a_dash() {
    assert_eq!(output_of(program().write_stdin("print(1 + 1)")).stdout, "2\n");
    let result = output_of(program().args(["run", "-", "-v"]).write_stdin("print(env::args())"));
    assert_eq!(result.stdout, "[ \"-v\" ]\n");
}

#[test]
fn eval_prints_the_value_and_derives_the_exit_code() {
    for (code, stdout, exit) in [
        ("()", "", 0),
        ("true", "true\n", 0),
        ("false", "false\n", 1),
        ("3", "3\n", 0),
        ("\"text\"", "text\n", 0),
        ("#{ a: [1, ()] }", "{ \n  \"a\" : [ \n    1, \n    null \n  ] \n}\n", 0),
        ("exit(9)", "", 9),
        ("exit()", "", 0),
    ] {
        let result = agencysh(&["eval", code]);
        assert_eq!((result.stdout.as_str(), result.code), (stdout, Some(exit)), "{code}");
        assert_eq!(result.stderr, "", "{code}");
    }

    let result = agencysh(&["--format", "json", "eval", "#{ a: 1.0, b: () }"]);
    assert_eq!(result.stdout, "{\n  \"a\": 1.0,\n  \"b\": null\n}\n");
}

#[test]
fn an_integer_is_the_exit_code_on_request() {
    for (args, code) in [
        (&["eval", "--exit-code", "256 + 7"][..], 7),
        (&["eval", "--exit-code", "false"], 1),
    ] {
        assert_eq!(agencysh(args).code, Some(code), "{args:?}");
    }
}

#[test]
fn the_value_of_a_script_file_is_not_its_exit_code() {
    let folder = Folder::new();
    let result = agencysh(&[&folder.file("a.rhai", "40 + 2")]);
    assert_prints(&result, "");
}

/// Spec: SH1
#[test]
fn exit_ends_the_run_from_within_functions_and_try() {
    let folder = Folder::new();
    let script = "
        fn leave() { try { exit(7); } catch { print(\"caught\"); } print(\"went on\"); }
        try { [1].for_each(|| leave()); } catch { print(\"caught\"); }
        loop {}
    ";
    let result = agencysh(&[&folder.file("a.rhai", script)]);
    assert_eq!(
        (result.stdout.as_str(), result.code),
        ("", Some(7)),
        "{}",
        result.stderr
    );
}

#[test]
fn a_deadline_ends_a_script_that_catches_everything() {
    for code in [
        "fn spin() { loop {} } loop { try { spin(); } catch {} }",
        "loop { try { time::sleep(60); } catch {} }",
        "fn pause() { time::sleep(60); } fn all() { loop { try { pause(); } catch {} } } all()",
        "let a = agency::connect(#{ endpoints: \"tcp://127.0.0.1:1\", timeout: 60, connect_timeout: 60 });
         loop { try { a.get(\"x\"); } catch {} }",
    ] {
        let result = agencysh(&["--deadline", "0.3", "eval", code]);
        assert_exit(&result, 124, "deadline.reached");
    }
}

/// Spec: SH6
#[test]
fn recursion_of_200_levels_works_and_infinite_recursion_is_an_error() {
    let deep = "fn down(n) { if n == 0 { 0 } else { 1 + down(n - 1) } } print(down(200));";
    assert_eq!(agencysh(&["eval", deep]).stdout, "200\n");

    let result = agencysh(&["eval", "fn down(n) { 1 + down(n + 1) } down(0)"]);
    assert_exit(&result, 1, "script.stack_overflow");

    // The script has the maximum nesting of the parser and reaches the maximum call depth.
    let nested = format!("fn f(n) {{ {}f(n + 1){} }} f(0)", "(1 + ".repeat(60), ")".repeat(60));
    let result = agencysh(&["eval", &nested]);
    assert_contains(&result.stderr, "script.stack_overflow");
}

#[test]
fn modules_are_found_in_the_library_script_folder_and_module_path() {
    let folder = Folder::new();
    folder.file("beside.rhai", "fn name() { \"beside\" }");
    folder.file(
        "deep/other.rhai",
        "import \"../beside\" as b; fn name() { `other and ${b::name()}` }",
    );
    folder.file("shared/common.rhai", "fn name() { \"common\" }");
    let script = folder.file(
        "a.rhai",
        "import \"assert\" as assert; import \"beside\" as b; import \"deep/other\" as o; import \"common\" as c;
         assert::equal(b::name(), \"beside\"); print(o::name(), c::name());",
    );
    let shared = folder.path().join("shared");
    let result = agencysh(&["--module-path", shared.to_str().unwrap(), &script]);
    assert_eq!(result.stdout, "other and beside common\n", "{}", result.stderr);
}

#[test]
fn the_embedded_agency_is_the_target_by_default() {
    let result = agencysh(&[
        "eval",
        "let a = agency::current(); a.set(\"x\", 5); [a.get(\"x\"), a.agents().len(), a.get(\"Plan/Version\")]",
    ]);
    assert_eq!(result.stdout, "[ \n  5, \n  3, \n  1 \n]\n", "{}", result.stderr);
    assert_contains(&result.stderr, "no --endpoint or --topology: using an emulated cluster");

    for arguments in [
        &["eval", "1"][..],
        &["--embedded=1", "eval", "agency::current().get(`x`); 1"],
    ] {
        assert_eq!(agencysh(arguments).stderr, "", "{arguments:?}");
    }
}

#[test]
fn the_examples_for_operators_refuse_a_target_that_nobody_chose() {
    for (name, code) in [("health_check", 3), ("shards_at_risk", 1)] {
        let result = agencysh(&[&format!("{}/scripts/examples/{name}.rhai", env!("CARGO_MANIFEST_DIR"))]);
        assert_eq!(result.code, Some(code), "{result:?}");
        assert_contains(
            &(result.stdout + result.stderr.as_str()),
            "with --endpoint or --topology",
        );
    }
}

/// Spec: L9
#[test]
fn logs_go_to_stderr_by_topic_and_level() {
    let code = "log::info(\"one\"); log::at(\"debug\", \"agency\", \"two\"); log::info(\"requests\", \"three\");";
    let plain = agencysh(&["eval", code]);
    assert_eq!(plain.stdout, "");
    assert_contains(&plain.stderr, "INFO {general} one");
    assert_eq!(plain.stderr.lines().count(), 1, "{}", plain.stderr);

    let json = agencysh(&["--log-level", "agency=debug,general=error", "--log-json", "eval", code]);
    let line: serde_json::Value = serde_json::from_str(json.stderr.trim()).unwrap();
    assert_eq!((&line["topic"], &line["message"]), (&"agency".into(), &"two".into()));
}

/// Spec: L10
#[test]
fn log_lines_are_written_only_to_the_given_outputs() {
    let folder = Folder::new();
    let path = folder.path().join("log");
    let file = format!("file://{}", path.display());
    let code = "log::info(\"one\"); log::info(\"two\")";
    let filed = agencysh(&["--log-output", &file, "eval", code]);
    assert_eq!((filed.stdout.as_str(), filed.stderr.as_str()), ("", ""));

    let lines = || std::fs::read_to_string(&path).unwrap().lines().count();
    assert_eq!(lines(), 2);
    let both = agencysh(&["--log-output", "-", "--log.output", &file, "eval", code]);
    assert_eq!((both.stdout.lines().count(), both.stderr.as_str(), lines()), (2, "", 4));
    assert_eq!(agencysh(&["--log-output", "+", "eval", code]).stderr.lines().count(), 2);

    for bad in ["nowhere", "file:///no/such/folder/log"] {
        let result = agencysh(&["--log-output", bad, "eval", code]);
        assert_exit(&result, 2, "--log-output");
    }
}

/// Spec: L13
#[test]
fn log_lines_are_colored_on_a_terminal_only() {
    let folder = Folder::new();
    let file = format!("file://{}", folder.path().join("log").display());
    let code = "log::error(\"bad\"); log::warn(\"odd\"); log::info(\"well\")";
    let on_a_terminal = |args: &[&str]| {
        let mut command = Terminal::program();
        command.args(args).args(["eval", code]);
        Terminal::spawn(command).wait().0
    };

    let shown = on_a_terminal(&["--log-output", "+", "--log-output", &file]);
    let lines: Vec<&str> = shown.lines().collect();
    assert!(
        lines[0].starts_with("\u{1b}[31m") && lines[0].ends_with("bad\u{1b}[0m"),
        "{shown}"
    );
    assert!(lines[1].starts_with("\u{1b}[33m"), "{shown}");
    assert!(!lines[2].contains('\u{1b}') && lines[2].ends_with("well"), "{shown}");

    for plain in [["--color", "never"], ["--log-json", "--color=auto"]] {
        let shown = on_a_terminal(&plain);
        assert!(shown.contains("bad") && !shown.contains('\u{1b}'), "{shown}");
    }

    let filed = folder.read("log");
    assert!(filed.contains("bad") && !filed.contains('\u{1b}'), "{filed}");
    assert!(!agencysh(&["eval", code]).stderr.contains('\u{1b}'));
}

#[test]
fn a_closed_pipe_lets_cleanups_run_and_reports_be_written() {
    let code = r#"errors::finally(|| loop { print(1); }, || { print(2); fs::write("cleaned", "") })"#;
    let test = format!("fn test_a() {{ }} fn test_b() {{ {code} }}");

    for (arguments, file) in [
        (&["eval", code][..], "cleaned"),
        (
            &["test", "--report=junit=a.xml", "--report=jsonl", "a_test.rhai"],
            "a.xml",
        ),
    ] {
        let folder = Folder::new();
        folder.file("a_test.rhai", &test);
        let (reader, writer) = std::io::pipe().unwrap();
        drop(reader);

        let mut command = Command::new(env!("CARGO_BIN_EXE_agencysh"));
        let output = command
            .current_dir(folder.path())
            .args(arguments)
            .stdout(writer)
            .output()
            .unwrap();
        assert_eq!(output.status.code(), Some(141), "{arguments:?}");
        // Beside a report on stdout, `test` writes its text to stderr.
        assert!(arguments[0] == "test" || output.stderr.is_empty(), "{output:?}");
        assert!(folder.path().join(file).exists(), "{arguments:?}");
    }
}

#[test]
fn the_deadline_limits_reading_from_stdin() {
    for (code, deadline, exit) in [
        ("term::read_line()", "0.3", 124),
        ("try { term::read_line(); } catch {} loop {}", "0.3", 124),
        ("term::read_password(\"\")", "0.3", 124),
        ("fs::read(\"/dev/stdin\")", "0.3", 124),
        (
            "time::set_deadline(0.3); try { term::read_line(); } catch (e) { exit(e.error_num); }",
            "60",
            36,
        ),
    ] {
        let begin = Instant::now();
        let mut child = Command::new(env!("CARGO_BIN_EXE_agencysh"))
            .args(["--deadline", deadline, "eval", code])
            .stdin(Stdio::piped())
            .stderr(Stdio::null())
            .stdout(Stdio::null())
            .spawn()
            .unwrap();

        // The pipe stays open, so that the input does not end.
        let _input = child.stdin.take();
        assert_eq!(child.wait().unwrap().code(), Some(exit), "{code}");
        assert!(begin.elapsed() < Duration::from_secs(20), "{code}");
    }
}

#[test]
fn stdin_can_be_read_by_line_and_by_available_bytes() {
    let code = "print([term::read_line(), term::read_line(\"> \"), term::read_line(), term::read_line()])";
    let result = output_of(program().args(["eval", code]).write_stdin("one\r\ntwo\n\u{fffd}"));
    assert_eq!(result.stdout, "> [ \"one\", \"two\", \"\u{fffd}\", null ]\n");

    let code = "print(term::read_password(\"\") == \"\"); print(term::poll_input() == \"\")";
    let result = output_of(program().args(["eval", code]).write_stdin(""));
    assert_eq!(result.stdout, "\ntrue\ntrue\n");
}

#[test]
fn the_last_value_exists_in_the_repl_only() {
    for code in ["1; _ + 1", "_last"] {
        let result = agencysh(&["eval", code]);
        assert_eq!(result.code, Some(1), "{code}: {}", result.stdout);
    }
    assert_eq!(agencysh(&["eval", "switch 5 { 1 => 2, _ => 3 }"]).stdout, "3\n");
}

/// Spec: SH10
#[test]
fn the_target_gets_no_request_unless_the_script_sends_one() {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let endpoint = format!("tcp://{}", listener.local_addr().unwrap());
    let result = agencysh(&["--endpoint", &endpoint, "-e", "print(1 + 1)"]);
    assert_prints(&result, "2\n");

    let error = listener.accept().unwrap_err();
    assert_eq!(error.kind(), std::io::ErrorKind::WouldBlock, "a client connected");
}

#[test]
fn the_next_run_removes_the_empty_temporary_directory_of_a_killed_one() {
    let folder = Folder::new();
    let eval = |script: &str| {
        let output = output_of(program().env("TMPDIR", folder.path()).args(["eval", script]));
        std::path::PathBuf::from(output.stdout.trim())
    };

    let kill = r#"print(fs::temp_dir()); process::run("sh", ["-c", "kill -9 $PPID"])"#;
    let with_file = eval(&format!("fs::temp_file(\"\", true); {kill}"));
    let empty = eval(kill);
    assert!(empty.is_dir());

    eval("fs::temp_dir()");
    assert!(with_file.is_dir() && !empty.exists());
}

#[test]
fn waiting_during_the_cleanup_after_a_deadline_raises_no_further_error() {
    let script = r#"
        let child = process::start("sh", ["-c", "trap '' TERM; echo; exec sleep 60"], #{ stdout: "pipe" });
        process::read_pipe(child.pid, 1);
        time::set_deadline(0.001);
        try { sleep(60); } catch { }
        process::kill(child.pid, process::SIGTERM, #{ grace: 0.4 });
        let count = 0;
        for i in 0..1000 { count += 1; }
        count
    "#;
    let result = agencysh(&["eval", script]);
    assert_eq!(result.stdout, "1000\n", "{}", result.stderr);
}

#[test]
fn help_after_the_file_is_for_the_script() {
    let folder = Folder::new();
    let script = folder.file("a.rhai", "print(env::args()[0]);");

    assert_eq!(agencysh(&["run", &script, "--help"]).stdout, "--help\n");
    assert_eq!(agencysh(&[&script, "-h"]).stdout, "-h\n");
    assert!(agencysh(&["run", "--help", &script]).stdout.starts_with("Run a script"));
}

#[test]
fn without_an_option_dbservers_start_when_a_script_needs_them() {
    let code = r#"
        import "db" as db;
        print(agency::current().get("Plan/DBServers").len());
        print(db::create("notes").count());
        print(agency::current().get("Plan/DBServers").len());
    "#;

    let result = agencysh(&["eval", code]);
    assert_eq!(result.stdout, "0\n0\n3\n", "{}", result.stderr);
}

#[test]
fn a_run_says_once_what_the_emulator_does_not_support() {
    let code = r#"
        cluster::current().find("dbserver1").fail_at("one/of two?");
        cluster::current().find("coordinator1").fail_at("one/of two?");
        print(cluster::current().find("coordinator1").request("GET", "/_admin/metrics?missing=missing").code);
    "#;
    let output = agencysh(&["--simulated=1,1,1", "--seed", "1", "eval", code]);

    let note = r#"does not support the failure point "one/of two?", the metric "missing"; for real servers"#;
    assert_eq!(output.stderr.matches(note).count(), 1, "{}", output.stderr);
    assert_eq!(output.stdout, "200\n");

    let create = |servers| agencysh(&[servers, "eval", "db::create(`orders`).name"]);
    assert_contains(&create("--simulated").stderr, "--embedded=3,3,1 starts one");
    assert_eq!(create("--simulated=3,3,1").stdout, "orders\n");
}

#[test]
fn a_script_whose_update_would_lose_its_change_does_not_start() {
    const UPDATE: &str = "fn finish(id) { agency::update(`Jobs`, |jobs| jobs.remove(id)) }";
    let folder = Folder::new();
    folder.file("jobs.rhai", UPDATE);
    folder.file("own.rhai", format!("{UPDATE} print(`star` + `ted`);"));
    folder.file("importer.rhai", r#"import "./jobs" as jobs; print(`star` + `ted`);"#);
    folder.file(
        "jobs_test.rhai",
        format!("{UPDATE} fn test_a() {{ print(`star` + `ted`); }}"),
    );

    for args in [
        &["run", "own.rhai"][..],
        &["run", "--no-warnings", "importer.rhai"],
        &["eval", &folder.read("own.rhai")],
        &["eval", &folder.read("importer.rhai")],
        &["test", "--show-output", "jobs_test.rhai"],
    ] {
        let result = crate::support::agencysh_in(&folder, args);
        let output = format!("{}{}", result.stdout, result.stderr);
        assert_eq!(result.code, Some(1), "{args:?}: {output}");
        assert!(output.contains("script.lost_change"), "{args:?}: {output}");
        assert!(
            !output.lines().any(|line| line.trim() == "started"),
            "{args:?}: {output}"
        );
    }
}
