//! Failover of a DB-server: `failedServer`, and `failedLeader` and `failedFollower` for its shards with replication
//! version 1.

use agencysh_model::{HealthStatus, Job, JobState, paths};
use agencysh_model::{Shard, server_id};
use rand::rngs::StdRng;
use serde::Deserialize;
use serde_json::json;

use super::eligibility::{choose_random, prototype_shards};
use super::runner::JobStart;
use super::{EarlyExit, JobContext, Lock, ShardParameters, StepResult};

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct FailedServer {
    server: String,
    failed_leader_adds_follower: bool,
    #[serde(default)]
    not_before: String,
}

/// Executes a step of the job.
pub(super) fn step(context: &JobContext<'_>) -> StepResult {
    let parameters: FailedServer = context.job.parameters()?;
    match context.job.state {
        JobState::ToDo => start(context, &parameters),
        _ if context.has_open_subjobs() => Err(EarlyExit::Wait),
        _ => Ok(vec![context.finish()]),
    }
}

fn start(context: &JobContext<'_>, parameters: &FailedServer) -> StepResult {
    let (job, tree, server) = (context.job, context.tree, &*parameters.server);
    if !tree.server(server).is_failed() {
        return Err("the status of the server is not FAILED".into());
    }

    let lock = tree.server(server).lock();
    if lock != Lock::Free {
        let holders = lock.holders().iter().filter_map(|id| Job::find_open(tree, id));
        let can_be_aborted = |job: &Job| matches!(job.kind(), "moveShard" | "cleanOutServer" | "resignLeadership");
        let aborted = holders.filter(can_be_aborted);
        let reason = "the server has failed";
        return Ok(aborted.flat_map(|job| context.abort_other(&job, reason)).collect());
    }

    tracing::info!(server, job = job.id, "starting the failover of a server");
    let mut start = JobStart::new(context);
    for shard in prototype_shards(tree) {
        let index = shard.servers.iter().position(|id| server_id(id) == server);
        let (kind, key, value) = match (index, shard.collection.replication_factor()) {
            (Some(0), Some(0 | 2..)) => (
                "failedLeader",
                "addsFollower",
                json!(parameters.failed_leader_adds_follower),
            ),
            (Some(1..), Some(2..)) => ("failedFollower", "notBefore", json!(parameters.not_before)),
            _ => continue,
        };
        tracing::info!(shard = shard.name, job = job.id, "created a {kind} job");
        start.add_shard_subjob(kind, &shard, json!({ "fromServer": server, key: value }));
    }
    let started = start
        .transaction
        .lock_server(server, &job.id)
        .when_equal(paths::health_status(server), HealthStatus::Failed);
    let reboot_id = paths::reboot_id(server);
    Ok(vec![if tree.has(&reboot_id) {
        started.increment(reboot_id).increment(paths::CURRENT_VERSION)
    } else {
        started
    }])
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

/// Returns whether a `failedLeader` or `failedFollower` job has reached its maximum duration of 77 minutes.
fn is_too_old(context: &JobContext<'_>) -> bool {
    context.is_older_than("timeCreated", 77 * 60)
}

/// Executes a step of the job.
pub(super) fn replace_leader(context: &JobContext<'_>, rng: &mut StdRng) -> StepResult {
    let parameters: FailedLeader = context.job.parameters()?;
    if is_too_old(context) {
        return Err("timeout after 77 minutes".into());
    }

    let shard = parameters.shard.find(context.tree)?;
    if context.job.state == JobState::ToDo {
        return start_replacement(context, &parameters, &shard, rng);
    }
    let new = parameters
        .to_server
        .as_deref()
        .ok_or("unreadable: missing field `toServer`")?;
    let is_leader = shard
        .group()
        .shards()
        .iter()
        .all(|shard| shard.reported().first() == Some(&new));
    if is_leader {
        Ok(vec![context.finish()])
    } else if context.tree.server(new).is_failed() {
        // releases the shard for the failover of that server
        Err("the new leader has failed".into())
    } else {
        Err(EarlyExit::Wait)
    }
}

fn start_replacement(
    context: &JobContext<'_>,
    parameters: &FailedLeader,
    shard: &Shard<'_>,
    rng: &mut StdRng,
) -> StepResult {
    let JobContext { job, tree, now } = *context;
    let (from, servers) = (&*parameters.from_server, &shard.servers);
    if servers.first().is_none_or(|leader| server_id(leader) != from) {
        return Err(EarlyExit::Finish("another server is the leader"));
    }
    if tree.server(from).is_good() {
        return Err("the server is GOOD again".into());
    }

    if let Lock::Exclusive(holder) = shard.lock()
        && let Some(holder) = Job::find_open(tree, holder).filter(|job| job.kind() == "moveShard")
    {
        return Ok(context.abort_other(&holder, "the server has failed"));
    }
    context.wait_for_shard(shard)?;

    let group = shard.group();
    let new = choose_random(group.successors().into_iter(), rng).ok_or(EarlyExit::Wait)?;
    let mut planned = vec![new];
    planned.extend(servers.iter().skip(1).filter(|server| **server != new));
    planned.push(from);

    let replication_factor = shard.collection.replication_factor().unwrap_or(0);
    if parameters.adds_follower && planned.len() as u64 <= replication_factor {
        planned.extend(choose_random(group.new_followers(), rng));
    }

    // A leader that is only cut off from the agency's supervision may still drop followers.
    tracing::info!(
        shard = shard.name,
        job = job.id,
        leader = new,
        "replacing a failed leader"
    );
    let started = job
        .start(now, json!({ "toServer": new }))
        .lock_shard(shard.name, &job.id)
        .when_reported_as_now(&group)
        .plan_servers(&group, &planned);
    Ok(vec![started])
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct FailedFollower {
    #[serde(flatten)]
    shard: ShardParameters,
    from_server: String,
    not_before: String,
}

/// Executes a step of the job.
pub(super) fn replace_follower(context: &JobContext<'_>, rng: &mut StdRng) -> StepResult {
    let (job, tree) = (context.job, context.tree);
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
    let new = choose_random(group.new_followers(), rng).ok_or(EarlyExit::Wait)?;
    tracing::info!(
        shard = shard.name,
        job = job.id,
        follower = new,
        "replacing a failed follower"
    );

    shard.servers[index] = new;
    Ok(vec![
        context
            .finish()
            .when_reported_as_now(&group)
            .plan_servers(&group, &shard.servers),
    ])
}
