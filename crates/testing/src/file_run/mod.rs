//! Runs the tests of one file.
//!
//! A *host* is a script engine with its servers, and *loading* a file means running its top-level statements. These may
//! add suites of tests, and may *await* one: the script then pauses while the runner runs that suite. All other tests
//! run after the load. If a test leaves its host unusable, say by a timeout, the file is loaded again in a new host for
//! the remaining tests.
//!
//! This file has that loop. The other steps of a [`FileRun`] are:
//!
//! * `start`: creates a host with its servers; `file_host`: that host, and the suites that the file has added to it
//! * `suites`: runs hooks and tests
//! * `finish`: checks what is left behind, and keeps or stops the servers
//! * `verdicts`: records results, also for tests that are skipped or unsupported

mod file_host;
mod finish;
mod start;
mod suites;
mod verdicts;

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use agencysh_natives::kill_children;
use agencysh_natives::testing::test::{SuiteCounts, TestSuite};
use agencysh_runtime::script::ScriptError;

use crate::protocols::{self, FileOptions};
use crate::runner::{Runner, TestFile};
use crate::script::TestScript;
use crate::test_execution::skip_reason;
use crate::test_host::TestHost;
use crate::{Failure, FileResult, Observer, Phase};
use finish::CLUSTER_KEPT;

use crate::kinds;

pub(crate) use file_host::{FileHost, SuiteId};
pub(crate) use verdicts::{panicked_file, skipped_file};

/// Skip reason of tests that [`Observer::should_run`] rejects.
const NOT_REQUESTED: &str = "not requested";

/// Why an arangosh file is skipped if it ends without running any tests.
const NO_SUITE: &str = "the file runs no suite here";

/// Skip reason of tests whose `jsunity.run` is not reached.
const SUITE_NOT_RUN: &str = "the file ends without running their suite";

/// How the top-level statements of a file have ended.
struct LoadOutcome {
    loaded: Result<(), Box<Failure>>,
    /// The number of suites that the file has awaited, and that have therefore run already.
    awaited: usize,
}

/// The run of one file with one seed, which may take several hosts.
pub(crate) struct FileRun<'a> {
    runner: &'a Runner<'a>,
    file: &'a TestFile,
    name: String,
    observer: &'a dyn Observer,
    result: FileResult,
    /// Set once the servers have to stay as they are.
    is_kept: bool,
    /// The unsupported features used by the file's statements so far.
    unsupported: BTreeSet<String>,
    /// The result of the phase `getOptions`.
    options: FileOptions,
    /// The host that ran `getOptions`. It is kept because the options may name its temporary files.
    options_host: Option<TestHost>,
    /// The number of suites whose tests are known so far. `None` means that no further suites are expected, because a
    /// host has loaded the whole file or the load has failed for good.
    known_suites: Option<usize>,
    /// The messages about outdated translations that have been reported.
    outdated_translations: BTreeSet<String>,
    /// Whether the previous host has given up its connection. A new one would be back on the target.
    is_in_doubt: bool,
}

impl<'a> FileRun<'a> {
    pub(crate) fn new(runner: &'a Runner<'a>, file: &'a TestFile, seed: u64, observer: &'a dyn Observer) -> Self {
        let name = file.path.to_string_lossy().into_owned();
        let result = FileResult {
            allows_unsupported: runner.settings.allow_unsupported || runner.hosts.allows_unsupported(&file.path),
            ..runner.empty_result(file, seed)
        };
        Self {
            runner,
            file,
            name,
            observer,
            result,
            is_kept: false,
            unsupported: BTreeSet::new(),
            options: FileOptions::default(),
            options_host: None,
            known_suites: Some(0),
            outdated_translations: BTreeSet::new(),
            is_in_doubt: false,
        }
    }

    /// Runs the selected tests. Errors, including those from reading the file, become failures in the result.
    pub(crate) fn run(mut self) -> FileResult {
        let begin = Instant::now();
        match &self.file.script {
            Ok(script) => self.run_script(script),
            Err(error) => {
                let failure = Failure::new(Phase::Load, (**error).clone());
                self.result.failures.push(failure);
            }
        }

        self.result.duration = begin.elapsed();
        self.result
    }

    /// Runs a compiled file in as many hosts as it takes, and then reports its warnings as failures.
    fn run_script(&mut self, script: &'a TestScript) {
        let requirements = &script.requirements;
        self.result.has_members = requirements.dbservers() + requirements.coordinators() > 0;
        if self.result.has_other_seeds
            && let Some(seed) = requirements.seed()
        {
            let note = format!("the seed {seed} in the options of its cluster takes precedence");
            self.result.notes.push(note);
        }

        // Even without remaining tests, the file has to be loaded as long as it may add further suites.
        let mut remaining = self.file.tests.clone();
        while !remaining.is_empty() || self.known_suites.is_some() {
            if let Some(reason) = self.skip_reason() {
                self.skip_all(&remaining, &reason);
                break;
            }
            remaining = self.run_in_host(script, remaining);
        }

        for warning in &script.warnings {
            self.result.failures.push(Failure::new(Phase::Check, warning.clone()));
        }
    }

    /// The selected tests, all as skipped. The file is loaded only if it may add suites; no hook runs.
    pub(crate) fn list(mut self) -> FileResult {
        let mut tests = self.file.tests.clone();
        match &self.file.script {
            Ok(script) if !script.adds_suites => {}
            Ok(script) => match self.list_added_tests(script) {
                Ok(added) => tests.extend(added),
                Err(failure) if self.runner.hosts.uses_stand_ins() => {
                    self.result.listing_note = Some(format!(
                        "note: only the test functions of {} are listed; a listing does not reach the given servers, \
                         and loading the file on a simulation has ended with: {}",
                        self.name, failure.error.message
                    ));
                }
                Err(failure) => match skip_reason(&failure) {
                    Some(reason) => self.result.skip_reason = Some(reason),
                    None => self.result.failures.push(*failure),
                },
            },
            Err(error) => self.result.failures.push(Failure::new(Phase::Load, (**error).clone())),
        }

        self.skip_all(&tests, NOT_REQUESTED);
        self.result
    }

    /// Loads the file, and returns the selected tests of its suites.
    fn list_added_tests(&mut self, script: &'a TestScript) -> Result<Vec<String>, Box<Failure>> {
        let mut host = self.create_host(script)?;
        let loaded = host.load(|_| Some(SuiteCounts::default()));
        kill_children(host.context());
        loaded?;

        if self.runner.hosts.uses_stand_ins() && script.tests.is_empty() && host.added_names.is_empty() {
            return Err(no_tests().into());
        }
        self.report_if_empty(&host);
        Ok(self.added_tests(script, &host.suites))
    }

    /// The selected tests in these suites, except tests that are functions of the file.
    fn added_tests(&self, script: &TestScript, suites: &[TestSuite]) -> Vec<String> {
        let names = suites.iter().flat_map(|suite| &suite.tests).map(|(name, _)| name);
        let added = names.filter(|name| !script.has_test(name));
        added.filter(|name| self.file.selects(name)).cloned().collect()
    }

    /// Runs tests until the host can no longer be used. Returns the remaining ones.
    ///
    /// A file adds its suites while it is loaded, and may wait for each one to run, so `tests` grows during the load.
    /// After a timeout, a new host loads the file again and sees the same suites. `known_suites` counts the suites
    /// whose tests an earlier host has already listed, so that no test runs twice.
    fn run_in_host(&mut self, script: &'a TestScript, mut tests: Vec<String>) -> Vec<String> {
        let known_suites = self.known_suites.take();
        let begin = Instant::now();
        self.unsupported.clear();
        let mut host = match self.create_host(script).and_then(|host| self.run_setup(host)) {
            Ok(host) => host,
            Err(failure) => {
                self.result.skip_reason = skip_reason(&failure);
                self.end_tests_outside_suite(&tests, &failure);
                return Vec::new();
            }
        };

        let LoadOutcome { loaded, awaited } = self.load_file(&mut host, &mut tests, known_suites, begin);

        // The failed test may be the cause, for example if it has left the host logged in as a removed user.
        if let Err(failure) = &loaded
            && host.is_unusable
            && self.skip_reason().is_none()
        {
            let note = format!(
                "the file is loaded again, because it could not continue after a failed test: {}",
                failure.error
            );
            self.known_suites = known_suites.map(|known| known.max(awaited));
            self.finish_host(&mut host);
            self.result.notes.push(self.skip_reason().unwrap_or(note));
            return tests;
        }

        // The suites that the file has added without awaiting them are still to run.
        if known_suites.is_some() {
            tests.extend(self.added_tests(script, &host.suites[awaited..]));
        }
        self.report_outdated_translations(&host);
        match loaded {
            Ok(()) => self.skip_missing_tests(&host, &mut tests),
            Err(failure) => {
                self.end_after_load(&host, &std::mem::take(&mut tests), &failure);
                if awaited == 0 {
                    self.report_other_processes(&mut host);
                    kill_children(host.context());
                    self.undo_faults(&host);
                    return Vec::new();
                }
            }
        }

        self.run_and_finish(&mut host, &tests)
    }

    /// Loads the file, and runs each suite that it awaits. The tests of suites beyond `known_suites` join `tests`.
    ///
    /// The time since `begin` counts as start-up time, except for that spent in the suites.
    fn load_file(
        &mut self,
        host: &mut FileHost<'a>,
        tests: &mut Vec<String>,
        known_suites: Option<usize>,
        begin: Instant,
    ) -> LoadOutcome {
        let script = host.script;
        let mut suites_duration = Duration::ZERO;
        let mut awaited = 0;
        let loaded = host.load(|host| {
            let begin = Instant::now();
            if known_suites.is_some_and(|known| awaited >= known) {
                tests.extend(self.added_tests(script, &host.suites[awaited..]));
            }
            let counts = self.run_awaited_suite(host, SuiteId::Added(awaited), tests);
            awaited += 1;
            suites_duration += begin.elapsed();

            // The rest of the file would change a kept cluster.
            if self.is_kept || self.runner.interruption().is_some() {
                return None;
            }
            Some(counts)
        });
        self.result.start += begin.elapsed().saturating_sub(suites_duration);
        self.note_unsupported(host, loaded.as_ref().err().map(Box::as_ref));
        LoadOutcome { loaded, awaited }
    }

    /// Runs the tests that are left after the load, and finishes the host. Returns those that need another host.
    fn run_and_finish(&mut self, host: &mut FileHost<'a>, tests: &[String]) -> Vec<String> {
        let remaining = self.run_suites(host, tests);
        // The tests may have loaded further modules.
        self.report_outdated_translations(host);
        // A file may have been loaded only to find out that it has none of the selected tests.
        let is_filtered_out = self.file.is_filtered() && self.result.tests.is_empty();
        if remaining.is_empty() && !is_filtered_out {
            self.report_remaining_unsupported();
        }
        self.finish_host(host);
        remaining.to_vec()
    }

    /// Fails the file once for each translation that it has used although the source has changed.
    fn report_outdated_translations(&mut self, host: &FileHost<'_>) {
        for error in host.outdated_translations() {
            if self.outdated_translations.insert(error.message.clone()) {
                self.result.failures.push(Failure::new(Phase::Load, error));
            }
        }
    }

    /// Skips and removes the `tests` whose suite the file has not run. Also reports a file that has no tests at all.
    fn skip_missing_tests(&mut self, host: &FileHost<'_>, tests: &mut Vec<String>) {
        let missing: Vec<String> = tests.extract_if(.., |test| !host.has_test(test)).collect();
        self.skip_all(
            &missing,
            &self.skip_reason().unwrap_or_else(|| SUITE_NOT_RUN.to_owned()),
        );
        self.report_if_empty(host);
    }

    /// Fails a loaded file that has no tests at all. A suite for arangosh skips itself by running none.
    fn report_if_empty(&mut self, host: &FileHost<'_>) {
        let script = host.script;
        if !script.tests.is_empty() || !host.added_names.is_empty() || self.file.is_filtered() {
            return;
        }
        if !script.is_ported {
            self.result.failures.push(no_tests());
        } else if let Err(error) = protocols::check_entry_point(script) {
            self.result.failures.push(Failure::new(Phase::Load, *error));
        } else {
            self.result.skip_reason = Some(NO_SUITE.to_owned());
        }
    }

    /// Ends the remaining tests after a top-level statement has failed or has skipped the file.
    fn end_after_load(&mut self, host: &FileHost<'_>, tests: &[String], failure: &Failure) {
        match skip_reason(failure) {
            Some(reason) if self.result.tests.is_empty() => self.result.skip_reason = Some(reason),
            Some(reason) => self
                .result
                .notes
                .push(format!("the rest of the file is skipped: {reason}")),
            None => self.keep_cluster_if_requested(host),
        }
        self.end_tests_outside_suite(tests, failure);
    }

    /// The reason why no further test of this file may start, if there is one.
    fn skip_reason(&self) -> Option<String> {
        if self.is_kept {
            return Some(CLUSTER_KEPT.to_owned());
        }
        self.runner.skip_reason()
    }
}

/// The failure for a test file without tests, whose function names are probably misspelt.
fn no_tests() -> Failure {
    let error = ScriptError::new(kinds::TEST_NO_TESTS, "the file has no tests").with_hint(
        "tests are functions whose names begin with test_; `test::skip(\"why\");` outside of functions skips the \
         file, and `exclude` in agencysh.toml leaves it out",
    );
    Failure::new(Phase::Load, error)
}
