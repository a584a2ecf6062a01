//! Errors of the agency client.

use std::time::Duration;

use agencysh_control::{Stop, rounded_seconds};
use agencysh_os::ForkedError;

use crate::TokenError;
use crate::http::HttpError;
use crate::kinds;

/// Error of an agency operation.
///
/// A failed precondition is not an error but an [`Outcome`](super::Outcome).
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum ClientError {
    /// The client has no endpoints.
    #[error("no endpoints given")]
    NoEndpoints,
    /// The client is read-only.
    #[error("the client is read-only")]
    ReadOnly,
    /// An invalid argument; nothing was sent.
    #[error("{reason}")]
    BadArgument { reason: String },
    /// Agents respond, but there is no leader, or the one that they name cannot be reached: `source` says why.
    #[error("no leader within {} s; tried {endpoints}", rounded_seconds(.after))]
    NoLeader {
        after: Duration,
        endpoints: String,
        source: Option<HttpError>,
    },
    /// The endpoint is the forwarded port of a follower, and the leader's address is internal.
    #[error("'{endpoint}' is a follower, and the leader is unreachable; forward the port of {leader} ({address})")]
    LeaderOutOfReach {
        endpoint: String,
        leader: String,
        address: String,
    },
    /// No endpoint accepts a connection.
    #[error("no agent can be reached; tried {endpoints}")]
    Unreachable { endpoints: String, source: HttpError },
    /// No response in time.
    #[error("timeout after {} s; tried {endpoints}", rounded_seconds(.after))]
    Timeout {
        after: Duration,
        endpoints: String,
        source: Option<HttpError>,
    },
    /// A write may have been applied, or may still be. `client_ids` can be given to `inquire`.
    #[error("unknown outcome of a write{}", list_client_ids(.client_ids))]
    UnknownOutcome {
        client_ids: Vec<String>,
        source: Box<ClientError>,
    },
    /// An operator failed, such as an increment with an invalid step.
    #[error("the agency rejected the operation on '{path}'")]
    OperationFailed { path: String },
    /// The path is reserved.
    #[error("'{path}' is reserved for the agency itself")]
    Forbidden { path: String },
    /// The current value is not an integer, or the new one would overflow.
    #[error("the value of '{path}' is not an integer that can be incremented")]
    NotAnInteger { path: String },
    /// An operator for arrays would replace a value of another type.
    #[error("the value of '{path}' is not an array, so nothing was written")]
    NotAnArray { path: String },
    /// A write would replace an array on the way to its path by a map.
    #[error("the path '{path}' points into the array '{array}', so nothing was written; update the array as a whole")]
    PathThroughArray { path: String, array: String },
    /// A path that has to name one value has the key `*` or `**`.
    #[error(
        "the path '{path}' has the wildcard '{wildcard}', which only select and always take: \
         name each key, or list the matches with agency::select"
    )]
    Wildcard { path: String, wildcard: String },
    /// An update would replace an array or a map by a value of another type. The types are nouns with their article.
    #[error("the update would turn '{path}' from {old} into {new}, so nothing was written; use set or cas for that")]
    TypeChanged {
        path: String,
        old: &'static str,
        new: &'static str,
    },
    /// Other clients changed the value during each attempt until the timeout. `last` is the value before the last
    /// attempt.
    #[error("'{path}' was changed by other clients during each of {tries} attempts")]
    CasExhausted {
        path: String,
        tries: u32,
        last: Option<serde_json::Value>,
    },
    /// The agents redirect to each other.
    #[error("redirect loop between agents; tried {endpoints}")]
    RedirectLoop { after: Duration, endpoints: String },
    /// An agent redirects to an endpoint outside the configured list.
    #[error("'{endpoint}' redirects to '{location}', which is not one of {known}")]
    RedirectUnknown {
        endpoint: String,
        location: String,
        known: String,
    },
    /// The connection was lost before the response.
    #[error("connection reset; tried {endpoints}")]
    ConnectionReset { endpoints: String, source: HttpError },
    /// The condition of `wait_until` stayed false. `last` is the last value, shortened.
    #[error("timeout after {} s: '{path}' is {last}, expected {expected}", rounded_seconds(.after))]
    WaitTimeout {
        path: String,
        after: Duration,
        last: String,
        expected: String,
    },
    /// Entries that the caller needs are no longer in the log.
    #[error("the agency has compacted its log, and no longer has all entries from {first} to {last}")]
    Compacted { first: u64, last: u64 },
    /// No agent has this id.
    #[error("no agent '{id}' in the agency's pool")]
    UnknownAgent { id: String },
    /// The agent rejects token or secret.
    #[error("authentication failed at '{endpoint}': {reason}{}", server_says(.message.as_deref()))]
    Unauthorized {
        endpoint: String,
        reason: &'static str,
        message: Option<String>,
    },
    /// The server is not an agent.
    #[error(
        "'{endpoint}' is not an agent (status {status}); a coordinator is enough to read the tree, \
         but a change needs the endpoint of an agent{}",
        server_says(.message.as_deref())
    )]
    NotAnAgent {
        endpoint: String,
        status: u16,
        message: Option<String>,
    },
    /// The agent rejected the request.
    #[error("'{endpoint}' rejected the request with status {status}: {message}")]
    Rejected {
        endpoint: String,
        status: u16,
        error_num: Option<i64>,
        message: String,
    },
    /// The response is not what an agent would send.
    #[error("invalid response from '{endpoint}': {reason}")]
    InvalidResponse { endpoint: String, reason: String },
    /// The request cannot be sent.
    #[error(transparent)]
    Http(HttpError),
    /// A token cannot be signed.
    #[error(transparent)]
    Token(#[from] TokenError),
    /// The run was stopped.
    #[error(transparent)]
    Stopped(#[from] Stop),
    /// The client belongs to the parent process.
    #[error(transparent)]
    Forked(#[from] ForkedError),
}

/// A write to the transient store has no ids.
fn list_client_ids(ids: &[String]) -> String {
    if ids.is_empty() {
        return String::new();
    }
    format!("; its client ids are {}", ids.join(", "))
}

fn server_says(message: Option<&str>) -> String {
    message.map_or_else(String::new, |message| format!("; the server says: {message}"))
}

impl ClientError {
    /// Stable dotted name.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::NoEndpoints => kinds::AGENCY_NO_ENDPOINTS,
            Self::ReadOnly => kinds::AGENCY_READ_ONLY,
            Self::BadArgument { .. } | Self::Wildcard { .. } => kinds::ARGUMENT_INVALID,
            Self::NoLeader { .. } => kinds::AGENCY_NO_LEADER,
            Self::LeaderOutOfReach { .. } => kinds::AGENCY_LEADER_OUT_OF_REACH,
            Self::Unreachable { .. } => kinds::AGENCY_UNREACHABLE,
            Self::Timeout { .. } => kinds::AGENCY_TIMEOUT,
            Self::UnknownOutcome { .. } => kinds::AGENCY_UNKNOWN_OUTCOME,
            Self::OperationFailed { .. } => kinds::AGENCY_OPERATION_FAILED,
            Self::Forbidden { .. } => kinds::AGENCY_FORBIDDEN,
            Self::NotAnInteger { .. }
            | Self::NotAnArray { .. }
            | Self::PathThroughArray { .. }
            | Self::TypeChanged { .. } => kinds::AGENCY_TYPE_ERROR,
            Self::CasExhausted { .. } => kinds::AGENCY_CAS_EXHAUSTED,
            Self::RedirectLoop { .. } => kinds::AGENCY_REDIRECT_LOOP,
            Self::RedirectUnknown { .. } => kinds::AGENCY_REDIRECT_UNKNOWN,
            Self::ConnectionReset { .. } => kinds::AGENCY_RESET,
            Self::WaitTimeout { .. } => kinds::AGENCY_WAIT_TIMEOUT,
            Self::Compacted { .. } => kinds::AGENCY_COMPACTED,
            Self::UnknownAgent { .. } => kinds::AGENCY_UNKNOWN_AGENT,
            Self::Unauthorized { .. } => kinds::AGENCY_UNAUTHORIZED,
            Self::NotAnAgent { .. } => kinds::AGENCY_NOT_AN_AGENT,
            Self::Rejected { status: 403, .. } => kinds::AGENCY_FORBIDDEN,
            Self::Rejected { status: ..500, .. } => kinds::AGENCY_BAD_REQUEST,
            Self::Rejected { .. } => kinds::AGENCY_REFUSED,
            Self::InvalidResponse { .. } => kinds::AGENCY_BAD_RESPONSE,
            Self::Http(error) => error.kind(),
            Self::Token(_) => kinds::AUTH_TOKEN,
            Self::Stopped(_) => kinds::RUN_STOPPED,
            Self::Forked(_) => kinds::HOST_FORKED,
        }
    }

    /// Returns whether another attempt may succeed.
    pub fn is_temporary(&self) -> bool {
        crate::is_temporary(self.kind(), self.status())
    }

    /// HTTP status of the underlying response.
    pub fn status(&self) -> Option<u16> {
        match self {
            Self::NotAnAgent { status, .. } | Self::Rejected { status, .. } => Some(*status),
            Self::Unauthorized { .. } => Some(401),
            Self::Forbidden { .. } => Some(403),
            Self::NoLeader { .. } | Self::RedirectLoop { .. } => Some(503),
            Self::UnknownOutcome { source, .. } => source.status(),
            _ => None,
        }
    }
}

pub(super) fn bad_argument(reason: impl ToString) -> ClientError {
    ClientError::BadArgument {
        reason: reason.to_string(),
    }
}

impl From<HttpError> for ClientError {
    fn from(error: HttpError) -> Self {
        match error {
            HttpError::Stopped(stop) => Self::Stopped(stop),
            other => Self::Http(other),
        }
    }
}

pub(super) fn unknown_outcome(client_ids: Vec<String>, source: ClientError) -> ClientError {
    ClientError::UnknownOutcome {
        client_ids,
        source: Box::new(source),
    }
}
