//! Maintenance of the supervision and of servers, and the read-only mode.

use std::time::SystemTime;

use agencysh_model::Lease;
use agencysh_model::timestamp::timestamp;

use super::EventKind::{MaintenanceOff, MaintenanceOn};
use super::entry::LogEntry;
use super::occurrence::Occurrence;
use super::timeline::Timeline;
use crate::Severity;

pub(super) fn observe(entry: &LogEntry<'_>, timeline: &mut Timeline) {
    let on = |text: String| Occurrence::new(MaintenanceOn, Severity::Warning, text);

    if entry.touches("Supervision", "Maintenance") {
        let (before, after) = (entry.before.maintenance(None), entry.after.maintenance(None));
        match after {
            Lease::Active { until } if before != after => {
                let verb = if before.is_active() { "stays" } else { "is" };
                let consequence = "nothing fails over, and no job runs";
                timeline.add(on(format!(
                    "the supervision {verb} in maintenance {}: {consequence}",
                    limit(until)
                )));
            }
            Lease::Absent | Lease::Expired { .. } if before.is_active() => {
                timeline.add(Occurrence::notice(
                    MaintenanceOff,
                    "the maintenance of the supervision ended",
                ));
            }
            _ => {}
        }
    }

    for id in entry.keys(&[("Target", "MaintenanceDBServers"), ("Current", "MaintenanceDBServers")]) {
        let (before, after) = (entry.before.server(id), entry.after.server(id));
        let occurrence = match (before.has_maintenance(None), after.has_maintenance(None)) {
            (false, true) => {
                let until = after.entry("Target/MaintenanceDBServers").at("Until").time();
                let until = until.or_else(|| after.entry("Current/MaintenanceDBServers").at("Until").time());
                on(format!(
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

    if !entry.before.is_same_at(entry.after, &["/arango/Readonly"])
        && entry.before.is_read_only() != entry.after.is_read_only()
    {
        timeline.add(if entry.after.is_read_only() {
            on("the cluster is in read-only mode".to_owned())
        } else {
            Occurrence::notice(MaintenanceOff, "the read-only mode ended")
        });
    }
}

/// The end of a lease, in words.
pub(super) fn limit(until: Option<SystemTime>) -> String {
    until.map_or("without a time limit".to_owned(), |end| {
        format!("until {}", timestamp(end))
    })
}
