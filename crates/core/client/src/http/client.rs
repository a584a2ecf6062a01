//! Sends requests: timeouts, redirects, bodies, errors.
//!
//! A request passes through four layers. `transfer` follows redirects and checks that each target is allowed. `deliver`
//! takes a connection from the pool and, where required, has the server show its id first. `exchange` sends the request
//! on that connection. `receive` decompresses the body into a *sink*, a writer that the caller chooses once the status
//! is known.

use std::borrow::Cow;
use std::io::{Read, Write};
use std::sync::Arc;
use std::time::{Duration, Instant};

use agencysh_control::RunControl;
use agencysh_logging::LogLevel;
use ureq::http::{self, HeaderValue, header};

use super::connect::Dialer;
use super::current_request::CurrentRequest;
use super::identity::ShownIdentity;
use super::pool::{ConnectionPool, PooledConnection};
use super::record::{logged_url, recorded};
use super::{
    AllowedHosts, Endpoint, HttpError, HttpOptions, HttpPhase, KnownServers, Recipient, Request, Response, Result,
    current_request, tls,
};
use crate::{log, unsupported};

/// Longer timeouts could exceed the range of `Instant`.
const MAX_TIMEOUT: Duration = Duration::from_secs(365 * 24 * 3600);

/// The headers that a request has unless its caller sets them, in both versions of the protocol.
const DEFAULT_HEADERS: [(&str, &str); 3] = [
    ("user-agent", concat!("agencysh/", env!("CARGO_PKG_VERSION"))),
    ("accept", "*/*"),
    ("accept-encoding", "gzip"),
];

/// Maximum size of the response in which a server shows its id.
const MAX_IDENTITY_BYTES: u64 = 16 << 20;
/// Size of the buffer that copies response bodies.
const CHUNK_BYTES: usize = 8 * 1024;

/// Sends requests over a pool of kept-alive connections; clones share the pool.
#[derive(Debug, Clone)]
pub struct HttpClient {
    dialer: Arc<Dialer>,
    pool: Arc<ConnectionPool>,
    options: Arc<HttpOptions>,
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
            let (endpoint, _) = Endpoint::split_url(&request.url).map_err(|error| HttpError::BadUrl {
                url: request.url.clone(),
                reason: error.to_string(),
            })?;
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

    /// Asks a server for its id with the credentials of `request`. If that has none, as a login does, or if they are
    /// rejected, as a test may intend, asks with the target's credentials.
    fn request_identity(
        &self,
        request: &Request,
        connection: &mut PooledConnection,
        recipient: &Recipient,
        time: RequestDeadline<'_>,
    ) -> Result<Response> {
        let mut ask = |id_request: Request| {
            let answer = recorded(id_request, time.control, |id_request| {
                self.send_identity_request(connection, id_request, time)
            });
            answer.map_err(|error| match error {
                HttpError::Stopped(_) => error,
                _ if error.may_have_arrived() => HttpError::Unanswered(Box::new(error)),
                _ => error,
            })
        };

        let mut id_request = Request::new("GET", recipient.identity_url());
        id_request.connect_timeout = request.connect_timeout;
        id_request.idle_timeout = request.idle_timeout;
        id_request.silence_check.clone_from(&request.silence_check);
        let target_auth = self.options.known.credentials(&recipient.endpoint, &self.options.tls);

        if request.auth.is_some() || request.has_header("authorization") {
            let mut own = id_request.clone().auth(request.auth.clone());
            own.headers.clone_from(&request.headers);
            own.headers
                .retain(|(name, _)| name.eq_ignore_ascii_case("authorization"));

            let answer = ask(own)?;
            let has_alternative = target_auth.is_some() && target_auth != request.auth;
            if !matches!(answer.status, 401 | 403) || !has_alternative {
                return Ok(answer);
            }
        }
        ask(id_request.auth(target_auth))
    }

    /// Sends the request for a server's id. Replaces the connection if it has ended.
    fn send_identity_request(
        &self,
        connection: &mut PooledConnection,
        mut id_request: Request,
        time: RequestDeadline<'_>,
    ) -> Result<Response> {
        id_request.max_body_bytes = id_request.max_body_bytes.min(MAX_IDENTITY_BYTES);
        loop {
            let mut body = Vec::new();
            let mut sink = Some(&mut body as &mut dyn Write);
            if let Some(answer) = self.exchange(connection, &id_request, time, &mut |_| sink.take())? {
                return Ok(Response { body, ..answer });
            }
            *connection = PooledConnection::new(&connection.endpoint);
        }
    }

    /// Fails unless the server that has given this answer may get the request. The connection keeps the answer.
    fn verify_identity(
        &self,
        connection: &mut PooledConnection,
        recipient: &Recipient,
        answer: &Response,
        request: &Request,
    ) -> Result<()> {
        let shown = ShownIdentity::new(recipient, answer);
        self.options.known.verify_identity(recipient, &shown, answer, request)?;
        connection.identity = if shown.is_lasting() { Some(shown) } else { None };
        Ok(())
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
    fn exchange(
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

/// Returns the writer for the body of a response with this status; `None` discards it.
type SinkForStatus<'f, 's> = dyn FnMut(u16) -> Option<&'s mut dyn Write> + 'f;

/// The time that a request has.
#[derive(Clone, Copy)]
struct RequestDeadline<'a> {
    control: &'a RunControl,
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

/// A sink in memory. Where a `Vec` would abort the process for lack of memory, it returns an error.
#[derive(Default)]
struct BodyBuffer(Vec<u8>);

impl Write for BodyBuffer {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.try_reserve(bytes.len())?;
        self.0.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

/// Moves the body of a response to its sink.
fn move_body(mut response: Response, sink: &mut SinkForStatus<'_, '_>) -> Result<Response> {
    let body = std::mem::take(&mut response.body);
    if let Some(sink) = sink(response.status) {
        sink.write_all(&body).map_err(|source| HttpError::Sink {
            endpoint: response.endpoint.to_string(),
            source,
        })?;
    }
    Ok(response)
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

/// Gives `location` the scheme `h2` or `h2s` if it stays on a server that was reached by HTTP/2.
fn keep_http_version(from: &Endpoint, mut location: String) -> String {
    if from.is_http2() && from.serves(&location) && location.starts_with("http") {
        location.replace_range(.."http".len(), "h2");
    }
    location
}

/// Points a request at the target of a redirect, and logs that.
fn readdress(request: &mut Request, location: String, control: &RunControl) {
    log::http(control, LogLevel::Debug, || {
        format!("{} redirects to {}", logged_url(&request.url), logged_url(&location))
    });
    request.recipient = None;
    request.url = location;

    // The caller's headers were meant for the first server; only the type of a body is kept.
    let has_body = !request.body.is_empty();
    request
        .headers
        .retain(|(name, _)| has_body && name.eq_ignore_ascii_case("content-type"));
}

/// Checks whether a redirect may be followed.
///
/// # Errors
/// [`HttpError::PlaintextAuth`] if a confidential request is redirected from TLS to plain HTTP.
/// [`HttpError::BadRedirect`] if the target is another Unix socket, because a server must not choose one.
fn check_redirect(from: &Endpoint, to: &Endpoint, is_confidential: bool) -> Result<()> {
    if is_confidential && from.is_tls() && !to.is_tls() {
        return Err(HttpError::PlaintextAuth {
            endpoint: to.to_string(),
        });
    }
    if matches!(to, Endpoint::Unix { .. }) && from != to {
        return Err(HttpError::BadRedirect { url: from.url() });
    }
    Ok(())
}

/// Receives a response and writes its decompressed body to `sink`. Both versions of the protocol end here.
fn receive(
    response: http::Response<ureq::Body>,
    request: &Request,
    endpoint: Endpoint,
    sink: Option<&mut dyn Write>,
) -> Result<Response> {
    let url = request.url.clone();
    let limit = request.max_body_bytes;
    let (parts, mut body) = response.into_parts();
    let length = announced_length(&request.method, &parts);
    if length.is_some_and(|length| length > limit) {
        return Err(HttpError::TooLarge {
            endpoint: current_request::endpoint_name(),
            limit,
        });
    }

    let mut raw = CompleteBody {
        body: body.with_config().limit(limit).reader(),
        missing: length.unwrap_or(0),
    };
    let encoding = parts.headers.get(header::CONTENT_ENCODING).map(HeaderValue::as_bytes);
    let mut decoded = decoder(encoding, &mut raw).map_err(|error| error_from_ureq(error.into(), &url))?;
    copy_body(&mut decoded, sink.unwrap_or(&mut std::io::sink()), limit, &url)?;

    // A decoder stops at the end of its data, where it has not yet seen whether the body ends as it should.
    drop(decoded);
    std::io::copy(&mut raw, &mut std::io::sink()).map_err(|error| error_from_ureq(error.into(), &url))?;

    let headers = parts
        .headers
        .iter()
        .map(|(name, value)| (name.to_string(), String::from_utf8_lossy(value.as_bytes()).into_owned()))
        .collect();
    Ok(Response {
        status: parts.status.as_u16(),
        message: parts.status.canonical_reason().unwrap_or_default().to_owned(),
        headers,
        body: Vec::new(),
        url,
        endpoint,
    })
}

/// The length of the body according to the headers; `None` if they do not announce one (RFC 9112 §6.3).
fn announced_length(method: &str, response: &http::response::Parts) -> Option<u64> {
    // These responses have the headers of a body that is not sent.
    if method == "HEAD" || matches!(response.status.as_u16(), 204 | 304) {
        return Some(0);
    }
    if response.headers.contains_key(header::TRANSFER_ENCODING) {
        return None;
    }
    let length = response.headers.get(header::CONTENT_LENGTH)?;
    length.to_str().ok()?.parse().ok()
}

/// Fails if a body ends before its announced length.
struct CompleteBody<R> {
    body: R,
    /// The announced bytes that have not been read yet; 0 if no length was announced.
    missing: u64,
}

impl<R: Read> Read for CompleteBody<R> {
    fn read(&mut self, buffer: &mut [u8]) -> std::io::Result<usize> {
        let amount = self.body.read(buffer)?;
        if amount == 0 && self.missing > 0 && !buffer.is_empty() {
            return Err(std::io::ErrorKind::UnexpectedEof.into());
        }
        self.missing = self.missing.saturating_sub(amount as u64);
        Ok(amount)
    }
}

/// Copies a decompressed body to `sink`. Fails once it exceeds `limit` bytes, or the request's time is up.
fn copy_body(reader: &mut dyn Read, sink: &mut dyn Write, limit: u64, url: &str) -> Result<()> {
    let mut remaining = limit;
    let mut buffer = [0; CHUNK_BYTES];
    loop {
        let amount = match reader.read(&mut buffer) {
            Ok(0) => return Ok(()),
            Ok(amount) => amount,
            Err(error) if error.kind() == std::io::ErrorKind::Interrupted => continue,
            Err(error) => return Err(error_from_ureq(error.into(), url)),
        };

        // A small compressed body can expand to a large one.
        remaining = remaining
            .checked_sub(amount as u64)
            .ok_or_else(|| HttpError::TooLarge {
                endpoint: current_request::endpoint_name(),
                limit,
            })?;
        sink.write_all(&buffer[..amount]).map_err(|source| HttpError::Sink {
            endpoint: current_request::endpoint_name(),
            source,
        })?;

        // Decompression can go on without a read from the socket, which would check the `RunControl`.
        current_request::remaining(HttpPhase::Read)?;
    }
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

/// The absolute URL in a `Location` header.
fn redirect_target(url: &str, response: &Response) -> Result<String> {
    let bad = || HttpError::BadRedirect { url: url.to_owned() };
    let location = response
        .header("location")
        .filter(|value| value.is_ascii())
        .ok_or_else(bad)?;
    let target = url::Url::parse(url)
        .and_then(|base| base.join(location))
        .map_err(|_| bad())?;
    if !matches!(target.scheme(), "http" | "https" | "h2" | "h2s") || !target.has_host() {
        return Err(bad());
    }
    Ok(target.into())
}

/// Decodes `gzip`, or `deflate`: with a zlib header, as in the standard, or without, as some servers send it.
/// An empty body, and one in any other encoding, stays as it is.
fn decoder<'r>(encoding: Option<&[u8]>, mut compressed: impl Read + 'r) -> std::io::Result<Box<dyn Read + 'r>> {
    let Some(encoding @ (b"deflate" | b"gzip")) = encoding else {
        return Ok(Box::new(compressed));
    };

    let mut head = Vec::with_capacity(2);
    compressed.by_ref().take(2).read_to_end(&mut head)?;

    // RFC 1950: compression method 8, and the two bytes together are a multiple of 31
    let has_zlib_header = matches!(head[..], [method, flags]
        if method & 0x0f == 8 && u16::from_be_bytes([method, flags]).is_multiple_of(31));

    let whole = std::io::Cursor::new(head.clone()).chain(compressed);
    if head.is_empty() {
        Ok(Box::new(whole))
    } else if encoding == b"gzip" {
        Ok(Box::new(flate2::read::MultiGzDecoder::new(whole)))
    } else if has_zlib_header {
        Ok(Box::new(flate2::read::ZlibDecoder::new(whole)))
    } else {
        Ok(Box::new(flate2::read::DeflateDecoder::new(whole)))
    }
}

/// Converts an error of ureq.
fn error_from_ureq(error: ureq::Error, url: &str) -> HttpError {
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
