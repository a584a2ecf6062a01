//! Reports to `Current/Collections`: the leader of each log reports its shards, and dropped collections are removed.

use std::collections::BTreeSet;

use agencysh_agency::{ErrorCode, Value};
use agencysh_model::paths::{self, CURRENT_VERSION};
use agencysh_model::{LogName, Transaction, Tree, server_id};
use serde::Serialize;
use serde_json::{Value as Json, json};

use super::InSyncServers;

/// Returns the reports that are due, with their paths.
pub(super) fn reports(
    tree: &Tree,
    database: &str,
    id: &str,
    me: &str,
    in_sync: &impl Fn(&LogName) -> Option<InSyncServers>,
) -> Vec<(String, Transaction)> {
    let planned = paths::plan_collection(database, id);
    if !tree.has(&planned) {
        return removal(tree, database, id, me).into_iter().collect();
    }

    let mut reports = Vec::new();
    for (shard, log) in tree.shard_logs(database, id) {
        let name = LogName {
            database: database.into(),
            log,
        };
        let Some((term, servers)) = in_sync(&name) else {
            continue;
        };

        let entry = shard_entry(tree, &planned, &servers, &servers);
        let path = format!("{}/{shard}", paths::current_collection(database, id));
        if tree.get(&path).map(Json::from).as_ref() == Some(&entry) {
            continue;
        }

        // The report applies only if the term and the servers have not changed since it was made.
        let report = Transaction::new()
            .when_equal(format!("{}/currentTerm/term", name.plan()), term)
            .set(&*path, entry)
            .increment(CURRENT_VERSION)
            .when_exists(&*planned);
        let planned_servers = format!("{planned}/shards/{shard}");
        let report = match tree.get(&planned_servers) {
            Some(servers) => report.when_equal(planned_servers, servers),
            None => report.when_missing(planned_servers),
        };
        reports.push((path, report));
    }

    reports
}

/// The entry in Current for a shard of the collection at `planned`.
pub(in crate::dbserver) fn shard_entry(
    tree: &Tree,
    planned: &str,
    servers: &[impl Serialize],
    candidates: &[impl Serialize],
) -> Json {
    let indexes = built_indexes(tree.get(&format!("{planned}/indexes")));
    json!({
        "error": false, "errorNum": 0, "errorMessage": "", "indexes": indexes,
        "failoverCandidates": candidates, "servers": servers,
    })
}

/// The planned indexes, reported as built, since building takes no time. A duplicate name is reported as an error.
fn built_indexes(planned: Option<&Value>) -> Json {
    let mut indexes = planned.map_or_else(|| json!([]), Json::from);
    let mut names = BTreeSet::new();
    for index in indexes.as_array_mut().into_iter().flatten() {
        let id = index["id"].as_str().unwrap_or_default().to_owned();
        if index["type"] != "edge"
            && index["name"]
                .as_str()
                .is_some_and(|name| !names.insert(name.to_owned()))
        {
            let code = ErrorCode::ArangoDuplicateIdentifier;
            *index = json!({ "id": id, "error": true, "errorNum": code.number(), "errorMessage": code.message() });
        } else if let Some(index) = index.as_object_mut() {
            for name in ["isBuilding", "coordinator", "coordinatorRebootId", "inBackground"] {
                index.shift_remove(name);
            }
            // the id in the storage engine, which is opaque and never 0
            index.insert("objectId".to_owned(), json!(format!("1{id}")));
        }
    }
    indexes
}

/// Removes a dropped collection from Current if this server had one of its shards.
fn removal(tree: &Tree, database: &str, id: &str, me: &str) -> Option<(String, Transaction)> {
    let path = paths::current_collection(database, id);
    let has_own_shard = tree.children(&path).any(|(_, shard)| {
        let servers = shard.as_object().and_then(|shard| shard.get("servers"));
        let mut servers = servers.and_then(Value::as_array).unwrap_or_default().iter();
        servers.any(|server| server.as_str().is_some_and(|name| server_id(name) == me))
    });

    let report = Transaction::new()
        .delete(&*path)
        .increment(CURRENT_VERSION)
        .when_missing(paths::plan_collection(database, id))
        .when_exists(&*path);
    has_own_shard.then_some((path, report))
}
