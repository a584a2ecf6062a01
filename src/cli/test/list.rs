//! `--list`: the names of the selected tests.

use crate::cli::{ExitCode, GlobalOptions, output};
use crate::host::testing::FileResult;

/// Prints a line `FILE::TEST` for each test that a run would start; errors and skipped files go to stderr.
pub(super) fn print(options: &GlobalOptions, files: &[FileResult]) -> ExitCode {
    let mut count = 0;
    for file in files {
        file.failures
            .iter()
            .for_each(|failure| options.reporter().script_error(&failure.error));

        if let Some(reason) = &file.skip_reason {
            output::note(&format!("note: {} is skipped: {reason}", file.name()));
            continue;
        }
        file.tests
            .iter()
            .for_each(|test| output::write_line(&format!("{}::{}", file.name(), test.name)));
        count += file.tests.len();
    }

    if files.iter().any(|file| !file.failures.is_empty()) {
        return ExitCode::FAILED;
    }
    if count == 0 {
        return options.fail("no tests found", ExitCode::NO_TESTS);
    }
    ExitCode::OK
}
