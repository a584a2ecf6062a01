//! Servers that may get shards or the leadership, and locks of servers and shards.

use rand::rngs::StdRng;
use rand::seq::IndexedRandom;

use agencysh_model::replication1::Replication1Shard;
use agencysh_model::{HealthStatus, Lock, Tree, in_maintenance, paths};

/// Servers without data.
pub(super) const CLEANED_SERVERS: &str = "/arango/Target/CleanedServers";

/// Servers with a running `cleanOutServer` or `resignLeadership` job.
pub(super) const TO_BE_CLEANED_SERVERS: &str = "/arango/Target/ToBeCleanedServers";

/// All DB-servers in the Plan.
pub(super) fn planned_servers(tree: &Tree) -> impl Iterator<Item = &str> {
    tree.children("/arango/Plan/DBServers").map(|(id, _)| id)
}

/// Returns whether a DB-server is in the Plan.
pub(super) fn is_planned(tree: &Tree, server: &str) -> bool {
    tree.has(&format!("/arango/Plan/DBServers/{server}"))
}

/// Returns whether the array at a path contains a server.
pub(super) fn is_listed(tree: &Tree, path: &str, server: &str) -> bool {
    tree.strings(path).any(|listed| listed == server)
}

/// Returns whether a server is in `Target/FailedServers`.
pub(super) fn has_failed(tree: &Tree, server: &str) -> bool {
    tree.has(&paths::failed_server(server))
}

/// Returns whether a server may replace another one: it is `GOOD`, not locked exclusively and not in maintenance.
pub(super) fn is_healthy(tree: &Tree, server: &str) -> bool {
    HealthStatus::read(tree, server) == Some(HealthStatus::Good)
        && is_planned(tree, server)
        && !matches!(Lock::of_server(tree, server), Lock::Exclusive(_))
        && !in_maintenance(tree, server)
}

/// Returns whether a server has neither failed nor been cleaned out, and no job is doing so.
pub(super) fn is_available(tree: &Tree, server: &str) -> bool {
    !is_listed(tree, CLEANED_SERVERS, server)
        && !is_listed(tree, TO_BE_CLEANED_SERVERS, server)
        && !has_failed(tree, server)
}

/// The servers that may get a new shard, except those for which `excluded` is true.
pub(super) fn eligible_servers(
    tree: &Tree,
    excluded: impl Fn(&str) -> bool,
) -> impl Iterator<Item = &str> {
    planned_servers(tree)
        .filter(move |id| !excluded(id) && is_available(tree, id) && is_healthy(tree, id))
}

/// Returns the healthy followers with an up-to-date replica.
pub(super) fn in_sync_followers<'a>(tree: &'a Tree, shard: &Replication1Shard<'a>) -> Vec<&'a str> {
    let current = shard.collection.current_servers(tree, shard.name);
    let followers = shard.servers.iter().skip(1).copied();
    followers.filter(|server| current.contains(server) && is_healthy(tree, server)).collect()
}

/// Chooses a server at random.
pub(super) fn choose_random<'a>(
    servers: impl Iterator<Item = &'a str>,
    random: &mut StdRng,
) -> Option<&'a str> {
    servers.collect::<Vec<_>>().choose(random).copied()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value as Json, json};

    use super::*;

    #[test]
    fn c7_4_a_replacement_is_good_and_neither_locked_nor_in_maintenance() {
        let tree = |status: &str, lock: Json, in_maintenance: bool| {
            let in_maintenance = if in_maintenance { json!({"A": {}}) } else { json!({}) };
            Tree::from(json!({"arango": {
                "Plan": {"DBServers": {"A": "none"}},
                "Supervision": {"Health": {"A": {"Status": status}}, "DBServers": {"A": lock}},
                "Current": {"MaintenanceDBServers": in_maintenance}}}))
        };
        assert!(is_healthy(&tree("GOOD", json!({}), false), "A"));
        assert!(is_healthy(&tree("GOOD", json!(["7"]), false), "A"));
        assert!(!is_healthy(&tree("BAD", json!({}), false), "A"));
        assert!(!is_healthy(&tree("UNCLEAR", json!({}), false), "A"));
        assert!(!is_healthy(&tree("GOOD", json!("7"), false), "A"));
        assert!(!is_healthy(&tree("GOOD", json!(7), false), "A"));
        assert!(!is_healthy(&tree("GOOD", json!({}), true), "A"));
        assert!(!is_healthy(&tree("GOOD", json!({}), false), "B"));
    }
}
