//! The answer to "is anything unavailable?".
//!
//! The headline is one sentence. A known outage always comes first. Without one, it says "Nothing is unavailable" only
//! if the whole tree was read and nothing casts doubt on the health records, and is more cautious otherwise.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use agencysh_model::words::{count, listed};
use agencysh_model::{Server, Snapshot};

use super::{CollectionHealth, DatedFinding, ReplicaState};
use crate::checks::{SUPERVISION_MAINTENANCE, Tag};
use crate::finding::{Subject, subject_phrase};
use crate::waiting::has_no_leader;
use crate::{Finding, Impact};

/// Number of consequences that a headline names.
const MAX_CONSEQUENCES: usize = 2;

const NO_LEADER: &str = "the agency has no leader";

pub(super) fn headline(snapshot: &Snapshot, problems: &[DatedFinding], collections: &[CollectionHealth]) -> String {
    let findings: Vec<&Finding> = problems.iter().map(|problem| &problem.finding).collect();
    let degraded = degraded_collections(collections);
    let unverified = &snapshot.tree.liveness().unverified;

    if findings.iter().any(|finding| finding.impact == Impact::Unavailable) {
        let mut parts = outages(&findings);
        parts.extend(down_servers(snapshot, collections));
        parts.extend(degraded);
        format!("Unavailable: {}", parts.join("; "))
    } else if !unverified.is_empty() {
        let servers = count(unverified.len(), "server");
        format!("Cannot tell whether anything is unavailable: nothing confirms the health of {servers}")
    } else if snapshot.is_starting() && !problems.iter().any(DatedFinding::is_harmful) {
        "The cluster is still starting".to_owned()
    } else if snapshot.tree.is_whole() {
        no_outage_headline(snapshot, &findings, degraded)
    } else {
        partial_tree_headline(snapshot)
    }
}

/// A phrase such as "2 collections are degraded"; `None` if none is.
fn degraded_collections(collections: &[CollectionHealth]) -> Option<String> {
    let degraded = collections
        .iter()
        .filter(|collection| collection.harm.is_some_and(|harm| harm != Impact::Unavailable));
    match degraded.count() {
        0 => None,
        1 => Some("1 collection is degraded".to_owned()),
        number => Some(format!("{number} collections are degraded")),
    }
}

/// A phrase for each consequence, with all collections that it affects, whatever the cause.
fn outages(findings: &[&Finding]) -> Vec<String> {
    let mut outages: Vec<(&str, BTreeSet<&Subject>)> = Vec::new();
    for finding in findings.iter().filter(|finding| finding.impact == Impact::Unavailable) {
        match outages
            .iter_mut()
            .find(|(predicate, _)| *predicate == finding.predicate)
        {
            Some((_, subjects)) => subjects.extend(&finding.subjects),
            None => outages.push((&finding.predicate, finding.subjects.iter().collect())),
        }
    }

    let omitted = outages.len().saturating_sub(MAX_CONSEQUENCES);
    let mut phrases = Vec::new();
    for (predicate, subjects) in outages.into_iter().take(MAX_CONSEQUENCES) {
        if subjects.is_empty() {
            phrases.push(predicate.to_owned());
        } else {
            phrases.push(format!("{} {predicate}", subject_phrase(&Vec::from_iter(subjects))));
        }
    }
    if omitted > 0 {
        phrases.push(count(omitted, "more outage"));
    }
    phrases
}

/// Phrases such as "DBServer0002 and DBServer0003 have FAILED", about the servers of the unavailable shards.
fn down_servers(snapshot: &Snapshot, collections: &[CollectionHealth]) -> Vec<String> {
    let shards = collections.iter().flat_map(|collection| &collection.shards);
    let names: BTreeSet<&str> = shards
        .filter(|shard| shard.harm == Some(Impact::Unavailable))
        .flat_map(|shard| &shard.replicas)
        .filter(|replica| replica.state == ReplicaState::Lost)
        .map(|replica| &*replica.server)
        .collect();

    // A name that two servers have selects neither.
    let mut servers: HashMap<&str, Option<Server<'_>>> = HashMap::new();
    for server in snapshot.tree.known_servers() {
        servers
            .entry(server.name())
            .and_modify(|other| *other = None)
            .or_insert(Some(server));
    }

    let mut by_state: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for name in names {
        let state = match servers
            .get(name)
            .copied()
            .flatten()
            .filter(|server| server.is_planned())
        {
            None => "left the cluster",
            Some(server) if server.is_failed() => "FAILED",
            Some(server) if server.has_shut_down() => "shut down",
            Some(_) => "stopped responding",
        };
        by_state.entry(state).or_default().push(name);
    }

    let phrases = by_state.into_iter().map(|(state, names)| {
        let verb = if names.len() == 1 { "has" } else { "have" };
        format!("{} {verb} {state}", listed(names))
    });
    phrases.collect()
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
    match objection {
        Some(objection) => format!("{answer}, but {objection}"),
        None => answer.to_owned(),
    }
}
