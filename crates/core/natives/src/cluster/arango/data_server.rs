//! Chooses the server of `db`, which is never an agent.
//!
//! An agent has a database of its own, whose collections hold the Raft log. It serves requests for collections like any
//! other server, so a script that drops all of them there destroys the agency.

use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use agencysh_client::connection::{Connection, ConnectionOptions, ServerRequest};
use agencysh_client::http::{Endpoint, HttpError, Request};
use agencysh_client::{ClientError, Discovery};
use agencysh_cluster::{Cluster, Role};
use agencysh_model::copy;
use agencysh_runtime::prelude::*;
use agencysh_runtime::run_target::{ClusterId, Clusters, cluster_of, target_client};
use serde_json::Value;

use super::error::to_script_error;
use crate::cluster_error;
use crate::kinds;

/// An agent has no other database.
const ROLE_PATH: &str = "/_db/_system/_admin/server/role";
const ROLE_TIMEOUT: Duration = Duration::from_secs(2);

/// The connections of `arango` whose role is known.
#[derive(Default)]
struct Choices(Mutex<Vec<Choice>>);

struct Choice {
    asked: Weak<Connection>,
    /// The connection that takes its place, if it leads to an agent.
    coordinator: Option<Arc<Connection>>,
}

/// Returns the current connection of `arango`, or if that leads to an agent, one to a coordinator of the run's
/// cluster.
///
/// # Errors
/// `arango.no_coordinator`. Also fails if the current server does not respond, since it may be an agent.
pub(crate) fn connection(run: &Run) -> Result<Arc<Connection>> {
    choose(run, run.target.connections.current(&run.control)?)
}

/// As [`connection`], for a connection of `arango` that is or was `current`.
pub(super) fn choose(run: &Run, current: Arc<Connection>) -> Result<Arc<Connection>> {
    if !current.may_be_agent() {
        return Ok(current);
    }

    let choices = run.extension::<Choices>();
    let asked = Arc::downgrade(&current);
    if let Some(choice) = lock(&choices.0).iter().find(|choice| choice.asked.ptr_eq(&asked)) {
        let Some(coordinator) = &choice.coordinator else {
            return Ok(current);
        };
        coordinator.set_database(&current.database());
        return Ok(Arc::clone(coordinator));
    }

    let request = ServerRequest::new("GET", ROLE_PATH);
    let settings = run.target.connections.settings();
    let response = match current.send(request, settings, &run.control) {
        Ok(response) => response,
        Err(error) => return Err(to_script_error(error, ROLE_PATH, None)),
    };
    // A server that is starting or overloaded, or a gateway that cannot reach it, is asked again next time.
    if matches!(response.status, 408 | 429 | 500 | 502..=504) {
        return Ok(current);
    }

    let coordinator = if response.parsed.is_some_and(|body| body["role"] == "AGENT") {
        Some(Arc::new(connect_to_coordinator(run, &current)?))
    } else {
        None
    };
    let chosen = coordinator.clone().unwrap_or(current);

    let mut choices = lock(&choices.0);
    choices.retain(|choice| choice.asked.strong_count() > 0);
    choices.push(Choice { asked, coordinator });
    Ok(chosen)
}

/// Lets the next call look for another coordinator, after the chosen one has not responded.
pub(super) fn forget_coordinator(run: &Run) {
    lock(&run.extension::<Choices>().0).retain(|choice| choice.coordinator.is_none());
}

/// Connects to a coordinator of the run's cluster, to which the agent of `connection` has to belong.
fn connect_to_coordinator(run: &Run, connection: &Arc<Connection>) -> Result<Connection> {
    let agent = connection.to_options();
    let url = agent.endpoint.url();
    let refuse = |problem: &str| {
        let message = format!("db does not work on the agent {url}, and {problem}; connect to a coordinator");
        NativeError::arango(
            kinds::ARANGO_NO_COORDINATOR,
            ErrorCode::SimpleClientCouldNotConnect,
            message,
        )
    };

    if cluster_of(run, connection)? != ClusterId::TARGET {
        return Err(refuse("that is not known to belong to the target of the run"));
    }

    let found = match given_coordinator(run, &agent)? {
        Some(endpoint) => Some(endpoint),
        None => listed_coordinator(&Clusters::of_target(run)?)?,
    };
    let Some(endpoint) = found else {
        reject_copy(run)?;
        return Err(match run.target.settings.options.discovery {
            Discovery::Off => refuse("discovery is off"),
            _ => refuse("its cluster has no coordinator that responds"),
        });
    };

    // The servers that the user has given or the run has started need no permission.
    let own_urls = run.target.clusters.current().map(|own| own.backend().known_urls());
    let is_own = agent.access.known.is_given(&endpoint) || own_urls.is_ok_and(|urls| urls.contains(&endpoint.url()));

    let coordinator = ConnectionOptions {
        database: agent.database,
        access: agent.access,
        hosts: if is_own { None } else { run.hosts()? },
        ..ConnectionOptions::new(endpoint)
    };
    Connection::new(coordinator).map_err(|error| to_script_error(error, "db", None))
}

/// Fails if the run's agency is a copy. The advice to connect to a coordinator would lead to the original.
fn reject_copy(run: &Run) -> Result<()> {
    let Some(client) = target_client(run)? else {
        return Ok(());
    };
    let members = client.servers().map(|list| list.members);
    let mut endpoints = members.into_iter().flatten().filter_map(|member| member.endpoint);
    match endpoints.rfind(|endpoint| copy::is_moved(endpoint)) {
        Some(endpoint) => Err(ClientError::Http(HttpError::CopiedServer { endpoint }).into()),
        None => Ok(client.check_not_a_copy()?),
    }
}

/// Returns a coordinator among the endpoints that the user has given. The agency may know it at another address, so
/// each endpoint is asked for its role.
fn given_coordinator(run: &Run, agent: &ConnectionOptions) -> Result<Option<Endpoint>> {
    // Such a cluster has its servers at the given addresses.
    if run.target.clusters.current().is_ok() {
        return Ok(None);
    }

    let Some(client) = target_client(run)? else {
        return Ok(None);
    };
    let mut given = client.known_servers().given();
    given.retain(|endpoint| *endpoint != agent.endpoint);
    given.sort_by_key(Endpoint::url);
    for endpoint in given {
        let mut request = Request::to(&endpoint, "GET", ROLE_PATH).timeout(ROLE_TIMEOUT);
        request.auth = client.auth().header()?;
        if let Ok(response) = client.http().send(request, client.control())
            && serde_json::from_slice::<Value>(&response.body).is_ok_and(|body| body["role"] == "COORDINATOR")
        {
            return Ok(Some(endpoint));
        }
    }
    Ok(None)
}

/// Returns a coordinator of a cluster that is not down.
fn listed_coordinator(cluster: &Cluster) -> Result<Option<Endpoint>> {
    let mut coordinators = cluster.servers_with(Role::Coordinator).map_err(cluster_error)?;
    coordinators.retain(|server| !copy::is_moved(&server.url));

    let agency = cluster.backend().given_agency();
    for server in coordinators {
        if let Ok(endpoint) = Endpoint::parse(&server.url)
            && agency.is_none_or(|agency| agency.may_use(&endpoint))
            && !cluster.observe(server).map_err(cluster_error)?.state.is_down()
        {
            return Ok(Some(endpoint));
        }
    }
    Ok(None)
}
