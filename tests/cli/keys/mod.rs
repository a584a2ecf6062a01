//! The commands for keys: output in each format, exit codes, usage errors.

mod paths;
mod races;

use agencysh_cluster::Cluster;
use serde_json::{Value, json};

use crate::support::{Folder, ProgramOutput, agencysh, assert_exit, embedded, output_of, program};

/// Servers in this process; the commands run as child processes.
pub(crate) struct Servers(pub(crate) Cluster);

impl Servers {
    pub(crate) fn start(agents: usize, dbservers: usize, coordinators: usize) -> Self {
        Self(embedded(agents, dbservers, coordinators))
    }

    pub(crate) fn endpoints(&self) -> Vec<String> {
        let urls = self.0.agent_urls().unwrap();
        urls.into_iter()
            .flat_map(|url| ["--endpoint".to_owned(), url])
            .collect()
    }

    /// Runs a command against these servers.
    pub(crate) fn run(&self, args: &[&str]) -> ProgramOutput {
        output_of(program().args(args).args(self.endpoints()))
    }

    pub(crate) fn json(&self, args: &[&str]) -> Value {
        let result = self.run(&[args, &["--format", "json"]].concat());
        serde_json::from_str(&result.stdout).unwrap_or_else(|_| panic!("{result:?}"))
    }
}

pub(crate) fn assert_output(result: &ProgramOutput, code: i32, stdout: &str, stderr: &str) {
    assert_eq!(
        (result.code, result.stdout.as_str()),
        (Some(code), stdout),
        "{result:?}"
    );
    assert!(result.stderr.contains(stderr), "{result:?}");
}

#[test]
fn commands_need_an_agency_and_list_the_options() {
    for args in [
        &["status"][..],
        &["shards"],
        &["size"],
        &["servers"],
        &["jobs"],
        &["get", "Plan/Version"],
        &["set", "Test/a", "1"],
        &["cas", "Test/a", "null", "1"],
        &["txn"],
        &["watch", "Plan/Version", "--count", "1"],
        &["doctor"],
    ] {
        let rejected = agencysh(args);
        assert_eq!((rejected.code, rejected.stdout.as_str()), (Some(2), ""), "{rejected:?}");
        for option in [args[0], "--endpoint", "--topology", "--embedded"] {
            assert!(rejected.stderr.contains(option), "{rejected:?}");
        }
    }

    assert_output(&agencysh(&["get", "Plan/Version", "--embedded=1"]), 0, "1\n", "");
}

#[test]
fn values_are_read_written_and_swapped() {
    let servers = Servers::start(1, 0, 0);
    assert_output(&servers.run(&["get", "Plan/Version"]), 0, "1\n", "");

    assert_eq!(servers.run(&["set", "Test/a", r#"{"x":[1,"word"]}"#]).code, Some(0));
    assert_output(&servers.run(&["get", "Test/a/x"]), 0, "[\n  1,\n  \"word\"\n]\n", "");
    assert_output(
        &servers.run(&["get", "Test/a", "--format", "yaml"]),
        0,
        "x:\n- 1\n- word\n",
        "",
    );

    assert_eq!(servers.run(&["set", "Test/b", "plain words"]).code, Some(0));
    assert_output(&servers.run(&["get", "Test/b"]), 0, "plain words\n", "");
    assert_output(
        &servers.run(&["get", "Test/b", "--format", "json"]),
        0,
        "\"plain words\"\n",
        "",
    );

    assert_eq!(servers.run(&["set", "Test/c", "--string", "7"]).code, Some(0));
    assert_eq!(
        servers.json(&["get", "Test/b", "Test/c"]),
        json!({"Test/b": "plain words", "Test/c": "7"})
    );

    assert_eq!(servers.run(&["set", "Test/d", "-3"]).code, Some(0));
    assert_eq!(servers.run(&["set", "Test/n", "null"]).code, Some(0));
    assert_output(&servers.run(&["get", "Test/n"]), 0, "null\n", "");
    assert_output(
        &servers.run(&["get", "Test/d", "Test/none"]),
        1,
        "Test/d: -3\n",
        "key not found: 'Test/none'",
    );

    assert_output(
        &servers.run(&["cas", "Test/d", "-3", "4"]),
        0,
        "Test/d is replaced\n",
        "",
    );
    assert_output(
        &servers.run(&["cas", "Test/d", "-3", "5"]),
        6,
        "",
        "precondition failed: 'Test/d' is 4, expected -3",
    );
    assert_output(
        &servers.run(&["cas", "Test/new", "null", "x"]),
        0,
        "Test/new is replaced\n",
        "",
    );
    let rejected = servers.json(&["cas", "Test/new", "null", "y"]);
    assert_eq!(rejected, json!({"path": "Test/new", "applied": false, "present": "x"}));

    servers.run(&["set", "Test/new", "null"]);
    assert_output(
        &servers.run(&["cas", "Test/new", "null", "x"]),
        0,
        "Test/new is replaced\n",
        "",
    );
    assert_output(
        &servers.run(&["cas", "Test/new", "x", "null"]),
        0,
        "Test/new is removed\n",
        "",
    );
    assert_output(&servers.run(&["get", "Test/new"]), 1, "", "key not found");
}

#[test]
fn invalid_and_lossy_writes_need_an_option() {
    let servers = Servers::start(1, 0, 0);
    let folder = Folder::new();
    let undo = folder.path_of("undo.json");
    servers.run(&["set", "Test", r#"{"a": 1, "b": {"c": 2}}"#]);

    for (args, part) in [
        (&["set", "Test/a", "{x: 1}"][..], "--string"),
        (&["set", "Test/a", "\"open"], "--string"),
        (
            &["set", "Test", r#"{"b": 1}"#],
            "would be lost: /arango/Test/a, /arango/Test/b/c;",
        ),
        (&["rm", "Test/b"], "--force"),
    ] {
        assert_output(&servers.run(args), 2, "", part);
    }

    let dry = servers.run(&["set", "Test", "7", "--dry-run"]);
    assert_output(
        &dry,
        0,
        "would change /arango/Test: {\"a\":1,\"b\":{\"c\":2}} -> 7\n",
        "",
    );

    // No key is lost.
    assert_eq!(
        servers.run(&["set", "Test", r#"{"a": 1, "b": {"c": 2}, "d": 3}"#]).code,
        Some(0)
    );

    let removed = servers.run(&["rm", "--force", "Test/b", "Test/d", "--undo", &undo]);
    assert_output(&removed, 0, "removed Test/b, Test/d\n", "");
    assert_eq!(servers.json(&["ls", "Test"]), json!([{"name": "a", "value": "1"}]));

    let preview = servers.run(&["txn", "--dry-run", &undo]);
    assert_output(
        &preview,
        0,
        "would add /arango/Test/b: {\"c\":2}\nwould add /arango/Test/d: 3\n",
        "",
    );
    assert_eq!(servers.run(&["txn", &undo]).code, Some(0));
    assert_output(&servers.run(&["ls", "Test"]), 0, "a\nb/\nd\n", "");
    assert_eq!(servers.run(&["txn", "--dry-run", &undo]).code, Some(6));
    assert_output(&servers.run(&["rm", "Test/none"]), 1, "", "key not found: 'Test/none'");
    assert_output(&servers.run(&["search", "C", "Test"]), 0, "/arango/Test/b/c: 2\n", "");
}

#[test]
fn every_loss_is_shown_needs_force_and_is_undone() {
    let servers = Servers::start(1, 0, 0);
    let folder = Folder::new();
    let tree = json!({
        "list": ["A", "B"], "text": "word", "deep": {"a": {"b": 1, "c": "gone"}}, "indexes": [{"id": "7", "x": 1}],
        "secret": {".hidden": "unseen"}, "odd": {"": "nameless", "k": 1}, "long": {"a": "x".repeat(300), "z": "last"},
    });
    servers.run(&["set", "T", &tree.to_string()]);
    let state = || servers.json(&["get", "T", "T/secret/.hidden"])["T"].clone();
    assert_eq!(state(), tree);

    let push = folder.file("push.json", r#"[[{"T/text": {"op": "push", "new": 1}}]]"#);
    let second = folder.file("second.json", r#"[[{"T/new": 1}], [{"T/list/0/x": 1}]]"#);
    let cases = [
        (&["set", "T/list/0", "C"][..], r#"["A","B"]"#),
        (&["set", "T/list", r#"["A"]"#], r#"["A","B"]"#),
        (&["set", "T/text/a/b", "1"], "word"),
        (&["set", "T/deep", r#"{"a": {"b": 1}}"#], "gone"),
        (&["set", "T/indexes", r#"[{"x": 1}]"#], r#""7""#),
        (&["set", "T/odd", r#"{"k": 1}"#], "nameless"),
        (&["rm", "T/secret"], "unseen"),
        (&["rm", "T/long"], "last"),
        (&["rm", "T/list"], r#"["A","B"]"#),
        (&["txn", &push], "word"),
        (&["txn", &second], r#"["A","B"]"#),
    ];
    for (number, (args, lost)) in cases.into_iter().enumerate() {
        let preview = servers.run(&[args, &["--dry-run"]].concat());
        assert!(preview.stdout.contains(lost), "{args:?} {preview:?}");
        assert_output(&servers.run(args), 2, "", "--force");

        let undo = folder.path_of(&format!("{number}.json"));
        let forced = servers.run(&[args, &["--force", "--undo", &undo]].concat());
        assert_eq!(forced.code, Some(0), "{args:?} {forced:?}");
        assert_ne!(state(), tree, "{args:?}");
        let undone = servers.run(&["txn", &undo]);
        assert_eq!(state(), tree, "{args:?} {undone:?}");
    }

    assert_output(&servers.run(&["cas", "T/list/0", "null", "C"]), 2, "", "an array");
    assert_output(&servers.run(&["set", "T/text", r#"{"a/b": 1}"#]), 1, "", "rejected");
    for args in [
        &["set", "T/list", r#"["C", "B"]"#][..],
        &["set", "T/deep/a/d/e", "1"],
        &["cas", "T/list", r#"["C", "B"]"#, "1"],
        &["cas", "--force", "T/text/a", "null", "1"],
    ] {
        assert_eq!(servers.run(args).code, Some(0), "{args:?}");
    }
}

#[test]
fn a_guarded_transaction_fails_after_a_change_of_what_it_replaces() {
    let code = r#"let a = agency::current();
        a.set("T", #{ a: 1 });
        for path in ["T", "New/below"] {
            let operations = #{};
            operations[path] = #{ a: 2 };
            let guarded = a.preview([[operations]]).guarded;
            a.set(if path == "T" { "T/b" } else { "New" }, [1]);
            print(a.write([guarded]).applied, a.write([a.preview([[operations]]).guarded]).applied);
        }"#;
    assert_output(
        &agencysh(&["--embedded=1", "eval", code]),
        0,
        "false true\nfalse true\n",
        "",
    );
}

#[test]
fn paths_with_an_empty_segment_are_not_written_to() {
    let servers = Servers::start(1, 0, 0);
    let folder = Folder::new();
    for path in ["", "/", "Plan/", "Plan//Version"] {
        let file = folder.file("txn.json", json!([[{ path: {"op": "delete"} }]]).to_string());
        for args in [
            &["rm", path][..],
            &["set", path, "2"],
            &["cas", path, "1", "2"],
            &["txn", &file],
        ] {
            assert_output(&servers.run(&[args, &["--force"]].concat()), 2, "", "usage.path");
        }
    }

    assert_output(&servers.run(&["get", "Plan/Version"]), 0, "1\n", "");
}

#[test]
fn large_integers_stay_exact() {
    let servers = Servers::start(1, 0, 0);
    let folder = Folder::new();
    let undo = folder.path_of("undo.json");
    let [max, less] = [u64::MAX, u64::MAX - 1].map(|number| number.to_string());

    servers.run(&["set", "T/n", &less]);
    assert_output(
        &servers.run(&["cas", "T/n", &max, "1"]),
        6,
        "",
        &format!("is {less}, expected {max}"),
    );
    servers.run(&["cas", "T/n", &less, &max]);
    servers.run(&["set", "T/set", &format!("[{max}]")]);
    servers.run(&["txn", &folder.file("txn.json", format!(r#"[[{{"T/txn": {max}}}]]"#))]);
    assert_output(&servers.run(&["rm", "T/n", "--undo", &undo]), 0, "removed T/n\n", "");
    servers.run(&["txn", &undo]);

    assert_eq!(
        servers.json(&["get", "T"]),
        json!({"n": u64::MAX, "set": [u64::MAX], "txn": u64::MAX})
    );
    for args in [
        &["get", "T/n"][..],
        &["get", "T/n", "T/txn", "--format", "yaml"],
        &["get", "T/set"],
        &["ls", "-l", "T/n"],
        &["search", &max, "T/set"],
        &["rm", "T/n", "--dry-run"],
    ] {
        let result = servers.run(args);
        assert!(result.stdout.contains(&max), "{args:?} {result:?}");
    }
}

#[test]
fn only_a_swap_that_succeeds_has_an_undo_file() {
    let servers = Servers::start(1, 0, 0);
    let folder = Folder::new();
    let undo = folder.path_of("undo.json");
    servers.run(&["set", "T/n", "1"]);

    assert_eq!(servers.run(&["cas", "T/n", "7", "2", "--undo", &undo]).code, Some(6));
    assert_eq!(servers.run(&["cas", "T/n", "1", "2", "--undo", &undo]).code, Some(0));
    assert_eq!(servers.run(&["txn", &undo]).code, Some(0));
    assert_output(&servers.run(&["get", "T/n"]), 0, "1\n", "");
}

#[test]
fn an_undo_file_is_not_written_through_a_broken_link() {
    let folder = Folder::new();
    let [undo, elsewhere] = ["undo", "elsewhere"].map(|name| folder.path().join(name));
    std::os::unix::fs::symlink(&elsewhere, &undo).unwrap();

    let result = Servers::start(1, 0, 0).run(&["set", "T/n", "1", "--undo", undo.to_str().unwrap()]);

    assert_output(&result, 2, "", "exists already");
    assert!(!elsewhere.exists());
}

#[test]
fn a_version_that_was_changed_alone_is_restored() {
    let servers = Servers::start(1, 0, 0);
    let folder = Folder::new();
    let both = folder.file("both.json", r#"[[{"Plan/x": 1, "Plan/Version": {"op": "increment"}}]]"#);
    for (args, version) in [(&["rm", "Plan/Version"][..], "1\n"), (&["txn", &both], "3\n")] {
        let undo = folder.path().join(args[0]).to_str().unwrap().to_owned();
        servers.run(&[args, &["--undo", &undo]].concat());
        servers.run(&["txn", &undo]);
        assert_output(&servers.run(&["get", "Plan/Version"]), 0, version, "");
    }
}

#[test]
fn a_target_from_the_environment_is_named_and_not_used_by_tests() {
    let servers = Servers::start(1, 0, 0);
    let folder = Folder::new();
    let endpoint = &servers.0.agent_urls().unwrap()[0];
    let run = |args: &[&str]| {
        output_of(
            program()
                .current_dir(folder.path())
                .env("AGENCYSH_ENDPOINT", endpoint)
                .args(args),
        )
    };

    let note = format!("note: using AGENCYSH_ENDPOINT={endpoint}\n");
    let step = "--javascript.execute-string";
    let dump = folder.file("tree.json", r#"{"arango": {"a": 1}}"#);
    for (args, count) in [
        (&["set", "a", "1"][..], 1),
        (&["doctor"], 1),
        (&["maintenance", "on", "--dry-run"], 1),
        (&["dump", "--output", "dump.zip"], 1),
        (&[step, "0", step, "0"], 1),
        (&["get", &dump, "a"], 0),
        (&["get", "a", "--endpoint", endpoint], 0),
        (&["eval", "--embedded=1", "1"], 0),
    ] {
        let result = run(args);
        assert_eq!(result.stderr.matches(&note).count(), count, "{args:?} {result:?}");
    }

    let test = r#"fn cluster() { #{ agents: 1 } } fn test_it() { agency::current().set("Shop", 1); }"#;
    let file = folder.file("a_test.rhai", test);
    let result = run(&["test", &file]);
    assert_exit(&result, 0, "ignore AGENCYSH_ENDPOINT");
    assert_output(&run(&["--server.password", "x", "test", &file]), 2, "", "--embedded");
    assert_output(&servers.run(&["get", "Shop"]), 1, "", "key not found");
}

#[test]
fn dumps_are_read_from_files_and_pipes() {
    let folder = Folder::new();
    let tree = json!({"arango": {
        "Plan": {"Version": 3, "DBServers": {"PRMR-1": "none"}},
        "Supervision": {"Health": {"PRMR-1": {"Status": "FAILED", "ShortName": "DBServer0001"}}},
        "Target": {"Failed": {"7": {"type": "moveShard", "jobId": "7"}}},
    }});
    let file = folder.file("dump.json", tree.to_string());
    assert_output(&agencysh(&["get", &file, "Plan/Version"]), 0, "3\n", "");
    assert_output(
        &agencysh(&["search", "dbserver0001", &file]),
        0,
        "/arango/Supervision/Health/PRMR-1/ShortName: \"DBServer0001\"\n",
        "",
    );

    for (args, code) in [
        (&["status", "-"][..], 5),
        (&["servers", "--dump", "-"], 5),
        (&["servers", "/dev/stdin"], 5),
        (&["jobs", "-", "7"], 0),
    ] {
        let mut command = program();
        let result = output_of(command.args(args).write_stdin(tree.to_string()));
        assert_eq!((result.code, &*result.stderr), (Some(code), ""), "{args:?} {result:?}");
        assert!(
            result.stdout.contains("FAILED") || args[0] == "jobs",
            "{args:?} {result:?}"
        );
    }

    assert_output(
        &agencysh(&["status", "none.json"]),
        2,
        "",
        "cannot read the dump 'none.json'",
    );
}

#[test]
fn transactions_come_from_a_file_or_the_standard_input() {
    let servers = Servers::start(1, 0, 0);
    let folder = Folder::new();
    let good = folder.file(
        "good.json",
        r#"[[{"Test/a": 1}, {"Test/a": {"oldEmpty": true}}], [{"Test/b": 2}]]"#,
    );
    let sent = servers.run(&["txn", &good]);
    assert_eq!(sent.code, Some(0), "{sent:?}");

    let rows = servers.json(&["txn", &good]);
    assert_eq!(
        (&rows[0]["applied"], &rows[1]["applied"]),
        (&json!(false), &json!(true)),
        "{rows}"
    );
    assert_eq!(
        (&rows[0]["index"], rows[1]["index"].is_u64()),
        (&Value::Null, true),
        "{rows}"
    );

    for args in [&["txn"][..], &["txn", "-"]] {
        let mut command = program();
        let sent = output_of(
            command
                .args(args)
                .args(servers.endpoints())
                .write_stdin("[[{\"Test/c\":\n1},\n{\"Test/b\":{\"old\":3}}]]"),
        );
        assert_eq!(sent.code, Some(6), "{sent:?}");
    }

    assert_output(&servers.run(&["get", "Test/c"]), 1, "", "key not found");
    for (text, problem) in [
        ("{", "not JSON"),
        ("[{\"a\": 1}]", "an array of transactions"),
        ("[]", "an array of transactions"),
    ] {
        let file = folder.file("bad.json", text);
        assert_output(&servers.run(&["txn", &file]), 2, "", problem);
    }

    assert_output(&servers.run(&["txn", "/no/such/file"]), 1, "", "fs.not_found");
}

#[test]
fn watch_prints_each_change() {
    let servers = Servers::start(1, 0, 0);
    servers.run(&["set", "Test/w", "0"]);

    let mut child = std::process::Command::new(env!("CARGO_BIN_EXE_agencysh"))
        .args(["watch", "Test/w", "--count", "2", "--deadline", "50"])
        .args(servers.endpoints())
        .stdout(std::process::Stdio::piped())
        .spawn()
        .unwrap();

    let mut lines = std::io::BufRead::lines(std::io::BufReader::new(child.stdout.take().unwrap()));
    assert_eq!(lines.next().unwrap().unwrap(), "0");
    servers.run(&["set", "Test/w", r#"{"a": [1]}"#]);
    assert_eq!(lines.next().unwrap().unwrap(), r#"{"a":[1]}"#);
    assert!(child.wait().unwrap().success());

    let script = "cat; echo \"$AGENCYSH_PATH\"; exit 7";
    let result = run_with_program(&servers, &["watch", "Test/w"], &["sh", "-c", script]);
    assert_output(&result, 7, "{\"a\":[1]}\nTest/w\n", "");

    let limited = agencysh(&["watch", "Plan/Version", "--seconds", "600", "--simulated=1"]);
    assert_output(&limited, 0, "1\n", "");
    assert_output(
        &servers.run(&["watch", "Test/w", "--count", "0"]),
        2,
        "",
        "--count must be at least 1",
    );
}

#[test]
fn watch_says_when_it_loses_and_regains_contact() {
    let servers = Servers::start(1, 0, 0);
    let mut child = std::process::Command::new(env!("CARGO_BIN_EXE_agencysh"))
        .args(["watch", "Test/w", "--count", "2", "--deadline", "100"])
        .args(servers.endpoints())
        .stdout(std::process::Stdio::piped())
        .stderr(std::process::Stdio::piped())
        .spawn()
        .unwrap();
    let mut values = std::io::BufRead::lines(std::io::BufReader::new(child.stdout.take().unwrap()));
    let mut notes = std::io::BufRead::lines(std::io::BufReader::new(child.stderr.take().unwrap()));
    assert_eq!(values.next().unwrap().unwrap(), "null");

    servers.0.kill("agent1").unwrap();
    assert!(notes.next().unwrap().unwrap().contains("has lost contact"));
    servers.0.restart("agent1").unwrap();
    assert!(notes.next().unwrap().unwrap().contains("has reconnected to the agency"));

    servers.run(&["set", "Test/w", "1"]);
    assert_eq!(values.next().unwrap().unwrap(), "1");
    assert!(child.wait().unwrap().success());
}

fn run_with_program(servers: &Servers, args: &[&str], server_program: &[&str]) -> ProgramOutput {
    output_of(
        program()
            .args(args)
            .args(servers.endpoints())
            .arg("--")
            .args(server_program),
    )
}

#[test]
fn commands_have_help_and_completions() {
    let all = agencysh(&["--help"]).stdout;
    let completions = agencysh(&["completions", "bash"]).stdout;
    for name in [
        "can-restart",
        "cas",
        "doctor",
        "get",
        "jobs",
        "ls",
        "rm",
        "search",
        "servers",
        "set",
        "status",
        "txn",
        "watch",
    ] {
        let line = all
            .lines()
            .find(|line| line.trim_start().starts_with(&format!("{name} ")));
        assert!(
            line.is_some_and(|line| line.trim().len() > name.len() + 20),
            "{name}: {all}"
        );

        let subcommand = format!("agencysh__subcmd__{}", name.replace('-', "__subcmd__"));
        assert!(completions.contains(&subcommand), "{name}");
        let help = agencysh(&[name, "--help"]);
        assert_eq!((help.code, help.stderr.as_str()), (Some(0), ""));

        for part in ["Examples:", "Exit codes:", "--endpoint <URL>"] {
            assert!(help.stdout.contains(part), "{name} {part}: {}", help.stdout);
        }

        let own = help.stdout.split("Shared options:").next().unwrap();
        assert!(!own.contains("--deadline") && own.contains("--help"), "{own}");
    }

    assert!(
        completions.contains("--severity"),
        "the completions lack options of commands"
    );
}

#[test]
fn invalid_use_is_reported() {
    for (args, part) in [
        (&["get"][..], "<PATH>"),
        (&["set", "a"], "<VALUE>"),
        (&["cas", "a", "1"], "<NEW>"),
        (&["watch", "a", "--cuont", "1"], "--count"),
        (&["jobs", "--state", "Done"], "possible values: ToDo"),
        (&["status", "surplus"], "surplus"),
    ] {
        let result = agencysh(args);
        assert_eq!((result.code, result.stdout.as_str()), (Some(2), ""), "{args:?}");
        assert!(result.stderr.contains(part), "{args:?}: {}", result.stderr);
    }

    let unreachable = agencysh(&["status", "--endpoint", "tcp://127.0.0.1:1", "--timeout", "0.5"]);
    assert_output(&unreachable, 3, "", "error[agency.");
    assert!(
        !unreachable.stderr.contains("-->"),
        "the text of the command does not matter: {}",
        unreachable.stderr
    );

    let read_only = agencysh(&["set", "--embedded=1", "--read-only", "a", "1"]);
    assert_output(&read_only, 1, "", "--read-only");
}

#[test]
fn the_source_of_a_command_runs_as_a_script() {
    let source = agencysh(&["doc", "get", "--source"]);
    assert!(source.stdout.contains("fn main(args)"), "{source:?}");

    let folder = Folder::new();
    let file = folder.file("mine.rhai", &source.stdout);
    let result = agencysh(&["run", "--embedded=1", &file, "Plan/Version"]);
    assert_output(&result, 0, "1\n", "");
    let result = agencysh(&["run", "--embedded=1", "--format", "json", &file, "Plan/Version", "None"]);
    assert_output(&result, 1, "{\n  \"Plan/Version\": 1\n}\n", "key not found: 'None'");

    let help = agencysh(&["run", &file, "--", "--help"]);
    assert!(help.stdout.contains("Usage: agencysh run mine.rhai"), "{help:?}");
    assert_output(&agencysh(&["run", &file]), 2, "", "<PATH>");

    assert!(agencysh(&["doc", "db", "--source"]).stdout.contains("fn query("));
    assert_output(&agencysh(&["doc", "gett", "--source"]), 1, "", "did you mean 'get'?");
}

#[test]
fn eval_prints_tables_and_yaml() {
    let rows = "[#{ id: 1, b: \"x\" }, #{ id: 20, b: () }]";
    assert_output(
        &agencysh(&["eval", "--format", "table", rows]),
        0,
        "B  ID\nx   1\n   20\n",
        "",
    );
    assert_output(&agencysh(&["eval", "--format", "table", "\"x\""]), 0, "x\n", "");
    assert_output(&agencysh(&["eval", "-o", "yaml", "#{ a: [1] }"]), 0, "a:\n- 1\n", "");
}
