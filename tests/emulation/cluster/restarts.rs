//! Whenever `can-restart` says yes in a random cluster, the servers can be suspended, and all shards and logs that had
//! a leader get one again. `AGENCYSH_TEST_SEED` is the first seed, `AGENCYSH_TEST_RUNS` the number of clusters.

use agencysh_cluster::LaunchOptions;
use agencysh_doctor::{Impact, RestartVerdict, can_restart, overview};
use agencysh_dump::source::Source;
use agencysh_test_setup::{DEFAULT_SEED, seed, seeds};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

use crate::cluster::support::TestCluster;
use crate::simulated;

const DBSERVERS: usize = 5;

/// Creates collections of both replication versions, groups of them, and logs.
fn populate(cluster: &TestCluster, random: &mut StdRng) {
    let servers = cluster.dbservers();
    for (number, database) in ["_system", "_system", "d"].into_iter().enumerate() {
        let factor = *[1, 2, 2, 3, 3, 3].choose(random).unwrap();
        let write_concern = random.random_range(1..=factor.min(2));
        let prototype = json!({"name": format!("c{number}"), "replicationFactor": factor,
            "writeConcern": write_concern});
        let clone = json!({"name": format!("like{number}"), "distributeShardsLike": format!("c{number}")});
        for body in [prototype, clone] {
            let response = cluster.send_to_coordinator("POST", &format!("/_db/{database}/_api/collection"), Some(body));
            assert_eq!(response.status, 200, "{response:?}");
        }
    }

    let number = random.random_range(2..=4);
    let participants: Vec<String> = servers.sample(random, number).cloned().collect();
    cluster.create_log(&participants, |target| {
        let write_concern = random.random_range(1..=number.min(3));
        target["config"] = json!({"writeConcern": write_concern, "waitForSync": random.random_bool(0.5)});
    });
}

/// Brings the cluster into a state in transition; returns the servers that are down.
fn disturb(cluster: &TestCluster, random: &mut StdRng) -> Vec<String> {
    let server = cluster.dbservers().choose(random).unwrap().clone();
    let set = |path: &str, value: Value| {
        cluster.client.set(path, value).unwrap();
    };
    let tree = cluster.tree();
    let collections = tree["Plan"]["Collections"]["_system"].as_object().unwrap().values();
    let shards: Vec<&String> = collections
        .flat_map(|collection| collection["shards"].as_object().unwrap().keys())
        .collect();

    match random.random_range(0..8) {
        0 => set("Supervision/Maintenance", json!("2999-01-01T00:00:00Z")),
        1 => set(
            &format!("Target/MaintenanceDBServers/{server}"),
            json!({"Until": "2999-01-01T00:00:00Z"}),
        ),
        2 => set(&format!("Supervision/DBServers/{server}"), json!("stale")),
        3 => set(
            &format!("Supervision/Shards/{}", shards.choose(random).unwrap()),
            json!("stale"),
        ),
        4 | 5 => {
            cluster.control.suspend(&server).unwrap();
            if random.random_bool(0.5) {
                cluster.wait_status(&server, "FAILED");
            }
            return vec![server];
        }
        _ => {}
    }
    Vec::new()
}

/// Database, id and entry of all collections or logs in Plan.
fn planned_entries<'a>(tree: &'a Value, parent: &str) -> Vec<(&'a String, &'a String, &'a Value)> {
    let mut entries = Vec::new();
    for (database, by_id) in tree["Plan"][parent].as_object().into_iter().flatten() {
        entries.extend(
            by_id
                .as_object()
                .unwrap()
                .iter()
                .map(|(id, entry)| (database, id, entry)),
        );
    }
    entries
}

/// The shards and logs whose planned leader is not down, and has taken over.
fn with_leader(tree: &Value, down: &[String]) -> Vec<String> {
    let is_running = |leader: &Value| leader.as_str().is_some_and(|id| !down.iter().any(|down| down == id));

    let mut led = Vec::new();
    for (database, id, collection) in planned_entries(tree, "Collections") {
        for (shard, servers) in collection["shards"].as_object().unwrap() {
            let reported = &tree["Current"]["Collections"][database][id][shard]["servers"][0];
            if is_running(&servers[0]) && *reported == servers[0] {
                led.push(shard.clone());
            }
        }
    }

    for (database, id, log) in planned_entries(tree, "ReplicatedLogs") {
        let term = &log["currentTerm"];
        let report = &tree["Current"]["ReplicatedLogs"][database][id]["leader"];
        let is_established = report["term"] == term["term"] && report["leadershipEstablished"] == true;
        if is_running(&term["leader"]["serverId"]) && is_established {
            led.push(format!("log {id}"));
        }
    }

    led
}

/// Returns the number of leaders that had to be replaced; `None` if no servers could restart.
fn run(seed: u64) -> Option<usize> {
    let random = &mut StdRng::seed_from_u64(seed);
    let cluster = TestCluster::start(LaunchOptions {
        seed: Some(seed),
        ..simulated::options(1, DBSERVERS, 1)
    });
    populate(&cluster, random);
    let mut down = disturb(&cluster, random);

    let snapshot = Source::Live(cluster.client.clone()).checked_snapshot().unwrap();
    let tree = Value::from(snapshot.tree.get("/arango").unwrap());
    let before = with_leader(&tree, &down);

    // Of the sets of one or two servers that may restart, take the one that leads most.
    let servers = cluster.dbservers();
    let running = || servers.iter().filter(|id| !down.contains(id));
    let sets = running().flat_map(|first| running().map(move |second| [first.clone(), second.clone()]));
    let allowed = sets.filter(|set| can_restart(&snapshot, &set.each_ref().map(|id| &**id)) == RestartVerdict::Yes);
    let restarting = allowed.min_by_key(|set| with_leader(&tree, set).len())?;

    for id in restarting {
        if !down.contains(&id) {
            cluster.control.suspend(&id).unwrap();
            down.push(id);
        }
    }

    cluster.wait_until(&format!("all leaders without {down:?}, seed {seed}"), |tree| {
        let after = with_leader(tree, &down);
        before.iter().all(|name| after.contains(name))
    });
    Some(before.len() - with_leader(&tree, &down).len())
}

#[test]
fn servers_that_can_restart_leave_no_shard_or_log_without_a_leader() {
    let replaced: Vec<Option<usize>> = seeds(3).map(run).collect();

    println!("leaders replaced in each cluster: {replaced:?}");
    assert!(
        seed() != DEFAULT_SEED || replaced.iter().flatten().any(|number| *number > 0),
        "no run had a failover"
    );
}

#[test]
fn a_death_during_maintenance_is_found_and_a_server_out_of_reach_is_not_taken_for_dead() {
    let cluster = TestCluster::with_members(3, 1);
    let client = &cluster.client;
    let servers = cluster.dbservers();
    let collection = json!({"name": "c", "numberOfShards": 3});
    cluster.send_to_coordinator("POST", "/_api/collection", Some(collection));
    client
        .set("Supervision/Maintenance", json!("2999-01-01T00:00:00Z"))
        .unwrap();
    let endpoint = format!("Current/ServersRegistered/{}/endpoint", servers[1]);
    client.set(&endpoint, json!("tcp://simulated.invalid:1")).unwrap();
    cluster.control.kill(&servers[0]).unwrap();

    for (is_forwarded, evidence) in [
        (false, "does not respond and sends no heartbeats"),
        (true, "sends no heartbeats"),
    ] {
        let mut snapshot = Source::Live(client.clone()).snapshot().unwrap();
        snapshot.agents.is_indirect = is_forwarded;
        assert!(client.check_servers(&mut snapshot).unwrap().is_empty());

        let found: Vec<_> = servers
            .iter()
            .map(|id| snapshot.tree.server(id).probe_failure())
            .collect();
        assert_eq!(found, [Some(evidence), None, None]);
        assert_eq!(overview(&snapshot, &[]).impact, Some(Impact::Unavailable));
    }
}
