//! `reconfigureReplicatedLog`: changes the Target of a log and waits until the log has converged.

use agencysh_model::{JobKind, JobState, LogTarget, ServerId, Tree, is_valid_key, paths};
use serde::Deserialize;
use serde_json::json;

use super::{EarlyExit, JobContext, StepResult, finish_and_return_leadership};

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct ReconfigureLog {
    database: String,
    log_id: u64,
    operations: Vec<LogOperation>,
    undo_set_leader: Option<UndoSetLeader>,
    /// The version of the Target that contains the operations. Set when the job starts.
    expected_version: Option<u64>,
    /// The leader at the start of the job, if `undoSetLeader` is true.
    former_leader: Option<ServerId>,
}

/// The server to which the leadership returns after its restart.
#[derive(Debug, Deserialize)]
#[serde(untagged)]
enum UndoSetLeader {
    /// If true, the leadership returns to the server that led when the job started.
    FormerLeader(bool),
    Server(ServerId),
}

#[derive(Debug, Deserialize)]
struct LogOperation {
    operation: OperationKind,
    participant: ServerId,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum OperationKind {
    SetLeader,
    AddParticipant,
    RemoveParticipant,
}

/// Starts the job, or finishes it once the log has converged. With `undoSetLeader`, finishing also adds an entry to
/// `Target/ReturnLeadership`.
pub(super) fn step(context: &JobContext<'_>) -> StepResult {
    let parameters: ReconfigureLog = context.job.parameters()?;
    let tree = context.tree;
    let database = &*parameters.database;
    let id = parameters.log_id.to_string();
    let target = read_target(tree, database, &id)?;

    if context.job.state == JobState::ToDo {
        return start(context, &parameters, &target);
    }

    wait_for_convergence(tree, database, &id, parameters.expected_version)?;
    let leader = match parameters.undo_set_leader {
        Some(UndoSetLeader::Server(leader)) => Some(leader),
        Some(UndoSetLeader::FormerLeader(true)) => parameters.former_leader,
        _ => None,
    };
    let Some(leader) = leader else {
        return Ok(vec![context.finish()]);
    };

    let reverse = json!({ "database": database, "server": leader });
    let kind = JobKind::ReconfigureReplicatedLog;
    Ok(vec![finish_and_return_leadership(context, &id, &leader, kind, reverse)])
}

/// Applies all operations in one new version of the Target, and stores in the job what `step` needs to finish it.
fn start(context: &JobContext<'_>, parameters: &ReconfigureLog, target: &LogTarget) -> StepResult {
    let mut changed = target.with_next_version();
    for LogOperation { operation, participant } in &parameters.operations {
        if !is_valid_key(participant) {
            return Err("`participant` is empty or has a slash".into());
        }
        match operation {
            OperationKind::SetLeader => changed.leader = Some(participant.clone()),
            OperationKind::AddParticipant => {
                changed.participants.entry(participant.clone()).or_default();
            }
            OperationKind::RemoveParticipant => changed.remove_participant(participant),
        }
    }

    let mut added = json!({ "expectedVersion": changed.version });
    if let Some(UndoSetLeader::FormerLeader(true)) = parameters.undo_set_leader {
        let leader = target.leader.as_deref();
        if let Some(leader) = leader.or_else(|| context.tree.planned_leader(&parameters.database, target.id)) {
            added["formerLeader"] = json!(leader);
        }
    }

    let started = context.job.start(context.now, added);
    Ok(vec![started.change_log_target(&parameters.database, target, &changed)])
}

/// Reads the Target of a log. While the Target is unreadable, jobs wait, and the log supervision reports the problem.
pub(super) fn read_target(tree: &Tree, database: &str, id: &str) -> Result<LogTarget, EarlyExit> {
    let path = paths::target_log(database, id);
    if !tree.has(&path) {
        return Err("the log does not exist".into());
    }

    let target = tree.read(&path).ok().flatten();
    target
        .filter(|target: &LogTarget| target.id.to_string() == id)
        .ok_or(EarlyExit::Wait)
}

/// Waits until a log has converged to a version of its Target, or to a newer one.
pub(super) fn wait_for_convergence(
    tree: &Tree,
    database: &str,
    id: &str,
    expected_version: Option<u64>,
) -> Result<(), EarlyExit> {
    let expected = expected_version.ok_or("unreadable: the expected version is missing")?;
    let converged = tree.target_version(&paths::current_log(database, id));
    if converged.is_some_and(|version| version >= expected) {
        Ok(())
    } else {
        Err(EarlyExit::Wait)
    }
}
