//! HTTP requests between servers, over the network of their environment.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use agencysh_client::TokenSource;
use agencysh_client::http::{MAX_BODY_BYTES, to_url};
use agencysh_store::{from_value, json};
use axum::body::{Body, Bytes};
use axum::http::{HeaderName, Method, Request, Response, StatusCode, header};
use http_body_util::{BodyExt, Limited};
use hyper_util::client::legacy::Client;
use hyper_util::rt::TokioTimer;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{JwtSecrets, PeerConnector, tls};
use crate::environment::{self, Executor, Ports, SimulatedError};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
/// Idle connections are closed after this time.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);

type BoxedError = Box<dyn std::error::Error + Send + Sync>;

/// Reason why another server gave no usable response.
#[derive(Debug, thiserror::Error)]
pub(crate) enum PeerError {
    #[error("cannot reach {endpoint}")]
    Unreachable { endpoint: String, source: BoxedError },
    /// The request may have been executed.
    #[error("the connection to {endpoint} was lost")]
    Disconnected { endpoint: String, source: BoxedError },
    /// The response ended early or is too large.
    #[error("cannot read the response of {endpoint}")]
    BodyUnreadable { endpoint: String, source: BoxedError },
    #[error("timeout: no response from {endpoint}")]
    Timeout { endpoint: String },
    /// The network was partitioned before the response.
    #[error("the network to {endpoint} was partitioned")]
    Partitioned { endpoint: String },
    /// A status other than 200.
    #[error("{endpoint} responded with status {status}")]
    Status { endpoint: String, status: StatusCode },
    /// A request or response body is not the expected JSON.
    #[error("a message to or from {endpoint} is not valid")]
    Codec { endpoint: String, source: BoxedError },
    #[error("'{endpoint}' is not a valid endpoint")]
    InvalidEndpoint { endpoint: String },
    #[error("cannot sign a token for {endpoint}")]
    NoToken { endpoint: String },
}

impl PeerError {
    /// Classifies a connection error by whether the request may have reached the server.
    fn connection(endpoint: &str, may_have_arrived: bool, source: impl Into<BoxedError>) -> Self {
        let endpoint = endpoint.to_owned();
        let source = source.into();
        if may_have_arrived {
            Self::Disconnected { endpoint, source }
        } else {
            Self::Unreachable { endpoint, source }
        }
    }

    fn codec(endpoint: &str, source: impl Into<BoxedError>) -> Self {
        Self::Codec {
            endpoint: endpoint.to_owned(),
            source: source.into(),
        }
    }
}

/// A request to another server.
#[derive(Debug, Clone)]
pub(crate) struct PeerRequest<'a> {
    pub(crate) method: Method,
    /// An endpoint such as `tcp://host:port`, or a URL.
    pub(crate) endpoint: &'a str,
    /// Path and query.
    pub(crate) target: &'a str,
    pub(crate) header: Option<(&'a HeaderName, &'a str)>,
    /// JSON, or empty.
    pub(crate) body: Bytes,
    pub(crate) timeout: Duration,
    pub(crate) max_response_bytes: usize,
}

/// HTTP client for other servers; clones share connections.
#[derive(Clone, Debug)]
pub(crate) struct PeerClient {
    /// Absent in a simulation.
    tcp: Option<Client<PeerConnector, Body>>,
    tokens: Option<Arc<TokenSource>>,
}

impl PeerClient {
    /// Opens connections on first use.
    pub(crate) fn new(authentication: Option<&JwtSecrets>) -> Self {
        let tcp = if environment::is_simulated() {
            None
        } else {
            let client = Client::builder(Executor)
                .pool_timer(TokioTimer::new())
                .pool_idle_timeout(IDLE_TIMEOUT)
                .build(tls::connector(CONNECT_TIMEOUT));
            Some(client)
        };
        Self {
            tcp,
            tokens: authentication.map(JwtSecrets::own_tokens),
        }
    }

    /// A client without tokens for the tasks of a simulation.
    pub(crate) fn simulated() -> Self {
        Self {
            tcp: None,
            tokens: None,
        }
    }

    /// Sends a request and returns status and body, whatever the status is.
    pub(crate) async fn send(&self, request: PeerRequest<'_>) -> Result<(StatusCode, Bytes), PeerError> {
        let response = self.exchange(request).await?;
        Ok((response.status(), response.into_body()))
    }

    /// As [`Self::send`], with the headers of the response.
    pub(crate) async fn exchange(&self, request: PeerRequest<'_>) -> Result<Response<Bytes>, PeerError> {
        let endpoint = || request.endpoint.to_owned();
        let mut message = Request::builder()
            .method(request.method)
            .uri(to_url(request.endpoint) + request.target)
            .header(header::CONTENT_TYPE, "application/json");
        if let Some((name, value)) = request.header {
            message = message.header(name, value);
        }
        if let Some(tokens) = &self.tokens {
            let token = tokens
                .token()
                .map_err(|_| PeerError::NoToken { endpoint: endpoint() })?;
            message = message.header(header::AUTHORIZATION, format!("bearer {token}"));
        }
        let message = message
            .body(request.body)
            .map_err(|_| PeerError::InvalidEndpoint { endpoint: endpoint() })?;

        let url = message.uri().clone();
        // Pinned here, because each function that takes this large future by value would hold copies of it.
        let sending = pin!(self.send_message(message, request.endpoint, request.max_response_bytes));
        match tokio::time::timeout(request.timeout, environment::transmit(&url, sending)).await {
            Ok(Some(response)) => response.inspect(|response| super::unsupported::pass_on(response.headers())),
            Ok(None) => Err(PeerError::Partitioned { endpoint: endpoint() }),
            Err(_) => Err(PeerError::Timeout { endpoint: endpoint() }),
        }
    }

    /// Sends a complete message over TCP or within the simulation, and reads the response.
    async fn send_message(
        &self,
        message: Request<Bytes>,
        endpoint: &str,
        max_response_bytes: usize,
    ) -> Result<Response<Bytes>, PeerError> {
        let response = match &self.tcp {
            Some(tcp) => tcp
                .request(message.map(Body::from))
                .await
                .inspect_err(|error| note_lack_of_files(error))
                .map_err(|error| PeerError::connection(endpoint, !error.is_connect(), error))?
                .map(Body::new),
            None => Ports::request(message)
                .await
                .map_err(|error| PeerError::connection(endpoint, matches!(error, SimulatedError::Closed), error))?
                .map(Body::from),
        };

        let (head, body) = response.into_parts();
        let body = Limited::new(body, max_response_bytes).collect().await;
        let body = body.map_err(|source| PeerError::BodyUnreadable {
            endpoint: endpoint.to_owned(),
            source,
        })?;
        Ok(Response::from_parts(head, body.to_bytes()))
    }

    /// Sends a request with an optional JSON body to `endpoint` (`tcp://host:port`). Returns the status and body; an
    /// empty body gives the default value.
    pub(crate) async fn send_json<T: DeserializeOwned + Default>(
        &self,
        endpoint: &str,
        method: Method,
        target: &str,
        body: Option<&(impl Serialize + ?Sized)>,
        timeout: Duration,
    ) -> Result<(StatusCode, T), PeerError> {
        let body = match body {
            Some(body) => serde_json::to_vec(body)
                .map_err(|error| PeerError::codec(endpoint, error))?
                .into(),
            None => Bytes::new(),
        };
        let request = PeerRequest {
            method,
            endpoint,
            target,
            header: None,
            body,
            timeout,
            max_response_bytes: MAX_BODY_BYTES as usize,
        };

        let (status, bytes) = self.send(request).await?;
        if bytes.is_empty() {
            return Ok((status, T::default()));
        }
        if json::has_too_many_values(&bytes) {
            return Err(PeerError::codec(
                endpoint,
                format!("more than {} values", json::MAX_VALUES),
            ));
        }

        // Entries of logs may exceed the nesting limit of serde_json.
        let value = json::parse(&bytes).map_err(|error| PeerError::codec(endpoint, error))?;
        let response = from_value(&value).map_err(|error| PeerError::codec(endpoint, error))?;
        Ok((status, response))
    }
}

/// Records it if the process has had no file left for a connection.
fn note_lack_of_files(error: &(dyn std::error::Error + 'static)) {
    let causes = std::iter::successors(Some(error), |error| error.source());
    causes
        .filter_map(|cause| cause.downcast_ref::<std::io::Error>())
        .for_each(agencysh_os::open_files::note_error);
}
