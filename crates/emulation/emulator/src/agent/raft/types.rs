//! Commands that the agents replicate, and the openraft types that carry them.

use std::sync::Arc;

use agencysh_store::LogEntry;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::CommittedState;
use super::proposer::Batch;

/// An agent's id in openraft; elsewhere agents have their agency id (`AGNT-…`).
pub type NodeId = u64;

/// An agent as openraft stores it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AgentNode {
    /// The agent's agency id.
    pub agent_id: String,
    /// The agent's advertised endpoint, such as `tcp://127.0.0.1:8531`.
    pub endpoint: String,
}

/// One entry of openraft's log. It results in zero or more entries of the agency's log, which has
/// its own indices.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[allow(missing_docs, reason = "the variants describe their fields")]
pub enum RaftCommand {
    /// Begins the leadership of a term with one agency entry, whose operations are `{".agency":{…}}`.
    Lead { term: u64, entry: Arc<LogEntry> },
    /// Transactions that the leader of a term accepted, in order.
    Write(Batch),
}

openraft::declare_raft_types!(
    /// openraft's types for the agency.
    pub TypeConfig:
        D = RaftCommand,
        R = (),
        NodeId = NodeId,
        Node = AgentNode,
        Entry = openraft::Entry<TypeConfig>,
        SnapshotData = Arc<CommittedState>,
        AsyncRuntime = super::runtime::AgentRuntime,
);

/// A running Raft node.
pub type Raft = openraft::Raft<TypeConfig>;
/// One entry of openraft's log.
pub type Entry = openraft::Entry<TypeConfig>;
/// Position of an entry in openraft's log.
pub type LogId = openraft::LogId<NodeId>;
/// openraft's vote.
pub type Vote = openraft::Vote<NodeId>;
/// The pool as openraft stores it.
pub type StoredMembership = openraft::StoredMembership<NodeId, AgentNode>;
/// Metadata of an openraft snapshot.
pub type SnapshotMeta = openraft::SnapshotMeta<NodeId, AgentNode>;
/// An openraft snapshot. The state is encoded only when it is sent or stored, so taking a snapshot
/// is cheap.
pub type Snapshot = openraft::Snapshot<TypeConfig>;
/// Log entries for another agent, or a heartbeat.
pub type AppendRequest = openraft::raft::AppendEntriesRequest<TypeConfig>;
/// Result of openraft's storage traits.
pub type StorageResult<T = ()> = Result<T, openraft::StorageError<NodeId>>;

/// Derives an agent's openraft id from its agency id, so that all agents use the same one.
pub fn node_id(agent_id: &str) -> NodeId {
    let digest = Sha256::digest(agent_id.as_bytes());
    let mut head = [0; 8];
    head.copy_from_slice(&digest[..8]);
    // 0 is openraft's default, MAX is `NO_NODE`
    u64::from_be_bytes(head).clamp(1, u64::MAX - 1)
}

/// An id that no agent has.
pub const NO_NODE: NodeId = u64::MAX;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn node_ids_are_stable_and_differ() {
        assert_eq!(node_id("AGNT-a"), node_id("AGNT-a"));
        assert_ne!(node_id("AGNT-a"), node_id("AGNT-b"));
        assert_ne!(node_id(""), 0);
    }
}
