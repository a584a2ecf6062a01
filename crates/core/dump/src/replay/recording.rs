//! Parses recorded logs.
//!
//! The usual input is the response to `GET /_api/agency/state`, which has the entries in `log`, the tree in `agency`
//! and a snapshot in `compaction`. A log is *complete* if it begins at index 0 or 1. Any other log has been compacted,
//! and can be replayed only from the snapshot.

use std::path::{Path, PathBuf};

use agencysh_control::RunControl;
use agencysh_store::recorded::{MAX_WRAPPERS, is_entry};
use agencysh_store::{CancelCheck, Object, Value};

use super::error::{ReplayError, ReplayProblem};
use crate::entry::{RecordedEntry, find_state, has_tree, number, type_name};
use crate::{Dump, DumpError};

/// A recorded Raft log, and the tree at its end.
#[derive(Clone, Debug, Default)]
pub struct RecordedLog {
    /// The file.
    pub file: PathBuf,
    /// Whether the agent was the leader; `None` if that is not known.
    pub is_of_leader: Option<bool>,
    /// The commit index, which at a leader is the index of the recorded tree.
    pub index: Option<u64>,
    /// Raft term at the time of the recording.
    pub term: Option<u64>,
    /// The recorded tree.
    pub tree: Option<Value>,
    /// The recorded snapshot.
    pub snapshot: Option<RecordedSnapshot>,
    /// The log entries, sorted by index.
    pub entries: Vec<RecordedEntry>,
}

/// The tree after one log entry, as stored by log compaction.
#[derive(Clone, Debug, PartialEq)]
pub struct RecordedSnapshot {
    /// Index of the last applied entry.
    pub index: u64,
    /// The tree.
    pub tree: Value,
}

impl RecordedLog {
    /// Reads a dump or a recorded state. If a dump has several agents, it reads `agent`, by default the leader.
    ///
    /// # Errors
    /// The file cannot be read, is not a dump, or has no valid log, or `control` has stopped.
    pub fn read(file: impl AsRef<Path>, agent: Option<&str>, control: &RunControl) -> Result<Self, ReplayError> {
        let file = file.as_ref();
        let (state, is_of_leader) = read_dump(file, control, |dump, cancel| {
            Ok((dump.state(agent, cancel)?, dump.is_leader(agent)))
        })?;
        Self::of_agent(file, &state, is_of_leader)
    }

    /// As [`Self::from_value`], with what is known about the agent's role.
    pub(crate) fn of_agent(
        file: impl Into<PathBuf>,
        state: &Value,
        is_of_leader: Option<bool>,
    ) -> Result<Self, ReplayError> {
        Ok(Self {
            is_of_leader,
            ..Self::from_value(file, state)?
        })
    }

    /// Extracts the log from a recorded state; `file` is for error messages.
    ///
    /// # Errors
    /// There is no valid log.
    pub fn from_value(file: impl Into<PathBuf>, recorded: &Value) -> Result<Self, ReplayError> {
        // Three shapes are accepted: a state, a state as the only element of an array, and a bare array of entries.
        let recording = match (recorded, recorded.as_array().unwrap_or_default()) {
            (Value::Object(object), _) => Self::from_object(object),
            (_, [Value::Object(only)]) if !is_entry(only) => Self::from_object(only),
            (log, [Value::Object(first), ..]) if is_entry(first) => parse_log(log).map(|entries| Self {
                entries,
                ..Self::default()
            }),
            _ => Err(ReplayProblem::NotADump),
        };

        let file = file.into();
        match recording {
            Ok(recording) => Ok(Self { file, ..recording }),
            Err(problem) => Err(ReplayError { file, problem }),
        }
    }

    fn from_object(object: &Object) -> Result<Self, ReplayProblem> {
        match find_state(object, MAX_WRAPPERS) {
            Some(state) => Self::from_state(state),
            // The log is invalid, and parsing it says why.
            None if object.get("log").is_some() => Self::from_state(object),
            None if has_tree(object, MAX_WRAPPERS) => Err(ReplayProblem::NoLog),
            None => Err(ReplayProblem::NotADump),
        }
    }

    /// Parses an object with a log, and optional index, term, tree and snapshot.
    fn from_state(state: &Object) -> Result<Self, ReplayProblem> {
        let index = optional_number(state, "index")?;
        let term = optional_number(state, "term")?;
        let entries = parse_log(state.get("log").unwrap_or(&Value::Null))?;

        // An invalid snapshot is ignored if it is not needed.
        let needs_snapshot = entries.first().is_none_or(|entry| entry.index > 1);
        let snapshot = match parse_snapshot(state) {
            Err(_) if !needs_snapshot => None,
            snapshot => snapshot?,
        };
        if entries.is_empty() && snapshot.is_none() {
            return Err(ReplayProblem::NoLog);
        }

        let tree = state.get("agency").cloned();
        Ok(Self {
            index,
            term,
            tree,
            snapshot,
            entries,
            ..Self::default()
        })
    }

    /// The entry with this index.
    pub fn entry(&self, index: u64) -> Option<&RecordedEntry> {
        let position = self.entries.binary_search_by_key(&index, |entry| entry.index).ok()?;
        self.entries.get(position)
    }

    /// The index at which a replay starts: the snapshot's index, or 0 if the log is complete.
    pub fn first_index(&self) -> u64 {
        let is_complete = self.entries.first().is_some_and(|entry| entry.index <= 1);
        match &self.snapshot {
            Some(snapshot) if !is_complete => snapshot.index,
            _ => 0,
        }
    }
}

/// Opens a dump, and reads from it.
pub(super) fn read_dump<T>(
    file: &Path,
    control: &RunControl,
    read: impl FnOnce(&Dump, CancelCheck<'_>) -> Result<T, DumpError>,
) -> Result<T, ReplayError> {
    let cancel: CancelCheck<'_> = &control.cancel_check();
    let result = Dump::open(file, cancel).and_then(|dump| read(&dump, cancel));
    result.map_err(|error| {
        let problem = match error.or_stop_of(control) {
            DumpError::Unreadable { source, .. } => ReplayProblem::Unreadable(source),
            other => ReplayProblem::Dump(other),
        };
        ReplayError::new(file, problem)
    })
}

/// Parses the log, sorts it by index and removes duplicates.
fn parse_log(log: &Value) -> Result<Vec<RecordedEntry>, ReplayProblem> {
    let Value::Array(elements) = log else {
        return Err(bad_member("log", "an array", log));
    };

    let mut entries = Vec::with_capacity(elements.len());
    for (position, element) in elements.iter().enumerate() {
        let entry = RecordedEntry::from_element(element);
        entries.push(entry.map_err(|reason| ReplayProblem::BadEntry { position, reason })?);
    }

    entries.sort_by_key(|entry| entry.index);
    entries.dedup();
    // Identical entries are gone now, so two with the same index contradict each other.
    match entries.windows(2).find(|pair| pair[0].index == pair[1].index) {
        Some(pair) => Err(ReplayProblem::Conflict { index: pair[0].index }),
        None => Ok(entries),
    }
}

/// Parses the snapshot in `compaction`: an index, and `readDB` with the tree as first element.
fn parse_snapshot(state: &Object) -> Result<Option<RecordedSnapshot>, ReplayProblem> {
    let compaction = match state.get("compaction") {
        None | Some(Value::Null) => return Ok(None),
        Some(Value::Object(compaction)) if compaction.is_empty() => return Ok(None),
        Some(Value::Object(compaction)) => compaction,
        Some(other) => return Err(bad_member("compaction", "an object", other)),
    };

    let key = compaction
        .get("_key")
        .or_else(|| compaction.get("index"))
        .unwrap_or(&Value::Null);
    let index = required_number("compaction._key", key)?;
    let tree = match compaction.get("readDB").unwrap_or(&Value::Null) {
        Value::Array(trees) if !trees.is_empty() => trees[0].clone(),
        tree @ Value::Object(_) => tree.clone(),
        other => return Err(bad_member("compaction.readDB", "an array with a tree", other)),
    };
    Ok(Some(RecordedSnapshot { index, tree }))
}

fn optional_number(state: &Object, member: &'static str) -> Result<Option<u64>, ReplayProblem> {
    state
        .get(member)
        .map(|value| required_number(member, value))
        .transpose()
}

fn required_number(member: &'static str, value: &Value) -> Result<u64, ReplayProblem> {
    number(value).ok_or_else(|| bad_member(member, "a non-negative integer", value))
}

fn bad_member(member: &'static str, expected: &'static str, found: &Value) -> ReplayProblem {
    ReplayProblem::BadMember {
        member,
        expected,
        found: type_name(found),
    }
}
