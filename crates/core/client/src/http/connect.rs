//! Resolves host names and connects, giving up when the request times out or is stopped.
//!
//! No wait here may block for long, or Ctrl-C would go unnoticed. TCP connects are therefore non-blocking and polled.
//! Calls that cannot be polled, such as the resolver, run on a thread that can be abandoned.

use std::io::{self, Error, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpStream, ToSocketAddrs};
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::sync::Arc;
use std::time::{Duration, Instant};

use agencysh_os::detached::run_detached;
use agencysh_os::{POLL_INTERVAL, fiber};
use nix::errno::Errno;
use nix::poll::{PollFd, PollFlags};
use rustls::ClientConfig;
use socket2::{Domain, Socket, Type};
use ureq::unversioned::transport::Transport;

use super::proxy::TunnelError;
use super::transport::adapter;
use super::{
    Endpoint, HttpError, HttpPhase, PollingTransport, Proxy, Result, Routing, TlsOptions, UreqResult, current_request,
    tls, to_ureq_error,
};

/// How long an address of a name may be silent before the next one is tried as well (RFC 8305 §5).
const CONNECTION_ATTEMPT_DELAY: Duration = Duration::from_millis(250);

/// Opens connections with the settings of a client.
#[derive(Debug)]
pub(super) struct Dialer {
    pub(super) routing: Routing,
    tls: Arc<ClientConfig>,
    /// Replaces `tls` for servers on the loopback interface.
    loopback_tls: Option<Arc<ClientConfig>>,
}

impl Dialer {
    pub(super) fn new(routing: Routing, tls: &TlsOptions) -> Result<Self> {
        let loopback_tls = if tls.trusts_loopback && tls.ca_file.is_none() {
            Some(tls.clone().with_insecure(Some(true)).client_config()?.into())
        } else {
            None
        };
        Ok(Self {
            routing,
            tls: tls.client_config()?.into(),
            loopback_tls,
        })
    }

    /// Opens a connection for the current request, which is encrypted if the endpoint asks for that.
    pub(super) fn dial(&self, endpoint: &Endpoint) -> UreqResult<Box<dyn Transport>> {
        let plain = self.open(endpoint).map_err(to_ureq_error)?;
        let Endpoint::Tcp { host, tls: true, .. } = endpoint else {
            return Ok(plain.boxed());
        };

        let mut config = match &self.loopback_tls {
            Some(config) if self.routing.stays_on_loopback(endpoint) => Arc::clone(config),
            _ => Arc::clone(&self.tls),
        };
        if endpoint.is_http2() {
            Arc::make_mut(&mut config).alpn_protocols = vec![b"h2".to_vec()];
        }
        tls::handshake(config, host, adapter(plain))
    }

    /// Opens the unencrypted connection, by way of a mapped address or a proxy if the routing says so.
    pub(super) fn open(&self, endpoint: &Endpoint) -> Result<PollingTransport> {
        if let Some(proxy) = self.routing.forwarding_proxy(endpoint)? {
            return connect(&proxy.host, proxy.port).map_err(|error| blame_proxy(&proxy, error));
        }

        match endpoint {
            Endpoint::Unix { path } => {
                if let Some(proxy) = self.routing.proxy() {
                    return Err(refusal(proxy, "cannot lead to a Unix socket".to_owned()));
                }
                // This blocks while the server's backlog is full.
                let path = path.clone();
                let stream = run_until_deadline(|| UnixStream::connect(path))?.map_err(connect_error)?;
                PollingTransport::new(OwnedFd::from(stream).into()).map_err(connect_error)
            }
            Endpoint::Tcp { host, port, tls, .. } => {
                let (host, port) = self.routing.address(host, *port);
                match self.routing.proxy_for(host, port, *tls)? {
                    Some(proxy) => tunnel(&proxy, host, port),
                    None => connect(host, port),
                }
            }
        }
    }
}

/// Connects through a proxy. Every error names it.
fn tunnel(proxy: &Proxy, host: &str, port: u16) -> Result<PollingTransport> {
    let name_proxy = |error| blame_proxy(proxy, error);
    let mut transport = connect(&proxy.host, proxy.port).map_err(name_proxy)?;
    match proxy.open_tunnel(&mut transport.handshake_stream(), host, port) {
        Ok(()) => Ok(transport),
        Err(TunnelError::Refused(reason)) => Err(refusal(proxy, reason)),
        Err(error) => {
            // A timeout or a stop also ends the handshake with an error, and is then the real cause.
            current_request::remaining(HttpPhase::Connect).map_err(name_proxy)?;
            Err(proxy_failure(proxy, &error.to_string()))
        }
    }
}

fn blame_proxy(proxy: &Proxy, error: HttpError) -> HttpError {
    match error {
        HttpError::Unreachable { source, .. } | HttpError::Resolve { source, .. } => {
            proxy_failure(proxy, &format!("cannot be reached: {source}"))
        }
        HttpError::Timeout { .. } => proxy_failure(proxy, "has not opened a tunnel in time"),
        other => other,
    }
}

fn proxy_failure(proxy: &Proxy, reason: &str) -> HttpError {
    connect_error(Error::other(format!("the proxy {proxy} {reason}")))
}

fn refusal(proxy: &Proxy, reason: String) -> HttpError {
    HttpError::Proxy {
        endpoint: current_request::endpoint_name(),
        proxy: proxy.to_string(),
        reason,
    }
}

fn connect(host: &str, port: u16) -> Result<PollingTransport> {
    let stream = first_to_accept(&resolve(host, port)?)?;
    stream.set_nonblocking(false).map_err(connect_error)?;
    stream.set_nodelay(true).map_err(connect_error)?;
    PollingTransport::new(stream).map_err(connect_error)
}

/// Resolves a host name; IP addresses and `localhost` need no resolver, and so no thread.
fn resolve(host: &str, port: u16) -> Result<Vec<SocketAddr>> {
    let host = host.trim_start_matches('[').trim_end_matches(']');
    if let Ok(address) = host.parse::<IpAddr>() {
        return Ok(vec![SocketAddr::new(address, port)]);
    }

    if host == "localhost" {
        return Ok(vec![
            (Ipv4Addr::LOCALHOST, port).into(),
            (Ipv6Addr::LOCALHOST, port).into(),
        ]);
    }

    let name = (host.to_owned(), port);
    run_until_deadline(move || name.to_socket_addrs().map(Iterator::collect))?.map_err(|source| HttpError::Resolve {
        endpoint: current_request::endpoint_name(),
        source,
    })
}

/// Connects to one of the addresses, in their order.
///
/// An address that is silent may be distant, or switched off. So its attempt goes on while the next one begins, and the
/// first that succeeds is used.
fn first_to_accept(addresses: &[SocketAddr]) -> Result<TcpStream> {
    let mut untried = addresses.iter();
    let mut pending = Vec::new();
    let mut next_start = Instant::now();
    let mut last_error = Error::new(ErrorKind::NotFound, "the name has no address");

    loop {
        let remaining = current_request::remaining(HttpPhase::Connect)?;
        let is_due = pending.is_empty() || Instant::now() >= next_start;
        if is_due && let Some(address) = untried.next() {
            match begin_connect(*address) {
                Ok(stream) => pending.push(stream),
                Err(error) => last_error = error,
            }
            // If time is short, this address and the untried ones share it, so that each gets its turn.
            let fair_share = remaining.div_f64((untried.len() + 1) as f64);
            next_start = Instant::now() + fair_share.min(CONNECTION_ATTEMPT_DELAY);
            continue;
        }
        if pending.is_empty() {
            return Err(connect_error(last_error));
        }

        if let Some(index) = wait_for_attempt(&pending).map_err(connect_error)? {
            let stream = pending.remove(index);
            match stream.take_error() {
                Ok(None) => return Ok(stream),
                Ok(Some(error)) | Err(error) => last_error = error,
            }
        }
    }
}

/// Starts to connect without waiting. The socket becomes writable once the attempt has succeeded or failed.
fn begin_connect(address: SocketAddr) -> io::Result<TcpStream> {
    let socket = Socket::new(Domain::for_address(address), Type::STREAM, None)?;
    socket.set_nonblocking(true)?;
    match socket.connect(&address.into()) {
        Err(error) if error.raw_os_error() != Some(Errno::EINPROGRESS as i32) => Err(error),
        _ => Ok(socket.into()),
    }
}

/// Waits briefly for one of the attempts to succeed or fail, and returns its index.
fn wait_for_attempt(pending: &[TcpStream]) -> io::Result<Option<usize>> {
    let mut sockets: Vec<_> = pending
        .iter()
        .map(|stream| PollFd::new(stream.as_fd(), PollFlags::POLLOUT))
        .collect();
    fiber::poll(&mut sockets, POLL_INTERVAL)?;
    // `any` returns `None` for events that nix does not know, which count as well.
    Ok(sockets.iter().position(|socket| socket.any() != Some(false)))
}

/// Runs blocking `work` until it returns, or until the request times out or is stopped.
fn run_until_deadline<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T> {
    run_detached(
        "http-connect",
        work,
        || current_request::remaining(HttpPhase::Connect),
        connect_error,
    )
}

/// The error for a failed connect. A socket timeout is reported as a request timeout if the request's time is up.
fn connect_error(source: Error) -> HttpError {
    if source.kind() == ErrorKind::TimedOut
        && let Err(timeout) = current_request::remaining(HttpPhase::Connect)
    {
        return timeout;
    }
    agencysh_os::open_files::note_error(&source);
    HttpError::Unreachable {
        endpoint: current_request::endpoint_name(),
        source,
    }
}

#[cfg(test)]
mod tests {

    use super::*;
    use agencysh_control::RunControl;

    fn begin_request(control: &RunControl, timeout: Duration) -> current_request::CurrentRequestGuard {
        let start = Instant::now();
        current_request::enter(current_request::CurrentRequest {
            control: control.clone(),
            endpoint: Endpoint::parse("tcp://never.invalid:1").unwrap(),
            start,
            end: start + timeout,
            connect_end: start + timeout,
            idle_timeout: None,
            last_progress: start,
            last_check: start,
            silence_check: None,
            first_byte: None,
        })
    }

    #[test]
    fn a_silent_address_hides_neither_the_next_one_nor_a_deadline() {
        // A listener whose backlog is full drops further attempts.
        let full = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        socket2::SockRef::from(&full).listen(0).unwrap();
        let silent = full.local_addr().unwrap();
        let _waiting: Vec<_> =
            std::iter::from_fn(|| TcpStream::connect_timeout(&silent, Duration::from_millis(100)).ok()).collect();
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let open = listener.local_addr().unwrap();

        let minute = Duration::from_secs(60);
        let _request = begin_request(&RunControl::default(), minute);
        assert_eq!(first_to_accept(&[silent, open]).unwrap().peer_addr().unwrap(), open);

        let _request = begin_request(&RunControl::after(Some(CONNECTION_ATTEMPT_DELAY * 2)), minute);
        assert!(matches!(first_to_accept(&[silent, silent]), Err(HttpError::Stopped(_))));
    }

    /// The system's resolver may take minutes.
    ///
    /// Spec: H24
    #[test]
    fn resolving_a_name_ends_at_the_deadline_and_at_an_interrupt() {
        let hour = Duration::from_secs(3600);
        let outcome = |control: &RunControl, timeout: Duration| {
            let _current = begin_request(control, timeout);
            run_until_deadline(std::thread::park)
        };

        let begin = Instant::now();
        let error = outcome(&RunControl::default(), Duration::from_millis(50)).unwrap_err();
        assert!(
            matches!(
                error,
                HttpError::Timeout {
                    phase: HttpPhase::Connect,
                    ..
                }
            ),
            "{error:?}"
        );

        let control = RunControl::after(Some(Duration::from_millis(50)));
        let error = outcome(&control, hour).unwrap_err();
        assert!(matches!(error, HttpError::Stopped(_)), "{error:?}");

        let control = RunControl::default();
        control.set_script_timeout(Some(Duration::from_millis(50)));
        let error = outcome(&control, hour).unwrap_err();
        assert!(matches!(error, HttpError::Timeout { .. }), "{error:?}");

        let control = RunControl::default();
        control.interrupt();
        let error = outcome(&control, hour).unwrap_err();
        assert!(matches!(error, HttpError::Stopped(_)), "{error:?}");
        assert!(begin.elapsed() < Duration::from_secs(30), "{:?}", begin.elapsed());
    }
}
