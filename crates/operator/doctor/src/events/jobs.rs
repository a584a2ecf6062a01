//! Jobs of the supervision.
//!
//! A sub-job is reported only if it fails. The events of its parent and of the shards cover everything else.

use std::collections::{BTreeMap, HashMap};
use std::time::SystemTime;

use agencysh_model::timestamp::parse_timestamp;
use agencysh_model::words::plain;
use agencysh_model::{Job, JobKind, JobState, Tree};

use super::EventKind;
use super::entry::EntryDiff;
use super::occurrence::{Affected, Occurrence};
use super::timeline::{EventTimeline, OccurrenceId};
use crate::Severity;
use crate::checks::named_servers;

const STATE_KEYS: [(JobState, &str); 4] = [
    (JobState::ToDo, "ToDo"),
    (JobState::Pending, "Pending"),
    (JobState::Finished, "Finished"),
    (JobState::Failed, "Failed"),
];

#[derive(Debug, Default)]
pub(super) struct Jobs {
    /// The last "queued" or "started" event of each open job, by job id.
    ///
    /// If the next state follows at once, this event is withdrawn. A quick job then shows as one line, "job 7
    /// finished", instead of three.
    provisional_events: HashMap<String, OccurrenceId>,
}

/// The move of a job between `Target/ToDo`, `Pending`, `Finished` and `Failed` in one log entry.
#[derive(Default)]
struct Transition {
    from: Option<Job>,
    to: Option<Job>,
}

impl Jobs {
    /// Returns the jobs that have changed their state, or were deleted while they were open.
    pub(super) fn observe(&mut self, entry: &EntryDiff<'_>, timeline: &mut EventTimeline) -> Vec<Job> {
        let mut changed = Vec::new();
        for (id, Transition { from, to }) in transitions(entry) {
            // A job that leaves an open state without entering another was deleted, unless a copy of it is left.
            let (job, occurrence) = match (from, to) {
                (_, Some(job)) if is_reported(entry.after, &job) => {
                    let occurrence = describe_state(entry.after, &job);
                    (job, Some(occurrence))
                }
                (_, Some(job)) => (job, None),
                (Some(job), None) if !exists(entry.after, id) => {
                    let verb = "disappeared unfinished";
                    let deletion = describe(entry.before, &job, EventKind::JobFailed, Severity::Warning, verb);
                    (job, Some(deletion))
                }
                _ => continue,
            };

            if let Some(previous) = self.provisional_events.remove(id) {
                timeline.withdraw(previous);
            }
            if let Some(occurrence) = occurrence {
                // The start of a job for a whole server is always shown, because it explains the lines that follow.
                let is_provisional = match occurrence.kind {
                    EventKind::JobCreated => true,
                    EventKind::JobStarted => occurrence.affected.is_some(),
                    _ => false,
                };
                let added = timeline.add(occurrence);
                if is_provisional {
                    self.provisional_events.insert(id.to_owned(), added);
                }
            }
            changed.push(job);
        }
        changed
    }
}

/// The state changes in a log entry, by job id.
///
/// The removal of a finished or failed job is only housekeeping, and an edit in place is no change of state.
fn transitions<'a>(entry: &EntryDiff<'a>) -> BTreeMap<&'a str, Transition> {
    let mut transitions: BTreeMap<&str, Transition> = BTreeMap::new();
    for (state, key) in STATE_KEYS {
        for job in entry.children("Target", key) {
            match (job.before, job.after) {
                (Some(value), None) if JobState::OPEN.contains(&state) => {
                    transitions.entry(job.key).or_default().from = Some(Job::read(state, job.key, value));
                }
                (None, Some(value)) => {
                    transitions.entry(job.key).or_default().to = Some(Job::read(state, job.key, value));
                }
                _ => {}
            }
        }
    }
    transitions
}

fn exists(tree: &Tree, id: &str) -> bool {
    let target = tree.root().get("arango").and_then(|arango| arango.get("Target"));
    STATE_KEYS
        .iter()
        .any(|(_, key)| target.and_then(|target| target.get(key)?.get(id)).is_some())
}

fn is_sub_job(tree: &Tree, job: &Job) -> bool {
    job.parent().is_some_and(|parent| exists(tree, parent))
}

fn is_reported(tree: &Tree, job: &Job) -> bool {
    job.state == JobState::Failed || !is_sub_job(tree, job)
}

/// The id under which the work of a job is reported. For a sub-job, this is the parent's id.
pub(super) fn reported_id<'a>(tree: &Tree, job: &'a Job) -> &'a str {
    match job.parent() {
        Some(parent) if exists(tree, parent) => parent,
        _ => &job.id,
    }
}

/// The occurrence for the state that a job has entered.
fn describe_state(tree: &Tree, job: &Job) -> Occurrence {
    let (kind, severity, verb) = match job.state {
        JobState::ToDo => (EventKind::JobCreated, Severity::Notice, "queued"),
        JobState::Pending => (EventKind::JobStarted, Severity::Notice, "started"),
        JobState::Finished => (EventKind::JobFinished, Severity::Notice, "finished"),
        JobState::Failed => (EventKind::JobFailed, Severity::Warning, "failed"),
    };
    let mut occurrence = describe(tree, job, kind, severity, verb);

    if job.state == JobState::Failed {
        let reason = job.string("reason").filter(|reason| !reason.is_empty());
        let mut reason = reason.unwrap_or("no reason is given").to_owned();
        // The supervision writes server ids, whereas events use short names.
        for id in named_servers(job).into_iter().filter(|id| !id.is_empty()) {
            reason = reason.replace(id, tree.server(id).name());
        }
        occurrence.end += &format!(": {reason}");
    }
    occurrence
}

/// Such as `job 7 started (move shop/orders from DBServer0001 to DBServer0002)`.
fn describe(tree: &Tree, job: &Job, kind: EventKind, severity: Severity, verb: &str) -> Occurrence {
    let name = |key: &str| job.string(key).map_or("an unknown server", |id| tree.server(id).name());
    let server = name("server");
    let from = name("fromServer");

    let affected = affected(tree, job);
    let unknown = if affected.is_none() {
        describe_missing_subject(job)
    } else {
        String::new()
    };
    // `task` goes before the name of the shard or log, and `rest` after it.
    let (task, rest) = match job.kind() {
        Some(JobKind::FailedServer) => (format!("fail over {server}"), String::new()),
        Some(JobKind::CleanOutServer) => (format!("clean out {server}"), String::new()),
        Some(JobKind::ResignLeadership) => (format!("take all leaderships from {server}"), String::new()),
        Some(JobKind::MoveShard) => ("move ".to_owned(), format!(" from {from} to {}", name("toServer"))),
        Some(JobKind::FailedLeader) => (format!("replace the leader {from} of "), String::new()),
        Some(JobKind::FailedFollower) => (format!("replace the follower {from} of "), String::new()),
        Some(JobKind::AddFollower) => ("add a follower to ".to_owned(), String::new()),
        Some(JobKind::RemoveFollower) => ("remove a follower from ".to_owned(), String::new()),
        Some(JobKind::ReconfigureReplicatedLog) => ("reconfigure ".to_owned(), String::new()),
        None if job.type_name().is_empty() => ("without a type".to_owned(), String::new()),
        None if affected.is_some() || !unknown.is_empty() => (format!("{} of ", job.type_name()), String::new()),
        None => (job.type_name().to_owned(), String::new()),
    };

    // The names of the affected shards or logs are inserted later, between these two halves of the sentence.
    Occurrence::new(kind, severity, format!("{verb} ({task}{unknown}"))
        .of(affected, format!("{rest})"))
        .by_job(&job.id)
        .servers(named_servers(job))
}

/// Names the shard or log of a job when the tree does not have it. Empty for a job that needs neither.
fn describe_missing_subject(job: &Job) -> String {
    if let Some(shard) = job.string("shard") {
        return format!("shard {shard}");
    }
    if let Some(log) = log_id(job) {
        return format!("replicated log {log}");
    }

    match job.kind() {
        None | Some(JobKind::FailedServer | JobKind::CleanOutServer | JobKind::ResignLeadership) => String::new(),
        Some(JobKind::ReconfigureReplicatedLog) => "an unknown replicated log".to_owned(),
        Some(_) => "an unknown shard".to_owned(),
    }
}

fn log_id(job: &Job) -> Option<String> {
    job.get("logId").map(|id| plain(Some(id)))
}

fn affected(tree: &Tree, job: &Job) -> Option<Affected> {
    let database = job.string("database")?;
    if let Some(id) = log_id(job) {
        return Some(Affected::log(&tree.log(database, id.into())?));
    }
    let collection = tree.collection(database, job.string("collection")?)?;
    Some(Affected::shard(&collection.shard(job.string("shard")?)?))
}

/// The current state of each job, dated by the job's own timestamps.
pub(super) fn from_timestamps(tree: &Tree) -> Vec<(SystemTime, Occurrence)> {
    let jobs = JobState::ALL.into_iter().flat_map(|state| Job::all(tree, state));
    jobs.filter_map(|job| dated_state(tree, &job)).collect()
}

fn dated_state(tree: &Tree, job: &Job) -> Option<(SystemTime, Occurrence)> {
    let key = match job.state {
        JobState::ToDo => "timeCreated",
        JobState::Pending => "timeStarted",
        JobState::Finished | JobState::Failed => "timeFinished",
    };
    let time = parse_timestamp(job.string(key)?)?;
    if !is_reported(tree, job) {
        return None;
    }
    Some((time, describe_state(tree, job)))
}
