//! JSON lines: an object for each event, which can be written while the tests run.

use agencysh_os::output_file::OutputKind;
use serde_json::json;

use crate::{TestEvent, TestRun};

/// The kind of file that holds this report.
pub const OUTPUT: OutputKind = OutputKind {
    noun: "a test report in JSON lines",
    matches: |start| start.starts_with(r#"{"event":"run_began""#) || start.starts_with(r#"{"event":"run_ended""#),
};

/// The line of an event, as in [`TestEvent::to_json`].
pub fn line(event: TestEvent<'_>) -> String {
    format!("{}\n", event.to_json())
}

/// The last line: the event `run_ended` with the totals of [`TestRun::to_json`]. `success` is the verdict of the
/// caller, who may know further reasons for failure, such as a requested test that does not exist.
pub fn last_line(run: &TestRun, success: bool) -> String {
    let mut line = json!({"event": "run_ended"});
    for (key, value) in run.to_json().as_object().into_iter().flatten() {
        if key != "files" {
            line[key] = value.clone();
        }
    }
    line["success"] = success.into();
    format!("{line}\n")
}
