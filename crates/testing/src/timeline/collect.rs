//! Gathers a timeline from its three sources: the script, the emulator, and the agency's log.
//!
//! The script's part consists of *steps*: its requests, and its changes to servers and network. They are numbered in
//! the order in which they were recorded, which breaks ties between equal times. The other sources explain the steps
//! where they can: the log shows what a write has changed, and the emulator which response it has dropped.

use std::ops::RangeInclusive;
use std::time::{Duration, SystemTime};

use agencysh_client::http::{LostResponse, RequestOutcome, RequestRecord};
use agencysh_control::Task;
use agencysh_model::Revision;
use agencysh_natives::activity::{Activity, NotableRequest, RecordedStep};
use agencysh_runtime::link::ScriptLine;
use agencysh_runtime::script::{Location, ScriptError};
use agencysh_runtime::source::Sources;

use super::names::ServerNames;
use super::races::RaceFinder;
use super::transactions::{DecidedTransaction, OwnTransaction, TransactionExplainer};
use super::{EntryKind, FailedElection, SourceLine, TestRequest, Timeline, TimelineEntry};
use crate::cluster_events::LogCheckpoint;
use crate::test_host::TestHost;

/// The moment at which a timeline starts.
#[derive(Debug)]
pub(crate) struct TestStart(LogCheckpoint);

impl TestStart {
    /// Starts a timeline, and discards the steps that the host has recorded so far.
    pub(crate) fn now(host: &TestHost) -> Self {
        let position = LogCheckpoint::now(host);
        Activity::of(&host.context().control).restart();
        Self(position)
    }

    /// The time since this moment, on the clock of the host.
    pub(crate) fn elapsed(&self, host: &TestHost) -> Duration {
        let now = host.context().control.environment().system_now();
        now.duration_since(self.0.time).unwrap_or_default()
    }

    /// The timeline of a test that has just failed, with its notes. `failure` is its error, if known.
    pub(crate) fn timeline(&self, host: &TestHost, failure: Option<&ScriptError>) -> (Timeline, Vec<String>) {
        // The script's entries are collected first, because time passes while the agency is queried.
        let start = self.0.time;
        let end = host.context().control.environment().system_now();
        let recording = Activity::of(&host.context().control).recording();
        let clusters = host.clusters();
        let lost = clusters.iter().flat_map(|cluster| cluster.backend().lost_responses());
        let mut lost: Vec<_> = lost.filter(|(_, response)| response.time > start).collect();

        let changes = recording.changes;
        let mut requests: Vec<_> = recording.requests.into_iter().chain(recording.writes).collect();
        requests.sort_by_key(|step| step.number);

        // Only the explanation of transactions needs every revision of the log.
        let has_transactions = requests.iter().any(|step| step.what.record.bodies.is_some());
        let log = self.0.log_since(host, has_transactions);
        let names = if changes.is_empty() && requests.is_empty() && log.events.is_empty() {
            ServerNames::default()
        } else {
            ServerNames::of(host, &log.revisions)
        };

        let sources = host.context().extension::<Sources>();
        let transactions = own_transactions(&requests, &sources, &names);
        // If the recording has lost writes, a task's own could be taken for those of others.
        let mut reads = Vec::from(recording.reads);
        reads.retain(|read| read.number >= recording.complete_from);
        let mut notes = RaceFinder::new(&reads, &requests, &log.revisions, &names, &sources).hints(failure);
        let mut explainer = TransactionExplainer::new(&transactions, &log.revisions, &names);
        let mut builder = EntryBuilder {
            start,
            sources: &sources,
            steps: Vec::new(),
            entries: Vec::new(),
        };
        builder.add_requests(requests, &names, &mut explainer, &mut lost);
        for step in changes {
            let change = EntryKind::Change(names.in_change(step.what));
            builder.add_step(step.number, step.time, step.line, step.task, change);
        }
        for (time, election) in failed_elections(host, &log.revisions, start..=end) {
            builder.add_event(time, EntryKind::FailedElection(election));
        }
        for (time, write) in explainer.rival_writes() {
            builder.add_event(time, write);
        }
        for event in log.events {
            builder.add_event(event.time, EntryKind::Event(names.in_event(event)));
        }

        let timeline = Timeline {
            entries: builder.finish(lost, end, failure),
            dropped: recording.dropped,
            file: None,
        };
        notes.extend(log.note);
        notes.extend(names.note());
        (timeline, notes)
    }
}

/// The entry for a step of the script, with the number that gives its place among the steps.
struct NumberedEntry {
    number: usize,
    entry: TimelineEntry,
}

/// Collects the entries of a timeline, and puts them in order.
struct EntryBuilder<'a> {
    /// The time to which the times of the entries are relative.
    start: SystemTime,
    sources: &'a Sources,
    steps: Vec<NumberedEntry>,
    /// The events of the cluster. `finish` adds the steps to them.
    entries: Vec<TimelineEntry>,
}

impl EntryBuilder<'_> {
    /// Adds the test's requests, and takes the responses to them out of `lost`.
    fn add_requests(
        &mut self,
        requests: Vec<RecordedStep<NotableRequest>>,
        names: &ServerNames,
        explainer: &mut TransactionExplainer<'_>,
        lost: &mut Vec<(String, LostResponse)>,
    ) {
        for step in requests {
            let sent = start_of(&step);
            let mut request = test_request(step.what, step.time, names, lost);
            (request.keys, request.effect) = explainer.explain(step.number);

            // A change is listed before the events that it causes, and a failure after those that have caused it.
            let time = if request.is_change() { sent } else { step.time };
            self.add_step(step.number, time, step.line, step.task, EntryKind::Request(request));
        }
    }

    fn add_step(
        &mut self,
        number: usize,
        time: SystemTime,
        line: Option<ScriptLine>,
        task: Option<Task>,
        kind: EntryKind,
    ) {
        let mut entry = self.entry(Some(time), kind);
        entry.task = task.as_ref().map(Task::path);
        entry.line = line.and_then(|line| original_line(self.sources, &line));
        self.steps.push(NumberedEntry { number, entry });
    }

    fn add_event(&mut self, time: Option<SystemTime>, kind: EntryKind) {
        self.entries.push(self.entry(time, kind));
    }

    /// Adds the remaining `lost` responses and the failure at `end`, and returns all entries sorted by time.
    fn finish(
        mut self,
        lost: Vec<(String, LostResponse)>,
        end: SystemTime,
        failure: Option<&ScriptError>,
    ) -> Vec<TimelineEntry> {
        // The final sort is stable. Steps are added after the cluster's events, because at equal times an event happens
        // before the response that reports it.
        self.steps.sort_by_key(|step| step.number);
        self.entries.extend(self.steps.drain(..).map(|step| step.entry));
        for (server, response) in lost {
            self.add_event(Some(response.time), EntryKind::LostResponse(server, response));
        }

        // A failure alone needs no timeline.
        if !self.entries.is_empty() {
            let mut entry = self.entry(Some(end), EntryKind::Failure);
            entry.line = failure.and_then(|error| error.location.as_ref()).map(SourceLine::from);
            let task = failure.and_then(|error| error.context.get("task")?.as_u64());
            entry.task = task.map(|number| number.to_string());
            self.entries.push(entry);
        }
        self.entries.sort_by_key(|entry| entry.after);
        self.entries
    }

    fn entry(&self, time: Option<SystemTime>, kind: EntryKind) -> TimelineEntry {
        TimelineEntry {
            after: time.map(|time| time.duration_since(self.start).unwrap_or_default()),
            line: None,
            task: None,
            kind,
        }
    }
}

impl From<&Location> for SourceLine {
    fn from(location: &Location) -> Self {
        Self {
            file: location.source.clone().into(),
            number: location.line,
        }
    }
}

/// The elections without a winner, from the agents' votes if the backend knows them, and otherwise from the log.
///
/// Call this after reading the log: an election that was running at the failure may have been won in the meantime.
fn failed_elections(
    host: &TestHost,
    revisions: &[Revision],
    period: RangeInclusive<SystemTime>,
) -> Vec<(Option<SystemTime>, FailedElection)> {
    match host.cluster().and_then(|cluster| cluster.backend().candidacies()) {
        Some(candidacies) => FailedElection::among(candidacies, &period),
        None => FailedElection::between(revisions),
    }
}

/// The line in the file that the user has, which may be JavaScript.
pub(super) fn original_line(sources: &Sources, line: &ScriptLine) -> Option<SourceLine> {
    let location = sources.location(&line.source, line.position)?;
    Some(SourceLine::from(&sources.original_location(location)))
}

/// The time at which a request was sent. Its step has the time at which it ended.
fn start_of(step: &RecordedStep<NotableRequest>) -> SystemTime {
    step.time.checked_sub(step.what.record.duration).unwrap_or(step.time)
}

/// The writes on which the agency has decided in a request. Any other status leaves their outcome open.
fn decided_in(record: &RequestRecord) -> Option<Vec<DecidedTransaction>> {
    let is_decided = matches!(record.outcome, RequestOutcome::Response { status: 200 | 412, .. });
    if !is_decided {
        return None;
    }
    DecidedTransaction::all_in(record.bodies.as_ref()?)
}

/// The transactions in the test's requests that an agency has applied or refused, in the order of their steps.
fn own_transactions(
    requests: &[RecordedStep<NotableRequest>],
    sources: &Sources,
    names: &ServerNames,
) -> Vec<OwnTransaction> {
    let mut transactions = Vec::new();
    for step in requests {
        let record = &step.what.record;
        for content in decided_in(record).unwrap_or_default() {
            let period = if names.is_in_main_cluster(&record.server) {
                Some((start_of(step), step.time))
            } else {
                None
            };
            transactions.push(OwnTransaction {
                step: step.number,
                line: step.line.as_ref().and_then(|line| original_line(sources, line)),
                task: step.task.clone(),
                period,
                content,
            });
        }
    }
    transactions
}

/// Describes a request that ended at `end`. If `lost` contains its response, the response is moved into the result.
fn test_request(
    request: NotableRequest,
    end: SystemTime,
    names: &ServerNames,
    lost: &mut Vec<(String, LostResponse)>,
) -> TestRequest {
    let RequestRecord {
        server,
        method,
        path,
        duration,
        outcome,
        is_read,
        ..
    } = request.record;
    let server = names.name(&server);

    // A dropped response belongs to this request if it answers the same call, and was sent while that was open.
    let is_own = |(sender, response): &(String, LostResponse)| {
        let age = end.duration_since(response.time).unwrap_or(Duration::MAX);
        outcome == RequestOutcome::ConnectionClosed
            && age <= duration
            && (sender, &response.method, &response.path) == (&server, &method, &path)
    };
    let mut lost_status = None;
    if let Some(index) = lost.iter().rposition(is_own) {
        let (_sender, response) = lost.remove(index);
        lost_status = Some(response.status);
    }

    // Services other than ArangoDB may have a token in their paths, as webhooks do.
    let path = if path.starts_with("/_") {
        path
    } else {
        "/…".to_owned()
    };

    TestRequest {
        server,
        method,
        path,
        duration,
        outcome,
        is_read,
        is_repeat: request.is_repeat,
        lost_status,
        keys: Vec::new(),
        effect: None,
    }
}
