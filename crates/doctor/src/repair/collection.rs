//! Settings of the collections of a database.

use agencysh_model::collection::SHARDING_STRATEGIES;
use agencysh_model::{Collection, Node, Role, Shard, Snapshot};
use serde_json::Value as Json;

use super::{Decision, refuse};
use crate::words::{count, listed, plain};
use crate::{Refusal, Step};

/// New settings; those that are `None` stay.
#[derive(Clone, Debug, Default)]
pub struct Settings {
    /// Names of the collections to change. If there are none: all, and the default of the database for new ones.
    pub collections: Vec<String>,
    /// The number of replicas that must be in sync for a write.
    pub write_concern: Option<u64>,
    /// System collections get it only if they are named.
    pub wait_for_sync: Option<bool>,
    /// Only collections that have none get it.
    pub sharding_strategy: Option<String>,
}

impl Settings {
    fn describe(&self) -> String {
        let settings = [
            self.write_concern.map(|number| format!("writeConcern to {number}")),
            self.wait_for_sync.map(|flag| format!("waitForSync to {flag}")),
            self.sharding_strategy
                .as_ref()
                .map(|name| format!("a missing shardingStrategy to {name}")),
        ];
        listed(settings.into_iter().flatten())
    }
}

/// Changes settings of collections. With replication version 2, it changes their collection groups.
///
/// # Errors
/// A name is unknown, or no collection can have the write concern.
pub fn set(snapshot: &Snapshot, database: &str, settings: &Settings) -> Decision {
    let plan = snapshot.tree.node("Plan/Databases").child(database);
    if !plan.is_object() || plan.at("isBuilding").is_true() {
        let known = listed(snapshot.tree.node("Plan/Databases").keys());
        return Err(Refusal::UnknownName(format!(
            "unknown database '{database}'; the cluster has {known}"
        )));
    }

    // Read only to become a precondition: a database that is dropped and created again has another id.
    plan.at("id").value();

    if let Some(name) = settings
        .sharding_strategy
        .as_deref()
        .filter(|name| !SHARDING_STRATEGIES.contains(name))
    {
        let known = SHARDING_STRATEGIES.join(", ");
        return Err(Refusal::UnknownName(format!(
            "unknown sharding strategy '{name}', expected one of {known}"
        )));
    }

    let collections = selected(snapshot, database, &settings.collections)?;
    let scope = match &settings.collections[..] {
        [] => format!("database {database}"),
        _ => listed(collections.iter().map(Collection::full_name)),
    };
    let mut step = Step::new("change", format!("{} in {scope}", settings.describe()));

    if let Some(write_concern) = settings.write_concern {
        let default = settings.collections.is_empty().then_some(&plan);
        step = set_write_concern(snapshot, step, default, &collections, write_concern)?;
    }
    if let Some(flag) = settings.wait_for_sync {
        for collection in &collections {
            if !settings.collections.is_empty() || is_user_collection(collection) {
                step = set_attribute(step, collection, "waitForSync", flag.into());
            }
        }
    }
    if let Some(strategy) = &settings.sharding_strategy {
        step = set_missing_strategy(step, &collections, strategy);
    }
    Ok(step)
}

/// The hidden parts of a smart edge collection belong to the user, though their names begin with `_`.
fn is_user_collection(collection: &Collection<'_>) -> bool {
    collection.plan.at("isSmartChild").is_true() || !collection.name().is_some_and(|name| name.starts_with('_'))
}

fn set_missing_strategy(mut step: Step, collections: &[Collection<'_>], strategy: &str) -> Step {
    let missing: Vec<_> = collections
        .iter()
        .filter(|collection| !collection.has_logs())
        .map(|collection| collection.plan.at("shardingStrategy"))
        .filter(|node| node.non_null().is_none())
        .collect();

    if !missing.is_empty() {
        step = step.warn("with another strategy than the one that they were written with, documents are not found");
    }
    missing.iter().fold(step, |step, node| step.set(node, strategy))
}

/// The collections with these names, or all, except those that are being created.
fn selected<'a>(snapshot: &'a Snapshot, database: &'a str, names: &[String]) -> Result<Vec<Collection<'a>>, Refusal> {
    let tree = &snapshot.tree;
    let is_named =
        |collection: &Collection<'_>| names.is_empty() || names.iter().any(|name| collection.name() == Some(name));

    // The shards of a smart edge collection are in hidden collections.
    let parts: Vec<String> = tree
        .collections_of(database)
        .filter(is_named)
        .flat_map(|collection| collection.plan.at("shadowCollections").elements())
        .map(|id| plain(Some(id)))
        .collect();
    let collections: Vec<_> = tree
        .collections_of(database)
        .filter(|collection| is_named(collection) || parts.iter().any(|id| id == collection.id))
        // `collections_of` only searches; looked up by id, what is read of a collection becomes a precondition
        .filter_map(|collection| tree.collection(database, collection.id))
        .filter(|collection| collection.name().is_some() && !collection.is_building())
        .collect();

    let unknown = names
        .iter()
        .find(|name| collections.iter().all(|collection| collection.name() != Some(name)));
    if let Some(name) = unknown {
        return Err(Refusal::UnknownName(format!(
            "database {database} has no collection '{name}'"
        )));
    }
    Ok(collections)
}

/// Sets an attribute of a collection, or of its group.
fn set_attribute(step: Step, collection: &Collection<'_>, key: &'static str, value: Json) -> Step {
    let Some(id) = collection.plan.at("groupId").number() else {
        return step.set(&collection.plan.at(key), value);
    };

    let group = collection
        .tree()
        .node("Target/CollectionGroups")
        .child(collection.database)
        .child(id.to_string());
    let node = group.at("attributes/mutable").at(key);
    match node.value() {
        Some(present) if Json::from(present) != value => step.set(&node, value).raise(&group.at("version")),
        _ => step,
    }
}

/// The number of replicas that are in sync on servers that are not lost.
fn running_in_sync(snapshot: &Snapshot, shard: &Shard<'_>) -> u64 {
    shard
        .in_sync()
        .iter()
        .filter(|id| !snapshot.tree.server(id).is_lost())
        .count() as u64
}

/// Sets the write concern where the replication factor allows it; `default` is the database, if it is meant, too.
fn set_write_concern(
    snapshot: &Snapshot,
    mut step: Step,
    default: Option<&Node<'_>>,
    collections: &[Collection<'_>],
    write_concern: u64,
) -> Decision {
    let servers = snapshot.tree.planned_servers(Role::DbServer).count() as u64;
    if !(1..=servers).contains(&write_concern) {
        refuse!("the write concern must be between 1 and the number of DB-servers, {servers}");
    }

    let (fitting, others): (Vec<_>, Vec<_>) = collections
        .iter()
        .partition(|collection| collection.replication_factor() >= Some(write_concern));
    let mut skipped: Vec<String> = others.iter().map(|collection| collection.full_name()).collect();
    let fits = |database: &&Node<'_>| database.at("replicationFactor").number().unwrap_or(1) >= write_concern;
    match default.filter(fits) {
        Some(database) => step = step.set(&database.at("writeConcern"), write_concern),
        None if fitting.is_empty() => {
            refuse!("the write concern {write_concern} is higher than the replicationFactor")
        }
        None => skipped.extend(default.map(|_| "the default for new collections".to_owned())),
    }

    if !skipped.is_empty() {
        step = step.warn(format!(
            "left as they are, for a lower or satellite replicationFactor: {}",
            listed(skipped)
        ));
    }

    let mut read_only = 0;
    for collection in fitting {
        if write_concern > collection.write_concern() {
            read_only += collection
                .shards()
                .filter(|shard| running_in_sync(snapshot, shard) < write_concern)
                .count();
        }

        step = set_attribute(step, collection, "writeConcern", write_concern.into());
        let former_name = collection.plan.at("minReplicationFactor");
        if former_name.exists() && !collection.has_logs() {
            step = step.set(&former_name, write_concern);
        }
    }

    if read_only > 0 {
        step = step.warn(format!(
            "{} would be read-only until more replicas are in sync",
            count(read_only, "shard")
        ));
    }
    Ok(step)
}
