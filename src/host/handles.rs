//! Accessors of a host: its interrupt handle, its agency and its cluster.

use agencysh_natives::agency::AgencyTarget;
use agencysh_natives::cluster::Clusters;

use super::{Host, HostError, InterruptHandle};
use crate::{AgencyClient, Cluster};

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

        let target = self.context.extension::<AgencyTarget>();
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

    /// Cluster of the target. Its servers are started on first use.
    ///
    /// # Errors
    /// The host has no target, or only the endpoints of the target are known.
    pub fn cluster(&self) -> Result<Cluster, HostError> {
        self.owner.check()?;
        let clusters = self.context.extension::<Clusters>();
        let cluster = clusters.current()?.with_control(self.context.control.independent());
        Ok(Cluster::new(cluster.restrict_hosts(None)))
    }
}
