//! One participant of a replicated log: a pure state machine without I/O and clock.
//!
//! The Plan determines leader and term; within a term, entries are replicated as in Raft. Every change
//! of the persistent state is recorded as a [`persistent_state::LogChange`]. The caller must store
//! the changes before it sends messages, reports or responses that depend on them.
//!
//! * `commit`: the commit rule, and reasons why entries are not committed
//! * `follower`: handles requests from the leader
//! * `leader`: replicates and commits entries, activates configurations
//! * `message`: messages between leader and followers
//! * `participant`: the role of a server in a term
//! * `persistent_state`: entries and other state that survives restarts
//! * `progress`: replication progress of a follower
//! * `status`: the local status
//!
//! `leader` and `follower` each add the methods and the state of one role to the participant.

pub(crate) mod commit;
mod follower;
mod leader;
pub(crate) mod message;
pub(crate) mod participant;
pub(crate) mod persistent_state;
mod progress;
mod status;

#[cfg(test)]
mod tests;
