//! Calls the functions of a test file: tests with their retries, and hooks.
//!
//! An *attempt* consists of `set_up`, the test and `tear_down`. After a failure, the timeline and the dump are taken
//! before `tear_down` can destroy the evidence, and the cluster is healed before the next attempt. All attempts write
//! to the same `TestResult`: output and notes accumulate, while the failures are those of the last failed attempt.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use agencysh_cluster::{Cluster, ServerWatch};
use agencysh_natives::cluster::Clusters;
use agencysh_natives::testing::test::sequence::{self, TestStep};
use agencysh_natives::testing::test::{SKIPPED_KIND, TestSuite};
use agencysh_natives::{FailureNotes, ScriptOwner, with_causes};
use agencysh_runtime::link::CurrentLine;
use agencysh_runtime::random::with_named_stream;
use agencysh_runtime::script::debugger::Debugger;
use rhai::{Dynamic, FnPtr};

use crate::file_run::{FileHost, SuiteId};
use crate::host::TestCode;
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
        } else if result.skip_reason.is_none() || unsupported != *inherited {
            // A skip is kept unless the test itself has hit a limitation of the emulator.
            result.unsupported = unsupported.into_iter().collect();
        }
        result.output += &self.take_output_of(name);
        count_attempt(result, passed);
        passed
    }

    /// Undoes the last attempt's faults, and adds a note to `result`. Returns whether the cluster is healthy again.
    pub(crate) fn heal(&self, result: &mut TestResult) -> bool {
        // Without the earlier state, the test's faults cannot be distinguished from other faults.
        if self.cluster.state_before_test.is_none() && self.test_host.cluster().is_some() {
            result
                .notes
                .push("the cluster is not healed: its state before the test is unknown".to_owned());
            return false;
        }

        let before = self
            .cluster
            .state_before_test
            .as_ref()
            .map(|last| last.faults.clone())
            .unwrap_or_default();
        let healed = healing::heal(&self.test_host, &before, self.settings);
        match &healed {
            Ok(actions) if actions.is_empty() => {}
            Ok(actions) => result
                .notes
                .push(format!("after the failure, the runner {}", actions.join(", "))),
            Err(error) => {
                let problem = with_causes(error);
                result
                    .notes
                    .push(format!("the cluster has not recovered from the test: {problem}"));
            }
        }
        healed.is_ok()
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
        result.duration = Duration::ZERO;

        let suite = self.suite_of(name);
        let mut failures = Vec::new();
        let mut skipped = None;
        sequence::run_test(host.context(), |step| {
            let failure;
            match step {
                TestStep::SetUp => (failure, result.set_up) = self.call_hook(suite, Phase::SetUp, Some(name)),
                TestStep::Test => (failure, result.duration) = self.call(suite, name, Vec::new(), Phase::Test),
                TestStep::TearDown => return self.tear_down(suite, begin, &mut failures, result),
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

        let passed = failures.is_empty();
        if passed {
            // A flaky test keeps the failures of its earlier attempt.
            result.skip_reason = skipped;
        } else {
            result.failures = failures;
        }
        passed
    }

    /// Calls the hook `tear_down`, unless the cluster is to be kept. If the test has failed, the cluster is recorded
    /// before the hook changes it. Returns false if the hook fails, in which case that is added to `failures`.
    fn tear_down(
        &self,
        suite: SuiteId,
        begin: &TestStart,
        failures: &mut Vec<Failure>,
        result: &mut TestResult,
    ) -> bool {
        let has_failed = !failures.is_empty() || self.test_host.failures().count() > 0;
        if has_failed {
            self.record_cluster(begin, failures.first(), result);
        }

        // The attempt that is running has not been counted yet.
        let is_last_attempt =
            result.attempts >= self.settings.retries || failures.iter().any(|failure| failure.error.stop.is_some());
        if has_failed && is_last_attempt && self.settings.keep {
            if self.has_hook(suite, "tear_down") {
                result
                    .notes
                    .push("tear_down did not run: the cluster is kept".to_owned());
            }
            return true;
        }

        result.notes.extend(self.omitted_hook(suite, "tear_down"));
        let (failure, duration) = self.call_hook(suite, Phase::TearDown, Some(&result.name));
        result.tear_down = duration;

        let Some(failure) = failure else { return true };
        if has_failed {
            self.test_host.pause_at(Some(&failure), self.settings);
        } else {
            self.record_cluster(begin, Some(&failure), result);
        }
        failures.push(failure);
        false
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
            failure_dump::write_files(host, folder, self.path, settings.timeout, result);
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

    /// A note if `tear_down` or `tear_down_all` cannot run, because all tests have been ended.
    pub(crate) fn omitted_hook(&self, suite: SuiteId, hook: &str) -> Option<String> {
        let has_ended = self.test_host.is_cancelled() || self.settings.has_ended();
        let is_omitted = has_ended && hook.starts_with("tear_down");
        if !is_omitted || !self.has_hook(suite, hook) {
            return None;
        }
        Some(format!("{hook} did not run: all tests have been ended"))
    }

    /// Calls a test or hook: a closure of the suite if there is one of that name, or else a function of the
    /// file. Returns its failure, if any, and its duration without the time spent paused in the debugger.
    fn call(
        &self,
        suite: SuiteId,
        function: &str,
        arguments: Vec<Dynamic>,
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

        let closure = self.added_suite(suite).and_then(|suite| closure_of(suite, function));
        let caller = self.added_suite(suite).and_then(|suite| suite.caller.as_ref());
        let is_declared = closure.is_none() || self.script.runs_own_tests;
        let declared = if is_declared {
            self.script.function(function)
        } else {
            None
        };
        let code = match (closure, caller) {
            (Some(closure), Some(caller)) => TestCode::Awaited(closure, arguments, caller),
            (Some(closure), None) => TestCode::Closure(closure, arguments),
            (None, _) => TestCode::Function(function, arguments),
        };

        let recorded_before = self.test_host.failures().count();
        let error = match self.test_host.call(function, code, self.settings) {
            // jsunity and mocha ignore the value of a test.
            Ok(_) if phase != Phase::Test || self.script.is_ported => None,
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
    if failure.error.kind != SKIPPED_KIND {
        return None;
    }
    Some(failure.error.message.clone())
}
