//! Runs the tests of a loaded file, suite by suite.
//!
//! A *suite* is a group of tests with the same hooks. The file's own test functions are one, and the file may add more.
//! `sequence::run_suite` decides the order of hooks and tests, and calls back into a [`SuiteRun`] for each step.
//!
//! A failed test affects the tests after it in one of three ways:
//!
//! * Usually its faults are undone, and the next test runs in the same *host*, that is, script engine and servers.
//! * If the user has asked to *keep* the cluster as it was at a failure, all further tests and hooks are skipped.
//! * After a timeout, or if the cluster does not recover, the host is *unusable*. The suite ends with `tear_down_all`,
//!   and the remaining tests go back to the caller, which loads the file again in a new host.
//!
//! Code that has asked for a feature that the emulator lacks counts as *unsupported* instead of passed or failed. A
//! suite inherits such features from the file's statements, and a test inherits them from its suite.

use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::sync::Arc;

use agencysh_natives::testing::test::{SuiteCounts, sequence};
use agencysh_runtime::random::with_named_stream;
use agencysh_runtime::script::ScriptError;

use super::{FileHost, FileRun, NOT_REQUESTED, SuiteId};
use crate::kinds;
use crate::test_execution::skip_reason;
use crate::{Failure, Phase, TestEvent, TestResult, Verdict};

impl<'a> FileRun<'a> {
    /// Runs tests, suite by suite, until the host is unusable. Returns the remaining ones.
    pub(super) fn run_suites<'t>(&mut self, host: &mut FileHost<'a>, mut remaining: &'t [String]) -> &'t [String] {
        while !host.is_unusable
            && let Some(first) = remaining.first()
        {
            if let Some(reason) = self.skip_reason() {
                self.skip_all(remaining, &reason);
                return &[];
            }

            // Consecutive tests of one suite share its `set_up_all` and `tear_down_all`.
            let suite = host.suite_of(first);
            let length = remaining.iter().take_while(|test| host.suite_of(test) == suite).count();
            let ended = self.run_suite(host, suite, &remaining[..length]);
            remaining = &remaining[ended..];
        }
        remaining
    }

    /// Runs `tests` between the hooks of their suite. Returns how many have ended before the host became unusable.
    fn run_suite(&mut self, host: &mut FileHost<'a>, id: SuiteId, tests: &[String]) -> usize {
        // The features that have been requested up to here belong to the file, and not to this suite.
        self.note_unsupported(host, None);

        // Each suite has its own stream of random numbers, so that they do not depend on which others are selected.
        let stream = match id {
            SuiteId::FileFunctions => "suite 0".to_owned(),
            SuiteId::Added(index) => format!("suite {}", index + 1),
        };
        let context = Arc::clone(host.context());

        let unsupported = self.unsupported.clone();
        let mut suite = SuiteRun {
            file: self,
            host,
            id,
            tests,
            unsupported,
        };
        with_named_stream(&context, &stream, || sequence::run_suite(&mut suite, tests.len()))
    }

    /// Runs those of `tests` that are in the suite for which the file's statements are waiting, and removes the ones
    /// that have ended from the list. The statements get the returned counts.
    pub(super) fn run_awaited_suite(
        &mut self,
        host: &mut FileHost<'a>,
        suite: SuiteId,
        tests: &mut Vec<String>,
    ) -> SuiteCounts {
        let of_suite: Vec<String> = tests.extract_if(.., |test| host.suite_of(test) == suite).collect();
        let first_result = self.result.tests.len();
        let not_run = self.run_suites(host, &of_suite);
        tests.extend_from_slice(not_run);

        let mut counts = SuiteCounts::default();
        for test in &self.result.tests[first_result..] {
            if matches!(test.verdict, Verdict::Passed | Verdict::Flaky) {
                counts.passed += 1;
            }
            if test.ended_with_failure() {
                counts.failed += 1;
            }
        }
        counts
    }
}

/// The run of one suite in one host.
struct SuiteRun<'r, 'a> {
    /// Collects the results.
    file: &'r mut FileRun<'a>,
    /// Calls the hooks and tests.
    host: &'r mut FileHost<'a>,
    id: SuiteId,
    tests: &'r [String],
    /// The unsupported features of the file and of this suite's hooks. As a copy, it does not affect later suites.
    unsupported: BTreeSet<String>,
}

impl sequence::Suite for SuiteRun<'_, '_> {
    type Failure = Failure;

    fn set_up_all(&mut self) -> Option<Failure> {
        let (failure, duration) = self.host.call_hook(self.id, Phase::SetUpAll, None);
        self.file.result.set_up_all += duration;

        let features = self.file.take_unsupported(self.host, failure.as_ref());
        self.unsupported.extend(features);
        self.file.result.output += &self.host.take_output();
        if failure.is_none() {
            self.host.record_state_before_tests();
        }
        failure
    }

    fn end_all(&mut self, failure: Failure) {
        self.file.end_tests(self.tests, &failure, &self.unsupported);
        if skip_reason(&failure).is_none() {
            self.file.keep_cluster_if_requested(self.host);
        }
    }

    fn run_test(&mut self, index: usize) -> ControlFlow<()> {
        let name = &self.tests[index];
        if let Some(reason) = self.reason_to_skip(name) {
            self.file.report(TestResult::skipped(name, &reason));
            return ControlFlow::Continue(());
        }

        self.file.observer.on_event(TestEvent::TestBegan {
            file: &self.file.name,
            test: name,
        });
        let mut result = self.host.run_test(name, &self.unsupported);
        self.prepare_next_test(&mut result);
        self.file.report(result);
        self.host.end_test_interrupt();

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

        let phase = Phase::TearDownAll;
        let note = self.host.omitted_hook(self.id, phase.name());
        self.file.result.notes.extend(note);
        let (failure, duration) = self.host.call_hook(self.id, phase, None);
        self.file.result.tear_down_all += duration;

        // No test follows that could inherit the hook's features, so the hook gets a result of its own for new ones.
        let features = self.file.take_unsupported(self.host, failure.as_ref());
        let has_new_features = features
            .iter()
            .any(|feature| !self.unsupported.contains(feature) && !self.file.is_reported(feature));
        self.unsupported.extend(features);

        if let Some(failure) = failure {
            if self.unsupported.is_empty() {
                self.file.result.failures.push(failure);
            } else {
                self.file
                    .report_unsupported_phase(phase, Some(&failure), &self.unsupported);
            }
            self.file.keep_cluster_if_requested(self.host);
        } else if has_new_features {
            self.file.report_unsupported_phase(phase, None, &self.unsupported);
        }
    }
}

impl SuiteRun<'_, '_> {
    fn reason_to_skip(&self, test: &str) -> Option<String> {
        if let Some(reason) = self.file.skip_reason() {
            return Some(reason);
        }
        if !self.file.observer.should_run(&self.file.name, test) {
            return Some(NOT_REQUESTED.to_owned());
        }
        None
    }

    /// Records the state in which the next test starts. After a failure, the cluster has to recover first, unless it
    /// is kept. If it does not, the host is marked as unusable.
    fn prepare_next_test(&mut self, result: &mut TestResult) {
        if result.ended_with_failure() {
            self.file.keep_cluster_if_requested(self.host);
            if self.file.is_kept {
                return;
            }
        }
        let was_cut_short = result.ended_with_failure() || !result.expected_failures().is_empty();
        if was_cut_short && !self.recover(result) {
            self.host.is_unusable = true;
            return;
        }
        self.host.record_new_objects(&result.name);
    }

    /// Undoes the faults of a failed test. Returns whether the host can be used for another one.
    fn recover(&self, result: &mut TestResult) -> bool {
        let runner = self.file.runner;
        let is_shared = runner.hosts.shares_servers();
        // A new host gets a new cluster, so this one is worth healing only if other hosts share it.
        if !is_shared && (result.timed_out() || self.host.cluster.has_crashed) {
            return false;
        }

        // After an interruption no other test follows, and the remaining faults are undone at the end of the file.
        let is_healed = runner.interruption().is_some() || self.host.heal(result);
        if is_shared && !is_healed {
            let test = &result.name;
            runner.give_up_cluster(format!("{}::{test} left the cluster unusable", self.file.name));
            // Otherwise the run would pass without the remaining tests.
            if result.has_failed_as_expected() {
                let message = "the test has failed as expected, but has left the cluster unusable";
                let error = ScriptError::new(kinds::TEST_LEFT_BEHIND, message);
                result.failures.push(Failure::new(Phase::Check, error));
                result.verdict = Verdict::Failed;
                result.skip_reason = None;
            }
        }

        // After a timeout, parts of the test may still be running in this host.
        is_healed && !result.timed_out()
    }
}
