//! `--report`: machine-readable reports and their destinations.
//!
//! This module also writes the files of `--legacy-reports`, and checks the paths of the runner's files against the
//! permissions of the tests, which its functions take as `restrictions`.

use std::io;
use std::path::{Path, PathBuf};
use std::str::FromStr;

use agencysh_natives::NativeContext;
use agencysh_os::atomic_file;
use agencysh_os::output_file::OutputKind;
use agencysh_testing::reports::{github, jsonl, junit, legacy};
use clap::ValueEnum;

use super::write_limit::with_write_limit;
use crate::console::output::option_hints;
use crate::console::{Reporter, output};
use crate::host::ScriptError;
use crate::parts::testing::TestRun;

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum ReportFormat {
    /// JUnit XML.
    Junit,
    /// JSON lines, written during the run.
    Jsonl,
    /// GitHub workflow commands.
    Github,
}

impl ReportFormat {
    fn output_kind(self) -> OutputKind {
        match self {
            Self::Junit => junit::OUTPUT,
            Self::Jsonl => jsonl::OUTPUT,
            Self::Github => github::OUTPUT,
        }
    }
}

/// Value of `--report`: `FORMAT` or `FORMAT=FILE`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct ReportOption {
    pub(super) format: ReportFormat,
    /// `None` for stdout.
    pub(super) file: Option<PathBuf>,
}

/// Why a string is not a valid [`ReportOption`].
#[derive(Debug, thiserror::Error)]
pub(super) enum ParseReportError {
    #[error("expected a file name after =")]
    NoFile,
    #[error("'{0}' is not junit, jsonl or github")]
    UnknownFormat(String),
}

/// Why a report was not written.
#[derive(Debug, thiserror::Error)]
pub(super) enum ReportError {
    #[error(transparent)]
    Xml(#[from] junit::SerializeError),
    #[error("'{}': {error}", .path.display())]
    File { path: PathBuf, error: io::Error },
}

impl FromStr for ReportOption {
    type Err = ParseReportError;

    fn from_str(text: &str) -> Result<Self, ParseReportError> {
        let (format, file) = match text.split_once('=') {
            Some((_, "")) => return Err(ParseReportError::NoFile),
            Some((format, "-")) => (format, None),
            Some((format, file)) => (format, Some(PathBuf::from(file))),
            None => (text, None),
        };
        let ignore_case = false;
        let format = ReportFormat::from_str(format, ignore_case)
            .map_err(|_| ParseReportError::UnknownFormat(format.to_owned()))?;
        Ok(Self { format, file })
    }
}

impl ReportOption {
    /// Fails if the report would replace a file of another kind.
    pub(super) fn check(&self) -> Result<(), ReportError> {
        let Some(file) = &self.file else { return Ok(()) };
        let checked = self.format.output_kind().check(file);
        checked.map_err(|error| ReportError::File {
            path: file.clone(),
            error,
        })
    }

    /// Writes the report of a finished run.
    pub(super) fn write(&self, run: &TestRun, restrictions: &NativeContext) -> Result<(), ReportError> {
        let text = match self.format {
            ReportFormat::Junit => junit::report(run, render)?,
            ReportFormat::Github => github::report(run, render_annotation),
            // `JsonLines` writes this report during the run.
            ReportFormat::Jsonl => return Ok(()),
        };
        let Some(file) = &self.file else {
            output::write(&text);
            return Ok(());
        };

        let target = file.clone();
        let kind = self.format.output_kind();
        let write = move || kind.write(&target, text);
        let written = create_folder_of(file, restrictions).and_then(|()| with_write_limit(write));
        written.map_err(|error| ReportError::File {
            path: file.clone(),
            error,
        })
    }
}

/// Writes the initial reports of arangosh's test framework. They remain if the run does not finish.
pub(super) fn write_initial_legacy(folder: &Path, options: &str, restrictions: &NativeContext) -> io::Result<()> {
    let files = legacy::initial_files(options);
    files
        .iter()
        .try_for_each(|(name, text)| write_file(&folder.join(name), text, restrictions))
}

/// Removes the verdict of an earlier run, so that it is not mistaken for the verdict of a run that fails to start.
pub(super) fn remove_legacy_verdict(folder: &Path) {
    // Usually there is none. A directory that cannot be changed is reported when the initial files are written.
    let _ = std::fs::remove_file(folder.join(legacy::VERDICT_FILE));
}

/// Writes the results as arangosh's test framework does, and returns an error for each file that is not written.
pub(super) fn write_legacy(
    folder: &Path,
    run: &TestRun,
    success: bool,
    restrictions: &NativeContext,
) -> Vec<ReportError> {
    let summaries = legacy::summary_files(run, success, render).map(|(name, text)| (name.to_owned(), text));
    let details = run.files.iter().map(|file| legacy::xml_file(file, render));

    let mut errors = Vec::new();
    for (name, text) in details.chain(summaries) {
        // A missing report fails the run, so the initial verdict `false` has to stay.
        if name == legacy::VERDICT_FILE && !errors.is_empty() {
            continue;
        }

        let path = folder.join(name);
        if let Err(error) = write_file(&path, &text, restrictions) {
            errors.push(ReportError::File { path, error });
        }
    }
    errors
}

/// Formats an error as for the terminal, but without colours.
fn render(error: &ScriptError) -> String {
    Reporter::new(false).render(error)
}

fn render_annotation(error: &ScriptError) -> String {
    format!("{}: {}", error.kind, option_hints::append(&error.kind, &error.message))
}

/// Fails if a restricted test has planted a link that redirects the path of one of the runner's files.
pub(super) fn check_path(file: &Path, restrictions: &NativeContext) -> io::Result<()> {
    let checked = restrictions.permitted_host_path(file);
    checked
        .map(drop)
        .map_err(|error| io::Error::other(option_hints::append(error.kind(), error.message())))
}

/// Creates a file's missing parent directories, provided that its path passes [`check_path`].
pub(super) fn create_folder_of(file: &Path, restrictions: &NativeContext) -> io::Result<()> {
    check_path(file, restrictions)?;
    std::fs::create_dir_all(atomic_file::parent_folder(file))
}

/// Writes a file whose name the runner has chosen.
pub(super) fn write_file(file: &Path, text: &str, restrictions: &NativeContext) -> io::Result<()> {
    create_folder_of(file, restrictions)?;
    atomic_file::replace(file, text)
}
