//! Errors of request handlers, and the only place that turns them into HTTP responses.

use agencysh_store::ErrorCode;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::Response;
use serde_json::json;

use super::response;

/// Reason why a request fails.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub(crate) enum ApiError {
    /// Unknown endpoint below a known prefix, or unknown job.
    #[error("not found")]
    NotFound,
    /// The endpoint does not support this method.
    #[error("method not supported")]
    MethodNotSupported,
    /// No endpoint of `arangod` supports this method; the response has no body.
    #[error("method not known")]
    UnknownMethod,
    /// Unknown path.
    #[error("'{path}' not implemented")]
    NotImplemented { path: String },
    /// The `/_db/` prefix names an unknown database.
    #[error("database not found")]
    DatabaseNotFound,
    /// Unsupported transfer or content encoding.
    #[error("{encoding} not implemented")]
    UnsupportedEncoding { encoding: &'static str },
    #[error("request body too large")]
    BodyTooLarge,
    #[error("timeout while reading the request body")]
    BodyTimeout,
    /// The body ended early or cannot be decompressed.
    #[error("request body cannot be read")]
    BodyUnreadable,
    /// The agency's short form: `{"message":…}`.
    #[error("{message}")]
    Message { status: StatusCode, message: String },
    /// An error object with one of ArangoDB's error numbers.
    #[error("{message}")]
    Numbered {
        status: StatusCode,
        number: u32,
        message: String,
    },
    #[error("bad parameter")]
    BadParameter,
    /// A Raft message from outside the agency, or for another agent.
    #[error("Raft message for another agent or agency")]
    WrongRecipient,
    /// Too many async jobs are running.
    #[error("queue is full")]
    QueueFull,
    #[error("timeout of the async job")]
    JobTimeout,
    #[error("queue is full: too many polls wait at this agent")]
    TooManyPolls,
    #[error("queue is full: too many clients are connected to this agent")]
    TooManyClients,
    /// Internal server error without a body.
    #[error("internal server error")]
    InternalWithoutBody,
    /// The request has no valid token for its path; `silent` omits the `WWW-Authenticate` headers.
    #[error("not authorized to execute this request")]
    Unauthorized { silent: bool },
    /// Another agent is the leader.
    #[error("redirected to {location}")]
    Redirect { location: String },
    #[error("No leader")]
    NoLeader,
    /// The leader resigned while a poll was waiting.
    #[error("No leader")]
    LeaderResigned,
    /// Leadership was lost before the outcome was known.
    #[error("service unavailable")]
    LeadershipLost,
    /// The commit index did not advance in time.
    #[error("request timeout")]
    CommitTimeout,
    /// The agent is still looking for the other agents.
    #[error("the agent is starting up and waits for the others of its agency")]
    Starting,
    #[error("shutdown in progress")]
    ShuttingDown,
    /// Malformed read query; the body is an empty array.
    #[error("not a query")]
    NotAQuery,
}

impl ApiError {
    /// An error object with an error code, and the status that belongs to it.
    pub(crate) fn new(code: ErrorCode, message: impl Into<String>) -> Self {
        Self::numbered(status_of(code), code.number(), message)
    }

    /// As [`Self::new`], with the standard message followed by a detail.
    pub(crate) fn with_detail(code: ErrorCode, detail: &str) -> Self {
        Self::new(code, format!("{}: {detail}", code.message()))
    }

    /// An error object whose status does not follow from its number, or whose number is not an [`ErrorCode`].
    pub(crate) fn numbered(status: StatusCode, number: u32, message: impl Into<String>) -> Self {
        Self::Numbered {
            status,
            number,
            message: message.into(),
        }
    }

    /// Status 400 in the agency's short form.
    pub(crate) fn agency_bad_request(message: impl Into<String>) -> Self {
        Self::Message {
            status: StatusCode::BAD_REQUEST,
            message: message.into(),
        }
    }

    /// Status 500 in the agency's short form.
    pub(crate) fn agency_internal_error(message: impl Into<String>) -> Self {
        Self::Message {
            status: StatusCode::INTERNAL_SERVER_ERROR,
            message: message.into(),
        }
    }

    /// Status 400 with an error object.
    pub(crate) fn invalid_request(message: impl Into<String>) -> Self {
        Self::new(ErrorCode::HttpBadParameter, message)
    }

    /// Status 403 with an error object.
    pub(crate) fn forbidden(message: impl Into<String>) -> Self {
        Self::new(ErrorCode::HttpForbidden, message)
    }

    /// The error for a coordinator-only request that reaches a server with another role.
    pub(crate) fn only_on_coordinators() -> Self {
        Self::forbidden("only allowed on coordinators")
    }

    /// Status 500 with an error object.
    pub(crate) fn internal(message: impl Into<String>) -> Self {
        Self::new(ErrorCode::Internal, message)
    }

    /// The response for the client, not encoded yet.
    pub(crate) fn into_response(self) -> Response {
        let message = self.to_string();
        let code = match self {
            Self::UnknownMethod => return response::empty(StatusCode::METHOD_NOT_ALLOWED),
            Self::InternalWithoutBody => return response::empty(StatusCode::INTERNAL_SERVER_ERROR),
            Self::Message { status, .. } => return short_message(status, &message),
            Self::NoLeader => return short_message(StatusCode::SERVICE_UNAVAILABLE, &message),
            Self::Redirect { location } => return redirect(&location),
            Self::NotAQuery => return response::json(StatusCode::IM_A_TEAPOT, &json!([])),
            Self::Unauthorized { silent } => return unauthorized(&message, silent),
            Self::NotFound => ErrorCode::HttpNotFound,
            Self::MethodNotSupported => ErrorCode::HttpMethodNotAllowed,
            Self::NotImplemented { .. } | Self::UnsupportedEncoding { .. } => ErrorCode::NotImplemented,
            Self::DatabaseNotFound => ErrorCode::ArangoDatabaseNotFound,
            // ArangoDB has no error code for this status, so the status doubles as the error number.
            Self::BodyTooLarge => return error_object(StatusCode::PAYLOAD_TOO_LARGE, 413, &message),
            Self::BodyUnreadable | Self::BadParameter => ErrorCode::HttpBadParameter,
            Self::Numbered { status, number, .. } => return error_object(status, number, &message),
            Self::WrongRecipient => ErrorCode::HttpForbidden,
            Self::LeaderResigned | Self::LeadershipLost | Self::Starting => ErrorCode::HttpServiceUnavailable,
            Self::CommitTimeout | Self::BodyTimeout | Self::JobTimeout => ErrorCode::HttpRequestTimeout,
            Self::QueueFull | Self::TooManyPolls | Self::TooManyClients => ErrorCode::QueueFull,
            Self::ShuttingDown => ErrorCode::ShuttingDown,
        };
        error_object(status_of(code), code.number(), &message)
    }
}

/// An error object with the standard message.
impl From<ErrorCode> for ApiError {
    fn from(code: ErrorCode) -> Self {
        Self::new(code, code.message())
    }
}

/// The status of a response with this error code. A code that is not listed counts as a failure of the server.
fn status_of(code: ErrorCode) -> StatusCode {
    match code {
        ErrorCode::BadParameter
        | ErrorCode::ResourceLimit
        | ErrorCode::HttpBadParameter
        | ErrorCode::HttpCorruptedJson
        | ErrorCode::HttpSuperfluousSuffices
        | ErrorCode::TypeError
        | ErrorCode::ArangoCollectionParameterMissing
        | ErrorCode::ArangoIllegalName
        | ErrorCode::ClusterTooManyShards
        | ErrorCode::ClusterNotAllShardingAttributesGiven
        | ErrorCode::ClusterUnknownDistributeshardslike
        | ErrorCode::QueryBindParametersInvalid
        | ErrorCode::UserInvalidName => StatusCode::BAD_REQUEST,
        ErrorCode::HttpUnauthorized => StatusCode::UNAUTHORIZED,
        ErrorCode::Forbidden
        | ErrorCode::HttpForbidden
        | ErrorCode::ArangoReadOnly
        | ErrorCode::ArangoUseSystemDatabase => StatusCode::FORBIDDEN,
        ErrorCode::HttpNotFound
        | ErrorCode::ArangoDataSourceNotFound
        | ErrorCode::ArangoIndexNotFound
        | ErrorCode::ArangoDatabaseNotFound
        | ErrorCode::ReplicationReplicatedLogNotFound
        | ErrorCode::CursorNotFound
        | ErrorCode::UserNotFound => StatusCode::NOT_FOUND,
        ErrorCode::HttpMethodNotAllowed => StatusCode::METHOD_NOT_ALLOWED,
        ErrorCode::HttpRequestTimeout => StatusCode::REQUEST_TIMEOUT,
        ErrorCode::ArangoConflict | ErrorCode::ArangoDuplicateName | ErrorCode::UserDuplicate => StatusCode::CONFLICT,
        ErrorCode::HttpPreconditionFailed => StatusCode::PRECONDITION_FAILED,
        ErrorCode::NotImplemented => StatusCode::NOT_IMPLEMENTED,
        ErrorCode::ShuttingDown
        | ErrorCode::HttpServiceUnavailable
        | ErrorCode::ReplicationReplicatedLogLeaderResigned
        | ErrorCode::ReplicationWriteConcernNotFulfilled
        | ErrorCode::ClusterBackendUnavailable
        | ErrorCode::QueueFull => StatusCode::SERVICE_UNAVAILABLE,
        _ => StatusCode::INTERNAL_SERVER_ERROR,
    }
}

fn error_object(status: StatusCode, number: u32, message: &str) -> Response {
    let code = status.as_u16();
    let body = json!({ "error": true, "code": code, "errorNum": number, "errorMessage": message });
    response::json(status, &body)
}

fn short_message(status: StatusCode, message: &str) -> Response {
    response::json(status, &json!({ "message": message }))
}

fn unauthorized(message: &str, silent: bool) -> Response {
    let mut response = error_object(StatusCode::UNAUTHORIZED, ErrorCode::Forbidden.number(), message);
    if !silent {
        for scheme in [
            r#"Basic, realm="ArangoDB""#,
            r#"Bearer, token_type="JWT", realm="ArangoDB""#,
        ] {
            let scheme = HeaderValue::from_static(scheme);
            response.headers_mut().append(header::WWW_AUTHENTICATE, scheme);
        }
    }

    response
}

fn redirect(location: &str) -> Response {
    let Ok(location) = HeaderValue::from_str(location) else {
        return ApiError::NoLeader.into_response();
    };
    let mut response = response::empty_with_content_type(StatusCode::TEMPORARY_REDIRECT);
    response.headers_mut().insert(header::LOCATION, location);
    response
}
