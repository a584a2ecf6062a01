//! Errors of clusters.

use agencysh_client::auth::JwtSecretError;
use agencysh_client::http::{EndpointError, HttpError};
use agencysh_client::{ClientError, ConnectionSettingsError};
use agencysh_control::Stop;
use agencysh_dump::DumpError;
use agencysh_os::ForkedError;
use agencysh_store::ErrorCode;

use crate::State;
use crate::kinds;

/// Reason why an operation on a cluster fails.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum ClusterError {
    /// No server has this name.
    #[error("unknown server '{name}'; the servers are {}", known.join(", "))]
    UnknownServer { name: String, known: Vec<String> },
    /// Several servers run on the host with this name.
    #[error("several servers run on '{name}'; name one of {}", servers.join(", "))]
    AmbiguousServer { name: String, servers: Vec<String> },
    /// The action is impossible in the server's state. The action is given as a past participle, for the message.
    #[error("{name} cannot be {action}: it is {state}")]
    WrongState {
        name: String,
        action: &'static str,
        state: State,
    },
    /// The servers have been stopped.
    #[error("the cluster has been shut down")]
    ShutDown,
    /// The caller would have to wait for a task, which cannot run until the caller is done.
    #[error("another task is changing the servers, and cannot go on inside modify, an import, a callback or a pause")]
    Busy,
    /// The backend cannot do this; the message names one that can.
    #[error("{0}")]
    Unsupported(&'static str),
    /// Only the process that has started the servers can do this.
    #[error("{0}")]
    NotOurs(String),
    /// The handle is read-only. The string names the refused action or request.
    #[error("a read-only run cannot {0}; allow it in the run's permissions")]
    ReadOnly(String),
    /// The harness has failed to perform an action that it provides.
    #[error("the harness failed to {action} {server}")]
    Harness {
        server: String,
        action: &'static str,
        source: Box<dyn std::error::Error + Send + Sync>,
    },
    /// An argument is out of range.
    #[error("{0}")]
    InvalidArgument(String),
    /// The description of running servers is invalid.
    #[error("invalid description of a cluster")]
    Description(#[source] serde_json::Error),
    /// Servers did not become ready in time.
    #[error("the cluster is not ready within {seconds} s: {problem}")]
    NotReady { seconds: u64, problem: String },
    /// A server ignores the signal that should end it.
    #[error("{name} is still running after {seconds} s")]
    NotEnded { name: String, seconds: u64 },
    /// Threads or ports for servers inside this process are not available.
    #[error("cannot start servers inside this process")]
    Resources(#[source] std::io::Error),
    /// A server did not respond to a request.
    #[error("{server}")]
    Request { server: String, source: HttpError },
    /// The options are invalid.
    #[error(transparent)]
    Options(#[from] crate::LaunchError),
    /// A server inside this process does not start.
    #[error(transparent)]
    Start(Box<dyn std::error::Error + Send + Sync>),
    /// Server processes cannot be started or controlled.
    #[error(transparent)]
    Processes(#[from] crate::process_error::ProcessClusterError),
    /// An endpoint is invalid.
    #[error(transparent)]
    Endpoint(#[from] EndpointError),
    /// The JWT secret cannot be read.
    #[error(transparent)]
    Secret(#[from] JwtSecretError),
    /// The settings for attached servers cannot be used.
    #[error(transparent)]
    Settings(#[from] ConnectionSettingsError),
    /// A request to the agency has failed.
    #[error(transparent)]
    Agency(#[from] ClientError),
    /// A dump cannot be written.
    #[error(transparent)]
    Dump(#[from] DumpError),
    /// The cluster belongs to the parent of this process.
    #[error(transparent)]
    Forked(#[from] ForkedError),
    /// The run was stopped.
    #[error(transparent)]
    Stopped(#[from] Stop),
}

impl ClusterError {
    /// Stable dotted name.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::UnknownServer { .. } | Self::AmbiguousServer { .. } => kinds::CLUSTER_UNKNOWN_SERVER,
            Self::WrongState { .. } | Self::ShutDown | Self::Busy => kinds::CLUSTER_WRONG_STATE,
            Self::Unsupported(_) => kinds::CLUSTER_UNSUPPORTED,
            Self::NotOurs(_) => kinds::CLUSTER_NOT_OURS,
            Self::ReadOnly(_) => kinds::PERMISSION_AGENCY_WRITES,
            Self::Harness { .. } => kinds::CLUSTER_HARNESS_FAILED,
            Self::InvalidArgument(_) => kinds::ARGUMENT_INVALID,
            Self::Description(_) => kinds::USAGE_OPTIONS,
            Self::NotReady { .. } => kinds::CLUSTER_NOT_READY,
            Self::NotEnded { .. } => kinds::CLUSTER_NOT_ENDED,
            Self::Resources(_) | Self::Start(_) => kinds::CLUSTER_START,
            Self::Request { source, .. } => source.kind(),
            Self::Options(error) => error.kind(),
            Self::Processes(error) => error.kind(),
            Self::Endpoint(error) => error.kind(),
            Self::Secret(error) => error.kind(),
            Self::Settings(error) => error.kind(),
            Self::Agency(error) => error.kind(),
            Self::Dump(error) => error.kind(),
            Self::Forked(_) => kinds::HOST_FORKED,
            Self::Stopped(stop) => stop.kind(),
        }
    }

    /// The ArangoDB error code that is closest in meaning.
    pub fn error_code(&self) -> ErrorCode {
        match self {
            Self::Unsupported(_) => ErrorCode::NotImplemented,
            Self::Options(crate::LaunchError::Unsupported { .. }) => ErrorCode::NotImplemented,
            Self::Options(_) => ErrorCode::BadParameter,
            Self::Processes(error) => error.error_code(),
            Self::UnknownServer { .. }
            | Self::AmbiguousServer { .. }
            | Self::WrongState { .. }
            | Self::ShutDown
            | Self::Busy
            | Self::InvalidArgument(_)
            | Self::Description(_)
            | Self::Endpoint(_)
            | Self::Secret(_)
            | Self::Settings(_) => ErrorCode::BadParameter,
            Self::NotOurs(_) | Self::ReadOnly(_) | Self::Forked(_) => ErrorCode::Forbidden,
            Self::Request { .. } => ErrorCode::SimpleClientCouldNotConnect,
            _ => ErrorCode::Internal,
        }
    }
}
