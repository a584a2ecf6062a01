//! The collections of a group: places their logs and shards, adds and drops them, copies properties and indexes,
//! updates the servers of shards.

use std::collections::BTreeMap;
use std::sync::Arc;

use agencysh_model::collection::{CollectionEntry, ShardId, Shards, distribute, has_index, index_id, is_true};
use agencysh_model::{
    GroupPlan, GroupTarget, LogImplementation, LogPlan, LogProperties, LogTarget, ParticipantFlags, ServerId,
    ShardSheaf,
};
use agencysh_store::Value;
use rand::rngs::StdRng;
use rand::seq::SliceRandom;
use serde_json::json;

use super::{ClusterServers, CollectionGroup, GroupAction, GroupCollection, GroupLog, log_config, replica_count};
use crate::supervision::IdPool;

/// Properties that can be changed, besides the indexes.
const MUTABLE_PROPERTIES: [&str; 3] = ["cacheEnabled", "computedValues", "schema"];

/// Adds a collection that is not in the Plan, or drops one that is no longer in the Target.
pub(super) fn add_or_drop(group: &CollectionGroup, plan: &GroupPlan, ids: &mut IdPool) -> Option<GroupAction> {
    for (id, wanted) in &group.collections {
        let Some(target) = &wanted.target else { continue };
        if group.is_planned(id) {
            continue;
        }

        let placement: Vec<_> = group.logs.iter().map(servers_of_log).collect();
        let collection = plan_collection(target, &placement, ids)?;
        return Some(GroupAction::AddCollection {
            id: id.clone(),
            collection,
        });
    }

    // An empty id cannot be dropped, because it cannot be part of a path.
    let mut planned = plan.collections.keys().filter(|id| !id.is_empty());
    let dropped = planned.find(|id| !group.target.collections.contains_key(*id))?;
    let is_reported = group
        .collections
        .get(dropped)
        .is_some_and(|collection| collection.current.is_some());
    Some(GroupAction::DropCollection {
        id: dropped.clone(),
        is_reported,
    })
}

/// Copies changed properties and indexes of a collection.
pub(super) fn update_properties(group: &CollectionGroup) -> Option<GroupAction> {
    group.collections.iter().find_map(|(id, collection)| {
        let target = collection.target.as_ref()?;
        let plan = collection.plan.as_ref()?;
        let changed = next_entry(target, plan, collection);
        if changed == *plan {
            return None;
        }

        let changes = BTreeMap::from([(id.clone(), [plan.clone(), changed])]);
        Some(GroupAction::ChangeCollections(changes))
    })
}

/// Returns the planned entry of a collection with the mutable properties and the indexes of its Target.
fn next_entry(target: &CollectionEntry, plan: &CollectionEntry, collection: &GroupCollection) -> CollectionEntry {
    let mut changed = CollectionEntry {
        indexes: next_indexes(target, plan, collection),
        ..plan.clone()
    };
    for name in MUTABLE_PROPERTIES {
        changed.rest.remove(name);
        if let Some(value) = target.rest.get(name) {
            changed.rest.insert(name.into(), value.clone());
        }
    }
    changed
}

/// Returns the indexes to be planned. A new index has `isBuilding` until all shards have it.
fn next_indexes(target: &CollectionEntry, plan: &CollectionEntry, collection: &GroupCollection) -> Vec<Value> {
    let mut indexes = Vec::new();
    for index in &plan.indexes {
        if !contains_index(&target.indexes, index) {
            continue;
        }
        let mut kept = index.clone();
        if is_true(index, "isBuilding") && is_on_all_shards(collection, index) {
            kept.ensure_object().remove("isBuilding");
        }
        indexes.push(kept);
    }

    for index in &target.indexes {
        if index_id(index).is_some() && !contains_index(&plan.indexes, index) {
            let mut new = index.clone();
            new.ensure_object().insert(Arc::from("isBuilding"), Value::Bool(true));
            indexes.push(new);
        }
    }
    indexes
}

/// Compares by id. An index without an id is never found.
fn contains_index(indexes: &[Value], index: &Value) -> bool {
    index_id(index).is_some_and(|id| indexes.iter().any(|listed| index_id(listed) == Some(id)))
}

/// Returns whether each planned shard has reported an index to Current.
fn is_on_all_shards(collection: &GroupCollection, index: &Value) -> bool {
    let Some(id) = index_id(index) else { return false };
    let mut reports = collection.shards().iter().map(|shard| collection.current_shard(shard));
    reports.all(|report| report.is_some_and(|report| has_index(report, id)))
}

/// Copies the servers of logs to `shards` of the collections.
pub(super) fn update_shards(group: &CollectionGroup) -> Option<GroupAction> {
    let servers: Vec<_> = group
        .logs
        .iter()
        .map(|log| log.plan.as_ref().map(servers_in_plan))
        .collect();

    let mut changes = BTreeMap::new();
    for (id, collection) in &group.collections {
        let Some(plan) = &collection.plan else { continue };
        // The n-th shard of each collection is stored in the n-th log.
        let shards = collection.shards().iter().zip(&servers).filter_map(|(shard, servers)| {
            // The servers of a log that is not in the Plan stay the same.
            let servers = servers.as_ref().or_else(|| plan.shards.as_ref()?.get(shard));
            Some((shard.clone(), servers?.clone()))
        });
        let changed = CollectionEntry {
            shards: Some(shards.collect()),
            ..plan.clone()
        };
        if changed != *plan {
            changes.insert(id.clone(), [plan.clone(), changed]);
        }
    }

    if changes.is_empty() {
        return None;
    }
    Some(GroupAction::ChangeCollections(changes))
}

/// The servers of a log in the Plan, or in its Target while it is not planned.
fn servers_of_log(log: &GroupLog) -> Vec<ServerId> {
    match (&log.plan, &log.target) {
        (Some(plan), _) => servers_in_plan(plan),
        (None, Some(target)) => servers_in_target(target),
        (None, None) => Vec::new(),
    }
}

fn servers_in_plan(log: &LogPlan) -> Vec<ServerId> {
    let leader = log.leader().map(|leader| &leader.server_id);
    leader_first(leader, log.participants_config.participants.keys())
}

fn servers_in_target(log: &LogTarget) -> Vec<ServerId> {
    leader_first(log.leader.as_ref(), log.participants.keys())
}

/// Lists the participants with the leader first and the others in the order of their ids.
fn leader_first<'a>(leader: Option<&ServerId>, participants: impl Iterator<Item = &'a ServerId>) -> Vec<ServerId> {
    let mut servers: Vec<_> = participants.cloned().collect();
    // The sort is stable, and the participants are ordered already.
    servers.sort_by_key(|server| Some(server) != leader);
    servers
}

/// Creates a group with its logs and collections; `None` while there is no server for them.
pub(super) fn create_group(
    database: &str,
    group: &CollectionGroup,
    servers: &ClusterServers,
    ids: &mut IdPool,
    random: &mut StdRng,
) -> Option<GroupAction> {
    let target = &group.target;
    let attributes = &target.attributes.mutable;
    let mut candidates = candidate_servers(target, servers);
    candidates.shuffle(random);
    let shards = usize::try_from(target.attributes.immutable.number_of_shards).ok()?;
    if candidates.is_empty() {
        return None;
    }

    let placement = distribute(&candidates, shards, replica_count(attributes, servers));
    let mut logs = Vec::new();
    for (index, participants) in placement.iter().enumerate() {
        logs.push(new_log(database, target, index, ids.next_id()?, participants, servers));
    }

    let mut collections = BTreeMap::new();
    for (id, collection) in &group.collections {
        if let Some(target) = &collection.target {
            collections.insert(id.clone(), plan_collection(target, &placement, ids)?);
        }
    }

    let plan = GroupPlan {
        id: target.id,
        leader: target.leader.clone(),
        collections: collections.keys().map(|id| (id.clone(), Default::default())).collect(),
        attributes: target.attributes.clone(),
        shard_sheaves: logs.iter().map(|log| ShardSheaf { replicated_log: log.id }).collect(),
    };
    Some(GroupAction::CreateGroup {
        plan,
        logs,
        collections,
    })
}

/// The servers on which the logs of a new group may be placed.
fn candidate_servers(group: &GroupTarget, servers: &ClusterServers) -> Vec<ServerId> {
    let attributes = &group.attributes.mutable;
    let mut candidates: Vec<ServerId> = if attributes.is_satellite() {
        servers.known().cloned().collect()
    } else {
        servers.healthy().cloned().collect()
    };
    candidates.retain(|server| !group.avoid_servers.contains(server));

    // Servers that are cleaned out remain candidates only if the others are too few.
    let available = candidates
        .iter()
        .filter(|server| !servers.cleaned.contains(*server))
        .count();
    if available >= replica_count(attributes, servers) {
        candidates.retain(|server| !servers.cleaned.contains(server));
    }
    candidates
}

/// The Target of the log for one shard sheaf of a new group. The first participant becomes the leader.
fn new_log(
    database: &str,
    group: &GroupTarget,
    sheaf_index: usize,
    id: u64,
    participants: &[ServerId],
    servers: &ClusterServers,
) -> LogTarget {
    let parameters = json!({ "databaseName": database, "groupId": group.id, "shardSheafIndex": sheaf_index });
    let flags = ParticipantFlags::default();
    LogTarget {
        id,
        version: Some(1),
        leader: participants.first().cloned(),
        owner: None,
        participants: participants.iter().map(|server| (server.clone(), flags)).collect(),
        config: log_config(&group.attributes.mutable, servers),
        properties: LogProperties {
            implementation: LogImplementation {
                kind: "document".to_owned(),
                parameters: Some(parameters.into()),
            },
        },
        supervision: None,
    }
}

/// Adds shards with these servers to a collection, unless it is virtual. `None` if there are too few ids.
pub(super) fn plan_collection(
    target: &CollectionEntry,
    placement: &[Vec<ServerId>],
    ids: &mut IdPool,
) -> Option<CollectionEntry> {
    let placement = if target.is_virtual() { &[] } else { placement };
    let mut shard_order = Vec::with_capacity(placement.len());
    let mut shards = Shards::new();
    for servers in placement {
        let shard: ShardId = format!("s{}", ids.next_id()?).into();
        let mut servers = servers.clone();
        if let Some((_, followers)) = servers.split_first_mut() {
            followers.sort();
        }
        shards.insert(shard.clone(), servers);
        shard_order.push(shard);
    }

    Some(CollectionEntry {
        shard_order: Some(shard_order),
        shards: Some(shards),
        ..target.clone()
    })
}
