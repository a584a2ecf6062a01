//! Converts the errors of connections to script errors.

use agencysh_client::connection::ConnectionError;
use agencysh_client::http::HttpError;
use agencysh_control::Stop;
use agencysh_runtime::prelude::*;

use crate::kinds;
use crate::system::http::transport::TransportError;

/// Returns the error kind for the number of a transport error.
fn transport_kind(error_num: i64) -> Option<&'static str> {
    match ErrorCode::from_number(error_num)? {
        ErrorCode::HttpRequestTimeout => Some(kinds::ARANGO_TIMEOUT),
        ErrorCode::SimpleClientUnknownError => Some(kinds::ARANGO_TRANSPORT),
        ErrorCode::SimpleClientCouldNotConnect => Some(kinds::ARANGO_UNREACHABLE),
        ErrorCode::SimpleClientCouldNotWrite => Some(kinds::ARANGO_NOT_WRITTEN),
        ErrorCode::SimpleClientCouldNotRead => Some(kinds::ARANGO_NOT_READ),
        _ => None,
    }
}

/// Returns a kind of the HTTP client that its error number would hide, such as that of a TLS error.
fn specific_kind(error: &HttpError) -> Option<&'static str> {
    let mut kinds = HttpError::TLS_KINDS.into_iter().chain([
        kinds::HTTP_PROXY,
        kinds::HTTP_WRONG_SERVER,
        kinds::HTTP_COPIED_SERVER,
        kinds::HTTP_UNIDENTIFIED,
        kinds::AGENCY_OTHER_AGENCY,
    ]);
    kinds.find(|specific| *specific == error.kind())
}

/// Converts the error of a request that has got no response. Its `context.transport` is the kind of the HTTP client's
/// error, which distinguishes a refused connection from a lost one. `code`, if given, replaces its error number.
///
/// # Errors
/// The request was invalid, or the run has to end.
pub(super) fn to_transport_error(error: HttpError, path: &str, code: Option<ErrorCode>) -> Result<NativeError> {
    let cause = error.kind();
    let specific = specific_kind(&error);
    let TransportError { error_num, message, .. } = TransportError::from_http(error, path)?;

    let error_num = INT::from(error_num);
    let kind = specific
        .or(transport_kind(error_num))
        .unwrap_or(kinds::ARANGO_TRANSPORT);
    Ok(NativeError::arango(kind, code.map_or(error_num, INT::from), message).with_context("transport", cause))
}

/// Converts a connection error to a script error. `code`, if given, replaces its error number.
pub(super) fn to_script_error(error: ConnectionError, path: &str, code: Option<ErrorCode>) -> NativeError {
    match error {
        ConnectionError::Http(error @ (HttpError::CaFile { .. } | HttpError::ClientCert(_))) => {
            NativeError::arango(error.kind(), ErrorCode::BadParameter, with_causes(&error))
        }
        ConnectionError::Http(error) => to_transport_error(error, path, code).unwrap_or_else(|raised| raised),
        ConnectionError::Rejected { status, .. } => {
            let status = i64::from(status);
            NativeError::arango(error.kind(), code.map_or(status, INT::from), error.to_string()).with_code(status)
        }
        ConnectionError::InvalidBody { status, .. } => {
            NativeError::arango(error.kind(), ErrorCode::HttpCorruptedJson, error.to_string()).with_code(status.into())
        }
        other => NativeError::arango(other.kind(), ErrorCode::BadParameter, with_causes(&other)),
    }
}

/// As [`to_script_error`], for a request that changes data. If that may have arrived, the error must not look as if
/// the request could be sent again.
pub(super) fn to_write_error(error: ConnectionError, path: &str) -> NativeError {
    let lost = match &error {
        ConnectionError::Http(HttpError::Stopped(Stop::Timeout)) => Some(kinds::HTTP_TIMEOUT),
        ConnectionError::Http(HttpError::Stopped(_)) => None,
        ConnectionError::Http(error) if error.may_have_arrived() => Some(error.kind()),
        _ => None,
    };
    let cause = to_script_error(error, path, None);
    let Some(transport) = lost else { return cause };

    let message = format!("unknown outcome of a write: {}", cause.message());
    NativeError::arango(
        kinds::ARANGO_UNKNOWN_OUTCOME,
        ErrorCode::SimpleClientCouldNotRead,
        message,
    )
    .with_context("transport", transport)
    .with_context("outcome", "unknown")
}
