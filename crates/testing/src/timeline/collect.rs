//! Gathers a timeline from its three sources: the script, the network, and the agency's log.

use std::time::{Duration, SystemTime};

use agencysh_client::http::{LostResponse, RequestOutcome, RequestRecord};
use agencysh_cluster::Server;
use agencysh_natives::cluster::activity::{Activity, ClusterChange, NotableRequest, Step};
use agencysh_runtime::link::ScriptLine;
use agencysh_runtime::script::Location;
use agencysh_runtime::script::sources::Sources;

use super::{EntryKind, SourceLine, TestRequest, Timeline, TimelineEntry};
use crate::cluster_checks::PROBE_TIMEOUT;
use crate::cluster_events::{self, LogPosition};
use crate::test_host::TestHost;

/// The moment at which a timeline starts.
pub(crate) struct TestStart(LogPosition);

impl TestStart {
    pub(crate) fn now(host: &TestHost) -> Self {
        let position = LogPosition::now(host);
        host.context().extension::<Activity>().restart();
        Self(position)
    }

    /// The timeline of a test that has just failed, with its notes. `failure` is the failure's location, if known.
    pub(crate) fn timeline(&self, host: &TestHost, failure: Option<&Location>) -> (Timeline, Vec<String>) {
        // The script's entries are collected first, because time passes while the agency is queried.
        let (start, end) = (self.0.time, host.context().control.environment().system_now());
        let recording = host.context().extension::<Activity>().recording();
        let clusters = host.clusters();
        let lost = clusters.iter().flat_map(|cluster| cluster.backend().lost_responses());
        let mut lost: Vec<_> = lost.filter(|(_, response)| response.time > start).collect();

        let (events, note) = self.0.events_since(host);
        let notes = note.into_iter().chain(cluster_events::server_names(host, &events));
        let has_steps = !recording.changes.is_empty() || !recording.requests.is_empty();
        let names = if has_steps {
            ServerNames::of(host)
        } else {
            ServerNames::default()
        };

        let sources = host.context().extension::<Sources>();
        let entry = |time: Option<SystemTime>, line: Option<ScriptLine>, kind| TimelineEntry {
            after: time.map(|time| time.duration_since(start).unwrap_or_default()),
            line: line.and_then(|line| original_line(&sources, &line)),
            kind,
        };

        let mut steps = Vec::new();
        for Step {
            time,
            number,
            line,
            what,
        } in recording.requests
        {
            let request = test_request(what, time, &names, &mut lost);
            steps.push((number, entry(Some(time), line, EntryKind::Request(request))));
        }
        for Step {
            time,
            number,
            line,
            what,
        } in recording.changes
        {
            steps.push((
                number,
                entry(Some(time), line, EntryKind::Change(names.in_change(what))),
            ));
        }
        steps.sort_by_key(|(number, _)| *number);

        // At equal times, cluster events come first, because they happen before a response reports them.
        let events = events
            .into_iter()
            .map(|event| entry(event.time, None, EntryKind::Event(event)));
        let mut entries: Vec<_> = events.chain(steps.into_iter().map(|(_, step)| step)).collect();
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
            dropped: recording.dropped,
            file: None,
        };
        (timeline, notes.collect())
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

/// The line in the file that the user has, which may be JavaScript.
fn original_line(sources: &Sources, line: &ScriptLine) -> Option<SourceLine> {
    let location = sources.location(&line.source, line.position)?;
    Some(SourceLine::from(&sources.original_location(location)))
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
        ..
    } = request.record;
    let server = names.name(&server);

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
        is_repeat: request.is_repeat,
        lost_status,
    }
}

/// The servers of all clusters of a test.
#[derive(Default)]
struct ServerNames(Vec<Server>);

impl ServerNames {
    fn of(host: &TestHost) -> Self {
        let mut clusters = host.clusters();
        clusters.extend(host.deployment().filter(|deployment| !clusters.contains(deployment)));
        clusters.retain(|cluster| !host.is_cancelled() && cluster.backend().is_started());

        let servers = clusters.iter().flat_map(|cluster| {
            let control = cluster.control().independent_after(PROBE_TIMEOUT);
            cluster.with_control(control).servers().unwrap_or_default()
        });
        Self(servers.collect())
    }

    /// The name of the server with an id or URL; any other text is returned as it is.
    fn name(&self, given: &str) -> String {
        let mut servers = self.0.iter();
        let server = servers.find(|server| server.url == given || server.id.as_deref() == Some(given));
        server.map_or(given, |server| &server.name).to_owned()
    }

    fn in_change(&self, mut change: ClusterChange) -> ClusterChange {
        if let ClusterChange::Network(fault) = &mut change {
            for server in fault.servers_mut() {
                *server = self.name(server);
            }
        }
        change
    }
}
