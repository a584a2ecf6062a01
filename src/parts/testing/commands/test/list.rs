//! `--list`: the names of the selected tests.

use crate::console::{ExitCode, GlobalOptions, output};
use crate::parts::testing::FileResult;

/// Prints a line `FILE::TEST` for each test that a run would start; errors and skipped files go to stderr.
pub(super) fn print(options: &GlobalOptions, files: &[FileResult]) -> ExitCode {
    let mut count = 0;
    for file in files {
        for failure in &file.failures {
            options.reporter().script_error(&failure.error);
        }
        if let Some(note) = &file.listing_note {
            output::note(note);
        }

        if let Some(reason) = &file.skip_reason {
            output::note(&format!("note: {} is skipped: {reason}", file.name()));
            continue;
        }
        for test in &file.tests {
            output::write_line(&format!("{}::{}", file.name(), test.name));
        }
        count += file.tests.len();
    }

    if files.iter().any(|file| !file.failures.is_empty()) {
        return ExitCode::FAILED;
    }
    if count == 0 && files.iter().all(|file| file.listing_note.is_none()) {
        return options.fail("no tests found", ExitCode::NO_TESTS);
    }
    ExitCode::OK
}
