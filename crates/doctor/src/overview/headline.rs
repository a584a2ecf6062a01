//! The answer to "is anything unavailable?".

use agencysh_model::Snapshot;

use super::{CollectionHealth, Problem};
use crate::checks::{SUPERVISION_MAINTENANCE, Tag};
use crate::waiting::has_no_leader;
use crate::words::count;
use crate::{Finding, Impact};

/// Number of consequences that a headline names.
const MAX_CONSEQUENCES: usize = 2;

const NO_LEADER: &str = "the agency has no leader";

pub(super) fn headline(snapshot: &Snapshot, problems: &[Problem], collections: &[CollectionHealth]) -> String {
    let findings: Vec<&Finding> = problems.iter().map(|problem| &problem.finding).collect();
    let degraded = degraded_collections(collections);

    if findings.iter().any(|finding| finding.impact == Impact::Unavailable) {
        outage_headline(&findings, degraded)
    } else if snapshot.tree.is_whole() {
        no_outage_headline(snapshot, &findings, degraded)
    } else {
        partial_tree_headline(snapshot)
    }
}

/// A phrase such as "2 collections are degraded"; `None` if none is.
fn degraded_collections(collections: &[CollectionHealth]) -> Option<String> {
    // impacts are ordered from the worst, so that a greater one is milder
    let degraded = collections
        .iter()
        .filter(|collection| collection.harm > Some(Impact::Unavailable));
    match degraded.count() {
        0 => None,
        1 => Some("1 collection is degraded".to_owned()),
        number => Some(format!("{number} collections are degraded")),
    }
}

fn outage_headline(findings: &[&Finding], degraded: Option<String>) -> String {
    let outages: Vec<_> = findings
        .iter()
        .filter(|finding| finding.impact == Impact::Unavailable)
        .collect();

    let named = outages.iter().take(MAX_CONSEQUENCES);
    let mut parts: Vec<String> = named.map(|finding| finding.consequence.clone()).collect();
    parts.dedup();
    if outages.len() > MAX_CONSEQUENCES {
        parts.push(count(outages.len() - MAX_CONSEQUENCES, "more outage"));
    }
    parts.extend(degraded);

    format!("Unavailable: {}", parts.join("; "))
}

fn partial_tree_headline(snapshot: &Snapshot) -> String {
    let reason = if has_no_leader(snapshot) {
        NO_LEADER
    } else {
        "only a part of the agency's tree was read"
    };
    format!("Cannot tell whether anything is unavailable: {reason}")
}

/// Says how certain the answer is, and names the most serious of the remaining problems.
fn no_outage_headline(snapshot: &Snapshot, findings: &[&Finding], degraded: Option<String>) -> String {
    let is_leaderless = has_no_leader(snapshot);
    let doubt = findings
        .iter()
        .find(|finding| finding.impact != Impact::Leftover && finding.tags.contains(&Tag::HealthUncertain));
    let answer = if doubt.is_some() || is_leaderless || !snapshot.gaps.is_empty() {
        "Nothing is known to be unavailable"
    } else {
        "Nothing is unavailable"
    };

    let first_with = |impact| findings.iter().find(|finding| finding.impact == impact);
    let objection = if is_leaderless {
        Some(NO_LEADER.to_owned())
    } else if let Some(finding) = first_with(Impact::Blocked).or(doubt) {
        let cause = if finding.id == SUPERVISION_MAINTENANCE {
            "the supervision is in maintenance: "
        } else {
            ""
        };
        Some(format!("{cause}{}", finding.consequence))
    } else {
        degraded.or_else(|| Some(first_with(Impact::Degraded)?.consequence.clone()))
    };
    objection.map_or_else(|| answer.to_owned(), |objection| format!("{answer}, but {objection}"))
}
