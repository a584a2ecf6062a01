//! Chooses the server of `db`, which is never an agent.
//!
//! An agent has a database of its own, whose collections hold the Raft log. It serves requests for collections like any
//! other server, so a script that drops all of them there destroys the agency.

use std::sync::{Arc, Mutex};

use agencysh_client::connection::{Connection, ConnectionOptions, ServerRequest};
use agencysh_client::http::Endpoint;
use agencysh_client::{AgencyClient, ClientOptions};
use agencysh_cluster::{Cluster, Role};
use agencysh_runtime::prelude::*;

use super::ArangoTarget;
use super::error::to_script_error;
use super::requests::to_failed_request;
use crate::agency::with_permissions;
use crate::cluster_error;

/// An agent has no other database.
const ROLE_PATH: &str = "/_db/_system/_admin/server/role";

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
        ..ClientOptions::default()
    };
    let client = with_permissions(run, AgencyClient::new(options, run.control.clone())?);
    let cluster = Cluster::discover(client).map_err(cluster_error)?;

    for server in cluster.servers_with(Role::Coordinator).map_err(cluster_error)? {
        // The tree must not be able to direct the credentials to a socket, or away from TLS.
        let Ok(endpoint @ Endpoint::Tcp { .. }) = Endpoint::parse(&server.url) else {
            continue;
        };
        if agent.endpoint.is_tls() && !endpoint.is_tls() {
            continue;
        }
        if cluster.observe(server).map_err(cluster_error)?.state.is_down() {
            continue;
        }

        let coordinator = ConnectionOptions {
            database: agent.database,
            access: agent.access,
            hosts: run.hosts()?,
            ..ConnectionOptions::new(endpoint)
        };
        return Connection::new(coordinator).map_err(|error| to_script_error(error, "db", None));
    }

    let message = format!(
        "db does not work on the agent {}, and its cluster has no coordinator that responds; connect to a coordinator",
        agent.endpoint.url()
    );
    Err(NativeError::arango(
        "arango.no_coordinator",
        ErrorCode::SimpleClientCouldNotConnect,
        message,
    ))
}
