//! The kind of servers that tests run on: a cluster or a single server, with or without a usable agency.
//!
//! The runner uses the same cluster as the tests. If that was found through an endpoint, the runner may reach no more
//! than the *frontend*, the coordinator or single server that takes the requests of tests. Checks therefore ask for the
//! access that they need: `deployment` for the frontend, `cluster` for every server, and `probe_agency` for the agents.

use std::sync::OnceLock;
use std::time::Duration;

use agencysh_client::{AgencyClient, ClientError};
use agencysh_cluster::{Cluster, ClusterError, Role, ServerWatch, State};
use agencysh_natives::cluster_error;
use agencysh_runtime::Permission;
use agencysh_runtime::run_target::Clusters;
use agencysh_runtime::script::ScriptError;
use serde_json::Value;

use crate::TestSettings;
use crate::cluster_checks::PROBE_TIMEOUT;
use crate::host::HostResult;
use crate::test_host::TestHost;

/// What the runner reaches of the cluster behind the endpoint of a host.
#[derive(Default)]
struct DeploymentCache(OnceLock<DiscoveredDeployment>);

struct DiscoveredDeployment {
    cluster: Cluster,
    /// `None` for a single server, and if the agents behind a coordinator are out of reach or reject the credentials.
    agency: Option<AgencyClient>,
    /// Whether the runner can expect to reach each server.
    reaches_all: bool,
}

impl TestHost {
    /// Starts the servers, or finds out what runs at the endpoint.
    pub(crate) fn connect(&self, settings: &TestSettings) -> HostResult<()> {
        self.agency(settings.time_limit_from_now().for_host(&self.context().control))?;
        if self.own_cluster().is_none()
            && let Some(client) = self.0.probe_agency(PROBE_TIMEOUT)
        {
            // The runner also watches and cleans up the servers to which scripts have no network access.
            let permissions = self.context().permissions().clone().allow(Permission::Network);
            let cluster =
                Clusters::of_endpoints(self.context(), &permissions).map_err(|error| Box::new(error.into()))?;
            let cluster = cluster
                .with_control(cluster.control().independent())
                .with_operation_timeout(Some(PROBE_TIMEOUT));

            let agency = cluster.agency().ok().filter(|agency| agency.config(None).is_ok());
            let is_agent_endpoint = match client.config(None) {
                Ok(_) => true,
                Err(ClientError::NotAnAgent { .. }) => false,
                Err(error) => return Err(script_error(error)),
            };
            let reaches_all = if is_agent_endpoint {
                // The endpoint of an agent may be a forwarded port. A DB-server that shows its id rules that out.
                let servers = cluster.observed_servers().unwrap_or_default();
                servers
                    .iter()
                    .any(|server| server.role == Role::DbServer && server.state == State::Running)
            } else {
                agency.is_some() || cluster.backend().is_single()
            };
            if reaches_all {
                // Without this answer, the runner would not know which servers it may clean up.
                let servers = cluster.servers().map_err(script_error)?;
                cluster.without_foreign(servers).map_err(script_error)?;
            }
            let discovered = DiscoveredDeployment {
                cluster,
                agency,
                reaches_all,
            };
            self.context()
                .extension::<DeploymentCache>()
                .0
                .get_or_init(|| discovered);
        }
        Ok(())
    }

    /// The target's servers. The frontend may be the only one that is reachable.
    pub(crate) fn deployment(&self) -> Option<Cluster> {
        match self.context().extension::<DeploymentCache>().0.get() {
            Some(discovered) => Some(discovered.cluster.clone()),
            None => self.own_cluster(),
        }
    }

    /// The servers of the target, if the runner can expect to reach each of them.
    pub(crate) fn cluster(&self) -> Option<Cluster> {
        let discovery = self.context().extension::<DeploymentCache>();
        let Some(discovered) = discovery.0.get() else {
            return self.own_cluster();
        };

        if discovered.reaches_all {
            Some(discovered.cluster.clone())
        } else {
            None
        }
    }

    /// Starts to watch those servers of the deployment that are in reach.
    pub(crate) fn watch(&self, deployment: &Cluster) -> ServerWatch {
        let mut watch = ServerWatch::start(deployment);
        let discovery = self.context().extension::<DeploymentCache>();
        if discovery.0.get().is_some_and(|discovered| !discovered.reaches_all) {
            watch.keep_responding();
        }
        watch
    }

    /// A client for reads with this timeout; `None` unless there are agents that the runner can use.
    pub(crate) fn probe_agency(&self, timeout: Duration) -> Option<AgencyClient> {
        if let Some(discovered) = self.context().extension::<DeploymentCache>().0.get() {
            return Some(discovered.agency.as_ref()?.probe(timeout));
        }
        if self.own_cluster().is_some_and(|cluster| cluster.backend().is_single()) {
            return None;
        }
        self.0.probe_agency(timeout)
    }

    fn own_cluster(&self) -> Option<Cluster> {
        self.context().target.clusters.current().ok().cloned()
    }
}

pub(crate) fn script_error(error: impl Into<ClusterError>) -> Box<ScriptError> {
    Box::new(cluster_error(error.into()).into())
}

/// The properties of a deployment that tags in file names ask for.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Features {
    pub(crate) is_single: bool,
    pub(crate) has_failure_points: bool,
    /// True if databases have replication version 2 by default.
    pub(crate) has_replication2: bool,
    pub(crate) has_javascript: bool,
}

impl Features {
    /// Asks the frontend for the features. Returns `None` if it does not report them.
    pub(crate) fn of(deployment: &Cluster) -> Option<Self> {
        let version = get_json(deployment, "/_api/version?details=true")?;
        let v8_version = version["details"]["v8-version"].as_str().unwrap_or_default();
        let database = get_json(deployment, "/_api/database/current")?;

        // The emulator keeps `_system` at replication version 1, so only its command line shows the default.
        // Joining with `=` makes `--option value` look like `--option=value`.
        let arguments = deployment.frontend().ok()?.arguments.join("=");
        let has_option = arguments.contains("--database.default-replication-version=2");
        Some(Self {
            is_single: deployment.backend().is_single(),
            has_failure_points: get_json(deployment, "/_admin/debug/failat")? == true,
            has_replication2: has_option || database["result"]["replicationVersion"] == "2",
            has_javascript: v8_version.starts_with(|first: char| first.is_ascii_digit()),
        })
    }
}

/// The frontend's response to a GET request: null if it has no such resource, and `None` after any other error.
pub(crate) fn get_json(deployment: &Cluster, path: &str) -> Option<Value> {
    let deployment = deployment.with_control(deployment.control().independent_after(PROBE_TIMEOUT));
    let frontend = deployment.frontend().ok()?;
    let response = deployment
        .request(&frontend.name, "GET", path, None, PROBE_TIMEOUT)
        .ok()?;
    match response.status {
        200 => serde_json::from_slice(&response.body).ok(),
        404 | 501 => Some(Value::Null),
        _ => None,
    }
}
