//! Runs the tests of one file.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::ops::ControlFlow;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use agencysh_cluster::{IncidentKind, IncidentMonitor};
use agencysh_natives::cluster::Clusters;
use agencysh_natives::cluster::activity::Activity;
use agencysh_natives::test::{LoadPhase, SKIPPED_KIND, SuiteCounts, TestSuite, sequence};
use agencysh_natives::{FailureNotes, kill_children};
use agencysh_runtime::random::{seed_generator, with_named_stream};
use agencysh_runtime::script::ScriptError;
use agencysh_runtime::script::sources::Sources;
use serde_json::Value;

use crate::discovery::newer_original;
use crate::host::ServerRequest;
use crate::isolation::StateSnapshot;
use crate::protocols::{self, FileOptions};
use crate::runner::{Runner, TestFile};
use crate::script::TestScript;
use crate::test_execution::{skip_reason, unsupported_after_failure};
use crate::test_host::TestHost;
use crate::{
    ClusterRequirements, Event, Failure, FileResult, Observer, Phase, TestResult, TestSettings, Verdict,
    cluster_checks, crash_analysis,
};

/// Why the remaining tests are skipped after a failure if [`TestSettings::keep`] is set.
const CLUSTER_KEPT: &str = "the cluster is kept as it was at the failure";

/// Skip reason of tests that [`Observer::should_run`] rejects.
const NOT_REQUESTED: &str = "not requested";

/// Why an arangosh file is skipped if it ends without running any tests.
const NO_SUITE: &str = "the file runs no suite here";

/// Skip reason of tests whose `jsunity.run` is not reached.
const SUITE_NOT_RUN: &str = "the file ends without running their suite";

pub(crate) struct FileRun<'a> {
    runner: &'a Runner<'a>,
    file: &'a TestFile,
    name: String,
    observer: &'a dyn Observer,
    result: FileResult,
    /// Set once the servers have to stay as they are.
    is_kept: bool,
    /// The unsupported features used by the file's statements so far, and by `set_up_all` of the running suite.
    unsupported: BTreeSet<String>,
    /// The result of the phase `getOptions`.
    options: FileOptions,
    /// The host that ran `getOptions`. It is kept because the options may name its temporary files.
    options_host: Option<TestHost>,
    /// The number of suites whose tests are known, until a host has loaded the whole file.
    known_suites: Option<usize>,
}

/// A host of a file, and the state of its cluster.
pub(crate) struct FileHost<'a> {
    pub(crate) host: TestHost,
    pub(crate) path: &'a Path,
    pub(crate) script: &'a TestScript,
    /// Suites that the file has added.
    suites: Vec<TestSuite>,
    /// The names of their tests.
    added_names: HashSet<String>,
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
    /// Tracks which crashes and sanitizer errors have been reported.
    monitor: IncidentMonitor,
    /// Set once a crash has been reported.
    has_crashed: bool,
}

impl<'a> FileRun<'a> {
    pub(crate) fn new(runner: &'a Runner<'a>, file: &'a TestFile, seed: u64, observer: &'a dyn Observer) -> Self {
        let name = file.path.to_string_lossy().into_owned();
        let result = FileResult {
            allows_unsupported: runner.settings.allow_unsupported || runner.hosts.allows_unsupported(&file.path),
            ..runner.empty_result(file, seed)
        };
        Self {
            runner,
            file,
            name,
            observer,
            result,
            is_kept: false,
            unsupported: BTreeSet::new(),
            options: FileOptions::default(),
            options_host: None,
            known_suites: Some(0),
        }
    }

    pub(crate) fn run(mut self) -> FileResult {
        let begin = Instant::now();
        match &self.file.script {
            Ok(script) => {
                let requirements = &script.requirements;
                self.result.has_members = requirements.dbservers() + requirements.coordinators() > 0;
                if self.result.has_other_seeds
                    && let Some(seed) = requirements.seed()
                {
                    self.result.notes.push(format!(
                        "the seed {seed} in the options of its cluster takes precedence"
                    ));
                }

                let mut remaining = self.file.tests.clone();
                while !remaining.is_empty() || self.known_suites.is_some() {
                    if let Some(reason) = self.skip_reason() {
                        self.skip_all(&remaining, &reason);
                        break;
                    }
                    // after a timeout the next test gets a new host
                    remaining = self.run_in_host(script, remaining);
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
            Ok(script) => match self.list_added_tests(script) {
                Ok(added) => tests.extend(added),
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

    /// Loads the file, and returns the selected tests of its suites.
    fn list_added_tests(&mut self, script: &'a TestScript) -> Result<Vec<String>, Box<Failure>> {
        let mut host = self.create_host(script)?;
        let loaded = host.load(|_| Some(SuiteCounts::default()));
        kill_children(host.host.context());
        loaded?;
        Ok(self.added_tests(script, &host.suites))
    }

    /// The selected tests in these suites, except tests that are functions of the file.
    fn added_tests(&self, script: &TestScript, suites: &[TestSuite]) -> Vec<String> {
        let names = suites.iter().flat_map(|suite| &suite.tests).map(|(name, _)| name);
        let added = names.filter(|name| !script.tests.contains(name));
        added.filter(|name| self.file.selects(name)).cloned().collect()
    }

    /// Runs tests until the host can no longer be used. Returns the remaining ones.
    ///
    /// It also runs the selected tests of the suites that no earlier host has reached.
    fn run_in_host(&mut self, script: &'a TestScript, mut tests: Vec<String>) -> Vec<String> {
        let known_suites = self.known_suites.take();
        let begin = Instant::now();
        self.unsupported.clear();
        let mut host = match self.create_host(script).and_then(|host| self.run_setup(host)) {
            Ok(host) => host,
            Err(failure) => {
                self.result.skip_reason = skip_reason(&failure);
                self.end_all(&tests, &failure);
                return Vec::new();
            }
        };

        let mut suites_duration = Duration::ZERO;
        let mut awaited = 0;
        let loaded = host.load(|host| {
            let begin = Instant::now();
            if known_suites.is_some_and(|known| awaited >= known) {
                tests.extend(self.added_tests(script, &host.suites[awaited..]));
            }
            let counts = self.run_awaited_suite(host, awaited, &mut tests);
            awaited += 1;
            suites_duration += begin.elapsed();

            // the rest of the file would change a kept cluster
            (!self.is_kept && self.runner.interruption().is_none()).then_some(counts)
        });
        self.result.start += begin.elapsed().saturating_sub(suites_duration);
        self.note_unsupported(&host.host, loaded.as_ref().err().map(Box::as_ref));

        // The failed test may be the cause, for example if it has left the host logged in as a removed user.
        if let Err(failure) = &loaded
            && host.is_unusable
            && self.skip_reason().is_none()
        {
            let note = format!(
                "the file is loaded again, because it could not go on after a failed test: {}",
                failure.error
            );
            self.result.notes.push(note);
            self.known_suites = known_suites.map(|known| known.max(awaited));
            self.finish_host(&mut host);
            return tests;
        }

        if known_suites.is_some() {
            tests.extend(self.added_tests(script, &host.suites[awaited..]));
            self.result.notes.extend(host.outdated_translations());
        }
        match loaded {
            Ok(()) => self.skip_missing_tests(&host, &mut tests),
            Err(failure) => {
                self.end_after_load(&host, &std::mem::take(&mut tests), &failure);
                if awaited == 0 {
                    return Vec::new();
                }
            }
        }

        let remaining = self.run_suites(&mut host, &tests);
        // a file may have been loaded only to find out that it has none of the selected tests
        if remaining.is_empty() && !(self.file.is_filtered() && self.result.tests.is_empty()) {
            self.report_remaining_unsupported(Phase::Load, &BTreeSet::new());
        }
        self.finish_host(&mut host);
        remaining.to_vec()
    }

    /// Runs the `tests` in the suite that the file is waiting for, and removes the finished tests from the list.
    fn run_awaited_suite(&mut self, host: &mut FileHost<'a>, suite: usize, tests: &mut Vec<String>) -> SuiteCounts {
        let own: Vec<String> = tests
            .extract_if(.., |test| host.suite_of(test) == Some(suite))
            .collect();
        let first = self.result.tests.len();
        tests.extend_from_slice(self.run_suites(host, &own));

        let mut counts = SuiteCounts::default();
        for test in &self.result.tests[first..] {
            counts.passed += i64::from(matches!(test.verdict, Verdict::Passed | Verdict::Flaky));
            counts.failed += i64::from(test.ended_with_failure());
        }
        counts
    }

    /// Skips and removes the `tests` whose suite the file has not run. Also reports a file that has no tests at all.
    fn skip_missing_tests(&mut self, host: &FileHost<'_>, tests: &mut Vec<String>) {
        let script = host.script;
        let missing: Vec<String> = tests.extract_if(.., |test| !host.has_test(test)).collect();
        self.skip_all(
            &missing,
            &self.skip_reason().unwrap_or_else(|| SUITE_NOT_RUN.to_owned()),
        );

        if !script.tests.is_empty() || !host.added_names.is_empty() || self.file.is_filtered() {
            return;
        }
        if !script.is_ported {
            self.result.failures.push(no_tests());
        } else if let Err(error) = protocols::check_entry_point(script) {
            self.result.failures.push(Failure::new(Phase::Load, *error));
        } else {
            self.result.skip_reason = Some(NO_SUITE.to_owned());
        }
    }

    /// Ends the remaining tests after a top-level statement has failed or has skipped the file.
    fn end_after_load(&mut self, host: &FileHost<'_>, tests: &[String], failure: &Failure) {
        match skip_reason(failure) {
            Some(reason) if self.result.tests.is_empty() => self.result.skip_reason = Some(reason),
            Some(reason) => self
                .result
                .notes
                .push(format!("the rest of the file is skipped: {reason}")),
            None => self.keep_cluster(&host.host),
        }
        self.end_all(tests, failure);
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

            self.note_unsupported(&host.host, None);
            let outside_suite = self.unsupported.clone();
            // The random numbers of a suite must not depend on which other suites are selected.
            let stream = format!("suite {}", host.suite.map_or(0, |index| index + 1));
            let run = Arc::clone(host.host.context());
            let mut suite = SuiteRun {
                file: &mut *self,
                host: &mut *host,
                tests,
            };
            let count = with_named_stream(&run, &stream, || sequence::run_suite(&mut suite, tests.len()));
            self.unsupported = outside_suite;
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
        // a cluster that the file has left unchanged can be reused for the next file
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

    /// Stops the server processes of a file, and reports their leaks and crashes. `is_needed` says that other files
    /// still need the target's cluster.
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

    /// The reason why no further test of this file may start, if there is one.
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

    /// A host whose servers start when they are used.
    fn new_host(&mut self, requirements: &ClusterRequirements) -> Result<TestHost, Box<Failure>> {
        let request = ServerRequest {
            requirements,
            seed: self.result.seed,
            needs_network: self.runner.settings.keep,
        };
        match self.runner.hosts.create(&self.file.path, Some(request)) {
            Ok(host) => {
                seed_generator(host.context(), requirements.seed().unwrap_or(self.result.seed));
                Activity::enable(host.context());
                Ok(TestHost(host.into()))
            }
            Err(error) if error.kind == SKIPPED_KIND && !self.options.names.is_empty() => {
                Err(self.options_not_applied(&error.message))
            }
            Err(error) => Err(cluster_failure(*error)),
        }
    }

    /// Runs the phase `getOptions` if the file has it, once for all its hosts.
    fn read_options(&mut self, script: &TestScript) -> Result<(), Box<Failure>> {
        if !script.phases.contains(&LoadPhase::GetOptions) || self.options_host.is_some() {
            return Ok(());
        }

        let host = self.new_host(&script.requirements)?;
        let result = host.run_phase(LoadPhase::GetOptions, &self.file.path, script, self.runner.settings);
        let options = result.and_then(|value| FileOptions::read(&value));
        self.options = options.map_err(|error| Failure::new(Phase::Load, *error))?;

        // the statements before the options may have asked a server, for example for its edition
        if !self.runner.hosts.shares_servers() {
            for cluster in &host.clusters() {
                self.result.notes.extend(crash_analysis::stop_servers(cluster, true));
            }
        }
        self.options_host = Some(host);
        Ok(())
    }

    /// Ends the file, because its tests are meaningless on servers without its options. They count as unsupported if
    /// the emulator's backend is the cause, and as skipped otherwise.
    fn options_not_applied(&mut self, cause: &str) -> Box<Failure> {
        if self.options_host.as_ref().is_some_and(TestHost::has_servers_in_process) {
            let feature = "server options from getOptions on simulated or embedded servers";
            self.unsupported.insert(feature.to_owned());
        }

        let reason = format!("its getOptions sets {}, but {cause}", self.options.names.join(", "));
        cluster_failure(ScriptError::new(SKIPPED_KIND, reason))
    }

    /// Skips the file if its phases cannot run on the servers of this host.
    fn check_phases(&mut self, script: &TestScript, host: &TestHost) -> Result<(), Box<Failure>> {
        if self.runner.hosts.shares_servers() {
            let cause =
                "running servers are left as they are; a run that starts arangod itself gives each file its own";
            if !self.options.names.is_empty() {
                return Err(self.options_not_applied(cause));
            }
            if script.phases.contains(&LoadPhase::RunSetup) {
                let reason = format!("its runSetup needs a restart, but {cause}");
                return Err(cluster_failure(ScriptError::new(SKIPPED_KIND, reason)));
            }
        }

        if host.has_servers_in_process() && self.options.needs_processes() {
            return Err(self.options_not_applied("servers inside this process have no command line"));
        }
        Ok(())
    }

    /// If the file has the phase `runSetup`, runs it and performs the restart that follows it.
    fn run_setup(&mut self, mut host: FileHost<'a>) -> Result<FileHost<'a>, Box<Failure>> {
        if !host.script.phases.contains(&LoadPhase::RunSetup) {
            return Ok(host);
        }

        let result = protocols::run_setup(&host.host, host.path, host.script, &self.options, host.settings);
        let failure = result
            .err()
            .map(|error| host.host.failure(Phase::Load, *error, host.settings));
        self.note_unsupported(&host.host, failure.as_ref());
        self.result.output += &host.host.take_output();
        if let Some(failure) = failure {
            if failure.error.kind != SKIPPED_KIND {
                self.keep_cluster(&host.host);
            }
            return Err(failure.into());
        }

        // the data written in this phase is meant to stay, and the phase may end with a crash
        host.before = cluster_checks::take_snapshot(&host.host);
        host.tree_before = None;
        host.monitor.ignore_past(&host.host.clusters());
        Ok(host)
    }

    /// Creates a host with its servers. Fails with the kind [`SKIPPED_KIND`] if requirements are not met.
    fn create_host(&mut self, script: &'a TestScript) -> Result<FileHost<'a>, Box<Failure>> {
        self.read_options(script)?;
        let requirements = &self.options.requirements(script);
        let host = self.new_host(requirements)?;
        self.check_phases(script, &host)?;

        let settings = self.runner.settings;
        let limit = settings.time_limit_from_now();
        self.result.is_simulated = host.cluster().is_some_and(|cluster| cluster.seed().is_some());
        host.connect(limit.for_host(&host.context().control))
            .map_err(|error| cluster_failure(*error))?;
        if self.runner.hosts.shares_servers()
            && let Some(reason) =
                cluster_checks::unmet_requirement(&host, requirements).map_err(|error| cluster_failure(*error))?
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

        Ok(FileHost {
            host,
            path: &self.file.path,
            script,
            suites: Vec::new(),
            added_names: HashSet::new(),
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
        let mut result = host.run_test(name, &self.unsupported);

        let mut is_usable = !result.timed_out();
        if result.ended_with_failure() {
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
        // a new host gets a new cluster, unless the cluster is shared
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

    /// Failures for what the file has left behind. A cluster that is thrown away is checked only in a strict run.
    fn left_behind(&mut self, host: &FileHost<'_>) -> Vec<Failure> {
        let skipped_checks = [
            host.settings.skipped_checks.as_slice(),
            host.script.skipped_checks.as_slice(),
        ];
        let checks_cluster = host.settings.strict || self.runner.hosts.shares_servers();

        if checks_cluster && host.before.is_none() {
            let note = "leftovers on the servers are not checked, because their state could not be read";
            self.result.notes.push(note.to_owned());
        }

        // crashed servers leave objects behind, but have been reported already
        let can_compare = !host.has_crashed && !self.is_kept && self.runner.interruption().is_none();
        let mut remaining = match &host.before {
            Some(before) if checks_cluster && can_compare => {
                cluster_checks::remaining_objects(&host.host, before, &skipped_checks)
            }
            _ => StateSnapshot::default(),
        };

        // child processes are not stopped with the cluster
        for child in kill_children(host.host.context()) {
            remaining.add("processes", format!("the child {child}"));
        }

        let remaining = remaining.without_checks(&skipped_checks);
        let (failures, notes) = remaining.incomplete_checks();
        self.result.failures.extend(failures);
        self.result.notes.extend(notes);

        remaining.failures(&host.first_seen)
    }

    /// Skips all tests if the script has requested it, and fails them otherwise. If the emulator may have caused the
    /// skip or failure, the tests count as unsupported instead.
    fn end_all(&mut self, tests: &[String], failure: &Failure) {
        if !self.unsupported.is_empty() {
            for name in tests {
                self.report(self.unsupported_result(name, Some(failure)));
            }
            if tests.is_empty() {
                self.report_unsupported_phase(failure.phase, Some(failure));
            }
            self.result.skip_reason = None;
        } else if let Some(reason) = skip_reason(failure) {
            self.skip_all(tests, &reason);
        } else {
            self.result.failures.push(failure.clone());
            for name in tests {
                self.report(TestResult::failed(name, failure));
            }
        }
    }

    /// Records the unsupported features that were requested since the last test or hook, unless they came after the
    /// `failure` with which that code has ended. A failure also gets the notes that the code has added.
    fn note_unsupported(&mut self, host: &TestHost, failure: Option<&Failure>) {
        if failure.is_some() {
            self.result.notes.extend(FailureNotes::take(host.context()));
        }

        let features = Clusters::take_unsupported(host.context());
        if failure.is_some_and(|failure| failure.came_first) {
            self.result.notes.extend(unsupported_after_failure(features));
        } else {
            self.unsupported.extend(features);
        }
    }

    /// Reports a phase as unsupported if it needed a feature that is neither in any result nor in `earlier`.
    fn report_remaining_unsupported(&mut self, phase: Phase, earlier: &BTreeSet<String>) {
        let is_reported = |feature| self.result.results().any(|result| result.unsupported.contains(feature));
        if !self.unsupported.difference(earlier).all(is_reported) {
            self.report_unsupported_phase(phase, None);
        }
    }

    fn report_unsupported_phase(&mut self, phase: Phase, failure: Option<&Failure>) {
        let result = self.unsupported_result(phase.name(), failure);
        self.result.unsupported_phases.push(result);
    }

    fn unsupported_result(&self, name: &str, failure: Option<&Failure>) -> TestResult {
        let mut result = TestResult::new(name, Verdict::Unsupported);
        result.unsupported.extend(self.unsupported.iter().cloned());
        match failure.and_then(skip_reason) {
            Some(reason) => result.notes.push(format!("it was skipped: {reason}")),
            None => result.failures.extend(failure.cloned()),
        }
        result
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
            seed: self.result.seed,
            result: &result,
        });
        self.result.tests.push(result);
    }
}

/// A run of tests that share the same hooks.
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
        self.file.note_unsupported(&self.host.host, failure.as_ref());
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

        let earlier = self.file.unsupported.clone();
        self.file.note_unsupported(&self.host.host, failure.as_ref());
        let Some(failure) = failure else {
            return self.file.report_remaining_unsupported(Phase::TearDownAll, &earlier);
        };

        if self.file.unsupported.is_empty() {
            self.file.result.failures.push(failure);
        } else {
            self.file.report_unsupported_phase(Phase::TearDownAll, Some(&failure));
        }
        self.file.keep_cluster(&self.host.host);
    }
}

impl FileHost<'_> {
    /// Runs the file's statements. Whenever they wait for a suite, adds that suite and calls `run_suite`.
    fn load(&mut self, mut run_suite: impl FnMut(&mut Self) -> Option<SuiteCounts>) -> Result<(), Box<Failure>> {
        let host = self.host.clone();
        let loaded = host.load(None, self.path, self.script, self.settings, |suite| {
            self.add_suite(suite);
            run_suite(self)
        });

        let (_, added) = loaded
            .map_err(|error| host.failure(Phase::Load, *error, self.settings))
            .inspect_err(|failure| host.pause_at(Some(failure), self.settings))?;
        for suite in added {
            self.add_suite(suite);
        }
        Ok(())
    }

    /// A test whose name is taken gets the name of its suite appended, or a number if that is not enough.
    fn add_suite(&mut self, mut suite: TestSuite) {
        for (name, _) in &mut suite.tests {
            if self.has_test(name) && !suite.name.is_empty() {
                *name = format!("{name}_{}", suite.name);
            }

            let base = name.clone();
            let mut number = 1;
            while self.has_test(name) {
                number += 1;
                *name = format!("{base}_{number}");
            }
            self.added_names.insert(name.clone());
        }
        self.suites.push(suite);
    }

    /// Returns whether a test is in a suite, or is a function that the runner calls by itself.
    fn has_test(&self, name: &str) -> bool {
        let is_function = !self.script.runs_own_tests && self.script.tests.iter().any(|test| test == name);
        is_function || self.added_names.contains(name)
    }

    /// Notes for the scripts in use, modules included, whose JavaScript has changed since their translation.
    fn outdated_translations(&self) -> Vec<String> {
        let names = self.host.context().extension::<Sources>().names();
        let notes = names.iter().filter_map(|name| {
            let original = newer_original(Path::new(name))?;
            let original = original.display();
            Some(format!(
                "'{name}' is older than '{original}'; `agencysh port --force {original}` replaces it"
            ))
        });
        notes.collect()
    }

    /// The suite that contains a test; `None` if the test is a function of the file.
    fn suite_of(&self, test: &str) -> Option<usize> {
        self.suites
            .iter()
            .position(|suite| suite.tests.iter().any(|(name, _)| name == test))
    }

    pub(crate) fn current_suite(&self) -> Option<&TestSuite> {
        self.suites.get(self.suite?)
    }

    /// Returns a failure for each crash and sanitizer error since the last call.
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

/// The failure for a `*_test.rhai` file without tests, whose function names are probably misspelt.
fn no_tests() -> Failure {
    let error = ScriptError::new("test.no_tests", "the file has no tests").with_hint(
        "tests are functions whose names begin with test_; `test::skip(\"why\");` outside of functions skips the file",
    );
    Failure::new(Phase::Load, error)
}

/// Result of a file that does not run.
pub(crate) fn skipped_file(file: &TestFile, empty: FileResult, reason: &str) -> FileResult {
    FileResult {
        skip_reason: Some(reason.to_owned()),
        tests: file
            .tests
            .iter()
            .map(|name| TestResult::skipped(name, reason))
            .collect(),
        ..empty
    }
}

/// Result of a file after a panic in the test runner.
pub(crate) fn panicked_file(file: &TestFile, empty: FileResult, error: ScriptError) -> FileResult {
    let failure = Failure::new(Phase::Load, error);
    FileResult {
        tests: file
            .tests
            .iter()
            .map(|name| TestResult::failed(name, &failure))
            .collect(),
        failures: vec![failure],
        ..empty
    }
}
