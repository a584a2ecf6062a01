//! Parses recorded logs.

use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use agencysh_agency::{CancelCheck, Object, Value, json, segments, timestamp};

use super::error::{ReplayError, ReplayProblem};
use crate::dump::{Dump, DumpError};

/// A recorded Raft log, and the tree at its end.
#[derive(Clone, Debug, Default)]
pub struct RecordedLog {
    /// The file.
    pub file: PathBuf,
    /// Log index of the recorded tree.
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
    /// Reads a dump or a recorded state; of dumps with several agents that of `agent`, by default the leader.
    ///
    /// # Errors
    /// The file cannot be read, is not a dump, or has no valid log.
    pub fn read(file: impl AsRef<Path>, agent: Option<&str>) -> Result<Self, ReplayError> {
        let file = file.as_ref();
        Self::from_value(file, &read_state(file, agent)?)
    }

    /// Extracts the log from a recorded state; `file` is for error messages.
    ///
    /// # Errors
    /// There is no valid log.
    pub fn from_value(file: impl Into<PathBuf>, recorded: &Value) -> Result<Self, ReplayError> {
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
            // the log is invalid
            None if object.get("log").is_some() => Self::from_state(object),
            None if has_tree(object, MAX_WRAPPERS) => Err(ReplayProblem::NoLog),
            None => Err(ReplayProblem::NotADump),
        }
    }

    /// Parses an object with a log, and optional index, term, tree and snapshot.
    fn from_state(state: &Object) -> Result<Self, ReplayProblem> {
        let number_of = |member| state.get(member).map(|value| required_number(member, value));
        let (index, term) = (number_of("index").transpose()?, number_of("term").transpose()?);
        let entries = parse_log(state.get("log").unwrap_or(&Value::Null))?;
        let needs_snapshot = entries.first().is_none_or(|entry| entry.index > 1);
        // an invalid snapshot is ignored if it is not needed
        let snapshot = parse_snapshot(state).or_else(|problem| if needs_snapshot { Err(problem) } else { Ok(None) })?;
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
        self.entries
            .get(self.entries.binary_search_by_key(&index, |entry| entry.index).ok()?)
    }

    /// The index at which a replay starts: that of the snapshot, or 0 if the log is complete.
    pub fn first_index(&self) -> u64 {
        let is_complete = self.entries.first().is_some_and(|entry| entry.index <= 1);
        self.snapshot
            .as_ref()
            .filter(|_| !is_complete)
            .map_or(0, |snapshot| snapshot.index)
    }

    /// Index of the last entry up to a time in milliseconds since 1970; the index before the log if there is none.
    ///
    /// # Errors
    /// The entries have no timestamps.
    pub fn index_at_time(&self, millis: i64) -> Result<u64, ReplayError> {
        if self.entries.iter().all(|entry| entry.millis.is_none()) {
            return Err(ReplayError::new(&self.file, ReplayProblem::NoTimestamps));
        }

        let later = self
            .entries
            .iter()
            .find(|entry| entry.millis.is_some_and(|at| at > millis));
        Ok(match later {
            Some(entry) => entry.index.saturating_sub(1),
            None => self.entries.last().map_or(0, |entry| entry.index),
        })
    }
}

/// The recorded state of an agent, or only its tree.
pub(super) fn read_state(file: &Path, agent: Option<&str>) -> Result<Value, ReplayError> {
    let never: CancelCheck<'_> = &|| ControlFlow::Continue(());
    let state = Dump::open(file, never).and_then(|dump| dump.state(agent, never));
    state.map_err(|error| {
        let problem = match error {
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

/// Maximum number of wrappers such as `{"result": …}`.
pub(crate) const MAX_WRAPPERS: usize = 3;

/// The object with the log. Skips the tree, which may have a key `log`, too.
pub(crate) fn find_state(object: &Object, wrappers: usize) -> Option<&Object> {
    if object.get("log").is_some_and(|log| log.as_array().is_some()) {
        return Some(object);
    }
    members(object, wrappers)
        .filter(|(name, _)| *name != "agency")
        .find_map(|(_, inner)| find_state(inner, wrappers - 1))
}

fn has_tree(object: &Object, wrappers: usize) -> bool {
    ["agency", "readDB", "arango"]
        .iter()
        .any(|name| object.get(name).is_some())
        || members(object, wrappers).any(|(_, inner)| has_tree(inner, wrappers - 1))
}

fn members(object: &Object, wrappers: usize) -> impl Iterator<Item = (&str, &Object)> {
    let members = object
        .iter()
        .filter_map(|(name, value)| Some((&**name, value.as_object()?)));
    members.take(if wrappers == 0 { 0 } else { usize::MAX })
}

pub(crate) fn is_entry(object: &Object) -> bool {
    let has = |name| object.get(name).is_some();
    (has("_key") || has("index")) && (has("request") || has("query"))
}

/// JSON type of a value, with article.
pub(super) fn type_name(value: &Value) -> &'static str {
    match value {
        Value::Null => "null",
        Value::Bool(_) => "a bool",
        Value::Int(_) | Value::UInt(_) | Value::Double(_) => "a number",
        Value::String(_) => "a string",
        Value::Array(_) => "an array",
        Value::Object(_) => "an object",
    }
}

/// A recorded Raft log entry.
#[derive(Clone, Debug, PartialEq)]
pub struct RecordedEntry {
    /// Raft log index.
    pub index: u64,
    /// Raft term.
    pub term: Option<u64>,
    /// Time of the entry, in milliseconds since 1970.
    pub millis: Option<i64>,
    /// Client id; `None` if empty.
    pub client_id: Option<Arc<str>>,
    /// The operations as submitted.
    pub operations: Object,
}

/// Maximum depth of the replayed tree, which protects the stack: agents limit the depth of values, but not of paths.
const MAX_DEPTH: usize = 500;

impl RecordedEntry {
    /// The time of the entry; the first one of a log has none.
    pub fn time(&self) -> Option<SystemTime> {
        let millis = u64::try_from(self.millis?).ok().filter(|millis| *millis > 0)?;
        SystemTime::UNIX_EPOCH.checked_add(Duration::from_millis(millis))
    }

    /// Parses a log entry with the attribute names of ArangoDB 3.6 and later, or of earlier versions.
    pub(crate) fn from_element(element: &Value) -> Result<Self, String> {
        let Value::Object(members) = element else {
            return Err(format!("it must be an object, but is {}", type_name(element)));
        };
        let either = |name, older| members.get(name).or_else(|| members.get(older));
        let key = either("_key", "index").ok_or("it has neither `_key` nor `index`")?;
        let index = number(key).ok_or_else(|| {
            format!(
                "its index must be a non-negative integer, but is {}",
                json::to_string(key)
            )
        })?;
        let operations = match either("request", "query").ok_or("it has neither `request` nor `query`")? {
            Value::Object(operations) => operations.clone(),
            other => {
                let found = type_name(other);
                return Err(format!("its operations must be an object, but are {found}"));
            }
        };
        if operations.iter().any(|(path, value)| is_too_deep(value, levels(path))) {
            return Err(format!("its values have more than {MAX_DEPTH} levels"));
        }
        let id = members.get("clientId").and_then(|id| match id {
            Value::String(id) if !id.is_empty() => Some(Arc::clone(id)),
            _ => None,
        });
        let term = members.get("term").and_then(number);
        Ok(Self {
            index,
            term,
            millis: millis(members),
            client_id: id,
            operations,
        })
    }
}

/// The time of an entry, from `epoch_millis` or `timestamp`.
fn millis(members: &Object) -> Option<i64> {
    match members.get("epoch_millis") {
        Some(Value::Int(millis)) if *millis != 0 => Some(*millis),
        _ => timestamp::parse_millis(members.get("timestamp")?.as_str()?),
    }
}

/// A non-negative integer, or a string with one.
pub(super) fn number(value: &Value) -> Option<u64> {
    match value {
        Value::Int(int) => u64::try_from(*int).ok(),
        Value::UInt(uint) => Some(*uint),
        Value::String(digits) if digits.bytes().all(|byte| byte.is_ascii_digit()) => digits.parse().ok(),
        _ => None,
    }
}

fn levels(path: &str) -> usize {
    segments(path).count()
}

/// Returns whether a value at this depth exceeds the limit; slashes in its keys are paths.
fn is_too_deep(value: &Value, depth: usize) -> bool {
    depth > MAX_DEPTH
        || value.as_object().is_some_and(|children| {
            children
                .iter()
                .any(|(key, child)| is_too_deep(child, depth + levels(key).max(1)))
        })
}
