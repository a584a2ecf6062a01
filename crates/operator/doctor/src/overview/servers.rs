//! The health of DB-servers and coordinators, and what they hold.

use std::collections::HashMap;
use std::time::SystemTime;

use agencysh_model::words::listed;
use agencysh_model::{Role, Server, Snapshot};

use super::{ReplicaCounts, ServerHealth};

/// Only the [`Overview::servers`](super::Overview::servers), without the cost of a diagnosis.
pub fn server_health(snapshot: &Snapshot) -> Vec<ServerHealth> {
    let tree = &snapshot.tree;
    let shards = replica_counts(tree.shards().map(|shard| match shard.log() {
        Some(log) => (log.leader(), log.participants()),
        None => (shard.leader(), shard.planned()),
    }));
    let logs = replica_counts(tree.logs().map(|log| (log.leader(), log.participants())));

    let mut servers = Vec::new();
    let members = tree.known_servers().into_iter().map(|server| (server, server.role()));
    let singles = tree
        .planned_servers(Role::Single)
        .map(|server| (server, Some(Role::Single)));
    for (server, role) in members.chain(singles) {
        let registered = server.entry("Current/ServersRegistered").at("versionString").string();
        let version = registered.or_else(|| server.health().at("Version").string());
        servers.push(ServerHealth {
            id: server.id.to_owned(),
            name: server.name().to_owned(),
            role,
            status: match server.status() {
                Some(status) if !tree.liveness().unverified.contains(server.id) => status.to_string(),
                _ => "UNCLEAR".to_owned(),
            },
            since: unhealthy_since(&server),
            endpoint: server.endpoint().map(str::to_owned),
            version: version.map(str::to_owned),
            reboot_id: server.reboot_id(),
            shards: shards.get(server.id).copied().unwrap_or_default(),
            logs: logs.get(server.id).copied().unwrap_or_default(),
            notes: notes(&server, snapshot),
        });
    }

    // DB-servers come first, as `false` sorts before `true`.
    servers.sort_by_cached_key(|server| (server.role != Some(Role::DbServer), server.name.clone()));
    servers
}

/// When a server became `BAD` or `FAILED` according to its health record.
pub(super) fn unhealthy_since(server: &Server<'_>) -> Option<SystemTime> {
    let time = server.health().at("Timestamp").time()?;
    match server.health().at("Status").string() {
        Some("BAD" | "FAILED") => Some(time),
        _ => None,
    }
}

/// Counts the replicas on each server. Each item consists of a leader and all servers, including that leader.
fn replica_counts<'a>(
    replicated: impl Iterator<Item = (Option<&'a str>, Vec<&'a str>)>,
) -> HashMap<&'a str, ReplicaCounts> {
    let mut counts: HashMap<_, ReplicaCounts> = HashMap::new();
    for (leader, servers) in replicated {
        for id in servers {
            let own = counts.entry(id).or_default();
            if leader == Some(id) {
                own.led += 1;
            } else {
                own.followed += 1;
            }
        }
    }

    counts
}

/// Remarks on what the status of a server does not show, such as a failed probe, a maintenance or a lock.
fn notes(server: &Server<'_>, snapshot: &Snapshot) -> Vec<String> {
    let mut notes = Vec::from_iter(server.probe_failure().map(str::to_owned));
    if server.is_failed()
        && let Some(replacement) = server.replacement()
    {
        notes.push(format!("{} now runs at its endpoint", replacement.name()));
    } else if snapshot.tree.liveness().responding.contains(server.id) {
        notes.push("responds, but its heartbeats do not reach the agency".to_owned());
    }

    let state = server.health().at("SyncStatus").string();
    if let Some(state) = state
        && server.is_good()
        && !server.is_serving()
    {
        notes.push(state.to_owned());
    }

    if server.has_maintenance(snapshot.now) {
        let end = |parent| server.entry(parent).at("Until").string();
        let end = end("Target/MaintenanceDBServers").or_else(|| end("Current/MaintenanceDBServers"));
        let end = end.map(|end| format!(" until {end}")).unwrap_or_default();
        notes.push(format!("in maintenance{end}"));
    }
    if server.is_cleaned() {
        notes.push("cleaned out".to_owned());
    }
    if server.is_to_be_cleaned() {
        notes.push("handing over its shards".to_owned());
    }

    let lock = server.lock();
    if !lock.holders().is_empty() {
        notes.push(format!("locked by job {}", listed(lock.holders())));
    }

    // A dump without the list says nothing about its members.
    if let Some(role) = server.role()
        && !server.plan_entry(role).exists()
        && snapshot.tree.node("Plan").at(role.key()).exists()
    {
        notes.push("not in the Plan".to_owned());
    }
    notes
}
