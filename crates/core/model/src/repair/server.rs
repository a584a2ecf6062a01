//! Clean-out, resignation, failover and removal of servers.

use agencysh_store::Value;
use serde_json::json;

use super::shard::{move_replica, needs_failover};
use super::{Decision, find_server, fix_command, job, refuse, see_doctor};
use crate::timestamp::timestamp;
use crate::words::{count, listed, server_with_state, word};
use crate::{
    Advice, Job, JobKind, JobState, Lock, Log, Refusal, Role, Server, Snapshot, Step, Transaction, Tree, advice, paths,
};

/// The objects that are keyed by server id, and from which a removal deletes the server.
const SERVER_ENTRIES: [&str; 11] = [
    "Plan/DBServers",
    "Plan/Coordinators",
    "Current/DBServers",
    "Current/Coordinators",
    "Current/ServersRegistered",
    "Current/ServersKnown",
    "Current/MaintenanceDBServers",
    "Supervision/Health",
    "Target/MapUniqueToShortID",
    "Target/FailedServers",
    "Target/MaintenanceDBServers",
];

/// The number of logs for which a refused removal lists the next step.
const MAX_ADVISED_LOGS: usize = 20;

/// The command for a server that [has missed its failover](has_missed_failover).
pub fn failover_command() -> Advice {
    fix_command("failover-not-started")
}

/// Which replicas on a server are meant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Replicas {
    /// Leaders and followers.
    All,
    /// Only those that lead their shard or log.
    Leaders,
}

/// The shards and logs that the Plan has on a server, such as `s11 of shop/orders`.
/// Followers of satellite collections do not count: each DB-server has one for as long as it exists.
pub fn replicas_on(tree: &Tree, id: &str, which: Replicas) -> Vec<String> {
    let is_on = |leader: Option<&str>, all: Vec<&str>| match which {
        Replicas::All => leader == Some(id) || all.contains(&id),
        Replicas::Leaders => leader == Some(id),
    };
    // With replication version 2, a shard's list in the Plan follows its log only some time after a job has ended.
    let shards = tree
        .shards()
        .filter(|shard| is_on(shard.intended_leader(), shard.intended_replicas()));
    let shards = shards.filter(|shard| shard.leader() == Some(id) || !shard.collection.is_satellite());
    let logs = tree.logs().filter(|log| is_on(log.leader(), log.participants()));

    let shards = shards.map(|shard| format!("{} of {}", shard.name, shard.collection.full_name()));
    shards
        .chain(logs.map(|log| format!("replicated log {}/{}", log.database, log.id)))
        .collect()
}

/// Runs the checks that both job types share, then creates the job for a DB-server or names the existing one.
///
/// `undo_moves` is `None` for a clean-out, which has no such parameter. `check` holds the checks of one job type and
/// may add warnings; it runs only if a new job is needed.
fn server_job(
    snapshot: &Snapshot,
    server: &Server<'_>,
    kind: JobKind,
    undo_moves: Option<bool>,
    step: Step,
    check: impl Fn(&Snapshot, Step) -> Decision,
) -> Decision {
    // Repeating a command resumes its job. A job of another type, or with other parameters, is a conflict.
    if let Some(open) = Job::all_open(&snapshot.tree).find(|job| job.string("server") == Some(server.id)) {
        let undoes_moves = snapshot
            .tree
            .node(open.path())
            .at("undoMoves")
            .boolean()
            .unwrap_or(true);
        if open.kind() == Some(kind) && undo_moves.is_none_or(|wanted| wanted == undoes_moves) {
            return Ok(job::resume(step, &open));
        }
        return Err(job::busy(&open.id, server.name()));
    }

    require_ready_for_job(snapshot, server)?;

    let mut parameters = vec![("server", json!(server.id))];
    if let Some(undo_moves) = undo_moves {
        parameters.push(("undoMoves", json!(undo_moves)));
    }

    let tree = &snapshot.tree;
    let mut step = match check(snapshot, step.clone()) {
        Ok(step) => step,
        Err(refusal) => {
            // A server that resigns can take no shards, but only until its job has ended.
            let running = Job::all(tree, JobState::Pending);
            let resignations: Vec<Job> = running
                .filter(|job| job.kind() == Some(JobKind::ResignLeadership))
                .collect();
            let Some(first) = resignations.first() else {
                return Err(refusal);
            };
            let later = check(&after_resignations(snapshot, &resignations)?, step)?;
            return Err(behind(snapshot, later.action(), first, "finished"));
        }
    };
    let holders = server.lock().holders().to_vec();
    if !holders.is_empty() {
        let name = server.name();
        step = step.warn(format!(
            "the job starts only when {name} is no longer locked by job {}",
            listed(holders)
        ));
    }

    // The lists of jobs are read after this, so that they stay preconditions.
    job::leave_to_supervision(snapshot);
    if let Some(other) = Job::blocking(tree, kind) {
        let waits_for_end = kind.blocking_states().contains(&JobState::Pending);
        let reached = if waits_for_end { "finished" } else { "started" };
        return Err(behind(snapshot, step.action(), &other, reached));
    }
    step.server_job = Some((kind, server.id.to_owned()));
    job::create(snapshot, step, kind, parameters)
}

/// The cluster as it will be when these jobs have released their servers.
fn after_resignations(snapshot: &Snapshot, jobs: &[Job]) -> Result<Snapshot, Refusal> {
    let tree = &snapshot.tree;
    let resigning: Vec<&str> = jobs.iter().filter_map(|job| job.string("server")).collect();
    let mut leaving = tree.node(paths::TO_BE_CLEANED_SERVERS).strings();
    leaving.retain(|id| !resigning.contains(id));

    let mut release = Transaction::new().set(paths::TO_BE_CLEANED_SERVERS, json!(leaving));
    for id in resigning {
        release = release.delete(format!("{}/{id}", paths::SERVER_LOCKS));
    }
    let tree = tree.after(&release);
    Ok(Snapshot {
        tree: tree.map_err(|error| Refusal::WrongState(error.to_string().into()))?,
        ..snapshot.clone()
    })
}

/// The refusal of an action that has to wait until the job of another server has `reached` a state.
fn behind(snapshot: &Snapshot, action: String, other: &Job, reached: &str) -> Refusal {
    let server = snapshot.tree.server(other.string("server").unwrap_or("no server"));
    let until = format!(
        "job {} ({} of {}) has {reached}",
        other.id,
        other.type_name(),
        server.name()
    );
    job::postponed(snapshot, action, until)
}

/// Requires that a DB-server can hand over its shards: it is running, still in use, and not locked for good.
fn require_ready_for_job(snapshot: &Snapshot, server: &Server<'_>) -> Result<(), Refusal> {
    if !server.is_good() || !server.is_planned() {
        refuse!(
            "{} is not a running DB-server, and cannot hand over its shards",
            server_with_state(snapshot, server.id)
        );
    }

    if server.is_cleaned() {
        refuse!("{} is already cleaned out", server.name());
    }

    if server.is_listed_as_failed() {
        refuse!([
            format!("{} is still listed as failed: ", server.name()),
            fix_command("server-not-failed")
        ]);
    }

    // Moves to the server, such as those of another clean-out, share its lock. The supervision waits for them.
    let is_lock_passing = match server.lock() {
        Lock::Free => true,
        Lock::Shared(holders) => holders.iter().all(|id| Job::find_open(&snapshot.tree, id).is_some()),
        Lock::Exclusive(_) => false,
    };
    if !is_lock_passing {
        refuse!([
            format!("{} is locked by job {}", server.name(), listed(server.lock().holders())),
            see_doctor()
        ]);
    }
    Ok(())
}

/// Says why the other DB-servers are too few to take the shards of this one, if they are.
pub fn server_shortage(snapshot: &Snapshot, server: &Server<'_>) -> Option<String> {
    let tree = &snapshot.tree;
    let targets = tree
        .planned_servers(Role::DbServer)
        .filter(|other| other.id != server.id && other.accepts_shards() && !other.has_maintenance(snapshot.now))
        .count() as u64;

    let largest = tree
        .collections()
        .max_by_key(|collection| collection.replication_factor());
    if let Some(largest) = largest
        && let Some(factor) = largest.replication_factor()
        && factor > targets
    {
        let name = largest.full_name();
        let remaining = count(targets, "usable DB-server");
        return Some(format!(
            "{name} has replicationFactor {factor}, but {remaining} would remain"
        ));
    }
    if targets == 0 {
        Some("no other DB-server can take shards".to_owned())
    } else {
        None
    }
}

/// Moves all shards and logs away from a DB-server, so that it can be removed.
///
/// # Errors
/// The server is unknown, not `GOOD` or busy, or the others cannot take its shards. [`Refusal::NotYet`] while another
/// clean-out or resignation is queued or running.
pub fn clean_out(snapshot: &Snapshot, name: &str) -> Decision {
    let server = find_server(snapshot, name, Some(Role::DbServer))?;
    // The job finds the replicas itself, so they need not be preconditions.
    let replicas = replicas_on(&snapshot.tree.without_recording(), server.id, Replicas::All);
    let replicas = count(replicas.len(), "replica");
    let step = Step::new("clean", format!("out {} with its {replicas}", server.name()));

    let undo_moves = None;
    let check = |snapshot: &Snapshot, step| check_clean_out(snapshot, &server, step);
    server_job(snapshot, &server, JobKind::CleanOutServer, undo_moves, step, check)
}

/// Refuses if the other DB-servers are too few, or if a shard cannot be moved.
fn check_clean_out(snapshot: &Snapshot, server: &Server<'_>, step: Step) -> Decision {
    if let Some(shortage) = server_shortage(snapshot, server) {
        refuse!("{shortage}; add one first");
    }

    let tree = snapshot.tree.without_recording();
    let mut own = tree.shards().filter(|shard| shard.planned().contains(&server.id));
    if let Some(shard) = own.find(needs_failover) {
        refuse!([
            format!("{} has lost its leader, and cannot be moved", shard.name),
            see_doctor()
        ]);
    }
    Ok(step)
}

/// Hands the leaderships of a DB-server to in-sync followers before a restart. With `undo_moves`, they
/// move back afterwards.
///
/// # Errors
/// The server is unknown, not `GOOD` or busy. [`Refusal::NotYet`] while another clean-out or resignation is queued, or
/// while a server that has to take over is resigning.
pub fn resign(snapshot: &Snapshot, name: &str, undo_moves: bool) -> Decision {
    let server = find_server(snapshot, name, Some(Role::DbServer))?;
    let step = Step::new("move", format!("the leaderships of {} to its followers", server.name()));

    server_job(
        snapshot,
        &server,
        JobKind::ResignLeadership,
        Some(undo_moves),
        step,
        |snapshot, step| check_resignation(&snapshot.tree, &server, step),
    )
}

/// Refuses if no other DB-server is available, and warns of the shards that no follower can take over.
fn check_resignation(tree: &Tree, server: &Server<'_>, step: Step) -> Decision {
    if !tree
        .planned_servers(Role::DbServer)
        .any(|other| other.id != server.id && other.is_available())
    {
        refuse!("there is no other DB-server");
    }

    // The job checks Current itself, so the warning need not add preconditions.
    let unrecorded = tree.without_recording();
    let led = unrecorded
        .shards()
        .filter(|shard| shard.leader() == Some(server.id) && shard.collection.distribute_shards_like().is_none());
    let staying = led.filter(|shard| shard.group().successors().is_empty());
    let staying: Vec<_> = staying
        .map(|shard| format!("{} of {}", shard.name, shard.collection.full_name()))
        .collect();
    if staying.is_empty() {
        return Ok(step);
    }

    Ok(step.warn(format!(
        "it stays the leader of {}: no follower can take over",
        listed(staying)
    )))
}

/// Returns whether a `FAILED` DB-server has shards whose failover will not start by itself. The supervision starts a
/// failover only at the moment at which the server becomes `FAILED`, and not if the server is in maintenance then.
pub fn has_missed_failover(tree: &Tree, server: &Server<'_>) -> bool {
    if !server.is_failed() || !server.is_planned() || server.is_listed_as_failed() {
        return false;
    }

    // The job checks the shards itself, so they need not be preconditions.
    let tree = tree.without_recording();
    let mut jobs = JobState::OPEN
        .into_iter()
        .flat_map(|state| tree.jobs_of_server(state, server.id));
    let has_job = jobs.any(|job| job.kind() == Some(JobKind::FailedServer) && job.string("server") == Some(server.id));
    !has_job && tree.has_replicated_shards_on(server.id)
}

/// Writes what the supervision writes when a DB-server becomes `FAILED`.
pub fn start_failover(snapshot: &Snapshot, server: &Server<'_>) -> Decision {
    let step = Step::new("start", format!("the failover of {}", server.name()));
    let step = step.set(&server.entry("Target/FailedServers"), json!([]));
    let parameters = [("server", json!(server.id)), ("failedLeaderAddsFollower", json!(true))];
    job::create(snapshot, step, JobKind::FailedServer, parameters)
}

/// Removes a `FAILED` DB-server or coordinator that nothing is planned on. If it returns, it registers again.
///
/// # Errors
/// The server is unknown, not `FAILED`, locked, or still planned for a shard or log.
pub fn remove(snapshot: &Snapshot, name: &str) -> Decision {
    let any_role = None;
    removal(snapshot, &find_server(snapshot, name, any_role)?)
}

/// Like [`remove`], for a server that is known already.
pub fn removal(snapshot: &Snapshot, server: &Server<'_>) -> Decision {
    let tree = &snapshot.tree;
    let name = server.name();
    if !server.is_failed() {
        refuse!(
            "{} is not FAILED; clean it out and stop it first, or, if it has died, wait for that status",
            server_with_state(snapshot, server.id)
        );
    }
    if !server.lock().holders().is_empty() {
        refuse!([
            format!("{name} is locked by job {}", listed(server.lock().holders())),
            see_doctor()
        ]);
    }
    if server.role() != Some(Role::Coordinator) {
        require_unused(snapshot, server)?;
    }

    let step = Step::new("remove", format!("{name} from the cluster"));
    let step = delete_entries(step, tree, server);
    let Some(now) = snapshot.now else {
        refuse!("the time of the cluster is unknown, and the record of a removal needs it; try again");
    };
    Ok(step.set(&server.entry("Target/RemovedServers"), timestamp(now)))
}

/// Adds the edits that delete a server's own entries, its reports on databases, and its place in the clean-out lists.
fn delete_entries(mut step: Step, tree: &Tree, server: &Server<'_>) -> Step {
    let databases = tree.node("Current/Databases").unrecorded().children();
    let reports = databases.map(|(_, reports)| reports.child(server.id));
    let entries = SERVER_ENTRIES
        .into_iter()
        .map(|parent| server.entry(parent))
        .chain(reports);

    for entry in entries {
        if entry.unrecorded().exists() {
            step = step.delete(&entry);
        }
    }

    for list in ["Target/CleanedServers", "Target/ToBeCleanedServers"] {
        step = step.erase(&tree.node(list), &Value::from(server.id));
    }
    step
}

/// Requires that no shard or log may need the data of a `FAILED` DB-server.
fn require_unused(snapshot: &Snapshot, server: &Server<'_>) -> Result<(), Refusal> {
    let tree = &snapshot.tree;
    if let Some(path) = tree.unreadable_shards() {
        refuse!([
            format!("{path} is missing or invalid, and may name {}", server.name()),
            see_doctor()
        ]);
    }

    let mut uses = replicas_on(tree, server.id, Replicas::All);
    for (database, logs) in tree.node("Target/ReplicatedLogs").searched().children() {
        let requested = logs
            .children()
            .filter(|(_, log)| log.at("participants").child(server.id).exists());
        uses.extend(requested.map(|(id, _)| format!("replicated log {database}/{id}")));
    }

    // The server is still needed for a satellite collection without a leader, and for a shard that nobody has taken
    // over. A FAILED server reports nothing new, so Current need not be a precondition.
    let unrecorded = tree.without_recording();
    let needed = unrecorded.shards().filter(|shard| {
        let awaits_failover = shard.planned().contains(&server.id) && needs_failover(shard);
        awaits_failover || shard.in_sync().first() == Some(&server.id)
    });
    uses.extend(needed.map(|shard| shard.name.to_owned()));

    let Some(first) = uses.first() else {
        return Ok(());
    };
    let reason = format!("{} still has shards or logs, such as {first}", server.name());
    match steps_out_of_logs(snapshot, server) {
        Some(steps) => refuse!([reason, "; ", steps]),
        None => refuse!([reason, see_doctor()]),
    }
}

/// Says how to take a lost DB-server out of its replicated logs, which the supervision never does by itself. Returns
/// `None` if it is in none.
fn steps_out_of_logs(snapshot: &Snapshot, server: &Server<'_>) -> Option<Advice> {
    let logs = Vec::from_iter(
        snapshot
            .tree
            .logs()
            .filter(|log| log.participants().contains(&server.id)),
    );
    if logs.is_empty() {
        return None;
    }

    // The steps are on one line, because a command escapes the line breaks in a message.
    let advised = logs.iter().take(MAX_ADVISED_LOGS);
    let mut steps: Vec<Advice> = advised.map(|log| step_out_of(snapshot, log, server)).collect();
    if logs.len() > MAX_ADVISED_LOGS {
        let rest = count(logs.len() - MAX_ADVISED_LOGS, "more log");
        steps.push(format!("then repeat this command for {rest}").into());
    }
    Some(advice![
        "the supervision does not replace it in replicated logs, so first: ",
        Advice::steps(steps)
    ])
}

fn step_out_of(snapshot: &Snapshot, log: &Log<'_>, server: &Server<'_>) -> Advice {
    let name = format!("replicated log {}/{}", log.database, log.id);
    let mut candidates = snapshot.tree.planned_servers(Role::DbServer);
    let Some(free) = candidates.find(|other| other.accepts_shards() && !log.participants().contains(&other.id)) else {
        return format!("add a DB-server, since none is free for {name}").into();
    };
    let lost = server.name();
    let Some(shard) = log.shards().first().map(|shard| shard.prototype().name) else {
        return format!(
            "in a script, call reconfigure(#{{ add: [{:?}], remove: [{lost:?}] }}) on {name}",
            free.name()
        )
        .into();
    };

    match move_replica(snapshot, shard, server.id, free.id) {
        Ok(_) => Advice::command(format!(
            "shard move {} {} {}",
            word(shard),
            word(lost),
            word(free.name())
        )),
        Err(refusal) => advice![format!("{shard} cannot be moved yet: "), refusal.advice()],
    }
}
