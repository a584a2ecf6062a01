//! Test scripts as a test program for `cargo test`.
//!
//! The crate `libtest-mimic` does not fit. It schedules each test on its own, whereas the tests of a file run in order
//! and share its servers and fixtures. It also takes only one filter, and cannot write to the caller's output.

use std::collections::BTreeSet;
use std::error::Error;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::{Arc, Mutex};

use agencysh_os::lock;
use agencysh_testing::{
    Failure, FileResult, HostFactory, Observer, TestEvent, TestFilter, TestResult, TestRun, Verdict,
};

use super::TestRunner;
use super::harness_options::HarnessOptions;
use super::runs::{find_tests, run_in, runner_of, with_named_files};
use crate::host::{Host, HostBuilder};
use crate::{Permissions, TestOptions};

/// Exit code of Rust's test programs after failures.
const EXIT_FAILED: u8 = 101;

/// The environment variable with the first seed.
const SEED_VARIABLE: &str = "AGENCYSH_SEED";

/// A test program that runs a directory of test scripts: `cargo test` and `cargo nextest` list, select and report each
/// test that `agencysh test` would run.
///
/// In `Cargo.toml`, next to `agencysh` as a dev-dependency:
///
/// ```toml
/// [[test]]
/// name = "scripts"
/// harness = false
/// ```
///
/// and in `tests/scripts.rs`:
///
/// ```no_run
/// fn main() -> std::process::ExitCode {
///     agencysh::Harness::new("tests/scripts").main()
/// }
/// ```
///
/// Names of tests have the form `FILE::FUNCTION`, such as `leader_test.rhai::test_resigns`, with the path below the
/// directory, and with the values of any parameters in brackets.
/// A file that cannot be loaded is one failing test with the name of the file. Files run concurrently,
/// each with its own servers unless [`Self::cluster`] or the target has running ones. The options are those of Rust's
/// test programs: parts of names, `--exact`, `--skip`, `--list`, `--nocapture`, `--show-output`, `--test-threads`,
/// `--quiet`, `--format`, `--color`, `--ignored`, `--include-ignored`.
///
/// A failure prints its seed. The environment variable `AGENCYSH_SEED` sets the seed, and overrides that of the host.
///
/// Cargo has no outcome for an [unsupported](Verdict::Unsupported) test. The totals count it as failed, or as ignored
/// with [`TestOptions::allow_unsupported`]. A run in which nothing has passed fails, unless a filter left out tests.
#[derive(Clone, derive_more::Debug)]
#[debug("Harness({})", folder.display())]
#[must_use]
pub struct Harness {
    folder: PathBuf,
    builder: HostBuilder,
    options: TestOptions,
    cluster: Option<crate::Cluster>,
}

impl Harness {
    /// Runs the test files below a directory, or one file. Relative paths start at the directory of the
    /// package. Scripts have all permissions. With the feature `emulator`, each file has its own servers.
    pub fn new(folder: impl AsRef<Path>) -> Self {
        let builder = Host::builder().permissions(Permissions::all());
        Self {
            folder: folder.as_ref().to_owned(),
            builder,
            options: TestOptions::default(),
            cluster: None,
        }
    }

    /// Sets the configuration of the hosts: target, permissions, added functions, …
    pub fn host(mut self, builder: HostBuilder) -> Self {
        self.builder = builder;
        self
    }

    /// Runs all files on this cluster, one at a time, whatever the target of [`Self::host`] is.
    pub fn cluster(mut self, cluster: crate::Cluster) -> Self {
        self.cluster = Some(cluster);
        self
    }

    /// Sets how the tests run. The option `--test-threads` takes precedence over the number of concurrent files.
    pub fn options(mut self, options: TestOptions) -> Self {
        self.options = options;
        self
    }

    /// Runs the tests with the arguments of this process and returns the exit code for `main`.
    pub fn main(&self) -> ExitCode {
        ExitCode::from(self.run(std::env::args().skip(1), &mut io::stdout()))
    }

    /// As [`Self::main`], with these arguments and output. Returns 0, or 101 if a test failed.
    pub fn run(&self, arguments: impl IntoIterator<Item = String>, output: &mut (dyn Write + Send)) -> u8 {
        match self.try_run(arguments, output) {
            Ok(true) => 0,
            Ok(false) => EXIT_FAILED,
            Err(error) => {
                // If this fails, there is still the exit code.
                let _ = writeln!(output, "error: {}", agencysh_natives::with_causes(&*error));
                EXIT_FAILED
            }
        }
    }

    /// Lists or runs the tests that the arguments select, and returns whether that has succeeded.
    fn try_run(
        &self,
        arguments: impl IntoIterator<Item = String>,
        output: &mut (dyn Write + Send),
    ) -> Result<bool, Box<dyn Error>> {
        let filter = Arc::new(CargoFilter {
            folder: self.folder.clone(),
            options: HarnessOptions::parse(arguments)?,
            filtered_out: Mutex::default(),
        });
        let options = &filter.options;
        let paths = std::slice::from_ref(&self.folder);
        let mut selection = with_named_files(&self.options.selection, paths);
        selection.custom = Some(Arc::clone(&filter) as _);

        let host = self.build_host()?;
        let found = find_tests(paths, &host.builder)?;
        let mut settings = self.options.settings.clone();
        settings.jobs = options.threads.unwrap_or(settings.jobs);
        let runner = runner_of(&host, &found.files, settings)?;
        let (files, others): (Vec<_>, Vec<_>) = found
            .files
            .into_iter()
            .partition(|file| options.may_select_from(&self.name(file, "")));
        if options.list {
            self.write_list(output, &runner.list(&files, &selection), options.terse)?;
            return Ok(true);
        }

        for note in &found.notes {
            writeln!(output, "{note}")?;
        }
        let reporter = HarnessReporter {
            output: Mutex::new(output),
            harness: self,
            runner: &runner,
            show_output: options.show_output,
        };
        let run = run_in(&host, &runner, &files, &selection, &reporter)?;

        // Names may depend on the seed, so nextest may ask for one that this run does not have.
        if let Some(name) = options.exact_names().find(|name| self.is_missing(name, &files, &run)) {
            return Err(format!("there is no test '{name}'; if its name is random, set {SEED_VARIABLE}").into());
        }

        // A file that was not even read counts as one test.
        let filtered_out = lock(&filter.filtered_out).len() + others.len();
        // Cargo passes a filter to all test programs, and nextest runs each test on its own.
        let succeeded = run.succeeded() || (filtered_out > 0 && run.is_clean());

        if host.builder.context.notes.is_none() {
            for notice in lock(&runner.notices).iter() {
                writeln!(lock(&reporter.output), "{notice}")?;
            }
        }
        self.write_totals(*lock(&reporter.output), &run, succeeded, filtered_out)?;
        Ok(succeeded)
    }

    /// Returns whether a name is that of a test in one of the `files`, which has run without it.
    fn is_missing(&self, name: &str, files: &[PathBuf], run: &TestRun) -> bool {
        files.iter().any(|file| {
            let Some(test) = name.strip_prefix(&format!("{}::", self.name(file, ""))) else {
                return false;
            };
            let mut results = run.files.iter().filter(|result| result.file == *file);
            !results.any(|result| result.skip_reason.is_some() || result.tests.iter().any(|other| other.is_named(test)))
        })
    }

    /// Writes the answer to `--list`. Programs read the terse form, so only the other one has the errors.
    fn write_list(&self, output: &mut dyn Write, files: &[FileResult], is_terse: bool) -> io::Result<()> {
        let mut count = 0;
        for file in files {
            for test in &file.tests {
                writeln!(output, "{}: test", self.name(&file.file, &test.name))?;
                count += 1;
            }
            // The name of the file selects all its tests, so that nextest also runs those that are not listed.
            let is_incomplete = !file.failures.is_empty() || file.listing_note.is_some();
            if is_incomplete || (file.tests.is_empty() && file.skip_reason.is_some()) {
                writeln!(output, "{}: test", self.name(&file.file, ""))?;
                count += 1;
            }
            if !is_terse {
                write!(output, "{}", file.failures.iter().map(failure_text).collect::<String>())?;
                if let Some(note) = &file.listing_note {
                    writeln!(output, "{note}")?;
                }
            }
        }
        if !is_terse {
            writeln!(output, "\n{count} tests, 0 benchmarks")?;
        }
        Ok(())
    }

    /// Writes the closing lines in the format of Rust's test programs.
    fn write_totals(
        &self,
        output: &mut (dyn Write + Send),
        run: &TestRun,
        succeeded: bool,
        filtered_out: usize,
    ) -> io::Result<()> {
        if !succeeded && run.is_clean() {
            writeln!(output, "\nerror: no test has passed")?;
        }
        if self.options.settings.seeds > 1 {
            let failed = run.seeds(Verdict::Failed).len();
            writeln!(output, "\n{failed} of {} seeds failed", self.options.settings.seeds)?;
        }

        let verdict = if succeeded { "ok" } else { "FAILED" };
        let passed = run.count(Verdict::Passed) + run.count(Verdict::Flaky);
        let lenient = run.files.iter().filter(|file| file.allows_unsupported);
        let results = lenient.flat_map(FileResult::results);
        let allowed = results.filter(|test| test.verdict == Verdict::Unsupported).count();
        let failed = run.failures() + run.unsupported() - allowed;
        let ignored = run.count(Verdict::Skipped) + allowed;
        writeln!(
            output,
            "\ntest result: {verdict}. {passed} passed; {failed} failed; {ignored} ignored; 0 measured; \
             {filtered_out} filtered out; finished in {:.2}s\n",
            run.duration.as_secs_f64(),
        )
    }

    fn seeded_builder(&self) -> Result<HostBuilder, String> {
        let Some(value) = std::env::var_os(SEED_VARIABLE).filter(|value| !value.is_empty()) else {
            return Ok(self.builder.clone());
        };
        let text = value.to_string_lossy();
        match text.parse() {
            Ok(seed) => Ok(self.builder.clone().seed(seed)),
            Err(_) => Err(format!("{SEED_VARIABLE}: expected a whole number, not '{text}'")),
        }
    }

    fn build_host(&self) -> Result<Host, Box<dyn Error>> {
        let mut builder = self.seeded_builder()?;
        if let Some(cluster) = &self.cluster {
            builder = builder.target(cluster.clone());
        }
        Ok(builder.build()?)
    }

    fn name(&self, file: &Path, test: &str) -> String {
        cargo_name(&self.folder, file, test)
    }
}

/// The name that Cargo shows for a test, or for the file itself if `test` is empty. The path is relative to the
/// directory of the harness. If the harness runs a single file, it is that file's name.
fn cargo_name(folder: &Path, file: &Path, test: &str) -> String {
    let file = match file.strip_prefix(folder) {
        Ok(rest) if rest == Path::new("") => file.file_name().unwrap_or_default().to_string_lossy(),
        Ok(rest) => rest.to_string_lossy(),
        // The search leaves out `./`.
        Err(_) => file.to_string_lossy(),
    };
    if test.is_empty() {
        file.into_owned()
    } else {
        format!("{file}::{test}")
    }
}

/// Applies the arguments to each test as the runner finds it. No list is made first, so no test can be missing from it.
#[derive(Debug)]
struct CargoFilter {
    folder: PathBuf,
    options: HarnessOptions,
    /// The names of the tests that have been rejected.
    filtered_out: Mutex<BTreeSet<String>>,
}

impl TestFilter for CargoFilter {
    fn selects(&self, file: &str, test: &str) -> bool {
        let name = cargo_name(&self.folder, file.as_ref(), test);
        let is_selected = self.options.selects(&name);
        if !is_selected && !test.is_empty() {
            lock(&self.filtered_out).insert(name);
        }
        is_selected
    }
}

/// Writes a line for each test, and the errors of failed ones.
struct HarnessReporter<'a> {
    output: Mutex<&'a mut (dyn Write + Send)>,
    harness: &'a Harness,
    runner: &'a TestRunner,
    show_output: bool,
}

impl HarnessReporter<'_> {
    fn format_test(&self, file: &Path, test: &str, result: &TestResult) -> String {
        let name = self.harness.name(file, test);
        let allows_unsupported =
            self.harness.options.settings.allow_unsupported || self.runner.allows_unsupported(file);
        let verdict = match (result.verdict, &result.skip_reason) {
            (Verdict::Passed, _) => "ok".to_owned(),
            (Verdict::Flaky, _) => format!("ok (after {} attempts)", result.attempts),
            (Verdict::Failed, _) => "FAILED".to_owned(),
            (Verdict::Unsupported, _) if allows_unsupported => "ignored, unsupported".to_owned(),
            (Verdict::Unsupported, _) => "UNSUPPORTED".to_owned(),
            (Verdict::Skipped, Some(reason)) => format!("ignored, {reason}"),
            (Verdict::Skipped, None) => "ignored".to_owned(),
        };

        let mut text = format!("test {name} ... {verdict}\n");
        if !result.unsupported.is_empty() {
            let features = result.unsupported.iter().map(String::as_str);
            let remedy = match agencysh_client::unsupported::sufficient_backend(features) {
                Some(_) => "choose that with the option `backend`",
                None => "use a real server with the option `arangod`",
            };
            let features = result.unsupported.join(", ");
            text += &indented(&format!(
                "the emulator does not support {features}; {remedy} of the cluster"
            ));
        }
        text.extend(result.failures.iter().map(failure_text));
        if !result.timeline.entries.is_empty() {
            text += &indented(&format!("timeline:\n{}", result.timeline.summary()));
        }
        if self.show_output || result.ended_with_failure() {
            text += &indented(&result.output);
        }

        text.extend(result.notes.iter().map(|note| format!("    note: {note}\n")));
        text
    }

    /// The failures and unsupported phases outside of the tests of a file.
    fn format_file(&self, result: &FileResult) -> String {
        let name = self.harness.name(&result.file, "");
        let phases = result.unsupported_phases.iter();
        let mut text: String = phases.map(|phase| self.format_test(&result.file, "", phase)).collect();

        let failures: String = result.failures_outside_tests().map(failure_text).collect();
        if !failures.is_empty() {
            text += &format!("test {name} ... FAILED\n{failures}{}", indented(&result.output));
        }
        if result.needs_seed_to_repeat() {
            text += &format!(
                "    note: to repeat {name} with the same seed, set {SEED_VARIABLE}={}\n",
                result.seed
            );
        }
        text
    }
}

impl Observer for HarnessReporter<'_> {
    fn on_event(&self, event: TestEvent<'_>) {
        let text = match event {
            TestEvent::RunBegan {
                has_uncounted_tests: true,
                ..
            } => "\nrunning tests\n".to_owned(),
            TestEvent::RunBegan { tests, .. } => format!("\nrunning {tests} tests\n"),
            TestEvent::TestEnded { file, result, .. } => self.format_test(file.as_ref(), &result.name, result),
            TestEvent::FileEnded { result } => self.format_file(result),
            _ => return,
        };
        let mut output = lock(&self.output);
        // The exit code reports failures even if the output is closed.
        let _ = output.write_all(text.as_bytes()).and_then(|()| output.flush());
    }
}

fn failure_text(failure: &Failure) -> String {
    let sections: String = failure
        .sections
        .iter()
        .map(|section| indented(&section.to_string()))
        .collect();
    format!(
        "  in {}:\n{}{sections}",
        failure.phase,
        indented(&failure.error.report())
    )
}

fn indented(text: &str) -> String {
    text.lines().map(|line| format!("    {line}\n")).collect()
}
