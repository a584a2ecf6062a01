//! `moveShard`: moves a shard from one server to another.
//!
//! This file has the parameters and checks that both replication versions share, and the move for version 2. There a
//! shard belongs to a replicated log, so the job only changes the Target of that log and waits until the log
//! supervision has carried it out. The steps for version 1 are in `move_shard_replication1`.

use agencysh_model::{HealthStatus, JobKind, JobState, LogTarget, ParticipantFlags, Transaction, Tree, paths};
use serde::Deserialize;
use serde_json::json;

use super::{
    EarlyExit, JobContext, Lock, ShardParameters, StepResult, finish_and_return_leadership, move_shard_replication1,
    read_target, wait_for_convergence,
};

/// Parameters of the job.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct MoveShard {
    #[serde(flatten)]
    pub(super) shard: ShardParameters,
    pub(super) from_server: String,
    pub(super) to_server: String,
    /// True if `from_server` is the leader.
    pub(super) is_leader: bool,
    remains_follower: Option<bool>,
    /// True if the leadership returns after a restart of `from_server`.
    #[serde(default)]
    try_undo: bool,
    /// The version of the log's Target that contains the move. Set when the job starts; replication version 2 only.
    expected_target_version: Option<u64>,
}

impl MoveShard {
    /// Returns whether `from_server` keeps its replica. By default, a leader does, and a follower does not.
    pub(super) fn remains_follower(&self) -> bool {
        self.remains_follower.unwrap_or(self.is_leader)
    }
}

/// Starts, advances or aborts the job.
pub(super) fn step(context: &JobContext<'_>) -> StepResult {
    let JobContext { job, tree, .. } = *context;
    let parameters: MoveShard = job.parameters()?;
    if job.abort_requested() {
        return Ok(abort(context, "aborted on request"));
    }

    let database = &*parameters.shard.database;
    if job.state == JobState::ToDo {
        check_start(tree, &parameters)?;
    }

    if !tree.uses_replication2(database) {
        return match job.state {
            JobState::ToDo => move_shard_replication1::start(context, &parameters),
            _ => move_shard_replication1::advance(context, &parameters),
        };
    }

    step_replication2(context, &parameters)
}

/// Writes the move to the Target of the shard's log if the job is in `ToDo`. Otherwise finishes the job as soon as the
/// log has converged to that Target.
fn step_replication2(context: &JobContext<'_>, parameters: &MoveShard) -> StepResult {
    let JobContext { job, tree, now } = *context;
    let database = &*parameters.shard.database;
    let mut shards = tree.shard_logs(database, &parameters.shard.collection).into_iter();
    let (_, log) = shards
        .find(|(shard, _)| *shard == parameters.shard.shard)
        .ok_or("the shard does not exist")?;
    let log = log.to_string();
    let target = read_target(tree, database, &log)?;

    if job.state == JobState::ToDo {
        let changed = target_after_move(&target, parameters)?;
        let started = job
            .start(now, json!({ "expectedTargetVersion": changed.version }))
            .lock_shard(&parameters.shard.shard, &job.id)
            .lock_server_shared(&parameters.to_server, &job.id);
        return Ok(vec![started.change_log_target(database, &target, &changed)]);
    }

    wait_for_convergence(tree, database, &log, parameters.expected_target_version)?;
    let from_server_has_replica = target.participants.contains_key(&*parameters.from_server);
    Ok(vec![finish_move(context, parameters, from_server_has_replica)])
}

/// Finishes the job. If requested, the leadership returns to the old leader after a restart, provided that server
/// still has a replica.
pub(super) fn finish_move(
    context: &JobContext<'_>,
    parameters: &MoveShard,
    from_server_has_replica: bool,
) -> Transaction {
    let returns_leadership = parameters.try_undo && parameters.is_leader && from_server_has_replica;
    if !returns_leadership {
        return context.finish();
    }

    let shard = &parameters.shard.shard;
    let from = &parameters.from_server;
    finish_and_return_leadership(context, shard, from, JobKind::MoveShard, context.entry())
}

/// Fails the job. With replication version 1, this also reverts the Plan if possible; the Target of a log stays as the
/// job has left it.
pub(super) fn abort(context: &JobContext<'_>, reason: &str) -> Vec<Transaction> {
    let mut failed = context.fail(reason);
    if context.job.state == JobState::Pending
        && let Ok(parameters) = context.job.parameters::<MoveShard>()
    {
        failed = move_shard_replication1::revert(failed, context, &parameters);
    }
    vec![failed]
}

/// Checks whether the job can start. It waits for blockers that may pass, such as a lock or a `BAD` server, and fails
/// for the others.
fn check_start(tree: &Tree, parameters: &MoveShard) -> Result<(), EarlyExit> {
    let to = tree.server(&parameters.to_server);
    let status = to.status();
    let shard_lock = tree.node(paths::SHARD_LOCKS).child(&*parameters.shard.shard);

    if parameters.from_server == parameters.to_server {
        // ArangoDB leaves such a job in `ToDo`, where it can be cancelled.
        Err(EarlyExit::Wait)
    } else if !to.is_planned() {
        Err("the new server is not in the Plan".into())
    } else if Lock::read(&shard_lock) != Lock::Free || matches!(to.lock(), Lock::Exclusive(_)) {
        Err(EarlyExit::Wait)
    } else if status == Some(HealthStatus::Failed) || to.is_listed_as_failed() {
        Err("the new server has failed".into())
    } else if to.is_cleaned() {
        Err("the new server has been cleaned out".into())
    } else if status != Some(HealthStatus::Good) {
        Err(EarlyExit::Wait)
    } else {
        Ok(())
    }
}

/// Replaces one server by another in a Target.
fn target_after_move(target: &LogTarget, parameters: &MoveShard) -> Result<LogTarget, EarlyExit> {
    let from = &*parameters.from_server;
    let to = &*parameters.to_server;
    let mut changed = target.with_next_version();

    let old_has_replica = target.participants.contains_key(from);
    if target.participants.contains_key(to) {
        // Between two participants, only the leadership can move.
        if !old_has_replica || !parameters.is_leader {
            return Err("the new server already has a replica".into());
        }
    } else if old_has_replica {
        changed.participants.remove(from);
        changed.participants.insert(to.into(), ParticipantFlags::default());
    } else {
        return Err("the old server has no replica".into());
    }

    if parameters.is_leader || target.leader.as_deref() == Some(from) {
        changed.leader = Some(to.into());
    }
    Ok(changed)
}
