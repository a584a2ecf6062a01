//! Checks of the servers that a test file uses.
//!
//! Before a file runs, the runner checks that there are enough servers, and takes a snapshot of their state. Comparing
//! it with a later snapshot shows what the file has left behind, such as collections or failure points.

use std::time::Duration;

use agencysh_client::{AgencyClient, ClientError, truncated};
use agencysh_cluster::{Cluster, Role, Server, State};
use agencysh_model::paths;
use agencysh_natives::with_causes;
use agencysh_os::poll;
use serde_json::Value;

use crate::deployment::script_error;
use crate::host::HostResult;
use crate::isolation::StateSnapshot;
use crate::requirements::ClusterRequirements;
use crate::test_host::TestHost;

/// Timeout of the requests of one check.
pub(crate) const PROBE_TIMEOUT: Duration = Duration::from_secs(5);

/// Time for remaining objects to disappear: resumed servers, for example, become healthy after a while.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(5);

pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(50);

const FAILURE_POINTS_PATH: &str = "/_admin/debug/failat/all";

/// Length of the excerpt from an invalid response.
const MAX_BODY_CHARS: usize = 60;

/// Why the failure points of a server are unknown.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum FailurePointsError {
    /// The server is unreachable or refuses the request. Tests on existing servers may have to accept that.
    #[error("the failure points of {server} are unknown: {reason}")]
    Unavailable { server: String, reason: String },
    #[error(
        "the failure points of {server} are unknown: GET {FAILURE_POINTS_PATH} returns {body:?}, not a list of names"
    )]
    Malformed { server: String, body: String },
}

/// Reason why running servers do not meet the requirements of a file.
///
/// # Errors
/// The servers do not respond.
pub(crate) fn unmet_requirement(host: &TestHost, required: &ClusterRequirements) -> HostResult<Option<String>> {
    let found = if let Some(agency) = host.probe_agency(PROBE_TIMEOUT) {
        count_servers(&agency).map_err(script_error)?
    } else if let Some(deployment) = host.deployment() {
        let servers = deployment.servers().map_err(script_error)?;
        [Role::Agent, Role::DbServer, Role::Coordinator]
            .map(|role| servers.iter().filter(|server| server.role == role).count())
    } else {
        return Ok(None);
    };
    Ok(required.unmet_by(found))
}

/// Returns the numbers of agents, DB-servers and coordinators, in this order.
fn count_servers(agency: &AgencyClient) -> Result<[usize; 3], ClientError> {
    Ok([
        agency.agents()?.len(),
        count_keys(agency, paths::CURRENT_DB_SERVERS)?,
        count_keys(agency, paths::CURRENT_COORDINATORS)?,
    ])
}

/// Number of keys of the object at a path; 0 if there is no object.
fn count_keys(agency: &AgencyClient, path: &str) -> Result<usize, ClientError> {
    Ok(match agency.get(path)? {
        Some(Value::Object(members)) => members.len(),
        _ => 0,
    })
}

/// The current state of the agency and servers. `None` if the agency does not respond, or if there is no agency and the
/// frontend does not respond.
pub(crate) fn take_snapshot(host: &TestHost) -> Option<StateSnapshot> {
    let mut snapshot = match (host.probe_agency(PROBE_TIMEOUT), host.deployment()) {
        (Some(agency), _) => StateSnapshot::of_agency(&agency).ok()?,
        (None, Some(deployment)) => StateSnapshot::of_frontend(&deployment)?,
        (None, None) => StateSnapshot::default(),
    };

    snapshot.faults.network = host.cluster().iter().flat_map(Cluster::network_faults).collect();

    // Failure points have to be read from each server, so ask those that are known to be reachable. Without an agency,
    // that includes the frontend, which has just supplied the snapshot.
    let reaches_all = host.cluster().is_some();
    let reaches_frontend = reaches_all || host.probe_agency(PROBE_TIMEOUT).is_none();
    if reaches_frontend && let Some(cluster) = host.deployment() {
        let listing = cluster.with_control(cluster.control().independent_after(PROBE_TIMEOUT));
        let servers = if reaches_all {
            listing.servers_for_diagnosis()
        } else {
            listing.frontend().map(|frontend| vec![frontend])
        };
        let servers = servers.and_then(|servers| listing.without_foreign(servers));
        add_server_faults(&mut snapshot, &cluster, servers.unwrap_or_default());
    }
    Some(snapshot)
}

/// Records which servers are down, and the failure points of the others.
fn add_server_faults(snapshot: &mut StateSnapshot, cluster: &Cluster, servers: Vec<Server>) {
    let (down, others): (Vec<_>, Vec<_>) = servers.into_iter().partition(|server| server.state.is_down());
    for server in down {
        if matches!(server.state, State::Suspended | State::Unreachable) {
            snapshot.add(
                "servers",
                format!("the server {}, which is {}", server.name, server.state),
            );
        }
        snapshot.faults.down.insert(server.name);
    }

    // Each server has its own timeout, so one that hangs does not keep the others from being checked.
    let cluster = cluster.with_control(cluster.control().independent());
    let environment = cluster.control().environment();
    let results = environment.map_concurrently(&others, |server| failure_points(&cluster, &server.name));
    for (server, result) in others.into_iter().zip(results) {
        let points = match result {
            Ok(points) => points,
            Err(error) => {
                snapshot.faults.unknown_points.insert(server.name, error);
                continue;
            }
        };
        if server.role != Role::Agent {
            for point in &points {
                snapshot.add("failurepoints", format!("the failure point {point} on {}", server.name));
            }
        }
        snapshot.faults.failure_points.insert(server.name, points);
    }
}

/// The agency's tree without the keys that servers update constantly; `None` if the agency does not respond.
pub(crate) fn agency_tree(host: &TestHost) -> Option<Value> {
    let mut tree = host.probe_agency(PROBE_TIMEOUT)?.read(&["/"]).ok()?;
    let supervision = tree.pointer_mut(paths::SUPERVISION).and_then(Value::as_object_mut);
    if let Some(supervision) = supervision {
        supervision.remove("Health");
        supervision.remove("State");
    }
    Some(tree)
}

/// Objects that did not exist `before`, and do not disappear in a short while. Empty if the agency does not
/// respond, which other checks report.
pub(crate) fn remaining_objects(
    host: &TestHost,
    before: &StateSnapshot,
    skipped_checks: &[&[String]],
) -> StateSnapshot {
    // Without an agency, nothing that the runner sees disappears by itself.
    let may_settle = host.probe_agency(PROBE_TIMEOUT).is_some();
    let timeout = if may_settle { SETTLE_TIMEOUT } else { Duration::ZERO };
    let control = host.context().control.independent_after(timeout);

    let mut remaining = StateSnapshot::default();
    // The deadline of the control ends the wait.
    let _ = control.poll_until(POLL_INTERVAL, poll::FOREVER, || {
        let added = take_snapshot(host).map(|now| now.added_since(before).without_checks(skipped_checks));
        remaining = added.unwrap_or_default();
        remaining.is_empty() || host.is_cancelled()
    });
    remaining
}

/// Active failure points; none for a server that is built without them.
pub(crate) fn failure_points(cluster: &Cluster, server: &str) -> Result<Vec<String>, FailurePointsError> {
    match cluster.request(server, "GET", FAILURE_POINTS_PATH, None, PROBE_TIMEOUT) {
        Ok(response) => parse_failure_points(server, response.status, &response.body),
        Err(error) => Err(FailurePointsError::Unavailable {
            server: server.to_owned(),
            reason: with_causes(&error),
        }),
    }
}

fn parse_failure_points(server: &str, status: u16, body: &[u8]) -> Result<Vec<String>, FailurePointsError> {
    let server = server.to_owned();
    match status {
        200 => serde_json::from_slice(body).map_err(|_| {
            let body = truncated(&String::from_utf8_lossy(body), MAX_BODY_CHARS);
            FailurePointsError::Malformed { server, body }
        }),
        // A build without failure points lacks the route. Without V8, arangod reports that as not implemented.
        404 | 501 => Ok(Vec::new()),
        _ => {
            let reason = format!("GET {FAILURE_POINTS_PATH} has the status {status}");
            Err(FailurePointsError::Unavailable { server, reason })
        }
    }
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use agencysh_client::ClientOptions;
    use agencysh_client::http::Endpoint;
    use agencysh_control::RunControl;

    use super::*;

    #[test]
    fn only_a_missing_route_means_a_build_without_failure_points() {
        assert_eq!(parse_failure_points("s", 200, br#"["a"]"#).unwrap(), ["a"]);
        assert_eq!(parse_failure_points("s", 404, b"{}"), Ok(Vec::new()));

        for (status, body, expected_failures) in [(200, "<html>", 1), (200, "", 1), (200, "[1]", 1), (403, "[]", 0)] {
            let error = parse_failure_points("s", status, body.as_bytes()).unwrap_err();
            let mut snapshot = StateSnapshot::default();
            snapshot.faults.unknown_points.insert("s".to_owned(), error);

            // The error is reported even though it has not changed since before the file ran.
            let remaining = snapshot.added_since(&snapshot);
            let (failures, notes) = remaining.incomplete_checks();
            assert_eq!(
                (failures.len(), notes.len()),
                (expected_failures, 1 - expected_failures),
                "{body}"
            );

            let skipped = remaining.without_checks(&[&["failurepoints".to_owned()]]);
            assert_eq!(skipped, StateSnapshot::default());
        }
    }

    #[test]
    fn an_agency_that_does_not_respond_is_an_error_and_no_reason_to_skip() {
        let silent = TcpListener::bind("127.0.0.1:0").unwrap();
        let endpoint = format!("tcp://{}", silent.local_addr().unwrap());
        let options = ClientOptions {
            endpoints: vec![Endpoint::parse(&endpoint).unwrap()],
            timeout: Duration::from_millis(50),
            ..ClientOptions::default()
        };
        let agency = AgencyClient::new(options, RunControl::default()).unwrap();

        count_servers(&agency).unwrap_err();
        count_keys(&agency, paths::CURRENT_DB_SERVERS).unwrap_err();
    }
}
