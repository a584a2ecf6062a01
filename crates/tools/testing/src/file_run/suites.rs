//! Runs the tests of a loaded file, suite by suite.
//!
//! `sequence::run_suite` decides the order of hooks and tests, and calls back into `SuiteRun` for each step. The file's
//! own test functions are treated as one more suite, which has no index.

use std::ops::ControlFlow;
use std::sync::Arc;

use agencysh_natives::test::{SuiteCounts, sequence};
use agencysh_runtime::random::with_named_stream;

use super::{FileHost, FileRun, NOT_REQUESTED};
use crate::test_execution::skip_reason;
use crate::{Failure, Phase, TestEvent, TestResult, Verdict, cluster_checks};

impl<'a> FileRun<'a> {
    /// Runs tests, suite by suite, until the host can no longer be used. Returns the remaining ones.
    pub(super) fn run_suites<'t>(&mut self, host: &mut FileHost<'a>, mut remaining: &'t [String]) -> &'t [String] {
        while !host.is_unusable
            && let Some(first) = remaining.first()
        {
            if let Some(reason) = self.skip_reason() {
                self.skip_all(remaining, &reason);
                return &[];
            }

            // Consecutive tests of one suite share its `set_up_all` and `tear_down_all`.
            host.suite_index = host.suite_of(first);
            let end = remaining
                .iter()
                .position(|test| host.suite_of(test) != host.suite_index);
            let tests = &remaining[..end.unwrap_or(remaining.len())];

            // Unsupported features that the suite's hooks use must not affect later suites, so the set is restored.
            self.note_unsupported(&host.host, None);
            let outside_suite = self.unsupported.clone();
            // The random numbers of a suite must not depend on which other suites are selected.
            let stream = format!("suite {}", host.suite_index.map_or(0, |index| index + 1));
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

    /// Runs the `tests` in the suite that the file is waiting for, and removes the finished tests from the list.
    pub(super) fn run_awaited_suite(
        &mut self,
        host: &mut FileHost<'a>,
        suite: usize,
        tests: &mut Vec<String>,
    ) -> SuiteCounts {
        let own: Vec<String> = tests
            .extract_if(.., |test| host.suite_of(test) == Some(suite))
            .collect();
        let first = self.result.tests.len();
        // If the host becomes unusable, the tests that have not run go back into the list for the next one.
        let not_run = self.run_suites(host, &own);
        tests.extend_from_slice(not_run);

        let mut counts = SuiteCounts::default();
        for test in &self.result.tests[first..] {
            if matches!(test.verdict, Verdict::Passed | Verdict::Flaky) {
                counts.passed += 1;
            }
            if test.ended_with_failure() {
                counts.failed += 1;
            }
        }
        counts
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

        self.observer.on_event(TestEvent::TestBegan {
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
        host.host.end_test_interrupt();
        is_usable
    }

    /// Undoes the faults of a failed test. Returns whether the host can be used for another one.
    fn recover(&self, host: &FileHost<'_>, result: &mut TestResult) -> bool {
        let is_shared = self.runner.hosts.shares_servers();
        // A new host gets a new cluster, unless the cluster is shared.
        if !is_shared && (result.timed_out() || host.cluster.has_crashed) {
            return false;
        }

        // After an interruption no other test follows, and `undo_faults` does what is left to do.
        let is_healed = self.runner.interruption().is_some() || host.heal(result);
        if is_shared && !is_healed {
            let test = &result.name;
            self.runner
                .give_up_cluster(format!("{}::{test} left the cluster unusable", self.name));
        }
        is_healed && !result.timed_out()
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
            self.host.cluster.state_before_test = cluster_checks::take_snapshot(&self.host.host);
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
