//! The settings that a client needs to reach the servers of one cluster.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use crate::http::{Endpoint, HttpOptions, KnownServers, Routing, TlsOptions};
use crate::{ClientAuth, JwtSecret};

/// The credentials, trust settings and route of a target. Every client of its servers is made from this value.
///
/// It can be serialized, with its credentials, in order to pass it to a child process.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct ServerAccess {
    /// The credentials.
    pub auth: ClientAuth,
    /// The certificates to trust and to present.
    pub tls: TlsOptions,
    /// The proxy and the mapped addresses.
    pub routing: Routing,
    /// The addresses and ids of the servers. Clones share them.
    pub known: KnownServers,
}

impl ServerAccess {
    /// Signs tokens with `secret`, and trusts the authority in `ca_file`.
    pub fn new(secret: Option<JwtSecret>, ca_file: Option<PathBuf>) -> Self {
        let mut access = Self::from(secret.map_or(ClientAuth::None, ClientAuth::secret));
        access.tls.ca_file = ca_file.map(Into::into);
        access
    }

    /// Records that these settings are meant for endpoints that the user has given.
    pub fn record_given(&self, endpoints: &[Endpoint]) {
        self.known.add_given(endpoints);
        self.known.set_credentials(&self.auth, &self.tls);
    }

    /// The options of an HTTP client of these servers. The credentials are set on each request instead.
    pub fn http_options(&self) -> HttpOptions {
        HttpOptions {
            tls: self.tls.clone(),
            routing: self.routing.clone(),
            known: self.known.clone(),
            ..HttpOptions::default()
        }
    }

    /// Takes the credentials and trust settings that are not set from `defaults`.
    #[must_use]
    pub fn or(mut self, defaults: Self) -> Self {
        if matches!(self.auth, ClientAuth::None) {
            self.auth = defaults.auth;
        }
        self.tls = self.tls.or(defaults.tls);
        self
    }
}

impl From<ClientAuth> for ServerAccess {
    fn from(auth: ClientAuth) -> Self {
        Self {
            auth,
            ..Self::default()
        }
    }
}
