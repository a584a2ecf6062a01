//! Rewrites the example in a doc comment for display.
//!
//! A doc comment states results as assertions, such as `assert::equal(log::level("agency"), "INFO");`. Readers see
//! `log::level("agency");  // => "INFO"`, so every result that they see has been checked.

use agencysh_syntax::tokens::{Token, TokenKind, tokenize};

/// A result that would end beyond this column goes below its expression.
const MAX_COLUMNS: usize = 100;

/// Rewrites a script's top-level calls of `assert::equal` and `assert` as `EXPRESSION;  // => RESULT`.
///
/// Assertions in a block or a closure are left alone, because there the assertion is the point of the example.
pub(crate) fn with_results(script: &str) -> String {
    let mut tokens = tokenize(script);
    tokens.retain(|token| !token.is_trivia());
    let outer = outside_brackets(script, &tokens);

    let mut text = String::new();
    // The byte offset up to which `script` has been transferred to `text`.
    let mut copied = 0;
    for (index, first) in outer.iter().enumerate() {
        let begins_statement = outer[..index]
            .last()
            .is_none_or(|token| matches!(token.text(script), ";" | "}"));
        // `outer` omits the arguments, so an assertion is either `assert :: equal ( ) ;` or `assert ( ) ;`.
        let (function, open, close, end) = match outer[index..] {
            [_, colons, function, open, close, end, ..] if colons.text(script) == "::" => (function, open, close, end),
            [function, open, close, end, ..] => (function, open, close, end),
            _ => break,
        };
        let is_assertion = first.text(script) == "assert" && open.text(script) == "(" && end.text(script) == ";";
        // A result comment would comment out any code that follows on the same line.
        let ends_line = script[end.end..].lines().next().is_none_or(str::is_empty);
        if !(begins_statement && is_assertion && ends_line) {
            continue;
        }

        if let Some((expression, result)) = split_assertion(function.text(script), &script[open.end..close.start]) {
            text.push_str(&script[copied..first.start]);
            text.push_str(&annotated(expression, result));
            copied = end.end;
        }
    }

    text + &script[copied..]
}

/// Returns the tokens outside all brackets and interpolations, including the outermost brackets themselves.
fn outside_brackets(source: &str, tokens: &[Token]) -> Vec<Token> {
    let mut outer = Vec::new();
    let mut depth = 0_usize;
    for token in tokens {
        if token.kind == TokenKind::Close || token.closes_interpolation(source) {
            depth = depth.saturating_sub(1);
        }
        if depth == 0 {
            outer.push(*token);
        }
        if token.kind == TokenKind::Open || token.opens_interpolation(source) {
            depth += 1;
        }
    }
    outer
}

/// Splits an assertion into the tested expression and its expected result; `None` if it has another form.
fn split_assertion<'a>(function: &str, arguments: &'a str) -> Option<(&'a str, &'a str)> {
    let arguments = arguments.trim().trim_end_matches(',');
    let tokens = tokenize(arguments);
    if tokens.iter().any(|token| token.kind == TokenKind::Comment) {
        return None;
    }

    let outer = outside_brackets(arguments, &tokens);
    let commas: Vec<&Token> = outer.iter().filter(|token| token.text(arguments) == ",").collect();
    // The `!` of `!a && b` does not negate the whole.
    let is_one_operand = outer.iter().skip(1).all(|token| match token.kind {
        TokenKind::Operator => matches!(token.text(arguments), "." | "?." | "::"),
        kind => kind != TokenKind::Whitespace,
    });

    match (function, commas.as_slice(), arguments.strip_prefix('!')) {
        ("equal", [comma], _) => Some((arguments[..comma.start].trim(), arguments[comma.end..].trim())),
        ("assert", [], Some(negated)) if is_one_operand => Some((negated, "false")),
        ("assert", [], _) => Some((arguments, "true")),
        _ => None,
    }
}

/// Returns a statement with its result in a comment. It keeps its `;`, so that the example can be pasted.
fn annotated(expression: &str, result: &str) -> String {
    let line = format!("{expression};  // => {result}");
    if line.chars().count() <= MAX_COLUMNS && !line.contains('\n') {
        return line;
    }
    format!("{expression};\n// => {}", result.replace('\n', "\n// "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_assertion_is_shown_as_an_expression_with_its_result() {
        for (example, expected) in [
            ("assert::equal(f(a, b), [1, 2]);", "f(a, b);  // => [1, 2]"),
            (
                "assert::equal(`${f(1, 2)}, `, \");\");",
                "`${f(1, 2)}, `;  // => \");\"",
            ),
            ("assert::equal(\n    a,\n    1,\n);", "a;  // => 1"),
            ("assert(a < b);", "a < b;  // => true"),
            ("assert(!m::f(a || b).c);", "m::f(a || b).c;  // => false"),
            ("assert(!a && b);", "!a && b;  // => true"),
            ("assert(!a in b);", "!a in b;  // => true"),
            (
                "if a { f(); }\nassert(a);\n// then\nassert(b);\ng();\n",
                "if a { f(); }\na;  // => true\n// then\nb;  // => true\ng();\n",
            ),
        ] {
            assert_eq!(with_results(example), expected);
        }
    }

    #[test]
    fn a_long_result_goes_below_its_expression() {
        let long = "1".repeat(MAX_COLUMNS);

        assert_eq!(
            with_results(&format!("assert::equal(a, {long});")),
            format!("a;\n// => {long}")
        );
        assert_eq!(
            with_results("assert::equal(a, [\n    1,\n]);"),
            "a;\n// => [\n//     1,\n// ]"
        );
    }

    #[test]
    fn other_assertions_stay() {
        for script in [
            "fn test_it() {\n    assert::equal(a, 1);\n}",
            "let verify = || assert(a);",
            "assert::equal(a, 1, \"a message\");",
            "assert::equal(a, 1); f();",
            "assert::equal(a, /* one */ 1);",
            "assert::contains(a, 1);",
        ] {
            assert_eq!(with_results(script), script);
        }
    }
}
