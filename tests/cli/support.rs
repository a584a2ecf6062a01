//! Runs agencysh, and starts servers for it.

pub(crate) use agencysh_test_support::program::*;

/// Starts servers in this process, on ports that agencysh can reach.
#[cfg(feature = "emulator")]
pub(crate) fn embedded(agents: usize, dbservers: usize, coordinators: usize) -> agencysh_cluster::Cluster {
    let options = agencysh_cluster::LaunchOptions::embedded(agents, dbservers, coordinators);
    agencysh_cluster::Cluster::launch(options).unwrap()
}
