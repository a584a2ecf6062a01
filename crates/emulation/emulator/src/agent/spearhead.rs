//! The speculative state of a leader: the committed tree with all accepted transactions applied.
//! Transactions are evaluated and get their log index here.
//!
//! The result of a transaction is returned only when everything that it depends on is committed. That includes a failed
//! precondition, because the write that made it fail could still be lost with its leader.
//!
//! This file also tracks client ids, by which a client inquires whether its write has arrived. An id is first in
//! `WritesInProgress`, then in the `Spearhead` once its transaction is accepted, and finally in the committed state.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, Weak};

use agencysh_store::store::transaction::{self, TransactionOutcome};
use agencysh_store::{LogEntry, Object, Store, Value};

use super::{Agent, Batch, now_millis};
use crate::lock;
use crate::web::{ApiError, ApiResult};

/// Number of client ids that are kept without a cleanup.
const MIN_CLEANUP_SIZE: usize = 4096;

/// Limit for the depth of a path. Values are limited to 200 levels; without this limit a tree could
/// become deep enough for a stack overflow.
const MAX_PATH_SEGMENTS: usize = 200;

/// Message for a deeper path.
pub(super) const PATH_TOO_DEEP: &str = "Too deep nesting in path";

/// The tree after the last accepted entry, `last_index`. "Spearhead" is arangod's name for it.
#[derive(Debug, Default)]
pub(super) struct Spearhead {
    /// Term of the leadership; `None` while the agent is not the leader.
    pub(super) term: Option<u64>,
    store: Store,
    last_index: u64,
    /// Recently accepted client ids and the highest index of each.
    clients: HashMap<Arc<str>, u64>,
    /// Number of client ids that causes the next cleanup.
    cleanup_threshold: usize,
}

impl Spearhead {
    /// The state at the start of a leadership.
    pub(super) fn new(term: u64, store: Store, last_index: u64) -> Self {
        Self {
            term: Some(term),
            store,
            last_index,
            clients: HashMap::new(),
            cleanup_threshold: MIN_CLEANUP_SIZE,
        }
    }

    /// The state of an agent that does not lead. Its tree stays as it is until the next leadership.
    pub(super) fn frozen(store: Store) -> Self {
        Self {
            store,
            ..Self::default()
        }
    }

    /// The store and its last index, if `term` is the current leadership.
    pub(super) fn snapshot(&self, term: u64) -> Option<(Store, u64)> {
        if self.term != Some(term) {
            return None;
        }
        Some((self.store.clone(), self.last_index))
    }

    /// Advances to `store`, which is the result of applying `entries`, and remembers their client ids.
    fn accept(&mut self, store: Store, entries: &[LogEntry]) {
        self.store = store;
        for entry in entries {
            self.last_index += 1;
            if let Some(id) = &entry.client_id {
                self.clients.insert(Arc::clone(id), self.last_index);
            }
        }
    }

    /// The speculative tree of a leader, or the frozen one of another agent.
    pub(super) fn tree(&self) -> Value {
        self.store.root().clone()
    }

    /// The tree that an agent reports while it does not lead (agency-protocol.md §8.1).
    pub(super) fn frozen_tree(&self) -> Option<Value> {
        if self.term.is_some() {
            return None;
        }
        Some(self.tree())
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TransactionResult {
    /// Accepted with this log index.
    Applied(u64),
    PreconditionFailed,
    /// The transaction writes to `.agency`.
    Forbidden,
    /// An operation failed, or the transaction is malformed and is the last of its chunk.
    Failed,
}

impl TransactionResult {
    /// The log index, or 0, by which the protocol reports a transaction that was not applied.
    pub(super) fn index(&self) -> u64 {
        match self {
            Self::Applied(index) => *index,
            _ => 0,
        }
    }
}

/// Results of transactions that are not committed yet.
#[derive(Debug)]
pub(super) struct SpeculativeResults<T = Vec<TransactionResult>> {
    pub(super) results: T,
    /// Last index of the state that the results depend on, including these transactions. Until this index is committed,
    /// failed preconditions may turn out to be wrong and accepted writes may get lost.
    pub(super) depends_on_index: u64,
}

impl Agent {
    /// Runs writes on a copy of the speculative store, and proposes the entries that `run` returns for replication. If
    /// `run` returns no entries, its changes are dropped. `run` also gets the log index of its first entry.
    pub(super) fn write_speculatively<T>(
        &self,
        term: u64,
        run: impl FnOnce(&mut Store, u64) -> ApiResult<(Vec<LogEntry>, T)>,
    ) -> ApiResult<SpeculativeResults<T>> {
        // Batches are proposed in order, as the spearhead is locked.
        let mut spearhead = lock(&self.spearhead);
        let (mut store, last_index) = spearhead.snapshot(term).ok_or(ApiError::LeadershipLost)?;
        let (entries, results) = run(&mut store, last_index + 1)?;

        if !entries.is_empty() {
            spearhead.accept(store, &entries);
            self.prune_client_ids(&mut spearhead);

            let entries = entries.into_iter().map(Arc::new).collect();
            // This fails only at shutdown, when the proposer has ended.
            let _ = self.proposals.send(Batch {
                term,
                first_index: last_index + 1,
                entries,
            });
        }

        Ok(SpeculativeResults {
            results,
            depends_on_index: spearhead.last_index,
        })
    }

    /// Once there are many client ids, removes those of committed entries, which the committed state has too. The
    /// threshold grows with the ids that remain, so that a backlog does not cause a scan for each write.
    fn prune_client_ids(&self, spearhead: &mut Spearhead) {
        if spearhead.clients.len() <= spearhead.cleanup_threshold {
            return;
        }

        let committed = self.machine.read(|state| state.commit_index());
        spearhead.clients.retain(|_, index| *index > committed);
        spearhead.cleanup_threshold = MIN_CLEANUP_SIZE.max(2 * spearhead.clients.len());
    }

    /// Evaluates a chunk of transactions. If one is malformed, none is accepted.
    pub(super) fn write_chunk(&self, term: u64, chunk: &[Value]) -> ApiResult<SpeculativeResults> {
        self.write_speculatively(term, |store, first_index| {
            let mut entries = Vec::new();
            let mut results = Vec::with_capacity(chunk.len());
            for (position, transaction) in chunk.iter().enumerate() {
                let is_last = position + 1 == chunk.len();
                match evaluate(store, transaction, is_last)? {
                    Evaluation::Accepted(entry) => {
                        results.push(TransactionResult::Applied(first_index + entries.len() as u64));
                        entries.push(entry);
                    }
                    Evaluation::Rejected(result) => results.push(result),
                }
            }
            Ok((entries, results))
        })
    }

    /// The log index at which each client id was accepted, if it is recent enough that it may be uncommitted.
    fn accepted_indices(&self, client_ids: &[&str]) -> Vec<Option<u64>> {
        let spearhead = lock(&self.spearhead);
        if spearhead.term.is_some() {
            return client_ids
                .iter()
                .map(|id| spearhead.clients.get(*id).copied())
                .collect();
        }
        // The scan of the log does not need this lock.
        drop(spearhead);

        // A leader that does not serve clients yet finds the entries of earlier leaders in its log.
        let uncommitted = self.machine.uncommitted_client_ids(&self.raft_log);
        client_ids.iter().map(|id| uncommitted.get(*id).copied()).collect()
    }

    /// Highest log index of each client id, committed or not; 0 if unknown.
    pub(super) fn indices_of_clients(&self, client_ids: &[&str]) -> Vec<u64> {
        let accepted = self.accepted_indices(client_ids);

        self.machine.read(|state| {
            client_ids
                .iter()
                .zip(accepted)
                .map(|(client_id, accepted)| {
                    let committed = state.index_of_client(client_id).unwrap_or(0);
                    match accepted {
                        Some(index) if index > state.commit_index() => index.max(committed),
                        // After the commit only the committed state counts, which may have dropped the client id.
                        _ => committed,
                    }
                })
                .collect()
        })
    }
}

/// Whether a well-formed transaction gets into the log.
enum Evaluation {
    Accepted(LogEntry),
    Rejected(TransactionResult),
}

/// Runs one transaction; `is_last` is true for the last of its chunk.
fn evaluate(store: &mut Store, transaction: &Value, is_last: bool) -> ApiResult<Evaluation> {
    let operations = transaction
        .as_array()
        .and_then(|elements| elements.first()?.as_object());
    if operations.is_some_and(has_too_deep_path) {
        return Err(ApiError::agency_bad_request(PATH_TOO_DEEP));
    }

    match transaction::apply(store, transaction) {
        TransactionOutcome::Applied { operations, client_id } => Ok(Evaluation::Accepted(LogEntry {
            request: operations,
            client_id,
            epoch_millis: now_millis(),
        })),
        TransactionOutcome::PreconditionFailed { .. } => {
            Ok(Evaluation::Rejected(TransactionResult::PreconditionFailed))
        }
        TransactionOutcome::Forbidden => Ok(Evaluation::Rejected(TransactionResult::Forbidden)),
        TransactionOutcome::OperationFailed => Ok(Evaluation::Rejected(TransactionResult::Failed)),
        TransactionOutcome::Structural { .. } if is_last => Ok(Evaluation::Rejected(TransactionResult::Failed)),
        TransactionOutcome::Structural { .. } => Err(ApiError::agency_bad_request("Invalid transaction syntax")),
        TransactionOutcome::Malformed { message } => Err(ApiError::agency_bad_request(message)),
    }
}

/// Returns whether a path of the operations exceeds the limit.
pub(super) fn has_too_deep_path(operations: &Object) -> bool {
    operations.keys().any(|path| {
        // Checking the length first avoids splitting short paths.
        path.len() > MAX_PATH_SEGMENTS
            && path.split('/').filter(|segment| !segment.is_empty()).count() > MAX_PATH_SEGMENTS
    })
}

/// Client ids of write requests that are not in the log yet. Each request owns its list, so the weak reference here
/// expires however the request ends.
#[derive(Debug, Default)]
pub(super) struct WritesInProgress(Mutex<Vec<Weak<[Arc<str>]>>>);

impl WritesInProgress {
    /// Registers the client ids of a request until the result is dropped.
    pub(super) fn register(&self, transactions: &[Value]) -> Arc<[Arc<str>]> {
        let ids: Arc<[Arc<str>]> = transactions.iter().filter_map(client_id).collect();
        let mut requests = lock(&self.0);
        requests.retain(|request| request.strong_count() > 0);
        requests.push(Arc::downgrade(&ids));
        ids
    }

    /// Returns whether a request with this client id is in progress.
    pub(super) fn contains(&self, client_id: &str) -> bool {
        let requests = lock(&self.0);
        requests
            .iter()
            .filter_map(Weak::upgrade)
            .any(|ids| ids.iter().any(|id| **id == *client_id))
    }
}

/// The client id of a transaction, unless it is empty.
pub(super) fn client_id(transaction: &Value) -> Option<Arc<str>> {
    match transaction.as_array()?.get(2)? {
        Value::String(id) if !id.is_empty() => Some(id.clone()),
        _ => None,
    }
}
