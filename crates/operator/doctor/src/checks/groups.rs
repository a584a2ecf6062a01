//! Collection groups: their collections, and the replicated logs of their shards. Only replication version 2 has them.
//!
//! The supervision updates these entries one at a time, so a difference between them is only a notice unless it leaves
//! a shard without a log.
//!
//! A group lists its logs in `shardSheaves`, and each of its collections lists its shards in `shardsR2`. The two are
//! matched by position: the nth shards of all collections form a sheaf, which the nth log replicates.

use std::collections::HashSet;
use std::rc::Rc;

use agencysh_model::words::{count, listed, names, plain};
use agencysh_model::{Collection, Log, Node, Outage, Shard, Snapshot, Step, Tree};
use serde_json::json;

use super::{NO_ACCESS, NOT_AS_REQUESTED, TreeEntry};
use crate::Impact::{Leftover, Note, Unavailable};
use crate::cache::CachedSnapshot;
use crate::finding::Problem;

checks! {
    "group-log-missing": DatabaseEntries["Plan/CollectionGroups"] => log_missing;
    "group-member-missing": DatabaseEntries["Plan/CollectionGroups"] => member_missing;
    "group-member-missing": Collections => group_missing;
    "group-mismatch": DatabaseEntries["Plan/CollectionGroups"] => logs_mismatch;
    "group-mismatch": DatabaseEntries["Plan/CollectionGroups"] => target_mismatch;
    "group-mismatch": Databases => version_mismatch;
    "group-mismatch": Collections => collection_mismatch;
    "group-not-planned": DatabaseEntries["Target/CollectionGroups"] => not_planned;
    "collection-not-planned": DatabaseEntries["Target/Collections"] => collection_not_planned;
    "collection-name-mismatch": DatabaseEntries["Target/Collections"] => name_not_reserved;
    "collection-name-mismatch": Entries["Target/CollectionNames"] => name_unused;
    "log-leftover": Logs => log_unused;
}

fn subject(group: &TreeEntry<'_>) -> String {
    format!("collection group {}/{}", group.database, group.key)
}

/// The entry with the same database and key below another path.
pub(super) fn counterpart<'a>(parent: &'static str, entry: &TreeEntry<'a>) -> Node<'a> {
    entry.node.tree().node(parent).child(entry.database).child(entry.key)
}

/// The ids of the logs of a group. The nth log replicates the nth shard of each collection.
fn log_ids(group: &Node<'_>) -> Vec<String> {
    group
        .at("shardSheaves")
        .elements()
        .iter()
        .map(|sheaf| plain(sheaf.get("replicatedLog")))
        .collect()
}

fn lacks_log(shard: &Shard<'_>) -> bool {
    shard.outage() == Some(Outage::NoLog)
}

/// A mismatch between a collection and its group. It is an outage only if it leaves a shard without a log.
fn group_mismatch(collection: &Collection<'_>, node: &Node<'_>, cause: String) -> Problem {
    let shards: Vec<_> = collection.shards().filter(lacks_log).collect();
    if shards.is_empty() {
        return Note.at(node, NOT_AS_REQUESTED, cause);
    }
    shards
        .iter()
        .fold(Unavailable.at(node, NO_ACCESS, cause), Problem::of_shard)
}

/// Reports each log that a group lists but that does not exist, once for every shard that is left without a log.
fn log_missing(snapshot: &Snapshot, group: &TreeEntry<'_>) -> Vec<Problem> {
    let tree = &snapshot.tree;
    let member_ids = group.node.at("collections").keys().into_iter();
    let members: Vec<_> = member_ids
        .filter_map(|id| tree.collection(group.database, id))
        .map(|member| (member.plan.at("shardsR2").strings(), member))
        .collect();
    let node = group.node.at("shardSheaves");

    let mut problems = Vec::new();
    for (index, id) in log_ids(&group.node).iter().enumerate() {
        if tree.log(group.database, id.into()).is_some() {
            continue;
        }

        let cause = format!("the replicated log {id} does not exist");
        let problems_before = problems.len();
        for (shard_names, member) in &members {
            let Some(shard) = shard_names.get(index).and_then(|name| member.shard(name)) else {
                continue;
            };
            if lacks_log(&shard) {
                let problem = Unavailable.at(&node, NO_ACCESS, &cause).of_shard(&shard);
                problems.push(problem.in_progress_if(shard.is_in_transition(snapshot)));
            }
        }

        // If no shard is affected, the missing log is only a notice about the group.
        if problems.len() == problems_before {
            problems.push(Note.at(&node, NOT_AS_REQUESTED, cause).about(subject(group)));
        }
    }
    problems
}

/// Reports the listed collections that are gone or belong to another group, and a leading collection that is not
/// listed.
fn member_missing(snapshot: &Snapshot, group: &TreeEntry<'_>) -> Vec<Problem> {
    let members = group.node.at("collections");
    let mut problems = Vec::new();

    for (id, node) in members.children() {
        let owner = snapshot
            .tree
            .collection(group.database, id)
            .map(|member| plain(member.plan.at("groupId").value()));
        let cause = match owner {
            None => format!("its collection {id} does not exist"),
            Some(owner) if owner != group.key => {
                format!("its collection {id} has the groupId {owner}")
            }
            Some(_) => continue,
        };
        problems.push(Note.at(&node, "may not be maintained by the supervision", cause));
    }

    let leader = group.node.at("leader");
    if let Some(id) = leader.string()
        && !id.is_empty()
        && !members.child(id).exists()
    {
        problems.push(Note.at(
            &leader,
            "may not get new collections",
            format!("its leader, collection {id}, is not in it"),
        ));
    }

    problems
        .into_iter()
        .map(|problem| problem.about(subject(group)))
        .collect()
}

/// Returns whether the collections of a database belong to groups. Early versions had logs without groups.
fn uses_groups(tree: &Tree, database: &str) -> bool {
    tree.uses_replication2(database) && !tree.node("Plan/CollectionGroups").is_empty()
}

/// The reverse of `member_missing`: reports a collection that has no group, or that its group does not list.
fn group_missing(snapshot: &Snapshot, collection: &Collection<'_>) -> Option<Problem> {
    if !uses_groups(&snapshot.tree, collection.database) {
        return None;
    }

    let node = collection.plan.at("groupId");
    let id = plain(node.value());
    let cause = match collection.collection_group() {
        None if collection.plan.at("shards").is_empty() => return None,
        None => "there is no groupId, and so no replicated log, though the replication version is 2".to_owned(),
        Some(group) if !group.exists() => {
            format!("the collection group {id}, with the replicated logs, does not exist")
        }
        Some(group) if group.at("collections").child(collection.id).exists() => return None,
        Some(_) => format!("the collection group {id}, with the replicated logs, does not list the collection"),
    };
    Some(group_mismatch(collection, &node, cause))
}

/// Checks that a group has one log for each shard, and that each log points back at its position in the group.
fn logs_mismatch(snapshot: &Snapshot, group: &TreeEntry<'_>) -> Vec<Problem> {
    let node = group.node.at("shardSheaves");
    let ids = log_ids(&group.node);
    let mut causes = Vec::new();

    let shards = group.node.at("attributes/immutable/numberOfShards").number();
    if let Some(shards) = shards
        && shards != ids.len() as u64
    {
        causes.push(format!(
            "numberOfShards is {shards}, with {}",
            count(ids.len(), "replicated log")
        ));
    }

    for (index, id) in ids.iter().enumerate() {
        let Some(log) = snapshot.tree.log(group.database, id.into()) else {
            continue;
        };
        let parameters = log.plan.at("properties/implementation/parameters");
        let owner = ["databaseName", "groupId", "shardSheafIndex"].map(|key| plain(parameters.at(key).value()));
        if !parameters.is_empty() && owner != [group.database, group.key, &index.to_string()] {
            let [database, group, index] = owner;
            causes.push(format!(
                "its replicated log {id} belongs to position {index} of group {database}/{group}"
            ));
        }
    }

    causes
        .into_iter()
        .map(|cause| Note.at(&node, NOT_AS_REQUESTED, cause).about(subject(group)))
        .collect()
}

/// Reports the first way in which a planned group differs from what Target requests.
fn target_mismatch(snapshot: &Snapshot, group: &TreeEntry<'_>) -> Option<Problem> {
    if !snapshot.tree.node("Target/CollectionGroups").exists() {
        return None;
    }

    let target = counterpart("Target/CollectionGroups", group);
    let version = counterpart("Current/CollectionGroups", group).at("supervision/targetVersion");
    let mut differing = vec!["attributes", "collections", "leader"];
    differing.retain(|key| target.at(key).value() != group.node.at(key).value());

    let cause = if !target.exists() {
        "it is planned, but not in Target, so the supervision does not maintain it".to_owned()
    } else if !differing.is_empty() {
        format!("the Plan differs from Target in {}", listed(differing))
    } else if version.value() != target.at("version").value() {
        let version = plain(version.value());
        let wanted = plain(target.at("version").value());
        format!("the established version is {version}, requested is {wanted}")
    } else {
        return None;
    };
    Some(Note.at(&group.node, NOT_AS_REQUESTED, cause).about(subject(group)))
}

fn version_mismatch(snapshot: &Snapshot, database: &TreeEntry<'_>) -> Option<Problem> {
    let tree = &snapshot.tree;
    if tree.uses_replication2(database.key) || tree.node("Plan/CollectionGroups").child(database.key).is_empty() {
        return None;
    }

    let cause = "it has collection groups, but not replication version 2, so their logs are not maintained";
    Some(Note.at(&database.node.at("replicationVersion"), "may not fail over", cause))
}

/// Checks that a collection of a group is in Target, that its shards pair up with the logs of the group, and that each
/// shard has the servers of its log.
fn collection_mismatch(snapshot: &Snapshot, collection: &Collection<'_>) -> Vec<Problem> {
    let tree = &snapshot.tree;
    let Some(group) = collection.collection_group() else {
        return Vec::new();
    };
    if !uses_groups(tree, collection.database) {
        return Vec::new();
    }
    let mut problems = Vec::new();

    let targets = tree.node("Target/Collections");
    if targets.exists() && !targets.child(collection.database).child(collection.id).exists() {
        problems.push(Note.at(
            &collection.plan,
            "will be dropped by the supervision",
            "it is planned, but not in Target",
        ));
    }
    // `group_missing` reports a collection that its group does not list.
    if !group.at("collections").child(collection.id).exists() {
        return problems;
    }

    let order = collection.plan.at("shardsR2");
    let logs = log_ids(&group);
    if let Some(problem) = unpaired_shards(collection, &order, logs.len()) {
        problems.push(problem);
        return problems;
    }

    for (name, id) in order.strings().into_iter().zip(&logs) {
        let Some((shard, log)) = collection.shard(name).zip(tree.log(collection.database, id.into())) else {
            continue;
        };

        problems.extend(outdated_lists(snapshot, &shard, &log));
    }
    problems
}

/// Reports a collection whose `order` (its `shardsR2`) does not list exactly the planned shards, one for each log.
fn unpaired_shards(collection: &Collection<'_>, order: &Node<'_>, log_count: usize) -> Option<Problem> {
    let mut listed_shards = order.strings();
    listed_shards.sort_unstable();
    let planned_shards = collection.plan.at("shards").keys();
    if listed_shards == planned_shards && listed_shards.len() == log_count {
        return None;
    }

    let cause = format!(
        "shardsR2 ({}), shards ({}) and the group ({}) do not agree",
        count(listed_shards.len(), "shard"),
        planned_shards.len(),
        count(log_count, "replicated log")
    );
    Some(group_mismatch(collection, order, cause))
}

/// Compares the servers of a shard in Plan and Current with those of its log.
fn outdated_lists(snapshot: &Snapshot, shard: &Shard<'_>, log: &Log<'_>) -> Option<Problem> {
    let leader = log.leader()?;
    let differs = |servers: &[&str]| {
        let mut sorted = servers.to_vec();
        sorted.sort_unstable();
        sorted != log.participants() || servers.first() != Some(&leader)
    };

    let outdated = |node: &Node<'_>, label: &str, ids: Vec<&str>| {
        let cause = format!(
            "the {label} are {}, but log {} has leader {} and participants {}",
            names(snapshot, ids),
            log.id,
            names(snapshot, [leader]),
            names(snapshot, log.participants())
        );
        let problem = Note.at(node, "may have an outdated list of servers", cause);
        problem.of_shard(shard).servers(log.participants())
    };

    if differs(&shard.planned()) {
        return Some(outdated(&shard.plan(), "planned servers", shard.planned()));
    }
    if differs(&shard.in_sync()) && log.down_participants().is_empty() {
        let label = "servers that Current has as in sync";
        return Some(outdated(&shard.current(), label, shard.in_sync()));
    }
    None
}

fn not_planned(_: &Snapshot, group: &TreeEntry<'_>) -> Option<Problem> {
    if counterpart("Plan/CollectionGroups", group).exists() {
        return None;
    }

    let problem = Note.at(&group.node, "cannot be used yet", "it is in Target, but not in Plan");
    Some(problem.about(subject(group)))
}

/// Reports a collection in Target that the Plan lacks, or has with other attributes.
fn collection_not_planned(_: &Snapshot, target: &TreeEntry<'_>) -> Option<Problem> {
    let plan = counterpart("Plan/Collections", target);
    // While an index is being built, its Plan entry has extra attributes.
    let compared = target.node.children().filter(|(key, _)| *key != "indexes");
    let differing = compared.filter(|(key, wanted)| wanted.non_null() != plan.child(*key).non_null());
    let differing: Vec<&str> = differing.map(|(key, _)| key).collect();

    let problem = if !plan.exists() {
        Note.at(&target.node, "cannot be used yet", "it is in Target, but not in Plan")
    } else if !differing.is_empty() {
        let cause = format!("the Plan differs from Target in {}", listed(differing));
        Note.at(&target.node, NOT_AS_REQUESTED, cause)
    } else {
        return None;
    };

    let name = target.node.at("name").string().unwrap_or(target.key);
    Some(problem.about(format!("{}/{name}", target.database)))
}

fn name_not_reserved(snapshot: &Snapshot, target: &TreeEntry<'_>) -> Option<Problem> {
    let name = target.node.at("name").string()?;
    let node = snapshot
        .tree
        .node("Target/CollectionNames")
        .child(target.database)
        .child(name);
    if node.exists() {
        return None;
    }

    let consequence = format!("another collection may get the name {}/{name}", target.database);
    let problem = Note.at(&target.node, consequence, "the name is not in Target/CollectionNames");
    Some(problem.fix(Step::replacement(&node, json!({}))))
}

/// Reports the reserved names of one database that no collection in Target has.
fn name_unused(snapshot: &Snapshot, names: &TreeEntry<'_>) -> Vec<Problem> {
    let collections = snapshot.tree.node("Target/Collections").child(names.key).children();
    let used: HashSet<&str> = collections
        .filter_map(|(_, target)| target.at("name").string())
        .collect();

    let mut problems = Vec::new();
    for (name, node) in names.node.children().filter(|(name, _)| !used.contains(name)) {
        let consequence = format!("no collection {}/{name} can be created", names.key);
        let fix = Step::removal(format!("the reservation of {}/{name}", names.key), &node);
        problems.push(
            Note.at(&node, consequence, "the name is reserved, but no collection has it")
                .fix(fix),
        );
    }
    problems
}

fn log_unused(snapshot: &CachedSnapshot<'_>, log: &Log<'_>) -> Option<Problem> {
    let id = log.plan.at("properties/implementation/parameters/groupId").value()?;
    let used = snapshot.cache.used_logs.get_for(&snapshot.tree, log.database, || {
        let groups = snapshot.tree.node("Plan/CollectionGroups").child(log.database);
        Rc::new(groups.children().flat_map(|(_, group)| log_ids(&group)).collect())
    });
    if used.contains(&*log.id) {
        return None;
    }

    let cause = format!(
        "it belongs to collection group {}, which does not use it",
        plain(Some(id))
    );
    Some(Leftover.at(&log.plan, "may waste disk space", cause))
}
