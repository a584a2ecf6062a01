//! The start of a new cluster: its initial tree, and the system collections that a coordinator creates
//! (cluster-model.md §1.1).

use serde_json::{Value as Json, json};

use crate::{BOOTSTRAP_DONE_SUFFIX, Tree, paths};

/// The paths that [`is_bootstrapped`] and [`system_collections_leader`] read.
pub const BOOTSTRAP_PATHS: [&str; 2] = [paths::BOOTSTRAP, paths::PLAN_SYSTEM_COLLECTIONS];

/// Every database has this collection, and it is on the same servers as the other system collections.
pub const GRAPHS_COLLECTION: &str = "_graphs";

/// The replication factor of system collections, if there are enough DB-servers.
pub const SYSTEM_REPLICATION_FACTOR: usize = 2;

/// Returns whether a coordinator has finished the bootstrap.
pub fn is_bootstrapped(tree: &Tree) -> bool {
    tree.string(paths::BOOTSTRAP)
        .is_some_and(|state| state.ends_with(BOOTSTRAP_DONE_SUFFIX))
}

/// The DB-server that has to report the system collections of `_system`, once they are planned.
pub fn system_collections_leader(tree: &Tree) -> Option<&str> {
    let graphs = tree
        .collection_ids("_system", GRAPHS_COLLECTION)
        .filter_map(|id| tree.collection("_system", id))
        .find(|collection| !collection.is_building())?;
    graphs.shards().next()?.leader()
}

/// The replication factor of `_system`'s collections in a cluster that is started with this many DB-servers.
pub fn system_replication_factor(db_servers: usize) -> usize {
    db_servers.clamp(1, SYSTEM_REPLICATION_FACTOR)
}

/// The initial value of `/arango`. The id of a cluster is a UUID.
pub fn initial_tree(cluster_id: &str) -> Json {
    json!({
        "Cluster": cluster_id,
        "Agency": { "Definition": 1 },
        "InitDone": true,
        "Current": {
            "AsyncReplication": {},
            "Collections": { "_system": {} },
            "Version": 1,
            "ShardsCopied": {},
            "NewServers": {},
            "Coordinators": {},
            "Lock": "UNLOCKED",
            "DBServers": {},
            "Singles": {},
            "ServersRegistered": { "Version": 1 },
            "Databases": {},
        },
        "Plan": {
            "AsyncReplication": {},
            "Coordinators": {},
            "Databases": {
                "_system": { "name": "_system", "id": "1", "replicationVersion": "1" },
            },
            "Lock": "UNLOCKED",
            "DBServers": {},
            "Singles": {},
            "Version": 1,
            "Collections": { "_system": {} },
            "Views": { "_system": {} },
            "Analyzers": { "_system": { "revision": 0, "buildingRevision": 0 } },
        },
        "Sync": {
            "LatestID": 1,
            "Problems": {},
            "UserVersion": 1,
            "ServerStates": {},
            "HeartbeatIntervalMs": 1000,
        },
        "Supervision": { "Health": {}, "Shards": {}, "DBServers": {} },
        "Target": {
            "NumberOfCoordinators": null,
            "NumberOfDBServers": null,
            "CleanedServers": [],
            "ToBeCleanedServers": [],
            "FailedServers": {},
            "Lock": "UNLOCKED",
            "Failed": {},
            "Finished": {},
            "Pending": {},
            "ToDo": {},
            "Version": 1,
        },
    })
}
