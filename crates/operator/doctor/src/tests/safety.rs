//! The property of all repairs: in any state, and whatever happens between reading and writing, they lose nothing.
//!
//! The invariants are computed from the JSON, without the model, so that a wrong rule in it shows here.
//! `AGENCYSH_TEST_SEED` is the first seed, `AGENCYSH_TEST_RUNS` the number of runs.

use std::collections::{BTreeMap, BTreeSet};

use agencysh_model::repair::collection::Settings;
use agencysh_model::repair::{collection, rebalance, server, shard};
use agencysh_model::{Change, Snapshot, Transaction};
use rand::rngs::StdRng;
use rand::seq::{IndexedRandom, SliceRandom};
use rand::{RngExt, SeedableRng};
use serde_json::{Value as Json, json};

use super::{FUTURE, TestCluster, ids};
use crate::fix;

/// Collection 10 is a prototype; the others may be distributed like it. The server X has left the cluster.
const COLLECTIONS: [u32; 3] = [10, 20, 30];
const SERVERS: [&str; 5] = ["A", "B", "C", "D", "X"];

/// Random clusters, events and repairs.
struct Generator(StdRng);

impl Generator {
    fn chance(&mut self, probability: f64) -> bool {
        self.0.random_bool(probability)
    }

    fn one_of<T: Copy>(&mut self, all: &[T]) -> T {
        *all.choose(&mut self.0).unwrap()
    }

    fn servers(&mut self) -> String {
        let mut all = SERVERS;
        all.shuffle(&mut self.0);
        all[..self.0.random_range(1..=4)].concat()
    }

    /// Some of the servers, nearly always with the first.
    fn some_of(&mut self, servers: &str) -> String {
        let kept = servers
            .char_indices()
            .filter(|(at, _)| self.chance(if *at == 0 { 0.95 } else { 0.5 }));
        kept.map(|(_, letter)| letter).collect()
    }

    fn report(&mut self, cluster: &mut TestCluster, id: u32, planned: &str) {
        let known = if self.chance(0.1) {
            self.servers()
        } else {
            planned.to_owned()
        };
        let candidates = self.some_of(&known);
        let in_sync = if self.chance(0.1) {
            self.some_of(&known)
        } else {
            self.some_of(&candidates)
        };
        cluster.report(id, &in_sync, &candidates);
    }

    fn cluster(&mut self) -> TestCluster {
        let mut cluster = TestCluster::new();
        let shared = self.servers();
        for id in COLLECTIONS {
            let is_clone = id != 10 && self.chance(0.5);
            let planned = if id == 10 || is_clone && self.chance(0.9) {
                shared.clone()
            } else {
                self.servers()
            };
            if is_clone {
                cluster.clone_of_10(id, &planned)
            } else {
                cluster.collection(id, &planned)
            };
            self.report(&mut cluster, id, &planned);
        }

        if self.chance(0.4) && !shared.starts_with('X') {
            cluster.health(&shared[..1], "FAILED");
        }

        if self.chance(0.3) {
            let unused = SERVERS[..4]
                .iter()
                .find(|letter| COLLECTIONS.iter().all(|id| !cluster.planned(*id).contains(**letter)));
            cluster.health(unused.unwrap_or(&"D"), "FAILED");
        }

        for _ in 0..self.0.random_range(0..4) {
            self.event(&mut cluster);
        }
        cluster
    }

    /// Something that a server, the supervision or another operator does.
    fn event(&mut self, cluster: &mut TestCluster) {
        let id = self.one_of(&COLLECTIONS);
        let letter = self.one_of(&SERVERS[..4]);
        let plan = format!("Plan/Collections/d/{id}");
        let name = format!("s{}", id + 1);
        if !cluster.get(&format!("{plan}/shards/{name}")).is_array() {
            return;
        }
        let planned = cluster.planned(id).replace('_', "");
        let resigned: Vec<_> = ids(&planned)
            .iter()
            .enumerate()
            .map(|(at, id)| format!("{}{id}", ["_", ""][at.min(1)]))
            .collect();
        let job = json!({"type": "moveShard", "jobId": "7", "creator": "x", "database": "d",
            "collection": id.to_string(), "shard": name, "fromServer": "PRMR-A",
            "toServer": format!("PRMR-{}", self.one_of(&SERVERS))});

        let before = shards(cluster);
        let changes = match self.0.random_range(0..16) {
            0..=3 => return self.report(cluster, id, &planned),
            4 | 5 => {
                json!({format!("Supervision/Health/PRMR-{letter}/Status"): self.one_of(&["GOOD", "BAD", "FAILED"])})
            }
            6 => json!({"Target/Pending/7": job, format!("Supervision/Shards/{name}"): "7"}),
            7 => {
                json!({format!("Supervision/Shards/{name}"): "6", format!("Supervision/DBServers/PRMR-{letter}"): "6"})
            }
            8 => json!({format!("Current/MaintenanceDBServers/PRMR-{letter}/Until"): FUTURE}),
            9 => json!({format!("Current/Collections/d/{id}"): null}),
            10 => json!({format!("{plan}/isBuilding"): self.chance(0.7)}),
            11 => {
                json!({format!("{plan}/shards/{name}"): if self.chance(0.5) { resigned } else { ids(&self.servers()) }})
            }
            12 => {
                json!({format!("{plan}/{}", self.one_of(&["shardingStrategy", "indexes", "shards"])): null})
            }
            13 => json!({plan: null}),
            14 if self.chance(0.3) => {
                json!({"Plan/Databases/d": null, "Plan/Collections/d": null, "Plan/Analyzers/d": null})
            }
            _ => {
                let planned = if cluster.get("Plan/Collections/d/10/shards/s11").is_array() {
                    cluster.planned(10)
                } else {
                    self.servers()
                };
                let planned = planned.replace('_', "");
                self.report(cluster.clone_of_10(40, &planned), 40, &planned);
                json!({})
            }
        };

        // Planning a shard must raise the version, or no server notices. Scripts forget that for other changes.
        cluster.with(changes);
        let plans_shards = shards(cluster).iter().any(|(name, shard)| {
            !shard.planned.is_empty() && before.get(name).is_none_or(|old| old.planned != shard.planned)
        });
        if plans_shards || self.chance(0.1) {
            cluster.set("Plan/Version", json!(cluster.get("Plan/Version").as_u64().unwrap() + 1));
        }
    }

    /// Any repair that is not refused, with its name.
    fn repair(&mut self, snapshot: &Snapshot) -> Option<(&'static str, Change)> {
        let name = format!("s{}", self.one_of(&COLLECTIONS) + 1);
        let [first, second] = [0, 1].map(|_| format!("PRMR-{}", self.one_of(&SERVERS[..4])));
        let settings = Settings {
            write_concern: Some(2),
            sharding_strategy: Some("hash".to_owned()),
            ..Settings::default()
        };

        let kind = self.one_of(&[
            "fix",
            "failover",
            "failover",
            "resync",
            "resync",
            "remove",
            "set",
            "move",
            "clean out",
        ]);
        let change = match kind {
            "fix" => Ok(fix(snapshot, &[])),
            "failover" => Change::of(snapshot, |snapshot| {
                let requested = if self.chance(0.8) { Some(first.as_str()) } else { None };
                shard::failover(snapshot, &name, requested)
            }),
            "resync" => Change::of(snapshot, |snapshot| {
                shard::resync(snapshot, &name, &first, &agencysh_model::Comparison::default())
            }),
            "remove" => Change::of(snapshot, |snapshot| server::remove(snapshot, &first)),
            "set" => Change::of(snapshot, |snapshot| collection::set(snapshot, "d", &settings)),
            "clean out" => Change::of(snapshot, |snapshot| server::clean_out(snapshot, &first)),
            _ => match rebalance::plan(snapshot, 1).moves.pop() {
                Some(planned) => Change::of(snapshot, |snapshot| {
                    shard::move_replica(snapshot, &planned.shard, &planned.from, &planned.to)
                }),
                None => Change::of(snapshot, |snapshot| {
                    shard::move_replica(snapshot, &name, &first, &second)
                }),
            },
        };
        change
            .ok()
            .filter(|change| change.transaction().is_some())
            .map(|change| (kind, change))
    }
}

#[derive(Debug, Default, PartialEq)]
struct ShardFacts {
    planned: Vec<String>,
    /// In sync or a failover candidate, planned or not.
    reported: BTreeSet<String>,
    is_building: bool,
}

impl ShardFacts {
    fn has_all_writes(&self, server: &String) -> bool {
        self.planned.contains(server) && self.reported.contains(server)
    }
}

fn shards(cluster: &TestCluster) -> BTreeMap<String, ShardFacts> {
    let mut shards = BTreeMap::new();
    for (id, plan) in cluster.get("Plan/Collections/d").as_object().into_iter().flatten() {
        let name = format!("s{}", id.parse::<u32>().unwrap() + 1);
        let report = cluster.get(&format!("Current/Collections/d/{id}/{name}"));
        let reported = [
            server_ids(&report["servers"]),
            server_ids(&report["failoverCandidates"]),
        ]
        .concat();
        let facts = ShardFacts {
            planned: server_ids(&plan["shards"][&name]),
            reported: reported.into_iter().collect(),
            is_building: plan["isBuilding"] == true,
        };
        shards.insert(name, facts);
    }
    shards
}

/// The ids in a list of servers, without the mark of a resigned leader.
fn server_ids(list: &Json) -> Vec<String> {
    let entries = list.as_array().into_iter().flatten();
    entries.map(|id| id.as_str().unwrap().replace('_', "")).collect()
}

fn ensure(holds: bool, violation: String) -> Result<(), String> {
    if holds { Ok(()) } else { Err(violation) }
}

/// Sends a transaction and checks the invariants; returns whether it was applied. `warning` is what the user was told.
fn apply_safely(cluster: &mut TestCluster, transaction: &Transaction, warning: &str) -> Result<bool, String> {
    let before = cluster.clone();
    if !cluster.apply(transaction) {
        return Ok(false);
    }

    let status = |id: &String| before.get(&format!("Supervision/Health/{id}/Status"));
    let old_shards = shards(&before);
    let new_shards = shards(cluster);

    ensure(
        before.get("Cluster") == "one",
        "it applies to another cluster".to_owned(),
    )?;
    let is_database_back = cluster.get("Plan/Databases/d").is_object() && !before.get("Plan/Databases/d").is_object();
    ensure(!is_database_back, "the dropped database returns".to_owned())?;
    for name in new_shards.keys() {
        ensure(
            old_shards.contains_key(name),
            format!("the dropped collection of {name} returns"),
        )?;
    }

    for server in ids("ABCD")
        .iter()
        .filter(|id| cluster.get(&format!("Plan/DBServers/{id}")).is_null())
    {
        let is_planned = new_shards.values().any(|shard| shard.planned.contains(server));
        ensure(
            !is_planned || before.get(&format!("Plan/DBServers/{server}")).is_null(),
            format!("{server} is removed with shards"),
        )?;
    }

    for (name, old) in &old_shards {
        let Some(new) = new_shards.get(name) else {
            ensure(old.is_building && old.reported.is_empty(), format!("{name} is dropped"))?;
            continue;
        };
        let is_locked =
            before.get(&format!("Supervision/Shards/{name}")) == "7" && before.get("Target/Pending/7/shard") == name;
        let is_kept = old.planned == new.planned;
        ensure(
            is_kept || old.planned.is_empty() || !is_locked,
            format!("{name} is changed while a job has locked it"),
        )?;
        if is_kept || old.is_building {
            continue;
        }

        let Some(leader) = new.planned.first() else {
            return Err(format!("{name} has no servers"));
        };
        for server in old
            .planned
            .iter()
            .filter(|id| old.has_all_writes(id) && cluster.get(&format!("Plan/DBServers/{id}")).is_string())
        {
            ensure(
                new.planned.contains(server),
                format!("the complete copy of {name} on {server} is unplanned"),
            )?;
        }
        if old.planned.first() != Some(leader) {
            let is_restored = old.planned.is_empty() && old.reported.contains(leader);
            let is_told = warning.contains("DATA MAY BE LOST") && warning.contains(name);
            ensure(
                status(leader) != "FAILED",
                format!("the FAILED server {leader} leads {name}"),
            )?;
            ensure(
                old.has_all_writes(leader) || is_restored || is_told,
                format!("{leader} leads {name} without all writes"),
            )?;
        }
    }

    // A warning is no excuse while a living server has all writes of all shards that change their leader.
    let changed = old_shards.iter().filter(|(name, old)| {
        !old.is_building
            && new_shards
                .get(*name)
                .is_some_and(|new| new.planned.first() != old.planned.first())
    });
    let changed: Vec<&ShardFacts> = changed.map(|(_, old)| old).collect();
    for server in ids("ABCD")
        .iter()
        .filter(|id| warning.contains("DATA MAY BE LOST") && status(id) != "FAILED")
    {
        ensure(
            !changed.iter().all(|old| old.has_all_writes(server)),
            format!("writes are lost that {server} has"),
        )?;
    }
    Ok(true)
}

/// One run; returns the name of the repair if it was applied, and whether its undo was, too.
fn run(seed: u64) -> Option<(&'static str, bool)> {
    let mut generator = Generator(StdRng::seed_from_u64(seed));
    let mut cluster = generator.cluster();
    let snapshot = cluster.snapshot();
    let (kind, change) = (0..10).find_map(|_| generator.repair(&snapshot))?;
    let warning = change
        .steps()
        .iter()
        .flat_map(|step| &step.warnings)
        .map(|warning| warning.without_target())
        .collect::<String>();

    let mut send = |transaction: &Transaction, warning: &str| {
        for _ in 0..generator.0.random_range(0..3) {
            generator.event(&mut cluster);
        }
        if generator.chance(0.02) {
            cluster.set("Cluster", json!("another"));
        }
        let before = cluster.tree.clone();
        apply_safely(&mut cluster, transaction, warning).unwrap_or_else(|violation| {
            let steps: Vec<_> = change.steps().iter().map(agencysh_model::Step::action).collect();
            let transaction = Json::from(transaction.to_value());
            panic!("seed {seed}: {violation}\nsteps: {steps:?}\ntransaction: {transaction}\ntree: {before}")
        })
    };
    let is_applied = send(&change.transaction()?, &warning);
    if !is_applied {
        return None;
    }
    Some((kind, change.undo().is_ok_and(|undo| send(&undo, ""))))
}

#[test]
fn no_repair_and_no_undo_loses_anything_whatever_happens_meanwhile() {
    let seeds = agencysh_test_setup::seeds(800);
    let runs = seeds.end - seeds.start;
    let mut applied: BTreeMap<&str, [u64; 2]> = BTreeMap::new();
    for (kind, is_undone) in seeds.filter_map(run) {
        applied.entry(kind).or_default()[0] += 1;
        applied.entry(kind).or_default()[1] += u64::from(is_undone);
    }

    // A generator whose repairs are all refused would prove nothing.
    println!("applied and undone: {applied:?}");
    assert!(
        runs < 800 || applied.len() == 7 && applied["resync"][1] > 0,
        "{applied:?}"
    );
}
