//! Runs the tests of one file.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Instant;

use serde_json::Value;

use super::isolation::StateSnapshot;
use super::results::{Event, Failure, FileResult, Observer, Phase, TestResult, Verdict};
use super::runner::{TestFile, TestRunner};
use super::script::TestScript;
use super::settings::TestSettings;
use super::test_execution::skip_reason;
use super::test_host::TestHost;
use super::{cluster_checks, test_markers};
use crate::host::ScriptError;
use crate::natives::kill_children;
use crate::natives::test::{SKIPPED_KIND, TestSuite};

/// Skip reason of tests that [`Observer::should_run`] rejects.
const NOT_REQUESTED: &str = "not requested";

/// The run of one file.
pub(super) struct FileRun<'a> {
    runner: &'a TestRunner,
    file: &'a TestFile,
    name: String,
    /// For a simulated cluster.
    seed: u64,
    observer: &'a dyn Observer,
    result: FileResult,
}

/// A host of a file, and the state of its cluster.
pub(super) struct FileHost<'a> {
    pub(super) host: TestHost,
    pub(super) script: &'a TestScript,
    /// Suites that the file has added.
    suites: Vec<TestSuite>,
    /// Index of the suite that runs; `None` for the functions of the file.
    suite: Option<usize>,
    /// Set after a timeout or a crash.
    is_unusable: bool,
    pub(super) settings: &'a TestSettings,
    /// State before the file was loaded.
    before: Option<StateSnapshot>,
    /// The agency before the file was loaded, if the cluster may stay up.
    tree_before: Option<Value>,
    /// State after the last test.
    last: Option<StateSnapshot>,
    /// The test after which each new object was found.
    first_seen: BTreeMap<String, String>,
    /// Marks that the runner has written.
    marks: BTreeSet<String>,
    /// Number of crashed servers before the file was loaded.
    crashes_before: usize,
    /// Number of crashed servers that have been reported.
    crashes: usize,
}

impl<'a> FileRun<'a> {
    pub(super) fn new(
        runner: &'a TestRunner,
        file: &'a TestFile,
        round: u32,
        seed: u64,
        observer: &'a dyn Observer,
    ) -> Self {
        let name = file.path.to_string_lossy().into_owned();
        let result = FileResult { file: file.path.clone(), round, ..FileResult::default() };
        Self { runner, file, name, seed, observer, result }
    }

    pub(super) fn run(mut self) -> FileResult {
        let begin = Instant::now();
        match &self.file.script {
            Ok(script) => {
                let requirements = &script.requirements;
                self.result.has_members =
                    requirements.dbservers() + requirements.coordinators() > 0;
                let mut remaining = self.file.tests.clone();
                // the tests of added suites are known after the file has been loaded
                let mut has_unknown_tests = true;
                while !remaining.is_empty() || has_unknown_tests {
                    if let Some(stopped) = self.runner.stopped() {
                        self.skip_all(&remaining, stopped.reason());
                        break;
                    }
                    // after a timeout the next test gets a new host
                    remaining = self.run_in_host(script, remaining, has_unknown_tests);
                    has_unknown_tests = false;
                }
            }
            Err(error) => {
                let failure = Failure { phase: Phase::Load, error: (**error).clone() };
                self.result.failures.push(failure);
            }
        }
        self.result.duration = begin.elapsed();
        self.result
    }

    /// Runs tests until the host can no longer be used. Returns the remaining ones.
    ///
    /// `adds_tests`: also runs the selected tests of suites that the file adds.
    fn run_in_host(
        &mut self,
        script: &'a TestScript,
        mut tests: Vec<String>,
        adds_tests: bool,
    ) -> Vec<String> {
        let begin = Instant::now();
        let mut host = match self.create_host(script) {
            Ok(host) => host,
            Err(failure) => {
                self.result.skip_reason = skip_reason(&failure);
                self.end_all(&tests, &failure);
                return Vec::new();
            }
        };
        if adds_tests {
            let added = host.suites.iter().flat_map(|suite| &suite.tests).map(|(name, _)| name);
            tests.extend(added.filter(|test| self.file.selects(test)).cloned());
            let is_empty = host.suites.iter().all(|suite| suite.tests.is_empty());
            if script.tests.is_empty() && is_empty && !self.file.is_filtered() {
                self.result.failures.push(no_tests());
            }
        }
        self.result.start += begin.elapsed();
        let mut remaining = tests.as_slice();
        while let (false, Some(first)) = (host.is_unusable, remaining.first()) {
            host.suite = host.suite_of(first);
            let end = remaining.iter().position(|test| host.suite_of(test) != host.suite);
            let count = self.run_suite(&mut host, &remaining[..end.unwrap_or(remaining.len())]);
            remaining = &remaining[count..];
        }
        self.result.failures.extend(host.new_crashes());
        let left_behind = self.left_behind(&host);
        self.result.failures.extend(left_behind);
        self.result.output += &host.host.take_output();
        if self.runner.target.is_shared() {
            self.runner.mark_broken_cluster(&self.name, &self.result.failures);
        }
        if host.tree_before.is_some()
            && !host.is_unusable
            && host.tree_before == cluster_checks::agency_tree(&host.host)
        {
            self.runner.target.keep_cluster(&script.requirements, &host.host.host);
        }
        remaining.to_vec()
    }

    /// Runs tests with the same hooks, until the host can no longer be used. Returns how many have ended.
    fn run_suite(&mut self, host: &mut FileHost<'_>, tests: &[String]) -> usize {
        let count = self.run_tests(host, tests);
        self.result.notes.extend(host.omitted_hook("tear_down_all"));
        let (failure, duration) = host.call_hook("tear_down_all", None, Phase::TearDownAll);
        self.result.tear_down_all += duration;
        self.result.failures.extend(failure);
        count
    }

    fn run_tests(&mut self, host: &mut FileHost<'_>, tests: &[String]) -> usize {
        let (failure, duration) = host.call_hook("set_up_all", None, Phase::SetUpAll);
        self.result.set_up_all += duration;
        self.result.output += &host.host.take_output();
        if let Some(failure) = failure {
            self.end_all(tests, &failure);
            return tests.len();
        }
        host.last = cluster_checks::take_snapshot(&host.host);
        for (index, name) in tests.iter().enumerate() {
            if !self.run_test(host, name) {
                host.is_unusable = true;
                return index + 1;
            }
        }
        tests.len()
    }

    /// Creates a host with its servers, and loads the file. Fails with the kind [`SKIPPED_KIND`] if requirements are not met.
    fn create_host(&mut self, script: &'a TestScript) -> Result<FileHost<'a>, Box<Failure>> {
        let failed =
            |phase| move |error: Box<ScriptError>| Box::new(Failure { phase, error: *error });
        let skipped =
            |reason| failed(Phase::Cluster)(ScriptError::new(SKIPPED_KIND, reason).into());
        let settings = &self.runner.settings;
        let limit = settings.time_limit_from_now();
        let requirements = &script.requirements;
        let restrictions = self.file.builder.restrictions();
        let target =
            self.runner.target.target(requirements, &restrictions, self.seed).map_err(|error| {
                let mut rejected = ScriptError::new(error.kind(), error.message());
                if rejected.kind != SKIPPED_KIND {
                    rejected.error_num = error.error_num();
                    rejected.hint =
                        Some("fn cluster() has the restrictions of cluster::launch".to_owned());
                }
                failed(Phase::Cluster)(rejected.into())
            })?;
        let builder = self.file.builder.clone().target(target);
        let host = TestHost::build(builder, &self.runner.cancel).map_err(failed(Phase::Cluster))?;
        self.result.seed = host.cluster().and_then(|cluster| cluster.seed());
        host.connect(limit.for_host(&host.host)).map_err(failed(Phase::Cluster))?;
        if self.runner.target.is_shared()
            && let Some(reason) = cluster_checks::unmet_requirement(&host, requirements)
        {
            return Err(skipped(reason));
        }
        let before = cluster_checks::take_snapshot(&host);
        let keeps_clusters = self.runner.target.keeps_clusters();
        let tree_before = keeps_clusters.then(|| cluster_checks::agency_tree(&host)).flatten();
        let suites = host.load(&self.file.path, script, limit).map_err(failed(Phase::Load))?;
        let crashes = host.host.crashes().len();
        Ok(FileHost {
            host,
            script,
            suites,
            suite: None,
            is_unusable: false,
            settings,
            before,
            tree_before,
            last: None,
            first_seen: BTreeMap::new(),
            marks: BTreeSet::new(),
            crashes_before: crashes,
            crashes,
        })
    }

    /// Runs one test. Returns whether the host can be used for another one.
    fn run_test(&mut self, host: &mut FileHost<'_>, name: &str) -> bool {
        if let Some(stopped) = self.runner.stopped() {
            self.report(TestResult::skipped(name, stopped.reason()));
            return true;
        }
        if !self.observer.should_run(&self.name, name) {
            self.report(TestResult::skipped(name, NOT_REQUESTED));
            return true;
        }
        self.observer.on_event(Event::TestBegan { file: &self.name, test: name });
        let mut result = host.run_test(name);
        if self.runner.settings.marks {
            host.marks.insert(format!("the key Testing/{}", test_markers::marker_key(name)));
        }
        let crashes = host.new_crashes();
        let mut is_usable = !result.timed_out();
        if !crashes.is_empty() {
            // a file with its own cluster gets a new one
            is_usable &= self.runner.target.is_shared();
            result.failures.extend(crashes);
            result.verdict = Verdict::Failed;
        }
        if is_usable {
            host.record_new_objects(name);
        }
        self.report(result);
        is_usable
    }

    /// Failures for objects that the file has left behind. In its own cluster, which is stopped now, they are only noted.
    fn left_behind(&mut self, host: &FileHost<'_>) -> Vec<Failure> {
        let skipped_checks =
            [host.settings.skipped_checks.as_slice(), host.script.skipped_checks.as_slice()];
        let is_failure = host.settings.strict || self.runner.target.is_shared();
        let mut before = host.before.clone().unwrap_or_default();
        host.marks.iter().for_each(|mark| before.add("marks", mark.clone()));
        // crashed servers leave objects behind, but have been reported already
        let can_compare = host.before.is_some()
            && host.crashes == host.crashes_before
            && self.runner.stopped().is_none();
        let mut remaining = match can_compare {
            true => {
                let checks = &skipped_checks;
                cluster_checks::remaining_objects(&host.host, &before, checks, is_failure)
            }
            false => StateSnapshot::default(),
        };
        for child in kill_children(&host.host.host.context) {
            remaining.add("processes", format!("the child {child}"));
        }
        let mut remaining = remaining.without_checks(&skipped_checks);
        if is_failure {
            return remaining.failures(&host.first_seen);
        }
        // child processes are not stopped with the cluster
        let children = remaining.take_check("processes");
        self.result.notes.extend(remaining.note());
        children.failures(&host.first_seen)
    }

    /// Skips all tests if the script has requested it, or fails them.
    fn end_all(&mut self, tests: &[String], failure: &Failure) {
        if let Some(reason) = skip_reason(failure) {
            self.skip_all(tests, &reason);
        } else {
            self.result.failures.push(failure.clone());
            tests.iter().for_each(|name| self.report(TestResult::failed(name, failure)));
        }
    }

    fn skip_all(&mut self, tests: &[String], reason: &str) {
        tests.iter().for_each(|name| self.report(TestResult::skipped(name, reason)));
    }

    fn report(&mut self, result: TestResult) {
        self.observer.on_event(Event::TestEnded { file: &self.name, result: &result });
        self.result.tests.push(result);
    }
}

impl FileHost<'_> {
    /// The suite with a test; `None` if the test is a function of the file.
    fn suite_of(&self, test: &str) -> Option<usize> {
        self.suites.iter().position(|suite| suite.tests.iter().any(|(name, _)| name == test))
    }

    /// The suite that runs, if the file has added it.
    pub(super) fn current_suite(&self) -> Option<&TestSuite> {
        self.suites.get(self.suite?)
    }

    /// Failures for servers that have crashed since the last call.
    fn new_crashes(&mut self) -> Vec<Failure> {
        let crashes = self.host.host.crashes();
        let new = crashes.iter().skip(self.crashes).map(cluster_checks::crash_failure).collect();
        self.crashes = crashes.len();
        new
    }

    fn record_new_objects(&mut self, test: &str) {
        let now = cluster_checks::take_snapshot(&self.host);
        if let (Some(last), Some(now)) = (&self.last, &now) {
            for object in now.added_since(last).objects() {
                self.first_seen.entry(object.clone()).or_insert_with(|| test.to_owned());
            }
        }
        self.last = now;
    }
}

/// Failure of a file `*_test.rhai` without tests: they are probably misspelt.
fn no_tests() -> Failure {
    let error = ScriptError::new("test.no_tests", "the file has no tests")
        .with_hint("tests are functions whose names begin with test_; `test::skip(\"why\");` outside of functions skips the file");
    Failure { phase: Phase::Load, error }
}

/// Result of a file that does not run.
pub(super) fn skipped_file(file: &TestFile, round: u32, reason: &str) -> FileResult {
    FileResult {
        file: file.path.clone(),
        round,
        skip_reason: Some(reason.to_owned()),
        tests: file.tests.iter().map(|name| TestResult::skipped(name, reason)).collect(),
        ..FileResult::default()
    }
}

/// Result of a file after a panic in the test runner.
pub(super) fn panicked_file(file: &TestFile, round: u32, error: ScriptError) -> FileResult {
    let failure = Failure { phase: Phase::Load, error };
    FileResult {
        file: file.path.clone(),
        round,
        tests: file.tests.iter().map(|name| TestResult::failed(name, &failure)).collect(),
        failures: vec![failure],
        ..FileResult::default()
    }
}
