//! Reports to `Current/Collections`: the leader of each log reports its shards, and dropped collections are removed.

use std::collections::BTreeSet;

use agencysh_model::paths::{self, CURRENT_VERSION};
use agencysh_model::tree::child_str;
use agencysh_model::{LogName, ServerId, Transaction, Tree, server_id};
use agencysh_store::{ErrorCode, Value};
use serde_json::json;

use super::InSyncServers;
use crate::web::response::object;

/// Returns the reports that are due, with their paths.
///
/// `in_sync` returns `None` for a log of which this server is not the established leader. The shards of such a log are
/// left to its leader.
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

        // With a replicated log, the failover candidates are exactly the servers in sync.
        let entry = shard_entry(tree, &planned, &servers, &servers);
        let path = format!("{}/{shard}", paths::current_collection(database, id));
        if tree.get(&path) == Some(&entry) {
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
    servers: &[ServerId],
    candidates: &[ServerId],
) -> Value {
    let list = |ids: &[ServerId]| Value::from(ids.iter().map(|id| Value::from(&**id)).collect::<Vec<_>>());
    object([
        ("error", Value::Bool(false)),
        ("errorMessage", "".into()),
        ("errorNum", Value::Int(0)),
        ("failoverCandidates", list(candidates)),
        ("indexes", built_indexes(tree.get(&format!("{planned}/indexes")))),
        ("servers", list(servers)),
    ])
}

/// The planned indexes, reported as built, since building takes no time. A duplicate name is reported as an error.
fn built_indexes(planned: Option<&Value>) -> Value {
    let mut indexes = Vec::new();
    let mut names = BTreeSet::new();
    for planned in planned.and_then(Value::as_array).unwrap_or_default() {
        let id = child_str(planned, "id").unwrap_or_default();
        let is_edge = child_str(planned, "type") == Some("edge");
        let mut index = planned.clone();

        if !is_edge && child_str(planned, "name").is_some_and(|name| !names.insert(name)) {
            let code = ErrorCode::ArangoDuplicateIdentifier;
            let error = json!({ "id": id, "error": true, "errorNum": code.number(), "errorMessage": code.message() });
            index = error.into();
        } else if let Value::Object(index) = &mut index {
            for name in ["isBuilding", "coordinator", "coordinatorRebootId", "inBackground"] {
                index.remove(name);
            }
            // This is the id in the storage engine, which is opaque and never 0.
            index.insert("objectId".into(), Value::String(format!("1{id}").into()));
        }
        indexes.push(index);
    }
    indexes.into()
}

/// Removes a dropped collection from Current if this server had one of its shards.
fn removal(tree: &Tree, database: &str, id: &str, me: &str) -> Option<(String, Transaction)> {
    let path = paths::current_collection(database, id);
    let has_own_shard = tree.children(&path).any(|(_, shard)| {
        let servers = shard.as_object().and_then(|shard| shard.get("servers"));
        let mut servers = servers.and_then(Value::as_array).unwrap_or_default().iter();
        servers.any(|server| server.as_str().is_some_and(|name| server_id(name) == me))
    });
    if !has_own_shard {
        return None;
    }

    let report = Transaction::new()
        .delete(&*path)
        .increment(CURRENT_VERSION)
        .when_missing(paths::plan_collection(database, id))
        .when_exists(&*path);
    Some((path, report))
}
