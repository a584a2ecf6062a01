//! Jobs that the supervision runs on an operator's behalf.

use serde_json::{Map, Value as Json, json};

use super::{Decision, refuse, see_doctor};
use crate::timestamp::timestamp;
use crate::words::word;
use crate::{Advice, Job, JobKind, JobState, Refusal, Snapshot, Step, advice, paths};

/// The `creator` of jobs that these commands create.
pub(super) const CREATOR: &str = "agencysh";

/// The command that shows a job, and why it waits.
pub fn show_command(id: &str) -> Advice {
    Advice::inspection(format!("jobs {}", word(id)))
}

/// The refusal to change a server or shard on which the job `id` is working.
pub(super) fn busy(id: &str, subject: &str) -> Refusal {
    Refusal::WrongState(advice![
        format!("job {id} is working on {subject}; wait for it to finish: "),
        show_command(id)
    ])
}

/// The refusal of a step that has to wait `until` the supervision has done something. That is final in maintenance.
pub(super) fn postponed(snapshot: &Snapshot, action: String, until: String) -> Refusal {
    if snapshot.tree.maintenance(snapshot.now).is_active() {
        return Refusal::WrongState(advice![
            format!("cannot {action} until {until}, and the supervision is in maintenance: "),
            Advice::command("maintenance off")
        ]);
    }
    Refusal::NotYet { until, action }
}

/// Takes back the preconditions that the work of others on other collections and jobs would break.
///
/// The supervision checks these again before it starts a job: it searches the Plan for the shards concerned, waits for
/// the locks of other jobs, and fails a job that has become impossible (cluster-model.md §7.4). So two clients that ask
/// for the same job at the same moment may both queue it, and the second one then fails or finds nothing to do. What
/// it does not check is [whether the jobs of two servers collide](JobKind::vacates_server).
pub(super) fn leave_to_supervision(snapshot: &Snapshot) {
    for path in [
        paths::PLAN_VERSION,
        paths::TODO_JOBS,
        paths::PENDING_JOBS,
        paths::SERVER_LOCKS,
        paths::TO_BE_CLEANED_SERVERS,
    ] {
        snapshot.tree.forget_reads(path);
    }
}

/// Adds the creation of a job to a step; `parameters` are the attributes that belong to its type.
///
/// Without a [reserved id](Snapshot::reserved_id), the job takes the value of `Sync/LatestID`, which the step raises.
/// Since reading it makes it a precondition, no other client can take the same id.
pub(super) fn create<'a>(
    snapshot: &Snapshot,
    step: Step,
    kind: JobKind,
    parameters: impl IntoIterator<Item = (&'a str, Json)>,
) -> Decision {
    let tree = &snapshot.tree;
    let counter = tree.node(paths::LATEST_ID);
    let Some(id) = snapshot
        .reserved_id
        .or_else(|| counter.number())
        .map(|id| id.to_string())
    else {
        refuse!([
            "Sync/LatestID is not a number, so the job cannot get an id",
            see_doctor()
        ]);
    };
    if JobState::ALL
        .iter()
        .any(|state| tree.node(state.path()).child(&id).exists())
    {
        refuse!([
            format!("Sync/LatestID is {id}, the id of an existing job; raise it with `"),
            Advice::command(format!("cas Sync/LatestID {id} NEW")),
            "`"
        ]);
    }

    let Some(now) = snapshot.now else {
        refuse!("the time of the cluster is unknown, and a job needs it; try again");
    };

    let mut job = Map::new();
    job.insert("type".to_owned(), json!(kind));
    job.extend(parameters.into_iter().map(|(key, value)| (key.to_owned(), value)));
    job.insert("jobId".to_owned(), json!(id));
    job.insert("creator".to_owned(), json!(CREATOR));
    job.insert("timeCreated".to_owned(), json!(timestamp(now)));

    let mut step = step.set(&tree.node(JobState::ToDo.path()).child(&id), Json::Object(job));
    if snapshot.reserved_id.is_none() {
        step = step.raise(&counter);
    }
    if tree.without_recording().maintenance(snapshot.now).is_active() {
        step = step.warn("the supervision is in maintenance, and starts the job only after that has ended");
    }
    step.job = Some(id);
    Ok(step.irreversible("the supervision starts the job by itself"))
}

/// A step without edits that refers to an existing job, so that a command can be resumed.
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
        return Err(Refusal::UnknownName(advice![
            format!("job {id} is neither queued nor running; `"),
            Advice::inspection("jobs"),
            "` lists all"
        ]));
    };

    if !job.kind().is_some_and(JobKind::is_cancellable) {
        refuse!(
            "job {id} is a {} job; only moveShard and cleanOutServer can be aborted",
            job.type_name()
        );
    }

    let flag = snapshot.tree.node(job.path()).at("abort");
    let step = Step::new("abort", format!("job {id}")).set(&flag, true);
    Ok(resume(step, &job).irreversible("the supervision aborts the job at once"))
}
