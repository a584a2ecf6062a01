//! Readable test results: a line per test while they run, and a summary at the end.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use agencysh_model::words;
use agencysh_natives::{escape_control_characters, escape_within_lines};
use agencysh_os::lock;

use super::TestArgs;
use super::progress::TestProgress;
use super::repeat::RepeatCommand;
use crate::console::output::ansi;
use crate::console::{GlobalOptions, Reporter, output};
use crate::parts::testing::{
    Failure, FileResult, Observer, StopReason, TestEvent, TestResult, TestRun, Timeline, Verdict,
};

/// Minimum duration of a test in the list of slow tests.
const MIN_SLOW_DURATION: Duration = Duration::from_secs(1);

/// Maximum length of the list of slow tests.
const MAX_SLOW_TESTS: usize = 5;

/// Maximum number of failures shown per test; the other reports have all.
const MAX_FAILURES: usize = 8;

pub(super) struct TextReport {
    reporter: Reporter,
    is_colored: bool,
    show_output: bool,
    /// The value of `--seeds`.
    seeds: usize,
    repeat: RepeatCommand,
    /// Set when another report uses stdout.
    to_stderr: bool,
    progress: Arc<Mutex<TestProgress>>,
}

impl TextReport {
    pub(super) fn new(options: &GlobalOptions, args: &TestArgs, repeat: RepeatCommand, to_stderr: bool) -> Self {
        let is_colored = if to_stderr {
            options.colors_stderr()
        } else {
            options.colors_stdout()
        };
        Self {
            reporter: Reporter::new(is_colored),
            is_colored,
            show_output: args.show_output,
            seeds: args.seeds as usize,
            repeat,
            to_stderr,
            progress: Arc::default(),
        }
    }

    /// Calls `run`. Meanwhile the last line of a terminal shows what is running.
    pub(super) fn with_progress<T>(&self, run: impl FnOnce() -> T) -> T {
        let progress = Arc::clone(&self.progress);
        output::status::with_progress(move |wait| lock(&progress).line(Instant::now(), wait), run)
    }

    /// Writes complete lines. `text` must end with a newline, or be empty if there is nothing to report.
    fn write(&self, text: &str) {
        let _terminal = output::reserve_terminal();
        let Some(without_newline) = text.strip_suffix('\n') else {
            return;
        };
        if self.to_stderr {
            output::eprintln(without_newline);
        } else {
            output::write(text);
        }
    }

    fn label(&self, verdict: Verdict) -> String {
        let (label, color) = match verdict {
            Verdict::Passed => ("ok     ", ansi::GREEN),
            Verdict::Flaky => ("FLAKY  ", ansi::YELLOW),
            Verdict::Failed => ("FAILED ", ansi::RED),
            Verdict::Unsupported => ("UNSUPPORTED", ansi::YELLOW),
            Verdict::Skipped => ("skipped", ansi::YELLOW),
        };
        self.painted(label, color)
    }

    fn painted(&self, text: &str, color: u8) -> String {
        if self.is_colored {
            ansi::paint(color, text)
        } else {
            text.to_owned()
        }
    }

    fn format_test(&self, file: &str, seed: u64, result: &TestResult) -> String {
        let mut text = format!("{} {file}::{}", self.label(result.verdict), result.name);
        if self.seeds > 1 {
            text += &format!(" (seed {seed})");
        }
        match &result.skip_reason {
            Some(reason) => text += &format!(": {reason}\n"),
            None => text += &format!(" ({:.2} s)\n", result.total_duration().as_secs_f64()),
        }

        text + self.details(result).as_str()
    }

    /// The lines below the verdict.
    fn details(&self, result: &TestResult) -> String {
        let unsupported = result.unsupported_message().unwrap_or_default();
        let mut text = indented(&escape_control_characters(&unsupported));
        text += &self.format_failures(&result.failures);
        text += &timeline_section(&result.timeline);
        if self.show_output || result.ended_with_failure() {
            text += &output_section(&result.output);
        }

        for note in &result.notes {
            text += &format!("    note: {}\n", note.replace('\n', "\n      "));
        }
        text
    }

    fn format_failures(&self, failures: &[Failure]) -> String {
        let mut text = String::new();
        for failure in failures.iter().take(MAX_FAILURES) {
            text += &format!(
                "  in {}:\n{}",
                failure.phase,
                indented(&self.reporter.render(&failure.error))
            );
            for section in &failure.sections {
                text += &indented(&escape_within_lines(&section.to_string()));
            }
        }

        if failures.len() > MAX_FAILURES {
            text += &format!("  and {} more\n", failures.len() - MAX_FAILURES);
        }
        text
    }

    /// The lines about what happened in a file outside of its tests; usually there are none.
    fn format_file(&self, result: &FileResult) -> String {
        let own: Vec<Failure> = result.failures_outside_tests().cloned().collect();
        let mut text = String::new();
        if !own.is_empty() {
            text += &format!("{} {}\n", self.label(Verdict::Failed), result.display_name());
            text += &self.format_failures(&own);
        }
        for phase in &result.unsupported_phases {
            text += &format!(
                "{} {} ({})\n",
                self.label(phase.verdict),
                result.display_name(),
                phase.name
            );
            text += &self.details(phase);
        }
        if let Some(reason) = &result.skip_reason {
            text += &format!("{} {}: {reason}\n", self.label(Verdict::Skipped), result.display_name());
        }
        if self.show_output || !result.failures.is_empty() {
            text += &output_section(&result.output);
        }

        for note in &result.notes {
            text += &format!("    note: {}: {note}\n", result.display_name());
        }
        text
    }

    /// Writes failed and slow tests, the commands that repeat the failed ones, and the totals.
    pub(super) fn summary(&self, run: &TestRun) {
        let mut text = String::new();
        let failed = failed_names(run);
        if !failed.is_empty() {
            text += "\nfailures:\n";
            for name in &failed {
                text += &format!("    {name}\n");
            }
        }
        text += &unsupported_features(run);
        text += &slow_tests(run);
        text += &self.repeat.section(run);

        let color = if run.succeeded() { ansi::GREEN } else { ansi::RED };
        text += "\n";
        if self.seeds > 1 && !run.files.is_empty() {
            text += &format!("{}\n", self.painted(&seed_totals(run, self.seeds), color));
        }
        text += &format!("{}\n", self.painted(&totals(run), color));
        self.write(&text);
    }
}

impl Observer for TextReport {
    fn on_event(&self, event: TestEvent<'_>) {
        lock(&self.progress).record(event, Instant::now());

        match event {
            TestEvent::RunBegan {
                files,
                has_uncounted_tests: true,
                ..
            } => {
                self.write(&format!("running the tests in {}\n", words::count(files, "file")));
            }
            TestEvent::RunBegan { files, tests, .. } => self.write(&format!(
                "running {} in {}\n",
                words::count(tests, "test"),
                words::count(files, "file")
            )),
            TestEvent::TestEnded { file, seed, result } => self.write(&self.format_test(file, seed, result)),
            TestEvent::FileEnded { result } => self.write(&self.format_file(result)),
            _ => {}
        }
    }
}

/// A line such as `2 of 10 seeds failed, 8 passed`.
fn seed_totals(run: &TestRun, planned: usize) -> String {
    let failed = run.seeds(Verdict::Failed).len();
    let mut text = format!("{failed} of {planned} seeds failed");

    // Every planned seed that has none of the other verdicts counts as skipped.
    let mut skipped = planned - failed;
    for verdict in [Verdict::Passed, Verdict::Flaky, Verdict::Unsupported] {
        let count = run.seeds(verdict).len();
        skipped -= count;
        if count > 0 {
            text += &format!(", {count} {}", verdict.name());
        }
    }
    if skipped > 0 {
        text += &format!(", {skipped} skipped");
    }
    text
}

/// The last line of the summary, such as `5 tests: 4 passed, 1 failed in 0.31 s`.
fn totals(run: &TestRun) -> String {
    let stopped = match run.stopped {
        Some(StopReason::Interrupted) => ", interrupted",
        Some(StopReason::Deadline) => ", stopped by the deadline",
        Some(StopReason::FailFast) => ", stopped at the first failure",
        None => "",
    };
    format!(
        "{} in {:.2} s{stopped}",
        verdict_counts(run),
        run.duration.as_secs_f64()
    )
}

/// The number of results with each verdict, such as `5 tests: 4 passed, 1 failed`.
fn verdict_counts(run: &TestRun) -> String {
    let count_text = |verdict: Verdict| format!("{} {}", run.count(verdict), verdict.name());
    let mut parts = Vec::new();
    for verdict in [Verdict::Flaky, Verdict::Failed, Verdict::Unsupported, Verdict::Skipped] {
        if run.count(verdict) > 0 {
            parts.push(count_text(verdict));
        }
    }
    let outside_tests = run.failures() - run.count(Verdict::Failed);
    if outside_tests > 0 {
        parts.push(format!("{outside_tests} failed outside of tests"));
    }
    let unsupported_phases = run.unsupported() - run.count(Verdict::Unsupported);
    if unsupported_phases > 0 {
        parts.push(format!("{unsupported_phases} unsupported outside of tests"));
    }

    let skipped_files = run
        .files
        .iter()
        .filter_map(FileResult::skip_reason_without_tests)
        .count();
    if skipped_files > 0 {
        parts.push(format!("{} skipped", words::count(skipped_files, "file")));
    }

    if run.tests() + outside_tests + unsupported_phases + skipped_files == 0 {
        return "no tests found".to_owned();
    }
    let is_all_skipped = run.is_clean() && !run.succeeded() && run.unsupported() == 0;
    if is_all_skipped {
        return format!("no test has run: {}", parts.join(", "));
    }
    parts.insert(0, count_text(Verdict::Passed));
    format!("{}: {}", words::count(run.tests(), "test"), parts.join(", "))
}

/// Names of the failed tests and files.
fn failed_names(run: &TestRun) -> Vec<String> {
    let mut names = Vec::new();
    for file in &run.files {
        let name = file.display_name();
        let tests = file.tests.iter().filter(|test| test.verdict == Verdict::Failed);
        names.extend(tests.map(|test| file.display_name_of(test)));
        names.extend(
            file.failures_outside_tests()
                .map(|failure| format!("{name} ({})", failure.phase)),
        );
    }
    names
}

/// The unsupported features, each with the number of tests that need it; empty if nothing is unsupported.
fn unsupported_features(run: &TestRun) -> String {
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    let mut is_allowed = true;
    let mut has_only_agents = false;
    for file in &run.files {
        for result in file.results().filter(|result| result.verdict == Verdict::Unsupported) {
            is_allowed &= file.allows_unsupported;
            has_only_agents |= !file.has_members;
            for feature in &result.unsupported {
                *counts.entry(feature).or_default() += 1;
            }
        }
    }
    if counts.is_empty() {
        return String::new();
    }

    let backend = agencysh_client::unsupported::sufficient_backend(counts.keys().copied());
    let (option, servers) = match backend {
        Some(backend) => (format!("--backend {backend}"), ""),
        None => ("--arangod PROGRAM".to_owned(), " on a real server"),
    };

    let mut text = String::from("\nnot supported by the emulator:\n");
    for (feature, count) in counts {
        text += &format!(
            "    {} ({})\n",
            escape_control_characters(feature),
            words::count(count, "test")
        );
    }
    if has_only_agents && backend.is_none() {
        text += "documents and queries need a coordinator: fn cluster() { #{ dbservers: 3, coordinators: 1 } }\n";
    }
    if !is_allowed {
        text += &format!("run these tests with {option}, or accept a run without them with --allow-unsupported\n");
    } else if run.is_clean() && !run.succeeded() {
        text += &format!("no test has passed, so the run does not succeed; run these tests with {option}\n");
    } else {
        text += &format!("{option} runs these tests{servers}\n");
    }
    text
}

/// The list of slow tests; empty if there are none.
fn slow_tests(run: &TestRun) -> String {
    let mut all: Vec<(Duration, String)> = run
        .files
        .iter()
        .flat_map(|file| {
            file.tests
                .iter()
                .map(|test| (test.total_duration(), file.display_name_of(test)))
        })
        .filter(|(took, _)| *took >= MIN_SLOW_DURATION)
        .collect();
    if all.is_empty() {
        return String::new();
    }

    all.sort_by(|left, right| right.cmp(left));
    let lines = all.iter().take(MAX_SLOW_TESTS);
    let lines = lines.map(|(took, name)| format!("    {:>7.2} s  {name}\n", took.as_secs_f64()));
    format!("\nslowest:\n{}", lines.collect::<String>())
}

/// The summary of a timeline, with a heading; empty if it has no entries.
fn timeline_section(timeline: &Timeline) -> String {
    if timeline.entries.is_empty() {
        String::new()
    } else {
        format!("  timeline:\n{}", indented(&timeline.summary()))
    }
}

/// The output of a script, with a heading.
fn output_section(text: &str) -> String {
    if text.is_empty() {
        String::new()
    } else {
        format!("  output:\n{}", indented(text))
    }
}

fn indented(text: &str) -> String {
    text.lines().map(|line| format!("    {line}\n")).collect()
}
