//! Converts errors of the agency client, of dumps and of log levels to script errors.

use agencysh_client::ClientError;
use agencysh_client::dump::DumpError;
use agencysh_client::http::HttpError;
use agencysh_client::log_levels::LogLevelError;
use agencysh_client::source::SourceError;

use crate::causes;
use crate::prelude::*;

impl From<ClientError> for NativeError {
    fn from(error: ClientError) -> Self {
        if let ClientError::Stopped(stop) = error {
            return stop.into();
        }
        match &error {
            ClientError::ReadOnly => return Permission::AgencyWrites.denied(None),
            ClientError::Http(HttpError::HostNotAllowed { endpoint }) => {
                return Permission::Network.denied(Some(endpoint));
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
            ClientError::OperationFailed { path }
            | ClientError::Forbidden { path }
            | ClientError::NotAnInteger { path }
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
            ClientError::UnknownOutcome { client_ids, .. } => {
                let ids: Array = client_ids.iter().map(|id| id.clone().into()).collect();
                native.with_context("client_ids", ids)
            }
            _ => native,
        }
    }
}

/// A source comes from the command line, so that a dump that cannot be read is an error of usage.
impl From<SourceError> for NativeError {
    fn from(error: SourceError) -> Self {
        match error {
            SourceError::Client(error) => error.into(),
            SourceError::Dump(error) if !error.kind().starts_with("dump.") => error.into(),
            other => Self::without_number("usage.dump", ErrorName::Error, with_causes(&other)),
        }
    }
}

impl From<DumpError> for NativeError {
    fn from(error: DumpError) -> Self {
        let number = match error {
            DumpError::Stopped(stop) => return stop.into(),
            DumpError::Client(error) => return error.into(),
            DumpError::UnknownAgent { .. } => 10,
            DumpError::Unreadable { .. } | DumpError::Missing { .. } => 14,
            DumpError::NotADump { .. } | DumpError::Malformed { .. } => 37,
            _ => 15,
        };
        let native = Self::arango(error.kind(), number, with_causes(&error));
        match &error {
            DumpError::Unwritable { path, .. }
            | DumpError::Exists { path }
            | DumpError::Unreadable { path, .. }
            | DumpError::NotADump { path, .. }
            | DumpError::Missing { path, .. }
            | DumpError::Malformed { path, .. } => native.with_context("path", path.to_string_lossy().into_owned()),
            DumpError::UnknownAgent { agent, .. } => native.with_context("agent", agent.clone()),
            _ => native,
        }
    }
}

impl From<LogLevelError> for NativeError {
    fn from(error: LogLevelError) -> Self {
        let kind = match &error {
            LogLevelError::Topic { .. } => "log.unknown_topic",
            _ => "log.unknown_level",
        };
        Self::arango(kind, 10, error.to_string())
    }
}

fn error_num(error: &ClientError) -> i64 {
    match error {
        ClientError::Unauthorized { .. } | ClientError::Forbidden { .. } => 11,
        ClientError::NoLeader { .. } | ClientError::LeaderOutOfReach { .. } | ClientError::RedirectLoop { .. } => 503,
        ClientError::Timeout { .. } | ClientError::WaitTimeout { .. } => 408,
        ClientError::CasExhausted { .. } => 412,
        ClientError::Unreachable { .. } => 2001,
        ClientError::ConnectionReset { .. } | ClientError::UnknownOutcome { .. } => 2003,
        ClientError::Http(HttpError::CaFile { .. }) => 10,
        ClientError::Http(HttpError::OutsideSimulation { .. }) => 9,
        ClientError::Http(_) => 2000,
        ClientError::NotAnAgent { .. } => 9,
        ClientError::InvalidResponse { .. } | ClientError::RedirectUnknown { .. } => 600,
        ClientError::NotAnInteger { .. } => 17,
        ClientError::Rejected { error_num, status, .. } => error_num.unwrap_or_else(|| i64::from(*status)),
        _ => 10,
    }
}
