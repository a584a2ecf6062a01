//! The order of hooks and tests. The test runner follows it, and so do suites that a script runs itself.
//!
//! Under `agencysh run`, jsunity calls `test::run_suite`. Under `agencysh test` it calls `test::await_suite`: the
//! script pauses on its own stack (`src/host/script_stack.rs`), and the runner calls each test on another stack.

use std::ops::ControlFlow;

use agencysh_runtime::NativeContext;
use agencysh_runtime::run_target::rules;

/// A function that runs for one test.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TestStep {
    /// `set_up`.
    SetUp,
    /// The test.
    Test,
    /// `tear_down`.
    TearDown,
}

/// Runs a test unless its `set_up` fails, and `tear_down` in any case. `call` returns whether the step has passed.
pub fn run_test(run: &NativeContext, mut call: impl FnMut(TestStep) -> bool) {
    if call(TestStep::SetUp) {
        rules::within_one_cluster(run, "an earlier test", || call(TestStep::Test));
    }
    call(TestStep::TearDown);
}

/// Tests with the same hooks. The implementation calls them and records their results.
pub trait Suite {
    /// Why a hook has failed.
    type Failure;

    /// Calls `set_up_all`, if there is one.
    fn set_up_all(&mut self) -> Option<Self::Failure>;

    /// Ends all tests without running them, because `set_up_all` has failed or skipped them.
    fn end_all(&mut self, failure: Self::Failure);

    /// Runs a test with [`run_test`]. Returns `Break` if no further test can run.
    fn run_test(&mut self, index: usize) -> ControlFlow<()>;

    /// Calls `tear_down_all`, if there is one.
    fn tear_down_all(&mut self);
}

/// Runs `count` tests unless `set_up_all` fails, and `tear_down_all` in any case. Returns how many tests have ended.
pub fn run_suite(suite: &mut impl Suite, count: usize) -> usize {
    let ended = match suite.set_up_all() {
        Some(failure) => {
            suite.end_all(failure);
            count
        }
        None => run_tests(suite, count),
    };

    suite.tear_down_all();
    ended
}

/// Runs the tests in order until one returns `Break`. Returns how many have run, including that one.
fn run_tests(suite: &mut impl Suite, count: usize) -> usize {
    for index in 0..count {
        if suite.run_test(index).is_break() {
            return index + 1;
        }
    }
    count
}
