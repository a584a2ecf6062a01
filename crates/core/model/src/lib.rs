//! A typed view of an ArangoDB cluster in its agency's tree, for versions 3.6 to 3.12; no I/O.
//!
//! The supervision, the diagnosis and all repairs take their rules from here.
//!
//! | Type | Answers |
//! |---|---|
//! | [`Snapshot`] | the tree, the agents, and what time it is |
//! | [`Tree`], [`Node`] | any value; what was read, and which parts were not given |
//! | [`Scope`] | which paths a rule needs |
//! | [`Server`] | its names and health; whether it may take over or get shards |
//! | [`Collection`], [`Shard`], [`ShardGroup`] | who holds every write, who may lead; locked, built, moved |
//! | [`Log`] | the same for replicated logs, and whether one is ready |
//! | [`Outage`] | why a shard or log cannot be read or written |
//! | [`Stall`] | which logs lag on the same servers, and which of them need a new term |
//! | [`Job`], [`Lock`], [`Lease`] | jobs and their locks; maintenance and hot backups |
//! | [`repair`], [`Change`] | whether a change is allowed, and the transaction that makes it |
//! | [`Advice`] | what to do next, with commands that get their target when they are shown |
//!
//! These views are lenient, because a cluster in trouble has invalid entries. The types in [`collection`] and [`log`]
//! are strict: they represent the entries themselves, for code that writes them.

mod advice;
mod availability;
pub mod bootstrap;
mod change;
pub mod collection;
mod comparison;
pub mod copy;
mod history;
mod index;
pub mod job;
mod liveness;
mod lock;
pub mod log;
mod maintenance;
mod node;
mod parts;
pub mod paths;
mod pause;
mod readiness;
pub mod repair;
mod replicated_log;
mod restarts;
mod scope;
mod server;
mod shard;
mod shard_logs;
mod snapshot;
mod stall;
mod supervision_config;
pub mod timestamp;
mod transaction;
pub mod tree;
pub mod words;

use std::sync::Arc;

pub use advice::{Advice, AdvicePart, AdviceTarget};
pub use availability::Outage;
pub use change::{Change, Edit, Refusal, Step};
pub use collection::{GroupPlan, GroupTarget, MutableAttributes, ShardSheaf};
pub use comparison::{Comparison, ReplicaChecksum};
pub use history::{Ballot, Candidacy, Gap, Revision};
pub use job::{Job, JobKind, JobState};
pub use liveness::LivenessReport;
pub use lock::Lock;
pub use log::{
    CurrentLeader, CurrentSupervision, LocalStatus, LogCurrent, LogImplementation, LogName, LogPlan, LogPlanConfig,
    LogProperties, LogTarget, LogTargetConfig, LogTerm, ParticipantFlags, ParticipantState, Participants,
    ParticipantsConfig, ServerInstance, StatusReportEntry, TermIndex,
};
pub use maintenance::Lease;
pub use node::Node;
pub use parts::SECTIONS;
pub use paths::{LATEST_ID, MAINTENANCE};
pub use pause::pause_after_election;
pub use replicated_log::{Log, required_votes};
pub use scope::Scope;
pub use server::{
    BOOTSTRAP_DONE_SUFFIX, HealthStatus, Role, STATUS_SERVING, STATUS_SHUTDOWN, Server, is_creator_running,
    is_host_or_pod,
};
pub use shard::{Collection, Shard, ShardGroup, server_id};
pub use snapshot::{AgentState, Agents, Snapshot};
pub use stall::{Stall, TermAnswers};
pub use supervision_config::SupervisionConfig;
pub use transaction::Transaction;
pub use tree::{Read, Reads, Tree, UnreadableValue, child_str, is_valid_key};

/// The id of a server, such as `PRMR-` and a UUID.
pub type ServerId = Arc<str>;
