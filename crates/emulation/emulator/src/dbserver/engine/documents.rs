//! The shards of a replicated log (replication version 2). Each write is a log entry, and the documents result from
//! applying the entries. Such a log is never compacted, so a new participant gets everything from it.
//!
//! Reads see the entries up to the commit index, and writes see all entries.

use std::collections::BTreeMap;
use std::sync::Arc;

use agencysh_model::TermIndex;
use agencysh_store::from_value;
use serde::{Deserialize, Serialize};

use super::{CommitReceiver, RunningLog};
use crate::dbserver::log::message::EntryContent;
use crate::dbserver::log::persistent_state::PersistentState;
use crate::documents::{DocumentResult, Replica, ShardChange, ShardOperation, ShardRefusal, to_value};

/// The payload of an entry.
#[derive(Deserialize, Serialize)]
struct ShardEntry {
    shard: Arc<str>,
    change: ShardChange,
}

/// The state of the shards after a prefix of the log. It is brought up to date when it is used.
#[derive(Debug, Default)]
pub(super) struct LogShards {
    applied: TermIndex,
    shards: BTreeMap<Arc<str>, Replica>,
}

impl LogShards {
    /// A shard after the entry with this index.
    /// Replays the log from its start if entries that were applied are gone or come after `index`.
    fn replica_at(&mut self, log: &PersistentState, index: u64, shard: &str) -> Replica {
        if self.applied.index > index || log.term_at(self.applied.index) != Some(self.applied.term) {
            *self = Self::default();
        }

        let unapplied = log.entries_from(self.applied.index + 1);
        for entry in unapplied.take_while(|entry| entry.index <= index) {
            if let EntryContent::Payload(payload) = &entry.content
                && let Ok(ShardEntry { shard, change }) = from_value(payload)
            {
                self.shards.entry(shard).or_default().apply(&change);
            }
            self.applied = entry.term_index();
        }
        self.shards.get(shard).cloned().unwrap_or_default()
    }
}

impl RunningLog {
    /// A shard with all writes that this participant knows to be committed.
    pub(crate) fn committed_replica(&mut self, shard: &str) -> Replica {
        self.committed_shards
            .replica_at(&self.participant.persisted, self.participant.commit_index, shard)
    }

    /// Executes an operation as leader. The outcomes of a write are valid once the returned channel reports the commit.
    pub(crate) fn execute(
        &mut self,
        shard: Arc<str>,
        operation: &ShardOperation,
        has_write_concern: bool,
    ) -> Result<(Vec<DocumentResult>, Option<CommitReceiver>), ShardRefusal> {
        // A leader knows what is committed only after it has committed an entry of its own term.
        self.participant.commit_state().ok_or(ShardRefusal::NotLeader)?;

        if operation.is_read() {
            let (outcomes, _) = operation.evaluate(&self.committed_replica(&shard));
            return Ok((outcomes, None));
        }

        // Unlike a read, a write has to see the uncommitted writes before it.
        let last = self.participant.persisted.last().index;
        let replica = self.latest_shards.replica_at(&self.participant.persisted, last, &shard);
        // A repeated write has its entry already, so it must not be refused.
        if !has_write_concern && operation.write_id().is_some_and(|id| !replica.has_applied(id)) {
            return Err(ShardRefusal::WriteConcern);
        }

        let (outcomes, change) = operation.evaluate(&replica);
        let commit = match change {
            Some(change) => {
                let entry = EntryContent::Payload(to_value(&ShardEntry { shard, change }));
                self.insert(vec![entry], operation.waits_for_sync())
                    .map(|(_, commit)| commit)
            }
            // The outcomes may depend on writes that are not committed yet.
            None => self.wait_for_commit(last),
        };
        Ok((outcomes, Some(commit.map_err(|_| ShardRefusal::NotLeader)?)))
    }
}
