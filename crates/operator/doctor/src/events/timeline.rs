//! Occurrences in the order of the log, and their grouping into events.
//!
//! Only the occurrences of one *burst* are grouped. A burst ends with a pause, or at a maximum length. An event is thus
//! final a few seconds after it happened, and following a log gives the same lines as reading it afterwards.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::time::{Duration, SystemTime};

use agencysh_model::words::{count, listed};

use super::occurrence::{Affected, Occurrence};
use super::{Event, EventFilter, EventKind};
use crate::finding::subject_phrase;

/// The pause that ends a burst, and the time during which a transient state can be withdrawn.
const SETTLE_TIME: Duration = Duration::from_secs(3);

/// The length at which a burst ends even without a pause.
const MAX_BURST_DURATION: Duration = Duration::from_secs(15);

/// The assumed interval between an entry without a timestamp and the previous entry.
const UNTIMED_ENTRY_INTERVAL: Duration = Duration::from_millis(100);

/// Maximum number of jobs that an event names. Larger numbers of jobs are only counted.
const MAX_NAMED_JOBS: usize = 2;

/// The position of an entry in the log.
#[derive(Clone, Copy, Debug, Default)]
struct EntryPosition {
    index: u64,
    time: Option<SystemTime>,
    /// Time since the first entry. Unlike the clocks of successive leaders, it never goes back.
    elapsed: Duration,
}

#[derive(Debug)]
struct Recorded {
    position: EntryPosition,
    occurrence: Occurrence,
    is_withdrawn: bool,
}

/// The number of an occurrence, by which it can be withdrawn.
///
/// It counts from the first occurrence ever added, so it stays valid when earlier ones are taken.
#[derive(Clone, Copy, Debug)]
pub(super) struct OccurrenceId(usize);

#[derive(Debug, Default)]
pub(super) struct EventTimeline {
    recorded: Vec<Recorded>,
    /// Number of occurrences that were taken from the front of `recorded`.
    taken: usize,
    present: EntryPosition,
}

impl EventTimeline {
    /// Goes to the next entry of the log.
    pub(super) fn advance(&mut self, index: u64, time: Option<SystemTime>) {
        let interval = match time.zip(self.present.time) {
            Some((time, previous)) => time.duration_since(previous).unwrap_or_default(),
            None => UNTIMED_ENTRY_INTERVAL,
        };
        let elapsed = self.present.elapsed.saturating_add(interval);
        self.present = EntryPosition { index, time, elapsed };
    }

    pub(super) fn add(&mut self, occurrence: Occurrence) -> OccurrenceId {
        let id = OccurrenceId(self.taken + self.recorded.len());
        self.recorded.push(Recorded {
            position: self.present,
            occurrence,
            is_withdrawn: false,
        });
        id
    }

    /// Withdraws an occurrence whose state was too brief to be worth a line. Returns false if it is too late.
    pub(super) fn withdraw(&mut self, id: OccurrenceId) -> bool {
        let recorded = id.0.checked_sub(self.taken).and_then(|at| self.recorded.get_mut(at));
        let Some(recorded) = recorded else { return false };
        recorded.is_withdrawn |= self.present.elapsed - recorded.position.elapsed < SETTLE_TIME;
        recorded.is_withdrawn
    }

    pub(super) fn clear(&mut self) {
        self.taken += self.recorded.len();
        self.recorded.clear();
    }

    pub(super) fn collections(&self) -> impl Iterator<Item = &str> {
        let affected = self.recorded.iter().flat_map(|recorded| &recorded.occurrence.affected);
        affected.filter_map(Affected::collection_name)
    }

    pub(super) fn events(&self, filter: &EventFilter) -> Vec<Event> {
        bursts(&self.recorded).flat_map(|burst| group(burst, filter)).collect()
    }

    /// Removes the bursts that are over, given that the log has had no entry for the time `idle`.
    pub(super) fn take_settled(&mut self, filter: &EventFilter, idle: Duration) -> Vec<Event> {
        let now = self.present.elapsed.saturating_add(idle);

        let mut events = Vec::new();
        let mut length = 0;
        for burst in bursts(&self.recorded).take_while(|burst| is_settled(burst, now)) {
            events.extend(group(burst, filter));
            length += burst.len();
        }

        self.recorded.drain(..length);
        self.taken += length;
        events
    }
}

/// Returns whether the pause after a burst is long enough to end it.
fn is_settled(burst: &[Recorded], now: Duration) -> bool {
    burst
        .last()
        .is_some_and(|last| now - last.position.elapsed >= SETTLE_TIME)
}

/// Splits occurrences into consecutive, non-empty bursts.
fn bursts(mut rest: &[Recorded]) -> impl Iterator<Item = &[Recorded]> {
    std::iter::from_fn(move || {
        let (burst, later) = rest.split_at(first_burst_length(rest)?);
        rest = later;
        Some(burst)
    })
}

/// The number of occurrences in the first burst, which is at least one. `None` if there are no occurrences.
fn first_burst_length(recorded: &[Recorded]) -> Option<usize> {
    let start = recorded.first()?.position.elapsed;
    let mut previous = start;
    for (length, next) in recorded.iter().enumerate() {
        let elapsed = next.position.elapsed;
        if elapsed - previous >= SETTLE_TIME || elapsed - start > MAX_BURST_DURATION {
            return Some(length);
        }
        previous = elapsed;
    }
    Some(recorded.len())
}

/// Returns whether an event reports that something is over. Such an event is dated by its last occurrence.
fn is_ending(kind: EventKind) -> bool {
    use EventKind::{Available, CollectionDropped, InSync, JobFinished, LogDropped};
    matches!(kind, Available | InSync | JobFinished | CollectionDropped | LogDropped)
}

/// The events of one burst. Occurrences with the same wording are merged into one event.
///
/// An occurrence joins the *open* group with its wording, or opens one. If joining would move it ahead of something
/// that it has to follow, all groups are closed first. An occurrence that affects no collection or log is never merged.
/// In the end, the groups are sorted by their anchors.
fn group(burst: &[Recorded], filter: &EventFilter) -> Vec<Event> {
    let selected = burst.iter().filter(|recorded| {
        let EntryPosition { index, time, .. } = recorded.position;
        !recorded.is_withdrawn && filter.matches(index, time, &recorded.occurrence)
    });

    let mut grouping = BurstGroups::default();
    for (number, recorded) in selected.enumerate() {
        let position = recorded.position;
        grouping.add(recorded, EventAnchor { number, position });
    }
    grouping.into_events()
}

/// What occurrences must have in common to be merged: their kind, and the text around what they affect.
#[derive(PartialEq, Eq, Hash)]
struct Wording<'a> {
    kind: EventKind,
    start: &'a str,
    end: &'a str,
}

/// The groups of one burst while its occurrences are being added.
#[derive(Default)]
struct BurstGroups<'a> {
    groups: Vec<OccurrenceGroup<'a>>,
    /// The index in `groups` of each group that can still be joined.
    open: HashMap<Wording<'a>, usize>,
    /// Those of these indexes whose group is of the kind `InSync`.
    open_in_sync: Vec<usize>,
    order: OrderGuard<'a>,
}

impl<'a> BurstGroups<'a> {
    fn add(&mut self, recorded: &'a Recorded, anchor: EventAnchor) {
        let occurrence = &recorded.occurrence;
        let kind = occurrence.kind;
        let Some(affected) = &occurrence.affected else {
            self.groups.push(OccurrenceGroup::new(recorded, anchor));
            return;
        };

        if self.order.needs_new_groups(kind, affected) {
            self.open.clear();
            self.open_in_sync.clear();
            self.order = OrderGuard::default();
        }
        self.order.record(kind, affected);

        let wording = Wording {
            kind,
            start: &occurrence.start,
            end: &occurrence.end,
        };
        if let Some(&slot) = self.open.get(&wording) {
            self.join(slot, recorded, anchor);
        } else {
            if kind == EventKind::InSync {
                self.open_in_sync.push(self.groups.len());
            }
            self.open.insert(wording, self.groups.len());
            self.groups.push(OccurrenceGroup::new(recorded, anchor));
        }
    }

    /// Adds an occurrence to the open group at `slot`. If it reports an ending, the group moves to its `anchor`.
    fn join(&mut self, slot: usize, recorded: &'a Recorded, anchor: EventAnchor) {
        let group = &mut self.groups[slot];
        group.members.push(recorded);
        if is_ending(group.kind) {
            group.anchor = anchor;
        }

        // A collection must be reported as available before it is reported as in sync.
        if group.kind == EventKind::Available {
            for &open_slot in &self.open_in_sync {
                self.groups[open_slot].anchor = anchor;
            }
        }
    }

    fn into_events(mut self) -> Vec<Event> {
        self.groups.sort_by_key(|group| (group.anchor.number, group.kind));
        self.groups.iter().filter_map(OccurrenceGroup::event).collect()
    }
}

/// The occurrence that orders and dates an event.
#[derive(Clone, Copy)]
struct EventAnchor {
    /// How many of the burst's selected occurrences come before this one. Events are sorted by it.
    number: usize,
    position: EntryPosition,
}

/// The occurrences that are merged into one event.
struct OccurrenceGroup<'a> {
    kind: EventKind,
    anchor: EventAnchor,
    members: Vec<&'a Recorded>,
}

impl<'a> OccurrenceGroup<'a> {
    fn new(first: &'a Recorded, anchor: EventAnchor) -> Self {
        Self {
            kind: first.occurrence.kind,
            anchor,
            members: vec![first],
        }
    }

    fn event(&self) -> Option<Event> {
        let members = &self.members;
        let first = members.first()?;
        let last = members.last()?;
        let Occurrence {
            kind,
            severity,
            start,
            end,
            begins_with_jobs,
            ..
        } = &first.occurrence;

        let occurrences = || members.iter().map(|member| &member.occurrence);
        let affected: BTreeSet<&Affected> = occurrences().flat_map(|occurrence| &occurrence.affected).collect();
        let jobs = distinct(occurrences().flat_map(|occurrence| &occurrence.jobs));

        let actor = if *begins_with_jobs {
            jobs_phrase(&jobs)
        } else {
            String::new()
        };
        let text = format!("{actor}{start}{}{end}", affected_phrase(&affected));

        let EntryPosition { index, time, .. } = self.anchor.position;
        Some(Event {
            index,
            last_index: last.position.index.max(index),
            time,
            kind: *kind,
            severity: *severity,
            text: without_control_characters(text),
            servers: distinct(occurrences().flat_map(|occurrence| &occurrence.servers)),
            collections: distinct(affected.iter().filter_map(|subject| subject.collection_name())),
            jobs,
        })
    }
}

/// Finds the occurrences that must not join an earlier group, as that would put the lines in a wrong order.
///
/// For example, if a shard fails, recovers and fails again, merging the two failures would leave the recovery as the
/// last line. The guard knows only what has happened since the groups were last closed.
#[derive(Default)]
struct OrderGuard<'a> {
    /// Collections and logs that have recovered, or were dropped.
    ended: HashSet<&'a str>,
    changed: BTreeSet<(EventKind, &'a Affected)>,
    has_new_database: bool,
}

impl<'a> OrderGuard<'a> {
    fn needs_new_groups(&self, kind: EventKind, affected: &'a Affected) -> bool {
        use EventKind::{
            CollectionChanged, CollectionCreated, Degraded, LeaderChanged, LogChanged, LogCreated, Unavailable,
        };

        match kind {
            CollectionCreated if self.has_new_database => true,
            Unavailable | Degraded | CollectionCreated | LogCreated => self.ended.contains(affected.name()),
            LeaderChanged | CollectionChanged | LogChanged => self.changed.contains(&(kind, affected)),
            _ => false,
        }
    }

    /// Remembers an occurrence that later ones may have to stay behind.
    fn record(&mut self, kind: EventKind, affected: &'a Affected) {
        match kind {
            EventKind::DatabaseCreated => self.has_new_database = true,
            EventKind::Available | EventKind::InSync | EventKind::CollectionDropped | EventKind::LogDropped => {
                self.ended.insert(affected.name());
            }
            EventKind::LeaderChanged | EventKind::CollectionChanged | EventKind::LogChanged => {
                self.changed.insert((kind, affected));
            }
            _ => {}
        }
    }
}

/// The start of a sentence about jobs, with a trailing space: `job 7`, `jobs 7 and 8` or `12 jobs`.
fn jobs_phrase(ids: &[String]) -> String {
    if let [id] = ids {
        format!("job {id} ")
    } else if ids.len() <= MAX_NAMED_JOBS {
        format!("jobs {} ", listed(ids))
    } else {
        format!("{} jobs ", ids.len())
    }
}

fn distinct(names: impl Iterator<Item = impl Ord + Into<String>>) -> Vec<String> {
    names.collect::<BTreeSet<_>>().into_iter().map(Into::into).collect()
}

/// Such as `shop/orders (2 of 9 shards) and 8 system collections, and 3 replicated logs`.
fn affected_phrase(affected: &BTreeSet<&Affected>) -> String {
    let mut subjects = Vec::new();
    let mut logs = Vec::new();
    for entry in affected {
        match entry {
            Affected::Collection(subject) => subjects.push(subject),
            Affected::Log(name) => logs.push(name),
        }
    }

    let mut phrases = Vec::new();
    if !subjects.is_empty() {
        phrases.push(subject_phrase(&subjects));
    }
    match logs[..] {
        [] => {}
        [name] => phrases.push(format!("replicated log {name}")),
        _ => phrases.push(count(logs.len(), "replicated log")),
    }
    phrases.join(", and ")
}

fn without_control_characters(text: String) -> String {
    if !text.contains(char::is_control) {
        return text;
    }

    let mut escaped = String::new();
    for letter in text.chars() {
        if letter.is_control() {
            escaped.extend(letter.escape_default());
        } else {
            escaped.push(letter);
        }
    }

    escaped
}
