//! Configuration of one agent.

use std::collections::BTreeMap;
use std::time::Duration;

use agencysh_model::SupervisionConfig;
use serde_json::{Value as Json, json};

use super::{CompactionRule, HostLogs, PoolMembers, Storage, pool_json};
use crate::web::{JwtSecrets, LogControl, ServerCertificate, ServerLimits, UnsupportedRecorder};

/// Configuration of an agent. The defaults match `arangod`; id, endpoint and pool are required.
#[derive(Clone, Debug)]
pub struct AgentConfig {
    /// This agent's id, `AGNT-` and a UUID.
    pub id: String,
    /// The advertised endpoint, such as `tcp://127.0.0.1:8531` or `ssl://127.0.0.1:8531`.
    pub endpoint: String,
    /// Id and endpoint of every agent, including this one. The first one calls the first election.
    pub pool: PoolMembers,
    /// True if the agency knows this agent, but its data is lost.
    pub rejoins: bool,
    /// The random id of each agent's run at the time when the agents found each other. If an agent of the pool now has
    /// a different id, it has been restarted since.
    pub incarnations: BTreeMap<String, String>,
    /// Minimum election timeout.
    pub min_ping: Duration,
    /// Maximum election timeout.
    pub max_ping: Duration,
    /// A write fails when the commit index does not advance for this long.
    pub commit_timeout: Duration,
    /// True if the log is synced to the device; also determines the chunk size.
    pub wait_for_sync: bool,
    /// Log compaction.
    pub compaction: CompactionRule,
    /// Storage of log, vote and snapshots.
    pub storage: Storage,
    /// Supervision of the cluster.
    pub supervision: SupervisionConfig,
    /// Limits for clients.
    pub limits: ServerLimits,
    /// Records requests for features that the server does not emulate.
    pub unsupported: UnsupportedRecorder,
    /// Log levels of the process.
    pub log: LogControl,
    /// The host's logs, which also receive the Raft trace.
    pub host_logs: HostLogs,
    /// Names of the agents in the Raft trace, by id; the default is a prefix of the id.
    pub names: BTreeMap<String, String>,
    /// JWT secrets; without them every request is allowed.
    pub authentication: Option<JwtSecrets>,
    /// Enables TLS, which clients have to use then.
    pub certificate: Option<ServerCertificate>,
}

/// Factor of all Raft timeouts in `arangod`; constant here.
const TIMEOUT_MULT: u32 = 1;
/// Time for sending a snapshot to a follower and installing it there.
const INSTALL_SNAPSHOT_TIMEOUT_MILLIS: u64 = 150_000;

impl AgentConfig {
    /// The defaults for an agent of the given id, endpoint and pool.
    pub fn new(id: impl Into<String>, endpoint: impl Into<String>, pool: PoolMembers) -> Self {
        Self {
            id: id.into(),
            endpoint: endpoint.into(),
            pool,
            rejoins: false,
            incarnations: BTreeMap::new(),
            min_ping: Duration::from_secs(1),
            max_ping: Duration::from_secs(5),
            commit_timeout: Duration::from_secs(10),
            wait_for_sync: true,
            compaction: CompactionRule::default(),
            storage: Storage::default(),
            supervision: SupervisionConfig::default(),
            limits: ServerLimits::default(),
            unsupported: UnsupportedRecorder::default(),
            log: LogControl::default(),
            host_logs: HostLogs::default(),
            names: BTreeMap::new(),
            authentication: None,
            certificate: None,
        }
    }

    /// Number of agents.
    pub fn size(&self) -> usize {
        self.pool.len().max(1)
    }

    /// Number of transactions that are evaluated and logged together.
    pub fn transactions_per_batch(&self) -> usize {
        if self.wait_for_sync { 25 } else { 250 }
    }

    /// A leader without contact to a majority resigns after this time.
    pub fn leadership_timeout(&self) -> Duration {
        self.max_ping * TIMEOUT_MULT
    }

    /// For this long after a message from the leader, an agent does not vote for any other candidate.
    pub fn lease(&self) -> Duration {
        self.leadership_timeout() / 2
    }

    /// Interval of the leader's heartbeats.
    pub fn heartbeat(&self) -> Duration {
        self.min_ping / 4
    }

    /// openraft's configuration. openraft calls an election after its maximum timeout (the lease) plus a random time
    /// between its two timeouts, so it is given half of each of our timeouts.
    pub fn raft_config(&self) -> openraft::Config {
        // openraft requires heartbeat < min < max.
        let heartbeat = millis(self.heartbeat()).max(1);
        let min = millis(self.min_ping / 2).max(heartbeat + 1);
        let max = millis(self.lease()).max(min + 1);

        openraft::Config {
            cluster_name: "agency".to_owned(),
            heartbeat_interval: heartbeat,
            election_timeout_min: min,
            election_timeout_max: max,
            install_snapshot_timeout: INSTALL_SNAPSHOT_TIMEOUT_MILLIS,
            // Snapshots and purges follow the agency's own compaction.
            snapshot_policy: openraft::SnapshotPolicy::Never,
            max_in_snapshot_log_to_keep: u64::MAX,
            ..openraft::Config::default()
        }
    }

    /// The `configuration` object of the config endpoint; `version` counts local changes.
    pub fn to_json(&self, restarted: bool, version: u64) -> Json {
        let supervision = &self.supervision;
        json!({
            "pool": pool_json(&self.pool),
            "active": self.agent_ids(),
            "id": self.id,
            "agency size": self.size(),
            "pool size": self.size(),
            "endpoint": self.endpoint,
            "min ping": self.min_ping.as_secs_f64(),
            "max ping": self.max_ping.as_secs_f64(),
            "timeoutMult": TIMEOUT_MULT,
            "supervision": supervision.enabled,
            "supervision frequency": supervision.frequency,
            "compaction step size": self.compaction.step,
            "compaction keep size": self.compaction.keep,
            "supervision grace period": supervision.grace_period,
            "supervision ok threshold": supervision.ok_threshold,
            "supervision expired servers grace period": supervision.expired_servers_grace_period,
            "supervision delay add follower job time": supervision.delay_add_follower,
            "supervision delay failed follower job time": supervision.delay_failed_follower,
            "supervision FailedLeader job adds a new follower":
                supervision.failed_leader_adds_follower,
            "version": version,
            "startup": if restarted { "persistence" } else { "origin" },
        })
    }

    /// The value that the leader of `term` writes to `.agency`.
    pub fn leader_configuration(&self, term: u64) -> Json {
        json!({
            "term": term,
            "id": self.id,
            "active": self.agent_ids(),
            "pool": pool_json(&self.pool),
            "size": self.size(),
            "timeoutMult": TIMEOUT_MULT,
        })
    }

    fn agent_ids(&self) -> Vec<&str> {
        self.pool.iter().map(|(id, _)| id.as_str()).collect()
    }
}

/// Converts to milliseconds for openraft. On overflow, returns a value that still leaves room for additions.
fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX / 4)
}
