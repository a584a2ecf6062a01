//! Quick requests to the target of a session, for its prompt and for completion.

use std::sync::Arc;
use std::time::Duration;

use agencysh_client::AgencyClient;
use agencysh_client::connection::{Connection, ServerRequest, SharedConnectionSettings};
use agencysh_control::RunControl;
use agencysh_natives::NativeContext;
use agencysh_runtime::run_target::RunTarget;
use serde_json::Value;

/// Sends requests to the target of a session from any thread. It neither disturbs a running script nor starts servers.
#[derive(Clone)]
pub(crate) struct TargetProbe {
    target: Arc<RunTarget>,
    /// The control of the session's runs.
    control: RunControl,
    may_connect: bool,
}

impl TargetProbe {
    pub(crate) fn new(context: &NativeContext, may_connect: bool) -> Self {
        Self {
            target: Arc::clone(&context.target),
            control: context.control.clone(),
            may_connect,
        }
    }

    /// Returns a probe that has no target, and so sends nothing.
    pub(crate) fn without_target(&self) -> Self {
        Self {
            target: Arc::default(),
            control: self.control.clone(),
            may_connect: false,
        }
    }

    /// Returns a client of the agency with this timeout; `None` if there is no agency, or it has not been started.
    pub(crate) fn client(&self, timeout: Duration) -> Option<AgencyClient> {
        let client = match self.target.agency.existing_client() {
            Some(client) => client,
            // Scripts get this client too. It needs their `RunControl`, or Ctrl-C would not stop their requests.
            None if self.is_running() => self.target.agency.client(&self.control).ok()??,
            None => return None,
        };
        Some(client.probe(timeout))
    }

    /// Returns whether the target is simulated, so that waiting for a response advances its clock.
    pub(crate) fn is_simulated(&self) -> bool {
        self.control.environment().simulation().is_some()
    }

    /// Returns whether the target is known to run, so that creating a client starts no servers. A connection of
    /// `arango` proves that, unless a script has pointed it at another server.
    fn is_running(&self) -> bool {
        if self.may_connect {
            return true;
        }
        self.target.connections.existing().is_some() && self.reconnected().is_none()
    }

    /// Returns the connection of `arango` and `db`; `None` if there is no server, or it has not been started.
    pub(crate) fn connection(&self) -> Option<Arc<Connection>> {
        match self.target.connections.existing() {
            None if self.may_connect => self.target.connections.current(&self.control).ok(),
            existing => existing,
        }
    }

    /// Returns the connection of `arango` and `db` if a script has chosen it.
    pub(crate) fn reconnected(&self) -> Option<Arc<Connection>> {
        self.target.connections.reconnected()
    }

    /// Returns whether both probes belong to the same host.
    pub(crate) fn is_same(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.target, &other.target)
    }

    /// Returns the body of the response to `GET path` on [`Self::connection`], if there is one in time.
    pub(crate) fn get(&self, path: &str, timeout: Duration) -> Option<Value> {
        let control = self.control.independent_after(timeout);
        let request = ServerRequest::new("GET", path);
        let response = self
            .connection()?
            .send(request, SharedConnectionSettings::default(), &control);
        response.ok()?.parsed
    }

    /// Returns the names that the session's own cluster has for its servers, such as `dbserver1`.
    pub(crate) fn server_names(&self, timeout: Duration) -> Vec<String> {
        let Ok(cluster) = self.target.clusters.current() else {
            return Vec::new();
        };
        // A cluster starts on first use, and a probe must not start it.
        if self.client(timeout).is_none() {
            return Vec::new();
        }

        let cluster = cluster.with_control(self.control.independent_after(timeout));
        let servers = cluster.servers().unwrap_or_default();
        servers.into_iter().map(|server| server.name).collect()
    }
}
