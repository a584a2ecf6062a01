//! Errors of replays.

use std::path::{Path, PathBuf};

use crate::DumpError;
use crate::entry::EntryProblem;
use crate::kinds;

/// A dump that cannot be read or replayed.
#[derive(Debug, derive_more::Display)]
#[display("{}: {problem}", file.display())]
pub struct ReplayError {
    /// The dump.
    pub file: PathBuf,
    /// Description of the problem.
    pub problem: ReplayProblem,
}

impl ReplayError {
    /// Adds the file to a problem.
    pub fn new(file: &Path, problem: ReplayProblem) -> Self {
        Self {
            file: file.to_owned(),
            problem,
        }
    }

    /// Stable dotted name.
    pub fn kind(&self) -> &'static str {
        match &self.problem {
            ReplayProblem::Unreadable(_) => kinds::REPLAY_UNREADABLE,
            ReplayProblem::Dump(error) => error.kind(),
            ReplayProblem::NoTimestamps => kinds::REPLAY_NO_TIMES,
            ReplayProblem::NotADump => kinds::REPLAY_NOT_A_DUMP,
            ReplayProblem::NoLog => kinds::REPLAY_NO_LOG,
            ReplayProblem::BadMember { .. } => kinds::REPLAY_BAD_MEMBER,
            ReplayProblem::BadEntry { .. } => kinds::REPLAY_BAD_ENTRY,
            ReplayProblem::Conflict { .. } => kinds::REPLAY_CONFLICT,
            ReplayProblem::Gap { .. } => kinds::REPLAY_GAP,
            ReplayProblem::NoStart { .. } => kinds::REPLAY_NO_START,
            ReplayProblem::OutOfRange { .. } => kinds::REPLAY_OUT_OF_RANGE,
            ReplayProblem::NoTree => kinds::REPLAY_NO_TREE,
        }
    }
}

impl std::error::Error for ReplayError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        self.problem.source()
    }
}

/// Errors of reading and replaying dumps.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum ReplayProblem {
    /// The file cannot be read.
    #[error("cannot be read")]
    Unreadable(#[source] std::io::Error),
    /// The state cannot be extracted from the dump.
    #[error("cannot be replayed")]
    Dump(#[source] DumpError),
    /// The log entries have no timestamps.
    #[error("the log has no timestamps")]
    NoTimestamps,
    /// The JSON has neither log nor tree.
    #[error(
        "not an agency dump, which is an object with `log` and `agency` such as the response of \
         GET /_api/agency/state"
    )]
    NotADump,
    /// The recording has only a tree.
    #[error("no log to replay, only a tree; GET /_api/agency/state returns a log")]
    NoLog,
    /// An attribute has the wrong type.
    #[error("`{member}` must be {expected}, but is {found}")]
    BadMember {
        member: &'static str,
        expected: &'static str,
        found: &'static str,
    },
    /// An element of the log is invalid.
    #[error("element {position} of the log is invalid: {reason}")]
    BadEntry { position: usize, reason: EntryProblem },
    /// Two entries have the same index and different operations.
    #[error("the log has two different entries with index {index}")]
    Conflict { index: u64 },
    /// Entries are missing within the log.
    #[error("the log has a gap, entry {after} is followed by {next}; nothing after {after} can be replayed")]
    Gap { after: u64, next: u64 },
    /// The log does not start at the first entry and there is no snapshot.
    #[error("the log begins at entry {first} and there is no snapshot in `compaction` to start from")]
    NoStart { first: u64 },
    /// The recording does not contain the requested index.
    #[error("index {at} is out of range, the dump covers {first} to {last}")]
    OutOfRange { at: u64, first: u64, last: u64 },
    /// The recording has no tree.
    #[error("no tree in `agency`")]
    NoTree,
}
