//! Syntax errors.
//!
//! The parser says what it expected, but not what the author meant. The hints guess that from the tokens around the
//! error. Throughout this file, `at` is the index of a token and `offset` is a position in bytes.

use agencysh_syntax::index::ScriptIndex;
use agencysh_syntax::tokens::KEYWORDS;
use rhai::{LexError, ParseErrorType};

use super::{javascript, values};
use crate::diagnostic::{Diagnostic, Fix, Hint, IndexedSource};
use crate::kinds;

/// Explains a syntax error. Known token patterns are tried first, since they are more specific than the error's kind.
pub(super) fn explain(error: &ParseErrorType, offset: usize, source: &IndexedSource) -> Diagnostic {
    let index = &source.index;
    let at = index.token_at(offset);
    // Rhai reports a missing token at the end of the one before, but the unexpected token says more.
    let offset = index.code.get(at).map_or(offset, |token| offset.max(token.start));
    let diagnostic = |offset| source.diagnostic(kinds::SCRIPT_SYNTAX, offset, error.to_string());

    if at >= 2 && [at - 2, at - 1, at].map(|at| index.token(at)) == ["log", "::", "debug"] {
        let hint = Hint::new("'debug' is a reserved word: write log::at(\"debug\", message)");
        return diagnostic(offset).with_hint(hint);
    }
    if let Some(hint) = reserved_key_hint(error, index, at).or_else(|| javascript::construct_hint(index, offset)) {
        return diagnostic(offset).with_hint(hint);
    }

    // A semicolon is missing at the end of a line.
    if matches!(error, ParseErrorType::MissingToken(token, _) if token == ";")
        && at > 0
        && index.line_before(offset).1.trim().is_empty()
    {
        let end = index.token_range(at - 1).end;
        return Diagnostic {
            fix: Some(Fix::insert(end, ";")),
            ..diagnostic(end)
        };
    }

    diagnostic(offset).with_hint(hint(error, index, at))
}

/// Recognizes a reserved word that is used as a key: `#{ new: 1 }`, `lease.until`.
fn reserved_key_hint(error: &ParseErrorType, index: &ScriptIndex, at: usize) -> Option<Hint> {
    let word = index.token(at);
    let is_reserved =
        matches!(error, ParseErrorType::Reserved(_) | ParseErrorType::PropertyExpected) || KEYWORDS.contains(&word);
    if !is_reserved || !word.starts_with(char::is_alphabetic) {
        return None;
    }

    let range = index.token_range(at);
    let before = at.checked_sub(1)?;
    let fix = match (index.token(before), index.token(at + 1)) {
        ("#{" | ",", ":") => Fix::replace(range, format!("\"{word}\"")),
        (".", after) if after != "(" => {
            Fix::replace(index.token_range(before).start..range.end, format!("[\"{word}\"]"))
        }
        _ => return None,
    };
    let text = format!("'{word}' is a reserved word: as a key write #{{ \"{word}\": … }} and map[\"{word}\"]");
    Some(Hint::new(text).with_fix(fix))
}

/// Returns whether the error at the token `at` comes from an expression in place of the key of a map.
fn is_computed_key(error: &ParseErrorType, index: &ScriptIndex, at: usize) -> bool {
    let before = |at: usize| at.checked_sub(1).map_or("", |before| index.token(before));
    let token = index.token(at);

    match error {
        // The expression begins like a key, as in `#{ "a" + key: 1 }`.
        ParseErrorType::MissingToken(missing, _) if missing == ":" => ["+", ".", "[", "::"].contains(&token),
        // JavaScript's `{ [key]: 1 }` is parsed as a block that begins with an array.
        ParseErrorType::MissingToken(..) if (before(at), token) == ("]", ":") => {
            index.open_index(at - 1).is_some_and(|open| before(open) == "{")
        }
        ParseErrorType::MissingToken(missing, _) if missing == "}" => {
            ["#{", ","].contains(&before(at)) && token.starts_with(['[', '(', '`'])
        }
        ParseErrorType::PropertyExpected => token.starts_with('`'),
        _ => false,
    }
}

/// Returns the general advice for a kind of syntax error, if there is any.
fn hint(error: &ParseErrorType, index: &ScriptIndex, at: usize) -> Option<Hint> {
    let token = index.token(at);

    if is_computed_key(error, index, at) {
        let text = "a map with computed keys is built from pairs: [[key, 1], [`Plan/${name}`, 2]].to_map()";
        return Some(Hint::new(text));
    }

    Some(Hint::new(match error {
        ParseErrorType::Reserved(word) if word.starts_with(char::is_alphabetic) => {
            return Some(Hint::new(format!("'{word}' is a reserved word: use another name")));
        }
        ParseErrorType::MismatchedType(expected, _) if expected.contains("boolean") => values::CONDITION,
        ParseErrorType::ExprExpected(expected) if expected.contains("literal") => {
            "cases are literals and ranges; for others write if x == LIMIT { … } else if x > 5 { … }"
        }
        ParseErrorType::AssignmentToInvalidLHS(_) => {
            "only a variable or a part of it can be assigned, not the result of a call; for a cell, write \
             modify(|| this.count = 1)"
        }
        ParseErrorType::WrongFnDefinition => "define it outside, or as a closure: let name = |x| { … }; name.call(1);",
        ParseErrorType::FnDuplicatedDefinition(..) => "functions of the same name need different numbers of parameters",
        ParseErrorType::WrongDocComment => "comments with /// belong to functions; begin others with //",
        ParseErrorType::ExprTooDeep => "use a variable or a function for a part of it",
        ParseErrorType::BadInput(LexError::MalformedEscapeSequence(_)) => {
            "regular expressions are written in backticks, where a backslash is literal: `\\d+`"
        }
        ParseErrorType::BadInput(LexError::UnterminatedString) => {
            "the closing quote is missing; strings of several lines are written in backticks"
        }
        ParseErrorType::BadInput(LexError::MalformedChar(_)) => {
            "strings are written in double quotes; single quotes are for one character"
        }
        ParseErrorType::BadInput(_) if token == "try" => {
            "`try` is not an expression: declare the variable before it, and assign it in both blocks"
        }
        ParseErrorType::BadInput(LexError::ImproperSymbol(..)) if token == "=" => "a comparison is written ==",
        // Rhai reads `??=` as two tokens.
        ParseErrorType::BadInput(_)
            if token == "="
                && let operator @ ("??" | "||" | "&&") = index.token(at.checked_sub(1)?) =>
        {
            let text = format!("there is no {operator}=: write x = x {operator} value");
            return Some(Hint::new(text));
        }
        ParseErrorType::MissingToken(missing, _) => match (missing.as_str(), token) {
            ("{", _) => "braces are required: if x > 0 { … } else { … }",
            (",", "=") => "parameters have no default values: define fn f(a) { f(a, 1) } and fn f(a, b) { … }",
            ("=>", ",") => "several values of a case are separated by |: \"a\" | \"b\" => …",
            (":", _) => "maps have keys and values: #{ a: a, get: || 1 }",
            _ => return None,
        },
        _ => return None,
    }))
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_fixed, assert_hints};

    #[test]
    fn semicolons_and_reserved_keys_are_fixed() {
        assert_fixed(
            "script.syntax",
            "let x = 1 // one\nprint(2);",
            "let x = 1; // one\nprint(2);",
        );
        assert_fixed("script.syntax", "#{ new: 1 }", "#{ \"new\": 1 }");
        assert_fixed(
            "script.syntax",
            "fn f(lease) { lease.until }",
            "fn f(lease) { lease[\"until\"] }",
        );
    }

    #[test]
    fn computed_keys_are_written_as_pairs() {
        for map in [
            "#{ [key]: 1 }",
            "#{ a: 1, [key]: 1 }",
            "#{ `a/${key}`: 1 }",
            "#{ a: 1, `a/${key}`: 1 }",
            r#"#{ "a/" + key: 1 }"#,
            "#{ key.id: 1 }",
            "{ [key[0]]: 1 }",
        ] {
            assert_hints(&[(&format!("let key; let map = {map};"), "]].to_map()")]);
        }
    }

    #[test]
    fn hints_say_how_it_is_written() {
        assert_hints(&[
            ("let x = try { 1 } catch { 2 };", "`try` is not an expression"),
            ("let x = (); x || \"none\"", "??"),
            ("log::debug(1);", "log::at(\"debug\""),
            ("let x; if x = 1 {}", "written =="),
            ("let x; x ??= 1;", "x = x ?? value"),
            ("let m; m.a ||= true;", "x = x || value"),
            ("if true print(1);", "braces"),
            ("fn f(a = 1) {}", "default values"),
            ("let a = 1; #{ a }", "a: a"),
            ("\"\\d\"", "backticks"),
            ("const A = 1; switch 1 { A => 1 }", "literals and ranges"),
            ("if true { fn f() {} }", "name.call(1)"),
        ]);
    }
}
