//! Chooses the backend of a new cluster. The core has the one for processes, and the emulation adds those for
//! servers inside this process.

use std::sync::Arc;

use agencysh_cluster::{Cluster, ClusterError, LaunchOptions};
use agencysh_control::RunControl;

use crate::parts;

/// See [`HostBuilder::on_start`](crate::HostBuilder::on_start).
pub(crate) type StartHook = Arc<dyn Fn() + Send + Sync>;

/// Starts a cluster with any backend. Returns when the agency has a leader, and all servers are registered and GOOD.
///
/// # Errors
/// The options are invalid, the build lacks their backend, or the cluster does not start.
pub fn launch_cluster(options: LaunchOptions) -> Result<Cluster, ClusterError> {
    let control = RunControl::in_environment(parts::environment(&options)?);
    prepare(options, None, control)?.started()
}

/// Creates a cluster in the environment of `control`; its servers are started on first use.
pub(super) fn prepare(
    options: LaunchOptions,
    on_start: Option<StartHook>,
    control: RunControl,
) -> Result<Cluster, ClusterError> {
    if options.backend.is_in_process() {
        parts::prepare_in_process(options, on_start, control)
    } else {
        Cluster::of_processes(options, control)
    }
}
