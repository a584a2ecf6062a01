//! Tunnels through a proxy, with HTTP CONNECT (RFC 9110 §9.3.6) or SOCKS5 (RFC 1928 and RFC 1929).
//!
//! ureq's connector for SOCKS opens a socket of its own, which Ctrl-C could not interrupt. Its connector for CONNECT
//! serves only ureq's own requests, and so not HTTP/2. The handshakes here work on any of our connections.

use std::io::{self, Read, Write};
use std::net::IpAddr;
use std::str::FromStr;

use agencysh_logging::secrets;
use percent_encoding::percent_decode_str;
use serde::{Deserialize, Serialize};

use super::Auth;
use super::endpoint::parse_address;

/// The port of a proxy whose URL has none, as in curl.
const DEFAULT_PORT: u16 = 1080;
/// Maximum size of the status line and headers in a response to CONNECT.
const MAX_HEAD_BYTES: usize = 64 * 1024;

// These values are defined by RFC 1928, and `LOGIN_VERSION` by RFC 1929.
const SOCKS_VERSION: u8 = 5;
const METHOD_NONE: u8 = 0;
const METHOD_PASSWORD: u8 = 2;
const LOGIN_VERSION: u8 = 1;
const COMMAND_CONNECT: u8 = 1;
const ADDRESS_IPV4: u8 = 1;
const ADDRESS_NAME: u8 = 3;
const ADDRESS_IPV6: u8 = 4;
const RESERVED: u8 = 0;
const SUCCEEDED: u8 = 0;
const PORT_BYTES: usize = 2;

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize, derive_more::Display)]
enum ProxyProtocol {
    #[display("http")]
    Connect,
    #[display("socks5")]
    Socks5,
}

/// A proxy, parsed from `http://[USER:PASSWORD@]HOST:PORT` or `socks5://…`. It is shown without its credentials.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, derive_more::Display, derive_more::Debug)]
#[display("{protocol}://{host}:{port}")]
#[debug("Proxy({protocol}://{host}:{port})")]
pub struct Proxy {
    protocol: ProxyProtocol,
    pub(super) host: String,
    pub(super) port: u16,
    /// User name and password.
    login: Option<(String, String)>,
}

impl Proxy {
    /// Turns a new connection to this proxy into a tunnel to a server. The proxy resolves the name.
    pub(super) fn open_tunnel(
        &self,
        stream: &mut (impl Read + Write),
        host: &str,
        port: u16,
    ) -> Result<(), TunnelError> {
        match self.protocol {
            ProxyProtocol::Connect => self.http_connect(stream, host, port),
            ProxyProtocol::Socks5 => {
                self.socks_login(stream)?;
                socks_connect(stream, host, port)
            }
        }
    }

    pub(super) fn speaks_http(&self) -> bool {
        self.protocol == ProxyProtocol::Connect
    }

    /// The value of the header `Proxy-Authorization`.
    pub(super) fn authorization(&self) -> Option<String> {
        let (username, password) = self.login.clone()?;
        Some(Auth::Basic { username, password }.header_value())
    }

    fn login_error(&self) -> TunnelError {
        match self.login {
            Some(_) => refused("rejects the user name or the password"),
            None => refused("requires a user name and a password in its URL"),
        }
    }

    fn http_connect(&self, stream: &mut (impl Read + Write), host: &str, port: u16) -> Result<(), TunnelError> {
        let mut request = format!("CONNECT {host}:{port} HTTP/1.1\r\nHost: {host}:{port}\r\n");
        if let Some(credentials) = self.authorization() {
            request.push_str(&format!("Proxy-Authorization: {credentials}\r\n"));
        }
        request.push_str("\r\n");
        stream.write_all(request.as_bytes())?;

        match read_status(stream)? {
            Some(200..=299) => Ok(()),
            Some(401 | 407) => Err(self.login_error()),
            Some(status @ (500 | 502..=504)) => Err(TunnelError::ServerUnreachable(format!("status {status}"))),
            Some(status) => Err(refused(&format!("refuses CONNECT to port {port} with status {status}"))),
            None => Err(refused("does not speak HTTP")),
        }
    }

    /// Agrees on a method of authentication, and sends user and password if the proxy asks for them.
    ///
    /// The greeting has the version, the number of methods on offer, and these methods. The proxy replies with the
    /// version and its choice.
    fn socks_login(&self, stream: &mut (impl Read + Write)) -> Result<(), TunnelError> {
        match self.login {
            Some(_) => stream.write_all(&[SOCKS_VERSION, 2, METHOD_NONE, METHOD_PASSWORD])?,
            None => stream.write_all(&[SOCKS_VERSION, 1, METHOD_NONE])?,
        }

        let (user, password) = match (read_bytes(stream)?, &self.login) {
            ([SOCKS_VERSION, METHOD_NONE], _) => return Ok(()),
            ([SOCKS_VERSION, METHOD_PASSWORD], Some(login)) => login,
            ([SOCKS_VERSION, _], _) => return Err(self.login_error()),
            _ => return Err(refused("does not speak SOCKS5")),
        };

        let mut request = vec![LOGIN_VERSION];
        push_with_length(&mut request, user)?;
        push_with_length(&mut request, password)?;
        stream.write_all(&request)?;
        match read_bytes(stream)? {
            [_version, SUCCEEDED] => Ok(()),
            _ => Err(self.login_error()),
        }
    }

    /// Registers the password as a secret, so that it is masked in the output. Parsing does that too, but the proxy may
    /// have been parsed before the current script host was created.
    pub fn register_secret(&self) {
        if let Some((_, password)) = &self.login {
            secrets::register(password);
        }
    }
}

/// An invalid URL of a proxy. The message does not quote it, because it may contain a password.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("a proxy is http://HOST:PORT or socks5://HOST:PORT, optionally with a user and a password before the host")]
pub struct ProxyUrlError;

impl FromStr for Proxy {
    type Err = ProxyUrlError;

    fn from_str(url: &str) -> Result<Self, ProxyUrlError> {
        let (scheme, rest) = url.split_once("://").unwrap_or(("http", url));
        let protocol = match scheme.to_ascii_lowercase().as_str() {
            "http" => ProxyProtocol::Connect,
            "socks5" | "socks5h" => ProxyProtocol::Socks5,
            _ => return Err(ProxyUrlError),
        };
        let (host, port) = parse_address(rest.trim_end_matches('/')).ok_or(ProxyUrlError)?;

        let mut login = None;
        if let Some((credentials, _)) = rest.rsplit_once('@') {
            let decode = |text| percent_decode_str(text).decode_utf8_lossy().into_owned();
            let (user, password) = credentials.split_once(':').unwrap_or((credentials, ""));
            secrets::register(&decode(password));
            login = Some((decode(user), decode(password)));
        }
        Ok(Self {
            protocol,
            host,
            port: port.unwrap_or(DEFAULT_PORT),
            login,
        })
    }
}

/// Why there is no tunnel. The reasons continue a sentence that begins with the proxy.
#[derive(Debug, thiserror::Error)]
pub(super) enum TunnelError {
    /// Another attempt would fail in the same way.
    #[error("{0}")]
    Refused(String),
    /// The proxy has tried to connect. The server may be down, as during a failover.
    #[error("cannot reach it ({0})")]
    ServerUnreachable(String),
    /// This is how `ssh -D` reports a server that is down.
    #[error("has closed the connection")]
    Closed(#[from] io::Error),
}

fn refused(reason: &str) -> TunnelError {
    TunnelError::Refused(reason.to_owned())
}

/// Reads the head of an HTTP response and nothing beyond it. Returns `None` if it is not valid.
fn read_status(stream: &mut impl Read) -> io::Result<Option<u16>> {
    if read_bytes(stream)? != *b"HTTP/" {
        return Ok(None);
    }

    let mut head = Vec::new();
    while !head.ends_with(b"\n\r\n") && !head.ends_with(b"\n\n") {
        if head.len() == MAX_HEAD_BYTES {
            return Ok(None);
        }
        let [byte] = read_bytes(stream)?;
        head.push(byte);
    }

    let head = String::from_utf8_lossy(&head);
    Ok(head.split_whitespace().nth(1).and_then(|status| status.parse().ok()))
}

/// Asks the proxy to connect to a server (RFC 1928 §4). The login must have succeeded.
fn socks_connect(stream: &mut (impl Read + Write), host: &str, port: u16) -> Result<(), TunnelError> {
    let mut request = vec![SOCKS_VERSION, COMMAND_CONNECT, RESERVED];
    match host.trim_matches(['[', ']']).parse() {
        Ok(IpAddr::V4(address)) => {
            request.push(ADDRESS_IPV4);
            request.extend(address.octets());
        }
        Ok(IpAddr::V6(address)) => {
            request.push(ADDRESS_IPV6);
            request.extend(address.octets());
        }
        Err(_) => {
            request.push(ADDRESS_NAME);
            push_with_length(&mut request, host)?;
        }
    }
    request.extend(port.to_be_bytes());
    stream.write_all(&request)?;

    read_socks_reply(stream)
}

/// Reads the whole reply to a SOCKS request (RFC 1928 §6), so that the next byte of the stream is the server's.
fn read_socks_reply(stream: &mut impl Read) -> Result<(), TunnelError> {
    let [_version, reply, _reserved, address_type] = read_bytes(stream)?;
    let unreachable = |reason: &str| Err(TunnelError::ServerUnreachable(reason.to_owned()));
    match reply {
        SUCCEEDED => {}
        1 => return unreachable("general failure"),
        2 => return Err(refused("does not allow this connection")),
        3 => return unreachable("network unreachable"),
        4 => return unreachable("host unreachable"),
        5 => return unreachable("connection refused"),
        6 => return unreachable("timeout"),
        _ => return Err(refused(&format!("does not support this connection (reply {reply})"))),
    }

    // The reply ends with the proxy's own address and port, which we do not need.
    let address_bytes = match address_type {
        ADDRESS_IPV4 => 4,
        ADDRESS_IPV6 => 16,
        ADDRESS_NAME => u8::from_be_bytes(read_bytes(stream)?),
        _ => return Err(refused("does not speak SOCKS5")),
    };
    stream.read_exact(&mut vec![0; usize::from(address_bytes) + PORT_BYTES])?;
    Ok(())
}

/// Appends a string as SOCKS encodes it: one byte for the length, and then the bytes.
fn push_with_length(request: &mut Vec<u8>, text: &str) -> Result<(), TunnelError> {
    let length = u8::try_from(text.len()).map_err(|_| refused("takes names and passwords of at most 255 bytes"))?;
    request.push(length);
    request.extend(text.as_bytes());
    Ok(())
}

fn read_bytes<const N: usize>(stream: &mut impl Read) -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    stream.read_exact(&mut bytes)?;
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_proxy_is_shown_without_its_credentials() {
        let proxy: Proxy = "SOCKS5H://me:open%20sesame@Gate/".parse().unwrap();
        assert_eq!(
            format!("{proxy} {proxy:?}"),
            "socks5://gate:1080 Proxy(socks5://gate:1080)"
        );
        assert_eq!(proxy.login, Some(("me".to_owned(), "open sesame".to_owned())));
    }

    #[test]
    fn other_protocols_and_paths_are_rejected() {
        for url in [
            "",
            "https://gate:1",
            "socks4://gate:1",
            "http://gate:1/path",
            "http://gate:x",
        ] {
            assert_eq!(url.parse::<Proxy>(), Err(ProxyUrlError), "{url}");
        }
    }
}
