//! Finds the cluster of a connection, once for each connection.
//!
//! This file sends the requests, and [`membership`] judges their results. A server of which it stays unknown counts as
//! one of a cluster of its own.

use std::cell::LazyCell;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use agencysh_client::connection::{Connection, ServerRequest, SharedConnectionSettings};
use agencysh_client::http::Endpoint;
use agencysh_client::{AgencyClient, ClientOptions, ClusterMembers, Membership, ServerIdentity, membership};
use agencysh_cluster::{BackendKind, Cluster, Role};

use super::TargetAccess;
use crate::prelude::*;

/// An agent has only `_system`, and a user may have only the current database.
const STATUS_PATHS: [&str; 2] = ["/_db/_system/_admin/status", "/_admin/status"];

/// The longest wait for an id, or for a list of servers. While an agent hangs, a coordinator needs 5 s for the list.
const PROBE_TIMEOUT: Duration = Duration::from_secs(10);

/// The wait for a list that only saves a reconnect. The server may hang, which is why the script wants to leave it.
const BRIEF_TIMEOUT: Duration = Duration::from_secs(2);

/// Stands for a cluster within one run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct ClusterId(usize);

impl ClusterId {
    /// The cluster of the target.
    pub const TARGET: Self = Self(0);
}

/// What a run has found out about its connections.
#[derive(Default)]
pub(super) struct SeenClusters {
    clusters: ByConnection<ClusterId>,
    identities: ByConnection<ServerIdentity>,
    /// One server of each cluster. That of the target may be missing.
    servers: Mutex<Vec<(ClusterId, ServerIdentity)>>,
    /// Set once a value belongs to one of them, and so has to follow reconnects.
    pub(super) has_values: AtomicBool,
}

impl SeenClusters {
    /// Remembers a server, by which its cluster is recognized even after that server is lost.
    fn record(&self, cluster: Option<ClusterId>, server: ServerIdentity) -> ClusterId {
        let mut servers = lock(&self.servers);
        let cluster = cluster.unwrap_or(ClusterId(servers.len() + 1));
        match servers.iter_mut().find(|(known, _)| *known == cluster) {
            Some((_, known)) if server.id().is_some() => *known = server,
            Some(_) => {}
            None => servers.push((cluster, server)),
        }
        cluster
    }
}

/// A value for each connection that is still open.
struct ByConnection<T>(Mutex<Vec<(Weak<Connection>, T)>>);

impl<T> Default for ByConnection<T> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<T: Clone> ByConnection<T> {
    /// `find` runs without the lock. Its result is dropped if the run has been stopped meanwhile.
    fn get_or_find(&self, run: &Run, connection: &Arc<Connection>, find: impl FnOnce() -> Result<T>) -> Result<T> {
        let key = Arc::downgrade(connection);
        let known = || Some(lock(&self.0).iter().find(|(open, _)| open.ptr_eq(&key))?.1.clone());
        if let Some(value) = known() {
            return Ok(value);
        }

        let value = find()?;
        run.control.check()?;
        // Another task may have been quicker.
        Ok(known().unwrap_or_else(|| {
            let mut values = lock(&self.0);
            values.retain(|(open, _)| open.strong_count() > 0);
            values.push((key.clone(), value.clone()));
            value
        }))
    }
}

/// Returns the cluster of a connection. An address that the run does not know costs requests.
///
/// # Errors
/// The run has to end.
pub fn cluster_of(run: &Run, connection: &Arc<Connection>) -> Result<ClusterId> {
    let seen = &run.target.connections.seen;
    seen.clusters.get_or_find(run, connection, || {
        if is_made_for_target(run, connection) {
            return Ok(ClusterId::TARGET);
        }
        let server = identity_of(run, connection)?;
        let cluster = find_cluster(run, connection, &server);
        run.control.check()?;
        Ok(seen.record(cluster, server))
    })
}

/// Returns what the server of a connection says of itself, and remembers it as one of `cluster`. That is requested in
/// advance, since a reconnect often follows the loss of a server.
///
/// # Errors
/// The run has to end.
pub fn identify(run: &Run, connection: &Arc<Connection>, cluster: ClusterId) -> Result<ServerIdentity> {
    let server = identity_of(run, connection)?;
    run.target.connections.seen.record(Some(cluster), server.clone());
    Ok(server)
}

/// Returns the cluster that has this server, if the run knows it.
fn find_cluster(run: &Run, connection: &Connection, server: &ServerIdentity) -> Option<ClusterId> {
    let is_in_its_cluster = in_cluster_of(run, connection, server);
    let seen = || lock(&run.target.connections.seen.servers).clone();
    let (of_target, others): (Vec<_>, Vec<_>) = seen().into_iter().partition(|(id, _)| *id == ClusterId::TARGET);

    if of_target.iter().any(|(_, known)| is_in_its_cluster(known)) {
        return Some(ClusterId::TARGET);
    }
    // Asking the target first would mean a wait for each reconnect while it is down.
    if let Some((cluster, _)) = others.iter().find(|(_, known)| is_in_its_cluster(known)) {
        return Some(*cluster);
    }

    let is_of_target = match in_target(run, server, PROBE_TIMEOUT) {
        Membership::Member => true,
        Membership::Foreign => false,
        // After a failover, only the address of the target is left.
        Membership::Unknown => {
            let mut named = run.target.settings.options.endpoints.iter().cloned();
            of_target.is_empty() && named.any(|address| is_in_its_cluster(&ServerIdentity::at(address)))
        }
    };
    if is_of_target {
        return Some(ClusterId::TARGET);
    }

    // Another task may have come to the same cluster during those requests.
    let mut later = seen().into_iter().skip(of_target.len() + others.len());
    later
        .find(|(_, known)| is_in_its_cluster(known))
        .map(|(cluster, _)| cluster)
}

/// Returns a test for the servers in the cluster of `server`, which is asked for their list at most once.
fn in_cluster_of(run: &Run, connection: &Connection, server: &ServerIdentity) -> impl Fn(&ServerIdentity) -> bool {
    let listed = LazyCell::new(|| members_listed_by(run, connection, PROBE_TIMEOUT));
    move |other| match membership(other, &server.into()) {
        Membership::Unknown => membership(other, &listed) == Membership::Member,
        known => known == Membership::Member,
    }
}

/// Returns whether a server belongs to the cluster of a connection. The former may be down.
///
/// # Errors
/// The run has to end.
pub(super) fn is_in_cluster_of(run: &Run, connection: &Arc<Connection>, server: &ServerIdentity) -> Result<bool> {
    Ok(in_cluster_of(run, connection, &identity_of(run, connection)?)(server))
}

/// Returns whether the cluster of a connection lists an address.
pub(super) fn lists(run: &Run, connection: &Arc<Connection>, address: &Endpoint) -> bool {
    let server = ServerIdentity::at(address.clone());
    let is_among = |members| membership(&server, &members) == Membership::Member;
    is_among(ClusterMembers::at([connection.endpoint().clone()]))
        || (is_listed_by_target(run, address) && cluster_of(run, connection).is_ok_and(|id| id == ClusterId::TARGET))
        || is_among(members_listed_by(run, connection, BRIEF_TIMEOUT))
}

/// Returns whether the target has a server at an address.
pub fn is_listed_by_target(run: &Run, address: &Endpoint) -> bool {
    in_target(run, &ServerIdentity::at(address.clone()), BRIEF_TIMEOUT) == Membership::Member
}

/// Returns whether a server belongs to the target. If either shows no ids, the addresses that the run knows decide.
fn in_target(run: &Run, server: &ServerIdentity, timeout: Duration) -> Membership {
    // Asking an unused cluster for its servers would start them.
    if run
        .target
        .clusters
        .current()
        .is_ok_and(|own| !own.backend().is_started())
    {
        return Membership::Foreign;
    }

    let known = TargetAccess::of(run).map(|target| target.servers).unwrap_or_default();
    let by_address = membership(server, &ClusterMembers::at(known));
    if server.id().is_none() && by_address == Membership::Member {
        return by_address;
    }

    let client = run.target.agency.client(&run.control).ok().flatten();
    match client.map(|client| client.with_timeout(timeout).servers()) {
        Some(Ok(list)) => membership(server, &ClusterMembers::from(&list)),
        _ => by_address,
    }
}

/// Returns whether a connection was made to a server of the run's target, under an address that the target has.
///
/// The address alone is not enough: a cluster behind a tunnel may list one at which another cluster listens here.
fn is_made_for_target(run: &Run, connection: &Connection) -> bool {
    let urls = [connection.endpoint().url()];
    let Some(target) = TargetAccess::of(run).ok().filter(|target| target.contains(&urls)) else {
        return false;
    };
    if let Some(launched) = launched_cluster(run, connection) {
        return run.target.clusters.current().is_ok_and(|own| *own == launched);
    }

    // A connection that shares the knowledge of the target checks the id of a server at a learnt address.
    let own = connection.to_options().access.known;
    let given = target.access_to(&urls).known.given();
    given.iter().any(|endpoint| own.is_given(endpoint))
}

fn identity_of(run: &Run, connection: &Arc<Connection>) -> Result<ServerIdentity> {
    let identities = &run.target.connections.seen.identities;
    identities.get_or_find(run, connection, || {
        let shown = match launched_cluster(run, connection) {
            Some(cluster) => launched_identity(&cluster, connection.endpoint()),
            None => request_identity(run, connection),
        };
        Ok(shown.unwrap_or_else(|| ServerIdentity::at(connection.endpoint().clone())))
    })
}

/// The run knows the ids of its own servers even while they are down.
fn launched_identity(cluster: &Cluster, address: &Endpoint) -> Option<ServerIdentity> {
    let id = cluster.find(&address.url()).ok()?.id;
    let agents = cluster.servers_with(Role::Agent).ok()?;
    let server = ServerIdentity::at(address.clone()).with_id(id);
    Some(server.with_agents_at(agents.iter().map(|agent| &agent.url)))
}

fn request_identity(run: &Run, connection: &Connection) -> Option<ServerIdentity> {
    let settings = run.target.connections.settings();
    let settings = SharedConnectionSettings {
        timeout: settings.timeout.min(PROBE_TIMEOUT),
        ..settings
    };
    for path in STATUS_PATHS {
        let response = connection.send(ServerRequest::new("GET", path), settings, &run.control);
        let status = response.ok()?.parsed.unwrap_or_default();
        let server = ServerIdentity::of_status(connection.endpoint().clone(), &status);
        if server.id().is_none() {
            continue;
        }

        if status["serverInfo"]["role"] != "AGENT" {
            return Some(server);
        }
        let pool = client_of(run, connection).ok()?.with_timeout(PROBE_TIMEOUT).agents();
        return Some(server.with_agents_at(pool.iter().flatten().map(|agent| &agent.endpoint)));
    }
    None
}

/// Returns the servers that the server of a connection lists; none if it does not.
fn members_listed_by(run: &Run, connection: &Connection, timeout: Duration) -> ClusterMembers {
    let list = client_of(run, connection).and_then(|client| Ok(client.with_timeout(timeout).servers()?));
    list.as_ref().map(ClusterMembers::from).unwrap_or_default()
}

/// Returns the run's first cluster or one that it has launched, if that has a server at the connection's address.
pub fn started_cluster(run: &Run, connection: &Connection) -> Option<Cluster> {
    let has_server = |cluster: &Cluster| {
        let urls = cluster.backend().known_urls();
        urls.iter().any(|url| connection.endpoint().serves(url))
    };
    run.target.clusters.started_clusters().into_iter().rfind(has_server)
}

/// As [`started_cluster`], without the servers of a topology file.
pub(super) fn launched_cluster(run: &Run, connection: &Connection) -> Option<Cluster> {
    started_cluster(run, connection).filter(|cluster| cluster.backend().kind() != BackendKind::Attached)
}

/// Creates an agency client with the address and the credentials of a connection.
///
/// # Errors
/// Its trust settings are invalid.
pub fn client_of(run: &Run, connection: &Connection) -> Result<AgencyClient> {
    let mut server = connection.to_options();
    // What this client learns must not make a server part of the target.
    server.access.known = server.access.known.fork();

    let options = ClientOptions {
        endpoints: vec![server.endpoint],
        access: server.access,
        hosts: server.hosts,
        discovery: run.target.settings.options.discovery,
        ..ClientOptions::default()
    };
    Ok(AgencyClient::new(options, run.control.clone())?)
}
