//! Every reader takes a file as editors and shells on Windows save it, by name and on stdin, or names the cause.

use std::io::Seek;
use std::process::Command;

use crate::keys::Servers;
use crate::server::{MockServer, json};
use crate::support::{
    Folder, ProgramOutput, agencysh_in, assert_contains, assert_exit, assert_prints, output_of, program, test,
};

const SUITE: &str = "const jsunity = require('jsunity');
jsunity.run(function suite() { return { testIt() { assertEqual(4, 'Köln'.length); } }; });
return jsunity.done();
";

/// A text with CRLF and a byte order mark, in UTF-8 and in both kinds of UTF-16.
fn saved_forms(text: &str) -> [Vec<u8>; 3] {
    let text = format!("\u{feff}{}", text.replace('\n', "\r\n"));
    [
        text.as_bytes().to_vec(),
        text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
    ]
}

/// Runs agencysh in a directory, with `input` both in the file `name` and on stdin.
fn run_with(name: &str, input: &[u8], args: &[&str]) -> ProgramOutput {
    let folder = Folder::new();
    folder.file(name, input);
    output_of(program().current_dir(folder.path()).args(args).write_stdin(input))
}

#[test]
fn all_readers_follow_the_byte_order_mark() {
    let script = "#!/usr/bin/env agencysh\nprint(\"Köln\");\n";
    let object = "{\"city\": \"Köln\"}\n";
    let dump = "{\"arango\": {\"Plan\": {\"city\": \"Köln\"}}}\n";
    let configuration = "[server]\nendpoint = none\n[javascript]\nexecute-string = print('Köln')\n";
    let read_by_scripts = [
        ("a.rhai", script, r#"import "./a" as a;"#),
        ("a", object, r#"print(json::read("a").city)"#),
        ("a", object, r#"print(json::read_tree("a").city)"#),
        ("a", object, r#"fs::each_json_line("a", |row| print(row.city))"#),
        ("a.json", object, r#"print(js::require("./a.json").city)"#),
        ("a", "Köln,1\n", r#"fs::each_csv_row("a", |row| print(row[0]))"#),
        ("a", "Köln\n", r#"print(fs::read_lines("a")[0])"#),
        ("a", "Köln\n", r#"print(fs::read_lines("a", #{ lossy: true })[0])"#),
        ("a", "Kö\nln\n", "print(term::read_line() + term::read_line())"),
        ("a", dump, r#"print(dump::open("a").tree().arango.Plan.city)"#),
    ];
    let read_by_commands = [
        ("a.rhai", script, vec!["run", "a.rhai"]),
        ("a.rhai", script, vec!["run", "-"]),
        ("a.js", "print('Köln');\n", vec!["run", "a.js"]),
        ("a.conf", configuration, vec!["--configuration", "a.conf"]),
    ];

    let evaluations = read_by_scripts.map(|(name, text, code)| (name, text, vec!["eval", code]));
    for (name, text, args) in evaluations.into_iter().chain(read_by_commands) {
        for input in saved_forms(text) {
            let result = run_with(name, &input, &args);
            assert_eq!(result.stdout, "Köln\n", "{args:?}: {result:?}");
        }
    }
    for input in saved_forms(script) {
        assert_prints(&run_with("a.rhai", &input, &["fmt"]), script);
    }
}

#[test]
fn invalid_bytes_are_an_error_that_names_the_input() {
    let latin1 = b"[\n\"K\xf6ln\"]\n";
    for (args, input_name) in [
        (&["eval", r#"json::read("a.json")"#][..], "a.json"),
        (&["eval", r#"js::require("./a.json")"#], "a.json"),
        (&["eval", r#"fs::read_lines("a.json")"#], "a.json"),
        (&["eval", r#"fs::each_csv_row("a.json", |row| ())"#], "a.json"),
        (&["eval", "term::read_line(); term::read_line()"], "standard input"),
        (&["--configuration", "a.json"], "a.json"),
        (&["--topology", "a.json", "get", "Plan"], "a.json"),
        (&["status", "a.json"], "a.json"),
        (&["--embedded=1", "txn", "a.json"], "a.json"),
        (&["--embedded=1", "txn"], "standard input"),
        (&["--embedded=1", "set", "Test/a", "-"], "standard input"),
        (&["fmt"], "stdin"),
    ] {
        let result = run_with("a.json", latin1, args);
        assert_ne!(result.code, Some(0), "{args:?}");
        assert_contains(&result.stderr, input_name);
        assert_contains(&result.stderr, "not UTF-8: invalid byte in line 2");
    }

    let lossy = r#"fs::each_csv_row("a", |row| print(row[0]), #{ lossy: true })"#;
    assert_prints(&run_with("a", b"K\xf6ln,1\n", &["eval", lossy]), "K\u{fffd}ln\n");
}

#[test]
fn transactions_in_utf16_without_a_mark_are_refused_with_the_cause() {
    for args in [&["--embedded=1", "txn", "a.json"][..], &["--embedded=1", "txn"]] {
        let result = run_with("a.json", b"[\0]\0", args);
        assert_ne!(result.code, Some(0), "{args:?}");
        assert_contains(&result.stderr, "UTF-16 without a byte order mark");
    }
}

#[test]
fn values_on_stdin_reach_the_agency() {
    let servers = Servers::start(1, 0, 0);
    let pipe =
        |args: &[&str], input: Vec<u8>| output_of(program().args(args).args(servers.endpoints()).write_stdin(input));

    for (number, input) in saved_forms("Köln\nBonn\n").into_iter().enumerate() {
        let path = format!("Test/set{number}");
        assert_exit(&pipe(&["set", &path, "-"], input), 0, "");
        assert_eq!(servers.json(&["get", &path]), "Köln\nBonn");
    }

    let [_, utf16, _] = saved_forms("[[{\"Test/txn\":\n\"Köln\"}]]\n");
    assert_exit(&pipe(&["txn"], utf16), 0, "");
    assert_eq!(servers.json(&["get", "Test/txn"]), "Köln");

    let unmarked = pipe(&["set", "Test/unmarked", "-"], b"{\0}\0".to_vec());
    assert_exit(&unmarked, 1, "UTF-16 without a byte order mark");
}

#[test]
fn a_line_in_utf16_leaves_the_rest_of_stdin_unread() {
    let [_, utf16, _] = saved_forms("one\ntwo\n");
    let folder = Folder::new();
    let mut input = std::fs::File::open(folder.file("input", utf16)).unwrap();

    // The child shares the position in the file.
    let output = Command::new(env!("CARGO_BIN_EXE_agencysh"))
        .args(["eval", "print(term::read_line())"])
        .stdin(input.try_clone().unwrap())
        .output()
        .unwrap();
    assert_eq!(output.stdout, b"one\n");

    let [_, first_line, _] = saved_forms("one\n");
    assert_eq!(input.stream_position().unwrap(), first_line.len() as u64);
}

#[test]
fn a_byte_order_mark_is_no_part_of_a_password() {
    for input in saved_forms("sesame\n") {
        let server = MockServer::start(|_| json(401, "{}"));
        let login = ["--endpoint", server.url.as_str(), "--username=ann", "--password-file=a"];
        run_with("a", &input, &[&login[..], &["eval", r#"arango::get("/x")"#]].concat());

        let bodies = Vec::from_iter(server.requests().into_iter().map(|request| request.body));
        assert_contains(&bodies.concat(), r#""password":"sesame""#);
    }
}

#[test]
fn the_mark_before_a_token_applies_to_the_rest_of_stdin() {
    for input in saved_forms("a.b.c\nKöln\n") {
        let server = MockServer::start(|_| json(200, "1"));
        let code = "arango::get(`/x`); print(term::read_line())";
        let args = ["--endpoint", server.url.as_str(), "--jwt-token", "-", "eval", code];
        assert_prints(&run_with("a", &input, &args), "Köln\n");

        let request = server.requests().pop().unwrap();
        assert_eq!(request.header("authorization").unwrap(), "bearer a.b.c");
    }
}

#[test]
fn a_topology_file_may_have_a_byte_order_mark() {
    let servers = Servers::start(1, 0, 0);
    let url = &servers.0.agent_urls().unwrap()[0];
    for input in saved_forms(&format!(r#"{{"agents": [{{"endpoint": "{url}"}}]}}"#)) {
        let result = run_with("a", &input, &["--topology", "a", "set", "Test/a", "1"]);
        assert_exit(&result, 0, "");
    }
}

#[test]
fn arangosh_reads_a_piped_session_and_keeps_its_results() {
    let folder = Folder::new();
    folder.file("marked.txt", "\u{feff}a");
    folder.file("rows.csv", "a;b\n,\n");
    let session = "print(require('fs').read('marked.txt').length)
        require('internal').processCsvFile('rows.csv', row => print(row.length))\n";

    let arangosh = folder.install_program("arangosh");
    for input in saved_forms(session) {
        let mut command = assert_cmd::Command::new(&arangosh);
        command.env("HOME", folder.path()).current_dir(folder.path());
        let result = output_of(command.arg("--server.endpoint=none").write_stdin(input));
        assert_prints(&result, "2\n1\n2\n");
    }
}

#[test]
fn javascript_may_have_invalid_bytes_by_name_and_on_stdin() {
    let source = &b"// K\xf6ln\nprint(1);\n"[..];
    let folder = Folder::new();
    folder.file("a.js", source);

    let arangosh = folder.install_program("arangosh");
    for script in ["a.js", "-"] {
        let mut command = assert_cmd::Command::new(&arangosh);
        command.env("HOME", folder.path()).current_dir(folder.path());
        command.args(["--server.endpoint=none", "--javascript.execute", script]);
        assert_prints(&output_of(command.write_stdin(source)), "1\n");
    }
}

#[test]
fn a_suite_is_found_and_ported_in_any_encoding() {
    for source in saved_forms(SUITE) {
        let folder = Folder::new();
        folder.file("a.js", source);
        assert_contains(&test(&folder, &[]).stdout, "1 test: 1 passed");
        assert_exit(&agencysh_in(&folder, &["port", "a.js"]), 0, "");

        // Saving the two files in other encodings changes neither of them.
        let [_, port, _] = saved_forms(&folder.read("a.rhai"));
        folder.file("a.rhai", port);
        let [_, _, resaved] = saved_forms(SUITE);
        folder.file("a.js", resaved);
        assert_contains(&test(&folder, &[]).stdout, "1 test: 1 passed");
        assert_exit(&agencysh_in(&folder, &["port", "a.js"]), 0, "");

        let [_, changed, _] = saved_forms(&SUITE.replace("Köln", "Bonn"));
        folder.file("a.js", changed);
        assert_contains(&test(&folder, &["a.rhai"]).stdout, "has changed since it was ported");
    }
}
