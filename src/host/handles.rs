//! What a host offers besides running scripts: its interrupt handle, the agency, the cluster and test runs.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::PathBuf;
use std::time::Duration;

use agencysh_natives::agency::AgencyTarget;
use agencysh_natives::cluster::Clusters;

use super::testing::{self, Observer, Selection, TestRun, TestRunner, TestSettings, TestTarget};
use super::{Host, HostError, InterruptHandle};
use crate::{AgencyClient, Cluster, TestOptions};

impl Host {
    /// The unsupported features requested from the emulator since the last call, such as `POST /_api/view`. An ignored
    /// option or failure point is returned for as long as it is set on a server.
    pub fn take_unsupported(&self) -> Vec<String> {
        Clusters::take_unsupported(&self.context)
    }

    /// The texts of `errors::add_note` since the last call.
    #[cfg(feature = "cli")]
    pub(crate) fn take_failure_notes(&self) -> Vec<String> {
        agencysh_natives::FailureNotes::take(&self.context)
    }

    /// Returns whether anything has failed in a suite that a script ran by itself, as jsunity suites do.
    pub fn has_failed_suites(&self) -> bool {
        let failures = self.context.extension::<agencysh_runtime::failures::Failures>();
        failures.find(|failure| failure.is_suite).is_some()
    }

    /// Handle that interrupts the runs of this host, including later ones.
    ///
    /// ```
    /// use std::sync::mpsc;
    /// let (sender, begun) = mpsc::channel();
    /// let host = agencysh::Host::builder().output(move |_| sender.send(()).unwrap()).build()?;
    /// let handle = host.interrupt_handle();
    /// let interrupter = std::thread::spawn(move || {
    ///     begun.recv().unwrap();
    ///     handle.interrupt();
    /// });
    /// let error = host.eval("print(); loop { try { sleep(60); } catch { } }").unwrap_err();
    /// assert!(error.is_interrupted());
    /// # interrupter.join().unwrap();
    /// # Ok::<(), agencysh::HostError>(())
    /// ```
    pub fn interrupt_handle(&self) -> InterruptHandle {
        (*self.interrupt_handle).clone()
    }

    /// Returns a client of the host's agency for use without a script. Starts the servers if needed, within
    /// the time limit of [`HostBuilder::deadline`](super::HostBuilder::deadline).
    ///
    /// Neither the deadline and the interrupts of the host nor the permissions of its scripts apply to the client.
    ///
    /// # Errors
    /// The host has no agency, or its servers do not start. Running agents are not contacted yet.
    pub fn agency(&self) -> Result<AgencyClient, HostError> {
        self.owner.check()?;

        let target = self.context.extension::<AgencyTarget>();
        let shared = match target.existing_client() {
            Some(shared) => shared,
            None => {
                let _running = self.lock_run()?;
                self.start_run(None, self.timeout);
                let client = target.client(&self.context.control);
                client?.ok_or_else(HostError::no_target)?
            }
        };

        let own = shared.with_control(self.context.control.independent());
        Ok(AgencyClient(own))
    }

    /// Cluster of the target. Its servers are started on first use.
    ///
    /// # Errors
    /// The host has no target, or only the endpoints of the target are known.
    pub fn cluster(&self) -> Result<Cluster, HostError> {
        self.owner.check()?;
        let clusters = self.context.extension::<Clusters>();
        let cluster = clusters.current()?.with_control(self.context.control.independent());
        Ok(Cluster(cluster.restrict_hosts(None)))
    }

    /// Runs the tests in script files, and in the files `*_test.rhai` below directories. Failed tests are part of the
    /// result, not errors.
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
    /// let run = host.tests(&[file], TestOptions::default())?;
    /// assert_eq!((run.count(Verdict::Passed), run.count(Verdict::Failed)), (1, 1));
    /// assert_eq!(run.results()[1].failures[0].line(), Some(2));
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    /// A path does not exist, or a thread cannot be started.
    ///
    /// # Panics
    /// Propagates a panic in the hook of [`HostBuilder::while_waiting`](super::HostBuilder::while_waiting) after
    /// interrupting all tests. A panic in an added function only fails its test.
    pub fn tests(&self, paths: &[PathBuf], options: TestOptions) -> Result<crate::TestRun, HostError> {
        run_tests(self, paths, options.settings, &options.selection, &()).map(crate::TestRun)
    }
}

/// As [`Host::tests`], with all settings, and with an observer that is notified during the run.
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

    let files = testing::find_files(paths)?;
    host.builder.pinned_permissions().pin_found_scripts(paths, &files);
    let target = TestTarget::from_target(&host.builder.target);
    let runner = TestRunner::new(host.builder.clone(), target, settings);
    let cancel = runner.cancel_handle();
    host.interrupt_handle.add_test_run(&cancel);
    let run = catch_unwind(AssertUnwindSafe(|| {
        runner.run_while(&files, selection, observer, || host.context.control.run_wait_hook())
    }));
    host.interrupt_handle.remove_test_run(&cancel);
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

    let cancel = runner.cancel_handle();
    host.interrupt_handle.add_test_run(&cancel);
    let files = runner.list(&[file], &selection);
    host.interrupt_handle.remove_test_run(&cancel);
    TestRun {
        files,
        duration: Duration::ZERO,
        stopped: None,
    }
}
