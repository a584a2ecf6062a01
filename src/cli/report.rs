//! Prints errors: message, source line with a caret, causes, call stack and a hint.

use std::fmt::Display;

use annotate_snippets::renderer::DecorStyle;
use annotate_snippets::{Annotation, AnnotationKind, Group, Level, Renderer, Snippet};

use super::output;
use crate::host::{Frame, HostError, Location, ScriptError};
use crate::natives::{escape_control_characters, escape_within_lines, with_causes};

/// Number of calls shown at either end of a long call stack.
const SHOWN_FRAMES: usize = 8;

/// Prints all errors of the program.
pub(super) struct Reporter {
    renderer: Renderer,
}

impl Reporter {
    pub(super) fn new(colored: bool) -> Self {
        let renderer = if colored { Renderer::styled() } else { Renderer::plain() };
        Self { renderer: renderer.decor_style(DecorStyle::Ascii) }
    }

    pub(super) fn host_error(&self, error: &HostError) {
        match error {
            HostError::Script(error) => self.script_error(error),
            other => self.without_location(other, None),
        }
    }

    /// Prints an error that has no location in a script.
    pub(super) fn without_location(&self, error: &HostError, hint: Option<&str>) {
        let help = hint.map(|hint| Level::HELP.message(hint));
        self.show(&[Level::ERROR
            .primary_title(escape_within_lines(&with_causes(error)))
            .id(error.kind().to_owned())
            .elements(help)]);
    }

    /// Prints a runtime error of a script, or a finding of `check`.
    pub(super) fn script_error(&self, error: &ScriptError) {
        output::eprintln(&self.render(error));
    }

    /// The text that [`Self::script_error`] prints.
    pub(super) fn render(&self, error: &ScriptError) -> String {
        // a script's own message may have several lines, such as the difference of two values
        self.render_escaped(error, escape_within_lines)
    }

    fn render_escaped(&self, error: &ScriptError, escape: fn(&str) -> String) -> String {
        let note = |text: String| Level::NOTE.message(escape(&text));
        let title = match error.error_num {
            Some(number) => format!("{} (error {number})", error.message),
            None => error.message.clone(),
        };
        let level = if error.is_warning() { Level::WARNING } else { Level::ERROR };
        let mut group: Group<'_> =
            level.primary_title(escape(&title)).id(error.kind.as_str()).elements(excerpt(error));
        for cause in error.causes() {
            group = group.element(note(format!("caused by: {cause}")));
        }
        for line in call_stack(&error.trace) {
            group = group.element(note(line));
        }
        for (key, value) in &error.context {
            if key != "func" && !error.message.contains(&bare(value)) {
                group = group.element(note(format!("{key}: {}", bare(value))));
            }
        }
        if let Some(hint) = &error.hint {
            group = group.element(Level::HELP.message(escape(hint)));
        }
        self.renderer.render(&[group])
    }

    /// Prints an error of a built-in command. Line breaks in it come from data, and are escaped.
    pub(super) fn command_error(&self, error: &ScriptError) {
        output::eprintln(&self.render_escaped(error, escape_control_characters));
    }

    /// Prints an error in the command line.
    pub(super) fn usage_error(&self, error: &dyn Display) {
        let group = Level::ERROR
            .primary_title(error.to_string())
            .element(Level::HELP.message("`agencysh help options` lists the shared options"));
        self.show(&[group]);
    }

    /// Prints an error message.
    pub(super) fn message(&self, message: &str, hint: Option<&str>) {
        let help = hint.map(|hint| Level::HELP.message(hint));
        self.show(&[Level::ERROR.primary_title(escape_within_lines(message)).elements(help)]);
    }

    fn show(&self, groups: &[Group<'_>]) {
        output::eprintln(&self.renderer.render(groups));
    }
}

/// The source line with a caret below the column.
fn excerpt(error: &ScriptError) -> Option<Snippet<'_, Annotation<'_>>> {
    let location = error.location.as_ref()?;
    let Location { source, line, column, text } = location;
    let text = text.as_deref().unwrap_or_default();
    let start = byte_offset(text, column.unwrap_or(1));
    let end = text[start..].chars().next().map_or(start, |letter| start + letter.len_utf8());
    Some(
        Snippet::source(text)
            .line_start(*line)
            .path(source.as_str())
            .annotation(AnnotationKind::Primary.span(start..end)),
    )
}

/// Byte offset of a column, which counts characters from 1.
fn byte_offset(text: &str, column: usize) -> usize {
    text.char_indices().nth(column.saturating_sub(1)).map_or(text.len(), |(offset, _)| offset)
}

/// The call stack, a line per call, innermost first.
fn call_stack(trace: &[Frame]) -> Vec<String> {
    let line = |frame: &Frame| match &frame.location {
        Some(location) => format!("in {}, called at {location}", frame.function),
        None => format!("in {}", frame.function),
    };
    let all: Vec<String> = trace.iter().rev().map(line).collect();
    if all.len() <= 2 * SHOWN_FRAMES {
        return all;
    }
    let (first, last) = (&all[..SHOWN_FRAMES], &all[all.len() - SHOWN_FRAMES..]);
    let omitted = format!("… {} more calls …", all.len() - 2 * SHOWN_FRAMES);
    [first, &[omitted], last].concat()
}

/// JSON text of a value; strings without quotes.
fn bare(value: &serde_json::Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}
