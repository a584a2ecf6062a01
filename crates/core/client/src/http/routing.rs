//! The way to a server: directly, through a proxy, or to another address.

use std::net::IpAddr;
use std::str::FromStr;

use ipnet::IpNet;
use serde::{Deserialize, Serialize};

use super::endpoint::is_loopback_host;
use super::endpoint::parse_address;
use super::{Endpoint, HttpError, Proxy, Result};

/// How a client reaches servers. By default, it connects directly to the address in the URL.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Routing {
    /// The proxy of all connections.
    proxy: Option<Proxy>,
    /// The first of these that matches replaces the address, also in the request to the proxy.
    connect_to: Vec<ConnectTo>,
    /// Without `proxy`, the variables `http_proxy`, `https_proxy`, `all_proxy` and `no_proxy` apply, except to loopback
    /// addresses.
    pub uses_variables: bool,
    /// An HTTP proxy forwards requests without TLS, instead of opening a tunnel. The id that a server has shown then
    /// says nothing about the next request, so this is not for the servers of a cluster.
    pub allows_forwarding: bool,
}

impl Routing {
    /// The route of a run, which is direct unless one of the two is given.
    pub fn new(proxy: Option<Proxy>, connect_to: Vec<ConnectTo>) -> Self {
        Self {
            proxy,
            connect_to,
            ..Self::default()
        }
    }

    /// Returns whether the user has given a proxy or mapped an address.
    pub fn is_custom(&self) -> bool {
        self.proxy.is_some() || !self.connect_to.is_empty()
    }

    /// The proxy that the user has given.
    pub fn proxy(&self) -> Option<&Proxy> {
        self.proxy.as_ref()
    }

    /// The addresses that the user has mapped.
    pub fn connect_to(&self) -> &[ConnectTo] {
        &self.connect_to
    }

    /// The proxy that gets the requests for this server without a tunnel (RFC 9112 §3.2.2).
    pub(super) fn forwarding_proxy(&self, endpoint: &Endpoint) -> Result<Option<Proxy>> {
        let Endpoint::Tcp {
            host, port, tls: false, ..
        } = endpoint
        else {
            return Ok(None);
        };
        // A forwarded request names the server of its URL, and so would not reach a mapped address.
        let is_mapped = self.address(host, *port) != (host, *port);
        if !self.allows_forwarding || endpoint.is_http2() || is_mapped {
            return Ok(None);
        }
        Ok(self.proxy_for(host, *port, false)?.filter(Proxy::speaks_http))
    }

    /// The host and port to connect to in place of these.
    pub(super) fn address<'a>(&'a self, host: &'a str, port: u16) -> (&'a str, u16) {
        match self.connect_to().iter().find(|rule| rule.from.matches(host, port)) {
            Some(ConnectTo { to, .. }) => (to.host.as_deref().unwrap_or(host), to.port.unwrap_or(port)),
            None => (host, port),
        }
    }

    /// Returns whether a server has a loopback address, from which neither a proxy nor a mapping leads elsewhere.
    pub(super) fn stays_on_loopback(&self, endpoint: &Endpoint) -> bool {
        let Endpoint::Tcp { host, port, .. } = endpoint else {
            return false;
        };
        self.proxy().is_none() && is_loopback_host(host) && is_loopback_host(self.address(host, *port).0)
    }

    /// The proxy for a connection to this server.
    pub(super) fn proxy_for(&self, host: &str, port: u16, is_tls: bool) -> Result<Option<Proxy>> {
        if self.proxy.is_some() || !self.uses_variables {
            return Ok(self.proxy().cloned());
        }

        let exceptions = proxy_variable("no_proxy").unwrap_or_default();
        if bypasses_proxy(host, port, &exceptions) {
            return Ok(None);
        }

        let for_scheme = if is_tls { "https_proxy" } else { "http_proxy" };
        for name in [for_scheme, "all_proxy"] {
            if let Some(url) = proxy_variable(name) {
                return url.parse().map(Some).map_err(|error| HttpError::Proxy {
                    endpoint: format!("{host}:{port}"),
                    proxy: format!("${name}"),
                    reason: format!("is invalid: {error}"),
                });
            }
        }
        Ok(None)
    }
}

/// Reads an environment variable by its lower-case name, or else its upper-case one. An empty value counts as unset.
fn proxy_variable(name: &str) -> Option<String> {
    let read = |name: &str| std::env::var(name).ok().filter(|value| !value.is_empty());
    read(name).or_else(|| read(&name.to_ascii_uppercase()))
}

/// Returns whether a server is on this machine, or among the `exceptions`, which have the format of `no_proxy`.
///
/// Entries are separated by commas or spaces. Each is `*`, `HOST:PORT`, an IP address, a range such as `10.0.0.0/8`, or
/// a domain, which includes its subdomains. Names are not resolved, so a range matches only literal addresses.
fn bypasses_proxy(host: &str, port: u16, exceptions: &str) -> bool {
    if is_loopback_host(host) {
        return true;
    }

    let name = host.trim_matches(['[', ']']);
    let address = name.parse::<IpAddr>().ok();
    exceptions.to_ascii_lowercase().split([',', ' ']).any(|entry| {
        if entry == "*" || entry == format!("{host}:{port}") {
            return true;
        }
        match address {
            Some(address) => {
                entry.parse() == Ok(address) || entry.parse::<IpNet>().is_ok_and(|range| range.contains(&address))
            }
            None => {
                let domain = entry.trim_start_matches(['*', '.']);
                !domain.is_empty() && (name == domain || name.ends_with(&format!(".{domain}")))
            }
        }
    })
}

/// Replaces an address when connecting, like curl's `--connect-to HOST1:PORT1:HOST2:PORT2`.
///
/// An empty part on the left matches anything, and one on the right keeps the original. The `Host` header and the
/// check of the certificate still use the original name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, derive_more::Display)]
#[display("{from}:{to}")]
pub struct ConnectTo {
    from: PartialAddress,
    to: PartialAddress,
}

/// An invalid [`ConnectTo`].
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("'{0}' is not of the form HOST:PORT:TO_HOST:TO_PORT; a part may be empty, and IPv6 addresses need brackets")]
pub struct ConnectToError(String);

impl FromStr for ConnectTo {
    type Err = ConnectToError;

    fn from_str(text: &str) -> Result<Self, ConnectToError> {
        // A host has colons only inside brackets, so at most one colon has a valid address on each side.
        for (colon, _) in text.match_indices(':') {
            if let Some(from) = PartialAddress::parse(&text[..colon])
                && let Some(to) = PartialAddress::parse(&text[colon + 1..])
            {
                return Ok(Self { from, to });
            }
        }
        Err(ConnectToError(text.to_owned()))
    }
}

/// `HOST:PORT`, where either may be empty.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
struct PartialAddress {
    host: Option<String>,
    port: Option<u16>,
}

impl std::fmt::Display for PartialAddress {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let port = self.port.map(|port| port.to_string()).unwrap_or_default();
        write!(formatter, "{}:{port}", self.host.as_deref().unwrap_or_default())
    }
}

impl PartialAddress {
    fn parse(text: &str) -> Option<Self> {
        let (host, port) = text.rsplit_once(':')?;
        // `parse_address` would accept an empty port or a user name, neither of which belongs to a host.
        if host.ends_with(':') || host.contains('@') {
            return None;
        }

        let mut address = Self::default();
        if !host.is_empty() {
            let (name, None) = parse_address(host)? else {
                return None;
            };
            address.host = Some(name);
        }
        if !port.is_empty() {
            address.port = Some(port.parse::<std::num::NonZeroU16>().ok()?.get());
        }
        Some(address)
    }

    fn matches(&self, host: &str, port: u16) -> bool {
        self.host.as_ref().is_none_or(|own| own == host) && self.port.is_none_or(|own| own == port)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_mapping_that_matches_replaces_an_address() {
        let rules = ["A:1:b:2", "a::c:", "[::1]:3:[::2]:4", ":5::6"];
        let routing = Routing::new(None, rules.map(|rule| rule.parse().unwrap()).into());

        assert_eq!(routing.address("a", 1), ("b", 2));
        assert_eq!(routing.address("a", 5), ("c", 5));
        assert_eq!(routing.address("[::1]", 3), ("[::2]", 4));
        assert_eq!(routing.address("x", 5), ("x", 6));
        assert_eq!(routing.address("x", 1), ("x", 1));
    }

    #[test]
    fn a_mapping_has_exactly_four_parts() {
        for text in [
            "",
            "a:1",
            "a:1:b",
            "a:1:b:2:3",
            "a::1:b:2",
            "a:x:b:2",
            "a:1:b:0",
            "::1:1:b:2",
            "a/b:1:c:2",
        ] {
            assert!(text.parse::<ConnectTo>().is_err(), "{text}");
        }
    }

    #[test]
    fn loopback_and_the_exceptions_bypass_the_proxy_of_the_environment() {
        let exceptions = "Example.org, .svc,10.0.0.0/8,fd00::1,hook:80,,";
        for host in [
            "localhost",
            "127.0.0.9",
            "[::1]",
            "example.org",
            "a.example.org",
            "a.svc",
            "10.1.2.3",
            "[fd00::1]",
            "hook",
        ] {
            assert!(bypasses_proxy(host, 80, exceptions), "{host}");
        }
        for host in ["badexample.org", "11.0.0.1", "hook", "name."] {
            assert!(!bypasses_proxy(host, 81, exceptions), "{host}");
            assert!(bypasses_proxy(host, 81, "*"), "{host}");
        }
    }
}
