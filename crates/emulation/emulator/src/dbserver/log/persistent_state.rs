//! Persistent state of a participant: it survives terms, restarts and reboots.

use std::collections::VecDeque;
use std::sync::Arc;

use agencysh_model::TermIndex;
use serde::{Deserialize, Serialize};

use super::message::ReplicatedLogEntry;

/// The entries of a log that are not compacted, and the participant's term. Clones share the entries.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct PersistentState {
    /// The last compacted entry; (0,0) if there is none.
    base: TermIndex,
    /// The entries after `base`, without gaps.
    entries: VecDeque<Arc<ReplicatedLogEntry>>,
    released: u64,
    is_snapshot_missing: bool,
    term: u64,
}

/// A change of the persistent state, as written to the journal.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum LogChange {
    Append(Arc<ReplicatedLogEntry>),
    /// Removes the entries from this index on.
    Truncate(u64),
    /// Removes the entries up to this index.
    Compact(u64),
    /// Allows the entries before this index to be compacted.
    Release(u64),
    /// Replaces all entries by a snapshot up to this one; (0,0) just removes them.
    Reset(TermIndex),
    /// Sets whether the snapshot is available.
    Snapshot(bool),
    /// Sets the term that the participant has begun.
    Term(u64),
}

impl PersistentState {
    /// The last entry, even if it is compacted.
    pub(crate) fn last(&self) -> TermIndex {
        self.entries.back().map_or(self.base, |entry| entry.term_index())
    }

    /// The last compacted entry.
    pub(crate) fn last_compacted(&self) -> TermIndex {
        self.base
    }

    /// The index before which entries may be compacted.
    pub(crate) fn released_index(&self) -> u64 {
        self.released
    }

    /// Returns whether the state before the first entry is available.
    pub(crate) fn snapshot_available(&self) -> bool {
        !self.is_snapshot_missing
    }

    /// The term that the participant has begun last; 0 if none is recorded.
    pub(crate) fn term(&self) -> u64 {
        self.term
    }

    /// The term of a retained entry or of the last compacted one. Index 0 has term 0.
    pub(crate) fn term_at(&self, index: u64) -> Option<u64> {
        if index == self.base.index {
            return Some(self.base.term);
        }
        self.get(index).map(|entry| entry.term)
    }

    pub(crate) fn get(&self, index: u64) -> Option<&Arc<ReplicatedLogEntry>> {
        self.entries.get(self.position(index)?)
    }

    /// The entries from an index on, or all retained entries if that index is compacted.
    pub(crate) fn entries_from(&self, index: u64) -> impl Iterator<Item = &Arc<ReplicatedLogEntry>> {
        let start = self.position(index.max(self.base.index.saturating_add(1)));
        // A position that does not fit into `usize` is after the end.
        self.entries.iter().skip(start.unwrap_or(usize::MAX))
    }

    /// The position of a log index in `entries`, which begins with the entry after `base`. It may be after the end.
    /// Returns `None` for a compacted index.
    fn position(&self, index: u64) -> Option<usize> {
        usize::try_from(index.checked_sub(self.base.index)?.checked_sub(1)?).ok()
    }

    /// Applies a change. Returns false, and changes nothing, if it is inconsistent with the state.
    pub(crate) fn apply(&mut self, change: &LogChange) -> bool {
        match change {
            LogChange::Append(entry) => {
                if self.last().index.checked_add(1) != Some(entry.index) {
                    return false;
                }
                self.entries.push_back(Arc::clone(entry));
            }
            LogChange::Truncate(from) => match self.position(*from) {
                Some(position) => self.entries.truncate(position),
                None => return false,
            },
            LogChange::Compact(index) => match (self.term_at(*index), self.position(*index)) {
                (Some(term), Some(position)) => {
                    self.entries.drain(..=position);
                    self.base = TermIndex { term, index: *index };
                }
                _ => return false,
            },
            LogChange::Release(index) => self.released = *index,
            LogChange::Reset(base) => {
                self.entries.clear();
                self.base = *base;
                self.released = base.index;
            }
            LogChange::Snapshot(available) => self.is_snapshot_missing = !*available,
            LogChange::Term(term) => self.term = *term,
        }
        true
    }

    /// Returns changes that create this state from the default one.
    pub(crate) fn changes(&self) -> Vec<LogChange> {
        let mut changes = vec![
            LogChange::Reset(self.base),
            LogChange::Snapshot(!self.is_snapshot_missing),
            LogChange::Release(self.released),
            LogChange::Term(self.term),
        ];
        changes.extend(self.entries.iter().map(|entry| LogChange::Append(Arc::clone(entry))));
        changes
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use crate::dbserver::log::message::EntryContent;

    /// An entry with its index as payload.
    pub(crate) fn entry(term: u64, index: u64) -> Arc<ReplicatedLogEntry> {
        Arc::new(ReplicatedLogEntry {
            index,
            term,
            content: EntryContent::Payload(index.into()),
        })
    }

    #[test]
    fn invalid_changes_are_rejected() {
        let mut persisted = PersistentState::default();
        for index in 1..=5 {
            assert!(persisted.apply(&LogChange::Append(entry(1, index))));
        }

        assert!(persisted.apply(&LogChange::Compact(2)));
        let before = persisted.clone();
        for wrong in [
            LogChange::Append(entry(1, 5)),
            LogChange::Append(entry(1, 7)),
            LogChange::Truncate(2),
            LogChange::Truncate(0),
            LogChange::Compact(2),
            LogChange::Compact(6),
        ] {
            assert!(!persisted.apply(&wrong), "{wrong:?}");
            assert_eq!(persisted, before);
        }
    }

    #[test]
    fn a_state_is_restored_from_its_changes() {
        let mut persisted = PersistentState::default();
        for index in 1..=9 {
            persisted.apply(&LogChange::Append(entry(1 + index / 4, index)));
        }

        persisted.apply(&LogChange::Term(4));
        persisted.apply(&LogChange::Release(6));
        persisted.apply(&LogChange::Compact(4));
        persisted.apply(&LogChange::Truncate(9));
        assert_eq!((persisted.last_compacted().index, persisted.last().index), (4, 8));
        assert_eq!(
            (persisted.term_at(4), persisted.term_at(3), persisted.term_at(9)),
            (Some(2), None, None)
        );
        assert_eq!(
            persisted.entries_from(0).map(|entry| entry.index).collect::<Vec<_>>(),
            [5, 6, 7, 8]
        );
        assert_eq!(
            persisted.entries_from(7).map(|entry| entry.index).collect::<Vec<_>>(),
            [7, 8]
        );
        assert_eq!(persisted.entries_from(9).count(), 0);

        let mut restored = PersistentState::default();
        assert!(persisted.changes().iter().all(|change| restored.apply(change)));
        assert_eq!(restored, persisted);
    }
}
