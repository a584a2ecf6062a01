//! The clusters that test files use.

use agencysh_natives::{NativeContext, NativeResult};
use agencysh_testing::{ClusterRequirements, RequestedServers};

use super::launch_overrides::LaunchOverrides;
use crate::host::{Host, Target};

/// The clusters that test files use.
#[derive(Debug, Clone)]
pub(crate) enum TestTarget {
    /// Each file gets its own cluster.
    Launched(LaunchOverrides),
    /// All files use the same running servers.
    Existing(Target),
}

impl TestTarget {
    /// Each file gets its own cluster if the target would start servers. Otherwise, all use the running servers.
    pub(crate) fn from_target(target: &Target) -> Self {
        if let Some(overrides) = LaunchOverrides::from_target(target) {
            return Self::Launched(overrides);
        }
        Self::Existing(target.clone())
    }

    /// Each file gets a simulation, or no servers in a build without the emulator.
    pub(super) fn simulated() -> Self {
        if crate::parts::CONTRIBUTIONS.emulator.is_none() {
            return Self::Existing(Target::None);
        }
        Self::Launched(LaunchOverrides {
            backend: Some(agencysh_cluster::BackendKind::Simulated),
            ..LaunchOverrides::default()
        })
    }

    /// Target for a file, or the reason why it cannot run.
    pub(super) fn target(&self, request: RequestedServers<'_>, run: &NativeContext) -> NativeResult<Target> {
        match self {
            Self::Launched(overrides) => overrides.test_target(request, run),
            Self::Existing(target) => Ok(target.clone()),
        }
    }

    /// Keeps the cluster for other files with the same requirements, if all its servers are running.
    pub(super) fn keep_cluster(&self, requirements: &ClusterRequirements, host: &Host) {
        if let Self::Launched(overrides) = self {
            overrides.keep_cluster(requirements, host);
        }
    }
}
