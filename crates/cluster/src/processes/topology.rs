//! Topology files: the servers of a cluster, their roles and how to reach them. The environment variable `INSTANCEINFO` of
//! the servers describes the cluster in the format of a snapshot, for `cluster::adopt`.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use agencysh_emulator::MemberRole;
use agencysh_emulator::atomic_file;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{ProcessClusterError, Result, Role, file_error};

/// Content of a topology file.
#[derive(Debug, Clone, Serialize, Deserialize, PartialEq, Eq)]
pub struct Topology {
    /// Version of the format.
    pub version: u32,
    /// Agents.
    pub agents: Vec<TopologyServer>,
    /// DB-servers.
    #[serde(default)]
    pub dbservers: Vec<TopologyServer>,
    /// Coordinators.
    #[serde(default)]
    pub coordinators: Vec<TopologyServer>,
    /// JWT secret file.
    pub jwt_secret_file: Option<PathBuf>,
    /// Certificate of the authority, if the servers use TLS.
    #[serde(default)]
    pub ca_file: Option<PathBuf>,
    /// Control socket of `cluster up`.
    #[serde(default)]
    pub control: Option<PathBuf>,
}

/// A server in a topology file.
#[derive(Debug, Clone, Serialize, Deserialize, PartialEq, Eq)]
pub struct TopologyServer {
    /// Server id, such as `AGNT-…` or `PRMR-…`.
    pub id: String,
    /// Name in the cluster, such as `agent1`.
    pub name: String,
    /// Role.
    pub role: Role,
    /// Process id.
    pub pid: u32,
    /// Base URL.
    pub url: String,
    /// Endpoint, such as `tcp://127.0.0.1:8531`.
    pub endpoint: String,
    /// Data directory.
    pub data: PathBuf,
    /// Log file.
    pub log: PathBuf,
}

impl Topology {
    /// All servers; agents first, then DB-servers and coordinators.
    pub fn servers(&self) -> impl Iterator<Item = &TopologyServer> {
        self.agents.iter().chain(&self.dbservers).chain(&self.coordinators)
    }

    /// Reads a topology file.
    ///
    /// # Errors
    /// The file cannot be read or parsed.
    pub fn read(path: &Path) -> Result<Self> {
        let text = std::fs::read(path).map_err(|source| match source.kind() {
            ErrorKind::NotFound => ProcessClusterError::NoTopology { path: path.to_owned() },
            _ => file_error(path)(source),
        })?;
        serde_json::from_slice(&text).map_err(|source| ProcessClusterError::Topology {
            path: path.to_owned(),
            source,
        })
    }

    /// Writes the file atomically.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn write(&self, path: &Path) -> Result<()> {
        let text = serde_json::to_vec_pretty(self).map_err(std::io::Error::from);
        let written = text.and_then(|text| atomic_file::write(path, &text, 0o600));
        written.map_err(file_error(path))
    }
}

impl Role {
    /// `None` for agents, which are not members of the cluster.
    pub(crate) fn member_role(self) -> Option<MemberRole> {
        match self {
            Self::Agent => None,
            Self::DbServer => Some(MemberRole::DbServer),
            Self::Coordinator => Some(MemberRole::Coordinator),
        }
    }
}

pub(super) const INSTANCE_INFO_VARIABLE: &str = "INSTANCEINFO";

/// Snapshot of these servers. Without secrets and pids, so that restarted servers get the same text.
pub(super) fn instance_info(root: &Path, servers: &[TopologyServer], supervision: bool) -> String {
    let with_role = |role| -> Vec<&TopologyServer> { servers.iter().filter(|server| server.role == role).collect() };
    let (agents, coordinators) = (with_role(Role::Agent), with_role(Role::Coordinator));
    let frontends = if coordinators.is_empty() {
        &agents
    } else {
        &coordinators
    };
    let urls = |servers: &[&TopologyServer]| -> Value { servers.iter().map(|server| &*server.url).collect() };
    let endpoints = |servers: &[&TopologyServer]| -> Value { servers.iter().map(|server| &*server.endpoint).collect() };
    let is_tls = agents.first().is_some_and(|agent| agent.endpoint.starts_with("ssl:"));
    let protocol = if is_tls { "ssl" } else { "tcp" };
    let instance = |server: &TopologyServer| {
        let port = server
            .endpoint
            .rsplit(':')
            .next()
            .and_then(|port| port.parse::<u16>().ok());
        json!({
            "name": server.name,
            "instanceRole": server.role,
            "rootDir": root.join(&server.name),
            "protocol": protocol,
            "upAndRunning": true,
            "suspended": false,
            "port": port,
            "url": server.url,
            "endpoint": server.endpoint,
            "dataDir": server.data,
            "logFile": server.log,
        })
    };
    json!({
        "version": 2,
        "instanceCount": 1,
        "protocol": protocol,
        "rootDir": root,
        "agencyConfig": {
            "agencySize": agents.len(),
            "agencyInstances": agents.len(),
            "agentNames": agents.iter().map(|agent| &*agent.name).collect::<Value>(),
            "supervision": supervision,
            "agencyEndpoint": agents.first().map(|agent| &*agent.endpoint),
            "urls": urls(&agents),
            "endpoints": endpoints(&agents),
        },
        "urls": urls(frontends),
        "endpoints": endpoints(frontends),
        "arangods": servers.iter().map(instance).collect::<Value>(),
    })
    .to_string()
}
