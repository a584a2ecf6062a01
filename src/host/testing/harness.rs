//! Test scripts as a test program for `cargo test`.
//!
//! The crate `libtest-mimic` does not fit. It schedules each test on its own, whereas the tests of a file run in order
//! and share its servers and fixtures. It also takes only one filter, and cannot write to the caller's output.

use std::error::Error;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Mutex;

use agencysh_os::lock;
use agencysh_testing::{Failure, FileResult, Observer, TestEvent, TestResult, TestRun, Verdict};

use super::harness_options::HarnessOptions;
use super::run_tests;
use super::{Selection, TestRunner, TestTarget, find_files};
use crate::host::{Host, HostBuilder, HostError, Target};
use crate::{Permissions, TestOptions};

/// Exit code of Rust's test programs after failures.
const EXIT_FAILED: u8 = 101;

/// The environment variable with the first seed.
const SEED_VARIABLE: &str = "AGENCYSH_SEED";

/// A test program that runs a directory of test scripts: `cargo test` and `cargo nextest` list, select and report each
/// function `test_…` as a test.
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
/// directory. A file that cannot be compiled is one failing test with the name of the file. Files run concurrently,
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
    /// Runs the files `*_test.rhai` below a directory, or one file. Relative paths start at the directory of the
    /// package. Scripts have all permissions, and each file has its own servers in this process.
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
        let options = HarnessOptions::parse(arguments)?;
        let mut all = self.find()?;
        all.retain(|FoundTest { file, test }| self.options.selection.selects(&file.to_string_lossy(), test));
        let total = all.len();
        let selected: Vec<_> = all
            .into_iter()
            .filter(|FoundTest { file, test }| options.selects(&self.name(file, test)))
            .collect();

        if options.list {
            for FoundTest { file, test } in &selected {
                writeln!(output, "{}: test", self.name(file, test))?;
            }
            if !options.terse {
                writeln!(output, "\n{} tests, 0 benchmarks", selected.len())?;
            }
            return Ok(true);
        }

        writeln!(output, "\nrunning {} tests", selected.len())?;
        let filtered_out = total - selected.len();

        self.run_selected(selected, filtered_out, &options, output)
    }

    /// Runs tests, writes their results and the totals, and returns whether the run has succeeded. `filtered_out` is
    /// the number of tests that the arguments have excluded.
    fn run_selected(
        &self,
        selected: Vec<FoundTest>,
        filtered_out: usize,
        options: &HarnessOptions,
        output: &mut (dyn Write + Send),
    ) -> Result<bool, Box<dyn Error>> {
        let mut settings = self.options.settings.clone();
        settings.jobs = options.threads.unwrap_or(settings.jobs);
        let names = selected
            .iter()
            .map(|FoundTest { file, test }| format!("{}::{test}", file.to_string_lossy()));
        let selection = Selection {
            only: Some(names.collect()),
            ..Selection::default()
        };
        let mut files: Vec<PathBuf> = selected.into_iter().map(|found| found.file).collect();
        files.dedup();

        let reporter = HarnessReporter {
            output: Mutex::new(output),
            harness: self,
            show_output: options.show_output,
        };
        let mut builder = self.seeded_builder()?;
        if let Some(cluster) = &self.cluster {
            builder = builder.target(cluster.clone());
        }
        let host = builder.build()?;
        let run = run_tests(&host, &files, settings, &selection, &reporter)?;

        // Cargo passes a filter to all test programs, and nextest runs each test on its own.
        let succeeded = run.succeeded() || (filtered_out > 0 && run.is_clean());

        self.write_totals(*lock(&reporter.output), &run, succeeded, filtered_out)?;
        Ok(succeeded)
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
        let (failed, ignored) = if self.options.settings.allow_unsupported {
            (run.failures(), run.count(Verdict::Skipped) + run.unsupported())
        } else {
            (run.failures() + run.unsupported(), run.count(Verdict::Skipped))
        };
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

    /// All tests with their files. A file that cannot be read is listed with an empty test name.
    fn find(&self) -> Result<Vec<FoundTest>, HostError> {
        let hosts = TestRunner::new(
            self.builder.clone(),
            TestTarget::from_target(&Target::None),
            self.options.settings.clone(),
        );
        let folders = std::slice::from_ref(&self.folder);
        let files = find_files(folders)?;
        self.builder.pinned_permissions().pin_found_scripts(folders, &files);

        let mut all = Vec::new();
        for file in files {
            match hosts.runner().test_names(&file) {
                Ok(tests) => all.extend(tests.into_iter().map(|test| FoundTest {
                    file: file.clone(),
                    test,
                })),
                Err(_) => all.push(FoundTest {
                    file,
                    test: String::new(),
                }),
            }
        }
        Ok(all)
    }

    /// The name that Cargo shows for a test, or for the file itself if `test` is empty. The path is relative to the
    /// directory of the harness. If the harness runs a single file, it is that file's name.
    fn name(&self, file: &Path, test: &str) -> String {
        let file = match file.strip_prefix(&self.folder) {
            Ok(rest) if rest != Path::new("") => rest.to_string_lossy(),
            _ => file.file_name().unwrap_or_default().to_string_lossy(),
        };
        if test.is_empty() {
            file.into_owned()
        } else {
            format!("{file}::{test}")
        }
    }
}

/// An entry in the list of tests that Cargo sees.
struct FoundTest {
    file: PathBuf,
    /// The name of the test, or empty if the entry stands for a file whose tests cannot be listed.
    test: String,
}

/// Writes a line for each test, and the errors of failed ones.
struct HarnessReporter<'a> {
    output: Mutex<&'a mut (dyn Write + Send)>,
    harness: &'a Harness,
    show_output: bool,
}

impl HarnessReporter<'_> {
    fn format_test(&self, name: &str, result: &TestResult) -> String {
        let verdict = match (result.verdict, &result.skip_reason) {
            (Verdict::Passed, _) => "ok".to_owned(),
            (Verdict::Flaky, _) => format!("ok (after {} attempts)", result.attempts),
            (Verdict::Failed, _) => "FAILED".to_owned(),
            (Verdict::Unsupported, _) if self.harness.options.settings.allow_unsupported => {
                "ignored, unsupported".to_owned()
            }
            (Verdict::Unsupported, _) => "UNSUPPORTED".to_owned(),
            (Verdict::Skipped, Some(reason)) => format!("ignored, {reason}"),
            (Verdict::Skipped, None) => "ignored".to_owned(),
        };

        let mut text = format!("test {name} ... {verdict}\n");
        if !result.unsupported.is_empty() {
            text += &indented(&format!(
                "the emulator does not support {}; use a real server with the option `arangod` of the cluster",
                result.unsupported.join(", ")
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
        let mut text: String = phases.map(|phase| self.format_test(&name, phase)).collect();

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
            TestEvent::TestEnded { file, result, .. } => {
                self.format_test(&self.harness.name(file.as_ref(), &result.name), result)
            }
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
