//! Triggers openraft's snapshots and purges as the agency's log is compacted.
//!
//! The agency compacts its log every 1000 entries by default, and a snapshot at each compaction would write the whole
//! tree to disk that often. So a compaction triggers a snapshot only once a fifth of the retained entries is new.
//! Taking the snapshot is a cheap clone, and a separate thread serializes it for the disk or for an agent that lags
//! behind.

use super::{Raft, StateMachine};

/// Requests the snapshot and the purge that are due whenever openraft's data changes. Runs until openraft ends, which
/// is also the only reason for a request to fail.
pub async fn run(raft: Raft, machine: StateMachine) {
    let mut metrics = raft.data_metrics();
    // These are the positions of the last requests. `None` compares as less than any position.
    let mut requested = None;
    let mut purged: Option<u64> = None;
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

        if let Some(index) = machine.purgeable_index(snapshot)
            && purged.is_none_or(|purged| purged < index)
        {
            purged = Some(index);
            if raft.trigger().purge_log(index).await.is_err() {
                return;
            }
        }

        if metrics.changed().await.is_err() {
            return;
        }
    }
}
