//! A small healthy cluster, and ways to change it.

mod events;
mod findings;
mod overview;
mod repairs;
mod restart;
mod safety;
mod stalls;

use agencysh_model::collection::system_collection_names;
use agencysh_model::{AgentState, Agents, Snapshot, Transaction, Tree};
use agencysh_store::store::transaction::{TransactionOutcome, apply};
use agencysh_store::{Store, Value};
use serde_json::{Value as Json, json};

/// The present in all tests, and a time long before and one long after it.
const NOW: &str = "2025-01-01T12:00:00Z";
const PAST: &str = "2025-01-01T00:00:00Z";
const FUTURE: &str = "2025-02-01T00:00:00Z";

/// The ids of DB-servers, which tests give as letters.
fn ids(letters: &str) -> Vec<String> {
    letters.chars().map(|letter| format!("PRMR-{letter}")).collect()
}

/// Appends the paths of all keys below a value.
fn collect_paths(value: &Json, prefix: &str, paths: &mut Vec<String>) {
    for (key, child) in value.as_object().into_iter().flatten() {
        paths.push(format!("{prefix}{key}"));
        collect_paths(child, &format!("{prefix}{key}/"), paths);
    }
}

/// The tree below `/arango`, and the configuration of each agent.
#[derive(Clone, Debug)]
struct TestCluster {
    tree: Json,
    agents: Json,
}

impl TestCluster {
    /// The DB-servers A to D, a coordinator, three agents, and a database `d` without collections.
    fn new() -> Self {
        let empty = json!({});
        let tree = json!({
            "Cluster": "one", "InitDone": true, "ClusterUpgradeVersion": 31200,
            "Plan": {"Version": 1, "Lock": "UNLOCKED", "Collections": {"d": {}}, "Views": {"d": {}},
                "Databases": {"d": {"id": "2", "name": "d", "replicationFactor": 3, "writeConcern": 1}},
                "Analyzers": {"d": {"revision": 0, "buildingRevision": 0}}},
            "Current": {"Version": 1, "Collections": {"d": {}}},
            "Target": {"Version": 1, "ToDo": empty, "Pending": empty, "Finished": empty, "Failed": empty,
                "FailedServers": empty, "CleanedServers": [], "ToBeCleanedServers": [], "LatestDBServerId": 5},
            "Supervision": {"DBServers": empty, "Shards": empty, "State": {"Mode": "Normal"}},
            "Sync": {"LatestID": 10_000, "UserVersion": 1},
        });

        let pool = json!({"AGNT-1": "tcp://1:1", "AGNT-2": "tcp://2:1", "AGNT-3": "tcp://3:1"});
        let agent = |id: &String| {
            let configuration = json!({"id": id, "endpoint": pool[id], "pool": pool, "agency size": 3,
                "supervision": true, "min ping": 1, "max ping": 5, "compaction keep size": 100});
            let config = json!({"term": 2, "leaderId": "AGNT-1", "commitIndex": 900, "nextCompactionAfter": 1000,
                "configuration": configuration});
            (id.clone(), config)
        };
        let mut cluster = Self {
            tree,
            agents: pool.as_object().unwrap().keys().map(agent).collect(),
        };

        for (number, id) in (1..).zip(ids("ABCD").into_iter().chain(["CRDN-1".to_owned()])) {
            let (role, name) = if number < 5 {
                ("DBServers", "DBServer")
            } else {
                ("Coordinators", "Coordinator")
            };
            let name = format!("{name}{number:04}");
            let registration = json!({"endpoint": format!("tcp://{id}:1"), "version": 31206,
                "versionString": "3.12.6"});
            cluster
                .set(&format!("Plan/{role}/{id}"), json!("none"))
                .set(&format!("Current/{role}/{id}"), json!("none"));
            cluster.set(&format!("Current/ServersKnown/{id}"), json!({"rebootId": 1}));
            cluster.set(&format!("Current/ServersRegistered/{id}"), registration);
            cluster.set(
                &format!("Target/MapUniqueToShortID/{id}"),
                json!({"ShortName": name, "TransactionID": number}),
            );
            let health = json!({"Status": "GOOD", "ShortName": name, "Timestamp": "2025-01-01T11:56:00Z"});
            cluster.set(&format!("Supervision/Health/{id}"), health);
        }
        for id in ids("ABCD") {
            cluster.set(
                &format!("Current/Databases/d/{id}"),
                json!({"id": "2", "name": "d", "error": false}),
            );
        }
        cluster
    }

    /// Sets a value; `null` removes the key. Paths that begin with `AGNT-` go to the configuration of that agent.
    fn set(&mut self, path: &str, value: Json) -> &mut Self {
        let root = if path.starts_with("AGNT-") {
            &mut self.agents
        } else {
            &mut self.tree
        };
        let (parents, key) = path.rsplit_once('/').unwrap_or(("", path));
        let parent = parents
            .split('/')
            .filter(|key| !key.is_empty())
            .fold(root, |node, key| &mut node[key]);
        match (value, parent) {
            (Json::Null, Json::Object(parent)) => drop(parent.shift_remove(key)),
            (Json::Null, parent) => *parent = json!({}),
            (value, parent) => parent[key] = value,
        }
        self
    }

    /// Sets the values of an object at the paths that are its keys.
    fn with(&mut self, values: Json) -> &mut Self {
        values
            .as_object()
            .unwrap()
            .iter()
            .fold(self, |cluster, (path, value)| cluster.set(path, value.clone()))
    }

    /// Adds the collection `cID` with one shard, whose number is the next one, in sync on these servers.
    fn collection(&mut self, id: u32, planned: &str) -> &mut Self {
        let primary = json!({"id": "0", "type": "primary", "name": "primary", "fields": ["_key"], "unique": true});
        let plan = json!({"id": id.to_string(), "name": format!("c{id}"), "type": 2, "shardKeys": ["_key"],
            "shardingStrategy": "hash", "numberOfShards": 1, "replicationFactor": planned.len(), "writeConcern": 1,
            "waitForSync": false, "indexes": [primary], "shards": {format!("s{}", id + 1): ids(planned)}});
        self.set(&format!("Plan/Collections/d/{id}"), plan)
            .report(id, planned, planned);
        self.set(
            &format!("Current/Collections/d/{id}/s{}/indexes", id + 1),
            json!([primary]),
        )
    }

    /// Adds a collection that is distributed like collection 10.
    fn clone_of_10(&mut self, id: u32, planned: &str) -> &mut Self {
        self.collection(id, planned)
            .set(&format!("Plan/Collections/d/{id}/distributeShardsLike"), json!("10"))
    }

    /// Sets the servers that are in sync, and the failover candidates.
    fn report(&mut self, id: u32, in_sync: &str, candidates: &str) -> &mut Self {
        let path = format!("Current/Collections/d/{id}/s{}", id + 1);
        self.set(&format!("{path}/servers"), json!(ids(in_sync)));
        self.set(&format!("{path}/failoverCandidates"), json!(ids(candidates)))
    }

    /// Sets the status of a DB-server as the supervision does, which lists it as failed in the same transaction.
    fn health(&mut self, letter: &str, status: &str) -> &mut Self {
        let entry = if status == "FAILED" { json!([]) } else { Json::Null };
        self.set(&format!("Target/FailedServers/PRMR-{letter}"), entry);
        self.set(&format!("Supervision/Health/PRMR-{letter}/Status"), json!(status))
    }

    /// Adds the database `r` with replication version 2: group 50 has collection 51, whose shard s52 has log 53.
    fn replication2(&mut self) -> &mut Self {
        let attributes = json!({"mutable": {"writeConcern": 2, "replicationFactor": 3, "waitForSync": false},
            "immutable": {"numberOfShards": 1}});
        let group = json!({"id": 50, "leader": "51", "collections": {"51": {}}, "attributes": attributes});
        let target = json!({"id": "51", "name": "c51", "type": 2, "groupId": 50, "shardKeys": ["_key"],
            "shardingStrategy": "hash", "indexes": [{"id": "0", "type": "primary", "fields": ["_key"]}]});
        let each = |value: Json| ids("ABC").into_iter().map(|id| (id, value.clone())).collect::<Json>();
        let properties = json!({"implementation": {"type": "document",
            "parameters": {"databaseName": "r", "groupId": 50, "shardSheafIndex": 0}}});
        let config = json!({"effectiveWriteConcern": 2, "waitForSync": false});

        for id in ids("ABCD") {
            self.set(&format!("Current/Databases/r/{id}"), json!({"id": "3"}));
        }
        self.with(json!({
            "Plan/Databases/r": {"id": "3", "name": "r", "replicationVersion": "2"},
            "Plan/Analyzers/r": {"revision": 0, "buildingRevision": 0},
            "Target/CollectionGroups/r/50": group, "Target/CollectionGroups/r/50/version": 1,
            "Plan/CollectionGroups/r/50": group, "Plan/CollectionGroups/r/50/shardSheaves": [{"replicatedLog": 53}],
            "Current/CollectionGroups/r/50/supervision/targetVersion": 1,
            "Target/Collections/r/51": target, "Target/CollectionNames/r/c51": {},
            "Plan/Collections/r/51": target, "Plan/Collections/r/51/shardsR2": ["s52"],
            "Plan/Collections/r/51/shards/s52": ids("ABC"),
            "Current/Collections/r/51/s52": {"servers": ids("ABC"), "failoverCandidates": ids("ABC")},
            "Target/ReplicatedLogs/r/53": {"id": 53, "version": 1, "participants": each(json!({})),
                "config": {"writeConcern": 2, "waitForSync": false}, "properties": properties},
            "Plan/ReplicatedLogs/r/53": {"id": 53, "owner": "target", "properties": properties,
                "currentTerm": {"term": 3, "leader": {"serverId": "PRMR-A", "rebootId": 1}},
                "participantsConfig": {"generation": 1, "config": config, "participants": each(json!({}))}},
            "Current/ReplicatedLogs/r/53": {"leader": {"serverId": "PRMR-A", "term": 3, "leadershipEstablished": true},
                "localStatus": each(json!({"term": 3, "snapshotAvailable": true})), "safeRebootIds": each(json!(1)),
                "supervision": {"assumedWriteConcern": 2, "targetVersion": 1}},
        }))
    }

    /// Adds the system collections of `d`.
    fn system_collections(&mut self) -> &mut Self {
        for (id, name) in (100..).step_by(2).zip(system_collection_names("d")) {
            self.collection(id, "AB")
                .set(&format!("Plan/Collections/d/{id}/name"), json!(name));
        }
        self
    }

    fn snapshot(&self) -> Snapshot {
        let agent = |(id, config): (&String, &Json)| {
            let config = match config.as_str() {
                Some(error) => Err(error.to_owned()),
                None => Ok(config.clone().into()),
            };
            AgentState::new(id.clone(), "tcp://agent:1".to_owned(), config)
        };

        let agents = Agents::new(self.agents.as_object().unwrap().iter().map(agent).collect());
        let now = agencysh_model::timestamp::parse_timestamp(NOW);
        Snapshot {
            tree: Tree::from(json!({ "arango": self.tree })),
            now,
            agents,
            ..Snapshot::default()
        }
    }

    /// Sends a transaction as to an agency; returns whether it was applied.
    fn apply(&mut self, transaction: &Transaction) -> bool {
        let mut store = Store::from_value(Value::from(json!({ "arango": self.tree })));
        let outcome = apply(&mut store, &transaction.to_value());
        assert!(matches!(
            outcome,
            TransactionOutcome::Applied { .. } | TransactionOutcome::PreconditionFailed { .. }
        ));
        self.tree = store.get("/arango").unwrap().into();
        matches!(outcome, TransactionOutcome::Applied { .. })
    }

    /// The paths of all keys in the tree, parents before their children.
    fn paths(&self) -> Vec<String> {
        let mut paths = Vec::new();
        collect_paths(&self.tree, "", &mut paths);
        paths
    }

    /// The value at a path; `null` if there is none.
    fn get(&self, path: &str) -> &Json {
        path.split('/').fold(&self.tree, |node, key| &node[key])
    }

    /// The planned servers of the shard of a collection, as letters.
    fn planned(&self, id: u32) -> String {
        let servers = self
            .get(&format!("Plan/Collections/d/{id}/shards/s{}", id + 1))
            .as_array()
            .unwrap();
        servers
            .iter()
            .map(|id| id.as_str().unwrap().replace("PRMR-", ""))
            .collect()
    }
}
