//! Initial contents of the agency of a new cluster.

use agencysh_model::{Transaction, paths};
use serde_json::{Value as Json, json};

use super::agent::Leadership;
use super::supervision::AgencyAccess;
use crate::environment;

/// Writes the initial tree, unless the agency has one. `None` if the leadership has ended.
pub(super) async fn write(leadership: &Leadership, tree: &Json) -> Option<()> {
    leadership.clone().write(&[write_initial_tree(tree)]).ok()?;
    leadership.wait_for_commit().await.ok()
}

/// The transaction that writes the initial tree into an empty agency.
pub(super) fn write_initial_tree(tree: &Json) -> Transaction {
    Transaction::new().set(paths::ROOT, tree).when_missing(paths::PLAN)
}

/// The initial value of `/arango`.
pub fn initial_tree() -> Json {
    json!({
        "Cluster": environment::uuid().to_string(),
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
