//! Creates collections with both replication versions.

use std::sync::Arc;

use agencysh_model::Transaction;
use serde_json::{Value as Json, json};

use super::*;
use crate::coordinator::tests::TestCluster;
use crate::coordinator::tests::simulated_servers::{cluster, db_servers, supervision};
use crate::member::CreationPolicy;

const CREATE: &str = "POST /_db/d/_api/collection";

/// Sends a request to create a collection in `d` while `simulated` plays the other servers.
async fn create_collection(
    cluster: &TestCluster,
    coordinator: &Arc<Coordinator>,
    simulated: impl Fn(&Tree) -> Option<Transaction>,
    body: Json,
) -> (u16, Json) {
    cluster
        .simulating(simulated, coordinator.send(CREATE, Some(body)))
        .await
}

/// DB-servers that report an error for every shard.
fn failing_db_servers(tree: &Tree) -> Option<Transaction> {
    let transaction = db_servers(tree)?;
    let path = transaction.operations().keys().next()?.clone();
    let report = json!({"error": true, "errorNum": 28, "errorMessage": "disk full"});
    Some(Transaction::new().set(path, report))
}

/// DB-servers of which `PRMR-b` never gets in sync.
fn never_in_sync(tree: &Tree) -> Option<Transaction> {
    let shard = tree.shards().find(|shard| !shard.current().exists())?;
    let mut servers = shard.planned();
    servers.retain(|id| *id != "PRMR-b");
    Some(Transaction::new().set(shard.current().path(), json!({"servers": servers})))
}

/// Spec: S56
#[tokio::test(start_paused = true)]
async fn the_collections_of_smart_edges_are_in_one_group() {
    let cluster = cluster("2");
    let coordinator = cluster.coordinator("CRDN-1");
    let body = json!({"name": "e", "type": 3, "isSmart": true, "numberOfShards": 2});
    let (status, response) = create_collection(&cluster, &coordinator, supervision, body).await;
    assert_eq!((status, &response["name"]), (200, &json!("e")));

    let names = cluster.json("/arango/Target/CollectionNames/d");
    assert_eq!(names, json!({"_from_e": {}, "_local_e": {}, "_to_e": {}, "e": {}}));
    let groups = cluster.json("/arango/Target/CollectionGroups/d");
    let group = groups.as_object().unwrap().values().next().unwrap();
    assert_eq!(group["collections"].as_object().unwrap().len(), 4);

    let local = find_collection(&cluster.tree(), "d", "_local_e").unwrap();
    assert_eq!(group["leader"], json!(local.id));
    assert_eq!(response["numberOfShards"], 0);

    let shards = coordinator.send("GET /_db/d/_api/collection/e/shards", None).await.1;
    assert_eq!(shards["shards"], json!([]));

    let dropping = coordinator.send("DELETE /_db/d/_api/collection/e", None);
    assert_eq!(cluster.simulating(supervision, dropping).await.0, 200);
    assert_eq!(cluster.json("/arango/Target/CollectionNames/d"), json!({}));
    assert_eq!(cluster.json("/arango/Target/Collections/d"), json!({}));
}

/// Spec: cluster-model.md §6.2
#[tokio::test(start_paused = true)]
async fn a_collection_with_leaders_is_planned_and_awaited() {
    let cluster = cluster("1");
    let coordinator = cluster.coordinator("CRDN-1");
    let [_, plan, _] = cluster.versions();
    let body = json!({"name": "c", "numberOfShards": 3, "replicationFactor": 2});
    let (status, response) = create_collection(&cluster, &coordinator, db_servers, body).await;
    assert_eq!(status, 200, "{response}");
    assert_eq!(cluster.versions()[1], plan + 2);

    let id = response["id"].as_str().unwrap();
    let entry = cluster.json(&format!("/arango/Plan/Collections/d/{id}"));
    let shards = entry["shards"].as_object().unwrap();
    let leaders: std::collections::BTreeSet<_> = shards.values().map(|servers| servers[0].as_str().unwrap()).collect();
    assert_eq!((shards.len(), leaders.len()), (3, 3));
    assert!(shards.values().all(|servers| servers.as_array().unwrap().len() == 2));
    assert!(!cluster.has("/arango/Target/Collections"));
}

/// Spec: cluster-model.md §6.2
#[tokio::test(start_paused = true)]
async fn shards_are_on_the_servers_of_those_that_they_go_with() {
    let cluster = cluster("1");
    let coordinator = cluster.coordinator("CRDN-1");
    let create = async |body| create_collection(&cluster, &coordinator, db_servers, body).await;

    create(json!({"name": "a", "numberOfShards": 3, "replicationFactor": 2})).await;
    let (_, like) = create(json!({"name": "b", "distributeShardsLike": "a"})).await;
    let (_, edges) = create(json!({"name": "e", "type": 3, "isSmart": true, "distributeShardsLike": "a"})).await;
    assert_eq!(
        (like["numberOfShards"].clone(), like["replicationFactor"].clone()),
        (json!(3), json!(2))
    );
    assert_eq!(
        (&like["distributeShardsLike"], &edges["numberOfShards"]),
        (&json!("a"), &json!(0))
    );

    let tree = cluster.tree();
    let servers = |name: &str| -> Vec<_> {
        let shards = find_collection(&tree, "d", name).unwrap().shards();
        shards.into_iter().map(|shard| shard.servers).collect()
    };
    for name in ["b", "_local_e", "_from_e", "_to_e"] {
        assert_eq!(servers(name), servers("a"), "{name}");
    }
    assert!(servers("e").is_empty());
}

/// Spec: cluster-model.md §6.2
#[tokio::test(start_paused = true)]
async fn a_collection_is_removed_if_a_server_cannot_create_its_shards() {
    let cluster = cluster("1");
    let coordinator = cluster.coordinator("CRDN-1");

    let (status, response) = create_collection(&cluster, &coordinator, failing_db_servers, json!({"name": "c"})).await;
    assert_eq!((status, &response["errorMessage"]), (500, &json!("disk full")));
    assert_eq!(cluster.json("/arango/Plan/Collections/d"), json!({}));

    let coordinator = cluster.impatient_coordinator("CRDN-1");
    let (status, _) = coordinator.send(CREATE, Some(json!({"name": "c"}))).await;
    assert_eq!(status, 408);
    assert_eq!(cluster.json("/arango/Plan/Collections/d"), json!({}));
}

/// Spec: cluster-model.md §6
#[tokio::test(start_paused = true)]
async fn invalid_and_existing_collections_are_not_created() {
    for (version, simulated) in [("1", db_servers as fn(&Tree) -> _), ("2", supervision)] {
        let cluster = cluster(version);
        let coordinator = cluster.coordinator("CRDN-1");
        let create = async |query: &str, body: Json| {
            let request = format!("{CREATE}{query}");
            let creating = coordinator.send(&request, Some(body));
            let (status, response) = cluster.simulating(simulated, creating).await;
            (status, response["errorNum"].as_u64().unwrap_or(0))
        };

        assert_eq!(create("", json!({"name": "c"})).await, (200, 0));
        assert_eq!(create("", json!({"name": "c"})).await, (409, 1207));

        let many = json!({"name": "m", "replicationFactor": 4});
        assert_eq!(create("", many.clone()).await, (500, 1487));
        let avoiding = json!({"name": "m", "replicationFactor": 3, "avoidServers": ["PRMR-a"]});
        assert_eq!(create("", avoiding).await, (500, 1487));
        assert_eq!(create("?enforceReplicationFactor=false", many).await, (200, 0));

        let satellite = json!({"name": "s", "replicationFactor": "satellite"});
        assert_eq!(create("", satellite).await, (200, 0));
        let (_, properties) = coordinator.send("GET /_db/d/_api/collection/s/properties", None).await;
        assert_eq!(properties["replicationFactor"], "satellite");
        assert_eq!(coordinator.status("POST /_db/nope/_api/collection", None).await, 404);
    }
}

/// Spec: cluster-model.md §6
#[tokio::test(start_paused = true)]
async fn two_coordinators_do_not_make_the_same_name_twice() {
    for (version, simulated) in [("1", db_servers as fn(&Tree) -> _), ("2", supervision)] {
        let cluster = cluster(version);
        let first = cluster.coordinator("CRDN-1");
        let second = cluster.coordinator("CRDN-2");
        let body = Some(json!({"name": "c"}));

        let both = async { tokio::join!(first.status(CREATE, body.clone()), second.status(CREATE, body.clone())) };
        let (a, b) = cluster.simulating(simulated, both).await;
        assert_eq!((a.min(b), a.max(b)), (200, 409), "{version}");
    }
}

/// Spec: DS4
#[tokio::test(start_paused = true)]
async fn a_creation_waits_for_the_followers_unless_they_have_failed() {
    let cluster = cluster("1");
    let coordinator = cluster.impatient_coordinator("CRDN-1");
    let create = async |name: &str, query: &str| {
        let request = format!("{CREATE}{query}");
        let body = json!({"name": name, "replicationFactor": 3});
        cluster
            .simulating(never_in_sync, coordinator.status(&request, Some(body)))
            .await
    };

    assert_eq!(create("a", "").await, 408);
    assert_eq!(create("a", "?waitForSyncReplication=0").await, 200);
    cluster.set("/arango/Supervision/Health/PRMR-b/Status", json!("FAILED"));
    assert_eq!(create("b", "").await, 200);
}

#[tokio::test(start_paused = true)]
async fn options_of_the_coordinator_are_defaults_and_limits_for_collections() {
    let cluster = cluster("1");
    let policy = CreationPolicy {
        default_replication_factor: 2,
        min_replication_factor: 2,
        max_replication_factor: 2,
        max_number_of_shards: 3,
        write_concern: 2,
        wait_for_sync: true,
        ..CreationPolicy::default()
    };
    let coordinator = cluster.coordinator_with_policy("CRDN-1", policy);
    let create = async |query: &str, body: Json| {
        let request = format!("POST /_api/collection{query}");
        cluster
            .simulating(db_servers, coordinator.send(&request, Some(body)))
            .await
            .1
    };

    let created = create("", json!({"name": "a", "numberOfShards": 3})).await;
    let properties = ["replicationFactor", "writeConcern", "waitForSync"].map(|key| &created[key]);
    assert_eq!(json!(properties), json!([2, 2, true]));

    assert_eq!(
        create("", json!({"name": "b", "numberOfShards": 4})).await["errorNum"],
        1450
    );
    for factor in [1, 3] {
        let body = json!({"name": format!("c{factor}"), "replicationFactor": factor, "writeConcern": 1});
        assert_eq!(create("", body.clone()).await["errorNum"], 10);
        assert_eq!(
            create("?enforceReplicationFactor=0", body).await["replicationFactor"],
            factor
        );
    }
}
