//! Sends requests, within their timeouts.
//!
//! A request passes through four layers. `transfer` follows redirects and checks that each target is allowed. `deliver`
//! takes a connection from the pool and, where required, has the server show its id first. `exchange` sends the request
//! on that connection. `receive` decompresses the body into a *sink*, a writer that the caller chooses once the status
//! is known.

use std::borrow::Cow;
use std::io::Write;
use std::sync::Arc;
use std::time::{Duration, Instant};

use agencysh_control::RunControl;
use ureq::http::{self, HeaderValue, header};

use super::body::{BodyBuffer, SinkForStatus, move_body, receive};
use super::connect::Dialer;
use super::current_request::CurrentRequest;
use super::error::error_from_ureq;
use super::pool::{ConnectionPool, PooledConnection};
use super::record::recorded;
use super::redirect::{check_redirect, keep_http_version, readdress, redirect_target};
use super::{
    AllowedHosts, Endpoint, HttpError, HttpOptions, HttpPhase, KnownServers, Request, Response, Result, current_request,
};
use crate::unsupported;

/// Longer timeouts could exceed the range of `Instant`.
const MAX_TIMEOUT: Duration = Duration::from_secs(365 * 24 * 3600);

/// The headers that a request has unless its caller sets them, in both versions of the protocol.
const DEFAULT_HEADERS: [(&str, &str); 3] = [
    ("user-agent", concat!("agencysh/", env!("CARGO_PKG_VERSION"))),
    ("accept", "*/*"),
    ("accept-encoding", "gzip"),
];

/// Sends requests over a pool of kept-alive connections; clones share the pool.
#[derive(Debug, Clone)]
pub struct HttpClient {
    dialer: Arc<Dialer>,
    pool: Arc<ConnectionPool>,
    pub(super) options: Arc<HttpOptions>,
}

impl HttpClient {
    /// Creates a client with its own connection pool.
    ///
    /// # Errors
    /// [`HttpError::CaFile`], [`HttpError::ClientCert`].
    pub fn new(options: HttpOptions) -> Result<Self> {
        let dialer = Dialer::new(options.routing.clone(), &options.tls)?;
        Ok(Self {
            dialer: dialer.into(),
            pool: Arc::default(),
            options: options.into(),
        })
    }

    /// Checks the identity of these servers; shares the pool.
    #[must_use]
    pub fn with_known_servers(&self, known: KnownServers) -> Self {
        let mut client = self.clone();
        Arc::make_mut(&mut client.options).known = known;
        client
    }

    /// Allows only connections to these servers; shares the pool.
    #[must_use]
    pub fn restrict_hosts(&self, hosts: AllowedHosts) -> Self {
        let options = HttpOptions {
            hosts: Some(hosts.into()),
            ..(*self.options).clone()
        };
        Self {
            options: options.into(),
            ..self.clone()
        }
    }

    /// Sends a request and returns the response, whatever its status.
    ///
    /// Ends at the timeout of the request or client, or when `control` stops.
    ///
    /// # Errors
    /// [`HttpError`].
    pub fn send(&self, request: Request, control: &RunControl) -> Result<Response> {
        recorded(request, control, |request| {
            let mut body = BodyBuffer::default();
            let mut response = self.transfer(request, control, |_| Some(&mut body as &mut dyn Write))?;
            response.body = body.0;
            Ok(response)
        })
    }

    /// Sends a request and writes the final response body to the writer that `sink` returns for the status; `None`
    /// discards it.
    ///
    /// The returned response has an empty body.
    ///
    /// # Errors
    /// [`HttpError`].
    pub fn send_to<'s>(
        &self,
        request: Request,
        control: &RunControl,
        sink: impl FnOnce(u16) -> Option<&'s mut dyn Write>,
    ) -> Result<Response> {
        recorded(request, control, |request| self.transfer(request, control, sink))
    }

    /// Opens a TCP connection to a server by the client's route and within its timeout, and closes it again.
    ///
    /// # Errors
    /// [`HttpError`].
    pub fn try_connect(&self, endpoint: &Endpoint, control: &RunControl) -> Result<()> {
        self.check_host(endpoint)?;
        let request = Request::new("GET", endpoint.url());
        let _current = current_request::enter(self.deadline_for(&request, control)?.describe(&request, endpoint));
        self.dialer.open(endpoint).map(drop)
    }

    /// Sends a request, follows its redirects, and receives the last response.
    fn transfer<'s>(
        &self,
        mut request: Request,
        control: &RunControl,
        sink: impl FnOnce(u16) -> Option<&'s mut dyn Write>,
    ) -> Result<Response> {
        let mut time = self.deadline_for(&request, control)?;
        let mut followed = 0;
        let is_confidential = request.is_confidential();

        // The body of a redirect is read and discarded, so that the connection can be reused.
        let follows_redirects = request.max_redirects > 0;
        let is_followed = |status| follows_redirects && matches!(status, 301 | 302 | 307);
        // The caller's function can be called only once, so it is saved for the response that is not followed.
        let mut final_sink = Some(sink);
        let mut sink = |status| {
            if is_followed(status) {
                None
            } else {
                final_sink.take()?(status)
            }
        };

        let mut client = Cow::Borrowed(self);
        let mut redirected_by = None;
        loop {
            let endpoint = request.server()?;
            self.check_allowed(&request, &endpoint)?;
            if let Some(previous) = &redirected_by {
                check_redirect(previous, &endpoint, is_confidential)?;
                if let Some(on_redirect) = &request.on_redirect {
                    let redirect = on_redirect(&request.url)?;
                    client = Cow::Owned(redirect.client);
                    if !redirect.keeps_credentials {
                        request.auth = None;
                    }
                }
                // Each redirect has its own connect timeout.
                time = time.restarted();
            }

            let response = client.deliver(&request, &endpoint, time, &mut sink)?;
            if !is_followed(response.status) {
                return Ok(response);
            }

            let location = keep_http_version(&endpoint, redirect_target(&request.url, &response)?);
            if followed == request.max_redirects {
                return Err(HttpError::TooManyRedirects {
                    limit: followed,
                    location,
                });
            }
            readdress(&mut request, location, control);
            followed += 1;
            redirected_by = Some(endpoint);
        }
    }

    /// Computes the deadline of a request that begins now. Fails if there is no time left for it.
    fn deadline_for<'c>(&self, request: &Request, control: &'c RunControl) -> Result<RequestDeadline<'c>> {
        let requested = request.timeout.unwrap_or(self.options.timeout);
        let timeout = control.clamp(control.request_timeout(requested)).min(MAX_TIMEOUT);
        if timeout.is_zero() {
            // The deadline may have passed since the caller checked it.
            control.check().map_err(HttpError::Stopped)?;
            return Err(HttpError::NoTimeLeft {
                url: request.url.clone(),
            });
        }

        let start = control.environment().now();
        Ok(RequestDeadline {
            control,
            start,
            end: start + timeout,
        })
    }

    /// Sends a request to one server, which has to show its id first if its address is a learnt one.
    ///
    /// A pooled connection may turn out to be closed. Nothing has been sent then, so the loop starts over with a new
    /// one.
    fn deliver(
        &self,
        request: &Request,
        endpoint: &Endpoint,
        mut time: RequestDeadline<'_>,
        sink: &mut SinkForStatus<'_, '_>,
    ) -> Result<Response> {
        let known = &self.options.known;
        let recipient = request.recipient.clone().or_else(|| known.recipient_at(endpoint));
        let mut connection = self.pool.take(endpoint, time.start);
        let mut has_asked = false;

        loop {
            if let Some(recipient) = &recipient {
                // If the caller asks for the id itself, one response serves both the check and the caller.
                if recipient.is_identity_request(request) {
                    let answer = self.send_identity_request(&mut connection, request.clone(), time)?;
                    self.verify_identity(&mut connection, recipient, &answer, request)?;
                    self.pool.put_back(connection, time.now());
                    return move_body(answer, sink);
                }

                let is_admitted = connection
                    .identity
                    .as_ref()
                    .is_some_and(|shown| known.admits(recipient, shown, request));
                // A server that closes every connection cannot report its id on the connection of the request, so
                // the id from the preceding connection is accepted.
                if !is_admitted && !has_asked {
                    let answer = self.request_identity(request, &mut connection, recipient, time)?;
                    // The user has named this server, so the cause to report is that the credentials are wrong.
                    if answer.status == 401 && known.is_listed_in_file(&recipient.endpoint) {
                        return move_body(answer, sink);
                    }
                    self.verify_identity(&mut connection, recipient, &answer, request)?;
                    has_asked = true;
                    time = time.restarted();
                }
            }

            if let Some(response) = self.exchange(&mut connection, request, time, sink)? {
                self.pool.put_back(connection, time.now());
                return Ok(response);
            }
            connection = PooledConnection::new(endpoint);
        }
    }

    /// Checks that the client may connect to this server.
    pub fn check_host(&self, endpoint: &Endpoint) -> Result<()> {
        // Such a name does not resolve, but a proxy or a mapping may accept any name.
        if let Endpoint::Tcp { host, .. } = endpoint
            && agencysh_model::copy::is_moved_host(host)
        {
            return Err(HttpError::CopiedServer {
                endpoint: endpoint.to_string(),
            });
        }
        if let Some(hosts) = &self.options.hosts
            && !hosts.contains_endpoint(endpoint)
        {
            return Err(HttpError::HostNotAllowed {
                endpoint: endpoint.to_string(),
            });
        }
        Ok(())
    }

    /// Checks that the request may go to this server, with its credentials.
    fn check_allowed(&self, request: &Request, endpoint: &Endpoint) -> Result<()> {
        self.check_host(endpoint)?;
        if !self.may_authenticate_to(endpoint) && request.is_confidential() {
            return Err(HttpError::PlaintextAuth {
                endpoint: endpoint.to_string(),
            });
        }
        if request.auth.is_some() && self.options.known.leaves_prefix(&request.url) {
            return Err(HttpError::BadUrl {
                url: request.url.clone(),
                reason: "`..` would take the credentials out of the endpoint's path".to_owned(),
            });
        }
        Ok(())
    }

    fn may_authenticate_to(&self, endpoint: &Endpoint) -> bool {
        let plaintext = self.options.plaintext_auth.as_ref();
        endpoint.is_tls() || plaintext.is_none_or(|allowed| allowed.iter().any(|known| known.origin() == *endpoint))
    }

    /// Sends a request on one connection, real or simulated, and receives the response. Returns `None`, and sends
    /// nothing, if the connection has ended since its last request.
    pub(super) fn exchange(
        &self,
        connection: &mut PooledConnection,
        request: &Request,
        time: RequestDeadline<'_>,
        sink: &mut SinkForStatus<'_, '_>,
    ) -> Result<Option<Response>> {
        let control = time.control;
        let _current = current_request::enter(time.describe(request, &connection.endpoint));

        let head = head_of(request, &connection.endpoint)?;
        let response = if let Some(simulation) = crate::simulation::network(control) {
            let timeout = current_request::remaining(HttpPhase::Read)?;
            let response = simulation.send(head.map(|()| request.body.clone()), timeout, control)?;
            current_request::record_progress(response.body().first().copied());
            response.map(|body| ureq::Body::builder().data(body))
        } else {
            match connection.send(&self.dialer, head, &request.body) {
                Ok(Some(response)) => response,
                Ok(None) => return Ok(None),
                Err(error) => return Err(error_from_ureq(error, &request.url)),
            }
        };

        for entry in unsupported::from_headers(response.headers()) {
            unsupported::add(control, entry);
        }
        let sink = sink(response.status().as_u16());
        receive(response, request, connection.endpoint.clone(), sink).map(Some)
    }
}

/// The time that a request has.
#[derive(Clone, Copy)]
pub(super) struct RequestDeadline<'a> {
    pub(super) control: &'a RunControl,
    start: Instant,
    end: Instant,
}

impl RequestDeadline<'_> {
    fn now(self) -> Instant {
        self.control.environment().now()
    }

    /// Describes an exchange for the transport.
    fn describe(self, request: &Request, endpoint: &Endpoint) -> CurrentRequest {
        let RequestDeadline { control, start, end } = self;
        let connect_timeout = request.connect_timeout.unwrap_or(MAX_TIMEOUT).min(MAX_TIMEOUT);
        CurrentRequest {
            control: control.clone(),
            endpoint: endpoint.clone(),
            start,
            end,
            connect_end: end.min(start + connect_timeout),
            idle_timeout: request.idle_timeout,
            silence_check: request.silence_check.clone(),
            last_check: start,
            last_progress: start,
            first_byte: None,
        }
    }

    /// The same deadline counted from now, which gives the next exchange a full connect timeout.
    fn restarted(self) -> Self {
        Self {
            start: self.now(),
            ..self
        }
    }
}

/// The request line and the headers.
fn head_of(request: &Request, endpoint: &Endpoint) -> Result<http::Request<()>> {
    let invalid = |reason: http::Error| error_from_ureq(ureq::Error::Http(reason), request.url.as_str());
    let mut builder = http::Request::builder()
        .method(request.method.as_bytes())
        .uri(parse_uri(&with_http_scheme(&request.url))?);
    for (name, value) in &request.headers {
        if !name.eq_ignore_ascii_case("content-length") {
            builder = builder.header(name.as_bytes(), value.as_bytes());
        }
    }

    let mut message = builder.body(()).map_err(invalid)?;
    let headers = message.headers_mut();
    if let Some(auth) = &request.auth {
        let value = HeaderValue::try_from(auth.header_value());
        headers.insert(header::AUTHORIZATION, value.map_err(|error| invalid(error.into()))?);
    }
    for (name, value) in DEFAULT_HEADERS {
        headers.entry(name).or_insert(HeaderValue::from_static(value));
    }
    // The host in the URL only encodes the path of the socket.
    if matches!(endpoint, Endpoint::Unix { .. }) {
        headers
            .entry(header::HOST)
            .or_insert(HeaderValue::from_static("localhost"));
    }
    Ok(message)
}

/// Replaces the scheme `h2` or `h2s`, which only selects the version of the protocol.
fn with_http_scheme(url: &str) -> Cow<'_, str> {
    match url.strip_prefix("h2") {
        Some(rest) => format!("http{rest}").into(),
        None => url.into(),
    }
}

/// Parses a URL; escapes characters that a URI does not allow.
fn parse_uri(url: &str) -> Result<http::Uri> {
    let bad = |reason: String| HttpError::BadUrl {
        url: url.to_owned(),
        reason,
    };

    // `Uri` accepts non-ASCII characters, but would send them unescaped
    if url.is_ascii()
        && let Ok(uri) = http::Uri::try_from(url)
    {
        return Ok(uri);
    }

    let escaped = url::Url::parse(url).map_err(|error| bad(error.to_string()))?;
    http::Uri::try_from(escaped.as_str()).map_err(|error| bad(error.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn characters_that_a_uri_does_not_allow_are_escaped() {
        for (url, sent) in [
            ("http://h/ü.txt", "/%C3%BC.txt"),
            ("http://h/a b/日本?q=é x", "/a%20b/%E6%97%A5%E6%9C%AC?q=%C3%A9%20x"),
            ("http://h/a%20b/../c?x=%C3%BC", "/a%20b/../c?x=%C3%BC"),
        ] {
            let uri = parse_uri(url).unwrap();
            assert_eq!(uri.path_and_query().unwrap().as_str(), sent, "{url}");
        }
    }
}
