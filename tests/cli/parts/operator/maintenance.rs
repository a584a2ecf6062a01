//! The commands that change a cluster: their common protocol, and each on emulated servers.

use std::io::{BufRead, BufReader, Write};
use std::process::Stdio;

use agencysh::Role;
use agencysh_client::AgencyClient;
use agencysh_cluster::LaunchOptions;
use serde_json::{Value, json};

use crate::support::{Folder, ProgramOutput, assert_exit, output_of, program};
use crate::wait::wait_until;

struct Cluster {
    servers: agencysh_cluster::Cluster,
    client: AgencyClient,
    /// The working directory, for undo files.
    folder: Folder,
}

impl Cluster {
    /// Starts a cluster in which no server fails, and waits until it is healthy.
    fn start(dbservers: usize) -> Self {
        let options = LaunchOptions {
            // No test reaches these thresholds, so a stopped or slow server stays GOOD.
            supervision: true,
            supervision_ok_threshold: Some(600.0),
            supervision_grace_period: Some(1200.0),
            supervision_frequency: Some(0.1),
            ..LaunchOptions::embedded(1, dbservers, dbservers.min(1))
        };
        let servers = agencysh::unstable::launch_cluster(options).unwrap();
        let client = servers.agency().unwrap();

        let cluster = Self {
            servers,
            client,
            folder: Folder::new(),
        };
        cluster.wait_until_healthy();
        cluster
    }

    /// An agency whose supervision leaves the tree alone, with the shard s11 on A, which is FAILED, and on B.
    fn with_failed_leader() -> Self {
        let cluster = Self::start(0);
        cluster.done("maintenance on --yes");
        let health = json!({"PRMR-A": {"Status": "FAILED"}, "PRMR-B": {"Status": "GOOD"},
            "PRMR-C": {"Status": "FAILED"}});
        let report = json!({"servers": ["PRMR-A"], "failoverCandidates": ["PRMR-A", "PRMR-B"]});
        cluster.set("Supervision/Health", health);
        cluster.set(
            "Plan/DBServers",
            json!({"PRMR-A": "none", "PRMR-B": "none", "PRMR-C": "none"}),
        );
        cluster.set(
            "Plan/Collections/d/10",
            json!({"name": "c", "shards": {"s11": ["PRMR-A", "PRMR-B"]}}),
        );
        cluster.set("Current/Collections/d/10/s11", report);
        cluster
    }

    fn url(&self, server: &str) -> String {
        self.servers.find(server).unwrap().url
    }

    fn dbserver_ids(&self) -> Vec<String> {
        let servers = self.servers.servers_with(Role::DbServer).unwrap();
        servers.into_iter().filter_map(|server| server.id).collect()
    }

    fn wait_until_healthy(&self) {
        wait_until("a healthy cluster", || self.run("doctor").code == Some(0));
    }

    fn run(&self, words: &str) -> ProgramOutput {
        let mut command = program();
        command.args(["--endpoint", &self.url("agent1")]).args(words.split(' '));
        output_of(command.current_dir(self.folder.path()))
    }

    /// Runs a command that must succeed, and returns its output.
    #[track_caller]
    fn done(&self, words: &str) -> String {
        let result = self.run(words);
        assert_eq!(result.code, Some(0), "{words}: {result:?}");
        result.stdout
    }

    /// Runs a command, does something while it asks, and answers yes; returns its exit code.
    fn agree_after(&self, words: &str, meanwhile: impl FnOnce()) -> Option<i32> {
        let mut command = std::process::Command::new(program().get_program());
        command.args(["--endpoint", &self.url("agent1")]).args(words.split(' '));
        command
            .current_dir(self.folder.path())
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::piped());
        let mut child = command.spawn().unwrap();
        let mut lines = BufReader::new(child.stderr.take().unwrap()).lines();
        assert!(lines.any(|line| line.unwrap() == "Apply this? [y/N]"));

        meanwhile();
        child.stdin.take().unwrap().write_all(b"y\n").unwrap();
        child.wait().unwrap().code()
    }

    fn create_collection(&self, name: &str, shards: u32, factor: u32) {
        let body = format!("#{{ name: \"{name}\", numberOfShards: {shards}, replicationFactor: {factor} }}");
        let create = format!("arango::post(\"/_api/collection\", {body})");
        let created = output_of(program().args(["--endpoint", &self.url("coordinator1"), "eval", &create]));
        assert_eq!(created.code, Some(0), "{created:?}");
    }

    fn get(&self, path: &str) -> Value {
        self.client.get(path).unwrap().unwrap_or_default()
    }

    fn set(&self, path: &str, value: Value) {
        self.client.set(path, value).unwrap();
    }

    /// The numbers of shards that each DB-server leads, and has in all, by the numbers in their short names.
    fn replicas(&self) -> Vec<(u64, u64)> {
        let mut rows: Vec<Value> = serde_json::from_str(&self.done("servers --role dbserver --json")).unwrap();
        rows.sort_by_key(|row| row["name"].to_string());
        let count = |row: &Value, key: &str| row["shards"][key].as_u64().unwrap();
        rows.iter()
            .map(|row| (count(row, "led"), count(row, "led") + count(row, "followed")))
            .collect()
    }

    fn has_file(&self, name: &str) -> bool {
        self.folder.path().join(name).exists()
    }
}

/// The planned servers of the shard of [`Cluster::with_failed_leader`].
const S11: &str = "Plan/Collections/d/10/shards/s11";

#[test]
fn nothing_is_written_or_reported_as_done_without_consent() {
    let cluster = Cluster::with_failed_leader();
    let before = cluster.get("/arango");
    std::fs::write(cluster.folder.path().join("taken.json"), "[]").unwrap();

    for (words, code) in [
        ("server remove PRMR-C --dry-run --undo undo.json", 0),
        ("server remove PRMR-C --undo undo.json", 1),
        ("server remove PRMR-C --yes --undo taken.json", 2),
        ("server remove PRMR-C --yes --undo no/such/folder.json", 2),
        ("server remove PRMR-C --yes --undo undo.json --read-only", 1),
        ("server remove PRMR-A --yes", 1),
        ("server remove PRMR-Z --yes", 2),
    ] {
        let result = cluster.run(words);
        assert_eq!(result.code, Some(code), "{words}: {result:?}");
        assert!(
            result
                .stdout
                .lines()
                .all(|line| ["would ", "will ", " "].iter().any(|start| line.starts_with(start))),
            "{result:?}"
        );
        assert!(
            cluster.get("/arango") == before && !cluster.has_file("undo.json"),
            "{words}"
        );
    }
}

#[test]
fn a_change_is_undone_only_in_its_own_cluster() {
    let cluster = Cluster::with_failed_leader();
    let output = cluster.done("server remove PRMR-C --yes --undo undo.json");
    assert!(!output.contains("would"), "{output}");
    assert!(output.starts_with("will remove PRMR-C from the cluster\n"), "{output}");
    assert!(output.ends_with("\nremoved PRMR-C from the cluster\n"), "{output}");
    cluster.done("set Target/Note 1 --undo note.json");

    let id = cluster.get("Cluster");
    cluster.set("Cluster", json!("another"));
    assert_eq!(
        ["undo", "note"].map(|file| cluster.run(&format!("txn {file}.json")).code),
        [Some(6), Some(6)]
    );
    cluster.set("Cluster", id);
    cluster.done("txn undo.json");
    assert_eq!(cluster.get("Plan/DBServers/PRMR-C"), "none");
}

#[test]
fn a_follower_that_drops_out_during_the_question_is_not_promoted() {
    let cluster = Cluster::with_failed_leader();
    let candidates = "Current/Collections/d/10/s11/failoverCandidates";
    assert_eq!(
        cluster.agree_after("shard failover s11", || cluster.set(candidates, json!(["PRMR-A"]))),
        Some(6)
    );
    assert_eq!(cluster.get(S11), json!(["PRMR-A", "PRMR-B"]));

    assert_eq!(
        cluster.done("shard failover"),
        "s11 of d/c: leader PRMR-A (FAILED); followers: PRMR-B; with all writes: none\n"
    );
    let preview: Value = serde_json::from_str(&cluster.done("shard failover s11 PRMR-B --dry-run --json")).unwrap();
    assert!(preview["applied"] == false && preview["warnings"][0].as_str().unwrap().starts_with("DATA MAY BE LOST"));

    assert_eq!(
        cluster.agree_after("shard failover s11 PRMR-B --undo undo.json", || ()),
        Some(0)
    );
    assert!(cluster.get(S11) == json!(["PRMR-B", "PRMR-A"]) && !cluster.has_file("undo.json"));
}

#[test]
fn a_resignation_waits_for_a_queued_clean_out_and_for_no_other_job() {
    let cluster = Cluster::start(3);
    let ids = cluster.dbserver_ids();
    let resign = format!("server resign {}", ids[1]);
    let queue = |id: &str, kind: &str| {
        let job = json!({"type": kind, "jobId": id, "creator": "test", "server": ids[0]});
        cluster.set(&format!("Target/ToDo/{id}"), job);
    };
    // A job stays in ToDo for ever if its type is unknown, and otherwise while its server is locked.
    assert_eq!(cluster.agree_after(&resign, || queue("6", "unknown")), Some(0));
    cluster.set(&format!("Supervision/DBServers/{}", ids[0]), json!("1"));

    let awaited = "until job 7 (cleanOutServer of DBServer0001) has started";
    let overtaken = cluster.agree_after(&format!("{resign} --timeout 2"), || queue("7", "cleanOutServer"));
    assert_eq!(overtaken, Some(1));
    assert_exit(&cluster.run(&format!("{resign} --yes --timeout 2")), 1, awaited);
    assert!(cluster.done(&format!("{resign} --dry-run")).contains(awaited));

    cluster.done("maintenance on --yes");
    assert_exit(&cluster.run(&format!("{resign} --dry-run")), 1, "is in maintenance");
}

#[test]
fn a_clean_out_waits_for_the_end_of_a_running_one() {
    let cluster = Cluster::start(3);
    let ids = cluster.dbserver_ids();
    let clean_out = format!("server clean-out {}", ids[1]);
    let start_another = || {
        // A job runs for as long as it has an open part, and a part of an unknown type never starts.
        let part = json!({"type": "unknown", "jobId": "7-0", "creator": "7"});
        cluster.set("Target/ToDo/7-0", part);
        let job = json!({"type": "cleanOutServer", "jobId": "7", "creator": "test", "server": ids[0]});
        cluster.set("Target/Pending/7", job);
    };

    let awaited = "until job 7 (cleanOutServer of DBServer0001) has finished";
    let overtaken = cluster.agree_after(&format!("{clean_out} --timeout 2"), start_another);
    assert_eq!(overtaken, Some(1));
    assert_exit(&cluster.run(&format!("{clean_out} --yes --timeout 2")), 1, awaited);
    assert!(cluster.done(&format!("{clean_out} --dry-run")).contains(awaited));
}

#[test]
fn servers_are_emptied_and_filled_again() {
    let cluster = Cluster::start(3);
    cluster.create_collection("a", 12, 2);

    assert!(
        cluster
            .done("server resign DBServer0001 --yes")
            .ends_with("moved the leaderships of DBServer0001 to its followers\n")
    );
    assert_eq!(cluster.replicas()[0].0, 0);
    cluster.done("server clean-out DBServer0001 --yes");
    assert_eq!(cluster.replicas()[0], (0, 0));
    assert!(
        cluster
            .run("server clean-out DBServer0002 --yes")
            .stderr
            .contains("1 usable DB-server would remain")
    );

    cluster.set("Target/CleanedServers", json!([]));
    cluster.done("shard rebalance --parallel 3 --yes");
    let mut totals: Vec<u64> = cluster.replicas().iter().map(|(_, all)| *all).collect();
    totals.sort_unstable();
    // Each server has 8 replicas of the collection. The twelve system collections move as one.
    assert_eq!(totals, [8, 20, 20]);
    // Only now can the new replicas take over leaderships.
    cluster.done("shard rebalance --parallel 8 --yes");
    assert!(cluster.replicas().iter().all(|(led, _)| *led > 0));
    assert!(
        cluster
            .done("shard rebalance")
            .ends_with("no move that is possible now improves the balance\n")
    );
}

#[test]
fn an_interrupted_move_is_resumed_or_aborted() {
    let cluster = Cluster::start(3);
    let shard = cluster.done("eval model::read(agency::current()).shards()[0] --json");
    let shard: Value = serde_json::from_str(&shard).unwrap();
    let [name, from] = ["name", "leader"].map(|key| shard[key].as_str().unwrap());
    let to = cluster
        .dbserver_ids()
        .into_iter()
        .find(|id| !shard["planned"].as_array().unwrap().contains(&json!(id)))
        .unwrap();
    let words = format!("shard move {name} {from} {to} --yes");

    // In maintenance the job stays queued, so that the deadline ends the command.
    cluster.done("maintenance on --yes");
    wait_until("a queued job", || {
        cluster
            .run(&format!("{words} --deadline 0.5"))
            .stdout
            .contains("is already doing this")
    });
    let queued = cluster.get("Target/ToDo");
    let [job] = &Vec::from_iter(queued.as_object().unwrap().keys())[..] else {
        panic!("{queued}")
    };

    wait_until("the request to abort", || {
        cluster.run(&format!("shard move --abort {job} --yes --deadline 0.5"));
        cluster.get(&format!("Target/ToDo/{job}/abort")) == true
    });
    cluster.done("maintenance off --yes");
    wait_until("the end of the job", || {
        cluster.get(&format!("Target/Failed/{job}")).is_object()
    });

    assert!(cluster.done(&words).contains("\nmoved "));
    assert!(
        cluster
            .done("eval model::read(agency::current()).shards()[0].leader")
            .starts_with(&to)
    );
}

#[test]
fn maintenance_is_reported_as_done_when_the_supervision_has_acted() {
    let cluster = Cluster::start(2);
    assert!(
        cluster
            .done("can-restart DBServer0001")
            .ends_with("DBServer0001 can restart\n")
    );

    cluster.done("server maintenance DBServer0001 on --for 600 --yes");
    assert_eq!(
        cluster.get("Current/MaintenanceDBServers").as_object().unwrap().len(),
        1
    );
    assert_eq!(cluster.run("can-restart DBServer0001 DBServer0002").code, Some(5));
    cluster.done("server maintenance DBServer0001 off --yes");
    assert_eq!(cluster.get("Current/MaintenanceDBServers"), json!({}));

    cluster.done("maintenance on --yes");
    assert_eq!(cluster.get("Supervision/State/Mode"), "Maintenance");
    let delayed = cluster.done("server maintenance DBServer0001 on --yes");
    assert!(delayed.contains("takes effect only after"), "{delayed}");
    cluster.done("maintenance off --yes");
    assert_eq!(cluster.get("Supervision/State/Mode"), "Normal");
    assert_eq!(cluster.done("maintenance off --yes"), "nothing to change\n");
}

#[test]
fn can_restart_asks_the_servers_instead_of_their_health_records() {
    let cluster = Cluster::start(2);
    let ids = cluster.dbserver_ids();
    cluster.servers.suspend(&ids[0]).unwrap();
    assert_eq!(cluster.get(&format!("Supervision/Health/{}/Status", ids[0])), "GOOD");

    let other = cluster.run(&format!("can-restart {}", ids[1]));
    assert_exit(&other, 5, "does not respond");
    let itself = cluster.run(&format!("can-restart {}", ids[0]));
    assert!(
        itself.code == Some(5) && itself.stdout.starts_with("cannot assess"),
        "{itself:?}"
    );
}

#[test]
fn the_write_concern_reaches_the_collections() {
    let cluster = Cluster::start(2);
    cluster.create_collection("a", 1, 2);
    cluster.done("collection set _system --collection a --write-concern 2 --wait-for-sync true --yes");

    let collections = cluster.get("Plan/Collections/_system");
    let changed = collections
        .as_object()
        .unwrap()
        .values()
        .filter(|collection| collection["writeConcern"] == 2 && collection["waitForSync"] == true);
    assert_eq!(changed.map(|collection| &collection["name"]).collect::<Vec<_>>(), ["a"]);

    assert!(
        cluster
            .run("can-restart DBServer0001")
            .stdout
            .contains("_system/a has writeConcern 2")
    );
}

#[test]
fn the_examples_of_the_model_run() {
    let example = |name: &str| format!("run {}/scripts/examples/{name}.rhai", env!("CARGO_MANIFEST_DIR"));
    let cluster = Cluster::start(2);
    assert_eq!(cluster.done(&example("health_check")), "OK\n");
    assert_eq!(cluster.done(&example("shards_at_risk")), "every shard can fail over\n");

    cluster.create_collection("single", 1, 1);
    assert!(cluster.done(&example("shards_at_risk")).contains("_system/single"));
    cluster.set("Readonly", json!(true));
    let critical = cluster.run(&example("health_check"));
    assert_eq!(
        critical.stdout,
        "CRITICAL: no data can be written: the cluster is in read-only mode\n"
    );
    assert_eq!(critical.code, Some(2));
}

#[test]
fn a_follower_that_has_missed_a_write_is_found_and_replaced() {
    let cluster = Cluster::start(2);
    cluster.create_collection("orders", 1, 2);
    cluster.wait_until_healthy();
    let compare = "shards --collection orders --checksums";
    let rows: Value = serde_json::from_str(&cluster.done(&format!("{compare} --json"))).unwrap();
    assert_eq!(rows[0]["checksums"]["verdict"], "equal");
    let follower = rows[0]["checksums"]["replicas"][1]["server"].as_str().unwrap();
    let resync = format!("shard resync {} {follower}", rows[0]["name"].as_str().unwrap());
    assert_eq!(cluster.run(&format!("{resync} --yes")).code, Some(1));

    let code = r#"let orders = db::collection("orders");
        orders.shards()[0].leader().fail_at("replicateOperations::skip");
        orders.insert(#{})"#;
    let lose_write = || {
        let written = output_of(program().args(["--endpoint", &cluster.url("coordinator1"), "eval", code]));
        assert_eq!(written.code, Some(0), "{written:?}");
    };
    lose_write();

    let found = cluster.run(compare);
    assert!(found.code == Some(5) && found.stdout.contains(&resync), "{found:?}");
    let preview = cluster.done(&format!("{resync} --yes"));
    for part in ["1 document on the leader", "0 documents on", "the better copy"] {
        assert!(preview.contains(part), "{preview}");
    }
    assert!(cluster.run(compare).stdout.contains("equal"));

    // In maintenance mode no new follower is added, so there is nothing to compare.
    cluster.wait_until_healthy();
    lose_write();
    cluster.done("maintenance on --yes");
    assert_exit(&cluster.run(&format!("{resync} --yes")), 1, "no new follower");
}

#[test]
fn the_replicas_of_a_dump_cannot_be_compared() {
    let result = output_of(program().args(["shards", "dump.zip", "--checksums"]));
    assert_exit(&result, 2, "needs a running cluster");
}

#[test]
fn commands_and_scripts_make_the_same_decisions() {
    let changes = [
        (
            "shard move SHARD FIRST SECOND",
            r#"jobs::move_shard(cluster::current().shard("SHARD"), #{ to: "SECOND" })"#,
        ),
        ("server clean-out SECOND", r#"jobs::clean_out("SECOND")"#),
        ("server resign FIRST", r#"jobs::resign_leadership("FIRST")"#),
        (
            "server remove SECOND",
            r#"cluster::current().find("SECOND").remove(#{ timeout: 1 })"#,
        ),
        ("maintenance on", "servers::set_maintenance(true, #{ wait: false })"),
        ("maintenance off", "servers::set_maintenance(false, #{ wait: false })"),
        (
            "maintenance off --force",
            "servers::set_maintenance(false, #{ wait: false, force: true })",
        ),
    ];
    // For each state, the positions of the changes that it forbids.
    let states = [
        ("Test", json!(1), &[3][..]),
        ("Target/HotBackup/Create", json!("2999-01-01T00:00:00Z"), &[3, 4, 5]),
        ("Supervision/Health/FIRST/Status", json!("BAD"), &[0, 2, 3]),
        ("Supervision/Health/SECOND/Status", json!("FAILED"), &[0, 1]),
        ("Target/CleanedServers", json!(["SECOND"]), &[0, 1, 3]),
        ("Supervision/Shards/SHARD", json!("9001"), &[0, 3]),
    ];

    // Without a supervision, the tree changes only when this test writes it.
    let options = LaunchOptions {
        supervision: false,
        ..LaunchOptions::embedded(1, 0, 0)
    };
    let servers = agencysh::unstable::launch_cluster(options).unwrap();
    let client = servers.agency().unwrap();
    let folder = Folder::new();
    let cluster = Cluster {
        servers,
        client,
        folder,
    };

    let named = |text: &str| {
        text.replace("SHARD", "s11")
            .replace("FIRST", "PRMR-A")
            .replace("SECOND", "PRMR-B")
    };
    let for_all = |entry: Value| json!({"PRMR-A": entry, "PRMR-B": entry, "PRMR-C": entry});
    let tree = json!({
        "Plan": {
            "DBServers": for_all(json!("none")),
            "Databases": {"_system": {"name": "_system"}},
            "Collections": {"_system": {"10": {"name": "c", "replicationFactor": 1, "shards": {"s11": ["PRMR-A"]}}}},
        },
        "Current": {
            "ServersRegistered": for_all(json!({"endpoint": "tcp://127.0.0.1:1"})),
            "Collections": {"_system": {"10": {"s11": {"servers": ["PRMR-A"]}}}},
        },
        "Supervision": {"Health": for_all(json!({"Status": "GOOD"}))},
        "Sync": {"LatestID": 100},
    });

    for (path, value, refused) in states {
        for (position, (command, script)) in changes.into_iter().enumerate() {
            cluster.set("/arango", tree.clone());
            cluster.set(&named(path), serde_json::from_str(&named(&value.to_string())).unwrap());

            let by_command = cluster.run(&named(&format!("{command} --dry-run")));
            let by_script = output_of(program().args(["--endpoint", &cluster.url("agent1"), "eval", &named(script)]));
            for result in [by_command, by_script] {
                let is_refused = result.stderr.contains("nothing is changed: ");
                let decision = (is_refused, result.code == Some(0));
                let expected = refused.contains(&position);
                assert_eq!(decision, (expected, !expected), "{command} with {path}: {result:?}");
            }
        }
    }
}
