//! Test Anything Protocol, version 14.

use std::fmt::Write;

use serde_json::{Value, json};

use super::{RenderError, error_text, unsupported_line};
use crate::{Failure, TestResult, TestRun, Verdict};

/// The whole document.
pub fn report(run: &TestRun, render: RenderError) -> String {
    let mut document = Document {
        text: String::from("TAP version 14\n"),
        count: 0,
        render,
    };

    for file in &run.files {
        let name = file.display_name();
        let _ = writeln!(document.text, "# seed: {}", file.seed);
        if let Some(reason) = file.skip_reason_without_tests() {
            document.add_point(true, &name, &format!(" # SKIP {reason}"));
        }
        for test in file.results() {
            let directive = match test.verdict {
                Verdict::Skipped => {
                    let reason = test.skip_reason.as_deref().unwrap_or_default();
                    format!(" # SKIP {reason}")
                }
                Verdict::Unsupported if file.allows_unsupported => {
                    format!(" # SKIP {}", unsupported_line(test))
                }
                _ => String::new(),
            };
            let passed = file.accepts(test.verdict);
            document.add_point(passed, &file.display_name_of(test), &directive);
            document.add_details(test);
        }

        for failure in file.failures_outside_tests() {
            let name = format!("{name} ({})", failure.phase);
            document.add_point(false, &name, "");
            document.add_diagnostics("fail", &failure.error.message, std::slice::from_ref(failure));
        }
    }

    let Document { mut text, count, .. } = document;
    let _ = writeln!(text, "1..{count}");
    if run.stopped.is_some() {
        text += "Bail out! ended early\n";
    } else if run.is_clean() && !run.succeeded() {
        text += "Bail out! no test has passed\n";
    }
    text
}

struct Document {
    text: String,
    count: usize,
    render: RenderError,
}

impl Document {
    fn add_point(&mut self, passed: bool, name: &str, directive: &str) {
        self.count += 1;
        let status = if passed { "ok" } else { "not ok" };
        // ' # ' starts a directive
        let name = name.replace('\\', "\\\\").replace('#', "\\#");
        let description = format!("{name}{directive}").replace(is_unprintable, " ");

        let _ = writeln!(self.text, "{status} {} - {description}", self.count);
    }

    fn add_details(&mut self, test: &TestResult) {
        if test.verdict == Verdict::Unsupported {
            self.add_diagnostics(test.verdict.name(), &unsupported_line(test), &test.failures);
        } else if let Some(first) = test.failures.first() {
            self.add_diagnostics("fail", &first.error.message, &test.failures);
        }
    }

    /// Adds a YAML block.
    fn add_diagnostics(&mut self, severity: &str, message: &str, failures: &[Failure]) {
        let message = yaml(&json!(message));
        let failures: Value = failures
            .iter()
            .map(|failure| {
                let text = error_text(failure, self.render);
                json!({"phase": failure.phase.name(), "kind": failure.error.kind, "text": text})
            })
            .collect();
        let failures = yaml(&failures);
        self.text +=
            &format!("  ---\n  message: {message}\n  severity: \"{severity}\"\n  failures: {failures}\n  ...\n");
    }
}

/// Returns whether YAML forbids a character, or a reader may take it for the end of a line.
fn is_unprintable(character: char) -> bool {
    character.is_control() || matches!(character, '\u{2028}' | '\u{2029}' | '\u{fffe}' | '\u{ffff}')
}

/// A value as JSON, with the further escapes that make it valid YAML.
fn yaml(value: &Value) -> String {
    let mut text = String::new();
    for character in value.to_string().chars() {
        if is_unprintable(character) {
            let _ = write!(text, "\\u{:04x}", u32::from(character));
        } else {
            text.push(character);
        }
    }
    text
}
