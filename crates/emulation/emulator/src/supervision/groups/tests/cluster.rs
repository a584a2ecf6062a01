//! An agency with a supervision of groups. The supervision of logs is simulated and converges at once; simulated
//! DB-servers report all planned shards.

use std::collections::BTreeMap;

use serde_json::{Value as Json, json};

use crate::supervision::groups::GroupSupervisor;
use crate::supervision::in_memory::InMemoryAgency;
use crate::supervision::round::{HealthMap, IdPool};
use crate::supervision::tests::TestAgency;

pub(super) struct Cluster {
    pub(super) agency: TestAgency,
    state: GroupSupervisor,
    ids: IdPool,
}

impl Cluster {
    /// A cluster with healthy DB-servers.
    pub(super) fn new(servers: &[&str]) -> Self {
        let mut agency = TestAgency::bootstrapped();
        for server in servers {
            agency.set(&format!("/arango/Plan/DBServers/{server}"), json!("none"));
            agency.set(
                &format!("/arango/Current/ServersKnown/{server}"),
                json!({"rebootId": 1}),
            );
            agency.set(
                &format!("/arango/Supervision/Health/{server}"),
                json!({"Status": "GOOD"}),
            );
        }

        let shop = json!({"id": "7", "name": "shop", "replicationVersion": "2"});
        agency.set("/arango/Plan/Databases/shop", shop);
        Self {
            agency,
            state: GroupSupervisor::default(),
            ids: IdPool::default(),
        }
    }

    /// Creates or changes a group in the Target.
    pub(super) fn request_group(&mut self, id: u64, version: u64, collections: &[&str], mutable: Json) {
        let members: BTreeMap<_, _> = collections.iter().map(|id| (*id, json!({}))).collect();
        let group = json!({
            "id": id, "leader": "", "version": version, "collections": members,
            "attributes": {"mutable": mutable, "immutable": {"numberOfShards": 3}},
        });
        self.agency
            .set(&format!("/arango/Target/CollectionGroups/shop/{id}"), group);
    }

    /// Creates a collection in the Target, but not in its group.
    pub(super) fn request_collection(&mut self, group: u64, id: &str, overrides: Json) {
        let mut collection = json!({
            "groupId": group, "id": id, "name": format!("c{id}"), "type": 2, "schema": null,
            "indexes": [{"id": "0", "type": "primary", "fields": ["_key"]}], "shardKeys": ["_key"],
        });
        collection
            .as_object_mut()
            .unwrap()
            .extend(overrides.as_object().unwrap().clone());
        self.agency
            .set(&format!("/arango/Target/Collections/shop/{id}"), collection);
    }

    /// Runs the stage once; returns the number of applied transactions.
    pub(super) fn round(&mut self) -> usize {
        let before = self.agency.memory.written.len();
        self.agency
            .stage(|round| self.state.supervise(round, &mut self.ids))
            .unwrap();
        self.agency.memory.written.len() - before
    }

    /// Returns the state of the stage, the ids and the agency.
    pub(super) fn parts(&mut self) -> (&mut GroupSupervisor, &mut IdPool, &mut InMemoryAgency) {
        (&mut self.state, &mut self.ids, &mut self.agency.memory)
    }

    /// Runs everything until nothing changes.
    pub(super) fn settle(&mut self) {
        for _ in 0..200 {
            let before = self.agency.tree();
            self.round();
            self.converge_logs();
            self.report_shards();
            if self.agency.tree() == before {
                return;
            }
        }
        panic!("the cluster does not settle: {:?}", self.agency.memory.written.last());
    }

    /// Plays the supervision of logs: Plan and Current follow the Target at once.
    pub(super) fn converge_logs(&mut self) {
        let health = HealthMap::read(&self.agency.tree());
        let requested = self.get("/arango/Target/ReplicatedLogs/shop");
        for (id, target) in members(&requested) {
            let path = format!("/arango/Plan/ReplicatedLogs/shop/{id}");
            let config = json!({
                "effectiveWriteConcern": target["config"]["writeConcern"],
                "waitForSync": target["config"]["waitForSync"],
            });
            let plan = self.get(&path);
            let term = next_term(&plan["currentTerm"], &target, &health);
            let generation = plan["participantsConfig"]["generation"].as_u64().unwrap_or(1);
            self.put(
                &path,
                json!({
                    "id": target["id"], "owner": "target", "currentTerm": term,
                    "participantsConfig": {
                        "generation": generation, "config": config, "participants": target["participants"],
                    },
                    "properties": target["properties"],
                }),
            );

            let reached = format!("/arango/Current/ReplicatedLogs/shop/{id}/supervision");
            self.put(
                &reached,
                json!({"assumedWriteConcern": 1, "targetVersion": target["version"]}),
            );
        }

        for (id, _) in members(&self.get("/arango/Plan/ReplicatedLogs/shop")) {
            if requested.get(&id).is_none() {
                self.agency.delete(&format!("/arango/Plan/ReplicatedLogs/shop/{id}"));
                self.agency.delete(&format!("/arango/Current/ReplicatedLogs/shop/{id}"));
            }
        }
    }

    /// Plays the DB-servers: reports all planned shards with their indexes built.
    pub(super) fn report_shards(&mut self) {
        for (id, collection) in members(&self.get("/arango/Plan/Collections/shop")) {
            let mut indexes = collection["indexes"].as_array().cloned().unwrap_or_default();
            for index in &mut indexes {
                index.as_object_mut().unwrap().remove("isBuilding");
            }

            for (shard, servers) in members(&collection["shards"]) {
                self.put(
                    &format!("/arango/Current/Collections/shop/{id}/{shard}"),
                    json!({
                        "error": false, "errorNum": 0, "errorMessage": "", "indexes": indexes,
                        "servers": servers, "failoverCandidates": servers,
                    }),
                );
            }
        }
    }

    /// Returns the value at a path; `null` if it is missing.
    pub(super) fn get(&self, path: &str) -> Json {
        self.agency.get(path).unwrap_or_default()
    }

    /// Writes a value that differs.
    fn put(&mut self, path: &str, value: Json) {
        if self.get(path) != value {
            self.agency.set(path, value);
        }
    }

    /// Returns the logs of a group in the order of its sheaves.
    pub(super) fn logs(&self, group: u64) -> Vec<u64> {
        let plan = self.get(&format!("/arango/Plan/CollectionGroups/shop/{group}"));
        let sheaves = plan["shardSheaves"].as_array().cloned().unwrap_or_default();
        sheaves
            .iter()
            .map(|sheaf| sheaf["replicatedLog"].as_u64().unwrap())
            .collect()
    }

    /// Returns the Target of a log.
    pub(super) fn log(&self, id: u64) -> Json {
        self.get(&format!("/arango/Target/ReplicatedLogs/shop/{id}"))
    }

    /// Returns the participants in the Target of a log.
    pub(super) fn participants(&self, id: u64) -> Vec<String> {
        members(&self.log(id)["participants"])
            .into_iter()
            .map(|(server, _)| server)
            .collect()
    }

    /// Returns the version to which a group has converged.
    pub(super) fn target_version(&self, group: u64) -> Json {
        self.get(&format!(
            "/arango/Current/CollectionGroups/shop/{group}/supervision/targetVersion"
        ))
    }
}

/// The term of a log with a healthy leader: the requested one, or else the current one, or else any participant.
fn next_term(term: &Json, target: &Json, health: &HealthMap) -> Json {
    let participants = target["participants"].as_object().unwrap();
    let current = term["leader"]["serverId"].as_str();
    let leader = [target["leader"].as_str(), current]
        .into_iter()
        .flatten()
        .chain(participants.keys().map(String::as_str))
        .find(|server| participants.contains_key(*server) && health.is_ok(server));
    if leader == current {
        return term.clone();
    }

    let mut next = json!({"term": term["term"].as_u64().unwrap_or(0) + 1});
    if let Some(leader) = leader {
        next["leader"] = json!({"serverId": leader, "rebootId": 1});
    }
    next
}

/// Returns the members of an object.
pub(super) fn members(object: &Json) -> Vec<(String, Json)> {
    let members = object.as_object().into_iter().flatten();
    members.map(|(key, value)| (key.clone(), value.clone())).collect()
}

/// Mutable attributes of a group.
pub(super) fn mutable(replication_factor: u64) -> Json {
    json!({"writeConcern": 1, "replicationFactor": replication_factor, "waitForSync": false})
}
