//! The tree of a follower.
//!
//! A follower of ArangoDB keeps its log up to date, but not its tree. It reports the current commit index, but serves
//! the tree that it had when it started or last led, which may be empty (agency-protocol.md §8.1).

use std::ops::ControlFlow;

use agencysh_store::{Object, Store, TreeChange, Value, diff_trees};

use super::{RecordedLog, ReplayError};

/// What a log shows about the tree that was recorded with it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TreeAge {
    /// The tree is not behind the commit index.
    Current,
    /// It is the tree at this earlier index.
    Lagging(u64),
    /// It may belong to an index that the log does not have.
    Unknown,
}

impl RecordedLog {
    /// The tree at the commit index. This is the recorded tree, unless that is missing or comes from a follower.
    ///
    /// # Errors
    /// The log is needed, and cannot be replayed.
    pub(crate) fn committed_tree(&self) -> Result<Value, ReplayError> {
        match &self.tree {
            Some(tree) if !self.is_of_follower() => Ok(tree.clone()),
            _ => self.replay_committed(),
        }
    }

    /// Returns whether a follower has recorded this, so that the recorded tree cannot be trusted.
    ///
    /// A bare response does not say who sent it. In that case, a lagging tree is the only sign of a follower.
    pub(crate) fn is_of_follower(&self) -> bool {
        self.is_of_leader == Some(false) || self.lagging_tree_index().is_some()
    }

    /// The index of the recorded tree if it lags behind the commit index, as it does on a follower. Returns `None` for
    /// a leader, and for a tree that the log has never produced.
    pub fn lagging_tree_index(&self) -> Option<u64> {
        match self.tree_age() {
            TreeAge::Lagging(index) => Some(index),
            TreeAge::Current | TreeAge::Unknown => None,
        }
    }

    /// Compares the recorded tree with those that the log produces.
    pub(crate) fn tree_age(&self) -> TreeAge {
        let Some(recorded) = &self.tree else {
            return TreeAge::Unknown;
        };
        if self.is_of_leader == Some(true) {
            return TreeAge::Current;
        }

        let last = self.last_committed_entry();
        let Ok(latest) = self.replay(Some(last)) else {
            return TreeAge::Unknown;
        };
        let reaches_commit = last == self.commit_index();
        if latest.store.root() == recorded {
            return if reaches_commit {
                TreeAge::Current
            } else {
                TreeAge::Unknown
            };
        }
        if recorded.as_object().is_some_and(Object::is_empty) {
            // The empty tree is the state before the first entry.
            return TreeAge::Lagging(0);
        }

        match self.find_tree(recorded) {
            Some(index) => TreeAge::Lagging(index),
            // No agent has ever had this tree, so somebody has edited it.
            None if reaches_commit && self.first_index() == 0 => TreeAge::Current,
            // It may be from a gap, or from before the snapshot: a compaction does not update a follower's tree.
            None => TreeAge::Unknown,
        }
    }

    /// The recorded commit index, or the start of the replay if that is later. Without one, all entries count.
    fn commit_index(&self) -> u64 {
        let last = self.entries.last().map_or(0, |entry| entry.index);
        self.index.unwrap_or(last).max(self.first_index())
    }

    /// The commit index, or the last entry before the first missing one. Even such a log can show that a tree lags.
    fn last_committed_entry(&self) -> u64 {
        let commit_index = self.commit_index();
        let mut index = self.first_index();
        while index < commit_index && self.entry(index + 1).is_some() {
            index += 1;
        }
        index
    }

    /// The tree that the committed entries produce.
    pub(crate) fn replay_committed(&self) -> Result<Value, ReplayError> {
        Ok(self.replay(Some(self.commit_index()))?.store.root().clone())
    }

    /// An index at which the agency had this tree.
    ///
    /// The log is replayed until it produces `tree`. One differing path proves that it has not yet, so the paths from
    /// the last full comparison are kept, and checked first.
    fn find_tree(&self, tree: &Value) -> Option<u64> {
        if let Some(snapshot) = self.snapshot.as_ref().filter(|snapshot| snapshot.tree == *tree) {
            return Some(snapshot.index);
        }

        let wanted = Store::from_value(tree.clone());
        let mut differences: Vec<TreeChange> = Vec::new();
        let mut found = None;
        let replayed = self.replay_with(Some(self.last_committed_entry()), |store, entry| {
            // A replay cannot be ended early, so the remaining entries are skipped.
            if found.is_some() {
                return Ok(());
            }
            store.apply_legacy(&entry.operations)?;

            // Comparing whole trees is slow, so it is done only when all known differences have gone.
            while differences
                .last()
                .is_some_and(|change| store.get(&change.path) == wanted.get(&change.path))
            {
                differences.pop();
            }
            if differences.is_empty() {
                // Nothing cancels the comparison, so it cannot fail.
                differences = diff_trees(tree, store.root(), &|| ControlFlow::Continue(())).unwrap_or_default();
                if differences.is_empty() {
                    found = Some(entry.index);
                }
            }
            Ok(())
        });
        if replayed.is_ok() { found } else { None }
    }
}
