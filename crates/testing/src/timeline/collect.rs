//! Gathers a timeline from its three sources: the script, the emulator, and the agency's log.
//!
//! The script's part consists of *steps*: its requests, and its changes to servers and network. They are numbered in
//! the order in which they were recorded, which breaks ties between equal times. The other sources explain the steps
//! where they can: the log shows what a write has changed, and the emulator which response it has dropped.

use std::ops::RangeInclusive;
use std::time::{Duration, SystemTime};

use agencysh_client::http::{LostResponse, RequestOutcome, RequestRecord};
use agencysh_model::Revision;
use agencysh_natives::cluster::activity::{Activity, NotableRequest, RecordedStep, Recording};
use agencysh_runtime::link::ScriptLine;
use agencysh_runtime::script::Location;
use agencysh_runtime::source::Sources;

use super::names::ServerNames;
use super::transactions::{DecidedTransaction, OwnTransaction, TransactionExplainer};
use super::{EntryKind, FailedElection, SourceLine, TestRequest, Timeline, TimelineEntry};
use crate::cluster_events::LogCheckpoint;
use crate::test_host::TestHost;

/// The moment at which a timeline starts.
pub(crate) struct TestStart(LogCheckpoint);

impl TestStart {
    /// The time since this moment, on the clock of the host.
    pub(crate) fn elapsed(&self, host: &TestHost) -> Duration {
        let now = host.context().control.environment().system_now();
        now.duration_since(self.0.time).unwrap_or_default()
    }

    /// Starts a timeline, and discards the steps that the host has recorded so far.
    pub(crate) fn now(host: &TestHost) -> Self {
        let position = LogCheckpoint::now(host);
        host.context().extension::<Activity>().restart();
        Self(position)
    }

    /// The timeline of a test that has just failed, with its notes. `failure` is the failure's location, if known.
    pub(crate) fn timeline(&self, host: &TestHost, failure: Option<&Location>) -> (Timeline, Vec<String>) {
        // The script's entries are collected first, because time passes while the agency is queried.
        let start = self.0.time;
        let end = host.context().control.environment().system_now();
        let recording = host.context().extension::<Activity>().recording();
        let clusters = host.clusters();
        let lost = clusters.iter().flat_map(|cluster| cluster.backend().lost_responses());
        let mut lost: Vec<_> = lost.filter(|(_, response)| response.time > start).collect();

        let Recording {
            changes,
            writes,
            requests,
            dropped,
            ..
        } = recording;
        let mut requests: Vec<_> = requests.into_iter().chain(writes).collect();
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
        let entry = |time: Option<SystemTime>, line: Option<ScriptLine>, kind| TimelineEntry {
            after: time.map(|time| time.duration_since(start).unwrap_or_default()),
            line: line.and_then(|line| original_line(&sources, &line)),
            kind,
        };

        let transactions = own_transactions(&requests, &sources, &names);
        let mut explainer = TransactionExplainer::new(&transactions, &log.revisions, &names);
        let mut steps = Vec::new();
        for step in requests {
            let sent = start_of(&step);
            let mut request = test_request(step.what, step.time, &names, &mut lost);
            (request.keys, request.effect) = explainer.explain(step.number);

            // A change is listed before the events that it causes, and a failure after those that have caused it.
            let time = if request.is_change() { sent } else { step.time };
            steps.push((step.number, entry(Some(time), step.line, EntryKind::Request(request))));
        }
        for step in changes {
            let change = EntryKind::Change(names.in_change(step.what));
            steps.push((step.number, entry(Some(step.time), step.line, change)));
        }
        steps.sort_by_key(|(number, _)| *number);

        let elections = failed_elections(host, &log.revisions, start..=end);

        // The final sort is stable. Cluster events are added first, because at equal times they happen before the
        // response that reports them.
        let mut entries = Vec::new();
        for (time, election) in elections {
            entries.push(entry(time, None, EntryKind::FailedElection(election)));
        }
        for (time, write) in explainer.rival_writes() {
            entries.push(entry(time, None, write));
        }
        for event in log.events {
            entries.push(entry(event.time, None, EntryKind::Event(names.in_event(event))));
        }
        entries.extend(steps.into_iter().map(|(_, step)| step));
        // `test_request` has taken out the responses to the test's own requests.
        for (server, response) in lost {
            let time = Some(response.time);
            entries.push(entry(time, None, EntryKind::LostResponse(server, response)));
        }

        // A failure alone needs no timeline.
        if !entries.is_empty() {
            entries.push(TimelineEntry {
                line: failure.map(SourceLine::from),
                ..entry(Some(end), None, EntryKind::Failure)
            });
        }
        entries.sort_by_key(|entry| entry.after);

        let timeline = Timeline {
            entries,
            dropped,
            file: None,
        };
        let mut notes = Vec::from_iter(log.note);
        notes.extend(names.note());
        (timeline, notes)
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
fn original_line(sources: &Sources, line: &ScriptLine) -> Option<SourceLine> {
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
    let lost_status = lost.iter().rposition(is_own).map(|index| lost.remove(index).1.status);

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
