//! Chooses the server of `db`, which is never an agent.
//!
//! An agent has a database of its own, whose collections hold the Raft log. It serves requests for collections like any
//! other server, so a script that drops all of them there destroys the agency.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh_client::connection::{Connection, ConnectionOptions, ServerRequest};
use agencysh_client::http::{Endpoint, Request};
use agencysh_client::{AgencyClient, ClientOptions, Discovery};
use agencysh_cluster::{Cluster, Role};
use agencysh_runtime::prelude::*;
use serde_json::Value;

use super::ArangoTarget;
use super::error::to_script_error;
use super::requests::to_failed_request;
use crate::agency::with_permissions;
use crate::cluster_error;
use crate::target::TargetSettings;

/// An agent has no other database.
const ROLE_PATH: &str = "/_db/_system/_admin/server/role";
const ROLE_TIMEOUT: Duration = Duration::from_secs(2);

/// The connection of `arango` for which a server was last chosen, and the connection to that server.
#[derive(Default)]
struct LastChoice(Mutex<Option<(Arc<Connection>, Arc<Connection>)>>);

/// Returns the current connection of `arango`, or if that leads to an agent, one to a coordinator of its cluster.
///
/// # Errors
/// `arango.no_coordinator`. Also fails if the current server does not respond, since it may be an agent.
pub(crate) fn connection(run: &Run) -> Result<Arc<Connection>> {
    let target = run.extension::<ArangoTarget>();
    let current = target.current(&run.control)?;
    if !current.may_be_agent() {
        return Ok(current);
    }

    let last = run.extension::<LastChoice>();
    if let Some((asked, chosen)) = &*lock(&last.0)
        && Arc::ptr_eq(asked, &current)
    {
        chosen.set_database(&current.database());
        return Ok(Arc::clone(chosen));
    }

    let request = ServerRequest::new("GET", ROLE_PATH);
    let response = match current.send(request, target.connections.settings(), &run.control) {
        Ok(response) => response,
        Err(error) => return Err(to_failed_request(error, ROLE_PATH)?.into_error()),
    };
    // A server that is starting or overloaded, or a gateway that cannot reach it, is asked again next time.
    if matches!(response.status, 408 | 429 | 500 | 502..=504) {
        return Ok(current);
    }

    let chosen = if response.parsed.is_some_and(|body| body["role"] == "AGENT") {
        Arc::new(connect_to_coordinator(run, current.to_options())?)
    } else {
        Arc::clone(&current)
    };
    *lock(&last.0) = Some((current, Arc::clone(&chosen)));
    Ok(chosen)
}

/// Lets the next call look for another coordinator, after the chosen one has not responded.
pub(super) fn forget_coordinator(run: &Run) {
    lock(&run.extension::<LastChoice>().0).take_if(|(asked, chosen)| !Arc::ptr_eq(asked, chosen));
}

fn connect_to_coordinator(run: &Run, agent: ConnectionOptions) -> Result<Connection> {
    let options = ClientOptions {
        endpoints: vec![agent.endpoint.clone()],
        access: agent.access.clone(),
        discovery: run.extension::<TargetSettings>().discovery(),
        ..ClientOptions::default()
    };
    let client = with_permissions(run, AgencyClient::new(options, run.control.clone())?);

    if let Some(endpoint) = find_coordinator(&client)? {
        // The servers that the user has given need no permission.
        let hosts = if client.known_servers().is_given(&endpoint) {
            None
        } else {
            run.hosts()?
        };
        let coordinator = ConnectionOptions {
            database: agent.database,
            access: agent.access,
            hosts,
            ..ConnectionOptions::new(endpoint)
        };
        return Connection::new(coordinator).map_err(|error| to_script_error(error, "db", None));
    }

    let problem = match client.options().discovery {
        Discovery::Off => "discovery is off",
        _ => "its cluster has no coordinator that responds",
    };
    let message = format!(
        "db does not work on the agent {}, and {problem}; connect to a coordinator",
        agent.endpoint.url()
    );
    Err(NativeError::arango(
        "arango.no_coordinator",
        ErrorCode::SimpleClientCouldNotConnect,
        message,
    ))
}

/// Returns a coordinator among the given endpoints, or else one that the agency names and that is not down.
fn find_coordinator(client: &AgencyClient) -> Result<Option<Endpoint>> {
    // The agency may know a given coordinator at another address, so each endpoint is asked for its role.
    let mut given = client.known_servers().given();
    given.retain(|endpoint| !client.options().endpoints.contains(endpoint));
    given.sort_by_key(Endpoint::url);
    for endpoint in given {
        let mut request = Request::new("GET", endpoint.url() + ROLE_PATH).timeout(ROLE_TIMEOUT);
        request.auth = client.auth().header().map_err(|error| cluster_error(error.into()))?;
        if let Ok(response) = client.http().send(request, client.control())
            && serde_json::from_slice::<Value>(&response.body).is_ok_and(|body| body["role"] == "COORDINATOR")
        {
            return Ok(Some(endpoint));
        }
    }

    let cluster = Cluster::discover(client.clone()).map_err(cluster_error)?;
    for server in cluster.servers_with(Role::Coordinator).map_err(cluster_error)? {
        if let Ok(endpoint) = Endpoint::parse(&server.url)
            && client.may_use(&endpoint)
            && !cluster.observe(server).map_err(cluster_error)?.state.is_down()
        {
            return Ok(Some(endpoint));
        }
    }
    Ok(None)
}
