//! What a test and its `set_up` ask of the runner for the end of that test.

use std::sync::Mutex;

use agencysh_runtime::prelude::*;

use crate::kinds;

/// The calls of `test::defer` and `test::expect_failure` in one attempt of a test.
#[derive(Debug, Default)]
pub struct TestRequests {
    /// The cleanups, the first one first.
    pub deferred: Vec<FnPtr>,
    /// Set by the first call of `test::expect_failure`.
    pub expected_failure: Option<ExpectedFailure>,
}

/// The declaration that a test fails.
#[derive(Debug)]
pub struct ExpectedFailure {
    /// Why it fails.
    pub reason: String,
    /// The number of failures that it had recorded before. Those are not expected.
    pub earlier_failures: usize,
}

/// `None` unless a test or its `set_up` is running.
#[derive(Default)]
struct OpenRequests(Mutex<Option<TestRequests>>);

/// Called by the runner before `set_up`.
pub fn begin(run: &Run) {
    *lock(&run.extension::<OpenRequests>().0) = Some(TestRequests::default());
}

/// Called by the runner after the test. Later requests are refused.
pub fn end(run: &Run) -> TestRequests {
    lock(&run.extension::<OpenRequests>().0).take().unwrap_or_default()
}

pub(super) fn change(run: &Run, function: &str, change: impl FnOnce(&mut TestRequests)) -> Result<()> {
    let open = run.extension::<OpenRequests>();
    let changed = lock(&open.0).as_mut().map(change);
    changed.ok_or_else(|| {
        let message = format!("{function} works only in a test or its set_up, under the test runner");
        NativeError::plain(kinds::TEST_NOT_RUNNING, message)
    })
}
