//! A converged group, and decisions after edits.

use agencysh_model::{ServerId, Tree};
use rand::SeedableRng;
use rand::rngs::StdRng;
use serde_json::{Value as Json, json};

use super::cluster::mutable;
use crate::supervision::groups::action::GroupAction;
use crate::supervision::groups::decision::decide;
use crate::supervision::groups::group::CollectionGroup;
use crate::supervision::groups::servers::ClusterServers;
use crate::supervision::round::{DbServerHealth, HealthMap, IdPool};

pub(super) const ABC: [&str; 3] = ["a", "b", "c"];

pub(super) const GROUP: &str = "CollectionGroups/shop/19";

fn collection(id: &str) -> Json {
    json!({
        "groupId": 19, "id": id, "name": format!("c{id}"), "type": 2, "schema": null,
        "indexes": [{"id": "0"}],
    })
}

fn planned_collection(id: &str, shards: [&str; 2]) -> Json {
    let mut planned = collection(id);
    planned["shardsR2"] = json!(shards);
    planned["shards"] = json!({shards[0]: ["a", "b"], shards[1]: ["b", "c"]});
    planned
}

fn log(id: u64, leader: &str, follower: &str) -> Json {
    json!({
        "id": id, "version": 1, "leader": leader, "participants": {leader: {}, follower: {}},
        "config": {"writeConcern": 1, "softWriteConcern": 2, "waitForSync": false},
        "properties": {"implementation": {"type": "document"}},
    })
}

fn planned_log(id: u64, leader: &str, follower: &str) -> Json {
    json!({
        "id": id, "owner": "target",
        "currentTerm": {"term": 1, "leader": {"serverId": leader, "rebootId": 1}},
        "participantsConfig": {
            "generation": 1, "config": {"effectiveWriteConcern": 1, "waitForSync": false},
            "participants": {leader: {}, follower: {}},
        },
        "properties": {"implementation": {"type": "document"}},
    })
}

/// A converged group of two collections and two logs.
pub(super) fn converged() -> Json {
    let attributes = json!({"mutable": mutable(2), "immutable": {"numberOfShards": 2}});
    let members = json!({"20": {}, "21": {}});
    let reported = json!({"servers": ["a", "b"], "indexes": [{"id": "0"}]});
    let reached = json!({"supervision": {"targetVersion": 1}});

    json!({
        "Target": {
            "CollectionGroups": {"shop": {"19": {
                "id": 19, "leader": "20", "version": 1, "collections": members,
                "attributes": attributes,
            }}},
            "Collections": {"shop": {"20": collection("20"), "21": collection("21")}},
            "ReplicatedLogs": {"shop": {"1": log(1, "a", "b"), "2": log(2, "b", "c")}},
        },
        "Plan": {
            "CollectionGroups": {"shop": {"19": {
                "id": 19, "leader": "20", "collections": members, "attributes": attributes,
                "shardSheaves": [{"replicatedLog": 1}, {"replicatedLog": 2}],
            }}},
            "Collections": {"shop": {
                "20": planned_collection("20", ["s1", "s2"]), "21": planned_collection("21", ["s3", "s4"]),
            }},
            "ReplicatedLogs": {"shop": {"1": planned_log(1, "a", "b"), "2": planned_log(2, "b", "c")}},
        },
        "Current": {
            "CollectionGroups": {"shop": {"19": reached}},
            "Collections": {"shop": {
                "20": {"s1": reported, "s2": reported}, "21": {"s3": reported, "s4": reported},
            }},
            "ReplicatedLogs": {"shop": {"1": reached, "2": reached}},
        },
    })
}

/// Sets a value; `null` deletes the path.
pub(super) fn edit(tree: &mut Json, path: &str, value: Json) {
    let mut node = tree;
    let mut keys: Vec<&str> = path.split('/').collect();
    let last = keys.pop().unwrap();

    for key in keys {
        node = match key.parse::<usize>() {
            Ok(position) if node.is_array() => &mut node[position],
            _ => &mut node[key],
        };
    }

    if value.is_null() {
        node.as_object_mut().unwrap().remove(last);
    } else {
        node[last] = value;
    }
}

fn server_id(name: &str) -> ServerId {
    name.trim_start_matches(['!', '-']).into()
}

/// Creates servers: `!` before a name marks a failed one, `-` one that was cleaned out.
pub(super) fn servers(names: &[&str]) -> ClusterServers {
    let health = names.iter().map(|name| {
        let ok = !name.starts_with('!');
        (server_id(name), DbServerHealth { reboot_id: 1, ok })
    });
    let cleaned = names.iter().copied().filter(|name| name.starts_with('-'));

    ClusterServers {
        health: HealthMap(health.collect()),
        cleaned: cleaned.map(server_id).collect(),
    }
}

/// Decides about the group in a tree.
pub(super) fn seeded(tree: &Json, names: &[&str], seed: u64) -> Option<GroupAction> {
    let tree = Tree::from(json!({ "arango": tree }));
    let group = CollectionGroup::read(&tree, "shop", "19", &mut Vec::new()).expect("it can be read");
    let mut ids = IdPool::between(1000, 1000 + group.max_new_ids());
    decide(
        "shop",
        &group,
        &servers(names),
        &mut ids,
        &mut StdRng::seed_from_u64(seed),
    )
}

/// Decides about the converged group after some edits.
pub(super) fn decided(edits: &[(&str, Json)], names: &[&str]) -> Option<GroupAction> {
    let mut tree = converged();
    for (path, value) in edits {
        edit(&mut tree, path, value.clone());
    }
    seeded(&tree, names, 1)
}
