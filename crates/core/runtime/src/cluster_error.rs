//! Converts the errors of clusters and dumps to script errors.

use agencysh_client::http::HttpError;
use agencysh_cluster::ClusterError;
use agencysh_dump::DumpError;
use agencysh_dump::source::SourceError;

use crate::kinds;
use crate::{ErrorCode, NativeError, Permission, with_causes};

/// Converts an error of a cluster or of one of its servers.
pub fn cluster_error(error: ClusterError) -> NativeError {
    let converted = NativeError::arango(error.kind(), error.error_code(), with_causes(&error));
    match error {
        ClusterError::Stopped(stop) => stop.into(),
        ClusterError::Agency(error) => error.into(),
        ClusterError::Dump(error) => dump_error(error),
        ClusterError::InvalidArgument(message) => NativeError::bad_parameter(message),
        ClusterError::Request {
            source: HttpError::HostNotAllowed { endpoint },
            ..
        } => NativeError::denied(Permission::Network, Some(&endpoint)),
        ClusterError::Request { server, .. } => converted.with_context("server", server),
        ClusterError::Harness { server, source, .. } => converted.with_context("server", server).with_source(source),
        _ => converted,
    }
}

/// Converts an error of a command's source. The user names the source, so an unreadable dump is a usage error.
pub fn source_error(error: SourceError) -> NativeError {
    match error {
        SourceError::Client(error) => error.into(),
        SourceError::Dump(error @ DumpError::UnknownAgent { .. }) => {
            NativeError::plain(kinds::USAGE_AGENT, error.to_string())
        }
        SourceError::Dump(error) if !error.is_file_error() => dump_error(error),
        other => NativeError::plain(kinds::USAGE_DUMP, with_causes(&other)),
    }
}

/// Converts an error in taking or reading a dump.
pub fn dump_error(error: DumpError) -> NativeError {
    let code = match error {
        DumpError::Stopped(stop) => return stop.into(),
        DumpError::Client(error) => return error.into(),
        DumpError::UnknownAgent { .. } => ErrorCode::BadParameter,
        DumpError::Unreadable { .. } | DumpError::Missing { .. } => ErrorCode::FileNotFound,
        DumpError::NotADump { .. } | DumpError::Malformed { .. } => ErrorCode::MalformedJson,
        DumpError::TooLarge { .. } => ErrorCode::SysError,
        _ => ErrorCode::CannotWriteFile,
    };

    let native = NativeError::arango(error.kind(), code, with_causes(&error));
    match &error {
        DumpError::Unwritable { path, .. }
        | DumpError::Exists { path }
        | DumpError::Unreadable { path, .. }
        | DumpError::NotADump { path, .. }
        | DumpError::TooLarge { path, .. }
        | DumpError::Missing { path, .. }
        | DumpError::Malformed { path, .. } => native.with_context("path", path.to_string_lossy().into_owned()),
        DumpError::UnknownAgent { agent, .. } => native.with_context("agent", agent.clone()),
        _ => native,
    }
}
