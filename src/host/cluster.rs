//! Clusters for Rust programs.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use super::HostError;
use super::clusters::AttachedCluster;
use super::target::SharedTargetSettings;
use agencysh_client::OwnerProcess;

use crate::client::AgencyClient;
use crate::cluster::{Backend, LaunchOptions};
use crate::deadline::Deadline;
use crate::dump::{DumpDestination, DumpOptions, cluster_dump_stem};
use crate::natives::cluster::{
    Cluster as Handle, ClusterProvider, ClusterSource, Crash, InstanceAction, InstanceState,
    InstanceStatus,
};
use crate::natives::dump_cluster;

/// Time before servers that do not stop are killed.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(10);

/// A cluster in this process, in other processes, or one that is already running. Clones refer to the same cluster, which
/// is shut down with the last of them and of the hosts that use it.
///
/// It belongs to the process that created it: in a forked child all operations fail, and dropping it has no effect.
///
/// Instances are identified by id, name (such as `dbserver1`), URL or endpoint. All waits end with [`Cluster::deadline`].
///
/// ```
/// use agencysh::{Cluster, Host, Target};
///
/// let cluster = Cluster::embedded(3)?;
/// let agency = cluster.agency()?;
/// agency.set("Plan/Version", 1.into())?;
/// let leader = agency.leader()?;
/// cluster.kill(&leader.id)?;
/// assert_eq!(agency.get("Plan/Version")?, Some(1.into()));
///
/// // scripts use the same cluster
/// let host = Host::builder().target(Target::Shared(cluster.clone())).build()?;
/// assert_eq!(host.eval(r#"agency::current().get("Plan/Version")"#)?.value.as_int(), Ok(1));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone)]
pub struct Cluster {
    handle: Handle,
    deadline: Deadline,
    owner: OwnerProcess,
}

impl Drop for Cluster {
    fn drop(&mut self) {
        if !self.owner.is_current() {
            // the servers are those of the parent process: a reference that is never dropped keeps them
            std::mem::forget(self.handle.unrestricted());
        }
    }
}

impl Cluster {
    pub(super) fn new(handle: Handle, deadline: Deadline) -> Self {
        Self { handle, deadline, owner: OwnerProcess::default() }
    }

    /// # Errors
    /// The cluster belongs to the parent process.
    pub(super) fn check_owner(&self) -> Result<(), HostError> {
        Ok(self.owner.check()?)
    }

    fn provider(&self) -> Result<&dyn ClusterProvider, HostError> {
        self.check_owner()?;
        Ok(self.handle.provider())
    }

    /// Starts a cluster. Returns when the agency has a leader, and all servers are registered and healthy.
    ///
    /// Servers in other processes need the program `agencysh`. If this program is another one, set
    /// [`LaunchOptions::program`] or the environment variable `AGENCYSH_PROGRAM`.
    ///
    /// ```no_run
    /// use agencysh::{Cluster, cluster::LaunchOptions};
    /// let cluster = Cluster::launch(LaunchOptions {
    ///     agents: 3,
    ///     dbservers: 2,
    ///     program: Some("/usr/bin/agencysh".into()),
    ///     ..LaunchOptions::default()
    /// })?;
    /// for instance in cluster.instances()? {
    ///     assert_eq!(instance.state.name(), "running");
    /// }
    /// cluster.shutdown()?;
    /// # Ok::<(), agencysh::HostError>(())
    /// ```
    ///
    /// # Errors
    /// The options are invalid, or the cluster does not start.
    pub fn launch(options: LaunchOptions) -> Result<Self, HostError> {
        options.check().map_err(HostError::Launch)?;
        let handle = Handle::new(SharedTargetSettings::default().create_cluster(options));
        let cluster = Self::new(handle, Deadline::default());
        cluster.agency()?;
        Ok(cluster)
    }

    /// Starts agents in this process, without other servers.
    ///
    /// # Errors
    /// As [`Self::launch`].
    pub fn embedded(agents: usize) -> Result<Self, HostError> {
        let backend = Backend::Embedded;
        Self::launch(LaunchOptions { agents, backend, ..LaunchOptions::default() })
    }

    /// Attaches to the cluster of a topology file from `agencysh cluster up`, without any request to its servers. The
    /// cluster continues to run when this is dropped.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn adopt(topology: impl AsRef<Path>) -> Result<Self, HostError> {
        let source = ClusterSource::File(topology.as_ref().to_owned());
        let cluster = AttachedCluster::new(None, &source, None)?;
        let handle = Handle::new(Arc::new(cluster));
        Ok(Self::new(handle, Deadline::default()))
    }

    /// Handle for a host.
    pub(super) fn handle(&self) -> Handle {
        self.handle.unrestricted()
    }

    /// Deadline of all waits of this cluster and its clients; only the caller sets it.
    pub fn deadline(&self) -> &Deadline {
        &self.deadline
    }

    /// The same cluster with another deadline.
    #[must_use]
    pub fn with_deadline(&self, deadline: Deadline) -> Self {
        Self { handle: self.handle.unrestricted(), deadline, owner: self.owner }
    }

    /// Name of the backend: `embedded`, `processes` or `adopted`.
    pub fn backend(&self) -> &'static str {
        self.handle.provider().backend()
    }

    /// The former name of [`Self::backend`].
    #[doc(hidden)]
    pub fn world(&self) -> &'static str {
        self.backend()
    }

    /// Folder of all files of the cluster, if it has one.
    pub fn root(&self) -> Option<PathBuf> {
        self.handle.provider().root()
    }

    /// Client of its agency; always the same one.
    ///
    /// # Errors
    /// The servers do not start.
    pub fn agency(&self) -> Result<AgencyClient, HostError> {
        self.check_owner()?;
        Ok(self.handle.agency(&self.deadline)?)
    }

    /// All instances: agents, DB-servers and coordinators, each in start order.
    ///
    /// # Errors
    /// The servers do not start.
    pub fn instances(&self) -> Result<Vec<InstanceStatus>, HostError> {
        Ok(self.provider()?.instances(&self.deadline)?)
    }

    /// Suspends an instance, as SIGSTOP does a process: it sends nothing, and requests wait.
    ///
    /// # Errors
    /// There is no such instance, it is in the wrong state, or the backend does not support this.
    pub fn suspend(&self, instance: &str) -> Result<(), HostError> {
        self.act(instance, InstanceAction::Suspend)
    }

    /// Resumes a suspended instance.
    ///
    /// # Errors
    /// As [`Self::suspend`].
    pub fn resume(&self, instance: &str) -> Result<(), HostError> {
        self.act(instance, InstanceAction::Resume)
    }

    /// Kills an instance with SIGKILL.
    ///
    /// # Errors
    /// As [`Self::suspend`].
    pub fn kill(&self, instance: &str) -> Result<(), HostError> {
        self.act(instance, InstanceAction::Kill(9))
    }

    /// Stops an instance gracefully.
    ///
    /// # Errors
    /// As [`Self::suspend`].
    pub fn stop(&self, instance: &str) -> Result<(), HostError> {
        self.act(instance, InstanceAction::Stop)
    }

    /// Restarts an instance with the same id and endpoint.
    ///
    /// # Errors
    /// As [`Self::suspend`]; it does not start.
    pub fn restart(&self, instance: &str) -> Result<(), HostError> {
        self.act(instance, InstanceAction::Restart(Vec::new()))
    }

    fn act(&self, instance: &str, action: InstanceAction) -> Result<(), HostError> {
        self.check_owner()?;
        Ok(self.handle.find(instance, &self.deadline)?.act(action, &self.deadline)?)
    }

    /// Partitions the network between groups of instances; those in no group form one. Replaces an earlier partition.
    /// Requests of this program still reach all instances.
    ///
    /// ```
    /// # use agencysh::Cluster;
    /// let cluster = Cluster::embedded(3)?;
    /// let agency = cluster.agency()?;
    /// let isolated = agency.leader()?.id;
    /// cluster.partition(&[[&isolated]])?;
    /// agency.set("Test/X", 1.into())?;
    /// assert_ne!(agency.leader()?.id, isolated);
    /// cluster.heal()?;
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    /// `cluster.unsupported` unless the instances are in this process; there is no such instance, or one is named twice.
    pub fn partition<G, S>(&self, groups: &[G]) -> Result<(), HostError>
    where
        G: AsRef<[S]>,
        S: AsRef<str>,
    {
        self.check_owner()?;
        let names =
            |group: &G| group.as_ref().iter().map(|name| name.as_ref().to_owned()).collect();
        let groups: Vec<Vec<String>> = groups.iter().map(names).collect();
        Ok(self.handle.partition(&groups, &self.deadline)?)
    }

    /// Removes the network partition.
    ///
    /// # Errors
    /// `cluster.unsupported` as for [`Self::partition`].
    pub fn heal(&self) -> Result<(), HostError> {
        Ok(self.provider()?.heal(&self.deadline)?)
    }

    /// Starts an additional DB-server and returns its name.
    ///
    /// # Errors
    /// It does not start, or the backend does not support this.
    pub fn add_dbserver(&self) -> Result<String, HostError> {
        Ok(self.provider()?.add_dbserver(&self.deadline)?)
    }

    /// Writes a dump of all reachable agents to a zip archive in `folder` and returns its path.
    ///
    /// # Errors
    /// The archive cannot be written. Agents that do not respond are no error.
    pub fn dump(&self, folder: impl Into<PathBuf>) -> Result<PathBuf, HostError> {
        self.check_owner()?;
        let number = u64::try_from(self.handle.number()).ok();
        let destination = DumpDestination::Folder {
            folder: folder.into(),
            stem: cluster_dump_stem(number.unwrap_or(1)),
        };
        let options = DumpOptions { number, ..DumpOptions::new(destination) };
        let is_over = || self.deadline.check();
        Ok(dump_cluster(&self.handle, &options, &self.deadline, &is_over)?.archive)
    }

    /// Instances that have crashed so far.
    pub fn crashes(&self) -> Vec<Crash> {
        self.handle.provider().crashes()
    }

    /// Removes a network partition, and returns whether all instances run, so that another host can use the cluster.
    pub(crate) fn is_reusable(&self) -> bool {
        let provider = self.handle.provider();
        if !provider.is_started() || provider.is_shut_down() {
            return false;
        }
        // only clusters in this process can be partitioned
        let _ = provider.heal(&self.deadline);
        let is_running = |one: &InstanceStatus| one.state == InstanceState::Running;
        provider.instances(&self.deadline).is_ok_and(|all| all.iter().all(is_running))
    }

    /// Stops all instances gracefully, even if other hosts use the cluster; those still running after 10 s are killed.
    /// Does nothing after the first call.
    ///
    /// # Errors
    /// The cluster belongs to another process.
    pub fn shutdown(&self) -> Result<(), HostError> {
        self.provider()?.check_shutdown_allowed()?;
        Ok(self.handle.shutdown(SHUTDOWN_TIMEOUT, &self.deadline)?)
    }
}
