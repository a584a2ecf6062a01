//! `cleanOutServer` moves all shards and logs away from a server that is to be removed; `resignLeadership` only gives
//! their leadership to others, as before a restart.

use agencysh_model::{JobState, LogTarget, Role, Transaction, Tree, paths};
use agencysh_model::{Server, Shard, server_id};
use rand::rngs::StdRng;
use serde::Deserialize;
use serde_json::{Value as Json, json};

use super::eligibility::{CLEANED_SERVERS, TO_BE_CLEANED_SERVERS, choose_random, eligible_servers, prototype_shards};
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

/// Maximum duration of `resignLeadership` in seconds.
const RESIGN_TIMEOUT_SECONDS: u64 = 86_400;

/// Executes a step of the job.
pub(super) fn step(context: &JobContext<'_>, random: &mut StdRng) -> StepResult {
    let job = context.job;
    let ServerParameters { server, undo_moves } = job.parameters()?;
    let is_cleanout = job.kind() == "cleanOutServer";
    if is_cleanout && job.abort_requested() {
        return Ok(abort(context, "aborted on request"));
    }

    if job.state == JobState::ToDo {
        let tree = context.tree;
        check_start(tree, &server)?;
        if is_cleanout && max_replication_factor(tree) > other_servers(tree, &server).count() as u64 {
            return Err("too few servers would remain for a replication factor".into());
        }
        let mut start = JobStart::new(context);
        let undo_moves = !is_cleanout && undo_moves != Some(false);
        create_subjobs(&mut start, tree, &server, is_cleanout, undo_moves, random)?;
        let started = start.transaction.lock_server(&server, &job.id);
        return Ok(vec![started.push(TO_BE_CLEANED_SERVERS, server)]);
    }
    if context.has_open_subjobs() {
        return if context.is_older_than("timeStarted", RESIGN_TIMEOUT_SECONDS) && !is_cleanout {
            Ok(abort(context, "timeout after one day"))
        } else {
            Err(EarlyExit::Wait)
        };
    }
    let ended = match context.has_failed_subjobs() {
        true => context.fail("a subjob has failed"),
        false if is_cleanout => context.finish().push(CLEANED_SERVERS, &server),
        false => context.finish(),
    };
    Ok(vec![ended.erase(TO_BE_CLEANED_SERVERS, server)])
}

/// Creates a job for each log and shard of a server. If it is not cleaned out, only the leadership moves, if another server can
/// take over; with `undo_moves` it returns after a restart.
fn create_subjobs(
    start: &mut JobStart<'_>,
    tree: &Tree,
    server: &str,
    is_cleanout: bool,
    undo_moves: bool,
    random: &mut StdRng,
) -> Result<(), EarlyExit> {
    for (database, log) in logs(tree) {
        let is_leader = log.leader.as_deref() == Some(server)
            || (!is_cleanout && tree.planned_leader(database, log.id) == Some(server));
        let moves = if is_cleanout {
            log.participants.contains_key(server)
        } else {
            is_leader
        };
        let new = moves.then(|| other_participant(tree, &log, server, random)).flatten();
        let Some(new) = new else { continue };
        let removal = is_cleanout.then(|| log_operation("remove-participant", server));
        let switch = is_leader.then(|| log_operation("set-leader", new));
        let operations: Vec<_> = removal.into_iter().chain(switch).collect();
        let mut job = json!({ "database": database, "logId": log.id, "operations": operations });
        if undo_moves {
            job["undoSetLeader"] = json!(server);
        }
        start.add_subjob("reconfigureReplicatedLog", job);
    }
    for shard in prototype_shards(tree) {
        if !is_cleanout && shard.servers.first() != Some(&server) {
            continue;
        }
        let Some(mut replacements) = replacements(tree, &shard, server, is_cleanout) else {
            continue;
        };

        // a move to a former follower fails until the leader has dropped it from Current, which is soon
        let (group, has_replacements) = (shard.group(), !replacements.is_empty());
        replacements.retain(|id| shard.servers.contains(id) || !group.is_reported(id));
        if has_replacements && replacements.is_empty() {
            return Err(EarlyExit::Wait);
        }

        let new = match choose_random(replacements.into_iter(), random) {
            Some(new) => new,
            None if is_cleanout => {
                return Err(format!("no server can take over shard {}", shard.name).into());
            }
            None => continue,
        };

        let job = json!({
            "fromServer": server, "toServer": new, "isLeader": server_id(shard.servers[0]) == server,
            "remainsFollower": !is_cleanout || shard.collection.is_satellite(),
            "tryUndo": undo_moves, "parentJob": start.parent,
        });
        start.add_shard_subjob("moveShard", &shard, job);
    }

    Ok(())
}

/// Returns the servers that can take over a shard from a server; `None` if it can stay or is not there.
fn replacements<'a>(tree: &'a Tree, shard: &Shard<'a>, server: &str, is_cleanout: bool) -> Option<Vec<&'a str>> {
    let index = shard.servers.iter().position(|id| server_id(id) == server)?;
    // Each server has a replica of a satellite collection, so only the leadership moves.
    if !is_cleanout || shard.collection.is_satellite() {
        return (index == 0).then(|| shard.group().successors());
    }
    Some(eligible_servers(tree, |id| shard.servers.contains(&id) || id == server).collect())
}

/// Returns whether another server can take over each shard of a server.
fn can_be_cleaned(tree: &Tree, server: &str) -> bool {
    prototype_shards(tree)
        .filter_map(|shard| replacements(tree, &shard, server, true))
        .all(|replacements| !replacements.is_empty())
}

/// Checks whether a job can start.
fn check_start(tree: &Tree, server: &str) -> Result<(), EarlyExit> {
    if !tree.server(server).is_planned() {
        Err("the server is not in the Plan".into())
    } else if tree.server(server).lock() != Lock::Free || !tree.server(server).is_good() {
        Err(EarlyExit::Wait)
    } else if tree.server(server).is_cleaned() {
        Err("the server has been cleaned out".into())
    } else if tree.server(server).is_listed_as_failed() {
        Err("the server has failed".into())
    } else if other_servers(tree, server).next().is_none() {
        Err("there is no other available server".into())
    } else {
        Ok(())
    }
}

fn other_servers<'a>(tree: &'a Tree, server: &str) -> impl Iterator<Item = &'a str> {
    available_servers(tree).filter(move |other| *other != server)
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
    let logs = tree.database_entries("/arango/Target/ReplicatedLogs");
    let logs = logs.filter(|(database, ..)| tree.has(&format!("/arango/Plan/Collections/{database}")));
    logs.filter_map(|(database, id, _)| Some((database, read_target(tree, database, id).ok()?)))
}

/// Chooses a healthy participant other than `server`, preferably one that may become the leader.
fn other_participant<'a>(tree: &Tree, log: &'a LogTarget, server: &str, random: &mut StdRng) -> Option<&'a str> {
    let others = || {
        let others = log.participants.iter().map(|(id, flags)| (&**id, flags));
        others.filter(|(id, _)| *id != server && tree.server(id).can_take_over())
    };
    let eligible = others().filter(|(_, flags)| flags.allowed_as_leader);
    choose_random(eligible.map(|(id, _)| id), random).or_else(|| choose_random(others().map(|(id, _)| id), random))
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
        failed = failed.erase(TO_BE_CLEANED_SERVERS, server);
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
        tracing::info!(server, job = id, "more DB-servers than requested, cleaning one out");
        let job = json!({ "type": "cleanOutServer", "server": server });
        round.apply(Transaction::new().create_job(JobState::ToDo, id, round.now, job))?;
    }
    Ok(())
}

fn server_to_remove(tree: &Tree) -> Option<&str> {
    let requested = tree.number("/arango/Target/NumberOfDBServers")?;
    let has_no_jobs = |state: JobState| tree.children(&state.path()).next().is_none();
    let available: Vec<_> = available_servers(tree).collect();
    let exceeds = |number: u64| available.len() as u64 > number;

    // ordered by cost
    let is_needed = exceeds(requested.max(1))
        && has_no_jobs(JobState::ToDo)
        && has_no_jobs(JobState::Pending)
        && exceeds(max_replication_factor(tree).max(max_group_replication_factor(tree)));
    // A job that is bound to fail would be created again in each round.
    available
        .last()
        .copied()
        .filter(|server| is_needed && can_be_cleaned(tree, server))
}

/// Returns the largest replication factor of all collection groups.
fn max_group_replication_factor(tree: &Tree) -> u64 {
    let groups = tree.database_entries("/arango/Plan/CollectionGroups");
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

    #[test]
    fn c7_4_the_last_server_is_cleaned_out_when_the_target_is_lower_and_no_job_runs() {
        let base = json!({"arango": {
            "Plan": {"DBServers": {"A": "none", "B": "none", "C": "none"},
                "Databases": {"d": {}}, "Collections": {"d": {"7": {"replicationFactor": 1}}}},
            "Target": {"NumberOfDBServers": 2, "CleanedServers": [], "ToBeCleanedServers": [],
                "FailedServers": {}, "ToDo": {}, "Pending": {}},
        }});
        let goes = |pointer: &str, value: Json| {
            let mut tree = base.clone();
            *tree.pointer_mut(&format!("/arango{pointer}")).unwrap() = value;
            server_to_remove(&Tree::from(tree)).map(str::to_owned)
        };
        assert_eq!(goes("/Target/NumberOfDBServers", json!(2)).as_deref(), Some("C"));
        assert_eq!(goes("/Target/CleanedServers", json!(["B"])), None);
        assert_eq!(goes("/Target/FailedServers", json!({"C": []})), None);
        assert_eq!(goes("/Target/NumberOfDBServers", json!(3)), None);
        assert_eq!(goes("/Target/NumberOfDBServers", json!(null)), None);
        assert_eq!(goes("/Target/NumberOfDBServers", json!("2")), None);
        assert_eq!(goes("/Target/ToDo", json!({"1": {}})), None);
        assert_eq!(goes("/Target/Pending", json!({"1": {}})), None);
        let three = json!({"replicationFactor": 3});
        assert_eq!(goes("/Plan/Collections/d/7", three), None);
    }

    #[test]
    fn c7_4_a_server_stays_if_no_other_can_take_its_shards() {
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
