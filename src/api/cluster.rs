//! Clusters, for programs that start or control servers without a script.
//!
//! As in `client`, the guard `_secrets` makes the caller's thread mask the credentials of this cluster during a call.

use std::path::PathBuf;
use std::time::Duration;

use agencysh_cluster::{Action, Fault, Role, ServerControl, State};
use serde_json::Value;

use crate::host::kinds;
use crate::{AgencyClient, HostError, RunningServers};

/// The backend and the servers of a cluster to start.
#[derive(Debug, Clone)]
#[must_use]
pub struct LaunchOptions(pub(crate) agencysh_cluster::LaunchOptions);

impl LaunchOptions {
    /// Emulated servers in this process, on loopback ports. Starting them needs the feature `emulator`.
    pub fn embedded(agents: usize, dbservers: usize, coordinators: usize) -> Self {
        Self(agencysh_cluster::LaunchOptions::embedded(
            agents,
            dbservers,
            coordinators,
        ))
    }

    /// Emulated servers in virtual time, on a network in memory. Scripts on such a cluster share its clock.
    /// Starting them needs the feature `emulator`.
    pub fn simulated(agents: usize, dbservers: usize, coordinators: usize) -> Self {
        Self(agencysh_cluster::LaunchOptions::simulated(
            agents,
            dbservers,
            coordinators,
        ))
    }

    /// Reads an object with any of the options that `cluster::launch` takes in scripts. By default, the servers are
    /// processes, which need no feature. The option `arangod` names a real server. For emulated ones, the option
    /// `program` or the variable `AGENCYSH_PROGRAM` names the `agencysh` binary.
    ///
    /// ```
    /// let options = serde_json::json!({ "backend": "simulated", "dbservers": 2, "supervision_grace_period": 5 });
    /// agencysh::LaunchOptions::from_json(&options)?;
    /// # Ok::<(), agencysh::HostError>(())
    /// ```
    ///
    /// # Errors
    /// An option is unknown or has an invalid value.
    pub fn from_json(options: &Value) -> Result<Self, HostError> {
        let not_an_object = || HostError::new(kinds::ARGUMENT_TYPE, "the options of a cluster must be an object");
        let options = options.as_object().ok_or_else(not_an_object)?;
        Ok(Self(agencysh_cluster::LaunchOptions::from_map(options)?))
    }

    /// Sets the seed, which makes a simulation repeatable. It takes precedence over the seed of a host.
    pub fn with_seed(self, seed: u64) -> Self {
        Self(self.0.with_seed(seed))
    }
}

/// Servers that a program controls. Clones are the same cluster, and several hosts can have it as their target.
///
/// Methods take a server by its name, such as `dbserver1`, or by its id. They fail if there is no such server, if it
/// is in the wrong state, or if the backend cannot do what is asked.
#[derive(Debug, Clone)]
pub struct Cluster(pub(crate) agencysh_cluster::Cluster);

impl Cluster {
    /// Wraps a cluster, makes its calls obey the calling thread's `CancelToken`, and registers its secret for masking.
    pub(crate) fn new(cluster: agencysh_cluster::Cluster) -> Self {
        cluster
            .control()
            .obey_cancellation(agencysh_control::OnCancel::FailCall);
        if let Ok(access) = cluster.backend().access() {
            let _secrets = cluster.control().services().credentials().enter();
            access.auth.register_secret();
        }
        Self(cluster)
    }

    /// Controls servers that the program has started, by calling `harness`. Pass `()` if there are no actions.
    ///
    /// `listed` is an object with the lists `agents`, `dbservers` and `coordinators`. They consist of endpoints, or of
    /// objects with `endpoint`, and optionally `name` and `log_file`; the default names are `agent1`, `dbserver1` and
    /// so on. In their place, `single` is the endpoint of a single server, whose name is `single1`.
    ///
    /// The cluster is the one behind `servers`, and also has the other servers that its agency lists, now or later. But
    /// `harness` is called only for the listed ones. For a user, `servers` has to name coordinators.
    ///
    /// Returns when the agency has a leader, and each listed server is ready, or has joined the cluster earlier and is
    /// down now. `start_timeout` limits that wait, and the wait after each restart. `examples/own_servers.rs` is a
    /// complete harness.
    ///
    /// Scripts need the network permission for a server that registers later. The check for crashes asks every
    /// registered server, so an address that drops requests adds a few seconds to each test. A server that scripts may
    /// not reach gets no credentials, and is left out if discovery is off.
    ///
    /// To see that an action has ended a process, the cluster reads its pid and uptime from `/_admin/status` and
    /// `/_admin/statistics`. Without them, it believes the harness.
    ///
    /// # Errors
    /// `listed` has another shape, a file cannot be read, or a server is not ready in time.
    pub fn attach(
        listed: &Value,
        servers: RunningServers,
        harness: impl ServerControl + 'static,
        start_timeout: Duration,
    ) -> Result<Self, HostError> {
        let listed = agencysh_cluster::listed_servers(listed)?;
        let crate::host::Target::Running { agency, .. } = servers.0.target()? else {
            let message = "no servers are named: give `agents`, `coordinators`, `single`, `endpoints` or `topology`";
            return Err(HostError::new(kinds::USAGE_OPTIONS, message));
        };

        // ArangoDB's client tools need the secret as a file.
        let jwt_secret_file = servers.0.connection.jwt_secret_file.map(|file| file.to_path_buf());
        let cluster = agencysh_cluster::Cluster::attach(listed, *agency, jwt_secret_file, harness, start_timeout)?;
        Ok(Self::new(cluster))
    }

    /// Returns a client of its agency, with an interrupt handle of its own.
    pub fn agency(&self) -> Result<AgencyClient, HostError> {
        let _secrets = self.0.control().services().credentials().enter();
        Ok(AgencyClient::new(
            self.0.agency()?.with_control(self.0.control().independent()),
        ))
    }

    /// Lets time pass on the clock of the cluster, which takes no real time in a simulation.
    ///
    /// ```
    /// let cluster = agencysh::Cluster::launch(agencysh::LaunchOptions::simulated(1, 0, 0).with_seed(7))?;
    /// let agency = cluster.agency()?.with_deadline(std::time::Duration::from_secs(5));
    /// cluster.sleep(std::time::Duration::from_secs(6))?;
    /// assert!(agency.leader().unwrap_err().is_deadline());
    /// # Ok::<(), agencysh::HostError>(())
    /// ```
    pub fn sleep(&self, duration: Duration) -> Result<(), HostError> {
        let _secrets = self.0.control().services().credentials().enter();
        Ok(self.0.control().sleep(duration)?)
    }

    /// Returns its agents, DB-servers and coordinators, each in the order in which they were started.
    pub fn servers(&self) -> Result<Vec<Server>, HostError> {
        let _secrets = self.0.control().services().credentials().enter();
        let servers = self.0.observed_servers()?.into_iter().map(|server| Server {
            name: server.name,
            role: server.role,
            id: server.id,
            endpoint: server.endpoint,
            state: server.state,
        });
        Ok(servers.collect())
    }

    /// Kills, stops, restarts, suspends or resumes a server, and waits until that is done.
    pub fn act(&self, server: &str, action: &Action) -> Result<(), HostError> {
        let _secrets = self.0.control().services().credentials().enter();
        Ok(self.0.act(server, action)?)
    }

    /// Begins a fault of the network, or ends all of them. The servers have to be embedded or simulated, except for a
    /// partition that [their harness](ServerControl::partition) provides.
    pub fn inject(&self, fault: Fault) -> Result<(), HostError> {
        let _secrets = self.0.control().services().credentials().enter();
        Ok(self.0.inject(fault)?)
    }

    /// Writes a dump of all agents that respond to a zip archive in `folder`, and returns its path.
    pub fn dump(&self, folder: impl Into<PathBuf>) -> Result<PathBuf, HostError> {
        let _secrets = self.0.control().services().credentials().enter();
        Ok(self.0.dump(folder)?)
    }

    /// Stops all servers of a launched cluster, and kills those that still run after ten seconds.
    pub fn shutdown(&self) -> Result<(), HostError> {
        let _secrets = self.0.control().services().credentials().enter();
        Ok(self.0.shutdown()?)
    }
}

/// A server of a [`Cluster`] at one moment.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Server {
    /// Its name in the cluster, such as `dbserver1`.
    pub name: String,
    /// Its role.
    pub role: Role,
    /// Its id, such as `PRMR-…`, once that is known.
    pub id: Option<String>,
    /// Its endpoint, such as `tcp://127.0.0.1:8529`.
    pub endpoint: String,
    /// Whether it runs.
    pub state: State,
}
