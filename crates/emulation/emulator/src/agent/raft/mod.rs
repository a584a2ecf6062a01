//! Replication between agents: openraft with our storage and network.
//!
//! Start with `types`, which says what is replicated.
//!
//! * `proposer`: hands accepted transactions to openraft
//! * `log_store`, `state_machine`, `network`, `runtime`: our implementations of openraft's traits
//! * `committed_state`, `compaction`: what the state machine holds, and when it is compacted
//! * `storage`: opens the log and the state machine in memory, on `disk` or on an `emulated_disk`. The log and the
//!   state machine write to the disk and are restored from it, so these modules refer to each other.
//! * `peer_contacts`, `trace`: responses of the other agents; log lines about Raft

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
