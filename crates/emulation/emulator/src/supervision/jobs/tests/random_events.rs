//! Random events: all jobs end and release their locks.

use std::collections::{BTreeMap, BTreeSet};

use agencysh_model::paths;
use agencysh_store::Value;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use serde_json::{Value as Json, json};

use crate::supervision::tests::SimulatedCluster;

const SERVERS: [&str; 5] = ["PRMR-a", "PRMR-b", "PRMR-c", "PRMR-d", "PRMR-e"];
const LOGS: u64 = 6;
const SHARDS: i32 = 3;

/// A cluster with logs, and with shards without logs.
fn random_cluster(random: &mut StdRng) -> SimulatedCluster {
    let mut cluster = SimulatedCluster::with_servers(SERVERS.len(), 1);
    for id in 0..LOGS {
        let servers: Vec<&str> = SERVERS.sample(random, 3).copied().collect();
        cluster.create_log(id, servers[0], &servers);
    }

    let shards: serde_json::Map<String, Json> = (0..SHARDS)
        .map(|n| {
            let servers: Vec<&str> = SERVERS.sample(random, 2).copied().collect();
            (format!("s{n}"), json!(servers))
        })
        .collect();
    cluster.agency.set(
        "/arango/Plan/Collections/_system/5",
        json!({"id": "5", "replicationFactor": 2, "shards": shards}),
    );
    cluster.run(2.0);
    cluster
}

/// Executes the Plan of all shards on the running servers.
fn execute_plan(cluster: &mut SimulatedCluster, suspended: &BTreeSet<&str>) {
    for n in 0..SHARDS {
        let path = format!("/arango/Plan/Collections/_system/5/shards/s{n}");
        let Some(Json::Array(planned)) = cluster.agency.get(&path) else {
            continue;
        };
        let is_silent = |server: &Json| suspended.contains(server.as_str().unwrap_or_default().trim_start_matches('_'));

        // The leader reports.
        if planned.first().is_some_and(|leader| !is_silent(leader)) {
            let servers: Vec<_> = planned.into_iter().filter(|server| !is_silent(server)).collect();
            cluster.agency.set(
                &format!("/arango/Current/Collections/_system/5/s{n}"),
                json!({"servers": servers}),
            );
        }
    }
}

fn create_job(cluster: &mut SimulatedCluster, last_id: &mut u64, mut job: Json) {
    *last_id += 1;
    job["jobId"] = json!(last_id.to_string());
    job["creator"] = json!("CRDN-a");
    cluster.agency.set(&format!("/arango/Target/ToDo/{last_id}"), job);
}

/// Executes a random event.
fn random_event(
    cluster: &mut SimulatedCluster,
    suspended: &mut BTreeSet<&'static str>,
    last_job: &mut u64,
    random: &mut StdRng,
) {
    let server = *SERVERS.choose(random).unwrap();
    let destination = *SERVERS.choose(random).unwrap();

    match random.random_range(0..14) {
        0 | 1 if suspended.len() < 2 => {
            suspended.insert(server);
            cluster.suspend(server);
        }
        2 | 3 => {
            suspended.remove(server);
            cluster.resume(server);
        }
        4 => {
            suspended.remove(server);
            cluster.register(server);
        }
        5 => create_job(cluster, last_job, json!({"type": "resignLeadership", "server": server})),
        6 => create_job(cluster, last_job, json!({"type": "cleanOutServer", "server": server})),
        7 => cluster.agency.set("/arango/Target/CleanedServers", json!([])),
        8 => {
            let operation = ["set-leader", "add-participant", "remove-participant"];
            let operation = operation.choose(random).unwrap();
            create_job(
                cluster,
                last_job,
                json!({"type": "reconfigureReplicatedLog", "database": "d",
                    "logId": random.random_range(0..=LOGS),
                    "operations": [{"operation": operation, "participant": server}]}),
            );
        }
        // Such a move would never end.
        9 | 10 if server == destination => {}
        9 | 10 => create_job(
            cluster,
            last_job,
            json!({"type": "moveShard", "database": "_system", "collection": "5",
                "shard": format!("s{}", random.random_range(0..SHARDS)), "fromServer": server,
                "toServer": destination, "isLeader": random.random::<bool>(),
                "remainsFollower": random.random::<bool>(), "tryUndo": random.random::<bool>()}),
        ),
        11 => {
            let tree = cluster.agency.tree();
            let pending: Vec<_> = tree
                .children("/arango/Target/Pending")
                .map(|(id, _)| id.to_owned())
                .collect();
            if let Some(id) = pending.choose(random) {
                cluster
                    .agency
                    .set(&format!("/arango/Target/Pending/{id}/abort"), json!(true));
            }
        }
        12 => cluster.agency.new_leader(),
        _ => {}
    }
}

/// Checks the invariants after a round.
fn check(cluster: &SimulatedCluster, reboot_ids: &mut BTreeMap<&str, u64>) {
    let tree = cluster.agency.tree();
    let mut seen = BTreeSet::new();
    for state in ["ToDo", "Pending", "Finished", "Failed"] {
        for (id, _) in tree.children(&format!("/arango/Target/{state}")) {
            assert!(seen.insert(id.to_owned()), "{id} has two states");
        }
    }

    for table in ["DBServers", "Shards"] {
        for (name, lock) in tree.children(&format!("/arango/Supervision/{table}")) {
            let holders = match lock {
                Value::String(holder) => vec![holder.to_string()],
                lock => lock
                    .as_array()
                    .unwrap()
                    .iter()
                    .map(|holder| holder.as_str().unwrap().to_owned())
                    .collect(),
            };
            assert!(!holders.is_empty());
            for holder in holders {
                assert!(tree.has(&paths::job("Pending", &holder)), "{name} is held by {holder}");
            }
        }
    }

    for server in SERVERS {
        let now = cluster.reboot_id(server);
        let before = reboot_ids.insert(server, now);
        assert!(before.is_none_or(|before| before <= now), "{server}: {before:?} {now}");
        if tree.has(&format!("/arango/Target/FailedServers/{server}")) {
            assert_ne!(cluster.status(server), "GOOD", "{server} counts as failed");
        }
    }

    for n in 0..SHARDS {
        let planned = tree.strings(&format!("/arango/Plan/Collections/_system/5/shards/s{n}"));
        let planned: Vec<_> = planned.map(|server| server.trim_start_matches('_')).collect();
        let distinct: BTreeSet<_> = planned.iter().collect();
        assert!(
            !planned.is_empty() && distinct.len() == planned.len(),
            "s{n}: {planned:?}"
        );
    }
}

/// Alternates between rounds and DB-servers, and checks the invariants after each round.
fn run_rounds(
    cluster: &mut SimulatedCluster,
    suspended: &BTreeSet<&str>,
    reboot_ids: &mut BTreeMap<&str, u64>,
    count: usize,
) {
    for _ in 0..count {
        execute_plan(cluster, suspended);
        cluster.run(0.5);
        check(cluster, reboot_ids);
    }
}

/// Spec: cluster-model.md §7.1
#[test]
fn jobs_end_and_release_their_locks_after_random_events() {
    let mut ends: BTreeSet<(String, &str)> = BTreeSet::new();
    for seed in agencysh_test_setup::seeds(3) {
        let mut random = StdRng::seed_from_u64(seed);
        let mut cluster = random_cluster(&mut random);
        let mut suspended = BTreeSet::new();
        let mut last_job = 1_000_000;
        let mut reboot_ids = BTreeMap::new();

        for _ in 0..60 {
            random_event(&mut cluster, &mut suspended, &mut last_job, &mut random);
            let count = random.random_range(0..12);
            run_rounds(&mut cluster, &suspended, &mut reboot_ids, count);
        }

        // All servers recover, and all jobs become possible.
        for server in SERVERS {
            cluster.resume(server);
        }

        for id in 0..LOGS {
            let log = paths::target_log("d", id);
            let participants: serde_json::Map<String, Json> =
                SERVERS.iter().map(|server| ((*server).to_owned(), json!({}))).collect();
            cluster
                .agency
                .set(&format!("{log}/participants"), Json::Object(participants));
        }

        cluster.agency.set("/arango/Target/CleanedServers", json!([]));
        run_rounds(&mut cluster, &BTreeSet::new(), &mut reboot_ids, 240);

        let get = |path: &str| cluster.agency.get(&format!("/arango/{path}"));
        for path in [
            "Target/ToDo",
            "Target/Pending",
            "Supervision/DBServers",
            "Supervision/Shards",
            "Target/FailedServers",
        ] {
            assert_eq!(get(path), Some(json!({})), "seed {seed}: {path}");
        }

        assert_eq!(get("Target/ToBeCleanedServers"), Some(json!([])), "seed {seed}");
        for server in SERVERS {
            assert_eq!(cluster.status(server), "GOOD", "seed {seed}: {server}");
        }

        for n in 0..SHARDS {
            let planned = get(&format!("Plan/Collections/_system/5/shards/s{n}")).unwrap();
            let planned = planned.as_array().unwrap().clone();
            assert_eq!(planned.len(), 2, "seed {seed}: s{n} {planned:?}");
            assert!(
                !planned[0].as_str().unwrap().starts_with('_'),
                "seed {seed}: {planned:?}"
            );
        }

        let tree = cluster.agency.tree();
        for state in ["Finished", "Failed"] {
            for (_, job) in tree.children(&format!("/arango/Target/{state}")) {
                let kind = Json::from(job)["type"].as_str().unwrap().to_owned();
                ends.insert((kind, state));
            }
        }
    }

    // Each type has succeeded and failed.
    for kind in [
        "cleanOutServer",
        "moveShard",
        "reconfigureReplicatedLog",
        "resignLeadership",
    ] {
        for state in ["Finished", "Failed"] {
            assert!(ends.contains(&(kind.to_owned(), state)), "{kind} {state}: {ends:?}");
        }
    }

    for kind in ["failedServer", "failedLeader", "failedFollower"] {
        assert!(ends.contains(&(kind.to_owned(), "Finished")), "{kind}: {ends:?}");
    }
}
