//! Errors of a member.

use std::path::PathBuf;
use std::sync::Arc;

use agencysh_client::ClientError;
use agencysh_os::directory_lock::LockError;

use super::MemberRole;

/// Errors of a member.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum MemberError {
    /// The address of the listener is unknown.
    #[error("address of the listener is unknown")]
    Listener(#[source] std::io::Error),
    /// An operation on the data directory failed.
    #[error("cannot {action} '{}'", .path.display())]
    Directory {
        action: &'static str,
        path: PathBuf,
        source: std::io::Error,
    },
    /// Another server uses the data directory, or it cannot be locked.
    #[error(transparent)]
    Lock(#[from] LockError),
    /// The data directory belongs to a server of another role.
    #[error(
        "'{}' belongs to {id}, which is not a {}: choose another directory, or start that server",
        .directory.display(),
        .role.display_name()
    )]
    RoleMismatch {
        directory: PathBuf,
        id: String,
        role: MemberRole,
    },
    /// The id file has no valid server id.
    #[error(
        "'{}' has no valid server id; restore it, or empty the directory to begin as a new server",
        .path.display()
    )]
    InvalidId { path: PathBuf },
    /// The persisted data cannot be read or written.
    #[error("cannot use the persisted data")]
    Data(#[source] Box<dyn std::error::Error + Send + Sync>),
    /// The configuration has no agent.
    #[error("a DB-server or coordinator needs the endpoint of an agent: add --cluster.agency-endpoint")]
    NoAgency,
    /// The endpoint of an agent is invalid.
    #[error("'{endpoint}' is not a valid agent endpoint")]
    AgencyEndpoint {
        endpoint: String,
        source: agencysh_client::http::EndpointError,
    },
    /// Authentication failed, or the client options are invalid.
    #[error("authentication in the agency failed")]
    Rejected(#[source] Arc<ClientError>),
    /// The id of a new server is registered already.
    #[error("server {id} is already registered, but this one is new: empty its data directory")]
    DuplicateId { id: String },
    /// The member is shutting down.
    #[error("the server is shutting down")]
    ShuttingDown,
}
