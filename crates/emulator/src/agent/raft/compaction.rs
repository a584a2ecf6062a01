//! Triggers openraft's snapshots and purges as the agency's log is compacted.
//!
//! The agency compacts its log every 1000 entries by default, and a snapshot at each compaction would write the whole
//! tree to disk that often. So a compaction triggers a snapshot only once a fifth of the retained entries is new.
//! Taking the snapshot is a cheap clone, and a separate thread serializes it for the disk or for an agent that lags
//! behind.

use super::{Raft, StateMachine};

/// Runs until openraft ends.
pub async fn run(raft: Raft, machine: StateMachine) {
    let mut metrics = raft.data_metrics();
    let mut requested = None;
    let mut purged = None;
    loop {
        let snapshot = metrics.borrow_and_update().snapshot;
        let due = machine.snapshot_due(snapshot);

        // openraft does not report whether it ignored a request, so the request may have to be repeated.
        let is_already_requested = due <= requested && snapshot < requested;
        if due.is_some() && !is_already_requested {
            requested = due;
            if raft.trigger().snapshot().await.is_err() {
                return;
            }
        }

        let purgeable = machine.purgeable_index(snapshot);
        if purgeable > purged {
            purged = purgeable;
            if let Some(index) = purgeable
                && raft.trigger().purge_log(index).await.is_err()
            {
                return;
            }
        }

        if metrics.changed().await.is_err() {
            return;
        }
    }
}
