//! Test Anything Protocol, version 14.

use std::fmt::Write;

use serde_json::{Value, json};

use super::{RenderError, error_text};
use crate::{Failure, TestRun, Verdict};

/// The whole document.
pub fn report(run: &TestRun, render: RenderError) -> String {
    let mut text = String::from("TAP version 14\n");
    let mut number = 0;
    let mut line = |passed: bool, name: &str, directive: &str, failures: &[Failure]| {
        number += 1;
        let status = if passed { "ok" } else { "not ok" };
        // ' # ' begins a directive
        let name = name.replace('\\', "\\\\").replace('#', "\\#");
        let _ = writeln!(text, "{status} {number} - {name}{directive}");
        if !failures.is_empty() {
            text += &diagnostics(failures, render);
        }
    };

    for file in &run.files {
        let name = file.display_name();
        for test in &file.tests {
            let directive = match test.verdict {
                Verdict::Skipped => {
                    let reason = test.skip_reason.as_deref().unwrap_or_default();
                    format!(" # SKIP {}", reason.replace('\n', " "))
                }
                _ => String::new(),
            };
            let passed = test.verdict != Verdict::Failed;
            line(passed, &format!("{name}::{}", test.name), &directive, &test.failures);
        }

        for failure in file.failures_outside_tests() {
            let name = format!("{name} ({})", failure.phase);
            line(false, &name, "", std::slice::from_ref(failure));
        }
    }
    let _ = writeln!(text, "1..{number}");
    if run.stopped.is_some() {
        text += "Bail out! ended early\n";
    }
    text
}

/// The failures as a YAML block; its values are JSON, which is valid YAML.
fn diagnostics(failures: &[Failure], render: RenderError) -> String {
    let failure = |failure: &Failure| {
        let text = error_text(failure, render);
        json!({"phase": failure.phase.name(), "kind": failure.error.kind, "text": text})
    };
    let message = json!(failures.first().map(|first| &first.error.message));
    let failures: Value = failures.iter().map(failure).collect();
    format!("  ---\n  message: {message}\n  severity: \"fail\"\n  failures: {failures}\n  ...\n")
}
