//! The data of the page.
//!
//! It has two origins: the agency's log yields the history and the events, and a snapshot of the latest state yields
//! the diagnosis. A dump may lack either one. Without a snapshot, the end of the log takes its place. Without a log,
//! the events are reconstructed from the timestamps in the tree. Earlier moments are diagnosed only on request.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh_doctor::{Event, EventRecorder};
use agencysh_dump::source::{LogRound, Source, SourceError};
use agencysh_model::{AdviceTarget, Agents, Gap, Revision, Snapshot};
use agencysh_os::lock;
use agencysh_store::Value;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::freshness::{Clock, Freshness, FreshnessReport};
use crate::history::{HistoryEntry, TreeHistory};
use crate::report::{Report, unix_millis};

/// An agency with its history, its events and its diagnosis.
#[derive(Debug, Clone)]
pub struct PageModel {
    /// Tells a browser that its data is from another model, in which indexes and times have another meaning.
    pub(crate) id: Uuid,
    /// Name of the dump, or endpoint of the agency.
    name: String,
    is_live: bool,
    /// What the commands on the page end with.
    pub(crate) target: AdviceTarget,
    pub(crate) history: TreeHistory,
    /// Why the history is missing or incomplete.
    history_gap: Option<Gap>,
    /// Has seen all revisions up to `last_read`.
    recorder: Arc<Mutex<EventRecorder>>,
    /// The latest revision of the source, even if it has changed nothing.
    pub(crate) last_read: Revision,
    /// How long the source has taken to deliver its log.
    pub(crate) log_read_time: Duration,
    /// The events at the time of `report`.
    pub(crate) events: Arc<Vec<Event>>,
    /// Number of times that `events` have changed.
    events_version: u64,
    /// The diagnosis of the latest state.
    pub(crate) report: Arc<Report>,
    pub(crate) clock: Clock,
    /// It has no meaning for a dump.
    pub(crate) freshness: Freshness,
}

/// The data for the frame of the page: the source, the moments of the slider, and the events.
#[derive(Serialize)]
pub(crate) struct PageTimeline<'a> {
    source: &'a str,
    live: bool,
    index: u64,
    /// Time of the latest state, in milliseconds since 1970.
    time: Option<u64>,
    entries: Vec<EntryTime>,
    events: &'a [Event],
    events_version: u64,
    history_gap: Option<&'a Gap>,
    /// The sorted log indexes for which a standalone file has reports. A server has reports for all indexes.
    pub(crate) moments: Option<Vec<u64>>,
}

#[derive(Serialize)]
struct EntryTime {
    index: u64,
    time: Option<u64>,
}

/// What a browser has received. It has nothing at first.
#[derive(Deserialize)]
pub(crate) struct PagePosition {
    /// Log index of its tree.
    after: Option<u64>,
    events_version: Option<u64>,
}

/// What a browser lacks. Updates are not queued, so a slow browser builds up no backlog.
#[derive(Serialize)]
pub(crate) struct PageUpdate<'a> {
    /// `None` if the history does not reach back to the browser's state.
    entries: Option<Vec<&'a HistoryEntry>>,
    /// `None` if they have not changed.
    events: Option<&'a [Event]>,
    events_version: u64,
    history_gap: Option<&'a Gap>,
    /// `None` for a dump.
    freshness: Option<FreshnessReport>,
}

impl PageModel {
    /// Reads the log and the state of a source, which the page calls `name`, and its commands reach by `target`.
    ///
    /// # Errors
    /// The source has neither a state nor a log, or cannot be read.
    pub fn read(name: String, source: &Source, target: AdviceTarget) -> Result<Self, SourceError> {
        let clock = Clock::start();
        let mut log_read_time = None;
        let mut history: Option<TreeHistory> = None;
        let mut recorder = EventRecorder::default();
        let mut last_read = Revision::default();
        let mut history_gap = source.history(&mut |revision| {
            log_read_time.get_or_insert_with(|| clock.now());
            match &mut history {
                Some(history) => history.append(revision),
                None => history = Some(TreeHistory::starting_with(revision)),
            }
            recorder.observe(revision);
            last_read = revision.clone();
        })?;

        let read_at = clock.now();
        let snapshot = match source.checked_snapshot() {
            Ok(snapshot) => snapshot,
            // The page also shows a recorded log without a tree, and a tree that does not describe a cluster.
            Err(SourceError::Dump(_)) if history.is_some() => snapshot_of(&last_read),
            Err(SourceError::Dump(_)) => Snapshot::of_dump(source.read(&[])?.0, None, Agents::default()),
            Err(error) => return Err(error),
        };

        // A gap such as the lack of a leader may end, which only the later diagnoses will show.
        if source.is_live() {
            history_gap.take_if(|gap| snapshot.gaps.iter().any(|known| known.next_step == gap.next_step));
        }

        let present = Revision {
            index: snapshot.index.unwrap_or_default(),
            time: snapshot.now,
            tree: snapshot.tree.root().clone(),
            ..Revision::default()
        };
        let history = match history {
            // The tree of a dump may have been recorded later than its log.
            Some(mut history) if !source.is_live() => {
                let tree = overlaid(&history.tree, &present.tree);
                history.append(&Revision { tree, ..present });
                history
            }
            Some(history) => history,
            None => {
                recorder = EventRecorder::from_timestamps(&snapshot.tree);
                TreeHistory::new(present)
            }
        };

        let events = recorder.events();
        let report = Report::latest(snapshot, &events, target.clone()).read_at(read_at);
        Ok(Self {
            id: Uuid::new_v4(),
            name,
            is_live: source.is_live(),
            history,
            history_gap,
            recorder: Arc::new(Mutex::new(recorder)),
            last_read,
            log_read_time: log_read_time.unwrap_or_default(),
            report: Arc::new(report),
            target,
            events: Arc::new(events),
            events_version: 0,
            clock,
            freshness: Freshness::new(read_at..clock.now()),
        })
    }

    /// The parts of the latest state that could not be read.
    pub fn gaps(&self) -> &[Gap] {
        &self.report.snapshot.gaps
    }

    /// Limits the history to the changes since another dump.
    pub fn since(mut self, before: &Self) -> Self {
        self.name = format!("{} → {}", before.name, self.name);
        self.history.limit_to_changes_since(&before.history);
        self
    }

    pub(crate) fn timeline(&self) -> PageTimeline<'_> {
        let entries = self.history.entries.iter().map(|entry| EntryTime {
            index: entry.index,
            time: entry.time,
        });

        PageTimeline {
            source: &self.name,
            live: self.is_live,
            index: self.history.index,
            time: unix_millis(self.report.snapshot.now),
            entries: entries.collect(),
            events: &self.events,
            events_version: self.events_version,
            history_gap: self.history_gap.as_ref(),
            moments: None,
        }
    }

    pub(crate) fn update_since(&self, position: &PagePosition) -> PageUpdate<'_> {
        let lacks_events = position
            .events_version
            .is_some_and(|version| version != self.events_version);
        PageUpdate {
            entries: self.history.entries_after(position.after.unwrap_or(self.history.index)),
            events: lacks_events.then_some(self.events.as_slice()),
            events_version: self.events_version,
            history_gap: self.history_gap.as_ref(),
            freshness: self.is_live.then(|| self.freshness.report(self.clock.now())),
        }
    }

    /// The diagnosis after a log entry, or of the latest state.
    pub(crate) fn report_at(&self, index: Option<u64>) -> Arc<Report> {
        let Some(index) = index else {
            return Arc::clone(&self.report);
        };

        let revision = self.history.revision_at(index);
        let earlier = self.events.iter().filter(|event| event.index <= revision.index);
        let earlier: Vec<Event> = earlier.cloned().collect();
        Arc::new(Report::past(snapshot_of(revision), &earlier, self.target.clone()))
    }

    /// Adds the new revisions of a running agency.
    pub(crate) fn append(&mut self, round: LogRound) {
        if round.skipped_entries.is_some() {
            self.history_gap = round.skipped_entries;
        }
        for revision in round.revisions {
            self.history.append(&revision);
            lock(&self.recorder).observe(&revision);
            self.last_read = revision;
        }
    }

    /// Takes a new diagnosis of a running agency, with the events up to it.
    pub(crate) fn replace_report(&mut self, report: Report, events: Vec<Event>) {
        if *self.events != events {
            self.events = Arc::new(events);
            self.events_version += 1;
        }
        self.report = Arc::new(report);
    }

    /// The events up to the latest revision.
    pub(crate) fn recorded_events(&self) -> Vec<Event> {
        lock(&self.recorder).events()
    }
}

/// Overlays the replayed tree with the recorded tree's top-level keys. The recorded tree lacks keys such as `.agency`.
fn overlaid(replayed: &Value, recorded: &Value) -> Value {
    let (Some(replayed), Some(members)) = (replayed.as_object(), recorded.as_object()) else {
        return recorded.clone();
    };

    let mut root = replayed.clone();
    for (key, value) in members.iter() {
        root.insert(key.clone(), value.clone());
    }
    Value::Object(root)
}

/// The snapshot has no agents, because the log does not record their state.
fn snapshot_of(revision: &Revision) -> Snapshot {
    let snapshot = Snapshot::of_dump(revision.tree.clone(), revision.time, Agents::default());
    Snapshot {
        index: Some(revision.index),
        ..snapshot
    }
}
