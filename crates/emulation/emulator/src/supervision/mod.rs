//! The supervision: rounds in which the leading agent repairs the cluster and executes its jobs.
//!
//! A round is a sequence of stages, each of which reads a tree and writes transactions. Their decisions depend only on
//! that tree, the time and random numbers, so each rule can be tested alone and whole scenarios run without a network.
//!
//! * `supervisor`: runs rounds while an agent is the leader; the stages in their order
//! * `round`: inputs of a stage, and its access to the agency; unique ids; health of DB-servers
//! * `worklist`: the collections that a stage has to check
//! * `servers`: health, maintenance and expiry of servers
//! * `jobs`: work that takes several rounds
//! * `groups`: collection groups
//! * `logs`: replicated logs
//! * `invalid_entry`: why the entry of a group or log is skipped
//! * `orphaned_builds`: databases, collections and indexes whose coordinator is gone before they were complete
//! * `in_memory`: an agency in memory, for tests

mod groups;
mod invalid_entry;
mod jobs;
mod logs;
mod orphaned_builds;
mod round;
mod servers;
mod supervisor;
mod worklist;

#[cfg(test)]
mod in_memory;
#[cfg(test)]
mod tests;

use groups::GroupSupervisor;
use invalid_entry::InvalidEntry;
use logs::LogSupervisor;
use round::{HealthMap, IdPool, Round};
use worklist::Worklist;

#[cfg(test)]
pub(crate) use in_memory::InMemoryLogSupervision;
pub(crate) use round::{AgencyAccess, RoundResult};
pub(crate) use supervisor::run;
