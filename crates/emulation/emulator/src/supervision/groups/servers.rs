//! The DB-servers of the cluster, and the settings of logs that depend on their number.

use std::collections::BTreeSet;

use agencysh_model::{LogTargetConfig, MutableAttributes, ServerId};

use crate::supervision::HealthMap;

#[derive(Debug, Default)]
pub(super) struct ClusterServers {
    pub(super) health: HealthMap,
    /// Servers that have been or are being cleaned out.
    pub(super) cleaned: BTreeSet<ServerId>,
}

impl ClusterServers {
    /// All known servers, including failed ones.
    pub(super) fn known(&self) -> impl Iterator<Item = &ServerId> {
        self.health.0.keys()
    }

    /// Servers that have not failed.
    pub(super) fn healthy(&self) -> impl Iterator<Item = &ServerId> {
        self.health
            .0
            .iter()
            .filter(|(_, health)| health.ok)
            .map(|(server, _)| server)
    }
}

/// Returns the configuration of the logs of a group.
///
/// A satellite group has a replica on every known server, and its write concern is a majority of them.
pub(super) fn log_config(attributes: &MutableAttributes, servers: &ClusterServers) -> LogTargetConfig {
    let (write_concern, soft_write_concern) = if attributes.is_satellite() {
        let known = servers.known().count() as u64;
        (known / 2 + 1, known)
    } else {
        (attributes.write_concern, attributes.replication_factor)
    };
    LogTargetConfig {
        write_concern,
        soft_write_concern: Some(soft_write_concern),
        wait_for_sync: attributes.wait_for_sync,
    }
}

/// Returns the number of participants of each log.
pub(super) fn replica_count(attributes: &MutableAttributes, servers: &ClusterServers) -> usize {
    if attributes.is_satellite() {
        servers.known().count()
    } else {
        usize::try_from(attributes.replication_factor).unwrap_or(usize::MAX)
    }
}
