//! JSON lines: an object per event, written immediately.

use std::fs::File;
use std::io::{self, Write};
use std::path::PathBuf;
use std::sync::Mutex;

use agencysh_natives::NativeContext;
use agencysh_os::{atomic_file, lock};
use agencysh_testing::reports::jsonl;

use super::report::{ReportError, ReportOption, create_folder_of};
use crate::cli::output;
use crate::host::testing::{Event, Observer, TestRun};

/// Writes events to a file or stdout.
#[derive(Default)]
pub(super) struct JsonLines {
    /// `None` for stdout.
    file: Option<(PathBuf, File)>,
    /// The first write error. Nothing is written after it, so that a report with a gap does not look complete.
    error: Mutex<Option<io::Error>>,
}

impl JsonLines {
    /// Creates the file of the option.
    pub(super) fn open(option: &ReportOption, restrictions: &NativeContext) -> Result<Self, ReportError> {
        let Some(path) = &option.file else {
            return Ok(Self::default());
        };

        let file = create_folder_of(path, restrictions).and_then(|()| atomic_file::open_output(path));
        let file = file.map_err(|error| ReportError::File {
            path: path.clone(),
            error,
        })?;
        Ok(Self {
            file: Some((path.clone(), file)),
            error: Mutex::default(),
        })
    }

    fn write(&self, text: &str) {
        let Some(mut file) = self.file.as_ref().map(|(_, file)| file) else {
            return output::write(text);
        };

        let mut error = lock(&self.error);
        if error.is_none() {
            *error = file.write_all(text.as_bytes()).err();
        }
    }

    /// Writes the last line, with the totals. Fails if any line could not be written.
    pub(super) fn end(&self, run: &TestRun, success: bool) -> Result<(), ReportError> {
        self.write(&jsonl::last_line(run, success));
        let Some((path, file)) = &self.file else { return Ok(()) };

        let written = match lock(&self.error).take() {
            Some(error) => Err(error),
            None if file.metadata().is_ok_and(|metadata| metadata.is_file()) => file.sync_all(),
            None => Ok(()),
        };
        written.map_err(|error| ReportError::File {
            path: path.clone(),
            error,
        })
    }
}

impl Observer for JsonLines {
    fn on_event(&self, event: Event<'_>) {
        self.write(&jsonl::line(event));
    }
}
