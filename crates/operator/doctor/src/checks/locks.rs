//! Checks for locks, maintenance, hot backups, and other states that block the cluster.
//!
//! Most of these states are set on purpose. The checks therefore tell a state that is in force from a *stale* one,
//! which has outlived its reason, such as the lock of a job that has ended or a maintenance that has expired.
//!
//! Each row of the `checks!` table has the id of a finding, the part of the agency's tree that it examines, and a
//! function. That is called once for the `Cluster`, or once for each entry below the listed paths. It builds a problem
//! from its impact, as in `Degraded.at(node, consequence, cause)`, and may add advice (`next`) and a change of the tree
//! (`fix`). Every key that a check has read becomes a precondition of its fix.
//!
//! The *supervision* is the part of the agency that monitors the servers, and runs *jobs* such as a failover or the
//! move of a shard. In the tree, `Target` has requests, `Plan` the intended state, and `Current` the reported state.

use std::time::{Duration, SystemTime};

use agencysh_model::repair::server::{failover_command, has_missed_failover};
use agencysh_model::words::{bring_back, duration, listed, plain, shown, word};
use agencysh_model::{Advice, Job, Lease, Node, Snapshot, Step, Tree, advice, paths};
use agencysh_store::Value;

use super::TreeEntry;
use crate::Impact::{Blocked, Degraded, Leftover, Note, Unavailable};
use crate::finding::Problem;

// Ids that the overview refers to.
pub(crate) const SUPERVISION_MAINTENANCE: &str = "supervision-maintenance";
pub(crate) const SERVER_MAINTENANCE: &str = "server-maintenance";
pub(crate) const LOCK_STALE: &str = "lock-stale";

checks! {
    "cluster-read-only": Cluster => read_only_mode;
    "licence-expired": Cluster => licence_expired;
    "cluster-shutdown": Cluster => shutdown_requested;
    SUPERVISION_MAINTENANCE: Cluster => supervision_maintenance, HealthUncertain;
    "supervision-stopped": Cluster => supervision_stopped, HealthUncertain;
    SERVER_MAINTENANCE: Entries[REQUESTED_MAINTENANCE, CONFIRMED_MAINTENANCE] => server_maintenance;
    LOCK_STALE: Entries[SERVER_LOCKS, SHARD_LOCKS] => stale_job_lock;
    "lock-held": Cluster => held_section_locks;
    "hot-backup-lock": Cluster => hot_backup_lock;
    "hot-backup-transfer-stale": DatabaseEntries["Target/HotBackup"] => abandoned_transfer;
    "hot-backup-transfer-stale": Cluster => stale_transfer_locks;
}

// The maintenance of single DB-servers, by server id.
const REQUESTED_MAINTENANCE: &str = "Target/MaintenanceDBServers";
const CONFIRMED_MAINTENANCE: &str = "Current/MaintenanceDBServers";

// The locks that jobs hold, by server id and by shard name.
const SERVER_LOCKS: &str = "Supervision/DBServers";
const SHARD_LOCKS: &str = "Supervision/Shards";

/// A hot backup locks the cluster for minutes; a lock that ends later than this is suspicious.
const MAX_BACKUP_DURATION: Duration = Duration::from_secs(3600);

/// Time that the supervision gets to remove an expired lock.
const CLEANUP_DELAY: Duration = Duration::from_secs(60);

/// Time after the end of a licence for which older versions still accept writes.
const LICENCE_GRACE_PERIOD: Duration = Duration::from_secs(14 * 86_400);

// Consequences that several checks share.
const NO_FAILOVER: &str = "nothing fails over, and no job runs";
const NO_TRANSFER: &str = "a hot backup may not be transferred again for now";
const MAINTENANCE_STILL_SHOWN: &str = "tools may show a maintenance that is over";

fn read_only_mode(_: &Snapshot, tree: &Tree) -> Option<Problem> {
    let node = tree.node("Readonly");
    if !node.is_true() {
        return None;
    }

    if tree.is_replication_target() {
        let cause = "it is the target of a running replication between data centres, which would break otherwise";
        let problem = Note.at(&node, "the cluster is read-only, as it has to be", cause);
        return Some(problem.next("nothing"));
    }

    let fix = Step::removal("the read-only mode of the cluster", &node);
    let problem = Unavailable.at(&node, "no data can be written", "the cluster is in read-only mode");
    Some(problem.of_cluster().fix(fix))
}

fn licence_expired(snapshot: &Snapshot, tree: &Tree) -> Option<Problem> {
    let node = tree.node(".license/features/expires");
    let seconds = node.number()?;
    if seconds == 0 {
        return None;
    }
    let ago = snapshot.since(SystemTime::UNIX_EPOCH.checked_add(Duration::from_secs(seconds)))?;

    let cause = format!("the licence expired {} ago", duration(ago));
    let problem = if ago > LICENCE_GRACE_PERIOD {
        Unavailable.at(&node, "no data can be written", cause).of_cluster()
    } else {
        Degraded.at(&node, "the cluster may be read-only, or become so soon", cause)
    };
    Some(problem.next("check GET /_admin/license on a coordinator, and install a new licence"))
}

fn shutdown_requested(_: &Snapshot, tree: &Tree) -> Option<Problem> {
    let node = tree.node("Shutdown");
    if !node.is_true() {
        return None;
    }

    Some(Note.at(
        &node,
        "servers shut down again as soon as they start",
        "a shutdown of the cluster is requested",
    ))
}

/// Reports a maintenance of the supervision. There is no fix if it has expired, or if a hot backup needs it.
fn supervision_maintenance(snapshot: &Snapshot, tree: &Tree) -> Option<Problem> {
    let node = tree.node(paths::MAINTENANCE);
    let until = match tree.maintenance(snapshot.now) {
        Lease::Absent => return None,
        Lease::Active { until } => until,
        Lease::Expired { since } => {
            let ago = snapshot
                .since(since)
                .map(|ago| format!(" {} ago", duration(ago)))
                .unwrap_or_default();
            let cause = format!("the maintenance of the supervision expired{ago}, and its key still exists");
            return Some(Leftover.at(&node, MAINTENANCE_STILL_SHOWN, cause));
        }
    };

    if tree.hot_backup_lock(snapshot.now).is_active() {
        let cause = "a hot backup is running, and holds the supervision in maintenance";
        let problem = Note.at(&node, format!("{NO_FAILOVER}, for now"), cause);
        return Some(problem.next("wait until the backup has ended"));
    }

    let limit = snapshot.until(until).map_or("without a time limit".to_owned(), |left| {
        format!("for {} more", duration(left))
    });
    let cause = format!("the supervision is in maintenance {limit}, and would not notice a failed server");
    let problem = Degraded.at(&node, NO_FAILOVER, cause);
    Some(problem.fix(Step::new("end", "the maintenance of the supervision").delete(&node)))
}

/// Reports a supervision that has not returned to its normal mode, although no maintenance is requested.
fn supervision_stopped(_: &Snapshot, tree: &Tree) -> Option<Problem> {
    let node = tree.node("Supervision/State/Mode");
    let mode = node.value()?;
    if mode.as_str() == Some("Normal") || tree.has(paths::MAINTENANCE) {
        return None;
    }
    let cause = format!(
        "the supervision has not resumed yet: its mode is {}, but there is no maintenance",
        shown(Some(mode))
    );
    Some(Note.at(&node, NO_FAILOVER, cause))
}

/// Reports the maintenance of a DB-server. It is in force if Target requests it and its end has not passed; any other
/// entry is a leftover.
fn server_maintenance(snapshot: &Snapshot, entry: &TreeEntry<'_>) -> Option<Problem> {
    let server = snapshot.tree.server(entry.key);
    let is_requested = entry.parent == REQUESTED_MAINTENANCE;
    // A maintenance with entries in both sections is reported once, for Target.
    if !is_requested && server.entry(REQUESTED_MAINTENANCE).exists() {
        return None;
    }

    let name = server.name();
    let end = entry.node.at("Until");
    if !is_requested || snapshot.since(end.time()).is_some() {
        let cause = format!("the maintenance of {name} has ended or expired, and its entry still exists");
        return Some(Leftover.at(&entry.node, MAINTENANCE_STILL_SHOWN, cause));
    }

    let mut next_step = Advice::command(format!("server maintenance {} off", word(name)));
    // If the server has failed during its maintenance, ending that does not start a failover.
    if has_missed_failover(&snapshot.tree, &server) {
        let recovery = bring_back(snapshot, &[server.id]);
        next_step = advice![
            recovery,
            "; or, for a failover: ",
            next_step,
            "; and then: ",
            failover_command()
        ];
    }

    let cause = format!("it is in maintenance until {}", end.string().unwrap_or("that is ended"));
    let problem = Degraded.at(&entry.node, format!("the shards of {name} do not fail over"), cause);
    // While the server is down, only its operator knows whether it is about to return.
    if !server.is_good() {
        return Some(problem.next(next_step));
    }
    let fix = Step::new("end", format!("the maintenance of {name}")).delete(&entry.node);
    Some(problem.fix(fix).next(next_step))
}

/// A server or shard that jobs have locked, so that no other job works on it.
#[derive(Clone, Copy)]
enum LockedResource<'a> {
    Server(&'a str),
    Shard(&'a str),
}

/// Whether a job that is named in a lock is entitled to it.
#[derive(Clone, Copy, PartialEq, Eq)]
enum HolderStatus {
    Valid,
    /// The job has ended, or does not exist.
    NotRunning,
    /// The job is open, but is about another server or shard.
    Unrelated,
}

/// Reports the lock of a server or shard that has a stale holder. The fix keeps the valid holders.
fn stale_job_lock(snapshot: &Snapshot, entry: &TreeEntry<'_>) -> Option<Problem> {
    let tree = &snapshot.tree;
    let resource = if entry.parent == SHARD_LOCKS {
        LockedResource::Shard(entry.key)
    } else {
        LockedResource::Server(entry.key)
    };

    let status = |holder: &Value| holder_status(tree, holder, resource);
    let (valid, stale): (Vec<&Value>, Vec<&Value>) = lock_holders(entry.node.value()?)
        .iter()
        .partition(|&holder| status(holder) == HolderStatus::Valid);
    if stale.is_empty() {
        return None;
    }

    let (name, consequence) = match resource {
        LockedResource::Server(id) => (tree.server(id).name(), "can neither be cleaned out nor fail over"),
        LockedResource::Shard(name) => (name, "can neither move nor fail over"),
    };
    let reason = if stale.iter().all(|&holder| status(holder) == HolderStatus::NotRunning) {
        "is not running"
    } else {
        "does not concern it"
    };

    let jobs = listed(stale.iter().map(|holder| plain(Some(holder))));
    let fix = Step::new("remove", format!("the lock of job {jobs} on {name}"));
    let fix = if valid.is_empty() {
        fix.delete(&entry.node)
    } else {
        fix.set(&entry.node, valid)
    };

    let cause = format!("it is locked by job {jobs}, which {reason}");
    Some(Blocked.at(&entry.node, consequence, cause).about(name).fix(fix))
}

/// The job ids in a lock, which is a single id, an array of them, or an empty object.
fn lock_holders(lock: &Value) -> &[Value] {
    match lock {
        Value::Array(holders) => holders.as_slice(),
        Value::Object(object) if object.is_empty() => &[],
        holder => std::slice::from_ref(holder),
    }
}

fn holder_status(tree: &Tree, holder: &Value, resource: LockedResource<'_>) -> HolderStatus {
    let Some(job) = holder.as_str().and_then(|id| Job::find_open(tree, id)) else {
        return HolderStatus::NotRunning;
    };

    let may_lock = match resource {
        LockedResource::Server(id) => may_lock_server(tree, &job, id),
        LockedResource::Shard(name) => may_lock_shard(tree, &job, name),
    };
    if may_lock {
        HolderStatus::Valid
    } else {
        HolderStatus::Unrelated
    }
}

/// Returns whether a job has a reason to lock a server. If in doubt, it returns true.
fn may_lock_server(tree: &Tree, job: &Job, server_id: &str) -> bool {
    // If the job names no server of this cluster, there is no telling which one it is about.
    let named = super::jobs::named_servers(job);
    named.contains(&server_id) || !named.iter().any(|id| tree.server(id).is_planned())
}

/// Returns whether a job has a reason to lock a shard. If in doubt, it returns true.
fn may_lock_shard(tree: &Tree, job: &Job, shard_name: &str) -> bool {
    let Some(job_shard) = job.string("shard") else {
        // A job about a whole server has no reason to lock a shard. Any other job gets the benefit of the doubt.
        return job.string("server").is_none();
    };
    if job_shard == shard_name {
        return true;
    }

    // Shards that are distributed like another one, their prototype, move together and share the prototype's lock.
    let prototype = |name| tree.look_up_shard(name).map(|shard| shard.prototype().name);
    prototype(job_shard).is_none_or(|job_prototype| Some(job_prototype) == prototype(shard_name))
}

/// Reports the locks of whole sections of the tree, which only old tools use.
fn held_section_locks(_: &Snapshot, tree: &Tree) -> Vec<Problem> {
    let sections = ["Plan", "Current", "Target"];
    sections
        .into_iter()
        .filter_map(|section| held_section_lock(tree, section))
        .collect()
}

fn held_section_lock(tree: &Tree, section: &'static str) -> Option<Problem> {
    let node = tree.node(section).at("Lock");
    let lock = node.non_null()?;
    if lock.as_str() == Some("UNLOCKED") {
        return None;
    }

    let cause = format!("its lock is {}, expected UNLOCKED", shown(Some(lock)));
    let problem = Leftover.at(&node, format!("old tools cannot change {section}"), cause);
    Some(problem.fix(Step::replacement(&node, "UNLOCKED")))
}

/// Reports a hot backup lock that has expired or lasts implausibly long. Its removal is offered only if it is stale,
/// which means that it has expired or that no backup can be running.
fn hot_backup_lock(snapshot: &Snapshot, tree: &Tree) -> Option<Problem> {
    // A running backup keeps the supervision in maintenance.
    let may_be_running = || tree.maintenance(snapshot.now).is_active();
    match tree.hot_backup_lock(snapshot.now) {
        Lease::Absent => None,
        Lease::Expired { since } => {
            let ago = snapshot.since(since)?;
            if ago <= CLEANUP_DELAY {
                return None;
            }
            let cause = format!(
                "the lock of a hot backup expired {} ago, but still exists",
                duration(ago)
            );
            Some(stale_backup_lock(tree, &cause))
        }
        Lease::Active { until: None } if may_be_running() => None,
        Lease::Active { until: None } => {
            let cause = "the lock of a hot backup never expires, and no backup is running";
            Some(stale_backup_lock(tree, cause))
        }
        Lease::Active { until } => {
            let left = snapshot.until(until)?;
            if left <= MAX_BACKUP_DURATION {
                return None;
            }
            let cause = format!("the lock of a hot backup lasts for {} more", duration(left));
            if may_be_running() {
                Some(suspicious_backup_lock(tree, &cause))
            } else {
                Some(stale_backup_lock(tree, &cause))
            }
        }
    }
}

/// The problem of a lock that a backup may still need. The decision is left to the operator.
fn suspicious_backup_lock(tree: &Tree, cause: &str) -> Problem {
    let node = tree.node(paths::HOT_BACKUP_LOCK);
    let problem = Degraded.at(&node, "no hot backup can be created", cause);
    problem.next(advice![
        "if no backup is running: ",
        Advice::command("maintenance off --force")
    ])
}

/// The problem of a lock that no backup needs, with its removal as the fix.
fn stale_backup_lock(tree: &Tree, cause: &str) -> Problem {
    let fix = Step::removal("the lock of the hot backup", &tree.node(paths::HOT_BACKUP_LOCK));
    suspicious_backup_lock(tree, cause).fix(fix)
}

/// The state of one DB-server's part of a *transfer*, which is the upload or download of a hot backup.
#[derive(Clone, Copy, PartialEq, Eq)]
enum TransferState {
    Running,
    Ended,
    /// The part will never end, because its server has failed or restarted since the transfer started.
    Abandoned,
}

/// Determines the state of `part`, which is the entry of a server below `DBServers` in a transfer.
fn transfer_state(tree: &Tree, server_id: &str, part: &Node<'_>) -> TransferState {
    if matches!(part.at("Status").string(), Some("COMPLETED" | "FAILED" | "CANCELLED")) {
        return TransferState::Ended;
    }

    let server = tree.server(server_id);
    let reboot_ids = part.at("rebootId").number().zip(server.reboot_id());
    let has_restarted = reboot_ids.is_some_and(|(at_start, now)| at_start != now);
    if server.is_lost() || has_restarted {
        TransferState::Abandoned
    } else {
        TransferState::Running
    }
}

fn is_transfer_running(tree: &Tree, transfer: &Node<'_>) -> bool {
    let mut parts = transfer.at("DBServers").children();
    parts.any(|(server_id, part)| transfer_state(tree, server_id, &part) == TransferState::Running)
}

/// Reports each abandoned part of the transfer at `Target/HotBackup/TransferJobs/<id>`.
fn abandoned_transfer(snapshot: &Snapshot, entry: &TreeEntry<'_>) -> Vec<Problem> {
    // `DatabaseEntries` visits the entries two levels below a path. It calls the key in between `database`, although
    // here it is not the name of one.
    if entry.database != "TransferJobs" {
        return Vec::new();
    }

    let tree = &snapshot.tree;
    let mut problems = Vec::new();
    for (server_id, part) in entry.node.at("DBServers").children() {
        if transfer_state(tree, server_id, &part) == TransferState::Abandoned {
            let name = tree.server(server_id).name();
            let cause = format!(
                "transfer {} cannot finish, as {name} has failed or restarted since it began",
                entry.key
            );
            problems.push(Note.at(&part, NO_TRANSFER, cause));
        }
    }
    problems
}

/// Reports the locks that transfers have left behind.
fn stale_transfer_locks(_: &Snapshot, tree: &Tree) -> Vec<Problem> {
    // A lock's path contains the destination of its transfer, but the job does not, so the two cannot be matched. Locks
    // are therefore checked only while no transfer is running.
    let backup = tree.node("Target/HotBackup");
    let mut transfers = backup.at("TransferJobs").children();
    if transfers.any(|(_, transfer)| is_transfer_running(tree, &transfer)) {
        return Vec::new();
    }

    let mut problems = Vec::new();
    for (kind, locks) in backup.at("Transfers").children() {
        if contains_lock(&locks) {
            let cause = format!("there are locks below Transfers/{kind}, but no transfer is running");
            problems.push(Note.at(&locks, NO_TRANSFER, cause));
        }
    }
    problems
}

/// Returns whether there is more below a node than the empty objects that removed locks leave behind.
fn contains_lock(node: &Node<'_>) -> bool {
    !node.is_object() || node.children().any(|(_, child)| contains_lock(&child))
}
