//! Options of an [`HttpClient`](super::HttpClient).

use std::sync::Arc;
use std::time::Duration;

use super::{AllowedHosts, Endpoint, KnownServers, Routing, TlsOptions};

/// Options that all requests of a client share.
#[derive(Debug, Clone)]
pub struct HttpOptions {
    /// Default timeout of a request, redirects included.
    pub timeout: Duration,
    /// Verification of `https` servers.
    pub tls: TlsOptions,
    /// The way to the servers.
    pub routing: Routing,
    /// Says which addresses need a check of identity.
    pub known: KnownServers,
    /// Servers that may be contacted, even after redirects; `None` means all.
    pub hosts: Option<Arc<AllowedHosts>>,
    /// Endpoints without TLS that may receive credentials or a body; `None` means all.
    pub plaintext_auth: Option<Vec<Endpoint>>,
}

impl Default for HttpOptions {
    fn default() -> Self {
        Self {
            timeout: Duration::from_secs(10),
            tls: TlsOptions::default(),
            routing: Routing::default(),
            known: KnownServers::default(),
            hosts: None,
            plaintext_auth: None,
        }
    }
}
