//! The `events` command.

use std::io::{BufRead, BufReader};
use std::process::Stdio;

use serde_json::{Value as Json, json};

use crate::support::{Folder, agencysh, agencysh_in, embedded};

/// A DB-server fails and returns; then the leader of the agency ends.
const INCIDENT: &str = r#"
    let c = cluster::current();
    arango::post("/_api/collection", #{ name: "orders", numberOfShards: 28, replicationFactor: 2 });
    time::sleep(10);
    let server = c.find("DBServer0002");
    server.kill();
    time::sleep(60);
    server.restart();
    time::sleep(10);
    for agent in c.servers("agent") {
        agent.kill();
        time::sleep(5);
        agent.restart();
        time::sleep(5);
    }
    let taken = dump::agency(c, #{ output: "." });
    if doctor::events(dump::open(taken.archive)) != doctor::events(c.agency()) {
        throw "the dump has other events than the agency";
    }
    print(taken.archive);
"#;

#[test]
fn a_failover_reads_in_a_few_lines_and_can_be_filtered() {
    let folder = Folder::new();
    folder.file("incident.rhai", INCIDENT);
    let played = agencysh_in(&folder, &["run", "--simulated=3,3,1", "--seed", "1", "incident.rhai"]);
    assert_eq!(played.code, Some(0), "{played:?}");

    let events = |options: &[&str]| agencysh_in(&folder, &[&["events", played.stdout.trim()], options].concat());
    let kinds = |options: &[&str]| -> Vec<String> {
        let result = events(&[options, &["--format", "json"]].concat());
        let events: Vec<Json> = serde_json::from_str(&result.stdout).unwrap();
        events
            .iter()
            .map(|event| event["kind"].as_str().unwrap().to_owned())
            .collect()
    };

    let failover = events(&["--since", "00:00:10", "--until", "00:01:10"]);
    let lines: Vec<&str> = failover.stdout.lines().collect();
    assert_eq!(failover.code, Some(0), "{failover:?}");
    assert!(
        lines[0].starts_with("the log covers 2025-01-01 00:00:00 to "),
        "{lines:#?}"
    );
    assert!(
        lines[2].ends_with("error    DBServer0002 FAILED") && lines.len() <= 14,
        "{lines:#?}"
    );
    assert!(failover.stdout.contains("the leader of _system/orders ("), "{lines:#?}");

    let of_server = kinds(&["--server", "dbserver0002", "--since", "00:01:10"]);
    assert_eq!(of_server, ["server-restarted", "server-good"]);
    assert_eq!(
        kinds(&["--collection", "orders"]),
        kinds(&["--collection", "_system/orders"])
    );
    assert_eq!(
        kinds(&["--collection", "orders", "--until", "00:00:10"]),
        ["collection-created"]
    );
    assert!(kinds(&["--since", "1m"]).contains(&"election".to_owned()));

    for (option, name, hint) in [
        ("--server", "DBServr0002", "DBServer0002"),
        ("--collection", "order", "orders"),
    ] {
        let result = events(&[option, name]);
        assert_eq!(result.code, Some(2), "{result:?}");
        assert!(result.stderr.contains(&format!("did you mean '{hint}'?")), "{result:?}");
    }
}

#[test]
fn a_dump_without_a_log_gives_its_timestamps_and_is_no_success() {
    let health = json!({"Status": "FAILED", "ShortName": "DBServer0001", "Timestamp": "2025-03-04T05:06:07Z"});
    let tree = json!([{"arango": {"Plan": {}, "Supervision": {"Health": {"PRMR-a": health}}}}]);
    let folder = Folder::new();

    let result = agencysh(&["events", &folder.file("tree.json", tree.to_string())]);
    assert_eq!(result.code, Some(3), "{result:?}");
    assert!(
        result
            .stdout
            .ends_with("2025-03-04\n05:06:07  error    DBServer0001 FAILED\n"),
        "{result:?}"
    );
    assert!(result.stderr.contains("cannot read the agency's log"), "{result:?}");
}

#[test]
fn follow_prints_each_event_once_even_if_nothing_comes_after_it() {
    let cluster = embedded(1, 0, 0);
    let endpoint = cluster.agent_urls().unwrap().remove(0);
    let set = |path: &str, value: &str| {
        assert_eq!(agencysh(&["set", path, value, "--endpoint", &endpoint]).code, Some(0));
    };

    set("Supervision/Shards/s1", r#""7""#);

    let mut child = std::process::Command::new(env!("CARGO_BIN_EXE_agencysh"))
        .args([
            "events",
            "--follow",
            "--format",
            "json",
            "--deadline",
            "60",
            "--endpoint",
            &endpoint,
        ])
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let lines = BufReader::new(child.stdout.take().unwrap()).lines();
    let events = lines.map(|line| serde_json::from_str::<Json>(&line.unwrap()).unwrap());
    let mut jobs = events
        .filter(|event| event["kind"] == "lock-stale")
        .map(|event| event["jobs"].clone());

    let first = jobs.next();
    set("Supervision/Shards/s2", r#""8""#);
    let second = jobs.next();
    child.kill().unwrap();
    child.wait().unwrap();
    assert_eq!([first, second], [Some(json!(["7"])), Some(json!(["8"]))]);
}
