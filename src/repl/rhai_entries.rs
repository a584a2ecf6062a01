//! Finds the entries in pasted Rhai. Only the parser knows whether a statement goes on in the next line.

use std::borrow::Cow;
use std::ops::Range;

use rhai::{AST, ASTFlags, ASTNode, Engine, OptimizationLevel, ParseError, ParseErrorType, Stmt};

use super::saved_code::terminated;
use super::tokens::{last_value_offsets, tokenize};

/// Deeper code stays whole.
const MAX_DEPTH: usize = 64;

/// Parses code without regard to the names that it uses.
fn parse(code: &str) -> Result<AST, ParseError> {
    let mut engine = Engine::new_raw();
    engine
        .set_max_expr_depths(MAX_DEPTH, MAX_DEPTH)
        .set_optimization_level(OptimizationLevel::None);
    engine.compile(code)
}

/// Returns whether code has a `return` outside of its functions and closures.
pub(super) fn may_return(code: &str) -> bool {
    let Ok(mut ast) = parse(code) else {
        return tokenize(code).iter().any(|token| token.text(code) == "return");
    };
    // `throw` is the same kind of statement.
    let is_return = |node: &ASTNode<'_>| match node {
        ASTNode::Stmt(Stmt::Return(_, flags, _)) => !flags.contains(ASTFlags::BREAK),
        _ => false,
    };
    !ast.clear_functions()
        .walk(&mut |path| !path.last().is_some_and(is_return))
}

/// Splits code after each line that ends a statement with a semicolon, or that would have needed one.
///
/// A script may call a function above its definition, so a valid one that has any stays whole. A `return` must skip the
/// remaining lines, so they stay with it.
pub(super) fn split(code: &str) -> Vec<Cow<'_, str>> {
    let mut tokens = tokenize(code);
    tokens.retain(|token| !token.is_trivia());

    // The parser has no `_` as a value.
    let mut parsed = code.to_owned();
    for at in last_value_offsets(code) {
        parsed.replace_range(at..=at, "x");
    }

    let mut after_semicolons = Vec::new();
    let mut at_brackets = Vec::new();
    let mut depth = 0;
    for pair in tokens.windows(2) {
        depth = pair[0].depth_after(depth, code);
        let between = &code[pair[0].end..pair[1].start];
        match (pair[0].text(code), pair[1].text(code)) {
            _ if depth > 0 => {}
            (";", _) if between.contains('\n') => after_semicolons.push(pair[1].start),
            (last, "[" | "(") if last != "}" && between.ends_with('\n') => at_brackets.push(pair[1].start),
            _ => {}
        }
    }

    // The parser would take a bracket for an index or a call, even at the very start of a line.
    let mut starts = Vec::new();
    for end in at_brackets {
        add_starts_without_semicolon(&parsed[..end], &mut starts);
        if parse(&parsed[starts.last().copied().unwrap_or(0)..end]).is_ok() {
            starts.push(end);
        }
    }
    add_starts_without_semicolon(&parsed, &mut starts);
    if starts.is_empty() && tokens.iter().any(|token| token.text(code) == "fn") {
        return vec![code.into()];
    }

    starts.extend(after_semicolons);
    starts.extend([0, code.len()]);
    starts.sort_unstable();
    let ranges = starts.windows(2).map(|pair| pair[0]..pair[1]);
    let mut entries: Vec<Cow<'_, str>> = ranges.clone().map(|range| code[range].trim_end().into()).collect();

    if let Some(at) = ranges.clone().position(|range| may_return(&parsed[range])) {
        let last = entries.pop().unwrap_or_default();
        // Blank lines stay, so that errors have the right line.
        let with_blank_lines = |(entry, range): (Cow<'_, str>, Range<usize>)| {
            let line_ends = code[range][entry.len()..].matches('\n');
            terminated(&entry) + line_ends.skip(1).collect::<String>().as_str()
        };
        let earlier: String = entries.drain(at..).zip(ranges.skip(at)).map(with_blank_lines).collect();
        entries.push(format!("{earlier}{last}").into());
    }
    entries
}

/// Adds the offsets of the further statements that begin a line, although the one before has no semicolon.
fn add_starts_without_semicolon(code: &str, starts: &mut Vec<usize>) {
    let mut start = starts.last().copied().unwrap_or(0);
    while let Err(ParseError(problem, position)) = parse(&code[start..])
        && matches!(&*problem, ParseErrorType::MissingToken(token, _) if token == ";")
        && let Some(line) = position.line()
    {
        // The error is where the semicolon belongs. Within a line or a block, it is really missing.
        let length: usize = code[start..].split_inclusive('\n').take(line).map(str::len).sum();
        if length == 0 || parse(&code[start..start + length]).is_err() {
            break;
        }
        start = code.len() - code[start + length..].trim_start().len();
        starts.push(start);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_entry_ends_where_its_statement_does() {
        for entries in [
            &[
                "20 + 1",
                "_ * 2",
                "let a = m[`a`]\n  [`b`];",
                "f\n (a)\n.g() // why",
                "throw\n1",
            ][..],
            &[
                "let a = 1",
                "fn h() { return 1 }\nh()",
                "[1].map(|x| { return x })",
                "if a {\n1\n}\nelse { 2 }",
            ],
            &["f();\nfn f() {}\nf();"],
            &["if a || b { return; }\nf();\ng();"],
            &["let a = || { return 1; };", "a.call()\n/* open\n"],
            &["if a {\nf()\ng()\n}"],
        ] {
            let entries: Vec<&str> = entries.iter().map(|entry| entry.trim_end()).collect();
            assert_eq!(split(&entries.join("\n")), entries);
        }
    }

    #[test]
    fn the_lines_after_a_return_stay_with_it() {
        let entries = split("let a = 1\nif a { return; }\nf();\n\n\ng() // why\nh()");
        assert_eq!(entries, ["let a = 1", "if a { return; }\nf();\n\n\ng(); // why\nh()"]);
    }
}
