//! Replicated logs that a client has created: their creation, their participants, and their removal. The logs of shards
//! are covered by the events of their collection.

use agencysh_model::words::listed;
use agencysh_model::{Log, ParticipantFlags};
use agencysh_store::Value;

use super::EventKind;
use super::entry::EntryDiff;
use super::occurrence::{Affected, Occurrence};
use super::timeline::EventTimeline;

pub(super) fn observe(entry: &EntryDiff<'_>, timeline: &mut EventTimeline) {
    observe_target(entry, timeline);
    observe_plan(entry, timeline);
}

/// Reports the requests of clients for a certain leader.
fn observe_target(entry: &EntryDiff<'_>, timeline: &mut EventTimeline) {
    for (database, target) in entry.database_entries("Target", "ReplicatedLogs") {
        let leader = target.child("leader");
        if leader.before != leader.after
            && let Some(id) = leader.after.and_then(Value::as_str)
            && let Some(log) = entry.after.log(database, target.key.into()).filter(is_standalone)
        {
            let start = format!("a client requested {} as the leader of ", entry.after.server(id).name());
            let request = Occurrence::notice(EventKind::LogChanged, start);
            timeline.add(request.of(Affected::log(&log), "").servers([id]));
        }
    }
}

/// Reports the logs that were created, dropped or reconfigured.
fn observe_plan(entry: &EntryDiff<'_>, timeline: &mut EventTimeline) {
    for (database, plan) in entry.database_entries("Plan", "ReplicatedLogs") {
        let before = entry.before.log(database, plan.key.into()).filter(is_standalone);
        let after = entry.after.log(database, plan.key.into()).filter(is_standalone);

        let occurrence = match (before, after) {
            (None, Some(new)) => {
                let participants = new.participants();
                let names = listed(participants.iter().map(|id| entry.after.server(id).name()));
                Occurrence::notice(EventKind::LogCreated, "created ")
                    .of(Affected::log(&new), format!(" on {names}"))
                    .servers(participants)
            }
            (Some(old), None) => Occurrence::notice(EventKind::LogDropped, "dropped ")
                .of(Affected::log(&old), "")
                .servers(old.participants()),
            (Some(old), Some(new)) => {
                let Some(occurrence) = changed(&old, &new) else {
                    continue;
                };
                occurrence
            }
            (None, None) => continue,
        };
        timeline.add(occurrence);
    }
}

/// Returns whether a log belongs to no collection group.
pub(super) fn is_standalone(log: &Log<'_>) -> bool {
    !log.plan.at("properties/implementation/parameters/groupId").exists()
}

/// Returns the event for a change of the participants or the write concern, if there was one.
fn changed(old: &Log<'_>, new: &Log<'_>) -> Option<Occurrence> {
    let before = old.participants();
    let after = new.participants();
    let removed = before.iter().filter(|id| !after.contains(id));

    let mut changes = Vec::new();
    let mut servers = Vec::new();
    for &id in after.iter().chain(removed) {
        let name = new.tree().server(id).name();
        if !before.contains(&id) {
            changes.push(format!("added the participant {name}"));
        } else if !after.contains(&id) {
            changes.push(format!("removed the participant {name}"));
        } else if old.flags(id) != new.flags(id) {
            changes.push(format!("{name} has {}", flag_changes(old.flags(id), new.flags(id))));
        } else {
            continue;
        }
        servers.push(id);
    }

    if let Some((from, to)) = old.effective_write_concern().zip(new.effective_write_concern())
        && from != to
    {
        changes.push(format!("effectiveWriteConcern from {from} to {to}"));
    }

    if changes.is_empty() {
        return None;
    }

    let details = format!(": {}", changes.join(", "));
    let occurrence = Occurrence::notice(EventKind::LogChanged, "changed ");
    Some(occurrence.of(Affected::log(new), details).servers(servers))
}

/// Such as `allowedInQuorum false and forced true`.
fn flag_changes(old: ParticipantFlags, new: ParticipantFlags) -> String {
    let mut changes = Vec::new();
    if old.allowed_as_leader != new.allowed_as_leader {
        changes.push(format!("allowedAsLeader {}", new.allowed_as_leader));
    }
    if old.allowed_in_quorum != new.allowed_in_quorum {
        changes.push(format!("allowedInQuorum {}", new.allowed_in_quorum));
    }
    if old.forced != new.forced {
        changes.push(format!("forced {}", new.forced));
    }
    listed(changes)
}
