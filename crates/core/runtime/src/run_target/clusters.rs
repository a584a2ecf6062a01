//! The clusters of a run: that of its target, and those that its scripts have started or attached to.

use std::path::PathBuf;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::SystemTime;

use agencysh_client::http::add_request_observer;
use agencysh_cluster::{BackendKind, Cluster, Crash};
use agencysh_control::RunControl;
use serde_json::{Map as JsonMap, Value};

use crate::kinds;
use crate::prelude::*;
use crate::{NativeContext, Permissions, cluster_error};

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
pub fn restricted(cluster: Cluster, permissions: &Permissions) -> Cluster {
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
    launcher: Option<Arc<dyn ClusterLauncher>>,
    /// The clusters that scripts have started. They end with the run.
    launched: Mutex<Vec<Cluster>>,
    /// The handles that keep `current` and `launched` running. All others of the run are borrowed.
    owned: Mutex<Vec<Cluster>>,
    /// The clusters that were running already when the run attached to them, oldest first. They outlive the run.
    adopted: Mutex<Vec<Cluster>>,
    /// Takes the place of `current` if only endpoints are known.
    found: FoundCluster,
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
        Self { found, ..self }
    }

    /// Counts the servers that an earlier run has started as started by this one. They still end with the earlier run.
    pub fn inherit(&self, earlier: &Self) {
        let mut started = earlier.started_clusters();
        started.retain(|cluster| cluster.backend().kind() != BackendKind::Attached);
        started.retain(|cluster| self.current.as_ref() != Some(cluster));
        lock(&self.launched).extend(started);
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
        let clusters = &run.target.clusters;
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
        let clusters = &run.target.clusters;
        let cluster = clusters.found.get_or_find(&run.control, || {
            if let Some(inherited) = clusters.launcher.as_ref().and_then(|launcher| launcher.inherit(run)) {
                return Ok(inherited);
            }
            let client = run.target.agency.client(&run.control)?;
            Cluster::discover(client.ok_or_else(no_cluster)?, permissions.hosts().as_deref()).map_err(cluster_error)
        })?;
        Ok(restricted(cluster, permissions))
    }

    /// The cluster that the run was started with.
    ///
    /// # Errors
    /// `cluster.not_ours`
    pub fn current(&self) -> Result<&Cluster> {
        self.current.as_ref().ok_or_else(no_cluster)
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

    /// The clusters that the run has attached to, the latest first.
    pub fn adopted(&self) -> Vec<Cluster> {
        lock(&self.adopted).iter().rev().cloned().collect()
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
    pub fn all(&self) -> Vec<Cluster> {
        let mut clusters = self.started_clusters();
        clusters.extend_from_slice(&lock(&self.adopted));
        clusters.extend(self.found.0.get().cloned());
        clusters
    }

    /// Tells the clusters of a run when one of its requests asks a server to end, so that this is no crash.
    pub fn observe_requests(run: &NativeContext) {
        // The clusters have the control, which has the observer.
        let target = Arc::downgrade(&run.target);
        add_request_observer(&run.control, move |request| {
            if !request.url.contains("/_admin/") {
                return None;
            }
            let clusters = target.upgrade()?.clusters.all();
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
        let clusters = &run.target.clusters;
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
            NativeError::arango(kinds::CLUSTER_UNSUPPORTED, ErrorCode::NotImplemented, message)
        })
    }
}

fn no_cluster() -> NativeError {
    let message = "this run has no cluster: give it a target with servers";
    NativeError::arango(kinds::CLUSTER_NOT_OURS, ErrorCode::Forbidden, message)
}
