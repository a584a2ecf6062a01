//! Test Anything Protocol, version 14.

use std::fmt::Write;

use serde_json::{Value, json};

use super::{RenderError, error_text};
use crate::{Failure, TestRun, Verdict};

/// The whole document.
pub fn report(run: &TestRun, render: RenderError) -> String {
    let mut document = Document {
        text: String::from("TAP version 14\n"),
        count: 0,
        render,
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
            document.add_point(passed, &format!("{name}::{}", test.name), &directive, &test.failures);
        }

        for failure in file.failures_outside_tests() {
            let name = format!("{name} ({})", failure.phase);
            document.add_point(false, &name, "", std::slice::from_ref(failure));
        }
    }

    let Document { mut text, count, .. } = document;
    let _ = writeln!(text, "1..{count}");
    if run.stopped.is_some() {
        text += "Bail out! ended early\n";
    }
    text
}

/// A document with the test points so far.
struct Document {
    text: String,
    count: usize,
    render: RenderError,
}

impl Document {
    fn add_point(&mut self, passed: bool, name: &str, directive: &str, failures: &[Failure]) {
        self.count += 1;
        let status = if passed { "ok" } else { "not ok" };
        // ' # ' begins a directive
        let name = name.replace('\\', "\\\\").replace('#', "\\#");

        let _ = writeln!(self.text, "{status} {} - {name}{directive}", self.count);
        if !failures.is_empty() {
            self.text += &diagnostics(failures, self.render);
        }
    }
}

/// The failures as a YAML block; its values are JSON, which is valid YAML.
fn diagnostics(failures: &[Failure], render: RenderError) -> String {
    let message = json!(failures.first().map(|first| &first.error.message));
    let failures: Value = failures
        .iter()
        .map(|failure| {
            let text = error_text(failure, render);
            json!({"phase": failure.phase.name(), "kind": failure.error.kind, "text": text})
        })
        .collect();
    format!("  ---\n  message: {message}\n  severity: \"fail\"\n  failures: {failures}\n  ...\n")
}
