//! The arguments of `test`: files, directories, and single tests as `FILE::TEST`.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use agencysh_natives::with_causes;
use agencysh_runtime::nearest;
use agencysh_testing::FoundFiles;

use crate::console::{CommandResult, UsageError};
use crate::host::HostBuilder;
use crate::parts::testing::{FileResult, TestRunner, find_tests};

/// The files, directories and tests named on the command line.
pub(super) struct TestPaths {
    /// Files and directories in command-line order, each with a test name if only that test should run.
    entries: Vec<(PathBuf, Option<String>)>,
    /// The settings for the search.
    builder: HostBuilder,
}

impl TestPaths {
    /// Without arguments, this is the working directory.
    ///
    /// # Errors
    /// An argument is a bare word that is not a path.
    pub(super) fn parse(arguments: &[PathBuf], builder: HostBuilder) -> CommandResult<Self> {
        if arguments.is_empty() {
            return Ok(Self {
                entries: vec![(PathBuf::from("."), None)],
                builder,
            });
        }

        let entries = arguments
            .iter()
            .map(|argument| parse_argument(argument))
            .collect::<Result<_, _>>()?;
        Ok(Self { entries, builder })
    }

    /// Finds the test files, and pins them in the permissions of the run.
    pub(super) fn find(&self) -> CommandResult<FoundFiles> {
        let paths: Vec<PathBuf> = self.entries.iter().map(|(path, _)| path.clone()).collect();
        find_tests(&paths, &self.builder).map_err(|error| UsageError::option("PATH", with_causes(&error)))
    }

    /// The files that were named directly, rather than found in a directory.
    pub(super) fn named_files(&self) -> BTreeSet<PathBuf> {
        self.entries
            .iter()
            .map(|(path, _)| path)
            .filter(|path| path.is_file())
            .cloned()
            .collect()
    }

    /// Returns whether an argument is `FILE::TEST`.
    pub(super) fn names_tests(&self) -> bool {
        self.entries.iter().any(|(_, test)| test.is_some())
    }

    /// The selected tests of `files` as `FILE::TEST`, or `FILE` for all of a file; `None` if no argument is a test.
    pub(super) fn only(&self, files: &[PathBuf]) -> Option<BTreeSet<String>> {
        if !self.names_tests() {
            return None;
        }

        // A file runs as a whole if an argument without `::TEST` names it, or a directory that contains it.
        let plain_entries = self.entries.iter().filter(|(_, test)| test.is_none());
        let plain_paths: Vec<PathBuf> = plain_entries.map(|(path, _)| path.clone()).collect();
        let whole_files: BTreeSet<PathBuf> = find_tests(&plain_paths, &self.builder)
            .unwrap_or_default()
            .files
            .iter()
            .map(|file| canonical(file))
            .collect();

        let mut only = BTreeSet::new();
        for file in files {
            if whole_files.contains(&canonical(file)) {
                only.insert(file.display().to_string());
            }
            only.extend(self.tests_in(file).map(|test| format!("{}::{test}", file.display())));
        }
        Some(only)
    }

    /// A message for each `FILE::TEST` that is not in the results, so that a misspelt name does not go unnoticed.
    pub(super) fn missing_tests(&self, runner: &TestRunner, files: &[PathBuf], results: &[FileResult]) -> Vec<String> {
        let mut messages = Vec::new();
        for file in files {
            let result = results.iter().find(|result| result.file == *file);
            // The tests of a file that could not be loaded are not known.
            if result.is_some_and(|result| {
                !result.failures.is_empty()
                    || !result.unsupported_phases.is_empty()
                    || result.skip_reason.is_some()
                    || result.listing_note.is_some()
            }) {
                continue;
            }

            let tests = result.map_or(&[][..], |result| &result.tests);
            for name in self
                .tests_in(file)
                .filter(|name| tests.iter().all(|test| !test.is_named(name)))
            {
                let functions = runner.test_names(file);
                let remedy = match nearest(name, functions.iter()) {
                    Some(near) => format!("did you mean '{near}'?"),
                    None => "--list shows the names".to_owned(),
                };
                messages.push(format!("there is no test '{name}' in '{}'; {remedy}", file.display()));
            }
        }

        messages
    }

    /// The tests that are named in a file, however its path is spelled.
    fn tests_in(&self, file: &Path) -> impl Iterator<Item = &str> {
        let file = canonical(file);
        self.entries.iter().filter_map(move |(path, test)| match test {
            Some(test) if canonical(path) == file => Some(test.as_str()),
            _ => None,
        })
    }
}

/// Splits an argument into its path and the name of a test.
fn parse_argument(argument: &Path) -> CommandResult<(PathBuf, Option<String>)> {
    let text = argument.to_string_lossy();
    if argument.exists() {
        return Ok((argument.to_owned(), None));
    }

    // Both a path and the name of an added test may contain the separator.
    let mut splits = text
        .match_indices("::")
        .map(|(at, _)| (Path::new(&text[..at]), &text[at + 2..]));
    if let Some((file, test)) = splits.find(|(file, _)| file.is_file()) {
        return Ok((file.to_owned(), Some(test.to_owned())));
    }
    if let Some((file, _)) = text.split_once("::") {
        return Err(UsageError::option("PATH", format!("there is no file '{file}'")));
    }

    if !text.contains(['/', '.']) {
        let option = shlex::try_join(["--filter", &text]).unwrap_or_default();
        return Err(UsageError::option(
            "PATH",
            format!("there is no file or directory '{text}'; `{option}` selects tests by name"),
        ));
    }
    Ok((argument.to_owned(), None))
}

fn canonical(path: &Path) -> PathBuf {
    path.canonicalize().unwrap_or_else(|_| path.to_owned())
}
