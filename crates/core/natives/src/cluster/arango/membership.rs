//! Finds out which cluster the server of a connection belongs to.
//!
//! An address proves that only if the connection was made to it as a server of the target. Any other server has to show
//! an id that the cluster lists. If either does not respond in time or refuses to tell, the server counts as one of
//! another cluster.

use std::time::Duration;

use agencysh_client::connection::{Connection, ServerRequest, SharedConnectionSettings};
use agencysh_client::http::Endpoint;
use agencysh_client::{AgencyClient, ClientOptions, used_agents};
use agencysh_cluster::processes::INSTANCE_INFO_VARIABLE;
use agencysh_cluster::{BackendKind, Cluster, Role};
use agencysh_model::copy;
use agencysh_runtime::prelude::*;

use super::ArangoTarget;
use crate::agency::AgencyTarget;
use crate::cluster::Clusters;
use crate::cluster::handles::restricted;
use crate::cluster::target::{TargetAccess, TargetSettings};
use crate::cluster_error;

/// An agent has only `_system`, and a user may have only the current database.
const STATUS_PATHS: [&str; 2] = ["/_db/_system/_admin/status", "/_admin/status"];

/// The longest wait for an id, or for a list of servers. While an agent hangs, a coordinator needs 5 s for the list.
pub(super) const PROBE_TIMEOUT: Duration = Duration::from_secs(10);

/// The wait for a list that only saves a reconnect. The server may hang, which is why the script wants to leave it.
const BRIEF_TIMEOUT: Duration = Duration::from_secs(1);

/// Identifies a server. The copy of a data directory has the same ids, but its agents are at other addresses.
#[derive(Clone)]
pub(super) struct ServerId {
    id: String,
    /// The agents that it works with; none if it does not name them.
    pub(super) agents: Vec<Endpoint>,
}

impl ServerId {
    fn may_work_with(&self, agents: &[Endpoint]) -> bool {
        self.agents.is_empty() || agents.is_empty() || self.agents.iter().any(|own| agents.contains(own))
    }

    fn is_same_as(&self, other: &Self) -> bool {
        self.id == other.id && self.may_work_with(&other.agents)
    }
}

fn endpoints<'a>(addresses: impl Iterator<Item = &'a str>) -> Vec<Endpoint> {
    addresses.filter_map(|address| Endpoint::parse(address).ok()).collect()
}

/// Returns the id of a server; `None` if it does not show one.
pub(super) fn server_id(run: &Run, connection: &Connection) -> Option<ServerId> {
    // The run knows the ids of its own servers even while they are down.
    if let Some(cluster) = launched_cluster(run, connection) {
        let id = cluster.find(&connection.endpoint().url()).ok()?.id?;
        let agents = cluster.servers_with(Role::Agent).ok()?;
        let agents = endpoints(agents.iter().map(|agent| agent.url.as_str()));
        return Some(ServerId { id, agents });
    }

    let settings = run.extension::<ArangoTarget>().connections.settings();
    let settings = SharedConnectionSettings {
        timeout: settings.timeout.min(PROBE_TIMEOUT),
        ..settings
    };
    for path in STATUS_PATHS {
        let response = connection.send(ServerRequest::new("GET", path), settings, &run.control);
        let status = response.ok()?.parsed.unwrap_or_default();
        if let Some(id) = status["serverInfo"]["persistedId"].as_str() {
            let agents = if status["serverInfo"]["role"] == "AGENT" {
                let pool = client_of(run, connection).ok()?.with_timeout(PROBE_TIMEOUT).agents();
                endpoints(pool.iter().flatten().map(|agent| agent.endpoint.as_str()))
            } else {
                endpoints(used_agents(&status))
            };
            return Some(ServerId {
                id: id.to_owned(),
                agents,
            });
        }
    }
    None
}

/// Returns whether a connection was made to a server of the run's target, under an address that the target has.
///
/// The address alone is not enough: a cluster behind a tunnel may list one at which another cluster listens here.
pub(super) fn is_made_for_target(run: &Run, connection: &Connection) -> bool {
    let urls = [connection.endpoint().url()];
    let Some(target) = TargetAccess::of(run).ok().filter(|target| target.contains(&urls)) else {
        return false;
    };
    if let Some(launched) = launched_cluster(run, connection) {
        return run.extension::<Clusters>().is_target(&launched);
    }

    // A connection that shares the knowledge of the target checks the id of a server at a learnt address.
    let own = connection.to_options().access.known;
    let given = target.access_to(&urls).known.given();
    given.iter().any(|endpoint| own.is_given(endpoint))
}

/// Returns whether a connection leads to a server of the run's target. Its address may be spelled in any way.
/// `None` means that the server or the target does not tell.
///
/// # Errors
/// The run has to end.
pub(super) fn leads_to_target(run: &Run, connection: &Connection) -> Result<Option<bool>> {
    if is_made_for_target(run, connection) {
        return Ok(Some(true));
    }
    // Asking an unused cluster for its servers would start them.
    let clusters = run.extension::<Clusters>();
    if clusters.current().is_ok_and(|own| !own.backend().is_started()) {
        return Ok(Some(false));
    }

    let Ok(Some(target)) = run.extension::<AgencyTarget>().client(&run.control) else {
        return Ok(None);
    };
    let is_member = server_id(run, connection).and_then(|id| lists(&target, &id));
    run.control.check()?;
    Ok(is_member)
}

/// As [`leads_to_target`], but a server that shows no id, because it is down, counts by its address. So does the
/// target after a failover.
///
/// # Errors
/// The run has to end.
pub(super) fn is_in_target(run: &Run, connection: &Connection) -> Result<Option<bool>> {
    Ok(match leads_to_target(run, connection)? {
        None if TargetAccess::lists_alias(run, connection.endpoint())? => Some(true),
        None => {
            let named = run.extension::<TargetSettings>().options().endpoints;
            let lists_target = lists_any(client_of(run, connection)?, &named, PROBE_TIMEOUT);
            if lists_target { Some(true) } else { None }
        }
        verdict => verdict,
    })
}

/// Returns whether ArangoDB's test framework runs this process. It starts all servers that its suites move between.
pub(super) fn is_in_framework(run: &Run) -> bool {
    run.is_arangosh && std::env::var_os(INSTANCE_INFO_VARIABLE).is_some_and(|servers| !servers.is_empty())
}

/// Returns whether a connection, or else the target, leads to servers that the run has not started.
pub(super) fn is_running(run: &Run, connection: Option<&Connection>) -> bool {
    if let Some(connection) = connection {
        return launched_cluster(run, connection).is_none();
    }
    match run.extension::<Clusters>().current() {
        Ok(own) => own.backend().kind() == BackendKind::Attached,
        Err(_) => run.extension::<AgencyTarget>().is_configured(),
    }
}

/// Returns whether `later` leads to servers that the run has started, or to the cluster of `earlier`, which is the
/// target unless it leads to servers that were running already.
///
/// # Errors
/// The run has to end.
pub(super) fn has_stayed(run: &Run, earlier: Option<&Connection>, later: &Connection) -> Result<bool> {
    if launched_cluster(run, later).is_some() {
        return Ok(true);
    }
    let Some(earlier) = earlier.filter(|earlier| launched_cluster(run, earlier).is_none()) else {
        let has_target = run.extension::<AgencyTarget>().is_configured();
        return Ok(!has_target || is_in_target(run, later)? == Some(true));
    };

    // The earlier server may be down by now, and then only its address is known.
    Ok(is_same_cluster(run, earlier, None, later)?
        || (is_in_target(run, earlier)? == Some(true) && is_in_target(run, later)? == Some(true))
        || lists_any(
            client_of(run, later)?,
            std::slice::from_ref(earlier.endpoint()),
            PROBE_TIMEOUT,
        ))
}

/// Returns whether the cluster of a connection is known to have a server at an address.
pub(super) fn has_address(run: &Run, connection: &Connection, address: &Endpoint) -> bool {
    let is_of_target = || {
        TargetAccess::lists_alias(run, address).unwrap_or(false)
            && is_in_target(run, connection).is_ok_and(|verdict| verdict == Some(true))
    };
    connection.endpoint().url() == address.url()
        || is_of_target()
        || client_of(run, connection)
            .is_ok_and(|client| lists_any(client, std::slice::from_ref(address), BRIEF_TIMEOUT))
}

fn lists_any(client: AgencyClient, addresses: &[Endpoint], timeout: Duration) -> bool {
    let list = client.with_timeout(timeout).servers().unwrap_or_default();
    let listed = endpoints(list.members.iter().filter_map(|member| member.endpoint.as_deref()));
    addresses.iter().any(|address| listed.contains(address))
}

/// Returns whether two connections lead to one cluster. The server of `earlier` may be down if its id is known.
///
/// # Errors
/// The run has to end.
pub(super) fn is_same_cluster(
    run: &Run,
    earlier: &Connection,
    earlier_id: Option<ServerId>,
    later: &Connection,
) -> Result<bool> {
    if earlier.endpoint().url() == later.endpoint().url() {
        // A forwarded port may lead to another cluster by now.
        return Ok(earlier_id.is_none_or(|id| server_id(run, later).is_none_or(|now| now.may_work_with(&id.agents))));
    }
    if is_made_for_target(run, earlier) && is_made_for_target(run, later) {
        return Ok(true);
    }

    let is_same = match (earlier_id.or_else(|| server_id(run, earlier)), server_id(run, later)) {
        (Some(earlier_id), Some(later_id)) => {
            earlier_id.is_same_as(&later_id) || lists(&client_of(run, later)?, &earlier_id) == Some(true)
        }
        _ => false,
    };
    run.control.check()?;
    Ok(is_same)
}

/// Returns whether there is evidence that two connections lead to different clusters, which the run has not both
/// started.
pub(super) fn is_other_cluster(run: &Run, earlier: &Connection, later: &Connection) -> bool {
    let is_launched = [earlier, later].map(|connection| launched_cluster(run, connection).is_some());
    if is_launched.contains(&true) {
        return is_launched.contains(&false);
    }
    if earlier.endpoint() == later.endpoint() || (is_made_for_target(run, earlier) && is_made_for_target(run, later)) {
        return false;
    }

    let Some(earlier_id) = server_id(run, earlier) else {
        return false;
    };
    let Some(later_id) = server_id(run, later) else {
        return false;
    };
    // Behind tunnels, the agents of two clusters may have the same addresses.
    let is_unlisted = || client_of(run, later).is_ok_and(|client| lists(&client, &earlier_id) == Some(false));
    !earlier_id.may_work_with(&later_id.agents) || (earlier_id.id != later_id.id && is_unlisted())
}

/// Returns the cluster of a connection: one that the run has, or else the one that the server lists.
///
/// # Errors
/// As [`Cluster::discover`].
pub(super) fn cluster_of(run: &Run, connection: &Connection) -> Result<Cluster> {
    if let Some(cluster) = started_cluster(run, connection) {
        return Ok(cluster);
    }
    if leads_to_target(run, connection)? == Some(true) {
        return Clusters::of_target(run);
    }

    let permissions = run.permissions();
    let found = Cluster::discover(client_of(run, connection)?, permissions.hosts().as_deref());
    Ok(restricted(found.map_err(cluster_error)?, permissions))
}

/// Returns the run's first cluster or one that it has launched, if that has a server at the connection's address.
fn started_cluster(run: &Run, connection: &Connection) -> Option<Cluster> {
    let has_server = |cluster: &Cluster| {
        let urls = cluster.backend().known_urls();
        urls.iter().any(|url| connection.endpoint().serves(url))
    };
    let clusters = run.extension::<Clusters>().started_clusters();
    clusters.into_iter().rfind(has_server)
}

/// As [`started_cluster`], without the servers of a topology file.
fn launched_cluster(run: &Run, connection: &Connection) -> Option<Cluster> {
    started_cluster(run, connection).filter(|cluster| cluster.backend().kind() != BackendKind::Attached)
}

/// Returns whether the cluster of a client has a server with this id; `None` if it does not respond. The copy of a dump
/// only names its original's.
fn lists(client: &AgencyClient, server: &ServerId) -> Option<bool> {
    let list = client.clone().with_timeout(PROBE_TIMEOUT).servers().ok()?;
    if !server.may_work_with(&endpoints(list.agents.iter().map(|agent| agent.endpoint.as_str()))) {
        return Some(false);
    }

    let id = server.id.as_str();
    let member = list.members.iter().find(|member| member.id == id);
    let is_member = member.is_some_and(|member| !member.endpoint.as_deref().is_some_and(copy::is_moved));
    Some(is_member || list.agents.iter().any(|agent| agent.id == id))
}

/// Creates an agency client with the address and the credentials of a connection.
fn client_of(run: &Run, connection: &Connection) -> Result<AgencyClient> {
    let mut server = connection.to_options();
    // What this client learns must not make a server part of the target.
    server.access.known = server.access.known.fork();

    let options = ClientOptions {
        endpoints: vec![server.endpoint],
        access: server.access,
        hosts: server.hosts,
        discovery: run.extension::<TargetSettings>().discovery(),
        ..ClientOptions::default()
    };
    Ok(AgencyClient::new(options, run.control.clone())?)
}
