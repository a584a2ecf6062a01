//! The data of the page.

use std::collections::VecDeque;
use std::ops::ControlFlow;
use std::path::Path;
use std::sync::Arc;

use agencysh_agency::{Store, Value, equal};
use agencysh_client::dump::{Dump, DumpError, TreeChange, diff_trees};
use agencysh_client::replay::{RecordedEntry, RecordedLog, ReplayError};
use agencysh_client::{AgencyClient, ClientError};
use serde::Serialize;

/// Maximum number of log entries in the history; older ones are dropped.
const MAX_ENTRIES: usize = 20_000;

/// An agency that cannot be shown.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ModelError {
    /// The dump cannot be read.
    #[error(transparent)]
    Dump(#[from] DumpError),
    /// The agency does not return its state.
    #[error(transparent)]
    Client(#[from] ClientError),
    /// The agency returned an invalid state.
    #[error(transparent)]
    State(#[from] ReplayError),
}

/// An agency with its history.
#[derive(Debug, Clone, Serialize)]
pub struct Model {
    /// Name of the dump, or endpoint of the agency.
    pub source: String,
    /// True for a running agency.
    pub live: bool,
    /// Log index of the tree.
    pub index: u64,
    /// The latest tree.
    pub tree: Value,
    /// Log entries that changed something, sorted by index.
    pub entries: VecDeque<Arc<Change>>,
    /// Reason why a log could not be replayed.
    pub history_error: Option<String>,
    /// Results that change without a new log entry.
    #[serde(flatten)]
    pub health: HealthReport,
}

/// The effect of a log entry.
#[derive(Debug, Serialize)]
pub struct Change {
    /// Raft log index.
    pub index: u64,
    /// Time of the entry, in milliseconds since 1970.
    pub time: Option<i64>,
    /// Client id; empty for the agency itself, `None` if unknown.
    pub client: Option<Arc<str>>,
    /// The changed paths.
    pub changes: Vec<TreeChange>,
}

/// Results of `doctor`, and the state of the agents.
#[derive(Debug, Clone, Default, PartialEq, Serialize)]
pub struct HealthReport {
    /// Time of the tree, in milliseconds since 1970.
    pub time: Option<i64>,
    /// Leader and agents, as returned by the script function `agency.health`.
    pub agency: Option<serde_json::Value>,
    /// Findings of `doctor`; `None` until they are known.
    pub findings: Option<serde_json::Value>,
    /// Reason why there are no findings.
    pub findings_error: Option<String>,
    /// Reason why a running agency sends no changes.
    pub problem: Option<String>,
}

impl Model {
    /// Reads a dump in any format, or a recorded response of an agent.
    ///
    /// # Errors
    /// [`ModelError::Dump`].
    pub fn read_dump(path: &Path) -> Result<Self, ModelError> {
        let dump = Dump::open(path, &never_cancel)?;
        let source = path.file_name().unwrap_or(path.as_os_str()).to_string_lossy().into_owned();
        if dump.log(None, &never_cancel).is_err() {
            return Ok(Self::of_tree(source, dump.tree(None, &never_cancel)?));
        }
        let replayed =
            RecordedLog::read(path, None).and_then(|log| Self::of_recording(source.clone(), &log));
        replayed.or_else(|error| {
            let tree = dump.tree(None, &never_cancel)?;
            Ok(Self { history_error: Some(error.to_string()), ..Self::of_tree(source, tree) })
        })
    }

    /// Reads state and log of a running agency.
    ///
    /// # Errors
    /// [`ModelError::Client`], [`ModelError::State`].
    pub fn of_agency(client: &AgencyClient) -> Result<Self, ModelError> {
        let source = client.endpoints().join(", ");
        let recording = RecordedLog::from_value(&source, &client.state(None)?.into())?;
        Ok(Self { live: true, ..Self::of_recording(source, &recording)? })
    }

    fn of_tree(source: String, tree: Value) -> Self {
        Self {
            source,
            live: false,
            index: 0,
            tree,
            entries: VecDeque::new(),
            history_error: None,
            health: HealthReport::default(),
        }
    }

    fn of_recording(source: String, recording: &RecordedLog) -> Result<Self, ReplayError> {
        let mut entries = VecDeque::new();
        let replayed = recording.replay_with(None, |store, entry| {
            let before = store.root().clone();
            store.apply_legacy(&entry.operations)?;
            push(&mut entries, Change::of_recorded(entry, &before, store.root()));
            Ok(())
        })?;
        let replayed_tree = replayed.store.root().clone();
        let mut model =
            Self { index: replayed.index, entries, ..Self::of_tree(source, replayed_tree) };
        // the tree may have been recorded later than the log
        if let Some(recorded) = &recording.tree {
            model.append(model.index + 1, None, recorded.clone());
        }
        model.health.time = recording.entries.last().and_then(|entry| entry.millis);
        Ok(model)
    }

    /// Limits the history to the changes since another dump. If the log does not reach back that far, it has one entry
    /// with all differences.
    pub fn since(self, before: &Self) -> Self {
        let source = format!("{} → {}", before.source, self.source);
        let is_recorded = self.tree_at(before.index).is_some_and(|tree| equal(&tree, &before.tree));
        if is_recorded {
            let entries = self.entries.into_iter().filter(|entry| entry.index > before.index);
            return Self { source, entries: entries.collect(), ..self };
        }
        let changes = changes(&before.tree, &self.tree);
        let index = self.index.max(1);
        let entry = Change { index, time: self.health.time, client: None, changes };
        Self { source, entries: [Arc::new(entry)].into(), ..self }
    }

    /// The tree after a log entry, if the history reaches back that far.
    fn tree_at(&self, index: u64) -> Option<Value> {
        if index == 0 || self.entries.front()?.index > index + 1 {
            return None;
        }
        let mut store = Store::from_value(self.tree.clone());
        for entry in self.entries.iter().rev().take_while(|entry| entry.index > index) {
            store.apply(&entry.changes.iter().map(reverse).collect()).ok()?;
        }
        Some(store.root().clone())
    }

    /// Replaces the tree and adds the difference to the history.
    pub(crate) fn append(&mut self, index: u64, time: Option<i64>, tree: Value) {
        let changes = changes(&self.tree, &tree);
        if !changes.is_empty() {
            self.index = index;
            push(&mut self.entries, Change { index, time, client: None, changes });
        }
        self.tree = tree;
    }
}

impl HealthReport {
    /// Replaces the results; [`problem`](Self::problem) is left, and the time and the agents if they are unknown now.
    pub fn update(&mut self, found: Self) {
        let problem = self.problem.take();
        let (time, agency) = (found.time.or(self.time), found.agency.or(self.agency.take()));
        *self = Self { time, agency, problem, ..found };
    }
}

impl Change {
    fn of_recorded(entry: &RecordedEntry, before: &Value, after: &Value) -> Self {
        let client = Some(entry.client_id.clone().unwrap_or_default());
        Self { index: entry.index, time: entry.millis, client, changes: changes(before, after) }
    }
}

/// The operation that reverses a change, with its path.
fn reverse(change: &TreeChange) -> (Arc<str>, Value) {
    let operation = match &change.before {
        Some(value) => vec![("op", Value::from("set")), ("new", value.clone())],
        None => vec![("op", Value::from("delete"))],
    };
    let operation = operation.into_iter().map(|(key, value)| (Arc::from(key), value));
    (Arc::from(change.path.as_str()), Value::Object(operation.collect()))
}

fn push(entries: &mut VecDeque<Arc<Change>>, entry: Change) {
    if entry.changes.is_empty() {
        return;
    }
    if entries.len() == MAX_ENTRIES {
        entries.pop_front();
    }
    entries.push_back(Arc::new(entry));
}

fn changes(before: &Value, after: &Value) -> Vec<TreeChange> {
    // an error is impossible, as nothing cancels the comparison
    diff_trees(before, after, &never_cancel).unwrap_or_default()
}

fn never_cancel() -> ControlFlow<()> {
    ControlFlow::Continue(())
}

#[cfg(test)]
mod tests {
    use serde_json::{Value as Json, json};

    use super::*;

    /// A dump whose log sets `Plan/Version` to 1, 2, … up to `last`.
    fn dump(last: u64) -> Model {
        let entry =
            |version| json!({ "_key": version, "request": { "/arango/Plan/Version": version } });
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("dump.json");
        let log: Json = (1..=last).map(entry).collect();
        std::fs::write(&path, json!({ "log": log }).to_string()).unwrap();
        Model::read_dump(&path).unwrap()
    }

    fn changes(model: &Model) -> Json {
        let changes = model.entries.iter().flat_map(|entry| &entry.changes);
        changes.map(|change| json!([change.before, change.after])).collect()
    }

    #[test]
    fn the_history_has_the_effect_of_each_log_entry() {
        let model = dump(3);
        assert_eq!(model.index, 3);
        assert_eq!(changes(&model), json!([[null, { "Plan": { "Version": 1 } }], [1, 2], [2, 3]]));
    }

    #[test]
    fn the_history_since_a_dump_of_the_same_agency_has_the_later_entries() {
        assert_eq!(changes(&dump(4).since(&dump(2))), json!([[2, 3], [3, 4]]));
    }

    #[test]
    fn dumps_of_different_agencies_have_one_difference() {
        let mut other = dump(2);
        other.tree = Value::from(json!({ "arango": { "Plan": { "Version": 9 } } }));
        assert_eq!(changes(&dump(4).since(&other)), json!([[9, 4]]));
    }
}
