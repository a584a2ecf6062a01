//! Jobs that the supervision does on an operator's behalf.

use agencysh_model::timestamp::timestamp;
use agencysh_model::{Job, JobState, Snapshot};
use serde_json::{Value as Json, json};

use super::{Decision, refuse};
use crate::{Refusal, Step};

/// The `creator` of jobs that these commands create.
pub(super) const CREATOR: &str = "agencysh";

/// Adds the creation of a job to a step.
pub(super) fn create(snapshot: &Snapshot, step: Step, mut job: Json) -> Decision {
    let tree = &snapshot.tree;
    let counter = tree.node("Sync/LatestID");
    let Some(id) = counter.number().map(|id| id.to_string()) else {
        refuse!("Sync/LatestID is not a number, so that the job can get no id; see `agencysh doctor`");
    };
    if JobState::ALL
        .iter()
        .any(|state| tree.node(state.path()).child(&id).exists())
    {
        refuse!(
            "Sync/LatestID is {id}, the id of an existing job; raise it with `agencysh cas Sync/LatestID {id} NEW`"
        );
    }

    job["jobId"] = json!(id);
    job["creator"] = json!(CREATOR);
    job["timeCreated"] = json!(snapshot.now.map(timestamp));
    let mut step = step
        .set(&tree.node(JobState::ToDo.path()).child(&id), job)
        .raise(&counter);
    if tree.maintenance(snapshot.now).is_active() {
        step = step.warn("the supervision is in maintenance, and starts the job only after that has ended");
    }
    step.job = Some(id);
    Ok(step.irreversible("the supervision starts the job at once"))
}

/// The step without edits for a job that exists already, so that a command can be resumed.
pub(super) fn resume(mut step: Step, job: &Job) -> Step {
    step.job = Some(job.id.clone());
    step
}

/// Asks the supervision to abort a move or a clean-out.
///
/// # Errors
/// The job has ended, or is of another type.
pub fn abort(snapshot: &Snapshot, id: &str) -> Decision {
    let Some(job) = Job::find_open(&snapshot.tree, id) else {
        return Err(Refusal::UnknownName(format!(
            "job {id} is neither queued nor running; `agencysh jobs` lists all"
        )));
    };
    if !matches!(job.kind(), "moveShard" | "cleanOutServer") {
        refuse!(
            "job {id} is a {} job; only moveShard and cleanOutServer can be aborted",
            job.kind()
        );
    }

    let flag = snapshot.tree.node(job.path()).at("abort");
    let step = Step::new("abort", format!("job {id}")).set(&flag, true);
    Ok(resume(step, &job).irreversible("the supervision aborts the job at once"))
}
