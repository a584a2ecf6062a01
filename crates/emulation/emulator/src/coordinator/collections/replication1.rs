//! Collections with replication version 1: entries in `Plan/Collections`, one list of servers for
//! each shard, the leader first.

use agencysh_model::collection::distribute;
use agencysh_model::{ServerId, Transaction, paths};
use agencysh_store::Value;
use serde_json::{Map, Value as Json, json};

use super::create_request::{CreateCollection, NewCollection, ReplicationFactor};
use crate::coordinator::http_json::object;

/// The entry of a collection in the Plan, with its id.
pub(super) type PlanEntry = (String, Map<String, Json>);

/// Distributes the replicas of each shard round-robin.
pub(super) fn distribute_shards(
    number_of_shards: u64,
    replication_factor: ReplicationFactor,
    servers: &[ServerId],
) -> Vec<Vec<ServerId>> {
    let replicas = match replication_factor {
        ReplicationFactor::SATELLITE => servers.len(),
        ReplicationFactor(number) => number as usize,
    };
    distribute(servers, number_of_shards as usize, replicas)
}

/// Plan entries of collections that are created together. Their shards are distributed like the collection `like`, or
/// else like the first new collection. Shards are numbered from `first_shard`.
pub(super) fn plan_entries(
    request: &CreateCollection,
    collections: &[NewCollection],
    like: Option<&str>,
    shard_servers: &[Vec<ServerId>],
    first_shard: u64,
) -> Vec<PlanEntry> {
    let mut numbers = first_shard..;
    let like = like.or_else(|| Some(&collections.first()?.id));

    let mut entries = Vec::new();
    for collection in collections {
        let servers = if collection.has_shards() { shard_servers } else { &[] };
        // The numbers continue from one collection to the next.
        let shards: Map<String, Json> = servers
            .iter()
            .zip(&mut numbers)
            .map(|(servers, number)| (format!("s{number}"), json!(servers)))
            .collect();

        let mut entry = collection.entry.clone();
        entry.extend(object(json!({
            "numberOfShards": shards.len(),
            "replicationFactor": request.replication_factor.to_json(),
            "writeConcern": request.write_concern,
            "minReplicationFactor": request.write_concern,
            "waitForSync": request.wait_for_sync,
            "shardsR2": shards.keys().collect::<Vec<_>>(),
            "shards": shards,
        })));
        if let Some(like) = like.filter(|like| *like != collection.id) {
            entry.insert("distributeShardsLike".to_owned(), json!(like));
        }
        entries.push((collection.id.clone(), entry));
    }
    entries
}

/// Adds entries to the Plan, marked as being created, unless the Plan has changed.
pub(super) fn begin_creation(
    database: &str,
    entries: &[PlanEntry],
    building: &Map<String, Json>,
    plan_version: &Value,
) -> Transaction {
    let mut transaction = Transaction::new();
    for (id, entry) in entries {
        let mut entry = entry.clone();
        entry.extend(building.clone());
        let path = paths::plan_collection(database, id);
        transaction = transaction.set(&*path, entry).when_missing(path);
    }

    transaction
        .increment(paths::PLAN_VERSION)
        .when_equal(paths::PLAN_VERSION, plan_version)
        .when_exists(paths::plan_database(database))
}

/// Removes the marks that [`begin_creation`] has set.
pub(super) fn finish_creation(database: &str, entries: &[PlanEntry]) -> Transaction {
    let mut transaction = Transaction::new();
    for (id, _) in entries {
        let path = paths::plan_collection(database, id);
        for key in ["isBuilding", "coordinator", "coordinatorRebootId"] {
            transaction = transaction.delete(format!("{path}/{key}"));
        }
        transaction = transaction.when_equal(format!("{path}/isBuilding"), true);
    }
    transaction.increment(paths::PLAN_VERSION)
}

/// Removes collections from the Plan.
pub(super) fn remove_from_plan<'a>(database: &str, ids: impl Iterator<Item = &'a String>) -> Transaction {
    let mut transaction = Transaction::new();
    for id in ids {
        transaction = transaction.delete(paths::plan_collection(database, id));
    }
    transaction.increment(paths::PLAN_VERSION)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Spec: cluster-model.md §6.2
    #[test]
    fn shards_are_placed_in_turn() {
        let servers: Vec<ServerId> = ["a", "b", "c"].map(ServerId::from).to_vec();
        let distribute = |shards, factor| {
            let shards = distribute_shards(shards, factor, &servers);
            shards.iter().map(|servers| servers.concat()).collect::<Vec<String>>()
        };
        assert_eq!(distribute(4, ReplicationFactor(2)), ["ab", "bc", "ca", "ab"]);
        assert_eq!(distribute(1, ReplicationFactor(5)), ["abc"]);
        assert_eq!(distribute(1, ReplicationFactor::SATELLITE), ["abc"]);
        let without_servers = distribute_shards(2, ReplicationFactor(1), &[]);
        assert_eq!(without_servers, [Vec::<ServerId>::new(), Vec::new()]);
    }
}
