//! Transport errors as scripts see them, with the messages of arangosh that ported scripts expect.

use agencysh_client::ClientError;
use agencysh_client::http::{HttpError, HttpPhase};
use agencysh_runtime::prelude::*;

/// Replaces the response of a request that failed.
pub struct TransportError {
    /// HTTP status, 500 or 504.
    pub code: INT,
    /// ArangoDB's error number.
    pub error_num: INT,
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
        let kind = error.kind();
        let raise = |error: NativeError| Err(error.with_context("url", url.to_owned()));
        let connect = |endpoint: &str, detail: &str| format!("Could not connect to '{endpoint}' '{detail}'");
        let unexpected = |detail: &str| format!("Got unexpected response from remote{detail}");
        let code = if matches!(error, HttpError::NoTimeLeft { .. }) {
            504
        } else {
            500
        };
        let (error_num, kind, message) = match error {
            HttpError::Stopped(stop) => return Err(stop.into()),
            HttpError::HostNotAllowed { .. } => return Err(ClientError::Http(error).into()),
            HttpError::OutsideSimulation { .. } => {
                return raise(NativeError::arango(kind, 9, error.to_string()));
            }
            HttpError::BadUrl { .. } => {
                return raise(NativeError::without_number(
                    kind,
                    ErrorName::SyntaxError,
                    error.to_string(),
                ));
            }
            HttpError::BadRequest { .. } => {
                return raise(NativeError::arango(kind, 10, error.to_string()));
            }
            HttpError::TooManyRedirects { .. } | HttpError::BadRedirect { .. } => {
                return raise(NativeError::internal(kind, error.to_string()));
            }
            HttpError::NoTimeLeft { .. } => (408, "timeout", "Request timeout reached".to_owned()),
            HttpError::Resolve { endpoint, source } => {
                (2001, "resolve", connect(&endpoint, &format!("getaddrinfo: {source}")))
            }
            HttpError::Unreachable { endpoint, source } => {
                let number = source
                    .raw_os_error()
                    .map_or_else(String::new, |number| format!("#{number}"));
                (
                    2001,
                    "connect",
                    connect(&endpoint, &format!("failed with {number} - {source}")),
                )
            }
            HttpError::Tls { endpoint, reason } => (2001, "tls", connect(&endpoint, &format!("SSL: {reason}"))),
            HttpError::PlaintextAuth { .. } => (2001, "tls", format!("{error}; the redirect must lead to https://")),
            HttpError::NoTls { endpoint } => (2001, "tls", connect(&endpoint, "SSL: the server does not speak TLS")),
            HttpError::Timeout {
                endpoint,
                phase: HttpPhase::Connect,
                ..
            } => (408, "timeout", connect(&endpoint, "timeout during connect")),
            HttpError::Timeout { endpoint, .. } => (
                408,
                "timeout",
                format!("Error reading from: '{endpoint}' 'timeout during read'"),
            ),
            HttpError::Closed { .. } => (2001, "closed", "Connection closed by remote".to_owned()),
            HttpError::Broken {
                endpoint,
                source,
                phase,
            } => {
                let error_num = if phase == HttpPhase::Write { 2002 } else { 2003 };
                (
                    error_num,
                    "read",
                    format!("Error reading from: '{endpoint}' '{source}'"),
                )
            }
            HttpError::Truncated { .. } => (2003, "closed", unexpected("")),
            HttpError::TooLarge { .. } => (2000, "too_large", unexpected(": max packet size exceeded")),
            HttpError::TooManyValues { .. } => (2000, "too_large", unexpected(&format!(": {error}"))),
            other => (2000, "protocol", unexpected(&format!(": {other}"))),
        };

        Ok(Self {
            code,
            error_num,
            kind,
            message,
        })
    }
}
