//! `net`: free ports, connection tests, IP addresses.

use std::net::{IpAddr, Ipv4Addr, SocketAddr, ToSocketAddrs, UdpSocket};
use std::os::unix::net::UnixListener;
use std::time::{Duration, Instant};

use agencysh_client::ClientError;
use agencysh_client::http::{Endpoint, HttpClient, HttpError, HttpOptions};
use agencysh_os::detached::run_detached;
use agencysh_runtime::argument::{as_integer, integer_in_range, seconds, string, wrong_type};
use agencysh_runtime::prelude::*;

use crate::kinds;
use crate::system::random;
use agencysh_runtime::run_target::TargetAccess;

/// Default timeout of `can_connect`.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// Timeout of a DNS lookup.
const RESOLVE_TIMEOUT: Duration = Duration::from_secs(10);
const MAX_PORT_ATTEMPTS: usize = 20;
const MAX_PORT: INT = u16::MAX as INT;

fn bad_address(message: String) -> NativeError {
    NativeError::arango(kinds::NET_BAD_ADDRESS, ErrorCode::BadParameter, message)
}

/// Returns the `host:port` of an address argument: a port number, or a string with an optional scheme.
///
/// The result always ends with a colon and a valid port, so splitting it there cannot fail.
fn host_and_port(address: &Dynamic) -> Result<String> {
    if let Some(port) = as_integer(address) {
        let port: u16 = integer_in_range(port, 1, MAX_PORT, "the port")?;
        return Ok(format!("0.0.0.0:{port}"));
    }

    let address = string(address, "address")?;
    let rest = address
        .split_once("://")
        .map_or(address.as_str(), |(_, rest)| rest)
        .trim_end_matches('/');
    let is_valid = rest
        .rsplit_once(':')
        .is_some_and(|(host, port)| !host.is_empty() && !host.contains('/') && port.parse::<u16>().is_ok());
    if !is_valid {
        return Err(bad_address(format!("invalid address '{address}': expected host:port")));
    }
    Ok(rest.to_owned())
}

/// Runs a blocking call on its own thread; `None` after `timeout`.
fn run_with_timeout<T: Send + 'static>(
    run: &Run,
    timeout: Duration,
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<Option<T>> {
    let start = Instant::now();
    // The script's deadline may change during the wait. `Err(None)` means that the timeout has expired.
    let remaining = || match run.control.clamp(timeout.saturating_sub(start.elapsed())) {
        Duration::ZERO => Err(None),
        remaining => run.control.check_run().map(|()| remaining).map_err(Some),
    };
    match run_detached("net", work, remaining, |_| None) {
        Ok(result) => Ok(Some(result)),
        Err(None) => Ok(None),
        Err(Some(stop)) => Err(stop.into()),
    }
}

/// Parses an address; host names need a DNS lookup.
fn resolve(run: &Run, address: &Dynamic) -> Result<SocketAddr> {
    let name = host_and_port(address)?;
    if let Ok(address) = name.parse() {
        return Ok(address);
    }

    run.control.check()?;
    // A DNS lookup sends the name over the network.
    let (host, port) = name.rsplit_once(':').unwrap_or((&name, ""));
    if !host.eq_ignore_ascii_case("localhost") {
        run.check_connect(host, port.parse().unwrap_or_default())?;
    }

    let unknown_host = bad_address(format!("unknown host '{name}'"));
    let resolved = run_with_timeout(run, run.control.clamp(RESOLVE_TIMEOUT), move || {
        name.to_socket_addrs().ok()?.next()
    })?;
    // A lookup that was cut short by the deadline does not mean that the host is unknown.
    run.control.check()?;
    resolved.flatten().ok_or(unknown_host)
}

/// Binds without `SO_REUSEADDR`, as arangod does.
fn can_bind(address: SocketAddr) -> bool {
    let socket = if address.is_ipv4() {
        tokio::net::TcpSocket::new_v4()
    } else {
        tokio::net::TcpSocket::new_v6()
    };
    socket.and_then(|socket| socket.bind(address)).is_ok()
}

/// Tries a TCP connection by the route of the run; an unspecified address such as `0.0.0.0` stands for this machine.
fn accepts_connection(run: &Run, host: &str, port: &str, timeout: Duration) -> Result<bool> {
    let Ok(endpoint) = Endpoint::parse_or_loopback(&format!("tcp://{host}:{port}")) else {
        return Ok(false);
    };

    let options = HttpOptions {
        timeout,
        routing: TargetAccess::of(run)?.access_to(&[endpoint.url()]).routing,
        ..HttpOptions::default()
    };
    match HttpClient::new(options).and_then(|client| client.try_connect(&endpoint, &run.control)) {
        Err(HttpError::Stopped(stop)) if stop.ends_run() => Err(stop.into()),
        Err(refusal @ HttpError::Proxy { .. }) => Err(ClientError::Http(refusal).into()),
        result => Ok(result.is_ok()),
    }
}

fn excluded_port(port: &Dynamic) -> Result<INT> {
    as_integer(port).ok_or_else(|| wrong_type("each excluded port", "an integer", port))
}

#[natives("net")]
pub(crate) mod natives {
    /// Returns whether a TCP server could listen on an address.
    ///
    /// `net::port_free(address: string | integer) -> boolean`
    ///
    /// `address` is a port number, `host:port`, or an endpoint such as `tcp://0.0.0.0:8529` or `unix:///path`. Ports in
    /// TIME_WAIT count as used, and so do paths of existing files.
    /// Errors: `net.bad_address` and `argument.invalid` (number 10); `permission.ports` (11), for a path also
    /// `permission.files`, for a host name `permission.network`; `deadline.script` (36) during a DNS lookup.
    /// arangosh equivalent: `SYS_TEST_PORT`, `internal.testPort(endpoint)`.
    ///
    /// ```rhai
    /// let port = net::find_free_port(20000, 60000);
    /// assert(net::port_free(port));
    /// ```
    fn port_free(run: &Run, address: Dynamic) -> Result<bool> {
        run.require(Permission::Ports)?;
        run.require_real_time("the ports of the system")?;

        // Only a string can name a Unix socket. Any other value is left to `resolve`.
        let text = address.clone().into_immutable_string().unwrap_or_default();
        let Some(path) = text.strip_prefix("http+").unwrap_or(&text).strip_prefix("unix://") else {
            return Ok(can_bind(resolve(run, &address)?));
        };

        let path = run.permitted_path(path.as_ref(), FinalSymlink::Keep)?;
        // This fails if the file exists, which may belong to a running server.
        Ok(UnixListener::bind(&path).is_ok() && path.remove_file().is_ok())
    }

    /// Returns whether a UDP socket could be bound to an address.
    ///
    /// `net::udp_port_free(address: string | integer) -> boolean`
    ///
    /// `address` as for `net::port_free`.
    /// Errors: `net.bad_address` and `argument.invalid` (number 10); `permission.ports` (11), for a host name also
    /// `permission.network`; `deadline.script` (36) during a DNS lookup.
    ///
    /// ```rhai
    /// if !net::udp_port_free("127.0.0.1:8125") {
    ///     print("port 8125 is in use");
    /// }
    /// ```
    fn udp_port_free(run: &Run, address: Dynamic) -> Result<bool> {
        run.require(Permission::Ports)?;
        run.require_real_time("the ports of the system")?;
        Ok(UdpSocket::bind(resolve(run, &address)?).is_ok())
    }

    /// Returns a random free TCP port in a range.
    ///
    /// `net::find_free_port(min: integer, max: integer, exclude?: array) -> integer`
    ///
    /// `min` and `max` are included, from 1 to 65535; `exclude` lists ports to leave out. Gives up after 20 tries.
    /// Errors: `net.no_free_port` (number 4); `argument.invalid` for an invalid range; `argument.type` for an excluded
    /// port that is not an integer (both 10); `permission.ports` (11).
    /// arangosh equivalent: the port manager of the test suite.
    ///
    /// ```rhai
    /// let port = net::find_free_port(20000, 60000);
    /// let endpoint = `tcp://127.0.0.1:${port}`;
    /// ```
    fn find_free_port(run: &Run, min: INT, max: INT, exclude: Option<Array>) -> Result<INT> {
        run.require(Permission::Ports)?;
        run.require_real_time("the ports of the system")?;
        integer_in_range::<u16>(min, 1, MAX_PORT, "min")?;
        integer_in_range::<u16>(max, min, MAX_PORT, "max")?;
        let excluded = exclude
            .iter()
            .flatten()
            .map(excluded_port)
            .collect::<Result<Vec<INT>>>()?;

        for _ in 0..MAX_PORT_ATTEMPTS {
            let port = random::natives::range(run, min, max)?;
            // The conversion cannot fail, since both bounds have been checked.
            let address = (Ipv4Addr::UNSPECIFIED, u16::try_from(port).unwrap_or_default());
            if !excluded.contains(&port) && can_bind(address.into()) {
                return Ok(port);
            }
        }

        let message = format!("no free port between {min} and {max} in {MAX_PORT_ATTEMPTS} tries");
        Err(NativeError::internal(kinds::NET_NO_FREE_PORT, message))
    }

    /// Returns whether a server accepts TCP connections on an address.
    ///
    /// `net::can_connect(address: string | integer, timeout?: integer | float) -> boolean`
    ///
    /// `address` as for `net::port_free`; `timeout` in seconds (5), capped by the deadline. False for an
    /// unknown host name. The proxy and the mapped addresses of the run apply.
    /// Errors: `net.bad_address` and `argument.invalid` (number 10); `deadline.script` (36); `permission.network` (11).
    ///
    /// ```rhai
    /// if !net::can_connect("127.0.0.1:8531") {
    ///     print("no agent listens on port 8531");
    /// }
    /// ```
    fn can_connect(run: &Run, address: Dynamic, timeout: Option<Dynamic>) -> Result<bool> {
        let timeout = timeout.map(|timeout| seconds(&timeout, "timeout")).transpose()?;
        run.require(Permission::Network)?;
        run.require_real_time("the ports of the system")?;
        run.control.check()?;

        let name = host_and_port(&address)?;
        let (host, port) = name.rsplit_once(':').unwrap_or((&name, ""));
        run.check_connect(host, port.parse().unwrap_or_default())?;

        accepts_connection(run, host, port, timeout.unwrap_or(CONNECT_TIMEOUT))
    }

    /// Returns the version of an IP address, 4 or 6.
    ///
    /// `net::ip_version(text: string) -> integer`
    ///
    /// 0 for any other string, including an address whose numbers have leading zeros.
    /// arangosh equivalent: `SYS_IS_IP`, `internal.isIP(text)`.
    ///
    /// ```rhai
    /// assert::equal(net::ip_version("1.2.3.4"), 4);
    /// assert::equal(net::ip_version("::1"), 6);
    /// assert::equal(net::ip_version("01.2.3.4"), 0);
    /// ```
    fn ip_version(text: &str) -> Result<INT> {
        Ok(match text.parse() {
            Ok(IpAddr::V4(_)) => 4,
            Ok(IpAddr::V6(_)) => 6,
            Err(_) => 0,
        })
    }
}
