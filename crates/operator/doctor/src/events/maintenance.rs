//! Maintenance of the supervision and of servers, and the read-only mode.
//!
//! Leases are read with `None` as the present time, so that they do not run out. A maintenance thus ends with the log
//! entry that removes it.

use std::time::SystemTime;

use agencysh_model::timestamp::timestamp;
use agencysh_model::{Lease, paths};

use super::EventKind::{MaintenanceOff, MaintenanceOn};
use super::entry::EntryDiff;
use super::occurrence::Occurrence;
use super::timeline::EventTimeline;
use crate::Severity;

pub(super) fn observe(entry: &EntryDiff<'_>, timeline: &mut EventTimeline) {
    observe_supervision(entry, timeline);
    observe_servers(entry, timeline);
    observe_read_only_mode(entry, timeline);
}

fn maintenance_on(text: impl Into<String>) -> Occurrence {
    Occurrence::new(MaintenanceOn, Severity::Warning, text)
}

fn observe_supervision(entry: &EntryDiff<'_>, timeline: &mut EventTimeline) {
    if !entry.touches("Supervision", "Maintenance") {
        return;
    }

    let before = entry.before.maintenance(None);
    let after = entry.after.maintenance(None);
    let occurrence = match after {
        Lease::Active { until } if before != after => {
            let verb = if before.is_active() { "stays" } else { "is" };
            let consequence = "nothing fails over, and no job runs";
            maintenance_on(format!(
                "the supervision {verb} in maintenance {}: {consequence}",
                limit(until)
            ))
        }
        Lease::Absent | Lease::Expired { .. } if before.is_active() => {
            Occurrence::notice(MaintenanceOff, "the maintenance of the supervision ended")
        }
        _ => return,
    };
    timeline.add(occurrence);
}

fn observe_servers(entry: &EntryDiff<'_>, timeline: &mut EventTimeline) {
    for id in entry.keys(&[("Target", "MaintenanceDBServers"), ("Current", "MaintenanceDBServers")]) {
        let before = entry.before.server(id);
        let after = entry.after.server(id);
        let occurrence = match (before.has_maintenance(None), after.has_maintenance(None)) {
            (false, true) => {
                let until = after.entry("Target/MaintenanceDBServers").at("Until").time();
                let until = until.or_else(|| after.entry("Current/MaintenanceDBServers").at("Until").time());
                maintenance_on(format!(
                    "{} is in maintenance {}: its shards do not fail over",
                    after.name(),
                    limit(until)
                ))
            }
            (true, false) => Occurrence::notice(MaintenanceOff, format!("the maintenance of {} ended", before.name())),
            _ => continue,
        };
        timeline.add(occurrence.servers([id]));
    }
}

fn observe_read_only_mode(entry: &EntryDiff<'_>, timeline: &mut EventTimeline) {
    // The first test is only a shortcut for the many entries that leave the key alone.
    if entry.before.is_same_at(entry.after, &[paths::READ_ONLY])
        || entry.before.is_read_only() == entry.after.is_read_only()
    {
        return;
    }

    let occurrence = if entry.after.is_read_only() {
        maintenance_on("the cluster is in read-only mode")
    } else {
        Occurrence::notice(MaintenanceOff, "the read-only mode ended")
    };
    timeline.add(occurrence);
}

/// The end of a lease, in words.
pub(super) fn limit(until: Option<SystemTime>) -> String {
    match until {
        Some(end) => format!("until {}", timestamp(end)),
        None => "without a time limit".to_owned(),
    }
}
