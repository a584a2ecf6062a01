//! Runs test files, several at a time.

use std::collections::{BTreeSet, HashMap};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, OnceLock};
use std::time::Instant;

use agencysh_client::lock;
use serde_json::{Map, Value};

use super::cancel::TestRunCancelHandle;
use super::cluster_source::TestTarget;
use super::discovery::is_ported_suite;
use super::file_run::{FileRun, panicked_file, skipped_file};
use super::isolation::LEFT_BEHIND_KIND;
use super::requirements::ClusterRequirements;
use super::results::{Event, Failure, FileResult, Observer, StopReason, TestRun};
use super::script::TestScript;
use super::selection::Selection;
use super::settings::TestSettings;
use super::test_host::panic_error;
use crate::environment::random_seed;
use crate::host::{HostBuilder, ScriptError};

/// Runs test files.
pub struct TestRunner {
    builder: HostBuilder,
    file_settings: HashMap<PathBuf, FileSettings>,
    pub(super) target: TestTarget,
    pub(super) settings: TestSettings,
    /// The first seed.
    seed: u64,
    pub(super) cancel: TestRunCancelHandle,
    /// Reason if the shared cluster can no longer be used.
    broken_cluster: Mutex<Option<String>>,
}

/// Settings of one test file.
pub struct FileSettings {
    /// Replaces the builder of the runner.
    pub builder: HostBuilder,
    /// Options of `cluster::launch`, in case that the file has no `fn cluster()` and gets a cluster of its own.
    pub cluster: Option<Map<String, Value>>,
}

/// Asks an observer which tests to run, and tells it nothing.
struct Unreported<'a>(&'a dyn Observer);

impl Observer for Unreported<'_> {
    fn on_event(&self, _: Event<'_>) {}

    fn should_run(&self, file: &str, test: &str) -> bool {
        self.0.should_run(file, test)
    }
}

/// A selected file.
pub(super) struct TestFile {
    pub(super) path: PathBuf,
    pub(super) builder: HostBuilder,
    pub(super) script: Result<TestScript, Box<ScriptError>>,
    /// Selected tests.
    pub(super) tests: Vec<String>,
    selection: Selection,
    /// Set if the tags in its name exclude it.
    skip_reason: Option<String>,
}

impl TestFile {
    /// Returns whether a test that the file adds is selected.
    pub(super) fn selects(&self, test: &str) -> bool {
        self.selection.selects(&self.path.to_string_lossy(), test)
    }

    /// Returns whether only certain tests are selected.
    pub(super) fn is_filtered(&self) -> bool {
        let selects_file = |only: &BTreeSet<String>| only.contains(&*self.path.to_string_lossy());
        !self.selection.filters.is_empty() || !self.selection.only.as_ref().is_none_or(selects_file)
    }
}

impl TestRunner {
    /// Creates a runner. Its hosts have the settings of `builder`, except for target and output. Simulated clusters have its
    /// [seed](HostBuilder::seed), or a random one, in the first round, and the next seeds in later ones.
    pub fn new(builder: HostBuilder, target: TestTarget, settings: TestSettings) -> Self {
        let seed = builder.context.seed.unwrap_or_else(random_seed);
        Self {
            builder,
            file_settings: HashMap::new(),
            target,
            seed,
            settings,
            cancel: TestRunCancelHandle::default(),
            broken_cluster: Mutex::default(),
        }
    }

    /// Gives a file settings of its own; `file` is spelled as in [`Self::run`].
    pub fn configure_file(&mut self, file: PathBuf, settings: FileSettings) {
        self.file_settings.insert(file, settings);
    }

    /// Handle that cancels the run.
    pub fn cancel_handle(&self) -> TestRunCancelHandle {
        self.cancel.clone()
    }

    /// Runs the selected tests of these files: files concurrently, the tests of a file one after the other.
    pub fn run(
        &self,
        files: &[PathBuf],
        selection: &Selection,
        observer: &dyn Observer,
    ) -> TestRun {
        let begin = Instant::now();
        let files = self.select(files, selection);
        let tests = files.iter().map(|file| file.tests.len()).sum();
        observer.on_event(Event::RunBegan { files: files.len(), tests });
        let rounds = 1..=self.settings.rounds;
        let jobs: Vec<(u32, &TestFile)> =
            rounds.flat_map(|round| files.iter().map(move |file| (round, file))).collect();
        let results: Vec<OnceLock<FileResult>> = jobs.iter().map(|_| OnceLock::new()).collect();
        let next = AtomicUsize::new(0);
        let work = || {
            loop {
                let index = next.fetch_add(1, Ordering::Relaxed);
                let Some((round, file)) = jobs.get(index) else { return };
                results[index].get_or_init(|| self.run_file(file, *round, observer));
            }
        };
        std::thread::scope(|scope| {
            // files with a shared cluster would disturb each other
            let threads = if self.target.is_shared() { 1 } else { self.settings.jobs };
            for _ in 1..threads.min(jobs.len()) {
                scope.spawn(work);
            }
            work();
        });
        let files = results.into_iter().filter_map(OnceLock::into_inner).collect();
        TestRun { files, duration: begin.elapsed(), stopped: self.stopped() }
    }

    /// Reason if all tests have been ended.
    pub(super) fn stopped(&self) -> Option<StopReason> {
        if self.cancel.is_set() {
            return Some(StopReason::Interrupted);
        }
        self.settings.has_ended().then_some(StopReason::Deadline)
    }

    /// Skips all later files if one of these failures affects the shared cluster.
    pub(super) fn mark_broken_cluster(&self, file: &str, failures: &[Failure]) {
        let is_lasting = |failure: &&Failure| {
            [LEFT_BEHIND_KIND, "cluster.crashed"].contains(&failure.error.kind.as_str())
        };
        if let Some(failure) = failures.iter().find(is_lasting) {
            let reason = format!("{file} left the cluster unusable: {}", failure.error.message);
            lock(&self.broken_cluster).get_or_insert(reason);
        }
    }

    fn run_file(&self, file: &TestFile, round: u32, observer: &dyn Observer) -> FileResult {
        let name = file.path.to_string_lossy();
        observer.on_event(Event::FileBegan { file: &name });
        let broken = lock(&self.broken_cluster).clone();
        let stopped = self.stopped().map(|stopped| stopped.reason().to_owned());
        let result = match stopped.or(broken).or_else(|| file.skip_reason.clone()) {
            Some(reason) => skipped_file(file, round, &reason),
            None => {
                // a panic in the runner must not affect other files
                let run = AssertUnwindSafe(|| self.run_with_seeds(file, round, observer));
                catch_unwind(run)
                    .unwrap_or_else(|panic| panicked_file(file, round, panic_error(&*panic)))
            }
        };
        observer.on_event(Event::FileEnded { result: &result });
        result
    }

    /// Runs a file with one seed after the other, until it fails. Only that run, or the last one, is reported.
    fn run_with_seeds(&self, file: &TestFile, round: u32, observer: &dyn Observer) -> FileResult {
        let count = u64::from(self.settings.seeds.max(1));
        let first = self.seed.wrapping_add(u64::from(round - 1) * count);
        if count == 1 {
            return FileRun::new(self, file, round, first, observer).run();
        }

        let mut tried = 0;
        let mut result = loop {
            let seed = first.wrapping_add(tried);
            let result = FileRun::new(self, file, round, seed, &Unreported(observer)).run();
            tried += 1;

            // a file with another backend, or with a seed of its own, has only one schedule
            if tried == count
                || result.seed != Some(seed)
                || result.has_failed_once()
                || self.stopped().is_some()
            {
                break result;
            }
        };

        if result.seed == Some(first.wrapping_add(tried - 1)) {
            let passed = tried - u64::from(result.has_failed_once());
            result.notes.push(format!("passed with {passed} of {tried} seeds from {first} on"));
        }
        for test in &result.tests {
            let file = &*file.path.to_string_lossy();
            observer.on_event(Event::TestBegan { file, test: &test.name });
            observer.on_event(Event::TestEnded { file, result: test });
        }
        result
    }

    fn default_requirements(&self, file: &Path) -> ClusterRequirements {
        // running servers were chosen for this run: a default is no reason to skip the file
        if self.target.is_shared() {
            return ClusterRequirements::default();
        }
        let configured = self.file_settings.get(file).and_then(|own| own.cluster.clone());
        ClusterRequirements::by_default(configured, is_ported_suite(file))
    }

    /// Files with selected tests, and files that cannot be read.
    fn select(&self, files: &[PathBuf], selection: &Selection) -> Vec<TestFile> {
        let mut sorted: Vec<&PathBuf> = files.iter().collect();
        sorted.sort();
        let is_in_shard = |path: &&PathBuf| match selection.shard {
            Some(shard) => sorted.binary_search(path).is_ok_and(|index| shard.contains(index)),
            None => true,
        };
        let read = |path: &PathBuf| {
            let name = path.to_string_lossy();
            if !selection.may_select_from(&name) {
                return None;
            }
            let builder = self.file_settings.get(path).map_or(&self.builder, |own| &own.builder);
            let requirements = self.default_requirements(path);
            let script =
                TestScript::read(path, builder, requirements, &self.settings, &self.cancel);
            let tests = script.as_ref().map(|script| script.tests.clone()).unwrap_or_default();
            let tests: Vec<String> =
                tests.into_iter().filter(|test| selection.selects(&name, test)).collect();
            let adds_suites = script.as_ref().is_ok_and(|script| script.adds_suites);
            (script.is_err() || adds_suites || !tests.is_empty()).then(|| TestFile {
                path: path.clone(),
                builder: builder.clone(),
                script,
                tests,
                selection: selection.clone(),
                skip_reason: selection.skip_reason(path),
            })
        };
        files.iter().filter(is_in_shard).filter_map(read).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::host::testing::{TestSettings, Verdict};
    use crate::host::{Host, Target};

    /// Panics when a test with this name begins, like a bug in the runner.
    struct Faulty(&'static str);

    impl Observer for Faulty {
        fn on_event(&self, event: Event<'_>) {
            match event {
                Event::TestBegan { test, .. } if test == self.0 => panic!("as it should"),
                _ => {}
            }
        }
    }

    /// Admits only tests with this name.
    struct Choosy(&'static str);

    impl Observer for Choosy {
        fn on_event(&self, event: Event<'_>) {
            if let Event::TestBegan { test, .. } = event {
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
        let seen = result.tests.iter().map(|test| (test.verdict, test.skip_reason.as_deref()));
        assert_eq!(seen.collect::<Vec<_>>(), [skipped, (Verdict::Passed, None), skipped]);
        assert_eq!(
            (result.output.as_str(), result.tests[1].output.as_str()),
            ("first\nlast\n", "b\n")
        );
        assert!(result.failures.is_empty() && result.succeeded());
    }

    #[test]
    fn a_panic_costs_the_results_of_one_file() {
        let folder = tempfile::tempdir().unwrap();
        let files = ["a", "b"].map(|name| {
            let file = folder.path().join(format!("{name}_test.rhai"));
            std::fs::write(&file, format!("fn test_{name}() {{}}")).unwrap();
            file
        });
        let settings = TestSettings { jobs: 1, ..TestSettings::default() };
        let runner = TestRunner::new(Host::builder(), TestTarget::Existing(Target::None), settings);
        let run = runner.run(&files, &Selection::default(), &Faulty("test_a"));
        let verdicts: Vec<Verdict> =
            run.files.iter().flat_map(|file| &file.tests).map(|test| test.verdict).collect();
        assert_eq!(verdicts, [Verdict::Failed, Verdict::Passed]);
        let failure = &run.files[0].tests[0].failures[0].error;
        assert_eq!(failure.kind, "test.panicked");
        assert!(failure.message.contains("as it should"));
    }
}
