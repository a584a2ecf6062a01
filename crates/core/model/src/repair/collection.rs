//! Settings of the collections of a database.

use std::collections::HashSet;

use serde_json::Value as Json;

use super::{Decision, refuse};
use crate::collection::{EDGE_COLLECTION, SHARDING_STRATEGIES};
use crate::words::{count, listed, plain};
use crate::{Collection, Node, Refusal, Role, Shard, Snapshot, Step};

/// New settings. A field that is `None` leaves its setting unchanged.
#[derive(Clone, Debug, Default)]
pub struct Settings {
    /// The collections to change. An empty list means all of them, and the database's default for new ones.
    pub collections: Vec<String>,
    /// The number of replicas that must be in sync for a write.
    pub write_concern: Option<u64>,
    /// The new `waitForSync`. It applies to system collections only if they are named explicitly.
    pub wait_for_sync: Option<bool>,
    /// The new sharding strategy. It applies only to collections that have none and whose kind supports it.
    pub sharding_strategy: Option<String>,
}

impl Settings {
    fn describe(&self) -> String {
        let mut settings = Vec::new();
        if let Some(number) = self.write_concern {
            settings.push(format!("writeConcern to {number}"));
        }
        if let Some(flag) = self.wait_for_sync {
            settings.push(format!("waitForSync to {flag}"));
        }
        if let Some(name) = &self.sharding_strategy {
            settings.push(format!("a missing shardingStrategy to {name}"));
        }
        listed(settings)
    }
}

/// Changes settings of collections. With replication version 2, it changes their collection groups.
///
/// # Errors
/// A name is unknown, or no collection can have the write concern or the sharding strategy.
pub fn set(snapshot: &Snapshot, database: &str, settings: &Settings) -> Decision {
    let plan = snapshot.tree.node("Plan/Databases").child(database);
    if !plan.is_object() || plan.at("isBuilding").is_true() {
        let known = listed(snapshot.tree.node("Plan/Databases").keys());
        return Err(Refusal::UnknownName(
            format!("unknown database '{database}'; the cluster has {known}").into(),
        ));
    }

    // Read only to become a precondition: a database that is dropped and created again has another id.
    plan.at("id").value();

    if let Some(name) = &settings.sharding_strategy {
        require_known_strategy(name)?;
    }

    let collections = selected(snapshot, database, &settings.collections)?;
    let scope = match &settings.collections[..] {
        [] => format!("database {database}"),
        _ => listed(collections.iter().map(Collection::full_name)),
    };
    let mut step = Step::new("change", format!("{} in {scope}", settings.describe()));

    if let Some(write_concern) = settings.write_concern {
        let default = if settings.collections.is_empty() {
            Some(&plan)
        } else {
            None
        };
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
        step = set_missing_strategy(step, &collections, strategy)?;
    }
    Ok(step)
}

fn require_known_strategy(name: &str) -> Result<(), Refusal> {
    if !SHARDING_STRATEGIES.contains(&name) {
        let known = SHARDING_STRATEGIES.join(", ");
        return Err(Refusal::UnknownName(
            format!("unknown sharding strategy '{name}', expected one of {known}").into(),
        ));
    }
    Ok(())
}

/// The hidden parts of a smart edge collection belong to the user, though their names begin with `_`.
fn is_user_collection(collection: &Collection<'_>) -> bool {
    collection.plan.at("isSmartChild").is_true() || !collection.name().is_some_and(|name| name.starts_with('_'))
}

/// Gives a strategy to the collections that have none. Those that it does not suit are skipped with a warning, and if
/// that leaves none, the step is refused.
fn set_missing_strategy(mut step: Step, collections: &[Collection<'_>], strategy: &str) -> Decision {
    let (suited, others): (Vec<_>, Vec<_>) = collections
        .iter()
        .filter(|collection| !collection.has_logs() && collection.plan.at("shardingStrategy").non_null().is_none())
        .partition(|collection| suits(strategy, collection));

    if !others.is_empty() {
        let mismatch = format!(
            "{strategy} does not suit {}: smart edge collections need a strategy such as \
             enterprise-smart-edge-compat, and the smart strategies are only for their own kind of collection",
            listed(others.iter().map(|collection| collection.full_name()))
        );
        if suited.is_empty() {
            refuse!("{mismatch}");
        }
        step = step.warn(format!("some are left as they are, as {mismatch}"));
    }

    if !suited.is_empty() {
        step = step.warn("documents that were written with a different strategy will not be found");
    }
    let nodes = suited.iter().map(|collection| collection.plan.at("shardingStrategy"));
    Ok(nodes.fold(step, |step, node| step.set(&node, strategy)))
}

/// Returns whether a collection of this kind can have a sharding strategy.
fn suits(strategy: &str, collection: &Collection<'_>) -> bool {
    let is_smart = collection.plan.at("isSmart").is_true();
    let is_smart_edge = is_smart && collection.plan.at("type").number() == Some(EDGE_COLLECTION);
    if is_smart_edge != strategy.contains("smart-edge") {
        return false;
    }
    is_smart || !strategy.contains("smart")
}

/// The collections with these names, or all, except those that are being created.
fn selected<'a>(snapshot: &'a Snapshot, database: &'a str, names: &[String]) -> Result<Vec<Collection<'a>>, Refusal> {
    let tree = &snapshot.tree;
    // Only reads of the selected collections become preconditions, so that other collections may come and go.
    let plans = tree.node("Plan/Collections").unrecorded().child(database);
    let is_named =
        |plan: &Node<'_>| names.is_empty() || names.iter().any(|name| plan.at("name").string() == Some(name));

    // The shards of a smart edge collection are in hidden collections.
    let parts: HashSet<String> = plans
        .children()
        .filter(|(_, plan)| is_named(plan))
        .flat_map(|(_, plan)| plan.at("shadowCollections").elements())
        .map(|id| plain(Some(id)))
        .collect();
    let collections: Vec<_> = plans
        .children()
        .filter(|(id, plan)| is_named(plan) || parts.contains(*id))
        .filter_map(|(id, _)| tree.collection(database, id))
        .filter(|collection| collection.name().is_some() && !collection.is_building())
        .collect();

    let unknown = names
        .iter()
        .find(|name| collections.iter().all(|collection| collection.name() != Some(name)));
    if let Some(name) = unknown {
        return Err(Refusal::UnknownName(
            format!("database {database} has no collection '{name}'").into(),
        ));
    }
    Ok(collections)
}

/// The Target entry of a collection's group. The Plan entry follows it, and so must not become a precondition.
fn target_group<'a>(collection: &Collection<'a>) -> Option<Node<'a>> {
    let id = collection.plan.at("groupId").number()?;
    let groups = collection.tree().node("Target/CollectionGroups");
    Some(groups.child(collection.database).child(id.to_string()))
}

/// Returns the replication factor in the Target of the collection's group or, without a group, its own.
fn requested_replication_factor(collection: &Collection<'_>) -> Option<u64> {
    match target_group(collection) {
        Some(group) => group.at("attributes/mutable/replicationFactor").number(),
        None => collection.replication_factor(),
    }
}

/// Sets an attribute of a collection, or of its group.
fn set_attribute(step: Step, collection: &Collection<'_>, key: &'static str, value: Json) -> Step {
    let Some(group) = target_group(collection) else {
        return step.set(&collection.plan.at(key), value);
    };

    let node = group.at("attributes/mutable").at(key);
    match node.value() {
        Some(present) if Json::from(present) != value => step.set(&node, value).raise(&group.at("version")),
        _ => step,
    }
}

/// The number of shards that have too few running replicas in sync for a raised write concern. It only serves a
/// warning, and so adds no preconditions.
fn shards_below(collection: &Collection<'_>, write_concern: u64) -> usize {
    let tree = collection.tree().without_recording();
    let Some(collection) = tree.collection(collection.database, collection.id) else {
        return 0;
    };
    if write_concern <= collection.write_concern() {
        return 0;
    }

    let running = |shard: &Shard<'_>| shard.in_sync().iter().filter(|id| !tree.server(id).is_lost()).count() as u64;
    collection
        .shards()
        .filter(|shard| running(shard) < write_concern)
        .count()
}

/// Sets the write concern where the replication factor allows. `default` is the database, if its default changes too.
fn set_write_concern(
    snapshot: &Snapshot,
    mut step: Step,
    default: Option<&Node<'_>>,
    collections: &[Collection<'_>],
    write_concern: u64,
) -> Decision {
    let servers = snapshot.tree.planned_servers(Role::DbServer).count() as u64;
    if write_concern == 0 || write_concern > servers {
        refuse!("the write concern must be between 1 and the number of DB-servers, {servers}");
    }

    // What has too few replicas is skipped with a warning. The step is refused only if nothing at all can change.
    let (fitting, others): (Vec<_>, Vec<_>) = collections
        .iter()
        .partition(|collection| requested_replication_factor(collection).is_some_and(|factor| factor >= write_concern));
    let mut skipped: Vec<String> = others.iter().map(|collection| collection.full_name()).collect();

    match default {
        Some(database) if database.at("replicationFactor").number().unwrap_or(1) >= write_concern => {
            step = set_default_write_concern(step, database, write_concern);
        }
        _ if fitting.is_empty() => {
            refuse!("the write concern {write_concern} is higher than the replicationFactor")
        }
        Some(_) => skipped.push("the default for new collections".to_owned()),
        None => {}
    }

    if !skipped.is_empty() {
        step = step.warn(format!(
            "left as they are, for a lower or satellite replicationFactor: {}",
            listed(skipped)
        ));
    }

    Ok(apply_write_concern(step, &fitting, write_concern))
}

/// Sets the write concern that a database gives to new collections.
fn set_default_write_concern(mut step: Step, database: &Node<'_>, write_concern: u64) -> Step {
    let node = database.at("writeConcern");
    if node.number() != Some(write_concern) {
        step = step.warn("a coordinator uses the new default for new collections only after its restart");
    }
    step.set(&node, write_concern)
}

/// Adds the edits for collections that can have this write concern, and warns of shards that it may make read-only.
fn apply_write_concern(mut step: Step, collections: &[&Collection<'_>], write_concern: u64) -> Step {
    let mut read_only = 0;
    for &collection in collections {
        read_only += shards_below(collection, write_concern);
        step = set_attribute(step, collection, "writeConcern", write_concern.into());
        // `minReplicationFactor` is the former name of `writeConcern`, and is kept equal to it.
        let former_name = collection.plan.at("minReplicationFactor");
        if former_name.exists() && !collection.has_logs() {
            step = step.set(&former_name, write_concern);
        }
    }

    if read_only > 0 {
        step = step.warn(format!(
            "{} may be read-only until more replicas are in sync",
            count(read_only, "shard")
        ));
    }
    step
}
