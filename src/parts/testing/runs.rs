//! The test runs that a host starts.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use agencysh_control::{Stop, is_work_cancelled};
use agencysh_testing::{DiscoveryError, FileResult, FoundFiles, SearchSettings, StopReason, Verdict, find_files};

use super::{Observer, Selection, TestRun, TestRunner, TestSettings, TestTarget};
use crate::host::RunEnding;
use crate::host::kinds;
use crate::parts::testing::project::ProjectSettings;
use crate::{Host, HostBuilder, HostError, TestOptions};

impl From<DiscoveryError> for HostError {
    fn from(error: DiscoveryError) -> Self {
        Self::describing(kinds::TEST_NOT_FOUND, &error)
    }
}

impl Host {
    /// Runs the tests in script files, and in the test files below directories. The files, and their settings from
    /// `agencysh.toml`, are the same as for `agencysh test`.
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
    /// the results. A path does not exist, a project file is invalid, or a thread cannot be started.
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
        let results = run.files.iter().flat_map(|file| file.results());
        let features = results.flat_map(|result| &result.unsupported).map(String::as_str);
        match agencysh_client::unsupported::sufficient_backend(features) {
            Some(backend) => format!("some tests need the backend `{backend}`"),
            None => "some tests need what the emulator does not support; use a real server".to_owned(),
        }
    };

    let mut error = HostError::new(kinds::TEST_RUN_FAILED, message);
    error.error.stop = stop;
    Err(error.with_ending(RunEnding::FailedTests(Arc::new(crate::TestRun(run.clone())))))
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

    let found = find_tests(paths, &host.builder)?;
    for note in &found.notes {
        host.builder.write_note(note);
    }
    let runner = runner_of(host, &found.files, settings)?;
    run_in(
        host,
        &runner,
        &found.files,
        &with_named_files(selection, paths),
        observer,
    )
}

/// Finds the test files at these paths, and lets the hosts of `builder` read them.
///
/// # Errors
/// `test.not_found`
pub fn find_tests(paths: &[PathBuf], builder: &HostBuilder) -> Result<FoundFiles, HostError> {
    let found = find_files(paths, &|folder: &Path| {
        // An invalid project file is reported only if it applies to a test, when that gets its settings.
        let project = ProjectSettings::of(&folder.join("script"), builder).unwrap_or_default();
        SearchSettings {
            exclusions: project.exclusions,
            module_path: [builder.module_folders.clone(), project.modules.module_path].concat(),
        }
    })?;
    builder.pinned_permissions().pin_found_scripts(paths, &found.files);
    Ok(found)
}

/// A runner for these files with the settings and the target of a host.
pub(super) fn runner_of(host: &Host, files: &[PathBuf], settings: TestSettings) -> Result<TestRunner, HostError> {
    let target = TestTarget::from_target(&host.builder.target);
    let mut runner = TestRunner::new(host.builder.clone(), target, settings);
    runner.read_projects(files)?;
    Ok(runner)
}

/// Marks the files among `paths` as named, so that they run whatever their names and tags are.
pub(super) fn with_named_files(selection: &Selection, paths: &[PathBuf]) -> Selection {
    let mut selection = selection.clone();
    selection
        .named
        .extend(paths.iter().filter(|path| path.is_file()).cloned());
    selection
}

/// Runs test files so that the interrupts of a host, and the cancel tokens of this thread, end them.
pub(super) fn run_in(
    host: &Host,
    runner: &TestRunner,
    files: &[PathBuf],
    selection: &Selection,
    observer: &dyn Observer,
) -> Result<TestRun, HostError> {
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
        runner.run_while(files, selection, observer, || {
            pass_on_cancellation();
            host.context.control.run_wait_hook();
        })
    }));
    host.interrupt_handle.remove_test_run(&runner.cancel);
    run.unwrap_or_else(|panic| resume_unwind(panic))
}

/// Interrupts the tests and hooks that are running now. Their test run continues.
pub fn interrupt_running_tests(host: &crate::InterruptHandle) {
    host.interrupt_running_tests();
}

/// Lists the tests of a file, all as skipped. The code that adds suites runs, but no hook does. The file may use
/// namespaces that this host lacks, since another host will run it.
///
/// # Errors
/// A project file is invalid.
pub fn list_tests(host: &Host, file: PathBuf) -> Result<FileResult, HostError> {
    let files = [file];
    let mut runner = runner_of(host, &files, TestSettings::default())?;
    runner.accepts_any_namespace = true;

    host.interrupt_handle.add_test_run(&runner.cancel);
    let mut listed = runner.list(&files, &with_named_files(&Selection::default(), &files));
    host.interrupt_handle.remove_test_run(&runner.cancel);
    Ok(listed.pop().unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn listed(text: &str) -> FileResult {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("a_test.rhai");
        std::fs::write(&file, text).unwrap();
        list_tests(&Host::builder().build().unwrap(), file).unwrap()
    }

    #[test]
    fn test_functions_are_listed_with_their_lines_and_nothing_runs() {
        let file = listed(
            "throw 1;\n// fn test_x() {}\nfn test_b() { throw 2; }\n\nprivate fn test_c() {}\n\
             fn set_up(name) {}\nfn test_a() { rig::deploy() }\n",
        );
        let tests = file
            .tests
            .iter()
            .map(|test| (test.name.as_str(), file.lines[&test.name]));
        assert_eq!(tests.collect::<Vec<_>>(), [("test_b", 3), ("test_a", 7)]);
        assert!(file.failures.is_empty());
        assert_eq!(listed("fn other() {}").failures[0].error.kind, "test.no_tests");
    }

    #[test]
    fn an_invalid_list_of_tests_is_rejected_with_its_location() {
        for (text, kind, line) in [
            ("fn test_a() {}\nfn test_b(x) {}", "test.bad_function", 2),
            ("\nfn tear_down_all(x) {}", "test.bad_function", 2),
            ("\n\nfn test_a() { let }", "script.syntax", 3),
        ] {
            let error = listed(text).failures.remove(0).error;
            assert_eq!(
                (error.kind.as_str(), error.location.unwrap().line),
                (kind, line),
                "{text}"
            );
        }
    }
}
