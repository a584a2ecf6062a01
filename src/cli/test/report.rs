//! `--report`: machine-readable reports and their destinations.

use std::io;
use std::path::{Path, PathBuf};
use std::str::FromStr;

use agencysh_testing::reports::{github, junit, legacy, tap};
use clap::ValueEnum;

use crate::cli::{Reporter, output};
use crate::host::ScriptError;
use crate::host::testing::TestRun;
use crate::natives::NativeContext;

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum ReportFormat {
    /// JUnit XML.
    Junit,
    /// Test Anything Protocol, version 14.
    Tap,
    /// JSON lines, written during the run.
    Jsonl,
    /// GitHub workflow commands.
    Github,
}

/// Value of `--report`: `FORMAT` or `FORMAT=FILE`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct ReportOption {
    pub(super) format: ReportFormat,
    /// `None` for stdout.
    pub(super) file: Option<PathBuf>,
}

/// A text that is no [`ReportOption`].
#[derive(Debug, thiserror::Error)]
pub(super) enum ParseReportError {
    #[error("expected a file name after =")]
    NoFile,
    #[error("'{0}' is not junit, tap, jsonl or github")]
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
            Some((format, file)) => (format, Some(PathBuf::from(file))),
            None => (text, None),
        };
        let format =
            ReportFormat::from_str(format, false).map_err(|_| ParseReportError::UnknownFormat(format.to_owned()))?;
        Ok(Self { format, file })
    }
}

impl ReportOption {
    /// Writes the report of a finished run.
    pub(super) fn write(&self, run: &TestRun, restrictions: &NativeContext) -> Result<(), ReportError> {
        let text = match self.format {
            ReportFormat::Junit => junit::report(run, render)?,
            ReportFormat::Tap => tap::report(run, render),
            ReportFormat::Github => github::report(run),
            ReportFormat::Jsonl => return Ok(()),
        };
        let Some(file) = &self.file else {
            output::write(&text);
            return Ok(());
        };

        write_file(file, &text, restrictions).map_err(|error| ReportError::File {
            path: file.clone(),
            error,
        })
    }
}

/// Writes the files of arangosh's test framework that remain if the run does not finish.
pub(super) fn write_initial_legacy(folder: &Path, options: &str, restrictions: &NativeContext) -> io::Result<()> {
    let files = legacy::initial_files(options);
    files
        .iter()
        .try_for_each(|(name, text)| write_file(&folder.join(name), text, restrictions))
}

/// Writes the results as arangosh's test framework does.
pub(super) fn write_legacy(folder: &Path, run: &TestRun, restrictions: &NativeContext) -> io::Result<()> {
    for (name, text) in legacy::summary_files(run, render) {
        write_file(&folder.join(name), &text, restrictions)?;
    }

    for (name, text) in run.files.iter().map(|file| legacy::xml_file(file, render)) {
        // a missing file must not prevent the others
        if let Err(error) = write_file(&folder.join(&name), &text, restrictions) {
            output::eprintln(&format!("warning: cannot write the report '{name}': {error}"));
        }
    }
    Ok(())
}

/// An error without colours.
fn render(error: &ScriptError) -> String {
    Reporter::new(false).render(error)
}

/// Returns the path to use for a file of the runner.
pub(super) fn checked_path(file: &Path, restrictions: &NativeContext) -> io::Result<PathBuf> {
    let checked = restrictions.permitted_host_path(file);
    checked
        .map(PathBuf::from)
        .map_err(|error| io::Error::other(error.message().to_owned()))
}

/// Writes a file; creates missing folders. Fails if a restricted test has put a link to elsewhere in its place.
pub(super) fn write_file(file: &Path, text: &str, restrictions: &NativeContext) -> io::Result<()> {
    let file = checked_path(file, restrictions)?;
    if let Some(folder) = file.parent() {
        std::fs::create_dir_all(folder)?;
    }
    std::fs::write(file, text)
}
