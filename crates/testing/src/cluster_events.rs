//! Events of the cluster during a test, from the agency's log.

use std::time::{Duration, SystemTime};

use agencysh_cluster::Role;
use agencysh_doctor::{Event, EventRecorder};
use agencysh_dump::source::Source;
use agencysh_natives::with_causes;

use crate::test_host::TestHost;

/// Timeout for reading the current log position, which every test has to wait for.
const POSITION_TIMEOUT: Duration = Duration::from_secs(1);

/// Timeout for the whole log.
const LOG_TIMEOUT: Duration = Duration::from_secs(10);

/// The position of the agency's log at the start of a test.
pub(crate) struct LogPosition {
    /// The last committed entry. Timestamps would only work if the agents' clocks agreed with ours.
    index: Option<u64>,
    pub(crate) time: SystemTime,
}

impl LogPosition {
    pub(crate) fn now(host: &TestHost) -> Self {
        let config = host
            .probe_agency(POSITION_TIMEOUT)
            .and_then(|agency| agency.config(None).ok());
        let index = config.and_then(|config| config["commitIndex"].as_u64());
        Self {
            index,
            time: host.context().control.environment().system_now(),
        }
    }

    /// The events since this position, and a note if some may be missing.
    pub(crate) fn events_since(&self, host: &TestHost) -> (Vec<Event>, Option<String>) {
        let agency = host.probe_agency(LOG_TIMEOUT).filter(|_| !host.is_cancelled());
        let Some(agency) = agency else {
            return (Vec::new(), None);
        };

        let mut recorder = EventRecorder::default();
        // the recorder starts at the last revision before the test, so that it merges no events across tests
        let mut earlier = None;
        let mut has_begin = false;
        let read = Source::Live(agency).history(&mut |revision| {
            let is_earlier = match self.index {
                Some(index) => revision.index <= index,
                None => revision.time.is_none_or(|time| time < self.time),
            };
            if is_earlier {
                earlier = Some(revision.clone());
                has_begin = true;
                return;
            }
            if let Some(earlier) = earlier.take() {
                recorder.observe(&earlier);
            }
            recorder.observe(revision);
        });

        let problem = match read {
            Err(error) => Some(with_causes(&error)),
            Ok(Some(gap)) => Some(gap.reason),
            Ok(None) => (!has_begin).then(|| "the agency has compacted its log".to_owned()),
        };

        let note = problem.map(|problem| format!("events of the cluster may be missing: {problem}"));
        (recorder.events(), note)
    }
}

/// A note that gives the agency's and the runner's name for the servers in these events. The names can differ: the
/// agency numbers servers in order of registration, and the runner in start order.
pub(crate) fn server_names(host: &TestHost, events: &[Event]) -> Option<String> {
    let cluster = host.cluster().filter(|_| !events.is_empty())?;
    let cluster = cluster.with_control(cluster.control().independent_after(LOG_TIMEOUT));
    let is_named = |id: &String| events.iter().any(|event| event.servers.contains(id));

    let servers = cluster.servers().ok()?;
    let named = servers.iter().filter(|server| server.id.as_ref().is_some_and(is_named));
    let names: Vec<String> = named
        .filter_map(|server| {
            // Agents have no short names, so events show their ids.
            let shown = match server.role {
                Role::Agent => server.id.clone(),
                _ => cluster.short_name(server).ok().flatten(),
            };
            Some(format!("{} is {}", shown?, server.name))
        })
        .collect();
    (!names.is_empty()).then(|| names.join(", "))
}
