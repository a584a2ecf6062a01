//! Clusters that are started for test files.
//!
//! A file states its requirements, and the user's options override them. A file whose requirements conflict with these
//! options is skipped, which is signalled by an error of the kind `kinds::TEST_SKIPPED`.

use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use agencysh_cluster::{BackendKind, Cluster, LaunchOptions, OnCrash, ServerOption};
use agencysh_natives::{NativeContext, NativeError, NativeResult};
use agencysh_os::lock;
use agencysh_testing::{ClusterRequirements, RequestedServers};

use crate::host::clusters::restrict_launch;
use crate::host::kinds;
use crate::host::{Host, Target};

/// Maximum number of idle clusters.
const MAX_IDLE_CLUSTERS: usize = 8;

/// Options that take precedence over those in test files.
#[derive(Debug, Clone, Default)]
pub(crate) struct LaunchOverrides {
    /// The backend. Defaults to the file's choice, or else to `simulated` unless the file's options need processes.
    pub(crate) backend: Option<BackendKind>,
    /// Program to start instead of the emulator, such as a real arangod.
    pub(crate) arangod: Option<PathBuf>,
    /// True if `arangod` is started as a single server. Files that require servers of a cluster are skipped then.
    pub(crate) single: bool,
    /// Command-line options for all servers. If there are any, the servers must run as processes.
    pub(crate) server_options: Vec<ServerOption>,
    /// The `agencysh` binary that runs the emulator, if this process is not agencysh itself.
    pub(crate) program: Option<PathBuf>,
    /// Clusters that stay up for later files and runs; by default each is stopped after its file.
    pub(crate) idle_clusters: Option<IdleClusters>,
}

/// Clusters that a test file left unchanged, kept for other files with the same requirements. Clones share the list.
#[derive(Debug, Clone, Default)]
pub(crate) struct IdleClusters(Arc<Mutex<Vec<(LaunchOptions, Cluster)>>>);

impl LaunchOverrides {
    /// The options of a target that starts servers; `None` for running ones. A host without a target uses the
    /// emulator, if the build has it.
    pub(super) fn from_target(target: &Target) -> Option<Self> {
        match target {
            Target::None if crate::parts::CONTRIBUTIONS.emulator.is_some() => Some(Self::default()),
            Target::Launched(options) => Some(Self {
                backend: Some(options.backend),
                arangod: options.arangod.clone(),
                single: options.single,
                program: options.program.clone(),
                ..Self::default()
            }),
            _ => None,
        }
    }

    /// The servers for a test file.
    pub(super) fn test_target(&self, request: RequestedServers<'_>, run: &NativeContext) -> NativeResult<Target> {
        let mut options = self.options(request.requirements, run, BackendKind::Simulated, request.needs_network)?;
        if options.backend == BackendKind::Simulated {
            options.seed = options.seed.or(Some(request.seed));
        }

        let idle = self.idle_clusters.as_ref().and_then(|idle| idle.take(&options));
        Ok(idle.map_or_else(|| Target::Launched(Box::new(options)), Target::Shared))
    }

    /// The servers for a script that is not a test, but gets the cluster of one. `cluster` is its project's.
    #[cfg(feature = "cli")]
    pub(crate) fn script_target(
        cluster: Option<serde_json::Map<String, serde_json::Value>>,
        is_for_arangosh: bool,
        run: &NativeContext,
    ) -> NativeResult<Target> {
        let requirements = ClusterRequirements::by_default(cluster, is_for_arangosh);
        Ok(Self::default()
            .options(&requirements, run, BackendKind::Embedded, false)?
            .into())
    }

    /// Keeps the cluster for other files with the same requirements, if all its servers are running.
    pub(super) fn keep_cluster(&self, requirements: &ClusterRequirements, host: &Host) {
        if let Some(idle) = &self.idle_clusters
            && let Ok(options) = self.options(requirements, &host.context, BackendKind::Simulated, false)
            // A crash would end the script of the first host.
            && options.on_crash == OnCrash::Report
            && let Ok(crate::Cluster(cluster)) = host.cluster()
            && cluster.prepare_reuse()
        {
            idle.add(options, cluster);
        }
    }

    /// The file's options are subject to the restrictions of `run`, but the overrides are not.
    ///
    /// That takes two sets of options. `chosen` has the file's choices, without the programs that are overridden, and
    /// is checked against the permissions. `options` adds the overrides, and is the result.
    fn options(
        &self,
        requirements: &ClusterRequirements,
        run: &NativeContext,
        default: BackendKind,
        needs_network: bool,
    ) -> NativeResult<LaunchOptions> {
        // A single server counts as no agents, no DB-servers and no coordinators.
        if self.single
            && let Some(reason) = requirements.unmet_by([0, 0, 0])
        {
            return Err(NativeError::internal(kinds::TEST_SKIPPED, reason));
        }

        let mut chosen = requirements.options()?;
        if self.arangod.is_some() {
            chosen.arangod = None;
        }
        if self.program.is_some() {
            chosen.program = None;
        }

        // The user's backend comes first, then the file's, then processes if its options need them, then the default.
        if !requirements.has_backend() && chosen.unsupported_in_process().is_none() {
            chosen.backend = default;
        }
        let mut backend = self.backend.unwrap_or(chosen.backend);
        if backend == BackendKind::Simulated && needs_network {
            backend = BackendKind::Embedded;
            chosen.seed = None;
        }

        let mut options = LaunchOptions {
            backend,
            arangod: self.arangod.clone().or(chosen.arangod.clone()),
            program: self.program.clone().or(chosen.program.clone()),
            single: self.single,
            ..chosen.clone()
        };
        options.add_server_options(&self.server_options);
        options
            .check()
            .map_err(|error| NativeError::internal(kinds::TEST_SKIPPED, error.to_string()))?;

        restrict_launch(run, &mut chosen, self.backend.is_none())?;
        options.hidden_variables = chosen.hidden_variables;
        Ok(options)
    }
}

impl IdleClusters {
    fn take(&self, options: &LaunchOptions) -> Option<Cluster> {
        let mut clusters = lock(&self.0);
        let index = clusters.iter().position(|(known, _)| known == options)?;
        Some(clusters.remove(index).1)
    }

    fn add(&self, options: LaunchOptions, cluster: Cluster) {
        let mut clusters = lock(&self.0);
        let oldest = if clusters.len() == MAX_IDLE_CLUSTERS {
            Some(clusters.remove(0))
        } else {
            None
        };
        clusters.push((options, cluster));
        // The oldest cluster may need some time to stop, so the lock is released first.
        drop(clusters);
        drop(oldest);
    }
}
