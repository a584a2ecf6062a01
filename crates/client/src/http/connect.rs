//! Resolves host names and connects, giving up when the request times out or is stopped.

use std::io::{Error, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpStream, ToSocketAddrs};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;

use agencysh_os::POLL_INTERVAL;
use agencysh_os::detached::run_detached;
use ureq::config::Config;
use ureq::http::Uri;
use ureq::unversioned::resolver::{ResolvedSocketAddrs, Resolver};
use ureq::unversioned::transport::{ConnectionDetails, Connector, NextTimeout};

use super::{Endpoint, HttpError, HttpPhase, PollingTransport, Result, UreqResult, current_request, to_ureq_error};

/// Resolves nothing: ureq would resolve before each request, even when the pool has a connection.
#[derive(Debug)]
pub(super) struct LazyResolver;

impl Resolver for LazyResolver {
    fn resolve(&self, _: &Uri, _: &Config, _: NextTimeout) -> UreqResult<ResolvedSocketAddrs> {
        Ok(self.empty())
    }
}

/// Opens connections for the pool.
#[derive(Debug)]
pub(super) struct PollingConnector;

impl Connector<()> for PollingConnector {
    type Out = PollingTransport;

    fn connect(&self, _: &ConnectionDetails, _: Option<()>) -> UreqResult<Option<Self::Out>> {
        transport().map(Some)
    }
}

/// Opens a connection for the current request.
pub(super) fn transport() -> UreqResult<PollingTransport> {
    let socket = open().map_err(to_ureq_error)?;
    PollingTransport::new(socket).map_err(|source| to_ureq_error(unreachable(source)))
}

/// Connects to the endpoint of the current request.
fn open() -> Result<TcpStream> {
    let mut last_error = Error::new(ErrorKind::NotFound, "the name has no address");
    match current_request::endpoint() {
        // This blocks while the server's backlog is full.
        Some(Endpoint::Unix { path }) => {
            let connected = run_until_deadline(|| UnixStream::connect(path))?;
            return connected
                .map(|stream| OwnedFd::from(stream).into())
                .map_err(unreachable);
        }
        Some(Endpoint::Tcp { host, port, .. }) => {
            for address in addresses(&host, port)? {
                match connect(address) {
                    Ok(stream) => {
                        stream.set_nodelay(true).map_err(unreachable)?;
                        return Ok(stream);
                    }
                    Err(HttpError::Unreachable { source, .. }) => last_error = source,
                    Err(error) => return Err(error),
                }
            }
        }
        None => {}
    }

    Err(unreachable(last_error))
}

/// Resolves a host name; IP addresses and `localhost` need no resolver, and so no thread.
fn addresses(host: &str, port: u16) -> Result<Vec<SocketAddr>> {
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

fn connect(address: SocketAddr) -> Result<TcpStream> {
    // A remote handshake may take longer than one poll interval, so it runs in one piece on another thread.
    if !address.ip().is_loopback() {
        let timeout = current_request::remaining(HttpPhase::Connect)?;
        let connected = run_until_deadline(move || TcpStream::connect_timeout(&address, timeout))?;
        return connected.map_err(unreachable);
    }

    loop {
        let timeout = current_request::remaining(HttpPhase::Connect)?;
        match TcpStream::connect_timeout(&address, timeout.min(POLL_INTERVAL)) {
            Err(error) if error.kind() == ErrorKind::TimedOut => {}
            result => return result.map_err(unreachable),
        }
    }
}

/// Runs blocking `work` until it returns, or until the request times out or is stopped.
fn run_until_deadline<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T> {
    run_detached(
        "http-connect",
        work,
        || current_request::remaining(HttpPhase::Connect),
        unreachable,
    )
}

/// The error for a failed connect. A socket timeout is reported as a request timeout if the request's time is up.
fn unreachable(source: Error) -> HttpError {
    if source.kind() == ErrorKind::TimedOut
        && let Err(timeout) = current_request::remaining(HttpPhase::Connect)
    {
        return timeout;
    }
    HttpError::Unreachable {
        endpoint: current_request::endpoint_name(),
        source,
    }
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, Instant};

    use super::*;
    use agencysh_control::RunControl;

    /// The system's resolver may take minutes.
    #[test]
    fn h24_resolving_a_name_ends_at_the_deadline_and_at_an_interrupt() {
        let hour = Duration::from_secs(3600);
        let outcome = |control: &RunControl, timeout: Duration| {
            let start = Instant::now();
            let _current = current_request::enter(current_request::CurrentRequest {
                control: control.clone(),
                endpoint: Endpoint::parse("tcp://never.invalid:1").unwrap(),
                start,
                end: start + timeout,
                connect_end: start + timeout,
                first_byte: None,
            });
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
