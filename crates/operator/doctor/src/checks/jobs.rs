//! The jobs of the supervision.
//!
//! A job is open while it is queued in `Target/ToDo` or running in `Target/Pending`. Most checks ask whether an open
//! job can succeed: it has to be well-formed, name things that exist, and hold its lock while it runs. The others
//! mainly look at what failed jobs have left undone. A *part* is a sub-job, such as one shard move of a clean-out.

use std::collections::BTreeMap;
use std::time::Duration;

use agencysh_model::words::{collection_of_job, count, duration, listed, names, plain, word};
use agencysh_model::{
    Advice, Job, JobKind, JobState, Lock, Node, Role, Server, Snapshot, Step, Tree, advice, child_str, repair,
};
use agencysh_store::Value;

use super::TreeEntry;
use crate::Impact::{self, Blocked, Degraded, Leftover, Note};
use crate::cache::CachedSnapshot;
use crate::deadlock::{blocked_parent, deadlock_of, deadlocks};
use crate::finding::Problem;
use crate::waiting::why_waiting;

checks! {
    "job-malformed": OpenJobs => malformed;
    "job-of-unknown-server": OpenJobs => of_unknown_server;
    "job-subject-missing": OpenJobs => subject_missing;
    "job-subject-missing": Entries["Target/ReturnLeadership"] => return_subject_missing;
    "job-in-several-states": OpenJobs => in_several_states;
    "job-without-parent": OpenJobs => without_parent;
    "job-without-lock": OpenJobs => without_lock;
    "job-part-failed": Entries["Target/Failed"] => part_failed;
    "job-deadlock": Cluster => deadlocked;
    "job-slow": OpenJobs => slow;
    "server-cleanout-failed": Servers => cleanout_failed;
    "jobs-failed": Cluster => failed;
}

/// Time after which a job that has not ended is reported.
const MAX_JOB_DURATION: Duration = Duration::from_secs(15 * 60);

/// How long a failed clean-out is reported. After that, the operator is assumed to be keeping the server.
const MAX_CLEANOUT_AGE: Duration = Duration::from_secs(86_400);

const CANNOT_SUCCEED: &str = "cannot succeed";
const NO_REASON: &str = "no reason given";

fn problem(tree: &Tree, impact: Impact, job: &Job, consequence: &str, cause: impl Into<String>) -> Problem {
    let problem = impact.at(&tree.node(job.path()), consequence, cause);
    problem
        .about(format!("job {}", job.id))
        .next(repair::job::show_command(&job.id))
}

/// The servers that a job needs.
pub(crate) fn named_servers(job: &Job) -> Vec<&str> {
    let mut servers = Vec::new();
    for key in ["server", "fromServer", "toServer"] {
        servers.extend(job.string(key));
    }

    let operations = job.get("operations").and_then(Value::as_array).unwrap_or_default();
    for operation in operations {
        if child_str(operation, "operation") != Some("remove-participant") {
            servers.extend(child_str(operation, "participant"));
        }
    }
    servers
}

/// The planned servers of the shard that a job names.
fn shard_entry<'a>(tree: &'a Tree, job: &'a Job) -> Option<Node<'a>> {
    let collection = tree
        .node("Plan/Collections")
        .child(job.string("database")?)
        .child(job.string("collection")?);
    Some(collection.at("shards").child(job.string("shard")?))
}

/// The step that removes a job and its locks.
fn removal(tree: &Tree, job: &Job) -> Step {
    let mut step = Step::removal(format!("job {}", job.id), &tree.node(job.path()));
    let id = Value::from(&*job.id);
    for table in ["Supervision/DBServers", "Supervision/Shards"].map(|table| tree.node(table)) {
        // Only the job itself adds locks. Doing so changes the job's entry, which is a precondition.
        let Some(locks) = table.unrecorded().value().and_then(Value::as_object) else {
            continue;
        };
        for (name, holders) in locks.iter() {
            // A lock is one job id or an array of them. If it is shared, the other holders keep it.
            match holders.as_array().unwrap_or(std::slice::from_ref(holders)) {
                [only] if *only == id => step = step.delete(&table.child(&**name)),
                shared if shared.contains(&id) => step = step.erase(&table.child(&**name), &id),
                _ => {}
            }
        }
    }
    step
}

/// The attributes that a job needs, besides `type` and `jobId`.
fn required_attributes(kind: JobKind) -> &'static [&'static str] {
    match kind {
        JobKind::ReconfigureReplicatedLog => &["database", "logId", "operations"],
        JobKind::CleanOutServer | JobKind::ResignLeadership | JobKind::FailedServer => &["server", "creator"],
        JobKind::MoveShard => &["database", "collection", "shard", "fromServer", "toServer", "creator"],
        JobKind::AddFollower | JobKind::RemoveFollower => &["database", "collection", "shard", "creator"],
        JobKind::FailedLeader | JobKind::FailedFollower => {
            &["database", "collection", "shard", "fromServer", "creator"]
        }
    }
}

/// Reports the first defect in the attributes of a job.
fn malformed(snapshot: &Snapshot, job: &Job) -> Option<Problem> {
    let tree = &snapshot.tree;
    if job.blocks_all_jobs() {
        return Some(unreadable_job(tree, job));
    }

    if job.string("jobId") != Some(&job.id) {
        let cause = format!("its jobId is {}", plain(job.get("jobId")));
        return Some(problem(tree, Note, job, CANNOT_SUCCEED, cause));
    }
    let Some(kind) = job.kind() else {
        return Some(job_of_unknown_type(tree, job));
    };

    let cause = attribute_defect(job, kind)?;
    Some(problem(tree, Note, job, CANNOT_SUCCEED, cause))
}

/// The cause to report if an attribute that this kind of job needs is missing or has the wrong type.
fn attribute_defect(job: &Job, kind: JobKind) -> Option<String> {
    let required = required_attributes(kind);
    let missing: Vec<_> = required.iter().filter(|key| job.get(key).is_none()).collect();
    if !missing.is_empty() {
        return Some(format!("a {} job needs {}", job.type_name(), listed(missing)));
    }
    if kind == JobKind::ReconfigureReplicatedLog && !matches!(job.get("logId"), Some(Value::Int(_))) {
        return Some("its logId is not a number".to_owned());
    }
    None
}

/// The problem of a job of an unknown type. A newer version may know the type, so a running job is not removed.
fn job_of_unknown_type(tree: &Tree, job: &Job) -> Problem {
    let cause = format!("its type {} is unknown", job.type_name());
    let unknown = problem(tree, Note, job, "may never start", cause);
    if job.state != JobState::ToDo {
        return unknown;
    }
    unknown.fix(removal(tree, job))
}

/// The problem of a job without a usable `type` or `jobId`, which holds up the other jobs as well.
fn unreadable_job(tree: &Tree, job: &Job) -> Problem {
    let key = if job.string("type").is_none() { "type" } else { "jobId" };
    let fault = if job.get(key).is_some() {
        "not a string"
    } else {
        "missing"
    };

    let cause = format!("the {key} of a job is {fault}, so the supervision cannot read it");
    let consequence = "failovers and all other jobs may be held up";
    let problem = Note.at(&tree.node(job.path()), consequence, cause);
    problem.fix(removal(tree, job))
}

fn of_unknown_server(snapshot: &Snapshot, job: &Job) -> Option<Problem> {
    let tree = &snapshot.tree;
    let unknown = named_servers(job)
        .into_iter()
        .find(|id| tree.server(id).is_removed(Role::DbServer))?;
    let cause = format!("{unknown} is not a DB-server of this cluster");
    Some(problem(tree, Note, job, "may fail", cause))
}

/// Reports a job whose log, collection, shard or source replica does not exist.
fn subject_missing(snapshot: &Snapshot, job: &Job) -> Option<Problem> {
    let tree = &snapshot.tree;
    let database = job.string("database")?;
    let log_id = job.get("logId").filter(|id| matches!(id, Value::Int(_)));
    let subjects = [
        log_id.map(|id| {
            tree.node("Target/ReplicatedLogs")
                .child(database)
                .child(plain(Some(id)))
        }),
        job.string("collection")
            .map(|id| tree.node("Plan/Collections").child(database).child(id)),
        shard_entry(tree, job),
    ];

    let cause = if let Some(missing) = subjects.iter().flatten().find(|subject| !subject.exists()) {
        format!("{} does not exist", missing.short_path())
    } else {
        wrong_source_server(snapshot, job, database)?
    };
    Some(problem(tree, Note, job, CANNOT_SUCCEED, cause).servers(job.string("fromServer")))
}

/// The cause to report if a queued job is to take a shard from a server on which it is not planned.
fn wrong_source_server(snapshot: &Snapshot, job: &Job, database: &str) -> Option<String> {
    let from = job.string("fromServer")?;
    // A running job has changed the servers already.
    if job.state != JobState::ToDo {
        return None;
    }

    let collection = snapshot.tree.collection(database, job.string("collection")?)?;
    let shard = collection.shard(job.string("shard")?)?;
    if shard.planned().contains(&from) {
        return None;
    }

    let planned = names(snapshot, shard.planned());
    let source = names(snapshot, [from]);
    Some(format!("{} is on {planned}, not on {source}", shard.name))
}

/// Reports a request to return a leadership whose shard, log or destination server is gone. The key of the entry is a
/// shard name if it has a `moveShard`, and a log id otherwise.
fn return_subject_missing(snapshot: &Snapshot, entry: &TreeEntry<'_>) -> Option<Problem> {
    let tree = &snapshot.tree;
    let shard_move = entry.node.at("moveShard");
    let subject = if shard_move.is_empty() {
        tree.node("Target/ReplicatedLogs")
            .child(string_or_empty(&entry.node.at("reconfigureReplicatedLog"), "database"))
    } else {
        let database = tree
            .node("Plan/Collections")
            .child(string_or_empty(&shard_move, "database"));
        database.child(string_or_empty(&shard_move, "collection")).at("shards")
    };

    let missing = if subject.child(entry.key).exists() {
        let destination = shard_move.at("toServer").string()?;
        if tree.server(destination).is_planned() {
            return None;
        }
        destination
    } else {
        entry.key
    };

    let consequence = format!("the leadership of {} does not return after a restart", entry.key);
    Some(Leftover.at(&entry.node, consequence, format!("{missing} does not exist")))
}

/// An attribute for use as a key. If it is missing, the empty key finds nothing, so the subject counts as gone.
fn string_or_empty(job: &Node<'_>, key: &'static str) -> String {
    job.at(key).string().unwrap_or_default().to_owned()
}

fn in_several_states(snapshot: &Snapshot, job: &Job) -> Option<Problem> {
    let tree = &snapshot.tree;
    let states = JobState::ALL
        .into_iter()
        .filter(|state| tree.node(state.path()).child(&job.id).exists());
    let states: Vec<String> = states.map(|state| state.to_string()).collect();
    if states.len() <= 1 {
        return None;
    }

    let cause = format!("it is in {} at the same time", listed(&states));
    Some(problem(tree, Note, job, "may run twice", cause))
}

fn without_parent(snapshot: &Snapshot, job: &Job) -> Option<Problem> {
    let tree = &snapshot.tree;
    let parent = job.parent()?;
    if Job::find_open(tree, parent).is_some() {
        return None;
    }
    let cause = format!("its parent, job {parent}, is neither in ToDo nor in Pending");
    Some(problem(tree, Note, job, "may do what is no longer wanted", cause))
}

fn without_lock(snapshot: &Snapshot, job: &Job) -> Option<Problem> {
    let tree = &snapshot.tree;
    if job.state != JobState::Pending {
        return None;
    }

    let lock = match job.kind()? {
        JobKind::CleanOutServer | JobKind::ResignLeadership | JobKind::FailedServer => {
            tree.node("Supervision/DBServers").child(job.string("server")?)
        }
        JobKind::MoveShard | JobKind::FailedLeader | JobKind::FailedFollower => {
            tree.node("Supervision/Shards").child(job.string("shard")?)
        }
        _ => return None,
    };

    let is_held_by_job = Lock::read(&lock).holders().contains(&&*job.id);
    if is_held_by_job {
        return None;
    }

    let cause = format!(
        "this {} is running, but does not hold the lock {}",
        job.type_name(),
        lock.short_path()
    );
    Some(problem(tree, Note, job, "may collide with another job", cause))
}

fn running_parent(tree: &Tree, job: &Job) -> Option<Job> {
    Job::find(tree, JobState::Pending, job.parent()?)
}

/// Reports a failed sub-job whose parent is still running.
fn part_failed(snapshot: &Snapshot, entry: &TreeEntry<'_>) -> Option<Problem> {
    let tree = &snapshot.tree;
    let job = Job::find(tree, JobState::Failed, entry.key)?;
    let parent = running_parent(tree, &job)?;

    // An unknown id is shown as it is, so the fallback reads "do not remove its server".
    let server = tree.server(parent.string("server").unwrap_or("its server"));
    let consequence = format!(
        "{} {} may not be complete: do not remove {}",
        parent.type_name(),
        parent.id,
        server.name()
    );
    let subject = plain(job.get("shard").or_else(|| job.get("logId")));
    let reason = job.string("reason").unwrap_or(NO_REASON);
    let cause = format!(
        "its part {}, {} of {subject}, has failed: {reason}",
        job.id,
        job.type_name()
    );
    // The sub-jobs of a failover often fail for harmless reasons, for example because the server returns.
    let impact = if parent.kind() == Some(JobKind::CleanOutServer) {
        Degraded
    } else {
        Note
    };
    let problem = impact.at(&entry.node, consequence, cause).servers([server.id]);
    Some(problem.next(repair::job::show_command(&job.id)))
}

/// Reports each set of jobs that wait for each other's locks. They never end, so their age does not matter.
fn deadlocked(_: &Snapshot, tree: &Tree) -> Vec<Problem> {
    let mut problems = Vec::new();
    for deadlock in deadlocks(tree) {
        let mut servers = Vec::new();
        let mut locks = Vec::new();
        for job in &deadlock.jobs {
            let server = tree.server(job.string("server").unwrap_or("its server"));
            locks.push(format!("{} {} has locked {}", job.type_name(), job.id, server.name()));
            servers.push(server.id);
        }

        let cause = format!("{}, and each has moves to another of these servers", locks.join(", "));
        let problem = Blocked.at(&tree.node(deadlock.jobs[0].path()), "block each other for ever", cause);
        problems.push(
            problem
                .about(format!("jobs {}", deadlock.ids))
                .servers(servers)
                .next(&deadlock.remedy),
        );
    }
    problems
}

fn slow(snapshot: &CachedSnapshot<'_>, job: &Job) -> Option<Problem> {
    let tree = &snapshot.tree;
    let is_running = job.state == JobState::Pending;
    let node = tree.node(job.path());
    let entered_state = match node.at("timeStarted").time() {
        Some(started) if is_running => Some(started),
        _ => node.at("timeCreated").time(),
    };
    let age = snapshot.since(entered_state)?;
    if age <= MAX_JOB_DURATION {
        return None;
    }
    // A deadlock is one finding. A move that waits for the lock of a server is left to its parent, which is older.
    if deadlock_of(snapshot, job).is_some() || blocked_parent(tree, job).is_some() {
        return None;
    }

    let state = if is_running { "running" } else { "queued" };
    let wait = why_waiting(snapshot, job);
    let cause = format!(
        "this {} has been {state} for {}: {}",
        job.type_name(),
        duration(age),
        wait.reason
    );

    let mut problem = problem(tree, Degraded, job, "may be stuck", cause);
    if let Some(collection) = collection_of_job(&tree.without_recording(), job) {
        problem = problem.about(format!("job {} ({collection})", job.id));
    }
    if let Some(next_step) = wait.next_step {
        problem = problem.next(next_step);
    }
    Some(problem)
}

/// Reports a server whose latest clean-out has recently failed, so that it may still have shards.
fn cleanout_failed(snapshot: &Snapshot, server: &Server<'_>) -> Option<Problem> {
    let tree = &snapshot.tree;
    let job = latest_cleanout(tree, server)?;
    if job.state != JobState::Failed {
        return None;
    }

    let node = tree.node(job.path());
    let reason = job.string("reason").unwrap_or(NO_REASON);
    let age = snapshot.since(node.at("timeFinished").time())?;
    // An operator who aborts a clean-out knows that it is incomplete.
    if age > MAX_CLEANOUT_AGE || reason.contains("abort") || server.is_cleaned() || server.is_lost() {
        return None;
    }

    let name = server.name();
    let mut cause = format!("job {} has failed: {reason}", job.id);
    let mut next_step = Advice::command(format!("server clean-out {}", word(name)));
    if let Some(shortage) = repair::server::server_shortage(snapshot, server) {
        cause += &format!("; {shortage}");
        next_step = advice!["add a DB-server, or lower the replicationFactor; then: ", next_step];
    }

    let consequence = format!("{name} is not cleaned out, and must not be removed");
    Some(
        Degraded
            .at(&node, consequence, cause)
            .servers([server.id])
            .next(next_step),
    )
}

/// The most recently created job to clean out a server, in whatever state.
fn latest_cleanout<'a>(tree: &'a Tree, server: &Server<'_>) -> Option<&'a Job> {
    let jobs = JobState::ALL
        .into_iter()
        .flat_map(|state| tree.jobs_of_server(state, server.id));
    let attempts =
        jobs.filter(|job| job.kind() == Some(JobKind::CleanOutServer) && job.string("server") == Some(server.id));
    // Of two jobs in the same second, the one that has not failed counts as the later one.
    attempts.max_by_key(|job| {
        let created = job.string("timeCreated").map(str::to_owned);
        (created, job.state != JobState::Failed)
    })
}

/// Reports the records of failed jobs, by type. Those with a running parent are left to `part_failed`.
fn failed(_: &Snapshot, tree: &Tree) -> Vec<Problem> {
    // Failed jobs never change and new ones are kept, so the list as a whole need not be a precondition.
    let entries = tree.node("Target/Failed").unrecorded().children();
    let jobs = entries.filter_map(|(id, entry)| Some(Job::read(JobState::Failed, id, entry.value()?)));
    let mut by_kind: BTreeMap<String, Vec<Job>> = BTreeMap::new();
    for job in jobs.filter(|job| running_parent(tree, job).is_none()) {
        by_kind
            .entry(job.string("type").unwrap_or("unknown").to_owned())
            .or_default()
            .push(job);
    }

    by_kind
        .iter()
        .filter_map(|(kind, jobs)| failed_of_kind(tree, kind, jobs))
        .collect()
}

/// One problem for all failed jobs of a type.
fn failed_of_kind(tree: &Tree, kind: &str, jobs: &[Job]) -> Option<Problem> {
    let last = jobs.iter().max_by_key(|job| job.string("timeFinished"))?;
    let failed = count(jobs.len(), &format!("failed {kind} job"));

    let removal = Step::new("remove", format!("the records of {failed}"));
    let fix = jobs
        .iter()
        .fold(removal, |step, job| step.delete(&tree.node(job.path())));

    let cause = format!(
        "the last one failed with: {}",
        last.string("reason").unwrap_or(NO_REASON)
    );
    Some(
        Leftover
            .at(&tree.node(last.path()), format!("the agency has {failed}"), cause)
            .fix(fix),
    )
}
