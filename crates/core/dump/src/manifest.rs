//! The manifest of a dump.

use agencysh_model::{Agents, LivenessReport};
use serde::{Deserialize, Serialize};

use crate::kinds;

/// File name of the manifest.
pub(super) const MANIFEST_FILE: &str = "manifest.json";

/// `manifest.json`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Manifest {
    /// Version of the format.
    pub version: u32,
    /// Program and version that wrote the dump.
    pub program: String,
    /// Number of the cluster.
    pub cluster: Option<u64>,
    /// Reason of the dump.
    pub reason: String,
    /// The failed test.
    pub test: Option<String>,
    /// Start time in UTC.
    pub started: String,
    /// Time of the last response or timeout, in UTC.
    pub ended: String,
    /// The same moment on the clock of the cluster, if a server has reported its time.
    pub cluster_time: Option<String>,
    /// The agents.
    pub agents: Vec<AgentRecord>,
    /// The result of checking the DB-servers and coordinators, if they were checked.
    pub liveness: Option<LivenessReport>,
    /// In a dump through a coordinator, its report on the agents.
    pub reported_agents: Option<Agents>,
}

/// One agent of a dump.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct AgentRecord {
    /// Name in the dump.
    pub name: String,
    /// Server id.
    pub id: Option<String>,
    /// Process id.
    pub pid: Option<u32>,
    /// Base URL.
    pub url: String,
    /// `alive`, `dead` or `suspended`.
    pub state: String,
    /// Exit code or signal of a dead agent.
    pub exit: Option<String>,
    /// True if the agent reports that it is the leader.
    pub leader: Option<bool>,
    /// Source of the tree: `read`, `stores` or `coordinator`.
    pub plan_source: Option<String>,
    /// Reason for not requesting data.
    pub skipped: Option<String>,
    /// Files of the agent.
    pub files: Vec<FileRecord>,
    /// Failed requests.
    pub errors: Vec<ErrorRecord>,
}

/// [`AgentRecord::plan_source`] of a coordinator.
pub(super) const COORDINATOR: &str = "coordinator";

impl AgentRecord {
    /// Returns whether this is a coordinator, which has sent the state of the leading agent.
    pub fn is_coordinator(&self) -> bool {
        self.plan_source.as_deref() == Some(COORDINATOR)
    }
}

/// One file of the dump.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FileRecord {
    /// File name.
    pub name: String,
    /// Size of the response in bytes.
    pub bytes: u64,
}

/// A failed request.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ErrorRecord {
    /// Name of the missing file without extension.
    pub file: String,
    /// Stable dotted name of the error.
    pub kind: String,
    /// HTTP status of the response.
    pub status: Option<u16>,
    /// Error message.
    pub message: String,
}

impl ErrorRecord {
    /// Returns whether the file is missing because the deadline of the dump had passed.
    pub fn is_timeout(&self) -> bool {
        self.kind == kinds::DUMP_TIMEOUT
    }
}
