//! One line of a cluster's history.

use std::time::SystemTime;

use serde::{Serialize, Serializer};

use crate::Severity;

/// Something that has happened to a cluster, as an engineer would write it into a ticket.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Event {
    /// The index of the log entry that started the event or, for a recovery, completed it. It is 0 if the event is
    /// known only from a timestamp in the tree.
    pub index: u64,
    /// The index of the event's last log entry. One event may stand for the changes of many shards.
    pub last_index: u64,
    /// The time of the entry `index`; serialized as Unix seconds.
    #[serde(serialize_with = "unix_seconds")]
    pub time: Option<SystemTime>,
    /// What has happened.
    pub kind: EventKind,
    /// How urgent the event was when it happened.
    pub severity: Severity,
    /// One line with short names, without control characters.
    pub text: String,
    /// The ids of the servers that it concerns.
    pub servers: Vec<String>,
    /// All collections concerned, such as `shop/orders`, including those that the text counts but does not name.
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
    /// A server was added to the Plan.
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
    /// Whole collections or replicated logs serve requests again, with all replicas in sync.
    InSync,
    /// A database was created and is ready for use.
    DatabaseCreated,
    /// A database is gone, with its collections.
    DatabaseDropped,
    /// Collections were created and are ready for use.
    CollectionCreated,
    /// Collections are gone.
    CollectionDropped,
    /// The settings or indexes of collections have changed.
    CollectionChanged,
    /// Replicated logs that belong to no collection were added to the Plan.
    LogCreated,
    /// Replicated logs that belong to no collection were removed.
    LogDropped,
    /// The participants, flags, effective write concern or requested leader of such logs have changed.
    LogChanged,
    /// The maintenance of the supervision or a server, or the read-only mode, has started or has a new end time.
    MaintenanceOn,
    /// A maintenance or the read-only mode has ended.
    MaintenanceOff,
    /// A hot backup has locked the cluster.
    LockTaken,
    /// A lock has outlived its job.
    LockStale,
    /// The lock of a hot backup, or a stale lock, was released.
    LockReleased,
}

fn unix_seconds<S: Serializer>(time: &Option<SystemTime>, serializer: S) -> Result<S::Ok, S::Error> {
    let since_epoch = time.and_then(|time| time.duration_since(SystemTime::UNIX_EPOCH).ok());
    since_epoch
        .map(|since| since.as_millis() as f64 / 1000.0)
        .serialize(serializer)
}
