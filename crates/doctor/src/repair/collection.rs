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
    // A database that is dropped and created again has another id.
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
        let is_meant = |one: &&Collection<'_>| {
            !settings.collections.is_empty()
                || one.plan.at("isSmartChild").is_true()
                || !one.name().is_some_and(|name| name.starts_with('_'))
        };
        step = collections
            .iter()
            .filter(is_meant)
            .fold(step, |step, one| set_attribute(step, one, "waitForSync", flag.into()));
    }
    if let Some(strategy) = &settings.sharding_strategy {
        let without = collections
            .iter()
            .filter(|one| !one.has_logs())
            .map(|one| one.plan.at("shardingStrategy"));
        let without: Vec<_> = without.filter(|node| node.non_null().is_none()).collect();
        if !without.is_empty() {
            step = step.warn("with another strategy than the one that they were written with, documents are not found");
        }
        step = without.iter().fold(step, |step, node| step.set(node, strategy));
    }
    Ok(step)
}

/// The collections with these names, or all, except those that are being created.
fn selected<'a>(snapshot: &'a Snapshot, database: &'a str, names: &[String]) -> Result<Vec<Collection<'a>>, Refusal> {
    let tree = &snapshot.tree;
    let is_named = |one: &Collection<'_>| names.is_empty() || names.iter().any(|name| one.name() == Some(name));
    // The shards of a smart edge collection are in hidden collections.
    let named = tree.collections_of(database).filter(is_named);
    let parts: Vec<String> = named
        .flat_map(|one| one.plan.at("shadowCollections").elements())
        .map(|id| plain(Some(id)))
        .collect();
    let meant = tree
        .collections_of(database)
        .filter(|one| is_named(one) || parts.iter().any(|id| id == one.id));
    let found = meant.filter_map(|one| tree.collection(database, one.id));
    let found: Vec<_> = found.filter(|one| one.name().is_some() && !one.is_building()).collect();

    match names
        .iter()
        .find(|name| found.iter().all(|one| one.name() != Some(name)))
    {
        Some(name) => Err(Refusal::UnknownName(format!(
            "database {database} has no collection '{name}'"
        ))),
        None => Ok(found),
    }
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
        .partition(|one| one.replication_factor() >= Some(write_concern));
    let mut skipped: Vec<String> = others.iter().map(|one| one.full_name()).collect();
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
            let running = |shard: &Shard<'_>| {
                shard
                    .in_sync()
                    .iter()
                    .filter(|id| !snapshot.tree.server(id).is_lost())
                    .count() as u64
            };
            read_only += collection
                .shards()
                .filter(|shard| running(shard) < write_concern)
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
