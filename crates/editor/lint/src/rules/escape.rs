//! `` `line\n` ``: strings in backticks do not support escape sequences.

use std::ops::Range;

use agencysh_syntax::tokens::{Token, TokenKind};

use crate::diagnostic::{Diagnostic, Fix, FixEdit, Hint};
use crate::semantic::{AnalyzedScript, Node, NodeKind};

/// Sequences that an author expects to work, and how to write them.
const SEQUENCES: &[(&str, &str)] = &[
    ("\\n", "${\"\\n\"}"),
    ("\\r", "${\"\\r\"}"),
    ("\\t", "${\"\\t\"}"),
    ("\\\"", "\""),
];

/// Functions outside `regex` that interpret escape sequences themselves.
const INTERPRETERS: &[&str] = &["eval", "matches", "parse", "parse_json", "regex"];

/// Reports each part of a string in backticks that seems to contain an escape sequence.
///
/// This works on tokens, because the syntax tree does not say how a string was quoted. Interpolations split a string
/// into several tokens: the first begins with a backtick, and each later one with the `}` that closes an interpolation.
pub(super) fn check(script: &AnalyzedScript<'_>) -> Vec<Diagnostic> {
    let index = &script.source.index;
    let mut diagnostics = Vec::new();

    // The start positions of the strings whose interpolations are still open.
    let mut open = Vec::new();
    for token in index.code.iter().filter(|token| token.kind == TokenKind::String) {
        // The start of the whole string identifies its node in the syntax tree.
        let start = match token.text(&index.text).chars().next() {
            Some('`') => token.start,
            Some('}') => open.pop().unwrap_or_default(),
            _ => continue,
        };
        if token.opens_interpolation(&index.text) {
            open.push(start);
        }

        let edits = escape_edits(token, &index.text);
        let Some(first) = edits.first().map(|edit| edit.range.clone()) else {
            continue;
        };

        let mut strings = script
            .nodes()
            .filter(|node| matches!(node.kind(), NodeKind::String(_) | NodeKind::Template));
        if strings.any(|string| string.offset() == start && is_interpreted(string)) {
            continue;
        }

        diagnostics.push(warning(script, first, edits));
    }
    diagnostics
}

/// Reports the sequence at `first`, which the first of `edits` replaces. The fix applies all of them.
fn warning(script: &AnalyzedScript<'_>, first: Range<usize>, edits: Vec<FixEdit>) -> Diagnostic {
    let sequence = &script.source.index.text[first.clone()];
    let message = format!("'{sequence}' in backticks is not an escape sequence");
    let hint = Hint::new(format!("write {}", edits[0].text)).with_fix(Fix {
        title: "Replace the escape sequences".to_owned(),
        edits,
    });

    let mut diagnostic = script.source.diagnostic("warning.escape", first.start, message);
    diagnostic.range = first;
    diagnostic.with_hint(hint)
}

/// Returns the fixes for one part of a string, or none if it seems to use all its backslashes literally.
fn escape_edits(token: &Token, text: &str) -> Vec<FixEdit> {
    let mut edits = Vec::new();
    for (offset, _) in token.text(text).match_indices('\\') {
        let start = token.start + offset;
        match SEQUENCES
            .iter()
            .find(|(sequence, _)| text[start..].starts_with(sequence))
        {
            Some((sequence, replacement)) => {
                edits.push(FixEdit {
                    range: start..start + sequence.len(),
                    text: (*replacement).to_owned(),
                });
            }
            None if text[start..].starts_with("\\${") => {}
            // Any other sequence, such as `\d`, suggests a regular expression or a path.
            None => return Vec::new(),
        }
    }

    edits
}

/// Returns whether a string, or the variable that holds it, is passed to a function that knows escape sequences.
fn is_interpreted(string: Node<'_>) -> bool {
    if is_interpreted_argument(string) {
        return true;
    }

    let Some(declaration) = string.parent().filter(|parent| *parent.kind() == NodeKind::Let) else {
        return false;
    };
    declaration
        .declared()
        .flat_map(|variable| variable.uses())
        .any(is_interpreted_argument)
}

/// Returns whether a value is an argument, or part of one, of a function that interprets escape sequences.
fn is_interpreted_argument(value: Node<'_>) -> bool {
    let consumer = value.ancestors().find(|node| node.operator().is_none());
    let Some(NodeKind::Call { module, name }) = consumer.map(Node::kind) else {
        return false;
    };

    module.as_deref().is_some_and(|module| module == "regex") || INTERPRETERS.contains(&name.as_str())
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_fixed, assert_silent};

    #[test]
    fn sequences_are_replaced() {
        assert_fixed(
            "warning.escape",
            r"print(`é ${1}\t2\n`);",
            r#"print(`é ${1}${"\t"}2${"\n"}`);"#,
        );
        assert_fixed("warning.escape", r#"print(`\"a\"`);"#, r#"print(`"a"`);"#);
    }

    #[test]
    fn patterns_paths_and_other_strings_are_left_alone() {
        assert_silent(&[
            r#"print("a\n", `${"\n"}`); // `\n`"#,
            r#"regex::split("a", `\n`);"#,
            r#"let pattern = `${1}\t`; regex::find("a", "^" + pattern);"#,
            r#"json::parse(`"a\n"`);"#,
            r"print(`\d+\n`, `C:\Users\tom`);",
        ]);
    }
}
