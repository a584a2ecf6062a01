//! Settings of test runs.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use agencysh_control::RunControl;

/// Settings of test runs.
#[derive(Debug, Clone)]
pub struct TestSettings {
    /// Number of files that run concurrently; at least one.
    pub jobs: usize,
    /// Time limit of a test and of each hook such as `set_up_all`.
    pub timeout: Duration,
    /// Deadline of all tests.
    pub ends_at: Option<Instant>,
    /// Number of retries of a failed test.
    pub retries: u32,
    /// Number of runs of each file, with consecutive seeds; at least one. Each run has its own result.
    pub seeds: u32,
    /// True if the start and the end of each test are written to the agency.
    pub marks: bool,
    /// True if a file fails for leaving something behind even in its own cluster, which is stopped afterwards.
    pub strict: bool,
    /// True if a run succeeds even with [unsupported](crate::Verdict::Unsupported) tests, if another one passes.
    pub allow_unsupported: bool,
    /// The checks for leftover objects that are skipped; see [`ISOLATION_CHECKS`](super::ISOLATION_CHECKS).
    pub skipped_checks: Vec<String>,
    /// Directory for dumps of the agency after failed tests; `None` disables them.
    pub dumps: Option<PathBuf>,
    /// Directory for the stacks of servers and the reports of their sanitizers; `out` by default.
    pub output_directory: PathBuf,
    /// True if the first failure stops the run: tests that are running finish, and the others are skipped.
    pub fail_fast: bool,
    /// True if a file ends at its first failure, without `tear_down` and `tear_down_all`, and its cluster keeps
    /// running: see [`FileResult::kept`](crate::FileResult::kept). Files run on `embedded` servers instead of
    /// `simulated` ones, which no other program could reach.
    pub keep: bool,
}

impl Default for TestSettings {
    fn default() -> Self {
        Self {
            jobs: std::thread::available_parallelism().map_or(1, usize::from),
            timeout: Duration::from_secs(900),
            ends_at: None,
            retries: 0,
            seeds: 1,
            marks: false,
            strict: false,
            allow_unsupported: false,
            skipped_checks: Vec::new(),
            dumps: None,
            output_directory: "out".into(),
            fail_fast: false,
            keep: false,
        }
    }
}

impl TestSettings {
    /// Time limit for a function that starts now; 0 s after the deadline of all tests.
    pub(crate) fn time_limit_from_now(&self) -> CallTimeLimit {
        let left = self.ends_at.map(|end| end.saturating_duration_since(Instant::now()));
        let duration = left.map_or(self.timeout, |left| left.min(self.timeout));
        CallTimeLimit {
            duration,
            timeout: self.timeout,
            ends_at: self.ends_at,
        }
    }

    /// Returns whether the deadline of all tests has passed.
    pub(crate) fn has_ended(&self) -> bool {
        self.ends_at.is_some_and(|end| Instant::now() >= end)
    }
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct CallTimeLimit {
    /// The shorter of the timeout and the time until the deadline of all tests.
    pub(crate) duration: Duration,
    pub(crate) timeout: Duration,
    ends_at: Option<Instant>,
}

impl CallTimeLimit {
    /// The limit on a host's clock. The deadline of all tests is in real time, so it does not limit virtual time.
    /// In a simulation, this sets that deadline on `control` as a separate limit.
    pub(crate) fn for_host(self, control: &RunControl) -> Duration {
        if control.environment().simulation().is_none() {
            return self.duration;
        }
        if let Some(end) = self.ends_at {
            control.limit_real_time(end);
        }
        self.timeout
    }

    /// Returns whether a function that has exceeded the limit was ended by the deadline of all tests.
    pub(crate) fn is_run_deadline(self, control: &RunControl) -> bool {
        match control.environment().simulation() {
            Some(_) => self.ends_at.is_some_and(|end| Instant::now() >= end),
            None => self.duration < self.timeout,
        }
    }
}
