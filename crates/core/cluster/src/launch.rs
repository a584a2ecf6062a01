//! The ways to get a [`Cluster`].

use std::path::Path;
use std::sync::Arc;

use agencysh_client::ClientOptions;
use agencysh_control::{Environment, RunControl};

use crate::processes::Processes;
use crate::{Attachment, BackendKind, Cluster, ClusterError, LaunchOptions, Result};

impl LaunchOptions {
    /// Checks the values, and that the servers can run in this environment.
    ///
    /// # Errors
    /// An option has an invalid value, or the backend is simulated and the environment is not, or vice versa.
    pub fn check_in(&self, environment: &Environment) -> Result<()> {
        self.check()?;
        let message = match (self.backend, environment.simulation()) {
            (BackendKind::Simulated, None) => {
                "a simulated cluster needs a simulated run: give the run a simulated target"
            }
            (BackendKind::Embedded | BackendKind::Processes, Some(_)) => {
                "a simulated run can have only simulated servers: choose the backend embedded or processes for the \
                 whole run"
            }
            _ => return Ok(()),
        };
        Err(ClusterError::Unsupported(message))
    }
}

impl Cluster {
    /// Creates a cluster of child processes, which are started on first use.
    ///
    /// # Errors
    /// As [`LaunchOptions::check_in`].
    pub fn of_processes(options: LaunchOptions, control: RunControl) -> Result<Self> {
        options.check_in(control.environment())?;
        Ok(Self::new(Arc::new(Processes::new(options)), control))
    }

    /// Starts the servers now. Returns when the agency has a leader, and all servers are registered and GOOD.
    ///
    /// # Errors
    /// The cluster does not start.
    pub fn started(self) -> Result<Self> {
        self.servers()?;
        Ok(self)
    }

    /// Attaches to the cluster of a topology file from `agencysh cluster up`, without any request to its servers. The
    /// cluster continues to run when this is dropped.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn adopt(topology: impl AsRef<Path>) -> Result<Self> {
        let attachment = Attachment::from_topology(topology.as_ref())?;
        let mut options = attachment.settings.client_options(ClientOptions::default())?;
        options.access.known = attachment.known_servers();
        Ok(attachment.attach(options, RunControl::default()))
    }
}
