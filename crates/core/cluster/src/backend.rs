//! The interface between a [`Cluster`](crate::Cluster) and the backend that runs its servers.

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};
use std::time::Duration;

use agencysh_client::http::{AllowedHosts, LostResponse};
use agencysh_client::unsupported::UnsupportedRecord;
use agencysh_client::{AgencyClient, ClientOptions, Discovery, ServerAccess};
use agencysh_control::RunControl;
use agencysh_logging::queue::LogQueue;
use agencysh_model::Candidacy;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::{Action, ClusterError, Crash, Fault, Result, Role, Server};

/// Where the servers of a cluster run.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum BackendKind {
    /// On one thread of this process, in virtual time, with a network in memory.
    Simulated,
    /// In this process, on loopback ports.
    Embedded,
    /// As child processes.
    #[default]
    Processes,
    /// Wherever another process has started them.
    #[serde(skip_deserializing)]
    Attached,
}

impl BackendKind {
    /// Returns whether the servers run inside this process.
    pub fn is_in_process(self) -> bool {
        matches!(self, Self::Simulated | Self::Embedded)
    }
}

impl fmt::Display for BackendKind {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(formatter)
    }
}

/// Features of a cluster. `None` means that it is unknown.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct Capabilities {
    /// Servers are real ones, not emulators.
    pub real_servers: Option<bool>,
    /// There is a coordinator.
    pub coordinator_api: Option<bool>,
    /// The agency supervises the servers.
    pub supervision: Option<bool>,
    /// Servers are processes whose ids are known, so that they can be sent signals.
    pub signals: bool,
    /// Collections store documents.
    pub collections: Option<bool>,
    /// At least one [`Action`] is possible.
    pub control: bool,
    /// The network can have [faults](Fault), and servers can be [powered off](Action::PowerOff).
    pub faults: bool,
    /// The network can be [partitioned](Fault::Partition) and healed.
    pub partitions: bool,
}

impl Capabilities {
    /// The capabilities that follow from the roles that the servers have.
    pub(crate) fn of_roles(has_role: impl Fn(Role) -> bool) -> Self {
        let has_coordinator = has_role(Role::Coordinator);
        let is_full_cluster = has_coordinator && has_role(Role::DbServer);
        Self {
            coordinator_api: Some(has_coordinator),
            collections: Some(is_full_cluster || has_role(Role::Single)),
            ..Self::default()
        }
    }

    /// The capabilities that follow from the options with which the servers were started.
    pub fn of_launch(options: &crate::LaunchOptions) -> Self {
        Self {
            real_servers: Some(options.arangod.is_some()),
            supervision: Some(options.is_supervised() && !options.single),
            control: true,
            ..Self::of_roles(|role| match role {
                Role::Agent => options.agents > 0,
                Role::DbServer => options.dbservers > 0,
                Role::Coordinator => options.coordinators > 0,
                Role::Single => options.single,
            })
        }
    }
}

/// Runs the servers of one cluster. They are started on first use, and are GOOD when that call returns. Servers are
/// given by their own names, such as `dbserver1`; methods that take a `RunControl` return when it stops.
///
/// The default methods are meant for running servers that belong to another process.
#[allow(clippy::missing_errors_doc, reason = "see the methods of `Cluster`")]
pub trait Backend: Send + Sync {
    /// The place where the servers run.
    fn kind(&self) -> BackendKind {
        BackendKind::Attached
    }

    /// Features of the cluster.
    fn capabilities(&self) -> Capabilities;

    /// Returns whether there is only a single server, and so no agency.
    fn is_single(&self) -> bool {
        false
    }

    /// Returns whether the servers have been started, and not shut down.
    fn is_started(&self) -> bool {
        true
    }

    /// Returns whether the servers have been shut down.
    fn is_shut_down(&self) -> bool {
        false
    }

    /// Directory of all files of the cluster.
    fn root(&self) -> Option<PathBuf> {
        None
    }

    /// Options that the cluster was launched with.
    fn options(&self) -> Map<String, Value> {
        Map::new()
    }

    /// JWT secret of the servers.
    fn jwt_secret(&self) -> Option<String> {
        None
    }

    /// File with that secret.
    fn jwt_secret_file(&self) -> Option<PathBuf> {
        self.options().get("jwt_secret_file")?.as_str().map(PathBuf::from)
    }

    /// Credentials for requests to the servers.
    fn access(&self) -> Result<ServerAccess>;

    /// The options for a client of the agents, apart from the endpoints.
    fn client_options(&self) -> Result<ClientOptions> {
        let mut options = ClientOptions {
            access: self.access()?,
            ..ClientOptions::default()
        };
        // In-process agents are all known in advance, so there are none to discover.
        if self.kind().is_in_process() {
            options.discovery = Discovery::Redirects;
        }
        Ok(options)
    }

    /// All servers: agents, DB-servers, coordinators, each in start order.
    fn servers(&self, control: &RunControl) -> Result<Vec<Server>>;

    /// The last result of [`Self::servers`], if that needs the agency although a harness may take it down.
    fn last_list(&self) -> Option<Vec<Server>> {
        None
    }

    /// The URLs of the servers that need [`Self::access`], as far as they are known without a request or a start.
    fn known_urls(&self) -> Vec<String> {
        Vec::new()
    }

    /// A server as it was last listed, for backends that need the agency to list their servers.
    fn cached_server(&self, _name: &str) -> Option<Server> {
        None
    }

    /// The servers as their owner last reported them, if that is another process. Their states may be outdated.
    fn last_report(&self) -> Option<Arc<[Server]>> {
        None
    }

    /// The client through which the servers were found. Its settings and restrictions apply to all requests.
    fn given_agency(&self) -> Option<&AgencyClient> {
        None
    }

    /// As [`Self::given_agency`], for a handle that may reach only the given servers and `hosts`.
    fn given_agency_within(&self, _hosts: &AllowedHosts) -> Option<AgencyClient> {
        None
    }

    /// As [`Self::servers`] for a backend with a given agency, which is asked through the client of a handle.
    fn servers_through(&self, agency: &AgencyClient) -> Result<Vec<Server>> {
        self.servers(agency.control())
    }

    /// As [`Self::servers_through`], but only the agents are up to date. This needs no quorum.
    fn agents_through(&self, agency: &AgencyClient) -> Result<Vec<Server>> {
        self.servers_through(agency)
    }

    /// Starts the DB-servers and coordinators if the option `defer_members` has held them back.
    fn start_deferred_members(&self, _control: &RunControl) -> Result<()> {
        Ok(())
    }

    /// The URLs of all agents, whatever their states.
    fn agent_urls(&self, control: &RunControl) -> Result<Vec<String>> {
        Ok(agent_urls(&self.servers(control)?))
    }

    /// Returns whether the embedding harness performs the actions.
    fn has_harness(&self) -> bool {
        false
    }

    /// Returns whether the listed DB-servers and coordinators belong to another agency, whose tree was written into
    /// this one. The first call may take two seconds.
    fn has_foreign_members(&self, _control: &RunControl) -> Result<bool> {
        Ok(false)
    }

    /// Fails if an action is known to be impossible on all servers. Changes nothing.
    fn check_action(&self, _action: &Action) -> Result<()> {
        Ok(())
    }

    /// Changes the state of a server. The caller has checked that the action is possible.
    fn act(&self, server: &str, action: &Action, control: &RunControl) -> Result<()>;

    /// Injects a fault into the network.
    fn inject(&self, _fault: &Fault, _control: &RunControl) -> Result<()> {
        Err(no_faults())
    }

    /// The latest responses that the network has dropped, each with the name of its sender. Sends no request.
    fn lost_responses(&self) -> Vec<(String, LostResponse)> {
        Vec::new()
    }

    /// The latest attempts of agents to become the leader; `None` if the backend cannot see them. Sends no request.
    fn candidacies(&self) -> Option<Vec<Candidacy>> {
        None
    }

    /// Adds a DB-server and returns its name.
    fn add_dbserver(&self, _control: &RunControl) -> Result<String> {
        Err(ClusterError::NotOurs(
            "cannot add servers to a cluster that another process has started".to_owned(),
        ))
    }

    /// Forwards the Raft trace to the log of a host. Only agents in this process do so, as the others have log files.
    fn add_host_log(&self, _log: Weak<LogQueue>) {}

    /// Returns whether the backend sees the processes of the servers, so that [`Self::crashes`] is complete.
    fn reports_crashes(&self) -> bool {
        self.kind() != BackendKind::Attached
    }

    /// Servers that have crashed so far.
    fn crashes(&self, _control: &RunControl) -> Result<Vec<Crash>> {
        Ok(Vec::new())
    }

    /// The crashes, and the servers that another process has stopped gracefully, as far as the backend sees that.
    fn unexpected_exits(&self, control: &RunControl) -> Result<Vec<Crash>> {
        self.crashes(control)
    }

    /// Returns whether a crash had already happened when the owner of the servers was first asked about them.
    fn is_earlier_crash(&self, _crash: &Crash) -> bool {
        false
    }

    /// The unsupported features that its servers have recorded. Does not start the servers or send a request.
    fn unsupported(&self) -> Vec<UnsupportedRecord> {
        self.root().as_deref().map(unsupported_below).unwrap_or_default()
    }

    /// Fails if this process must not shut the cluster down.
    fn check_shutdown_allowed(&self) -> Result<()> {
        Ok(())
    }

    /// Stops all servers, the agents last. Those still running after the timeout are killed.
    fn shutdown(&self, timeout: Duration, control: &RunControl) -> Result<()>;

    /// Does what dropping the backend would do to its servers and their files. They do not start again.
    fn close(&self) {}
}

/// The URLs of the agents among these servers.
pub fn agent_urls(servers: &[Server]) -> Vec<String> {
    servers
        .iter()
        .filter(|server| server.role == Role::Agent)
        .map(|agent| agent.url.clone())
        .collect()
}

/// The value of `AGENCYSH_PROGRAM`, which names the binary of the servers if the option `program` is not set.
pub fn program_from_environment() -> Option<PathBuf> {
    std::env::var_os("AGENCYSH_PROGRAM")
        .filter(|program| !program.is_empty())
        .map(PathBuf::from)
}

/// Reads the records of the servers that have their directories in `root`.
pub(crate) fn unsupported_below(root: &Path) -> Vec<UnsupportedRecord> {
    let Ok(folders) = std::fs::read_dir(root) else {
        return Vec::new();
    };
    folders
        .flatten()
        .filter_map(|folder| UnsupportedRecord::read(&folder.path()))
        .collect()
}

pub(crate) fn no_faults() -> ClusterError {
    ClusterError::Unsupported(
        "processes share the machine's network and disk: this fault needs the backend simulated or embedded",
    )
}
