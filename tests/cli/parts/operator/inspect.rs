//! `status --watch`, `shards` and `size`. `commands_page` checks the output for the incidents of the runbooks.

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

use serde_json::{Value, json};

use crate::support::{Folder, agencysh, agencysh_in, assert_contains, assert_exit, embedded};
use crate::wait::wait_until;

/// The tree of a cluster with 20,000 more records of jobs, and 100 more collections, of which `c99` has its only
/// copy on a server that has left.
fn large_dump(folder: &Folder) -> String {
    let script = "agency::current().get(\"/arango\")";
    let tree = agencysh(&["eval", "--simulated=1,2,1", "--format", "json", script]);
    let mut tree: Value = serde_json::from_str(&tree.stdout).unwrap();

    let planned = tree["Plan"]["Collections"]["_system"].as_object().unwrap();
    let (id, plan) = planned.iter().find(|(_, plan)| plan["name"] == "_users").unwrap();
    let name = plan["shards"].as_object().unwrap().keys().next().unwrap();
    let plan = plan.clone();
    let report = tree["Current"]["Collections"]["_system"][id][name].clone();

    for number in 0..100 {
        let id = (200 + number).to_string();
        let shard = format!("s{}", 400 + number);
        let servers = if number == 99 {
            json!(["PRMR-gone"])
        } else {
            report["servers"].clone()
        };
        let entry = &mut tree["Plan"]["Collections"]["_system"][&id];
        *entry = plan.clone();
        entry["id"] = json!(id);
        entry["name"] = json!(format!("c{number}"));
        entry["shards"] = json!({ &shard: servers });
        tree["Current"]["Collections"]["_system"][&id] = json!({ shard: report });
    }

    for id in 0..20_000 {
        tree["Target"]["Finished"][id.to_string()] =
            json!({"type": "addFollower", "jobId": id.to_string(), "creator": "supervision"});
    }
    folder.file("dump.json", json!({ "arango": tree }).to_string())
}

#[test]
fn long_lists_begin_with_the_worst_and_say_what_they_leave_out() {
    let folder = Folder::new();
    let dump = large_dump(&folder);

    let shards = agencysh(&["shards", &dump]);
    let lines: Vec<&str> = shards.stdout.lines().collect();
    assert_eq!(shards.code, Some(5), "{shards:?}");
    assert!(
        lines[1].starts_with("_system/c99") && lines[1].contains("unavailable [1]"),
        "{shards:?}"
    );
    assert!(lines.contains(&"and 60 more; --limit 100 shows all"), "{shards:?}");
    assert_contains(&shards.stdout, "\n[1] the only copy is on PRMR-gone");
    assert!(!shards.stdout.contains("_users"), "{shards:?}");

    let named = agencysh(&["shards", &dump, "--collection", "_users"]);
    assert!(
        named.code == Some(0) && named.stdout.contains("DBServer000"),
        "{named:?}"
    );

    let by_server = agencysh(&["shards", &dump, "--by", "server", "--format", "json"]);
    let first = &serde_json::from_str::<Value>(&by_server.stdout).unwrap()[0];
    assert_eq!(
        (&first["server"], &first["unavailable"]),
        (&json!("PRMR-gone"), &json!(1))
    );

    let on_server = agencysh(&["shards", &dump, "--server", "DBServer0001", "--limit", "200"]);
    assert!(
        on_server.code == Some(0) && !on_server.stdout.contains("c99"),
        "{on_server:?}"
    );

    for option in ["--collection", "--server"] {
        let unknown = agencysh(&["shards", &dump, option, "none"]);
        assert_exit(&unknown, 2, "'none'");
    }

    let jobs = agencysh(&["jobs", &dump]);
    assert!(
        jobs.stdout.ends_with("and 19980 older jobs; --limit 20000 shows all\n"),
        "{jobs:?}"
    );

    let size = agencysh(&["size", &dump]);
    let first = size
        .stdout
        .lines()
        .skip_while(|line| !line.starts_with("PATH"))
        .nth(1)
        .unwrap();
    assert!(
        first.starts_with("Target/Finished") && first.contains("20000 jobs"),
        "{size:?}"
    );
    assert_contains(&size.stdout, "\nTarget/Finished: the supervision removes");
    assert_eq!(agencysh(&["size", &dump, "--path", "Plan/None"]).code, Some(1));
}

#[test]
fn a_part_of_the_tree_is_no_success() {
    let folder = Folder::new();
    let dump = folder.file("dump.json", json!({"arango": {"Plan": {"Version": 1}}}).to_string());
    for command in ["status", "servers", "shards", "jobs"] {
        let result = agencysh(&[command, &dump]);
        let output = format!("{}{}", result.stdout, result.stderr);
        assert!(
            result.code == Some(5) && output.contains("only a part"),
            "{command}: {result:?}"
        );
    }
}

#[test]
fn a_watched_status_is_printed_again_when_it_changes() {
    let cluster = embedded(1, 1, 1);
    let endpoint = &cluster.agent_urls().unwrap()[0];
    wait_until("a healthy cluster", || {
        agencysh(&["status", "--endpoint", endpoint]).code == Some(0)
    });
    let size = agencysh(&["size", "--endpoint", endpoint]);
    assert!(
        size.code == Some(0) && size.stdout.contains("the log has about"),
        "{size:?}"
    );

    let mut child = Command::new(env!("CARGO_BIN_EXE_agencysh"))
        .args(["status", "--watch", "--deadline", "50", "--endpoint", endpoint])
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(child.stdout.take().unwrap()).lines().map(Result::unwrap);
    let first = lines.next();
    agencysh(&["set", "Readonly", "true", "--endpoint", endpoint]);
    let changed = lines.find(|line| line.starts_with("Unavailable"));
    child.kill().unwrap();
    child.wait().unwrap();

    assert!(first.is_some_and(|line| line.starts_with("Nothing is")));
    assert_eq!(changed.as_deref(), Some("Unavailable: no data can be written"));
}

#[test]
fn status_says_that_a_new_leader_is_waiting_for_heartbeats() {
    let folder = Folder::new();
    let code = r#"
        let cluster = cluster::current();
        let server = db::create("orders", #{ replicationFactor: 2 }).shard("a").leader();
        sleep(10);
        server.kill();
        cluster.leader().kill();
        for moment in ["waiting", "later"] {
            sleep(35);
            dump::agency(cluster, #{ output: `${moment}.zip` });
        }
    "#;
    agencysh_in(&folder, &["--simulated=3,3,1", "--seed=1", "eval", code]);

    let status = |dump| agencysh_in(&folder, &["status", dump]).stdout;
    let waiting = status("waiting.zip");
    assert_contains(&waiting, "supervision  waiting after an election");
    assert!(!waiting.contains("shard failover"), "{waiting}");
    assert_contains(&status("later.zip"), "supervision  running");
}

#[test]
fn a_complete_log_needs_no_tree() {
    let folder = Folder::new();
    let entry = |index: u64| json!({"_key": index.to_string(), "request": {"/arango/Plan/Version": index}});
    let complete = folder.file("complete.json", json!([entry(0), entry(1), entry(2)]).to_string());
    let compacted = folder.file("compacted.json", json!([entry(7)]).to_string());

    assert_eq!(agencysh(&["get", "Plan/Version", "--dump", &complete]).stdout, "2\n");
    assert_eq!(agencysh(&["status", &complete]).code, Some(5));
    assert_eq!(agencysh(&["status", &compacted]).code, Some(2));
}
