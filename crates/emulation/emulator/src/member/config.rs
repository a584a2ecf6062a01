//! Configuration and roles of cluster members.

use std::str::FromStr;
use std::time::Duration;

use agencysh_model::paths;

use super::CreationPolicy;
use crate::ARANGODB_VERSION;
use crate::agent::Storage;
use crate::web::{JwtSecrets, LogControl, ServerCertificate, ServerLimits, UnsupportedRecorder};

/// Configuration of a member.
#[derive(Clone, Debug)]
pub struct MemberConfig {
    /// DB-server or coordinator.
    pub role: MemberRole,
    /// Endpoint for agents and other members, such as `tcp://127.0.0.1:8530`.
    pub endpoint: String,
    /// Endpoint for clients outside the cluster, if it differs; otherwise empty.
    pub advertised_endpoint: String,
    /// Endpoints of agents; one is enough, as it reports the others.
    pub agency: Vec<String>,
    /// Storage of the server's id and of its replicated logs.
    pub storage: Storage,
    /// Checks the tokens of requests and signs those of outgoing requests; `None` accepts all requests.
    pub authentication: Option<JwtSecrets>,
    /// TLS certificate; without it the member speaks plain HTTP.
    pub certificate: Option<ServerCertificate>,
    /// Limits for requests and connections.
    pub limits: ServerLimits,
    /// Records requests for features that the server does not emulate.
    pub unsupported: UnsupportedRecorder,
    /// Log levels.
    pub log: LogControl,
    /// Reported ArangoDB version.
    pub version: String,
    /// Number of DB-servers that a coordinator of a new cluster waits for, and that get a replica of the system
    /// collections of `_system`. `None` means 2, or 1 if no second DB-server starts within some seconds. The system
    /// collections of other databases get as many replicas, if there are enough servers.
    pub system_replication_factor: Option<usize>,
    /// Defaults and limits of a coordinator for new databases and collections.
    pub creation: CreationPolicy,
    /// HTTP status with which a coordinator refuses a write while too few replicas are in sync: 403 or 503.
    pub failed_write_concern_status: u16,
    /// Whether requests are answered while the member is still starting, as with `--server.early-connections`.
    pub early_connections: bool,
    /// Delays and timeouts.
    pub timing: MemberTiming,
}

/// Delays and timeouts of a member; some apply to DB-servers only, others to coordinators.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MemberTiming {
    /// Age of the first uncommitted log entry at which its leader reports the reason to the agency.
    pub commit_warning_delay: Duration,
    /// Maximum time that a client waits for the commit of a log entry.
    pub commit_timeout: Duration,
    /// Interval at which logs, reports and shards are checked even without a change.
    pub refresh_interval: Duration,
    /// Delay between two attempts to remove a server.
    pub removal_retry_delay: Duration,
    /// Number of attempts to remove a server.
    pub max_removal_attempts: u32,
    /// Time for supervision and DB-servers to create, change or drop something.
    pub completion_timeout: Duration,
    /// Time for one server to report its status.
    pub probe_timeout: Duration,
    /// Time for the leader of a log to respond to a forwarded request.
    pub forward_timeout: Duration,
}

impl Default for MemberTiming {
    fn default() -> Self {
        Self {
            commit_warning_delay: Duration::from_secs(20),
            // This is less than `forward_timeout`.
            commit_timeout: Duration::from_secs(240),
            refresh_interval: Duration::from_secs(5),
            removal_retry_delay: Duration::from_secs(1),
            max_removal_attempts: 59,
            completion_timeout: Duration::from_secs(120),
            probe_timeout: Duration::from_secs(5),
            forward_timeout: Duration::from_secs(300),
        }
    }
}

impl MemberConfig {
    /// Default configuration of a member with this endpoint.
    pub fn new(role: MemberRole, endpoint: impl Into<String>, agency: Vec<String>) -> Self {
        Self {
            role,
            endpoint: endpoint.into(),
            advertised_endpoint: String::new(),
            agency,
            storage: Storage::Memory,
            authentication: None,
            certificate: None,
            limits: ServerLimits::default(),
            unsupported: UnsupportedRecorder::default(),
            log: LogControl::default(),
            version: ARANGODB_VERSION.to_owned(),
            system_replication_factor: None,
            creation: CreationPolicy::default(),
            failed_write_concern_status: 403,
            early_connections: false,
            timing: MemberTiming::default(),
        }
    }
}

/// Role of a cluster member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum MemberRole {
    /// Stores the data.
    DbServer,
    /// Handles client requests.
    Coordinator,
}

/// The string names no role of a member.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("unknown role '{given}', expected DBSERVER (or PRIMARY) or COORDINATOR")]
pub struct UnknownMemberRole {
    /// The string.
    pub given: String,
}

impl MemberRole {
    /// Key below `Plan` and `Current`.
    pub fn agency_list_key(self) -> &'static str {
        match self {
            Self::DbServer => "DBServers",
            Self::Coordinator => "Coordinators",
        }
    }

    /// Path of a server of this role in the Plan.
    pub(crate) fn plan_path(self, id: &str) -> String {
        paths::plan_server(self.agency_list_key(), id)
    }

    /// Prefix of server ids.
    pub(crate) fn id_prefix(self) -> &'static str {
        match self {
            Self::DbServer => "PRMR",
            Self::Coordinator => "CRDN",
        }
    }

    /// Name in HTTP APIs and command-line options.
    pub fn api_name(self) -> &'static str {
        match self {
            Self::DbServer => "PRIMARY",
            Self::Coordinator => "COORDINATOR",
        }
    }

    /// Prefix of short names.
    pub fn short_name(self) -> &'static str {
        match self {
            Self::DbServer => "DBServer",
            Self::Coordinator => "Coordinator",
        }
    }

    /// Name in messages.
    pub fn display_name(self) -> &'static str {
        match self {
            Self::DbServer => "DB-server",
            Self::Coordinator => "coordinator",
        }
    }

    /// Role of a server, by the prefix of its id.
    pub(crate) fn from_server_id(id: &str) -> Option<Self> {
        let (prefix, _) = id.split_once('-')?;
        [Self::DbServer, Self::Coordinator]
            .into_iter()
            .find(|role| role.id_prefix() == prefix)
    }
}

impl FromStr for MemberRole {
    type Err = UnknownMemberRole;

    fn from_str(text: &str) -> Result<Self, UnknownMemberRole> {
        match text.trim().to_ascii_uppercase().as_str() {
            "DBSERVER" | "PRIMARY" => Ok(Self::DbServer),
            "COORDINATOR" => Ok(Self::Coordinator),
            _ => Err(UnknownMemberRole { given: text.to_owned() }),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn roles_are_read_as_arangod_reads_them() {
        assert_eq!("primary".parse(), Ok(MemberRole::DbServer));
        assert_eq!("DBSERVER".parse(), Ok(MemberRole::DbServer));
        assert_eq!(" Coordinator ".parse(), Ok(MemberRole::Coordinator));
        for text in ["", "SINGLE", "AGENT", "DBSERVERS"] {
            assert!(text.parse::<MemberRole>().is_err(), "{text}");
        }
    }

    /// Spec: cluster-model.md §2.1
    #[test]
    fn a_role_is_decided_from_the_prefix_only() {
        assert_eq!(MemberRole::from_server_id("PRMR-ab12cd34"), Some(MemberRole::DbServer));
        assert_eq!(MemberRole::from_server_id("CRDN-"), Some(MemberRole::Coordinator));
        for text in ["", "PRMR", "PRMRx", "AGNT-1", "prmr-1"] {
            assert_eq!(MemberRole::from_server_id(text), None, "{text}");
        }
    }
}
