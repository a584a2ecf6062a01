//! Errors of connections: as script errors, and as error numbers in results.

use agencysh_client::connection::ConnectionError;
use agencysh_client::http::HttpError;
use agencysh_runtime::prelude::*;

use crate::transport::TransportError;

/// Error kinds by error number.
const TRANSPORT_ERRORS: [(i64, &str); 5] = [
    (408, "arango.timeout"),
    (2000, "arango.transport"),
    (2001, "arango.unreachable"),
    (2002, "arango.not_written"),
    (2003, "arango.not_read"),
];

/// The kind of a transport error with this number.
fn transport_kind(error_num: i64) -> Option<&'static str> {
    TRANSPORT_ERRORS
        .iter()
        .find(|(number, _)| *number == error_num)
        .map(|(_, kind)| *kind)
}

/// Converts the error of a request for its result.
///
/// # Errors
/// The request was invalid, or the run has to end.
pub(super) fn transport_failure(error: ConnectionError, path: &str) -> Result<(INT, String)> {
    match error {
        ConnectionError::Http(error) => {
            let failure = TransportError::from_http(error, path)?;
            Ok((failure.error_num, failure.message))
        }
        other => Err(transport_error(other, path, None)),
    }
}

/// Converts an error to one that is raised, with its own number by default.
pub(super) fn transport_error(error: ConnectionError, path: &str, number: Option<INT>) -> NativeError {
    match error {
        ConnectionError::Http(HttpError::CaFile { .. }) => NativeError::arango("http.ca_file", 10, error.to_string()),
        ConnectionError::Http(_) => match transport_failure(error, path) {
            Ok((error_num, message)) => {
                let kind = transport_kind(error_num).unwrap_or("arango.transport");
                NativeError::arango(kind, number.unwrap_or(error_num), message)
            }
            Err(raised) => raised,
        },
        ConnectionError::Rejected { status, .. } => {
            let status = i64::from(status);
            NativeError::arango(error.kind(), number.unwrap_or(status), error.to_string()).with_code(status)
        }
        other => NativeError::arango(other.kind(), 10, with_causes(&other)),
    }
}

pub(super) fn is_error(map: &Map) -> bool {
    map.get("error").is_some_and(|flag| flag.as_bool() == Ok(true))
}

/// Converts an error result; the error object of the server has priority.
pub(super) fn to_error(map: &Map) -> NativeError {
    let body = map.get("parsed_body").and_then(|body| body.read_lock::<Map>());
    let source = body.as_deref().filter(|body| is_error(body)).unwrap_or(map);
    let int = |key: &str| source.get(key).and_then(|value| value.as_int().ok());
    let string = |key: &str| source.get(key)?.clone().into_string().ok();
    // first the server's spelling, then that of agencysh
    let error_num = int("errorNum").or_else(|| int("error_num")).unwrap_or(1);
    let message = string("errorMessage")
        .or_else(|| string("error_message"))
        .unwrap_or_else(|| "the server reports an error without a message".to_owned());
    let code = int("code").or_else(|| map.get("code").and_then(|code| code.as_int().ok()));
    let error = if error_num == 17 {
        NativeError::without_number("arango.type", ErrorName::TypeError, message)
    } else {
        let kind = transport_kind(error_num).filter(|_| int("errorNum").is_none());
        NativeError::arango(kind.unwrap_or("arango.error"), error_num, message)
    };

    let error = error.with_context("response", map.clone());
    // a request without a response has no status
    match code.filter(|code| *code > 0 && map.contains_key("code")) {
        Some(code) => error.with_code(code),
        None => error,
    }
}
