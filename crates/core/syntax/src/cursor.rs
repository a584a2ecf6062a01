//! Syntactic context at a cursor, for completion and signatures.
//!
//! The functions here get the text up to the cursor, which is usually not valid Rhai yet. Instead of parsing it, they
//! match its tokens backwards from the end. In `a.get("Plan/Co`, for example, the unterminated string leads to the open
//! parenthesis, that to the function `get`, and the dot to the receiver `a`.

use super::tokens::{Token, TokenKind, tokenize};

/// Syntactic context of the cursor.
#[derive(Debug, Clone, PartialEq, Eq)]
#[allow(missing_docs, reason = "the examples show the fields")]
pub enum CursorContext<'a> {
    /// `module::name`
    ModuleItem { module: &'a str },
    /// `receiver.name`
    Member { receiver: Receiver<'a> },
    /// `receiver["key`
    Key { receiver: Receiver<'a> },
    /// A string argument, such as `module::function("Plan/Co` or `receiver.function("Plan/Co`.
    StringArgument {
        module: Option<&'a str>,
        receiver: Option<Receiver<'a>>,
        function: &'a str,
    },
    /// `import "name`
    Import,
    /// A variable, function, keyword or module.
    Name,
}

/// The expression before a dot.
#[derive(Debug, Clone, PartialEq, Eq)]
#[allow(missing_docs, reason = "the comments describe the fields")]
pub enum Receiver<'a> {
    /// A variable, and the keys or indices after it, outermost first.
    Variable { name: &'a str, keys: Vec<&'a str> },
    /// A string literal.
    String,
    /// Any other expression, whose value is unknown without running code. It is at the end of this text.
    Expression(&'a str),
}

/// The context at the end of `line`, and the byte offset of the unfinished name or string.
pub fn context(line: &str) -> Option<(CursorContext<'_>, usize)> {
    let tokens = tokenize(line);
    match tokens.split_last() {
        Some((last, before)) if last.kind == TokenKind::String && !last.is_closed => {
            let context = string_context(line, &without_trivia(before))?;
            let after_quote = last.start + 1;
            Some((context, after_quote))
        }
        Some((last, _)) if last.kind == TokenKind::Comment => None,
        Some((last, before)) if last.kind == TokenKind::Word => {
            Some((name_context(line, &without_trivia(before)), last.start))
        }
        _ => Some((name_context(line, &without_trivia(&tokens)), line.len())),
    }
}

/// The context of a name after these tokens.
fn name_context<'a>(line: &'a str, before: &[Token]) -> CursorContext<'a> {
    match before {
        [.., module, last] if last.text(line) == "::" && module.kind == TokenKind::Word => CursorContext::ModuleItem {
            module: module.text(line),
        },
        [rest @ .., last] if matches!(last.text(line), "." | "?.") => CursorContext::Member {
            receiver: receiver(line, rest),
        },
        _ => CursorContext::Name,
    }
}

/// The innermost unfinished call at the end of `line`: context and name of the function, and the number of complete
/// arguments.
pub fn unfinished_call(line: &str) -> Option<(CursorContext<'_>, &str, usize)> {
    let tokens = without_trivia(&tokenize(line));
    let (bracket, commas) = open_bracket(line, &tokens)?;
    if tokens[bracket].text(line) != "(" || tokens.last().is_some_and(|last| !last.is_closed) {
        return None;
    }

    let (context, function) = callee(line, &tokens[..bracket])?;
    Some((context, function, commas))
}

/// Returns the offset of a map that is an argument of a call, if one of its keys comes next after `line`.
pub fn map_argument(line: &str) -> Option<usize> {
    let tokens = without_trivia(&tokenize(line));
    let (bracket, _) = open_bracket(line, &tokens)?;
    let map = tokens[bracket];

    // The REPL also accepts JavaScript's objects.
    let is_map = ["#{", "{"].contains(&map.text(line));
    let is_argument = ["(", ","].contains(&tokens[..bracket].last()?.text(line));
    let is_before_key = bracket + 1 == tokens.len() || tokens.last()?.text(line) == ",";
    if is_map && is_argument && is_before_key && unfinished_call(&line[..map.start]).is_some() {
        Some(map.start)
    } else {
        None
    }
}

/// Index of the innermost unclosed bracket, and the number of commas after it.
fn open_bracket(line: &str, tokens: &[Token]) -> Option<(usize, usize)> {
    let mut depth = 0_usize;
    let mut commas = 0;
    for (index, token) in tokens.iter().enumerate().rev() {
        match token.kind {
            TokenKind::Close => depth += 1,
            TokenKind::Open if depth > 0 => depth -= 1,
            TokenKind::Open => return Some((index, commas)),
            TokenKind::Operator if depth == 0 && token.text(line) == "," => commas += 1,
            _ => {}
        }
    }

    None
}

/// Context and name of the function before an open parenthesis.
fn callee<'a>(line: &'a str, before: &[Token]) -> Option<(CursorContext<'a>, &'a str)> {
    let (name, before) = before.split_last()?;
    if name.kind != TokenKind::Word {
        return None;
    }
    Some((name_context(line, before), name.text(line)))
}

/// The context of an unfinished string: an `import`, an index or a call. In a call, it may be inside an array.
fn string_context<'a>(line: &'a str, mut before: &[Token]) -> Option<CursorContext<'a>> {
    if before.last().is_some_and(|last| last.text(line) == "import") {
        return Some(CursorContext::Import);
    }
    if let [indexed @ .., open] = before
        && matches!(open.text(line), "[" | "?[")
        && let receiver @ Receiver::Variable { .. } = receiver(line, indexed)
    {
        return Some(CursorContext::Key { receiver });
    }

    // Step out of any array literals, as in `read([["a`, up to the parenthesis of the call.
    loop {
        let (bracket, _) = open_bracket(line, before)?;
        let kind = before[bracket].text(line);
        before = &before[..bracket];
        match kind {
            "(" => break,
            "[" => {}
            _ => return None,
        }
    }

    let (context, function) = callee(line, before)?;
    let (module, receiver) = match context {
        CursorContext::ModuleItem { module } => (Some(module), None),
        CursorContext::Member { receiver } => (None, Some(receiver)),
        _ => (None, None),
    };
    Some(CursorContext::StringArgument {
        module,
        receiver,
        function,
    })
}

/// Removes whitespace and comments.
fn without_trivia(tokens: &[Token]) -> Vec<Token> {
    tokens.iter().filter(|token| !token.is_trivia()).copied().collect()
}

/// The expression that ends `tokens`, which are those of `line` without whitespace and comments.
pub fn receiver<'a>(line: &'a str, tokens: &[Token]) -> Receiver<'a> {
    let expression = Receiver::Expression(&line[..tokens.last().map_or(0, |last| last.end)]);
    let is_index = |open: &Token, close: &Token| matches!(open.text(line), "[" | "?[") && close.text(line) == "]";
    let mut rest = tokens;
    let mut keys = Vec::new();

    // Walk backwards, taking one key per iteration, until the start of the expression.
    loop {
        rest = match rest {
            [before @ .., open, index, close] if index.kind == TokenKind::Number && is_index(open, close) => {
                keys.push(index.text(line));
                before
            }
            [before @ .., open, key, close] if key.kind == TokenKind::String && is_index(open, close) => {
                let literal = key.text(line);
                let without_quotes = literal.get(1..literal.len() - 1).unwrap_or_default();
                keys.push(without_quotes);
                before
            }
            [.., last] if last.kind == TokenKind::String && keys.is_empty() => {
                return Receiver::String;
            }
            [before @ .., dot, name] if name.kind == TokenKind::Word && matches!(dot.text(line), "." | "?.") => {
                keys.push(name.text(line));
                before
            }
            [.., last, name] if name.kind == TokenKind::Word && last.text(line) == "::" => {
                return expression;
            }
            [.., name] if name.kind == TokenKind::Word => {
                keys.reverse();
                return Receiver::Variable {
                    name: name.text(line),
                    keys,
                };
            }
            _ => return expression,
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn variable<'a>(name: &'a str, keys: &[&'a str]) -> Receiver<'a> {
        Receiver::Variable {
            name,
            keys: keys.to_vec(),
        }
    }

    fn member(receiver: Receiver<'_>) -> CursorContext<'_> {
        CursorContext::Member { receiver }
    }

    #[test]
    fn the_context_of_a_name_follows_from_the_tokens_before_it() {
        for (line, expected, typed) in [
            ("1 + fs::re", CursorContext::ModuleItem { module: "fs" }, "re"),
            ("fs::", CursorContext::ModuleItem { module: "fs" }, ""),
            ("x = a.b.c", member(variable("a", &["b"])), "c"),
            ("a[\"x y\"].", member(variable("a", &["x y"])), ""),
            ("a?.b[\"c\"].d.e", member(variable("a", &["b", "c", "d"])), "e"),
            ("a[0].ge", member(variable("a", &["0"])), "ge"),
            ("\"abc\".to", member(Receiver::String), "to"),
            ("f(1).x", member(Receiver::Expression("f(1)")), "x"),
            ("pri", CursorContext::Name, "pri"),
            ("", CursorContext::Name, ""),
            ("a + ", CursorContext::Name, ""),
            ("import \"ass", CursorContext::Import, "ass"),
        ] {
            let (actual, start) = context(line).unwrap_or_else(|| panic!("{line}"));
            assert_eq!((actual, &line[start..]), (expected, typed), "{line}");
        }

        assert_eq!(context("// wor"), None);
        assert_eq!(context("let x = \"abc"), None);
    }

    #[test]
    fn a_string_in_an_index_is_a_key() {
        for (line, receiver) in [
            (r#"m["k"#, variable("m", &[])),
            (r#"a.get(m.b[0]["k"#, variable("m", &["b", "0"])),
            (r#"m?["b"]?["k"#, variable("m", &["b"])),
        ] {
            assert_eq!(context(line), Some((CursorContext::Key { receiver }, line.len() - 1)));
        }
        assert_eq!(context(r#"m = ["k"#), None);
    }

    #[test]
    fn strings_belong_to_the_call_around_them() {
        for (line, module, receiver, function, typed) in [
            ("a.get(\"Plan/Co", None, Some(variable("a", &[])), "get", "Plan/Co"),
            (
                "agency::current().cas(\"x",
                None,
                Some(Receiver::Expression("agency::current()")),
                "cas",
                "x",
            ),
            ("a.read([\"x\", \"y", None, Some(variable("a", &[])), "read", "y"),
            ("fs::read(`", Some("fs"), None, "read", ""),
        ] {
            let (actual, start) = context(line).unwrap_or_else(|| panic!("{line}"));
            let expected = CursorContext::StringArgument {
                module,
                receiver,
                function,
            };
            assert_eq!((actual, &line[start..]), (expected, typed), "{line}");
        }

        assert_eq!(context("a.f(#{ x: \"y"), None);
    }

    #[test]
    fn the_innermost_open_call_is_found() {
        let call = |line| unfinished_call(line).map(|(_, name, given)| (name, given));
        assert_eq!(call("fs::write(\"a\", g(1, 2), "), Some(("write", 2)));
        assert_eq!(call("fs::write(g(1, "), Some(("g", 1)));
        assert_eq!(call("f(1)"), None);
        assert_eq!(call("f([1, "), None);
        assert_eq!(call("(1 + "), None);
    }
}
