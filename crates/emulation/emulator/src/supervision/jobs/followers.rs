//! `addFollower` and `removeFollower`: adjust the number of replicas of a shard; replication version 1. The supervision
//! creates these jobs for shards with too few or too many replicas.
//!
//! The first half of this file executes the jobs. Each changes the Plan once and finishes without becoming `Pending`.
//! The second half, `ReplicationFactorCheck`, is the stage of a round that creates them. The cluster may change in
//! between, so a job decides again whether it is needed.
//!
//! In every list of servers, the first one is the leader.

use std::collections::HashSet;

use agencysh_model::{JobKind, JobState, Shard, Transaction, Tree, child_str, paths, server_id};
use rand::rngs::StdRng;
use serde::Deserialize;
use serde_json::{Value as Json, json};

use super::eligibility::{choose_random, eligible_servers, is_prototype};
use super::{EarlyExit, JobContext, Lock, ShardParameters, StepResult};
use crate::supervision::{IdPool, Round, RoundResult, Worklist};

/// The replication factor of satellite collections, which get a replica on every eligible server.
pub(super) const SATELLITE: u64 = 0;

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct AddFollower {
    #[serde(flatten)]
    shard: ShardParameters,
    not_before: String,
}

/// Returns whether a server with a replica counts towards the replication factor.
pub(super) fn is_alive(tree: &Tree, server: &str) -> bool {
    let server = tree.server(server_id(server));
    server.is_alive() || server.is_in_maintenance()
}

fn failed_followers(tree: &Tree, shard: &Shard<'_>) -> usize {
    let followers = shard.servers.iter().skip(1);
    followers.filter(|server| !is_alive(tree, server)).count()
}

/// Returns whether a server that has no replica of the shard may get one.
fn has_free_server(tree: &Tree, shard: &Shard<'_>) -> bool {
    let has_replica = |id: &str| shard.servers.iter().any(|server| server_id(server) == id);
    eligible_servers(tree, has_replica).next().is_some()
}

/// Returns whether a shard needs another follower. A failed leader counts as a replica: nobody could copy its data.
fn lacks_follower(tree: &Tree, shard: &Shard<'_>, replication_factor: u64) -> bool {
    if replication_factor == SATELLITE {
        return has_free_server(tree, shard);
    }
    ((shard.servers.len() - failed_followers(tree, shard)) as u64) < replication_factor
}

/// Executes `addFollower`: appends a random server to the planned ones, or waits if none is available.
pub(super) fn add_follower(context: &JobContext<'_>, random: &mut StdRng) -> StepResult {
    let parameters: AddFollower = context.job.parameters()?;
    replan_shard(context, &parameters.shard, |shard, replication_factor| {
        if !lacks_follower(context.tree, shard, replication_factor) {
            return Err(EarlyExit::Finish("job no longer necessary, have enough replicas"));
        }
        context.wait_until(&parameters.not_before)?;

        let mut servers = shard.servers.clone();
        servers.push(choose_random(shard.group().new_followers(), random).ok_or(EarlyExit::Wait)?);
        Ok(servers)
    })
}

/// Executes `removeFollower`. Despite its name, one job may remove several followers.
pub(super) fn remove_follower(context: &JobContext<'_>) -> StepResult {
    let parameters: ShardParameters = context.job.parameters()?;
    replan_shard(context, &parameters, |shard, replication_factor| {
        if replication_factor == SATELLITE {
            return Ok(remaining_for_satellite(context.tree, shard));
        }

        let current = shard.group().complete_copies();
        remaining(
            &shard.servers,
            replication_factor,
            |server| is_alive(context.tree, server),
            |server| current.contains(&server),
        )
        .ok_or(EarlyExit::Wait)
    })
}

/// The servers that keep their replicas of a satellite collection: all but the cleaned and the FAILED followers.
fn remaining_for_satellite<'a>(tree: &Tree, shard: &Shard<'a>) -> Vec<&'a str> {
    // While the leader is down too, a failed follower may be the first to come back with the data.
    let is_leader_good = shard.leader().is_some_and(|leader| tree.server(leader).is_good());

    let mut servers = shard.servers.clone();
    servers.retain(|id| {
        let server = tree.server(id);
        let is_lost = is_leader_good && server.is_failed() && !server.is_in_maintenance();
        *id == shard.servers[0] || !(server.is_cleaned() || is_lost)
    });
    servers
}

/// Returns the servers that keep their replicas. Removes failed ones first, then those that are not in sync, then the
/// last ones, but never the leader. Returns `None` while the replacement of a failed follower is not in sync.
fn remaining<'a>(
    servers: &[&'a str],
    replication_factor: u64,
    is_alive: impl Fn(&str) -> bool,
    is_in_sync: impl Fn(&str) -> bool,
) -> Option<Vec<&'a str>> {
    let mut remaining = servers.to_vec();
    let alive = servers.iter().filter(|server| is_alive(server)).count() as u64;
    if alive < replication_factor {
        // No replica can be spared, not even a failed one.
        return Some(remaining);
    }

    if alive == replication_factor {
        // A failed follower may have data that its replacement still lacks.
        let are_in_sync = servers.iter().all(|server| !is_alive(server) || is_in_sync(server));
        remaining.retain(|server| *server == servers[0] || is_alive(server));
        if !are_in_sync && remaining != servers {
            return None;
        }
        return Some(remaining);
    }

    while remaining.len() as u64 > replication_factor.max(1) {
        let Some(index) = most_dispensable_follower(&remaining, &is_alive, &is_in_sync) else {
            break;
        };
        remaining.remove(index);
    }
    Some(remaining)
}

/// The position of the last failed follower, else of the last one that is not in sync, else of the last one.
fn most_dispensable_follower(
    servers: &[&str],
    is_alive: impl Fn(&str) -> bool,
    is_in_sync: impl Fn(&str) -> bool,
) -> Option<usize> {
    let followers = || (1..servers.len()).rev();
    followers()
        .find(|&index| !is_alive(servers[index]))
        .or_else(|| followers().find(|&index| !is_in_sync(servers[index])))
        .or_else(|| followers().next())
}

/// Plans other servers for a shard and the shards that are distributed like it, and finishes the job.
///
/// `decide` gets the shard and its replication factor, and returns the new list of servers. It is only called while no
/// job holds the lock of the shard.
fn replan_shard<'a>(
    context: &JobContext<'a>,
    parameters: &'a ShardParameters,
    decide: impl FnOnce(&Shard<'a>, u64) -> Result<Vec<&'a str>, EarlyExit>,
) -> StepResult {
    let shard = parameters.find(context.tree)?;
    let replication_factor = match shard.collection.replication_factor() {
        Some(factor) if shard.collection.distribute_shards_like().is_none() => factor,
        _ => return Err(EarlyExit::Finish("the collection has no replication factor of its own")),
    };

    context.wait_for_shard(&shard)?;
    let servers = decide(&shard, replication_factor)?;
    if servers == shard.servers {
        return Err(EarlyExit::Finish("the number of replicas is as requested"));
    }

    let group = shard.group();
    let finished = context.finish().when_reported_as_now(&group);
    Ok(vec![finished.plan_servers(&group, &servers)])
}

/// Maximum number of these jobs in `ToDo`, including those that wait for a free server.
const MAX_JOBS: usize = 50;

/// Paths that decide which replicas count.
const SERVER_PATHS: [&str; 3] = [paths::HEALTH, paths::CLEANED_SERVERS, paths::CURRENT_SERVER_MAINTENANCE];

/// Compares the number of replicas of each shard with its replication factor.
#[derive(Debug, Default)]
pub(crate) struct ReplicationFactorCheck {
    /// The servers that could accept shards at the last check.
    eligible_servers: Vec<String>,
    worklist: Worklist,
}

impl ReplicationFactorCheck {
    /// Creates jobs for the shards whose number of replicas is not the replication factor.
    pub(crate) fn enforce(&mut self, round: &mut Round<'_>, ids: &mut IdPool) -> RoundResult {
        let tree = round.tree()?;

        // Compare by value: the list depends on the server locks, which change with each move of a shard.
        let exclude_none = |_: &str| false;
        let eligible: Vec<_> = eligible_servers(&tree, exclude_none).map(str::to_owned).collect();
        if eligible != self.eligible_servers {
            self.eligible_servers = eligible;
            // To a new worklist, every collection has changed, so all are checked again.
            self.worklist = Worklist::default();
        }
        self.worklist.update(&tree, &[paths::PLAN_COLLECTIONS], &SERVER_PATHS);

        let mut jobs = Vec::new();
        for job in needed_jobs(round, &tree, &mut self.worklist) {
            let Some(id) = ids.next_id() else { break };
            jobs.push(Transaction::new().create_job(JobState::ToDo, id, round.now, job));
        }
        round.apply_all(&jobs)
    }
}

fn new_job(round: &Round<'_>, tree: &Tree, kind: JobKind, shard: &Shard<'_>) -> Json {
    let mut job = json!({
        "type": kind, "database": shard.collection.database,
        "collection": shard.collection.id, "shard": shard.name,
    });
    if kind == JobKind::AddFollower {
        job["notBefore"] = json!(match round.settings.delay_add_follower {
            0 if failed_followers(tree, shard) > 0 => round.timestamp(),
            delay => round.timestamp_after(delay),
        });
    }
    job
}

/// The shards and servers that open jobs work on. The check leaves their replicas to those jobs.
struct OpenWork<'a> {
    shards: HashSet<&'a str>,
    /// Servers whose `failedServer` job has not started, and so has no subjobs for their shards yet.
    failing_servers: HashSet<&'a str>,
}

impl<'a> OpenWork<'a> {
    fn read(tree: &'a Tree) -> Self {
        let mut shards = HashSet::new();
        let mut failing_servers = HashSet::new();
        for state in JobState::OPEN {
            for (_, job) in tree.children(&state.path()) {
                match JobKind::of(job) {
                    // As in ArangoDB, this job does not keep the check away from its shard.
                    Some(JobKind::FailedFollower) => {}
                    Some(JobKind::FailedServer) if state == JobState::ToDo => {
                        failing_servers.extend(child_str(job, "server"));
                    }
                    _ => shards.extend(child_str(job, "shard")),
                }
            }
        }
        Self {
            shards,
            failing_servers,
        }
    }

    fn affects(&self, shard: &Shard<'_>) -> bool {
        self.shards.contains(shard.name)
            || shard
                .servers
                .iter()
                .any(|server| self.failing_servers.contains(server_id(server)))
            || shard.lock() != Lock::Free
    }
}

/// Returns the jobs that are needed, up to `MAX_JOBS` in `ToDo`.
///
/// A collection leaves the worklist only when none of its shards needs a job. So a shard that is busy now, or whose job
/// exceeds the limit, is checked again in a later round.
fn needed_jobs(round: &Round<'_>, tree: &Tree, worklist: &mut Worklist) -> Vec<Json> {
    let todo = tree.children(paths::TODO_JOBS).map(|(_, job)| job);
    let waiting = todo
        .filter(|job| matches!(JobKind::of(job), Some(JobKind::AddFollower | JobKind::RemoveFollower)))
        .count();

    let open_work = OpenWork::read(tree);
    let limit = MAX_JOBS.saturating_sub(waiting);
    let mut jobs = Vec::new();
    worklist.retain_while(|database, id| {
        if jobs.len() >= limit {
            return None;
        }

        let mut needs_work = false;
        let collection = tree.collection(database, id).filter(is_prototype);
        for shard in collection.into_iter().flat_map(|collection| collection.shards()) {
            let Some(kind) = needed_job(tree, &shard) else { continue };
            needs_work = true;
            if !open_work.affects(&shard) {
                jobs.push(new_job(round, tree, kind, &shard));
            }
        }
        Some(needs_work)
    });

    jobs.truncate(limit);
    jobs
}

/// The type of the job that brings a shard closer to its replication factor.
fn needed_job(tree: &Tree, shard: &Shard<'_>) -> Option<JobKind> {
    let servers = &shard.servers;
    let replication_factor = shard.collection.replication_factor()?;
    if replication_factor == SATELLITE {
        if remaining_for_satellite(tree, shard) != *servers {
            return Some(JobKind::RemoveFollower);
        }
        if has_free_server(tree, shard) {
            return Some(JobKind::AddFollower);
        }
        return None;
    }

    if lacks_follower(tree, shard, replication_factor) {
        // A server without a health record is not alive either, but it may just be starting.
        let is_failover = servers.iter().any(|id| tree.server(id).is_failed());
        if is_failover || has_free_server(tree, shard) {
            return Some(JobKind::AddFollower);
        }
        return None;
    }

    let alive = servers.iter().filter(|server| is_alive(tree, server)).count() as u64;
    // `failedLeader` and `failedFollower` keep the failed server as a follower.
    let has_replaced_follower = alive == replication_factor && failed_followers(tree, shard) > 0;
    let has_surplus = alive > replication_factor || has_replaced_follower;
    if has_surplus && servers.len() > 1 {
        return Some(JobKind::RemoveFollower);
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Spec: cluster-model.md §7.4
    #[test]
    fn surplus_followers_that_have_failed_or_lag_are_removed_first() {
        let run = |replication_factor, failed: &str, behind: &str| {
            let is_alive = |server: &str| !failed.contains(server);
            let is_in_sync = |server: &str| !behind.contains(server);
            remaining(&["A", "B", "C", "D", "E"], replication_factor, is_alive, is_in_sync)
                .map_or("waits".to_owned(), |servers| servers.concat())
        };
        assert_eq!(run(4, "", ""), "ABCD");
        assert_eq!(run(3, "B", "C"), "ADE");
        assert_eq!(run(3, "", "BA"), "ACD");
        assert_eq!(run(4, "B", ""), "ACDE");
        assert_eq!(run(4, "B", "E"), "waits");
        assert_eq!(run(4, "A", ""), "ABCDE");
        assert_eq!(run(4, "BC", ""), "ABCDE");
        assert_eq!(run(0, "", ""), "A");
        assert_eq!(run(5, "", ""), "ABCDE");
    }
}
