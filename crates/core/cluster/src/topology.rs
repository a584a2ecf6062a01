//! Topology files: the servers of a cluster, their roles and how to reach them.

use std::path::PathBuf;

use agencysh_client::http::Endpoint;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::Role;

/// Some editors write this at the start of a file.
const BYTE_ORDER_MARK: &[u8] = b"\xef\xbb\xbf";

/// Content of a topology file.
///
/// `S` is what the reader needs to know about a server: all that `cluster up` writes, or just a [`TopologyEndpoint`].
#[derive(Debug, Clone, Serialize, Deserialize, PartialEq, Eq)]
pub struct Topology<S = TopologyServer> {
    /// Version of the format; 0 in a file that does not state it.
    #[serde(default)]
    pub version: u32,
    /// Agents.
    pub agents: Vec<S>,
    /// DB-servers.
    #[serde(default = "Vec::new")]
    pub dbservers: Vec<S>,
    /// Coordinators.
    #[serde(default = "Vec::new")]
    pub coordinators: Vec<S>,
    /// The server of a single-server deployment. The lists are empty in that case.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub single: Option<S>,
    /// JWT secret file.
    pub jwt_secret_file: Option<PathBuf>,
    /// Certificate of the authority, if the servers use TLS.
    #[serde(default)]
    pub ca_file: Option<PathBuf>,
    /// Control socket of `cluster up`.
    #[serde(default)]
    pub control: Option<PathBuf>,
    /// How `cluster up` has started the servers.
    #[serde(default)]
    pub launch: Option<TopologyLaunch>,
}

/// The options of `cluster up` that matter to a client. They have the names of the options of `cluster::launch`.
#[derive(Debug, Clone, Serialize, Deserialize, PartialEq, Eq)]
pub struct TopologyLaunch {
    /// The program of real servers; `None` for the emulator.
    pub arangod: Option<PathBuf>,
    /// Whether the agents run the supervision.
    pub supervision: bool,
    /// Whether the agents sync each write to disk.
    pub wait_for_sync: bool,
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

/// A server in a topology file, with only what a client needs. A hand-written file may contain nothing else.
#[derive(Debug, Clone, Deserialize)]
pub struct TopologyEndpoint {
    /// Endpoint on which the server listens.
    pub endpoint: Endpoint,
}

impl<S> Topology<S> {
    /// Parses the content of a topology file.
    ///
    /// # Errors
    /// The content is not JSON, or lacks a required field.
    pub fn parse(text: &[u8]) -> serde_json::Result<Self>
    where
        S: DeserializeOwned,
    {
        serde_json::from_slice(text.strip_prefix(BYTE_ORDER_MARK).unwrap_or(text))
    }

    /// All servers; agents first, then DB-servers and coordinators.
    pub fn servers(&self) -> impl Iterator<Item = &S> {
        self.agents
            .iter()
            .chain(&self.dbservers)
            .chain(&self.coordinators)
            .chain(&self.single)
    }
}
