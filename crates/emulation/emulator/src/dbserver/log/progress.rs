//! Replication progress of a follower according to its leader.

use std::time::Duration;

use agencysh_model::TermIndex;
use tokio::time::Instant;

/// Delay of the first retry; doubled after each failure.
const INITIAL_RETRY_DELAY: Duration = Duration::from_millis(10);
const MAX_DOUBLINGS: u32 = 6;

#[derive(Clone, Debug, Default)]
pub(super) struct FollowerProgress {
    /// Index of the next entry to send.
    pub(super) next: u64,
    /// The last entry that it acknowledged.
    pub(super) acknowledged: TermIndex,
    /// True if its reboot id has changed since its last acknowledgement: it may have lost entries.
    pub(super) restarted: bool,
    /// True if it has acknowledged anything in this term.
    pub(super) has_acknowledged: bool,
    pub(super) snapshot_available: bool,
    pub(super) commit_index: u64,
    /// The indices that the follower has received.
    pub(super) known_indices: PublishedIndices,
    /// The request that is still waiting for its response.
    pub(super) in_flight: Option<InFlight>,
    /// Time of the next request after a failure.
    pub(super) retry: Option<Instant>,
    /// Number of consecutive failures.
    failures: u32,
}

/// The indices that a leader sends to its followers with each request.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct PublishedIndices {
    pub(super) committed: u64,
    pub(super) released: u64,
}

/// A request that is still waiting for its response.
#[derive(Clone, Copy, Debug)]
pub(super) struct InFlight {
    pub(super) sequence: u64,
    pub(super) indices: PublishedIndices,
}

impl FollowerProgress {
    /// Starts with the assumption that the follower has all entries before `next`.
    pub(super) fn new(next: u64) -> Self {
        Self {
            next,
            snapshot_available: true,
            ..Self::default()
        }
    }

    /// Schedules a retry after a failed or rejected request.
    pub(super) fn back_off(&mut self, now: Instant) {
        self.in_flight = None;
        self.retry = Some(now + INITIAL_RETRY_DELAY * (1 << self.failures.min(MAX_DOUBLINGS)));
        self.failures = self.failures.saturating_add(1);
    }

    /// Ends a successful request.
    pub(super) fn finish_request(&mut self) {
        self.in_flight = None;
        self.retry = None;
        self.failures = 0;
    }

    /// State for the status API.
    pub(super) fn state(&self) -> &'static str {
        match (self.retry, self.in_flight) {
            (Some(_), _) => "error-backoff",
            (None, Some(_)) => "request-in-flight",
            (None, None) => "up-to-date",
        }
    }
}
