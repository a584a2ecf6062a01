//! `"15" - "5"` is `"1"`: between strings, `-` removes a part.

use crate::diagnostic::{Diagnostic, Hint};
use crate::semantic::{Node, NodeKind, RhaiType};

pub(super) fn check(node: Node<'_>) -> Option<Diagnostic> {
    let ("-", left, right) = node.binary()? else {
        return None;
    };
    if left.value_type()? != RhaiType::String || right.value_type()? != RhaiType::String {
        return None;
    }

    // Removing a substring, as in `name - ".rhai"`, is intentional.
    if matches!(right.kind(), NodeKind::String(part) if part.parse::<f64>().is_err()) {
        return None;
    }

    let hint = Hint::new("parse_int(text) converts to a number; text.replaced(part, \"\") makes the intent explicit");
    let message = "'-' between strings removes a part";
    Some(node.diagnostic("warning.string_subtraction", message).with_hint(hint))
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_reported, assert_silent};

    #[test]
    fn strings_that_may_be_numbers_are_reported() {
        assert_reported(
            "warning.string_subtraction",
            &[r#""15" - "5""#, "let args = env::args(); args[1] - args[0]"],
        );
    }

    #[test]
    fn numbers_and_the_removal_of_a_word_are_not_reported() {
        assert_silent(&[
            r#"parse_int("15") - 5"#,
            r#""a.rhai" - ".rhai""#,
            "fn f(a, b) { a - b }",
        ]);
    }
}
