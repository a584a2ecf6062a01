//! Server endpoints in all notations of ArangoDB.
//!
//! `tcp://db:8529`, `http+tcp://db:8529`, `http://db:8529` and `db` all parse to the same `Endpoint`. Requests are
//! addressed by URL, so an endpoint can also be turned into one, and be found in one. A Unix socket has no host, so its
//! URL has a made-up one that encodes the socket's path in hex.

use std::net::IpAddr;
use std::path::{Path, PathBuf};

use agencysh_logging::secrets::mask_endpoint;
use percent_encoding::percent_decode_str;
use url::{Position, Url};

use crate::kinds;

/// Port of an endpoint without one.
const DEFAULT_PORT: u16 = 8529;

/// Suffix of URL hosts that encode the path of a Unix socket; `.invalid` never resolves.
const UNIX_SUFFIX: &str = ".unix-socket.invalid";

/// The version of HTTP for an endpoint. All versions are equal and have the same hash, because they lead to the same
/// server, with the same credentials and permissions.
#[derive(Debug, Clone, Copy, Eq, derive_more::Display)]
pub enum HttpVersion {
    /// HTTP/1.1
    #[display("http")]
    Http1,
    /// HTTP/2, without an upgrade from HTTP/1.1
    #[display("h2")]
    Http2,
}

impl PartialEq for HttpVersion {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl std::hash::Hash for HttpVersion {
    fn hash<H: std::hash::Hasher>(&self, _: &mut H) {}
}

/// An invalid endpoint.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum EndpointError {
    /// Unknown scheme.
    #[error("'{text}' has an unknown scheme; use http, https, tcp, ssl, h2, h2s or unix")]
    Scheme { text: String },
    /// A scheme that asks for VelocyStream.
    #[error("'{text}' asks for VelocyStream, which is not supported; use http, https, tcp, ssl, h2, h2s or unix")]
    Protocol { text: String },
    /// Missing or invalid host or port.
    #[error("'{text}' has no valid host and port")]
    Address { text: String },
    /// A path that cannot be the prefix of requests.
    #[error(
        "the path '{path}' cannot be part of an endpoint; give only the prefix that a proxy needs, of letters, digits \
         and -._~:, without ArangoDB's own paths such as /_db/NAME"
    )]
    Path { path: String },
    /// A wildcard address such as `0.0.0.0`.
    #[error("'{text}' is an address to listen on, not to connect to")]
    AnyAddress { text: String },
}

impl EndpointError {
    /// The stable dotted name.
    pub fn kind(&self) -> &'static str {
        kinds::ENDPOINT_INVALID
    }
}

/// Address of a server; displayed as in ArangoDB's messages, such as `http+tcp://127.0.0.1:8529`.
#[derive(Debug, Clone, PartialEq, Eq, Hash, derive_more::Display)]
#[allow(missing_docs, reason = "the variants describe their fields")]
pub enum Endpoint {
    /// TCP, encrypted with `tls`. The host is a name or an IP address, IPv6 in brackets. The prefix precedes the
    /// path of each request: it is empty, or a path such as `/graphs` below which a proxy offers the server.
    #[display("{version}+{}://{host}:{port}{prefix}", if *tls { "ssl" } else { "tcp" })]
    Tcp {
        host: String,
        port: u16,
        tls: bool,
        prefix: String,
        version: HttpVersion,
    },
    /// A Unix socket.
    #[display("http+unix://{}", path.display())]
    Unix { path: PathBuf },
}

impl serde::Serialize for Endpoint {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> serde::Deserialize<'de> for Endpoint {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Self::parse(&String::deserialize(deserializer)?).map_err(serde::de::Error::custom)
    }
}

impl Endpoint {
    /// Parses `SCHEME://HOST:PORT` or `HOST:PORT`. Schemes are `http`, `https`, `tcp`, `ssl` and `unix`, optionally
    /// with prefix `http+`. For HTTP/2 they are `h2` or `h2+tcp`, and `h2s` or `h2+ssl`.
    ///
    /// The default port is 8529. A path after the address is the prefix of all requests; one trailing `/` is ignored.
    ///
    /// # Errors
    /// [`EndpointError`].
    pub fn parse(text: &str) -> Result<Self, EndpointError> {
        Self::parse_with_default_ports(text, DEFAULT_PORT, DEFAULT_PORT)
    }

    /// Like [`Self::parse`], but takes a wildcard address such as `0.0.0.0` for this machine, as the system does.
    ///
    /// # Errors
    /// [`EndpointError`].
    pub fn parse_or_loopback(text: &str) -> Result<Self, EndpointError> {
        match Self::parse(text) {
            Err(EndpointError::AnyAddress { .. }) => {
                Self::parse(&text.replacen("0.0.0.0", "127.0.0.1", 1).replacen("[::]", "[::1]", 1))
            }
            result => result,
        }
    }

    /// Splits a URL into endpoint and path with query; the default ports are 80 and 443.
    ///
    /// # Errors
    /// [`EndpointError`].
    pub fn split_url(url: &str) -> Result<(Self, &str), EndpointError> {
        let after_scheme = url.find("://").map_or(0, |at| at + "://".len());
        let end = url[after_scheme..]
            .find(['/', '?', '#'])
            .map_or(url.len(), |at| after_scheme + at);

        let endpoint = Self::parse_with_default_ports(&url[..end], 80, 443)?;
        let path = &url[end..];

        if let Self::Tcp { host, tls: false, .. } = &endpoint
            && let Some(socket) = Self::socket_path_from_host(host)
        {
            return Ok((Self::Unix { path: socket }, path));
        }
        Ok((endpoint, path))
    }

    /// Parses an endpoint, with the default ports for connections without and with TLS.
    fn parse_with_default_ports(text: &str, plain_port: u16, tls_port: u16) -> Result<Self, EndpointError> {
        let (scheme, rest) = match text.split_once("://") {
            Some((scheme, rest)) => (scheme.to_ascii_lowercase(), rest),
            None => ("tcp".to_owned(), text),
        };

        let version = if scheme.starts_with("h2") {
            HttpVersion::Http2
        } else {
            HttpVersion::Http1
        };
        // An endpoint may contain a password, which an error must not show.
        let masked = || mask_endpoint(text);
        let tls = match scheme.strip_prefix("http+").unwrap_or(&scheme) {
            "http" | "tcp" | "h2" | "h2+tcp" => false,
            "https" | "ssl" | "h2s" | "h2+ssl" => true,
            "unix" if rest.is_empty() => return Err(EndpointError::Address { text: masked() }),
            "unix" => return Ok(Self::Unix { path: rest.into() }),
            other if other.starts_with("vst") => return Err(EndpointError::Protocol { text: masked() }),
            _ => return Err(EndpointError::Scheme { text: masked() }),
        };
        let default_port = if tls { tls_port } else { plain_port };

        let (address, prefix) = split_address(rest);
        // The prefix is empty or begins with a slash, so the first piece is always empty.
        if !prefix.split('/').skip(1).all(is_prefix_segment) {
            return Err(EndpointError::Path {
                path: prefix.to_owned(),
            });
        }

        match address.map(|(host, port)| (host, port.unwrap_or(default_port))) {
            None | Some((_, 0)) => Err(EndpointError::Address { text: masked() }),
            Some((host, _)) if host == "0.0.0.0" || host == "[::]" => Err(EndpointError::AnyAddress { text: masked() }),
            Some((host, port)) => Ok(Self::Tcp {
                host,
                port,
                tls,
                prefix: prefix.to_owned(),
                version,
            }),
        }
    }

    /// Base URL of the server, such as `http://127.0.0.1:8531`. For HTTP/2, the scheme is `h2` or `h2s`.
    pub fn url(&self) -> String {
        match self {
            Self::Tcp {
                host,
                port,
                tls,
                prefix,
                version,
            } => {
                let secure = if *tls { "s" } else { "" };
                format!("{version}{secure}://{host}:{port}{prefix}")
            }
            Self::Unix { path } => {
                format!(
                    "http://{}{UNIX_SUFFIX}",
                    hex::encode(path.as_os_str().as_encoded_bytes())
                )
            }
        }
    }

    /// The endpoint without its prefix.
    pub(crate) fn origin(&self) -> Self {
        let mut origin = self.clone();
        if let Self::Tcp { prefix, .. } = &mut origin {
            prefix.clear();
        }
        origin
    }

    /// The endpoint, with its prefix, in the URL of one of ArangoDB's APIs.
    ///
    /// The paths of these APIs begin with `/_`, so `http://db:80/graphs/_api/version` yields `http://db:80/graphs`.
    pub(crate) fn of_api_url(url: &str) -> Result<Self, EndpointError> {
        let (origin, path) = Self::split_url(url)?;
        match path.split_once("/_") {
            Some((prefix, _)) if matches!(origin, Self::Tcp { .. }) => Self::parse(&format!("{origin}{prefix}")),
            _ => Ok(origin),
        }
    }

    /// Returns whether the connection is encrypted.
    pub fn is_tls(&self) -> bool {
        matches!(self, Self::Tcp { tls: true, .. })
    }

    /// Returns whether the host is `localhost` or a loopback address.
    pub fn is_loopback(&self) -> bool {
        matches!(self, Self::Tcp { host, .. } if is_loopback_host(host))
    }

    /// Returns whether both name the same host, whatever their ports, or the same socket.
    pub fn has_same_host(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Tcp { host, .. }, Self::Tcp { host: other, .. }) => host == other,
            _ => self == other,
        }
    }

    /// Returns whether both name one port on loopback, as `localhost:8529` and `127.0.0.1:8529` do.
    pub fn is_local_alias_of(&self, other: &Self) -> bool {
        let has_same_port =
            matches!((self, other), (Self::Tcp { port, .. }, Self::Tcp { port: other, .. }) if port == other);
        has_same_port && self.is_loopback() && other.is_loopback() && !self.has_same_host(other)
    }

    /// Returns whether requests use HTTP/2.
    pub fn is_http2(&self) -> bool {
        matches!(
            self,
            Self::Tcp {
                version: HttpVersion::Http2,
                ..
            }
        )
    }

    /// Returns whether a URL leads to this server. Behind a proxy, its path has to stay below the prefix.
    pub fn serves(&self, url: &str) -> bool {
        let is_below_prefix = match self {
            // Parsing resolves `..`, as the proxy would.
            Self::Tcp { prefix, .. } if !prefix.is_empty() => {
                Url::parse(url).is_ok_and(|url| Path::new(url.path()).starts_with(prefix) && !hides_parent(url.path()))
            }
            _ => true,
        };
        is_below_prefix && Self::split_url(url).is_ok_and(|(server, _)| server == self.origin())
    }

    /// Path of the Unix socket that the host of [`Endpoint::url`] encodes.
    fn socket_path_from_host(host: &str) -> Option<PathBuf> {
        let bytes = hex::decode(host.strip_suffix(UNIX_SUFFIX)?).ok()?;
        String::from_utf8(bytes).ok().map(PathBuf::from)
    }
}

/// Returns whether a path has a `..` that only some proxies see, as in `..%2f`, `..%5c` or `..;`.
fn hides_parent(path: &str) -> bool {
    let decoded = percent_decode_str(path).decode_utf8_lossy();
    decoded.split(['/', '\\', ';']).any(|segment| segment == "..")
}

/// Returns whether a host is `localhost` or a loopback address. Other names are not resolved.
pub(super) fn is_loopback_host(host: &str) -> bool {
    let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
    host == "localhost" || address.is_ok_and(|address| address.is_loopback())
}

/// Splits what follows the scheme into the result of `parse_address` and the path prefix, which is empty if there is
/// none. For example, `db:8529/graphs/` has the prefix `/graphs`.
fn split_address(text: &str) -> (Option<(String, Option<u16>)>, &str) {
    let text = text.strip_suffix('/').unwrap_or(text);
    match text.find('/').map(|at| text.split_at(at)) {
        Some((authority, path)) if !path.contains('@') => (parse_address(authority), path),
        // A slash before an `@` may be part of a password, but `h:1/@other` could name either host.
        Some((authority, _)) if parse_address(authority).is_some() => (None, ""),
        _ => (parse_address(text), ""),
    }
}

/// Returns whether a segment is allowed in a path prefix.
///
/// Permissions are checked on the path of a request, so a prefix must not be able to select one of ArangoDB's APIs.
/// Those begin with an underscore.
fn is_prefix_segment(segment: &str) -> bool {
    let is_plain = segment
        .bytes()
        .all(|byte| byte.is_ascii_alphanumeric() || b"-._~:".contains(&byte));
    is_plain && !segment.starts_with('_') && !matches!(segment, "" | "." | "..")
}

/// Parses `HOST`, `HOST:PORT` or `[IPV6]:PORT`; a user name and password are ignored. The host is in lower case, IPv6
/// in brackets.
pub(super) fn parse_address(text: &str) -> Option<(String, Option<u16>)> {
    let text = text.rsplit_once('@').map_or(text, |(_, host)| host);
    // The scheme has no default port, because `Url` would drop a port that equals the default.
    let url = Url::parse(&format!("tcp://{}", text.to_ascii_lowercase())).ok()?;
    let host = url.host_str()?;

    let is_valid = |byte: u8| byte.is_ascii_alphanumeric() || b"-._[]:".contains(&byte);
    let is_address = !host.is_empty() && host.bytes().all(is_valid) && url[Position::AfterPort..].is_empty();
    // `HOST:` is what remains of `HOST:$PORT` without the variable.
    if !is_address || text.ends_with(':') {
        return None;
    }
    Some((host.to_owned(), url.port()))
}

/// Converts an endpoint to a URL: `tcp://h:p` to `http://h:p` and `ssl://h:p` to `https://h:p`, with
/// or without the prefix `http+`. Anything else stays as it is.
pub fn to_url(endpoint: &str) -> String {
    let plain = endpoint.strip_prefix("http+").unwrap_or(endpoint);
    if let Some(rest) = plain.strip_prefix("tcp://") {
        format!("http://{rest}")
    } else if let Some(rest) = plain.strip_prefix("ssl://") {
        format!("https://{rest}")
    } else {
        plain.to_owned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Spec: SH7
    #[test]
    fn every_spelling_of_an_endpoint_is_brought_to_one_url() {
        for (text, url) in [
            ("tcp://127.0.0.1:8531", "http://127.0.0.1:8531"),
            ("http+tcp://127.0.0.1:8531/", "http://127.0.0.1:8531"),
            ("HTTP://Agent.Example:1", "http://agent.example:1"),
            ("ssl://h:2", "https://h:2"),
            ("http+ssl://h:2", "https://h:2"),
            ("h2://h:1", "h2://h:1"),
            ("H2+SSL://h:1", "h2s://h:1"),
            ("https://h", "https://h:8529"),
            ("tcp://localhost:1", "http://localhost:1"),
            ("ssl://u:p@H:1/Graphs/db:8529/", "https://h:1/Graphs/db:8529"),
            ("h", "http://h:8529"),
            ("localhost.example:7", "http://localhost.example:7"),
            ("tcp://[::1]:8531", "http://[::1]:8531"),
            ("tcp://[::1]", "http://[::1]:8529"),
        ] {
            assert_eq!(
                Endpoint::parse(text).map(|endpoint| endpoint.url()),
                Ok(url.to_owned()),
                "{text}"
            );
        }
    }

    #[test]
    fn a_unix_socket_round_trips_through_a_url() {
        let endpoint = Endpoint::parse("unix:///tmp/a b.sock").unwrap();
        let url = endpoint.url();
        let host = url.strip_prefix("http://").unwrap();
        assert_eq!(
            Endpoint::socket_path_from_host(host),
            Some(PathBuf::from("/tmp/a b.sock"))
        );
    }

    #[test]
    fn invalid_endpoints_are_rejected() {
        for text in [
            "",
            "ftp://x",
            "tcp://",
            "tcp://h:70000",
            "tcp://h:x",
            "tcp://[::1",
            "tcp://h:0",
            "a b:1",
            "srv://h",
            "h:1/_admin",
            "h:1/%5Fadmin",
            "h:1/a/..",
            "h:1/a?b",
            "h:1/@other",
            "h2+http+tcp://h:1",
            "h2+unix:///socket",
            "vst+tcp://h:1",
            "unix://",
        ] {
            assert!(Endpoint::parse(text).is_err(), "{text}");
        }

        assert!(matches!(
            Endpoint::parse("tcp://0.0.0.0:1"),
            Err(EndpointError::AnyAddress { .. })
        ));
        assert!(matches!(
            Endpoint::parse("tcp://[::]:1"),
            Err(EndpointError::AnyAddress { .. })
        ));
    }

    #[test]
    fn a_wildcard_address_can_stand_for_this_machine() {
        for (text, url) in [
            ("tcp://0.0.0.0:1", "http://127.0.0.1:1"),
            ("ssl://[::]:1", "https://[::1]:1"),
            ("tcp://10.0.0.0:1", "http://10.0.0.0:1"),
        ] {
            assert_eq!(Endpoint::parse_or_loopback(text).unwrap().url(), url);
        }
    }

    #[test]
    fn a_url_is_split_after_its_authority() {
        let (endpoint, rest) = Endpoint::split_url("http://h/_api/agency/read?x=1").unwrap();
        assert_eq!(endpoint.url(), "http://h:80");
        assert_eq!(rest, "/_api/agency/read?x=1");
    }

    #[test]
    fn endpoints_become_urls() {
        assert_eq!(to_url("tcp://10.0.0.7:8531"), "http://10.0.0.7:8531");
        assert_eq!(to_url("ssl://[::1]:8531"), "https://[::1]:8531");
        assert_eq!(to_url("http+tcp://h:1"), "http://h:1");
        assert_eq!(to_url("http+ssl://h:1"), "https://h:1");
        assert_eq!(to_url("http://h:1"), "http://h:1");
    }
}
