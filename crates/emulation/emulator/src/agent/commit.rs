//! Waiting for commits, both in writes and in polls. Polls get their responses before the writers do.
//!
//! A poll is a request to `/_api/agency/poll` that waits for a log index. It stays in `PendingPolls` until its response
//! is dropped. A committed write waits until no poll is left there for an index that is committed.

use std::collections::BTreeSet;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::Instant;

use super::Agent;
use crate::web::async_jobs::ResponseGuard;
use crate::web::{ApiError, ApiResult};

impl Agent {
    /// Returns when the entry that was logged at `index` in `term` is committed and the polls for it
    /// have their responses. Without a term, any entry at that index counts. After an error, the entry may
    /// still be committed later.
    pub(super) async fn wait_for_commit(&self, index: u64, term: Option<u64>) -> ApiResult<()> {
        let mut progress = self.machine.subscribe_to_commits();
        let mut role = self.role.subscribe();
        let mut deadline = Instant::now() + self.config.commit_timeout;
        loop {
            let commit_index = progress.borrow_and_update().index;
            if commit_index >= index {
                // A later leader may have put another entry at this index.
                let logged_term = self.machine.read(|state| state.term_at(index));
                if logged_term.is_some() && term.is_some() && logged_term != term {
                    return Err(ApiError::LeadershipLost);
                }
                self.polls.wait_for_responses(commit_index).await;
                return Ok(());
            }

            let leader_term = role.borrow_and_update().leader_term();
            let is_other_term = term.is_some() && leader_term != term;
            if leader_term.is_none() || is_other_term {
                return Err(ApiError::LeadershipLost);
            }

            tokio::select! {
                biased;
                // The timeout limits the time without progress, not the whole wait.
                _ = progress.changed() => deadline = Instant::now() + self.config.commit_timeout,
                _ = role.changed() => {}
                () = tokio::time::sleep_until(deadline) => return Err(ApiError::CommitTimeout),
                () = self.tasks.shutdown.cancelled() => return Err(ApiError::ShuttingDown),
            }
        }
    }
}

/// How long a write waits for polls to respond, in case one is stuck on an overloaded machine.
const POLL_RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);

/// Index that a poll waits for, and a number that makes it unique.
type PollKey = (u64, u64);

/// Polls in progress.
#[derive(Debug)]
pub(super) struct PendingPolls {
    polls: watch::Sender<BTreeSet<PollKey>>,
    max_polls: usize,
}

/// Removes a poll when dropped.
struct PollGuard {
    polls: watch::Sender<BTreeSet<PollKey>>,
    key: PollKey,
}

impl Drop for PollGuard {
    fn drop(&mut self) {
        self.polls.send_if_modified(|polls| polls.remove(&self.key));
    }
}

impl PendingPolls {
    pub(super) fn new(max_polls: usize) -> Self {
        Self {
            polls: watch::Sender::default(),
            max_polls,
        }
    }

    /// Returns whether there are more polls than allowed.
    pub(super) fn is_full(&self) -> bool {
        self.polls.borrow().len() > self.max_polls
    }

    /// Registers a poll that waits for `index`. The guard is an extension of its response.
    pub(super) fn register(&self, index: u64) -> ResponseGuard {
        let mut key = (index, 0);
        self.polls.send_modify(|polls| {
            // Polls for the same index are told apart by ascending numbers.
            let last = polls.range((index, 0)..=(index, u64::MAX)).next_back();
            key = (index, last.map_or(0, |(_, number)| number + 1));
            polls.insert(key);
        });
        ResponseGuard::new(PollGuard {
            polls: self.polls.clone(),
            key,
        })
    }

    /// Returns when no poll waits for an index up to `commit_index`.
    pub(super) async fn wait_for_responses(&self, commit_index: u64) {
        let mut polls = self.polls.subscribe();
        let responded = polls.wait_for(|polls| polls.first().is_none_or(|(index, _)| *index > commit_index));
        // A stuck poll is no reason to fail a committed write.
        let _ = tokio::time::timeout(POLL_RESPONSE_TIMEOUT, responded).await;
    }
}
