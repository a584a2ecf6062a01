//! Records the results of tests, including those that are skipped or unsupported.
//!
//! Once code has asked for a feature that the emulator lacks, its outcome says nothing about ArangoDB, so it counts as
//! *unsupported* instead of passed or failed. Tests inherit that from the file's statements and from `set_up_all`. If
//! there is no test to carry the verdict, as after `tear_down_all`, the phase gets a result of its own.

use std::collections::BTreeSet;

use agencysh_natives::FailureNotes;
use agencysh_runtime::run_target::Clusters;
use agencysh_runtime::script::ScriptError;

use super::{FileHost, FileRun};
use crate::runner::TestFile;
use crate::test_execution::{skip_reason, unsupported_after_failure};
use crate::{Failure, FileResult, Phase, TestEvent, TestResult, Verdict};

impl FileRun<'_> {
    /// [`Self::end_tests`] after a failure outside of any suite.
    pub(super) fn end_tests_outside_suite(&mut self, tests: &[String], failure: &Failure) {
        let unsupported = self.unsupported.clone();
        self.end_tests(tests, failure, &unsupported);
    }

    /// Skips the tests if the script has requested it, and fails them otherwise. If the lack of `unsupported` features
    /// may have caused the skip or failure, the tests count as unsupported instead.
    pub(super) fn end_tests(&mut self, tests: &[String], failure: &Failure, unsupported: &BTreeSet<String>) {
        if !unsupported.is_empty() {
            for name in tests {
                self.report(unsupported_result(name, Some(failure), unsupported));
            }
            if tests.is_empty() {
                self.report_unsupported_phase(failure.phase, Some(failure), unsupported);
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

    /// Adds the result of [`Self::take_unsupported`] to the features of the file's statements.
    pub(super) fn note_unsupported(&mut self, host: &FileHost<'_>, failure: Option<&Failure>) {
        let features = self.take_unsupported(host, failure);
        self.unsupported.extend(features);
    }

    /// Returns the unsupported features that were requested since the last test or hook, unless they came after the
    /// `failure` with which that code has ended. A failure also gets the notes that the code has added.
    pub(super) fn take_unsupported(&mut self, host: &FileHost<'_>, failure: Option<&Failure>) -> Vec<String> {
        if failure.is_some() {
            self.result.notes.extend(FailureNotes::take(host.context()));
        }

        let features = Clusters::take_unsupported(host.context());
        if failure.is_some_and(|failure| failure.precedes_unsupported) {
            self.result.notes.extend(unsupported_after_failure(features));
            return Vec::new();
        }
        features
    }

    /// Returns whether the result of a test or phase names this unsupported feature.
    pub(super) fn is_reported(&self, feature: &str) -> bool {
        let mut features = self.result.results().flat_map(|result| &result.unsupported);
        features.any(|reported| reported == feature)
    }

    /// Reports the load as unsupported if the file's statements have needed a feature that no result names.
    pub(super) fn report_remaining_unsupported(&mut self) {
        if !self.unsupported.iter().all(|feature| self.is_reported(feature)) {
            let unsupported = self.unsupported.clone();
            self.report_unsupported_phase(Phase::Load, None, &unsupported);
        }
    }

    pub(super) fn report_unsupported_phase(
        &mut self,
        phase: Phase,
        failure: Option<&Failure>,
        features: &BTreeSet<String>,
    ) {
        let result = unsupported_result(phase.name(), failure, features);
        self.result.unsupported_phases.push(result);
    }

    pub(super) fn skip_all(&mut self, tests: &[String], reason: &str) {
        for name in tests {
            self.report(TestResult::skipped(name, reason));
        }
    }

    /// Adds a test's result to the file and tells the observer. The runner learns of a failure at once, so that
    /// `fail_fast` also stops the files that are running concurrently.
    pub(super) fn report(&mut self, mut result: TestResult) {
        let seeds = self.runner.seed_count(self.file);
        self.runner.expectations.count(&self.name, &mut result, seeds);
        if result.verdict == Verdict::Failed {
            self.runner.note_failure();
        }
        self.observer.on_event(TestEvent::TestEnded {
            file: &self.name,
            seed: self.result.seed,
            result: &result,
        });
        self.result.tests.push(result);
    }
}

/// Builds the result of a test or phase that has needed these features, keeping its failure or skip as a detail.
fn unsupported_result(name: &str, failure: Option<&Failure>, features: &BTreeSet<String>) -> TestResult {
    let mut result = TestResult::new(name, Verdict::Unsupported);
    result.unsupported.extend(features.iter().cloned());
    match failure.and_then(skip_reason) {
        Some(reason) => result.notes.push(format!("it was skipped: {reason}")),
        None => result.failures.extend(failure.cloned()),
    }
    result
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
