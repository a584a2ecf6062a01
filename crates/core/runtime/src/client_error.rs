//! Converts errors of the agency client and of log levels to script errors.

use agencysh_client::ClientError;
use agencysh_client::http::HttpError;
use agencysh_logging::LogLevelError;

use crate::causes;
use crate::kinds;
use crate::prelude::*;

impl From<ClientError> for NativeError {
    fn from(error: ClientError) -> Self {
        match error {
            ClientError::Stopped(stop) => return stop.into(),
            ClientError::ReadOnly => return NativeError::denied(Permission::AgencyWrites, None),
            ClientError::Http(HttpError::HostNotAllowed { ref endpoint }) => {
                return NativeError::denied(Permission::Network, Some(endpoint));
            }
            _ => {}
        }

        let mut native = Self::arango(error.kind(), error_num(&error), with_causes(&error));
        let causes: Array = causes(&error).map(Dynamic::from).collect();
        if !causes.is_empty() {
            native = native.with_context("causes", causes);
        }
        if let Some(status) = error.status() {
            native = native.with_code(status.into());
        }

        match &error {
            ClientError::Wildcard { path, .. } => {
                native.with_context("path", path.clone()).with_context("mistake", true)
            }
            ClientError::OperationFailed { path }
            | ClientError::Forbidden { path }
            | ClientError::NotAnInteger { path }
            | ClientError::NotAnArray { path }
            | ClientError::PathThroughArray { path, .. }
            | ClientError::TypeChanged { path, .. }
            | ClientError::WaitTimeout { path, .. } => native.with_context("path", path.clone()),
            ClientError::Unauthorized { endpoint, .. }
            | ClientError::NotAnAgent { endpoint, .. }
            | ClientError::Rejected { endpoint, .. }
            | ClientError::InvalidResponse { endpoint, .. } => native.with_context("endpoint", endpoint.clone()),
            ClientError::NoLeader { endpoints, .. }
            | ClientError::Unreachable { endpoints, .. }
            | ClientError::Timeout { endpoints, .. }
            | ClientError::RedirectLoop { endpoints, .. }
            | ClientError::ConnectionReset { endpoints, .. } => native.with_context("endpoints", endpoints.clone()),
            ClientError::RedirectUnknown {
                endpoint,
                location,
                known,
            } => native
                .with_context("endpoint", endpoint.clone())
                .with_context("location", location.clone())
                .with_context("known", known.clone()),
            ClientError::CasExhausted { path, tries, last } => native
                .with_context("path", path.clone())
                .with_context("tries", i64::from(*tries))
                .with_context("last", last.clone().map_or(Dynamic::UNIT, from_json)),
            ClientError::Compacted { first, last } => native
                .with_context("first", from_json((*first).into()))
                .with_context("last", from_json((*last).into())),
            ClientError::UnknownOutcome { client_ids, .. } => {
                let ids: Array = client_ids.iter().map(|id| id.clone().into()).collect();
                native
                    .with_context("client_ids", ids)
                    .with_context("outcome", "unknown")
            }
            _ => native,
        }
    }
}

impl From<LogLevelError> for NativeError {
    fn from(error: LogLevelError) -> Self {
        let kind = match &error {
            LogLevelError::Topic { .. } => kinds::LOGGING_UNKNOWN_TOPIC,
            _ => kinds::LOGGING_UNKNOWN_LEVEL,
        };
        Self::arango(kind, ErrorCode::BadParameter, error.to_string())
    }
}

/// The error number of ArangoDB that is closest to an error of the client.
fn error_num(error: &ClientError) -> i64 {
    let code = match error {
        ClientError::Unauthorized { .. } | ClientError::Forbidden { .. } => ErrorCode::Forbidden,
        ClientError::NoLeader { .. } | ClientError::LeaderOutOfReach { .. } | ClientError::RedirectLoop { .. } => {
            ErrorCode::HttpServiceUnavailable
        }
        ClientError::Timeout { .. } | ClientError::WaitTimeout { .. } => ErrorCode::HttpRequestTimeout,
        ClientError::CasExhausted { .. } => ErrorCode::HttpPreconditionFailed,
        ClientError::Unreachable { .. } => ErrorCode::SimpleClientCouldNotConnect,
        ClientError::ConnectionReset { .. } | ClientError::UnknownOutcome { .. } => ErrorCode::SimpleClientCouldNotRead,
        ClientError::Http(HttpError::CaFile { .. } | HttpError::ClientCert(_)) => ErrorCode::BadParameter,
        ClientError::Http(HttpError::OutsideSimulation { .. }) => ErrorCode::NotImplemented,
        ClientError::Http(_) => ErrorCode::SimpleClientUnknownError,
        ClientError::Compacted { .. } => ErrorCode::Failed,
        ClientError::NotAnAgent { .. } => ErrorCode::NotImplemented,
        ClientError::InvalidResponse { .. } | ClientError::RedirectUnknown { .. } => ErrorCode::HttpCorruptedJson,
        ClientError::NotAnInteger { .. }
        | ClientError::NotAnArray { .. }
        | ClientError::PathThroughArray { .. }
        | ClientError::TypeChanged { .. } => ErrorCode::TypeError,
        ClientError::Rejected { error_num, status, .. } => return error_num.unwrap_or_else(|| i64::from(*status)),
        _ => ErrorCode::BadParameter,
    };
    code.into()
}
