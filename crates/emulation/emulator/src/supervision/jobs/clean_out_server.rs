//! `cleanOutServer` moves all shards and logs away from a server that is to be removed; `resignLeadership` only hands
//! their leadership to other servers, for example ahead of a restart.
//!
//! Both jobs lock the server, list it in `ToBeCleanedServers`, and leave the work to subjobs: `moveShard` for shards
//! and `reconfigureReplicatedLog` for logs. `shrink_cluster` creates a `cleanOutServer` job on its own when the cluster
//! has more DB-servers than requested.

use agencysh_model::{JobKind, JobState, LogTarget, Role, Server, Shard, Transaction, Tree, paths, server_id};
use rand::rngs::StdRng;
use serde::Deserialize;
use serde_json::{Value as Json, json};

use super::eligibility::{choose_random, eligible_servers, prototype_shards};
use super::runner::JobStart;
use super::{EarlyExit, JobContext, Lock, StepResult, read_target};
use crate::supervision::{IdPool, Round, RoundResult};

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct ServerParameters {
    server: String,
    /// Only for `resignLeadership`: true if the leadership returns after a restart of the server; true by default.
    undo_moves: Option<bool>,
}

/// The responsibilities that a job takes away from its server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Goal {
    /// All replicas.
    CleanOut,
    /// Only the leadership, where another server can take over. With `undo_moves`, the leadership returns after a
    /// restart.
    Resign { undo_moves: bool },
}

impl Goal {
    fn undoes_moves(self) -> bool {
        self == Self::Resign { undo_moves: true }
    }
}

/// Maximum duration of `resignLeadership` in seconds.
const RESIGN_TIMEOUT_SECONDS: u64 = 86_400;

/// Executes a step of either job: starts it, waits for its subjobs, or ends it. Here, only `cleanOutServer` can be
/// aborted on request, and only `resignLeadership` times out.
pub(super) fn step(context: &JobContext<'_>, random: &mut StdRng) -> StepResult {
    let job = context.job;
    let ServerParameters { server, undo_moves } = job.parameters()?;
    let is_cleanout = job.kind() == Some(JobKind::CleanOutServer);
    if is_cleanout && job.abort_requested() {
        return Ok(abort(context, "aborted on request"));
    }

    if job.state == JobState::ToDo {
        let undo_moves = undo_moves.unwrap_or(true);
        let goal = if is_cleanout {
            Goal::CleanOut
        } else {
            Goal::Resign { undo_moves }
        };
        return start(context, server, goal, random);
    }

    if context.has_open_subjobs() {
        if !is_cleanout && context.is_older_than("timeStarted", RESIGN_TIMEOUT_SECONDS) {
            return Ok(abort(context, "timeout after one day"));
        }
        return Err(EarlyExit::Wait);
    }

    let ended = if context.has_failed_subjobs() {
        context.fail("a subjob has failed")
    } else if is_cleanout {
        context.finish().push(paths::CLEANED_SERVERS, &server)
    } else {
        context.finish()
    };
    Ok(vec![ended.erase(paths::TO_BE_CLEANED_SERVERS, server)])
}

/// Starts the job with a subjob for each log and shard of the server.
fn start(context: &JobContext<'_>, server: String, goal: Goal, random: &mut StdRng) -> StepResult {
    let tree = context.tree;
    check_start(tree, &server)?;
    if goal == Goal::CleanOut && max_replication_factor(tree) > other_servers(tree, &server).count() as u64 {
        return Err("too few servers would remain for a replication factor".into());
    }

    let mut start = JobStart::new(context);
    add_log_subjobs(&mut start, tree, &server, goal, random);
    add_shard_subjobs(&mut start, tree, &server, goal, random)?;

    let started = start.transaction.lock_server(&server, &context.job.id);
    Ok(vec![started.push(paths::TO_BE_CLEANED_SERVERS, server)])
}

/// Adds a subjob for each log that the server has to leave or to stop leading. A log without another healthy
/// participant is skipped.
///
/// A cleanout names a new leader only if the Target requests this server as the leader. A resignation also does so if
/// the server merely leads according to the Plan.
fn add_log_subjobs(start: &mut JobStart<'_>, tree: &Tree, server: &str, goal: Goal, random: &mut StdRng) {
    let is_cleanout = goal == Goal::CleanOut;
    for (database, log) in logs(tree) {
        let needs_new_leader = log.leader.as_deref() == Some(server)
            || (!is_cleanout && tree.planned_leader(database, log.id) == Some(server));
        let needs_subjob = if is_cleanout {
            log.participants.contains_key(server)
        } else {
            needs_new_leader
        };
        if !needs_subjob {
            continue;
        }
        let Some(successor) = other_participant(tree, &log, server, random) else {
            continue;
        };

        let mut operations = Vec::new();
        if is_cleanout {
            operations.push(log_operation("remove-participant", server));
        }
        if needs_new_leader {
            operations.push(log_operation("set-leader", successor));
        }

        let mut job = json!({ "database": database, "logId": log.id, "operations": operations });
        if goal.undoes_moves() {
            job["undoSetLeader"] = json!(server);
        }
        start.add_subjob(JobKind::ReconfigureReplicatedLog, job);
    }
}

/// Adds a `moveShard` subjob for each shard that the server has to give up or to stop leading. If no server can take
/// over a shard, a cleanout fails, whereas a resignation skips that shard.
fn add_shard_subjobs(
    start: &mut JobStart<'_>,
    tree: &Tree,
    server: &str,
    goal: Goal,
    random: &mut StdRng,
) -> Result<(), EarlyExit> {
    let is_cleanout = goal == Goal::CleanOut;
    for shard in prototype_shards(tree) {
        if !is_cleanout && shard.servers.first() != Some(&server) {
            continue;
        }
        let Some(mut replacements) = replacements(tree, &shard, server, goal) else {
            continue;
        };

        // A move to a former follower fails until the leader drops that server from Current, which happens soon.
        let group = shard.group();
        let has_replacements = !replacements.is_empty();
        replacements.retain(|id| shard.servers.contains(id) || !group.is_reported(id));
        if has_replacements && replacements.is_empty() {
            return Err(EarlyExit::Wait);
        }

        let successor = match choose_random(replacements.into_iter(), random) {
            Some(successor) => successor,
            None if is_cleanout => {
                return Err(format!("no server can take over shard {}", shard.name).into());
            }
            None => continue,
        };

        let job = json!({
            "fromServer": server, "toServer": successor, "isLeader": server_id(shard.servers[0]) == server,
            "remainsFollower": !is_cleanout || shard.collection.is_satellite(),
            "tryUndo": goal.undoes_moves(), "parentJob": start.parent,
        });
        start.add_shard_subjob(JobKind::MoveShard, &shard, job);
    }

    Ok(())
}

/// Returns the servers that can take over a shard from a server; `None` if the shard can stay or is not on that server.
fn replacements<'a>(tree: &'a Tree, shard: &Shard<'a>, server: &str, goal: Goal) -> Option<Vec<&'a str>> {
    let index = shard.servers.iter().position(|id| server_id(id) == server)?;
    // Each server has a replica of a satellite collection, so only the leadership moves.
    if goal != Goal::CleanOut || shard.collection.is_satellite() {
        let is_leader = index == 0;
        if !is_leader {
            return None;
        }
        return Some(shard.group().successors());
    }
    Some(eligible_servers(tree, |id| shard.servers.contains(&id) || id == server).collect())
}

/// Returns whether another server can take over each shard of a server.
fn can_be_cleaned(tree: &Tree, server: &str) -> bool {
    prototype_shards(tree)
        .filter_map(|shard| replacements(tree, &shard, server, Goal::CleanOut))
        .all(|replacements| !replacements.is_empty())
}

/// Checks whether a job can start.
fn check_start(tree: &Tree, id: &str) -> Result<(), EarlyExit> {
    let server = tree.server(id);
    if !server.is_planned() {
        Err("the server is not in the Plan".into())
    } else if server.lock() != Lock::Free || !server.is_good() {
        Err(EarlyExit::Wait)
    } else if server.is_cleaned() {
        Err("the server has been cleaned out".into())
    } else if server.is_listed_as_failed() {
        Err("the server has failed".into())
    } else if other_servers(tree, id).next().is_none() {
        Err("there is no other available server".into())
    } else {
        Ok(())
    }
}

fn other_servers<'a>(tree: &'a Tree, server: &str) -> impl Iterator<Item = &'a str> {
    available_servers(tree).filter(move |id| *id != server)
}

/// The planned servers that have neither failed nor been cleaned out.
fn available_servers(tree: &Tree) -> impl Iterator<Item = &str> {
    tree.planned_servers(Role::DbServer)
        .filter(Server::is_available)
        .map(|server| server.id)
}

/// Returns the largest replication factor of all collections with replication version 1.
fn max_replication_factor(tree: &Tree) -> u64 {
    let collections = tree.collections().filter(|collection| !collection.has_logs());
    collections
        .filter_map(|collection| collection.replication_factor())
        .max()
        .unwrap_or(0)
}

/// Returns all readable log Targets of databases that have collections.
fn logs(tree: &Tree) -> impl Iterator<Item = (&str, LogTarget)> {
    let logs = tree.database_entries(paths::TARGET_LOGS);
    let logs = logs.filter(|(database, ..)| tree.has(&paths::plan_collections(database)));
    logs.filter_map(|(database, id, _)| Some((database, read_target(tree, database, id).ok()?)))
}

/// Chooses a healthy participant other than `server`, preferably one that may become the leader.
fn other_participant<'a>(tree: &Tree, log: &'a LogTarget, server: &str, random: &mut StdRng) -> Option<&'a str> {
    let candidates = log
        .participants
        .iter()
        .map(|(id, flags)| (&**id, flags))
        .filter(|(id, _)| *id != server && tree.server(id).can_take_over());
    let preferred = candidates.clone().filter(|(_, flags)| flags.allowed_as_leader);

    choose_random(preferred.map(|(id, _)| id), random).or_else(|| choose_random(candidates.map(|(id, _)| id), random))
}

/// An element of `operations` of `reconfigureReplicatedLog`.
pub(super) fn log_operation(kind: &str, participant: &str) -> Json {
    json!({ "operation": kind, "participant": participant })
}

/// Aborts the job and all its subjobs.
pub(super) fn abort(context: &JobContext<'_>, reason: &str) -> Vec<Transaction> {
    let mut failed = context.fail(reason);
    // A job in ToDo has not added its server yet.
    if context.job.state == JobState::Pending
        && let Some(server) = context.job.string("server")
    {
        failed = failed.erase(paths::TO_BE_CLEANED_SERVERS, server);
    }

    let mut aborted = context.abort_subjobs(reason);
    aborted.push(failed);
    aborted
}

/// Creates a `cleanOutServer` job if there are more DB-servers than requested.
pub(crate) fn shrink_cluster(round: &mut Round<'_>, ids: &mut IdPool) -> RoundResult {
    let tree = round.tree()?;
    if let Some(server) = server_to_remove(&tree)
        && let Some(id) = ids.next_id()
    {
        log_info!("more DB-servers than requested, cleaning one out server={server:?} job={id:?}");
        let job = json!({ "type": JobKind::CleanOutServer, "server": server });
        round.apply(Transaction::new().create_job(JobState::ToDo, id, round.now, job))?;
    }
    Ok(())
}

/// Chooses the last available server, provided that there are more than requested, that no job is open, and that the
/// remaining servers suffice for every replication factor.
fn server_to_remove(tree: &Tree) -> Option<&str> {
    let requested = tree.number(paths::NUMBER_OF_DB_SERVERS)?;
    let has_no_jobs = |state: JobState| tree.children(&state.path()).next().is_none();
    let available: Vec<_> = available_servers(tree).collect();
    let exceeds = |number: u64| available.len() as u64 > number;

    // The checks are ordered by cost, the cheapest first.
    let is_needed = exceeds(requested.max(1))
        && has_no_jobs(JobState::ToDo)
        && has_no_jobs(JobState::Pending)
        && exceeds(max_replication_factor(tree).max(max_group_replication_factor(tree)));
    if !is_needed {
        return None;
    }

    // A job that is bound to fail would be created again in each round.
    let last = *available.last()?;
    if can_be_cleaned(tree, last) { Some(last) } else { None }
}

/// Returns the largest replication factor of all collection groups.
fn max_group_replication_factor(tree: &Tree) -> u64 {
    let groups = tree.database_entries(paths::PLAN_GROUPS);
    let factors = groups.filter_map(|(database, id, _)| {
        let group = paths::plan_group(database, id);
        tree.number(&format!("{group}/attributes/mutable/replicationFactor"))
    });
    factors.max().unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::supervision::tests::SimulatedCluster;

    /// Spec: cluster-model.md §7.4
    #[test]
    fn the_last_server_is_cleaned_out_when_the_target_is_lower_and_no_job_runs() {
        let base = json!({"arango": {
            "Plan": {"DBServers": {"A": "none", "B": "none", "C": "none"},
                "Databases": {"d": {}}, "Collections": {"d": {"7": {"replicationFactor": 1}}}},
            "Target": {"NumberOfDBServers": 2, "CleanedServers": [], "ToBeCleanedServers": [],
                "FailedServers": {}, "ToDo": {}, "Pending": {}},
        }});
        let removed_with = |pointer: &str, value: Json| {
            let mut tree = base.clone();
            *tree.pointer_mut(&format!("/arango{pointer}")).unwrap() = value;
            server_to_remove(&Tree::from(tree)).map(str::to_owned)
        };
        assert_eq!(
            removed_with("/Target/NumberOfDBServers", json!(2)).as_deref(),
            Some("C")
        );
        assert_eq!(removed_with("/Target/CleanedServers", json!(["B"])), None);
        assert_eq!(removed_with("/Target/FailedServers", json!({"C": []})), None);
        assert_eq!(removed_with("/Target/NumberOfDBServers", json!(3)), None);
        assert_eq!(removed_with("/Target/NumberOfDBServers", json!(null)), None);
        assert_eq!(removed_with("/Target/NumberOfDBServers", json!("2")), None);
        assert_eq!(removed_with("/Target/ToDo", json!({"1": {}})), None);
        assert_eq!(removed_with("/Target/Pending", json!({"1": {}})), None);

        let three = json!({"replicationFactor": 3});
        assert_eq!(removed_with("/Plan/Collections/d/7", three), None);
    }

    /// Spec: cluster-model.md §7.4
    #[test]
    fn a_server_stays_if_no_other_can_take_its_shards() {
        let mut cluster = SimulatedCluster::with_servers(3, 1);
        cluster.run(2.0);
        cluster.agency.set(
            "/arango/Plan/Collections/_system/5",
            json!({"replicationFactor": 2, "shards": {"s6": ["PRMR-a", "PRMR-c"]}}),
        );
        let until = json!({"Mode": "maintenance", "Until": "2100-01-01T00:00:00Z"});
        cluster.agency.set("/arango/Target/MaintenanceDBServers/PRMR-b", until);
        cluster.run(2.0);
        cluster.agency.set("/arango/Target/NumberOfDBServers", json!(2));
        cluster.run(30.0);
        assert_eq!(cluster.jobs("cleanOutServer"), []);

        cluster.agency.delete("/arango/Target/MaintenanceDBServers/PRMR-b");
        cluster.run(1.0);
        let jobs = cluster.jobs("cleanOutServer");
        assert_eq!((jobs.len(), jobs[0].0), (1, "Pending"), "{jobs:?}");
    }
}
