//! The timeline of a failed test: what it did, which of its requests went wrong, and what the cluster did.
//!
//! This file has the data. `collect` gathers it after a failure, with the help of `transactions`, `elections` and
//! `names`. `text` and `json` write it, and `summary` fits it on a screen. `races` finds lost updates.
//!
//! Three sources are merged by the cluster's clock: the script's `Activity`, what only the emulator knows (dropped
//! responses and the agents' votes), and the agency's log. Recording neither waits nor draws random numbers, so it does
//! not change the course of a simulation.

mod collect;
mod elections;
mod json;
mod names;
mod races;
mod summary;
mod text;
mod transactions;
mod values;

use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

use agencysh_client::http::{LostResponse, RequestOutcome};
use agencysh_natives::activity::ClusterChange;

pub(crate) use collect::TestStart;
pub use elections::FailedElection;

/// How the effect of a write ends if it has left the tree as it was.
const NO_EFFECT: &str = ", which changes nothing";

/// The events from `set_up` until a failure. `Display` prints a line for each entry.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Timeline {
    /// The entries, the oldest first.
    pub entries: Vec<TimelineEntry>,
    /// The number of the test's earliest changes and requests that are missing, because there were too many.
    pub dropped: usize,
    /// The file that it was written to.
    pub file: Option<PathBuf>,
}

/// One thing that has happened. It is displayed as one line.
#[derive(Debug, Clone, PartialEq)]
pub struct TimelineEntry {
    /// Time since the start of the test, on the clock of the cluster; `None` if the agency's log has no times.
    pub after: Option<Duration>,
    /// The line of the test that has caused it.
    pub line: Option<SourceLine>,
    /// The number of the task that has caused it, such as `2`, or `2.1` inside another task.
    pub task: Option<String>,
    /// The kind of event.
    pub kind: EntryKind,
}

/// A line in a file of Rhai or JavaScript. It is displayed with the name of the file, without its directory.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct SourceLine {
    /// The file as it was named or found.
    pub file: PathBuf,
    /// The number of the line, from 1.
    pub number: usize,
}

impl fmt::Display for SourceLine {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = self.file.file_name().unwrap_or_default();
        write!(formatter, "{}:{}", name.display(), self.number)
    }
}

/// The subject of a [`TimelineEntry`]. Servers have their own names, such as `dbserver1`.
#[derive(Debug, Clone, PartialEq)]
pub enum EntryKind {
    /// The test has started to change a server or the network.
    Change(ClusterChange),
    /// The test has sent a request.
    Request(TestRequest),
    /// The network has dropped this server's response to another server, or to a writer in the background.
    LostResponse(String, LostResponse),
    /// An event as `agencysh events` shows it.
    Event(agencysh_doctor::Event),
    /// The agency has failed to elect a leader.
    FailedElection(FailedElection),
    /// Somebody else has written a key, and so made a precondition of the test fail.
    RivalWrite {
        /// The path of the key.
        key: String,
        /// Says who has changed what.
        text: String,
    },
    /// The test has ended with a failure.
    Failure,
}

/// A request that has failed, has followed a failed one, or may have changed something.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TestRequest {
    /// The name of the server, or its URL if it belongs to no cluster.
    pub server: String,
    /// The HTTP method.
    pub method: String,
    /// The path without the query.
    pub path: String,
    /// The time from its start to its end.
    pub duration: Duration,
    /// The outcome as the test saw it.
    pub outcome: RequestOutcome,
    /// True if the same request has failed before.
    pub is_repeat: bool,
    /// True if it is known to change nothing.
    pub is_read: bool,
    /// The status of the response, if the network is known to have dropped one.
    pub lost_status: Option<u16>,
    /// The paths in the agency that it has written or tried to write.
    pub keys: Vec<String>,
    /// The effect of its transactions on the agency, or the reason for their refusal.
    pub effect: Option<String>,
}

impl TestRequest {
    /// Returns whether it has succeeded and may have changed something.
    fn is_change(&self) -> bool {
        !self.outcome.is_failure() && !self.is_read
    }

    fn has_no_effect(&self) -> bool {
        self.effect.as_ref().is_some_and(|effect| effect.ends_with(NO_EFFECT))
    }
}

impl Timeline {
    /// Moves the failure to an earlier time, and drops what has happened since.
    pub(crate) fn end_at(&mut self, end: Duration) {
        for entry in &mut self.entries {
            if matches!(entry.kind, EntryKind::Failure) {
                entry.after = Some(end);
            }
        }
        self.entries
            .retain(|entry| entry.after.is_none_or(|after| after <= end));
    }
}
