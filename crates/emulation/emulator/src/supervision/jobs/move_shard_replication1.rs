//! `moveShard` with replication version 1: the new server gets a replica, the old leader resigns, the new one takes
//! over, the old replica is removed.
//!
//! The job does not store its progress, but derives it from the planned servers of the shard, of which the first is
//! the leader. Moving the leader from A to C takes these steps, and Current has to confirm each before the next:
//!
//! ```text
//! [A, B]       before the job
//! [A, B, C]    C copies the data
//! [_A, B, C]   the `_` asks A to resign
//! [C, B, A]    C takes over
//! [C, B]       A drops its replica, if `remainsFollower` is false
//! ```
//!
//! Moving a follower needs only the first and the last step. Each step applies to the whole group of the shard: itself
//! and the shards that are distributed like it.

use std::iter::once;

use agencysh_model::{Shard, Transaction, Tree, server_id};
use serde_json::json;

use super::followers::{SATELLITE, is_alive};
use super::{EarlyExit, JobContext, MoveShard, StepResult, finish_move};

/// Locks the shard and the new server, and plans that server as the last follower unless it has a replica already.
pub(super) fn start(context: &JobContext<'_>, parameters: &MoveShard) -> StepResult {
    let JobContext { job, tree, now } = *context;
    let from = &*parameters.from_server;
    let to = &*parameters.to_server;
    let shard = parameters.shard.find(tree);
    let mut shard = shard.or(Err("the shard does not exist"))?;
    if shard.collection.distribute_shards_like().is_some() {
        return Err("the collection is distributed like another one".into());
    }

    // These are the ways in which the second of two moves of a shard fails. The first two reasons are ArangoDB's.
    let has_replica = shard.servers.contains(&to);
    let index = shard.servers.iter().position(|server| *server == from);
    if parameters.is_leader && index != Some(0) {
        return Err("fromServer must be the leader in plan for shard".into());
    }
    if !parameters.is_leader && has_replica {
        return Err("toServer must not be planned for a following shard".into());
    }
    if !parameters.is_leader && index.is_none_or(|index| index == 0) {
        return Err("the old server is not a follower".into());
    }
    // A leader and its follower can only swap their roles.
    if has_replica && !parameters.remains_follower() {
        return Err("the new server already has a replica, so remainsFollower must not be false".into());
    }

    let started = job
        .start(now, json!({}))
        .lock_shard(shard.name, &job.id)
        .lock_server_shared(to, &job.id);
    if has_replica {
        return Ok(vec![started]);
    }

    let group = shard.group();
    if group.is_reported(to) {
        return Err("the new server is not planned, but still a failover candidate".into());
    }

    let started = started.when_reported_as_now(&group);
    shard.servers.push(to);
    Ok(vec![started.plan_servers(&group, &shard.servers)])
}

/// Executes the next step of a running job.
pub(super) fn advance(context: &JobContext<'_>, parameters: &MoveShard) -> StepResult {
    let tree = context.tree;
    let shard = parameters.shard.find(tree)?;
    let group = shard.group();
    // A collection that is created during the move may have missed a step.
    if group.shards().iter().any(|member| member.servers != shard.servers) {
        return Ok(vec![Transaction::new().plan_servers(&group, &shard.servers)]);
    }

    let current: Vec<_> = group.shards().iter().map(Shard::reported).collect();
    let resigned = format!("_{}", parameters.from_server);
    let has_failed = |server: &str| tree.server(server).is_failed();
    let next = next_servers(&shard.servers, &current, has_failed, parameters, &resigned)?;

    let Some(servers) = next else {
        let from_server_has_replica = shard.servers.contains(&&*parameters.from_server);
        return Ok(vec![finish_move(context, parameters, from_server_has_replica)]);
    };

    // The leader may drop a follower at any time.
    let transaction = Transaction::new().when_reported_as_now(&group);
    Ok(vec![transaction.plan_servers(&group, &servers)])
}

/// Returns the servers of a shard to be planned next; `None` if the shard has moved. Depends on its planned servers and
/// on the current servers of all shards that move together. `resigned` is the old server's id with the `_` that asks a
/// leader to resign.
fn next_servers<'a>(
    servers: &[&'a str],
    current: &[Vec<&str>],
    has_failed: impl Fn(&str) -> bool,
    parameters: &'a MoveShard,
    resigned: &'a str,
) -> Result<Option<Vec<&'a str>>, EarlyExit> {
    let from = &*parameters.from_server;
    let to = &*parameters.to_server;
    let is_planned = |server: &str| servers.contains(&server);
    let is_in_sync = |server: &str| current.iter().all(|current| current.contains(&server));
    let is_leader = |server: &str| current.iter().all(|current| current.first() == Some(&server));
    let without = |removed| servers.iter().copied().filter(move |server| *server != removed);

    // A failed follower is not replaced before this job has released the shard.
    let all_in_sync = servers.iter().all(|server| is_in_sync(server) || has_failed(server));
    let plan_is_executed = all_in_sync && current.iter().flatten().all(|server| is_planned(server));
    // The default has no effect: an empty list lacks `to`, which fails the job below.
    let leader = servers.first().copied().unwrap_or_default();

    let has_unexpected_leader = parameters.is_leader && ![from, resigned, to].contains(&leader);
    if !is_planned(to) || has_unexpected_leader {
        return Err("the planned servers of the shard have been changed".into());
    }

    let removes_old = is_planned(from) && !parameters.remains_follower();
    if !parameters.is_leader {
        // The job does not wait for the old follower to leave Current: the leader decides when that happens.
        let is_ready = if is_planned(from) { is_in_sync(to) } else { all_in_sync };
        if !is_ready {
            return Err(EarlyExit::Wait);
        }
        if removes_old {
            return Ok(Some(without(from).collect()));
        }
        return Ok(None);
    }

    // Each step waits until Current confirms the planned leader.
    if !is_leader(leader) {
        return Err(EarlyExit::Wait);
    }

    if leader == from && is_in_sync(to) {
        // The new server has caught up: the old leader has to resign.
        Ok(Some(once(resigned).chain(without(from)).collect()))
    } else if leader == resigned && !is_in_sync(to) {
        // One of the last writes dropped the new server. It needs a leader to catch up, so the old one resumes.
        Ok(Some(once(from).chain(without(resigned)).collect()))
    } else if leader == resigned {
        // The old leader has resigned, so the new server takes over.
        let others = without(to).filter(|server| *server != resigned);
        Ok(Some(once(to).chain(others).chain([from]).collect()))
    } else if leader == to && all_in_sync && removes_old {
        // The new server has taken over, so the old replica can be removed.
        Ok(Some(without(from).collect()))
    } else if leader == to && plan_is_executed {
        Ok(None)
    } else {
        Err(EarlyExit::Wait)
    }
}

/// Restores the planned servers from before the job, unless the new server is the leader already.
pub(super) fn revert(transaction: Transaction, context: &JobContext<'_>, parameters: &MoveShard) -> Transaction {
    let from = &*parameters.from_server;
    let to = &*parameters.to_server;
    let Ok(shard) = parameters.shard.find(context.tree) else {
        return transaction;
    };
    let servers = &shard.servers;
    let has_old_leader = servers.first().is_some_and(|leader| server_id(leader) != to);
    let group = shard.group();

    // The job appends its server to the list. That server stays if the leader's failover may need it.
    let is_last_follower = servers.len() > 1 && servers.last() == Some(&to);
    let is_added = is_last_follower && (!parameters.is_leader || is_surplus(context.tree, &shard, to));
    let has_failed_leader = shard.leader().is_some_and(|id| context.tree.server(id).is_failed());
    let is_needed_for_failover = has_failed_leader && group.complete_copies().contains(&to);
    let is_removed = is_added && !is_needed_for_failover;

    // An old leader that was asked to resign loses its `_` prefix again.
    let before: Vec<&str> = servers
        .iter()
        .map(|server| if server_id(server) == from { from } else { *server })
        .filter(|server| !(is_removed && *server == to))
        .collect();

    if !has_old_leader || before == *servers || !before.contains(&from) {
        return transaction;
    }
    transaction.plan_servers(&group, &before)
}

/// Returns whether a shard can do without a replica. The move of a leader does not record whether its destination was
/// a follower before, so this decides whether the destination stays after an abort.
fn is_surplus(tree: &Tree, shard: &Shard<'_>, server: &str) -> bool {
    let complete = shard.group().complete_copies();
    // A replica that is in sync can only be replaced by others that are in sync and alive. For one that is not, all
    // other planned servers count.
    let others = if complete.contains(&server) {
        complete
            .iter()
            .filter(|id| **id != server && is_alive(tree, id))
            .count()
    } else {
        shard.servers.len() - 1
    };

    let replication_factor = shard.collection.replication_factor();
    replication_factor.is_some_and(|factor| factor != SATELLITE && others as u64 >= factor)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parameters(is_leader: bool, remains_follower: bool) -> MoveShard {
        let json = json!({
            "database": "d", "collection": "c", "shard": "s", "fromServer": "A", "toServer": "D",
            "isLeader": is_leader, "remainsFollower": remains_follower, "creator": "x",
        });
        agencysh_store::de::from_value(&json.into()).unwrap()
    }

    const WAIT: Step = Err(EarlyExit::Wait);
    const FINISH: Step = Ok(None);

    type Step = Result<Option<Vec<&'static str>>, EarlyExit>;

    fn planned(servers: &[&'static str]) -> Step {
        Ok(Some(servers.to_vec()))
    }

    /// Spec: cluster-model.md §7.4
    #[test]
    fn the_leader_of_a_shard_without_a_log_moves_step_by_step() {
        let changed = || Err("the planned servers of the shard have been changed".into());
        for (plan, current, step) in [
            (vec!["A", "B", "D"], vec!["A", "B"], WAIT),
            (vec!["A", "B", "D"], vec!["A", "B", "D"], planned(&["_A", "B", "D"])),
            (vec!["A", "B", "D"], vec!["_A", "B", "D"], WAIT),
            (vec!["_A", "B", "D"], vec!["A", "B", "D"], WAIT),
            (vec!["_A", "B", "D"], vec!["_A", "B"], planned(&["A", "B", "D"])),
            (vec!["_A", "B", "D"], vec!["_A", "B", "D"], planned(&["D", "B", "A"])),
            (vec!["D", "B", "A"], vec!["_A", "B", "D"], WAIT),
            (vec!["D", "B", "A"], vec!["D", "B"], WAIT),
            (vec!["D", "B", "A"], vec!["D", "B", "A"], planned(&["D", "B"])),
            (vec!["D", "B"], vec!["D", "B", "A"], WAIT),
            (vec!["D", "B"], vec!["D", "B"], FINISH),
            (vec!["B", "D"], vec!["B", "D"], changed()),
            (vec!["A", "B"], vec!["A", "B"], changed()),
            (vec![], vec![], changed()),
        ] {
            let parameters = parameters(true, false);
            let next = next_servers(&plan, std::slice::from_ref(&current), |_| false, &parameters, "_A");
            assert_eq!(next, step, "{plan:?}");
        }

        let parameters = parameters(true, true);
        let done = next_servers(&["D", "B", "A"], &[vec!["D", "A", "B"]], |_| false, &parameters, "_A");
        assert_eq!(done, FINISH);
    }

    /// Spec: cluster-model.md §7.4
    #[test]
    fn a_follower_without_a_log_moves_once_the_new_one_is_in_sync_everywhere() {
        let plan = ["B", "A", "D"];
        let behind = vec!["B", "A"];
        let in_sync = vec!["B", "A", "D"];
        let parameters = parameters(false, false);

        for (plan, current, step) in [
            (&plan[..], vec![in_sync.clone(), behind], WAIT),
            (&plan, vec![in_sync.clone(), in_sync], planned(&["B", "D"])),
            (&["B", "D"], vec![vec!["B", "D"]], FINISH),
            (&["B", "D"], vec![vec!["B", "A", "D"]], FINISH),
        ] {
            assert_eq!(next_servers(plan, &current, |_| false, &parameters, "_A"), step);
        }
    }
}
