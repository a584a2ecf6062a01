//! The records in the segments of openraft's log.
//!
//! Truncations and purges are records too, so the log is append-only. The commit index is written only with the next
//! frame, since a new leader determines it anyway.

use serde::{Deserialize, Serialize};

use crate::agent::raft::{Entry, LogId};

/// A change of the log.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum RaftLogRecord {
    /// First record of every segment: a summary of earlier segments.
    Base(SegmentBase),
    Entry(Entry),
    /// Removes the entries from this index on.
    Truncate(u64),
    /// Removes the entries up to this one.
    Purge(LogId),
    /// The entries up to this one are committed.
    Committed(LogId),
}

/// Summarizes the earlier segments, so that they can be removed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct SegmentBase {
    /// Last purged entry.
    pub(super) purged: Option<LogId>,
    /// Last entry known to be committed.
    pub(super) committed: Option<LogId>,
}
