//! Warns of `1 << n - 1`: Rhai calculates shifts before arithmetic, JavaScript after it.

use super::Warnings;
use crate::check::source_text::position;
use crate::tokens::{KEYWORDS, Token, TokenKind, tokenize};

const ARITHMETIC: &[&str] = &["+", "-", "*", "/", "%"];

impl Warnings<'_> {
    /// Shifts whose operands have arithmetic without parentheses.
    pub(super) fn shifts(&mut self, text: &str) {
        if !text.contains("<<") && !text.contains(">>") {
            return;
        }
        let tokens: Vec<Token> =
            tokenize(text).into_iter().filter(|token| !token.is_trivia()).collect();
        for (index, shift) in tokens.iter().enumerate() {
            let name = shift.text(text);
            if !["<<", ">>"].contains(&name) {
                continue;
            }
            let left = tokens[..index].iter().rev();
            let Some(operator) = arithmetic(text, left, TokenKind::Close)
                .or_else(|| arithmetic(text, tokens[index + 1..].iter(), TokenKind::Open))
            else {
                continue;
            };
            let before = &text[..shift.start];
            let column = before.rsplit('\n').next().unwrap_or_default().chars().count() + 1;
            let message = format!("'{name}' is calculated before '{operator}'");
            let hint = format!("write parentheses; JavaScript calculates '{operator}' first");
            self.add(
                "precedence",
                position(before.matches('\n').count() + 1, column),
                message,
                hint,
            );
        }
    }
}

/// Returns the operator between the first two values of `tokens`, if it is arithmetic. Brackets begin with `opening`.
fn arithmetic<'t>(
    text: &'t str,
    tokens: impl Iterator<Item = &'t Token>,
    opening: TokenKind,
) -> Option<&'t str> {
    let (mut depth, mut has_value, mut operator) = (0_usize, false, None);
    for token in tokens {
        let word = token.text(text);
        match token.kind {
            _ if depth == 0
                && (KEYWORDS.contains(&word) && word != "this" || word.contains(['{', '}'])) =>
            {
                return None;
            }
            kind if kind == opening => depth += 1,
            TokenKind::Open | TokenKind::Close => depth = depth.checked_sub(1)?,
            _ if depth > 0 || [".", "?.", "::"].contains(&word) => continue,
            TokenKind::Operator if ARITHMETIC.contains(&word) => {
                operator = has_value.then_some(word);
                continue;
            }
            TokenKind::Operator | TokenKind::String => return None,
            _ => {}
        }
        if operator.is_some() {
            return operator;
        }
        has_value = true;
    }
    None
}
