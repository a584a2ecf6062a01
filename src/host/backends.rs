//! Chooses the backend of a new cluster. The core has the one for processes, and the feature `emulator` adds those
//! for servers inside this process.

use std::sync::Arc;

use agencysh_cluster::{Cluster, ClusterError, LaunchOptions};
use agencysh_control::RunControl;

pub(super) use in_process::environment;

/// See [`HostBuilder::on_start`](crate::HostBuilder::on_start).
pub(super) type StartHook = Arc<dyn Fn() + Send + Sync>;

/// Starts a cluster with any backend. Returns when the agency has a leader, and all servers are registered and GOOD.
///
/// # Errors
/// The options are invalid, the build lacks their backend, or the cluster does not start.
pub fn launch_cluster(options: LaunchOptions) -> Result<Cluster, ClusterError> {
    let control = RunControl::in_environment(environment(&options)?);
    prepare(options, None, control)?.started()
}

/// Creates a cluster in the environment of `control`; its servers are started on first use.
pub(super) fn prepare(
    options: LaunchOptions,
    on_start: Option<StartHook>,
    control: RunControl,
) -> Result<Cluster, ClusterError> {
    if options.backend.is_in_process() {
        in_process::prepare(options, on_start, control)
    } else {
        Cluster::of_processes(options, control)
    }
}

#[cfg(feature = "emulator")]
mod in_process {
    use agencysh_in_process::EmulatorSettings;
    pub(crate) use agencysh_in_process::environment;

    use super::{Cluster, ClusterError, LaunchOptions, RunControl, StartHook};

    pub(super) fn prepare(
        options: LaunchOptions,
        on_start: Option<StartHook>,
        control: RunControl,
    ) -> Result<Cluster, ClusterError> {
        let settings = EmulatorSettings {
            on_start,
            ..EmulatorSettings::default()
        };
        agencysh_in_process::prepare(options, settings, control)
    }
}

#[cfg(not(feature = "emulator"))]
mod in_process {
    use agencysh_control::Environment;

    use super::{Cluster, ClusterError, LaunchOptions, RunControl, StartHook};

    /// Only the real environment exists. A simulated cluster is rejected by [`prepare`].
    pub(crate) fn environment(_: &LaunchOptions) -> Result<Environment, ClusterError> {
        Ok(Environment::default())
    }

    pub(super) fn prepare(_: LaunchOptions, _: Option<StartHook>, _: RunControl) -> Result<Cluster, ClusterError> {
        Err(ClusterError::Unsupported(
            "embedded and simulated servers need the feature `emulator` of agencysh: enable it, or use the backend \
             processes",
        ))
    }
}
