//! Errors of HTTP requests.

use std::time::Duration;

use agencysh_store::json::MAX_VALUES;

use agencysh_control::{Stop, rounded_seconds};

use super::{current_request, tls};
use crate::kinds;

/// Phase of a request that timed out.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HttpPhase {
    /// Resolving the host name, or connecting.
    Connect,
    /// Sending the request.
    Write,
    /// Waiting for the response.
    Read,
}

/// Why an HTTP request got no response.
///
/// [`HttpError::may_have_arrived`] returns whether the server may have executed it.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum HttpError {
    /// Invalid URL.
    #[error("'{url}' is not a valid URL: {reason}")]
    BadUrl { url: String, reason: String },
    /// Invalid method, header or body.
    #[error("invalid request to '{url}': {reason}")]
    BadRequest { url: String, reason: String },
    /// The client may not contact this server; nothing was sent.
    #[error("connections to '{endpoint}' are not allowed")]
    HostNotAllowed { endpoint: String },
    /// The address comes from the [copy](agencysh_model::copy) of a cluster; nothing was sent.
    #[error(
        "'{endpoint}' is not a running server: this agency is a copy, which was started from a dump; use only its \
         agents, or connect to the original cluster"
    )]
    CopiedServer { endpoint: String },
    /// Credentials or a body meant for a TLS server would go to a server without TLS; nothing was sent.
    #[error("credentials and bodies for an https:// server are not sent to '{endpoint}', which has no TLS")]
    PlaintextAuth { endpoint: String },
    /// The run is simulated, and this is not one of its servers. Nothing was sent.
    #[error(
        "a simulated run cannot reach '{endpoint}': \
         choose the backend embedded or processes, or attach to running servers"
    )]
    OutsideSimulation { endpoint: String },
    /// The host name cannot be resolved.
    #[error("could not connect to '{endpoint}': getaddrinfo failed")]
    Resolve { endpoint: String, source: std::io::Error },
    /// No connection.
    #[error("could not connect to '{endpoint}'")]
    Unreachable { endpoint: String, source: std::io::Error },
    /// The proxy refuses the connection, or cannot be used for it; nothing was sent.
    #[error("could not connect to '{endpoint}': the proxy {proxy} {reason}")]
    Proxy {
        endpoint: String,
        proxy: String,
        reason: String,
    },
    /// Another server listens at a learnt address; the request was not sent.
    #[error("the server at '{endpoint}' {}", describe_wrong_server(found, expected, *has_other_agency))]
    WrongServer {
        endpoint: String,
        expected: String,
        found: String,
        /// It has the expected id, so the agency that lists it is a copy.
        has_other_agency: bool,
    },
    /// A server was asked for its id, and has not reported one; the request was not sent.
    #[error("the server at '{endpoint}' has not identified itself as {expected}: {}", refusal(.answer.status))]
    Unidentified {
        endpoint: String,
        expected: String,
        answer: Box<super::Response>,
    },
    /// A given endpoint leads to another agency than the client knows; the request was not sent.
    #[error("'{endpoint}' leads to a different agency from the one this client first reached, or has in its topology")]
    OtherAgency { endpoint: String },
    /// Two given endpoints lead to different agencies; the request was not sent.
    #[error("the endpoints '{first}' and '{second}' belong to different clusters")]
    TwoClusters { first: String, second: String },
    /// The check of the server's id got no response; the request was not sent.
    #[error(transparent)]
    Unanswered(Box<HttpError>),
    /// The file with trusted certificate authorities is invalid.
    #[error("cannot use the CA file '{}': {reason}", .path.display())]
    CaFile { path: std::path::PathBuf, reason: String },
    /// The client certificate or its key is invalid.
    #[error(transparent)]
    ClientCert(Box<super::KeyFileError>),
    /// The TLS handshake failed.
    #[error("could not connect to '{endpoint}': SSL: {reason}")]
    Tls { endpoint: String, reason: String },
    /// The server requires a client certificate, or another one.
    #[error("could not connect to '{endpoint}': SSL: the server requires a valid client certificate ({reason})")]
    ClientCertRejected { endpoint: String, reason: String },
    /// The server responded to a TLS handshake with something else.
    #[error("could not connect to '{endpoint}': SSL: the server does not speak TLS")]
    NoTls { endpoint: String },
    /// The server responded to plain HTTP with a TLS alert.
    #[error("'{endpoint}' requires TLS")]
    TlsOnly { endpoint: String },
    /// No response in time.
    #[error("timeout after {} s: no response from '{endpoint}'", rounded_seconds(.after))]
    Timeout {
        endpoint: String,
        after: Duration,
        phase: HttpPhase,
    },
    /// The timeout was zero; nothing was sent.
    #[error("no time left for a request to '{url}'")]
    NoTimeLeft { url: String },
    /// The server closed the connection before the first byte of a response.
    #[error("'{endpoint}' closed the connection without a response")]
    Closed { endpoint: String },
    /// The server closed the connection in the middle of a response.
    #[error("'{endpoint}' closed the connection before the end of its response")]
    Truncated { endpoint: String },
    /// The connection was lost.
    #[error("the connection to '{endpoint}' was lost")]
    Broken {
        endpoint: String,
        phase: HttpPhase,
        source: std::io::Error,
    },
    /// The response is not valid HTTP, or cannot be decoded.
    #[error("invalid HTTP response from '{endpoint}': {reason}")]
    Protocol { endpoint: String, reason: String },
    /// The response body exceeds the limit.
    #[error("the response of '{endpoint}' is larger than {limit} bytes")]
    TooLarge { endpoint: String, limit: u64 },
    /// The response has more JSON or VelocyPack values than fit into memory as a tree.
    #[error("the response of '{endpoint}' has more than {MAX_VALUES} values")]
    TooManyValues { endpoint: String },
    /// More redirects than allowed; often a loop.
    #[error("more than {limit} redirects, the last one to '{location}'")]
    TooManyRedirects { limit: u32, location: String },
    /// A redirect without a valid `Location` header.
    #[error("'{url}' redirects without a valid Location header")]
    BadRedirect { url: String },
    /// The caller's writer failed to store the body.
    #[error("cannot store the response of '{endpoint}'")]
    Sink { endpoint: String, source: std::io::Error },
    /// The run was stopped.
    #[error(transparent)]
    Stopped(Stop),
}

fn refusal(status: u16) -> String {
    match status {
        200 => "its response has no id".to_owned(),
        403 => "it forbids the request for its id (status 403); a hardened server needs an administrator".to_owned(),
        401 => format!("it rejects the credentials (status {status}); agents and DB-servers need the JWT secret"),
        _ => format!("it responds to the request for its id with status {status}"),
    }
}

fn describe_wrong_server(found: &str, expected: &str, has_other_agency: bool) -> String {
    if has_other_agency {
        "works with another agency, so the one that lists it seems to be a copy".to_owned()
    } else {
        format!("is {found}, and not {expected}")
    }
}

impl HttpError {
    /// The error kinds which mean that a server responds, but no secure connection to it can be established.
    pub const TLS_KINDS: [&str; 5] = [
        kinds::HTTP_TLS,
        kinds::HTTP_TLS_CLIENT,
        kinds::HTTP_NO_TLS,
        kinds::HTTP_TLS_ONLY,
        kinds::HTTP_PLAINTEXT_AUTH,
    ];

    /// Stable dotted name.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::BadUrl { .. } => kinds::HTTP_BAD_URL,
            Self::BadRequest { .. } => kinds::HTTP_BAD_REQUEST,
            Self::HostNotAllowed { .. } => kinds::HTTP_HOST_REFUSED,
            Self::CopiedServer { .. }
            | Self::WrongServer {
                has_other_agency: true, ..
            } => kinds::HTTP_COPIED_SERVER,
            Self::PlaintextAuth { .. } => kinds::HTTP_PLAINTEXT_AUTH,
            Self::OutsideSimulation { .. } => kinds::SIMULATION_UNSUPPORTED,
            Self::Resolve { .. } => kinds::HTTP_RESOLVE,
            Self::Unreachable { .. } => kinds::HTTP_UNREACHABLE,
            Self::Proxy { .. } => kinds::HTTP_PROXY,
            Self::WrongServer { .. } => kinds::HTTP_WRONG_SERVER,
            Self::Unidentified { .. } => kinds::HTTP_UNIDENTIFIED,
            Self::OtherAgency { .. } | Self::TwoClusters { .. } => kinds::AGENCY_OTHER_AGENCY,
            Self::Unanswered(cause) => cause.kind(),
            Self::CaFile { .. } => kinds::HTTP_CA_FILE,
            Self::ClientCert(_) => kinds::HTTP_CLIENT_CERT,
            Self::ClientCertRejected { .. } => kinds::HTTP_TLS_CLIENT,
            Self::Tls { .. } => kinds::HTTP_TLS,
            Self::NoTls { .. } => kinds::HTTP_NO_TLS,
            Self::TlsOnly { .. } => kinds::HTTP_TLS_ONLY,
            Self::Timeout { .. } | Self::NoTimeLeft { .. } => kinds::HTTP_TIMEOUT,
            Self::Closed { .. } => kinds::HTTP_CLOSED,
            Self::Truncated { .. } => kinds::HTTP_TRUNCATED,
            Self::Broken { .. } => kinds::HTTP_BROKEN,
            Self::Protocol { .. } => kinds::HTTP_PROTOCOL,
            Self::TooLarge { .. } | Self::TooManyValues { .. } => kinds::HTTP_TOO_LARGE,
            Self::TooManyRedirects { .. } => kinds::HTTP_TOO_MANY_REDIRECTS,
            Self::BadRedirect { .. } => kinds::HTTP_BAD_REDIRECT,
            Self::Sink { .. } => kinds::HTTP_SINK,
            Self::Stopped(_) => kinds::HTTP_STOPPED,
        }
    }

    /// Returns whether a retry would fail in the same way. Nothing was executed.
    pub fn is_permanent(&self) -> bool {
        matches!(
            self,
            Self::BadUrl { .. }
                | Self::BadRequest { .. }
                | Self::HostNotAllowed { .. }
                | Self::CopiedServer { .. }
                | Self::PlaintextAuth { .. }
                | Self::OutsideSimulation { .. }
                | Self::Proxy { .. }
                | Self::OtherAgency { .. }
                | Self::TwoClusters { .. }
                | Self::ClientCert(_)
                | Self::ClientCertRejected { .. }
                | Self::Tls { .. }
                | Self::NoTls { .. }
                | Self::TlsOnly { .. }
        )
    }

    /// Returns whether the connection has ended before the whole response arrived.
    pub fn is_connection_lost(&self) -> bool {
        matches!(self, Self::Closed { .. } | Self::Truncated { .. } | Self::Broken { .. })
    }

    /// Returns whether the server may have received the request, and so may have executed it.
    pub fn may_have_arrived(&self) -> bool {
        match self {
            Self::Resolve { .. } | Self::Unreachable { .. } | Self::CaFile { .. } | Self::NoTimeLeft { .. } => false,
            Self::WrongServer { .. } | Self::Unidentified { .. } | Self::Unanswered(_) => false,
            Self::Timeout { phase, .. } => *phase != HttpPhase::Connect,
            _ => !self.is_permanent(),
        }
    }
}

/// Converts an error of ureq.
pub(super) fn error_from_ureq(error: ureq::Error, url: &str) -> HttpError {
    let endpoint = current_request::endpoint_name();
    match error {
        // Errors of our own connector and transport come back as `Other`.
        ureq::Error::Other(inner) => match inner.downcast::<HttpError>() {
            Ok(ours) => *ours,
            Err(other) => HttpError::Protocol {
                endpoint,
                reason: other.to_string(),
            },
        },
        ureq::Error::Io(source) => error_from_io(source, endpoint),
        ureq::Error::BadUri(reason) => HttpError::BadUrl {
            url: url.to_owned(),
            reason,
        },
        ureq::Error::Http(reason) => HttpError::BadRequest {
            url: url.to_owned(),
            reason: reason.to_string(),
        },
        ureq::Error::BodyExceedsLimit(limit) => HttpError::TooLarge { endpoint, limit },
        ureq::Error::Rustls(error) => tls::error_from_rustls(&error, endpoint),
        ureq::Error::Tls(reason) => HttpError::Tls {
            endpoint,
            reason: reason.to_owned(),
        },
        _ if current_request::is_tls_only() => HttpError::TlsOnly { endpoint },
        other => HttpError::Protocol {
            endpoint,
            reason: other.to_string(),
        },
    }
}

/// Converts an I/O error, which may also wrap an error of rustls or come from a decompressor.
fn error_from_io(source: std::io::Error, endpoint: String) -> HttpError {
    use std::io::ErrorKind;
    if let Some(error) = source.get_ref().and_then(|inner| inner.downcast_ref::<rustls::Error>()) {
        return tls::error_from_rustls(error, endpoint);
    }

    match source.kind() {
        ErrorKind::UnexpectedEof if current_request::has_received() => HttpError::Truncated { endpoint },
        ErrorKind::UnexpectedEof => HttpError::Closed { endpoint },
        ErrorKind::InvalidData | ErrorKind::InvalidInput => HttpError::Protocol {
            endpoint,
            reason: source.to_string(),
        },
        _ => HttpError::Broken {
            endpoint,
            phase: HttpPhase::Read,
            source,
        },
    }
}
