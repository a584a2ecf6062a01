//! Clusters of emulated servers inside this process: the backends `simulated` and `embedded`.
//!
//! This crate implements the core's [`Backend`](agencysh_cluster::Backend) with the emulator, so that neither of the
//! two depends on the other.

mod backend;

use std::sync::Arc;

use agencysh_cluster::{BackendKind, Cluster, ClusterError, LaunchOptions};
use agencysh_control::{Environment, RunControl, random_seed};
use agencysh_emulator::environment::Simulation;

pub use backend::EmulatorSettings;
use backend::InProcess;

/// Result of this crate's functions, by default with [`ClusterError`].
type Result<T, E = ClusterError> = std::result::Result<T, E>;

/// Creates the environment of a run with this cluster: a new simulation, or the real environment.
///
/// # Errors
/// The thread of a simulation cannot be started.
pub fn environment(options: &LaunchOptions) -> Result<Environment> {
    if options.backend != BackendKind::Simulated {
        return Ok(Environment::default());
    }
    let seed = options.seed.unwrap_or_else(random_seed);
    let simulation = Simulation::start(seed).map_err(ClusterError::Resources)?;
    Ok(agencysh_client::simulation::environment(simulation))
}

/// Creates a cluster in the environment of `control`; its servers are started on first use.
///
/// # Errors
/// As [`LaunchOptions::check_in`]. Also fails if the options have another backend.
pub fn prepare(options: LaunchOptions, settings: EmulatorSettings, control: RunControl) -> Result<Cluster> {
    options.check_in(control.environment())?;
    if !options.backend.is_in_process() {
        return Err(ClusterError::Unsupported("the backend must be simulated or embedded"));
    }
    let backend = InProcess::new(options, settings, Simulation::of(&control));
    Ok(Cluster::new(Arc::new(backend), control))
}

/// Starts a cluster in a new [`environment`], for tests that need other settings than the defaults.
///
/// # Errors
/// As [`prepare`] and [`Cluster::started`].
pub fn launch(options: LaunchOptions, settings: EmulatorSettings) -> Result<Cluster> {
    let control = RunControl::in_environment(environment(&options)?);
    prepare(options, settings, control)?.started()
}
