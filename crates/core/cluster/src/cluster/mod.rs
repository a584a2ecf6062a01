//! The handle of a cluster.
//!
//! `Cluster` does the work that is the same for all backends. This file decides who owns the servers, what a handle may
//! do with them, and when they end. The ways to create a cluster, to probe its servers and to dump it are in other
//! modules of the crate.
//!
//! * `clients`: clients and requests
//! * `names`: the servers, and their names
//! * `actions`: actions and faults

mod actions;
mod clients;
mod names;
mod turns;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicI64, Ordering};
use std::sync::{Arc, Mutex, Weak};
use std::time::{Duration, SystemTime};

use agencysh_client::AgencyClient;
use agencysh_client::http::AllowedHosts;
use agencysh_control::RunControl;
use agencysh_os::{LockGuard, OwnerProcess, lock};

use crate::expectations::Expectations;
use crate::{Backend, BackendKind, ClusterError, Crash, Fault, Result, State};

/// Number of the newest cluster in this process. Names of dumps contain it, so that they are unique.
static LAST_NUMBER: AtomicI64 = AtomicI64::new(0);

/// Time between the request to stop and SIGKILL in [`Cluster::shutdown`].
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(10);

/// A cluster that is simulated, runs in this process or in child processes, or was started elsewhere. Clones refer to
/// the same cluster, and servers that it has started stop when the last clone is dropped.
///
/// A server is given by any of its names, see [`Cluster::find`]. [`Cluster::control`] limits all waits. A cluster
/// belongs to the process that created it: in a forked child every method that returns a `Result` fails with
/// [`ClusterError::Forked`], and dropping the cluster has no effect.
///
/// ```
/// # use agencysh_cluster::LaunchOptions;
/// let options = LaunchOptions::simulated(3, 0, 0).with_seed(42);
/// let cluster = agencysh_in_process::launch(options, Default::default())?;
/// let agency = cluster.agency()?;
/// agency.set("Plan/Version", 1.into())?;
///
/// cluster.kill(&agency.leader()?.id)?;
/// assert_eq!(agency.get("Plan/Version")?, Some(1.into()));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, derive_more::Debug)]
#[debug("Cluster({number}, {})", backend.kind())]
pub struct Cluster {
    backend: Arc<dyn Backend>,
    ownership: Weak<Ownership>,
    /// Set if this handle keeps the servers running.
    share: Option<Arc<Ownership>>,
    number: i64,
    owner: Arc<Owner>,
    control: RunControl,
    /// Timeout of one operation on the agency; defaults to the client's timeout.
    operation_timeout: Option<Duration>,
    /// Servers that the agency client may connect to besides those of the cluster; `None` means all.
    hosts: Option<Arc<AllowedHosts>>,
    /// See [`Self::with_read_only`].
    is_read_only: bool,
    /// Created on first use.
    agency: Arc<Mutex<Option<AgencyClient>>>,
    /// The short names that have been read so far, by server id. They outlast the removal of a server.
    short_names: Arc<Mutex<BTreeMap<String, String>>>,
    expectations: Arc<Mutex<Expectations>>,
    turns: Arc<turns::Turns>,
    /// See [`Self::network_faults`].
    network_faults: Arc<Mutex<Vec<Fault>>>,
}

/// Stops the servers when the last handle that owns them is gone.
///
/// Counting the references to the backend would not do: scripts have handles too, and a closure that refers to itself
/// is never dropped.
struct Ownership {
    backend: Weak<dyn Backend>,
    process: OwnerProcess,
}

impl Drop for Ownership {
    fn drop(&mut self) {
        if self.process.is_current()
            && let Some(backend) = self.backend.upgrade()
        {
            backend.close();
        }
    }
}

/// The process that has created a cluster. All handles share it, since each question about it is a system call.
struct Owner {
    process: OwnerProcess,
    backend: Arc<dyn Backend>,
}

impl Drop for Owner {
    fn drop(&mut self) {
        if !self.process.is_current() {
            // The servers belong to the parent process, so a reference is leaked to keep them from being stopped.
            std::mem::forget(Arc::clone(&self.backend));
        }
    }
}

/// Handles are equal if they refer to the same cluster.
impl PartialEq for Cluster {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.backend, &other.backend)
    }
}

impl Cluster {
    /// A cluster with the next number, whose servers `backend` runs.
    pub fn new(backend: Arc<dyn Backend>, control: RunControl) -> Self {
        Self::numbered(backend, control, LAST_NUMBER.fetch_add(1, Ordering::Relaxed) + 1)
    }

    pub(crate) fn numbered(backend: Arc<dyn Backend>, control: RunControl, number: i64) -> Self {
        let ownership = Arc::new(Ownership {
            backend: Arc::downgrade(&backend),
            process: OwnerProcess::default(),
        });
        let owner = Arc::new(Owner {
            process: OwnerProcess::default(),
            backend: Arc::clone(&backend),
        });
        Self {
            backend,
            ownership: Arc::downgrade(&ownership),
            share: Some(ownership),
            number,
            owner,
            control,
            operation_timeout: None,
            hosts: None,
            is_read_only: false,
            agency: Arc::default(),
            short_names: Arc::default(),
            expectations: Arc::default(),
            turns: Arc::default(),
            network_faults: Arc::default(),
        }
    }

    /// A handle that does not keep the servers running, for scripts.
    #[must_use]
    pub fn borrowed(&self) -> Self {
        let mut handle = self.clone();
        handle.share = None;
        handle
    }

    /// A handle that keeps the servers running, even if this one is [borrowed](Self::borrowed).
    #[must_use]
    pub fn owning(&self) -> Self {
        let mut handle = self.clone();
        handle.share = self.ownership.upgrade();
        handle
    }

    /// The same cluster with another `RunControl`, which must have the same environment as [`Self::control`]. The new
    /// handle has its own agency client.
    #[must_use]
    pub fn with_control(&self, control: RunControl) -> Self {
        let mut handle = self.clone();
        handle.control = control;
        handle.agency = Arc::default();
        handle
    }

    /// Lets its agency client connect only to its own servers and to `hosts`; `None` means all.
    #[must_use]
    pub fn restrict_hosts(mut self, hosts: Option<Arc<AllowedHosts>>) -> Self {
        self.hosts = hosts;
        // The client is created again, with the new setting.
        self.agency = Arc::default();
        self
    }

    /// Sets whether this handle is read-only. It then sends only requests that change nothing, and so do its agency
    /// client and the handles that are made from it. It also refuses all actions on attached servers. Those that this
    /// process has started can still be stopped and restarted.
    #[must_use]
    pub fn with_read_only(mut self, is_read_only: bool) -> Self {
        self.is_read_only = is_read_only;
        self.agency = Arc::default();
        self
    }

    /// Fails if the handle is read-only. `action` completes "cannot …".
    ///
    /// # Errors
    /// [`ClusterError::ReadOnly`].
    pub fn check_writable(&self, action: &str) -> Result<()> {
        if self.is_read_only {
            return Err(ClusterError::ReadOnly(action.to_owned()));
        }
        Ok(())
    }

    /// Returns whether this handle may disturb the processes of the servers.
    pub(crate) fn may_control(&self) -> bool {
        !self.is_read_only || self.backend.kind() != BackendKind::Attached
    }

    /// Fails if this handle must not disturb the processes of the servers. `action` is a verb, such as "stop".
    ///
    /// # Errors
    /// [`ClusterError::ReadOnly`].
    pub fn check_control(&self, action: &str) -> Result<()> {
        if !self.may_control() {
            return Err(ClusterError::ReadOnly(format!(
                "{action} servers that it has not started"
            )));
        }
        Ok(())
    }

    /// Limits each operation of its agency client, retries included; `None` is the client's default.
    #[must_use]
    pub fn with_operation_timeout(mut self, timeout: Option<Duration>) -> Self {
        self.operation_timeout = timeout;
        self.agency = Arc::default();
        self
    }

    /// Controls all waits of this handle and its clients. [`RunControl::sleep`] lets the time of a simulation pass.
    pub fn control(&self) -> &RunControl {
        &self.control
    }

    /// Number among the clusters of this process, from 1.
    pub fn number(&self) -> i64 {
        self.number
    }

    /// Returns the backend that runs the servers, so that callers can query its kind and capabilities.
    pub fn backend(&self) -> &dyn Backend {
        &*self.backend
    }

    /// What is expected of the servers. No request may be sent while this is held.
    pub(crate) fn expectations(&self) -> LockGuard<'_, Expectations> {
        lock(&self.expectations)
    }

    /// The seed of a simulated cluster.
    pub fn seed(&self) -> Option<u64> {
        if self.backend.kind() != BackendKind::Simulated {
            return None;
        }
        Some(self.control.environment().simulation()?.seed())
    }

    /// Fails in a forked child.
    ///
    /// # Errors
    /// [`ClusterError::Forked`].
    pub fn check_owner(&self) -> Result<()> {
        Ok(self.owner.process.check()?)
    }

    /// Heals the network, and returns whether another run can use the cluster. That requires all servers to be running.
    /// A simulated cluster is never reused, because a seed only determines a run from the start of the simulation.
    pub fn prepare_reuse(&self) -> bool {
        if !self.backend.is_started() || self.seed().is_some() {
            return false;
        }

        // A fault that remains would disturb the next run.
        if self.heal().is_err() {
            return false;
        }

        self.servers()
            .is_ok_and(|servers| servers.iter().all(|server| server.state == State::Running))
    }

    /// Servers that have crashed so far.
    ///
    /// # Errors
    /// [`ClusterError::Forked`] in a forked child. Also fails if the owning `cluster up` process does not respond.
    pub fn crashes(&self) -> Result<Vec<Crash>> {
        self.check_owner()?;
        self.backend.crashes(&self.control)
    }

    /// The unsupported features, such as `POST /_api/view`, that clients have requested from the servers since `start`.
    /// Also lists the options and failure points that are still set but have no effect.
    ///
    /// Sends no request. The result is empty for real ArangoDB servers, and for servers known only by their endpoints.
    pub fn unsupported_since(&self, start: SystemTime) -> BTreeSet<String> {
        let mut entries = BTreeSet::new();
        if !self.owner.process.is_current() {
            return entries;
        }

        for record in self.backend.unsupported() {
            entries.extend(record.asked_since(start));
            if !self.backend.is_shut_down() {
                entries.extend(record.active);
            }
        }
        entries
    }

    /// Fails if this handle must not shut the cluster down. Changes nothing.
    ///
    /// # Errors
    /// The servers belong to somebody else, who does not allow it, or the handle is read-only.
    pub fn check_shutdown_allowed(&self) -> Result<()> {
        self.check_control("shut down")?;
        self.backend.check_shutdown_allowed()
    }

    /// Stops all servers gracefully, even if other handles use the cluster; those still running after `timeout` are
    /// killed. Does nothing after the first call.
    ///
    /// # Errors
    /// [`ClusterError::Forked`] in a forked child. Also fails if this process is not allowed to stop the cluster, or if
    /// the `cluster up` process that owns it has exited or does not respond before the deadline.
    pub fn shutdown_within(&self, timeout: Duration) -> Result<()> {
        self.check_owner()?;
        self.check_shutdown_allowed()?;
        self.backend.shutdown(timeout, &self.control)?;

        // This closes the connections, which would otherwise stay open until the run ends.
        *lock(&self.agency) = None;
        Ok(())
    }

    /// Calls [`Self::shutdown_within`] with a timeout of ten seconds.
    ///
    /// # Errors
    /// As [`Self::shutdown_within`].
    pub fn shutdown(&self) -> Result<()> {
        self.shutdown_within(SHUTDOWN_TIMEOUT)
    }
}
