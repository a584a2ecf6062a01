//! The collections of a group: places their logs and shards, adds and drops them, copies properties and indexes,
//! updates the servers of shards.

use std::collections::BTreeMap;
use std::sync::Arc;

use agencysh_agency::Value;
use agencysh_model::collection::{CollectionEntry, ShardId, Shards, distribute, has_index, index_id, is_true};
use agencysh_model::{
    GroupPlan, LogImplementation, LogPlan, LogProperties, LogTarget, ParticipantFlags, ServerId, ShardSheaf,
};
use rand::rngs::StdRng;
use rand::seq::SliceRandom;
use serde_json::json;

use super::{ClusterServers, Group, GroupAction, GroupCollection, log_config, replica_count};
use crate::supervision::IdPool;

/// Properties that can be changed, besides the indexes.
const MUTABLE_PROPERTIES: [&str; 3] = ["cacheEnabled", "computedValues", "schema"];

/// Adds a collection that is not in the Plan, or drops one that is no longer in the Target.
pub(super) fn add_or_drop(group: &Group, plan: &GroupPlan, ids: &mut IdPool) -> Option<GroupAction> {
    let mut missing = group.collections.iter().filter(|(id, _)| !group.is_planned(id));
    if let Some((id, target)) = missing.find_map(|(id, it)| Some((id, it.target.as_ref()?))) {
        let servers = group.logs.iter().map(|log| {
            let planned = log.plan.as_ref().map(servers_in_plan);
            planned
                .or_else(|| log.target.as_ref().map(servers_in_target))
                .unwrap_or_default()
        });
        let collection = plan_collection(target, &servers.collect::<Vec<_>>(), ids)?;
        return Some(GroupAction::AddCollection {
            id: id.clone(),
            collection,
        });
    }

    // An empty id cannot be dropped, as no path can name it.
    let mut planned = plan.collections.keys().filter(|id| !id.is_empty());
    let dropped = planned.find(|id| !group.target.collections.contains_key(*id))?;
    let is_reported = group.collections.get(dropped).is_some_and(|it| it.current.is_some());
    Some(GroupAction::DropCollection {
        id: dropped.clone(),
        is_reported,
    })
}

/// Copies changed properties and indexes of a collection.
pub(super) fn update_properties(group: &Group) -> Option<GroupAction> {
    group.collections.iter().find_map(|(id, collection)| {
        let (target, plan) = (collection.target.as_ref()?, collection.plan.as_ref()?);
        let indexes = next_indexes(target, plan, collection);
        let mut changed = CollectionEntry {
            indexes,
            ..plan.clone()
        };
        for name in MUTABLE_PROPERTIES {
            changed.rest.remove(name);
            changed
                .rest
                .extend(target.rest.get(name).map(|value| (name.into(), value.clone())));
        }
        (changed != *plan)
            .then(|| GroupAction::ChangeCollections(BTreeMap::from([(id.clone(), [plan.clone(), changed])])))
    })
}

/// Returns the indexes to be planned. A new index has `isBuilding` until all shards have it.
fn next_indexes(target: &CollectionEntry, plan: &CollectionEntry, collection: &GroupCollection) -> Vec<Value> {
    let contains = |indexes: &[Value], index: &Value| {
        index_id(index).is_some_and(|id| indexes.iter().any(|other| index_id(other) == Some(id)))
    };
    let is_complete = |index: &Value| {
        index_id(index).is_some_and(|id| {
            let mut shards = collection.shards().iter().map(|it| collection.current_shard(it));
            shards.all(|shard| shard.is_some_and(|shard| has_index(shard, id)))
        })
    };
    let kept = plan
        .indexes
        .iter()
        .filter(|index| contains(&target.indexes, index))
        .map(|index| {
            let mut index = index.clone();
            if is_true(&index, "isBuilding") && is_complete(&index) {
                index.ensure_object().remove("isBuilding");
            }
            index
        });
    let is_new = |index: &&Value| index_id(index).is_some() && !contains(&plan.indexes, index);
    let new = target.indexes.iter().filter(is_new).map(|index| {
        let mut index = index.clone();
        index.ensure_object().insert(Arc::from("isBuilding"), Value::Bool(true));
        index
    });
    kept.chain(new).collect()
}

/// Copies the servers of logs to `shards` of the collections.
pub(super) fn update_shards(group: &Group) -> Option<GroupAction> {
    let servers: Vec<_> = group
        .logs
        .iter()
        .map(|log| log.plan.as_ref().map(servers_in_plan))
        .collect();

    let changed = group.collections.iter().filter_map(|(id, collection)| {
        let plan = collection.plan.as_ref()?;
        let shards = collection.shards().iter().zip(&servers).filter_map(|(shard, servers)| {
            // The servers of a log that is not in the Plan stay the same.
            let servers = servers.as_ref().or_else(|| plan.shards.as_ref()?.get(shard));
            Some((shard.clone(), servers?.clone()))
        });
        let changed = CollectionEntry {
            shards: Some(shards.collect()),
            ..plan.clone()
        };
        (changed != *plan).then(|| (id.clone(), [plan.clone(), changed]))
    });

    let changed: BTreeMap<_, _> = changed.collect();
    (!changed.is_empty()).then_some(GroupAction::ChangeCollections(changed))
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
    group: &Group,
    servers: &ClusterServers,
    ids: &mut IdPool,
    random: &mut StdRng,
) -> Option<GroupAction> {
    let target = &group.target;
    let attributes = &target.attributes.mutable;
    let mut candidates: Vec<ServerId> = if attributes.is_satellite() {
        servers.known().cloned().collect()
    } else {
        servers.healthy().cloned().collect()
    };
    candidates.retain(|server| !target.avoid_servers.contains(server));

    let is_available = |server: &ServerId| !servers.cleaned.contains(server);
    let available = candidates.iter().filter(|server| is_available(server)).count();
    if available >= replica_count(attributes, servers) {
        candidates.retain(is_available);
    }

    candidates.shuffle(random);
    let shards = usize::try_from(target.attributes.immutable.number_of_shards).ok()?;
    if candidates.is_empty() {
        return None;
    }

    let placement = distribute(&candidates, shards, replica_count(attributes, servers));
    let logs = placement.iter().enumerate().map(|(index, servers_of_log)| {
        let parameters = json!({ "databaseName": database, "groupId": target.id, "shardSheafIndex": index });
        let flags = ParticipantFlags::default();
        Some(LogTarget {
            id: ids.next_id()?,
            version: Some(1),
            leader: servers_of_log.first().cloned(),
            owner: None,
            participants: servers_of_log.iter().map(|server| (server.clone(), flags)).collect(),
            config: log_config(attributes, servers),
            properties: LogProperties {
                implementation: LogImplementation {
                    kind: "document".to_owned(),
                    parameters: Some(parameters.into()),
                },
            },
            supervision: None,
        })
    });
    let logs = logs.collect::<Option<Vec<_>>>()?;
    let collections = group.collections.iter().filter_map(|(id, collection)| {
        let collection = plan_collection(collection.target.as_ref()?, &placement, ids);
        Some(collection.map(|collection| (id.clone(), collection)))
    });
    let collections = collections.collect::<Option<BTreeMap<_, _>>>()?;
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
