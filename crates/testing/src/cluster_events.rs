//! Events of the cluster during a test, from the agency's log.
//!
//! Before a test, the runner only notes the position of the log in a `LogCheckpoint`. If it needs the events later, it
//! replays the log and keeps the revisions (states of the tree) from that position on.

use std::time::{Duration, SystemTime};

use agencysh_doctor::{Event, EventRecorder};
use agencysh_dump::source::Source;
use agencysh_model::Revision;
use agencysh_natives::with_causes;

use crate::test_host::TestHost;

/// Timeout for reading the current log position, which every test has to wait for.
const POSITION_TIMEOUT: Duration = Duration::from_secs(1);

/// Timeout for the whole log.
const LOG_TIMEOUT: Duration = Duration::from_secs(10);

/// The part of the agency's log that was written during a test.
#[derive(Default)]
pub(crate) struct LogExcerpt {
    pub(crate) events: Vec<Event>,
    /// The revisions in their order, from the last one before the test on.
    pub(crate) revisions: Vec<Revision>,
    /// Says why entries may be missing.
    pub(crate) note: Option<String>,
}

/// Converts a time in the log to the clock on which the steps of a test are recorded.
fn on_local_clock(time: SystemTime, cluster_now: SystemTime, local_now: SystemTime) -> SystemTime {
    let skew = cluster_now
        .duration_since(local_now)
        .unwrap_or_else(|behind| behind.duration());
    // A small difference may only be the delay of the response.
    if skew < Duration::from_secs(1) {
        return time;
    }
    let age = cluster_now.duration_since(time).unwrap_or_default();
    local_now.checked_sub(age).unwrap_or(time)
}

/// The position of the agency's log at the start of a test.
#[derive(Debug)]
pub(crate) struct LogCheckpoint {
    /// The last committed entry. Timestamps would only work if the agents' clocks agreed with ours.
    index: Option<u64>,
    pub(crate) time: SystemTime,
}

impl LogCheckpoint {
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

    /// Returns whether this checkpoint was taken after a revision. Times are compared only if the index is unknown.
    fn is_after(&self, revision: &Revision) -> bool {
        match self.index {
            Some(index) => revision.index <= index,
            None => revision.time.is_none_or(|time| time < self.time),
        }
    }

    /// Reads the log since this position. Unless `keeps_all` is set, only the first and the last revision of each term
    /// are kept, which saves memory.
    pub(crate) fn log_since(&self, host: &TestHost, keeps_all: bool) -> LogExcerpt {
        let agency = match host.probe_agency(LOG_TIMEOUT) {
            Some(agency) if !host.is_cancelled() => agency,
            _ => return LogExcerpt::default(),
        };

        let cluster_now = agency.cluster_time().ok().flatten();
        let local_now = host.context().control.environment().system_now();

        let mut recorder = EventRecorder::default();
        // The recorder starts at the last revision before the test, so that it merges no events across tests.
        let mut earlier = None;
        let mut revisions: Vec<Revision> = Vec::new();
        let mut reaches_test_start = false;
        let read = Source::Live(agency).history(&mut |revision| {
            let mut revision = revision.clone();
            if let (Some(time), Some(cluster_now)) = (revision.time, cluster_now) {
                revision.time = Some(on_local_clock(time, cluster_now, local_now));
            }

            if self.is_after(&revision) {
                earlier = Some(revision);
                reaches_test_start = true;
                return;
            }
            if let Some(earlier) = earlier.take() {
                recorder.observe(&earlier);
                revisions.push(earlier);
            }
            recorder.observe(&revision);

            // A revision between two others of the same term is neither the first nor the last of that term.
            if !keeps_all && matches!(revisions.as_slice(), [.., before, _] if before.term == revision.term) {
                revisions.pop();
            }
            revisions.push(revision);
        });
        // If nothing was written during the test, the revision before it has not been added yet.
        revisions.extend(earlier);

        let problem = match read {
            Err(error) => Some(with_causes(&error)),
            Ok(Some(gap)) => Some(gap.reason),
            Ok(None) if reaches_test_start => None,
            Ok(None) => Some("the agency has compacted its log".to_owned()),
        };

        let note = problem.map(|problem| format!("events of the cluster may be missing: {problem}"));
        LogExcerpt {
            events: recorder.events(),
            revisions,
            note,
        }
    }
}
