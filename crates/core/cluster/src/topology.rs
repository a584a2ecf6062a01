//! Topology files: the servers of a cluster, their roles and how to reach them.

use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};

use agencysh_client::http::{Endpoint, KnownServers};
use agencysh_os::text::decode_document;
use serde::de::{DeserializeOwned, Error as _};
use serde::{Deserialize, Serialize};

use crate::processes::ProcessClusterError;
use crate::{Role, Server};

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
#[serde(try_from = "ListedAddresses")]
pub struct TopologyEndpoint {
    /// Endpoint on which the server listens.
    pub endpoint: Endpoint,
    /// Server id.
    pub id: Option<String>,
}

/// A [`TopologyEndpoint`] as it is written.
#[derive(Deserialize)]
struct ListedAddresses {
    endpoint: Endpoint,
    url: Option<String>,
    id: Option<String>,
}

/// Refuses a file in which only one address of a server has been edited, since some clients use the other one.
impl TryFrom<ListedAddresses> for TopologyEndpoint {
    type Error = String;

    fn try_from(ListedAddresses { endpoint, url, id }: ListedAddresses) -> Result<Self, String> {
        if let Some(Ok(url)) = url.as_deref().map(Endpoint::parse)
            && url.url() != endpoint.url()
            && !url.is_local_alias_of(&endpoint)
        {
            return Err(format!(
                "the url '{}' and the endpoint '{endpoint}' of a server differ",
                url.url()
            ));
        }
        Ok(Self { endpoint, id })
    }
}

impl Topology<TopologyEndpoint> {
    /// The ids that the servers have to show, because other servers may have their ports by now.
    pub fn known_servers(&self) -> KnownServers {
        let known = KnownServers::default();
        for (role, servers) in [
            (Role::Agent, &self.agents),
            (Role::DbServer, &self.dbservers),
            (Role::Coordinator, &self.coordinators),
        ] {
            for server in servers {
                expect_id(&known, role, server.id.as_deref(), &server.endpoint);
            }
        }
        known
    }
}

/// As [`Topology::known_servers`], for servers that have been read from a topology file or a snapshot.
pub(crate) fn known_servers<'a>(servers: impl IntoIterator<Item = &'a Server>) -> KnownServers {
    let known = KnownServers::default();
    for server in servers {
        // An invalid URL is reported when the server is used.
        if let Ok(endpoint) = Endpoint::parse(&server.url) {
            expect_id(&known, server.role, server.id.as_deref(), &endpoint);
        }
    }
    known
}

fn expect_id(known: &KnownServers, role: Role, id: Option<&str>, endpoint: &Endpoint) {
    match (role, id) {
        // A single server does not show an id.
        (Role::Single, _) | (_, None | Some("")) => {}
        (Role::Agent, Some(id)) => known.expect_agent(id, endpoint),
        (_, Some(id)) => known.expect_server(id, endpoint),
    }
}

impl<S> Topology<S> {
    /// Parses the content of a topology file.
    ///
    /// # Errors
    /// The content is not JSON, or lacks a required field.
    pub fn parse(content: &[u8]) -> serde_json::Result<Self>
    where
        S: DeserializeOwned,
    {
        let text = decode_document(content.to_vec()).map_err(serde_json::Error::custom)?;
        serde_json::from_str(&text)
    }

    /// Fails for a single server whose `cluster up` has ended. It has no id that would tell it from a successor at its
    /// port. `path` is that of the file.
    ///
    /// # Errors
    /// [`ProcessClusterError::NotRunning`].
    pub fn check_single_server(&self, path: &Path) -> Result<(), ProcessClusterError> {
        let (Some(_), Some(socket)) = (&self.single, &self.control) else {
            return Ok(());
        };
        match UnixStream::connect(socket) {
            Ok(_) => Ok(()),
            Err(source) => Err(ProcessClusterError::NotRunning {
                topology: path.to_owned(),
                source,
            }),
        }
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
