//! Runs the tests of one file.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::path::Path;
use std::time::Instant;

use agencysh_cluster::{IncidentKind, IncidentMonitor};
use agencysh_natives::kill_children;
use agencysh_natives::test::{SKIPPED_KIND, TestSuite, sequence};
use agencysh_runtime::NativeError;
use agencysh_runtime::script::ScriptError;
use serde_json::Value;

use crate::host::ServerRequest;
use crate::isolation::StateSnapshot;
use crate::runner::{Runner, TestFile};
use crate::script::TestScript;
use crate::test_execution::skip_reason;
use crate::test_host::TestHost;
use crate::{
    Event, Failure, FileResult, Observer, Phase, TestResult, TestSettings, Verdict, cluster_checks, crash_analysis,
};

/// Skip reason of the tests after a failure with [`TestSettings::keep`].
const CLUSTER_KEPT: &str = "the cluster is kept as it was at the failure";

/// Skip reason of tests that [`Observer::should_run`] rejects.
const NOT_REQUESTED: &str = "not requested";

/// The run of one file.
pub(crate) struct FileRun<'a> {
    runner: &'a Runner<'a>,
    file: &'a TestFile,
    name: String,
    /// For a simulated cluster.
    seed: u64,
    observer: &'a dyn Observer,
    result: FileResult,
    /// Set once the servers have to stay as they are.
    is_kept: bool,
}

/// A host of a file, and the state of its cluster.
pub(crate) struct FileHost<'a> {
    pub(crate) host: TestHost,
    pub(crate) path: &'a Path,
    pub(crate) script: &'a TestScript,
    /// Suites that the file has added.
    suites: Vec<TestSuite>,
    /// Index of the suite that runs; `None` for the functions of the file.
    suite: Option<usize>,
    /// Set after a timeout or a crash.
    is_unusable: bool,
    pub(crate) settings: &'a TestSettings,
    /// State before the file was loaded.
    before: Option<StateSnapshot>,
    /// The agency before the file was loaded, if the cluster may stay up.
    tree_before: Option<Value>,
    /// State after the last test.
    pub(crate) last: Option<StateSnapshot>,
    /// The test after which each new object was found.
    first_seen: BTreeMap<String, String>,
    /// Knows the crashes and the errors of sanitizers that have been reported.
    monitor: IncidentMonitor,
    /// Set once a crash has been reported.
    has_crashed: bool,
}

impl<'a> FileRun<'a> {
    pub(crate) fn new(
        runner: &'a Runner<'a>,
        file: &'a TestFile,
        round: u32,
        seed: u64,
        observer: &'a dyn Observer,
    ) -> Self {
        let name = file.path.to_string_lossy().into_owned();
        let result = FileResult {
            file: file.path.clone(),
            round,
            ..FileResult::default()
        };
        Self {
            runner,
            file,
            name,
            seed,
            observer,
            result,
            is_kept: false,
        }
    }

    pub(crate) fn run(mut self) -> FileResult {
        let begin = Instant::now();
        match &self.file.script {
            Ok(script) => {
                let requirements = &script.requirements;
                self.result.has_members = requirements.dbservers() + requirements.coordinators() > 0;
                let mut remaining = self.file.tests.clone();
                // the tests of added suites are known after the file has been loaded
                let mut has_unknown_tests = true;
                while !remaining.is_empty() || has_unknown_tests {
                    if let Some(reason) = self.skip_reason() {
                        self.skip_all(&remaining, &reason);
                        break;
                    }
                    // after a timeout the next test gets a new host
                    remaining = self.run_in_host(script, remaining, has_unknown_tests);
                    has_unknown_tests = false;
                }
            }
            Err(error) => {
                let failure = Failure::new(Phase::Load, (**error).clone());
                self.result.failures.push(failure);
            }
        }

        self.result.duration = begin.elapsed();
        self.result
    }

    /// The selected tests, all as skipped. The file is loaded only if it may add suites; no hook runs.
    pub(crate) fn list(mut self) -> FileResult {
        let mut tests = self.file.tests.clone();
        match &self.file.script {
            Ok(script) if !script.adds_suites => {}
            Ok(script) => match self.create_host(script) {
                Ok(host) => {
                    tests.extend(self.added_tests(&host));
                    kill_children(host.host.context());
                }
                Err(failure) => match skip_reason(&failure) {
                    Some(reason) => self.result.skip_reason = Some(reason),
                    None => self.result.failures.push(*failure),
                },
            },
            Err(error) => self.result.failures.push(Failure::new(Phase::Load, (**error).clone())),
        }

        self.skip_all(&tests, NOT_REQUESTED);
        self.result
    }

    /// The selected tests of the suites that the file has added.
    fn added_tests(&self, host: &FileHost<'_>) -> Vec<String> {
        let names = host.suites.iter().flat_map(|suite| &suite.tests).map(|(name, _)| name);
        names.filter(|name| self.file.selects(name)).cloned().collect()
    }

    /// Runs tests until the host can no longer be used. Returns the remaining ones.
    ///
    /// `adds_tests`: also runs the selected tests of suites that the file adds.
    fn run_in_host(&mut self, script: &'a TestScript, mut tests: Vec<String>, adds_tests: bool) -> Vec<String> {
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
            tests.extend(self.added_tests(&host));
            let is_empty = host.suites.iter().all(|suite| suite.tests.is_empty());
            if script.tests.is_empty() && is_empty && !self.file.is_filtered() {
                self.result.failures.push(no_tests());
            }
        }
        self.result.start += begin.elapsed();

        let remaining = self.run_suites(&mut host, &tests);
        self.finish_host(&mut host);
        remaining.to_vec()
    }

    /// Runs tests, suite by suite, until the host can no longer be used. Returns the remaining ones.
    fn run_suites<'t>(&mut self, host: &mut FileHost<'a>, mut remaining: &'t [String]) -> &'t [String] {
        while !host.is_unusable
            && let Some(first) = remaining.first()
        {
            if let Some(reason) = self.skip_reason() {
                self.skip_all(remaining, &reason);
                return &[];
            }

            // consecutive tests of one suite share its `set_up_all` and `tear_down_all`
            host.suite = host.suite_of(first);
            let end = remaining.iter().position(|test| host.suite_of(test) != host.suite);
            let tests = &remaining[..end.unwrap_or(remaining.len())];

            let mut suite = SuiteRun {
                file: &mut *self,
                host: &mut *host,
                tests,
            };
            let count = sequence::run_suite(&mut suite, tests.len());
            remaining = &remaining[count..];
        }
        remaining
    }

    /// Reports what the tests have left behind, and then keeps, passes on or stops the cluster.
    fn finish_host(&mut self, host: &mut FileHost<'_>) {
        self.result.failures.extend(host.new_incidents());
        let left_behind = self.left_behind(host);
        self.result.failures.extend(left_behind);
        self.result.output += &host.host.take_output();

        if !self.result.failures.is_empty() {
            self.keep_cluster(&host.host);
        }
        if self.runner.hosts.shares_servers() {
            self.runner.mark_broken_cluster(&self.name, &self.result.failures);
        }

        let mut is_needed = self.runner.hosts.shares_servers();
        // a cluster that is as the file has found it can serve the next file
        if host.tree_before.is_some()
            && !host.is_unusable
            && !self.is_kept
            && host.tree_before == cluster_checks::agency_tree(&host.host)
        {
            host.host.offer_cluster();
            is_needed = true;
        }
        self.stop_servers(host, is_needed);
    }

    /// Stops the server processes of a file, and reports their leaks and crashes. `is_needed`: the cluster of the
    /// target is needed for other files.
    fn stop_servers(&mut self, host: &mut FileHost<'_>, is_needed: bool) {
        if self.is_kept || self.runner.interruption().is_some() {
            return;
        }

        let needed = host.host.cluster().filter(|_| is_needed);
        for cluster in &host.host.clusters() {
            if needed.as_ref() != Some(cluster) {
                let notes = crash_analysis::stop_servers(cluster, !host.is_unusable);
                self.result.notes.extend(notes);
            }
        }

        // sanitizers report leaks only when a server has stopped
        self.result.failures.extend(host.new_incidents());
    }

    /// Reason if no further test of this file begins.
    fn skip_reason(&self) -> Option<String> {
        if self.is_kept {
            return Some(CLUSTER_KEPT.to_owned());
        }
        self.runner.skip_reason()
    }

    /// Ends the file and leaves its servers as they are, if the settings ask for it.
    fn keep_cluster(&mut self, host: &TestHost) {
        if !self.runner.settings.keep || self.is_kept || self.runner.interruption().is_some() {
            return;
        }

        self.is_kept = true;
        if self.runner.hosts.shares_servers() {
            self.runner.give_up_cluster(CLUSTER_KEPT.to_owned());
        } else {
            self.result.kept = host.keep_cluster();
        }
    }

    /// Creates a host with its servers, and loads the file. Fails with the kind [`SKIPPED_KIND`] if requirements are
    /// not met.
    fn create_host(&mut self, script: &'a TestScript) -> Result<FileHost<'a>, Box<Failure>> {
        let settings = self.runner.settings;
        let limit = settings.time_limit_from_now();
        let requirements = &script.requirements;
        let request = ServerRequest {
            requirements,
            seed: self.seed,
            needs_network: settings.keep,
        };

        let host = self.runner.hosts.create(&self.file.path, Some(request));
        let host = TestHost(host.map_err(|error| cluster_failure(*error))?);
        self.result.seed = host.cluster().and_then(|cluster| cluster.seed());
        host.agency(limit.for_host(&host.context().deadline))
            .map_err(|error| cluster_failure(*error))?;
        if self.runner.hosts.shares_servers()
            && let Some(agency) = host.probe_agency(cluster_checks::PROBE_TIMEOUT)
            && let Some(reason) = cluster_checks::unmet_requirement(&agency, requirements)
                .map_err(|error| cluster_failure(NativeError::from(error).into()))?
        {
            return Err(cluster_failure(ScriptError::new(SKIPPED_KIND, reason)));
        }

        let before = cluster_checks::take_snapshot(&host);
        let keeps_clusters = self.runner.hosts.reuses_clusters();
        let tree_before = if keeps_clusters {
            cluster_checks::agency_tree(&host)
        } else {
            None
        };

        let mut monitor = IncidentMonitor::new(settings.output_directory.clone());
        if keeps_clusters || self.runner.hosts.shares_servers() {
            monitor.ignore_past(&host.clusters());
        }

        let suites = host.load(&self.file.path, script, limit).map_err(|error| {
            if error.kind != SKIPPED_KIND {
                self.keep_cluster(&host);
            }
            host.failure(Phase::Load, *error, settings)
        })?;
        Ok(FileHost {
            host,
            path: &self.file.path,
            script,
            suites,
            suite: None,
            is_unusable: false,
            settings,
            before,
            tree_before,
            last: None,
            first_seen: BTreeMap::new(),
            monitor,
            has_crashed: false,
        })
    }

    /// Runs one test. Returns whether the host can be used for another one.
    fn run_test(&mut self, host: &mut FileHost<'_>, name: &str) -> bool {
        if let Some(reason) = self.skip_reason() {
            self.report(TestResult::skipped(name, &reason));
            return true;
        }
        if !self.observer.should_run(&self.name, name) {
            self.report(TestResult::skipped(name, NOT_REQUESTED));
            return true;
        }

        self.observer.on_event(Event::TestBegan {
            file: &self.name,
            test: name,
        });
        let mut result = host.run_test(name);

        let mut is_usable = !result.timed_out();
        if result.verdict == Verdict::Failed {
            self.keep_cluster(&host.host);
            is_usable = self.is_kept || self.recover(host, &mut result);
        }
        if is_usable && !self.is_kept {
            host.record_new_objects(name);
        }
        self.report(result);
        is_usable
    }

    /// Undoes the faults of a failed test. Returns whether the host can be used for another one.
    fn recover(&self, host: &FileHost<'_>, result: &mut TestResult) -> bool {
        let is_shared = self.runner.hosts.shares_servers();
        // a new host has a new cluster, unless that is shared
        if !is_shared && (result.timed_out() || host.has_crashed) {
            return false;
        }

        let is_healed = self.runner.interruption().is_some() || host.heal(result);
        if is_shared && !is_healed {
            let test = &result.name;
            self.runner
                .give_up_cluster(format!("{}::{test} left the cluster unusable", self.name));
        }
        is_healed && !result.timed_out()
    }

    /// Failures for objects that the file has left behind. In its own cluster, which is stopped now, they are only
    /// noted.
    fn left_behind(&mut self, host: &FileHost<'_>) -> Vec<Failure> {
        let skipped_checks = [
            host.settings.skipped_checks.as_slice(),
            host.script.skipped_checks.as_slice(),
        ];
        let is_failure = host.settings.strict || self.runner.hosts.shares_servers();

        let before = host.before.clone().unwrap_or_default();
        // crashed servers leave objects behind, but have been reported already
        let can_compare =
            host.before.is_some() && !host.has_crashed && !self.is_kept && self.runner.interruption().is_none();
        let mut remaining = if can_compare {
            cluster_checks::remaining_objects(&host.host, &before, &skipped_checks, is_failure)
        } else {
            StateSnapshot::default()
        };

        for child in kill_children(host.host.context()) {
            remaining.add("processes", format!("the child {child}"));
        }

        let mut remaining = remaining.without_checks(&skipped_checks);
        let (failures, notes) = remaining.incomplete_checks(is_failure);
        self.result.failures.extend(failures);
        self.result.notes.extend(notes);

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
            for name in tests {
                self.report(TestResult::failed(name, failure));
            }
        }
    }

    fn skip_all(&mut self, tests: &[String], reason: &str) {
        for name in tests {
            self.report(TestResult::skipped(name, reason));
        }
    }

    fn report(&mut self, result: TestResult) {
        if result.verdict == Verdict::Failed {
            self.runner.note_failure();
        }
        self.observer.on_event(Event::TestEnded {
            file: &self.name,
            result: &result,
        });
        self.result.tests.push(result);
    }
}

/// The run of tests with the same hooks.
struct SuiteRun<'r, 'a> {
    file: &'r mut FileRun<'a>,
    host: &'r mut FileHost<'a>,
    tests: &'r [String],
}

impl sequence::Suite for SuiteRun<'_, '_> {
    type Failure = Failure;

    fn set_up_all(&mut self) -> Option<Failure> {
        let (failure, duration) = self.host.call_hook(Phase::SetUpAll, None);
        self.file.result.set_up_all += duration;
        self.file.result.output += &self.host.host.take_output();
        if failure.is_none() {
            self.host.last = cluster_checks::take_snapshot(&self.host.host);
        }
        failure
    }

    fn end_all(&mut self, failure: Failure) {
        self.file.end_all(self.tests, &failure);
        if skip_reason(&failure).is_none() {
            self.file.keep_cluster(&self.host.host);
        }
    }

    fn run_test(&mut self, index: usize) -> ControlFlow<()> {
        self.host.is_unusable = !self.file.run_test(self.host, &self.tests[index]);
        if self.host.is_unusable {
            ControlFlow::Break(())
        } else {
            ControlFlow::Continue(())
        }
    }

    fn tear_down_all(&mut self) {
        if self.file.is_kept {
            return;
        }

        self.file.result.notes.extend(self.host.omitted_hook("tear_down_all"));
        let (failure, duration) = self.host.call_hook(Phase::TearDownAll, None);
        self.file.result.tear_down_all += duration;
        if let Some(failure) = failure {
            self.file.result.failures.push(failure);
            self.file.keep_cluster(&self.host.host);
        }
    }
}

impl FileHost<'_> {
    /// The suite with a test; `None` if the test is a function of the file.
    fn suite_of(&self, test: &str) -> Option<usize> {
        self.suites
            .iter()
            .position(|suite| suite.tests.iter().any(|(name, _)| name == test))
    }

    /// The suite that runs, if the file has added it.
    pub(crate) fn current_suite(&self) -> Option<&TestSuite> {
        self.suites.get(self.suite?)
    }

    /// Failures for the crashes and the errors of sanitizers since the last call.
    pub(crate) fn new_incidents(&mut self) -> Vec<Failure> {
        let interrupted = || self.host.is_cancelled() || self.settings.has_ended();
        let incidents = self.monitor.new_incidents(&self.host.clusters(), &interrupted);
        self.has_crashed |= incidents.iter().any(|incident| incident.kind == IncidentKind::Crash);
        incidents.into_iter().map(crash_analysis::failure).collect()
    }

    /// Notes the objects that have appeared during a test, so that a failure can name that test.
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

/// The failure of a file that does not get its servers.
fn cluster_failure(error: ScriptError) -> Box<Failure> {
    Box::new(Failure::new(Phase::Cluster, error))
}

/// Failure of a file `*_test.rhai` without tests: they are probably misspelt.
fn no_tests() -> Failure {
    let error = ScriptError::new("test.no_tests", "the file has no tests").with_hint(
        "tests are functions whose names begin with test_; `test::skip(\"why\");` outside of functions skips the file",
    );
    Failure::new(Phase::Load, error)
}

/// Result of a file that does not run.
pub(crate) fn skipped_file(file: &TestFile, round: u32, reason: &str) -> FileResult {
    FileResult {
        file: file.path.clone(),
        round,
        skip_reason: Some(reason.to_owned()),
        tests: file
            .tests
            .iter()
            .map(|name| TestResult::skipped(name, reason))
            .collect(),
        ..FileResult::default()
    }
}

/// Result of a file after a panic in the test runner.
pub(crate) fn panicked_file(file: &TestFile, round: u32, error: ScriptError) -> FileResult {
    let failure = Failure::new(Phase::Load, error);
    FileResult {
        file: file.path.clone(),
        round,
        tests: file
            .tests
            .iter()
            .map(|name| TestResult::failed(name, &failure))
            .collect(),
        failures: vec![failure],
        ..FileResult::default()
    }
}
