//! Undoes the faults that a failed test has left behind, so that they do not fail the next test.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use agencysh_client::{AgencyClient, ClientError};
use agencysh_cluster::{Cluster, ClusterError, Role, Server, State};
use agencysh_model::paths;

use crate::cluster_checks::{FailurePointsError, POLL_INTERVAL, PROBE_TIMEOUT, failure_points};
use crate::test_host::TestHost;

/// Time for servers to start, and to become GOOD.
const HEALING_TIMEOUT: Duration = Duration::from_secs(60);

/// The faults that exist at one moment. Faults from `set_up_all` are part of the fixture, and are kept.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Faults {
    /// Servers that do not run.
    pub(crate) down: BTreeSet<String>,
    /// Failure points by server.
    pub(crate) failure_points: BTreeMap<String, Vec<String>>,
    /// Servers that are running, but have not reported their failure points.
    pub(crate) unknown_points: BTreeMap<String, FailurePointsError>,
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
    #[error("{server} is {status}")]
    Unhealthy { server: String, status: String },
}

/// Heals the network, ends all faults that did not exist `before`, and waits until the servers are GOOD.
/// Returns what was done to servers.
pub(crate) fn heal(host: &TestHost, before: &Faults) -> Result<Vec<String>, HealingError> {
    let Some(cluster) = host.cluster() else {
        return Ok(Vec::new());
    };
    let cluster = cluster.with_control(cluster.control().independent_after(HEALING_TIMEOUT));

    let (servers, actions) = end_faults(&cluster, before)?;
    let Some(agency) = host.probe_agency(PROBE_TIMEOUT) else {
        return Ok(actions);
    };
    while let Err(error) = check_health(&agency, &servers) {
        if host.is_cancelled() || cluster.control().sleep(POLL_INTERVAL).is_err() {
            return Err(error);
        }
    }
    Ok(actions)
}

/// Returns the servers that should be running, and what was done to them.
fn end_faults(cluster: &Cluster, before: &Faults) -> Result<(Vec<Server>, Vec<String>), HealingError> {
    cluster.heal()?;

    // A crash is reported separately, and its traces must be kept.
    let mut servers = cluster.servers()?;
    servers.retain(|server| !before.down.contains(&server.name) && server.state != State::Crashed);
    // The other servers cannot start without the agents, and any suspended server may block a start.
    servers.sort_by_key(|server| (server.state != State::Suspended, server.role != Role::Agent));

    let mut actions = Vec::new();
    for Server { name, state, .. } in &servers {
        match state {
            State::Suspended => {
                cluster.resume(name)?;
                actions.push(format!("resumed {name}"));
            }
            State::Stopped => {
                cluster.restart(name)?;
                actions.push(format!("restarted {name}"));
            }
            State::Running | State::Crashed => {}
        }
    }

    for Server { name, .. } in &servers {
        // The test's failure points cannot be distinguished from the fixture's.
        if before.unknown_points.contains_key(name) {
            actions.push(format!("could not check the failure points of {name}"));
            continue;
        }

        let known = before.failure_points.get(name).map_or(&[][..], Vec::as_slice);
        let points = failure_points(cluster, name)?;
        for point in points.iter().filter(|point| !known.contains(point)) {
            let path = format!("/_admin/debug/failat/{}", escape_segment(point));
            let status = cluster.request(name, "DELETE", &path, None, PROBE_TIMEOUT)?.status;
            if status != 200 {
                let message = format!("{name} keeps the failure point {point}: status {status}");
                return Err(ClusterError::InvalidArgument(message).into());
            }
            actions.push(format!("cleared the failure point {point} on {name}"));
        }
    }
    Ok((servers, actions))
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
