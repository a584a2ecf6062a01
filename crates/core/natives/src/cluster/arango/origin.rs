//! Keeps a collection, cursor or transaction of `db` with the cluster that it came from.
//!
//! Such a handle uses the last connection of `arango` that has led to its cluster. It therefore follows a reconnect to
//! another coordinator, and stays behind after one to another cluster. That is decided at its next use, so that a
//! reconnect costs no further request.

use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, Weak};

use agencysh_client::connection::Connection;
use agencysh_client::http::Endpoint;
use agencysh_cluster::Cluster;
use agencysh_runtime::prelude::*;

use super::{ArangoTarget, data_server, membership};

/// The cluster of a handle. The handles of one cluster share it.
#[derive(Clone)]
pub(crate) struct Origin {
    /// The connections of the run that has created it.
    target: Weak<ArangoTarget>,
    binding: Arc<Mutex<Binding>>,
}

#[derive(Clone)]
struct Binding {
    /// The last connection of `arango` that has led to the cluster.
    followed: Arc<Connection>,
    /// The one that [`data_server`] has chosen for it.
    chosen: Arc<Connection>,
    /// The id of a server of the cluster. It is requested in advance, since a reconnect often follows the loss of one.
    server_id: Option<membership::ServerId>,
    /// The later connections that lead elsewhere.
    foreign: Vec<Weak<Connection>>,
}

impl Binding {
    fn new(run: &Run, followed: Arc<Connection>, chosen: Arc<Connection>) -> Self {
        // Only a server that the run has started is known to be no agent, and the run has its id too.
        let server_id = if chosen.may_be_agent() {
            membership::server_id(run, &chosen)
        } else {
            None
        };
        Self {
            followed,
            chosen,
            server_id,
            foreign: Vec::new(),
        }
    }

    fn is_in_cluster(&self, run: &Run, connection: &Connection) -> Result<bool> {
        membership::is_same_cluster(run, &self.chosen, self.server_id.clone(), connection)
    }

    /// Moves on to the latest connection that leads to the same cluster.
    fn follow(mut self, run: &Run) -> Result<Self> {
        self.foreign.retain(|connection| connection.strong_count() > 0);

        for later in run.extension::<ArangoTarget>().selected_after(&self.followed) {
            let weak = Arc::downgrade(&later);
            if self.foreign.iter().any(|foreign| foreign.ptr_eq(&weak)) {
                continue;
            }

            let choose = || data_server::choose(run, Arc::clone(&later));
            let chosen = run.control.with_timeout(membership::PROBE_TIMEOUT, choose);
            run.control.check()?;
            if let Ok(chosen) = chosen
                && self.is_in_cluster(run, &chosen)?
            {
                let mut moved = Self::new(run, later, chosen);
                moved.server_id = moved.server_id.or(self.server_id);
                moved.foreign = self.foreign;
                return Ok(moved);
            }
            self.foreign.push(weak);
        }
        Ok(self)
    }
}

/// The origins that handles still have, and that of the current connection.
#[derive(Default)]
struct Origins(Mutex<Vec<Origin>>);

impl Origin {
    /// Returns whether a handle has it, besides the list of [`Origins`].
    fn is_in_use(&self) -> bool {
        Arc::strong_count(&self.binding) > 1
    }

    /// Returns the origin of a new handle.
    fn current(run: &Run) -> Result<Self> {
        let target = run.extension::<ArangoTarget>();
        let current = target.usable(&run.control)?;
        let is_current = |origin: &Self| Arc::ptr_eq(&lock(&origin.binding).followed, &current);

        let origins = run.extension::<Origins>();
        lock(&origins.0).retain(|origin| origin.is_in_use() || is_current(origin));
        let known = lock(&origins.0).clone();
        for origin in &known {
            origin.follow(run)?;
            if is_current(origin) {
                return Ok(origin.clone());
            }
        }

        let binding = Binding::new(run, Arc::clone(&current), data_server::connection(run)?);
        // Another task may have added the origin of this cluster during those requests.
        let is_known = |origin: &Self| known.iter().any(|known| !known.differs_from(origin));
        let is_outdated = !lock(&origins.0).iter().all(is_known);
        if is_outdated {
            return Self::current(run);
        }

        let origin = Self {
            target: Arc::downgrade(&target),
            binding: Arc::new(Mutex::new(binding)),
        };
        lock(&origins.0).push(origin.clone());
        Ok(origin)
    }

    /// Reads the argument `origin` of a built-in function.
    pub(crate) fn from_argument(value: &Dynamic) -> Result<Self> {
        let origin = value.read_lock::<Self>().map(|origin| origin.clone());
        origin.ok_or_else(|| wrong_type("origin", "a result of arango::origin", value))
    }

    /// Updates the binding, which is not locked during requests, and returns it.
    fn follow(&self, run: &Run) -> Result<Binding> {
        let binding = lock(&self.binding).clone();
        let binding = binding.follow(run)?;
        *lock(&self.binding) = binding.clone();
        Ok(binding)
    }

    /// Returns the connection for the next request of a handle.
    ///
    /// # Errors
    /// As [`data_server::connection`]; `argument.invalid` in another host that is connected to another cluster.
    pub(crate) fn connection(&self, run: &Run) -> Result<Arc<Connection>> {
        let target = run.extension::<ArangoTarget>();
        // A host must not use the credentials and permissions of another one.
        if !self.target.ptr_eq(&Arc::downgrade(&target)) {
            let own = data_server::connection(run)?;
            let binding = lock(&self.binding).clone();
            ensure!(
                binding.is_in_cluster(run, &own)?,
                "this handle belongs to another cluster than the current server"
            );
            return Ok(own);
        }

        let Binding { followed, chosen, .. } = self.follow(run)?;
        if !target
            .existing()
            .is_some_and(|current| Arc::ptr_eq(&current, &followed))
        {
            return Ok(chosen);
        }
        // In place of an agent, another coordinator may have been chosen since.
        let chosen = data_server::choose(run, followed)?;
        lock(&self.binding).chosen = Arc::clone(&chosen);
        Ok(chosen)
    }

    /// The agents of its cluster, if a server has named them. A forwarded port may lead to another cluster by now.
    pub(super) fn agents(&self) -> Vec<Endpoint> {
        let binding = lock(&self.binding);
        binding
            .server_id
            .as_ref()
            .map(|id| id.agents.clone())
            .unwrap_or_default()
    }

    /// Lets the next use examine the later connections again, since one may have failed to show its cluster.
    pub(super) fn forget_foreign(&self) {
        lock(&self.binding).foreign.clear();
    }

    /// Returns whether the handles follow the current connection, which they do within their cluster.
    pub(crate) fn follows_current(&self, run: &Run) -> bool {
        let Some(current) = run.extension::<ArangoTarget>().existing() else {
            return false;
        };
        self.follow(run)
            .is_ok_and(|binding| Arc::ptr_eq(&binding.followed, &current))
    }

    /// Returns whether one run has told the clusters of two origins apart.
    pub(crate) fn differs_from(&self, other: &Self) -> bool {
        self.target.ptr_eq(&other.target) && !Arc::ptr_eq(&self.binding, &other.binding)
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

    /// Returns how often `:target` has replaced the target.
    ///
    /// `arango::target_number() -> integer`
    ///
    /// Internal: arangosh's objects keep it, since they follow a reconnect, but not a new target.
    ///
    /// ```rhai
    /// assert::equal(arango::target_number(), 0);
    /// ```
    fn target_number(run: &Run) -> Result<INT> {
        let target = run.extension::<ArangoTarget>();
        Ok(target.replacements.load(Ordering::Relaxed).into())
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
        let connection = Origin::from_argument(&origin)?.connection(run)?;
        membership::cluster_of(run, &connection)
    }
}
