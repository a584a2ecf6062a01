//! Calls the functions of a test file: tests with their retries, and hooks.
//!
//! An *attempt* consists of `set_up`, the test, its deferred functions and `tear_down`. After a failure, the timeline
//! and the dump are taken before a cleanup can destroy the evidence, and the cluster is healed before the next attempt.
//! All attempts write to the same `TestResult`: output and notes accumulate, while the failures are those of the last
//! failed attempt.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use agencysh_cluster::{Cluster, ServerWatch};
use agencysh_natives::testing::test::TestSuite;
use agencysh_natives::testing::test::requests::{self, ExpectedFailure};
use agencysh_natives::testing::test::sequence::{self, TestStep};
use agencysh_natives::{FailureNotes, ScriptOwner, with_causes};
use agencysh_runtime::link::CurrentLine;
use agencysh_runtime::random::with_named_stream;
use agencysh_runtime::run_target::Clusters;
use agencysh_runtime::script::debugger::Debugger;
use rhai::{Dynamic, FnPtr};

use crate::expected_failures::{Expectation, can_be_expected};
use crate::file_run::{FileHost, SuiteId};
use crate::host::TestCode;
use crate::kinds;
use crate::script::TestFunction;
use crate::timeline::TestStart;
use crate::{Failure, Phase, TestResult, Verdict, failure_dump, false_passes, healing, test_markers};

impl FileHost<'_> {
    /// Runs a test until it passes or there are no retries left. `inherited` lists the unsupported features that the
    /// code before the test has requested.
    pub(crate) fn run_test(&mut self, name: &str, inherited: &BTreeSet<String>) -> TestResult {
        let mut result = TestResult::new(name, Verdict::Passed);
        loop {
            // This also sees the servers that are back since the last test.
            let mut incidents = self.lost_servers(ServerWatch::lost_servers);
            let begin = TestStart::now(&self.test_host);
            let passed = self.attempt_and_judge(name, inherited, &begin, &mut result);

            // A crash or an error of a sanitizer fails the test, without a retry.
            incidents.extend(self.lost_servers(ServerWatch::end_test));
            incidents.extend(self.new_incidents());
            self.test_host.clusters().iter().for_each(Cluster::end_announcements);
            let notes = FailureNotes::take(self.test_host.context());
            if !passed || !incidents.is_empty() {
                result.notes.extend(notes);
            }
            if !incidents.is_empty() {
                if passed {
                    self.record_timeline(&begin, None, &mut result);
                }
                result.failures.extend(incidents);
                result.verdict = Verdict::Failed;
                result.skip_reason = None;
                return result;
            }

            // After a timeout, parts of the test may still be running.
            let is_last = passed || result.timed_out() || result.attempts > self.settings.retries;
            if is_last || !result.unsupported.is_empty() {
                return result;
            }
            let is_healed = self.heal(&mut result);
            if !is_healed {
                return result;
            }
        }
    }

    /// Makes one attempt, and updates the verdict in view of the unsupported features that it has used. Returns whether
    /// the attempt had no failure.
    fn attempt_and_judge(
        &self,
        name: &str,
        inherited: &BTreeSet<String>,
        begin: &TestStart,
        result: &mut TestResult,
    ) -> bool {
        let mut unsupported = inherited.clone();
        // A failure point of an earlier test counts even if this one clears it.
        unsupported.extend(Clusters::take_unsupported(self.test_host.context()));
        let began_supported = unsupported.is_empty();
        // A test draws the same numbers in every attempt, and also when it runs alone.
        let passed = with_named_stream(self.test_host.context(), name, || self.attempt(name, begin, result));
        unsupported.extend(Clusters::take_unsupported(self.test_host.context()));

        // A failure that came before the first unsupported feature cannot be blamed on the emulator.
        let is_genuine_failure =
            !passed && began_supported && result.failures.iter().any(|failure| failure.precedes_unsupported);
        if is_genuine_failure {
            result.notes.extend(unsupported_after_failure(unsupported));
        } else if result.skip_reason.is_none() || result.expectation.is_some() || unsupported != *inherited {
            // A skip is kept unless the test itself has hit a limitation of the emulator.
            result.unsupported = unsupported.into_iter().collect();
        }
        result.output += &self.take_output_of(name);
        count_attempt(result, passed);
        passed
    }

    /// Undoes the last attempt's faults, and adds a note to `result`. Returns whether the cluster is healthy again.
    pub(crate) fn heal(&self, result: &mut TestResult) -> bool {
        let before = self.cluster.state_before_test.as_ref().map(|state| &state.faults);
        healing::heal_after_test(&self.test_host, before, self.settings, &mut result.notes)
    }

    /// Runs a test once, between its hooks. Returns whether all passed.
    fn attempt(&self, name: &str, begin: &TestStart, result: &mut TestResult) -> bool {
        let host = &self.test_host;
        let settings = self.settings;
        if settings.marks {
            let written = test_markers::write_begin_marker(host, name);
            result.notes.extend(written.err().map(|error| with_causes(&error)));
        }
        host.test_registry().set_running(Some(name));
        requests::begin(host.context());
        result.duration = Duration::ZERO;
        result.expectation = None;

        let suite = self.suite_of(name);
        let mut failures = Vec::new();
        let mut skipped = None;
        let mut expectation = None;
        sequence::run_test(host.context(), |step| {
            let failure;
            match step {
                TestStep::SetUp => (failure, result.set_up) = self.call_hook(suite, Phase::SetUp, Some(name)),
                TestStep::Test => (failure, result.duration) = self.call(suite, name, Vec::new(), Phase::Test),
                TestStep::TearDown => {
                    let requests = requests::end(host.context());
                    if let Some(expected) = requests.expected_failure {
                        expectation = self.compare_with(expected, skipped.is_some(), &mut failures);
                    }
                    return self.clean_up(suite, requests.deferred, begin, &mut failures, result);
                }
            }

            let has_passed = failure.is_none();
            skipped = failure.as_ref().and_then(skip_reason);
            if skipped.is_none() {
                failures.extend(failure);
            }
            has_passed
        });

        failures.extend(self.end_scripts(ScriptOwner::Test, &mut result.notes));
        let failures: Vec<Failure> = host.end_test().into_iter().chain(failures).collect();
        if settings.marks {
            let written = test_markers::write_end_marker(host, name);
            result.notes.extend(written.err().map(|error| with_causes(&error)));
        }

        if let Some((reason, expectation)) = expectation {
            result.notes.push(match &expectation {
                Expectation::Met(expected) => format!("it has failed as expected: {}", expected[0].error),
                Expectation::Unmet(_) => "it is expected to fail, but has passed with this seed".to_owned(),
            });
            skipped = Some(reason);
            result.expectation = Some(expectation);
        }

        let passed = failures.is_empty();
        if passed {
            // A flaky test keeps the failures of its earlier attempt.
            result.skip_reason = skipped;
        } else {
            result.failures = failures;
        }
        passed
    }

    /// Compares the end of a test with its call of `test::expect_failure`, and returns the reason with the outcome. The
    /// expected failures are taken out of `failures`. Returns `None` if the test is skipped, or has any other failure.
    fn compare_with(
        &self,
        expected: ExpectedFailure,
        is_skipped: bool,
        failures: &mut Vec<Failure>,
    ) -> Option<(String, Expectation)> {
        failures.splice(..0, self.test_host.take_recorded_failures());
        let expectation = if failures.is_empty() && !is_skipped {
            Expectation::Unmet(expected.reason.clone())
        } else if !failures.is_empty() && expected.earlier_failures == 0 && failures.iter().all(can_be_expected) {
            Expectation::Met(std::mem::take(failures))
        } else {
            return None;
        };
        Some((expected.reason, expectation))
    }

    /// Calls the `deferred` functions and the hook `tear_down`, unless the cluster is to be kept. The cluster is
    /// recorded at the first failure, before later cleanups change it. Their failures are added to `failures`. Returns
    /// whether `tear_down` has passed.
    fn clean_up(
        &self,
        suite: SuiteId,
        deferred: Vec<FnPtr>,
        begin: &TestStart,
        failures: &mut Vec<Failure>,
        result: &mut TestResult,
    ) -> bool {
        let mut has_failed = !failures.is_empty() || self.test_host.failures().count() > 0;
        if has_failed {
            self.record_cluster(begin, failures.first(), result);
        }

        // The attempt that is running has not been counted yet.
        let is_last_attempt =
            result.attempts >= self.settings.retries || failures.iter().any(|failure| failure.error.stop.is_some());
        if has_failed && is_last_attempt && self.settings.keep {
            if !deferred.is_empty() {
                let note = "deferred functions did not run: the cluster is kept";
                result.notes.push(note.to_owned());
            }
            if self.has_hook(suite, "tear_down") {
                result
                    .notes
                    .push("tear_down did not run: the cluster is kept".to_owned());
            }
            return true;
        }

        result.tear_down = Duration::ZERO;
        let mut add_outcome = |(failure, duration): (Option<Failure>, Duration), result: &mut TestResult| {
            result.tear_down += duration;
            let Some(failure) = failure else { return true };
            if std::mem::replace(&mut has_failed, true) {
                self.test_host.pause_at(Some(&failure), self.settings);
            } else {
                self.record_cluster(begin, Some(&failure), result);
            }
            failures.push(failure);
            false
        };

        for cleanup in deferred.into_iter().rev() {
            if self.has_run_ended() {
                let note = "deferred functions did not run: all tests have been ended";
                result.notes.push(note.to_owned());
                break;
            }
            let code = self.closure_call(suite, cleanup, Vec::new());
            add_outcome(self.run_code("a deferred function", code, None, Phase::Defer), result);
        }

        result.notes.extend(self.omitted_hook(suite, "tear_down"));
        add_outcome(self.call_hook(suite, Phase::TearDown, Some(&result.name)), result)
    }

    /// Records the timeline, and writes it and a dump of the agency to files if the settings ask for that. A host that
    /// pauses at failures does so here.
    fn record_cluster(&self, begin: &TestStart, failure: Option<&Failure>, result: &mut TestResult) {
        let host = &self.test_host;
        let settings = self.settings;

        // Reading the agency takes time, so a simulation pauses first. Other servers would move on during the pause.
        let is_simulated = host.context().control.environment().simulation().is_some();
        let failed_after = begin.elapsed(host);
        if is_simulated {
            host.pause_at(failure, settings);
        }
        let has_moved_on = is_simulated && begin.elapsed(host) > failed_after;

        self.record_timeline(begin, failure, result);
        if has_moved_on {
            result.timeline.end_at(failed_after);
        }
        if let Some(folder) = &settings.dumps {
            let stem = failure_dump::dump_stem(self.path, &result.name);
            failure_dump::write_files(host, folder, stem, settings.timeout, result);
            if has_moved_on {
                result.notes.push("the dump has the state after the pause".to_owned());
            }
        }

        if !is_simulated {
            host.pause_at(failure, settings);
        }
    }

    fn record_timeline(&self, begin: &TestStart, failure: Option<&Failure>, result: &mut TestResult) {
        let (timeline, notes) = begin.timeline(&self.test_host, failure.map(|failure| &failure.error));
        result.timeline = timeline;
        if let Some(before) = &self.cluster.state_before_test {
            result.notes.extend(before.faults.note());
        }
        result.notes.extend(notes);
    }

    /// Calls the suite's hook for a phase, if there is one. Passes the test's name if the hook has a parameter.
    pub(crate) fn call_hook(&self, suite: SuiteId, phase: Phase, test: Option<&str>) -> (Option<Failure>, Duration) {
        let name = phase.name();
        if !self.has_hook(suite, name) || self.omitted_hook(suite, name).is_some() {
            return (None, Duration::ZERO);
        }

        let takes_name = match self.added_suite(suite) {
            Some(_) => true,
            None => self.script.function(name).is_some_and(|hook| hook.parameters == 1),
        };
        let arguments = match test {
            Some(test) if takes_name => vec![Dynamic::from(test.to_owned())],
            _ => Vec::new(),
        };
        let (failure, duration) = self.call(suite, name, arguments, phase);

        // The hooks of a single test pause when its timeline is recorded.
        if failure.is_some() && test.is_none() {
            self.test_host.pause_at(failure.as_ref(), self.settings);
        }
        (failure, duration)
    }

    fn has_hook(&self, suite: SuiteId, name: &str) -> bool {
        match self.added_suite(suite) {
            Some(suite) => suite.hooks.contains_key(name),
            None => self.script.function(name).is_some(),
        }
    }

    fn has_run_ended(&self) -> bool {
        self.test_host.is_cancelled() || self.settings.has_ended()
    }

    /// A note if `tear_down` or `tear_down_all` cannot run, because all tests have been ended.
    pub(crate) fn omitted_hook(&self, suite: SuiteId, hook: &str) -> Option<String> {
        let is_omitted = self.has_run_ended() && hook.starts_with("tear_down");
        if !is_omitted || !self.has_hook(suite, hook) {
            return None;
        }
        Some(format!("{hook} did not run: all tests have been ended"))
    }

    /// Calls a test or hook: a closure of the suite if there is one of that name, or else a function of the file.
    fn call(&self, suite: SuiteId, name: &str, arguments: Vec<Dynamic>, phase: Phase) -> (Option<Failure>, Duration) {
        let closure = self.added_suite(suite).and_then(|suite| closure_of(suite, name));
        let is_declared = closure.is_none() || self.script.runs_own_tests;
        let declared = self.script.function(name).filter(|_| is_declared);
        let code = match (closure, self.script.case(name)) {
            (Some(closure), _) => self.closure_call(suite, closure, arguments),
            (None, Some(case)) => TestCode::Function(&case.function.name, case.arguments.clone()),
            (None, None) => TestCode::Function(name, arguments),
        };
        self.run_code(name, code, declared, phase)
    }

    /// A closure has to be called in the state of the file, if that waits for its suite.
    fn closure_call(&self, suite: SuiteId, closure: FnPtr, arguments: Vec<Dynamic>) -> TestCode<'_> {
        match self.added_suite(suite).and_then(|suite| suite.caller.as_ref()) {
            Some(caller) => TestCode::Awaited(closure, arguments, caller),
            None => TestCode::Closure(closure, arguments),
        }
    }

    /// Runs the code that messages call `function`. Returns its failure, if any, and its duration without the time
    /// spent paused in the debugger.
    fn run_code(
        &self,
        function: &str,
        code: TestCode<'_>,
        declared: Option<&TestFunction>,
        phase: Phase,
    ) -> (Option<Failure>, Duration) {
        let debugger = self.test_host.context().extension::<Debugger>();
        let begin = Instant::now();
        let paused_before = debugger.time_paused();
        self.test_host
            .context()
            .extension::<CurrentLine>()
            .failed_locals
            .clear();

        let recorded_before = self.test_host.failures().count();
        let error = match self.test_host.call(function, code, self.settings) {
            Ok(value) if phase == Phase::Defer => false_passes::error_of_step(function, &value),
            // jsunity and mocha ignore the value of a test or a hook.
            Ok(_) if self.script.is_ported => None,
            Ok(value) if phase != Phase::Test => false_passes::error_of_step(function, &value),
            // A failed soft check returns false, which becomes the value of a test that ends with it.
            Ok(value) if value.is_bool() && self.test_host.failures().count() > recorded_before => None,
            Ok(value) => false_passes::error_of(function, &value),
            Err(error) => Some(*error),
        };
        let duration = begin
            .elapsed()
            .saturating_sub(debugger.time_paused().saturating_sub(paused_before));

        let failure = error.map(|mut error| {
            // An error without a location is shown at the declaration of the function.
            error.location = error.location.or_else(|| Some(declared?.location.clone()));
            self.test_host.failure(phase, error, self.settings)
        });
        (failure, duration)
    }
}

/// Counts a finished attempt and updates the verdict. A skip that does not decide the verdict is turned into a note.
fn count_attempt(result: &mut TestResult, passed: bool) {
    result.attempts += 1;
    result.verdict = verdict(result, passed);
    if result.verdict != Verdict::Skipped
        && let Some(reason) = result.skip_reason.take()
    {
        let note = format!("attempt {} was skipped: {reason}", result.attempts);
        result.notes.push(note);
    }
}

/// The verdict after an attempt. `passed` says that the attempt had no failure.
fn verdict(result: &TestResult, passed: bool) -> Verdict {
    let of_attempt = if !result.unsupported.is_empty() {
        Verdict::Unsupported
    } else if result.skip_reason.is_some() {
        Verdict::Skipped
    } else if passed {
        Verdict::Passed
    } else {
        Verdict::Failed
    };

    // A retry means that an attempt has failed, and only a pass can make up for that.
    match (result.attempts, of_attempt) {
        (1, verdict) => verdict,
        (_, Verdict::Passed) => Verdict::Flaky,
        _ => Verdict::Failed,
    }
}

/// Notes about unsupported features that cannot have caused a failure, because they came after it.
pub(crate) fn unsupported_after_failure(features: impl IntoIterator<Item = String>) -> impl Iterator<Item = String> {
    features
        .into_iter()
        .map(|feature| format!("the emulator does not support {feature}, but an error came before that"))
}

/// The test or hook with this name in a suite that a file has added.
fn closure_of(suite: &TestSuite, function: &str) -> Option<FnPtr> {
    match suite.tests.iter().find(|(name, _)| name == function) {
        Some((_, test)) => Some(test.clone()),
        None => suite.hooks.get(function)?.clone().try_cast::<FnPtr>(),
    }
}

/// Reason if a script has skipped a test or file.
pub(crate) fn skip_reason(failure: &Failure) -> Option<String> {
    if failure.error.kind != kinds::TEST_SKIPPED {
        return None;
    }
    Some(failure.error.message.clone())
}
