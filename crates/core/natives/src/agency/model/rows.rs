//! The maps in which a model describes its servers, shards and logs.

use std::collections::hash_map::{Entry, HashMap};

use agencysh_model::{Log, Scope, Server, Shard, Tree, paths};
use agencysh_runtime::prelude::*;
use agencysh_store::segments;
use serde_json::json;

use super::not_read;

/// The keys for which `()` means that there is none. A missing key equals `()`, so a row is wrong without them.
const NEVER_OMITTED: [&str; 4] = ["job", "log", "maintenance", "problem"];

/// Builds a map, without the keys whose values depend on a part of the tree that was not read.
///
/// It fails if one of these is in [`NEVER_OMITTED`], but only at the end, so that the tree notes all that is missing.
macro_rules! row {
    ($tree:expr, { $($key:literal: $value:expr,)* }) => {{
        let mut row = Map::new();
        let mut error = None;
        $(if let Some(value) = $tree.known(|| json!($value)) {
            row.insert($key.into(), from_json(value));
        } else if NEVER_OMITTED.contains(&$key) {
            error = $tree.last_miss().map(|path| not_read(&list_of(&path)));
        })*
        error.map_or(Ok(row), Err)
    }};
}

/// The list in which a path lies, such as `/arango/Plan/ReplicatedLogs`. The next row would miss another entry of it.
fn list_of(path: &str) -> String {
    format!("/{}", Vec::from_iter(segments(path).take(3)).join("/"))
}

/// Builds the row of each collection, shard or log that a path names, so that the tree notes what these lack.
pub(super) fn look_at_subjects(tree: &Tree, wanted: &Scope) {
    for path in wanted.paths() {
        match Vec::from_iter(segments(path))[..] {
            ["arango", "Plan", "ReplicatedLogs", database, id] => {
                if let Some(log) = tree.log(database, id.into()) {
                    drop(log_row(&log));
                }
            }
            ["arango", "Plan", "Collections", database, id, ..] => {
                let Some(collection) = tree.collection(database, id) else {
                    continue;
                };
                for shard in collection.shards().filter(|shard| wanted.covers(&shard.plan().path())) {
                    drop(shard_row(&shard));
                }
            }
            _ => {}
        }
    }
}

/// The numbers of shards or logs that a server leads and follows.
#[derive(Clone, Copy, Default, serde::Serialize)]
struct RoleCounts {
    led: u64,
    followed: u64,
}

/// The counts by the id of a server.
type CountsByServer<'a> = HashMap<&'a str, RoleCounts>;

/// Counts the replicas of shards or logs, each given as its leader and all its servers.
fn count_replicas<'a>(placements: impl Iterator<Item = (Option<&'a str>, Vec<&'a str>)>) -> CountsByServer<'a> {
    let mut counts = CountsByServer::new();
    for (leader, servers) in placements {
        for id in servers {
            let count = counts.entry(id).or_default();
            if leader == Some(id) {
                count.led += 1;
            } else {
                count.followed += 1;
            }
        }
    }
    counts
}

/// Builds the result of `model.servers()`. The replicas are counted for all servers in one pass.
pub(super) fn servers(tree: &Tree) -> Result<Array> {
    let shards = tree.known(|| count_replicas(tree.shards().map(|shard| (shard.leader(), shard.planned()))));
    let logs = tree.known(|| count_replicas(tree.logs().map(|log| (log.leader(), log.participants()))));

    let mut rows = Array::new();
    for server in tree.known_servers() {
        let mut row = server_row(tree, &server)?;
        for (key, counts) in [("shards", &shards), ("logs", &logs)] {
            if let Some(counts) = counts {
                let own = counts.get(server.id).copied().unwrap_or_default();
                row.insert(key.into(), from_json(json!(own)));
            }
        }
        rows.push(row.into());
    }
    Ok(rows)
}

fn server_row(tree: &Tree, server: &Server<'_>) -> Result<Map> {
    row!(tree, {
        "id": server.id,
        "short_name": server.short_name(),
        "role": server.role(),
        "status": server.status(),
        "endpoint": server.endpoint(),
        "reboot_id": server.reboot_id(),
        "registered": server.role().is_some_and(|role| tree.has(&paths::current_server(role.key(), server.id))),
        "maintenance": server.entry(paths::TARGET_SERVER_MAINTENANCE).at("Until").string(),
        "accepts_shards": server.accepts_shards(),
    })
}

/// Builds the result of `model.shards()`.
pub(super) fn shards(run: &Run, tree: &Tree, wanted: &Scope) -> Result<Array> {
    // A group may have thousands of shards, so its part of their rows is built once.
    let mut groups: HashMap<&str, Map> = HashMap::new();
    let mut rows = Array::new();
    for shard in tree.shards().filter(|shard| wanted.covers(&shard.plan().path())) {
        run.control.check()?;
        let group = match groups.entry(shard.prototype().name) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) => new.insert(group_row(&shard)?),
        };
        let mut row = shard_row(&shard)?;
        row.extend(group.clone());
        rows.push(row.into());
    }
    Ok(rows)
}

fn shard_row(shard: &Shard<'_>) -> Result<Map> {
    let collection = &shard.collection;
    row!(shard.tree(), {
        "name": shard.name,
        "database": collection.database,
        "collection": collection.name(),
        "collection_id": collection.id,
        "prototype": shard.prototype().name,
        "log": shard.log().map(|log| log.id),
        "leader": shard.leader(),
        "planned": shard.planned(),
        "in_sync": shard.in_sync(),
        "complete_copies": shard.complete_copies(),
        "write_concern": collection.write_concern(),
        "job": shard.running_job(),
        "building": collection.is_building(),
        "resigned": shard.is_resigned(),
        "lags_behind_log": shard.lags_behind_log(),
    })
}

/// The keys that are the same for all shards that `distributeShardsLike` ties to one prototype. Finding those shards
/// takes a search of their database.
fn group_row(shard: &Shard<'_>) -> Result<Map> {
    row!(shard.tree(), {
        "successors": match shard.log() {
            Some(log) => log.voters().into_iter().filter(|id| log.leader() != Some(id)).collect(),
            None => shard.group().successors(),
        },
        "locked": shard.group().shards().iter().any(|member| !member.lock().holders().is_empty()),
    })
}

/// Builds the result of `model.logs()`.
pub(super) fn logs(tree: &Tree, wanted: &Scope) -> Result<Array> {
    let logs = tree.logs().filter(|log| wanted.covers(&log.plan.path()));
    logs.map(|log| Ok(log_row(&log)?.into())).collect()
}

fn log_row(log: &Log<'_>) -> Result<Map> {
    row!(log.tree(), {
        "database": log.database,
        "id": log.id,
        "term": log.term(),
        "leader": log.leader(),
        "established": log.is_established(),
        "participants": log.participants(),
        "write_concern": log.write_concern(),
        "voters": log.voters(),
        "required_votes": log.required_votes(),
        "can_elect": log.can_elect(),
        "readable": log.outage().is_none_or(|outage| outage.allows_reads()),
        "problem": log.problem(),
        "shards": Vec::from_iter(log.shards().iter().map(|shard| shard.name)),
    })
}
