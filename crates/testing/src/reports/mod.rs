//! Reports for other programs, as text. The caller decides where they go.
//!
//! There is a file for each format: `junit`, `jsonl`, `github`, and `legacy` for arangosh's formats.

pub mod github;
pub mod jsonl;
pub mod junit;
pub mod legacy;

use agencysh_runtime::script::ScriptError;

use crate::captured_output::{first_bytes, last_bytes, with_gap};
use crate::{Failure, TestResult};

/// Maximum size of a text or an attribute in XML. The parsers of many CI systems reject a report with a huge one.
const MAX_XML_NODE_BYTES: usize = 1_000_000;

/// The most bytes that escaping makes of one, as in `&quot;`.
const MAX_ESCAPE_BYTES: usize = 6;

/// Turns an error into text without colours, such as [`ScriptError::report`].
pub type RenderError = fn(&ScriptError) -> String;

/// Phase, error and sections of a failure.
fn failure_text(failure: &Failure, render: RenderError) -> String {
    let mut text = format!("in {}: {}", failure.phase, render(&failure.error));
    for section in &failure.sections {
        text = format!("{}\n{section}", text.trim_end());
    }
    text
}

fn failures_text<'a>(failures: impl IntoIterator<Item = &'a Failure>, render: RenderError) -> String {
    let texts: Vec<String> = failures
        .into_iter()
        .map(|failure| failure_text(failure, render))
        .collect();
    texts.join("\n")
}

/// The first line about an unsupported test, for formats that have no such outcome.
fn unsupported_line(test: &TestResult) -> String {
    format!("unsupported: {}", test.unsupported_message().unwrap_or_default())
}

/// The failures of a test, its whole timeline, and its notes.
fn test_text(test: &TestResult, render: RenderError) -> String {
    let mut text = failures_text(&test.failures, render);
    if !test.timeline.entries.is_empty() {
        text = format!("{}\ntimeline:\n{}", text.trim_end(), test.timeline);
    }
    for note in &test.notes {
        text = format!("{}\nnote: {note}\n", text.trim_end());
    }
    text
}

/// Leaves out the middle of a text that could be too large for XML once it is escaped.
fn fit_xml_node(text: &str) -> String {
    let is_special = |byte: &u8| byte.is_ascii_control() || b"&<>]\"'".contains(byte);
    let added_bytes = text.bytes().filter(is_special).count() * (MAX_ESCAPE_BYTES - 1);
    if text.len() + added_bytes <= MAX_XML_NODE_BYTES {
        return text.to_owned();
    }

    // Each end gets less than half, which leaves room for the line between them.
    let kept = MAX_XML_NODE_BYTES / MAX_ESCAPE_BYTES * 9 / 20;
    with_gap(first_bytes(text, kept), last_bytes(text, kept), text.len() as u64, "")
}

/// Replaces characters that are invalid in XML.
fn valid_xml_chars(text: &str) -> String {
    text.chars()
        .map(|letter| match letter {
            '\t' | '\n' => letter,
            '\0'..='\x1f' | '\u{fffe}' | '\u{ffff}' => char::REPLACEMENT_CHARACTER,
            _ => letter,
        })
        .collect()
}
