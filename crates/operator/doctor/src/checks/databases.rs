//! Databases: their entries in all parts of the agency, their system collections, analyzers and views.
//!
//! A database exists if it is in `Plan/Databases`. Entries elsewhere without that one mean either that the database is
//! *lost* and should be restored, or that they are *leftovers* of a drop. Reads of the tree are recorded as the
//! preconditions of a fix, unless they are marked as `unrecorded`.

use std::collections::{BTreeMap, HashMap};
use std::rc::Rc;

use agencysh_model::collection::system_collection_names;
use agencysh_model::words::plain;
use agencysh_model::{Node, Role, Server, Snapshot, Step, Tree, child_str, is_creator_running};
use agencysh_store::Value;
use serde_json::json;

use super::collections::abandoned_creation;
use super::{IN_USE_AT_ONCE, TreeEntry};
use crate::Impact::{self, Blocked, Degraded, Leftover, Note};
use crate::cache::CachedSnapshot;
use crate::finding::Problem;

checks! {
    "database-missing": Entries["Current/Databases"] => missing;
    "database-creation-stuck": Entries["Plan/Databases"] => creation_stuck;
    "database-without-collections": Databases => without_collections, HealthUncertain;
    "system-collection-missing": Databases => system_collection_missing;
    "database-missing-on-server": Databases => missing_on_server;
    "database-error": Databases => error;
    "id-mismatch": Databases => id_mismatch;
    "id-not-unique": Cluster => id_not_unique;
    "write-concern-too-high": Databases => write_concern_too_high;
    "replication-factor-unmet": Databases => replication_factor_too_high;
    "analyzer-revision-missing": Databases => analyzer_revision_missing;
    "analyzer-revision-stuck": Databases => analyzer_revision_stuck;
    "view-without-name": DatabaseEntries["Plan/Views"] => view_without_name;
    "view-index-missing": DatabaseEntries["Plan/Views"] => view_index_missing;
    "database-leftover": Entries[
        "Plan/Collections", "Plan/Views", "Plan/Analyzers", "Plan/CollectionGroups", "Plan/ReplicatedLogs",
        "Current/Databases", "Current/Collections", "Current/CollectionGroups", "Current/ReplicatedLogs",
        "Target/Collections", "Target/CollectionNames", "Target/CollectionGroups", "Target/ReplicatedLogs"
    ] => leftover;
    "collection-leftover": DatabaseEntries["Current/Collections"] => collection_leftover;
}

const SYSTEM_DATABASE: &str = "_system";
const UNUSABLE: &str = "may be unusable";
/// The reason why a fix that deletes entries cannot be undone.
const DROPPED: &str = "dropped data must not reappear";

pub(super) fn subject(name: &str) -> String {
    format!("database {name}")
}

/// Returns whether a database has children below a path such as `Plan/Collections`.
fn has_entries(tree: &Tree, parent: &'static str, database: &str) -> bool {
    let node = tree.node(parent).child(database);
    // One child is proof enough, and reading all of them would make the precondition large.
    match node.unrecorded().children().next() {
        Some((key, _)) => node.child(key).exists(),
        None => !node.is_empty(),
    }
}

/// Returns whether DB-servers report any of a database's planned shards, in which case there may be data.
fn may_have_data(tree: &Tree, name: &str) -> bool {
    has_entries(tree, "Plan/Collections", name) && has_entries(tree, "Current/Collections", name)
}

/// Returns whether a database has lost its Plan entry but was not dropped. A drop also removes its collections.
fn is_lost(tree: &Tree, name: &str) -> bool {
    !tree.node("Plan/Databases").child(name).exists()
        && has_entries(tree, "Current/Databases", name)
        && (name == SYSTEM_DATABASE || has_entries(tree, "Plan/Collections", name))
}

/// The id of a database according to the DB-servers, if they agree.
fn reported_id<'a>(tree: &'a Tree, name: &'a str) -> Option<&'a Value> {
    let mut ids = tree
        .node("Current/Databases")
        .child(name)
        .children()
        .filter_map(|(_, report)| report.at("id").value());
    let first = ids.next()?;
    if ids.all(|id| id == first) { Some(first) } else { None }
}

/// Reports a lost database. Its Plan entry can be restored if the DB-servers agree on its id.
fn missing(snapshot: &Snapshot, entry: &TreeEntry<'_>) -> Option<Problem> {
    let tree = &snapshot.tree;
    let name = entry.key;
    if !is_lost(tree, name) {
        return None;
    }

    let node = tree.node("Plan/Databases").child(name);
    let fix = reported_id(tree, name).map(|id| {
        let mut plan = json!({ "name": name, "id": id });
        if has_entries(tree, "Plan/CollectionGroups", name) {
            plan["replicationVersion"] = json!("2");
        }
        Step::new("restore", subject(name))
            .set(&node, plan)
            .irreversible(IN_USE_AT_ONCE)
    });

    let cause = "it is not planned, though it has collections and DB-servers report it";
    Some(Blocked.at(&node, UNUSABLE, cause).about(subject(name)).fix(fix))
}

/// The step that drops a database whose creation did not end; `None` unless it is certain to have no data.
fn deletion(tree: &Tree, entry: &TreeEntry<'_>) -> Option<Step> {
    let parents = [
        "Plan/Collections",
        "Current/Collections",
        "Target/Collections",
        "Target/ReplicatedLogs",
        "Plan/ReplicatedLogs",
    ];
    if entry.key == SYSTEM_DATABASE || parents.iter().any(|parent| has_entries(tree, parent, entry.key)) {
        return None;
    }

    let step = Step::removal(format!("the empty {}", subject(entry.key)), &entry.node).irreversible(DROPPED);
    let deleted_parents = [
        "Plan/Collections",
        "Plan/Views",
        "Plan/Analyzers",
        "Current/Databases",
        "Current/Collections",
    ];
    let nodes = deleted_parents.map(|parent| tree.node(parent).child(entry.key));
    Some(nodes.iter().fold(step, Step::delete))
}

fn creation_stuck(snapshot: &Snapshot, entry: &TreeEntry<'_>) -> Option<Problem> {
    Some(abandoned_creation(&snapshot.tree, &entry.node)?.about(subject(entry.key)))
}

/// Returns whether any database has collections. There are none until the first coordinator has started.
fn has_any_collection(snapshot: &CachedSnapshot<'_>) -> bool {
    snapshot.cache.has_any_collection.get(&snapshot.tree, || {
        let mut databases = snapshot.tree.node("Plan/Collections").unrecorded().children();
        databases.any(|(_, collections)| !collections.is_empty())
    })
}

fn without_collections(snapshot: &CachedSnapshot<'_>, entry: &TreeEntry<'_>) -> Option<Problem> {
    let tree = &snapshot.tree;
    if entry.key == SYSTEM_DATABASE || has_entries(tree, "Plan/Collections", entry.key) || !has_any_collection(snapshot)
    {
        return None;
    }

    let cause = if has_entries(tree, "Current/Collections", entry.key) {
        "it has no collections in the Plan, although DB-servers report some"
    } else {
        "it has no collections, not even system collections, as its creation did not finish"
    };
    Some(Degraded.at(&entry.node, UNUSABLE, cause).fix(deletion(tree, entry)))
}

/// The system collections of Foxx and of user-defined AQL functions.
const JAVASCRIPT_COLLECTIONS: [&str; 5] = ["_appbundles", "_apps", "_aqlfunctions", "_jobs", "_queues"];

/// ArangoDB 4.0 has no JavaScript, and does not create its collections.
const FIRST_VERSION_WITHOUT_JAVASCRIPT: u64 = 40_000;

/// Returns whether every database needs the [`JAVASCRIPT_COLLECTIONS`]. During an upgrade, a new one may lack them.
fn has_javascript(tree: &Tree) -> bool {
    let servers = tree.node("Current/ServersRegistered").unrecorded();
    let running = servers
        .children()
        .filter_map(|(_, server)| server.at("version").number());
    let upgraded = tree.node("ClusterUpgradeVersion").number();
    let newest = running.max().or(upgraded);
    newest.is_none_or(|version| version < FIRST_VERSION_WITHOUT_JAVASCRIPT)
}

fn system_collection_missing(snapshot: &Snapshot, entry: &TreeEntry<'_>) -> Option<Problem> {
    let tree = &snapshot.tree;
    let name = entry.key;
    let present: Vec<_> = tree.collections_of(name).map(|collection| collection.name()).collect();
    // `_frontend` only keeps the settings of the web interface.
    let required = system_collection_names(name).filter(|required| *required != "_frontend");
    let mut missing: Vec<_> = required.filter(|required| !present.contains(&Some(required))).collect();
    if !missing.is_empty() && !has_javascript(tree) {
        missing.retain(|collection| !JAVASCRIPT_COLLECTIONS.contains(collection));
    }
    // A database without any collection is a finding of its own.
    if missing.is_empty() || present.is_empty() || !tree.node("SystemCollectionsCreated").is_true() {
        return None;
    }

    let cause = format!("system collections are missing: {}", missing.join(", "));
    let node = tree.node("Plan/Collections").child(name);
    let problem = Degraded.at(
        &node,
        "cannot serve the features that need them, such as graphs or analyzers",
        cause,
    );
    Some(problem.next("start a coordinator once with --database.auto-upgrade"))
}

/// The planned DB-servers with their reports about a database.
fn reports<'a>(tree: &'a Tree, name: &'a str) -> impl Iterator<Item = (Server<'a>, Node<'a>)> {
    let reports = tree.node("Current/Databases").child(name);
    tree.planned_servers(Role::DbServer)
        .map(move |server| (server, reports.child(server.id)))
}

/// Reports the healthy DB-servers that have no entry for a database in Current.
fn missing_on_server(snapshot: &Snapshot, entry: &TreeEntry<'_>) -> Vec<Problem> {
    let tree = &snapshot.tree;
    if tree.node("Current/Databases").is_empty() {
        return Vec::new();
    }

    let mut problems = Vec::new();
    for (server, report) in reports(tree, entry.key) {
        if !report.is_object() && server.is_good() {
            let cause = "the server has not created the database yet";
            problems.push(unusable_on(Note, &server, &report, cause));
        }
    }
    problems
}

/// The problem of a database that one DB-server does not have.
fn unusable_on(impact: Impact, server: &Server<'_>, report: &Node<'_>, cause: &str) -> Problem {
    impact.at(report, format!("cannot have shards on {}", server.name()), cause)
}

/// Reports the DB-servers that have failed to create a database.
fn error(snapshot: &Snapshot, entry: &TreeEntry<'_>) -> Vec<Problem> {
    let failed = reports(&snapshot.tree, entry.key).filter(|(_, report)| report.at("error").is_true());

    let mut problems = Vec::new();
    for (server, report) in failed {
        let number = plain(report.at("errorNum").value());
        let message = plain(report.at("errorMessage").value());
        let cause = format!("the server could not create the database: error {number}, {message}");
        problems.push(unusable_on(Blocked, &server, &report, &cause));
    }
    problems
}

fn id_mismatch(snapshot: &Snapshot, entry: &TreeEntry<'_>) -> Vec<Problem> {
    let tree = &snapshot.tree;
    let planned_id = entry.node.at("id").non_null();
    let expected_id = planned_id.or_else(|| reported_id(tree, entry.key));

    // The Plan entry must repeat its key as the name, and must have an id if the DB-servers agree on one.
    let mut problems = Vec::new();
    problems.extend(wrong_attribute(entry, "name", &Value::from(entry.key)));
    if let Some(id) = expected_id {
        problems.extend(wrong_attribute(entry, "id", id));
    }
    for (server, report) in reports(tree, entry.key) {
        problems.extend(outdated_id(&server, &report, planned_id));
    }
    problems
}

/// Reports an attribute of a database's Plan entry that does not have the `expected` value.
fn wrong_attribute(entry: &TreeEntry<'_>, key: &'static str, expected: &Value) -> Option<Problem> {
    let node = entry.node.at(key);
    if node.value() == Some(expected) {
        return None;
    }

    let cause = format!(
        "its {key} is {}, expected {}",
        plain(node.value()),
        plain(Some(expected))
    );
    Some(Note.at(&node, UNUSABLE, cause))
}

/// Reports a DB-server that has the database under another id than the planned one.
fn outdated_id(server: &Server<'_>, report: &Node<'_>, planned_id: Option<&Value>) -> Option<Problem> {
    // A failed creation is reported by `error`.
    if report.at("error").is_true() {
        return None;
    }
    let node = report.at("id");
    if planned_id.is_none() || !node.exists() || node.value() == planned_id {
        return None;
    }

    let reported = plain(node.value());
    let planned = plain(planned_id);
    let cause = format!("the server still has an older one with id {reported}, planned is {planned}");
    Some(unusable_on(Note, server, &node, &cause))
}

fn id_not_unique(_: &Snapshot, tree: &Tree) -> Vec<Problem> {
    let mut owners = BTreeMap::new();
    let mut problems = Vec::new();
    for (name, plan) in tree.node("Plan/Databases").children() {
        let Some(id) = plan.at("id").non_null() else { continue };
        let id = plain(Some(id));
        if let Some(earlier) = owners.insert(id.clone(), name) {
            let cause = format!("databases {earlier} and {name} have the same id, {id}");
            problems.push(Degraded.at(&plan.at("id"), "requests may reach the wrong database", cause));
        }
    }
    problems
}

fn write_concern_too_high(_: &Snapshot, entry: &TreeEntry<'_>) -> Option<Problem> {
    let node = entry.node.at("writeConcern");
    let write_concern = node.number()?;
    let factor = entry.node.at("replicationFactor").number()?;
    // A factor of 0 stands for satellite collections.
    if factor == 0 || factor >= write_concern {
        return None;
    }

    let cause = format!("its writeConcern {write_concern} is higher than its replicationFactor {factor}");
    let problem = Degraded.at(&node, "cannot get new collections with default settings", cause);
    Some(problem.fix(Step::replacement(&node, factor)))
}

fn replication_factor_too_high(snapshot: &Snapshot, entry: &TreeEntry<'_>) -> Option<Problem> {
    let node = entry.node.at("replicationFactor");
    let factor = node.number()?;
    let servers = snapshot.tree.planned_servers(Role::DbServer).count() as u64;
    if servers == 0 || servers >= factor {
        return None;
    }

    let cause = format!("replicationFactor {factor} is higher than the number of DB-servers, {servers}");
    Some(Degraded.at(&node, "cannot get new collections with default settings", cause))
}

fn analyzer_revision_missing(snapshot: &Snapshot, entry: &TreeEntry<'_>) -> Option<Problem> {
    // Versions before 3.7 have no revisions.
    let revisions = snapshot.tree.node("Plan/Analyzers");
    let node = revisions.child(entry.key);
    if !revisions.exists() || node.is_object() {
        return None;
    }

    Some(Note.at(
        &node,
        "will get a new analyzer revision with the next analyzer",
        "the analyzer revision is missing",
    ))
}

fn analyzer_revision_stuck(snapshot: &Snapshot, entry: &TreeEntry<'_>) -> Option<Problem> {
    let node = snapshot.tree.node("Plan/Analyzers").child(entry.key);
    let revision = node.at("revision").value();
    let building = node.at("buildingRevision").value();
    if revision == building || is_creator_running(&snapshot.tree, node.value()?) {
        return None;
    }

    let cause = format!(
        "analyzer revision {} is being built, but by no running coordinator",
        plain(building)
    );
    Some(Note.at(&node, "cannot have analyzers added or removed for now", cause))
}

fn view_without_name(_: &Snapshot, view: &TreeEntry<'_>) -> Option<Problem> {
    let name = view.node.at("name");
    if name.string().is_some() {
        return None;
    }

    let subject = format!("view {}/{}", view.database, view.key);
    Some(Note.at(&name, UNUSABLE, "it has no name").about(subject))
}

fn view_index_missing(snapshot: &CachedSnapshot<'_>, view: &TreeEntry<'_>) -> Vec<Problem> {
    let node = view.node.at("indexes");

    let mut problems = Vec::new();
    for used in node.elements() {
        let collection = child_str(used, "collection").unwrap_or_default();
        let index = child_str(used, "index").unwrap_or_default();
        if has_index(snapshot, view.database, collection, index) {
            continue;
        }

        let name = view.node.at("name").string().unwrap_or(view.key);
        let cause = format!("it uses the index {index}, which does not exist");
        let problem = Note.at(&node, format!("cannot find documents of {collection}"), cause);
        problems.push(problem.about(format!("view {}/{name}", view.database)));
    }
    problems
}

/// Returns whether a collection has an index. Both are given by name or by id.
fn has_index(snapshot: &CachedSnapshot<'_>, database: &str, collection: &str, index: &str) -> bool {
    let by_collection = snapshot.cache.planned_indexes.get_for(&snapshot.tree, database, || {
        let mut lists = HashMap::new();
        for owner in snapshot.tree.collections_of(database) {
            let list = owner.plan.at("indexes").value().cloned().unwrap_or_default();
            for key in owner.name().into_iter().chain([owner.id]) {
                lists.entry(key.to_owned()).or_insert_with(|| list.clone());
            }
        }
        Rc::new(lists)
    });

    let mut indexes = by_collection
        .get(collection)
        .and_then(Value::as_array)
        .unwrap_or_default()
        .iter();
    indexes.any(|planned| child_str(planned, "name") == Some(index) || child_str(planned, "id") == Some(index))
}

/// Reports an entry of a database that does not exist. Its removal is offered only if there can be no data, and if the
/// entry should have gone together with the database.
fn leftover(snapshot: &Snapshot, entry: &TreeEntry<'_>) -> Option<Problem> {
    let tree = &snapshot.tree;
    let name = entry.key;
    if name == SYSTEM_DATABASE || tree.node("Plan/Databases").child(name).exists() || is_lost(tree, name) {
        return None;
    }

    if may_have_data(tree, name) {
        let consequence = format!("the collections of {} {UNUSABLE}", subject(name));
        let cause = "the database does not exist, but its shards are still planned and reported";
        return Some(Blocked.at(&entry.node, consequence, cause));
    }

    // A drop removes these entries together with the database. The other entries are removed later, one by one.
    let is_removed_with_database = match entry.parent {
        "Plan/Analyzers" => true,
        "Plan/Collections" => !entry.node.is_empty(),
        _ => false,
    };
    let cause = format!("{} does not exist, but has entries", subject(name));
    if !is_removed_with_database {
        return Some(Leftover.at(
            &entry.node,
            "data of a dropped database may still use disk space",
            cause,
        ));
    }

    let problem = Degraded.at(
        &entry.node,
        format!("the creation of a database named {name} may fail"),
        cause,
    );
    Some(problem.fix(Step::removal(entry.node.short_path(), &entry.node).irreversible(DROPPED)))
}

fn collection_leftover(snapshot: &Snapshot, entry: &TreeEntry<'_>) -> Option<Problem> {
    let tree = &snapshot.tree;
    // A database that has lost all its collections is a finding of its own.
    let planned = tree.node("Plan/Collections").child(entry.database);
    if !planned.is_object()
        || planned.child(entry.key).exists()
        || !tree.node("Plan/Databases").child(entry.database).exists()
    {
        return None;
    }

    let subject = format!("{}/{}", entry.database, entry.key);
    let problem = Leftover.at(
        &entry.node,
        "may still use disk space",
        "the collection was dropped, but is still reported",
    );
    Some(problem.about(subject))
}
