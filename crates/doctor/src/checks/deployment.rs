//! Limits of the diagnosis: incomplete trees, and unsupported deployments and versions.

use std::ops::RangeInclusive;

use agencysh_model::{Snapshot, Tree};

use crate::Impact::{Note, Unavailable};
use crate::finding::Problem;
use crate::words::{listed, server_with_state};

checks! {
    "tree-incomplete": Cluster => tree_incomplete;
    "deployment-unsupported": Cluster => deployment_unsupported;
    "active-failover-leader-failed": Cluster => active_failover_leader_failed;
    "version-unsupported": Cluster => version_unsupported;
}

/// The major and minor versions of ArangoDB whose trees the checks know.
const KNOWN_VERSIONS: RangeInclusive<(u32, u32)> = (3, 6)..=(3, 12);

fn tree_incomplete(_: &Snapshot, tree: &Tree) -> Option<Problem> {
    let cause = match tree.missing_parts() {
        _ if tree.is_whole() => return None,
        [] => "the keys directly below /arango, such as Readonly, are missing in what was read".to_owned(),
        parts => format!(
            "what was read is only a part of the tree; missing: {}",
            parts.join(", ")
        ),
    };
    let problem = Note.at(&tree.node("/arango"), "the cluster cannot be judged as a whole", cause);
    Some(problem.next("agencysh dump --output dump.zip"))
}

fn deployment_unsupported(_: &Snapshot, tree: &Tree) -> Option<Problem> {
    let singles = tree.node("Plan/Singles");
    let cause = "this is an Active Failover deployment, of which only the health of the leader is checked";
    (!singles.is_empty()).then(|| Note.at(&singles, "the replication between the servers cannot be judged", cause))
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
    Some(
        problem
            .servers([leader.id])
            .next(format!("start {} again", leader.name())),
    )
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
        unknown.extend(versions.filter(|version| release(version).is_some_and(|it| !KNOWN_VERSIONS.contains(&it))));
    }
    unknown.sort_unstable();
    unknown.dedup();
    if unknown.is_empty() {
        return None;
    }

    let (oldest, newest) = KNOWN_VERSIONS.into_inner();
    let cause = format!(
        "servers run version {}, and the checks know {}.{} to {}.{}, nothing older or newer",
        listed(unknown),
        oldest.0,
        oldest.1,
        newest.0,
        newest.1
    );
    let consequence = "the cluster cannot be judged reliably, and findings may be wrong";
    Some(Note.at(&tree.node("Current/ServersRegistered"), consequence, cause))
}

/// The major and minor number of a version such as `3.12.4-1`.
fn release(version: &str) -> Option<(u32, u32)> {
    let mut numbers = version.split(['.', '-']).map(str::parse);
    Some((numbers.next()?.ok()?, numbers.next()?.ok()?))
}
