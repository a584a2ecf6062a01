//! Replication between agents: openraft with our storage and network.

pub mod committed_state;
pub mod compaction;
pub mod disk;
pub(crate) mod emulated_disk;
pub mod log_store;
pub mod network;
pub mod peer_contacts;
pub mod proposer;
pub mod runtime;
pub mod state_machine;
pub mod storage;
pub mod trace;
pub mod types;

#[cfg(test)]
mod tests;

pub(super) use committed_state::{AgencyLogPosition, AgencySnapshot, CommittedEntry, CommittedState, CompactionRule};
pub(super) use log_store::RaftLog;
pub(super) use peer_contacts::PeerContacts;
use state_machine::{CompactionPosition, encode_state};
pub(super) use state_machine::{StateMachine, decode_any_depth, decode_state};
pub(super) use trace::RaftTrace;
pub(super) use types::{AgentNode, LogId, NO_NODE, NodeId, Raft, RaftCommand, Snapshot, TypeConfig, Vote, node_id};
use types::{AppendRequest, Entry, SnapshotMeta, StorageResult, StoredMembership};
