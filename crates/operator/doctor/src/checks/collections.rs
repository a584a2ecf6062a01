//! Collections: their attributes, and their agreement with the prototype in `distributeShardsLike`.
//!
//! The *prototype* of a collection is another one whose shard placement it follows, so that joins between them can run
//! locally. A collection that *has logs* uses replication version 2, to which several checks and fixes do not apply.

use std::collections::{BTreeMap, HashMap};

use agencysh_model::words::{count, plain, shown, word};
use agencysh_model::{Advice, Collection, Node, Shard, Snapshot, Step, Tree, is_creator_running};
use agencysh_store::Value;

use super::{IN_USE_AT_ONCE, NO_ACCESS, TreeEntry};
use crate::Impact::{self, Blocked, Degraded, Leftover, Note, Unavailable};
use crate::finding::Problem;

checks! {
    "collection-creation-stuck": DatabaseEntries["Plan/Collections"] => creation_stuck;
    "collection-member-missing": Collections => member_missing;
    "collection-without-shards": Collections => without_shards;
    "collection-part-missing": Collections => part_missing;
    "collection-deleted": Collections => deleted;
    "id-mismatch": Collections => id_mismatch;
    "id-not-unique": Cluster => id_not_unique;
    "name-not-unique": Entries["Plan/Collections"] => name_not_unique;
    "number-of-shards-mismatch": Collections => number_of_shards_mismatch;
    "satellite-replication-factor": Collections => satellite_replication_factor;
    "write-concern-too-high": Collections => write_concern_too_high;
    "write-concern-mismatch": Collections => write_concern_mismatch;
    "distribute-shards-like-mismatch": Collections => unlike_prototype;
    "shard-leftover": Collections => shard_leftover;
}

const NOT_LOADED: &str = "may be ignored by coordinators";
const WRONG_JOINS: &str = "may give wrong results in joins and graph traversals";

/// Reports a database or collection that is still being created, although no coordinator will complete it.
pub(super) fn abandoned_creation(tree: &Tree, entry: &Node<'_>) -> Option<Problem> {
    if !entry.at("isBuilding").is_true() || is_creator_running(tree, entry.value()?) {
        return None;
    }

    let cause = match entry.at("coordinator").string() {
        Some(id) => {
            let name = tree.server(id).name();
            format!("it has isBuilding, but {name}, which was creating it, has failed or restarted")
        }
        None => "it has isBuilding, and names no coordinator that is creating it".to_owned(),
    };
    Some(Note.at(entry, "cannot be used or re-created for now", cause))
}

fn creation_stuck(snapshot: &Snapshot, entry: &TreeEntry<'_>) -> Option<Problem> {
    let problem = abandoned_creation(&snapshot.tree, &entry.node)?;
    let collection = snapshot.tree.collection(entry.database, entry.key)?;
    // With replication version 2, the supervision creates collections.
    if collection.has_logs() {
        return None;
    }
    Some(problem.of_collection(&collection))
}

/// Reports each required attribute that the collection's Plan entry lacks.
fn member_missing(_: &Snapshot, collection: &Collection<'_>) -> Vec<Problem> {
    let keys = [
        "name",
        "id",
        "type",
        "shardKeys",
        "shardingStrategy",
        "replicationFactor",
    ];
    keys.into_iter()
        .filter(|key| lacks_member(&collection.plan, key))
        .map(|key| missing_member(collection, key))
        .collect()
}

fn lacks_member(plan: &Node<'_>, key: &'static str) -> bool {
    match key {
        "shardKeys" => plan.at(key).elements().is_empty(),
        // A collection in a group gets its replication factor from there.
        "replicationFactor" => plan.at(key).non_null().is_none() && !plan.at("groupId").exists(),
        _ => plan.at(key).non_null().is_none(),
    }
}

fn missing_member(collection: &Collection<'_>, key: &str) -> Problem {
    let cause = format!("{key} is missing");
    if key != "shardingStrategy" {
        let impact = if matches!(key, "name" | "id") { Degraded } else { Note };
        return impact.at(&collection.plan, NOT_LOADED, cause);
    }

    let consequence = "may not find documents, as the default depends on the edition";
    let next_step = Advice::command(format!(
        "collection set {} --sharding-strategy STRATEGY",
        word(collection.database)
    ));
    Degraded.at(&collection.plan, consequence, cause).next(next_step)
}

/// The ids of the hidden collections that have the shards of a smart edge collection.
fn smart_edge_parts<'a>(collection: &Collection<'a>) -> &'a [Value] {
    let is_virtual = collection.plan.at("isSmart").is_true() && collection.plan.at("shards").is_empty();
    if is_virtual {
        collection.plan.at("shadowCollections").elements()
    } else {
        &[]
    }
}

/// The servers of each shard according to Current, the leader first. Shards whose leader is lost are left out.
fn reported_shards<'a>(tree: &Tree, collection: &Collection<'a>) -> BTreeMap<&'a str, Vec<&'a str>> {
    let mut reported = BTreeMap::new();
    for (name, _) in collection.current.children() {
        let shard = Shard {
            collection: collection.clone(),
            name,
            servers: Vec::new(),
        };
        let mut servers = shard.in_sync();
        if servers.first().is_none_or(|leader| tree.server(leader).is_lost()) {
            continue;
        }

        let mut candidates = shard.failover_candidates();
        candidates.retain(|id| !servers.contains(id));
        servers.extend(candidates);
        reported.insert(name, servers);
    }
    reported
}

/// Reports a collection without planned shards. They can be restored from Current only if all of them are reported
/// there, with leaders that are not lost.
fn without_shards(snapshot: &Snapshot, collection: &Collection<'_>) -> Option<Problem> {
    let node = collection.plan.at("shards");
    if !node.is_empty() || !smart_edge_parts(collection).is_empty() {
        return None;
    }

    // The servers may still have the shards.
    let reported = reported_shards(&snapshot.tree, collection);
    let is_complete = collection.plan.at("numberOfShards").number() == Some(reported.len() as u64);
    let problem = Unavailable.at(&collection.plan, NO_ACCESS, "the Plan has no shards");
    if !is_complete || reported.is_empty() || collection.has_logs() {
        return Some(problem);
    }

    let object = format!("the shards of {} from Current", collection.full_name());
    let fix = Step::new("restore", object).set(&node, reported);
    Some(problem.fix(fix.irreversible(IN_USE_AT_ONCE)))
}

fn part_missing(snapshot: &Snapshot, collection: &Collection<'_>) -> Vec<Problem> {
    let ids = smart_edge_parts(collection).iter().map(|id| plain(Some(id)));
    let missing = ids.filter(|id| snapshot.tree.collection(collection.database, id).is_none());

    let mut problems = Vec::new();
    for id in missing {
        let node = collection.plan.at("shadowCollections");
        let cause = format!("the part {id} of this smart edge collection does not exist");
        problems.push(Note.at(&node, "may not return all edges", cause));
    }
    problems
}

fn deleted(_: &Snapshot, collection: &Collection<'_>) -> Option<Problem> {
    let node = collection.plan.at("deleted");
    if !node.is_true() {
        return None;
    }

    let cause = "the collection is marked as deleted, but still planned";
    Some(Note.at(&node, "may be invisible", cause))
}

fn id_mismatch(_: &Snapshot, collection: &Collection<'_>) -> Option<Problem> {
    let node = collection.plan.at("id");
    let id = node.non_null()?;
    if id.as_str() == Some(collection.id) {
        return None;
    }
    let cause = format!("its id is {}, but its key {}", shown(Some(id)), collection.id);
    Some(Note.at(&node, NOT_LOADED, cause))
}

/// Reports collection ids and shard names that occur twice in the cluster, even in different databases.
fn id_not_unique(_: &Snapshot, tree: &Tree) -> Vec<Problem> {
    // Collections and views share one id space.
    let mut database_by_id: HashMap<&str, &str> = HashMap::new();
    for (database, views) in tree.node("Plan/Views").unrecorded().children() {
        database_by_id.extend(views.keys().into_iter().map(|id| (id, database)));
    }

    let mut problems = Vec::new();
    let mut collection_by_shard: HashMap<&str, &str> = HashMap::new();
    for collection in tree.collections() {
        if let Some(other) = database_by_id.insert(collection.id, collection.database) {
            let cause = format!(
                "database {other} has a collection or view with the same id, {}",
                collection.id
            );
            let problem = Degraded.at(
                &collection.plan.at("id"),
                "may not get the requests meant for it",
                cause,
            );
            problems.push(problem.of_collection(&collection));
        }

        for name in collection.plan.at("shards").keys() {
            if let Some(other) = collection_by_shard.insert(name, collection.id) {
                let node = collection.plan.at("shards").child(name);
                let consequence = format!("may mix its data with that of collection {other}");
                let problem = Degraded.at(&node, consequence, format!("both have a shard {name}"));
                problems.push(problem.of_collection(&collection));
            }
        }
    }
    problems
}

fn name_not_unique(snapshot: &Snapshot, entry: &TreeEntry<'_>) -> Vec<Problem> {
    // Collections and views share one namespace.
    let views = snapshot.tree.node("Plan/Views").unrecorded().child(entry.key);
    let visible = views
        .children()
        .chain(entry.node.children())
        .filter(|(_, plan)| !plan.at("isBuilding").is_true());

    let mut owners = HashMap::new();
    let mut problems = Vec::new();
    for (id, plan) in visible {
        if let Some(name) = plan.at("name").string()
            && let Some(earlier) = owners.insert(name, id)
        {
            let cause = format!("the collections or views {earlier} and {id} have the same name");
            let consequence = format!("requests to {}/{name} may reach the wrong data", entry.key);
            problems.push(Degraded.at(&plan.at("name"), consequence, cause));
        }
    }
    problems
}

fn number_of_shards_mismatch(_: &Snapshot, collection: &Collection<'_>) -> Option<Problem> {
    let node = collection.plan.at("numberOfShards");
    let shards = collection.plan.at("shards").keys().len() as u64;
    if shards == 0 || node.non_null().is_none() || node.number() == Some(shards) {
        return None;
    }

    let cause = format!(
        "numberOfShards is {}, but the Plan has {}",
        shown(node.value()),
        count(shards, "shard")
    );
    Some(Note.at(&node, "may not find documents", cause))
}

fn satellite_replication_factor(_: &Snapshot, collection: &Collection<'_>) -> Option<Problem> {
    let node = collection.plan.at("replicationFactor");
    if node.number() != Some(0) || collection.has_logs() {
        return None;
    }

    let fix = Step::replacement(&node, "satellite").irreversible("with 0 the supervision removes replicas");
    let cause = "replicationFactor is 0 instead of \"satellite\"";
    Some(
        Degraded
            .at(&node, "may lose replicas, which the supervision removes", cause)
            .fix(fix),
    )
}

fn write_concern_too_high(_: &Snapshot, collection: &Collection<'_>) -> Option<Problem> {
    let write_concern = collection.write_concern();
    let factor = collection.replication_factor()?;
    // A factor of 0 stands for a satellite collection.
    if factor == 0 || factor >= write_concern {
        return None;
    }

    let cause = format!("writeConcern {write_concern} is higher than replicationFactor {factor}");
    let problem = Degraded.at(
        &collection.plan.at("writeConcern"),
        "may be read-only, or become so",
        cause,
    );
    if collection.has_logs() {
        return Some(problem);
    }

    let object = format!("the writeConcern of {} to {factor}", collection.full_name());
    let mut fix = Step::new("lower", object);
    for key in ["writeConcern", "minReplicationFactor"] {
        let node = collection.plan.at(key);
        if node.exists() {
            fix = fix.set(&node, factor);
        }
    }
    Some(problem.fix(fix))
}

fn write_concern_mismatch(_: &Snapshot, collection: &Collection<'_>) -> Option<Problem> {
    let node = collection.plan.at("minReplicationFactor");
    let former = node.non_null()?;
    let present = collection.plan.at("writeConcern").non_null()?;
    if former == present || collection.has_logs() {
        return None;
    }

    let former_text = shown(Some(former));
    let present_text = shown(Some(present));
    let cause = format!("writeConcern is {present_text}, but minReplicationFactor, its former name, {former_text}");
    Some(Note.at(&node, "may be written with either write concern", cause))
}

/// Checks a collection against its prototype, which must exist and must not follow a prototype itself. Only then are
/// their attributes and servers compared. Shards with a running job are left out, as their servers may be changing.
fn unlike_prototype(snapshot: &Snapshot, collection: &Collection<'_>) -> Vec<Problem> {
    let Some(id) = collection.distribute_shards_like() else {
        return Vec::new();
    };
    // With replication version 2, the collection group decides on the servers.
    if !smart_edge_parts(collection).is_empty() || collection.has_logs() {
        return Vec::new();
    }

    let link = collection.plan.at("distributeShardsLike");
    let stuck = |impact: Impact, cause: String| impact.at(&link, "may neither move nor fail over", cause);

    let Some(prototype) = snapshot.tree.collection(collection.database, id) else {
        let fix = Step::removal(format!("distributeShardsLike of {}", collection.full_name()), &link);
        let cause = format!("the prototype {id} in distributeShardsLike does not exist");
        return vec![stuck(Blocked, cause).fix(fix)];
    };
    if let Some(next_id) = prototype.distribute_shards_like() {
        // The supervision overwrites the servers of a collection with those of its prototype, so they must be the same.
        let root = snapshot.tree.collection(collection.database, next_id);
        let fix = match root {
            Some(root) if can_follow(collection, &root) => Some(Step::replacement(&link, next_id)),
            _ => None,
        };
        let cause = format!("the prototype {id} has distributeShardsLike itself, on {next_id}");
        return vec![stuck(Note, cause).fix(fix)];
    }

    let mut problems = differing_attributes(collection, &prototype);
    let idle = differing_shards(collection, &prototype)
        .into_iter()
        .filter(|shard| shard.running_job().is_none());
    problems.extend(idle.map(|shard| {
        let cause = format!("the servers differ from those of the prototype {id} in distributeShardsLike");
        Degraded.at(&shard.plan(), WRONG_JOINS, cause).of_shard(&shard)
    }));
    problems
}

/// Returns whether a collection could use this prototype without moving to other servers.
fn can_follow<'a>(collection: &Collection<'a>, prototype: &Collection<'a>) -> bool {
    prototype.distribute_shards_like().is_none()
        && prototype.shard_names().len() == collection.shard_names().len()
        && differing_shards(collection, prototype).is_empty()
}

/// Reports the sharding attributes in which a collection is incompatible with its prototype.
fn differing_attributes(collection: &Collection<'_>, prototype: &Collection<'_>) -> Vec<Problem> {
    // Other strategies belong to smart graphs, and with one shard the strategy makes no difference.
    let is_simple = |node: &Node<'_>| matches!(node.string(), Some("hash" | "community-compat" | "enterprise-compat"));

    let mut problems = Vec::new();
    for key in ["numberOfShards", "shardKeys", "shardingStrategy"] {
        let own = collection.plan.at(key);
        let theirs = prototype.plan.at(key);
        if own.value() == theirs.value() {
            continue;
        }

        let difference_matters = match key {
            // The keys may have other names, but there must be equally many.
            "shardKeys" => own.elements().len() != theirs.elements().len(),
            "shardingStrategy" => is_simple(&own) && is_simple(&theirs) && collection.shard_names().len() > 1,
            _ => true,
        };
        if !difference_matters {
            continue;
        }

        let own_text = shown(own.value());
        let their_text = shown(theirs.value());
        let cause = format!(
            "{key} is {own_text}, but {their_text} in the prototype {} in distributeShardsLike",
            prototype.id
        );
        problems.push(Note.at(&own, WRONG_JOINS, cause));
    }
    problems
}

/// The shards whose leader or followers differ from the corresponding shard of a prototype.
fn differing_shards<'a>(collection: &Collection<'a>, prototype: &Collection<'a>) -> Vec<Shard<'a>> {
    let pairs = collection.shard_names().into_iter().zip(prototype.shard_names());
    let pairs = pairs.filter_map(|(own, theirs)| collection.shard(own).zip(prototype.shard(theirs)));
    pairs
        .filter(|(own, theirs)| PlannedServers::of(own) != PlannedServers::of(theirs))
        .map(|(own, _)| own)
        .collect()
}

/// Where a shard is planned, regardless of the order of its followers.
#[derive(PartialEq, Eq)]
struct PlannedServers<'a> {
    leader: Option<&'a str>,
    sorted_servers: Vec<&'a str>,
}

impl<'a> PlannedServers<'a> {
    fn of(shard: &Shard<'a>) -> Self {
        let mut sorted_servers = shard.planned();
        sorted_servers.sort_unstable();
        Self {
            leader: shard.leader(),
            sorted_servers,
        }
    }
}

/// Reports shards that are in Current but not in the Plan. If none is planned, `without_shards` applies instead.
fn shard_leftover(_: &Snapshot, collection: &Collection<'_>) -> Vec<Problem> {
    let planned = collection.plan.at("shards");
    let reported = collection.current.unrecorded().keys().into_iter();
    let unplanned: Vec<_> = reported.filter(|name| !planned.child(*name).exists()).collect();
    if unplanned.is_empty() || planned.is_empty() {
        return Vec::new();
    }

    let mut problems = Vec::new();
    for name in unplanned {
        let node = collection.current.child(name);
        let cause = format!("the shard {name} is reported, but not planned");
        problems.push(Leftover.at(&node, "may use more disk space than needed", cause));
    }
    problems
}
