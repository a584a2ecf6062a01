//! `agency::connect`: creates a client of any agency, with the permissions of the run.

use agencysh_client::http::{Endpoint, KnownServers};
use agencysh_client::{AgencyClient, ClientOptions};
use agencysh_runtime::prelude::*;
use agencysh_runtime::run_target::with_permissions;

use crate::connection_settings;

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
