//! Options of arangosh.

use crate::server::{MockServer, json};
use crate::support::{Folder, agencysh, agencysh_in, assert_contains, assert_exit, assert_prints, output_of, program};

/// Spec: SH2
#[test]
fn invalid_scripts_have_different_exit_codes() {
    let folder = Folder::new();
    let broken = folder.file("broken.rhai", "let x = ;\n");
    for (args, code, text) in [
        (&["/no/such/file.rhai"][..], 1, "/no/such/file.rhai"),
        (&[broken.as_str()], 1, "broken.rhai:1:9"),
        (&["--bogus", "x.rhai"], 2, "--bogus"),
        (&["--deadline", "soon", "x.rhai"], 2, "soon"),
        (&["--javascript.execute"], 2, "--javascript.execute"),
        (&["-c", "/no/such.conf", "x.rhai"], 2, "/no/such.conf"),
    ] {
        let result = agencysh(args);
        assert_exit(&result, code, text);
    }
}

/// Spec: SH3
#[test]
fn scripts_run_in_order_until_one_fails() {
    let folder = Folder::new();
    let first = folder.file("first.rhai", "print(`first ${env::args()}`);");
    let failing = folder.file("failing.rhai", "print(\"failing\"); throw \"no\";");
    let last = folder.file("last.rhai", "print(\"last\");");
    let run = |files: &[&str]| {
        let mut args = vec!["--server.endpoint", "none", "--quiet", "true"];
        args.extend(files.iter().flat_map(|file| ["--javascript.execute", file]));
        args.extend(["word", "--", "--x"]);
        agencysh(&args)
    };

    let result = run(&[&first, &last]);
    let output = "first [\"word\", \"--x\"]\nlast\n";
    assert_prints(&result, output);

    let result = run(&[&first, &failing, &last]);
    assert_eq!(result.code, Some(1));
    assert!(
        result.stdout.ends_with("failing\n"),
        "the last script was run: {}",
        result.stdout
    );
}

#[test]
fn executed_strings_set_the_exit_code_and_print_nothing() {
    for (text, code) in [("7", 7), ("256", 1), ("0", 0), ("true", 0), ("false", 1), ("\"x\"", 0)] {
        let result = agencysh(&["--server.endpoint", "none", "--javascript.execute-string", text]);
        assert_eq!(
            (result.code, result.stdout.as_str()),
            (Some(code), ""),
            "{text}: {}",
            result.stderr
        );
    }
}

#[test]
fn code_is_javascript_where_arangosh_would_have_run_it() {
    let run = |args: &[&str], input: &str| {
        let output = program().args(args).write_stdin(input).output();
        let output = output.unwrap();
        (
            String::from_utf8(output.stdout).unwrap(),
            String::from_utf8(output.stderr).unwrap(),
        )
    };

    let none = ["--server.endpoint", "none"];
    for (args, input, expected) in [
        (&["--javascript.execute-string", "print(7 / 2)"][..], "", "3.5\n"),
        (
            &[],
            "print(half(7))\nfunction half(n) { return n / 2 }\nhalf(9)",
            "3.5\n4.5\n",
        ),
        (&["-e", "7 / 2"], "", "3\n"),
        (&["run", "-"], "print(7 / 2)", "3\n"),
    ] {
        assert_eq!(run(&[&none, args].concat(), input).0, expected, "{args:?}");
    }
    assert_eq!(run(&["--endpoint", "none"], "print(7 / 2)").0, "3\n");

    let simulated = ["--simulated=1,1,1", "--server.database", "_system"];
    assert_eq!(
        run(&simulated, "db._query('FOR n IN 1..2 RETURN n')\nexit\n").0,
        "1\n2\n"
    );

    assert_contains(
        &run(&none, "var a = 1;\nthrow new Error('no');").1,
        "2 | throw new Error('no');",
    );
    assert_contains(
        &run(&none, "\nfn f() {}").1,
        "cannot translate '<stdin>': SyntaxError at line 2, column",
    );
}

#[test]
fn options_of_arangosh_assume_no_endpoint() {
    let code = "db::collections()";
    for args in [
        &["--javascript.execute-string", "db._collections()"][..],
        &["--server.password", "word", "-e", code],
        &["eval", "--server.database", "shop", code],
    ] {
        assert_contains(&agencysh(args).stderr, "needs an endpoint");
    }
    let named = agencysh(&[
        "--quiet",
        "--endpoint",
        "tcp://127.0.0.1",
        "-e",
        "print(arango::endpoint())",
    ]);
    assert_eq!(named.stdout, "http+tcp://127.0.0.1:8529\n");
}

#[test]
fn syntax_is_checked_without_running() {
    let folder = Folder::new();
    let script = folder.file("a.rhai", "print(1); fs::raed(\"x\");");
    let result = agencysh(&["--javascript.check-syntax", &script]);
    assert_eq!((result.code, result.stdout.as_str()), (Some(1), ""));
    assert_contains(&result.stderr, "fs::raed");
}

#[test]
fn temporary_files_go_to_the_given_folder() {
    let folder = Folder::new();
    let temporary = folder.path().join("temporary");
    let temporary = temporary.to_str().unwrap();
    let result = agencysh(&["--temp.path", temporary, "--endpoint", "none", "-e", "fs::temp_dir()"]);
    assert_eq!(
        result.stdout.trim(),
        std::fs::canonicalize(temporary).unwrap().to_str().unwrap()
    );
}

#[test]
fn options_come_from_a_configuration_file_unless_the_command_line_has_them() {
    let folder = Folder::new();
    let file = folder.file(
        "arangosh.conf",
        "[server]\nendpoint = tcp://127.0.0.1:@PORT@\ndatabase = shop\nauthentication = true\n\
         [javascript]\nallow-port-testing = false\n",
    );
    let run = |options: &[&str], code: &str| {
        output_of(
            program()
                .env("PORT", "7")
                .env("NAME", "mall")
                .args(options)
                .args(["-e", code]),
        )
    };

    let code = "`${env::options().endpoint} ${env::options().database}`";
    for (options, expected) in [
        (&["-c", &file][..], "[\"tcp://127.0.0.1:7\"] shop\n"),
        (
            &["--configuration", &file, "--define", "PORT=8"],
            "[\"tcp://127.0.0.1:8\"] shop\n",
        ),
        (
            &["--endpoint", "none", "-c", &file, "--server.database", "@NAME@"],
            "[\"none\"] mall\n",
        ),
        (&["--embedded", "-c", &file, "--database=@NAME@"], "[] @NAME@\n"),
    ] {
        let result = run(options, code);
        assert_eq!(result.stdout, expected, "{options:?}: {}", result.stderr);
    }

    let code = "net::port_free(1); 0";
    assert!(run(&["-c", &file], code).stderr.contains("permission.ports"));
    assert_eq!(
        run(&["-c", &file, "--javascript.allow-port-testing"], code).code,
        Some(0)
    );

    let wrong = run(&["-c", &folder.file("wrong.conf", "[server]\nendpoints = x\n")], "1");
    assert_eq!(wrong.code, Some(2));
    assert_contains(&wrong.stderr, "wrong.conf:2");
    assert_contains(&wrong.stderr, "'server.endpoint'");
}

#[test]
fn a_log_topic_can_have_its_own_destination() {
    let folder = Folder::new();
    folder.file("a.conf", "[log]\nfile = -\n");
    let run = |config, output| {
        let code = "console.warn('hello')";
        agencysh_in(
            &folder,
            &[
                "-c",
                config,
                "--log.output",
                output,
                "--javascript.execute-string",
                code,
            ],
        )
    };
    let logged = || folder.read("a.log");

    assert_contains(&run("none", "httpclient=file://a.log").stderr, "hello");
    assert_contains(&run("a.conf", "httpclient=file://a.log").stdout, "hello");
    assert_eq!(logged(), "");

    assert_eq!(run("a.conf", "general=file://a.log").stdout, "");
    assert_contains(&logged(), "hello");
    assert_contains(&run("none", "genral=-").stderr, "unknown log topic");
}

#[test]
fn the_last_value_of_an_option_counts() {
    let line = "--server.database a ----server.database b --ssl.protocol 1 --ssl.protocol 5 \
                --javascript.execute-string print(require('internal').options()['server.database'])";
    let result = agencysh(&line.split(' ').collect::<Vec<_>>());
    assert_eq!(result.stdout, "b\n", "{result:?}");
}

#[test]
fn the_last_format_counts() {
    assert_prints(&agencysh(&["--format", "json", "-o", "text", "eval", "`a`"]), "a\n");
    assert_prints(&agencysh(&["eval", "-o", "text", "--format", "json", "`a`"]), "\"a\"\n");
}

#[test]
fn checking_the_configuration_runs_nothing() {
    for (option, code) in [
        ("--quiet", 0),
        ("--server.endpoint=ftp://x", 2),
        ("--log.level=loud", 2),
    ] {
        let result = agencysh(&[
            "--check-configuration",
            option,
            "--javascript.execute-string",
            "print(1)",
        ]);
        assert_eq!((result.code, result.stdout.as_str()), (Some(code), ""), "{option}");
    }
}

#[test]
fn the_startup_directory_is_searched_first_and_known_to_scripts() {
    let folder = Folder::new();
    folder.file("js/node/node_modules/which.js", "exports.name = 'startup';");
    folder.file("extra/client/modules/which.js", "exports.name = 'extra';");
    folder.file("a.conf", "[javascript]\nstartup-directory = js\n");
    folder.file(
        "a.js",
        "const internal = require('internal');
        print(require('which').name, internal.startupPath, internal.options()['javascript.module-directory'][0]);",
    );

    let result = agencysh_in(
        &folder,
        &["--javascript.module-directory", "extra", "-c", "a.conf", "a.js"],
    );
    assert_eq!(result.stdout, "startup js extra\n", "{result:?}");
}

#[test]
fn a_file_of_a_javascript_option_needs_no_extension() {
    let folder = Folder::new();
    folder.file("seven.js", "exports.n = 7;");
    let script = folder.file(
        "tmp-1",
        "#!/usr/bin/arangosh\nvar n = require('./seven').n; print(n / 2);",
    );

    for file in [script.as_str(), "/dev/stdin", "-"] {
        let result = output_of(
            program()
                .args(["--javascript.execute", file])
                .write_stdin("print(7 / 2)"),
        );
        assert_eq!(result.stdout, "3.5\n", "{file}: {result:?}");
    }
    assert_eq!(agencysh(&["--javascript.check-syntax", &script]).code, Some(0));
}

#[test]
fn the_exit_codes_of_arangosh_apply_only_under_its_name() {
    let folder = Folder::new();
    let link = folder.install_program("bin/arangosh");

    for (option, code, ours, theirs) in [
        ("--server.endpoint=tcp://127.0.0.1:1", "db._databases()", 3, 1),
        ("--server.endpoint=tcp://0.0.0.0:1", "db._databases()", 2, 1),
        ("--javascript.execution-deadline=0.1", "while (true) {}", 124, 1),
        ("--bogus", "0", 2, 3),
        ("--quiet", "require('internal').exit(4)", 4, 4),
    ] {
        let args = [option, "--javascript.execute-string", code];
        let renamed = std::process::Command::new(&link)
            .env("HOME", folder.path())
            .args(args)
            .output()
            .unwrap();
        assert_eq!(
            (agencysh(&args).code, renamed.status.code()),
            (Some(ours), Some(theirs)),
            "{option}"
        );
    }
}

#[test]
fn another_name_runs_the_script_of_its_configuration_or_fails() {
    let folder = Folder::new();
    let link = folder.install_program("bin/foxx-manager");
    let run = || {
        let mut command = std::process::Command::new(&link);
        command
            .current_dir(folder.path())
            .env("HOME", folder.path())
            .env("ARANGODB_CONFIG_PATH", ".")
            .output()
            .unwrap()
    };

    let refused = run();
    assert!(!refused.status.success());
    assert_contains(&String::from_utf8_lossy(&refused.stderr), "no foxx-manager.conf");

    folder.file("main.js", "print('main')");
    folder.file(
        "foxx-manager.conf",
        "[server]\nendpoint = none\n[javascript]\nexecute = main.js\n",
    );
    assert_eq!(run().stdout, b"main\n");

    folder.file("local.js", "print('local')");
    folder.file("foxx-manager.conf.local", "[javascript]\nexecute = local.js\n");
    assert_eq!(run().stdout, b"local\n");
}

#[test]
fn an_argument_may_precede_the_option_that_names_the_script() {
    let folder = Folder::new();
    folder.file("a.js", "print(ARGUMENTS.join(' '));");
    let run = |first| agencysh_in(&folder, &["--quiet", first, "--javascript.execute", "a.js", "last"]).stdout;

    assert_eq!(run("tcp://h:1"), "tcp://h:1 last\n");
    assert_eq!(run("a.js"), "--javascript.execute a.js last\n");
}

#[test]
fn an_empty_or_repeated_deadline_is_refused() {
    for (line, problem) in [
        ("--javascript.execution-deadline= eval 1", "expected seconds"),
        ("--deadline 5 --deadline 9 --quiet eval 1", "multiple times"),
    ] {
        let output = output_of(crate::support::program().args(line.split(' ')));
        assert_exit(&output, 2, problem);
    }
}

#[test]
fn the_help_of_db_lists_its_methods() {
    let output = agencysh(&["--simulated=1", "--javascript.execute-string", "db._help()"]);
    assert!(output.stdout.contains("  _createDatabase\n"), "{}", output.stderr);
}

#[test]
fn a_lost_response_throws_if_the_server_is_gone() {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let endpoint = format!("--server.endpoint=tcp://{}", listener.local_addr().unwrap());
    let server = std::thread::spawn(move || {
        let (stream, _) = listener.accept().unwrap();
        drop(listener);
        let lines = std::io::BufRead::lines(std::io::BufReader::new(stream)).map(Result::unwrap);
        Vec::from_iter(lines.take_while(|line| !line.is_empty()))
    });

    let code = "try { arango.PUT_RAW('/crash', ''); } catch (error) { print(error.errorNum); }";
    assert_prints(&agencysh(&[&endpoint, "--javascript.execute-string", code]), "2001\n");
    assert_contains(&server.join().unwrap()[0], "/crash");
}

#[test]
fn numbers_may_have_a_comment_and_a_unit() {
    let folder = Folder::new();
    folder.file(
        "a.conf",
        "compress-request-threshold = 4KB # small\n[server]\nendpoint = none\nrequest-timeout = 45 # seconds\n",
    );
    let code = r#"print(env::options().timeout == 45.0, env::options()["compress-request-threshold"])"#;
    assert_prints(&agencysh_in(&folder, &["-c", "a.conf", "eval", code]), "true 4000\n");
}

#[test]
fn the_process_id_and_a_temporary_directory_are_built_in() {
    let folder = Folder::new();
    let log = "@TEMP_BASE_DIR@/@PID@.log";
    let args = ["--server.endpoint", "none", "--log.file", log, "eval", "print(1)"];
    assert_prints(&output_of(program().env("TMPDIR", folder.path()).args(args)), "1\n");

    let only_entry = |parent: &std::path::Path| std::fs::read_dir(parent).unwrap().next().unwrap().unwrap().path();
    let file = only_entry(&only_entry(folder.path()));
    let stem = file.file_stem().unwrap().to_str().unwrap();
    assert!(stem.parse::<u32>().is_ok(), "{stem}");
}

#[test]
fn an_error_names_the_option_as_it_was_written() {
    let folder = Folder::new();
    for (name, value) in [
        ("server.request-timeout", "soon"),
        ("server.endpoint", "ftp://h"),
        ("javascript.execution-deadline", "soon"),
        ("console.history", "maybe"),
        ("log.level", "loud"),
        ("log.file", "/no/such/log"),
    ] {
        folder.file("a.conf", format!("\n{name} = {value}\n"));
        let configured = agencysh_in(&folder, &["-c", "a.conf", "eval", "1"]);
        assert_exit(&configured, 2, &format!("{name} (a.conf:2)"));

        let typed = agencysh_in(&folder, &[&format!("--{name}={value}"), "eval", "1"]);
        assert_exit(&typed, 2, &format!("--{name}"));
    }

    for value in ["many", "2 # even"] {
        folder.file("a.conf", format!("[agency]\nactivate = true\nsize = {value}\n"));
        let result = agencysh_in(&folder, &["arangod", "-c", "a.conf"]);
        assert_exit(&result, 2, "agency.size (a.conf:3)");
    }
}

/// The token of the last request to a server.
fn last_token(server: &MockServer) -> String {
    let request = server.requests().pop().unwrap();
    request.header("authorization").unwrap().replace("bearer ", "")
}

#[test]
fn a_dash_takes_the_token_from_the_first_line_of_stdin() {
    let server = MockServer::start(|_| json(200, "1"));
    let code = "arango::get(`/x`); print(term::read_line())";
    let args = ["--endpoint", &server.url, "--server.jwt-token", "-", "eval", code];
    let run = |input: &'static str| output_of(program().args(args).write_stdin(input));

    assert_prints(&run("a.b.c\r\nrest\n"), "rest\n");
    assert_eq!(last_token(&server), "a.b.c");
    assert_exit(&run(""), 2, "--server.jwt-token: '-' asks for a token");
}

#[test]
fn a_token_of_arangosh_has_no_end_and_any_other_depends_on_the_clock() {
    let folder = Folder::new();
    let secret = folder.file("secret", "a-long-secret");
    let server = MockServer::start(|_| json(401, "{}"));

    for (name, expires) in [("agencysh", true), ("arangosh", false)] {
        let mut command = assert_cmd::Command::new(folder.install_program(name));
        command.args(["-c", "none", "--endpoint", &server.url, "--jwt-secret-file", &secret]);
        let result = output_of(command.args(["eval", "arango::get(`/x`)"]));

        let lifetime = agencysh_client::auth::remaining_lifetime(&last_token(&server));
        assert_eq!(lifetime.is_some(), expires, "{name}");
        assert_eq!(result.stderr.contains("clock"), expires, "{}", result.stderr);
    }
}

#[test]
fn dates_are_in_the_time_zone_of_the_machine() {
    let rows = [
        (
            "new Date('2024-06-01T00:00:00').toISOString()",
            "2024-05-31T22:00:00.000Z",
        ),
        ("new Date('2024-06-01').toISOString()", "2024-06-01T00:00:00.000Z"),
        ("new Date('Jan 2, 2024').toISOString()", "2024-01-01T23:00:00.000Z"),
        ("new Date('Jan 2, 2024 UTC').toISOString()", "2024-01-02T00:00:00.000Z"),
        // The first time is skipped, and the second occurs twice.
        ("new Date(2024, 2, 31, 2, 30).toISOString()", "2024-03-31T01:30:00.000Z"),
        ("new Date(2024, 9, 27, 2, 30).toISOString()", "2024-10-27T00:30:00.000Z"),
        ("new Date(2024, 2, 31, 12).toISOString()", "2024-03-31T10:00:00.000Z"),
        (
            "[d.getHours(), d.getUTCHours(), d.getTimezoneOffset()].join()",
            "1,23,-120",
        ),
        ("d.toString()", "Sun Jun 02 2024 01:00:00 GMT+0200 (GMT+02:00)"),
        ("d.toUTCString()", "Sat, 01 Jun 2024 23:00:00 GMT"),
        ("new Date(d.setMonth(0)).toISOString()", "2024-01-02T00:00:00.000Z"),
    ];
    let prints = rows.map(|(code, _)| format!("print({code});")).concat();
    let code = format!("const d = new Date(Date.UTC(2024, 5, 1, 23)); {prints}");
    let args = ["--server.endpoint", "none", "--javascript.execute-string", &code];

    let result = output_of(program().env("TZ", "CET-1CEST,M3.5.0,M10.5.0/3").args(args));
    assert_prints(&result, &rows.map(|(_, expected)| format!("{expected}\n")).concat());
}

#[test]
fn functions_may_follow_the_last_statement() {
    let code = "f();\n\n// Prints.\nfunction f() { print(g()); };\nfunction g() { return 7; }\n";
    let no_server = ["--server.endpoint", "none"];
    let run = |code: &str| output_of(program().args(no_server).args(["--javascript.execute-string", code]));

    assert_prints(&run(code), "7\n");
    assert_prints(&output_of(program().args(no_server).write_stdin(code)), "7\n");
    assert_prints(&run("print(eval('f(); function f() { return 2; }'))"), "2\n");
    assert_eq!(run("f(); function f() { return 3; }").code, Some(3));
}

#[test]
fn our_own_files_are_no_modules_of_arangodb() {
    for name in ["org/arangodb/graph", "@arangodb/db", "@arangodb/support/api"] {
        let code = format!("try {{ require('{name}'); }} catch (error) {{ print(error.errorNum); }}");
        let result = agencysh(&["--server.endpoint", "none", "--javascript.execute-string", &code]);
        assert_prints(&result, "3100\n");
    }
}
