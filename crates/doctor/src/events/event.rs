//! One line of a cluster's history.

use std::time::SystemTime;

use serde::{Serialize, Serializer};

use crate::Severity;

/// Something that has happened to a cluster, as an engineer would write it into a ticket.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Event {
    /// The entry of the agency's log with which it began, or for a recovery with which it was complete; 0 if it is
    /// known only from a timestamp in the tree.
    pub index: u64,
    /// The last entry that belongs to it, as an event may stand for the changes of many shards.
    pub last_index: u64,
    /// The time of the entry `index`; serialized as Unix seconds.
    #[serde(serialize_with = "unix_seconds")]
    pub time: Option<SystemTime>,
    /// What has happened.
    pub kind: EventKind,
    /// How urgent it was then.
    pub severity: Severity,
    /// One line with short names, without control characters.
    pub text: String,
    /// The ids of the servers that it concerns.
    pub servers: Vec<String>,
    /// All collections that it concerns, such as `shop/orders`, also those that the text only counts.
    pub collections: Vec<String>,
    /// The ids of the jobs that it concerns.
    pub jobs: Vec<String>,
}

/// What has happened; serialized like `server-failed`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum EventKind {
    /// The agency has a new term.
    Election,
    /// A server is in the Plan.
    ServerJoined,
    /// A server misses heartbeats.
    ServerBad,
    /// A server has missed heartbeats for the grace period.
    ServerFailed,
    /// A server is `GOOD` again.
    ServerGood,
    /// A server has started again.
    ServerRestarted,
    /// A server has left the Plan.
    ServerRemoved,
    /// A server is in `Target/CleanedServers`.
    ServerCleanedOut,
    /// Jobs wait in `ToDo`.
    JobCreated,
    /// Jobs are `Pending`.
    JobStarted,
    /// Jobs have succeeded.
    JobFinished,
    /// Jobs have failed, were aborted, or were deleted before their end.
    JobFailed,
    /// Shards or replicated logs have another planned leader, or a log that belongs to no collection has a leader
    /// for a new term.
    LeaderChanged,
    /// Shards or replicated logs cannot be read, or cannot be written.
    Unavailable,
    /// Shards or replicated logs serve requests, with fewer replicas in sync than intended.
    Degraded,
    /// Shards or replicated logs serve requests again; they need not be in sync yet.
    Available,
    /// All shards of collections, or replicated logs, serve requests with all replicas in sync again.
    InSync,
    /// A database can be used.
    DatabaseCreated,
    /// A database is gone, with its collections.
    DatabaseDropped,
    /// Collections can be used.
    CollectionCreated,
    /// Collections are gone.
    CollectionDropped,
    /// Collections have other settings or indexes.
    CollectionChanged,
    /// Replicated logs that belong to no collection are in the Plan.
    LogCreated,
    /// Such logs are gone.
    LogDropped,
    /// Such logs have other participants or flags, another effective write concern, or a requested leader.
    LogChanged,
    /// The maintenance of the supervision or of a server, or the read-only mode, has begun or has another end.
    MaintenanceOn,
    /// It has ended.
    MaintenanceOff,
    /// A hot backup has locked the cluster.
    LockTaken,
    /// A lock has outlived its job.
    LockStale,
    /// The lock of a hot backup, or a stale one, is gone.
    LockReleased,
}

fn unix_seconds<S: Serializer>(time: &Option<SystemTime>, serializer: S) -> Result<S::Ok, S::Error> {
    let since_epoch = time.and_then(|time| time.duration_since(SystemTime::UNIX_EPOCH).ok());
    since_epoch
        .map(|since| since.as_millis() as f64 / 1000.0)
        .serialize(serializer)
}
