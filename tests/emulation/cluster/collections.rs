//! Collections, collection groups and their shards (cluster-model.md, S52 to S56).

use std::collections::BTreeSet;

use serde_json::{Value, json};

use crate::cluster::support::{DATABASE, ReplicatedLog, TestCluster, wait_for, wait_until};

fn api(rest: &str) -> String {
    format!("/_db/{DATABASE}/_api/collection{rest}")
}

/// Creates a collection and returns its id.
fn create_collection(cluster: &TestCluster, body: Value) -> String {
    let created = cluster.send_to_coordinator("POST", &api(""), Some(body));
    assert_eq!(created.status, 200, "{created:?}");
    created.body["id"].as_str().unwrap().to_owned()
}

/// Returns the collection in Plan.
fn planned(cluster: &TestCluster, id: &str) -> Value {
    cluster
        .client
        .get(&format!("Plan/Collections/{DATABASE}/{id}"))
        .unwrap()
        .unwrap_or_default()
}

fn group_of(cluster: &TestCluster, id: &str) -> Value {
    let group = planned(cluster, id)["groupId"].to_string();
    let part = |part: &str| {
        let path = format!("{part}/CollectionGroups/{DATABASE}/{group}");
        cluster.client.get(&path).unwrap().unwrap_or_default()
    };
    json!({ "Target": part("Target"), "Plan": part("Plan"), "Current": part("Current") })
}

fn logs_of<'a>(cluster: &'a TestCluster, id: &str) -> Vec<ReplicatedLog<'a>> {
    let group = group_of(cluster, id);
    let sheaves = group["Plan"]["shardSheaves"].as_array().unwrap();
    let ids = sheaves.iter().map(|sheaf| sheaf["replicatedLog"].as_u64().unwrap());
    ids.map(|id| ReplicatedLog { cluster, id }).collect()
}

fn shard_ids(cluster: &TestCluster, id: &str) -> BTreeSet<String> {
    let plan = planned(cluster, id);
    plan["shards"].as_object().unwrap().keys().cloned().collect()
}

/// Whether `server` leads a shard of the collection `id` in both Plan and Current.
fn leads_shard(cluster: &TestCluster, id: &str, shard: &str, server: &str) -> bool {
    let path = format!("Current/Collections/{DATABASE}/{id}/{shard}/servers");
    let current = cluster.client.get(&path).unwrap().unwrap_or_default();
    let plan = planned(cluster, id);
    plan["shards"][shard][0] == server && current[0] == server
}

fn unique(cluster: &TestCluster, name: &str) -> String {
    format!("{name}{}", cluster.unique())
}

/// Spec: S52
#[test]
fn a_collection_has_a_group_logs_and_shards() {
    let cluster = TestCluster::with_members(3, 1);
    let body = json!({
        "name": unique(&cluster, "c"), "numberOfShards": 3, "replicationFactor": 2, "writeConcern": 2,
        "waitForSync": true,
    });
    let id = create_collection(&cluster, body);

    let plan = planned(&cluster, &id);
    let shards: Vec<&str> = plan["shardsR2"]
        .as_array()
        .unwrap()
        .iter()
        .map(|shard| shard.as_str().unwrap())
        .collect();
    assert_eq!(shards.len(), 3);

    let group = group_of(&cluster, &id);
    let mutable = json!({ "replicationFactor": 2, "writeConcern": 2, "waitForSync": true });
    assert_eq!(group["Target"]["attributes"]["mutable"], mutable);
    assert_eq!(group["Plan"]["shardSheaves"].as_array().unwrap().len(), 3);
    assert_eq!(
        group["Current"]["supervision"]["targetVersion"],
        group["Target"]["version"]
    );

    for (log, shard) in logs_of(&cluster, &id).iter().zip(&shards) {
        let state = log.wait_established();
        let servers = plan["shards"][shard].as_array().unwrap();
        assert_eq!(servers[0].as_str(), state.leader());
        assert_eq!(servers.len(), 2);
        assert_eq!(state.plan["properties"]["implementation"]["type"], "document");

        let path = format!("Current/Collections/{DATABASE}/{id}/{shard}");
        let current = wait_for("the shard in Current", || cluster.client.get(&path).unwrap());
        assert_eq!(
            (&current["error"], &current["servers"][0]),
            (&json!(false), &servers[0])
        );
    }
}

/// Spec: S53
#[test]
fn shards_follow_the_leaders_of_their_logs() {
    let cluster = TestCluster::with_members(3, 1);
    let body = json!({ "name": "c", "numberOfShards": 1, "replicationFactor": 3, "writeConcern": 2 });
    let id = create_collection(&cluster, body);
    let shard = planned(&cluster, &id)["shardsR2"][0].as_str().unwrap().to_owned();
    let log = logs_of(&cluster, &id).remove(0);
    let before = log.wait_established();
    let leader = log.leader();
    assert_eq!(before.target["leader"], json!(leader));

    cluster.control.suspend(&leader).unwrap();
    let state = log.wait("another leader", |state| {
        state.leader().is_some_and(|id| id != leader) && state.is_established()
    });
    let successor = state.leader().unwrap();
    wait_until("the new leader of the shard", || {
        leads_shard(&cluster, &id, &shard, successor)
    });

    cluster.control.resume(&leader).unwrap();
    let state = log.wait("return of the leadership", |state| {
        state.leader() == Some(&*leader) && state.is_established()
    });
    assert_eq!(state.term(), before.term() + 3);
    wait_until("the former leader of the shard", || {
        leads_shard(&cluster, &id, &shard, &leader)
    });
}

/// Spec: S54
#[test]
fn the_replication_factor_of_a_group_is_changed() {
    let cluster = TestCluster::with_members(4, 1);
    let body = json!({
        "name": unique(&cluster, "c"), "numberOfShards": 2, "replicationFactor": 2, "writeConcern": 1,
    });
    let id = create_collection(&cluster, body);
    let group = planned(&cluster, &id)["groupId"].to_string();
    let path = format!("Target/CollectionGroups/{DATABASE}/{group}");

    for factor in [4, 2] {
        let mut version = 0;
        let changed = cluster.client.update(&path, |old| {
            let mut group = old.cloned().unwrap();
            version = group["version"].as_u64().unwrap() + 1;
            group["version"] = json!(version);
            group["attributes"]["mutable"]["replicationFactor"] = json!(factor);
            Ok::<_, agencysh_client::ClientError>(Some(group))
        });
        changed.unwrap();

        wait_until("the new replication factor of the group", || {
            group_of(&cluster, &id)["Current"]["supervision"]["targetVersion"] == version
        });

        for log in logs_of(&cluster, &id) {
            let state = log.state();
            assert_eq!(state.target_participants().len(), factor, "{state:?}");
            assert_eq!(state.target["config"]["softWriteConcern"], factor);
            log.wait("the participants in Plan", |state| state.participants().len() == factor);
        }
    }
}

/// Spec: S55
#[test]
fn collections_of_a_group_share_logs_until_the_last_one_is_dropped() {
    let cluster = TestCluster::with_members(3, 1);
    let first = unique(&cluster, "c");
    let second = unique(&cluster, "c");
    let id = create_collection(
        &cluster,
        json!({ "name": first, "numberOfShards": 2, "replicationFactor": 2 }),
    );
    let other = create_collection(&cluster, json!({ "name": second, "distributeShardsLike": first }));

    let logs: Vec<u64> = logs_of(&cluster, &id).iter().map(|log| log.id).collect();
    assert_eq!(
        logs_of(&cluster, &other).iter().map(|log| log.id).collect::<Vec<_>>(),
        logs
    );

    let group = planned(&cluster, &id)["groupId"].clone();
    assert_eq!(planned(&cluster, &other)["groupId"], group);
    assert!(shard_ids(&cluster, &id).is_disjoint(&shard_ids(&cluster, &other)));

    for name in [&second, &first] {
        let dropped = cluster.send_to_coordinator("DELETE", &api(&format!("/{name}")), None);
        assert_eq!(dropped.status, 200, "{dropped:?}");
    }

    let key = group.to_string();
    cluster.wait_until("removal of group and logs", |tree| {
        ["Target", "Plan", "Current"].into_iter().all(|part| {
            let remaining_logs = &tree[part]["ReplicatedLogs"][DATABASE];
            tree[part]["CollectionGroups"][DATABASE].get(&key).is_none()
                && logs.iter().all(|id| remaining_logs.get(id.to_string()).is_none())
        })
    });
}

/// Spec: S56
#[test]
fn the_hidden_collections_of_a_smart_edge_collection_have_the_shards() {
    let cluster = TestCluster::with_members(3, 1);
    let name = unique(&cluster, "e");
    let body = json!({
        "name": name, "type": 3, "isSmart": true, "numberOfShards": 2, "replicationFactor": 2,
        "shardKeys": ["_key:"],
    });
    let id = create_collection(&cluster, body);

    let visible = planned(&cluster, &id);
    assert!(
        visible["shards"].as_object().is_none_or(|shards| shards.is_empty()),
        "{visible}"
    );

    let shadows = visible["shadowCollections"].as_array().unwrap();
    assert_eq!(shadows.len(), 3, "{visible}");
    let names: BTreeSet<String> = shadows
        .iter()
        .map(|id| {
            let id = id.as_str().map_or_else(|| id.to_string(), str::to_owned);
            let part = planned(&cluster, &id);
            assert_eq!(part["shards"].as_object().unwrap().len(), 2, "{part}");
            assert_eq!(part["isSmartChild"], true, "{part}");
            part["name"].as_str().unwrap().to_owned()
        })
        .collect();
    let expected = ["_local_", "_from_", "_to_"].map(|prefix| format!("{prefix}{name}"));
    assert_eq!(names, BTreeSet::from(expected));
}
