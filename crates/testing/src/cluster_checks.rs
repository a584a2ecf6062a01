//! Checks of the servers that a test file uses.

use std::time::Duration;

use agencysh_cluster::{Cluster, Role, State};
use serde_json::Value;

use crate::isolation::StateSnapshot;
use crate::requirements::ClusterRequirements;
use crate::test_host::TestHost;

/// Timeout of the requests of one check.
pub(crate) const PROBE_TIMEOUT: Duration = Duration::from_secs(5);

/// Time for remaining objects to disappear: resumed servers, for example, become healthy after a while.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(5);

pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Reason why running servers do not meet the requirements of a file.
pub(crate) fn unmet_requirement(host: &TestHost, required: &ClusterRequirements) -> Option<String> {
    let agency = host.probe_agency(PROBE_TIMEOUT)?;
    let count = |path: &str| {
        let members = agency.get(path).ok().flatten();
        members
            .as_ref()
            .and_then(Value::as_object)
            .map_or(0, serde_json::Map::len)
    };
    let agents = agency.agents().map(|agents| agents.len()).unwrap_or_default();
    let counts = [
        ("agents", required.agents(), agents),
        ("DB-servers", required.dbservers(), count("Current/DBServers")),
        ("coordinators", required.coordinators(), count("Current/Coordinators")),
    ];
    let (servers, required, running) = counts.into_iter().find(|(_, required, running)| running < required)?;
    Some(format!("it requires {required} {servers}, found {running}"))
}

/// Current state of agency and servers; `None` if the agency does not respond.
pub(crate) fn take_snapshot(host: &TestHost) -> Option<StateSnapshot> {
    let Some(agency) = host.probe_agency(PROBE_TIMEOUT) else {
        return Some(StateSnapshot::default());
    };

    let mut snapshot = StateSnapshot::of_agency(&agency).ok()?;
    let Some(cluster) = host.cluster() else {
        return Some(snapshot);
    };

    let cluster = cluster.with_deadline(cluster.deadline().independent_after(PROBE_TIMEOUT));
    for instance in cluster.servers().unwrap_or_default() {
        if instance.state == State::Suspended {
            snapshot.add("servers", format!("the server {}, which is suspended", instance.name));
        }
        if instance.state != State::Running {
            snapshot.faults.down.insert(instance.name);
            continue;
        }

        let points = failure_points(&cluster, &instance.name).unwrap_or_default();
        for point in points.iter().filter(|_| instance.role != Role::Agent) {
            snapshot.add(
                "failurepoints",
                format!("the failure point {point} on {}", instance.name),
            );
        }
        snapshot.faults.failure_points.insert(instance.name, points);
    }

    Some(snapshot)
}

/// The agency's tree without what servers write all the time; `None` if the agency does not respond.
pub(crate) fn agency_tree(host: &TestHost) -> Option<Value> {
    let mut tree = host.probe_agency(PROBE_TIMEOUT)?.read(&["/"]).ok()?;
    let supervision = tree.pointer_mut("/arango/Supervision").and_then(Value::as_object_mut);
    if let Some(supervision) = supervision {
        supervision.remove("Health");
        supervision.remove("State");
    }
    Some(tree)
}

/// Objects that did not exist `before`. With `wait`, gives them time to disappear. Empty if the agency does not
/// respond, which other checks report.
pub(crate) fn remaining_objects(
    host: &TestHost,
    before: &StateSnapshot,
    skipped_checks: &[&[String]],
    wait: bool,
) -> StateSnapshot {
    let deadline = host
        .context()
        .deadline
        .independent_after(if wait { SETTLE_TIMEOUT } else { Duration::ZERO });
    loop {
        let Some(now) = take_snapshot(host) else {
            return StateSnapshot::default();
        };
        let remaining = now.added_since(before).without_checks(skipped_checks);
        if remaining.is_empty() || host.is_cancelled() || deadline.sleep(POLL_INTERVAL).is_err() {
            return remaining;
        }
    }
}

/// Active failure points; `None` for a server that is built without them.
pub(crate) fn failure_points(cluster: &Cluster, server: &str) -> Option<Vec<String>> {
    let path = "/_admin/debug/failat/all";
    let response = cluster.request(server, "GET", path, None, PROBE_TIMEOUT).ok()?;
    (response.status == 200)
        .then(|| serde_json::from_slice(&response.body).ok())
        .flatten()
}
