//! Failover of a DB-server: the `failedServer` job, and its subjobs `failedLeader` and `failedFollower` for shards with
//! replication version 1.
//!
//! `failedServer` locks the server, creates the subjobs and waits for them. `failedLeader` plans another leader, and
//! waits until Current shows it. `failedFollower` plans a new follower and finishes in the same step.

use std::time::SystemTime;

use agencysh_model::timestamp::timestamp;
use agencysh_model::{HealthStatus, Job, JobKind, JobState, Shard, paths, server_id};
use rand::rngs::StdRng;
use serde::Deserialize;
use serde_json::json;

use super::eligibility::{choose_random, prototype_shards};
use super::followers::SATELLITE;
use super::runner::JobStart;
use super::{EarlyExit, JobContext, Lock, ShardParameters, StepResult};

/// Maximum age of a `failedLeader` or `failedFollower` job.
const SHARD_JOB_TIMEOUT_SECONDS: u64 = 77 * 60;

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct FailedServer {
    server: String,
    failed_leader_adds_follower: bool,
    not_before: Option<String>,
}

/// Executes a step of `failedServer`. It finishes when all subjobs have ended, whether or not they succeeded.
pub(super) fn step(context: &JobContext<'_>) -> StepResult {
    let parameters: FailedServer = context.job.parameters()?;
    if context.job.state == JobState::ToDo {
        return start(context, &parameters);
    }
    if context.has_open_subjobs() {
        return Err(EarlyExit::Wait);
    }
    Ok(vec![context.finish()])
}

/// Starts `failedServer`. If other jobs hold the server's lock, it only aborts those that move shards or leaderships.
fn start(context: &JobContext<'_>, parameters: &FailedServer) -> StepResult {
    let JobContext { job, tree, .. } = *context;
    let server = &*parameters.server;
    if !tree.server(server).is_failed() {
        return Err("the status of the server is not FAILED".into());
    }

    let lock = tree.server(server).lock();
    if lock != Lock::Free {
        // The failover starts in a later round, once the lock is free.
        let holders = lock.holders().iter().filter_map(|id| Job::find_open(tree, id));
        let abortable = holders.filter(|job| {
            matches!(
                job.kind(),
                Some(JobKind::MoveShard | JobKind::CleanOutServer | JobKind::ResignLeadership)
            )
        });
        let reason = "the server has failed";
        return Ok(abortable.flat_map(|job| context.abort_other(&job, reason)).collect());
    }

    log_info!("starting the failover of a server server={server:?} job={:?}", job.id);
    let mut started = create_subjobs(context, parameters)
        .transaction
        .lock_server(server, &job.id)
        .when_equal(paths::health_status(server), HealthStatus::Failed);

    // A new reboot id makes the cluster treat the server as restarted, even if it was only unreachable.
    let reboot_id = paths::reboot_id(server);
    if tree.has(&reboot_id) {
        started = started.increment(reboot_id).increment(paths::CURRENT_VERSION);
    }
    Ok(vec![started])
}

/// Prepares the start of `failedServer`, with a subjob for each shard in which the server can be replaced.
fn create_subjobs<'a>(context: &JobContext<'a>, parameters: &FailedServer) -> JobStart<'a> {
    let JobContext { job, tree, .. } = *context;
    let server = &*parameters.server;
    let no_delay = timestamp(SystemTime::UNIX_EPOCH);
    let not_before = parameters.not_before.as_ref().unwrap_or(&no_delay);
    let mut start = JobStart::new(context);
    for shard in prototype_shards(tree) {
        let Some(index) = shard.servers.iter().position(|id| server_id(id) == server) else {
            continue;
        };
        let Some(factor) = shard.collection.replication_factor() else {
            continue;
        };

        // With a factor of 1, no other server has the data. A satellite collection is on all servers already, so only
        // its leader is replaced.
        let is_leader = index == 0;
        let mut subjob = json!({ "fromServer": server });
        let kind = if is_leader && (factor > 1 || factor == SATELLITE) {
            subjob["addsFollower"] = json!(parameters.failed_leader_adds_follower);
            JobKind::FailedLeader
        } else if !is_leader && factor > 1 {
            subjob["notBefore"] = json!(not_before);
            JobKind::FailedFollower
        } else {
            continue;
        };
        log_info!("created a {kind} job shard={:?} job={:?}", shard.name, job.id);
        start.add_shard_subjob(kind, &shard, subjob);
    }

    start
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct FailedLeader {
    #[serde(flatten)]
    shard: ShardParameters,
    from_server: String,
    adds_follower: bool,
    to_server: Option<String>,
}

fn is_too_old(context: &JobContext<'_>) -> bool {
    context.is_older_than("timeCreated", SHARD_JOB_TIMEOUT_SECONDS)
}

/// Executes a step of `failedLeader`.
pub(super) fn replace_leader(context: &JobContext<'_>, random: &mut StdRng) -> StepResult {
    let parameters: FailedLeader = context.job.parameters()?;
    if is_too_old(context) {
        return Err("timeout after 77 minutes".into());
    }

    let shard = parameters.shard.find(context.tree)?;
    if context.job.state == JobState::ToDo {
        return start_replacement(context, &parameters, &shard, random);
    }

    let new_leader = parameters
        .to_server
        .as_deref()
        .ok_or("unreadable: missing field `toServer`")?;
    let has_taken_over = shard
        .group()
        .shards()
        .iter()
        .all(|shard| shard.reported().first() == Some(&new_leader));

    if has_taken_over {
        Ok(vec![context.finish()])
    } else if context.tree.server(new_leader).is_failed() {
        // Failing the job releases the shard for the failover of the new leader.
        Err("the new leader has failed".into())
    } else {
        Err(EarlyExit::Wait)
    }
}

/// Starts `failedLeader`: plans one of the possible successors as the leader of the shard and of the shards that are
/// distributed like it. A `moveShard` job that holds the shard's lock is aborted first.
fn start_replacement(
    context: &JobContext<'_>,
    parameters: &FailedLeader,
    shard: &Shard<'_>,
    random: &mut StdRng,
) -> StepResult {
    let JobContext { job, tree, now } = *context;
    let from = &*parameters.from_server;
    check_leader_needs_replacement(context, shard, from)?;

    if let Lock::Exclusive(holder) = shard.lock()
        && let Some(holder) = Job::find_open(tree, holder)
        && holder.kind() == Some(JobKind::MoveShard)
    {
        return Ok(context.abort_other(&holder, "the server has failed"));
    }
    context.wait_for_shard(shard)?;

    let group = shard.group();
    let new_leader = choose_random(group.successors().into_iter(), random).ok_or(EarlyExit::Wait)?;
    let mut planned = vec![new_leader];
    planned.extend(shard.servers.iter().skip(1).filter(|server| **server != new_leader));
    // The failed leader stays planned, as the last follower.
    planned.push(from);

    // `planned` includes the failed leader, so a list as long as the factor is still one working replica short. Without
    // a factor, no follower is added.
    let replication_factor = shard.collection.replication_factor().unwrap_or(0);
    if parameters.adds_follower && planned.len() as u64 <= replication_factor {
        planned.extend(choose_random(group.new_followers(), random));
    }

    log_info!(
        "replacing a failed leader shard={:?} job={:?} leader={new_leader:?}",
        shard.name,
        job.id
    );
    // Current must be unchanged: a leader that is only cut off from the supervision may still drop followers
    let started = job
        .start(now, json!({ "toServer": new_leader }))
        .lock_shard(shard.name, &job.id)
        .when_reported_as_now(&group)
        .plan_servers(&group, &planned);
    Ok(vec![started])
}

/// Ends a `failedLeader` job if the server `from` no longer leads the shard, or has recovered.
fn check_leader_needs_replacement(context: &JobContext<'_>, shard: &Shard<'_>, from: &str) -> Result<(), EarlyExit> {
    if shard.servers.first().is_none_or(|leader| server_id(leader) != from) {
        return Err(EarlyExit::Finish("another server is the leader"));
    }
    if context.tree.server(from).is_good() {
        return Err("the server is GOOD again".into());
    }
    Ok(())
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct FailedFollower {
    #[serde(flatten)]
    shard: ShardParameters,
    from_server: String,
    not_before: String,
}

/// Executes a step of `failedFollower`.
pub(super) fn replace_follower(context: &JobContext<'_>, random: &mut StdRng) -> StepResult {
    let JobContext { job, tree, .. } = *context;
    let parameters: FailedFollower = job.parameters()?;
    let from = &*parameters.from_server;
    let mut shard = parameters.shard.find(tree)?;

    let index = shard.servers.iter().position(|server| server_id(server) == from);
    let index = index.ok_or(EarlyExit::Finish("the server has no replica"))?;
    if index == 0 {
        return Err("the server is the leader of the shard".into());
    }
    if tree.server(from).is_good() {
        return Err("the server is GOOD again".into());
    }
    if is_too_old(context) {
        return Err("timeout after 77 minutes".into());
    }

    context.wait_until(&parameters.not_before)?;
    context.wait_for_shard(&shard)?;

    let group = shard.group();
    // It is left to an `addFollower` job to wait for a free server.
    let new = choose_random(group.new_followers(), random).ok_or("No server available.")?;
    log_info!(
        "replacing a failed follower shard={:?} job={:?} follower={new:?}",
        shard.name,
        job.id
    );

    // The failed follower stays planned, as the last one, until its replacement is in sync.
    shard.servers[index] = new;
    shard.servers.push(from);

    // This job is never pending, so what a start would record is added to its final entry.
    let mut entry = context.entry();
    entry["timeStarted"] = json!(timestamp(context.now));
    entry["toServer"] = json!(new);
    let job = &Job::read(job.state, &job.id, &entry.into());
    let finished = JobContext { job, ..*context }.finish().when_reported_as_now(&group);
    Ok(vec![finished.plan_servers(&group, &shard.servers)])
}
