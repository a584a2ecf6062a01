//! The tree over time, for the slider and for the views of the tree and of its changes.

use std::collections::VecDeque;
use std::ops::ControlFlow;
use std::sync::Arc;

use agencysh_model::Revision;
use agencysh_store::{Object, TreeChange, Value, diff_trees, equal};
use serde::Serialize;

use crate::report::unix_millis;

/// Maximum number of log entries in the history; older ones are dropped.
const MAX_ENTRIES: usize = 20_000;

/// The log entries that have changed something.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct TreeHistory {
    /// Index of the last entry, or else of `oldest`.
    pub(crate) index: u64,
    /// The tree after that entry.
    pub(crate) tree: Value,
    /// Sorted by index.
    pub(crate) entries: VecDeque<Arc<HistoryEntry>>,
    /// The state before the first entry.
    #[serde(skip)]
    pub(crate) oldest: Revision,
}

/// The effect of a log entry.
#[derive(Debug, Serialize)]
pub(crate) struct HistoryEntry {
    pub(crate) index: u64,
    /// In milliseconds since 1970.
    pub(crate) time: Option<u64>,
    /// Empty for the agency itself, `None` if unknown.
    client: Option<Arc<str>>,
    changes: Vec<TreeChange>,
    /// Revisions share the unchanged parts of their trees.
    #[serde(skip)]
    revision: Revision,
}

impl TreeHistory {
    /// A history that begins with a state.
    pub(crate) fn new(oldest: Revision) -> Self {
        Self {
            index: oldest.index,
            tree: oldest.tree.clone(),
            entries: VecDeque::new(),
            oldest,
        }
    }

    /// A history that starts with this revision. In a complete log, the first revision is a change to the empty tree.
    pub(crate) fn starting_with(first: &Revision) -> Self {
        if first.index != 1 {
            return Self::new(first.clone());
        }

        let empty = Revision {
            tree: Value::Object(Object::default()),
            ..Revision::default()
        };
        let mut history = Self::new(empty);
        history.append(first);
        history
    }

    /// Adds a revision if it changes something. If it is not newer, say after the agency was replaced, it gets the next
    /// index.
    pub(crate) fn append(&mut self, revision: &Revision) {
        // An error is impossible, as nothing cancels the comparison.
        let changes = diff_trees(&self.tree, &revision.tree, &|| ControlFlow::Continue(()));
        let changes = changes.unwrap_or_default();
        if changes.is_empty() {
            return;
        }

        if self.entries.len() == MAX_ENTRIES {
            self.drop_first();
        }
        self.index = revision.index.max(self.index.saturating_add(1));
        self.tree = revision.tree.clone();
        self.entries.push_back(Arc::new(HistoryEntry {
            index: self.index,
            time: unix_millis(revision.time),
            client: revision.client_id.clone(),
            changes,
            revision: Revision {
                index: self.index,
                ..revision.clone()
            },
        }));
    }

    /// The state after the last entry up to an index, or the oldest known state if the index is earlier than that.
    pub(crate) fn revision_at(&self, index: u64) -> &Revision {
        let count = self.entries.partition_point(|entry| entry.index <= index);
        if count == 0 {
            return &self.oldest;
        }
        &self.entries[count - 1].revision
    }

    /// The entries after an index, or `None` if the history does not reach back to it.
    pub(crate) fn entries_after(&self, index: u64) -> Option<Vec<&HistoryEntry>> {
        if !(self.oldest.index..=self.index).contains(&index) {
            return None;
        }
        let start = self.entries.partition_point(|entry| entry.index <= index);
        Some(self.entries.range(start..).map(Arc::as_ref).collect())
    }

    /// Limits the history to the changes since the end of another history. If the log does not reach back that far, the
    /// history gets a single entry with all differences.
    pub(crate) fn limit_to_changes_since(&mut self, before: &Self) {
        // A dump without a log index has the index 0. Otherwise, equal trees show that this log continues the other.
        let continues_before = before.index > 0 && equal(&self.revision_at(before.index).tree, &before.tree);
        if continues_before {
            while self.entries.front().is_some_and(|entry| entry.index <= before.index) {
                self.drop_first();
            }
            return;
        }

        // Pretend that one entry, without a known author, has led from the other state to the latest one.
        let latest = Revision {
            client_id: None,
            ..self.revision_at(self.index).clone()
        };
        let index = latest.index.saturating_sub(1);
        *self = Self::new(Revision {
            index,
            ..before.revision_at(before.index).clone()
        });
        self.append(&latest);
    }

    fn drop_first(&mut self) {
        if let Some(first) = self.entries.pop_front() {
            self.oldest = first.revision.clone();
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value as Json, json};

    use super::*;

    fn revision(index: u64, version: u64) -> Revision {
        Revision {
            index,
            tree: json!({ "Version": version }).into(),
            ..Revision::default()
        }
    }

    /// A log that sets `Version` to 1, 2, … up to `last`.
    fn history(last: u64) -> TreeHistory {
        let mut history = TreeHistory::starting_with(&revision(1, 1));
        (2..=last).for_each(|index| history.append(&revision(index, index)));
        history
    }

    fn changes(history: &TreeHistory) -> Json {
        let changes = history.entries.iter().flat_map(|entry| &entry.changes);
        changes.map(|change| json!([change.before, change.after])).collect()
    }

    #[test]
    fn the_history_has_the_effect_of_each_log_entry() {
        assert_eq!(changes(&history(3)), json!([[null, 1], [1, 2], [2, 3]]));
    }

    #[test]
    fn an_entry_without_effect_has_the_state_of_the_previous_one() {
        let mut history = history(2);
        history.append(&revision(3, 2));
        history.append(&revision(4, 4));

        let indexes = [0, 2, 3, 4, 99].map(|index| history.revision_at(index).index);
        assert_eq!(indexes, [0, 2, 2, 4, 4]);
    }

    #[test]
    fn the_history_since_a_dump_of_the_same_agency_has_the_later_entries() {
        let mut later = history(4);
        later.limit_to_changes_since(&history(2));
        assert_eq!(changes(&later), json!([[2, 3], [3, 4]]));
        assert_eq!(later.revision_at(0).index, 2);
    }

    #[test]
    fn dumps_of_different_agencies_have_one_difference() {
        let mut later = history(4);
        later.limit_to_changes_since(&TreeHistory::new(revision(2, 9)));
        assert_eq!(changes(&later), json!([[9, 4]]));
    }
}
