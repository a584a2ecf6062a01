//! openraft's log: in memory, and on disk if the agent has a data directory.
//!
//! All reads are served from memory. Each change is also sent to the disk's writer as a `WriteJob`. Votes, truncations
//! and purges wait for their job. An append returns at once and notifies openraft through a callback, and meanwhile a
//! leader already sends the entries to the other agents (see `network::outbox`).

use std::fmt::Debug;
use std::io;
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex};

use agencysh_os::LockGuard;
use openraft::storage::{LogFlushed, LogState, RaftLogStorage};
use openraft::{AnyError, EntryPayload, ErrorSubject, ErrorVerb, OptionalSend, RaftLogReader, StorageIOError};
use tokio::sync::mpsc::UnboundedSender;
use tokio::sync::mpsc::error::SendError;
use tokio::sync::oneshot;

use super::disk::{LogContents, WriteCallback, WriteJob};
use super::network::Outboxes;
use super::{AppendRequest, Entry, LogId, NodeId, RaftCommand, RaftTrace, StorageResult, TypeConfig, Vote};
use crate::lock;

/// Maximum number of agency entries per message, unless one Raft entry has more.
const MAX_AGENCY_ENTRIES_PER_MESSAGE: usize = 512;

/// What the log needs to send new entries by itself while this agent is the leader.
#[derive(Debug)]
struct EarlyReplication {
    own_id: NodeId,
    outboxes: Outboxes,
}

#[derive(Debug, Default)]
struct RaftLogState {
    log: LogContents,
    vote: Option<Vote>,
    early_replication: Option<EarlyReplication>,
}

impl RaftLogState {
    /// The message that replicates new entries, if this agent is the leader.
    fn append_request(&self, entries: &[Entry]) -> Option<(Outboxes, AppendRequest)> {
        let EarlyReplication { own_id, outboxes } = self.early_replication.as_ref()?;
        let vote = self.vote?;
        // openraft calls a vote committed once a majority has granted it.
        let is_leader = vote.committed && vote.leader_id.voted_for == Some(*own_id);
        if !is_leader {
            return None;
        }

        let message = AppendRequest {
            vote,
            prev_log_id: self.log.last(),
            entries: entries.to_vec(),
            leader_commit: self.log.committed,
        };
        Some((outboxes.clone(), message))
    }
}

/// openraft's log, vote and commit position. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct RaftLog {
    state: Arc<Mutex<RaftLogState>>,
    /// Writes to disk; absent without a data directory.
    writer: Option<UnboundedSender<WriteJob>>,
    trace: RaftTrace,
}

impl RaftLog {
    /// A log that was read from disk.
    pub(super) fn on_disk(
        vote: Option<Vote>,
        own_id: NodeId,
        log: LogContents,
        writer: UnboundedSender<WriteJob>,
    ) -> Self {
        // A restarted leader needs a new election, because it does not know what it has sent. Another leader's lease is
        // counted from now, because the time of its last message is unknown too.
        let vote = vote.map(|vote| match vote.leader_id.voted_for {
            Some(candidate) if candidate != own_id => vote,
            _ => Vote::new(vote.leader_id.term, own_id),
        });

        let state = RaftLogState {
            log,
            vote,
            early_replication: None,
        };
        Self {
            state: Arc::new(Mutex::new(state)),
            writer: Some(writer),
            trace: RaftTrace::default(),
        }
    }

    /// Traces the initial state of the log, and all later changes made through this handle and its clones.
    pub(crate) fn with_trace(self, trace: RaftTrace) -> Self {
        let vote = self.lock().vote;
        trace.started(vote, self.last_log_id());
        Self { trace, ..self }
    }

    /// Enables early replication: a leader sends new entries while it still writes them to its own disk.
    pub fn enable_early_replication(&self, own_id: NodeId, outboxes: Outboxes) {
        self.lock().early_replication = Some(EarlyReplication { own_id, outboxes });
    }

    fn lock(&self) -> LockGuard<'_, RaftLogState> {
        lock(&self.state)
    }

    /// Sends a job to the writer and waits until it is durable.
    async fn write_durably(
        &self,
        subject: ErrorSubject<NodeId>,
        job: impl FnOnce(WriteCallback) -> WriteJob,
    ) -> StorageResult {
        let Some(writer) = &self.writer else { return Ok(()) };
        let (sender, result) = oneshot::channel();
        // The receiver is dropped only at shutdown.
        let done = Box::new(move |result| drop(sender.send(result)));
        let result = match writer.send(job(done)) {
            Ok(()) => result.await.unwrap_or_else(|_| Err(log_closed())),
            Err(_) => Err(log_closed()),
        };
        result.map_err(|error| StorageIOError::new(subject, ErrorVerb::Write, AnyError::new(&error)).into())
    }

    /// Hands entries to the writer, which tells openraft through `flushed` when they are durable.
    fn append_in_background(&self, entries: Vec<Entry>, flushed: LogFlushed<TypeConfig>) {
        let Some(writer) = &self.writer else {
            flushed.log_io_completed(Ok(()));
            return;
        };

        let done = Box::new(|result| flushed.log_io_completed(result));
        // If the writer has ended, take the callback back out of the job to tell openraft.
        if let Err(SendError(WriteJob::Append { done, .. })) = writer.send(WriteJob::Append { entries, done }) {
            done(Err(log_closed()));
        }
    }

    /// Called when a snapshot with the log up to `index` is on disk.
    pub(super) fn record_durable_snapshot(&self, index: u64) {
        if let Some(writer) = &self.writer {
            // This fails only if the log is closed.
            let _ = writer.send(WriteJob::Snapshot(index));
        }
    }

    /// Completes all writes and releases the data directory.
    pub async fn close(&self) {
        if let Some(writer) = &self.writer {
            let (done, closed) = oneshot::channel();
            if writer.send(WriteJob::Close(done)).is_ok() {
                // An error also means that the writer has ended.
                let _ = closed.await;
            }
        }
    }

    pub(super) fn last_purged_index(&self) -> Option<u64> {
        self.lock().log.purged.map(|purged| purged.index)
    }

    /// Position of the last entry, purged or not.
    pub fn last_log_id(&self) -> Option<LogId> {
        self.lock().log.last()
    }

    /// The commands in a range of entries.
    pub(super) fn commands_in(&self, range: impl RangeBounds<u64>) -> Vec<RaftCommand> {
        let state = self.lock();
        state
            .log
            .entries
            .range(range)
            .filter_map(|(_, entry)| match &entry.payload {
                EntryPayload::Normal(command) => Some(command.clone()),
                _ => None,
            })
            .collect()
    }
}

fn log_closed() -> io::Error {
    io::Error::other("the raft log is closed")
}

impl RaftLogReader<TypeConfig> for RaftLog {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> StorageResult<Vec<Entry>> {
        Ok(self
            .lock()
            .log
            .entries
            .range(range)
            .map(|(_, entry)| entry.clone())
            .collect())
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> StorageResult<Vec<Entry>> {
        let state = self.lock();
        let mut taken = Vec::new();
        let mut agency_entries = 0;
        for (_, entry) in state.log.entries.range(start..end) {
            agency_entries += match &entry.payload {
                EntryPayload::Normal(RaftCommand::Write(batch)) => batch.entries.len().max(1),
                _ => 1,
            };
            // At least one entry is taken, however large it is.
            if !taken.is_empty() && agency_entries > MAX_AGENCY_ENTRIES_PER_MESSAGE {
                break;
            }
            taken.push(entry.clone());
        }

        Ok(taken)
    }
}

impl RaftLogStorage<TypeConfig> for RaftLog {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> StorageResult<LogState<TypeConfig>> {
        let log = &self.lock().log;
        Ok(LogState {
            last_purged_log_id: log.purged,
            last_log_id: log.last(),
        })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> StorageResult {
        let vote = *vote;
        self.write_durably(ErrorSubject::Vote, |done| WriteJob::Vote { vote, done })
            .await?;
        let before = self.lock().vote.replace(vote);
        self.trace.vote_saved(before, vote, self.last_log_id());
        Ok(())
    }

    async fn read_vote(&mut self) -> StorageResult<Option<Vote>> {
        Ok(self.lock().vote)
    }

    /// Does not wait for the disk: a new leader determines the commit position anyway.
    async fn save_committed(&mut self, committed: Option<LogId>) -> StorageResult {
        self.lock().log.committed = committed;
        if let (Some(writer), Some(committed)) = (&self.writer, committed) {
            // This fails only if the log is closed.
            let _ = writer.send(WriteJob::Committed(committed));
        }
        Ok(())
    }

    async fn read_committed(&mut self) -> StorageResult<Option<LogId>> {
        Ok(self.lock().log.committed)
    }

    async fn append<I>(&mut self, entries: I, flushed: LogFlushed<TypeConfig>) -> StorageResult
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries: Vec<Entry> = entries.into_iter().collect();
        self.trace.appended(&entries);

        let request = {
            let mut state = self.lock();
            // The request is built first, as it refers to the entry before the new ones.
            let request = state.append_request(&entries);
            state
                .log
                .entries
                .extend(entries.iter().map(|entry| (entry.log_id.index, entry.clone())));
            request
        };

        self.append_in_background(entries, flushed);
        if let Some((outboxes, request)) = request {
            outboxes.replicate_early(request);
        }
        Ok(())
    }

    async fn truncate(&mut self, log_id: LogId) -> StorageResult {
        self.trace.truncated(log_id);
        let from = log_id.index;
        self.lock().log.entries.split_off(&from);
        self.write_durably(ErrorSubject::Log(log_id), |done| WriteJob::Truncate { from, done })
            .await
    }

    async fn purge(&mut self, log_id: LogId) -> StorageResult {
        self.trace.purged(log_id);
        self.lock().log.purge(log_id);
        let subject = ErrorSubject::Log(log_id);
        self.write_durably(subject, |done| WriteJob::Purge { upto: log_id, done })
            .await
    }
}
