//! JSON lines: an object per event, written immediately.

use std::fs::File;
use std::io::Write;

use agencysh_testing::reports::jsonl;

use super::report::{ReportError, ReportOption, checked_path};
use crate::cli::output;
use crate::host::testing::{Event, Observer, TestRun};
use crate::natives::NativeContext;

/// Writes events to a file or stdout.
pub(super) struct JsonLines {
    /// `None` for stdout.
    file: Option<File>,
}

impl JsonLines {
    /// Creates the file of the option.
    pub(super) fn open(option: &ReportOption, restrictions: &NativeContext) -> Result<Self, ReportError> {
        let Some(path) = &option.file else {
            return Ok(Self { file: None });
        };

        let file = checked_path(path, restrictions).and_then(|path| {
            path.parent().map_or(Ok(()), std::fs::create_dir_all)?;
            File::create(path)
        });
        let file = file.map_err(|error| ReportError::File {
            path: path.clone(),
            error,
        })?;
        Ok(Self { file: Some(file) })
    }

    fn write(&self, text: &str) {
        let Some(mut file) = self.file.as_ref() else {
            return output::write(text);
        };
        if let Err(error) = file.write_all(text.as_bytes()) {
            output::eprintln(&format!("warning: cannot write a line of the report: {error}"));
        }
    }

    /// Writes the last line, with the totals.
    pub(super) fn end(&self, run: &TestRun) {
        self.write(&jsonl::last_line(run));
    }
}

impl Observer for JsonLines {
    fn on_event(&self, event: Event<'_>) {
        self.write(&jsonl::line(event));
    }
}
