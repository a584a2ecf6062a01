//! Reads and writes the topology file of a cluster of processes. The environment variable `INSTANCEINFO` of the servers
//! describes the cluster in the format of a snapshot, for `cluster::adopt`.

use std::io::ErrorKind;
use std::path::Path;

use agencysh_os::output_file::OutputKind;
use agencysh_os::{atomic_file, settings_file};
use serde_json::{Value, json};

use super::certificates::CA_FILE;
use super::{ProcessClusterError, Result, Role, file_error};
use crate::{Topology, TopologyServer};

/// A topology file as a cluster writes it. One that is written by hand lacks the control socket.
pub(super) const TOPOLOGY_FILE: OutputKind = OutputKind {
    noun: "a topology file of `cluster up`",
    matches: |text| Topology::<TopologyServer>::parse(text.as_bytes()).is_ok_and(|file| file.control.is_some()),
};

impl Topology {
    /// Reads a topology file.
    ///
    /// # Errors
    /// The file cannot be read or parsed.
    pub fn read(path: &Path) -> Result<Self> {
        let text = settings_file::read(path).map_err(|source| match source.kind() {
            ErrorKind::NotFound => ProcessClusterError::NoTopology { path: path.to_owned() },
            _ => file_error(path)(source),
        })?;
        Self::parse(&text).map_err(|source| ProcessClusterError::Topology {
            path: path.to_owned(),
            source,
        })
    }

    /// Writes the file atomically, for its owner alone. The path may also be a pipe or a device.
    ///
    /// # Errors
    /// The file cannot be written, or has other content than a topology.
    pub fn write(&self, path: &Path) -> Result<()> {
        let text = serde_json::to_string_pretty(self).map_err(std::io::Error::from);
        let written = text.and_then(|text| {
            if atomic_file::is_stream(path) {
                return TOPOLOGY_FILE.write(path, text + "\n");
            }
            TOPOLOGY_FILE.check(path)?;
            atomic_file::write(path, text.as_bytes(), atomic_file::OWNER_ONLY)
        });
        written.map_err(file_error(path))
    }
}

/// The environment variable in which a harness describes its servers.
pub const INSTANCE_INFO_VARIABLE: &str = "INSTANCEINFO";

/// Snapshot of these servers. Without secrets and pids, so that restarted servers get the same text.
pub(super) fn instance_info(root: &Path, servers: &[TopologyServer], supervision: bool) -> String {
    let agents = with_role(servers, Role::Agent);
    let mut frontends: Vec<_> = servers.iter().filter(|server| server.role.is_frontend()).collect();
    // Without a coordinator or a single server, clients connect to the agents.
    if frontends.is_empty() {
        frontends.clone_from(&agents);
    }

    let is_tls = servers
        .first()
        .is_some_and(|server| server.endpoint.starts_with("ssl:"));
    let protocol = if is_tls { "ssl" } else { "tcp" };
    let ca_file = if is_tls { Some(root.join(CA_FILE)) } else { None };

    json!({
        "version": 2,
        "instanceCount": 1,
        "protocol": protocol,
        "rootDir": root,
        "caFile": ca_file,
        "agencyConfig": {
            "agencySize": agents.len(),
            "agencyInstances": agents.len(),
            "agentNames": agents.iter().map(|agent| &*agent.name).collect::<Value>(),
            "supervision": supervision,
            "agencyEndpoint": agents.first().map(|agent| &*agent.endpoint),
            "urls": urls(&agents),
            "endpoints": endpoints(&agents),
        },
        "urls": urls(&frontends),
        "endpoints": endpoints(&frontends),
        "arangods": servers.iter().map(|server| instance(server, root, protocol)).collect::<Value>(),
    })
    .to_string()
}

/// One element of `arangods` in a snapshot.
fn instance(server: &TopologyServer, root: &Path, protocol: &str) -> Value {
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
}

fn with_role(servers: &[TopologyServer], role: Role) -> Vec<&TopologyServer> {
    servers.iter().filter(|server| server.role == role).collect()
}

fn urls(servers: &[&TopologyServer]) -> Value {
    servers.iter().map(|server| &*server.url).collect()
}

fn endpoints(servers: &[&TopologyServer]) -> Value {
    servers.iter().map(|server| &*server.endpoint).collect()
}
