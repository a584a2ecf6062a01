//! Printed values: with colours, and cut at the height of the terminal.

use std::io::Write;
use std::process::{Command, Stdio};

use agencysh_natives as natives;
use rhai::Dynamic;

use super::tokens::{Token, TokenKind, colorize};
use crate::cli::output;

/// Maximum number of lines if the terminal does not report its height.
const DEFAULT_LINES: usize = 40;

/// Number of lines left for the prompt and earlier output.
const RESERVED_LINES: usize = 4;

/// Maximum length of a line in characters.
const MAX_LINE_CHARS: usize = 2000;

/// Exit code of `sh` if the program does not exist.
const COMMAND_NOT_FOUND: i32 = 127;

const KEY: &str = "\x1b[1;34m";
const STRING: &str = "\x1b[1;35m";
const NUMBER: &str = "\x1b[1;32m";
const LITERAL: &str = "\x1b[33m";

/// Prints a value, cut at the height of the terminal.
pub(super) fn print_value(value: &Dynamic, color: bool) {
    let (text, omitted) = truncate(&natives::pretty(value), max_lines());
    let text = if color { highlight_json(&text) } else { text };
    output::write(&format!("{text}\n"));
    if let Some(omitted) = omitted {
        output::eprintln(&format!("… {omitted}; `:page` shows all"));
    }
}

/// Shows a whole value in `$PAGER`, or prints it if there is no pager.
pub(super) fn print_paged(value: &Dynamic, color: bool) {
    let text = natives::pretty(value);
    let text = format!("{}\n", if color { highlight_json(&text) } else { text });

    let pager = std::env::var("PAGER").ok().filter(|pager| !pager.trim().is_empty());
    let pager = pager.unwrap_or_else(|| "less -R".to_owned());
    let child = Command::new("sh").args(["-c", &pager]).stdin(Stdio::piped()).spawn();
    let Ok(mut child) = child else {
        return output::write(&text);
    };
    if let Some(mut input) = child.stdin.take() {
        // fails when the user quits the pager early
        let _ = input.write_all(text.as_bytes());
    }

    if child
        .wait()
        .is_ok_and(|status| status.code() == Some(COMMAND_NOT_FOUND))
    {
        output::write(&text);
    }
}

/// The first lines of a text, and a description of the rest.
fn truncate(text: &str, max_lines: usize) -> (String, Option<String>) {
    let mut lines = Vec::new();
    let mut omitted_bytes = 0;
    for line in text.lines().take(max_lines) {
        match line.char_indices().nth(MAX_LINE_CHARS) {
            Some((end, _)) => {
                omitted_bytes += line.len() - end;
                lines.push(format!("{}…", &line[..end]));
            }
            None => lines.push(line.to_owned()),
        }
    }

    let omitted = match (text.lines().count() - lines.len(), omitted_bytes) {
        (0, 0) => None,
        (0, bytes) => Some(format!("{bytes} more bytes")),
        (1, _) => Some("1 more line".to_owned()),
        (count, _) => Some(format!("{count} more lines")),
    };
    (lines.join("\n"), omitted)
}

fn max_lines() -> usize {
    let rows = terminal_size::terminal_size().map(|(_, rows)| usize::from(rows.0));
    // some terminals report 0
    rows.filter(|rows| *rows > 2 * RESERVED_LINES)
        .map_or(DEFAULT_LINES, |rows| rows - RESERVED_LINES)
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

    #[test]
    fn long_values_are_truncated_with_a_note() {
        assert_eq!(truncate("a\nb", 2), ("a\nb".to_owned(), None));
        assert_eq!(
            truncate("a\nb\nc", 1),
            ("a".to_owned(), Some("2 more lines".to_owned()))
        );
        let (line, omitted) = truncate(&"x".repeat(MAX_LINE_CHARS + 5), 3);
        assert_eq!(line.chars().count(), MAX_LINE_CHARS + 1);
        assert_eq!(omitted.as_deref(), Some("5 more bytes"));
    }
}
