//! The jobs of the supervision, with short names.

use std::cmp::Reverse;

use agencysh_model::timestamp::parse_timestamp;
use agencysh_model::words::{collection_of_job, plain};
use agencysh_model::{Job, JobState, Snapshot, Tree, child_str};
use agencysh_store::Value;

use super::JobSummary;
use crate::cache::{CachedSnapshot, watched};
use crate::waiting::{stopped_by, why_waiting};

/// Only the [`Overview::jobs`](super::Overview::jobs), without the cost of a diagnosis.
pub fn job_summaries(snapshot: &Snapshot) -> Vec<JobSummary> {
    let unreadable = Job::all_open(&snapshot.tree).find(Job::blocks_all_jobs);

    let watched = watched(snapshot);
    let cached = CachedSnapshot::new(&watched);

    let mut summaries = Vec::new();
    for state in [JobState::ToDo, JobState::Pending, JobState::Failed, JobState::Finished] {
        let first = summaries.len();
        summaries.extend(Job::all(&snapshot.tree, state).map(|job| summary(&cached, &job, unreadable.as_ref())));
        // Within a state, the newest job comes first. Among jobs of the same second, the length puts 99 before 100.
        summaries[first..].sort_by_key(|job: &JobSummary| (Reverse(job.created), job.id.len()));
    }
    summaries
}

/// Summarizes a job. If an `unreadable` job stops the supervision, that is the reason why every open job waits.
fn summary(snapshot: &CachedSnapshot<'_>, job: &Job, unreadable: Option<&Job>) -> JobSummary {
    let tree = &snapshot.tree;
    let time = |key| job.string(key).and_then(parse_timestamp);
    let wait = if !JobState::OPEN.contains(&job.state) {
        None
    } else if let Some(unreadable) = unreadable {
        Some(stopped_by(unreadable))
    } else {
        Some(why_waiting(snapshot, job))
    };

    let named = ["server", "fromServer", "toServer"]
        .into_iter()
        .filter_map(|key| job.string(key));
    let mut servers: Vec<String> = named
        .chain(operations(job).map(|(_, id)| id))
        .map(str::to_owned)
        .collect();
    servers.dedup();

    JobSummary {
        id: job.id.clone(),
        state: job.state.to_string(),
        kind: job.type_name().to_owned(),
        subject: subject(tree, job),
        parent: job.parent().map(str::to_owned),
        servers,
        collection: collection_of_job(tree, job),
        created: time("timeCreated"),
        started: time("timeStarted"),
        finished: time("timeFinished"),
        next_step: wait.as_ref().and_then(|wait| wait.next_step.clone()),
        waiting: wait.map(|wait| wait.reason),
        reason: job
            .string("reason")
            .filter(|reason| !reason.is_empty())
            .map(str::to_owned),
    }
}

/// The operations of a `reconfigureReplicatedLog` job, each with its participant.
fn operations(job: &Job) -> impl Iterator<Item = (&str, &str)> {
    let operations = job
        .get("operations")
        .and_then(Value::as_array)
        .unwrap_or_default()
        .iter();
    operations.filter_map(|entry| child_str(entry, "operation").zip(child_str(entry, "participant")))
}

/// What a job works on, such as `shop/orders s12 from DBServer0001 to DBServer0002`.
fn subject(tree: &Tree, job: &Job) -> String {
    let mut words: Vec<String> = collection_of_job(tree, job).into_iter().collect();
    words.extend(job.string("shard").map(str::to_owned));
    if let Some(id) = job.get("logId") {
        words.push(format!("log {}/{}", plain(job.get("database")), plain(Some(id))));
    }

    for (key, preposition) in [("server", ""), ("fromServer", "from "), ("toServer", "to ")] {
        if let Some(id) = job.string(key) {
            words.push(format!("{preposition}{}", tree.server(id).name()));
        }
    }
    words.extend(operations(job).map(|(kind, id)| format!("{kind} {}", tree.server(id).name())));
    words.join(" ")
}
