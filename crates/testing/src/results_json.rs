//! Results of tests as JSON.

use serde_json::{Value, json};

use super::results::{Failure, FileResult, StopReason, TestEvent, TestResult, TestRun, Verdict};
use crate::TimelineEntry;

impl TestRun {
    /// An object with the numbers `passed`, `flaky`, `failed`, `unsupported`, `skipped` and `failures`; `success`;
    /// `duration` in seconds; `stopped`, which is `interrupted`, `deadline` or `fail_fast` if the run ended early;
    /// `failed_seeds`, an array of numbers; `files`, an array of [`FileResult::to_json`].
    pub fn to_json(&self) -> Value {
        json!({
            "passed": self.count(Verdict::Passed),
            "flaky": self.count(Verdict::Flaky),
            "failed": self.count(Verdict::Failed),
            "unsupported": self.unsupported(),
            "skipped": self.count(Verdict::Skipped),
            "failures": self.failures(),
            "failed_seeds": self.seeds(Verdict::Failed),
            "success": self.succeeded(),
            "duration": self.duration.as_secs_f64(),
            "stopped": self.stopped.map(|stopped| match stopped {
                StopReason::Interrupted => "interrupted",
                StopReason::Deadline => "deadline",
                StopReason::FailFast => "fail_fast",
            }),
            "files": self.files.iter().map(FileResult::to_json).collect::<Vec<_>>(),
        })
    }
}

impl FileResult {
    /// An object with `file`, `seed`, `success`, `duration` in seconds, `failures`
    /// outside of tests, `skip_reason`, `output`, `notes`; `tests` and `unsupported_phases`, which are arrays of
    /// [`TestResult::to_json`].
    pub fn to_json(&self) -> Value {
        json!({
            "file": self.name(),
            "seed": self.seed,
            "tests": self.tests.iter().map(TestResult::to_json).collect::<Vec<_>>(),
            "unsupported_phases": self.unsupported_phases.iter().map(TestResult::to_json).collect::<Vec<_>>(),
            "success": self.succeeded(),
            "duration": self.duration.as_secs_f64(),
            "failures": self.failures_outside_tests().map(Failure::to_json).collect::<Vec<_>>(),
            "skip_reason": self.skip_reason,
            "output": self.output,
            "notes": self.notes,
        })
    }
}

impl TestResult {
    /// An object with the name as `test`; `verdict`; `attempts`; `duration`, `set_up` and `tear_down` in seconds;
    /// `failures`, an array of [`ScriptError::to_json`](agencysh_runtime::script::ScriptError::to_json) with an
    /// additional `phase` and `sections` (each with `title` and `text`); `skip_reason`, `output`, `notes`; `timeline`,
    /// an array of [`TimelineEntry::to_json`], and `timeline_summary`, its text for one screen; `unsupported`, an array
    /// of what the emulator lacks; `expected_failure`, which is true if it is skipped for that reason.
    pub fn to_json(&self) -> Value {
        json!({
            "test": self.name,
            "verdict": self.verdict.name(),
            "unsupported": self.unsupported,
            "attempts": self.attempts,
            "duration": self.duration.as_secs_f64(),
            "set_up": self.set_up.as_secs_f64(),
            "tear_down": self.tear_down.as_secs_f64(),
            "failures": self.failures.iter().map(Failure::to_json).collect::<Vec<_>>(),
            "skip_reason": self.skip_reason,
            "expected_failure": self.has_failed_as_expected(),
            "output": self.output,
            "notes": self.notes,
            "timeline_summary": self.timeline.summary(),
            "timeline": self.timeline.entries.iter().map(TimelineEntry::to_json).collect::<Vec<_>>(),
        })
    }
}

impl Failure {
    fn to_json(&self) -> Value {
        let mut error = self.error.to_json();
        error["phase"] = self.phase.name().into();
        let sections = self
            .sections
            .iter()
            .map(|section| json!({"title": section.title, "text": section.text}));
        error["sections"] = sections.collect();
        error
    }
}

impl TestEvent<'_> {
    /// An object with `event` (`run_began`, `file_began`, `test_began`, `test_ended` or `file_ended`) and the members
    /// of the event. A result's members are merged into the same object; for a file, `tests` is the number of tests.
    pub fn to_json(&self) -> Value {
        let (mut event, result) = match self {
            Self::RunBegan { files, tests, .. } => {
                return json!({"event": "run_began", "files": files, "tests": tests});
            }
            Self::FileBegan { file } => return json!({"event": "file_began", "file": file}),
            Self::TestBegan { file, test } => {
                return json!({"event": "test_began", "file": file, "test": test});
            }
            Self::TestEnded { file, seed, result } => (
                json!({"event": "test_ended", "file": file, "seed": seed}),
                result.to_json(),
            ),
            Self::FileEnded { result } => {
                let mut json = result.to_json();
                json["tests"] = result.tests.len().into();
                (json!({"event": "file_ended"}), json)
            }
        };

        if let (Some(event), Value::Object(result)) = (event.as_object_mut(), result) {
            event.extend(result);
        }
        event
    }
}
