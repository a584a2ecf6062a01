//! GitHub workflow commands, which annotate the lines that failed.

use agencysh_os::output_file::OutputKind;

use super::{RenderError, unsupported_line};
use crate::{Failure, FileResult, TestRun, Verdict};

/// Annotations without a location of their own are shown at the top of the file.
const FALLBACK_LINE: usize = 1;

/// The kind of file that holds this report.
pub const OUTPUT: OutputKind = OutputKind {
    noun: "a list of GitHub annotations",
    matches: |start| start.starts_with("::error") || start.starts_with("::warning"),
};

/// Reports an error for each failure, and a warning for each failed attempt of a flaky test. An unsupported test is an
/// error, or a warning if its file allows unsupported tests. Failures within such a test are always warnings.
///
/// `render` should leave out the location, which the annotation shows.
pub fn report(run: &TestRun, render: RenderError) -> String {
    let mut text = String::new();
    for file in &run.files {
        for test in file.results() {
            let title = file.display_name_of(test);
            if test.verdict == Verdict::Unsupported {
                let command = if file.allows_unsupported { "warning" } else { "error" };
                text += &annotation(command, &file.name(), FALLBACK_LINE, &title, &unsupported_line(test));
            }

            let command = if test.verdict == Verdict::Failed {
                "error"
            } else {
                "warning"
            };
            for failure in &test.failures {
                text += &failure_annotation(command, &title, file, failure, render);
            }
            if !test.failures.is_empty() && !test.notes.is_empty() {
                text += &annotation("notice", &file.name(), FALLBACK_LINE, &title, &test.notes.join("\n"));
            }
        }

        for failure in file.failures_outside_tests() {
            text += &failure_annotation("error", &file.display_name(), file, failure, render);
        }
    }

    if run.is_clean() && !run.succeeded() {
        text += "::error::no test has passed\n";
    }
    text
}

/// Annotates the location of a failure, or the test file if it has none.
fn failure_annotation(
    command: &str,
    title: &str,
    result: &FileResult,
    failure: &Failure,
    render: RenderError,
) -> String {
    let location = failure.error.location.as_ref();
    let file = location.map_or_else(|| result.name(), |location| location.source.clone());
    let line = location.map_or(FALLBACK_LINE, |location| location.line);
    let title = format!("{title} ({})", failure.phase);
    let message = format!("{}\nseed: {}", render(&failure.error), result.seed);
    annotation(command, &file, line, &title, &message)
}

fn annotation(command: &str, file: &str, line: usize, title: &str, message: &str) -> String {
    format!(
        "::{command} file={},line={line},title={}::{}\n",
        escape_property(file),
        escape_property(title),
        escape(message)
    )
}

fn escape(text: &str) -> String {
    text.replace('%', "%25").replace('\r', "%0D").replace('\n', "%0A")
}

fn escape_property(text: &str) -> String {
    escape(text).replace(':', "%3A").replace(',', "%2C")
}
