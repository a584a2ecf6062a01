//! A dump, at its end or at a moment of its log.
//!
//! Without a moment, the dump's own tree and agents are used. With one, the moment is resolved to a log index, and the
//! tree is rebuilt by replaying the log up to there.

use std::cmp::Ordering;
use std::sync::OnceLock;
use std::time::SystemTime;

use agencysh_control::RunControl;
use agencysh_model::timestamp::timestamp;
use agencysh_model::{Agents, Gap, Revision, Snapshot};
use agencysh_store::{CancelCheck, Value};

use super::{LogPosition, Moment, SourceError};
use crate::replay::{RecordedEntry, RecordedLog, ReplayError, ReplayProblem};
use crate::{Dump, DumpError};

/// A dump with the moment at which it is read.
#[derive(Debug)]
pub struct DumpAt {
    dump: Dump,
    at: Option<Moment>,
    control: RunControl,
    /// Parsed on first use.
    log: OnceLock<RecordedLog>,
}

impl DumpAt {
    pub(super) fn new(dump: Dump, at: Option<Moment>, control: RunControl) -> Self {
        Self {
            dump,
            at,
            control,
            log: OnceLock::new(),
        }
    }

    pub(super) fn masked(&self) -> Result<Self, SourceError> {
        let dump = self.read(|cancel| self.dump.clone().masked(cancel))?;
        Ok(Self::new(dump, self.at, self.control.clone()))
    }

    pub(super) fn snapshot(&self) -> Result<Snapshot, SourceError> {
        let Some(moment) = self.at else {
            return self.read(|cancel| self.dump.snapshot(cancel));
        };
        let (index, time) = self.locate(self.log()?, moment)?;

        // The agents are known for the end of the dump only.
        let snapshot = Snapshot::of_dump(tree_at(self.log()?, index)?, time, Agents::default());
        Ok(Snapshot {
            index: Some(index),
            gaps: self.gaps_at(index, time)?,
            ..snapshot
        })
    }

    /// What is unknown about the cluster at a moment. Within the log, nothing is.
    ///
    /// After the last entry, only a leader's log proves that nothing more has happened.
    fn gaps_at(&self, index: u64, time: Option<SystemTime>) -> Result<Vec<Gap>, SourceError> {
        if !is_after_log(self.log()?, index, time) {
            return Ok(Vec::new());
        }

        let Snapshot { agents, mut gaps, .. } = match self.read(|cancel| self.dump.snapshot(cancel)) {
            // A log alone has no information about the agents.
            Err(SourceError::Dump(_)) => return Ok(Vec::new()),
            end => end?,
        };
        if !agents.agents.is_empty() && agents.leader_id.is_none() {
            gaps.insert(
                0,
                Gap {
                    what: "the state at that time".to_owned(),
                    reason: "the log ends earlier, and the agency had no leader when the dump was taken".to_owned(),
                    next_step: "read the dump without choosing a point in time".to_owned(),
                },
            );
        }
        Ok(gaps)
    }

    /// The tree of one agent, by default of the leader. A gap says why it may be stale.
    ///
    /// # Errors
    /// The dump does not have the agent, its tree, or the moment.
    pub fn tree(&self, agent: Option<&str>) -> Result<(Value, Option<Gap>), SourceError> {
        let Some(moment) = self.at else {
            return self.read(|cancel| self.dump.best_tree(agent, cancel));
        };

        let log = self.read_log(agent)?;
        let (index, time) = self.locate(&log, moment)?;
        let gap = if agent.is_none() && is_after_log(&log, index, time) {
            self.leader_gap()?
        } else {
            None
        };
        Ok((tree_at(&log, index)?, gap))
    }

    /// See [`Dump::leader_gap`].
    ///
    /// # Errors
    /// The dump cannot be read.
    pub fn leader_gap(&self) -> Result<Option<Gap>, SourceError> {
        self.read(|cancel| self.dump.leader_gap(cancel))
    }

    pub(super) fn history(&self, visit: &mut dyn FnMut(&Revision)) -> Result<Option<Gap>, SourceError> {
        let end = match self.at {
            Some(moment) => Some(self.locate(self.log()?, moment)?.0),
            None => None,
        };
        match self.log() {
            Ok(log) => visit_log(log, end, &self.control, visit),
            Err(SourceError::Replay(error)) => Ok(Some(log_gap(&error))),
            Err(error) => Err(error),
        }
    }

    /// Calls `read` with a callback that cancels it when the run is stopped.
    fn read<T>(&self, read: impl FnOnce(CancelCheck<'_>) -> Result<T, DumpError>) -> Result<T, SourceError> {
        read(&self.control.cancel_check()).map_err(|error| SourceError::of_dump(error, &self.control))
    }

    fn log(&self) -> Result<&RecordedLog, SourceError> {
        if let Some(log) = self.log.get() {
            return Ok(log);
        }
        let log = self.read_log(None)?;
        Ok(self.log.get_or_init(|| log))
    }

    fn read_log(&self, agent: Option<&str>) -> Result<RecordedLog, SourceError> {
        let state = self.read(|cancel| self.dump.state(agent, cancel))?;
        Ok(RecordedLog::from_value(self.dump.path(), &state)?)
    }

    /// The index of the last entry up to a moment, and the time of that moment.
    ///
    /// A time has to lie between the first entry that can be replayed and the end of the dump, and not among missing
    /// entries. An index is not checked here, as the replay rejects one that is out of range or in a gap.
    fn locate(&self, log: &RecordedLog, moment: Moment) -> Result<(u64, Option<SystemTime>), SourceError> {
        if let Moment::Index(index) = moment {
            return Ok((index, log.entry(index).and_then(RecordedEntry::time)));
        }

        // Entries before the oldest tree cannot be replayed.
        let first = log.first_index();
        let entries = || log.entries.iter().filter(|entry| entry.index >= first);
        let start = entries().find_map(RecordedEntry::time);
        let last = entries().rev().find_map(RecordedEntry::time);
        let (Some(start), Some(last)) = (start, last) else {
            return Err(ReplayError::new(&log.file, ReplayProblem::NoTimestamps).into());
        };
        let end = self.dump.time_ended().map_or(last, |ended| ended.max(last));

        let position = moment.position(Some(start), end);

        // A log that breaks off before its commit index says nothing about the time after its last entry.
        let is_truncated = log.entries.last().map(|entry| entry.index) < log.index;
        let end = if is_truncated { last } else { end };
        let is_covered = position.compare_time(start) != Some(Ordering::Greater)
            && position.compare_time(end) != Some(Ordering::Less);
        let latest = entries()
            .take_while(|entry| position.compare_entry(entry.index, entry.time()) != Some(Ordering::Greater))
            .last();

        // A time in whole seconds covers all entries of that second, so the entry may be later than the time itself.
        match (position, latest) {
            (LogPosition::Time(time), Some(entry)) if is_covered => {
                check_no_gap_before(log, entry, position)?;
                Ok((entry.index, entry.time().max(Some(time))))
            }
            _ => Err(SourceError::Unavailable(format!(
                "the dump does not have that time; its log covers {} to {}",
                timestamp(start),
                timestamp(end)
            ))),
        }
    }
}

/// Returns whether a time, whose latest entry has this index, is after the end of a log.
fn is_after_log(log: &RecordedLog, index: u64, time: Option<SystemTime>) -> bool {
    // An entry without a timestamp counts as earlier than any time.
    log.entries
        .last()
        .is_some_and(|last| last.index == index && last.time() < time)
}

/// Fails if entries are missing between `latest`, the last known entry up to a time, and that time.
///
/// Missing entries may have been written at any time between their neighbours. The tree after `latest` is then certain
/// only for the time of that entry itself.
fn check_no_gap_before(log: &RecordedLog, latest: &RecordedEntry, time: LogPosition) -> Result<(), ReplayError> {
    if time.compare_entry(latest.index, latest.time()) == Some(Ordering::Equal) {
        return Ok(());
    }

    let after = latest.index;
    let mut indexes = log.entries.iter().map(|entry| entry.index);
    match indexes.find(|index| *index > after) {
        Some(next) if next - after > 1 => Err(ReplayError::new(&log.file, ReplayProblem::Gap { after, next })),
        _ => Ok(()),
    }
}

fn tree_at(log: &RecordedLog, index: u64) -> Result<Value, SourceError> {
    Ok(log.replay(Some(index))?.store.root().clone())
}

/// Visits the revisions of a log up to index `end`; returns a gap if they cannot all be replayed.
pub(super) fn visit_log(
    log: &RecordedLog,
    end: Option<u64>,
    control: &RunControl,
    visit: &mut dyn FnMut(&Revision),
) -> Result<Option<Gap>, SourceError> {
    let first = log.first_index();
    // A replay that starts from a snapshot calls back only for later entries, so the snapshot is visited here.
    if let Some(snapshot) = log.snapshot.as_ref()
        && first > 0
        && end.is_none_or(|end| end >= first)
    {
        visit(&revision_of(first, log.entry(first), &snapshot.tree));
    }

    let replayed = log.replay_with(end, |store, entry| {
        // A replay cannot be ended early, so the remaining entries are skipped.
        if control.check_run().is_err() {
            return Ok(());
        }
        let applied = store.apply_legacy(&entry.operations);
        visit(&revision_of(entry.index, Some(entry), store.root()));
        applied
    });
    control.check()?;

    match replayed {
        Ok(_) => Ok(None),
        Err(error) if matches!(error.problem, ReplayProblem::OutOfRange { .. }) => Err(error.into()),
        Err(error) => Ok(Some(log_gap(&error))),
    }
}

/// The tree at an index, with the attributes of the log entry if the entry is known.
pub(super) fn revision_of(index: u64, entry: Option<&RecordedEntry>, tree: &Value) -> Revision {
    Revision {
        index,
        term: entry.and_then(|entry| entry.term),
        time: entry.and_then(RecordedEntry::time),
        client_id: entry.map(|entry| entry.client_id.clone().unwrap_or_default()),
        tree: tree.clone(),
    }
}

pub(super) fn log_gap(error: &ReplayError) -> Gap {
    Gap {
        what: "the agency's log".to_owned(),
        reason: error.problem.to_string(),
        next_step: "take a dump with `agencysh dump --endpoint URL`, which includes the log".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use serde_json::json;

    use super::*;

    #[test]
    fn a_replay_notices_its_deadline() {
        let entries = json!([{"_key": "0", "request": {}}, {"_key": "1", "request": {"a": 1}}]);
        let log = RecordedLog::from_value("log.json", &entries.into()).unwrap();
        let expired = RunControl::after(Some(Duration::ZERO));

        let result = visit_log(&log, None, &expired, &mut |_| panic!("an entry was replayed"));
        assert!(matches!(result, Err(SourceError::Client(_))), "{result:?}");
    }
}
