//! `switch text[0] { "a" => … }`: unlike `==`, a case matches only values of its own type.

use crate::diagnostic::{Diagnostic, Hint};
use crate::semantic::{Node, NodeKind, RhaiType};

pub(super) fn check(switch: Node<'_>) -> Option<Diagnostic> {
    if *switch.kind() != NodeKind::Switch {
        return None;
    }

    let subject = switch.child(0).value_type()?;
    let source = switch.script.source;
    let cases = source.index.switch_cases(switch.offset()).into_iter();
    let mut types = cases.map(|case| (case.start, literal_type(case.text(&source.index.text))));
    let (offset, case) = types.find(|(_, case)| *case != subject)?;

    let hint = match (subject, case) {
        (RhaiType::Char, RhaiType::String) => "characters are written in single quotes: 'a'",
        _ => "convert the value: x.to_int(), x.to_float(), x.to_string(), parse_int(text)",
    };
    let message = format!("this case is {}, and never matches {}", case.noun(), subject.noun());
    Some(
        source
            .diagnostic("warning.switch_type", offset, message)
            .with_hint(Hint::new(hint)),
    )
}

/// Infers the type of a case from its source text.
fn literal_type(literal: &str) -> RhaiType {
    match literal.as_bytes() {
        [b'\'', ..] => RhaiType::Char,
        // This precedes the test for a float, because `e` is also a hexadecimal digit.
        [b'0', b'x' | b'X', ..] => RhaiType::Integer,
        [b'0'..=b'9', ..] if literal.contains(['.', 'e', 'E']) => RhaiType::Float,
        [b'0'..=b'9', ..] => RhaiType::Integer,
        _ => RhaiType::String,
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_reported, assert_silent};

    #[test]
    fn cases_of_another_type_are_reported() {
        assert_reported(
            "warning.switch_type",
            &[
                r#"for letter in "ab" { switch letter { "a" => 1, _ => 2 } }"#,
                "let x = 4 / 2.0; switch x { 2 => 1 }",
                r#"switch env::args()[0] { "a" => 1, 2 => 2 }"#,
            ],
        );
    }

    #[test]
    fn matching_and_unknown_types_and_ranges_are_not_reported() {
        assert_silent(&[
            r#"switch "ab"[0] { 'a' => 1, _ => 2 }"#,
            r#"fn f(x) { switch x { 1 => 1, "a" => 2 } }"#,
            "switch 1.5 { 0..100 => 1 }",
            r#"switch "a".len() { -1 | 0xe => "a", 2 if "b" == "c" => { switch 1.5 { 1.5 => 1 } } }"#,
        ]);
    }
}
