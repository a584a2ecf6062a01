//! Creates agency clients for scripts, with the permissions of the run.

use std::sync::{Arc, Mutex};

use agencysh_client::http::{Endpoint, KnownServers};
use agencysh_client::{AgencyClient, ClientOptions};
use agencysh_control::RunControl;
use agencysh_runtime::prelude::*;

use crate::cluster::arango::TargetGuard;
use crate::cluster::connection_settings;

/// Returns the client of the agency that a run was started with, with the permissions of the run; `None` if there is
/// no such agency.
///
/// # Errors
/// The agency does not start.
pub fn target_client(run: &Run) -> Result<Option<AgencyClient>> {
    let client = run.extension::<AgencyTarget>().client(&run.control)?;
    Ok(client.map(|client| with_permissions(run, client)))
}

/// As [`target_client`], for the functions of scripts, which need an agency.
///
/// # Errors
/// `agency.no_target` if the run has no agency. Also fails if it does not start, or `arango` has left it.
pub fn current_client(run: &Run) -> Result<AgencyClient> {
    TargetGuard::check(run)?;
    target_client(run)?.ok_or_else(|| {
        let message = "this run has no agency: give it a target, or use agency::connect(#{ endpoints: [...] })";
        NativeError::arango("agency.no_target", ErrorCode::SimpleClientCouldNotConnect, message)
    })
}

/// Restricts a client to what the run may do: whether it may write, and which hosts it may contact.
fn with_permissions(run: &Run, mut client: AgencyClient) -> AgencyClient {
    if run.permissions().is_read_only() {
        client = client.read_only();
    }
    match run.permissions().hosts() {
        Some(hosts) => client.restrict_hosts(&hosts),
        None => client,
    }
}

/// Body of `agency::connect`.
pub(super) fn connect(run: &Run, options: &CallOptions) -> Result<AgencyClient> {
    let hosts = run.hosts()?;
    let endpoints = endpoints(options)?;
    let urls: Vec<_> = endpoints.iter().map(Endpoint::url).collect();
    let settings = connection_settings::of_agency(run, options)?;
    let defaults = ClientOptions {
        endpoints,
        hosts,
        ..ClientOptions::default()
    };
    let mut client_options = connection_settings::client_options(run, &urls, &settings, defaults)?;

    // A new client may reach any agency, unless its endpoints were learnt from the target. It works on a copy of what
    // is known, because the endpoints that a script names must not become servers of the target.
    let known = &mut client_options.access.known;
    let mut endpoints = client_options.endpoints.iter();
    *known = if endpoints.any(|endpoint| known.recipient_at(endpoint).is_some()) {
        known.fork()
    } else {
        KnownServers::default()
    };

    let client = AgencyClient::new(client_options, run.control.clone())?;
    Ok(with_permissions(run, client).with_velocypack(options.is_set("velocypack")?))
}

/// Parses the option `endpoints`, which is a string or an array of strings.
fn endpoints(options: &CallOptions) -> Result<Vec<Endpoint>> {
    let texts = match options.value("endpoints")? {
        Some(endpoint) if endpoint.is_string() => vec![endpoint.to_string()],
        _ => options.strings("endpoints")?.unwrap_or_default(),
    };

    let endpoints: Result<Vec<_>, _> = texts.iter().map(|text| Endpoint::parse(text)).collect();
    endpoints.map_err(|error| NativeError::arango(error.kind(), ErrorCode::BadParameter, error.to_string()))
}

/// Creates the run's client when a script first uses it.
pub type AgencyConnector = Arc<dyn Fn(&RunControl) -> Result<AgencyClient> + Send + Sync>;

/// The agency that a run was started with, whose client `agency::current()` returns.
///
/// The host adds it to the context:
/// `NativeContext::builder().extension(Arc::new(AgencyTarget::lazy(connector)))`.
#[derive(Default)]
pub struct AgencyTarget {
    connector: Option<AgencyConnector>,
    client: Mutex<Option<AgencyClient>>,
}

impl AgencyTarget {
    /// Creates the client on first use. After an error the next use tries again.
    pub fn lazy(connector: AgencyConnector) -> Self {
        Self {
            connector: Some(connector),
            ..Self::default()
        }
    }

    /// Returns whether the run has an agency, without starting or contacting it.
    pub(crate) fn is_configured(&self) -> bool {
        self.connector.is_some() || lock(&self.client).is_some()
    }

    /// Switches to another agency. Clients that scripts already hold stay connected to the old one.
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
