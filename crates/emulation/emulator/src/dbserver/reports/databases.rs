//! Reports to `Current/Databases`.

use agencysh_model::paths::{self, CURRENT_VERSION};
use agencysh_model::tree::changed_keys;
use agencysh_model::{Transaction, Tree};
use agencysh_store::Object;
use serde_json::{Value as Json, json};

/// Keys in Plan and Current with an entry for each database.
const DATABASE_KEYS: [&str; 3] = ["Collections", "ReplicatedLogs", "CollectionGroups"];

/// Returns whether the changes between two trees may require a report.
pub(super) fn are_affected(before: &Tree, after: &Tree) -> bool {
    if !after.is_same_at(before, &[paths::PLAN_DATABASES, paths::CURRENT_DATABASES]) {
        return true;
    }

    // In the other sections, only the leftovers of a dropped database matter.
    let sections = [paths::CURRENT_COLLECTIONS, paths::CURRENT_LOGS, paths::CURRENT_GROUPS];
    let mut changed = sections.iter().flat_map(|path| changed_keys(before, after, path));
    changed.any(|database| !after.has(&paths::plan_database(&database)))
}

/// Returns the reports that are due, with their paths.
pub(super) fn reports(tree: &Tree, me: &str) -> Vec<(String, Transaction)> {
    let planned = tree.children(paths::PLAN_DATABASES).map(|(name, _)| name);
    let mut reports: Vec<_> = planned.filter_map(|name| creation(tree, name, me)).collect();
    let current = tree.children(paths::CURRENT_DATABASES).map(|(name, _)| name);
    reports.extend(current.filter_map(|name| removal(tree, name, me)));

    // The entries that dropped databases have left in Current are deleted.
    for key in DATABASE_KEYS {
        let plan = paths::in_section("Plan", key);
        let current = paths::in_section("Current", key);
        for (name, _) in tree.children(&current) {
            if !tree.has(&paths::plan_database(name)) && !tree.has(&format!("{plan}/{name}")) {
                reports.push(delete(format!("{current}/{name}"), name));
            }
        }
    }

    reports
}

/// Reports a planned database, unless Current has this report.
fn creation(tree: &Tree, name: &str, me: &str) -> Option<(String, Transaction)> {
    let planned_id = format!("{}/id", paths::plan_database(name));
    let id = Json::from(tree.get(&planned_id)?);
    let path = paths::database_report(name, me);
    let entry = json!({"error": false, "errorNum": 0, "errorMessage": "", "id": id, "name": name});
    if tree.get(&path).map(Json::from).as_ref() == Some(&entry) {
        return None;
    }

    let report = Transaction::new().set(&*path, entry).increment(CURRENT_VERSION);
    Some((path, report.when_equal(planned_id, id)))
}

/// Removes this server's report about a dropped database. The last server removes the whole entry.
fn removal(tree: &Tree, name: &str, me: &str) -> Option<(String, Transaction)> {
    if tree.has(&paths::plan_database(name)) {
        return None;
    }

    let current = paths::current_database(name);
    let servers = tree.get(&current)?.as_object().cloned().unwrap_or_else(Object::new);
    let has_other_reports = servers.keys().any(|server| **server != *me);
    if !has_other_reports {
        Some(delete(current, name))
    } else if servers.get(me).is_some() {
        Some(delete(format!("{current}/{me}"), name))
    } else {
        None
    }
}

/// Deletes an entry of a dropped database.
fn delete(path: String, database: &str) -> (String, Transaction) {
    let report = Transaction::new().delete(&*path).increment(CURRENT_VERSION);
    let report = report.when_missing(paths::plan_database(database)).when_exists(&*path);
    (path, report)
}
