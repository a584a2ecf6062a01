//! Shows values and help: in the pager if they are long, and in colours.

use std::io::IsTerminal;

use rhai::Dynamic;

use super::languages::LANGUAGES;
use super::runner::EntryRunner;
use super::tokens::{Token, TokenKind, colorize};
use super::{has_typed_ahead, pager, value_help};
use crate::console::display::{self, FurtherRows, ShownValue};
use crate::console::{command_runner, output};
use crate::parts::doc;

const KEY: &str = "\x1b[1;34m";
const STRING: &str = "\x1b[1;35m";
const NUMBER: &str = "\x1b[1;32m";
const LITERAL: &str = "\x1b[33m";

impl EntryRunner<'_> {
    /// Shows the value of the last entry: in the pager if it is long, and shortened if it cannot be paged.
    pub(super) fn show(&mut self, value: &Dynamic) {
        if value.is_unit() {
            return;
        }
        // A program that reads the output expects all of it, in the layout of the language that it has asked for.
        if !output::is_interactive() {
            let print = self.first_language.vocabulary().print_function;
            let printed = self.session.borrow_mut().eval_aside(&format!("{print}(_last)"));
            if let Err(error) = printed {
                self.reporter.host_error(&error);
            }
            return;
        }
        let Some(mut shown) = self.last_value() else { return };
        if shown.has_state {
            self.transcript.note_shown_state();
        }

        let paint = |text: &str| self.paint(shown.is_data, text);
        let is_paged = self.may_page() && pager::page_if_long(&shown.text, paint);
        if !is_paged && !shown.text.is_empty() {
            let (text, omitted) = if self.prints_whole() {
                (shown.text.clone(), None)
            } else {
                pager::truncate(&shown.text)
            };
            output::write(&format!("{}\n", paint(&text)));
            if let Some(omitted) = omitted {
                shown.notes.insert(0, format!("… {omitted}; `:page` shows all"));
            }
        }
        shown.notes.iter().for_each(|note| output::note(note));
    }

    /// Runs `:page`.
    pub(super) fn show_paged(&mut self) {
        let Some(shown) = self.last_value() else { return };

        let text = self.paint(shown.is_data, &shown.text);
        if !pager::page(&text) {
            output::write(&format!("{text}\n"));
        }
        shown.notes.iter().for_each(|note| output::note(note));
    }

    /// Returns the text for the last value, or reports why there is none.
    fn last_value(&mut self) -> Option<ShownValue> {
        let shown = display::last_value(&mut self.session.borrow_mut(), &LANGUAGES);
        if let Err(error) = &shown {
            self.code = command_runner::report(&self.reporter, error);
        }

        let mut shown = shown.ok()?;
        if let Some(FurtherRows { shown: count, reader }) = &shown.further_rows
            && let Some(note) = shown.notes.last_mut()
        {
            self.shown_rows = Some(*count);
            *note += &format!(": `more` shows the next ones, and `_last.{reader}()` returns these and the rest");
        }
        Some(shown)
    }

    fn paint(&self, is_data: bool, text: &str) -> String {
        if is_data && self.options.colors_stdout() {
            highlight_json(text)
        } else {
            text.to_owned()
        }
    }

    /// Returns false if lines have been pasted or typed ahead, because a pager would read them as its own commands.
    fn may_page(&self) -> bool {
        !self.prints_whole() && !self.has_more_entries && !self.has_more_parts && !has_typed_ahead()
    }

    /// Returns whether long output is neither paged nor shortened.
    fn prints_whole(&self) -> bool {
        self.options.front_end.has_no_pager || !std::io::stdout().is_terminal()
    }

    /// Shows long output in the pager. Returns false if the caller has to print it.
    pub(super) fn page_if_long(&self, text: &str) -> bool {
        self.may_page() && pager::page_if_long(text.trim_end(), str::to_owned)
    }

    /// Runs `help` for a value, a method of a value, or a name in the reference.
    pub(super) fn show_help(&mut self, topic: &str) {
        let text = value_help::text(&self.session.borrow(), topic);
        let Some(text) = text else {
            return self.show_reference(Some(topic), "help functions");
        };
        if !self.page_if_long(&text) {
            output::write(&text);
        }
    }

    /// Shows the reference of a name, or the list of all names. `list_command` is the command that shows that list.
    pub(super) fn show_reference(&mut self, name: Option<&str>, list_command: &str) {
        let is_paged = doc::text(name).is_some_and(|text| self.page_if_long(&text));
        if !is_paged {
            self.code = doc::print(name, list_command);
        }
    }
}

/// Colours a printed value like arangosh.
pub(super) fn highlight_json(text: &str) -> String {
    colorize(text, |tokens, index| {
        match (tokens[index].kind, tokens[index].text(text)) {
            (TokenKind::String, _) if begins_with_colon(&tokens[index + 1..], text) => Some(KEY),
            (TokenKind::String, _) => Some(STRING),
            (TokenKind::Number, _) | (TokenKind::Operator, "-") => Some(NUMBER),
            (TokenKind::Word, "true" | "false" | "null") => Some(LITERAL),
            _ => None,
        }
    })
}

fn begins_with_colon(tokens: &[Token], text: &str) -> bool {
    let first = tokens.iter().find(|token| token.kind != TokenKind::Whitespace);
    first.is_some_and(|token| token.text(text) == ":")
}

#[cfg(test)]
mod tests {
    use super::super::tokens::RESET;
    use super::*;

    #[test]
    fn keys_strings_numbers_and_keywords_have_their_colours() {
        let text = "{ \n  \"a\" : [ -1.5, \"x : y\", true, null ] \n}";
        let shown = highlight_json(text);
        for part in [
            "\x1b[1;34m\"a\"",
            "\x1b[1;32m1.5",
            "\x1b[1;35m\"x : y\"",
            "\x1b[33mtrue",
            "\x1b[33mnull",
        ] {
            assert!(shown.contains(part), "{part:?}: {shown:?}");
        }

        let mut plain = shown;
        for code in [KEY, STRING, NUMBER, LITERAL, RESET] {
            plain = plain.replace(code, "");
        }
        assert_eq!(plain, text);
    }
}
