//! The options and the results of test runs.

use std::path::PathBuf;
use std::time::Duration;

use agencysh_testing::{Failure, Glob, Selection, TestSettings};
use serde_json::Value;

use crate::HostError;
use crate::host::RunEnding;

pub use agencysh_testing::Verdict;

/// The options of [`Host::tests`](crate::Host::tests) and of a [`Harness`](crate::Harness). They are those of
/// `agencysh test` with the same names.
#[derive(Debug, Clone, Default)]
#[must_use]
pub struct TestOptions {
    pub(crate) settings: TestSettings,
    pub(crate) selection: Selection,
}

impl TestOptions {
    /// Runs only the tests that match one of the filters. A plain word matches any part of the name of a test or of its
    /// file. A pattern with `*` matches the whole of `test` or of `file::test`.
    pub fn filter(mut self, pattern: &str) -> Self {
        self.selection.filters.push(Glob::parse(pattern));
        self
    }

    /// Sets how many files run at the same time. The default is the number of processors, and 0 counts as 1.
    pub fn jobs(mut self, count: usize) -> Self {
        self.settings.jobs = count.max(1);
        self
    }

    /// Sets the time limit of each test and of each hook, such as `set_up_all`. The default is 900 seconds.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.settings.timeout = timeout;
        self
    }

    /// Sets how often a failed test is repeated. If it then passes, it is [flaky](Verdict::Flaky).
    pub fn retries(mut self, count: u32) -> Self {
        self.settings.retries = count;
        self
    }

    /// Runs each file this many times, with consecutive seeds. 0 counts as 1.
    pub fn seeds(mut self, count: u32) -> Self {
        self.settings.seeds = count.max(1);
        self
    }

    /// Lets a run succeed although tests are [unsupported](Verdict::Unsupported), provided that another one passes.
    pub fn allow_unsupported(mut self) -> Self {
        self.settings.allow_unsupported = true;
        self
    }

    /// Writes a dump of the agency to this directory after each failed test.
    pub fn dumps(mut self, folder: impl Into<PathBuf>) -> Self {
        self.settings.dumps = Some(folder.into());
        self
    }
}

/// The results of [`Host::tests`](crate::Host::tests).
#[derive(Debug, Clone)]
pub struct TestRun(pub(crate) agencysh_testing::TestRun);

impl TestRun {
    /// Returns whether a test has passed and nothing has failed, which is when `agencysh test` exits with 0.
    pub fn succeeded(&self) -> bool {
        self.0.succeeded()
    }

    /// Returns the number of tests with a verdict.
    pub fn count(&self, verdict: Verdict) -> usize {
        self.0.count(verdict)
    }

    /// Returns a result for each test and seed.
    pub fn results(&self) -> Vec<TestResult> {
        let results = self.0.files.iter().flat_map(|file| {
            file.results().map(|test| TestResult {
                file: file.file.clone(),
                name: test.name.clone(),
                seed: file.seed,
                verdict: test.verdict,
                failures: test.failures.iter().map(error_of).collect(),
                output: test.output.clone(),
                duration: test.duration,
            })
        });
        results.collect()
    }

    /// Returns the failures that belong to no test, such as a syntax error in a file.
    pub fn failures_outside_tests(&self) -> Vec<HostError> {
        let failures = self.0.files.iter().flat_map(|file| file.failures_outside_tests());
        failures.map(error_of).collect()
    }

    /// Returns all details, as an object whose `files` each have a list of `tests`.
    pub fn to_json(&self) -> Value {
        self.0.to_json()
    }
}

fn error_of(failure: &Failure) -> HostError {
    failure.error.clone().into()
}

/// The result of one test with one seed.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct TestResult {
    /// The file of the test.
    pub file: PathBuf,
    /// The name of the test.
    pub name: String,
    /// The seed that repeats this run of the file.
    pub seed: u64,
    /// The verdict.
    pub verdict: Verdict,
    /// The errors of the test and of its hooks, from the last attempt that failed.
    pub failures: Vec<HostError>,
    /// The lines that the test has printed and logged.
    pub output: String,
    /// The time that the test took, without its hooks.
    pub duration: Duration,
}

impl HostError {
    /// The results of [`Host::tests`](crate::Host::tests), for the kind `test.run_failed`.
    pub fn test_run(&self) -> Option<&TestRun> {
        match &self.ending {
            Some(RunEnding::FailedTests(run)) => run.downcast_ref(),
            _ => None,
        }
    }
}
