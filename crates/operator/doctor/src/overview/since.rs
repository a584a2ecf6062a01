//! When a problem began: by a timestamp in the tree, or else by the events.

use std::collections::HashMap;
use std::time::SystemTime;

use agencysh_model::{Snapshot, Tree};

use super::DatedFinding;
use super::servers::unhealthy_since;
use crate::checks::{AGENCY_WITHOUT_LEADER, LOCK_STALE, SERVER_MAINTENANCE, Tag};
use crate::finding::AffectedData;
use crate::{Event, EventKind, Finding, Impact};

/// The start times of problems, according to the events.
#[derive(Default)]
struct Onsets<'a> {
    /// The time since which each collection has been harmed without interruption, by its full name.
    unavailable: HashMap<&'a str, SystemTime>,
    degraded: HashMap<&'a str, SystemTime>,
    /// The start of each server's maintenance, by its id.
    maintenance: HashMap<&'a str, Option<SystemTime>>,
    /// The position and the time of the latest event about a stale lock, by the id of its job.
    stale_locks: HashMap<&'a str, (usize, Option<SystemTime>)>,
}

impl<'a> Onsets<'a> {
    /// Replays the events, oldest first. The first harm sets an onset and a recovery clears it. A collection that is
    /// available again still counts as degraded until it is in sync.
    fn of(events: &'a [Event]) -> Self {
        let mut onsets = Self::default();
        for (position, event) in events.iter().enumerate() {
            onsets.add_maintenance_or_lock(position, event);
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

    fn add_maintenance_or_lock(&mut self, position: usize, event: &'a Event) {
        match event.kind {
            // A maintenance that was extended has several events; the first one since the last end counts.
            EventKind::MaintenanceOn => {
                for id in &event.servers {
                    self.maintenance.entry(id.as_str()).or_insert(event.time);
                }
            }
            EventKind::MaintenanceOff => {
                for id in &event.servers {
                    self.maintenance.remove(id.as_str());
                }
            }
            EventKind::LockStale => {
                for id in &event.jobs {
                    self.stale_locks.insert(id.as_str(), (position, event.time));
                }
            }
            _ => {}
        }
    }

    /// The earliest onset among the collections of a finding, provided that the finding is about replicas.
    fn earliest(&self, tree: &Tree, finding: &Finding) -> Option<SystemTime> {
        let is_outage = finding.impact == Impact::Unavailable;
        let onsets = if is_outage { &self.unavailable } else { &self.degraded };
        if onsets.is_empty() || !finding.tags.contains(&Tag::Replicas) {
            return None;
        }

        let times = finding.affected.iter().filter_map(|affected| {
            let AffectedData::Collection { database, id, .. } = affected else {
                return None;
            };
            onsets
                .get(&*tree.collection(database, id)?.user_facing().full_name())
                .copied()
        });
        times.min()
    }
}

pub(super) fn needs_events(problem: &DatedFinding) -> bool {
    let finding = &problem.finding;
    let has_events = finding.tags.contains(&Tag::Replicas)
        || matches!(finding.id, SERVER_MAINTENANCE | LOCK_STALE | AGENCY_WITHOUT_LEADER);
    has_events && problem.is_harmful() && problem.since.is_none()
}

/// Sets when each problem began, from timestamps in the tree or else from `events`.
pub(super) fn set_onsets(problems: &mut [DatedFinding], snapshot: &Snapshot, events: &[Event]) {
    let tree = &snapshot.tree;
    let onsets = Onsets::of(events);
    for problem in problems {
        let finding = &problem.finding;
        problem.since = by_timestamp(tree, finding)
            .or_else(|| onsets.earliest(tree, finding))
            .or_else(|| by_event(tree, finding, &onsets));

        // Nothing is written without a leader, so the loss of the leader leaves no trace.
        if finding.id == AGENCY_WITHOUT_LEADER {
            problem.after = events.iter().filter_map(|event| event.time).max();
        }
    }
}

/// Dates a finding by the oldest timestamp at its paths, or else by the health records of the servers that it names.
fn by_timestamp(tree: &Tree, finding: &Finding) -> Option<SystemTime> {
    let own = finding.paths.iter().filter_map(|path| timestamp_at(tree, path)).min();

    // Of several failed servers, the last one has caused the problem.
    own.or_else(|| {
        finding
            .servers
            .iter()
            .filter_map(|id| unhealthy_since(&tree.server(id)))
            .max()
    })
}

/// The time at which the entry at a path got into its present state, if the tree records it.
fn timestamp_at(tree: &Tree, path: &str) -> Option<SystemTime> {
    match path.split('/').collect::<Vec<_>>()[..] {
        ["Supervision", "Health", id] | ["Plan", "Coordinators", id] => unhealthy_since(&tree.server(id)),
        ["Supervision", "Maintenance"] | ["Supervision", "State", "Mode"] => {
            let state = tree.node("Supervision/State");
            if state.at("Mode").string() == Some("Normal") {
                return None;
            }
            state.at("Timestamp").time()
        }
        ["Target", "ToDo" | "Pending" | "Failed", _] => {
            let keys = ["timeFinished", "timeStarted", "timeCreated"];
            keys.into_iter().find_map(|key| tree.node(path).at(key).time())
        }
        _ => None,
    }
}

/// Dates the maintenance of a server, or a stale lock, by the event that reported it.
fn by_event(tree: &Tree, finding: &Finding, onsets: &Onsets<'_>) -> Option<SystemTime> {
    let (_, key) = finding.path.rsplit_once('/')?;
    match finding.id {
        SERVER_MAINTENANCE => *onsets.maintenance.get(key)?,
        LOCK_STALE => {
            let lock = agencysh_model::Lock::read(&tree.node(&finding.path));
            let reports = lock.holders().iter().filter_map(|id| onsets.stale_locks.get(*id));
            let (_, time) = reports.max()?;
            *time
        }
        _ => None,
    }
}
