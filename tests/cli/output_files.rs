//! The files that commands write: none replaces a file of another kind, or passes a secret on.

use std::io::{BufRead, BufReader, read_to_string};
use std::process::{Command, Stdio};

use base64::prelude::{BASE64_STANDARD, Engine};
use flate2::read::GzDecoder;

use crate::running_cluster::RunningCluster;
use crate::support::{AGENT, Background, Folder, agencysh_in, assert_contains, assert_exit};

const DUMP: &str = r#"{"agency": {"arango": {"Plan": {"Version": 1}}}, "index": 1, "term": 1}"#;

/// Files that resemble one of our outputs.
const OTHER_CONTENTS: [&str; 6] = [
    DUMP,
    "<!doctype html>\n<title>our shop</title>\n",
    "<?xml version=\"1.0\"?>\n<project><testsuites/></project>\n",
    "{\"event\":\"login\"}\n",
    r#"{"agents": [{"endpoint": "tcp://127.0.0.1:1"}]}"#,
    "17 orders\n",
];

fn project() -> Folder {
    let folder = Folder::new();
    folder.file("dump.json", DUMP);
    folder.file("a_test.rhai", format!("{AGENT}fn test_it() {{ throw 1; }}"));
    folder
}

fn run(folder: &Folder, command: &str) -> crate::support::ProgramOutput {
    agencysh_in(folder, &command.split(' ').collect::<Vec<_>>())
}

#[test]
fn a_file_with_other_content_is_kept() {
    for (command, file, code) in [
        ("ui --html file dump.json", "file", 2),
        ("test --report junit=file", "file", 2),
        ("test --report jsonl=file", "file", 2),
        ("test --report github=file", "file", 2),
        ("cluster up --agents 1 --topology file", "file", 2),
        ("cluster up --agents 1 --tls --data .", "ca.pem", 1),
        ("cluster up --agents 1 --tls --data .", "server.pem", 1),
        (
            "arangod --agency.activate true --agency.size 1 --server.endpoint tcp://127.0.0.1:0 \
             --server.authentication false --pid-file file",
            "file",
            2,
        ),
        ("doc --markdown .", "commands.md", 1),
        ("definitions .", "__builtin__.d.rhai", 1),
    ] {
        // These two take long to make their output.
        let is_slow = command.starts_with("doc") || command.starts_with("definitions");
        for content in &OTHER_CONTENTS[..if is_slow { 1 } else { OTHER_CONTENTS.len() }] {
            let folder = project();
            folder.file(file, content);
            assert_exit(&run(&folder, command), code, "so it is not replaced");
            assert_eq!(folder.read(file), *content, "{command}");
        }
    }
}

#[test]
fn a_report_replaces_an_empty_file_and_an_earlier_report() {
    for (command, code) in [
        ("ui --html file dump.json", 0),
        ("test --no-dump --report junit=file", 1),
        ("test --no-dump --report jsonl=file", 1),
        ("test --no-dump --report github=file", 1),
    ] {
        let folder = project();
        folder.file("file", "");
        assert_eq!(run(&folder, command).code, Some(code), "{command}");

        folder.file("file", folder.read("file") + "of the first run");
        assert_eq!(run(&folder, command).code, Some(code), "{command}");
        let report = folder.read("file");
        assert!(!report.is_empty() && !report.contains("of the first run"), "{command}");
    }
}

#[test]
fn a_dash_as_the_file_of_a_report_is_stdout() {
    for (command, start) in [
        ("ui --html - dump.json", "<!doctype html>"),
        ("test --no-dump --report junit=-", "<?xml"),
        ("test --no-dump --report jsonl=-", "{\"event\":\"run_began\""),
    ] {
        let folder = project();
        let result = run(&folder, command);
        assert!(result.stdout.starts_with(start), "{command}: {result:?}");
        assert!(!folder.path().join("-").exists());
    }
}

#[test]
fn a_topology_can_go_to_a_pipe_which_stays() {
    let folder = Folder::new();
    let pipe = folder.path().join("pipe");
    nix::unistd::mkfifo(&pipe, nix::sys::stat::Mode::S_IRWXU).unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_agencysh"));
    command
        .args(["cluster", "up", "--agents", "1", "--topology"])
        .arg(&pipe);
    let mut cluster = Background(command.stdout(Stdio::piped()).spawn().unwrap());

    folder.file("copy.json", std::fs::read(&pipe).unwrap());
    let mut ready = String::new();
    let stdout = cluster.0.stdout.as_mut().unwrap();
    BufReader::new(stdout).read_line(&mut ready).unwrap();
    assert_contains(&ready, "ready: ");

    assert_eq!(run(&folder, "cluster status --topology copy.json").code, Some(0));
    assert_eq!(run(&folder, "cluster down --topology copy.json").code, Some(0));
    assert!(cluster.0.wait().unwrap().success());
    assert!(pipe.exists());
}

#[test]
fn a_cluster_replaces_an_earlier_topology_but_not_a_file_that_took_its_place() {
    let folder = Folder::new();
    folder.file("topology.json", include_str!("../released/3069aa6c/topology.json"));
    let cluster = RunningCluster::start_in(folder, &["--agents", "1"]);

    let other = Folder::new();
    std::fs::rename(&cluster.topology, other.path().join("moved.json")).unwrap();
    std::fs::write(&cluster.topology, DUMP).unwrap();
    assert_eq!(run(&other, "cluster status --topology moved.json").code, Some(0));
    assert_eq!(run(&other, "cluster down --topology moved.json").code, Some(0));
    assert_eq!(std::fs::read_to_string(&cluster.topology).unwrap(), DUMP);
}

#[test]
fn a_launched_cluster_keeps_a_secret_of_the_user() {
    let folder = Folder::new();
    folder.file("jwt-secret", "ours");
    let launch = r#"cluster::launch(#{ agents: 1, root: ".", jwt_secret: "another one" })"#;
    assert_exit(&agencysh_in(&folder, &["eval", launch]), 1, "so it is not replaced");
    assert_eq!(folder.read("jwt-secret"), "ours");
}

#[test]
fn a_report_has_no_secret_of_a_dump_that_another_program_took() {
    let state = r#"{"agency": {"arango": {"Plan": {"Version": 1}, "App": {"owner": "Ada", "password": "walnut77"}}},
        "log": [{"_key": "1", "request": {"/arango/App/token": {"op": "set", "new": "hazel88"}}}]}"#;
    let folder = Folder::new();
    folder.file("response.json", state);
    folder.file("folder/agencyState_1.json", state);

    for dump in ["response.json", "folder"] {
        let page = run(&folder, &format!("ui --html - {dump}")).stdout;
        let elements = page.split(r#"<script type="text/plain""#).skip(1);
        let documents = elements.map(|element| {
            let packed = BASE64_STANDARD
                .decode(element.split(['>', '<']).nth(1).unwrap())
                .unwrap();
            read_to_string(GzDecoder::new(&packed[..])).unwrap()
        });

        let data: String = documents.collect();
        assert_contains(&data, r#""owner":"Ada""#);
        assert!(!data.contains("walnut77") && !data.contains("hazel88"), "{dump}");
    }
}
