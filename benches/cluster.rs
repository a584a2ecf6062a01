//! An embedded cluster: its start, the creation of replicated logs, and the failure of a server that is leader of some.
//!
//! `cargo bench --bench cluster [-- LOGS]` prints seconds; 1000 logs by default.

#![allow(
    clippy::unwrap_used,
    clippy::print_stdout,
    reason = "a benchmark prints, and fails by panicking"
)]

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use agencysh::client::Transaction;
use agencysh::cluster::{BackendKind, LaunchOptions, Role};
use agencysh::{AgencyClient, Cluster};
use serde_json::{Value, json};

mod common;

const SERVERS: usize = 6;
const PARTICIPANTS: usize = 3;
const STARTS: usize = 5;
const GRACE: f64 = 5.0;
const TIMEOUT: Duration = Duration::from_secs(300);

fn main() {
    let logs = common::number_argument(1000);
    start();
    let options = LaunchOptions {
        supervision_ok_threshold: Some(GRACE / 2.0),
        supervision_grace_period: Some(GRACE),
        ..LaunchOptions::new(BackendKind::Embedded, 3, SERVERS, 0)
    };
    let cluster = Cluster::launch(options).unwrap();
    let client = cluster.agency().unwrap();
    let servers = cluster.servers_with(Role::DbServer).unwrap();
    let servers: Vec<String> = servers.into_iter().map(|server| server.id.unwrap()).collect();
    create(&client, &servers, logs);
    let server = servers[0].clone();
    let plan = client.get("Plan/ReplicatedLogs/d").unwrap().unwrap();
    let affected: BTreeSet<String> = plan
        .as_object()
        .unwrap()
        .iter()
        .filter(|(_, log)| leader(log) == Some(&*server))
        .map(|(id, _)| id.clone())
        .collect();
    let began = Instant::now();
    cluster.suspend(&server).unwrap();
    wait_for_leaders(&client, affected.len(), |id, log| {
        affected.contains(id) && leader(log) != Some(&*server)
    });
    let elapsed = began.elapsed().as_secs_f64();
    println!(
        "the leader of {} logs is suspended: all have another leader after {elapsed:.2} s, {:.2} s after the grace period",
        affected.len(),
        elapsed - GRACE
    );
}

fn leader(plan: &Value) -> Option<&str> {
    plan["currentTerm"]["leader"]["serverId"].as_str()
}

fn start() {
    let options = || LaunchOptions::new(BackendKind::Embedded, 3, 3, 1);
    let times = common::sorted(STARTS, |_| common::seconds(|| Cluster::launch(options()).unwrap()));
    println!(
        "3 agents, 3 DB-servers, 1 coordinator: ready after {:.2} s (median of {STARTS})",
        times[STARTS / 2]
    );
}

fn wait(client: &AgencyClient, path: &str, is_reached: impl Fn(&Value) -> bool) {
    let began = Instant::now();
    while !is_reached(&client.get(path).unwrap().unwrap_or_default()) {
        assert!(began.elapsed() < TIMEOUT, "timeout while waiting for {path}");
        std::thread::sleep(Duration::from_millis(50));
    }
}

/// Waits until `count` of the selected logs have an established leader.
fn wait_for_leaders(client: &AgencyClient, count: usize, is_selected: impl Fn(&str, &Value) -> bool) {
    let began = Instant::now();
    loop {
        let tree = client
            .read(&["Plan/ReplicatedLogs/d", "Current/ReplicatedLogs/d"])
            .unwrap();
        let part = |part: &str| &tree["arango"][part]["ReplicatedLogs"]["d"];
        let plan = part("Plan").as_object();
        let established = plan.into_iter().flatten().filter(|(id, log)| {
            let current = &part("Current")[id.as_str()]["leader"];
            is_selected(id, log)
                && current["leadershipEstablished"] == true
                && current["term"] == log["currentTerm"]["term"]
                && current["serverId"].as_str() == leader(log)
        });
        let established = established.count();
        if established == count {
            return;
        }
        assert!(began.elapsed() < TIMEOUT, "{established} of {count} have a leader");
        std::thread::sleep(Duration::from_millis(50));
    }
}

fn create(client: &AgencyClient, servers: &[String], logs: usize) {
    let database = json!({ "name": "d", "id": "77", "replicationVersion": "2" });
    let database = Transaction::new(json!({
        "/arango/Plan/Databases/d": { "op": "set", "new": database },
        "/arango/Plan/Version": { "op": "increment" },
    }));
    client.write(&[database]).unwrap();
    let began = Instant::now();
    let all: Vec<Transaction> = (0..logs)
        .map(|n| {
            let id = 10_000 + n;
            let participants: serde_json::Map<String, Value> = (0..PARTICIPANTS)
                .map(|k| (servers[(n + k) % servers.len()].clone(), json!({})))
                .collect();
            let target = json!({
                "id": id, "version": 1, "participants": participants,
                "config": { "writeConcern": 2, "softWriteConcern": 3, "waitForSync": false },
                "properties": { "implementation": { "type": "black-hole", "parameters": {} } },
            });
            Transaction::new(json!({
                format!("/arango/Target/ReplicatedLogs/d/{id}"): { "op": "set", "new": target },
            }))
        })
        .collect();
    for transactions in all.chunks(100) {
        assert!(client.write(transactions).unwrap().all_applied());
    }
    wait_for_leaders(client, logs, |_, _| true);
    println!(
        "{logs} logs of {PARTICIPANTS} participants over {SERVERS} servers: all have a leader after {:.2} s",
        began.elapsed().as_secs_f64()
    );
    wait(client, "Current/ReplicatedLogs/d", |current| {
        let logs_now = current.as_object().into_iter().flat_map(|logs| logs.values());
        logs_now.filter(|log| log["supervision"]["targetVersion"] == 1).count() == logs
    });
    println!("... and match Target after {:.2} s", began.elapsed().as_secs_f64());
}
