//! Finds the shards of a collection by its name.
//!
//! The Plan is keyed by id, so a search for a name takes all collections of the database. Two guesses avoid that: the
//! id that the name had last time, and the one that a coordinator knows. Each is checked against the Plan.

use std::collections::HashMap;
use std::sync::Mutex;

use agencysh_client::AgencyClient;
use agencysh_client::connection::SYSTEM_DATABASE;
use agencysh_model::{Collection, Scope, paths};
use agencysh_runtime::prelude::*;

use super::shard::{shard_handle, unknown_shard};
use super::{Cluster, Shard};
use crate::cluster_error;

/// Bounds the memory of a run that keeps creating collections.
const MAX_REMEMBERED: usize = 4096;

/// The number of a cluster, a database, and the name of a collection.
type FullName = (i64, String, String);

/// The ids under which the Plan had a collection.
#[derive(Clone)]
struct Location {
    id: String,
    group_id: Option<u64>,
}

/// The collections that a run has found.
#[derive(Default)]
struct Locations(Mutex<HashMap<FullName, Location>>);

impl Locations {
    fn get(&self, name: &FullName) -> Option<Location> {
        lock(&self.0).get(name).cloned()
    }

    fn remember(&self, name: FullName, shard: &Shard) {
        let mut all = lock(&self.0);
        if all.len() >= MAX_REMEMBERED {
            all.clear();
        }
        let location = Location {
            id: shard.collection_id.clone(),
            group_id: shard.group_id,
        };
        all.insert(name, location);
    }
}

/// The paths that list the shards of a collection and their logs.
pub(super) fn collection_scope(database: &str, id: &str, group_id: Option<u64>) -> Scope {
    let own = [
        paths::plan_collection(database, id),
        paths::replication_version(database),
    ];
    let group = group_id.map(|group| paths::plan_group(database, group));
    Scope::of(own.into_iter().chain(group))
}

/// The shards of a collection, in the order of their numbers. `database` defaults to the current one.
pub(super) fn shards_of(
    run: &Run,
    cluster: &Cluster,
    agency: &AgencyClient,
    collection: &str,
    database: Option<&str>,
) -> Result<Vec<Shard>> {
    let current = run
        .target
        .connections
        .database()
        .unwrap_or_else(|| SYSTEM_DATABASE.to_owned());
    // Neither name can have a slash.
    let (database, collection) = match (database, collection.split_once('/')) {
        (None, Some(names)) => names,
        (Some(given), Some(names)) if given == names.0 => names,
        _ => (database.unwrap_or(&current), collection),
    };
    let is_wanted = |planned: &Collection<'_>| planned.name() == Some(collection) && !planned.is_building();

    // Without an agent, each read gets the whole tree, so a guess saves nothing.
    let may_guess = agency.reads_from_agents();
    let locations = run.extension::<Locations>();
    let full_name = (cluster.number(), database.to_owned(), collection.to_owned());
    if may_guess && let Some(Location { id, group_id }) = locations.get(&full_name) {
        let shards = agency.evaluate_from(collection_scope(database, &id, group_id), |tree| {
            let planned = tree.collection(database, &id).filter(is_wanted)?;
            Some(handles_of(cluster, &planned))
        })?;
        if let Some(shards) = shards {
            return Ok(shards);
        }
    }

    let properties = if may_guess {
        cluster.probe_collection(database, collection).map_err(cluster_error)?
    } else {
        None
    };
    let properties = properties.unwrap_or_default();
    let likely_id = properties["id"].as_str();
    let scope = likely_id.map(|id| collection_scope(database, id, properties["groupId"].as_u64()));
    let shards = agency.evaluate_from(scope.unwrap_or_default(), |tree| {
        let likely = likely_id.and_then(|id| tree.collection(database, id));
        let planned = likely
            .filter(is_wanted)
            .or_else(|| tree.collections_of(database).find(is_wanted))?;
        Some(handles_of(cluster, &planned))
    })?;
    let Some(shards) = shards else {
        let message = format!("there is no collection '{collection}' in database '{database}'");
        return Err(unknown_shard(message));
    };

    if let Some(first) = shards.first() {
        locations.remember(full_name, first);
    }
    Ok(shards)
}

fn handles_of(cluster: &Cluster, collection: &Collection<'_>) -> Vec<Shard> {
    let logs = collection.tree().shard_logs(collection.database, collection.id);
    let log_ids: HashMap<&str, u64> = logs.into_iter().rev().collect();

    let unnamed = shard_handle(cluster, collection, "", None);
    let handle = |name: &str| Shard {
        name: name.to_owned(),
        log_id: log_ids.get(name).copied(),
        ..unnamed.clone()
    };
    let names = collection.shard_names().into_iter();
    names
        .filter(|name| collection.shard(name).is_some())
        .map(handle)
        .collect()
}
