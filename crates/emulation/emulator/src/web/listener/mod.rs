//! The HTTP listener of a server and its connections.
//!
//! `run` is the entry point. For a socket, `accept` starts a task for each connection, which does the TLS handshake if
//! needed and lets hyper `serve` it, within `connection_limits` and `timeouts`. In a simulation there are no
//! connections, and `receive` starts a task for each request. Both ways lead through `deliver`, which can inject
//! faults, to `respond`, which calls the handler of the server.

mod connection_limits;
mod timeouts;

use std::io;
use std::os::fd::AsRawFd;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use agencysh_client::http::to_url;
use axum::body::{Body, Bytes};
use axum::http::request::Parts;
use axum::http::{HeaderValue, Method, Request, Version, header};
use axum::response::Response;
use hyper::body::{Body as _, Incoming};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::server::conn::auto;
use nix::sys::socket::{Shutdown, shutdown};
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::service::ASYNC_HEADER;
use super::statistics::ServerStatistics;
use super::{ApiError, BoxFuture, ServerCertificate, ServerLimits, TlsHandshakes, response};
use crate::environment::{Delivery, Executor, deliver};
use crate::tasks::BackgroundTasks;
use connection_limits::ConnectionLimiter;
use timeouts::{ClientStream, LimitedBody, TimeoutStream};

pub(crate) use connection_limits::TrackedConnection;
pub(crate) use timeouts::BodyError;

/// Time for responses in progress at shutdown.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_millis(1500);

/// Delay after a failed `accept`.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(20);

/// Concurrent requests on one HTTP/2 connection.
const MAX_HTTP2_STREAMS: u32 = 200;

/// Interval of HTTP/2 pings to idle clients.
const PING_INTERVAL: Duration = Duration::from_secs(30);
const PING_TIMEOUT: Duration = Duration::from_secs(20);

/// Minimum age at which connections of unauthenticated clients are closed to make room for new ones.
const UNAUTHENTICATED_TIMEOUT: Duration = Duration::from_secs(1);

/// Longer HTTP/1 request headers get a 431.
const MAX_HEAD_BYTES: usize = 64 << 10;

/// Handles all requests of a listener.
pub(crate) type RequestHandler = Box<dyn Fn(Request<Body>) -> BoxFuture<'static, Response> + Send + Sync>;

/// Creates a [`RequestHandler`] that calls `respond` with `server`.
pub(crate) fn handler<S: Send + Sync + 'static, F: Future<Output = Response> + Send + 'static>(
    server: &Arc<S>,
    respond: fn(Arc<S>, Request<Body>) -> F,
) -> RequestHandler {
    let server = Arc::clone(server);
    Box::new(move |request| Box::pin(respond(Arc::clone(&server), request)))
}

pub(crate) struct ListenerConfig {
    pub(crate) handler: RequestHandler,
    /// Returns whether a request comes from another agent.
    pub(crate) is_peer: Arc<dyn Fn(&Parts) -> bool + Send + Sync>,
    pub(crate) limits: ServerLimits,
    pub(crate) statistics: Arc<ServerStatistics>,
    /// Enables TLS, which clients have to use then.
    pub(crate) certificate: Option<ServerCertificate>,
}

/// The source of a server's requests.
#[derive(Debug)]
pub enum Listener {
    /// A socket.
    Tcp(TcpListener),
    /// A port of a simulation, whose requests have no connection.
    Simulated(mpsc::Receiver<Delivery>),
}

impl From<TcpListener> for Listener {
    fn from(listener: TcpListener) -> Self {
        Self::Tcp(listener)
    }
}

impl Listener {
    /// The base URL. If there is no socket, it is derived from the advertised `endpoint`.
    pub(crate) fn url(&self, endpoint: &str, has_tls: bool) -> io::Result<String> {
        let scheme = if has_tls { "https" } else { "http" };
        match self {
            Self::Tcp(listener) => Ok(format!("{scheme}://{}", listener.local_addr()?)),
            Self::Simulated(_) => Ok(to_url(endpoint)),
        }
    }
}

/// Stops listening when dropped, even if a forked child has a copy of the socket.
struct OwnedListener(TcpListener);

impl Drop for OwnedListener {
    fn drop(&mut self) {
        // Some systems refuse this for a listening socket; it is closed next in any case.
        let _ = shutdown(self.0.as_raw_fd(), Shutdown::Both);
    }
}

/// Serves `listener` until the shutdown, then ends all connections.
pub(crate) async fn run(listener: Listener, config: ListenerConfig, shutdown: CancellationToken) {
    let connections = BackgroundTasks {
        shutdown,
        ..BackgroundTasks::default()
    };
    match listener {
        Listener::Tcp(listener) => accept(&OwnedListener(listener).0, config, &connections).await,
        Listener::Simulated(requests) => receive(requests, config, &connections).await,
    }
    connections.join_or_abort(SHUTDOWN_TIMEOUT).await;
}

/// Serves the requests of a simulation until the shutdown.
async fn receive(mut requests: mpsc::Receiver<Delivery>, config: ListenerConfig, tasks: &BackgroundTasks) {
    let config = Arc::new(config);
    while let Some(Some((request, client))) = tasks.shutdown.run_until_cancelled(requests.recv()).await {
        let config = Arc::clone(&config);
        tasks.spawn_graceful(async move {
            let method = request.method().clone();
            let target = request.uri().clone();
            let request = request.map(Body::from);
            // This future is large, and `deliver` would hold a second copy if it took the future by value.
            let responding = pin!(respond(&config, request, |request| (config.handler)(request)));
            let Some(response) = deliver(method, target, responding).await else {
                return;
            };
            let (head, body) = response.into_parts();
            if let Ok(body) = axum::body::to_bytes(body, usize::MAX).await {
                // The client may have given up.
                let _ = client.send(Response::<Bytes>::from_parts(head, body));
            }
        });
    }
}

/// Serves `listener` until the shutdown.
pub(crate) async fn accept(listener: &TcpListener, config: ListenerConfig, connections: &BackgroundTasks) {
    let limiter = ConnectionLimiter::new(config.limits.clone(), connections.shutdown.clone());
    let mut handshakes = config.certificate.as_ref().map(TlsHandshakes::new);
    let config = Arc::new(config);

    loop {
        let accepted = tokio::select! {
            biased;
            () = connections.shutdown.cancelled() => return,
            accepted = listener.accept() => accepted,
        };
        let (stream, _address) = match accepted {
            Ok(accepted) => accepted,
            Err(error) => {
                // The process is most likely out of file descriptors.
                log_warn!("connection not accepted error={error}");
                agencysh_os::open_files::note_error(&error);
                limiter.free_file_descriptor();
                tokio::time::sleep(ACCEPT_RETRY_DELAY).await;
                continue;
            }
        };
        if let Err(error) = stream.set_nodelay(true) {
            log_debug!("connection lost before its first request error={error}");
            continue;
        }

        let connection = limiter.accept();
        let config = config.clone();
        if let Some(handshakes) = &mut handshakes {
            connections.spawn_graceful(serve_tls(handshakes.start(stream), connection, config));
        } else {
            connections.spawn_graceful(serve(stream, connection, config));
        }
    }
}

/// Waits for the TLS handshake and then serves the connection, unless it has to be closed first.
async fn serve_tls<S: ClientStream, E: std::error::Error + 'static>(
    handshake: impl Future<Output = Result<S, E>>,
    connection: Arc<TrackedConnection>,
    config: Arc<ListenerConfig>,
) {
    let outcome = tokio::select! {
        biased;
        outcome = handshake => outcome,
        () = connection.closing.cancelled() => return,
    };
    match outcome {
        Ok(stream) => serve(stream, connection, config).await,
        Err(error) => {
            let error: &dyn std::error::Error = &error;
            log_debug!("connection ended before its first request error={error:?}");
        }
    }
}

/// HTTP/1.1, and HTTP/2 for clients that begin with its preface. As with `arangod`, header names are in
/// title case and there is no `Date`. A client may close its side or disconnect after its request, which
/// is completed anyway.
fn http_protocol() -> auto::Builder<Executor> {
    let mut protocol = auto::Builder::new(Executor);
    protocol
        .http1()
        .timer(TokioTimer::new())
        // `TimeoutStream` limits the time for the headers
        .header_read_timeout(None)
        .max_buf_size(MAX_HEAD_BYTES)
        .half_close(true)
        .title_case_headers(true)
        .auto_date_header(false);
    protocol
        .http2()
        .timer(TokioTimer::new())
        .max_concurrent_streams(MAX_HTTP2_STREAMS)
        .keep_alive_interval(PING_INTERVAL)
        .keep_alive_timeout(PING_TIMEOUT)
        .auto_date_header(false);
    protocol
}

/// Serves the requests of one connection until it ends or has to be closed.
async fn serve(stream: impl ClientStream, connection: Arc<TrackedConnection>, config: Arc<ListenerConfig>) {
    let _open = config.statistics.open_connection();
    let transport = TokioIo::new(TimeoutStream::new(stream, connection.clone(), &config.limits));
    let protocol = http_protocol();

    let stall_timeout = config.limits.stall_timeout;
    let tracked = connection.clone();
    let service = hyper::service::service_fn(move |request: hyper::Request<hyper::body::Incoming>| {
        let config = config.clone();
        let connection = tracked.clone();
        async move {
            let method = request.method().clone();
            let target = request.uri().clone();
            let response = deliver(method, target, respond_on_connection(&config, &connection, request)).await;
            response.ok_or_else(|| io::Error::other("the response is lost by an injected fault"))
        }
    });

    let http = protocol.serve_connection(transport, service);
    tokio::pin!(http);
    let result = tokio::select! {
        biased;
        result = http.as_mut() => result,
        () = connection.closing.cancelled() => {
            // The connection ends at once if it is idle, and otherwise after the active requests.
            let timeout = if connection.is_authenticated() {
                stall_timeout
            } else {
                UNAUTHENTICATED_TIMEOUT
            };
            http.as_mut().graceful_shutdown();
            match tokio::time::timeout(timeout, http.as_mut()).await {
                Ok(result) => result,
                Err(_) => return,
            }
        }
    };
    if let Err(error) = result {
        log_debug!("connection ended error={error}");
    }
}

/// Handles a request within the limits for connections and bodies.
async fn respond_on_connection(
    config: &ListenerConfig,
    connection: &Arc<TrackedConnection>,
    request: Request<Incoming>,
) -> Response {
    let (mut head, body) = request.into_parts();
    let version = head.version;
    let active = connection.begin_request(|| (config.is_peer)(&head));
    head.extensions.insert(connection.clone());
    let body = Body::new(LimitedBody::new(body, connection, &config.limits));

    let handle = |request| -> BoxFuture<'static, Response> {
        if active.is_rejected {
            return Box::pin(std::future::ready(response::reject(request, ApiError::TooManyClients)));
        }
        (config.handler)(request)
    };
    let mut response = respond(config, Request::from_parts(head, body), handle).await;

    // The rest of the body would be mistaken for the next request.
    if version < Version::HTTP_2 && connection.has_unread_body() {
        response
            .headers_mut()
            .insert(header::CONNECTION, HeaderValue::from_static("close"));
    }
    response
}

/// Counts a request, and adapts the response of `handle` to its method.
async fn respond(
    config: &ListenerConfig,
    request: Request<Body>,
    handle: impl FnOnce(Request<Body>) -> BoxFuture<'static, Response>,
) -> Response {
    let begin = Instant::now();
    let method = request.method().clone();
    let is_async = request.headers().contains_key(&ASYNC_HEADER);
    let mut response = handle(request).await;

    if method == Method::CONNECT && response.status().is_success() {
        // HTTP allows neither a body nor a `Content-Length` here.
        *response.body_mut() = Body::empty();
    } else if let Some(length) = response.body().size_hint().exact() {
        // hyper omits this for HEAD, and for empty bodies in HTTP/2.
        response.headers_mut().insert(header::CONTENT_LENGTH, length.into());
    }
    if method == Method::HEAD {
        *response.body_mut() = Body::empty();
    }

    config.statistics.record_request(&method, is_async, begin.elapsed());
    response
}
