//! Sends requests: timeouts, redirects, bodies, errors.

use std::borrow::Cow;
use std::io::{Read, Write};
use std::sync::Arc;
use std::time::Duration;

use agencysh_logging::LogLevel;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use ureq::Agent;
use ureq::config::Config;
use ureq::http::{self, HeaderValue, header};
use ureq::unversioned::transport::Connector;

use super::current_request::CurrentRequest;
use super::record::{logged_url, recorded};
use super::{
    AllowedHosts, Auth, Endpoint, HttpError, HttpOptions, HttpPhase, LazyResolver, PollingConnector, Request, Response,
    Result, current_request, http2, tls,
};
use crate::{log, unsupported};
use agencysh_control::RunControl;
use agencysh_logging::secrets;

/// Longer timeouts could exceed the range of `Instant`.
const MAX_TIMEOUT: Duration = Duration::from_secs(365 * 24 * 3600);

/// The headers that a request has unless its caller sets them, in both versions of the protocol.
const DEFAULT_HEADERS: [(&str, &str); 3] = [
    ("user-agent", concat!("agencysh/", env!("CARGO_PKG_VERSION"))),
    ("accept", "*/*"),
    ("accept-encoding", "gzip"),
];

/// Idle connections are closed after this time.
const MAX_IDLE_TIME: Duration = Duration::from_secs(30);
/// Maximum number of idle connections in the pool.
const MAX_IDLE_CONNECTIONS: usize = 64;
/// Maximum number of idle connections to one server.
const MAX_IDLE_CONNECTIONS_PER_HOST: usize = 16;
/// Size of the buffer that copies response bodies.
const CHUNK_BYTES: usize = 8 * 1024;

/// Sends requests over a pool of kept-alive connections; clones share the pool.
#[derive(Debug, Clone)]
pub struct HttpClient {
    agent: Agent,
    http2: Arc<http2::Pool>,
    options: Arc<HttpOptions>,
}

impl HttpClient {
    /// Creates a client with its own connection pool.
    ///
    /// # Errors
    /// [`HttpError::CaFile`], [`HttpError::ClientCert`].
    pub fn new(options: HttpOptions) -> Result<Self> {
        let config = Config::builder()
            .http_status_as_error(false)
            // `transfer` follows redirects itself, so that it can check each target
            .max_redirects(0)
            .max_redirects_will_error(false)
            .proxy(None)
            .max_idle_age(MAX_IDLE_TIME)
            .max_idle_connections(MAX_IDLE_CONNECTIONS)
            .max_idle_connections_per_host(MAX_IDLE_CONNECTIONS_PER_HOST)
            .build();
        let tls = options.tls.client_config()?;
        let http2 = http2::Pool::new(tls.clone(), MAX_IDLE_CONNECTIONS).into();
        let tls = tls::TlsConnector(tls.into());
        let agent = Agent::with_parts(config, PollingConnector.chain(tls), LazyResolver);
        Ok(Self {
            agent,
            http2,
            options: options.into(),
        })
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
            let mut body = Vec::new();
            let mut response = self.transfer(request, control, |_| Some(&mut body as &mut dyn Write))?;
            response.body = body;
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

    /// Sends a request, follows its redirects, and receives the last response.
    fn transfer<'s>(
        &self,
        mut request: Request,
        control: &RunControl,
        sink: impl FnOnce(u16) -> Option<&'s mut dyn Write>,
    ) -> Result<Response> {
        let timeout = control
            .clamp(control.request_timeout(request.timeout.unwrap_or(self.options.timeout)))
            .min(MAX_TIMEOUT);
        if timeout.is_zero() {
            // The deadline may have passed since the caller checked it.
            control.check().map_err(HttpError::Stopped)?;
            return Err(HttpError::NoTimeLeft { url: request.url });
        }

        let mut start = control.environment().now();
        let end = start + timeout;
        let mut followed = 0;
        let is_confidential = request.is_confidential();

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
                if let Some(anonymous) = client.withdraw_credentials(&mut request)? {
                    client = Cow::Owned(anonymous);
                }
            }

            let connect_timeout = request.connect_timeout.unwrap_or(timeout).min(timeout);
            let _current = current_request::enter(CurrentRequest {
                control: control.clone(),
                endpoint: endpoint.clone(),
                start,
                end,
                connect_end: end.min(start + connect_timeout),
                first_byte: None,
            });

            let response = client.exchange(&request, &endpoint, control)?;
            unsupported::from_headers(response.headers()).for_each(|entry| unsupported::add(control, entry));
            let status = response.status().as_u16();
            if !matches!(status, 301 | 302 | 307) || request.max_redirects == 0 {
                return receive(response, &request, endpoint, sink(status));
            }

            let mut location = redirect_target(&request.url, response.headers())?;
            if endpoint.is_http2() && endpoint.serves(&location) && location.starts_with("http") {
                location.replace_range(.."http".len(), "h2");
            }
            // The body is read to its end, so that the connection can be reused.
            receive(response, &request, endpoint.clone(), None)?;
            if followed == request.max_redirects {
                return Err(HttpError::TooManyRedirects {
                    limit: followed,
                    location,
                });
            }

            log::http(control, LogLevel::Debug, || {
                format!("{} redirects to {}", logged_url(&request.url), logged_url(&location))
            });
            followed += 1;
            // Each redirect has its own connect timeout.
            start = control.environment().now();
            redirected_by = Some(endpoint);
            request.url = location;

            // The caller's headers were meant for the first server; only the type of a body is kept.
            request
                .headers
                .retain(|(name, _)| name.eq_ignore_ascii_case("content-type") && !request.body.is_empty());
        }
    }

    /// Removes the credentials of a request that a redirect has led out of their scope. If this client would present
    /// a certificate there, returns one that does not.
    fn withdraw_credentials(&self, request: &mut Request) -> Result<Option<Self>> {
        let has_certificate = self.options.tls.client_cert.is_some() || self.options.tls.client_key.is_some();
        let has_credentials = has_certificate || request.auth.is_some();
        if !has_credentials
            || request
                .credential_scope
                .as_ref()
                .is_none_or(|allows| allows(&request.url))
        {
            return Ok(None);
        }

        request.auth = None;
        let mut options = (*self.options).clone();
        options.tls = options.tls.without_client_cert();
        has_certificate.then(|| Self::new(options)).transpose()
    }

    /// Checks that the request may go to this server, with its credentials.
    fn check_allowed(&self, request: &Request, endpoint: &Endpoint) -> Result<()> {
        if let Some(hosts) = &self.options.hosts
            && !hosts.contains_endpoint(endpoint)
        {
            return Err(HttpError::HostNotAllowed {
                endpoint: endpoint.to_string(),
            });
        }

        if request.auth.is_some() && !self.may_authenticate_to(endpoint) {
            return Err(HttpError::PlaintextAuth {
                endpoint: endpoint.to_string(),
            });
        }
        Ok(())
    }

    fn may_authenticate_to(&self, endpoint: &Endpoint) -> bool {
        let plaintext = self.options.plaintext_auth.as_ref();
        endpoint.is_tls() || plaintext.is_none_or(|allowed| allowed.iter().any(|known| known.origin() == *endpoint))
    }

    /// Sends a request to one server, real or simulated; the body of the response is not read yet.
    fn exchange(
        &self,
        request: &Request,
        endpoint: &Endpoint,
        control: &RunControl,
    ) -> Result<http::Response<ureq::Body>> {
        let invalid = |reason: http::Error| translate(ureq::Error::Http(reason), request.url.as_str());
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
            let value = HeaderValue::try_from(authorization(auth));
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

        if let Some(simulation) = crate::simulation::network(control) {
            let timeout = current_request::remaining(HttpPhase::Read)?;
            let response = simulation.send(message.map(|()| request.body.clone()), timeout, control)?;
            return Ok(response.map(|body| ureq::Body::builder().data(body)));
        }

        let needs_body = matches!(request.method.as_str(), "POST" | "PUT" | "PATCH");
        let result = if endpoint.is_http2() {
            self.http2.send(endpoint, message.map(|()| request.body.clone()))
        } else if request.body.is_empty() && !needs_body {
            self.agent.run(message)
        } else {
            self.agent.run(message.map(|()| request.body.as_slice()))
        };
        result.map_err(|error| translate(error, &request.url))
    }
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
    let (url, limit) = (request.url.clone(), request.max_body_bytes);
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
    let mut decoded = decoder(encoding, &mut raw).map_err(|error| translate(error.into(), &url))?;
    copy(&mut decoded, sink.unwrap_or(&mut std::io::sink()), limit, &url)?;

    // A decoder stops at the end of its data, where it has not yet seen whether the body ends as it should.
    drop(decoded);
    std::io::copy(&mut raw, &mut std::io::sink()).map_err(|error| translate(error.into(), &url))?;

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

/// The length of the body according to the headers; `None` if only its end will tell (RFC 9112 §6.3).
fn announced_length(method: &str, response: &http::response::Parts) -> Option<u64> {
    // These responses have the headers of a body that is not sent.
    if method == "HEAD" || matches!(response.status.as_u16(), 204 | 304) {
        return Some(0);
    }
    if response.headers.contains_key(header::TRANSFER_ENCODING) {
        return None;
    }
    response
        .headers
        .get(header::CONTENT_LENGTH)?
        .to_str()
        .ok()?
        .parse()
        .ok()
}

/// Fails if a body ends before its announced length.
struct CompleteBody<R> {
    body: R,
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

/// Copies a body in chunks.
fn copy(reader: &mut dyn Read, sink: &mut dyn Write, limit: u64, url: &str) -> Result<()> {
    let mut remaining = limit;
    let mut buffer = [0; CHUNK_BYTES];
    loop {
        let amount = match reader.read(&mut buffer) {
            Ok(0) => return Ok(()),
            Ok(amount) => amount,
            Err(error) if error.kind() == std::io::ErrorKind::Interrupted => continue,
            Err(error) => return Err(translate(error.into(), url)),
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

fn authorization(auth: &Auth) -> String {
    let (scheme, credential) = match auth {
        Auth::Bearer(token) => ("bearer", token.clone()),
        Auth::Basic { username, password } => {
            secrets::register(password);
            ("Basic", BASE64_STANDARD.encode(format!("{username}:{password}")))
        }
    };

    // A server may quote the header in its response.
    secrets::register(&credential);
    format!("{scheme} {credential}")
}

/// Replaces the scheme `h2` or `h2s`, which only selects the version of the protocol.
fn with_http_scheme(url: &str) -> Cow<'_, str> {
    url.strip_prefix("h2")
        .map_or(url.into(), |rest| format!("http{rest}").into())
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
fn redirect_target(url: &str, headers: &http::HeaderMap) -> Result<String> {
    let bad = || HttpError::BadRedirect { url: url.to_owned() };
    let location = headers
        .get(header::LOCATION)
        .and_then(|value| value.to_str().ok())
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
fn translate(error: ureq::Error, url: &str) -> HttpError {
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
        ureq::Error::Io(source) => translate_io(source, endpoint),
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

fn translate_io(source: std::io::Error, endpoint: String) -> HttpError {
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
