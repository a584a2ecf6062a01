//! Maintenance of the supervision, and of single DB-servers.

use std::time::{Duration, SystemTime};

use serde_json::json;

use super::server::{Replicas, failover_command, has_missed_failover, replicas_on};
use super::{Decision, find_server, refuse};
use crate::timestamp::timestamp;
use crate::words::{self, count, names, server_with_state, word};
use crate::{Advice, Lease, Refusal, Role, Snapshot, Step, advice, paths};

/// Maximum duration of a maintenance. An unlimited one is too easily forgotten.
pub const MAX_DURATION: Duration = Duration::from_secs(366 * 86_400);

/// The timestamp at which a maintenance ends.
fn end_timestamp(snapshot: &Snapshot, duration: Duration) -> Result<String, Refusal> {
    match snapshot.now {
        Some(now) if duration <= MAX_DURATION => Ok(timestamp(now + duration)),
        Some(_) => refuse!("a maintenance may last at most {}", words::duration(MAX_DURATION)),
        None => refuse!("the current time is unknown"),
    }
}

fn require_no_backup(snapshot: &Snapshot) -> Result<(), Refusal> {
    if snapshot.tree.hot_backup_lock(snapshot.now).is_active() {
        refuse!("a hot backup is running, and would end this maintenance when it finishes; try again afterwards");
    }
    Ok(())
}

/// Stops the supervision for a time: it monitors no health, lets nothing fail over and runs no job.
///
/// # Errors
/// A hot backup is running. When it finishes, it would end this maintenance as well.
pub fn start(snapshot: &Snapshot, duration: Duration) -> Decision {
    let tree = &snapshot.tree;
    require_no_backup(snapshot)?;

    let step = Step::new(
        "start",
        format!("the maintenance of the supervision, for {}", words::duration(duration)),
    );
    let step = step.set(&tree.node(paths::MAINTENANCE), end_timestamp(snapshot, duration)?);

    // A warning adds no preconditions.
    let tree = tree.without_recording();
    let unhealthy = tree.planned_servers(Role::DbServer).filter(|server| !server.is_good());
    let unhealthy: Vec<&str> = unhealthy.map(|server| server.id).collect();
    if unhealthy.is_empty() {
        return Ok(step);
    }
    Ok(step.warn(format!(
        "not GOOD at present, and without a failover meanwhile: {}",
        names(snapshot, unhealthy)
    )))
}

/// Ends the maintenance of the supervision, and removes the lock that a hot backup has left behind.
///
/// # Errors
/// A hot backup may still be running, and `force` is false.
pub fn stop(snapshot: &Snapshot, force: bool) -> Decision {
    let tree = &snapshot.tree;
    let step = Step::new("end", "the maintenance of the supervision").delete(&tree.node(paths::MAINTENANCE));
    let lock = tree.node(paths::HOT_BACKUP_LOCK);

    match tree.hot_backup_lock(snapshot.now) {
        Lease::Absent => Ok(step),
        Lease::Expired { .. } => Ok(step.delete(&lock)),
        Lease::Active { .. } if force => Ok(step
            .delete(&lock)
            .warn("if a hot backup is running, it may fail or be inconsistent")),
        Lease::Active { .. } => {
            refuse!([
                "a hot backup holds its lock and needs the maintenance; wait for it to finish, or if none is running: ",
                Advice::command("maintenance off --force"),
                ", or the option `force` in a script"
            ])
        }
    }
}

/// Starts a maintenance for a procedure, unless there is one already. Its end, `until`, tells it from that of others.
///
/// # Errors
/// As for [`start`].
pub fn start_own(snapshot: &Snapshot, until: SystemTime) -> Decision {
    let tree = &snapshot.tree;
    let step = Step::new("start", "the maintenance of the supervision");
    if tree.maintenance(snapshot.now).is_active() {
        return Ok(step);
    }
    require_no_backup(snapshot)?;
    Ok(step.set(&tree.node(paths::MAINTENANCE), timestamp(until)))
}

/// Ends the maintenance of [`start_own`], unless another client has replaced it, or a hot backup relies on it.
pub fn stop_own(snapshot: &Snapshot, until: SystemTime) -> Step {
    let tree = &snapshot.tree;
    let step = Step::new("end", "the maintenance of the supervision");
    let maintenance = tree.node(paths::MAINTENANCE);
    if maintenance.time() != Some(until) || tree.hot_backup_lock(snapshot.now).is_active() {
        return step;
    }
    step.delete(&maintenance)
}

/// Warns if the supervision will not act on a request for now.
fn warn_of_delay(snapshot: &Snapshot, step: Step) -> Step {
    if !snapshot.tree.without_recording().maintenance(snapshot.now).is_active() {
        return step;
    }
    step.warn(advice![
        "the supervision is in maintenance, so this takes effect only after: ",
        Advice::command("maintenance off")
    ])
}

/// Puts a DB-server into maintenance, so that it can be down for a time without a failover.
///
/// # Errors
/// The server is unknown or not `GOOD`.
pub fn start_for_server(snapshot: &Snapshot, name: &str, duration: Duration) -> Decision {
    let server = find_server(snapshot, name, Some(Role::DbServer))?;
    if !server.is_good() || !server.is_planned() {
        refuse!(
            "{} is not a running DB-server; a maintenance would keep its shards from failing over",
            server_with_state(snapshot, server.id)
        );
    }

    let entry = json!({ "Mode": "maintenance", "Until": end_timestamp(snapshot, duration)? });
    let step = Step::new(
        "start",
        format!(
            "the maintenance of {}, for {}",
            server.name(),
            words::duration(duration)
        ),
    );
    let step = warn_of_delay(snapshot, step).set(&server.entry("Target/MaintenanceDBServers"), entry);

    match replicas_on(&snapshot.tree.without_recording(), server.id, Replicas::Leaders).len() {
        0 => Ok(step),
        led => Ok(step.warn(advice![
            format!(
                "it has {}, which cannot be used while it is down; first: ",
                count(led, "leadership")
            ),
            Advice::command(format!("server resign {}", word(server.name())))
        ])),
    }
}

/// Ends the maintenance of a DB-server.
///
/// # Errors
/// The server is unknown.
pub fn stop_for_server(snapshot: &Snapshot, name: &str) -> Decision {
    let server = find_server(snapshot, name, Some(Role::DbServer))?;
    let step = Step::new("end", format!("the maintenance of {}", server.name()));
    let mut step = warn_of_delay(snapshot, step);
    if has_missed_failover(&snapshot.tree, &server) {
        step = step.warn(advice![
            "it is already FAILED, so this will not start a failover; afterwards: ",
            failover_command()
        ]);
    }

    // The supervision copies Target to Current. An entry in Current alone is left over from when it was not running.
    let request = server.entry("Target/MaintenanceDBServers");
    let entry = if request.exists() {
        request
    } else {
        server.entry("Current/MaintenanceDBServers")
    };
    Ok(step.delete(&entry))
}
