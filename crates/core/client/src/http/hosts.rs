//! Servers that a client may contact.

use std::net::{IpAddr, Ipv6Addr};
use std::path::PathBuf;

use super::Endpoint;
use super::endpoint::parse_address;

/// Allow list of servers; also applies to redirects.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AllowedHosts(Vec<HostPattern>);

/// An entry of the allow list.
#[derive(Debug, Clone, PartialEq, Eq)]
#[allow(missing_docs, reason = "the variants describe their fields")]
pub enum HostPattern {
    /// A host name or IP address in lower case, without brackets; `*.` as prefix matches all subdomains. Without a port
    /// all ports are allowed.
    Host { name: String, port: Option<u16> },
    /// A Unix socket.
    Unix(PathBuf),
}

/// An invalid [`HostPattern`].
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("'{text}' names no server: write HOST, HOST:PORT, *.DOMAIN, [IPV6], [IPV6]:PORT or unix:PATH")]
pub struct HostPatternError {
    /// The given text.
    pub text: String,
}

impl HostPattern {
    /// Parses `HOST`, `HOST:PORT`, `*.DOMAIN`, `[IPV6]:PORT` or `unix:PATH`.
    ///
    /// # Errors
    /// Any other text.
    pub fn parse(text: &str) -> Result<Self, HostPatternError> {
        let bad = || HostPatternError { text: text.to_owned() };
        if let Some(path) = text.strip_prefix("unix:") {
            let path = path.strip_prefix("//").unwrap_or(path);
            return if path.is_empty() {
                Err(bad())
            } else {
                Ok(Self::Unix(path.into()))
            };
        }

        let domain = text.strip_prefix("*.").unwrap_or(text);
        let (host, port) = match domain.parse::<Ipv6Addr>() {
            // This is an IPv6 address without brackets, whose last group would be mistaken for a port.
            Ok(address) => parse_address(&format!("[{address}]")).ok_or_else(bad)?,
            Err(_) if domain.trim_end().ends_with(':') => return Err(bad()),
            Err(_) => parse_address(domain).ok_or_else(bad)?,
        };

        // This is the `*.` that was stripped above, if there was one.
        let wildcard = &text[..text.len() - domain.len()];
        Ok(Self::Host {
            name: format!("{wildcard}{}", normalize(&host)),
            port,
        })
    }

    /// Compares the pattern with a host that has been normalized. `*.a.b` matches subdomains of any depth, but not
    /// `a.b` itself. `localhost` also matches all loopback addresses.
    fn matches(&self, host: &str, host_port: u16) -> bool {
        let Self::Host { name, port } = self else { return false };
        if port.is_some_and(|port| port != host_port) {
            return false;
        }
        match name.strip_prefix("*.") {
            Some(domain) => host.strip_suffix(domain).is_some_and(|rest| rest.ends_with('.')),
            None if name == "localhost" && is_loopback(host) => true,
            None => name == host,
        }
    }
}

/// Lower case, without the brackets of an IPv6 address.
fn normalize(host: &str) -> String {
    host.trim_start_matches('[').trim_end_matches(']').to_lowercase()
}

fn is_loopback(name: &str) -> bool {
    name.parse::<IpAddr>().is_ok_and(|address| address.is_loopback())
}

impl AllowedHosts {
    /// Allows hosts that match any of the patterns.
    pub fn new(patterns: Vec<HostPattern>) -> Self {
        Self(patterns)
    }

    /// Adds a pattern.
    pub fn add(&mut self, pattern: HostPattern) {
        self.0.push(pattern);
    }

    /// Returns a copy that also allows these endpoints.
    #[must_use]
    pub fn with_endpoints(&self, endpoints: &[Endpoint]) -> Self {
        let added = endpoints.iter().map(|endpoint| match endpoint {
            Endpoint::Tcp { host, port, .. } => HostPattern::Host {
                name: normalize(host),
                port: Some(*port),
            },
            Endpoint::Unix { path } => HostPattern::Unix(path.clone()),
        });
        Self(self.0.iter().cloned().chain(added).collect())
    }

    /// Returns whether a host is allowed.
    pub fn contains(&self, host: &str, port: u16) -> bool {
        let host = normalize(host);
        self.0.iter().any(|pattern| pattern.matches(&host, port))
    }

    /// Returns whether an endpoint is allowed.
    pub fn contains_endpoint(&self, endpoint: &Endpoint) -> bool {
        match endpoint {
            Endpoint::Tcp { host, port, .. } => self.contains(host, *port),
            Endpoint::Unix { path } => self.0.contains(&HostPattern::Unix(path.clone())),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hosts(text: &str) -> AllowedHosts {
        AllowedHosts::new(vec![HostPattern::parse(text).unwrap()])
    }

    #[test]
    fn a_host_without_a_port_matches_all_ports() {
        assert!(hosts("Example.org").contains("example.ORG", 1));
        assert!(!hosts("example.org").contains("a.example.org", 1));
        assert!(!hosts("example.org").contains("notexample.org", 1));
    }

    #[test]
    fn a_port_is_the_only_one() {
        assert!(hosts("127.0.0.1:8531").contains("127.0.0.1", 8531));
        assert!(!hosts("127.0.0.1:8531").contains("127.0.0.1", 8532));
        assert!(hosts("[::1]:8531").contains("[::1]", 8531));
        assert!(hosts("::1").contains("[::1]", 7));
    }

    #[test]
    fn a_star_matches_all_subdomains() {
        assert!(hosts("*.example.org").contains("a.b.example.org", 80));
        assert!(!hosts("*.example.org").contains("example.org", 80));
        assert!(!hosts("*.example.org").contains("badexample.org", 80));
    }

    #[test]
    fn localhost_is_each_of_its_addresses() {
        assert!(hosts("localhost").contains("127.0.0.1", 80));
        assert!(hosts("localhost").contains("[::1]", 80));
        assert!(!hosts("127.0.0.1").contains("localhost", 80));
    }

    #[test]
    fn unix_sockets_are_allowed_by_path() {
        let endpoint = Endpoint::parse("unix:///tmp/a.sock").unwrap();
        assert!(hosts("unix:/tmp/a.sock").contains_endpoint(&endpoint));
        assert!(!hosts("localhost").contains_endpoint(&endpoint));
    }

    #[test]
    fn invalid_patterns_are_rejected() {
        for text in ["", "a/b", "http://a", "a:b", "[::1]x", "*.", "a:70000", "unix:"] {
            assert!(HostPattern::parse(text).is_err(), "{text}");
        }
    }
}
