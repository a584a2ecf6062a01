//! The parts of an [`Overview`]. In JSON, times are Unix seconds.

use std::time::SystemTime;

use agencysh_model::{Advice, Role};
use serde::{Serialize, Serializer};

use crate::{Finding, Impact};

/// The state of a cluster as an operator asks for it: what is harmed, since when, why, and what to do.
#[derive(Clone, Debug, Serialize)]
pub struct Overview {
    /// The answer to "is anything unavailable?", such as `Unavailable: shop/carts cannot be read or written`.
    pub headline: String,
    /// The impact of the worst problem; `None` if there is none.
    pub impact: Option<Impact>,
    /// The time of the tree; `None` if a dump does not reveal it.
    #[serde(serialize_with = "unix_seconds")]
    pub time: Option<SystemTime>,
    /// What the supervision does, such as `running` or `in maintenance`; `None` if the tree does not say.
    pub supervision: Option<String>,
    /// All findings, the worst first.
    pub problems: Vec<DatedFinding>,
    /// All collections that clients can see: the worst first, then user collections, then by name.
    pub collections: Vec<CollectionHealth>,
    /// DB-servers, then coordinators, each by name. The agents are in the snapshot.
    pub servers: Vec<ServerHealth>,
    /// All jobs: `ToDo`, `Pending`, `Failed`, `Finished`, and the newest first in each state.
    pub jobs: Vec<JobSummary>,
}

/// A finding with its start time.
#[derive(Clone, Debug, Serialize)]
pub struct DatedFinding {
    /// The consequence, the cause and the next step.
    #[serde(flatten)]
    pub finding: Finding,
    /// When the problem started, or `None` if neither the tree nor the log shows it.
    #[serde(serialize_with = "unix_seconds")]
    pub since: Option<SystemTime>,
    /// For a problem that leaves no trace, such as a lost quorum, the time of the last event before it.
    #[serde(serialize_with = "unix_seconds")]
    pub after: Option<SystemTime>,
}

/// A collection and its shards.
#[derive(Clone, Debug, Serialize)]
pub struct CollectionHealth {
    /// Database and name, such as `shop/orders`.
    pub name: String,
    /// The name of its database.
    pub database: String,
    /// Its key in the Plan.
    pub id: String,
    /// True if its name begins with `_`.
    pub is_system: bool,
    /// The replication factor, which is 0 for a satellite collection.
    pub replication_factor: Option<u64>,
    /// The number of replicas that must be in sync for a write.
    pub write_concern: u64,
    /// The worst harm to it or to one of its shards: `Unavailable`, `Blocked` or `Degraded`; `None` if it is healthy.
    pub harm: Option<Impact>,
    /// The index in [`Overview::problems`] of the problem that does this harm.
    pub problem: Option<usize>,
    /// The shards, worst first and then by number. A SmartGraph edge collection lists its hidden collections' shards.
    pub shards: Vec<ShardHealth>,
}

/// A shard and its replicas.
#[derive(Clone, Debug, Serialize)]
pub struct ShardHealth {
    /// Such as `s1234`.
    pub name: String,
    /// The worst harm to it; `None` if it is healthy.
    pub harm: Option<Impact>,
    /// The index in [`Overview::problems`] of the problem that does this harm; its `cause` is the reason.
    pub problem: Option<usize>,
    /// False if no replica is the leader, as during the election of a replicated log.
    pub has_leader: bool,
    /// The planned replicas, the leader first.
    pub replicas: Vec<ReplicaHealth>,
    /// The id of a running job that changes it.
    pub job: Option<String>,
}

/// A planned copy of a shard.
#[derive(Clone, Debug, Serialize)]
pub struct ReplicaHealth {
    /// The short name of its server, or else the id.
    pub server: String,
    /// Whether it can be used.
    pub state: ReplicaState,
}

/// Whether a replica can be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ReplicaState {
    /// The leader reports it as in sync.
    InSync,
    /// The leader does not report it as in sync.
    Behind,
    /// Its server is down or has left the cluster.
    Lost,
    /// The tree was read without Current.
    Unknown,
}

/// A DB-server or a coordinator.
#[derive(Clone, Debug, Serialize)]
pub struct ServerHealth {
    /// Such as `PRMR-` and a UUID.
    pub id: String,
    /// Its short name, or else its id.
    pub name: String,
    /// The role, or `None` if neither the Plan nor the id shows it.
    pub role: Option<Role>,
    /// `GOOD`, `BAD` or `FAILED`; `UNCLEAR` without a valid health record, or if nothing confirms it.
    pub status: String,
    /// The time at which the server stopped being `GOOD`.
    #[serde(serialize_with = "unix_seconds")]
    pub since: Option<SystemTime>,
    /// Where it listens.
    pub endpoint: Option<String>,
    /// Its version of ArangoDB.
    pub version: Option<String>,
    /// Grows with each of its restarts.
    pub reboot_id: Option<u64>,
    /// The shards that are planned on it.
    pub shards: ReplicaCounts,
    /// The replicated logs that are planned on it.
    pub logs: ReplicaCounts,
    /// Remarks on its state, such as `in maintenance`, `cleaned out` or `locked by job 12`.
    pub notes: Vec<String>,
}

/// The replicas on a server.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct ReplicaCounts {
    /// The number of leaders.
    pub led: usize,
    /// The number of followers.
    pub followed: usize,
}

/// A job of the supervision.
#[derive(Clone, Debug, Serialize)]
pub struct JobSummary {
    /// Its key.
    pub id: String,
    /// `ToDo`, `Pending`, `Failed` or `Finished`.
    pub state: String,
    /// Its type, such as `moveShard`.
    pub kind: String,
    /// What it works on, with short names, such as `shop/orders s12 from DBServer0001 to DBServer0002`.
    pub subject: String,
    /// The id of the job that has created it.
    pub parent: Option<String>,
    /// The ids of the servers that it names.
    pub servers: Vec<String>,
    /// The collection that it names, such as `shop/orders`.
    pub collection: Option<String>,
    /// When it was created.
    #[serde(serialize_with = "unix_seconds")]
    pub created: Option<SystemTime>,
    /// When it was started.
    #[serde(serialize_with = "unix_seconds")]
    pub started: Option<SystemTime>,
    /// When it ended.
    #[serde(serialize_with = "unix_seconds")]
    pub finished: Option<SystemTime>,
    /// Why the job has not ended yet, or a remark that the tree does not show why. `None` once it has ended.
    pub waiting: Option<String>,
    /// The action that the operator must take if the job is blocked.
    pub next_step: Option<Advice>,
    /// Why it has failed.
    pub reason: Option<String>,
}

fn unix_seconds<S: Serializer>(time: &Option<SystemTime>, output: S) -> Result<S::Ok, S::Error> {
    let elapsed = time.and_then(|time| time.duration_since(SystemTime::UNIX_EPOCH).ok());
    elapsed.map(|elapsed| elapsed.as_secs()).serialize(output)
}
