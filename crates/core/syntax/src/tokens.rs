//! A lossless tokenizer: it accepts unfinished code, keeps comments and whitespace, and reports where tokens end.
//!
//! The code in an interpolation is tokenized like any other, and its delimiters belong to the surrounding parts of the
//! string. The tokenizer counts braces to tell the `}` that resumes the string from one that closes a block or map.
//!
//! ```text
//! source   `a${x}b`
//! tokens   `a${ (String)   x (Word)   }b` (String)
//! ```

/// Class of a token.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TokenKind {
    /// A name or a keyword.
    Word,
    /// A number without sign.
    Number,
    /// A string or character literal, including its quotes. Interpolations split a string into several such tokens.
    String,
    /// A comment, or the shebang line.
    Comment,
    /// `(`, `[`, `?[`, `{` or `#{`.
    Open,
    /// `)`, `]` or `}`.
    Close,
    /// Blanks and line breaks.
    Whitespace,
    /// An operator or a separator.
    Operator,
}

/// A token with its byte range in the source.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Token {
    /// Its class.
    pub kind: TokenKind,
    /// Offset of its first byte.
    pub start: usize,
    /// Offset after its last byte.
    pub end: usize,
    /// False for an unterminated string.
    pub is_closed: bool,
}

impl Token {
    /// Returns its source text.
    pub fn text<'a>(&self, source: &'a str) -> &'a str {
        &source[self.start..self.end]
    }

    /// Returns whether this is whitespace or a comment.
    pub fn is_trivia(&self) -> bool {
        matches!(self.kind, TokenKind::Whitespace | TokenKind::Comment)
    }

    /// Returns whether an interpolation begins at the end of this part of a string.
    pub fn opens_interpolation(&self, source: &str) -> bool {
        self.kind == TokenKind::String && self.is_closed && self.text(source).ends_with("${")
    }

    /// Returns whether this part of a string begins at the end of an interpolation.
    pub fn closes_interpolation(&self, source: &str) -> bool {
        self.kind == TokenKind::String && self.text(source).starts_with('}')
    }

    /// Returns the number of brackets and interpolations that are open after it, given the number before it.
    pub fn depth_after(&self, depth: usize, source: &str) -> usize {
        let closes = self.kind == TokenKind::Close || self.closes_interpolation(source);
        let opens = self.kind == TokenKind::Open || self.opens_interpolation(source);
        depth.saturating_sub(usize::from(closes)) + usize::from(opens)
    }
}

/// Returns the literal for a string, in double quotes.
pub fn string_literal(text: &str) -> String {
    let mut token = String::from('"');
    for letter in text.chars() {
        match letter {
            '"' => token.push_str("\\\""),
            '\\' => token.push_str("\\\\"),
            '\n' => token.push_str("\\n"),
            '\t' => token.push_str("\\t"),
            '\r' => token.push_str("\\r"),
            _ if letter.is_control() => token.push_str(&format!("\\u{:04x}", u32::from(letter))),
            _ => token.push(letter),
        }
    }

    token + "\""
}

/// Keywords of Rhai.
pub const KEYWORDS: &[&str] = &[
    "as", "break", "catch", "const", "continue", "do", "else", "export", "false", "fn", "for", "if", "import", "in",
    "let", "loop", "private", "return", "switch", "this", "throw", "true", "try", "until", "while",
];

/// Operators and separators of several characters, longest first.
const OPERATORS: &[&str] = &[
    "**=", "<<=", ">>=", "===", "!==", "..=", "...", "=>", "==", "!=", "<=", ">=", "<<", ">>", "<|", "|>", "&&", "||",
    "??", "?.", "::", ":=", "..", "**", "++", "--", "+=", "-=", "*=", "/=", "%=", "&=", "|=", "^=", "->",
];

/// An editor may send its text with this mark, and then counts it in all positions of the first line.
const BYTE_ORDER_MARK: char = '\u{feff}';

/// Splits code into tokens without gaps.
pub fn tokenize(text: &str) -> Vec<Token> {
    let mut tokens = Vec::new();
    // This holds the number of open braces in each unfinished interpolation.
    let mut interpolations: Vec<usize> = Vec::new();
    let mut start = 0;
    while start < text.len() {
        let rest = &text[start..];
        let is_template_rest = rest.starts_with('}') && interpolations.last() == Some(&0);
        let is_shebang = rest.starts_with("#!") && text[..start].trim_start_matches(BYTE_ORDER_MARK).is_empty();
        let lexeme = if is_template_rest {
            template(rest)
        } else if is_shebang {
            Lexeme::complete(TokenKind::Comment, line_length(rest))
        } else {
            next_token(rest)
        };

        let token = Token {
            kind: lexeme.kind,
            start,
            end: start + lexeme.length,
            is_closed: lexeme.is_closed,
        };

        if is_template_rest {
            interpolations.pop();
        }
        match (token.kind, interpolations.last_mut()) {
            (TokenKind::String, _) if token.opens_interpolation(text) => interpolations.push(0),
            (TokenKind::Open, Some(braces)) if token.text(text).ends_with('{') => *braces += 1,
            (TokenKind::Close, Some(braces)) if token.text(text) == "}" => *braces -= 1,
            _ => {}
        }

        tokens.push(token);
        start = token.end;
    }

    tokens
}

/// A token at the beginning of a text, before its position is known.
struct Lexeme {
    kind: TokenKind,
    length: usize,
    is_closed: bool,
}

impl Lexeme {
    fn complete(kind: TokenKind, length: usize) -> Self {
        Self {
            kind,
            length,
            is_closed: true,
        }
    }

    fn unclosed_string(length: usize) -> Self {
        Self {
            kind: TokenKind::String,
            length,
            is_closed: false,
        }
    }
}

/// Returns the token at the beginning of a text that is not empty.
fn next_token(rest: &str) -> Lexeme {
    let first = rest.chars().next().unwrap_or_default();

    let (kind, length) = match first {
        _ if rest.starts_with("//") => (TokenKind::Comment, line_length(rest)),
        _ if rest.starts_with("/*") => (TokenKind::Comment, block_comment(rest)),
        _ if is_blank(first) => (TokenKind::Whitespace, prefix_length(rest, is_blank)),
        '"' | '\'' => return quoted(rest, first),
        '`' => return template(rest),
        '#' if let Some(raw) = raw_string(rest) => return raw,
        '0'..='9' => (TokenKind::Number, number(rest.as_bytes())),
        _ if is_word(first) => (TokenKind::Word, prefix_length(rest, is_word)),
        '(' | '[' | '{' => (TokenKind::Open, 1),
        '#' | '?' if rest.starts_with("#{") || rest.starts_with("?[") => (TokenKind::Open, 2),
        ')' | ']' | '}' => (TokenKind::Close, 1),
        // This is the operator `!in`.
        '!' if rest[1..].starts_with("in") && !rest[3..].starts_with(is_word) => (TokenKind::Operator, 3),
        _ => (TokenKind::Operator, operator_length(rest).unwrap_or(first.len_utf8())),
    };
    Lexeme::complete(kind, length)
}

/// Returns the length of the longest prefix whose characters all satisfy `is_part`.
fn prefix_length(rest: &str, is_part: fn(char) -> bool) -> usize {
    rest.find(|letter| !is_part(letter)).unwrap_or(rest.len())
}

/// Returns the length of the operator at the beginning of a text, if it has several characters.
fn operator_length(rest: &str) -> Option<usize> {
    // Most operators are one character before a space or a name, as in `a.b = 1`, and need no search.
    if !rest.as_bytes().get(1)?.is_ascii_punctuation() {
        return None;
    }

    OPERATORS
        .iter()
        .find(|operator| rest.starts_with(**operator))
        .map(|operator| operator.len())
}

fn is_blank(letter: char) -> bool {
    letter.is_whitespace() || letter == BYTE_ORDER_MARK
}

fn is_word(letter: char) -> bool {
    letter.is_alphanumeric() || letter == '_'
}

/// Returns the length of the line without its line break.
fn line_length(rest: &str) -> usize {
    rest.find(['\r', '\n']).unwrap_or(rest.len())
}

/// Returns the length of a comment; comments nest.
fn block_comment(rest: &str) -> usize {
    let mut at = 0;
    let mut depth = 0_usize;
    while let Some(offset) = rest[at..].find(['/', '*']) {
        at += offset;
        match rest.as_bytes()[at..] {
            [b'/', b'*', ..] => depth += 1,
            [b'*', b'/', ..] => depth -= 1,
            _ => {
                at += 1;
                continue;
            }
        }
        at += 2;
        if depth == 0 {
            return at;
        }
    }

    rest.len()
}

/// A literal in `"` or `'`. It ends with its line unless a backslash precedes the line break.
fn quoted(rest: &str, quote: char) -> Lexeme {
    let mut letters = rest.char_indices().skip(1).peekable();
    while let Some((at, letter)) = letters.next() {
        match letter {
            '\\' => {
                let escaped = letters.next();
                if matches!(escaped, Some((_, '\r'))) {
                    letters.next_if(|(_, next)| *next == '\n');
                }
            }
            '\n' => return Lexeme::unclosed_string(at),
            _ if letter == quote => {
                // A doubled quote stands for one.
                let second_quote = letters.next_if(|(_, next)| *next == quote);
                if second_quote.is_none() {
                    return Lexeme::complete(TokenKind::String, at + 1);
                }
            }
            _ => {}
        }
    }

    Lexeme::unclosed_string(rest.len())
}

/// A string in backticks, or the rest of one after an interpolation, up to its end or the next interpolation.
fn template(rest: &str) -> Lexeme {
    // Skip the opening backtick, or the `}` of the interpolation.
    let mut at = 1;
    while let Some(offset) = rest[at..].find(['`', '$', '\\']) {
        at += offset;
        at += match rest.as_bytes()[at..] {
            // An escaped `${` and a doubled backtick are ordinary text.
            [b'\\', b'$', b'{', ..] => 3,
            [b'`', b'`', ..] => 2,
            [b'$', b'{', ..] => return Lexeme::complete(TokenKind::String, at + 2),
            [b'`', ..] => return Lexeme::complete(TokenKind::String, at + 1),
            _ => 1,
        };
    }

    Lexeme::unclosed_string(rest.len())
}

/// A string such as `#"C:\"#`.
fn raw_string(rest: &str) -> Option<Lexeme> {
    let hashes = rest.len() - rest.trim_start_matches('#').len();
    let content = rest[hashes..].strip_prefix('"')?;
    let end = format!("\"{}", &rest[..hashes]);
    Some(match content.find(&end) {
        Some(offset) => Lexeme::complete(TokenKind::String, hashes + 1 + offset + end.len()),
        None => Lexeme::unclosed_string(rest.len()),
    })
}

/// Returns the length of a number; the dot belongs to it unless a name, `_` or another dot follows.
fn number(rest: &[u8]) -> usize {
    if let [b'0', b'x' | b'X' | b'o' | b'O' | b'b' | b'B', ..] = rest {
        return digits_end(rest, 2, u8::is_ascii_hexdigit);
    }

    let mut end = digits_end(rest, 0, u8::is_ascii_digit);
    if let [b'.', after, ..] = &rest[end..]
        && !after.is_ascii_alphabetic()
        && !b"_.".contains(after)
    {
        end = digits_end(rest, end + 1, u8::is_ascii_digit);
    }

    match &rest[end..] {
        [b'e' | b'E', b'0'..=b'9', ..] => digits_end(rest, end + 1, u8::is_ascii_digit),
        [b'e' | b'E', b'+' | b'-', ..] => digits_end(rest, end + 2, u8::is_ascii_digit),
        _ => end,
    }
}

/// Returns the offset after the digits and `_` separators that begin at `from`.
fn digits_end(text: &[u8], from: usize, is_digit: fn(&u8) -> bool) -> usize {
    from + text[from..]
        .iter()
        .take_while(|byte| is_digit(byte) || **byte == b'_')
        .count()
}

#[cfg(test)]
mod tests {
    use std::path::Path;
    use std::sync::{Arc, Mutex};

    use rhai::{Engine, Position};

    use super::*;

    fn without_blanks(text: &str) -> Vec<(TokenKind, &str)> {
        let tokens = tokenize(text);
        let tokens = tokens.iter().filter(|token| token.kind != TokenKind::Whitespace);
        tokens.map(|token| (token.kind, token.text(text))).collect()
    }

    #[test]
    fn a_byte_order_mark_keeps_its_place_as_white_space() {
        let text = "\u{feff}#!/bin/sh";
        assert_eq!(without_blanks(text), [(TokenKind::Comment, "#!/bin/sh")]);
        assert_eq!(tokenize(text)[1].start, 3);
    }

    #[test]
    fn words_numbers_strings_and_operators_are_distinguished() {
        use TokenKind::*;

        let tokens = without_blanks("let a_1 = -1.5e-3 + fs::read(\"x\\\"y\")?[0..2] !in b; // end");
        let expected = [
            (Word, "let"),
            (Word, "a_1"),
            (Operator, "="),
            (Operator, "-"),
            (Number, "1.5e-3"),
            (Operator, "+"),
            (Word, "fs"),
            (Operator, "::"),
            (Word, "read"),
            (Open, "("),
            (String, "\"x\\\"y\""),
            (Close, ")"),
            (Open, "?["),
            (Number, "0"),
            (Operator, ".."),
            (Number, "2"),
            (Close, "]"),
            (Operator, "!in"),
            (Word, "b"),
            (Operator, ";"),
            (Comment, "// end"),
        ];
        assert_eq!(tokens, expected);
    }

    #[test]
    fn code_inside_strings_is_code() {
        use TokenKind::*;

        let tokens = without_blanks("`a${#{x: `b${1}`}}c\\${d}``` + #\"e\"f\"#");
        let expected = [
            (String, "`a${"),
            (Open, "#{"),
            (Word, "x"),
            (Operator, ":"),
            (String, "`b${"),
            (Number, "1"),
            (String, "}`"),
            (Close, "}"),
            (String, "}c\\${d}```"),
            (Operator, "+"),
            (String, "#\"e\"f\"#"),
        ];
        assert_eq!(tokens, expected);
    }

    #[test]
    fn unfinished_code_is_split_without_gaps() {
        for text in [
            "\"ab",
            "`x${",
            "}}}",
            "é\"ü\\",
            "/* /* */ x",
            "1.",
            "'",
            "::",
            "\\",
            "a\n\tb",
            "#\"x",
            "!i",
        ] {
            let tokens = tokenize(text);
            let mut end = 0;
            for token in &tokens {
                assert_eq!(token.start, end, "{text}");
                end = token.end;
            }
            assert_eq!(end, text.len(), "{text}");
        }

        assert!(!tokenize("\"ab")[0].is_closed);
    }

    /// Positions of the tokens that the engine's parser reads.
    fn engine_positions(text: &str) -> Vec<Position> {
        let positions = Arc::new(Mutex::new(Vec::new()));
        let seen = Arc::clone(&positions);
        let mut engine = Engine::new();
        engine.set_max_expr_depths(0, 0);
        #[allow(deprecated, reason = "rhai marks unstable functions as deprecated")]
        engine.on_parse_token(move |token, position, _| {
            seen.lock().unwrap().push(position);
            token
        });
        engine.compile(text).unwrap();
        std::mem::take(&mut *positions.lock().unwrap())
    }

    #[test]
    fn tokens_begin_where_those_of_the_engine_do() {
        let is_library = |path: &Path| path.parent().is_some_and(|folder| folder.ends_with("stdlib"));
        for (name, text) in crate::repository_scripts().iter().filter(|(path, _)| is_library(path)) {
            let known = engine_positions(text);
            let mut missing = Vec::new();
            for token in tokenize(text).iter().filter(|token| !token.is_trivia()) {
                let line_start = text[..token.start].rfind('\n').map_or(0, |at| at + 1);
                let line = text[..token.start].matches('\n').count() + 1;
                let column = text[line_start..token.start].chars().count() + 1;
                let position = Position::new(line as u16, column as u16);
                // The engine has one token for `()` and for a negative number.
                let is_part =
                    token.kind == TokenKind::Number || token.closes_interpolation(text) || token.text(text) == ")";
                if !is_part && !known.contains(&position) {
                    missing.push(format!("{line}:{column} {}", token.text(text)));
                }
            }
            assert!(missing.is_empty(), "{name:?}: {missing:?}");
        }
    }
}
