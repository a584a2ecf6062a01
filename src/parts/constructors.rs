//! The public constructors. They are here because they pass the contributions of the parts down to the host.

use agencysh_cluster::ClusterError;
use serde_json::Value;

use super::CONTRIBUTIONS;
use crate::host::{HostSettings, backends};
use crate::{Cluster, Host, HostBuilder, HostError, LaunchOptions};

impl Host {
    /// Starts the configuration of a host; see [`HostBuilder`] for the defaults.
    pub fn builder() -> HostBuilder {
        HostBuilder::default()
    }
}

impl Default for HostBuilder {
    fn default() -> Self {
        Self::with_parts(&CONTRIBUTIONS)
    }
}

impl HostBuilder {
    /// Creates a builder from a JSON object with the settings that the C library and Python's `Shell` take, such as
    /// `launch`, `endpoints`, `jwt_secret`, `deadline` and `permissions`. All are optional. Durations are in seconds.
    ///
    /// ```
    /// let builder = agencysh::HostBuilder::from_json(&serde_json::json!({
    ///     "launch": {"backend": "embedded"}, "deadline": 60.0, "arguments": ["a"], "permissions": "none",
    /// }))?;
    /// assert_eq!(builder.build()?.eval("env::args()[0]")?.to_json()?, "a");
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    /// A setting is unknown, or has an invalid value.
    pub fn from_json(settings: &Value) -> Result<Self, HostError> {
        Ok(HostSettings::from_json(settings)?.apply(Self::default())?)
    }
}

impl Cluster {
    /// Starts a cluster, which stops when its last clone is dropped. Returns when the agency has a leader, and all
    /// servers are registered and GOOD.
    ///
    /// # Errors
    /// The options are invalid or name no program, their backend needs the feature `emulator`, or the cluster does not
    /// start.
    pub fn launch(options: LaunchOptions) -> Result<Self, HostError> {
        Ok(Self::new(launch_cluster(options.0)?))
    }
}

/// Starts a cluster with any backend. Returns when the agency has a leader, and all servers are registered and GOOD.
///
/// # Errors
/// The options are invalid, the build lacks their backend, or the cluster does not start.
pub fn launch_cluster(options: agencysh_cluster::LaunchOptions) -> Result<agencysh_cluster::Cluster, ClusterError> {
    backends::launch(CONTRIBUTIONS.emulator, options)
}
