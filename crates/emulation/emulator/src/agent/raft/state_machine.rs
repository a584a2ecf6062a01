//! openraft's state machine: applies commands to the [`CommittedState`] and handles snapshots.
//!
//! A command is applied only if it belongs to the current leadership and continues the agency's log without a gap.
//! Otherwise all agents skip it.
//!
//! There are two logs with different indices, because one entry of openraft's log can hold many entries of the agency's
//! log. The agency's log compacts itself as commands are applied, and each compaction leaves a *checkpoint*: its
//! position in both logs. Checkpoints determine where openraft takes snapshots and how far it purges. After a restart,
//! they allow the agency's entries before the snapshot to be rebuilt from openraft's log.
//!
//! Positions of type `Option<LogId>` are compared directly; `None` is less than any entry.

use std::collections::{HashMap, VecDeque};
use std::sync::{Arc, Mutex, OnceLock};

use agencysh_store::Value;
use openraft::storage::RaftStateMachine;
use openraft::{AnyError, EntryPayload, OptionalSend, RaftSnapshotBuilder, StorageIOError};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use super::disk::{SnapshotDescription, SnapshotFiles};
use super::emulated_disk::AgentDisk;
use super::{
    AgencyLogPosition, CommittedState, CompactionRule, Entry, LogId, RaftCommand, RaftLog, RaftTrace, Snapshot,
    SnapshotMeta, StorageResult, StoredMembership, TypeConfig,
};
use crate::agent::AgentPool;
use crate::tasks::run_blocking;
use crate::{environment, lock};

/// Number of log index pairs for [`StateMachine::to_agency_index`].
const MAX_INDEX_PAIRS: usize = 4096;
/// Maximum number of snapshots that openraft takes while the log grows by the number of retained entries.
const SNAPSHOTS_PER_RETAINED_LOG: u64 = 5;

/// The committed state of an agent, which openraft changes and the API reads. Clones share it.
#[derive(Clone, Debug)]
pub struct StateMachine(Arc<StateMachineInner>);

#[derive(Debug)]
struct StateMachineInner {
    state: Mutex<AppliedState>,
    progress: watch::Sender<AgencyLogPosition>,
    rule: CompactionRule,
    snapshots: Option<SnapshotStore>,
    pool_updates: OnceLock<PoolUpdates>,
    trace: OnceLock<RaftTrace>,
}

/// Applies committed endpoints to the pool. Entries up to `after` in openraft's log are ignored: they
/// are older than the configuration that the agent was started with.
#[derive(Debug)]
struct PoolUpdates {
    pool: AgentPool,
    after: u64,
}

/// Position of a compaction in both logs.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct CompactionPosition {
    /// Last entry of openraft's log.
    pub raft: LogId,
    /// Last entry of the agency's log.
    pub agency: AgencyLogPosition,
}

/// The index of an entry in openraft's log, and the agency's commit index once that entry is applied.
#[derive(Debug)]
struct AppliedIndexes {
    raft: u64,
    agency: u64,
}

/// The newest snapshot that this agent has taken or received.
#[derive(Clone, Debug)]
struct CurrentSnapshot {
    meta: SnapshotMeta,
    state: Arc<CommittedState>,
}

impl StateMachine {
    /// The state of a new agent without a data directory.
    pub fn new(rule: CompactionRule) -> Self {
        Self::with_state(AppliedState::new(CommittedState::new(rule)), rule, None)
    }

    /// The state at the newest snapshot on disk, with earlier entries as far as `log` has them.
    pub(super) fn on_disk(
        rule: CompactionRule,
        snapshot: Option<(SnapshotDescription, CommittedState)>,
        target: SnapshotTarget,
        log: &RaftLog,
    ) -> Self {
        let state = match snapshot {
            Some((description, snapshot)) => AppliedState::restored(description, snapshot, rule, log),
            None => AppliedState::new(CommittedState::new(rule)),
        };
        let snapshots = SnapshotStore {
            target,
            log: log.clone(),
        };
        Self::with_state(state, rule, Some(snapshots))
    }

    fn with_state(state: AppliedState, rule: CompactionRule, snapshots: Option<SnapshotStore>) -> Self {
        Self(Arc::new(StateMachineInner {
            progress: watch::Sender::new(state.committed.position()),
            state: Mutex::new(state),
            rule,
            snapshots,
            pool_updates: OnceLock::new(),
            trace: OnceLock::new(),
        }))
    }

    /// Traces commits, compactions and snapshots; must be called before any of these happens.
    pub(crate) fn set_trace(&self, trace: RaftTrace) {
        self.0.trace.get_or_init(|| trace);
    }

    fn trace(&self) -> &RaftTrace {
        self.0.trace.get_or_init(RaftTrace::default)
    }

    /// Applies endpoints that are committed from now on to `pool`. Those already in `log` are older than the pool.
    pub fn keep_pool_updated(&self, pool: AgentPool, log: &RaftLog) {
        let after = log.last_log_id().map_or(0, |last| last.index);
        // This is called once per agent.
        let _ = self.0.pool_updates.set(PoolUpdates { pool, after });
    }

    /// Updates the pool with any endpoints that a committed command has written.
    fn apply_pool_change(&self, raft_index: u64, command: &RaftCommand, state: &CommittedState) {
        let RaftCommand::Write(batch) = command else {
            return;
        };

        if let Some(updates) = self.0.pool_updates.get()
            && raft_index > updates.after
            && batch.entries.iter().any(|entry| sets_configuration(&entry.request))
            && let Some(configuration) = state.store().get(".agency")
        {
            updates.pool.update_endpoints(&configuration.into());
        }
    }

    /// See [`CommittedState::forget_before_snapshot`].
    pub fn forget_before_snapshot(&self) {
        lock(&self.0.state).committed.forget_before_snapshot();
    }

    /// Position of the newest compaction in openraft's log, if openraft should take a snapshot. Not every compaction
    /// needs one: a snapshot costs as much as the whole tree, and most entries before it are retained anyway.
    pub fn snapshot_due(&self, snapshot: Option<LogId>) -> Option<LogId> {
        let state = lock(&self.0.state);
        let newest = state.checkpoints.back()?;
        if Some(newest.raft) <= snapshot {
            return None;
        }

        let covered = state
            .checkpoints
            .iter()
            .rfind(|checkpoint| Some(checkpoint.raft) <= snapshot);
        let new_entries = newest.agency.index - covered.map_or(0, |checkpoint| checkpoint.agency.index);

        let rule = self.0.rule;
        let min_entries = rule.step.max(rule.keep / SNAPSHOTS_PER_RETAINED_LOG);
        if new_entries < min_entries {
            return None;
        }
        Some(newest.raft)
    }

    /// Index in openraft's log up to which compaction has dropped all entries, given the newest snapshot.
    ///
    /// That index is always a checkpoint's, so that a restart can number the entries after it. As a side effect, the
    /// checkpoints before that one are forgotten.
    pub fn purgeable_index(&self, snapshot: Option<LogId>) -> Option<u64> {
        let checkpoints = &mut lock(&self.0.state).checkpoints;
        let newest = checkpoints
            .iter()
            .rev()
            .find(|checkpoint| Some(checkpoint.raft) <= snapshot)?;
        let first_retained_index = newest.agency.index.saturating_sub(self.0.rule.keep);
        let dropped = checkpoints
            .iter()
            .rposition(|checkpoint| checkpoint.agency.index < first_retained_index)?;
        checkpoints.drain(..dropped);
        checkpoints.front().map(|dropped| dropped.raft.index)
    }

    /// Waits for a snapshot that is being written, and prevents further ones. Blocks.
    pub fn finish_snapshots(&self) {
        if let Some(SnapshotStore {
            target: SnapshotTarget::Files(files),
            ..
        }) = &self.0.snapshots
        {
            files.close();
        }
    }

    /// Reads the committed state. The closure has to be fast, as it blocks openraft.
    pub fn read<T>(&self, access: impl FnOnce(&CommittedState) -> T) -> T {
        access(&lock(&self.0.state).committed)
    }

    /// Client ids in the uncommitted part of `log`, with the highest index that each will get.
    pub fn uncommitted_client_ids(&self, log: &RaftLog) -> HashMap<Arc<str>, u64> {
        let state = lock(&self.0.state);
        let first = state.last_applied.map_or(0, |last| last.index).saturating_add(1);
        state.committed.pending_client_ids(&log.commands_in(first..))
    }

    /// Receives the position of the last committed entry.
    pub fn subscribe_to_commits(&self) -> watch::Receiver<AgencyLogPosition> {
        self.0.progress.subscribe()
    }

    /// The agency log index of an agent that has openraft's log up to `raft_index`, or 0 if that is older than all
    /// remembered index pairs.
    pub fn to_agency_index(&self, raft_index: u64) -> u64 {
        let state = lock(&self.0.state);
        if state.last_applied.is_some_and(|last| raft_index >= last.index) {
            return state.committed.commit_index();
        }

        let after = state.indices.partition_point(|pair| pair.raft <= raft_index);
        let last = after.checked_sub(1).and_then(|position| state.indices.get(position));
        last.map_or(0, |pair| pair.agency)
    }
}

impl RaftStateMachine<TypeConfig> for StateMachine {
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> StorageResult<(Option<LogId>, StoredMembership)> {
        let state = lock(&self.0.state);
        Ok((state.last_applied, state.membership.clone()))
    }

    async fn apply<I>(&mut self, entries: I) -> StorageResult<Vec<()>>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let mut state = lock(&self.0.state);
        let earlier_compaction = state.committed.last_compaction_at();
        let mut responses = Vec::new();
        for entry in entries {
            state.last_applied = Some(entry.log_id);
            match entry.payload {
                EntryPayload::Blank => {}
                EntryPayload::Normal(command) => {
                    state.committed.apply(&command);
                    self.apply_pool_change(entry.log_id.index, &command, &state.committed);
                    state.record_checkpoint();
                }
                EntryPayload::Membership(membership) => {
                    state.membership = StoredMembership::new(Some(entry.log_id), membership);
                }
            }

            state.record_index_pair(entry.log_id.index);
            responses.push(());
        }

        if let Some(last) = state.last_applied {
            self.trace().committed(last, state.committed.commit_index());
        }
        let compaction = state.committed.last_compaction_at();
        if compaction != earlier_compaction {
            self.trace().compacted(compaction, state.committed.first_index());
        }

        self.0.progress.send_replace(state.committed.position());
        Ok(responses)
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn begin_receiving_snapshot(&mut self) -> StorageResult<Box<Arc<CommittedState>>> {
        Ok(Box::new(Arc::new(CommittedState::new(self.0.rule))))
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMeta, snapshot: Box<Arc<CommittedState>>) -> StorageResult {
        let committed = CommittedState::clone(&snapshot).restore_skipped_fields(self.0.rule);
        if let Some(snapshots) = &self.0.snapshots {
            // The log has no entries before this snapshot.
            let description = SnapshotDescription {
                meta: meta.clone(),
                checkpoints: Vec::new(),
            };
            snapshots.write(description, (*snapshot).clone()).await?;
        }

        let mut state = lock(&self.0.state);
        state.committed = committed;
        state.reset_to_snapshot(meta, *snapshot);
        self.trace().snapshot_installed(meta.last_log_id);
        self.0.progress.send_replace(state.committed.position());
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> StorageResult<Option<Snapshot>> {
        let current = lock(&self.0.state).snapshot.clone();
        Ok(current.map(|CurrentSnapshot { meta, state }| Snapshot {
            meta,
            snapshot: Box::new(state),
        }))
    }
}

impl RaftSnapshotBuilder<TypeConfig> for StateMachine {
    async fn build_snapshot(&mut self) -> StorageResult<Snapshot> {
        let (description, snapshot) = lock(&self.0.state).prepare_snapshot();
        let snapshot = Arc::new(snapshot);
        let meta = description.meta.clone();
        if let Some(snapshots) = &self.0.snapshots {
            // A restart restores the earlier entries from the raft log.
            snapshots
                .write(description, Arc::new(snapshot.without_earlier_entries()))
                .await?;
        }
        self.trace().snapshot_taken(meta.last_log_id);

        let mut state = lock(&self.0.state);
        // The leader may have sent a newer one meanwhile.
        let current_last = state.snapshot.as_ref().and_then(|current| current.meta.last_log_id);
        if current_last <= meta.last_log_id {
            state.snapshot = Some(CurrentSnapshot {
                meta: meta.clone(),
                state: snapshot.clone(),
            });
        }
        Ok(Snapshot {
            meta,
            snapshot: Box::new(snapshot),
        })
    }
}

/// Returns whether operations write the agency's own configuration.
fn sets_configuration(operations: &Value) -> bool {
    operations
        .as_object()
        .is_some_and(|operations| operations.get(".agency").is_some())
}

/// The result of applying openraft's log up to `last_applied`.
#[derive(Debug)]
struct AppliedState {
    committed: CommittedState,
    last_applied: Option<LogId>,
    membership: StoredMembership,
    /// The indices of the most recently applied entries, oldest first.
    indices: VecDeque<AppliedIndexes>,
    snapshot: Option<CurrentSnapshot>,
    /// The compactions whose entries are still in openraft's log, and the one before them.
    checkpoints: VecDeque<CompactionPosition>,
}

impl AppliedState {
    fn new(committed: CommittedState) -> Self {
        Self {
            committed,
            last_applied: None,
            membership: StoredMembership::default(),
            indices: VecDeque::new(),
            snapshot: None,
            checkpoints: VecDeque::new(),
        }
    }

    /// The state at a stored snapshot. A snapshot that this agent took itself is stored with only its last entry, so
    /// the earlier ones are rebuilt from the commands in `log`.
    fn restored(
        description: SnapshotDescription,
        snapshot: CommittedState,
        rule: CompactionRule,
        log: &RaftLog,
    ) -> Self {
        let SnapshotDescription { meta, checkpoints } = description;
        let mut committed = snapshot.clone().restore_skipped_fields(rule);

        // This is the first entry that the log still has, and its position in the agency's log.
        let first = match log.last_purged_index() {
            None => Some((0, AgencyLogPosition::default())),
            Some(purged) => {
                let checkpoint = checkpoints.iter().find(|checkpoint| checkpoint.raft.index >= purged);
                checkpoint.map(|checkpoint| (checkpoint.raft.index + 1, checkpoint.agency))
            }
        };

        if let (Some((first, position)), Some(last)) = (first, meta.last_log_id)
            && first <= last.index
        {
            committed.restore_entries(position, &log.commands_in(first..=last.index));
        }

        let mut state = Self::new(committed);
        state.reset_to_snapshot(&meta, Arc::new(snapshot));
        state.checkpoints = checkpoints.into();
        state
    }

    /// Sets everything but the committed state to the position of a snapshot.
    fn reset_to_snapshot(&mut self, meta: &SnapshotMeta, snapshot: Arc<CommittedState>) {
        self.last_applied = meta.last_log_id;
        self.membership = meta.last_membership.clone();
        self.indices.clear();
        self.checkpoints.clear();
        self.record_checkpoint();
        self.snapshot = Some(CurrentSnapshot {
            meta: meta.clone(),
            state: snapshot,
        });
    }

    /// Remembers which agency index corresponds to the entry that has just been applied, for `to_agency_index`.
    fn record_index_pair(&mut self, raft_index: u64) {
        if self.indices.len() == MAX_INDEX_PAIRS {
            self.indices.pop_front();
        }
        self.indices.push_back(AppliedIndexes {
            raft: raft_index,
            agency: self.committed.commit_index(),
        });
    }

    /// Records a checkpoint if the last command caused a compaction.
    fn record_checkpoint(&mut self) {
        let index = self.committed.last_compaction_at();
        let has_just_compacted = index != 0 && index == self.committed.commit_index();
        let is_recorded = self
            .checkpoints
            .back()
            .is_some_and(|newest| newest.agency.index >= index);
        if !has_just_compacted || is_recorded {
            return;
        }

        if let Some(raft) = self.last_applied {
            let agency = self.committed.position();
            self.checkpoints.push_back(CompactionPosition { raft, agency });
        }
    }

    /// The content of a new snapshot: the state at the newest compaction, or the current state if there
    /// was no compaction since the last snapshot.
    fn prepare_snapshot(&self) -> (SnapshotDescription, CommittedState) {
        let last = self.snapshot.as_ref().and_then(|current| current.meta.last_log_id);
        let checkpoint = self.checkpoints.back().filter(|newest| Some(newest.raft) > last);
        let (last_log_id, state) = if let Some(checkpoint) = checkpoint
            && let Some(state) = self.committed.at_last_compaction()
        {
            (Some(checkpoint.raft), state)
        } else {
            (self.last_applied, self.committed.without_older_snapshots())
        };

        let meta = SnapshotMeta {
            last_log_id,
            // The set of agents never changes.
            last_membership: self.membership.clone(),
            snapshot_id: environment::uuid().to_string(),
        };
        let checkpoints = self.checkpoints.iter().copied().collect();
        (SnapshotDescription { meta, checkpoints }, state)
    }
}

/// The place where snapshots are stored.
#[derive(Debug)]
pub(super) enum SnapshotTarget {
    Files(SnapshotFiles),
    Emulated(AgentDisk),
}

#[derive(Debug)]
struct SnapshotStore {
    target: SnapshotTarget,
    /// The log, which is notified when a snapshot is durable.
    log: RaftLog,
}

impl SnapshotStore {
    /// Writes a snapshot on a blocking thread and waits until it is durable.
    async fn write(&self, description: SnapshotDescription, state: Arc<CommittedState>) -> StorageResult {
        let files = match &self.target {
            SnapshotTarget::Files(files) => files.clone(),
            SnapshotTarget::Emulated(disk) => {
                disk.store_snapshot(description, state);
                return Ok(());
            }
        };

        let signature = description.meta.signature();
        let last = description.meta.last_log_id;
        let task = run_blocking(move || files.write(&description, &state));
        let result = match task.await {
            Ok(result) => result.map_err(|error| AnyError::new(&error)),
            Err(error) => Err(AnyError::new(&error)),
        };
        result.map_err(|error| StorageIOError::write_snapshot(Some(signature), error))?;

        self.log.record_durable_snapshot(last.map_or(0, |last| last.index));
        Ok(())
    }
}

/// Appends a line of JSON with metadata and then a state.
///
/// # Errors
/// The metadata cannot be serialized.
pub fn encode_state(
    mut bytes: Vec<u8>,
    metadata: &impl Serialize,
    state: &CommittedState,
) -> serde_json::Result<Vec<u8>> {
    serde_json::to_writer(&mut bytes, metadata)?;
    bytes.push(b'\n');
    serde_json::to_writer(&mut bytes, state)?;
    Ok(bytes)
}

/// Decodes the output of [`encode_state`].
///
/// # Errors
/// The bytes are incomplete or invalid.
pub fn decode_state<T: DeserializeOwned>(bytes: &[u8]) -> serde_json::Result<(T, CommittedState)> {
    let end = bytes.iter().position(|byte| *byte == b'\n').unwrap_or(bytes.len());
    Ok((decode_any_depth(&bytes[..end])?, decode_any_depth(&bytes[end..])?))
}

/// Parses JSON of any nesting depth; only for data that an agent has written.
///
/// # Errors
/// The JSON is invalid, or does not match the type.
pub fn decode_any_depth<'a, T: Deserialize<'a>>(bytes: &'a [u8]) -> serde_json::Result<T> {
    let mut deserializer = serde_json::Deserializer::from_slice(bytes);
    deserializer.disable_recursion_limit();
    let value = T::deserialize(&mut deserializer)?;
    deserializer.end()?;
    Ok(value)
}
