//! The ways to get a [`Cluster`].

use std::path::Path;
use std::sync::Arc;

use agencysh_control::random_seed;
use agencysh_control::{Environment, RunControl};
use agencysh_emulator::environment::Simulation;

use crate::in_process::InProcess;
use crate::processes::Processes;
use crate::{Attachment, Backend, BackendKind, Cluster, ClusterError, EmulatorSettings, LaunchOptions, Result};

impl LaunchOptions {
    /// Creates the environment of a run with this cluster: a new simulation, or the real environment.
    ///
    /// # Errors
    /// The thread of a simulation cannot be started.
    pub fn environment(&self) -> Result<Environment> {
        if self.backend != BackendKind::Simulated {
            return Ok(Environment::default());
        }
        let seed = self.seed.unwrap_or_else(random_seed);
        let simulation = Simulation::start(seed).map_err(ClusterError::Resources)?;
        Ok(agencysh_client::simulation::environment(simulation))
    }
}

impl Cluster {
    /// Starts a cluster. Returns when the agency has a leader, and all servers are registered and GOOD.
    ///
    /// Servers in other processes need the `agencysh` binary. If you call this from another binary, set
    /// [`LaunchOptions::program`] or the environment variable `AGENCYSH_PROGRAM`.
    ///
    /// # Errors
    /// The options are invalid, or the cluster does not start.
    pub fn launch(options: LaunchOptions) -> Result<Self> {
        Self::launch_with(options, EmulatorSettings::default())
    }

    /// As [`Self::launch`], with other settings for servers inside this process.
    ///
    /// # Errors
    /// As [`Self::launch`].
    pub fn launch_with(options: LaunchOptions, settings: EmulatorSettings) -> Result<Self> {
        let control = RunControl::in_environment(options.environment()?);
        let cluster = Self::prepare(options, settings, control)?;
        // The servers are started on first use.
        cluster.servers()?;
        Ok(cluster)
    }

    /// Creates a cluster in the environment of `control`; its servers are started on first use.
    ///
    /// # Errors
    /// The options are invalid, or the backend is simulated and the environment is not, or vice versa.
    pub fn prepare(options: LaunchOptions, settings: EmulatorSettings, control: RunControl) -> Result<Self> {
        options.check()?;
        let backend: Arc<dyn Backend> = match (options.backend, Simulation::of(&control)) {
            (BackendKind::Simulated, simulation @ Some(_)) | (BackendKind::Embedded, simulation @ None) => {
                Arc::new(InProcess::new(options, settings, simulation))
            }
            (BackendKind::Simulated, None) => {
                return Err(ClusterError::Unsupported(
                    "a simulated cluster needs a simulated run: give the run a simulated target",
                ));
            }
            (_, Some(_)) => return Err(needs_real_time()),
            (_, None) => Arc::new(Processes::new(options)),
        };
        Ok(Self::new(backend, control))
    }

    /// Attaches to the cluster of a topology file from `agencysh cluster up`, without any request to its servers. The
    /// cluster continues to run when this is dropped.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn adopt(topology: impl AsRef<Path>) -> Result<Self> {
        let attachment = Attachment::from_topology(topology.as_ref())?;
        let access = attachment.access()?;
        Ok(attachment.attach(access, RunControl::default()))
    }
}

fn needs_real_time() -> ClusterError {
    ClusterError::Unsupported(
        "a simulated run can have only simulated servers: choose the backend embedded or processes for the whole run",
    )
}
