//! Databases and collections: their creation, changes of their settings and indexes, and their removal.

use std::collections::{BTreeMap, BTreeSet};

use agencysh_model::words::{listed, plain};
use agencysh_model::{Collection, Tree, child_str};
use agencysh_store::Value;

use super::EventKind;
use super::entry::EntryDiff;
use super::occurrence::{Affected, Occurrence};
use super::timeline::EventTimeline;

/// Returns the database and id of each collection in which more than the servers of its shards may have changed.
pub(super) fn observe<'a>(entry: &EntryDiff<'a>, timeline: &mut EventTimeline) -> BTreeSet<(&'a str, &'a str)> {
    let reported_databases = observe_databases(entry, timeline);

    let changed = reconfigured(entry);
    for &(database, id) in &changed {
        // The event of its database names the collection already.
        if reported_databases.contains(&database) {
            continue;
        }
        if let Some(occurrence) = collection_occurrence(entry, database, id) {
            timeline.add(occurrence);
        }
    }
    changed
}

/// Reports the databases that were created or dropped, and returns their names.
fn observe_databases<'a>(entry: &EntryDiff<'a>, timeline: &mut EventTimeline) -> BTreeSet<&'a str> {
    let mut reported_databases = BTreeSet::new();
    for name in entry.keys(&[("Plan", "Databases")]) {
        let (tree, kind, verb) = match (has_database(entry.before, name), has_database(entry.after, name)) {
            (false, true) => (entry.after, EventKind::DatabaseCreated, "created"),
            (true, false) => (entry.before, EventKind::DatabaseDropped, "dropped"),
            _ => continue,
        };
        reported_databases.insert(name);

        let text = format!("database {name} was {verb}");
        let mut collections = tree
            .collections_of(name)
            .filter(|collection| !collection.is_building())
            .peekable();
        if collections.peek().is_none() {
            timeline.add(Occurrence::notice(kind, &text));
        }
        // These occurrences have the same wording, so the timeline merges them into one line.
        for collection in collections {
            let occurrence = Occurrence::notice(kind, format!("{text}, with "));
            timeline.add(occurrence.of(Affected::collection(&collection), ""));
        }
    }
    reported_databases
}

fn collection_occurrence(entry: &EntryDiff<'_>, database: &str, id: &str) -> Option<Occurrence> {
    let before = visible(entry.before, database, id);
    let after = visible(entry.after, database, id);

    let occurrence = match (before, after) {
        (None, Some(new)) => {
            Occurrence::notice(EventKind::CollectionCreated, "created ").of(Affected::collection(&new), "")
        }
        (Some(old), None) => {
            Occurrence::notice(EventKind::CollectionDropped, "dropped ").of(Affected::collection(&old), "")
        }
        (Some(old), Some(new)) => {
            let changes = changes(&old, &new);
            if changes.is_empty() {
                return None;
            }
            let details = format!(": {}", changes.join(", "));
            Occurrence::notice(EventKind::CollectionChanged, "changed ").of(Affected::collection(&new), details)
        }
        (None, None) => return None,
    };
    Some(occurrence)
}

fn has_database(tree: &Tree, name: &str) -> bool {
    let plan = tree.node("Plan/Databases").child(name);
    plan.exists() && !plan.at("isBuilding").is_true()
}

/// A collection that clients can use.
pub(super) fn visible<'a>(tree: &'a Tree, database: &'a str, id: &'a str) -> Option<Collection<'a>> {
    let collection = tree.collection(database, id)?;
    if collection.is_building() || !has_database(tree, database) {
        return None;
    }
    Some(collection)
}

/// The collections that have changed in more than their `shards`: by their own Plan entry, by the attributes of their
/// collection group, or because their database has become usable or unusable.
fn reconfigured<'a>(entry: &EntryDiff<'a>) -> BTreeSet<(&'a str, &'a str)> {
    let mut changed = BTreeSet::new();
    for (database, plan) in entry.database_entries("Plan", "Collections") {
        if plan.before.is_none() || plan.children().any(|attribute| attribute.key != "shards") {
            changed.insert((database, plan.key));
        }
    }

    for (database, group) in entry.database_entries("Plan", "CollectionGroups") {
        if group.child("attributes").children().next().is_some()
            && let Some(members) = group.child("collections").after.and_then(Value::as_object)
        {
            changed.extend(members.keys().map(|id| (database, &**id)));
        }
    }

    for database in entry.keys(&[("Plan", "Databases")]) {
        if has_database(entry.before, database) != has_database(entry.after, database) {
            for collection in entry.after.collections_of(database) {
                changed.insert((database, collection.id));
            }
        }
    }
    changed
}

/// Such as `replicationFactor from 2 to 3`.
fn changes(old: &Collection<'_>, new: &Collection<'_>) -> Vec<String> {
    let mut changes = Vec::new();
    for ((key, before), (_, after)) in settings(old).into_iter().zip(settings(new)) {
        if before != after {
            changes.push(format!("{key} from {} to {}", plain(before), plain(after)));
        }
    }
    for key in ["schema", "computedValues"] {
        if old.plan.at(key).non_null() != new.plan.at(key).non_null() {
            changes.push(key.to_owned());
        }
    }

    // Servers add the indexes of system collections on their own.
    if new.is_system() {
        return changes;
    }
    let before = indexes(old);
    let after = indexes(new);
    for (id, index) in &after {
        if !before.contains_key(id) {
            changes.push(format!("added {}", describe_index(index)));
        }
    }
    for (id, index) in &before {
        if !after.contains_key(id) {
            changes.push(format!("dropped {}", describe_index(index)));
        }
    }
    changes
}

fn describe_index(index: &Value) -> String {
    let index_type = plain(index.get("type"));
    let fields = index.get("fields").and_then(Value::as_array).unwrap_or_default();
    // The link to a view is an index, too, but has no list of fields.
    if fields.is_empty() {
        return format!("an index of type {index_type}");
    }

    let fields = listed(fields.iter().map(|field| plain(field.get("name").or(Some(field)))));
    format!("the {index_type} index on {fields}")
}

/// The settings that are reported with their values, in a fixed order so that two results can be zipped. With
/// replication version 2, the shared ones are stored in the collection group.
fn settings<'a>(collection: &Collection<'a>) -> [(&'static str, Option<&'a Value>); 5] {
    let own = |key| (key, collection.plan.at(key).value());
    let shared = |key| (key, collection.attributes().at(key).value());
    [
        own("name"),
        shared("replicationFactor"),
        shared("writeConcern"),
        shared("waitForSync"),
        own("cacheEnabled"),
    ]
}

/// The usable indexes, by id.
fn indexes<'a>(collection: &Collection<'a>) -> BTreeMap<&'a str, &'a Value> {
    let all = collection.plan.at("indexes").elements().iter();
    let usable = all.filter(|index| index.get("isBuilding") != Some(&Value::Bool(true)));
    usable
        .filter_map(|index| Some((child_str(index, "id")?, index)))
        .collect()
}
