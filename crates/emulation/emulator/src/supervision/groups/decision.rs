//! The decision table: the first row that applies to a group is executed.
//!
//! The rows are, in order: remove a group without collections, create one that is not planned, copy its attributes,
//! adjust its logs, add or drop a collection, copy properties, copy the servers of shards, and report that the group
//! has *converged*, which means that it has reached the version of its Target.

use agencysh_model::{GroupPlan, LogTarget, MutableAttributes, ServerId};
use rand::rngs::StdRng;
use rand::seq::IteratorRandom;

use super::{ClusterServers, CollectionGroup, GroupAction, collections, log_config, replica_count};
use crate::supervision::IdPool;

/// Chooses the action for a group.
pub(super) fn decide(
    database: &str,
    group: &CollectionGroup,
    servers: &ClusterServers,
    ids: &mut IdPool,
    random: &mut StdRng,
) -> Option<GroupAction> {
    let planned = group.plan.as_ref().map(|plan| &plan.collections);
    if group.target.collections.is_empty() && planned.is_none_or(|planned| planned.is_empty()) {
        let logs = group.logs.iter().filter(|log| !log.has_other_group).map(|log| log.id);
        return Some(GroupAction::RemoveGroup { logs: logs.collect() });
    }
    let Some(plan) = &group.plan else {
        return collections::create_group(database, group, servers, ids, random);
    };

    let attributes = &group.target.attributes.mutable;
    if *attributes != plan.attributes.mutable {
        return Some(GroupAction::SetAttributes(attributes.clone()));
    }

    change_logs(group, servers, random)
        .or_else(|| collections::add_or_drop(group, plan, ids))
        .or_else(|| collections::update_properties(group))
        .or_else(|| collections::update_shards(group))
        .or_else(|| converge(group, plan))
}

/// Takes one step for each log that differs from the attributes of its group.
fn change_logs(group: &CollectionGroup, servers: &ClusterServers, random: &mut StdRng) -> Option<GroupAction> {
    let attributes = &group.target.attributes.mutable;
    let mut changes = Vec::new();
    for log in &group.logs {
        let Some(target) = &log.target else { continue };
        let leader = log.plan.as_ref().and_then(|plan| plan.leader());
        let leader = leader.map(|leader| &leader.server_id);
        if let Some(changed) = next_target(target, leader, attributes, servers, random) {
            changes.push([target.clone(), changed]);
        }
    }

    if changes.is_empty() {
        return None;
    }
    Some(GroupAction::ChangeLogs(changes))
}

/// Reports the version of the Target once all logs have converged and all shards are in Current.
fn converge(group: &CollectionGroup, plan: &GroupPlan) -> Option<GroupAction> {
    let version = group.target.version?;
    if group.target_version == Some(version) {
        return None;
    }

    let are_planned = group.target.collections.keys().all(|id| group.is_planned(id));
    let are_reported = group.collections.values().all(|collection| {
        let mut shards = collection.shards().iter();
        shards.all(|shard| collection.current_shard(shard).is_some())
    });
    let logs_have_converged = group.logs.len() == plan.shard_sheaves.len()
        && group.logs.iter().all(|log| {
            log.target
                .as_ref()
                .is_some_and(|target| target.version == log.target_version)
        });

    if are_planned && are_reported && logs_have_converged {
        Some(GroupAction::Converge { version })
    } else {
        None
    }
}

/// The order in which participants are removed from a log that has too many.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum RemovalOrder {
    Failed,
    Follower,
    PlannedLeader,
    RequestedLeader,
}

/// Returns the Target of a log after its next step; `None` if it complies with the attributes of its group.
///
/// A step makes one change: it corrects the configuration, or else removes a server that is no longer known, or else
/// adds or removes one participant. The result is also `None` if there is no server to add.
fn next_target(
    log: &LogTarget,
    planned_leader: Option<&ServerId>,
    attributes: &MutableAttributes,
    servers: &ClusterServers,
    random: &mut StdRng,
) -> Option<LogTarget> {
    let config = log_config(attributes, servers);
    if log.config != config {
        // This change does not increment the version.
        return Some(LogTarget { config, ..log.clone() });
    }

    let mut next = log.with_next_version();
    let replicas = replica_count(attributes, servers);

    // An empty id cannot be removed, because it cannot be part of a path.
    let participants = || log.participants.keys().filter(|server| !server.is_empty());

    if let Some(unknown) = participants().find(|server| !servers.health.0.contains_key(*server)) {
        next.remove_participant(unknown);
    } else if log.participants.len() < replicas {
        next.participants
            .insert(new_participant(log, servers, random)?, Default::default());
    } else if log.participants.len() > replicas {
        let rank = |server: &ServerId| {
            if !servers.health.is_ok(server) {
                RemovalOrder::Failed
            } else if log.leader.as_ref() == Some(server) {
                RemovalOrder::RequestedLeader
            } else if planned_leader == Some(server) {
                RemovalOrder::PlannedLeader
            } else {
                RemovalOrder::Follower
            }
        };
        let lowest = participants().map(rank).min()?;
        next.remove_participant(participants().filter(|server| rank(server) == lowest).choose(random)?);
    } else {
        return None;
    }

    Some(next)
}

/// Chooses a server for a log, preferably one that is not cleaned out.
fn new_participant(log: &LogTarget, servers: &ClusterServers, random: &mut StdRng) -> Option<ServerId> {
    let candidates = || {
        servers
            .healthy()
            .filter(|server| !log.participants.contains_key(*server))
    };
    let preferred = candidates()
        .filter(|server| !servers.cleaned.contains(*server))
        .choose(random);
    preferred.or_else(|| candidates().choose(random)).cloned()
}
