//! Splits JavaScript into tokens, to tell what a file is without translating it.
//!
//! The translator's parser is not used for this. The loader asks about every module, also in builds without that
//! parser, and a file with a syntax error has to give the same tokens as the correct one.

use crate::values::number::is_white_space;

/// The operators that must not be taken for `=` or `.`.
const LONG_OPERATORS: [&str; 10] = ["...", "===", "!==", "=>", "==", "!=", "<=", ">=", "++", "--"];

/// The words after which a slash begins a regular expression, and not a division.
const WORDS_BEFORE_VALUE: [&str; 10] = [
    "await", "case", "delete", "do", "else", "in", "of", "return", "typeof", "yield",
];

/// Returns the tokens of source code, without comments.
///
/// A string or a regular expression is one token, and so is each piece of a template between its substitutions. What
/// does not end properly takes at most the rest of its line.
pub fn tokens(source: &str) -> Vec<&str> {
    let mut tokens = Vec::new();
    // For each open brace, whether it begins a substitution of a template.
    let mut braces = Vec::new();
    // For each open parenthesis, whether a statement follows it, as in `if (…)`.
    let mut parentheses = Vec::new();
    let mut is_value_next = true;
    let mut rest = source;
    if rest.starts_with("#!") {
        rest = after_line(rest);
    }

    loop {
        rest = after_blanks(rest);
        let Some(first) = rest.chars().next() else {
            return tokens;
        };
        let length = match first {
            '"' | '\'' => Some(literal_length(rest, first)),
            '/' if is_value_next => Some(literal_length(rest, first)),
            '`' => template_length(rest),
            '}' if braces.pop() == Some(true) => template_length(rest),
            _ if is_in_word(first) => Some(rest.find(|letter| !is_in_word(letter)).unwrap_or(rest.len())),
            _ => LONG_OPERATORS
                .into_iter()
                .find(|long| rest.starts_with(long))
                .map(str::len),
        };

        let (token, after) = rest.split_at(length.unwrap_or(first.len_utf8()));
        if token == "{" || (matches!(first, '`' | '}') && token.ends_with("${")) {
            braces.push(token != "{");
        }
        if token == "(" {
            parentheses.push(matches!(tokens.last(), Some(&("for" | "if" | "while"))));
        }
        is_value_next = match token {
            ")" => parentheses.pop() == Some(true),
            _ => precedes_value(token),
        };
        tokens.push(token);
        rest = after;
    }
}

/// Returns the contents of a token that is a string, or a template without substitutions.
pub fn string_value(token: &str) -> Option<&str> {
    const QUOTES: [char; 3] = ['"', '\'', '`'];
    token.strip_prefix(QUOTES)?.strip_suffix(QUOTES)
}

/// Returns the module that tokens name if they begin with `require ( "NAME" )`.
pub fn required_name<'a>(tokens: &[&'a str]) -> Option<&'a str> {
    match tokens {
        ["require", "(", name, ")", ..] => string_value(name),
        _ => None,
    }
}

/// Returns the tokens after the bracket that closes the innermost one that is open where `tokens` begin.
pub(super) fn after_closing_bracket<'t, 'a>(tokens: &'t [&'a str]) -> Option<(&'a str, &'t [&'a str])> {
    let mut depth = 0_usize;
    for (at, token) in tokens.iter().enumerate() {
        match *token {
            "(" | "[" | "{" => depth += 1,
            ")" | "]" | "}" if depth == 0 => return Some((token, &tokens[at + 1..])),
            ")" | "]" | "}" => depth -= 1,
            _ => {}
        }
    }
    None
}

fn is_in_word(letter: char) -> bool {
    letter.is_alphanumeric() || matches!(letter, '_' | '$' | '#')
}

fn precedes_value(token: &str) -> bool {
    let is_value = token.starts_with(is_in_word) || token.ends_with([']', '"', '\'', '`']);
    WORDS_BEFORE_VALUE.contains(&token) || !(is_value || matches!(token, "++" | "--"))
}

/// Skips white space and comments.
fn after_blanks(mut text: &str) -> &str {
    loop {
        text = text.trim_start_matches(is_white_space);
        if text.starts_with("//") {
            text = after_line(text);
        } else if let Some((_, rest)) = text.strip_prefix("/*").and_then(|comment| comment.split_once("*/")) {
            text = rest;
        } else {
            return text;
        }
    }
}

fn after_line(text: &str) -> &str {
    text.split_once(['\n', '\r']).map_or("", |(_, rest)| rest)
}

/// The characters after the first one, with their offsets, without those that a backslash escapes.
fn unescaped(text: &str) -> impl Iterator<Item = (usize, char)> {
    let mut is_escaped = false;
    // An escaped line break may consist of two characters.
    let letters = text.char_indices().skip(1).filter(|(_, letter)| *letter != '\r');
    letters.filter(move |(_, letter)| {
        let was_escaped = is_escaped;
        is_escaped = !was_escaped && *letter == '\\';
        !was_escaped
    })
}

/// The length of the string or regular expression with which `text` begins.
fn literal_length(text: &str, delimiter: char) -> usize {
    let mut is_in_class = false;
    for (at, letter) in unescaped(text) {
        match letter {
            '\n' => return at,
            '[' | ']' if delimiter == '/' => is_in_class = letter == '[',
            _ if letter == delimiter && !is_in_class => return at + 1,
            _ => {}
        }
    }
    text.len()
}

/// The length of the piece of a template with which `text` begins, including its final backtick or `${`.
fn template_length(text: &str) -> Option<usize> {
    unescaped(text).find_map(|(at, letter)| match letter {
        '`' => Some(at + 1),
        '$' if text[at..].starts_with("${") => Some(at + 2),
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn comments_are_left_out_and_literals_are_whole() {
        for (source, expected) in [
            ("#!/bin/sh\n\u{FEFF}a /* b */ // c\n.é", "a|.|é"),
            (r#"f('a\'"', "//")"#, r#"f|(|'a\'"'|,|"//"|)"#),
            (r"x = /['/]\//g", r"x|=|/['/]\//|g"),
            ("a / b / (c) / d++ / e", "a|/|b|/|(|c|)|/|d|++|/|e"),
            ("return /'/", "return|/'/"),
            ("`a${ {b: `c`} }d` e", "`a${|{|b|:|`c`|}|}d`|e"),
            ("(...a) => a === b", "(|...|a|)|=>|a|===|b"),
            ("'a\\\r\nb'", "'a\\\r\nb'"),
            ("if (f(a)) /[/*]/ // b\rc", "if|(|f|(|a|)|)|/[/*]/|c"),
            ("'a\nb ` c", "'a|b|`|c"),
            ("a; /* b\nc", "a|;|/* b|c"),
        ] {
            assert_eq!(tokens(source).join("|"), expected);
        }
    }
}
