//! The formatter: indentation and spacing. Line breaks, comments and tokens stay as they are.
//!
//! It makes one pass over the tokens, without a syntax tree, and decides only which whitespace precedes each of them.
//! A token that begins a line is indented one level deeper than the line of the innermost open bracket, and one more if
//! it continues a statement. Within a line, the space depends on the two adjacent tokens. Where they are ambiguous, as
//! with a `-` after `}` that may be unary or binary, the author's choice is kept.

use crate::tokens::{KEYWORDS, Token, TokenKind, tokenize};

/// A script that cannot be formatted.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum FormatError {
    /// A closing bracket without an opening one, or the other way round.
    #[error("line {line}: no bracket matches this '{bracket}'")]
    UnmatchedBracket {
        /// Line of the bracket, from 1.
        line: usize,
        /// The bracket.
        bracket: String,
    },
    /// A string without its end.
    #[error("line {line}: this string is not terminated")]
    UnclosedString {
        /// Line of its beginning, from 1.
        line: usize,
    },
}

/// Formats a script in the style of the standard library.
///
/// # Errors
/// Brackets do not match, or a string has no end.
pub fn format(text: &str) -> Result<String, FormatError> {
    let tokens = tokenize(text);
    let mut formatter = Formatter {
        text,
        output: String::with_capacity(text.len() + text.len() / 8),
        statements: vec![None],
        ..Formatter::default()
    };

    let mut index = 0;
    while let Some(token) = tokens.get(index) {
        if !token.is_closed {
            return Err(FormatError::UnclosedString {
                line: line_of(text, token.start),
            });
        }
        if token.kind != TokenKind::Whitespace {
            formatter.format_token(*token, &tokens[index + 1..])?;
        }
        index += 1;
        if token.opens_interpolation(text) {
            // The code in a string stays as it is.
            index += formatter.copy_interpolation(&tokens[index..])?;
        }
    }

    if let Some(open) = formatter.brackets.last() {
        return Err(unmatched(text, open.token));
    }
    if !formatter.output.is_empty() {
        formatter.output.push('\n');
    }
    Ok(formatter.output)
}

fn brackets_match(open: &str, close: &str) -> bool {
    // Use the last character, because `#{` and `?[` are opening brackets too.
    matches!(
        (open.as_bytes().last(), close),
        (Some(b'('), ")") | (Some(b'['), "]") | (Some(b'{'), "}")
    )
}

fn unmatched(text: &str, token: Token) -> FormatError {
    let bracket = token.text(text).to_owned();
    FormatError::UnmatchedBracket {
        line: line_of(text, token.start),
        bracket,
    }
}

fn line_of(text: &str, offset: usize) -> usize {
    text[..offset].matches('\n').count() + 1
}

/// The column of the next character after a text, counted from 1.
fn column_after(text: &str) -> usize {
    text.rsplit('\n').next().unwrap_or_default().chars().count() + 1
}

fn is_doc_comment(text: &str) -> bool {
    text.starts_with("///") || text.starts_with("//!")
}

struct Bracket {
    token: Token,
    /// Indentation of its line.
    indent: usize,
}

/// Space between two tokens of a line.
#[derive(Clone, Copy)]
enum Space {
    None,
    One,
    /// Keep the spacing of the source, since changing it might change the meaning.
    Unchanged,
}

#[derive(Default)]
struct Formatter<'a> {
    text: &'a str,
    output: String,
    brackets: Vec<Bracket>,
    /// The first token of the current statement or element, for the top level and for each open bracket.
    statements: Vec<Option<Token>>,
    line_indent: usize,
    previous: Option<Token>,
    /// The previous token that is not a comment.
    previous_code: Option<Token>,
    /// The token after the current comments. It is kept, since a search for each of them would take quadratic time.
    next_code: Option<Token>,
    /// Space after a prefix operator, or after the `|` before parameters.
    after_prefix: Option<Space>,
    /// Whether we are in the parameter list of a closure, between its two `|`.
    in_parameters: bool,
}

impl Formatter<'_> {
    /// Writes a token that is not whitespace; `rest` are the tokens after it.
    fn format_token(&mut self, token: Token, rest: &[Token]) -> Result<(), FormatError> {
        let closed = if token.kind == TokenKind::Close {
            Some(self.close_bracket(token)?)
        } else {
            None
        };
        self.separate(token, closed.as_ref(), rest);

        self.write(token);
        self.previous = Some(token);
        if token.kind != TokenKind::Comment {
            self.remember_code(token);
        }
        Ok(())
    }

    /// Removes the innermost open bracket, which must match this closing one.
    fn close_bracket(&mut self, close: Token) -> Result<Bracket, FormatError> {
        self.statements.pop();
        match self.brackets.pop() {
            Some(open) if brackets_match(open.token.text(self.text), close.text(self.text)) => Ok(open),
            _ => Err(unmatched(self.text, close)),
        }
    }

    /// Writes the line break and indentation, or the space, before a token. `closed` is the bracket that it closes.
    fn separate(&mut self, token: Token, closed: Option<&Bracket>, rest: &[Token]) {
        let before = self.previous.map_or(0, |previous| previous.end);
        let blank = &self.text[before..token.start];

        if self.previous.is_none() {
            self.line_indent = 0;
        } else if blank.contains('\n') || self.follows_line_comment() {
            // Collapse consecutive blank lines into one, and remove those next to a bracket.
            let is_first = self.previous.is_some_and(|previous| previous.kind == TokenKind::Open);
            let has_gap = blank.matches('\n').count() > 1 && !is_first && closed.is_none();
            self.output.push_str(if has_gap { "\n\n" } else { "\n" });
            self.line_indent = match closed {
                Some(open) => open.indent,
                None => self.indent(token, rest),
            };
            self.output.extend(std::iter::repeat_n("    ", self.line_indent));
        } else {
            self.write_space(token, blank);
        }
    }

    /// Writes the space before a token that does not begin a line. `blank` is the whitespace before it in the source.
    fn write_space(&mut self, token: Token, blank: &str) {
        // Comments at the end of lines may be aligned.
        if token.kind == TokenKind::Comment && !blank.is_empty() {
            self.output.push_str(blank);
            return;
        }

        let needs_space = match self.space(token) {
            Space::None => self.would_merge(token, blank),
            Space::One => true,
            Space::Unchanged => !blank.is_empty(),
        };
        if needs_space {
            self.output.push(' ');
        }
    }

    /// Notes what a token that is not a comment means for the tokens after it.
    fn remember_code(&mut self, token: Token) {
        let text = token.text(self.text);
        let is_prefix = !self.ends_operand();
        // An operator after a block may begin the next statement.
        let is_after_block = self
            .previous_code
            .is_some_and(|previous| previous.text(self.text) == "}");

        let delimits_parameters = text == "|" && (self.in_parameters || is_prefix);
        if delimits_parameters {
            self.in_parameters = !self.in_parameters;
        }
        self.after_prefix = match text {
            "|" if self.in_parameters => Some(Space::None),
            "!" => Some(Space::None),
            "-" | "+" if is_after_block => Some(Space::Unchanged),
            "-" | "+" if is_prefix => Some(Space::None),
            _ => None,
        };

        let begins_statement = is_after_block && token.kind == TokenKind::Word && !["else", "catch"].contains(&text);
        if let Some(statement) = self.statements.last_mut() {
            match text {
                ";" | "," => *statement = None,
                _ if begins_statement => *statement = Some(token),
                _ => *statement = statement.or(Some(token)),
            }
        }

        self.previous_code = Some(token);
        if token.kind == TokenKind::Open {
            self.open_bracket(token);
        }
    }

    /// Enters a bracket, and records the indentation to which its contents and its closing bracket are relative.
    fn open_bracket(&mut self, token: Token) {
        let statement = self.statements.last().copied().flatten();
        let keyword = statement.map(|first| first.text(self.text));

        // The block after a condition of several lines is indented like the first of them.
        let mut indent = self.line_indent;
        if token.text(self.text) == "{" && matches!(keyword, Some("if" | "while" | "for")) {
            indent = indent.min(self.brackets.last().map_or(0, |outer| outer.indent + 1));
        }
        self.brackets.push(Bracket { token, indent });
        self.statements.push(None);
    }

    /// Copies the tokens up to the end of the current interpolation unchanged, and returns how many there were.
    fn copy_interpolation(&mut self, tokens: &[Token]) -> Result<usize, FormatError> {
        let mut depth = 1;
        for (index, token) in tokens.iter().enumerate() {
            if token.closes_interpolation(self.text) {
                depth -= 1;
            }
            if token.opens_interpolation(self.text) {
                depth += 1;
            }
            self.output.push_str(token.text(self.text));
            if !token.is_closed {
                break;
            }
            if depth == 0 {
                self.previous = Some(*token);
                self.previous_code = Some(*token);
                self.after_prefix = None;
                return Ok(index + 1);
            }
        }

        let start = self.previous.map_or(0, |previous| previous.start);
        Err(FormatError::UnclosedString {
            line: line_of(self.text, start),
        })
    }

    /// Writes the text of a token. Plain line comments lose their trailing whitespace.
    fn write(&mut self, token: Token) {
        let text = token.text(self.text);
        if text.starts_with('"') && text.contains('\n') {
            self.write_continued_string(token);
        } else if text.starts_with("//") && !is_doc_comment(text) {
            self.output.push_str(text.trim_end());
        } else {
            self.output.push_str(text);
        }
    }

    /// Writes a string that continues on further lines. The engine ignores their indentation up to the column of the
    /// opening quote, so if the quote moves, they have to be adjusted for the string to keep its value.
    fn write_continued_string(&mut self, token: Token) {
        let text = token.text(self.text);
        let old_column = column_after(&self.text[..token.start]);
        let new_column = column_after(&self.output);
        let mut lines = text.split('\n');
        self.output.extend(lines.next());

        for line in lines {
            let content = line.trim_start();
            let blanks = line[..line.len() - content.len()].chars().count();
            // Blanks beyond the column of the quote are part of the string.
            let kept = if blanks > old_column {
                new_column + blanks - old_column
            } else {
                blanks.min(new_column)
            };

            self.output.push('\n');
            self.output.extend(std::iter::repeat_n(' ', kept));
            self.output.push_str(content);
        }
    }

    /// Indentation of a line that begins with this token, which closes no bracket.
    fn indent(&mut self, token: Token, rest: &[Token]) -> usize {
        let base = self.brackets.last().map_or(0, |open| open.indent + 1);
        // Comments belong to the code after them.
        let first = match token.kind {
            TokenKind::Comment => self.find_code_after(token, rest),
            _ => Some(token),
        };
        match first {
            Some(first) if self.continues(first) => base + 1,
            _ => base,
        }
    }

    /// Returns the first token of code after a comment, and caches it for the other comments before that token.
    fn find_code_after(&mut self, comment: Token, rest: &[Token]) -> Option<Token> {
        let is_cached = self.next_code.is_some_and(|next| next.start > comment.start);
        if !is_cached {
            self.next_code = rest.iter().find(|next| !next.is_trivia()).copied();
        }
        self.next_code
    }

    /// Returns whether a line that begins with this token continues a statement or an element.
    fn continues(&self, first: Token) -> bool {
        let Some(previous) = self.previous_code else {
            return false;
        };

        let first_text = first.text(self.text);
        let previous_text = previous.text(self.text);
        if matches!(first.kind, TokenKind::Close) || first_text == "{" {
            return false;
        }

        match previous_text {
            ";" | "," => false,
            _ if previous.kind == TokenKind::Open => false,
            // An `else` lines up with an `if` that begins the statement, but is indented after `let x = if a { b }`.
            "}" if ["else", "catch"].contains(&first_text) => {
                let statement = self.statements.last().copied().flatten();
                statement.is_some_and(|start| !["if", "try"].contains(&start.text(self.text)))
            }
            // This ends a block, or a map or closure in the middle of an expression.
            "}" => {
                let may_begin = ["-", "+", "!", "|", "||", ",", ";"].contains(&first_text);
                first.kind == TokenKind::Operator && !may_begin
            }
            _ => true,
        }
    }

    /// Returns whether the previous token ends an operand, so that an operator follows.
    fn ends_operand(&self) -> bool {
        let Some(previous) = self.previous_code else {
            return false;
        };
        let text = previous.text(self.text);
        match previous.kind {
            TokenKind::Word => !KEYWORDS.contains(&text) || ["this", "true", "false"].contains(&text),
            TokenKind::Number | TokenKind::String | TokenKind::Close => true,
            _ => false,
        }
    }

    /// Space before a token in the same line as the previous one.
    fn space(&self, token: Token) -> Space {
        let Some(previous) = self.previous else {
            return Space::None;
        };
        if token.kind == TokenKind::Comment {
            return Space::One;
        }
        if previous.kind == TokenKind::Comment {
            return Space::Unchanged;
        }

        let left = previous.text(self.text);
        let right = token.text(self.text);
        // The first matching rule wins, so exceptions precede the general rules.
        match (left, right) {
            // `- 1.abs()` and `-1.abs()` differ
            ("-" | "+", _) if self.after_prefix.is_some() && token.kind == TokenKind::Number => Space::Unchanged,
            // Without the space, the dot may become part of the number, depending on what follows it.
            (_, ".") if previous.kind == TokenKind::Number => Space::Unchanged,
            _ if let Some(space) = self.after_prefix => space,
            ("{" | "#{", "}") => Space::None,
            ("{" | "#{", _) | (_, "}") => Space::One,
            ("(" | "[" | "?[", _) | (_, ")" | "]" | "," | ";" | ":") => Space::None,
            ("." | "?." | "::" | ".." | "..=", _) | (_, "." | "?." | "::" | ".." | "..=") => Space::None,
            ("@" | "$" | "#" | "?" | "~" | "\\", _) | (_, "@" | "$" | "#" | "?" | "~" | "\\") => Space::Unchanged,
            (_, "|") if self.in_parameters => Space::None,
            ("}", "-" | "+" | "(" | "[") => Space::Unchanged,
            (_, "(" | "[" | "?[") if self.ends_operand() => Space::None,
            _ => Space::One,
        }
    }

    fn follows_line_comment(&self) -> bool {
        self.previous
            .is_some_and(|previous| previous.kind == TokenKind::Comment && !previous.text(self.text).starts_with("/*"))
    }

    /// Returns whether a token would merge with the previous one if the space between them were removed.
    fn would_merge(&self, token: Token, blank: &str) -> bool {
        let Some(previous) = self.previous else { return false };
        if blank.is_empty() || previous.kind == TokenKind::String {
            return false;
        }

        let joined = format!("{}{}", previous.text(self.text), token.text(self.text));
        tokenize(&joined).first().map(|first| first.end) != Some(previous.end - previous.start)
    }
}

#[cfg(test)]
mod tests;
