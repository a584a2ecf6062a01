//! JSON lines: an object per event, written immediately.

use std::fs::File;
use std::io::{self, Write};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};

use agencysh_natives::NativeContext;
use agencysh_os::lock;
use agencysh_testing::Failure;
use agencysh_testing::reports::jsonl;

use super::report::{ReportError, ReportOption, create_folder_of};
use super::write_limit::with_write_limit;
use crate::console::output;
use crate::console::output::option_hints;
use crate::parts::testing::{Observer, TestEvent, TestRun};

/// Writes events to a file or stdout.
pub(super) struct JsonLines {
    /// `None` for stdout.
    file: Option<ReportFile>,
}

struct ReportFile {
    path: PathBuf,
    /// The first error replaces the file, so that a report with a gap does not look complete.
    state: Mutex<io::Result<Arc<File>>>,
}

impl JsonLines {
    /// Creates the file of the option.
    pub(super) fn open(option: &ReportOption, restrictions: &NativeContext) -> Result<Self, ReportError> {
        let Some(path) = option.file.clone() else {
            return Ok(Self { file: None });
        };

        let target = path.clone();
        let open = move || jsonl::OUTPUT.open(&target).map(Arc::new);
        let state = match create_folder_of(&path, restrictions).and_then(|()| with_write_limit(open)) {
            // A timeout is no usage error: the run ends like any stopped run, with its other reports.
            Err(error) if error.kind() != io::ErrorKind::TimedOut => return Err(ReportError::File { path, error }),
            opened => Mutex::new(opened),
        };
        Ok(Self {
            file: Some(ReportFile { path, state }),
        })
    }

    /// Writes a line. After an error, further lines are dropped, and `end` reports the error.
    fn write(&self, text: String) {
        let Some(report) = &self.file else {
            return output::write(&text);
        };

        let mut state = lock(&report.state);
        let Ok(file) = state.as_ref().map(Arc::clone) else {
            return;
        };
        if let Err(error) = with_write_limit(move || (&*file).write_all(text.as_bytes())) {
            *state = Err(error);
        }
    }

    /// Writes the last line, with the totals. Fails if any line could not be written.
    pub(super) fn end(self, run: &TestRun, success: bool) -> Result<(), ReportError> {
        self.write(jsonl::last_line(run, success));
        let Some(ReportFile { path, state }) = self.file else {
            return Ok(());
        };

        let written = with_write_limit(move || {
            let file = state.into_inner().unwrap_or_else(PoisonError::into_inner)?;
            // A pipe or a terminal cannot be synced.
            if file.metadata()?.is_file() {
                file.sync_all()?;
            }
            Ok(())
        });
        written.map_err(|error| ReportError::File { path, error })
    }
}

impl Observer for JsonLines {
    fn on_event(&self, event: TestEvent<'_>) {
        let line = match event {
            TestEvent::TestEnded { file, seed, result } => {
                let result = &mut result.clone();
                add_option_hints(&mut result.failures);
                jsonl::line(TestEvent::TestEnded { file, seed, result })
            }
            TestEvent::FileEnded { result } => {
                let result = &mut result.clone();
                add_option_hints(&mut result.failures);
                for test in result.tests.iter_mut().chain(&mut result.unsupported_phases) {
                    add_option_hints(&mut test.failures);
                }
                jsonl::line(TestEvent::FileEnded { result })
            }
            _ => jsonl::line(event),
        };
        self.write(line);
    }
}

fn add_option_hints(failures: &mut [Failure]) {
    for failure in failures {
        failure.error.hint = option_hints::full_hint(&failure.error);
    }
}
