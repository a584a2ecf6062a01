//! Undoes the faults and the maintenance that a test has left behind, for the sake of the next test and of servers that
//! outlast the run.
//!
//! The goal is the state before the test, as recorded in `ActiveFaults`: a server that was already down stays down.
//! On servers that the runner has not started, others may be at work, so whatever is not among the [`OwnChanges`] is
//! only reported. Each step appends a phrase such as "resumed dbserver1" to a list of `actions`, from which the caller
//! builds a note for the report.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use agencysh_client::{AgencyClient, ClientError, Outcome};
use agencysh_cluster::{BackendKind, Cluster, ClusterError, Fault, Role, Server, State};
use agencysh_model::{Transaction, paths};
use agencysh_natives::with_causes;
use agencysh_os::poll;
use serde_json::Value;

use crate::TestSettings;
use crate::cluster_checks::{FailurePointsError, POLL_INTERVAL, PROBE_TIMEOUT, failure_points};
use crate::own_changes::OwnChanges;
use crate::test_host::TestHost;

/// Time for servers to start, and to become GOOD.
const HEALING_TIMEOUT: Duration = Duration::from_secs(60);

/// Time for the agency to respond. Agents that have just been restarted have to elect a leader first.
const AGENCY_TIMEOUT: Duration = Duration::from_secs(15);

/// The paths that have all [`MaintenanceKeys`].
pub(crate) const MAINTENANCE_PATHS: [&str; 2] = [paths::MAINTENANCE, paths::TARGET_SERVER_MAINTENANCE];

/// The values of the keys that put the supervision or a DB-server into maintenance, by path.
pub(crate) type MaintenanceKeys = BTreeMap<String, Value>;

/// The faults that exist at one moment. Faults from `set_up_all` are part of the fixture, and are kept.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct ActiveFaults {
    /// Servers that do not run.
    pub(crate) down: BTreeSet<String>,
    /// Failure points by server.
    pub(crate) failure_points: BTreeMap<String, Vec<String>>,
    /// Servers that are running, but have not reported their failure points.
    pub(crate) unknown_points: BTreeMap<String, FailurePointsError>,
    pub(crate) maintenance: MaintenanceKeys,
    pub(crate) network: Vec<Fault>,
}

impl ActiveFaults {
    /// Returns whether all of these faults are also among the `others`.
    pub(crate) fn is_within(&self, others: &Self) -> bool {
        let has_point = |server, point| {
            others
                .failure_points
                .get(server)
                .is_some_and(|known| known.contains(point))
        };
        let mut points = self.failure_points.iter();
        self.down.is_subset(&others.down)
            && self.network.iter().all(|fault| others.network.contains(fault))
            && points.all(|(server, points)| points.iter().all(|point| has_point(server, point)))
            && self
                .maintenance
                .keys()
                .all(|path| others.maintenance.contains_key(path))
    }

    /// A note for the report of a test that has begun with these faults, which its timeline does not show.
    pub(crate) fn note(&self) -> Option<String> {
        let mut faults: Vec<_> = self.down.iter().map(|server| format!("{server} was down")).collect();
        for (server, points) in &self.failure_points {
            faults.extend(
                points
                    .iter()
                    .map(|point| format!("{server} had the failure point {point}")),
            );
        }
        for path in self.maintenance.keys() {
            faults.push(format!("maintenance mode was set in {}", paths::short(path)));
        }
        if !self.network.is_empty() {
            faults.push("the network had faults".to_owned());
        }
        if faults.is_empty() {
            return None;
        }
        Some(format!("before this test began, {}", faults.join(", and ")))
    }
}

pub(crate) fn read_maintenance(agency: &AgencyClient) -> Result<MaintenanceKeys, ClientError> {
    Ok(maintenance_in(&agency.read(&MAINTENANCE_PATHS)?))
}

pub(crate) fn maintenance_in(tree: &Value) -> MaintenanceKeys {
    let mut keys = BTreeMap::new();
    if let Some(end) = tree.pointer(paths::MAINTENANCE) {
        keys.insert(paths::MAINTENANCE.to_owned(), end.clone());
    }
    if let Some(Value::Object(servers)) = tree.pointer(paths::TARGET_SERVER_MAINTENANCE) {
        for (id, entry) in servers {
            keys.insert(paths::target_server_maintenance(id), entry.clone());
        }
    }
    keys
}

/// Why the cluster is not as it was before a test.
#[derive(Debug, thiserror::Error)]
pub(crate) enum HealingError {
    #[error(transparent)]
    Cluster(#[from] ClusterError),
    #[error(transparent)]
    Agency(#[from] ClientError),
    #[error(transparent)]
    FailurePoints(#[from] FailurePointsError),
    /// Each entry names a fault that remains, and says why.
    #[error("{}", .0.join("; "))]
    Remaining(Vec<String>),
    #[error("{server} is {status}")]
    Unhealthy { server: String, status: String },
}

/// Ends all faults that did not exist `before`, and waits until the servers are GOOD. Returns what was done to servers.
pub(crate) fn heal(
    host: &TestHost,
    before: &ActiveFaults,
    settings: &TestSettings,
) -> Result<Vec<String>, HealingError> {
    let (servers, actions) = end_faults(host, before)?;
    wait_until_good(host, &servers, settings)?;
    Ok(actions)
}

/// Calls [`heal`] after a failed test, and adds to `notes` what that took. Returns whether the cluster has recovered.
pub(crate) fn heal_after_test(
    host: &TestHost,
    before: Option<&ActiveFaults>,
    settings: &TestSettings,
    notes: &mut Vec<String>,
) -> bool {
    // Without the earlier state, the test's faults cannot be distinguished from other faults.
    if before.is_none() && host.cluster().is_some() {
        notes.push("the cluster is not healed: its state before the test is unknown".to_owned());
        return false;
    }

    let healed = heal(host, &before.cloned().unwrap_or_default(), settings);
    match &healed {
        Ok(actions) if actions.is_empty() => {}
        Ok(actions) => notes.push(format!("after the failure, the runner {}", actions.join(", "))),
        Err(error) => notes.push(format!(
            "the cluster has not recovered from the test: {}",
            with_causes(error)
        )),
    }
    healed.is_ok()
}

/// Waits until the supervision sees these servers as GOOD, but not beyond the end of the run.
pub(crate) fn wait_until_good(
    host: &TestHost,
    servers: &[Server],
    settings: &TestSettings,
) -> Result<(), HealingError> {
    let Some(agency) = host.probe_agency(PROBE_TIMEOUT) else {
        return Ok(());
    };
    if servers.is_empty() {
        return Ok(());
    }

    let control = host.context().control.independent_after(HEALING_TIMEOUT);
    let mut health = Ok(());
    // The deadline of the control ends the wait.
    let _ = control.poll_until(POLL_INTERVAL, poll::FOREVER, || {
        health = check_health(&agency, servers);
        health.is_ok() || host.is_cancelled() || settings.has_ended()
    });
    health
}

/// Restores faults and maintenance to their state `before`. If one cannot be undone, the others still are. Returns the
/// servers that should become GOOD, and the actions taken.
pub(crate) fn end_faults(host: &TestHost, before: &ActiveFaults) -> Result<(Vec<Server>, Vec<String>), HealingError> {
    let mut actions = Vec::new();
    let mut remaining = Vec::new();

    // The servers come first, because the agency needs its agents, and a server that is down would fail over.
    let mut servers = revive_servers(host, before, &mut actions).unwrap_or_else(|error| {
        remaining.push(with_causes(&error));
        Vec::new()
    });
    if let Err(error) = restore_maintenance(host, before, &mut actions) {
        remaining.push(format!(
            "maintenance mode may not have been restored: {}",
            with_causes(&error)
        ));
    }
    if !before.network.is_empty() {
        // These faults may keep any server from being GOOD.
        servers.clear();
        remaining.extend(
            restore_network(host, before, &mut actions)
                .err()
                .map(|error| with_causes(&error)),
        );
    }

    if !remaining.is_empty() {
        return Err(HealingError::Remaining(remaining));
    }
    Ok((servers, actions))
}

/// Injects the faults that the network had `before`, unless it still has them.
fn restore_network(host: &TestHost, before: &ActiveFaults, actions: &mut Vec<String>) -> Result<(), ClusterError> {
    let Some(cluster) = host
        .cluster()
        .filter(|cluster| cluster.network_faults() != before.network)
    else {
        return Ok(());
    };
    let cluster = cluster.with_control(cluster.control().independent_after(HEALING_TIMEOUT));
    for fault in &before.network {
        cluster.inject(fault.clone())?;
    }
    actions.push("restored the earlier faults of the network".to_owned());
    Ok(())
}

fn heal_network(cluster: &Cluster, actions: &mut Vec<String>) -> Result<(), ClusterError> {
    if !cluster.network_faults().is_empty() {
        cluster.heal()?;
        actions.extend(
            cluster
                .backend()
                .has_harness()
                .then(|| "healed the partition".to_owned()),
        );
    }
    Ok(())
}

/// Resets the maintenance keys to their values `before`. It fails rather than interfere with a hot backup, or overwrite
/// a key that another client changes at the same time.
fn restore_maintenance(host: &TestHost, before: &ActiveFaults, actions: &mut Vec<String>) -> Result<(), HealingError> {
    let (Some(probe), Some(cluster)) = (host.probe_agency(AGENCY_TIMEOUT), host.deployment()) else {
        return Ok(());
    };
    let now = read_maintenance(&probe)?;
    let own = OwnChanges::of(host);

    let mut restored = Vec::new();
    let keys: BTreeSet<&String> = now.keys().chain(before.maintenance.keys()).collect();
    for path in keys {
        let current = now.get(path);
        let earlier = before.maintenance.get(path);
        if current == earlier {
            continue;
        }

        let former = match &own {
            Some(own) => own.undone(path, current, earlier),
            None => earlier.cloned(),
        };
        if former.as_ref() == current {
            actions.push(format!("left another client's change of {} alone", paths::short(path)));
        } else {
            restored.push((path, current, former));
        }
    }
    if restored.is_empty() {
        return Ok(());
    }

    // The deadline of the test may have passed.
    let agency = cluster.with_control(probe.control().clone()).agency()?;
    let agency = agency.with_timeout(AGENCY_TIMEOUT);
    let snapshot = agency.snapshot_of_tree()?;
    if snapshot.tree.hot_backup_lock(snapshot.now).is_active() {
        return Err(remaining_fault("a hot backup holds it"));
    }

    for (path, current, former) in restored {
        let transaction = Transaction::new().when_unchanged(path, current);
        let (transaction, verb) = match &former {
            Some(former) => (transaction.set(path, former), "restored"),
            None => (transaction.delete(path), "ended"),
        };
        if !matches!(agency.write(&[transaction])?.outcome(0), Outcome::Applied { .. }) {
            return Err(remaining_fault("another client has just changed it"));
        }

        if let Some(own) = &own {
            own.note_change(path, current, former.as_ref());
        }
        actions.push(format!("{verb} the maintenance in {}", paths::short(path)));
    }
    Ok(())
}

fn remaining_fault(reason: &str) -> HealingError {
    HealingError::Remaining(vec![reason.to_owned()])
}

/// Heals the network, brings servers back and clears their failure points. Returns those that should be running.
fn revive_servers(
    host: &TestHost,
    before: &ActiveFaults,
    actions: &mut Vec<String>,
) -> Result<Vec<Server>, HealingError> {
    let Some(cluster) = host.cluster() else {
        return Ok(Default::default());
    };
    let cluster = cluster.with_control(cluster.control().independent_after(HEALING_TIMEOUT));
    if cluster.network_faults() != before.network {
        heal_network(&cluster, actions)?;
    }

    // A crash has been reported by now. If another process owns the server, its user may want to look at the traces.
    let keeps_crashes = cluster.backend().kind() == BackendKind::Attached;
    let mut servers = cluster.without_foreign(cluster.servers_for_diagnosis()?)?;
    servers.retain(|server| !before.down.contains(&server.name));
    servers.retain(|server| !keeps_crashes || server.state != State::Crashed);
    // The other servers cannot start without the agents, and any suspended server may block a start.
    servers.sort_by_key(|server| {
        let may_be_suspended = matches!(server.state, State::Suspended | State::Unreachable);
        Reverse((may_be_suspended, server.role == Role::Agent))
    });
    // A server may need the whole network to start.
    if servers.iter().any(|server| server.state.is_down()) {
        heal_network(&cluster, actions)?;
    }

    let mut remaining = Vec::new();
    let mut running = Vec::new();
    let own = OwnChanges::of(host);
    for server in &servers {
        let Server { name, state, .. } = server;
        if state.is_down() && own.as_ref().is_some_and(|own| !own.has_disturbed(&cluster, server)) {
            remaining.push(format!("{name} is still {state}: this run has not caused that"));
            continue;
        }
        match revive_server(&cluster, server, actions) {
            Ok(()) => running.push(name),
            Err(error) => remaining.push(format!("{name} is still {state}: {}", with_causes(&error))),
        }
    }

    for name in running {
        if let Err(error) = clear_failure_points(&cluster, name, before, own.as_deref(), actions) {
            remaining.push(with_causes(&error));
        }
    }
    if !remaining.is_empty() {
        return Err(HealingError::Remaining(remaining));
    }

    // The state of a discovered server is unknown. If it could not be asked `before` either, it may be down for good.
    servers.retain(|server| server.state != State::Unknown || !before.unknown_points.contains_key(&server.name));
    Ok(servers)
}

/// Resumes or restarts a server, if its state calls for that.
fn revive_server(cluster: &Cluster, server: &Server, actions: &mut Vec<String>) -> Result<(), ClusterError> {
    let name = &server.name;
    match server.state {
        State::Suspended => {
            cluster.resume(name)?;
            actions.push(format!("resumed {name}"));
        }
        State::Unreachable if try_resume(cluster, name) => actions.push(format!("resumed {name}")),
        // If it was not suspended, only a restart can bring it back.
        State::Stopped | State::Unreachable | State::Crashed => {
            cluster.restart(name)?;
            actions.push(format!("restarted {name}"));
        }
        State::Running | State::Unknown => {}
    }
    Ok(())
}

/// Resumes a server that may be suspended, and returns whether it responds afterwards.
fn try_resume(cluster: &Cluster, name: &str) -> bool {
    // The owner may refuse this for a server that is only slow.
    drop(cluster.resume(name));
    cluster
        .request(name, "GET", "/_api/version", None, PROBE_TIMEOUT)
        .is_ok()
}

/// Clears the failure points of a server that were not set `before`, and adds to the `actions`.
fn clear_failure_points(
    cluster: &Cluster,
    name: &str,
    before: &ActiveFaults,
    own: Option<&OwnChanges>,
    actions: &mut Vec<String>,
) -> Result<(), HealingError> {
    // The test's failure points cannot be distinguished from the fixture's.
    if before.unknown_points.contains_key(name) {
        actions.push(format!("could not check the failure points of {name}"));
        return Ok(());
    }

    let known = before.failure_points.get(name).map_or(&[][..], Vec::as_slice);
    let points = failure_points(cluster, name)?;
    for point in points.iter().filter(|point| !known.contains(point)) {
        if own.is_some_and(|own| !own.has_set_failure_point(point)) {
            actions.push(format!("left another client's failure point {point} on {name} alone"));
            continue;
        }

        let path = format!("/_admin/debug/failat/{}", escape_segment(point));
        let status = cluster.request(name, "DELETE", &path, None, PROBE_TIMEOUT)?.status;
        if status != 200 {
            let message = format!("{name} keeps the failure point {point}: status {status}");
            return Err(ClusterError::InvalidArgument(message).into());
        }
        actions.push(format!("cleared the failure point {point} on {name}"));
    }
    Ok(())
}

pub(crate) fn escape_segment(text: &str) -> String {
    percent_encoding::utf8_percent_encode(text, percent_encoding::NON_ALPHANUMERIC).to_string()
}

/// Fails unless the supervision sees these servers as GOOD.
fn check_health(agency: &AgencyClient, servers: &[Server]) -> Result<(), HealingError> {
    let health = agency.get(paths::HEALTH)?.unwrap_or_default();
    for server in servers {
        // Agents have no health record.
        let status = server.id.as_deref().and_then(|id| health[id]["Status"].as_str());
        if let Some(status) = status
            && status != "GOOD"
        {
            return Err(HealingError::Unhealthy {
                server: server.name.clone(),
                status: status.to_owned(),
            });
        }
    }
    Ok(())
}
