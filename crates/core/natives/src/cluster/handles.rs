//! The values with which scripts refer to servers and shards.

use std::fmt;
use std::sync::Arc;

use agencysh_client::AgencyClient;
use agencysh_cluster::{Cluster, Server};
use agencysh_runtime::prelude::*;
use agencysh_runtime::run_target::{Clusters, TargetAccess};

use crate::cluster_error;
use crate::kinds;

/// A script's handle to one server. Scripts see it as a `Server`, which always shows the current state.
#[derive(Clone, Debug, PartialEq)]
pub struct ServerHandle {
    cluster: Cluster,
    name: Arc<str>,
}

impl ServerHandle {
    /// The same server in another handle of its cluster, where it may have another name.
    pub(super) fn in_cluster(&self, cluster: &Cluster) -> Result<Self> {
        if *cluster == self.cluster {
            return Ok(Self {
                cluster: cluster.clone(),
                name: Arc::clone(&self.name),
            });
        }
        let status = self.status()?;
        let server = cluster
            .find(status.id.as_ref().unwrap_or(&status.url))
            .map_err(crate::cluster_error)?;
        Ok(Self::new(cluster, &server))
    }

    /// Refers to a server of `cluster`.
    pub fn new(cluster: &Cluster, server: &Server) -> Self {
        Self {
            cluster: cluster.clone(),
            name: server.name.as_str().into(),
        }
    }

    /// Finds the server that has a name, an id or an endpoint.
    pub(crate) fn find(cluster: &Cluster, name: &str) -> Result<Self> {
        Ok(Self::new(cluster, &cluster.identify(name).map_err(cluster_error)?))
    }

    /// Name in the cluster.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The cluster it belongs to.
    pub fn cluster(&self) -> &Cluster {
        &self.cluster
    }

    /// As [`Self::status`], but only the name, role and id are sure to be current.
    pub(crate) fn identity(&self) -> Result<Server> {
        self.cluster.identify(&self.name).map_err(cluster_error)
    }

    /// As [`Self::status`], and asks an attached server for its state.
    pub(crate) fn observed_status(&self) -> Result<Server> {
        self.cluster.observe(self.status()?).map_err(cluster_error)
    }

    /// Current properties, and the state if the backend knows it.
    ///
    /// # Errors
    /// `cluster.unknown_server` if it is no longer part of the cluster.
    pub fn status(&self) -> Result<Server> {
        self.cluster.find(&self.name).map_err(cluster_error)
    }
}

/// One shard of a cluster in a script.
#[derive(Clone, Debug)]
pub struct Shard {
    /// The cluster it belongs to.
    pub cluster: Cluster,
    /// Such as `s1234`.
    pub name: String,
    /// The name of its database.
    pub database: String,
    /// The name of its collection.
    pub collection: String,
    /// The key of its collection in the Plan.
    pub collection_id: String,
    /// The id of its replicated log, if it has one.
    pub log_id: Option<u64>,
    /// The id of its collection group, if it has one.
    pub(super) group_id: Option<u64>,
}

impl fmt::Display for Shard {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            formatter,
            "shard {} of {}/{}",
            self.name, self.database, self.collection
        )
    }
}

/// Returns the handles of the agents with these ids. They belong to a cluster of this run if it has them all, so
/// that scripts can control them, and otherwise to one that is known only through `agency`.
pub(crate) fn agent_handles(run: &Run, agency: &AgencyClient, ids: &[String]) -> Result<Vec<ServerHandle>> {
    let own = &run.target.clusters;
    let mut clusters = own.started_clusters();
    // Listing the servers of an unused cluster would start it.
    clusters.retain(|cluster| cluster.backend().is_started());
    clusters.extend(own.adopted());
    // The target is not contacted for the sake of another agency.
    if own.current().is_err() && TargetAccess::of(run)?.contains(&agency.endpoints()) {
        clusters.extend(Clusters::of_target(run).ok());
    }

    for cluster in &clusters {
        if let Ok(servers) = cluster.agents()
            && let Some(agents) = handles_of(cluster, &servers, ids)
        {
            return Ok(agents);
        }
    }

    let cluster = Cluster::of_agency(agency.clone()).with_read_only(agency.check_writable().is_err());
    let agents = cluster.agents().map_err(cluster_error)?;
    handles_of(&cluster, &agents, ids).ok_or_else(|| {
        let message = format!("the agency no longer lists all of {}; try again", ids.join(", "));
        NativeError::arango(kinds::AGENCY_UNKNOWN_AGENT, ErrorCode::BadParameter, message)
    })
}

/// Returns a handle for each id; `None` if one is not among `servers`.
fn handles_of(cluster: &Cluster, servers: &[Server], ids: &[String]) -> Option<Vec<ServerHandle>> {
    let mut handles = Vec::new();
    for id in ids {
        let server = servers.iter().find(|server| server.id.as_ref() == Some(id))?;
        handles.push(ServerHandle::new(cluster, server));
    }
    Some(handles)
}
