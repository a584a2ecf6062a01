//! The deployment as a whole: whether clients can reach it, and the limits of its diagnosis.

use std::fmt;
use std::ops::RangeInclusive;

use agencysh_model::words::{bring_back, listed, server_with_state, servers_with_state};
use agencysh_model::{Advice, Role, Snapshot, Tree, paths};

use crate::Impact::{Note, Unavailable};
use crate::finding::Problem;

checks! {
    "tree-incomplete": Cluster => tree_incomplete;
    "deployment-unsupported": Cluster => deployment_unsupported, HealthUncertain;
    "active-failover-leader-failed": Cluster => active_failover_leader_failed;
    "coordinators-down": Cluster => coordinators_down;
    "version-unsupported": Cluster => version_unsupported, HealthUncertain;
}

/// The major and minor versions of ArangoDB whose trees the checks know.
const KNOWN_VERSIONS: RangeInclusive<Release> = Release { major: 3, minor: 6 }..=Release { major: 3, minor: 12 };

fn tree_incomplete(_: &Snapshot, tree: &Tree) -> Option<Problem> {
    if tree.is_whole() {
        return None;
    }

    let cause = match tree.missing_parts() {
        [] => "the keys directly below /arango, such as Readonly, are missing in what was read".to_owned(),
        parts => format!("only a part of the tree was read; missing: {}", parts.join(", ")),
    };

    let problem = Note.at(
        &tree.node(paths::ROOT),
        "the cluster cannot be assessed as a whole",
        cause,
    );
    Some(problem.next(Advice::command("dump --output dump.zip")))
}

fn deployment_unsupported(_: &Snapshot, tree: &Tree) -> Option<Problem> {
    let singles = tree.node("Plan/Singles");
    if singles.is_empty() {
        return None;
    }

    let cause = "this is an Active Failover deployment, of which only the health of the leader is checked";
    Some(Note.at(
        &singles,
        "the replication between the servers cannot be assessed",
        cause,
    ))
}

fn active_failover_leader_failed(snapshot: &Snapshot, tree: &Tree) -> Option<Problem> {
    let node = tree.node("Plan/AsyncReplication/Leader");
    let leader = tree.server(node.string()?);
    if !leader.is_failed() {
        return None;
    }

    let cause = format!(
        "the leader of this Active Failover deployment is {}",
        server_with_state(snapshot, leader.id)
    );
    let problem = Unavailable.at(&node, "no data can be written", cause);
    Some(problem.servers([leader.id]).next(bring_back(snapshot, &[leader.id])))
}

fn coordinators_down(snapshot: &Snapshot, tree: &Tree) -> Option<Problem> {
    let ids: Vec<&str> = tree
        .planned_servers(Role::Coordinator)
        .map(|server| server.id)
        .collect();
    if ids.is_empty() || !ids.iter().all(|id| tree.server(id).is_down()) {
        return None;
    }

    let cause = format!("every coordinator is down: {}", servers_with_state(snapshot, &ids));
    let problem = Unavailable.at(
        &tree.node("Plan/Coordinators"),
        "clients have no coordinator to connect to",
        cause,
    );
    Some(problem.of_cluster().next(bring_back(snapshot, &ids)).servers(ids))
}

fn version_unsupported(_: &Snapshot, tree: &Tree) -> Option<Problem> {
    let sources = [
        ("Current/ServersRegistered", "versionString"),
        ("Supervision/Health", "Version"),
    ];

    let mut unknown = Vec::new();
    for (parent, key) in sources {
        let versions = tree
            .node(parent)
            .unrecorded()
            .children()
            .filter_map(|(_, entry)| entry.at(key).string());
        unknown.extend(versions.filter(|version| is_unknown(version)));
    }
    unknown.sort_unstable();
    unknown.dedup();
    if unknown.is_empty() {
        return None;
    }

    let (oldest, newest) = KNOWN_VERSIONS.into_inner();
    let cause = format!(
        "servers run version {}, and the checks support only {oldest} to {newest}",
        listed(unknown)
    );
    let consequence = "the cluster cannot be assessed reliably, and findings may be wrong";
    Some(Note.at(&tree.node("Current/ServersRegistered"), consequence, cause))
}

fn is_unknown(version: &str) -> bool {
    release(version).is_some_and(|release| !KNOWN_VERSIONS.contains(&release))
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Release {
    major: u32,
    minor: u32,
}

impl fmt::Display for Release {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}.{}", self.major, self.minor)
    }
}

/// The major and minor number of a version such as `3.12.4-1`.
fn release(version: &str) -> Option<Release> {
    let mut numbers = version.split(['.', '-']).map(str::parse);
    Some(Release {
        major: numbers.next()?.ok()?,
        minor: numbers.next()?.ok()?,
    })
}
