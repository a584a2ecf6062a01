//! Local copy of the agency's tree.
//!
//! A server polls the agency's log and applies it to this copy, which lags by some milliseconds. After a write, the
//! server waits until the write appears here before it makes its next decision.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh_client::{AsyncAgencyClient, PollResult};
use agencysh_model::Tree;
use agencysh_store::{Store, Value};
use tokio::sync::watch;

use crate::lock;

/// Long-poll timeout.
const POLL_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum time until the local tree contains a committed transaction.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(10);
/// Delay after a failed poll.
const RETRY_DELAY: Duration = Duration::from_millis(100);

/// Copy of the agency's tree, normally some milliseconds old; older while the agency has no leader. Clones share it.
#[derive(Clone, Debug, Default)]
pub(crate) struct AgencyView {
    shared: Arc<ViewState>,
}

#[derive(Debug, Default)]
struct ViewState {
    tree: Mutex<Tree>,
    /// Log index of the last applied entry; 0 before the first poll.
    index: watch::Sender<u64>,
}

impl AgencyView {
    pub(crate) fn tree(&self) -> Tree {
        lock(&self.shared.tree).clone()
    }

    /// Log index of the last applied entry.
    pub(crate) fn index(&self) -> u64 {
        *self.shared.index.borrow()
    }

    /// Notifies of each new index.
    pub(crate) fn changes(&self) -> watch::Receiver<u64> {
        self.shared.index.subscribe()
    }

    /// Returns once the entry with this log index has been applied.
    pub(crate) async fn wait_for_index(&self, index: u64) {
        let mut changes = self.changes();
        // This cannot fail: `self` holds the sender.
        let _ = changes.wait_for(|known| *known >= index).await;
    }

    /// As [`Self::wait_for_index`], but gives up after a few seconds: an agency that was reset may never reach the
    /// index.
    pub(crate) async fn catch_up(&self, index: u64) {
        let _ = tokio::time::timeout(CATCH_UP_TIMEOUT, self.wait_for_index(index)).await;
    }

    /// Returns once a condition holds for the tree.
    pub(crate) async fn wait_until(&self, condition: impl Fn(&Tree) -> bool) {
        let mut changes = self.changes();
        while !condition(&self.tree()) {
            // This cannot fail: `self` holds the sender.
            let _ = changes.changed().await;
        }
    }

    /// Polls for changes, without end.
    pub(crate) async fn poll_changes(self, client: AsyncAgencyClient) {
        loop {
            let next = match self.index() {
                // Index 0 requests the whole tree.
                0 => 0,
                index => index + 1,
            };
            match client.poll(next, POLL_TIMEOUT).await {
                Ok(poll) => self.apply(poll, next),
                Err(error) => {
                    log_debug!("polling the agency failed error={error}");
                    tokio::time::sleep(RETRY_DELAY).await;
                }
            }
        }
    }

    /// Applies the result of a poll for the index `requested`.
    ///
    /// A poll returns either the whole tree, or nothing, or log entries. The new tree is published before its index, so
    /// whoever reads the index first gets a tree that is at least that new.
    fn apply(&self, poll: PollResult<Value>, requested: u64) {
        let before = self.tree();
        let mut store = Store::from_value(before.root().clone());
        let index = if let Some(snapshot) = poll.snapshot {
            store = Store::from_value(snapshot);
            // An empty agency has index 0, so the next poll requests the whole tree again.
            poll.commit_index
        } else if poll.first_index.is_none() {
            // There are no new entries. An agency whose log is shorter than ours has been reset, so start over.
            let was_reset = poll.commit_index.saturating_add(1) < requested;
            if was_reset { 0 } else { self.index() }
        } else {
            let mut last = requested.saturating_sub(1);
            for item in poll.log.into_iter().filter(|item| item.index >= requested) {
                last = last.max(item.index);
                if let Value::Object(operations) = item.operations
                    && let Err(error) = store.apply(&operations)
                {
                    log_error!("cannot apply an entry of the agency's log error={error}");
                }
            }
            last.max(poll.commit_index)
        };

        let tree = Tree::new(store.root().clone());
        tree.reuse_collection_names(&before);
        *lock(&self.shared.tree) = tree;
        self.shared.index.send_replace(index);
    }

    #[cfg(test)]
    pub(crate) fn replace(&self, tree: Tree) {
        *lock(&self.shared.tree) = tree;
        self.shared.index.send_modify(|index| *index += 1);
    }
}
