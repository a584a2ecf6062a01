//! Reads the tree and the log up to the present, so that a caller can replay every state in between.
//!
//! A poll alone would not do: a leader that has been deposed, or has only just been elected, responds with an earlier
//! commit index, and the caller would miss the latest entries.

use agencysh_model::paths;
use agencysh_store::Value;

use super::mirror::poll_now;
use super::retry::AttemptError;
use super::watch::has_all_entries;
use super::{AgencyClient, ClientError, PollEntry, Result, RetryBudget, finish};

impl AgencyClient {
    /// Returns the whole tree with the log index at which it stands.
    ///
    /// # Errors
    /// [`ClientError`], such as `NotAnAgent`.
    pub fn committed_tree(&self) -> Result<(u64, Value)> {
        let budget = self.budget();
        let present = self.confirmed_commit_index(&budget)?;
        loop {
            let poll = poll_now(self, 0, &budget)?;
            if poll.commit_index >= present
                && let Some(tree) = poll.snapshot
            {
                return Ok((poll.commit_index, tree));
            }
            self.wait_for_leader(&budget)?;
        }
    }

    /// Returns all entries after `index` that have been committed.
    ///
    /// # Errors
    /// [`ClientError::Compacted`], and as for [`Self::committed_tree`].
    pub fn committed_entries(&self, index: u64) -> Result<Vec<PollEntry<Value>>> {
        let budget = self.budget();
        let first = index.saturating_add(1);
        let last = self.confirmed_commit_index(&budget)?;
        if last < first {
            return Ok(Vec::new());
        }

        loop {
            let mut poll = poll_now(self, first, &budget)?;
            if poll.first_index.is_some_and(|available| available != first) {
                return Err(ClientError::Compacted { first, last });
            }
            if poll.commit_index >= last && has_all_entries(&poll, first) {
                poll.log.retain(|entry| entry.index <= last);
                return Ok(poll.log);
            }
            self.wait_for_leader(&budget)?;
        }
    }

    /// Returns the commit index of an agent that has served a read as the leader, in the same term.
    fn confirmed_commit_index(&self, budget: &RetryBudget<'_>) -> Result<u64> {
        let mut before = self.log_position(budget)?;
        loop {
            self.read_sized_value(&[paths::CLUSTER_ID], budget)?;
            let after = self.log_position(budget)?;
            if before.is_of_leader && after.is_of_leader && before.term == after.term {
                return Ok(after.commit_index);
            }

            // If only the first request has missed the leader, the next attempt needs no pause.
            if !after.is_of_leader {
                self.wait_for_leader(budget)?;
            }
            before = after;
        }
    }

    fn wait_for_leader(&self, budget: &RetryBudget<'_>) -> Result<()> {
        if finish(budget.backoff())? {
            return Ok(());
        }
        Err(self.give_up(AttemptError::NoLeader(None), budget))
    }
}
