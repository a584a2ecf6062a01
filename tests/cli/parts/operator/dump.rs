//! `dump`: takes dumps of running clusters and shows their contents.

use std::path::Path;

use serde_json::{Value, json};

use crate::files::file_names;
use crate::running_cluster::RunningCluster;
use crate::server::reserve_ports;
use crate::support::{
    Folder, ProgramOutput, agencysh, assert_contains, assert_exit, assert_prints, embedded, with_enough_time,
};
use crate::wait::wait_for;

const SECRET: &str = "sesame-and-poppy";

fn dump(cluster: &RunningCluster, folder: &Folder, args: &[&str]) -> ProgramOutput {
    let output = format!("{}/", folder.path().display());
    agencysh(&[&["--topology", cluster.file(), "dump", "--output", &output], args].concat())
}

/// The path that a run of `dump` has printed.
fn archive(result: &ProgramOutput) -> String {
    result.stdout.trim_end().to_owned()
}

fn manifest(archive: &str) -> Value {
    let result = agencysh(&["dump", "agents", archive, "--format", "json"]);
    assert_eq!(result.code, Some(0), "{}", result.stderr);
    serde_json::from_str(&result.stdout).unwrap()
}

#[test]
fn a_coordinator_returns_the_contents_of_the_agency() {
    let servers = embedded(1, 0, 1);
    let folder = Folder::new();
    let output = folder.path_of("dump.zip");
    let endpoint = servers.find("coordinator1").unwrap().url;

    let result = agencysh(&["dump", "--endpoint", &endpoint, "--output", &output]);
    assert_eq!((result.code, &*result.stderr), (Some(0), ""), "{}", result.stderr);
    let version = agencysh(&["get", "--dump", &output, "Plan/Version"]);
    assert_eq!(version.code, Some(0), "{version:?}");
}

#[test]
fn a_dump_is_complete_and_contains_no_secrets() {
    let folder = Folder::new();
    let secret = folder.file("secret", SECRET);
    let cluster = RunningCluster::start(&["--jwt-secret-file", &secret]);
    cluster.eval(&format!(
        "let a = agency::current(); a.set(\"x\", 1); a.set(\"say\", \"{SECRET}\"); a.set(\"x\", 2); ()"
    ));
    let out = Folder::new();

    let mut dumps = 0;
    for (format, ending) in [("zip", ".zip"), ("gzip", ".json.gz"), ("folder", "")] {
        // A dump during an election has no leader, or two.
        let (archive, manifest) = wait_for("a dump with one leader", || {
            let result = dump(&cluster, &out, &["--pack", format, "--reason", "to see"]);
            assert_eq!((result.code, &*result.stderr), (Some(0), ""), "{format}");
            dumps += 1;
            let archive = archive(&result);
            let manifest = manifest(&archive);
            let agents = manifest["agents"].as_array().unwrap();
            let leaders = agents.iter().filter(|agent| agent["leader"] == true).count();
            if leaders == 1 { Some((archive, manifest)) } else { None }
        });

        let name = Path::new(&archive).file_name().unwrap().to_str().unwrap();
        assert!(name.starts_with("agencydump_") && name.ends_with(ending), "{name}");
        assert_eq!(manifest["reason"], "to see");

        let pids: Vec<Value> = cluster.agents().iter().map(|agent| agent["pid"].clone()).collect();
        let dumped_pids: Vec<Value> = manifest["agents"]
            .as_array()
            .unwrap()
            .iter()
            .map(|agent| agent["pid"].clone())
            .collect();
        assert_eq!(dumped_pids, pids);

        for agent in manifest["agents"].as_array().unwrap() {
            let files = agent["files"].as_array().unwrap();
            let files: Vec<&str> = files.iter().map(|file| file["name"].as_str().unwrap()).collect();
            let expected = ["Config", "State", "Plan"].map(|value| format!("agency{value}_{}.json", agent["pid"]));
            assert_eq!(files, expected);
        }

        let get = |path: &str| agencysh(&["get", "--dump", &archive, path]);
        assert_eq!((get("x").stdout.as_str(), get("x").code), ("2\n", Some(0)));
        assert_eq!(get("say").stdout, "***\n");
        assert_eq!((get("nothing").stdout.as_str(), get("nothing").code), ("", Some(1)));

        let log = agencysh(&["dump", "log", &archive, "x", "--format", "json"]);
        let log: Value = serde_json::from_str(&log.stdout).unwrap();
        let written: Vec<&Value> = log
            .as_array()
            .unwrap()
            .iter()
            .map(|entry| &entry["operations"][0]["value"])
            .collect();
        assert_eq!(written, [&json!(1), &json!(2)]);
        assert!(log[0]["time"].is_string() && log[0]["client_id"].as_str().unwrap() != "");

        let at = log[0]["index"].to_string();
        let earlier = agencysh(&["get", "--dump", &archive, "x", "--at", &at]);
        assert_eq!((earlier.code, &*earlier.stdout), (Some(0), "1\n"), "{}", earlier.stderr);

        let replay = agencysh(&["replay", &archive]);
        assert_eq!(replay.code, Some(0), "{}{}", replay.stdout, replay.stderr);
    }

    assert_eq!(file_names(out.path()).len(), dumps);
}

/// Spec: M71
#[test]
fn suspended_and_crashed_agents_are_skipped_with_the_reason() {
    let cluster = RunningCluster::start(&[]);
    let out = Folder::new();
    cluster.control(&["suspend", "agent2"]);
    cluster.control(&["kill", "agent3"]);

    let result = dump(&cluster, &out, &[]);
    cluster.control(&["resume", "agent2"]);
    assert_exit(&result, 0, "agent2 was skipped: it is suspended");
    assert_contains(&result.stderr, "agent3 was skipped: it exited");

    let manifest = manifest(&archive(&result));
    let agents = manifest["agents"].as_array().unwrap();
    assert_eq!(
        agents.iter().map(|agent| &agent["state"]).collect::<Vec<_>>(),
        ["alive", "suspended", "dead"]
    );
    assert_eq!(agents[0]["files"].as_array().unwrap().len(), 3);
    assert!(agents[1]["skipped"].is_string() && agents[2]["exit"].is_string());

    for agent in ["agent1", "agent2", "agent3"] {
        cluster.control(&["kill", agent]);
    }

    let result = dump(&cluster, &out, &[]);
    assert_exit(&result, 3, "no agent responded");
    assert!(archive(&result).ends_with(".zip"));
    assert_eq!(self::manifest(&archive(&result))["agents"][0]["state"], "dead");
}

#[test]
fn unreachable_agents_are_recorded_in_the_dump() {
    let folder = Folder::new();
    let endpoint = format!("http://127.0.0.1:{}", reserve_ports(1));
    let output = folder.path().join("mine.zip");
    let output = output.to_str().unwrap();
    let args = ["dump", "--endpoint", &endpoint, "--output", output];

    let result = agencysh(&args);
    assert_eq!((result.code, result.stdout), (Some(3), format!("{output}\n")));
    assert_contains(&result.stderr, "no agent responded");

    let agents = manifest(output);
    assert_eq!(agents["agents"][0]["errors"][0]["kind"], "http.unreachable");

    let result = agencysh(&args);
    assert_exit(&result, 2, "exists already");
    assert_eq!(file_names(folder.path()), ["mine.zip"]);
}

#[test]
fn a_wrong_secret_is_exit_4() {
    let folder = Folder::new();
    let secret = folder.file("secret", SECRET);
    let cluster = RunningCluster::start(&["--agents", "1", "--jwt-secret-file", &secret]);
    let wrong = folder.file("wrong", "not-the-secret");
    let out = Folder::new();

    let result = dump(&cluster, &out, &["--jwt-secret-file", &wrong]);
    assert_exit(&result, 4, "authentication failed");
}

#[test]
fn a_deadline_keeps_the_data_received_so_far() {
    // The system accepts connections, but nothing responds.
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let endpoint = format!("http://{}", silent.local_addr().unwrap());
    let folder = Folder::new();
    let output = format!("{}/", folder.path().display());

    let result = with_enough_time(
        0.5,
        |limit| {
            agencysh(&[
                "dump",
                "--endpoint",
                &endpoint,
                "--output",
                &output,
                "--deadline",
                limit,
            ])
        },
        |_| !file_names(folder.path()).is_empty(),
    );
    assert_eq!(result.code, Some(124), "{}", result.stderr);
    assert_eq!(file_names(folder.path()).len(), 1);
}

#[test]
fn invalid_arguments_are_usage_errors() {
    for (args, part) in [
        (&["dump"][..], "a running agency"),
        (&["dump", "--endpoint", "none"], "a running agency"),
        (&["dump", "--pack", "tar"], "possible values: zip, gzip, folder"),
        (&["dump", "log", "/nothing/at/all", "x"], "cannot read the dump"),
        (&["dump", "log", file!(), "x"], "not an agency dump"),
        (&["get", "x", "--agent", "1"], "choosing an agent needs a dump"),
    ] {
        let result = agencysh(args);
        assert_exit(&result, 2, part);
    }
}

const BEFORE: &str = r#"{"agency":{"arango":{"a":1,"b":{"c":"old","d":[1]}}},
    "log":[{"_key":"1","timestamp":"2026-11-28 10:00:00 UTC","clientId":"me",
            "request":{"/arango/a":{"op":"set","new":1}}},
           {"_key":"2","timestamp":"2026-11-28 10:00:05 UTC",
            "request":{"/arango/a":{"op":"increment"},"/arango/b/c":{"op":"delete"}}}]}"#;
const AFTER: &str = r#"{"agency":{"arango":{"a":1.0,"b":{"d":[1,2]},"e":{}}}}"#;

#[test]
fn differences_are_shown_and_exit_5() {
    let folder = Folder::new();
    let before = folder.file("before.json", BEFORE);
    let after = folder.file("after.json", AFTER);
    let result = agencysh(&["dump", "diff", &before, &after]);
    let expected = "\
removed  /arango/b/c: \"old\"
changed  /arango/b/d: [1] -> [1,2]
added    /arango/e: {}
";
    assert_eq!((result.code, &*result.stdout), (Some(5), expected));

    let result = agencysh(&["dump", "diff", &before, &after, "--format", "json"]);
    let rows: Value = serde_json::from_str(&result.stdout).unwrap();
    assert_eq!(
        rows[1],
        json!({ "path": "/arango/b/d", "before": [1], "after": [1, 2] })
    );

    let result = agencysh(&["dump", "diff", &before, &before]);
    assert_prints(&result, "");
}

#[test]
fn the_log_is_shown_with_times_and_clients() {
    let folder = Folder::new();
    let file = folder.file("dump.json", BEFORE);
    let result = agencysh(&["dump", "log", &file]);
    let expected = "\
1  2026-11-28 10:00:00.000  me
    set /arango/a 1
2  2026-11-28 10:00:05.000  -
    increment /arango/a
    delete /arango/b/c
";
    assert_prints(&result, expected);

    let result = agencysh(&["dump", "log", &file, "b"]);
    assert_eq!(result.stdout, "2  2026-11-28 10:00:05.000  -\n    delete /arango/b/c\n");
    assert_eq!(agencysh(&["dump", "log", &file, "z"]).stdout, "");
}

#[test]
fn a_log_without_timestamps_cannot_be_read_at_a_time() {
    let folder = Folder::new();

    let timeless = folder.file("timeless.json", BEFORE.replace("timestamp", "when"));
    let result = agencysh(&["get", &timeless, "--at", "2026-11-28", "a"]);
    assert_exit(&result, 2, "has no timestamps");
}
