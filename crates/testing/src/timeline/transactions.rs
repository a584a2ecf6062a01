//! Explains a test's transactions with the agency's log: what each one has changed, or why it was refused.
//!
//! The response to a write does not say which precondition has failed, and asking at once would change the course of a
//! simulation. So the preconditions are evaluated after the test, on the revisions that the request may have seen.
//!
//! A *rival write* is a log entry that has made such a precondition fail and cannot be traced to a line of the test.
//! An *index* is always a log index, and a *position* refers to the slice of transactions or of revisions.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime};

use agencysh_client::http::RecordedBodies;
use agencysh_control::Task;
use agencysh_logging::secrets::mask;
use agencysh_model::Revision;
use agencysh_store::{Object, Store, TreeChange, Value, overlap, segments};

use super::names::ServerNames;
use super::values::{NO_VALUE, changes_text, contrasted, differences, listed, value_text};
use super::{EntryKind, SourceLine};

/// The agency client adds a precondition on this key to every write.
pub(super) const TERM_PATH: &str = "/.agency/term";

/// The log rounds its times down to this unit.
const LOG_TIME_UNIT: Duration = Duration::from_millis(1);

/// A transaction of the test that the agency has applied or refused.
pub(super) struct OwnTransaction {
    /// The number of the step that has sent it.
    pub(super) step: usize,
    pub(super) line: Option<SourceLine>,
    pub(super) task: Option<Task>,
    /// The start and the end of its request; `None` if that went to an agency whose log we do not have.
    pub(super) period: Option<(SystemTime, SystemTime)>,
    pub(super) content: DecidedTransaction,
}

impl OwnTransaction {
    /// Returns the log index of the transaction, if it was applied by the agency whose log the timeline is based on.
    fn logged_index(&self) -> Option<u64> {
        let has_log = self.period.is_some();
        if has_log { self.content.index } else { None }
    }
}

/// A transaction with the agency's response to it.
pub(super) struct DecidedTransaction {
    paths: Vec<String>,
    preconditions: Object,
    /// Its log index; `None` if it was refused.
    index: Option<u64>,
}

impl DecidedTransaction {
    /// The writes in a call of `write` or `transact`; `None` if the response has no results.
    pub(super) fn all_in(bodies: &RecordedBodies) -> Option<Vec<Self>> {
        let request = Value::from(bodies.request()?);
        let response = bodies.response()?;
        let results = response.get("results").unwrap_or(&response).as_array()?;

        let writes = request.as_array()?.iter().zip(results).filter_map(|(item, result)| {
            let parts = item.as_array()?;
            Some(Self {
                paths: parts.first()?.as_object()?.keys().map(ToString::to_string).collect(),
                preconditions: parts.get(1).and_then(Value::as_object).cloned().unwrap_or_default(),
                // The agency reports a refusal as the index 0.
                index: result.as_u64().filter(|index| *index > 0),
            })
        });
        Some(writes.collect())
    }
}

/// Describes the transactions of a test, and collects the writes of others that have made them fail.
pub(super) struct TransactionExplainer<'a> {
    /// In the order in which they were sent.
    transactions: &'a [OwnTransaction],
    revisions: &'a [Revision],
    names: &'a ServerNames,
    /// The contested paths, by the position of the rival write in `revisions`.
    rivals: BTreeMap<usize, String>,
}

impl<'a> TransactionExplainer<'a> {
    pub(super) fn new(transactions: &'a [OwnTransaction], revisions: &'a [Revision], names: &'a ServerNames) -> Self {
        Self {
            transactions,
            revisions,
            names,
            rivals: BTreeMap::new(),
        }
    }

    /// The paths that a step has tried to write, and a description of the effect if it has any transactions.
    pub(super) fn explain(&mut self, step: usize) -> (Vec<String>, Option<String>) {
        let all = self.transactions;
        let range = all.partition_point(|own| own.step < step)..all.partition_point(|own| own.step <= step);
        let paths = all[range.clone()].iter().flat_map(|own| &own.content.paths);

        // Refusals come first, so that a long list is not cut off before them.
        let mut positions: Vec<usize> = range.collect();
        positions.sort_by_key(|position| all[*position].content.index.is_some());
        let effect = listed(positions.into_iter().map(|position| self.effect(position)), "; ");
        let effect = if effect.is_empty() { None } else { Some(mask(&effect)) };
        (paths.map(|path| mask(path)).collect(), effect)
    }

    /// The entries for the writes of others that [`Self::explain`] has referred to.
    pub(super) fn rival_writes(&self) -> Vec<(Option<SystemTime>, EntryKind)> {
        let entries = self.rivals.iter().map(|(&position, path)| {
            let revision = &self.revisions[position];
            // `record_origin` only records revisions that have a predecessor.
            let mut changes = differences(&self.revisions[position - 1].tree, &revision.tree);
            // The contested path comes first, so that it survives when the list is cut off.
            changes.sort_by_key(|change| !overlap(&change.path, path));

            let effect = changes_text(&changes, self.names);
            let author = self.names.in_text(&author(revision));
            let text = format!("log entry {} of {author} {effect}", revision.index);
            let key = mask(path);
            let text = mask(&text);
            (revision.time, EntryKind::RivalWrite { key, text })
        });
        entries.collect()
    }

    /// Describes what the transaction at `position` has changed, or why it was refused.
    fn effect(&mut self, position: usize) -> String {
        let own = &self.transactions[position];
        let paths = listed(own.content.paths.iter().map(|path| self.names.in_text(path)), ", ");
        if own.content.index.is_none() {
            return format!("the write to {paths} was refused{}", self.refusal(position));
        }

        match self.logged_changes(own) {
            None => format!("writes {paths}"),
            Some(changes) if changes.is_empty() => format!("writes {paths}{}", super::NO_EFFECT),
            Some(mut changes) => {
                // Most writes also raise a version, which says least about them.
                changes.sort_by_key(|change| change.path.ends_with("/Version"));
                changes_text(&changes, self.names)
            }
        }
    }

    /// The changes that a transaction made to the tree; `None` if the log lacks its entry or the one before it.
    fn logged_changes(&self, transaction: &OwnTransaction) -> Option<Vec<TreeChange>> {
        let index = transaction.logged_index()?;
        let position = self
            .revisions
            .binary_search_by_key(&index, |revision| revision.index)
            .ok()?;
        let before = self.predecessor(position)?;
        Some(differences(&before.tree, &self.revisions[position].tree))
    }

    /// The revision directly before the one at `position`, unless the log has a gap there.
    fn predecessor(&self, position: usize) -> Option<&'a Revision> {
        let before = &self.revisions[position.checked_sub(1)?];
        let is_adjacent = self.revisions[position].index.checked_sub(1) == Some(before.index);
        if is_adjacent { Some(before) } else { None }
    }

    /// The end of the sentence that says that a transaction was refused.
    fn refusal(&mut self, position: usize) -> String {
        let preconditions = &self.transactions[position].content.preconditions;

        // If a value changed while the request was under way, the agency may have seen either one.
        let mut reasons = Vec::new();
        for revision in self.revisions_during(position).unwrap_or_default() {
            let store = Store::from_value(self.revisions[revision].tree.clone());
            let failed = store.check(preconditions).unwrap_or_default();
            let texts = failed
                .iter()
                .map(|path| self.failed_precondition(revision, path, preconditions.get(path)));
            reasons.push(listed(texts, "; "));
        }
        reasons.retain(|reason| !reason.is_empty());
        reasons.dedup();
        if !reasons.is_empty() {
            return format!(", because {}", listed(reasons.into_iter(), "; or "));
        }

        // The log does not show which precondition has failed, so list the candidates.
        let paths: Vec<_> = preconditions
            .keys()
            .map(ToString::to_string)
            .filter(|path| path != TERM_PATH)
            .map(|path| self.names.in_text(&path))
            .collect();
        if paths.is_empty() {
            return String::new();
        }
        format!("; it had preconditions on {}", listed(paths.into_iter(), ", "))
    }

    /// The positions in `revisions` that were current at some time during a transaction's request.
    fn revisions_during(&self, position: usize) -> Option<Vec<usize>> {
        let (start, end) = self.transactions[position].period?;
        let current_at = |time| {
            let mut revisions = self.revisions.iter();
            revisions.rposition(|revision| revision.time.is_some_and(|written| written <= time))
        };
        let last = current_at(end)?;
        let first = current_at(start.checked_sub(LOG_TIME_UNIT)?).unwrap_or_default();

        // The other writes of the same task give exact bounds, even within one millisecond or one request.
        let (earlier, later) = self.transactions.split_at(position);
        let bound = |other: &OwnTransaction| other.logged_index().filter(|_| other.task == later[0].task);
        let previous_write = earlier.iter().rev().find_map(bound);
        let next_write = later.iter().find_map(bound);
        let possible_indexes = previous_write.unwrap_or(0)..next_write.unwrap_or(u64::MAX);
        let candidates =
            (first..=last).filter(|candidate| possible_indexes.contains(&self.revisions[*candidate].index));
        Some(candidates.collect())
    }

    /// Says what a precondition expected, what it found in the revision at `position`, and who had written that.
    fn failed_precondition(&mut self, position: usize, path: &str, condition: Option<&Value>) -> String {
        let mut path = path.to_owned();
        let mut expected = condition.and_then(required_value).cloned();

        // Two large objects would look the same when they are cut off, so only their first difference is shown.
        if let Some(old @ Value::Object(_)) = condition.and_then(required_value)
            && let Some(found @ Value::Object(_)) = node(&self.revisions[position], &path)
            && let Some(difference) = differences(old, found).into_iter().next()
        {
            path.push_str(&difference.path);
            expected = difference.before;
        }

        let found = node(&self.revisions[position], &path);
        let [expected, found] = match condition {
            Some(operators) if required_value(operators).is_none() => {
                [operators_text(&path, operators), value_text(&path, found)]
            }
            _ => contrasted(&path, [expected.as_ref(), found], self.names),
        };
        if path == TERM_PATH {
            return format!("it required term {expected}, but the agency was in term {found}");
        }

        let origin = self.record_origin(position, &path).unwrap_or_default();
        let path = self.names.in_text(&path);
        format!("the precondition on {path} failed: expected {expected}, found {found}{origin}")
    }

    /// Names the last write to `path` up to the revision at `position`, if it was made during the test.
    /// Unless a line of the test has made it, it is recorded as a rival write.
    fn record_origin(&mut self, position: usize, path: &str) -> Option<String> {
        let revisions = self.revisions;
        let value = node(&revisions[position], path);
        let last_different = revisions[..position]
            .iter()
            .rposition(|revision| node(revision, path) != value)?;
        let written = last_different + 1;
        // If the log has a gap there, one of the missing entries may have written the value.
        self.predecessor(written)?;

        let verb = if value.is_some() { "written" } else { "removed" };
        let index = revisions[written].index;
        let own = self.transactions.iter().find(|own| own.logged_index() == Some(index));
        if let Some(OwnTransaction {
            line: Some(line), task, ..
        }) = own
        {
            let task = task.as_ref().map(|task| format!(" by {task}")).unwrap_or_default();
            return Some(format!(" ({verb}{task} at {line})"));
        }
        self.rivals.insert(written, path.to_owned());
        Some(format!(" ({verb} by log entry {index})"))
    }
}

/// The value that a condition compares with, if it is a plain value or has only the operator `old`.
fn required_value(condition: &Value) -> Option<&Value> {
    match condition {
        Value::Object(_) => sole_argument(condition, "old"),
        _ => Some(condition),
    }
}

/// The argument of `operator`, if a condition has no other operator.
fn sole_argument<'a>(condition: &'a Value, operator: &str) -> Option<&'a Value> {
    match condition {
        Value::Object(operators) if operators.len() == 1 => operators.get(operator),
        _ => None,
    }
}

/// Says what a condition expects, if that is not one particular value.
fn operators_text(path: &str, condition: &Value) -> String {
    match sole_argument(condition, "oldEmpty") {
        Some(Value::Bool(true)) => NO_VALUE.to_owned(),
        Some(Value::Bool(false)) => "any value".to_owned(),
        _ => format!("the condition {} to hold", value_text(path, Some(condition))),
    }
}

pub(super) fn node<'a>(revision: &'a Revision, path: &str) -> Option<&'a Value> {
    segments(path).try_fold(&revision.tree, |node, key| node.get(key))
}

/// The author of a revision. A client id usually consists of the client's name, a colon and a UUID.
pub(super) fn author(revision: &Revision) -> String {
    match revision.client_id.as_deref() {
        None => "an unknown client".to_owned(),
        Some("") => "the supervision (or a client without an id)".to_owned(),
        Some(id) => format!("the client {}", id.split_once(':').map_or(id, |(name, _)| name)),
    }
}
