//! Keeps a collection, cursor or transaction of `db` with the cluster that it came from.
//!
//! Such a handle uses the last connection of `arango` that has led to its cluster. It therefore follows a reconnect to
//! another coordinator, and stays behind after one to another cluster.

use std::sync::{Arc, Weak};

use agencysh_client::ServerIdentity;
use agencysh_client::connection::Connection;
use agencysh_client::http::Endpoint;
use agencysh_cluster::Cluster;
use agencysh_runtime::prelude::*;
use agencysh_runtime::run_target::{self, ClusterId, Clusters, RunTarget, restricted, rules};

use super::data_server;
use crate::{cluster_error, kinds};

/// Where a handle came from.
#[derive(Clone)]
pub(crate) struct Origin {
    /// That of the run which has created it.
    target: Weak<RunTarget>,
    cluster: ClusterId,
    /// The connection of `arango` at that time.
    connection: Arc<Connection>,
    /// The server that [`data_server`] chose for it.
    server: Arc<ServerIdentity>,
    /// Whether that may be somebody else's, behind a port that is forwarded to another cluster later.
    may_be_forwarded: bool,
}

impl Origin {
    /// Returns the origin of a new handle.
    fn current(run: &Run) -> Result<Self> {
        let chosen = data_server::connection(run)?;
        let cluster = rules::cluster_of_new_value(run)?;
        Ok(Self {
            target: Arc::downgrade(&run.target),
            cluster,
            connection: run.target.connections.current(&run.control)?,
            server: Arc::new(run_target::identify(run, &chosen, cluster)?),
            // Only a server that the run has started is known to be no agent.
            may_be_forwarded: chosen.may_be_agent(),
        })
    }

    /// Reads the argument `origin` of a built-in function.
    pub(crate) fn from_argument(value: &Dynamic) -> Result<Self> {
        let origin = value.read_lock::<Self>().map(|origin| origin.clone());
        origin.ok_or_else(|| wrong_type("origin", "a result of arango::origin", value))
    }

    /// Returns the connection for the next request of a handle.
    ///
    /// # Errors
    /// As [`data_server::connection`]; `argument.invalid` in another host that is connected to another cluster.
    pub(crate) fn connection(&self, run: &Run) -> Result<Arc<Connection>> {
        // A host must not use the credentials and permissions of another one.
        if !self.target.ptr_eq(&Arc::downgrade(&run.target)) {
            let own = data_server::connection(run)?;
            rules::check_value_of_other_run(run, &own, &self.server)?;
            return Ok(own);
        }

        let own = || data_server::choose(run, Arc::clone(&self.connection));
        match rules::connection_to(run, self.cluster)?.map(|latest| data_server::choose(run, latest)) {
            // A visit to an agent is no place for `db` to follow to.
            Some(Err(error)) if error.kind() == kinds::ARANGO_NO_COORDINATOR => own(),
            Some(chosen) => chosen,
            None => own(),
        }
    }

    /// The agents that the server of a request has to work with; none if that needs no check.
    pub(super) fn agents(&self) -> Vec<Endpoint> {
        if self.may_be_forwarded {
            self.server.agents()
        } else {
            Vec::new()
        }
    }

    /// Returns whether one run has told the clusters of two origins apart.
    pub(crate) fn differs_from(&self, other: &Self) -> bool {
        self.target.ptr_eq(&other.target) && self.cluster != other.cluster
    }

    /// Returns its cluster: one that the run has, or else the one that the server lists.
    fn cluster(&self, run: &Run) -> Result<Cluster> {
        let connection = self.connection(run)?;
        if let Some(cluster) = run_target::started_cluster(run, &connection) {
            return Ok(cluster);
        }
        if run_target::cluster_of(run, &connection)? == ClusterId::TARGET {
            return Clusters::of_target(run);
        }

        let permissions = run.permissions();
        let found = Cluster::discover(run_target::client_of(run, &connection)?, permissions.hosts().as_deref());
        Ok(restricted(found.map_err(cluster_error)?, permissions))
    }
}

#[natives("arango")]
pub mod natives {
    /// Returns an opaque value that stands for the cluster of the current server.
    ///
    /// `arango::origin() -> any`
    ///
    /// Internal: the handles of `db` keep it.
    /// Errors: those of `arango::request`, apart from `arango.error`.
    ///
    /// ```rhai
    /// assert::equal(arango::cluster_of(arango::origin()), cluster::current());
    /// ```
    fn origin(run: &Run) -> Result<Dynamic> {
        Ok(Dynamic::from(Origin::current(run)?))
    }

    /// Returns whether two results of `arango::origin` stand for different clusters.
    ///
    /// `arango::origins_differ(first: any, second: any) -> boolean`
    ///
    /// Internal: a query refuses the collection of another cluster.
    ///
    /// ```rhai
    /// assert(!arango::origins_differ(arango::origin(), arango::origin()));
    /// ```
    fn origins_differ(first: Dynamic, second: Dynamic) -> Result<bool> {
        Ok(Origin::from_argument(&first)?.differs_from(&Origin::from_argument(&second)?))
    }

    /// Returns the cluster for a result of `arango::origin`.
    ///
    /// `arango::cluster_of(origin: any) -> Cluster`
    ///
    /// Internal: a collection finds its shards there.
    /// Errors: those of `cluster::current`.
    ///
    /// ```rhai
    /// assert::equal(arango::cluster_of(arango::origin()).leader(), cluster::leader());
    /// ```
    fn cluster_of(run: &Run, origin: Dynamic) -> Result<Cluster> {
        Origin::from_argument(&origin)?.cluster(run)
    }
}
