//! Results of tests, and the events that report the progress of a run.
//!
//! A `TestRun` has a `FileResult` for each file and seed, which has a `TestResult` for each test. A `Failure` belongs
//! to a test, or to the file if it occurs outside of tests. "Not failed" does not imply "succeeded": an unsupported
//! test is no failure, but by default it keeps its file from succeeding.

use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;
use std::time::Duration;

use agencysh_cluster::Cluster;
use agencysh_runtime::script::ScriptError;

use crate::Timeline;
use crate::expected_failures::Expectation;

/// Verdict of a test.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    /// Passed.
    Passed,
    /// Passed after retries.
    Flaky,
    /// Failed.
    Failed,
    /// It needs something that the emulator does not support, and had not failed before it asked for that.
    Unsupported,
    /// Not run, skipped by the test itself, or failed as it has expected.
    Skipped,
}

impl Verdict {
    /// Name in reports.
    pub fn name(self) -> &'static str {
        match self {
            Self::Passed => "passed",
            Self::Flaky => "flaky",
            Self::Failed => "failed",
            Self::Unsupported => "unsupported",
            Self::Skipped => "skipped",
        }
    }
}

/// Part of a file or test in which something failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Phase {
    /// Reading and compiling the file, and its statements outside of functions.
    Load,
    /// Starting the servers that the file needs.
    Cluster,
    /// `set_up_all`.
    SetUpAll,
    /// `set_up`.
    SetUp,
    /// The test itself.
    Test,
    /// A failure after which the test continued, such as a soft check, or a warning about the file.
    Check,
    /// A function of `test::defer`.
    Defer,
    /// `tear_down`.
    TearDown,
    /// `tear_down_all`.
    TearDownAll,
    /// Objects that the file left behind.
    Isolation,
}

impl Phase {
    /// Name in reports.
    pub fn name(self) -> &'static str {
        match self {
            Self::Load => "load",
            Self::Cluster => "cluster",
            Self::SetUpAll => "set_up_all",
            Self::SetUp => "set_up",
            Self::Test => "test",
            Self::Check => "check",
            Self::Defer => "defer",
            Self::TearDown => "tear_down",
            Self::TearDownAll => "tear_down_all",
            Self::Isolation => "isolation",
        }
    }
}

impl fmt::Display for Phase {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.name())
    }
}

/// A failure.
#[derive(Debug, Clone, PartialEq)]
pub struct Failure {
    /// Part of the file or test.
    pub phase: Phase,
    /// Error with its location in the script.
    pub error: ScriptError,
    /// Further text, such as the stacks of a server.
    pub sections: Vec<Section>,
    /// True if it came before any unsupported feature that its test or hook has asked for.
    pub(crate) precedes_unsupported: bool,
}

impl Failure {
    /// A failure without sections.
    pub fn new(phase: Phase, error: ScriptError) -> Self {
        Self {
            phase,
            error: error.without_secrets(),
            sections: Vec::new(),
            precedes_unsupported: false,
        }
    }
}

/// Text that belongs to a failure. It is displayed as its title and the indented lines.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Section {
    /// One line without a colon, such as `stacks of dbserver1`.
    pub title: String,
    /// Lines without colours.
    pub text: String,
}

impl fmt::Display for Section {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(formatter, "{}:", self.title)?;
        self.text.lines().try_for_each(|line| writeln!(formatter, "  {line}"))
    }
}

/// The cluster of a failed file. Its servers run until the last clone of this is dropped.
#[derive(Debug, Clone)]
pub struct KeptCluster {
    /// The cluster, without a deadline.
    pub cluster: Cluster,
    /// Endpoints of the agents, for `--endpoint`.
    pub agents: Vec<String>,
    /// Endpoints of the coordinators.
    pub coordinators: Vec<String>,
}

/// Result of a test.
#[derive(Debug, Clone)]
pub struct TestResult {
    /// Name of its function, with the values of its parameters in brackets if it has any.
    pub name: String,
    /// The result.
    pub verdict: Verdict,
    /// The failures in order. For a flaky test, they come from the last failed attempt.
    pub failures: Vec<Failure>,
    /// Reason if it was skipped.
    pub skip_reason: Option<String>,
    /// The unsupported features that the test has used, such as `POST /_api/view`. This includes what happened
    /// while the file was loaded, and in `set_up_all`.
    pub unsupported: Vec<String>,
    /// Number of attempts.
    pub attempts: u32,
    /// Duration of the test function in the last attempt.
    pub duration: Duration,
    /// Duration of `set_up`.
    pub set_up: Duration,
    /// Duration of `tear_down` and of the deferred functions.
    pub tear_down: Duration,
    /// Output and log messages; of a long output, the beginning and the end.
    pub output: String,
    /// Additional information, such as the path of a dump.
    pub notes: Vec<String>,
    /// The events from `set_up` until the failure; empty if the test has never failed.
    pub timeline: Timeline,
    /// Set if it has called `test::expect_failure`, and has had no other failure.
    pub(crate) expectation: Option<Expectation>,
}

impl TestResult {
    /// A result without failures.
    pub fn new(name: &str, verdict: Verdict) -> Self {
        Self {
            name: name.to_owned(),
            verdict,
            failures: Vec::new(),
            skip_reason: None,
            unsupported: Vec::new(),
            attempts: 0,
            duration: Duration::ZERO,
            set_up: Duration::ZERO,
            tear_down: Duration::ZERO,
            output: String::new(),
            notes: Vec::new(),
            timeline: Timeline::default(),
            expectation: None,
        }
    }

    pub(crate) fn skipped(name: &str, reason: &str) -> Self {
        Self {
            skip_reason: Some(reason.to_owned()),
            ..Self::new(name, Verdict::Skipped)
        }
    }

    pub(crate) fn failed(name: &str, failure: &Failure) -> Self {
        Self {
            failures: vec![failure.clone()],
            ..Self::new(name, Verdict::Failed)
        }
    }

    /// Returns whether `name` is its name, or that of the function whose case it is.
    pub fn is_named(&self, name: &str) -> bool {
        self.name == name || crate::function_of_case(&self.name) == Some(name)
    }

    /// A sentence that says what is [unsupported](Self::unsupported) and what to do; `None` if nothing is unsupported.
    pub fn unsupported_message(&self) -> Option<String> {
        let features = self.unsupported.join(", ");
        if features.is_empty() {
            return None;
        }
        let backend = agencysh_client::unsupported::sufficient_backend(self.unsupported.iter().map(String::as_str));
        let remedy = backend.map_or("a real arangod".to_owned(), |backend| format!("--backend {backend}"));
        Some(format!("the emulator does not support {features}; use {remedy}"))
    }

    /// Returns whether it has ended with a failure, even if that does not count because the test is unsupported.
    pub fn ended_with_failure(&self) -> bool {
        self.verdict != Verdict::Flaky && !self.failures.is_empty()
    }

    /// Returns whether it is skipped because it has failed after `test::expect_failure`.
    pub fn has_failed_as_expected(&self) -> bool {
        self.verdict == Verdict::Skipped && !self.expected_failures().is_empty()
    }

    pub(crate) fn expected_failures(&self) -> &[Failure] {
        match &self.expectation {
            Some(Expectation::Met(failures)) => failures,
            _ => &[],
        }
    }

    /// Returns whether a time limit ended the test or a hook, so that parts of it may still be running.
    pub(crate) fn timed_out(&self) -> bool {
        let mut failures = self.failures.iter().chain(self.expected_failures());
        failures.any(|failure| failure.error.stop.is_some())
    }

    /// Duration including `set_up` and `tear_down`.
    pub fn total_duration(&self) -> Duration {
        self.set_up + self.duration + self.tear_down
    }
}

/// Result of a file with one seed.
#[derive(Debug, Clone, Default)]
pub struct FileResult {
    /// Path as it was named or found.
    pub file: PathBuf,
    /// The seed of its random numbers, and of its cluster if that was simulated.
    pub seed: u64,
    /// True if the run has several seeds.
    pub(crate) has_other_seeds: bool,
    /// True if its cluster was simulated.
    pub is_simulated: bool,
    /// True if it requires DB-servers or coordinators.
    pub has_members: bool,
    /// Results of its tests in order.
    pub tests: Vec<TestResult>,
    /// The first line of each test that is a function of the file, counted from 1.
    pub lines: BTreeMap<String, usize>,
    /// Failures outside of tests in order. A failure of `set_up_all` is also listed at each test.
    pub failures: Vec<Failure>,
    /// The unsupported phases outside of tests, unless the tests already carry that verdict instead. Each has the name
    /// of its [`Phase`] and the failure that it ended with, if any.
    pub unsupported_phases: Vec<TestResult>,
    /// True if it succeeds even with unsupported tests or phases.
    pub allows_unsupported: bool,
    /// Reason if the whole file was skipped.
    pub skip_reason: Option<String>,
    /// In a listing, a line that says why the tests that the file adds are missing.
    pub listing_note: Option<String>,
    /// Output and log messages outside of tests.
    pub output: String,
    /// Additional information.
    pub notes: Vec<String>,
    /// The file's cluster, if the file failed and [`TestSettings::keep`](crate::TestSettings::keep) is set.
    pub kept: Option<KeptCluster>,
    /// Time taken to start the file's servers and run its top-level statements.
    pub start: Duration,
    /// Duration of `set_up_all`.
    pub set_up_all: Duration,
    /// Duration of `tear_down_all`.
    pub tear_down_all: Duration,
    /// Total duration.
    pub duration: Duration,
}

impl FileResult {
    /// Path in reports and filters.
    pub fn name(&self) -> String {
        self.file.to_string_lossy().into_owned()
    }

    /// The path, with the seed if the run has several.
    pub fn display_name(&self) -> String {
        self.with_seed(self.name())
    }

    /// `FILE::TEST`, with the seed if the run has several.
    pub fn display_name_of(&self, test: &TestResult) -> String {
        self.with_seed(format!("{}::{}", self.name(), test.name))
    }

    fn with_seed(&self, name: String) -> String {
        if self.has_other_seeds {
            format!("{name} (seed {})", self.seed)
        } else {
            name
        }
    }

    /// Returns whether the file, or one of its tests, was skipped because the run ended for this reason.
    pub(crate) fn has_skips_for(&self, stopped: StopReason) -> bool {
        let reason = Some(stopped.reason());
        self.skip_reason.as_deref() == reason || self.tests.iter().any(|test| test.skip_reason.as_deref() == reason)
    }

    /// Returns whether a test or anything else in the file has failed, even if a retry has passed.
    fn has_failed_once(&self) -> bool {
        self.has_failed() || self.count(Verdict::Flaky) > 0
    }

    /// Returns whether it has a failure that may depend on the seed, unlike a syntax error that keeps it from loading.
    pub fn needs_seed_to_repeat(&self) -> bool {
        let of_tests = self.tests.iter().flat_map(|test| &test.failures);
        let mut failures = self.failures.iter().chain(of_tests);
        self.has_failed_once()
            && failures.any(|failure| failure.phase != Phase::Load || !failure.error.is_source_error())
    }

    /// Failures that are not listed at any test.
    pub fn failures_outside_tests(&self) -> impl Iterator<Item = &Failure> {
        self.failures
            .iter()
            .filter(|failure| !self.tests.iter().any(|test| test.failures.contains(failure)))
    }

    /// Number of tests with this verdict.
    pub fn count(&self, verdict: Verdict) -> usize {
        self.tests.iter().filter(|test| test.verdict == verdict).count()
    }

    /// The skip reason, if the file was skipped before its tests were known, so that no test result shows the skip.
    pub fn skip_reason_without_tests(&self) -> Option<&str> {
        if self.tests.is_empty() {
            self.skip_reason.as_deref()
        } else {
            None
        }
    }

    /// Its tests, and then its unsupported phases.
    pub fn results(&self) -> impl Iterator<Item = &TestResult> {
        self.tests.iter().chain(&self.unsupported_phases)
    }

    /// Returns whether a result with this verdict lets the file succeed.
    pub fn accepts(&self, verdict: Verdict) -> bool {
        match verdict {
            Verdict::Passed | Verdict::Flaky | Verdict::Skipped => true,
            Verdict::Unsupported => self.allows_unsupported,
            Verdict::Failed => false,
        }
    }

    /// Returns whether a test or anything else in the file has failed.
    pub fn has_failed(&self) -> bool {
        !self.failures.is_empty() || self.count(Verdict::Failed) > 0
    }

    /// Returns whether nothing failed, and nothing is unsupported unless that is allowed.
    pub fn succeeded(&self) -> bool {
        self.failures.is_empty() && self.results().all(|result| self.accepts(result.verdict))
    }
}

/// Reason for the early end of a test run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StopReason {
    /// It was interrupted.
    Interrupted,
    /// The deadline of all tests has passed.
    Deadline,
    /// A failure has ended it, because of [`TestSettings::fail_fast`](crate::TestSettings::fail_fast).
    FailFast,
}

impl StopReason {
    /// Skip reason of the remaining tests.
    pub(crate) fn reason(self) -> &'static str {
        match self {
            Self::Interrupted => "interrupted",
            Self::Deadline => "the deadline of all tests has passed",
            Self::FailFast => "an earlier test has failed",
        }
    }
}

/// Result of a test run.
#[derive(Debug, Clone)]
pub struct TestRun {
    /// Results of the files in order, seed by seed.
    pub files: Vec<FileResult>,
    /// Total duration.
    pub duration: Duration,
    /// Reason if it ended early.
    pub stopped: Option<StopReason>,
}

impl TestRun {
    /// Number of tests with this verdict.
    pub fn count(&self, verdict: Verdict) -> usize {
        self.files.iter().map(|file| file.count(verdict)).sum()
    }

    /// The seeds whose worst result is this verdict, in order. A seed that was cut short counts as skipped instead of
    /// passed, and one that never started is not listed.
    pub fn seeds(&self, verdict: Verdict) -> Vec<u64> {
        let by_seed = self.files.chunk_by(|left, right| left.seed == right.seed);
        // The first seed has a result for every file.
        let file_count = self
            .files
            .iter()
            .take_while(|file| file.seed == self.files[0].seed)
            .count();
        by_seed
            .filter(|files| self.verdict_of_seed(files, file_count) == verdict)
            .map(|files| files[0].seed)
            .collect()
    }

    /// The worst verdict among the `files` of one seed. It passes only if all `file_count` files have a result and the
    /// early end of the run has skipped none of their tests.
    fn verdict_of_seed(&self, files: &[FileResult], file_count: usize) -> Verdict {
        let has = |verdict: Verdict| {
            files
                .iter()
                .flat_map(FileResult::results)
                .any(|test| test.verdict == verdict)
        };
        let has_skips = |stopped: StopReason| files.iter().any(|file| file.has_skips_for(stopped));

        if files.iter().any(FileResult::has_failed) {
            Verdict::Failed
        } else if has(Verdict::Unsupported) {
            Verdict::Unsupported
        } else if has(Verdict::Flaky) {
            Verdict::Flaky
        } else if has(Verdict::Passed) && files.len() == file_count && !self.stopped.is_some_and(has_skips) {
            Verdict::Passed
        } else {
            Verdict::Skipped
        }
    }

    /// Number of failed tests and of failures outside of tests.
    pub fn failures(&self) -> usize {
        let outside_tests: usize = self
            .files
            .iter()
            .map(|file| file.failures_outside_tests().count())
            .sum();
        self.count(Verdict::Failed) + outside_tests
    }

    /// Number of unsupported tests and [phases](FileResult::unsupported_phases).
    pub fn unsupported(&self) -> usize {
        let results = self.files.iter().flat_map(FileResult::results);
        results.filter(|result| result.verdict == Verdict::Unsupported).count()
    }

    /// Returns whether the run [is clean](Self::is_clean) and a test has passed, or failed as expected. Without one, it
    /// proves nothing.
    pub fn succeeded(&self) -> bool {
        let is_proof = |test: &TestResult| {
            matches!(test.verdict, Verdict::Passed | Verdict::Flaky) || test.has_failed_as_expected()
        };
        self.is_clean() && self.files.iter().flat_map(|file| &file.tests).any(is_proof)
    }

    /// Returns whether all files have [succeeded](FileResult::succeeded) and the run was complete. This is also true if
    /// there were no tests, or all were skipped.
    pub fn is_clean(&self) -> bool {
        self.stopped.is_none() && self.files.iter().all(FileResult::succeeded)
    }

    /// Number of tests.
    pub fn tests(&self) -> usize {
        self.files.iter().map(|file| file.tests.len()).sum()
    }
}

/// Progress of a test run.
#[derive(Debug, Clone, Copy)]
pub enum TestEvent<'a> {
    /// All files have been read.
    RunBegan {
        /// Number of files per seed.
        files: usize,
        /// Number of test functions per seed.
        tests: usize,
        /// Number of times that a file is to run, over all seeds.
        file_runs: usize,
        /// Number of times that a test function is to run, over all seeds.
        test_runs: usize,
        /// True if a file has no test functions, so that its tests are known only once it runs.
        has_uncounted_tests: bool,
    },
    /// A file starts.
    FileBegan {
        /// The file.
        file: &'a str,
    },
    /// A test starts.
    TestBegan {
        /// Its file.
        file: &'a str,
        /// Its name.
        test: &'a str,
    },
    /// A test has ended.
    TestEnded {
        /// Its file.
        file: &'a str,
        /// The seed of this run of the file.
        seed: u64,
        /// The result.
        result: &'a TestResult,
    },
    /// A file has ended.
    FileEnded {
        /// The result.
        result: &'a FileResult,
    },
}

/// Receives the progress of a test run; called concurrently from several threads.
pub trait Observer: Sync {
    /// Called for each event.
    fn on_event(&self, event: TestEvent<'_>);

    /// Returns whether the next test runs; otherwise it is skipped. The time limit of the test starts after this call.
    fn should_run(&self, _file: &str, _test: &str) -> bool {
        true
    }
}

/// Ignores all events.
impl Observer for () {
    fn on_event(&self, _: TestEvent<'_>) {}
}
