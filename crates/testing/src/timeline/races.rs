//! Finds lost updates: a task has read a value, somebody has changed it, and the task has written over that change.
//!
//! A response to a read has no log index. So the value that was read is compared with the one that the write found.
//! The result is only a hint, and is left out wherever the task may have learnt of the change.

use std::collections::{BTreeSet, HashMap};

use agencysh_client::http::{RequestOutcome, RequestRecord};
use agencysh_client::is_type_check;
use agencysh_control::Task;
use agencysh_logging::secrets::mask;
use agencysh_model::Revision;
use agencysh_natives::activity::{NotableRequest, RecordedStep};
use agencysh_runtime::link::ScriptLine;
use agencysh_runtime::script::ScriptError;
use agencysh_runtime::source::Sources;
use agencysh_store::{Object, Value, overlap, segments};

use super::SourceLine;
use super::collect::original_line;
use super::names::ServerNames;
use super::transactions::{TERM_PATH, author, node};
use super::values::contrasted;
use crate::kinds;

/// Later races mostly follow from the first.
const MAX_HINTS: usize = 3;

/// A request of a task.
#[derive(Clone)]
struct Origin {
    step: usize,
    task: Task,
    /// The statement that has sent it.
    statement: Option<ScriptLine>,
    line: Option<SourceLine>,
}

/// A read of the agency.
struct TaskRead {
    origin: Origin,
    content: ReadContent,
}

/// What a read has shown.
enum ReadContent {
    /// Its paths, and the tree with their values.
    Values(Vec<String>, Value),
    /// Entries of the log, with which a wait follows the values that it has read.
    Entries,
    /// The response was not recorded.
    Unknown,
}

/// The value of a key as a task has last seen it.
struct SeenValue<'a> {
    read: &'a Origin,
    key: &'a str,
    value: Option<&'a Value>,
}

/// A transaction that the agency has applied.
struct TaskWrite {
    origin: Origin,
    operations: Object,
    /// Whether the script has given it a precondition.
    is_guarded: bool,
    /// Its position among the revisions.
    position: usize,
}

/// Compares the requests of a test's tasks with the log.
pub(super) struct RaceFinder<'a> {
    revisions: &'a [Revision],
    names: &'a ServerNames,
    sources: &'a Sources,
    /// Each in the order of the steps.
    reads: Vec<TaskRead>,
    writes: Vec<TaskWrite>,
}

impl<'a> RaceFinder<'a> {
    /// `reads` and `requests` are those of the recording, each in the order of their steps.
    pub(super) fn new(
        reads: &[RecordedStep<RequestRecord>],
        requests: &[RecordedStep<NotableRequest>],
        revisions: &'a [Revision],
        names: &'a ServerNames,
        sources: &'a Sources,
    ) -> Self {
        let mut finder = Self {
            revisions,
            names,
            sources,
            reads: Vec::new(),
            writes: Vec::new(),
        };
        for step in reads {
            if let Some(origin) = finder.origin(step, &step.what) {
                finder.add_reads(&origin, &step.what);
            }
        }

        let with_ids = revisions.iter().enumerate();
        let with_ids = with_ids.filter_map(|(position, revision)| Some((revision.client_id.as_deref()?, position)));
        let positions: HashMap<&str, usize> = with_ids.collect();
        for step in requests {
            if let Some(origin) = finder.origin(step, &step.what.record) {
                finder.add_writes(&origin, &step.what.record, &positions);
            }
        }
        finder
    }

    /// Returns `None` unless a task has sent the request to the agency whose log we have.
    fn origin<T>(&self, step: &RecordedStep<T>, record: &RequestRecord) -> Option<Origin> {
        let task = step.task.clone()?;
        if !self.names.is_in_main_cluster(&record.server) {
            return None;
        }
        Some(Origin {
            step: step.number,
            task,
            statement: step.line.clone(),
            line: step.line.as_ref().and_then(|line| original_line(self.sources, line)),
        })
    }

    fn add_reads(&mut self, origin: &Origin, record: &RequestRecord) {
        let items = items_of(record);
        if items.is_empty() {
            let origin = origin.clone();
            let content = if record.path.ends_with("/poll") {
                ReadContent::Entries
            } else {
                ReadContent::Unknown
            };
            self.reads.push(TaskRead { origin, content });
        }

        for (item, result) in items {
            let paths = item.as_array().into_iter().flatten();
            let paths: Option<Vec<String>> = paths.map(|path| Some(path.as_str()?.to_owned())).collect();
            if let Some(paths) = paths {
                self.reads.push(TaskRead {
                    origin: origin.clone(),
                    content: result.map_or(ReadContent::Unknown, |tree| ReadContent::Values(paths, tree.into())),
                });
            }
        }
    }

    /// `positions` has the revisions by client id, which identifies a write whose response was lost.
    fn add_writes(&mut self, origin: &Origin, record: &RequestRecord, positions: &HashMap<&str, usize>) {
        let may_have_applied =
            !record.outcome.has_response() || matches!(record.outcome, RequestOutcome::Response { status: 503, .. });
        for (item, result) in items_of(record) {
            let position = match result.and_then(|index| index.as_u64()) {
                Some(index) => self.revisions.binary_search_by_key(&index, |known| known.index).ok(),
                None if may_have_applied => item[2].as_str().and_then(|id| positions.get(id).copied()),
                None => None,
            };
            let mut preconditions = item[1].as_object().into_iter().flatten();
            let is_guarded = preconditions.any(|(path, condition)| path != TERM_PATH && !is_type_check(condition));

            // The first revision is from before the test.
            if let Some(position @ 1..) = position
                && let Some(operations) = Value::from(item[0].clone()).as_object()
            {
                self.writes.push(TaskWrite {
                    origin: origin.clone(),
                    operations: operations.clone(),
                    is_guarded,
                    position,
                });
            }
        }
    }

    /// Describes the first races. `failure` is the error of the test.
    pub(super) fn hints(&self, failure: Option<&ScriptError>) -> Vec<String> {
        // Operators such as `push` keep the changes of others, and are to blame only if they have broken an invariant.
        let violation = failure.filter(|error| error.kind == kinds::ASSERT_ALWAYS);
        let violated_key = violation.and_then(|error| error.context.get("key")?.as_str());

        let mut writes = Vec::from_iter(self.writes.iter().filter(|write| !write.is_guarded));
        writes.sort_by_key(|write| write.position);
        let mut lines = BTreeSet::new();
        let mut hints = Vec::new();
        for write in writes {
            let line = write.origin.line.as_ref().map(ToString::to_string);
            if hints.len() == MAX_HINTS || lines.contains(&line) {
                continue;
            }

            let hint = write.operations.iter().find_map(|(path, operation)| {
                let verb = match operation.get("op").and_then(Value::as_str) {
                    None | Some("set" | "delete") => "overwrote that",
                    Some(_) if violated_key.is_some_and(|key| overlap(key, path)) => "added its own change",
                    Some(_) => return None,
                };
                let mut seen = self.seen_values(write, path).into_iter();
                seen.find_map(|seen| self.describe_race(write, seen, verb))
            });
            if let Some(hint) = hint {
                lines.insert(line);
                hints.push(mask(&hint));
            }
        }
        hints
    }

    /// Returns the hint if a value was outdated by the time of a write.
    fn describe_race(&self, write: &TaskWrite, seen: SeenValue<'_>, verb: &str) -> Option<String> {
        let task = &write.origin.task;
        let SeenValue { read, key, value: seen } = seen;
        let found = node(&self.revisions[write.position - 1], key);
        if found == seen {
            return None;
        }

        let earlier = &self.revisions[..write.position];
        let changed = earlier.iter().rposition(|revision| node(revision, key) != found)? + 1;
        let is_complete = self.revisions[changed - 1].index + (write.position - changed + 1) as u64
            == self.revisions[write.position].index;
        let is_own = |other: &TaskWrite| {
            is_sequential(&other.origin.task, task)
                && (other.position == changed || other.origin.step > read.step)
                && other.position < write.position
                && other.operations.keys().any(|written| overlap(written, key))
        };
        if !is_complete || self.writes.iter().any(is_own) {
            return None;
        }

        let rival = self.writes.iter().find(|other| other.position == changed);
        let rival_name = match rival {
            Some(rival) => rival.origin.task.to_string(),
            None => self.names.in_text(&author(&self.revisions[changed])),
        };
        let [old, new] = contrasted(key, [seen, found], self.names);
        let old = if seen.is_some() { old } else { "()".to_owned() };
        let change = if found.is_some() {
            format!("changed it to {new}")
        } else {
            "removed it".to_owned()
        };

        let key = self.names.in_text(key.strip_prefix("/arango/").unwrap_or(key));
        let reader = &read.task;
        let read_at = place(Some(read), None);
        let changed_at = place(rival.map(|rival| &rival.origin), Some(read));
        let written_at = place(Some(&write.origin), Some(read));
        Some(format!(
            "{reader} read {key} = {old}{read_at}; {rival_name} {change}{changed_at}; \
             {task} {verb} without a precondition{written_at}. Use agency::update."
        ))
    }

    /// Returns what the task of a write has last seen at `path`, and of the keys below it. The latest is first.
    fn seen_values<'s>(&'s self, write: &TaskWrite, path: &'s str) -> Vec<SeenValue<'s>> {
        let earlier = self.reads.partition_point(|read| read.origin.step < write.origin.step);
        let reads = self.reads[..earlier].iter().rev();

        let mut seen: Vec<SeenValue<'s>> = Vec::new();
        let mut following = Vec::new();
        for TaskRead { origin, content } in reads.filter(|read| is_sequential(&read.origin.task, &write.origin.task)) {
            let (paths, tree) = match content {
                ReadContent::Values(paths, tree) => (paths, tree),
                ReadContent::Entries => {
                    following.push(&origin.statement);
                    continue;
                }
                ReadContent::Unknown => break,
            };

            for read_path in paths.iter().filter(|read_path| overlap(read_path, path)) {
                if following.contains(&&origin.statement) {
                    return seen;
                }
                let is_below = segments(read_path).count() > segments(path).count();
                let key = if is_below { read_path } else { path };
                if !seen.iter().any(|later| overlap(later.key, key)) {
                    let value = segments(key).try_fold(tree, |node, name| node.get(name));
                    seen.push(SeenValue {
                        read: origin,
                        key,
                        value,
                    });
                }
                if !is_below {
                    return seen;
                }
            }
        }
        seen
    }
}

/// Returns whether two tasks never run at the same time, because one of them has started the other, or is the other.
fn is_sequential(first: &Task, second: &Task) -> bool {
    first.is_within(second) || second.is_within(first)
}

/// The transactions in a request, each with its result if there is one.
fn items_of(record: &RequestRecord) -> Vec<(serde_json::Value, Option<serde_json::Value>)> {
    let Some(bodies) = &record.bodies else {
        return Vec::new();
    };
    let response = bodies.response().unwrap_or_default();
    let results = response.get("results").unwrap_or(&response);

    let request = bodies.request().unwrap_or_default();
    let items = request.as_array().into_iter().flatten().enumerate();
    items
        .map(|(index, item)| (item.clone(), results.get(index).cloned()))
        .collect()
}

/// Such as ` (race.rhai:4)`, or ` (:4)` in the file of the `first` request.
fn place(origin: Option<&Origin>, first: Option<&Origin>) -> String {
    let Some(line) = origin.and_then(|origin| origin.line.as_ref()) else {
        return String::new();
    };
    match first.and_then(|first| first.line.as_ref()) {
        Some(first) if first.file == line.file => format!(" (:{})", line.number),
        _ => format!(" ({line})"),
    }
}
