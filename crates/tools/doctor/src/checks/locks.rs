//! Locks, maintenance, hot backups, and other states that block the cluster.
//!
//! Most of these states are set on purpose. The checks therefore tell a state that is in force from one that has
//! outlived its reason, such as the lock of a job that has ended or a maintenance that has expired.

use std::time::{Duration, SystemTime};

use agencysh_model::repair::server::{START_FAILOVER, has_missed_failover};
use agencysh_model::words::{bring_back, duration, listed, plain, shown, word};
use agencysh_model::{Job, Lease, Node, Snapshot, Step, Tree, paths};
use agencysh_store::Value;

use super::TreeEntry;
use crate::Impact::{Blocked, Degraded, Leftover, Note, Unavailable};
use crate::finding::Problem;

// Ids that the overview refers to.
pub(crate) const SUPERVISION_MAINTENANCE: &str = "supervision-maintenance";
pub(crate) const SERVER_MAINTENANCE: &str = "server-maintenance";
pub(crate) const LOCK_STALE: &str = "lock-stale";

checks! {
    "cluster-read-only": Cluster => read_only;
    "licence-expired": Cluster => licence_expired;
    "cluster-shutdown": Cluster => shutdown;
    SUPERVISION_MAINTENANCE: Cluster => supervision_maintenance, HealthUncertain;
    "supervision-stopped": Cluster => supervision_stopped, HealthUncertain;
    SERVER_MAINTENANCE: Entries["Target/MaintenanceDBServers", "Current/MaintenanceDBServers"] => server_maintenance;
    LOCK_STALE: Entries["Supervision/DBServers", "Supervision/Shards"] => stale;
    "lock-held": Cluster => held;
    "hot-backup-lock": Cluster => hot_backup_lock;
    "hot-backup-transfer-stale": DatabaseEntries["Target/HotBackup"] => transfer_stale;
    "hot-backup-transfer-stale": Cluster => transfer_lock_stale;
}

/// A hot backup locks the cluster for minutes; a lock that ends later than this is suspicious.
const MAX_BACKUP_DURATION: Duration = Duration::from_secs(3600);

/// Time that the supervision gets to remove an expired lock.
const CLEANUP_DELAY: Duration = Duration::from_secs(60);

/// Time after the end of a licence for which older versions still accept writes.
const LICENCE_GRACE_PERIOD: Duration = Duration::from_secs(14 * 86_400);

const NO_FAILOVER: &str = "nothing fails over, and no job runs";
const NO_TRANSFER: &str = "a hot backup may not be transferred again for now";

fn read_only(_: &Snapshot, tree: &Tree) -> Option<Problem> {
    let node = tree.node("Readonly");
    if !node.is_true() {
        return None;
    }

    if tree.is_replication_target() {
        let cause = "it is the target of a running replication between data centres, which would break otherwise";
        return Some(
            Note.at(&node, "the cluster is read-only, as it has to be", cause)
                .next("nothing"),
        );
    }

    let fix = Step::removal("the read-only mode of the cluster", &node);
    Some(
        Unavailable
            .at(&node, "no data can be written", "the cluster is in read-only mode")
            .of_cluster()
            .fix(fix),
    )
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

fn shutdown(_: &Snapshot, tree: &Tree) -> Option<Problem> {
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
            return Some(Leftover.at(&node, "tools may show a maintenance that is over", cause));
        }
    };

    if tree.hot_backup_lock(snapshot.now).is_active() {
        let cause = "a hot backup is running, and holds the supervision in maintenance";
        return Some(
            Note.at(&node, format!("{NO_FAILOVER}, for now"), cause)
                .next("wait until the backup has ended"),
        );
    }

    let limit = snapshot.until(until).map_or("without a time limit".to_owned(), |left| {
        format!("for {} more", duration(left))
    });
    let cause = format!("the supervision is in maintenance {limit}, and would not notice a failed server");
    let problem = Degraded.at(&node, NO_FAILOVER, cause);
    Some(problem.fix(Step::new("end", "the maintenance of the supervision").delete(&node)))
}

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
    // A maintenance with entries in both sections is reported once, for Target.
    if entry.parent.starts_with("Current") && server.entry("Target/MaintenanceDBServers").exists() {
        return None;
    }

    let name = server.name();
    let end = entry.node.at("Until");
    let is_requested = entry.parent.starts_with("Target");
    if !is_requested || snapshot.since(end.time()).is_some() {
        let cause = format!("the maintenance of {name} has ended or expired, and its entry still exists");
        return Some(Leftover.at(&entry.node, "tools may show a maintenance that is over", cause));
    }

    let mut next_step = format!("agencysh server maintenance {} off", word(name));
    if has_missed_failover(&snapshot.tree, &server) {
        let recovery = bring_back(snapshot, &[server.id]);
        next_step = format!("{recovery}; or, for a failover: {next_step}; and then: {START_FAILOVER}");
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

/// Reports the lock of a server or shard if a holder is not an open job, or has no reason to hold it. The fix keeps the
/// valid holders.
fn stale(snapshot: &Snapshot, entry: &TreeEntry<'_>) -> Option<Problem> {
    let tree = &snapshot.tree;
    let holders = lock_holders(entry.node.value()?);
    let job = |holder: &Value| Job::find_open(tree, holder.as_str()?);
    let (valid, stale): (Vec<&Value>, Vec<&Value>) = holders
        .iter()
        .partition(|holder| job(holder).is_some_and(|job| may_hold(tree, &job, entry)));
    if stale.is_empty() {
        return None;
    }

    let (name, consequence) = if entry.parent.ends_with("Shards") {
        (entry.key, "can neither move nor fail over")
    } else {
        (
            tree.server(entry.key).name(),
            "can neither be cleaned out nor fail over",
        )
    };
    let reason = if stale.iter().all(|holder| job(holder).is_none()) {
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

/// Returns whether a job has a reason to lock a server or shard. If in doubt, it returns true.
fn may_hold(tree: &Tree, job: &Job, lock: &TreeEntry<'_>) -> bool {
    if lock.parent.ends_with("Shards") {
        let Some(job_shard) = job.string("shard") else {
            // A job about a whole server has no reason to lock a shard. Any other job gets the benefit of the doubt.
            return job.string("server").is_none();
        };
        // The lock of a group of shards is on its prototype.
        let prototype = |name| tree.find_shard(name).map(|shard| shard.prototype().name);
        return job_shard == lock.key
            || prototype(job_shard).is_none_or(|job_prototype| Some(job_prototype) == prototype(lock.key));
    }

    // If the job names no server of this cluster, there is no telling which one it is about.
    let named = super::jobs::named_servers(job);
    named.contains(&lock.key) || !named.iter().any(|id| tree.server(id).is_planned())
}

fn held(_: &Snapshot, tree: &Tree) -> Vec<Problem> {
    let sections = ["Plan", "Current", "Target"];
    sections
        .into_iter()
        .filter_map(|section| section_lock(tree, section))
        .collect()
}

fn section_lock(tree: &Tree, section: &'static str) -> Option<Problem> {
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
    problem.next("if no backup is running: agencysh maintenance off --force")
}

/// The problem of a lock that no backup needs, with its removal as the fix.
fn stale_backup_lock(tree: &Tree, cause: &str) -> Problem {
    let fix = Step::removal("the lock of the hot backup", &tree.node(paths::HOT_BACKUP_LOCK));
    suspicious_backup_lock(tree, cause).fix(fix)
}

/// One server's part of an upload or download.
struct TransferPart<'a> {
    server: &'a str,
    node: Node<'a>,
    /// False if the server has failed or restarted since the transfer started.
    is_running: bool,
}

/// The parts of an upload or download that have not ended.
fn open_parts<'a>(transfer: &Node<'a>) -> Vec<TransferPart<'a>> {
    let has_ended = |part: &Node<'_>| matches!(part.at("Status").string(), Some("COMPLETED" | "FAILED" | "CANCELLED"));
    let open = transfer.at("DBServers").children().filter(|(_, part)| !has_ended(part));
    let with_state = open.map(|(id, part)| {
        let server = transfer.tree().server(id);
        let began_with = part.at("rebootId").number();
        let has_restarted = began_with
            .zip(server.reboot_id())
            .is_some_and(|(then, now)| then != now);
        TransferPart {
            server: id,
            node: part,
            is_running: !server.is_lost() && !has_restarted,
        }
    });
    with_state.collect()
}

fn transfer_stale(snapshot: &Snapshot, entry: &TreeEntry<'_>) -> Vec<Problem> {
    // The keys at the second level of `Target/HotBackup` are not database names.
    if entry.database != "TransferJobs" {
        return Vec::new();
    }

    let abandoned = open_parts(&entry.node).into_iter().filter(|part| !part.is_running);

    let mut problems = Vec::new();
    for TransferPart { server, node: part, .. } in abandoned {
        let name = snapshot.tree.server(server).name();
        let cause = format!(
            "transfer {} cannot finish, as {name} has failed or restarted since it began",
            entry.key
        );
        problems.push(Note.at(&part, NO_TRANSFER, cause));
    }
    problems
}

fn transfer_lock_stale(_: &Snapshot, tree: &Tree) -> Vec<Problem> {
    // A lock's path contains the destination of its transfer, but the job does not, so the two cannot be matched. Locks
    // are therefore checked only while no transfer is running.
    let backup = tree.node("Target/HotBackup");
    let mut transfers = backup.at("TransferJobs").children();
    if transfers.any(|(_, transfer)| open_parts(&transfer).iter().any(|part| part.is_running)) {
        return Vec::new();
    }

    let mut problems = Vec::new();
    for (kind, locks) in backup.at("Transfers").children().filter(|(_, locks)| has_leaf(locks)) {
        let cause = format!("there are locks below Transfers/{kind}, but no transfer is running");
        problems.push(Note.at(&locks, NO_TRANSFER, cause));
    }
    problems
}

/// Returns whether there is more below a node than the empty objects that removed locks leave behind.
fn has_leaf(node: &Node<'_>) -> bool {
    !node.is_object() || node.children().any(|(_, child)| has_leaf(&child))
}
