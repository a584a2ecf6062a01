//! Decides which credentials, trust settings and route a client of a script gets.
//!
//! The *target* is the deployment that the run works on. It consists of the servers that the user has named or the run
//! has started, and of those that they report. Only these get its credentials and trust settings, except for a reported
//! server without TLS in a target with TLS. The route belongs to the run, and leads to every server but those that the
//! run has started.
//!
//! Other servers are verified. The exception is a server on loopback under the name `arangosh`, because ArangoDB's test
//! framework starts its servers there with a self-signed certificate, and has no target.

use std::collections::HashSet;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh_client::http::{Endpoint, Routing, TlsOptions};
use agencysh_client::{ClientError, ClientOptions, CredentialFile, ServerAccess};
use agencysh_cluster::BackendKind;
use agencysh_control::RunControl;

use super::RunTarget;
use crate::cluster_error;
use crate::prelude::*;

/// Timeout for asking the target whether an address is one of its own.
const DISCOVERY_TIMEOUT: Duration = Duration::from_secs(2);

/// The user's settings for the target.
#[derive(Debug, Default)]
pub struct TargetSettings {
    /// The endpoints are the servers that the user has named; there are none if the run starts its own.
    pub options: ClientOptions,
    /// The topology file that lists them.
    pub topology: Option<PathBuf>,
    /// The route of the run.
    pub route: Routing,
    /// The addresses for which [`TargetAccess::for_urls`] has listed the servers of the target.
    looked_up: Mutex<HashSet<Endpoint>>,
}

impl TargetSettings {
    /// Records that the credentials of `options` are meant for its endpoints.
    pub fn new(options: ClientOptions, topology: Option<PathBuf>, route: Routing) -> Self {
        options.access.record_given(&options.endpoints);
        Self {
            options,
            topology,
            route,
            looked_up: Mutex::default(),
        }
    }

    /// The CA file of a target that is given by its endpoints.
    pub fn ca_file_of_endpoints(&self) -> Option<CredentialFile> {
        if self.topology.is_some() {
            return None;
        }
        self.options.access.tls.ca_file.clone()
    }
}

/// The servers of the target that are known at this moment, and how to reach them and others.
#[derive(Clone)]
pub struct TargetAccess {
    pub(super) servers: Vec<Endpoint>,
    /// The credentials, trust settings and route for `servers`.
    own: ServerAccess,
    /// The trust settings for other servers.
    others: TlsOptions,
    route: Routing,
    /// The servers that the run has started, to which `route` does not apply.
    started: Vec<Endpoint>,
    target: Arc<RunTarget>,
    control: RunControl,
}

impl TargetAccess {
    /// Looks at the target of a run, without sending a request or starting a server.
    ///
    /// # Errors
    /// The secret of servers that the run has started cannot be read.
    pub fn of(run: &Run) -> Result<Self> {
        let settings = &run.target.settings;
        let access = settings.options.access.clone();
        let servers = access.known.given();
        let is_named = !servers.is_empty();

        // Without named servers, trust settings can only be meant for those that the script chooses.
        let mut others = if is_named {
            TlsOptions::default()
        } else {
            access.tls.clone()
        };
        others.trusts_loopback = run.is_arangosh;

        let mut clusters = run.target.clusters.started_clusters();
        clusters.retain(|cluster| cluster.backend().kind() != BackendKind::Attached);
        let started = clusters.iter().flat_map(|cluster| cluster.backend().known_urls());
        let mut target = Self {
            route: settings.route.clone(),
            started: started.flat_map(|url| Endpoint::parse(&url)).collect(),
            servers,
            own: access,
            others,
            target: Arc::clone(&run.target),
            control: run.control.clone(),
        };

        let urls = match run.target.clusters.current() {
            Ok(cluster) => {
                let urls = cluster.backend().known_urls();
                if !urls.is_empty() {
                    target.own = cluster.backend().access().map_err(cluster_error)?;
                }
                urls
            }
            Err(_) => run.target.agency.known_urls(),
        };
        target.add_servers(urls.iter().filter_map(|url| Endpoint::parse(url).ok()));
        target.add_servers(target.own.known.learnt());
        Ok(target)
    }

    /// Like [`Self::of`], for a client of these URLs.
    ///
    /// A script may have an address of the target from elsewhere. If the target's TLS settings would make a
    /// difference, it is therefore asked for its servers before an address counts as somebody else's. A failure to
    /// list them is no error, because a script must be able to report that its cluster is down.
    ///
    /// # Errors
    /// As [`Self::of`].
    pub fn for_urls(run: &Run, urls: &[impl AsRef<str>]) -> Result<Self> {
        let mut target = Self::of(run)?;
        let settings = &run.target.settings;

        for url in urls {
            let Ok((address, _)) = Endpoint::split_url(url.as_ref()) else {
                continue;
            };
            if !target.has_own_tls_for(&address) || target.contains(&[url]) {
                continue;
            }
            let was_looked_up = lock(&settings.looked_up).contains(&address);
            if was_looked_up {
                continue;
            }
            // A target that has not responded is asked again next time.
            let has_responded = target.add_all_servers();
            if has_responded {
                lock(&settings.looked_up).insert(address);
            }
        }
        Ok(target)
    }

    /// Returns whether an address belongs to the target, which is asked for its servers if necessary.
    pub fn lists(run: &Run, address: &Endpoint) -> Result<bool> {
        let mut target = Self::of(run)?;
        let urls = [address.url()];
        Ok(target.contains(&urls) || (target.add_all_servers() && target.contains(&urls)))
    }

    /// Returns whether a handshake with this server may succeed only if it belongs to the target.
    fn has_own_tls_for(&self, address: &Endpoint) -> bool {
        let own = &self.own.tls;
        let has_own_ca = own.ca_file != self.others.ca_file;
        let has_own_certificate = own.client_cert.is_some() && self.others.client_cert.is_none();
        let is_less_strict = own.insecure && !self.others.accepts_any_at(address);
        address.is_tls() && (has_own_ca || has_own_certificate || is_less_strict)
    }

    /// A target with TLS gains no servers without it, because they would get its credentials in the clear.
    fn add_servers(&mut self, found: impl IntoIterator<Item = Endpoint>) {
        let needs_tls = self.own.known.given().iter().any(Endpoint::is_tls);
        self.servers
            .extend(found.into_iter().filter(|server| server.is_tls() || !needs_tls));
    }

    /// Adds the servers that the target lists, and returns whether it has responded.
    fn add_all_servers(&mut self) -> bool {
        let Ok(Some(client)) = self.target.agency.client(&self.control) else {
            return false;
        };
        let listed = client.with_timeout(DISCOVERY_TIMEOUT).servers();
        // The listing is not used itself: the client records the servers that it learns of in `known`.
        self.add_servers(self.own.known.learnt());
        // A single server has no others to list.
        matches!(listed, Ok(_) | Err(ClientError::NotAnAgent { .. }))
    }

    /// Adds the agents that the agency names, if it responds.
    pub fn add_agents(&mut self) {
        // The question would start the servers of a run that has named none.
        let is_named = !self.own.known.given().is_empty();
        if is_named
            && let Ok(Some(client)) = self.target.agency.client(&self.control)
            && let Ok(agents) = client.with_timeout(DISCOVERY_TIMEOUT).agents()
        {
            self.add_servers(agents.iter().filter_map(|agent| Endpoint::parse(&agent.endpoint).ok()));
        }
    }

    /// Returns whether all of these URLs lead to servers of the target.
    pub fn contains(&self, urls: &[impl AsRef<str>]) -> bool {
        !urls.is_empty()
            && urls
                .iter()
                .all(|url| self.servers.iter().any(|server| server.serves(url.as_ref())))
    }

    /// Like [`Self::contains`], but includes the servers that get no credentials because they lack TLS.
    fn is_in_its_network(&self, url: &str) -> bool {
        self.contains(&[url]) || self.own.known.learnt().iter().any(|server| server.serves(url))
    }

    fn is_started(&self, url: &str) -> bool {
        self.started.iter().any(|server| server.serves(url))
    }

    /// Returns whether a URL leads to a server of the target, or to one that the run has started.
    pub fn is_known(&self, url: &str) -> bool {
        self.is_in_its_network(url) || self.is_started(url)
    }

    /// Returns the defaults of a client of these URLs. It has credentials only if they all belong to the target.
    pub fn access_to(&self, urls: &[impl AsRef<str>]) -> ServerAccess {
        if self.contains(urls) {
            return self.own.clone();
        }

        let mut access = ServerAccess {
            tls: self.others.clone(),
            routing: self.route.clone(),
            ..ServerAccess::default()
        };
        if urls.iter().all(|url| self.is_started(url.as_ref())) {
            access.routing = Routing::default();
        }
        if urls.iter().any(|url| self.is_in_its_network(url.as_ref())) {
            access.known = self.own.known.fork();
        }
        access
    }
}
