//! The settings of the supervision, with the defaults of arangod's options `--agency.supervision…`.

/// Configuration of the supervision; the config endpoint can change it.
#[derive(Clone, Debug)]
pub struct SupervisionConfig {
    /// True if the leader supervises the cluster.
    pub enabled: bool,
    /// Seconds between two rounds.
    pub frequency: f64,
    /// Seconds without a heartbeat after which a server is failed.
    pub grace_period: f64,
    /// Seconds without a heartbeat after which a server is not good any more.
    pub ok_threshold: f64,
    /// Seconds after which a server that left is removed.
    pub expired_servers_grace_period: f64,
    /// Seconds before a new follower is added.
    pub delay_add_follower: u64,
    /// Seconds before a failed follower is replaced.
    pub delay_failed_follower: u64,
    /// True if replacing a leader also adds a follower.
    pub failed_leader_adds_follower: bool,
}

impl Default for SupervisionConfig {
    fn default() -> Self {
        Self {
            enabled: false,
            frequency: 1.0,
            grace_period: 10.0,
            ok_threshold: 5.0,
            expired_servers_grace_period: 3600.0,
            delay_add_follower: 0,
            delay_failed_follower: 0,
            failed_leader_adds_follower: true,
        }
    }
}
