//! Replays the log.

use std::ops::ControlFlow;
use std::path::Path;

use agencysh_control::RunControl;
use agencysh_model::Gap;
use agencysh_store::recorded::extract_tree;
use agencysh_store::{OperationError, Store, TreeChange, Value, diff_trees};
use serde_json::{Map, Value as Json};

use super::RecordedEntry;
use super::error::{ReplayError, ReplayProblem};
use super::recording::{RecordedLog, read_dump};
use crate::check_room_to_convert;

/// Result of a replay.
#[derive(Clone, Debug)]
pub struct ReplayResult {
    /// The replayed tree.
    pub store: Store,
    /// Log index of the replayed tree.
    pub index: u64,
    /// Number of replayed entries, including failed ones.
    pub entries: usize,
    /// Entries whose operations failed.
    pub failed: Vec<FailedEntry>,
}

/// A log entry whose operations failed; it changes nothing.
///
/// An agency logs only applied transactions, so a complete recording has no such entries.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FailedEntry {
    /// Raft log index.
    pub index: u64,
    /// Error of the operations.
    pub error: OperationError,
}

impl RecordedLog {
    /// Applies the log up to index `at`, by default all of it.
    ///
    /// Starts with the recorded snapshot if the log is incomplete, else with an empty tree.
    ///
    /// # Errors
    /// The log has a gap, needs a snapshot, or does not contain `at`.
    pub fn replay(&self, at: Option<u64>) -> Result<ReplayResult, ReplayError> {
        self.replay_with(at, |store, entry| store.apply_legacy(&entry.operations))
    }

    /// [`replay`](Self::replay) with a function that applies each entry.
    ///
    /// # Errors
    /// As [`replay`](Self::replay).
    pub fn replay_with(
        &self,
        at: Option<u64>,
        mut apply: impl FnMut(&mut Store, &RecordedEntry) -> Result<(), OperationError>,
    ) -> Result<ReplayResult, ReplayError> {
        let (start, tree) = self.start()?;
        let first = start.unwrap_or(0);
        let last = self.entries.last().map_or(0, |entry| entry.index).max(first);
        let end = at.unwrap_or(last);
        if end < first || end > last {
            return Err(self.error(ReplayProblem::OutOfRange { at: end, first, last }));
        }

        let mut replayed = ReplayResult {
            store: tree,
            index: end,
            entries: 0,
            failed: Vec::new(),
        };

        let mut previous = start;
        let is_in_snapshot = |index: u64| start.is_some_and(|start| index <= start);
        let entries = self.entries.iter().skip_while(|entry| is_in_snapshot(entry.index));
        for entry in entries {
            // The entry after `end` is checked, too, because only that one shows that `end` lies in a gap.
            if let Some(after) = previous
                && after < end
                && entry.index - after > 1
            {
                return Err(self.error(ReplayProblem::Gap {
                    after,
                    next: entry.index,
                }));
            }
            if entry.index > end {
                break;
            }
            previous = Some(entry.index);

            replayed.entries += 1;
            if let Err(error) = apply(&mut replayed.store, entry) {
                replayed.failed.push(FailedEntry {
                    index: entry.index,
                    error,
                });
            }
        }

        Ok(replayed)
    }

    /// Index and tree of the snapshot, or an empty tree.
    ///
    /// A complete log is replayed from the empty tree, which has no index, even if there is a snapshot.
    fn start(&self) -> Result<(Option<u64>, Store), ReplayError> {
        let first = self.entries.first().map(|entry| entry.index);
        match (first, &self.snapshot) {
            (Some(0 | 1), _) => Ok((None, Store::default())),
            (_, Some(snapshot)) => Ok((Some(snapshot.index), Store::from_value(snapshot.tree.clone()))),
            (first, None) => Err(self.error(ReplayProblem::NoStart {
                first: first.unwrap_or(0),
            })),
        }
    }

    fn error(&self, problem: ReplayProblem) -> ReplayError {
        ReplayError::new(&self.file, problem)
    }
}

impl ReplayResult {
    /// Changes from the recorded tree to the replayed one. The recorded tree is at [`RecordedLog::index`], or at
    /// [`RecordedLog::lagging_tree_index`].
    ///
    /// # Errors
    /// There is no recorded tree.
    pub fn differences(&self, recording: &RecordedLog) -> Result<Vec<TreeChange>, ReplayError> {
        let recorded = recording
            .tree
            .as_ref()
            .ok_or_else(|| recording.error(ReplayProblem::NoTree))?;
        // An error is impossible, as nothing cancels the comparison.
        let changes = diff_trees(recorded, self.store.root(), &|| ControlFlow::Continue(()));
        Ok(changes.unwrap_or_default())
    }
}

/// Reads the tree of a dump. Replays the log if the recorded tree is missing or comes from a follower. Also accepts a
/// file that contains a tree, or the response to a read of `/`. The gap says that the dump lacks the leader.
///
/// # Errors
/// The file cannot be read, has no tree or too large a one, or `control` has stopped.
pub fn read_tree(file: &Path, control: &RunControl) -> Result<(Map<String, Json>, Option<Gap>), ReplayError> {
    let (state, is_of_leader, gap) = read_dump(file, control, |dump, cancel| {
        Ok((
            dump.state(None, cancel)?,
            dump.is_leader(None),
            dump.leader_gap(cancel)?,
        ))
    })?;
    Ok((find_tree(file, &state, is_of_leader, control)?, gap))
}

/// The committed tree of a recording with a log, or else the bare tree in it. A lack of both gives `NoTree`.
fn find_tree(
    file: &Path,
    recorded: &Value,
    is_of_leader: Option<bool>,
    control: &RunControl,
) -> Result<Map<String, Json>, ReplayError> {
    let tree = match RecordedLog::of_agent(file, recorded, is_of_leader) {
        Ok(recording) => recording.committed_tree()?,
        Err(ReplayError {
            problem: ReplayProblem::NoLog | ReplayProblem::NotADump,
            ..
        }) => extract_tree(recorded).unwrap_or_default(),
        Err(error) => return Err(error),
    };

    check_room_to_convert([&tree], control).map_err(|error| ReplayError::new(file, ReplayProblem::Dump(error)))?;
    match Json::from(tree) {
        Json::Object(tree) => Ok(tree),
        _ => Err(ReplayError::new(file, ReplayProblem::NoTree)),
    }
}

#[cfg(test)]
mod tests {
    use agencysh_store::json;

    use super::*;

    fn tree(text: &str) -> Result<String, &'static str> {
        let recorded = json::parse(text.as_bytes()).unwrap();
        let tree = find_tree(Path::new("file"), &recorded, None, &RunControl::default());
        tree.map(|tree| Json::from(tree).to_string())
            .map_err(|error| error.kind())
    }

    #[test]
    fn a_tree_is_found_in_all_recorded_structures() {
        let expected = Ok(r#"{"arango":{"Plan":{"Version":7}}}"#.to_owned());
        for text in [
            r#"{"arango":{"Plan":{"Version":7}}}"#,
            r#"[{"arango":{"Plan":{"Version":7}}}]"#,
            r#"{"agency":{"arango":{"Plan":{"Version":7}}}}"#,
            r#"{"agency":[{"arango":{"Plan":{"Version":7}}}]}"#,
            r#"{"result":{"commitIndex":3,"firstIndex":0,"readDB":{"arango":{"Plan":{"Version":7}}}}}"#,
            r#"{"index":1,"agency":{"arango":{"Plan":{"Version":7}}},
                "log":[{"_key":"1","request":{"/other":1}}]}"#,
            r#"{"log":[{"_key":"0","request":{}},{"_key":"1","request":{"arango/Plan/Version":7}}]}"#,
        ] {
            assert_eq!(tree(text), expected, "{text}");
        }
    }

    #[test]
    fn any_other_object_is_a_tree_and_nothing_else_is() {
        for text in ["{}", r#"{"a":{"agency":{"b":1}}}"#, r#"{"agency":7}"#, r#"{"x":[1,2]}"#] {
            assert_eq!(tree(text), Ok(text.to_owned()));
        }
        for text in ["7", "[]", "[1]"] {
            assert_eq!(tree(text), Err("replay.no_tree"), "{text}");
        }

        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, "{").unwrap();
        let error = read_tree(file.path(), &RunControl::default()).unwrap_err();
        assert_eq!(error.kind(), "dump.malformed");
    }
}
