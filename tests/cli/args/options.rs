//! Options, environment variables and their errors.

use crate::support::{Folder, agencysh, agencysh_in, assert_contains, assert_exit, assert_prints, output_of, program};
use crate::terminal::Terminal;
use crate::wait::wait_until;

#[test]
fn unknown_options_and_bad_values_are_usage_errors() {
    for (args, part) in [
        (&["--bogus", "eval", "1"][..], "--bogus"),
        (&["--embedded=x", "eval", "1"], "invalid value 'x'"),
        (&["--deadline", "0", "eval", "1"], "--deadline"),
        (&["--endpoint", "ftp://x", "eval", "1"], "ftp://x"),
        (&["--endpoint", "tcp://0.0.0.0:1", "eval", "1"], "0.0.0.0"),
        // SH7: a listen address, not an endpoint to connect to
        (&["--endpoint", "http+tcp://0.0.0.0:1", "eval", "1"], "0.0.0.0"),
        (
            &["--endpoint", "tcp://a:1", "--embedded", "eval", "1"],
            "cannot be used with",
        ),
        (
            &["--endpoint", "tcp://a:1", "--jwt-secret-file", "/no/such", "eval", "1"],
            "/no/such",
        ),
        (
            &[
                "--endpoint",
                "tcp://a:1",
                "--username",
                "u",
                "--jwt-token",
                "t",
                "eval",
                "1",
            ],
            "cannot be used with",
        ),
        (
            &["--endpoint", "tcp://a:1", "--password-file", "p", "eval", "1"],
            "needs --username",
        ),
        (
            &["--endpoint", "none", "--endpoint", "tcp://a:1", "eval", "1"],
            "cannot be combined",
        ),
        (&["--env=", "eval", "1"], "invalid variable name"),
        (&["--env", "A*B", "eval", "1"], "invalid variable name 'A*B'"),
        (&["--env", "A=B", "eval", "1"], "invalid variable name 'A=B'"),
        (&["--topology", "/no/such", "eval", "1"], "/no/such"),
        (&["--module-path", "/no/such", "eval", "1"], "/no/such"),
        (&["--log-level", "loud", "eval", "1"], "loud"),
        (&["--log-level", "agnecy=info", "eval", "1"], "agnecy"),
        (&["--color", "blue", "eval", "1"], "blue"),
        (&["eval"], "<CODE>"),
    ] {
        let result = agencysh(args);
        assert_exit(&result, 2, part);
        assert_eq!(result.stdout, "");
    }
}

/// Runs a command line whose arguments have no spaces, and returns the exit code with all output.
fn run_line(folder: &Folder, line: &str) -> (Option<i32>, String) {
    let result = agencysh_in(folder, &line.split(' ').collect::<Vec<_>>());
    (result.code, [result.stdout, result.stderr].concat())
}

#[test]
fn an_option_without_an_effect_is_refused() {
    let folder = Folder::new();
    folder.file("tls.conf", "[ssl]\nprotocol = 6\n");
    for (line, part) in [
        ("doc fs --endpoint h:1", "--endpoint has no effect on `doc`"),
        ("--read-only fmt .", "--read-only has no effect on `fmt`"),
        ("cluster kill agent1 --database shop", "no effect on `cluster kill`"),
        ("shards --server.database shop", "--server.database has no effect"),
        ("--prompt x get a", "--prompt has no effect"),
        ("test --json", "use --report"),
        ("test --embedded --backend simulated", "cannot be used with --embedded"),
        ("dump --no-net", "cannot enforce --no-net"),
        ("--endpoint h:1 status --endpoint h:2", "before and after"),
        ("shard --endpoint h:1 move s1 a b --endpoint h:2", "before and after"),
        ("--embedded --jwt-secret-file s eval 1", "servers of --embedded"),
        (
            "--embedded --jwt-secret-file s --javascript.execute a.js",
            "servers of --embedded",
        ),
        ("--javascript.files-allowlist ^/tmp eval 1", "use --fs-root"),
        ("--javascript.harden eval 1", "'true' is not supported"),
        ("--quiet=maybe eval 1", "expected true or false"),
        ("--server.max-packet-size 1048576 eval 1", "size limit"),
        ("-c tls.conf eval 1", "ssl.protocol (tls.conf:2): '6'"),
        ("--endpoint vst://h:1 eval 1", "VelocyStream"),
        ("--compress-request-threshold 1x eval 1", "number of bytes"),
    ] {
        let (code, output) = run_line(&folder, line);
        assert_eq!(code, Some(2), "{line}: {output}");
        assert_contains(&output, part);
    }
}

#[test]
fn variables_and_files_are_refused_only_for_a_restriction_that_would_be_broken() {
    let folder = Folder::new();
    let file = folder.file("shell.conf", "[server]\ndatabase = shop\n[temp]\npath = t\n");
    let run = |no_exec, args: &[&str]| output_of(program().env("AGENCYSH_NO_EXEC", no_exec).args(args));

    assert_eq!(run("true", &["-c", &file, "doc", "fs"]).code, Some(0));
    assert_contains(&run("true", &["cluster", "down"]).stderr, "AGENCYSH_NO_EXEC");
    assert_contains(&run("false", &["cluster", "down"]).stderr, "--topology");

    let result = output_of(
        program()
            .env("AGENCYSH_FS_ROOT", folder.path())
            .args(["fmt", "missing.rhai"]),
    );
    assert_contains(&result.stderr, "cannot enforce AGENCYSH_FS_ROOT");
}

#[test]
fn a_protective_option_after_the_script_needs_a_separator() {
    let folder = Folder::new();
    folder.file("a.rhai", "print(`started`, env::args());");
    for (line, part) in [
        ("run a.rhai --read-only", "put `--read-only` before the script"),
        (
            "a.rhai x --endpoint=h:1",
            "`--endpoint URL` before the script to apply it, or after `--`",
        ),
        ("a.rhai --server.password x -- y", "--server.password PASSWORD"),
        ("a.rhai --javascript.allow-port-testing false", "testing false` before"),
        ("eval print(`started`) x --no-exec", "put `--no-exec` before"),
        ("staus --endpoint h:1", "did you mean the command `status`"),
    ] {
        let (code, output) = run_line(&folder, line);
        assert!(code == Some(2) && !output.contains("started"), "{line}: {output}");
        assert_contains(&output, part);
    }

    for line in [
        "a.rhai -- --read-only",
        "a.rhai x -- --read-only",
        "run -- a.rhai --read-only",
    ] {
        assert_contains(&run_line(&folder, line).1, "\"--read-only\" ]");
    }
}

#[test]
fn commands_write_only_below_the_fs_root() {
    let folder = Folder::new();
    folder.file("box/a.js", "print(1);");
    for command in [
        "port box/a.js --output",
        "dump --endpoint h:1 --output",
        "ui box/d.zip --html",
    ] {
        let (code, output) = run_line(&folder, &format!("--fs-root box {command} outside"));
        assert!(code != Some(0) && !folder.path().join("outside").exists(), "{command}");
        assert_contains(&output, "--fs-root");
    }

    let (_, report) = run_line(&folder, "--fs-root box port box/a.js --output box/new --format yaml");
    assert_contains(&report, "  complete: 1\n");
}

#[test]
fn the_module_directories_of_arangosh_are_searched() {
    let folder = Folder::new();
    folder.file("js/common/modules/forty.js", "exports.n = 40;");
    folder.file("extra/two.js", "exports.n = 2;");
    folder.file("a.js", "print(require('forty').n + require('two').n);");

    let line = "--endpoint none --javascript.startup-directory js --javascript.module-directory extra a.js";
    assert_eq!(run_line(&folder, line), (Some(0), "42\n".to_owned()));
}

#[test]
fn help_and_version_go_to_stdout() {
    for args in [
        &["--help"][..],
        &["help"],
        &["help", "run"],
        &["run", "--help"],
        &["--version"],
    ] {
        let result = agencysh(args);
        assert_eq!((result.code, result.stderr.as_str()), (Some(0), ""), "{args:?}");
        assert!(result.stdout.contains("agencysh"), "{args:?}");
    }
}

#[test]
fn environment_variables_set_missing_options() {
    let code = "agency::current().get(\"x\")";
    let mut from_environment = program();
    from_environment
        .env("AGENCYSH_ENDPOINT", "tcp://127.0.0.1:1,tcp://127.0.0.1:2")
        .env("AGENCYSH_DEADLINE", "0.3")
        .args(["eval", code]);
    assert_eq!(output_of(&mut from_environment).code, Some(124));

    let mut overruled = program();
    overruled
        .env("AGENCYSH_ENDPOINT", "tcp://127.0.0.1:1")
        .args(["--embedded=1", "eval", code]);
    assert_eq!(output_of(&mut overruled).code, Some(0));
}

#[test]
fn a_missing_target_is_reported_on_first_use() {
    let result = agencysh(&["--server.endpoint", "none", "eval", "print(1); agency::current()"]);
    assert_eq!((result.stdout.as_str(), result.code), ("1\n", Some(1)));
    assert_contains(&result.stderr, "agency.no_target");

    let result = agencysh(&["--endpoint", "none", "eval", "cluster::current()"]);
    assert_contains(&result.stderr, "cluster.not_ours");

    let result = agencysh(&["--endpoint", "none", "get", "x"]);
    assert_exit(&result, 2, "--topology");
}

/// Spec: A8
#[test]
fn without_a_server_the_script_starts_and_its_first_request_fails() {
    let result = agencysh(&["--endpoint", "none", "eval", "print(1); arango::get(\"/x\")"]);
    assert_eq!((result.stdout.as_str(), result.code), ("1\n", Some(1)));
    assert_contains(&result.stderr, "arango.no_connection");

    let result = agencysh(&[
        "--endpoint",
        "tcp://127.0.0.1:1",
        "eval",
        "assert::throws(|| arango::get(\"/x\")).error_num",
    ]);
    assert_prints(&result, "2001\n");
}

#[test]
fn options_configure_the_arango_functions() {
    let code = "let sent = arango::response(`GET`, \"/_db/_system/_api/version\");
        print(arango::database(), arango::timeout(), arango::user(), arango::role(), type_of(sent.body))";
    let database = ["--server.database", "_system", "--timeout", "7.5", "--force-json"];
    let embedded = agencysh(&[&["--embedded=1"], &database[..], &["eval", code]].concat());
    assert_eq!(embedded.stdout, "_system 7.5  AGENT string\n", "{}", embedded.stderr);

    let args = [
        "--endpoint",
        "tcp://127.0.0.1:1",
        "--database",
        "shop",
        "--connect-timeout",
        "1",
    ];
    let code = "print(arango::database(), arango::timeout(), arango::endpoint())";
    let result = agencysh(&[&args[..], &["eval", code]].concat());
    assert_eq!(
        result.stdout, "shop 1200.0 http+tcp://127.0.0.1:1\n",
        "{}",
        result.stderr
    );

    for bad in [["--database", ""], ["--connect-timeout", "0"]] {
        assert_eq!(agencysh(&[&bad[..], &["eval", "1"]].concat()).code, Some(2), "{bad:?}");
    }
}

/// Spec: A12
#[test]
fn there_is_no_prompt_for_a_missing_password() {
    let code = "try { arango::reconnect(\"tcp://127.0.0.1:1\", #{ username: \"u\", warn: false }); } \
        catch (e) { print(e.error_num); }
        print(assert::throws(|| arango::get(\"/x\")).error_num); print(term::read_line())";
    let args = ["--endpoint", "tcp://127.0.0.1:1", "--username", "u", "eval", code];
    let result = output_of(program().args(args).write_stdin("still there\n"));
    assert_eq!(
        (result.stdout.as_str(), result.stderr.as_str()),
        ("10\n2001\nstill there\n", "")
    );
}

#[test]
fn ctrl_c_at_the_prompt_for_a_password_restores_the_echo() {
    let mut command = Terminal::program();
    command.args(["--endpoint", "tcp://127.0.0.1:1", "--username", "u", "eval", "1"]);
    let mut terminal = Terminal::spawn(command);
    terminal.expect("password of u: ");
    wait_until("the echo is off", || !terminal.echoes());

    terminal.send(b"hunter2");
    terminal.send_control('c');

    let (shown, _) = terminal.wait();
    assert!(!shown.contains("hunter2"), "{shown}");
    assert!(terminal.echoes());
}

#[test]
fn topology_files_are_validated() {
    let folder = Folder::new();
    let unreachable =
        r#"{"version":1,"agents":[{"id":"AGNT-1","endpoint":"tcp://127.0.0.1:1"}],"jwt_secret_file":null}"#;
    let topology = folder.file("good.json", unreachable);
    let result = agencysh(&[
        "--topology",
        &topology,
        "--deadline",
        "0.3",
        "eval",
        "agency::current().get(\"x\")",
    ]);
    assert_eq!(result.code, Some(124), "{}", result.stderr);

    for (name, text) in [
        ("a.json", "{"),
        ("b.json", "[]"),
        ("c.json", r#"{"agents":[]}"#),
        ("d.json", r#"{"agents":[{"endpoint":"ftp://x"}]}"#),
    ] {
        let result = agencysh(&["--topology", &folder.file(name, text), "eval", "1"]);
        assert_exit(&result, 2, name);
    }
}

/// Spec: T4
#[test]
fn colors_need_an_option_or_a_terminal() {
    let escape = "\u{1b}[";
    assert!(!agencysh(&["eval", "nope"]).stderr.contains(escape));
    assert!(agencysh(&["--color", "always", "eval", "nope"]).stderr.contains(escape));
    assert_eq!(agencysh(&["eval", "term::color(\"red\")"]).stdout, "\n");
}
