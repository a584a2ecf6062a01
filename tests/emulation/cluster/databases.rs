//! Databases with replication 1 and 2 and their collections, through coordinators.

use std::time::Duration;

use agencysh_client::http::HttpError;
use serde_json::{Value, json};

use crate::cluster::support::{JsonResponse, TestCluster, wait_until};

/// Paths with database names as keys.
const DATABASE_PATHS: [&str; 14] = [
    "Plan/Databases",
    "Plan/Collections",
    "Plan/CollectionGroups",
    "Plan/ReplicatedLogs",
    "Plan/Analyzers",
    "Target/Collections",
    "Target/CollectionNames",
    "Target/CollectionGroups",
    "Target/ReplicatedLogs",
    "Current/Databases",
    "Current/Collections",
    "Current/CollectionGroups",
    "Current/ReplicatedLogs",
    "Plan/Views",
];

/// Sends a request that must succeed; null is no body.
fn request(cluster: &TestCluster, method: &str, path: &str, body: Value) -> JsonResponse {
    let body = if body.is_null() { None } else { Some(body) };
    let response = cluster.send_to_coordinator(method, path, body);
    assert!(response.status < 300, "{method} {path}: {response:?}");
    response
}

/// Returns the servers of each shard, the leader first.
fn shard_servers(cluster: &TestCluster, collection: &str) -> Vec<Vec<String>> {
    let shown = request(
        cluster,
        "GET",
        &format!("{collection}/shards?details=true"),
        Value::Null,
    );
    let shards = shown.body["shards"].as_object().unwrap();
    shards
        .values()
        .map(|servers| serde_json::from_value(servers.clone()).unwrap())
        .collect()
}

fn create_and_drop(version: &str) {
    let cluster = TestCluster::with_members(3, 1);
    let name = format!("v{version}-{}", cluster.unique());
    let options = json!({ "replicationVersion": version, "replicationFactor": 2 });
    let created = request(
        &cluster,
        "POST",
        "/_api/database",
        json!({ "name": name, "options": options }),
    );
    assert_eq!((created.status, created.result()), (201, &json!(true)));

    let database = format!("/_db/{name}/_api");
    let current = request(&cluster, "GET", &format!("{database}/database/current"), Value::Null);
    assert_eq!(current.result()["replicationVersion"], version);

    let collections = format!("{database}/collection");
    let system = request(&cluster, "GET", &collections, Value::Null);
    assert_eq!(system.result().as_array().unwrap().len(), 8, "{system:?}");
    let prototype = shard_servers(&cluster, &format!("{collections}/_graphs"));
    assert_eq!((prototype.len(), prototype[0].len()), (1, 2));
    assert_eq!(shard_servers(&cluster, &format!("{collections}/_jobs")), prototype);

    let body = json!({ "name": "c", "numberOfShards": 3, "replicationFactor": 2 });
    let created = request(&cluster, "POST", &collections, body);
    let id = created.body["id"].as_str().unwrap();
    let shards = shard_servers(&cluster, &format!("{collections}/c"));
    assert!(
        shards.len() == 3 && shards.iter().all(|servers| servers.len() == 2),
        "{shards:?}"
    );

    let reports = format!("Current/Collections/{name}/{id}");
    let reports = cluster.client.get(&reports).unwrap().unwrap_or_default();
    assert_eq!(reports.as_object().unwrap().len(), 3);

    let change = json!({ "replicationFactor": 3, "waitForSync": true });
    let changed = request(&cluster, "PUT", &format!("{collections}/c/properties"), change);
    assert_eq!(
        (&changed.body["replicationFactor"], &changed.body["waitForSync"]),
        (&json!(3), &json!(true))
    );
    wait_until("three replicas of each shard", || {
        let shards = shard_servers(&cluster, &format!("{collections}/c"));
        shards.iter().all(|servers| servers.len() == 3)
    });

    request(&cluster, "DELETE", &format!("{collections}/c"), Value::Null);
    cluster
        .send_to_coordinator("GET", &format!("{collections}/c"), None)
        .assert_error(404, 1203);

    request(&cluster, "DELETE", &format!("/_api/database/{name}"), Value::Null);
    cluster
        .send_to_coordinator("GET", &collections, None)
        .assert_error(404, 1228);
    wait_until("removal of the database", || {
        DATABASE_PATHS
            .iter()
            .all(|path| !cluster.client.exists(&format!("{path}/{name}")).unwrap())
    });
}

/// Spec: cluster-model.md §6.1
#[test]
fn a_database_with_replicated_logs_is_created_and_dropped() {
    create_and_drop("2");
}

/// Spec: cluster-model.md §6.1
#[test]
fn a_database_without_replicated_logs_is_created_and_dropped() {
    create_and_drop("1");
}

/// Spec: cluster-model.md §6.1
#[test]
fn a_database_is_completed_after_its_client_has_disconnected() {
    let cluster = TestCluster::with_members(2, 1);
    let server = cluster.dbservers()[0].clone();
    cluster.control.suspend(&server).unwrap();

    let body = json!({ "name": "late" });
    let client = cluster.spawn_request("POST", "/_api/database", body.clone(), Some(Duration::from_secs(2)));
    cluster.wait_until("the database in the plan", |tree| {
        tree["Plan"]["Databases"]["late"]["isBuilding"] == true
    });
    assert!(matches!(client.join(), Err(HttpError::Timeout { .. })));

    cluster.control.resume(&server).unwrap();
    cluster.wait_until("completion of the database", |tree| {
        let planned = tree["Plan"]["Databases"].get("late");
        planned.is_some_and(|database| database.get("isBuilding").is_none())
    });
    cluster
        .send_to_coordinator("POST", "/_api/database", Some(body))
        .assert_error(409, 1207);
    request(&cluster, "DELETE", "/_api/database/late", Value::Null);
}
