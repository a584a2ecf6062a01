//! Follows jobs of the supervision until they end.

use std::time::Duration;

use agencysh_client::{AgencyClient, ChangeSubscription, Mirror};
use agencysh_model::{Job, JobState, Scope, Tree};
use agencysh_natives::NativeResult;

use super::CommandContext;

/// Maximum time between two polls of the jobs. A change in the agency ends the wait earlier.
const POLL_INTERVAL: Duration = Duration::from_secs(5);

/// How a job has ended.
pub(super) enum JobEnd {
    Finished,
    /// The job has failed or disappeared, for this reason.
    Failed(String),
    /// The job stays queued because there is no supervision. The user has already been told.
    NotRun,
}

/// The jobs of an agency, as they change.
pub(super) struct JobWatch<'a> {
    client: &'a AgencyClient,
    changes: ChangeSubscription,
    mirror: Mirror,
}

impl<'a> JobWatch<'a> {
    pub(super) fn new(client: &'a AgencyClient) -> Self {
        Self {
            client,
            changes: client.subscribe(&["Target"]),
            mirror: Mirror::default(),
        }
    }

    /// A tree with all jobs.
    pub(super) fn read(&mut self) -> NativeResult<Tree> {
        let jobs = Scope::of(JobState::ALL.map(JobState::path));
        Ok(self.mirror.read(self.client, &jobs)?)
    }

    pub(super) fn wait(&mut self) -> NativeResult<()> {
        self.changes.wait(POLL_INTERVAL)?;
        Ok(())
    }
}

/// Returns how a job has ended; `None` while it is queued or running.
pub(super) fn job_end(jobs: &Tree, id: &str) -> Option<JobEnd> {
    let Some(job) = JobState::ALL.into_iter().find_map(|state| Job::find(jobs, state, id)) else {
        return Some(JobEnd::Failed("it has been removed".to_owned()));
    };
    match job.state {
        JobState::ToDo | JobState::Pending => None,
        JobState::Finished => Some(JobEnd::Finished),
        JobState::Failed => Some(JobEnd::Failed(
            job.string("reason").unwrap_or("no reason given").to_owned(),
        )),
    }
}

/// Returns whether the agency runs a supervision. Without one, waiting for a job is pointless.
pub(super) fn has_supervision(client: &AgencyClient) -> NativeResult<bool> {
    // An agent that does not report the setting is assumed to have one.
    Ok(client.config(None)?["configuration"]["supervision"] != false)
}

/// Tells the user what an interrupt or an error leaves behind.
pub(super) fn note_if_stopped<T>(context: &CommandContext<'_>, result: NativeResult<T>) -> NativeResult<T> {
    result.inspect_err(|_| context.note("stopped; jobs that exist continue, and the same command resumes"))
}

/// Shows the progress of a job and its parts until it ends.
pub(super) fn follow(context: &CommandContext<'_>, client: &AgencyClient, id: &str) -> NativeResult<JobEnd> {
    if !has_supervision(client)? {
        context.note(format!(
            "job {id} does not run: the supervision of this agency is disabled"
        ));
        return Ok(JobEnd::NotRun);
    }

    note_if_stopped(context, wait_for_end(context, client, id))
}

/// Waits until a job ends, and prints its state whenever that changes.
fn wait_for_end(context: &CommandContext<'_>, client: &AgencyClient, id: &str) -> NativeResult<JobEnd> {
    let mut watch = JobWatch::new(client);
    let mut last_line = String::new();
    loop {
        let jobs = watch.read()?;
        if let Some(end) = job_end(&jobs, id) {
            return Ok(end);
        }

        let line = describe(&jobs, id);
        if line != last_line {
            context.note(&line);
            last_line = line;
        }
        watch.wait()?;
    }
}

/// Such as `job 7 is running: 3 of 8 parts finished`.
fn describe(jobs: &Tree, id: &str) -> String {
    if Job::find(jobs, JobState::ToDo, id).is_some() {
        return format!("job {id} is queued");
    }

    // The parts of a job are the jobs that have it as their parent. They are counted by state.
    let parts = JobState::ALL.map(|state| Job::all(jobs, state).filter(|job| job.parent() == Some(id)).count());
    let [_, _, finished, failed] = parts;
    let total: usize = parts.iter().sum();

    if total == 0 {
        format!("job {id} is running")
    } else if failed == 0 {
        format!("job {id} is running: {finished} of {total} parts finished")
    } else {
        format!("job {id} is running: {finished} of {total} parts finished, {failed} failed")
    }
}
