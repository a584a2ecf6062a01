//! The credentials and trust settings of the run's target, from which every client of a script is made.

use std::sync::Mutex;
use std::time::Duration;

use agencysh_client::ClientOptions;
use agencysh_client::http::{Endpoint, TlsOptions};
use agencysh_cluster::{Cluster, ServerAccess};
use agencysh_runtime::prelude::*;

use crate::agency::AgencyTarget;
use crate::cluster::Clusters;
use crate::cluster_error;

/// Timeout for asking the agency whether a redirect leads to one of its agents.
const DISCOVERY_TIMEOUT: Duration = Duration::from_secs(2);

/// What the user has said about the target. The host adds it to the context.
#[derive(Debug, Default)]
pub struct TargetSettings(Mutex<ClientOptions>);

impl TargetSettings {
    /// The endpoints of `options` are the servers that the user has named; there are none if the run starts its own.
    pub fn new(options: ClientOptions) -> Self {
        Self(Mutex::new(options))
    }

    /// Switches to another target.
    pub fn replace(&self, options: ClientOptions) {
        *lock(&self.0) = options;
    }
}

/// The servers of the target that are known at this moment, and how to reach them and others.
#[derive(Debug, Clone)]
pub struct TargetAccess {
    servers: Vec<Endpoint>,
    own: ServerAccess,
    others: TlsOptions,
    /// Whether the user has named servers. The trust settings are then meant for those.
    is_named: bool,
}

impl TargetAccess {
    /// Looks at the target of a run, without sending a request or starting a server.
    ///
    /// # Errors
    /// The secret of servers that the run has started cannot be read.
    pub fn of(run: &Run) -> Result<Self> {
        let ClientOptions {
            endpoints, auth, tls, ..
        } = lock(&run.extension::<TargetSettings>().0).clone();
        let mut target = Self {
            is_named: !endpoints.is_empty(),
            servers: endpoints,
            others: tls.clone(),
            own: ServerAccess { auth, tls },
        };

        // Without named servers, a client certificate can only be meant for those that the script chooses.
        if target.is_named {
            target.others = target.others.without_client_cert();
        }

        if let Ok(cluster) = run.extension::<Clusters>().current() {
            let urls = cluster.backend().known_urls();
            if !urls.is_empty() {
                target.own = cluster.backend().access().map_err(cluster_error)?;
                target.add_servers(urls);
            }
        } else {
            target.add_servers(run.extension::<AgencyTarget>().known_urls());
        }
        Ok(target)
    }

    /// A target with TLS gains no servers without it, because they would get its credentials in the clear.
    fn add_servers(&mut self, urls: impl IntoIterator<Item = String>) {
        let needs_tls = self.servers.iter().any(Endpoint::is_tls);
        let found = urls.into_iter().filter_map(|url| Endpoint::parse(&url).ok());
        self.servers
            .extend(found.filter(|server| server.is_tls() || !needs_tls));
    }

    /// Adds the agents that the agency names, if it responds.
    pub(crate) fn with_agents(mut self, agency: &AgencyTarget, control: &agencysh_control::RunControl) -> Self {
        if let Ok(Some(client)) = agency.client(control)
            && let Ok((_, agents)) = Cluster::discover_agents(client.with_timeout(DISCOVERY_TIMEOUT))
        {
            self.add_servers(agents.into_iter().map(|agent| agent.url));
        }
        self
    }

    /// Returns whether all of these URLs lead to servers of the target.
    pub fn contains(&self, urls: &[impl AsRef<str>]) -> bool {
        !urls.is_empty()
            && urls
                .iter()
                .all(|url| self.servers.iter().any(|server| server.serves(url.as_ref())))
    }

    /// Returns the defaults of a client of these URLs. It has credentials only if they all belong to the target.
    pub fn access_to(&self, urls: &[impl AsRef<str>]) -> ServerAccess {
        if self.contains(urls) {
            return self.own.clone();
        }
        ServerAccess {
            tls: self.others.clone(),
            ..ServerAccess::default()
        }
    }

    /// Like [`Self::access_to`] for servers whose topology file or snapshot has settings of its own. What the user has
    /// said outranks these, unless it was said about another cluster.
    pub fn access_with(&self, urls: &[impl AsRef<str>], mut described: ServerAccess) -> ServerAccess {
        let own = self.access_to(urls);
        if self.contains(urls) || !self.is_named {
            return own.or(described);
        }

        described.tls.insecure = own.tls.insecure;
        described.or(own)
    }
}
