//! The backend `attached`: the cluster of a `cluster up`, which can be controlled, or servers of which only the
//! endpoints are known.

use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use agencysh_client::http::{Endpoint, TlsOptions};
use agencysh_client::unsupported::UnsupportedRecord;
use agencysh_client::{ClientAuth, JwtSecret};
use agencysh_control::RunControl;
use serde::Deserialize;
use serde_json::{Map, Value};

use crate::backend::{agent_urls, unsupported_below};
use crate::processes::{ControlRequest, ServerStatus, log_tail, send_request};
use crate::{
    Action, Backend, Capabilities, Cluster, ClusterError, Crash, Result, Role, Server, ServerAccess, Topology,
};

/// Running servers and how to reach them. The files named here have not been read yet, so a caller can check them
/// first.
#[derive(Debug, Clone)]
pub struct Attachment {
    /// The servers.
    pub servers: Vec<Server>,
    /// File with their JWT secret.
    pub jwt_secret_file: Option<PathBuf>,
    /// Verification of their certificates.
    pub tls: TlsOptions,
    /// Topology file of a `cluster up` that accepts control requests.
    topology: Option<PathBuf>,
}

/// Argument of `cluster::adopt`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct ClusterDescription {
    agents: Vec<ServerDescription>,
    #[serde(default)]
    dbservers: Vec<ServerDescription>,
    #[serde(default)]
    coordinators: Vec<ServerDescription>,
    jwt_secret_file: Option<PathBuf>,
    ca_file: Option<PathBuf>,
    client_cert: Option<PathBuf>,
    client_key: Option<PathBuf>,
    #[serde(default)]
    insecure: bool,
}

#[derive(Debug, Deserialize)]
#[serde(untagged)]
enum ServerDescription {
    Endpoint(String),
    Server {
        endpoint: String,
        id: Option<String>,
        name: Option<String>,
        pid: Option<i64>,
    },
}

impl ServerDescription {
    fn into_server(self, role: Role, number: usize) -> Result<Server> {
        let (endpoint, id, name, pid) = match self {
            Self::Endpoint(endpoint) => (endpoint, None, None, None),
            Self::Server {
                endpoint,
                id,
                name,
                pid,
            } => (endpoint, id, name, pid),
        };

        let name = name.unwrap_or_else(|| format!("{role}{number}"));
        let known = Server::new(name, role, Endpoint::parse(&endpoint)?.url());
        Ok(Server {
            id: id.filter(|id| !id.is_empty()),
            pid,
            ..known
        })
    }
}

impl Attachment {
    /// Reads a topology file.
    ///
    /// # Errors
    /// It is missing or invalid.
    pub fn from_topology(path: &Path) -> Result<Self> {
        let topology = Topology::read(path)?;
        Ok(Self {
            servers: topology
                .servers()
                .map(|server| ServerStatus::running(server.clone()).into())
                .collect(),
            topology: topology.control.map(|_| path.to_owned()),
            jwt_secret_file: topology.jwt_secret_file,
            tls: TlsOptions {
                ca_file: topology.ca_file,
                ..TlsOptions::default()
            },
        })
    }

    /// Reads an object with `agents`, and optionally `dbservers`, `coordinators`, `jwt_secret_file`, `ca_file`,
    /// `client_cert`, `client_key` and `insecure`.
    ///
    /// # Errors
    /// It has another shape, or no agent.
    pub fn from_description(description: &Map<String, Value>) -> Result<Self> {
        let ClusterDescription {
            agents,
            dbservers,
            coordinators,
            jwt_secret_file,
            ca_file,
            client_cert,
            client_key,
            insecure,
        } = serde_json::from_value(description.clone().into()).map_err(ClusterError::Description)?;
        if agents.is_empty() {
            return Err(ClusterError::InvalidArgument(
                "a cluster has at least one agent".to_owned(),
            ));
        }

        let mut servers = Vec::new();
        for (role, described) in Role::ALL.into_iter().zip([agents, dbservers, coordinators]) {
            for (server, number) in described.into_iter().zip(1..) {
                servers.push(server.into_server(role, number)?);
            }
        }
        Ok(Self {
            servers,
            jwt_secret_file,
            tls: TlsOptions {
                insecure,
                ca_file,
                client_cert,
                client_key,
                verify_depth: None,
            },
            topology: None,
        })
    }

    /// Returns the credentials and trust settings that are named here, and takes the others from `defaults`.
    ///
    /// # Errors
    /// The secret cannot be read.
    pub fn access_or(&self, defaults: ServerAccess) -> Result<ServerAccess> {
        let secret = self.jwt_secret_file.as_deref().map(JwtSecret::from_file).transpose()?;
        Ok(ServerAccess {
            auth: secret.map_or(defaults.auth, ClientAuth::secret),
            tls: self.tls.clone().or(defaults.tls),
        })
    }

    /// Creates the cluster, without any request to its servers. The servers keep running when the cluster is dropped.
    pub fn attach(self, access: ServerAccess, control: RunControl) -> Cluster {
        let attached = Attached {
            servers: self.servers,
            topology: self.topology,
            jwt_secret_file: self.jwt_secret_file,
            access,
            final_statuses: OnceLock::new(),
        };
        Cluster::new(Arc::new(attached), control)
    }
}

struct Attached {
    servers: Vec<Server>,
    topology: Option<PathBuf>,
    jwt_secret_file: Option<PathBuf>,
    access: ServerAccess,
    /// The response to the shutdown, after which there is no `cluster up` to ask.
    final_statuses: OnceLock<Vec<ServerStatus>>,
}

impl Attached {
    fn control_file(&self) -> Result<&Path> {
        self.topology.as_deref().ok_or_else(|| {
            ClusterError::NotOurs("these servers cannot be controlled: only their endpoints are known".to_owned())
        })
    }

    fn send(&self, request: &ControlRequest, control: &RunControl) -> Result<Vec<ServerStatus>> {
        send_request(self.control_file()?, request, control)
    }

    fn statuses(&self, control: &RunControl) -> Result<Vec<ServerStatus>> {
        match self.final_statuses.get() {
            Some(statuses) => Ok(statuses.clone()),
            None => self.send(&ControlRequest::Status, control),
        }
    }
}

impl Backend for Attached {
    fn capabilities(&self) -> Capabilities {
        let can_control = self.topology.is_some();
        Capabilities {
            coordinator_api: self.servers.iter().any(|server| server.role == Role::Coordinator),
            supervision: self.servers.iter().any(|server| server.role.member_role().is_some()),
            signals: can_control,
            control: can_control,
            ..Capabilities::default()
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
        Ok(self.access.clone())
    }

    fn servers(&self, control: &RunControl) -> Result<Vec<Server>> {
        if self.topology.is_none() {
            return Ok(self.servers.clone());
        }
        Ok(self.statuses(control)?.into_iter().map(Server::from).collect())
    }

    /// The agents may have outlived their `cluster up`.
    fn agent_urls(&self, _control: &RunControl) -> Result<Vec<String>> {
        Ok(agent_urls(&self.servers))
    }

    fn act(&self, server: &str, action: &Action, control: &RunControl) -> Result<()> {
        let server = server.to_owned();
        let request = match action.clone() {
            // `cluster up` would wait forever for a server that survives its signal
            Action::Kill(_) if *action != Action::KILL => {
                return Err(ClusterError::Unsupported("`cluster up` supports only signal 9"));
            }
            Action::Restart(arguments) => ControlRequest::Restart { server, arguments },
            action => ControlRequest::Act { server, action },
        };
        self.send(&request, control).map(drop)
    }

    fn crashes(&self, control: &RunControl) -> Result<Vec<Crash>> {
        // nothing monitors servers of which only the endpoints are known
        if self.topology.is_none() {
            return Ok(Vec::new());
        }

        let crashes = self.statuses(control)?.into_iter().filter_map(|status| {
            let log = log_tail(&status.server.log);
            status.into_crash(log)
        });
        Ok(crashes.collect())
    }

    fn check_shutdown_allowed(&self) -> Result<()> {
        self.control_file().map(drop)
    }

    /// `cluster up` applies its own timeout to the servers.
    fn shutdown(&self, _timeout: Duration, control: &RunControl) -> Result<()> {
        let statuses = self.send(&ControlRequest::Down, control)?;
        self.final_statuses.get_or_init(|| statuses);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::net::UnixListener;

    use super::*;

    /// A cluster whose `cluster up` has the socket `control` in `folder`.
    fn attach(folder: &Path, control: RunControl) -> Cluster {
        let path = folder.join("topology.json");
        let topology = serde_json::json!({
            "agents": [], "dbservers": [], "coordinators": [], "control": folder.join("control"),
        });
        std::fs::write(&path, topology.to_string()).unwrap();
        Attachment::from_topology(&path)
            .unwrap()
            .attach(ServerAccess::default(), control)
    }

    #[test]
    fn crashes_are_unknown_without_cluster_up() {
        let folder = tempfile::tempdir().unwrap();
        let cluster = attach(folder.path(), RunControl::default());

        assert_eq!(cluster.crashes().unwrap_err().kind(), "cluster.nobody_there");
    }

    #[test]
    fn the_deadline_ends_a_request_to_a_stuck_cluster_up() {
        let folder = tempfile::tempdir().unwrap();
        let _never_accepts = UnixListener::bind(folder.path().join("control")).unwrap();
        let cluster = attach(folder.path(), RunControl::after(Some(Duration::from_millis(10))));

        assert_eq!(cluster.servers().unwrap_err().kind(), "deadline.reached");
    }
}
