//! The verdict of a test that has called `test::expect_failure`.
//!
//! An attempt that fails as expected is skipped, and one that passes fails. With several seeds, a pass is skipped too,
//! until the last result of that test shows that no seed has failed.

use std::collections::BTreeMap;
use std::sync::Mutex;

use agencysh_control::Stop;
use agencysh_os::lock;
use agencysh_runtime::script::ScriptError;

use crate::kinds;
use crate::{Failure, FileResult, Phase, TestResult, Verdict};

/// The beginnings of the kinds of errors that say nothing about the code under test.
const MISTAKES: [&str; 13] = [
    "argument.",
    "import.",
    "limit.",
    "permission.",
    "port.",
    "script.",
    kinds::TEST_EXIT,
    "test.not_",
    kinds::TEST_PANICKED,
    kinds::TEST_UNUSED_PREDICATE,
    "usage.",
    kinds::CLUSTER_UNKNOWN_SERVER,
    kinds::CLUSTER_UNSUPPORTED,
];

/// What has become of the expectation of a test.
#[derive(Debug, Clone)]
pub(crate) enum Expectation {
    /// It has had these failures.
    Met(Vec<Failure>),
    /// It has passed, although it should fail for this reason.
    Unmet(String),
}

/// Returns whether a test may have meant this failure: not a mistake in the script, nor the end of all tests.
pub(crate) fn can_be_expected(failure: &Failure) -> bool {
    let ScriptError { kind, context, .. } = &failure.error;
    if let Some(stop) = &failure.error.stop {
        return *stop == Stop::Deadline && kind == kinds::TEST_TIMEOUT;
    }
    // A failed `errors::finally` counts as a failed `tear_down` does.
    let is_marked = ["option", "mistake", "cleanup"]
        .iter()
        .any(|key| context.contains_key(*key));
    let is_of_javascript = matches!(failure.error.class.as_deref(), Some("ReferenceError" | "TypeError"));
    // The error that `assert::throws` has got in place of the expected one decides.
    let thrown = context.get("actual").filter(|_| kind == kinds::ASSERT_THROWS);
    let kind = thrown.and_then(|kind| kind.as_str()).unwrap_or(kind);
    let has_kind_of_mistake = kind != kinds::SCRIPT_THROWN && MISTAKES.iter().any(|start| kind.starts_with(start));
    !is_marked && !is_of_javascript && !has_kind_of_mistake
}

/// The results of one test over the seeds so far.
#[derive(Default)]
struct Tally {
    results: usize,
    /// The reason, once a seed has passed.
    unmet: Option<String>,
    /// True once a seed has failed, as expected or not.
    is_decided: bool,
}

/// The tallies of a run, by file and test.
#[derive(Default)]
pub(crate) struct Expectations(Mutex<BTreeMap<(String, String), Tally>>);

impl Expectations {
    /// Counts a result, and fails it if it is the last of `seeds`, and the test has never failed as it should.
    pub(crate) fn count(&self, file: &str, result: &mut TestResult, seeds: usize) {
        let mut tallies = lock(&self.0);
        let tally = tallies.entry((file.to_owned(), result.name.clone())).or_default();
        tally.results += 1;
        match &result.expectation {
            Some(Expectation::Unmet(reason)) if result.verdict == Verdict::Skipped => {
                tally.unmet = Some(reason.clone())
            }
            Some(Expectation::Met(_)) => tally.is_decided = true,
            _ => tally.is_decided |= result.verdict == Verdict::Failed,
        }
        if tally.results == seeds {
            tally.decide(result);
        }
    }

    /// Does the same at the end of a run, for the tests that only some of the seeds have.
    pub(crate) fn finish(&self, files: &mut [FileResult]) {
        let mut tallies = lock(&self.0);
        for file in files.iter_mut().rev() {
            let name = file.name();
            for result in &mut file.tests {
                if let Some(tally) = tallies.get_mut(&(name.clone(), result.name.clone())) {
                    tally.decide(result);
                }
            }
        }
    }
}

impl Tally {
    fn decide(&mut self, result: &mut TestResult) {
        let Some(reason) = self.unmet.as_ref().filter(|_| !self.is_decided) else {
            return;
        };
        let seeds = match self.results {
            1 => String::new(),
            count => format!(" with all {count} seeds"),
        };
        let message = format!("{} has passed{seeds}, but is expected to fail: {reason}", result.name);
        let error = ScriptError::new(kinds::TEST_UNEXPECTED_PASS, message);
        let error = error.with_hint("if it is meant to pass now, remove its test::expect_failure");

        result.failures.push(Failure::new(Phase::Test, error));
        result.verdict = Verdict::Failed;
        result.skip_reason = None;
        self.is_decided = true;
    }
}
