//! The result of comparing the replicas of a shard. The agency cannot show it, so the client asks the DB-servers.
//!
//! Replicas also differ while a write is being replicated. The client therefore reads the checksums repeatedly, and
//! reports a difference only if neither replica has changed between the readings.

use serde::Serialize;

/// How the in-sync followers of a shard compare with its leader.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Comparison {
    /// The replicas that have responded, the leader first. It is empty if the leader has not responded.
    pub replicas: Vec<ReplicaChecksum>,
    /// The ids of the followers whose documents differ, although no write is in flight.
    pub diverged: Vec<String>,
    /// The ids of the followers whose documents differ, but which have a later write than the leader. A leader commits
    /// after its followers, so that write may still be in flight, and they do not count as diverged.
    pub ahead: Vec<String>,
    /// The reason why at least one follower could not be compared.
    pub blocker: Option<String>,
}

/// The document count and checksum that a DB-server reports for its replica of a shard.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ReplicaChecksum {
    /// The id of the server.
    pub id: String,
    /// The short name of the server.
    pub server: String,
    /// The number of documents.
    pub count: u64,
    /// Covers the keys, revisions and contents of all documents.
    pub checksum: String,
}

impl Comparison {
    /// Returns the checksums of the leader and of `follower`, if that follower is in `diverged` or `ahead`.
    pub fn difference(&self, follower: &str) -> Option<(&ReplicaChecksum, &ReplicaChecksum)> {
        let id = self.diverged.iter().chain(&self.ahead).find(|id| *id == follower)?;
        let follower = self.replicas.iter().find(|replica| replica.id == *id)?;
        Some((self.replicas.first()?, follower))
    }
}
