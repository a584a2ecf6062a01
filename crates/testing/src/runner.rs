//! Runs test files, several at a time.
//!
//! The runner first compiles the files and selects their tests. It then runs them in *rounds*, one for each seed.
//! Worker threads take one file of one round at a time and pass it to a `FileRun`. A failure does not abort the other
//! workers: they ask `Runner::skip_reason` before each file and test, and skip what is left.

use std::collections::{BTreeMap, BTreeSet};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Mutex, OnceLock};
use std::time::Instant;

use agencysh_os::lock;
use agencysh_runtime::script::ScriptError;

use crate::deployment::Features;
use crate::expected_failures::Expectations;
use crate::file_run::{FileRun, panicked_file, skipped_file};
use crate::host::{HostFactory, HostResult, RequestedServers};
use crate::kinds;
use crate::script::TestScript;
use crate::test_host::{TestHost, panic_error};
use crate::{
    ClusterRequirements, Failure, FileResult, Observer, Selection, StopReason, TestEvent, TestRun, TestSettings,
    check_found_file, file_tags,
};

/// A selected file, with the names of its selected test functions. One that does not compile is kept, so that it fails.
pub(crate) struct TestFile {
    pub(crate) path: PathBuf,
    pub(crate) script: Result<TestScript, Box<ScriptError>>,
    pub(crate) tests: Vec<String>,
    selection: Selection,
    /// The seed with which it was read.
    seed: u64,
    /// Set if the tags in its name exclude it.
    skip_reason: Option<String>,
}

impl TestFile {
    /// Returns whether it has selected tests, may add some, or has to fail.
    fn has_to_run(&self) -> bool {
        !self.tests.is_empty() || self.script.as_ref().ok().is_none_or(|script| script.adds_suites)
    }

    /// Returns whether a test that the file adds is selected.
    pub(crate) fn selects(&self, test: &str) -> bool {
        self.selection.selects(&self.path.to_string_lossy(), test)
    }

    /// Returns whether only certain tests are selected.
    pub(crate) fn is_filtered(&self) -> bool {
        !self.selection.selects_file(&self.path.to_string_lossy())
    }
}

/// One run of test files.
pub struct Runner<'a> {
    pub(crate) hosts: &'a dyn HostFactory,
    pub(crate) settings: &'a TestSettings,
    /// The first seed.
    seed: u64,
    has_failed: AtomicBool,
    /// Reason if the shared cluster can no longer be used.
    broken_cluster: Mutex<Option<String>>,
    /// The features of the deployment. They are determined when the first file has a tag that depends on them.
    features: OnceLock<Option<Features>>,
    pub(crate) expectations: Expectations,
}

impl<'a> Runner<'a> {
    /// Creates a runner. `seed` is the first of the [seeds](TestSettings::seeds).
    pub fn new(hosts: &'a dyn HostFactory, settings: &'a TestSettings, seed: u64) -> Self {
        Self {
            hosts,
            settings,
            seed,
            has_failed: AtomicBool::new(false),
            broken_cluster: Mutex::default(),
            features: OnceLock::new(),
            expectations: Expectations::default(),
        }
    }

    /// The names of the tests that are functions of a file. Only its functions `cluster`, `unchecked` and `cases` run.
    ///
    /// # Errors
    /// The file cannot be read or compiled, a test lacks its cases, or these functions fail.
    pub fn test_names(&self, file: &Path) -> HostResult<Vec<String>> {
        Ok(TestScript::read(file, self.hosts, self.settings, self.seed)?.tests)
    }

    /// The selected tests of these files, all marked as skipped. A file that may add suites is loaded with its cluster,
    /// but no test or hook runs. A file that cannot be loaded gets a failure, and one that a run would skip gets the
    /// reason for the skip. On [stand-ins](HostFactory::uses_stand_ins), both get a [`FileResult::listing_note`].
    pub fn list(self, files: &[PathBuf], selection: &Selection) -> Vec<FileResult> {
        let files = self.select(files, selection);
        files.iter().map(|file| self.list_file(file)).collect()
    }

    fn list_file(&self, file: &TestFile) -> FileResult {
        match self.skip_reason().or_else(|| file.skip_reason.clone()) {
            Some(reason) => skipped_file(file, self.empty_result(file, file.seed), &reason),
            None => FileRun::new(self, file, file.seed, &()).list(),
        }
    }

    /// Runs the selected tests of these files: files concurrently, the tests of a file one after the other.
    pub fn run(self, files: &[PathBuf], selection: &Selection, observer: &dyn Observer) -> TestRun {
        let begin = Instant::now();
        let files = self.select(files, selection);
        let tests = files.iter().map(|file| file.tests.len()).sum();
        let planned = files.iter().map(|file| self.seed_count(file)).sum();
        observer.on_event(TestEvent::RunBegan {
            files: files.len(),
            tests,
            file_runs: planned,
            test_runs: files.iter().map(|file| file.tests.len() * self.seed_count(file)).sum(),
            has_uncounted_tests: files
                .iter()
                .flat_map(|file| &file.script)
                .any(|script| script.tests.is_empty()),
        });

        let mut results = self.run_files(&files, observer);

        // If only the last test failed, the run did not end early.
        let has_failed_fast = (self.settings.fail_fast && results.len() < planned)
            || results.iter().any(|file| file.has_skips_for(StopReason::FailFast));
        let stopped = match self.interruption() {
            None if has_failed_fast => Some(StopReason::FailFast),
            interruption => interruption,
        };
        if stopped.is_none() {
            self.expectations.finish(&mut results);
        }
        TestRun {
            files: results,
            duration: begin.elapsed(),
            stopped,
        }
    }

    /// The number of rounds in which a file runs. Seeds that are selected for this file override those of the run.
    pub(crate) fn seed_count(&self, file: &TestFile) -> usize {
        let own = file.selection.seeds.get(&file.path);
        own.map_or(self.settings.seeds.max(1) as usize, BTreeSet::len)
    }

    /// Returns the seed with which a file runs in a round, if it takes part in it.
    fn seed_of(&self, file: &TestFile, round: usize) -> Option<u64> {
        match file.selection.seeds.get(&file.path) {
            Some(own) => own.iter().nth(round).copied(),
            None if round < self.seed_count(file) => Some(self.seed.wrapping_add(round as u64)),
            None => None,
        }
    }

    /// Runs the files on several threads. The results are in order, seed by seed.
    fn run_files(&self, files: &[TestFile], observer: &dyn Observer) -> Vec<FileResult> {
        let rounds = files.iter().map(|file| self.seed_count(file)).max();
        let planned = files.len().saturating_mul(rounds.unwrap_or_default());
        let results = Mutex::new(BTreeMap::new());

        // The work items are numbered round by round: `index = round * files.len() + position of the file`.
        let next = AtomicUsize::new(0);
        let work = || {
            loop {
                let index = next.fetch_add(1, Ordering::Relaxed);
                if index >= planned {
                    return;
                }
                let round = index / files.len();
                // After an early end, the files are reported as skipped for the first seed only.
                if round > 0 && !self.may_try_more_seeds() {
                    return;
                }

                let file = &files[index % files.len()];
                if let Some(seed) = self.seed_of(file, round) {
                    let result = self.run_file(file, seed, observer);
                    lock(&results).insert(index, result);
                }
            }
        };

        // Files with a shared cluster would disturb each other.
        let threads = if self.hosts.shares_servers() {
            1
        } else {
            self.settings.jobs
        };
        std::thread::scope(|scope| {
            // The calling thread is one of the workers, so the files also run if the system allows no further one.
            for _ in 1..threads.min(planned) {
                let _ = std::thread::Builder::new().spawn_scoped(scope, work);
            }
            work();
        });
        std::mem::take(&mut *lock(&results)).into_values().collect()
    }

    fn may_try_more_seeds(&self) -> bool {
        // Each further failure would keep one more cluster running.
        let keeps_cluster = self.settings.keep && self.has_failed.load(Ordering::Relaxed);
        !keeps_cluster && self.skip_reason().is_none()
    }

    /// The result of a file before anything has run.
    pub(crate) fn empty_result(&self, file: &TestFile, seed: u64) -> FileResult {
        let line_of = |test: &String| Some((test.clone(), file.script.as_ref().ok()?.function(test)?.location.line));
        FileResult {
            lines: file.tests.iter().filter_map(line_of).collect(),
            file: file.path.clone(),
            seed,
            has_other_seeds: self.seed_count(file) > 1,
            ..FileResult::default()
        }
    }

    /// The reason why running tests were stopped, if they were.
    pub(crate) fn interruption(&self) -> Option<StopReason> {
        if self.hosts.is_cancelled() {
            return Some(StopReason::Interrupted);
        }
        if self.settings.has_ended() {
            return Some(StopReason::Deadline);
        }
        None
    }

    /// The reason why no further test may start, if there is one.
    pub(crate) fn skip_reason(&self) -> Option<String> {
        let fails_fast = self.settings.fail_fast && self.has_failed.load(Ordering::Relaxed);
        match self.interruption() {
            Some(stopped) => Some(stopped.reason().to_owned()),
            None if fails_fast => Some(StopReason::FailFast.reason().to_owned()),
            None => lock(&self.broken_cluster).clone(),
        }
    }

    pub(crate) fn note_failure(&self) {
        self.has_failed.store(true, Ordering::Relaxed);
    }

    /// Skips all later tests, because the shared cluster is not in the state that they expect.
    pub(crate) fn give_up_cluster(&self, reason: String) {
        lock(&self.broken_cluster).get_or_insert(reason);
    }

    /// Skips all later files if one of these failures affects the shared cluster.
    pub(crate) fn mark_broken_cluster(&self, file: &str, failures: &[Failure]) {
        let lasting_kinds = [kinds::TEST_LEFT_BEHIND, kinds::CLUSTER_CRASHED];
        let lasting = failures
            .iter()
            .find(|failure| lasting_kinds.contains(&failure.error.kind.as_str()));
        if let Some(failure) = lasting {
            let reason = format!(
                "{file} did not leave the cluster as it found it: {}",
                failure.error.message
            );
            self.give_up_cluster(reason);
        }
    }

    fn run_file(&self, file: &TestFile, seed: u64, observer: &dyn Observer) -> FileResult {
        let name = file.path.to_string_lossy();
        observer.on_event(TestEvent::FileBegan { file: &name });

        let result = match self.skip_reason().or_else(|| file.skip_reason.clone()) {
            Some(reason) => skipped_file(file, self.empty_result(file, seed), &reason),
            None => {
                // A panic in the runner must not affect other files.
                let run = AssertUnwindSafe(|| self.run_with_seed(file, seed, observer));
                catch_unwind(run)
                    .unwrap_or_else(|panic| panicked_file(file, self.empty_result(file, seed), panic_error(&*panic)))
            }
        };
        if result.has_failed() {
            self.note_failure();
        }

        observer.on_event(TestEvent::FileEnded { result: &result });
        result
    }

    /// Runs a file exactly as a run that starts with this seed would, so that `--seed` reproduces it.
    fn run_with_seed(&self, file: &TestFile, seed: u64, observer: &dyn Observer) -> FileResult {
        if seed == file.seed || file.script.as_ref().is_ok_and(|script| !script.depends_on_seed()) {
            return FileRun::new(self, file, seed, observer).run();
        }

        let file = self.read_file(&file.path, &file.selection, seed);
        if file.has_to_run() {
            FileRun::new(self, &file, seed, observer).run()
        } else {
            self.empty_result(&file, seed)
        }
    }

    /// Files with selected tests, and files that cannot be read.
    fn select(&self, files: &[PathBuf], selection: &Selection) -> Vec<TestFile> {
        // Shards are cut from the sorted files, so that they do not depend on the order of the arguments.
        let mut sorted: Vec<&PathBuf> = files.iter().collect();
        sorted.sort();

        files
            .iter()
            .filter(|path| match selection.shard {
                Some(shard) => sorted.binary_search(path).is_ok_and(|index| shard.contains(index)),
                None => true,
            })
            .filter(|path| selection.may_select_from(&path.to_string_lossy()))
            .filter_map(|path| self.read_if_selected(path, selection))
            .collect()
    }

    /// Reads a file with the first of its seeds for which it has to run. The names of cases may depend on the seed.
    fn read_if_selected(&self, path: &Path, selection: &Selection) -> Option<TestFile> {
        let own_seed = selection.seeds.get(path).and_then(BTreeSet::first);
        let mut file = self.read_file(path, selection, own_seed.copied().unwrap_or(self.seed));
        let mut round = 0;
        while !file.has_to_run() {
            round += 1;
            let has_cases = file.script.as_ref().is_ok_and(TestScript::has_cases);
            let seed = self.seed_of(&file, round).filter(|_| has_cases)?;
            file = self.read_file(path, selection, seed);
        }
        Some(file)
    }

    /// Reason if a tag in the name of a file asks for another deployment.
    fn unmet_tag(&self, path: &Path) -> Option<String> {
        if self.hosts.uses_stand_ins() {
            return None;
        }

        let features = || *self.features.get_or_init(|| self.ask_for_features(path));
        let is_single = || {
            if self.hosts.shares_servers() {
                Some(features()?.is_single)
            } else {
                Some(self.hosts.launches_single())
            }
        };
        file_tags::unmet_tag(path, is_single, features)
    }

    /// Asks the servers for their features. If no servers are running, starts them as for a suite at `path`.
    fn ask_for_features(&self, path: &Path) -> Option<Features> {
        let is_ported = true;
        let request = RequestedServers {
            requirements: &ClusterRequirements::by_default(self.hosts.default_cluster(path), is_ported),
            seed: self.seed,
            needs_network: false,
        };
        let host = TestHost(self.hosts.create(path, Some(request)).ok()?.into());
        host.connect(self.settings).ok()?;

        match host.deployment() {
            Some(deployment) => Features::of(&deployment),
            None => Some(Features::default()),
        }
    }

    fn read_file(&self, path: &Path, selection: &Selection, seed: u64) -> TestFile {
        // Even reading a script executes some of it.
        let script = match check_found_file(path) {
            Err(error) if !selection.is_named(path) => Err(error),
            _ => TestScript::read(path, self.hosts, self.settings, seed),
        };
        let mut tests = script.as_ref().map(|script| script.tests.clone()).unwrap_or_default();
        tests.retain(|test| selection.selects(&path.to_string_lossy(), test));

        let mut file = TestFile {
            path: path.to_owned(),
            script,
            tests,
            selection: selection.clone(),
            seed,
            skip_reason: None,
        };
        // A tag may need servers to be started.
        if file.has_to_run() {
            file.skip_reason = selection.skip_reason(path).or_else(|| self.unmet_tag(path));
        }
        file
    }
}
