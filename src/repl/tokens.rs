//! The tokens of an entry, and their highlighting in the line editor.

use agencysh_runtime::script::engine::is_last_value_before;
pub(super) use agencysh_syntax::tokens::{KEYWORDS, Token, TokenKind, tokenize};

const KEYWORD: &str = "\x1b[1;33m";
const STRING: &str = "\x1b[35m";
const NUMBER: &str = "\x1b[32m";
const BUILT_IN: &str = "\x1b[36m";
const FAINT: &str = "\x1b[90m";
const BRACKET: &str = "\x1b[1;34m";
pub(super) const RESET: &str = "\x1b[0m";

/// Colours the tokens of `text`; `color` gets all tokens and an index.
pub(super) fn colorize(text: &str, color: impl Fn(&[Token], usize) -> Option<&'static str>) -> String {
    let tokens = tokenize(text);
    let mut colored = String::with_capacity(text.len() * 2);
    for (index, token) in tokens.iter().enumerate() {
        match color(&tokens, index) {
            Some(color) => colored.extend([color, token.text(text), RESET]),
            None => colored.push_str(token.text(text)),
        }
    }
    colored
}

/// Colours the input line; `brackets` are the offsets of the pair at the cursor.
pub(super) fn highlight(text: &str, brackets: Option<(usize, usize)>, modules: &[&str]) -> String {
    colorize(text, |tokens, index| {
        let token = tokens[index];
        let word = token.text(text);
        let is_module = |index: usize| modules.contains(&tokens[index].text(text));
        let is_path = |index: usize| tokens.get(index).is_some_and(|next| next.text(text) == "::");

        match token.kind {
            TokenKind::Word if KEYWORDS.contains(&word) => Some(KEYWORD),
            // These two arms colour `fs` and `read_text` in `fs::read_text`.
            TokenKind::Word if is_path(index + 1) && is_module(index) => Some(BUILT_IN),
            TokenKind::Word if index >= 2 && is_path(index - 1) && is_module(index - 2) => Some(BUILT_IN),
            TokenKind::Number => Some(NUMBER),
            TokenKind::String => Some(STRING),
            TokenKind::Comment => Some(FAINT),
            TokenKind::Open | TokenKind::Close => {
                let is_matched = brackets.is_some_and(|(first, second)| [first, second].contains(&token.start));
                if is_matched { Some(BRACKET) } else { None }
            }
            _ => None,
        }
    })
}

pub(super) fn dimmed(text: &str) -> String {
    format!("{FAINT}{text}{RESET}")
}

/// Offsets of the bracket at or before the cursor and of its counterpart.
pub(super) fn bracket_pair(text: &str, cursor: usize) -> Option<(usize, usize)> {
    let tokens = tokenize(text);
    let index = tokens.iter().position(|token| {
        matches!(token.kind, TokenKind::Open | TokenKind::Close) && (token.start == cursor || token.end == cursor)
    })?;

    let counterpart = match tokens[index].kind {
        TokenKind::Open => first_balanced(tokens[index..].iter()),
        _ => first_balanced(tokens[..=index].iter().rev()),
    };
    Some((tokens[index].start, counterpart?.start))
}

/// The first token after which as many brackets are closed as opened.
fn first_balanced<'a>(tokens: impl Iterator<Item = &'a Token>) -> Option<&'a Token> {
    let mut depth = 0_i32;
    for token in tokens {
        match token.kind {
            TokenKind::Open => depth += 1,
            TokenKind::Close => depth -= 1,
            _ => {}
        }
        if depth == 0 {
            return Some(token);
        }
    }
    None
}

/// Returns the offset of each `_` in an entry that stands for the last value.
pub(super) fn last_value_offsets(code: &str) -> Vec<usize> {
    let mut tokens = tokenize(code);
    tokens.retain(|token| token.text(code) == "_" && is_last_value_before(&code[token.end..]));
    tokens.iter().map(|token| token.start).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_keeps_its_text_under_the_colours() {
        let text = "let a = fs::read(\"x\") + 1; // why";
        let colored = highlight(text, Some((16, 20)), &["fs"]);
        for part in [
            "\x1b[1;33mlet",
            "\x1b[36mread",
            "\x1b[35m\"x\"",
            "\x1b[32m1",
            "\x1b[90m//",
        ] {
            assert!(colored.contains(part), "{part:?}: {colored:?}");
        }

        let mut plain = colored;
        for code in [KEYWORD, STRING, NUMBER, BUILT_IN, FAINT, BRACKET, RESET] {
            plain = plain.replace(code, "");
        }
        assert_eq!(plain, text);
    }

    #[test]
    fn the_bracket_at_the_cursor_is_paired_with_its_counterpart() {
        assert_eq!(bracket_pair("f(a[1], \")\")", 1), Some((1, 11)));
        assert_eq!(bracket_pair("f(a[1], \")\")", 12), Some((11, 1)));
        assert_eq!(bracket_pair("f(a", 1), None);
        assert_eq!(bracket_pair("abc", 1), None);
    }
}
