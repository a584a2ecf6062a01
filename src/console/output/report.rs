//! Prints errors: message, source line with a caret, causes, call stack and a hint.
//!
//! Programs that embed the library get the same parts as plain text from [`ScriptError::report`].

use agencysh_logging::secrets::mask;
use agencysh_natives::{escape_control_characters, escape_within_lines, with_causes};
use agencysh_runtime::difference::without_middle;
use agencysh_runtime::script::FoldedFrame;
use annotate_snippets::renderer::DecorStyle;
use annotate_snippets::{Annotation, AnnotationKind, Group, Level, Renderer, Snippet, Title};

use super::{final_error, option_hints};
use crate::console::output;
use crate::host::{HostError, ScriptError};

/// Number of calls shown at either end of a long call stack.
const SHOWN_FRAMES: usize = 8;

/// Maximum number of characters shown from a call's source line.
const MAX_CALL_CHARS: usize = 100;

/// The level of detail of a printed call stack.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Calls {
    Locations,
    SourceLines,
}

/// Prints every error that agencysh reports.
pub(crate) struct Reporter {
    renderer: Renderer,
}

impl Reporter {
    pub(crate) fn new(colored: bool) -> Self {
        let renderer = if colored { Renderer::styled() } else { Renderer::plain() };
        Self {
            renderer: renderer.decor_style(DecorStyle::Ascii),
        }
    }

    pub(crate) fn host_error(&self, error: &HostError) {
        match crate::host::script_error(error) {
            Some(error) => self.script_error(error),
            None => self.without_location(error, option_hints::for_kind(error.kind())),
        }
    }

    /// Prints an error that has no location in a script.
    pub(crate) fn without_location(&self, error: &HostError, hint: Option<&str>) {
        final_error::remember(&format!("{}: {}", error.kind(), with_causes(error)));
        let title = Level::ERROR.primary_title(escape_within_lines(&mask(&with_causes(error))));
        self.show(title.id(error.kind()), hint);
    }

    /// Prints a runtime error of a script, or a finding of `check`.
    pub(crate) fn script_error(&self, error: &ScriptError) {
        if is_caused_by_output(error) {
            return;
        }

        remember(error);
        // A script's own message may have several lines, such as the difference of two values.
        output::eprintln(&self.render_escaped(error, escape_within_lines, Calls::Locations));
    }

    /// The text of an error in a test's report. It includes the source line of each call, because reports are often
    /// read where the files are not at hand.
    pub(crate) fn render(&self, error: &ScriptError) -> String {
        self.render_escaped(error, escape_within_lines, Calls::SourceLines)
    }

    /// Renders an error with its secrets masked. `escape` is applied to the message, the notes and the hint, and
    /// decides whether their line breaks survive.
    fn render_escaped(&self, error: &ScriptError, escape: fn(&str) -> String, calls: Calls) -> String {
        let error = &error.clone().without_secrets();
        let message = escape(&error.message);

        // The differences that an assertion lists are printed below its source line.
        let (headline, details) = match message.split_once("\n  ") {
            Some(parts) if error.is_assertion() => parts,
            _ => (message.as_str(), ""),
        };
        let title = match error.error_num {
            Some(number) => format!("{headline} (error {number})"),
            None => headline.to_owned(),
        };

        let level = if error.is_warning() {
            Level::WARNING
        } else {
            Level::ERROR
        };
        let mut group: Group<'_> = level
            .primary_title(title)
            .id(error.kind.as_str())
            .elements(excerpt(error));
        if !details.is_empty() {
            group = group.element(Level::NOTE.no_name().message(details.replace("\n  ", "\n")));
        }
        for line in error.notes(call_stack(error, calls)) {
            group = group.element(Level::NOTE.message(escape(&line)));
        }
        if let Some(hint) = &option_hints::full_hint(error) {
            group = group.element(Level::HELP.message(escape(hint)));
        }
        self.renderer.render(&[group])
    }

    /// Prints an error of a built-in command. Line breaks in it come from data, and are escaped.
    pub(crate) fn command_error(&self, error: &ScriptError) {
        if !is_caused_by_output(error) {
            remember(error);
            output::eprintln(&self.render_escaped(error, escape_control_characters, Calls::Locations));
        }
    }

    /// Prints an error in the command line.
    pub(crate) fn usage_error(&self, message: &str) {
        final_error::remember(message);
        let title = Level::ERROR.primary_title(mask(message));
        self.show(title, Some("`agencysh help options` lists the shared options"));
    }

    /// Prints an error message.
    pub(crate) fn message(&self, message: &str, hint: Option<&str>) {
        final_error::remember(message);
        self.show(Level::ERROR.primary_title(escape_within_lines(&mask(message))), hint);
    }

    fn show<'a>(&self, title: Title<'a>, hint: Option<&'a str>) {
        let help = hint.map(|hint| Level::HELP.message(hint));
        output::eprintln(&self.renderer.render(&[title.elements(help)]));
    }
}

/// Keeps an error for the log, with its kind and its place.
fn remember(error: &ScriptError) {
    if error.is_warning() {
        return;
    }
    let mut text = format!("{}: {}", error.kind, error.message);
    for cause in error.causes() {
        text += &format!(": {cause}");
    }
    if let Some(location) = &error.location {
        text += &format!(" ({}:{})", location.source, location.line);
    }
    final_error::remember(&text);
}

/// The source line with a caret below the column.
fn excerpt(error: &ScriptError) -> Option<Snippet<'_, Annotation<'_>>> {
    let location = error.location.as_ref()?;
    let text = location.text.as_deref().unwrap_or_default();
    let start = byte_offset(text, location.column.unwrap_or(1));
    let end = start + text[start..].chars().next().map_or(0, char::len_utf8);

    Some(
        Snippet::source(text)
            .line_start(location.line)
            .path(location.source.as_str())
            .annotation(AnnotationKind::Primary.span(start..end)),
    )
}

/// Byte offset of a column, which counts characters from 1.
fn byte_offset(text: &str, column: usize) -> usize {
    text.char_indices()
        .nth(column.saturating_sub(1))
        .map_or(text.len(), |(offset, _)| offset)
}

/// The call stack, a line per call, innermost first.
fn call_stack(error: &ScriptError, calls: Calls) -> Vec<String> {
    let frames = error.folded_trace().into_iter();
    let all: Vec<String> = frames.map(|call| call_text(&call, error, calls)).collect();
    if all.len() <= 2 * SHOWN_FRAMES {
        return all;
    }

    let first = &all[..SHOWN_FRAMES];
    let last = &all[all.len() - SHOWN_FRAMES..];
    let omitted = format!("… {} more calls …", all.len() - 2 * SHOWN_FRAMES);
    [first, &[omitted], last].concat()
}

/// A call of the stack. Its source line is left out if the error's excerpt shows it already.
fn call_text(call: &FoldedFrame<'_>, error: &ScriptError, calls: Calls) -> String {
    if calls == Calls::SourceLines
        && let Some(location) = &call.frame.location
        && Some(location) != error.location.as_ref()
        && let Some(text) = &location.text
    {
        return format!("{call}\n    {}", without_middle(text.trim(), MAX_CALL_CHARS));
    }
    call.to_string()
}

/// Returns whether an error only says that the loss of stdout has stopped the run. A failed cleanup is still reported.
fn is_caused_by_output(error: &ScriptError) -> bool {
    output::failure().is_some() && error.stop_name() == Some("interrupted") && !error.context.contains_key("cleanup")
}
