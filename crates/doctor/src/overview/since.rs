//! When a problem began: by a timestamp in the tree, or else by the events.

use std::collections::HashMap;
use std::time::SystemTime;

use agencysh_model::{Snapshot, Tree};

use super::Problem;
use super::servers::unhealthy_since;
use crate::finding::Affected;
use crate::{Event, EventKind, Finding, Impact};

/// Findings about the replicas of a shard, whose beginning is an event of its collection.
const REPLICA_FINDINGS: [&str; 9] = [
    "shard-on-failed-server",
    "shard-on-unknown-server",
    "shard-without-servers",
    "shard-leader-resigned",
    "shard-leader-change-stuck",
    "shard-leader-mismatch",
    "shard-error",
    "shard-follower-not-in-sync",
    "write-concern-unmet",
];

/// By full name, since when each collection has been harmed without interruption.
#[derive(Default)]
struct Onsets<'a> {
    unavailable: HashMap<&'a str, SystemTime>,
    degraded: HashMap<&'a str, SystemTime>,
}

impl<'a> Onsets<'a> {
    fn of(events: &'a [Event]) -> Self {
        let mut onsets = Self::default();
        for event in events {
            for name in event.collections.iter().map(String::as_str) {
                match (event.kind, event.time) {
                    (EventKind::Unavailable, Some(time)) => {
                        onsets.unavailable.entry(name).or_insert(time);
                        onsets.degraded.entry(name).or_insert(time);
                    }
                    (EventKind::Degraded, Some(time)) => {
                        onsets.degraded.entry(name).or_insert(time);
                    }
                    (EventKind::Available, _) => {
                        onsets.unavailable.remove(name);
                    }
                    (EventKind::InSync | EventKind::CollectionDropped, _) => {
                        onsets.unavailable.remove(name);
                        onsets.degraded.remove(name);
                    }
                    _ => {}
                }
            }
        }

        onsets
    }

    fn earliest(&self, tree: &Tree, finding: &Finding) -> Option<SystemTime> {
        let is_outage = finding.impact == Impact::Unavailable;
        let onsets = if is_outage { &self.unavailable } else { &self.degraded };
        if onsets.is_empty() || !REPLICA_FINDINGS.contains(&finding.id) {
            return None;
        }

        let onset = |affected: &Affected| {
            let Affected::Collection { database, id, .. } = affected else {
                return None;
            };
            onsets.get(&*tree.collection(database, id)?.full_name()).copied()
        };
        finding.affected.iter().filter_map(onset).min()
    }
}

pub(super) fn needs_events(problem: &Problem) -> bool {
    let id = problem.finding.id;
    let has_events =
        REPLICA_FINDINGS.contains(&id) || matches!(id, "server-maintenance" | "lock-stale" | "agency-without-leader");
    has_events && problem.is_harmful() && problem.since.is_none()
}

pub(super) fn date(problems: &mut [Problem], snapshot: &Snapshot, events: &[Event]) {
    let (tree, onsets) = (&snapshot.tree, Onsets::of(events));
    for problem in problems {
        let finding = &problem.finding;
        problem.since = by_timestamp(tree, finding)
            .or_else(|| onsets.earliest(tree, finding))
            .or_else(|| by_event(tree, finding, events));

        // Without a leader nothing is written, so that the loss itself leaves no trace.
        if finding.id == "agency-without-leader" {
            problem.after = events.iter().filter_map(|event| event.time).max();
        }
    }
}

fn by_timestamp(tree: &Tree, finding: &Finding) -> Option<SystemTime> {
    let of_server = |id: &str| unhealthy_since(&tree.server(id));
    let of_path = |path: &String| match path.split('/').collect::<Vec<_>>()[..] {
        ["Supervision", "Health", id] | ["Plan", "Coordinators", id] => of_server(id),
        ["Supervision", "Maintenance"] | ["Supervision", "State", "Mode"] => {
            let state = tree.node("Supervision/State");
            state
                .at("Timestamp")
                .time()
                .filter(|_| state.at("Mode").string() != Some("Normal"))
        }
        ["Target", "ToDo" | "Pending" | "Failed", _] => {
            let keys = ["timeFinished", "timeStarted", "timeCreated"];
            keys.into_iter().find_map(|key| tree.node(path).at(key).time())
        }
        _ => None,
    };

    // Of several failed servers, the last one has caused the problem.
    let own = finding.paths.iter().filter_map(of_path).min();
    own.or_else(|| finding.servers.iter().filter_map(|id| of_server(id)).max())
}

fn by_event(tree: &Tree, finding: &Finding, events: &[Event]) -> Option<SystemTime> {
    let (_, key) = finding.path.rsplit_once('/')?;
    let mut latest_first = events.iter().rev();
    let event = match finding.id {
        "server-maintenance" => latest_first
            .filter(|event| event.servers.iter().any(|id| id == key))
            .take_while(|event| event.kind != EventKind::MaintenanceOff)
            .filter(|event| event.kind == EventKind::MaintenanceOn)
            .last(),
        "lock-stale" => {
            let lock = agencysh_model::Lock::read(&tree.node(&finding.path));
            let is_holder = |id: &String| lock.holders().contains(&id.as_str());
            latest_first.find(|event| event.kind == EventKind::LockStale && event.jobs.iter().any(is_holder))
        }
        _ => None,
    };
    event?.time
}
