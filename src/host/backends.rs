//! Chooses the backend of a new cluster. The core has the one for processes, and the emulation adds those for
//! servers inside this process.

use std::sync::Arc;

use agencysh_cluster::{Cluster, ClusterError, LaunchOptions};
use agencysh_control::{Environment, RunControl};

/// See [`HostBuilder::on_start`](crate::HostBuilder::on_start).
pub(crate) type StartHook = Arc<dyn Fn() + Send + Sync>;

/// The backends for embedded and simulated servers.
#[derive(Clone, Copy)]
pub(crate) struct Emulator {
    /// Returns the environment for a cluster, which is a new simulation if that is its backend.
    pub(crate) environment: fn(&LaunchOptions) -> Result<Environment, ClusterError>,
    /// As [`prepare`].
    pub(crate) prepare: fn(LaunchOptions, Option<StartHook>, RunControl) -> Result<Cluster, ClusterError>,
}

/// Starts a cluster in an environment of its own.
pub(crate) fn launch(emulator: Option<Emulator>, options: LaunchOptions) -> Result<Cluster, ClusterError> {
    let control = RunControl::in_environment(environment(emulator, &options)?);
    prepare(emulator, options, None, control)?.started()
}

/// Without an emulator, only the real environment exists. A simulated cluster is then rejected by [`prepare`].
pub(super) fn environment(emulator: Option<Emulator>, options: &LaunchOptions) -> Result<Environment, ClusterError> {
    emulator.map_or_else(
        || Ok(Environment::default()),
        |emulator| (emulator.environment)(options),
    )
}

/// Creates a cluster in the environment of `control`; its servers are started on first use.
pub(super) fn prepare(
    emulator: Option<Emulator>,
    options: LaunchOptions,
    on_start: Option<StartHook>,
    control: RunControl,
) -> Result<Cluster, ClusterError> {
    if !options.backend.is_in_process() {
        agencysh_os::open_files::raise_limit();
        return Cluster::of_processes(options, control);
    }
    let emulator = emulator.ok_or(ClusterError::Unsupported(
        "embedded and simulated servers need the feature `emulator` of agencysh: enable it, or use the backend \
         processes",
    ))?;
    (emulator.prepare)(options, on_start, control)
}
