//! Indents the lines of an unfinished entry according to the brackets that are still open.

use std::sync::{Arc, Mutex};

use agencysh_runtime::lock;
use rustyline::{Cmd, ConditionalEventHandler, Event, EventContext, KeyCode, KeyEvent, Modifiers, RepeatCount};

use super::command::ReplCommand;
use super::tokens::{TokenKind, tokenize};
use crate::parts::commands::TRANSLATED_LANGUAGE;

const INDENT: &str = "    ";

/// Handles Enter, Tab and the closing brackets.
#[derive(Clone, Default)]
pub(super) struct Indentation {
    /// The new text of the current line. Completion is the only editor command that replaces text and moves the cursor
    /// past it, so the text is passed to the completer through this field.
    replacement: Arc<Mutex<Option<String>>>,
}

impl Indentation {
    /// The keys to bind this handler to.
    pub(super) fn keys() -> impl Iterator<Item = KeyEvent> {
        let codes = [KeyCode::Enter, KeyCode::Tab]
            .into_iter()
            .chain(['}', ']', ')'].map(KeyCode::Char));
        codes.map(|code| KeyEvent(code, Modifiers::NONE))
    }

    /// The text that replaces the current line, if this handler has asked for the completion.
    pub(super) fn take_replacement(&self) -> Option<String> {
        lock(&self.replacement).take()
    }
}

impl ConditionalEventHandler for Indentation {
    /// Indents while the cursor is at the end of the entry. `None` leaves the key its usual effect.
    fn handle(&self, event: &Event, _: RepeatCount, _: bool, context: &EventContext) -> Option<Cmd> {
        let text = context.line();
        if context.pos() < text.len() {
            return None;
        }

        let key = event.get(0)?.0;
        if key == KeyCode::Tab {
            // Pasted code may be laid out with tabs. A long list of completions would read the next lines as answers.
            let line = text.rsplit('\n').next()?.trim_end();
            let is_layout = line.is_empty() || line.ends_with(';');
            return if is_layout {
                Some(Cmd::Insert(1, "\t".to_owned()))
            } else {
                None
            };
        }

        if let KeyCode::Char(bracket) = key {
            // Outdent a closing bracket only if it is the first character of a continuation line.
            let (_, line) = text.rsplit_once('\n')?;
            if !line.trim().is_empty() {
                return None;
            }
            // The bracket belongs to the level outside its block. A depth is never 0.
            let outer_depth = depth(text)? - 1;
            *lock(&self.replacement) = Some(format!("{}{bracket}", INDENT.repeat(outer_depth)));
            return Some(Cmd::Complete);
        }

        let depth = depth(text)?;
        // A bracket in a regular expression opens nothing, so the validator has to decide.
        if text.contains('/') && !TRANSLATED_LANGUAGE.has_open_end(text) {
            return None;
        }
        Some(Cmd::Insert(1, format!("\n{}", INDENT.repeat(depth))))
    }
}

/// Counts the lines that contain a still unclosed bracket. `None` if there are none, or inside a string.
///
/// Counting lines rather than brackets makes `f(#{` indent by only one level.
fn depth(text: &str) -> Option<usize> {
    let code = ReplCommand::parse(text).map_or(Some(text), |command| command.code())?;

    // The line number of each bracket that is still open, the innermost last.
    let mut lines = Vec::new();
    let mut line = 0;
    for token in tokenize(code) {
        if !token.is_closed {
            return None;
        }
        match token.kind {
            TokenKind::Open => lines.push(line),
            TokenKind::Close => {
                // Code that closes more than it has opened gets no indentation.
                lines.pop()?;
            }
            _ => line += token.text(code).matches('\n').count(),
        }
    }

    lines.dedup();
    if lines.is_empty() { None } else { Some(lines.len()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_with_open_brackets_adds_one_level() {
        for (text, expected) in [
            ("f(1)", None),
            ("fn f() {", Some(1)),
            ("f(#{ a: [", Some(1)),
            ("fn f() {\n    if x { // }", Some(2)),
            ("fn f() {\n    if x {\n    }", Some(1)),
            ("f(`text", None),
            ("x) + (", None),
            (":time f(", Some(1)),
            (":set a {", None),
        ] {
            assert_eq!(depth(text), expected, "{text}");
        }
    }
}
