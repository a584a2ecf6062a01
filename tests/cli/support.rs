//! Runs agencysh, and starts servers for it.

pub(crate) use agencysh_test_support::program::*;

/// Starts servers in this process, on ports that agencysh can reach.
#[cfg(feature = "emulator")]
pub(crate) fn embedded(agents: usize, dbservers: usize, coordinators: usize) -> agencysh::Cluster {
    let options = agencysh::LaunchOptions::embedded(agents, dbservers, coordinators);
    agencysh::Cluster::launch(options).unwrap()
}
