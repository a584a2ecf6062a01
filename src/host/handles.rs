//! Accessors of a host: its interrupt handle, its agency and its cluster.

use agencysh_runtime::run_target::Clusters;

use super::{Host, HostError, InterruptHandle, Target};
use crate::{AgencyClient, Cluster};

/// Returns `cluster::current()` of a host's scripts. This waits for a run only if the servers have to be discovered.
pub fn cluster_of_scripts(host: &Host) -> Option<agencysh_cluster::Cluster> {
    if let Ok(cluster) = host.context.target.clusters.current() {
        return Some(cluster.clone());
    }
    let outcome = super::eval_with(host, "cluster::current()", rhai::Scope::new(), None);
    outcome.ok()?.value.try_cast()
}

/// Returns a handle of the cluster `from` with the permissions and limits of a host; `None` if that has another
/// cluster.
pub fn rebind_handle(
    host: &Host,
    handle: &rhai::Dynamic,
    from: &agencysh_cluster::Cluster,
) -> Result<Option<rhai::Dynamic>, HostError> {
    let Some(to) = cluster_of_scripts(host) else {
        return Ok(None);
    };
    Ok(agencysh_natives::handle::rebound(handle, from, &to)?)
}

/// Gives a builder the cluster of `host`, if both have a target of running servers. They have to name the same ones.
pub fn share_cluster(mut builder: super::HostBuilder, host: &Host) -> super::HostBuilder {
    if let Target::Running { agency, cluster, .. } = &mut builder.target
        && let Target::Running {
            agency: other_agency,
            cluster: other_cluster,
            ..
        } = &host.builder.target
    {
        cluster.clone_from(other_cluster);
        agency.access.known = other_agency.access.known.clone();
    }
    builder
}

/// Returns the settings of a host that can use the cluster of `host` while that is busy. It has the same permissions
/// and limits, and none of its callbacks for output.
pub fn spare_builder(host: &Host) -> Option<super::HostBuilder> {
    let mut builder = host.builder.clone().target(host.cluster().ok()?);
    builder.modules.clear();
    Some(builder.without_output())
}

impl Host {
    /// The unsupported features requested from the emulator since the last call, such as `POST /_api/view`. An ignored
    /// option or failure point is returned for as long as it is set on a server.
    pub fn take_unsupported(&self) -> Vec<String> {
        Clusters::take_unsupported(&self.context)
    }

    /// The texts of `errors::add_note` since the last call.
    #[cfg(feature = "cli")]
    pub(crate) fn take_failure_notes(&self) -> Vec<String> {
        agencysh_natives::FailureNotes::take(&self.context)
    }

    /// Handle that interrupts the runs of this host, including later ones.
    ///
    /// ```
    /// use std::sync::mpsc;
    /// let (sender, begun) = mpsc::channel();
    /// let host = agencysh::Host::builder().output(move |_| sender.send(()).unwrap()).build()?;
    /// let handle = host.interrupt_handle();
    /// let interrupter = std::thread::spawn(move || {
    ///     begun.recv().unwrap();
    ///     handle.interrupt();
    /// });
    /// let error = host.eval("print(); loop { try { sleep(60); } catch { } }").unwrap_err();
    /// assert!(error.is_interrupted());
    /// # interrupter.join().unwrap();
    /// # Ok::<(), agencysh::HostError>(())
    /// ```
    pub fn interrupt_handle(&self) -> InterruptHandle {
        (*self.interrupt_handle).clone()
    }

    /// Returns a client of the host's agency for use without a script. Starts the servers if needed, within
    /// the time limit of [`HostBuilder::deadline`](super::HostBuilder::deadline).
    ///
    /// Neither the deadline and the interrupts of the host nor the permissions of its scripts apply to the client.
    ///
    /// # Errors
    /// The host has no agency, or its servers do not start. Running agents are not contacted yet.
    pub fn agency(&self) -> Result<AgencyClient, HostError> {
        self.owner.check()?;

        let target = &self.context.target.agency;
        let shared = match target.existing_client() {
            Some(shared) => shared,
            None => {
                let _running = self.lock_run()?;
                self.start_run(None, self.timeout);
                let client = target.client(&self.context.control);
                client?.ok_or_else(HostError::no_target)?
            }
        };

        let own = shared.with_control(self.context.control.independent());
        Ok(AgencyClient::new(own))
    }

    /// Cluster of the target. Its servers are started on first use. The permissions of scripts do not apply to it.
    ///
    /// # Errors
    /// The host has no target, or only the endpoints of the target are known.
    pub fn cluster(&self) -> Result<Cluster, HostError> {
        self.owner.check()?;
        let clusters = &self.context.target.clusters;
        let cluster = clusters.current()?.with_control(self.context.control.independent());
        Ok(Cluster::new(
            cluster.owning().restrict_hosts(None).with_read_only(false),
        ))
    }
}
