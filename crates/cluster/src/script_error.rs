//! Converts cluster errors to script errors.

use agencysh_client::http::HttpError;
use agencysh_runtime::{NativeError, Permission, with_causes};

use crate::ClusterError;

impl From<ClusterError> for NativeError {
    fn from(error: ClusterError) -> Self {
        let converted = Self::arango(error.kind(), error.error_code(), with_causes(&error));
        match error {
            ClusterError::Stopped(stop) => stop.into(),
            ClusterError::Agency(error) => error.into(),
            ClusterError::Dump(error) => error.into(),
            ClusterError::InvalidArgument(message) => Self::bad_parameter(message),
            ClusterError::Request {
                source: HttpError::HostNotAllowed { endpoint },
                ..
            } => Permission::Network.denied(Some(&endpoint)),
            ClusterError::Request { server, .. } => converted.with_context("server", server),
            _ => converted,
        }
    }
}
