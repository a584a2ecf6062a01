//! The reasons why jobs have not ended.
//!
//! The supervision does not record why a job waits, so this module checks the job's preconditions against the tree, as
//! the supervision does. Reasons do not name the job's own shard, so that equal reasons of sub-jobs can be merged.
//!
//! A *blocker* is looked for at three levels: the supervision as a whole, the job itself, and a failover that is
//! queued ahead of it. Nothing here blocks: a `wait_for_*` function describes what a job waits for, and returns `None`
//! if the tree shows no such blocker.

use std::collections::HashMap;
use std::rc::Rc;

use agencysh_model::repair::fix_command;
use agencysh_model::repair::job::show_command;
use agencysh_model::timestamp::parse_timestamp;
use agencysh_model::words::{bring_back, count, duration, listed, names, plain, server_with_state};
use agencysh_model::{Advice, Job, JobKind, JobState, Lock, Shard, Snapshot, Tree, advice, paths};

use crate::cache::{CachedSnapshot, with_uncertainty};
use crate::deadlock::{abort_move, deadlock_of};

#[derive(Clone, Debug)]
pub(crate) struct WaitReason {
    pub(crate) reason: String,
    /// The action that the operator must take if the job is blocked.
    pub(crate) next_step: Option<Advice>,
}

impl WaitReason {
    fn new(reason: impl Into<String>) -> Self {
        Self {
            reason: reason.into(),
            next_step: None,
        }
    }

    fn next(self, next_step: impl Into<Advice>) -> Self {
        Self {
            next_step: Some(next_step.into()),
            ..self
        }
    }
}

/// Returns whether the agents are known, and have no leader.
pub(crate) fn has_no_leader(snapshot: &Snapshot) -> bool {
    !snapshot.agents.agents.is_empty() && snapshot.agents.leader_id.is_none()
}

/// Explains a job in `ToDo` or `Pending`. The snapshot has to be [watched](crate::cache::watched).
pub(crate) fn why_waiting(snapshot: &CachedSnapshot<'_>, job: &Job) -> WaitReason {
    if let (Some(wait), _) = with_uncertainty(&snapshot.tree, || supervision_blocker(snapshot)) {
        return wait;
    }

    // In an excerpt, the job's own blocker counts only if the excerpt covers everything that it is based on.
    let (wait, is_uncertain) = with_uncertainty(&snapshot.tree, || blocker(snapshot, job));
    if is_uncertain {
        return WaitReason::new("unknown, as only a part of the tree was read");
    }
    wait.unwrap_or_else(|| {
        WaitReason::new("the tree shows no obstacle")
            .next("wait; if nothing changes, read the log of the agency's leader")
    })
}

/// The reason why all open jobs wait when the supervision cannot read one of them.
pub(crate) fn stopped_by(unreadable: &Job) -> WaitReason {
    WaitReason::new(format!(
        "the supervision stops at job {}, which it cannot read",
        unreadable.id
    ))
    .next(fix_command("job-malformed"))
}

/// The blocker that keeps all jobs from running.
fn supervision_blocker(snapshot: &Snapshot) -> Option<WaitReason> {
    let tree = &snapshot.tree;
    if has_no_leader(snapshot) {
        return Some(WaitReason::new("the agency has no leader").next("start the missing agents"));
    }
    if snapshot.agents.is_supervision_disabled() {
        let wait = WaitReason::new("the supervision is disabled");
        return Some(wait.next("restart the agents with --agency.supervision true"));
    }
    if tree.maintenance(snapshot.now).is_active() {
        return Some(if tree.hot_backup_lock(snapshot.now).is_active() {
            WaitReason::new("a hot backup holds the supervision in maintenance")
        } else {
            WaitReason::new("the supervision is in maintenance").next(Advice::command("maintenance off"))
        });
    }

    let mode = tree.node("Supervision/State/Mode").string()?;
    if mode == "Normal" {
        return None;
    }
    let wait = WaitReason::new(format!("the supervision does not run: its mode is {mode}"));
    Some(wait.next(Advice::explanation("supervision-stopped")))
}

fn blocker(snapshot: &CachedSnapshot<'_>, job: &Job) -> Option<WaitReason> {
    match (own_blocker(snapshot, job), failover_ahead(snapshot, job)) {
        (Some(own), Some(failover)) => Some(WaitReason {
            reason: format!("{}; also, {}", own.reason, failover.reason),
            next_step: own.next_step.or(failover.next_step),
        }),
        (own, failover) => own.or(failover),
    }
}

/// As long as a failover is in `ToDo`, the supervision starts no job of another kind, even on unrelated servers.
fn failover_ahead(snapshot: &CachedSnapshot<'_>, job: &Job) -> Option<WaitReason> {
    if job.state != JobState::ToDo || is_failover(job) {
        return None;
    }

    snapshot
        .cache
        .failover_ahead
        .get(&snapshot.tree, || first_failover(snapshot))
}

fn is_failover(job: &Job) -> bool {
    job.type_name().starts_with("failed")
}

/// Names the first failover in `ToDo`, and why it does not start.
fn first_failover(snapshot: &CachedSnapshot<'_>) -> Option<WaitReason> {
    let failover = Job::all(&snapshot.tree, JobState::ToDo).find(is_failover)?;
    let mut reason = format!(
        "the failover {} ({}) has to start first",
        failover.id,
        failover.type_name()
    );
    if let Some(wait) = own_blocker(snapshot, &failover) {
        reason = format!("{reason}: {}", wait.reason);
    }
    Some(WaitReason::new(reason).next(show_command(&failover.id)))
}

/// The blocker in the job itself: it is malformed, is being aborted, or has an unmet precondition.
fn own_blocker(snapshot: &CachedSnapshot<'_>, job: &Job) -> Option<WaitReason> {
    if let Err(error) = job.check() {
        return Some(WaitReason::new(error).next(Advice::inspection("doctor --only job-malformed")));
    }
    if job.abort_requested() {
        return Some(WaitReason::new("it is being aborted"));
    }

    let Some(kind) = job.kind() else {
        let name = job.type_name();
        return Some(WaitReason::new(format!(
            "unknown, as agencysh does not know {name} jobs"
        )));
    };

    blocker_of_kind(snapshot, job, kind)
}

/// The first unmet precondition of a job's next step, which depends on its kind and on whether it has started.
fn blocker_of_kind(snapshot: &CachedSnapshot<'_>, job: &Job, kind: JobKind) -> Option<WaitReason> {
    let is_queued = job.state == JobState::ToDo;
    match kind {
        JobKind::CleanOutServer | JobKind::ResignLeadership | JobKind::FailedServer if !is_queued => {
            open_subjobs(snapshot, job)
        }
        JobKind::CleanOutServer | JobKind::ResignLeadership => {
            let server = job.string("server")?;
            server_lock(snapshot, server).or_else(|| wait_for_good_server(snapshot, server))
        }
        JobKind::FailedServer => server_lock(snapshot, job.string("server")?),
        JobKind::MoveShard if is_queued => queued_move(snapshot, job),
        JobKind::MoveShard => running_move(snapshot, job),
        JobKind::FailedLeader if is_queued => queued_failover(snapshot, job),
        JobKind::FailedLeader => wait_for_takeover(snapshot, job.string("toServer")?),
        JobKind::FailedFollower | JobKind::AddFollower => wait_for_new_follower(snapshot, job),
        JobKind::RemoveFollower => {
            let shard = shard_of(&snapshot.tree, job)?;
            shard_lock(&shard).or_else(|| catching_up(snapshot, &shard))
        }
        JobKind::ReconfigureReplicatedLog if is_queued => None,
        JobKind::ReconfigureReplicatedLog => {
            wait_for_convergence(&snapshot.tree, job, &plain(job.get("logId")), "expectedVersion")
        }
    }
}

fn shard_of<'a>(tree: &'a Tree, job: &'a Job) -> Option<Shard<'a>> {
    tree.collection(job.string("database")?, job.string("collection")?)?
        .shard(job.string("shard")?)
}

/// Names the jobs that hold the lock of `subject`; `None` if it is free.
fn wait_for_lock(tree: &Tree, subject: &str, lock: &Lock<'_>) -> Option<WaitReason> {
    let holder = *lock.holders().first()?;
    let reason = format!("{subject} is locked by job {}", listed(lock.holders()));
    if lock.holders().iter().any(|id| Job::find_open(tree, id).is_none()) {
        let wait = WaitReason::new(format!("{reason}, which is not running"));
        return Some(wait.next(fix_command("lock-stale")));
    }
    Some(WaitReason::new(reason).next(show_command(holder)))
}

fn shard_lock(shard: &Shard<'_>) -> Option<WaitReason> {
    wait_for_lock(shard.tree(), "its shard", &shard.lock())
}

fn server_lock(snapshot: &CachedSnapshot<'_>, id: &str) -> Option<WaitReason> {
    let tree = &snapshot.tree;
    let server = tree.server(id);
    snapshot
        .cache
        .server_locks
        .get_for(tree, id, || wait_for_lock(tree, server.name(), &server.lock()))
}

/// Names a server that the job needs; `None` if its health is GOOD.
fn wait_for_good_server(snapshot: &Snapshot, id: &str) -> Option<WaitReason> {
    let server = snapshot.tree.server(id);
    if server.is_good() {
        return None;
    }
    Some(WaitReason::new(format!("it needs {}", server_with_state(snapshot, id))).next(bring_back(snapshot, &[id])))
}

/// Explains a job that waits for its sub-jobs, with the blocker of one of them as an example.
fn open_subjobs(snapshot: &CachedSnapshot<'_>, job: &Job) -> Option<WaitReason> {
    if let Some(deadlock) = deadlock_of(snapshot, job) {
        let reason = format!("jobs {} wait for each other's locks", deadlock.ids);
        return Some(WaitReason::new(reason).next(&deadlock.remedy));
    }

    let by_parent = snapshot
        .cache
        .subjobs
        .get(&snapshot.tree, || Rc::new(subjobs_by_parent(&snapshot.tree)));
    let subjobs = by_parent.get(&job.id)?;
    // Queued sub-jobs mostly wait for the running ones.
    let example = subjobs
        .iter()
        .find(|subjob| subjob.state == JobState::Pending)
        .or(subjobs.first())?;
    let reason = match subjobs.len() {
        1 => format!("it waits for its sub-job {}", example.id),
        number => format!("it waits for {}, such as {}", count(number, "sub-job"), example.id),
    };

    // A sub-job has no sub-jobs, unless the tree is corrupt. This check keeps such a tree from recursing endlessly.
    let has_subject = example.get("shard").or_else(|| example.get("logId")).is_some();
    let is_leaf = has_subject && example.get("server").is_none() && job.parent().is_none();
    let wait = if is_leaf { blocker(snapshot, example) } else { None };
    Some(match wait {
        Some(wait) => WaitReason {
            reason: format!("{reason}: {}", wait.reason),
            ..wait
        },
        None => WaitReason::new(reason),
    })
}

fn subjobs_by_parent(tree: &Tree) -> HashMap<String, Vec<Job>> {
    let mut by_parent: HashMap<String, Vec<Job>> = HashMap::new();
    for job in Job::all_open(tree) {
        if let Some(parent) = job.parent().map(str::to_owned) {
            by_parent.entry(parent).or_default().push(job);
        }
    }
    by_parent
}

fn queued_move(snapshot: &CachedSnapshot<'_>, job: &Job) -> Option<WaitReason> {
    let tree = &snapshot.tree;
    let destination = job.string("toServer")?;
    if job.string("fromServer") == Some(destination) {
        let wait = WaitReason::new("its source and its destination are the same server");
        return Some(wait.next(abort_move(&job.id)));
    }

    // Moves to the same server share its lock.
    let is_exclusive = tree.server(destination).is_locked_exclusively();
    if let Some(wait) = shard_lock(&shard_of(tree, job)?) {
        return Some(wait);
    }
    if is_exclusive && let Some(wait) = server_lock(snapshot, destination) {
        return Some(wait);
    }
    wait_for_good_server(snapshot, destination)
}

/// Explains a move that has started. It waits for its replicated log if it has one, else for Current to confirm the
/// planned leader in the whole group, and then for the followers to get in sync.
fn running_move(snapshot: &Snapshot, job: &Job) -> Option<WaitReason> {
    let shard = shard_of(&snapshot.tree, job)?;
    if let Some(log) = shard.log() {
        return wait_for_convergence(&snapshot.tree, job, &log.id, "expectedTargetVersion");
    }

    let leader = shard.leader()?;
    let group = shard.group();
    // Unlike `leader`, this entry and those in Current keep the `_` that marks a resignation.
    let planned_entry = *shard.servers.first()?;
    let is_leader_confirmed = group
        .shards()
        .iter()
        .all(|member| member.reported().first() == Some(&planned_entry));
    if !is_leader_confirmed {
        let is_resigning = planned_entry != leader;
        if !is_resigning {
            return wait_for_takeover(snapshot, leader);
        }
        return wait_for_resignation(snapshot, leader);
    }

    let wait = wait_for_good_server(snapshot, leader).or_else(|| catching_up(snapshot, &shard))?;
    let abort = advice!["to give up: ", abort_move(&job.id)];
    let next_step = Advice::steps(wait.next_step.into_iter().chain([abort]));
    Some(WaitReason::new(wait.reason).next(next_step))
}

/// Explains why a `leader` that is asked to resign has not done so. The caller knows that it has not.
fn wait_for_resignation(snapshot: &Snapshot, leader: &str) -> Option<WaitReason> {
    let name = snapshot.tree.server(leader).name();
    wait_for_good_server(snapshot, leader).or_else(|| {
        let wait = WaitReason::new(format!("the leader {name} has not resigned yet"));
        Some(wait.next(format!("if this persists, read the log of {name}")))
    })
}

/// Explains why the planned `leader` has not taken over. The caller knows that it has not.
fn wait_for_takeover(snapshot: &Snapshot, leader: &str) -> Option<WaitReason> {
    let name = snapshot.tree.server(leader).name();
    wait_for_good_server(snapshot, leader).or_else(|| {
        let wait = WaitReason::new(format!("{name} has not taken over as the leader yet"));
        Some(wait.next(format!("if this persists, read the log of {name}")))
    })
}

/// The planned followers that are not in sync for all shards that move together. Failed followers block no job.
fn catching_up(snapshot: &Snapshot, shard: &Shard<'_>) -> Option<WaitReason> {
    let tree = &snapshot.tree;
    let group = shard.group();
    let mut behind = shard.planned();
    behind.retain(|id| {
        !tree.server(id).is_failed() && group.shards().iter().any(|member| !member.in_sync().contains(id))
    });

    let first = *behind.first()?;
    wait_for_good_server(snapshot, first).or_else(|| {
        let followers = names(snapshot, behind.clone());
        let leader = names(snapshot, shard.leader());
        let verb = if behind.len() == 1 { "is" } else { "are" };
        let reason = format!(
            "{followers} {verb} not in sync with the leader {leader} yet; \
             the agency cannot tell whether the copy is making progress"
        );
        let follower = tree.server(first).name();
        Some(WaitReason::new(reason).next(format!(
            "wait if the shard is large; else read the log of {follower}, and check that it can reach {leader}"
        )))
    })
}

fn queued_failover(snapshot: &Snapshot, job: &Job) -> Option<WaitReason> {
    let shard = shard_of(&snapshot.tree, job)?;
    if let Some(wait) = shard_lock(&shard) {
        return Some(wait);
    }
    if !shard.group().successors().is_empty() {
        return None;
    }

    let recovery = bring_back(snapshot, &[shard.leader()?]);
    let next_step = advice![
        recovery,
        "; if its data is lost for good: ",
        Advice::command("shard failover")
    ];
    Some(WaitReason::new("no follower that can take over has all writes").next(next_step))
}

/// Explains why a job cannot add a follower yet: a delay, a locked shard, or no free DB-server.
fn wait_for_new_follower(snapshot: &Snapshot, job: &Job) -> Option<WaitReason> {
    if let Some(left) = snapshot.until(job.string("notBefore").and_then(parse_timestamp)) {
        return Some(WaitReason::new(format!(
            "it is delayed on purpose for {} more",
            duration(left)
        )));
    }

    let shard = shard_of(&snapshot.tree, job)?;
    if let Some(wait) = shard_lock(&shard) {
        return Some(wait);
    }
    if shard.group().new_followers().next().is_some() {
        return None;
    }

    let mut servers = shard.planned().into_iter().map(|id| snapshot.tree.server(id));
    let restart = servers
        .find(|server| server.is_failed())
        .map(|server| format!("{}, or ", bring_back(snapshot, &[server.id])))
        .unwrap_or_default();
    Some(WaitReason::new("no DB-server is free to take a new replica").next(format!("{restart}add a DB-server")))
}

/// Reports a replicated log that has not yet reached the Target version that the job stores under `key`.
fn wait_for_convergence(tree: &Tree, job: &Job, log: &str, key: &'static str) -> Option<WaitReason> {
    let database = job.string("database")?;
    let expected = tree.node(job.path()).at(key).number()?;
    let reached = tree.target_version(&paths::current_log(database, log));
    if reached.is_some_and(|reached| reached >= expected) {
        return None;
    }

    let reason = format!("replicated log {database}/{log} has not reached the requested state");
    Some(WaitReason::new(reason).next(advice![
        "if this persists, see its findings: ",
        Advice::inspection("doctor")
    ]))
}
