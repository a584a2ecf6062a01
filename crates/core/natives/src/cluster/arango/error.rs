//! Errors of connections: as script errors, and as error numbers in results.
//!
//! As in arangosh, `arango::get` and its like do not throw when a request fails. They return a *result*, a map with
//! `error: true`, whose content comes from `to_number_and_message`. `to_error` turns such a map into an error later, as
//! for `arango::check`. Functions that throw at once use `to_script_error`.

use agencysh_client::connection::ConnectionError;
use agencysh_client::http::HttpError;
use agencysh_runtime::convert::{int_member, string_member};
use agencysh_runtime::prelude::*;

use crate::system::http::transport::TransportError;

/// Returns the error kind for the number of a transport error.
fn transport_kind(error_num: i64) -> Option<&'static str> {
    match ErrorCode::from_number(error_num)? {
        ErrorCode::HttpRequestTimeout => Some("arango.timeout"),
        ErrorCode::SimpleClientUnknownError => Some("arango.transport"),
        ErrorCode::SimpleClientCouldNotConnect => Some("arango.unreachable"),
        ErrorCode::SimpleClientCouldNotWrite => Some("arango.not_written"),
        ErrorCode::SimpleClientCouldNotRead => Some("arango.not_read"),
        _ => None,
    }
}

/// Returns a kind of the HTTP client that its error number would hide, such as that of a TLS error.
fn specific_kind(kind: &str) -> Option<&'static str> {
    let mut kinds = HttpError::TLS_KINDS
        .into_iter()
        .chain(["http.proxy", "http.wrong_server", "http.unidentified"]);
    kinds.find(|specific| *specific == kind)
}

/// The [`specific_kind`] of an error.
pub(super) fn specific_kind_of(error: &ConnectionError) -> Option<&'static str> {
    match error {
        ConnectionError::Http(error) => specific_kind(error.kind()),
        _ => None,
    }
}

/// Converts the error of a request to the error number and message in its result.
///
/// # Errors
/// The request was invalid, or the run has to end.
pub(super) fn to_number_and_message(error: ConnectionError, path: &str) -> Result<(INT, String)> {
    match error {
        ConnectionError::Http(error) => {
            let failure = TransportError::from_http(error, path)?;
            Ok((failure.error_num.into(), failure.message))
        }
        other => Err(to_script_error(other, path, None)),
    }
}

/// Converts a connection error to a script error. `code`, if given, replaces its error number.
pub(super) fn to_script_error(error: ConnectionError, path: &str, code: Option<ErrorCode>) -> NativeError {
    let specific = specific_kind_of(&error);
    match error {
        ConnectionError::Http(error @ (HttpError::CaFile { .. } | HttpError::ClientCert(_))) => {
            NativeError::arango(error.kind(), ErrorCode::BadParameter, with_causes(&error))
        }
        ConnectionError::Http(error) => match TransportError::from_http(error, path) {
            Ok(TransportError { error_num, message, .. }) => {
                let error_num = INT::from(error_num);
                let kind = specific.or(transport_kind(error_num)).unwrap_or("arango.transport");
                NativeError::arango(kind, code.map_or(error_num, INT::from), message)
            }
            Err(raised) => raised,
        },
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

/// Returns whether a result has `error: true`.
pub(super) fn is_error(map: &Map) -> bool {
    map.get("error").is_some_and(|flag| flag.as_bool() == Ok(true))
}

/// Returns the kind of the transport error in a result: the specific one if it is recorded, or that of its number.
fn transport_kind_of_result(result: &Map, error_num: INT) -> Option<&'static str> {
    let specific = string_member(result, "error_kind").and_then(|kind| specific_kind(&kind));
    specific.or(transport_kind(error_num))
}

/// Converts an error result to a script error.
///
/// `map` is the server's error object (with `errorNum`), the result of a request without a response (with
/// `error_num`), or a complete response. If that has an error object in `parsed_body`, the object has priority.
pub(super) fn to_error(map: &Map) -> NativeError {
    let body = map.get("parsed_body").and_then(|body| body.read_lock::<Map>());
    let source = body.as_deref().filter(|body| is_error(body)).unwrap_or(map);

    // Try the server's name for the member first, then the one that agencysh uses.
    let server_error_num = int_member(source, "errorNum");
    let error_num = server_error_num
        .or_else(|| int_member(source, "error_num"))
        .unwrap_or(ErrorCode::Failed.into());
    let message = string_member(source, "errorMessage")
        .or_else(|| string_member(map, "error_message"))
        .unwrap_or_else(|| "the server reports an error without a message".to_owned());
    let code = int_member(source, "code").or_else(|| int_member(map, "code"));

    let error = if error_num == INT::from(ErrorCode::TypeError) {
        NativeError::without_number("arango.type", ErrorName::TypeError, message)
    } else {
        // If the server sent the error number, this request had no transport error, whatever the number is.
        let kind = if server_error_num.is_some() {
            None
        } else {
            transport_kind_of_result(map, error_num)
        };
        NativeError::arango(kind.unwrap_or("arango.error"), error_num, message)
    };

    let error = error.with_context("response", map.clone());
    // A request without a response has no status.
    match code.filter(|code| *code > 0 && map.contains_key("code")) {
        Some(code) => error.with_code(code),
        None => error,
    }
}
