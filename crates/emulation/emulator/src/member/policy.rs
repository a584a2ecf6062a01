//! Defaults and limits for new databases and collections.

/// The hard limit for the shards of a collection, whatever the options say.
const MAX_SHARDS: u64 = 10_000;

/// The defaults and limits that a coordinator applies when clients create databases and collections. The defaults match
/// arangod's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CreationPolicy {
    /// Replication factor of new databases, and of new collections in `_system`.
    pub default_replication_factor: u64,
    /// Smallest replication factor.
    pub min_replication_factor: u64,
    /// Largest replication factor; 0 for no limit.
    pub max_replication_factor: u64,
    /// Largest number of shards of a collection; with 0, only the emulator's hard limit applies.
    pub max_number_of_shards: u64,
    /// Write concern of new databases, and of new collections in `_system`.
    pub write_concern: u64,
    /// True if all new collections have one shard, on the servers of the system collections of their database.
    pub force_one_shard: bool,
    /// Default of `waitForSync`.
    pub wait_for_sync: bool,
    /// Default of `waitForSyncReplication`: a creation waits for the followers.
    pub wait_for_sync_replication: bool,
    /// True if new databases have replication version 2 by default.
    pub default_to_replication2: bool,
    /// Largest number of databases, including `_system`.
    pub max_databases: u64,
}

impl Default for CreationPolicy {
    fn default() -> Self {
        Self {
            default_replication_factor: 1,
            min_replication_factor: 1,
            max_replication_factor: 10,
            max_number_of_shards: 1000,
            write_concern: 1,
            force_one_shard: false,
            wait_for_sync: false,
            wait_for_sync_replication: true,
            default_to_replication2: false,
            max_databases: u64::MAX,
        }
    }
}

impl CreationPolicy {
    /// Returns whether a replication factor is within the limits.
    pub fn permits_replication_factor(&self, factor: u64) -> bool {
        let is_too_high = self.max_replication_factor != 0 && factor > self.max_replication_factor;
        factor >= self.min_replication_factor && !is_too_high
    }

    /// The largest number of shards that a collection may have.
    pub(crate) fn shard_limit(&self) -> u64 {
        match self.max_number_of_shards {
            0 => MAX_SHARDS,
            limit => limit.min(MAX_SHARDS),
        }
    }
}
