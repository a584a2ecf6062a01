//! The backend `attached` for servers in a topology file or a description. They can be controlled only through the
//! `cluster up` that owns them. The servers of a `harness` are a discovered cluster instead.
//!
//! Attaching takes two steps. First a description or a topology file is parsed into an `Attachment`, whose paths the
//! caller can check. Then `Attachment::attach` turns it into a cluster. Without an owner, that cluster can still send
//! requests to its servers, but it refuses all actions.

mod cluster_up;
mod harness;
mod probe;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use agencysh_client::http::{Endpoint, KnownServers};
use agencysh_client::unsupported::UnsupportedRecord;
use agencysh_client::{ClientOptions, ConnectionSettings};
use agencysh_control::RunControl;
use serde::Deserialize;
use serde_json::{Map, Value};

use crate::backend::{agent_urls, unsupported_below};
use crate::{
    Action, Backend, Capabilities, Cluster, ClusterError, Crash, Result, Role, Server, ServerAccess, TopologyLaunch,
};

use cluster_up::ClusterUp;
pub(crate) use harness::Harness;
pub use harness::{ServerControl, listed_servers};

/// The servers in the argument of `cluster::adopt`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ClusterDescription {
    single: Option<ServerDescription>,
    #[serde(default)]
    agents: Vec<ServerDescription>,
    #[serde(default)]
    dbservers: Vec<ServerDescription>,
    #[serde(default)]
    coordinators: Vec<ServerDescription>,
}

impl ClusterDescription {
    fn parse(description: &Map<String, Value>) -> Result<Self> {
        serde_json::from_value(description.clone().into()).map_err(ClusterError::Description)
    }

    /// Removes the servers, the agents first.
    fn take_servers(&mut self) -> Result<Vec<Server>> {
        let mut servers = Vec::new();
        add_servers(&mut servers, Role::Agent, std::mem::take(&mut self.agents))?;
        add_servers(&mut servers, Role::DbServer, std::mem::take(&mut self.dbservers))?;
        add_servers(&mut servers, Role::Coordinator, std::mem::take(&mut self.coordinators))?;

        match self.single.take() {
            None => Ok(servers),
            Some(single) if servers.is_empty() => Ok(vec![single.into_server(Role::Single, 1)?]),
            Some(_) => Err(ClusterError::InvalidArgument(
                "a single server belongs to no cluster: give `single` without any other servers".to_owned(),
            )),
        }
    }
}

/// A server in a description: either just its endpoint, or an object with further details.
#[derive(Debug, Deserialize)]
#[serde(untagged)]
enum ServerDescription {
    Endpoint(String),
    Server {
        endpoint: String,
        id: Option<String>,
        name: Option<String>,
        pid: Option<i64>,
        log_file: Option<PathBuf>,
    },
}

impl ServerDescription {
    /// Converts the description of a server. Without a name of its own, it gets one like `agent2`.
    fn into_server(self, role: Role, number: usize) -> Result<Server> {
        let default_name = format!("{role}{number}");
        match self {
            Self::Endpoint(endpoint) => Ok(Server::new(default_name, role, Endpoint::parse(&endpoint)?.url())),
            Self::Server {
                endpoint,
                id,
                name,
                pid,
                log_file,
            } => {
                let url = Endpoint::parse(&endpoint)?.url();
                Ok(Server {
                    id: id.filter(|id| !id.is_empty()),
                    pid,
                    log_file,
                    ..Server::new(name.unwrap_or(default_name), role, url)
                })
            }
        }
    }
}

/// Appends the servers of one role, numbered from 1. Fails if a name is already in use.
fn add_servers(servers: &mut Vec<Server>, role: Role, descriptions: Vec<ServerDescription>) -> Result<()> {
    for (description, number) in descriptions.into_iter().zip(1..) {
        let server = description.into_server(role, number)?;
        let name = &server.name;
        if servers.iter().any(|other| other.name.eq_ignore_ascii_case(name)) {
            return Err(ClusterError::InvalidArgument(format!("two servers are named '{name}'")));
        }
        servers.push(server);
    }
    Ok(())
}

/// Running servers. The files named here have not been read yet, so a caller can check them first.
#[derive(derive_more::Debug, Clone)]
pub struct Attachment {
    /// The servers.
    pub servers: Vec<Server>,
    /// How to reach them, as far as their description says.
    pub settings: ConnectionSettings,
    #[debug(skip)]
    owner: Option<Arc<ClusterUp>>,
    launch: Option<TopologyLaunch>,
}

impl Attachment {
    /// Reads an object with `single`, or with `agents` and optionally `dbservers` and `coordinators`.
    ///
    /// # Errors
    /// It has another shape.
    pub fn from_description(description: &Map<String, Value>, settings: ConnectionSettings) -> Result<Self> {
        let mut description = ClusterDescription::parse(description)?;
        if description.single.is_none() && description.agents.is_empty() {
            let message = "a cluster has at least one agent: give `agents`, or `single` for a single server";
            return Err(ClusterError::InvalidArgument(message.to_owned()));
        }

        // A script may have written the description, and logs are read without a permission.
        let mut servers = description.take_servers()?;
        servers.iter_mut().for_each(|server| server.log_file = None);
        Ok(Self {
            servers,
            settings,
            owner: None,
            launch: None,
        })
    }

    /// The ids that the servers have to show, for the clients of a topology file.
    pub fn known_servers(&self) -> KnownServers {
        crate::topology::known_servers(&self.servers)
    }

    /// Creates the cluster, without any request to its servers. The servers keep running when the cluster is dropped.
    /// Its clients have `options`, apart from the endpoints.
    pub fn attach(self, options: ClientOptions, control: RunControl) -> Cluster {
        let attached = Attached {
            servers: self.servers,
            owner: self.owner,
            launch: self.launch,
            jwt_secret_file: self.settings.jwt_secret_file.map(|file| file.to_path_buf()),
            options,
        };
        Cluster::new(Arc::new(attached), control)
    }
}

/// The backend. It passes actions on to the owner, and falls back to the initial list of servers if there is none.
struct Attached {
    servers: Vec<Server>,
    owner: Option<Arc<ClusterUp>>,
    launch: Option<TopologyLaunch>,
    jwt_secret_file: Option<PathBuf>,
    options: ClientOptions,
}

impl Attached {
    fn owner(&self) -> Result<&ClusterUp> {
        self.owner.as_deref().ok_or_else(|| {
            ClusterError::NotOurs("these servers cannot be controlled: only their endpoints are known".to_owned())
        })
    }
}

impl Backend for Attached {
    fn capabilities(&self) -> Capabilities {
        let has_role = |role| self.servers.iter().any(|server| server.role == role);
        Capabilities {
            signals: self.owner.is_some(),
            control: self.owner.is_some(),
            real_servers: self.launch.as_ref().map(|launch| launch.arangod.is_some()),
            supervision: self.launch.as_ref().map(|launch| launch.supervision),
            ..Capabilities::of_roles(has_role)
        }
    }

    fn options(&self) -> Map<String, Value> {
        match serde_json::to_value(&self.launch) {
            Ok(Value::Object(options)) => options,
            _ => Map::new(),
        }
    }

    fn unsupported(&self) -> Vec<UnsupportedRecord> {
        // A log is `ROOT/SERVER/log`. The root also has the servers that were added after the topology was read.
        let root = self
            .servers
            .iter()
            .find_map(|server| server.log_file.as_deref()?.parent()?.parent());
        root.map(unsupported_below).unwrap_or_default()
    }

    fn is_single(&self) -> bool {
        self.servers.iter().any(|server| server.role == Role::Single)
    }

    fn jwt_secret_file(&self) -> Option<PathBuf> {
        self.jwt_secret_file.clone()
    }

    fn known_urls(&self) -> Vec<String> {
        self.servers.iter().map(|server| server.url.clone()).collect()
    }

    fn access(&self) -> Result<ServerAccess> {
        Ok(self.options.access.clone())
    }

    fn client_options(&self) -> Result<ClientOptions> {
        Ok(self.options.clone())
    }

    fn servers(&self, control: &RunControl) -> Result<Vec<Server>> {
        match &self.owner {
            Some(owner) => owner.servers(control),
            None => Ok(self.servers.clone()),
        }
    }

    fn last_report(&self) -> Option<Arc<[Server]>> {
        self.owner.as_ref()?.last_report()
    }

    /// Does not ask the owner, which may be busy with a restart.
    fn agent_urls(&self, _control: &RunControl) -> Result<Vec<String>> {
        Ok(agent_urls(&self.servers))
    }

    fn check_action(&self, action: &Action) -> Result<()> {
        self.owner()?.check_action(action)
    }

    fn act(&self, server: &str, action: &Action, control: &RunControl) -> Result<()> {
        self.owner()?.act(server, action, control)
    }

    fn reports_crashes(&self) -> bool {
        self.owner.is_some()
    }

    fn crashes(&self, control: &RunControl) -> Result<Vec<Crash>> {
        match &self.owner {
            Some(owner) => owner.crashes(control),
            // Nothing monitors servers that are known only by their endpoints.
            None => Ok(Vec::new()),
        }
    }

    fn is_earlier_crash(&self, crash: &Crash) -> bool {
        self.owner.as_ref().is_some_and(|owner| owner.is_earlier_crash(crash))
    }

    fn check_shutdown_allowed(&self) -> Result<()> {
        self.owner().map(drop)
    }

    fn shutdown(&self, _timeout: Duration, control: &RunControl) -> Result<()> {
        self.owner()?.shutdown(control)
    }
}
