//! The clusters of a run, and the values with which scripts refer to their servers and shards.

use std::fmt;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::SystemTime;

use agencysh_client::AgencyClient;
use agencysh_client::http::add_request_observer;
use agencysh_cluster::{Cluster, Crash, Server};
use agencysh_control::RunControl;
use agencysh_runtime::prelude::*;
use agencysh_runtime::{NativeContext, Permissions};
use serde_json::{Map as JsonMap, Value};

use crate::agency::AgencyTarget;
use crate::cluster::target::TargetAccess;
use crate::cluster_error;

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

/// Creates clusters for scripts, within the permissions of their run.
pub trait ClusterLauncher: Send + Sync {
    /// Creates a cluster; its servers are started on first use, with the environment variables that the run may read.
    ///
    /// # Errors
    /// The options are invalid.
    fn launch(&self, run: &Run, options: &JsonMap<String, Value>) -> Result<Cluster>;

    /// Attaches to an existing cluster.
    ///
    /// # Errors
    /// The source does not describe a cluster, or the run may not access the cluster's servers or files.
    fn adopt(&self, run: &Run, source: &ClusterSource) -> Result<Cluster>;

    /// Attaches to the processes that a harness describes in `INSTANCEINFO`. Returns `None` unless one of them is the
    /// run's target, and the run may access them all.
    fn inherit(&self, run: &Run) -> Option<Cluster>;
}

/// Description of an existing cluster.
#[derive(Debug, Clone, PartialEq)]
pub enum ClusterSource {
    /// A topology file.
    File(PathBuf),
    /// Content of such a file, or a snapshot.
    Map(JsonMap<String, Value>),
}

/// Returns a handle that obeys these permissions. Every cluster passes through here on its way into a run, so that
/// the restrictions bind the test runner as they bind scripts.
pub(super) fn restricted(cluster: Cluster, permissions: &Permissions) -> Cluster {
    cluster
        .restrict_hosts(permissions.hosts())
        .with_read_only(permissions.is_read_only())
}

/// The cluster of a target of running servers, once it has been found.
///
/// Clones share it. The hosts of a test run each have one, so that all files and the runner use the same cluster.
#[derive(Debug, Clone, Default)]
pub struct FoundCluster(Arc<OnceLock<Cluster>>);

impl FoundCluster {
    /// Returns a handle of the cluster with this control. `find` is called if there is no cluster yet.
    ///
    /// # Errors
    /// Those of `find`, which is then tried again next time.
    pub fn get_or_find<E>(
        &self,
        control: &RunControl,
        find: impl FnOnce() -> std::result::Result<Cluster, E>,
    ) -> std::result::Result<Cluster, E> {
        let cluster = match self.0.get() {
            Some(cluster) => cluster,
            None => {
                let found = find()?;
                self.0.get_or_init(|| found)
            }
        };
        Ok(cluster.with_control(control.clone()))
    }
}

/// The cluster that a run was started with, and those that its scripts have launched.
#[derive(Default)]
pub struct Clusters {
    /// The cluster that the run was started with.
    current: Option<Cluster>,
    /// Set once the run has switched to another target, which hides `current` from scripts.
    has_left_current: AtomicBool,
    launcher: Option<Arc<dyn ClusterLauncher>>,
    /// The clusters that scripts have started. They end with the run.
    launched: Mutex<Vec<Cluster>>,
    /// The handles that keep `current` and `launched` running. All others of the run are borrowed.
    owned: Mutex<Vec<Cluster>>,
    /// The clusters that were running already when the run attached to them, oldest first. They outlive the run.
    adopted: Mutex<Vec<Cluster>>,
    /// Takes the place of `current` if only endpoints are known.
    found: Mutex<FoundCluster>,
    /// The scripts' handle of `found`. It is kept for the sake of its agency client.
    found_handle: Mutex<Option<Cluster>>,
    /// The time of the last call of [`Self::take_unsupported`]; `None` in a run that cannot have clusters.
    unsupported_taken: Mutex<Option<SystemTime>>,
}

impl Clusters {
    /// The clusters of a run. Its scripts get more from `launcher`.
    pub fn new(current: Option<Cluster>, launcher: Arc<dyn ClusterLauncher>, permissions: &Permissions) -> Self {
        let current = current.map(|cluster| restricted(cluster, permissions));
        Self {
            owned: Mutex::new(current.iter().map(Cluster::owning).collect()),
            current: current.as_ref().map(Cluster::borrowed),
            launcher: Some(launcher),
            unsupported_taken: Mutex::new(Some(SystemTime::now())),
            ..Self::default()
        }
    }

    /// Lets a run whose target is only known by its endpoints share its cluster with other runs.
    #[must_use]
    pub fn sharing(self, found: FoundCluster) -> Self {
        *lock(&self.found) = found;
        self
    }

    /// Records that the run has switched to another target. Its first cluster keeps running until the run ends.
    pub fn leave_current(&self) {
        self.has_left_current.store(true, Ordering::Relaxed);
        *lock(&self.found) = FoundCluster::default();
        *lock(&self.found_handle) = None;
    }

    /// The cluster of the run's target, which is `cluster::current()` in scripts. Whatever needs the servers of the run
    /// gets them from here.
    ///
    /// The run's own cluster comes first, then that of the harness which has started this process, then the one behind
    /// the run's endpoints.
    ///
    /// # Errors
    /// `cluster.not_ours` if the run has no target. Also fails if its endpoints do not respond.
    pub fn of_target(run: &Run) -> Result<Cluster> {
        let clusters = run.extension::<Self>();
        if let Ok(own) = clusters.current() {
            return Ok(own.clone());
        }
        if let Some(handle) = &*lock(&clusters.found_handle) {
            return Ok(handle.clone());
        }

        let handle = Self::of_endpoints(run, run.permissions())?;
        *lock(&clusters.found_handle) = Some(handle.clone());
        Ok(handle)
    }

    /// As [`Self::of_target`] for a run without a cluster of its own, and with other permissions than its scripts have.
    ///
    /// # Errors
    /// As [`Self::of_target`].
    pub fn of_endpoints(run: &Run, permissions: &Permissions) -> Result<Cluster> {
        let clusters = run.extension::<Self>();
        let found = lock(&clusters.found).clone();
        let cluster = found.get_or_find(&run.control, || {
            if let Some(inherited) = clusters.launcher.as_ref().and_then(|launcher| launcher.inherit(run)) {
                return Ok(inherited);
            }
            let client = run.extension::<AgencyTarget>().client(&run.control)?;
            Cluster::discover(client.ok_or_else(no_cluster)?, permissions.hosts().as_deref()).map_err(cluster_error)
        })?;
        Ok(restricted(cluster, permissions))
    }

    /// The cluster that the run was started with, unless it has switched to another target.
    ///
    /// # Errors
    /// `cluster.not_ours`
    pub fn current(&self) -> Result<&Cluster> {
        let has_left = self.has_left_current.load(Ordering::Relaxed);
        if !has_left && let Some(cluster) = &self.current {
            return Ok(cluster);
        }
        Err(no_cluster())
    }

    /// Returns whether a cluster is the one that [`Self::of_target`] has returned for the present target.
    pub(crate) fn is_target(&self, cluster: &Cluster) -> bool {
        self.current().is_ok_and(|own| own == cluster) || lock(&self.found_handle).as_ref() == Some(cluster)
    }

    /// Starts a cluster with the options of `cluster::launch`. It stops with the run.
    pub fn launch(&self, run: &Run, options: &JsonMap<String, Value>) -> Result<Cluster> {
        let cluster = restricted(self.launcher()?.launch(run, options)?, run.permissions());
        lock(&self.owned).push(cluster.clone());
        lock(&self.launched).push(cluster.borrowed());
        Ok(cluster.borrowed())
    }

    /// Stops the run's servers, unless the embedding program also owns them.
    pub fn release(&self) {
        lock(&self.owned).clear();
    }

    /// Attaches to a running cluster for the rest of the run.
    pub fn adopt(&self, run: &Run, source: &ClusterSource) -> Result<Cluster> {
        let cluster = restricted(self.launcher()?.adopt(run, source)?, run.permissions());
        lock(&self.adopted).push(cluster.clone());
        Ok(cluster)
    }

    /// Returns the handles of the agents with these ids. They belong to a cluster of this run if it has them all, so
    /// that scripts can control them, and otherwise to one that is known only through `agency`.
    pub(crate) fn agents(run: &Run, agency: &AgencyClient, ids: &[String]) -> Result<Vec<ServerHandle>> {
        let own = run.extension::<Self>();
        let mut clusters = own.started_clusters();
        // Listing the servers of an unused cluster would start it.
        clusters.retain(|cluster| cluster.backend().is_started());
        clusters.extend(lock(&own.adopted).iter().rev().cloned());
        // The target is not contacted for the sake of another agency.
        if own.current().is_err() && TargetAccess::of(run)?.contains(&agency.endpoints()) {
            clusters.extend(Self::of_target(run).ok());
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
            NativeError::arango("agency.unknown_agent", ErrorCode::BadParameter, message)
        })
    }

    /// All clusters that end with the run.
    pub fn started_clusters(&self) -> Vec<Cluster> {
        let mut clusters = Vec::new();
        if let Some(current) = &self.current {
            clusters.push(current.clone());
        }
        clusters.extend_from_slice(&lock(&self.launched));
        clusters
    }

    /// Crashed servers of all clusters that end with the run.
    pub fn crashes(&self) -> Vec<Crash> {
        // Only the servers of `cluster up` can fail to respond here, and that process reports their crashes itself.
        let clusters = self.started_clusters();
        clusters.iter().flat_map(Cluster::crashes).flatten().collect()
    }

    /// Every cluster that the run has used so far.
    pub(crate) fn all(&self) -> Vec<Cluster> {
        let mut clusters = self.started_clusters();
        clusters.extend_from_slice(&lock(&self.adopted));
        clusters.extend(lock(&self.found).0.get().cloned());
        clusters
    }

    /// Tells the clusters of a run when one of its requests asks a server to end, so that this is no crash.
    pub fn observe_requests(run: &NativeContext) {
        // The clusters have the control, which has the observer.
        let clusters = Arc::downgrade(&run.extension::<Self>());
        add_request_observer(&run.control, move |request| {
            if !request.url.contains("/_admin/") {
                return None;
            }
            let clusters = clusters.upgrade()?.all();
            let callbacks: Vec<_> = clusters
                .iter()
                .filter_map(|cluster| cluster.observe_request(request))
                .collect();
            Some(Box::new(move |outcome| {
                callbacks.into_iter().for_each(|after| after(outcome))
            }))
        });
    }

    /// Returns the unsupported features that the run has requested from the emulator since the last call, as sorted
    /// noun phrases such as `POST /_api/view`. An ignored option or failure point is returned for as long as it is set.
    pub fn take_unsupported(run: &NativeContext) -> Vec<String> {
        let clusters = run.extension::<Self>();
        let now = SystemTime::now();
        let start = lock(&clusters.unsupported_taken).replace(now).unwrap_or(now);

        let mut entries = agencysh_client::unsupported::take(&run.control);
        for cluster in clusters.started_clusters() {
            entries.extend(cluster.unsupported_since(start));
        }
        entries.into_iter().collect()
    }

    fn launcher(&self) -> Result<&Arc<dyn ClusterLauncher>> {
        self.launcher.as_ref().ok_or_else(|| {
            let message = "this host cannot launch clusters";
            NativeError::arango("cluster.unsupported", ErrorCode::NotImplemented, message)
        })
    }
}

fn no_cluster() -> NativeError {
    let message = "this run has no cluster: give it a target with servers";
    NativeError::arango("cluster.not_ours", ErrorCode::Forbidden, message)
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
