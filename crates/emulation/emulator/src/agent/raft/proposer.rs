//! Proposes accepted transactions to openraft.
//!
//! openraft takes one command per call and commits them one by one. So the proposer has one call in
//! flight, and combines all batches that arrive meanwhile into the next command.

use std::sync::Arc;

use agencysh_store::LogEntry;
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;

use super::{Raft, RaftCommand};

/// Maximum number of entries in a combined command.
const MAX_ENTRIES: usize = 256;

/// Transactions that are accepted and committed together.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Batch {
    /// Term of the leadership that accepted them.
    pub term: u64,
    /// Agency log index of the first entry.
    pub first_index: u64,
    /// The transactions.
    pub entries: Vec<Arc<LogEntry>>,
}

impl Batch {
    fn can_append(&self, next: &Self) -> bool {
        self.term == next.term
            && self.first_index + self.entries.len() as u64 == next.first_index
            && self.entries.len() + next.entries.len() <= MAX_ENTRIES
    }
}

/// Proposes batches until the channel closes.
///
/// A batch is dropped if the leadership is lost; requests that wait for it notice the changed role.
pub async fn run(raft: Raft, mut batches: mpsc::UnboundedReceiver<Batch>) {
    let mut postponed = None;
    loop {
        let next = match postponed.take() {
            Some(batch) => Some(batch),
            None => batches.recv().await,
        };
        let Some(mut batch) = next else { return };

        while let Ok(next) = batches.try_recv() {
            if !batch.can_append(&next) {
                postponed = Some(next);
                break;
            }
            batch.entries.extend(next.entries);
        }

        if let Err(error) = raft.client_write(RaftCommand::Write(batch)).await {
            log_debug!("transactions were not replicated error={error}");
        }
    }
}
