//! The result of comparing the replicas of a shard. The agency cannot show it, so the client asks the DB-servers.

use serde::Serialize;

/// How the in-sync followers of a shard compare with its leader.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Comparison {
    /// The replicas that have responded, the leader first. It is empty if the leader has not responded.
    pub replicas: Vec<ReplicaChecksum>,
    /// The ids of the followers whose documents differ, although no write is in flight.
    pub diverged: Vec<String>,
    /// The ids of the followers that differ steadily, but have a later write than the leader, which may be in flight.
    pub ahead: Vec<String>,
    /// Why there is no verdict about some follower.
    pub obstacle: Option<String>,
}

/// What a DB-server says about its replica of a shard.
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
    /// The replicas of the leader and of a follower, if these have held still with different documents.
    pub fn difference(&self, follower: &str) -> Option<(&ReplicaChecksum, &ReplicaChecksum)> {
        let id = self.diverged.iter().chain(&self.ahead).find(|id| *id == follower)?;
        let follower = self.replicas.iter().find(|replica| replica.id == *id)?;
        Some((self.replicas.first()?, follower))
    }
}
