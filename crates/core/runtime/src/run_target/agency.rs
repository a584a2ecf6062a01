//! The agency of the target, and its client for scripts.

use std::sync::{Arc, Mutex};

use agencysh_client::AgencyClient;
use agencysh_control::RunControl;

use super::rules;
use crate::kinds;
use crate::prelude::*;

/// Returns the client of the agency that a run was started with, with the permissions of the run; `None` if there is
/// no such agency.
///
/// # Errors
/// The agency does not start.
pub fn target_client(run: &Run) -> Result<Option<AgencyClient>> {
    let client = run.target.agency.client(&run.control)?;
    Ok(client.map(|client| with_permissions(run, client)))
}

/// As [`target_client`], for the functions of scripts, which need an agency.
///
/// # Errors
/// `agency.no_target` if the run has no agency. Also fails if it does not start, or `arango` has left it.
pub fn current_client(run: &Run) -> Result<AgencyClient> {
    rules::check_target(run)?;
    target_client(run)?.ok_or_else(|| {
        let message = "this run has no agency: give it a target, or use agency::connect(#{ endpoints: [...] })";
        NativeError::arango(kinds::AGENCY_NO_TARGET, ErrorCode::SimpleClientCouldNotConnect, message)
    })
}

/// Restricts a client to what the run may do: whether it may write, and which hosts it may contact.
pub fn with_permissions(run: &Run, mut client: AgencyClient) -> AgencyClient {
    if run.permissions().is_read_only() {
        client = client.read_only();
    }
    match run.permissions().hosts() {
        Some(hosts) => client.restrict_hosts(&hosts),
        None => client,
    }
}

/// Creates the run's client when a script first uses it.
pub type AgencyConnector = Arc<dyn Fn(&RunControl) -> Result<AgencyClient> + Send + Sync>;

/// The agency that a run was started with, whose client `agency::current()` returns.
#[derive(Default)]
pub struct TargetAgency {
    connector: Option<AgencyConnector>,
    client: Mutex<Option<AgencyClient>>,
}

impl TargetAgency {
    /// Creates the client on first use. After an error the next use tries again.
    pub fn lazy(connector: AgencyConnector) -> Self {
        Self {
            connector: Some(connector),
            ..Self::default()
        }
    }

    /// Puts another client in its place, such as that of a dump, before a script runs.
    pub fn replace(&self, client: AgencyClient) {
        *lock(&self.client) = Some(client);
    }

    /// Returns the client if it exists. Does not wait for one that is still being created.
    pub fn existing_client(&self) -> Option<AgencyClient> {
        self.client.try_lock().ok()?.clone()
    }

    /// Returns the endpoints of the client, which include the leader that a given endpoint has redirected it to.
    pub(crate) fn known_urls(&self) -> Vec<String> {
        lock(&self.client)
            .as_ref()
            .map(AgencyClient::endpoints)
            .unwrap_or_default()
    }

    /// The client, created on first use; `None` when the run has no agency.
    ///
    /// # Errors
    /// The connector fails.
    pub fn client(&self, control: &RunControl) -> Result<Option<AgencyClient>> {
        let mut client = lock(&self.client);
        if let (None, Some(connector)) = (&*client, &self.connector) {
            *client = Some(connector(control)?);
        }
        Ok(client.clone())
    }
}
