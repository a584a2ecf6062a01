//! A running log, with the clients that wait for commits.

use std::collections::VecDeque;

use agencysh_model::ServerId;
use tokio::sync::oneshot;
use tokio::time::Instant;

use super::documents::LogShards;
use crate::dbserver::log::message::{CommitState, EntryContent};
use crate::dbserver::log::participant::Participant;

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum ReplicatedLogError {
    #[error("replicated log not found on this server")]
    NotFound,
    #[error("this server is not the leader of the replicated log")]
    NotLeader,
    #[error("the replicated log has no leader")]
    NoLeader,
    #[error("the implementation of the replicated log does not accept entries of clients")]
    NotWritable,
    #[error("the server is shutting down")]
    ShuttingDown,
}

/// Result of a request to a replicated log.
pub(crate) type LogResult<T> = Result<T, ReplicatedLogError>;

type CommitWaiter = oneshot::Sender<LogResult<CommitState>>;
pub(crate) type CommitReceiver = oneshot::Receiver<LogResult<CommitState>>;

#[derive(Debug)]
pub(crate) struct RunningLog {
    pub(crate) participant: Participant,
    /// True if clients may insert entries.
    pub(crate) is_writable: bool,
    /// Clients, by the index of the entry that they wait for.
    waiters: VecDeque<(u64, CommitWaiter)>,
    /// True until the last report to Current is visible in the local tree, or can be repeated.
    pub(super) is_reporting: bool,
    /// Set until a new reboot id is reported: before that, the leader's requests are rejected.
    pub(super) is_reboot_unreported: bool,
    /// True while the Plan has an earlier term than the participant. The agency would reject every report then.
    pub(super) is_ahead_of_plan: bool,
    /// Time of the next check if nothing happens before.
    pub(super) next_check: Option<Instant>,
    /// The servers in sync at the last check.
    pub(super) in_sync: Option<Vec<ServerId>>,
    /// The log's shards as reads see them (committed entries) and as writes see them (all entries).
    pub(super) committed_shards: LogShards,
    pub(super) latest_shards: LogShards,
}

impl RunningLog {
    pub(super) fn new(participant: Participant, is_writable: bool) -> Self {
        Self {
            participant,
            is_writable,
            waiters: VecDeque::new(),
            is_reporting: false,
            is_reboot_unreported: false,
            is_ahead_of_plan: false,
            next_check: None,
            in_sync: None,
            committed_shards: LogShards::default(),
            latest_shards: LogShards::default(),
        }
    }

    /// Continues with the participant of a new term or reboot id. Waiting clients get an error, because another leader
    /// may overwrite the entries that they wait for.
    pub(super) fn replace_participant(&mut self, participant: Participant) {
        self.fail_waiters(ReplicatedLogError::NoLeader);
        self.is_reboot_unreported |= self.participant.me.reboot_id != participant.me.reboot_id;
        self.participant = participant;
    }

    /// Appends entries. Returns their indices, and a receiver for the result of the commit.
    pub(crate) fn insert(&mut self, contents: Vec<EntryContent>, sync: bool) -> LogResult<(Vec<u64>, CommitReceiver)> {
        let indices = self.participant.insert(contents, sync, Instant::now());
        let indices = indices.ok_or_else(|| self.not_leader())?;
        // Entries are committed in order, so the last one stands for all. Without entries, any commit satisfies index
        // 0.
        let committed = self.wait_for_commit(indices.last().copied().unwrap_or(0))?;
        Ok((indices, committed))
    }

    /// Returns a receiver for the result of the commit of an entry.
    pub(crate) fn wait_for_commit(&mut self, index: u64) -> LogResult<CommitReceiver> {
        if !self.participant.is_leader() {
            return Err(self.not_leader());
        }
        let (waiter, committed) = oneshot::channel();
        self.waiters.push_back((index, waiter));
        Ok(committed)
    }

    /// Notifies the clients whose entries are committed.
    pub(super) fn notify_committed(&mut self) {
        // Drops clients that have disconnected, even if the log gets no new entries.
        self.waiters.retain(|(_, waiter)| !waiter.is_closed());
        if self.waiters.is_empty() {
            return;
        }
        let Some(committed) = self.participant.commit_state() else {
            return;
        };

        let (ready, waiting): (VecDeque<_>, _) = std::mem::take(&mut self.waiters)
            .into_iter()
            .partition(|(index, _)| *index <= committed.commit_index);
        self.waiters = waiting;
        for (_, waiter) in ready {
            // A client may disconnect at any time.
            let _ = waiter.send(Ok(committed.clone()));
        }
    }

    pub(super) fn fail_waiters(&mut self, error: ReplicatedLogError) {
        for (_, waiter) in self.waiters.drain(..) {
            // A client may disconnect at any time.
            let _ = waiter.send(Err(error));
        }
    }

    /// Allows the entries before an index to be compacted.
    pub(crate) fn release(&mut self, index: u64) -> LogResult<()> {
        self.participant.release(index).ok_or_else(|| self.not_leader())
    }

    /// The error for requests that only a leader can handle.
    fn not_leader(&self) -> ReplicatedLogError {
        if self.participant.is_leaderless() {
            ReplicatedLogError::NoLeader
        } else {
            ReplicatedLogError::NotLeader
        }
    }
}

#[cfg(test)]
pub(super) mod tests {
    use std::collections::BTreeMap;

    use agencysh_model::{LogPlanConfig, LogTerm, ParticipantsConfig, ServerInstance};

    use super::*;
    use crate::dbserver::log::participant::PlannedConfig;
    use crate::dbserver::log::persistent_state::PersistentState;

    /// A log with PRMR-a as its only participant.
    pub(crate) fn leading_log() -> RunningLog {
        let me = ServerInstance {
            server_id: "PRMR-a".into(),
            reboot_id: 1,
        };
        let term = LogTerm {
            term: 1,
            leader: Some(me.clone()),
        };
        let config = ParticipantsConfig {
            generation: 1,
            config: LogPlanConfig {
                effective_write_concern: 1,
                wait_for_sync: true,
            },
            participants: [(me.server_id.clone(), Default::default())].into(),
        };

        let reboot_ids = BTreeMap::from([(me.server_id.clone(), 1)]);
        let plan = PlannedConfig {
            term: &term,
            config: &config,
            reboot_ids: &reboot_ids,
        };
        let state = PersistentState::default();
        RunningLog::new(Participant::start(me, plan, state, 0, Instant::now()), true)
    }

    /// Spec: cluster-model.md §4.12
    #[test]
    fn an_abandoned_poll_uses_no_memory() {
        let mut running = leading_log();
        let waiting = running.wait_for_commit(7).unwrap();
        for _ in 0..100 {
            drop(running.wait_for_commit(7).unwrap());
            running.notify_committed();
        }

        assert_eq!(running.waiters.len(), 1);
        drop(waiting);
        running.notify_committed();
        assert!(running.waiters.is_empty());
    }
}
