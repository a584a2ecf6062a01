//! Runs test files in hosts.

use std::collections::{BTreeSet, HashMap};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::{Path, PathBuf};
use std::sync::mpsc::{RecvTimeoutError, sync_channel};
use std::sync::{Arc, Mutex};

use agencysh_control::{WAIT_HOOK_INTERVAL, random_seed};
use agencysh_testing::{HostFactory, Observer, Runner, Selection, TestRun, TestSettings};
use serde_json::{Map, Value};

use super::TestRunCancelHandle;
use super::cluster_source::TestTarget;
use crate::host::{HostBuilder, HostError};
use crate::parts::testing::project::{ProjectError, ProjectSettings};

/// Runs test files.
#[derive(Clone)]
pub(crate) struct TestRunner {
    pub(super) builder: HostBuilder,
    /// The files that have settings of their own, spelled as in [`Self::run`].
    pub(super) file_settings: HashMap<PathBuf, FileSettings>,
    /// Numbers of servers that override those of the projects, as options of `cluster::launch`.
    pub(crate) cluster_size: Map<String, Value>,
    /// True if the tests are listed for another host, which may have more modules.
    pub(super) accepts_any_namespace: bool,
    pub(super) target: TestTarget,
    /// True if `target` replaces running servers in a listing.
    pub(super) uses_stand_ins: bool,
    settings: TestSettings,
    /// The first seed.
    seed: u64,
    pub(crate) cancel: TestRunCancelHandle,
    /// The notices that its files have given so far. Each is shown once.
    pub(super) notices: Arc<Mutex<BTreeSet<String>>>,
}

/// Settings of one test file.
#[derive(Clone)]
pub(super) struct FileSettings {
    /// Replaces the builder of the runner.
    pub(super) builder: HostBuilder,
    /// Options of `cluster::launch`, in case the file has no `fn cluster()` and gets a cluster of its own.
    pub(super) cluster: Option<Map<String, Value>>,
    /// As [`TestSettings::allow_unsupported`], for this file.
    pub(super) allow_unsupported: bool,
}

impl TestRunner {
    /// Creates a runner. Its hosts have the settings of `builder`, except for target and output. The first seed is
    /// the builder's [seed](HostBuilder::seed), or a random one.
    pub(crate) fn new(builder: HostBuilder, target: TestTarget, settings: TestSettings) -> Self {
        let seed = builder.context.seed.unwrap_or_else(random_seed);
        Self {
            builder,
            file_settings: HashMap::new(),
            cluster_size: Map::new(),
            accepts_any_namespace: false,
            target,
            uses_stand_ins: false,
            settings,
            seed,
            cancel: TestRunCancelHandle::default(),
            notices: Arc::default(),
        }
    }

    /// Gives each file the settings of its project.
    pub(crate) fn read_projects(&mut self, files: &[PathBuf]) -> Result<(), ProjectError> {
        for file in files {
            let project = ProjectSettings::of(file, &self.builder)?;
            let settings = FileSettings {
                builder: project.modules.apply(self.builder.clone()),
                cluster: project.cluster,
                allow_unsupported: project.allow_unsupported,
            };
            self.file_settings.insert(file.clone(), settings);
        }
        Ok(())
    }

    /// Runs the selected tests of these files: files concurrently, the tests of a file one after the other.
    pub(crate) fn run(&self, files: &[PathBuf], selection: &Selection, observer: &dyn Observer) -> TestRun {
        self.pin(files);
        self.runner().run(files, selection, observer)
    }

    /// As [`Self::run`], but on another thread, while this one calls `hook` regularly.
    pub(crate) fn run_while(
        &self,
        files: &[PathBuf],
        selection: &Selection,
        observer: &dyn Observer,
        hook: impl Fn(),
    ) -> Result<TestRun, HostError> {
        // `running` is dropped at the end of the tests.
        let (running, ended) = sync_channel::<()>(0);
        // The scope waits for the tests even during a panic. So a panic in the hook is caught, cancels the tests, and
        // is resumed once they have ended.
        let mut hook_panic = None;
        let run = std::thread::scope(|scope| {
            let tests = std::thread::Builder::new().name("agencysh-tests".to_owned());
            let thread = tests.spawn_scoped(scope, move || {
                let _running = running;
                self.run(files, selection, observer)
            })?;
            while ended.recv_timeout(WAIT_HOOK_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                if hook_panic.is_none()
                    && let Err(panic) = catch_unwind(AssertUnwindSafe(&hook))
                {
                    self.cancel.cancel();
                    hook_panic = Some(panic);
                }
            }
            Ok(thread.join())
        });

        if let Some(panic) = hook_panic {
            resume_unwind(panic);
        }
        run.map_err(HostError::no_thread)?
            .map_or_else(|panic| resume_unwind(panic), Ok)
    }

    /// The selected tests of these files, without running them: see [`Runner::list`].
    ///
    /// The statements of a file may change its servers, so running servers are replaced with simulations.
    pub(crate) fn list(&self, files: &[PathBuf], selection: &Selection) -> Vec<super::FileResult> {
        self.pin(files);
        if !self.shares_servers() {
            return self.runner().list(files, selection);
        }

        let isolated = Self {
            target: TestTarget::simulated(),
            uses_stand_ins: true,
            accepts_any_namespace: self.accepts_any_namespace || !self.builder.modules.is_empty(),
            ..self.clone()
        };
        isolated.runner().list(files, selection)
    }

    /// Pins the paths of all files up front, so that no test can replace another file's paths with links.
    fn pin(&self, files: &[PathBuf]) {
        for file in files {
            self.builder_of(file).pinned_permissions().pin_script(file);
        }
    }

    pub(super) fn builder_of(&self, file: &Path) -> &HostBuilder {
        self.file_settings.get(file).map_or(&self.builder, |own| &own.builder)
    }

    /// The names of the test functions of a file; none if it cannot be read.
    #[cfg(feature = "cli")]
    pub(crate) fn test_names(&self, file: &Path) -> Vec<String> {
        self.runner().test_names(file).unwrap_or_default()
    }

    fn runner(&self) -> Runner<'_> {
        Runner::new(self, &self.settings, self.seed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::host::{Host, Target};
    use crate::parts::testing::{TestEvent, Verdict};

    /// Panics when a test with this name starts, like a bug in the runner.
    struct Faulty(&'static str);

    impl Observer for Faulty {
        fn on_event(&self, event: TestEvent<'_>) {
            match event {
                TestEvent::TestBegan { test, .. } if test == self.0 => panic!("as it should"),
                _ => {}
            }
        }
    }

    /// Admits only tests with this name.
    struct Choosy(&'static str);

    impl Observer for Choosy {
        fn on_event(&self, event: TestEvent<'_>) {
            if let TestEvent::TestBegan { test, .. } = event {
                assert_eq!(test, self.0);
            }
        }

        fn should_run(&self, file: &str, test: &str) -> bool {
            file.ends_with("_test.rhai") && test == self.0
        }
    }

    #[test]
    fn tests_that_are_not_admitted_are_skipped_between_the_hooks_of_all() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("a_test.rhai");
        let text = r#"
            fn set_up_all() { print("first"); }
            fn test_a() { throw 1; }
            fn test_b() { print("b"); }
            fn test_c() { throw 1; }
            fn tear_down_all() { print("last"); }
        "#;
        std::fs::write(&file, text).unwrap();

        let existing = TestTarget::Existing(Target::None);
        let runner = TestRunner::new(Host::builder(), existing, TestSettings::default());
        let run = runner.run(&[file], &Selection::default(), &Choosy("test_b"));

        let result = &run.files[0];
        let skipped = (Verdict::Skipped, Some("not requested"));
        let seen = result
            .tests
            .iter()
            .map(|test| (test.verdict, test.skip_reason.as_deref()));
        assert_eq!(seen.collect::<Vec<_>>(), [skipped, (Verdict::Passed, None), skipped]);
        assert_eq!(
            (result.output.as_str(), result.tests[1].output.as_str()),
            ("first\nlast\n", "b\n")
        );
        assert!(result.failures.is_empty() && result.succeeded());
    }

    #[test]
    fn a_panic_fails_only_the_file_in_which_it_occurs() {
        let folder = tempfile::tempdir().unwrap();
        let files = ["a", "b"].map(|name| {
            let file = folder.path().join(format!("{name}_test.rhai"));
            std::fs::write(&file, format!("fn test_{name}() {{}}")).unwrap();
            file
        });
        let settings = TestSettings {
            jobs: 1,
            ..TestSettings::default()
        };

        let runner = TestRunner::new(Host::builder(), TestTarget::Existing(Target::None), settings);
        let run = runner.run(&files, &Selection::default(), &Faulty("test_a"));

        let verdicts: Vec<Verdict> = run
            .files
            .iter()
            .flat_map(|file| &file.tests)
            .map(|test| test.verdict)
            .collect();
        assert_eq!(verdicts, [Verdict::Failed, Verdict::Passed]);

        let failure = &run.files[0].tests[0].failures[0].error;
        assert_eq!(failure.kind, "test.panicked");
        assert!(failure.message.contains("as it should"));
    }
}
