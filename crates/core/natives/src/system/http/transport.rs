//! Transport errors of scripts, with the messages of arangosh that ported scripts expect.

use agencysh_client::ClientError;
use agencysh_client::http::{HttpError, HttpPhase};
use agencysh_runtime::prelude::*;

/// Stands in for the response to a request that has failed.
pub struct TransportError {
    /// HTTP status, 500 or 504.
    pub code: INT,
    /// ArangoDB's error code.
    pub error_num: ErrorCode,
    /// The `transport_error` member of the response.
    pub kind: &'static str,
    /// Message in the format of arangosh.
    pub message: String,
}

impl TransportError {
    /// Converts a transport error of a request to `url`.
    ///
    /// # Errors
    /// Errors in the request itself, and the end of the run.
    pub fn from_http(error: HttpError, url: &str) -> Result<Self> {
        if let HttpError::Unanswered(cause) = error {
            return Self::from_http(*cause, url);
        }

        let kind = error.kind();
        let raise = |error: NativeError| Err(error.with_context("url", url.to_owned()));
        let code = if matches!(error, HttpError::NoTimeLeft { .. }) {
            504
        } else {
            500
        };
        let error_num = error_code(&error);

        // The first arms are errors that the script gets as exceptions. The others become a response.
        let (kind, message) = match error {
            HttpError::Stopped(stop) => return Err(stop.into()),
            HttpError::HostNotAllowed { .. } => return Err(ClientError::Http(error).into()),
            HttpError::CopiedServer { .. } => return raise(NativeError::arango(kind, error_num, error.to_string())),
            HttpError::OutsideSimulation { .. } => {
                return raise(NativeError::arango(kind, ErrorCode::NotImplemented, error.to_string()));
            }
            HttpError::BadUrl { .. } => {
                let error = NativeError::without_number(kind, ErrorName::SyntaxError, error.to_string());
                return raise(error);
            }
            HttpError::BadRequest { .. } => {
                return raise(NativeError::arango(kind, ErrorCode::BadParameter, error.to_string()));
            }
            HttpError::TooManyRedirects { .. } | HttpError::BadRedirect { .. } => {
                return raise(NativeError::internal(kind, error.to_string()));
            }
            HttpError::NoTimeLeft { .. } => ("timeout", "Request timeout reached".to_owned()),
            HttpError::Resolve { endpoint, source } => {
                ("resolve", connect_message(&endpoint, &format!("getaddrinfo: {source}")))
            }
            HttpError::Unreachable { endpoint, source } => {
                let number = source
                    .raw_os_error()
                    .map_or_else(String::new, |number| format!("#{number}"));
                let detail = format!("failed with {number} - {source}");
                ("connect", connect_message(&endpoint, &detail))
            }
            HttpError::Tls { endpoint, reason } => ("tls", connect_message(&endpoint, &format!("SSL: {reason}"))),
            HttpError::Proxy { .. } | HttpError::WrongServer { .. } | HttpError::Unidentified { .. } => {
                ("connect", error.to_string())
            }
            HttpError::ClientCertRejected { .. } => ("tls", error.to_string()),
            HttpError::PlaintextAuth { .. } => ("tls", format!("{error}; the redirect must lead to https://")),
            HttpError::NoTls { endpoint } => ("tls", connect_message(&endpoint, "SSL: the server does not speak TLS")),
            HttpError::Timeout {
                endpoint,
                phase: HttpPhase::Connect,
                ..
            } => ("timeout", connect_message(&endpoint, "timeout during connect")),
            HttpError::Timeout { endpoint, .. } => (
                "timeout",
                format!("Error reading from: '{endpoint}' 'timeout during read'"),
            ),
            HttpError::Closed { .. } => ("closed", "Connection closed by remote".to_owned()),
            HttpError::Broken { endpoint, source, .. } => {
                ("read", format!("Error reading from: '{endpoint}' '{source}'"))
            }
            HttpError::Truncated { .. } => ("closed", unexpected_response("")),
            HttpError::TooLarge { .. } => ("too_large", unexpected_response(": max packet size exceeded")),
            HttpError::TooManyValues { .. } => ("too_large", unexpected_response(&format!(": {error}"))),
            other => ("protocol", unexpected_response(&format!(": {other}"))),
        };

        Ok(Self {
            code,
            error_num,
            kind,
            message,
        })
    }
}

fn connect_message(endpoint: &str, detail: &str) -> String {
    format!("Could not connect to '{endpoint}' '{detail}'")
}

fn unexpected_response(detail: &str) -> String {
    format!("Got unexpected response from remote{detail}")
}

/// The error code that arangosh has for a transport error.
fn error_code(error: &HttpError) -> ErrorCode {
    match error {
        HttpError::NoTimeLeft { .. } | HttpError::Timeout { .. } => ErrorCode::HttpRequestTimeout,
        HttpError::Resolve { .. }
        | HttpError::Unreachable { .. }
        | HttpError::CopiedServer { .. }
        | HttpError::Proxy { .. }
        | HttpError::WrongServer { .. }
        | HttpError::Unidentified { .. }
        | HttpError::Tls { .. }
        | HttpError::ClientCertRejected { .. }
        | HttpError::PlaintextAuth { .. }
        | HttpError::NoTls { .. }
        | HttpError::Closed { .. } => ErrorCode::SimpleClientCouldNotConnect,
        HttpError::Broken { phase, .. } if *phase == HttpPhase::Write => ErrorCode::SimpleClientCouldNotWrite,
        HttpError::Broken { .. } | HttpError::Truncated { .. } => ErrorCode::SimpleClientCouldNotRead,
        _ => ErrorCode::SimpleClientUnknownError,
    }
}
