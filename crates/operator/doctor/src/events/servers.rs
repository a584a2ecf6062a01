//! DB-servers and coordinators: their membership, health and restarts.

use std::collections::{BTreeMap, BTreeSet};
use std::time::SystemTime;

use agencysh_model::{HealthStatus, Role, Server, Tree};

use super::EventKind;
use super::entry::EntryDiff;
use super::occurrence::Occurrence;
use super::timeline::EventTimeline;
use crate::Severity;

/// The parts of the tree that have an entry for each server.
const SERVER_PARTS: [(&str, &str); 8] = [
    ("Plan", "DBServers"),
    ("Plan", "Coordinators"),
    ("Current", "DBServers"),
    ("Current", "ServersKnown"),
    ("Current", "ServersRegistered"),
    ("Supervision", "Health"),
    ("Target", "FailedServers"),
    ("Target", "MapUniqueToShortID"),
];

/// The changes to servers that matter to their shards and logs.
#[derive(Default)]
pub(super) struct ServerChanges<'a> {
    /// The servers that have gone down or come back, or that have begun or ceased to block writes.
    pub(super) lost_or_back: Vec<&'a str>,
    pub(super) rebooted: Vec<&'a str>,
}

#[derive(Debug, Default)]
pub(super) struct ServerObserver {
    /// The ids of the servers that have joined and not left since.
    members: BTreeSet<String>,
    /// All names and endpoints that each server or agent has had, by id.
    pub(super) names: BTreeMap<String, BTreeSet<String>>,
}

impl ServerObserver {
    pub(super) fn observe<'a>(&mut self, entry: &EntryDiff<'a>, timeline: &mut EventTimeline) -> ServerChanges<'a> {
        let mut changes = ServerChanges::default();
        for id in entry.keys(&SERVER_PARTS) {
            let before = entry.before.server(id);
            let after = entry.after.server(id);
            if after.role().is_some() {
                self.remember(id, after.short_name());
                self.remember(id, after.endpoint());
            }

            let occurrences = [
                self.update_membership(before, after),
                restart(before, after),
                health(before, after),
            ];
            for occurrence in occurrences.into_iter().flatten() {
                timeline.add(occurrence.servers([id]));
            }

            if before.is_down() != after.is_down() || before.blocks_writes() != after.blocks_writes() {
                changes.lost_or_back.push(id);
            }
            if before.reboot_id() != after.reboot_id() {
                changes.rebooted.push(id);
            }
        }

        observe_cleaned_servers(entry, timeline);

        // Agents have no short names, so they are known by their endpoints.
        if !entry.before.is_same_at(entry.after, &["/.agency"]) {
            for (id, endpoint) in entry.after.node("/.agency/pool").children() {
                self.remember(id, endpoint.string());
            }
        }
        changes
    }

    fn remember(&mut self, id: &str, name: Option<&str>) {
        let names = self.names.entry(id.to_owned()).or_default();
        if let Some(name) = name {
            names.insert(name.to_owned());
        }
    }

    /// Updates `members`, and returns an occurrence if the server has joined or left.
    fn update_membership(&mut self, before: Server<'_>, after: Server<'_>) -> Option<Occurrence> {
        if !Role::IN_CLUSTER.into_iter().any(|role| after.plan_entry(role).exists()) {
            if !self.members.remove(after.id) {
                return None;
            }
            let text = format!("{} was removed from the cluster", before.name());
            return Some(Occurrence::notice(EventKind::ServerRemoved, text));
        }

        // A server registers in several steps; its names come last.
        let (name, endpoint) = after.short_name().zip(after.endpoint())?;
        let is_new = self.members.insert(after.id.to_owned());
        if !is_new {
            return None;
        }

        Some(Occurrence::notice(
            EventKind::ServerJoined,
            format!("{name} joined the cluster at {endpoint}"),
        ))
    }
}

fn observe_cleaned_servers(entry: &EntryDiff<'_>, timeline: &mut EventTimeline) {
    if !entry.touches("Target", "CleanedServers") {
        return;
    }

    let cleaned = entry.after.node("Target/CleanedServers").strings();
    for id in cleaned.into_iter().filter(|id| !entry.before.server(id).is_cleaned()) {
        let text = format!("{} is cleaned out", entry.after.server(id).name());
        timeline.add(Occurrence::notice(EventKind::ServerCleanedOut, text).servers([id]));
    }
}

fn restart(before: Server<'_>, after: Server<'_>) -> Option<Occurrence> {
    if !after.has_restarted_since(&before) {
        return None;
    }

    let text = format!("{} restarted", after.name());
    Some(Occurrence::new(EventKind::ServerRestarted, Severity::Warning, text))
}

fn health(before: Server<'_>, after: Server<'_>) -> Option<Occurrence> {
    let status = after.status()?;
    if before.status() == Some(status) {
        return None;
    }
    let is_first_sign_of_life = before.status().is_none() && status == HealthStatus::Good;
    if is_first_sign_of_life {
        return None;
    }
    Some(new_status(after, status))
}

fn new_status(server: Server<'_>, status: HealthStatus) -> Occurrence {
    let (kind, severity, words) = match status {
        HealthStatus::Good => (EventKind::ServerGood, Severity::Notice, "is GOOD again"),
        HealthStatus::Bad => (
            EventKind::ServerBad,
            Severity::Warning,
            "is BAD: it is missing heartbeats",
        ),
        HealthStatus::Failed => (EventKind::ServerFailed, Severity::Error, "FAILED"),
    };
    Occurrence::new(kind, severity, format!("{} {words}", server.name()))
}

/// The servers that are not `GOOD`, with the times of their health records.
pub(super) fn from_timestamps(tree: &Tree) -> Vec<(SystemTime, Occurrence)> {
    let unhealthy = tree.known_servers().into_iter().filter_map(|server| {
        let status = server.status()?;
        if status == HealthStatus::Good {
            return None;
        }
        let time = server.health().at("Timestamp").time()?;
        Some((time, new_status(server, status).servers([server.id])))
    });
    unhealthy.collect()
}
