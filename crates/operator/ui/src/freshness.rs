//! How old the data of a running agency is, and whether it still counts as current.
//!
//! All times are durations on a [`Clock`], so that no clocks of different machines are compared.

use std::ops::Range;
use std::time::{Duration, Instant, SystemTime};

use serde::Serialize;

/// The agency counts as silent if an answer takes this much longer than the previous one.
const SILENCE_LIMIT: Duration = Duration::from_secs(4);

/// A diagnosis is outdated at this age, even if the agency answers. A slow one gets `DIAGNOSIS_AGE_FACTOR` times its
/// own duration on top, because its successor will need as long.
const MAX_DIAGNOSIS_AGE: Duration = Duration::from_secs(15);
const DIAGNOSIS_AGE_FACTOR: u32 = 2;

/// Measures the time since its start.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Clock {
    monotonic_start: Instant,
    system_start: SystemTime,
}

impl Clock {
    pub(crate) fn start() -> Self {
        Self {
            monotonic_start: Instant::now(),
            system_start: SystemTime::now(),
        }
    }

    pub(crate) fn now(&self) -> Duration {
        // The monotonic clock stands still while a laptop sleeps, and the system's clock may be set back.
        let by_system = self.system_start.elapsed().unwrap_or_default();
        self.monotonic_start.elapsed().max(by_system)
    }
}

/// Whose state an answer has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    Leader,
    /// An agent's own copy, as the leader cannot be read.
    Copy,
}

/// When the agency has last answered, and when it was last diagnosed.
#[derive(Clone, Debug)]
pub(crate) struct Freshness {
    /// From the request to the answer.
    answer: Range<Duration>,
    origin: Option<Origin>,
    /// Why the requests since that answer have failed.
    read_error: Option<String>,
    /// When the agency has last returned, or has lost or got its leader. An earlier diagnosis is outdated.
    changed_at: Duration,
    /// From the first request of the latest diagnosis to its result.
    diagnosis: Range<Duration>,
    /// Why the diagnoses since then have failed.
    diagnosis_error: Option<String>,
}

/// A [`Freshness`] at one moment, as the page gets it. Times are in milliseconds.
#[derive(Debug, Serialize)]
pub(crate) struct FreshnessReport {
    now: u128,
    answered_at: u128,
    /// When the state for the latest diagnosis was read.
    read_at: u128,
    /// A diagnosis of a state that was read before this time is outdated.
    valid_since: u128,
    is_silent: bool,
    /// Why the agency is silent, if that is known, or else why it cannot be diagnosed.
    error: Option<String>,
}

impl Freshness {
    /// Begins with the first diagnosis.
    pub(crate) fn new(diagnosis: Range<Duration>) -> Self {
        Self {
            answer: diagnosis.end..diagnosis.end,
            origin: None,
            read_error: None,
            changed_at: Duration::ZERO,
            diagnosis,
            diagnosis_error: None,
        }
    }

    /// Records an answer of the agency. Returns whether it makes the diagnoses so far outdated, even a running one.
    pub(crate) fn record_answer(&mut self, answer: Range<Duration>, origin: Origin) -> bool {
        let has_new_origin = self.origin.is_some_and(|former| former != origin);
        let has_changed = has_new_origin || self.is_silent(answer.end);
        if has_changed {
            self.changed_at = answer.end;
            self.diagnosis_error = None;
        }

        self.answer = answer;
        self.origin = Some(origin);
        self.read_error = None;
        has_changed
    }

    pub(crate) fn record_read_error(&mut self, error: String) {
        self.read_error = Some(error);
    }

    pub(crate) fn record_diagnosis(&mut self, diagnosis: Range<Duration>) {
        self.diagnosis = diagnosis;
        self.diagnosis_error = None;
    }

    pub(crate) fn record_diagnosis_error(&mut self, error: String) {
        self.diagnosis_error = Some(error);
    }

    pub(crate) fn report(&self, now: Duration) -> FreshnessReport {
        let max_age = MAX_DIAGNOSIS_AGE + length(&self.diagnosis) * DIAGNOSIS_AGE_FACTOR;
        let is_silent = self.is_silent(now);
        let error = if is_silent {
            &self.read_error
        } else {
            &self.diagnosis_error
        };

        FreshnessReport {
            now: now.as_millis(),
            answered_at: self.answer.end.as_millis(),
            read_at: self.diagnosis.start.as_millis(),
            valid_since: self.changed_at.max(now.saturating_sub(max_age)).as_millis(),
            is_silent,
            error: error.clone(),
        }
    }

    fn is_silent(&self, now: Duration) -> bool {
        now > self.answer.end + length(&self.answer) + SILENCE_LIMIT
    }
}

fn length(period: &Range<Duration>) -> Duration {
    period.end.saturating_sub(period.start)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seconds(start: u64, end: u64) -> Range<Duration> {
        Duration::from_secs(start)..Duration::from_secs(end)
    }

    fn report_at(freshness: &Freshness, second: u64) -> FreshnessReport {
        freshness.report(Duration::from_secs(second))
    }

    fn is_outdated(freshness: &Freshness, second: u64) -> bool {
        let report = report_at(freshness, second);
        report.read_at < report.valid_since
    }

    #[test]
    fn the_agency_is_silent_once_an_answer_takes_much_longer_than_the_last() {
        let mut freshness = Freshness::new(seconds(0, 1));
        assert!(!freshness.record_answer(seconds(1, 4), Origin::Leader));
        freshness.record_read_error("refused".to_owned());

        let [early, late] = [11, 12].map(|second| report_at(&freshness, second));
        assert_eq!((early.is_silent, early.error), (false, None));
        assert_eq!((late.is_silent, late.error.as_deref()), (true, Some("refused")));
    }

    #[test]
    fn after_a_silence_only_a_new_diagnosis_is_current() {
        let mut freshness = Freshness::new(seconds(0, 1));
        assert!(freshness.record_answer(seconds(9, 10), Origin::Leader));
        freshness.record_diagnosis(seconds(3, 10));
        assert!(is_outdated(&freshness, 10));

        freshness.record_diagnosis(seconds(10, 11));
        assert!(!is_outdated(&freshness, 11));
    }

    #[test]
    fn the_loss_and_the_return_of_the_leader_each_need_a_new_diagnosis() {
        let mut freshness = Freshness::new(seconds(0, 1));
        let origins = [Origin::Leader, Origin::Copy, Origin::Copy, Origin::Leader];
        let changes = origins.map(|origin| freshness.record_answer(seconds(1, 2), origin));
        assert_eq!(changes, [false, true, false, true]);
    }

    #[test]
    fn a_diagnosis_without_a_successor_becomes_outdated_and_a_slow_one_later() {
        for (duration, expected) in [(1, [false, true]), (20, [false, false])] {
            let freshness = Freshness::new(seconds(0, duration));
            let outdated = [10, 30].map(|seconds| is_outdated(&freshness, duration + seconds));
            assert_eq!(outdated, expected, "{duration}");
        }
    }
}
