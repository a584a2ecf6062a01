//! Finds the extent and parts of statements, even if they have syntax errors.
//!
//! Only brackets and separators are considered. Statements occur at the top level and between `{` and `}`. One ends at
//! a `;`, or at a `}` unless the next token continues it, as `else` does.

use std::ops::Range;

use super::ScriptIndex;
use crate::tokens::{Token, TokenKind};

impl ScriptIndex {
    /// Returns the byte range of the statement at an offset: the top-level one if `is_outermost`, else the innermost.
    pub fn statement_at(&self, offset: usize, is_outermost: bool) -> Range<usize> {
        let at = self.token_at(offset);

        // For the file and each open bracket: the first token of its current statement, if it has statements.
        let mut levels = vec![Some(0)];
        for before in 0..at {
            self.advance(&mut levels, before);
        }

        // Level 0 is the file. It is never removed and always has a statement, so the defaults are not used.
        let innermost = levels.iter().rposition(Option::is_some).unwrap_or_default();
        let level = if is_outermost { 0 } else { innermost };
        let first = levels[level].unwrap_or_default();
        let start = self.token_range(first).start;

        // Go on until the enclosing block is closed, or another statement begins at the same level.
        for next in at..self.code.len() {
            let is_at_own_level = levels.len() - 1 == level;
            if is_at_own_level && level > 0 && self.code[next].kind == TokenKind::Close {
                return start..self.code[next].start;
            }
            self.advance(&mut levels, next);
            let current_first = levels.get(level).copied().flatten();
            if current_first != Some(first) {
                return start..self.code[next].end;
            }
        }

        // A bracket is not closed: the next line without indentation begins another statement.
        let unindented = self
            .code
            .iter()
            .skip(at + 1)
            .find(|token| token.kind == TokenKind::Word && self.text[..token.start].ends_with('\n'));
        start..unindented.map_or(self.text.len(), |token| token.start)
    }

    /// Returns the literals that are cases of the `switch` at an offset. Rhai's syntax tree has only their hashes.
    pub fn switch_cases(&self, keyword: usize) -> Vec<Token> {
        let mut cases = Vec::new();
        // The brackets opened since the keyword. A single `{` means that we are directly in the body of the `switch`.
        let mut open = Vec::new();

        for (at, token) in self.code.iter().enumerate().skip(self.token_at(keyword) + 1) {
            match token.kind {
                TokenKind::Open => open.push(self.token(at)),
                TokenKind::Close if open == ["{"] => break,
                TokenKind::Close => {
                    open.pop();
                }
                TokenKind::Number | TokenKind::String if open == ["{"] => {
                    // The sign of a negative number is a token of its own.
                    let before = if self.token(at - 1) == "-" { at - 2 } else { at - 1 };
                    let is_case = matches!(self.token(before), "{" | "}" | "," | "|")
                        && matches!(self.token(at + 1), "=>" | "|" | "if");
                    if is_case {
                        cases.push(*token);
                    }
                }
                _ => {}
            }
        }
        cases
    }

    /// Updates the `levels` of [`Self::statement_at`] for the token at an index.
    fn advance(&self, levels: &mut Vec<Option<usize>>, at: usize) {
        match self.code[at].kind {
            TokenKind::Open if self.token(at) == "{" => levels.push(Some(at + 1)),
            TokenKind::Open => levels.push(None),
            TokenKind::Close if levels.len() > 1 => {
                levels.pop();
            }
            _ => {}
        }

        let continues = [".", ";", ",", ")", "]", "=", "?", "+", "else", "catch", "finally"];
        let ends_statement = match self.token(at) {
            ";" => true,
            "}" => !continues.contains(&self.token(at + 1)),
            _ => false,
        };
        if ends_statement && let Some(Some(first)) = levels.last_mut() {
            *first = at + 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn statement<'a>(text: &'a str, part: &str, is_outermost: bool) -> &'a str {
        let index = ScriptIndex::new(text.to_owned());
        text[index.statement_at(text.find(part).unwrap(), is_outermost)].trim()
    }

    #[test]
    fn the_statement_with_an_error_is_found() {
        let text = "let a = \";\"; fn f(x) { let y = x +; y ? } let b = #{ c: [1, 2) }; g();";
        assert_eq!(statement(text, "; y", false), "let y = x +;");
        assert_eq!(statement(text, "?", false), "y ?");
        assert_eq!(statement(text, "; y", true), "fn f(x) { let y = x +; y ? }");
        assert_eq!(statement(text, "a =", false), "let a = \";\";");
        assert_eq!(statement(text, ") };", false), "let b = #{ c: [1, 2) };");
        assert_eq!(statement("fn f( { 1 }\nlet x = 1;", "{", false), "fn f( { 1 }");
    }
}
