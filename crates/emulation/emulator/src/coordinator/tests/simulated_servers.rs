//! Simulated supervision and DB-servers for tests that create collections.

use agencysh_model::{Transaction, Tree};
use serde_json::{Value as Json, json};

use super::TestCluster;

/// A cluster with the database `d`.
pub(crate) fn cluster(replication_version: &str) -> TestCluster {
    let cluster = TestCluster::with_servers(&["PRMR-a", "PRMR-b", "PRMR-c"], &["CRDN-1", "CRDN-2"]);
    cluster.add_database("d", replication_version);
    cluster.set("/arango/Plan/Databases/d/replicationFactor", json!(1));
    cluster
}

fn object(tree: &Tree, path: &str) -> serde_json::Map<String, Json> {
    crate::coordinator::http_json::object(tree.get(path).map(Json::from).unwrap_or_default())
}

/// Copies collections from Target to Plan, reports the versions of groups, and then the shards.
pub(crate) fn supervision(tree: &Tree) -> Option<Transaction> {
    tree.children("/arango/Plan/Databases")
        .find_map(|(database, _)| supervise(tree, database))
        .or_else(|| db_servers(tree))
}

fn supervise(tree: &Tree, database: &str) -> Option<Transaction> {
    let target = format!("/arango/Target/Collections/{database}");
    let plan = format!("/arango/Plan/Collections/{database}");

    for (id, entry) in object(tree, &target) {
        let has_shards = entry.get("shadowCollections").is_none();
        let mut planned = entry;
        planned["shards"] = if has_shards {
            json!({ format!("s{id}"): ["PRMR-a"] })
        } else {
            json!({})
        };
        if tree.get(&format!("{plan}/{id}")).map(Json::from) != Some(planned.clone()) {
            return Some(Transaction::new().set(format!("{plan}/{id}"), planned));
        }
    }

    for (id, entry) in object(tree, &plan) {
        if entry.get("groupId").is_some() && !tree.has(&format!("{target}/{id}")) {
            return Some(Transaction::new().delete(format!("{plan}/{id}")));
        }
    }

    let groups = format!("/arango/Target/CollectionGroups/{database}");
    for (id, group) in object(tree, &groups) {
        let reached = format!("/arango/Current/CollectionGroups/{database}/{id}/supervision/targetVersion");
        if tree.get(&reached).map(Json::from) != group.get("version").cloned() {
            return Some(Transaction::new().set(reached, &group["version"]));
        }
    }

    None
}

/// Reports planned shards in Current, and removes others.
pub(crate) fn db_servers(tree: &Tree) -> Option<Transaction> {
    tree.children("/arango/Plan/Databases")
        .find_map(|(database, _)| maintain(tree, database))
}

fn maintain(tree: &Tree, database: &str) -> Option<Transaction> {
    let plan = format!("/arango/Plan/Collections/{database}");
    let current = format!("/arango/Current/Collections/{database}");

    for (id, entry) in object(tree, &plan) {
        for (shard, servers) in entry["shards"].as_object().into_iter().flatten() {
            let path = format!("{current}/{id}/{shard}");
            if !tree.has(&path) {
                let report = json!({"error": false, "errorNum": 0, "errorMessage": "", "indexes": [],
                    "servers": servers, "failoverCandidates": servers});
                return Some(Transaction::new().set(path, report));
            }
        }
    }

    let gone = object(tree, &current)
        .into_iter()
        .find(|(id, _)| !tree.has(&format!("{plan}/{id}")));
    gone.map(|(id, _)| Transaction::new().delete(format!("{current}/{id}")))
}
