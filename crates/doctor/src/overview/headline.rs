//! The answer to "is anything unavailable?".

use agencysh_model::Snapshot;

use super::{CollectionHealth, Problem};
use crate::Impact;
use crate::words::count;

/// Number of consequences that a headline names.
const MAX_CONSEQUENCES: usize = 2;

/// Findings with which the health records may be out of date, so that a server may be down unnoticed.
const HEALTH_UNCERTAIN: [&str; 9] = [
    "agency-without-leader",
    "supervision-disabled",
    "supervision-stopped",
    "supervision-maintenance",
    "server-silent",
    "server-without-health",
    "server-without-short-name",
    "deployment-unsupported",
    "version-unsupported",
];

pub(super) fn headline(snapshot: &Snapshot, problems: &[Problem], collections: &[CollectionHealth]) -> String {
    let findings = || problems.iter().map(|problem| &problem.finding);
    let is_degraded = |collection: &&CollectionHealth| collection.harm > Some(Impact::Unavailable);
    let degraded = match collections.iter().filter(is_degraded).count() {
        0 => None,
        1 => Some("1 collection is degraded".to_owned()),
        number => Some(format!("{number} collections are degraded")),
    };

    let outages: Vec<_> = findings()
        .filter(|finding| finding.impact == Impact::Unavailable)
        .collect();
    if !outages.is_empty() {
        let named = outages.iter().take(MAX_CONSEQUENCES);
        let mut parts: Vec<String> = named.map(|finding| finding.consequence.clone()).collect();
        parts.dedup();
        if outages.len() > MAX_CONSEQUENCES {
            parts.push(count(outages.len() - MAX_CONSEQUENCES, "more outage"));
        }
        parts.extend(degraded);
        return format!("Unavailable: {}", parts.join("; "));
    }

    let has_no_leader = super::waiting::has_no_leader(snapshot);
    if !snapshot.tree.is_whole() {
        let reason = if has_no_leader {
            "the agency has no leader"
        } else {
            "only a part of the agency's tree was read"
        };
        return format!("Cannot tell whether anything is unavailable: {reason}");
    }

    let doubt = findings().find(|finding| finding.impact != Impact::Leftover && HEALTH_UNCERTAIN.contains(&finding.id));
    let is_uncertain = doubt.is_some() || has_no_leader || !snapshot.gaps.is_empty();
    let answer = if is_uncertain {
        "Nothing is known to be unavailable"
    } else {
        "Nothing is unavailable"
    };
    let worst = |impact| findings().find(|finding| finding.impact == impact);
    let objection = if has_no_leader {
        Some("the agency has no leader".to_owned())
    } else if let Some(finding) = worst(Impact::Blocked).or(doubt) {
        let is_maintenance = finding.id == "supervision-maintenance";
        let cause = if is_maintenance {
            "the supervision is in maintenance: "
        } else {
            ""
        };
        Some(format!("{cause}{}", finding.consequence))
    } else {
        degraded.or_else(|| Some(worst(Impact::Degraded)?.consequence.clone()))
    };
    objection.map_or_else(|| answer.to_owned(), |objection| format!("{answer}, but {objection}"))
}
