//! Connections, and the pool of those that are idle.
//!
//! ureq has a pool too, but it does not tell which connection a request gets. We need to know that, because an id that
//! a server has shown holds only for that connection. So each connection has a ureq agent of its own.

use std::sync::Mutex;
use std::time::{Duration, Instant};

use agencysh_os::lock;
use ureq::config::Config;
use ureq::unversioned::resolver::{ResolvedSocketAddrs, Resolver};
use ureq::unversioned::transport::{ConnectionDetails, Connector, NextTimeout, Transport};
use ureq::{Agent, http};

use super::connect::Dialer;
use super::http2::Http2Connection;
use super::identity::ShownIdentity;
use super::{Endpoint, Proxy, UreqResult, to_ureq_error};

/// Idle connections are closed after this time.
const MAX_IDLE_TIME: Duration = Duration::from_secs(30);
/// Maximum number of idle connections in the pool.
const MAX_IDLE_CONNECTIONS: usize = 64;

/// The idle connections of a client with the times of their last use, the most recent last.
#[derive(Default, derive_more::Debug)]
#[debug("ConnectionPool")]
pub(super) struct ConnectionPool(Mutex<Vec<(Instant, PooledConnection)>>);

impl ConnectionPool {
    /// Returns an idle connection to this server, or else a new one.
    pub(super) fn take(&self, endpoint: &Endpoint, now: Instant) -> PooledConnection {
        let mut idle = lock(&self.0);
        idle.retain(|(last_use, _)| now.saturating_duration_since(*last_use) < MAX_IDLE_TIME);

        match idle.iter().rposition(|(_, connection)| connection.leads_to(endpoint)) {
            Some(index) => idle.remove(index).1,
            None => PooledConnection::new(endpoint),
        }
    }

    /// Keeps a connection whose response has been read to its end.
    pub(super) fn put_back(&self, connection: PooledConnection, now: Instant) {
        let mut idle = lock(&self.0);
        if idle.len() == MAX_IDLE_CONNECTIONS {
            idle.remove(0);
        }
        idle.push((now, connection));
    }
}

/// A connection to one server. Its first request opens it, and it is never opened again.
pub(super) struct PooledConnection {
    pub(super) endpoint: Endpoint,
    /// The identity that the server has reported on this connection.
    pub(super) identity: Option<ShownIdentity>,
    /// `None` until the first request has opened the connection.
    protocol: Option<Protocol>,
}

enum Protocol {
    Http1(Agent),
    Http2(Http2Connection),
}

impl PooledConnection {
    pub(super) fn new(endpoint: &Endpoint) -> Self {
        Self {
            endpoint: endpoint.clone(),
            identity: None,
            protocol: None,
        }
    }

    /// Endpoints are equal whatever their version of HTTP, but a connection speaks only one, so that is compared too.
    fn leads_to(&self, endpoint: &Endpoint) -> bool {
        self.endpoint == *endpoint && self.endpoint.is_http2() == endpoint.is_http2()
    }

    /// Sends a request; the body of the response is not read yet. Returns `None`, and sends nothing, if the connection
    /// has ended since its last request.
    pub(super) fn send(
        &mut self,
        dialer: &Dialer,
        mut head: http::Request<()>,
        body: &[u8],
    ) -> UreqResult<Option<http::Response<ureq::Body>>> {
        let forwarding = dialer.routing.forwarding_proxy(&self.endpoint).map_err(to_ureq_error)?;
        if let Some(credentials) = forwarding.as_ref().and_then(Proxy::authorization) {
            let value = http::HeaderValue::try_from(credentials).map_err(http::Error::from)?;
            head.headers_mut().insert(http::header::PROXY_AUTHORIZATION, value);
        }

        let protocol = match self.protocol.take() {
            Some(Protocol::Http2(connection)) if !connection.is_reusable() => return Ok(None),
            Some(protocol) => protocol,
            None if self.endpoint.is_http2() => Protocol::Http2(Http2Connection::new(dialer.dial(&self.endpoint)?)?),
            None => {
                let proxy = forwarding
                    .map(|proxy| ureq::Proxy::new(&proxy.to_string()))
                    .transpose()?;
                Protocol::Http1(agent_for(dialer.dial(&self.endpoint)?, proxy))
            }
        };

        let has_body = !body.is_empty() || matches!(head.method().as_str(), "POST" | "PUT" | "PATCH");
        let result = match self.protocol.insert(protocol) {
            Protocol::Http1(agent) if has_body => agent.run(head.map(|()| body)),
            Protocol::Http1(agent) => agent.run(head),
            Protocol::Http2(connection) => connection.send(head.map(|()| body.to_vec())),
        };
        match result {
            // This is how `SingleConnector` and `Http2Connection` report that the connection had already ended.
            Err(ureq::Error::ConnectionFailed) => Ok(None),
            result => result.map(Some),
        }
    }
}

/// Wraps an open connection in a ureq `Agent`, which is ureq's HTTP client and has nothing to do with the agency.
/// If the connection leads to a forwarding `proxy`, ureq sends whole URLs instead of paths.
fn agent_for(transport: Box<dyn Transport>, proxy: Option<ureq::Proxy>) -> Agent {
    let config = Config::builder()
        .http_status_as_error(false)
        // The client follows redirects itself, so that it can check each target.
        .max_redirects(0)
        .max_redirects_will_error(false)
        .proxy(proxy)
        .max_idle_age(MAX_IDLE_TIME)
        .build();
    Agent::with_parts(config, SingleConnector(Mutex::new(Some(transport))), NoResolver)
}

/// Hands ureq one open connection. When that has ended and ureq asks for another, it gets `ConnectionFailed`.
#[derive(Debug)]
struct SingleConnector(Mutex<Option<Box<dyn Transport>>>);

impl Connector<()> for SingleConnector {
    type Out = Box<dyn Transport>;

    fn connect(&self, _: &ConnectionDetails, _: Option<()>) -> UreqResult<Option<Self::Out>> {
        lock(&self.0).take().map(Some).ok_or(ureq::Error::ConnectionFailed)
    }
}

/// Keeps ureq from resolving the name before each request.
#[derive(Debug)]
struct NoResolver;

impl Resolver for NoResolver {
    fn resolve(&self, _: &http::Uri, _: &Config, _: NextTimeout) -> UreqResult<ResolvedSocketAddrs> {
        Ok(self.empty())
    }
}
