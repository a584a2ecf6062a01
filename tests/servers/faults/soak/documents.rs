//! A collection of each replication version, and what clients have been told about its documents.

use std::collections::BTreeMap;
use std::time::Duration;

use agencysh::Cluster;
use rand::RngExt;
use rand::rngs::StdRng;
use serde_json::{Value, json};

use super::workload::DATABASE;

/// Each has a collection named [`COLLECTION`].
pub const DATABASES: [&str; 2] = ["_system", DATABASE];
pub const COLLECTION: &str = "c";

const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);

const MAX_REPORTED_VIOLATIONS: usize = 5;

/// By database and key: whether a document must exist. A key is absent while the outcome of its last write is unknown.
pub type Expected = BTreeMap<(&'static str, String), bool>;

/// Returns the body of the response, or null if there is no response.
fn request(cluster: &Cluster, server: &str, method: &str, path: &str, body: Option<&Value>) -> Value {
    let response = cluster.request(server, method, path, body, REQUEST_TIMEOUT);
    response.map_or(Value::Null, |response| serde_json::from_slice(&response.body).unwrap())
}

/// Their writes are synced, so that no fault may lose one.
pub fn create_collections(cluster: &Cluster, random: &mut StdRng) {
    for database in DATABASES {
        let (factor, write_concern) = if database == DATABASE {
            (random.random_range(2..=3), 2)
        } else {
            let factor: i32 = random.random_range(1..=3);
            (factor, random.random_range(1..=factor.min(2)))
        };
        let properties = json!({
            "name": COLLECTION, "numberOfShards": 2, "waitForSync": true,
            "replicationFactor": factor, "writeConcern": write_concern,
        });

        let path = format!("/_db/{database}/_api/collection");
        let created = request(cluster, "coordinator1", "POST", &path, Some(&properties));
        assert_eq!(created["error"], false, "{created}");
    }
}

/// Id and planned shards of the collection in a database; `tree` is the value of `Plan/Collections`.
pub fn planned<'a>(tree: &'a Value, database: &str) -> Option<(&'a String, Vec<(&'a String, &'a Value)>)> {
    let (id, entry) = tree[database]
        .as_object()?
        .iter()
        .find(|(_, entry)| entry["name"] == COLLECTION)?;
    Some((id, entry["shards"].as_object()?.iter().collect()))
}

/// What is wrong with the documents of a cluster that has recovered. The leaders must have every acknowledged write,
/// and all servers in sync the same documents as their leader.
pub fn violations(cluster: &Cluster, expected: &Expected) -> Vec<String> {
    let tree = cluster.agency().unwrap().get("/arango").unwrap().unwrap();

    let mut violations = Vec::new();
    for database in DATABASES {
        violations.extend(wrong_documents(cluster, database, expected));
        violations.extend(diverged_shards(cluster, database, &tree));
    }

    violations.truncate(MAX_REPORTED_VIOLATIONS);
    violations
}

/// Documents that are missing although they were inserted, or present although they were removed.
fn wrong_documents(cluster: &Cluster, database: &str, expected: &Expected) -> Vec<String> {
    let in_database = expected.iter().filter(|((name, _), _)| *name == database);
    let keys: Value = in_database.clone().map(|((_, key), _)| key.as_str()).collect();
    let path = format!("/_db/{database}/_api/document/{COLLECTION}?onlyget=true");
    let documents = request(cluster, "coordinator1", "PUT", &path, Some(&keys));

    let mut violations = Vec::new();
    for (position, ((_, key), exists)) in in_database.enumerate() {
        let document = &documents[position];
        let is_as_expected = if *exists {
            document["_key"] == **key
        } else {
            document["errorNum"] == 1202
        };
        if !is_as_expected {
            violations.push(format!(
                "document {key} in {database} should exist: {exists}; found {document}"
            ));
        }
    }
    violations
}

/// Shards whose servers are in sync according to Current, but have different checksums.
fn diverged_shards(cluster: &Cluster, database: &str, tree: &Value) -> Vec<String> {
    let (id, shards) = planned(&tree["Plan"]["Collections"], database).unwrap();

    let mut violations = Vec::new();
    for (shard, _) in shards {
        let path = format!("/_db/{database}/_api/collection/{shard}/checksum?withRevisions=true&withData=true");
        let servers = &tree["Current"]["Collections"][database][id][shard]["servers"];
        let checksums: Vec<Value> = servers
            .as_array()
            .unwrap()
            .iter()
            .map(|server| request(cluster, server.as_str().unwrap(), "GET", &path, None)["checksum"].take())
            .collect();

        if checksums
            .iter()
            .any(|checksum| checksum.is_null() || *checksum != checksums[0])
        {
            violations.push(format!(
                "{shard} in {database} has the checksums {checksums:?} on {servers}"
            ));
        }
    }
    violations
}
