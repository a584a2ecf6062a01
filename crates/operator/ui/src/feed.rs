//! Keeps the model of the page up to date with a running agency.
//!
//! One thread appends log entries as they arrive. Its polls are short, so they also show whether the agency answers.
//! Another thread repeats the diagnosis at intervals. It is replaced when the agency returns, because it may be waiting
//! for a request that was lost, or working on a state from before the outage.

use std::sync::Mutex;
use std::time::Duration;

use agencysh_client::http::HttpError;
use agencysh_client::{AgencyClient, ClientError, READ_INTERVAL};
use agencysh_control::{RunControl, Stop};
use agencysh_dump::source::{LogFollower, Source};
use agencysh_os::lock;

use crate::freshness::Origin;
use crate::model::PageModel;
use crate::report::Report;

/// The limits of the pause between two diagnoses.
const MIN_DIAGNOSIS_PAUSE: Duration = Duration::from_secs(2);
const MAX_DIAGNOSIS_PAUSE: Duration = Duration::from_secs(5);

/// Within these limits, the pause is this many times as long as the computation, which saves CPU time on a large
/// cluster. Waiting for servers does not count.
const DIAGNOSIS_PAUSE_FACTOR: u32 = 4;

/// Time for which the leader holds a poll if nothing is written.
const POLL_TIMEOUT: Duration = Duration::from_millis(500);

/// Timeout of a request for the log, in addition to the time that the whole log has taken at first.
const LOG_TIMEOUT: Duration = Duration::from_secs(5);

/// A model that changes.
#[derive(Debug)]
pub struct Feed {
    model: Mutex<PageModel>,
}

impl Feed {
    /// A feed that begins with this model.
    pub fn new(model: PageModel) -> Self {
        Self {
            model: Mutex::new(model),
        }
    }

    /// Adds the changes of a running agency and keeps diagnosing it until the client's control stops. If another agency
    /// takes its place, the model is replaced.
    pub fn follow(&self, mut client: AgencyClient) -> Stop {
        loop {
            match self.follow_agency(&client).and_then(|()| self.start_anew(client)) {
                Ok(successor) => client = successor,
                Err(stop) => return stop,
            }
        }
    }

    pub(crate) fn model(&self) -> PageModel {
        lock(&self.model).clone()
    }

    /// Follows the log and repeats the diagnosis until the endpoints lead to another agency.
    fn follow_agency(&self, client: &AgencyClient) -> Result<(), Stop> {
        std::thread::scope(|scope| {
            let start_diagnoses = |delay| {
                let control = client.control().independent();
                let client = client.lend_to(control.clone());
                scope.spawn(move || self.repeat_diagnosis(&client, delay));
                control
            };

            let mut diagnoses = start_diagnoses(MIN_DIAGNOSIS_PAUSE);
            let result = self.follow_log(client, || {
                diagnoses.interrupt();
                diagnoses = start_diagnoses(Duration::ZERO);
            });
            diagnoses.interrupt();
            result
        })
    }

    /// Appends log entries to the model until the endpoints lead to another agency.
    fn follow_log(&self, client: &AgencyClient, mut restart_diagnoses: impl FnMut()) -> Result<(), Stop> {
        let PageModel {
            clock,
            last_read,
            log_read_time,
            ..
        } = self.model();
        let client = client.clone().with_timeout(LOG_TIMEOUT + log_read_time);
        let mut follower = LogFollower::new(client, last_read, POLL_TIMEOUT);

        loop {
            let start = clock.now();
            match follower.read_round() {
                Ok(round) => {
                    let origin = if round.copy_gap.is_some() {
                        Origin::Copy
                    } else {
                        Origin::Leader
                    };
                    if lock(&self.model).freshness.record_answer(start..clock.now(), origin) {
                        restart_diagnoses();
                    }
                    lock(&self.model).append(round);
                }
                Err(ClientError::Stopped(stop)) => return Err(stop),
                // Even rejected credentials may be temporary, as during a secret rotation.
                Err(error) => {
                    lock(&self.model).freshness.record_read_error(error.to_string());
                    if matches!(error, ClientError::Http(HttpError::OtherAgency { .. })) {
                        return Ok(());
                    }
                }
            }
            follower.pause()?;
        }
    }

    /// Replaces the model with one of the agency that the endpoints lead to now, and returns its client. If a topology
    /// file forbids that agency, both stay as they are.
    fn start_anew(&self, client: AgencyClient) -> Result<AgencyClient, Stop> {
        loop {
            client.control().sleep(READ_INTERVAL)?;
            let Some(successor) = client.leave_agency() else {
                return Ok(client);
            };

            let source = Source::Live(successor.clone());
            let name = successor.endpoints().join(", ");
            let target = lock(&self.model).target.clone();
            let checked = successor.check_endpoints().map_err(Into::into);
            match checked.and_then(|()| PageModel::read(name, &source, target)) {
                Ok(model) => {
                    *lock(&self.model) = model;
                    return Ok(successor);
                }
                Err(error) => lock(&self.model).freshness.record_read_error(error.to_string()),
            }
        }
    }

    /// Diagnoses the agency after `pause`, and then at intervals, until the client's control stops.
    fn repeat_diagnosis(&self, client: &AgencyClient, mut pause: Duration) {
        let source = Source::Live(client.clone());
        while client.control().sleep(pause).is_ok() {
            let computation = self.diagnose(&source, client.control());
            pause = (computation * DIAGNOSIS_PAUSE_FACTOR).clamp(MIN_DIAGNOSIS_PAUSE, MAX_DIAGNOSIS_PAUSE);
        }
    }

    /// Replaces the report with one on a fresh snapshot, and returns the time of the computation. The model is not
    /// locked meanwhile.
    fn diagnose(&self, source: &Source, control: &RunControl) -> Duration {
        let clock = lock(&self.model).clock;
        let read_at = clock.now();
        let snapshot = source.checked_snapshot();

        let computation_start = clock.now();
        let result = snapshot.map(|snapshot| {
            let events = lock(&self.model).recorded_events();
            let target = lock(&self.model).target.clone();
            (Report::latest(snapshot, &events, target).read_at(read_at), events)
        });
        let end = clock.now();

        // A thread that has been replaced must not overwrite the result of its successor.
        let mut model = lock(&self.model);
        if control.check().is_ok() {
            match result {
                Ok((report, events)) => {
                    model.replace_report(report, events);
                    model.freshness.record_diagnosis(read_at..end);
                }
                Err(error) => model.freshness.record_diagnosis_error(error.to_string()),
            }
        }
        end.saturating_sub(computation_start)
    }
}
