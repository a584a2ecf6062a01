//! Readable test results: a line per test while they run, and a summary at the end.

use std::fmt::Write;
use std::sync::Mutex;
use std::time::Duration;

use super::TestArgs;
use crate::cli::output::plural;
use crate::cli::{GlobalOptions, Reporter, output};
use crate::host::testing::{
    Event, Failure, FileResult, Observer, StopReason, TestResult, TestRun, Verdict,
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
    /// Repeats a run, if a file and a seed are added.
    command: Vec<String>,
    /// Whether that command has to name the tests, because `--failed` will select others the next time.
    names_tests: bool,
    /// Set when another report uses stdout.
    to_stderr: bool,
    /// Prevents that lines of files running in parallel are mixed.
    write_lock: Mutex<()>,
}

impl TextReport {
    pub(super) fn new(options: &GlobalOptions, args: &TestArgs, to_stderr: bool) -> Self {
        let is_colored = if to_stderr { options.colors_stderr() } else { options.colors_stdout() };
        let reporter = Reporter::new(is_colored);
        let (show_output, command) = (args.show_output, args.command_to_repeat());
        Self {
            reporter,
            is_colored,
            show_output,
            command,
            names_tests: args.failed,
            to_stderr,
            write_lock: Mutex::default(),
        }
    }

    fn write(&self, text: &str) {
        let _guard = self.write_lock.lock();
        match (self.to_stderr, text.strip_suffix('\n')) {
            (_, None) => {}
            (true, Some(text)) => output::eprintln(text),
            (false, Some(_)) => output::write(text),
        }
    }

    fn label(&self, verdict: Verdict) -> String {
        let (label, color) = match verdict {
            Verdict::Passed => ("ok     ", 32),
            Verdict::Flaky => ("FLAKY  ", 33),
            Verdict::Failed => ("FAILED ", 31),
            Verdict::Skipped => ("skipped", 33),
        };
        self.painted(label, color)
    }

    fn painted(&self, text: &str, color: u8) -> String {
        if self.is_colored { format!("\x1b[{color}m{text}\x1b[0m") } else { text.to_owned() }
    }

    fn test(&self, file: &str, result: &TestResult) -> String {
        let mut text = format!("{} {file}::{}", self.label(result.verdict), result.name);
        match &result.skip_reason {
            Some(reason) => text += &format!(": {reason}\n"),
            None => text += &format!(" ({:.2} s)\n", result.total_duration().as_secs_f64()),
        }
        text += &self.failures(&result.failures);
        if self.show_output || result.verdict == Verdict::Failed {
            text += &printed(&result.output);
        }
        for note in &result.notes {
            text += &format!("    note: {note}\n");
        }
        text
    }

    fn failures(&self, failures: &[Failure]) -> String {
        let shown = |failure: &Failure| {
            format!("  in {}:\n{}", failure.phase, indented(&self.reporter.render(&failure.error)))
        };
        let mut text: String = failures.iter().take(MAX_FAILURES).map(shown).collect();
        if failures.len() > MAX_FAILURES {
            text += &format!("  and {} more\n", failures.len() - MAX_FAILURES);
        }
        text
    }

    fn file(&self, result: &FileResult) -> String {
        let own: Vec<Failure> = result.failures_outside_tests().cloned().collect();
        let mut text = String::new();
        if !own.is_empty() {
            text += &format!("{} {}\n", self.label(Verdict::Failed), result.display_name());
            text += &self.failures(&own);
        }
        if let Some(reason) = &result.skip_reason {
            text +=
                &format!("{} {}: {reason}\n", self.label(Verdict::Skipped), result.display_name());
        }
        if self.show_output || !result.failures.is_empty() {
            text += &printed(&result.output);
        }
        for note in &result.notes {
            text += &format!("    note: {}: {note}\n", result.display_name());
        }
        text
    }

    /// A command for each file that has failed in a simulation; empty if there is none.
    fn commands_to_repeat(&self, run: &TestRun) -> String {
        let command = |file: &FileResult| {
            let mut own = vec![file.name(), "--seed".to_owned(), file.seed?.to_string()];
            if self.names_tests {
                own.extend(file.tests.iter().map(|test| format!("--filter={}", test.name)));
            }
            let words = self.command.iter().chain(&own).map(String::as_str);
            Some(format!("    {}\n", shlex::try_join(words).ok()?))
        };
        let failed = run.files.iter().filter(|file| file.has_failed_once());
        let commands: String = failed.filter_map(command).collect();
        if commands.is_empty() {
            commands
        } else {
            format!("\nto repeat with the same seed:\n{commands}")
        }
    }

    /// Writes failed and slow tests and the totals.
    pub(super) fn summary(&self, run: &TestRun) {
        let mut text = String::new();
        let failed: Vec<String> = failed(run).collect();
        if !failed.is_empty() {
            text += "\nfailures:\n";
            failed.iter().for_each(|name| text += &format!("    {name}\n"));
        }
        text += &self.commands_to_repeat(run);
        text += &slow_tests(run);
        let verdicts = [Verdict::Passed, Verdict::Flaky, Verdict::Failed, Verdict::Skipped];
        let mut parts: Vec<String> = verdicts
            .into_iter()
            .filter(|verdict| *verdict == Verdict::Passed || run.count(*verdict) > 0)
            .map(|verdict| format!("{} {}", run.count(verdict), verdict.name()))
            .collect();
        let others = run.failures() - run.count(Verdict::Failed);
        if others > 0 {
            parts.push(format!("{others} failed outside of tests"));
        }
        let stopped = match run.stopped {
            Some(StopReason::Interrupted) => ", interrupted",
            Some(StopReason::Deadline) => ", stopped by the deadline",
            None => "",
        };
        let color = if run.succeeded() { 32 } else { 31 };
        let line = match run.tests() + others {
            0 => "no tests found".to_owned(),
            _ => format!("{}: {}", plural(run.tests(), "test"), parts.join(", ")),
        };
        let line = format!("{line} in {:.2} s{stopped}", run.duration.as_secs_f64());
        let _ = write!(text, "\n{}\n", self.painted(&line, color));
        self.write(&text);
    }
}

impl Observer for TextReport {
    fn on_event(&self, event: Event<'_>) {
        match event {
            Event::RunBegan { files, tests } => self.write(&format!(
                "running {} in {}\n",
                plural(tests, "test"),
                plural(files, "file")
            )),
            Event::TestEnded { file, result } => self.write(&self.test(file, result)),
            Event::FileEnded { result } => self.write(&self.file(result)),
            _ => {}
        }
    }
}

/// Names of the failed tests and files.
fn failed(run: &TestRun) -> impl Iterator<Item = String> {
    run.files.iter().flat_map(|file| {
        let tests = file.tests.iter().filter(|test| test.verdict == Verdict::Failed);
        let name = file.display_name();
        let tests: Vec<String> = tests.map(|test| format!("{name}::{}", test.name)).collect();
        let own =
            file.failures_outside_tests().map(|failure| format!("{name} ({})", failure.phase));
        tests.into_iter().chain(own).collect::<Vec<_>>()
    })
}

/// The list of slow tests; empty if there are none.
fn slow_tests(run: &TestRun) -> String {
    let mut all: Vec<(Duration, String)> = run
        .files
        .iter()
        .flat_map(|file| {
            file.tests.iter().map(|test| {
                (test.total_duration(), format!("{}::{}", file.display_name(), test.name))
            })
        })
        .filter(|(took, _)| *took >= MIN_SLOW_DURATION)
        .collect();
    if all.is_empty() {
        return String::new();
    }
    all.sort_by(|one, other| other.cmp(one));
    let lines = all.iter().take(MAX_SLOW_TESTS);
    let lines = lines.map(|(took, name)| format!("    {:>7.2} s  {name}\n", took.as_secs_f64()));
    format!("\nslowest:\n{}", lines.collect::<String>())
}

/// The output of a script, with a heading.
fn printed(text: &str) -> String {
    if text.is_empty() { String::new() } else { format!("  output:\n{}", indented(text)) }
}

fn indented(text: &str) -> String {
    text.lines().map(|line| format!("    {line}\n")).collect()
}
