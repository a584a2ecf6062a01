//! The committed state of an agent: the tree, the retained part of the agency's log, its snapshots and
//! the client ids in the log. Independent of openraft.
//!
//! The agency's log is the one that clients see. It has one entry per transaction, whereas an entry of the Raft log can
//! hold a whole batch. Its indices are consecutive, and it is never empty: a new log starts with an entry 0, and
//! compaction keeps the last entry.
//!
//! An entry is *available* while it is in memory, and *retained* while polls can also receive it. The two differ only
//! after a restart; see `forget_before_snapshot`.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;

use agencysh_store::{LogEntry, Object, Store, Value};
use serde::{Deserialize, Serialize};

use super::RaftCommand;

/// Snapshots are retained for this many times as long as log entries.
const SNAPSHOT_RETENTION_FACTOR: u64 = 3;

/// One committed entry of the agency's log.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct CommittedEntry {
    /// Index in the agency's log.
    pub index: u64,
    /// Term of the leader that accepted it.
    pub term: u64,
    /// The transaction.
    pub entry: Arc<LogEntry>,
}

/// The tree after one entry, saved by compaction.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct AgencySnapshot {
    /// Index of the entry.
    pub index: u64,
    /// Term of the entry.
    pub term: u64,
    /// The whole tree, including hidden keys.
    pub tree: Value,
}

/// Compaction of the agency's log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CompactionRule {
    /// Entries between two snapshots; 0 disables compaction.
    pub step: u64,
    /// Entries that are retained before a snapshot.
    pub keep: u64,
}

impl Default for CompactionRule {
    fn default() -> Self {
        Self {
            step: 1000,
            keep: 50_000,
        }
    }
}

/// The committed state of one agent.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct CommittedState {
    tree: Value,
    leader_term: u64,
    log: VecDeque<CommittedEntry>,
    snapshots: VecDeque<AgencySnapshot>,
    next_compaction_after: u64,
    /// Set in a stored or sent state if its tree is also the newest snapshot. `snapshots` then omits that snapshot.
    tree_is_snapshot: bool,
    /// Entries before this index are still shown, but count as dropped.
    #[serde(skip)]
    retained_from: u64,
    /// Highest index of each client id.
    #[serde(skip)]
    client_ids: HashMap<Arc<str>, u64>,
    #[serde(skip)]
    rule: CompactionRule,
}

impl CommittedState {
    /// The state of a new agent: an empty tree, and the sentinel entry 0 in the log.
    pub fn new(rule: CompactionRule) -> Self {
        let sentinel = LogEntry {
            request: Value::Object(Object::default()),
            client_id: None,
            epoch_millis: 0,
        };
        Self {
            tree: Store::default().root().clone(),
            leader_term: 0,
            log: VecDeque::from([CommittedEntry {
                index: 0,
                term: 0,
                entry: Arc::new(sentinel),
            }]),
            snapshots: VecDeque::new(),
            next_compaction_after: rule.step,
            tree_is_snapshot: false,
            retained_from: 0,
            client_ids: HashMap::new(),
            rule,
        }
    }

    /// Restores the fields that a stored or sent state omits.
    pub fn restore_skipped_fields(mut self, rule: CompactionRule) -> Self {
        self.rule = rule;
        if std::mem::take(&mut self.tree_is_snapshot) {
            let AgencyLogPosition { index, term } = self.position();
            let snapshot = AgencySnapshot {
                index,
                term,
                tree: self.tree.clone(),
            };
            self.snapshots = VecDeque::from([snapshot]);
        }

        self.next_compaction_after = self.last_compaction_at() + rule.step;
        self.client_ids = self
            .log
            .iter()
            .filter_map(|committed| Some((committed.entry.client_id.clone()?, committed.index)))
            .collect();
        self
    }

    /// Position of the last committed entry.
    pub fn position(&self) -> AgencyLogPosition {
        AgencyLogPosition {
            index: self.commit_index(),
            term: self.leader_term,
        }
    }

    /// Applies a command of the Raft log. A write has no effect if its leader has been replaced, or if an earlier
    /// write was lost.
    pub fn apply(&mut self, command: &RaftCommand) {
        let mut position = self.position();
        let entries = position.advance(command);
        self.leader_term = position.term;
        for entry in entries {
            self.append(entry);
        }
        self.compact_if_due();
    }

    /// Client ids in commands that are not applied yet, with the highest index that each will get.
    pub fn pending_client_ids(&self, commands: &[RaftCommand]) -> HashMap<Arc<str>, u64> {
        let mut position = self.position();
        let mut client_ids = HashMap::new();
        for command in commands {
            for entry in position.advance(command) {
                if let Some(id) = entry.entry.client_id.clone() {
                    client_ids.insert(id, entry.index);
                }
            }
        }
        client_ids
    }

    /// Restores the log entries that precede the current first one, from the commands after `position`. They are shown
    /// to the extent that the compaction rule retains them.
    pub fn restore_entries(&mut self, mut position: AgencyLogPosition, commands: &[RaftCommand]) {
        let mut log = VecDeque::new();
        if position.index == 0 {
            log.extend(Self::new(self.rule).log);
        }
        for command in commands {
            log.extend(position.advance(command));
        }

        // If the positions differ, entries are missing in between.
        if position != self.position() {
            return;
        }

        let first = self.first_index();
        let first_retained_index = self.last_compaction_at().saturating_sub(self.rule.keep);
        log.retain(|entry| first_retained_index <= entry.index && entry.index < first);
        log.append(&mut self.log);
        self.log = log;
    }

    /// Imitates a restarted `arangod`: entries before the newest snapshot are still shown, but do not count as
    /// retained, and their client ids are forgotten.
    pub fn forget_before_snapshot(&mut self) {
        self.retained_from = self.last_compaction_at();
        let from = self.retained_from;
        self.client_ids.retain(|_, index| *index >= from);
    }

    /// Applies an entry to the tree, and adds it to the log and to the client ids.
    fn append(&mut self, committed: CommittedEntry) {
        let CommittedEntry { index, entry, .. } = &committed;
        if let Value::Object(operations) = &entry.request {
            // The tree is taken out, so that this reference does not force a copy of it.
            let mut store = Store::from_value(std::mem::replace(&mut self.tree, Value::Null));
            // The leader applied the same operations to the same tree before it accepted them. If they
            // fail here, they fail on every agent.
            let _ = store.apply(operations);
            self.tree = store.root().clone();
        }

        if let Some(id) = &entry.client_id {
            self.client_ids.insert(id.clone(), *index);
        }
        self.log.push_back(committed);
    }

    /// If a compaction is due, takes a snapshot and drops the entries and snapshots that are no longer retained.
    fn compact_if_due(&mut self) {
        let AgencyLogPosition { index, term } = self.position();
        if self.rule.step == 0 || index < self.next_compaction_after {
            return;
        }

        self.snapshots.push_back(AgencySnapshot {
            index,
            term,
            tree: self.tree.clone(),
        });
        self.next_compaction_after = index + self.rule.step;

        self.drop_entries_before(index.saturating_sub(self.rule.keep));
        let oldest_snapshot = index.saturating_sub(self.rule.keep.saturating_mul(SNAPSHOT_RETENTION_FACTOR));
        self.snapshots.retain(|snapshot| snapshot.index >= oldest_snapshot);
    }

    /// Drops entries from the front of the log, together with their client ids.
    fn drop_entries_before(&mut self, first_retained_index: u64) {
        // The last entry stays, as the commit index is read from it.
        while self.log.len() > 1 && self.first_index() < first_retained_index {
            // A client id stays known if a later entry has it too.
            if let Some(dropped) = self.log.pop_front()
                && let Some(id) = &dropped.entry.client_id
                && self.client_ids.get(id) == Some(&dropped.index)
            {
                self.client_ids.remove(id);
            }
        }
    }

    /// The committed tree.
    pub fn store(&self) -> Store {
        Store::from_value(self.tree.clone())
    }

    /// Index of the last committed entry.
    pub fn commit_index(&self) -> u64 {
        self.log.back().map_or(0, |entry| entry.index)
    }

    /// Index of the first retained entry.
    pub fn first_retained_index(&self) -> u64 {
        self.first_index().max(self.retained_from)
    }

    /// Index of the first available entry, which may count as dropped.
    pub fn first_index(&self) -> u64 {
        self.log.front().map_or(0, |entry| entry.index)
    }

    /// Index of the newest snapshot, or 0.
    pub fn last_compaction_at(&self) -> u64 {
        self.snapshots.back().map_or(0, |snapshot| snapshot.index)
    }

    /// Commit index that causes the next snapshot.
    pub fn next_compaction_after(&self) -> u64 {
        self.next_compaction_after
    }

    /// Retained snapshots, oldest first.
    pub fn snapshots(&self) -> impl Iterator<Item = &AgencySnapshot> {
        self.snapshots.iter()
    }

    /// Highest index of a client id.
    pub fn index_of_client(&self, client_id: &str) -> Option<u64> {
        self.client_ids.get(client_id).copied()
    }

    /// Term of an available entry.
    pub fn term_at(&self, index: u64) -> Option<u64> {
        self.entries_from(index)
            .next()
            .filter(|entry| entry.index == index)
            .map(|entry| entry.term)
    }

    /// Available entries from `index` on.
    pub fn entries_from(&self, index: u64) -> impl Iterator<Item = &CommittedEntry> {
        let skipped = index.saturating_sub(self.first_index());
        let skipped = usize::try_from(skipped).unwrap_or(usize::MAX);
        self.log.range(skipped.min(self.log.len())..)
    }

    /// The tree after entry `index`, or the newest snapshot's tree if `index` is older.
    pub fn tree_at(&self, index: u64) -> Store {
        if index >= self.commit_index() {
            return self.store();
        }

        let (base, mut store) = match self.snapshots.back() {
            Some(snapshot) => (snapshot.index, Store::from_value(snapshot.tree.clone())),
            None => (0, Store::default()),
        };
        for entry in self.entries_from(base + 1).take_while(|entry| entry.index <= index) {
            if let Value::Object(operations) = &entry.entry.request {
                // An error is ignored, as in `append`.
                let _ = store.apply(operations);
            }
        }
        store
    }

    /// A copy with another log and other snapshots, without the fields that are not serialized.
    fn with_log(&self, log: VecDeque<CommittedEntry>, snapshots: VecDeque<AgencySnapshot>) -> Self {
        Self {
            tree: self.tree.clone(),
            log,
            snapshots,
            retained_from: 0,
            client_ids: HashMap::new(),
            ..*self
        }
    }

    /// The state at the newest snapshot, to be sent to an agent that lags behind.
    pub fn at_last_compaction(&self) -> Option<Self> {
        let newest = self.snapshots.back()?;
        // The log is cut off after the snapshot's own entry.
        let entry_count = usize::try_from(newest.index + 1 - self.first_index()).ok()?;
        let log = self.log.range(..entry_count.min(self.log.len())).cloned().collect();
        Some(Self {
            tree: newest.tree.clone(),
            leader_term: newest.term,
            next_compaction_after: newest.index + self.rule.step,
            tree_is_snapshot: true,
            ..self.with_log(log, VecDeque::new())
        })
    }

    /// The current state with its newest snapshot only.
    pub fn without_older_snapshots(&self) -> Self {
        self.with_log(self.log.clone(), self.snapshots.back().cloned().into_iter().collect())
    }

    /// The state with only the last log entry.
    pub fn without_earlier_entries(&self) -> Self {
        self.with_log(self.log.back().cloned().into_iter().collect(), self.snapshots.clone())
    }
}

/// A position in the agency's log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AgencyLogPosition {
    /// Index of the last entry.
    pub index: u64,
    /// Term of the leader whose entries are being applied.
    pub term: u64,
}

impl AgencyLogPosition {
    /// Advances past a command and returns the entries that it adds. It adds none if its leader was replaced, or if an
    /// earlier write was lost.
    fn advance(&mut self, command: &RaftCommand) -> Vec<CommittedEntry> {
        if let RaftCommand::Lead { term, .. } = command {
            self.term = *term;
        }
        let entries = match command {
            RaftCommand::Lead { entry, .. } => std::slice::from_ref(entry),
            RaftCommand::Write(batch) if batch.term == self.term && batch.first_index == self.index + 1 => {
                batch.entries.as_slice()
            }
            RaftCommand::Write(_) => &[],
        };

        let first = self.index + 1;
        self.index += entries.len() as u64;
        entries
            .iter()
            .cloned()
            .zip(first..)
            .map(|(entry, index)| CommittedEntry {
                index,
                term: self.term,
                entry,
            })
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::agent::raft::proposer::Batch;

    fn entry(client_id: &str) -> Arc<LogEntry> {
        Arc::new(LogEntry {
            request: Value::Object(Object::default()),
            client_id: Some(client_id.into()).filter(|id: &Arc<str>| !id.is_empty()),
            epoch_millis: 0,
        })
    }

    /// A leader that is still preparing answers an inquiry as if it had already applied its log.
    ///
    /// Spec: I1
    #[test]
    fn ids_in_the_log_are_known_before_they_are_committed() {
        let write = |term, first_index, ids: &[&str]| {
            RaftCommand::Write(Batch {
                term,
                first_index,
                entries: ids.iter().map(|id| entry(id)).collect(),
            })
        };
        let mut state = CommittedState::new(CompactionRule::default());
        state.apply(&RaftCommand::Lead {
            term: 1,
            entry: entry(""),
        });
        let uncommitted = [
            write(1, 2, &["a", "b"]),
            write(1, 5, &["after a gap"]),
            write(1, 4, &["a"]),
            RaftCommand::Lead {
                term: 2,
                entry: entry(""),
            },
            write(1, 6, &["of a leader replaced"]),
            write(2, 6, &["c"]),
        ];

        let expected = state.pending_client_ids(&uncommitted);
        for command in &uncommitted {
            state.apply(command);
        }

        assert_eq!(expected, state.client_ids);
        assert_eq!(expected.get("a"), Some(&4));
        assert_eq!(expected.get("c"), Some(&6));
        assert_eq!(expected.get("after a gap"), None);
    }
}
