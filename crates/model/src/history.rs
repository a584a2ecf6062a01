//! Revisions of the tree over time, and the gaps in what could be read.

use std::fmt;
use std::sync::Arc;
use std::time::SystemTime;

use agencysh_agency::Value;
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

/// Something that could not be read. A command that encounters a gap reports it, and does not exit with 0.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Gap {
    /// What is missing, such as `the agency's log`.
    pub what: String,
    /// Why it is missing, and what is shown instead.
    pub reason: String,
    /// How to get it.
    pub next_step: String,
}

impl fmt::Display for Gap {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            formatter,
            "cannot read {}: {}; next: {}",
            self.what, self.reason, self.next_step
        )
    }
}
