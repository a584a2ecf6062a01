//! Executes all jobs of a round, and removes old ones.
//!
//! A job advances in steps. A step is a function that gets a `JobContext` and returns either transactions or an
//! `EarlyExit`, so `?` can make a job wait, finish or fail. Steps write nothing themselves and keep no state outside
//! the tree, which lets a new leader continue any job.
//!
//! `JobRunner` selects the jobs and writes their transactions. The rest of this file is what the job types share:
//! `JobContext`, `ShardParameters`, and `JobStart` for jobs with subjobs. Subjobs have the id `<parent>-<n>`.

use std::collections::HashSet;
use std::time::{Duration, SystemTime};

use agencysh_model::timestamp::{parse_timestamp, timestamp, timestamp_age};
use agencysh_model::tree::changed_keys;
use agencysh_model::{Job, JobKind, JobState, Shard, Transaction, Tree, child_str, is_valid_key, paths};
use agencysh_store::{DeserializeError, Value};
use rand::rngs::StdRng;
use rand::seq::IteratorRandom;
use serde::Deserialize;
use serde::de::Error as _;
use serde_json::{Value as Json, json};

use super::{Lock, clean_out_server, failed_server, followers, move_shard, reconfigure_log};
use crate::supervision::{Round, RoundResult};

/// Maximum number of jobs of a state that are executed in a round.
const MAX_JOBS: usize = 1000;

/// Time between two searches for old jobs.
const RETENTION_INTERVAL: Duration = Duration::from_secs(10);

/// Executes the jobs during one leadership.
#[derive(Debug, Default)]
pub(crate) struct JobRunner {
    /// Age of the leadership at the last search for old jobs.
    last_retention: Option<Duration>,
    /// The tree that the last step has read. The next step reuses its shard groups.
    last_tree: Tree,
    /// The last tree in which all open jobs were found valid.
    validated: Tree,
}

impl JobRunner {
    /// Executes one step of the jobs in `ToDo`, and then of those in `Pending`.
    ///
    /// As in ArangoDB, no other job starts in a round that finds a failover in `ToDo`, even if that one has to wait.
    pub(crate) fn run(&mut self, round: &mut Round<'_>) -> RoundResult {
        discard_invalid(round, &mut self.validated)?;

        let failovers = execute(round, &mut self.last_tree, JobState::ToDo, is_failover)?;
        if failovers == 0 {
            execute(round, &mut self.last_tree, JobState::ToDo, |kind| !is_failover(kind))?;
        }
        let any_kind = |_: &str| true;
        execute(round, &mut self.last_tree, JobState::Pending, any_kind)?;

        self.remove_old_jobs(round)
    }

    /// Does nothing if the last search was less than [`RETENTION_INTERVAL`] ago.
    fn remove_old_jobs(&mut self, round: &mut Round<'_>) -> RoundResult {
        let since = self
            .last_retention
            .map(|last| round.leadership_age.saturating_sub(last));
        if since.is_some_and(|since| since < RETENTION_INTERVAL) {
            return Ok(());
        }

        self.last_retention = Some(round.leadership_age);
        let tree = round.tree()?;
        let removals = [JobState::Finished, JobState::Failed].into_iter();
        let removals: Vec<_> = removals
            .filter_map(|state| remove_old(&tree, state, round.now))
            .collect();
        round.apply_all(&removals)
    }
}

fn is_failover(kind: &str) -> bool {
    kind.starts_with("failed")
}

/// Moves invalid jobs to `Failed`. Reads only those that have changed since `validated`.
fn discard_invalid(round: &mut Round<'_>, validated: &mut Tree) -> RoundResult {
    let tree = round.tree()?;
    let mut invalid = Vec::new();
    for state in JobState::OPEN {
        let jobs = tree.get(&state.path());
        let changed = changed_keys(validated, &tree, &state.path());
        for id in changed.iter().map(|id| &**id).filter(|id| !id.is_empty()) {
            let Some(entry) = jobs.and_then(|jobs| jobs.get(id)) else {
                continue;
            };

            let job = Job::read(state, id, entry);
            if let Err(error) = job.check() {
                log_error!("invalid job, moved to Failed job={id:?} error={error:?}");
                invalid.push(job.end(JobState::Failed, round.now, Some(error)));
            }
        }
    }

    // The transactions may fail, so a tree with invalid jobs has to be checked again.
    if invalid.is_empty() {
        *validated = tree;
    }
    round.apply_all(&invalid)
}

/// Executes a step of each job that is in this state and has a matching type. Returns the number of these jobs.
fn execute(
    round: &mut Round<'_>,
    last_tree: &mut Tree,
    state: JobState,
    matches: impl Fn(&str) -> bool,
) -> RoundResult<usize> {
    let tree = round.tree()?;
    let ids = select_jobs(&tree, state, matches, round.random);

    let mut shared_tree = None;
    for &id in &ids {
        // Each job sees the writes of those before it. But as in ArangoDB, clean-outs and resignations that start in
        // one round do not see each other, so each may choose the other's server for its shards.
        let mut tree = round.tree()?;
        let kind = tree.get(&paths::job(state, id)).and_then(JobKind::of);
        if state == JobState::ToDo && kind.is_some_and(JobKind::vacates_server) {
            tree = shared_tree.get_or_insert(tree).clone();
        }
        tree.reuse_indexes(last_tree);
        last_tree.clone_from(&tree);
        let Some(entry) = tree.get(&paths::job(state, id)) else {
            continue;
        };

        let job = Job::read(state, id, entry);
        let context = JobContext {
            job: &job,
            tree: &tree,
            now: round.now,
        };
        let transactions = match step(&context, round.random) {
            Ok(transactions) => transactions,
            Err(EarlyExit::Wait) => continue,
            Err(EarlyExit::Finish(reason)) => vec![context.end(JobState::Finished, Some(reason))],
            Err(EarlyExit::Fail(reason)) => vec![context.fail(&reason)],
        };
        round.agency.write(&transactions)?;
    }

    Ok(ids.len())
}

/// The ids of at most `MAX_JOBS` jobs that are in this state and have a matching type.
fn select_jobs<'a>(
    tree: &'a Tree,
    state: JobState,
    matches: impl Fn(&str) -> bool,
    random: &mut StdRng,
) -> Vec<&'a str> {
    let mut ids: Vec<&str> = tree
        .children(&state.path())
        .filter(|(_, entry)| matches(child_str(entry, "type").unwrap_or_default()))
        .map(|(id, _)| id)
        .collect();
    if ids.len() > MAX_JOBS {
        // The jobs are chosen at random, so that those that wait do not keep the others from running.
        ids = ids.into_iter().sample(random, MAX_JOBS);
    }
    ids
}

/// Executes a step of a job; jobs of an unknown type wait forever.
fn step(context: &JobContext<'_>, random: &mut StdRng) -> StepResult {
    validate(context.job)?;

    match context.job.kind().ok_or(EarlyExit::Wait)? {
        JobKind::ReconfigureReplicatedLog => reconfigure_log::step(context),
        JobKind::FailedServer => failed_server::step(context),
        JobKind::CleanOutServer | JobKind::ResignLeadership => clean_out_server::step(context, random),
        JobKind::MoveShard => move_shard::step(context),
        JobKind::AddFollower => followers::add_follower(context, random),
        JobKind::RemoveFollower => followers::remove_follower(context),
        JobKind::FailedLeader => failed_server::replace_leader(context, random),
        JobKind::FailedFollower => failed_server::replace_follower(context, random),
    }
}

/// Checks the attributes that several types have in common. Jobs of an unknown type are valid.
fn validate(job: &Job) -> Result<(), EarlyExit> {
    let Some(kind) = job.kind() else { return Ok(()) };

    let required: &[&str] = match kind {
        JobKind::AddFollower | JobKind::FailedLeader | JobKind::FailedFollower => &["creator", "timeCreated"],
        JobKind::CleanOutServer
        | JobKind::FailedServer
        | JobKind::MoveShard
        | JobKind::RemoveFollower
        | JobKind::ResignLeadership => &["creator"],
        JobKind::ReconfigureReplicatedLog => &[],
    };
    if let Some(key) = required.iter().find(|key| job.string(key).is_none()) {
        return Err(DeserializeError::missing_field(key).into());
    }

    // These values become parts of paths.
    for key in ["database", "collection", "shard", "server", "fromServer", "toServer"] {
        if job.string(key).is_some_and(|value| !is_valid_key(value)) {
            return Err(EarlyExit::Fail(format!("`{key}` is empty or has a slash")));
        }
    }
    Ok(())
}

/// Fails a job, with the cleanup that its type needs. An invalid `moveShard` gets none, because its parameters cannot
/// be used in paths.
pub(super) fn abort(context: &JobContext<'_>, reason: &str) -> Vec<Transaction> {
    match context.job.kind() {
        Some(JobKind::CleanOutServer | JobKind::ResignLeadership) => clean_out_server::abort(context, reason),
        Some(JobKind::MoveShard) if validate(context.job).is_ok() => move_shard::abort(context, reason),
        _ => vec![context.fail(reason)],
    }
}

/// A job counts as old, and may be removed, this long after its end.
const MIN_FINISHED_JOB_AGE: Duration = Duration::from_secs(3600);

/// Number of old jobs that are kept in `Finished`, and in `Failed`. Recent ones do not count.
const MAX_OLD_JOBS: usize = 1000;

/// Removes the oldest jobs in a state if there are too many.
fn remove_old(tree: &Tree, state: JobState, now: SystemTime) -> Option<Transaction> {
    let jobs = tree.get(&state.path())?.as_object()?;
    if jobs.len() <= MAX_OLD_JOBS {
        return None;
    }

    // A running job may still have to find out whether one of its subjobs has failed.
    let pending: HashSet<&str> = tree.children(&JobState::Pending.path()).map(|(id, _)| id).collect();
    let has_pending_parent = |id: &str| id.rsplit_once('-').is_some_and(|(parent, _)| pending.contains(parent));
    let mut old: Vec<_> = jobs
        .iter()
        .filter(|(id, job)| !id.is_empty() && !has_pending_parent(id) && is_old(job, now))
        .map(|(id, job)| (child_str(job, "timeCreated"), id))
        .collect();

    // Timestamps sort chronologically, so this spares the newest jobs and leaves those to be removed.
    old.sort();
    old.truncate(old.len().saturating_sub(MAX_OLD_JOBS));

    let mut removal = Transaction::new();
    for (_, id) in old {
        removal = removal.delete(paths::job(state, id));
    }
    if removal.is_empty() { None } else { Some(removal) }
}

/// A job without `timeFinished` counts as old.
fn is_old(job: &Value, now: SystemTime) -> bool {
    match child_str(job, "timeFinished") {
        Some(finished) => timestamp_age(finished, now).is_some_and(|age| age > MIN_FINISHED_JOB_AGE),
        None => true,
    }
}

/// Transactions of a step.
pub(super) type StepResult = Result<Vec<Transaction>, EarlyExit>;

/// Reason why a step ends early.
#[derive(Debug, PartialEq)]
pub(super) enum EarlyExit {
    /// The job has to wait.
    Wait,
    /// There is nothing to do.
    Finish(&'static str),
    /// The job fails.
    Fail(String),
}

impl From<String> for EarlyExit {
    fn from(reason: String) -> Self {
        Self::Fail(reason)
    }
}

impl From<&str> for EarlyExit {
    fn from(reason: &str) -> Self {
        Self::Fail(reason.to_owned())
    }
}

/// A job with invalid parameters fails.
impl From<DeserializeError> for EarlyExit {
    fn from(error: DeserializeError) -> Self {
        Self::Fail(format!("unreadable: {error}"))
    }
}

/// Parameters that identify a shard.
#[derive(Debug, Deserialize)]
pub(super) struct ShardParameters {
    pub(super) database: String,
    pub(super) collection: String,
    pub(super) shard: String,
}

impl ShardParameters {
    /// Finds the shard, which must have replication version 1. If it does not exist, the job has nothing to do.
    pub(super) fn find<'a>(&'a self, tree: &'a Tree) -> Result<Shard<'a>, EarlyExit> {
        let collection = tree.collection(&self.database, &self.collection);
        let shard = collection
            .filter(|collection| !collection.has_logs())
            .and_then(|collection| collection.shard(&self.shard));
        shard.ok_or(EarlyExit::Finish("the shard no longer exists"))
    }
}

/// Inputs of a step.
#[derive(Clone, Copy, Debug)]
pub(super) struct JobContext<'a> {
    pub(super) job: &'a Job,
    pub(super) tree: &'a Tree,
    pub(super) now: SystemTime,
}

impl JobContext<'_> {
    /// The job with all its attributes.
    pub(super) fn entry(&self) -> Json {
        self.tree.get(&self.job.path()).map(Json::from).unwrap_or_default()
    }

    /// Moves the job to `Finished` or `Failed`, and releases its locks.
    pub(super) fn end(&self, state: JobState, reason: Option<&str>) -> Transaction {
        let Self { job, tree, now } = *self;
        let ended = job.end(state, now, reason);
        let has_succeeded = state == JobState::Finished && reason.is_none();
        if job.state != JobState::Pending || has_succeeded {
            return ended.release_locks(tree, &job.id, job.string("shard"));
        }

        // A damaged job may no longer name the shard that it has locked.
        let locks = tree.children(paths::SHARD_LOCKS);
        let held = locks.filter(|(_, holder)| holder.as_str().is_none_or(|holder| holder == job.id));
        ended.release_locks(tree, &job.id, held.map(|(shard, _)| shard))
    }

    pub(super) fn finish(&self) -> Transaction {
        self.end(JobState::Finished, None)
    }

    pub(super) fn fail(&self, reason: &str) -> Transaction {
        self.end(JobState::Failed, Some(reason))
    }

    /// Aborts another job.
    pub(super) fn abort_other(&self, job: &Job, reason: &str) -> Vec<Transaction> {
        abort(&JobContext { job, ..*self }, reason)
    }

    /// Returns whether a timestamp of the job has at least this age in seconds.
    pub(super) fn is_older_than(&self, key: &str, seconds: u64) -> bool {
        let age = self
            .job
            .string(key)
            .and_then(|timestamp| timestamp_age(timestamp, self.now));
        age.is_some_and(|age| age.as_secs() >= seconds)
    }

    /// Waits until the timestamp `notBefore` has passed. An invalid or empty timestamp counts as passed.
    pub(super) fn wait_until(&self, not_before: &str) -> Result<(), EarlyExit> {
        let is_due = parse_timestamp(not_before).is_none_or(|time| time <= self.now);
        if is_due { Ok(()) } else { Err(EarlyExit::Wait) }
    }

    /// Waits until no job holds the lock of a shard.
    pub(super) fn wait_for_shard(&self, shard: &Shard<'_>) -> Result<(), EarlyExit> {
        let is_free = shard.lock() == Lock::Free;
        if is_free { Ok(()) } else { Err(EarlyExit::Wait) }
    }

    /// The ids of the subjobs in these states.
    fn subjobs(&self, states: &[JobState]) -> impl Iterator<Item = &str> {
        let jobs = states.iter().flat_map(|state| self.tree.children(&state.path()));
        jobs.map(|(id, _)| id).filter(|id| is_subjob(id, &self.job.id))
    }

    /// Returns whether subjobs are still running.
    pub(super) fn has_open_subjobs(&self) -> bool {
        self.subjobs(&JobState::OPEN).next().is_some()
    }

    pub(super) fn has_failed_subjobs(&self) -> bool {
        self.subjobs(&[JobState::Failed]).next().is_some()
    }

    /// Aborts all running subjobs.
    pub(super) fn abort_subjobs(&self, reason: &str) -> Vec<Transaction> {
        let jobs = self
            .subjobs(&JobState::OPEN)
            .filter_map(|id| Job::find_open(self.tree, id));
        jobs.flat_map(|job| self.abort_other(&job, reason)).collect()
    }
}

/// The transaction that starts a job and creates its subjobs.
#[derive(Debug)]
pub(super) struct JobStart<'a> {
    pub(super) transaction: Transaction,
    pub(super) parent: &'a str,
    now: SystemTime,
    subjobs: usize,
}

impl<'a> JobStart<'a> {
    /// Starts a job without subjobs.
    pub(super) fn new(JobContext { job, now, .. }: &JobContext<'a>) -> Self {
        Self {
            transaction: job.start(*now, json!({})),
            parent: &job.id,
            now: *now,
            subjobs: 0,
        }
    }

    /// Adds a subjob with its type and parameters.
    pub(super) fn add_subjob(&mut self, kind: JobKind, mut job: Json) {
        let id = format!("{}-{}", self.parent, self.subjobs);
        self.subjobs += 1;
        job["type"] = json!(kind);
        job["jobId"] = json!(id);
        job["creator"] = json!(self.parent);
        job["timeCreated"] = json!(timestamp(self.now));
        self.transaction = std::mem::take(&mut self.transaction).set_job(JobState::ToDo, &id, job);
    }

    /// Adds a subjob for a shard.
    pub(super) fn add_shard_subjob(&mut self, kind: JobKind, shard: &Shard<'_>, mut job: Json) {
        job["database"] = json!(shard.collection.database);
        job["collection"] = json!(shard.collection.id);
        job["shard"] = json!(shard.name);
        self.add_subjob(kind, job);
    }
}

fn is_subjob(job: &str, parent: &str) -> bool {
    let number = job.strip_prefix(parent).and_then(|rest| rest.strip_prefix('-'));
    number.is_some_and(|number| !number.is_empty() && number.bytes().all(|byte| byte.is_ascii_digit()))
}

#[cfg(test)]
mod tests {
    use agencysh_model::timestamp::{parse_timestamp, timestamp};
    use serde_json::{Map, Value as Json, json};

    use super::*;

    fn at(now: SystemTime, seconds_ago: u64) -> String {
        timestamp(now - Duration::from_secs(seconds_ago))
    }

    /// Spec: cluster-model.md §7.1
    #[test]
    fn the_oldest_ended_jobs_go_when_there_are_too_many() {
        let now = parse_timestamp("2025-01-02T03:04:05Z").unwrap();
        let run = |state: JobState, count: u64, ended: u64, pending: Json| -> Vec<String> {
            let jobs: Map<String, Json> = (0..count)
                .map(|n| {
                    let job = json!({"timeCreated": at(now, 90_000 - n), "timeFinished": at(now, ended)});
                    let id = if n == 0 {
                        "7-0".to_owned()
                    } else {
                        (10_000 + n).to_string()
                    };
                    (id, job)
                })
                .collect();

            let mut tree = json!({"arango": {"Target": {"Pending": pending}}});
            tree["arango"]["Target"][state.to_string()] = Json::Object(jobs);
            let removed = remove_old(&Tree::from(tree), state, now);
            removed
                .iter()
                .flat_map(|transaction| transaction.operations().keys().cloned())
                .collect()
        };

        assert_eq!(run(JobState::Finished, 1000, 4000, json!({})).len(), 0);
        for state in [JobState::Finished, JobState::Failed] {
            let oldest = ["7-0", "10001"].map(|id| paths::job(state, id));
            assert_eq!(run(state, 1002, 4000, json!({})), oldest);
        }

        // Subjobs of a pending job and recent jobs remain, and do not count.
        let removed = run(JobState::Finished, 1002, 4000, json!({"7": {}}));
        assert_eq!(removed, ["/arango/Target/Finished/10001"]);
        assert_eq!(run(JobState::Finished, 1500, 3600, json!({})).len(), 0);
    }
}

#[cfg(test)]
mod context_tests {
    use super::*;

    /// Spec: cluster-model.md §7.2
    #[test]
    fn subjobs_are_recognised_by_their_ids() {
        for (job, expected) in [
            ("7-0", true),
            ("7-12", true),
            ("7", false),
            ("7-", false),
            ("7-0-1", false),
            ("77-0", false),
            ("7-a", false),
        ] {
            assert_eq!(is_subjob(job, "7"), expected, "{job}");
        }
    }
}
