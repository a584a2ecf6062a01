//! The commands that repeat failed tests.

use super::TestArgs;
use crate::parts::testing::{FileResult, TestRun, Verdict};

/// Options with a value that select files or seeds. They are dropped, as each repeat command sets its own.
const SELECTING_OPTIONS: [&str; 3] = ["--seed", "--seeds", "--shard"];

/// Options whose value may be identical to one of the test paths.
const PATH_LIKE_OPTIONS: [&str; 7] = [
    "--module-path",
    "--output-directory",
    "--legacy-reports",
    "--temp-dir",
    "--filter",
    "--skip",
    "--only",
];

/// A file with more failed tests than this gets one command for all its tests.
const MAX_COMMANDS_PER_FILE: usize = 5;

/// The command line of this run, without the arguments that select files and seeds.
pub(super) struct RepeatCommand {
    words: Vec<String>,
    /// Whether the tests were selected by `--failed` or `FILE::TEST`, so that naming only the file would run more.
    names_tests: bool,
}

impl RepeatCommand {
    /// `argv` has the arguments of the program, with their secrets masked.
    pub(super) fn new(argv: Vec<String>, args: &TestArgs, names_tests: bool) -> Self {
        let mut words = vec!["agencysh".to_owned()];
        let mut arguments = argv.into_iter();

        while let Some(argument) = arguments.next() {
            let option = argument.split('=').next().unwrap_or_default();
            if SELECTING_OPTIONS.contains(&option) || (option == "--filter" && names_tests) {
                // Without `=`, the value is the next argument.
                if option == argument {
                    arguments.next();
                }
                continue;
            }

            // An argument that equals a test path may instead be the command name or an option's value.
            let is_value = words
                .last()
                .is_some_and(|last| PATH_LIKE_OPTIONS.contains(&last.as_str()));
            let equals_path = args.paths.iter().any(|path| path.as_os_str() == argument.as_str());
            let follows_command = words.iter().any(|word| word == "test");
            let is_path = equals_path && follows_command && !is_value;
            if !matches!(option, "--watch" | "--failed" | "--") && !is_path {
                words.push(argument);
            }
        }

        Self { words, names_tests }
    }

    /// The part of the summary with the commands; empty if no failure may depend on the seed.
    pub(super) fn section(&self, run: &TestRun) -> String {
        let failed = run.files.iter().filter(|file| file.needs_seed_to_repeat());
        let commands = failed.flat_map(|file| self.commands_for_tests(file));
        let lines: String = commands.map(|command| format!("    {command}\n")).collect();
        if lines.is_empty() {
            return lines;
        }
        format!("\nto repeat with the same seed:\n{lines}")
    }

    /// A command for each failed test. A simulation is repeated with all tests of its file instead, because the earlier
    /// tests affect the schedule.
    fn commands_for_tests(&self, file: &FileResult) -> Vec<String> {
        let failed = file
            .tests
            .iter()
            .filter(|test| matches!(test.verdict, Verdict::Failed | Verdict::Flaky));
        let names: Vec<String> = failed.map(|test| format!("{}::{}", file.name(), test.name)).collect();

        if file.is_simulated || !file.failures.is_empty() || names.len() > MAX_COMMANDS_PER_FILE {
            return vec![self.command(self.all_tests(file), file.seed)];
        }
        names
            .into_iter()
            .map(|name| self.command(vec![name], file.seed))
            .collect()
    }

    /// The arguments that select the same tests of a file as in this run.
    fn all_tests(&self, file: &FileResult) -> Vec<String> {
        if !self.names_tests || file.tests.is_empty() {
            return vec![file.name()];
        }
        file.tests
            .iter()
            .map(|test| format!("{}::{}", file.name(), test.name))
            .collect()
    }

    fn command(&self, mut own: Vec<String>, seed: u64) -> String {
        // The `--` that made such a name a path has been dropped, because `--seed` follows.
        for path in own.iter_mut().filter(|path| path.starts_with('-')) {
            path.insert_str(0, "./");
        }
        own.extend(["--seed".to_owned(), seed.to_string()]);
        shlex::try_join(self.words.iter().chain(&own).map(String::as_str)).unwrap_or_default()
    }
}
