//! The test runs that a host starts.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::PathBuf;
use std::time::Duration;

use agencysh_control::{Stop, is_work_cancelled};
use agencysh_testing::{DiscoveryError, StopReason, Verdict};

use super::{Observer, Selection, TestRun, TestRunner, TestSettings, TestTarget, find_files};
use crate::host::error::RunEnding;
use crate::{Host, HostError, TestOptions};

impl From<DiscoveryError> for HostError {
    fn from(error: DiscoveryError) -> Self {
        Self::describing("test.not_found", &error)
    }
}

impl Host {
    /// Runs the tests in script files, and in the files `*_test.rhai` below directories.
    ///
    /// If the target starts servers, each file gets its own; running servers are shared by all files, which then run
    /// one at a time. Output, log messages and errors are part of the result and not passed to the callbacks of the
    /// host. The deadline of the host does not apply to tests; see [`TestOptions::timeout`].
    ///
    /// ```
    /// use agencysh::{Host, TestOptions, Verdict};
    ///
    /// let folder = tempfile::tempdir()?;
    /// let file = folder.path().join("sum_test.rhai");
    /// std::fs::write(&file, "fn test_sum() { if 1 + 1 != 2 { throw 2; } }\nfn test_no() { throw \"no\"; }")?;
    ///
    /// let host = Host::builder().build()?;
    /// let error = host.tests(&[file], TestOptions::default()).unwrap_err();
    /// let run = error.test_run().unwrap();
    /// assert_eq!((run.count(Verdict::Passed), run.count(Verdict::Failed)), (1, 1));
    /// assert_eq!(run.results()[1].failures[0].line(), Some(2));
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    /// `test.run_failed` unless the run has [succeeded](crate::TestRun::succeeded); [`HostError::test_run`] then has
    /// the results. A path does not exist, or a thread cannot be started.
    ///
    /// # Panics
    /// Propagates a panic in the hook of [`HostBuilder::while_waiting`](crate::HostBuilder::while_waiting) after
    /// interrupting all tests. A panic in an added function only fails its test.
    pub fn tests(&self, paths: &[PathBuf], options: TestOptions) -> Result<crate::TestRun, HostError> {
        let run = run_tests(self, paths, options.settings, &options.selection, &())?;
        check_test_run(&run)?;
        Ok(crate::TestRun(run))
    }
}

/// Fails with `test.run_failed` unless a test run has succeeded. The message names the first failure.
pub fn check_test_run(run: &TestRun) -> Result<(), HostError> {
    if run.succeeded() {
        return Ok(());
    }

    let stop = match run.stopped {
        Some(StopReason::Interrupted) => Some(Stop::Interrupted),
        Some(StopReason::Deadline) => Some(Stop::Deadline),
        Some(StopReason::FailFast) | None => None,
    };
    let message = if let Some(stop) = &stop {
        format!("the tests have not finished: {stop}")
    } else if let Some(first) = first_failure(run) {
        format!("{} failed, first {first}", run.failures())
    } else if run.is_clean() {
        "no test has passed".to_owned()
    } else {
        "some tests need what the emulator does not support; use a real server".to_owned()
    };

    let mut error = HostError::new("test.run_failed", message);
    error.error.stop = stop;
    Err(error.with_ending(RunEnding::FailedTests(Box::new(crate::TestRun(run.clone())))))
}

fn first_failure(run: &TestRun) -> Option<String> {
    for file in &run.files {
        let name = file.file.display();
        if let Some(failure) = file.failures_outside_tests().next() {
            return Some(format!("{name}: {}", failure.error.message));
        }
        for test in file.results() {
            if test.verdict == Verdict::Failed
                && let Some(failure) = test.failures.first()
            {
                return Some(format!("{name}::{}: {}", test.name, failure.error.message));
            }
        }
    }
    None
}

/// As [`Host::tests`], with all settings, and with an observer that is notified during the run. The caller
/// reports the results, or passes them to [`check_test_run`].
pub fn run_tests(
    host: &Host,
    paths: &[PathBuf],
    settings: TestSettings,
    selection: &Selection,
    observer: &dyn Observer,
) -> Result<TestRun, HostError> {
    host.owner.check()?;
    if host.run_lock.is_held_by_this_thread() {
        return Err(HostError::busy());
    }

    let files = find_files(paths)?;
    host.builder.pinned_permissions().pin_found_scripts(paths, &files);
    let target = TestTarget::from_target(&host.builder.target);
    let runner = TestRunner::new(host.builder.clone(), target, settings);
    host.interrupt_handle.add_test_run(&runner.cancel);
    // The tests have threads of their own, which do not see the token of this one.
    let pass_on_cancellation = || {
        if is_work_cancelled() && !runner.cancel.is_set() {
            runner.cancel.cancel();
        }
    };
    pass_on_cancellation();

    // The host remains usable after a panic, so the test run has to be removed from it in that case too.
    let run = catch_unwind(AssertUnwindSafe(|| {
        runner.run_while(&files, selection, observer, || {
            pass_on_cancellation();
            host.context.control.run_wait_hook();
        })
    }));
    host.interrupt_handle.remove_test_run(&runner.cancel);
    run.unwrap_or_else(|panic| resume_unwind(panic))
}

/// Lists the tests of a file as a run in which all are skipped. The code that adds suites runs, but no hook does.
pub fn collect_tests(host: &Host, file: PathBuf) -> TestRun {
    let target = TestTarget::from_target(&host.builder.target);
    let runner = TestRunner::new(host.builder.clone(), target, TestSettings::default());
    let selection = Selection {
        named: [file.clone()].into(),
        ..Selection::default()
    };

    host.interrupt_handle.add_test_run(&runner.cancel);
    let files = runner.list(&[file], &selection);
    host.interrupt_handle.remove_test_run(&runner.cancel);
    TestRun {
        files,
        duration: Duration::ZERO,
        stopped: None,
    }
}
