//! `"5" < 7`: values of different types are neither equal, less nor greater.

use crate::diagnostic::{Diagnostic, Hint};
use crate::semantic::{Node, RhaiType};

pub(super) fn check(node: Node<'_>) -> Option<Diagnostic> {
    let (operator @ ("==" | "!=" | "<" | "<=" | ">" | ">="), left, right) = node.binary()? else {
        return None;
    };

    let types = [left.value_type()?, right.value_type()?];
    let are_comparable = types[0] == types[1]
        || types.iter().all(|operand| operand.is_number())
        || types.iter().all(|operand| operand.is_text());
    // A test for a missing value does no harm.
    let is_unit_test = types.contains(&RhaiType::Unit) && matches!(operator, "==" | "!=");
    if are_comparable || is_unit_test {
        return None;
    }

    let [left, right] = types.map(RhaiType::noun);
    let message = format!("'{operator}' between {left} and {right} is always {}", operator == "!=");
    let hint = Hint::new("convert one side: parse_int(text), parse_float(text), value.to_string()");
    Some(node.diagnostic("warning.comparison", message).with_hint(hint))
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_reported, assert_silent};

    #[test]
    fn different_types_are_reported() {
        assert_reported(
            "warning.comparison",
            &[
                r#""5" < 7"#,
                "let args = env::args(); let count = args[0]; count > 3",
                r#"for part in "1,2".split(",") { if part == 1 {} }"#,
                r#"fn f(list) { list.len() != "0" }"#,
                r#"let n = 0; n += 1; n == `${n}`"#,
                "let missing = (); missing < 1",
            ],
        );
    }

    #[test]
    fn comparable_and_unknown_types_are_not_reported() {
        assert_silent(&[
            "1 < 2.5",
            r#""abc"[0] == "a""#,
            r#"fn f(x) { x < 7 }"#,
            r#"let x = "5"; x = parse_int(x); x < 7"#,
            r#"let x = "5"; let y = x; let set = || x = 5; set.call(); y = x; y < 7"#,
            r#"let x = "5"; { let x = 5; x < 7 }"#,
            r#"let list = ["a"]; list.push(1); list[1] == 1"#,
            r#"let m = #{ len: || "a" }; m.len() == "a""#,
            "let x = 1; x == ()",
        ]);
    }
}
