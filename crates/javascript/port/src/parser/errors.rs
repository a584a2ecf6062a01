//! Locates the first syntax error, and describes it with the message that V8 would use.
//!
//! tree-sitter recovers from an error, and may wrap much valid code in its error node. Only its log shows where the
//! recovery began, so invalid source code is parsed a second time with logging enabled.

use std::cell::Cell;
use std::rc::Rc;

use tree_sitter::{LogType, Parser};

use crate::names::is_reserved;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SyntaxError {
    /// Byte offset.
    pub offset: usize,
    pub message: String,
}

/// Describes the first error of source code that has one. `fallback` is the offset of the first error node.
pub(super) fn first_error(parser: Parser, source: &str, fallback: usize) -> SyntaxError {
    let offset = recovery_offset(parser, source).unwrap_or(fallback);
    unexpected_token_error(source, offset)
}

/// Parses `source` and returns the furthest offset that the parser has reached before its first error recovery.
///
/// tree-sitter follows several readings of the text, called versions, and pauses those that fail. It logs
/// `resume version` when it has to go on with a failed one.
fn recovery_offset(mut parser: Parser, source: &str) -> Option<usize> {
    let point = Rc::new(Cell::new(None));
    let has_given_up = Cell::new(false);
    let logged = Rc::clone(&point);
    parser.set_logger(Some(Box::new(move |kind, line| {
        if line.starts_with("resume version") {
            has_given_up.set(true);
        }
        if kind == LogType::Parse
            && !has_given_up.get()
            && let Some(current) = point_in(line)
        {
            let furthest = logged.get().unwrap_or(current);
            logged.set(Some(current.max(furthest)));
        }
    })));
    parser.parse(source, None);

    let offset = point.get().map(|(row, column)| {
        let before: usize = source.split_inclusive('\n').take(row).map(str::len).sum();
        before + column
    });
    offset.filter(|at| source.is_char_boundary(*at))
}

/// Reads row and column from `process version:0, …, row:3, col:7`.
fn point_in(line: &str) -> Option<(usize, usize)> {
    let (row, column) = line
        .strip_prefix("process ")?
        .split_once("row:")?
        .1
        .split_once(", col:")?;
    Some((row.parse().ok()?, column.parse().ok()?))
}

/// The error for the first token from `offset` on.
fn unexpected_token_error(source: &str, offset: usize) -> SyntaxError {
    if let Some(quote) = unclosed_string(source, offset) {
        let message = "Invalid or unexpected token: this string is not terminated".to_owned();
        return SyntaxError { offset: quote, message };
    }

    let rest = skip_comments(&source[offset..]);
    let word_end = rest.find(|letter: char| !letter.is_alphanumeric() && !"_$".contains(letter));
    let word = &rest[..word_end.unwrap_or(rest.len())];
    let operator = &rest[..rest.len() - rest.trim_start_matches(['=', '<', '>', '&', '|', '?', '*']).len()];
    let message = match rest.chars().next() {
        None => "Unexpected end of input".to_owned(),
        Some('0'..='9') => "Unexpected number".to_owned(),
        Some('"' | '\'') => "Unexpected string".to_owned(),
        Some(_) if is_reserved(word) || ["class", "function"].contains(&word) => format!("Unexpected token '{word}'"),
        Some(_) if !word.is_empty() => format!("Unexpected identifier '{word}'"),
        Some(_) if !operator.is_empty() => format!("Unexpected token '{operator}'"),
        Some(symbol) => format!("Unexpected token '{}'", symbol.escape_debug()),
    };
    let offset = if rest.is_empty() {
        source.trim_end().len()
    } else {
        source.len() - rest.len()
    };
    SyntaxError { offset, message }
}

/// Returns the offset of the opening quote, if `end` is the end of a line and lies inside of a string.
fn unclosed_string(source: &str, end: usize) -> Option<usize> {
    let start = source[..end].rfind('\n').map_or(0, |at| at + 1);
    let mut open = None;
    let mut letters = source[start..end].char_indices();
    while let Some((at, letter)) = letters.next() {
        match (letter, open) {
            ('\\', _) => {
                // Skip the escaped character, which may be a quote.
                letters.next();
            }
            ('/', None) if source[start + at..].starts_with("//") => return None,
            ('"' | '\'', None) => open = Some((start + at, letter)),
            (_, Some((_, quote))) if letter == quote => open = None,
            _ => {}
        }
    }

    let is_end_of_line = source[end..].chars().next().is_none_or(|next| next == '\n');
    if !is_end_of_line {
        return None;
    }
    open.map(|(at, _)| at)
}

/// Skips the white space and the comments at the start of `text`.
fn skip_comments(mut text: &str) -> &str {
    loop {
        text = text.trim_start();
        let end = match text.get(..2) {
            Some("//") => "\n",
            Some("/*") => "*/",
            _ => return text,
        };
        text = text[2..].split_once(end).map_or("", |(_, rest)| rest);
    }
}
