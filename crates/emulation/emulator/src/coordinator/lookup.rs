//! Finds servers and databases by the names that clients use.
//!
//! Such a name may contain a `/`, so it is looked up as a key before it becomes part of a path.
//!
//! Here are also the rules that databases and collections share: which names are valid, which DB-servers may get
//! shards, and how the reports of several servers add up to one result.

use agencysh_model::collection::is_true;
use agencysh_model::{ServerId, Tree, child_str, paths};
use agencysh_store::{ErrorCode, Object, Value};

use super::http_json::not_found;
use crate::web::{ApiError, ApiResult};

pub(super) const SYSTEM_DATABASE: &str = "_system";

/// The value of `key` in the object at `path`.
pub(super) fn child_at<'a>(tree: &'a Tree, path: &str, key: &str) -> Option<&'a Value> {
    tree.get(path)?.get(key)
}

/// The result of an operation that runs on several servers, based on their reports in Current. The first error is
/// returned at once; without one, the result is `None` while a report is missing.
pub(super) fn combined_result<'a>(reports: impl Iterator<Item = Option<&'a Value>>) -> Option<ApiResult<()>> {
    let mut is_complete = true;
    for report in reports {
        match report {
            None => is_complete = false,
            Some(report) if is_true(report, "error") => {
                let message = child_str(report, "errorMessage").unwrap_or("unknown error");
                return Some(Err(ApiError::internal(message)));
            }
            Some(_) => {}
        }
    }

    if is_complete { Some(Ok(())) } else { None }
}

/// The id of the server with this short name, such as `DBServer0001`; other names are returned
/// unchanged.
pub(super) fn server_id(tree: &Tree, name: &str) -> ServerId {
    let mut short_names = tree.children(paths::SHORT_IDS);
    let server = short_names.find(|(_, entry)| child_str(entry, "ShortName") == Some(name));
    server.map_or(name, |(id, _)| id).into()
}

/// The short names of servers. A server without one is listed by its id.
pub(super) fn short_names<'a>(tree: &'a Tree, ids: &'a [ServerId]) -> Vec<&'a str> {
    ids.iter().map(|id| tree.server(id).name()).collect()
}

/// Fails if there are fewer DB-servers than replicas.
pub(super) fn check_server_count(required: u64, available: usize) -> ApiResult<()> {
    if available as u64 >= required {
        return Ok(());
    }
    let detail = format!("{required} DB-servers are required, {available} available");
    Err(ApiError::with_detail(ErrorCode::ClusterInsufficientDbservers, &detail))
}

/// Resolves the id or short name of a DB-server in the Plan.
pub(super) fn db_server_id(tree: &Tree, name: &str) -> ApiResult<ServerId> {
    let id = server_id(tree, name);
    if child_at(tree, paths::PLAN_DB_SERVERS, &id).is_none() {
        return Err(not_found(format!("DB-server '{name}' not found")));
    }
    Ok(id)
}

/// Returns whether a database or collection may have this name, by the extended naming constraints, which 3.12 has by
/// default.
pub(super) fn is_valid_name(name: &str, max_bytes: usize) -> bool {
    name.len() <= max_bytes
        && name.starts_with(|c: char| !matches!(c, '0'..='9' | '.' | ' '))
        && !name.ends_with(' ')
        && !name.contains(|c: char| c < ' ' || c == '/' || c == ':')
}

/// Returns whether a name is reserved for system collections and the system database.
pub(super) fn is_system_name(name: &str) -> bool {
    name.starts_with('_')
}

/// The DB-servers in Current that have not failed.
pub(super) fn running_db_servers(tree: &Tree) -> Vec<ServerId> {
    let current = tree.children(paths::CURRENT_DB_SERVERS).map(|(id, _)| id);
    current
        .filter(|id| !tree.has(&paths::failed_server(id)))
        .map(ServerId::from)
        .collect()
}

/// The running DB-servers that may get new shards: they are not cleaned out, nor about to be.
pub(super) fn available_db_servers(tree: &Tree) -> Vec<ServerId> {
    let cleaned = [paths::CLEANED_SERVERS, paths::TO_BE_CLEANED_SERVERS];
    let cleaned: Vec<&str> = cleaned.iter().flat_map(|path| tree.strings(path)).collect();
    let mut servers = running_db_servers(tree);
    servers.retain(|id| !cleaned.contains(&&**id));
    servers
}

/// The entry of a database in the Plan.
pub(super) fn database<'a>(tree: &'a Tree, name: &str) -> Option<&'a Object> {
    child_at(tree, paths::PLAN_DATABASES, name)?.as_object()
}

/// The entry of a database that no coordinator is still creating.
pub(super) fn complete_database<'a>(tree: &'a Tree, name: &str) -> Option<&'a Object> {
    database(tree, name).filter(|entry| entry.get("isBuilding") != Some(&Value::Bool(true)))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn tree() -> Tree {
        Tree::from(json!({ "arango": {
            "Target": {
                "MapUniqueToShortID": {"PRMR-a": {"ShortName": "DBServer0001"}, "PRMR-b": 7},
                "FailedServers": {"PRMR-b": []},
                "CleanedServers": ["PRMR-c", 3],
                "ToBeCleanedServers": "garbage",
            },
            "Current": {"DBServers": {"PRMR-a": "none", "PRMR-b": "none", "PRMR-c": "none"}},
            "Plan": {"Databases": {
                "one": {"replicationVersion": 2}, "two": {"replicationVersion": "2"}, "bad": "x",
            }},
        }}))
    }

    #[test]
    fn servers_are_found_by_id_and_short_name() {
        let tree = tree();
        for (name, id) in [
            ("DBServer0001", "PRMR-a"),
            ("PRMR-a", "PRMR-a"),
            ("PRMR-b", "PRMR-b"),
            ("nobody", "nobody"),
        ] {
            assert_eq!(&*server_id(&tree, name), id);
        }
    }

    #[test]
    fn names_have_the_extended_constraints() {
        for name in ["a-1_b", "München", "😀", "@abc123", "abc? <> 123!"] {
            assert!(is_valid_name(name, 128), "{name}");
        }
        for name in ["", "1a", ".a", " a", "a ", "a/b", "a:b", "a\tb", &"a".repeat(129)] {
            assert!(!is_valid_name(name, 128), "{name}");
        }
        assert!(is_valid_name("_a", 128) && is_system_name("_a"));
    }

    #[test]
    fn failed_and_cleaned_servers_are_not_available() {
        let ids = |servers: Vec<ServerId>| servers.iter().map(|id| id.to_string()).collect();
        let running: Vec<String> = ids(running_db_servers(&tree()));
        assert_eq!(running, ["PRMR-a", "PRMR-c"]);
        let available: Vec<String> = ids(available_db_servers(&tree()));
        assert_eq!(available, ["PRMR-a"]);
    }

    /// Spec: cluster-model.md §6.1
    #[test]
    fn any_value_except_the_string_2_means_replication_version_1() {
        let tree = tree();
        for (name, logs) in [("one", false), ("two", true), ("bad", false), ("none", false)] {
            assert_eq!(tree.uses_replication2(name), logs, "{name}");
        }
        assert!(database(&tree, "bad").is_none() && database(&tree, "two/x").is_none());
    }
}
