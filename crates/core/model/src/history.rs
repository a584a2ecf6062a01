//! Revisions of the tree over time, the elections between them, and the gaps in what could be read.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::SystemTime;

use agencysh_store::Value;
use serde::Serialize;

/// The tree after one entry of the agency's log. A clone is O(1).
#[derive(Clone, Debug, Default)]
pub struct Revision {
    /// Index of the entry.
    pub index: u64,
    /// Raft term of the entry.
    pub term: Option<u64>,
    /// Time of the entry.
    pub time: Option<SystemTime>,
    /// The client id of the entry: empty for the agency itself, `None` if it is not known.
    pub client_id: Option<Arc<str>>,
    /// The root of the agency, in which `arango` is a child.
    pub tree: Value,
}

/// An agent's attempt to become the leader of a term. The agency's log has no trace of one that fails.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Candidacy {
    /// When the agent became a candidate.
    pub time: SystemTime,
    /// The Raft term.
    pub term: u64,
    /// The name of the agent.
    pub candidate: String,
    /// The other agents by name, each with its decision.
    pub ballots: BTreeMap<String, Ballot>,
    /// True if the agent has become the leader.
    pub has_won: bool,
}

/// An agent's decision about a candidate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ballot {
    /// The candidate's request has not reached the agent.
    Missing,
    /// The agent has voted for the candidate. The network may still lose that response.
    Granted,
    /// The agent has denied its vote for this reason.
    Denied(String),
}

/// Something that could not be read. A command that encounters a gap reports it, and does not exit with 0.
#[derive(Clone, Debug, derive_more::Display, PartialEq, Eq, Serialize)]
#[display("cannot read {what}: {reason}; next: {next_step}")]
pub struct Gap {
    /// What is missing, such as `the agency's log`.
    pub what: String,
    /// Why it is missing, and what is shown instead.
    pub reason: String,
    /// How to get it.
    pub next_step: String,
}
